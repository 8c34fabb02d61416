#!build/venv/bin/python3 -B
"""What an import says of colleagues, copies and second photographs: the figures of README.md#make-accuracy-import.

Usage: import_copies.py BUILD_DIR LONDON CLONES

LONDON  has a folder for each person of the London Set
CLONES  gets a clone of CUHK. Of its people, those with odd numbers are used

Every answer is that of `biomatch enrol` under config/doors.yaml. Each person gets one kind of copy, in turn.
"""
import collections
import json
import os
import re
import shutil
import sys
import time
import unittest
from typing import Any

import face_sets
import webcams

if len(sys.argv) != 4:
    sys.exit(__doc__)
LONDON, CLONES = (os.path.abspath(sys.argv.pop(2)) for _ in range(2))
sys.path.insert(0, os.path.join(face_sets.HERE, "../e2e/support"))

from doorway import Doorway  # noqa: E402
from harness import BUILD, new_pack, run  # noqa: E402
from served import read  # noqa: E402
from shots import decoded, encoded  # noqa: E402

CUHK, CUHK_FOLDER = "Malikanhar/Face-Sketch-to-Image-Generation-using-GAN", "2fa006a:Dataset/CUHK/"
# The share of the size, and the JPEG quality.
KINDS = {"saved again": (1, 70), "three quarters of the size": (0.75, 85), "half the size": (0.5, 85)}


def students() -> dict[str, bytes]:
    """Without m1-007, which seems to show the same man as m-010."""
    found = (re.search(r".* photo/(?!m1-007)(?P<who>[fm]1?-(?P<n>\d{3}))-01\.jpg", path) for path in webcams.paths(CLONES, CUHK, CUHK_FOLDER))
    return {one["who"]: webcams.blob(CLONES, CUHK, CUHK_FOLDER + one.string) for one in found if one and int(one["n"]) % 2}


def london(look: str) -> dict[str, bytes]:
    return {os.path.basename(one.person): read(one.path) for one in face_sets.by_folder(LONDON, "*_%s.jpg" % look)}


def copy_of(data: bytes, kind: str) -> bytes:
    image, (share, quality) = decoded(data), KINDS[kind]
    return bytes(encoded(image.resize((round(share * image.width), round(share * image.height))), quality))


class Measure(Doorway):
    pack = new_pack()

    def enrol(self, gallery: str, files: dict[str, bytes], *options: str, purpose: str = "registrar") -> Any:
        shutil.rmtree(self.path("photos"), ignore_errors=True)
        os.mkdir(self.path("photos"))
        for name, data in files.items():
            with open(self.path("photos/%s.jpg" % name), "wb") as file:
                file.write(data)
        done = run(BUILD + "/biomatch", "enrol", gallery, "photos", "--flat", "--json", "--timeout=3m", "--purpose=" + purpose, *options,
                   *self.client_options(self.daemon.port, "chan"), cwd=self.dir, timeout=3600)
        self.assertIn(done.returncode, (0, 3), done.stderr)
        return json.loads(done.stdout)

    def count(self, title: str, summary: Any, kinds: dict[str, str]) -> None:
        """`kinds` has the kind of each file that is counted."""
        found = {one["subject"]: "copy" if one["same_picture"] else "same face" for one in summary["pairs"]}
        for kind in dict.fromkeys(kinds.values()):
            said = collections.Counter(found.get(name, "nothing") for name in kinds if kinds[name] == kind)
            print("| %s | %s | %d | %d | %d | %d |" % (title, kind, said.total(), said["copy"], said["same face"], said["nothing"]), flush=True)

    def measure(self, name: str, people: dict[str, bytes], seconds: dict[str, bytes]) -> None:
        for ending in "", "-bare", "-empty":
            self.prepare("CreateGallery", name=name + ending)
        began = time.monotonic()
        first = self.enrol(name, people)
        print("%s: %d of %d stored in %.1f s" % (name, first["created"], len(people), time.monotonic() - began))
        self.count(name, first, dict.fromkeys(people, "colleagues"))
        self.enrol(name + "-bare", people, purpose="preparation")
        kinds = {"%s copy" % who: list(KINDS)[n % len(KINDS)] for n, who in enumerate(people)}
        copies = {copy: copy_of(people[copy.split()[0]], kind) for copy, kind in kinds.items()}
        others = {"%s second" % who: data for who, data in seconds.items()}
        kinds |= dict.fromkeys(others, "another photograph")
        self.count(name + ", one run", self.enrol(name + "-empty", people | copies | others, "--dry-run"), kinds)
        for title, gallery in (", later run", name), (", later run, no portraits", name + "-bare"):
            pairs = [pair for files in (copies, others) if files for pair in self.enrol(gallery, files, "--dry-run")["pairs"]]
            self.count(name + title, {"pairs": pairs}, kinds)

    def test_sets(self) -> None:
        print("| set | files | number | taken for a copy | named as the same face | not named |")
        self.measure("london", london("neutral"), london("smiling"))
        self.measure("cuhk", students(), {})


if __name__ == "__main__":
    unittest.main()
