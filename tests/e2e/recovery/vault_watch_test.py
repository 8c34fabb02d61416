#!build/venv/bin/python3 -B
# Needs: postgres, sshd
# Build: release
"""No night goes wrong unnoticed: the age of the vault's backup, lost and ordinary vaults, and what --fetch checks."""
from __future__ import annotations

import datetime
import os
import random
import shutil
import unittest
from unittest import mock
from pathlib import Path

import support  # noqa: F401
from copying import Copying
from daemons import Site
from harness import moved_clock, needs, run
from upkept import doctor

AGE = "biomatch_vault_backup_age_seconds"


class VaultWatchTest(Copying):
    def setUp(self) -> None:
        super().setUp()
        self.one, = self.serve(self.furnish(Site(self, "one")))
        self.call(self.one, "CreateGallery", name="people")
        self.key = Path(self.one.path("copy/key.pub"))

    def age(self) -> float:
        return self.one.daemon.metrics()[AGE]

    def test_the_figure_is_the_age_of_what_was_read_back(self) -> None:
        one = self.one
        self.assertRegex(doctor(one), "warn copy no backup was ever read back.*go live not yet; mend: .*copy")
        self.lose(one)
        one.environment = moved_clock("-2d")
        one.offline("--create-store")
        self.assertEqual(self.nightly(one).returncode, 0)
        one.environment = {}
        self.serve(one)
        self.assertGreater(self.age(), 1e9)
        for _ in range(2):  # sending the same old backup again changes nothing
            self.send(one)
            self.assertIn("warn copy the newest backup that was read back from the vault is 48 hours old", doctor(one))
        self.night(one)
        one.stop()
        self.serve(one)
        self.assertIn("good copy the newest backup that was read back from the vault is 0 hours old", doctor(one))

    def test_a_restored_store_copies_only_after_one_step(self) -> None:
        one = self.one
        self.night(one)
        self.send(one, "--fetch=" + self.path("fetched"))
        one.stop()
        one.empty_store()
        self.restore(one, self.path("fetched/newest"))
        self.serve(one)
        one.write("archive/audit-1.archive", "of a rehearsal")
        kept = self.vault.files()
        self.assertIn("biomatchd --resume-copy", self.night(one, status=77))
        self.assertEqual(self.vault.files(), kept)
        self.assertRegex(doctor(one), "warn copy this store was restored.*? do: biomatchd --resume-copy")
        one.offline("--resume-copy")
        self.send(one)
        self.assertLess(self.age(), 3600)

    def test_a_lost_vault(self) -> None:
        self.night(self.one)
        for lose in "rm -r backups", "rm backups/*/*Z.backup":
            self.assertEqual(run("sh", "-ec", lose, cwd=self.vault.dir).returncode, 0)
            left = self.vault.files()
            for _ in range(2):
                self.assertIn("biomatchd-copy --begin-anew", self.night(self.one, status=66))
            self.assertEqual(self.vault.files(), left)
            self.send(self.one, "--begin-anew")
            self.assertIn("and read back", self.night(self.one))

    def test_fetch_checks_the_sums_and_the_host_key(self) -> None:
        one, fetch = self.one, "--fetch=" + self.path("fetched")
        for _ in range(2):
            self.night(one)
        earlier, last = self.backups()
        path, = self.vault.dir.glob("backups/*/" + last)
        path.write_bytes(path.read_bytes()[:-1] + b"??")
        night = "--night=" + earlier.split("Z")[0] + "Z"
        self.assertRegex(self.send(one, fetch, status=74), "(?s)damaged.*" + last + ".*" + night)
        self.assertFalse(os.path.lexists(self.path("fetched/newest")))
        self.assertIn("no good backup of the night", self.send(one, fetch, "--night=2001-01-01", status=66))
        self.assertIn("newest is " + earlier, self.send(one, fetch, night))
        # In this zone, the last backup began on another day than in UTC.
        began = datetime.datetime.strptime(last[:15], "%Y%m%dT%H%M%S")
        east = 14 if began.hour >= 11 else -12
        with mock.patch.dict(os.environ, TZ="LOCAL%+d" % -east):
            self.assertIn(last, self.send(one, fetch, "--night=%s" % (began + datetime.timedelta(hours=east)).date(), status=74))

        shutil.rmtree(path.parent / "sums")  # as 1.6.0 has left the vault
        self.assertIn("only the restore can check it", self.send(one, fetch, night))
        self.send(one)
        self.assertNotIn("without a sum", self.send(one, fetch))

        pinned = Path(one.path("copy/known_hosts"))
        known = pinned.read_text()
        pinned.write_text(known.rsplit(" ", 1)[0] + " " + self.key.read_text().split()[1] + "\n")
        self.assertIn("new host key", self.send(one, fetch, night, status=69))
        pinned.unlink()
        fingerprint = run("ssh-keygen", "-l", "-f", str(self.vault.top / "host.pub")).stdout.split()[1]
        self.assertIn(fingerprint, self.send(one, fetch, night, status=77))
        self.send(one, fetch, night, answer="yes\n")
        self.assertEqual(pinned.read_text(), known)

    def test_a_broken_connection_is_no_damaged_backup(self) -> None:
        self.night(self.one)
        self.vault.force(self.key, 'case $SSH_ORIGINAL_COMMAND in cat*) echo half; kill -9 $PPID;; *) eval "$SSH_ORIGINAL_COMMAND";; esac')
        self.assertIn("run this command again", self.send(self.one, "--fetch=" + self.path("fetched"), status=69))
        self.assertFalse(os.path.lexists(self.path("fetched/newest")))

    def test_a_large_file_continues_where_it_stopped(self) -> None:
        """It is sent and read back in three pieces, and the last is short."""
        data = random.Random(1).randbytes((40 << 20) + 1)
        Path(self.one.path("archive/audit-1.archive")).write_bytes(data)
        self.assertEqual(self.nightly(self.one).returncode, 0)
        stop = "case $SSH_ORIGINAL_COMMAND in *'; append archive/'*) head -c 3000000 | eval \"$SSH_ORIGINAL_COMMAND\" >/dev/null; exit 1;; esac; "
        self.vault.force(self.key, stop + 'eval "$SSH_ORIGINAL_COMMAND"')
        self.send(self.one, status=1)
        part, = self.vault.dir.glob("archive/*/.partial-*/*")
        begun = part.stat()
        self.vault.force(self.key, 'eval "$SSH_ORIGINAL_COMMAND"')
        self.send(self.one)
        whole, = self.vault.dir.glob("archive/*/audit-1.archive")
        self.assertEqual((begun.st_size, whole.stat().st_ino, whole.read_bytes() == data), (3000000, begun.st_ino, True))

    def test_a_run_ends_only_if_it_stalls(self) -> None:
        os.symlink("/bin/true", self.vault.top / "sync")  # other tests' writes could make it stall
        slow = f"PATH={self.vault.top}:$PATH; " + "case $SSH_ORIGINAL_COMMAND in *'; append '*) %s;; esac; eval \"$SSH_ORIGINAL_COMMAND\""
        self.assertEqual(self.nightly(self.one).returncode, 0)
        self.vault.force(self.key, slow % "while [ -e /proc/$PPID ]; do sleep 1; done; exit")
        self.assertIn("nothing has moved for 8 seconds", self.send(self.one, "--patience=8", status=75))
        self.assertGreater(self.age(), 1e9)
        self.vault.force(self.key, slow % "for second in $(seq 10); do sleep 1; printf '\\r'; done")
        self.send(self.one, "--patience=8")

    def test_accounts_that_cannot_work_get_their_cause(self) -> None:
        for command, cause in (("/usr/sbin/nologin", "not available.*needs an account with a shell"), ("true", "limited to\\sSFTP"),
                               ('echo Welcome; eval "$SSH_ORIGINAL_COMMAND"', 'prints "Welcome')):
            self.vault.force(self.key, command)
            self.assertRegex(self.send(self.one, status=69), cause)
        (self.vault.top / "authorized_keys").write_text("")
        self.assertRegex(self.send(self.one, status=69), "(?s)Permission denied.*authorized_keys")

    @needs("busybox")
    def test_busybox_behind_dash_and_one_connection(self) -> None:
        applets = self.vault.top / "applets"
        applets.mkdir()
        self.assertEqual(run(shutil.which("busybox"), "--install", "-s", str(applets)).returncode, 0)
        self.vault.force(self.key, 'PATH=%s exec /bin/dash -c "$SSH_ORIGINAL_COMMAND"' % applets)
        os.mkdir(self.one.path("archive/hall 1"))
        self.one.write("archive/hall 1/audit-1.archive", "entries")
        for night in range(4):
            self.assertEqual("audit archive" in self.night(self.one), night == 0)
        self.assertEqual((len(self.backups()), self.vault.connections()), (2, 4))
        self.send(self.one, "--fetch=" + self.path("fetched"))
        self.assertEqual(Path(self.path("fetched/newest")).read_bytes(), Path(self.one.path("backups"), self.backups()[-1]).read_bytes())


if __name__ == "__main__":
    unittest.main(verbosity=2)
