#!build/venv/bin/python3 -B
"""biomatch duplicates --open-cases: the pairs of an imported register reach the officers, and what their verdicts do."""
import csv
import io
import json
import os
import unittest

import grpc
import numpy as np
from PIL import Image

import support  # noqa: F401
from casework import FAY, GWEN, Officer
from guarded import send
from harness import BUILD, run
from messages import cases, common, enrolment, matching
from served import PEOPLE, Client, Served, picture, read, retaken, told

SAME, DIFFERENT, UNDECIDED = cases.CASE_FINDING_SAME, cases.CASE_FINDING_DIFFERENT, cases.CASE_FINDING_UNDECIDED
PAIR_STATES = {value: name.removeprefix("PAIR_STATE_") for name, value in vars(matching).items() if name.startswith("PAIR_STATE_")}
LENA = read(PEOPLE + "/lena/01.jpg")
SEARCH = "target_fpir: 0.01, gallery_size: 20, max_candidates: 50, neighbours: off"
POLICY = f"""version: test
deployment: example
galleries:
  people: {{erase_rank: 3, supersede: true}}
  visitors: {{new_documents: true}}
purposes:
  - {{name: office, legal_basis: test, classes: [admin], operations: [admin, audit], galleries: ["*"]}}
  - {{name: import, legal_basis: test, classes: [admin], operations: [enrol], galleries: ["*"], pictures: files, keep_image: true}}
  - {{name: bare, legal_basis: test, classes: [admin], operations: [enrol], galleries: ["*"], pictures: files, keep_image: false}}
  - {{name: sweep, legal_basis: test, classes: [admin], operations: [duplicates], galleries: ["*"], priority: lane, {SEARCH}}}
  - {{name: desk, legal_basis: test, classes: [admin], operations: [cases], galleries: ["*"], officers: stated, pictures_on_file: true}}
  - {{name: blind, legal_basis: test, classes: [admin], operations: [cases], galleries: ["*"], officers: stated}}
  - {{name: registrar, legal_basis: test, classes: [admin], operations: [read, update, delete], galleries: ["*"], pictures: files, officers: stated}}
  - {{name: counter, legal_basis: test, classes: [admin], operations: [enrol], galleries: [people], pictures: files, keep_image: true, {SEARCH},
     duplicate_check: new_subjects, cases: {{open: [duplicate], keep: 30d, min_rank: 2, second_officer: [duplicate], keep_image: true}}}}
  - {{name: brief, legal_basis: test, classes: [admin], operations: [enrol], galleries: [visitors], pictures: files, {SEARCH},
     cases: {{open: [duplicate], second_officer: [], keep: 1h}}}}
  - {{name: gate, legal_basis: test, classes: [admin], operations: [verify], galleries: ["*"], pictures: files, target_fmr: 0.001}}
"""


def noisy(data, seed):
    """Another picture of the same face, which is a little less similar than a copy."""
    pixels, file = np.asarray(Image.open(io.BytesIO(data)).convert("RGB"), float), io.BytesIO()
    Image.fromarray((pixels + np.random.default_rng(seed).normal(0, 12, pixels.shape)).clip(0, 255).astype(np.uint8)).save(file, "JPEG")
    return file.getvalue()


