#!/usr/bin/python3 -B
# Needs: former
# Build: release
"""The releases with store version 13 refuse the stores and backups of this build, but they follow it during an update."""
from __future__ import annotations

import os
import unittest

from casework import DESK, FAY, NOBODY, Officer, opening
from daemons import Site, follow
from dumps import records, unseal
from harness import BUILD, FACEPLUGIN, ROOT, digests, needs, wait_for
from lasting import GALLERIES, LASTING, Lasting, encounters, gate, level, settle
from messages import cases, common
from persons import STANDBY
from postgres import Postgres
from served import POLICY, Served, picture, read

REFERS = ", refer_for: 7d"
NEWER = "the store was made by a newer version"


class WithReferrals(Served):
    former = ROOT + "/build/former/90de61d/build/release"
    knows_referrals = True
    policy = POLICY + STANDBY + DESK + opening("watched", "open: [refer], keep: 1h" + REFERS)
    pack, workers = FACEPLUGIN, 1

    def setUp(self) -> None:
        super().setUp()
        self.daemon.stop()
        self.key_pair("backup")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")

    def install(self, site: Site, build: str) -> Site:
        site.stop()
        site.write("policy.yaml", self.policy if build == BUILD or self.knows_referrals else self.policy.replace(REFERS, ""))
        return site.install(build)

    def serve(self, site: Site, build: str) -> None:
        self.install(site, build).serve(build)

    def begin(self, site: Site) -> None:
        self.serve(site, self.former)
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

    def is_refused(self, why: str, site: Site, *words: str) -> None:
        done = site.biomatchd(*words)
        self.assertNotEqual(done.returncode, 0, words)
        self.assertIn(why, done.stdout + done.stderr)

    def test_an_attempt_continues_after_the_upgrade(self) -> None:
        site = Site(self, "site")
        self.policy = self.policy.replace("keep: 1h", "keep_image: true, keep: 1h")
        self.begin(site)
        case = site.lane.verify("nobody", picture(FAY), purpose="watched").case_id
        self.serve(site, BUILD)
        self.assertEqual(site.lane.verify("nobody", picture(NOBODY), purpose="watched").case_id, case)
        officer = Officer(site.office, "officer", 3)
        self.assertEqual([one.reason for one in officer.ask("NextCase").claimed.captures], [common.REASON_NO_FACE, common.REASON_NO_REFERENCE])
        self.assertTrue(officer.ask("GetCase", case).image.data == FAY)

    def test_going_back(self) -> None:
        site, chain, key = Site(self, "site"), "--incremental=" + self.path("index"), "--key=" + self.path("backup.key")
        self.begin(site)
        self.save(site, "--backup", "before", chain)
        self.serve(site, BUILD)
        site.desk.does("Officer.EndSignIn", purpose="office", signed_out="Chan")  # a release skips this item of the dump
        self.save(site, "--dump", "plain")
        self.find_attack(site)
        self.assertIn("only the changes since", self.save(site, "--backup", "link", chain))
        self.save(site, "--backup", "whole")
        self.save(site, "--dump", "dump")
        self.install(site, self.former)
        self.is_refused(NEWER, site, "--fsck")
        self.is_refused(NEWER, site)
        site.empty_store()
        for name in "whole", "link":
            self.is_refused(NEWER, site, "--restore=" + self.path(name), key)
            self.assertFalse(os.path.exists(site.path("store/data.mdb")))
        ways = [("--restore=", "before"), ("--load=", "plain")]
        if self.knows_referrals:
            ways.append(("--load=", "dump"))
        else:
            self.is_refused("dump is", site, "--load=" + self.path("dump"), key)
        for option, name in ways:
            site.empty_store()
            site.offline(option + self.path(name), key)
            self.serve(site, self.former)
            self.assertEqual(self.refers(site), name == "dump")
            site.stop()

    def update(self, first: Site, last: Site) -> None:
        """The daemon that is updated last stores the referral meanwhile, even if it cannot act on it."""
        self.serve(first, BUILD)
        self.serve(last, self.former)
        self.find_attack(first)
        wait_for(lambda: len({one.daemon.metrics()["biomatch_changes_total"] for one in (first, last)}) == 1, "one place in the log")
        self.assertEqual(self.refers(last), self.knows_referrals)
        self.serve(last, BUILD)
        self.assertTrue(self.refers(last))
        self.assertEqual(*digests(first, last)[1])

    def test_an_older_standby(self) -> None:
        leader = Site(self, "leader")
        self.begin(leader)
        self.update(leader, self.install(Site(self, "standby", follow(leader)), self.former).copy_from(leader))

    @needs("postgres")
    def test_an_older_node(self) -> None:
        self.postgres = Postgres(self)
        first, last = (Site(self, name).share() for name in ("first", "last"))
        self.install(first, self.former).offline("--log-init")
        self.begin(first)
        self.serve(last, self.former)
        self.update(first, last)
        # A node goes back with an empty store, which it fills from the log.
        last.stop()
        last.empty_store()
        self.serve(last, self.former)
        self.assertEqual(self.refers(last), self.knows_referrals)


class BeforeReferrals(WithReferrals):
    former = ROOT + "/build/former/f59ed65/build/release"
    knows_referrals = False


class BeforeWaitingWrites(Lasting):
    pack = FACEPLUGIN

    def install_former(self, site: Site) -> Site:
        site.stop()
        site.write("policy.yaml", LASTING.replace(GALLERIES, "").replace(", enrols: matched", ""))
        return site.install(WithReferrals.former)

    def install_this(self, site: Site) -> Site:
        site.stop()
        site.write("policy.yaml", LASTING)
        return site.install(BUILD)

    def test_a_dump_keeps_cases_and_suspicions(self) -> None:
        site = self.begin(Site(self, "site"))
        self.leave_all(site)
        # A record has room for only one of these pictures. The gallery and its four subjects have five records, so in any
        # order of the items, a waiting write needs a record of its own.
        large = [site.desk.enrol("large-%d" % i, picture(FAY.ljust(1700000, b"\0"))).case_id for i in range(6)]
        self.save(site, "--dump")
        dumped = records(unseal(read(self.path("saved")), read(self.path("backup.key"))))
        self.assertTrue([at for at, record in dumped if record.optional_items and not record.WhichOneof("kind")])
        self.bring_back(self.install_former(site), "--load")
        self.assertEqual([site.desk.case(case)[1] for case in large], ["fay"] * len(large))
        self.assertEqual((gate(site, "fay"), gate(site, "bea")), ("MATCH", "EARLIER_FINDING"))
        site.offline("--fsck")
        # The waiting write is lost, and a verdict after the next update says so.
        self.serve(self.install_this(site))
        self.assertEqual((settle(site, self.further).write.state, encounters(site, "fay")), (cases.WRITE_STATE_DROPPED, 1))
        self.bring_back(site, "--load")
        self.find_all(site, has_note=False)

    @needs("postgres")
    def test_an_older_node_keeps_everything(self) -> None:
        self.postgres = Postgres(self)
        first, last = (Site(self, name).share() for name in ("first", "last"))
        self.install_former(last).offline("--log-init")
        self.begin(last)
        self.leave_all(self.serve(first))
        level(first, last)
        self.assertEqual(gate(last, "bea"), "EARLIER_FINDING")
        self.find_all(self.serve(self.install_this(last)))
        self.assertEqual(*digests(first, last)[1])


if __name__ == "__main__":
    unittest.main(verbosity=2)
