#!build/venv/bin/python3 -B
# Build: release
"""A gate's case is the whole attempt: what it shows, when officers get it, whom its verdict reaches, and how long it is kept."""
import os
import unittest
import unittest.mock
from typing import Any

import support  # noqa: F401
from casework import FAY, GWEN, REFUSED, SAME, UNKNOWN, Officer
from facefirst import tableau
from harness import moved_clock, wait_for
from messages import cases, common
from refusals import PURPOSE, Refusals, word
from served import Client, picture, png, retaken

GATE = "operations: [verify, cases], pictures: files, officers: stated, target_fmr: 0.0001, cases: {keep: 1h, refer_for: 1d, %s}"
KEEPS = "open: [refer], within: 10m, keep_image: true"
PURPOSES = {
    "hall": GATE % KEEPS,
    "double": GATE % (KEEPS + ", second_officer: [refer]"),
    "unsure": GATE % "open: [uncertain]" + ", refer_fmr: 0.05",
    "scored": "operations: [cases], officers: stated, raw_scores: true",
    "first": "operations: [identify], pictures: files, identify_for: admission, target_fpir: 0.001, gallery_size: 10, max_candidates: 3",
}
KIOSK = PURPOSE % ("search", PURPOSES["first"].replace("admission", "duplicates"))
DARK = picture(png(64, 64))
ATTACK = common.Probe(image=common.Image(data=FAY, camera_verdict=common.CAMERA_VERDICT_ATTACK))


