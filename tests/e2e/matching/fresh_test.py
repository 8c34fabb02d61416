#!build/venv/bin/python3 -B
# Build: release
"""Stored pictures are no captures where a purpose asks for it, and honest ways to use a capture pass."""
import glob
import os
import time
import unittest

import grpc

import support  # noqa: F401
from harness import DATA, needs, wait_for
from messages import analysis, common, enrolment, matching
from served import ANALYSIS, ENROLMENT, MATCHING, POLICY, Client, Served, picture, png, read
from shots import anew, clocked, commented, mirrored, moved, scaled

LONDON = os.path.join(DATA, "faces/london")
PURPOSE = POLICY[POLICY.index("  - name: gate"):POLICY.index("  - name: office")]
MATCH, NO_MATCH = (common.DECISION_MATCH, 0), (common.DECISION_NO_MATCH, 0)
STALE = (common.DECISION_REFER, common.REASON_CAPTURE_NOT_FRESH)
EXCEEDED = (common.DECISION_REFER, common.REASON_ATTEMPTS_EXCEEDED)
LIMITED = "attempts: {limit: 2, window: 1h, operations: [verify, compare]}"


def purpose(name, *options, pictures="attended"):
    return PURPOSE.replace("pictures: files", "pictures: " + pictures).replace("name: gate", "\n    ".join(("name: " + name,) + options))


def said(answer):
    return answer.decision, answer.reason


def probe(data):
    if isinstance(data, bytes):
        return picture(data)
    return common.Probe(frames=common.Frames(frames=[common.Frame(image=common.Image(data=one)) for one in data]))


class Kiosk(Client):
    purpose = "fresh"

    def verifies(self, subject, data):
        return said(self.verify(subject, probe(data), purpose=self.purpose))

    def compares(self, live, other):
        return said(self.call(MATCHING + "Compare", matching.CompareRequest(
            purpose=self.purpose, probe=probe(live), reference=other if isinstance(other, common.Probe) else probe(other)),
            matching.CompareResponse))

    def identifies(self, data):
        return self.call(MATCHING + "Identify", matching.IdentifyRequest(
            purpose=self.purpose, galleries=["people"], probe=probe(data)), matching.IdentifyResponse)

    def enrols(self, subject, data, request_id, **encounter):
        return self.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose=self.purpose, request_id=request_id, gallery="people", subject_id=subject, reference=probe(data), encounter=encounter),
            enrolment.EnrolResponse)

    def analyses(self, data):
        return self.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(
            purpose=self.purpose, image=common.Image(data=data)), analysis.AnalyseResponse)


