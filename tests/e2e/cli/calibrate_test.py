#!build/venv/bin/python3 -B
# Build: release
# Workers: real
"""biomatch calibrate: on the sample photographs, and on drawn templates whose rates are counted here."""
import base64
import glob
import json
import os
import re
import subprocess
import sys
import tempfile
import unittest

import numpy as np
import yaml

import support  # noqa: F401
from harness import BUILD, FETCHED, MODEL, ROOT, dimension, run
from served import pack_with

PEOPLE = os.path.join(ROOT, "build/samples/people")
DIM = dimension()


class CalibrateTest(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="biomatch-calibrate-")
        self.addCleanup(scratch.cleanup)
        self.dir = scratch.name
        self.pack = pack_with(self)

    def path(self, name):
        return os.path.join(self.dir, name)

    def calibrate(self, *args):
        # fontconfig, below cairo, keeps what it has read.
        with open(self.path("leaks"), "w", encoding="ascii") as file:
            print("leak:libfontconfig", file=file)
        return run(BUILD + "/biomatch", "calibrate", *args, env={
            **os.environ, "LSAN_OPTIONS": "print_suppressions=0:suppressions=" + self.path("leaks")})

    def refused(self, text, *args):
        done = self.calibrate(*args)
        self.assertEqual(done.returncode, 6, done.stdout + done.stderr)
        self.assertIn(text, done.stderr)
        return done

    def draw(self, people, pictures):
        """Unit templates around one of each person, and a file of them."""
        rng = np.random.default_rng(7)
        base = np.repeat(rng.normal(size=(people, DIM)), pictures, axis=0)
        rows = base + rng.normal(scale=1.2, size=base.shape)
        rows = (rows / np.linalg.norm(rows, axis=1, keepdims=True)).astype(np.float32)
        owners = np.repeat(np.arange(people), pictures)
        with open(self.path("drawn"), "w", encoding="ascii") as file:
            print(json.dumps({"model": MODEL, "dimension": DIM}), file=file)
            for owner, row in zip(owners, rows):
                print(json.dumps({"label": "p%d" % owner, "reason": "OK", "template": [float(x) for x in row]}), file=file)
            print(json.dumps({"label": "p0", "reason": "NO_FACE"}), file=file)
        return owners, rows

    def points(self):
        with open(self.path("pack/manifest.yaml"), encoding="utf-8") as file:
            found = re.findall(r"\{fmr: (\S+), score: (\S+)\} # FMR (\S+) .*FNMR (\S+) ", file.read())
        return [[float(x) for x in point] for point in found]

    def test_drawn_templates(self):
        owners, rows = self.draw(60, 3)
        done = self.calibrate(self.pack, "-", "--templates", self.path("drawn"), "--output", self.path("out"), "--write",
                              "--id", "drawn-1", "--source", "drawn, not of faces")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("failure to acquire: 1 of 181 pictures", done.stdout)
        self.assertRegex(done.stdout, r"NO_FACE +1\n")
        scores = (rows @ rows.T)[np.triu_indices(len(rows), 1)]
        same = (owners[:, None] == owners[None, :])[np.triu_indices(len(rows), 1)]
        self.assertIn("%d mate pairs, %d non-mate pairs" % (same.sum(), (~same).sum()), done.stdout)
        points = self.points()
        self.assertEqual([point[0] for point in points], [0.1, 0.05, 0.02, 0.01, 0.005, 0.002])
        for target, score, fmr, fnmr in points:
            self.assertAlmostEqual(fmr, (scores[~same] >= score).mean(), delta=0.005 * fmr)
            self.assertAlmostEqual(fnmr, (scores[same] < score).mean(), delta=1e-4)
            self.assertLessEqual(fmr, target)
        for name in ("det.svg", "det.png", "calibration.yaml"):
            self.assertGreater(os.path.getsize(self.path("out/" + name)), 400)
        # The daemon's own reader takes the manifest, and another run replaces what it wrote.
        again = self.calibrate(self.pack, "-", "--templates", self.path("drawn"), "--write", "--id", "drawn-2", "--source", "x")
        self.assertEqual(again.returncode, 0, again.stderr)
        with open(self.path("pack/manifest.yaml"), encoding="utf-8") as file:
            manifest = file.read()
        self.assertEqual(manifest.count("\ncalibration:"), 1)
        self.assertIn("id: drawn-2", manifest)
        self.assertEqual(self.points(), points)

    def test_groups(self):
        """The rates within groups, against counting; a person may be in several, or in none."""
        owners, rows = self.draw(60, 3)
        rows[owners < 20] += 0.05  # strangers of this group are alike
        rows /= np.linalg.norm(rows, axis=1, keepdims=True)
        with open(self.path("drawn"), encoding="ascii") as file:
            lines = [json.loads(line) for line in file]
        for line, row in zip(lines[1:], rows):
            line["template"] = [float(x) for x in row]
        with open(self.path("drawn"), "w", encoding="ascii") as file:
            file.writelines(json.dumps(line) + "\n" for line in lines)
        groups = {"alike": range(20), "first": range(10), "others": range(20, 50)}
        with open(self.path("groups.csv"), "w", encoding="utf-16") as file:  # as a spreadsheet has it
            print("Groups", "Name;Group", *["P%d;%s" % (i, name) for name in groups for i in groups[name]], "nobody;first",
                  "p58;-", "p59;others", "p59;-", sep="\n", file=file)
        done = self.calibrate(self.pack, "-", "--templates", self.path("drawn"), "--groups", self.path("groups.csv"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("1 of 64 rows name nobody who has a picture", done.stderr)
        with open(self.path("pack/manifest.yaml"), encoding="utf-8") as file:
            points = dict(re.findall(r"\{fmr: (\S+), score: (\S+)\}", file.read()))
        table = [[field.strip() for field in line.split("|")[1:-1]] for line in done.stdout.splitlines()
                 if re.search(r"\| 1e-0[345] \|", line) and line.count("|") == 9]
        self.assertEqual([row[0] for row in table[::3]], ["all", "alike", "first", "others"])
        self.assertEqual([row[1:3] for row in table[::3]], [["58", "175"], ["20", "61"], ["10", "31"], ["30", "90"]])
        for place, people in enumerate([range(58), *groups.values()]):
            chosen = np.isin(owners, people)
            scores, owner = rows[chosen] @ rows[chosen].T, owners[chosen]
            same = owner[:, None] == owner
            for row in table[3 * place:3 * place + 3]:
                score = float(points[row[4]])
                fmr = (scores[~same] >= score).mean()
                self.assertAlmostEqual(float(row[5].split()[0]), fmr, delta=0.005 * fmr + 1e-12)
                self.assertAlmostEqual(float(row[6]), fmr / float(row[4]), delta=0.06)
                missed = (scores[same & ~np.eye(len(same), dtype=bool)] < score).mean()
                self.assertAlmostEqual(float(row[7].split()[0]), 100 * missed, delta=0.006)
        for text, content in (("line 2: not NAME,GROUP", "name,group\np1\n"), ("nobody who has a picture", "x,y\n")):
            with open(self.path("groups.csv"), "w", encoding="ascii") as file:
                file.write(content)
            self.refused(text, self.pack, "-", "--templates", self.path("drawn"), "--groups", self.path("groups.csv"))
        self.refused("cannot be read", self.pack, "-", "--templates", self.path("drawn"), "--groups", self.dir + "/none")

    def test_crowds(self):
        """A group whose strangers are alike is held to the promised rate; its mates still match, and others stay."""
        rng, people = np.random.default_rng(3), 500
        crowd, space = np.arange(people) < 200, np.zeros(DIM)
        space[:24] = 0.135  # what the group's faces have in common
        base = rng.normal(size=(people, DIM)) / DIM ** 0.5 + crowd[:, None] * space
        rows = np.repeat(base, 2, axis=0) + rng.normal(size=(2 * people, DIM)) / 45
        rows /= np.linalg.norm(rows, axis=1, keepdims=True)
        with open(self.path("drawn"), "w", encoding="ascii") as file:
            print(json.dumps({"model": MODEL, "dimension": DIM}), file=file)
            for i, row in enumerate(rows):
                print(json.dumps({"label": "p%d" % (i // 2), "reason": "OK", "template": list(row)}), file=file)
        # Half of the people are learnt from; the others are measured.
        for name, part in (("learnt", 0), ("measured", 1)):
            with open(self.path(name), "w", encoding="ascii") as file:
                print(*["p%d,%s" % (i, "crowd" if crowd[i] else "others") for i in range(people) if i % 2 == part],
                      sep="\n", file=file)

        def measured():
            done = self.calibrate(self.pack, "-", "--templates", self.path("drawn"), "--groups", self.path("measured"))
            self.assertEqual(done.returncode, 0, done.stderr)
            rows = [line.split("|") for line in done.stdout.splitlines() if re.match(r"\| (crowd|others) ", line)]
            return {row[1].strip(): (float(row[7]), float(row[8].split()[0])) for row in rows}
        before = measured()
        self.assertGreater(before["crowd"][0], 10)
        learnt = self.calibrate("--crowds", self.pack, "-", "--templates", self.path("drawn"), "--groups", self.path("learnt"),
                                "--write", "--source", "drawn")
        self.assertEqual(learnt.returncode, 0, learnt.stderr)
        self.assertRegex(learnt.stdout, "crowd: 100 people, margin 0[.][0-9]+\n")
        self.assertRegex(learnt.stdout, "others: 150 people, margin -?0[.][0-9]+: not needed")
        after = measured()
        self.assertLess(after["crowd"][0], before["crowd"][0] / 3)
        self.assertLess(after["crowd"][1], 1)
        self.assertEqual(after["others"], before["others"])
        self.assertEqual(self.calibrate("--crowds", self.pack, PEOPLE).returncode, 2)

    def test_wide_crowds(self):
        """Two large groups lean to one side, and each to its own: strangers are held apart, and nobody is locked out."""
        rng, people = np.random.default_rng(4), 3000
        group, sides = np.arange(people) // 1000, np.eye(DIM)[:3]
        lean = np.array([0 * sides[0], sides[0] + sides[1] / 2, sides[0] + sides[2] / 2])[group] * rng.uniform(0, 1.0, (people, 1))
        rows = np.repeat(rng.normal(size=(people, DIM)) / DIM ** 0.5 + lean, 2, axis=0) + rng.normal(size=(2 * people, DIM)) / 45
        with open(self.path("drawn"), "w", encoding="ascii") as file:
            print(json.dumps({"model": MODEL, "dimension": DIM}), file=file)
            for i, row in enumerate(rows):
                if i % 2 == 0 or i % 20 < 4:  # few have a second picture
                    print(json.dumps({"label": "p%d" % (i // 2), "reason": "OK", "template": list(row.round(4))}), file=file)
        for name, part in (("learnt", 0), ("measured", 1)):
            with open(self.path(name), "w", encoding="ascii") as file:
                print(*["p%d,%s" % (i, "g%d" % group[i] if i % 2 == part else "-") for i in range(people)], sep="\n", file=file)
        templates = ("--templates", self.path("drawn"), "--groups")

        def measured():
            done = self.calibrate(self.pack, "-", *templates, self.path("measured"))
            self.assertEqual(done.returncode, 0, done.stderr)
            rows = sorted(line.split("|") for line in done.stdout.splitlines() if re.match(r"\| g\d ", line))
            return [(float(row[7]), float(row[8].split()[0])) for row in rows]

        def learn():
            done = self.calibrate("--crowds", self.pack, "-", *templates, self.path("learnt"), "--write", "--source", "it's drawn")
            self.assertEqual(done.returncode, 0, done.stderr)
            with open(self.path("pack/manifest.yaml"), encoding="utf-8") as file:
                return yaml.safe_load(file)["crowds"]
        shipped = [{"source": "others", "margin": 0.125, "weights": base64.b64encode(np.float32([0, 1, 0])).decode(),
                    "axes": base64.b64encode(bytes(DIM - 1) + b"\x7f").decode()}]
        with open(self.path("pack/manifest.yaml"), "a", encoding="utf-8") as file:
            print("crowds:", json.dumps(shipped), file=file)
        before, crowds, after = measured(), learn(), measured()
        self.assertGreater(min(before[1][0], before[2][0]), 100)
        self.assertLess(max(times for times, _ in after), 15)
        self.assertEqual([missed for _, missed in after], [0, 0, 0])
        self.assertEqual([crowd["source"] for crowd in crowds[len(shipped):]], ["it's drawn"] * 2)
        self.assertEqual([{**crowds[0], "axes": crowds[0]["axes"].replace(" ", "")}], shipped)

    def test_photographs(self):
        """Ten photographs are looked at by the real worker, and are too few; their templates are kept."""
        kept = self.path("templates")
        self.refused("too few for any rate", self.pack, PEOPLE, "--templates", kept)
        with open(kept, encoding="utf-8") as file:
            first, *lines = [json.loads(line) for line in file]
        self.assertEqual(first, {"model": MODEL, "dimension": DIM})
        self.assertEqual([line["label"] for line in lines].count("ada"), 2)
        ada = [np.array(line["template"]) for line in lines if line["label"] == "ada"]
        self.assertGreater(ada[0] @ ada[1], 0.6)
        again = self.refused("too few for any rate", self.pack, "-", "--templates", kept)
        self.assertIn("0 of 10 pictures", again.stdout)

    def test_refusals(self):
        self.draw(3, 2)
        with open(self.path("drawn"), encoding="ascii") as file:
            lines = file.readlines()

        def refuse(text, *content):
            with open(self.path("bad"), "w", encoding="ascii") as file:
                file.writelines(content)
            self.refused(text, self.pack, "-", "--templates", self.path("bad"))
        refuse("empty")
        refuse("line 1: not JSON", "label,template\n")
        refuse("no templates of " + MODEL, '{"model": "other/1", "dimension": %d}\n' % DIM, *lines[1:])
        refuse("line 2: not a template of %d" % DIM, lines[0], '{"label": "x", "reason": "OK", "template": [1, 2]}\n')
        refuse("line 2: not a template of %d" % DIM, lines[0], '{"label": "x"}\n')
        refuse("line 3: not JSON", *lines[:2], lines[2][:100])
        refuse("two pictures of a person", *lines[:2])
        refuse("empty", lines[0])
        self.refused("no picture", self.pack, self.dir + "/pack/model")
        self.refused("cannot be read", self.pack, self.path("nowhere"))
        self.refused("nowhere: No such", self.path("nowhere"), PEOPLE)
        self.assertEqual(self.calibrate(self.pack).returncode, 2)
        self.assertEqual(self.calibrate(self.pack, PEOPLE, "--write").returncode, 2)
        os.mkdir(self.path("people"))
        self.refused("no picture", self.pack, self.path("people"))
        with open(self.path("people/x_1.jpg"), "wb") as file:
            file.write(b"no picture")
        done = self.refused("two pictures of a person", self.pack, self.path("people"))
        self.assertIn("IMAGE_FORMAT", done.stdout)

    def test_attacks(self):
        """What the shares are of; photographs made small are no attacks, and stand for none."""
        self.pack = FETCHED  # the sample portraits have too little room for three networks
        for kind, scale in (("half", "1/2"), ("quarter", "1/4")):
            os.makedirs(self.path("attacks/" + kind))
            for name in ("ada", "bea", "elsa"):
                pixels = subprocess.run(["djpeg", "-scale", scale, PEOPLE + "/%s/01.jpg" % name], check=True,
                                        stdout=subprocess.PIPE).stdout
                with open(self.path("attacks/%s/%s.jpg" % (kind, name)), "wb") as file:
                    file.write(subprocess.run(["cjpeg"], check=True, input=pixels, stdout=subprocess.PIPE).stdout)
        done = self.calibrate("--pad", self.pack, PEOPLE, self.path("attacks"))
        self.assertEqual(done.returncode, 0, done.stderr)
        rows = [re.findall(r"(\d+\.\d+)", line) for line in done.stdout.splitlines() if line.startswith("| 0.")]
        self.assertEqual([row[0] for row in rows], ["0.%d" % i for i in range(1, 10)])
        values = np.array([[float(x) for x in row] for row in rows])
        # Threshold; BPCER, and the APCER of each kind, with their intervals; the highest APCER.
        self.assertTrue((np.diff(values[:, 1]) >= 0).all())
        for column in (4, 7):
            self.assertTrue((np.diff(values[:, column]) <= 0).all())
            self.assertTrue(np.isin(np.round(values[:, column] * 3 / 100, 3), [0, 1, 2, 3]).all())
        self.assertTrue((values[:, 10] == values[:, (4, 7)].max(axis=1)).all())
        self.assertIn("bona fide: 10 judged, 0 without a face", done.stdout)
        self.assertIn("half: 3 judged", done.stdout)
        # Ten pictures of nine people: the threshold refuses the two least live ones, and promises nothing.
        done = self.calibrate("--pad", "--bpcer=0.2", self.pack, PEOPLE, self.path("attacks"))
        threshold, bpcer = map(float, re.search(r"\| at most 20 % \| (\S+) \| +(\S+) %", done.stdout).groups())
        self.assertEqual((0.5 < threshold < 0.85, bpcer), (True, 20))
        self.assertIn("| surely at most 20 % | none: measure more people |", done.stdout)
        self.assertIn("0 too close; 9 people", done.stdout)
        # Each picture twice says no more than once.
        for number, path in enumerate(sorted(glob.glob(PEOPLE + "/*/*.jpg")) * 2):
            folder = self.path("twice/" + os.path.basename(os.path.dirname(path)))
            os.makedirs(folder, exist_ok=True)
            os.symlink(path, "%s/%d.jpg" % (folder, number))
        twice = self.calibrate("--pad", "--bpcer=0.2", self.pack, self.path("twice"), self.path("attacks"))
        self.assertEqual(twice.stdout, done.stdout.replace("10 judged", "20 judged"))
        self.refused("10 too little room", "--pad", "--room=2.5", self.pack, PEOPLE, self.path("attacks"))
        self.refused("no directory for each kind", "--pad", self.pack, PEOPLE, PEOPLE + "/ada")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(argv=sys.argv[:1], verbosity=2)
