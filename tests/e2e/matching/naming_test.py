#!build/venv/bin/python3 -B
# Build: release
"""Verify, Identify, lists and Walk give a name by the same rules. Ada's two pictures play twins."""
import os
import time
import unittest

import support  # noqa: F401
from drawn import Crowd, Seal
from facefirst import LANES, MATCH, NO_MATCH, REFER, Lanes, Walk, outcome
from harness import MODEL, PACK, ROOT, wait_for
from messages import admin, common, enrolment, lanes, matching
from served import ADMIN, ENROLMENT, MATCHING, POLICY, Client, pack_with, picture, png
from turned import make_pack

PURPOSE = "  - {name: %s, legal_basis: test, classes: [lane], galleries: [people], priority: lane, raw_scores: true, neighbours: off, %s}\n"
SEARCH = ("operations: [identify, identify_stored, walk, expect], pictures: files, identify_for: admission, target_fpir: 0.1, gallery_size: 100, "
          "max_candidates: 2")
LAX = SEARCH + ", search_fmr: 0.1"  # so that the other rules decide
DESK = "  - {name: desk, legal_basis: test, classes: [admin], operations: [cases], officers: stated, galleries: [people], priority: bulk}\n"
OTHER_FITS = (REFER, common.REASON_OTHER_FITS_BETTER, "")


class Naming(Lanes):
    workers = 1
    policy = (POLICY + DESK + PURPOSE % ("open", LAX) + PURPOSE % ("floor", LAX + ", target_fmr: 0.001")
              + PURPOSE % ("fit", LAX + ", target_fmr: 0.001, better_fit: true")
              + PURPOSE % ("watched", "operations: [verify], pictures: files, target_fmr: 0.001, cases: {open: [refer], keep: 1h, refer_for: 1h}")
              + PURPOSE % ("inquiry", SEARCH.replace("admission", "duplicates")))

    def identified(self, probe, purpose="floor", **named):
        answer = self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(
            purpose=purpose, galleries=["people"], probe=probe, filter=matching.IdentifyFilter(**named)), matching.IdentifyResponse)
        return answer.decision, answer.reason, ",".join(one.subject_id for one in answer.candidates)

    def searches(self, data, subject, purpose="floor"):
        """The answers of every kind of search among this subject alone."""
        self.lane.call(LANES + "Expect", lanes.ExpectRequest(
            purpose=purpose, request_id=os.urandom(8).hex(), name="coach", subject_ids=[subject], until={"seconds": int(time.time()) + 3600}),
            lanes.ExpectResponse)
        walk = Walk(self.lane, purpose=purpose, gallery="people", expected_list="coach")
        walk.show(data)
        return {outcome(walk.end()[0]), self.identified(picture(data), purpose, subject_ids=[subject]),
                self.identified(picture(data), purpose, expected_list="coach")}

    def tell_apart(self):
        self.biomatch("cases", "look-alikes", "people", "ann", "amy", "--officer=Chan", "--purpose=desk")


class LinkedTest(Naming):
    policy = (Naming.policy + PURPOSE % ("counter", SEARCH.replace("walk, expect", "enrol, duplicates")
                                         + ", cases: {open: [duplicate], second_officer: [], keep: 1h}")
              + "galleries:\n  people: {standing: all, new_documents: true}\n")

    def walked(self):
        walk = Walk(self.lane, purpose="fit", gallery="people")
        walk.show(self.ada[1])
        return outcome(walk.end()[0])

    def test_two_documents_are_no_rivals(self):
        self.lane.enrol("ann", picture(self.ada[0]))
        case = self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="counter", subject_id="amy", reference=picture(self.ada[0]), refuse_duplicates=True), enrolment.EnrolResponse).case_id
        self.assertIn("same, new-document, different", self.biomatch("cases", "claim", case, "--officer=Chan", "--purpose=desk"))
        self.assertRegex(self.biomatch("cases", "decide", case, "new-document", "--officer=Chan", "--purpose=desk"), "linked id +ann")
        self.assertEqual(self.walked()[0], MATCH)
        request = matching.FindDuplicatesRequest(purpose="counter", gallery="people")
        self.assertFalse(self.lane.call(MATCHING + "FindDuplicates", request, matching.FindDuplicatesResponse).pairs)
        self.lane.enrol("twin", picture(self.ada[0]))
        self.assertEqual(self.walked(), (REFER, common.REASON_UNCERTAIN, ""))
        self.lane.enrol("amy", picture(self.ada[1]))
        self.tell_apart()
        self.assertEqual(self.searches(self.ada[1], "ann", "fit"), {(MATCH, 0, "ann")})


