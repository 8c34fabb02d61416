#!build/venv/bin/python3 -B
# Build: release
# Workers: real
"""A gate of Walk opens only for the person who stands before it, and for everybody who is known there."""
import json
import os
import sys
import time
import unittest

from PIL import Image, ImageFilter, ImageOps

import support  # noqa: F401
from examples import EXAMPLES, compiled
from facefirst import LANES, MATCH, NO_MATCH, REFER, Lanes, Walk, manual_lane, opened, outcome, saved, scene
from harness import FETCHED, ROOT, SFACE, needs, run, wait_for
from messages import analysis, common, lanes
from served import ANALYSIS, POLICY, picture
from shots import clocked
from walkers import KINDS, SIDE, Person, play

PURPOSE = ("  - {name: %s, legal_basis: test, classes: [lane], operations: [walk, expect], galleries: [people], priority: lane,\n"
           "     target_fpir: 0.001, gallery_size: 20, max_candidates: 2, max_frames: 3, pictures: %s, decide_within: %s}\n")
ADA, STALE = (MATCH, 0, "ada"), (REFER, common.REASON_CAPTURE_NOT_FRESH, "")


class GateTest(Lanes):
    policy = POLICY + "".join(PURPOSE % each for each in (
        ("walk", "files", "10m"), ("hurry", "files", "1s"), ("fresh", "attended", "10m"), ("live", "files", "10m, pad: refer, pad_threshold: 0.001"),
        ("record", "files", "10m, pad: record, pad_threshold: 0.999"), ("strict", "files", "10m, pad: refer, pad_threshold: 0.999")))
    policy += "  - %s\n" % json.dumps(manual_lane("manual", "10m"))

    def setUp(self):
        super().setUp()
        # The stranger has to be recognisable in a scene, and the packs differ in that.
        self.stranger = self.strangers[0 if FETCHED == SFACE else 4]
        self.lane.enrol("ada", picture(self.ada[0]))

    def walk(self, purpose="walk", **more):
        return Walk(self.lane, purpose=purpose, gallery="people", **more)

    def ada_at(self, x, **more):
        return scene((self.ada[1], x, 100), **more)

    def person(self, subject, data):
        box = self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="gate", image=common.Image(data=data)),
                             analysis.AnalyseResponse).report.faces[0].box
        x, y, half = box.x + box.width / 2, box.y + box.height / 2, 0.95 * box.height
        return Person(subject, opened(data).crop((x - half, y - half, x + half, y + half)).resize((SIDE, SIDE)))

    def test_no_scene_hands_on_a_name(self):
        ada, others = self.person("ada", self.ada[1]), [self.person("", data) for data in self.strangers[:4]]
        for seed, kind in enumerate(KINDS + KINDS[2:]):
            with self.subTest(kind, seed=seed):
                opens = play(self.walk(), kind, seed, ada, others[seed % 4])
                self.assertEqual({(who.subject, name) for who, name in opens}, {("ada", "ada")})

    def test_a_covered_face_gets_no_name_from_before_or_behind(self):
        covered = scene((saved(opened(self.stranger).filter(ImageFilter.GaussianBlur(6))), 300, 100))
        walk = self.walk("live")
        faces = [walk.show(data).faces[0] for data in (covered, self.ada_at(300))]
        self.assertEqual([(face.passage, face.by_place) for face in faces], [(1, True), (1, False)])
        walk.show(self.ada_at(302)), walk.show(self.ada_at(304))
        face = walk.show(covered).faces[0]
        self.assertEqual((face.by_place, face.reason), (True, common.REASON_FACE_NOT_RECOGNISABLE))
        self.assertEqual(list(map(outcome, walk.end())), [ADA])
        self.assertEqual((walk.answer(1).frame, walk.answer(1).faces_used), (4, 3))

    def test_liveness_takes_three_frames(self):
        for purpose, frames, answer in (("live", 2, (REFER, common.REASON_LIVENESS_NOT_JUDGED, "")), ("live", 3, ADA), ("record", 1, ADA)):
            walk = self.walk(purpose)
            for step in range(frames):
                walk.show(self.ada_at(300 + step))
            self.assertEqual(list(map(outcome, walk.end())), [answer])
        walk = self.walk("manual")
        self.assertTrue(walk.show(self.ada_at(310)).times.liveness_us)
        self.assertEqual([one.decision for one in walk.end()], [REFER])

    def test_the_bar_follows_a_print(self):
        # Every frame looks live under one purpose, and not under the other.
        sheet = saved(ImageOps.expand(opened(self.ada[1]), 20, "white"))
        walk = self.walk()
        faces = [walk.show(scene((sheet, 300 * (step % 2), 100)), purpose="strict" if step < 3 else "live").faces[0] for step in range(7)]
        self.assertEqual(list(map(outcome, walk.end())), [(REFER, common.REASON_PRESENTATION_ATTACK, "")])
        self.assertEqual({(face.by_place, face.reason) for face in faces}, {(True, common.REASON_PRESENTATION_ATTACK)})

    def test_one_low_frame_stops_nobody(self):
        for low in (1, 3):
            walk = self.walk()
            faces = [walk.show(self.ada_at(300 + step), purpose="strict" if step == low else "live").faces[0] for step in range(5)]
            self.assertEqual(list(map(outcome, walk.end())), [ADA])
            self.assertEqual([face.by_place for face in faces], [step == low for step in range(5)])

    def test_a_better_look_gets_a_new_answer_and_counts(self):
        walk = self.walk()
        for answers, data in enumerate((scene((self.stranger, 300, 100), height=200), scene((self.stranger, 300, 50), height=400)), 1):
            wait_for(lambda data=data, answers=answers: walk.show(data) and len(walk.passages) == answers, "an answer")
        self.assertEqual([(one.decision, one.replaces, one.basis.attempts) for one in walk.end()][1:], [(NO_MATCH, 1, 6)])

    def test_a_reflection_that_has_gone(self):
        walk = self.walk()
        walk.show(scene((self.ada[1], 100, 100), (saved(opened(self.ada[1]).transpose(Image.FLIP_LEFT_RIGHT)), 600, 100)))
        self.assertEqual([walk.answer(n).reason for n in (1, 2)], [common.REASON_OTHER_FITS_BETTER] * 2)
        self.assertEqual([walk.show(self.ada_at(100 + step)).faces[0].by_place for step in range(6)], [True] * 3 + [False] * 3)
        self.assertEqual(list(map(outcome, walk.end()))[2:], [ADA])

    def test_a_list_that_changes(self):
        def expect(*subjects):
            self.lane.call(LANES + "Expect", lanes.ExpectRequest(
                purpose="walk", request_id=os.urandom(8).hex(), name="coach", subject_ids=subjects, until={"seconds": int(time.time()) + 3600}),
                lanes.ExpectResponse)

        def passage():
            return walk.show(data).faces[0].passage

        def last_answer():
            number = wait_for(lambda: (number := passage()) in walk.passages and not walk.passages[number].error.reason and number, "an answer")
            return walk.answer(number)
        walk, data = self.walk(expected_list="coach"), scene((self.ada[0], 300, 100))
        self.assertEqual(walk.answer(passage()).error.reason, "LIST_UNKNOWN")
        wait_for(lambda: passage() > 1, "another try after the error")
        expect("bea")
        refused = last_answer()
        expect("bea")
        self.assertEqual((refused.decision, passage()), (NO_MATCH, refused.passage))
        expect("ada")
        self.assertEqual((outcome(last_answer()), walk.end()[-1].replaces), (ADA, refused.passage))

    def test_a_zone(self):
        data = scene((self.stranger, 100, 100), (self.ada[1], 600, 100))
        for zone, answers in (({"box": {"width": 480, "height": 540}}, [(NO_MATCH, 0, "")]), ({"box": {"x": 480, "width": 480, "height": 540}}, [ADA]),
                              ({"min_face_width": 300}, [])):
            walk = self.walk(zone=zone)
            self.assertEqual(sum(not face.passage for face in walk.show(data).faces), 2 - len(answers))
            self.assertEqual(list(map(outcome, walk.end())), answers)
        walk = self.walk()
        for zone in ({"box": {}}, {"box": {"x": float("nan"), "width": 1, "height": 1}}, {"min_face_width": -1}):
            self.assertEqual(walk.show(data, zone=zone).error.reason, "INVALID_ARGUMENT")
        walk.end()

    def test_a_working_camera_may_repeat_frames(self):
        frames = [self.ada_at(x) for x in range(100, 106)]
        for camera, shown, after_ms in (("twice", [frames[0], frames[1], frames[1], frames[2]], 100), ("whole-seconds", frames[3:], 0)):
            walk = self.walk("fresh")
            self.assertEqual([walk.show(data, camera=camera, after_ms=after_ms).faces[0].by_place for data in shown], [False] * len(shown))
            self.assertEqual(list(map(outcome, walk.end())), [ADA])
        self.assertEqual(self.daemon.events("capture_not_fresh"), 0)

    def test_a_look_alike_inherits_no_name(self):
        self.lane.enrol("twin", picture(self.ada[1]))
        for between, x in (([], 600), ([scene()], 100)):
            walk = self.walk()
            self.assertEqual(outcome(walk.answer(walk.show(scene((self.ada[0], 100, 100))).faces[0].passage)), ADA)
            for data in between:
                walk.show(data)
            walk.show(self.ada_at(x), after_ms=2000)
            self.assertEqual(list(map(outcome, walk.end())), [ADA, (MATCH, 0, "twin")])

    def test_a_slow_camera_keeps_its_passage(self):
        walk = self.walk()
        walk.answer(walk.show(self.ada_at(300)).faces[0].passage)
        self.assertEqual(walk.show(self.ada_at(310), after_ms=2000).faces[0].passage, 1)
        # Elsewhere she is searched anew, and the gate learns that it is the same crossing.
        walk.show(self.ada_at(600), after_ms=2000)
        self.assertEqual([(outcome(one), one.replaces) for one in walk.end()], [(ADA, 0), (ADA, 1)])

    def test_a_frozen_camera_and_the_enrolled_picture(self):
        for camera, frames in (("bytes", [self.ada_at(300)] * 5), ("clock", [clocked(self.ada_at(500), second) for second in range(5)])):
            walk = self.walk("fresh")
            self.assertEqual([walk.show(data, camera=camera, after_ms=900).faces[0].by_place for data in frames], [False] * 3 + [True] * 2)
            self.assertEqual(list(map(outcome, walk.end())), [ADA, STALE])
        metrics = self.daemon.metrics()
        self.assertEqual(metrics['biomatch_stale_captures_total{cause="frozen",class="lane"}'], 4)
        self.assertIn('biomatch_endpoint_stale_captures{endpoint="hall/lane/1/clock",cause="frozen"}', metrics)
        # The camera's clock may stand, too.
        walk, still = self.walk("fresh"), self.ada_at(200)
        wait_for(lambda: walk.show(still, after_ms=0).faces[0].by_place, "the frozen camera to be noticed")
        walk.end()
        walk = self.walk("fresh")
        walk.show(self.ada[0])
        self.assertEqual(outcome(walk.answer(1)), STALE)
        walk.end()

    def test_no_purpose_names_twice_by_one_frame(self):
        walk = self.walk("hurry")
        walk.show(self.ada_at(300))
        self.assertEqual(outcome(walk.answer(1)), ADA)
        # The answer of a passage that nothing decides comes once Ada has been out of view for decide_within.
        walk.answer(walk.show(scene((saved(opened(self.stranger).filter(ImageFilter.GaussianBlur(6))), 600, 100))).faces[0].passage)
        self.assertEqual(outcome(walk.answer(walk.show(self.ada_at(300)).faces[0].passage)), STALE)
        walk.end()

    @needs("release")
    def test_the_examples_open_for_the_nearest_person(self):
        def frame(name, near, far):
            both = opened(scene((far, 60, 100), height=220))
            both.paste(opened(scene((near, 0, 0), size=(400, 400), height=400)), (500, 70))
            both.save(self.path(name + ".jpg"), quality=90)
            return self.path(name + ".jpg")
        behind, before = frame("behind", self.stranger, self.ada[1]), frame("before", self.ada[1], self.stranger)
        for program in ([compiled(EXAMPLES + "/c/lane.c")], [sys.executable, "-B", EXAMPLES + "/python/lane.py"]):
            for frames, opens in ((["gate=" + behind], 0), (["hall=" + before, "gate=" + behind], 0), (["gate=" + behind] + ["gate=" + before] * 2, 1)):
                done = run(*program, "localhost:%d" % self.daemon.port, self.path("pki/ca.pem"), self.path("pki/lane"), "walk", "people", "-", *frames,
                           env={**os.environ, "PYTHONPATH": ROOT + "/clients/python"})
                self.assertEqual((done.returncode, done.stdout.count("open for ada"), done.stdout.count("shut: ") > 0), (0, opens, True),
                                 done.stdout + done.stderr)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
