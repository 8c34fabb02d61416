#!build/venv/bin/python3 -B
# Needs: debian-python
# Pack: faceplugin
# Build: release
# Workers: real
"""The second view of a face, and the measure of overprints: what faceplugin does with them, and learning it anew."""
import base64
import glob
import json
import os
import re
import sys
import tempfile
import unittest

import numpy as np
from PIL import Image

import support  # noqa: F401
from harness import BUILD, PACK, ROOT, run

sys.path.append(ROOT + "/tests/accuracy")
from overprints import FRESH, TRIED  # noqa: E402

PEOPLE = ROOT + "/build/samples/people"
REFERENCE = 0.639  # the least recognisability that faceplugin enrols
LEAST_DOUBT = 0.02
# The marks that faceplugin doubts less than that. They are known faults: choose no setting by those of FRESH.
SHORT = ("copy", "cancelled", "square-frame", "crease", "guilloche")
# Under these the gate enrols no picture, so there is nothing to doubt.
UNRECOGNISABLE = ("postmark", "raster")


class OverprintsTest(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="biomatch-overprints-")
        self.addCleanup(scratch.cleanup)
        self.dir = scratch.name

    def pack(self, without="nothing", more=""):
        pack = tempfile.mkdtemp(dir=self.dir)
        os.symlink(PACK + "/model", pack + "/model")
        with open(PACK + "/manifest.yaml", encoding="utf-8") as old, open(pack + "/manifest.yaml", "w", encoding="utf-8") as new:
            new.write(re.sub(r"^(%s):\n.*?\n\n" % without, "", old.read(), flags=re.S | re.M) + more)
        return pack

    def pictures(self, mark, people=9):
        folder, paths = tempfile.mkdtemp(dir=self.dir), sorted(glob.glob(PEOPLE + "/*/01.jpg"))
        for number in range(people):
            image = Image.open(paths[number % len(paths)]).convert("RGB")
            image.thumbnail((250, 250))
            mark(image.rotate(number // len(paths), Image.BICUBIC)).save("%s/p%02d.jpg" % (folder, number), quality=92)
        return folder

    def lines(self, pack, pictures):
        kept = tempfile.mkdtemp(dir=self.dir) + "/templates"
        done = run(BUILD + "/biomatch-calibrate", pack, pictures, "--jobs=1", "--templates", kept)
        self.assertTrue(os.path.exists(kept), done.stderr)
        with open(kept, encoding="utf-8") as file:
            return [line for line in map(json.loads, file) if "template" in line]

    def look(self, pack, pictures, field="recognisability"):
        return np.array([line[field] for line in self.lines(pack, pictures)])

    def learn(self, pack, *pictures):
        return run(BUILD + "/biomatch-calibrate", "--overprints", pack, *pictures, "--jobs=1", "--write", "--source=a: test")

    def test_templates_of_one_view_stay_valid(self):
        alike = (self.look(PACK, PEOPLE, "template") * self.look(self.pack("mirror|overprints"), PEOPLE, "template")).sum(1)
        self.assertEqual(len(alike), 10)
        self.assertGreater(alike.min(), 0.96)
        self.assertLess(alike.max(), 0.999)

    def test_a_centre_takes_its_share_off_the_axis(self):
        axis = np.round(127 * self.look(PACK, PEOPLE + "/ada", "template")[0]).astype(np.int8)
        centre = "centre: {share: 0.25, axis: %s}\n" % base64.b64encode(axis.tobytes()).decode()
        plain, centred = (self.look(self.pack("mirror|overprints", more), PEOPLE, "template") for more in ("", centre))
        axis = axis / np.linalg.norm(axis)
        wanted = plain - 0.25 * np.outer(plain @ axis, axis)
        np.testing.assert_allclose(centred, wanted / np.linalg.norm(wanted, axis=1, keepdims=True), atol=1e-5)

    def doubts(self, marks):
        """For each mark, the mean recognisability that the measure takes off pictures that can be enrolled; None without any."""
        folder, doubts = tempfile.mkdtemp(dir=self.dir), {}
        for kind, mark in marks.items():
            os.rename(self.pictures(mark), folder + "/" + kind)
        bare, whole = self.lines(self.pack("overprints"), folder), self.lines(PACK, folder)
        for kind in marks:
            before, after = (np.array([line["recognisability"] for line in lines if line["label"] == kind]) for lines in (bare, whole))
            usable = before >= REFERENCE
            self.assertEqual(list(usable), list(after >= REFERENCE), kind + ": a suspicion has refused a picture")
            doubts[kind] = np.mean((before - after)[usable]) if usable.any() else None
            print("%-13s %d can be enrolled, doubt %s" % (kind, usable.sum(), "%.3f" % doubts[kind] if usable.any() else "-"))
        return doubts

    def test_unknown_overprints_are_doubted_but_for_those_listed(self):
        doubts = self.doubts({**FRESH, "guilloche": TRIED["guilloche"]})
        short = [kind for kind, doubt in doubts.items() if doubt is not None and doubt <= LEAST_DOUBT]
        print("short of a doubt of %g: %s" % (LEAST_DOUBT, ", ".join(short)))
        self.assertCountEqual(short, SHORT)
        self.assertCountEqual([kind for kind, doubt in doubts.items() if doubt is None], UNRECOGNISABLE)

    def test_the_card_names_those_that_fall_short(self):
        with open(ROOT + "/config/packs/faceplugin/README.md", encoding="utf-8") as file:
            point = re.search(r"^- \*\*Some marks are hardly noticed\*\*:([^.]*)", file.read(), re.M)
        self.assertCountEqual(re.findall("`(.*?)`", point.group(1)), SHORT)

    def test_faint_overprints_that_settings_were_chosen_with_are_doubted(self):
        doubts = self.doubts({kind: TRIED[kind] for kind in ("void-faint", "large-letter")})
        self.assertGreater(doubts["void-faint"], LEAST_DOUBT)
        self.assertGreater(doubts["large-letter"], 0.07)

    def test_learning(self):
        self.check_learning("overprints")

    def test_learning_with_one_view(self):
        self.check_learning("mirror|overprints")

    def check_learning(self, without):
        pack, mark = self.pack(without, "overprints: {layer: PRelu_12}\n"), TRIED["void-faint"]
        printed = self.pictures(mark)
        before = self.look(pack, printed)
        done = self.learn(pack, self.pictures(lambda image: image, 52), self.pictures(mark, 52))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertGreater(np.median((before - self.look(pack, printed))[before >= REFERENCE]), 0.05)
        self.assertGreater(np.median(self.look(pack, self.pictures(lambda image: image))), 0.75)

    def test_refusals(self):
        for pack, text in ((self.pack(), "too few usable faces"), (self.pack("overprints"), "names no map"),
                           (self.pack("recognisability"), "has no gate"),
                           (self.pack("mirror", "mirror: {zoom: 0}\n"), "zoom needs a number from 0.8"),
                           (self.pack(more="centre: {share: 0.5, axis: AQID}\n"), "axis has 3 numbers"),
                           (self.pack("overprints", "overprints: {layer: x, weights: AAAA}\n"), "two floats a channel")):
            done = self.learn(pack, PEOPLE + "/ada", PEOPLE + "/ada")
            self.assertEqual(done.returncode, 6, text)
            self.assertIn(text, done.stderr)

    def test_the_script_repeats_itself(self):
        os.mkdir(self.dir + "/people")
        os.symlink(PEOPLE + "/ada", self.dir + "/people/ada")
        for out in ("/one", "/two"):
            self.assertEqual(run(ROOT + "/scripts/overprints", self.dir + "/people", self.dir + out, "6").returncode, 0)
        self.assertEqual(len(glob.glob(self.dir + "/one/*/ada/*.jpg")), 12)
        self.assertEqual(run("diff", "-r", self.dir + "/one", self.dir + "/two").returncode, 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
