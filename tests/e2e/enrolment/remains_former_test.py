#!build/venv/bin/python3 -B
"""1.4.0 leaves the face between Compare and Enrol in its logs. This build erases it."""
import os
import unittest

import support  # noqa: F401
from daemons import follow
from harness import BUILD, ROOT, digests, needs, wait_for
from lasting import capture, level
from persons import RECORDS_POLICY
from postgres import Postgres
from released_sites import Left, LeftSite
from remains import Remains
from served import PEOPLE, picture, read

KIOSK = ("  - {name: kiosk-%d, legal_basis: test, classes: [admin], operations: [compare, enrol], galleries: [people], target_fmr: 0.001,\n"
         "     priority: kiosk, pictures: unattended, pad: off}\n")


class FormerRemainsTest(Left):
    """Under 1.4.0, kiosk 0 has compared a face and enrolled it. Kiosk 1 has compared one, which still waits."""

    policy = RECORDS_POLICY + "".join(KIOSK % n for n in range(3))

    def compare(self, site, kiosk):
        site.desk.does("Matching.Compare", purpose="kiosk-%d" % kiosk, probe=capture("ada"), reference=picture(read(PEOPLE + "/ada/02.jpg")))

    def enrol(self, site, kiosk):
        self.assertTrue(site.desk.enrol("visitor-%d" % kiosk, capture("ada"), purpose="kiosk-%d" % kiosk).encounter_id)

    def faces_in_store(self, site):
        if site.daemon:
            site.daemon.wait_until_idle("unowned_changes")
        site.stop()
        return Remains(self.path("store.key")).of_store(site.path("store")).kiosk_faces()

    def faces_in_log(self, has_dated_key=True):
        return Remains(self.path("store.key")).of_log(self.postgres.ask, has_dated_key and self.path("dated.key")).kiosk_faces()

    def test_standby(self):
        """The standby was restored from the leader's backup."""
        self.unpack("1.4.0+3132311", "kiosk_standby")
        leader = LeftSite(self, "leader")
        standby = LeftSite(self, "standby", follow(leader))
        self.assertEqual([self.faces_in_store(site) for site in (standby, leader)], [2, 2])
        leader.serve(BUILD)
        leader.daemon.wait_until_idle("unowned_changes")
        self.enrol(leader, 1)
        for _ in range(2):
            self.compare(leader, 2)
        standby.serve(BUILD)
        level(leader, standby)
        self.assertEqual([self.faces_in_store(site) for site in (standby, leader)], [1, 1])
        self.assertEqual(*digests(leader, standby)[1])

    @needs("postgres")
    def test_shared_log(self):
        """Before the faces, the log has a list of 600 travellers, which is more than one range of the sweep."""
        self.unpack("1.4.0+3132311", "kiosk_log")
        self.postgres = Postgres(self)
        self.load_log()
        old, new = (LeftSite(self, name).share() for name in ("old", "new"))
        self.assertEqual(self.faces_in_log(False), 2)
        self.postgres.ask("ALTER FUNCTION biomatch.erase RENAME TO hidden")
        new.serve(BUILD)
        wait_for(lambda: new.daemon.metrics()['biomatch_job_failures_total{name="log_sweep"}'], "the failure to be counted")
        self.postgres.ask("ALTER FUNCTION biomatch.hidden RENAME TO erase")
        new.daemon.wait_until_idle("log_sweep")
        self.assertEqual(self.faces_in_log(), 1)
        self.compare(new, 2)
        self.assertEqual((self.faces_in_log(False), self.faces_in_log()), (1, 2))
        # Each node ends a face that the other has logged. The sweep does not forget the face of 1.4.0 over a start.
        new.serve(BUILD)
        self.enrol(new, 1)
        self.assertEqual(self.faces_in_store(new), 1)
        old.serve(BUILD)
        self.enrol(old, 2)
        new.serve(BUILD)
        wait_for(lambda: not self.faces_in_log(), "the sweep")
        # An empty node accepts the sweep's proofs.
        new.daemon.wait_until_idle("log_sweep")
        new.stop()
        new.empty_store()
        new.serve(BUILD)
        level(old, new)
        self.assertEqual(*digests(old, new)[1])
        self.assertEqual([self.faces_in_store(site) for site in (old, new)], [0, 0])


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
