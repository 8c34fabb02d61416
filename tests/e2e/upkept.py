"""Nodes whose shared log is kept up, for the tests of its schema, its dated key and its cut."""
import os
import subprocess
from pathlib import Path

from halls import Halls
from harness import BUILD, ROOT, own_port, run, wait_for

SCHEMA = Path(ROOT, "config/postgresql/sharedlog.sql").read_text(encoding="utf-8")
FIRST_SCHEMA = SCHEMA[:SCHEMA.index("\n-- Step 1:")]


def doctor(site):
    return " ".join(run(BUILD + "/biomatch", "doctor", "--config", site.path("biomatchd.yaml")).stdout.split())


class Upkept(Halls):
    def configuration(self, more=""):
        """The doctor needs a fixed port."""
        return super().configuration(more).replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % own_port(self))

    def psql(self, script, database="postgres"):
        done = subprocess.run(["psql", "-qXAt", "-v", "ON_ERROR_STOP=1", self.postgres.conninfo(database)], input=script,
                              capture_output=True, text=True, env={**os.environ, "LD_PRELOAD": ""}, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def face(self):
        return self.seal.probe(self.crowd.people(1)[0])

    def enrol(self, site, subject):
        self.call(site, "Enrol", subject_id=subject, reference=self.face())

    def age_key(self):
        self.postgres.ask("UPDATE biomatch.meta SET dated_since = now() - interval '23 days'")

    def await_key(self, number, *sites):
        for site in sites:
            wait_for(lambda: Path(site.path("dated.key")).read_bytes()[:-32] == number.to_bytes(8, "big"), site.name + " to forget a key")
