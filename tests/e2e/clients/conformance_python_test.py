#!build/venv/bin/python3 -B
# Needs: debian-python
# Build: release
"""The Python client in the conformance suite."""
import sys
import unittest

import support  # noqa: F401
from conforming import SUITE, conforms
from harness import ROOT


class Conformance(unittest.TestCase):
    def test_conforms(self):
        report = conforms(self, [sys.executable, "-B", SUITE + "/drivers/python_driver.py"], {"PYTHONPATH": ROOT + "/clients/python"})
        self.assertNotRegex(report, "n/a +dictionaries")

    def test_asyncio_conforms(self):
        report = conforms(self, [sys.executable, "-B", SUITE + "/drivers/asyncio_driver.py"], {"PYTHONPATH": ROOT + "/clients/python"})
        self.assertNotIn("n/a", report)


if __name__ == "__main__":
    unittest.main(verbosity=2)
