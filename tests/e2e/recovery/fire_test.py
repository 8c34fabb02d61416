#!build/venv/bin/python3 -B
# Needs: postgres, sshd
# Build: release
"""A fire takes three nodes and their PostgreSQL. docs/recovery.md#all-nodes-are-lost brings the register back, without the erased people."""
from __future__ import annotations

import json
import shutil
import unittest
from functools import cached_property
from pathlib import Path

import support  # noqa: F401
from fire import Fire, pages
from harness import needs, wait_for
from outages_hosts import Host
from outages_installations import Cluster
from served import PEOPLE, dg2, read
from shots import moved, stamped

TRAVELLER, PASSPORT = (read("%s/ada/%s.jpg" % (PEOPLE, name)) for name in ("01", "02"))


class SmallCluster(Cluster):
    def import_residents(self) -> None:
        pass


class FireTest(unittest.TestCase):
    def begin(self, **options: bool) -> None:
        self.site = site = SmallCluster(self, **options)
        (site.dir / "dg2").write_bytes(dg2(PASSPORT))
        (site.dir / "sod").write_bytes(site.state.sign(dg2(PASSPORT)))
        self.arrival = moved(TRAVELLER)
        self.enrol("STAYS", "ERASED")

    def show(self, device: str, picture: bytes, command: str, server: int = 0) -> dict:
        host = self.site.devices[device]
        (host.root / "live.png").write_bytes(stamped(picture))
        return json.loads(host.sh("biomatch %s --json --timeout=60s --target=%s" % (command, self.site.servers[server].target), (0, 1, 3)))

    def enrol(self, *names: str) -> None:
        for name in names:
            answer = self.show("counter", self.arrival, "enrol arrivals %s live.png --dg2=../dg2 --sod=../sod --purpose=arrival" % name)
            self.assertEqual(answer["outcome"], "ENROL_OUTCOME_CREATED")

    def back_up(self) -> None:
        for unit in "biomatchd-backup", "biomatchd-copy":
            self.site.first.run_unit(unit)

    @cached_property
    def fire(self) -> Fire:
        """This makes the offline copy, which has the vault's host key only after the first copy."""
        return Fire(self.site)

    def erase_and_burn(self) -> None:
        """The erasure is only in the second node's feed, which has whole seconds."""
        began = int(self.site.clock.now())
        wait_for(lambda: self.site.clock.now() > began + 2, "a later second")
        self.site.first.sh("biomatch subject delete arrivals ERASED --purpose=administration --target=" + self.site.servers[1].target)
        self.fire.save_feeds()
        self.fire.burn()

    def known(self, server: int = 0) -> list[str]:
        target = self.site.servers[server].target
        return [name for name in ("STAYS", "LATER", "ERASED")
                if self.site.first.sh("biomatch subject show arrivals %s --purpose=administration --target=%s 2>&- || true" % (name, target))]

    def check(self, *people: str) -> None:
        for name in "audit.key", "pki/server.key":
            self.assertEqual(len({Path(server.path(name)).read_bytes() for server in self.site.servers}), 3, name)
        self.assertEqual([Path(server.path("pki/ca.key")).exists() for server in self.site.servers], [True, False, False])
        self.assertEqual(len(list(self.site.vault.dir.glob("backups/*"))), 1)
        for n, server in enumerate(self.site.servers):
            server.await_ready()
            self.assertEqual(self.known(n), list(people))
        self.assertEqual(self.show("gate", TRAVELLER, "verify arrivals STAYS live.png --purpose=departure", 2)["decision"], "DECISION_MATCH")

    @needs("user-namespaces")
    def test_a_rehearsal_beside_the_running_service(self) -> None:
        self.begin()
        self.back_up()
        real, spare = self.site.first, Host(self.site.dir / "rehearsal")
        kept = self.site.vault.files()
        shutil.copytree(self.fire.safe.root, spare.root, symlinks=True, dirs_exist_ok=True, ignore=shutil.ignore_patterns("usr", "etc"))
        restore, load = (block[1] for block in pages.blocks(pages.read("docs/recovery.md#rehearse-a-recovery")))
        _, unpack, rest = restore.split("\n", 2)  # the test has no systemd, and lets the timers run
        spare.sh(unpack + "\nmkdir -p /var/lib/biomatchd")
        config = spare.root / "etc/biomatchd/biomatchd.yaml"
        config.write_text(config.read_text().replace(str(real.root / "var"), str(spare.root / "var")))
        self.assertIn("restored and checked", spare.sh(rest.replace("unshare", "unshare --map-current-user")))
        spare.sh(load)
        spare.run_unit("biomatchd-backup")
        self.assertRaisesRegex(AssertionError, "status 77: .*this store was restored", spare.run_unit, "biomatchd-copy")
        self.assertEqual(self.site.vault.files(), kept)
        self.enrol("LATER")
        self.back_up()
        self.assertEqual([one for one in real.doctor() if one["part"] == "copy"], [])

    def test_a_cut_log_with_a_dated_key_gives_its_later_changes(self) -> None:
        self.begin()
        self.assertIn("name is in use", self.site.first.sh("biomatch node prepare again hall-2 hall-2.example 2>&1", (6,)))
        self.back_up()
        self.enrol("LATER")
        self.site.first.run_unit("biomatchd-copy")  # the same backup of the node, and a newer one of PostgreSQL
        self.erase_and_burn()
        self.fire.recover_cluster()
        self.check("STAYS", "LATER")

    def test_a_lost_dated_key_and_a_replay_after_the_joins(self) -> None:
        self.begin(keeps=False)
        self.back_up()
        self.enrol("LATER")
        self.site.first.run_unit("biomatchd-copy")  # the same backup of the node, and a newer one of PostgreSQL
        self.erase_and_burn()
        self.fire.restore_first_node()
        for server in self.site.servers[1:]:
            self.fire.add_node(server)
        self.fire.await_warning(1, *self.site.servers)
        wait_for(lambda: "BiomatchReplayAwaited" in [one["alert"] for one in self.site.servers[1].status()["alerts"]], "the live page's warning")
        self.assertIn("ERASED", self.known(2))
        enrol = "biomatch enrol arrivals ERASED live.png --dg2=../dg2 --sod=../sod --purpose=arrival --target=%s 2>&1"
        for server in self.site.servers:
            self.assertIn("REPLAY_DUE", self.site.devices["counter"].sh(enrol % server.target, (4,)))
        replay = "biomatch audit replay siem/* --purpose=administration --target=" + self.site.servers[2].target
        self.site.first.sh(replay + " --dry-run", (0, 3))
        self.fire.await_warning(1, self.site.servers[2])
        self.assertNotIn("still open", self.site.first.sh(replay, (3,)))
        self.fire.await_warning(0, *self.site.servers)
        self.fire.tidy()
        self.check("STAYS")

    def test_an_older_backup_of_a_cut_log_without_a_dated_key(self) -> None:
        self.begin(is_dated=False)
        self.back_up()
        older = self.site.vault.files("**/postgresql.dump")
        self.enrol("LATER")
        self.back_up()
        for name, data in older.items():
            (self.site.vault.dir / name).write_bytes(data)
        self.erase_and_burn()
        self.fire.recover_cluster()
        self.check("STAYS", "LATER")

    def test_neither_postgresqls_backup_nor_the_feed(self) -> None:
        self.begin(is_dated=False, keeps=False)
        self.back_up()
        for name in self.site.vault.files("**/postgresql.dump"):
            (self.site.vault.dir / name).unlink()
        self.erase_and_burn()
        self.fire.restore_first_node()
        first = self.site.first
        self.assertIn("still open", first.sh(": >empty; biomatch audit replay empty --purpose=administration", (3,)))
        first.restart()
        self.fire.await_warning(1, first)
        first.sh("biomatch subject delete arrivals ERASED --purpose=administration; biomatch audit replay --close --purpose=administration")
        for server in self.site.servers[1:]:
            self.fire.add_node(server)
        self.fire.await_warning(0, *self.site.servers)
        self.fire.tidy()
        self.check("STAYS")


if __name__ == "__main__":
    unittest.main(verbosity=2)
