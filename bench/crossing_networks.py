"""The processor time of each network inside the daemon, in turns with the median of the same network in a loop.

The loop's first run is shown apart. It follows the other stages of a frame, as in the daemon, but without a sandbox. So it
separates the cost of cold caches from that of the worker's process.
"""
import collections
import contextlib
import itertools
import os
import shlex
import statistics
import subprocess
import sys
from pathlib import Path
from typing import IO

from crossing_frames import ROOT, film
from crossing_sides import Daemon, Hall
from nation_report import Row

GOAL = 1.2


def open_timed_daemon(stack: contextlib.ExitStack, hall: Hall) -> tuple[Daemon, IO[bytes]]:
    """Returns a daemon whose workers are bench/timed_face, and the pipe to which they write."""
    build = Path("timed").absolute()
    build.mkdir()
    os.mkfifo(build / "times")
    times = stack.enter_context(open(os.open(build / "times", os.O_RDONLY | os.O_NONBLOCK), "rb"))
    (build / "biomatchd").symlink_to(hall.build / "biomatchd")
    (build / "biomatch-face").write_text('#!/bin/sh\nexec %s "$@" >%s\n' % (
        shlex.quote(str(hall.build / "bench/timed_face")), shlex.quote(str(build / "times"))), "utf-8")
    (build / "biomatch-face").chmod(0o700)
    return Daemon(stack, "the timed build", ROOT, build, hall.pack, ""), times


def run_loops(program: "subprocess.Popen[bytes]", frame: bytes) -> list[bytes]:
    assert program.stdin and program.stdout
    Path("frame").write_bytes(frame)
    program.stdin.write(b"frame\n")
    program.stdin.flush()
    return list(itertools.takewhile(bytes.strip, program.stdout)) or sys.exit("bench/timed_face has failed")


def describe(name: str, turns: list[list[float]]) -> Row:
    """A turn has the milliseconds in the daemon, and then those of each run of the loop."""
    inside, first, loop = zip(*((turn[0], turn[1], statistics.median(turn[2:])) for turn in turns))
    return Row("%s in the daemon, beside a loop" % name, statistics.median(a / b for a, b in zip(inside, loop)), "times", GOAL,
               "%.2f and %.2f ms; the loop's first run %.2f ms" % tuple(map(statistics.median, (inside, loop, first))))


def measure(hall: Hall) -> list[Row]:
    turns = collections.defaultdict[str, list[list[float]]](list)
    with contextlib.ExitStack() as stack:
        daemon, times = open_timed_daemon(stack, hall)
        alone = stack.enter_context(subprocess.Popen([hall.build / "bench/timed_face", hall.pack], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        for subject, who in hall.travellers.items():
            daemon.enrol(subject, film(who.earlier, "720p"))
            frames = film(who.now, "1080p")
            times.read()
            daemon.depart(subject, frames)
            inside = times.read().splitlines()
            # The first answer begins with the runs that warm the engine up.
            for ours, loop in zip(inside, run_loops(alone, frames[0])[-len(inside):], strict=True):
                name, *nanoseconds = ours.split() + loop.split()[1:]
                turns[Path(name.decode()).stem].append([int(each) / 1e6 for each in nanoseconds])
    return [describe(name, each) for name, each in turns.items()]
