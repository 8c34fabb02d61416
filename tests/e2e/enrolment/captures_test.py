#!build/venv/bin/python3 -B
# Build: release
"""What a subject gets: the newest capture wins, another person's face is noticed, and an id has one form."""
import concurrent.futures
import csv
import itertools
import json
import os
import shutil
import signal
import time
import unittest
import uuid

import grpc

import support  # noqa: F401
from facefirst import MATCH, Lanes
from harness import BUILD, run, wait_for
from messages import admin, cases, common, enrolment, lanes, matching
from served import ADMIN, ENROLMENT, MATCHING, POLICY, Client, picture

PURPOSE = """  - {name: %s, legal_basis: test, classes: [admin], galleries: ["*"], priority: bulk, %s,
     operations: [enrol, update, read, delete, list, hold, cases, expect], pictures: files, officers: stated}
"""
CREATED, REFER = enrolment.ENROL_OUTCOME_CREATED, enrolment.ENROL_OUTCOME_REFER
DIFFER, NEWER = common.REASON_FACES_DIFFER, common.REASON_NEWER_CAPTURE
PRECONDITION, INVALID = grpc.StatusCode.FAILED_PRECONDITION, grpc.StatusCode.INVALID_ARGUMENT
SERVICES = {enrolment: ENROLMENT, admin: ADMIN, cases: "/biomatch.v1.CaseService/", lanes: "/biomatch.v1.LaneService/"}
RULE = ("--pattern=[A-Z]{1,2}[0-9]{6}[0-9A]", "--case=upper", "--ignore=() ", "--purpose=office")
SPELLINGS = ("A123456(3)", "A1234563", "a123456(3)", "a123456 (3)", "Ａ123456（3）")
DAY = 86400


class Captures(Lanes):
    policy = (POLICY + PURPOSE % ("plain", "faces_differ: store") + PURPOSE % ("newest", "supersede: true, retention: 100d")
              + PURPOSE % ("strict", "cases: {open: [faces_differ], keep: 1h}") + PURPOSE % ("caseless", "faces_differ: refer")
              + PURPOSE % ("arrivals", "supersede: true, cases: {open: [faces_differ], keep: 1h}"))

    def setUp(self):
        super().setUp()
        self.young, self.old, self.bea = (common.Probe(template=self.lane.extract(data)) for data in (*self.ada, self.strangers[0]))
        self.today = int(time.time())

    def rpc(self, method, purpose="plain", **fields):
        module = next(module for module in SERVICES if hasattr(module, method + "Request"))
        kind = getattr(module, method + "Request")
        usual = {"purpose": purpose, "request_id": str(uuid.uuid4()), "gallery": "people"}
        request = kind(**{**{name: value for name, value in usual.items() if name in kind.DESCRIPTOR.fields_by_name}, **fields})
        return self.office.call(SERVICES[module] + method, request, getattr(module, method + "Response"))

    def put(self, subject, face, name, purpose="plain", age=0, kind="card", method="Enrol", **fields):
        facts = enrolment.Encounter(encounter_id=name, encounter_type=kind, captured_at={"seconds": self.today - age * DAY})
        return self.rpc(method, purpose, subject_id=subject, reference=face, encounter=facts, **fields)

    def left(self, subject, **fields):
        return sorted(one.encounter_id for one in self.rpc("GetSubject", subject_id=subject, **fields).encounters)

    def import_list(self, purpose, status, *rows, more=()):
        """Each row is a file's name, its picture, the subject and the day."""
        os.makedirs(self.path("photos"), exist_ok=True)
        for name, data, *_ in rows:
            if not os.path.exists(self.path("photos/" + name)):
                with open(self.path("photos/" + name), "wb") as file:
                    file.write(data)
        self.write("list.csv", "file,subject,captured\n" + "".join("%s,%s,%s\n" % (row[0], *row[2:]) for row in rows))
        self.biomatch("enrol", "people", "photos", "--list=list.csv", "--jobs=1", "--purpose=" + purpose, "--report=list.report.csv", *more, status=status)
        with open(self.path("list.report.csv"), encoding="utf-8-sig") as file:
            return [(row["outcome"], row["reason"]) for row in csv.DictReader(file)]


