#!build/venv/bin/python3 -B
"""What stored portraits cost a later model, against whole pictures: the figures of tests/accuracy/README.md.

Usage: portraits.py BUILD_DIR FACES [MUCT]

FACES   has lfw_dev and london, each with a folder for each person
MUCT    has the MUCT Face Database, at any depth

A daemon with faceplugin stores a portrait of each person's first picture. A daemon with sface then enrols both, under
the limits of a second model's walk, and verifies up to five other pictures of the person at an FMR of 0.0001. If it
refuses a reference, all claims to it are missed. Only odd people are used: the portrait was designed on even ones.
"""

import collections
import os
import statistics
import sys

import face_sets

if len(sys.argv) not in (3, 4):
    sys.exit(__doc__)
FACES, *MUCT = sys.argv[2:]
del sys.argv[2:]
sys.path.insert(0, os.path.join(face_sets.HERE, "../e2e/support"))

import unittest  # noqa: E402

import grpc  # noqa: E402

from harness import FACEPLUGIN, SFACE  # noqa: E402
from messages import common, enrolment  # noqa: E402
from served import ENROLMENT, POLICY, Served, picture, read, told  # noqa: E402

PURPOSE = "  - {name: %s, legal_basis: test, classes: [lane], galleries: [people], priority: lane, %s}\n"


def by_person(pictures):
    """Returns the paths of each person who has two pictures or more."""
    people = collections.defaultdict(list)
    for one in face_sets.first(pictures, 6):
        people[os.path.basename(one.person)].append(one.path)
    return {person: paths for person, paths in people.items() if len(paths) > 1}


def read_sets():
    labelled = {one.person for one in face_sets.lfw(FACES + "/lfw_dev")}
    yield "London", face_sets.half(face_sets.by_folder(FACES + "/london"), 1)
    for folder in MUCT:
        yield "MUCT", [face_sets.Picture(match.string, "muct" + match["n"], "") for match in face_sets.numbered(folder, r"/i(?P<n>\d{3})..-..", {1})]
    yield "LFW", face_sets.half([one for one in face_sets.by_folder(FACES + "/lfw_dev") if one.person in labelled], 1)


class Today(Served):
    workers = 2
    pack = FACEPLUGIN
    policy = POLICY + PURPOSE % ("head", "operations: [enrol, image], pictures: files, keep_image: portrait")

    def portrait(self, person, data):
        """Returns None if the picture is refused."""
        who = {"purpose": "head", "gallery": "people", "subject_id": person}
        if not self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(**who, request_id=person, reference=picture(data)),
                              enrolment.EnrolResponse).image_kept:
            return None
        return self.lane.call(ENROLMENT + "GetImage", enrolment.GetImageRequest(**who), enrolment.GetImageResponse).data


class Later(Served):
    workers = 2
    pack = SFACE
    policy = POLICY + PURPOSE % ("claim", "operations: [verify], pictures: files, target_fmr: 0.0001, neighbours: off, raw_scores: true")

    def probes(self, paths):
        """Leaves out pictures without a usable face, which fail with either reference."""
        for path in paths:
            try:
                yield common.Probe(template=self.lane.extract(read(path)))
            except grpc.RpcError as error:
                if "FACE" not in (told(error)[0] or ""):
                    raise

    def claims(self, subject, data, probes):
        """Returns the answer for each probe, or None for each if the reference is refused."""
        enrolled = self.lane.enrol(subject, picture(data)).outcome == enrolment.ENROL_OUTCOME_CREATED
        return [self.lane.verify(subject, probe, purpose="claim") if enrolled else None for probe in probes]

    def measure(self, today, people):
        sizes, pairs = [], []
        for person, (first, *others) in people.items():
            whole = read(first)
            if portrait := today.portrait(person, whole):
                probes = list(self.probes(others))
                sizes.append((len(whole) / 1000, len(portrait) / 1000))
                pairs += zip(self.claims("whole-" + person, whole, probes), self.claims("head-" + person, portrait, probes))
        return sizes, pairs

    def test_measure(self):
        today = Today()
        self.addCleanup(today.doCleanups)
        today.setUp()
        for name, pictures in read_sets():
            report(name, *self.measure(today, by_person(pictures)))


def report(name, sizes, pairs):
    missed = [tuple(not answer or answer.decision != common.DECISION_MATCH for answer in pair) for pair in pairs]
    print("%s: %d people, %d claims" % (name, len(sizes), len(pairs)))
    for i, kind in enumerate(("whole", "portrait")):
        print("  %-8s  mean %.1f KB, largest %.1f KB; missed %d (%d only here, %d by a refused reference); mean score %.4f" % (
            kind, statistics.mean(size[i] for size in sizes), max(size[i] for size in sizes), sum(both[i] for both in missed),
            sum(both[i] and not both[1 - i] for both in missed), sum(not pair[i] for pair in pairs),
            statistics.mean(pair[i].raw.score for pair in pairs if all(pair))), flush=True)


if __name__ == "__main__":
    unittest.main()
