#!build/venv/bin/python3 -B
"""A register grows under each shipped policy, and nobody runs a command: the figures of README.md#make-accuracy-sizes.

Usage: growing.py BUILD_DIR FACES

FACES has lfw_dev, with a folder for each person. Every answer is a daemon's. Draws are always the same.
"""
import collections
import json
import os
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import face_sets
import grpc
import yaml

if len(sys.argv) < 3:
    sys.exit(__doc__)
FACES = os.path.abspath(sys.argv.pop(2))
sys.path.insert(0, os.path.join(face_sets.HERE, "../e2e/support"))

from doorway import PREPARATION, Doorway  # noqa: E402
from drawn import Crowd, Seal  # noqa: E402
from guarded import send  # noqa: E402
from harness import BUILD, ROOT, new_pack, run  # noqa: E402
from refusals import word  # noqa: E402
from served import read  # noqa: E402

PEOPLE, STRANGERS, SEARCH_EVERY = 20000, 2000, 20


def policy(name: str, gallery: str, purpose: str) -> str:
    """The shipped policy, in which the gallery is named `people`. The purpose `search` has the rate of the given one, and takes templates."""
    whole = yaml.safe_load(read("%s/config/%s.yaml" % (ROOT, name)).decode().replace(gallery, "people"))
    model, = (one for one in whole["purposes"] if one["name"] == purpose)
    search = {key: model[key] for key in ("legal_basis", "target_fpir", "calibration") if key in model}
    whole["purposes"] += [PREPARATION, search | {"name": "search", "classes": ["admin"], "galleries": ["people"], "pictures": "files",
                                                 "operations": ["identify"], "identify_for": "admission", "search_fmr": 0.1}]
    whole["deployment"] = "doors"
    for group in whole["estate"]:
        if group.get("class") == "admin":
            group["site"] = "office"
    return json.dumps(whole, indent=1)


class Growing(Doorway):
    pack = new_pack()

    def search(self, face: Any) -> str:
        try:
            return str(word(send(self.office, "Identify", purpose="search", galleries=["people"], probe=face)))
        except grpc.RpcError as error:
            return str(error.details())

    def enrol(self, faces: list[tuple[str, Any]]) -> None:
        for number, (subject, face) in enumerate(faces):
            self.prepare("Enrol", subject_id=subject, reference=face)
            if number % SEARCH_EVERY == 0:
                self.answers[self.search(faces[0][1])] += 1

    def import_files(self, faces: list[tuple[str, Any]]) -> None:
        os.mkdir(self.path("files"))
        for subject, face in faces:
            with open(self.path("files/%s.jpg" % subject), "wb") as file:
                file.write(b"biomatch template 1\n" + face.template.SerializeToString())
        with ThreadPoolExecutor(1) as pool:
            done = pool.submit(run, BUILD + "/biomatch", "enrol", "people", self.path("files"), "--flat", "--purpose=preparation",
                               *self.client_options(self.daemon.port, "chan"), cwd=self.dir)
            while not done.done():
                self.answers[self.search(self.first)] += 1
        self.assertEqual(done.result().returncode, 0, done.result().stdout + done.result().stderr)

    def grow(self, title: str, first: list[tuple[str, Any]], imported: list[tuple[str, Any]], last: list[tuple[str, Any]], strangers: list[Any]) -> None:
        self.answers, self.first = collections.Counter[str](), first[0][1]
        self.enrol(first)
        if imported:
            self.import_files(imported)
        self.enrol(last)
        found = collections.Counter(map(self.search, strangers))
        shown = self.prepare("GetGallery", name="people")
        print("%s: %d references, measured for %d; searches meanwhile: %s; strangers: %s" % (
            title, shown.gallery.encounters, shown.calibration.max_references, dict(self.answers), dict(found)), flush=True)
        self.assertEqual(set(self.answers), {"MATCH"})

    def grow_drawn(self) -> None:
        seal = Seal(self.path("store.key"), self.pack)
        faces = [("s%d" % number, seal.probe(face)) for number, face in enumerate(Crowd(0.1).people(PEOPLE + STRANGERS))]
        self.grow(type(self).__name__, faces[:6000], faces[6000:16000], faces[16000:PEOPLE], [face for _, face in faces[PEOPLE:]])


class Doors(Growing):
    policy = policy("doors", "people", "door")

    def test_drawn(self) -> None:
        self.grow_drawn()

    def test_real(self) -> None:
        """The strangers are people of whom there is one picture."""
        known = {one.person for one in face_sets.lfw(FACES + "/lfw_dev")}
        pictures = [one for one in face_sets.by_folder(FACES + "/lfw_dev") if one.person in known]
        counts = collections.Counter(one.person for one in pictures)
        alone = [one for one in pictures if counts[one.person] == 1][::4]
        pictures = [one for one in face_sets.first(pictures, 30) if one not in alone]
        with ThreadPoolExecutor(2) as pool:
            faces, strangers = (list(pool.map(lambda one: self.template(read(one.path)), some)) for some in (pictures, alone))
        self.grow("LFW", [(os.path.basename(one.person), face) for one, face in zip(pictures, faces) if face], [], [], list(filter(None, strangers)))


class Cards(Growing):
    policy = policy("cards", "residents", "registration")

    def test_drawn(self) -> None:
        self.grow_drawn()


class HongKong(Growing):
    policy = policy("hongkong", "residents", "id-application")

    def test_drawn(self) -> None:
        self.grow_drawn()


if __name__ == "__main__":
    unittest.main(verbosity=0)
