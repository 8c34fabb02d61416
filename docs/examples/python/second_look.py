#!/usr/bin/env python3
"""Lets another matcher rescore the nearest people of each applicant. config/packs/README.md, "A second look", explains the output.

The applicants' ids come on standard input, one a line. The exit status is 4 if an applicant could not be checked.
"""
import csv
import functools
import io
import os
import sys
from typing import Any

import biomatch

NEAREST = 256


@functools.cache
def load_dlib() -> tuple[Any, Any, Any]:
    import dlib

    folder = os.environ["DLIB_MODELS"]
    return (dlib.get_frontal_face_detector(), dlib.shape_predictor(folder + "/shape_predictor_5_face_landmarks.dat"),
            dlib.face_recognition_model_v1(folder + "/dlib_face_recognition_resnet_model_v1.dat"))


def rescore(applicant: bytes, portraits: list[bytes]) -> list[float | None]:
    """Returns a score for each JPEG portrait: higher if it is more like the applicant, and None if a face cannot be read.

    REPLACE THIS FUNCTION with calls of your vendor's matcher. dlib is only a stand-in, and no gain is claimed for it.
    """
    import numpy
    from PIL import Image

    detect, landmarks, network = load_dlib()

    def template(jpeg: bytes) -> numpy.ndarray | None:
        pixels = numpy.array(Image.open(io.BytesIO(jpeg)).convert("RGB"))
        face = max(detect(pixels) or detect(pixels, 1), key=lambda box: box.area(), default=None)
        return None if face is None else numpy.array(network.compute_face_descriptor(pixels, landmarks(pixels, face)))

    own = template(applicant)
    return [None if own is None or other is None else 1 - float(numpy.linalg.norm(own - other)) for other in map(template, portraits)]


def second_look(client: biomatch.Client, purpose: str, gallery: str, applicant: str) -> list[tuple[str, int, float | None, str]]:
    """Returns each listed person with their rank in the list, and the new score or the reason for none. The best score comes first."""
    def portrait(subject: str, encounter: str = "") -> bytes:
        try:
            return client.GetImage(purpose=purpose, gallery=gallery, subject_id=subject, encounter_id=encounter, for_display=True).data
        except biomatch.Error as error:
            if encounter and error.reason in ("IMAGE_NOT_KEPT", "ENCOUNTER_UNKNOWN"):
                return portrait(subject)
            raise

    own, portraits = portrait(applicant), {}
    rows: list[tuple[str, int, float | None, str]] = []
    for rank, person in enumerate(client.IdentifySubject(purpose=purpose, gallery=gallery, subject_id=applicant, nearest=NEAREST).nearest, 1):
        try:
            portraits[person.subject_id, rank] = portrait(person.subject_id, person.encounter_id)
        except (biomatch.Unavailable, biomatch.Denied):
            raise
        except biomatch.Error as error:  # The portrait is missing or damaged, or the person has just been erased.
            rows.append((person.subject_id, rank, None, error.reason or error.code.name))
    for (subject, rank), score in zip(portraits, rescore(own, list(portraits.values())), strict=True):
        rows.append((subject, rank, score, "UNREADABLE" if score is None else ""))
    return sorted(rows, key=lambda row: (row[2] is None, -(row[2] or 0), row[1]))


def cell(subject: str) -> str:
    """Puts an apostrophe before an id that a spreadsheet would run as a formula."""
    return "'" + subject if subject.lstrip("'").startswith(tuple("=+-@\t\r")) else subject


def main(targets: str, ca: str, endpoint: str, purpose: str, gallery: str) -> int:
    table, status = csv.writer(sys.stdout, lineterminator="\n"), 0
    table.writerow(["applicant", "person", "rank", "score", "problem"])
    with biomatch.Client(targets, ca=ca, cert=endpoint + ".pem", key=endpoint + ".key", one_try=120, all_tries=300) as client:
        for applicant in filter(None, (line.decode("utf-8-sig").strip() for line in sys.stdin.buffer)):
            try:
                rows = second_look(client, purpose, gallery, applicant)
            except biomatch.Error as error:
                table.writerow([cell(applicant), "", "", "", error.reason or error.code.name])
                print(error, file=sys.stderr)
                status = 4
                continue
            table.writerows((cell(applicant), cell(person), *rest) for person, *rest in rows)
            if rows and rows[0][2] is None:
                status = 4
    return status


if __name__ == "__main__":
    if len(sys.argv) != 6:
        print("second_look.py TARGETS CA ENDPOINT PURPOSE GALLERY <APPLICANTS", file=sys.stderr)
        sys.exit(64)
    sys.exit(main(*sys.argv[1:]))
