#!build/venv/bin/python3 -B
# Workers: real
"""Counts the work that calls order from face workers: each model reads a picture once, and computes only what is used."""
import itertools
import pathlib
import re
import unittest

from PIL import Image

import support  # noqa: F401
from harness import BUILD, preloaded, wait_for
from messages import admin, analysis, cases, common, enrolment
from served import ADMIN, ANALYSIS, ENROLMENT, POLICY, Client, Served, picture, retaken
from shots import decoded, encoded
from staging import Staged

PURPOSE = ("  - {name: %s, legal_basis: test, classes: [lane], operations: [verify, compare, enrol, update, analyse], pictures: files, galleries: [people],\n"
           "     priority: lane, target_fmr: 0.001, poor_pictures: compare, %s}\n")
CASES = "cases: {open: [refer], keep: 1h, keep_image: portrait}"
DESK = "  - {name: desk, legal_basis: test, classes: [admin], operations: [cases], officers: stated, galleries: [people], priority: bulk}\n"
CASE_SERVICE = "/biomatch.v1.CaseService/"
REQUESTS = map(str, itertools.count())


class Counted(Served):
    workers = 2

    def start(self, **options):
        files = {"ORDERS_FILE": self.path("orders"), "DRAWINGS_FILE": self.path("drawings")}
        return super().start(environment={**preloaded(BUILD + "/tests/e2e/orders.so"), **files}, **options)

    def orders(self, name="orders"):
        """Returns the orders since the last time."""
        file = pathlib.Path(self.path(name))
        lines = file.read_text("ascii").splitlines()
        file.write_bytes(b"")
        return lines


