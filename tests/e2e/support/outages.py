"""What ends or breaks in ten years of a service: its clock is played, and what is seen of each cause is a row of the runbook."""
from __future__ import annotations

import contextlib
import itertools
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
import unittest
import unittest.mock
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from harness import BUILD, ROOT, own_port, played_clock, preloaded, run, wait_for
from revocable import Revocable
from served import PEOPLE, POLICY, read

RUNBOOK = os.path.join(ROOT, "docs/runbook.md")
HEAD = "| cause | what gates see | what operators see | what heals it |\n|---|---|---|---|\n"
VERIFY = "They verify."
# An alert about a cause that stops gates fires within so many seconds.
PROMISED = 10
# From one look at an alert that may wait to the next: a rule that compares five minutes has a reading in each.
STEP = 290


class Case(NamedTuple):
    """A cause and how it is made; the reason that gates get, if they do not verify; what operators see; and what heals it."""
    cause: str
    make: Callable[[Any], object]
    gates: str
    operators: tuple[str, ...]
    heals: str
    heal: Callable[[Any], object]

    def row(self) -> str:
        seen = ", ".join(re.sub(r"^(Biomatch\w+)", lambda name: "[%s](#%s)" % (name[1], name[1].lower()), each)
                         if each.startswith("Biomatch") else "not ready: `%s`" % each for each in self.operators)
        return "| %s | %s | %s | %s |\n" % (self.cause, "`%s`" % self.gates if self.gates else VERIFY, seen or "All is well.", self.heals)


class Table:
    """The rows between two marks of the runbook. WRITE_PAGES=1 writes what was seen; rows that were skipped stay."""

    def __init__(self, name: str, cases: tuple[Case, ...], head: str = HEAD) -> None:
        self.head = head
        self.marks = "<!-- %s: begin -->\n\n" % name, "\n<!-- %s: end -->" % name
        self.cases = cases
        self.seen: dict[str, str] = {}

    def parts(self) -> list[str]:
        before, rest = read(RUNBOOK).decode().split(self.marks[0])
        return [before, *rest.split(self.marks[1])]

    def rows(self) -> dict[str, str]:
        """By cause."""
        return {line.split("|")[1].strip(): line for line in self.parts()[1].removeprefix(self.head).splitlines(keepends=True)}

    def check(self, test: unittest.TestCase) -> None:
        rows = {**self.rows(), **self.seen}
        table = self.head + "".join(rows.get(case.cause, "") for case in self.cases)
        before, old, after = self.parts()
        if os.environ.get("WRITE_PAGES"):
            with open(RUNBOOK, "w", encoding="utf-8") as file:
                file.write(before + self.marks[0] + table + self.marks[1] + after)
        else:
            test.assertEqual(old, table, "WRITE_PAGES=1 writes the table anew")


