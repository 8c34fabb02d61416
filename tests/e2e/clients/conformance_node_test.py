#!build/venv/bin/python3 -B
# Needs: debian-python, node
# Build: release
"""The Node client in the conformance suite."""
import unittest

import support  # noqa: F401
from conforming import SUITE, conforms
from harness import ROOT


class Conformance(unittest.TestCase):
    def test_conforms(self):
        report = conforms(self, ["node", SUITE + "/drivers/node_driver.js"], {"NODE_PATH": ROOT + "/build/node/node_modules"})
        self.assertNotIn("n/a", report)


if __name__ == "__main__":
    unittest.main(verbosity=2)
