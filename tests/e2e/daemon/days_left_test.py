#!build/venv/bin/python3 -B
"""The days of room that a daemon reports, while its clock is moved from day to day."""
import json
import os
import shutil
import time
import unittest

import support  # noqa: F401
from daemons import Site
from harness import BUILD, ROOT, played_clock, needs, run, wait_for
from lasting import Lasting
from postgres import Postgres
from served import PEOPLE, picture, read

MIB = 1 << 20
DAY = 86400
NO_END = 3650


class DaysTest(Lasting):
    def cert(self, kind, *more):
        super().cert(kind, *(["--days=3650"] if kind in ("ca", "server", "endpoint") else []), *more)

    def setUp(self):
        super().setUp()
        self.site = Site(self, "site")
        self.site.environment = played_clock(self.path("offset"))
        self.offset = 0
        self.go(DAY - int(time.time()) % DAY + 3600)  # far from midnight

    def go(self, seconds):
        self.offset += seconds
        self.write("next", "%+d\n" % self.offset)
        os.replace(self.path("next"), self.path("offset"))

    def mount(self, folder):
        path = self.site.path(folder)
        os.makedirs(path, exist_ok=True)
        mounted = run("mount", "-t", "tmpfs", "-o", "size=64m,mode=0700", "none", path)
        if mounted.returncode:
            self.skipTest("a file system cannot be mounted here: " + mounted.stderr.strip())
        self.addCleanup(run, "umount", path)

    def days(self, place):
        seconds = self.site.daemon.metrics().get('biomatch_room_seconds{place="%s"}' % place)
        return seconds and seconds / 86400

    def pass_days(self, n, work):
        self.days("map")
        for _ in range(n):
            work()
            self.go(DAY)
            self.days("map")

    def alerts(self):
        for _ in range(2):
            self.go(400)
            found = json.loads(self.site.daemon.page("/status")[1])["alerts"]
        return sorted(one["about"] or one["alert"] for one in found if one["alert"] in ("BiomatchRoomEnds", "BiomatchStoreFillsUp"))

    def grow(self, folder, size):
        with open(self.site.path(folder + "/neighbour"), "ab") as file:
            file.write(bytes(size))

    def room(self, folder):
        return shutil.disk_usage(self.site.path(folder)).free - 10 * MIB

    def keep_picture(self):
        """The change log has it, too, so the store grows by about 2 MiB."""
        self.assertFalse(self.site.desk.enrol("fay", picture(read(PEOPLE + "/fay/01.jpg").ljust(MIB, b"\1"))).case_id)

    def back_up(self, folder):
        self.site.offline("--nightly=" + self.site.path(folder), "--nights=4", "--whole-every=2", "--key=" + self.path("backup.pub"))

    def test_map(self):
        site = self.begin(self.site)
        self.pass_days(3, self.keep_picture)
        self.assertEqual((self.days("map"), self.days("copies"), self.days("backups")), (NO_END, None, None))
        size = os.path.getsize(site.path("store/trends"))
        self.serve(site)
        self.pass_days(2, self.keep_picture)
        self.assertAlmostEqual(self.days("map"), 22, delta=2)
        self.assertIn("place map", self.alerts())
        for leap in 50 * DAY, -50 * DAY, 400 * DAY, -400 * DAY:
            self.go(leap)
            self.assertLess(self.days("map"), 35)
        site.write("doctor.yaml", read(site.path("biomatchd.yaml")).decode().replace(":0\n", ":%d\n" % site.daemon.ops_port()))
        self.assertRegex(run(BUILD + "/biomatch", "doctor", "--config=" + site.path("doctor.yaml")).stdout, r"warn +ends +the room for the map .* in \d\d days")
        before = self.days("map")
        site.desk.does("Enrolment.DeleteSubject", subject_id="fay")
        self.assertGreaterEqual(self.days("map"), before + 4)
        metrics = site.daemon.metrics()
        self.assertLess(metrics["biomatch_store_data_bytes"], metrics["biomatch_store_used_bytes"] / 10)
        self.assertEqual(os.path.getsize(site.path("store/trends")), size)
        site.stop()
        site.write("store/trends", "damaged" * 100)
        self.serve(site)
        self.assertEqual(self.days("map"), NO_END)

    @needs("root")
    def test_backups_and_a_neighbour_on_the_stores_disk(self):
        self.mount("store")
        os.mkdir(self.site.path("store/backups"))
        self.begin(self.site)
        for _ in range(3):
            self.keep_picture()

        def night():
            self.back_up("store/backups")
            self.assertEqual(self.alerts(), [])
        self.pass_days(8, night)
        self.pass_days(7, lambda: self.grow("store", MIB))
        self.assertEqual(self.alerts(), ["place backups", "place store"])
        # The third whole backup needs room, too, and is not counted twice while it is written.
        days = self.days("store")
        self.assertAlmostEqual(days, self.room("store") / MIB - 6.5, delta=1.5)
        self.site.write("store/backups/1Z.backup.part", "x" * 5 * MIB)
        self.assertAlmostEqual(self.days("store"), days, delta=1)
        self.pass_days(7, lambda: None)
        self.assertEqual(self.alerts(), [])

    @needs("root")
    def test_backups_on_a_disk_that_the_daemon_does_not_see(self):
        self.mount("far")
        self.serve(self.site)
        self.pass_days(5, lambda: (self.grow("far", 2 * MIB), self.back_up("far")))
        self.assertAlmostEqual(self.days("backups"), self.room("far") / (2 * MIB), delta=1.5)
        self.assertEqual(run("umount", self.site.path("far")).returncode, 0)
        self.assertIn("place backups", self.alerts())
        self.go(15 * DAY)
        self.site.confirm_clock()
        wait_for(lambda: self.days("backups") is None, "a directory without backups to be forgotten")

    @needs("root", "postgres")
    def test_copies_on_their_own_disk(self):
        self.postgres = Postgres(self)
        self.site.share().offline("--log-init")
        self.mount("store/other.node")
        self.serve(self.site)
        self.pass_days(4, lambda: self.grow("store/other.node", 2 * MIB))
        self.assertAlmostEqual(self.days("copies"), self.room("store/other.node") / (2 * MIB), delta=1.5)
        self.assertIn("place copies", self.alerts())


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
