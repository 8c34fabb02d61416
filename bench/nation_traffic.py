"""The calls of a deployment's endpoints, and the time that Verify takes among them."""
import math
import time
from typing import Callable

from nation_report import Row
from nation_site import STALL_SECONDS, Site, settle_disk

VERIFY, _, IDENTIFY, RETURN, ENROL, EXTEND, ERASE = range(7)  # enum nation_call


def p99(times: list[float]) -> float:
    return sorted(times)[len(times) * 99 // 100] if times else math.nan


def compare_p99(what: str, times: list[float], alone: list[float], stall_seconds: float = STALL_SECONDS) -> Row:
    """If the disk stalled while Verify ran alone, any operation would look harmless. Then there is no ratio."""
    has_stalled = p99(alone) > stall_seconds * 1e3
    return Row("Verify's p99 beside " + what, math.nan if has_stalled else p99(times) / p99(alone), "times", 2,
               "%.1f ms of %d calls, %.1f ms alone" % (p99(times), len(times), p99(alone)))


class Traffic:
    def __init__(self, site: Site, seconds: float) -> None:
        self.site, self.seconds = site, seconds
        self.calls = self.failed = self.shed = self.shed_in_hurry = 0

    def take(self) -> list[float]:
        calls, failed, shed, *times = self.site.play("take")
        self.calls, self.failed, self.shed = self.calls + int(calls), self.failed + int(failed), self.shed + int(shed)
        return times

    def play_calls(self, calls: float, rate: float) -> None:
        """The rate may be more than the daemon can serve. Then it is right to refuse some calls."""
        self.take()
        end, shed = self.calls + calls, self.shed
        self.site.play("rate", math.ceil(rate))
        while self.calls < end:
            time.sleep(0.05)
            self.take()
        self.site.play("rate", 0)
        self.take()
        self.shed_in_hurry += self.shed - shed

    def time_verify(self, goes_on: Callable[[], bool] = lambda: True, seconds: float = 0) -> list[float]:
        """Plays the peak load while something goes on, for `seconds` or the usual time at most. Returns each Verify's milliseconds."""
        self.take()
        self.site.play("rate", math.ceil(self.site.peak))
        end = time.monotonic() + (seconds or self.seconds)
        while goes_on() and time.monotonic() < end:
            time.sleep(0.05)
        self.site.play("rate", 0)
        return self.take()

    def time_alone(self) -> list[float]:
        settle_disk(8 * self.seconds)
        return self.time_verify()

    def failures(self) -> Row:
        return Row("calls that failed", self.failed + self.shed - self.shed_in_hurry, "", 0,
                   "of {:,}; refused for overload: {} of them, and {} more above the peak rate".format(
                       self.calls, self.shed - self.shed_in_hurry, self.shed_in_hurry))
