#!build/venv/bin/python3 -B
"""A repeated request is one attempt, a dead end gets a case, and a senior undoes a faulty camera."""
import json
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import support  # noqa: F401
from casework import FAY, GWEN, SAME
from harness import BUILD, run, wait_for
from messages import audit, cases, common
from refusals import GATE, PURPOSE, PURPOSES, Refusals, caught, word
from served import picture, png, retaken

LANE = "biomatch://example/hall/lane/1"
WATCHED = GATE % "refer_for: 1h"
SEARCH = ", target_fpir: 0.001, gallery_size: 10, max_candidates: 3"
MORE = {
    "camera": WATCHED.replace("files", "attended") + ", max_frames: 2, retry_within: 10m",
    "prompt": WATCHED.replace("files", "attended") + ", retry_within: 1s",
    "door": (WATCHED.replace("[verify]", "[verify, identify]").replace("window: 1h", "window: 1h, at: each_endpoint") + SEARCH
             + ", identify_for: admission, renewals: true"),
    "booth": PURPOSES["kiosk"].replace("open: [", "open: [dead_end, ").replace("limit: 3", "limit: 4") + ", min_age: 7",
    "lone": PURPOSES["unattended"].replace("open: [", "open: [dead_end, ").replace("limit: 3", "limit: 4"),
    "arrival": PURPOSES["counter"].replace("open: [", "open: [dead_end, "),
    "lists": "operations: [list, history]",
}
BLIND = common.Probe(image={"data": png(64, 64), "camera_verdict": "CAMERA_VERDICT_ATTACK"})