class PairCasesTest(Served):
    policy = POLICY
    gallery = "people"

    def setUp(self):
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/senior"), "biomatch://example/test/admin/2", "--officer=Ho", "--rank=3")
        self.chan, self.wong, self.ho = (Officer(self.office, *who) for who in (("Chan", 2), ("Wong", 2), ("Ho", 3)))

    def call(self, rpc, purpose, subject, **fields):
        return send(self.office, rpc, **{"purpose": purpose, "gallery": self.gallery, "subject_id": subject, **fields})

    def put(self, subject, data, year, purpose="import"):
        """Returns the outcome."""
        taken = {"captured_at": {"seconds": (year - 1970) * 365 * 86400}}
        return self.call("Enrol", purpose, subject, reference=picture(retaken(data)), encounter=taken)

    def biomatch(self, *words, status=0, name="admin"):
        done = run(BUILD + "/biomatch", *words, *self.client_options(self.daemon.port, name, host="localhost"), cwd=self.dir)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def sweep(self, *words, status=0):
        """Returns the state of each pair. The new cases are in self.cases, and the sums in self.said."""
        done = self.biomatch("duplicates", self.gallery, "--purpose=sweep", *words, status=status)
        rows = {row["subject"] + "+" + row["other_subject"]: row for row in csv.DictReader(io.StringIO(done.stdout))}
        self.cases, self.said = {pair: row["case"] for pair, row in rows.items() if row["case"]}, done.stderr
        return {pair: row["state"] for pair, row in rows.items()}

    def queue(self):
        return [case.case_id for case in self.chan.ask("ListCases", queue=True).cases]

    def agree(self, case, finding):
        self.assertEqual(self.chan.settle(case, finding).state, cases.CASE_STATE_OPEN)
        return self.wong.settle(case, finding)

    def review(self, case, finding):
        return self.ho.ask("ReviewCase", case, finding=finding, note="seen again").reviewed

    def passes(self, subject, data):
        return self.call("Verify", "gate", subject, probe=picture(retaken(data))).decision == common.DECISION_MATCH

    def barred(self):
        return sorted(one.subject_id for one in self.ho.ask("ListReferrals", barred=True).referrals)

    def open_pair(self, subject, other):
        return PAIR_STATES[self.call("OpenDuplicateCase", "sweep", subject, other_id=other).state]

    def test_the_best_pairs_come_last_in_the_queue(self):
        for subject, data, year in (("ada", self.ada[0], 2010), ("ada2", self.ada[1], 2020), ("fay", FAY, 2020), ("fay2", FAY, 2010),
                                    ("gwen", GWEN, 2010), ("lena", LENA, 2010)):
            self.put(subject, data, year)
        self.assertEqual(self.sweep("--open-cases=1", "--dry-run", "--resume=progress"), {"ada+ada2": "NEEDS_CASE", "fay+fay2": "WOULD_OPEN"})
        self.assertIn("1 case would be opened\n1 pair left for a later run\n", self.said)
        self.assertEqual((self.queue(), self.open_pair("gwen", "lena"), self.open_pair("gwen", "nobody")), ([], "NOT_ALIKE", "NOT_ALIKE"))

        # The kept search does not know this pair.
        self.put("gwen2", GWEN, 2020)
        self.assertEqual(self.sweep("--open-cases=1", "--resume=progress"), {"ada+ada2": "NEEDS_CASE", "fay+fay2": "OPENED"})
        fay = self.cases["fay+fay2"]
        self.assertEqual(self.sweep("--open-cases", "--resume=progress"), {"ada+ada2": "OPENED", "fay+fay2": "WAITING"})
        ada = self.cases["ada+ada2"]
        self.assertFalse(os.path.exists(self.path("progress")))
        self.assertEqual((self.open_pair("fay", "fay2"), self.open_pair("fay2", "fay")), ("WAITING", "WAITING"))

        applicant = self.put("lena2", LENA, 2020, "counter").case_id
        self.assertEqual(self.queue(), [applicant, fay, ada])
        found = self.chan.ask("GetCase", fay).found
        self.assertEqual((found.subject_id, found.candidates, found.question, found.min_rank, found.needs_second_officer),
                         ("fay", ["fay2"], cases.CASE_QUESTION_PAIR, 2, True))
        self.assertIn('biomatch_cases_time_used_ratio{purpose="sweep"} 0\n', self.daemon.page("/metrics")[1])

        # Neither id is stopped, also after a restart, which converts the cases of older versions.
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon = self.start()
        self.daemon.wait_until_idle()
        self.office = self.chan.client = Client(self, self.daemon.port, "admin")
        self.assertEqual(self.queue(), [applicant, fay, ada])
        for subject, data in ("ada", self.ada[0]), ("ada2", self.ada[1]):
            self.assertTrue(self.passes(subject, data))
            self.assertEqual(self.put(subject, data, 2024, "counter").outcome, enrolment.ENROL_OUTCOME_CREATED)
            self.assertFalse(self.chan.ask("ListReferrals", gallery="people", subject_id=subject).referrals)

        desk = "--purpose=desk", "--officer=Chan", "--rank=2"
        self.biomatch("cases", "claim", ada, *desk)
        self.biomatch("cases", "show", ada, "later.jpg", "--on-file=first.jpg", desk[0])
        self.assertEqual([read(self.path(name))[:-8] for name in ("first.jpg", "later.jpg")], self.ada)
        self.biomatch("cases", "show", ada, "--on-file=other.jpg", "--subject=gwen", desk[0], status=4)
        unseen = Officer(self.office, "Chan", 2, "blind").ask("GetCase", ada)
        self.assertFalse(unseen.HasField("image") or unseen.found.has_image)

        self.call("DeleteSubject", "registrar", "fay2")
        self.assertEqual(self.queue(), [applicant, ada])

    def test_verdicts(self):
        for subject, data, year in ("ada", self.ada[0], 2010), ("ada2", self.ada[1], 2020), ("fay", FAY, 2010), ("fay2", FAY, 2020):
            self.put(subject, data, year)
        self.sweep("--open-cases")
        ada, fay = self.cases["ada+ada2"], self.cases["fay+fay2"]
        self.assertEqual([(one.finding, one.needs_agreement) for one in self.chan.ask("ClaimCase", fay).outlooks if one.bars], [(SAME, True)])
        self.agree(ada, DIFFERENT)
        self.agree(fay, SAME)
        self.assertEqual((self.sweep("--open-cases"), self.barred()), ({}, ["fay2"]))
        self.assertEqual((self.open_pair("ada", "ada2"), self.open_pair("fay", "fay2")), ("DECIDED", "DECIDED"))
        self.assertEqual(self.call("Verify", "gate", "ada", probe=picture(self.ada[1])).reason, common.REASON_OTHER_FITS_BETTER)
        self.assertEqual((self.passes("fay", FAY), self.passes("fay2", FAY)), (True, False))
        self.assertEqual(self.put("fay2", FAY, 2024).outcome, enrolment.ENROL_OUTCOME_DUPLICATE)

        self.review(fay, UNDECIDED)
        self.assertEqual((self.barred(), self.passes("fay2", FAY), self.sweep("--open-cases")), ([], True, {"fay+fay2": "DECIDED"}))
        Officer(self.office, "Yip", 4).ask("ReviewCase", fay, finding=SAME, note="the register agrees")
        self.assertEqual((self.barred(), self.passes("fay2", FAY)), (["fay2"], False))

        # The newer picture is set aside, so it must not replace the one in use.
        self.call("MergeSubjects", "registrar", "fay2", target_subject_id="fay")
        self.assertTrue(self.passes("fay", FAY))

        # The later id turns out to be the right one.
        self.review(ada, SAME)
        self.biomatch("subject", "merge", "people", "ada", "ada2", "--purpose=registrar", name="senior")
        self.assertEqual((self.barred(), self.passes("ada2", self.ada[1])), (["fay2"], True))

    def test_three_ids(self):
        for subject, year in ("a", 2000), ("b", 2010), ("c", 2020):
            self.put(subject, FAY, year)
        self.assertEqual(set(self.sweep("--open-cases").values()), {"OPENED"})
        opened = self.cases
        for pair in "a+b", "b+c", "a+c":
            self.agree(opened[pair], SAME)
        self.assertEqual((self.barred(), [self.passes(one, FAY) for one in "abc"]), (["b", "c", "c"], [True, False, False]))
        self.review(opened["b+c"], UNDECIDED)
        self.assertFalse(self.passes("c", FAY))
        self.review(opened["a+c"], UNDECIDED)
        self.assertTrue(self.passes("c", FAY))
        self.ho.ask("LiftReferral", gallery="people", subject_id="b")
        self.assertTrue(self.passes("b", FAY))

        # A merge closes one case, and turns the other two against each other. The person keeps an id.
        for subject, year in ("x", 2000), ("y", 2010), ("z", 2020):
            self.put(subject, GWEN, year)
        self.sweep("--open-cases")
        self.call("MergeSubjects", "registrar", "x", target_subject_id="z")
        self.assertEqual([case.case_id for case in self.chan.ask("ListCases", state="CASE_STATE_CLOSED").cases], [self.cases["x+z"]])
        self.assertCountEqual(self.queue(), [self.cases["x+y"], self.cases["y+z"]])
        self.refused(grpc.StatusCode.FAILED_PRECONDITION, "CASE_DECIDED", "", self.chan.ask, "ClaimCase", self.cases["x+z"])
        for pair in "x+y", "y+z":
            self.agree(self.cases[pair], SAME)
        self.assertEqual([self.passes(one, GWEN) for one in "yz"], [False, True])

    def test_the_best_of_more_pairs_than_one_call_ranks(self):
        for subject, data in ("first", GWEN), ("first2", GWEN), *((f"fay{n}", noisy(FAY, n)) for n in range(46)), ("last", LENA), ("last2", LENA):
            self.put(subject, data, 2010)
        states = self.sweep("--open-cases=2")
        self.assertEqual((len(states), set(self.cases)), (46 * 45 // 2 + 2, {"first+first2", "last+last2"}))

    def test_refusals(self):
        for name in "visitors", "others":
            self.call("CreateGallery", "office", "", name=name)
        for words in ("--dry-run",), ("--open-cases=501",), ("--open-cases=0",), ("--open-cases", "--first=1.5"):
            self.sweep(*words, status=2)
        for pairs in [{"subject_id": "ada"}], [{"subject_id": "ada", "duplicate": {"subject_id": "ada"}}], [{}] * 1001:
            self.refused(grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", "pairs", self.call, "RankDuplicates", "sweep", "", pairs=pairs)
        with self.assertRaises(grpc.RpcError) as caught:
            self.call("OpenDuplicateCase", "desk", "ada", other_id="fay")
        self.assertEqual(told(caught.exception)[0], "PURPOSE_DENIED")
        self.gallery = "others"
        self.assertEqual(self.sweep("--open-cases", status=4), {})
        self.assertIn("no purpose opens cases for duplicates in this gallery", self.said)

        self.gallery = "visitors"
        self.put("fay", FAY, 2010)
        self.put("fay2", FAY, 2020, "bare")
        self.assertEqual((self.sweep("--open-cases", status=3), self.queue()), ({"fay+fay2": "NO_PICTURE"}, []))
        self.assertIn("keep_image", self.said)

        # With a further picture the two are in two pairs, and get one case. One officer is enough in this gallery.
        self.put("fay2", FAY, 2021)
        lines = self.biomatch("duplicates", "visitors", "--purpose=sweep", "--open-cases", "--json").stdout.splitlines()
        (case,) = self.queue()
        self.assertEqual([(row["state"], row["case_id"]) for row in map(json.loads, lines)], [("OPENED", case)] * len(lines))
        self.chan.settle(case, cases.CASE_FINDING_NEW_DOCUMENT)
        self.assertEqual((self.call("GetSubject", "registrar", "fay").linked_ids, self.sweep("--open-cases")), (["fay2"], {}))


if __name__ == "__main__":
    unittest.main(verbosity=2)
