#!build/venv/bin/python3 -B
# Needs: data, postgres, sface
# Build: release
# Workers: real
"""Three nodes under config/hongkong.yaml move a register from faceplugin to SFace while travellers arrive."""
import contextlib
import glob
import itertools
import json
import os
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from PIL import ImageFilter

import support  # noqa: F401
from border import GALLERIES, PROFILE, encoded, opened, prepared, taken
from daemons import Site
from harness import DATA, FACEPLUGIN, SFACE, Place, wait_for
from lmdb_file import RUN, LmdbFile
from messages import admin, cases, common, enrolment
from persons import Desk
from postgres import Postgres
from replicas import peers
from served import PEOPLE, Client, picture, read
from shots import moved

OLD, NEW = "faceplugin/0.0.1", "sface/1.0.0"
OFFICE = "immigration-headquarters/"
ENDPOINTS = {"admin": OFFICE + "admin/1", "second": OFFICE + "admin/2", "chan": OFFICE + "officer/1", "wong": OFFICE + "officer/2",
             "lane": "lo-wu/arrival-counter/1", "counter": "registration-of-persons-offices/id-registration-counter/1"}
# The first two are never converted.
DAMAGED, MISSING, PLAIN = "D0000001", "M0000001", "A0000001"
FACES = {DAMAGED: "fay", MISSING: "ada", PLAIN: "bea"}
# A target of 1 % needs 300 people, and a miss rate needs 60 with two pictures.
RESIDENTS, MATED = 330, 70
SHOTS = itertools.count(1)


def portrait(subject: str) -> Any:
    return picture(taken(opened("%s/%s/01.jpg" % (PEOPLE, FACES[subject])), next(SHOTS)))


