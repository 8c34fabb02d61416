#!build/venv/bin/python3 -B
"""For whom the rates hold: the figures of docs/accuracy.md on portraits, children, ageing, relatives and registers.

Usage: people.py BUILD_DIR FACES CUHK FGNET FIW odd|even|all [PART...]

FACES   has lfw_dev, london and ontario, each with a folder for each person, and lfw_dev_groups.csv; see also tests/e2e/support/studio.py
CUHK    has the student photographs of the CUHK Face Sketch database: f-005-01.jpg, ...
FGNET   has the FG-NET Aging Database: 001A02.JPG, ...
FIW     has train_relationships.csv and the training part of Families in the Wild: F0001/MID1/P00001_face0.jpg, ...

Of the last three, only the people with odd or even numbers are used, or all. The parts are pack, registers and rules.
A hash makes LFW's people odd or even, too: registers have one half, and test the other (the odd one for all).
Every decision is a daemon's. Templates are kept in build/accuracy/people.shelf; delete it if pack or worker change.
Brackets are 95 % intervals, from resampling people. Draws are always the same.
"""

import collections
import concurrent.futures
import itertools
import os
import random
import shelve
import struct
import sys
from typing import Any, NamedTuple

import face_sets
import grpc
import numpy as np
from face_sets import Picture
from frames import read_calibration, threshold
from PIL import Image

if len(sys.argv) < 7 or sys.argv[6] not in ("odd", "even", "all"):
    sys.exit(__doc__)
FACES, CUHK, FGNET, FIW = map(os.path.abspath, sys.argv[2:6])
NUMBERS = {"odd": {1}, "even": {0}, "all": {0, 1}}[sys.argv[6]]
sys.argv[2:] = ["Measure.test_" + part for part in sys.argv[7:]]
sys.path.insert(0, os.path.join(face_sets.HERE, "../e2e/support"))

import unittest  # noqa: E402

import studio  # noqa: E402
import yaml  # noqa: E402
from drawn import Seal  # noqa: E402
from facefirst import MATCH, opened, saved  # noqa: E402
from harness import PACK, ROOT, wait_for  # noqa: E402
from messages import admin, analysis, common, enrolment, matching  # noqa: E402
from served import ADMIN, ANALYSIS, ENROLMENT, MATCHING, POLICY, Client, Served, picture, read, told  # noqa: E402

TARGETS = (1e-3, 1e-4)
# No score is above its cosine, and no threshold below the pack's. So the daemon is not asked about pairs below this.
LEAST_COSINE = threshold(read_calibration(PACK), TARGETS[0]) - 0.001
LEAST_REFERENCE = yaml.load(read(PACK + "/manifest.yaml"), yaml.CSafeLoader)["recognisability"]["reference"]
# Above this cosine, two press photographs show one person under two names.
SAME_PERSON = 0.62
BANDS = {"0 to 6": (0, 6), "7 to 10": (7, 10), "11 to 17": (11, 17), "adults": (18, 99)}
DRAWS = {"press": 1, "portraits": 30, "mixed": 6, "album": 24, "overprinted": 2}
# So many of FG-NET's 82 people can be left out of a register, and it still has enough people for a sample.
ALBUM_TESTED = 12
PURPOSE = "  - {name: %s, legal_basis: test, classes: [lane], priority: lane, raw_scores: true, target_fmr: %g, %s}\n"
REGISTER = ("operations: [compare, identify, enrol], pictures: files, identify_for: duplicates, target_fpir: 0.05, gallery_size: 2000,"
            " max_candidates: 1, galleries: [%s]")


class Face(NamedTuple):
    of: Picture
    vector: Any
    probe: Any


class Pairs(NamedTuple):
    """Pairs of faces, by their places in the list."""
    faces: list[Face]
    a: Any
    b: Any


def purpose_of(register, target):
    return "%s-%d" % (register, round(1 / target))


def policy():
    text = POLICY + PURPOSE % ("photo", 1e-3, "operations: [compare], pictures: files, portrait: true, neighbours: off")
    for target in TARGETS:
        text += PURPOSE % (purpose_of("pack", target), target, REGISTER % "'*'" + ", neighbours: off")
        for name in ("%s%d" % (kind, draw) for kind, n in DRAWS.items() for draw in range(n)):
            text += PURPOSE % (purpose_of(name, target), target, REGISTER % name)
    return text


def each(function, items, at_once=8):
    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        return list(pool.map(function, items))


