"""The cores of docs/accuracy.md#cores, from the costs that bench/crossing has measured."""
from crossing_sides import Daemon
from nation_report import Row

# Thousands of calls in a day with 820,000 crossings. The shares of the 670,000 departures are assumptions: a fifth of the travellers
# stand far away, a tenth meet an upright camera, and for 15 % every frame is read, as for a stranger. Empty captures are repeated.
# The 30,000 calls of kiosks and offices count as arrivals.
DAY = {"3x1080p": 369, "3xfar": 134, "3xupright": 67, "3xstranger": 100, "3xempty": 30, "arrival": 180}
PEAK = 200  # calls a second
LOAD = 0.7  # the share of the time for which the cores are busy
CAMERAS, FRAMES = 3, 10  # a lane's cameras, and each one's frames a second


def count_cores(what: str, rate: float, ms: float) -> Row:
    return Row(what, rate * ms / 1000 / LOAD, "cores", note="%.0f a second at %.1f ms, %.0f %% busy" % (rate, ms, 100 * LOAD))


def mean_of_day(daemon: Daemon) -> float:
    return sum(calls * daemon.costs[scene] for scene, calls in DAY.items()) / sum(DAY.values())


def extrapolate(ours: Daemon, *others: Daemon) -> list[Row]:
    """Returns the rows for which all scenes were measured."""
    rows, costs = [], ours.costs
    if DAY.keys() <= costs.keys():
        ms = mean_of_day(ours)
        rows += [Row("the day's mix beside " + other.name, ms / mean_of_day(other), "times",
                     note="%.1f and %.1f ms" % (ms, mean_of_day(other))) for other in others]
        rows += [count_cores("the day's mix of calls", 1000 * sum(DAY.values()) / 86400, ms), count_cores("the same at the peak", PEAK, ms)]
    if "walk-live" in costs:
        rows.append(count_cores("a full walk-through lane with %d cameras" % CAMERAS, CAMERAS * FRAMES, costs["walk-live"]))
    return rows
