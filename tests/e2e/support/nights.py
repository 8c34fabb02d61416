"""The timer that archives the audit log, as its unit runs it, and daemons on which days pass."""
import hashlib
import json
import os
import re
import shutil
import time

from daemons import Site
from halls import METHODS
from harness import BUILD, ROOT, moved_clock, run, wait_for
from messages import audit
from served import Client, Served, read

POLICY = """version: test
deployment: example
keep_audit: 10 days
purposes:
  - {name: office, legal_basis: test, classes: [admin], galleries: ["*"], operations: [admin, audit, history, delete]}
  - {name: admin, legal_basis: test, classes: [admin], galleries: ["*"], operations: [admin]}
  - {name: archive, legal_basis: test, classes: [archiver], operations: [archive]}
  - {name: standby, legal_basis: test, classes: [standby], operations: [follow]}
"""
UNIT = read(ROOT + "/systemd/biomatchd-archive.service").decode().replace("\\\n", "")


class Nights(Served):
    policy = POLICY
    workers = 1

    def open_service(self):
        for name, kind in ("archive", "archiver"), ("standby", "standby"):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/test/%s/1" % kind)
        self.key_pair("backup")

    def site(self, name, more=""):
        site = Site(self, name, more)
        for folder in "archive", "backups":
            os.mkdir(site.path(folder))
        with open(self.path("archive.pub"), "ab") as keys:
            keys.write(read(site.path("audit.pem")))
        return site

    def on_day(self, day, *sites, confirmed=True):
        for site in reversed(sites):
            site.stop()
        for site in sites:
            site.environment = moved_clock("%+dd" % day) if day else {}
            if day and confirmed:
                site.confirm_clock()
            wait_for(site.start().ready, site.name + " to be ready")
            site.timer = Client(self, site.port, "archive")

    def call(self, client, rpc, purpose="office", **fields):
        path, request, response = METHODS[rpc]
        return client.call(path, request(purpose=purpose, **fields), response)

    def sign(self, site):
        """Leaves an entry and a checkpoint, and returns the checkpoint's receipt."""
        self.call(site.office, "ListGalleries")
        packed = self.call(site.office, "CreateAuditCheckpoint").checkpoint
        return {"sequence": audit.AuditEntry.FromString(packed).sequence, "hash": hashlib.sha256(packed).digest()}

    def oldest(self, site, **fields):
        return self.call(site.office, "ExportAudit", page_size=1, **fields).oldest_entry

    def back_up(self, site):
        """A backup's time has whole seconds, and must be later than the entries so far."""
        later = int(time.time()) + 1.1
        wait_for(lambda: time.time() > later, "the next second")
        site.offline("--nightly=" + site.path("backups"), "--key=" + self.path("backup.pub"), "--nights=1", "--whole-every=1")

    def ends(self, status, done):
        self.assertEqual(done.returncode, status, done)
        return done.stdout + done.stderr

    def night(self, site, status=0):
        """Returns the result for each log."""
        held = site.path("credentials")
        os.makedirs(held, exist_ok=True)
        for name in re.findall("(?m)^SetCredential=(.*):", UNIT):
            site.write("credentials/" + name, "\n")
            os.chmod(held + "/" + name, 0o600)
        for name, file in re.findall("(?m)^LoadCredential=(.*):/etc/biomatchd/(.*)", UNIT):
            shutil.copy(self.path(file), held + "/" + name)
        line = re.search("(?m)^ExecStart=/usr/local/bin(.*)", UNIT)[1].replace("%d", held).replace("/var/lib/biomatchd-", site.dir + "/")
        done = run(*(BUILD + line).split(), "--json", env={**os.environ, "CREDENTIALS_DIRECTORY": held, "BIOMATCH_TARGET": "localhost:%d" % site.port})
        self.ends(status, done)
        return [json.loads(text) for text in re.split(r"(?m)^(?=\{)", done.stdout) if text]

    def prove(self, site, receipt):
        self.ends(0, run(BUILD + "/biomatch", "audit", "prove", site.path("archive"), "%d:%s" % (receipt["sequence"], receipt["hash"].hex()),
                         "--public-key=" + self.path("archive.pub")))

    def overdue_days(self, site, cause):
        return round(site.daemon.metrics()['biomatch_audit_overdue_seconds{cause="%s"}' % cause] / 86400)

    def await_suspension(self, site, value):
        wait_for(lambda: site.daemon.metrics()["biomatch_audit_pruning_suspended"] == value, "the auditor's order")
