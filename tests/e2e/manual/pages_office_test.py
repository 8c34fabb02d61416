#!build/venv/bin/python3 -B
# Needs: node
# Build: release
"""Pages for administrators and auditors, followed as they are printed, with the shipped policy."""
import os
import shutil
import unittest

import support  # noqa: F401
from harness import BUILD, own_port, run, this_month
from served import PEOPLE, read
from shipped import Shipped
from turned import make_pack, turned_gate

# Each goes on with what the ones before have left.
PAGES = ("operate.md#add-administrators", "operate.md#issue-and-revoke-certificates", "operate.md#rotate-the-store-key", "accuracy.md#monthly-report",
         "data.md", "formats.md#audit-exports", "operate.md#require-two-persons", "operate.md#change-the-face-model", "operate.md#add-officers")


class Office(unittest.TestCase):
    def test_pages(self) -> None:
        this_month()  # One page prints the monthly report.
        service = Shipped(self.addCleanup, port=own_port(self), prepare=self.bring)
        os.environ["HOME"] = service.home
        for page in PAGES:
            with self.subTest(page=page):
                self.assertEqual(service.follow("docs/" + page), "")

    def test_first_policy(self) -> None:
        """This page replaces the shipped policy, so it gets a service of its own."""
        service = Shipped(self.addCleanup, port=own_port(self))
        # The gate checks liveness, which only the first sample passes.
        for name, sample in ("document", "02"), ("live", "01"):
            shutil.copy(f"{PEOPLE}/ada/{sample}.jpg", f"{service.home}/{name}.jpg")
        self.assertEqual(service.follow("docs/policy.md"), "")
        self.assertEqual(run(BUILD + "/biomatch", "policy", "check", service.home + "/airport.yaml").stdout.count("; do: "), 0)

    @staticmethod
    def bring(service: Shipped) -> None:
        """A second model, which the pages call next/2.0. It loses no protection."""
        make_pack(service.path("next"))
        manifest = read(service.path("next/manifest.yaml")).decode()
        service.write("next/manifest.yaml", manifest.replace("name: turned", "name: next", 1) + turned_gate())


if __name__ == "__main__":
    unittest.main(verbosity=2)
