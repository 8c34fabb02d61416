#!build/venv/bin/python3 -B
# Build: release
"""How the daemon ends while peers keep calling: after a start that failed, in a hurry, and told twice."""
import contextlib
import os
import signal
import socket
import ssl
import subprocess
import threading
import unittest

import support  # noqa: F401
from attacks import VERIFY
from harness import BUILD, ROOT, WAIT, Place, own_port, wait_for
from http2 import DATA, END_HEADERS, END_STREAM, HEADERS, HEALTH, Peer, context, frame, message, request

CROWD, ROUNDS = 40, 5
UNAVAILABLE = 69


class StopTest(Place):
    policy = "version: test\ndeployment: example\npurposes:\n  - name: gate\n    legal_basis: test\n    classes: [admin]\n" \
             "    operations: [verify]\n    pictures: files\n    galleries: [people]\n    target_fmr: 0.001\n    priority: lane\n"

    def setUp(self):
        super().setUp()
        self.port, self.stopping, self.answers = own_port(self), threading.Event(), 0
        self.tls = context(self.path("pki/ca.pem"), self.path("pki/admin.pem"), self.path("pki/admin.key"))

    def configure(self, drain="5s", ops_port=0):
        self.write("biomatchd.yaml", self.configuration().replace("listen: 127.0.0.1:0", "listen: 127.0.0.1:%d" % self.port, 1)
                   .replace("drain: 5s", "drain: " + drain).replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % ops_port))

    def crowd(self):
        """Peers that call, denied and answered, whenever there is somebody to call."""
        threads = [threading.Thread(target=self.keep_calling) for _ in range(CROWD)]
        for thread in threads:
            thread.start()
            self.addCleanup(thread.join)
        self.addCleanup(self.stopping.set)

    def keep_calling(self):
        while not self.stopping.wait(0.04):  # together, they knock once in a millisecond
            with contextlib.suppress(OSError, ssl.SSLError), contextlib.closing(Peer(self.port, self.tls)) as peer:
                for stream in range(1, 2000, 2):
                    path = VERIFY if stream % 4 == 1 else HEALTH
                    peer.send(frame(HEADERS, END_HEADERS, stream, request(path)) + frame(DATA, END_STREAM, stream, message()))
                    if self.stopping.is_set() or peer.status(stream) in ("gone", None):
                        break
                    self.answers += 1

    def test_failed_start(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            self.configure(ops_port=taken.getsockname()[1])
            self.crowd()
            for _ in range(ROUNDS):
                done = subprocess.run([BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml")], stdin=subprocess.DEVNULL,
                                      stderr=subprocess.PIPE, text=True, check=False, timeout=WAIT)
                self.assertEqual(done.returncode, UNAVAILABLE, done.stderr)
                self.assertIn("ops.listen", done.stderr)

    def test_stop_under_load(self):
        self.configure(drain="0s")
        self.crowd()
        for _ in range(ROUNDS):
            daemon, before = self.start(), self.answers
            wait_for(lambda: self.answers > before + CROWD, "answers")
            self.assertEqual(daemon.stop(), 0, daemon.log())

    def test_second_signal_ends_the_drain(self):
        self.configure(drain="10m")
        daemon = self.start()
        peer = Peer(self.port, self.tls)
        self.addCleanup(peer.close)
        peer.send(frame(HEADERS, END_HEADERS, 1, request(HEALTH)))
        wait_for(lambda: daemon.metrics()["biomatch_tls_handshakes_total"], "the connection")
        daemon.process.send_signal(signal.SIGTERM)
        wait_for(lambda: daemon.events("daemon_draining"), "the drain")
        # Waits for less time than the drain takes.
        self.assertEqual(daemon.stop(), 0, daemon.log())


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
