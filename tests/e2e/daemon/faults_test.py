#!build/venv/bin/python3 -B
"""A disk that fails under the daemon: what it says, what it keeps, what it still does."""
import concurrent.futures
import os
import signal
import threading
import unittest

import grpc

import support  # noqa: F401
from harness import BUILD, ROOT, preloaded, run, wait_for
from messages import admin, common
from served import ADMIN, Client, Served, told


class FaultsTest(Served):
    """Every start of the daemon is under the shim, which fails a call while the file "fault" is there."""

    workers = 1
    fails = "fdatasync:EIO"

    def start(self, **options):
        return super().start(environment={
            **preloaded(BUILD + "/tests/crash/shim.so"),
            "SHIM_FAIL": self.fails, "SHIM_WHEN": self.path("fault")}, **options)

    def create(self, name):
        self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(
            purpose="office", request_id=name, name=name), admin.CreateGalleryResponse)

    def names(self):
        return sorted(g.name for g in self.office.call(ADMIN + "ListGalleries", admin.ListGalleriesRequest(
            purpose="office"), admin.ListGalleriesResponse).galleries)

    def restart(self):
        self.daemon.stop(signal.SIGTERM)
        self.daemon = self.start()
        self.office = Client(self, self.daemon.port, "admin")

    def fail_once(self, status, reason):
        """One write fails with this reason; after it nothing is written, acknowledged or tried again."""
        self.create("kept")
        self.assertEqual(self.ask(self.daemon, "health"), 0)
        self.daemon.wait_until_idle()  # Otherwise a job's write may fail before the call's.
        self.write("fault", "")
        self.refused(status, reason, "", self.create, "lost")
        os.unlink(self.path("fault"))
        for name in ("lost", "later", "kept"):
            self.refused(grpc.StatusCode.UNAVAILABLE, "STORE_READ_ONLY", "", self.create, name)
        self.assertEqual(self.ask(self.daemon, "health"), 4, "a store that cannot be written is not healthy")
        self.assertEqual(self.daemon.events("store_read_only"), 1)
        self.restart()
        self.assertEqual(self.ask(self.daemon, "health"), 0)
        self.assertIn("kept", self.names())
        self.create("later")
        self.assertIn("later", self.names())

    def test_fault(self):
        self.fail_once(grpc.StatusCode.UNAVAILABLE, "STORE_IO")


class FailedWriteTest(FaultsTest):
    fails = "pwrite:EIO"


class QuotaTest(FaultsTest):
    fails = "pwrite:EDQUOT"

    def test_fault(self):
        self.fail_once(grpc.StatusCode.RESOURCE_EXHAUSTED, "STORE_FULL")


class DiskFullTest(FaultsTest):
    """The store is on a small file system of its own, which fills up."""

    fails = "none"

    def start(self, **options):
        if not os.path.ismount(self.path("store")):
            mounted = run("mount", "-t", "tmpfs", "-o", "size=2m,mode=0700", "none", self.path("store"))
            if mounted.returncode:
                self.skipTest("a file system cannot be mounted here: " + mounted.stderr.strip())
            self.addCleanup(run, "umount", self.path("store"))
        return super().start(**options)

    def test_fault(self):
        self.create("kept")
        with open(self.path("store/ballast"), "wb", buffering=0) as ballast:
            with self.assertRaises(OSError):
                while True:
                    ballast.write(bytes(4096))
        # Nothing is tried that could fail half way, so the store is not read-only.
        for name in ("full", "still-full"):
            self.refused(grpc.StatusCode.RESOURCE_EXHAUSTED, "STORE_FULL", "", self.create, name)
        wait_for(lambda: self.ask(self.daemon, "health") == 4, "the daemon to say so")
        os.unlink(self.path("store/ballast"))
        wait_for(lambda: self.ask(self.daemon, "health") == 0, "the daemon to see the room")
        self.create("after")
        self.assertEqual(self.names(), ["after", "kept", "people"])


class MapTest(FaultsTest):
    fails = "none"

    def keep_calling(self, caller, probe, rounds, stop):
        """Enrols and verifies until it is stopped, and counts its rounds."""
        while not stop.is_set():
            subject = "%d-%d" % (caller, rounds[caller])
            self.lane.enrol(subject, probe)
            self.assertEqual(self.lane.verify(subject, probe).decision, common.DECISION_MATCH)
            rounds[caller] += 1

    def grow_under_calls(self):
        """Four callers write and read from before the signal until after the growth. No call may fail."""
        probe, rounds, stop = common.Probe(template=self.lane.extract(self.ada[0])), [0] * 4, threading.Event()
        with concurrent.futures.ThreadPoolExecutor(len(rounds)) as pool:
            callers = [pool.submit(self.keep_calling, caller, probe, rounds, stop) for caller in range(len(rounds))]

            def wait_for_rounds():
                before = list(rounds)
                wait_for(lambda: all(caller.done() or now > then + 1 for caller, now, then in zip(callers, rounds, before)), "more calls")
            try:
                wait_for_rounds()
                self.daemon.process.send_signal(signal.SIGHUP)
                wait_for(lambda: self.daemon.events("map_size_taken"), "the larger map")
                wait_for_rounds()
            finally:
                stop.set()
        for caller in callers:
            caller.result()
        people = self.office.call(ADMIN + "GetGallery", admin.GetGalleryRequest(purpose="office", name="people"), admin.GetGalleryResponse)
        self.assertEqual(people.gallery.subjects, sum(rounds))

    def test_fault(self):
        """No fault: the map grows while calls go on."""
        self.write("biomatchd.yaml", self.configuration().replace("1GiB", "2GiB"))
        self.grow_under_calls()
        self.assertIn('"bytes":"2147483648"', self.daemon.log())
        self.create("after")
        self.write("biomatchd.yaml", "nonsense: 1\n")
        self.daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: self.daemon.events("configuration_refused"), "the refusal")
        self.assertIn("after", self.names())


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
