"""What the generators share: reading a source, and writing C, manual pages and comments."""
import json
import pathlib
import re
import textwrap
from collections.abc import Iterable
from typing import Any

import yaml

Row = dict[str, Any]


class SourceError(Exception):
    """A source has a mistake, which the message names."""


class Loader(yaml.CBaseLoader):
    """Keeps every scalar as text, and refuses a key that a mapping has twice."""

    def construct_mapping(self, node: yaml.MappingNode, deep: bool = False) -> Any:
        keys = [key.value for key, _ in node.value]
        for key, _ in node.value:
            if keys.count(key.value) > 1:
                raise SourceError(f"{key.start_mark.name}:{key.start_mark.line + 1}: {key.value} is defined twice")
        return super().construct_mapping(node, deep)


def load(path: str) -> Row:
    with open(path, encoding="utf-8") as file:
        return yaml.load(file, Loader)


def check(source: str, rows: Row, required: str, optional: str) -> None:
    """Every row has the required keys, and no others but the optional ones."""
    for name, row in rows.items():
        if missing := set(required.split()) - set(row):
            raise SourceError(f"{source}: {name} needs {', '.join(sorted(missing))}")
        if unknown := set(row) - set(f"{required} {optional}".split()):
            raise SourceError(f"{source}: {name} cannot have {', '.join(sorted(unknown))}")


def listed(value: str | list[str]) -> list[str]:
    return [value] if isinstance(value, str) else value


def seconds(time: str) -> int:
    """Of a time like "15m"."""
    if not re.fullmatch(r"\d+[smhd]", time):
        raise SourceError(f"{time} is not a time, as in 30s, 15m, 2h or 7d")
    return int(time[:-1]) * {"s": 1, "m": 60, "h": 3600, "d": 86400}[time[-1]]


def series(words: Iterable[str], conjunction: str) -> str:
    """As in "a, b or c"."""
    *first, last = words
    return f"{', '.join(first)} {conjunction} {last}" if first else last


def wrap(text: str, first: str = "", further: str | None = None, width: int = 120) -> list[str]:
    return textwrap.wrap(text, width, initial_indent=first, subsequent_indent=first if further is None else further,
                         break_long_words=False, break_on_hyphens=False)


def notice(source: str) -> str:
    return f"Generated from {source} by `make generated`. Do not edit."


def c_text(text: str | None) -> str:
    return "NULL" if text is None else json.dumps(text)


def c_texts(texts: Iterable[str | None]) -> str:
    return "{" + (", ".join(map(c_text, texts)) or "NULL") + "}"


def c_struct(fields: Row) -> str:
    return "{" + ", ".join(f".{name} = {value}" for name, value in fields.items()) + "}"


def c_block(head: str, rows: Iterable[str]) -> list[str]:
    """An initialiser or an enum."""
    return ["", head + " {", *(f"\t{row}," for row in rows), "};"]


def roff(text: str) -> list[str]:
    """A paragraph, each sentence on a new line; `code` is bold."""
    text = re.sub(r"`([^`]*)`", lambda code: r"\fB" + code[1].replace("-", r"\-") + r"\fR", text.replace("\\", r"\e"))
    lines = [line for sentence in re.split(r"(?<=[.?]) (?=[A-Z\\])", text) for line in wrap(sentence, width=78)]
    return [r"\&" + line if line[0] in ".'" else line for line in lines]


class Files(dict[str, str]):
    """What the generated files should contain, by path."""

    def __missing__(self, path: str) -> str:
        return pathlib.Path(path).read_text(encoding="utf-8")

    def put(self, path: str, lines: Iterable[str]) -> None:
        self[path] = "".join(line + "\n" for line in lines)

    def put_c(self, path: str, source: str, lines: Iterable[str]) -> None:
        if path.endswith(".h"):
            guard = re.sub(r"\W", "_", path.removeprefix("src/")).upper()
            lines = ["#ifndef " + guard, "#define " + guard, *lines, "", "#endif"]
        self.put(path, [f"/* {notice(source)} */", "/* clang-format off */", *lines])

    def put_between(self, path: str, start: str, end: str, lines: Iterable[str]) -> None:
        """Replaces what is between the lines that two patterns match."""
        text = self[path]
        part = re.search(f"^{start}\n(.*?)^{end}", text, re.M | re.S)
        if not part:
            raise SourceError(f"{path} needs a line {start}, and after it {end}")
        self[path] = text[:part.start(1)] + "".join(line + "\n" for line in lines) + text[part.end(1):]

    def put_section(self, page: str, heading: str, source: str, lines: Iterable[str]) -> None:
        """Replaces a section of a manual page."""
        self.put_between("docs/man/" + page, r"\.S[Hh] " + heading, r"\.S[Hh] ", [r'.\" ' + notice(source), *lines])
