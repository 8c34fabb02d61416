#!build/venv/bin/python3 -B
# Build: release
# Workers: real
"""Endpoints get their own liveness thresholds, as docs/border.md#commission-the-cameras says, and every node uses them."""
import json
import math
import os
import shlex
import shutil
import signal
import sys
import time
import unittest

import support  # noqa: F401
from casework import SAME, Officer
from harness import BUILD, FETCHED, PACK, ROOT, WAIT, run, wait_for
from messages import cases, common, enrolment, matching
from replicas import FOLLOW_POLICY, Pair
from served import ENROLMENT, MATCHING, PEOPLE, Client, picture, read

sys.path.insert(0, os.path.join(ROOT, "tests"))
import pages  # noqa: E402

PURPOSE = """\
  - {name: %s, legal_basis: test, classes: [lane], operations: [verify, compare], pictures: files, galleries: [people], target_fmr: 0.001, priority: lane,
     raw_scores: true, pad: refer, pad_room: 1, %s}
"""
PURPOSES = PURPOSE % ("departure", "pad_bpcer: 0.01") + PURPOSE % ("fixed", "pad_threshold: 0.5, cases: {open: [refer], keep: 1h}") + """\
  - {name: calibration, legal_basis: test, classes: [admin], operations: [calibrate, cases], officers: stated, galleries: ['*'], priority: bulk}
"""
ESTATE = """estate:
  - {site: test, class: admin, count: 1}
  - {site: hall, class: standby, count: 1}
  - {site: hall, class: lane, count: 3}
"""
FURTHER = """\
  - {site: hall, class: lane, first: 4, count: 2, camera: wide}
  - {site: hall, class: lane, first: 6, count: 1, judges_liveness: true}
  - {site: hall-2, class: lane, count: 1395}
"""
LENIENT = 0.01


def odds(score):
    return math.log(score / (1 - score))


