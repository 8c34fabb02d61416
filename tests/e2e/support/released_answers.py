"""The metrics and the answers of a daemon. freeze.py keeps those of a release, and tests compare later ones with them."""
from __future__ import annotations

import os
import re
import shutil
import sys

import grpc

from examples import packages
from harness import ROOT, run
from served import PEOPLE, Served, picture


def metrics(text: str) -> set[str]:
    """A line for each family: name, type and labels, where a sample shows them."""
    labels: dict[str, set[str]] = {}
    for name, shown in re.findall(r"^(\w+)(?:\{(.*)\})? ", text, re.M):
        found = set(re.findall(r'(\w+)="', shown)) - {"le"}
        labels.setdefault(re.sub(r"_(bucket|sum|count)$", "", name), set()).update(found)
    return {"metric %s %s %s" % (name, kind, ",".join(sorted(labels[name])))
            for name, kind in re.findall(r"^# TYPE (\w+) (\w+)$", text, re.M) if name in labels}


class Answers(Served):
    workers = 2

    def interface(self) -> set[str]:
        """What the daemon shows after calls that leave something in most of the metrics."""
        self.lane.enrol("ada", picture(self.ada[0]))
        self.lane.verify("ada", picture(self.ada[1]))
        self.lane.identify(picture(self.ada[1]))
        with self.assertRaises(grpc.RpcError):
            self.lane.verify("ada", picture(b"no picture"))
        return metrics(self.daemon.page("/metrics")[1])

    def answers(self, methods: list[str]) -> list[str]:
        folder = packages()
        found = set()
        for program in (sys.executable, "every_call.py"), ("node", "every_call.mjs"):
            path = shutil.copy(os.path.join(ROOT, "tests/e2e/support", program[1]), folder)
            done = run(program[0], path, "127.0.0.1:%d" % self.daemon.port, self.path("pki/ca.pem"), self.path("pki/lane"),
                       PEOPLE + "/ada/01.jpg", *methods, env={**os.environ, "PYTHONPATH": folder})
            self.assertEqual(done.returncode, 0, done.stderr)
            found.add(done.stdout)
        self.assertEqual(len(found), 1, found)
        return str(found.pop()).splitlines()
