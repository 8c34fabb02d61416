#!build/venv/bin/python3 -B
"""Whom liveness refers on a camera's first day, and which attacks pass: the figures of docs/accuracy.md#liveness.

Usage: liveness.py BUILD_DIR FORMER CLONES [PART...]

FORMER  is a built checkout of a release before 2.0.0
CLONES  gets a clone of each repository of webcams.csv. Their videos need ffmpeg

The parts are Transactions, Excuses, Padding and Packs. Every answer is a daemon's, under config/hongkong.yaml.
"""
import collections
import itertools
import math
import os
import re
import statistics
import sys
import unittest
from collections.abc import Callable, Iterable
from functools import partial
from typing import Any

import webcams
import yaml

if len(sys.argv) < 4:
    sys.exit(__doc__)
FORMER, CLONES = (os.path.abspath(sys.argv.pop(2)) for _ in range(2))
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e/support"))

from border import PROFILE, THROUGH, Border, may_try_again, prepared, reissued, word  # noqa: E402
from harness import BUILD, DATA, FETCHED, new_pack  # noqa: E402
from releases import Purpose, in_galleries, in_purposes, without  # noqa: E402
from served import picture, png  # noqa: E402
from shots import decoded, encoded, mirrored, padded  # noqa: E402

AGAIN, STOPPED = "again", "stopped"
KIOSK = "passport-application-kiosk"
KINDS = ("honest", "attack")
# The widths at the left, top, right and bottom are shares of the picture's height.
BARS = ((0, 0.17, 0, 0.17), (0.22, 0, 0.22, 0), (0, 0, 0, 0.33), (0, 0.1, 0, 0), (0.3, 0, 0, 0), (0, 0, 0.3, 0), (0.1, 0.1, 0.1, 0.1))
COLOURS = ((0, 0, 0), (16, 16, 16), (128, 128, 128), (0, 135, 0), (255, 255, 255))
QUALITIES = (95, 75)
CLEARANCE = 2  # A clear attack is this far below the threshold, in log odds.


def print_row(*cells: object) -> None:
    print("| %s |" % " | ".join(map(str, cells)), flush=True)


def count(events: list[bool]) -> str:
    return "%d of %d" % (sum(events), len(events))


def tutorials(kind: str) -> list[webcams.Capture]:
    return [one for one in webcams.captures(CLONES) if one.kind == kind and one.camera != webcams.NUAA]


def within(tries: int, fates: list[str]) -> float:
    """Returns the per cent who get through, if each try is drawn from these fates."""
    return 100 * fates.count(THROUGH) / len(fates) * sum((fates.count(AGAIN) / len(fates)) ** earlier for earlier in range(tries))


