"""What a checkout's store can hold, as its sources say. freeze.py keeps a release's list for released_records_test.py."""
from __future__ import annotations

import re
from pathlib import Path

VERSION = "src/store/gallery/records/record.h"
KINDS = "src/store/gallery/records/kinds.c"
TABLES = "src/store/db/db.h"
CHANGES = "src/store/gallery/gallery_changes.h"


def find(root: str, path: str, pattern: str) -> list[str]:
    code = re.sub(r"/\*.*?\*/", "", Path(root, path).read_text(encoding="utf-8"), flags=re.S)
    found = re.findall(pattern, " ".join(code.split()))
    assert found, "nothing in %s matches %s" % (path, pattern)
    return found


def records_of(root: str) -> list[str]:
    """Returns a line with the store's version, and then one for each kind of record, table and kind of logged change.

    A row of kinds.c is listed by its tables or by the pattern of its names, so its text for the manual may be reworded."""
    lines = ["version " + find(root, VERSION, r"#define STORE_VERSION (\d+)")[0]]
    for row in "record", "item":
        lines += [row + " " + place for place in find(root, KINDS, row.upper() + r'\( ?(?:"[^"]*" ?)+, ([^,]+),')]
    for word, path, enum in (("table", TABLES, r"enum db_table \{(.*?), DB_TABLES\b"),
                             ("change", CHANGES, r"enum gallery_change_kind \{(.*?), GALLERY_CHANGE_KINDS\b")):
        lines += ["%s %d %s" % (word, n, name.strip()) for n, name in enumerate(find(root, path, enum)[0].split(","))]
    return lines
