#!build/venv/bin/python3 -B
# Build: release
"""No write gets round a refusal, and a verdict completes the write that it is about."""
import time
import unittest

import support  # noqa: F401
from casework import FAY, GWEN, Officer
from refusals import PURPOSE, Refusals, word
from served import read

TWO = ("Chan", "Wong")
ACTIVE, INACTIVE = "ENCOUNTER_STATUS_ACTIVE", "ENCOUNTER_STATUS_INACTIVE"


class AdmissionTest(Refusals):
    policy = Refusals.policy + PURPOSE % ("lenient", "operations: [verify, enrol, update], pictures: files, faces_differ: store, target_fmr: 0.0001")

    def setUp(self):
        super().setUp()
        self.first = self.put(self.shot(self.holder, 1))

    def applied(self, answer, finding="SAME", officers=("Chan",), state="APPLIED"):
        write = self.decide(answer.case_id, finding, officers).write
        self.assertEqual(word(write), state, write)
        return write

    def uncertain(self, face):
        """Returns a picture whose score with the face is just too low."""
        for percent in range(70, 10, -3):
            probe = self.shot(face, percent / 100)
            if word(self.call("Compare", "counter", probe=probe, reference=self.seal.probe(face))) == "UNCERTAIN":
                return probe
        self.fail("no score is uncertain")

    def test_a_face_is_stored_if_verify_matches_it(self):
        seen = set()
        for percent in range(15, 70, 3):
            where, probe = {"gallery": "others", "subject_id": str(percent)}, self.shot(self.third, percent / 100)
            self.put(self.seal.probe(self.third), **where)
            seen.add((word(self.call("Verify", "lane", probe=probe, **where)), word(self.call("Enrol", "import", reference=probe, **where))))
        self.assertEqual(seen, {("MATCH", "CREATED"), ("NO_MATCH", "FACES_DIFFER")})

    def test_the_verdict_stores_the_face_once(self):
        aged = self.shot(self.stranger)
        answer = self.enrol("FACES_DIFFER", aged, encounter={"encounter_id": "card"})
        self.assertEqual(self.enrol("FACES_DIFFER", self.stranger, encounter={"encounter_id": "card"}).case_id, answer.case_id)
        self.restart()
        write = self.applied(answer)
        self.assertEqual(self.call("AwaitCase", "counter", case_id=answer.case_id).write, write)
        self.senior("ReviewCase", answer.case_id, finding="CASE_FINDING_SAME", note="seen")
        for again in aged, self.stranger:
            self.assertEqual(self.enrol("CREATED", again, encounter={"encounter_id": "card"}).case_id, answer.case_id)
        self.enrol("ALREADY_EXISTS", self.third, encounter={"encounter_id": "card"})
        self.assertEqual(self.encounters(), [self.first, "card"])
        self.verify("MATCH", self.stranger)

    def test_a_case_holds_the_id_and_a_refusal_the_face(self):
        refused = self.enrol("FACES_DIFFER", self.stranger)
        self.enrol("EARLIER_FINDING", self.holder, "import", gallery="others")
        self.applied(refused, "DIFFERENT", state="DROPPED")
        self.verify("MATCH", self.holder)
        self.applied(self.enrol("EARLIER_FINDING", self.holder))
        self.enrol("CREATED", self.holder)
        self.assertEqual(self.enrol("FACES_DIFFER", self.stranger, at=self.office).case_id, refused.case_id)
        self.assertEqual(word(self.senior("ReviewCase", refused.case_id, finding="CASE_FINDING_SAME", note="surgery").reviewed.write), "APPLIED")
        self.assertEqual(len(self.encounters()), 4)

    def test_a_verdict_of_verify_counts_for_the_enrolment(self):
        cleared, refused = self.uncertain(self.holder), self.uncertain(self.holder)
        first, second = (self.verify("UNCERTAIN", probe, "counter", at=desk) for probe, desk in ((cleared, self.lane), (refused, self.office)))
        self.decide(first, "SAME")
        self.enrol("CREATED", cleared)
        self.decide(second, "DIFFERENT")
        self.assertEqual(self.enrol("FACES_DIFFER", refused).case_id, second)

    def test_that_verdict_counts_only_for_the_latest_face(self):
        earlier, latest = self.uncertain(self.holder), self.uncertain(self.holder)
        case, = {self.verify("UNCERTAIN", probe, "counter") for probe in (earlier, latest)}
        self.decide(case, "SAME")
        self.enrol("FACES_DIFFER", earlier)

    def test_galleries_that_share_ids_share_the_face(self):
        self.enrol("CREATED", self.stranger, gallery="apart")
        case = self.senior("GetCase", self.enrol("FACES_DIFFER", self.stranger, gallery="others").case_id).found
        self.assertEqual((case.gallery_on_file, case.nobody_on_file), ("people", False))

    def test_a_confirmed_duplicate_stays_out(self):
        self.expect("DONE", "SetLookAlikes", "desk", other_id="second", officer="Lee")
        answer = self.enrol("DUPLICATE", self.holder, subject_id="second")
        # The search would miss this picture.
        missed = self.enrol("DUPLICATE", self.stranger, subject_id="second")
        self.assertEqual([one.subject_id for one in missed.candidates], ["id"])
        self.expect("EARLIER_FINDING", "MergeSubjects", "registrar", subject_id="second", target_subject_id="away")
        self.applied(answer, officers=TWO, state="DROPPED")
        verdicts = [Officer(self.office, name, 3).settle(missed.case_id, "CASE_FINDING_DIFFERENT") for name in TWO]  # the id is barred by now
        self.assertEqual((word(verdicts[-1].write), verdicts[-1].write.cause), ("DROPPED", "DUPLICATE"))
        # The bar outlasts the cases, which are erased with their candidate.
        self.expect("DONE", "DeleteSubject", "registrar")
        self.assertEqual(self.enrol("DUPLICATE", self.stranger, "import", subject_id="second").case_id, "")
        self.assertEqual([word(one) for one in self.senior("ListReferrals", gallery="people", subject_id="second").referrals], ["DUPLICATE"])
        self.senior("LiftReferral", gallery="people", subject_id="second")
        self.enrol("CREATED", self.stranger, subject_id="second")

    def test_the_verdict_meets_the_register_as_it_is_then(self):
        answer = self.enrol("DUPLICATE", self.holder, subject_id="twin")
        self.applied(answer, "DIFFERENT", state="WAITING")
        self.put(self.holder, subject_id="triplet")
        answer.case_id = self.applied(answer, "DIFFERENT", ["Wong"], "REFERRED").next_case_id
        self.assertEqual((self.encounters(subject_id="twin"), self.senior("GetCase", answer.case_id).found.candidates), ([], ["triplet"]))
        self.expect("OPEN", "AwaitCase", "counter", case_id=answer.case_id, wait_ms=1)
        self.assertEqual([self.applied(answer, "DIFFERENT", TWO).encounter_id], self.encounters(subject_id="twin"))
        self.expect("CASE_RANK", "SetLookAlikes", "desk", other_id="twin", officer="Lee", withdraw=True)

    def test_no_verdict_brings_an_erased_person_back(self):
        source = self.put(self.stranger, gallery="apart", encounter={"encounter_id": "copied"})
        copy = self.expect("FACES_DIFFER", "UpdateEncounterGalleries", "registrar", gallery="apart", encounter_id=source, galleries=["apart", "people"])
        self.expect("DONE", "DeleteSubject", "registrar", gallery="apart")
        self.put(self.third, gallery="apart", encounter={"encounter_id": "copied"})
        self.assertTrue(self.applied(copy, officers=TWO, state="DROPPED").cause)
        case = self.enrol("FACES_DIFFER", self.stranger).case_id
        self.expect("DONE", "DeleteSubject", "registrar")
        self.expect("CASE_UNKNOWN", "ClaimCase", "desk", case_id=case, officer="Chan")

    def test_a_remembered_reply_is_erased_with_its_candidate(self):
        self.enrol("DUPLICATE", self.holder, subject_id="twin")
        claim = {"officer": "Chan", "request_id": "claim"}
        self.assertEqual(self.call("NextCase", "desk", **claim).claimed.candidates, ["id"])
        self.expect("DONE", "DeleteSubject", "registrar")
        self.verify("NO_REFERENCE", self.third, subject_id="other")  # with an empty queue, NextCase looks for no reply
        self.expect("ANSWER_ERASED", "NextCase", "desk", **claim)

    def test_the_verdict_completes_a_registrars_write(self):
        for method in "MergeSubjects", "MoveEncounter", "UpdateEncounter", "UpdateEncounterGalleries":
            with self.subTest(method):
                before, after, source = self.unused.pop(), self.unused.pop(), "source-of-" + method
                own = self.put(before, subject_id=method)
                self.expect("DONE", "UpdateEncounterStatus", "registrar", subject_id=method, encounter_id=own, status=INACTIVE)
                fields = {"subject_id": source, "target_subject_id": method}
                if method == "UpdateEncounter":
                    fields = {"subject_id": method, "encounter": {"encounter_id": own, "status": ACTIVE}, "reference": self.shot(after)}
                elif method == "UpdateEncounterGalleries":
                    fields = {"gallery": "apart", "subject_id": method, "galleries": ["people"]}
                if method != "UpdateEncounter":
                    self.put(after, gallery=fields.get("gallery", "people"), subject_id=fields["subject_id"], encounter={"encounter_id": "moved"})
                    fields.update({} if method == "MergeSubjects" else {"encounter_id": "moved"})
                self.applied(self.expect("FACES_DIFFER", method, "registrar", **fields), officers=TWO)
                self.verify("MATCH", after, subject_id=method)
                self.expect("DONE", method, "registrar", **fields)

    def test_a_registrar_makes_no_duplicate(self):
        copied = self.put(self.holder, gallery="apart", subject_id="copy")
        self.expect("DUPLICATE", "UpdateEncounterGalleries", "registrar", gallery="apart", subject_id="copy", encounter_id=copied, galleries=["people"])
        self.expect("DUPLICATE", "MoveEncounter", "registrar", encounter_id=self.put(self.holder), target_subject_id="split")
        hidden = {"subject_id": "hidden", "encounter_id": self.put(self.third, subject_id="hidden", encounter={"status": INACTIVE})}
        self.enrol("CREATED", self.third, subject_id="open")
        self.applied(self.expect("DUPLICATE", "UpdateEncounterStatus", "registrar", status=ACTIVE, **hidden), "DIFFERENT", TWO)
        self.assertEqual(self.call("Verify", "lane", subject_id="hidden", probe=self.shot(self.third)).encounter_id, hidden["encounter_id"])

    def test_the_gallery_limits_retention(self):
        self.expect("DONE", "UpdateEncounterGalleries", "registrar", encounter_id=self.first, galleries=["people", "others"])
        later = {"encounter_id": self.put(self.holder, gallery="others"), "expires_at": {"seconds": int(time.time()) + 10 ** 9}}
        self.expect("DONE", "UpdateEncounter", "registrar", gallery="others", encounter=later)
        self.assertEqual([one.expires_at.seconds - one.captured_at.seconds for one in self.call("GetSubject", "registrar", gallery="others").encounters],
                         2 * [10 * 86400])

    def test_one_call(self):
        passport = {"picture": self.seal.probe(self.third)}
        self.assertEqual(word(self.enrol("PHOTOGRAPH_DIFFERS", self.stranger, "kiosk", subject_id="new", document=passport).comparison), "NO_MATCH")
        self.assertEqual(self.encounters(subject_id="new"), [])
        self.enrol("INVALID_ARGUMENT", self.third, "kiosk", document={})
        self.enrol("PURPOSE_DENIED", self.third, "import", document=passport)
        capture = self.uncertain(self.third)
        write = self.applied(self.enrol("UNCERTAIN", capture, "kiosk", subject_id="new", document=passport))
        self.assertEqual(self.enrol("CREATED", capture, "kiosk", subject_id="new", document=passport).encounter_id, write.encounter_id)
        self.verify("MATCH", capture, subject_id="new")
        self.assertEqual(word(self.enrol("CREATED", self.holder, "kiosk", document={"picture": self.shot(self.holder)}).comparison), "MATCH")

    def test_the_last_failed_attempt_goes_to_an_officer(self):
        tries = [self.enrol("PHOTOGRAPH_DIFFERS", self.stranger, "kiosk", subject_id="new", document={"picture": self.shot(self.third)}) for _ in range(3)]
        self.assertEqual([bool(one.case_id) for one in tries], [False, False, True])
        self.enrol("ATTEMPTS_EXCEEDED", self.stranger, "kiosk", subject_id="new", document={"picture": self.shot(self.stranger)}, at=self.office)
        self.applied(tries[-1])
        self.verify("MATCH", self.stranger, subject_id="new")

    def test_two_calls(self):
        def compare(expected, live, document):
            return self.expect(expected, "Compare", "unattended", probe=self.live(live), reference=self.like(document))

        def enrol(expected, live, **more):
            return self.enrol(expected, self.live(live), "unattended", **more)
        compare("MATCH", GWEN, GWEN)
        compare("NO_MATCH", GWEN, FAY)
        compare("MATCH", FAY, FAY)
        self.restart()
        enrol("DOCUMENT_NEEDED", GWEN, subject_id="new")
        enrol("DOCUMENT_NEEDED", FAY, subject_id="new", at=self.office)
        enrol("CREATED", FAY, subject_id="new")
        enrol("DOCUMENT_NEEDED", FAY, gallery="apart", subject_id="again")
        capture = self.live(GWEN)
        documents = (self.like(GWEN, percent / 100) for percent in range(70, 10, -3))
        both = {"probe": capture, "reference": next(one for one in documents if word(self.call("Compare", "counter", probe=capture, reference=one)) != "MATCH")}
        self.decide(self.expect("UNCERTAIN", "Compare", "unattended", **both).case_id, "SAME")
        self.enrol("CREATED", capture, "unattended", subject_id="cleared")
        self.expect("MATCH", "Compare", "unattended", **both)

    def test_only_a_kiosk_stores_the_face_of_a_comparison(self):
        for purpose in "counter", "unattended":
            self.expect("MATCH", "Compare", purpose, probe=self.live(FAY), reference=self.like(FAY))
            self.assertEqual(b"matched/" in read(self.path("store/data.mdb")), purpose == "unattended")

    def test_a_refused_application_keeps_its_answer(self):
        capture = self.uncertain(self.third)
        answer = self.enrol("UNCERTAIN", capture, "kiosk", subject_id="new", document={"picture": self.seal.probe(self.third)})
        self.applied(answer, "DIFFERENT", state="DROPPED")
        self.assertEqual(self.enrol("UNCERTAIN", capture, subject_id="new").case_id, answer.case_id)

    def test_a_verdict_about_the_face_frees_the_id_in_all_its_galleries(self):
        self.applied(self.enrol("FACES_DIFFER", self.stranger, gallery="others"), "DIFFERENT", state="DROPPED")
        self.applied(self.enrol("EARLIER_FINDING", self.holder))
        self.enrol("CREATED", self.holder, gallery="others")

    def test_a_merge_is_judged_by_its_worst_face(self):
        self.call("CreateGallery", "office", at=self.office, name="plain")
        near = self.uncertain(self.third)
        for source, faces in ("near", [near]), ("last", [near, -self.third]), ("first", [-self.third, near]):
            self.put(self.seal.probe(self.third), gallery="plain", subject_id="to-" + source)
            for n, face in enumerate(faces):
                self.enrol("CREATED", face, "lenient", gallery="plain", subject_id=source, encounter={"encounter_id": str(n)})
            merged = self.expect("DONE", "MergeSubjects", "lenient", gallery="plain", subject_id=source, target_subject_id="to-" + source)
            self.assertEqual(merged.faces_differ, source != "near", source)

    def test_a_verdict_clears_no_later_duplicate(self):
        self.call("CreateGallery", "office", at=self.office, name="plain")
        twin = {"gallery": "plain", "subject_id": "twin", "refuse_duplicates": True}
        self.put(self.holder, gallery="plain")
        answer = self.enrol("DUPLICATE", self.holder, **twin)
        self.put(self.holder, gallery="plain", subject_id="triplet")
        self.decide(self.applied(answer, "DIFFERENT", TWO, "REFERRED").next_case_id, "UNDECIDED", TWO)
        self.assertEqual([one.subject_id for one in self.enrol("DUPLICATE", self.stranger, **twin).candidates], ["triplet"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
