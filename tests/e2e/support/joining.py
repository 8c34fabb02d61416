"""Nodes that join a cluster with a long history, for join_test.py and bench/join."""
import ctypes
import hashlib
import os
import subprocess

from daemons import Site
from halls import Halls
from messages import audit

MDB_LAST = 6


class Value(ctypes.Structure):
    _fields_ = [("size", ctypes.c_size_t), ("data", ctypes.c_void_p)]


def lengthen_audit(site: Site, count: int) -> None:
    """Appends drawn crossings to the audit log of a stopped daemon."""
    lmdb, ref = ctypes.CDLL("liblmdb.so.0"), ctypes.byref
    env, txn, cursor, table, key, value = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_uint(), Value(), Value()
    assert not (lmdb.mdb_env_create(ref(env)) or lmdb.mdb_env_set_maxdbs(env, 2) or lmdb.mdb_env_open(env, site.path("store").encode(), 0, 0o600)
                or lmdb.mdb_txn_begin(env, None, 0, ref(txn)))
    ends = []
    for name in b"front_audit", b"audit":
        assert not (lmdb.mdb_dbi_open(txn, name, 0, ref(table)) or lmdb.mdb_cursor_open(txn, table, ref(cursor)))
        if not lmdb.mdb_cursor_get(cursor, ref(key), ref(value), MDB_LAST):
            ends.append(ctypes.string_at(value.data, value.size))
    packed = max(ends, key=lambda end: int(audit.AuditEntry.FromString(end).sequence))
    last = audit.AuditEntry.FromString(packed)
    entry = audit.AuditEntry(time=last.time, endpoint="biomatch://example/hall-4/echannel-departure/1", purpose="border-departure",
                             operation="biomatch.v1.MatchingService/Verify", outcome="MATCH", salt=os.urandom(16))
    for number in range(last.sequence + 1, last.sequence + 1 + count):
        entry.sequence, entry.previous, entry.subject = number, hashlib.sha256(packed).digest(), os.urandom(32)
        name, packed = number.to_bytes(8, "big"), entry.SerializeToString()
        key, value = (Value(len(data), ctypes.cast(ctypes.c_char_p(data), ctypes.c_void_p)) for data in (name, packed))
        assert not lmdb.mdb_put(txn, table, ref(key), ref(value), 0)
    assert not lmdb.mdb_txn_commit(txn)
    lmdb.mdb_env_close(env)


class Joining(Halls):
    policy = Halls.policy.replace("read_policy,", "read_policy, backup,")

    def try_join(self, site: Site, source: Site, who: str = "admin") -> subprocess.CompletedProcess[str]:
        done: subprocess.CompletedProcess[str] = site.biomatchd(
            "--join=localhost:%d" % source.port, "--cert=" + self.path("pki/%s.pem" % who), "--key=" + self.path("pki/%s.key" % who))
        return done

    def join(self, site: Site, source: Site) -> str:
        """Returns the progress."""
        done = self.try_join(site, source)
        self.assertEqual(done.returncode, 0, done)
        return done.stderr

    def arrive(self, site: Site) -> None:
        self.call(site, "Enrol", subject_id=os.urandom(8).hex(), reference=self.seal.probe(self.crowd.people(1)[0]))

    def lengthen(self, site: Site, count: int) -> None:
        """The second write follows all these entries into PostgreSQL."""
        self.arrive(site)
        site.stop()
        lengthen_audit(site, count)
        self.arrive(*self.serve(site))
