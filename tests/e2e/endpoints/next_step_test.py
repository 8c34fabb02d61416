#!build/venv/bin/python3 -B
"""Every answer names the next step, and an endpoint that only follows it always comes to an end."""
import itertools
import unittest

import support  # noqa: F401
from casework import FAY
from messages import common
from refusals import GATE, PURPOSE, SEARCH, Refusals, word
from served import picture, png

GO_ON, AGAIN, WAIT, OFFICER = common.STEP_GO_ON, common.STEP_CAPTURE_AGAIN, common.STEP_WAIT_FOR_CASE, common.STEP_CALL_OFFICER
PLAIN = SEARCH + "operations: [verify, compare, identify, enrol], pictures: files, identify_for: admission, target_fmr: 0.0001"
LIVE = ", pad: %s, pad_room: 1, pad_threshold: 0.001, raw_scores: true"
PURPOSES = {
    "plain": PLAIN,
    "staffed": PLAIN.replace("files", "attended"),
    "proxy": PLAIN.replace("files", "attended") + ", proxied: true",
    "twice": PLAIN + ", attempts: {limit: 2, window: 1h, operations: [verify, compare]}",
    "stage": PLAIN + ", rehearsal: true",
    "depth": GATE % "refer_for: 1h" + LIVE % "refer",
    "rejects": PLAIN + LIVE % "reject",
}
NUMBERS = itertools.count(64)


def nobody():
    return picture(png(next(NUMBERS), 64))


def doubted():
    return common.Probe(image={"data": FAY + bytes(next(NUMBERS)), "camera_verdict": common.CAMERA_VERDICT_FAILED})


