#!build/venv/bin/python3 -B
"""A verdict does what the officer was told: a review takes a wrong face out of use, and only a senior passes a bar."""
import time
import unittest

import grpc

import support  # noqa: F401
from casework import DIFFERENT, FAY, GWEN, SAME, UNDECIDED, Officer
from guarded import send
from harness import BUILD, run
from messages import cases, common, enrolment
from refusals import word
from served import Served, picture, retaken

PURPOSE = '  - {name: %s, legal_basis: test, classes: [admin], galleries: ["*"], %s}\n'
FILES = "pictures: files, keep_image: true, "
SEARCH = "target_fpir: 0.01, "
POLICY = """version: test
deployment: example
galleries:
  people: {supersede: true, standing: cards, retention: 400d}
  others: {standing: cards}
purposes:
""" + "".join(PURPOSE % one for one in {
    "office": "operations: [admin, audit]",
    "desk": "operations: [cases], officers: stated, pictures_on_file: true",
    "import": FILES + SEARCH + "operations: [enrol, duplicates]",
    "counter": FILES + SEARCH + "operations: [enrol, verify], target_fmr: 0.001, cases: {open: [refer, duplicate, faces_differ], keep: 30d}",
    "registrar": FILES + "operations: [read, image, update, delete], cases: {open: [faces_differ], keep: 30d}",
    "gate": "operations: [verify], pictures: files, target_fmr: 0.001",
    "kiosk": "operations: [verify], pictures: files, target_fmr: 0.001, cases: {open: [refer], keep: 1h, keep_image: true}",
    "booth": "operations: [enrol], pictures: attended, keep_image: true, poor_pictures: compare",
}.items())
DAY = 86400


