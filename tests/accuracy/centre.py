#!build/venv/bin/python3 -B
"""Prints a manifest's `centre`: the axis along which all templates of a network lean. People weigh alike.

Usage: centre.py TEMPLATES SHARE SOURCE

TEMPLATES is a file of `biomatch calibrate --templates`, made by a pack without a centre.
"""

import base64
import collections
import json
import sys
import textwrap

import numpy as np


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    people = collections.defaultdict(list)
    with open(sys.argv[1], encoding="utf-8") as file:
        for look in map(json.loads, file):
            if "template" in look:
                people[look["label"]].append(look["template"])
    mean = np.mean([np.mean(rows, 0) for rows in people.values()], 0)
    axis = base64.b64encode(np.round(127 * mean / abs(mean).max()).astype(np.int8).tobytes()).decode()
    print("centre:\n  source: %s\n  share: %s\n  axis: >-" % (json.dumps(sys.argv[3]), sys.argv[2]))
    print(textwrap.indent(textwrap.fill(axis, 112), "    ") + "\n")


if __name__ == "__main__":
    main()
