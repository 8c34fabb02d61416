#!build/venv/bin/python3 -B
# Build: release
"""No changes pass between this daemon and a peer from before the previous release. They still agree on who leads."""
import json
import os
import shutil
import unittest

import support  # noqa: F401
from daemons import Site
from harness import BUILD, ROOT, needs, run, wait_for
from messages import audit
from releases import PREVIOUS
from replicas import FOLLOW_POLICY, Pair
from served import read, told


def version_of(build: str) -> str:
    return run(build + "/biomatchd", "--version").stdout.split()[1]


class OldPeerTest(Pair):
    policy = FOLLOW_POLICY

    def age(self, site: Site, build: str = BUILD, *renamed: tuple[str, str]) -> str:
        """Restarts the site with a copy of the build's daemon that calls itself 1.5.0. Returns that version."""
        version, program = version_of(build), read(build + "/biomatchd")
        old = "1.5.0" + version[len("1.5.0"):]
        for name, other in (version + "\0", old + "\0"), *renamed:
            self.assertIn(name.encode(), program)
            program = program.replace(name.encode(), other.encode())
        site.stop()
        site.install(build).installed = site.path("old")
        os.mkdir(site.installed)
        with open(os.open(site.installed + "/biomatchd", os.O_WRONLY | os.O_CREAT, 0o700), "wb") as file:
            file.write(program)
        site.start()
        return old

    def refuses(self, site: Site, version: str) -> str:
        message = "a daemon of %s needs a peer of 1.6.0 or later, but its peer runs %s; stop that daemon and upgrade it (docs/install.md#upgrade)" % (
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

    @needs("former")
    def test_a_leader_that_names_no_version(self) -> None:
        """The previous release is followed, and its audit log gets no denial. Without its newest method, it passes for 1.5.0."""
        self.a.serve(PREVIOUS)
        self.enrol(self.a, "second")
        self.in_step()
        entries = self.a.desk.does("Admin.QueryAudit", purpose="office", gallery="").entries
        operations = {audit.AuditEntry.FromString(entry).operation.rpartition("/")[2] for entry in entries}
        self.assertEqual(operations & {"StreamChanges", "PreviewReload"}, {"StreamChanges"})
        self.age(self.a, PREVIOUS, ("/PreviewReload\0", "/AnotherMethod\0"))
        self.is_not_followed("1.5.0 or older")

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
        shutil.copy(self.a.path("store/data.mdb"), self.path("snapshot"))
        self.enrol(self.a.start(), "lost")
        self.in_step()
        self.b.stop()
        self.a.stop()
        shutil.copy(self.path("snapshot"), self.a.path("store/data.mdb"))
        self.a.start()
        self.logs(self.a, "peer_too_old", self.age(self.b))
        self.logs(self.b, "standby_disconnected", "PEER_TOO_OLD")
        self.enrol(self.a, "meanwhile")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
