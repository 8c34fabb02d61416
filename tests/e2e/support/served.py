"""A daemon with endpoints, a policy and an empty gallery, as most end-to-end tests want it."""
import glob
import itertools
import os
import struct
import zlib

import grpc

from harness import PACK, ROOT, WAIT, Place, link_networks, wait_for
from messages import admin, analysis, common, enrolment, matching, rpc_status

PEOPLE = os.path.join(ROOT, "build/samples/people")
GROUP = os.path.join(ROOT, "build/samples/group.jpg")
MATCHING, ENROLMENT = "/biomatch.v1.MatchingService/", "/biomatch.v1.EnrolmentService/"
ANALYSIS, ADMIN = "/biomatch.v1.AnalysisService/", "/biomatch.v1.AdminService/"
TAKES = itertools.count()

POLICY = """version: test
deployment: example
purposes:
  - name: gate
    legal_basis: test
    classes: [lane]
    operations: [verify, compare, identify, enrol, read, delete, analyse, extract]
    pictures: files
    identify_for: admission
    galleries: [people, others]
    target_fmr: 0.001
    target_fpir: 0.1
    gallery_size: 100
    max_candidates: 5
    raw_scores: true
    priority: lane
  - name: office
    legal_basis: test
    classes: [admin]
    operations: [admin, audit]
    galleries: ["*"]
    priority: bulk
"""


def read(path):
    with open(path, "rb") as file:
        return file.read()


def png(width, height):
    """A valid PNG of one grey, small whatever its size."""
    def chunk(kind, data):
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))
    pack, row = zlib.compressobj(strategy=zlib.Z_RLE), bytes(1 + width)
    body = b"".join(pack.compress(row) for _ in range(height)) + pack.flush()
    return (b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", struct.pack(">IIBBBBB", width, height, 8, 0, 0, 0, 0))
            + chunk(b"IDAT", body) + chunk(b"IEND", b""))


def pack_with(place, crowds="", source=PACK):
    """A copy of the pack that takes nothing off cosines, or only this."""
    pack = place.path("pack")
    link_networks(pack, source)
    with open(os.path.join(source, "manifest.yaml"), encoding="utf-8") as file:
        head, calibration = file.read().split("\ncalibration:", 1)
    with open(os.path.join(pack, "manifest.yaml"), "w", encoding="utf-8") as file:
        file.write(head.split("\ncrowds:")[0] + "\n" + crowds + "calibration:" + calibration)
    return pack


def tlv(tag, *values):
    """An element of BER-TLV."""
    value = b"".join(values)
    return bytes.fromhex(tag) + b"\x84" + struct.pack(">I", len(value)) + value


def dg2(data, block=False, more=b""):
    """A passport's face data group: ISO/IEC 39794-5 with block, else ISO/IEC 19794-5:2005. In a block, `more` follows the picture."""
    if block:
        shape = tlv("a0", tlv("a0", tlv("80", data), bytes.fromhex("a105a003800102")))
        record = tlv("7f2e", tlv("a1", tlv("65", bytes.fromhex("a007800103810207e3"),
                                           tlv("a1", tlv("30", b"\x80\x01\x00", tlv("a1", shape), more)))))
    else:
        face = struct.pack(">IH26x", len(data) + 32, 0) + data
        record = tlv("5f2e", b"FAC\x00010\x00", struct.pack(">IH", len(face) + 14, 1), face)
    return tlv("75", tlv("7f61", b"\x02\x01\x01", tlv("7f60", bytes.fromhex("a10381010287020101"), record)))


def picture(data):
    return common.Probe(image=common.Image(data=data))


def retaken(data):
    """Returns another file with the same pixels, so that its request is no repeat.

    It appends digits, because the byte 0xFF would begin a marker in a truncated JPEG."""
    return data + b"%08d" % next(TAKES)


def told(error):
    """The stable reason and the field of a failed call."""
    details = dict(error.trailing_metadata()).get("grpc-status-details-bin")
    if details is None:
        return None, None
    status = rpc_status.parse(details)
    return status.reason, status.field


