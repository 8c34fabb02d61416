#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""A log that daemons of earlier releases shared in PostgreSQL is followed and continued by those of today."""
from __future__ import annotations

import tarfile
import unittest

import support  # noqa: F401
from harness import wait_for
from released_log import Log
from released_store import Upgraded, probe
from releases import having, released


class UpgradedNode(Upgraded, Log):
    def __str__(self) -> str:
        return "those who upgrade from %s keep their shared log" % self.release

    def test_upgradednode(self) -> None:
        with tarfile.open(released(self.release, "log.tar.xz")) as tar:
            tar.extractall(self.dir)
        self.begin()
        self.postgres.ask("CREATE ROLE biomatch_node NOLOGIN")  # roles are the server's, and not in the dump
        self.psql("psql", "-qX", "-v", "ON_ERROR_STOP=1", "-f", self.path("log.sql"), "postgres")
        self.follow()
        # The log comes from a dump of PostgreSQL, so it may lack erasures.
        wait_for(lambda: self.daemon.metrics()["biomatch_replay_awaited"], "the node to notice that")
        self.close_replay(self.daemon)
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
