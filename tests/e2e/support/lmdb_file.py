"""Finds and damages the pages of a store that nobody writes, without the code of the daemon."""
import os
import re
import struct
from collections.abc import Iterator

from dumps import records, unseal
from served import read

BRANCH, LEAF, RUN = 1, 2, 4


class LmdbFile:
    def __init__(self, path: str) -> None:
        self.path, self.data = path, read(path)
        self.size = struct.unpack_from("<I", self.data, 40)[0]
        self.newer_meta = int(self.number(self.size + 144) > self.number(144))
        self.roots = {name: self.number(self.newer_meta * self.size + at) for name, at in (("free", 80), ("main", 128))}
        self.roots.update({self.data[key:value].decode(): self.number(value + 40) for key, value, _, _ in self.nodes(self.roots["main"])})

    def number(self, at: int) -> int:
        return struct.unpack_from("<q", self.data, at)[0]

    def rows(self) -> dict[str, int]:
        return {self.data[key:value].decode(): self.number(value + 32) for key, value, _, _ in self.nodes(self.roots["main"])}

    def nodes(self, page: int) -> Iterator[tuple[int, int, int, int]]:
        """Yields the offsets of key and value, the length or child, and the flags."""
        at = page * self.size
        for offset in struct.unpack_from("<%dH" % (struct.unpack_from("<H", self.data, at + 12)[0] // 2 - 8), self.data, at + 16):
            length, flags, key_len = struct.unpack_from("<IHH", self.data, at + offset)
            yield at + offset + 8, at + offset + 8 + key_len, length, flags

    def below(self, page: int) -> Iterator[tuple[int, int]]:
        kind = self.data[page * self.size + 10]
        yield page, kind
        for _, value, child, flags in self.nodes(page):
            if kind == BRANCH:
                yield from self.below(child)
            elif flags == 1:
                yield self.number(value), RUN

    def pages(self, table: str, kind: int) -> list[int]:
        return [page for page, found in self.below(self.roots[table]) if found == kind] if self.roots[table] >= 0 else []

    def middle(self, table: str, kind: int) -> int:
        pages = self.pages(table, kind)
        return pages[len(pages) // 2]

    def write(self, at: int, data: bytes) -> None:
        with open(self.path, "r+b") as file:
            os.pwrite(file.fileno(), data, at)

    def zero(self, page: int) -> None:
        self.write(page * self.size, bytes(self.size))

    def make_unreadable(self, page: int, pages: int = 1) -> None:
        """Affects the programs that have preloaded unreadable.so, also running ones."""
        with open(self.path + ".new", "w") as file:
            file.write("%d %d" % (page * self.size, pages * self.size))
        os.rename(file.name, self.path + ".unreadable")

    def flip(self, page: int, bit: int) -> None:
        at = page * self.size + bit // 8
        self.write(at, bytes([self.data[at] ^ 1 << bit % 8]))


def contents(dump: str, key: str) -> dict[str, set[tuple]]:
    """Returns what a dump holds, under the words by which a salvage counts what is missing."""
    found: dict[str, set[tuple]] = {name: set() for name in ("subjects", "encounters", "pictures", "holds", "items")}
    gallery = subject = ""
    for _, record in records(unseal(read(dump), read(key))):
        gallery, subject = record.gallery.name or gallery, record.subject.subject_id or subject
        found["items"] |= {(gallery, one.SerializeToString()) for one in (*record.items, *record.optional_items)}
        found["encounters"] |= {(gallery, subject, one.SerializeToString()) for one in record.subject.encounters}
        found["holds"] |= {(gallery, subject, one.matter) for one in record.subject.holds}
        if record.HasField("subject"):
            found["subjects"].add((gallery, subject))
        if record.HasField("image"):
            found["pictures"].add((gallery, subject, record.image.SerializeToString()))
    return found


def check_salvage(whole: dict[str, set[tuple]], saved: dict[str, set[tuple]], said: str) -> dict[str, int]:
    """A salvage invents nothing, and says what it lacks. Returns how much is missing of each kind."""
    missing = {name: len(whole[name] - saved[name]) for name in whole}
    for name in "subjects", "encounters", "pictures":
        told = re.search(r"^missing:.* (\d+) " + name, said, re.M)
        assert saved[name] <= whole[name], "other " + name
        assert missing[name] == int(told[1] if told else 0) or "last writes" in said, (missing, said)
    assert not missing["holds"] or "legal holds" in said, said
    assert "findings" in said or not any(re.search(b"case(-decided)?/|referral/", one) for _, one in whole["items"] - saved["items"]), said
    return {name: n for name, n in missing.items() if n}
