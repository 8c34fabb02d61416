"""What the tests of stored records share: a desk that may do everything, and people in cases, findings and lists."""
import time
import uuid

import grpc

from harness import wait_for
from messages import common, methods
from served import POLICY, Client, picture, told

DESK = """  - {name: %s, legal_basis: test, classes: [admin], galleries: ["*"], priority: bulk, target_fmr: %s, target_fpir: 0.1, gallery_size: 100,
     max_candidates: 2, operations: [verify, identify, enrol, update, read, list, delete, extract, hold, cases%s],
     pictures: files, identify_for: duplicates, officers: stated, %s}
"""
CASES = "cases: {open: [duplicate], keep: 1d, keep_image: true}"
STANDBY = "  - {name: standby, legal_basis: test, classes: [standby], operations: [follow], priority: bulk}\n"
RECORDS_POLICY = POLICY + STANDBY + DESK % ("desk", 0.0001, ", expect", CASES) + DESK % ("arrival", 0.0001, "", "supersede: true")
METHODS = methods()


def make_keys(place):
    place.key_pair("seal")


class Desk:
    """desk("Enrolment.GetSubject", subject_id=...) calls that. An error is returned as its reason."""

    def __init__(self, place, port):
        self.place, self.client = place, Client(place, port, "admin")

    def __call__(self, path, /, **fields):
        full_path, request, response = METHODS[path.split(".")[1]]
        usual = {"purpose": "desk", "gallery": "people", "galleries": ["people"], "request_id": str(uuid.uuid4())}
        fields = {**{name: value for name, value in usual.items() if name in request.DESCRIPTOR.fields_by_name}, **fields}
        return wait_for(lambda: self.answer(full_path, request(**fields), response), path)

    def answer(self, *call):
        """None if the call has to be sent again, as while a shared log is slow."""
        try:
            return self.client.call(*call)
        except grpc.RpcError as error:
            return None if error.code() == grpc.StatusCode.UNAVAILABLE else told(error)[0]

    def does(self, path, /, **fields):
        answer = self(path, **fields)
        self.place.assertNotIsInstance(answer, str, path)
        return answer

    def enrol(self, subject, probe, **more):
        return self.does("Enrolment.Enrol", subject_id=subject, reference=probe, **more)

    def expect(self, *subjects, name="flight", **more):
        self.does("Lane.Expect", name=name, subject_ids=subjects, until={"seconds": int(time.time()) + 3600}, **more)

    def expire(self, subject, encounter):
        """Lets the subject's only encounter expire. A call that came after the time that it names is made again."""
        def soon():
            facts = {"encounter_id": encounter, "expires_at": {"seconds": int(time.time()) + 2}}
            return not isinstance(self("Enrolment.UpdateEncounter", subject_id=subject, encounter=facts), str)
        wait_for(soon, "a time of expiry")
        wait_for(lambda: self("Enrolment.GetSubject", subject_id=subject) == "NO_REFERENCE", "the expiry")

    def twins(self, one, other):
        self.does("Case.SetLookAlikes", subject_id=one, other_id=other, officer="o")

    def duplicate(self, applicant, data):
        """The case of somebody who is refused, with the picture."""
        return self.enrol(applicant, picture(data), refuse_duplicates=True).case_id

    def case(self, case_id):
        """Whom it names, or why it cannot be read."""
        answer = self("Case.GetCase", case_id=case_id)
        return answer if isinstance(answer, str) else [answer.found.subject_id, *answer.found.candidates]

    def refers(self, subject, probe):
        return self.does("Matching.Verify", subject_id=subject, probe=probe).decision == common.DECISION_REFER

    def listed(self, probe):
        return [one.subject_id for one in self.does("Matching.Identify", probe=probe, filter={"expected_list": "flight"}).candidates]

    def places(self, **more):
        return [one.subjects for one in self.does("Lane.ListExpected", **more).lists]
