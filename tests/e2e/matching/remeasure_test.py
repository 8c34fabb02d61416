#!build/venv/bin/python3 -B
# Build: release
# Pack: faceplugin
"""The daemon measures a gallery again before its calibration ends, or tells a person why it has not."""
from __future__ import annotations

import json
import os
import re
import time
import unittest
from typing import Any

import support  # noqa: F401
from daemons import Site, follow
from drawn import DIM, Crowd, Seal, unit
from harness import BUILD, Place, digests, moved_clock, needs, run, wait_for
from messages import audit
from persons import STANDBY
from postgres import Postgres
from released_sites import Left, LeftSite
from served import POLICY, pack_with, read

DAY = 86400
PURPOSES = """  - {name: desk, legal_basis: test, classes: [admin], operations: [enrol, delete, calibrate], pictures: files, galleries: ["*"], priority: bulk}
  - {name: strict, legal_basis: test, classes: [admin], operations: [identify], pictures: files, identify_for: duplicates,
     galleries: [people], target_fpir: 0.35,
     gallery_size: 8000000, calibration: gallery, max_candidates: 1, raw_scores: true, priority: bulk}
  - {name: other, legal_basis: test, classes: [admin], operations: [identify], pictures: files, identify_for: duplicates, galleries: [staff], target_fpir: 0.35,
     gallery_size: 8000000, calibration: gallery, max_candidates: 1, priority: bulk}
"""
USED = 'biomatch_gallery_calibration_used_ratio{gallery="people",limit="references"}'
RENEWED = ["renewed"]


class Measured(Place):
    """A gallery consists of pairs with one cosine, so that cosine is its threshold."""

    policy = POLICY + STANDBY + PURPOSES
    site_class = Site

    def cert(self, kind: str, *arguments: str) -> None:
        days = {"ca": 3650, "server": 3600, "endpoint": 3600}
        super().cert(kind, *(["--days=%d" % days[kind]] if kind in days else []), *arguments)

    def setUp(self) -> None:
        super().setUp()
        self.pack = pack_with(self)
        for name in "lane", "standby":
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/hall/%s/1" % name)
        self.seal, self.crowd = Seal(self.path("store.key")), Crowd(0)
        self.faces, self.towards = unit(self.crowd.chance.normal(size=(2, 100, DIM)))
        self.enrolled: set[tuple[str, str]] = set()
        self.go(0)

    def site(self, name: str, more: str = "") -> Site:
        site = self.site_class(self, name, more)
        site.environment = {**moved_clock(""), "FAKETIME_TIMESTAMP_FILE": self.path("now"), "FAKETIME_NO_CACHE": "1", "NO_FAKE_STAT": "1"}
        del site.environment["FAKETIME"]
        return site

    def now(self) -> float:
        return time.time()

    def offset(self, days: int) -> str:
        return "+%dd" % days

    def go(self, day: int, *sites: Site, waits: bool = True) -> None:
        """Sets all clocks to a day of the test, and confirms that to these daemons."""
        self.write("next", self.offset(day))
        os.rename(self.path("next"), self.path("now"))
        for site in sites:
            site.confirm_clock()
        wait_for(lambda: not any(os.path.exists(site.path("store/clock.confirmed")) for site in sites), "the confirmations to be read")
        wait_for(lambda: not any(site.daemon.metrics()["biomatch_clock_leap_seconds"] for site in sites), "the clocks to be believed")
        for site in sites if waits else ():
            site.daemon.wait_until_idle("measure")

    def restart_on(self, day: int, *sites: Site) -> None:
        """Daemons that run together would contradict each other's leaps."""
        for site in sites:
            site.stop()
        self.go(day)
        for site in sites:
            site.confirm_clock()
            site.start()

    def pairs(self, site: Site, numbers: range, cosine: float, gallery: str = "people") -> None:
        for n in numbers:
            for name, face in ("a%d" % n, self.faces[n]), ("b%d" % n, self.crowd.like(self.faces[n], cosine, self.towards[n])):
                if (gallery, name) in self.enrolled:
                    site.desk.does("Enrolment.DeleteSubject", gallery=gallery, subject_id=name)
                self.enrolled.add((gallery, name))
                site.desk.enrol(name, self.seal.probe(face), gallery=gallery, encounter={"encounter_id": "%s-%s-visit" % (gallery, name)})

    def calibrate(self, site: Site, gallery: str = "people") -> None:
        done = site.ask_as("admin", "desk", "calibrate", "--gallery=" + gallery)
        self.assertEqual(done.returncode, 0, done.stderr)

    def fill(self, site: Site, gallery: str = "people") -> None:
        site.desk.does("Admin.CreateGallery", purpose="office", name=gallery)
        self.pairs(site, range(32), 0.5, gallery)
        self.calibrate(site, gallery)

    def begin(self) -> Site:
        site = self.site("one")
        site.serve(BUILD)
        self.fill(site)
        return site

    def threshold(self, site: Site) -> float:
        found = site.desk.does("Matching.Identify", purpose="strict", probe=self.seal.probe(self.faces[0]))
        return round(float(found.candidates[0].raw.threshold), 3)

    def state(self, site: Site, gallery: str = "people") -> tuple[int, list[str]]:
        """Returns the day of the measurement in force, and why a person is needed."""
        reasons = re.findall('calibration_overdue{gallery="%s",reason="(.*)"} 1' % gallery, site.daemon.page("/metrics")[1])
        until = site.desk.does("Admin.GetGallery", purpose="office", name=gallery).calibration.valid_until
        return round((until.seconds - self.now()) / DAY) - 366, reasons

    def entries(self, site: Site) -> list[Any]:
        page = site.desk.does("Admin.QueryAudit", purpose="office", operations=["calibration"])
        return [audit.AuditEntry.FromString(entry) for entry in page.entries]

    def results(self, site: Site) -> list[list[str]]:
        return [list(entry.reasons) for entry in self.entries(site)]

    def alerts(self, site: Site) -> list[str]:
        status = json.loads(run(BUILD + "/biomatch", "top", "--json", "127.0.0.1:%d" % site.daemon.ops_port()).stdout)
        return [one["alert"] for one in status["alerts"] if re.search("Calibration|Outgrows", one["alert"])]

    def doctor(self, site: Site) -> Any:
        site.write("doctor.yaml", read(site.path("biomatchd.yaml")).decode().replace("127.0.0.1:0", "127.0.0.1:%d" % site.daemon.ops_port()))
        said = run(BUILD + "/biomatch", "doctor", "--json", "--config=" + site.path("doctor.yaml")).stdout
        return next((one for one in json.loads(said) if one["part"] == "measurement"), None)