class Transactions(Border):
    """Each capture is sent once, under an id of its own. An honest person follows the step. An attacker goes on while he can."""

    @classmethod
    def setUpClass(cls) -> None:
        print_row("through, % (the worst camera)", "honest: one try", "three", "attackers: one try", "five", "honest people's other answers")

    def setUp(self) -> None:
        super().setUp()
        self.used_up = set[str]()
        self.portrait = next(self.sitters(DATA + "/faces/london")).document
        self.face = self.office.extracts(self.portrait)

    def fate(self, capture: webcams.Capture, answer: Any, gallery: str, subject: str) -> str:
        if capture.kind == "honest":
            return AGAIN if may_try_again(answer) else STOPPED
        return STOPPED if subject in self.used_up or word(self.office.enrols("preparation", gallery, subject, self.face)) == "EARLIER_FINDING" else AGAIN

    def play(self, gallery: str, send: Callable[[webcams.Capture, str], tuple[Any, bool]]) -> None:
        fates: dict[str, dict[str, list[str]]] = {kind: collections.defaultdict(list) for kind in KINDS}
        words, cells = collections.Counter[str](), []
        for number, capture in enumerate(tutorials("honest") + tutorials("attack")):
            subject = "traveller-%d" % number
            answer, is_through = send(capture, subject)
            self.assertNotEqual(word(answer), "ATTEMPTS_EXCEEDED", "one face has come to one endpoint too often")
            fates[capture.kind][capture.camera].append(THROUGH if is_through else self.fate(capture, answer, gallery, subject))
            words[word(answer)] += capture.kind == "honest" and not is_through
            self.office.erases(gallery, subject)
        for kind, tries, worst in ("honest", 1, min), ("honest", 3, min), ("attack", 1, max), ("attack", 5, max):
            shares = [within(tries, own) for own in fates[kind].values()]
            cells.append("%.1f (%.0f)" % (statistics.mean(shares), worst(shares)))
        print_row(self._testMethodName.removeprefix("test_").replace("_", " "), *cells, dict(+words))

    def gate(self, kind: str, purpose: str, gallery: str, frames: int) -> None:
        """The mirrored first frame stands in for the enrolled photograph of whoever is shown. An attack need only look live."""
        def send(capture: webcams.Capture, subject: str) -> tuple[Any, bool]:
            self.face = self.office.extracts(mirrored(capture.frames[0])) or self.face
            self.office.enrols("preparation", gallery, subject, self.face)
            answer = self.next(kind).verifies(purpose, gallery, subject, capture.frames[:frames])
            return answer, word(answer) == THROUGH if capture.kind == "honest" else answer.probe.liveness.live
        self.play(gallery, send)

    def test_departure(self) -> None:
        self.gate("echannel-departure", "departure", "arrivals", 3)

    def test_registered_departure(self) -> None:
        self.gate("echannel-departure", "registered-departure", "visitors", 3)

    def test_vehicle(self) -> None:
        self.gate("vehicle-echannel", "vehicle-clearance", "drivers", 3)

    def test_card_collection(self) -> None:
        self.gate("id-collection-kiosk", "id-collection", "residents", 1)

    def test_registration(self) -> None:
        """These people have no documents, so they bring a stranger's. At the two kiosks, only liveness counts."""
        def send(capture: webcams.Capture, subject: str) -> tuple[Any, bool]:
            self.office.enrols("preparation", "visitors", subject, self.face)
            answer = self.next("registration-kiosk").enrols("visitor-registration", "visitors", subject, capture.frames[0],
                                                            document={"picture": picture(reissued(self.portrait))})
            return answer, answer.probe.liveness.live
        self.play("visitors", send)

    def test_passport_kiosk(self) -> None:
        def send(capture: webcams.Capture, subject: str) -> tuple[Any, bool]:
            self.office.enrols("preparation", "residents", subject, self.face)
            photograph = reissued(self.portrait)
            answer = self.next(KIOSK).compares("passport-photo", capture.frames[0], photograph)
            if word(answer) == "ATTEMPTS_EXCEEDED":  # This face has attacked this kiosk before. A new daemon has no counts.
                self.doCleanups()
                self.setUp()
                self.office.enrols("preparation", "residents", subject, self.face)
                answer = self.next(KIOSK).compares("passport-photo", capture.frames[0], photograph)
            if capture.kind == "attack" and word(self.next(KIOSK).compares("passport-photo", png(64, 64), photograph)) == "ATTEMPTS_EXCEEDED":
                self.used_up.add(subject)
            return answer, answer.probe.liveness.live
        self.play("residents", send)


class Judge(Border):
    """Says how live single frames look, by the pack's default threshold."""

    pack = ""
    policy = prepared(PROFILE).replace("{name: preparation,", "{name: preparation, pad: record, pad_bpcer: 0.01, pad_room: 1.3, raw_scores: true,")

    def look(self, pictures: Iterable[bytes]) -> list[Any]:
        return [self.office.analyses("preparation", data).report.liveness for data in pictures]

    def passes(self, pictures: Iterable[bytes]) -> str:
        return count([one.live for one in self.look(pictures)])


def former(policy: str) -> str:
    """Returns a policy of today in the language of FORMER, which states what is implied today."""
    def state_guards(purpose: Purpose) -> str:
        pictures = purpose.options.get("pictures", "files")
        if pictures != "files":
            purpose = Purpose(purpose.adding("fresh_captures", "true"))
        if pictures == "unattended":
            purpose = Purpose(purpose.adding("pad", "refer"))
        if "cases" in purpose.operations:
            purpose = Purpose(purpose.adding("officers", "authenticated"))
        if purpose.operations & {"enrol", "update"} and "target_fmr" in purpose.options:
            purpose = Purpose(purpose.adding("faces_differ", "refer"))
        return without("pictures", without("identify_for", purpose.text))
    return in_galleries(partial(re.sub, r"standing: [\w-]+", r"\g<0>, findings_about: face, wrong_pictures: true"))(in_purposes(state_guards)(policy))


