#!build/venv/bin/python3 -B
"""Under `poor_pictures: compare`, a poor picture has to reach a higher score, and is referred only if it does not."""
import itertools
import unittest

import grpc

import support  # noqa: F401
from facefirst import MATCH, NO_MATCH, REFER, Lanes
from messages import analysis, common, enrolment, matching
from served import ANALYSIS, ENROLMENT, MATCHING, POLICY, picture, retaken
from shots import blurred, darkened

PURPOSE = ("  - {name: %s, legal_basis: test, classes: [lane], operations: [verify, compare, identify, enrol, analyse, extract],\n"
           "     pictures: files, identify_for: admission, priority: lane,\n"
           "     galleries: [people], target_fmr: 0.001, target_fpir: 0.01, gallery_size: 10, max_candidates: 2, max_frames: 3, raw_scores: true, %s}\n")
LOW, UNREADABLE = common.REASON_LOW_QUALITY, common.REASON_FACE_NOT_RECOGNISABLE
REQUESTS = itertools.count()


def said(answer):
    return answer.decision, answer.reason


class PoorPicturesTest(Lanes):
    workers = 1
    policy = POLICY + "".join(PURPOSE % pair for pair in (
        ("poor", "poor_pictures: compare, min_quality: {under_exposure: 90}"), ("strict", "min_quality: {under_exposure: 90}"),
        ("limited", "poor_pictures: compare, min_quality: {under_exposure: 90}, attempts: {limit: 2, window: 1h}"),
        ("kiosk", "poor_pictures: compare, min_quality: {inter_eye_distance: 100}, pad: refer, pad_threshold: 0.999, pad_room: 1"),
        ("live", "poor_pictures: compare, min_quality: {under_exposure: 90}, pad: refer, pad_threshold: 0.999, pad_room: 1")))

    def setUp(self):
        super().setUp()
        self.good, self.other = self.strangers[5], self.strangers[7]
        self.dim = darkened(self.good, 0.45)

    def analyse(self, data, purpose="poor"):
        return self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose=purpose, image={"data": data}), analysis.AnalyseResponse)

    def compare(self, probe, reference, purpose="poor"):
        return self.lane.call(MATCHING + "Compare", matching.CompareRequest(purpose=purpose, probe=picture(probe), reference=picture(reference)),
                              matching.CompareResponse)

    def enrol(self, subject, data, **more):
        return self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="poor", request_id=str(next(REQUESTS)), gallery="people", subject_id=subject, reference=picture(data), **more), enrolment.EnrolResponse)

    def identify(self, data):
        return self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(purpose="poor", galleries=["people"], probe=picture(data)),
                              matching.IdentifyResponse)

    def unreadable(self, data):
        """Blurred until the pack's check just refuses it."""
        return next(copy for copy in (blurred(data, share / 1000) for share in range(6, 40))
                    if self.compare(copy, data, "gate").reason == UNREADABLE)

    def test_below_a_minimum(self):
        self.assertEqual(said(self.compare(self.dim, self.good, "strict")), (REFER, LOW))
        self.assertEqual(said(self.compare(self.dim, self.good)), (MATCH, 0))
        stranger = self.compare(self.dim, self.other)
        self.assertEqual((said(stranger), stranger.reason_is_reference, stranger.hint.kind), ((REFER, LOW), False, common.HINT_KIND_MORE_LIGHT))
        self.assertEqual(said(self.compare(self.good, self.other)), (NO_MATCH, 0))
        # Like any uncertain picture, it raises the threshold beside another uncertain one.
        soft = self.strangers[4]
        self.assertGreater(self.compare(self.dim, soft).raw.threshold, self.compare(self.dim, soft, "gate").raw.threshold)

    def test_one_unreadable_side_is_compared_and_two_are_not(self):
        poor, other = self.unreadable(self.good), self.unreadable(self.other)
        for probe, reference in ((poor, self.good), (self.good, poor)):
            answer = self.compare(probe, reference)
            self.assertEqual(said(answer), (MATCH, 0))
            self.assertGreater(answer.raw.threshold, self.compare(self.good, self.good).raw.threshold + 0.04)
        answer = self.compare(self.other, poor)
        self.assertEqual((said(answer), answer.reason_is_reference), ((REFER, UNREADABLE), True))
        for reference in (poor, other):
            answer = self.compare(poor, reference)
            self.assertEqual((said(answer), answer.band, answer.reason_is_reference), ((REFER, UNREADABLE), 0, False))

    def test_a_poor_reference_is_stored_with_advice(self):
        seen = self.analyse(self.dim)
        self.assertEqual((seen.usable, seen.hint.kind), (True, common.HINT_KIND_MORE_LIGHT))
        answer = self.enrol("dim", self.dim)
        self.assertEqual((answer.outcome, answer.renew, answer.hint.kind), (enrolment.ENROL_OUTCOME_CREATED, True, common.HINT_KIND_MORE_LIGHT))
        self.assertFalse(self.enrol("other", self.other).renew)
        poor = self.unreadable(self.good)
        self.assertTrue(self.enrol("blurred", poor).renew)
        answer = self.lane.verify("blurred", picture(self.good))
        self.assertEqual((said(answer), answer.renew), ((MATCH, 0), True))
        self.assertEqual(said(self.lane.verify("blurred", picture(self.other))), (REFER, common.REASON_UNCERTAIN))
        self.assertEqual(said(self.lane.verify("blurred", picture(poor), purpose="poor")), (REFER, UNREADABLE))
        # A better reference beside it decides, although the poor one is more alike.
        self.enrol("blurred", self.good)
        self.assertEqual(said(self.lane.verify("blurred", picture(poor), purpose="poor")), (MATCH, 0))
        self.assertEqual(self.enrol("useless", blurred(self.good, 0.03)).reason, UNREADABLE)

    def test_an_unreadable_face_is_never_cleared_by_a_search(self):
        poor = self.unreadable(self.good)
        self.enrol("other", self.other)
        self.assertEqual((said(self.identify(poor)), said(self.identify(self.dim))), ((REFER, UNREADABLE), (NO_MATCH, 0)))
        self.assertEqual(self.enrol("new", poor, refuse_duplicates=True).reason, UNREADABLE)
        self.enrol("known", self.good)
        self.assertEqual([found.subject_id for found in self.identify(poor).candidates], ["known"])
        self.enrol("uncertain", self.strangers[4])
        dim = darkened(self.strangers[4], 0.45)
        [duplicate], [found] = self.enrol("new", dim, refuse_duplicates=True).candidates, self.identify(dim).candidates
        self.assertEqual((duplicate.subject_id, found.subject_id), ("uncertain", "uncertain"))
        self.assertLess(duplicate.raw.threshold, found.raw.threshold)

    def test_it_gets_past_no_other_guard(self):
        self.enrol("known", self.other)
        self.assertEqual([self.lane.verify("known", picture(retaken(self.dim)), purpose="limited").reason for _ in range(3)],
                         [LOW, LOW, common.REASON_ATTEMPTS_EXCEEDED])
        answer = self.compare(darkened(self.strangers[6], 0.45), self.strangers[6], "live")
        self.assertEqual((said(answer), answer.band, answer.probe.liveness.live), ((REFER, LOW), 0, False))
        # A picture that a gate would accept has no excuse, however much the purpose asks.
        answer = self.compare(self.strangers[6], self.strangers[6], "kiosk")
        self.assertEqual(said(answer), (REFER, common.REASON_PRESENTATION_ATTACK))
        self.assertLess(answer.probe.checks[0].value, answer.probe.checks[0].minimum)
        self.refused(grpc.StatusCode.FAILED_PRECONDITION, "LOW_QUALITY", "image", self.lane.call, ANALYSIS + "Extract",
                     analysis.ExtractRequest(purpose="poor", image={"data": self.dim}), analysis.ExtractResponse)

    def test_a_poor_frame_is_used_only_without_a_good_one(self):
        self.enrol("known", self.good)
        for frames, reasons in (((self.dim, self.good), [LOW, 0]), ((self.dim, darkened(self.good, 0.2)), [0, LOW])):
            answer = self.lane.verify("known", common.Probe(frames={"frames": [{"image": {"data": data}} for data in frames]}), purpose="poor")
            self.assertEqual((said(answer), [bool(frame.reason) for frame in answer.probe.frames]), ((MATCH, 0), list(map(bool, reasons))))


if __name__ == "__main__":
    unittest.main(verbosity=2)
