#!build/venv/bin/python3 -B
# Needs: postgres, sshd
# Build: release
"""The years of a contract, with default lifetimes, the shipped timers, and an operator who is two weeks late.

It plays the first 13 months, or YEARS. WITHOUT names units that do not run, to show that the test then fails.
docs/runbook.md has the resulting calendar, and ../README.md says what this test does not show."""
from __future__ import annotations

import contextlib
import json
import os
import unittest
from collections import Counter
from collections.abc import Callable
from datetime import datetime
from statistics import median
from typing import Any

import support  # noqa: F401
from fire import Fire
from harness import WAIT, wait_for
from outages_hosts import DAY, Host, Server
from outages_installations import SPARE, Cluster, Installation, Pair
from served import PEOPLE, dg2, read
from shots import moved, stamped

DAYS = round(float(os.environ.get("YEARS", 13 / 12)) * 365.25)
LEAP, NOTICE, LATE = 49, 30, 14  # days
# The audit log is kept for three years, and the monthly counts for five.
LEVEL_FROM = 5 * 365
TRAVELLER, PASSPORT, STRANGER = (read("%s/%s.jpg" % (PEOPLE, name)) for name in ("ada/01", "ada/02", "bea/01"))
ARRIVING = moved(TRAVELLER)
# All visitors have the same face, so they match each other, and cannot commission a camera.
ONE_FACE = "BiomatchFalseMatches", "BiomatchNotCommissioned"


