#!/usr/bin/python3 -B
# Build: release
"""Findings, referrals, portraits, liveness thresholds, revocations and ended sign-ins keep their effect after an upgrade."""
from __future__ import annotations

import unittest

from released_findings import LeftFindings
from releases import having


class UpgradedFindings(LeftFindings):
    def __str__(self) -> str:
        return "those who upgrade from %s still stop the same travellers, endpoints and officers" % self.release

    def test_upgradedfindings(self) -> None:
        self.check_store()
        self.replace_store("--restore", "backup")
        self.check_store()
        self.replace_store("--load", "dump")
        self.serve()
        self.check_people(has_trials=False)
        # Without the records, the same calls get other answers.
        self.assertEqual((self.admitted(), self.refusals()), (["lane", "stolen"], ["", "", ""]))
        self.assertNotEqual(self.threshold(), self.known["threshold"])
        self.end()

    def check_store(self) -> None:
        """Officers also continue their work: one gives a second opinion, and one reverses a finding."""
        self.serve()
        self.check_guards()
        self.check_people()
        self.assertEqual(self.decide("applicant", "lee", "SAME"), "CASE_STATE_DECIDED")
        self.act("ReviewCase", "gwen", "chan", 3, finding="CASE_FINDING_SAME", note="new glasses")
        self.assertEqual(self.gate(), ["REASON_EARLIER_FINDING", "DECISION_MATCH", "DECISION_MATCH"])
        self.end()
        self.offline("--fsck", "--public-key", self.path("audit.pem"))


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite(UpgradedFindings(release) for release in having("findings.tar.xz"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
