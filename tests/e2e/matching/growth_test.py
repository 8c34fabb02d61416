#!build/venv/bin/python3 -B
"""A register that grows: the warnings before it outgrows its purposes, and the long search for duplicates."""
import json
import os
import unittest

import numpy

import support  # noqa: F401
from drawn import DIM, Seal, unit
from harness import BUILD, run
from messages import enrolment
from served import ENROLMENT, POLICY, Client, Served, read

PURPOSES = """  - {name: import, legal_basis: test, classes: [admin], operations: [enrol, calibrate], pictures: files, galleries: [people], priority: bulk}
  - {name: twins, legal_basis: test, classes: [admin], operations: [duplicates, history, report], galleries: [people], target_fpir: 0.05,
     gallery_size: 80, max_candidates: 100, priority: bulk}
"""
# The pack's calibration supports this rate among a few dozen references. It is an investigation, which stops no enrolment.
STRICT = """  - {name: strict, legal_basis: test, classes: [admin], operations: [identify], pictures: files, identify_for: duplicates,
     galleries: [people], target_fpir: 0.0001,
     gallery_size: 8000000, calibration: gallery, max_candidates: 1, priority: bulk}
"""
USED = 'biomatch_gallery_size_used_ratio{gallery="people",purpose="%s",limit="%s"}'


class GrowthTest(Served):
    workers = 2
    policy = POLICY + PURPOSES + STRICT

    def setUp(self):
        super().setUp()
        self.office, self.seal = Client(self, self.daemon.port, "admin"), Seal(self.path("store.key"))
        self.chance, self.enrolled = numpy.random.default_rng(1), 0

    def enrol(self, faces):
        for face in faces:
            self.enrolled += 1
            name = "s%d" % self.enrolled
            self.office.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                purpose="import", request_id=name, gallery="people", subject_id=name, reference=self.seal.probe(face)),
                enrolment.EnrolResponse)

    def command(self, *words):
        return [BUILD + "/biomatch", *words, "--purpose=twins", *self.client_options(self.daemon.port)]

    def duplicates(self, *options, status=0):
        done = run(*self.command("duplicates", "people", *options))
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def check_config(self):
        done = run(BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml"))
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_warnings(self):
        self.enrol(self.chance.normal(size=(8, DIM)))
        self.assertEqual(self.daemon.metrics()[USED % ("twins", "gallery_size")], 0.1)
        self.assertNotIn("warning", self.check_config())
        self.enrol(self.chance.normal(size=(64, DIM)))
        self.assertGreater(self.daemon.metrics()[USED % ("strict", "calibration")], 0.8)
        said = self.check_config()
        self.assertIn("gallery people has 72 references, and purpose twins is designed for 80", said)
        self.assertRegex(said, "purpose strict cannot search more than [0-9]+; raise its target_fpir")
        config = self.path("doctor.yaml")
        self.write("doctor.yaml", read(self.path("biomatchd.yaml")).decode().replace(
            "ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % self.daemon.ops_port()))
        said = run(BUILD + "/biomatch", "doctor", "--config=" + config).stdout
        self.assertIn("gallery people has 90 % of the references that the gallery_size of purpose twins allows", said)
        self.assertRegex(said, "the calibration of purpose strict allows\n.*raise the purpose's target_fpir")

    def test_duplicates_go_on(self):
        # 60 names of one face are 1,770 pairs, and so two pages.
        self.enrol(unit(self.chance.normal(size=DIM)) + 0.2 * unit(self.chance.normal(size=(60, DIM))))
        whole, progress = self.duplicates().stdout, self.path("progress")
        self.assertEqual(len(whole.splitlines()), 1 + 1770)
        # The file stays if the pairs cannot be written. Then it is cut off within its second page, as by a crash.
        failed = run("sh", "-c", '"$@" >/dev/full', "sh", *self.command("duplicates", "people", "--resume=" + progress))
        self.assertEqual((failed.returncode, os.stat(progress).st_mode & 0o777), (6, 0o600))
        heading, first, second = read(progress).decode().splitlines(keepends=True)[:3]
        self.write("progress", heading + first + second[:50])
        self.assertEqual(self.duplicates("--resume=" + progress).stdout, whole)
        self.assertFalse(os.path.exists(progress))
        page = json.loads(first)
        self.assertEqual(len(self.duplicates("--first=" + page["next"]).stdout.splitlines()), 1 + 1770 - len(page["pairs"]))
        for other in (heading.replace("people", "others") + first, "something else"):
            self.write("progress", other)
            self.assertIn("name a new file", self.duplicates("--resume=" + progress, status=6).stderr)
            self.assertEqual(read(progress).decode(), other)


if __name__ == "__main__":
    unittest.main(verbosity=2)
