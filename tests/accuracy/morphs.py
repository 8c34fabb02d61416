#!build/venv/bin/python3 -B
"""How many morphs the service misses, and how many honest applicants it refers: the figures of docs/accuracy.md#morphs.

Usage: morphs.py BUILD_DIR FACES [MORE...]

FACES  has lfw_dev, london and ontario, each with a folder for each person; see also tests/e2e/support/studio.py
MORE   are folders of further people for the gallery, one picture each

The gallery has one picture of everybody. Honest applicants are those people of LFW whom the pack's remainders were not measured on
(held_out.py), with pictures of different occasions. Morphs are made of London's neutral portraits, each with the two most similar
people of the same sex who do not match them. The smiling pictures are the captures and the references. Every decision is a daemon's.
Templates of the sets are kept in build/accuracy/morphs.shelf; delete it if pack or worker change. Brackets are 95 % intervals, from
resampling applicants.
"""

import csv
import glob
import itertools
import os
import shelve
import sys

import face_sets
import grpc
import morphing
import numpy as np
from held_out import is_learnt

if len(sys.argv) < 3:
    sys.exit(__doc__)
FACES, *MORE = map(os.path.abspath, sys.argv[2:])
del sys.argv[2:]
sys.path.insert(0, os.path.join(face_sets.HERE, "../e2e/support"))

import unittest  # noqa: E402

import studio  # noqa: E402
from drawn import Seal  # noqa: E402
from facefirst import MATCH, saved  # noqa: E402
from harness import ROOT, wait_for  # noqa: E402
from messages import analysis, cases, common, enrolment, matching  # noqa: E402
from served import ANALYSIS, MATCHING, POLICY, Served, read  # noqa: E402

PURPOSE = "  - {name: %s, legal_basis: test, classes: [lane], priority: lane, operations: [compare, enrol], pictures: files, target_fmr: 0.0001, %s}\n"
CHECKED = "refer_fmr: 0.001, cases: {open: [uncertain], keep: 1d}, morphs: {gallery: people, bpcer: 0.01, gallery_size: 3000}"
DESK = "  - {name: desk, legal_basis: test, classes: [admin], operations: [cases], officers: stated, galleries: [people], priority: bulk}\n"
PICTURES = 4  # of an honest applicant
# Nothing was tuned on the triangles. Keep it so: choose settings by the other methods alone.
KINDS = (("triangles", morphing.by_triangles, 0.5), ("landmarks", morphing.by_landmarks, 0.5), ("optical flow", morphing.by_flow, 0.5),
         ("landmarks", morphing.by_landmarks, 0.3))


def share(results):
    """Of pairs of an applicant and a truth, in per cent."""
    who = np.unique([person for person, _ in results], return_inverse=True)[1]
    some, every = np.bincount(who, [counts for _, counts in results]), np.bincount(who)
    drawn = np.random.default_rng(1).multinomial(len(every), np.full(len(every), 1 / len(every)), 2000)
    interval = " (%.1f to %.1f)" % tuple(100 * np.quantile(drawn @ some / (drawn @ every), (0.025, 0.975)))
    return "%d of %d, %.1f %%%s" % (some.sum(), every.sum(), 100 * some.sum() / every.sum(), interval if 0 < some.sum() < every.sum() else "")


