"""The policy, the ids and the faces of the impostor and the unlucky traveller.

The policy has the ways of config/hongkong.yaml. The drawn pictures have no liveness.
"""
import numpy as np

from drawn import unit
from seeded.faces import Drawings
from seeded.table import POLICY as PLAIN_POLICY

STANDINGS = {"arrivals": "passports", "visitors": "passports", "residents": "cards"}
SEARCHED = ("visitors", "residents")  # for duplicates
RENEWABLE = ("visitors",)
ATTEMPTS = 3
HOLDERS = {"H1": "ada", "H2": "hana"}
OWN, UNUSED = "X1", ("N1", "N2")  # the impostor's true id, and ids that nobody has at first
# The matcher tells four faces apart. The last two are the impostor's, and officers see that they are one person.
FACES = ("ada", "hana", "plain", "disguised")
# How much a picture has of each face. With "near", the impostor scores 0.29 against both holders: neither a stranger nor a match.
LOOKS = {**dict(zip(FACES, np.eye(4))), "near": np.array([0.32, 0.32, 0.89, 0])}
# The matcher takes Ada's twin for Ada, and does not know Ada's changed face. Neither meets the disguise, so they use its dimensions.
LOOKS.update(twin=np.array([0.75, 0, 0, 0.66]), changed=np.array([0, 0, 0, -1]))
NOISE = Drawings.dimension // len(FACES) - 1  # dimensions for each face
PERSONS = {"plain": "impostor", "disguised": "impostor", "changed": "ada"}

SEARCH = "target_fpir: 0.01, gallery_size: 100, max_candidates: 5, "
LIMIT = "attempts: {limit: %d, window: 7d, operations: [%%s]}, " % ATTEMPTS
CASES = "keep_image: true, cases: {open: [%s], keep: 30d, keep_image: true, second_officer: [duplicate], refer_for: 7d}"
PURPOSES = {
    "egate": "operations: [verify, identify], pictures: attended, identify_for: admission, target_fmr: 0.0005, max_frames: 2, "
             + SEARCH + LIMIT % "verify, identify"
             + "renewals: true, retry_within: 10m, cases: {open: [refer], within: 1h, keep: 30d, keep_image: true, refer_for: 7d}",
    "arrival": "operations: [compare, enrol], target_fmr: 0.0005, supersede: true, pictures: attended, keep_image: true, "
               "max_reference_age: {0: 2y, 18: 10y}, cases: {open: [faces_differ, dead_end], within: 1h, keep: 30d, keep_image: true, refer_for: 7d}",
    "kiosk": "operations: [compare, enrol], target_fmr: 0.0001, refer_fmr: 0.01, pictures: unattended, pad: off, "
             "morphs: {gallery: visitors, bpcer: 0.01, gallery_size: 20}, " + SEARCH + LIMIT % "compare"
             + CASES % "uncertain, duplicate, faces_differ, dead_end",
    "counter": "operations: [verify, compare, enrol], pictures: files, target_fmr: 0.0001, refer_fmr: 0.01, "
               + SEARCH + CASES % "uncertain, duplicate, faces_differ",
    "first": "operations: [compare, enrol], pictures: files, target_fmr: 0.0001, duplicate_check: always, " + SEARCH + CASES % "duplicate, faces_differ",
    "registrar": "operations: [read, cases, update, delete], pictures: files, officers: stated, senior_rank: 3, own_reviews: true, pictures_on_file: true, "
                 + SEARCH + "keep_image: true, cases: {open: [duplicate, faces_differ], keep: 30d, second_officer: [duplicate, faces_differ]}",
}
DESKS = {"arrival": "arrivals", "kiosk": "visitors", "counter": "residents", "first": "residents"}  # the purposes that enrol
POLICY = PLAIN_POLICY + "".join(
    "  - {name: %s, legal_basis: test, classes: [%s], galleries: ['%s'], priority: lane, %s}\n" % (name, name, DESKS.get(name, "*"), more)
    for name, more in PURPOSES.items()
) + "galleries:\n" + "".join(
    "  %s: {standing: %s, erase_rank: 3, reserve_ids: 30d, target_fmr: 0.0001%s%s}\n"
    % (name, standing, ", duplicate_check: new_subjects" * (name in SEARCHED), ", new_documents: true" * (name in RENEWABLE))
    for name, standing in STANDINGS.items())


def face_of(look):
    return "plain" if look == "near" else look


def person_of(face):
    return PERSONS.get(face, face)


def take_picture(look, number):
    """Two pictures of one face score about 0.9. Each face varies in dimensions of its own, so scores between faces are exact.

    The signs of the noise are the number's bits and their parity. Two pictures differ in at least two, so neither counts as a copy."""
    if look == "torn":
        return take_picture("ada", number)[:200]
    signs = 1 - 2 * (number * 10125 >> np.arange(NOISE - 1) & 1)
    noise = np.zeros((len(FACES), NOISE))
    noise[FACES.index(face_of(look)) if face_of(look) in FACES else -1] = unit(np.append(signs, signs.prod())) / 3
    return b"\xff\xd8\xff\xe0" + unit(np.append(LOOKS[look], noise)).astype("<f4").tobytes() + b"%d.%s" % (number, face_of(look).encode())


def face_in(picture):
    return picture.rsplit(b".", 1)[1].decode()
