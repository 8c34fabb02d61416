"""The steps that stop, cut off, back up, restore and promote the daemons."""
import collections
import glob
import os
import shutil
import signal

from seeded.dials import dials
from seeded.pairs import Standby
from seeded.table import Table

NO_WRITES = ("FOLLOWS_ANOTHER", "SUPERSEDED", "STORE_WENT_BACK")
Copy = collections.namedtuple("Copy", "file change digest")


class Copies(Table):
    def pause(self, how):
        self.pair.follower.stop(getattr(signal, how))
        self.behind = None

    def upgrade(self, of_leader):
        """One daemon starts with the layout of version 11."""
        self.heal()
        site = self.pair.leader if of_leader else self.pair.follower
        site.stop()
        dials.is_former = True
        site.start()
        self.assertTrue(site.has_logged("store_upgraded"))
        self.until(self.pair.leader.is_ready, "the leader")
        self.heal()

    def cut(self, after):
        """The line is cut once it has brought so many more bytes."""
        if self.pair.is_whole():
            self.follow(self.model)
            self.pair.cut(after)

    def kill(self, moment):
        """The daemon that gets the next write is killed over it."""
        def mishap(site, rpc, fields):
            site.die_over(moment, rpc, fields)
            site.start()
        self.mishap = mishap

    def restore(self):
        self.pair.cut(float("inf"))
        self.pair.copy()
        self.behind = None

    def dump_and_load(self, *options):
        self.pair.cut(float("inf"))
        self.free_disk()
        self.copies = []
        dump = self.pair.leader.save("dump", *options)
        for gallery in self.model.galleries.values():
            gallery.pass_dump()
        if self.model.second_model != "alone":
            self.model.second_model = ""
        self.pair.begin(dump)
        self.behind = None

    def assert_only_leader_writes(self):
        answer = self.pair.follower.call("RunRetention", request_id=str(next(self.numbers)))
        assert answer in NO_WRITES, answer if isinstance(answer, str) else "both daemons take writes"

    def promote_follower(self, is_handed_over):
        """Without a handover, the operator uses force. The model has the loss, so the replay is closed."""
        self.pair.exchange()
        answer = self.pair.leader.call("PromoteStandby", request_id=str(next(self.numbers)))
        if answer == "STANDBY_BEHIND" and not is_handed_over:
            answer = self.pair.leader.call("PromoteStandby", request_id=str(next(self.numbers)), force=True)
            self.assertNotIsInstance(answer, str, "PromoteStandby")
            self.assertTrue(answer.awaits_replay)
            self.pair.close_replay()
        self.assertNotIsInstance(answer, str, "PromoteStandby")

    def rejoin(self, may_diverge):
        """The former leader becomes the standby."""
        old = self.pair.follower
        if not old.more:
            old.stop()
            self.pair.let_follow()
        if not old.daemon:
            old.start()
        self.assert_only_leader_writes()
        self.until(lambda: self.pair.is_in_step() or (may_diverge and old.has_logged("CHANGES_DIVERGED")), "the former leader to follow")
        if self.pair.is_in_step():
            self.heal()
        else:
            self.restore()

    def promote(self, how):
        """The leader runs on, or was ended by a signal. What a standby lacks that was cut off is lost."""
        pair, lost = self.pair, self.behind
        if not isinstance(pair, Standby):
            self.heal()
            if how == "SIGKILL":
                pair.fail_over()
            pair.exchange()
            self.heal()
            return
        if not lost:
            self.heal()
            self.until(lambda: not pair.leader.has_backlog("liveness_scores", "closed_cases"), "the leader's notes")
            self.heal()
        if how:
            pair.leader.stop(getattr(signal, how))
        # A leader that is not stopped in order may have made a template of the second model at the last moment.
        may_diverge = lost or (how != "SIGTERM" and self.model.second_model)
        if may_diverge:
            self.copies = []
        self.promote_follower(how == "SIGTERM" and not lost)
        if lost:
            self.model, self.behind = lost.at(self.period), None
            pair.cut(float("inf"))
            self.until(lambda: how or pair.follower.metrics('role{role="leader"}') == [0], "the former leader to yield")
        elif not how:
            self.assert_only_leader_writes()
        self.rejoin(may_diverge)

    def change_node(self):
        """Writes go to the other node of a shared log, while that can be reached."""
        self.writes_at_follower = not self.writes_at_follower and not isinstance(self.pair, Standby)