class Corrections(Served):
    workers = 1
    policy = POLICY

    def setUp(self):
        super().setUp()
        send(self.office, "CreateGallery", purpose="office", name="others")
        self.chan, self.wong, self.ho, self.yip = (Officer(self.office, *who) for who in (("Chan", 1), ("Wong", 1), ("Ho", 2), ("Yip", 3)))

    def call(self, rpc, purpose, subject, gallery="people", **fields):
        return send(self.office, rpc, purpose=purpose, gallery=gallery, subject_id=subject, **fields)

    def enrol(self, subject, data, purpose="counter", gallery="people", **fields):
        return self.call("Enrol", purpose, subject, gallery, reference=picture(retaken(data)), **fields)

    def gate(self, subject, data, gallery="people"):
        return word(self.call("Verify", "gate", subject, gallery, probe=picture(data)))

    def review(self, case, finding, officer=None, **more):
        return (officer or self.ho).ask("ReviewCase", case, finding=finding, note="seen again", **more)

    def pictures(self, subject):
        """Returns whether each is in use, and for how many days it is kept."""
        return [(one.status != enrolment.ENCOUNTER_STATUS_INACTIVE, round((one.expires_at.seconds - time.time()) / DAY))
                for one in self.call("GetSubject", "registrar", subject).encounters]

    def refused_case(self, rpc, subject, **fields):
        with self.assertRaises(grpc.RpcError) as raised:
            self.call(rpc, "registrar", subject, **fields)
        return raised.exception.details().split()[-1]

    def by_enrolment(self, subject):
        return self.enrol(subject, GWEN).case_id

    def by_replacement(self, subject):
        return self.call("UpdateEncounter", "registrar", subject, encounter={"encounter_id": "own"}, reference=picture(GWEN)).case_id

    def by_verification(self, subject):
        return self.call("Verify", "counter", subject, probe=picture(GWEN)).attempt_case_id

    def by_move(self, subject):
        self.enrol("lender", GWEN, encounter={"encounter_id": "lent"})
        return self.refused_case("MoveEncounter", "lender", encounter_id="lent", target_subject_id=subject)

    def by_merge(self, subject):
        self.enrol("giver", GWEN)
        return self.refused_case("MergeSubjects", "giver", target_subject_id=subject)

    def test_a_review_takes_the_stranger_out_of_use(self):
        for way in self.by_enrolment, self.by_replacement, self.by_verification, self.by_move, self.by_merge:
            with self.subTest(way.__name__):
                subject = way.__name__
                self.enrol(subject, FAY, encounter={"encounter_id": "own"})
                case = way(subject)
                self.chan.settle(case, SAME)
                for gallery in "people", "people", "others":
                    self.assertEqual(word(self.enrol(subject, GWEN, gallery=gallery)), "CREATED")
                self.assertEqual((self.gate(subject, GWEN), sorted(self.pictures(subject))), ("MATCH", [(False, 30), (True, 400)]))
                outlook, = (one for one in self.ho.ask("ClaimCase", case, review=True).outlooks if one.finding == DIFFERENT)
                self.assertEqual((outlook.sets_aside, outlook.puts_back, outlook.refer_seconds), (True, True, 0))
                self.assertEqual(len(self.review(case, DIFFERENT).encounters_since), 1)
                self.assertEqual([self.gate(subject, FAY), self.gate(subject, GWEN), self.gate(subject, GWEN, "others")],
                                 ["MATCH", "NO_MATCH", "NO_REFERENCE"])
                self.assertEqual(sorted(self.pictures(subject)), [(False, 400), (True, 400)])
                own, = (one for one in self.call("GetSubject", "registrar", subject).encounters if one.status != enrolment.ENCOUNTER_STATUS_INACTIVE)
                self.assertEqual(self.call("GetImage", "registrar", subject, encounter_id=own.encounter_id).data[:len(FAY)], FAY)
                self.assertEqual([word(self.enrol(subject, GWEN, "import", gallery)) == "CREATED" for gallery in ("people", "others")], [False, False])
                self.review(case, SAME, self.yip)
                self.assertEqual(self.gate(subject, GWEN), "MATCH")

    def test_a_former_picture_can_be_erased(self):
        self.enrol("fay", FAY, encounter={"encounter_id": "own"})
        self.chan.settle(case := self.by_enrolment("fay"), SAME)
        self.call("DeleteEncounter", "registrar", "fay", encounter_id="own")
        self.review(case, UNDECIDED)
        self.assertEqual((self.pictures("fay"), self.enrol("fay", GWEN).reason), ([(False, 400)], common.REASON_EARLIER_FINDING))

    def test_a_duplicate_takes_two_officers_and_its_bar_a_senior(self):
        self.enrol("first", FAY)
        waiting = self.enrol("second", FAY, refuse_duplicates=True)
        self.assertEqual((waiting.case_decided, self.chan.settle(waiting.case_id, DIFFERENT).state), (False, cases.CASE_STATE_OPEN))
        self.wong.settle(waiting.case_id, DIFFERENT)
        self.assertTrue(self.review(waiting.case_id, SAME).reviewed.bars_subject)
        self.assertEqual((self.gate("second", FAY), self.enrol("second", FAY).case_decided), ("NO_REFERENCE", True))
        case = self.call("Verify", "kiosk", "second", probe=picture(FAY)).case_id
        self.assertEqual((self.chan.next(), self.ho.next(), self.chan.get(case).min_rank), ("", "", 3))
        self.refused(grpc.StatusCode.FAILED_PRECONDITION, "CASE_RANK", "", self.chan.ask, "ClaimCase", case)
        self.assertEqual(self.yip.next(), case)

    def pair(self, data, *ids, purpose="import", **fields):
        for subject in ids:
            self.assertEqual(word(self.enrol(subject, data, purpose, **fields)), "CREATED")
        return self.call("OpenDuplicateCase", "import", ids[0], other_id=ids[1]).case_id

    def test_the_officers_name_the_id_to_bar(self):
        case = self.pair(FAY, "a", "b")
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "FIELD_MISSING", "barred_id", self.chan.settle, case, SAME)
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", "barred_id", self.chan.settle, case, SAME, barred_id="c")
        self.assertFalse(self.chan.settle(case, SAME, barred_id="a").opinions[0].bars_candidate)
        self.assertEqual(self.wong.settle(case, SAME, barred_id="b").min_rank, 2)
        desk = "--purpose=desk", "--officer=Ho", "--rank=2", *self.client_options(self.daemon.port, "admin")
        run(BUILD + "/biomatch", "cases", "claim", case, *desk)
        self.assertRegex(run(BUILD + "/biomatch", "cases", "decide", case, "same", "--bar=a", *desk).stdout, "(?s)bar +a\n.*bar +b\n.*bar +a\n.*barred +a\n")
        self.assertEqual([self.gate(one, FAY) for one in "ab"], ["NO_REFERENCE", "MATCH"])
        self.assertEqual(self.review(case, SAME, self.yip, barred_id="b").reviewed.subject_id, "b")
        self.assertEqual([self.gate(one, FAY) for one in "ab"], ["MATCH", "NO_REFERENCE"])
        self.assertEqual([one.subject_id for one in self.ho.ask("ListReferrals", barred=True).referrals], ["b"])

    def test_known_dates_name_it(self):
        case = self.pair(FAY, "x", "y", encounter={"captured_at": {"seconds": int(time.time()) - DAY}})
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "FIELD_MISSING", "barred_id", self.chan.settle, case, SAME)
        self.enrol("z", self.ada[0], "booth")
        self.enrol("a", self.ada[1], "booth")
        case = self.call("OpenDuplicateCase", "import", "a", other_id="z").case_id
        self.assertEqual([officer.settle(case, SAME).bars_subject for officer in (self.chan, self.wong)], [False, True])
        self.assertEqual(self.gate("a", self.ada[1]), "NO_REFERENCE")


if __name__ == "__main__":
    unittest.main(verbosity=2)
