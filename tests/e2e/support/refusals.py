"""What the tests of standing and admission share: two galleries with the same ids, several endpoints, and drawn faces."""
import re
import types
import uuid

import grpc
import numpy as np

from casework import FAY, Officer
from drawn import DIM, Seal, unit
from messages import admin, analysis, cases, common, enrolment, matching, officers, rpc_status
from served import POLICY, Client, Served, picture, retaken, told
from shots import anew

PURPOSE = "  - {name: %s, legal_basis: test, classes: [lane, admin], galleries: ['*'], priority: lane, %s}\n"
SEARCH = "target_fpir: 0.001, gallery_size: 10, max_candidates: 3, "
GATE = "operations: [verify], pictures: files, target_fmr: 0.0001, attempts: {limit: 3, window: 1h}, cases: {open: [refer], keep: 1h, %s}"
WRITER = SEARCH + "target_fmr: 0.0001, refer_fmr: 0.05, cases: {open: [uncertain, duplicate, faces_differ], keep: %s, refer_for: 1h, second_officer: [%s]}, "
PURPOSES = {
    "lane": GATE % "refer_for: 1h",
    "hasty": GATE % "within: 1s, refer_for: 1h",
    "fleeting": GATE % "refer_for: 1s",
    "counter": WRITER % ("1h", "duplicate") + "operations: [verify, compare, identify, enrol], pictures: files, identify_for: admission",
    "kiosk": WRITER % ("1h", "duplicate") + "operations: [compare, enrol], pictures: files, attempts: {limit: 3, window: 1h}, "
                                            "morphs: {gallery: people, bpcer: 0.001, gallery_size: 10}",
    "registrar": WRITER % ("1h", "duplicate, faces_differ") + "operations: [verify, update, delete, read, hold], pictures: files",
    "import": "operations: [enrol], pictures: files",
    "desk": "operations: [cases], officers: stated, senior_rank: 3",
}
# Only a kiosk that nobody attends insists on a matched face. It accepts no template as a capture, so use live() and like().
PURPOSES["unattended"] = PURPOSES["kiosk"].replace("pictures: files", "pictures: unattended, pad: off")
GALLERIES = """galleries:
  people: {standing: passports, target_fmr: 0.0001, duplicate_check: new_subjects}
  others: {standing: passports, target_fmr: 0.0001, retention: 10d}
  apart: {standing: cards}
"""
SERVICES = {"Admin": admin, "Analysis": analysis, "Case": cases, "Enrolment": enrolment, "Matching": matching, "Officer": officers}


def caught():
    """Returns a new capture that its camera calls an attack."""
    return common.Probe(image={"data": retaken(FAY), "camera_verdict": "CAMERA_VERDICT_ATTACK"})


def word(answer):
    """Returns an answer's reason, decision or outcome, without the prefix."""
    if isinstance(answer, types.SimpleNamespace):
        return answer.error
    for name in "reason", "decision", "outcome", "state":
        if getattr(answer, name, 0):
            kind = answer.DESCRIPTOR.fields_by_name[name].enum_type
            return kind.values_by_number[getattr(answer, name)].name.removeprefix(kind.values[0].name.removesuffix("UNSPECIFIED"))
    return "DONE"


class Refusals(Served):
    policy = GALLERIES + POLICY + "".join(PURPOSE % one for one in PURPOSES.items())
    workers = 1

    def setUp(self):
        super().setUp()
        self.seal, self.chance = Seal(self.path("store.key")), np.random.default_rng(1)
        self.holder, self.stranger, self.third, *self.unused = np.linalg.qr(self.chance.normal(size=(DIM, DIM)))[0].T
        for name in "others", "apart":
            self.call("CreateGallery", "office", at=self.office, name=name)

    def shot(self, face, cosine=0.95):
        """Another picture of a face. No two pictures have anything else in common."""
        return self.seal.probe(cosine * unit(face) + (1 - cosine ** 2) ** 0.5 * self.unused.pop())

    def live(self, data):
        """A new capture of a photograph."""
        return picture(anew(data))

    def like(self, data, cosine=0.8):
        """A template that has this cosine with the face in a photograph."""
        face = self.seal.face(self.call("Extract", "gate", image={"data": data}).template)
        other = self.unused.pop()
        return self.seal.probe(cosine * face + (1 - cosine ** 2) ** 0.5 * unit(other - other @ face * face))

    def call(self, method, purpose, at=None, **fields):
        """An error is returned with its reason and its case. The two endpoints are `lane`, by default, and `office`."""
        service, module = next(one for one in SERVICES.items() if hasattr(one[1], method + "Request"))
        request = getattr(module, method + "Request")
        usual = {"purpose": purpose, "gallery": "people", "subject_id": "id", "request_id": uuid.uuid4().hex}
        fields = {**{name: value for name, value in usual.items() if name in request.DESCRIPTOR.fields_by_name}, **fields}
        try:
            return (at or self.lane).call("/biomatch.v1.%sService/%s" % (service, method), request(**fields), getattr(module, method + "Response"))
        except grpc.RpcError as error:
            case = rpc_status.parse(dict(error.trailing_metadata()).get("grpc-status-details-bin", b"")).metadata.get("case_id", "")
            self.assertEqual("".join(re.findall(r"case (\w{12}-\w{16})", error.details())), case)  # people read the text
            return types.SimpleNamespace(error=told(error)[0], case_id=case)

    def expect(self, expected, method, purpose, **fields):
        answer = self.call(method, purpose, **fields)
        self.assertEqual(word(answer), expected)
        return answer

    def probe(self, face):
        return self.shot(face) if isinstance(face, np.ndarray) else face

    def verify(self, expected, face, purpose="lane", **more):
        return self.expect(expected, "Verify", purpose, probe=self.probe(face), **more).case_id

    def enrol(self, expected, face, purpose="counter", **more):
        return self.expect(expected, "Enrol", purpose, reference=self.probe(face), **more)

    def put(self, face, **more):
        return self.enrol("CREATED", face, "import", **more).encounter_id

    def encounters(self, **more):
        return [one.encounter_id for one in getattr(self.call("GetSubject", "registrar", **more), "encounters", [])]

    def decide(self, case, finding, officers=("Chan",)):
        return [Officer(self.office, name, 1).settle(case, "CASE_FINDING_" + finding) for name in officers][-1]

    def senior(self, method, case="", **more):
        return Officer(self.office, "Ho", 3).ask(method, case, **more)

    def restart(self, **options):
        self.daemon.stop()
        self.daemon = self.start(**options)
        self.lane, self.office = (Client(self, self.daemon.port, name) for name in ("lane", "admin"))
