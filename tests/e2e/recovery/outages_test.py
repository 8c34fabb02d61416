#!build/venv/bin/python3 -B
# Build: release
# Workers: real
"""Ten years of one machine: whatever ends or breaks is seen by gates or by operators, and heals without a person once its cause is gone."""
from __future__ import annotations

import ctypes
import os
import resource
import shutil
import signal
import unittest

import support  # noqa: F401
from harness import BUILD, ROOT, WAIT, run, wait_for
from outages import Case, Outages, Table
from served import Client

DAY = 86400
CLONE_NEWNET = 0x40000000  # os.unshare() came with Python 3.12


class Machine(Outages):
    """One that is set up to last, but for what has a case."""

    days = {"ca": 3650, "server": 365, "endpoint": 3600}

    def cert(self, kind: str, *arguments: str) -> None:
        super().cert(kind, *(["--days=%d" % self.days[kind]] if kind in self.days else []), *arguments)

    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace(self.face_program(), self.path("face"))

    def setUp(self) -> None:
        super().setUp()
        shutil.copy(BUILD + "/biomatch-face", self.path("face"))
        self.publish("-crldays", "3600")
        self.serve()

    def renew(self, *arguments: str) -> None:
        done = run(BUILD + "/biomatch", "renew", "--config=" + self.path("biomatchd.yaml"), *arguments, cwd=self.dir)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def connect_kiosk(self) -> None:
        """An endpoint that stays connected, with a certificate for a month."""
        self.days = {**self.days, "endpoint": 30}
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/kiosk"), "biomatch://example/hall/kiosk/1")
        self.kiosk = Client(self, self.ports[0], "kiosk")
        self.kiosk.channel.unary_unary("/grpc.health.v1.Health/Check")(b"", timeout=WAIT)
        self.go(25 * DAY)

    def renew_kiosk(self) -> None:
        self.kiosk.channel.close()
        self.renew("pki/kiosk.pem", "--days=3000")

    def end_lane(self) -> None:
        """An endpoint that was off while its certificate ended."""
        self.days = {**self.days, "endpoint": 30}
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/old"), "biomatch://example/hall/lane/2")
        self.go(31 * DAY)
        self.assertEqual(self.gates_see("old"), "TLS")

    def renew_lane(self) -> None:
        self.renew("pki/old.pem")
        self.assertEqual(self.gates_see("old"), "")

    def stop_workers(self) -> None:
        os.rename(self.path("face"), self.path("gone"))
        for worker in self.daemon.workers():
            os.killpg(worker, signal.SIGKILL)

    def fill_disk(self) -> None:
        """A limit on the size of its files is a full disk to the daemon."""
        pid, size = self.daemon.process.pid, os.stat(self.path("store/data.mdb")).st_size
        self.limit = resource.prlimit(pid, resource.RLIMIT_FSIZE)
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (size, self.limit[1]))

    def stop_disk(self) -> None:
        """Nobody notices before something is written."""
        self.slow_disk(1000 * DAY)
        wait_for(lambda: self.gates_see() and self.operators_see(), "the disk to be missed")

    def break_policy(self) -> None:
        self.write("policy.yaml", self.policy.replace("purposes:", "purpose:"))
        self.daemon.process.send_signal(signal.SIGHUP)

    def mend_policy(self) -> None:
        self.write("policy.yaml", self.policy)
        self.daemon.process.send_signal(signal.SIGHUP)

    def bind(self) -> None:
        self.assertEqual(self.daemon.stop(), 0)
        self.write("biomatchd.yaml", self.configuration().replace("workers: 1", "workers: auto"))
        self.daemon = self.start(prefix=("taskset", "--cpu-list", str(min(os.sched_getaffinity(0)))))
        self.assertEqual(self.daemon.metrics()['biomatch_pool_threads{pool="face"}'], 1)

    def ip(self, *command: str) -> None:
        done = run("ip", *command, "dev", "lo")
        self.assertEqual(done.returncode, 0, done.stderr)

    def come_late(self) -> None:
        """From here on, the test has a network of its own. The service starts before that has an address."""
        if ctypes.CDLL(None).unshare(CLONE_NEWNET):
            self.skipTest("only root can make a network")
        self.ip("link", "set", "up")
        self.ip("address", "del", "127.0.0.1/8")
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon = self.start()
        self.assertGreater(self.daemon.events("address_missing"), 0)
        self.ip("address", "add", "127.0.0.1/8")

    def replace_ca(self) -> None:
        """The next CA signs the names that the former one did. These and its list outlast the next case."""
        for name in ("ca.pem", "ca.key"):
            os.remove(self.path("pki/" + name))
        self.cert("ca", self.path("pki/ca"))
        self.publish("-crldays", "3600")
        self.renew("--signer=pki/ca", "--days=3000", "pki/server.pem", "pki/lane.pem", "pki/admin.pem")
        self.daemon.process.send_signal(signal.SIGHUP)


