#!build/venv/bin/python3 -B
"""Real video at the real `biomatch door`, under config/doors.yaml and over RTSP: the figures of README.md#how-soon-a-door-opens.

Usage: real_door.py BUILD_DIR FACES CLONES [PART...]

FACES   is Labeled Faces in the Wild, with a folder for each person
CLONES  gets a clone of each repository with footage

The parts are walkers, webcam and strangers. They play in real time, and need two free cores. The variable OTHERS adds so many computed
templates to the gallery; with 3000, a passage has only one search.
"""
import collections
import glob
import json
import os
import re
import statistics
import subprocess
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

import numpy

import footage
import webcams

if len(sys.argv) < 4:
    sys.exit(__doc__)
FACES, CLONES = (os.path.abspath(sys.argv.pop(2)) for _ in range(2))
sys.argv[2:] = ["Measure.test_" + part for part in sys.argv[2:]]
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e/support"))

from doorstep import LOGIN, film, play_once, rtsp_camera, spawn  # noqa: E402
from doorway import Doorway  # noqa: E402
from drawn import DIM, Seal  # noqa: E402
from facefirst import scene  # noqa: E402
from harness import BUILD, new_pack, own_port, wait_for  # noqa: E402
from served import picture, read  # noqa: E402
from shots import decoded, encoded, mirrored  # noqa: E402

OTHERS = int(os.environ.get("OTHERS", 0))
STAFF = 1000  # among whom strangers are searched
WALK = range(150, 807)  # the frames of the doorway
QUALITY = "-preset superfast -tune zerolatency -crf 20 -g 30"
STAY, PAUSE = 40, 15  # frames of each visit before the webcam, and between two visits


class Run(NamedTuple):
    shown: list[float]  # when the camera sent each frame
    answers: list[tuple[float, dict[str, Any]]]
    openings: list[tuple[float, str]]

    def usable(self) -> list[tuple[float, dict[str, Any]]]:
        """Returns the usable faces, each with the time of its answer."""
        return [(at, face) for at, answer in self.answers for face in answer.get("faces", [])
                if int(face.get("passage", 0)) and not face.get("by_place")]


def print_waits(title: str, waits: list[float], people: int) -> None:
    print("%s: it opens for %d of %d" % (title, len(waits), people), flush=True)
    if waits:
        print("  seconds from the first usable face: median %.2f, most %.2f" % (statistics.median(waits), max(waits)), flush=True)


