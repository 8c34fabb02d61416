#!build/venv/bin/python3 -B
# Build: release
"""Chains of backups by the command line and by the timer's script, a backup that is stopped, and who learns of failures."""
import contextlib
import fcntl
import json
import os
import re
import shutil
import signal
import subprocess
import unittest

import support  # noqa: F401
from harness import BUILD, ROOT, run, wait_for
from messages import enrolment
from served import ENROLMENT, POLICY, Served, picture

PORTRAITS = """  - name: portraits
    legal_basis: test
    classes: [lane]
    operations: [enrol]
    pictures: files
    galleries: [people]
    keep_image: true
    priority: bulk
"""


class BackupChainTest(Served):
    workers = 1
    policy = POLICY + PORTRAITS

    def setUp(self):
        super().setUp()
        for name in ("backup", "other"):
            for words in (["genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", self.path(name + ".key")],
                          ["pkey", "-in", self.path(name + ".key"), "-pubout", "-out", self.path(name + ".pub")]):
                self.assertEqual(run("openssl", *words).returncode, 0)
        for name in ("libexec", "sbin", "backups", "drill"):
            os.mkdir(self.path(name), 0o700)
        shutil.copy(os.path.join(ROOT, "systemd/biomatchd-backup"), self.path("libexec"))
        os.symlink(os.path.abspath(BUILD + "/biomatchd"), self.path("sbin/biomatchd"))
        self.write("drill.yaml", self.configuration().replace("path: store", "path: drill"))
        self.probe = picture(self.ada[0])
        self.keep_picture("large")

    def keep_picture(self, subject):
        """It makes the store larger by 2 MB."""
        large = picture(self.ada[0] + b"\1" * ((1900 << 10) - len(self.ada[0])))
        self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="portraits", request_id=subject, gallery="people", subject_id=subject, reference=large), enrolment.EnrolResponse)

    def command(self, *arguments, config="biomatchd.yaml"):
        return [BUILD + "/biomatchd", "--config", self.path(config), *arguments]

    def back_up(self, name, key="backup.pub"):
        return run(*self.command("--backup=" + self.path("backups/" + name), "--incremental=" + self.path("index"),
                                 "--key=" + self.path(key)))

    def digest(self, config="biomatchd.yaml"):
        done = run(*self.command("--fsck", "--digest", config=config))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.splitlines()[-1]

    def restore(self, name):
        shutil.rmtree(self.path("drill"))
        os.mkdir(self.path("drill"), 0o700)
        return run(*self.command("--restore=" + self.path("backups/" + name), "--key=" + self.path("backup.key"), config="drill.yaml"))

    def assert_restores(self, name, digest):
        done = self.restore(name)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.digest("drill.yaml"), digest)

    def assert_fails(self, done, text):
        self.assertEqual(done.returncode, 74, done.stdout + done.stderr)
        self.assertIn(text, done.stderr)

    def backups(self):
        return sorted(name for name in os.listdir(self.path("backups")) if not name.startswith("."))

    def night(self, *options, key="backup.pub", says="", more=()):
        """Returns the newest backup after the timer's script, which keeps two."""
        done = run(self.path("libexec/biomatchd-backup"), *options, self.path("backups"), self.path(key), "2",
                   "--config", self.path("biomatchd.yaml"), *more)
        self.assertIn(says, done.stdout)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertLessEqual(len(os.listdir(self.path("backups"))), len(self.backups()) + 1, "more than one index")
        return self.backups()[-1]

    def test_chain(self):
        digests = {}
        for name in "abc":
            self.lane.enrol(name, self.probe, name)
            self.assertEqual("only the changes since" in self.back_up(name).stdout, name != "a")
            digests[name] = self.digest()
        sizes = [os.path.getsize(self.path("backups/" + name)) for name in "abc"]
        self.assertLess(max(sizes[1:]), sizes[0] / 20)
        for name, digest in digests.items():
            self.assert_restores(name, digest)
        self.assert_fails(self.back_up("d", "other.pub"), "index: is of a chain that is encrypted for another key; remove it")
        os.truncate(self.path("backups/a"), sizes[0] - 1)
        self.assert_fails(self.restore("c"), "backups/a: the backup is damaged")
        os.unlink(self.path("backups/b"))
        self.assert_fails(self.restore("c"), "backups/b: is missing")
        self.assertEqual((os.listdir(self.path("drill")), self.backups()), (["unfinished"], ["a", "c"]))

    def flip(self, name):
        with open(self.path(name), "r+b") as file:
            at = os.path.getsize(file.name) - 1
            os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, at)[0] ^ 1]), at)

    def test_broken_chain_is_begun_anew(self):
        digest = self.digest()
        self.back_up("a")
        for damaged, name, why in (("backups/a", "b", "backups/a: is damaged"), ("index", "c", "index is damaged")):
            self.assertIn("only the changes since", self.back_up("before-" + name).stdout)
            self.flip(damaged)
            self.assertRegex(self.back_up(name).stdout, why + ".*a new chain begins")
            self.assert_restores(name, digest)

    def test_broken_backups_replace_no_good_ones(self):
        made = [self.night("--chain=2") for _ in range(3)]
        self.flip("backups/" + made[2])
        made.append(self.night("--chain=2", says=made[2] + ": is damaged"))
        self.assertEqual(self.backups(), made)
        self.assert_restores(made[3], self.digest())
        made.append(self.night("--chain=2"))
        self.assertEqual(self.backups(), made[3:])

    def test_salvaged_backups_replace_no_good_ones(self):
        good = self.night()
        self.assertEqual(self.daemon.stop(), 0)
        with open(self.path("store/data.mdb"), "r+b") as file:
            os.pwrite(file.fileno(), file.read().replace(b"Service/CreateGallery", b"Service/CreateGallerx"), 0)
        made = [self.night(says="DAMAGED", more=["--salvage"]) for _ in range(3)]
        self.assertEqual(self.backups(), [good] + made[1:])
        self.assertEqual(self.start().metrics()["biomatch_backup_failed"], 1)

    def test_timer_with_a_clock_set_back_and_beside_another(self):
        for year in (2998, 2999):
            os.rename(self.path("backups/" + self.night()), self.path("%d0101T000000.000000000Z.backup" % year))
        for year in (2998, 2999):
            shutil.move(self.path("%d0101T000000.000000000Z.backup" % year), self.path("backups"))
        self.night()
        self.assertEqual([name < "2998" for name in self.backups()], [True, False])
        other = os.open(self.path("backups"), os.O_RDONLY)
        self.addCleanup(os.close, other)
        fcntl.flock(other, fcntl.LOCK_EX)
        self.assert_fails(run(*self.command("--nightly=" + self.path("backups"), "--nights=1", "--key=" + self.path("backup.pub"))),
                          "another program is making it")

    def test_timer_keeps_what_is_needed(self):
        made = []
        for n, first_kept in enumerate((0, 0, 0, 0, 3, 3)):
            self.lane.enrol("s%d" % n, self.probe, "s%d" % n)
            made.append((self.night("--chain=3"), self.digest()))
            self.assertEqual("-of-" in made[-1][0], n % 3 > 0)
            self.assertEqual(self.backups(), [name for name, _ in made[first_kept:]])
        for name, digest in made[-2:]:
            self.assert_restores(name, digest)

    def test_timer_begins_a_new_chain(self):
        """It does so if a link or the whole backup is gone, or the key is another; without --chain every backup is whole."""
        for gone in (0, 1, 2):
            chain = [self.backups()[-1] if gone else self.night("--chain=9"), self.night("--chain=9"), self.night("--chain=9")]
            self.assertIn(".2-of-" + chain[0], chain[2])
            os.unlink(self.path("backups/" + chain[gone]))
            self.assertNotIn("-of-", self.night("--chain=9", says=chain[gone] + ": is missing"))
        self.assertNotIn("-of-", self.night("--chain=9", key="other.pub"))
        whole = [self.night(), self.night()]
        self.assertEqual(sorted(os.listdir(self.path("backups"))), whole)
        self.assert_restores(whole[0], self.digest())

    def test_store_does_not_grow_beside_a_stopped_program(self):
        """The backup reads its index from a pipe, so it is sure to have its snapshot when it is stopped."""
        def decide(n):
            for _ in range(n):
                self.lane.verify("nobody", probe)
                wait_for(lambda: not self.daemon.metrics()["biomatch_store_oldest_reader_commits"], "the snapshot to move on")

        probe = type(self.probe)(template=self.lane.extract(self.ada[0]))
        for name in "abc":
            self.keep_picture(name)
        self.assertEqual(self.back_up("whole").returncode, 0)
        with open(self.path("index"), "rb") as file:
            index = file.read()
        os.unlink(self.path("index"))
        os.mkfifo(self.path("index"))
        decide(10)
        digest, size = self.digest(), os.path.getsize(self.path("store/data.mdb"))
        with subprocess.Popen(self.command("--backup=" + self.path("backups/link"), "--incremental=" + self.path("index"),
                                           "--key=" + self.path("backup.pub")), stdout=subprocess.DEVNULL) as backup:
            with open(self.path("index"), "wb") as pipe:
                # Under ThreadSanitizer a thread keeps the snapshot, and would be stopped, too.
                backup.send_signal(signal.SIGCONT if "tsan" in BUILD else signal.SIGSTOP)
                try:
                    self.lane.enrol("later", probe)
                    decide(60)
                finally:
                    backup.send_signal(signal.SIGCONT)
                pipe.write(index)
        self.assertEqual(backup.returncode, 0)
        self.assertLessEqual(os.path.getsize(self.path("store/data.mdb")), size * 1.02)
        self.assertNotEqual(self.digest(), digest)
        self.assert_restores("link", digest)

    def test_store_is_replaced_beside_a_backup(self):
        """The backup has its snapshot while it waits for its index. Meanwhile a store is restored, and then the former one is put back."""
        def restores_and_subjects():
            daemon = self.start()
            entries = self.ask_for(daemon, "audit", "query", "--operation=restore", "--json", "--purpose=office").stdout
            people = self.ask_for(daemon, "gallery", "list", "--json", "--purpose=office").stdout
            self.assertEqual(daemon.stop(), 0)
            self.offline("--fsck")
            return entries.count('"restore"'), int(re.search(r'"subjects": *"?(\d+)', people)[1])

        self.assertEqual(self.back_up("whole").returncode, 0)
        self.lane.enrol("later", self.probe)
        self.assertEqual(self.daemon.stop(), 0)
        os.rename(self.path("index"), self.path("index.real"))
        os.mkfifo(self.path("index"))
        with subprocess.Popen(self.command("--backup=" + self.path("backups/link"), "--incremental=" + self.path("index"),
                                           "--key=" + self.path("backup.pub")), stderr=subprocess.PIPE, text=True) as backup:
            with open(self.path("index"), "wb", buffering=0) as pipe, open(self.path("index.real"), "rb") as index:
                os.rename(self.path("store/data.mdb"), self.path("store/former.mdb"))
                self.offline("--restore=" + self.path("backups/whole"), "--key=" + self.path("backup.key"))
                self.offline("--fsck")
                self.assertEqual(restores_and_subjects(), (1, 1))
                os.rename(self.path("store/former.mdb"), self.path("store/data.mdb"))
                self.assertEqual(restores_and_subjects(), (0, 2))
                with contextlib.suppress(BrokenPipeError):  # it may stop at the first page that has changed
                    pipe.write(index.read())
            self.assertIn("the store's files were replaced while they were read", backup.stderr.read())
        self.assertEqual((backup.returncode, os.listdir(self.path("backups"))), (75, ["whole"]))

    def test_age_and_failure_are_reported(self):
        def seen():
            metrics = self.daemon.metrics()
            found = json.loads(run(BUILD + "/biomatch", "doctor", "--config=" + self.path("seen.yaml"), "--json").stdout)
            line, = [part for part in found if part["part"] == "backup"]
            return metrics["biomatch_backup_age_seconds"] < 3600, metrics["biomatch_backup_failed"], line["verdict"], line["found"]

        self.write("seen.yaml", self.configuration().replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % self.daemon.ops_port()))
        self.assertEqual(seen(), (False, 0, "warn", "there is no good one yet"))
        self.assertEqual(self.back_up("a").returncode, 0)
        self.assertEqual(seen(), (True, 0, "good", "the last good one is 0 hours old"))
        self.assertEqual(self.back_up("b", "backup.key").returncode, 78)
        self.assertEqual(seen(), (True, 1, "warn", "the last one has failed; the last good one is 0 hours old"))
        self.assertEqual(self.back_up("b").returncode, 0)
        self.assertEqual(seen()[:3], (True, 0, "good"))

    def test_a_register_that_waits_for_its_seed(self):
        """The configuration already names a shared log. Only a store without people is refused."""
        self.write("node.yaml", self.configuration().replace(
            "  path: store\n", "  path: store\n  log: postgresql\n  postgresql: {conninfo: 'host=%s', node: a}\n" % self.dir))
        nightly = self.command("--nightly=" + self.path("backups"), "--nights=2", "--key=" + self.path("backup.pub"), config="node.yaml")
        done = run(*nightly)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="delete", gallery="people", subject_id="large"), enrolment.DeleteSubjectResponse)
        self.assert_fails(run(*nightly), "has never followed the shared log")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
