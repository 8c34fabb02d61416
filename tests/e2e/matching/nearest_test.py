#!build/venv/bin/python3 -B
"""Lists of the nearest people, for a second look by another matcher (config/packs/README.md)."""
import csv
import json
import os
import re
import sys
import unittest
from typing import Any

import grpc
import numpy as np

import support  # noqa: F401
from daemons import Site
from drawn import Crowd, Seal
from harness import MODEL, ROOT, needs, run, wait_for
from messages import admin, audit, common, enrolment, matching
from postgres import Postgres
from releases import PREVIOUS
from replicas import NODES, peers, repeat
from served import ADMIN, ENROLMENT, MATCHING, PEOPLE, POLICY, Client, Served, pack_with, picture, png, read
from turned import make_pack

MANUAL = re.findall(r"```yaml\n(  - name: second-look\n.*?)```", read(ROOT + "/config/packs/README.md").decode(), re.S)[0]
PURPOSES = POLICY + NODES + """  - {name: load, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, galleries: ["*"],
     faces_differ: store}
  - {name: keep, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, galleries: [people], keep_image: true}
  - {name: history, legal_basis: test, classes: [admin], operations: [history], galleries: [people]}
  - {name: strict, legal_basis: test, classes: ["*"], operations: [identify, identify_stored], pictures: files,
     identify_for: duplicates, galleries: ["*"], target_fpir: 1e-9,
     calibration: gallery, raw_scores: true, priority: bulk}
"""
STANDING = "galleries: {people: {standing: cards}, others: {standing: cards}}\n"
LISTS = MANUAL.replace("residents", "people") + """  - {name: scores, legal_basis: test, classes: [admin], operations: [nearest], pictures: files,
     galleries: [people, others, third], raw_scores: true}
"""
DENIED, INVALID = grpc.StatusCode.PERMISSION_DENIED, grpc.StatusCode.INVALID_ARGUMENT