def wavy(data):
    """Fine wavy lines, as documents have over a photograph."""
    photo = opened(data)
    y, x = np.mgrid[:photo.height, :photo.width]
    lines = np.clip(3 * np.sin(x * 0.7 + 2 * np.sin(y / 7)) - 2, 0, 1)
    return saved(Image.composite(Image.new("RGB", photo.size, (245, 245, 245)), photo, Image.fromarray((lines * 60).astype(np.uint8))))


def pairs_of(faces, wanted):
    found = [(i, j) for (i, a), (j, b) in itertools.permutations(enumerate(faces), 2) if wanted(a.of, b.of)]
    return Pairs(faces, *np.array(found, int).reshape(-1, 2).T)


def strangers(faces):
    family = np.unique([face.of.family for face in faces], return_inverse=True)[1]
    return Pairs(faces, *np.nonzero(np.triu(family[:, None] != family, 1)))


def press_strangers(faces):
    pairs = strangers(faces)
    differ = cosines(pairs) < SAME_PERSON
    return Pairs(faces, pairs.a[differ], pairs.b[differ])


def mates(faces):
    """Of faces that are sorted by person, two of each at most."""
    at = np.array([i for i in range(1, len(faces)) if faces[i].of.person == faces[i - 1].of.person])
    return Pairs(faces, at, at - 1)


def aged(faces, band):
    return [face for face in faces if BANDS[band][0] <= face.of.age <= BANDS[band][1]]


def older_references(faces, band, least, most):
    """A probe of this age, and a reference from so many years before. An adult's reference is an adult's, too."""
    low, high = BANDS[band]
    return pairs_of(faces, lambda a, b: a.person == b.person and low <= a.age <= high and least <= a.age - b.age <= most
                    and (low < 18 or b.age >= 18))


def kin(faces):
    """Blood relatives, in different photographs."""
    known = face_sets.relatives(FIW)
    return pairs_of(faces, lambda a, b: a.family == b.family and a.person < b.person and frozenset((a.person, b.person)) in known
                    and os.path.basename(a.path).split("_")[0] != os.path.basename(b.path).split("_")[0])


def one_each(faces, key=lambda of: of.person):
    return list({key(face.of): face for face in faces}.values())


def cosines(pairs):
    vectors = np.array([face.vector for face in pairs.faces])
    return (vectors @ vectors.T)[pairs.a, pairs.b]


def share(pairs, counted, unit):
    """The share of pairs that are counted, in this unit, with its interval."""
    family = np.unique([face.of.family for face in pairs.faces], return_inverse=True)[1]
    n, a, b = family.max() + 1, family[pairs.a], family[pairs.b]
    every, some = (np.bincount(a * n + b, weights, n * n).reshape(n, n) for weights in (None, counted))
    drawn = np.random.default_rng(1).multinomial(n, np.full(n, 1 / n), 400).astype(float)
    sums = [((drawn @ table) * drawn).sum(1) + (drawn - drawn ** 2) @ table.diagonal() for table in (some, every)]
    if not counted.any():
        return "0 of %d pairs" % len(counted)
    return "%s (%s to %s)" % tuple(figure(value / unit) for value in (counted.mean(), *np.nanquantile(sums[0] / sums[1], (0.025, 0.975))))


def pool(draws):
    """The pairs of several draws as one, and those that are counted."""
    starts = np.cumsum([0] + [len(pairs.faces) for pairs, _ in draws])
    sides = (np.concatenate([pairs[side] + start for (pairs, _), start in zip(draws, starts)]) for side in (1, 2))
    return Pairs([face for pairs, _ in draws for face in pairs.faces], *sides), np.concatenate([counted for _, counted in draws])


def figure(value):
    return "%.0f" % value if value >= 9.95 else "%.1f" % value


def table(*heads):
    print("\n| %s |\n|---|%s" % (" | ".join(heads), "--:|" * (len(heads) - 1)))


def row(*cells):
    print("| %s |" % " | ".join(map(str, cells)), flush=True)


