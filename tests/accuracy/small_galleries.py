#!build/venv/bin/python3 -B
"""What the rule for small galleries gains and costs: the figures of README.md#make-accuracy-sizes.

Usage: small_galleries.py BUILD_DIR FACES SETS [PART...]

FACES   has lfw_dev, london and ontario, each with a folder for each person
SETS    has the folders cuhk and fgnet, as for journeys.py. Of their people, those with odd numbers are used

The parts are growth, sizes and misses. Every answer is a daemon's. Draws are always the same.
"""
import collections
import itertools
import json
import os
import random
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import face_sets

if len(sys.argv) < 4:
    sys.exit(__doc__)
FACES, SETS = (os.path.abspath(sys.argv.pop(2)) for _ in range(2))
sys.argv[2:] = ["Measure.test_" + part for part in sys.argv[2:]]
sys.path.insert(0, os.path.join(face_sets.HERE, "../e2e/support"))

from doorway import Doorway, doors_policy  # noqa: E402
from guarded import send  # noqa: E402
from harness import new_pack, wait_for  # noqa: E402
from messages import common  # noqa: E402
from served import read  # noqa: E402

SIZES = (1, 5, 15, 30, 49, 59, 60, 80, 120, 150, 200, 250, 299, 300)
SAMPLED, OFFICE = 60, 50
DRAWS, ORDERS, OUTSIDERS = 10, 20, 60
RULES = ("pack", "corrected", "default")


def policy() -> str:
    """A watch list is corrected, but has no rule for small galleries. A search of one named subject is a comparison."""
    whole = json.loads(doors_policy())
    plain = {"legal_basis": "test", "classes": ["admin"], "galleries": ["*"], "pictures": "files", "poor_pictures": "compare"}
    watch = plain | {"operations": ["identify"], "identify_for": "duplicates"}
    whole["purposes"] += [
        watch | {"name": "screen", "target_fpir": 0.1, "max_candidates": 100, "neighbours": "off"},
        watch | {"name": "search-pack", "target_fpir": 0.01, "neighbours": "off"},
        watch | {"name": "search-corrected", "target_fpir": 0.01},
        watch | {"name": "search-default", "target_fpir": 0.01, "identify_for": "admission", "search_fmr": 0.1},
        watch | {"name": "pair-pack", "target_fpir": 1e-4, "neighbours": "off"},
        watch | {"name": "pair-corrected", "target_fpir": 1e-4},
        plain | {"name": "pair-default", "operations": ["verify"], "target_fmr": 1e-4},
        plain | {"name": "enrol-pack", "operations": ["enrol"], "target_fpir": 0.01, "neighbours": "off"},
        plain | {"name": "enrol-default", "operations": ["enrol"], "target_fpir": 0.01}]
    whole["purposes"] += [{key: value for key, value in plain.items() if key != "galleries"}
                          | {"name": "compare-%s-%d" % (neighbours, n), "operations": ["compare"], "target_fmr": 1 / n, "neighbours": neighbours}
                          for neighbours in ("off", "on") for n in (100, 2000, 10000)]
    return json.dumps(whole, indent=1)


def studios() -> dict[str, list[face_sets.Picture]]:
    return {"CUHK": face_sets.cuhk(SETS + "/cuhk", {1}), "London": face_sets.by_folder(FACES + "/london", "*_neutral.jpg")}


def press() -> list[face_sets.Picture]:
    return face_sets.half(face_sets.lfw(FACES + "/lfw_dev"), 1)


