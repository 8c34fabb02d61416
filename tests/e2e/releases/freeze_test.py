#!build/venv/bin/python3 -B
# Needs: activemq, node, postgres, sface
# Build: release
# Pack: faceplugin
"""This build can be frozen as a release, and the tests of stored data open what it leaves."""
from __future__ import annotations

import os
import shutil
import tempfile
import unittest

import support  # noqa: F401
from harness import BUILD, ROOT, WAIT, run
from releases import RELEASES, released

RELEASE = "99.0.0+0000000"
READERS = ("store", "findings", "gateways", "log", "models", "rotation", "sface", "standby")


class FreezeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-released-"))

    def passes(self, script: str, *arguments: str) -> None:
        done = run(os.path.join(ROOT, "tests/e2e", script), BUILD, *arguments, timeout=8 * WAIT, env={**os.environ, "TEST_RELEASED": self.folder})
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr, r"\nRan [1-9].*\n\nOK\n")

    def test_a_failed_freeze_leaves_nothing(self) -> None:
        """This build folder has no programs, so the freeze fails after it has written its first files."""
        empty = self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-build-"))
        shutil.copytree(released(RELEASES[-1]), os.path.join(self.folder, RELEASES[-1]))
        done = run(ROOT + "/tests/e2e/support/freeze.py", empty, RELEASE, env={**os.environ, "TEST_RELEASED": self.folder})
        self.assertIn("in fill_folder", done.stderr)
        self.assertEqual((done.returncode, os.listdir(self.folder)), (1, [RELEASES[-1]]))

    def test_what_is_frozen_opens(self) -> None:
        previous = shutil.copytree(released(RELEASES[-1]), os.path.join(self.folder, RELEASES[-1]))
        self.passes("support/freeze.py", RELEASE)
        self.assertCountEqual(os.listdir(os.path.join(self.folder, RELEASE)), os.listdir(released(RELEASES[-1])))
        shutil.rmtree(previous)
        for reader in READERS:
            with self.subTest(reader):
                self.passes("releases/released_%s_test.py" % reader)


if __name__ == "__main__":
    unittest.main(verbosity=2)
