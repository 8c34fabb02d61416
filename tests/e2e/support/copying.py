"""Machines that run the shipped copy, and their vault."""
from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

from daemons import Site
from harness import BUILD, ROOT, WAIT
from upkept import Upkept
from vaults import Vault, make_key

NIGHTS = 2


class Copying(Upkept):
    def setUp(self) -> None:
        super().setUp()
        self.vault = Vault(self)
        os.mkdir(self.path("sbin"))
        shutil.copy(ROOT + "/systemd/biomatchd-copy", self.path("sbin"))
        os.symlink(BUILD + "/biomatchd", self.path("sbin/biomatchd"))

    def furnish(self, site: Site) -> Site:
        for folder in "copy", "backups", "archive":
            os.makedirs(site.path(folder), 0o700)
        site.write("copy/destination", "\ufeff# the vault\r\n %s \r\n" % self.vault.destination)
        make_key(site.path("copy/key"))
        self.vault.admit(Path(site.path("copy/key.pub")))
        shutil.copy(self.path("recipient.pub"), site.path("backup.pub"))
        return site

    def send(self, site: Site, *words: str, status: int = 0, answer: str = "") -> str:
        done = subprocess.run([self.path("sbin/biomatchd-copy"), "--config=" + site.path("biomatchd.yaml"), "--backups=" + site.path("backups"),
                               "--archive=" + site.path("archive"), "--state=" + site.path("state"), *words],
                              input=answer, capture_output=True, text=True, timeout=WAIT, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def nightly(self, site: Site):
        return site.biomatchd("--nightly=" + site.path("backups"), "--nights=%d" % NIGHTS, "--whole-every=2", "--key=" + site.path("backup.pub"))

    def night(self, site: Site, status: int = 0) -> str:
        self.assertEqual(self.nightly(site).returncode, 0)
        return self.send(site, status=status)

    def lose(self, site: Site) -> None:
        site.stop()
        site.empty_store()
        for folder in "backups", "archive":
            shutil.rmtree(site.path(folder))
            os.mkdir(site.path(folder), 0o700)
        self.position = 0

    def restore(self, site: Site, file: str) -> str:
        return site.offline("--restore=" + file, "--key=" + self.path("recipient.key"))

    def backups(self, register: str = "*") -> list[str]:
        return [os.path.basename(name) for name in self.vault.files("backups/%s/*Z.backup" % register)]

    def people(self, site: Site) -> list[str]:
        return sorted(one.subject_id for one in self.call(site, "ListSubjects").subjects)
