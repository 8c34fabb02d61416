"""The pair of docs/border.md and the three nodes of docs/machines.md, with the shipped policy and one endpoint of each kind."""
from __future__ import annotations

import itertools
import os
import re
import shlex
import shutil
import sys
import tempfile
import unittest
import unittest.mock
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from country import Country
from drawn import Crowd, Seal
from harness import PACK, ROOT, own_port, wait_for
from messages import enrolment
from outages_hosts import Clock, Host, Server
from postgres import Postgres
from served import ENROLMENT, Client
from vaults import Vault

sys.path.insert(0, ROOT + "/tests")
import pages  # noqa: E402

CA, OFFICE = "/etc/biomatchd/pki/ca", "biomatch://hongkong/immigration-headquarters/"
PREPARE_NODE, = re.findall("biomatch node prepare .*", pages.read("docs/machines.md"))
NAME_VAULT = pages.blocks(pages.read("docs/recovery.md#copy-the-backups-to-a-vault"))[0][1]
DEVICES = {"gate": "echannel-departure", "counter": "arrival-counter", "registry": "id-registration-counter"}
# A further gate is switched off for months. Its number makes its renewal due while it still counts as in use.
SPARE = "biomatch://hongkong/lo-wu/echannel-departure/3"
RESIDENTS = 620  # the policy's FPIR of 1 % needs 600
# The residents are drawn templates. The endpoints connect only for their calls, so their site has no opening hours.
OWN_POLICY = """
  - {name: drawn-import, legal_basis: test, classes: [admin], operations: [enrol], pictures: files, galleries: [residents], priority: bulk}
keep_audit: 3 years
opening: {hours: {lo-wu: irregular}}
estate:
  - {site: lo-wu, class: echannel-departure, first: 3, count: 1}
"""


def small_policy() -> str:
    """Returns the shipped policy for one site without kiosks and vehicles."""
    shipped = Path(ROOT, "config/hongkong.yaml").read_text(encoding="utf-8")
    purposes, estate = shipped.split("\nopening:")
    purposes = re.sub(r"  - name: .*\n(    .*\n)*    classes: \[(.*-kiosk|vehicle-.*)\]\n(    .*\n)*", "", purposes)
    return (purposes + OWN_POLICY + "".join("  - {site: lo-wu, class: %s, count: 1}\n" % kind for kind in DEVICES.values())
            + estate[estate.index("  - {site: immigration-headquarters, class: admin"):])


