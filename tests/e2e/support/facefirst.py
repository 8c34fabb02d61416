"""What the tests of face-first lanes share: scenes of several faces, a Walk stream, and a narrow match."""
import io
import json
import queue

import yaml
from PIL import Image

from harness import BUILD, ROOT, WAIT, run
from messages import admin, audit, common, lanes
from served import ADMIN, Served, picture, read

LANES = "/biomatch.v1.LaneService/"
LOOSE = ("  - {name: %s, legal_basis: test, classes: [lane], operations: [verify], pictures: files, galleries: [people], priority: lane, "
         "target_fmr: 0.1, neighbours: off, %s}\n")
MONTHLY = "  - {name: monthly, legal_basis: test, classes: [admin], operations: [report], priority: bulk}\n"
MATCH, NO_MATCH, REFER = common.DECISION_MATCH, common.DECISION_NO_MATCH, common.DECISION_REFER


def manual_lane(name, decide_within):
    """The shipped purpose walk-through as docs/integrate.md#walk-through sets it up, for the tests' endpoint and their whole gallery."""
    (shipped,) = (one for one in yaml.safe_load(read(ROOT + "/config/policy.yaml"))["purposes"] if one["name"] == "walk-through")
    return {**shipped, "pictures": "unattended", "name": name, "decide_within": decide_within, "classes": ["lane"], "galleries": ["people"],
            "expected_only": False, "search_fmr": 0.0001}


def opened(data):
    return Image.open(io.BytesIO(data)).convert("RGB")


def saved(picture):
    out = io.BytesIO()
    picture.save(out, "JPEG", quality=90)
    return out.getvalue()


def hall(size):
    """A plain wall. Shadows along its edges show that it is not a driver's padding."""
    frame = Image.new("RGB", size, (120, 125, 130))
    for corner in (0, 0), (size[0] // 2, size[1] // 2):
        frame.paste((100, 105, 110), (*corner, corner[0] + size[0] // 2, corner[1] + size[1] // 2))
    frame.paste((120, 125, 130), (2, 2, size[0] - 2, size[1] - 2))
    return frame


def scene(*people, size=(960, 540), height=260):
    """A frame with pictures of people, each (picture, x, y)."""
    frame = hall(size)
    for data, x, y in people:
        one = opened(data)
        frame.paste(one.resize((one.width * height // one.height, height), Image.LANCZOS), (x, y))
    return saved(frame)


def tableau(*people, size=(1280, 720)):
    """The same with people at different distances, each (picture, height, x and y of the middle)."""
    out = hall(size)
    for data, height, x, y in people:
        one = opened(data)
        one = one.resize((one.width * height // one.height, height), Image.LANCZOS)
        out.paste(one, (x - one.width // 2, y - height // 2))
    return saved(out)


class Walk:
    """One stream. A frame is sent once the one before is answered, so nothing depends on the machine's speed."""

    def __init__(self, client, timeout=WAIT, **fields):
        self.fields, self.requests, self.passages, self.ms = fields, queue.Queue(), {}, 1_800_000_000_000
        self.news = client.channel.stream_stream(LANES + "Walk", request_serializer=lambda m: m.SerializeToString(),
                                                 response_deserializer=lanes.WalkResponse.FromString)(iter(self.requests.get, None), timeout=timeout)

    def send(self, data, camera="front", after_ms=100, verdict=0, **more):
        self.ms += after_ms
        request = lanes.WalkRequest(**{**self.fields, **more}, camera=camera, image=common.Image(data=data, camera_verdict=verdict))
        request.captured_at.FromMilliseconds(self.ms)
        self.requests.put(request)

    def read(self):
        """The next response; that of a frame is returned, a passage is kept."""
        news = next(self.news)
        if news.HasField("frame"):
            return news.frame
        assert news.passage.passage not in self.passages, "a passage is answered twice"
        self.passages[news.passage.passage] = news.passage
        return None

    def show(self, data, **more):
        self.send(data, **more)
        while (frame := self.read()) is None:
            pass
        return frame

    def answer(self, passage):
        while passage not in self.passages:
            self.read()
        return self.passages[passage]

    def end(self):
        """All passages, in their order."""
        self.requests.put(None)
        try:
            while True:
                self.read()
        except StopIteration:
            return [self.passages[number] for number in sorted(self.passages)]


def outcome(passage):
    return passage.decision, passage.reason, passage.known.subject_id


class Lanes(Served):
    """A daemon that has to end well, with a whole store."""

    workers = 2

    def tearDown(self):
        if self.daemon.process.poll() is None:
            self.assertEqual(self.daemon.stop(), 0, self.daemon.log())
        done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--fsck")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def biomatch(self, *words, name="admin", status=0):
        done = run(BUILD + "/biomatch", *words, *self.client_options(self.daemon.port, name, host="localhost"), cwd=self.dir)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def narrow(self, purpose):
        """Enrols the strangers as s0, s1, ..., and gives a claim with `renew` under a purpose so loose that some of them match."""
        for i, data in enumerate(self.strangers):
            self.lane.enrol("s%d" % i, picture(data))
        probes = [common.Probe(template=self.lane.extract(data)) for data in self.strangers]
        return next(("s%d" % claimed, probe, "s%d" % real) for real, probe in enumerate(probes) for claimed in range(len(probes))
                    if self.lane.verify("s%d" % claimed, probe, purpose=purpose).renew)

    def held_of(self, subject):
        """The subject's own export."""
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        self.key_pair("own")
        self.biomatch("subject", "approve-export", "people", subject, "own.pub", "--purpose=office")
        self.biomatch("subject", "export", "people", subject, "own.pub", "export", "--purpose=office", name="second")
        return json.loads(run(BUILD + "/biomatch", "subject", "read-export", self.path("export"), self.path("own.key")).stdout)

    def entries(self, operation):
        """Those of the audit log whose operation ends so."""
        page = self.office.call(ADMIN + "QueryAudit", admin.QueryAuditRequest(purpose="office", page_size=1000), admin.QueryAuditResponse)
        return [entry for entry in map(audit.AuditEntry.FromString, page.entries) if entry.operation.endswith(operation)]