class NewestTest(Captures):
    workers = 1

    def test_any_order_leaves_the_same(self):
        captures = [(self.old, "a", 1), (self.young, "b", 1), (self.young, "c", 1), (self.old, "d", 2)]
        winners = set()
        for n, order in enumerate(itertools.permutations(captures)):
            for face, name, age in order:
                self.put("s%d" % n, face, name, "newest", age)
            [stored] = self.rpc("GetSubject", subject_id="s%d" % n).encounters
            winners.add((stored.encounter_id, stored.expires_at.seconds))
        [(winner, expires)] = winners
        self.assertIn(winner, "ac")
        self.assertEqual(expires, self.today + 99 * DAY)
        for face, name, age in captures:
            if name != winner:
                late = self.put("s0", face, name, "newest", age)
                self.assertEqual((late.outcome, late.reason, late.encounter_id), (REFER, NEWER, ""))
                self.assertEqual(late.next.step, common.STEP_GO_ON)
        self.assertEqual(self.put("s0", self.old, "visa", "newest", 5, "visa").outcome, CREATED)

    def test_update_move_merge_and_hold(self):
        self.put("ada", self.young, "new", age=1)
        self.put("ada", self.young, "older", age=5)
        for name, age in (("new", 2), ("older", 2)):
            self.assertEqual(self.put("ada", self.old, name, "newest", age, method="UpdateEncounter").reason, NEWER)
        self.assertEqual(self.put("ada", self.old, "older", "newest", 0, method="UpdateEncounter").superseded, 1)
        self.put("other", self.young, "late", age=3)
        self.put("other", self.young, "visa", age=3, kind="visa")
        self.refused(PRECONDITION, "NEWER_CAPTURE", "", self.rpc, "MoveEncounter", "newest", subject_id="other",
                     encounter_id="late", target_subject_id="ada")
        self.assertEqual(self.rpc("MoveEncounter", "newest", subject_id="ada", encounter_id="older", target_subject_id="other").superseded, 1)
        self.put("ada", self.young, "late", age=3)
        self.assertEqual(self.rpc("MergeSubjects", "newest", subject_id="ada", target_subject_id="other").superseded, 1)
        self.assertEqual(self.left("other"), ["older", "visa"])
        self.rpc("PlaceLegalHold", subject_id="other", matter="court")
        self.assertEqual(self.put("other", self.young, "held", "newest", 9).outcome, CREATED)
        self.assertEqual(self.left("other"), ["held", "older", "visa"])

    def test_a_full_subject_loses_nothing_to_a_late_capture(self):
        for n in range(64):
            self.put("ada", self.young, "e%d" % n, age=1)
        self.assertEqual(self.put("ada", self.old, "late", "newest", 2).reason, NEWER)
        self.assertEqual(len(self.left("ada")), 64)
        self.assertEqual(self.put("ada", self.old, "new", "newest").superseded, 64)

    def test_an_import_settles(self):
        def day(age):
            return time.strftime("%Y-%m-%d", time.gmtime(self.today - age * DAY))
        rows = [("1.jpg", self.ada[0], "dated", day(2)), ("2.jpg", self.ada[1], "dated", day(9)),
                ("3.jpg", self.ada[0], "undated", ""), ("4.jpg", self.ada[1], "undated", "")]
        self.assertEqual(self.import_list("newest", 3, *rows[2:], more=["--dry-run"]), [("READY", ""), ("OUTDATED", "UNDATED")])
        shutil.rmtree(self.path("photos"))
        self.assertEqual([outcome for outcome, _ in self.import_list("newest", 3, *rows)], ["CREATED", "OUTDATED"] * 2)
        first = self.left("dated"), self.left("undated")
        again = self.import_list("newest", 3, *rows)
        self.assertEqual(sorted(outcome for outcome, _ in again), ["EXISTS", "EXISTS", "OUTDATED", "OUTDATED"])
        self.assertEqual((self.left("dated"), self.left("undated")), first)

    def test_an_undated_file_replaces_no_picture(self):
        self.put("ada", self.young, "arrival", "newest", 9, "")
        rows = [("1.jpg", self.ada[1], "ada", ""), ("2.jpg", self.strangers[0], "bea", "")]
        for is_held in False, True:
            for more in ["--dry-run"], []:
                self.assertEqual(self.import_list("newest", 3, rows[0], more=more), [("OUTDATED", "UNDATED")])
            self.assertEqual(self.left("ada"), ["arrival"])
            self.rpc("ReleaseLegalHold" if is_held else "PlaceLegalHold", subject_id="ada", matter="court")
        self.assertRegex(self.biomatch("enrol", "people", "photos", "--list=list.csv", "--purpose=newest", status=3), "1.jpg: not stored.*--captured")
        self.assertEqual(self.import_list("newest", 0, *rows, more=["--captured=-1d"]), [("CREATED", "")] * 2)
        self.assertNotIn("arrival", self.left("ada"))


