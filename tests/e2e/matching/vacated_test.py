#!build/venv/bin/python3 -B
"""Neither an erasure nor a merge is a way round a refusal: the galleries' options erase_rank and reserve_ids."""
import time
import unittest
from typing import Any

import support  # noqa: F401
from harness import wait_for
from lmdb_file import LEAF, LmdbFile
from refusals import Refusals, caught, word
from served import Client

TWO = ("Chan", "Wong")


class VacatedTest(Refusals):
    policy = Refusals.policy.replace("standing: passports", "standing: passports, erase_rank: 3, reserve_ids: 1h").replace("read, hold]", "read, hold, admin]")

    def setUp(self) -> None:
        super().setUp()
        self.put(self.holder, encounter={"encounter_id": "1"})

    def registrar(self, rank: int) -> Client:
        name = "rank-%d" % rank
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/hall/admin/%d" % rank, "--officer=" + name, "--rank=%d" % rank)
        return Client(self, self.daemon.port, name)

    def does(self, method: str, expected: str = "DONE", **fields: Any) -> Any:
        return self.expect(expected, method, "registrar", **fields)

    def held(self, subject: str = "id") -> list[tuple[str, ...]]:
        return [(one.gallery, word(one), *one.candidates) for one in self.senior("ListReferrals", gallery="people", subject_id=subject).referrals]

    def test_only_a_senior_erases_under_a_finding(self) -> None:
        self.put(self.holder, gallery="others", encounter={"encounter_id": "1"})
        case, junior = self.verify("PRESENTATION_ATTACK", caught()), self.registrar(2)
        self.decide(case, "ATTACK")
        for at in junior, self.lane:
            self.does("DeleteSubject", "CASE_RANK", at=at)
            self.does("DeleteSubject", "CASE_RANK", at=at, gallery="others")
            self.does("DeleteEncounter", "CASE_RANK", at=at, encounter_id="1")
            self.does("UpdateEncounterGalleries", "CASE_RANK", at=at, encounter_id="1", galleries=["others"])
            self.does("UpdateEncounter", "CASE_RANK", at=at, encounter={"encounter_id": "1", "expires_at": {"seconds": int(time.time()) + 3600}})
            self.does("DeleteGallery", "CASE_RANK", at=at, name="people", subjects=1)
        self.does("UpdateEncounter", encounter={"encounter_id": "1", "site": "airport"})
        self.verify("EARLIER_FINDING", self.holder, gallery="others")
        self.does("DeleteSubject", at=self.registrar(3))
        self.assertEqual(self.held(), [])
        self.expect("CASE_UNKNOWN", "GetCase", "desk", case_id=case)
        self.does("DeleteSubject", "NO_REFERENCE")

    def test_a_refused_write_is_a_finding_too(self) -> None:
        self.decide(self.enrol("DUPLICATE", self.holder, subject_id="alias").case_id, "SAME", TWO)
        self.does("DeleteSubject", "CASE_RANK", subject_id="alias")
        self.does("DeleteGallery", name="others")
        self.decide(self.enrol("FACES_DIFFER", self.stranger).case_id, "DIFFERENT")
        self.does("DeleteSubject", "CASE_RANK")
        self.decide(self.enrol("EARLIER_FINDING", self.holder).case_id, "SAME")
        self.does("DeleteSubject")
        self.does("DeleteGallery", at=self.registrar(3), name="people")

    def test_a_bar_ends_with_the_first_id_only_for_a_senior(self) -> None:
        senior = self.registrar(3)
        for alias in "renewed", "second":
            self.decide(self.enrol("DUPLICATE", self.holder, subject_id=alias).case_id, "SAME", TWO)
        self.put(self.stranger, subject_id="other")
        self.does("MergeSubjects", "DUPLICATE", target_subject_id="renewed")
        self.does("MergeSubjects", "DUPLICATE", at=senior, subject_id="other", target_subject_id="renewed")
        self.does("MergeSubjects", at=senior, target_subject_id="renewed")
        self.assertEqual((self.held("renewed"), self.held("second")[0]), ([], ("people", "DUPLICATE")))
        self.enrol("CREATED", self.holder, gallery="others", subject_id="renewed")
        self.does("DeleteSubject", at=senior, subject_id="renewed")
        self.enrol("CREATED", self.holder, subject_id="second")
        self.decide(self.enrol("DUPLICATE", self.holder, subject_id="third").case_id, "SAME", TWO)
        self.does("DeleteSubject", subject_id="second")
        self.assertEqual(self.enrol("DUPLICATE", self.holder, subject_id="third").case_id, "")

    def test_a_suspicion_stays_until_the_last_record_is_erased(self) -> None:
        self.put(self.holder, gallery="others")
        self.put(self.holder, encounter={"encounter_id": "2"})
        self.verify("PRESENTATION_ATTACK", caught())
        for encounter, gallery in ("1", "people"), ("2", "others"):
            self.does("DeleteEncounter", "ENCOUNTER_UNKNOWN", encounter_id="3")
            self.does("DeleteEncounter", encounter_id=encounter)
            self.assertEqual(self.held(), [(gallery, "PRESENTATION_ATTACK")])
        self.verify("EARLIER_FINDING", self.holder, gallery="others")
        self.does("DeleteSubject", gallery="others")
        self.assertEqual(self.held(), [])

    def test_without_the_options_anybody_frees_an_id(self) -> None:
        self.put(self.holder, gallery="apart")
        self.does("MergeSubjects", gallery="apart", target_subject_id="new")
        self.put(self.stranger, gallery="apart")
        self.decide(self.verify("PRESENTATION_ATTACK", caught(), gallery="apart"), "ATTACK")
        self.does("DeleteSubject", gallery="apart")

    def test_a_merge_leaves_the_finding_with_both_ids(self) -> None:
        self.put(self.holder, gallery="others")
        self.decide(self.verify("PRESENTATION_ATTACK", caught()), "ATTACK")
        self.decide(self.does("MergeSubjects", "EARLIER_FINDING", target_subject_id="new").case_id, "SAME", TWO)
        self.verify("EARLIER_FINDING", self.holder, subject_id="new")
        self.verify("EARLIER_FINDING", self.holder, gallery="others")

    def test_one_verdict_gives_a_reserved_id_to_its_next_holder(self) -> None:
        for method, fields in (("MergeSubjects", {"target_subject_id": "merged"}), ("MoveEncounter", {"encounter_id": "1", "target_subject_id": "moved"}),
                               ("UpdateEncounterGalleries", {"encounter_id": "1", "galleries": ["apart"]})):
            with self.subTest(method):
                face = self.unused.pop()
                self.put(self.unused.pop(), subject_id=method, encounter={"encounter_id": "1"})
                self.does(method, subject_id=method, **fields)
                self.does("DeleteSubject", "CASE_RANK", subject_id=method)
                self.does("MergeSubjects", "NO_REFERENCE", subject_id=method, target_subject_id="away")
                self.decide(self.verify("NO_REFERENCE", face, subject_id=method), "ENROL")
                self.enrol("EARLIER_FINDING", face, "import", subject_id=method)
                case = self.enrol("EARLIER_FINDING", face, gallery="others", subject_id=method).case_id
                self.assertEqual(word(self.senior("GetCase", case).found.referral), "FACES_DIFFER")
                self.assertEqual((word(self.decide(case, "ENROL").write), self.held(method)), ("APPLIED", []))
                self.verify("MATCH", face, gallery="others", subject_id=method)

    def test_a_reservation_follows_its_holder(self) -> None:
        self.does("MergeSubjects", target_subject_id="second")
        self.does("MergeSubjects", subject_id="second", target_subject_id="third")
        self.assertEqual((self.held(), self.held("third")), ([("people", "FACES_DIFFER", "third")], []))
        attack = self.verify("PRESENTATION_ATTACK", caught(), subject_id="third")
        self.enrol("EARLIER_FINDING", self.holder, "import", gallery="others")
        self.decide(attack, "SAME")
        self.put(self.holder, gallery="others")
        self.does("DeleteSubject", gallery="others")
        self.enrol("EARLIER_FINDING", self.stranger, "import")
        self.does("MergeSubjects", subject_id="third", target_subject_id="id")
        self.senior("LiftReferral", gallery="people", subject_id="third")
        self.assertEqual((self.held(), self.held("second"), self.held("third")), ([], [("people", "FACES_DIFFER", "id")], []))
        self.does("DeleteSubject")
        self.does("DeleteSubject", "NO_REFERENCE", subject_id="second")

    def test_retention_needs_no_senior(self) -> None:
        self.does("MergeSubjects", target_subject_id="new")
        self.decide(self.verify("PRESENTATION_ATTACK", caught(), subject_id="new"), "ATTACK")
        senior = self.registrar(3)
        wait_for(lambda: word(self.call("UpdateEncounter", "registrar", at=senior, subject_id="new", encounter={
            "encounter_id": "1", "expires_at": {"seconds": int(time.time()) + 1}})) == "DONE", "an expiry that is still ahead")
        wait_for(lambda: not self.held(), "the former id to expire with its holder")
        self.assertEqual((self.encounters(subject_id="new"), len(self.held("new"))), ([], 1))

    def test_a_reservation_ends_with_its_time(self) -> None:
        self.accept_policy(self.policy.replace("reserve_ids: 1h", "reserve_ids: 1s"))
        self.restart()
        self.does("MergeSubjects", target_subject_id="new")
        wait_for(lambda: not self.held(), "the reservation's end")
        self.put(self.stranger)

    def test_a_case_from_before_the_merge_frees_no_reserved_id(self) -> None:
        case = self.enrol("FACES_DIFFER", self.stranger, gallery="others").case_id
        self.decide(self.does("MergeSubjects", "EARLIER_FINDING", target_subject_id="new").case_id, "SAME", TWO)
        self.assertNotEqual(word(self.decide(case, "ENROL").write), "APPLIED")
        self.assertEqual(self.encounters(gallery="others"), [])

    def test_without_new_documents_a_merge_copies_no_finding_of_another_gallery(self) -> None:
        self.put(self.holder, gallery="others")
        self.decide(self.verify("PRESENTATION_ATTACK", caught(), gallery="others"), "ATTACK")
        self.decide(self.does("MergeSubjects", "EARLIER_FINDING", target_subject_id="new").case_id, "SAME", TWO)
        self.verify("MATCH", self.holder, subject_id="new")
        self.verify("EARLIER_FINDING", self.holder, gallery="others")

    def test_a_damaged_referral_counts_as_a_finding(self) -> None:
        self.verify("PRESENTATION_ATTACK", caught())
        self.daemon.stop()
        file = LmdbFile(self.path("store/data.mdb"))
        end, = (value + length for page in file.pages("items", LEAF) for key, value, length, _ in file.nodes(page) if file.data.startswith(b"referral/", key))
        file.write(end - 16, bytes(16))
        self.restart()
        self.does("DeleteSubject", "CASE_RANK")


if __name__ == "__main__":
    unittest.main(verbosity=2)
