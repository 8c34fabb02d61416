#!build/venv/bin/python3 -B
# Build: release
"""A store that fills up: enrolment ends first, decisions and deletions go on, and room is seen without a restart."""
import json
import os
import resource
import shutil
import signal
import unittest

import grpc

import support  # noqa: F401
from harness import BUILD, ROOT, WAIT, run, wait_for
from messages import common, enrolment, matching
from served import ENROLMENT, MATCHING, POLICY, Served, picture, refused, told

MORE = """  - {name: keeper, legal_basis: test, classes: [admin], operations: [backup], priority: bulk}
  - {name: portraits, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, galleries: [people], keep_image: true, priority: bulk}
"""


class RoomTest(Served):
    workers = 1
    size = "16MiB"
    policy = POLICY.replace("enrol, read", "enrol, update, read") + MORE

    def configuration(self, more=""):
        return super().configuration(more).replace("map_size: 64MiB", "map_size: " + self.size).replace("1GiB", self.size)

    def setUp(self):
        super().setUp()
        self.probe = common.Probe(template=self.lane.extract(self.ada[0]))
        self.lane.enrol("ada", self.probe)

    def fill(self, limit=20000, prefix="s"):
        """Enrols until that is refused; how many subjects there are."""
        for n in range(limit):
            try:
                self.lane.enrol(prefix + str(n), self.probe)
            except grpc.RpcError as error:
                self.assertEqual(error.code(), grpc.StatusCode.RESOURCE_EXHAUSTED)
                self.assertEqual(told(error)[0], "STORE_FULL")
                self.assertRegex(error.details(), r"takes nothing new: \d+ MiB of store.map_size are left and \d+ MiB are reserved")
                return n
        return self.fail("the store takes everything")

    def keep_pictures(self, prefix, n, size):
        for i in range(n):
            self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                purpose="portraits", request_id=prefix + str(i), gallery="people", subject_id=prefix + str(i),
                reference=picture(self.ada[0].ljust(size, b"\1"))), enrolment.EnrolResponse)

    def scatter_free_pages(self):
        """They are more than the reserve, and no run of them holds a larger picture."""
        self.keep_pictures("small", 48, 120000)
        for i in range(0, 48, 2):
            self.delete("small%d" % i)

    def assert_large_pictures_stop_first(self):
        self.refused(grpc.StatusCode.RESOURCE_EXHAUSTED, "STORE_FULL", "", self.keep_pictures, "large", 40, 400000)
        self.assertEqual(self.daemon.metrics()["biomatch_store_grows"], 0)
        wait_for(lambda: self.daemon.events("store_room"), "the warning")
        self.assert_decides(times=10)
        self.delete("small1")
        self.assertEqual(self.ready(), (200, []))

    def delete(self, subject):
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="delete-" + subject, gallery="people", subject_id=subject), enrolment.DeleteSubjectResponse)

    def ready(self):
        status, body = self.daemon.page("/readyz")
        return status, json.loads(body)["reasons"]

    def assert_decides(self, subject="ada", times=100):
        for _ in range(times):
            self.assertEqual(self.lane.verify(subject, self.probe).decision, common.DECISION_MATCH)

    def assert_enrols(self, name):
        def enrolled():
            try:
                self.lane.enrol(name, self.probe)
                return True
            except grpc.RpcError as error:
                self.assertEqual(told(error)[0], "STORE_FULL")
                return False
        wait_for(enrolled, "enrolment to go on")


class MapTest(RoomTest):
    def use_up(self):
        """Decides until the reserve is gone, too, and both probes say so. Pages that a reader held can come back in between."""
        verify = self.lane.method(MATCHING + "Verify", matching.VerifyResponse)
        request = matching.VerifyRequest(purpose="gate", gallery="people", subject_id="ada", probe=self.probe)
        for _ in range(1000):
            for call in [verify.future(request, timeout=WAIT) for _ in range(100)]:
                if call.exception():
                    self.assertEqual(told(call.exception())[0], "STORE_MAP_FULL")
            if self.ready() == (503, ["STORE_MAP_FULL"]) and self.ask(self.daemon, "health") == 4:
                return
        self.fail("the store takes every decision")

    def merge_while_filling(self):
        """A reader may have held freed pages when the first enrolment was refused, so a little room can come back."""
        for n in range(50, 60):
            self.fill(prefix="more-%d-" % n)
            self.lane.call(ENROLMENT + "MergeSubjects", enrolment.MergeSubjectsRequest(
                purpose="gate", request_id="merge-%d" % n, gallery="people", subject_id="s%d" % n, target_subject_id="s99"),
                enrolment.MergeSubjectsResponse)

    def test_pictures_of_mixed_sizes(self):
        self.scatter_free_pages()
        self.assert_large_pictures_stop_first()

    def test_reserve(self):
        n = self.fill()
        self.assertGreater(n, 100)
        refused(self, grpc.StatusCode.RESOURCE_EXHAUSTED, "STORE_FULL", "", self.merge_while_filling)
        self.assertEqual(self.daemon.metrics()["biomatch_store_grows"], 0)
        self.assert_decides()
        for i in range(50):
            self.delete("s%d" % i)
        self.assert_decides()
        self.assertEqual(self.ready(), (200, []))
        self.assertEqual(self.ask(self.daemon, "health"), 0)
        self.use_up()
        self.write("biomatchd.yaml", self.configuration().replace(self.size, "64MiB"))
        self.daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: self.ready() == (200, []), "the daemon to be ready again")
        self.assert_enrols("later")
        self.assert_decides("later", 1)
        self.assertEqual(self.daemon.metrics()["biomatch_store_grows"], 1)