class WorkTest(Counted):
    policy = (POLICY + DESK + PURPOSE.replace("files", "attended") % ("counter", "keep_image: portrait")
              + PURPOSE % ("once", "attempts: {limit: 1, window: 1h}, " + CASES)
              + PURPOSE % ("arrival", "keep_image: portrait, " + CASES.replace("refer", "faces_differ"))
              + PURPOSE % ("camera", "compare_cameras: true, max_frames: 3")
              + PURPOSE % ("kiosk", "attempts: {limit: 5, window: 1h}, pad: refer, pad_threshold: 0.5") + "galleries:\n  people: {standing: people}\n")

    def setUp(self):
        super().setUp()
        self.lane.enrol("ada", picture(self.ada[0]), encounter_id="1")
        self.orders()

    def store(self, method, subject, data, **more):
        request = getattr(enrolment, method + "Request")(purpose="counter", request_id=next(REQUESTS), gallery="people", subject_id=subject,
                                                         reference=picture(data), encounter={"encounter_id": "1"}, **more)
        return self.lane.call(ENROLMENT + method, request, getattr(enrolment, method + "Response"))

    def test_portraits_of_writes(self):
        self.assertTrue(self.store("Enrol", "bea", self.strangers[0]).image_kept)
        self.assertEqual(self.orders(), ["read"])
        self.assertTrue(self.store("Enrol", "visitor", self.ada[1], document={"picture": picture(self.ada[0])}).image_kept)
        self.assertEqual(self.orders(), ["read thumbnail"] * 2)
        self.store("UpdateEncounter", "ada", self.ada[1])
        self.assertEqual(self.orders(), ["read"])

    def test_a_document_is_drawn_only_for_a_case(self):
        def arrive(data):
            return self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                purpose="arrival", request_id=next(REQUESTS), gallery="people", subject_id="visitor", reference=picture(retaken(data)),
                document={"picture": picture(data)}), enrolment.EnrolResponse)
        for data in self.ada[:2]:
            self.assertEqual((arrive(data).image_kept, len(self.orders("drawings"))), (True, 1))
        case = {"purpose": "desk", "case_id": arrive(self.strangers[0]).case_id}
        self.assertEqual(len(self.orders("drawings")), 2)
        self.assertNotIn("draw", self.orders())
        self.assertTrue(self.office.call(CASE_SERVICE + "GetCase", cases.GetCaseRequest(**case), cases.GetCaseResponse).found.has_photograph)
        arrive(self.ada[0])
        self.assertEqual(len(self.orders("drawings")), 2, "an id with a case may get another one")

    def frame(self, high=0, degrees=0):
        """Returns a frame of 1080p, with a picture of Ada of this height."""
        frame, person = Image.new("RGB", (1920, 1080), (150, 140, 130)), decoded(self.ada[1])
        if high:
            frame.paste(person.resize((person.width * high // person.height, high)).rotate(degrees, expand=True), (700, 200))
        return encoded(frame)

    def show(self, *frames, purpose="camera"):
        return self.lane.verify("ada", common.Probe(frames={"frames": [{"image": {"data": data}} for data in frames]}), purpose=purpose)

    def show_upright(self, **more):
        for _ in range(5):
            self.assertEqual(self.show(self.frame(600), **more).decision, common.DECISION_MATCH)
        return self.orders()

    def test_a_gate_with_upright_faces_searches_every_third_empty_frame(self):
        for purpose in "arrival", "arrival", "camera":
            self.assertEqual(self.show_upright(purpose=purpose), ["read"] * 5)
        for _ in range(6):
            self.assertEqual(self.show(self.frame()).reason, common.REASON_NO_FACE)
        self.assertEqual(self.orders(), ["read briefly", "read briefly", "read"] * 2)

    def test_a_camera_that_is_turned_or_moved_back_later(self):
        for high, degrees in (600, 90), (600, 180), (600, 270), (250, 90), (250, 180), (250, 270), (130, 0):
            with self.subTest(high=high, degrees=degrees):
                self.show_upright()
                answer = self.show(*[self.frame(high, degrees)] * 3)
                self.assertEqual((answer.decision, answer.probe.turned), (common.DECISION_MATCH, degrees))
                self.assertIn("read briefly", self.orders())
                self.show(self.frame())
                self.assertEqual(self.orders(), ["read"])

    def test_a_turned_camera_with_single_frames_needs_three_tries_at_most(self):
        self.show_upright()
        decisions = [self.show(self.frame(250, 90)).decision for _ in range(5)]
        self.assertEqual(decisions[2:], [common.DECISION_MATCH] * 3)

    def test_portraits_of_cases(self):
        for reason in 0, common.REASON_ATTEMPTS_EXCEEDED:
            answer = self.lane.verify("ada", picture(retaken(self.strangers[0])), purpose="once")
            self.assertEqual((answer.reason, bool(answer.case_id), self.orders()), (reason, True, ["read"]))
        case = {"purpose": "desk", "case_id": answer.case_id}
        self.office.call(CASE_SERVICE + "ClaimCase", cases.ClaimCaseRequest(request_id="claim", officer="Chan", rank=3, **case), cases.ClaimCaseResponse)
        shown = self.office.call(CASE_SERVICE + "GetCasePicture", cases.GetCasePictureRequest(picture=cases.CASE_PICTURE_CAPTURE, find_face=True, **case),
                                 cases.GetCasePictureResponse)
        self.assertEqual((shown.report.width, len(shown.report.faces), self.orders()), (360, 1, ["find"]))

    def test_guidance_runs_no_liveness_network(self):
        self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="kiosk", image={"data": self.ada[1]}), analysis.AnalyseResponse)
        self.lane.verify("ada", picture(self.ada[1]), purpose="kiosk")
        self.assertEqual(self.orders(), ["read", "read liveness"])


class SecondModelTest(Counted, Staged):
    @staticmethod
    def support(manifest):  # noqa: F811
        """The second model is so strict that no match is clear to it."""
        file = pathlib.Path(manifest)
        file.write_text(re.sub(r"(\{fmr: [^,]+, score: |band_mate: )([\d.]+)", lambda found: "%s%f" % (found[1], 0.9 + float(found[2]) / 20),
                               file.read_text("utf-8")), "utf-8")

    def test_each_model_reads_a_frame_once(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        self.register("bea", self.strangers[0])
        self.model("stage")
        self.staged(1)
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        for officer in "admin", "second":
            Client(self, self.daemon.port, officer).call(ADMIN + "CutOverModel", admin.CutOverModelRequest(
                purpose="office", request_id=officer, officer=officer, model="turned/2.0", coverage=50), admin.CutOverModelResponse)
        self.orders()
        wait_for(lambda: self.lane.identify(picture(self.strangers[0])) and len(self.orders()) == 2, "the second model's worker")
        # The first model decides, and the second one learns the face from the same call.
        self.matches("ada", picture(self.ada[0]))
        self.staged(2)
        self.assertEqual(self.orders(), ["read"] * 2)
        self.lane.verify("ada", common.Probe(frames={"frames": [{"image": {"data": self.ada[1]}}] * 2}), purpose="early")
        self.assertEqual(self.orders(), ["read"] * 4)


if __name__ == "__main__":
    unittest.main(verbosity=2)
