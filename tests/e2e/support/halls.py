"""Nodes on one log with drawn people, for the tests of what a cluster tells an auditor."""
import re
import uuid
from pathlib import Path

from daemons import Site
from drawn import Crowd, Seal
from dumps import unseal
from harness import ROOT, WAIT, wait_for
from messages import admin, audit, methods
from postgres import Postgres
from served import Client, Served, read

PROTOS = Path(ROOT, "proto/biomatch")
METHODS = methods(*(str(path.relative_to(PROTOS).with_suffix("")) for path in PROTOS.rglob("*_service.proto")))
ENDPOINTS = ("office", "second", "third")
POLICY = """version: test
deployment: example
purposes:
  - {name: office, legal_basis: test, classes: [admin], galleries: ["*"], priority: lane, target_fmr: 0.001, target_fpir: 0.01, gallery_size: 20,
     operations: [verify, compare, identify, enrol, update, read, list, delete, analyse, extract, admin, hold, cases, expect, image, audit, history,
                  identify_stored, template, duplicates, calibrate, report, read_policy, walk], pictures: files, identify_for: admission, officers: stated,
     max_candidates: 5, raw_scores: true, renewals: true, keep_image: false}
  - {name: gate, legal_basis: test, classes: [admin], galleries: ["*"], priority: lane, target_fmr: 0.001, target_fpir: 0.01, gallery_size: 20,
     operations: [verify, enrol], pictures: files, keep_image: true, cases: {open: [refer, duplicate], keep: 1h, keep_image: true, refer_for: 1h}}
  - {name: careful, legal_basis: test, classes: [admin], galleries: ["*"], priority: lane, target_fpir: 0.01, gallery_size: 20,
     operations: [enrol], pictures: files, cases: {open: [duplicate], keep: 1h}}
galleries:
  people: {standing: one, new_documents: true}
"""


class Halls(Served):
    policy = POLICY
    workers = 1
    position = 0
    postgres_folder = "/dev/shm"

    def open_service(self):
        self.postgres, self.seal, self.crowd = Postgres(self, self.postgres_folder), Seal(self.path("store.key")), Crowd(0)
        for number, name in enumerate(ENDPOINTS[1:], 2):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/test/admin/%d" % number)
        self.recipient = self.key_pair("recipient")

    def serve(self, *sites):
        for site in sites:
            site.start()
            site.second, site.third = (Client(self, site.port, name) for name in ENDPOINTS[1:])
        for site in sites:
            wait_for(site.ready, site.name + " to be ready")
        return sites

    def bring_up(self, n, **options):
        self.nodes = [Site(self, "hall-%d" % (i + 1), **options).share() for i in range(n)]
        self.nodes[0].offline("--log-init")
        self.call(self.serve(*self.nodes)[0], "CreateGallery", name="people")
        return self.nodes

    def call(self, site, rpc, who="office", **fields):
        """Like the client libraries, it reads its own writes at any node."""
        path, kind, response = METHODS[rpc]
        usual = {"purpose": "office", "request_id": uuid.uuid4().hex, "gallery": "people"}
        request = kind(**{name: value for name, value in usual.items() if name in kind.DESCRIPTOR.fields_by_name} | fields)
        answer, call = getattr(site, who).method(path, response).with_call(
            request, timeout=WAIT, wait_for_ready=True, metadata=[("biomatch-at-least", str(self.position))] * bool(site.store))
        if site.store:
            self.position = max(self.position, int(dict(call.trailing_metadata()).get("biomatch-position", 0)))
        return answer

    def whole(self, site, rpc, **fields):
        """On a busy machine a node may be late. The answer must then say so, and is asked for again."""
        def ask():
            answer = self.call(site, rpc, **fields)
            return not (hasattr(answer, "coverage") and (answer.coverage.missing_nodes or answer.coverage.unknown_daemons)) and answer
        return wait_for(ask, "a whole answer to " + rpc)

    def query(self, *sites, **fields):
        """Returns all entries. Each page comes from the next site."""
        pages = [self.whole(sites[0], "QueryAudit", **fields)]
        while pages[-1].next:
            pages.append(self.whole(sites[len(pages) % len(sites)], "QueryAudit", first=pages[-1].next, **fields))
        return [audit.AuditEntry.FromString(entry) for page in pages for entry in page.entries]

    def history(self, *sites, **fields):
        pages = [self.whole(sites[0], "ListHistory", await_nodes=True, **fields)]
        while token := pages[-1].next_page_token:
            pages.append(self.whole(sites[len(pages) % len(sites)], "ListHistory", await_nodes=True, page_token=token, **fields))
        return [event for page in pages for event in page.events], list(pages[-1].gaps)

    def export(self, site, subject, ask=None):
        self.call(site, "ApproveSubjectExport", "second", subject_id=subject, recipient_key=self.recipient)
        answer = (ask or self.whole)(site, "ExportSubject", subject_id=subject, recipient_key=self.recipient)
        return admin.SubjectExport.FromString(unseal(answer.sealed, read(self.path("recipient.key"))))

    def decide(self, site, case, finding):
        """A second officer agrees if the case needs one."""
        for who in ENDPOINTS:
            found = self.call(site, "ClaimCase", who, case_id=case, officer=who, rank=3).claimed
            found = self.call(site, "DecideCase", who, case_id=case, officer=who, rank=3, finding="CASE_FINDING_" + finding, note="seen",
                              revision=found.revision).decided
            if found.HasField("decided_at"):
                return


def method_of(entry):
    return re.sub(".*/", "", entry.operation)
