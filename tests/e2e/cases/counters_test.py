#!build/venv/bin/python3 -B
"""People at counters are served as those at gates: their place in the queue, a second identity, and steps that lead somewhere."""
import json
import os
import unittest
import unittest.mock
from typing import Any

import support  # noqa: F401
from casework import Officer
from harness import BUILD, moved_clock
from messages import cases, common
from refusals import PURPOSE, SEARCH, Refusals, caught, word
from screens import Terminal

GO_ON, AGAIN, WAIT, OFFICER = common.STEP_GO_ON, common.STEP_CAPTURE_AGAIN, common.STEP_WAIT_FOR_CASE, common.STEP_CALL_OFFICER
DESK = SEARCH + ("operations: [verify, compare, identify, enrol], pictures: files, identify_for: admission, target_fmr: 0.0001, refer_fmr: 0.05,"
                 " cases: {keep: 30d, open: [faces_differ, %s}")
PURPOSES = {"stated": DESK % "dead_end], within: 30m", "unstated": DESK % "dead_end]",
            "mixed": DESK % "duplicate, refer]", "applying": DESK.replace("admission", "duplicates") % "duplicate]",
            "proxy": "proxied: true, " + DESK % "refer]", "portal": DESK % "refer], within: 7d", "day": DESK % "refer], within: 1d"}
TWO = ("Chan", "Wong")


