"""client_packages.py TARGET PKI PICTURE: what the Python client does with the things that only Python has."""
import inspect
import sys
import unittest

import biomatch
from biomatch.client import METHODS
from biomatch.requests import build
from biomatch.v1.enrolment_service_pb2 import ENROL_OUTCOME_CREATED, ENROL_OUTCOME_DUPLICATE, DeleteSubjectRequest, EnrolRequest
from biomatch.v1.lane_service_pb2 import ExpectRequest

TARGET, PKI, PATH = sys.argv[1:]
FILES = [PKI + name for name in ("/ca.pem", "/lane.pem", "/lane.key")]
WHERE, ADA = {"purpose": "gate", "gallery": "people"}, biomatch.picture(PATH)


class Calls(unittest.TestCase):
    def setUp(self):
        self.client = biomatch.Client(" %s " % TARGET, *FILES, one_try=180, all_tries=180)
        self.addCleanup(self.client.close)

    def test_request_that_is_sent_twice_erases_twice(self):
        request = DeleteSubjectRequest(**WHERE, subject_id="ada")
        for _ in range(2):
            self.client.Enrol(**WHERE, subject_id="ada", reference=ADA)
            self.client.DeleteSubject(request)
            self.assertRaises(biomatch.Refused, self.client.GetSubject, **WHERE, subject_id="ada")

    def test_fields_beside_a_request_count(self):
        self.assertEqual(self.client.BulkEnrol(**WHERE, subject_id="first", reference=ADA).response.outcome, ENROL_OUTCOME_CREATED)
        answer = self.client.Enrol(EnrolRequest(**WHERE, subject_id="alias", reference=ADA), refuse_duplicates=True)
        [item] = self.client.BulkEnrol([{"subject_id": "alias", "reference": ADA}], **WHERE, refuse_duplicates=True)
        self.assertEqual({answer.outcome, item.response.outcome}, {ENROL_OUTCOME_DUPLICATE})

    def test_fields_replace_those_of_the_request(self):
        request = ExpectRequest(name="flight", subject_ids=["a"], replace=True)
        self.assertEqual(build(request.DESCRIPTOR, request, {"subject_ids": iter("b"), "replace": False}), ExpectRequest(name="flight", subject_ids=["b"]))
        self.assertTrue(request.replace)

    def test_every_stream_is_a_generator(self):
        streams = [name for name, method in METHODS.items() if method.server_streaming]
        self.assertIn("Backup", streams)
        self.assertEqual([name for name in streams if not inspect.isgenerator(getattr(self.client, name)([]))], [])

    def test_source_with_a_failed_call_of_its_own(self):
        with self.assertRaisesRegex(biomatch.InvalidRequest, "FIELD_MISSING"):
            list(self.client.BulkEnrol(self.client.GetSubject(purpose=purpose) for purpose in ["none"]))

    def test_mistakes(self):
        self.assertRaisesRegex(TypeError, "DeleteSubjectRequest .* got EnrolRequest", self.client.DeleteSubject, EnrolRequest())
        self.assertRaisesRegex(TypeError, "VerifyRequest.probe", self.client.Verify, probe=ADA.image)
        self.assertRaisesRegex(ValueError, "did you mean refuse_duplicates", self.client.Enrol, EnrolRequest(), refuseDuplicates=True)
        self.assertRaisesRegex(ValueError, "one_try", biomatch.Client, TARGET, *FILES, one_try="5")
        self.assertRaisesRegex(ValueError, "no address", biomatch.Client, "", *FILES)


unittest.main(argv=sys.argv[:1])