class Installation:
    """The first server has the CA. The last one is the one that gets lost."""

    size: int
    writers: list[Server]
    variables: dict[str, str] = {}  # for PostgreSQL's programs

    def __init__(self, case: unittest.TestCase) -> None:
        self.case, self.dir = case, Path(case.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-decade-"))).resolve()
        self.clock = Clock(self.dir)
        case.enterContext(unittest.mock.patch.dict(os.environ, self.clock.variables))
        self.servers = [Server(case, self.dir / ("hall-%d" % (n + 1))) for n in range(self.size)]
        self.devices = {name: Host(self.dir / name) for name in DEVICES}
        self.spare, self.spare_is_on = Host(self.dir / "spare"), True
        self.first = self.servers[0]
        self.state = Country(str(self.dir / "state"), days=15 * 365)
        self.chores = {"person": self.renew_people, "endpoint": self.wake_spare}  # by the kind of end
        self.vault = Vault(case)
        self.install_first()
        self.begin()
        self.import_residents()
        for server in self.servers[1:]:
            self.add(server)
        posts = {device: "lo-wu/%s/1" % DEVICES[name] for name, device in self.devices.items()} | {self.spare: SPARE.split("/", 3)[3]}
        for device, post in posts.items():
            device.sh("mkdir -p /etc/biomatch; cp ../hall-1/certificates/ca.pem /etc/biomatch; from=../hall-1/certificates/%s\n"
                      "cp $from.pem /etc/biomatch/client.pem; mv $from.key /etc/biomatch/client.key" % post)
            (device.root / "etc/biomatch/profiles.yaml").write_text(
                'default: {target: "%s", ca: ca.pem, cert: client.pem, key: client.key}\n' % ",".join(server.target for server in self.servers))

    def begin(self) -> None:
        """Starts the first daemon."""
        raise NotImplementedError

    def add(self, server: Server) -> None:
        """Sets up and starts a further daemon on a new machine."""
        raise NotImplementedError

    def install_first(self) -> None:
        (self.first.root / "policy.yaml").write_text(small_policy(), encoding="utf-8")
        self.first.sh(f"""
            biomatch init hall-1.example localhost --policy=policy.yaml --officer='Chan Tai Man' --pack={PACK}
            biomatch cert estate certificates
            printf 'name,staff id,senior\\nHo Mei Ling,IO-1041,yes\\nAnita Gurung,IO-2310,\\n' >officers.csv
            biomatch cert officers officers.csv officers
            mv /etc/biomatchd-offline/backup.key ..
            biomatch cert endpoint {CA} /etc/biomatchd/pki/archive {OFFICE}archiver/1
            cat /etc/biomatchd/audit.pem >>/etc/biomatchd/archive.pub""")
        self.import_lists(self.first)
        self.first.sh("biomatch init --update")
        self.first.sh(NAME_VAULT.replace("vault@vault.example:/srv/biomatch", shlex.quote(self.vault.destination)))
        self.vault.admit(Path(self.first.path("copy/key.pub")))

    def import_lists(self, *servers: Server) -> None:
        """The office's own daily job of docs/decisions.md#trusted-issuers. A state's revocation list lasts 90 days."""
        self.state.list_revoked(days=90)
        for server in servers:
            server.sh("biomatch csca import ../state/csca.pem ../state/crl.pem --out=/etc/biomatchd/pki/csca")

    def import_residents(self) -> None:
        admin, seal = Client(self.first, self.first.port, "admin"), Seal(self.first.path("store.key"))
        for n, face in enumerate(Crowd(0.3).people(RESIDENTS)):
            admin.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                purpose="drawn-import", gallery="residents", subject_id="A%07d" % n, reference=seal.probe(face)), enrolment.EnrolResponse)
        admin.channel.close()
        self.first.sh("""biomatch policy close register-import
                         biomatch policy close drawn-import
                         biomatch reload --purpose=administration""")

    def catch_up(self) -> None:
        """Waits for the work that the daemons would have done during a leap."""
        for server in self.servers:
            server.await_ready()
            server.daemon.wait_until_idle()

    def run_timers(self) -> None:
        self.import_lists(*self.servers)
        for unit in "biomatchd-cert-renew", "biomatchd-backup", "biomatchd-archive", "biomatchd-copy", "biomatch-cert-fetch":
            with ThreadPoolExecutor() as pool:
                list(pool.map(Host.run_unit, (*self.servers, *self.devices.values(), *[self.spare] * self.spare_is_on), itertools.repeat(unit)))

    def switch_spare_off(self) -> None:
        self.spare_is_on = False

    def wake_spare(self, command: str) -> None:
        """The operator switches the gate on, and its timer runs."""
        self.case.assertIn("cert fetch --all", command)
        self.case.assertFalse(self.spare_is_on)
        self.spare_is_on = True
        self.spare.run_unit("biomatch-cert-fetch")

    def renew_people(self, command: str) -> None:
        """The administrator is in no list of officers."""
        self.first.sh(command.replace("# or for one:", "\n").replace("FILE", "/etc/biomatchd/pki/admin.pem"))

    def restart(self) -> None:
        """All daemons are down at once, so none remembers a connection."""
        for server in self.servers:
            self.case.assertEqual(server.daemon.stop(), 0)
        for server in self.servers:
            server.start()
        self.catch_up()

    def rebuild(self) -> None:
        self.servers[-1].lose()
        self.add(self.servers[-1])

    def rotate_key(self) -> None:
        self.first.sh("biomatch key add /etc/biomatchd/store.key")
        for server in self.servers[1:]:
            server.sh("cp %s /etc/biomatchd" % self.first.path("store.key"))
        for server in reversed(self.servers):
            server.restart()
        self.catch_up()
        self.first.sh("for gallery in arrivals residents; do biomatch key rotate $gallery --purpose=administration; done")

    def sizes(self) -> Counter[str]:
        kept = self.vault.files("backups/**/*").values()
        in_vault = Counter({"backups in the vault": len(kept), "bytes of the backups in the vault": sum(map(len, kept))})
        return sum((host.sizes() for host in (*self.servers, *self.devices.values())), in_vault)


class Pair(Installation):
    size = 2

    def begin(self) -> None:
        self.writers = [self.first]
        self.first.start()

    def add(self, server: Server) -> None:
        self.first.sh(f"""biomatch standby prepare standby {server.name}.example
                          biomatchd --backup=standby/copy.backup --key=standby/copy.pub
                          mv standby {server.root}""")
        server.sh("cp -r standby/etc/. /etc/biomatchd")
        server.configure(follow={"leader": self.first.target})
        server.sh("biomatchd --restore=standby/copy.backup --key=standby/copy.key; rm -r standby")
        server.start()


