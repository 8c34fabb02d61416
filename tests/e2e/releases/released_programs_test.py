#!build/venv/bin/python3 -B
# Needs: node
# Build: release
"""Users' programs: the examples of the previous release, built as they were then, against the daemon and the packages of today."""
from __future__ import annotations

import glob
import os
import shutil
import subprocess
import sys
import unittest

import support  # noqa: F401
from examples import ADA, EXAMPLES, PROTO, RECEIPT, STRANGER, compiled, packages, scratch
from harness import WAIT, own_port, run
from released_answers import Answers
from releases import RELEASES, UNNAMED, Changelog, promised, released
from served import POLICY, Served, picture, read


def command_of(source: str) -> list[str]:
    if source.endswith(".c"):
        return [compiled(source)]
    if source.endswith(".py"):
        return ["env", "PYTHONPATH=" + packages(), sys.executable, source]
    folder = scratch()
    os.symlink(packages() + "/node_modules", folder + "/node_modules")
    return ["node", shutil.copy(source, folder)]


def programs(name: str, *more: str) -> dict[str, list[str]]:
    """Returns the command of each released program of this name, by its source. Equal texts share one."""
    sources = glob.glob(released(RELEASES[-1], f"examples/*/{name}.*")) + list(more)
    assert sources
    return {source: command_of(source) for source in {read(source): source for source in sources}.values()}


class EveryCall(Answers):
    """Programs that use all of the client packages: what the release answered to an empty request of each call stays."""

    def test_calls(self) -> None:
        protos = "".join(read(path).decode() for path in glob.glob(PROTO + "/biomatch/v1/*.proto"))
        # tests/lint/breaking judges the methods that are gone.
        before = [line for line in promised("calls.txt") if "rpc %s(" % line.split()[0] in protos]
        self.assertTrue(before)
        for then, now in zip(before, self.answers([line.split()[0] for line in before]), strict=True):
            method, *error = then.split()
            # If only the error's field has changed, its reason and its former field are named once for all calls.
            names = error[1:] if len(error) == 3 and now.split()[1:3] == error[:2] else [method, *error[1:2]]
            # The same holds if the policy now denies the call before its fields are checked.
            if now.split()[2:3] == ["PURPOSE_DENIED"] and error[1:2] == ["FIELD_MISSING"]:
                names = ["FIELD_MISSING", "PURPOSE_DENIED"]
            if not Changelog().has(*names):
                with self.subTest(method):
                    self.assertEqual(now, then, UNNAMED + ", ".join(names))


class Programs(Served):
    policy = POLICY.replace("operations: [verify,", "operations: [walk, verify,")
    workers = 1

    def arguments(self, ports: list[int], purpose: str = "gate") -> list[str]:
        return [",".join("localhost:%d" % port for port in ports), self.path("pki/ca.pem"), self.path("pki/lane"), purpose, "people"]

    def expect(self, printed: str, *command: str) -> None:
        done = run(*command)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"\A%s\n\Z" % printed)

    def test_lanes(self) -> None:
        """They open the gate for a registered person, and not for a stranger."""
        self.lane.enrol("ada", picture(self.ada[0]))
        for source, program in programs("lane").items():
            for frame, gate in (ADA[1], "open for ada"), (STRANGER, "shut: .+"):
                with self.subTest(source, frame=frame):
                    self.expect("passage 1: " + gate, *program, *self.arguments([self.daemon.port]), "-", "front=" + frame)

    def test_endpoints(self) -> None:
        """Each enrols and verifies past an address that is gone, and tells faults from decisions."""
        gone, port, faults = own_port(self), self.daemon.port, []
        for number, (source, program) in enumerate(programs("gate", EXAMPLES + "/c/gate.c").items()):
            for words in ["1990-05-17", *ADA], ["1990-05-17", "-", ADA[0]]:
                with self.subTest(source):
                    self.expect(f"receipt{RECEIPT}\ngo on", *program, *self.arguments([gone, port]), f"gate{number}", *words)
            for words, fault in (([*self.arguments([port], "spying"), "ada"], "PERMISSION_DENIED PURPOSE_UNKNOWN purpose"),
                                 ([*self.arguments([port]), "s" * 129], "INVALID_ARGUMENT INVALID_ARGUMENT subject_id"),
                                 ([*self.arguments([gone]), "ada"], "UNAVAILABLE - -")):
                process = self.enterContext(subprocess.Popen([*program, *words, "1990-05-17", *ADA],
                                                             stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
                self.addCleanup(process.kill)
                faults.append((source, process, fault))
                if "UNAVAILABLE" not in fault:  # That takes 15 seconds, in which the next programs can run.
                    process.wait(WAIT)
        for source, process, fault in faults:
            with self.subTest(source, fault=fault):
                out, err = process.communicate(timeout=WAIT)
                self.assertEqual((process.returncode, out), (4, ""), err)
                self.assertIn(f"fault {fault} ", err)


if __name__ == "__main__":
    unittest.main(verbosity=2)
