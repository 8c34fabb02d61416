#!build/venv/bin/python3 -B
"""The timer that archives the audit log of one daemon or a pair, and the limits of its certificate."""
import os
import time
import unittest

import grpc

import support  # noqa: F401
from daemons import follow
from harness import wait_for
from messages import audit
from nights import POLICY, Nights
from served import read


class NightsTest(Nights):
    def denied(self, why, *call, **fields):
        with self.assertRaisesRegex(grpc.RpcError, "PERMISSION_DENIED(?s:.*)" + why):
            self.call(*call, **fields)

    def keeps_all(self, site, why):
        before = self.oldest(site)
        self.assertIn(why, self.night(site)[0]["kept"])
        self.assertEqual(self.oldest(site), before)

    def state(self, site, line, status=0):
        site.write("policy.yaml", POLICY.replace("keep_audit: 10 days", line))
        return self.ends(status, site.ask("reload"))

    def test_only_old_entries_leave(self):
        one = self.site("one")
        self.on_day(0, one)
        self.call(one.office, "CreateGallery", name="people")
        old = self.sign(one)
        self.keeps_all(one, "younger")
        self.on_day(20, one, confirmed=False)
        self.keeps_all(one, "younger")
        self.denied("keep_audit", one.timer, "ExportAudit", "archive")
        self.on_day(20, one)
        young = self.sign(one)
        self.assertEqual(self.overdue_days(one, "timer"), 10)
        wait_for(lambda: "BiomatchAuditNotArchived" in one.daemon.page("/status")[1], "the alert")

        entries = [*map(audit.AuditEntry.FromString, self.call(one.timer, "ExportAudit", "archive").entries)]
        self.assertLessEqual(old["sequence"], len(entries))
        self.assertLessEqual(max(entry.time.seconds for entry in entries), time.time() + 86400)
        self.denied("keep_audit", one.timer, "ExportAudit", "archive", first=len(entries) + 1)
        self.denied("keep_audit", one.timer, "PruneAudit", "archive", checkpoint=young)
        for rpc in "QueryAudit", "FollowAudit", "SuspendPruning", "ResumePruning", "Reload", "ListGalleries":
            self.denied("lacks the operation", one.timer, rpc, "archive")
        self.assertIn("any age", self.ends(2, one.ask("audit", "archive", one.path("archive"), "--nightly", "--public-key=" + one.path("audit.pem"))))
        for line in "", "keep_audit: for ever":
            self.state(one, line)
            self.keeps_all(one, "no age")
            self.denied("keep_audit", one.timer, "ExportAudit", "archive")
            self.denied("for_ever", one.timer, "PruneAudit", "archive", checkpoint=old)
        self.assertIn("keep_audit needs", self.state(one, "keep_audit: 10", 4))
        self.state(one, "keep_audit: 10d")

        os.rmdir(one.path("archive"))
        self.night(one, 6)
        os.mkdir(one.path("archive"))
        self.write("archive.pub", read(self.path("audit.pem")).decode())
        self.night(one, 1)
        self.assertEqual(self.oldest(one), 1)
        self.write("archive.pub", (read(self.path("audit.pem")) + read(one.path("audit.pem"))).decode())
        last = [entry for entry in entries if entry.operation == "checkpoint"][-1]
        self.assertEqual((self.night(one)[0]["last"], self.oldest(one), self.overdue_days(one, "timer")), (last.sequence, last.sequence, 0))
        self.prove(one, old)
        self.keeps_all(one, "younger")
        for command in ("subject", "history", "people", "ada"), ("audit", "query"), ("audit", "export", one.path("export")):
            self.assertIn(time.strftime("complete only from %FT%TZ", time.gmtime(last.time.seconds)), self.ends(0, one.ask(*command)))

    def test_a_checkpoint_of_a_wrong_clock_releases_no_younger_entry(self):
        one = self.site("one")
        self.on_day(0, one)
        self.on_day(20, one)
        young = self.sign(one)
        self.on_day(1, one)
        misdated = self.sign(one)
        self.on_day(21, one)
        self.denied("keep_audit", one.timer, "PruneAudit", "archive", checkpoint=misdated)
        self.night(one)
        self.assertLess(self.oldest(one), young["sequence"])

    def test_a_backup_keeps_its_entries_and_a_replay_repeats_a_suspension(self):
        one = self.site("one")
        self.on_day(0, one)
        before = self.sign(one)
        self.back_up(one)
        after = self.sign(one)
        self.on_day(50, one)
        self.assertIn("backup", self.night(one)[0]["kept"])
        self.assertEqual((self.oldest(one), self.overdue_days(one, "timer"), self.overdue_days(one, "backups")), (before["sequence"], 0, 20))
        self.denied("backups", one.timer, "PruneAudit", "archive", checkpoint=after)
        self.ends(0, one.ask("audit", "suspend"))
        self.ends(0, one.ask("audit", "export", one.path("export")))

        one.stop()
        one.empty_store()
        (file,) = (name for name in os.listdir(one.path("backups")) if name.endswith(".backup"))
        one.offline("--restore=" + one.path("backups/" + file), "--key=" + self.path("backup.key"))
        self.on_day(50, one)
        self.ends(0, one.ask("audit", "replay", one.path("export"), "--public-key=" + one.path("audit.pem")))
        self.keeps_all(one, "suspended")
        self.ends(0, one.ask("audit", "resume"))
        self.night(one)
        self.assertGreaterEqual(self.oldest(one), before["sequence"])

    def test_a_pair_and_its_suspension(self):
        leader = self.site("leader")
        self.on_day(0, leader)
        standby = self.site("standby", follow(leader)).copy_from(leader)
        self.on_day(0, standby)
        heads = {site: self.sign(site) for site in (leader, standby)}
        self.ends(0, leader.ask("audit", "suspend"))
        self.on_day(20, leader, standby)
        for site, head in heads.items():
            self.await_suspension(site, 1)
            self.keeps_all(site, "suspended")
            self.denied("suspension", site.timer, "PruneAudit", "archive", checkpoint=head)
            self.denied("has suspended", site.office, "PruneAudit", "admin", checkpoint=head)
        self.denied("lacks the operation", leader.office, "ResumePruning", "admin")
        self.ends(0, leader.ask("audit", "resume"))
        for site, head in heads.items():
            wait_for(lambda: self.night(site)[0]["pruned"], "the end of the suspension")
            self.assertGreaterEqual(self.oldest(site), head["sequence"])
            self.prove(site, head)
        leader.stop()
        wait_for(lambda: "cut off" in self.night(standby)[0]["kept"], "the standby to miss its leader")


if __name__ == "__main__":
    unittest.main(verbosity=2)
