"""An office whose officers have personal certificates, or sign in at an OpenID provider."""
import itertools
import os
import re

import grpc

import provider
from casework import FAY, GWEN, NOBODY, SERVICE, opening
from harness import BUILD, ROOT, own_port, run
from messages import admin, audit, cases, enrolment, officers, policy
from served import ADMIN, ENROLMENT, POLICY, Client, Served, picture, read

OFFICERS, POLICIES = "/biomatch.v1.OfficerService/", "/biomatch.v1.PolicyService/"
NOBODY_KNOWN, UNAVAILABLE = grpc.StatusCode.UNAUTHENTICATED, grpc.StatusCode.UNAVAILABLE
PAGE = "https://localhost:1/"
SHIPPED = read(os.path.join(ROOT, "config/policy.yaml")).decode()
OLDER = "  - {name: older, legal_basis: test, classes: [officer], operations: [cases], officers: stated, galleries: [people], priority: bulk}\n"


def shipped(name):
    return re.search(r"  - name: %s\n(    .*\n)+" % name, SHIPPED)[0]


class Office(Served):
    workers = 1
    policy = (POLICY + shipped("casework") + shipped("policy") + OLDER
              + opening("watched", "open: [refer], keep: 1h, min_rank: 2, keep_image: true") + "    keep_image: true\n" + provider.RANKS)

    def configuration(self, more=""):
        return super().configuration(more + "policy:\n  activation: two_persons\n")

    def setUp(self):
        super().setUp()
        self.requests = itertools.count()
        self.desk = self.endpoint("desk", "officer/1")
        for subject, data in (("fay", FAY), ("gwen", GWEN)):
            self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                purpose="watched", request_id=subject, gallery="people", subject_id=subject, reference=picture(data)), enrolment.EnrolResponse)
        self.case = self.lane.verify("fay", picture(NOBODY), purpose="watched").case_id

    def endpoint(self, name, uri, *person):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/test/" + uri, *person)
        return Client(self, self.daemon.port, name)

    def card(self, name, number, subject, names="URI:biomatch://example/test/officer/9", ca="pki/ca"):
        """As the office's own CA would write it."""
        key, request = self.path("pki/%s.key" % name), self.path("request")
        self.write("extensions", "subjectAltName=%s\nextendedKeyUsage=clientAuth\n" % names)
        for command in (["req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-utf8", "-subj", subject,
                         "-keyout", key, "-out", request],
                        ["x509", "-req", "-in", request, "-CA", self.path(ca + ".pem"), "-CAkey", self.path(ca + ".key"),
                         "-set_serial", str(number), "-extfile", self.path("extensions"), "-out", self.path("pki/%s.pem" % name)]):
            self.assertEqual(run("openssl", *command).returncode, 0)
        return Client(self, self.daemon.port, name)

    def work(self, client, method, purpose="casework", **more):
        request = getattr(cases, method + "Request")(purpose=purpose, **more)
        for field, value in (("request_id", "r%d" % next(self.requests)), ("case_id", self.case)):
            if hasattr(request, field):
                setattr(request, field, value)
        return client.call(SERVICE + method, request, getattr(cases, method + "Response"))

    def entries(self, method):
        page = self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office"), admin.ExportAuditResponse).entries
        return [entry for entry in map(audit.AuditEntry.FromString, page) if entry.operation.endswith(method)]

    def acts(self, method):
        return [(entry.outcome, entry.officer, entry.officer_rank, entry.officer_authenticated_by) for entry in self.entries(method)]

    def propose(self, client, **more):
        text = self.policy.replace("version: test", "version: next").replace("Immigration Officer: 1", "Immigration Officer: 2")
        return client.call(POLICIES + "ProposePolicy", policy.ProposePolicyRequest(
            purpose="policy", request_id="r%d" % next(self.requests), policy=text, **more), policy.ProposePolicyResponse)

    def approve(self, client, number, **more):
        return client.call(POLICIES + "ApprovePolicy", policy.ApprovePolicyRequest(
            purpose="policy", request_id="r%d" % next(self.requests), number=number, **more), policy.ApprovePolicyResponse).version

    def command(self, name, *words):
        return [BUILD + "/biomatch", *words, *self.client_options(self.daemon.port, name)]

    def complaint(self, old, new, name="biomatchd.yaml"):
        """What --check-config says of one change."""
        good = read(self.path(name)).decode()
        self.assertIn(old, good)
        self.write(name, good.replace(old, new))
        done = run(BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml"))
        self.write(name, good)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        return done.stderr


class Desks(Office):
    provider_port = 0

    def configuration(self, more=""):
        self.provider_port = self.provider_port or own_port(self)
        return super().configuration(more + "officers:\n" + provider.configure(self, self.provider_port))

    def setUp(self):
        super().setUp()
        self.provider = provider.start(self, self.provider_port, PAGE)

    def begin(self, client):
        return client.call(OFFICERS + "BeginSignIn", officers.BeginSignInRequest(redirect_uri=PAGE), officers.BeginSignInResponse)

    def finish(self, client, ticket, back):
        return client.call(OFFICERS + "FinishSignIn", officers.FinishSignInRequest(ticket=ticket, code=back["code"], state=back["state"]),
                           officers.FinishSignInResponse)

    def sign_in(self, client, login):
        begun = self.begin(client)
        return self.finish(client, begun.ticket, provider.visit(self, begun.url, login)).session

    def restart(self, old, new):
        self.assertEqual(self.daemon.stop(), 0)
        self.write("biomatchd.yaml", read(self.path("biomatchd.yaml")).decode().replace(old, new))
        self.daemon = self.start()
        self.desk = Client(self, self.daemon.port, "desk")
