#!build/venv/bin/python3 -B
# Needs: former
# Build: release
"""The previous release refuses the stores and backups of this build, loads its dumps, and follows it during an update."""
from __future__ import annotations

import os
import unittest

import support  # noqa: F401
from casework import DESK, FAY, NOBODY, Officer, opening
from daemons import Site, follow
from dumps import records, unseal
from harness import BUILD, FACEPLUGIN, digests, needs
from lasting import Lasting, gate, level
from messages import cases, common
from persons import STANDBY
from postgres import Postgres
from releases import PREVIOUS
from served import POLICY, Served, picture, read

NEWER = "made by a newer version"


class Referrals(Served):
    policy = POLICY + STANDBY + DESK + opening("watched", "open: [refer], keep_image: true, keep: 1h, refer_for: 7d")
    pack, workers = FACEPLUGIN, 1

    def setUp(self) -> None:
        super().setUp()
        self.daemon.stop()
        self.key_pair("backup")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")

    def begin(self, site: Site) -> None:
        site.serve(PREVIOUS)
        site.desk.does("Admin.CreateGallery", purpose="office", name="people")
        site.lane.enrol("fay", picture(FAY))

    def find_attack(self, site: Site) -> None:
        case = site.lane.verify("fay", picture(NOBODY), purpose="watched").case_id
        Officer(site.office, "officer", 3).settle(case, cases.CASE_FINDING_ATTACK)
        self.assertTrue(self.refers(site))

    def refers(self, site: Site) -> bool:
        answer = site.lane.verify("fay", picture(FAY))
        if answer.decision != common.DECISION_MATCH:
            self.assertEqual(answer.reason, common.REASON_EARLIER_FINDING)
        return answer.decision != common.DECISION_MATCH

    def save(self, site: Site, option: str, name: str, *more: str) -> str:
        return site.offline(option + "=" + self.path(name), "--key=" + self.path("backup.pub"), *more)

    def test_an_attempt_continues_after_the_upgrade(self) -> None:
        site = Site(self, "site")
        self.begin(site)
        case = site.lane.verify("nobody", picture(FAY), purpose="watched").case_id
        site.serve(BUILD)
        self.assertEqual(site.lane.verify("nobody", picture(NOBODY), purpose="watched").case_id, case)
        officer = Officer(site.office, "officer", 3)
        self.assertEqual([one.reason for one in officer.ask("NextCase").claimed.captures], [common.REASON_NO_FACE, common.REASON_NO_REFERENCE])
        self.assertTrue(officer.ask("GetCase", case).image.data == FAY)

    def test_going_back(self) -> None:
        site, chain, key = Site(self, "site"), "--incremental=" + self.path("index"), "--key=" + self.path("backup.key")
        self.begin(site)
        self.save(site, "--backup", "before", chain)
        site.serve(BUILD)
        site.desk.does("Officer.EndSignIn", purpose="office", signed_out="Chan")
        self.find_attack(site)
        self.assertIn("only the changes since", self.save(site, "--backup", "link", chain))
        self.save(site, "--backup", "whole")
        self.save(site, "--dump", "dump")
        site.stop()
        with self.assertRaisesRegex(AssertionError, NEWER):
            site.serve(PREVIOUS)
        site.empty_store()
        for name in "link", "whole":
            self.assertIn(NEWER, site.biomatchd("--restore=" + self.path(name), key).stderr)
        for option, name in ("--restore=", "before"), ("--load=", "dump"):
            site.empty_store()
            site.offline(option + self.path(name), key)
            site.serve(PREVIOUS)
            self.close_replay(site.daemon)
            self.assertEqual(self.refers(site), name != "before", name)
            site.stop()

    def test_a_policy_from_before_going_back_does_not_return(self) -> None:
        site = Site(self, "site")
        site.serve(BUILD)
        site.write("policy.yaml", self.policy.replace("version: test", "version: later").replace("target_fmr: 0.001", "target_fmr: 0.01"))
        for build, version in (BUILD, "test"), (PREVIOUS, "later"), (BUILD, "later"), (BUILD, "later"):
            if build == PREVIOUS:
                site.stop()
                os.unlink(site.path("store/data.mdb"))
            site.serve(build)
            self.assertRegex(site.daemon.page("/status")[1], '"policy": ?"%s"' % version)

    def update(self, first: Site, last: Site) -> None:
        """The daemon that is updated last stores the referral meanwhile, and acts on it."""
        first.serve(BUILD)
        last.serve(PREVIOUS)
        self.find_attack(first)
        level(first, last)
        self.assertTrue(self.refers(last))
        last.serve(BUILD)
        self.assertTrue(self.refers(last))
        self.assertEqual(*digests(first, last)[1])

    def test_an_older_standby(self) -> None:
        leader = Site(self, "leader")
        self.begin(leader)
        self.update(leader, Site(self, "standby", follow(leader), PREVIOUS).copy_from(leader))

    @needs("postgres")
    def test_an_older_node(self) -> None:
        self.postgres = Postgres(self)
        first, last = (Site(self, name).share() for name in ("first", "last"))
        first.install(PREVIOUS).offline("--log-init")
        self.begin(first)
        last.serve(PREVIOUS)
        self.update(first, last)
        # A node goes back with an empty store, which it fills from the log.
        last.stop()
        last.empty_store()
        last.serve(PREVIOUS)
        self.assertTrue(self.refers(last))


class WaitingWrites(Lasting):
    pack = FACEPLUGIN

    def test_a_dump_keeps_everything(self) -> None:
        site = self.begin(Site(self, "site"))
        self.leave_all(site)
        # A record has room for only one of these pictures. The gallery and its four subjects have five records, so in any
        # order of the items, a waiting write needs a record of its own.
        large = [site.desk.enrol("large-%d" % i, picture(FAY.ljust(1700000, b"\0"))).case_id for i in range(6)]
        self.save(site, "--dump")
        dumped = records(unseal(read(self.path("saved")), read(self.path("backup.key"))))
        self.assertTrue([at for at, record in dumped if record.optional_items and not record.WhichOneof("kind")])
        self.bring_back(site.install(PREVIOUS), "--load")
        self.assertEqual([site.desk.case(case)[1] for case in large], ["fay"] * len(large))
        self.assertEqual((gate(site, "fay"), gate(site, "bea")), ("MATCH", "EARLIER_FINDING"))
        site.offline("--fsck")
        site.serve(BUILD)
        self.assertEqual([site.desk.case(case)[1] for case in large], ["fay"] * len(large))
        self.find_all(site, has_note=False)

    @needs("postgres")
    def test_an_older_node_keeps_everything(self) -> None:
        self.postgres = Postgres(self)
        first, last = (Site(self, name).share() for name in ("first", "last"))
        last.install(PREVIOUS).offline("--log-init")
        self.begin(last)
        self.leave_all(self.serve(first))
        level(first, last)
        self.assertEqual(gate(last, "bea"), "EARLIER_FINDING")
        self.find_all(self.serve(last.install(BUILD)))
        self.assertEqual(*digests(first, last)[1])


if __name__ == "__main__":
    unittest.main(verbosity=2)