class Retakes(Refusals):
    policy = Refusals.policy + "".join(PURPOSE % one for one in PURPOSES.items()) + KIOSK

    def setUp(self) -> None:
        super().setUp()
        self.put(self.holder)

    @property
    def chan(self) -> Officer:
        return Officer(self.office, "Chan", 1)

    def tries(self, face: Any, purpose: str = "hall", **more: Any) -> str:
        return str(self.call("Verify", purpose, probe=self.probe(face), **more).attempt_case_id)

    def asks(self, case: str, purpose: str = "hall", at: Client | None = None) -> str:
        answer = self.call("AwaitCase", purpose, at, case_id=case, wait_ms=1)
        return "SAME" if getattr(answer, "finding", 0) == SAME else str(word(answer))

    def queue(self) -> list[str]:
        return [case.case_id for case in self.chan.ask("ListCases", queue=True).cases]

    def stored(self, subject: str = "id") -> set[str]:
        return {case.case_id for case in self.chan.ask("ListCases", gallery="people", subject_id=subject).cases}

    def shown(self, case: str, number: int = 0) -> bytes:
        return bytes(self.chan.ask("GetCasePicture", case, picture=cases.CASE_PICTURE_CAPTURE, capture=number).data)

    def pictures(self) -> int:
        """Stops the daemon, and counts the names of cases' pictures in the store's file."""
        self.daemon.wait_until_idle()
        self.daemon.stop()
        with open(self.path("store/data.mdb"), "rb") as file:
            return file.read().count(b"case-image/")

    def test_the_companion_is_shown(self) -> None:
        both = tableau((FAY, 400, 200, 240), (GWEN, 400, 600, 240), size=(800, 480))
        case, = {self.tries(probe) for probe in (picture(both), picture(GWEN), DARK)}
        claimed = self.chan.ask("NextCase").claimed
        self.assertEqual([(one.number, word(one), len(one.faces)) for one in claimed.captures],
                         [(3, "NO_FACE", 0), (2, "NO_MATCH", 1), (1, "SEVERAL_FACES", 2)])
        self.assertEqual((word(claimed), claimed.latest_face), ("NOT_MATCHED", 2))
        self.assertTrue([self.chan.ask("GetCase", case).image.data, self.shown(case), self.shown(case, 1)] == [GWEN, GWEN, both])
        self.assertEqual([self.call("GetCase", purpose, case_id=case).found.captures[1].HasField("raw") for purpose in ("desk", "scored")], [False, True])

    def test_when_officers_get_a_case(self) -> None:
        for expected in False, False, True:
            self.assertEqual((self.queue(), self.chan.next()), ([], ""))
            case = self.verify("NO_MATCH", self.stranger, "hall")
            self.assertEqual(bool(case), expected)
        awaits, polls = (self.verify("NO_FACE", DARK, "hall", subject_id=subject) for subject in "ab")
        self.assertTrue(self.chan.get(polls).retrying)
        self.assertEqual(self.queue(), [case])
        self.call("GetCase", "hall", case_id=polls)
        self.assertEqual(self.asks(awaits), "OPEN")
        self.restart()
        self.assertCountEqual(self.queue(), [case, polls, awaits])

    def test_a_verdict_is_about_what_was_seen(self) -> None:
        case = self.tries(self.third)
        seen = self.chan.ask("ClaimCase", case).claimed
        self.assertEqual(self.tries(self.stranger), case)
        self.refused(REFUSED, "CASE_CHANGED", "", self.chan.ask, "DecideCase", case, finding=SAME)
        now = self.chan.ask("ClaimCase", case).claimed
        self.assertTrue(now.captures[0].face_differs)
        self.assertEqual(round(len(now.trial) / len(seen.trial)), 1, "the verdict corrects the error rates for one trial, not for both faces")
        self.refused(REFUSED, "CASE_CHANGED", "", self.chan.ask, "DecideCase", case, finding=SAME, revision=seen.revision)
        self.chan.ask("DecideCase", case, finding=SAME, revision=now.revision)
        self.assertNotEqual(self.tries(self.stranger), case)
        self.assertEqual(self.asks(case), "SAME", "a retake of the same face keeps the verdict")

    def test_no_later_face_inherits_a_verdict(self) -> None:
        """The purpose `gate` opens no case, and so stands for a capture that cannot be stored."""
        for face, purpose in (self.stranger, "hall"), (DARK, "hall"), (self.stranger, "double"), (self.stranger, "gate"):
            case = self.decide(self.tries(self.third), "SAME").case_id
            self.assertEqual(self.asks(case), "SAME")
            self.tries(face, purpose)
            self.assertEqual(self.asks(case), "EXPIRED", purpose)

    def test_a_purpose_that_opens_only_doubts(self) -> None:
        self.assertEqual(self.tries(self.stranger, "unsure"), "")
        self.put(picture(FAY), subject_id="fay")
        case = self.verify("UNCERTAIN", picture(GWEN), "unsure", subject_id="fay")
        self.assertEqual(self.tries(DARK, "unsure", subject_id="fay"), case)
        self.assertEqual(self.pictures(), 0)

    def test_a_retake_ends_only_a_favourable_opinion(self) -> None:
        for finding, left in ("SAME", 0), ("DIFFERENT", 1):
            case = self.decide(self.tries(self.third, "double"), finding).case_id
            self.tries(self.stranger, "double")
            self.assertEqual(len(self.chan.get(case).opinions), left)
        self.verify("MATCH", self.holder)
        self.assertEqual(self.queue(), [case])

    def test_a_change_of_gate(self) -> None:
        case = self.tries(self.third)
        self.asks(case)
        self.assertEqual(self.tries(self.third, at=self.office), case)
        self.assertNotEqual(self.tries(self.stranger), case)
        self.decide(case, "SAME")
        self.assertEqual([self.asks(case, at=gate) for gate in (self.lane, self.office)], ["EXPIRED", "SAME"])

    def test_a_pass_anywhere_clears_the_desk(self) -> None:
        self.put(self.holder, gallery="others")
        for method, purpose, more in ("Verify", "hall", {}), ("Verify", "lane", {"gallery": "others"}), ("Identify", "first", {"galleries": ["people"]}):
            case = self.tries(self.stranger)
            self.expect("MATCH", "Identify", "search", at=self.office, probe=self.shot(self.holder), galleries=["people"])  # lets nobody pass
            self.assertEqual((self.asks(case), self.chan.next()), ("OPEN", case))
            self.expect("MATCH", method, purpose, at=self.office, probe=self.shot(self.holder), **more)
            self.refused(REFUSED, "CASE_DECIDED", "", self.chan.ask, "DecideCase", case, finding=SAME)
            self.assertEqual((self.asks(case), self.chan.next()), ("CLOSED", ""))
        self.daemon.wait_until_idle("closed_cases")
        self.restart()
        self.assertRegex(self.chan.get(case).passed_endpoint, "/admin/")

    def test_an_attack_stays_when_the_subject_passes(self) -> None:
        case = self.tries(ATTACK)
        self.senior("LiftReferral", gallery="people", subject_id="id")
        self.verify("MATCH", self.holder)
        self.assertEqual(self.queue(), [case])
        self.assertTrue(self.decide(case, "SAME").HasField("passed_at"))
        self.assertEqual(self.asks(case), "EXPIRED", "the next traveller is in the gate")

    def test_the_bound_keeps_the_attack_and_the_latest_face(self) -> None:
        dark = [picture(retaken(DARK.image.data)) for _ in range(8)]
        case, = {self.tries(probe) for probe in (DARK, ATTACK, *[self.stranger, self.third] * 4, picture(GWEN), *dark)}
        self.assertEqual([one.number for one in self.chan.ask("NextCase").claimed.captures], [19, 11, 10, 9, 8, 7, 6, 2])
        self.assertTrue((self.shown(case), self.shown(case, 2)) == (GWEN, FAY))
        self.refused(UNKNOWN, "IMAGE_NOT_KEPT", "", self.shown, case, 18)
        self.expect("DONE", "PlaceLegalHold", "registrar", matter="court")
        self.assertNotEqual(self.tries(picture(png(65, 64))), case)
        self.assertTrue(self.shown(case, 19))
        self.assertGreater(self.pictures(), 0)

    def test_pictures_go_with_a_rival_who_is_named_later(self) -> None:
        twin = self.holder + self.third
        self.put(twin, subject_id="twin")
        self.senior("SetLookAlikes", gallery="people", subject_id="id", other_id="twin")
        self.assertEqual(self.tries(DARK), self.verify("OTHER_FITS_BETTER", twin, "hall"))
        self.call("DeleteSubject", "registrar", subject_id="twin")
        self.assertEqual((self.stored(), self.pictures()), (set(), 0))

    def test_a_retake_that_passes_leaves_no_picture(self) -> None:
        self.assertEqual((self.tries(self.holder), self.stored()), ("", set()))
        self.assertEqual(self.tries(DARK), self.tries(picture(png(65, 64))))
        self.verify("MATCH", self.holder)
        self.assertEqual(self.pictures(), 0)

    def later(self, by: str, left: set[str]) -> None:
        with unittest.mock.patch.dict(os.environ, moved_clock(by)):
            self.restart()
            self.confirm_clock()
        wait_for(lambda: self.stored() <= left, "the erasure")
        self.daemon.wait_until_idle("old_cases")
        self.assertEqual(self.stored(), left)

    def test_how_long_cases_are_kept(self) -> None:
        self.tries(DARK)
        cleared, refused = (self.decide(self.tries(DARK), finding).case_id for finding in ("SAME", "DIFFERENT"))
        self.assertTrue(self.tries(DARK))
        self.later("+16m", {cleared, refused})
        self.later("+2h", {refused})
        self.assertTrue(self.shown(refused))
        self.senior("LiftReferral", gallery="people", subject_id="id")
        wait_for(lambda: not self.stored(), "the case to end with its referral")
        self.assertEqual(self.pictures(), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
