#!build/venv/bin/python3 -B
# Build: release
"""Scripts, units and configurations written for the previous release meet the same exit statuses, or the changelog says so."""
from __future__ import annotations

import re
import unittest

import support  # noqa: F401
from released_statuses import Statuses
from released_store import Upgraded
from releases import RELEASES, UNNAMED, Changelog, promised


class ExitStatuses(Upgraded, Statuses):
    def __str__(self) -> str:
        return "scripts and configurations of %s work" % self.release

    def test_exitstatuses(self) -> None:
        self.serve()
        now = self.statuses()
        for line in promised("statuses.txt"):
            with self.subTest(line):
                self.assertTrue(line in now or Changelog().has(self.subject(line), word="status"),
                                'The status has changed. %s%s, and the word "status"' % (UNNAMED, self.subject(line)))

    def subject(self, line: str) -> str:
        """Returns the command of a line, or else the program, page or option with which it begins."""
        words = re.sub(r"^\d+ (\w+ \w+: )?", "", line).split()
        return " ".join(words[:2]) if any(name.startswith("command biomatch %s " % " ".join(words[:2])) for name in self.names) else words[0]


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite([ExitStatuses(RELEASES[-1])])


if __name__ == "__main__":
    unittest.main(verbosity=2)
