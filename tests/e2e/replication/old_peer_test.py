#!build/venv/bin/python3 -B
# Build: release
"""No changes pass between this daemon and a peer from before the previous release. They still agree on who leads."""
import json
import os
import shutil
import unittest

import support  # noqa: F401
from daemons import Site
from harness import BUILD, ROOT, run, wait_for
from replicas import FOLLOW_POLICY, Pair
from served import read, told


def version_of(build: str) -> str:
    return run(build + "/biomatchd", "--version").stdout.split()[1]


class OldPeerTest(Pair):
    policy = FOLLOW_POLICY

    def age(self, site: Site, names_version: bool = True) -> str:
        """Restarts the site with a copy of the daemon that calls itself 1.6.0, or has no version. Returns what its peer says of it."""
        version, program = version_of(BUILD), read(BUILD + "/biomatchd")
        old = "1.6.0" + version[len("1.6.0"):] if names_version else "\0" * len(version)
        self.assertIn(version.encode() + b"\0", program)
        program = program.replace(version.encode() + b"\0", old.encode() + b"\0")
        site.stop()
        site.install(BUILD).installed = site.path("old")
        os.mkdir(site.installed)
        with open(os.open(site.installed + "/biomatchd", os.O_WRONLY | os.O_CREAT, 0o700), "wb") as file:
            file.write(program)
        site.start()
        return old if names_version else "1.6.0 or older"

    def refuses(self, site: Site, version: str) -> str:
        message = "a daemon of %s needs a peer of 2.0.0 or later, but its peer runs %s; stop that daemon and upgrade it (docs/install.md#upgrade)" % (
            version_of(BUILD), version)
        wait_for(lambda: self.history(site) == message, "the status to show the refusal")
        self.logs(site, "peer_too_old", message)
        return message

    @staticmethod
    def history(site: Site) -> str:
        return json.loads(site.daemon.page("/readyz")[1]).get("history", "")

    @staticmethod
    def logs(site: Site, *words: str) -> None:
        wait_for(lambda: any(all(word in line for word in words) for line in site.daemon.log().splitlines()), "the log to have %s" % (words,))

    def recovers(self, old: Site) -> None:
        old.serve(BUILD)
        self.in_step()
        self.assertTrue(self.holds(self.b, "meanwhile"))
        self.assertEqual([self.history(self.a), self.history(self.b)], ["", ""])

    def is_not_followed(self, version: str) -> None:
        self.enrol(self.a, "meanwhile")
        self.logs(self.b, "standby_disconnected", "PEER_TOO_OLD", self.refuses(self.b, version))
        self.assertLess(*(site.daemon.metrics()["biomatch_changes_total"] for site in (self.b, self.a)))
        self.assertEqual(self.a.role(), "leader")

    def test_an_old_standby_gets_no_changes(self) -> None:
        message = self.refuses(self.a, self.age(self.b))
        self.logs(self.b, "standby_disconnected", "PEER_TOO_OLD", message)
        self.enrol(self.a, "meanwhile")
        self.assertEqual((self.a.ready(), self.b.daemon.events("standby_connected")), (True, 0))
        self.recovers(self.b)

    def test_an_old_leader_is_not_followed(self) -> None:
        self.is_not_followed(self.age(self.a))
        self.recovers(self.a)

    def test_a_leader_that_names_no_version_is_not_followed(self) -> None:
        self.is_not_followed(self.age(self.a, names_version=False))
        self.recovers(self.a)

    def promotion_supersedes(self, old: Site) -> None:
        self.in_step()
        self.age(old)
        self.promote(self.b, "--force")
        self.assertEqual(told(self.fails(self.enrol, self.a, "theirs"))[0], "SUPERSEDED")
        self.enrol(self.b, "ours")

    def test_an_old_daemon_is_promoted(self) -> None:
        self.promotion_supersedes(self.b)

    def test_an_old_leader_is_superseded(self) -> None:
        self.promotion_supersedes(self.a)

    def test_an_old_standby_stops_no_working_leader(self) -> None:
        """Not even one whose store went back."""
        self.a.stop()
        shutil.copytree(self.a.path("store"), self.path("snapshot"))
        self.enrol(self.a.start(), "lost")
        self.in_step()
        self.b.stop()
        self.a.stop()
        shutil.copytree(self.path("snapshot"), self.a.path("store"), dirs_exist_ok=True)
        self.a.start()
        self.logs(self.a, "peer_too_old", self.age(self.b))
        self.logs(self.b, "standby_disconnected", "PEER_TOO_OLD")
        self.enrol(self.a, "meanwhile")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
