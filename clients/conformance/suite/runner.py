"""The command line: runs the cases and reports them."""
import argparse
import collections
import contextlib
import os
import shutil
import signal
import sys
import tempfile
from pathlib import Path

from . import absences, addresses, calls, dictionaries, renewal, streams, tasks, verdicts
from .driver import Driver, Hung, Unsupported, Wrong
from .office import Office, Programs, SetupError
from .scene import CASES, Case, Scene

ORDER = [module.__name__ for module in (calls, addresses, absences, streams, verdicts, renewal, tasks, dictionaries)]


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        usage="%(prog)s [OPTION...] -- DRIVER [ARGUMENT...]", description="Checks a client of biomatchd, with daemons on loopback.",
        epilog="Exit status: 0 if the client conforms, 1 if a case failed or was skipped, 2 if the suite could not run.")
    parser.add_argument("--build", type=Path, metavar="DIR", help="use this build, as build/release, and not the installed programs")
    parser.add_argument("--pack", type=Path, metavar="DIR", help="the daemons' model pack, if it is not the default one")
    parser.add_argument("--only", action="append", metavar="WORD", help="run the cases with this in their names; may be repeated")
    parser.add_argument("--list", action="store_true", help="print the names of the cases")
    parser.add_argument("--patience", type=float, default=60, metavar="SECONDS", help="after which a client counts as hung (60)")
    parser.add_argument("--attempts", type=int, default=6, metavar="N", help="of a case that a busy machine can disturb (6)")
    parser.add_argument("driver", nargs="*", metavar="DRIVER", help="the driver's command line")
    options = parser.parse_args()
    options.cases = [case for case in sorted(CASES, key=lambda case: ORDER.index(case.play.__module__))
                     if any(word in case.name for word in options.only or [""])]
    if not options.cases:
        parser.error("no case has such a name; see --list")
    if not (options.attempts > 0 and 0 < options.patience <= 3600):
        parser.error("--attempts must be at least 1, and --patience above 0 and at most 3600")
    if not options.list and not (options.driver and shutil.which(options.driver[0])):
        parser.error("name a driver that can be executed, as in: -- python3 driver.py")
    return options


def anchored(command: list[str]) -> list[str]:
    """Makes the paths of a command line absolute, since the driver runs in another directory."""
    program, *words = command
    return [os.path.abspath(shutil.which(program) or program),
            *(os.path.abspath(word) if os.path.exists(word) and ("/" in word or "." in word) else word for word in words)]


def judge(case: Case, office: Office, driver: Driver, attempts: int) -> tuple[str, str]:
    """Returns the verdict and its cause. Each further attempt of a timed case doubles its times."""
    cause = ""
    for attempt in range(attempts if case.timed else 1):
        try:
            with Scene(office, driver, short=0.4 * 2 ** attempt) as scene:
                case.play(scene)
            return "ok", ""
        except Unsupported:
            return ("n/a", "") if case.optional else ("SKIPPED", "the driver prints `unsupported`")
        except Wrong as wrong:
            cause = str(wrong)
            if driver.busy:
                driver.stop()
            if isinstance(wrong, Hung):
                break
    return "FAILED", cause


def check(options: argparse.Namespace) -> bool:
    counts: collections.Counter[str] = collections.Counter()
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="biomatch-conformance-")))
        office = Office(Programs.find(options.build, options.pack), folder)
        stack.callback(office.daemon.kill)
        office.create_gallery()
        driver = Driver(anchored(options.driver), folder, options.patience)
        stack.callback(driver.stop)
        for case in options.cases:
            verdict, cause = judge(case, office, driver, options.attempts)
            counts[verdict] += 1
            print(f"{verdict:8}{case.name}{cause and ': '}{cause}", flush=True)
    print(", ".join(f"{count} {verdict}" for verdict, count in counts.items()))
    return set(counts) <= {"ok", "n/a"}


def main() -> int:
    options = parse()
    if options.list:
        print("\n".join(case.name for case in options.cases))
        return 0
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda caught, _: sys.exit(128 + caught))  # so that the daemons are ended
    try:
        return 0 if check(options) else 1
    except (SetupError, OSError) as error:
        print(f"conformance: {error}", file=sys.stderr)
        return 2
