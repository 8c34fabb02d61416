"""Follows docs/recovery.md#all-nodes-are-lost on an installation of outages_installations.py, with nothing but what was kept elsewhere."""
from __future__ import annotations

import re
import shutil
import sys
from pathlib import Path

from harness import ROOT, wait_for
from outages_hosts import Host, Server
from outages_installations import Cluster, Installation

sys.path.insert(0, ROOT + "/tests")
import pages  # noqa: E402

UNPACK, LOAD, NEW_KEY, RESTORE, SEED, REPLAY, PREPARE, TIDY = (block[1] for block in pages.blocks(pages.read("docs/recovery.md#all-nodes-are-lost")))
OFFLINE_COPY, = (block[1] for block in pages.blocks(pages.read("docs/recovery.md#keep-an-offline-copy")))


class Fire:
    """`safe` is what the fire does not reach, beside the vault."""

    def __init__(self, site: Installation) -> None:
        self.site, self.safe = site, Host(site.dir / "safe")
        (self.safe.root / "siem").mkdir()
        site.first.sh("cp ../backup.key /etc/biomatchd-offline\n" + OFFLINE_COPY.replace("/media/safe", "../safe"))

    def follow(self, server: Server, block: str) -> str:
        """The machines have no systemd and one user."""
        block = block.replace("sudo -u biomatch ", "")
        printed = ""
        for commands, unit in re.findall(r"(?s)(.*?)(?:systemctl start (\S+)\n|\Z)", block):
            printed += server.sh(commands, **self.site.variables) if commands else ""
            if unit == "biomatchd":
                server.start()
            elif unit:
                server.run_unit(unit)
        return printed

    def save_feeds(self) -> None:
        auditor = "--purpose=audit --cert=../auditor.pem --key=../auditor.key"
        self.site.first.sh("biomatch cert endpoint /etc/biomatchd/pki/ca ../auditor biomatch://hongkong/immigration-headquarters/auditor/1")
        for server in self.site.servers:
            self.site.first.sh(f"biomatch gallery list --purpose=administration --target={server.target}")  # no feed is empty
            self.site.first.sh(f"biomatch audit follow --once --target={server.target} {auditor} >../safe/siem/{server.name}.jsonl")
        self.site.first.sh("biomatch cert revoke /etc/biomatchd/pki/ca ../auditor.pem; rm ../auditor.*")

    def burn(self) -> None:
        for server in self.site.servers:
            server.lose()
        if isinstance(self.site, Cluster):
            self.site.replace_postgres()
        self.site.first.sh("cp -r ../safe/siem ../safe/offline.tar ../safe/backup.key .")

    def restore_first_node(self) -> None:
        first = self.site.first
        self.follow(first, UNPACK)
        has_dump = (first.root / "vault/postgresql.dump").exists()
        if has_dump:
            self.follow(first, LOAD)
        else:
            self.site.make_database()
        if "dated_key" in Path(first.path("biomatchd.yaml")).read_text() and not (first.root / "vault/dated-key.sealed").exists():
            self.follow(first, NEW_KEY)
        self.site.case.assertIn("biomatch audit replay", self.follow(first, RESTORE))
        self.follow(first, SEED if has_dump else "touch empty.sql; biomatchd --log-seed\nsystemctl start biomatchd\n")

    def add_node(self, server: Server) -> None:
        self.site.add(server, PREPARE)

    def await_warning(self, expected: int, *servers: Server) -> None:
        for server in servers:
            wait_for(lambda: server.daemon.metrics()["biomatch_replay_awaited"] == expected, server.name + "'s warning")
            self.site.case.assertEqual([one["verdict"] for one in server.doctor() if one["part"] == "restore"], ["warn"] * expected)

    def replay(self) -> str:
        return self.follow(self.site.first, REPLAY)

    def tidy(self) -> None:
        self.follow(self.site.first, TIDY)
        shutil.rmtree(self.safe.root)

    def recover_cluster(self) -> None:
        self.restore_first_node()
        self.await_warning(1, self.site.first)
        self.site.case.assertNotIn("still open", self.replay())
        for server in self.site.servers[1:]:
            self.add_node(server)
        self.await_warning(0, *self.site.servers)
        self.tidy()

    def recover_pair(self) -> None:
        """The leader is restored as after a lost disk, and gets a new standby."""
        first = self.site.first
        self.follow(first, UNPACK + RESTORE)
        first.start(is_ready=False)
        first.sh("biomatch standby promote --force --purpose=administration")
        first.await_ready()
        self.site.add(self.site.servers[1])
        self.await_warning(1, *self.site.servers)
        self.site.case.assertNotIn("still open", self.replay())
        self.await_warning(0, *self.site.servers)
        self.follow(first, "rm -r vault offline.tar backup.key siem\nbiomatchd --resume-copy\n")
        shutil.rmtree(self.safe.root)