class Commissioning(Pair):
    """The pack takes ada's first picture for live (0.97), and june's for presented (0.05)."""

    def setUp(self):
        super().setUp()
        self.live, self.shown = picture(self.ada[0]), picture(read(PEOPLE + "/june/01.jpg"))
        self.june = common.Probe(template=self.a.lane.extract(self.shown.image.data))
        self.a.lane.enrol("june", self.june)

    def liveness(self, *words, status=0, at=None):
        done = (at or self.a).ask_as("admin", "calibration", "liveness", *words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def groups(self, *words, status=0):
        return {group["cameras"]: group for group in json.loads(self.liveness(*words, "--json", status=status)).get("groups", [])}

    def row(self, number=1, at=None):
        (row,) = json.loads(self.liveness("show", "hall/lane/%d" % number, "--json", at=at))["list"]["endpoints"]
        return row

    def gate(self, number):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/gate-%d" % number), "biomatch://example/hall/lane/%d" % number)
        return Client(self, self.a.port, "gate-%d" % number, patient=True)

    def supervise(self, people, purpose="departure"):
        """Returns the score of their captures."""
        for person in people:
            self.a.lane.enrol("person-%d" % person, self.templates[0])
            answer = self.a.lane.verify("person-%d" % person, self.live, purpose=purpose)
            self.assertEqual(answer.decision, common.DECISION_MATCH)
        return answer.probe.liveness.raw.score

    def score_low(self, gate, person, purpose="departure"):
        self.a.lane.enrol("june-%d" % person, self.june)
        return gate.verify("june-%d" % person, self.shown, purpose=purpose)

    def threshold(self, lane, purpose="departure"):
        """Asks without a match, so that the capture counts for nothing."""
        return lane.verify("june", self.live, purpose=purpose).probe.liveness.raw.threshold

    def uncommissioned(self):
        return {name.split('"')[3]: n for name, n in self.a.daemon.metrics().items() if name.startswith("biomatch_liveness_uncommissioned") and n}

    def dim(self):
        return [name.split('"')[1] for name in self.a.daemon.metrics() if name.startswith("biomatch_liveness_dim")]

    def restart(self):
        self.a.stop()
        self.a.start()


class EstateTest(Commissioning):
    policy = FOLLOW_POLICY + PURPOSES + PURPOSE % ("registered", "pad_bpcer: 0.2") + ESTATE + FURTHER
    pack = FETCHED  # LENIENT and the two scores are those of its network

    def test_from_the_default_to_commissioned_and_back(self):
        self.assertEqual(self.uncommissioned(), {"hall/lane": 3, "hall/lane:wide": 2, "hall-2/lane": 1395})
        self.write("a/doctor.yaml", read(self.a.path("biomatchd.yaml")).decode().replace("127.0.0.1:0", "127.0.0.1:%d" % self.a.daemon.ops_port()))
        wait_for(lambda: "BiomatchNotCommissioned" in self.a.daemon.page("/status")[1], "the alert")
        self.assertIn("cameras hall/lane:wide", run(BUILD + "/biomatch", "doctor", "--config", self.a.path("doctor.yaml")).stdout)
        threshold = self.commission()
        self.assertRegex(run(BUILD + "/biomatch", "doctor", "--config", self.a.path("doctor.yaml")).stdout,
                         r"warn +commissioning .*: 1399\n.*biomatch liveness accept --purpose=")
        self.check_attacks()
        self.check_standby_and_estate(threshold)

        self.assertIn("NOT COMMISSIONED", self.liveness("withdraw", "hall/lane"))
        wait_for(lambda: self.threshold(self.b.lane) < 2 * LENIENT, "the withdrawal on the standby")
        self.assertRegex(self.a.ask("audit", "query", "--operation=liveness").stdout, r"admin/1 +departure +DONE accepted.*\n.*DONE withdrawn")
        self.assertIn("no such cameras", self.liveness("show", "hal", status=4))
        self.assertIn("PURPOSE_DENIED", self.a.ask_as("lane", "departure", "liveness", "withdraw", "hall").stderr)

    def commission(self):
        self.supervise(range(10))
        self.a.daemon.wait_until_idle("liveness_scores")
        self.supervise([4, 4, 4, *range(10, 20)], "registered")
        self.supervise(range(20, 29), "fixed")
        self.assertRegex(self.liveness("accept", "hall", status=3), r"(?s)lane/1 +NOT COMMISSIONED +29 .* needs 1 more.*0 of 5")
        self.assertAlmostEqual(self.threshold(self.a.lane), LENIENT)
        score, proposed = self.supervise([29]), self.row()["learnt"]["threshold"]
        for person in range(3):
            self.assertEqual(self.score_low(self.a.lane, person).decision, common.DECISION_MATCH)
        self.b.kill()
        self.assertIn("1 of 5", self.liveness("accept", "hall", status=3))
        threshold = self.threshold(self.a.lane)
        self.assertAlmostEqual(threshold, proposed, 5)
        self.assertAlmostEqual(odds(threshold), odds(score) - 4, 1)
        self.assertEqual([self.threshold(self.a.lane, purpose) for purpose in ("registered", "fixed")], [threshold, 0.5])
        self.assertAlmostEqual(self.threshold(self.gate(2)), LENIENT)
        self.assertEqual(self.uncommissioned()["hall/lane"], 2)
        return threshold

    def check_attacks(self):
        for _ in range(10):
            self.assertEqual(self.a.lane.verify("june", self.shown, purpose="departure").reason, common.REASON_PRESENTATION_ATTACK)
        self.assertIn('biomatch_liveness_drift{purpose="departure",cameras="hall/lane",referred="more"}', self.a.daemon.metrics())
        self.assertEqual((self.row()["people"], self.row()["drift"]), (33, "more"))

    def check_standby_and_estate(self, threshold):
        self.delete(self.a, "person-0", "erase")
        self.b.start()
        wait_for(lambda: self.b.serving("") and self.threshold(self.b.lane) == threshold, "the standby's threshold")
        self.liveness("withdraw", "hall", at=self.b, status=4)
        self.a.write("policy.yaml", self.policy.replace("{site: hall, class: lane, count: 3}",
                                                        "{supplier: acme, groups: [{site: hall, class: lane, count: 3, camera: new}]}"))
        self.supervise([30])
        self.restart()
        self.assertEqual((self.threshold(self.a.lane), self.row()["people"]), (threshold, 34))
        self.assertIn("hall/lane/1 keeps the threshold that was accepted for hall/lane", self.liveness("show"))
        wait_for(lambda: self.row(at=self.b)["people"] == 34, "the scores on the standby")
        self.a.offline("--fsck")

    def test_a_large_site_is_forced_at_once(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/far"), "biomatch://example/hall-2/lane/1395")
        self.a.lane = Client(self, self.a.port, "far")
        self.supervise(range(3))
        self.assertIn("0 of 1395", self.liveness("accept", "hall-2", "--force", status=3))
        self.supervise([3])
        self.assertIn("1395 of 1395", self.liveness("accept", "hall-2", "--force"))
        self.liveness("withdraw", "hall-2/lane/13")
        self.assertEqual(self.uncommissioned(), {"hall/lane": 3, "hall/lane:wide": 2, "hall-2/lane": 1})


class DimTest(Commissioning):
    policy = FOLLOW_POLICY + PURPOSES + PURPOSE % ("lenient", "pad_threshold: 0.01") + ESTATE
    pack = FETCHED  # the two scores are those of its network

    def test_officers_commission_a_dim_camera(self):
        """Gate 2 refuses everybody. The page shows these gates."""
        self.supervise(range(30))
        gate = self.gate(2)
        refused = [self.score_low(gate, person, "fixed") for person in range(31)]
        self.assertEqual({answer.reason for answer in refused}, {common.REASON_PRESENTATION_ATTACK})
        began = time.monotonic()
        self.restart()
        officer = Officer(self.a.office, "chan", 1, "calibration")
        officer.settle(refused.pop().case_id, cases.CASE_FINDING_ATTACK)
        self.assertFalse(self.row(2).get("people"))
        for answer in refused:
            officer.settle(answer.case_id, SAME)
        self.assertEqual((self.row(2)["people"], self.dim()), (30, ["hall/lane/2"]))
        self.follow("docs/border.md#commission-the-cameras")
        self.assertEqual(self.score_low(gate, 0).decision, common.DECISION_MATCH)
        self.assertEqual(self.score_low(self.a.lane, 0).reason, common.REASON_PRESENTATION_ATTACK)
        self.check_pace(gate, began)

    def follow(self, page):
        text = pages.read(page)
        found = pages.blocks(text)
        command = 'biomatch() { %s/biomatch "$@" %s || [ $? = 3 ]; }\n' % (BUILD, shlex.join(self.client_options(self.a.port)))
        printed = pages.run([block.group(1) for block in found], self.dir, self.dir, os.environ, WAIT, before=command)
        if os.environ.get("WRITE_PAGES"):
            pages.write(page, pages.written(text, found, printed))
        else:
            self.assertEqual("".join(pages.differences(found, printed)), "")

    def check_pace(self, gate, began):
        """Endpoints with enough people write nothing for ten minutes, unless their scores shift."""
        def cross(people):
            for person in people:
                self.supervise([person])
                self.score_low(gate, person)
            self.a.daemon.wait_until_idle()
            return self.a.daemon.metrics()["biomatch_changes_total"]
        before = cross([0, 5])  # the next traveller may still be noted in one of the gate's cases
        self.assertLessEqual(cross(range(5)) - before, max(0, (time.monotonic() - began) // 60 - 9))
        for person in range(12):
            self.assertEqual(self.score_low(self.a.lane, person, "lenient").decision, common.DECISION_MATCH)
        wait_for(lambda: self.row(at=self.b)["people"] == self.row()["people"], "the shifted scores on the standby")


class KioskTest(Commissioning):
    pack = FETCHED  # the two scores are those of its network
    policy = FOLLOW_POLICY + PURPOSES + """\
  - {name: kiosk, legal_basis: test, classes: [lane], operations: [compare, enrol], pictures: files, galleries: [people], target_fmr: 0.001, priority: kiosk,
     target_fpir: 0.01, gallery_size: 20, max_candidates: 2, pad: refer, pad_bpcer: 0.2, pad_room: 1}
"""

    def test_a_kiosk_that_compares_and_enrols_in_one_call(self):
        def enrol(subject, capture, document=None):
            return self.a.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                purpose="kiosk", request_id="kiosk " + subject, gallery="people", subject_id=subject, reference=capture,
                document=document and {"picture": document}, refuse_duplicates=not document), enrolment.EnrolResponse)
        self.assertEqual(enrol("first", self.live).outcome, enrolment.ENROL_OUTCOME_CREATED)
        self.assertEqual(enrol("thief", self.live, self.shown).reason, common.REASON_PHOTOGRAPH_DIFFERS)
        for person in range(4):
            self.assertEqual(enrol("person-%d" % person, self.live, picture(self.ada[1])).outcome, enrolment.ENROL_OUTCOME_CREATED)
        self.assertEqual(self.groups("accept", "--force")["hall/lane"]["people"], 4)
        for subject, document in (("print", self.live), ("print alone", None)):
            self.assertEqual(enrol(subject, self.shown, document).reason, common.REASON_PRESENTATION_ATTACK)
        self.assertEqual(self.row()["people"], 4)


class NoEstateTest(Commissioning):
    policy = FOLLOW_POLICY + PURPOSES

    def test_a_threshold_belongs_to_networks_and_cut(self):
        self.assertIn("No cameras learn", self.liveness("show"))
        self.supervise(range(3))
        for capture in self.ada:  # one person, by their document
            self.a.lane.call(MATCHING + "Compare", matching.CompareRequest(purpose="departure", probe=picture(capture), reference=self.live),
                             matching.CompareResponse)
        self.assertEqual(self.uncommissioned(), {"hall/lane": 1})
        self.assertEqual(self.groups("accept", "--force")["hall/lane"]["people"], 4)
        accepted = self.threshold(self.a.lane)
        self.restart()
        self.assertAlmostEqual(self.groups("show")["hall/lane"]["accepted"]["threshold"], accepted, 5)

        self.pack = shutil.copytree(PACK, self.path("pack"))
        self.a.configure("")
        self.restart()
        self.assertEqual(self.threshold(self.a.lane), accepted)
        shutil.copy(ROOT + "/config/packs/liveness/one.yaml", self.pack + "/liveness.yaml")
        former = set(self.a.daemon.workers())
        for worker in former:
            os.killpg(worker, signal.SIGKILL)
        wait_for(lambda: len(set(self.a.daemon.workers()) - former) == len(former), "workers with the other cut")
        self.assertEqual(self.a.lane.verify("person-0", self.live, purpose="departure").probe.liveness.not_judged, "pack_changed")
        self.restart()
        self.assertAlmostEqual(self.threshold(self.a.lane), LENIENT)
        self.assertFalse(self.row().get("people"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
