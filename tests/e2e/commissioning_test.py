#!/usr/bin/python3 -B
# Needs: modules
"""Cameras get their own liveness thresholds, as docs/liveness.md says, and every node uses them."""
import json
import os
import shutil
import signal
import unittest

from harness import BUILD, FETCHED, PACK, ROOT, run, wait_for
from messages import common, enrolment, matching
from replicas import FOLLOW_POLICY, Pair
from served import ENROLMENT, MATCHING, PEOPLE, Client, picture, read

PURPOSES = """\
  - {name: learns, legal_basis: test, classes: [lane], operations: [verify, compare], galleries: [people], target_fmr: 0.001, priority: lane,
     raw_scores: true, pad: refer, pad_bpcer: 0.2, pad_room: 1}
  - {name: calibration, legal_basis: test, classes: [admin], operations: [calibrate], galleries: ['*'], priority: bulk}
"""
ESTATE = """estate:
  - {site: test, class: admin, count: 1}
  - {site: hall, class: standby, count: 1}
  - {site: hall, class: lane, count: 3}
  - {site: hall, class: lane, first: 4, count: 2, camera: wide}
  - {site: hall, class: lane, first: 6, count: 1, judges_liveness: true}
  - {site: hall-2, class: lane, count: 1}
"""
LENIENT, PERIOD = 0.01, "--from=-1h"


class Commissioning(Pair):
    """The pack takes ada's first picture for live (0.97), and june's for presented (0.05)."""

    def setUp(self):
        super().setUp()
        self.live, self.shown = picture(self.ada[0]), picture(read(PEOPLE + "/june/01.jpg"))
        self.a.lane.enrol("june", self.shown)

    def liveness(self, *words, status=0):
        done = self.a.ask_as("admin", "calibration", "liveness", *words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def groups(self, *words, status=0):
        return {group["cameras"]: group for group in json.loads(self.liveness(*words, "--json", status=status)).get("groups", [])}

    def supervise(self, people):
        """Returns the score of their captures."""
        for person in people:
            self.a.lane.enrol("person-%d" % person, self.templates[0])
            answer = self.a.lane.verify("person-%d" % person, self.live, purpose="learns")
            self.assertEqual(answer.decision, common.DECISION_MATCH)
        return answer.probe.liveness.raw.score

    def threshold(self, lane):
        """Asks without a match, so that the capture counts for nothing."""
        return lane.verify("june", self.live, purpose="learns").probe.liveness.raw.threshold

    def uncommissioned(self):
        return {name.split('"')[3]: n for name, n in self.a.daemon.metrics().items() if name.startswith("biomatch_liveness_uncommissioned") and n}

    def restart(self):
        self.a.daemon.stop()
        self.a.start()


class EstateTest(Commissioning):
    policy = FOLLOW_POLICY + PURPOSES + ESTATE
    pack = FETCHED  # LENIENT and the two scores are those of its network

    def test_from_lenient_to_commissioned_and_back(self):
        self.assertEqual(self.uncommissioned(), {"hall/lane": 3, "hall/lane:wide": 2, "hall-2/lane": 1})
        self.write("a/doctor.yaml", read(self.a.path("biomatchd.yaml")).decode().replace("127.0.0.1:0", "127.0.0.1:%d" % self.a.daemon.ops_port()))
        wait_for(lambda: "BiomatchNotCommissioned" in self.a.daemon.page("/status")[1], "the alert")
        self.assertIn("most good prints pass. cameras hall/lane:wide", run(BUILD + "/biomatch", "doctor", "--config", self.a.path("doctor.yaml")).stdout)
        self.assertAlmostEqual(self.threshold(self.a.lane), LENIENT)

        self.supervise([0, 1, 2, 3, 4, 4, 4])
        self.assertRegex(self.liveness("show", PERIOD), r"learns +hall/lane +20 % +NOT COMMISSIONED +5 \(0 referred\) +19 +0\.9\d+ refers 16.7 % \(0.5")
        self.assertIn("the others need more people", self.liveness("accept", "hall", PERIOD, status=3))
        self.assertAlmostEqual(self.threshold(self.a.lane), LENIENT)
        self.assertFalse(self.groups("show", "--from=-2h", "--before=-1h")["hall/lane"].get("people"))

        score = self.supervise(range(5, 24))
        self.b.kill()
        accepted = self.groups("accept", "hall", PERIOD, status=3)
        self.assertEqual({name: bool(group.get("changed")) for name, group in accepted.items()}, {"hall/lane": True, "hall/lane:wide": False})
        self.assertEqual(self.uncommissioned(), {"hall/lane:wide": 2, "hall-2/lane": 1})
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/wide"), "biomatch://example/hall/lane/4")
        self.assertEqual(Client(self, self.a.port, "wide").verify("june", self.shown, purpose="learns").decision, common.DECISION_MATCH)

        for _ in range(10):
            self.assertEqual(self.a.lane.verify("june", self.shown, purpose="learns").reason, common.REASON_PRESENTATION_ATTACK)
        self.assertIn('biomatch_liveness_drift{purpose="learns",cameras="hall/lane",referred="more"}', self.a.daemon.metrics())
        self.a.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="erase", gallery="people", subject_id="person-0"), enrolment.DeleteSubjectResponse)
        self.b.start()
        wait_for(lambda: self.b.serving("") and self.threshold(self.b.lane) == score, "the standby's threshold")
        self.assertEqual(self.b.ask_as("admin", "calibration", "liveness", "withdraw", "hall").returncode, 4)
        self.restart()
        self.assertEqual(self.threshold(self.a.lane), score)
        self.a.offline("--fsck")

        self.assertIn("NOT COMMISSIONED", self.liveness("withdraw", "hall/lane"))
        wait_for(lambda: self.threshold(self.b.lane) < 2 * LENIENT, "the withdrawal on the standby")
        self.assertRegex(self.a.ask("audit", "query", "--operation=liveness").stdout, r"admin/1 +learns +DONE accepted.*\n.*DONE withdrawn")

        self.assertIn("no such cameras", self.liveness("show", "hal", status=4))
        self.assertIn("when the supervised period began", self.liveness("accept", status=4))
        self.assertIn("ends before it begins", self.liveness("show", PERIOD, "--before=-2h", status=4))
        self.assertIn("PURPOSE_DENIED", self.a.ask_as("lane", "learns", "liveness", "withdraw", "hall").stderr)


