#!build/venv/bin/python3 -B
# Build: release
"""Findings, referrals, portraits, liveness thresholds, revocations and ended sign-ins keep their effect after an upgrade."""
from __future__ import annotations

import unittest
from pathlib import Path

import support  # noqa: F401
from released_findings import LeftFindings
from releases import having

ESTATE = """estate:
  - {supplier: acme, groups: [{site: hall, class: lane, count: 3, camera: wide}]}
  - {site: hall, class: standby, count: 1}
  - {site: office, class: admin, count: 9}
"""


class UpgradedFindings(LeftFindings):
    def __str__(self) -> str:
        return "those who upgrade from %s still stop the same travellers, endpoints and officers" % self.release

    def test_upgradedfindings(self) -> None:
        self.serve()
        self.check_store()
        self.check_new_estate()
        self.replace_store("--restore", "backup")
        self.serve_restored()
        self.check_store()
        self.replace_store("--load", "dump")
        self.serve_restored()
        self.check_people(has_trials=False)
        if not self.release.endswith("90de61d"):
            self.check_guards()
        else:  # Its dump lacks the records, so the same calls get other answers.
            self.assertEqual((self.admitted(), self.refusals()), (["lane", "stolen"], ["", "", ""]))
            self.assertNotEqual(self.threshold(), self.known["threshold"])
        self.end()

    def check_store(self) -> None:
        """Officers also continue their work: one gives a second opinion, and one reverses a finding."""
        self.check_people()
        self.check_guards()
        self.assertEqual(self.decide("applicant", "lee", "SAME"), "CASE_STATE_DECIDED")
        self.act("ReviewCase", "gwen", "chan", 3, finding="CASE_FINDING_SAME", note="new glasses")
        self.assertEqual(self.gate(), ["REASON_EARLIER_FINDING", "DECISION_MATCH", "DECISION_MATCH"])
        self.end()
        self.offline("--fsck", "--public-key", self.path("audit.pem"))

    def check_new_estate(self) -> None:
        """The threshold follows renamed cameras, and each endpoint can leave it."""
        policy = Path(self.path("policy.yaml")).read_text(encoding="utf-8")
        self.write("policy.yaml", policy + ESTATE)
        self.write("biomatchd.yaml", self.configuration().replace("two_persons", "file"))
        self.serve()
        self.biomatch("liveness", "withdraw", "hall/lane/3", purpose="cameras")
        self.assertEqual(self.threshold(), self.known["threshold"])
        self.biomatch("liveness", "withdraw", "hall/lane/1", purpose="cameras")
        self.assertNotEqual(self.threshold(), self.known["threshold"])
        self.biomatch("liveness", "withdraw", "hall", purpose="cameras")
        self.assertIn("NOT COMMISSIONED", self.biomatch("liveness", "show", "hall/lane/2", purpose="cameras"))
        self.end()
        self.write("policy.yaml", policy)
        self.write("biomatchd.yaml", self.configuration())


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite(UpgradedFindings(release) for release in having("findings.tar.xz"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
