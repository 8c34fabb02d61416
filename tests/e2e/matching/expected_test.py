#!build/venv/bin/python3 -B
# Build: release
"""Searches among expected travellers: named with the call, or on a list."""
import json
import os
import time
import unittest

import grpc

import support  # noqa: F401
from harness import ROOT, wait_for
from facefirst import LANES, MATCH, NO_MATCH, Lanes
from messages import common, enrolment, lanes, matching
from served import ENROLMENT, MATCHING, POLICY, Client

INVALID, NOT_FOUND = grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.NOT_FOUND
MORE = """  - name: manifests
    legal_basis: test
    classes: [admin]
    operations: [expect, read]
    galleries: [people]
    list_retention: 2d
    priority: kiosk
  - name: coach
    legal_basis: test
    classes: [lane]
    operations: [identify]
    pictures: files
    identify_for: admission
    galleries: [people]
    target_fpir: 0.1
    gallery_size: 100
    max_candidates: 1
    expected_only: true
    priority: lane
  - {name: loose, legal_basis: test, classes: [lane], operations: [identify], pictures: files, identify_for: admission, galleries: [people], priority: lane,
     target_fpir: 0.1, search_fmr: 0.1, gallery_size: 100, max_candidates: 5, raw_scores: true, neighbours: off}
  - {name: strict, legal_basis: test, classes: [lane], operations: [identify], pictures: files, identify_for: admission, galleries: [people], priority: lane,
     target_fpir: 0.00001, gallery_size: 4, max_candidates: 1, expected_only: true}
  - {name: own, legal_basis: test, classes: [carrier], operations: [expect], galleries: [people], priority: kiosk}
estate:
  - {site: hall, class: lane, count: 1}
  - {site: test, class: admin, count: 1}
  - {site: coach, class: carrier, count: 2}
  - supplier: airline
    groups:
      - {site: air, class: carrier, count: 2}
"""