class Measure(Served):
    workers = 2
    policy = policy()

    def setUp(self):
        super().setUp()
        self.seal, self.answers = Seal(self.path("store.key")), {}
        os.makedirs(ROOT + "/build/accuracy", exist_ok=True)
        self.shelf = self.enterContext(shelve.open(ROOT + "/build/accuracy/people.shelf"))

    def extract(self, data):
        """The template and its recognisability, or the reason why there is none."""
        try:
            sealed = self.lane.extract(data).data
        except grpc.RpcError as error:
            self.assertEqual(error.code(), grpc.StatusCode.FAILED_PRECONDITION)
            return told(error)[0]
        plain = self.seal.cipher.decrypt(sealed[:12], sealed[12:], self.seal.digest)
        return np.frombuffer(plain[:-4], "<f4"), struct.unpack("<f", plain[-4:])[0]

    def look(self, pictures, change=bytes):
        new = [one for one in pictures if change.__name__ + one.path not in self.shelf]
        for one, found in zip(new, each(lambda one: self.extract(change(read(one.path))), new, 3)):
            self.shelf[change.__name__ + one.path] = found
        return [self.shelf[change.__name__ + one.path] for one in pictures]

    def faces(self, pictures, change=bytes):
        """Those that the service accepts as references."""
        return [Face(one, found[0], self.seal.probe(*found)) for one, found in zip(pictures, self.look(pictures, change))
                if not isinstance(found, str) and found[1] >= LEAST_REFERENCE]

    def compare(self, purpose, a, b):
        """Whether they match, and by how much the score is above its threshold."""
        key = purpose, a.probe.template.data[:12], b.probe.template.data[:12]
        if key not in self.answers:
            answer = self.lane.call(MATCHING + "Compare", matching.CompareRequest(purpose=purpose, probe=a.probe, reference=b.probe),
                                    matching.CompareResponse)
            self.assertEqual(bool(answer.basis.sample_id), not purpose.startswith("pack"))
            self.answers[key] = answer.decision == MATCH, answer.raw.score - answer.raw.threshold
        return self.answers[key]

    def ask(self, pairs, asked, purpose):
        matched, lead, at = np.zeros(len(pairs.a), bool), np.full(len(pairs.a), -1.0), np.nonzero(asked)[0]
        for i, answer in zip(at, each(lambda i: self.compare(purpose, pairs.faces[pairs.a[i]], pairs.faces[pairs.b[i]]), at)):
            matched[i], lead[i] = answer
        return matched, lead

    def matches(self, pairs, register="pack"):
        """Which pairs match, for each target."""
        found = [cosines(pairs) >= LEAST_COSINE]
        for target in TARGETS:
            found.append(self.ask(pairs, found[-1], purpose_of(register, target))[0])
        return found[1:]

    def leads(self, pairs):
        return self.ask(pairs, cosines(pairs) >= LEAST_COSINE, purpose_of("pack", TARGETS[0]))[1]

    def print_strangers(self, title, pictures, pairs_in=strangers):
        pairs = pairs_in(self.faces(pictures))
        row(title, len({face.of.person for face in pairs.faces}), figure(100 - 100 * len(pairs.faces) / len(pictures)),
            *(share(pairs, matched, target) for matched, target in zip(self.matches(pairs), TARGETS)))

    def print_misses(self, title, genuine, others):
        """At the target of 1e-3; then at thresholds that 0.1 % and 0.05 % of these strangers really reach, if those are higher."""
        bars = np.maximum(np.quantile(self.leads(others), (0.999, 0.9995)), 0)
        row(title, len(genuine.a), *(share(genuine, self.leads(genuine) < bar, 0.01) for bar in (0, *bars)))

    def test_pack(self):
        press, album, families = face_sets.lfw(FACES + "/lfw_dev"), face_sets.fgnet(FGNET, NUMBERS), face_sets.fiw(FIW, NUMBERS)
        table("strangers", "people", "refused, %", "times 1e-3", "times 1e-4")
        self.print_strangers("LFW", face_sets.first(press, 1), press_strangers)
        self.print_strangers("FIW", families)
        self.print_strangers("London", face_sets.by_folder(FACES + "/london", "*_neutral.jpg"))
        self.print_strangers("Ontario", face_sets.by_folder(FACES + "/ontario"))
        self.print_strangers("CUHK", face_sets.cuhk(CUHK, NUMBERS))
        for band, (low, high) in BANDS.items():
            self.print_strangers("FG-NET, " + band, [one for one in album if low <= one.age <= high])
        print("\nFG-NET, %d pictures:" % len(album), dict(collections.Counter(found for found in self.look(album) if isinstance(found, str))))

        album, press = self.faces(album), self.faces(press)
        table("missed at 1e-4, %: age at the gate", "reference 1 to 2 years old", "3 to 5", "6 to 10", "11 to 20")
        for band in BANDS:
            spans = [older_references(album, band, *years) for years in ((1, 2), (3, 5), (6, 10), (11, 20))]
            row(band, *(share(pairs, ~self.matches(pairs)[1], 0.01) if len(pairs.a) >= 30 else "" for pairs in spans))

        table("missed, %", "pairs", "at a target of 1e-3", "at a true FMR of 0.1 %", "of 0.05 %")
        self.print_misses("LFW", mates(press), press_strangers(one_each(press)))
        for band, years in (("adults", 10), ("11 to 17", 5), ("7 to 10", 5)):
            self.print_misses("%s, reference up to %d years old" % (band, years), older_references(album, band, 1, years), strangers(aged(album, band)))

        pairs = kin(self.faces(families))
        table("relatives", "pairs", "match at 1e-3, %", "at 1e-4, %")
        row("FIW", len(pairs.a), *(share(pairs, matched, 0.01) for matched in self.matches(pairs)))

    def enrol(self, registers):
        """Returns once the daemon has a sample of each. It makes them as it starts."""
        for name, faces in registers.items():
            self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="office", request_id=name, name=name),
                             admin.CreateGalleryResponse)
            each(lambda request: self.lane.call(ENROLMENT + "Enrol", request, enrolment.EnrolResponse), [
                enrolment.EnrolRequest(purpose=purpose_of("pack", TARGETS[0]), request_id="%s-%d" % (name, i), gallery=name,
                                       subject_id="p%d" % i, reference=face.probe) for i, face in enumerate(faces)])
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon = self.start()
        self.lane, self.office = Client(self, self.daemon.port, "lane"), Client(self, self.daemon.port, "admin")
        wait_for(lambda: all(any(survey.sample_id for survey in self.office.call(ADMIN + "GetGallery", admin.GetGalleryRequest(
            purpose="office", name=name), admin.GetGalleryResponse).surveys) for name in registers), "the samples")

    def named(self, gallery, register, faces):
        return np.array(each(lambda face: self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(
            purpose=purpose_of(register, TARGETS[0]), galleries=[gallery], probe=face.probe), matching.IdentifyResponse).decision == MATCH, faces))

    def draw_register(self, kind, draw, sets):
        """The faces of the register, and by set the faces of the families who are tested against it."""
        chance, inside, outside = random.Random("%s%d" % (kind, draw)), {}, {}

        def split(name, n=None):
            families = sorted({face.of.family for face in sets[name]})
            chosen = set(chance.sample(families, len(families) // 2 if n is None else min(n, len(families))))
            inside[name] = one_each([face for face in sets[name] if face.of.family in chosen],
                                    lambda of: (of.person, sum(of.age >= low for low, _ in BANDS.values())))
            outside[name] = [face for face in sets[name] if face.of.family not in chosen]

        if kind == "overprinted":
            split("wavy")
        elif kind == "press":
            inside["lfw"] = one_each(sets["other lfw"])
        elif kind == "album":  # one picture of everybody who is not tested, at any age
            tested = chance.sample(sorted({face.of.person for face in sets["fgnet"]}), ALBUM_TESTED)
            rest = [face for face in sets["all fgnet"] if face.of.person not in tested]
            inside["fgnet"] = one_each(chance.sample(rest, len(rest)))
            outside["fgnet"] = [face for face in sets["fgnet"] if face.of.person in tested]
        elif kind == "portraits":  # two fifths
            split("cuhk")
            split("other lfw", len(inside["cuhk"]) * 3 // 2)
        else:  # 4 %. FG-NET's people are enrolled once in each band of ages.
            for name in ("cuhk", "fgnet", "fiw"):
                split(name)
            split("other lfw", 25 * len(inside["cuhk"]) - sum(map(len, inside.values())))
        return sum(inside.values(), []), {**outside, "lfw": sets["lfw"]}

    def judge_register(self, kind, name, outside, register):
        """Rows of the table: their titles, the pairs, those that are counted, and the unit."""
        def times(title, pairs):
            return [("%s, times 1e%d" % (title, np.log10(target)), pairs, matched, target)
                    for matched, target in zip(self.matches(pairs, register), TARGETS)]

        def missed(title, pairs):
            return [("%s missed at 1e%d, %%" % (title, np.log10(target)), pairs, ~matched, 0.01)
                    for matched, target in zip(self.matches(pairs, register), TARGETS)]

        def album(band, years):
            return (times("FG-NET " + band, strangers(aged(outside["fgnet"], band)))[:1]
                    + missed("FG-NET %s, reference up to %d years old," % (band, years), older_references(outside["fgnet"], band, 1, years))[1:])

        if kind == "overprinted":
            return times("LFW under wavy lines", press_strangers(outside["wavy"]))
        if kind == "album":
            return album("11 to 17", 2) + times("FG-NET of all ages", strangers(outside["fgnet"]))
        if kind == "press":
            women = face_sets.lfw_women(FACES + "/lfw_dev_groups.csv")
            groups = {"LFW": outside["lfw"], "women": [face for face in outside["lfw"] if os.path.basename(face.of.person) in women]}
            return [one for title, faces in groups.items() for one in missed(title, mates(faces)) + times(title, press_strangers(one_each(faces)))]
        probes = Pairs(outside["cuhk"], *[np.arange(len(outside["cuhk"]))] * 2)
        rows = times("CUHK", strangers(probes.faces)) + [("CUHK named at an FPIR of 5 %, %", probes, self.named(name, register, probes.faces), 0.01)]
        if kind == "portraits":
            return rows
        relatives = kin(outside["fiw"])
        rows.append(("relatives who match at 1e-4, %", relatives, self.matches(relatives, register)[1], 0.01))
        return rows + album("7 to 10", 5) + album("11 to 17", 5) + album("adults", 10) + missed("LFW", mates(outside["lfw"]))[1:]

    def test_registers(self):
        press, tested = face_sets.lfw(FACES + "/lfw_dev"), max(NUMBERS)
        sets = {"lfw": self.faces(face_sets.half(press, tested)), "other lfw": self.faces(face_sets.half(press, 1 - tested)),
                "wavy": self.faces(face_sets.first(press, 1)[::3], wavy), "cuhk": self.faces(face_sets.cuhk(CUHK, NUMBERS)),
                "fgnet": self.faces(face_sets.fgnet(FGNET, NUMBERS)), "all fgnet": self.faces(face_sets.fgnet(FGNET, {0, 1})),
                "fiw": self.faces(face_sets.fiw(FIW, NUMBERS))}
        drawn = {(kind, "%s%d" % (kind, draw)): self.draw_register(kind, draw, sets) for kind, n in DRAWS.items() for draw in range(n)}
        self.enrol({name: inside for (_, name), (inside, _) in drawn.items()})
        for kind, n in DRAWS.items():
            found = collections.defaultdict(lambda: ([], []))
            for name in ("%s%d" % (kind, draw) for draw in range(n)):
                for column, register in enumerate(("pack", name)):
                    for title, pairs, counted, unit in self.judge_register(kind, name, drawn[kind, name][1], register):
                        found[title, unit][column].append((pairs, counted))
            table("register %s: %d people, %d draws" % (kind, len(drawn[kind, name][0]), n), "pack alone", "corrected", "trials", "counted")
            for (title, unit), columns in found.items():
                pooled = [pool(draws) for draws in columns]
                row(title, *(share(*one, unit) for one in pooled), len(pooled[0][1]), " and ".join(str(counted.sum()) for _, counted in pooled))

    def test_rules(self):
        probe = common.Probe(template=self.lane.extract(self.ada[0]))
        light = {common.QUALITY_COMPONENT_UNDER_EXPOSURE, common.QUALITY_COMPONENT_DYNAMIC_RANGE, common.QUALITY_COMPONENT_NATURAL_COLOUR}
        wall = {common.QUALITY_COMPONENT_BACKGROUND_UNIFORMITY}

        def fails(rules, photo):
            answer = self.lane.call(MATCHING + "Compare", matching.CompareRequest(purpose="photo", probe=probe, reference=picture(saved(photo))),
                                    matching.CompareResponse)
            return any(check.value < check.minimum and check.component in rules for check in answer.reference.checks)

        def needs_light(photo):
            return self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="gate", image=common.Image(data=saved(photo))),
                                  analysis.AnalyseResponse).hint.kind == common.HINT_KIND_MORE_LIGHT

        ways = {"fail for light or background": lambda photo: fails(light | wall, photo)}
        for left in (0.7, 0.5, 0.3):
            ways["at %.0f %% brightness: fail for light" % (100 * left)] = lambda photo, left=left: fails(light, studio.dimmed(photo, left))
            ways["at %.0f %% brightness: MORE_LIGHT" % (100 * left)] = lambda photo, left=left: needs_light(studio.dimmed(photo, left))
        for name, pattern in studio.PATTERNS.items():
            ways["before %s: fail for the background" % name] = lambda photo, pattern=pattern: fails(wall, studio.before(photo, pattern))
        sitters = list(studio.sitters(FACES + "/london"))
        groups = [[one.photo for one in sitters if (one.origin == "black") == is_black] for is_black in (True, False)]
        table("London portraits", "of %d Black people" % len(groups[0]), "of %d others" % len(groups[1]))
        for title, way in ways.items():
            row(title, *(sum(each(way, photos, 2)) for photos in groups))


if __name__ == "__main__":
    unittest.main(verbosity=0)
