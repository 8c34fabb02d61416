"""Nodes whose shared log is kept up, for the tests of its schema, its dated key and its cut."""
import glob
import os
import shutil
import subprocess
from pathlib import Path

from daemons import Site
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

    def bring_up_cut(self, n, **options):
        nodes = [Site(self, "hall-%d" % (i + 1)).share(keep="1s", **options) for i in range(n)]
        nodes[0].offline("--log-init")
        self.call(self.serve(*nodes)[0], "CreateGallery", name="people")
        return nodes

    def back_up(self, *sites):
        """Each node keeps two nights. Returns a position that all these backups have."""
        position = self.position
        for site in sites:
            self.call(site, "ListGalleries")
            os.makedirs(site.path("backups"), exist_ok=True)
            site.offline("--nightly=" + site.path("backups"), "--nights=2", "--whole-every=7", "--key=" + self.path("recipient.pub"))
        return position

    def copy(self, site):
        """Mirrors the node's backups, and returns the sums of the copy."""
        shutil.rmtree(self.path("vault"), ignore_errors=True)
        return run("sha256sum", *sorted(glob.glob(shutil.copytree(site.path("backups"), self.path("vault")) + "/*"))).stdout

    def confirm(self, site, sums=None, status=0):
        done = subprocess.run([BUILD + "/biomatchd", "--config", site.path("biomatchd.yaml"), "--confirm-copy=" + site.path("backups")],
                              input=self.copy(site) if sums is None else sums, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done)
        return done.stderr

    def base(self):
        return int(self.postgres.ask("SELECT base_sequence FROM biomatch.head"))

    def await_cut(self, position):
        wait_for(lambda: not self.postgres.ask("SELECT 1 FROM biomatch.entry WHERE sequence <= %d LIMIT 1" % position), "the cut")
