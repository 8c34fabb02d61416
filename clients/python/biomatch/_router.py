"""Repeats, fail-over and positions, for the blocking client and for that of asyncio.

The logic is written once, as coroutines. A subclass says how to wait for an answer and for the end of a pause.
"""
from __future__ import annotations

import abc
import contextlib
import functools
import math
import numbers
import os
import random
import threading
import time
from typing import Any, Iterable, Iterator, Mapping, TypeVar, Union

import grpc
from google.protobuf.descriptor import MethodDescriptor
from google.protobuf.message import Message

from .channels import Channels
from .details_pb2 import HealthRequest, HealthResponse
from .errors import Error, Unavailable, error_of
from .requests import build, class_of, pack, path_of
from .streams import Stream
from .v1.case_service_pb2 import CASE_STATE_CLAIMED, CASE_STATE_OPEN, WRITE_STATE_REFERRED, AwaitCaseRequest, AwaitCaseResponse

HEALTH = "/grpc.health.v1.Health/Check"
SERVING = 1
AWAIT_CASE = "/biomatch.v1.CaseService/AwaitCase"
UNDECIDED = "the case has no verdict yet"

File = Union[str, "os.PathLike[str]"]
Metadata = list[tuple[str, str]]
Response = TypeVar("Response", bound=Message)


