"""The table of the kinds of stored records, for docs/formats.md."""
import re

from text import Files, SourceError, notice

SOURCE = "src/store/gallery/records/kinds.c"
VALUES = "src/store/gallery/kinds.h"
TABLES = "src/store/db/db.h"
# Each with what the names of its values begin with.
COLUMNS = {"owner": "OWNERS", "erasure": "LOSS", "expiry": "LOSS", "merge": "MERGE", "move": "LOSS", "legal hold": "HOLD",
           "export": "EXPORT", "dump": "DUMP", "digest": "DIGEST", "end of a model": "MODEL"}


def cells(kind: str, row: str, texts: dict[str, str]) -> list[str]:
    values = [value.strip() for value in row.split(",")]
    if len(values) != len(COLUMNS):
        raise SourceError(f"{SOURCE}: {kind} needs {len(COLUMNS)} cells: {', '.join(COLUMNS)}")
    for (column, prefix), value in zip(COLUMNS.items(), values):
        if f"{prefix}_{value}" not in texts:
            raise SourceError(f"{SOURCE}: {kind} needs one of the values {prefix}_* of {VALUES} for {column}")
    return [texts[f"{prefix}_{value}"] for prefix, value in zip(COLUMNS.values(), values)]


def generate(files: Files) -> None:
    texts = dict(re.findall(r"^\t([A-Z_]+), +/\* (.*) \*/$", files[VALUES], re.M))
    rows = re.findall(r'^\t(?:RECORD|ITEM)\("([^"]+)",(.*)\n(.*)\),$', files[SOURCE], re.M)
    if len(rows) != len(re.findall(r"^\t(?:RECORD|ITEM)\(", files[SOURCE], re.M)):
        raise SourceError(f"{SOURCE}: a row has two lines, the second with its cells")
    named = set(re.findall(r"DB_\w+", " ".join(where for _, where, _ in rows))) | {"DB_ITEMS", "DB_ITEM_OWNERS"}
    tables = re.findall(r"^\t(DB_\w+),", files[TABLES].partition("DB_TABLES")[0], re.M)
    if missing := set(tables) - named:
        raise SourceError(f"{SOURCE}: no row is about {', '.join(sorted(missing))}")
    # Kinds of one name and the same cells are one row to a reader.
    lines = dict.fromkeys("| " + " | ".join([kind, *cells(kind, row, texts)]) + " |" for kind, _, row in rows)
    files.put_between("docs/formats.md", "<!-- kinds: begin -->", "<!-- kinds: end -->", [
        f"<!-- {notice(SOURCE)} -->", "", "| record | " + " | ".join(COLUMNS) + " |", "|---" * (len(COLUMNS) + 1) + "|", *lines, ""])
