#!/usr/bin/python3 -B
"""Searches among expected travellers: named with the call, or on a list."""
import os
import time
import unittest

import grpc

from harness import ROOT, wait_for
from facefirst import LANES, MATCH, NO_MATCH, Lanes
from messages import common, enrolment, lanes, matching
from served import ENROLMENT, MATCHING, POLICY

INVALID, NOT_FOUND = grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.NOT_FOUND
MORE = """  - name: manifests
    legal_basis: test
    classes: [admin]
    operations: [expect]
    galleries: [people]
    list_retention: 2d
    priority: kiosk
  - name: coach
    legal_basis: test
    classes: [lane]
    operations: [identify]
    galleries: [people]
    target_fpir: 0.1
    gallery_size: 100
    max_candidates: 1
    expected_only: true
    priority: lane
"""


class ExpectedTest(Lanes):
    policy = POLICY + MORE

    def setUp(self):
        super().setUp()
        self.probe = common.Probe(template=self.lane.extract(self.ada[1]))
        self.lane.enrol("ada", common.Probe(template=self.lane.extract(self.ada[0])))
        for i, data in enumerate(self.strangers):
            self.lane.enrol("s%d" % i, common.Probe(template=self.lane.extract(data)))
        self.written = 0

    def expect(self, name, subjects, seconds=3600, **more):
        self.written += 1
        request = lanes.ExpectRequest(purpose="manifests", request_id="e%d" % self.written, name=name, subject_ids=subjects, **more)
        if seconds:
            request.until.FromMilliseconds(int((time.time() + seconds) * 1000))
        return self.office.call(LANES + "Expect", request, lanes.ExpectResponse)

    def lists(self):
        return [(one.name, one.subjects) for one in self.office.call(
            LANES + "ListExpected", lanes.ListExpectedRequest(purpose="manifests"), lanes.ListExpectedResponse).lists]

    def among(self, **named):
        return self.lane.identify(self.probe, filter=matching.IdentifyFilter(**named))

    def test_a_set_is_as_strict_as_a_gallery_of_its_size(self):
        whole = self.lane.identify(self.probe)
        self.expect("coach", ["ada", "s0", "s1", "ada", "nobody"])
        answers = [self.among(subject_ids=["ada", "s0", "s1", "ada", "nobody"]), self.among(expected_list="coach")]
        for i in range(2, len(self.strangers)):
            self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
                purpose="gate", request_id="d%d" % i, gallery="people", subject_id="s%d" % i), enrolment.DeleteSubjectResponse)
        small = self.lane.identify(self.probe)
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
        self.biomatch("expect", "ship", *("t%d" % i for i in range(5000)), until, "--purpose=manifests")
        self.assertRegex(self.biomatch("expected", "--purpose=manifests"), "CX251 +3 .*\nship +5000 ")
        self.assertIn("--column=subject=HEADING", self.biomatch("expect", "x", "--list=manifest.csv", until, "--purpose=manifests", status=6))
        self.assertIn("ada", self.biomatch("identify", "people", ROOT + "/build/samples/people/ada/02.jpg", "--expected=CX251",
                                           "--purpose=coach", name="lane"))


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
