#!/usr/bin/python3 -B
# Needs: former
# Build: release
"""Followers that were away under the released 1.0.0 have diverged. They find that out after the upgrade, and the manual heals them."""
import os
import unittest

from daemons import RELEASED, Site, follow
from harness import BUILD, FACEPLUGIN, ROOT, digests, needs, wait_for
from messages import common
from persons import RECORDS_POLICY, make_keys
from postgres import Postgres
from served import Served


def differs(site):
    return site.daemon.metrics()["biomatch_records_differ"]


class FormerRecordsTest(Served):
    """Ada's two photographs play the twins Ann and Amy."""

    workers = 1
    policy = RECORDS_POLICY
    pack = FACEPLUGIN  # the release cannot run SFace

    def setUp(self):
        super().setUp()
        self.ann, self.amy, self.eve = (common.Probe(template=self.lane.extract(data)) for data in self.ada + self.strangers[:1])
        self.daemon.stop()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        make_keys(self)

    def in_step(self, *machines):
        wait_for(lambda: len({one.daemon.metrics()["biomatch_changes_total"] for one in machines}) == 1, "one place in the log")

    def fill(self, desk):
        desk.does("Admin.CreateGallery", purpose="office", name="people")
        desk.enrol("ann", self.ann, purpose="arrival")
        desk.enrol("amy", self.amy)
        desk.twins("ann", "amy")

    def ann_arrives_twice(self, desk):
        for _ in range(2):
            desk.enrol("ann", self.ann, purpose="arrival")

    def copy(self, source, to, build):
        to.stop()
        to.empty_store()
        to.install(build).copy_from(source)
        os.unlink(self.path("copy-" + to.name))

    def test_standby(self):
        leader = Site(self, "leader")
        old, new = (Site(self, name, follow(leader, None)) for name in ("old", "new"))
        leader.serve(RELEASED)
        self.fill(leader.desk)
        case = leader.desk.duplicate("applicant", self.ada[0])
        for standby in (old, new):
            self.copy(leader, standby, RELEASED)
        self.ann_arrives_twice(leader.desk)
        leader.desk.enrol("applicant", self.eve)
        leader.desk.does("Enrolment.DeleteSubject", subject_id="applicant")
        old.serve(RELEASED)
        new.serve(BUILD)
        self.in_step(leader, old, new)
        self.assertEqual([one.desk.refers("ann", self.amy) for one in (leader, old, new)], [True, False, True])
        self.assertEqual(new.desk.case(case), "CASE_UNKNOWN")
        old.serve(BUILD)
        leader.serve(BUILD)
        wait_for(lambda: differs(old) and "records_differ" in old.daemon.log(), "the finding")
        self.assertRegex(old.daemon.log(), "records_differ.*restore a backup of the leader")
        self.copy(leader, old, BUILD)
        self.ann_arrives_twice(leader.desk)
        old.serve(BUILD)
        self.in_step(leader, old, new)
        self.assertEqual([(one.desk.refers("ann", self.amy), differs(one)) for one in (leader, old, new)], [(True, 0)] * 3)
        # The way back: the release loads a dump that has items.
        leader.offline("--dump=" + self.path("dump"), "--key=" + self.path("seal.pub"))
        old.stop()
        old.empty_store()
        self.assertIn("2 subjects", old.install(RELEASED).offline("--load=" + self.path("dump"), "--key=" + self.path("seal.key")))

    @needs("postgres")
    def test_shared_log(self):
        self.postgres = Postgres(self)
        stays, away = (Site(self, name).share() for name in ("stays", "away"))
        stays.install(RELEASED).offline("--log-init")
        stays.serve(RELEASED)
        away.serve(RELEASED)
        self.fill(stays.desk)
        self.in_step(stays, away)
        away.stop()
        self.ann_arrives_twice(stays.desk)
        away.serve(RELEASED)
        # One node after the other is upgraded. The one that is not yet follows what the other writes.
        stays.serve(BUILD)
        stays.desk.expect("ann", "amy")
        self.ann_arrives_twice(stays.desk)
        self.in_step(stays, away)
        self.assertEqual([one.desk.refers("ann", self.amy) for one in (stays, away)], [True, False])
        self.assertNotEqual(*digests(stays, away.install(BUILD))[1])
        away.serve(BUILD)
        wait_for(lambda: differs(away) and "records_differ" in away.daemon.log(), "the finding")
        self.assertRegex(away.daemon.log(), "records_differ.*move its store aside")
        wait_for(lambda: differs(stays), "the other node to hear of it")
        away.stop()
        away.empty_store()
        # The log keeps the items of somebody whose encounters it has erased.
        stays.desk.enrol("eve", self.eve, encounter={"encounter_id": "e"})
        stays.desk.expect("eve")
        stays.desk.expire("eve", "e")
        away.serve(BUILD)
        wait_for(lambda: not differs(stays) and not differs(away), "both to agree")
        self.in_step(stays, away)
        self.assertEqual((away.desk.refers("ann", self.amy), away.desk.places()), (True, [3]))
        self.assertEqual(*digests(stays, away)[1])


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