class Backups(Copies):
    """`self.copies` lists the backups and copied files that hold an earlier state of the leader's history."""

    def back_up(self, pauses):
        """Adds a link to the chain. If it pauses, it keeps its snapshot while the next steps write."""
        self.end_backup()
        leader = self.pair.leader
        change, digest = leader.digest()
        dials.pauses_backup = pauses
        file, command = leader.begin_backup()
        self.addCleanup(lambda: command.returncode is None and (command.kill(), command.communicate()))
        self.backup = leader, command
        self.copies.append(Copy(file, change, digest))
        if pauses:
            self.assertEqual(os.waitid(os.P_PID, command.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT).si_code, os.CLD_STOPPED)
        else:
            self.end_backup()

    def end_backup(self):
        if self.backup:
            (site, command), self.backup = self.backup, None
            command.send_signal(signal.SIGCONT)
            site.end(command)

    def copy_file(self):
        """As the snapshot of a virtual machine does."""
        self.before_several_writes()
        leader, file = self.pair.leader, self.path("%d.mdb" % next(self.numbers))
        self.copies.append(Copy(file, *leader.digest()))
        leader.stop(signal.SIGKILL)
        shutil.copy(leader.path("store/data.mdb"), file)
        leader.start()
        self.until(leader.is_ready, "the leader")

    def spoil_backup(self, age, place):
        """A file of the chain gets a wrong bit, or is lost. Every later backup has to restore all the same."""
        self.end_backup()
        self.copies = [one for one in self.copies if not one.file.endswith(".backup")]
        for name in sorted(glob.glob(self.path("*.backup")))[-age:][:1]:
            if not place:
                os.unlink(name)
                return
            with open(name, "r+b") as file:
                at = int(place * os.path.getsize(name))
                os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, at)[0] ^ 1]), at)

    def old_copy(self, age):
        if not self.copies:
            self.back_up(False)
        return self.copies[-age:][0]

    def go_back(self, site, copy):
        if copy.file.endswith(".backup"):
            site.fill("restore", copy.file)
        else:
            site.empty()
            shutil.copy(copy.file, site.path("store/data.mdb"))
        self.pair.name(site)
        site.start()

    def restore_follower(self, age):
        """An old backup holds what the store held when it began, and the follower catches up from there."""
        copy = self.old_copy(age)
        if not copy.file.endswith(".backup"):
            return
        self.pair.cut()
        self.go_back(self.pair.follower, copy)
        change, digest = self.pair.follower.digest()
        self.assertGreaterEqual(change, copy.change)
        self.assertTrue(change > copy.change or None in (digest, copy.digest) or digest == copy.digest, "the backup holds another state")
        self.heal()
        # A node has a new name here, so it begins a log, which has no fork.
        if isinstance(self.pair, Standby):
            self.until(lambda: self.query(self.pair.follower, operations=["restore"])[0], "the restore's audit entry")

    def write_once_more(self):
        self.heal()
        self.need("Expect", gallery="clock", name="tick", subject_ids=["T%d" % next(self.numbers)], replace=True, until={"seconds": self.end(1000)})
        self.heal()

    def assert_went_back(self):
        """The follower has an old store, and nobody has told it to follow."""
        site = self.pair.follower
        self.assert_only_leader_writes()
        answer = site.call("Verify", gallery="clock", subject_id="T0", probe=self.faces.probes[0])
        self.assertTrue(isinstance(answer, str) or site.look().changes == self.pair.leader.look().changes, "an old store decides")

    def restore_leader(self, age):
        """The leader goes back while its follower has everything. No write is lost."""
        copy, pair = self.old_copy(age), self.pair
        self.write_once_more()
        self.go_back(pair.leader, copy)
        pair.exchange()
        if isinstance(pair, Standby):
            self.assert_went_back()
            pair.exchange()
            self.promote_follower(False)
            self.rejoin(False)
        self.heal()

    def rebuild(self, age):
        """The follower's machine is rebuilt from a backup, with the configuration of a leader. The working leader stays."""
        copy, pair = self.old_copy(age), self.pair
        if isinstance(pair, Standby) and copy.file.endswith(".backup"):
            self.write_once_more()
            pair.follower.more = ""
            self.go_back(pair.follower, copy)
            self.until(lambda: not pair.leader.more or any(pair.follower.metrics("rpcs_total.*(?:StreamChanges|Check)")), "the leader's call")
            self.assert_went_back()
            self.rejoin(False)

    def change_pages(self, size):
        """The follower moves to a machine with such pages."""
        dials.page_size = size
        self.restore()
        with open(self.pair.follower.path("store/data.mdb"), "rb") as file:
            self.assertEqual(int.from_bytes(file.read(44)[40:], "little"), size)
