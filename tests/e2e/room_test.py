#!/usr/bin/python3 -B
"""A store that fills up: enrolment ends first, decisions and deletions go on, and room is seen without a restart."""
import json
import os
import resource
import signal
import unittest

import grpc

from harness import ROOT, WAIT, run, wait_for
from messages import common, enrolment, matching
from served import ENROLMENT, MATCHING, POLICY, Served, refused, told


class RoomTest(Served):
    size = "16MiB"
    policy = POLICY.replace("enrol, read", "enrol, update, read")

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
        """Decides until the reserve is gone, too, and the daemon says so."""
        verify = self.lane.method(MATCHING + "Verify", matching.VerifyResponse)
        request = matching.VerifyRequest(purpose="gate", gallery="people", subject_id="ada", probe=self.probe)
        for _ in range(1000):
            for call in [verify.future(request, timeout=WAIT) for _ in range(100)]:
                if call.exception():
                    self.assertEqual(told(call.exception())[0], "STORE_MAP_FULL")
            if self.ready() == (503, ["STORE_MAP_FULL"]):
                return
        self.fail("the store takes every decision")

    def merge_while_filling(self):
        """A reader may have held freed pages when the first enrolment was refused, so a little room can come back."""
        for n in range(50, 60):
            self.fill(prefix="more-%d-" % n)
            self.lane.call(ENROLMENT + "MergeSubjects", enrolment.MergeSubjectsRequest(
                purpose="gate", request_id="merge-%d" % n, gallery="people", subject_id="s%d" % n, target_subject_id="s99"),
                enrolment.MergeSubjectsResponse)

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
        self.assertEqual(self.ask(self.daemon, "health"), 4)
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
