"""How a release leaves a gallery whose key was rotated, for released_rotation_test.py."""
from __future__ import annotations

import json
import random
import tarfile

import grpc

from harness import wait_for
from released_store import ReleasedPlace, probe, unit

# They fill one segment of 4,096 rows and leave 448 in the tail. A subject's templates are equal, so the file is small.
SUBJECTS = ["person-%d" % n for n in range(71)]
ENCOUNTERS = 64
ERASED = [SUBJECTS[0], SUBJECTS[65]]  # before the rotation, and after it
FILES = ("store/data.mdb", "store.key", "audit.key", "audit.pem", "unreadable.json")


def face(subject: str) -> bytes:
    chance = random.Random(subject)
    return unit([chance.random() - 0.5 for _ in range(512)])


class Rotation(ReleasedPlace):
    def configuration(self, more: str = "") -> str:
        return super().configuration(more + "changes:\n  entries: 1\n").replace("64MiB", "256MiB")

    def erase(self, subject: str) -> None:
        self.call("Enrolment", "DeleteSubject", purpose="gate", request_id="erase-" + subject, gallery="residents", subject_id=subject)

    def unreadable(self, subjects: list[str]) -> list[str]:
        """Returns the subjects who cannot be verified with their own stored template."""
        found = []
        for subject in subjects:
            try:
                stored = self.call("Enrolment", "ReadTemplate", purpose="clerk", gallery="residents", subject_id=subject, encounter_id="e0")
                answer = self.call("Matching", "Verify", purpose="gate", gallery="residents", subject_id=subject,
                                   probe={"template": stored["template"]})
                self.assertEqual(answer["decision"], "DECISION_MATCH")
            except grpc.RpcError:
                found.append(subject)
        return found

    def leave(self, archive: str) -> None:
        self.load_residents({subject: [face(subject)] * ENCOUNTERS for subject in SUBJECTS}, with_ada=False)
        self.serve_restored()
        # The change log has each template encrypted, which does not compress. Every call prunes a part of it.
        wait_for(lambda: self.call("Admin", "ListGalleries", "admin", purpose="office") and self.daemon.metrics()["biomatch_changes_kept"] <= 1,
                 "the change log to be pruned")
        self.erase(ERASED[0])
        self.biomatch("key", "rotate", "residents")
        wait_for(lambda: self.daemon.events("gallery_reencoded"), "the end of the rotation")
        # The store is used further.
        self.call("Enrolment", "Enrol", purpose="gate", request_id="ada", gallery="residents", subject_id="ada", reference=probe("ada/01.jpg"))
        self.erase(ERASED[1])
        self.write("unreadable.json", json.dumps(self.unreadable([subject for subject in SUBJECTS if subject not in ERASED])))
        self.end()
        with tarfile.open(archive, "w:xz") as tar:
            for name in FILES:
                tar.add(self.path(name), name)
