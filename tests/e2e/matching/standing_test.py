#!build/venv/bin/python3 -B
# Build: release
"""A clear attack, used-up attempts and an adverse finding refer a subject everywhere, and a verdict clears the holder."""
import math
import unittest

import support  # noqa: F401
from casework import FAY, GWEN, Officer
from harness import wait_for
from messages import common
from refusals import GATE, PURPOSE, Refusals, caught, word
from served import picture, retaken

LIVE = ", pad: %s, pad_room: 1, raw_scores: true, pad_threshold: %f"


class StandingTest(Refusals):
    def setUp(self):
        super().setUp()
        for gallery in "people", "others", "apart":
            self.put(self.holder, gallery=gallery)

    def is_referred(self):
        """Returns the holder's case at another endpoint and in another gallery."""
        self.verify("MATCH", self.holder, gallery="apart")
        self.expect("EARLIER_FINDING", "Identify", "counter", galleries=["people"], probe=self.shot(self.holder))
        self.enrol("EARLIER_FINDING", self.holder, "import")
        return self.verify("EARLIER_FINDING", self.holder, gallery="others", at=self.office)

    def test_one_verdict_clears_the_holder_after_an_attack(self):
        attack = self.verify("PRESENTATION_ATTACK", caught())
        self.decide(self.is_referred(), "UNDECIDED")
        self.restart()
        case = self.is_referred()
        self.assertEqual(self.senior("GetCase", case).found.referral.case_id, attack)
        self.decide(case, "SAME")
        self.verify("MATCH", self.holder)
        # A finding outlasts the next SAME, and only a senior ends it.
        self.decide(attack, "ATTACK")
        self.decide(self.is_referred(), "SAME")
        self.is_referred()
        self.expect("CASE_RANK", "LiftReferral", "desk", officer="Chan", rank=1)
        self.senior("LiftReferral", gallery="others", subject_id="id")
        self.verify("MATCH", self.holder)

    def test_a_verdict_does_not_clear_a_later_attack(self):
        self.verify("PRESENTATION_ATTACK", caught())
        case = self.is_referred()
        self.verify("PRESENTATION_ATTACK", caught())
        self.decide(case, "SAME")
        self.is_referred()

    def test_enrol_at_the_counter_clears_no_id_that_has_a_face(self):
        self.expect("DONE", "DeleteSubject", "registrar", gallery="others")
        self.decide(self.verify("PRESENTATION_ATTACK", caught(), gallery="others"), "ENROL")
        self.decide(self.verify("EARLIER_FINDING", self.holder), "SAME")
        self.verify("PRESENTATION_ATTACK", caught())
        self.decide(self.verify("NO_REFERENCE", self.stranger, gallery="others", at=self.office), "ENROL")
        self.decide(self.verify("EARLIER_FINDING", self.holder), "SAME")
        case = self.verify("NO_REFERENCE", self.stranger, gallery="others", at=self.office)
        for _ in range(3):
            self.call("Verify", "lane", probe=self.shot(self.stranger))
        self.decide(case, "ENROL")
        self.verify("ATTEMPTS_EXCEEDED", self.holder)
        # A newcomer still needs only one verdict.
        self.decide(self.verify("PRESENTATION_ATTACK", caught(), subject_id="new"), "ENROL")
        self.put(self.third, subject_id="new")

    def test_a_verdict_about_a_duplicate_clears_no_suspicion(self):
        self.enrol("PRESENTATION_ATTACK", caught(), subject_id="twin")
        case = self.enrol("DUPLICATE", self.holder, subject_id="twin").case_id
        self.assertEqual(word(self.decide(case, "DIFFERENT", ("Chan", "Wong")).write), "REFERRED")

    def test_a_senior_of_another_gallery_neither_sees_nor_lifts_a_referral(self):
        self.write("policy.yaml", self.policy + PURPOSE.replace("'*'", "others") % ("narrow", "operations: [cases], officers: stated, senior_rank: 3"))
        self.restart()
        self.decide(self.verify("PRESENTATION_ATTACK", caught()), "ATTACK")
        for whose in {"gallery": "others"}, {"gallery": "", "subject_id": ""}:
            self.assertEqual([len(self.call("ListReferrals", purpose, **whose).referrals) for purpose in ("desk", "narrow")], [1, 0])
        self.expect("REFERRAL_UNKNOWN", "LiftReferral", "narrow", gallery="others", officer="Ho", rank=3)
        self.is_referred()

    def test_an_attack_in_an_enrolment_refers_too(self):
        self.enrol("PRESENTATION_ATTACK", caught())
        self.is_referred()
        self.assertEqual(word(self.decide(self.enrol("EARLIER_FINDING", self.holder).case_id, "SAME").write), "APPLIED")
        self.verify("MATCH", self.holder)

    def test_all_gates_count_together(self):
        self.assertFalse(self.verify("NO_MATCH", self.stranger))
        self.assertFalse(self.verify("NO_MATCH", self.stranger, "hasty", gallery="others", at=self.office))
        # A match with the stranger's own passport buys no new attempts.
        self.enrol("FACES_DIFFER", self.stranger, "kiosk", document={"picture": self.shot(self.stranger)})
        self.assertTrue(self.verify("NO_MATCH", self.stranger))
        self.decide(self.verify("ATTEMPTS_EXCEEDED", self.holder, at=self.office), "SAME")
        self.verify("MATCH", self.holder)
        for _ in range(3):
            self.verify("NO_MATCH", self.stranger)
        self.restart()
        self.is_referred()

    def test_a_torn_frame_does_not_hide_the_face_from_a_case(self):
        self.write("policy.yaml", self.policy + PURPOSE % ("frames", GATE % "refer_for: 1h" + ", max_frames: 3"))
        self.restart()
        self.put(picture(FAY), subject_id="fay")

        def case(expected, data):
            probe = common.Probe(frames={"frames": [{"image": {"data": one}} for one in (b"", data[:2000], retaken(data))]})
            return self.verify(expected, probe, "frames", subject_id="fay")
        last = [case("NO_MATCH", GWEN) for _ in range(3)][-1]
        self.assertEqual([case("ATTEMPTS_EXCEEDED", data) == last for data in (GWEN, FAY)], [True, True])
        self.assertEqual([one.face_differs for one in self.senior("GetCase", last).found.captures], [True] + [False] * 4)

    def test_another_face_is_noticed_without_attempts(self):
        self.put(picture(FAY), subject_id="fay")
        last = [self.verify("NO_MATCH", picture(retaken(GWEN)), subject_id="fay") for _ in range(3)][-1]
        self.assertEqual(self.verify("ATTEMPTS_EXCEEDED", picture(GWEN), subject_id="fay"), last)
        self.assertEqual(self.verify("ATTEMPTS_EXCEEDED", picture(FAY), subject_id="fay"), last)
        self.assertEqual([one.face_differs for one in self.senior("GetCase", last).found.captures], [True] + [False] * 4)

    def test_a_finding_after_the_gate_has_stopped_waiting(self):
        for finding, then in ("SAME", "MATCH"), ("ATTACK", "EARLIER_FINDING"):
            case = self.verify("PRESENTATION_ATTACK", caught(), "hasty")
            self.expect("EXPIRED", "AwaitCase", "hasty", case_id=case, wait_ms=60000)
            self.is_referred()
            self.decide(case, finding)
            self.assertFalse(self.expect("EXPIRED", "AwaitCase", "hasty", case_id=case).finding)
            self.verify(then, self.holder)

    def test_a_suspicion_ends_with_its_time(self):
        self.verify("PRESENTATION_ATTACK", caught(), "fleeting")
        wait_for(lambda: not Officer(self.office, "Chan", 1).ask("ListReferrals").referrals, "the referral's end")
        self.verify("MATCH", self.holder)

    def test_a_registrar_cannot_rename_a_referred_subject(self):
        self.verify("PRESENTATION_ATTACK", caught())
        self.expect("EARLIER_FINDING", "MergeSubjects", "registrar", gallery="others", target_subject_id="new")
        self.expect("EARLIER_FINDING", "MoveEncounter", "registrar", encounter_id=self.encounters()[0], target_subject_id="new")

    def test_a_clear_attack_is_the_last_attempt_of_a_comparison(self):
        limits = "operations: [verify, compare], pictures: files, target_fmr: 0.0001, attempts: {limit: 3, window: 1h, operations: [compare]}"
        self.write("policy.yaml", self.policy + PURPOSE % ("photo", limits + LIVE % ("refer", 0.001)))
        self.restart()
        for probe, reference, answer in (caught(), FAY, "PRESENTATION_ATTACK"), (picture(GWEN), FAY, "ATTEMPTS_EXCEEDED"):
            self.expect(answer, "Compare", "photo", probe=probe, reference=picture(reference))
        self.assertNotEqual(word(self.call("Compare", "photo", probe=picture(GWEN), reference=picture(GWEN))), "ATTEMPTS_EXCEEDED")

    def test_without_cases_a_clear_attack_uses_up_the_attempts(self):
        rule = "operations: [verify], pictures: files, target_fmr: 0.0001, attempts: {limit: 3, window: 1h%s}" + LIVE % ("refer", 0.001)
        self.write("policy.yaml", self.policy + PURPOSE % ("least", rule % "") + PURPOSE % ("door", rule % ", at: each_endpoint"))
        self.restart()
        for purpose, elsewhere in ("least", "ATTEMPTS_EXCEEDED"), ("door", "NO_MATCH"):
            self.call("Enrol", "import", gallery="apart", subject_id=purpose, reference=picture(GWEN))
            self.expect("PRESENTATION_ATTACK", "Verify", purpose, gallery="apart", subject_id=purpose, probe=caught())
            self.expect("ATTEMPTS_EXCEEDED", "Verify", purpose, gallery="apart", subject_id=purpose, probe=picture(GWEN))
            self.expect(elsewhere, "Verify", purpose, gallery="apart", subject_id=purpose, probe=picture(self.ada[0]), at=self.office)

    def test_only_a_clear_attack_refers(self):
        def serve(**purposes):
            self.accept_policy(self.policy + "".join(PURPOSE % (name, GATE % "refer_for: 1h" + LIVE % rule) for name, rule in purposes.items()))
            self.restart()

        def score(data):
            return self.call("Verify", "look", gallery="apart", subject_id=str(len(data)), probe=picture(data)).probe.liveness.raw.score
        serve(look=("record", 0.5))
        least, data = min((found, data) for data in self.strangers if (found := score(data)) > 0.001)
        narrow, clear = (1 / (1 + (1 / least - 1) * math.exp(-above)) for above in (1.8, 2.2))
        serve(narrow=("refer", narrow), clear=("reject", clear))
        for subject, probe, hint in ("id", picture(data), common.HINT_KIND_LOOK_AT_CAMERA), ("other", caught(), common.HINT_KIND_SEE_OFFICER):
            self.assertEqual(self.expect("PRESENTATION_ATTACK", "Verify", "narrow", subject_id=subject, probe=probe).hint.kind, hint)
        for is_awaited in False, True:
            case = self.verify("PRESENTATION_ATTACK", picture(retaken(data)), "narrow")
            self.assertTrue(self.senior("GetCase", case).found.retrying)
            if is_awaited:
                self.call("AwaitCase", "narrow", case_id=case, wait_ms=1)
            self.verify("MATCH", self.holder)
            self.assertEqual(self.senior("GetCase", case).found.HasField("closed_at"), not is_awaited)
        self.verify("PRESENTATION_ATTACK", picture(data), "clear")
        self.is_referred()


if __name__ == "__main__":
    unittest.main(verbosity=2)