def start_judge(case: unittest.TestCase, pack: str, build: str = BUILD, policy: str = Judge.policy) -> Judge:
    judge = Judge()
    judge.pack, judge.installed, judge.policy = pack, build, policy if build == BUILD else former(policy)
    case.addCleanup(judge.doCleanups)
    judge.setUp()
    return judge


def name_miss(answer: Any) -> str:
    raw = answer.probe.liveness.raw
    if word(answer) != "PRESENTATION_ATTACK":
        return "excused"
    return "clear" if raw.score * (1 - raw.threshold) * math.exp(CLEARANCE) < raw.threshold * (1 - raw.score) else "narrow"


class Excuses(unittest.TestCase):
    def test_excuses(self) -> None:
        """First frames that do not look live, under each purpose's rules for pictures. No attempts are counted."""
        purposes, names = yaml.safe_load(Judge.policy)["purposes"], ("departure", "passport-photo")
        usual = {key: value for key, value in purposes[0].items() if key != "galleries"}
        added = [{**usual, "name": "as-" + one["name"], "operations": ["compare"], "pad": "refer",
                  **{key: one[key] for key in ("target_fmr", "min_quality", "poor_pictures")}}
                 for one in purposes if one["name"] in names]
        lines = "".join("  - " + yaml.safe_dump(one, default_flow_style=True, sort_keys=False, width=1000) for one in added)
        policy = Judge.policy.replace("\npurposes:\n", "\npurposes:\n" + lines)
        before, now = (start_judge(self, new_pack(), build, policy) for build in (FORMER + "/build/release", BUILD))
        print_row("frames", "excused as poor", "narrow misses", "clear attacks")
        for kind in KINDS:
            frames = [one.frames[0] for one in tutorials(kind)]
            missed = [data for data, seen in zip(frames, now.look(frames)) if seen.HasField("raw") and not seen.live]
            for title, judge, name in ("gate", now, names[0]), ("kiosk, before", before, names[1]), ("kiosk, now", now, names[1]):
                misses = [name_miss(judge.office.compares("as-" + name, data, png(64, 64))) for data in missed]
                print_row("%s, of %d: %s" % (kind, len(frames), title), *map(misses.count, ("excused", "narrow", "clear")))


class Padding(unittest.TestCase):
    def test_padding(self) -> None:
        """Both builds have the same threshold. Each capture's first frame gets one kind of bars."""
        before, now = (start_judge(self, new_pack(), build) for build in (FORMER + "/build/release", BUILD))
        print_row("frames that pass", "before", "now", "scores that have changed")
        for kind in KINDS:
            pictures = collections.defaultdict(list)
            for capture, bars, colour, quality in zip(tutorials(kind), *map(itertools.cycle, (BARS, COLOURS, QUALITIES))):
                image = decoded(capture.frames[0])
                pictures["without bars"].append(encoded(image, quality))
                pictures["with bars"].append(encoded(padded(image, [round(share * image.height) for share in bars], colour), quality))
            for name, some in pictures.items():
                both = before.look(some), now.look(some)
                print_row(kind + ", " + name, *(count([one.live for one in seen]) for seen in both), sum(a.raw != b.raw for a, b in zip(*both)))


class Packs(unittest.TestCase):
    def test_packs(self) -> None:
        print_row("first frames that pass", *KINDS, *("NUAA, " + kind for kind in KINDS))
        nuaa = [[one for one in webcams.captures(CLONES) if one[:2] == (webcams.NUAA, kind)] for kind in KINDS]
        for name, pack in ("three networks", new_pack()), ("one network", new_pack(None)), ("no liveness.yaml", FETCHED):
            judge = start_judge(self, pack)
            print_row(name, *(judge.passes(one.frames[0] for one in some) for some in (*map(tutorials, KINDS), *nuaa)))


if __name__ == "__main__":
    unittest.main(verbosity=0)
