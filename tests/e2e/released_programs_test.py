#!/usr/bin/python3 -B
# Needs: node
# Build: release
"""Users' programs: the examples of each release, built as they were then, against the daemon and the packages of today."""
from __future__ import annotations

import os
import shutil
import sys
import unittest

from examples import MODULES, PROTO, Language, compiled, made, packages, protos
from harness import run
from released_answers import Answers
from releases import having, released
from served import PEOPLE, POLICY, Served, picture, read


class Program(Language, Served):
    examples = ""  # of the release


class C(Program):
    @classmethod
    def make(cls, folder: str) -> list[str]:
        return [compiled(cls.examples + "/c/traveller.c", folder)]


class Python(Program):
    @classmethod
    def make(cls, folder: str) -> list[str]:
        cls.environment = {"PYTHONPATH": packages(folder)}
        return [sys.executable, cls.examples + "/python/traveller.py"]


class JavaScript(Program):
    @classmethod
    def make(cls, folder: str) -> list[str]:
        return ["node", shutil.copy(cls.examples + "/javascript/traveller.mjs", packages(folder))]


class Stubs(Program):
    """In Python, before there was a package: with stubs that protoc makes."""

    @classmethod
    def make(cls, folder: str) -> list[str]:
        made("protoc", "-I", PROTO, "-I", "/usr/include", "--python_out=" + folder, *protos("biomatch/v1", "google/rpc"))
        made("protoc", "-I", os.path.join(PROTO, "grpc"), "--python_out=" + folder, "health/v1/health.proto")
        cls.environment = {"PYTHONPATH": folder}
        return [sys.executable, os.path.join(cls.examples, "python/traveller.py")]


class Loader(Program):
    """In JavaScript, before there was a package: with the protos themselves."""

    environment = {"PROTOS": PROTO}

    @classmethod
    def make(cls, folder: str) -> list[str]:
        os.symlink(MODULES, os.path.join(folder, "node_modules"))
        return ["node", shutil.copy(os.path.join(cls.examples, "javascript/traveller.mjs"), folder)]


class EveryCall(Answers):
    """Programs that use all of the client packages: what a release answered to an empty request of each call stays."""

    def test_calls(self) -> None:
        for release in having("calls.txt"):
            with self.subTest("endpoints of " + release):
                before = read(released(release, "calls.txt")).decode().splitlines()
                self.assertEqual(self.answers([line.split()[0] for line in before]), before)


class Lanes(Served):
    """The programs of a walk-through lane open the gate for a registered person, and not for a stranger."""

    policy = POLICY.replace("operations: [verify,", "operations: [walk, verify,")

    def test_lanes(self) -> None:
        self.lane.enrol("ada", picture(self.ada[0]))
        folder = packages(self.path("packages"))
        for release in having("examples/c/lane.c"):
            for program in ([compiled(released(release, "examples/c/lane.c"), self.dir)],
                            [sys.executable, released(release, "examples/python/lane.py")]):
                for frame, gate in (("ada/02.jpg", "open for ada"), ("bea/01.jpg", "shut: .+")):
                    with self.subTest("lanes of " + release, program=program[-1], frame=frame):
                        done = run(*program, "localhost:%d" % self.daemon.port, self.path("pki/ca.pem"), self.path("pki/lane"), "gate",
                                   "people", "-", "front=" + os.path.join(PEOPLE, frame), env={**os.environ, "PYTHONPATH": folder})
                        self.assertEqual(done.returncode, 0, done.stderr)
                        self.assertRegex(done.stdout, r"\Apassage 1: %s\n\Z" % gate)


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    """Each enrols and verifies past an address that is gone, and tells faults from decisions."""
    suite = unittest.TestSuite([EveryCall("test_calls"), Lanes("test_lanes")])
    for release in having("examples"):
        languages = [C, *((Stubs, Loader) if release == "0.1.0+bee9207" else (Python, JavaScript))]
        for language in languages:
            case = type("%s program of %s" % (language.__name__, release), (language,), {"examples": released(release, "examples")})
            suite.addTests(case(name) for name in ("test_second_address", "test_faults_are_no_decisions"))
    return suite


if __name__ == "__main__":
    unittest.main(verbosity=2)
