#!build/venv/bin/python3 -B
"""A gallery's measurement names the pairs that set its thresholds, and its advice lowers them. The people are drawn."""
import json
import re
import unittest
from typing import Any

import support  # noqa: F401
from border import Border
from drawn import Crowd, Seal
from harness import BUILD, run

TWINS, RENAMED = {"p0", "twin"}, {"p1", "alias"}


class ThresholdPairsTest(Border):
    def command(self, kind: str, purpose: str, *words: str) -> str:
        name = "pki/immigration-headquarters-%s-1" % kind
        done = run(BUILD + "/biomatch", *words, "--purpose=" + purpose, "--target=127.0.0.1:%d" % self.daemon.port, "--ca=pki/ca.pem",
                   "--cert=%s.pem" % name, "--key=%s.key" % name, cwd=self.dir)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return str(done.stdout)

    def measure(self) -> tuple[float, list[set[str]]]:
        """Returns the threshold at an FPIR of 5 %, and the pairs that set it. No pair is close enough to be a suspect."""
        found: Any = json.loads(self.command("admin", "calibration", "calibrate", "--gallery=drivers", "--json"))
        threshold = next(point["threshold"] for point in found["points"] if point["target_fpir"] == 0.05)
        self.assertEqual(found["suspects"], [])
        setting = [pair for pair in found["threshold_pairs"] if pair["target_fpir"] <= 0.05]
        self.assertEqual(len(found["threshold_pairs"]), len(setting) + 10)
        self.assertAlmostEqual(setting[-1]["score"], threshold, delta=0.0051)
        return threshold, [{pair["subject_id"], pair["other_id"]} for pair in setting]

    def test_twins_and_a_second_identity(self) -> None:
        seal, crowd = Seal(self.path("store.key")), Crowd(0.15, 127)
        faces = {"p%d" % n: face for n, face in enumerate(crowd.people(130))}
        faces.update(twin=crowd.like(faces["p0"], 0.64), alias=crowd.like(faces["p1"], 0.6))
        for subject, face in faces.items():
            self.office.enrols("preparation", "drivers", subject, seal.probe(face))
        raised, pairs = self.measure()
        self.assertEqual(pairs, [TWINS, RENAMED])

        said = self.command("admin", "calibration", "calibrate", "--gallery=drivers", "--dry-run")
        self.assertRegex(said, r"\n(p0 +twin|twin +p0) +0\.6\d +0\.05\n")
        self.next("registrar")
        for advice, pair in zip(re.findall("biomatch (.*) SUBJECT OTHER", said), pairs, strict=True):
            self.command("registrar", "registrar", *advice.split(), *sorted(pair))
            lowered, left = self.measure()
            self.assertNotIn(pair, left)
            self.assertLess(lowered, raised - 0.1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