class Remeasure(Measured):
    def test_years_a_rotation_and_wrong_clocks(self) -> None:
        site = self.begin()
        self.fill(site, "unused")
        self.go(305, site)
        self.assertEqual(self.state(site), (0, []))
        self.assertEqual(run(BUILD + "/biomatch", "key", "add", site.path("store.key")).returncode, 0)
        site.serve(BUILD)
        site.desk.does("Admin.RotateGallery", purpose="office", name="people")
        self.go(306, site)
        self.assertEqual((self.state(site), self.alerts(site)), ((306, []), []))
        self.assertEqual((self.doctor(site), self.state(site, "unused")), (None, (0, [])))
        entry, = self.entries(site)
        self.assertEqual((entry.reasons, entry.listed, entry.target_rate, round(entry.threshold, 3)), (RENEWED, 64, 0.35, 0.5))
        self.go(600, site)
        # Nobody confirms this leap beyond the end.
        self.go(690)
        site.daemon.wait_until_idle("measure")
        self.assertEqual((self.state(site), self.threshold(site)), ((690, []), 0.5))
        # The clock is corrected, and the measurement must not last longer for its wrong date.
        self.go(600, site)
        self.assertEqual((self.state(site), self.threshold(site)), ((600, []), 0.5))

    def test_small_moves_do_not_add_up(self) -> None:
        site = self.begin()
        for day, cosine in (306, 0.51), (613, 0.525), (920, 0.54):
            self.pairs(site, range(10), cosine)
            self.go(day, site)
        site.serve(BUILD)
        self.go(926, site)
        self.assertEqual((self.state(site), self.threshold(site)), ((613, ["stricter"]), 0.525))
        self.assertEqual(self.results(site), [RENEWED, RENEWED, ["declined", "stricter"]])
        wait_for(lambda: self.alerts(site) == ["BiomatchCalibrationNotRenewed"], "the alert")
        self.assertIn("calibrate --gallery=people --purpose=desk", self.doctor(site)["fix"])
        self.calibrate(site)
        self.assertEqual((self.state(site), self.threshold(site)), ((926, []), 0.54))
        self.pairs(site, range(10), 0.5)
        self.go(1233, site)
        self.assertEqual((self.state(site), self.threshold(site)), ((926, ["laxer"]), 0.54))
        self.pairs(site, range(10), 0.55)
        self.go(1241, site)
        self.assertEqual((self.state(site), self.threshold(site)), ((1241, []), 0.55))

    def test_growth_explains_a_move_and_a_few_people_need_nobody(self) -> None:
        site = self.begin()
        for numbers, cosine in (range(32, 45), 0.535), (range(45, 63), 0.55):
            self.pairs(site, numbers, cosine)
            site.daemon.wait_until_idle("measure")
            self.assertEqual((self.state(site), self.threshold(site)), ((0, []), cosine))
        self.assertEqual([entry.listed for entry in self.entries(site)], [90, 126])
        for n in range(29, 63):
            for name in "ab":
                site.desk.does("Enrolment.DeleteSubject", subject_id=name + str(n))
        self.go(307, site)
        self.assertEqual((self.state(site), self.threshold(site)), ((307, []), 0.5))

    def test_a_declined_measurement_applies_once_the_former_has_ended(self) -> None:
        site = self.begin()
        self.pairs(site, range(10), 0.6)
        self.go(306, site)
        self.assertEqual((self.state(site), self.threshold(site)), ((0, ["stricter"]), 0.5))
        self.go(367, site)
        self.assertEqual((self.state(site), self.threshold(site)), ((0, ["stricter"]), 0.6))
        self.pairs(site, range(32), 0.4)
        self.go(375, site)
        self.assertEqual((self.state(site), self.threshold(site)), ((0, ["laxer"]), 0.5))
        self.pairs(site, range(70), 0.65)
        site.daemon.wait_until_idle("measure")
        self.assertEqual((self.state(site), self.threshold(site)), ((0, ["stricter"]), 0.65))

    def test_a_failure_is_reported_in_time_and_stops_no_other_gallery(self) -> None:
        site = self.begin()
        self.fill(site, "staff")
        site.stop()
        damaged = read(site.path("store/data.mdb")).replace(b"people-a7-visit", b"people-a7-VISIT")
        with open(site.path("store/data.mdb"), "r+b") as file:
            file.write(damaged)
        site.serve(BUILD)
        self.go(317, site, waits=False)
        wait_for(lambda: 'biomatch_job_failing{name="measure",gallery="people",reason="STORE_CORRUPT"}' in site.daemon.metrics(), "the failure")
        wait_for(lambda: self.state(site, "staff") == (317, []), "the other gallery")
        self.assertEqual((self.state(site), self.threshold(site)), ((0, ["late"]), 0.5))
        site.desk.does("Enrolment.DeleteSubject", subject_id="a7")
        site.daemon.wait_until_idle("measure")
        self.assertEqual(self.state(site), (317, []))

    @needs("postgres")
    def test_three_nodes_store_one_result(self) -> None:
        self.postgres = Postgres(self)
        nodes = [Site(self, name).share() for name in "abc"]
        nodes[0].offline("--log-init")
        for node in nodes:
            node.serve(BUILD)
        self.fill(nodes[0])
        self.pairs(nodes[0], range(32, 45), 0.52)
        wait_for(lambda: all(node.daemon.metrics().get(USED) == 0.5 and self.threshold(node) == 0.52 for node in nodes), "the result")
        self.pairs(nodes[0], range(45, 63), 0.6)
        wait_for(lambda: [self.state(node) for node in nodes] == [(0, ["stricter"])] * 3, "the alert on each node")
        self.assertEqual([self.threshold(node) for node in nodes], [0.52] * 3)
        daemons = [node.daemon for node in nodes]
        for node in nodes:
            node.stop()
        self.assertEqual([sum(daemon.events("calibration_" + end) for daemon in daemons) for end in ("renewed", "declined")], [1, 1])


class Released(Left, Measured):
    site_class = LeftSite

    def test_a_pair_that_comes_from_1_4_0(self) -> None:
        """The leader has enrolled 32 pairs with the cosine 0.5, and measured them. The standby began from its backup."""
        self.faces[0] = self.unpack("1.4.0+3132311", "measured")["face"]
        self.seal = Seal(self.path("store.key"))
        self.go(0)
        leader = self.site("leader")
        standby = self.site("standby", follow(leader))
        for site in leader, standby:
            site.serve(BUILD)
            self.assertEqual((self.state(site), self.threshold(site)), ((0, []), 0.5))
        self.pairs(leader, range(32, 45), 0.52)
        wait_for(lambda: self.threshold(standby) == 0.52, "the standby to use the new measurement")
        self.restart_on(307, leader, standby)
        wait_for(lambda: self.state(standby) == (307, []), "the standby")
        self.assertEqual([self.results(site) for site in (leader, standby)], [[RENEWED] * 2, []])
        self.assertEqual(*digests(leader, standby)[1])


if __name__ == "__main__":
    unittest.main(verbosity=2)
