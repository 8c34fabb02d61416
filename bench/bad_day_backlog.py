"""The counters of the fault `backlog` in bench/bad-day. They repeat all their requests, as the manual of 1.4.0 told them to."""
import collections
import concurrent.futures
import contextlib
import math
import threading
import time
from collections.abc import Iterator
from typing import Any

import biomatch
from bad_day_hall import COUNTERS, Hall
from biomatch.v1.common_pb2 import STEP_GO_ON
from harness import WAIT

KEEPERS = 12


class Backlog:
    def __init__(self, hall: Hall) -> None:
        self.hall, self.over = hall, threading.Event()
        self.counters = [hall.client("lo-wu", "arrival-counter", COUNTERS + n + 1) for n in range(KEEPERS)]
        self.kept = [collections.deque[dict[str, Any]]() for _ in self.counters]

    def fill(self, seconds: float, rate: float) -> None:
        """Plays the arrivals of that time one after the other. Each visitor who goes on must be stored in the end."""
        for n in range(math.ceil(seconds * rate)):
            face = self.hall.draw.choice(self.hall.faces)
            request = self.hall.make_request(face, seconds - n / rate)
            with contextlib.suppress(biomatch.Unavailable):  # An officer admits this visitor.
                if self.counters[n % KEEPERS].Enrol(**request).next.step != STEP_GO_ON:
                    continue
            self.kept[n % KEEPERS].append(request)
            self.hall.stored[request["subject_id"]] = face[1]
        print("    arrivals in the backlog: %d" % sum(map(len, self.kept)), flush=True)

    def repeat(self, counter: Any, kept: collections.deque[dict[str, Any]], period: float) -> None:
        pause = period / max(len(kept), 1)
        due = time.monotonic() + self.hall.draw.uniform(0, pause)
        while kept and not self.over.wait(max(due - time.monotonic(), 0)):
            due += pause
            with contextlib.suppress(biomatch.Unavailable):
                if not counter.Enrol(**kept[0]).not_stored:
                    kept.popleft()
                    continue
            kept.rotate(-1)

    @contextlib.contextmanager
    def repeating(self, period: float) -> Iterator[None]:
        """Each counter sends each of its requests once in a period, or as fast as the answers come."""
        with concurrent.futures.ThreadPoolExecutor(KEEPERS) as pool:
            calls = [pool.submit(self.repeat, counter, kept, period) for counter, kept in zip(self.counters, self.kept)]
            try:
                yield
            finally:
                self.over.set()
                for call in calls:
                    call.result()

    def wait_until_sent(self) -> None:
        """Gives up if the backlog stops shrinking. The rest then counts as lost."""
        least, end = math.inf, math.inf
        while (left := sum(map(len, self.kept))) and time.monotonic() < end:
            if left < least:
                least, end = left, time.monotonic() + WAIT
            time.sleep(0.5)

    def close(self) -> None:
        for counter in self.counters:
            counter.close()
