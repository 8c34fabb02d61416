#!build/venv/bin/python3 -B
# Workers: real
"""Which frames are read, and by whom: Verify stops at the first clear one, and idle workers share the needed ones."""
import concurrent.futures
import contextlib
import hashlib
import itertools
import math
import signal
import unittest

import grpc

import support  # noqa: F401
from harness import FETCHED, PACK, stopped, wait_for
from messages import audit, common
from served import GROUP, PEOPLE, POLICY, Client, Served, dg2, picture, png, read
from shots import stamped

PURPOSE = """  - {name: %s, legal_basis: test, classes: [lane], operations: [verify], galleries: [people], priority: lane, raw_scores: true,
     max_frames: 3, max_references: 1, %s}
"""
EARLY = "frames: until_clear, target_fmr: 0.001"
FILES = "pictures: files, "
PURPOSES = {"all": FILES + "target_fmr: 0.001", "early": FILES + EARLY,
            "loose": FILES + "frames: until_clear, target_fmr: 0.1, neighbours: off",
            "alone": FILES + EARLY + ", one_face: true", "live": FILES + EARLY + ", pad: refer, pad_threshold: 0.5",
            "fresh": EARLY + ", pictures: attended, retry_within: 5m",
            "kiosk": "target_fmr: 0.001, pictures: attended", "counted": EARLY + ", pictures: attended, attempts: {limit: 1, window: 1h}"}
MATCH, NOBODY = common.DECISION_MATCH, png(200, 200)


def fates(answer):
    """A letter for each frame: used, skipped, or - for unread."""
    return "".join("-" if frame.unread else "s" if frame.reason else "u" for frame in answer.probe.frames)