class Cluster(Installation):
    size = 3

    def __init__(self, case: unittest.TestCase, is_dated: bool = True, keeps: bool = True) -> None:
        self.is_dated, self.keeps = is_dated, keeps
        super().__init__(case)

    def begin(self) -> None:
        """PostgreSQL's certificate is from another CA. Its port is fixed, so it gets a loopback address that no other test has."""
        self.writers = self.servers
        self.chores["postgresql"] = self.renew_postgres
        self.address = "127.1.%d.%d" % divmod(own_port(self.case), 256)
        self.first.sh("biomatch cert ca ../postgresql-ca; biomatch cert server ../postgresql-ca ../postgresql " + self.address)
        self.start_postgres()
        self.make_database()
        self.first.sh("biomatch cert key /var/lib/biomatchd/dated.key")
        self.share(self.first, seeds_first=True)
        self.first.sh("biomatchd --log-seed")
        if not self.is_dated:
            # Only a former node's store can seed a log without the key, as earlier releases began it.
            self.ask("TRUNCATE biomatch.head, biomatch.entry, biomatch.request CASCADE")
            self.share(self.first)
            self.first.sh("rm /var/lib/biomatchd/dated.key; biomatchd --log-seed")
        self.first.start()

    def start_postgres(self) -> None:
        self.postgres = Postgres(self.case)
        self.variables = {"PGHOST": self.postgres.dir, "PGPORT": "6401", "PGUSER": "postgres"}
        self.certify_postgres()
        self.postgres.ask("ALTER SYSTEM SET ssl = on")
        self.postgres.ask("ALTER SYSTEM SET listen_addresses = '%s'" % self.address)
        self.postgres.set("wal_sender_timeout", "0")
        self.postgres.kill("primary")
        self.postgres.start("primary", **self.clock.variables)

    def replace_postgres(self) -> None:
        self.postgres.stop()
        self.start_postgres()

    def make_database(self) -> None:
        self.postgres.ask("CREATE DATABASE biomatch")
        self.ask("\\i %s/config/postgresql/sharedlog.sql" % ROOT)
        self.ask("CREATE ROLE biomatch LOGIN IN ROLE biomatch_node")

    def ask(self, sql: str) -> str:
        return self.postgres.ask(sql, database="biomatch")

    def certify_postgres(self) -> None:
        data = Path(self.postgres.dir, "primary")
        for source, name in ("postgresql.pem", "server.crt"), ("postgresql.key", "server.key"):
            shutil.chown(shutil.copy(self.dir / source, data / name), data.stat().st_uid)

    def renew_postgres(self, command: str) -> None:
        self.case.assertIn("pg_ctl reload", command)
        self.first.sh("biomatch renew ../postgresql.pem --signer=../postgresql-ca")
        self.certify_postgres()
        self.postgres.ask("SELECT pg_reload_conf()")

    def share(self, server: Server, seeds_first: bool = False) -> None:
        conninfo = "host=%s port=6401 dbname=biomatch user=biomatch sslmode=verify-full sslrootcert=%s/postgresql-ca.pem" % (self.address, self.dir)
        options = {"conninfo": conninfo, "node": server.name, "max_age": "1h", "patience": "1m"}
        options |= {"keep": "30d"} if self.keeps else {}
        options |= {"dated_key": str(server.store / "dated.key")} if self.is_dated or seeds_first else {}
        server.configure(documents={"csca": "pki/csca"}, store={"log": "postgresql", "postgresql": options})

    def add(self, server: Server, prepare: str = PREPARE_NODE) -> None:
        """Runs a page's command, and the steps that it prints. The machines have one user and their pack, and their daemons share an address."""
        wait_for(lambda: all(node["state"] == "silent" for node in self.first.status()["nodes"] if node["name"] == server.name), "a free name")
        printed = self.first.sh(prepare.replace("hall-2", server.name))
        printed = printed.replace(str(self.first.root), "").replace(" -o biomatch", "").replace("hall-1.example", "localhost")
        move, there, back = (re.sub(r"  (chgrp|biomatch packs|systemctl) .*\n", "", steps) for steps in re.findall(r"(?m)(?:^  .*\n)+", printed))
        self.first.sh(re.sub(r"scp (.*) root@%s.example:" % server.name, r"cp \1 %s/" % server.root, move))
        copy, join = there.split("\n", 1)
        server.sh(copy)
        self.share(server)
        server.sh(join)
        server.start()
        self.first.sh(back)

    def catch_up(self) -> None:
        current = "SELECT dated FROM biomatch.meta WHERE dated_since > now() - interval '22.5 days'"
        number = int(wait_for(lambda: self.ask(current), "the next dated key"))
        for server in self.servers:
            wait_for(lambda: max(int.from_bytes((server.store / "dated.key").read_bytes()[:-32]), 1) >= number, server.name + " to forget a key")
        super().catch_up()

    def run_timers(self) -> None:
        """Only the first node makes backups."""
        super().run_timers()
        wait_for(lambda: "biomatch_log_cut_held{" not in self.first.daemon.page("/metrics")[1], "the cut of the log")

    def sizes(self) -> Counter[str]:
        found = super().sizes()
        tables = self.ask("SELECT tablename FROM pg_tables WHERE schemaname = 'biomatch'").split()
        counts = self.ask(";".join("SELECT count(*) FROM biomatch." + table for table in tables)).split()
        found.update({"rows of %s in PostgreSQL" % table: int(count) for table, count in zip(tables, counts, strict=True)})
        return found
