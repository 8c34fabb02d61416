#!build/venv/bin/python3 -B
"""A gallery grows beyond the pack's calibration, and nobody runs a command. This pack's calibration ends at about 1,000 references."""
import itertools
import json
import os
import re
import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor

import grpc

import support  # noqa: F401
from doorway import Doorway, doors_policy, identify
from drawn import Crowd, Seal
from guarded import send
from harness import BUILD, PACK, run, wait_for
from refusals import word
from served import read

ROOM = 1005


def policy(**door):
    whole = json.loads(doors_policy(**door))
    del whole["purposes"][1]["searches"], whole["purposes"][1]["attempts"]
    whole["purposes"].append({"name": "investigation", "legal_basis": "test", "classes": ["admin"], "galleries": ["*"], "pictures": "files",
                              "operations": ["identify"], "identify_for": "duplicates", "target_fpir": 0.0002})
    return json.dumps(whole, indent=1)


class Growing(Doorway):
    def configuration(self, more=""):
        if not os.path.exists(self.path("pack")):
            self.pack = shutil.copytree(PACK, self.path("pack"))
            self.write("pack/manifest.yaml", re.sub(r".*{fmr: [25]e-06.*\n", "", read(self.path("pack/manifest.yaml")).decode()))
        return super().configuration(more)

    def setUp(self):
        super().setUp()
        self.seal, self.crowd, self.ids = Seal(self.path("store.key"), self.pack), Crowd(0), itertools.count()
        self.door = self.new_door()

    def enrol(self, face):
        return self.prepare("Enrol", subject_id="s%d" % next(self.ids), reference=self.seal.probe(face))

    def start_import(self, faces, *options):
        folder = self.path("files-%d" % next(self.ids))
        os.mkdir(folder)
        for face in faces:
            with open("%s/s%d.jpg" % (folder, next(self.ids)), "wb") as file:
                file.write(b"biomatch template 1\n" + self.seal.probe(face).template.SerializeToString())
        return run(BUILD + "/biomatch", "enrol", "people", folder, "--flat", "--purpose=preparation", *options,
                   *self.client_options(self.daemon.port, "chan"), cwd=self.dir)

    def shown(self):
        return self.prepare("GetGallery", name="people")

    def door_says(self, face):
        return word(identify(self.door, self.seal.probe(face)))


class Measurable(Growing):
    policy = policy()

    def test_imports_enrolments_and_a_load(self):
        colleague, = self.crowd.people(1)
        self.enrol(colleague)
        with ThreadPoolExecutor(1) as pool:
            imported = pool.submit(self.start_import, self.crowd.people(ROOM + 200))
            while not imported.done():
                self.assertEqual(self.door_says(colleague), "MATCH")
        self.assertEqual(imported.result().returncode, 0, imported.result().stdout + imported.result().stderr)
        self.assertNotIn("calibrate", imported.result().stdout)
        # Single enrolments outrun the job, too, and wait for it.
        for face in self.crowd.people(ROOM):
            self.enrol(face)
        self.assertEqual(self.shown().gallery.encounters, 2 * ROOM + 201)
        twice = self.crowd.people(30)
        for face in *twice, *(self.crowd.like(face, 0.9) for face in twice):
            self.enrol(face)
        self.check_a_load(colleague)
        self.assertEqual(self.daemon.metrics()['biomatch_gallery_measured_doubles{gallery="people"}'], 30)
        self.assertEqual(self.door_says(self.crowd.like(colleague, 0.65)), "MATCH")
        self.assertLessEqual(sum(self.door_says(face) != "NO_MATCH" for face in self.crowd.people(300)), 9)
        self.assertFalse([name for name in self.daemon.metrics() if "calibration_overdue" in name or 'purpose="door",limit' in name])
        self.assertAlmostEqual(self.prepare("Verify", subject_id="s0", probe=self.seal.probe(colleague)).basis.target_rate, 0.001)

    def check_a_load(self, colleague):
        """A dump has no measurement, so the daemon makes one."""
        run("openssl", "genpkey", "-algorithm", "X25519", "-out", self.path("dump.key"))
        run("openssl", "pkey", "-in", self.path("dump.key"), "-pubout", "-out", self.path("dump.pub"))
        self.daemon.stop()
        self.assertEqual(self.biomatchd("--dump=" + self.path("dump"), "--key=" + self.path("dump.pub")).returncode, 0)
        shutil.rmtree(self.path("store"))
        os.mkdir(self.path("store"), 0o700)
        self.assertEqual(self.biomatchd("--load=" + self.path("dump"), "--key=" + self.path("dump.key")).returncode, 0)
        self.open_service()
        wait_for(lambda: self.shown().calibration.max_references == 2 * self.shown().gallery.encounters, "the measurement")
        run(BUILD + "/biomatch", "audit", "replay", "--close", "--purpose=registrar", *self.client_options(self.daemon.port, "chan"))
        self.door = self.new_door()
        self.assertEqual(self.door_says(colleague), "MATCH")


class Unmeasurable(Growing):
    """The pack supports 50 references at this rate, and a measurement would need 6,000 people."""

    policy = policy(target_fpir=0.0005)

    def test_one_enrolment_is_refused_and_the_door_stays_open(self):
        faces = self.crowd.people(53)
        stopped = self.start_import(faces)
        self.assertEqual((stopped.returncode, self.shown().gallery.encounters), (4, 0))
        self.assertIn("can search at most 50", stopped.stderr)
        for face in faces[:50]:
            self.enrol(face)
        with self.assertRaisesRegex(grpc.RpcError, "door can search at most 50 references"):
            self.enrol(faces[50])
        self.assertEqual(self.door_says(faces[0]), "MATCH")
        with self.assertRaisesRegex(grpc.RpcError, "would need"):
            send(self.office, "Identify", purpose="investigation", galleries=["people"], probe=self.seal.probe(faces[0]))
        self.assertIn("too large", self.start_import(faces[50:], "--confirm").stdout)
        wait_for(lambda: self.shown().gallery.encounters == 53, "the confirmed import")


if __name__ == "__main__":
    unittest.main(verbosity=2)
