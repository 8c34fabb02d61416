#!build/venv/bin/python3 -B
# Build: release
"""A leader and its standby keep their roles and their places in the change log after an upgrade."""
from __future__ import annotations

import tarfile
import unittest

import support  # noqa: F401
from daemons import follow
from released_standby import ReleasedSite
from released_store import Upgraded
from releases import having, released


class UpgradedPair(Upgraded):
    def __str__(self) -> str:
        return "those who upgrade from %s keep their standby" % self.release

    def test_upgradedpair(self) -> None:
        with tarfile.open(released(self.release, "standby.tar.xz")) as tar:
            tar.extractall(self.dir)
        self.check_following()
        self.check_promotion()

    def check_following(self) -> None:
        """The standby gets the enrolment and the erasure that it missed, and then a new change."""
        leader = ReleasedSite(self, "leader")
        standby = ReleasedSite(self, "standby", follow(leader, None))
        leader.start()
        standby.start()
        leader.enrol("gwen")
        standby.wait_for_subjects("ada", "elsa", "gwen")
        self.assertEqual(standby.role(), "standby")
        standby.stop()
        leader.stop()

    def check_promotion(self) -> None:
        """Each knows its role from its own store, although the configurations still have the former roles."""
        old = ReleasedSite(self, "superseded")
        new = ReleasedSite(self, "promoted", follow(old, None))
        old.start()
        self.assertEqual(old.role(), "superseded")
        old.stop()
        new.start()
        self.assertEqual(new.role(), "leader")
        new.enrol("gwen")
        self.assertEqual(new.subjects(), ["ada", "elsa", "fay", "gwen"])
        new.stop()


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite(UpgradedPair(release) for release in having("standby.tar.xz"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
