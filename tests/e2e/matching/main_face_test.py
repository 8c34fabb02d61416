#!build/venv/bin/python3 -B
# Workers: real
"""One rule says whose face is meant, in every call: people behind do not count, a region may name the place, and equals are referred."""
import itertools
import unittest

import grpc

import support  # noqa: F401
from facefirst import MATCH, NO_MATCH, REFER, Lanes, Walk, outcome, tableau
from harness import BUILD, run
from messages import analysis, common, enrolment, matching
from served import ANALYSIS, ENROLMENT, MATCHING, POLICY, Client, picture
from sharing import own_daemon, shares_daemon

PURPOSE = ("  - {name: %s, legal_basis: test, classes: [lane], operations: [verify, compare, enrol, analyse], pictures: files,\n"
           "     galleries: [people], priority: lane,\n"
           "     target_fmr: 0.001, %s}\n")
WALK = ("  - {name: walk, legal_basis: test, classes: [lane], operations: [walk], pictures: files, galleries: [people], priority: lane, target_fpir: 0.001,\n"
        "     gallery_size: 20, max_candidates: 2, decide_within: 10m}\n")
ESTATE = "estate:\n  - {site: test, class: admin, count: 1}\n  - {site: hall, class: lane, count: 1}\n  - {site: road, class: lane, count: 1, region: %s}\n"
SEVERAL, NO_FACE = common.REASON_SEVERAL_FACES, common.REASON_NO_FACE
LEFT, RIGHT = {"right": 0.5}, {"left": 0.5}
REQUESTS = itertools.count()


@shares_daemon
class MainFaceTest(Lanes):
    workers = 1
    policy = POLICY + PURPOSE % ("kept", "keep_image: true") + PURPOSE % ("alone", "one_face: true") + WALK + ESTATE % "{right: 0.5}"

    def setUp(self):
        super().setUp()
        self.bea, self.other = self.strangers[0], self.strangers[2]
        self.lane.enrol("bea", picture(self.bea))

    def answers(self, data, purpose="gate", client=None, **image):
        """The reasons of Analyse, Compare, Verify and Enrol, and the decisions of both comparisons with Bea."""
        client, image = client or self.lane, common.Image(data=data, **image)
        probe, number = common.Probe(image=image), str(next(REQUESTS))
        answers = (
            client.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose=purpose, image=image), analysis.AnalyseResponse),
            client.call(MATCHING + "Compare", matching.CompareRequest(purpose=purpose, probe=probe, reference=picture(self.bea)), matching.CompareResponse),
            client.verify("bea", probe, purpose=purpose),
            client.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(purpose=purpose, request_id=number, gallery="people", subject_id=number, reference=probe),
                        enrolment.EnrolResponse))
        return {answer.reason for answer in answers}, {answer.decision for answer in answers[1:3]}

    def test_a_queue_behind(self):
        queue = tableau((self.other, 250, 200, 300), (self.strangers[3], 200, 1080, 300), (self.bea, 500, 640, 360))
        self.assertEqual(self.answers(queue, "kept"), ({0}, {MATCH}))
        self.assertEqual(self.answers(queue, "alone"), ({SEVERAL}, {REFER}))
        # It is never whichever face matches.
        self.assertEqual(self.answers(tableau((self.bea, 250, 200, 300), (self.other, 500, 640, 360))), ({0}, {NO_MATCH}))

    def test_a_driver_and_a_passenger(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/road"), "biomatch://example/road/lane/1")
        road = Client(self, self.daemon.port, "road")
        car = tableau((self.bea, 400, 380, 360), (self.other, 460, 900, 360))
        self.assertEqual(self.answers(car), ({SEVERAL}, {REFER}))
        self.assertEqual(self.answers(car, region=LEFT), ({0}, {MATCH}))
        self.assertEqual(self.answers(car, client=road), ({0}, {MATCH}))
        self.assertEqual(self.answers(car, client=road, region=RIGHT), ({0}, {NO_MATCH}))
        self.assertEqual(self.answers(tableau((self.bea, 400, 900, 360)), client=road), ({NO_FACE}, {REFER}))
        self.assertEqual(self.answers(tableau((self.bea, 300, 180, 360), (self.other, 340, 460, 360)), client=road), ({SEVERAL}, {REFER}))

    def test_a_kept_picture_shows_nobody_larger(self):
        """An officer, or a later model, sees it without its region."""
        car = tableau((self.bea, 300, 300, 360), (self.other, 600, 850, 360))
        self.assertEqual(self.answers(car, region=LEFT), ({0}, {MATCH}))
        self.assertEqual(self.answers(car, "kept", region=LEFT), ({0, SEVERAL}, {MATCH}))

    @own_daemon
    def test_invalid_regions(self):
        for region in ({"left": 100, "right": 500}, {"left": 0.6, "right": 0.4}, {"top": -0.1}, {"bottom": float("nan")}):
            self.refused(grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", "probe", self.lane.verify, "bea",
                         common.Probe(image={"data": self.bea, "region": region}))
        for region in ("[0, 0, 1, 1]", "{right: 640}", "{left: 0.5, right: 0.5}", "{width: 0.5}"):
            self.write("policy.yaml", POLICY + ESTATE % region)
            done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--check-config")
            self.assertEqual((done.returncode, "shares of the picture" in done.stderr), (78, True), done.stderr)
        self.write("policy.yaml", self.policy)

    @own_daemon
    def test_small_faces_beside_others(self):
        def group(people):
            return tableau(*((data, 340, 300 + 480 * at, 1500) for at, data in enumerate(people)), size=(4032, 3024))

        def found(data):
            return self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="gate", image={"data": data}), analysis.AnalyseResponse).report.faces
        self.assertEqual(len(found(group(self.strangers[2:]))), 6)
        self.assertEqual(self.answers(tableau((self.bea, 260, 1800, 1500), (self.other, 300, 2250, 1500), size=(4032, 3024))), ({SEVERAL}, {REFER}))
        walk = Walk(self.lane, purpose="walk", gallery="people")
        walk.show(tableau((self.bea, 190, 900, 1000), (self.other, 900, 2600, 1080), size=(3840, 2160)))
        self.assertIn((MATCH, 0, "bea"), list(map(outcome, walk.end())))


if __name__ == "__main__":
    unittest.main(verbosity=2)
