#!build/venv/bin/python3 -B
"""Probes of several frames: what is fused, what is left out, what is refused, and how strictly it is compared."""
import math
import os
import signal
import unittest

import grpc

import support  # noqa: F401
from harness import FETCHED, PACK, WAIT, wait_for
from messages import common, enrolment, matching
from served import GROUP, MATCHING, PEOPLE, POLICY, Served, pack_with, picture, png, read
from sharing import own_daemon, shares_daemon
from shots import blurred, darkened, masked

INVALID = grpc.StatusCode.INVALID_ARGUMENT
FRAMES = POLICY.replace("    raw_scores: true\n", "    raw_scores: true\n    max_frames: 4\n    search_fmr: 0.001\n") + """  - name: live
    legal_basis: test
    classes: [lane]
    operations: [verify]
    pictures: files
    galleries: [people]
    target_fmr: 0.001
    max_frames: 2
    pad: refer
    pad_threshold: 0.5
    priority: lane
  - {name: doubting, legal_basis: test, classes: [lane], operations: [verify], pictures: files, galleries: [people], priority: lane, target_fmr: 0.001,
     pad: refer, pad_threshold: 0.999, pad_room: 1}
  - {name: alone, legal_basis: test, classes: [lane], operations: [verify], pictures: files, galleries: [people], priority: lane, target_fmr: 0.001,
     max_frames: 3, one_face: true}
  - name: single
    legal_basis: test
    classes: [lane]
    operations: [verify]
    pictures: files
    galleries: [people]
    target_fmr: 0.001
    priority: lane
"""


def frames(*kinds):
    """A probe of pictures, which are bytes, and templates."""
    return common.Probe(frames=common.Frames(frames=[
        common.Frame(image=common.Image(data=kind)) if isinstance(kind, bytes) else common.Frame(template=kind)
        for kind in kinds]))


def told(answer):
    return [(frame.reason, bool(frame.weight)) for frame in answer.probe.frames]


