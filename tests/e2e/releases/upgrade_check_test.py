#!build/venv/bin/python3 -B
# Build: release
# Pack: faceplugin
"""`biomatchd --check-upgrade` beside a daemon of an earlier release, and the packages' scripts that rely on its record.

Copies of the scripts have all their paths in the test's folder. `tests/booted upgrade` runs the real packages under systemd."""
import os
import re
import time
import unittest
from pathlib import Path

import support  # noqa: F401
from dialect import dialect_build, from_dialect, in_dialect
from harness import BUILD, ROOT, WORKER, Place, needs, run, wait_for
from releases import PREVIOUS, released, upgraded

POLICY = """deployment: example
version: first
purposes:
  - {name: office, legal_basis: test, classes: [admin], galleries: ["*"],
     operations: [admin, audit, delete, read_policy, propose_policy, approve_policy]}
  - name: gate
    legal_basis: test
    classes: [lane]
    operations: [verify]
    galleries: [people]
    target_fmr: 0.001
    pictures: attended
"""
FORMER = in_dialect(POLICY)
TWO_PERSONS = "policy: {activation: two_persons}\n"
# The last release whose files this build refuses.
OLD = "1.6.0+1a3e8d9"


class Upgrade(Place):
    policy = FORMER

    def setUp(self):
        self.installed = dialect_build(self)
        super().setUp()
        self.version = run(BUILD + "/biomatchd", "--version").stdout.split()[1]
        program = 'exec %s/biomatchd --config %s "$@"' % (BUILD, self.path("biomatchd.yaml"))
        self.install("biomatchd-upgrade/usr/sbin/biomatchd", "#!/bin/sh\n%s\n" % program)
        self.install("sbin/biomatchd", "#!/bin/sh\n%s\n" % program)
        self.install("bin/dpkg-query", '#!/bin/sh\nprintf %s "$INSTALLED"\n')
        for name, source in ("preinst", "debian/biomatchd.preinst"), ("libexec/biomatchd-upgrade", "scripts/biomatchd-upgrade"):
            text = Path(ROOT, source).read_text().replace("#PROGRAM_VERSION#", self.version)
            self.install(name, re.sub(r"/etc/biomatchd\b|/etc\b|/var/lib\b|/run\b", self.dir, text))

    def install(self, name, text):
        os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
        self.write(name, text)
        os.chmod(self.path(name), 0o755)

    def read(self, name):
        return Path(self.path(name)).read_text()

    def configuration(self, more=""):
        return super().configuration(more).replace(WORKER, self.installed + "/biomatch-face")

    def serve(self, more="", server=""):
        self.write("biomatchd.yaml", self.configuration(more).replace("server:\n", "server:\n" + server))
        self.daemon = self.start(build=self.installed)

    def command(self, *words, who="admin"):
        done = run(self.installed + "/biomatch", *words, *self.client_options(self.daemon.port, who))
        self.assertEqual(0, done.returncode, done)
        return done.stdout

    def approve(self, number, text, *words):
        if not os.path.exists(self.path("pki/second.pem")):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        self.write("proposed.yaml", text)
        self.command("policy", "propose", self.path("proposed.yaml"), "--officer=One", *words)
        self.command("policy", "approve", str(number), "--officer=Two", who="second")
        if not words:
            wait_for(lambda: self.daemon.events("policy_taken") == number, "version %d to come into force" % number)

    def check(self, status=0):
        done = run(self.path("sbin/biomatchd"), "--check-upgrade")
        self.assertEqual(status, done.returncode, done)
        self.assertEqual(not status, os.path.exists(self.path("biomatchd.yaml.checked")))
        return done.stdout + done.stderr

    def preinst(self, status=0, installed="installed " + OLD, action="upgrade"):
        done = run(self.path("preinst"), action, installed.split()[-1], self.version, env={
            **os.environ, "PATH": self.path("bin") + ":" + os.environ["PATH"], "INSTALLED": installed, "DPKG_MAINTSCRIPT_PACKAGE": "biomatchd"})
        self.assertEqual(status, done.returncode, done)
        return done.stderr

    def place(self, status=0):
        done = run(self.path("libexec/biomatchd-upgrade"))
        self.assertEqual(status, done.returncode, done)

    def test_only_a_prepared_change_needs_no_confirmation(self):
        self.write("policy.yaml", POLICY)
        self.start().stop()
        doubtful = POLICY.replace("target_fmr: 0.001", "target_fmr: 0.01")
        for installed, refusals in (doubtful, 1), (POLICY, 0):
            self.write("policy.yaml", installed)
            self.write("policy.yaml.new", doubtful)
            self.check()
            self.place()
            daemon = self.start()
            self.assertEqual((daemon.events("policy_refused"), daemon.events("policy_taken")), (refusals, 1 - refusals))
            daemon.stop()

    def test_only_checked_files_are_put_in_place(self):
        self.serve(server="  top_connections: 100\n")
        self.assertIn("--check-upgrade", self.preinst(1))
        self.assertRegex(self.check(78), "(?s)top_connections.*wanted_fmr")
        self.write("biomatchd.yaml.new", self.configuration())
        self.assertRegex(self.check(78), r'policy.yaml:\d+: a purpose has no option "wanted_fmr"')
        self.preinst(1)
        self.write("policy.yaml.new", POLICY)
        os.chmod(self.path("policy.yaml"), 0o640)
        self.assertEqual(["-  top_connections: 100", "-    wanted_fmr: 0.001", "+    target_fmr: 0.001"],
                         re.findall(r"(?m)^[-+][^-+].*", self.check()))
        self.preinst()

        for name in "policy.yaml", "policy.yaml.new", "biomatchd.yaml", "biomatchd.yaml.new":
            before = self.read(name)
            self.write(name, before + "# later\n")
            for _ in "the first try", "the next one":
                self.assertIn("since its check:\n  %s\n" % self.path(name), self.preinst(1))
            if name.endswith(".new"):
                self.place(1)
            self.write(name, before)
        self.preinst()
        self.assertEqual(FORMER, self.read("policy.yaml"))
        self.command("health")

        for _ in "the installation", "a repeated one":
            self.place()
            self.assertEqual((POLICY, FORMER), (self.read("policy.yaml"), self.read("policy.yaml.old")))
        self.assertEqual(0o640, os.stat(self.path("policy.yaml")).st_mode & 0o777)
        self.assertEqual(0, self.daemon.stop())
        self.write("biomatchd.yaml", self.read("biomatchd.yaml").replace(self.installed + "/biomatch-face", WORKER))
        self.assertEqual(0, self.ask(self.start(), "health"))

    def test_the_shipped_policy_of_an_old_release_needs_preparation(self):
        shipped = Path(released(OLD, "config/policy.yaml")).read_text()
        self.write("policy.yaml", shipped)
        self.assertIn("has not been checked", self.preinst(1))
        self.assertIn("needs pictures", self.check(78))
        self.preinst(1)
        self.write("policy.yaml.new", upgraded(OLD, shipped))
        self.check()
        self.preinst()

    @needs("former")
    def test_the_previous_release_needs_no_preparation(self):
        self.installed = PREVIOUS
        self.write("policy.yaml", POLICY)
        self.serve()
        self.preinst(installed="installed " + run(PREVIOUS + "/biomatchd", "--version").stdout.split()[1])
        self.place()
        self.assertEqual(POLICY, self.read("policy.yaml"))
        # Ansible and `make install` check every upgrade.
        self.assertIn("The upgrade to %s is prepared.\n" % self.version, self.check())

    def test_who_needs_no_check(self):
        self.preinst(1)
        self.preinst(installed="installed " + self.version)
        self.preinst(installed="config-files " + OLD)
        self.preinst(action="install")
        self.write("policy.yaml.new", POLICY)
        self.place()
        self.assertEqual(FORMER, self.read("policy.yaml"))
        os.unlink(self.path("store.key"))
        self.preinst()

    def test_a_check_counts_for_its_own_version(self):
        self.write("policy.yaml.new", POLICY)
        self.check()
        self.write("policy.yaml.new", POLICY + "# later\n")
        self.preinst(1, installed="installed " + self.version)
        self.check()
        self.write("biomatchd.yaml.checked", self.read("biomatchd.yaml.checked").replace(self.version, "0.1"))
        self.assertIn("has not been checked", self.preinst(1))
        self.place()
        self.assertEqual(FORMER, self.read("policy.yaml"))

    def test_the_version_in_force_counts_under_two_persons(self):
        second = FORMER.replace("first", "second").replace("0.001", "0.0005")
        self.serve(TWO_PERSONS)
        self.approve(2, second)
        self.write("policy.yaml.new", POLICY)
        self.assertIn("-version: second\n+version: first\n", self.check(78))
        self.write("policy.yaml.new", from_dialect(second))
        self.assertEqual(["-    wanted_fmr: 0.0005", "+    target_fmr: 0.0005"], re.findall(r"(?m)^[-+][^-+].*", self.check()))
        self.preinst()

        third = second.replace("second", "third")
        self.approve(3, third)
        self.preinst(1)
        self.write("policy.yaml.new", from_dialect(third))
        self.check()
        self.approve(4, third.replace("third", "fourth"), time.strftime("--from=%FT%TZ", time.gmtime(time.time() + 86400)))
        self.assertIn("is scheduled", self.preinst(1))
        self.assertIn("is scheduled", self.check(78))

    def test_a_due_replay_fails_the_check(self):
        self.serve()
        self.write("policy.yaml.new", POLICY)
        self.check()
        self.key_pair("backup")
        self.offline("--backup=" + self.path("copy"), "--key=" + self.path("backup.pub"))
        self.assertEqual(0, self.daemon.stop())
        self.empty_store()
        self.offline("--restore=" + self.path("copy"), "--key=" + self.path("backup.key"))
        self.assertIn("audit replay --close", self.preinst(1))
        self.serve()
        self.assertIn("audit replay --close", self.check(78))
        wait_for(lambda: self.daemon.page("/readyz")[0] == 200, "the daemon")
        self.command("audit", "replay", "--close")
        self.check()


if __name__ == "__main__":
    unittest.main(verbosity=2)
