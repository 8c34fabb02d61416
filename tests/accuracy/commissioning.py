#!build/venv/bin/python3 -B
"""What commissioning does at NUAA's camera: the figures of README.md#make-accuracy-commissioning.

Usage: commissioning.py BUILD_DIR NUAA

NUAA  has ClientRaw/ and ImposterRaw/, as in github.com/imironica/liveness (db); the odd-numbered people are used

A daemon commissions a gate on half of the people, and the other half are judged by its threshold. Then the halves change places. The set has few
people, so each frame crosses under an id of its own, with itself as the reference. The purpose only records liveness, so prints match, too.
"""
import glob
import math
import os
import sys
import uuid

if len(sys.argv) != 3:
    sys.exit(__doc__)
NUAA = glob.escape(os.path.abspath(sys.argv.pop()))
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e/support"))

import unittest  # noqa: E402

from harness import new_pack  # noqa: E402
from messages import analysis, common, liveness  # noqa: E402
from served import ANALYSIS, POLICY, Client, Served, picture, read  # noqa: E402

FRAMES, PEOPLE, ATTACKS = 24, 30, 5
Scored = list[tuple[float, str]]


def spread(paths: list[str], n: int) -> list[str]:
    return [paths[at * len(paths) // n] for at in range(n)]


def honest_frames(half: int) -> list[str]:
    return [path for person in sorted(glob.glob(NUAA + "/ClientRaw/*[13579]"))[half::2]
            for path in spread(sorted(glob.glob(glob.escape(person) + "/*.jpg")), FRAMES)]


def print_row(name: str, threshold: float, honest: Scored, prints: Scored) -> None:
    print("| %s | %.2f | %.1f | %d of %d | %d of %d |" % (
        name, threshold, math.log(threshold / (1 - threshold)), sum(score < threshold for score, _ in honest), len(honest),
        sum(score >= threshold for score, _ in prints), len(prints)), flush=True)


class Measure(Served):
    policy = POLICY.replace("raw_scores: true", "raw_scores: true\n    pad: record\n    pad_bpcer: 0.01\n    pad_room: 1.3").replace("audit]", "calibrate]")
    workers = 1
    default = 0.0

    def setUp(self) -> None:
        self.pack = new_pack()
        super().setUp()

    def scores(self, paths: list[str]) -> Scored:
        """Leaves out the pictures that are not judged, which no threshold admits."""
        told = [self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="gate", image={"data": read(path)}),
                               analysis.AnalyseResponse).report.liveness for path in paths]
        self.default = max(one.raw.threshold for one in told)
        return [(one.raw.score, path) for one, path in zip(told, paths) if one.HasField("raw")]

    def cross(self, gate: Client, paths: list[str], n: int) -> None:
        """Sends pictures until n have matched."""
        for path in paths:
            subject, probe = uuid.uuid4().hex, picture(read(path))
            gate.enrol(subject, probe)
            n -= gate.verify(subject, probe).decision == common.DECISION_MATCH
            if not n:
                return
        self.fail("too few pictures match")

    def accept(self, endpoint: str, people: int) -> float:
        request = liveness.AcceptLivenessRequest(purpose="office", request_id=uuid.uuid4().hex, cameras=endpoint)
        (row,) = self.office.call("/biomatch.v1.LivenessService/AcceptLiveness", request, liveness.AcceptLivenessResponse).list.endpoints
        self.assertEqual((row.changed, row.people), (True, people))
        return float(row.accepted.threshold)

    def test_nuaa(self) -> None:
        halves = [self.scores(honest_frames(half)) for half in (0, 1)]
        prints = sorted(self.scores(glob.glob(NUAA + "/ImposterRaw/*[13579]/*.jpg")), reverse=True)
        print("| gate | threshold | log odds | honest frames referred | prints that pass |\n|---|--:|--:|--:|--:|")
        print_row("not commissioned", self.default, halves[0] + halves[1], prints)
        for number, (taught, judged) in enumerate((halves, halves[::-1]), 1):
            endpoint, paths = "nuaa/lane/%d" % number, [path for _, path in taught]
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/gate-%d" % number), "biomatch://example/" + endpoint)
            gate = Client(self, self.daemon.port, "gate-%d" % number)
            self.cross(gate, list(dict.fromkeys(spread(paths, PEOPLE) + paths)), PEOPLE)
            print_row("commissioned on half %d" % number, self.accept(endpoint, PEOPLE), judged, prints)
            self.cross(gate, [path for _, path in prints], ATTACKS)
            print_row("again, after the %d best prints have matched" % ATTACKS, self.accept(endpoint, PEOPLE + ATTACKS), judged, prints)
        print("\nThe best print scores %.3f." % prints[0][0])


if __name__ == "__main__":
    unittest.main(verbosity=0)
