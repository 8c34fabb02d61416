#!build/venv/bin/python3 -B
# Build: release
"""Machines' certificates renew themselves: `cert renew` beside the CA, and `cert fetch` at each machine."""
import json
import os
import shutil
import ssl
import stat
import time
import unittest
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from cryptography import x509

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, FACEPLUGIN, ROOT, Place, moved_clock, needs, own_port, run, wait_for
from persons import STANDBY
from postgres import Postgres
from releases import PREVIOUS
from served import POLICY

ESTATE = "estate:\n" + "".join("  - {site: hall, class: %s, count: %d}\n" % row for row in (("lane", 40), ("admin", 2), ("standby", 2)))
SERVER = "localhost"


def lane(number: int) -> str:
    return "biomatch://example/hall/lane/%d" % number


def load(path: str) -> x509.Certificate:
    return x509.load_pem_x509_certificate(Path(path).read_bytes())


class Estate(Place):
    """Certificates are issued 270 days ago, so that they are due without a change of the daemon's clock."""

    policy = POLICY + STANDBY + ESTATE
    issuer = BUILD

    def command(self, *words: str, status: int = 0, days: int = 0, build: str = BUILD) -> str:
        clock = moved_clock("%+dd" % days) if days else self.environment
        done = run(build + "/biomatch", *words, cwd=self.dir, env={**os.environ, **clock, "PATH": self.dir + ":" + os.environ["PATH"]})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def cert(self, *words: str) -> None:
        self.command("cert", *words, days=-270, build=self.issuer)

    def make_keys(self) -> None:
        os.mkdir(self.path("pki"))
        self.cert("ca", "pki/ca")
        self.cert("endpoint", "pki/ca", "pki/admin", "biomatch://example/hall/admin/1", "--officer=Ada")
        self.cert("endpoint", "pki/ca", "pki/lane", lane(40), "--days=20y")
        self.cert("key", "store.key")
        shutil.copy(self.path("pki/ca.pem"), self.path("trusted.pem"))

    def configuration(self, more: str = "") -> str:
        return str(super().configuration(more).replace("ops:\n  listen: 127.0.0.1:0", "  json: true\nops:\n  listen: 127.0.0.1:%d" % own_port(self)))

    def machine(self, name: str, more: str = "") -> Site:
        """It has a server's certificate of its own, and no key of the CA."""
        made = Site(self, name, more)
        os.unlink(made.path("pki"))
        os.mkdir(made.path("pki"))
        shutil.copy(self.path("pki/ca.pem"), made.path("pki"))
        self.cert("server", "pki/ca", made.path("pki/server"), name, "localhost", "127.0.0.1")
        return made

    def single(self) -> Site:
        self.cert("server", "pki/ca", "pki/server", SERVER, "127.0.0.1")
        made = Site(self, "one")
        made.start()
        return made

    def gate(self, number: int, *more: str) -> str:
        self.cert("endpoint", "pki/ca", "gate%d" % number, lane(number), *more)
        return "gate%d" % number

    def call(self, site: Site, name: str, *words: str, status: int = 0) -> str:
        return self.command(*words, "--target=localhost:%d" % site.port, "--ca=trusted.pem", "--cert=%s.pem" % name, "--key=%s.key" % name, status=status)

    def fetch(self, site: Site, name: str, status: int = 0) -> Any:
        return json.loads(self.call(site, name, "cert", "fetch", "--json", status=status))["replaced"]

    def fetch_all(self, site: Site) -> list[str]:
        told = json.loads(self.command("cert", "fetch", "--all", "--json", "--config=" + site.path("biomatchd.yaml")))
        return sorted(os.path.relpath(path, os.path.realpath(self.dir)) for path in told["replaced"])

    def renew(self, site: Site, *more: str, status: int = 0) -> list[str]:
        self.told = json.loads(self.command("cert", "renew", "--json", "--signer=pki/ca", "--config=" + site.path("biomatchd.yaml"), *more, status=status))
        return sorted(self.told.get("renewed", ()))

    def known(self, site: Site) -> Any:
        return json.loads(site.daemon.page("/certificates")[1])["machines"]

    def await_known(self, site: Site, count: int, fetched: bool) -> None:
        wait_for(lambda: sum(row["fetched"] == fetched and row["name"] != lane(40) for row in self.known(site)) == count, "the items")

    def await_changes(self, site: Site, count: float) -> None:
        wait_for(lambda: site.daemon.metrics()["biomatch_changes_total"] >= count, "the items")

    def taken(self, site: Site, *words: str) -> None:
        before = site.daemon.events("certificates_taken")
        if words:
            self.command(*words)
        else:
            self.call(site, "pki/admin", "reload", "--purpose=office")
        wait_for(lambda: site.daemon.events("certificates_taken") > before, "the files")

    def go(self, site: Site, days: int, confirm: bool = True) -> None:
        site.stop()
        self.environment = site.environment = moved_clock("%+dd" % days)
        if confirm:
            site.confirm_clock()
        site.start()

    def first_end(self, site: Site) -> tuple[str, str, bool]:
        """Returns the first lane in the list of ends: its name, its date, and whether it is due."""
        end, = (end for end in json.loads(site.daemon.page("/status")[1])["ends"] if end["what"] == "endpoint" and "/lane/" in end["name"])
        return end["name"], end["date"], end["due"]

    def end_of(self, name: str) -> str:
        return load(self.path(name + ".pem")).not_valid_after.strftime("%FT%TZ")

    def sign_by_hand(self, name: str, life: int, *more: str, days: int = 0) -> None:
        """OpenSSL signs with the CA's key, and writes no uses into the certificate."""
        done = run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "group:P-256", "-noenc", "-keyout", name + ".key", "-out", name + ".pem",
                   "-subj", "/CN=" + name, "-days", str(life), "-CA", "pki/ca.pem", "-CAkey", "pki/ca.key", "-addext", "basicConstraints=CA:FALSE", *more,
                   cwd=self.dir, env={**os.environ, **moved_clock("%+dd" % days)})
        self.assertEqual(done.returncode, 0, done.stderr)

    def expect_served(self, site: Site) -> None:
        self.assertEqual(site.daemon.metrics()['biomatch_certificate_expiry_seconds{certificate="server"}'],
                         ssl.cert_time_to_seconds(load(site.path("pki/server.pem")).not_valid_after.strftime("%b %d %T %Y GMT")))


