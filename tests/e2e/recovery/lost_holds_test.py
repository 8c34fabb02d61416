#!build/venv/bin/python3 -B
"""A restore erases nobody under a legal hold, and the replay places and releases the lost holds itself."""
import hashlib
import time
import unittest

import support  # noqa: F401
from harness import moved_clock, wait_for
from restored import Restored


def hashed(matter):
    return "sha256:" + hashlib.sha256(matter.encode()).hexdigest()


class LostHolds(Restored):
    policy = Restored.policy.replace("    officers: stated\n    galleries: [\"*\"]\n",
                                     "    officers: stated\n    cases: {open: [duplicate], keep: 1d}\n    galleries: [\"*\"]\n")

    def hold(self, subject, matter="order"):
        return self.do("PlaceLegalHold", subject, matter=matter).holds

    def release(self, subject, matter="order"):
        return self.do("ReleaseLegalHold", subject, matter=matter).holds

    def held(self):
        subjects = {name.split("/")[0] for name in self.stored().split()}
        return {subject: matters for subject in subjects if (matters := [one.matter for one in self.do("ListLegalHolds", subject).holds])}

    def replayed(self, *words):
        result = self.replay("lines", *words)
        self.assertEqual(result["warnings"], [])
        return result["encounters"], result["holds"], result["releases"], result["tasks"]

    def test_an_expired_person_stays_under_a_lost_hold(self):
        self.enrol("held/1 other/1")
        end = int(time.time()) + 3600
        for subject in "held", "other":
            self.do("UpdateEncounter", subject, encounter={"encounter_id": "1", "expires_at": {"seconds": end}})
        self.backup()
        self.hold("held")
        self.feed()
        self.lose_disk()
        self.good(self.unpack("night"))
        self.begin(environment=moved_clock("+2h"))
        self.assertRegex(self.good(self.online("audit", "replay", "--close", "--dry-run")), "would expire +encounters: 2,")
        self.assertEqual(self.replayed(), (0, 1, 0, []))
        wait_for(lambda: self.stored() == "held/1", "the expiry after the replay")
        self.assertEqual(self.release("held"), 0)
        wait_for(lambda: not self.stored(), "the expiry after the release")

    def test_holds_and_erasures_keep_their_order(self):
        self.enrol("later/1 later/2 freed/1 again/1 again/2 both/1 brief/1 alias/1 target/2 joins/1 keeps/2 named/1")
        for subject in "freed", "again", "both", "alias", "keeps":
            self.hold(subject, "old " + subject)
        self.backup()
        self.do("DeleteEncounter", "later", encounter_id="1")
        self.release("freed", "old freed")
        self.do("DeleteSubject", "freed")
        self.release("again", "old again")
        self.do("DeleteEncounter", "again", encounter_id="1")
        self.hold("again", "old again")
        self.enrol("new/1")
        for subject in "later", "both", "brief", "new", "named":
            self.hold(subject)
        self.release("brief")
        self.release("both", "old both")
        self.do("MergeSubjects", "alias", target_subject_id="target")
        self.do("MergeSubjects", "joins", target_subject_id="keeps")
        self.feed()
        self.restore()

        before = self.stored(), self.held()
        self.assertEqual(self.replayed("--dry-run"), (3, 5, 2, ["HOLD_LOST "]))
        self.assertEqual((self.stored(), self.held()), before)
        self.assertEqual(self.replayed(), (3, 5, 2, ["HOLD_LOST "]))
        self.assertEqual(self.stored(), "again/2 alias/1 both/1 brief/1 joins/1 keeps/2 later/2 named/1 target/2")
        held = {"again": ["old again"], "alias": ["old alias"], "target": ["old alias"], "joins": ["old keeps"], "keeps": ["old keeps"],
                "both": [hashed("order")], "later": [hashed("order")], "named": [hashed("order")]}
        self.assertEqual(self.held(), held)

        since = self.do("ListLegalHolds", "named").holds[0].placed_at
        self.assertEqual((self.hold("named"), self.release("later"), self.release("both", hashed("order"))), (1, 0, 0))
        self.assertEqual(self.do("ListLegalHolds", "named").holds[0].placed_at, since)
        self.enrol("new/1")
        held = {**{subject: held[subject] for subject in held.keys() - {"later", "both"}}, "named": ["order"], "new": [hashed("order")]}
        for placed in 1, 0:
            self.assertEqual((self.replayed(), self.held()), ((0, placed, 0, []), held))

        # The second restore loses the work of the first replay, too.
        self.feed()
        self.restore()
        self.assertEqual(self.replayed()[3], ["HOLD_LOST "])
        self.assertEqual(self.held().keys(), held.keys() - {"new"})
        self.good(self.biomatchd("--fsck"))

    def test_people_who_share_a_case(self):
        """A hold also prevents the erasure of the other people in its subject's cases. Pseudonyms decide whose turn is first."""
        pairs = ["p%d" % n for n in range(4)]
        for gallery in pairs:
            self.do("CreateGallery", name=gallery)
            self.enrol("first/1", gallery)
            self.assertTrue(self.do("Enrol", "second", gallery=gallery, reference=self.face, refuse_duplicates=True).case_id)
        for gallery in pairs[:2]:
            self.do("PlaceLegalHold", "first", gallery=gallery, matter="order")
        self.backup()
        for gallery in pairs[:2]:
            self.do("ReleaseLegalHold", "first", gallery=gallery, matter="order")
        for gallery in pairs:
            self.do("DeleteSubject", "second", gallery=gallery)
            self.do("PlaceLegalHold", "first", gallery=gallery, matter="another")
        self.feed()
        self.restore()
        result = self.replay("lines")
        self.assertEqual([result[key] for key in ("subjects", "holds", "releases", "tasks", "awaits_replay")], [4, 4, 2, [], False])


if __name__ == "__main__":
    unittest.main(verbosity=2)
