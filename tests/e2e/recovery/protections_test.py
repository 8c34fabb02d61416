#!build/venv/bin/python3 -B
"""Protections outlast a restore and a dump, the replay lists what it does not repeat, and it acts on no changed line."""
import json
import os
import shutil
import sys
import time
import unittest

import support  # noqa: F401
from drawn import Seal
from harness import ROOT, run, wait_for
from messages import audit, common, recovery
from restored import Restored
from served import PEOPLE, picture, read

GUARDS = "".join(
    "  - {name: %s, legal_basis: test, classes: [admin], galleries: ['*'], priority: lane, target_fmr: 0.001, target_fpir: 0.1, gallery_size: 100,\n"
    "     max_candidates: 5, operations: [verify, enrol, calibrate], pictures: files, %s}\n" % purpose for purpose in (
        ("guard", "attempts: {limit: 2, window: 1h}, cases: {open: [refer, duplicate], second_officer: [], keep: 1d, refer_for: 7d}"),
        ("learning", "pad: record, pad_bpcer: 0.2, pad_room: 1"))) + "galleries:\n  people: {standing: cards}\n"


def listed(result):
    return {one["operation"].split("/")[-1]: one["count"] for one in result["not_repeated"]}


class Protections(Restored):
    policy = Restored.policy + GUARDS

    def setUp(self):
        super().setUp()
        self.seal = Seal(self.path("store.key"))
        self.stranger = self.seal.face(self.lane.extract(read(PEOPLE + "/hana/01.jpg")))

    def verify(self, subject, probe=None):
        return self.do("Verify", subject, purpose="guard", probe=probe or self.face)

    def suspect(self, subject):
        """A stranger uses up the attempts. Returns the case."""
        return [self.verify(subject, self.seal.probe(self.stranger)) for _ in range(3)][-1].case_id

    def decide(self, case, finding):
        candidates = self.do("ClaimCase", case_id=case, officer="Chan", rank=1).claimed.candidates
        verdict = {"finding": "CASE_FINDING_" + finding}
        if candidates:
            verdict = {"candidates": [{"subject_id": one, **verdict} for one in candidates]}
        self.do("DecideCase", case_id=case, officer="Chan", rank=1, **verdict)

    def lift(self, subject):
        self.do("LiftReferral", subject, officer="Ng", rank=9)

    def referrals(self, subject):
        return list(self.do("ListReferrals", subject).referrals)

    def set_status(self, subject, status):
        self.do("UpdateEncounterStatus", subject, encounter_id="1", status="ENCOUNTER_STATUS_" + status)

    def changes(self):
        entries = map(audit.AuditEntry.FromString, self.do("QueryAudit", gallery="", operations=["protection"]).entries)
        return [" ".join(entry.reasons) for entry in entries]

    def test_findings_and_deactivations_return_and_undo_nothing(self):
        kept, gone = ["impostor", "suspect", "newcomer", "duplicate", "target"], ["lifted", "pardoned", "erased", "leaves", "old-duplicate"]
        self.enrol("impostor/1")
        duplicates = [self.do("Enrol", name, purpose="guard", reference=self.face, refuse_duplicates=True).case_id for name in ("duplicate", "old-duplicate")]
        self.decide(duplicates[1], "SAME")
        self.enrol("suspect/1 lifted/1 pardoned/1 erased/1 merged/1 target/2 leaves/1 off/1 updated/1 back/1 wanted/1")
        self.suspect("pardoned")
        self.backup()

        self.decide(self.do("Enrol", "late", purpose="guard", reference=self.face, refuse_duplicates=True).case_id, "UNDECIDED")
        self.enrol("newcomer/1 unknown/1 " + " ".join("s%d/1" % n for n in range(10)))
        self.suspect("suspect")
        for subject in ("impostor", "newcomer", "lifted", "erased", "leaves"):
            self.decide(self.suspect(subject), "DIFFERENT")
        self.decide(duplicates[0], "SAME")
        self.do("MergeSubjects", "merged", target_subject_id="target")
        self.suspect("target")
        for subject in ("lifted", "pardoned"):
            self.lift(subject)
        for subject in ("erased", "old-duplicate"):
            self.do("DeleteSubject", subject)
        for subject in ("off", "back", "wanted", "unknown"):
            self.set_status(subject, "INACTIVE")
        self.set_status("back", "ACTIVE")
        self.do("UpdateEncounter", "updated", encounter={"encounter_id": "1", "status": "ENCOUNTER_STATUS_INACTIVE"})
        before = [self.referrals(subject) for subject in kept]
        self.assertTrue(all(before))
        self.export("lost")
        self.feed()
        self.assertNotRegex("".join(self.lines()), "impostor|" + b"impostor".hex())
        self.restore()

        self.close_replay(self.daemon)
        self.do("DeleteSubject", "leaves")
        self.set_status("wanted", "ACTIVE")
        tried = self.replay("lost", "--dry-run")
        self.assertEqual(self.verify("impostor").decision, common.DECISION_MATCH)
        result = self.replay("lines", "lost")
        self.assertEqual((result["protections"], result["tasks"], result["warnings"]),
                         (tried["protections"], ["PROTECTION_LOST ", "PROTECTION_LOST merged"], []))
        self.assertLessEqual({"Enrol": 12, "MergeSubjects": 1, "UpdateEncounter": 1, "UpdateEncounterStatus": 1}.items(), listed(result).items())
        self.assertEqual([self.referrals(subject) for subject in kept + gone], before + [[]] * len(gone))
        self.assertEqual([self.verify(subject).reason for subject in ("impostor", "off", "updated", "back", "wanted")],
                         [common.REASON_EARLIER_FINDING, common.REASON_NO_REFERENCE, common.REASON_NO_REFERENCE, 0, 0])

        self.assertEqual(self.do("Enrol", "late", purpose="guard", reference=self.seal.probe(self.stranger)).reason, common.REASON_EARLIER_FINDING)

        self.lift("impostor")
        self.set_status("off", "ACTIVE")
        said = self.online("audit", "replay", self.path("lines"), purpose="keeper").stdout
        self.assertRegex(said, r"not repeated Enrol \(CREATED\) in people, 12 entries from 20.*: have the register")
        self.assertNotIn("protections:", said)
        self.good(self.biomatchd("--fsck"))

        # A second restore undoes the replay, and what came after it.
        self.feed()
        self.restore()
        self.replay("lines")
        self.assertEqual([self.referrals(subject) for subject in kept + gone], [[]] + before[1:] + [[]] * len(gone))
        self.assertEqual(self.verify("off").decision, common.DECISION_MATCH)

    def test_a_store_returns_in_a_later_second_than_it_was_lost(self):
        """Lines have whole seconds. An erasure with a number that was set back would count as older than a lost finding."""
        self.enrol("leaves/1")
        self.backup()
        self.good(self.biomatchd("--dump=" + self.path("dump"), "--key=" + self.path("backup.pub")))
        for option, name in [("--restore=", "night"), ("--load=", "dump")] * 2:
            self.lose_disk()
            lost = int(time.time())
            self.good(self.biomatchd(option + self.path(name), "--key=" + self.path("backup.key")))
            self.assertGreater(int(time.time()), lost, option)
            self.begin()

    def settings(self):
        thresholds = [group.accepted.threshold for group in self.do("MeasureLiveness", purpose="learning").groups if group.HasField("accepted")]
        return thresholds, self.online("gallery", "list", who="second", purpose="keeper").returncode == 0

    def test_thresholds_revocations_and_ended_sign_ins(self):
        self.enrol("a/1 b/1 c/1 d/1 e/1")
        self.backup()
        for subject in "abcde":
            self.do("Verify", subject, purpose="learning", probe=picture(read(PEOPLE + "/ada/01.jpg")))
        threshold = self.do("AcceptLiveness", purpose="learning", force=True).groups[0].accepted.threshold
        self.do("EndSignIn", signed_out="Chan")
        self.cert("revoke", self.path("pki/ca"), self.path("pki/second.pem"))
        wait_for(lambda: "revocation list set" in self.changes(), "the stored list")
        os.unlink(self.path("pki/ca.crl"))
        self.feed()
        self.restore()
        self.assertEqual(self.settings(), ([], True))

        # An older daemon's entries lack the changes themselves.
        entries = [json.loads(line) for line in self.lines()]
        self.write("older", "\n".join(json.dumps({key: one[key] for key in one if key not in ("digest", "replay")})
                                      for one in entries if one["operation"] != "protection"))
        self.assertEqual(listed(self.replay("older")), {"AcceptLiveness": 1, "EndSignIn": 1})
        sealed = next(one["replay"]["sealed"] for one in entries if one["operation"] == "protection")
        other = {"receipt": {"sequence": 1, "hash": bytes(32)}, "earliest": {"seconds": 1}, "latest": {"seconds": 1},
                 "action": recovery.LOST_ACTION_PROTECT, "record": bytes(32), "sealed": sealed}
        answer = self.do("RepeatErasures", entries=[other])
        self.assertEqual((answer.protections, [task.protection for task in answer.tasks]), (0, ["unreadable protection"]))

        result = self.replay("lines")
        self.assertEqual((result["protections"], result["tasks"], result["warnings"], listed(result)), (3, [], [], {}))
        self.assertEqual(sorted(self.changes()), ["ended sign-in set", "liveness threshold set", "revocation list set"])
        self.assertEqual(self.settings(), ([threshold], False))
        self.good(self.biomatchd("--dump=" + self.path("dump"), "--key=" + self.path("backup.pub")))
        self.do("WithdrawLiveness", purpose="learning", cameras="test")
        self.assertEqual((self.replay("lines")["protections"], self.settings()), (0, ([], False)))

        self.lose_disk()
        os.unlink(self.path("store.key"))
        self.cert("key", self.path("store.key"))
        self.good(self.biomatchd("--load=" + self.path("dump"), "--key=" + self.path("backup.key")))
        self.begin()
        self.assertEqual(self.settings(), ([threshold], False))

    def test_changed_lines_are_not_used(self):
        self.enrol("ada/1 bea/1")
        self.do("GetSubject", "bea")
        self.backup()
        at = self.do("DeleteSubject", "ada").receipt.sequence - 1
        self.feed()
        self.restore()
        entries = [json.loads(line) for line in self.lines()]
        erasure, bea = entries[at], next(one["subject"] for one in entries if one["operation"].endswith("GetSubject"))
        words = [{"time": erasure["time"][:19]}, {"outcome": "success"}, {"operation": erasure["operation"].lower()}]
        values = [{"time": erasure["time"][:19] + "-08:00"}, {"subject": bea}, {"outcome": "REFUSED"}, {"purpose": "other"}, {"galleries": "people"}]
        for lacks, changes in (((), words + values + [{"digest": ""}]), (("digest",), words + values), (("digest", "salt"), words)):
            line = {key: value for key, value in erasure.items() if key not in lacks and value}
            for change in ({"host": "added", "sequence": str(at + 1)}, *changes):
                self.write("saved", "\n".join(map(json.dumps, [*entries[:at], {**line, **change}, *entries[at + 1:]])))
                result = self.replay("saved", "--dry-run")
                self.assertEqual((result["encounters"], "cut off or damaged: 1;" in str(result["warnings"])),
                                 (1, False) if "host" in change else (0, True), (lacks, change))
        # A crash has left zeros beside the last line.
        before, last = "".join(json.dumps(one) + "\n" for one in entries[:at]), json.dumps(erasure)
        for end in "\0" * 5000 + last, last + "\0" * 9, '{"seq\0' + last, "{\n \0\0" + json.dumps(erasure, indent=1):
            self.write("saved", before + end)
            result = self.replay("saved", "--dry-run")
            self.assertEqual((result["encounters"], "cut off or damaged: 1;" in str(result["warnings"])), (1, True), end[:9])

    def test_the_table_forgets_no_operation(self):
        for folder in ("proto", "src/policy", "config"):
            shutil.copytree(os.path.join(ROOT, folder), self.path(folder))
        for file, more, message in (("src/policy/operations.yaml", "ban:\n  text: new\n", "ban needs replay"),
                                    ("proto/biomatch/v1/audit.proto", "service Bans {\n  rpc Ban(A) returns (B);\n}\n", "a lost Ban"),
                                    ("src/policy/name.c", 'audit_entry_leave(service, txn, "ban", NULL, NULL, entry);', "a lost ban")):
            before = read(self.path(file)).decode()
            self.write(file, before + more)
            done = run(sys.executable, "-B", "-c", "import sys; sys.path[0] = sys.argv[1]; import policy; policy.generate(policy.Files())",
                       os.path.abspath(ROOT) + "/scripts/generate", cwd=self.dir)
            self.fails(done, 1, message)
            self.write(file, before)


if __name__ == "__main__":
    unittest.main(verbosity=2)