class CountersTest(Refusals):
    policy = (Refusals.policy + "".join(PURPOSE % one for one in PURPOSES.items())
              + PURPOSE.replace("priority: lane", "priority: bulk") % ("back", PURPOSES["unstated"])
              + PURPOSE.replace("priority: lane", "priority: bulk") % ("postal", DESK % "refer]"))

    def setUp(self) -> None:
        super().setUp()
        self.put(self.holder)

    def queue(self) -> list[str]:
        return [case.case_id for case in self.senior("ListCases", queue=True).cases]

    def waiting(self) -> int:
        return int(sum(value for name, value in self.daemon.metrics().items() if name.startswith("biomatch_estate_waiting{")))

    def ahead(self, case: str, purpose: str = "lane") -> int:
        return int(self.call("AwaitCase", purpose, case_id=case, wait_ms=1).next.step)

    def gate(self, face: Any, purpose: str = "lane", **more: Any) -> Any:
        return self.call("Verify", purpose, probe=self.probe(face), **more)

    def test_people_come_first_and_their_writes_stay(self) -> None:
        back, stated, unstated = (self.enrol("FACES_DIFFER", self.stranger, purpose).case_id for purpose in ("back", "stated", "unstated"))
        self.assertEqual((self.queue(), self.waiting()), ([unstated, stated, back], 2))
        with unittest.mock.patch.dict(os.environ, moved_clock("+2h")):
            self.restart()
            self.confirm_clock()
        self.assertEqual((self.queue(), self.waiting(), self.ahead(stated, "stated")), ([back, stated, unstated], 0, OFFICER))
        self.assertEqual([Officer(self.office, name, 1).next() for name in ("Lee", "Chan", "Chan", "Wong")], [back, stated, stated, unstated])
        self.assertEqual((self.decide(stated, "SAME").write.state, self.queue()), (cases.WRITE_STATE_APPLIED, [back, unstated]))

    def test_a_second_identity_needs_a_senior(self) -> None:
        alias = {"gallery": "others", "subject_id": "alias"}
        self.put(self.holder, **alias)
        earlier = self.gate(self.stranger, at=self.office, **alias).attempt_case_id
        self.decide(self.enrol("DUPLICATE", self.holder, subject_id="alias").case_id, "SAME", TWO)
        departure, arrival = self.verify("EARLIER_FINDING", self.holder, **alias), self.enrol("EARLIER_FINDING", self.holder, **alias).case_id
        merge = self.expect("EARLIER_FINDING", "MergeSubjects", "registrar", target_subject_id="clean", **alias).case_id
        self.assertEqual(Officer(self.office, "Lee", 2).next(), "")
        for case in earlier, departure, arrival, merge:
            self.expect("CASE_RANK", "ClaimCase", "desk", case_id=case, officer="Lee", rank=2)
            bar = self.senior("GetCase", case).found.referral
            self.assertEqual((bar.stops, bar.gallery, bar.candidates), (cases.REFERRAL_STOPS_ENROLMENT, "people", ["id"]))
        for case, purpose in (departure, "lane"), (arrival, "counter"):
            Officer(self.office, "Ho", 3).settle(case, "CASE_FINDING_SAME")
            self.assertEqual(self.ahead(case, purpose), GO_ON)
        self.verify("EARLIER_FINDING", self.holder, **alias)
        self.verify("MATCH", self.holder)
        self.put(self.holder, gallery="apart", subject_id="alias")
        for reason, more in ("DUPLICATE", {}), ("UNCERTAIN", {"document": {"picture": self.shot(self.holder, 0.3)}}):
            self.assertEqual(self.enrol(reason, self.holder, subject_id="alias", **more).next.step, OFFICER)
        terminal = Terminal(self, BUILD + "/biomatch", "cases", "referrals", "others", "alias", "--purpose=desk",
                            *self.client_options(self.daemon.port, "admin"))
        terminal.wait_for(r"stops .*people alias .* DUPLICATE .* ENROLMENT")
        for step in "ClaimCase", "ReleaseCase":
            Officer(self.office, "Ho", 3).ask(step, merge)
        self.assertEqual(self.senior("GetCase", merge).found.min_rank, 3)
        self.senior("LiftReferral", **alias)
        self.assertEqual(Officer(self.office, "Lee", 2).ask("ClaimCase", merge).claimed.min_rank, 0)
        self.verify("MATCH", self.holder, **alias)

    def test_a_withdrawn_finding_leaves_the_suspicion(self) -> None:
        case = self.decide(self.verify("PRESENTATION_ATTACK", caught()), "DIFFERENT").case_id
        self.assertEqual([one.finding for one in self.senior("ListReferrals").referrals], [cases.CASE_FINDING_DIFFERENT])
        self.senior("ReviewCase", case, finding="CASE_FINDING_UNDECIDED", note="wrong key")
        self.assertEqual([word(one) for one in self.senior("ListReferrals").referrals], ["PRESENTATION_ATTACK"])
        self.decide(self.verify("EARLIER_FINDING", self.holder), "SAME")
        self.verify("MATCH", self.holder)

    def test_a_verdict_opens_no_gate_for_the_next_traveller(self) -> None:
        self.put(self.third, subject_id="next")
        for face, subject in (self.third, "next"), (self.holder, "next"), (self.holder, "unknown"):
            case = self.gate(self.stranger).attempt_case_id
            self.gate(face, subject_id=subject, at=self.office)
            self.assertEqual(self.ahead(case), WAIT)
            self.gate(face, subject_id=subject)
            self.assertEqual(self.ahead(case), OFFICER)
            self.decide(case, "SAME")
            self.expect("EXPIRED", "AwaitCase", "lane", case_id=case)
        case = self.decide(self.gate(self.stranger).attempt_case_id, "SAME").case_id
        self.restart()
        for face, step in (self.stranger, GO_ON), (self.unused.pop(), OFFICER):
            self.expect("NO_MATCH", "Identify", "mixed", probe=self.shot(face), galleries=["people"])
            self.assertEqual(self.ahead(case), step)

    def test_gates_behind_a_proxy_keep_their_verdicts(self) -> None:
        self.put(self.third, subject_id="next")
        case = self.gate(self.stranger, "proxy").attempt_case_id
        self.assertEqual((self.gate(self.third, "proxy", subject_id="next").next.step, self.ahead(case, "proxy")), (GO_ON, WAIT))
        self.decide(case, "SAME")
        self.expect("MATCH", "Identify", "proxy", probe=self.shot(self.third), galleries=["people"])
        self.assertEqual(self.ahead(case, "proxy"), GO_ON)
        # Another face under the same id still ends the verdict.
        self.gate(self.unused.pop(), "proxy")
        self.assertEqual((self.ahead(case, "proxy"), self.daemon.events("verdict_overtaken")), (OFFICER, 0))

    def test_office_work_outlasts_the_next_call(self) -> None:
        self.put(self.third, subject_id="next")
        for purpose, then, step in (("portal", "portal", GO_ON), ("postal", "postal", GO_ON), ("postal", "mixed", GO_ON),
                                    ("day", "day", OFFICER), ("mixed", "mixed", OFFICER), ("mixed", "postal", OFFICER)):
            case = self.gate(self.stranger, purpose).attempt_case_id
            self.gate(self.third, then, subject_id="next")
            self.assertEqual(self.ahead(self.decide(case, "SAME").case_id, purpose), step, (purpose, then))
        warnings = [json.loads(line) for line in self.daemon.log().splitlines() if '"verdict_overtaken"' in line]
        self.assertEqual([(one["purpose"], "proxied: true" in one["reason"]) for one in warnings], [("day", True), ("mixed", True)])

    def test_an_overtaken_traveller_blocks_no_gate(self) -> None:
        self.put(self.third, subject_id="next")
        case = self.gate(self.stranger).attempt_case_id
        self.assertEqual((self.ahead(case), self.waiting()), (WAIT, 1))
        self.verify("MATCH", self.third, subject_id="next")
        self.assertEqual((self.queue(), self.waiting()), ([case], 0))

    def test_every_step_leads_somewhere(self) -> None:
        with self.subTest("a search for duplicates, and searches that may be a gate's"):
            for purpose, more, steps in (("applying", {}, [GO_ON, OFFICER]), ("counter", {}, [AGAIN, GO_ON]), ("stated", {}, [AGAIN, GO_ON]),
                                         ("applying", {"filter": {"subject_ids": ["id"]}}, [AGAIN, OFFICER])):
                self.assertEqual([self.call("Identify", purpose, probe=self.shot(face), galleries=["people"], **more).next.step
                                  for face in (self.stranger, self.holder)], steps, purpose)
        with self.subTest("an uncertain arrival"):
            answer = self.enrol("UNCERTAIN", self.third, "stated", subject_id="new", document={"picture": self.shot(self.third, 0.3)})
            self.assertEqual(self.ahead(self.decide(answer.next.case_id, "SAME").case_id, "stated"), GO_ON)
        with self.subTest("a counter verifies, and the refused face tries to enrol"):
            answers = [self.gate(self.stranger, "stated") for _ in range(3)]
            self.assertEqual([one.next.step for one in answers], [AGAIN, AGAIN, WAIT])
            case = self.decide(answers[-1].next.case_id, "DIFFERENT").case_id
            for purpose, at in ("stated", self.lane), ("stated", self.office), ("counter", self.lane):
                answer = self.enrol("FACES_DIFFER", self.stranger, purpose, at=at)
                self.assertEqual((answer.case_id, answer.next.step), (case, OFFICER))


if __name__ == "__main__":
    unittest.main(verbosity=2)
