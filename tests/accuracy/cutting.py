#!build/venv/bin/python3 -B
"""How many frames give the photograph for a card: the figures of README.md#make-accuracy-cutting.

Usage: cutting.py BUILD_DIR FACES [SET=DIR...] [NUMBERS=even] [SHEET=FILE]

FACES   has london and ontario, each with a folder for each person
CUHK    has the CUHK student photographs, at any depth
MUCT    has the MUCT Face Database, at any depth; its frontal camera is used
CLONES  is a folder for a clone of NUAA, whose people and prints are used
SHEET   gets a picture of all portraits. Those that break a rule have a red bar

Only odd people are used, because the geometry was designed on even ones.
"""

import collections
import csv
import io
import math
import os
import statistics
import sys
from collections.abc import Iterator
from pathlib import Path

import face_sets
import webcams

if len(sys.argv) < 3:
    sys.exit(__doc__)
FACES, OPTIONS = sys.argv[2], dict(word.split("=", 1) for word in sys.argv[3:])
REMAINDER = int(OPTIONS.get("NUMBERS") != "even")
del sys.argv[2:]
sys.path.insert(0, os.path.join(face_sets.HERE, "../e2e/support"))

import unittest  # noqa: E402

from PIL import Image, ImageOps  # noqa: E402

from guarded import send  # noqa: E402
from messages import common, enrolment  # noqa: E402
from refusals import word  # noqa: E402
from served import POLICY, Served, picture, read  # noqa: E402

PURPOSE = "  - {name: %s, legal_basis: test, classes: [lane], priority: lane, pictures: files, %s}\n"
CELL, COLUMNS = (140, 180), 14
NUAA_FRAMES = 6