class FreshTest(Served):
    workers = 1
    policy = (POLICY + purpose("fresh", "max_frames: 3", "references: fused", "retry_within: 10m")
              + purpose("no-retry", "retry_within: 1s")
              + purpose("short-lived", "capture_lifetime: 1s")
              + purpose("by-face", LIMITED) + purpose("by-subject", LIMITED, pictures="files"))

    def setUp(self):
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/other"), "biomatch://example/pier/lane/2")
        self.kiosk, self.other = (Kiosk(self, self.daemon.port, name) for name in ("lane", "other"))
        self.stored, self.live = self.ada
        self.lane.enrol("ada", picture(self.stored))

    def alerts(self):
        return {name[name.index("{"):]: value for name, value in self.daemon.metrics().items()
                if name.startswith("biomatch_endpoint_stale_captures")}

    def assert_reported(self, endpoint, cause, n):
        self.assertEqual(self.alerts(), {'{endpoint="%s",cause="%s"}' % (endpoint, cause): n})
        self.assertEqual(self.daemon.metrics()['biomatch_stale_captures_total{cause="%s",class="lane"}' % cause], n)
        self.assertEqual(self.daemon.events("capture_not_fresh"), 1)

    def test_both_sides(self):
        photo = self.stored
        for live in (photo, scaled(photo), mirrored(photo), [anew(self.live), anew(photo)]):
            self.assertEqual(self.kiosk.compares(live, photo), STALE)
        self.assertEqual(self.kiosk.compares(anew(photo), common.Probe(template=self.lane.extract(photo))), STALE)
        for live in (self.live, moved(photo)):
            self.assertEqual(self.kiosk.compares(live, photo), MATCH)
        self.assert_reported("hall/lane/1", "same_picture", 5)
        self.kiosk.purpose = "gate"
        self.assertEqual(self.kiosk.compares(photo, photo), MATCH)

    def test_copy_of_a_reference(self):
        # Each reference counts by itself, although the purpose compares with their mean.
        self.lane.enrol("ada", picture(moved(self.live)), request_id="second")
        for live in (self.stored, scaled(self.stored), [anew(self.live), anew(self.stored)]):
            self.assertEqual(self.kiosk.verifies("ada", live), STALE)
        found = self.kiosk.identifies(anew(self.stored))
        self.assertEqual((said(found), list(found.candidates), found.hint.kind), (STALE, [], common.HINT_KIND_SEE_OFFICER))
        again = self.kiosk.enrols("ada", anew(self.stored), "renewal")
        self.assertEqual((again.outcome, again.reason), (enrolment.ENROL_OUTCOME_REFER, STALE[1]))
        self.assertEqual(self.kiosk.verifies("ada", self.live), MATCH)
        self.assert_reported("hall/lane/1", "copy_of_reference", 5)

    def test_seen_at_another_endpoint(self):
        self.assertEqual(self.kiosk.verifies("ada", self.live), MATCH)
        for live in (self.live, commented(self.live), [anew(self.live), self.live]):
            self.assertEqual(self.other.verifies("ada", live), STALE)
        self.assertEqual(self.other.analyses(self.live).reason, STALE[1])
        self.assertEqual(self.other.verifies("ada", anew(self.live)), MATCH)
        self.assert_reported("pier/lane/2", "seen_before", 4)
        wait_for(lambda: "pier/lane/2" in self.daemon.page("/status")[1], "the alert")

    def test_frozen_camera(self):
        live = anew(self.live)
        self.assertEqual(self.kiosk.verifies("ada", live), MATCH)
        self.assertEqual(self.kiosk.verifies("next", live), STALE)
        self.assertEqual([self.kiosk.verifies("ada", live) for _ in range(4)], [MATCH] * 3 + [STALE])
        self.assertEqual(self.kiosk.compares(live, self.stored), MATCH)
        self.assertEqual(self.kiosk.compares(live, self.strangers[0]), STALE)
        self.assert_reported("hall/lane/1", "frozen", 3)

    def test_frozen_under_a_running_clock(self):
        answers = [self.kiosk.verifies("ada", [clocked(self.live, 3 * call + frame) for frame in range(3)]) for call in range(7)]
        self.assertEqual(answers, [MATCH] * 4 + [STALE] * 3)
        self.assert_reported("hall/lane/1", "frozen", 3)

    def test_repeated_frames_are_skipped(self):
        one, two = anew(self.live), anew(self.live)
        answer = self.kiosk.verify("ada", probe([one, one, two]), purpose="fresh")
        self.assertEqual((said(answer), [frame.reason for frame in answer.probe.frames], answer.basis.attempts), (MATCH, [0, STALE[1], 0], 2))
        # The camera still has a frame of the traveller before.
        self.lane.enrol("bea", picture(self.strangers[5]))
        self.assertEqual(self.kiosk.verifies("bea", [two, moved(self.strangers[5], 100)]), MATCH)
        self.assertEqual(self.alerts(), {})

    def test_a_good_likeness_of_an_older_reference(self):
        self.lane.enrol("visitor", picture(self.live), captured_at={"seconds": int(time.time()) - 5 * 3600})
        scores = {data: self.lane.verify("visitor", picture(data)).raw.score for data in (moved(self.live, far) for far in range(150, 700, 25))}
        likeness = min(scores, key=lambda data: abs(scores[data] - 0.977))
        self.assertAlmostEqual(scores[likeness], 0.977, delta=0.006)
        self.assertEqual((self.kiosk.verifies("visitor", likeness), self.kiosk.verifies("visitor", anew(self.live))), (MATCH, STALE))

    def test_frozen_for_a_time(self):
        self.kiosk.purpose, self.other.purpose = "no-retry", "short-lived"
        self.assertEqual(said(self.kiosk.identifies(self.live)), MATCH)
        # A camera that hangs on an empty lane is found, too. That takes a second, after which no try is a repeated one.
        self.assertEqual(self.other.analyses(png(200, 200)).reason, common.REASON_NO_FACE)
        wait_for(lambda: self.other.analyses(png(200, 200)).reason == STALE[1], "the end of the capture's lifetime")
        self.assertEqual(said(self.kiosk.identifies(self.live)), STALE)

    def test_an_enrolment_that_is_sent_late(self):
        self.kiosk.purpose, captured_at = "short-lived", {"seconds": int(time.time()) - 60}
        wait_for(lambda: self.kiosk.analyses(self.strangers[5]).reason == STALE[1], "the end of the capture's lifetime")
        self.assertEqual(self.kiosk.enrols("now", self.strangers[5], "now").reason, STALE[1])
        self.assertEqual(self.kiosk.enrols("late", self.strangers[5], "late", captured_at=captured_at).outcome, enrolment.ENROL_OUTCOME_CREATED)

    def test_one_transaction(self):
        """A kiosk uses one capture for every step, and repeats each."""
        live, document = moved(self.strangers[2]), self.strangers[2]
        self.assertEqual(self.kiosk.compares(live, self.stored), NO_MATCH)
        for _ in range(2):
            self.assertTrue(self.kiosk.analyses(live).usable)
            self.assertEqual(self.kiosk.compares(live, document), MATCH)
            self.assertEqual(said(self.kiosk.identifies(live)), NO_MATCH)
        for _ in range(2):
            self.assertEqual(self.kiosk.enrols("new", live, "new").outcome, enrolment.ENROL_OUTCOME_CREATED)
        self.assertEqual(self.alerts(), {})
        self.assertEqual(self.kiosk.enrols("next", live, "next").reason, STALE[1])
        self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "probe", self.kiosk.verify, "ada",
                     common.Probe(template=self.lane.extract(self.live)), purpose="fresh")

    def test_attempts_by_the_live_face(self):
        self.kiosk.purpose = self.other.purpose = "by-face"
        # A faulty endpoint does not use up the traveller's attempts.
        self.assertEqual([self.kiosk.verifies("ada", self.stored) for _ in range(3)], [STALE] * 3)
        self.assertEqual(self.kiosk.compares(anew(self.live), self.strangers[0]), NO_MATCH)
        # An honest photograph in between buys no new attempts, and uses none.
        self.assertEqual(self.kiosk.compares(anew(self.live), self.stored), MATCH)
        self.assertEqual(self.kiosk.compares(anew(self.stored), self.strangers[1]), NO_MATCH)
        self.assertEqual(self.kiosk.compares(anew(self.live), self.strangers[2]), EXCEEDED)
        refused = self.kiosk.verify("ada", picture(anew(self.live)), purpose="by-face")
        self.assertEqual((said(refused), refused.band), (EXCEEDED, 0))
        self.assertTrue(0 < refused.retry_after_ms <= 3600000)
        # The next person, another endpoint and a purpose without fresh captures are not concerned.
        self.assertEqual(self.kiosk.compares(self.strangers[3], self.strangers[2]), NO_MATCH)
        self.assertEqual(self.other.compares(anew(self.live), self.strangers[2]), NO_MATCH)
        self.kiosk.purpose = "by-subject"
        self.assertEqual([self.kiosk.compares(self.live, other) for other in self.strangers[:3]], [NO_MATCH] * 3)

    @needs("data")
    def test_one_sitting(self):
        """Studio portraits that were taken within a minute, neutral and smiling."""
        people = sorted(glob.glob(LONDON + "/*/*_neutral.jpg"))[:12]
        self.assertEqual(len(people), 12)
        for path in people:
            neutral, smiling, who = read(path), read(path.replace("neutral", "smiling")), os.path.basename(path)
            self.lane.enrol(who, picture(neutral))
            self.assertEqual((self.kiosk.verifies(who, smiling), self.kiosk.compares(smiling, neutral)), (MATCH, MATCH), who)
            self.assertEqual(self.kiosk.verifies(who, scaled(neutral)), STALE, who)


if __name__ == "__main__":
    unittest.main(verbosity=2)
