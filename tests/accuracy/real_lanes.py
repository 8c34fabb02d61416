#!build/venv/bin/python3 -B
"""Real video in the lane that the manual sets up: the figures of tests/accuracy/README.md.

Usage: real_lanes.py BUILD_DIR PROGRAMS CLONES [PART...]

PROGRAMS  has the daemon that is measured: BUILD_DIR, or an optimised build of an earlier release
CLONES    gets a clone of each repository with footage. Videos need ffmpeg

The parts are doorway, alike, wall, webcams and held. The variable RATES names the frames a second, by default "5 10 30".
The doorway and its decide_within are slowed alike, so that each frame has FRAME_SECONDS, by default 0.3.
"""
import collections
import os
import random
import sys
import time
import unittest
import uuid
from collections.abc import Callable, Iterable
from typing import Any

import footage
import webcams
import yaml

if len(sys.argv) < 4:
    sys.exit(__doc__)
PROGRAMS, CLONES = (os.path.abspath(sys.argv.pop(2)) for _ in range(2))
sys.argv[2:] = ["Measure.test_" + part for part in sys.argv[2:]]
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e/support"))

from border import taken, word  # noqa: E402
from facefirst import MATCH, REFER, Walk, manual_lane  # noqa: E402
from harness import BUILD, new_pack  # noqa: E402
from messages import enrolment  # noqa: E402
from served import ENROLMENT, POLICY, Served, picture  # noqa: E402
from shots import decoded, encoded, mirrored  # noqa: E402

RATES = [int(rate) for rate in os.environ.get("RATES", "5 10 30").split()]
FRAME_SECONDS = float(os.environ.get("FRAME_SECONDS", 0.3))
DECIDE_SECONDS, USUAL_RATE, HELD_RATE = 3, 10, 5
NEAREST = 0.8  # as in docs/examples


def print_row(*cells: object) -> None:
    print("| %s |" % " | ".join(map(str, cells)), flush=True)


def count(events: list[bool]) -> str:
    return "%d of %d" % (sum(events), len(events))


def make_policy() -> str:
    policy = yaml.safe_load(POLICY)
    policy["purposes"][0]["poor_pictures"] = "compare"
    policy["purposes"] += [manual_lane("patient", "10m")]
    policy["purposes"] += [manual_lane("rate-%d" % rate, "%dms" % round(1000 * DECIDE_SECONDS * rate * FRAME_SECONDS)) for rate in {*RATES, USUAL_RATE}]
    return yaml.safe_dump(policy)


def openings(frames: list[Any], passages: dict[int, Any]) -> list[tuple[int, Any, str]]:
    """Returns the frame's index, the box and the name for each time that a gate opens. Searches are taken to cost no time."""
    opened, found = set(), []
    for index, frame in enumerate(frames):
        near = [face for face in frame.faces if all(face.box.width > NEAREST * other.box.width for other in frame.faces)]
        first = answer = passages.get(near[0].passage) if len(near) == 1 and not near[0].by_place else None
        if not answer or answer.decision != MATCH or answer.frame > frame.number:
            continue
        while first.replaces:
            first = passages[first.replaces]
        if first.passage not in opened:
            opened.add(first.passage)
            found.append((index, near[0].box, answer.known.subject_id))
    return found


