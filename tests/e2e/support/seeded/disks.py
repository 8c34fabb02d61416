"""The steps that fill a daemon's disk."""
import glob
import os

from seeded.dials import dials
from seeded.table import Table
from served import picture

MIB = 1 << 20
IO_ERROR = 74


class Disks(Table):
    def leave(self, site, size, free):
        """The site's disk gets this size and so much free space. An eighth of the size is the gates' reserve."""
        self.free_disk()
        used = sum(os.lstat(file).st_blocks * 512 for pattern in ("*", "store/*") for file in glob.glob(site.path(pattern)))
        dials.disk, dials.disk_size = site.path("").encode(), size
        dials.disk_left = used + free

    def free_disk(self):
        if dials.disk_left:
            dials.disk_left = 0
            self.nudge()

    def fill_disk(self, of_leader):
        """Only the reserve is left, until a write is refused for that. Reads and erasures go on."""
        site = self.pair.leader if of_leader else self.pair.follower
        self.leave(site, 4096 * MIB, 256 * MIB)
        if of_leader:
            self.assertEqual(self.enrol_picture("T3", 0), "STORE_FULL")

    def starve(self, of_leader):
        """The next write meets a disk without any room."""
        def mishap(site, rpc, fields):
            full = site if of_leader else self.pair.follower
            self.leave(full, 4096 * MIB, 0)
            answer = site.call(rpc, **fields)
            self.assertTrue(full is not site or isinstance(answer, str), "a write without room was answered")
            self.free_disk()
        self.mishap = mishap

    def crowd_out_backup(self):
        """A backup that would take from the reserve fails, and leaves nothing."""
        leader = self.pair.leader
        self.end_backup()
        self.leave(leader, 4096 * MIB, 512 * MIB + 1000)
        self.assertEqual(glob.glob(leader.save("backup", status=IO_ERROR) + "*"), [])
        self.free_disk()

    def enrol_picture(self, subject, size):
        return self.answer(self.pair.leader, "Enrol", request_id=str(next(self.numbers)), purpose="plain-kept", gallery="clock", subject_id=subject,
                           reference=picture(self.faces.pictures["P2"].ljust(size, b"\0")))

    def scatter_pictures(self):
        """Free pages between small pictures are no room for large ones. The gates still work when those are refused."""
        self.heal()
        self.free_disk()
        subjects = ["V%d" % n for n in range(24)]
        for subject in subjects:
            self.assertNotIsInstance(self.enrol_picture(subject, 100000), str)
        for subject in subjects[::2]:
            self.need("DeleteSubject", gallery="clock", subject_id=subject)
        self.leave(self.pair.leader, 32 * MIB, 5 * MIB)
        del subjects[::2]
        while not isinstance(answer := self.enrol_picture("W%d" % len(subjects), 300000), str):
            subjects.append("W%d" % len(subjects))
        self.assertEqual(answer, "STORE_FULL")
        self.assertNotIsInstance(self.pair.leader.call("Verify", gallery="clock", subject_id="V1", probe=self.faces.probes[2]), str)
        for subject in subjects:
            self.need("DeleteSubject", gallery="clock", subject_id=subject)
        self.free_disk()
