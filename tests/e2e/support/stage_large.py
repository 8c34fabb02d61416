#!build/venv/bin/python3 -B
"""stage_large.py BUILD NETWORK: makes a pack of a large recogniser, and moves a service to it while two lanes verify.

`make test-stage` runs it with an IR-100 whose weights are drawn. That recognises a picture and not a person, so
travellers show the picture that they were enrolled with."""
import collections
import concurrent.futures
import os
import statistics
import subprocess
import sys
import threading
import time
import unittest

from PIL import Image

from harness import BUILD, run, wait_for
from messages import admin
from served import ADMIN, PEOPLE, Client, picture, read
from staging import Staged

NETWORK = sys.argv.pop(1)
CALLS = 20  # in each phase, at least


class LargeTest(Staged):
    policy = Staged.policy.replace("target_fmr: 0.001", "target_fmr: 0.1\n    max_references: 1").replace(
        "gallery_size: 100", "gallery_size: 1")

    def configuration(self, more: str = "") -> str:
        for name in os.listdir(PEOPLE):
            os.makedirs(self.path("people/" + name))
            with Image.open("%s/%s/01.jpg" % (PEOPLE, name)) as image:
                for quality in range(50, 100, 10):
                    image.save(self.path("people/%s/%d.jpg" % (name, quality)), quality=quality)
        self.show(run(BUILD + "/biomatch", "calibrate", "--new=" + self.path("next"), "--recogniser=" + NETWORK,
                      "--feed=rgb,127.5,127.5", "--faults=0", self.path("people")))
        return super().configuration(more)

    def show(self, done: subprocess.CompletedProcess) -> str:
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        print(done.stdout, flush=True)
        return done.stdout

    def travel(self, subject: str, data: bytes) -> None:
        while not self.ended.is_set():
            phase, start = self.phase, time.monotonic()
            model = self.matches(subject, picture(data)).basis.model
            self.calls[phase, model].append(time.monotonic() - start)
            # A staged model gets only the processor time that is left over, so lanes are busy half of the time.
            self.ended.wait(time.monotonic() - start)

    def used(self) -> tuple[float, int]:
        """Milliseconds of processor time of the daemon and its pictures' processes, and the calls so far."""
        ticks = read("/proc/%d/stat" % self.daemon.process.pid).split()[13:17]
        return 1000 * sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK"), sum(map(len, list(self.calls.values())))

    def observe(self, phase: str, model: str) -> None:
        """Until the model has decided enough calls; a lane that fails ends the run."""
        self.phase, before = phase, self.used()
        wait_for(lambda: [lane.result() for lane in self.lanes if lane.done()] or len(self.calls[phase, model]) >= CALLS, phase)
        ms, calls = (now - then for now, then in zip(self.used(), before))
        print("%s: %.1f ms of processor time a verification\n" % (phase, ms / calls))

    def move(self) -> None:
        first = "faceplugin/0.0.1"
        self.observe("before", first)
        second = self.show(self.model("stage")).split()[1]
        self.observe("staged", first)
        self.staged(2)
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        self.show(self.model("cut-over", second, "100", "--officer=One"))
        Client(self, self.daemon.port, "second").call(ADMIN + "CutOverModel", admin.CutOverModelRequest(
            purpose="office", request_id="2", officer="Two", model=second, coverage=100), admin.CutOverModelResponse)
        self.observe("cut over", second)
        self.show(self.model("drop", first))
        self.observe("first dropped", second)

    def test_move(self) -> None:
        self.show(self.check())
        travellers = {"ada": self.ada[0], "bea": self.strangers[0]}
        for traveller in travellers.items():
            self.register(*traveller)
        self.calls, self.phase, self.ended = collections.defaultdict(list), "before", threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.lanes = [pool.submit(self.travel, *traveller) for traveller in travellers.items()]
            try:
                self.move()
            finally:
                self.ended.set()
        for lane in self.lanes:
            lane.result()
        print("| phase | decided by | verifications | median, ms | longest, ms |\n|---|---|--:|--:|--:|")
        for key, times in self.calls.items():
            print("| %s | %s | %d | %.0f | %.0f |" % (*key, len(times), 1000 * statistics.median(times), 1000 * max(times)))


if __name__ == "__main__":
    unittest.main()
