#!build/venv/bin/python3 -B
# Needs: data
# Build: release
"""biomatch calibrate --gallery, on real faces: what it says of a gallery, and that searches go by it.

The faces are looked for in BIOMATCH_DATA, by default shared/data beside the repository.
"""
import glob
import json
import os
import unittest

import support  # noqa: F401
from harness import BUILD, DATA, run
from messages import matching
from served import MATCHING, POLICY, Served, picture, read

LFW = os.path.join(DATA, "faces/lfw_dev")
PEOPLE = 70  # 60 are needed to say anything; some pictures show nobody who can be searched for
MEASURED = """  - name: moving
    legal_basis: test
    classes: [admin]
    operations: [enrol, read]
    pictures: files
    galleries: [people]
    priority: bulk
  - name: measuring
    legal_basis: test
    classes: [admin]
    operations: [calibrate]
    galleries: [people]
    priority: bulk
  - name: measured
    legal_basis: test
    classes: [lane]
    operations: [identify]
    pictures: files
    identify_for: duplicates
    galleries: [people]
    target_fpir: 0.2
    gallery_size: 8000000
    calibration: gallery
    max_candidates: 5
    priority: lane
"""


class StrictnessTest(Served):
    workers = 1
    policy = POLICY + MEASURED

    def cli(self, purpose, *command, status=0):
        done = run(BUILD + "/biomatch", *command, "--purpose=" + purpose, *self.client_options(self.daemon.port))
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def enrol_people(self):
        """Two pictures of each person; returns a third one of each."""
        people = [(name, sorted(glob.glob(os.path.join(LFW, name, "*")))) for name in sorted(os.listdir(LFW))]
        people = [(name, pictures) for name, pictures in people if len(pictures) > 2][:PEOPLE]
        for name, pictures in people:
            os.makedirs(self.path("faces/" + name))
            for path in pictures[:2]:
                os.symlink(path, self.path("faces/%s/%s" % (name, os.path.basename(path))))
        # A few pictures show several people: they are reported, and left out.
        run(BUILD + "/biomatch", "enrol", "people", self.path("faces"), "--jobs=4", "--purpose=moving",
            *self.client_options(self.daemon.port))
        return {name: pictures[2] for name, pictures in people}

    def test_measured_gallery(self):
        others = self.enrol_people()
        said = self.cli("measuring", "calibrate", "--gallery=people", "--dry-run")
        self.assertIn("people searched for among", said)
        self.assertNotIn("Kept as", said)
        self.assertIn("PURPOSE_DENIED", self.cli("moving", "calibrate", "--gallery=people", status=4))

        measured = json.loads(self.cli("measuring", "calibrate", "--gallery=people", "--json"))
        self.assertGreaterEqual(measured["searched"], 60)
        self.assertGreaterEqual(measured["mated"], 60)
        self.assertEqual(measured["suspects"], [])
        point = next(p for p in measured["points"] if abs(p["target_fpir"] - 0.2) < 1e-9)
        self.assertLess(point["fpir"]["rate"], 0.2)
        # Strangers of this set reach 0.1 to 0.4 in galleries of this size, and hardly a mate is missed.
        self.assertTrue(0.2 < point["threshold"] < 0.5, point)
        self.assertLess(point["fnir"]["rate"], 0.1)
        used = 'biomatch_gallery_calibration_used_ratio{gallery="people",limit="%s"}'
        self.assertEqual([self.daemon.metrics()[used % limit] for limit in ("references", "model")], [0.5, 0])

        found = 0
        for name, path in list(others.items())[:10]:
            reply = self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(
                purpose="measured", galleries=["people"], probe=picture(read(path))), matching.IdentifyResponse)
            self.assertEqual(reply.basis.calibration_id, measured["kept"]["calibration_id"])
            found += name in [candidate.subject_id for candidate in reply.candidates]
        self.assertGreaterEqual(found, 8)


if __name__ == "__main__":
    unittest.main(verbosity=2)
