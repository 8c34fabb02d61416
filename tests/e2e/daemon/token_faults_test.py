#!build/venv/bin/python3 -B
# Needs: softhsm
# Build: release
"""A token that comes late, restarts, hangs or gets a wrong PIN: SoftHSM behind p11-kit's server."""
import contextlib
import fcntl
import glob
import os
import signal
import unittest

import grpc

import support  # noqa: F401
from certified import Office
from harness import BUILD, ROOT, run, wait_for
from messages import admin, common
from osia import Osia
from served import ADMIN, PEOPLE, POLICY, Client, read, refused
from softhsm import LIBRARY, PIN, RemoteToken


class TokenFaultsTest(Office):
    policy = POLICY

    def setUp(self) -> None:
        super().setUp()
        self.token = RemoteToken(self)
        self.biomatch("cert", "endpoint", "pki/ca", "pki/lane", "biomatch://example/hall/lane/1")

    def move_in(self, file: str) -> None:
        self.write(file, self.token.move_in(file, os.path.basename(file)))

    def serve(self) -> None:
        self.daemon = self.start()
        self.lane, self.office = Client(self, self.daemon.port, "lane"), Client(self, self.daemon.port, "admin")
        self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="office", request_id="p", name="people"), admin.CreateGalleryResponse)
        self.probe = common.Probe(template=self.lane.extract(read(PEOPLE + "/ada/01.jpg")))
        self.lane.enrol("ada", self.probe)

    def checkpoint(self) -> None:
        request = admin.CreateAuditCheckpointRequest(purpose="office", request_id=os.urandom(8).hex())
        self.office.call(ADMIN + "CreateAuditCheckpoint", request, admin.CreateAuditCheckpointResponse)

    def expect_failing(self, *keys: str) -> None:
        def failing() -> tuple[str, ...]:
            metrics = self.daemon.metrics()
            return tuple(key for key in ("server", "audit") if metrics['biomatch_token_failing{key="%s"}' % key])

        wait_for(lambda: failing() == keys, "these keys to fail: %s" % (keys,))
        self.assertEqual("TOKEN_UNAVAILABLE" in self.daemon.page("/readyz")[1], "server" in keys)
        self.assertEqual(self.daemon.page("/healthz")[0], 200)
        self.lane.verify("ada", self.probe)
        if "audit" in keys:
            refused(self, grpc.StatusCode.UNAVAILABLE, "TOKEN_UNAVAILABLE", "", self.checkpoint)
        else:
            self.checkpoint()
        self.assertEqual(self.ask(self.daemon, "health") != 0, "server" in keys)

    def test_server_key(self) -> None:
        self.move_in("pki/server.key")
        self.assertEqual(run(BUILD + "/biomatchd", "--config=biomatchd.yaml", cwd=self.dir).returncode, os.EX_UNAVAILABLE)
        self.token.start()
        self.serve()
        self.token.send(signal.SIGSTOP)
        self.expect_failing("server")
        self.token.stop()
        self.token.start()
        self.expect_failing()
        self.token.send(signal.SIGSTOP)
        self.biomatch("cert", "revoke", "pki/ca", "pki/lane.pem")
        wait_for(lambda: self.daemon.events("peer_no_longer_trusted") and self.daemon.events("certificates_refused"), "the revocation")
        self.assertEqual(self.daemon.stop(), 0, self.daemon.log())

    def test_refused_pin(self) -> None:
        self.move_in("pki/server.key")
        self.token.start()
        self.serve()
        self.token.stop()
        before = self.token.logins()
        self.write("pin", "outdated\n")
        self.token.start()
        wait_for(lambda: "the PIN is wrong" in self.daemon.log(), "the refusal")
        self.expect_failing("server")
        self.daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: self.daemon.events("certificates_refused"), "the reload")
        self.assertEqual(self.token.logins(), before + 1)
        self.write("pin", PIN)
        self.expect_failing()
        wait_for(lambda: self.daemon.events("certificates_taken"), "the repeated reload")

    def test_audit_key(self) -> None:
        """Debian 12's p11-kit does not forward Ed25519. SoftHSM itself is away without its folder, and hangs on a locked file."""
        self.openssl("genpkey", "-algorithm", "ED25519", "-out", "audit.key")
        self.openssl("pkey", "-in", "audit.key", "-pubout", "-out", "audit.pem")
        uri = self.token.move_in("audit.key", "audit.key").partition("&")[0] + "&module-path=" + LIBRARY
        self.write("biomatchd.yaml", self.configuration('audit:\n  checkpoint: 1s\n  key: "%s"\n' % uri))
        os.rename(self.path("tokens"), self.path("away"))
        self.serve()
        self.expect_failing("audit")
        os.rename(self.path("away"), self.path("tokens"))
        self.expect_failing()
        with contextlib.ExitStack() as locks:
            for path in glob.glob(self.path("tokens/*/*.object")):
                fcntl.lockf(locks.enter_context(open(path, "r+b")), fcntl.LOCK_EX)
            self.expect_failing("audit")
        self.expect_failing()
        wait_for(lambda: self.daemon.events("audit_checkpoint"), "the job's checkpoint")
        self.assertEqual(self.daemon.stop(), 0, self.daemon.log())
        checked = run(BUILD + "/biomatchd", "--config=biomatchd.yaml", "--fsck", "--public-key=audit.pem", cwd=self.dir)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)


class GatewayTest(Osia):
    def test_late_and_restarted(self) -> None:
        self.end_gateway(self.gateway)
        token = RemoteToken(self)
        for name in "server", "osia":
            self.write("pki/%s.key" % name, token.move_in("pki/%s.key" % name, name))
            self.assertEqual(run(BUILD + "/biomatch-osia", "--config=osia.yaml", cwd=self.dir).returncode, os.EX_UNAVAILABLE)
        token.start()
        self.gateway = self.start_gateway()
        token.stop()
        token.start()

        def serves() -> bool:
            try:
                return self.ask("GET", "galleries").status == 200
            except OSError:
                return False

        wait_for(serves, "the gateway's recovery")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
