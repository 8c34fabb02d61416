#!/usr/bin/python3 -B
# Build: release
"""What the conformance suite cannot ask through a driver: the ways in which Python and JavaScript write a call."""
import os
import sys
import unittest

from examples import ADA
from harness import ROOT, needs, run
from served import Served


class Packages(Served):
    def check(self, interpreter, program):
        """A process of its own, since the Python package has its own copy of the messages."""
        done = run(interpreter, ROOT + "/tests/e2e/" + program, "localhost:%d" % self.daemon.port, self.path("pki"), ADA[0],
                   env={**os.environ, "PYTHONPATH": ROOT + "/clients/python", "PYTHONDONTWRITEBYTECODE": "1", "NODE_PATH": ROOT + "/build/node/node_modules"})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_python(self):
        self.check(sys.executable, "client_packages.py")

    @needs("node")
    def test_node(self):
        self.check("node", "client_packages.js")


if __name__ == "__main__":
    unittest.main(verbosity=2)
