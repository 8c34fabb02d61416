#!build/venv/bin/python3 -B
"""Life after a restore: the fork of the audit log, repeated erasures, lost holds, and damaged entries."""
import gzip
import json
import re
import shutil
import unittest

import grpc

import support  # noqa: F401
from audit_place import text_of
from messages import audit, recovery
from restored import Restored
from served import PEOPLE, picture, read, refused


class Recovery(Restored):
    def test_erasures_and_holds_are_repeated(self):
        for gallery in ("others", "gone", "reused"):
            self.do("CreateGallery", name=gallery)
        self.enrol("erased/1 erased/2 part/1 part/2 anew/1 merged/1 target/2 left/1 left/2 kept/3 renamed/1 held/1 freed/1 brief/1 "
                   "early/1 listed/1 alias/2 late/1 joins/2")
        self.enrol("listed/1", "others")
        self.enrol(" ".join("s%d/1" % n for n in range(20)), "gone")
        self.enrol("old/1", "reused")
        self.do("PlaceLegalHold", "freed", matter="old")
        self.do("DeleteSubject", "early")
        self.enrol("early/1")
        self.backup()

        self.do("DeleteEncounter", "part", encounter_id="1")
        self.do("MergeSubjects", "merged", target_subject_id="target")
        self.do("MoveEncounter", "left", encounter_id="1", target_subject_id="kept")
        self.do("MergeSubjects", "alias", target_subject_id="held")
        self.do("MoveEncounter", "renamed", encounter_id="1", target_subject_id="unknown")
        self.do("UpdateEncounterGalleries", "listed", encounter_id="1", galleries=["people"])
        for subject in ("held", "brief"):
            self.do("PlaceLegalHold", subject, matter="new")
        self.do("ReleaseLegalHold", "brief", matter="new")
        self.do("ReleaseLegalHold", "freed", matter="old")
        for subject in ("erased", "anew", "target", "left", "unknown", "freed", "late"):
            self.do("DeleteSubject", subject)
        self.assertRaises(grpc.RpcError, self.do, "DeleteSubject", "held")
        self.do("DeleteGallery", name="gone", subjects=20)
        self.do("DeleteGallery", name="reused", subjects=1)
        self.export("lost")
        self.good(self.archive("--no-prune"))
        self.feed()
        self.restore()

        self.close_replay(self.daemon)
        self.do("DeleteSubject", "anew")
        self.enrol("anew/1 erased/3")
        self.enrol("new/1", "reused")
        self.do("MergeSubjects", "joins", target_subject_id="late")
        self.feed()
        before = self.stored()
        for purpose in ("office", "narrow"):
            self.assertEqual(self.replay("lost", purpose=purpose)["status"], "PERMISSION_DENIED")
        tasks = ["HELD freed", "RELEASE_LOST freed", "UNCLEAR late"]  # no replay is due any more, so it releases nothing
        for files in (["lost"], ["archive"], ["lines"], ["lines", "archive", "lost"]):
            result = self.replay("--dry-run", *files)
            self.assertEqual((result["encounters"], result["tasks"], result["warnings"]), (29, tasks, []), files)
        self.assertEqual(self.stored(), before)

        result = self.replay("lines")
        self.assertEqual((result["encounters"], result["galleries"], result["tasks"]), (29, 1, sorted(tasks + ["UNCLEAR "])))
        self.assertEqual(self.stored(), "alias/2 anew/1 brief/1 early/1 erased/3 freed/1 held/1 kept/3 late/1 late/2 left/1 listed/1 part/2")
        self.assertEqual((self.stored("others"), self.stored("reused")), ("", "new/1"))
        self.assertEqual([gallery.name for gallery in self.do("ListGalleries").galleries], ["others", "people", "reused"])
        self.assertEqual(len(self.do("QueryAudit", "erased", operations=["erasure"]).entries), 2)

        self.do("ReleaseLegalHold", "freed", matter="old")
        self.assertEqual([len(self.do("ListLegalHolds", subject).holds) for subject in ("held", "alias", "brief")], [1, 1, 0])
        for expected in (1, 0):
            result = self.replay("lost")
            self.assertEqual((result["encounters"], result["tasks"]), (expected, ["UNCLEAR ", "UNCLEAR late"]))
        self.good(self.biomatchd("--fsck"))

    def test_a_fork_is_recognised_and_the_feed_goes_on(self):
        self.enrol("ada/1 bea/1 eve/1")
        older = self.export("older")
        self.backup()
        receipt = self.do("DeleteSubject", "ada").receipt
        self.do("PlaceLegalHold", "bea", matter="order")
        lost = self.export("lost")
        self.good(self.archive("--no-prune"))
        self.feed()
        self.assertIn("has no restore", self.replay("lines")["message"])
        self.restore()
        self.check_formats(self.lines(), receipt.sequence - 1)
        self.assertIn("no lost entry", self.replay("older")["warnings"][0])

        fork = "forks at entry %d: at .* restored to" % receipt.sequence
        new = self.export("new")
        self.assertRegex(self.good(self.offline("verify", new)), r"fork +entry %d" % receipt.sequence)
        self.good(self.offline("verify", older, new))
        self.fails(self.offline("verify", lost, new), 1, "new " + fork)
        self.fails(self.offline("verify", new, self.path("archive")), 1, "new " + fork)
        self.fails(self.offline("prove", new, text_of(receipt)), 1, fork)
        self.fails(self.archive(), 1, fork)
        self.good(self.archive("--no-prune", folder="second"))
        self.fails(self.offline("prove", self.path("second"), "9999:" + "0" * 64), 1, fork)
        shutil.copy(self.path("second/audit-000000000001.archive"), self.path("archive/other.archive"))
        self.fails(self.offline("verify", self.path("archive")), 1, fork)

        # The second restore comes before the erasures of the first are repeated, and the third undoes both.
        self.assertRegex(self.feed(), fork)
        self.backup("next")
        self.do("DeleteSubject", "eve")
        for name in ("next", "night"):
            self.feed()
            self.restore(name)
            self.assertIn("has lost the entries", self.feed())
            self.assertEqual(self.replay("lines", purpose="narrow")["tasks"], [])
            self.assertEqual(len(self.do("ListLegalHolds", "bea").holds), 1)
            self.assertEqual(self.stored(), "bea/1")
        entries = [json.loads(line) for line in self.lines()]
        hashes = {entry["hash"] for entry in entries}
        self.assertEqual(len(hashes), len(entries))
        self.assertLessEqual({entry["previous"] for entry in entries[1:]}, hashes)

    def check_formats(self, lines, erasure):
        syslog = "<133>1 2026-12-28T12:00:00+08:00 {host} biomatch-audit - - - "
        for shape in (lambda line: syslog + line + "\r", lambda line: json.dumps({"result": {"_raw": syslog + line}}),
                      lambda line: json.dumps({"_source": json.loads(line)}, indent=2, sort_keys=True),
                      lambda line: 'host,"%s",1' % line.replace('"', '""'), lambda line: "level=info msg=" + json.dumps(line)):
            with gzip.open(self.path("saved"), "wt") as file:
                file.write("another program's line\n" + "\n".join(shape(line) for line in reversed(lines)))
            result = self.replay("--dry-run", "saved")
            self.assertEqual((result["encounters"], result["holds"], result["warnings"]), (1, 1, []), shape(lines[0]))
        # Without digest and salt, nothing shows that a line was changed.
        entry, last = ({key: value for key, value in json.loads(lines[at]).items() if key not in ("digest", "salt")} for at in (erasure, -1))
        withdrawn = json.dumps({**last, "operation": "withdrawn", "inputs": [entry["hash"]]})
        for line, warning in ((lines[erasure][:200], "cut off.*missing"), (json.dumps({**entry, "subject": ""}), "lacks a field"),
                              (lines[erasure] + "\n" + withdrawn, "^$")):
            self.write("saved", "\n".join(lines).replace(lines[erasure], line))
            result = self.replay("saved")
            self.assertEqual(result["encounters"], 0)
            self.assertRegex(" ".join(result["warnings"]), warning)

    def test_a_copied_file_and_a_subject_with_only_a_case(self):
        self.enrol("ada/1 bea/1")
        self.write("policy.yaml", self.policy.replace("    priority: lane\n", "    priority: lane\n    cases: {open: [duplicate], keep: 1d}\n"))
        self.do("Reload")
        self.assertTrue(self.lane.enrol("double", picture(read(PEOPLE + "/ada/01.jpg")), unique=True).case_id)
        self.end()
        shutil.copy(self.path("store/data.mdb"), self.path("copy"))
        self.begin()
        self.do("DeleteSubject", "double")
        self.export("lost")
        self.end()
        shutil.copy(self.path("copy"), self.path("store/data.mdb"))
        self.begin()
        self.assertEqual(len(self.do("ListCases").cases), 1)
        self.assertEqual(self.replay("lost")["subjects"], 1)
        self.assertEqual((len(self.do("ListCases").cases), self.stored()), (0, "ada/1 bea/1"))

        good = {"receipt": {"sequence": 1, "hash": bytes(32)}, "action": 1, "earliest": {"seconds": 1}, "latest": {"seconds": 1}, "galleries": ["people"]}
        for field, request in (("entries", {}), ("entries", {"entries": [{}]}), ("entries", {"entries": [{**good, "subject": b"short"}]}),
                               ("entries", {"entries": [{**good, "action": 2, "subject": bytes(32)}]}),
                               ("handles", {"entries": [good], "handles": [bytes(80)]})):
            refused(self, grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", field, self.office.call, "/biomatch.v1.RecoveryService/RepeatErasures",
                    recovery.RepeatErasuresRequest(purpose="keeper", **request), recovery.RepeatErasuresResponse)

    def flip(self, offsets):
        """Flips a bit at an offset from each salt, while the daemon is stopped."""
        self.end()
        data = bytearray(read(self.path("store/data.mdb")))
        for salt, offset in offsets.items():
            for found in re.finditer(re.escape(salt), bytes(data)):
                data[found.start() + offset] ^= 64
        with open(self.path("store/data.mdb"), "r+b") as file:
            file.write(data)
        self.begin()

    def test_the_last_entry_is_damaged_after_it_was_fed(self):
        self.feed()
        self.feed()
        last = json.loads(self.lines()[-1])
        self.flip({bytes.fromhex(last["salt"]): 0})
        self.ask_about("ada")
        self.assertIn("entry %d is damaged" % last["sequence"], self.feed())
        self.assertIn("GetSubject", "".join(self.lines()))
        self.assertIn("entry %d is damaged" % last["sequence"], self.biomatchd("--fsck").stdout)

    def test_damaged_entries_stop_nothing(self):
        self.enrol("ada/1 bea/1")
        receipts = [self.do("GetSubject", "ada").receipt for _ in range(8)]
        first, second = receipts[1].sequence, receipts[4].sequence
        entries = self.do("ExportAudit").entries
        # One entry can still be read, and the other has lost the length of a field.
        self.flip({audit.AuditEntry.FromString(entries[sequence - 1]).salt: offset for sequence, offset in ((first, 0), (second, -1))})

        both = r"(?s)entry %d\b.*entry %d\b" % (first, second)
        self.assertEqual(re.findall(r"entry (\d+) is damaged", self.biomatchd("--fsck").stdout), [str(first), str(second)])
        self.assertEqual(self.good(self.online("audit", "query", "people", "ada")).count("damaged"), 2)
        self.assertRegex(self.feed(), both)
        export = self.export("export")
        self.fails(self.offline("verify", export), 1, "entry %d was damaged" % first)
        self.assertRegex(self.good(self.offline("verify", export, "--salvage")), both)
        self.good(self.offline("prove", export, text_of(receipts[2])))
        self.fails(self.offline("prove", export, text_of(receipts[1])), 1, "damaged in the store; it had this receipt")
        self.backup("salvaged", "--salvage")
        self.fails(self.archive(), 1, "entry %d is damaged; --salvage" % first)
        self.assertRegex(self.good(self.archive("--salvage")), both)
        self.good(self.biomatchd("--fsck"))
        self.good(self.archive())

        self.lose_disk()
        done = self.unpack("salvaged")
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stdout, both)
        self.assertRegex(self.good(self.unpack("salvaged", "--salvage")), both)
        self.good(self.biomatchd("--fsck", "--public-key=" + self.path("audit.pem")))
        self.begin()
        self.assertEqual(self.stored(), "ada/1 bea/1")


if __name__ == "__main__":
    unittest.main(verbosity=2)
