#!build/venv/bin/python3 -B
# Build: release
"""Rules about age: a least age, and how old a reference may be by the age at which it was captured."""
import csv
import datetime
import os
import unittest

import grpc

import support  # noqa: F401
from harness import BUILD, ROOT, run, wait_for
from facefirst import MATCH, NO_MATCH, REFER, Lanes
from messages import common, matching
from served import MATCHING, PEOPLE, POLICY, picture, read, retaken

RULES = "min_age: 7, max_reference_age: {0: 730d, 11: 5y, 18: 10y}"
PURPOSE = ("  - {name: aged, legal_basis: test, classes: [lane, admin], operations: [verify, compare], pictures: files, galleries: [people], priority: lane,\n"
           "     target_fmr: 0.0001, raw_scores: true, renewals: true, attempts: {limit: 2, window: 1h}, %s}\n")
REGISTER = "  - {name: register, legal_basis: test, classes: [admin], operations: [list], galleries: [people], priority: bulk}\n"
UNDER_AGE, TOO_OLD = common.REASON_UNDER_AGE, common.REASON_REFERENCE_TOO_OLD


def ago(years, days=0):
    return datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(days=years * 365.25 + days)


def born(years, days=0):
    return {"date_of_birth": ago(years, days).strftime("%Y-%m-%d")}


def stamp(years):
    return {"seconds": int(ago(years).timestamp())}


