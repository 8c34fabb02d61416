"""How a release leaves a shared log, for released_log_test.py."""
from __future__ import annotations

import tarfile

from daemons import shared_log
from harness import run, wait_for
from postgres import PORTS, Postgres
from released_store import ReleasedPlace, probe

FILES = ("store.key", "dated.key", "log.sql")


class Log(ReleasedPlace):
    """A daemon with an empty store, and a PostgreSQL."""

    postgres: Postgres

    def configuration(self, more: str = "") -> str:
        if not hasattr(self, "postgres"):
            return super().configuration(more)
        return super().configuration(more).replace("store:\n", "store:\n" + shared_log(self.postgres, "hall-1"), 1)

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
        self.cert("key", self.path("dated.key"))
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
