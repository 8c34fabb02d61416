#!build/venv/bin/python3 -B
"""Error rates within groups over all people, cross-validated: a person's shares come from crowds learnt without their fifth.

Usage: folds.py BUILD PACK TEMPLATES GROUPS

A pack without crowds is measured as it is. Those of another pack stay, and these groups' own are added.
People weigh alike, as for `biomatch calibrate --groups`.
"""

import csv
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import zlib
from typing import Any

import numpy as np
import yaml

from crowds import shares

FOLDS = 5


def manifest(pack: str) -> Any:
    return yaml.safe_load(pathlib.Path(pack, "manifest.yaml").read_text("utf-8"))


def fold_of(name: str) -> int:
    return zlib.crc32(name.encode()) % FOLDS


def place(fold: int, groups: dict[str, str], rows: Any) -> Any:
    """Shares, scaled so that the product of two has the margin in it."""
    build, pack, templates = sys.argv[1:4]
    listed = "".join("%s,%s\n" % (name, groups[name]) for name in sorted(groups, key=groups.__getitem__) if fold_of(name) != fold)
    with tempfile.TemporaryDirectory() as copy:
        shutil.copy(pack + "/manifest.yaml", copy)
        subprocess.run([build + "/biomatch-calibrate", copy, "-", "--templates", templates, "--crowds", "--groups=/dev/stdin",
                        "--write", "--source=a fold"], input=listed, text=True, stdout=subprocess.DEVNULL, check=True)
        return np.stack([crowd["margin"] ** 0.5 * shares(crowd, rows) for crowd in manifest(copy)["crowds"]], axis=1)


def report(group: str, names: Any, scores: Any, thresholds: dict[float, float]) -> None:
    _, person, counts = np.unique(names, return_inverse=True, return_counts=True)
    n, same = counts[person], person[:, None] == person
    times = [(((scores >= thresholds[fmr]) & ~same) @ (1 / n)) @ (1 / n) / (len(counts) * (len(counts) - 1)) / fmr
             for fmr in (1e-3, 1e-4, 1e-5)]
    missed = ((scores < thresholds[1e-4]) & same).sum(1) @ (1 / np.maximum(n * (n - 1), 1)) / (counts > 1).sum()
    print("| %s | %d | %d | %.1f | %.1f | %.1f | %.2f |" % (group, len(counts), (counts > 1).sum(), *times, 100 * missed))


def main() -> None:
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    pack = manifest(sys.argv[2])
    gate = pack["recognisability"]
    with open(sys.argv[3], encoding="utf-8") as templates, open(sys.argv[4], encoding="utf-8", newline="") as listed:
        groups = {row["name"]: row["group"] for row in csv.DictReader(listed)}
        looks = [look for look in map(json.loads, templates)
                 if look.get("recognisability", 0) >= gate["probe"] and groups.get(look["label"]) != "-"]
    looks.sort(key=lambda look: fold_of(look["label"]))
    names, rows, seen = (np.array([look[field] for look in looks]) for field in ("label", "template", "recognisability"))
    uncertain = gate["margin"] ** 0.5 * np.maximum(gate["certain"] - seen, 0) / (gate["certain"] - gate["probe"])
    off = np.outer(uncertain, uncertain)
    if pack.get("crowds"):
        placed = np.vstack([place(fold, groups, rows[[fold_of(name) == fold for name in names]]) for fold in range(FOLDS)])
        off = np.maximum(off, placed @ placed.T)
    print("| group | people | with mates | times 1e-3 | times 1e-4 | times 1e-5 | FNMR at 1e-4, % |\n|---|--:|--:|--:|--:|--:|--:|")
    for group in (*sorted(set(groups.values()) - {"-"}), "all"):
        chosen = [group in ("all", groups.get(name)) for name in names]
        report(group, names[chosen], rows[chosen] @ rows[chosen].T - off[np.ix_(chosen, chosen)],
               {float(point["fmr"]): point["score"] for point in pack["calibration"]["points"]})


if __name__ == "__main__":
    main()