class Outages(Revocable):
    """A service, a gate and a subject. The clock of all that a test starts stands still until it is moved."""

    policy = POLICY
    daemon: Any

    def setUp(self) -> None:
        self.clock = tempfile.mkdtemp(prefix="biomatch-clock-")
        self.addCleanup(shutil.rmtree, self.clock)
        self.now = int(time.time())
        self.go(0)
        self.slow_disk(0)
        played = played_clock(self.clock + "/now")
        self.enterContext(unittest.mock.patch.dict(os.environ, {
            **played, **preloaded(played["LD_PRELOAD"], BUILD + "/tests/e2e/slow.so"), "FAKETIME_FMT": "%s", "SLOW_MS": self.clock + "/slow"}))
        self.ports = own_port(self), own_port(self)
        super().setUp()

    def set(self, name: str, number: int) -> None:
        with open(self.clock + "/new", "w", encoding="utf-8") as file:
            file.write("%d" % number)
        os.rename(self.clock + "/new", os.path.join(self.clock, name))

    def go(self, seconds: int) -> None:
        self.now += seconds
        self.set("now", self.now)
        if seconds >= STEP:
            self.confirm_clock()
            wait_for(lambda: not os.path.exists(self.path("store/clock.confirmed")), "the daemon to believe its clock")

    def slow_disk(self, ms: int) -> None:
        self.set("slow", ms)

    def configuration(self, more: str = "") -> str:
        text = super().configuration(more)
        for port in self.ports:
            text = text.replace("127.0.0.1:0", "127.0.0.1:%d" % port, 1)
        return text

    def cli(self, who: str, *command: str) -> subprocess.CompletedProcess[str]:
        return run(BUILD + "/biomatch", *command, *self.client_options(self.ports[0], who))

    def enrol(self, subject: str) -> None:
        wait_for(lambda: not self.cli("lane", "enrol", "people", subject, PEOPLE + "/ada/01.jpg", "--purpose=gate").returncode, "an enrolment")

    def serve(self) -> None:
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/lane"), "biomatch://example/hall/lane/1")
        self.daemon = self.start()
        self.addCleanup(lambda: self.daemon.stop())  # the one that runs by then
        wait_for(lambda: not self.operators_see(), "the daemon to be ready")
        done = self.cli("admin", "gallery", "create", "people", "--purpose=office")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.enrol("ada")

    def gates_see(self, gate: str = "lane", seconds: int = 5) -> str:
        """The reason for which a traveller is not verified, or nothing."""
        done = self.cli(gate, "verify", "people", "ada", PEOPLE + "/ada/02.jpg", "--purpose=gate", "--timeout=%ds" % seconds, "--json")
        error = json.loads(done.stdout).get("error")
        # At the deadline, the service may answer with a reason, or the client end the call without one.
        return error.get("reason") or error["status"].removesuffix("_EXCEEDED") if error else ""

    def patient_gates_see(self) -> str:
        """Where they are to verify, a busy machine must not decide whether they do."""
        return self.gates_see(seconds=60)

    def is_healthy(self) -> bool | None:
        """By the health service, which clients ask, and by the page that balancers read: both say the same."""
        healthy = not self.cli("lane", "health", "--timeout=5s").returncode
        return healthy if healthy == (self.daemon.page("/readyz")[0] == 200) else None

    def operators_see(self) -> tuple[str, ...]:
        """The reasons of readiness and the alerts, of which every page has the same."""
        status = json.loads(run(BUILD + "/biomatch", "top", "--json", "127.0.0.1:%d" % self.ports[1]).stdout)
        # No timer runs in these years.
        alerts = [alert for alert in status["alerts"] if alert["alert"] not in ("BiomatchBackupOld", "BiomatchVaultOld", "BiomatchVaultDumpOld")]
        return (*status["reasons"], *("%(alert)s (%(about)s)" % alert if alert["about"] else alert["alert"] for alert in alerts))

    def expect(self, see: Callable[[], object], expected: object, steps: Iterator[int]) -> None:
        """Moves the clock by these steps, one for each look, until this is seen."""
        def seen() -> bool:
            self.go(next(steps, 0))
            return see() == expected
        with contextlib.suppress(AssertionError):
            wait_for(seen, "")
        self.assertEqual(see(), expected)

    def play(self, case: Case) -> None:
        """The clock moves by ten seconds at most until operators see what stops the gates. What does not stop them may take its time."""
        case.make(self)
        try:
            self.expect(self.operators_see, case.operators, iter([2] * (PROMISED // 2)) if case.gates else itertools.repeat(STEP))
            self.expect(self.gates_see if case.gates else self.patient_gates_see, case.gates, iter(()))
            self.expect(self.is_healthy, not case.gates, iter(()))
        finally:
            case.heal(self)
        self.expect(self.patient_gates_see, "", iter(()))
        self.expect(self.operators_see, (), itertools.repeat(STEP))

    def play_all(self, table: Table) -> None:
        for case in table.cases:
            with self.subTest(case.cause):
                self.play(case)
                table.seen[case.cause] = case.row()
        table.check(self)
