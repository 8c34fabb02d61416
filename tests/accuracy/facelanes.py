#!build/venv/bin/python3 -B
"""The figures of tests/accuracy/README.md.

Usage: facelanes.py BUILD_DIR PICTURES [PART...]

PICTURES has a folder for each person, with faces that stand as in Labeled Faces in the Wild. The parts are expected, walk,
moving, behind, prints, load, narrow, cameras and hints; each has a daemon of its own, and always draws the same pictures. Shares come with
Wilson's 95 % interval, which takes trials for independent.
"""

import collections
import concurrent.futures
import glob
import os
import random
import statistics
import sys
import time

import grpc
from frames import interval
from PIL import ImageEnhance, ImageFilter, ImageOps

PICTURES = os.path.abspath(sys.argv.pop(2)) if len(sys.argv) > 2 else sys.exit(__doc__)
sys.argv[2:] = ["Measure.test_" + part for part in sys.argv[2:]]
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e/support"))

import unittest  # noqa: E402

from facefirst import LANES, MATCH, NO_MATCH, REFER, Lanes, Walk, opened, saved, scene, tableau  # noqa: E402
from harness import BUILD, PACK, run, wait_for  # noqa: E402
from messages import analysis, common, enrolment, lanes, matching  # noqa: E402
from served import ANALYSIS, ENROLMENT, MATCHING, POLICY, Client, picture, read  # noqa: E402
from walkers import KINDS, Person, Pose, play, render  # noqa: E402

PURPOSE = "  - {name: %s, legal_basis: test, classes: [lane], galleries: [\"*\"], priority: lane, %s}\n"
SEARCH = "gallery_size: 420, max_candidates: 5, target_fpir: "
LANE = "search_fmr: 0.1, " + SEARCH  # The rates are measured without a floor.
EXPECTED, STRANGERS, SCENES = 420, 1000, 60
FAULTS = {
    "dark": lambda one: ImageEnhance.Brightness(one).enhance(0.35),
    "blurred": lambda one: one.filter(ImageFilter.GaussianBlur(2)),
    "tilted": lambda one: one.rotate(12),
}
WAYS = {
    "as it is": lambda one: one,
    "very dark": lambda one: ImageEnhance.Brightness(one).enhance(0.2),
    "very bright": lambda one: ImageEnhance.Brightness(one).enhance(2.5),
    "strong blur": lambda one: one.filter(ImageFilter.GaussianBlur(3)),
    "tilted by 30 degrees": lambda one: one.rotate(30),
    "far away": lambda one: one.resize((70, 70)),
    "cut at the picture's left": lambda one: one.crop((105, 0, 250, 250)),
    "cut at the chin": lambda one: one.crop((0, 0, 250, 155)),
}


def share(k, n):
    return "%.2f %% (%.2f to %.2f; %d of %d)" % (100 * k / n, *(100 * end for end in interval(k, n)), k, n)


def both(function, items):
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        return list(pool.map(function, items))


def everybody():
    """The pictures of those who are enrolled, with two at least, and of the others."""
    people = [sorted(glob.glob(folder + "*.jpg")) for folder in sorted(glob.glob(PICTURES + "/*/"))]
    random.Random(1).shuffle(people)
    known = [paths for paths in people if len(paths) > 1][:EXPECTED + 50]  # some pictures are refused
    return known, [paths for paths in people if paths not in known]


def some(n):
    return [read(path) for path in random.Random(1).sample(sorted(glob.glob(PICTURES + "/*/*.jpg")), n)]


