"""How a release leaves the stores of a leader and its standby, for released_standby_test.py."""
from __future__ import annotations

import shutil
import tarfile

import grpc

from daemons import Site, follow
from harness import wait_for
from released_store import Answer, ReleasedPlace, probe

# A leader with a standby that is behind it, and the same two after a promotion.
STORES = ("leader", "standby", "superseded", "promoted")


class ReleasedSite(Site):
    """It has the audit key and the clock of the release's place, and is called through the release's interface."""

    def furnish(self) -> None:
        self.environment = self.place.environment
        for file in ("store.key", "audit.key", "policy.yaml"):
            shutil.copy(self.place.path(file), self.dir)

    def call(self, service: str, method: str, **fields: object) -> Answer:
        return self.place.interface.call((self.office if service == "Admin" else self.lane).channel, service, method, fields)

    def enrol(self, subject: str) -> None:
        self.call("Enrolment", "Enrol", purpose="gate", request_id=subject, gallery="lanes", subject_id=subject,
                  reference=probe(subject + "/01.jpg"))

    def subjects(self) -> list[str]:
        """Returns none while a standby has not heard from its leader yet."""
        try:
            listed = self.call("Enrolment", "ListSubjects", purpose="clerk", gallery="lanes").get("subjects", [])
            return sorted(subject["subject_id"] for subject in listed)
        except grpc.RpcError as error:
            self.place.assertEqual(error.code(), grpc.StatusCode.UNAVAILABLE)
            return []

    def wait_for_subjects(self, *subjects: str) -> None:
        wait_for(lambda: self.subjects() == list(subjects), "the subjects %s" % ", ".join(subjects))


class Pair(ReleasedPlace):
    def leave(self, archive: str) -> None:
        leader = ReleasedSite(self, "leader")
        standby = ReleasedSite(self, "standby", follow(leader, None))
        leader.start()
        leader.call("Admin", "CreateGallery", purpose="office", request_id="lanes", name="lanes")
        leader.offline("--backup=" + self.path("copy"), "--key=" + self.path("person.pub"))
        standby.offline("--restore=" + self.path("copy"), "--key=" + self.path("person.key"))
        standby.start()
        for subject in ("ada", "bea"):
            leader.enrol(subject)
        standby.wait_for_subjects("ada", "bea")
        standby.stop()
        leader.enrol("elsa")
        leader.call("Enrolment", "DeleteSubject", purpose="gate", request_id="gone", gallery="lanes", subject_id="bea")
        leader.stop()
        with tarfile.open(archive, "w:xz") as tar:
            for name, machine in zip(STORES[:2], (leader, standby)):
                tar.add(machine.path("store/data.mdb"), name + "/store/data.mdb")
            self.exchange(leader, standby)
            for name, machine in zip(STORES[2:], (leader, standby)):
                tar.add(machine.path("store/data.mdb"), name + "/store/data.mdb")

    def exchange(self, leader: ReleasedSite, standby: ReleasedSite) -> None:
        leader.start()
        standby.start()
        standby.wait_for_subjects("ada", "elsa")
        leader.stop()
        done = standby.ask("standby", "promote")
        self.assertEqual(done.returncode, 0, done.stderr)
        standby.enrol("fay")
        leader.start()
        wait_for(lambda: leader.role() == "superseded", "the old leader to learn of the promotion")
        leader.stop()
        standby.stop()
