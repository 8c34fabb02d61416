"""The conformance driver of the Python client. The package biomatch has to be installed, or in PYTHONPATH."""
from __future__ import annotations

import contextlib
import copy
import itertools
import json
import os
import sys
import threading
from typing import Any, Callable, Iterator

import biomatch
from google.protobuf import symbol_database
from google.protobuf.message import Message


class SourceError(Exception):
    """The error of the step `fail`."""


class Requests:
    """The requests of one command."""

    def __init__(self, is_json: bool) -> None:
        self.is_json = is_json
        self.requests: list[tuple[Any, Any]] = []  # each with a copy from before the client saw it

    def parse(self, method: str, word: str) -> Any:
        data = bytes.fromhex(word.strip("-"))
        request = json.loads(data) if self.is_json else symbol_database.Default().GetSymbol(f"biomatch.v1.{method}Request").FromString(data)
        self.requests.append((request, copy.deepcopy(request)))
        return request

    def has_changed(self) -> bool:
        return any(now != before for now, before in self.requests)


class Command(Requests):
    """One call or stream."""

    def __init__(self, client: biomatch.Client, is_json: bool) -> None:
        super().__init__(is_json)
        self.client, self.over = client, threading.Event()

    def call(self, path: str, word: str) -> str:
        method = os.path.basename(path)
        return "ok " + packed(getattr(self.client, method)(self.parse(method, word)))

    def verdict(self, purpose: str, case_id: str, timeout: str) -> str:
        return "ok " + packed(self.client.await_verdict(purpose, case_id, int(timeout) / 1000))

    def stream(self, path: str, limit: str, *steps: str) -> str:
        method = os.path.basename(path)
        source = self.source(method, steps)
        with contextlib.closing(getattr(self.client, method)(source if method in ("Walk", "BulkEnrol") else next(source))) as responses:
            for response in itertools.islice(responses, int(limit) or None):
                print("message", packed(response), flush=True)
        return "ok"

    def source(self, method: str, steps: tuple[str, ...]) -> Iterator[Any]:
        for kind, *words in (step.split(":") for step in steps):
            if kind == "fail":
                raise SourceError
            if kind == "await":
                while not os.path.exists(words[0]):
                    if self.over.wait(0.01):
                        return
            elif kind == "call":
                with contextlib.suppress(biomatch.Error):
                    self.call(*words)
            else:
                yield self.parse(method, kind)

    def run(self, kind: str, words: list[str]) -> str:
        try:
            line: str = getattr(self, kind)(*words)
        except (biomatch.Error, SourceError) as error:
            line = describe(error)
        finally:
            self.over.set()
        return "changed" if self.has_changed() else line


def describe(error: biomatch.Error | SourceError) -> str:
    if isinstance(error, SourceError):
        return "source"
    return f"error {error.code.value[0]} {error.reason or '-'} {error.field or '-'} {error.retry_after * 1000:.0f} {error.retryable:d}"


def packed(message: Message) -> str:
    return message.SerializeToString().hex() or "-"


def main(make_client: Callable[..., biomatch.Client]) -> None:
    with contextlib.ExitStack() as opened:
        for kind, *words in map(str.split, sys.stdin):
            try:
                if kind == "open":
                    opened.close()
                    client = opened.enter_context(make_client(*words[:4], *(int(word) / 1000 for word in words[4:])))
                    line = "ok"
                elif kind.removesuffix("-json") in ("call", "stream", "verdict"):
                    line = Command(client, kind.endswith("-json")).run(kind.removesuffix("-json"), words)
                else:
                    line = "unsupported"
            except (TypeError, ValueError, OSError) as error:
                line = f"refused {error}"
            print(line, flush=True)


if __name__ == "__main__":
    main(biomatch.Client)
