#!build/venv/bin/python3 -B
# Needs: sface
# Workers: real
"""A replacement, a standby and a pod use the pack of their store's model, or say how to get it."""
import os
import shutil
import unittest
from pathlib import Path

import yaml

import support  # noqa: F401
from harness import BUILD, FACEPLUGIN, ROOT, SFACE, Place, needs, run, wait_for
from postgres import Postgres
from served import PEOPLE

POLICY = """version: one
deployment: example
purposes:
  - {name: p, legal_basis: law, classes: [admin], operations: [admin, enrol, verify], pictures: files, galleries: [g], target_fmr: 0.001, priority: lane}
  - {name: standby, legal_basis: law, classes: [admin], operations: [follow], priority: bulk}
"""
FOLLOW = "follow: {leader: 'localhost:%d', certificate: pki/admin.pem, private_key: pki/admin.key, ca: pki/ca.pem, purpose: standby}\n"
SHARED = "store:\n  log: postgresql\n  postgresql:\n    conninfo: %s\n    node: %s\n    patience: 1m\n    dated_key: dated.key\n"
FETCH = "fetch it with: sudo biomatch packs sface"


class Machine(Place):
    policy, pack = POLICY, "share/biomatch/packs/faceplugin-0.0.1"

    def configuration(self, more=""):
        return super().configuration(more).replace(self.face_program(), "libexec/biomatch-face")

    def install(self, path, folder="share/biomatch/packs"):
        os.makedirs(self.path(folder), exist_ok=True)
        os.symlink(path, os.path.join(self.dir, folder, os.path.basename(path)))

    def offline(self, *words, status=0):
        done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), *words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def save(self, kind):
        """Returns the arguments that read the copy."""
        self.write("public", run("openssl", "pkey", "-pubout", "-in", self.path("pki/admin.key")).stdout)
        self.offline("--" + kind, self.path(kind), "--key", self.path("public"))
        return self.path(kind), "--key", self.path("pki/admin.key")

    def enrol(self, daemon):
        self.assertEqual(self.ask(daemon, "enrol", "g", "ada", PEOPLE + "/ada/01.jpg", "--purpose=p"), 0)

    def verifies(self, daemon):
        return not self.ask(daemon, "verify", "g", "ada", PEOPLE + "/ada/02.jpg", "--purpose=p")

    def changes_pack(self, daemon):
        wait_for(lambda: daemon.events("daemon_ready") == 2 and os.path.exists(daemon.port_file), "the other pack")
        daemon.port = int(Path(daemon.port_file).read_text())
        wait_for(lambda: self.verifies(daemon), "the traveller")
        self.assertEqual(daemon.stop(), 0)


class StorePack(unittest.TestCase):
    def machine(self, pack=Machine.pack):
        machine = Machine()
        machine.pack = pack
        self.addCleanup(machine.doCleanups)
        machine.setUp()
        machine.install(FACEPLUGIN)
        machine.install(BUILD + "/biomatch-face", "libexec")
        return machine

    def test_a_replacement(self):
        one, two = self.machine(SFACE), self.machine()
        one.offline("--create-store")
        leader = one.start()
        one.enrol(leader)
        backup, dump = one.save("backup"), one.save("dump")
        two.write("biomatchd.yaml", two.configuration(FOLLOW % leader.port))
        self.assertIn(FETCH, two.offline("--load", *dump, status=78))
        self.assertIn(FETCH, two.offline("--restore", *backup))
        self.assertIn(FETCH, two.offline("--check-config", status=78))
        two.install(SFACE)
        self.assertIn("a store is in the way", one.offline("--create-store", status=74))
        daemon = two.start()
        wait_for(lambda: two.verifies(daemon), "the traveller")
        self.assertEqual((daemon.events("daemon_ready"), daemon.stop()), (1, 0))
        os.unlink(two.path("store/data.mdb"))
        self.assertRegex(two.offline("--load", *dump), "1 subject.*\nthe service will use the pack .*sface-1.0.0")

    def test_a_standby_that_begins_empty(self):
        one, two = self.machine(SFACE), self.machine()
        leader = one.start()
        two.write("biomatchd.yaml", two.configuration(FOLLOW % leader.port))
        two.offline("--restore", *one.save("backup"))
        standby = two.start()
        self.assertEqual(one.ask(leader, "gallery", "create", "g", "--purpose=p"), 0)
        one.enrol(leader)
        wait_for(lambda: FETCH in standby.log(), "the advice")
        self.assertIn("TEMPLATE_MODEL", standby.page("/readyz")[1])
        two.install(SFACE, "packs")
        two.changes_pack(standby)

    @needs("postgres")
    def test_a_node_that_begins_empty(self):
        postgres, one, two = Postgres(self), self.machine(SFACE), self.machine()
        one.offline("--create-store")
        for name, node in (("one", one), ("two", two)):
            node.write("biomatchd.yaml", node.configuration().replace("store:\n", SHARED % (postgres.conninfo(), name)))
        one.offline("--log-init")
        shutil.copy(one.path("dated.key"), two.dir)
        one.offline("--log-seed")
        one.enrol(one.start())
        self.assertIn("gallery create --policy", two.offline("--create-store", status=78))
        daemon = two.start()
        two.install(SFACE)
        two.changes_pack(daemon)

    def test_a_pod(self):
        known = yaml.safe_load(Path(ROOT, "config/packs/known.yaml").read_text())
        pod = self.machine(yaml.safe_load(Path(ROOT, "config/kubernetes/configuration.yaml").read_text())["face"]["pack"].removeprefix("/usr/"))
        pod.offline("--create-store")
        pod.install(SFACE)
        self.assertIn("faceplugin/0.0.1:", pod.offline("--check-config"))
        shutil.move(pod.path("store/data.mdb"), pod.dir)
        self.assertIn(known["packs"][known["default"]]["directory"].replace("-", "/") + ":", pod.offline("--check-config"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
