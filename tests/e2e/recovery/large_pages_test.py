#!build/venv/bin/python3 -B
# Build: release
# Pack: faceplugin
"""A released store with pages of 16 or 32 KiB, as on some arm64 kernels, is converted, searched, backed up and restored."""
import base64
import struct
import tarfile
import unittest

import support  # noqa: F401
from drawn import Seal
from harness import BUILD, wait_for
from lmdb_file import LmdbFile
from released_rotation import SUBJECTS, face
from released_store import Upgraded
from releases import released


class LargePages(Upgraded):
    """1.0.0 has loaded the people of released_rotation.py into a store with pages of 32 KiB, and has made a segment of them.

    It has then pruned its change log and restored its own backup, which keeps the archive small."""

    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace("64MiB", "1GiB")

    def check(self, size: int) -> None:
        self.assertEqual(LmdbFile(self.path("store/data.mdb")).size, size)
        seal = Seal(self.path("store.key"))
        for subject in SUBJECTS:
            template = seal.probe(struct.unpack("<512f", face(subject))).template
            found = self.call("Matching", "Identify", purpose="gate", galleries=["residents"],
                              probe={"template": {"model": template.model, "data": base64.b64encode(template.data).decode()}})
            self.assertEqual(found["candidates"][0]["subject_id"], subject)

    def test_largepages(self) -> None:
        with tarfile.open(released(self.release, "large_pages.tar.xz")) as tar:
            tar.extractall(self.dir)
        self.environment["LD_PRELOAD"] += ":" + BUILD + "/tests/e2e/large_pages.so"
        self.environment["LMDB_PAGE"] = "32768"
        self.serve()
        wait_for(lambda: self.daemon.events("gallery_converted"), "the conversion")
        self.assertFalse(self.daemon.events("segment_not_converted"))
        self.check(32768)
        self.offline("--backup=" + self.path("copy"), "--key=" + self.path("person.pub"))
        self.end()
        self.empty_store()
        self.environment["LMDB_PAGE"] = "16384"
        self.offline("--restore=" + self.path("copy"), "--key=" + self.path("person.key"))
        self.serve_restored()
        self.check(16384)
        self.end()


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite([LargePages("1.0.0+0a13809")])


if __name__ == "__main__":
    unittest.main(verbosity=2)
