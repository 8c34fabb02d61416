#!build/venv/bin/python3 -B
# Tier: quick
"""A start and a signal refuse the policy that a reload refuses, and the former one stays in force."""
import hashlib
import json
import os
import shutil
import signal
import unittest
from pathlib import Path

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, Place, needs, own_port, run, wait_for
from messages import audit
from persons import STANDBY, Desk
from postgres import Postgres
from served import POLICY as SERVED
from served import Served

POLICY = """version: one
deployment: example
galleries:
  people: {retention: 180d}
purposes:
  - {name: office, legal_basis: law, classes: [admin], operations: [admin, audit, read_policy], galleries: ["*"]}
  - {name: gate, legal_basis: law, classes: [gate], operations: [verify], pictures: files, galleries: [people], target_fmr: 0.0005}
"""
RIGHTS = POLICY.replace("read_policy", "read_policy, propose_policy, approve_policy")
HARMLESS = POLICY.replace("one", "harmless").replace("180d", "183d")
SLIP = POLICY.replace("one", "slip").replace("180d", "18d")
LOCKOUT = POLICY.replace("one", "lockout").replace("[admin, audit", "[read, audit")
FAULTY = POLICY + "nonsense: 1\n"
KEPT = "store/policy.in-force"
EX_CONFIG = 78


