#!build/venv/bin/python3 -B
# Build: release
# Tier: quick
"""A released version of the store gets no new kind of record. Its release would open the store and ignore the record."""
from __future__ import annotations

import tempfile
import unittest
from collections import Counter
from pathlib import Path

import support  # noqa: F401
from harness import ROOT
from released_records import CHANGES, KINDS, TABLES, VERSION, records_of
from releases import having, released


def ignored(then: list[str], now: list[str]) -> list[str]:
    """Returns the kinds that a release would meet without knowing them. It meets none in a store that it refuses."""
    if int(now[0].split()[1]) > int(then[0].split()[1]):
        return []
    return list(Counter(now) - Counter(then))


def records_with(*insertions: tuple[str, str, str]) -> list[str]:
    """Returns the list for a copy of the sources. An insertion has a file, a text in it, and the text to put before that."""
    with tempfile.TemporaryDirectory() as root:
        for path in VERSION, KINDS, TABLES, CHANGES:
            text = Path(ROOT, path).read_text(encoding="utf-8")
            for file, before, added in insertions:
                if file == path:
                    text = text.replace(before, added + before, 1)
            Path(root, path).parent.mkdir(parents=True, exist_ok=True)
            Path(root, path).write_text(text, encoding="utf-8")
        return records_of(root)


class Records(unittest.TestCase):
    def test_no_released_version_has_grown(self) -> None:
        self.assertTrue(having("records.txt"))
        for release in having("records.txt"):
            then = Path(released(release, "records.txt")).read_text(encoding="utf-8").splitlines()
            self.assertEqual(ignored(then, records_of(ROOT)), [],
                             "%s has released the store's %s without these; raise STORE_VERSION in %s" % (release, then[0], VERSION))

    def test_each_addition_needs_a_new_version(self) -> None:
        then = records_of(ROOT)
        raised = (VERSION, "#define STORE_VERSION ", "#define STORE_VERSION 999u\n")
        for insertion, line in (((KINDS, '\tITEM("', 'ITEM("visa, or permit", "new/", NULL),\n'), 'item "new/"'),
                                ((KINDS, '\tRECORD("', 'RECORD("visa", "DB_META", PERSON),\n'), 'record "DB_META"'),
                                ((TABLES, "\tDB_TABLES", "DB_NEW,\n"), r"table \d+ DB_NEW"),
                                ((CHANGES, "\tGALLERY_CHANGE_KINDS", "GALLERY_NEW,\n"), r"change \d+ GALLERY_NEW")):
            with self.subTest(line):
                self.assertRegex("\n".join(ignored(then, records_with(insertion))), "^%s$" % line)
                self.assertEqual(ignored(then, records_with(insertion, raised)), [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
