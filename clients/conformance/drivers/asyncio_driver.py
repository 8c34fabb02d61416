"""The conformance driver of Python's AsyncClient. It needs python_driver.py beside it."""
from __future__ import annotations

import asyncio
import contextlib
import os
import sys
from typing import Any, AsyncIterator

import biomatch
from python_driver import Requests, SourceError, describe, packed


class Command(Requests):
    """One call or stream."""

    def __init__(self, client: biomatch.AsyncClient, is_json: bool) -> None:
        super().__init__(is_json)
        self.client = client

    async def call(self, path: str, word: str) -> str:
        method = os.path.basename(path)
        return "ok " + packed(await getattr(self.client, method)(self.parse(method, word)))

    async def verdict(self, purpose: str, case_id: str, timeout: str) -> str:
        return "ok " + packed(await self.client.await_verdict(purpose, case_id, int(timeout) / 1000))

    async def together(self, count: str, *words: str) -> str:
        async def twice() -> None:
            await self.call(*words)
            await self.call(*words)

        await asyncio.gather(*(twice() for _ in range(int(count))))
        return "ok"

    async def cancel(self, file: str, kind: str, *words: str) -> str:
        task = asyncio.create_task(getattr(self, kind)(*words))
        while not task.done():
            if os.path.exists(file):
                task.cancel()
            await asyncio.wait([task], timeout=0.01)
        return "cancelled" if task.cancelled() else task.result()

    async def stream(self, path: str, limit: str, *steps: str) -> str:
        method, count = os.path.basename(path), 0
        argument = self.source(method, steps) if method in ("Walk", "BulkEnrol") else self.parse(method, steps[0])
        async for response in getattr(self.client, method)(argument):
            print("message", packed(response), flush=True)
            if (count := count + 1) == int(limit):
                break
        return "ok"

    async def source(self, method: str, steps: tuple[str, ...]) -> AsyncIterator[Any]:
        for kind, *words in (step.split(":") for step in steps):
            if kind == "fail":
                raise SourceError
            if kind == "await":
                while not os.path.exists(words[0]):
                    await asyncio.sleep(0.01)
            elif kind == "call":
                with contextlib.suppress(biomatch.Error):
                    await self.call(*words)
            else:
                yield self.parse(method, kind)

    async def run(self, kind: str, words: list[str]) -> str:
        try:
            line: str = await getattr(self, kind)(*words)
        except (biomatch.Error, SourceError) as error:
            line = describe(error)
        return "changed" if self.has_changed() else line


async def main() -> None:
    async with contextlib.AsyncExitStack() as opened:
        while command := await asyncio.to_thread(sys.stdin.readline):
            kind, *words = command.split()
            try:
                if kind == "open":
                    await opened.aclose()
                    targets, ca, cert, key, *times = words
                    client = await opened.enter_async_context(biomatch.AsyncClient(targets, ca, cert, key, *(int(time) / 1000 for time in times)))
                    line = "ok"
                elif kind.removesuffix("-json") in ("call", "stream", "verdict", "cancel", "together"):
                    line = await Command(client, kind.endswith("-json")).run(kind.removesuffix("-json"), words)
                else:
                    line = "unsupported"
            except (TypeError, ValueError, OSError) as error:
                line = f"refused {error}"
            print(line, flush=True)


if __name__ == "__main__":
    asyncio.run(main())
