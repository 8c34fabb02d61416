"""A daemon whose audit log is filled quickly, for the tests of archives and followers."""
import os
import signal

import grpc

from harness import BUILD, Place, own_port, run
from messages import admin, enrolment
from served import ADMIN, ENROLMENT, POLICY, Client

AUDITORS = """  - name: audit
    legal_basis: test
    classes: [auditor]
    operations: [audit]
    priority: bulk
"""


def text_of(receipt):
    return "%d:%s" % (receipt.sequence, receipt.hash.hex())


class AuditPlace(Place):
    policy = POLICY + AUDITORS

    def configuration(self, more=""):
        return super().configuration(more).replace("127.0.0.1:0", "127.0.0.1:%d" % self.port, 1)

    def setUp(self):
        self.port = own_port(self)
        super().setUp()
        for name, uri in (("lane", "hall/lane/1"), ("auditor", "test/auditor/1"), ("second", "test/admin/2")):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/" + uri)
        self.begin()

    def begin(self, **options):
        self.daemon = self.start(**options)
        self.lane, self.office = (Client(self, self.port, name, patient=True) for name in ("lane", "admin"))

    def end(self, how=signal.SIGTERM):
        self.lane.channel.close()
        self.office.channel.close()
        self.assertEqual(self.daemon.stop(how), 0 if how == signal.SIGTERM else -how)

    def connection(self, who="admin", purpose="office"):
        return ["--purpose=" + purpose, *self.client_options(self.port, who)]

    def online(self, *words, who="admin", purpose="office", build=BUILD, **options):
        return run(build + "/biomatch", *words, *self.connection(who, purpose), **options)

    def offline(self, *words):
        return run(BUILD + "/biomatch", "audit", *words, "--public-key=" + self.path("audit.pem"))

    def good(self, done):
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def fails(self, done, status, text):
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertRegex(done.stderr, text)

    def ask_about(self, *subjects):
        """Leaves an entry about each subject."""
        method = self.lane.method(ENROLMENT + "GetSubject", enrolment.GetSubjectResponse)
        for at in range(0, len(subjects), 8):
            calls = [method.future(enrolment.GetSubjectRequest(purpose="gate", gallery="people", subject_id=subject), wait_for_ready=True)
                     for subject in subjects[at:at + 8]]
            for call in calls:
                self.assertIn(call.code(), (grpc.StatusCode.OK, grpc.StatusCode.NOT_FOUND))

    def sign(self):
        """Makes a checkpoint, and returns the receipt of the call after it."""
        request = admin.CreateAuditCheckpointRequest(purpose="office", request_id=os.urandom(8).hex())
        return self.office.call(ADMIN + "CreateAuditCheckpoint", request, admin.CreateAuditCheckpointResponse).receipt

    def archive(self, *options, folder="archive", **more):
        return self.online("audit", "archive", self.path(folder), "--public-key=" + self.path("audit.pem"), *options, **more)
