#!/usr/bin/python3 -B
"""tests/accuracy/further.py BUILD_DIR FACES...: how often a further face of a subject is taken for another person's.

Each folder of FACES has a folder for each person. Everybody with two usable pictures is enrolled by the first. The second is then sent for
that subject, and for the next ten. It is sent as an inactive encounter, so each is compared with one reference.
"""
import concurrent.futures
import glob
import os
import sys

FOLDERS = sys.argv[2:]
del sys.argv[2:]
sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "e2e"))

import grpc  # noqa: E402

from messages import common, enrolment  # noqa: E402
from served import Served, read  # noqa: E402

STRANGERS = 10


def templates_of(place, person):
    """Those of the first two pictures, if both are usable."""
    paths = sorted(glob.glob(person + "/*"))[:2]
    try:
        return [common.Probe(template=place.lane.extract(read(path))) for path in paths] if len(paths) == 2 else None
    except grpc.RpcError as error:
        place.assertEqual(error.code(), grpc.StatusCode.FAILED_PRECONDITION)
        return None


def measure(place, pool, folder):
    def send(n, step):
        name = "%s-%d" % (os.path.basename(folder), n)
        if step is None:
            return place.lane.enrol(name, people[n][0])
        return place.lane.enrol(name, people[(n + step) % len(people)][1], "%s+%d" % (name, step), status=enrolment.ENCOUNTER_STATUS_INACTIVE)

    def differing(steps):
        answers = [answer for step in steps for answer in pool.map(send, enrolled, [step] * len(enrolled)) if not answer.reason]
        count = sum(answer.faces_differ for answer in answers)
        return "%d of %d (%.1f %%)" % (count, len(answers), 100 * count / len(answers))

    people = [pair for pair in pool.map(lambda person: templates_of(place, person), sorted(glob.glob(folder + "/*"))) if pair]
    enrolled = [n for n in range(len(people)) if not send(n, None).reason]
    if len(enrolled) <= STRANGERS:
        sys.exit("%s has too few people with two usable pictures; it needs %d" % (folder, STRANGERS + 1))
    print("| %s | %s | %s |" % (os.path.basename(folder), differing([0]), differing(range(1, STRANGERS + 1))), flush=True)


def main():
    place = Served()
    try:
        place.setUp()
        print("| pictures | own pictures referred | strangers referred |\n|---|--:|--:|")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for folder in FOLDERS:
                measure(place, pool, os.path.abspath(folder))
    finally:
        place.doCleanups()


if __name__ == "__main__":
    main()
