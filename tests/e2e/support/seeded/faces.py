"""The faces of three persons: sample photographs, and drawn templates with a chosen score against a person's first photograph."""
import os
import unittest.mock

import numpy as np
import yaml

import turned
from drawn import DIM, Seal, unit
from harness import ROOT
from seeded.plain import Face
from served import PEOPLE, pack_with, picture, read

PERSONS = 3
# The person and the file of each photograph. The first three are the probes.
PICTURES = {"P0": (0, "ada/01.jpg"), "P1": (1, "hana/01.jpg"), "P2": (2, "lena/01.jpg"), "P3": (0, "ada/02.jpg")}
CUT = "P1"  # only a portrait of this one is kept


class Faces:
    """A face is named as a photograph, as "P3", or as its person and its score in thousandths, as (1, 875)."""

    def __init__(self, site, pack):
        self.seal, self.sealed = Seal(site.path("store.key"), pack), {}
        self.pictures = self.take_pictures()
        self.vectors = {name: self.seal.face(site.call("Extract", image={"data": data}).template)[:self.dimension] for name, data in self.pictures.items()}
        self.probes = [self.seal.probe(self.vectors["P%d" % person]) for person in range(PERSONS)]
        self.span = np.linalg.qr(np.array(list(self.vectors.values())).T)[0]

    def near(self, vector, score, seed):
        """The rest of the face has nothing of any photograph."""
        rest = np.random.default_rng(seed).normal(size=len(vector))
        return score * vector + (1 - score ** 2) ** 0.5 * unit(rest - self.span @ (self.span.T @ rest))

    def vector(self, name):
        return self.vectors[name] if name in PICTURES else self.near(self.vectors["P%d" % name[0]], name[1] / 1000, name)

    def face(self, name):
        person = PICTURES[name][0] if name in PICTURES else name[0]
        return Face(name, person, float(self.vector(name) @ self.vectors["P%d" % person]), name in PICTURES, tuple(self.vector(name).tolist()))

    def reference(self, name):
        """A face always has the same bytes, by which a case knows it."""
        return picture(self.pictures[name]) if name in PICTURES else self.sealed.setdefault(name, self.seal.probe(self.vector(name)))

    def name_kept(self, data):
        """Returns the photograph from which a stored picture was made."""
        return next((name for name, whole in self.pictures.items() if data == whole and name != CUT), self.is_portrait(data) and CUT)

    def stranger(self, number, score):
        """A probe with this score against one of a crowd, whose faces have something in common."""
        face = self.near(self.vectors["P2"], 0.3, (9, number))
        return self.seal.probe(self.near(face, score, 0) if score < 1 else face)

    def morph(self, one, other):
        return self.seal.probe(unit(self.vectors["P%d" % one] + self.vectors["P%d" % other]))

    def faint(self, name, score):
        """A probe that has this score against the face."""
        return self.seal.probe(self.near(self.vector(name), score, 0))


class Photographs(Faces):
    """For real face workers."""
    dimension = DIM

    @staticmethod
    def make_packs(place):
        with unittest.mock.patch("turned.PACK", pack_with(place)):
            turned.make_pack(place.path("turned"))

    def is_portrait(self, data):
        return data[:2] + data[-2:] == b"\xff\xd8\xff\xd9" and len(data) <= 24400 and data != self.pictures[CUT]

    def take_pictures(self):
        return {name: read("%s/%s" % (PEOPLE, file)) for name, (_, file) in PICTURES.items()}


class Drawings(Faces):
    """For the workers of inside_face.c, which find a short template in the picture's bytes."""
    dimension = 64

    @classmethod
    def make_packs(cls, place):
        whole = yaml.load(read(ROOT + "/config/packs/sface/manifest.yaml"), yaml.CBaseLoader)
        for folder, name, digit in (("pack", "drawn", "a"), ("turned", "turned", "b")):
            manifest = {key: whole[key] for key in ("licence", "detector", "landmarks", "embedding", "liveness", "remainders", "calibration")}
            manifest["embedding"]["sha256"] = digit * 64
            os.mkdir(place.path(folder))
            text = yaml.dump({**manifest, "name": name, "version": 2.0, "dimension": cls.dimension}, sort_keys=False)
            place.write(folder + "/manifest.yaml", text.replace("'", ""))

    def is_portrait(self, data):
        return data == self.pictures[CUT][:4 + 4 * self.dimension].ljust(9000, b"\0")

    def take_pictures(self):
        axes = np.linalg.qr(np.random.default_rng(1).normal(size=(self.dimension, len(PICTURES))))[0].T
        return {name: (b"\xff\xd8\xff\xe0" + unit(1.3 * axes[person] + axes[n]).astype("<f4").tobytes()).ljust(1000 * 3 ** n, b".")
                for n, (name, (person, _)) in enumerate(PICTURES.items())}
