#!build/venv/bin/python3 -B
# Needs: data
# Build: release
# Workers: real
"""Portrait rules and hints on people of every skin and hair, who all sat in one light before one wall.

The faces are looked for in BIOMATCH_DATA, by default shared/data beside the repository.
"""
import os
import unittest

from PIL import Image, ImageOps

import support  # noqa: F401
import studio
from facefirst import saved
from harness import DATA, ROOT
from messages import analysis, common, matching
from served import ANALYSIS, MATCHING, POLICY, Served, picture
from sharing import shares_daemon

FACES = os.path.join(DATA, "faces")
LIGHT = {common.QUALITY_COMPONENT_UNDER_EXPOSURE, common.QUALITY_COMPONENT_DYNAMIC_RANGE, common.QUALITY_COMPONENT_NATURAL_COLOUR}
BACKGROUND = common.QUALITY_COMPONENT_BACKGROUND_UNIFORMITY
# They look to the right of the picture, and to its left.
PROFILES = {"George_Clooney_0002": 1, "Coco_dEste_0001": 1, "Allan_Houston_0001": -1, "Franz_Muentefering_0003": -1}


@shares_daemon
class PortraitsTest(Served):
    workers = 1
    policy = POLICY + "  - {name: photo, legal_basis: test, classes: [lane], operations: [compare, analyse], pictures: files, priority: lane,\n" \
                      "     target_fmr: 0.001, portrait: true}\n"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.everybody = list(studio.sitters(FACES + "/london"))
        cls.black = [one for one in cls.everybody if one.origin == "black"]
        cls.others = [one for one in cls.everybody if one.origin != "black"][::4]

    def broken_rules(self, photo):
        if not hasattr(self, "probe"):
            self.probe = common.Probe(template=self.lane.extract(self.ada[0]))
        answer = self.lane.call(MATCHING + "Compare", matching.CompareRequest(purpose="photo", probe=self.probe, reference=picture(saved(photo))),
                                matching.CompareResponse)
        self.assertTrue(answer.reference.checks)
        return {check.component for check in answer.reference.checks if check.value < check.minimum}

    def analyse(self, photo, purpose="gate"):
        return self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose=purpose, image=common.Image(data=saved(photo))),
                              analysis.AnalyseResponse)

    def mean_exposure(self, sitters, change):
        return sum(quality.value for one in sitters for quality in self.analyse(change(one.photo)).quality
                   if quality.component == common.QUALITY_COMPONENT_UNDER_EXPOSURE) / len(sitters)

    def test_neither_skin_nor_hair_breaks_a_rule(self):
        self.assertEqual([one.person for one in self.everybody if self.broken_rules(one.photo) & {BACKGROUND, *LIGHT}], [])

    def test_hints_lead_to_a_portrait_that_compare_accepts(self):
        """The person stands aside, too far away or with a tilted head, and does what the kiosk says."""
        moves = {common.HINT_KIND_COME_CLOSER: ("zoom", 0.1), common.HINT_KIND_STEP_BACK: ("zoom", -0.1), common.HINT_KIND_MOVE_LEFT: ("x", 30),
                 common.HINT_KIND_MOVE_RIGHT: ("x", -30), common.HINT_KIND_MOVE_UP: ("y", -30), common.HINT_KIND_MOVE_DOWN: ("y", 30),
                 common.HINT_KIND_HEAD_STRAIGHT: ("tilt", -7)}
        sitter = next(one for one in self.others if not self.broken_rules(one.photo))
        for start in ({"zoom": 0.6}, {"zoom": 1.4}, {"x": 90}, {"y": -90}, {"tilt": 14}, {"zoom": 0.7, "x": -90, "y": 60}):
            place, hints = {"zoom": 1, "x": 0, "y": 0, "tilt": 0, **start}, []
            while True:
                photo = studio.moved(sitter.photo, **place)
                answer = self.analyse(photo, "photo")
                hints.append(answer.hint.kind)
                if answer.usable:
                    break
                self.assertTrue(hints[-1] in moves and len(hints) < 10, (start, hints, answer.report.checks[:2]))
                place[moves[hints[-1]][0]] += moves[hints[-1]][1]
            self.assertEqual((len(hints) > 1, hints[-1], self.broken_rules(photo)), (True, common.HINT_KIND_READY, set()), start)
        # Nothing that the person does changes the wall.
        striped = studio.before(studio.moved(sitter.photo, 0.85, 0, 0, 0), studio.PATTERNS["stripes"])
        self.assertEqual(self.analyse(striped, "photo").hint.kind, common.HINT_KIND_SEE_OFFICER)

    def test_patterned_walls_fail(self):
        for name, wall in studio.PATTERNS.items():
            passed = [one.person for one in self.black[:3] + self.others[:5] if BACKGROUND not in self.broken_rules(studio.before(one.photo, wall))]
            self.assertEqual(passed, [], name)

    def test_dark_pictures_fail(self):
        for one in self.black[:3] + self.others[:3]:
            for dark in (studio.dimmed(one.photo, 0.3), studio.before(one.photo, 250, light=0.25)):
                self.assertIn(common.QUALITY_COMPONENT_UNDER_EXPOSURE, self.broken_rules(dark), one.person)
                self.assertEqual(self.analyse(dark).hint.kind, common.HINT_KIND_MORE_LIGHT, one.person)

    def test_less_light_costs_everybody_the_same(self):
        """Minima, the weights of frames and cameras go by this value. A camera differs from 9 points on."""
        black, others = (self.mean_exposure(group, lambda photo: studio.dimmed(photo, 0.55)) for group in (self.black, self.others))
        self.assertLess(others, 90)
        self.assertAlmostEqual(black, others, delta=5)

    def test_eyes_show_the_light_before_a_dark_wall(self):
        self.assertGreater(self.mean_exposure(self.black, lambda photo: studio.before(photo, 50)), 95)

    def test_facing_the_camera_needs_no_hint(self):
        hints = {one.person: self.analyse(studio.dimmed(one.photo, 0.7)).hint.kind for one in self.everybody}
        self.assertEqual({person: kind for person, kind in hints.items() if kind != common.HINT_KIND_READY}, {})

    def test_a_profile_is_told_to_turn(self):
        turn = {1: common.HINT_KIND_TURN_RIGHT, -1: common.HINT_KIND_TURN_LEFT}
        for name, side in PROFILES.items():
            with self.subTest(name), Image.open("%s/lfw_dev/%s/%s.jpg" % (FACES, name[:-5], name)) as photo:
                self.assertEqual(self.analyse(photo).hint.kind, turn[side])
                self.assertEqual(self.analyse(ImageOps.mirror(photo)).hint.kind, turn[-side])

    def test_faces_that_fill_the_picture_are_read_and_halves_are_not(self):
        for one in self.black[:3] + self.others:
            with self.subTest(one.person):
                self.assertTrue(self.analyse(one.photo.crop((105, 150, 375, 525))).usable)
                for half in ((240, 0, 480, 617), (0, 0, 240, 617), (0, 0, 480, 380), (0, 284, 480, 617)):
                    self.assertFalse(self.analyse(one.photo.crop(half)).usable, half)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