class KioskTest(Commissioning):
    pack = FETCHED  # the two scores are those of its network
    policy = FOLLOW_POLICY + PURPOSES + """\
  - {name: kiosk, legal_basis: test, classes: [lane], operations: [compare, enrol], galleries: [people], target_fmr: 0.001, priority: kiosk,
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
        self.assertEqual(self.groups("accept", PERIOD, "--force")["hall/lane"]["people"], 4)
        for subject, document in (("print", self.live), ("print alone", None)):
            self.assertEqual(enrol(subject, self.shown, document).reason, common.REASON_PRESENTATION_ATTACK)
        self.assertIn("5 (1 referred)", self.liveness("show", PERIOD))


class NoEstateTest(Commissioning):
    policy = FOLLOW_POLICY + PURPOSES

    def test_a_threshold_belongs_to_networks_and_cut(self):
        self.assertIn("No cameras learn", self.liveness("show"))
        score = self.supervise(range(3))
        for capture in self.ada:  # one person, by their document
            self.a.lane.call(MATCHING + "Compare", matching.CompareRequest(purpose="learns", probe=picture(capture), reference=self.live),
                             matching.CompareResponse)
        self.assertEqual(self.uncommissioned(), {"hall/lane": 1})
        self.assertEqual(self.groups("accept", PERIOD, "--force")["hall/lane"]["people"], 4)
        self.restart()
        self.assertAlmostEqual(self.groups("show")["hall/lane"]["accepted"]["threshold"], score, 5)

        self.pack = shutil.copytree(PACK, self.path("pack"))
        self.a.configure("")
        self.restart()
        self.assertEqual(self.threshold(self.a.lane), score)
        shutil.copy(ROOT + "/config/packs/liveness/one.yaml", self.pack + "/liveness.yaml")
        former = set(self.a.daemon.workers())
        for worker in former:
            os.killpg(worker, signal.SIGKILL)
        wait_for(lambda: len(set(self.a.daemon.workers()) - former) == len(former), "workers with the other cut")
        self.assertEqual(self.a.lane.verify("person-0", self.live, purpose="learns").probe.liveness.not_judged, "pack_changed")
        self.restart()
        self.assertAlmostEqual(self.threshold(self.a.lane), LENIENT)
        self.assertEqual(self.groups("show", PERIOD), {})


if __name__ == "__main__":
    unittest.main(verbosity=2)