class EarlyTest(Served):
    workers = 2
    policy = POLICY + "".join(PURPOSE % each for each in PURPOSES.items())

    @property
    def pack(self):
        """Three networks take no sample for presented; ensemble_test.py has their cases."""
        return FETCHED if "liveness" in self.id() else PACK

    def configuration(self, more=""):
        return super().configuration(more).replace("server:\n", "server:\n  queue: 4\n")

    def verify(self, purpose, *images, subject="ada", lane=None):
        frames = [{"image": {"data": image} if isinstance(image, bytes) else image} for image in images]
        return (lane or self.lane).verify(subject, common.Probe(frames={"frames": frames}), purpose=purpose)

    def ends(self, answer, result, frames):
        self.assertEqual((answer.decision, answer.reason, fates(answer)), (*result, frames))

    def passes(self, answer, frames):
        self.ends(answer, (MATCH, 0), frames)

    def refers(self, answer, reason, frames):
        self.ends(answer, (common.DECISION_REFER, getattr(common, "REASON_" + reason)), frames)

    def enrol(self):
        """Returns another picture of the person."""
        self.lane.enrol("ada", picture(self.ada[1]))
        return self.ada[0]

    def test_only_a_clear_match_stops(self):
        good, stranger = self.enrol(), self.strangers[0]
        early, whole = self.verify("early", good, good, good), self.verify("all", good, good, good)
        self.passes(early, "u--")
        self.passes(whole, "uuu")
        self.assertEqual(early.basis.attempts, 3)
        self.assertAlmostEqual(early.raw.threshold, whole.raw.threshold, places=5)
        self.ends(self.verify("early", stranger, stranger, stranger), (common.DECISION_NO_MATCH, 0), "uuu")
        self.refers(self.verify("early", stranger, good, good), "FRAMES_DIFFER", "uuu")
        self.refers(self.verify("early", good, good, subject="nobody"), "NO_REFERENCE", "uu")
        sent = NOBODY, good, good[:2000]
        self.passes(self.verify("early", *sent), "su-")
        self.assertEqual(self.ask(self.daemon, "audit", "export", self.path("export"), "--purpose=office"), 0)
        entries = map(audit.AuditEntry.FromString, audit.AuditExport.FromString(read(self.path("export"))).entries)
        entry = [entry for entry in entries if entry.inputs][-1]
        self.assertEqual((list(entry.inputs), len(entry.pictures)), ([hashlib.sha256(data).digest() for data in sent], 2))

    def test_a_narrow_match_needs_all(self):
        """Two strangers match narrowly at a very loose target."""
        templates = [common.Probe(template=self.lane.extract(data)) for data in self.strangers]
        for number, template in enumerate(templates):
            self.lane.enrol(str(number), template)

        def lead(pair):
            raw = self.lane.verify(str(pair[0]), templates[pair[1]], purpose="loose").raw
            return abs(raw.score - raw.threshold - 0.08)
        one, other = min(itertools.combinations(range(len(templates)), 2), key=lead)
        self.passes(self.verify("loose", *[self.strangers[other]] * 2, subject=str(one)), "uu")

    def test_later_frames_that_refer(self):
        good = self.enrol()
        self.refers(self.verify("early", good, {"data": good, "camera_verdict": common.CAMERA_VERDICT_ATTACK}), "PRESENTATION_ATTACK", "us")
        self.refers(self.verify("alone", good, read(GROUP)), "SEVERAL_FACES", "us")
        self.passes(self.verify("early", good, dg2(good, block=True)), "uu")
        self.passes(self.verify("early", good, b"%PDF-1.7" * 9), "us")
        self.passes(self.verify("early", good[:2000], good, b""), "su-")

    def test_liveness_has_to_be_clear(self):
        good = self.enrol()
        self.refers(self.verify("live", read(PEOPLE + "/june/01.jpg"), good, good), "PRESENTATION_ATTACK", "suu")
        score = self.verify("live", good).probe.liveness.raw.score
        for below, frames in (1.8, "uuu"), (2.2, "u--"):
            threshold = 1 / (1 + (1 - score) / score * math.exp(below))
            self.write("policy.yaml", self.policy.replace("pad_threshold: 0.5", "pad_threshold: %f" % threshold))
            taken = self.daemon.events("policy_taken")
            self.daemon.process.send_signal(signal.SIGHUP)
            wait_for(lambda: self.daemon.events("policy_taken") > taken, "the policy")
            self.passes(self.verify("live", good, good, good), frames)

    def test_unread_frames_are_not_fresh(self):
        good = self.enrol()
        self.lane.enrol("twin", picture(self.ada[1]))
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/other"), "biomatch://example/hall/lane/2")
        other, sent = Client(self, self.daemon.port, "other"), [stamped(good) for _ in range(3)]
        self.passes(self.verify("fresh", *sent), "u--")
        self.refers(self.verify("fresh", sent[1], subject="twin"), "CAPTURE_NOT_FRESH", "s")
        self.refers(self.verify("kiosk", sent[2], lane=other), "CAPTURE_NOT_FRESH", "s")
        self.refers(self.verify("fresh", stamped(good), sent[0], lane=other), "CAPTURE_NOT_FRESH", "us")
        self.refers(self.verify("fresh", self.ada[1], stamped(good)), "CAPTURE_NOT_FRESH", "uu")
        first = stamped(good)
        repeated = first, first, stamped(good)
        for _ in range(4):
            self.passes(self.verify("fresh", *repeated), "u--")
        self.refers(self.verify("fresh", *repeated), "CAPTURE_NOT_FRESH", "sss")

    def test_a_face_without_attempts_learns_nothing(self):
        good = self.enrol()
        self.lane.enrol("other", picture(self.strangers[0]))
        self.assertEqual(self.verify("counted", stamped(good), subject="other").decision, common.DECISION_NO_MATCH)
        self.refers(self.verify("counted", stamped(good), stamped(good)), "ATTEMPTS_EXCEEDED", "uu")

    @contextlib.contextmanager
    def occupied(self):
        """Both workers are stopped, and one call occupies both threads. A worker that has had a picture might not be ready."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool, stopped(self.daemon.workers()):
            call = pool.submit(self.verify, "all", self.ada[0], NOBODY, self.ada[1])
            wait_for(lambda: self.daemon.metrics()['biomatch_pool_busy{pool="face"}'] == 2, "both threads")
            yield call

    def test_side_by_side(self):
        with self.occupied() as call:
            self.assertFalse(call.done())
        self.refers(call.result(), "NO_REFERENCE", "usu")

    def test_overload_uses_no_attempt(self):
        with concurrent.futures.ThreadPoolExecutor(12) as pool, self.occupied():
            others = [pool.submit(self.verify, "all", NOBODY) for _ in range(12)]
            wait_for(lambda: sum(other.done() for other in others) >= 8, "a full queue")
            for _ in range(2):
                with self.assertRaises(grpc.RpcError) as refused:
                    self.verify("counted", stamped(self.ada[0]))
                self.assertEqual(refused.exception.code(), grpc.StatusCode.RESOURCE_EXHAUSTED)
        self.passes(self.verify("counted", stamped(self.enrol())), "u")


if __name__ == "__main__":
    unittest.main(verbosity=2)
