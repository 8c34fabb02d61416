#!build/venv/bin/python3 -B
"""Worn references: `renew` in the answer, the register's list, and rates by the reference's age."""
import csv
import json
import os
import time
import unittest

import support  # noqa: F401
from harness import ROOT, this_month, wait_for
from facefirst import LOOSE, MATCH, MONTHLY, Lanes
from messages import common, enrolment
from served import ENROLMENT, POLICY

MONTH = this_month()
REGISTER = "  - {name: register, legal_basis: test, classes: [admin], operations: [list], galleries: [people], priority: bulk}\n"


class RenewalsTest(Lanes):
    workers = 1
    # The narrow match is a stranger's under a loose rate, and becomes the new reference.
    policy = POLICY.replace("raw_scores: true", "raw_scores: true\n    faces_differ: store")
    policy += MONTHLY + REGISTER + LOOSE % ("loose", "renewals: false") + LOOSE % ("listing", "renewals: true")

    def listed(self):
        return [row["subject"] for row in csv.DictReader(self.biomatch("renewals", "people", "--purpose=register").splitlines())]

    def encounters(self, subject):
        return self.lane.call(ENROLMENT + "GetSubject", enrolment.GetSubjectRequest(purpose="gate", gallery="people", subject_id=subject),
                              enrolment.GetSubjectResponse).encounters

    def note(self):
        subject, probe, real = self.narrow("loose")
        self.assertFalse(self.lane.verify(real, probe, purpose="listing").renew)
        self.assertEqual(self.listed(), [])
        before = self.encounters(subject)
        for _ in range(2):
            answer = self.lane.verify(subject, probe, purpose="listing")
            self.assertEqual((answer.decision, answer.renew), (MATCH, True))
        self.assertEqual(wait_for(self.listed, "the list"), [subject])
        self.assertEqual(self.encounters(subject), before)
        return subject, probe

    def test_a_new_reference_ends_it(self):
        subject, probe = self.note()
        self.assertEqual(self.daemon.metrics()['biomatch_renewals_total{purpose="listing"}'], 2)
        self.assertEqual(len(self.entries("renewal")), 1)
        self.assertEqual(self.held_of(subject)["renewal"]["subject_id"], subject)
        self.lane.enrol(subject, probe, request_id="older", captured_at={"seconds": 1_000_000_000})
        self.assertEqual(self.listed(), [subject])
        self.lane.enrol(subject, probe, request_id="new")
        self.assertEqual(self.listed(), [])

    def test_it_is_erased_with_its_subject(self):
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="d", gallery="people", subject_id=self.note()[0]), enrolment.DeleteSubjectResponse)
        self.assertEqual(self.listed(), [])

    def test_rates_by_age(self):
        """Groups of fewer than ten people are left out."""
        reference, probe = (common.Probe(template=self.lane.extract(data)) for data in self.ada)
        for i, years in enumerate([0] * 20 + [7] * 30 + [3]):
            self.lane.enrol("s%d" % i, reference, captured_at={"seconds": int(time.time()) - years * 365 * 86400})
            self.lane.verify("s%d" % i, probe)
        views = [view for view in json.loads(self.biomatch("report", "--month=" + MONTH, "--json", "--purpose=monthly"))["views"]
                 if view["month"] == MONTH]
        self.assertEqual([(view["name"], view["verifications"]["match"]) for view in views if view["by"] == "reference age"],
                         [("0 to 1 years", 20), ("5 to 10 years", 30)])
        self.assertEqual([view["verifications"]["match"] for view in views if view["by"] == "all"], [51])


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
