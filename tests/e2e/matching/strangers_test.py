#!build/venv/bin/python3 -B
# Workers: real
"""Crowds, strangers and their pictures: who has no place here gets none, and takes nobody else's."""
import contextlib
import glob
import os
import re
import socket
import ssl
import time
import unittest

import grpc

import support  # noqa: F401
from http2 import DATA, END_HEADERS, END_STREAM, HEADERS, HEALTH, Peer, context, frame, message, request
from harness import BUILD, ROOT, WAIT, moved_clock, run, wait_for
from attacks import VERIFY
from hostile import EXHAUSTED, LATE, SANITIZED, TIMES, Hostile
from messages import analysis, common, enrolment, health
from served import ANALYSIS, ENROLMENT, Client, read, told


LOGGED = 10  # lines a second of failed handshakes


class Crowds(Hostile):
    """Many at once."""

    workers = 1
    limits = TIMES.replace("handshake: 1s", "handshake: 2s") + "  max_connections: 40\n"

    def test_strangers_do_not_lock_out(self):
        """Those without a certificate hold half the places at most, and not for long."""
        with contextlib.ExitStack() as crowd:
            for _ in range(100):
                crowd.enter_context(socket.create_connection(("127.0.0.1", self.daemon.port)))
            self.check()
            late = Client(self, self.daemon.port, "admin")
            reply = late.call(HEALTH, health.HealthCheckRequest(), health.HealthCheckResponse, timeout=WAIT)
            self.assertEqual(reply.status, 1)

    def test_one_endpoint_does_not_lock_out(self):
        """Idle connections of one certificate leave room for a lane that is new."""
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/greedy"), "biomatch://example/hall/lane/2")
        with contextlib.ExitStack() as crowd:
            for _ in range(60):
                with contextlib.suppress(OSError, ssl.SSLError):
                    crowd.enter_context(contextlib.closing(Peer(self.daemon.port, self.tls("greedy"))))
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/new"), "biomatch://example/hall/lane/3")
            reply = Client(self, self.daemon.port, "new").call(HEALTH, health.HealthCheckRequest(), health.HealthCheckResponse, timeout=10)
            self.assertEqual(reply.status, 1)
            self.assertLessEqual(self.daemon.metrics()["biomatch_connections"], 32)

    def test_failed_calls_do_not_flood_the_log(self):
        peer = self.peer()
        for stream in range(1, 1000, 2):
            peer.send(frame(HEADERS, END_HEADERS, stream, request(VERIFY)) + frame(DATA, END_STREAM, stream, message(b"junk")))
            self.assertIn(peer.status(stream), ("3", "13"))
        self.assertLessEqual(self.daemon.events("call_failed"), 110)

    def test_failed_handshakes_do_not_flood_the_log(self):
        before, began = self.daemon.metrics()["biomatch_tls_handshake_failures_total"], time.monotonic()
        for _ in range(300):
            self.fail_a_handshake()
        self.assertEqual(self.daemon.metrics()["biomatch_tls_handshake_failures_total"], before + 300)
        seconds = time.monotonic() - began + 2  # those that were cut into, too
        self.assertLessEqual(self.daemon.events("handshake_failed"), LOGGED * seconds)
        wait_for(lambda: self.fail_a_handshake() or re.search(r'"unlogged":"[1-9]', self.daemon.log()),
                 "the number of lines not written")

    def test_refused_certificates_are_named(self):
        """In the log, with the reason and the address."""
        self.cert("ca", self.path("pki/other"))
        self.cert("endpoint", self.path("pki/other"), self.path("pki/unknown"), "biomatch://example/hall/lane/7")
        done = run(BUILD + "/biomatch", "health", *self.client_options(self.daemon.port, "unknown", host="localhost"))
        self.assertEqual(done.returncode, 5, done.stdout + done.stderr)
        serial = run("openssl", "x509", "-noout", "-serial", "-in", self.path("pki/unknown.pem")).stdout.strip().split("=")[1]
        wait_for(lambda: re.search(r'"handshake_failed","from":"127.0.0.1","reason":"[^"]*certificate[^"]*",'
                                   r'"peer":"biomatch://example/hall/lane/7","serial":"%s"' % serial, self.daemon.log()),
                 "the line of the log")

    def test_probes_of_balancers(self):
        """Some only connect and close. HAProxy asks with OPTIONS."""
        before = self.daemon.metrics()["biomatch_tls_handshake_failures_total"]
        with socket.create_connection(("127.0.0.1", self.daemon.port), WAIT) as raw:
            raw.shutdown(socket.SHUT_WR)
            while raw.recv(100):
                pass
        self.assertEqual(self.daemon.metrics()["biomatch_tls_handshake_failures_total"], before)
        with socket.create_connection(("127.0.0.1", self.daemon.ops_port()), WAIT) as raw:
            raw.sendall(b"OPTIONS /readyz HTTP/1.0\r\n\r\n")
            self.assertEqual(raw.recv(12), b"HTTP/1.1 200")

    def fail_a_handshake(self):
        with socket.create_connection(("127.0.0.1", self.daemon.port)) as raw, contextlib.suppress(OSError):
            raw.sendall(b"nonsense, not a ClientHello")
            raw.settimeout(WAIT)
            while raw.recv(100):
                pass


