#!build/venv/bin/python3 -B
# Needs: ansible
# Build: release
"""The Ansible role loads a policy into a real daemon, and reports what has become of it.

A copy of the role has all its paths in the test's folder, and installs no package. Scripts stand in for systemd and the journal."""
import getpass
import glob
import json
import os
import re
import shutil
import signal
import socket
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import BUILD, ROOT, Place, run, wait_for

ROLE = os.environ.get("ANSIBLE_ROLE", ROOT + "/config/ansible/roles/biomatchd")  # or that of another commit
POLICY = """deployment: example
version: %(version)s
purposes:
  - {name: office, legal_basis: test, classes: [%(administrator)s], operations: [admin], galleries: [people]}
  - {name: gate, legal_basis: test, classes: [lane], operations: [verify], pictures: files, galleries: [people], target_fmr: %(fmr)s}
"""
# A restart is left to the test, which starts the daemon again after the play.
SYSTEMCTL = """#!/bin/sh
case $1 in
show) printf 'LoadState=loaded\\nActiveState=active\\n' ;;
is-enabled) echo enabled ;;
reload) kill -HUP "$(cat "$PLACE/pid")" ;;
restart) touch "$PLACE/restarted" ;;
*) exit 1 ;;
esac
"""
JOURNALCTL = """#!/usr/bin/python3
import datetime, json, os, sys
since = next(float(word.split("@")[1]) for word in sys.argv if word.startswith("--since=@"))
for entry in (json.loads(line) for line in open(os.environ["JOURNAL"]) if line.endswith("}\\n")):
    if "EVENT=" + entry["event"] in sys.argv and datetime.datetime.fromisoformat(entry["time"]).timestamp() >= since:
        print(entry["event"], entry.get("message", ""))
"""
WAITS = "two persons decide"


def policy(version, administrator="admin", fmr="0.001"):
    return POLICY % {"version": version, "administrator": administrator, "fmr": fmr}


