#!build/venv/bin/python3 -B
# Build: release
"""Old entries of the audit log in files of their own, and the index of a released store."""
import glob
import json
import os
import re
import shutil
import signal
import unittest

import support  # noqa: F401
from audit_place import AuditPlace, text_of
from harness import BUILD, moved_clock, run
from lmdb_file import LmdbFile
from messages import admin, audit
from released_sites import Left
from served import ADMIN, PEOPLE, picture, read


def numbers(listing):
    return [int(line.split()[0]) for line in listing.splitlines()]


class ArchiveTest(AuditPlace):
    def fill(self, rounds=3):
        receipts = []
        for _ in range(rounds):
            self.ask_about("ada", *("s%d" % n for n in range(10)), "ada")
            receipts.append(self.sign())
        return receipts

    def files(self):
        return sorted(glob.glob(self.path("archive/*")))

    def oldest(self):
        return self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office", page_size=1),
                                admin.ExportAuditResponse).oldest_entry

    def test_receipts_and_entries_are_found_without_the_service(self):
        self.good(self.online("gallery", "create", "people"))
        receipts = self.fill()
        entries = numbers(self.good(self.online("audit", "query", "people", "ada", "--operation=GetSubject")))
        told = json.loads(self.good(self.archive("--entries=10", "--json")))
        self.assertEqual((told["files"], told["first"], told["pruned"], self.oldest()), (4, 1, told["last"] - 1, told["last"]))
        receipts += self.fill(1)
        entries += numbers(self.good(self.online("audit", "query", "people", "ada", "--operation=GetSubject")))
        last = json.loads(self.good(self.archive("--json")))["last"]
        query = self.online("audit", "query", "people", "ada", "--operation=GetSubject")
        self.fails(query, 1, "entries up to %d were archived or pruned" % (last - 1))
        (pseudonym,) = re.findall(r"audit find ARCHIVE ([0-9a-f]{64})$", query.stderr, re.M)
        self.end()
        self.good(run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--fsck"))

        folder = self.path("archive")
        self.assertEqual(json.loads(self.good(self.offline("verify", folder, "--json")))["entries"], last)
        self.assertEqual(numbers(self.good(run(BUILD + "/biomatch", "audit", "show", folder))), list(range(1, last + 1)))
        for receipt in receipts:
            self.good(self.offline("prove", folder, text_of(receipt)))
        receipts[0].sequence += 1
        self.fails(self.offline("prove", folder, text_of(receipts[0])), 1, "no entry of it has this receipt")
        found = self.good(self.offline("find", folder, pseudonym))
        self.assertEqual((len(entries), numbers("\n".join(line for line in found.splitlines() if "GetSubject" in line))), (8, entries))
        self.assertEqual(self.good(self.offline("find", folder, "people", "ada", "--store-key=" + self.path("store.key"))), found)
        self.fails(self.offline("find", folder, "0" * 64), 1, "searched the entries 1 to %d; no entry matches" % last)
        self.fails(self.offline("find", folder, "people", "ada"), 2, "needs --store-key")
        parsed = audit.AuditArchive.FromString(read(self.files()[0]))
        self.assertEqual((parsed.format, audit.AuditEntry.FromString(parsed.entries[-1]).operation), ("biomatch-audit-archive-1", "checkpoint"))
        os.remove(self.files()[1])
        for command in (("verify", folder), ("find", folder, pseudonym)):
            self.fails(self.offline(*command), 1, r"the file with the entries \d+ to \d+ is missing")

    def test_nothing_is_pruned_without_a_good_file(self):
        self.fill()
        self.cert("audit", self.path("other"))
        self.fails(self.online("audit", "archive", self.path("archive"), "--public-key=" + self.path("other.pem")), 1, "no trusted key")
        self.assertEqual(self.files(), [])
        self.good(self.archive("--entries=10", "--no-prune"))
        first, second = self.files()[:2]
        whole = read(second)
        for damaged, text in ((whole[:200] + bytes([whole[200] ^ 1]) + whole[201:], "AUDIT_BROKEN"), (whole[:-9], "cut short")):
            with open(second, "wb") as file:
                file.write(damaged)
            self.fails(self.archive(), 1, re.escape(second) + ".*" + text)
        with open(second, "wb") as file:
            file.write(whole)
        os.rename(first, self.path("away"))
        self.fails(self.archive(), 1, "lacks the entries 1 to .*not pruned yet")
        self.assertEqual(self.oldest(), 1)
        os.rename(self.path("away"), first)
        self.good(self.archive())
        # Pruned files may leave, and a later file still continues them.
        os.rename(self.path("archive"), self.path("tape"))
        self.good(self.archive())
        shutil.copy(self.files()[0], self.path("tape"))
        self.good(self.offline("verify", self.path("tape"), "--first=1"))

    def test_a_folder_belongs_to_one_log(self):
        self.fill(1)
        self.good(self.archive())
        self.good(self.archive(folder="elsewhere"))
        self.fails(self.archive(), 1, "was pruned without this archive; use a new folder")
        self.end()
        os.remove(self.path("store/data.mdb"))
        self.begin()
        for _ in range(2):
            self.fails(self.archive(), 1, "does not continue .*AUDIT_REPLACED")
            self.fill(2)
        self.assertEqual(self.oldest(), 1)

    def test_an_auditor_archives_and_an_administrator_prunes(self):
        self.fill(1)
        self.fails(self.archive(who="auditor", purpose="audit"), 4, "the archive is complete, but the log is not pruned")
        os.mkdir(self.path("biomatch"))
        self.write("biomatch/profiles.yaml", "chan: {cert: ../pki/admin.pem, key: ../pki/admin.key, purpose: office}\n")
        self.good(self.archive("--prune-profile=chan", who="auditor", purpose="audit", env={**os.environ, "XDG_CONFIG_HOME": self.dir}))
        self.assertIn("biomatch://example/test/admin/1", self.good(self.online("audit", "query", "--operation=PruneAudit")))

    def test_only_old_entries_move_and_an_export_says_so(self):
        self.assertIn("nothing", self.good(self.archive("--before=-1d")))
        self.good(self.online("gallery", "create", "people"))
        self.lane.enrol("ada", picture(read(PEOPLE + "/ada/01.jpg")))
        checkpoint = self.sign().sequence - 1
        self.end()
        self.begin(environment=moved_clock("+2d"))
        self.fill(1)
        self.assertEqual(json.loads(self.good(self.archive("--before=+1d", "--json")))["last"], checkpoint)
        self.key_pair("ada")
        self.good(self.online("subject", "approve-export", "people", "ada", self.path("ada.pub"), who="second"))
        told = self.good(self.online("subject", "export", "people", "ada", self.path("ada.pub"), self.path("ada.bin")))
        self.assertIn("entries up to %d were archived or pruned" % (checkpoint - 1), told)
        self.assertRegex(told, r"complete +from 2\S+Z on")
        held = json.loads(self.good(run(BUILD + "/biomatch", "subject", "read-export", self.path("ada.bin"), self.path("ada.key"))))
        self.assertEqual((held["entries_moved"], len(held["audit_entries"])), (checkpoint - 1, 3))
        self.assertIn("Enrol", self.good(self.offline("find", self.path("archive"), held["pseudonym"])))

    def test_a_store_is_good_between_two_calls_of_a_pruning(self):
        self.fill(1)
        head = json.loads(self.good(self.archive("--no-prune", "--json")))["last"]
        digest = json.loads(self.good(self.offline("verify", self.path("archive"), "--json")))["head"].split(":")[1]
        request = admin.PruneAuditRequest(purpose="office", request_id="p", page_size=5, checkpoint={"sequence": head, "hash": bytes.fromhex(digest)})
        self.assertEqual(self.office.call(ADMIN + "PruneAudit", request, admin.PruneAuditResponse).left, head - 6)
        self.good(run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--fsck"))
        self.good(self.archive())
        self.assertGreater(self.oldest(), head)


class ReleasedTest(Left, AuditPlace):
    def test_a_released_store_gets_its_index(self):
        """1.0.0 has logged 2,100 calls of GetSubject. It has listed the seven about ada, and exported its log."""
        self.end()
        self.empty_store()
        entries = self.unpack("1.0.0+0a13809", "unindexed")["entries"]
        self.assertNotIn("audit_index", LmdbFile(self.path("store/data.mdb")).roots)
        self.begin(environment=self.environment)
        self.end(signal.SIGKILL)
        self.begin(environment=self.environment)
        self.daemon.wait_until_idle("audit_index")
        self.assertLess(self.daemon.metrics()["biomatch_audit_unindexed_entries"], 1024)
        found = self.good(self.online("audit", "query", "people", "ada", "--operation=GetSubject"))
        self.assertEqual((numbers(found), len(entries)), (entries, 7))
        exported = self.good(run(BUILD + "/biomatch", "audit", "show", self.path("export")))
        self.assertEqual(found.splitlines(), [line for line in exported.splitlines() if numbers(line)[0] in entries])
        self.good(self.offline("verify", self.path("export")))
        self.good(self.biomatchd("--fsck"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
