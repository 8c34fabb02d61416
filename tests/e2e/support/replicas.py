"""What the tests of a standby and of a shared log have in common: purposes, and a case with a running pair."""
import os

import grpc

from daemons import Site, follow
from harness import wait_for
from messages import admin, common, enrolment
from served import ADMIN, ENROLMENT, POLICY, Served, read

MAX_AGE = 2
FOLLOW_POLICY = POLICY + """  - name: standby
    legal_basis: test
    classes: [standby]
    operations: [follow]
    priority: bulk
"""
CASES_POLICY = FOLLOW_POLICY + """  - name: desk
    legal_basis: test
    classes: [admin]
    operations: [cases, hold]
    officers: stated
    galleries: [people]
    priority: bulk
""" + POLICY[POLICY.index("  - name: gate"):POLICY.index("  - name: office")].replace("gate", "watched") + """    cases: {open: [refer], keep: 1h}
"""
OFFICERS = POLICY[POLICY.index("  - name: gate"):POLICY.index("  - name: office")].replace("name: gate", "name: referred") + """\
    cases: {open: [refer], keep: 1h}
  - name: officers
    legal_basis: test
    classes: [admin]
    operations: [cases]
    officers: stated
    galleries: [people]
    priority: bulk
"""
NODES = """  - name: nodes
    legal_basis: test
    classes: [node]
    operations: [share]
    galleries: ["*"]
    priority: lane
"""


def repeat(call, *arguments):
    """A request that is sent again under its id, as a client does, until there is an answer."""
    def answered():
        try:
            return call(*arguments)
        except grpc.RpcError as error:
            if error.code() not in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.RESOURCE_EXHAUSTED):
                raise
            return None
    return wait_for(answered, "an answer")


def peers(nodes):
    return ", ".join("127.0.0.1:%d" % node.port for node in nodes)


class Replicated(Served):
    """A case that starts daemons in sites. The place's own daemon only makes templates, once for all cases of a class."""

    workers = 1
    extracted = {}

    def open_service(self):
        key = type(self), self.pack, read(self.path("store.key"))
        if key not in self.extracted:
            super().open_service()
            self.extracted[key] = [self.lane.extract(data) for data in (*self.ada, *self.strangers[:4])]
            self.daemon.stop()
        probes = [common.Probe(template=template) for template in self.extracted[key]]
        self.ada_templates, self.others = probes[:2], probes[2:]

    def load_networks(self, *sites):
        """The start of a worker may take longer than the examples wait."""
        for site in sites:
            site.lane.load_networks()


class Pair(Replicated):
    """A leader, a, and its standby, b."""

    policy = CASES_POLICY

    def configuration(self, more=""):
        return super().configuration(more).replace("drain: 5s", "drain: 10m")

    def setUp(self):
        super().setUp()
        self.templates = [self.ada_templates[0], *self.others[:2]]
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        self.a = Site(self, "a", self.more())
        self.b = Site(self, "b", follow(self.a))
        self.open_pair()

    def open_pair(self):
        self.create(self.a.start(), "people")
        self.enrol(self.a, "first")
        self.b.copy_from(self.a).start()

    def reopen_pair(self, leaders_build):
        """An earlier release refuses this build's store, so both begin anew."""
        for site in self.b, self.a:
            site.kill()
            site.empty_store()
        os.unlink(self.path("copy-b"))
        self.a.install(leaders_build)
        self.open_pair()

    def more(self):
        return ""

    @staticmethod
    def create(site, name):
        site.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(
            purpose="office", request_id=name, name=name), admin.CreateGalleryResponse)

    def template(self, subject):
        return self.templates[sum(subject.encode()) % len(self.templates)]

    def enrol(self, site, subject, request_id=None):
        return site.lane.enrol(subject, self.template(subject), request_id=request_id)

    @staticmethod
    def delete(site, subject, request_id):
        return site.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id=request_id, gallery="people", subject_id=subject), enrolment.DeleteSubjectResponse)

    def holds(self, site, subject):
        reply = site.lane.verify(subject, self.template(subject))
        if reply.reason == common.REASON_NO_REFERENCE:
            return False
        self.assertEqual(reply.decision, common.DECISION_MATCH)
        return True

    def in_step(self, leader=None, standby=None):
        leader, standby = leader or self.a, standby or self.b

        def same():
            a, b = leader.daemon.metrics(), standby.daemon.metrics()
            return a["biomatch_changes_total"] == b["biomatch_changes_total"] and not b["biomatch_standby_lag_changes"] \
                and b["biomatch_standby_lag_seconds"] < MAX_AGE
        wait_for(same, "the standby to be in step: " + standby.daemon.log()[-2000:])

    def promote(self, site, *options):
        done = site.ask("standby", "promote", *options)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("in epoch", done.stdout)
        return done.stdout

    def take_over(self, site):
        """Does what an operator does whose leader has not handed over, and who knows that no erasure was lost."""
        printed = self.promote(site, "--force")
        self.close_replay(site.daemon)
        return printed

    def fails(self, function, *arguments):
        with self.assertRaises(grpc.RpcError) as caught:
            function(*arguments)
        return caught.exception
