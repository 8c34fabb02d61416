#!/usr/bin/python3 -B
# Needs: release
"""A leader and its standby keep their roles and their places in the change log after an upgrade."""
from __future__ import annotations

import os
import shutil
import tarfile
import unittest

import grpc

from harness import own_port, wait_for
from released_store import ReleasedPlace, Upgraded, probe
from releases import having, released

# A leader with a standby that is behind it, and the same two after a promotion.
STORES = ("leader", "standby", "superseded", "promoted")
FOLLOW = "follow:\n  leader: localhost:%d\n  certificate: pki/standby.pem\n  private_key: pki/standby.key\n  ca: pki/ca.pem\n  purpose: standby\n"


class Machine(ReleasedPlace):
    """One daemon, in a folder of the place and with its keys."""

    def __init__(self, place: ReleasedPlace, name: str, leader: Machine | None = None):
        super().__init__()
        place.addCleanup(self.doCleanups)
        self.dir, self.port = place.path(name), own_port(place)
        self.interface, self.environment = place.interface, place.environment
        os.makedirs(self.path("store"), exist_ok=True)
        os.chmod(self.path("store"), 0o700)
        os.symlink(place.path("pki"), self.path("pki"))
        for file in ("store.key", "audit.key", "policy.yaml"):
            shutil.copy(place.path(file), self.dir)
        text = self.configuration(FOLLOW % leader.port if leader else "")
        self.write("biomatchd.yaml", text.replace("127.0.0.1:0", "127.0.0.1:%d" % self.port, 1))

    def has_role(self, role: str) -> bool:
        return bool(self.daemon.metrics()['biomatch_role{role="%s"}' % role])

    def enrol(self, subject: str) -> None:
        self.call("Enrolment", "Enrol", purpose="gate", request_id=subject, gallery="lanes", subject_id=subject,
                  reference=probe(subject + "/01.jpg"))

    def subjects(self) -> list[str]:
        """Returns none while a standby has not heard from its leader yet."""
        try:
            listed = self.call("Enrolment", "ListSubjects", purpose="clerk", gallery="lanes").get("subjects", [])
            return sorted(subject["subject_id"] for subject in listed)
        except grpc.RpcError as error:
            self.assertEqual(error.code(), grpc.StatusCode.UNAVAILABLE)
            return []

    def wait_for_subjects(self, *subjects: str) -> None:
        wait_for(lambda: self.subjects() == list(subjects), "the subjects %s" % ", ".join(subjects))


class Pair(ReleasedPlace):
    def leave(self, archive: str) -> None:
        leader = Machine(self, "leader")
        standby = Machine(self, "standby", leader)
        leader.serve()
        leader.call("Admin", "CreateGallery", "admin", purpose="office", request_id="lanes", name="lanes")
        leader.offline("--backup=" + self.path("copy"), "--key=" + self.path("person.pub"))
        standby.offline("--restore=" + self.path("copy"), "--key=" + self.path("person.key"))
        standby.serve()
        for subject in ("ada", "bea"):
            leader.enrol(subject)
        standby.wait_for_subjects("ada", "bea")
        standby.end()
        leader.enrol("elsa")
        leader.call("Enrolment", "DeleteSubject", purpose="gate", request_id="gone", gallery="lanes", subject_id="bea")
        leader.end()
        with tarfile.open(archive, "w:xz") as tar:
            for name, machine in zip(STORES[:2], (leader, standby)):
                tar.add(machine.path("store/data.mdb"), name + "/store/data.mdb")
            self.exchange(leader, standby)
            for name, machine in zip(STORES[2:], (leader, standby)):
                tar.add(machine.path("store/data.mdb"), name + "/store/data.mdb")

    def exchange(self, leader: Machine, standby: Machine) -> None:
        leader.serve()
        standby.serve()
        standby.wait_for_subjects("ada", "elsa")
        leader.end()
        standby.biomatch("standby", "promote")
        standby.enrol("fay")
        leader.serve()
        wait_for(lambda: leader.has_role("superseded"), "the old leader to learn of the promotion")
        leader.end()
        standby.end()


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
        leader = Machine(self, "leader")
        standby = Machine(self, "standby", leader)
        leader.serve()
        standby.serve()
        leader.enrol("gwen")
        standby.wait_for_subjects("ada", "elsa", "gwen")
        self.assertTrue(standby.has_role("standby"))
        standby.end()
        leader.end()

    def check_promotion(self) -> None:
        """Each knows its role from its own store, although the configurations still have the former roles."""
        old = Machine(self, "superseded")
        new = Machine(self, "promoted", old)
        old.serve()
        self.assertTrue(old.has_role("superseded"))
        old.end()
        new.serve()
        self.assertTrue(new.has_role("leader"))
        new.enrol("gwen")
        self.assertEqual(new.subjects(), ["ada", "elsa", "fay", "gwen"])
        new.end()


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite(UpgradedPair(release) for release in having("standby.tar.xz"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
