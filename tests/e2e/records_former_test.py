#!/usr/bin/python3 -B
# Needs: former
"""Followers that were away under the released 1.0.0 have diverged. They find that out after the upgrade, and the manual heals them."""
import os
import re
import shutil
import unittest

from harness import BUILD, FACEPLUGIN, ROOT, Daemon, needs, own_port, run, wait_for
from messages import common
from persons import RECORDS_POLICY, Desk, make_keys
from postgres import Postgres
from served import Served

RELEASED = ROOT + "/build/former/0a13809/build/release"
FOLLOW = "follow:\n  leader: localhost:%d\n  certificate: pki/standby.pem\n  private_key: pki/standby.key\n  ca: pki/ca.pem\n  purpose: standby\n"
SHARED = "store:\n  log: postgresql\n  postgresql:\n    conninfo: %s\n    node: %s\n    patience: 1m\n    max_age: 1h\n    dated_key: ../dated.key\n"


class Machine:
    """A directory with a store, and the daemon of one build or another."""

    def __init__(self, case, name, more="", store="store:\n"):
        self.case, self.dir, self.port, self.daemon = case, case.path(name), own_port(case), None
        self.text = case.configuration(more).replace("store:\n", store, 1).replace("127.0.0.1:0", "127.0.0.1:%d" % self.port, 1)
        os.makedirs(self.path("store"), 0o700)
        for file in ("store.key", "policy.yaml"):
            shutil.copy(case.path(file), self.path(file))
        case.cert("audit", self.path("audit"))
        os.symlink(case.path("pki"), self.path("pki"))

    def path(self, name):
        return os.path.join(self.dir, name)

    def install(self, build):
        with open(self.path("biomatchd.yaml"), "w", encoding="utf-8") as file:
            file.write(self.text.replace(BUILD, build).replace(FACEPLUGIN, FACEPLUGIN.replace(ROOT + "/build", os.path.dirname(build))))

    def offline(self, build, *words):
        self.install(build)
        done = run(build + "/biomatchd", "--config", self.path("biomatchd.yaml"), *words)
        self.case.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def start(self, build):
        self.stop()
        self.install(build)
        self.daemon = daemon = Daemon(self, build=build)
        self.case.addCleanup(lambda: daemon.process.poll() is None and (daemon.process.kill(), daemon.process.wait()))
        wait_for(lambda: daemon.page("/readyz")[0] == 200, "readiness")
        self.desk = Desk(self.case, self.port)

    def stop(self):
        if self.daemon:
            self.case.assertEqual(self.daemon.stop(), 0)
        self.daemon = None

    def empty(self):
        self.stop()
        shutil.rmtree(self.path("store"))
        os.mkdir(self.path("store"), 0o700)

    def digest(self):
        return re.search(r"^change \d+: (\w+)$", self.offline(BUILD, "--fsck"), re.M)[1]

    def differs(self):
        return self.daemon.metrics()["biomatch_records_differ"]


class FormerRecordsTest(Served):
    """Ada's two photographs play the twins Ann and Amy."""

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
        to.empty()
        source.offline(build, "--backup=" + to.path("copy"), "--key=" + self.path("seal.pub"))
        to.offline(build, "--restore=" + to.path("copy"), "--key=" + self.path("seal.key"))
        os.unlink(to.path("copy"))

    def test_standby(self):
        leader = Machine(self, "leader")
        old, new = (Machine(self, name, FOLLOW % leader.port) for name in ("old", "new"))
        leader.start(RELEASED)
        self.fill(leader.desk)
        case = leader.desk.duplicate("applicant", self.ada[0])
        for standby in (old, new):
            self.copy(leader, standby, RELEASED)
        self.ann_arrives_twice(leader.desk)
        leader.desk.enrol("applicant", self.eve)
        leader.desk.does("Enrolment.DeleteSubject", subject_id="applicant")
        old.start(RELEASED)
        new.start(BUILD)
        self.in_step(leader, old, new)
        self.assertEqual([one.desk.refers("ann", self.amy) for one in (leader, old, new)], [True, False, True])
        self.assertEqual(new.desk.case(case), "CASE_UNKNOWN")
        old.start(BUILD)
        leader.start(BUILD)
        wait_for(old.differs, "the finding")
        self.assertRegex(old.daemon.log(), "records_differ.*restore a backup of the leader")
        self.copy(leader, old, BUILD)
        self.ann_arrives_twice(leader.desk)
        old.start(BUILD)
        self.in_step(leader, old, new)
        self.assertEqual([(one.desk.refers("ann", self.amy), one.differs()) for one in (leader, old, new)], [(True, 0)] * 3)
        # The way back: the release loads a dump that has items.
        leader.offline(BUILD, "--dump=" + self.path("dump"), "--key=" + self.path("seal.pub"))
        old.empty()
        self.assertIn("2 subjects", old.offline(RELEASED, "--load=" + self.path("dump"), "--key=" + self.path("seal.key")))

    @needs("postgres")
    def test_shared_log(self):
        postgres = Postgres(self)
        with open(self.path("dated.key"), "wb", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            file.write(os.urandom(32))
        stays, away = (Machine(self, name, store=SHARED % (postgres.conninfo(), name)) for name in ("stays", "away"))
        stays.offline(RELEASED, "--log-init")
        stays.start(RELEASED)
        away.start(RELEASED)
        self.fill(stays.desk)
        self.in_step(stays, away)
        away.stop()
        self.ann_arrives_twice(stays.desk)
        away.start(RELEASED)
        # One node after the other is upgraded. The one that is not yet follows what the other writes.
        stays.start(BUILD)
        stays.desk.expect("ann", "amy")
        self.ann_arrives_twice(stays.desk)
        self.in_step(stays, away)
        self.assertEqual([one.desk.refers("ann", self.amy) for one in (stays, away)], [True, False])
        self.assertNotEqual(stays.digest(), away.digest())
        away.start(BUILD)
        wait_for(away.differs, "the finding")
        self.assertRegex(away.daemon.log(), "records_differ.*move its store aside")
        wait_for(stays.differs, "the other node to hear of it")
        away.empty()
        # The log keeps the items of somebody whose encounters it has erased.
        stays.desk.enrol("eve", self.eve, encounter={"encounter_id": "e"})
        stays.desk.expect("eve")
        stays.desk.expire("eve", "e")
        away.start(BUILD)
        wait_for(lambda: not stays.differs() and not away.differs(), "both to agree")
        self.in_step(stays, away)
        self.assertEqual((away.desk.refers("ann", self.amy), away.desk.places()), (True, [3]))
        self.assertEqual(stays.digest(), away.digest())


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
