"""client_packages.py TARGET PKI PICTURE: what the Python client does with the things that only Python has."""
import asyncio
import contextlib
import inspect
import sys
import threading
import unittest
from unittest import mock

import biomatch
from biomatch import channels
from biomatch.requests import build
from biomatch.v1.enrolment_service_pb2 import ENROL_OUTCOME_CREATED, ENROL_OUTCOME_DUPLICATE, DeleteSubjectRequest, EnrolRequest
from biomatch.v1.lane_service_pb2 import ExpectRequest
from biomatch.v1.services import METHODS
from biomatch.v1.types import BulkEnrolRequestDict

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


class Relay:
    """It carries connections to the daemon, until it drops their bytes as a dead network does."""

    def __init__(self):
        self.living = set()

    async def accept(self, reader, writer):
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", TARGET.rpartition(":")[2])
        self.living |= {writer, far_writer}
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.gather(self.carry(reader, far_writer), self.carry(far_reader, writer))

    async def carry(self, reader, writer):
        with contextlib.closing(writer), contextlib.suppress(ConnectionError):
            while data := await reader.read(65536):
                if writer in self.living:
                    writer.write(data)


class Awaited(unittest.IsolatedAsyncioTestCase):
    def connect(self, target=TARGET, seconds=180):
        client = biomatch.AsyncClient(target, *FILES, one_try=seconds, all_tries=seconds)
        self.addAsyncCleanup(client.close)
        return client

    async def test_blocking_source_leaves_the_loop_free(self):
        answered = threading.Semaphore(0)

        def source():
            for name in "ab":
                yield BulkEnrolRequestDict(request_id=name)
                answered.acquire()

        names = []
        async for result in self.connect().BulkEnrol(source(), **WHERE):
            names.append(result.request_id)
            answered.release()
        self.assertEqual(names, ["a", "b"])

    async def test_source_ends_with_its_stream(self):
        ended = asyncio.Event()

        async def camera():
            try:
                yield WHERE
                await asyncio.Future()
            finally:
                ended.set()

        async for _ in self.connect().BulkEnrol(camera()):
            break
        await asyncio.wait_for(ended.wait(), 120)

    async def test_dead_connection_is_left(self):
        """The client's times are shortened. The call cannot outlast a time that is left at grpcio's default of a minute."""
        relay = Relay()
        server = await asyncio.start_server(relay.accept, "127.0.0.1", 0)
        self.addCleanup(server.close)
        with mock.patch.object(channels, "OPTIONS", [(name, min(value, 2000) if name.endswith("_ms") else value) for name, value in channels.OPTIONS]):
            client = self.connect("127.0.0.1:%d" % server.sockets[0].getsockname()[1], seconds=55)
        for _ in range(2):
            with self.assertRaises(biomatch.Refused):
                await client.GetSubject(**WHERE, subject_id="nobody")
            relay.living.clear()


unittest.main(argv=sys.argv[:1])
