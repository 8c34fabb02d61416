#!build/venv/bin/python3 -B
# Build: release
"""A wrong clock erases and releases nobody, at a single daemon, a standby or a node. An ordinary stop needs nobody."""
import json
import os
import shutil
import time
import unittest
from datetime import datetime

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, moved_clock, needs, wait_for
from lasting import GALLERIES, LASTING, Lasting, attack, encounters, face, gate, level, said
from postgres import Postgres
from released_sites import Left, LeftSite
from served import read

DAY = 86400
JOBS = "retention", "old_cases"


def leap(site):
    return round(site.daemon.metrics()["biomatch_clock_leap_seconds"] / DAY)


def alerts(site):
    return [one["alert"] for one in json.loads(site.daemon.page("/status")[1])["alerts"]]


def days_left(site, subject):
    return round((site.desk.does("Enrolment.GetSubject", subject_id=subject).encounters[0].expires_at.seconds - time.time()) / DAY)


class Clocks(Lasting):
    policy = LASTING.replace("name: desk,", "name: desk, retention: 7d,").replace("target_fpir: 0.1,", "target_fpir: 0.005,")
    policy = policy.replace("hold, cases,", "hold, list, cases,")

    def cert(self, kind, *more):
        """The certificates outlast every clock here."""
        super().cert(kind, *(["--days=3650"] if kind in ("ca", "server", "endpoint") else []), *more)

    def fill(self, site):
        """All expire within a week, except June, who is referred for a day."""
        self.begin(site).lane.enrol("june", face("june"))
        self.attack = attack(site, "june").case_id
        self.first = site.desk.enrol("gwen", face("gwen"), request_id="once")
        return site

    def arrive(self, site, person):
        answer = site.desk.enrol(person, face(person))
        self.assertEqual(said(answer), "CREATED", answer)

    def move(self, site, days):
        site.stop()
        site.environment = moved_clock("%+dd" % days) if days else {}
        return self.serve(site)

    def is_unharmed(self, site):
        self.assertEqual([gate(site, subject) for subject in ("fay", "june")], ["MATCH", "EARLIER_FINDING"])
        self.assertEqual(site.desk.case(self.attack), ["june"])

    def erases_nothing(self, site, is_refused=True):
        answer = site.desk("Admin.RunRetention", purpose="office")
        self.assertEqual(getattr(answer, "erased", answer), "CLOCK_DOUBTED" if is_refused else 0)
        site.daemon.wait_until_idle(*JOBS)

    def test_a_wrong_clock_loses_nothing_and_its_dates_are_reported(self):
        site = self.fill(Site(self, "one"))
        for days, newcomer in (1500, "iris"), (-1500, "lena"):
            self.erases_nothing(self.move(site, days), is_refused=days > 0)
            self.assertEqual(leap(site), abs(days))
            self.assertIn("BiomatchClockDoubted", alerts(site))
            self.assertEqual(gate(site, "june"), "EARLIER_FINDING")
            self.assertEqual({gate(site, "fay") for _ in range(4)}, {"REFERENCE_EXPIRED" if days > 0 else "MATCH"})
            self.assertEqual(said(site.desk.enrol("alias%d" % days, face("hana"))), "DUPLICATE")
            self.assertEqual(said(site.desk.enrol("bea", face("elsa"))), "FACES_DIFFER")
            self.arrive(site, newcomer)
            site.offline("--nightly=" + self.dir, "--nights=2", "--key=" + self.path("backup.pub"))
        self.is_unharmed(self.move(site, 0))
        self.assertEqual((leap(site), days_left(site, "iris"), days_left(site, "lena")), (0, 1507, 7))
        wait_for(lambda: "BiomatchRecordsMisdated" in alerts(site), "the report")
        (subject, finding, encounter, _), = (line.split(",") for line in site.ask_as("admin", "desk", "gallery", "check", "people").stdout.split()[1:])
        self.assertEqual((subject, finding), ("iris", "MISDATED"))
        self.assertIn("Enrol", site.ask("audit", "query", "--from=+10m").stdout)
        done = site.ask_as("admin", "desk", "encounter", "update", "people", subject, encounter, "--captured=-1m", "--expires=+7d")
        self.assertEqual((done.returncode, days_left(site, "iris")), (0, 7), done.stderr)
        wait_for(lambda: "BiomatchRecordsMisdated" not in alerts(site), "the end of the report")
        self.assertEqual(site.desk.enrol("gwen", face("gwen"), request_id="once").receipt, self.first.receipt)
        self.assertEqual([abs(int(name[:4]) - time.gmtime().tm_year) <= 1 for name in os.listdir(self.dir) if name.endswith("Z.backup")], [True] * 2)

    def test_a_restored_store_is_safe_from_its_first_start(self):
        site, copy = self.fill(Site(self, "one")), Site(self, "copy")
        copy.environment = moved_clock("+200d")
        self.close_replay(self.serve(copy.copy_from(site)).daemon)
        self.erases_nothing(copy)
        self.is_unharmed(self.move(copy, 0))

    def test_ordinary_stops_need_nobody(self):
        site = self.fill(Site(self, "one"))
        for days in 4, 8, 8, 5:
            self.move(site, days).desk.does("Admin.RunRetention", purpose="office")
            self.assertEqual((leap(site), encounters(site, "fay"), site.daemon.events("clock_doubted")), (0, days == 4, 0))
        self.assertTrue(site.daemon.events("clock_went_back"))
        copy = Site(self, "copy").copy_from(site)
        self.assertEqual(leap(self.move(copy, 8)), 0)

    def set_clock(self, days):
        self.write("offset.new", "%+dd" % days)
        os.rename(self.path("offset.new"), self.path("offset"))

    def site_with_a_loose_clock(self):
        site = Site(self, "one")
        site.environment = {**moved_clock(""), "FAKETIME_TIMESTAMP_FILE": self.path("offset"), "FAKETIME_NO_CACHE": "1"}
        del site.environment["FAKETIME"]
        self.set_clock(0)
        return self.fill(site)

    def test_a_leap_hides_no_alert_and_spoils_no_figure(self):
        """The daemon starts with a clock that is nine days ahead. That clock is then set back twice, and forward again."""
        site, began = self.site_with_a_loose_clock(), time.monotonic()
        site.stop()
        self.set_clock(9)
        self.serve(site)
        site.offline("--nightly=" + self.dir, "--nights=2", "--key=" + self.path("backup.pub"))
        for days in 9, 2, 1, 30:
            self.set_clock(days)
            status = json.loads(site.daemon.page("/status")[1])
            now, passed = datetime.fromisoformat(status["time"]).timestamp(), time.monotonic() - began + 2
            self.assertAlmostEqual(now, time.time() + days * DAY, delta=passed)
            doubt, = status["alerts"]
            self.assertEqual(doubt["alert"], "BiomatchClockDoubted")
            for seconds in now - doubt["since"], status["hour"]["seconds"], *(now - span["end"] for span in status["spans"]):
                self.assertTrue(-1 <= seconds <= passed, status)
            self.assertGreater(site.daemon.metrics()["biomatch_backup_age_seconds"], 0)

    def test_a_leap_stays_doubted_until_it_is_corrected(self):
        site = self.site_with_a_loose_clock()
        self.set_clock(2)
        site.stop()
        self.assertEqual(leap(self.serve(site)), 2)
        self.is_unharmed(site)
        self.arrive(site, "iris")
        wait_for(lambda: site.daemon.metrics()['biomatch_job_last_success_seconds{name="misdated"}'], "the first count")
        self.set_clock(0)
        wait_for(lambda: site.daemon.metrics()["biomatch_misdated_encounters"] == 1, "the report")
        self.assertEqual((leap(site), days_left(site, "iris")), (0, 9))

    def test_a_confirmation_spares_all_that_came_after_a_long_stop(self):
        site = self.move(self.fill(Site(self, "one")), 190)
        facts = {"request_id": "late", "encounter": {"captured_at": {"seconds": int(time.time()) + 190 * DAY}}}
        first = site.desk.enrol("iris", face("iris"), **facts)
        self.arrive(site, "lena")
        case = attack(site, "lena").case_id
        self.assertEqual((said(first), gate(site, "iris")), ("CREATED", "MATCH"))
        done = site.ask("retention", "run")
        self.assertTrue(done.returncode and "--confirm-clock" in done.stderr, done)
        site.confirm_clock()
        wait_for(lambda: not encounters(site, "fay"), "the erasures")
        site.daemon.wait_until_idle(*JOBS)
        self.assertEqual((days_left(site, "iris"), days_left(site, "lena")), (197, 197))
        self.assertEqual((gate(site, "lena"), site.desk.case(case)), ("EARLIER_FINDING", ["lena"]))
        self.assertEqual(site.desk.enrol("iris", face("iris"), **facts).receipt, first.receipt)

    def test_a_month_off(self):
        site = self.fill(Site(self, "one"))
        site.desk.enrol("lena", face("lena"), encounter={"expires_at": {"seconds": int(time.time()) + 15}})
        self.move(site, 30)
        self.assertEqual((said(site.desk.enrol("iris", face("iris"))), gate(site, "iris")), ("CREATED", "MATCH"))
        wait_for(lambda: not encounters(site, "lena"), "the first erasure")
        self.assertEqual((gate(site, "fay"), encounters(site, "fay")), ("REFERENCE_EXPIRED", 1))
        for day, advice in (time.strftime("%F"), "correct the clock"), ("31.1.", "YYYY-MM-DD"):
            done = site.biomatchd("--confirm-clock=" + day)
            self.assertTrue(done.returncode and advice in done.stderr, done)
        site.confirm_clock()
        wait_for(lambda: not encounters(site, "fay"), "the other erasures")
        self.assertEqual((leap(site), gate(site, "iris"), gate(site, "june")), (0, "MATCH", "MATCH"))

    def test_a_capture_of_a_wrong_clock_is_superseded(self):
        self.write("policy.yaml", self.policy.replace("name: desk,", "name: desk, supersede: true,"))
        site = self.begin(Site(self, "one"))
        for days in 30, 0:
            self.move(site, days).desk.enrol("fay", face("fay"))
            self.assertEqual((encounters(site, "fay"), days_left(site, "fay")), (1, days + 7))

    def is_outvoted(self, site, days):
        self.move(site, days)
        wait_for(lambda: gate(site, "fay") == "MATCH" and leap(site) == abs(days), "the time of the other daemon")
        wait_for(lambda: site.last_resort() == "CLOCK_DOUBTED", "the advice to leave")
        self.is_unharmed(site)

    def test_each_of_a_pair_uses_the_time_of_the_other(self):
        leader = self.fill(Site(self, "leader"))
        standby = Site(self, "standby", follow(leader)).copy_from(leader)
        self.is_outvoted(standby, 200)
        standby.confirm_clock()
        wait_for(lambda: standby.daemon.events("clock_not_confirmed"), "the refusal")
        self.assertEqual((leap(leader), leap(standby)), (0, 200))
        self.move(standby, 0)
        self.is_outvoted(leader, 200)
        self.move(leader, 0)
        self.is_outvoted(leader, 3)

    def cluster(self):
        self.postgres = Postgres(self)
        one, two = (Site(self, name).share() for name in ("one", "two"))
        one.offline("--log-init")
        return self.fill(one), two

    @needs("postgres")
    def test_one_node_cannot_empty_the_others(self):
        one, two = self.cluster()
        one.stop()
        self.erases_nothing(self.move(two, 200))  # It is new, and nobody can contradict it.
        wait_for(lambda: leap(two) == 200, "the doubt")
        self.erases_nothing(two)
        self.serve(one)
        self.is_outvoted(two, 31)
        self.erases_nothing(two, is_refused=False)
        self.arrive(two, "iris")
        level(one, two)
        self.is_unharmed(one)
        self.assertEqual((leap(one), days_left(one, "iris"), self.postgres.ask("SELECT dated FROM biomatch.meta").strip()), (0, 7, "1"))

    @needs("postgres")
    def test_nodes_check_each_others_stops(self):
        one, two = self.cluster()
        self.is_outvoted(self.serve(two), 3)
        self.assertEqual(leap(one), 0)
        self.move(two, 0).stop()
        self.assertEqual([leap(self.move(site, 2)) for site in (one, two)], [0, 0])
        wait_for(lambda: gate(one, "june") == "MATCH", "the end of the referral")
        two.stop()
        one.stop()
        one.environment = moved_clock("+4d")
        one.confirm_clock()
        self.serve(one)
        self.move(two, 3)
        wait_for(lambda: leap(two) == 1, "the doubt of a clock that is behind")
        self.assertEqual(leap(one), 0)

    @needs("postgres")
    def test_a_cluster_that_was_off_is_confirmed_once(self):
        one, two = self.cluster()
        self.serve(two).stop()
        self.assertEqual([leap(self.move(site, 40)) for site in (one, two)], [40, 40])
        wait_for(lambda: one.daemon.events("final_at_missed") and "BiomatchErasureLate" in alerts(one), "the report")
        one.confirm_clock()
        wait_for(lambda: not leap(two) and not encounters(two, "fay"), "the other node to follow")