CASES = (
    Case("An endpoint's certificate ends soon", Machine.connect_kiosk,
         "", ("BiomatchEndpointCertificateExpires (site hall, class kiosk)",),
         "`biomatch renew` for it, and a new connection", Machine.renew_kiosk),
    Case("The server's certificate ends within three weeks", lambda m: m.go(325 * DAY),
         "", ("BiomatchCertificateExpires (certificate server)",), "`biomatch renew`", Machine.renew),
    Case("The server's certificate has ended", lambda m: m.go(366 * DAY),
         "TLS", ("CERTIFICATE_EXPIRED", "BiomatchCertificateExpired (certificate server)"), "`biomatch renew`", Machine.renew),
    Case("Another endpoint's certificate has ended, and it gets `TLS`", Machine.end_lane,
         "", ("BiomatchEndpointCertificateExpired",), "`biomatch renew` for it", Machine.renew_lane),
    Case("The revocation list is past its next update", lambda m: (m.publish("-crldays", "30"), m.go(31 * DAY)),
         "", ("BiomatchRevocationListOld",), "the CA's next list, put in place", lambda m: m.publish("-crldays", "3600")),
    Case("A reload finds a policy with a mistake", Machine.break_policy,
         "", ("BiomatchReloadRefused (what policy)",), "the corrected file, and a reload", Machine.mend_policy),
    Case("No face worker can start", Machine.stop_workers,
         "NO_FACE_WORKER", ("NO_FACE_WORKER", "BiomatchNoFaceWorker"), "what keeps it from starting is gone",
         lambda m: os.rename(m.path("gone"), m.path("face"))),
    Case("The disk is full", Machine.fill_disk,
         "STORE_FULL", ("STORE_FULL", "BiomatchStoreFull"), "room on the disk",
         lambda m: resource.prlimit(m.daemon.process.pid, resource.RLIMIT_FSIZE, m.limit)),
    Case("The disk takes a second for each write", lambda m: m.slow_disk(1000),
         "", (), "nothing to do", lambda m: m.slow_disk(0)),
    Case("The disk does not answer", Machine.stop_disk,
         "STORE_IO", ("WRITER_STALLED", "BiomatchStalled (part writer)"), "a disk that answers", lambda m: m.slow_disk(0)),
    Case("The host has more processors than the service may use", Machine.bind, "", (), "nothing to do", lambda m: None),
    Case("The machine gets its address after the service has started", Machine.come_late, "", (), "nothing to do", lambda m: None),
    Case("The client CA has ended, and with it all that it signed", lambda m: m.go(3650 * DAY),
         "TLS", ("CERTIFICATE_EXPIRED", "BiomatchCertificateExpired (certificate client_ca)", "BiomatchCertificateExpired (certificate server)"),
         "the next CA in `server.client_ca`, and `biomatch renew --signer` for all that the former one signed", Machine.replace_ca),
)


class OutagesTest(Machine):
    def test_ten_years(self) -> None:
        self.play_all(Table("outages", CASES))


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
