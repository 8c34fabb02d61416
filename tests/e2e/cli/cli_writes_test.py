#!build/venv/bin/python3 -B
"""The commands and the kiosk's example with writes that wait for a verdict."""
import os
import re
import shutil
import subprocess
import unittest

import support  # noqa: F401
from casework import DESK, DIFFERENT, SAME, Officer
from examples import start_gate
from harness import BUILD, WAIT, run
from messages import enrolment
from served import ENROLMENT, PEOPLE, POLICY, Served

ADA, HER_DOCUMENT, BEA = (f"{PEOPLE}/{name}.jpg" for name in ("ada/01", "ada/02", "bea/01"))
RULES = """  - {name: kiosk, legal_basis: test, classes: [lane], operations: [enrol, compare, read, update], pictures: files, galleries: [people],
     priority: lane, target_fmr: 0.001, target_fpir: 0.01, gallery_size: 10, max_candidates: 5, attempts: {limit: 2, window: 1h},
     cases: {open: [duplicate, faces_differ], second_officer: [], keep: 1h, refer_for: 1h}}
galleries:
  people: {standing: cards, duplicate_check: new_subjects}
"""


def case_in(text: str) -> str:
    return re.findall(r"case +(\S{29})", text)[0]


class Writes(Served):
    policy = POLICY + DESK + RULES
    workers = 1

    def cli(self, status: int, *words: str, who: str = "lane", purpose: str = "kiosk") -> str:
        done = run(BUILD + "/biomatch", *words, "--purpose=" + purpose, *self.client_options(self.daemon.port, who))
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def desk(self, *words: str) -> str:
        return self.cli(0, "cases", *words, who="admin", purpose="desk")

    def decide(self, case: str, finding: str) -> str:
        self.desk("claim", case, "--officer=Ho")
        return self.desk("decide", case, finding, "--officer=Ho", "--note=seen")

    def stored(self, subject: str) -> int:
        request = enrolment.GetSubjectRequest(purpose="gate", gallery="people", subject_id=subject)
        return len(self.lane.call(ENROLMENT + "GetSubject", request, enrolment.GetSubjectResponse).encounters)

    def test_a_verdict_stores_once_however_often_the_command_runs(self) -> None:
        self.cli(0, "enrol", "people", "ada", ADA)
        for subject, face, finding, encounters in ("ada", BEA, "same", 2), ("twin", HER_DOCUMENT, "different", 1):
            case = case_in(self.cli(3, "enrol", "people", subject, face))
            self.assertIn(case, self.cli(3, "enrol", "people", subject, face))
            self.assertIn("ENROL WAITING", self.desk("show", case))
            self.assertIn("ENROL APPLIED", self.decide(case, finding))
            self.cli(0, "cases", "wait", case, "--stored")
            for more in [], [], ["--encounter=as-released-programs-name-it-anew"]:
                self.cli(0, "enrol", "people", subject, face, *more)
                self.assertEqual(self.stored(subject), encounters)

    def test_a_narrow_referral_says_what_it_stops(self) -> None:
        self.cli(0, "enrol", "people", "ada", ADA)
        case = case_in(self.cli(3, "enrol", "people", "ada", BEA))
        self.assertIn("\tWAITING\t%s\n" % case, self.desk("referrals", "people", "ada"))
        self.decide(case, "different")
        self.assertCountEqual(re.findall(case + "\t(.*)\t", self.desk("referrals", "people", "ada", "--wide")), ["WRITES", "FACE"])

    def test_suspicions_and_bars(self) -> None:
        encounter = re.findall(r"encounter +(\S+)", self.cli(0, "enrol", "people", "ada", ADA))[0]
        case = case_in(self.cli(3, "enrol", "people", "alias", HER_DOCUMENT))
        self.assertRegex(self.decide(case, "same"), "ENROL DROPPED\nbarred +alias\nbarred until")
        self.assertIn("ENROL DROPPED", self.cli(0, "cases", "wait", case))
        self.cli(1, "cases", "wait", case, "--stored")
        released = r"^people\talias\t\S+\tDUPLICATE\t" + case
        self.assertRegex(self.desk("referrals", "people", "alias"), released + "\n$")
        self.assertRegex(self.desk("referrals", "people", "alias", "--wide"), released + "\tENROLMENT\tbiomatch://example/hall/lane/1\n$")
        for gallery in [], ["people"]:
            self.assertRegex(self.desk("referrals", *gallery, "--barred"), released + "\n$")
        screen, terminal = os.openpty()
        with open(screen, "rb", 0) as shown, open(terminal, "wb"):
            subprocess.run([BUILD + "/biomatch", "cases", "referrals", "--purpose=desk", *self.client_options(self.daemon.port, "admin")],
                           stdout=terminal, check=True)
            self.assertRegex(shown.readline() + shown.readline(), rb"alias .* DUPLICATE .* ENROLMENT")
        # One command uses one of the two attempts, however often it runs.
        misuse = "enrol", "people", "ada", BEA, "--document=" + HER_DOCUMENT
        self.assertRegex(self.cli(3, *misuse), "comparison +NO_MATCH")
        self.cli(3, *misuse, "--request-id=second")
        self.assertEqual(self.desk("referrals"), "")
        self.cli(3, *misuse[:-1], "--document=" + ADA)
        self.assertIn("\tATTEMPTS_EXCEEDED\t", self.desk("referrals"))
        self.assertIn("EARLIER_FINDING", self.cli(3, "encounter", "move", "people", "ada", encounter, "clean"))
        held = case_in(self.cli(3, "enrol", "people", "ada", HER_DOCUMENT))
        self.assertRegex(self.desk("show", held), "suspicion +ATTEMPTS_EXCEEDED\nreferred until")

    def test_import(self) -> None:
        self.cli(0, "enrol", "people", "ada", ADA)
        os.makedirs(self.path("photos/twin"))
        shutil.copy(HER_DOCUMENT, self.path("photos/twin"))
        command = "enrol", "people", self.path("photos")
        case = case_in(self.cli(3, *command))
        self.assertIn(case, self.cli(3, *command))
        self.decide(case, "different")
        self.assertRegex(self.cli(0, *command), "done before +1")

    def kiosk(self, subject: str, *captures: str) -> subprocess.Popen:
        return start_gate(self, [self.daemon.port], "kiosk", subject, HER_DOCUMENT, *captures)

    def test_the_example_of_a_kiosk(self) -> None:
        self.assertEqual(self.kiosk("ada", BEA, ADA).wait(WAIT), 0)
        officer = Officer(self.office, "Ho", 1)
        for subject, finding, status in ("alias", SAME, 3), ("twin", DIFFERENT, 0):
            kiosk = self.kiosk(subject, ADA)
            self.assertIn("wait for the officer\n", kiosk.stdout)
            officer.settle(officer.next(), finding)
            self.assertEqual(kiosk.wait(WAIT), status)
        self.assertEqual((self.stored("ada"), self.stored("twin")), (1, 1))


if __name__ == "__main__":
    unittest.main(verbosity=2)