class Uploads(Hostile):
    limits = ("  max_message: 1MiB\n  max_connection_bytes: 2MiB\n  max_total_bytes: 8MiB\n  request: 3s\n")

    def test_total_memory(self):
        """Half-sent messages of many connections share one cap."""
        peers = [self.peer() for _ in range(30)]
        with self.cheap(4):
            for peer in peers:
                for stream in (1, 3):
                    peer.send(frame(HEADERS, END_HEADERS, stream, request(VERIFY)) + frame(
                        DATA, 0, stream, message(b"", length=1000000)))
                    for _ in range(4):
                        peer.send(frame(DATA, 0, stream, bytes(16384)))
            statuses = {peer.status(1) for peer in peers}
        self.assertLessEqual(statuses, {EXHAUSTED, LATE})


class Descriptors(Hostile):
    limits = TIMES

    def start(self, **options):
        return super().start(prefix=("prlimit", "--nofile=64"), **options)

    def test_out_of_descriptors(self):
        with contextlib.ExitStack() as crowd, self.cheap():
            for _ in range(80):
                crowd.enter_context(socket.create_connection(("127.0.0.1", self.daemon.port)))
            wait_for(lambda: self.daemon.events("out_of_descriptors"), "the last descriptor")
            time_used, started = self.busy(), time.monotonic()
            self.check()
            wait_for(lambda: time.monotonic() - started > 1, "a second")
            spent = time.monotonic() - started
            self.assertLess(self.busy() - time_used, (0.3 if not SANITIZED else 3) * spent)
        late = Client(self, self.daemon.port, "admin", patient=True)  # It is turned away until the daemon has seen the crowd leave.
        late.call(HEALTH, health.HealthCheckRequest(), health.HealthCheckResponse, timeout=WAIT)