class Measure(Lanes):
    policy = POLICY + "".join(PURPOSE % pair for pair in (
        ("search", "operations: [identify, expect, enrol], pictures: files, identify_for: admission, " + LANE + "0.01"),
        ("loose", "operations: [identify], pictures: files, identify_for: admission, " + LANE + "0.5"),
        ("walk", "operations: [walk], pictures: files, max_frames: 3, decide_within: 10m, " + LANE + "0.01"),
        ("live", "operations: [walk], pictures: files, max_frames: 3, decide_within: 10m, pad: refer, pad_threshold: 0.5, " + LANE + "0.01"),
        ("fit", "operations: [verify], pictures: files, target_fmr: 0.001, better_fit: true, cases: {open: [refer], keep: 1h}, " + SEARCH + "0.05"),
        ("watched", "operations: [verify], pictures: files, target_fmr: 0.001, compare_cameras: true")))

    def start(self, **options):
        if self.id().endswith("expected"):
            done = run(BUILD + "/bench/serve", "fill", self.path("store"), self.path("store.key"), PACK, "register:%d" % (100000 - EXPECTED))
            self.assertEqual(done.returncode, 0, done.stderr)
        return super().start(**options)

    def templates(self, paths):
        """None for a picture that is refused."""
        def template(path):
            try:
                return common.Probe(template=self.lane.extract(read(path)))
            except grpc.RpcError as error:
                self.assertEqual(error.code(), grpc.StatusCode.FAILED_PRECONDITION)
                return None
        return both(template, paths)

    def enrol(self, known, galleries=("people",)):
        """The first pictures; gives the pictures by subject."""
        enrolled = {}
        for number, reference in enumerate(self.templates(paths[0] for paths in known)):
            for gallery in galleries if reference and len(enrolled) < EXPECTED else ():
                self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                    purpose="search", request_id=gallery + str(number), gallery=gallery, subject_id="p%d" % number, reference=reference),
                    enrolment.EnrolResponse)
                enrolled["p%d" % number] = known[number]
        return enrolled

    def mates(self, enrolled):
        """Up to three further pictures of each, as subject and template."""
        pairs = [(subject, path) for subject, paths in enrolled.items() for path in paths[1:4]]
        return [(subject, probe) for (subject, _), probe in zip(pairs, self.templates(path for _, path in pairs)) if probe]

    def identify(self, probe, gallery="people", purpose="search", **named):
        return self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(
            purpose=purpose, galleries=[gallery], probe=probe, filter=matching.IdentifyFilter(**named)), matching.IdentifyResponse)

    def analyse(self, data):
        return self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="gate", image=common.Image(data=data)),
                              analysis.AnalyseResponse)

    def test_expected(self):
        known, others = everybody()
        enrolled = self.enrol(known, ("people", "register"))
        request = lanes.ExpectRequest(purpose="search", request_id="e", gallery="register", name="flight", subject_ids=list(enrolled))
        request.until.FromSeconds(int(time.time()) + 3600)
        self.lane.call(LANES + "Expect", request, lanes.ExpectResponse)
        mates, strangers = self.mates(enrolled), [one for one in self.templates(paths[0] for paths in others[:STRANGERS]) if one]
        ways = {"a gallery of their own": {}, "named with the call": {"gallery": "register", "subject_ids": list(enrolled)},
                "on a list": {"gallery": "register", "expected_list": "flight"}}
        took = collections.defaultdict(list)
        for kind, probes in (("picture", map(picture, some(200))), ("template", strangers)):
            for probe in probes:
                for name, way in ways.items():
                    began = time.perf_counter()
                    self.identify(probe, **way)
                    took[name, kind].append(time.perf_counter() - began)
        print("\n| %d travellers | missed | strangers named | time for a picture | for a template |\n|---|--:|--:|--:|--:|" % len(enrolled))
        for name, way in ways.items():
            missed = sum([one.subject_id for one in self.identify(probe, **way).candidates[:1]] != [subject] for subject, probe in mates)
            named = sum(self.identify(probe, **way).decision == MATCH for probe in strangers)
            print("| %s | %s | %s | %.2f | %.2f |" % (name, share(missed, len(mates)), share(named, len(strangers)), *(
                statistics.median(took[name, kind]) / statistics.median(took["a gallery of their own", kind]) for kind in ("picture", "template"))))

    def passages(self, group):
        """Three people come nearer in three frames of two cameras; each camera has another picture, where there are two."""
        walk, theirs = Walk(self.lane, purpose="walk", gallery="people"), collections.defaultdict(set)
        for step in range(3):
            for at, camera in enumerate(("front", "side")):
                row = group[::-1] if at else group
                people = [(read(paths[at % len(paths)]), 20 + 310 * i + 8 * step, 100) for i, (_, paths) in enumerate(row)]
                for face in walk.show(scene(*people, height=170 + 40 * step), camera=camera).faces:
                    # Pictures show bystanders, too.
                    for i, (_, x, y) in enumerate(people):
                        middle = 85 + 20 * step
                        if face.passage and 0 < x + middle - face.box.x < face.box.width and 0 < y + middle - face.box.y < face.box.height:
                            theirs[tuple(row[i][1])].add(face.passage)
        walk.end()
        return [(subject, [walk.answer(number) for number in theirs[tuple(paths)]]) for subject, paths in group]

    def test_walk(self):
        known, others = everybody()
        people = [(subject, paths[1:]) for subject, paths in self.enrol(known).items()] + [("", paths) for paths in others[:STRANGERS * 6 // 10]]
        random.Random(1).shuffle(people)
        results = sum(both(self.passages, (people[i:i + 3] for i in range(0, len(people), 3))), [])
        print("\n| people | own name | another name | not registered | referred | more than one passage |\n|---|--:|--:|--:|--:|--:|")
        for title, wanted in (("registered", True), ("strangers", False)):
            counts, theirs = collections.Counter(), [pair for pair in results if bool(pair[0]) == wanted]
            for subject, answers in theirs:
                names = {one.known.subject_id for one in answers if one.decision == MATCH}
                counts["another" if names - {subject} else "own" if names else
                       NO_MATCH if any(one.decision == NO_MATCH for one in answers) else REFER] += 1
                counts["several"] += len(answers) > 1
            print("| %s | %s |" % (title, " | ".join(share(counts[what], len(theirs)) for what in ("own", "another", NO_MATCH, REFER, "several"))))

    def test_moving(self):
        """Of those whom Identify names by one sharp frame. Strangers queue, too: each new answer is another chance for them."""
        known, others = everybody()
        people = [Person(subject, opened(read(paths[1]))) for subject, paths in self.enrol(known).items()]
        people = [one for one in people[:SCENES * 13 // 10] if one.subject in [
            found.subject_id for found in self.identify(picture(render([Pose(one, 400, 320)])[0])).candidates]][:SCENES]
        strangers = [Person("", opened(read(paths[0]))) for paths in others[:3 * SCENES]]
        print("\n| scene | own name | another name | more answers than people |\n|---|--:|--:|--:|")
        for title, kind, ones in [(kind, kind, people) for kind in ("stand", *KINDS)] + [("strangers queue", "queue", strangers)]:
            def counts(seed, kind=kind, ones=ones):
                walk = Walk(self.lane, purpose="walk", gallery="people")
                opens = play(walk, kind, seed, ones[seed], strangers[seed])
                return (any(who.subject == name for who, name in opens), any(who.subject != name for who, name in opens),
                        len(walk.passages) > (2 if kind in KINDS[2:] else 1))
            print("| %s | %s |" % (title, " | ".join(share(sum(column), len(ones)) for column in zip(*both(counts, range(len(ones)))))), flush=True)

    def wait_behind(self, purpose, ahead, first, later):
        """Returns the names for which the gate may open. `first` waits behind a nearer person, and turns into `later` before its turn."""
        walk, at_gate = Walk(self.lane, purpose=purpose, gallery="people"), set()
        for step in range(9):
            x = 200 + 6 * step
            people = [(first if step < 5 else later, 230 + 8 * step, x, 270)] + [(ahead, 460, 700 + step, 270)] * (step < 7)
            faces = walk.show(tableau(*people, size=(960, 540)), after_ms=200).faces
            at_gate |= {face.passage for face in faces if step >= 7 and face.passage and not face.by_place and 0 < x - face.box.x < face.box.width}
        walk.end()
        return {walk.answer(passage).known.subject_id for passage in at_gate} - {""}

    def test_behind(self):
        """These are the scenes in which faces stay unread."""
        known, others = everybody()
        enrolled = list(self.enrol(known[:SCENES // 2]).items())

        def opens(i):
            subject, own, ahead = enrolled[i][0], read(enrolled[i][1][1]), read(enrolled[i - 1][1][1])
            sheet = saved(ImageOps.expand(opened(own), 15, "white"))
            return [subject in self.wait_behind(purpose, ahead, first, later) for purpose, first, later in (
                ("walk", own, own), ("walk", own, read(others[i][0])), ("live", sheet, sheet))]
        print("\n| behind a nearer person | the gate may open |\n|---|--:|")
        for title, column in zip(("a traveller", "a stranger who takes the traveller's place", "a print"), zip(*both(opens, range(len(enrolled))))):
            print("| %s | %s |" % (title, share(sum(column), len(column))))

    def test_prints(self):
        """A print with a white border is carried towards the camera."""
        def answers(paths):
            sheet, walk = ImageOps.expand(opened(read(paths[1])), 15, "white"), Walk(self.lane, purpose="live", gallery="people")
            faces = [face for step in range(12) for height in [200 + 28 * step] for face in walk.show(scene(
                (saved(sheet.rotate(step % 5 - 2)), 480 - height // 2, 270 - height // 2), height=height)).faces
                if face.box.x < 480 < face.box.x + face.box.width and face.box.y < 270 < face.box.y + face.box.height]
            walk.end()
            return "".join("A" if face.reason == common.REASON_PRESENTATION_ATTACK else
                           "M" if face.passage and not face.by_place and walk.answer(face.passage).decision == MATCH else "" for face in faces)
        results = both(answers, list(self.enrol(everybody()[0][:SCENES]).values()))
        caught = [one for one in results if "A" in one]
        print("\nPrints that are named: %s. Called an attack: %s. Of these, a gate may open later: %s." % (
            share(sum("M" in one for one in results), len(results)), share(len(caught), len(results)), share(sum("AM" in one for one in caught), len(caught))))

    def test_load(self):
        enrolled = list(self.enrol(everybody()[0][:100]).values())
        print("\n| people in view | frames a second with two workers | cores for 10 frames a second |\n|--:|--:|--:|")
        for n in (2, 10):
            frames = [scene(*((read(paths[1]), 10 + 250 * (i % 5) + step, 60 + 300 * (i // 5)) for i, paths in enumerate(enrolled[:n])),
                            size=(1280, 720), height=240) for step in range(10)]
            walk, began = Walk(self.lane, purpose="walk", gallery="people"), time.perf_counter()
            for i in range(104):
                if i < 100:
                    walk.send(frames[i % 10])
                while i >= 4 and walk.read() is None:
                    pass
            rate = 100 / (time.perf_counter() - began)
            walk.end()
            print("| %d | %.1f | %.1f |" % (n, rate, 2 * 10 / rate))

    def test_narrow(self):
        mates = self.mates(self.enrol(everybody()[0]))
        wrong = [(one.subject_id, probe) for subject, probe in mates for one in self.identify(probe, purpose="loose").candidates
                 if one.subject_id != subject]
        print("\n| claims that match | with `renew` | referred by `better_fit` |\n|---|--:|--:|")
        for title, claims in (("true", mates), ("false, by somebody who is enrolled", wrong)):
            matched = [(claim, answer) for claim in claims if (answer := self.lane.verify(*claim)).decision == MATCH]
            print("| %s | %s | %s |" % (title, share(sum(answer.renew for _, answer in matched), len(matched)), share(
                sum(self.lane.verify(*claim, purpose="fit").decision == REFER for claim, _ in matched), len(matched))))

    def differing(self, gate):
        return [name.split('"')[3] for name in self.daemon.metrics() if name.startswith('biomatch_camera_differs{camera="hall/lane/%d"' % gate)]

    def test_cameras(self):
        """A fault begins in the middle of a block, which is the worst moment."""
        pictures, draw, gates = some(2000), random.Random(1), []
        self.lane.enrol("ada", picture(self.ada[0]))
        for i in range(20):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/g%d" % i), "biomatch://example/hall/lane/%d" % i)
            gates.append(Client(self, self.daemon.port, "g%d" % i))

        def passes(gate, n, change=lambda one: one):
            both(lambda data: gates[gate].verify("ada", picture(saved(change(opened(data)))), purpose="watched"), draw.sample(pictures, n))
        for gate in range(20):
            passes(gate, 70)
        print("\n| one of 20 cameras is | after 200 passages it differs in | other cameras that differ |\n|---|---|--:|")
        for gate, (name, change) in enumerate(FAULTS.items()):
            passes(gate, 200, change)
            wait_for(lambda: self.differing(gate), "a finding")  # pylint: disable=W0640
            print("| %s | %s | %d |" % (name, ", ".join(self.differing(gate)), sum(bool(self.differing(i)) for i in range(gate + 1, 20))))
        lines = []
        for answer in both(self.analyse, pictures):
            values = {one.component: one.value for one in answer.quality}
            lines.append(" ".join(str(value) for value in (*(values.get(getattr(common, "QUALITY_COMPONENT_" + name), "nan") for name in (
                "RECOGNISABILITY", "UNDER_EXPOSURE", "OVER_EXPOSURE", "SHARPNESS")), answer.pose.roll if values else "nan", 100 * (not answer.usable))))
        print("False alarms of 20 sound cameras in 120 months:", run(BUILD + "/bench/siblings", "120", input="\n".join(lines)).stdout)

    def test_hints(self):
        kinds = {value: name[10:] for name, value in vars(common).items() if name.startswith("HINT_KIND_")}
        print("\n| picture | the most frequent hints, per cent of 200 |\n|---|---|")
        for name, change in WAYS.items():
            hints = collections.Counter(kinds[answer.hint.kind] for answer in both(self.analyse, [saved(change(opened(one))) for one in some(200)]))
            print("| %s | %s |" % (name, ", ".join("%s %.0f" % (kind, n / 2) for kind, n in hints.most_common(4))), flush=True)


if __name__ == "__main__":
    unittest.main(verbosity=0)