class Retries(Refusals):
    policy = Refusals.policy + "".join(PURPOSE % one for one in MORE.items())

    def setUp(self) -> None:
        super().setUp()
        self.put(self.holder)

    def referred(self) -> list[str]:
        return sorted(one.subject_id for one in self.senior("ListReferrals").referrals if one.stops == cases.REFERRAL_STOPS_MATCHES)

    def search(self, expected: str, probe: Any, subject: str, **more: Any) -> None:
        self.expect(expected, "Identify", "door", galleries=["people"], probe=probe, filter={"subject_ids": [subject]}, **more)

    def test_a_repeat_changes_nothing(self) -> None:
        first, last, unseen = (self.shot(self.stranger) for _ in range(3))
        with ThreadPoolExecutor(8) as pool:
            case, = set(pool.map(lambda _: self.expect("NO_MATCH", "Verify", "lane", probe=first).attempt_case_id, range(8)))
        for _ in range(4):
            self.verify("IMAGE_TRUNCATED", picture(retaken(FAY[:2000])))
        self.verify("NO_MATCH", self.stranger)
        self.assertEqual(self.referred(), [])
        self.verify("NO_MATCH", last)
        self.assertEqual([self.verify("ATTEMPTS_EXCEEDED", unseen) for _ in range(2)], [case] * 2)
        self.assertEqual(len(self.senior("ClaimCase", case).claimed.captures), 4)
        self.assertEqual(self.verify("EARLIER_FINDING", last), case)
        self.restart()
        self.assertEqual(self.verify("EARLIER_FINDING", last), case)
        self.senior("DecideCase", case, finding=SAME)
        # A request that was never compared has not paid for a comparison.
        for probe in last, unseen, self.stranger, self.stranger:
            self.assertEqual(self.referred(), [])
            self.verify("NO_MATCH", probe)
        self.assertEqual(self.referred(), ["id"])

    def test_what_is_no_repeat(self) -> None:
        attack = caught()
        case = self.decide(self.verify("PRESENTATION_ATTACK", attack, "camera"), "SAME").case_id
        self.assertEqual(self.verify("PRESENTATION_ATTACK", attack, "camera"), case)
        case = self.decide(self.verify("PRESENTATION_ATTACK", BLIND, "prompt"), "SAME").case_id
        wait_for(lambda: self.verify("PRESENTATION_ATTACK", BLIND, "prompt") != case, "a replay to lose the verdict")
        self.search("PRESENTATION_ATTACK", BLIND, "id")
        wait_for(self.referred, "the suspicion")
        self.senior("LiftReferral", gallery="people", subject_id="id")
        self.search("PRESENTATION_ATTACK", BLIND, "id")
        self.verify("MATCH", self.holder)

        self.put(self.third, subject_id="other")
        for probe in [picture(GWEN)] * 2 + [{"image": {"data": GWEN, "region": {"right": 0.99}}},
                                            {"frames": {"frames": [{"image": {"data": data}} for data in (GWEN[:2000], GWEN)]}}]:
            self.assertEqual(self.referred(), [])
            self.verify("NO_MATCH", probe, "camera")
        self.assertEqual(self.referred(), ["id"])
        self.verify("ATTEMPTS_EXCEEDED", picture(GWEN), "camera", subject_id="other")
        self.verify("ATTEMPTS_EXCEEDED", picture(GWEN), "camera", at=self.office)
        capture = self.shot(self.stranger)
        for expected in ["NO_MATCH"] * 3 + ["ATTEMPTS_EXCEEDED"]:
            self.expect(expected, "Compare", "kiosk", probe=capture, reference=self.shot(self.third))

    def apply(self, expected: str, face: Any, document: Any, subject: str, **more: Any) -> str:
        return str(self.enrol(expected, face, "booth", subject_id=subject, document={"picture": self.probe(document)}, **more).case_id)

    def is_cleared(self, case: str, finding: str, purpose: str = "booth") -> None:
        self.assertFalse(self.decide(case, finding).HasField("write"))
        self.assertEqual(self.call("AwaitCase", purpose, case_id=case).next.step, common.STEP_CAPTURE_AGAIN)

    def test_dead_ends(self) -> None:
        child, changed, newcomer, forger = (self.unused.pop() for _ in range(4))
        self.decide(self.apply("UNDER_AGE", child, child, "child", age={"years": 5}), "SAME")
        self.verify("MATCH", child, subject_id="child")
        passport = self.shot(self.third)
        opened = [self.apply("PHOTOGRAPH_DIFFERS", changed, passport, "changed") for _ in range(3)]
        self.assertEqual(opened[:2], ["", ""])
        self.decide(opened[2], "SAME")
        self.verify("MATCH", changed, subject_id="changed")

        # A counter without a limit of attempts opens that case, too. A third capture that matches needs no case.
        for subject, last in ("aged", "PHOTOGRAPH_DIFFERS"), ("late", "CREATED"):
            face, printed = self.unused.pop(), self.unused.pop()
            asked = {"subject_id": subject, "document": {"picture": self.shot(printed)}}
            self.assertEqual([self.enrol("PHOTOGRAPH_DIFFERS", face, "arrival", **asked).case_id for _ in range(2)], ["", ""])
            step = self.enrol(last, printed if last == "CREATED" else face, "arrival", **asked).next
            self.assertEqual(step.step, common.STEP_GO_ON if last == "CREATED" else common.STEP_WAIT_FOR_CASE)
            if step.case_id:
                self.decide(step.case_id, "SAME")
                self.verify("MATCH", face, subject_id=subject)

        # A suspected capture is never stored, and its verdict replaces no comparison.
        self.is_cleared(self.apply("PRESENTATION_ATTACK", BLIND, newcomer, "new"), "ENROL")
        self.apply("CREATED", newcomer, newcomer, "new")
        self.is_cleared(self.enrol("PRESENTATION_ATTACK", BLIND, "booth", gallery="others").case_id, "SAME")
        self.verify("MATCH", self.holder)
        passport = self.like(FAY)
        for _ in range(4):
            case = self.expect("PRESENTATION_ATTACK", "Compare", "lone", probe=caught(), reference=passport).case_id
        self.assertEqual(self.expect("ATTEMPTS_EXCEEDED", "Compare", "lone", probe=self.live(FAY), reference=passport).case_id, case)
        self.is_cleared(case, "SAME", "lone")
        self.enrol("DOCUMENT_NEEDED", self.live(FAY), "lone", subject_id="fay")
        self.expect("MATCH", "Compare", "lone", probe=self.live(FAY), reference=passport)

        # An age hides no morph, and a refused applicant gets no second officer.
        morph = self.shot(forger + self.holder)
        refused = self.decide(self.apply("UNDER_AGE", forger, morph, "forger", age={"years": 5}), "DIFFERENT")
        self.assertEqual((word(refused), refused.candidates), ("MORPH_SUSPECTED", ["id"]))
        self.assertEqual(self.apply("UNDER_AGE", forger, morph, "forger", age={"years": 5}), refused.case_id)

        # At a door, used-up attempts stop only the number. SAME lists a changed face, but no poor picture.
        self.decide(self.verify("NO_FACE", picture(png(64, 64)), "door", subject_id="child"), "SAME")
        case = [self.verify(expected, self.stranger, "door") for expected in ["NO_MATCH"] * 3 + ["ATTEMPTS_EXCEEDED"]][-1]
        self.expect("MATCH", "Identify", "counter", galleries=["people"], probe=self.shot(self.holder))
        self.decide(case, "SAME")
        self.assertEqual([one.subject_id for one in wait_for(lambda: self.call("ListRenewals", "lists").renewals, "the list")], ["id"])

    def undo(self, since: int, *more: str) -> list[int]:
        done = run(BUILD + "/biomatch", "cases", "undo-camera", LANE, time.strftime("--from=%FT%TZ", time.gmtime(since)), "--json", "--purpose=desk",
                   "--officer=Ho", "--rank=3", *more, *self.client_options(self.daemon.port, "admin"))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return [json.loads(done.stdout).get(name, 0) for name in ("suspicions", "cases", "cases_left")]

    def test_a_faulty_camera_is_undone(self) -> None:
        def use_up(subject: str) -> str:
            return str([self.verify("NO_MATCH", self.seal.probe(self.stranger), subject_id=subject) for _ in range(3)][-1])
        crowd = [str(n) for n in range(35)]
        for subject in *crowd, "earlier", "found", "both", "searched":
            self.put(self.seal.probe(self.third), subject_id=subject)
        earlier, since = use_up("earlier"), int(time.time()) + 1
        wait_for(lambda: time.time() > since, "the next second")
        *_, case = map(use_up, [*crowd, "both", "id"])
        self.decide(use_up("found"), "ATTACK")
        self.search("PRESENTATION_ATTACK", BLIND, "both", at=self.office)
        self.search("PRESENTATION_ATTACK", BLIND, "searched")
        duplicate = self.enrol("DUPLICATE", self.holder, subject_id="alias").case_id
        self.daemon.wait_until_idle("suspicions")

        asked = {"endpoint": LANE, "since": {"seconds": since}, "officer": "Ho", "rank": 3}
        for expected, wrong in (("CASE_RANK", {"rank": 2}), ("FIELD_MISSING", {"since": None}), ("INVALID_ARGUMENT", {"endpoint": "lane/1"}),
                                ("INVALID_ARGUMENT", {"before": {"seconds": since}}), ("INVALID_ARGUMENT", {"page_token": "barred/"})):
            self.expect(expected, "UndoCamera", "desk", **{**asked, **wrong})
        self.assertEqual(self.undo(since - 3600, "--dry-run", time.strftime("--before=%FT%TZ", time.gmtime(since))), [1, 1, 0])
        self.assertEqual([self.undo(since, "--dry-run"), self.undo(since), self.undo(since)], [[38, 37, 1], [38, 37, 1], [0, 0, 1]])
        self.assertEqual(self.referred(), ["both", "earlier", "found"])
        self.assertCountEqual([one.case_id for one in self.senior("ListCases", queue=True).cases], [earlier, duplicate])
        self.expect("CLOSED", "AwaitCase", "lane", case_id=case)
        self.verify("MATCH", self.holder)
        self.assertIn("Ho", [one.officer for one in self.call("ListHistory", "lists").events])
        last = audit.AuditEntry.FromString(self.call("QueryAudit", "office", self.office, gallery="", subject_id="", operations=["UndoCamera"]).entries[-1])
        self.assertEqual((last.officer, last.reasons[:2]), ("Ho", [LANE, time.strftime("%FT%TZ", time.gmtime(since))]))


if __name__ == "__main__":
    unittest.main(verbosity=2)
