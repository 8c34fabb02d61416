#!/usr/bin/python3 -B
# Needs: modules, release
"""OSIA and MOSIP clients of earlier releases get the same answers from the gateways, and tasks that were promised are kept."""
from __future__ import annotations

import os
import subprocess
import tarfile
import unittest
from collections.abc import Iterator
from typing import Any

import mosip
import osia
import osia_contract_test
from harness import wait_for
from releases import having, released, soon_after
from served import read


def keys(value: Any, at: str = "") -> set[str]:
    """The paths of all that a JSON value has."""
    if isinstance(value, dict):
        return {at + "." + key for key in value}.union(*(keys(part, at + "." + key) for key, part in value.items()))
    return set().union(*(keys(part, at + "[]") for part in value)) if isinstance(value, list) else set()


def line(what: str, status: Any, value: Any) -> str:
    return " ".join([what, str(status), *sorted(keys(value))])


class OsiaAnswers(osia.Osia):
    gateway: subprocess.Popen[bytes]
    every_call = osia_contract_test.ContractTest.calls
    options = osia.Osia.options + "  images: true\n"

    def osia_configuration(self) -> str:
        """With the tasks of a release, or none yet."""
        self.receiver = osia.Receiver(self, *[500] * 2)
        if not os.path.exists(self.path("tasks")):
            os.mkdir(self.path("tasks"))
            self.cert("key", self.path("tasks.key"))
        return str(super().osia_configuration()) + (
            "callbacks:\n  allow: %s\n  path: tasks\n  key: tasks.key\n  attempts: 2\n  interval: 100ms\n" % self.receiver.url)

    def answers(self) -> Iterator[str]:
        for name, _, *call in self.every_call("ada", "bea"):
            answer = self.ask(*call)
            yield line("osia " + name, answer.status, answer.json if answer.data else None)

    def task_state(self, task: str) -> Any:
        return self.ask("GET", "tasks/%s/status" % task).json

    def leave_task(self, archive: str) -> None:
        """One whose result nobody has taken."""
        task = self.ask("GET", "galleries", callback=self.receiver.url + "result").json["taskId"]
        wait_for(lambda: self.task_state(task) == "RESPONSE_ERROR", "the last attempt")
        self.end_gateway(self.gateway)
        self.write("task", task)
        with tarfile.open(archive, "w:xz") as tar:
            for name in ("tasks", "tasks.key", "task"):
                tar.add(self.path(name), name)


class MosipAnswers(mosip.Mosip):
    def answers(self) -> Iterator[str]:
        for name, answer in (
                ("insert", self.insert("ada", self.ada[0])), ("insert another", self.insert("again", self.ada[1])),
                ("insert again", self.insert("ada", self.ada[0])),
                ("identify", self.ask("identify", referenceId="ada", referenceURL="", flags={"maxResults": "10", "targetFPIR": "30"})),
                ("delete", self.ask("delete", referenceId="ada")), ("ping", self.ask("ping")),
                ("referenceCount", self.ask("referenceCount")), ("pendingJobs", self.ask("pendingJobs"))):
            yield line("mosip " + name, "/".join(answer[key] for key in ("returnValue", "failureReason") if key in answer), answer)


def compare(case: unittest.TestCase, kind: str, answers: Iterator[str]) -> None:
    """Each answer of a release is there, with its status and everything that it had."""
    now = {answer.split(" .", 1)[0]: set(answer.split()) for answer in answers}
    for release in having("gateways.txt"):
        for answer in read(released(release, "gateways.txt")).decode().splitlines():
            if answer.startswith(kind):
                with case.subTest("clients of %s of %s" % (kind, release)):
                    case.assertLessEqual(set(answer.split()), now.get(answer.split(" .", 1)[0], set()), answer)


class OsiaTest(OsiaAnswers):
    def test_answers(self) -> None:
        compare(self, "osia", self.answers())

    def test_tasks(self) -> None:
        for release in having("tasks.tar.xz"):
            self.end_gateway(self.gateway)
            with tarfile.open(released(release, "tasks.tar.xz")) as tar:
                tar.extractall(self.dir)
            self.gateway = self.start_gateway(**soon_after(os.path.getmtime(self.path("task"))))
            self.assertEqual(self.task_state(read(self.path("task")).decode()), "RESPONSE_ERROR", release)


class MosipTest(MosipAnswers):
    def test_answers(self) -> None:
        compare(self, "mosip", self.answers())


if __name__ == "__main__":
    unittest.main(verbosity=2)
