"""What the tests of cases share: purposes that open them, officers who decide them, and gates that wait."""
import os
import uuid

import grpc

from harness import WAIT
from messages import cases, common
from served import PEOPLE, POLICY, Served, picture, png, read

SERVICE = "/biomatch.v1.CaseService/"
GATE = POLICY[POLICY.index("  - name: gate"):POLICY.index("  - name: office")]
DESK = """  - name: desk
    legal_basis: test
    classes: [admin]
    operations: [cases, hold]
    officers: stated
    galleries: [people]
    priority: bulk
  - name: elsewhere
    legal_basis: test
    classes: [admin]
    operations: [cases]
    officers: stated
    galleries: [others]
    priority: bulk
"""
REFUSED, DENIED, UNKNOWN = grpc.StatusCode.FAILED_PRECONDITION, grpc.StatusCode.PERMISSION_DENIED, grpc.StatusCode.NOT_FOUND
NOBODY = png(300, 300)
FAY, GWEN = (read(os.path.join(PEOPLE, name, "01.jpg")) for name in ("fay", "gwen"))
OPEN, CLAIMED, DECIDED = cases.CASE_STATE_OPEN, cases.CASE_STATE_CLAIMED, cases.CASE_STATE_DECIDED
SAME, DIFFERENT, UNDECIDED = cases.CASE_FINDING_SAME, cases.CASE_FINDING_DIFFERENT, cases.CASE_FINDING_UNDECIDED


def opening(name, rule):
    return GATE.replace("name: gate", "name: " + name) + "    cases: {%s}\n" % rule


def awaited(client, case, purpose="watched", **more):
    """Returns the future of a gate's wait."""
    request = cases.AwaitCaseRequest(purpose=purpose, case_id=case, **{"wait_ms": 60000, **more})
    return client.method(SERVICE + "AwaitCase", cases.AwaitCaseResponse).future(request, timeout=WAIT)


def verdict(future):
    return future.result().state, future.result().finding


def each(**findings):
    return [cases.CandidateFinding(subject_id=subject, finding=finding) for subject, finding in findings.items()]


class Officer:
    def __init__(self, client, name, rank, purpose="desk"):
        self.client, self.stated = client, {"officer": name, "rank": rank, "purpose": purpose}

    def ask(self, method, case="", **more):
        kind = getattr(cases, method + "Request")
        known = {"case_id": case, "request_id": uuid.uuid4().hex, **self.stated}
        request = kind(**{name: value for name, value in known.items() if name in kind.DESCRIPTOR.fields_by_name}, **more)
        return self.client.call(SERVICE + method, request, getattr(cases, method + "Response"))

    def next(self, **more):
        return self.ask("NextCase", **more).claimed.case_id

    def get(self, case):
        return self.ask("GetCase", case).found

    def settle(self, case, finding=0, **more):
        self.ask("ClaimCase", case)
        return self.ask("DecideCase", case, finding=finding, note="seen", **more).decided


class Cases(Served):
    workers = 1
    policy = (POLICY + DESK + opening("watched", "open: [refer, duplicate], second_officer: [], keep: 1h, min_rank: 2, keep_image: true, refer_for: 1h")
              + opening("unsure", "open: [uncertain], keep: 1h").replace("target_fmr: 0.001", "target_fmr: 0.0001\n    refer_fmr: 0.05")
              + opening("short", "open: [refer], within: 1s, keep: 1h") + opening("brief", "open: [refer], keep: 2s")
              + opening("also", "open: [refer], keep: 1h"))

    def refer(self, purpose="watched", data=NOBODY, subject="fay"):
        reply = self.lane.verify(subject, picture(data), purpose=purpose)
        self.assertEqual(reply.decision, common.DECISION_REFER)
        if reply.case_id:
            awaited(self.lane, reply.case_id, purpose, wait_ms=1).exception()  # it asks for an officer; a brief case may be gone
        return reply.case_id

    def get(self, case, purpose="desk"):
        return self.office.call(SERVICE + "GetCase", cases.GetCaseRequest(purpose=purpose, case_id=case), cases.GetCaseResponse)
