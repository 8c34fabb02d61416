"""The client for asyncio. It uses the same channels and streams as the blocking one; gRPC's threads wake the event loop."""
from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import queue
import threading
from typing import Any, AsyncGenerator, AsyncIterable, Iterable, Iterator, Mapping, TypeVar

import grpc
from google.protobuf.descriptor import MethodDescriptor
from google.protobuf.message import Message

from ._router import File, Metadata, Response, Router
from .calls import AsyncCalls
from .streams import Stream
from .v1.case_service_pb2 import AwaitCaseResponse

_Self = TypeVar("_Self")


class AsyncClient(AsyncCalls):
    """It has the arguments, methods and errors of Client: `await client.Verify(purpose=..., gallery=..., ...)`.

    Cancelling a task cancels its call, which is then not repeated. A write may have been done all the same.
    Streams are read with `async for`. An asynchronous source runs in a task of its own, and a plain one on a thread.
    """

    def __init__(self, targets: str | Iterable[str], ca: File, cert: File, key: File,
                 one_try: float = 5.0, all_tries: float = 15.0, return_after: float = 10.0) -> None:
        self._router = _AsyncRouter(targets, ca, cert, key, one_try, all_tries, return_after)

    async def close(self) -> None:
        self._router.channels.close()

    async def __aenter__(self: _Self) -> _Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def call(self, path: str, request: Message, response: type[Response]) -> Response:
        """Repeats the request until it is answered, cannot be answered, or the time is over."""
        return await self._router.call(path, request, response)

    async def await_verdict(self, purpose: str, case_id: str, timeout: float) -> AwaitCaseResponse:
        """Waits until a case of this endpoint has ended, as Client.await_verdict does."""
        return await self._router.await_verdict(purpose, case_id, timeout)

    async def _stream(self, method: MethodDescriptor, requests: Iterable[object] | AsyncIterable[object],
                      fields: Mapping[str, object]) -> AsyncGenerator[Message, None]:
        with contextlib.ExitStack() as scope:
            source = scope.enter_context(contextlib.closing(_Source(requests))) if isinstance(requests, AsyncIterable) else requests
            stream = await self._router.open(scope, method, source, fields)
            while (response := await _read(stream)) is not None:
                yield response


class _AsyncRouter(Router):
    async def _send(self, method: grpc.UnaryUnaryMultiCallable, packed: bytes, timeout: float, metadata: Metadata) -> tuple[Any, grpc.Call]:
        call = method.future(packed, timeout, metadata)
        try:
            await self._ends(call, None)
        finally:
            call.cancel()  # it does nothing to a call that has ended
        return call.result(), call

    async def _ends(self, call: grpc.Future, within: float | None) -> bool:
        loop, ended = asyncio.get_running_loop(), asyncio.Event()

        def wake(_: object) -> None:
            with contextlib.suppress(RuntimeError):  # the loop of a cancelled call may be closed by now
                loop.call_soon_threadsafe(ended.set)

        call.add_done_callback(wake)
        timer = None if within is None else loop.call_later(within, ended.set)
        try:
            await ended.wait()
        finally:
            if timer:
                timer.cancel()
        return call.done()

    async def _sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)


class _Source:
    """Lets gRPC's thread iterate over an asynchronous source. One task draws each request when that thread asks for it."""

    def __init__(self, requests: AsyncIterable[object]) -> None:
        self._wanted = asyncio.Semaphore(0)
        self._drawn: queue.SimpleQueue[object] = queue.SimpleQueue()  # the requests, and then the ended task
        self._task = asyncio.create_task(self._draw(requests))
        self._task.add_done_callback(self._drawn.put)

    def close(self) -> None:
        self._task.cancel()

    def __iter__(self) -> Iterator[object]:
        while True:
            self._task.get_loop().call_soon_threadsafe(self._wanted.release)
            if (request := self._drawn.get()) is self._task:
                self._task.result()  # raises the source's error
                return
            yield request

    async def _draw(self, requests: AsyncIterable[object]) -> None:
        try:
            await self._wanted.acquire()
            async for request in requests:
                self._drawn.put(request)
                await self._wanted.acquire()
        finally:
            if isinstance(requests, AsyncGenerator):  # a cancellation does not reach a generator that rests at its yield
                await requests.aclose()


async def _read(stream: Stream) -> Message | None:
    """An idle lane waits for hours. In an executor it would keep a worker from others, and the program from exiting."""
    outcome: concurrent.futures.Future[Message | None] = concurrent.futures.Future()

    def read() -> None:
        try:
            outcome.set_result(stream.read())
        except Exception as error:
            outcome.set_exception(error)

    outcome.set_running_or_notify_cancel()
    threading.Thread(target=read, daemon=True).start()
    return await asyncio.wrap_future(outcome)