@shares_daemon
class FramesTest(Served):
    workers = 2
    policy = FRAMES

    @property
    def pack(self):
        """Three networks take no sample for presented; ensemble_test.py has their cases."""
        return FETCHED if self.id().endswith(("no_attack", "judged_once", "presented")) else PACK

    def configuration(self, more=""):
        return super().configuration(more).replace(self.pack, pack_with(self, source=self.pack))  # scores are cosines

    def setUp(self):
        super().setUp()
        self.one, self.two = (self.lane.extract(data) for data in self.ada)
        self.stranger = self.lane.extract(self.strangers[0])
        self.lane.enrol("ada", common.Probe(template=self.one))

    def compare(self, probe, reference):
        return self.lane.call(MATCHING + "Compare", matching.CompareRequest(
            purpose="gate", probe=probe, reference=reference), matching.CompareResponse, WAIT)

    def test_fused(self):
        """Templates weigh alike: of unit vectors a and b with a.b = c, a.(a + b)/|a + b| = sqrt((1 + c)/2)."""
        alike = self.compare(common.Probe(template=self.one), common.Probe(template=self.two)).raw.score
        answer = self.lane.verify("ada", frames(self.one, self.two))
        self.assertEqual(answer.decision, common.DECISION_MATCH)
        self.assertAlmostEqual(answer.raw.score, math.sqrt((1 + alike) / 2), places=5)
        self.assertEqual([frame.weight for frame in answer.probe.frames], [50, 50])
        self.lane.enrol("both", frames(self.one, self.two))
        self.assertAlmostEqual(self.lane.verify("both", common.Probe(template=self.two)).raw.score,
                               math.sqrt((1 + alike) / 2), places=5)

    def test_weighted_by_quality(self):
        answer = self.lane.verify("ada", frames(self.ada[0], self.two))
        weight = answer.probe.frames[0].weight
        alike = self.compare(common.Probe(template=self.one), common.Probe(template=self.two)).raw.score
        self.assertNotEqual(weight, 50, "the picture's quality is its weight")
        self.assertAlmostEqual(
            answer.raw.score,
            (weight + 50 * alike) / math.sqrt(weight ** 2 + 50 ** 2 + 2 * weight * 50 * alike), places=4)
        self.assertGreater(answer.times.quality_us, 0)

    def test_left_out(self):
        """A frame without a face changes neither score nor threshold."""
        alone = self.lane.verify("ada", picture(self.ada[1]))
        answer = self.lane.verify("ada", frames(png(200, 200), self.ada[1]))
        self.assertEqual(answer.decision, common.DECISION_MATCH)
        self.assertEqual(told(answer), [(common.REASON_NO_FACE, False), (common.REASON_UNSPECIFIED, True)])
        self.assertAlmostEqual(answer.raw.score, alone.raw.score, places=5)
        self.assertEqual((alone.basis.attempts, answer.basis.attempts), (1, 1))
        self.assertAlmostEqual(answer.raw.threshold, alone.raw.threshold, places=5)
        self.assertEqual(len(answer.probe.faces), 1, "the report is of the frame that was used")
        answer = self.lane.verify("ada", frames(png(200, 200), png(210, 200)))
        self.assertEqual((answer.decision, answer.reason), (common.DECISION_REFER, common.REASON_NO_FACE))

    def test_crowded(self):
        """Somebody walks through one frame. That refers the capture only where the purpose wants one face alone."""
        probe = frames(self.ada[0], read(GROUP), png(200, 200))
        answer = self.lane.verify("ada", probe)
        self.assertEqual((answer.decision, [reason for reason, _ in told(answer)]),
                         (common.DECISION_MATCH, [common.REASON_UNSPECIFIED, common.REASON_SEVERAL_FACES, common.REASON_NO_FACE]))
        self.assertEqual(self.lane.verify("ada", probe, purpose="alone").reason, common.REASON_SEVERAL_FACES)
        self.assertEqual(self.lane.verify("ada", frames(png(200, 200), read(GROUP))).reason, common.REASON_SEVERAL_FACES)

    @own_daemon
    def test_spoilt_frames_are_no_attack(self):
        """At a threshold that hardly any picture meets, a usable face is an attack, and a spoilt one gets its hint."""
        good = self.strangers[6]
        box = self.lane.verify("ada", picture(good)).probe.faces[0].box
        self.assertEqual(self.lane.verify("ada", picture(good), purpose="doubting").reason, common.REASON_PRESENTATION_ATTACK)
        for spoilt, hint in ((darkened(good, 0.25), common.HINT_KIND_MORE_LIGHT), (masked(good, box), common.HINT_KIND_UNCOVER_FACE),
                             (blurred(good, 0.018), common.HINT_KIND_HOLD_STILL)):
            answer = self.lane.verify("traveller-%d" % hint, picture(spoilt), purpose="doubting")
            self.assertEqual((answer.reason, answer.hint.kind), (common.REASON_FACE_NOT_RECOGNISABLE, hint))
        for spoilt in darkened(self.ada[0], 0.2), blurred(self.ada[0], 0.015):
            self.assertEqual(self.lane.verify("ada", frames(spoilt, self.ada[0]), purpose="live").decision, common.DECISION_MATCH)

    @own_daemon
    def test_liveness_is_judged_once(self):
        """By the mean of the log odds. A frame that does not look live by itself is no part of the template."""
        def judged(threshold, *pictures):
            self.write("policy.yaml", FRAMES.replace("pad_threshold: 0.5", "pad_threshold: %f\n    raw_scores: true" % threshold))
            taken = self.daemon.events("policy_taken")
            self.daemon.process.send_signal(signal.SIGHUP)
            wait_for(lambda: self.daemon.events("policy_taken") > taken, "the policy")
            return self.lane.verify("ada", frames(*pictures), purpose="live")

        def score(odds):
            return 1 / (1 + math.exp(-odds))
        (low, worse), (high, _) = sorted((math.log(p / (1 - p)), at) for at, data in enumerate(self.ada)
                                         for p in [judged(0.001, data).probe.liveness.raw.score])
        answer = judged(score((3 * low + high) / 4), *self.ada)
        self.assertEqual((answer.decision, told(answer)[worse]), (common.DECISION_MATCH, (common.REASON_PRESENTATION_ATTACK, False)))
        self.assertAlmostEqual(answer.probe.liveness.raw.score, score((low + high) / 2), places=4)
        self.assertEqual(judged(min(score((3 * low + 4 * high) / 7), 0.999), *self.ada).reason, common.REASON_PRESENTATION_ATTACK)

    def test_referred(self):
        """Frames of two people are referred, however good they are."""
        answer = self.lane.verify("ada", frames(self.one, self.stranger))
        self.assertEqual((answer.decision, answer.reason), (common.DECISION_REFER, common.REASON_FRAMES_DIFFER))
        answer = self.lane.enrol("mixed", frames(self.one, self.stranger))
        self.assertEqual((answer.outcome, answer.reason),
                         (enrolment.ENROL_OUTCOME_REFER, common.REASON_FRAMES_DIFFER))

    @own_daemon
    def test_presented(self):
        """A live face does not vouch for a presented one of somebody else."""
        shown = read(os.path.join(PEOPLE, "june/01.jpg"))
        for probe in (frames(self.ada[0], shown), frames(shown, self.ada[0])):
            answer = self.lane.verify("ada", probe, purpose="live")
            self.assertEqual((answer.decision, answer.reason),
                             (common.DECISION_REFER, common.REASON_PRESENTATION_ATTACK))
            self.assertFalse(answer.probe.liveness.live)
        answer = self.lane.verify("ada", frames(self.ada[0], self.ada[0]), purpose="live")
        self.assertEqual((answer.decision, answer.probe.liveness.live), (common.DECISION_MATCH, True))

    def test_refused(self):
        verify = self.lane.verify
        self.refused(INVALID, "TOO_MANY_FRAMES", "probe", verify, "ada", frames(*[self.one] * 5))
        self.refused(INVALID, "TOO_MANY_FRAMES", "probe", verify, "ada", frames(self.one, self.one), purpose="single")
        self.refused(INVALID, "FIELD_MISSING", "probe", verify, "ada", frames())
        self.refused(INVALID, "IMAGE_TRUNCATED", "probe.frames.frames[0]", verify, "ada", frames(self.ada[1][:2000], b""))
        self.refused(INVALID, "FIELD_MISSING", "probe.frames.frames[0]", verify, "ada", common.Probe(frames={"frames": [{}, {"image": {}}]}))
        self.refused(INVALID, "TEMPLATE_INVALID", "probe.frames.frames[0]", verify, "ada", frames(common.Template(
            model=self.one.model, data=self.one.data[:-1] + bytes([self.one.data[-1] ^ 1]))))
        large = self.ada[0] + bytes((25 << 20) + 1 - len(self.ada[0]))
        self.refused(INVALID, "IMAGE_TOO_LARGE", "probe.frames.frames[1]", verify, "ada", frames(large, large))

    @own_daemon
    def test_strictness(self):
        """Attempts of both sides multiply; a search counts them with the references. Thresholds depend on how
        recognisable the pictures are, so they are all of one."""
        thresholds = [self.lane.verify("ada", frames(*[self.one] * n)).raw.threshold for n in range(1, 5)]
        self.assertEqual(thresholds, sorted(set(thresholds)))
        answer = self.compare(frames(self.one, self.one), frames(self.one, self.one))
        self.assertEqual((answer.decision, answer.basis.attempts), (common.DECISION_MATCH, 4))
        self.assertAlmostEqual(answer.raw.threshold, thresholds[3], places=5)
        found = self.lane.identify(frames(self.one, self.one))
        self.assertEqual(([c.subject_id for c in found.candidates], found.basis.attempts), (["ada"], 2))
        self.assertGreater(found.candidates[0].raw.threshold,
                           self.lane.identify(frames(self.one)).candidates[0].raw.threshold)


if __name__ == "__main__":
    unittest.main(verbosity=2)
