"""How a release leaves its gateways' answers and tasks, for released_gateways_test.py."""
from __future__ import annotations

import os
import subprocess
import tarfile
from collections.abc import Iterator
from typing import Any

import mosip
import osia
from harness import wait_for


def keys(value: Any, at: str = "") -> set[str]:
    """The paths of all that a JSON value has."""
    if isinstance(value, dict):
        return {at + "." + key for key in value}.union(*(keys(part, at + "." + key) for key, part in value.items()))
    return set().union(*(keys(part, at + "[]") for part in value)) if isinstance(value, list) else set()


def line(what: str, status: Any, value: Any) -> str:
    return " ".join([what, str(status), *sorted(keys(value))])


class OsiaAnswers(osia.Osia):
    gateway: subprocess.Popen[bytes]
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
        for name, _, *call in self.calls("ada", "bea"):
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