class Lists(Served):
    policy = PURPOSES + LISTS + STANDING

    def setUp(self) -> None:
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/matcher"), "biomatch://example/hall/second-matcher/1")

    def create(self, name: str) -> None:
        repeat(self.office.call, ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="office", request_id=name, name=name),
               admin.CreateGalleryResponse)

    def store(self, purpose: str, gallery: str, subject: str, probe: Any, **encounter: str) -> None:
        request = enrolment.EnrolRequest(purpose=purpose, request_id=gallery + subject + encounter.get("encounter_id", ""), gallery=gallery,
                                         subject_id=subject, reference=probe, encounter=encounter)
        self.assertEqual(repeat(self.lane.call, ENROLMENT + "Enrol", request, enrolment.EnrolResponse).outcome, enrolment.ENROL_OUTCOME_CREATED)

    def ask_list(self, method: str, client: Client | None = None, purpose: str = "scores", nearest: int = 256, **fields: Any) -> Any:
        request = getattr(matching, method + "Request")(purpose=purpose, nearest=nearest, **fields)
        return (client or self.office).call(MATCHING + method, request, getattr(matching, method + "Response"))

    def command(self, *words: str, status: int = 0) -> str:
        done = self.ask_for(self.daemon, *words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout


class Drawn(Lists):
    """Its pack has no crowds, so a score is a cosine."""

    def configuration(self, more: str = "") -> str:
        if not os.path.exists(self.path("pack")):
            self.pack = pack_with(self)
        return super().configuration(more)

    def setUp(self) -> None:
        super().setUp()
        self.seal, self.crowd = Seal(self.path("store.key")), Crowd(0)
        self.rows: list[tuple[str, str, str, str, np.ndarray]] = []

    def fill(self, gallery: str, people: int, rows: int) -> None:
        for i, face in enumerate(self.crowd.people(rows)):
            subject, encounter, site = "s%d" % (i % people), "e%d" % i, "site%d" % (i % 7)
            self.store("load", gallery, subject, self.seal.probe(face), encounter_id=encounter, site=site)
            self.rows.append((gallery, subject, encounter, site, face))

    def assert_exact(self, answer: Any, face: np.ndarray, n: int, galleries: list[str], but: str = "", **narrowed: list[str]) -> None:
        """The store's key is random, and its rounding may swap two close scores. So each rank is held to its score."""
        scores = {(gallery, subject, encounter): float(other @ face) for gallery, subject, encounter, site, other in self.rows
                  if gallery in galleries and subject != but and site in narrowed.get("sites", [site])
                  and subject in narrowed.get("subject_ids", [subject])}
        people = {(key[0] == "third", key[1]): score for key, score in sorted(scores.items(), key=lambda item: item[1])}
        best = sorted(people.values(), reverse=True)[:n]
        self.assertEqual(len({(one.gallery == "third", one.subject_id) for one in answer.nearest}), len(best))
        np.testing.assert_allclose([one.raw.score for one in answer.nearest], best, atol=1e-5)
        np.testing.assert_allclose([scores[one.gallery, one.subject_id, one.encounter_id] for one in answer.nearest], best, atol=1e-5)
        self.assertEqual((answer.decision, list(answer.candidates), answer.basis.model), (common.DECISION_UNSPECIFIED, [], MODEL))

    def check(self, face: np.ndarray, n: int, galleries: list[str], **narrowed: list[str]) -> Any:
        answer = self.ask_list("Identify", nearest=n, galleries=galleries, probe=self.seal.probe(face), filter=narrowed)
        self.assert_exact(answer, face, n, galleries, **narrowed)
        self.assertFalse(answer.HasField("next"))
        return answer


class DrawnTest(Drawn):
    def test_a_list_is_exact_and_audited(self) -> None:
        self.fill("people", 270, 330)
        for gallery in ("others", "third"):
            self.create(gallery)
            self.fill(gallery, 20, 30)
        _, subject, encounter, _, face = self.rows[100]
        self.refused(grpc.StatusCode.FAILED_PRECONDITION, "TARGET_UNSUPPORTED", "", self.ask_list, "IdentifySubject", purpose="strict", nearest=0,
                     gallery="people", subject_id=subject)
        first = self.ask_list("IdentifySubject", gallery="people", subject_id=subject)
        self.assert_exact(first, face, 256, ["people"], subject)
        listed = {one.subject_id for one in first.nearest}
        for one in sorted({row[1] for row in self.rows}):
            found = self.office.call(ADMIN + "QueryAudit", admin.QueryAuditRequest(purpose="office", gallery="people", subject_id=one,
                                                                                   outcomes=["NEAREST"]), admin.QueryAuditResponse)
            self.assertEqual([(entry.sequence, entry.model, entry.case_id) for entry in map(audit.AuditEntry.FromString, found.entries)],
                             [(first.receipt.sequence, MODEL, "")] if one in listed | {subject} else [])
        for galleries in (["people"], ["others", "third", "people"]):
            for n in (1, 40, 256):
                for narrowed in ({}, {"sites": ["site1", "site4"]}, {"subject_ids": ["s1", "s2", "s200"]}):
                    self.check(face, n, galleries, **narrowed)
            self.assert_exact(self.ask_list("IdentifyEncounter", gallery="people", subject_id=subject, encounter_id=encounter, galleries=galleries),
                              face, 256, galleries, subject)
        history = self.command("subject", "history", "people", subject, "--json")
        self.assertEqual(re.findall(r'"method": ?"(\w+)"', history), ["Enrol"])
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="erase", gallery="people", subject_id=subject), enrolment.DeleteSubjectResponse)
        del self.rows[100]
        self.check(face, 256, ["people"])

    def test_the_right_is_its_own(self) -> None:
        self.fill("people", 3, 3)
        matcher, probe = Client(self, self.daemon.port, "matcher"), self.seal.probe(self.rows[0][-1])
        for method, fields in (("Identify", {"galleries": ["people"], "probe": probe}), ("IdentifySubject", {"gallery": "people", "subject_id": "s1"}),
                               ("IdentifyEncounter", {"gallery": "people", "subject_id": "s1", "encounter_id": "e1"})):
            for client, purpose in ((self.lane, "gate"), (self.lane, "second-look"), (self.office, "office"), (self.office, "strict")):
                self.refused(DENIED, "PURPOSE_DENIED", "", self.ask_list, method, client, purpose, **fields)
            self.refused(DENIED, "PURPOSE_DENIED", "", self.ask_list, method, nearest=0, **fields)
            self.refused(DENIED, "PURPOSE_DENIED", "", self.ask_list, method, matcher, "second-look", **{**fields, "galleries": ["people", "others"]})
            self.refused(INVALID, "INVALID_ARGUMENT", "nearest", self.ask_list, method, nearest=257, **fields)
            self.refused(INVALID, "INVALID_ARGUMENT", "max_candidates", self.ask_list, method, max_candidates=1, **fields)
            self.refused(grpc.StatusCode.NOT_FOUND, "LIST_UNKNOWN", "", self.ask_list, method, filter={"expected_list": "coach"}, **fields)
            self.assertEqual([(one.band, one.HasField("raw")) for one in self.ask_list(method, matcher, "", 2, **fields).nearest], [(0, False)] * 2)
        self.assertEqual(self.ask_list("Identify", matcher, "", probe=probe).nearest[0].subject_id, "s0")
        self.assertRegex(self.command("subject", "identify", "people", "s0", "--nearest=5"), r"nearest +2, without a threshold; this is no match")
        self.assertEqual(len(json.loads(self.command("subject", "identify", "people", "s0", "--encounter=e0", "--nearest=1", "--json"))["nearest"]), 1)