class UpgradedClocks(Left, Lasting):
    policy = Clocks.policy

    def test_an_upgrade_of_an_idle_daemon_raises_no_doubt(self):
        """1.3.0 has enrolled three people and made a backup. The time of its daemon.lock was then set to 0, and it was stopped."""
        self.write("policy.yaml", self.policy.replace(GALLERIES, ""))
        made = self.unpack("1.3.0+7c83d6b", "idle")["made"]
        site, restored, late = (LeftSite(self, name) for name in ("one", "restored", "late"))
        self.assertNotIn("clock", os.listdir(site.path("store")))
        restored.offline("--restore=" + self.path("saved"), "--key=" + self.path("backup.key"))
        lock = site.path("store/daemon.lock")
        self.assertAlmostEqual(os.stat(lock).st_mtime, made, delta=60)
        os.utime(lock, (0, os.stat(lock).st_mtime + 5 * DAY))  # It was idle for five days before it stopped.
        shutil.copytree(site.path("store"), late.path("store"), dirs_exist_ok=True)
        shutil.copy(site.path("audit.key"), late.dir)
        for one, days, doubted in (site, 5, 0), (restored, 5, 5), (late, 200, 195):
            one.environment = {**moved_clock(self.offset(days)), "NO_FAKE_STAT": "1"}
            one.serve(BUILD)
            self.assertEqual((leap(one), "BiomatchClockDoubted" in alerts(one)), (doubted, bool(doubted)), one.name)

    def test_an_upgrade_keeps_a_doubt_and_believes_a_stop(self):
        """Two daemons of 1.4.0 were started again, one with a clock that was two days ahead. Both have saved their time."""
        self.unpack("1.4.0+3132311", "doubt")
        for doubted in 0, 2:
            site = LeftSite(self, "after%d" % doubted)
            self.assertEqual(len(read(site.path("store/clock"))), 24)  # only the first line of struct timekeeper_record
            site.environment = moved_clock(self.offset(2))
            site.serve(BUILD)
            self.assertEqual(leap(site), doubted)


if __name__ == "__main__":
    unittest.main(verbosity=2)