class Decade(unittest.TestCase):
    maxDiff = None
    site: Installation
    calls: int
    notices: list[float]
    done: Counter[str]

    def say(self, text: str) -> None:
        print("%s, day %d: %s" % (type(self.site).__name__, self.site.clock.day(), text), flush=True)

    def call(self, host: Host, server: Server, command: str, picture: bytes = b"", **expected: str) -> Any:
        if picture:
            (host.root / "live.png").write_bytes(stamped(picture))
        answer = json.loads(host.sh("biomatch %s --target=%s --timeout=%ds --json" % (command, server.target, WAIT), (0, 1, 3) if picture else (0,)) or "{}")
        self.assertEqual({field: answer.get(field) for field in expected}, expected, answer)
        self.calls += 1
        return answer

    def serve_travellers(self, turn: int) -> None:
        """The daemons take turns. Most visitors expire; every fourth has an impostor, and is erased."""
        site, visitor = self.site, "arrivals V%d" % turn
        writer, reader = (servers[turn % len(servers)] for servers in (site.writers, site.servers))
        gate, counter, registry = site.devices.values()
        depart = "verify %s live.png --purpose=departure" % visitor
        self.call(counter, writer, "enrol %s live.png --dg2=../dg2 --sod=../sod --purpose=arrival" % visitor, ARRIVING, outcome="ENROL_OUTCOME_CREATED")
        search = self.call(registry, reader, "identify residents live.png --purpose=id-first-application", TRAVELLER, decision="DECISION_NO_MATCH")
        self.assertRegex(search["basis"]["calibration_id"], "^residents@")
        wait_for(lambda: site.first.sh("biomatch subject show %s --purpose=administration --target=%s || true" % (visitor, reader.target)), visitor)
        self.call(gate, reader, depart, TRAVELLER, decision="DECISION_MATCH")
        officer = " --purpose=casework --cert={0}.pem --key={0}.key".format("officers/immigration-headquarters/officer/1")
        self.call(site.first, writer, "cases list --queue" + officer)
        if turn % 4 == 1:
            # The third try opens a case, or a later one if the log is slow.
            case = wait_for(lambda: self.call(gate, writer, depart, STRANGER)["case_id"], "a case")
            self.call(site.first, writer, "cases claim " + case + officer)
            self.call(site.first, writer, "cases decide %s different" % case + officer)
            self.call(site.first, writer, "cases lift " + visitor + officer)
            self.call(site.first, writer, "subject delete %s --purpose=administration" % visitor)

    def survive_a_fire(self) -> None:
        """It comes hours after a night's copy. A resident was erased in between."""
        site, fire, show = self.site, Fire(self.site), "biomatch subject show residents A0000000 --purpose=administration || true"
        site.run_timers()
        site.clock.leap(3)
        self.assertIn("ACTIVE", site.first.sh(show))
        site.first.sh("biomatch subject delete residents A0000000 --purpose=administration")
        fire.save_feeds()
        site.first.sh("mv officers.csv officers certificates ../safe")
        fire.burn()
        site.first.sh("cd ../safe; mv officers.csv officers certificates ../hall-1")
        fire.recover_cluster() if isinstance(site, Cluster) else fire.recover_pair()
        self.assertEqual(site.first.sh(show), "")
        site.catch_up()

    def expect(self, see: Callable[[], object], expected: object, what: str) -> None:
        """A leap raises alerts that end once the jobs and the timers have run."""
        with contextlib.suppress(AssertionError):
            wait_for(lambda: see() == expected, what)
            return
        self.assertEqual(see(), expected, "%s on day %d" % (what, self.site.clock.day()))

    def ends(self) -> list[dict[str, Any]]:
        return [end for server in self.site.servers for end in server.status()["ends"]]

    def days_left(self, end: dict[str, Any]) -> float:
        return (datetime.fromisoformat(end["date"]).timestamp() - self.site.clock.now()) / DAY

    def alerts(self) -> set[str]:
        """The leaps are longer than a standby can show that it continues its leader's register, so it has no vault here."""
        return {"%(alert)s %(about)s" % alert for server in self.site.servers for alert in server.status()["alerts"]
                if alert["alert"] not in ONE_FACE and (server in self.site.writers or alert["alert"] != "BiomatchVaultOld")}

    def is_chore(self, end: dict[str, Any]) -> bool:
        return end["what"] in self.site.chores and (end["what"] != "endpoint" or (end["name"], end["more"]) == (SPARE, 0))

    def look(self) -> bool:
        """Returns whether a chore is announced. Only those of the calendar may be, and only the spare gate needs a person."""
        self.expect(lambda: [end for end in self.ends() if end["due"] and not self.is_chore(end)], [], "what should renew itself")
        due = [end for end in self.ends() if end["due"]]
        announced = {"BiomatchEndsSoon what " + end["what"] for end in due}

        def patient_alerts() -> set[str]:
            """An alert waits five minutes before it fires."""
            if announced - self.alerts():
                self.site.clock.leap(301)
            return self.alerts()
        self.expect(patient_alerts, announced, "the alerts")
        self.assertEqual([end for end in due if self.days_left(end) < NOTICE], [], "announced too late")
        self.notices += map(self.days_left, due)
        return bool(due)

    def do_chores(self) -> None:
        """The operator pastes the doctor's commands, and does what their comments say."""
        asked = {finding["fix"] for finding in self.site.first.doctor() if finding["part"] == "ends"}
        due = {end["what"]: end["command"] for end in self.site.first.status()["ends"] if end["due"]}
        self.assertEqual(asked, set(due.values()))
        for what, command in due.items():
            self.say("the operator runs " + command)
            self.site.chores[what](command)
            self.done[what] += 1
        self.site.clock.leap(61)  # the nodes read PostgreSQL's certificate once a minute
        self.site.catch_up()
        self.expect(lambda: [end for end in self.ends() if end["due"]], [], "what the chores have left")

    def next_leap(self) -> int:
        """The operator looks on the last day on which a chore may be announced.

        The last leap is as long as the others. After less than a week, the change log would hold two played days, and seem to grow."""
        return max(1, min([LEAP, *(int(self.days_left(end) - NOTICE - 0.5) for end in self.ends())]))

    def check_level(self, sizes: dict[int, Counter[str]]) -> None:
        """Compares the medians before and in the last quarter of the time. Steady growth makes the later one two fifths higher.

        Peaks would depend on chance, for example on how many renewals overlap on a played day. Means would take
        the backups' return after the fire for growth."""
        earlier = [found for day, found in sizes.items() if LEVEL_FROM <= day < 0.75 * DAYS]
        later = [found for day, found in sizes.items() if day >= 0.75 * DAYS]
        names = set().union(*later)
        grown = {name: [found[name] for found in sizes.values()] for name in names
                 if median(found[name] for found in later) > 1.1 * median(found[name] for found in earlier) + 2}
        self.assertEqual(grown, {}, "these still grow")
        self.say("%d sizes of tables and folders have levelled off" % len(names))

    def play(self, site: Installation) -> None:
        self.site, self.calls, self.notices, self.done = site, 0, [], Counter()
        (site.dir / "dg2").write_bytes(dg2(PASSPORT))
        (site.dir / "sod").write_bytes(site.state.sign(dg2(PASSPORT)))
        events = [(0.2 * DAYS, site.rotate_key, "the store key is rotated"), (0.3 * DAYS, site.rebuild, "a lost machine is rebuilt")]
        # The spare gate was last on shortly before day 200, so the timer signs a renewal that it does not fetch.
        events += [(200, site.switch_spare_off, "the spare gate is switched off"), (280, site.restart, "all daemons restart")]
        events += [(0.45 * DAYS, self.survive_a_fire, "a fire takes all machines")]
        events.sort(key=lambda event: event[0])
        sizes: dict[int, Counter[str]] = {}
        has_chores = False
        while True:
            day = site.clock.day()
            site.catch_up()
            self.serve_travellers(len(sizes))
            while events and day >= events[0][0]:
                _, happen, text = events.pop(0)
                self.say(text)
                happen()
            site.run_timers()
            if has_chores:
                self.do_chores()
            has_chores = self.look()
            sizes[day] = site.sizes()
            if day >= DAYS and not has_chores:
                break
            site.clock.leap(DAY * (LATE if has_chores else self.next_leap()))
        self.assertEqual(set(self.done), set(site.chores))
        self.call(site.spare, site.first, "health")
        self.assertLessEqual(max(self.done.values()), day / (365 - 45), "the calendar has each chore once a year")
        self.assertEqual([one for one in site.servers[-1].doctor() if one["verdict"] == "WRONG" and one["part"] != "alert"], [])
        self.say("%d days were played; all %d calls were answered; chores: %d, with at least %d days of notice"
                 % (len(sizes), self.calls, self.done.total(), min(self.notices)))
        if DAYS >= 2 * LEVEL_FROM:
            self.check_level(sizes)


class PairTest(Decade):
    def test_nothing_ends_by_surprise(self) -> None:
        self.play(Pair(self))


class ClusterTest(Decade):
    def test_nothing_ends_by_surprise(self) -> None:
        self.play(Cluster(self))


if __name__ == "__main__":
    unittest.main(verbosity=2)
