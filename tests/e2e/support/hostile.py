"""A daemon under attack: an honest client that must notice nothing, and what an attack may cost."""
import contextlib
import os
import re
import threading
import time

import grpc

from http2 import DATA, END_HEADERS, END_STREAM, HEADERS, HEALTH, Peer, context, frame, message, request
from harness import BUILD, WAIT, wait_for
from messages import health
from served import Served

# What one hostile connection may cost for each 5 s of its life: memory in bytes, and as much of the processors as so many
# honest ones, which is 5 % of a core or less.
MEMORY, CPU, LIFE = 8 << 20, 100, 5
SANITIZED = "release" not in BUILD
# grpc-status
OK, INTERNAL, EXHAUSTED, UNIMPLEMENTED, LATE = "0", "13", "8", "12", "4"
TIMES = "  handshake: 1s\n  idle: 4s\n  request: 1s\n  stall: 1s\n"


class Hostile(Served):
    """An honest client calls all the while; it must never fail."""

    limits = TIMES

    def configuration(self, more=""):
        return super().configuration(more).replace("server:\n", "server:\n" + self.limits)

    def setUp(self):
        super().setUp()
        self.check()
        self.honest_cost = self.cost_of_connections()
        self.stopping, self.failures, self.calls = threading.Event(), [], 0
        honest = threading.Thread(target=self.be_honest)
        honest.start()
        self.addCleanup(honest.join)
        self.addCleanup(self.stopping.set)

    def tearDown(self):
        wait_for(lambda: self.calls or self.failures, "an honest call")
        self.stopping.set()
        self.check()
        self.assertEqual(self.failures, [])
        self.assertEqual(self.daemon.stop(), 0, self.daemon.log())

    def check(self):
        reply = self.lane.call(HEALTH, health.HealthCheckRequest(), health.HealthCheckResponse, timeout=WAIT)
        self.assertEqual(reply.status, 1)

    def be_honest(self):
        while not self.stopping.wait(0.02):
            try:
                self.check()
                self.calls += 1
            except (grpc.RpcError, AssertionError) as error:
                self.failures.append(repr(error))

    def tls(self, name="lane"):
        return context(self.path("pki/ca.pem"), self.path("pki/%s.pem" % name), self.path("pki/%s.key" % name))

    def peer(self, **options):
        peer = Peer(self.daemon.port, self.tls(), **options)
        self.addCleanup(peer.close)
        return peer

    def resident(self):
        with open("/proc/%d/status" % self.daemon.process.pid, encoding="ascii") as file:
            return int(re.search(r"VmRSS:\s+(\d+)", file.read()).group(1)) << 10

    def busy(self):
        """Seconds that the daemon has had of processors: clock_getcpuclockid(3)."""
        return time.clock_gettime(~self.daemon.process.pid << 3 | 2)

    def cost_of_connections(self, number=20):
        """What one connection with a call costs the daemon on this machine."""
        before = self.busy()
        for _ in range(number):
            with contextlib.closing(Peer(self.daemon.port, self.tls())) as peer:
                peer.send(frame(HEADERS, END_HEADERS, 1, request()) + frame(DATA, END_STREAM, 1, message()))
                self.assertEqual(peer.status(1), OK)
        return (self.busy() - before) / number

    @contextlib.contextmanager
    def cheap(self, connections=1):
        """What happens inside costs the daemon no more than so many hostile connections may."""
        memory, time_used, started = self.resident(), self.busy(), time.monotonic()
        yield
        if not SANITIZED:
            self.assertLess(self.resident() - memory, connections * MEMORY)
            share = CPU * max(connections, (time.monotonic() - started) / LIFE)
            self.assertLess(self.busy() - time_used, share * self.honest_cost)