class Strangers(Hostile):
    """TLS peers that are not who they should be."""

    workers = 1

    def make(self, name, extensions, ca="pki/ca", days="1", start=None):
        self.write(name + ".ext", extensions)
        for command in (("req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=x",
                         "-keyout", self.path("pki/%s.key" % name), "-out", self.path(name + ".csr")),
                        ("x509", "-req", "-in", self.path(name + ".csr"), "-days", days,
                         "-CA", self.path(ca + ".pem"), "-CAkey", self.path(ca + ".key"), "-CAcreateserial",
                         "-extfile", self.path(name + ".ext"), "-out", self.path("pki/%s.pem" % name))):
            done = run("openssl", *command, env=os.environ | (moved_clock(start) if start else {}))
            self.assertEqual(done.returncode, 0, done.stderr)

    def refused(self, tls):
        """No call of theirs is ever answered."""
        try:
            peer = Peer(self.daemon.port, tls)
        except (OSError, ssl.SSLError):
            return
        with contextlib.closing(peer):
            peer.send(frame(HEADERS, END_HEADERS, 1, request()) + frame(DATA, END_STREAM, 1, message()))
            self.assertEqual(peer.status(1), "gone")

    def told(self, tls):
        """UNAUTHENTICATED, and the connection ends."""
        with contextlib.closing(Peer(self.daemon.port, tls)) as peer:
            asked = enrolment.GetSubjectRequest(purpose="gate", gallery="people", subject_id="x").SerializeToString()
            peer.send(frame(HEADERS, END_HEADERS, 1, request(ENROLMENT + "GetSubject")) + frame(DATA, END_STREAM, 1, message(asked)))
            self.assertEqual(peer.status(1), "16")
            self.assertTrue(peer.gone())

    def test_certificates(self):
        uri = "subjectAltName=URI:biomatch://example/hall/lane/7\n"
        client = uri + "extendedKeyUsage=clientAuth\n"
        self.cert("ca", self.path("pki/other"))
        self.make("foreign", client, ca="pki/other")
        self.make("expired", client, start="-30d")
        self.make("early", client, start="+30d")
        self.make("server_only", uri + "extendedKeyUsage=serverAuth\n")
        self.make("leaf", client + "basicConstraints=critical,CA:FALSE\n")
        self.make("below_leaf", client, ca="pki/leaf")
        for name in ("foreign", "expired", "early", "server_only", "below_leaf"):
            with self.subTest(name):
                self.refused(self.tls(name))
        with self.subTest("none"):
            self.refused(context(self.path("pki/ca.pem")))

    def test_protocols(self):
        old = self.tls()
        old.maximum_version = ssl.TLSVersion.TLSv1_2
        other = self.tls()
        other.set_alpn_protocols(["imap"])
        for name, tls in (("TLS 1.2", old), ("another protocol", other)):
            with self.subTest(name):
                self.refused(tls)

    def test_no_tls(self):
        for junk in (b"GET / HTTP/1.1\r\n\r\n", b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", bytes(100), b"\x16\x03\x01\xff\xff" + bytes(70000),
                     b"\x16\x03\x01\x00\x05\x01\x00\x00\x01\x00", b"\x80\x2e\x01\x00\x02", b"\x15\x03\x03\x00\x02\x02\x28"):
            with self.subTest(junk[:12]), socket.create_connection(("127.0.0.1", self.daemon.port)) as raw:
                raw.settimeout(WAIT)
                with contextlib.suppress(ConnectionError):
                    raw.sendall(junk)
                    while raw.recv(1000):
                        pass

    def test_names(self):
        """A good certificate that names no endpoint of ours gets one answer: what is wrong with it."""
        names = {"nameless": "DNS:x", "two": "URI:biomatch://example/hall/lane/1,URI:biomatch://example/hall/lane/2",
                 "elsewhere": "URI:biomatch://other/hall/lane/1", "longer": "URI:biomatch://example/hall/lane/1/2",
                 "space": "URI:biomatch://example/hall/la ne/1"}
        for name, value in names.items():
            self.make(name, "subjectAltName=%s\nextendedKeyUsage=clientAuth\n" % value)
            with self.subTest(name):
                self.told(self.tls(name))
        wait_for(lambda: self.daemon.events("peer_turned_away") >= len(names), "a line for each")


class Pictures(Hostile):
    """Every picture that the fuzzers ever found worth keeping, and some that lie in other ways."""

    workers = 2
    limits = ""

    def test_pictures(self):
        files = [read(path) for kind in ("jpeg", "png", "jp2")
                 for path in sorted(glob.glob(ROOT + "/tests/fuzz/corpus/%s/*" % kind))]
        ada = self.ada[0]
        files += [ada[:n] for n in range(1, len(ada), len(ada) // 20)]
        files += [ada + b"PK\x03\x04" + bytes(1000), b"GIF89a" + ada, b"%PDF-1.4\n" + ada, ada[:2] + b"\xff\xe1\xff\xff" + ada[2:]]
        for i, data in enumerate(files):
            with self.subTest(i):
                try:
                    reply = self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(
                        purpose="gate", image=common.Image(data=data)), analysis.AnalyseResponse)
                    self.assertTrue(reply.usable or reply.reason)
                except grpc.RpcError as error:
                    self.assertEqual(error.code(), grpc.StatusCode.INVALID_ARGUMENT)
                    self.assertTrue(told(error)[0].startswith("IMAGE_"), told(error))
        self.assertEqual(self.daemon.events("face_worker_lost"), 0)

if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