class Measure(Doorway):
    pack = new_pack()
    policy = policy()

    def faces(self, pictures: list[face_sets.Picture]) -> list[Any]:
        return [face for one in face_sets.first(pictures, 1) if (face := self.template(read(one.path)))]

    def matches(self, rpc: str, purpose: str, **fields: Any) -> bool:
        return bool(send(self.office, rpc, purpose=purpose, **fields).decision == common.DECISION_MATCH)

    def store(self, gallery: str, number: int, face: Any, purpose: str = "preparation") -> bool:
        return bool(send(self.office, "Enrol", purpose=purpose, gallery=gallery, subject_id=str(number), reference=face,
                         refuse_duplicates=purpose != "preparation").encounter_id)

    def test_growth(self) -> None:
        """Applicants come to an empty register. Whoever is suspected is then stored without a search."""
        for title, pictures in (studios() | {"LFW": face_sets.first(press(), 1)[:300]}).items():
            faces = self.faces(pictures)
            for rule in "pack", "default":
                places = []
                for order in range(ORDERS):
                    gallery = "%s-%s-%d" % (title.lower(), rule, order)
                    self.prepare("CreateGallery", name=gallery)
                    for number, face in enumerate(random.Random(order).sample(faces, min(len(faces), SAMPLED - 1))):
                        if not self.store(gallery, number, face, "enrol-" + rule):
                            places.append(number)
                            self.assertTrue(self.store(gallery, number, face))
                applicants = ORDERS * min(len(faces), SAMPLED - 1)
                print("%s, %s: %d of %d applicants are suspected (%.1f %%); of an office's first %d, %.2f" % (
                    title, rule, len(places), applicants, 100 * len(places) / applicants, OFFICE,
                    sum(place < OFFICE for place in places) / ORDERS), flush=True)

    def try_stranger(self, gallery: str, face: Any) -> collections.Counter[str]:
        counts = collections.Counter({"search-" + rule: int(self.matches("Identify", "search-" + rule, galleries=[gallery], probe=face))
                                      for rule in RULES})
        for found in send(self.office, "Identify", purpose="screen", galleries=[gallery], probe=face).candidates:
            for rule in RULES:
                counts["pair-" + rule] += self.matches(
                    "Verify" if rule == "default" else "Identify", "pair-" + rule, gallery=gallery, galleries=[gallery],
                    subject_id=found.subject_id, filter={"subject_ids": [found.subject_id]}, probe=face)
        return counts

    def wait_for_sample(self, gallery: str, people: int) -> None:
        wait_for(lambda: [one.people for one in self.prepare("GetGallery", name=gallery).surveys if not one.endpoint_class] == [people],
                 "the gallery's sample")

    def count_sizes(self, title: str, faces: list[Any]) -> None:
        orders = {"%s-%d" % (title.lower(), draw): random.Random(draw).sample(faces, len(faces)) for draw in range(DRAWS)}
        for gallery in orders:
            self.prepare("CreateGallery", name=gallery)
        for before, size in itertools.pairwise([0, *(size for size in SIZES if size <= len(faces) - 10)]):
            for gallery, order in orders.items():
                for number in range(before, size):
                    self.assertTrue(self.store(gallery, number, order[number]))
            for gallery in orders if size >= SAMPLED else ():
                self.wait_for_sample(gallery, size)
            strangers = [(gallery, face) for gallery, order in orders.items() for face in order[size:][-OUTSIDERS:]]
            with ThreadPoolExecutor(8) as pool:
                counts = sum(pool.map(lambda one: self.try_stranger(*one), strangers), collections.Counter[str]())
            print("| %s | %d | %s | %s |" % (
                title, size, " | ".join("%.1f" % (100 * counts["search-" + rule] / len(strangers)) for rule in RULES),
                " | ".join("%.1f" % (1e4 * counts["pair-" + rule] / len(strangers) / size) for rule in RULES)), flush=True)

    def test_sizes(self) -> None:
        sets = {title: self.faces(pictures) for title, pictures in studios().items()}
        sets["studios"] = sets["CUHK"] + sets["London"] + self.faces(face_sets.by_folder(FACES + "/ontario"))
        sets["mixed"] = sets["studios"] + self.faces(face_sets.first(press(), 1)[:200])
        print("| set | people | searches that find a stranger, %%: %s | pairs of 10,000 that match: %s |" % ((" | ".join(RULES),) * 2))
        for title, faces in sets.items():
            self.count_sizes(title, faces)

    def test_misses(self) -> None:
        """Each pair goes to Compare on a daemon that has seen nobody, so that no sample corrects it."""
        adults = [one for one in face_sets.fgnet(SETS + "/fgnet", {1}) if one.age >= 18]
        sets = {"London, one sitting": (face_sets.by_folder(FACES + "/london"), 0), "LFW, different days": (press(), 0),
                "FG-NET, adults up to 5 years apart": (adults, 5)}
        for title, (pictures, years) in sets.items():
            pairs = [(one, other) for _, own in itertools.groupby(pictures, lambda one: one.person)
                     for one, other in itertools.combinations(own, 2) if abs(one.age - other.age) <= years]
            faces = {one.path: self.template(read(one.path)) for one in set(itertools.chain.from_iterable(pairs))}
            pairs = [pair for pair in pairs if all(faces[one.path] for one in pair)]
            missed = collections.Counter[str]()
            for batch in itertools.batched(pairs, SAMPLED - 1):
                self.daemon.stop()
                self.open_service()
                for (one, other), purpose in itertools.product(batch, ("%s-%d" % (way, n) for n in (100, 2000, 10000) for way in ("off", "on"))):
                    missed[purpose] += not self.matches("Compare", "compare-" + purpose, probe=faces[other.path], reference=faces[one.path])
            print("%s: %d pairs of %d people; missed, %%: %s" % (title, len(pairs), len({one.person for one, _ in pairs}), ", ".join(
                "%s %.1f" % (purpose, 100 * count / len(pairs)) for purpose, count in missed.items())), flush=True)


if __name__ == "__main__":
    unittest.main(verbosity=0)
