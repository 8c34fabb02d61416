"""Guards and calls: their tables in the manual, and the operations that ignore an option."""
from collections.abc import Iterable, Iterator

from policy import OPERATIONS, PURPOSE, mask, select
from text import Files, Row, SourceError, c_block, c_struct, c_text, check, load, series, wrap

GUARDS = "src/policy/guards.yaml"


def check_guard(name: str, guard: Row, columns: Row, options: Row) -> None:
    named = guard["holds"] + guard.get("lapses", [])
    for column in named:
        if column not in columns:
            raise SourceError(f"{GUARDS}: {name} names {column}, which is no column")
        if named.count(column) > 1:
            raise SourceError(f"{GUARDS}: {name} names {column} twice")
    if guard.get("option") not in (None, "region", *options):
        raise SourceError(f"{GUARDS}: {PURPOSE} has no option {guard['option']}")


def line(cells: Iterable[str]) -> str:
    return "| " + " | ".join(cells) + " |"


def cell(guard: Row, column: str) -> str:
    return "yes" if column in guard["holds"] else "**no**" if column in guard.get("lapses", ()) else "-"


def grid(heading: str, guards: Row, columns: Row) -> Iterator[str]:
    meanings = (f"*{name}* is {series(column['rpcs'], 'or')} {column.get('text', '')}".strip() + "."
                for name, column in columns.items() if column["rpcs"] != [name])
    yield from (*wrap(" ".join([heading, *meanings])), "", line(["guard", *columns]), "|---" * (len(columns) + 1) + "|")
    for guard in guards.values():
        yield line([guard["words"], *(cell(guard, column) for column in columns)])
    yield ""


def legend(guards: Row) -> Iterator[str]:
    yield from (line(["guard", "option", "answer", "note"]), "|---" * 4 + "|")
    for guard in guards.values():
        yield line([guard["words"], f"`{guard['option']}`" if "option" in guard else "",
                    ", ".join(f"`{answer}`" for answer in guard.get("answers", ())), guard.get("note", "")])
    yield ""


def lapses(guards: Row, columns: Row, operations: Row) -> Iterator[str]:
    for guard in guards.values():
        if "option" in guard and "lapses" in guard:
            yield c_struct({"key": c_text(guard["option"]), "ignored_by": mask([columns[name]["operation"] for name in guard["lapses"]], operations)})
    yield "{0}"


def generate(files: Files) -> None:
    source, operations, options = load(GUARDS), load(OPERATIONS), load(PURPOSE)
    columns, guards = source["columns"], source["guards"]
    check(GUARDS, columns, "operation rpcs", "text")
    check(GUARDS, guards, "words holds", "option lapses answers note")
    for name, guard in guards.items():
        check_guard(name, guard, columns, options)
    if missing := set(select("captures", operations)) - {column["operation"] for column in columns.values()}:
        raise SourceError(f"{GUARDS}: no column has the operation {', '.join(sorted(missing))}")
    writes = {name: column for name, column in columns.items() if column["operation"] in select("stores", operations)}
    others = {name: column for name, column in columns.items() if name not in writes}
    files.put_between("docs/decisions.md", "### The tables", "## ",
                      ["", *grid("**Questions.**", guards, others), *grid("**Writes.**", guards, writes), *legend(guards)])
    files.put_c("src/policy/guards.gen.c", GUARDS,
                ['#include "guards.h"', "", '#include "loaded.h"', "",
                 f"const uint64_t policy_desk_operations = {mask('desk', operations)};",
                 *c_block("const struct policy_lapse policy_lapses[] =", lapses(guards, columns, operations))])
