#!build/venv/bin/python3 -B
"""When one unknown id raises the alert about stopped gates: the figures of README.md.

Usage: unknown_ids.py BUILD_DIR FACES

FACES   is Labeled Faces in the Wild, with a folder for each person

Each trial has a site with one gate, where nobody passes. That gate sends twelve photographs with an id that nobody has.
They show either one person on different days, or twelve people.
"""
import glob
import json
import os
import sys
import unittest
from typing import Any

if len(sys.argv) != 3:
    sys.exit(__doc__)
FACES = os.path.abspath(sys.argv.pop(2))
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e/support"))
os.environ.setdefault("TEST_PACK", "sface")

from harness import ROOT, wait_for  # noqa: E402
from served import Client, Served, picture, read  # noqa: E402

TRIES, PEOPLE, CROWDS = 12, 30, 10


class Measure(Served):
    def send(self, site: str, photographs: list[str]) -> None:
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + site), "biomatch://example/%s/lane/1" % site)
        gate = Client(self, self.daemon.port, site)
        for path in photographs:
            gate.verify("undefined", picture(read(path)))

    def sites(self, kind: str) -> list[Any]:
        return [site for site in json.loads(self.daemon.page("/status")[1])["traffic"]["sites"] if site["site"].startswith(kind)]

    def test_alarms(self) -> None:
        albums = [sorted(glob.glob(folder + "/*.jpg")) for folder in sorted(glob.glob(FACES + "/*"))]
        for number, album in enumerate([album for album in albums if len(album) >= TRIES][:PEOPLE]):
            self.send("person-%d" % number, album[:TRIES])
        for number in range(CROWDS):
            self.send("crowd-%d" % number, [album[0] for album in albums[number * TRIES:][:TRIES]])
        # The last site's alert shows that the others have had their time.
        self.send("last", [album[0] for album in albums[-2 * TRIES:]])
        wait_for(lambda: self.sites("last")[0]["stops"], "the last site's alert")
        for kind in "person", "crowd":
            sites = self.sites(kind)
            print("%s: %d of %d raised the alert; travellers counted: %s" % (
                kind, sum(bool(site["stops"]) for site in sites), len(sites), sorted(site["travellers"] for site in sites)))


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main()