class Measure(Served):
    policy, workers, pack = make_policy(), 1, new_pack()

    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace(BUILD + "/", PROGRAMS + "/")

    def start(self, **options: Any) -> Any:
        return super().start(build=PROGRAMS, **options)

    def renew(self) -> None:
        """A daemon would refuse frames that it has seen before."""
        self.doCleanups()
        self.setUp()

    def enrol(self, subject: str, data: bytes) -> bool:
        """A mirrored frame stands in for the photograph on file."""
        return bool(self.lane.enrol(subject, picture(mirrored(data)), str(uuid.uuid4())).encounter_id)

    def erase(self, subject: str) -> None:
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id=str(uuid.uuid4()), gallery="people", subject_id=subject), enrolment.DeleteSubjectResponse)

    def play(self, pictures: Iterable[bytes], rate: int, is_paced: bool = False) -> tuple[list[Any], dict[int, Any]]:
        """Returns the frames' replies and the passages. Unless the frames are paced, no passage runs out of time."""
        walk = Walk(self.lane, timeout=None, purpose="rate-%d" % rate if is_paced else "patient", gallery="people")
        began, frames, worst = time.monotonic(), [], 0.0
        for index, data in enumerate(pictures):
            if is_paced:
                late = time.monotonic() - began - index * FRAME_SECONDS
                worst = max(worst, late)
                time.sleep(max(-late, 0))
            frames.append(walk.show(data, after_ms=1000 // rate))
            self.assertFalse(frames[-1].error.message)
        walk.end()
        if worst > rate * FRAME_SECONDS / 2:
            print("warning: a frame was %.1f seconds late; raise FRAME_SECONDS" % worst, file=sys.stderr)
        return frames, walk.passages

    def doorway(self, rate: int, name_of: Callable[[int], str]) -> tuple[set[int], list[tuple[int, Any]], list[tuple[int, str]]]:
        """Returns who is enrolled, each answer with its person, and each opening's person and name. Person 0 has no label."""
        def who(index: int, box: Any) -> int:
            return footage.person_at(numbers[index], box.x + box.width / 2, box.y + box.height / 2)

        numbers = footage.DOORWAY_FRAMES[::footage.RATE // rate]
        enrolled = {one.person for one in footage.labels() if one.reference and self.enrol(name_of(one.person), encoded(footage.head(CLONES, one)))}
        frames, passages = self.play([footage.doorway(CLONES, number) for number in numbers], rate, is_paced=True)
        return (enrolled, [(who(one.frame - 1, one.box), one) for one in passages.values()],
                [(who(index, box), name) for index, box, name in openings(frames, passages)])

    def test_doorway(self) -> None:
        print_row("frames a second", "named", "of these, also referred", "wrong names", "the gate opens", "opens twice", "answers", "their kinds")
        for rate in RATES:
            self.renew()
            enrolled, answers, opens = self.doorway(rate, str)
            names = {(person, one.known.subject_id) for person, one in answers if one.decision == MATCH}
            named = {person for person, name in names if name == str(person)}
            times = collections.Counter(name for _, name in opens)
            print_row(rate, count([person in named for person in enrolled]), len(named & {person for person, one in answers if one.decision == REFER}),
                      sum(person not in (0, int(name)) for person, name in names | set(opens)), len(times), sum(n > 1 for n in times.values()),
                      len(answers), dict(collections.Counter(word(one) for _, one in answers)))

    def test_alike(self) -> None:
        """Two people who follow each other are enrolled under one id, so that a search cannot tell them apart."""
        enrolled, answers, opens = self.doorway(USUAL_RATE, lambda person: str(person // 2))
        pairs = [{person, person + 1} for person in enrolled if person % 2 == 0 and person + 1 in enrolled]
        print_row("look-alikes: both are named", "the gate opens for both")
        print_row(*(count([pair <= some for pair in pairs]) for some in (
            {person for person, one in answers if one.decision == MATCH}, {person for person, _ in opens})))

    def opens(self, reference: bytes, pictures: list[bytes], rate: int) -> list[bool]:
        """Returns whether the gate opens, or nothing if the reference is refused."""
        if not self.enrol("one", reference):
            return []
        found = openings(*self.play(pictures, rate))
        self.erase("one")
        return [bool(found)]

    def test_wall(self) -> None:
        clips = [(encoded(decoded(clip[4]).crop((160, 0, 480, 240))), [encoded(decoded(data)) for data in clip.values()])
                 for clip in footage.wall(CLONES)]
        print_row("frames a second", "honest passages that open before a pale wall")
        for rate in RATES:
            self.renew()
            print_row(rate, count([event for reference, frames in clips for event in self.opens(reference, frames[::footage.RATE // rate], rate)]))

    def test_webcams(self) -> None:
        print_row("three frames of a webcam", "the gate opens")
        for kind in "attack", "honest":
            runs = [one.frames for one in webcams.captures(CLONES) if one.kind == kind and len(one.frames) == 3]
            print_row(kind, count([event for frames in runs for event in self.opens(frames[0], frames, USUAL_RATE)]))

    def test_held(self) -> None:
        """A camera's attacks with one face are drawn at random for a minute, each time with new noise."""
        cameras, draw, seconds = collections.defaultdict(list), random.Random(1), []
        for one in webcams.captures(CLONES):
            if one.kind == "attack" and one.camera != webcams.NUAA:
                cameras[one.camera] += one.frames
        for frames in cameras.values():
            self.assertTrue(any(self.enrol("one", data) for data in frames))
            same = [decoded(data) for data in frames if self.lane.verify("one", picture(data)).decision == MATCH]
            found = openings(*self.play((taken(draw.choice(same)) for _ in range(60 * HELD_RATE)), HELD_RATE))
            seconds.append(found[0][0] / HELD_RATE if found else float("inf"))
            self.erase("one")
        print_row("held attacks that open within %d seconds" % DECIDE_SECONDS, "within a minute")
        print_row(*(count([first < limit for first in seconds]) for limit in (DECIDE_SECONDS, 60)))


if __name__ == "__main__":
    unittest.main(verbosity=0)
