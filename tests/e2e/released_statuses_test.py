#!/usr/bin/python3 -B
# Build: release
"""Scripts, units and configurations written for earlier releases meet the same exit statuses."""
from __future__ import annotations

import unittest

from released_statuses import Statuses
from released_store import Upgraded
from releases import having, released
from served import read


class ExitStatuses(Upgraded, Statuses):
    def __str__(self) -> str:
        return "scripts and configurations of %s work" % self.release

    def test_exitstatuses(self) -> None:
        self.serve()
        now = self.statuses()
        for line in read(released(self.release, "statuses.txt")).decode().splitlines():
            with self.subTest(line):
                self.assertIn(line, now)


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite(ExitStatuses(release) for release in having("statuses.txt"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
