#!build/venv/bin/python3 -B
# Needs: debian-python, go
# Build: release
"""The Go library in the conformance suite."""
import tempfile
import unittest

import support  # noqa: F401
from conforming import conforms
from golang import go


class Conformance(unittest.TestCase):
    def test_conforms(self):
        with tempfile.TemporaryDirectory(prefix="biomatch-go-") as folder:
            go("build", "-o", folder, "./internal/driver")
            conforms(self, [folder + "/driver"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
