#!build/venv/bin/python3 -B
"""A policy that has only the keys which the loader demands is safe at gates, doors, kiosks and counters."""
import os
import unittest
import uuid

import support  # noqa: F401
from casework import FAY, GWEN, Officer
from drawn import Crowd, Seal
from harness import moved_clock
from messages import admin, cases, common, enrolment, matching
from refusals import word
from served import Client, Served, picture, retaken

PURPOSES = {
    "office": "operations: [admin]",
    "import": "operations: [enrol], pictures: files",
    "gate": "operations: [verify], pictures: unattended, target_fmr: 0.0001",
    "search": "operations: [identify], pictures: files, identify_for: admission, target_fpir: 0.01",
    "watch": "operations: [identify], pictures: files, identify_for: duplicates, target_fpir: 0.01",
    "desk": "operations: [cases]",
    # The sample photographs are from the press, and do not look live.
    "staffed": "operations: [verify], pictures: unattended, pad: off, target_fmr: 0.0001, cases: {open: [refer], keep: 30d}",
    "kiosk": "operations: [compare, identify, enrol], pictures: unattended, pad: off, identify_for: duplicates, target_fmr: 0.0001, target_fpir: 0.01",
    "counter": "operations: [verify, enrol], pictures: attended, target_fmr: 0.0001, cases: {open: [refer], keep: 1d}",
    "typed": "operations: [cases], officers: stated",
}
SERVICES = {"Admin": admin, "Case": cases, "Enrolment": enrolment, "Matching": matching}


class Required(Served):
    policy = "version: test\ndeployment: example\npurposes:\n" + "".join(
        "  - {name: %s, legal_basis: test, classes: [lane, admin], galleries: [people], %s}\n" % one for one in PURPOSES.items())

    def call(self, method, purpose, at=None, **fields):
        service, module = next(one for one in SERVICES.items() if hasattr(one[1], method + "Request"))
        request = getattr(module, method + "Request")
        usual = {"purpose": purpose, "gallery": "people", "galleries": ["people"], "request_id": uuid.uuid4().hex}
        fields = {**{name: value for name, value in usual.items() if name in request.DESCRIPTOR.fields_by_name}, **fields}
        return (at or self.lane).call("/biomatch.v1.%sService/%s" % (service, method), request(**fields), getattr(module, method + "Response"))

    def enrol(self, purpose, subject, probe):
        return word(self.call("Enrol", purpose, subject_id=subject, reference=probe))

    def verify(self, purpose, subject, data, at=None):
        return self.call("Verify", purpose, at, subject_id=subject, probe=picture(data))


class Guards(Required):
    def setUp(self):
        super().setUp()
        self.assertEqual(self.enrol("import", "ada", picture(self.ada[0])), "CREATED")

    def test_a_gate(self):
        copy = self.verify("gate", "ada", self.ada[0])
        self.assertEqual((word(copy), copy.next.step), ("CAPTURE_NOT_FRESH", common.STEP_CALL_OFFICER))
        self.assertTrue(self.verify("gate", "ada", self.ada[1]).probe.HasField("liveness"))

    def test_a_refusal_holds_at_the_next_gate(self):
        answers = [self.verify("staffed", "ada", face, gate) for face, gate in zip(self.strangers, 3 * (self.lane, self.office))]
        self.assertEqual([bool(one.band) for one in answers], 5 * [True] + [False])
        Officer(self.office, "Chan", 1, "typed").settle(answers[-1].case_id, "CASE_FINDING_DIFFERENT")
        self.assertEqual(word(self.verify("counter", "ada", self.ada[1])), "EARLIER_FINDING")

    def test_a_mistyped_id(self):
        self.assertEqual(self.enrol("import", "ada", picture(FAY)), "FACES_DIFFER")
        self.assertEqual(word(self.verify("counter", "ada", retaken(FAY))), "NO_MATCH")

    def test_a_kiosk(self):
        self.assertEqual(word(self.call("Compare", "kiosk", probe=picture(FAY), reference=picture(GWEN))), "NO_MATCH")
        self.assertEqual(self.enrol("kiosk", "gwen", picture(FAY)), "DOCUMENT_NEEDED")
        again = picture(self.ada[1])
        self.assertEqual(self.call("Identify", "kiosk", probe=again).next.step, common.STEP_CALL_OFFICER)
        self.assertEqual(word(self.call("Compare", "kiosk", probe=again, reference=picture(self.ada[0]))), "MATCH")
        self.assertEqual(self.enrol("kiosk", "second", again), "DUPLICATE")

    def test_a_search(self):
        """With either pack, 0.47 is enough for the target among two people, and below the floor."""
        seal, crowd = Seal(self.path("store.key")), Crowd(0)
        colleague, = crowd.people(1)
        self.assertEqual(self.enrol("import", "colleague", seal.probe(colleague)), "CREATED")
        alike = seal.probe(crowd.like(colleague, 0.47))
        self.assertEqual(word(self.call("Identify", "search", probe=alike)), "NO_MATCH")
        self.assertEqual(self.call("Identify", "search", probe=seal.probe(crowd.like(colleague, 0.7))).next.step, common.STEP_GO_ON)
        for named in {}, {"subject_ids": ["colleague"]}:
            hit = self.call("Identify", "watch", probe=alike, filter=named)
            self.assertEqual((word(hit), hit.next.step), ("MATCH", common.STEP_CALL_OFFICER))
        stranger = seal.probe(crowd.people(1)[0])
        self.assertEqual(self.call("Identify", "watch", probe=stranger).next.step, common.STEP_GO_ON)
        self.assertNotEqual(self.call("Identify", "watch", probe=stranger, filter={"subject_ids": ["colleague"]}).next.step, common.STEP_GO_ON)

    def test_an_officer_is_authenticated(self):
        case = self.verify("counter", "nobody", FAY).case_id
        with self.assertRaisesRegex(Exception, "personal certificate"):
            Officer(self.lane, "Chan", 99).ask("ClaimCase", case)


class Counter(Required):
    """The daemon's clocks all jump ahead, also the one that measures how long a capture lasts."""

    def start(self, **options):
        self.go(0)
        clock = {**moved_clock(""), "FAKETIME_TIMESTAMP_FILE": self.path("now"), "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "0",
                 "NO_FAKE_STAT": "1"}
        del clock["FAKETIME"]
        return super().start(environment=clock, **options)

    def go(self, minutes):
        self.write("soon", "+%dm" % minutes)
        os.rename(self.path("soon"), self.path("now"))

    def test_an_applicant_waits_for_an_officer(self):
        self.lane = Client(self, self.daemon.port, "lane", patient=True)
        waiting = self.verify("counter", "fay", FAY)
        self.assertEqual(word(waiting), "NO_REFERENCE")
        self.assertEqual(word(self.verify("counter", "gwen", GWEN)), "NO_REFERENCE")
        self.go(10)
        Officer(Client(self, self.daemon.port, "admin", patient=True), "Chan", 1, "typed").settle(waiting.case_id, "CASE_FINDING_ENROL")
        self.assertEqual(self.enrol("counter", "fay", picture(FAY)), "CREATED")
        self.go(31)
        self.lane = Client(self, self.daemon.port, "lane", patient=True)
        self.assertEqual(self.enrol("counter", "gwen", picture(GWEN)), "CAPTURE_NOT_FRESH")


if __name__ == "__main__":
    unittest.main(verbosity=2)