class Measure(Served):
    workers = 2
    policy = POLICY + DESK + PURPOSE % ("plain", "galleries: [people]") + PURPOSE % ("checked", "galleries: [people], " + CHECKED)

    def setUp(self):
        super().setUp()
        self.seal = Seal(self.path("store.key"))
        os.makedirs(ROOT + "/build/accuracy", exist_ok=True)
        self.shelf = self.enterContext(shelve.open(ROOT + "/build/accuracy/morphs.shelf"))

    def extract(self, data):
        """The template and its recognisability; None if there is no usable face."""
        try:
            sealed = self.lane.extract(data).data
        except grpc.RpcError as error:
            self.assertEqual(error.code(), grpc.StatusCode.FAILED_PRECONDITION)
            return None
        plain = np.frombuffer(self.seal.cipher.decrypt(sealed[:12], sealed[12:], self.seal.digest), "<f4")
        return plain[:-1], plain[-1]

    def face(self, path):
        if path not in self.shelf:
            self.shelf[path] = self.extract(read(path))
        return self.shelf[path]

    def compare(self, purpose, capture, photograph):
        return self.lane.call(MATCHING + "Compare", matching.CompareRequest(
            purpose=purpose, probe=self.seal.probe(*capture), reference=self.seal.probe(*photograph)), matching.CompareResponse)

    def matches(self, capture, photograph):
        return photograph is not None and self.compare("plain", capture, photograph).decision == MATCH

    def partner(self, capture, photograph):
        """Whom the case names beside the applicant, of a photograph that matches; None if it passes."""
        answer = self.compare("checked", capture, photograph)
        if answer.decision == MATCH:
            return None
        found = self.office.call("/biomatch.v1.CaseService/GetCase", cases.GetCaseRequest(purpose="desk", case_id=answer.case_id),
                                 cases.GetCaseResponse).found
        self.assertEqual(found.reason, common.REASON_MORPH_SUSPECTED)
        return found.candidates[0]

    def fill(self, references):
        """Enrols each person by their picture, and waits until the sample that corrects scores has them all."""
        faces = {person: face for person, path in references.items() if (face := self.face(path))}
        created = {person for person, face in faces.items()
                   if self.lane.enrol(person, self.seal.probe(*face)).outcome == enrolment.ENROL_OUTCOME_CREATED}
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon = self.start()
        self.lane, self.office = (type(self.lane)(self, self.daemon.port, name) for name in ("lane", "admin"))
        anybody = faces[min(created)]
        wait_for(lambda: self.compare("plain", anybody, anybody).basis.sample_id, "the gallery's sample")
        return created

    def honest(self, people):
        """Each applicant with the partner that a case names. The reference is their first picture, which is never the capture."""
        results = []
        for person, paths in people.items():
            faces = [self.face(path) for path in paths[:PICTURES]] if len(paths) > 1 and not is_learnt(person) else []
            results += [(person, self.partner(faces[i], faces[j])) for i, j in itertools.permutations(range(len(faces)), 2)
                        if i and faces[i] and self.matches(faces[i], faces[j])]
        return results

    def landmarks(self, photo):
        found = self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="gate", image=common.Image(data=saved(photo))),
                               analysis.AnalyseResponse).report.faces[0].landmarks
        return np.array([(point.x, point.y) for point in found], np.float32)

    def pairs(self, portraits):
        with open(FACES + "/london/labels.csv", encoding="utf-8") as file:
            sex = {row["person"]: row["sex"] for row in csv.DictReader(file)}
        for one, face in portraits.items():
            others = sorted((other for other in portraits if other != one and sex[other] == sex[one]), key=lambda other: -portraits[other][0] @ face[0])
            yield from itertools.islice(((one, other) for other in others if not self.matches(face, portraits[other])), 2)

    def report_morphs(self, name, morphs, captures):
        both = [(one, self.matches(captures[one], face) and self.matches(captures[other], face)) for (one, other), face in morphs.items()]
        named = {pair: self.partner(captures[pair[0]], face) for pair, face in morphs.items() if self.matches(captures[pair[0]], face)}
        passed = [(one, does and named[one, other] is None) for (one, other), (_, does) in zip(morphs, both)]
        print("| %s | %s | %s | %s | %d |" % (name, share(both), share([(one, found is None) for (one, _), found in named.items()]), share(passed),
                                              sum(found not in (None, other) for (_, other), found in named.items())), flush=True)

    def test_all(self):
        press = {}
        for one in face_sets.by_folder(FACES + "/lfw_dev"):
            press.setdefault(os.path.basename(one.person), []).append(one.path)
        sitters = {one.person: one.photo for one in studio.sitters(FACES + "/london")}
        smiling = {person: "{0}/london/{1}/{1}_smiling.jpg".format(FACES, person) for person in sitters}
        others = {os.path.basename(one.person): one.path for one in face_sets.by_folder(FACES + "/ontario")}
        others |= {os.path.basename(path): path for folder in MORE for path in sorted(glob.glob(glob.escape(folder) + "/*"))}
        enrolled = self.fill({**{person: paths[0] for person, paths in press.items()}, **smiling, **others})
        print("\n%d people in the gallery; BPCER wanted: 1 %%" % len(enrolled))
        honest = self.honest(press)
        print("honest press photographs referred: " + share([(person, named is not None) for person, named in honest]))
        print("the same, if the case names another person: " + share([(person, named not in (None, person)) for person, named in honest]))
        captures = {person: self.face(path) for person, path in smiling.items()}
        portraits = {person: self.extract(saved(photo)) for person, photo in sitters.items()}
        print("honest studio portraits referred: " + share([(person, self.partner(captures[person], face) is not None)
                                                            for person, face in portraits.items() if self.matches(captures[person], face)]))
        pixels = {person: np.asarray(photo, np.float32) for person, photo in sitters.items()}
        points = {person: self.landmarks(photo) for person, photo in sitters.items()}
        pairs, chance = list(self.pairs(portraits)), np.random.default_rng(1)
        print("\n| morphs | match both people (MMPMR) | missed (MACER) | both of these | another partner named |\n|---|--:|--:|--:|--:|")
        for name, method, weight in KINDS:
            files, prints = {}, {}
            for one, other in pairs:
                morph = method(pixels[one], pixels[other], (points[one], points[other]), weight)
                files[one, other] = self.extract(saved(morphing.image(morph)))
                if weight == 0.5:
                    prints[one, other] = self.extract(saved(morphing.image(morphing.printed(morph, chance))))
            self.report_morphs("%s, %g of the partner" % (name, weight), files, captures)
            if prints:
                self.report_morphs("the same, printed", prints, captures)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main()
