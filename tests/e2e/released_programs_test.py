#!/usr/bin/python3 -B
# Needs: node
# Build: release
"""Users' programs: the examples of each release, built as they were then, against the daemon and the packages of today."""
from __future__ import annotations

import glob
import os
import shutil
import subprocess
import sys
import unittest

from examples import ADA, EXAMPLES, MODULES, PROTO, RECEIPT, STRANGER, compiled, made, packages, protos, scratch
from harness import WAIT, own_port, run
from released_answers import Answers
from releases import having, released
from served import POLICY, Served, picture, read

UNPACKAGED = "0.1.0+bee9207"  # Its programs use the protos themselves.


def stubs() -> str:
    folder = scratch()
    made("protoc", "-I", PROTO, "-I", "/usr/include", "--python_out=" + folder, *protos("biomatch/v1", "google/rpc"))
    made("protoc", "-I", os.path.join(PROTO, "grpc"), "--python_out=" + folder, "health/v1/health.proto")
    return folder


def command_of(source: str) -> list[str]:
    if source.endswith(".c"):
        return [compiled(source)]
    if source.endswith(".py"):
        return ["env", "PYTHONPATH=" + (stubs() if UNPACKAGED in source else packages()), sys.executable, source]
    folder = scratch()
    os.symlink(MODULES if UNPACKAGED in source else packages() + "/node_modules", folder + "/node_modules")
    return ["env", "PROTOS=" + PROTO, "node", shutil.copy(source, folder)]


def programs(name: str, *more: str) -> dict[str, list[str]]:
    """Returns the command of each released program of this name, by its source. Releases with the same text share one."""
    sources = [source for release in having("examples") for source in glob.glob(released(release, f"examples/*/{name}.*"))] + list(more)
    assert sources
    return {source: command_of(source) for source in {read(source): source for source in sources}.values()}


class EveryCall(Answers):
    """Programs that use all of the client packages: what a release answered to an empty request of each call stays."""

    def test_calls(self) -> None:
        for release in having("calls.txt"):
            with self.subTest("endpoints of " + release):
                before = read(released(release, "calls.txt")).decode().splitlines()
                self.assertEqual(self.answers([line.split()[0] for line in before]), before)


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
        for name, more, calls, printed in (
                ("traveller", [], [ADA], f"enrolled CREATED{RECEIPT}\nverified MATCH{RECEIPT}"),
                ("gate", [EXAMPLES + "/c/gate.c"], [["1990-05-17", *ADA], ["1990-05-17", "-", ADA[0]]], f"receipt{RECEIPT}\ngo on")):
            for number, (source, program) in enumerate(programs(name, *more).items()):
                for words in calls:
                    with self.subTest(source):
                        self.expect(printed, *program, *self.arguments([gone, port]), f"{name}{number}", *words)
                for words, fault in (([*self.arguments([port], "spying"), "ada"], "PERMISSION_DENIED PURPOSE_UNKNOWN purpose"),
                                     ([*self.arguments([port]), "s" * 129], "INVALID_ARGUMENT INVALID_ARGUMENT subject_id"),
                                     ([*self.arguments([gone]), "ada"], "UNAVAILABLE - -")):
                    process = self.enterContext(subprocess.Popen([*program, *words, *calls[0]], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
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