class Router(abc.ABC):
    def __init__(self, targets: str | Iterable[str], ca: File, cert: File, key: File, one_try: float, all_tries: float, return_after: float) -> None:
        self._targets = [target.strip() for target in (targets.split(",") if isinstance(targets, str) else targets) if target.strip()]
        if not self._targets:
            raise ValueError('targets has no address; name one as "host:port"')
        for name, seconds in ("one_try", one_try), ("all_tries", all_tries), ("return_after", return_after):
            _check_seconds(name, seconds)
        self.channels = Channels(self._targets, (os.fspath(ca), os.fspath(key), os.fspath(cert)))
        self._chosen: dict[str, tuple[str, float]] = {}  # the address that serves, and until when it is used, by gRPC service
        self._one_try, self._all_tries, self._return_after = one_try, all_tries, return_after
        self._lock, self._position = threading.Lock(), 0  # the last change that an answer may have shown

    @abc.abstractmethod
    async def _send(self, method: grpc.UnaryUnaryMultiCallable, packed: bytes, timeout: float, metadata: Metadata) -> tuple[Any, grpc.Call]:
        """Makes one try. Returns the response and the ended call, or raises grpc.RpcError."""

    @abc.abstractmethod
    async def _sleep(self, seconds: float) -> None:
        """Pauses between two tries."""

    async def call(self, path: str, request: Message, response: type[Response]) -> Response:
        return await self._repeat(path, request, response, self._all_tries)

    async def await_verdict(self, purpose: str, case_id: str, timeout: float) -> AwaitCaseResponse:
        _check_seconds("timeout", timeout)
        end = time.monotonic() + timeout
        verdict = await self._await_case(purpose, case_id, end)
        while verdict.write.state == WRITE_STATE_REFERRED:
            further = await self._await_case(purpose, verdict.write.next_case_id, end)
            if not further.HasField("write"):
                break
            verdict.write.CopyFrom(further.write)
        return verdict

    async def _await_case(self, purpose: str, case_id: str, end: float) -> AwaitCaseResponse:
        request = build(AwaitCaseRequest.DESCRIPTOR, {"purpose": purpose, "case_id": case_id}, {})
        last = UNDECIDED
        while (left := end - time.monotonic()) > 0:
            try:  # the call is short, so that its pauses stay short during an outage
                answer = await self._repeat(AWAIT_CASE, request, AwaitCaseResponse, min(left, self._one_try))
                if answer.state not in (CASE_STATE_OPEN, CASE_STATE_CLAIMED):
                    return answer
                last, asked = UNDECIDED, 0.0
            except Error as error:
                if not error.retryable:
                    raise
                last, asked = str(error), error.retry_after
            await self._sleep(max(0, min(max(0.2, asked), end - time.monotonic())))
        raise Unavailable(last, grpc.StatusCode.DEADLINE_EXCEEDED)

    async def open(self, scope: contextlib.ExitStack, method: MethodDescriptor, requests: Iterable[object], fields: Mapping[str, object]) -> Stream:
        """Opens a stream, which has to be read inside the scope. The end of the scope cancels the stream, and raises its error."""
        path, source = path_of(method), (pack(build(method.input_type, request, fields)) for request in requests)
        channels = scope.enter_context(self.channels.use())
        channel = channels[await self._choose(channels, path, self._all_tries)]
        start = channel.stream_stream(path, response_deserializer=class_of(method.output_type).FromString)
        stream = scope.enter_context(Stream(method.name, functools.partial(start, metadata=self._seen()), source, self._all_tries))
        scope.enter_context(self._note_end(path, stream))
        return stream

    @contextlib.contextmanager
    def _note_end(self, path: str, stream: Stream) -> Iterator[None]:
        try:
            yield
        except (grpc.RpcError, Error) as failure:
            error = failure if isinstance(failure, Error) else error_of(failure)
            if stream.call.done():
                self._note_position(stream.call)
            self._note_error(path, error)
            raise self._give_up(error) from None
        if stream.source_error is not None:
            raise stream.source_error
        self._note_position(stream.call)

    async def _repeat(self, path: str, request: Message, response: type[Response], limit: float) -> Response:
        end, pause, packed = time.monotonic() + limit, 0.1, pack(request)
        elsewhere = len(self._targets) > 1  # another address may answer at once
        while True:
            try:
                return await self._once(path, packed, response, end)
            except grpc.RpcError as failure:
                error = error_of(failure)
                self._note_position(failure)
            self._note_error(path, error)
            pause = max(min(pause * 2, 5), error.retry_after)
            wait = pause * random.uniform(1, 1.5)  # so that a hall full of kiosks does not come back as one
            if elsewhere and not error.retry_after:
                wait, elsewhere = 0, False
            if not error.retryable or time.monotonic() + wait > end:
                raise self._give_up(error)
            await self._sleep(wait)

    async def _once(self, path: str, packed: bytes, response: type[Response], end: float) -> Response:
        with self.channels.use() as channels:
            channel = channels[await self._choose(channels, path, end - time.monotonic())]
            method = channel.unary_unary(path, response_deserializer=response.FromString)
            answer, call = await self._send(method, packed, min(self._one_try, end - time.monotonic()), self._seen())
        self._note_position(call)
        return answer

    def _seen(self) -> Metadata:
        """Another node answers once it has what this client has seen."""
        return [("biomatch-at-least", str(self._position))]

    def _note_position(self, call: grpc.Call) -> None:
        position = dict(call.trailing_metadata() or ()).get("biomatch-position", 0)
        with self._lock:
            self._position = max(self._position, int(position))

    def _note_error(self, path: str, error: Error) -> None:
        if error.retryable:
            self._chosen.pop(path.split("/")[1], None)  # ask for health again before the next call

    def _give_up(self, error: Error) -> Error:
        if error.reason == "POSITION_NOT_REACHED":
            self._position = 0  # the service may have been restored from before it
        return error

    async def _choose(self, channels: Mapping[str, grpc.Channel], path: str, left: float) -> str:
        """Returns the address for a call that has so many seconds left."""
        service = path.split("/")[1]
        target, until = self._chosen.get(service, ("", -math.inf))
        if time.monotonic() >= until:
            if target:  # other calls stay there, and need not wait for an address that is still silent
                self._chosen[service] = target, time.monotonic() + self._return_after
            target = await self._first_serving(channels, service, min(1, left / len(self._targets)))
            self._chosen[service] = target, math.inf if target == self._targets[0] else time.monotonic() + self._return_after
        return target

    async def _first_serving(self, channels: Mapping[str, grpc.Channel], service: str, timeout: float) -> str:
        """Returns the first address whose health says that it serves."""
        for target in self._targets if len(self._targets) > 1 else ():
            check = channels[target].unary_unary(HEALTH, response_deserializer=HealthResponse.FromString)
            with contextlib.suppress(grpc.RpcError):
                health, _ = await self._send(check, pack(HealthRequest(service=service)), timeout, [])
                if health.status == SERVING:
                    return target
        return self._targets[0]  # whose own error then says what is wrong


def _check_seconds(name: str, seconds: object) -> None:
    if not (isinstance(seconds, numbers.Real) and float(seconds) > 0):
        raise ValueError("%s must be a number of seconds above 0, not %r" % (name, seconds))
