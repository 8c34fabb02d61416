#!build/venv/bin/python3 -B
# Build: release
"""A gallery that a release rotated after its oldest subject was deleted is whole after the upgrade.

Up to 1.0.0, that rotation made most of the gallery unreadable. Each release notes whom it could not read.
"""
from __future__ import annotations

import json
import os
import struct
import tarfile
import unittest

import support  # noqa: F401
import dumps
from harness import wait_for
from released_rotation import ENCOUNTERS, ERASED, SUBJECTS, Rotation, face
from released_store import Upgraded, probe
from releases import having, released
from served import read

NOTICE = "a key rotation left its segments out of order"


class UpgradedRotation(Upgraded, Rotation):
    def __str__(self) -> str:
        return "those who upgrade from %s get a rotated gallery back whole" % self.release

    def seal(self, option: str, name: str) -> None:
        self.offline("--%s=%s" % (option, self.path(name)), "--key=" + self.path("person.pub"))

    def check_dump(self, name: str, erased: list[str]) -> None:
        """Every template that was loaded is there, but for those of the erased subjects."""
        self.seal("dump", name)
        records = dumps.records(dumps.unseal(read(self.path(name)), read(self.path("person.key"))))
        found = {record.subject.subject_id: record.subject.encounters for _, record in records if record.HasField("subject")}
        self.assertEqual(set(found), {"ada", *SUBJECTS} - set(erased))
        for subject in set(found) - {"ada"}:
            self.assertEqual(len(found[subject]), ENCOUNTERS)
            for template in {encounter.template for encounter in found[subject]}:
                score = sum(a * b for a, b in zip(struct.unpack("<512f", template), struct.unpack("<512f", face(subject))))
                self.assertAlmostEqual(score, 1, delta=1e-5)

    def test_upgradedrotation(self) -> None:
        with tarfile.open(released(self.release, "rotation.tar.xz")) as tar:
            tar.extractall(self.dir)
        os.chmod(self.path("store"), 0o700)
        damaged = bool(json.loads(read(self.path("unreadable.json"))))
        # Before the first start, the store can be checked, dumped, backed up and restored.
        self.assertEqual(NOTICE in self.offline("--fsck"), damaged)
        self.check_dump("dump-before", ERASED)
        self.seal("backup", "backup-before")
        self.empty_store()
        self.offline("--restore=" + self.path("backup-before"), "--key=" + self.path("person.key"))
        self.serve_restored()
        self.assertEqual(self.daemon.events("gallery_repaired"), damaged)
        self.assertNotIn(NOTICE, self.offline("--fsck"))
        self.assertEqual(self.unreadable(SUBJECTS), ERASED)
        found = self.call("Matching", "Identify", purpose="gate", galleries=["residents"], probe=probe("ada/02.jpg"))
        self.assertEqual([candidate["subject_id"] for candidate in found["candidates"]], ["ada"])
        # The same rotation once more, by this build.
        self.erase(SUBJECTS[1])
        self.add_key()
        self.biomatch("key", "rotate", "residents")
        wait_for(lambda: self.daemon.events("gallery_reencoded"), "the end of the rotation")
        self.end()
        self.assertNotIn(NOTICE, self.offline("--fsck"))
        self.check_dump("dump-after", [*ERASED, SUBJECTS[1]])


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite(UpgradedRotation(release) for release in having("rotation.tar.xz"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