class ExpectedTest(Lanes):
    workers = 1
    policy = POLICY.replace("    raw_scores", "    faces_differ: store\n    raw_scores") + MORE  # Two faces tell a subject's references apart.

    def setUp(self):
        super().setUp()
        self.probe = common.Probe(template=self.lane.extract(self.ada[1]))
        self.lane.enrol("ada", common.Probe(template=self.lane.extract(self.ada[0])))
        for i, data in enumerate(self.strangers):
            self.lane.enrol("s%d" % i, common.Probe(template=self.lane.extract(data)))
        self.written = 0

    def expect(self, name, subjects, seconds=3600, client=None, purpose="manifests", **more):
        self.written += 1
        request = lanes.ExpectRequest(purpose=purpose, request_id="e%d" % self.written, name=name, subject_ids=subjects, **more)
        if seconds:
            request.until.FromMilliseconds(int((time.time() + seconds) * 1000))
        return (client or self.office).call(LANES + "Expect", request, lanes.ExpectResponse)

    def lists(self, client=None, purpose="manifests"):
        return [(one.name, one.subjects) for one in (client or self.office).call(
            LANES + "ListExpected", lanes.ListExpectedRequest(purpose=purpose), lanes.ListExpectedResponse).lists]

    def among(self, purpose="gate", **named):
        return self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(
            purpose=purpose, galleries=["people"], probe=self.probe, filter=matching.IdentifyFilter(**named)), matching.IdentifyResponse)

    def test_a_set_is_as_strict_as_a_gallery_of_its_size(self):
        whole = self.among("loose")
        self.expect("coach", ["ada", "s0", "s1", "ada", "nobody"])
        answers = [self.among("loose", subject_ids=["ada", "s0", "s1", "ada", "nobody"]), self.among("loose", expected_list="coach")]
        for i in range(2, len(self.strangers)):
            self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
                purpose="gate", request_id="d%d" % i, gallery="people", subject_id="s%d" % i), enrolment.DeleteSubjectResponse)
        small = self.among("loose")
        self.assertLess(small.candidates[0].raw.threshold, whole.candidates[0].raw.threshold)
        for answer in answers:
            self.assertEqual((answer.decision, answer.basis.compared, answer.candidates[0]), (MATCH, 3, small.candidates[0]))

    def test_who_is_not_expected_is_not_found(self):
        self.assertEqual(self.expect("coach", ["s0", "nobody", "s1"]).not_enrolled, [1])
        self.assertEqual(self.among(expected_list="coach").decision, NO_MATCH)
        self.assertEqual(self.expect("coach", ["ada", "s0"], seconds=0).list.subjects, 4)
        self.assertEqual(self.among(expected_list="coach").decision, MATCH)
        self.assertEqual(self.expect("coach", ["s0", "s2"], replace=True).list.subjects, 2)
        self.assertEqual(self.among(expected_list="coach").decision, NO_MATCH)
        self.assertEqual(self.entries("/Identify")[-1].expected_list, "coach")
        self.assertEqual([len(entry.named_subjects) for entry in self.entries("/Expect")], [3, 2, 2])
        self.expect("coach", [], replace=True)
        self.refused(NOT_FOUND, "LIST_UNKNOWN", "", self.among, expected_list="coach")
        self.assertEqual(self.daemon.metrics()['biomatch_expected_searches_total{list="unknown"}'], 1)

    def test_five_thousand(self):
        many = ["ada"] + ["t%d" % i for i in range(4999)]
        self.assertEqual(self.among(subject_ids=many).candidates[0].subject_id, "ada")
        self.refused(INVALID, "INVALID_ARGUMENT", "filter.subject_ids", self.among, subject_ids=many + ["s0"])
        self.assertEqual(len(self.expect("ship", many).not_enrolled), 4999)
        self.refused(grpc.StatusCode.FAILED_PRECONDITION, "LIMIT_REACHED", "subject_ids", self.expect, "ship", ["s0"])
        self.assertEqual(self.lists(), [("ship", 5000)])
        self.assertEqual(self.among(expected_list="ship").candidates[0].subject_id, "ada")

    def test_erased_with_its_people_and_at_its_time(self):
        self.expect("long", ["ada", "s0"])
        self.expect("longer", ["s1"], seconds=7200)
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="d", gallery="people", subject_id="ada"), enrolment.DeleteSubjectResponse)
        self.lane.enrol("ada", self.probe, "again")
        self.assertEqual(self.among(expected_list="long").decision, NO_MATCH)
        self.expect("short", ["ada"] + ["t%d" % i for i in range(300)], seconds=7200)
        for seconds in (2, 8, 32):  # however slow the machine is
            try:
                self.expect("short", [], seconds=seconds)
                break
            except grpc.RpcError:
                continue
        ended = wait_for(lambda: self.entries("retention"), "the list's end")
        self.assertEqual([entry.expected_list for entry in ended], ["short"])
        self.assertEqual(self.lists(), [("long", 1), ("longer", 1)])
        self.refused(NOT_FOUND, "LIST_UNKNOWN", "", self.among, expected_list="short")
        self.assertEqual(self.expect("short", ["s0"]).list.subjects, 1)

    def test_a_list_that_is_too_long_for_the_calibration(self):
        """The purpose `strict` supports five references."""
        self.lane.enrol("bea", self.probe, "old", captured_at={"seconds": 1_500_000_000})
        self.lane.enrol("bea", common.Probe(template=self.lane.extract(self.strangers[0])), "new", captured_at={"seconds": 1_700_000_000})
        self.lane.enrol("bea", self.probe, "older", captured_at={"seconds": 1_400_000_000})
        self.assertEqual(self.expect("coach", ["bea", "s1", "s2"]).warning, "")
        answer = self.among("strict", expected_list="coach")
        self.assertEqual((answer.decision, answer.basis.compared), (MATCH, 5))
        self.assertEqual(self.expect("coach", ["s3"]).warning, "")
        answer = self.among("strict", expected_list="coach")
        self.assertEqual((answer.decision, answer.basis.compared), (NO_MATCH, 4))
        unsupported = (grpc.StatusCode.FAILED_PRECONDITION, "TARGET_UNSUPPORTED", "", self.among, "strict")
        self.refused(*unsupported, expected_list="coach", captured_before={"seconds": 1_600_000_000})
        self.assertIn("purpose strict cannot search a list of more than 5 ", self.expect("coach", ["s4", "s5"]).warning)
        self.refused(*unsupported, expected_list="coach")
        self.assertRegex(self.biomatch("expect", "coach", "ada", "--purpose=manifests"), "\nwarning +purpose strict cannot")

    def test_a_list_belongs_to_its_writer(self):
        def carrier(site, number):
            name = "%s%d" % (site, number)
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/%s/carrier/%d" % (site, number))
            return Client(self, self.daemon.port, name)
        air, air2, coach, coach2 = (carrier(site, number) for site in ("air", "coach") for number in (1, 2))
        answer = self.expect("CX251", ["ada", "nobody"], client=air, purpose="own")
        self.assertEqual((answer.list.owner, answer.not_enrolled, answer.not_enrolled_hidden), ("biomatch://example/air/carrier/1", [], True))
        self.expect("bus", ["s0"], seconds=7200, client=coach, purpose="own")
        for name, client, purpose in (("CX251", self.office, "manifests"), ("CX251", coach, "own"), ("bus", coach2, "own")):
            for subjects, replace in ((["s1"], False), (["s1"], True), ([], True)):
                self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "name", self.expect, name, subjects,
                             client=client, purpose=purpose, replace=replace)
        self.assertEqual(self.entries("/Expect")[-1].outcome, "DENIED")
        self.assertEqual([self.lists(), *(self.lists(client, "own") for client in (air2, coach, coach2))], [[], [("CX251", 2)], [("bus", 1)], []])
        # Another endpoint of the supplier changes the list and leaves its owner.
        self.assertEqual(self.expect("CX251", ["s1"], client=air2, purpose="own").list.owner, answer.list.owner)
        self.assertEqual(self.among(expected_list="CX251").decision, MATCH)
        self.expect("CX251", [], client=air, purpose="own", replace=True)
        self.assertEqual(self.expect("CX251", ["s0"], client=coach, purpose="own").list.subjects, 1)

    def test_refusals(self):
        for field, more in (("until", {"seconds": -60}), ("until", {"seconds": 3 * 86400}), ("name", {"name": "coach "}),
                            ("subject_ids", {"subjects": ["s0\r"]})):
            self.refused(INVALID, "INVALID_ARGUMENT", field, self.expect, **{"name": "coach", "subjects": ["ada"], **more})
        self.refused(INVALID, "FIELD_MISSING", "until", self.expect, "coach", ["ada"], seconds=0)
        self.refused(INVALID, "INVALID_ARGUMENT", "filter.expected_list", self.among, expected_list="coach", subject_ids=["ada"])
        self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "filter.expected_list", self.lane.call, MATCHING + "Identify",
                     matching.IdentifyRequest(purpose="coach", galleries=["people"], probe=self.probe), matching.IdentifyResponse)
        self.assertEqual(self.lists(), [])

    def test_commands(self):
        until = time.strftime("--until=%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))
        with open(self.path("manifest.csv"), "w", encoding="utf-16") as file:
            file.write("Flight CX251\r\n\r\nName;HKID\r\n陳大文;ada\r\nvisitor;\r\nLee; nobody \r\n")
        said = self.biomatch("expect", "CX251", "s0", "--list=manifest.csv", "--column=subject=HKID", until, "--purpose=manifests")
        self.assertRegex(said, "subjects +3, until .*\nnot enrolled +nobody\n")
        self.biomatch("expect", "ship", *("t%d" % i for i in range(5000)), until, "--purpose=manifests", status=3)
        self.assertRegex(self.biomatch("expected", "--purpose=manifests"), "CX251 +3 .*\nship +5000 ")
        self.assertIn("--column=subject=HEADING", self.biomatch("expect", "x", "--list=manifest.csv", until, "--purpose=manifests", status=6))
        self.assertIn("ada", self.biomatch("identify", "people", ROOT + "/build/samples/people/ada/02.jpg", "--expected=CX251",
                                           "--purpose=coach", name="lane"))

    def test_faulty_tables(self):
        def table(text, *options, status=0):
            self.write("manifest.csv", text)
            return self.biomatch("expect", "CX251", "--list=manifest.csv", "--until=6h", "--purpose=manifests", *options, status=status)

        self.assertIn("nothing was changed", table("ada\ns0\n", "--dry-run", "--request-id=once"))
        self.assertEqual(self.lists(), [])
        table("ada\ns0\n", "--request-id=once")
        for status, text, line in (
                (6, 'seat,subject,remarks\n1A,s1,x\n1B,s2,"\n1C,ada,\n1D,s3,"\n', "row 3: a quotation mark has joined"),
                (6, "seat,subject\n1A,s1\n\nStaff,Rank\nada,captain\n", "row 4: the row is in another table"),
                (6, "ID,HKID\n1,ada\n", "--column='subject=HKID'"),
                (3, "Ref,Name,Document No\nQX7R2B,ADA,ada\n", "Ref as subject"),
                (4, "subject\ns1\n#N/A\n1.10105E+17\n", "row 4: a spreadsheet has rounded"),
                (3, "seat,subject\n1A,s1\n1B\n", "row 3: the row ends before the subject's column"),
                (4, "subject\ns1\nM?ller\n", "has lost characters"),
                (4, "subject\nnan\n", 'row 2: "nan" stands for a missing subject')):
            for options in (["--replace"], ["--replace", "--dry-run"]):
                self.assertIn(line, table(text, *options, status=status))
                self.assertEqual(self.lists(), [("CX251", 2)], text)
        self.biomatch("expect", "CX251", "nobody", "--replace", "--purpose=manifests", status=3)
        self.assertEqual(self.among(expected_list="CX251").decision, MATCH)
        self.biomatch("expect", "CX251", "enrolled later", "--purpose=manifests")
        said = json.loads(table("subject\ns1\nNULL\n", "--json", status=4))
        self.assertEqual((said["stored"], said["list"]["subjects"], [(row["row"], row["reason"]) for row in said["skipped_rows"]]),
                         (True, 4, [(3, "SUBJECT_INVALID")]))
        self.assertRegex(table("seat,subject\n1A,s1\n\nsubject,rank\nada,captain\n", "--replace"), "subjects +2, .*\ntaken off +2\n")
        self.assertEqual(self.among(expected_list="CX251").decision, MATCH)
        table("seat,subject\n1A,s1\n1B,\n\nCrew\nrank,subject\ncaptain,ada\n")
        for status, first, appended in ((3, "seat,subject\r\n1A,s1\r\n", "1B,s0\r\n1C,s2\r\n"), (4, "subject\r\ns1\r\n", "s0\r\ns2\r\n")):
            with open(self.path("manifest.csv"), "wb") as file:
                file.write(first.encode("utf-16") + appended.encode())
            self.assertIn("encoding", self.biomatch("expect", "CX251", "--list=manifest.csv", "--purpose=manifests", status=status))
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/air"), "biomatch://example/air/carrier/1")
        self.write("manifest.csv", "Ref,Document No\nQX7R2B,ada\n")
        for status, options in ((0, ["--column=subject=Document No"]), (3, [])):
            said = self.biomatch("expect", "own", "--list=manifest.csv", "--until=6h", "--replace", "--purpose=own", *options,
                                 name="air", status=status)
        self.assertRegex(said, "not replaced .*\nnot enrolled hidden by the purpose; so name the column")
        self.assertIn("DRY_RUN", [entry.outcome for entry in self.entries("Expect")])


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
