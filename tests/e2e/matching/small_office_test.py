#!build/venv/bin/python3 -B
"""Under config/doors.yaml, with computed faces: the floor of a small office's searches, and folders that are no person."""
import json
import os
import re
import shutil
import unittest
from typing import Any

import support  # noqa: F401
from doorway import Doorway, doors_policy, identify
from drawn import Crowd, Seal
from guarded import send
from harness import BUILD, PACK, run
from refusals import word
from served import read


def policy() -> str:
    """The registrar keeps no pictures, since these files are templates."""
    whole = json.loads(doors_policy())
    registrar, = (one for one in whole["purposes"] if one["name"] == "registrar")
    del registrar["keep_image"], registrar["cases"]["keep_image"]
    plain = {"legal_basis": "test", "classes": ["admin"], "galleries": ["people"], "pictures": "files", "target_fpir": 0.01}
    whole["purposes"] += [
        plain | {"name": "unfloored", "operations": ["identify"], "identify_for": "duplicates"},
        plain | {"name": "applicants", "operations": ["identify", "enrol"], "identify_for": "duplicates", "search_fmr": 2e-6},
        {"name": "storing", "legal_basis": "test", "classes": ["admin"], "galleries": ["loose"], "operations": ["enrol", "read"],
         "pictures": "files", "faces_differ": "store"}]
    return json.dumps(whole, indent=1)