class AgeTest(Lanes):
    workers = 1
    # A stranger's face as the newer reference shows which one is compared.
    policy = POLICY.replace("    raw_scores", "    faces_differ: store\n    raw_scores") + REGISTER + PURPOSE % RULES

    def setUp(self):
        super().setUp()
        self.reference, self.probe, self.stranger = (common.Probe(template=self.lane.extract(data)) for data in (*self.ada, self.strangers[0]))

    def verify(self, subject, age, probe=None, purpose="aged"):
        request = matching.VerifyRequest(purpose=purpose, gallery="people", subject_id=subject, probe=probe or self.probe, age=age)
        return self.lane.call(MATCHING + "Verify", request, matching.VerifyResponse)

    def compare(self, **fields):
        request = matching.CompareRequest(purpose="aged", probe=self.probe, reference=self.reference, **fields)
        return self.lane.call(MATCHING + "Compare", request, matching.CompareResponse)

    def test_least_age(self):
        self.lane.enrol("child", self.reference)
        for age in ({"years": 0}, {"years": 6}, born(7, -3)):
            answer = self.verify("child", age)
            self.assertEqual((answer.decision, answer.reason, answer.hint.kind), (REFER, UNDER_AGE, common.HINT_KIND_SEE_OFFICER))
        self.assertEqual(self.verify("nobody", {"years": 6}).reason, UNDER_AGE)
        for age in ({"years": 7}, born(7, 3), None):
            self.assertEqual(self.verify("child", age).decision, MATCH)
        self.assertEqual(self.verify("child", {"years": 7}, self.stranger).decision, NO_MATCH)
        self.assertEqual(self.verify("child", {"years": 3}, purpose="gate").decision, MATCH, "a purpose without rules")
        answer = self.compare(age={"years": 6})
        self.assertEqual((answer.decision, answer.reason, answer.reason_is_reference), (REFER, UNDER_AGE, False))

    def test_unknown_parts_mean_the_latest_day(self):
        self.lane.enrol("child", self.reference)
        for text in ("1950", "1950-06", "1950-00-00", "1950-XX-XX", "1950-02-xx", "1950-XX-31", "2000-02-29", str(ago(0).year - 8)):
            self.assertEqual(self.verify("child", {"date_of_birth": text}).decision, MATCH, text)
        # The seventh birthday may be in three days.
        soon = ago(7, -3)
        for text in (soon.strftime("%Y"), soon.strftime("%Y-%m"), soon.strftime("%Y-00-00"), soon.strftime("%Y-%m-XX"), str(ago(0).year)):
            self.assertEqual(self.verify("child", {"date_of_birth": text}).reason, UNDER_AGE, text)
            self.assertEqual(self.compare(age={"date_of_birth": text}).reason, UNDER_AGE, text)

    def test_a_referral_says_how_the_faces_compare(self):
        for subject, age, years, reason in (("child", born(5), 0, UNDER_AGE), ("adult", born(23), 7, TOO_OLD)):
            self.lane.enrol(subject, self.reference, captured_at=stamp(years))
            for answer in self.verify(subject, age), self.compare(age=age, reference_captured_at=stamp(years)):
                self.assertEqual((answer.decision, answer.reason, answer.basis.compared), (REFER, reason, 1))
                self.assertGreaterEqual(answer.band, common.SCORE_BAND_ABOVE)
            # An impostor learns a band, too, and so uses up attempts.
            answers = [self.verify(subject, age, picture(retaken(self.strangers[0]))) for _ in range(3)]
            self.assertEqual([answer.reason for answer in answers], [reason, reason, common.REASON_ATTEMPTS_EXCEEDED])
            self.assertIn(answers[0].band, (common.SCORE_BAND_STRANGER, common.SCORE_BAND_BELOW))

    def test_reference_by_the_age_at_its_capture(self):
        cases = [(born(9), 1.9, True), (born(9), 2.1, False), (born(13), 2.1, False), (born(14), 2.9, True), (born(14), 3.1, False),
                 (born(17), 4.9, True), (born(17), 5.1, False), (born(24), 5.9, True), (born(24), 6.1, False), (born(80), 9.9, True),
                 (born(80), 10.1, False), (born(14.9), 3.5, True), ({"years": 14}, 3.5, False), (None, 9.9, True), (None, 10.1, False)]
        for number, (age, years, serves) in enumerate(cases):
            with self.subTest(age=age, years=years):
                self.lane.enrol("s%d" % number, self.reference, captured_at=stamp(years))
                for answer in self.verify("s%d" % number, age), self.compare(age=age, reference_captured_at=stamp(years)):
                    self.assertEqual((answer.decision, answer.reason, answer.renew), (MATCH, 0, False) if serves else (REFER, TOO_OLD, True))

    def test_old_references_are_left_out_and_renewed(self):
        def listed():
            return [row["subject"] for row in csv.DictReader(self.biomatch("renewals", "people", "--purpose=register").splitlines())]
        self.lane.enrol("child", self.reference, captured_at=stamp(3))
        self.assertEqual(self.verify("child", born(9), self.stranger).reason, TOO_OLD)
        self.assertEqual(wait_for(listed, "the list of renewals"), ["child"])
        self.lane.enrol("child", self.stranger, request_id="new")
        self.assertEqual(listed(), [])
        answer = self.verify("child", born(9))
        self.assertEqual((answer.decision, answer.basis.compared), (NO_MATCH, 1))

    def test_the_date_is_not_kept(self):
        self.lane.enrol("child", self.reference)
        day = born(5)["date_of_birth"]
        self.verify("child", born(5))
        entry = str(self.entries("Verify")[-1])
        self.assertIn("UNDER_AGE", entry)
        self.assertNotIn(day, entry + self.daemon.log() + self.daemon.page("/metrics")[1])
        self.assertNotIn(day.encode(), read(self.path("store/data.mdb")))

    def test_invalid_ages(self):
        for age in ({}, {"years": 151}, born(-1), born(160), *({"date_of_birth": text} for text in (
                "", "2015-02-30", "31.01.2015", "150131", "2015-13", "2015-", "2015-1", "2015-1X", "2015-XX-32", "19XX", "2015-01-31T", "9999"))):
            with self.subTest(age=age), self.assertRaises(grpc.RpcError) as failed:
                self.verify("anybody", matching.Age(**age))
            self.assertEqual(failed.exception.code(), grpc.StatusCode.INVALID_ARGUMENT)

    def test_invalid_rules(self):
        for rule, message in (("min_age: 0", "1 to 150"), ("max_reference_age: 2y", "needs ages and years"),
                              ("max_reference_age: {0: 730}", "each with 1d to 150y"), ("max_reference_age: {7: 2y}", "begin with 0 and rise"),
                              ("max_reference_age: {0: 2y, 18: 9y, 11: 9y}", "begin with 0 and rise"),
                              ("max_reference_age: {0: 5y, 11: 2y}", "at least 5y from the age of 11")):
            self.write("policy.yaml", POLICY + PURPOSE % rule)
            done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--check-config")
            self.assertEqual(done.returncode, 78, rule)
            self.assertIn(message, done.stderr)

    def test_command_line(self):
        self.lane.enrol("child", picture(self.ada[0]), captured_at=stamp(3))
        live, document = PEOPLE + "/ada/02.jpg", PEOPLE + "/ada/01.jpg"
        for command, said in ((("verify", "people", "child", live, "--age=5"), "UNDER_AGE"),
                              (("verify", "people", "child", live, "--age=" + born(9)["date_of_birth"]), "the reference is too old"),
                              (("verify", "people", "child", live, "--age=40"), " MATCH"),
                              (("verify", "people", "child", live, "--age=1950"), " MATCH"),
                              (("verify", "people", "child", live, "--age=%d-XX-XX" % ago(5).year), "UNDER_AGE"),
                              (("compare", live, document, "--age=9", "--captured=" + ago(3).strftime("%Y-%m-%d")), "REFERENCE_TOO_OLD")):
            self.assertIn(said, self.ask_for(self.daemon, *command, "--purpose=aged").stdout)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
