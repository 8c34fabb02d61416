#!build/venv/bin/python3 -B
# Build: release
"""What the conformance suite cannot ask through a driver: the ways in which Python and JavaScript write a call."""
import os
import sys
import unittest

import support  # noqa: F401
from examples import ADA
from harness import BUILD, ROOT, needs, run
from served import Served


class Packages(Served):
    def check(self, interpreter, program):
        """A process of its own, since the Python package has its own copy of the messages."""
        done = run(interpreter, ROOT + "/tests/e2e/support/" + program, "localhost:%d" % self.daemon.port, self.path("pki"), ADA[0],
                   env={**os.environ, "PYTHONPATH": ROOT + "/clients/python", "PYTHONDONTWRITEBYTECODE": "1", "NODE_PATH": ROOT + "/build/node/node_modules"})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_python(self):
        self.check(sys.executable, "client_packages.py")

    @needs("node")
    def test_node(self):
        self.check("node", "client_packages.js")


@needs("node")
class Addresses(unittest.TestCase):
    def test_node_checks_the_certificate_of_an_ip_address(self):
        done = run("node", ROOT + "/tests/e2e/support/client_addresses.js", BUILD + "/biomatch", ROOT + "/clients/node",
                   env={**os.environ, "NODE_PATH": ROOT + "/build/node/node_modules"})
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        if "IPv6" not in done.stdout:
            self.skipTest("this machine has no address ::1; IPv4 has passed")


if __name__ == "__main__":
    unittest.main(verbosity=2)