class SmallOffice(Doorway):
    policy = policy()

    def put(self, path: str, face: Any) -> None:
        os.makedirs(os.path.dirname(self.path(path)), exist_ok=True)
        with open(self.path(path), "wb") as file:
            file.write(b"biomatch template 1\n" + self.seal.probe(face).template.SerializeToString())

    def cli(self, status: int, *words: str, purpose: str = "registrar") -> str:
        done = run(BUILD + "/biomatch", *words, "--purpose=" + purpose, *self.client_options(self.daemon.port, "chan"), cwd=self.dir)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def counts(self, status: int, *words: str) -> tuple[Any, ...]:
        summary = json.loads(self.cli(status, "enrol", "people", *words, "--json"))
        return *(summary[key] for key in ("people", "created", "refer", "skipped_mixed")), [one["subject"] for one in summary["mixed"]]

    def open_cases(self) -> int:
        return self.cli(0, "cases", "list", purpose="casework").count("\tOPEN\t")

    def check_the_floor(self) -> None:
        """With either pack, 0.47 is above the threshold of a watch list, and below that of the floor."""
        colleague, = self.crowd.people(1)
        self.prepare("Enrol", subject_id="colleague", reference=self.seal.probe(colleague))
        door, alike = self.new_door(), self.seal.probe(self.crowd.like(colleague, 0.47))
        self.assertEqual(word(identify(door, alike)), "NO_MATCH")
        self.assertEqual(word(send(door, "Identify", purpose="templates", probe=alike, filter={"subject_ids": ["colleague"]})), "NO_MATCH")
        self.assertEqual(word(identify(door, self.seal.probe(self.crowd.like(colleague, 0.56)))), "MATCH")
        badge = send(door, "Verify", purpose="templates", subject_id="colleague", probe=alike)
        self.assertEqual((word(badge), badge.basis.target_rate), ("NO_MATCH", 0.0001))
        for purpose in "unfloored", "applicants":
            self.assertEqual(word(send(self.office, "Identify", purpose=purpose, probe=alike)), "MATCH")

    def check_a_folder_of_many(self) -> None:
        for number, face in enumerate(self.crowd.people(12)):
            self.put("export/photos/E%d.jpg" % (1001 + number), face)
        self.assertIn("add --flat", self.cli(6, "enrol", "people", "export/photos"))
        self.assertRegex(self.cli(0, "enrol", "people", "export", "--dry-run"), "people +1; .* --flat")
        said = self.cli(3, "enrol", "people", "export")
        self.assertIn("stored as the person photos: photos/E1001.jpg; 4 files", said)
        self.assertIn("biomatch subject delete people photos\n", said)
        self.assertEqual((self.counts(3, "export"), self.open_cases()), ((1, 0, 4, 7, ["photos"]), 4))
        self.cli(0, "subject", "delete", "people", "photos")
        self.assertEqual(self.open_cases(), 0)
        self.prepare("CreateGallery", name="loose")
        self.assertRegex(self.cli(3, "enrol", "loose", "export", purpose="storing"), r"(?s)created +12\n.*E1001.jpg and 11 more")

    def check_lists(self) -> None:
        """The list's later rows are beyond its first batch. The old portraits come in the order that matches worst."""
        rows = ["E%d.jpg,staff," % number for number in range(1001, 1013)]
        self.write("many.csv", "\n".join(["file,subject,captured", *rows[:3], *("lost%d,L%d," % (n, n) for n in range(10000)), *rows[3:]]))
        self.assertEqual(self.counts(4, "export/photos", "--list=many.csv"), (1, 1, 4, 7, ["staff"]))
        today, = self.crowd.people(1)
        for year, cosine in enumerate((0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.9, 0.99)):
            self.put("album/%d.jpg" % year, self.crowd.like(today, cosine))
        self.write("album.csv", "file,subject,captured\n" + "".join("%d.jpg,old,%d-01-01\n" % (year, 2010 + year) for year in range(8)))
        self.assertEqual(self.counts(3, "album", "--list=album.csv"), (1, 2, 6, 0, []))

    def check_flat(self) -> None:
        ada, bea, cy = self.crowd.people(3)
        copies = "F1 (2).jpg", "F1(1).jpg", "F1 - Copy.jpg", "F1 copy 2.jpg", "F1 - 副本.jpg"
        for name, face in (("F1.jpg", ada), ("F1.PNG", ada), ("A123456(7).jpg", bea), ("c.y.jpg.jpg", cy), ("old/F1.jpg", ada), ("list.csv", ada),
                           *((name, ada) for name in copies)):
            self.put("flat/" + name, face)
        said = self.cli(3, "enrol", "people", "flat", "--flat")
        self.assertRegex(said, r"people +3\ncreated +3\ndone before +1\n")
        for name in copies:
            self.assertIn("%s: not stored as %s, because F1" % (name, name[:-4]), said)
        self.assertIn("old/F1.jpg: move it", said)
        for subject in "F1", "A123456(7)", "c.y":
            self.cli(0, "subject", "delete", "people", subject)
        self.cli(2, "enrol", "people", "flat", "--flat", "--list=album.csv")

    def test_a_small_office(self) -> None:
        self.seal, self.crowd = Seal(self.path("store.key")), Crowd(0)
        for check in self.check_the_floor, self.check_a_folder_of_many, self.check_lists, self.check_flat:
            with self.subTest(check.__name__):
                check()


class ShortCalibration(Doorway):
    """The shipped policy of 1.5.0 worked with a pack that was calibrated on fewer people."""

    def configuration(self, more: str = "") -> str:
        self.pack = shutil.copytree(PACK, self.path("pack"))
        self.write("pack/manifest.yaml", re.sub(r".*{fmr: [25]e-06.*\n", "", read(self.path("pack/manifest.yaml")).decode()))
        return super().configuration(more)

    def test_the_floor_is_the_last_point(self) -> None:
        """With either pack, 0.42 lies between a badge's threshold and the last point, and 0.48 between that and the floor."""
        seal, crowd = Seal(self.path("store.key"), self.pack), Crowd(0)
        colleague, = crowd.people(1)
        self.prepare("Enrol", subject_id="colleague", reference=seal.probe(colleague))
        door = self.new_door()
        self.assertEqual([word(identify(door, seal.probe(crowd.like(colleague, cosine)))) for cosine in (0.42, 0.48)], ["NO_MATCH", "MATCH"])
        self.assertIn("purpose door searches at 1e-05, where the pack's calibration ends", self.daemon.log())
        self.write("policy.yaml", doors_policy(search_fmr=5e-6))
        self.assertIn("search_fmr 5e-06 is beyond", self.biomatchd("--check-config").stderr)


if __name__ == "__main__":
    unittest.main()