class Role(Place):
    policy = policy("first")

    def setUp(self):
        super().setUp()
        shutil.copytree(ROLE, self.path("roles/biomatchd"))
        for path in glob.glob(self.path("roles/biomatchd/*/*.yml")):
            with open(path, encoding="utf-8") as file:
                text = re.sub(r"/etc/biomatchd(?!-)|/etc\b|/var/cache\b|/var/lib\b|/run\b", self.dir, file.read())
            text = re.sub(r"ansible.builtin.apt:\n.*\n.*\n", "ansible.builtin.command: install-package\n", text)
            self.write(path, text.replace("owner: root", "owner: " + getpass.getuser()).replace("group: biomatch", "group: '%d'" % os.getgid()))
        self.write("play.yml", "- {hosts: localhost, connection: local, gather_facts: false, roles: [biomatchd]}\n")
        self.write("ansible.cfg", "[defaults]\nlocal_tmp = {0}\nremote_tmp = {0}\n[connection]\npipelining = true\n".format(self.path("ansible")))
        os.mkdir(self.path("bin"))
        os.symlink(BUILD + "/biomatch", self.path("bin/biomatch"))
        for name, text in (("systemctl", SYSTEMCTL), ("journalctl", JOURNALCTL)):
            self.write("bin/" + name, text)
            os.chmod(self.path("bin/" + name), 0o755)
        self.journal = self.path("log")

    def serve(self, more=""):
        self.write("biomatchd.yaml", self.configuration(more))
        self.daemon = self.start()
        self.port = self.daemon.port
        self.write("pid", str(self.daemon.process.pid))

    def lose_the_journal(self):
        """The role waits for the journal in vain, which need not take time here."""
        self.journal = os.devnull
        os.symlink(shutil.which("true"), self.path("bin/sleep"))

    def lose_the_command(self):
        """Its port is the test's own, and nothing listens there."""
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        self.port = closed.getsockname()[1]

    def play(self, text, *words, status=0, **variables):
        self.write("wanted.yaml", text)
        variables = {"biomatchd_policy": self.path("wanted.yaml"), "biomatchd_packages": self.path("packages"), "biomatchd_names": ["localhost"],
                     "ansible_python_interpreter": "/usr/bin/python3", **variables}
        done = run("ansible-playbook", "--inventory=localhost,", "--extra-vars", json.dumps(variables), *words, "play.yml", cwd=self.dir, input="", env={
            "PATH": self.path("bin") + ":" + os.environ["PATH"], "HOME": self.dir, "LC_ALL": "C.UTF-8", "ANSIBLE_CONFIG": self.path("ansible.cfg"),
            "PLACE": self.dir, "JOURNAL": self.journal, "BIOMATCH_TARGET": "127.0.0.1:%d" % self.port, "BIOMATCH_CA": self.path("pki/ca.pem"),
            "BIOMATCH_CERT": self.path("pki/admin.pem"), "BIOMATCH_KEY": self.path("pki/admin.key")})
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def has_loaded(self, version):
        return '"version":"%s"' % version in self.daemon.log()

    def assert_loads(self, version):
        wait_for(lambda: self.has_loaded(version), "the policy " + version)

    def test_needs_a_policy(self):
        self.lose_the_command()
        self.assertIn("Set biomatchd_policy", self.play("", status=2, biomatchd_policy=""))
        self.assertFalse(os.path.exists(self.path("biomatchd-packages")))

    def test_checks_an_upgrade_before_it_installs(self):
        self.serve()
        for folder in "packages", "package/DEBIAN", "package/usr/sbin":
            os.makedirs(self.path(folder), 0o755)
        os.chmod(self.path("package/DEBIAN"), 0o755)
        self.write("package/DEBIAN/control", "Package: biomatchd\nVersion: 2\nArchitecture: all\nMaintainer: test\nDescription: test\n")
        for name, text in (("package/usr/sbin/biomatchd", 'exec %s/biomatchd --config "$PLACE/biomatchd.yaml" "$@"' % BUILD),
                           ("bin/dpkg-query", "echo 1"), ("bin/install-package", 'cp "$PLACE/biomatchd.yaml.checked" "$PLACE/installed"')):
            self.write(name, "#!/bin/sh\n%s\n" % text)
            os.chmod(self.path(name), 0o755)
        self.assertEqual(0, run("dpkg-deb", "--build", self.path("package"), self.path("packages/biomatchd_2_all.deb")).returncode)

        self.assertIn("no_such_key", self.play(policy("second") + "no_such_key: 1\n", status=2))
        self.assertFalse(os.path.exists(self.path("installed")))
        self.assertEqual(policy("first"), Path(self.path("policy.yaml")).read_text())
        self.assertIn("+version: second", self.play(policy("second")))
        self.assertIn("policy.yaml.new", Path(self.path("installed")).read_text())

    def test_loads_a_policy_that_drops_the_administrator_only_by_force(self):
        self.serve()
        self.assertIn("--force", self.play(policy("second", administrator="other"), status=2, biomatchd_reload_options=["--confirm"]))
        self.assertFalse(self.has_loaded("second"))
        self.assertEqual(1, self.daemon.events("keys_taken"), "a signal has followed the refusal")
        self.play(policy("second", administrator="other"), biomatchd_reload_options=["--confirm", "--force"])
        self.assert_loads("second")
        # The command is denied from now on.
        self.assertIn("no_such_key", self.play(policy("third") + "no_such_key: 1\n", status=2))
        self.play(policy("fourth", administrator="other"))
        self.assert_loads("fourth")

    def test_loads_a_policy_beside_a_refused_file(self):
        self.serve()
        self.write("store.key", "no key\n")
        said = self.play(policy("second"))
        self.assert_loads("second")
        self.assertIn("The reload refused the keys", said)

    def test_reports_a_policy_that_waits_for_a_second_person(self):
        self.serve("policy: {activation: two_persons}\n")
        self.assertIn(WAITS, self.play(policy("second")))
        self.lose_the_journal()
        self.assertIn(WAITS, self.play(policy("third")))
        self.assertFalse(self.has_loaded("second") or self.has_loaded("third"))

    def test_fails_until_a_doubtful_policy_is_confirmed(self):
        self.serve()
        doubtful = policy("second", fmr="0.01")
        for _ in range(2):
            self.assertIn("the file is doubtful", self.play(doubtful, status=2))
        self.assertFalse(self.has_loaded("second"))
        self.play(doubtful, biomatchd_reload_options=["--confirm", "--force"])
        self.assert_loads("second")
        self.assertIn("changed=0", self.play(doubtful))

    def test_a_restart_does_not_load_a_doubtful_policy(self):
        self.serve()
        self.write("wanted-configuration.yaml", self.configuration("# changed\n"))
        said = self.play(policy("second", fmr="0.01"), status=2, biomatchd_configuration=self.path("wanted-configuration.yaml"))
        self.assertIn("the file is doubtful", said)
        self.assertTrue(os.path.exists(self.path("restarted")))
        self.daemon.stop(signal.SIGKILL)
        self.assertRegex(self.start().page("/status")[1], r'"policy": ?"first"')

    def test_without_a_journal(self):
        self.serve()
        self.lose_the_journal()
        self.assertIn("no_such_key", self.play(policy("second") + "no_such_key: 1\n", status=2))
        self.lose_the_command()
        self.assertIn("Neither 'biomatch reload' nor the journal", self.play(policy("third")))
        self.assert_loads("third")

    def test_check_mode_changes_nothing(self):
        self.serve()
        self.play(policy("second"), "--check")
        self.assertEqual(0, self.daemon.events("keys_taken"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
