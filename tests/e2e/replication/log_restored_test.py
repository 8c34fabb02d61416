#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
# Pack: faceplugin
"""PostgreSQL refuses the nodes, and returns from a backup. Gates stay open, and no second history begins."""
from __future__ import annotations

import concurrent.futures
import contextlib
import re
import shutil
import signal
import threading
import unittest
import uuid
from collections.abc import Iterator
from pathlib import Path

import grpc

import support  # noqa: F401
from daemons import Site
from harness import ROOT, WAIT, digests, wait_for
from messages import common, matching
from postgres import run_there
from replicas import repeat
from served import MATCHING, Client
from upkept import FIRST_SCHEMA, SCHEMA, Upkept, doctor

PAGE = Path(ROOT, "docs/runbook.md").read_text(encoding="utf-8")
WAY_BACK = PAGE[PAGE.index("## If PostgreSQL went back"):PAGE.index("### Two histories")]
UNAVAILABLE = grpc.StatusCode.UNAVAILABLE


class RestoredTest(Upkept):
    def begin(self, n: int, schema: str = SCHEMA) -> list[Site]:
        self.psql(schema + "CREATE ROLE daemon LOGIN IN ROLE biomatch_node;")
        conninfo = self.postgres.conninfo().replace("user=postgres", "user=daemon")
        nodes = [Site(self, "hall-%d" % (i + 1)).share(conninfo=conninfo, patience="2s", keep="1s") for i in range(n)]
        self.ada = self.face()
        self.change(self.serve(*nodes)[0], "CreateGallery", name="people")
        self.change(nodes[0], "Enrol", subject_id="ada", reference=self.ada)
        return nodes

    def change(self, site: Site, rpc: str, **fields: object) -> None:
        request_id = uuid.uuid4().hex
        repeat(lambda: self.call(site, rpc, request_id=request_id, **fields))

    def enrol(self, site: Site, subject: str) -> None:
        self.change(site, "Enrol", subject_id=subject, reference=self.face())

    def outrun(self, site: Site) -> None:
        """Makes more changes than a store keeps."""
        def arrive(i: int, face: object) -> None:
            repeat(lambda: self.call(site, "Enrol", request_id=str(i), subject_id="visitor-%d" % i, reference=face))
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            list(pool.map(arrive, range(280), map(self.seal.probe, self.crowd.people(280))))
        self.enrol(site, "last")

    def cross(self, *sites: Site) -> None:
        for site in sites:
            answer = repeat(lambda: self.call(site, "Verify", subject_id="ada", probe=self.ada))
            self.assertEqual(answer.decision, common.DECISION_MATCH)

    def dump(self) -> str:
        done = run_there("pg_dump", "--schema=biomatch", self.postgres.conninfo())
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def lock_out(self) -> None:
        self.psql("ALTER ROLE daemon NOLOGIN")
        wait_for(lambda: not self.psql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'daemon'"), "no session")

    def restore(self, backup: str) -> None:
        self.lock_out()
        self.psql("BEGIN; DROP SCHEMA biomatch CASCADE;\n" + backup + "ALTER ROLE daemon LOGIN; COMMIT;")

    def await_log(self, text: str, *sites: Site) -> None:
        for site in sites:
            wait_for(lambda: text in site.daemon.log(), site.name + " to log " + text)

    def assert_no_write(self, site: Site) -> None:
        self.position = 0
        self.refused(UNAVAILABLE, "LOG_UNAVAILABLE", "", self.call, site, "Enrol", subject_id="refused", reference=self.face())

    def follow_the_manual(self, site: Site) -> None:
        for program, words in re.findall(r"(?m)^ +sudo (\w+) (.+)", WAY_BACK):
            if program == "systemctl":
                {"stop": Site.stop, "start": self.serve}[words.split()[0]](site)
            elif re.search("-- Step|TRUNCATE", printed := site.offline(*words.split())):
                self.psql(printed)

    @contextlib.contextmanager
    def gate(self, site: Site) -> Iterator[None]:
        """A gate calls all the time, and repeats no call."""
        verify, done = Client(self, site.port, "third").method(MATCHING + "Verify", matching.VerifyResponse), threading.Event()
        request = matching.VerifyRequest(purpose="office", gallery="people", subject_id="ada", probe=self.ada)

        def calls() -> set[int]:
            return {verify(request, timeout=WAIT).decision for _ in iter(lambda: done.wait(0.1), True)}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            decisions = pool.submit(calls)
            try:
                yield
            finally:
                done.set()
            self.assertEqual(decisions.result(), {common.DECISION_MATCH})

    def retire(self, site: Site, at: Site) -> None:
        site.stop()
        done = at.ask("node", "retire", site.name)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_the_way_back_keeps_gates_open_and_the_evidence(self) -> None:
        a, b, early, late = self.begin(4)
        self.cross(early, late)
        self.retire(early, a)
        position = self.back_up(a, b, late)
        self.confirm(a)
        self.await_cut(position)
        self.enrol(a, "erased")
        erased = "SELECT 1 FROM biomatch.entry WHERE sequence <= %d" % self.position
        backup = self.dump()

        self.cross(late)
        self.retire(late, a)
        self.change(a, "DeleteSubject", subject_id="erased")
        self.outrun(a)
        self.age_key()
        self.await_key(2, a, b)
        self.cross(a, b)
        self.assertEqual(len(self.query(b, operations=["retirement"])), 2)
        with self.gate(b):
            self.restore(backup)
            self.await_log("log_went_back", a, b)
            self.assertRegex(b.daemon.page("/status")[1], r"the log ends at change \d+, and node hall-[12] has \d+")
            wait_for(lambda: "BiomatchLogDiverged" in b.daemon.page("/status")[1], "the alert")
            self.assertEqual((b.last_resort(), b.ask("outage", "extend", "12").returncode), ("CUT_OFF", 0))
            self.assert_no_write(b)
            a.stop()
            refusal = a.biomatchd("--log-seed")
            self.assertIn("empty it first", refusal.stderr)
            self.assertIn("TRUNCATE", refusal.stdout)
            self.cross(*self.serve(a))
            self.follow_the_manual(a)
            self.enrol(b, "afterwards")
        self.assertIn("the log has changed", self.postgres.psql(refusal.stdout, "primary").stderr)
        self.assertEqual((self.psql(erased), b.daemon.metrics()["biomatch_log_diverged"]), ("", 0))
        self.assertEqual(len(set(digests(a, b)[1])), 1)
        self.assertIn("hall-3", self.psql("SELECT name FROM biomatch.node JOIN biomatch.audit USING (node) WHERE version = 'retired'"))
        self.retire(late, a)
        nodes = [node[:6] for node in self.whole(b, "QueryAudit", operations=["Verify"]).nodes]
        self.assertEqual([nodes.count(site.name) for site in (a, early, late)], [2, 1, 2])

    def test_a_lagging_node_waits_also_before_the_steps_of_the_schema(self) -> None:
        a, b = self.begin(2, FIRST_SCHEMA)
        self.cross(b)
        b.stop()
        backup = self.dump()
        self.psql(SCHEMA[len(FIRST_SCHEMA):])
        self.enrol(a, "lost")
        self.lock_out()
        reasons = 'port 6401: FATAL: role "daemon" is not permitted to log in; .* port 6402: '
        self.await_log("is not permitted to log in", a)
        wait_for(lambda: re.search(reasons, doctor(a)), "each server's reason")
        self.restore(backup)
        self.await_log("log_went_back", a)
        a.stop()
        self.await_log("and node hall-1 has", *self.serve(b))
        with self.gate(b):
            self.assert_no_write(b)
            self.assertEqual((b.last_resort(), b.daemon.metrics()["biomatch_log_diverged"]), ("CUT_OFF", 0))
            self.follow_the_manual(a)
            self.change(b, "DeleteSubject", subject_id="lost")
        self.assertNotIn("log_trouble", b.daemon.page("/status")[1])
        self.assertEqual(int(self.psql("TABLE biomatch.step")), SCHEMA.count("\n-- Step "))

        # If the node that is ahead is lost for good, its retirement frees the others.
        a.stop()
        self.psql("UPDATE biomatch.node SET applied = 1000 WHERE name = 'hall-1'")
        self.assert_no_write(b)
        # That also holds at a node that has never copied its audit log, and cannot do so now.
        b.stop()
        for copy in Path(b.path("store")).glob("hall-1.node"):
            shutil.rmtree(copy)
        self.serve(b)
        self.assertIn("cannot list all nodes now", b.ask("node", "retire", "hall-7").stderr)
        self.retire(a, b)
        self.enrol(b, "alone")

    def test_lost_audit_rows_and_a_lost_dated_key(self) -> None:
        a, b = self.begin(2)
        a.daemon.wait_until_idle()
        backup = self.dump()
        self.psql("ALTER FUNCTION biomatch.forget RENAME TO away")
        self.cross(a, a)
        first = "SELECT min(sequence) FROM biomatch.audit WHERE node = 1"
        Path(self.path("archive")).mkdir()
        wait_for(lambda: not a.ask("audit", "archive", self.path("archive"), "--public-key=" + a.path("audit.pem")).returncode, "an archive")
        wait_for(lambda: int(self.psql(first)) > 4, "the pruning, although `forget` fails")
        self.age_key()
        self.await_key(2, a, b)
        wait_for(lambda: not self.query(b, operations=["Verify"]), "a pruned copy")
        self.restore(backup)
        self.await_log("a dated key that this node has forgotten", a)
        self.cross(a)
        self.follow_the_manual(a)
        self.enrol(a, "afterwards")
        wait_for(lambda: int(self.psql(first)) > 4, "the archived entries to leave again")
        self.assertEqual((len(self.query(b, operations=["Verify"])), b.daemon.events("audit_copy_remade")), (1, 0))

    def test_a_second_history_stops_the_node_that_is_far_ahead(self) -> None:
        a, = self.begin(1)
        backup = self.dump()
        self.outrun(a)
        self.restore(backup)
        self.await_log("log_went_back", a)
        # Another node writes while the report is hidden, as it could before the report came.
        a.daemon.process.send_signal(signal.SIGSTOP)
        self.addCleanup(a.daemon.process.send_signal, signal.SIGCONT)
        self.lock_out()
        reported = int(self.psql("SELECT applied FROM biomatch.node"))
        self.psql("UPDATE biomatch.node SET applied = 0; ALTER ROLE daemon LOGIN")
        self.position = 0
        self.enrol(*self.serve(Site(self, "other").share()), "other")
        self.psql("UPDATE biomatch.node SET applied = %d WHERE name = '%s'" % (reported, a.name))
        a.daemon.process.send_signal(signal.SIGCONT)
        wait_for(lambda: "LOG_DIVERGED" in a.daemon.page("/readyz")[1], "the node to stop")
        self.refused(UNAVAILABLE, "LOG_DIVERGED", "", self.call, a, "Verify", subject_id="ada", probe=self.ada)
        self.assertEqual(self.psql("SELECT name FROM biomatch.node, biomatch.head WHERE applied > sequence"), "")
        a.stop()
        self.assertRaisesRegex(AssertionError, "keep this store", a.start)


if __name__ == "__main__":
    unittest.main(verbosity=2)
