#!build/venv/bin/python3 -B
# Build: release
# Pack: faceplugin
"""A second model that is staged and a gallery's calibration, as earlier releases left them, are still in use."""
from __future__ import annotations

import json
import os
import tarfile
import unittest

import support  # noqa: F401
from released_models import Models
from released_store import Upgraded
from releases import having, released
from served import read


class UpgradedModels(Upgraded, Models):
    def __str__(self) -> str:
        return "those who upgrade from %s keep their second model and calibrations" % self.release

    def test_upgradedmodels(self) -> None:
        with tarfile.open(released(self.release, "models.tar.xz")) as tar:
            tar.extractall(self.dir)
        os.chmod(self.path("store"), 0o700)
        self.add_purposes()
        self.serve_restored()  # the frozen store was loaded from a dump
        self.assertEqual(self.models(), json.loads(read(self.path("models.json"))))
        self.end()


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite(UpgradedModels(release) for release in having("models.tar.xz"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
