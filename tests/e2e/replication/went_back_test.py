#!build/venv/bin/python3 -B
# Build: release
"""A store that went back, by a restore or as a copied file, neither leads by itself nor deposes the working leader."""
import json
import os
import shutil
import unittest

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, ROOT, needs, wait_for
from releases import PREVIOUS
from replicas import FOLLOW_POLICY, Pair
from served import told

DIVERGED = "each store has changes that the other lacks"


class WentBackTest(Pair):
    policy = FOLLOW_POLICY

    def back_up(self, site: Site) -> None:
        site.offline("--backup=" + self.path("night"), "--key=" + self.path("backup.pub"))

    def lose(self, site: Site) -> None:
        site.kill()
        site.empty_store()

    def restore(self, site: Site, name: str = "night") -> None:
        self.lose(site)
        site.offline("--restore=" + self.path(name), "--key=" + self.path("backup.key"))

    def snapshot(self, site: Site) -> None:
        site.kill()
        shutil.copy(site.path("store/data.mdb"), self.path("snapshot"))
        site.start()

    def revert(self, site: Site) -> None:
        """Nothing on the machine knows of the later changes, as after a snapshot of all its disks."""
        self.lose(site)
        shutil.copy(self.path("snapshot"), site.path("store/data.mdb"))

    def says(self, site: Site, history: str) -> None:
        wait_for(lambda: json.loads(site.daemon.page("/readyz")[1]).get("history", "").startswith(history), history)

    def is_stopped(self, site: Site, history: str) -> None:
        self.says(site, history)
        wait_for(lambda: site.role() == "superseded", "the daemon to stop answering")
        self.assertEqual([told(self.fails(call, site, "first"))[0] for call in (self.holds, self.enrol)], ["STORE_WENT_BACK"] * 2)
        self.assertEqual(json.loads(site.daemon.page("/readyz")[1])["reasons"], ["STORE_WENT_BACK"])

    def rejoin(self, site: Site, leader: Site) -> None:
        site.kill()
        site.configure(follow(leader))
        site.start()

    def run_builds(self, a: str, b: str) -> None:
        self.a.install(a).configure("")
        self.b.install(b).configure(follow(self.a))

    def fail_over(self) -> None:
        self.in_step()
        self.a.kill()
        self.take_over(self.b)

    def test_a_machine_is_rebuilt_from_the_new_leaders_backup(self) -> None:
        self.fail_over()
        self.back_up(self.b)
        self.delete(self.b, "first", "erasure")
        self.restore(self.a)
        self.is_stopped(self.a.start(), "the peer has 2 changes more")
        self.enrol(self.b, "new")
        self.rejoin(self.a, self.b)
        self.in_step(self.b, self.a)
        self.assertEqual([self.holds(self.a, name) for name in ("first", "new")], [False, True])
        self.assertNotIn("history", self.a.daemon.page("/readyz")[1] + self.b.daemon.page("/readyz")[1])
        # The leader has a section follow. Restored, it gets its own changes back.
        self.restore(self.b)
        self.says(self.b.start(), "both daemons are standbys")
        self.in_step(self.a, self.b)
        self.take_over(self.b)
        self.assertEqual([self.holds(self.b, name) for name in ("first", "new")], [False, True])

    def test_the_leader_is_restored_beside_its_standby(self) -> None:
        """The backup is older than the standby. The daemon remembers that it went back, even if the standby is replaced."""
        self.delete(self.a, "first", "erasure")
        self.in_step()
        self.restore(self.a, "copy-b")
        self.is_stopped(self.a.start(), "the peer has 2 changes more")
        self.says(self.b, "this store has 2 changes more")
        self.assertRegex(self.a.ask("standby", "promote").stderr, "went back.*--force.*the peer has 2 changes more")
        self.a.kill()
        self.assertRegex(self.take_over(self.b), "history +this store has 2 changes more")
        self.restore(self.b, "copy-b")
        self.b.start()
        self.is_stopped(self.a.start(), "both stores have the same")
        self.assertIn("despite STORE_WENT_BACK", self.promote(self.a, "--force"))
        self.close_replay(self.a.daemon)
        self.a.kill()
        self.enrol(self.a.start(), "new")

    def test_a_restored_leader_waits_for_its_standby(self) -> None:
        self.in_step()
        self.b.kill()
        self.back_up(self.a)
        self.restore(self.a)
        self.is_stopped(self.a.start(), "the peer may have more")
        self.b.start()
        self.in_step()
        self.close_replay(self.a.daemon)
        self.b.kill()
        self.a.kill()
        self.enrol(self.a.start(), "alone")

    def test_a_reverted_leader_has_written_more_than_it_lost(self) -> None:
        self.snapshot(self.a)
        self.delete(self.a, "first", "erasure")
        self.in_step()
        self.b.kill()
        self.revert(self.a)
        self.a.start()
        for name in ("own1", "own2"):
            self.enrol(self.a, name)
        self.b.start()
        self.is_stopped(self.a, DIVERGED)
        wait_for(lambda: "CHANGES_DIVERGED" in self.b.ask("standby", "promote").stderr, "the standby to learn it")
        self.assertIn(DIVERGED, self.b.ask("standby", "promote").stderr)
        # An empty store went back, too.
        self.lose(self.a)
        self.is_stopped(self.a.start(), DIVERGED)

    def put_file_back(self, site: Site) -> None:
        site.stop()
        shutil.copy(self.path("snapshot"), site.path("store/data.mdb"))

    def test_a_copied_file_does_not_lead_alone(self) -> None:
        self.in_step()
        self.snapshot(self.a)
        self.delete(self.a, "first", "erasure")
        self.in_step()
        self.b.kill()
        self.put_file_back(self.a)
        self.is_stopped(self.a.start(), "the peer may have more")
        self.b.start()
        self.is_stopped(self.a, "the peer has 2 changes more")

    def test_a_standby_with_a_copied_file_catches_up(self) -> None:
        """Until then it does not answer, although the copy remembers a recent contact."""
        self.in_step()
        self.b.stop()
        shutil.copy(self.b.path("store/data.mdb"), self.path("snapshot"))
        self.b.start()
        self.delete(self.a, "first", "erasure")
        self.in_step()
        self.a.kill()
        self.put_file_back(self.b)
        self.b.start()
        wait_for(lambda: self.b.daemon.events("standby_disconnected"), "the standby to miss its leader")
        self.assertEqual(told(self.fails(self.holds, self.b, "first"))[0], "STANDBY_STALE")
        self.assertEqual(self.b.daemon.metrics()["biomatch_replay_awaited"], 0)
        self.a.start()
        self.in_step()
        self.assertFalse(self.holds(self.b, "first"))
        self.assertEqual(self.b.daemon.metrics()["biomatch_replay_awaited"], 0)

    def test_a_copy_of_the_promoted_store_has_written_more(self) -> None:
        self.fail_over()
        self.snapshot(self.b)
        self.delete(self.b, "first", "erasure")
        for more, role in (("", "superseded"), (follow(self.b), "standby")):
            self.b.kill()
            self.revert(self.a)
            self.a.configure(more)
            self.a.start()
            for n in range(4):
                self.enrol(self.a, "own%d" % n)
            self.b.start()
            wait_for(lambda: self.a.role() == role, "the copy to yield")
            self.says(self.a, DIVERGED)
            self.enrol(self.b, role)
        wait_for(lambda: '"reason":"CHANGES_DIVERGED"' in self.a.daemon.log(), "the copy to be refused")
        self.assertFalse(self.holds(self.b, "first"))

    @needs("former")
    def test_with_a_released_peer(self) -> None:
        """The copy yields, whichever of the two daemons is the released one."""
        self.lose(self.a)
        self.lose(self.b)
        self.run_builds(PREVIOUS, PREVIOUS)
        self.create(self.a.start(), "people")
        self.back_up(self.a)
        self.restore(self.b)
        self.b.start()
        self.fail_over()
        self.snapshot(self.b)
        self.enrol(self.b, "later")
        for n, builds in enumerate(((BUILD, PREVIOUS), (PREVIOUS, BUILD))):
            self.revert(self.a)
            self.b.kill()
            self.run_builds(*builds)
            self.b.start()
            self.a.start()
            wait_for(lambda: self.a.role() == "superseded", "the copy to yield")
            self.enrol(self.b, "s%d" % n)

    def test_a_promoted_leader_is_reverted(self) -> None:
        self.fail_over()
        self.snapshot(self.b)
        self.rejoin(self.a, self.b)
        self.delete(self.b, "first", "erasure")
        self.in_step(self.b, self.a)
        self.revert(self.b)
        self.assertEqual(self.b.start().role(), "standby")
        self.in_step(self.a, self.b)
        self.assertFalse(self.holds(self.b, "first"))
        self.a.kill()
        self.b.kill()
        self.assertEqual(self.b.start().role(), "standby")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
