"""Sites that a release has left in one special state, in an archive of its folder in tests/released.

An archive has the keys and certificates of a place, a folder for each site, and known.json. If the sites shared a log, it
also has log.sql. The release ran with the pack faceplugin and a clock that was ten years behind, and its certificates last
a century. So a test that would fail in later years fails today.
"""
from __future__ import annotations

import json
import os
import random
import shutil
import tarfile
import time
from typing import Any
from unittest import mock

from daemons import Site
from drawn import Seal
from harness import FACEPLUGIN, Place, moved_clock
from messages import common
from postgres import PSQL, Postgres, run_there
from releases import released, upgraded
from served import read


class LeftSite(Site):
    """It has the place's clock. If the archive has a site of this name, it has that site's store and audit key."""

    def furnish(self) -> None:
        self.environment = self.place.environment
        if not os.path.exists(self.path("audit.key")):
            self.place.cert("audit", self.path("audit"))
        for file in ("store.key", "policy.yaml"):
            shutil.copy(self.place.path(file), self.dir)


class Left(Place):
    pack = FACEPLUGIN
    postgres: Postgres
    behind = 0  # the seconds by which the test's clock is behind the real one

    def unpack(self, release: str, name: str) -> dict[str, Any]:
        """Replaces the place's keys, and returns known.json. Its sites then run a minute after the release stopped."""
        shutil.rmtree(self.path("pki"))
        with tarfile.open(released(release, name + ".tar.xz")) as tar:
            tar.extractall(self.dir)
        self.write("policy.yaml", upgraded(release, read(self.path("policy.yaml")).decode()))
        known: dict[str, Any] = json.loads(read(self.path("known.json")))
        self.behind = int(time.time()) - known["made"] - 60
        self.enterContext(mock.patch("persons.time", mock.Mock(time=self.now)))  # A desk names times in its requests.
        self.environment = moved_clock(self.offset(0))
        return known

    def now(self) -> float:
        return time.time() - self.behind

    def offset(self, days: int) -> str:
        """Returns the value of FAKETIME for a clock that is so many days ahead of the test's."""
        return "%+ds" % (days * 86400 - self.behind)

    def face(self) -> common.Probe:
        """Returns a stranger's template of faceplugin, whichever pack the other tests use."""
        return Seal(self.path("store.key"), FACEPLUGIN).probe([random.gauss(0, 1) for _ in range(512)])

    def load_log(self, owner: str = "postgres") -> None:
        """PostgreSQL keeps the real time, so the times that it has stored are moved to a minute ago."""
        done = run_there(PSQL, "-qX", "-v", "ON_ERROR_STOP=1", self.postgres.conninfo(), "-c", "SET ROLE " + owner,
                         "-c", "CREATE ROLE biomatch_node NOLOGIN", "-f", self.path("log.sql"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.postgres.ask("UPDATE biomatch.meta SET dated_since = now() - interval '1 min';"
                          "UPDATE biomatch.node SET seen = now() - interval '1 min', fresh = now() - interval '1 min'")
