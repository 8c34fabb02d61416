#!/usr/bin/python3 -B
# Needs: postgres, release
"""A log that daemons of earlier releases shared in PostgreSQL is followed and continued by those of today."""
from __future__ import annotations

import os
import tarfile
import unittest

from harness import run, wait_for
from postgres import PORTS, Postgres
from released_store import ReleasedPlace, Upgraded, probe
from releases import having, released

FILES = ("store.key", "dated.key", "log.sql")


class Node(ReleasedPlace):
    """A daemon with an empty store, and a PostgreSQL."""

    postgres: Postgres

    def configuration(self, more: str = "") -> str:
        if not hasattr(self, "postgres"):
            return super().configuration(more)
        options = {"conninfo": self.postgres.conninfo(), "node": "hall-1", "patience": "1m", "max_age": "1h", "dated_key": "dated.key"}
        lines = ["  log: postgresql", "  postgresql:", *("    %s: %s" % option for option in options.items())]
        return super().configuration(more).replace("store:\n", "store:\n" + "\n".join(lines) + "\n", 1)

    def begin(self) -> None:
        """From here on it shares the log; certificates are valid now, too, so time is what it is."""
        self.environment = {}
        self.empty_store()
        self.postgres = Postgres(self)
        self.write("biomatchd.yaml", self.configuration())

    def follow(self) -> None:
        self.serve()
        wait_for(lambda: self.daemon.page("/readyz")[0] == 200, "the node to have all that the log has")

    def psql(self, program: str, *options: str) -> str:
        done = run(program, "-h", self.postgres.dir, "-p", str(PORTS["primary"]), "-U", "postgres", *options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return str(done.stdout)

    def enrol(self, subject: str) -> None:
        self.call("Enrolment", "Enrol", purpose="gate", request_id=subject, gallery="shared", subject_id=subject,
                  reference=probe(subject + "/01.jpg"))

    def leave(self, archive: str) -> None:
        with open(self.path("dated.key"), "wb", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            file.write(os.urandom(32))
        self.begin()
        self.offline("--log-init")
        self.follow()
        self.call("Admin", "CreateGallery", "admin", purpose="office", request_id="shared", name="shared")
        for subject in ("ada", "bea"):
            self.enrol(subject)
        self.call("Enrolment", "DeleteSubject", purpose="gate", request_id="gone", gallery="shared", subject_id="bea")
        self.end()
        self.write("log.sql", self.psql("pg_dump", "postgres"))
        with tarfile.open(archive, "w:xz") as tar:
            for name in FILES:
                tar.add(self.path(name), name)


class UpgradedNode(Upgraded, Node):
    def __str__(self) -> str:
        return "those who upgrade from %s keep their shared log" % self.release

    def test_upgradednode(self) -> None:
        with tarfile.open(released(self.release, "log.tar.xz")) as tar:
            tar.extractall(self.dir)
        self.begin()
        self.postgres.ask("CREATE ROLE biomatch_node NOLOGIN")  # roles are the server's, and not in the dump
        self.psql("psql", "-qX", "-v", "ON_ERROR_STOP=1", "-f", self.path("log.sql"), "postgres")
        self.follow()
        self.enrol("elsa")
        found = {subject: self.call("Matching", "Verify", purpose="gate", gallery="shared", subject_id=subject,
                                    probe=probe(picture)).get("decision")
                 for subject, picture in (("ada", "ada/02.jpg"), ("bea", "bea/01.jpg"), ("elsa", "elsa/01.jpg"))}
        self.assertEqual(found, {"ada": "DECISION_MATCH", "bea": "DECISION_REFER", "elsa": "DECISION_MATCH"})
        self.end()


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite(UpgradedNode(release) for release in having("log.tar.xz"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
