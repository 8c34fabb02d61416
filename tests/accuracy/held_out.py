#!build/venv/bin/python3 -B
"""The groups of those people who are kept back to measure what is learnt, for `biomatch calibrate --groups`.

Usage: held_out.py PICTURES GROUPS [--learnt | --all]

PICTURES has a directory for each person, GROUPS is CSV of name and group. Prints the same with everybody else in the group "-", and with
left_out.csv: people whose directories have pictures of somebody else, or whose group is wrong (model-labelled).
With --learnt, the groups of the others; with --all, of both.
"""

import csv
import hashlib
import os
import sys

LEFT_OUT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "left_out.csv")
LEARNT = 0.65


def is_learnt(name: str) -> bool:
    digest = hashlib.sha256(b"groups-2026" + name.encode()).hexdigest()
    return int(digest[:8], 16) / 2**32 < LEARNT


def link_learnt(pictures: str, to: str) -> None:
    for name in os.listdir(pictures):
        if is_learnt(name):
            os.symlink(os.path.abspath(os.path.join(pictures, name)), os.path.join(to, name))


def main() -> None:
    learnt, everybody = sys.argv[3:] == ["--learnt"], sys.argv[3:] == ["--all"]
    if len(sys.argv) != 3 + learnt + everybody:
        sys.exit(__doc__)
    out = csv.writer(sys.stdout, lineterminator="\n")
    out.writerow(("name", "group"))
    for path in (sys.argv[2], LEFT_OUT):
        with open(path, encoding="utf-8", newline="") as file:
            out.writerows((row["name"], row["group"]) for row in csv.DictReader(file))
    out.writerows((name, "-") for name in sorted(os.listdir(sys.argv[1])) if is_learnt(name) != learnt and not everybody)


if __name__ == "__main__":
    main()