def nuaa(kind: str) -> Iterator[tuple[str, bytes]]:
    for sittings in webcams.nuaa_sittings(OPTIONS["CLONES"], kind).values():
        paths = [path for sitting in sittings for path in sitting]
        for i in range(NUAA_FRAMES):
            path = paths[(2 * i + 1) * len(paths) // (2 * NUAA_FRAMES)]
            yield path, webcams.blob(OPTIONS["CLONES"], webcams.NUAA, path)


def read_sets() -> Iterator[tuple[str, list[tuple[str, bytes]]]]:
    """Yields each set's name, and the path and the bytes of its frames."""
    sets = {"London": [one.path for one in face_sets.half(face_sets.by_folder(FACES + "/london", "*_neutral.jpg"), REMAINDER)],
            "Ontario": [one.path for one in face_sets.half(face_sets.by_folder(FACES + "/ontario"), REMAINDER)]}
    if OPTIONS.get("CUHK"):
        sets["CUHK"] = [one.path for one in face_sets.cuhk(OPTIONS["CUHK"], {REMAINDER})][::4]
    if OPTIONS.get("MUCT"):
        sets["MUCT"] = [match.string for match in face_sets.numbered(OPTIONS["MUCT"], r"/i(?P<n>\d{3}).a-..", {REMAINDER})]
    for name, paths in sets.items():
        yield name, [(path, read(path)) for path in paths]
    if OPTIONS.get("CLONES"):
        yield "NUAA", list(nuaa("client"))
        yield "NUAA's prints", list(nuaa("imposter"))


def processor_seconds(pid: int) -> float:
    """Returns the time of a process and of all its descendants, also of those that have ended."""
    try:
        ticks = Path("/proc/%d/stat" % pid).read_text(encoding="ascii").rpartition(")")[2].split()[11:15]
        children = [child for path in Path("/proc/%d/task" % pid).glob("*/children") for child in path.read_text(encoding="ascii").split()]
    except OSError:  # It has just ended, and counts for its parent.
        return 0
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(processor_seconds(int(child)) for child in children)


def report_geometry(portraits: dict) -> None:
    """By the publishers' landmarks. The head is twice the way from the eyes to the chin."""
    with open(FACES + "/london/labels.csv", encoding="utf-8") as file:
        labels = {row["person"]: row for row in csv.DictReader(file)}
    shares = []
    for path, portrait in portraits.items():
        row, (top, _, _, bottom) = labels[Path(path).parent.name], portrait.corners
        shares.append(200 * (int(row["chin_y"]) - int(row["eyes_y"])) / math.hypot(bottom.x - top.x, bottom.y - top.y))
    print("  head: mean %.1f %%, from %.1f to %.1f; %d of %d within 70 to 80" % (
        statistics.mean(shares), min(shares), max(shares), sum(70 <= share <= 80 for share in shares), len(shares)))


def write_sheet(answers: list) -> None:
    sheet = Image.new("RGB", (COLUMNS * CELL[0], -(-len(answers) // COLUMNS) * CELL[1]), "white")
    for i, answer in enumerate(answers):
        cell = ImageOps.expand(Image.open(io.BytesIO(answer.portrait.data)).resize((CELL[0] - 4, CELL[1] - 4), Image.LANCZOS), 2)
        if not answer.usable:
            cell.paste("red", (0, CELL[1] - 6, *CELL))
        sheet.paste(cell, (i % COLUMNS * CELL[0], i // COLUMNS * CELL[1]))
    sheet.save(OPTIONS["SHEET"], quality=90)


class Cutting(Served):
    policy = (POLICY + PURPOSE % ("card", "operations: [analyse, enrol], galleries: [people], portrait: true")
              + PURPOSE % ("live", "operations: [analyse], pad: record")
              + PURPOSE % ("claim", "operations: [compare], target_fmr: 0.0001, neighbours: off, raw_scores: true"))

    def analyse(self, data: bytes, purpose: str = "card", cut: bool = False):
        return send(self.lane, "Analyse", purpose=purpose, image={"data": data}, cut_portrait=cut)

    def analyse_all(self, frames: list[tuple[str, bytes]], cut: bool) -> tuple[list, float]:
        """Returns the answers, and the mean processor time in milliseconds."""
        before = processor_seconds(self.daemon.process.pid)
        answers = [self.analyse(data, cut=cut) for _, data in frames]
        return answers, 1000 * (processor_seconds(self.daemon.process.pid) - before) / len(frames)

    def report_portraits(self, pairs: list) -> None:
        """A pair is a frame and its answer, which has a portrait."""
        compared = [send(self.lane, "Compare", purpose="claim", probe=picture(data), reference=picture(answer.portrait.data)) for data, answer in pairs]
        stored = [send(self.lane, "Enrol", purpose="card", gallery="people", subject_id=os.urandom(8).hex(), reference=picture(answer.portrait.data)).outcome
                  == enrolment.ENROL_OUTCOME_CREATED for _, answer in pairs if answer.usable]
        live = [[self.analyse(one, "live").report.liveness for one in (data, answer.portrait.data)] for data, answer in pairs]
        print("  %d match their frame, least score %.3f; Enrol stores %d of the %d usable ones; mean %.0f KB" % (
            sum(one.decision == common.DECISION_MATCH for one in compared), min(one.raw.score for one in compared), sum(stored), len(stored),
            statistics.mean(len(answer.portrait.data) / 1000 for _, answer in pairs)))
        print("  live: %d frames, %d portraits, %d both; least room in a portrait %.2f" % (
            sum(frame.live for frame, _ in live), sum(cut.live for _, cut in live), sum(frame.live and cut.live for frame, cut in live),
            min(cut.room for _, cut in live)))
        print("  broken rules:", dict(collections.Counter(
            check.DESCRIPTOR.fields_by_name["component"].enum_type.values_by_number[check.component].name.removeprefix("QUALITY_COMPONENT_")
            for _, answer in pairs for check in answer.report.checks if check.value < check.minimum)))

    def test_groups(self) -> None:
        """All of London, whose labels are the publishers'."""
        with open(FACES + "/london/labels.csv", encoding="utf-8") as file:
            rows = list(csv.DictReader(file))
        groups = collections.defaultdict[str, list[str]](list)
        for row in rows:
            path, = Path(FACES, "london", row["person"]).glob("*_neutral.jpg")
            answer = self.analyse(read(str(path)), cut=True)
            causes = [one.DESCRIPTOR.fields_by_name["component"].enum_type.values_by_number[one.component].name
                      for one in answer.report.checks if one.value < one.minimum]
            for group in row["origin"], row["sex"]:
                groups[group].append("" if answer.usable else ", ".join(causes) or word(answer))
        for group, causes in groups.items():
            print("%s: %d people; refused: %s" % (group, len(causes), dict(collections.Counter(filter(None, causes)))), flush=True)

    def test_measure(self) -> None:
        shown = []
        for name, frames in read_sets():
            (whole, whole_ms), (answers, cut_ms) = self.analyse_all(frames, False), self.analyse_all(frames, True)
            made = [(path, data, answer) for (path, data), answer in zip(frames, answers) if answer.HasField("portrait")]
            print("%s: %d frames, %d usable as they are (%.0f ms); %d get a portrait, %d usable (%.0f ms)" % (
                name, len(frames), sum(one.usable for one in whole), whole_ms, len(made), sum(one.usable for one in answers), cut_ms))
            print("  no portrait:", dict(collections.Counter(one.hint.texts[0].text for one in answers if not one.HasField("portrait"))), flush=True)
            if made:
                self.report_portraits([(data, answer) for _, data, answer in made])
            if name == "London":
                report_geometry({path: answer.portrait for path, _, answer in made})
            shown += [answer for _, _, answer in made]
        if OPTIONS.get("SHEET"):
            write_sheet(shown)


if __name__ == "__main__":
    unittest.main()
