#!build/venv/bin/python3 -B
# Tier: quick
"""A slip in the policy or the server's certificate is named everywhere, and waits until somebody confirms it."""
import json
import os
import resource
import shutil
import signal
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import BUILD, FACEPLUGIN, MINIVISION, Place, needs, own_port, run, wait_for
from messages import health
from served import Client

POLICY = """version: one
deployment: example
galleries:
  people: {retention: 180d}
purposes:
  - {name: office, legal_basis: law, classes: [admin], operations: [admin, read_policy, propose_policy, approve_policy], galleries: ["*"]}
  - {name: gate, legal_basis: law, classes: [gate], operations: [verify], pictures: files, galleries: [people], target_fmr: 0.0005, pad: refer}
estate:
  - {site: test, class: admin, count: 2}
  - {site: hall, class: gate, count: 9}
"""
SLIP = POLICY.replace("180d", "6 minutes").replace("version: one", "version: two")
UNATTENDED = POLICY.replace("pictures: files", "pictures: unattended")
SAID = "newly doubtful: gallery people: retention 6 minutes, was 180 days"
REFUSED = 4


class Slips(Place):
    policy = POLICY

    def serve(self, options: str = "") -> None:
        text = self.configuration("policy: {%s}\n" % options)
        self.write("biomatchd.yaml", text.replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % own_port(self)))
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        self.daemon = self.start()
        self.say("gallery", "create", "people")

    def say(self, *words: str, status: int = 0, who: str = "admin") -> str:
        done = run(BUILD + "/biomatch", *words, *self.client_options(self.daemon.port, who))
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def restart(self) -> None:
        self.daemon.stop()
        self.daemon = self.start()

    def state(self) -> tuple[str, float]:
        """Returns the version in force, and the number of doubts that raise the alert."""
        return json.loads(self.say("policy", "show", "--json"))["version"]["version"], self.daemon.metrics()["biomatch_policy_doubts"]

    def doctor(self) -> str:
        return str(run(BUILD + "/biomatch", "doctor", "--config", self.path("biomatchd.yaml")).stdout)

    def certify(self, *names: str) -> None:
        self.cert("server", self.path("pki/ca"), self.path("pki/next"), *names)
        for kind in ("key", "pem"):
            os.rename(self.path("pki/next." + kind), self.path("pki/server." + kind))

    def test_a_doubt_waits_until_it_is_confirmed(self) -> None:
        self.serve()
        self.write("policy.yaml", SLIP)
        self.assertRegex(self.say("reload", "--force", status=REFUSED), "--confirm.*\n  %s.*\n(  warning: .*\n)*  version two, was one\n" % SAID)
        self.assertEqual(self.state(), ("one", 0))
        self.assertIn(SAID, self.say("reload", "--confirm"))
        self.write("policy.yaml", SLIP.replace("count: 9", "count: 9, retired: [3]"))
        self.assertIn("1 gate loses gate: hall gate 3\n", self.say("reload"))
        self.assertEqual(self.state(), ("two", 0))

        self.write("policy.yaml", SLIP.replace("[people]", "[peple]"))
        self.say("reload", status=REFUSED)
        self.say("reload", "--confirm")
        self.restart()
        self.assertEqual((self.state(), self.daemon.events("policy_doubtful") >= 2), (("two", 2), True))
        checked = self.biomatchd("--check-config")
        self.assertEqual(checked.returncode, 0)
        for said in (checked.stdout, self.doctor()):
            self.assertRegex(said, "peple does not exist; 9 gates use this purpose(?s:.*)retention 6 minutes")
            self.assertIn("usable, but the policy has 2 doubtful settings", said)

    def test_the_guards_cannot_be_switched_off(self) -> None:
        self.write("biomatchd.yaml", self.configuration("policy: {confirm_doubts: false}\n").replace("server:\n", "server:\n  confirm_lockouts: false\n"))
        done = self.biomatchd("--check-config")
        self.assertEqual(done.returncode, 78)
        self.assertRegex(done.stderr, r'yaml:\d+: .* no option "confirm_lockouts"\n.*yaml:\d+: .* no option "confirm_doubts"')

    def test_renewals_and_revocations_pass_what_waits(self) -> None:
        self.serve()
        self.write("policy.yaml", SLIP)
        self.certify("127.0.0.1", "LOCALHOST", "gates.example.org")
        self.daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: self.daemon.events("certificates_taken"), "the renewed certificate")
        self.certify("localhost", "*.example.org")
        self.assertRegex(self.say("reload", status=REFUSED), r"certificates +refused.*\n.*drops 127\.0\.0\.1;")

        self.say("health", who="second")
        self.cert("revoke", self.path("pki/ca"), self.path("pki/second.pem"))
        wait_for(lambda: run(BUILD + "/biomatch", "health", *self.client_options(self.daemon.port, "second")).returncode, "the revocation")
        self.assertEqual((self.state(), self.daemon.events("certificates_taken")), (("one", 0), 1))
        self.assertRegex(self.say("reload", "--confirm"), "certificates +taken")

    def edit(self, name: str, old: str, new: str) -> None:
        self.write(name, Path(self.path(name)).read_text().replace(old, new))

    def test_a_dry_run_changes_nothing_and_options_wait(self) -> None:
        self.serve()
        self.write("policy.yaml", SLIP)
        self.edit("biomatchd.yaml", "ops:\n", "log: {level: error}\nops:\n  enabled: false\n")
        self.edit("biomatchd.yaml", "64MiB", "32MiB")
        waiting = "  ops.enabled waits for a restart\n  store.map_size waits for a restart\n  log.level changes without a restart\n"
        self.assertRegex(self.say("reload", "--dry-run", status=REFUSED), waiting + "policy +would be refused.*\n  " + SAID)
        self.assertRegex(self.say("reload", "--dry-run", "--confirm"), "policy +would be taken")
        self.assertEqual(self.state(), ("one", 0))
        self.assertNotRegex(self.daemon.log(), "_taken|_refused|_doubtful")
        self.assertEqual(self.daemon.metrics()['biomatch_reload_refused{what="policy"}'], 0)
        self.assertIn("ops.enabled was changed in the file, and waits for a restart", self.doctor())
        self.assertIn("not all of it applies\n" + waiting, self.say("reload", "--confirm"))
        self.edit("biomatchd.yaml", "  enabled: false\n", "")
        parts = {part["part"]: part for part in json.loads(self.say("reload", "--json"))["parts"]}
        self.assertEqual((parts["configuration"]["needs_restart"], "ops.enabled was" in self.doctor()), (["store.map_size"], False))
        os.remove(self.path("store.key"))
        self.cert("key", self.path("store.key"))
        self.assertRegex(self.say("reload", "--dry-run", status=REFUSED), "keys +would be refused.*another key")

    def test_a_dry_run_puts_no_list_in_force(self) -> None:
        self.serve()
        shutil.copytree(self.path("pki"), self.path("elsewhere"))
        self.cert("revoke", self.path("elsewhere/ca"), self.path("elsewhere/second.pem"))
        self.write("pki/ca.pem", "".join(Path(self.path("elsewhere/ca." + kind)).read_text() for kind in ("pem", "crl")))
        self.assertRegex(self.say("reload", "--dry-run"), "certificates +would be taken")
        self.say("health", who="second")
        self.assertRegex(self.say("reload"), "certificates +taken")
        self.assertNotEqual(run(BUILD + "/biomatch", "health", *self.client_options(self.daemon.port, "second")).returncode, 0)

    def test_a_dry_run_prints_what_the_reload_prints(self) -> None:
        self.serve("activation: two_persons")
        self.write("policy.yaml", SLIP)
        self.edit("biomatchd.yaml", "ops:\n", "log: {level: error}\nops:\n")
        self.certify("localhost")
        preview, real = (json.loads(self.say("reload", "--json", *words, status=REFUSED))["parts"] for words in (["--dry-run"], []))
        self.assertEqual(preview, real)
        self.assertEqual([part["part"] for part in real if not part.get("taken")], ["policy", "certificates"])
        self.assertIn(SAID, real[2]["review"])

    def test_an_automatic_map_waits_for_nothing(self) -> None:
        """The daemon's own map takes up addresses, so `auto` may now come out smaller than at the start."""
        self.serve()
        self.edit("biomatchd.yaml", "64MiB", "auto")
        self.restart()
        pid = self.daemon.process.pid
        taken = int(Path("/proc/%d/statm" % pid).read_text().split()[0]) * resource.getpagesize()
        resource.prlimit(pid, resource.RLIMIT_AS, (taken + (16 << 30), resource.RLIM_INFINITY))
        self.assertNotIn("store.map_size", self.say("reload"))
        self.assertNotIn("waits for a restart", self.doctor())
        self.edit("biomatchd.yaml", "auto", "64MiB")
        self.assertIn("store.map_size waits for a restart", self.say("reload"))

    def test_a_wrong_ca_waits(self) -> None:
        self.serve()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/gate"), "biomatch://example/hall/gate/1")
        gate = Client(self, self.daemon.port, "gate")
        gate.call("/grpc.health.v1.Health/Check", health.HealthCheckRequest(), health.HealthCheckResponse)
        self.cert("ca", self.path("pki/other"))
        former, other = (Path(self.path("pki/%s.pem" % name)).read_text() for name in ("ca", "other"))
        self.write("former.pem", former)
        self.write("pki/ca.pem", former + other)
        self.assertNotIn("locks out", self.say("reload"))

        def say(*words: str, who: str = "admin") -> str:
            done = run(BUILD + "/biomatch", *words, *self.client_options(self.daemon.port, who), "--ca=" + self.path("former.pem"))
            return str(done.stdout + done.stderr)
        self.cert("endpoint", self.path("pki/other"), self.path("pki/moved"), "biomatch://example/test/admin/2")
        self.cert("revoke", self.path("pki/ca"), self.path("pki/second.pem"))
        self.write("pki/ca.pem", other)
        self.assertRegex(say("reload", "--dry-run"), "certificates +would be refused.*\n.*locks out 2 of 2 endpoints, including you")
        self.assertRegex(say("reload", who="moved"), "certificates +refused.*\n.*locks out 2 of 3 endpoints, but not you")
        self.assertIn("refused the TLS connection", say("health", who="second"))

        # Nobody is connected when the next list arrives, and the file still waits.
        gate.channel.close()
        wait_for(lambda: not self.daemon.metrics()["biomatch_connections"], "the gate to leave")
        refusals = self.daemon.events("certificates_refused")
        os.utime(self.path("pki/ca.crl"))
        wait_for(lambda: self.daemon.events("certificates_refused") > refusals, "the list")
        self.assertIn("SERVING", say("health", who="gate"))
        self.assertRegex(say("reload", "--confirm", who="moved"), "certificates +taken")
        self.assertIn("refused the TLS connection", say("health", who="gate"))

        self.cert("ca", self.path("pki/third"))
        self.cert("server", self.path("pki/third"), self.path("pki/next"), "localhost", "127.0.0.1")
        for kind in ("key", "pem"):
            os.rename(self.path("pki/next." + kind), self.path("pki/server." + kind))
        self.assertRegex(say("reload", who="moved"), "certificates +refused.*\n.*neither its former one nor in server.client_ca")

    def health(self, who: str) -> str:
        done = run(BUILD + "/biomatch", "health", *self.client_options(self.daemon.port, who), "--ca=" + self.path("former.pem"))
        return str(done.stdout + done.stderr)

    def hang_up(self) -> None:
        """Reloads by a signal while nobody is connected."""
        def reloads() -> int:
            return int(self.daemon.events("certificates_refused") + self.daemon.events("certificates_taken"))
        wait_for(lambda: not self.daemon.metrics()["biomatch_connections"], "everybody to leave")
        before = reloads()
        self.daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: reloads() > before, "the reload")

    def test_a_wrong_ca_waits_for_endpoints_that_are_switched_off(self) -> None:
        self.serve()
        shutil.copy(self.path("pki/ca.pem"), self.path("former.pem"))
        for name in "other", "spare":
            self.cert("ca", self.path("pki/" + name))
        former, other, spare = (Path(self.path("pki/%s.pem" % name)).read_text() for name in ("ca", "other", "spare"))
        self.cert("endpoint", self.path("pki/other"), self.path("pki/gate"), "biomatch://example/hall/gate/1")
        self.write("pki/ca.pem", former + other + spare)
        self.hang_up()
        self.assertIn("SERVING", self.health("gate"))
        # No endpoint has a certificate of the spare CA.
        self.write("pki/ca.pem", former + other)
        self.hang_up()
        self.assertEqual(self.daemon.events("certificates_refused"), 0)
        self.write("pki/ca.pem", former)
        self.hang_up()
        self.assertIn("locks out 1 of 2 endpoints", self.daemon.log())
        self.assertIn("SERVING", self.health("gate"))
        # A gate that has left the estate holds nothing up.
        self.write("policy.yaml", POLICY.replace("count: 9", "count: 9, retired: [1]"))
        self.write("pki/ca.pem", former + spare)
        self.assertRegex(self.say("reload", "--dry-run"), "certificates +would be taken")
        self.assertRegex(self.say("reload"), "certificates +taken")

    def test_a_signal_does_not_load_a_refused_ca(self) -> None:
        """The daemon remembers no personal certificates, so only the first review sees this officer."""
        self.serve()
        shutil.copy(self.path("pki/ca.pem"), self.path("former.pem"))
        self.cert("ca", self.path("pki/other"))
        self.cert("endpoint", self.path("pki/other"), self.path("pki/chan"), "biomatch://example/test/admin/2", "--officer=Chan")
        self.write("pki/ca.pem", "".join(Path(self.path("pki/%s.pem" % name)).read_text() for name in ("ca", "other")))
        self.hang_up()
        shutil.copy(self.path("former.pem"), self.path("pki/ca.pem"))
        self.assertIn("including you", self.say("reload", who="chan", status=REFUSED))
        self.hang_up()
        self.assertIn("SERVING", self.health("chan"))
        self.assertIn("an earlier reload", self.say("reload", status=REFUSED))
        self.assertRegex(self.say("reload", "--confirm"), "certificates +taken")
        self.assertIn("refused the TLS connection", self.health("chan"))

    def test_a_wrong_ca_still_waits_after_an_unreadable_key(self) -> None:
        self.serve()
        self.daemon.stop()
        self.cert("revoke", self.path("pki/ca"), self.path("pki/second.pem"))
        # Root, too, must be refused by a file's mode.
        self.daemon = self.start(prefix=() if os.geteuid() else ("setpriv", "--bounding-set=-dac_override,-dac_read_search"))
        self.cert("ca", self.path("pki/other"))
        shutil.copy(self.path("pki/ca.pem"), self.path("former.pem"))
        shutil.copy(self.path("pki/other.pem"), self.path("pki/ca.pem"))
        asked = (*self.client_options(self.daemon.port, "admin"), "--ca=" + self.path("former.pem"))
        self.assertIn("locks out 1 of 1", run(BUILD + "/biomatch", "reload", *asked).stdout)
        os.chmod(self.path("pki/server.key"), 0)
        self.assertIn("Permission denied", run(BUILD + "/biomatch", "reload", *asked).stdout)
        os.chmod(self.path("pki/server.key"), 0o600)

        wait_for(lambda: not self.daemon.metrics()["biomatch_connections"], "the administrator to leave")
        os.utime(self.path("pki/ca.crl"))
        wait_for(lambda: self.daemon.events("certificates_refused") + self.daemon.events("certificates_taken") > 2, "the list")
        self.assertIn("SERVING", run(BUILD + "/biomatch", "health", *asked).stdout)

    def test_confirming_does_not_replace_the_second_person(self) -> None:
        self.serve("activation: two_persons")
        self.write("policy.yaml", SLIP)
        propose = ("policy", "propose", self.path("policy.yaml"), "--officer=Chan")
        self.assertRegex(self.say(*propose, status=REFUSED), "--confirm.*\n  " + SAID)
        self.assertIn(SAID, self.say(*propose, "--confirm"))
        self.assertIn("two persons decide", self.say("reload", "--confirm", status=REFUSED))
        self.assertIn("POLICY_OWN", self.say("policy", "approve", "2", "--officer=Chan", status=REFUSED))
        self.assertEqual(self.state(), ("one", 0))
        self.assertIn(SAID, self.say("policy", "show", "2", who="second"))
        self.say("policy", "approve", "2", "--officer=Wong", who="second")
        wait_for(lambda: self.state() == ("two", 0), "the approved version")
        self.restart()
        self.assertEqual(self.state(), ("two", 1))
        self.say("reload", "--confirm")
        self.assertEqual(self.state(), ("two", 0))

    def serve_with_one_network(self) -> None:
        self.pack = self.path("pack")
        shutil.copytree(FACEPLUGIN, self.pack)
        # A pack of `calibrate --new` has the same network under this name.
        shutil.move(self.pack + "/model/fr_liveness.onnx", self.pack + "/model/liveness.onnx")
        with open(FACEPLUGIN + "/manifest.yaml", encoding="utf-8") as manifest:
            self.write("pack/manifest.yaml", manifest.read().replace("fr_liveness.onnx", "liveness.onnx"))
        self.write("policy.yaml", UNATTENDED)
        self.serve()

    def test_one_liveness_network_holds_up_going_live(self) -> None:
        self.serve_with_one_network()
        self.assertRegex(self.doctor(), "only one liveness network.*\n.* packs --liveness=.*/pack .*--source(?s:.*)mend: .*liveness")
        self.write("policy.yaml", UNATTENDED.replace("count: 9", "count: 9, judges_liveness: true"))
        self.assertNotRegex(self.doctor(), "mend: .*liveness")

    @needs("data")
    def test_three_networks_count_after_a_restart(self) -> None:
        self.serve_with_one_network()
        done = run(BUILD + "/biomatch", "packs", "--liveness=" + self.pack, "--source=" + MINIVISION)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(self.doctor(), "has loaded only one(?s:.*)mend: .*liveness")
        self.restart()
        self.assertNotRegex(self.doctor(), "mend: .*liveness")


if __name__ == "__main__":
    unittest.main()