@needs("postgres", "former")
class NodesTest(Drawn):
    def open_service(self) -> None:
        self.postgres = Postgres(self)
        for name in ("pki/server.pem", "pki/server.key"):
            os.unlink(self.path(name))
        self.cert("server", self.path("pki/ca"), self.path("pki/server"), "localhost", "127.0.0.1", "biomatch://example/hall/node/1")
        nodes = [Site(self, "asked"), Site(self, "new"), Site(self, "old", build=PREVIOUS)]
        for node in nodes:
            node.share(peers=peers(nodes), share_from="1")
        nodes[0].offline("--log-init")
        for node in reversed(nodes):
            wait_for(node.start().ready, "a node")
        self.daemon, self.lane, self.office = nodes[0].daemon, nodes[0].lane, nodes[0].office
        self.create("people")

    def test_nodes_of_two_releases_share_a_list(self) -> None:
        def answered() -> float:
            return sum(n for name, n in self.daemon.metrics().items() if name.startswith("biomatch_search_shares_total") and '"answered"' in name)

        def both_help(n: int, narrowed: dict[str, list[str]]) -> bool:
            before = answered()
            self.assertEqual(self.check(face, n, ["people"], **narrowed).basis.compared, 45)
            return answered() == before + 2
        self.fill("people", 20, 45)
        face = self.crowd.people(1)[0]
        for n, narrowed in ((256, {}), (7, {}), (7, {"sites": ["site1", "site4"]})):
            wait_for(lambda: both_help(n, narrowed), "both nodes to help")


class SecondModelTest(Lists):
    def configuration(self, more: str = "") -> str:
        if not os.path.exists(self.path("next")):
            make_pack(self.path("next"))
        return super().configuration(more).replace("  program:", "  staged: next\n  program:", 1)

    def listed(self, *galleries: str) -> tuple[str, list[str]]:
        answer = self.ask_list("Identify", galleries=galleries, probe=picture(self.ada[1]))
        return answer.basis.model, [one.subject_id for one in answer.nearest]

    def test_one_model_covers_all_references(self) -> None:
        self.create("others")
        self.store("keep", "people", "ada", picture(self.ada[0]))
        self.store("keep", "people", "bea", picture(self.strangers[0]))
        self.store("load", "others", "unconverted", picture(self.ada[1]))
        self.command("model", "stage", "--purpose=office")
        wait_for(lambda: self.office.call(ADMIN + "GetModels", admin.GetModelsRequest(purpose="office"), admin.GetModelsResponse).staged.references == 2,
                 "the conversion")
        self.assertEqual(self.listed("people"), (MODEL, ["ada", "bea"]))
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        for officer, client in (("A", self.office), ("B", Client(self, self.daemon.port, "second"))):
            client.call(ADMIN + "CutOverModel", admin.CutOverModelRequest(
                purpose="office", request_id=officer, officer=officer, model="turned/2.0", coverage=50), admin.CutOverModelResponse)
        wait_for(lambda: self.listed("people") == ("turned/2.0", ["ada", "bea"]), "the second model")
        self.assertEqual(self.listed("people", "others"), (MODEL, ["unconverted", "ada", "bea"]))
        for gallery, subject, mate in (("people", "ada", "unconverted"), ("others", "unconverted", "ada")):
            answer = self.ask_list("IdentifySubject", gallery=gallery, subject_id=subject, galleries=["people", "others"])
            self.assertEqual((answer.basis.model, [one.subject_id for one in answer.nearest]), (MODEL, [mate, "bea"]))


class PicturesTest(Lists):
    def setUp(self) -> None:
        super().setUp()
        self.store("keep", "people", "ada", picture(self.ada[0]))
        self.store("keep", "people", "bea", picture(self.strangers[0]))

    def test_the_command_line(self) -> None:
        self.assertRegex(self.command("identify", "people", PEOPLE + "/ada/02.jpg", "--nearest=9"), r"(?s)no match.*1 +people +ada.*2 +people +bea")
        self.assertRegex(self.command("identify", "people", PEOPLE + "/bea", "--nearest=9"), r"NEAREST +01.jpg  bea  ada\n\n1 files: 1 NEAREST, 0 REFER")
        answer = self.ask_list("Identify", galleries=["people"], probe=picture(png(200, 200)))
        self.assertEqual((answer.decision, answer.reason, list(answer.nearest)), (common.DECISION_REFER, common.REASON_NO_FACE, []))

    @needs("dlib")
    def test_the_example_with_dlib(self) -> None:
        self.store("keep", "people", "@applicant", picture(self.ada[1]))
        self.store("load", "people", "=1+1", picture(self.strangers[1]))
        done = run("env", "PYTHONPATH=%s/clients/python:%s/build/dlib" % (ROOT, ROOT), "DLIB_MODELS=%s/build/dlib/models" % ROOT, sys.executable, "-B",
                   ROOT + "/docs/examples/python/second_look.py", "localhost:%d" % self.daemon.port, self.path("pki/ca.pem"), self.path("pki/matcher"),
                   "second-look", "people", input="\ufeff+nobody\r\n\n@applicant\n")
        rows = list(csv.DictReader(done.stdout.splitlines()))
        self.assertEqual([(row["applicant"], row["person"], row["problem"]) for row in rows], [
            ("'+nobody", "", "NO_REFERENCE"), ("'@applicant", "ada", ""), ("'@applicant", "bea", ""),
            ("'@applicant", "'=1+1", "IMAGE_NOT_KEPT")], done.stderr)
        self.assertGreater(float(rows[1]["score"]), float(rows[2]["score"]))
        self.assertEqual(done.returncode, 4)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
