#!build/venv/bin/python3 -B
"""Backups that clients take as a stream: who may, what comes of them, and what a client that does not read holds up."""
import os
import re
import unittest

import grpc

import support  # noqa: F401
from harness import BUILD, WAIT, run, wait_for
from messages import admin, enrolment
from served import ADMIN, ENROLMENT, POLICY, Served, picture, refused, told

MORE = """  - name: keeper
    legal_basis: test
    classes: [admin]
    operations: [backup]
    priority: bulk
  - name: portraits
    legal_basis: test
    classes: [lane]
    operations: [enrol]
    pictures: files
    galleries: [people]
    keep_image: true
    priority: bulk
"""


class BackupStreamTest(Served):
    workers = 1
    policy = POLICY + MORE

    def setUp(self):
        super().setUp()
        self.key = self.key_pair("backup")

    def ask(self, *arguments, purpose="keeper"):
        return run(BUILD + "/biomatch", "backup", *arguments, "--purpose=" + purpose, *self.client_options(self.daemon.port))

    def stream(self, key=None, purpose="keeper", client=None):
        method = (client or self.office).channel.unary_stream(
            ADMIN + "Backup", request_serializer=lambda m: m.SerializeToString(),
            response_deserializer=admin.BackupResponse.FromString)
        return method(admin.BackupRequest(purpose=purpose, recipient_key=self.key if key is None else key), timeout=WAIT)

    def biomatchd(self, *arguments):
        done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), *arguments)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def digest(self):
        """As nodes of a shared log are compared: --fsck prints it for them alone, and connects to nothing."""
        self.write("node.yaml", self.configuration().replace(
            "store:\n", "store:\n  log: postgresql\n  postgresql: {node: a, conninfo: host=/nowhere}\n", 1))
        done = run(BUILD + "/biomatchd", "--config", self.path("node.yaml"), "--fsck")
        return re.search(r"^change \d+: [0-9a-f]{64}$", done.stdout, re.M).group(0)

    def fill(self):
        """More than a connection holds for a client that does not read."""
        large = self.ada[0] + bytes((1900 << 10) - len(self.ada[0]))
        for name in ("a", "b", "c", "d"):
            reply = self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                purpose="portraits", request_id="large-" + name, gallery="people", subject_id=name, reference=picture(large)),
                enrolment.EnrolResponse)
            self.assertTrue(reply.image_kept)

    def test_restored(self):
        self.fill()
        done = self.ask(self.path("backup.pub"), self.path("store.backup"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stdout, r"receipt +\d+:[0-9a-f]{64}")
        again = self.ask(self.path("backup.pub"), self.path("store.backup"))
        self.assertEqual((again.returncode, "File exists" in again.stderr), (6, True), again.stderr)
        before = self.digest()
        self.assertEqual(self.daemon.stop(), 0)
        run("rm", self.path("store/data.mdb"))
        self.biomatchd("--restore=" + self.path("store.backup"), "--key=" + self.path("backup.key"))
        self.assertEqual(self.digest(), before)

    def test_damaged_store(self):
        """Its backup is refused, or lists the faults. Neither counts as good."""
        self.lane.enrol("ada", picture(self.ada[0]))
        self.assertEqual(self.daemon.stop(), 0)
        with open(self.path("store/data.mdb"), "r+b") as file:
            os.pwrite(file.fileno(), file.read().replace(b"Service/CreateGallery", b"Service/CreateGallerx"), 0)
        self.daemon = self.start()
        for options, text in (([], "STORE_CORRUPT"), (["--salvage"], "(?s)audit log: .*DAMAGED")):
            done = self.ask(self.path("backup.pub"), self.path("store.backup"), *options)
            self.assertRegex(done.stderr, text)
            self.assertEqual([done.returncode == 0, os.path.exists(self.path("store.backup"))], [bool(options)] * 2)
            self.assertEqual(self.daemon.metrics()["biomatch_backup_failed"], 1)
        self.assertEqual(self.daemon.stop(), 0)
        os.unlink(self.path("store/data.mdb"))
        self.assertIn("audit log: ", self.biomatchd("--restore=" + self.path("store.backup"), "--key=" + self.path("backup.key"), "--salvage"))

    def test_refused(self):
        """A right of its own; each refusal and each backup is in the audit log before a byte goes out."""
        denied = grpc.StatusCode.PERMISSION_DENIED
        refused(self, denied, "PURPOSE_DENIED", "", next, self.stream(purpose="office"))
        refused(self, denied, "PURPOSE_DENIED", "", next, self.stream(client=self.lane))
        for key, reason in ((b"", "FIELD_MISSING"), (b"no key", "INVALID_ARGUMENT"), (bytes(2000), "INVALID_ARGUMENT")):
            refused(self, grpc.StatusCode.INVALID_ARGUMENT, reason, "recipient_key", next, self.stream(key))
        done = self.ask(self.path("backup.pub"), self.path("no.backup"), purpose="office")
        self.assertEqual(done.returncode, 4, done.stderr)
        self.assertNotEqual(run("ls", self.path("no.backup")).returncode, 0)
        stream = self.stream()
        next(stream)
        entries = self.office.call(ADMIN + "QueryAudit", admin.QueryAuditRequest(
            purpose="office", operations=["Backup"]), admin.QueryAuditResponse).entries
        self.assertEqual(len(entries), 4)
        last = list(stream)[-1]
        self.assertEqual((last.data, len(last.receipt.hash)), (b"", 32))

    def await_turn(self):
        """Returns a stream that has begun, as soon as the backup before it has ended."""
        def begun():
            stream = self.stream()
            try:
                return next(stream) and stream
            except grpc.RpcError as error:
                self.assertEqual(told(error)[0], "OVERLOADED")
                return None
        return wait_for(begun, "the other backup to end")

    def test_who_does_not_read(self):
        """It keeps others waiting for seconds only, and is told why."""
        self.fill()
        stream = self.stream()
        next(stream)
        refused(self, grpc.StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED", "", next, self.stream())
        self.lane.enrol("beside", picture(self.ada[0]))
        self.assertEqual(len(list(self.await_turn())[-1].receipt.hash), 32)
        with self.assertRaises(grpc.RpcError) as caught:
            list(stream)
        self.assertEqual(told(caught.exception)[0], "OVERLOADED")
        self.assertIn("too slowly", caught.exception.details())
        wait_for(lambda: self.daemon.metrics()["biomatch_store_readers"] == 0, "the store to be let go")

    def test_ends_early(self):
        """With the client, with its deadline, and with the daemon, which does not wait for it."""
        self.fill()
        stream = self.stream()
        next(stream)
        stream.cancel()
        stream = self.await_turn()
        self.assertEqual(self.daemon.stop(), 0)
        with self.assertRaises(grpc.RpcError) as caught:
            list(stream)
        self.assertEqual(caught.exception.code(), grpc.StatusCode.UNAVAILABLE)


if __name__ == "__main__":
    unittest.main(verbosity=2)
