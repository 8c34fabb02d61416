#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""No node before the previous release runs beside this build, whichever comes first. A stopped one blocks nothing.

The old nodes are played: by the calls of join_node and beat that every release makes."""
from __future__ import annotations

import contextlib
import re
import threading
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import support  # noqa: F401
from daemons import Site
from harness import ROOT, wait_for
from upkept import SCHEMA, Upkept

OLD = "1.6.0+git20260101.120000.1234567"
OLDEST_PEER = re.findall('VERSION_OLDEST_PEER "(.*)"', Path(ROOT, "src/base/version.h").read_text(encoding="utf-8"))[0]
JOIN = "SELECT biomatch.join_node('%s', '%s', 2)"
BEAT = "DO $$ BEGIN PERFORM biomatch.beat(node, 0, 0, true, 0) FROM biomatch.node WHERE name = '%s'; END $$"
END_SESSIONS = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'new'"


def refusal(name: str, version: str) -> str:
    own = Path(ROOT, "VERSION").read_text(encoding="utf-8").strip()
    return re.escape("node %s runs %s, but %s" % (name, version, own)) + r"\S*" + re.escape(
        " needs %s or later beside it; stop that daemon and upgrade it (docs/install.md#upgrade)" % OLDEST_PEER)


class OldNodesTest(Upkept):
    def begin(self) -> Site:
        """The log has the schema of the previous release."""
        self.psql(SCHEMA[:SCHEMA.index("\n-- Step 5:")])
        return Site(self, "new").share(conninfo=self.postgres.conninfo() + " application_name=new")

    @contextlib.contextmanager
    def running(self, name: str, version: str) -> Iterator[None]:
        """The node ends without a last word, as if it was killed."""
        done = threading.Event()

        def beat() -> None:
            with self.postgres.session() as send:
                while not done.wait(0.1):
                    send(BEAT % name)
        self.psql(JOIN % (name, version))
        with ThreadPoolExecutor() as pool:
            beating = pool.submit(beat)
            try:
                wait_for(lambda: self.postgres.ask("SELECT ready FROM biomatch.node WHERE name = '%s'" % name) == "t", "a commit")
                yield
            finally:
                done.set()
            beating.result()

    def test_only_a_running_old_node_keeps_a_new_one_out(self) -> None:
        new = self.begin()
        self.psql(JOIN % ("gone", "retired"))
        for name, version in ("old", OLD), ("new", "0.2.0"):
            with self.running(name, version):
                self.assertRaisesRegex(AssertionError, refusal(name, version), new.start)
                self.assertRegex(new.biomatchd("--log-seed").stderr, refusal(name, version))
        self.assertEqual(self.postgres.ask("SELECT version FROM biomatch.node WHERE name = 'new'"), "0.2.0")
        # The session of a lost machine keeps its lock.
        with self.running("previous", OLDEST_PEER), self.postgres.session() as send:
            send("DO $$ BEGIN PERFORM pg_advisory_lock_shared(hashtext('biomatch'), hashtext('old')); END $$; " + BEAT % "old")
            self.call(self.serve(new)[0], "CreateGallery", name="people")
        self.assertEqual(new.daemon.events("node_too_old") + new.daemon.events("log_lost"), 0)

    def test_a_node_that_started_without_the_log_waits_for_the_old_one_to_stop(self) -> None:
        self.psql("CREATE ROLE daemon")
        new = self.begin().share(conninfo=self.postgres.conninfo().replace("user=postgres", "user=daemon"))
        new.start()
        with self.running("old", OLD):
            self.psql("GRANT biomatch_node TO daemon; ALTER ROLE daemon LOGIN")
            wait_for(lambda: re.search(refusal("old", OLD), new.daemon.log()), "the refusal")
            self.assertFalse(new.ready())
        wait_for(new.ready, "the node to join")

    def test_an_old_node_that_comes_later(self) -> None:
        new = self.begin()
        self.call(self.serve(new)[0], "CreateGallery", name="people")
        with self.running("old", OLD):
            wait_for(lambda: re.search("node_too_old.*" + refusal("old", OLD), new.daemon.log()), "the report")
            self.psql(END_SESSIONS)
            wait_for(lambda: new.daemon.events("log_connected") > 1, "the next connection")
            self.enrol(new, "ada")
        self.assertIn("now has step 5", new.offline("--log-upgrade"))
        for name, version in ("old", OLD), ("other", "0.2.0"), ("new", "1.0.0"):
            self.assertRegex(self.postgres.psql(JOIN % (name, version), "primary").stderr, refusal(name, version))
        for version in OLDEST_PEER + "+git20260101.120000.1234567", "2.10.0", "10.0.0", "retired":
            self.psql(JOIN % ("old", version))
        self.enrol(new, "bea")
        # The step alone refuses nobody, so it may be applied while old nodes run.
        new.stop()
        self.psql(JOIN % ("new", OLDEST_PEER))
        self.psql(JOIN % ("other", OLD))
        self.assertIn("but 2.0.0 needs 1.6.0 or later", self.postgres.psql(JOIN % ("other", "1.5.0"), "primary").stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
