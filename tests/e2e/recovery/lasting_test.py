#!build/venv/bin/python3 -B
# Build: release
"""A waiting write, a bar, a suspicion and a comparison's note last through what can happen to a store."""
from __future__ import annotations

import json
import os
import unittest

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, MODEL, digests, run, wait_for
from lasting import Lasting, attack, compare, encounters, face, gate, level, said, settle, verify
from messages import cases
from persons import Desk
from served import Client
from turned import make_pack


class Store(Lasting):
    def setUp(self) -> None:
        super().setUp()
        self.site = self.begin(Site(self, "site"))

    def test_a_crash_a_rotation_a_hold_and_a_restore(self) -> None:
        self.leave_all(self.site)
        self.site.kill()
        self.assertEqual(run(BUILD + "/biomatch", "key", "add", self.site.path("store.key")).returncode, 0)
        self.site.start()
        done = self.site.ask("key", "rotate", "people")
        self.assertEqual(done.returncode, 0, done.stderr)
        wait_for(lambda: self.site.daemon.events("gallery_reencoded"), "the end of the rotation")
        for subject in "fay", "bea", "hana":
            self.site.desk.does("Admin.PlaceLegalHold", subject_id=subject, matter="inquiry")
        self.save(self.site, "--backup")
        self.bring_back(self.site, "--restore")
        self.find_all(self.site)

    def test_a_dump_under_this_key_and_another(self) -> None:
        self.leave_all(self.site)
        self.save(self.site, "--dump")
        self.bring_back(self.site, "--load")
        self.find_all(self.site, has_note=False)
        self.site.stop()
        os.remove(self.site.path("store.key"))
        self.cert("key", self.site.path("store.key"))
        self.bring_back(self.site, "--load")
        self.find_all(self.site, has_note=False)

    def test_a_standby_that_was_away_takes_over(self) -> None:
        standby = Site(self, "standby", follow(self.site)).copy_from(self.site)
        self.leave_all(self.site)
        level(self.site, self.serve(standby))
        self.assertEqual(*digests(self.site, standby)[1])
        self.site.kill()
        caught = attack(standby, "hana")
        self.assertEqual((said(caught), caught.case_id), ("PRESENTATION_ATTACK", ""))
        self.assertEqual((gate(standby, "hana"), compare(standby)), ("EARLIER_FINDING", "FOLLOWS_ANOTHER"))
        self.assertEqual(standby.ask("standby", "promote", "--force").returncode, 0)
        standby.daemon.wait_until_idle("suspicions")
        self.assertEqual(gate(self.serve(standby), "hana"), "EARLIER_FINDING")
        self.find_all(standby)

    def test_a_late_suspicion_brings_no_erased_id_back(self) -> None:
        standby = Site(self, "standby", follow(self.site)).copy_from(self.site)
        level(self.site, self.serve(standby))
        for subject in "hana", "bea":
            attack(standby, subject)
        self.site.desk.does("Enrolment.DeleteSubject", subject_id="hana")
        level(self.site, standby)
        self.site.kill()
        self.assertEqual(standby.ask("standby", "promote", "--force").returncode, 0)
        standby.daemon.wait_until_idle("suspicions")
        self.assertEqual([one.subject_id for one in standby.desk.does("Case.ListReferrals").referrals], ["bea"])

    def test_a_standby_follows_a_rotation(self) -> None:
        standby = Site(self, "standby", follow(self.site)).copy_from(self.site)
        self.follow_a_rotation(self.site, standby)
        standby.stop()  # It would tell the loaded store that it has gone back.
        self.save(self.site, "--dump")
        self.bring_back(self.site, "--load")
        self.find_all(self.site, has_note=False)

    def test_a_stale_standby_calls_no_case_unknown(self) -> None:
        standby = Site(self, "standby", follow(self.site)).copy_from(self.site)
        request = cases.GetCaseRequest(purpose="desk", case_id=attack(self.site, "bea").case_id)
        self.site.stop()
        self.assertIsNone(standby.start().desk.answer("/biomatch.v1.CaseService/GetCase", request, cases.GetCaseResponse))

    def test_a_replay_follows_the_merge_that_a_verdict_applied(self) -> None:
        """Only bea's merge is made, so only her face is erased with fay."""
        desk = self.site.desk
        self.save(self.site, "--backup")
        for subject, finding in ("bea", cases.CASE_FINDING_SAME), ("hana", cases.CASE_FINDING_DIFFERENT):
            self.assertEqual(desk("Enrolment.MergeSubjects", subject_id=subject, target_subject_id="fay"), "FACES_DIFFER")
            settle(self.site, desk.does("Case.NextCase", officer="o", rank=1).claimed.case_id, finding)
        desk.does("Enrolment.DeleteSubject", subject_id="fay")
        self.assertEqual(self.site.ask("audit", "export", self.path("export")).returncode, 0)
        self.bring_back(self.site, "--restore", close=False)
        done = self.site.ask_as("admin", "desk", "audit", "replay", "--json", "--public-key=" + self.site.path("audit.pem"), self.path("export"))
        self.assertEqual((done.returncode, json.loads(done.stdout).get("encounters")), (3, 2), done.stdout)  # it lists the merge and the cases
        self.assertEqual([encounters(self.site, subject) for subject in ("fay", "bea", "hana")], [0, 0, 1])


class SecondModel(Lasting):
    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace("  program:", "  staged: %s\n  program:" % self.path("next"), 1)

    def setUp(self) -> None:
        super().setUp()
        make_pack(self.path("next"))
        self.site = self.begin(Site(self, "site"))
        self.leave_all(self.site)
        self.assertEqual(self.site.ask("model", "stage").returncode, 0)
        self.wait_for_templates(4)

    def wait_for_templates(self, n: int) -> None:
        wait_for(lambda: self.site.desk.does("Admin.GetModels", purpose="office").staged.references == n, "the second model's templates")

    def cut_over(self) -> None:
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        second = Desk(self, self.site.port)
        second.client = Client(self, self.site.port, "second")
        for desk, officer in (self.site.desk, "Chan Tai Man"), (second, "Wong Siu Ming"):
            desk.does("Admin.CutOverModel", purpose="office", officer=officer, model="turned/2.0", coverage=100)
        wait_for(lambda: verify(self.site, "fay").basis.model == "turned/2.0", "the second model to decide")

    def test_it_is_staged(self) -> None:
        self.find_all(self.site)
        self.wait_for_templates(7)

    def test_it_decides(self) -> None:
        self.cut_over()
        self.find_all(self.site)
        self.wait_for_templates(7)

    def test_the_first_model_ends(self) -> None:
        self.cut_over()
        seen_by_both = self.site.desk.enrol("hana", face("lena")).case_id
        self.assertEqual(self.site.ask("model", "drop", MODEL).returncode, 0)
        self.assertEqual(settle(self.site, seen_by_both).write.state, cases.WRITE_STATE_APPLIED)
        self.assertEqual(gate(self.site, "hana", "lena"), "MATCH")
        self.find_all(self.site, has_note=False)


if __name__ == "__main__":
    unittest.main(verbosity=2)
