#!build/venv/bin/python3 -B
# Build: release
# Workers: real
"""A model pack with another version keeps every template readable; a second model is staged beside the first while the
service is used, killed and started again."""
import contextlib
import csv
import itertools
import json
import os
import signal
import threading
import unittest

import grpc

import support  # noqa: F401
from facefirst import MATCH, REFER, Walk, outcome, tableau
from harness import MODEL, PACK, ROOT, stopped, this_month, wait_for
from messages import admin, common, enrolment
from served import ADMIN, ENROLMENT, Client, picture, read
from staging import Models, Staged
from turned import NAME, VERSION, copy_pack

MONTH = this_month()


class VersionTest(Models):
    def test_another_version(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        template = common.Probe(template=self.lane.extract(self.ada[1]))
        before = self.matches("ada", template)
        copy_pack(self.path("pack"), [("version: " + VERSION, "version: 7.0")])
        self.write("biomatchd.yaml", self.configuration().replace(PACK, self.path("pack")))
        self.restart()
        after = self.matches("ada", template)
        self.assertEqual((before.basis.model, after.basis.model), (MODEL, NAME + "/7.0"))
        self.assertEqual(after.raw.score, before.raw.score)
        self.matches("ada", picture(self.ada[1]))
        self.lane.enrol("bob", picture(self.strangers[0]))
        self.assertEqual([c.subject_id for c in self.lane.identify(picture(self.strangers[0])).candidates], ["bob"])


class StagedTest(Staged):
    def rates(self, *more):
        done = self.biomatch("report", "--month=" + MONTH, "--purpose=monthly", *more)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def matched(self):
        """Matches and others by each model, and in the trial of the staged one."""
        views = [view for view in json.loads(self.rates("--json"))["views"] if view["by"] == "all"]
        return {(view["model"], view["staged_model"]): (
            view["verifications"]["match"], view["as_decided"]["fnmr"]["errors"]) for view in views}

    def cut_over(self, client, officer, coverage=80):
        return client.call(ADMIN + "CutOverModel", admin.CutOverModelRequest(
            purpose="office", request_id=officer + str(coverage), officer=officer, model="turned/2.0", coverage=coverage),
            admin.CutOverModelResponse).decides

    def decide(self):
        """Two persons let the second model decide, and one the first again, through kills."""
        def by():
            return self.matches("ada", picture(self.ada[1])).basis.model
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        second = Client(self, self.daemon.port, "second")
        self.lane.enrol("bob", picture(self.strangers[5]))
        self.staged(6)
        self.assertFalse(self.cut_over(self.office, "Chan Tai Man"))
        self.assertFalse(self.cut_over(self.office, "Wong Siu Ming"))  # another person at the same endpoint
        self.assertFalse(self.cut_over(second, "wong siu-ming"))  # the same at another
        self.assertEqual(by(), MODEL)
        self.restart(signal.SIGKILL)
        self.assertEqual(self.status().staged.proposal.officer, "wong siu-ming")
        self.assertTrue(self.cut_over(self.office, "Chan Tai Man", 90))
        wait_for(lambda: by() == "turned/2.0", "the second model to decide")
        # It searches, too, as every reference has a template of it.
        found = self.lane.identify(picture(self.ada[1]))
        self.assertEqual(([c.subject_id for c in found.candidates], found.basis.model), (["ada"], "turned/2.0"))
        stranger = self.lane.verify("ada", picture(self.strangers[0]))
        self.assertEqual(stranger.decision, 2)
        self.assertEqual(self.matched()["turned/2.0", ""], (1, int(stranger.basis.model == "turned/2.0")))
        self.refused(grpc.StatusCode.FAILED_PRECONDITION, "MODEL_SERVES", "", self.office.call, ADMIN + "DropModel",
                     admin.DropModelRequest(purpose="office", request_id="early", model="turned/2.0"), admin.DropModelResponse)
        self.restart(signal.SIGKILL)
        wait_for(lambda: by() == "turned/2.0", "the second model to decide again")
        # A template of the first one still matches, by the first.
        template = common.Probe(template=self.lane.extract(self.ada[1]))
        self.assertEqual(self.matches("ada", template).basis.model, MODEL)
        # The first one also compares a further face.
        for name, data, reason in (("other", self.strangers[0], common.REASON_FACES_DIFFER), ("own", self.ada[1], 0)):
            self.assertEqual(self.lane.enrol("ada", picture(data), name, encounter_id=name).reason, reason)
        self.lane.call(ENROLMENT + "DeleteEncounter", enrolment.DeleteEncounterRequest(
            purpose="gate", request_id="no own", gallery="people", subject_id="ada", encounter_id="own"), enrolment.DeleteEncounterResponse)
        self.assertEqual(self.model("roll-back").returncode, 0)
        self.assertEqual(by(), MODEL)

    def test_staged_beside_the_first(self):
        self.assertEqual(self.status().staged.model, "")
        self.refused(grpc.StatusCode.FAILED_PRECONDITION, "MODEL_NOT_STAGED", "", self.office.call, ADMIN + "DropModel",
                     admin.DropModelRequest(purpose="office", request_id="none", model="turned/2.0"), admin.DropModelResponse)
        for n, data in enumerate(self.strangers[:4]):
            self.register("kept-%d" % n, data)
        self.lane.enrol("ada", picture(self.ada[0]))
        done = self.model("stage")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("turned/2.0", done.stdout)
        # Kept pictures are looked at by themselves, also by a daemon that was killed meanwhile.
        self.restart(signal.SIGKILL)
        staged = self.staged(4)
        self.assertEqual((staged.model, staged.all_references, staged.configured, staged.policy_fault),
                         ("turned/2.0", 5, True, ""))
        # Of others a verified traveller is the reference; of new ones, the picture that they are enrolled with.
        self.matches("ada", picture(self.ada[1]))
        self.staged(5)
        self.lane.enrol("eve", picture(self.strangers[4]))
        self.staged(6)
        # Both decide from now on. They are the same but for the turn, so they agree.
        self.matches("ada", picture(self.ada[1]))
        self.assertEqual(self.lane.verify("ada", picture(self.strangers[0])).decision, 2)  # DECISION_NO_MATCH

        def trial():
            trials = self.status().staged.trials
            return trials and trials[0].matched_by_neither and trials[0]
        trial = wait_for(trial, "verifications by both models")
        self.assertEqual((trial.endpoint_class, trial.matched_by_serving, trial.matched_by_staged), ("lane", 0, 0))
        self.assertGreater(trial.matched_by_both, 0)
        # One of the two is missed by either at any target; the policy has these purposes that verify.
        forecasts = self.status().staged.forecasts
        self.assertEqual([(f.purpose, f.verifications, f.missed_by_serving.rate, f.missed_by_staged.rate) for f in forecasts],
                         [("gate", 2, 0.5, 0.5), ("capture", 2, 0.5, 0.5), ("early", 2, 0.5, 0.5)])
        self.assertEqual([f.target_fmr for f in forecasts], [0.001] * 3)
        # The report has these two under both, beside all that the first one has decided.
        self.assertEqual(self.matched(), {
            (MODEL, ""): (2, 1), (MODEL, "turned/2.0"): (1, 1), ("turned/2.0", "turned/2.0"): (1, 1)})
        self.assertIn("turned/2.0 on trial", self.rates("--out=" + self.path(".")))
        with open(self.path("report-%s.csv" % MONTH), encoding="utf-8", newline="") as file:
            rows = [row for row in csv.DictReader(file) if row["by"] == "class" and row["target_fmr"] == "as decided"]
        self.assertEqual([(row["model"], row["staged_model"], row["fnmr_errors"]) for row in rows], [
            (MODEL, "", "1"), (MODEL, "turned/2.0", "1"), ("turned/2.0", "turned/2.0", "1")])
        with open(self.path("report-%s.html" % MONTH), encoding="utf-8") as file:
            self.assertIn("<h2>Trial of turned/2.0</h2>", file.read())
        shown = self.model("status")
        self.assertIn("6 of 6 (100.00 %)", shown.stdout)
        self.assertRegex(shown.stdout, r"gate +0.001 +2 +50 % \(")
        self.assertEqual(json.loads(self.model("status", "--json").stdout)["staged"]["model"], "turned/2.0")
        # What is deleted is gone under both.
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="gone", gallery="people", subject_id="eve"), enrolment.DeleteSubjectResponse)
        self.assertEqual(self.status().staged.references, 5)
        self.restart(signal.SIGKILL)
        self.assertEqual(self.status().staged.references, 5)
        self.matches("ada", picture(self.ada[1]))
        self.decide()
        self.assertEqual(self.model("drop", "another/1").returncode, 4)
        self.assertEqual(self.model("drop", "turned/2.0").returncode, 0)
        self.assertFalse(self.status().HasField("staged"))
        self.matches("ada", picture(self.ada[1]))
        wait_for(lambda: self.daemon.events("templates_erased"), "the staged templates to be erased")
        self.assertEqual(self.daemon.stop(), 0)
        self.fsck()

    def second_model_stopped(self):
        workers = [pid for pid in self.daemon.workers() if self.path("next").encode() in read("/proc/%d/cmdline" % pid)]
        self.assertTrue(workers)
        return stopped(workers)

    def test_a_job_follows_its_encounter(self):
        """No picture is kept, so no walk could make up for a job that has lost its encounter."""
        def change(method, subject, **fields):
            request = getattr(enrolment, method + "Request")(
                purpose="corrections", request_id=method + subject, gallery="people", subject_id=subject, **fields)
            self.lane.call(ENROLMENT + method, request, getattr(enrolment, method + "Response"))
        self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(
            purpose="office", request_id="others", name="others"), admin.CreateGalleryResponse)
        self.lane.enrol("renewed", picture(self.ada[0]), encounter_id="e")
        self.assertEqual(self.model("stage").returncode, 0)
        with self.second_model_stopped():
            for subject, data in zip(("replaced", "revised", "merged", "copied"), self.strangers):
                self.lane.enrol(subject, picture(data), encounter_id="e")
            change("DeleteSubject", "replaced")
            self.lane.enrol("replaced", common.Probe(template=self.lane.extract(self.strangers[5])), "again", encounter_id="e")
            change("UpdateEncounter", "revised", encounter={"encounter_id": "e", "site": "hall"})
            change("MergeSubjects", "merged", target_subject_id="target")
            change("MoveEncounter", "target", encounter_id="e", target_subject_id="further")
            change("UpdateEncounterGalleries", "copied", encounter_id="e", galleries=["people", "others"])
            change("UpdateEncounter", "renewed", encounter={"encounter_id": "e"}, reference=picture(self.ada[1]))
        self.assertEqual(self.staged(5).all_references, 6)
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="end", gallery="people", subject_id="replaced"), enrolment.DeleteSubjectResponse)
        self.assertEqual(self.status().staged.references, 5, "another face got the template")

    def test_frames_and_company(self):
        """The second model gets the face that the first one has chosen: in a kept picture, in frames and in a region."""
        def verify(*pictures, purpose="capture", **image):
            frames = common.Frames(frames=[common.Frame(image=common.Image(data=data, **image)) for data in pictures])
            return self.lane.verify("ada", common.Probe(frames=frames), purpose=purpose)
        self.register("queue", tableau((self.strangers[2], 250, 200, 300), (self.strangers[5], 500, 640, 360)))
        self.lane.enrol("ada", picture(self.ada[0]))
        self.assertEqual(self.model("stage").returncode, 0)
        self.staged(1)
        car = tableau((self.ada[1], 400, 300, 360), (self.strangers[7], 650, 850, 360))
        self.assertEqual(verify(car, car, purpose="early", region={"right": 0.5}).decision, common.DECISION_MATCH)
        self.staged(2)
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        self.assertFalse(self.cut_over(self.office, "Chan Tai Man"))
        self.assertTrue(self.cut_over(Client(self, self.daemon.port, "second"), "Wong Siu Ming"))
        wait_for(lambda: verify(*self.ada).basis.model == "turned/2.0", "the second model to decide about frames")
        early = verify(*self.ada[::-1], purpose="early")
        self.assertTrue(early.probe.frames[1].unread)
        for answer in early, verify(*self.ada), verify(car, region={"right": 0.5}), self.lane.verify("queue", picture(self.strangers[5])):
            self.assertEqual((answer.decision, answer.basis.model), (common.DECISION_MATCH, "turned/2.0"))
        self.check_lane_by_both()

    def serve(self):
        """The second model decides, with a template of every reference."""
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        second = Client(self, self.daemon.port, "second")
        for n, data in enumerate(self.strangers[:3]):
            self.register("kept-%d" % n, data)
        self.register("ada", self.ada[0])
        self.assertEqual(self.model("stage").returncode, 0)
        self.staged(4)
        self.assertFalse(self.cut_over(self.office, "Chan Tai Man", 100))
        self.assertTrue(self.cut_over(second, "Wong Siu Ming", 100))

    def test_a_lane_outlasts_the_first_model(self):
        """No face stays unread across the end. The new model cannot tell who had a name before, so it gives none twice."""
        def far(person):
            step = next(steps)
            frame = walk.show(tableau((person, 280, 220 + step % 13, 300), (self.strangers[0], 560, 900 - step % 17, 360)))
            return min(frame.faces, key=lambda face: face.box.x)

        def answer(person):
            return wait_for(lambda: walk.passages.get(far(person).passage), "an answer")
        self.serve()
        walk, steps = Walk(self.lane, purpose="walk", gallery="people"), itertools.count()
        self.addCleanup(walk.requests.put, None)
        self.assertEqual(outcome(answer(self.ada[0])), (MATCH, 0, "ada"))
        wait_for(lambda: far(self.ada[0]).by_place, "her face to stay unread")
        self.assertEqual(self.model("drop", MODEL).returncode, 0)
        wait_for(lambda: self.daemon.events("model_taken"), "the second model to take over")
        self.assertEqual(outcome(answer(self.ada[0])), (REFER, common.REASON_OTHER_FITS_BETTER, ""))
        walk.show(tableau((self.strangers[2], 560, 640, 360)))
        newcomer = walk.end()[-1]
        self.assertEqual((outcome(newcomer), newcomer.basis.model), ((MATCH, 0, "kept-2"), "turned/2.0"))

    def check_lane_by_both(self):
        def passes(face):
            walk = Walk(self.lane, purpose="walk", gallery="people")
            walk.show(tableau((face, 560, 640, 360)))
            known = walk.end()[-1].known
            return known.subject_id, known.model
        self.lane.enrol("left", common.Probe(template=self.lane.extract(self.strangers[3])))
        wait_for(lambda: passes(self.ada[1]) == ("ada", "turned/2.0"), "the second model to search for a lane")
        wait_for(lambda: passes(self.strangers[3]) == ("left", MODEL), "the first model to cover the rest")

    @contextlib.contextmanager
    def traffic(self):
        """Calls one after the other on a few threads; gives the list of what was wrong with each, None for nothing."""
        over, answers = threading.Event(), []
        frames = common.Probe(frames=common.Frames(frames=[common.Frame(image=common.Image(data=data)) for data in self.ada]))

        def ask(call):
            client = Client(self, self.daemon.port, "lane")
            while not over.is_set():
                try:
                    answers.append(call(client))
                except grpc.RpcError as error:
                    answers.append(error)

        def verify(purpose, probe):
            return lambda client: None if client.verify("ada", probe, purpose=purpose).decision == 1 else "not verified"

        def identify(client):
            found = [c.subject_id for c in client.identify(picture(self.ada[1])).candidates]
            return None if found == ["ada"] else found

        def enrol(client):
            client.enrol("new-%d" % len(answers), picture(self.strangers[4]))
        threads = [threading.Thread(target=ask, args=(call,)) for call in
                   (verify("gate", picture(self.ada[1])), verify("capture", frames), identify, enrol)]
        for thread in threads:
            thread.start()
        try:
            yield answers
        finally:
            over.set()
            for thread in threads:
                thread.join()

    def test_first_model_ends(self):
        """Calls under way at the first model's end are answered like all others."""
        self.serve()
        template = common.Probe(template=self.lane.extract(self.ada[1]))
        # A policy is judged by the model in use, which is the first one until its end.
        strict = self.policy.replace("target_fmr: 0.001", "target_fmr: 0.00001")
        self.write("policy.yaml", strict)
        self.assertIn("target_fmr", self.check().stderr)
        self.write("policy.yaml", self.policy)
        # Without a template of the second model a reference would be lost.
        self.lane.enrol("late", template)
        done = self.model("drop", MODEL)
        self.assertIn("MODEL_INCOMPLETE", done.stderr)
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="gone", gallery="people", subject_id="late"), enrolment.DeleteSubjectResponse)
        # Until its worker has started, an enrolment gets that template later, when the processors have time.
        wait_for(lambda: self.matches("ada", picture(self.ada[1])).basis.model == "turned/2.0", "the second model to decide")
        with self.traffic() as answers:
            wait_for(lambda: len(answers) > 20, "calls before the end")
            self.assertEqual(self.model("drop", MODEL).returncode, 0)
            before = len(answers)
            wait_for(lambda: len(answers) > before + 20, "calls after the end")
        self.assertEqual([answer for answer in answers if answer], [])
        self.assertEqual(self.status().model, "turned/2.0")
        self.assertFalse(self.status().HasField("staged"))
        self.refused(grpc.StatusCode.FAILED_PRECONDITION, "TEMPLATE_MODEL", "probe", self.lane.verify, "ada", template)
        self.assertEqual(self.matches("ada", common.Probe(template=self.lane.extract(self.ada[1]))).basis.model, "turned/2.0")
        self.assertIn("MODEL_NOT_CONFIGURED", self.model("stage").stderr)
        wait_for(lambda: self.daemon.events("templates_erased"), "the first model's templates to be erased")
        # The configuration may follow at any time, also after a policy that the first model did not support.
        self.write("policy.yaml", strict)
        self.assertEqual(self.check().returncode, 0)
        self.restart(signal.SIGKILL)
        self.assertEqual(self.matches("ada", picture(self.ada[1])).basis.model, "turned/2.0")
        self.write("biomatchd.yaml", self.configuration().replace("  staged: next\n", "").replace(PACK, "next"))
        self.restart()
        self.lane.enrol("bob", picture(self.strangers[5]))
        self.assertEqual(self.lane.identify(picture(self.strangers[5])).candidates[0].subject_id, "bob")
        self.matches("ada", picture(self.ada[1]))
        self.assertEqual(self.daemon.stop(), 0)
        self.fsck()


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
