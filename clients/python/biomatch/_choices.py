"""The address that each gRPC service uses, and for how long."""
from __future__ import annotations

import dataclasses
import math
import threading
import time

from .errors import Error

LAST_RESORT_SECONDS = 3.0
# A repeat at the same node would fail again, but another node has its own disk and pack.
NODE_FAULTS = ("STORE_FULL", "STORE_MAP_FULL", "STORE_CORRUPT", "STORE_KEY", "TEMPLATE_MODEL", "PACK_INVALID")


def ends_choice(error: Error) -> bool:
    return error.retryable or error.reason in NODE_FAULTS


@dataclasses.dataclass
class _Choice:
    target: str
    lasts: float
    failed: bool = False
    since: float = dataclasses.field(default_factory=time.monotonic)


class Choices:
    def __init__(self, targets: list[str], return_after: float) -> None:
        self._targets, self._return_after, self._lock = targets, return_after, threading.Lock()
        self._chosen: dict[str, _Choice] = {}

    def candidates(self, service: str) -> list[str]:
        """Returns the chosen address alone, or all addresses in the order in which their health is asked."""
        with self._lock:
            choice, now = self._chosen.get(service), time.monotonic()
            if not choice:
                return self._targets
            if now - choice.since < choice.lasts:
                after = self._targets.index(choice.target) + 1
                return self._targets[after:] + self._targets[:after] if choice.failed else [choice.target]
            if not choice.failed:
                choice.since = now  # other calls stay there, and need not wait for an address that is still silent
            return self._targets

    def keep(self, service: str, target: str) -> None:
        with self._lock:
            self._chosen[service] = _Choice(target, math.inf if target == self._targets[0] else self._return_after)

    def note(self, service: str, target: str, error: Error | None, last_resort: bool) -> None:
        """Notes how a try or a stream has ended, unless another call has moved on already."""
        with self._lock:
            choice = self._chosen.get(service)
            if not choice or choice.target != target or choice.failed:
                return
            if error and ends_choice(error):
                self._chosen[service] = _Choice(target, self._return_after, failed=True)
            elif last_resort:
                choice.lasts = min(LAST_RESORT_SECONDS, self._return_after)
