#!build/venv/bin/python3 -B
"""All that stops a person is a referral that a senior can list and lift, and a finding can be about one face."""
import unittest

import support  # noqa: F401
from casework import FAY, GWEN, Officer
from harness import moved_clock
from messages import common
from refusals import GATE, PURPOSE, Refusals, word
from served import picture

ATTACK = common.Probe(image={"data": FAY, "camera_verdict": "CAMERA_VERDICT_ATTACK"})
TWO = ("Chan", "Wong")


class ReferralsTest(Refusals):
    policy = (Refusals.policy
              + PURPOSE % ("seen", GATE % "refer_for: 1h, keep_image: true") + PURPOSE % ("strict", GATE % "refer_for: 1h, second_officer: [refer]")
              + PURPOSE % ("brief", GATE.replace("keep: 1h", "keep: 3 minutes") % "refer_for: 1h"))

    def setUp(self) -> None:
        super().setUp()
        self.put(self.holder)

    def stops(self, subject: str = "id", gallery: str = "people") -> list[str]:
        found = self.senior("ListReferrals", gallery=gallery, subject_id=subject).referrals
        return [one.DESCRIPTOR.fields_by_name["stops"].enum_type.values_by_number[one.stops].name.removeprefix("REFERRAL_STOPS_") for one in found]

    def lift(self, subject: str = "id") -> None:
        self.senior("LiftReferral", gallery="people", subject_id=subject)

    def review(self, case: str, finding: str) -> None:
        self.senior("ReviewCase", case, finding="CASE_FINDING_" + finding, note="seen")

    def miss(self, face: object, purpose: str = "lane", **more: str) -> str:
        return self.expect("NO_MATCH", "Verify", purpose, probe=self.probe(face), **more).attempt_case_id

    def test_a_lift_ends_a_refused_face_and_a_bar(self) -> None:
        probe = self.shot(self.stranger)
        case = self.enrol("FACES_DIFFER", probe).case_id
        block, = self.senior("ListReferrals", gallery="others", subject_id="id").referrals
        self.assertEqual((block.case_id, block.endpoint), (case, self.senior("GetCase", case).found.endpoint))
        self.decide(case, "DIFFERENT")
        self.verify("MATCH", self.holder)
        self.assertEqual((self.enrol("FACES_DIFFER", self.stranger).case_id, self.stops()), (case, ["WRITES", "FACE"]))
        self.assertEqual(self.senior("GetCase", self.enrol("EARLIER_FINDING", self.holder).case_id).found.referral.case_id, case)
        self.expect("CASE_RANK", "LiftReferral", "desk", officer="Lee", rank=2)
        self.lift()
        self.review(case, "DIFFERENT")
        self.restart()
        self.enrol("CREATED", self.holder)
        self.assertNotIn(self.enrol("FACES_DIFFER", probe).case_id, ("", case))

        self.put(self.third, subject_id="old")
        self.decide(self.enrol("DUPLICATE", self.third, subject_id="new").case_id, "SAME", TWO)
        self.assertEqual((self.stops("new"), self.stops("old")), (["ENROLMENT"], []))
        self.enrol("EARLIER_FINDING", self.third, "import", gallery="others", subject_id="new")
        self.lift("new")
        self.expect("DONE", "MergeSubjects", "registrar", subject_id="old", target_subject_id="new")
        self.enrol("CREATED", self.third, gallery="others", subject_id="new")

    def test_one_same_frees_the_holder_whom_the_officer_compares(self) -> None:
        self.put(picture(FAY), subject_id="fay")
        swapped = self.miss(picture(GWEN), "seen", subject_id="fay")
        self.decide(swapped, "DIFFERENT")
        case = self.verify("EARLIER_FINDING", picture(FAY), subject_id="fay")
        earlier = {"case_id": case, "picture": "CASE_PICTURE_EARLIER", "at": self.office}
        self.expect("CASE_NOT_CLAIMED", "GetCasePicture", "desk", **earlier)
        found = Officer(self.office, "Chan", 1).ask("ClaimCase", case).claimed
        self.assertEqual((found.earlier_case_ids, found.same_frees_holder), ([swapped], True))
        self.assertEqual(self.call("GetCasePicture", "desk", **earlier).data, GWEN)
        self.expect("IMAGE_NOT_KEPT", "GetCasePicture", "desk", earlier_case_id=self.miss(picture(GWEN), "seen", subject_id="id"), **earlier)
        self.decide(case, "SAME")
        self.verify("MATCH", picture(FAY), subject_id="fay")
        self.review(swapped, "ATTACK")
        self.decide(self.verify("EARLIER_FINDING", picture(FAY), subject_id="fay"), "SAME")
        self.assertEqual(self.stops("fay"), ["MATCHES"])

        # The holder's next call may be a write in another gallery.
        self.decide(self.miss(self.stranger), "DIFFERENT")
        self.assertEqual(word(self.decide(self.enrol("EARLIER_FINDING", self.holder, gallery="others").case_id, "SAME").write), "APPLIED")
        self.verify("MATCH", self.holder)

    def test_same_frees_nobody_else(self) -> None:
        """The look-alike matches the picture on file, but does not resemble the holder of today."""
        alike, holder = self.holder + self.stranger, self.holder - self.stranger
        self.verify("PRESENTATION_ATTACK", ATTACK, at=self.office)
        self.decide(self.verify("EARLIER_FINDING", alike, "brief"), "DIFFERENT")
        # The referral outlasts the case's `keep`.
        self.restart(environment=moved_clock("+4m"))
        self.daemon.wait_until_idle("old_faces", "old_cases", "old_captures")
        for face in alike, self.third:
            self.decide(self.verify("EARLIER_FINDING", face), "SAME")
            self.assertEqual(self.stops(), ["MATCHES"])
        self.decide(self.verify("EARLIER_FINDING", holder), "SAME")
        self.decide(self.verify("EARLIER_FINDING", alike), "SAME")
        self.enrol("EARLIER_FINDING", alike)
        for face, answer in (holder, "MATCH"), (alike, "EARLIER_FINDING"):
            self.verify(answer, face)
            self.assertEqual(bool(self.call("Identify", "counter", galleries=["people"], probe=self.shot(face)).reason), answer != "MATCH")
        self.lift()
        self.verify("MATCH", alike)

        self.decide(self.miss(self.third, "strict"), "DIFFERENT", TWO)
        self.decide(self.verify("EARLIER_FINDING", holder), "SAME")
        self.decide(self.verify("EARLIER_FINDING", holder, "strict"), "SAME", TWO)
        self.verify("MATCH", holder)

    def test_the_wrong_lane_and_a_gallery_that_states_nothing(self) -> None:
        self.decide(self.verify("NO_REFERENCE", self.holder, gallery="others"), "TURNED_AWAY")
        self.verify("MATCH", self.holder)
        attack = self.verify("PRESENTATION_ATTACK", ATTACK, gallery="others")
        self.decide(attack, "TURNED_AWAY")
        self.review(attack, "ENROL")
        self.verify("EARLIER_FINDING", self.holder)

        self.decide(self.verify("NO_REFERENCE", self.holder, gallery="apart", subject_id="new"), "TURNED_AWAY")
        self.assertEqual(self.stops("new", "apart"), [])
        self.put(self.holder, gallery="apart")
        self.decide(self.miss(self.stranger, gallery="apart"), "DIFFERENT")
        self.decide(self.verify("EARLIER_FINDING", self.holder, gallery="apart"), "SAME")
        self.verify("MATCH", self.holder, gallery="apart")


if __name__ == "__main__":
    unittest.main(verbosity=2)