class NextStepTest(Refusals):
    policy = Refusals.policy + "".join(PURPOSE % one for one in PURPOSES.items())

    def gets(self, step, method, purpose, **fields):
        """Also asserts that the step has what the endpoint needs, and that no hint says otherwise."""
        answer = self.call(method, purpose, **fields)
        self.assertEqual(answer.next.step, step, answer)
        self.assertEqual((bool(answer.next.text), bool(answer.next.case_id), bool(answer.next.attempts_left)),
                         (step in (AGAIN, OFFICER), step == WAIT, step == AGAIN))
        for part in answer, answer.next, getattr(answer, "comparison", None):
            if hasattr(part, "hint") and part.hint.kind:
                self.assertEqual(part.hint.kind == common.HINT_KIND_SEE_OFFICER, step in (WAIT, OFFICER), answer)
        return answer

    def tries(self, steps, method, purpose, **fields):
        """A field that is a function gets a new value for each try."""
        return [self.gets(step, method, purpose, **{name: value() if callable(value) else value for name, value in fields.items()}) for step in steps]

    def waits(self, step, answer, purpose):
        return self.gets(step, "AwaitCase", purpose, case_id=answer.next.case_id, wait_ms=1)

    def other(self):
        return self.shot(self.stranger)

    def test_every_loop_ends(self):
        self.put(self.holder)
        thrice, page = [AGAIN, AGAIN, OFFICER], self.shot(self.holder)
        for method, field, more in (("Verify", "probe", {}), ("Compare", "probe", {"reference": page}),
                                    ("Enrol", "reference", {"document": {"picture": page}})):
            with self.subTest(method):
                self.gets(AGAIN, method, "plain", **{field: self.other()}, **more)
                self.gets(GO_ON, method, "plain", **{field: self.shot(self.holder)}, **more)
                for capture in nobody, self.other:
                    self.assertEqual([one.next.attempts_left for one in self.tries(thrice, method, "plain", **{field: capture}, **more)], [2, 1, 0])
        with self.subTest("Identify"):
            self.assertEqual([one.next.attempts_left for one in self.tries(thrice, "Identify", "staffed", probe=nobody, galleries=["people"])], [2, 1, 0])
        with self.subTest("one unusable photograph after another"):
            self.tries(thrice, "Compare", "staffed", probe=lambda: self.live(FAY), reference=nobody)
        with self.subTest("each document is another traveller"):
            self.tries([AGAIN] * 3, "Compare", "plain", probe=self.other, reference=lambda: self.shot(self.holder))
        with self.subTest("a frozen camera"):
            self.tries([AGAIN] * 3 + thrice, "Verify", "plain", probe=nobody())
        with self.subTest("a call that passes before each one that fails"):
            for step in thrice:
                self.gets(GO_ON, "Verify", "plain", probe=self.shot(self.holder))
                self.gets(step, "Enrol", "plain", reference=nobody())
        with self.subTest("repeated writes"):
            for at, step in enumerate(thrice):
                self.tries([step] * 3, "Enrol", "plain", reference=nobody(), request_id=str(at))
        with self.subTest("fewer attempts than tries; a repeat and a poor picture use none"):
            self.tries([AGAIN, OFFICER], "Compare", "twice", probe=self.other, reference=page)
            self.assertEqual([one.next.attempts_left for one in self.tries([AGAIN] * 2, "Verify", "twice", probe=self.other())], [1, 1])
            self.gets(AGAIN, "Verify", "twice", probe=nobody())
            self.gets(OFFICER, "Verify", "twice", probe=self.other(), at=self.office)

    def test_visitors_of_one_endpoint(self):
        for purpose in "plain", "proxy":
            with self.subTest(purpose):
                answers = self.tries([AGAIN] * 4, "Identify", purpose, probe=nobody, galleries=["people"])
                answers += self.tries([AGAIN] * 4, "Compare", purpose, probe=lambda: self.live(FAY), reference=nobody)
                self.assertEqual({one.next.attempts_left for one in answers}, {2})
                self.put(self.unused.pop(), subject_id=purpose)
                for step in AGAIN, AGAIN, OFFICER:
                    self.gets(step, "Verify", purpose, probe=nobody(), subject_id=purpose)
                    self.gets(AGAIN, "Identify", purpose, probe=nobody(), galleries=["people"])

    def test_verdicts(self):
        self.put(self.holder)
        with self.subTest("the case keeps the count, and its verdict is for one face"):
            self.tries([AGAIN] * 2, "Verify", "lane", probe=nobody)
            self.restart()
            answer = self.waits(WAIT, self.gets(WAIT, "Verify", "lane", probe=self.other()), "lane")
            self.decide(answer.next.case_id, "SAME")
            self.waits(GO_ON, answer, "lane")
            self.gets(AGAIN, "Verify", "lane", probe=self.shot(self.third))
            self.waits(OFFICER, answer, "lane")
        with self.subTest("with nobody on file, no finding opens the gate"):
            case = self.gets(OFFICER, "Verify", "lane", probe=self.other(), subject_id="unknown").case_id
            self.decide(case, "ENROL")
            self.gets(OFFICER, "AwaitCase", "lane", case_id=case)
        with self.subTest("SAME confirms a duplicate"):
            answer = self.gets(WAIT, "Enrol", "counter", reference=self.shot(self.holder), subject_id="alias")
            self.decide(answer.next.case_id, "SAME", ("Chan", "Wong"))
            self.waits(OFFICER, answer, "counter")
        with self.subTest("a write with a further case"):
            self.put(self.third, subject_id="third")
            self.put(self.stranger, subject_id="twin", gallery="others")
            answer = self.gets(WAIT, "Enrol", "counter", reference=self.shot(self.third), subject_id="twin")
            self.decide(answer.next.case_id, "DIFFERENT", ("Chan", "Wong"))
            further = self.waits(WAIT, answer, "counter")
            self.decide(further.next.case_id, "SAME")
            self.waits(GO_ON, further, "counter")
        with self.subTest("SAME about a photograph, with and without an enrolment that it cannot store"):
            face = self.unused.pop()
            for step, method, field, more in (GO_ON, "Compare", "probe", {}), (AGAIN, "Enrol", "capture", {"gallery": "apart"}):
                fields = {field: lambda: self.shot(face), "reference": self.shot(face, 0.35), **more}
                [answer] = self.tries([WAIT], method, "kiosk", **fields)
                self.decide(answer.next.case_id, "SAME")
                self.waits(step, answer, "kiosk")
                self.tries([GO_ON], method, "kiosk", **fields)

    def test_a_cameras_doubt_and_rehearsals(self):
        self.put(picture(FAY))
        with self.subTest("a camera's doubt"):
            answers = self.tries([AGAIN, AGAIN, OFFICER], "Verify", "rejects", probe=doubted) + self.tries([AGAIN] * 2, "Verify", "depth", probe=doubted)
            self.assertFalse(self.senior("ListCases", queue=True).cases)
            for one in answers + self.tries([WAIT] * 2, "Verify", "depth", probe=doubted):
                self.assertEqual((word(one), one.probe.liveness.not_judged, one.band, one.HasField("raw"), one.probe.liveness.HasField("raw")),
                                 ("LIVENESS_NOT_JUDGED", "camera_doubt", 0, False, False))
            self.assertEqual(len(self.senior("ListCases", queue=True).cases), 1)
            self.assertFalse([name for name, value in self.daemon.metrics().items() if value and name.startswith("biomatch_liveness_unjudged_captures")])
            self.gets(GO_ON, "Verify", "depth", probe=picture(FAY))
        with self.subTest("a rehearsal has every step, but opens nothing"):
            def play(steps, **script):
                return self.tries(steps, "Verify", "stage", probe=picture(b"any"), rehearsal=script)
            answers = play([OFFICER], decision="DECISION_MATCH") + play([AGAIN, AGAIN, OFFICER], reason="REASON_NO_FACE")
            answers += play([OFFICER], decision="DECISION_NO_MATCH", hint="HINT_KIND_SEE_OFFICER") + play([WAIT], reason="REASON_NO_FACE", verdict="SAME")
            answers.append(self.waits(OFFICER, answers[-1], "stage"))
            self.assertEqual([one.next.rehearsed_step for one in answers], [GO_ON, AGAIN, AGAIN, OFFICER, OFFICER, WAIT, GO_ON])


if __name__ == "__main__":
    unittest.main(verbosity=2)
