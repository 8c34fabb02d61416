#!build/venv/bin/python3 -B
"""Look-alikes whom an officer has told apart, and the search after a narrow match. Ada's two pictures play twins."""
import os
import unittest

import grpc

import support  # noqa: F401
from harness import ROOT
from facefirst import LOOSE, MATCH, REFER, Lanes
from messages import cases, common, enrolment
from served import ENROLMENT, POLICY, picture, retaken

CASES = "/biomatch.v1.CaseService/"
DESK = "  - {name: desk, legal_basis: test, classes: [admin], operations: [cases], officers: stated, galleries: [people], priority: bulk}\n"
SWEEP = """  - {name: sweep, legal_basis: test, classes: [admin], operations: [duplicates], galleries: [people], priority: bulk,
     target_fpir: 0.1, gallery_size: 100, max_candidates: 5}
"""


class LookAlikesTest(Lanes):
    workers = 1
    policy = (POLICY.replace("    raw_scores", "    cases: {open: [refer, duplicate], second_officer: [], keep: 1h}\n    raw_scores")
              + SWEEP + DESK + LOOSE % ("loose", "raw_scores: true")
              + LOOSE % ("fit", "better_fit: true, target_fpir: 0.1, gallery_size: 100, max_candidates: 1, cases: {open: [refer], keep: 1h}"))

    def tell_apart(self, *more, one="ada", other="twin", purpose="desk", status=0):
        return self.biomatch("cases", "look-alikes", "people", one, other, "--officer=Chan", "--purpose=" + purpose, *more, status=status)

    def claims_ada(self, data):
        answer = self.lane.verify("ada", picture(data))
        return answer.decision, answer.reason

    def case(self, case_id):
        return self.office.call(CASES + "GetCase", cases.GetCaseRequest(purpose="desk", case_id=case_id), cases.GetCaseResponse).found

    def findings(self):
        held = self.held_of("ada")
        self.assertNotIn("twin", str(held))
        return [(one["officer"], one["case_id"]) for one in held.get("look_alikes", [])]

    def find_different(self):
        answer = self.lane.enrol("twin", picture(self.ada[1]), request_id="first", unique=True)
        self.assertEqual(answer.outcome, enrolment.ENROL_OUTCOME_DUPLICATE)
        for method, more in (("ClaimCase", {}), ("DecideCase", {"finding": cases.CASE_FINDING_DIFFERENT})):
            self.office.call(CASES + method, getattr(cases, method + "Request")(
                purpose="desk", request_id=method, officer="Chan", case_id=answer.case_id, **more), getattr(cases, method + "Response"))
        return answer.case_id

    def test_a_decided_duplicate_is_not_reported_again(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        case = self.find_different()
        self.assertEqual(self.lane.enrol("twin", picture(retaken(self.ada[1])), unique=True).outcome, enrolment.ENROL_OUTCOME_CREATED)
        self.assertEqual(self.lane.enrol("twin", picture(self.ada[0]), "the other's").reason, common.REASON_FACES_DIFFER)
        self.assertEqual(self.lane.enrol("third", picture(self.ada[1]), unique=True).outcome, enrolment.ENROL_OUTCOME_DUPLICATE)
        self.assertEqual(self.findings(), [("Chan", case)])

    def test_a_twin_cannot_pass_as_the_other(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        self.lane.enrol("twin", picture(self.ada[1]))
        self.assertEqual(self.claims_ada(self.ada[1]), (MATCH, 0))
        self.tell_apart()
        self.assertEqual(self.claims_ada(self.ada[0]), (MATCH, 0))
        answer = self.lane.verify("ada", picture(self.ada[1]))
        self.assertEqual((answer.decision, answer.reason, answer.hint.kind), (REFER, common.REASON_OTHER_FITS_BETTER, common.HINT_KIND_SEE_OFFICER))
        self.assertNotIn(b"twin", answer.SerializeToString())
        self.assertEqual(self.case(answer.case_id).candidates, ["twin"])
        self.assertEqual(self.lane.verify("twin", picture(self.ada[0])).decision, REFER)
        self.tell_apart("--withdraw", one="twin", other="ada")
        self.assertEqual(self.claims_ada(self.ada[1]), (MATCH, 0))
        self.assertEqual([entry.outcome for entry in self.entries("/SetLookAlikes")], ["DIFFERENT", "DONE"])

    def test_they_are_no_duplicates_of_the_gallery(self):
        def pairs():
            return [line for line in self.biomatch("duplicates", "people", "--purpose=sweep").splitlines() if "twin" in line]
        self.lane.enrol("ada", picture(self.ada[0]))
        self.lane.enrol("twin", picture(self.ada[1]))
        self.assertEqual(len(pairs()), 1)
        self.tell_apart()
        self.assertEqual(pairs(), [])

    def test_it_is_erased_with_either(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        self.lane.enrol("twin", picture(self.ada[1]))
        self.tell_apart()
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="d", gallery="people", subject_id="twin"), enrolment.DeleteSubjectResponse)
        self.assertEqual(self.findings(), [])
        self.lane.enrol("twin", picture(self.ada[1]), request_id="again")
        self.assertEqual(self.claims_ada(self.ada[1]), (MATCH, 0))

    def test_refusals(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        for fields, status, reason, field in (
                ({"other_id": "ada"}, "INVALID_ARGUMENT", "INVALID_ARGUMENT", "other_id"), ({"officer": ""}, "INVALID_ARGUMENT", "FIELD_MISSING", "officer"),
                ({"subject_id": "nobody"}, "NOT_FOUND", "NO_REFERENCE", "subject_id"), ({"purpose": "sweep"}, "PERMISSION_DENIED", "PURPOSE_DENIED", "")):
            self.refused(grpc.StatusCode[status], reason, field, self.office.call, CASES + "SetLookAlikes", cases.SetLookAlikesRequest(**{
                "purpose": "desk", "request_id": "r", "gallery": "people", "subject_id": "ada", "other_id": "twin", "officer": "Chan", **fields}),
                cases.SetLookAlikesResponse)

    def test_somebody_else_fits_better(self):
        claimed, probe, real = self.narrow("loose")
        answer = self.lane.verify(claimed, probe, purpose="fit")
        self.assertEqual((answer.decision, answer.reason, answer.renew), (REFER, common.REASON_OTHER_FITS_BETTER, False))
        self.assertEqual(self.case(answer.case_id).candidates, [real])
        self.assertEqual(self.lane.verify(real, probe, purpose="fit").decision, MATCH)
        # Without a better one, a narrow match stands.
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="d", gallery="people", subject_id=real), enrolment.DeleteSubjectResponse)
        self.assertEqual(self.lane.verify(claimed, probe, purpose="fit").decision, MATCH)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
