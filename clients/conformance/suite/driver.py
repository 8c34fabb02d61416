"""The process of a driver, and the lines that it reads and prints."""
from __future__ import annotations

import contextlib
import os
import queue
import signal
import subprocess
import threading
from pathlib import Path
from typing import IO


class Wrong(Exception):
    """The client does not behave as README.md says."""


class Hung(Wrong):
    """The suite's patience is over, so another attempt would not help."""


class Unsupported(Exception):
    """The driver does not know a command."""


class Driver:
    """It is started by the first command, and again by the first one after stop()."""

    def __init__(self, command: list[str], folder: Path, patience: float) -> None:
        self._command, self._folder, self.patience = command, folder, patience
        self._process: subprocess.Popen[str] | None = None
        self._input: queue.Queue[str | None] = queue.Queue()
        self._output: queue.Queue[str | None] = queue.Queue()
        self.busy = False  # the last line of a command has not been read

    def send(self, *words: object) -> None:
        if not self._process:
            self._start()
        self.busy = True
        self._input.put(" ".join(map(str, words)))

    def has_printed(self) -> bool:
        return not self._output.empty()

    def read(self) -> str:
        try:
            line = self._output.get(timeout=self.patience)
        except queue.Empty:
            raise Hung(f"the driver printed nothing for {self.patience:g} s") from None
        if line is None:
            raise Hung("the driver has ended")
        self.busy = line.partition(" ")[0] not in ("ok", "error", "source", "cancelled", "changed", "refused", "unsupported")
        if line == "unsupported":
            raise Unsupported
        if line == "changed":
            raise Wrong("the client has changed its caller's request")
        return line

    def stop(self) -> None:
        if not self._process:
            return
        self._input.put(None)
        try:
            self._process.wait(0 if self.busy else 5)
        except subprocess.TimeoutExpired:
            os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait()
        self._process, self.busy = None, False

    def _start(self) -> None:
        direct = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        self._process = subprocess.Popen(self._command, cwd=self._folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                         env=direct, text=True, errors="replace", start_new_session=True)
        self._input, self._output = queue.Queue(), queue.Queue()
        threading.Thread(target=_write, args=(self._input, self._process.stdin), daemon=True).start()
        threading.Thread(target=_read, args=(self._process.stdout, self._output), daemon=True).start()


def _write(lines: queue.Queue[str | None], pipe: IO[str]) -> None:
    with contextlib.suppress(BrokenPipeError), pipe:  # read() reports a driver that has ended
        for line in iter(lines.get, None):
            print(line, file=pipe, flush=True)


def _read(pipe: IO[str], lines: queue.Queue[str | None]) -> None:
    with pipe:
        for line in pipe:
            lines.put(line.strip())
    lines.put(None)
