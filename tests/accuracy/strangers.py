#!build/venv/bin/python3 -B
"""Strangers who keep trying at a door, and colleagues whom the limit stops: the figures of tests/accuracy/README.md.

Usage: strangers.py BUILD_DIR FACES CLONES

FACES   is Labeled Faces in the Wild, with a folder for each person
CLONES  gets a clone of NUAA's repository

Every answer is a daemon's, under config/doors.yaml with and without `searches`. Tries are played as fast as they are answered.
"""
import collections
import csv
import os
import statistics
import sys
import unittest
from collections.abc import Callable
from typing import Any, NamedTuple

import face_sets
import webcams

if len(sys.argv) < 4:
    sys.exit(__doc__)
FACES, CLONES = (os.path.abspath(sys.argv.pop(2)) for _ in range(2))
sys.path.insert(0, os.path.join(face_sets.HERE, "../e2e/support"))

from doorway import Doorway, doors_policy, identify, walk  # noqa: E402
from harness import new_pack, wait_for  # noqa: E402
from refusals import word  # noqa: E402
from served import Client, read  # noqa: E402
from shots import anew  # noqa: E402

STAFF = 2000
TRIES = 120  # one in five seconds, for ten minutes
VISITS = 20  # of a colleague in that time
FRAMES = 3  # the fewest with which Walk searches
LEAST_PHOTOGRAPHS = 15


class Person(NamedTuple):
    name: str
    reference: Any
    tries: list[Any]


class Result(NamedTuple):
    name: str  # that the door was told; "" for none
    searches: int
    is_stopped: bool


Show = Callable[[Client, Any], Result]


def result(names: list[str], answers: list[Any]) -> Result:
    return Result(max(names, default=""), sum(one.basis.compared > 0 for one in answers), "ATTEMPTS_EXCEEDED" in map(word, answers))


def show_frames(door: Client, frames: list[bytes]) -> Result:
    passages = walk(door, frames)
    assert not any(one.error.reason for one in passages), passages
    return result([one.known.subject_id for one in passages], passages)


def show_frames_again(door: Client, frames: list[bytes]) -> Result:
    return show_frames(door, list(map(anew, frames)))


def show_template(door: Client, probe: Any) -> Result:
    answer = identify(door, probe)
    return result([one.subject_id for one in answer.candidates[:1]], [answer])


def spread(items: list[Any], most: int) -> list[Any]:
    return items if len(items) <= most else [items[i * len(items) // most] for i in range(most)]


def print_visits(title: str, visits: list[tuple[Person, Result]]) -> None:
    print("  %s: %d visits, %d named, %d with a wrong name, %d stopped by the limit" % (
        title, len(visits), sum(got.name == who.name for who, got in visits), sum(got.name not in ("", who.name) for who, got in visits),
        sum(got.is_stopped for _, got in visits)), flush=True)


class Strangers(Doorway):
    pack = new_pack()

    def enrol(self, who: Person) -> None:
        self.assertEqual(word(self.prepare("Enrol", subject_id=who.name, reference=who.reference)), "CREATED")

    def filmed(self) -> list[Person]:
        """The first frame is enrolled. The tries come from the longest sitting, because ten minutes change neither hair nor room."""
        people = []
        for name, sittings in webcams.nuaa_sittings(CLONES).items():
            reference = self.template(webcams.blob(CLONES, webcams.NUAA, sittings[0].pop(0)))
            frames = [webcams.blob(CLONES, webcams.NUAA, path) for path in max(sittings, key=len)]
            people.append(Person(name, reference, spread([frames[at - FRAMES:at] for at in range(FRAMES, len(frames), FRAMES)], TRIES)))
        return people

    def photographed(self, most: int) -> list[Person]:
        """Those with many photographs come first, and only they have tries."""
        with open(face_sets.HERE + "/left_out.csv", encoding="utf-8") as file:
            mislabelled = {row["name"] for row in csv.DictReader(file)}
        paths, people = collections.defaultdict(list), list[Person]()
        for one in face_sets.first(face_sets.by_folder(FACES), TRIES + 1):
            paths[os.path.basename(one.person)].append(one.path)
        for name, own in sorted(paths.items(), key=lambda item: -len(item[1])):
            if name not in mislabelled and len(people) < most:
                faces = [face for path in (own if len(own) >= LEAST_PHOTOGRAPHS else own[:1]) if (face := self.template(read(path)))]
                people += [Person(name, faces[0], faces[1:])] if faces else []
        return people

    def intrude(self, who: Person, door: Client, show: Show) -> list[Result]:
        """The person is erased meanwhile, and tries until the door opens."""
        results = []
        self.prepare("DeleteSubject", subject_id=who.name)
        for one in who.tries:
            results.append(show(door, one))
            if results[-1].name:
                break
        self.enrol(who)
        return results

    def play(self, title: str, people: list[Person], show: Show, show_again: Show) -> None:
        intrusions, after, often = [], [], []
        for number, who in enumerate(people):
            door, own_door = self.new_door(), self.new_door()
            intrusions.append(self.intrude(who, door, show))
            after += [(other, show_again(door, other.tries[-number % len(other.tries)])) for other in people if other is not who]
            often += [(who, show_again(own_door, one)) for one in spread(who.tries, VISITS)]
        tries, searches = [len(who.tries) for who in people], [sum(one.searches for one in results) for results in intrusions]
        entered = sorted(len(results) for results in intrusions if results[-1].name)
        print("%s: %d of %d strangers got in, at the tries %s" % (title, len(entered), len(people), entered))
        for name, numbers in ("tries at hand", tries), ("searched tries", searches):
            print("  %s: %d to %d, median %g, %d in all" % (name, min(numbers), max(numbers), statistics.median(numbers), sum(numbers)))
        print_visits("colleagues after a stranger", after)
        print_visits("colleagues who come often", often)

    def test_ten_minutes(self) -> None:
        filmed = self.filmed()
        photographed = self.photographed(STAFF - len(filmed))
        for who in filmed + photographed:
            self.enrol(who)
        for title, policy in ("as shipped", doors_policy()), ("without a limit of searches", doors_policy(searches={"limit": 1000, "window": "1s"})):
            self.daemon.stop()
            self.accept_policy(policy)
            self.open_service()
            wait_for(lambda: self.prepare("Verify", subject_id=filmed[0].name, probe=filmed[0].reference).basis.sample_id, "the gallery's sample")
            self.play("webcam, " + title, filmed, show_frames, show_frames_again)
            self.play("photographs, " + title, [who for who in photographed if who.tries], show_template, show_template)


if __name__ == "__main__":
    unittest.main()