class RenewalTest(Estate):
    def test_who_is_renewed(self) -> None:
        site = self.single()
        gate, revoked, shortened = self.gate(1), self.gate(2), self.gate(3)
        others = [self.gate(4, "--days=300"), self.gate(41), "pki/admin", "pki/lane", revoked, shortened]
        silent = self.gate(5)
        for name in [gate, *others]:
            self.assertEqual(self.fetch(site, name), [])
        self.taken(site, "cert", "revoke", "pki/ca", lane(2))
        self.command("renew", shortened + ".pem", "--days=20", "--config=biomatchd.yaml")
        # The use of six certificates and the revocation list survive a restart.
        self.await_changes(site, 7)
        site.serve(BUILD)
        record = Path(self.path("pki/ca.issued")).read_text()
        self.assertEqual(self.renew(site, "--dry-run", status=3), [lane(1), SERVER])
        self.assertEqual((self.fetch(site, gate), Path(self.path("pki/ca.issued")).read_text()), ([], record))
        self.assertEqual(self.renew(site, status=3), [lane(1), SERVER])
        self.assertEqual([(row["name"], "silent" in row["why"]) for row in self.told["remarks"]], [(lane(5), True)])
        self.call(site, silent, "health")
        self.assertEqual(self.renew(site), [lane(5)])
        ca = load(self.path("pki/ca.pem"))
        self.assertGreater(ca.not_valid_after - ca.not_valid_before, timedelta(30 * 365))
        self.assertEqual(x509.load_pem_x509_crl(Path(self.path("pki/ca.crl")).read_bytes()).next_update, ca.not_valid_after)

    def test_fetch_keeps_all_else_of_the_file(self) -> None:
        site, gate = self.single(), self.gate(1)
        real, rest = Path(self.path("real.pem")), Path(self.path("trusted.pem")).read_text()
        real.write_text("# a gate\n" + Path(self.path("gate1.pem")).read_text() + rest)
        real.chmod(0o640)
        owner = (os.geteuid() or 1, os.getegid() if os.geteuid() else 2)
        os.chown(real, *owner)
        os.unlink(self.path("gate1.pem"))
        os.symlink(real, self.path("gate1.pem"))
        self.fetch(site, gate)
        self.renew(site)

        def curl(body: str) -> Any:
            return json.loads(run("curl", "-sS", "--noproxy", "*", "--cacert", "trusted.pem", "--cert", "gate1.pem", "--key", "gate1.key", "--json", body,
                                  "https://localhost:%d/biomatch.node.v1.CertificateService/FetchCertificate" % site.port, cwd=self.dir).stdout)
        answer = curl("{}")
        self.assertIn("certificate", answer)
        renewal = answer["certificate"]
        self.assertEqual(curl('{"certificate": "none"}')["code"], "invalid_argument")
        self.command("cert", "fetch", "--target=localhost:%d,localhost:%d" % (own_port(self), site.port), "--ca=trusted.pem", "--cert=gate1.pem",
                     "--key=gate1.key")
        self.assertEqual(real.read_text(), "# a gate\n" + renewal + rest)
        self.assertEqual((stat.S_IMODE(real.stat().st_mode), real.stat().st_uid, real.stat().st_gid), (0o640, *owner))
        self.assertFalse(curl("{}").get("certificate"))

    def test_all_of_a_machine(self) -> None:
        site = self.single()
        os.makedirs(self.path("biomatch/doors"))
        target = "localhost:%d" % site.port
        for folder in ("osia", "mosip"):
            os.mkdir(self.path("biomatch-" + folder))
            self.write("biomatch-%s/%s.yaml" % (folder, folder), Path(ROOT, "config", folder + ".yaml").read_text().replace("localhost:8443", target))
        for folder in ("biomatch", "biomatch/doors", "biomatch-osia", "biomatch-mosip"):
            shutil.copy(self.path("pki/ca.pem"), self.path(folder))
        names = ["one/pki/promote", "one/pki/archive", "one/pki/siem", "biomatch/gate", "biomatch/doors/1", "biomatch-osia/client", "biomatch-mosip/client"]
        for number, name in enumerate(names, 1):
            self.cert("endpoint", "pki/ca", name, lane(number))
        self.cert("server", "pki/ca", "biomatch-osia/server", "osia.example")
        self.write("biomatch/doors/1.conf", "BIOMATCH_TARGET='%s'\n" % target)
        self.write("biomatch/profiles.yaml", "default: {target: '%s', cert: gate.pem, key: gate.key, ca: ca.pem}\n" % target)
        self.write("systemctl", '#!/bin/sh\necho "$1 $3" >>units\n')
        os.chmod(self.path("systemctl"), 0o755)
        self.assertEqual(self.fetch_all(site), [])
        self.renew(site)
        self.assertEqual(self.fetch_all(site), sorted(name + ".pem" for name in [*names, "one/pki/server", "biomatch-osia/server"]))
        self.expect_served(site)
        self.assertEqual(site.daemon.events("policy_taken"), 0)
        self.assertEqual(Path(self.path("units")).read_text(), "try-reload-or-restart biomatch-osia.service\ntry-restart biomatch-door@1.service\n")

    def test_offline_ca_spreads_a_site_over_weeks(self) -> None:
        offline = ("--signer=pki/ca", "--policy=policy.yaml")
        self.command("cert", "estate", "all", "--class=lane", *offline)
        gates = [path.read_text() for path in Path(self.path("all/hall/lane")).glob("*.pem")]
        weekly = []
        for day in range(218, 268, 7):
            now = int(time.time()) + day * 86400
            self.write("seen.json", json.dumps({"time": now, "clock_doubted": False, "machines": [
                {"certificate": pem, "seen": now, "used_until": now + (365 - day) * 86400, "fetched": True, "revoked": False, "listed": True}
                for pem in gates]}))
            weekly.append(len(json.loads(self.command("cert", "renew", "--seen=seen.json", "--json", *offline, days=day))["renewed"]))
        self.assertEqual((weekly[0], sum(weekly), Path(self.path("pki/ca.renewed")).read_text().count("BEGIN")), (0, 39, 39))
        self.assertLessEqual(max(weekly), 8)
        for day in (0, 280):
            self.assertIn("clock differs", self.command("cert", "renew", "--seen=seen.json", *offline, days=day, status=3))
        self.assertIn("save it again", self.command("cert", "renew", "--seen=policy.yaml", *offline, status=6))

    def test_list_lasts_as_long_as_its_ca(self) -> None:
        self.command("cert", "revoke", "pki/ca", lane(40))
        self.command("cert", "ca", "longer", "--use-key=pki/ca.key", "--days=40y")
        shutil.copy(self.path("longer.pem"), self.path("pki/ca.pem"))
        self.write("seen.json", json.dumps({"time": int(time.time()), "clock_doubted": False, "machines": []}))
        lists = []
        for _ in range(2):
            self.command("cert", "renew", "--seen=seen.json", "--config=biomatchd.yaml")
            lists.append(x509.load_pem_x509_crl(Path(self.path("pki/ca.crl")).read_bytes()))
        self.assertEqual((lists[0], len(lists[0]), lists[0].next_update), (lists[1], 2, load(self.path("longer.pem")).not_valid_after))

    def test_older_copy_of_the_ca(self) -> None:
        site, gates = self.single(), [self.gate(1), self.gate(2)]
        record = Path(self.path("pki/ca.issued")).read_text()
        for name in (*gates, self.gate(3)):
            self.fetch(site, name)
        self.taken(site, "cert", "revoke", "pki/ca", lane(2))
        self.write("pki/ca.issued", record)
        os.unlink(self.path("pki/ca.crl"))
        self.assertEqual(self.renew(site), [lane(1), lane(3), SERVER])
        self.assertEqual(self.fetch(site, gates[0]), ["gate1.pem"])
        self.write("pki/ca.issued", record)
        self.command("cert", "revoke", "pki/ca", lane(1))
        self.taken(site)
        self.call(site, gates[0], "health", status=5)
        self.assertEqual(self.fetch(site, "gate3"), ["gate3.pem"])

    def test_next_ca(self) -> None:
        site = self.single()
        for number in (1, 2, 3):
            self.command("cert", "endpoint", "pki/ca", "gate%d" % number, lane(number))
        self.renew(site)
        self.fetch_all(site)
        self.command("cert", "ca", "pki/next", "--signer=pki/ca")
        self.command("cert", "ca", "partner")
        self.command("cert", "ca", "planted", "--signer=partner")
        former, successor, planted = (Path(self.path(name + ".pem")).read_text() for name in ("pki/ca", "pki/next", "planted"))
        self.write("pki/ca.pem", former + successor + planted)
        self.assertEqual([self.fetch(site, name) for name in ("gate1", "gate2", "pki/lane")], [["trusted.pem"], [], []])
        self.assertEqual(Path(self.path("trusted.pem")).read_text(), former + successor)
        shutil.copy(self.path("pki/next.key"), self.path("pki/ca.key"))
        self.assertEqual(self.renew(site, status=3), [lane(1), lane(2), lane(40)])
        # The daemon has not been reloaded, so it refuses the new CA's certificate.
        before = Path(self.path("gate1.pem")).read_text()
        self.assertEqual(self.fetch(site, "gate1", status=5), [])
        self.assertEqual([path.read_text() for path in Path(self.dir).glob("gate1.pem*")], [before])
        self.taken(site, "cert", "revoke", "pki/ca", lane(2))
        self.call(site, "gate2", "health", status=5)
        self.assertEqual(self.fetch(site, "gate1") + self.fetch(site, "pki/lane"), ["gate1.pem", "pki/lane.pem"])
        # The server waits for the third gate, which has been switched off.
        self.assertEqual(self.renew(site, status=3), [])
        self.assertEqual((self.fetch(site, "gate3"), self.renew(site), self.renew(site)), ([], [lane(3)], []))
        self.assertEqual((self.fetch(site, "gate3"), self.renew(site)), (["gate3.pem"], [SERVER]))
        self.assertEqual(self.fetch_all(site), ["one/pki/server.pem"])
        self.taken(site, "cert", "revoke", "pki/next", "pki/lane.pem")
        self.call(site, "pki/lane", "health", status=5)
        self.write("pki/ca.pem", successor)
        self.assertEqual(self.fetch(site, "gate1"), ["trusted.pem"])
        self.assertEqual(Path(self.path("trusted.pem")).read_text(), successor)

    def test_move_to_an_offices_pki(self) -> None:
        """Both timers run between all steps. Our renewals for the server and the second gate are later than the office's."""
        site, gates = self.single(), [self.gate(1), self.gate(2)]
        files = [*gates, "pki/server"]

        def timers() -> list[str]:
            return self.renew(site) + [file for gate in gates for file in self.fetch(site, gate)] + self.fetch_all(site)
        self.cert("ca", "office")  # It has the same name as ours.
        office = Path(self.path("office.pem")).read_text()
        for name in "pki/ca.pem", "trusted.pem":
            self.write(name, Path(self.path(name)).read_text() + office)
        self.taken(site)
        for name, kind, names in ("gate1", "endpoint", [lane(1)]), ("gate2", "endpoint", [lane(2)]), ("pki/server", "server", [SERVER, "127.0.0.1"]):
            self.command("cert", kind, "office", name + "-next", *names, "--use-key=%s.key" % name, "--days=2y" if name == "gate1" else "--days=300",
                         days=-1)
        os.rename(self.path("gate1-next.pem"), self.path("gate1.pem"))
        for gate in gates:
            self.fetch(site, gate)
        self.assertEqual(self.renew(site), [lane(2), SERVER])
        for name in files[1:]:
            os.rename(self.path(name + "-next.pem"), self.path(name + ".pem"))
        self.taken(site)
        moved = [load(self.path(name + ".pem")) for name in files]
        self.assertEqual(timers(), [])
        self.assertEqual(self.call(site, "gate2", "cert", "fetch"), "There is no renewal to fetch.\n")
        self.assertIn("server.pem, because the later certificate is from another CA",
                      self.command("cert", "fetch", "--all", "--config=" + site.path("biomatchd.yaml")))
        self.assertEqual(timers(), [])
        self.write("pki/ca.pem", office)
        self.write("trusted.pem", office)
        site.serve(BUILD)
        self.assertEqual([self.fetch(site, gate) for gate in gates] + [self.fetch_all(site)], [[], [], []])
        self.assertEqual([load(self.path(name + ".pem")) for name in files], moved)
        self.assertEqual(self.first_end(site), (lane(2), self.end_of("gate2"), False))

    def test_page_gets_nothing_foreign_or_ended_signed(self) -> None:
        """The page calls all of them in use. Only the servers may be daemons, which fetch without a connection."""
        self.cert("server", "pki/ca", "server", SERVER)
        self.cert("server", "pki/ca", "node", "node.example", "biomatch://example/hall/standby/1")
        self.command("cert", "ca", "partner")
        self.write("pki/ca.pem", Path(self.path("pki/ca.pem")).read_text() + Path(self.path("partner.pem")).read_text())
        self.command("cert", "endpoint", "pki/ca", "gate3", lane(3))
        self.command("cert", "server", "partner", "foreign", SERVER, lane(3), "--use-key=gate3.key", "--days=400")
        self.command("cert", "endpoint", "pki/ca", "unfetched", lane(4))
        self.cert("server", "pki/ca", "both", "gate.example", lane(5))
        self.sign_by_hand("bare", 365, "-addext", "subjectAltName=URI:" + lane(2), days=-270)
        now = int(time.time()) + 300 * 86400
        self.write("seen.json", json.dumps({"time": now, "clock_doubted": False, "machines": [
            {"certificate": Path(self.path(name + ".pem")).read_text(), "seen": now, "revoked": False, "listed": True,
             "fetched": name != "unfetched", "used_until": now + (-86400 if name == "unfetched" else 86400)}
            for name in (self.gate(1), "bare", "foreign", "unfetched", "both", "server", "node")]}))
        told = json.loads(self.command("cert", "renew", "--seen=seen.json", "--json", "--signer=pki/ca", "--policy=policy.yaml", days=300, status=3))
        self.assertEqual(told["renewed"], [SERVER, "biomatch://example/hall/standby/1"])
        self.assertEqual([row["name"] for row in told["remarks"] if "has ended" in row["why"]], [lane(1), lane(4), lane(2), lane(5)])

    def test_after_the_end(self) -> None:
        """Two gates are switched off, and a server is scrapped. One gate has a certificate that server.endpoint_names maps."""
        self.cert("server", "pki/ca", "scrapped", "scrapped.example")
        self.cert("server", "pki/ca", "pki/server", SERVER)
        site, gate = Site(self, "one"), self.gate(1)
        site.server = '  endpoint_names: {"CN=spare-{n}": "biomatch://example/hall/standby/{n}"}\n'
        site.serve(BUILD)
        self.sign_by_hand("spare-1", 140)
        self.fetch(site, gate)
        self.assertEqual(self.renew(site, status=3), [lane(1), SERVER])
        self.await_changes(site, 2)
        self.go(site, 50)
        stored = site.daemon.metrics()["biomatch_changes_total"]
        self.command("health", "--target=localhost:%d" % site.port, "--ca=trusted.pem", "--cert=spare-1.pem", "--key=spare-1.key")
        wait_for(lambda: [row for row in self.known(site) if "standby" in row["name"]], "the mapped name")
        self.await_changes(site, stored + 1)
        self.go(site, 92)
        self.assertEqual(self.first_end(site), (lane(1), self.end_of(gate), True))
        self.assertIn(self.end_of("spare-1"), [end["date"] for end in json.loads(site.daemon.page("/status")[1])["ends"]])
        self.renew(site, status=3)
        self.assertIn((lane(1), True), [(row["name"], "not fetched" in row["why"]) for row in self.told["remarks"]])
        # The daemon's certificate and its unfetched renewal have both ended.
        self.go(site, 400)
        self.assertEqual((self.renew(site), self.fetch_all(site)), ([SERVER], ["one/pki/server.pem"]))
        self.call(site, "pki/lane", "cert", "fetch", "scrapped.pem")
        self.assertEqual(self.renew(site), [])

    def test_years(self) -> None:
        site, gate = self.single(), self.gate(1)
        self.fetch(site, self.gate(2))
        self.fetch(site, gate)
        self.renew(site)
        self.await_changes(site, 3)
        self.go(site, 50, confirm=False)
        self.assertEqual(self.renew(site, status=3), [])
        self.assertIn("doubts its clock", self.told["error"]["message"])
        self.go(site, 50)
        self.fetch(site, gate)
        self.fetch_all(site)
        self.renew(site, status=3)
        self.assertEqual([(row["name"], "not fetched" in row["why"]) for row in self.told["remarks"]], [(lane(2), True)])
        lines = []
        for day in (270, 540, 810):
            self.go(site, day)
            self.fetch(site, gate)
            self.assertEqual(self.renew(site, status=3 * (day < 365)), [lane(1), SERVER])
            self.assertEqual(self.fetch(site, gate) + self.fetch_all(site), ["gate1.pem", "one/pki/server.pem"])
            lines.append(Path(self.path("pki/ca.issued")).read_text().count("\n"))
        self.assertEqual(len(set(lines)), 1, lines)
        self.assertGreater(load(self.path("gate1.pem")).not_valid_after, datetime.now() + timedelta(810 + 363))
        wait_for(lambda: lane(2) not in [row["name"] for row in self.known(site)], "the silent gate's item to end")

    def test_ca_on_a_standby(self) -> None:
        leader = self.machine("leader")
        standby = self.machine("standby", follow(leader, None))
        self.cert("endpoint", "pki/ca", standby.path("pki/standby"), "biomatch://example/hall/standby/2")
        leader.serve(BUILD)
        standby.copy_from(leader).serve(BUILD)
        self.fetch(leader, self.gate(1))
        self.fetch(standby, self.gate(2))
        self.await_known(leader, 5, True)
        self.await_known(standby, 5, True)
        self.assertEqual(len(self.renew(standby)), 5)
        self.await_known(leader, 5, False)
        self.assertEqual(self.fetch_all(standby), ["standby/pki/server.pem", "standby/pki/standby.pem"])
        # Neither daemon has the CA's record, and no daemon remembers a connection.
        self.assertEqual(self.fetch(leader, "gate1"), ["gate1.pem"])
        self.await_known(standby, 2, False)
        leader.stop()
        standby.stop()
        standby.start()
        self.assertEqual(self.first_end(standby), (lane(2), self.end_of("gate2"), False))
        standby.stop()
        leader.start()
        self.assertEqual(self.fetch(leader, "gate2") + self.fetch_all(leader), ["gate2.pem", "leader/pki/server.pem"])


@needs("postgres", "former")
class ClusterTest(Estate):
    """The previous release has issued the certificates, and still runs on one node."""

    pack = FACEPLUGIN
    issuer = PREVIOUS

    def test_three_nodes(self) -> None:
        self.postgres = Postgres(self)
        one, two, old = (self.machine(name).share() for name in ("one", "two", "old"))
        old.install(PREVIOUS).offline("--log-init")
        for site, build in ((one, BUILD), (two, BUILD), (old, PREVIOUS)):
            site.serve(build)
        self.call(two, self.gate(1), "health")
        self.await_known(one, 4, True)
        self.assertEqual(self.renew(one), [lane(1), "old", "one", "two"])
        for site in two, old:
            self.await_known(site, 4, False)
        self.assertEqual(self.first_end(one), (lane(1), self.end_of("gate1"), False))
        one.stop()
        self.assertEqual(self.fetch(old, "gate1") + self.fetch_all(two), ["gate1.pem", "two/pki/server.pem"])
        self.expect_served(two)
        self.await_changes(old, two.daemon.metrics()["biomatch_changes_total"])
        self.call(old, "gate1", "health")
        old.offline("--fsck")


if __name__ == "__main__":
    unittest.main()
