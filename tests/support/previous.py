"""The releases in tests/released, and what the changelog says that this version breaks for users of the previous one."""
from __future__ import annotations

import os
import re
from pathlib import Path


def number_of(release: str) -> list[int]:
    """Returns the parts of a release's number, by which releases are compared."""
    return [int(part) for part in release.partition("+")[0].split(".")]


ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
RELEASED = os.environ.get("TEST_RELEASED") or os.path.join(ROOT, "tests/released")  # freeze_test.py has a folder of its own
# Each folder is named VERSION+COMMIT. The highest version comes last, and is the previous release.
RELEASES = sorted((name for name in os.listdir(RELEASED) if os.path.isdir(os.path.join(RELEASED, name))), key=lambda name: (number_of(name), name))
# Where `make former` builds the programs of the previous release.
PREVIOUS = ROOT + "/build/former/%s/build/release" % RELEASES[-1].partition("+")[2]
UNNAMED = "Keep it, or give the upgrade step in the newest section of CHANGELOG.md, with these names between backticks in one item: "


class Changelog:
    """The items and paragraphs of a changelog's newest section."""

    def __init__(self, path: str = ROOT + "/CHANGELOG.md"):
        newest = re.split(r"(?m)^## ", Path(path).read_text(encoding="utf-8"))[1]
        self.items = [" ".join(item.split()) for item in re.split(r"\n\n|\n(?=[-|] )", newest)]

    def has(self, *names: str, word: str = "") -> bool:
        """Returns whether one item has all these names between backticks, each as a whole, and this word anywhere."""
        return any(word in item and all(re.search(r"(?<![\w-])%s(?![\w-])" % re.escape(name), "`".join(item.split("`")[1::2])) for name in names)
                   for item in self.items)