class FurtherFaceTest(Captures):
    def decide(self, case_id, finding):
        self.rpc("ClaimCase", case_id=case_id, officer="Chan")
        return self.rpc("DecideCase", case_id=case_id, officer="Chan", finding=finding)

    def test_no_verdict_lets_an_undated_picture_replace_another(self):
        def in_bulk(face, kind):
            request = enrolment.BulkEnrolRequest(purpose="arrivals", gallery="people", subject_id="ada", reference=face,
                                                 encounter={"encounter_id": "undated " + kind, "encounter_type": kind})
            [answer] = self.office.channel.stream_stream(ENROLMENT + "BulkEnrol")(iter([request.SerializeToString()]))
            return enrolment.BulkEnrolResponse.FromString(answer).response
        self.put("ada", self.young, "arrival", "arrivals", 9)
        self.assertEqual(in_bulk(self.old, "card").reason, NEWER)
        self.assertEqual(in_bulk(self.old, "visa").outcome, CREATED)
        write = self.decide(in_bulk(self.bea, "card").case_id, cases.CASE_FINDING_SAME).decided.write
        self.assertEqual((write.cause, self.left("ada")), ("NEWER_CAPTURE", ["arrival", "undated visa"]))
        # A counter's picture without a time is one of this moment.
        self.assertEqual(self.rpc("Enrol", "arrivals", subject_id="ada", reference=self.old, encounter={"encounter_type": "card"}).superseded, 1)

    def writes(self, purpose):
        """Each way in which a subject with Ada's face gets Bea's."""
        self.rpc("CreateGallery", "office", name="others")
        for subject in ("enrol", "update", "move", "merge", "status", "facts", "copy"):
            self.put(subject, self.young, "own")
        for subject in ("status", "facts"):
            self.rpc("Enrol", subject_id=subject, reference=self.bea, encounter={"encounter_id": "bea", "status": "ENCOUNTER_STATUS_INACTIVE"})
        self.put("bea1", self.bea, "bea")
        self.put("bea2", self.bea, "bea")
        self.put("bea2", self.old, "ada")
        self.put("copy", self.bea, "bea", gallery="others")
        active = "ENCOUNTER_STATUS_ACTIVE"
        return [
            lambda: self.put("enrol", self.bea, "bea", purpose),
            lambda: self.put("update", self.bea, "own", purpose, method="UpdateEncounter"),
            lambda: self.rpc("UpdateEncounter", purpose, subject_id="facts", encounter={"encounter_id": "bea", "status": active}),
            lambda: self.rpc("MoveEncounter", purpose, subject_id="bea1", encounter_id="bea", target_subject_id="move"),
            lambda: self.rpc("MergeSubjects", purpose, subject_id="bea2", target_subject_id="merge"),
            lambda: self.rpc("UpdateEncounterStatus", purpose, subject_id="status", encounter_id="bea", status=active),
            lambda: self.rpc("UpdateEncounterGalleries", purpose, gallery="others", subject_id="copy", encounter_id="bea",
                             galleries=["others", "people"])]

    def found(self, **fields):
        return {one.subject_id: list(one.differing_encounter_ids) for one in self.rpc("CheckSubjects", **fields).subjects}

    def test_an_import_may_store_it_and_says_so(self):
        self.assertEqual([write().faces_differ for write in self.writes("plain")], [True] * 7)
        self.put("honest", self.young, "1")
        self.assertFalse(self.put("honest", self.old, "2").faces_differ)
        mixed = dict.fromkeys(("enrol", "facts", "move", "merge", "status", "copy"), ["bea"])
        self.assertEqual(self.found(), mixed)
        paged, token = [], ""
        while token or not paged:
            paged.append(self.rpc("CheckSubjects", page_size=3, page_token=token))
            token = paged[-1].next_page_token
        self.assertEqual([page.checked for page in paged], [3, 3, 2])
        self.assertCountEqual([one.subject_id for page in paged for one in page.subjects], mixed)
        self.assertIn("\nmove,FACES_DIFFER,bea,", self.biomatch("gallery", "check", "people", "--purpose=plain", status=3))
        self.assertEqual([self.rpc("GetSubject", subject_id=name).faces_differ for name in ("move", "honest")], [True, False])
        self.assertEqual(self.entries("/MergeSubjects")[0].reasons, ["FACES_DIFFER"])

    def test_it_is_referred_until_an_officer_accepts_it(self):
        writes = self.writes("strict")
        before = self.rpc("ListSubjects").subjects
        for _ in range(2):
            answers = [write() for write in writes[:3]]
            self.assertEqual([answer.reason for answer in answers], [DIFFER] * 3)
            for write in writes[3:]:
                self.refused(PRECONDITION, "FACES_DIFFER", "", write)
        self.assertEqual(self.rpc("ListSubjects").subjects, before)
        self.assertEqual(self.found(), {"bea2": ["ada"]})
        opened = {case.subject_id: case for case in self.rpc("ListCases").cases}
        self.assertEqual(len(self.rpc("ListCases").cases), 7)
        self.assertEqual((opened["enrol"].case_id, opened["merge"].candidates, opened["copy"].gallery), (answers[0].case_id, ["bea2"], "people"))
        self.assertIn(opened["merge"].case_id, self.biomatch("subject", "merge", "people", "bea2", "merge", "--purpose=strict", status=3))
        for case in opened.values():
            self.decide(case.case_id, cases.CASE_FINDING_SAME)
        self.assertEqual(self.put("enrol", picture(self.strangers[1]), "another", "strict").reason, DIFFER)
        self.assertEqual([getattr(write(), "reason", 0) for write in writes], [0] * 7)
        self.assertEqual(self.left("merge"), ["ada", "bea", "own"])

    def test_the_command_line_follows_the_case(self):
        def enrol(status):
            return json.loads(self.biomatch("enrol", "people", "ada", "bea.jpg", "--purpose=strict", "--json", status=status))
        with open(self.path("bea.jpg"), "wb") as file:
            file.write(self.strangers[0])
        self.put("ada", self.young, "own")
        self.decide(enrol(3)["case_id"], cases.CASE_FINDING_UNDECIDED)
        self.decide(enrol(3)["case_id"], cases.CASE_FINDING_SAME)
        enrol(0)
        self.assertEqual(len(self.left("ada")), 2)
        self.put("denied", self.young, "own")
        case = self.put("denied", self.bea, "bea", "strict").case_id
        self.decide(case, cases.CASE_FINDING_DIFFERENT)
        self.assertEqual(self.put("denied", self.bea, "bea", "strict").case_id, case)

    def test_of_two_at_once_one_is_stored_also_during_a_rotation(self):
        for n in range(20):
            self.put("before%d" % n, self.young, "own")
        taken = self.daemon.events("keys_taken")
        self.assertEqual(run(BUILD + "/biomatch", "key", "add", self.path("store.key")).returncode, 0)
        self.daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: self.daemon.events("keys_taken") > taken, "the new key")
        self.rpc("RotateGallery", "office", name="people")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for n in range(20):
                sent = [pool.submit(self.put, subject % n, face, name, "caseless")
                        for subject in ("new%d", "before%d") for face, name in ((self.old, "ada"), (self.bea, "bea"))]
                outcomes = [one.result().outcome for one in sent]
                self.assertEqual(sorted(outcomes[:2]) + outcomes[2:], [CREATED, REFER] * 2)
        self.assertEqual(self.found(), {})

    def test_an_import_does_not_end_well(self):
        rows = [("ada.jpg", self.ada[0], "K9", ""), ("bea.jpg", self.strangers[0], "K9", "")]
        self.assertEqual(self.import_list("caseless", 3, *rows), [("CREATED", ""), ("REFER", "FACES_DIFFER")])
        self.assertEqual(self.import_list("plain", 3, *rows), [("EXISTS", ""), ("CREATED", "FACES_DIFFER")])
        self.assertEqual(self.import_list("plain", 3, *rows), [("EXISTS", "FACES_DIFFER")] * 2)
        # Not even an import that stores other faces gets round a case that waits.
        rows = [(name, data, "K8", day) for name, data, _, day in rows]
        self.assertEqual(self.import_list("strict", 3, *rows), [("CREATED", "PICTURE_SHARED"), ("REFER", "FACES_DIFFER")])
        self.assertEqual(self.import_list("plain", 3, *rows), [("EXISTS", ""), ("REFER", "FACES_DIFFER")])


