#!build/venv/bin/python3 -B
# Build: release
"""The runbook's replacement of the CA, as it is printed, on a leader and its standby while gates call them."""
from __future__ import annotations

import os
import shutil
import signal
import sys
import threading
import unittest
from pathlib import Path

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, ROOT, WAIT, Daemon, Place, own_port, run, wait_for
from served import POLICY
from shipped import pages

sys.path.insert(0, ROOT + "/clients/python")
import biomatch  # noqa: E402

MAKE, TRUST, SPREAD, SIGN, RENEW, FETCH, CHECK, REMOVE = (block[1] for block in pages.blocks(pages.read("docs/runbook.md#replace-the-ca")))
# Each machine has a folder in place of /etc, and the test plays systemd.
MACHINE = """biomatch() {
    case "$1 $2" in "cert ca" | "cert revoke") ;; reload*) set -- "$@" $(cat caller) ;; *) set -- "$@" --config="$PWD/biomatchd.yaml" ;; esac
    "%s/biomatch" "$@"
}
systemctl() { [ "$*" = "reload biomatchd" ] && touch reload; }
""" % BUILD
FILES = ("ca.pem", "gate.pem", "gate.key")


class Gate:
    """A machine with a profile, and with a program that keeps its clients from the first step to the last."""

    def __init__(self, case: ReplaceTest, number: int) -> None:
        self.case, self.name = case, "biomatch://example/hall/lane/%d" % number
        self.dir, self.files = case.path("gate%d/biomatchd" % number), Path(case.path("gate%d/biomatch" % number))
        os.makedirs(self.dir)
        shutil.copy(ROOT + "/config/biomatchd.yaml", self.dir)  # It only says where /etc is; no daemon is set up.
        self.files.mkdir()
        shutil.copy(case.leader.path("pki/ca.pem"), self.files)
        case.cert("endpoint", case.leader.path("pki/ca"), str(self.files / "gate"), self.name)
        (self.files / "profiles.yaml").write_text("default: {target: 'localhost:%d', ca: %s, cert: %s, key: %s}\n" % (case.leader.port, *FILES))
        self.rounds, self.ends, self.thread = 0, threading.Event(), threading.Thread(target=self.call)
        self.failures: list[biomatch.Error] = []
        self.copies: list[Path] = []
        self.let_copy()
        self.thread.start()
        case.addCleanup(self.stop)

    def call(self) -> None:
        clients = [biomatch.Client("localhost:%d" % site.port, *(self.files / name for name in FILES), WAIT, WAIT) for site in self.case.sites]
        while not self.ends.wait(0.5):
            for client in clients:
                try:
                    client.GetSubject(purpose="gate", gallery="people", subject_id="nobody")
                except biomatch.Error as error:
                    if error.code.name != "NOT_FOUND":
                        self.failures.append(error)
            self.rounds += 1
        for client in clients:
            client.close()

    def stop(self) -> None:
        self.ends.set()
        self.thread.join()

    def let_copy(self) -> None:
        """A thief keeps the gate's present certificate."""
        self.copies.append(shutil.copytree(self.files, self.files.with_name("copy%d" % len(self.copies))))


def refusal(site: Site, files: Path, ca: str | Path) -> str:
    """Connects once, without repeats or former files. Returns the error, or "" if there is none."""
    done = run(BUILD + "/biomatch", "health", "--target=localhost:%d" % site.port, "--ca=%s" % ca, "--cert=gate.pem", "--key=gate.key", cwd=files)
    return done.stdout + done.stderr if done.returncode else ""


