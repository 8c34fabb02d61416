#!build/venv/bin/python3 -B
# Build: release
"""Followers that were away under the released 1.0.0 have diverged. They find that out after the upgrade, and the manual heals them."""
import os
import unittest

import support  # noqa: F401
from daemons import follow
from harness import BUILD, ROOT, digests, needs, wait_for
from lasting import face, level
from messages import common
from persons import RECORDS_POLICY
from postgres import Postgres
from released_sites import Left, LeftSite
from served import PEOPLE, read


def differs(site):
    return site.daemon.metrics()["biomatch_records_differ"]


class FormerRecordsTest(Left):
    """Ada's two photographs play the twins Ann and Amy.

    Under 1.0.0 they were marked as look-alikes. While the followers were away, Ann arrived twice, and each arrival replaced
    her encounter. A follower that caught up under 1.0.0 has lost the mark."""

    policy = RECORDS_POLICY

    def serve_first(self, site):
        site.serve(BUILD)
        self.ann, self.amy = (common.Probe(template=site.lane.extract(read(PEOPLE + "/ada/" + name))) for name in ("01.jpg", "02.jpg"))

    def ann_arrives_twice(self, desk):
        for _ in range(2):
            desk.enrol("ann", self.ann, purpose="arrival")

    def test_standby(self):
        """Both standbys also missed the erasure of an applicant who had a case. `old` has caught up, and `new` is still behind."""
        case = self.unpack("1.0.0+0a13809", "diverged_standby")["case"]
        leader = LeftSite(self, "leader")
        old, new = (LeftSite(self, name, follow(leader, None)) for name in ("old", "new"))
        self.serve_first(leader)
        old.serve(BUILD)
        new.serve(BUILD)
        level(leader, old, new)
        self.assertEqual([one.desk.refers("ann", self.amy) for one in (leader, old, new)], [True, False, True])
        self.assertEqual(new.desk.case(case), "CASE_UNKNOWN")
        wait_for(lambda: differs(old) and "records_differ" in old.daemon.log(), "the finding")
        self.assertRegex(old.daemon.log(), "records_differ.*restore a backup of the leader")
        old.stop()
        old.empty_store()
        old.copy_from(leader)
        self.ann_arrives_twice(leader.desk)
        old.serve(BUILD)
        level(leader, old, new)
        self.assertEqual([(one.desk.refers("ann", self.amy), differs(one)) for one in (leader, old, new)], [(True, 0)] * 3)

    @needs("postgres")
    def test_shared_log(self):
        """The node `away` has caught up."""
        self.unpack("1.0.0+0a13809", "diverged_node")
        self.postgres = Postgres(self)
        self.load_log()
        stays, away = (LeftSite(self, name).share() for name in ("stays", "away"))
        self.serve_first(stays)
        away.serve(BUILD)
        stays.desk.expect("ann", "amy")
        self.ann_arrives_twice(stays.desk)
        level(stays, away)
        self.assertEqual([one.desk.refers("ann", self.amy) for one in (stays, away)], [True, False])
        self.assertNotEqual(*digests(stays, away)[1])
        wait_for(lambda: differs(away) and "records_differ" in away.daemon.log(), "the finding")
        self.assertRegex(away.daemon.log(), "records_differ.*move its store aside")
        wait_for(lambda: differs(stays), "the other node to hear of it")
        away.stop()
        away.empty_store()
        # The log keeps the items of somebody whose encounters it has erased.
        stays.desk.enrol("eve", face("bea"), encounter={"encounter_id": "e"})
        stays.desk.expect("eve")
        stays.desk.expire("eve", "e")
        away.serve(BUILD)
        wait_for(lambda: not differs(stays) and not differs(away), "both to agree")
        level(stays, away)
        self.assertEqual((away.desk.refers("ann", self.amy), away.desk.places()), (True, [3]))
        self.assertEqual(*digests(stays, away)[1])


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
