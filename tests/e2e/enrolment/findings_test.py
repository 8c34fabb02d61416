#!build/venv/bin/python3 -B
"""Findings that free honest people: a new document, a wrong picture on file, and an officer's own correction."""
import unittest
from typing import Any

import grpc

import support  # noqa: F401
from casework import FAY, Officer, each
from harness import wait_for
from messages import audit, cases, common
from refusals import PURPOSE, Refusals, word
from served import told

ATTACK = common.Probe(image={"data": FAY, "camera_verdict": "CAMERA_VERDICT_ATTACK"})
TWO = ("Chan", "Wong")
NEW = cases.CASE_FINDING_NEW_DOCUMENT


class FindingsTest(Refusals):
    policy = (Refusals.policy.replace("standing: passports", "standing: passports, erase_rank: 3, new_documents: true")
              .replace("retention: 10d", "supersede: true").replace("senior_rank: 3", "senior_rank: 3, own_reviews: true")
              + PURPOSE % ("alone", "operations: [cases], officers: stated, office_of_one: true")
              + PURPOSE % ("strict", "operations: [cases], officers: stated")
              + PURPOSE % ("brief", "operations: [enrol, update], pictures: files, retention: 1s"))

    def review(self, case: str, finding: str, name: str = "Ho", rank: int = 3, purpose: str = "desk") -> str:
        try:
            Officer(self.office, name, rank, purpose).ask("ReviewCase", case, finding="CASE_FINDING_" + finding, note="mistake")
        except grpc.RpcError as error:
            return told(error)[0]
        return "DONE"

    def renew(self) -> str:
        case = self.enrol("DUPLICATE", self.holder, subject_id="new").case_id
        self.assertEqual(word(self.decide(case, "NEW_DOCUMENT").write), "WAITING")
        self.assertEqual(word(self.decide(case, "NEW_DOCUMENT", ["Wong"]).write), "APPLIED")
        return case

    def correct(self, **where: Any) -> cases.Case:
        case = self.enrol("FACES_DIFFER", self.holder, **where).case_id
        first = self.decide(case, "FILE_WRONG")
        self.assertEqual((word(first.write), list(first.set_aside)), ("WAITING", []))
        return self.decide(case, "FILE_WRONG", ["Wong"])

    def test_the_standing_follows_the_person(self) -> None:
        self.put(self.holder)
        self.put(self.holder, gallery="others")
        self.decide(self.verify("PRESENTATION_ATTACK", ATTACK, gallery="others"), "ATTACK")
        self.renew()
        self.verify("EARLIER_FINDING", self.holder, subject_id="new")
        self.expect("CASE_RANK", "DeleteSubject", "registrar")
        self.senior("LiftReferral", gallery="people", subject_id="new")
        for subject in "id", "new":
            self.verify("MATCH", self.holder, subject_id=subject)
            self.enrol("CREATED", self.holder, subject_id=subject, refuse_duplicates=True)
        third = self.enrol("DUPLICATE", self.holder, subject_id="third").case_id
        for name in TWO:
            decided = Officer(self.office, name, 1).settle(third, candidates=each(id=NEW, new=NEW))
        self.assertEqual((decided.finding, sorted(decided.linked_ids)), (NEW, ["id", "new"]))
        self.verify("PRESENTATION_ATTACK", ATTACK, subject_id="third")
        self.verify("EARLIER_FINDING", self.holder, gallery="others")
        self.expect("DONE", "DeleteSubject", "registrar", subject_id="third")
        self.decide(self.verify("EARLIER_FINDING", self.holder, subject_id="new"), "SAME")
        self.verify("MATCH", self.holder)

    def test_a_review_ends_and_begins_a_link(self) -> None:
        self.put(self.holder)
        case = self.renew()
        self.assertEqual(self.review(case, "SAME", "Wong", 1), "CASE_SAME_OFFICER")
        self.assertEqual(self.review(case, "SAME"), "DONE")
        self.verify("NO_REFERENCE", self.holder, subject_id="new")
        self.verify("MATCH", self.holder)
        self.assertEqual(self.review(case, "NEW_DOCUMENT", "Lam"), "DONE")
        self.verify("MATCH", self.holder, subject_id="new")
        self.assertEqual(self.call("GetSubject", "registrar", subject_id="new").linked_ids, ["id"])
        self.call("UpdateEncounter", "brief", encounter={"encounter_id": self.encounters()[0]}, reference=self.shot(self.holder))
        wait_for(lambda: not self.encounters(), "the old document's record to expire")
        self.assertEqual(self.senior("GetCase", case).found.linked_ids, ["id"])
        self.enrol("CREATED", self.stranger)
        self.assertEqual(self.senior("GetCase", case).found.linked_ids, [])

    def test_a_registrar_moves_the_record_beforehand(self) -> None:
        self.put(self.holder)
        self.expect("DONE", "MergeSubjects", "registrar", target_subject_id="new")
        for gallery in "people", "others":
            self.assertFalse(self.enrol("CREATED", self.holder, subject_id="new", gallery=gallery).case_id)
        self.decide(self.verify("PRESENTATION_ATTACK", ATTACK, subject_id="new", gallery="others"), "ATTACK")
        case = self.expect("EARLIER_FINDING", "MergeSubjects", "registrar", subject_id="new", target_subject_id="third").case_id
        self.assertEqual(word(self.decide(case, "SAME", TWO).write), "APPLIED")
        self.verify("EARLIER_FINDING", self.holder, subject_id="third")

    def test_a_wrong_picture_is_set_aside_and_put_back(self) -> None:
        wrong = [self.put(self.stranger, gallery=gallery) for gallery in ("others", "people")]
        self.expect("DONE", "PlaceLegalHold", "registrar", matter="court")
        decided = self.correct(gallery="others")
        self.assertEqual((word(decided.write), [one.encounter_id for one in decided.set_aside]), ("APPLIED", wrong))
        self.verify("MATCH", self.holder, gallery="others")
        self.verify("NO_MATCH", self.stranger, gallery="others")
        self.verify("NO_REFERENCE", self.stranger)
        self.enrol("CREATED", self.holder, encounter={"status": "ENCOUNTER_STATUS_INACTIVE"})
        self.enrol("FACES_DIFFER", self.stranger)
        self.assertEqual(self.review(decided.case_id, "DIFFERENT"), "DONE")
        for gallery in "people", "others":
            self.verify("MATCH", self.stranger, gallery=gallery)
            self.verify("NO_MATCH", self.holder, gallery=gallery)
        entries = map(audit.AuditEntry.FromString, self.call("ExportAudit", "office", at=self.office).entries)
        self.assertEqual([(one.officer, one.outcome) for one in entries if one.operation.endswith("/UpdateEncounterStatus") and one.case_id == decided.case_id],
                         [("Wong", "INACTIVE"), ("Wong", "INACTIVE"), ("Ho", "ACTIVE"), ("Ho", "ACTIVE"), ("Ho", "INACTIVE")])

    def test_the_holder_keeps_a_right_picture_and_is_searched_for(self) -> None:
        self.put(self.holder)
        self.decide(self.enrol("FACES_DIFFER", self.stranger, gallery="others").case_id, "SAME")
        self.assertEqual([one.gallery for one in self.correct(gallery="others").set_aside], ["others"])
        self.put(self.third, subject_id="taken")
        write = self.correct(subject_id="taken").write
        self.assertEqual(word(write), "REFERRED")
        self.verify("NO_REFERENCE", self.holder, subject_id="taken")
        self.assertEqual(word(self.decide(write.next_case_id, "NEW_DOCUMENT", TWO).write), "APPLIED")
        self.verify("MATCH", self.holder, subject_id="taken")

    def test_who_may_give_and_correct_a_finding(self) -> None:
        self.put(self.holder, gallery="apart")
        case = self.enrol("DUPLICATE", self.holder, gallery="apart", subject_id="new", refuse_duplicates=True).case_id
        self.assertNotIn(cases.CASE_FINDING_NEW_DOCUMENT, self.senior("GetCase", case).found.findings)
        with self.assertRaisesRegex(grpc.RpcError, "the gallery lacks"):
            self.decide(case, "NEW_DOCUMENT")
        case = self.enrol("FACES_DIFFER", self.stranger, gallery="apart").case_id
        self.assertIn(cases.CASE_FINDING_FILE_WRONG, self.senior("GetCase", case).found.findings)

        self.put(self.stranger)
        case = self.enrol("FACES_DIFFER", self.holder).case_id
        self.decide(case, "DIFFERENT")
        self.assertEqual(self.review(case, "FILE_WRONG"), "INVALID_ARGUMENT")
        self.assertEqual(self.review(case, "UNDECIDED", "Wong", 1), "CASE_RANK")
        self.assertEqual(self.review(case, "UNDECIDED", "Chan", 1, "strict"), "CASE_SAME_OFFICER")
        self.assertEqual(self.review(case, "UNDECIDED", "Chan", 1), "DONE")
        self.assertEqual(word(self.correct().write), "APPLIED")
        case = self.verify("PRESENTATION_ATTACK", ATTACK)
        self.decide(case, "ATTACK")
        self.assertEqual(self.review(case, "SAME", "Chan", 1), "CASE_SAME_OFFICER")

        alone = Officer(self.office, "Chan", 0, "alone")
        self.assertEqual(self.review(case, "DIFFERENT", "Chan", 0, "alone"), "DONE")
        alone.ask("LiftReferral", gallery="people", subject_id="id")
        self.assertEqual(word(alone.settle(self.enrol("DUPLICATE", self.holder, subject_id="new").case_id, NEW).write), "APPLIED")
        decided = alone.settle(self.enrol("FACES_DIFFER", self.third).case_id, cases.CASE_FINDING_FILE_WRONG)
        self.assertEqual((word(decided.write), decided.linked_ids), ("APPLIED", []))
        self.verify("MATCH", self.third)

    def test_the_limits_of_reviews(self) -> None:
        self.put(self.stranger)
        case = self.enrol("FACES_DIFFER", self.holder, refuse_duplicates=True).case_id
        self.put(self.holder, subject_id="other")
        self.assertEqual(word(self.decide(case, "SAME").write), "REFERRED")
        self.assertEqual(self.review(case, "FILE_WRONG", purpose="alone"), "INVALID_ARGUMENT", "the write waits in another case")
        self.assertEqual([self.review(case, "SAME", purpose="alone") for _ in range(16)], ["DONE"] * 15 + ["LIMIT_REACHED"])


if __name__ == "__main__":
    unittest.main()
