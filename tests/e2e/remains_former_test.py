#!/usr/bin/python3 -B
# Needs: former
"""1.4.0 leaves the face between Compare and Enrol in its logs. This build erases it, also while 1.4.0 writes beside it."""
import os
import unittest

from daemons import Site, follow
from harness import BUILD, FACEPLUGIN, ROOT, digests, needs, wait_for
from persons import RECORDS_POLICY
from postgres import Postgres
from remains import Remains
from served import Served, picture

FORMER = ROOT + "/build/former/3132311/build/release"
KIOSK = ("  - {name: kiosk-%d, legal_basis: test, classes: [admin], operations: [compare, enrol], galleries: [people], target_fmr: 0.001,\n"
         "     priority: kiosk, enrols: matched}\n")


class FormerRemainsTest(Served):
    workers = 1
    policy = RECORDS_POLICY + "".join(KIOSK % n for n in range(3))
    pack = FACEPLUGIN

    def setUp(self):
        super().setUp()
        self.daemon.stop()

    def compare(self, site, kiosk):
        site.desk.does("Matching.Compare", purpose="kiosk-%d" % kiosk, probe=picture(self.ada[0]), reference=picture(self.ada[1]))

    def enrol(self, site, kiosk):
        self.assertTrue(site.desk.enrol("visitor-%d" % kiosk, picture(self.ada[0]), purpose="kiosk-%d" % kiosk).encounter_id)

    def begin(self, site):
        """One face is enrolled, and one waits."""
        site.serve(FORMER)
        site.desk.does("Admin.CreateGallery", purpose="office", name="people")
        self.compare(site, 0)
        self.enrol(site, 0)
        self.compare(site, 1)

    def in_step(self, *sites):
        wait_for(lambda: len({site.daemon.metrics()["biomatch_changes_total"] for site in sites}) == 1, "one place in the log")

    def faces_in_store(self, site):
        if site.installed == BUILD:
            site.daemon.wait_until_idle("unowned_changes")
        site.stop()
        return Remains(self.path("store.key")).of_store(site.path("store")).kiosk_faces()

    def faces_in_log(self, has_dated_key=True):
        return Remains(self.path("store.key")).of_log(self.postgres.ask, has_dated_key and self.path("dated.key")).kiosk_faces()

    def test_standby(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        leader = Site(self, "leader")
        self.begin(leader)
        standby = Site(self, "standby", follow(leader), FORMER).copy_from(leader)
        self.assertEqual(self.faces_in_store(standby), 2)
        leader.serve(BUILD)
        leader.daemon.wait_until_idle("unowned_changes")
        self.enrol(leader, 1)
        for _ in range(2):
            self.compare(leader, 2)
        standby.serve(FORMER)
        self.in_step(leader, standby)
        standby.serve(BUILD)
        self.assertEqual([self.faces_in_store(site) for site in (standby, leader)], [1, 1])
        self.assertEqual(*digests(leader, standby)[1])

    @needs("postgres")
    def test_shared_log(self):
        self.postgres = Postgres(self)
        old, new = (Site(self, name).share() for name in ("old", "new"))
        old.install(FORMER).offline("--log-init")
        old.serve(FORMER)
        old.desk.does("Admin.CreateGallery", purpose="office", name="lists")
        old.desk.expect(*map(str, range(600)), gallery="lists")  # more than one range of the sweep
        self.begin(old)
        self.assertEqual(self.faces_in_log(False), 2)
        new.serve(BUILD)
        new.daemon.wait_until_idle("log_sweep")
        self.assertEqual(self.faces_in_log(), 1)
        self.compare(new, 2)
        self.assertEqual((self.faces_in_log(False), self.faces_in_log()), (1, 2))
        # Each version ends a face that the other has logged. The sweep does not forget them over a start.
        self.enrol(new, 1)
        self.assertEqual(self.faces_in_store(new), 1)
        self.enrol(old, 2)
        self.postgres.ask("ALTER FUNCTION biomatch.erase RENAME TO hidden")
        new.serve(BUILD)
        wait_for(lambda: new.daemon.metrics()['biomatch_job_failures_total{name="log_sweep"}'], "the failure to be counted")
        self.postgres.ask("ALTER FUNCTION biomatch.hidden RENAME TO erase")
        wait_for(lambda: not self.faces_in_log(), "the sweep")
        # An empty node accepts the sweep's proofs.
        new.daemon.wait_until_idle("log_sweep")
        new.stop()
        new.empty_store()
        new.serve(BUILD)
        old.serve(BUILD)
        self.in_step(old, new)
        self.assertEqual(*digests(old, new)[1])
        self.assertEqual([self.faces_in_store(site) for site in (old, new)], [0, 0])


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
