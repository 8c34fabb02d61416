"""Honest endpoints at a real daemon, for the benches that put something beside them.

The daemon has the first processor and the endpoints the last. As root, the endpoints go first there, so that what they measure is
the daemon, and the daemon goes before other work on the machine.
"""
import contextlib
import os
import subprocess
import sys

from harness import BUILD, PACK
from served import Served

PROCESSORS = sorted(os.sched_getaffinity(0))
THEIRS, OURS = PROCESSORS[0], PROCESSORS[-1]


def first_here():
    os.sched_setaffinity(0, {OURS})
    with contextlib.suppress(PermissionError):
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))


def put_first(process):
    """Puts the session of a process before others, where the kernel groups processes by session."""
    with contextlib.suppress(OSError), open("/proc/%s/autogroup" % process, "w", encoding="ascii") as file:
        file.write("-20")


class Lanes(Served):
    """Four endpoints that verify templates, 200 a second in all, when they are asked to."""

    workers = 1

    def configuration(self, more=""):
        text = super().configuration(more).replace("server:\n", "server:\n  threads: 1\n")
        return text + "match:\n  readers: 1\n  scanners: 1\n"

    def start(self, **options):
        daemon = super().start(prefix=("taskset", "-c", str(THEIRS)), start_new_session=True, **options)
        put_first(daemon.process.pid)
        return daemon

    def ready(self):
        self.setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/bench"), "biomatch://example/hall/lane/2")
        self.honest = subprocess.Popen(
            [BUILD + "/bench/honest", "localhost:%d" % self.daemon.port, self.path("pki"), self.path("store.key"), PACK, "gate", "people"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, preexec_fn=first_here)
        self.addCleanup(self.honest.kill)

    def verify_for(self, seconds, beside):
        """Calls made, p50, p99 and the longest, in milliseconds."""
        self.honest.stdin.write("%f\n" % seconds)
        self.honest.stdin.flush()
        answer = self.honest.stdout.readline()
        if not answer:
            sys.exit("an honest call failed beside %s" % (beside or "nothing"))
        return [float(x) for x in answer.split()]
