"""The faces of three persons: sample photographs, and drawn templates with a chosen score against a person's first photograph."""
import numpy as np

from drawn import DIM, Seal, unit
from seeded.plain import Face
from served import PEOPLE, picture, read

PERSONS = 3
# The person and the file of each photograph. The first three are the probes.
PICTURES = {"P0": (0, "ada/01.jpg"), "P1": (1, "hana/01.jpg"), "P2": (2, "lena/01.jpg"), "P3": (0, "ada/02.jpg")}


class Faces:
    """A face is named as a photograph, as "P3", or as its person and its score in thousandths, as (1, 875)."""

    def __init__(self, site, pack):
        self.seal = Seal(site.path("store.key"), pack)
        self.pictures = {name: read("%s/%s" % (PEOPLE, file)) for name, (_, file) in PICTURES.items()}
        self.vectors = {name: self.seal.face(site.call("Extract", image={"data": data}).template) for name, data in self.pictures.items()}
        self.probes = [self.seal.probe(self.vectors["P%d" % person]) for person in range(PERSONS)]
        self.span = np.linalg.qr(np.array(list(self.vectors.values())).T)[0]

    def near(self, vector, score, seed):
        """The rest of the face has nothing of any photograph."""
        rest = np.random.default_rng(seed).normal(size=DIM)
        return score * vector + (1 - score ** 2) ** 0.5 * unit(rest - self.span @ (self.span.T @ rest))

    def vector(self, name):
        return self.vectors[name] if name in PICTURES else self.near(self.vectors["P%d" % name[0]], name[1] / 1000, name)

    def face(self, name):
        person = PICTURES[name][0] if name in PICTURES else name[0]
        return Face(name, person, float(self.vector(name) @ self.vectors["P%d" % person]), name in PICTURES)

    def reference(self, name):
        return picture(self.pictures[name]) if name in PICTURES else self.seal.probe(self.vector(name))

    def morph(self, one, other):
        return self.seal.probe(unit(self.vectors["P%d" % one] + self.vectors["P%d" % other]))

    def faint(self, name, score):
        """A probe that has this score against the face."""
        return self.seal.probe(self.near(self.vector(name), score, 0))