class Measure(Doorway):
    pack = new_pack()

    def setUp(self) -> None:
        super().setUp()
        seal = Seal(self.path("store.key"))
        for number, face in enumerate(numpy.random.default_rng(1).normal(size=(OTHERS, DIM))):
            self.prepare("Enrol", subject_id="other%d" % number, reference=seal.probe(face))
        self.new_door()

    def enrol(self, subject: str, data: bytes) -> bool:
        return bool(self.prepare("Enrol", subject_id=subject, reference=picture(data)).encounter_id)

    def play(self, frames: list[bytes], rate: int = 10) -> Run:
        port, empty = own_port(self), [scene(size=decoded(frames[0]).size)]
        video = film(self.path("film"), frames + empty * 4 * rate, QUALITY, rate)
        camera = rtsp_camera(self, port, film(self.path("empty"), empty, QUALITY, rate), rate=rate)
        self.write("opened", "")
        with open(self.path("journal"), "wb") as journal, ThreadPoolExecutor(1) as pool:
            door = spawn(self, BUILD + "/biomatch", "door", "rtsp://%s@127.0.0.1:%d/main" % (LOGIN, port),
                         'echo $(date +%s.%N) "$BIOMATCH_SUBJECT" >>opened', "--purpose=door", "--json", "--sightings",
                         *self.client_options(self.daemon.port, "door1"), cwd=self.dir, stdout=subprocess.PIPE, stderr=journal)
            answers = pool.submit(lambda: [(time.time(), json.loads(line)) for line in door.stdout or []])
            try:
                wait_for(lambda: b"connected to the service" in read(self.path("journal")), "the first frame")
                shown = play_once(camera, video)
            finally:
                door.terminate()
        camera.kill()
        for why, n in collections.Counter(re.findall(r"(shut: .*|frames: .*)", read(self.path("journal")).decode())).items():
            print("%5d %s" % (n, why))
        return Run(shown, answers.result(), [(float(at), name) for at, name in map(str.split, read(self.path("opened")).decode().splitlines())])

    def test_walkers(self) -> None:
        """An opening counts until the first labelled frame without the person. It is wrong if the door last saw somebody else as the nearest."""
        def who(at: float, face: dict[str, Any]) -> str:
            def distance(one: footage.Label) -> float:
                return float(sum(abs(face["box"].get(side, 0) - getattr(one, side)) for side in ("x", "y", "width", "height")))
            near = [one for one in footage.labels() if 0 < at - shown.get(one.frame, 0) < 1 and distance(one) < one.width]
            return str(min(near, key=distance).person) if near else ""

        def nearest(until: float) -> set[str]:
            """The command takes a moment, in which a further frame may be answered."""
            frames = [(at, answer["faces"]) for at, answer in run.answers if at < until and answer.get("faces")]
            return {who(at, max(faces, key=lambda face: face["box"]["width"])) for at, faces in frames[-2:]}

        enrolled = {str(one.person) for one in footage.labels()
                    if one.reference and self.enrol(str(one.person), mirrored(encoded(footage.head(CLONES, one))))}
        run = self.play([footage.doorway(CLONES, number) for number in WALK], footage.RATE)
        shown = dict(zip(WALK, run.shown))
        left = {str(one.person): shown[one.frame + 3] for one in sorted(footage.labels())}
        first = {who(at, face): at for at, face in reversed(run.usable())}
        opened = {name: at for at, name in reversed(run.openings)}
        print_waits("walkers", [at - first[name] for name, at in opened.items() if at <= left[name]], len(enrolled))
        print("  named: %d; wrong openings: %d; double openings: %d; seconds by which openings came too late: %s" % (
            len({answer["known"]["subject_id"] for _, answer in run.answers if answer.get("known")}),
            sum(name not in nearest(at) for at, name in run.openings), len(run.openings) - len(opened),
            [round(at - left[name], 2) for name, at in opened.items() if at > left[name]]))

    def visit(self, title: str, sittings: dict[str, list[list[str]]]) -> None:
        """Each person's visit is the end of their longest sitting."""
        empty = [scene(size=(640, 480))]
        visits = {name: [webcams.blob(CLONES, webcams.NUAA, path) for path in max(own, key=len)[-STAY:]] for name, own in sittings.items()}
        run = self.play([frame for frames in visits.values() for frame in frames + empty * (STAY + PAUSE - len(frames))])
        waits = []
        for number, (name, frames) in enumerate(visits.items()):
            came, left = (run.shown[number * (STAY + PAUSE) + at] for at in (0, len(frames)))
            waits += [at - min(seen for seen, _ in run.usable() if seen > came) for at, own in run.openings if own == name and came < at <= left][:1]
        print_waits(title, waits, len(visits))
        print("  wrong, double or late openings: %d" % (len(run.openings) - len(waits)))

    def test_webcam(self) -> None:
        people = webcams.nuaa_sittings(CLONES)
        for name, sittings in people.items():
            self.assertTrue(self.enrol(name, mirrored(webcams.blob(CLONES, webcams.NUAA, sittings[0][0]))))
        self.visit("people who stand", people)
        self.visit("their prints", webcams.nuaa_sittings(CLONES, "imposter"))

    def test_strangers(self) -> None:
        staff = sum(self.enrol(name, read(min(glob.glob(os.path.join(FACES, name, "*"))))) for name in sorted(os.listdir(FACES))[:STAFF])
        run = self.play([footage.doorway(CLONES, number) for number in WALK], footage.RATE)
        print("strangers who walk, among %d people: %d openings" % (staff, len(run.openings)), flush=True)
        self.visit("strangers who stand", webcams.nuaa_sittings(CLONES))


if __name__ == "__main__":
    unittest.main(verbosity=0)
