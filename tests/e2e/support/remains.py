"""Opens all that the keys can open in a store and in a shared log, without the code of the daemon."""
import collections
import contextlib
import functools
import re
import struct

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from harness import ROOT
from lmdb_file import LEAF, LmdbFile
from released_records import KINDS, find, records_of
from served import read

REPLY, CHANGE, ITEM = 1, 5, 7  # enum keys_use
HEAD, OWNER, STUB_MARK = 440, 36, struct.pack("<Q", 0xff00c1a5fe00c05a)
TABLES, CHANGES = ([line.split()[2].split("_", 1)[1].lower() for line in records_of(ROOT) if line.startswith(word)] for word in ("table", "change"))
# docs/data.md says that these items belong to no person.
IMPERSONAL = tuple(name.encode() for name in find(ROOT, KINDS, r'ITEM\("[^"]*", "([^"]*)"[^,]*, [^,]+, [^,]+, (?:NOBODY|GALLERY),')) + (b"expected/",)
Change = collections.namedtuple("Change", "kind text content")


@functools.cache
def derive(master, use):
    return HKDF(hashes.SHA256(), 32, None, b"biomatch store v1 aead %d" % use).derive(master)


def unseal(key, context, sealed):
    return AESGCM(key).decrypt(sealed[:12], sealed[12:], context)


def read_tables(path):
    """Returns every table of a store that nobody writes, with its front, and with whole values."""
    file, tables = LmdbFile(path), collections.defaultdict(dict)
    for name in file.roots.keys() - {"free", "main"}:
        for key, value, length, flags in (node for page in file.pages(name, LEAF) for node in file.nodes(page)):
            at, is_front = file.number(value) * file.size + 16 if flags == 1 else value, name.startswith("front")
            tables[TABLES[file.data[key]] if is_front else name][file.data[key + is_front:value]] = file.data[at:at + length]
    pieces = tables.pop("pieces", {})
    for table in tables.values():
        for key, value in table.items():
            if value[8:16] == STUB_MARK:
                first, n = struct.unpack_from("<QI", value, 16)
                table[key] = b"".join(pieces.pop(struct.pack(">Q", first + i))[6:] for i in range(n))
    assert not pieces, "pieces of no record"
    return tables


class Remains:
    """`changes` and `items` are taken apart. `texts` has all bytes that were found or opened."""

    def __init__(self, store_key):
        self.masters, self.changes, self.items, self.texts = re.findall(b"(?s).{32}", read(store_key)), [], {}, []

    def open(self, use, context, sealed):
        for master in self.masters:
            with contextlib.suppress(InvalidTag):
                self.texts.append(unseal(derive(master, use), context, sealed))
                return self.texts[-1]
        raise AssertionError("no generation of the store key opens a record")

    def open_change(self, sequence, epoch, time, sealed):
        if body := self.open(CHANGE, struct.pack(">QQq", sequence, epoch, time), sealed):
            kind, _, _, text_len = struct.unpack_from("<4I", body)
            text, rest = body[HEAD:HEAD + text_len], body[HEAD + text_len:]
            self.changes.append(Change(CHANGES[kind], text, rest[4 + OWNER * rest[0]:] if CHANGES[kind] == "item" else rest))

    def of_store(self, folder):
        self.tables = read_tables(folder + "/data.mdb")
        self.texts += [key + value for table in self.tables.values() for key, value in table.items()]
        for key, value in self.tables["changes"].items():
            if not value[94]:
                self.open_change(int.from_bytes(key, "big"), *struct.unpack_from("<Qq", value, 8), value[96:])
        for name, value in self.tables["items"].items():
            self.items[name] = self.open(ITEM, name, value[16 + OWNER * value[12]:])
        for key, value in self.tables["requests"].items():
            if value[48:]:
                self.open(REPLY, key, value[48:])
        return self

    def of_log(self, ask, dated_key=None):
        """Without the first dated key, the rows under it are left out."""
        def rows(name, numbers, table):
            for row in ask("SELECT %s, wrap, sealed, %s FROM biomatch.%s WHERE sealed IS NOT NULL AND length(%s) = 32" % (name, numbers, table, name)).split():
                context, wrap, sealed = (bytes.fromhex(field[2:]) for field in row.split("|")[:3])
                if dated_key or not wrap:
                    yield context, unseal(unseal(read(dated_key), context, wrap), context, sealed) if wrap else sealed, map(int, row.split("|")[3:])
        for _, sealed, place in rows("hash", "sequence, epoch, at_ms", "entry"):
            self.open_change(*place, sealed)
        for request, sealed, _ in rows("request", "at_ms", "request"):
            self.open(REPLY, request, sealed)
        return self

    def kiosk_faces(self):
        return sum(change.text.startswith(b"matched/") and bool(change.content) for change in self.changes)

    def forbidden(self, items):
        """After everybody's erasure, a change may only hold a gallery's settings, two row numbers, or the present content of an item."""
        def is_allowed(kind, text, content):
            if kind == "item":
                return not content or content == items.get(text)
            return kind == "set_id_rule" or (not text and len(content) <= 16)
        return [change[:2] for change in self.changes if not is_allowed(*change)] + [name for name in self.items if not name.startswith(IMPERSONAL)]
