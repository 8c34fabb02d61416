"""The scenes of bench/crossing that are single calls: departures and arrivals.

A machine's speed drifts. So the sides take turns with each traveller, and the scenes with each group of travellers.
"""
import collections
import dataclasses
import statistics
import time
from typing import Any

from crossing_frames import SIZES, VIEWS, Traveller, film, scan
from crossing_sides import Hall
from crossing_site import outcome
from nation_report import Row

NEAR, ARRIVAL = "1x1080p", "arrival"
DEFAULT = (NEAR, "1xfar", "1xupright", "1xempty", "3x1080p", "3xfar", "3xupright", "3xpale", "3xempty", "3x4K", "3xstranger", ARRIVAL)
ALL = (ARRIVAL, *("%dx%s" % (frames, view) for frames in (1, 2, 3) for view in (*VIEWS, "stranger")))
# The most processor time of a scene, as a multiple of another side's, or of this build's for a near face.
GOALS = {(NEAR, "the peer"): 0.67, ("1xfar", NEAR): 1.25, ("1xupright", NEAR): 1.25, ("1xempty", NEAR): 0.7}
GROUP = 5  # travellers between two readings; Linux counts the time of ended processes in steps of 10 ms
PEER_MATCHES = 0.4  # cosine


@dataclasses.dataclass
class Tally:
    """One daemon's work in one scene."""
    name: str
    spent: float = 0
    waits: list[float] = dataclasses.field(default_factory=list)
    answers: list[Any] = dataclasses.field(default_factory=list)

    def count_frames(self) -> float:
        """Returns the frames that were read for one traveller."""
        return sum(sum(bool(frame.weight or frame.reason) for frame in answer.probe.frames) or 1 for answer in self.answers) / len(self.waits)

    def report(self) -> float:
        """Prints the tally, and returns the processor's milliseconds for one traveller."""
        n, stages = len(self.waits), collections.Counter[str]()
        for answer in self.answers:
            stages.update({field.name.removesuffix("_us"): us for field, us in answer.times.ListFields() if field.name != "queue_us"})
        print("  %-10s processor %5.1f ms, wait %5.1f ms, %.2f frames read; %s" % (
            self.name, self.spent / n, statistics.median(self.waits), self.count_frames(),
            ", ".join("%s %d" % each for each in collections.Counter(map(outcome, self.answers)).most_common())))
        print("%13sstages    %5.1f ms: %s" % ("", stages.total() / n / 1000, ", ".join("%s %.1f" % (name, us / n / 1000) for name, us in stages.items())))
        return self.spent / n


class Scene:
    def __init__(self, hall: Hall, name: str) -> None:
        self.hall, self.name, self.sizes = hall, name, list[int]()
        self.tallies, self.of_peer = [Tally(daemon.name) for daemon in hall.daemons], list[list[float]]()
        self.is_far = name.endswith(("far", "upright", "pale"))
        self.peer = hall.peer if name.removeprefix("1x") in SIZES else None  # The peer does not search for small faces.

    def enrol_apart(self, subject: str, who: Traveller) -> str:
        """Returns an id for this scene alone. A small face may be taken for an attack, and later gates then refer its subject."""
        subject, frames = "%s-%s" % (subject, self.name), film(who.earlier, "720p")
        for daemon in self.hall.daemons:
            daemon.enrol(subject, frames)
        return subject

    def stage(self, subject: str, who: Traveller) -> tuple[str, list[bytes]]:
        """Returns the id that a traveller presents, and the pictures."""
        if self.name == ARRIVAL:
            return "new-" + subject, [scan(who.earlier), *film(who.now, "1080p")]
        frames, view = self.name.split("x")
        if view == "stranger":
            subjects = list(self.hall.travellers)
            who, view = self.hall.travellers[subjects[subjects.index(subject) - 1]], "1080p"
        elif self.is_far:
            subject = self.enrol_apart(subject, who)
        return subject, film(who.now, view, int(frames))

    def play(self, staged: list[tuple[str, list[bytes]]]) -> None:
        sides = list(zip(self.hall.daemons, self.tallies))
        for daemon, tally in sides:
            tally.spent -= daemon.milliseconds()
        for subject, pictures in staged:
            self.sizes.append(len(pictures[-1]))
            # The first side finds the caches colder, so the order alternates.
            for daemon, tally in sides[::1 if len(self.sizes) % 2 else -1]:
                began = time.monotonic()
                tally.answers += daemon.arrive(subject, pictures) if self.name == ARRIVAL else daemon.depart(subject, pictures, self.is_far)
                tally.waits.append(1000 * (time.monotonic() - began))
            if self.peer:
                self.of_peer.append(self.peer.depart(subject, pictures[0]))
        for daemon, tally in sides:
            tally.spent += daemon.milliseconds()

    def report_peer(self) -> float:
        times, cosines, liveness = zip(*self.of_peer)
        print("  %-10s processor %5.1f ms; %d match, median liveness %.2f" % (
            "the peer", statistics.mean(times), sum(cosine > PEER_MATCHES for cosine in cosines), statistics.median(liveness)))
        return statistics.mean(times)

    def report(self) -> list[Row]:
        print("%s, %.0f KB a frame" % (self.name, statistics.mean(self.sizes) / 1000))
        for daemon, tally in zip(self.hall.daemons, self.tallies):
            daemon.costs[self.name] = tally.report()
            # An arrival also has the face of its document.
            daemon.faces[self.name] = 0 if self.name.endswith("empty") else tally.count_frames() + (self.name == ARRIVAL)
        ours, others = self.hall.daemons[0].costs[self.name], {daemon.name: daemon.costs[self.name] for daemon in self.hall.daemons[1:]}
        if self.peer:
            others["the peer"] = self.report_peer()
        if (self.name, NEAR) in GOALS:
            others[NEAR] = self.hall.daemons[0].costs[NEAR]
        return [Row("%s beside %s" % (self.name, other), ours / cost, "times", GOALS.get((self.name, other)), "%.1f and %.1f ms" % (ours, cost))
                for other, cost in others.items()]


def measure(hall: Hall, names: list[str]) -> list[Row]:
    if any((name, NEAR) in GOALS for name in names):
        names = [NEAR, *names]
    scenes, travellers = [Scene(hall, name) for name in dict.fromkeys(names)], list(hall.travellers.items())
    for first in range(0, len(travellers), GROUP):
        films = [[scene.stage(*each) for each in travellers[first:first + GROUP]] for scene in scenes]
        for scene, staged in zip(scenes, films):
            scene.play(staged)
    return [row for scene in scenes for row in scene.report()]