class RulesTest(Naming):
    def configuration(self, more=""):
        pack = self.path("pack") if os.path.exists(self.path("pack")) else pack_with(self)  # scores are cosines
        return super().configuration(more).replace(PACK, pack)

    def enrol_like(self, subject, data, cosine):
        seal = Seal(self.path("store.key"))
        self.lane.enrol(subject, seal.probe(Crowd(0).like(seal.face(self.lane.extract(data)), cosine)))

    def test_a_twin_is_not_named_among_a_list(self):
        self.lane.enrol("ann", picture(self.ada[0]))
        self.lane.enrol("amy", picture(self.ada[1]))
        self.assertEqual(self.searches(self.ada[1], "ann"), {(MATCH, 0, "ann")})
        self.tell_apart()
        self.assertEqual(self.searches(self.ada[1], "ann"), {OTHER_FITS})
        self.assertEqual(len({score.subject for score in self.entries("/Identify")[-1].scores}), 2)
        self.assertEqual(self.searches(self.ada[0], "ann"), {(MATCH, 0, "ann")})
        self.assertEqual(self.identified(picture(self.ada[1])), (MATCH, 0, "amy,ann"))

    def test_a_referred_subject_is_named_only_to_an_office(self):
        self.lane.enrol("ann", picture(self.ada[0]))
        case = self.lane.verify("ann", picture(png(300, 300)), purpose="watched").case_id
        for step in (["claim", case], ["decide", case, "different"]):
            self.biomatch("cases", *step, "--officer=Chan", "--purpose=desk")
        self.assertEqual(self.searches(self.ada[1], "ann"), {(REFER, common.REASON_EARLIER_FINDING, "")})
        self.assertEqual(self.identified(picture(self.ada[1]), "inquiry"), (MATCH, 0, "ann"))

    def test_a_walk_closes_a_case_and_an_inquiry_does_not(self):
        self.lane.enrol("ann", picture(self.ada[0]))
        self.lane.verify("ann", picture(png(300, 300)), purpose="watched")
        self.assertEqual(self.identified(picture(self.ada[1]), "inquiry"), (MATCH, 0, "ann"))
        self.assertIn("OPEN", self.biomatch("cases", "list", "--purpose=desk"))
        walk = Walk(self.lane, purpose="floor", gallery="people")
        walk.show(self.ada[1])
        self.assertEqual(outcome(walk.end()[0]), (MATCH, 0, "ann"))
        self.assertIn("CLOSED", self.biomatch("cases", "list", "--purpose=desk"))

    def test_one_subject_is_compared_as_strictly_as_by_verify(self):
        self.enrol_like("other", self.ada[0], 0.3)
        self.assertEqual(self.lane.verify("other", picture(self.ada[0])).decision, NO_MATCH)
        self.assertEqual(self.searches(self.ada[0], "other", "open"), {(MATCH, 0, "other")})
        self.assertEqual(self.searches(self.ada[0], "other"), {(NO_MATCH, 0, "")})
        self.assertEqual(self.identified(picture(self.ada[0])), (NO_MATCH, 0, ""))
        self.lane.enrol("ada", picture(self.ada[0]))
        self.assertEqual([self.lane.call(MATCHING + "IdentifySubject", matching.IdentifySubjectRequest(
            purpose=purpose, gallery="people", subject_id="ada", filter={"subject_ids": ["other"]}), matching.IdentifySubjectResponse).decision
            for purpose in ("open", "floor")], [MATCH, NO_MATCH])
        self.lane.enrol("ada", picture(self.ada[1]), "second")
        found = self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(
            purpose="floor", galleries=["people"], probe=picture(self.ada[0]), filter={"subject_ids": ["ada"]}), matching.IdentifyResponse)
        self.assertEqual(found.candidates[0].raw.threshold, self.lane.verify("ada", picture(self.ada[0]), purpose="watched").raw.threshold)

    def test_somebody_outside_the_list_fits_better(self):
        self.enrol_like("sister", self.ada[0], 0.37)
        self.assertEqual(self.searches(self.ada[0], "sister", "fit"), {(MATCH, 0, "sister")})
        self.lane.enrol("ada", picture(self.ada[0]))
        self.assertEqual(self.searches(self.ada[0], "sister"), {(MATCH, 0, "sister")})
        self.assertEqual(self.searches(self.ada[0], "sister", "fit"), {OTHER_FITS})


class SecondModelTest(Naming):
    def configuration(self, more=""):
        if not os.path.exists(self.path("next")):
            make_pack(self.path("next"))
        return super().configuration(more).replace("  program:", "  staged: next\n  program:", 1)

    def test_a_twin_without_its_template_leaves_the_decision_to_the_first(self):
        self.lane.enrol("amy", common.Probe(template=self.lane.extract(self.ada[1])))
        self.biomatch("model", "stage", "--purpose=office")
        self.lane.enrol("ann", picture(self.ada[0]))
        wait_for(lambda: self.lane.verify("ann", picture(self.ada[0])) and self.office.call(
            ADMIN + "GetModels", admin.GetModelsRequest(purpose="office"), admin.GetModelsResponse).staged.references, "Ann's second template")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        for officer, client in (("A", self.office), ("B", Client(self, self.daemon.port, "second"))):
            client.call(ADMIN + "CutOverModel", admin.CutOverModelRequest(
                purpose="office", request_id=officer, officer=officer, model="turned/2.0", coverage=50), admin.CutOverModelResponse)
        wait_for(lambda: all(self.lane.verify("ann", picture(self.ada[0])).basis.model == "turned/2.0" for _ in range(4)), "the second model")
        self.tell_apart()
        answer = self.lane.verify("ann", picture(self.ada[1]))
        self.assertEqual((answer.decision, answer.reason, answer.basis.model), (*OTHER_FITS[:2], MODEL))
        self.assertEqual(self.lane.verify("ann", picture(self.ada[0])).decision, MATCH)
        self.assertEqual(self.searches(self.ada[1], "ann"), {OTHER_FITS})
        found = self.lane.identify(picture(self.ada[0]))
        self.assertEqual([(one.subject_id, one.model) for one in found.candidates], [("ann", "turned/2.0"), ("amy", MODEL)])


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
