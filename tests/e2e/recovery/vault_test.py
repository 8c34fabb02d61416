#!build/venv/bin/python3 -B
# Needs: postgres, sshd
# Build: release
"""The shipped copy against a real sshd. No accident on the service's machine costs the vault a good backup."""
from __future__ import annotations

import os
import shutil
import unittest
from pathlib import Path

import support  # noqa: F401
from copying import NIGHTS, Copying
from daemons import Site
from harness import moved_clock, wait_for
from upkept import doctor


class VaultTest(Copying):
    def test_a_single_daemon(self) -> None:
        one, = self.serve(self.furnish(Site(self, "one")))
        self.call(one, "CreateGallery", name="people")
        self.assertIn("make a new backup", self.send(one, status=74))
        # A backup begins a chain only if it is large.
        for n, probe in enumerate(map(self.seal.probe, self.crowd.people(700))):
            self.call(one, "Enrol", subject_id="p%d" % n, reference=probe)
        self.night(one)
        older = shutil.copy(self.vault.dir / min(self.vault.files("backups/*/*Z.backup")), self.path("older"))
        register, = os.listdir(self.vault.dir / "backups")
        for name in "abcd":
            self.enrol(one, name)
            self.night(one)
            self.assertEqual(self.backups(), sorted(name for name in os.listdir(one.path("backups")) if name.endswith("Z.backup") and name[0] != "."))
        self.assertEqual(["-of-" in name for name in self.backups()], [False, True, False])

        with self.subTest("half a copy"):
            newest = (self.vault.dir / "backups" / register / "newest").resolve()
            whole = newest.read_bytes()
            newest.write_bytes(whole[:1000] + bytes(len(whole) - 1000))
            self.send(one)
            self.assertEqual(newest.read_bytes(), whole)
            Path(one.path("backups"), newest.name).write_bytes(bytes(len(whole)))
            self.assertIn("is damaged", self.send(one, status=74))
            self.assertEqual(newest.read_bytes(), whole)

        with self.subTest("the audit archive"):
            os.mkdir(one.path("archive/hall 1"))
            for text in "first", "of a forked log":
                one.write("archive/hall 1/audit-1.archive", text)
                self.assertIn("1 files of the audit archive", self.send(one, status=74))
                self.assertNotIn("audit archive", self.send(one, status=74))

        good = self.vault.files("backups/%s/**/*" % register) | self.vault.files("archive/**/*")

        def suffer(accident: str, cause: str, advice: str) -> None:
            said = [self.night(one, status=3) for _ in range(NIGHTS + 1)]
            line = r"backups/%s, last copied by \S+ at 20\d\d-\d\d-\d\dT[\d:]+Z: .*%s.*\. %s"
            self.assertRegex(said[0], line % (register, cause, "Keep them"), accident)
            self.assertRegex(said[-1], line % (register, cause, advice), accident)
            self.assertEqual({name: self.vault.files().get(name) for name in good}, good, accident)

        one.stop()
        self.key_pair("one/backup")
        suffer("another key", "another backup.pub", "Keep them")
        shutil.copy(self.path("recipient.pub"), one.path("backup.pub"))
        self.lose(one)
        self.serve(one)
        suffer("an empty store", "lacks some", ".*remove that folder")
        self.lose(one)
        self.restore(one, older)
        self.serve(one)
        self.close_replay(one.daemon)
        for n in range(8):
            self.enrol(one, "other-%d" % n)
        one.offline("--resume-copy")
        suffer("an older store that has overtaken the register", "lacks some", ".*remove that folder")

        self.lose(one)
        self.assertRegex(self.send(one, "--fetch=" + self.path("fetched"), status=64), r"--register=%s: 7\d\d changes" % register)
        self.send(one, "--fetch=" + self.path("fetched"), "--register=" + register)
        self.restore(one, self.path("fetched/newest"))
        for other in set(os.listdir(self.vault.dir / "backups")) - {register}:
            shutil.rmtree(self.vault.dir / "backups" / other)
        before = self.backups()
        one.offline("--resume-copy")
        one.environment = moved_clock("-400d")
        self.night(one)
        self.assertEqual(self.backups()[1:], before[2:], "a rebuilt machine continues the register, whatever its clock says")
        self.assertEqual(os.readlink(self.vault.dir / "backups" / register / "newest"), self.backups()[0])
        self.assertEqual(sorted(self.vault.files("archive/**/*").values()), [b"first", b"of a forked log"])
        one.environment = {}
        self.call(self.serve(one)[0], "GetSubject", subject_id="d")
        self.assertIn("warn restore erased people may be back", doctor(one))

        os.chmod(one.path("copy/key"), 0o640)
        self.assertIn("only root may read it", self.send(one, status=78))
        os.chmod(one.path("copy/key"), 0o600)
        self.vault.dir.rename(self.vault.top / "unmounted")
        self.assertIn("it has to exist", self.send(one, status=69))

    def test_a_cluster(self) -> None:
        a, b = self.bring_up_cut(2)
        self.enrol(self.furnish(a), "ada")
        position = self.position
        self.night(a)
        self.await_cut(position)
        wait_for(lambda: "good backup another node's is 0 hours old" in doctor(b), "the other node to learn of the backup")
        wait_for(lambda: "good copy the newest backup that was read back from the vault is 0 hours old" in doctor(b), "it to learn of the copy")
        self.assertNotIn("warn copy", doctor(b))
        self.assertEqual(list(Path(a.dir).glob("**/*.dump")), [])

        with self.subTest("PostgreSQL's backup fails"):
            dump = self.vault.files("backups/*/postgresql.dump")
            program = Path(self.path("sbin/biomatchd"))
            program.rename(self.path("sbin/real"))
            program.write_text('#!/bin/sh\n[ "$2" = --log-backup ] || exec "${0%/*}/real" "$@"\necho half a dump; exit 1\n')
            program.chmod(0o755)
            self.assertIn("the vault keeps the former one", self.night(a, status=69))
            self.assertEqual(self.vault.files("backups/*/postgresql.dump"), dump)
            ages = a.daemon.metrics()
            self.assertLess(ages["biomatch_vault_backup_age_seconds"], ages["biomatch_vault_dump_age_seconds"])
            os.replace(self.path("sbin/real"), program)
            self.night(a)
            self.assertNotEqual(self.vault.files("backups/*/postgresql.dump"), dump)

        good = self.vault.files()
        key, = (name for name in good if name.endswith("Z/dated-key.sealed"))

        with self.subTest("a wrong dated key"):
            a.stop()
            os.rename(a.path("dated.key"), a.path("right.key"))
            self.cert("key", a.path("dated.key"))
            for _ in range(NIGHTS + 1):
                self.assertIn("the dated key does not open the log", self.night(a, status=69))
            self.assertEqual([name for name in good if self.vault.files()[name] != good[name] and not name.endswith("newest")], [])
            os.rename(a.path("right.key"), a.path("dated.key"))
            self.night(a)
            self.assertEqual((len(self.backups()), [*self.vault.files("backups/*/*dated-key*")]), (NIGHTS, [key]))

        with self.subTest("a replacement that starts before its restore"):
            good = self.vault.files()
            self.lose(a)
            self.assertRaisesRegex(AssertionError, "does not reach back to an empty store", a.start)
            self.assertIn("has never followed the shared log", self.nightly(a).stderr)
            self.assertEqual(os.listdir(a.path("backups")), [])
            self.send(a, status=74)
            self.assertEqual(self.vault.files(), good)

        with self.subTest("all nodes are lost, and PostgreSQL is not"):
            self.call(b, "DeleteSubject", subject_id="ada")
            b.kill()
            a.empty_store()
            os.unlink(a.path("dated.key"))
            self.send(a, "--fetch=" + self.path("fetched"))
            self.assertIn("audit replay", self.restore(a, self.path("fetched/newest")))
            a.offline("--resume-copy")
            self.night(a)
            self.assertEqual(a.offline("--log-seed", "--dry-run"), "")
            notices = "SELECT sealed FROM biomatch.request WHERE length(request) > 32 ORDER BY request"
            before = self.postgres.ask(notices)
            self.serve(a)
            wait_for(lambda: self.postgres.ask(notices) != before, "the node's first post")
            self.assertEqual((self.people(a), a.daemon.metrics()["biomatch_replay_awaited"]), ([], 0))


if __name__ == "__main__":
    unittest.main(verbosity=2)