class Start(Place):
    idle_workers = True
    policy = POLICY

    def setUp(self) -> None:
        super().setUp()
        self.ops = own_port(self)
        self.activate("file")
        self.daemon = self.start()

    def activate(self, how: str) -> None:
        text = self.configuration("policy: {activation: %s}\n" % how)
        self.write("biomatchd.yaml", text.replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % self.ops))

    def state(self) -> tuple[str, bool]:
        """Returns the version in force, and whether the alert's metric is set."""
        metric = self.daemon.metrics()['biomatch_reload_refused{what="policy"}']
        return json.loads(self.daemon.page("/status")[1])["policy"], bool(metric)

    def crash_with(self, text: str) -> tuple[str, bool]:
        self.daemon.stop(signal.SIGKILL)
        self.write("policy.yaml", text)
        self.daemon = self.start()
        return self.state()

    def signal_with(self, text: str) -> tuple[str, bool]:
        before = self.daemon.events("certificates_taken")
        self.write("policy.yaml", text)
        self.daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: self.daemon.events("certificates_taken") > before, "the reload")
        return self.state()

    def acceptances(self) -> list[tuple[str, bytes]]:
        entries = map(audit.AuditEntry.FromString, Desk(self, self.daemon.port).does("Admin.ExportAudit", purpose="office").entries)
        return [(entry.policy_version, entry.inputs[0]) for entry in entries if "POLICY_FROM_FILE" in entry.reasons]

    def test_a_refused_file_waits(self) -> None:
        for text, step in (FAULTY, '"nonsense'), (LOCKOUT, "biomatch reload --force"), (SLIP, "biomatch reload --confirm"):
            self.assertEqual(self.signal_with(text), ("one", True))
            self.assertEqual(self.crash_with(text), ("one", True))
            self.assertRegex(self.daemon.log(), "policy_refused.*" + step)
        self.assertRegex(self.offline("--check-config"), "newly doubtful: .*18 days(?s:.*)usable, but version one of the policy stays in force")
        found = json.loads(run(BUILD + "/biomatch", "doctor", "--json", "--config", self.path("biomatchd.yaml")).stdout)
        self.assertIn("biomatch reload --confirm", next(one["fix"] for one in found if "stays in force" in one["found"]))

        self.assertEqual(self.ask(self.daemon, "reload", "--confirm"), 0)
        self.assertEqual(self.crash_with(SLIP), ("slip", False))
        self.assertEqual(self.crash_with(HARMLESS), ("harmless", False))
        self.assertEqual(self.crash_with(SLIP), ("harmless", True))

    def test_without_a_local_administrator_one_must_remain(self) -> None:
        os.unlink(self.path("pki/admin.pem"))
        self.assertEqual(self.crash_with(LOCKOUT), ("one", True))
        self.assertIn("every administrator", self.daemon.log())

    def test_root_accepts_one_text(self) -> None:
        self.write("policy.yaml", FAULTY)
        self.assertEqual(self.biomatchd("--accept-policy").returncode, EX_CONFIG)
        self.write("policy.yaml", LOCKOUT)
        self.assertIn("version lockout, was one", self.offline("--accept-policy"))
        wait_for(lambda: self.state() == ("lockout", False), "the running daemon to load it")
        self.assertEqual(self.crash_with(LOCKOUT), ("lockout", False))

        self.daemon.stop()
        self.accept_policy(SLIP)
        self.assertEqual(self.crash_with(SLIP.replace("18d", "17d")), ("lockout", True))
        self.assertEqual(self.crash_with(SLIP), ("slip", False))
        # The acceptance is used up.
        self.assertEqual(self.crash_with(POLICY), ("one", False))
        self.assertEqual(self.crash_with(SLIP), ("one", True))
        self.assertEqual(self.acceptances(), [(name, hashlib.sha256(text.encode()).digest()) for name, text in (("lockout", LOCKOUT), ("slip", SLIP))])

    def test_it_never_falls_back_to_a_text_that_it_cannot_load(self) -> None:
        unsupported = POLICY.replace("0.0005", "1e-12")
        signed = "# sha256 %s\n%s" % (hashlib.sha256(unsupported.encode()).hexdigest(), unsupported)
        for kept in Path(self.path(KEPT)).read_text().replace("180d", "980d"), "", signed:
            self.daemon.stop()
            self.write(KEPT, kept)
            self.write("policy.yaml", FAULTY)
            self.assertEqual(self.biomatchd().returncode, EX_CONFIG)
            self.assertEqual(self.crash_with(SLIP), ("slip", False))
            self.assertEqual(self.daemon.events("policy_not_compared"), 1)

    def test_a_text_that_cannot_be_written_leaves_no_older_one(self) -> None:
        os.mkdir(self.path(KEPT + ".new"))
        self.assertEqual(self.signal_with(HARMLESS), ("harmless", False))
        self.assertEqual((os.path.exists(self.path(KEPT)), self.daemon.events("policy_not_kept")), (False, 1))
        os.rmdir(self.path(KEPT + ".new"))
        wait_for(lambda: os.path.exists(self.path(KEPT)), "the next attempt")
        self.assertEqual(self.crash_with(SLIP), ("harmless", True))

        # Now the former text can be neither replaced nor removed.
        os.unlink(self.path(KEPT))
        os.mkdir(self.path(KEPT))
        self.assertEqual(self.signal_with(POLICY), ("harmless", True))

    def test_a_restore_keeps_the_policy_only_on_the_same_machine(self) -> None:
        self.key_pair("backup")
        self.offline("--backup=" + self.path("saved"), "--key=" + self.path("backup.pub"))
        for remove, what, state in (os.unlink, "store/data.mdb", ("one", True)), (shutil.rmtree, "store", ("slip", False)):
            self.daemon.stop()
            remove(self.path(what))
            os.makedirs(self.path("store"), 0o700, exist_ok=True)
            self.offline("--restore=" + self.path("saved"), "--key=" + self.path("backup.key"))
            self.assertEqual(self.crash_with(SLIP), state)

    def test_two_persons(self) -> None:
        """The first stored version passes the review, and afterwards no file counts."""
        self.daemon.stop()
        self.activate("two_persons")
        self.write("policy.yaml", RIGHTS.replace("180d", "18d"))
        done = self.biomatchd()
        self.assertEqual((done.returncode, "could never change it" in done.stderr), (EX_CONFIG, True), done)
        self.accept_policy(RIGHTS.replace("180d", "18d").replace("one", "first"))
        self.daemon = self.start()
        self.assertEqual(self.state(), ("first", False))

        self.write("policy.yaml", HARMLESS)
        done = self.biomatchd("--accept-policy")
        self.assertEqual((done.returncode, "two persons decide" in done.stderr), (EX_CONFIG, True), done)
        # An acceptance counts only once the daemon has started without two persons.
        self.activate("file")
        self.accept_policy(LOCKOUT)
        self.assertEqual(self.signal_with(LOCKOUT), ("first", False))
        self.activate("two_persons")
        for text in LOCKOUT, FAULTY:
            self.assertEqual(self.crash_with(text), ("first", False))
        self.activate("file")
        self.assertEqual(self.crash_with(LOCKOUT.replace("180d", "181d")), ("first", True))
        self.assertEqual(self.crash_with(LOCKOUT), ("lockout", False))


class Followers(Served):
    policy, idle_workers = SERVED + STANDBY, True

    def accepts(self, site: Site) -> None:
        """The site reviews its own file, and audits an acceptance without its peers."""
        doubtful = self.policy.replace("version: test", "version: two").replace("target_fmr: 0.001", "target_fmr: 0.01")
        site.write("policy.yaml", doubtful)
        for version in "test", "two":
            site.stop()
            if version == "two":
                site.offline("--accept-policy")
            self.assertEqual(json.loads(site.start().daemon.page("/status")[1])["policy"], version, site.daemon.log())

    def test_a_standby_without_its_leader(self) -> None:
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        leader = Site(self, "leader").start()
        standby = Site(self, "standby", follow(leader)).copy_from(leader).start()
        leader.stop()
        self.accepts(standby)

    @needs("postgres")
    def test_a_node_without_its_log(self) -> None:
        self.postgres = Postgres(self)
        node = Site(self, "node").share()
        node.offline("--log-init")
        node.serve(BUILD)
        self.postgres.stop()
        self.accepts(node)


if __name__ == "__main__":
    unittest.main(verbosity=2)