class MoveTest(Place):
    policy, pack = prepared(PROFILE), FACEPLUGIN

    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace("64MiB", "1GiB").replace("  program:", "  staged: %s\n  program:" % SFACE, 1)

    def setUp(self) -> None:
        super().setUp()
        for file in glob.glob(self.path("pki/admin.*")) + glob.glob(self.path("pki/server.*")):
            os.unlink(file)
        self.cert("server", self.path("pki/ca"), self.path("pki/server"), "localhost", "127.0.0.1", "biomatch://hongkong/%snode/1" % OFFICE)
        for name, place in ENDPOINTS.items():
            person = ["--officer=" + name, "--rank=3"] if "admin" in place or "officer/" in place else []
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://hongkong/" + place, *person)
        people = [sorted(glob.glob(folder + "/*.jpg")) for folder in sorted(glob.glob(DATA + "/faces/lfw_dev/*"))]
        self.mated = [own[:2] for own in people if len(own) > 1][:MATED]
        self.singles, self.numbers = (own for own in people if len(own) == 1), itertools.count()
        self.postgres = Postgres(self, "/dev/shm")
        self.nodes = [Site(self, name) for name in "abc"]
        for node in self.nodes:
            node.share(peers=peers(self.nodes), share_from="1")
        self.nodes[0].offline("--log-init")
        self.start_nodes()

    def start_nodes(self) -> None:
        self.desks: dict[tuple[str, int], Desk] = {}
        for node in self.nodes:
            node.start()
        wait_for(lambda: all(node.ready() for node in self.nodes), "the nodes")

    def call(self, path: str, purpose: str, who: str = "admin", at: int = 0, **fields: Any) -> Any:
        """Every error fails the test, except that of a slow shared log, which clients repeat."""
        if (who, at) not in self.desks:
            desk = Desk(self, self.nodes[at].port)
            desk.client = Client(self, self.nodes[at].port, who)
            self.desks[who, at] = desk
        return self.desks[who, at].does(path, purpose=purpose, **fields)

    def command(self, line: str, who: str = "admin", purpose: str = "administration") -> str:
        done = self.nodes[0].ask_as(who, purpose, *line.split())
        self.assertEqual(done.returncode, 0, done.stderr)
        return str(done.stdout)

    def enrol(self, subject: str, face: Any, purpose: str = "register-import", **more: Any) -> Any:
        return self.call("Enrolment.Enrol", purpose, gallery="residents", subject_id=subject, reference=face, **more)

    def apply_again(self, subject: str, at: int = 0) -> Any:
        return self.enrol("X%07d" % next(self.numbers), portrait(subject), "id-first-application", who="counter", at=at)

    def identify(self, subject: str, at: int = 0) -> Any:
        return self.call("Matching.Identify", "investigation", at=at, galleries=["residents"], probe=portrait(subject))

    def residents(self, at: int = 0) -> Any:
        return next(one for one in self.call("Admin.GetModels", "administration", at=at).staged.galleries if one.name == "residents")

    def level(self) -> None:
        """Waits until every node has all changes so far."""
        name = "mark-%d" % next(self.numbers)
        self.call("Admin.CreateGallery", "administration", name=name)
        for node in self.nodes:
            wait_for(lambda: not isinstance(node.desk("Admin.GetGallery", purpose="administration", name=name), str), "the changes")

    @contextlib.contextmanager
    def travellers(self) -> Iterator[None]:
        """During the block, each node enrols an arrival and finds a second identity."""
        def serve() -> None:
            for at in range(len(self.nodes)):
                arrived = self.call("Enrolment.Enrol", "arrival", "lane", at, gallery="arrivals", subject_id="T%d" % next(self.numbers),
                                    reference=portrait(PLAIN))
                self.assertEqual(arrived.outcome, enrolment.ENROL_OUTCOME_CREATED)
                self.assertEqual(self.apply_again(MISSING, at).outcome, enrolment.ENROL_OUTCOME_DUPLICATE)
        with ThreadPoolExecutor(1) as pool:
            served = pool.submit(serve)
            yield
            served.result()

    def check_found(self, models: dict[str, str]) -> None:
        """Searches and duplicate checks find each of these people, by that model."""
        self.level()
        for at, (subject, model) in enumerate(models.items()):
            wait_for(lambda: self.identify(PLAIN, at).basis.model == models[PLAIN], "the model's worker")
            found, again = self.identify(subject, at), self.apply_again(subject, at)
            self.assertEqual((found.decision, found.candidates[0].subject_id, found.basis.model), (common.DECISION_MATCH, subject, model))
            self.assertEqual((again.outcome, again.candidates[0].subject_id, again.basis.model), (enrolment.ENROL_OUTCOME_DUPLICATE, subject, model))

    def fill(self) -> None:
        for gallery in GALLERIES:
            self.call("Admin.CreateGallery", "administration", name=gallery)
        self.enrol(DAMAGED, portrait(DAMAGED))
        self.level()
        self.damage_and_add()

    def damage_and_add(self) -> None:
        for node in self.nodes:
            node.stop()
            file = LmdbFile(node.path("store/data.mdb"))
            file.write(file.pages("pieces", RUN)[0] * file.size + 200, bytes(64))  # The portrait is the first long value.
        self.start_nodes()
        self.enrol(MISSING, portrait(MISSING), "preparation")
        self.enrol(PLAIN, portrait(PLAIN))
        sharp = opened(next(self.singles)[0])
        blurred = {"P%07d" % tenths: encoded(sharp.filter(ImageFilter.GaussianBlur(tenths / 10))) for tenths in range(34, 27, -1)}
        stored = {subject: answer for subject, data in blurred.items()
                  if (answer := self.enrol(subject, picture(data))).outcome == enrolment.ENROL_OUTCOME_CREATED}
        self.assertTrue(any(answer.renew for answer in stored.values()))
        self.poor = list(stored)

    def convert(self) -> None:
        with self.travellers():
            self.command("model stage")
        wait_for(lambda: self.call("Admin.GetModels", "administration").staged.pictures_tried, "the conversion")
        left = self.call("Admin.GetModels", "administration", unconverted_in="residents").unconverted
        self.assertEqual({one.subject_id: (one.cause, one.subject_covered) for one in left},
                         {DAMAGED: (admin.UNCONVERTED_CAUSE_DAMAGED, False), MISSING: (admin.UNCONVERTED_CAUSE_NO_PICTURE, False)})
        self.assertRegex(self.command("model status"),
                         "(?s)all were tried.*residents +2 of [0-9]+ +no +%s +%s *\n.*enrol a new picture +%s" % (OLD, OLD, MISSING))

    def cut_over(self) -> None:
        with self.travellers():
            for who in "admin", "second":
                self.command("model cut-over %s 10" % NEW, who)
        self.check_found({PLAIN: NEW, DAMAGED: OLD, MISSING: OLD})
        self.assertEqual(self.residents().searched_by, [NEW, OLD])

    def check_stored_faces(self, earlier_case: str) -> None:
        """Officers admit a twin who applied before the move. The verdict stores both templates, and the new one finds her sister."""
        before = self.residents().references
        for who in "chan", "wong":
            self.call("Case.ClaimCase", "casework", who, case_id=earlier_case)
            decided = self.call("Case.DecideCase", "casework", who, case_id=earlier_case, finding=cases.CASE_FINDING_DIFFERENT, note="twins").decided
        self.assertEqual((decided.write.state, self.residents().references), (cases.WRITE_STATE_APPLIED, before + 1))
        twin = {"gallery": "residents", "subject_id": decided.subject_id}
        found = self.call("Matching.IdentifySubject", "investigation", galleries=[], **twin)
        self.assertEqual((found.candidates[0].subject_id, found.candidates[0].model, found.basis.compared), (PLAIN, NEW, before + 3))
        self.call("Enrolment.DeleteSubject", "administration", **twin)

    def measure(self) -> None:
        """Most residents come only now: the conversion gets idle processors, which a crowded machine lacks."""
        for number, own in enumerate(self.mated + list(itertools.islice(self.singles, RESIDENTS - MATED))):
            for path in own:
                self.enrol("R%07d" % number, picture(read(path)))
        # A person under several ids raises the thresholds. LFW has one, too.
        for subject in self.poor[1:] + ["R0000166"]:
            self.call("Enrolment.DeleteSubject", "administration", gallery="residents", subject_id=subject)
        part = None
        while not (part and part.complete):
            part = self.call("Matching.MeasureGallery", "calibration", gallery="residents", measurement=part.measurement if part else b"")
        with self.travellers():
            self.call("Admin.KeepCalibration", "calibration", gallery="residents", measurement=part.measurement)
        wait_for(lambda: self.residents().measured, "the job to measure the new model")
        self.assertRegex(self.command("calibrate --gallery=residents", purpose="calibration"), r"(?s)first model +%s *\n.*\n0.01 +[\d.]+ %%[^\n]+ %%" % NEW)
        self.check_found({PLAIN: NEW, DAMAGED: OLD, MISSING: OLD})
        self.assertRegex(self.identify(PLAIN).basis.calibration_id, "^residents@")

    def check_shared(self) -> None:
        """Both other nodes help with both models' passes."""
        def answered() -> float:
            return sum(n for name, n in self.nodes[0].daemon.metrics().items() if "search_shares" in name and "answered" in name)

        def is_shared() -> bool:
            before = answered()
            self.call("Matching.IdentifySubject", "investigation", gallery="residents", galleries=[], subject_id=PLAIN)
            return answered() > before + 2
        wait_for(is_shared, "a search that the nodes share")

    def take_way_out(self) -> None:
        self.assertRegex(self.nodes[0].ask_as("admin", "administration", "model", "drop", OLD).stderr, "model status --gallery.*MODEL_INCOMPLETE")
        for subject in DAMAGED, MISSING:
            second = picture(moved(portrait(subject).image.data))  # a counter refers a copy of the picture on file
            self.assertEqual(self.enrol(subject, second, "id-application", who="counter").outcome, enrolment.ENROL_OUTCOME_CREATED)
        wait_for(lambda: (staged := self.call("Admin.GetModels", "administration").staged).all_references == staged.references + 2, "the others")
        for one in map(json.loads, self.command("model status --gallery=residents --json").splitlines()):
            self.assertTrue(one["subject_covered"])
            self.command("subject delete-encounter residents %(subject_id)s %(encounter_id)s" % one)
        self.assertEqual(self.residents().searched_by, [NEW])

    def test_the_whole_move(self) -> None:
        self.fill()
        earlier_case = self.apply_again(PLAIN).case_id
        self.convert()
        self.cut_over()
        self.check_stored_faces(earlier_case)
        self.measure()
        self.check_shared()
        with self.travellers():
            self.command("model roll-back")
        self.check_found({PLAIN: OLD})
        self.cut_over()
        self.take_way_out()
        with self.travellers():
            self.command("model drop " + OLD)
        self.check_found(dict.fromkeys(FACES, NEW))
        self.assertRegex(self.identify(PLAIN, 2).basis.calibration_id, "^residents@")


if __name__ == "__main__":
    unittest.main(verbosity=2)