class DiskTest(RoomTest):
    size = "1GiB"

    def start(self, **options):
        if not os.path.ismount(self.path("store")):
            mounted = run("mount", "-t", "tmpfs", "-o", "size=32m,mode=0700", "none", self.path("store"))
            if mounted.returncode:
                self.skipTest("a file system cannot be mounted here: " + mounted.stderr.strip())
            self.addCleanup(run, "umount", self.path("store"))
        return super().start(**options)

    def leave(self, left):
        """Another file takes the disk but for so many bytes."""
        disk = os.statvfs(self.path("store"))
        with open(self.path("store/ballast"), "ab", buffering=0) as ballast:
            ballast.write(bytes(disk.f_bavail * disk.f_frsize - left))

    def test_pictures_of_mixed_sizes(self):
        self.scatter_free_pages()
        self.leave(6 << 20)
        self.assert_large_pictures_stop_first()
        left = shutil.disk_usage(self.path("store")).free
        self.assertGreater(left, 3 << 20)
        self.assertAlmostEqual(self.daemon.metrics()["biomatch_store_disk_left_bytes"], left, delta=1 << 19)

    def test_deletions_make_room(self):
        self.keep_pictures("large", 2, 400000)
        self.leave(4600 << 10)
        self.fill()
        self.delete("large0")
        self.delete("large1")
        self.assert_enrols("later")

    def test_long_files_leave_the_reserve(self):
        """Each of them would fit if it took a part of the reserve."""
        def biomatchd(option, file, key, config="biomatchd.yaml"):
            return run(BUILD + "/biomatchd", "--config", self.path(config), option, self.path(file), "--key", self.path(key))

        self.key_pair("backup")
        self.write("drill.yaml", self.configuration().replace("path: store", "path: store/drill"))
        os.mkdir(self.path("store/drill"), 0o700)
        self.keep_pictures("large", 2, 1100000)
        self.leave(6 << 20)
        self.assertEqual(biomatchd("--backup", "elsewhere", "backup.pub").returncode, 0)
        for done in (biomatchd("--backup", "store/drill/file", "backup.pub"), biomatchd("--dump", "store/drill/file", "backup.pub"),
                     biomatchd("--restore", "elsewhere", "backup.key", "drill.yaml"),
                     run(BUILD + "/biomatch", "backup", self.path("backup.pub"), self.path("store/drill/file"), "--purpose=keeper",
                         *self.client_options(self.daemon.port))):
            self.assertNotEqual(done.returncode, 0, done.args)
            self.assertIn("reserve for decisions", done.stderr)
        self.assertEqual((os.listdir(self.path("store/drill")), self.daemon.events("store_room")), (["unfinished"], 0))

    def test_a_backup_without_room_is_not_begun(self):
        def night():
            return self.biomatchd("--nightly=" + self.path("store/nights"), "--nights=1", "--whole-every=7", "--key=" + self.path("backup.pub"))

        def backups():
            return sorted(name for name in os.listdir(self.path("store/nights")) if not name.startswith("."))

        self.key_pair("backup")
        os.mkdir(self.path("store/nights"))
        self.keep_pictures("large", 2, 1100000)
        self.assertEqual(night().returncode, 0)
        self.keep_pictures("later", 2, 1100000)
        self.leave(6 << 20)  # of which files leave 5 MiB
        before, done = backups(), night()
        self.assertRegex(done.stderr, r"not begun, because it needs \d\.\d MiB")
        self.assertEqual((done.returncode, backups(), self.daemon.metrics()["biomatch_backup_failed"]), (74, before, 1))
        # The whole store would still not fit, but its changes do.
        for subject in "later0", "later1":
            self.delete(subject)
        self.assertIn("only the changes since " + before[0], night().stdout)
        self.assertEqual(self.daemon.metrics()["biomatch_backup_failed"], 0)
        self.write("drill.yaml", self.configuration().replace("path: store", "path: drill"))
        os.mkdir(self.path("drill"), 0o700)
        self.offline("--config=" + self.path("drill.yaml"), "--restore=" + self.path("store/nights/" + backups()[-1]), "--key=" + self.path("backup.key"))

    def test_reserve(self):
        self.leave(3 << 20)  # of 4 MiB that are reserved
        self.assertLess(self.fill(), 2)
        self.assert_decides()
        self.delete("ada")
        self.assertEqual(self.ready(), (200, []))
        self.leave(1 << 20)
        wait_for(lambda: self.ready() == (503, ["STORE_FULL"]), "the daemon to be unready")
        self.refused(grpc.StatusCode.RESOURCE_EXHAUSTED, "STORE_FULL", "", self.lane.verify, "ada", self.probe)
        self.assertEqual(self.ask(self.daemon, "health"), 4)
        os.unlink(self.path("store/ballast"))
        wait_for(lambda: self.ready() == (200, []), "the daemon to be ready again")
        self.assert_enrols("later")
        self.assert_decides("later", 1)


class FileLimitTest(RoomTest):
    size = "1GiB"

    def test_limit(self):
        """A limit on the size of files is a full disk, and ends nobody."""
        pid, size = self.daemon.process.pid, os.stat(self.path("store/data.mdb")).st_size
        before = resource.prlimit(pid, resource.RLIMIT_FSIZE)
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (size, before[1]))
        wait_for(lambda: self.ready() == (503, ["STORE_FULL"]), "the daemon to be unready")
        self.refused(grpc.StatusCode.RESOURCE_EXHAUSTED, "STORE_FULL", "", self.lane.verify, "ada", self.probe)
        resource.prlimit(pid, resource.RLIMIT_FSIZE, before)
        wait_for(lambda: self.ready() == (200, []), "the daemon to be ready again")
        self.assert_decides(times=1)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
