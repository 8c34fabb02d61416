#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""What happens to the PostgreSQL that daemons share a log in, as the gates and operators of one of them see it."""
from __future__ import annotations

import os
import signal
import unittest

import support  # noqa: F401
from harness import BUILD, ROOT, run, wait_for
from outages import Case, Outages, Table
from postgres import SCRIPT, Postgres, run_there

# A warning with each write, as PostgreSQL gives long before a database must be vacuumed.
WARN = ("CREATE FUNCTION warn() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE WARNING ''this database must be vacuumed''; RETURN NULL; END'",
        "CREATE TRIGGER warn AFTER UPDATE ON biomatch.node EXECUTE FUNCTION warn()")
LOG = """store:
  log: postgresql
  postgresql:
    conninfo: %s
    node: hall-1
    max_age: 8s
    dated_key: dated.key
"""


class Node(Outages):
    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace("store:\n", LOG % self.postgres.conninfo())

    def setUp(self) -> None:
        self.postgres = Postgres(self)
        super().setUp()
        self.cert("key", self.path("dated.key"))
        self.serve()

    def start(self, **options: object) -> object:
        done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--log-init")
        self.assertEqual(done.returncode, 0, done.stderr)
        return super().start(**options)

    def warn(self) -> None:
        for sql in WARN:
            self.postgres.ask(sql)
        self.enrol("warned")

    def silence(self) -> None:
        self.receiver = self.postgres.receiver()
        os.kill(self.receiver, signal.SIGSTOP)

    def age_key(self) -> None:
        """PostgreSQL says how old the key is, and has the clock of its machine."""
        self.postgres.ask("UPDATE biomatch.meta SET dated_since = dated_since - interval '23 days'")
        wait_for(lambda: self.daemon.events("dated_key_forgotten"), "the next key")

    def fill_disk(self) -> None:
        done = run_there(SCRIPT, "fill", self.postgres.dir, "primary")
        self.assertEqual(done.returncode, 0, done.stderr)

    def fail_over(self) -> None:
        """As Patroni does it: the standby takes over, and a new one follows it."""
        self.postgres.kill("primary")
        self.postgres.promote()
        done = run_there(SCRIPT, "replace", self.postgres.dir)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.postgres.start("primary")
        self.postgres.set("synchronous_standby_names", "primary", "standby")
        self.enrol("later")


CASES = (
    Case("Three quarters of `store.postgresql.erase_within` have passed since the dated key began", Node.age_key,
         "", (), "nothing to do: the next key begins", lambda node: None),
    Case("PostgreSQL warns with each write that it must be vacuumed", Node.warn,
         "", (), "`VACUUM`; writes continue until then", lambda node: node.postgres.ask("DROP FUNCTION warn CASCADE")),
    Case("PostgreSQL's standby is silent for longer than `store.postgresql.max_age`", Node.silence,
         "LOG_STALE", ("LOG_STALE", "BiomatchLogBehind"), "a standby that answers", lambda node: os.kill(node.receiver, signal.SIGCONT)),
    Case("PostgreSQL is away for longer than `store.postgresql.max_age`", lambda node: node.postgres.kill("primary"),
         "LOG_STALE", ("LOG_STALE", "BiomatchLogBehind"), "its return", lambda node: node.postgres.start("primary")),
    Case("PostgreSQL's disk is full for longer than `store.postgresql.max_age`", Node.fill_disk,
         "LOG_STALE", ("LOG_STALE", "BiomatchLogBehind"), "room on its disk, and a start of PostgreSQL",
         lambda node: node.postgres.start("primary")),
    Case("PostgreSQL fails over, and gets a new standby", Node.fail_over, "", (), "nothing to do", lambda node: None),
)


class LogTest(Node):
    def test_postgresql(self) -> None:
        self.play_all(Table("outages of the log", CASES))


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
