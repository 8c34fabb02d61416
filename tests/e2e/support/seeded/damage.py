"""The steps that damage a record in one daemon's store."""
from seeded.dials import dials
from seeded.disks import IO_ERROR
from seeded.reads import decision
from seeded.table import Table
from served import read

VICTIM = {"gallery": "clock", "subject_id": "X1"}  # spoil.c finds their records
NEIGHBOUR = {"gallery": "clock", "subject_id": "X2"}
NO_POLICY = "the version of the policy in force cannot be used: a stored record fails its checksum"


class Damage(Table):
    def restart(self, site, meanwhile):
        site.stop()
        meanwhile()
        site.start()
        self.until(self.pair.leader.is_ready, "the leader")
        self.heal()

    def spoil(self, of_leader, table, bit):
        def order():
            dials.spoiled, dials.spoiled_bit = table.encode(), bit
        self.heal()
        self.free_disk()
        site = self.pair.leader if of_leader else self.pair.follower
        self.restart(site, order)
        return site

    def flip(self, of_leader, table, bit):
        """One bit of any record is wrong during the next writes. A call may be refused for it, but no answer is wrong.

        No daemon may serve without its approved policy, so a wrong bit there has to be mended before the start."""
        try:
            self.damaged = self.spoil(of_leader, table, bit)
        except AssertionError as refusal:
            if table != "items" or NO_POLICY not in str(refusal):
                raise
            self.damaged = self.pair.leader if of_leader else self.pair.follower
            self.mend()

    def mend(self):
        """One wrong bit loses nothing."""
        site, self.damaged = self.damaged, None
        if site:
            self.restart(site, lambda: site.offline("--mend"))

    def ruin(self, of_leader, table, salvages):
        """A record is beyond correction. Everybody else is served, rotated and expired, until an erasure or a dump ends the damage."""
        probes = [self.faces.stranger(number, 1) for number in (1, 2)]
        for later, whose in enumerate((VICTIM, NEIGHBOUR)):
            self.before_several_writes()
            self.need("Enrol", reference=probes[later], encounter={"expires_at": {"seconds": self.end(self.period + 1) - 9 + later}}, **whose)
        site = self.spoil(of_leader, table, 0)
        self.assertEqual(site.call("Identify", galleries=["clock"], probe=probes[0]), "STORE_CORRUPT")
        self.assertEqual(site.call("Verify", probe=probes[0], **VICTIM), "STORE_CORRUPT")
        self.assertEqual(site.call("Backup", recipient_key=read(self.path("pki/seal.pub"))), "STORE_CORRUPT")
        self.end_backup()
        site.save("backup", status=IO_ERROR)
        self.rotate("clock", None)
        self.heal()
        self.end_moves()
        self.assertEqual(decision(site.call("Verify", probe=probes[1], **NEIGHBOUR)), "MATCH")
        if salvages:
            self.dump_and_load("--salvage")
        self.pass_time()
        self.until(lambda: site.call("GetSubject", **NEIGHBOUR) == "NO_REFERENCE", "the expiry of others")
        self.ask("DeleteSubject", **VICTIM)
        self.await_upkeep()
        self.check_all()
