#!build/venv/bin/python3 -B
# Tier: quick
# Workers: real
"""Walk: people in the frames of several cameras get one answer each, and never somebody else's name."""
import os
import signal
import time
import unittest

import grpc
from PIL import ImageFilter

import support  # noqa: F401
from harness import FETCHED, ROOT, SFACE, stopped, wait_for
from facefirst import LANES, MATCH, NO_MATCH, REFER, Lanes, Walk, opened, outcome, saved, scene
from messages import common, lanes
from served import POLICY, picture, png, told

PURPOSE = """  - name: %s
    legal_basis: test
    classes: [lane]
    operations: [walk, expect]
    pictures: files
    galleries: [people]
    target_fpir: 0.001
    gallery_size: 20
    max_candidates: 2
    max_frames: 3
    decide_within: %s
    priority: lane
"""


class WalkTest(Lanes):
    policy = POLICY + PURPOSE % ("walk", "10m") + PURPOSE % ("hurry", "1s")

    def setUp(self):
        super().setUp()
        # The stranger has to be recognisable in a scene, and the packs differ in that.
        self.bea, self.stranger = self.strangers[0], self.strangers[5 if FETCHED == SFACE else 4]
        self.lane.enrol("ada", picture(self.ada[0]))
        self.lane.enrol("bea", picture(self.bea))

    def walk(self, purpose="walk", **more):
        return Walk(self.lane, purpose=purpose, gallery="people", **more)

    def by_x(self, frame):
        return [face.passage for face in sorted(frame.faces, key=lambda face: face.box.x)]

    def test_three_people_two_cameras(self):
        walk = self.walk()
        ada, bea, stranger = self.by_x(walk.show(scene((self.ada[1], 20, 100), (self.bea, 350, 120), (self.stranger, 680, 90))))
        # Who is known is answered by the first frame, while the stream goes on.
        self.assertEqual((outcome(walk.answer(ada)), outcome(walk.answer(bea))), ((MATCH, 0, "ada"), (MATCH, 0, "bea")))
        # Another camera has them in another order, a clock that is a year off, and frames out of order.
        for step in range(4):
            self.assertEqual(self.by_x(walk.show(scene((self.stranger, 30 + step, 60), (self.ada[0], 380, 100 + step)), camera="side",
                                                 after_ms=(-1) ** step * 31_000_000_000)), [stranger, ada])
            self.assertEqual(self.by_x(walk.show(scene((self.bea, 100 * step, 100), (self.stranger, 700, 90)))), [bea, stranger])
        passages = walk.end()
        self.assertEqual(sorted(map(outcome, passages)), [(MATCH, 0, "ada"), (MATCH, 0, "bea"), (NO_MATCH, 0, "")])
        self.assertEqual({(passage.basis.attempts, passage.basis.compared) for passage in passages}, {(3, 2)})
        entries = {entry.sequence: entry for entry in self.entries("/Walk")}
        self.assertEqual(sorted(entries[passage.receipt.sequence].outcome for passage in passages), ["MATCH", "MATCH", "NO_MATCH"])
        self.assertEqual(self.daemon.metrics()['biomatch_decisions_total{method="Walk",decision="MATCH",reason="NONE",class="lane"}'], 2)

    def test_a_passage_has_few_searches_however_many_frames(self):
        walk = self.walk()
        for step in range(20):
            walk.show(scene((self.stranger, 300 + 5 * step, 100)))
        self.assertEqual(outcome(walk.answer(1)), (NO_MATCH, 0, ""))
        self.assertEqual(len(walk.end()), 1)
        self.assertEqual([entry.outcome for entry in self.entries("/Walk")], ["UNDECIDED", "UNDECIDED", "NO_MATCH"])

    def test_two_people_never_get_one_name(self):
        walk = self.walk()
        frame = walk.show(scene((self.ada[0], 100, 100), (self.ada[1], 600, 100)))
        self.assertEqual([face.by_place for face in frame.faces], [True, True])
        self.assertEqual(list(map(outcome, walk.end())), [(REFER, common.REASON_OTHER_FITS_BETTER, "")] * 2)
        # The second one comes when the first has the name.
        walk = self.walk()
        walk.show(scene((self.ada[0], 100, 100)))
        walk.answer(1)
        walk.show(scene((self.ada[0], 110, 100), (self.ada[1], 600, 100)))
        self.assertEqual(list(map(outcome, walk.end())), [(MATCH, 0, "ada"), (REFER, common.REASON_OTHER_FITS_BETTER, "")])

    def test_who_takes_the_place_of_a_known_person_is_somebody_else(self):
        walk = self.walk()
        walk.show(scene((self.ada[1], 300, 100)))
        self.assertEqual(self.by_x(walk.show(scene((self.stranger, 300, 100)))), [2])
        self.assertEqual(list(map(outcome, walk.end())), [(MATCH, 0, "ada"), (NO_MATCH, 0, "")])

    def test_a_camera_falls_silent(self):
        walk = self.walk("hurry")
        walk.show(scene((saved(opened(self.ada[1]).filter(ImageFilter.GaussianBlur(6))), 300, 100)))
        answer = walk.answer(1)
        self.assertEqual(outcome(answer), (REFER, common.REASON_FACE_NOT_RECOGNISABLE, ""))
        self.assertGreaterEqual(answer.elapsed_ms, 1000)
        self.assertTrue(answer.hint.texts and answer.box.width and answer.camera == "front")
        # Seen well at last, the same person has another passage.
        walk.show(scene((self.ada[1], 300, 100)))
        named = walk.end()[1]
        self.assertEqual(outcome(named), (MATCH, 0, "ada"))
        self.assertEqual((answer.next.step, answer.next.hint, named.next.step), (common.STEP_CAPTURE_AGAIN, answer.hint, common.STEP_GO_ON))

    def test_rubbish(self):
        walk = self.walk()
        for data, more, reason in ((b"no picture", {}, "IMAGE_FORMAT"), (self.bea[:3000], {}, "IMAGE_TRUNCATED"), (b"", {}, "FIELD_MISSING"),
                                   (bytes(3 << 20), {}, "IMAGE_TOO_LARGE"), (self.bea, {"camera": "a/b"}, "INVALID_ARGUMENT")):
            self.assertEqual(walk.show(data, **more).error.reason, reason)
        for i in range(17):
            frame = walk.show(png(64, 64), camera="c%d" % i)
            self.assertEqual((frame.error.reason, len(frame.faces)), ("INVALID_ARGUMENT" if i == 16 else "", 0))
        self.assertEqual(walk.show(scene((self.bea, 300, 100)), camera="c0").number, 23)
        self.assertEqual(list(map(outcome, walk.end())), [(MATCH, 0, "bea")])

    def test_frames_beyond_the_window_are_dropped(self):
        walk, data = self.walk(), scene((self.bea, 300, 100))
        with stopped(self.daemon.workers()):
            for _ in range(20):
                walk.send(data)
            dropped = [walk.read() for _ in range(4)]
        self.assertEqual([(frame.number, frame.error.reason) for frame in dropped], [(n, "OVERLOADED") for n in range(17, 21)])
        self.assertEqual(list(map(outcome, walk.end())), [(MATCH, 0, "bea")])

    def test_lists(self):
        request = lanes.ExpectRequest(purpose="walk", request_id="r", name="coach", subject_ids=["bea"])
        request.until.FromSeconds(int(time.time()) + 3600)
        self.lane.call(LANES + "Expect", request, lanes.ExpectResponse)
        walk = self.walk(expected_list="coach")
        ada, bea = self.by_x(walk.show(scene((self.ada[0], 100, 100), (self.bea, 600, 100))))
        walk.show(scene((self.stranger, 350, 100)), expected_list="gone")
        walk.end()
        self.assertEqual((outcome(walk.answer(ada)), outcome(walk.answer(bea))), ((NO_MATCH, 0, ""), (MATCH, 0, "bea")))
        self.assertEqual((walk.answer(3).decision, walk.answer(3).error.reason), (0, "LIST_UNKNOWN"))

    def test_denied(self):
        walk = self.walk("gate")
        self.assertEqual(walk.show(self.bea).error.reason, "PURPOSE_DENIED")
        with self.assertRaises(grpc.RpcError) as caught:
            walk.end()
        self.assertEqual(told(caught.exception)[0], "PURPOSE_DENIED")

    def test_a_stream_that_breaks_leaves_nothing(self):
        walk = self.walk()
        walk.show(scene((self.stranger, 100, 100), (self.bea, 600, 100)))
        walk.send(scene((self.stranger, 100, 100)))
        walk.news.cancel()
        walk.requests.put(None)
        wait_for(lambda: self.daemon.metrics()["biomatch_calls_open"] == 0, "the end of all calls")

    def test_a_daemon_that_ends_answers_first(self):
        walk = self.walk()
        walk.show(scene((self.stranger, 100, 100)))
        self.daemon.process.send_signal(signal.SIGTERM)
        self.assertEqual(outcome(walk.answer(1)), (NO_MATCH, 0, ""))
        with self.assertRaises(grpc.RpcError) as caught:
            walk.read()
        walk.requests.put(None)
        self.assertEqual(caught.exception.code(), grpc.StatusCode.UNAVAILABLE)
        self.assertEqual(self.daemon.process.wait(), 0, self.daemon.log())


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