class IdsTest(Captures):
    workers = 1

    def audited(self, subject):
        return len(self.rpc("QueryAudit", "office", subject_id=subject, operations=["Enrol"]).entries)

    def test_one_person_in_every_call(self):
        self.biomatch("gallery", "ids", "people", *RULE)
        for n, spelling in enumerate(SPELLINGS):
            self.put(spelling, self.young, str(n))
        self.assertEqual([one.subject_id for one in self.rpc("ListSubjects").subjects], ["A1234563"])
        for spelling in SPELLINGS:
            self.assertEqual(self.lane.verify(spelling, self.old).decision, MATCH)
            self.assertEqual(self.lane.identify(self.old, filter={"subject_ids": [spelling]}).candidates[0].subject_id, "A1234563")
            self.assertEqual(self.audited(spelling), len(SPELLINGS))
        listed = self.rpc("Expect", name="flight", subject_ids=SPELLINGS, until={"seconds": self.today + DAY})
        self.assertEqual((listed.list.subjects, listed.not_enrolled), (1, []))
        self.refused(INVALID, "INVALID_ARGUMENT", "target_subject_id", self.rpc, "MergeSubjects", subject_id=SPELLINGS[0], target_subject_id=SPELLINGS[2])
        self.refused(INVALID, "INVALID_ARGUMENT", "other_id", self.rpc, "SetLookAlikes", subject_id=SPELLINGS[0], other_id=SPELLINGS[2], officer="Chan")
        self.refused(INVALID, "ID_PATTERN", "subject_id", self.put, "nan", self.young, "1")
        self.refused(INVALID, "ID_PATTERN", "subject_id", self.lane.verify, "nan", self.young)
        self.refused(INVALID, "ID_PATTERN", "target_subject_id", self.rpc, "MergeSubjects", subject_id="A1234563", target_subject_id="0")
        self.refused(INVALID, "ID_PATTERN", "subject_ids", self.rpc, "Expect", name="flight", subject_ids=["A1234563", "nan"])
        self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "", self.put, "nan", self.young, "1", "office")
        self.assertEqual(self.import_list("plain", 4, ("1.jpg", self.ada[0], "1234567", "")), [("REFUSED", "ID_PATTERN")])
        self.assertEqual(self.rpc("DeleteSubject", subject_id=SPELLINGS[3]).encounters_deleted, len(SPELLINGS))

    def test_galleries_with_different_rules(self):
        self.biomatch("gallery", "create", "others", *RULE)
        self.put("a1234563", self.young, "1")
        self.refused(INVALID, "ID_PATTERN", "galleries", self.rpc, "UpdateEncounterGalleries", subject_id="a1234563",
                     encounter_id="1", galleries=["people", "others"])
        request = matching.IdentifyRequest(purpose="gate", galleries=["people", "others"], probe=self.old, filter={"subject_ids": ["a1234563"]})
        self.refused(INVALID, "INVALID_ARGUMENT", "filter.subject_ids", self.lane.call, MATCHING + "Identify", request, matching.IdentifyResponse)
        self.assertIn("close its brackets", self.biomatch("gallery", "create", "third", "--pattern=[0-9", "--purpose=office", status=4))

    def test_enrolled_subjects_keep_their_ids_until_renamed(self):
        self.put("a123456(3)", self.young, "1")
        self.put("nan", self.bea, "1")
        self.biomatch("gallery", "ids", "people", *RULE)
        self.assertEqual([self.lane.verify(*claim).decision for claim in (("a123456(3)", self.old), ("nan", self.bea))], [MATCH] * 2)
        found = self.biomatch("gallery", "check", "people", "--purpose=plain", status=3)
        self.assertIn("\na123456(3),ID_PATTERN,,A1234563\n", found)
        self.assertIn("\nnan,ID_PATTERN,,\n", found)
        self.biomatch("subject", "merge", "people", "a123456(3)", "A1234563", "--purpose=strict")
        self.rpc("DeleteSubject", subject_id="nan")
        self.biomatch("gallery", "check", "people", "--purpose=plain")
        self.assertEqual((self.left("a123456(3)"), self.audited("a123456(3)"), self.audited("nan")), (["1"], 1, 1))
        self.biomatch("gallery", "ids", "people", "--pattern=", "--purpose=office")
        self.assertEqual(self.put("nan", self.bea, "1").outcome, CREATED)

    def test_an_older_subject_has_every_spelling(self):
        self.put(SPELLINGS[0], self.young, "1")
        self.biomatch("gallery", "ids", "people", *RULE)
        for spelling in SPELLINGS:
            self.assertEqual(self.lane.verify(spelling, self.old).decision, MATCH)
            self.assertEqual(self.put(spelling, self.bea, "2", "caseless").reason, DIFFER)
        self.assertEqual(self.import_list("caseless", 3, ("1.jpg", self.strangers[0], "A1234563", "")), [("REFER", "FACES_DIFFER")])
        listed = self.rpc("Expect", name="flight", subject_ids=SPELLINGS, until={"seconds": self.today + DAY})
        self.assertEqual((listed.list.subjects, listed.not_enrolled), (1, []))
        self.assertEqual(self.lane.identify(self.old, filter={"subject_ids": ["A1234563"]}).candidates[0].subject_id, SPELLINGS[0])
        self.put("B1234563", self.old, "3")
        self.rpc("MergeSubjects", subject_id="b123456(3)", target_subject_id="A1234563")
        self.assertEqual([one.subject_id for one in self.rpc("ListSubjects").subjects], [SPELLINGS[0]])
        self.assertEqual(self.rpc("DeleteSubject", subject_id=SPELLINGS[3]).encounters_deleted, 2)
        self.put(SPELLINGS[0], self.bea, "1")
        self.assertEqual([one.subject_id for one in self.rpc("ListSubjects").subjects], ["A1234563"])

    def test_older_subjects_with_one_normal_form(self):
        self.put("A123456(3)", self.young, "1")
        self.put("a1234563", self.old, "2")
        self.biomatch("gallery", "ids", "people", *RULE)
        self.assertEqual((self.left("A123456(3)"), self.left("a1234563")), (["1"], ["2"]))
        self.refused(INVALID, "ID_PATTERN", "subject_id", self.put, "A1234563", self.bea, "3")
        for subject in "A123456(3)", "a1234563":
            self.rpc("MergeSubjects", subject_id=subject, target_subject_id="A1234563")
        self.assertEqual(self.left("a123456 (3)"), ["1", "2"])

    def test_a_bad_id_loses_its_row_only(self):
        def expect(*subjects, more=()):
            self.write("flight.csv", "seat,subject\n" + "".join("%dA,%s\n" % pair for pair in enumerate(subjects)))
            return self.biomatch("expect", "flight", "--list=flight.csv", "--gallery=people", "--until=+1h", "--purpose=plain", *more, status=4)
        self.biomatch("gallery", "ids", "people", *RULE)
        self.put("A1234563", self.young, "1")
        self.assertIn("has to match", expect("E00000001", "E00000002"))
        self.assertFalse(self.rpc("ListExpected").lists)
        said = expect("A123456(3)", "E00000001", "nan", "B1234563")
        self.assertRegex(said, r"row 3: the id E00000001 does not match the gallery's pattern\nrow 4: .*")
        self.assertRegex(said, r"refused +2: (.*\n)+subjects +2,.*\nnot enrolled +B1234563\n")
        answer = json.loads(expect("E00000001", "A1234563", more=("--replace", "--json")))
        self.assertEqual((answer["stored"], [(row["row"], row["reason"]) for row in answer["skipped_rows"]]), (False, [(2, "ID_PATTERN")]))
        self.assertEqual(self.rpc("ListExpected").lists[0].subjects, 2)

    def test_archives_know_every_spelling(self):
        def archive():
            self.biomatch("audit", "archive", "archive", "--public-key=audit.pem", "--purpose=office")

        def find(subject, where="archive"):
            return run(BUILD + "/biomatch", "audit", "find", where, "people", subject, "--store-key=store.key", "--public-key=audit.pem", cwd=self.dir)
        self.put("a123456(3)", self.young, "1")
        archive()
        self.assertIn("only this exact spelling was searched", find("A1234563").stderr)
        self.biomatch("gallery", "ids", "people", *RULE)
        self.rpc("MergeSubjects", subject_id="a123456(3)", target_subject_id="A1234563")
        self.put("A123456(3)", self.old, "2")
        archive()
        self.biomatch("gallery", "ids", "people", "--pattern=", "--purpose=office")
        archive()
        self.assertEqual([find(spelling).stdout.count("/Enrol ") for spelling in (*SPELLINGS, "B1234563")], [2] * len(SPELLINGS) + [0])
        self.assertEqual(find("A1234563", "archive/audit-000000000001.archive").stdout.count("/Enrol "), 1)
        self.write("archive/id-rules.json", '[{"gallery": 1}]')
        self.assertEqual(find("A1234563").returncode, 6)

    def test_the_rule_is_in_dumps_and_backups(self):
        self.put("b765432 (1)", self.bea, "older")
        self.biomatch("gallery", "ids", "people", *RULE)
        self.put(SPELLINGS[0], self.young, "1")
        self.key_pair("own")
        for write, read in (("--dump", "--load"), ("--backup", "--restore")):
            self.assertEqual(self.daemon.stop(), 0)
            for option, key in ((write, "--key=" + self.path("own.pub")), (read, "--key=" + self.path("own.key"))):
                done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), option, self.path(write[2:]), key)
                self.assertEqual(done.returncode, 0, done.stderr)
                if option == write:
                    shutil.rmtree(self.path("store"))
                    os.mkdir(self.path("store"), 0o700)
            self.daemon = self.start()
            self.office = Client(self, self.daemon.port, "admin")
            self.assertEqual((self.left(SPELLINGS[3]), self.left("B7654321")), (["1"], ["older"]))


if __name__ == "__main__":
    unittest.main(verbosity=2)
