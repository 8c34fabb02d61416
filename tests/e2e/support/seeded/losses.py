"""The step in which both daemons lose their disks, and `biomatch audit replay` repeats what the backup lacks."""
import dataclasses
import hashlib
import json

from harness import BUILD, run
from seeded.dials import dials
from seeded.table import Table


class Losses(Table):
    def audit_command(self, *words):
        return run(BUILD + "/biomatch", "audit", *words, "--purpose=plain", *self.client_options(self.pair.leader.port))

    def find_impostor(self, gallery, subject):
        """An adverse finding in a new case. Returns the operations that the replay has to list."""
        before = self.model.galleries[gallery].copy().cases
        self.come_to_gate(gallery, subject, "gate")
        cases = self.model.galleries[gallery].cases
        if len(cases) == len(before):
            return {"Verify"} if cases != before else set()
        self.decide(gallery, "DIFFERENT")
        return {"Verify", "ClaimCase", "DecideCase"}

    def play_lost(self, name, *arguments):
        """The store knows others than the enrolled only by pseudonyms, which the model's reads cannot show."""
        if name in ("erase", "find_impostor") and arguments[1] not in self.model.galleries[arguments[0]].subjects:
            return set()
        dials.shift_ms += 1
        return getattr(self, name)(*arguments) or ({"Enrol"} if name == "accept_threshold" else set())

    def name_holds(self):
        """The replay knows a matter by its hash. Placing the hold again gives it the name that the model has."""
        for name, gallery in self.model.galleries.items():
            for subject, matters in gallery.holds.items():
                whose = {"gallery": name, "subject_id": subject}
                hashed = {"sha256:" + hashlib.sha256(matter.encode()).hexdigest(): matter for matter in matters}
                for hold in self.pair.leader.call("ListLegalHolds", **whose).holds:
                    if hold.matter in hashed:
                        self.assertEqual(self.pair.leader.call("PlaceLegalHold", matter=hashed[hold.matter], **whose).holds, len(matters))

    def lose_and_replay(self, steps):
        """Erasures, protections and holds return. Cases and enrolments stay lost, and are listed."""
        self.begin_setting()
        self.end_backup()
        self.writes_at_follower, self.copies = False, []
        leader, before, lines = self.pair.leader, self.model.copy(), self.path("%d.jsonl" % next(self.numbers))
        receipt = leader.call("ListGalleries").receipt
        self.write("cursor", "%d:%s\n" % (receipt.sequence, receipt.hash.hex()))
        backup = leader.save("backup")
        dials.shift_ms += 1000  # lines have whole seconds
        listed = set().union(*[self.play_lost(*step) for step in steps])
        leader.call("ListGalleries")  # so that at least one entry is lost
        fed = self.audit_command("follow", "--once", "--cursor=" + self.path("cursor"), "--out=" + lines)
        self.assertEqual(fed.returncode, 0, fed.stderr)

        self.pair.begin(backup, "restore", closes=False)
        self.until(lambda: self.query(leader, operations=["restore"], first=receipt.sequence)[0], "the restore's audit entry")
        done = self.audit_command("replay", lines, "--json")
        self.assertEqual(done.returncode, 3 if listed else 0, done.stdout + done.stderr)
        result = json.loads(done.stdout)
        self.assertEqual(({one["operation"].split("/")[-1] for one in result["not_repeated"]}, result["tasks"], result["warnings"]), (listed, [], []))
        for name, gallery in self.model.galleries.items():
            blocks = {case.id: {"blocked_at": case.blocked_at, "refuses_face": case.refuses_face} for case in gallery.cases}
            gallery.cases = [dataclasses.replace(case, **blocks[case.id]) for case in before.galleries[name].cases if case.id in blocks]
        self.until(lambda: not any(site.call("ListRestores").awaits_replay for site in (leader, self.pair.follower)), "the end of the replay")
        self.name_holds()
        self.await_settings()
