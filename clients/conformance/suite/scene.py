"""What a case works with."""
from __future__ import annotations

import contextlib
import dataclasses
import time
from typing import Callable

import grpc
from google.protobuf.message import DecodeError, Message

from .driver import Driver, Hung, Wrong
from .messages import Fault, path_of, verify
from .office import SETUP_SECONDS, Daemon, Office, SetupError
from .tap import Plan, Tap

LONG = 1200  # seconds that no case reaches
SILENT, UNREACHABLE = "error 4 - - 0 1", "error 14 - - 0 1"
Play = Callable[["Scene"], None]


@dataclasses.dataclass
class Case:
    name: str
    play: Play
    timed: bool  # a busy machine can disturb it, so it has several attempts
    optional: bool  # it does not apply to a driver that prints `unsupported`


CASES: list[Case] = []


def case(timed: bool = False, optional: bool = False) -> Callable[[Play], Play]:
    def register(play: Play) -> Play:
        CASES.append(Case(f"{play.__module__.rpartition('.')[2]}.{play.__name__}", play, timed, optional))
        return play
    return register


def require(holds: object, otherwise: str) -> None:
    if not holds:
        raise Wrong(otherwise)


def same(what: str, seen: object, wanted: object) -> None:
    if seen != wanted:
        raise Wrong(f"{what}: expected {wanted!r:.200}, got {seen!r:.200}")


def packed(message: Message) -> str:
    return message.SerializeToString().hex() or "-"


def payload(line: str, word: str) -> bytes:
    """The message in a line that has to begin with this word."""
    first, _, rest = line.partition(" ")
    with contextlib.suppress(ValueError):
        if first == word:
            return bytes.fromhex(rest.strip("-"))
    raise Wrong(f"expected `{word} HEX`, got {line!r:.200}")


def parsed(kind: type[Message], data: bytes) -> Message:
    try:
        return kind.FromString(data)
    except DecodeError:
        raise Wrong(f"{data!r:.200} is no {kind.__name__}") from None


class Scene(contextlib.ExitStack):
    """One attempt of a case. `short` is a time in seconds that the case waits for, and that a call should not need."""

    def __init__(self, office: Office, driver: Driver, short: float) -> None:
        super().__init__()
        self.office, self.daemon, self.driver, self.short = office, office.daemon, driver, short

    def tap(self, *plans: Plan) -> Tap:
        """A new address of the daemon, whose first calls follow these plans."""
        return self.enter_context(contextlib.closing(Tap(self.office, list(plans))))

    def fault(self, reason: str) -> Fault:
        """The daemon's own error of this reason."""
        request = verify(fault=reason)
        try:
            self.daemon.channel.unary_unary(path_of(request))(request.SerializeToString(), SETUP_SECONDS)
        except grpc.RpcError as failure:
            return Fault.of(failure)
        raise SetupError(f"the daemon does not rehearse {reason}; use the suite of its version")

    def open(self, *places: Tap | Daemon, files: str = "ca.pem lane.pem lane.key",
             one_try: float = LONG, all_tries: float = LONG, return_after: float = LONG) -> None:
        times = (round(1000 * seconds) for seconds in (one_try, all_tries, return_after))
        self.driver.send("open", ",".join(place.address for place in places), files, *times)
        same("open", self.driver.read(), "ok")

    def call(self, request: Message) -> str:
        self.driver.send("call", path_of(request), packed(request))
        return self.driver.read()

    def answer(self, request: Message) -> bytes:
        """Makes a call that has to succeed."""
        return payload(self.call(request), "ok")

    def stream(self, first: Message, *steps: Message | str, limit: int = 0) -> None:
        self.driver.send("stream", path_of(first), limit, *(step if isinstance(step, str) else packed(step) for step in (first, *steps)))

    def receive(self, count: int) -> list[bytes]:
        return [payload(self.driver.read(), "message") for _ in range(count)]

    def finish(self, wanted: str = "ok") -> list[bytes]:
        """Returns the remaining responses of a stream that has to end with this line."""
        responses, end = [], time.monotonic() + self.driver.patience
        while (line := self.driver.read()).startswith("message "):
            responses.append(payload(line, "message"))
            require(time.monotonic() < end, "the stream does not end")
        same("the end of the stream", line, wanted)
        return responses

    def release(self, name: str) -> None:
        """Ends the step await:NAME."""
        (self.office.folder / name).touch()
        self.callback((self.office.folder / name).unlink)

    def wait_for(self, condition: Callable[[], object], otherwise: str) -> None:
        end = time.monotonic() + self.driver.patience
        while not condition():
            if time.monotonic() > end:
                raise Hung(otherwise)
            time.sleep(0.05)
