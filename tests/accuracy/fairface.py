#!build/venv/bin/python3 -B
"""FairFace for `biomatch calibrate`: photographs of ordinary people, with age, sex and origin as its publishers labelled them.

Usage: fairface.py frame FAIRFACE OUT
       fairface.py learnt|fresh|good FAIRFACE TEMPLATES
       fairface.py mates FAIRFACE TEMPLATES PACK

FAIRFACE has train/, val/ and fairface_label_*.csv of the edition with a margin of 0.25 (Kärkkäinen and Joo 2021, CC BY 4.0).
frame writes 45,000 of its pictures with room around the face, which the detector needs. The next three print the groups of those who
are learnt from, of those who only measure, or of such with good pictures; everybody else of FairFace is in the group "-".
mates prints how often people who are in the set twice miss the threshold of 1e-4. Only good mates are found, so more would.
"""

import csv
import json
import multiprocessing
import os
import sys
from typing import Any

import numpy as np
import yaml
from PIL import Image

from crowds import scorer

LEARNT = ["val/%d" % i for i in range(1, 5001)] + ["train/%d" % i for i in range(1, 20001)]
FRESH = ["train/%d" % i for i in range(20001, 40001)]
AGES = {"0-2": "under 10", "3-9": "under 10", "10-19": "10 to 19", "60-69": "60 and over", "more than 70": "60 and over"}
# The set does not say who is in it twice. Of pairs just above this, whitened, most are one person; just below, half (model-labelled).
SAME = 0.55
# The largest variances are lowered to that of this axis.
WHITENED = 40
# The recognisability of a good picture; the gate adds 0.01 at most to the threshold of two.
GOOD = 0.82


def label(name: str) -> str:
    return name.replace("/", "-")


def frame(root: str, out: str, name: str) -> None:
    """The edge is continued: a frame of one colour would be something that all pictures share."""
    pixels = np.asarray(Image.open(os.path.join(root, name + ".jpg")).convert("RGB"))
    room = len(pixels) // 2
    Image.fromarray(np.pad(pixels, ((room, room), (room, room), (0, 0)), "edge")).save(os.path.join(out, label(name) + ".jpg"), quality=95)


def read_looks(path: str) -> dict[str, Any]:
    """By label, those who are learnt from first."""
    with open(path, encoding="utf-8") as file:
        made = {look["label"]: {**look, "template": np.float32(look["template"])} for look in map(json.loads, file) if "template" in look}
    return {each: made[each] for each in map(label, LEARNT + FRESH) if each in made}


def find_repeated(looks: dict[str, Any]) -> dict[str, str]:
    """For each who is somebody before them, that one's label. Without them, nobody fresh has been learnt from."""
    labels, rows = list(looks), np.array([look["template"] for look in looks.values()])
    rows -= rows.mean(0)
    variances, axes = np.linalg.eigh(rows.T @ rows)
    rows = rows @ axes / np.sqrt(np.maximum(variances, variances[-1 - WHITENED]))
    rows /= np.linalg.norm(rows, axis=1, keepdims=True)
    best = np.concatenate([np.tril(rows[at:at + 1000] @ rows[:at + 1000].T, at - 1).argmax(1) for at in range(0, len(rows), 1000)])
    return {labels[i]: labels[j] for i, j in enumerate(best) if j < i and rows[i] @ rows[j] >= SAME}


def groups(row: dict[str, str]) -> list[str]:
    """Adults are in their origin, their sex, and both."""
    origin, sex = row["race"].replace("_Hispanic", ""), {"Female": "women", "Male": "men"}[row["gender"]]
    age = [AGES[row["age"]]] if row["age"] in AGES else []
    return age if age and age != ["60 and over"] else [origin, sex, origin + " " + sex, *age]


def read_groups(root: str) -> dict[str, list[str]]:
    found = {}
    for part in ("val", "train"):
        with open(os.path.join(root, "fairface_label_%s.csv" % part), encoding="utf-8", newline="") as file:
            found.update({label(row["file"].removesuffix(".jpg")): groups(row) for row in csv.DictReader(file)})
    return found


def print_groups(root: str, looks: dict[str, Any], which: str) -> None:
    chosen, known = set(map(label, LEARNT if which == "learnt" else FRESH)) - set(find_repeated(looks)), read_groups(root)
    if which == "good":
        chosen &= {each for each, look in looks.items() if look["recognisability"] >= GOOD}
    rows = sorted((group, each) for each in map(label, LEARNT + FRESH) for group in (known[each] if each in chosen else ["-"]))
    csv.writer(sys.stdout, lineterminator="\n").writerows((each, group) for group, each in rows)


def print_mates(root: str, looks: dict[str, Any], pack: str) -> None:
    with open(pack + "/manifest.yaml", encoding="utf-8") as file:
        manifest = yaml.safe_load(file)
    least = next(point["score"] for point in manifest["calibration"]["points"] if float(point["fmr"]) == 1e-4)
    looks = {each: look for each, look in looks.items() if look["recognisability"] >= manifest["recognisability"]["reference"]}
    fresh, known = set(map(label, FRESH)), read_groups(root)
    pairs = [pair for pair in find_repeated(looks).items() if pair[0] in fresh]
    missed = scorer(pack)(*(np.array([looks[each]["template"] for each in side]) for side in zip(*pairs))).diagonal() < least
    print("| group | pairs | missed, % |\n|---|--:|--:|")
    for group in sorted({group for one, _ in pairs for group in known[one]}):
        chosen = [group in known[one] for one, _ in pairs]
        print("| %s | %d | %.1f |" % (group, sum(chosen), 100 * missed[chosen].mean()))


def main() -> None:
    if len(sys.argv) < 4 or {"frame": 4, "learnt": 4, "fresh": 4, "good": 4, "mates": 5}.get(sys.argv[1]) != len(sys.argv):
        sys.exit(__doc__)
    command, root, path = sys.argv[1:4]
    if command == "frame":
        os.makedirs(path, exist_ok=True)
        with multiprocessing.Pool() as pool:
            pool.starmap(frame, [(root, path, name) for name in LEARNT + FRESH])
    elif command == "mates":
        print_mates(root, read_looks(path), sys.argv[4])
    else:
        print_groups(root, read_looks(path), command)


if __name__ == "__main__":
    main()