class ReplaceTest(Place):
    policy = POLICY + '  - {name: standby, legal_basis: test, classes: [standby], operations: [follow], priority: bulk}\n'

    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % own_port(self))

    def setUp(self) -> None:
        super().setUp()
        self.leader = Site(self, "leader/biomatchd")
        self.standby = Site(self, "standby/biomatchd", follow(self.leader))
        self.sites = [self.leader, self.standby]
        os.remove(self.standby.path("pki"))
        os.mkdir(self.standby.path("pki"))
        shutil.copy(self.path("pki/ca.pem"), self.standby.path("pki"))
        self.cert("server", self.path("pki/ca"), self.standby.path("pki/server"), "standby.example.org", "localhost", "127.0.0.1")
        self.cert("endpoint", self.path("pki/ca"), self.standby.path("pki/standby"), "biomatch://example/hall/standby/1")
        self.leader.daemon = Daemon(self.leader)
        self.assertEqual(self.leader.ask("gallery", "create", "people").returncode, 0)
        self.key_pair("backup")
        self.leader.offline("--backup=" + self.path("copy"), "--key=" + self.path("backup.pub"))
        self.standby.offline("--restore=" + self.path("copy"), "--key=" + self.path("backup.key"))
        self.standby.daemon = Daemon(self.standby)
        wait_for(self.standby.ready, "the standby")
        self.gates = [Gate(self, number) for number in range(1, 6)]
        self.stolen: list[Gate] = []
        self.leader.write("caller", " ".join(word for word in self.client_options(self.leader.port) if not word.startswith("--ca=")))
        self.standby.write("caller", "--target=localhost:%d" % self.standby.port)  # It has no administrator.
        self.check_gates()

    def type_at(self, machine: Site | Gate, commands: str, event: str = "certificates_taken") -> None:
        pages.run([commands], self.dir, machine.dir, os.environ, WAIT, before=MACHINE)
        if isinstance(machine, Site) and os.path.exists(machine.path("reload")):
            os.remove(machine.path("reload"))
            before = machine.daemon.events(event)
            machine.daemon.process.send_signal(signal.SIGHUP)
            wait_for(lambda: machine.daemon.events(event) > before, "the reload")

    def follow(self, block: str, away: Gate | None = None) -> None:
        """Runs a block on the machines that its first line names."""
        places = {"# On the CA's machine": [self.leader], "# On every daemon's machine": self.sites, "# On every machine": self.sites + self.gates}
        for machine in places[block.partition("\n")[0]]:
            if machine is not away:
                self.type_at(machine, block)
        self.check_gates()

    def check_gates(self) -> None:
        due = {gate: gate.rounds + 2 for gate in self.gates}
        wait_for(lambda: all(gate.rounds >= due[gate] for gate in due), "a call of every gate")
        self.assertEqual([error for gate in self.gates for error in gate.failures], [])
        for site in self.sites:
            for gate in self.gates[:2]:
                self.assertEqual(refusal(site, gate.files, "ca.pem"), "")

    def thieves_are_refused(self) -> bool:
        return all("refused the TLS connection" in refusal(site, files, self.path("pki/ca.pem"))
                   for gate in self.stolen for files in gate.copies for site in self.sites)

    def steal(self) -> None:
        gate = self.gates.pop()
        gate.stop()
        gate.let_copy()
        self.stolen.append(gate)
        self.assertEqual([refusal(self.standby, files, self.path("pki/ca.pem")) for files in gate.copies], ["", ""])
        self.type_at(self.leader, "biomatch cert revoke pki/ca " + gate.name)
        wait_for(self.thieves_are_refused, "the revocation at both daemons")

    def have_moved(self, *files: str | Path) -> bool:
        return not run("openssl", "verify", "-CAfile", self.path("pki/next.pem"), *files).returncode

    def let_days_pass(self, *until_moved: str | Path, away: Gate | None = None) -> None:
        def day() -> bool:
            self.follow(RENEW)
            self.follow(FETCH, away)
            return self.have_moved(*until_moved)
        wait_for(day, "the next CA's certificates")

    def test_gates_keep_calling(self) -> None:
        late = self.gates[0]
        self.follow(MAKE)
        shutil.copy(self.path("pki/next.pem"), self.standby.path("pki"))
        self.type_at(self.leader, TRUST.replace(">>", ">"), event="certificates_refused")
        self.assertIn("locks out 7 of 7 endpoints", Path(self.path("printed")).read_text())
        self.type_at(self.leader, "cp former.pem pki/ca.pem")
        self.follow(TRUST)
        wait_for(lambda: self.leader.daemon.page("/certificates")[1].count("BEGIN CERTIFICATE") == 9, "the leader to know every machine")
        self.follow(SPREAD, away=late)
        self.assertIn(Path(self.path("pki/next.pem")).read_text(), (self.gates[1].files / "ca.pem").read_text())
        self.steal()  # The former CA revokes.
        self.follow(SIGN)
        self.steal()  # The next CA revokes a certificate of the former.
        self.let_days_pass(self.standby.path("pki/standby.pem"), *(gate.files / "gate.pem" for gate in self.gates[1:]), away=late)
        self.steal()  # This gate has a certificate of each.
        self.follow(RENEW)
        self.follow(FETCH, away=late)
        with self.assertRaisesRegex(RuntimeError, "verification failed"):
            self.follow(CHECK)
        self.let_days_pass(*(site.path("pki/server.pem") for site in self.sites))
        for block in CHECK, REMOVE, FETCH:
            self.follow(block)
        self.assertEqual({(gate.files / "ca.pem").read_text() for gate in self.gates}, {Path(self.path("pki/ca.pem")).read_text()})
        wait_for(lambda: "unknown ca" in refusal(self.leader, late.copies[0], self.path("pki/ca.pem")), "the end of the former CA")
        for site in self.sites:
            self.assertEqual(site.daemon.stop(), 0)
            site.daemon = Daemon(site)
            wait_for(site.ready, "the restart")
        for gate in self.gates:
            self.addCleanup(gate.stop)  # It must end before the new daemons do.
        wait_for(self.thieves_are_refused, "the refusals after a restart")
        self.assertEqual(self.leader.ask("gallery", "create", "later").returncode, 0)
        wait_for(lambda: "later" in self.standby.ask("gallery", "list").stdout, "the standby to follow")
        self.check_gates()


if __name__ == "__main__":
    unittest.main(verbosity=2)