def refused(case, status, reason, field, function, *arguments, **named):
    """Asserts that a call fails with this status, reason and field, and says what to do."""
    with case.assertRaises(grpc.RpcError) as caught:
        function(*arguments, **named)
    case.assertEqual(caught.exception.code(), status, caught.exception.details())
    case.assertEqual(told(caught.exception), (reason, field))
    case.assertTrue(caught.exception.details())


def until_held(start):
    """Starts calls for which one of two face workers is stopped, until it holds one, and gives them all.

    However quick or slow the other worker is, it answers the rest."""
    calls = []

    def held():
        left = [call for call in calls if not call.done()]
        if len(left) == 1 and left[0] not in calls[-3:]:
            return True
        if len(left) < 2:
            calls.append(start())
        return False
    wait_for(held, "the stopped worker to hold a call")
    return calls


class Client:
    """One endpoint's connection."""

    def __init__(self, place, port, name, ca="ca", patient=False, host="localhost"):
        keys = grpc.ssl_channel_credentials(*(read(place.path("pki/" + file)) for file in ("ca.pem", name + ".key", name + ".pem")))
        options = [("grpc.max_send_message_length", 64 << 20), ("grpc.max_reconnect_backoff_ms", 1000)]
        if patient:  # Each call waits until there is a connection.
            options.append(("grpc.service_config", '{"methodConfig": [{"name": [{}], "waitForReady": true}]}'))
        self.channel = grpc.secure_channel("%s:%d" % (host, port), keys, options)
        place.addCleanup(self.channel.close)

    def method(self, path, reply):
        return self.channel.unary_unary(path, request_serializer=lambda m: m.SerializeToString(),
                                        response_deserializer=reply.FromString)

    def call(self, path, request, reply, timeout=WAIT):
        return self.method(path, reply)(request, timeout=timeout)

    def verify(self, subject, probe, timeout=WAIT, gallery="people", purpose="gate"):
        return self.call(MATCHING + "Verify", matching.VerifyRequest(
            purpose=purpose, gallery=gallery, subject_id=subject, probe=probe), matching.VerifyResponse, timeout)

    def enrol(self, subject, probe, request_id=None, unique=False, **encounter):
        return self.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="gate", request_id=request_id or subject, gallery="people", subject_id=subject, reference=probe,
            refuse_duplicates=unique, encounter=enrolment.Encounter(**encounter)), enrolment.EnrolResponse)

    def identify(self, probe, **more):
        return self.call(MATCHING + "Identify", matching.IdentifyRequest(
            purpose="gate", galleries=["people"], probe=probe, **more), matching.IdentifyResponse)

    def extract(self, data):
        return self.call(ANALYSIS + "Extract", analysis.ExtractRequest(
            purpose="gate", image=common.Image(data=data)), analysis.ExtractResponse).template

    def load_networks(self):
        """Starts the real worker behind a replaying one, by a picture that nobody has sent. Under load, that may take seconds."""
        self.extract(read(PEOPLE + "/ada/01.jpg") + os.urandom(8).hex().encode() + b".")


class Served(Place):
    """A case with a running daemon, two endpoints and the sample photographs."""

    policy = POLICY
    workers = 1  # A test that sends several pictures at once may want 2.

    def configuration(self, more=""):
        return super().configuration(more).replace("workers: 1", "workers: %d" % self.workers).replace("64MiB", "1GiB")

    def setUp(self):
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/lane"), "biomatch://example/hall/lane/1")
        self.ada = [read(os.path.join(PEOPLE, "ada", name)) for name in ("01.jpg", "02.jpg")]
        self.strangers = [read(path) for path in sorted(glob.glob(PEOPLE + "/*/01.jpg")) if "/ada/" not in path]
        self.open_service()

    def open_service(self):
        self.daemon = self.start()
        self.lane = Client(self, self.daemon.port, "lane")
        self.office = Client(self, self.daemon.port, "admin")
        self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(
            purpose="office", request_id="people", name="people"), admin.CreateGalleryResponse)

    refused = refused
