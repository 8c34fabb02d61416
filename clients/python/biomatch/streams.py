"""One stream: its source, its window, and its limit on silence."""
from __future__ import annotations

import math
import threading
import time
from typing import Callable, Iterator

import grpc
from google.protobuf.message import Message

from .errors import Unavailable

FIRST_WINDOW = 8


class Stream:
    """Three threads share it: the caller reads, gRPC's thread draws from the source, and a third watches for silence.

    start opens the call for an iterator of packed requests. Leaving the with block cancels the call.
    """

    def __init__(self, method: str, start: Callable[[Iterator[bytes]], grpc.Call], source: Iterator[bytes], silence: float) -> None:
        self._method, self._silence = method, silence
        self._window = FIRST_WINDOW if method == "BulkEnrol" else math.inf
        self._unanswered, self._all_sent, self._reading, self._over = 0, False, False, False
        self._due = math.inf  # when the silence has lasted too long
        self.source_error: BaseException | None = None
        self._changed = threading.Condition()
        with self._changed:  # a source that fails at once has to find the call
            self.call = start(self._feed(source))
        threading.Thread(target=self._watch, daemon=True).start()

    def __enter__(self) -> Stream:
        return self

    def __exit__(self, *_: object) -> None:
        self._cancel()

    def read(self) -> Message | None:
        """Returns the next response, or None at the end and after source_error. Raises grpc.RpcError or Unavailable."""
        with self._changed:
            self._reading = True
            self._update()
        try:
            response = next(self.call, None)
        except grpc.RpcError:
            if self.source_error is not None:
                return None
            if self._over:
                raise Unavailable(f"the service has not answered for {self._silence:g} s; open another stream",
                                  grpc.StatusCode.DEADLINE_EXCEEDED) from None
            raise
        with self._changed:
            self._reading = False
            if response is not None and (self._method != "Walk" or response.HasField("frame")):
                self._unanswered -= 1
                self._window = getattr(response, "window", 0) or self._window
            self._update()
        return response

    def _update(self) -> None:
        """Silence counts only while the caller waits for a response that the service owes."""
        waits = self._reading and (self._unanswered > 0 or self._all_sent)
        self._due = min(self._due, time.monotonic() + self._silence) if waits else math.inf
        self._changed.notify_all()

    def _feed(self, source: Iterator[bytes]) -> Iterator[bytes]:
        while (request := self._draw(source)) is not None:
            yield request

    def _draw(self, source: Iterator[bytes]) -> bytes | None:
        try:
            request = None if self._over else next(source, None)
        except BaseException as error:  # the caller's thread raises it, even if it is SystemExit
            self.source_error = error
            self._cancel()
            return None
        with self._changed:
            self._changed.wait_for(lambda: self._over or self._unanswered < self._window)
            self._all_sent = request is None
            self._unanswered += request is not None
            self._update()
        return request

    def _watch(self) -> None:
        with self._changed:
            while not self._over and (left := self._due - time.monotonic()) > 0:
                self._changed.wait(min(left, 3600))
        self._cancel()

    def _cancel(self) -> None:
        with self._changed:
            self._over = True
            self._changed.notify_all()
        self.call.cancel()
