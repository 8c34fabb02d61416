#!build/venv/bin/python3 -B
# Build: release
"""A gallery is deleted with its subjects by one command: alone, with a standby, and on a shared log."""
import os
import unittest

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, ROOT, digests, needs, wait_for
from messages import audit, common
from persons import RECORDS_POLICY
from postgres import Postgres
from served import Served

ERASER = '  - {name: eraser, legal_basis: test, classes: [admin], galleries: ["*"], priority: bulk, operations: [admin, delete]}\n'
PEOPLE = 300  # more than one step erases


class Deleting(Served):
    workers = 1
    policy = RECORDS_POLICY + ERASER

    def setUp(self):
        super().setUp()
        self.ann, self.eve = (common.Probe(template=self.lane.extract(data)) for data in (self.ada[0], self.strangers[0]))
        self.daemon.stop()

    def fill(self, desk, people):
        desk.does("Admin.CreateGallery", purpose="office", name="people")
        desk.enrol("ann", self.ann)
        self.case = desk.duplicate("applicant", self.ada[1])
        desk.expect("ann")
        for n in range(people - 1):
            desk.enrol("p%d" % n, self.eve)

    def delete(self, machine, *words, purpose="eraser"):
        done = machine.ask_as("admin", purpose, "gallery", "delete", "people", *words)
        return done.returncode, " ".join((done.stdout + done.stderr).split())

    def assert_refused(self, text, machine, *words, **more):
        status, said = self.delete(machine, *words, **more)
        self.assertTrue(status, said)
        self.assertIn(text, said)

    def assert_erased(self, *machines):
        wait_for(lambda: len({one.daemon.metrics()["biomatch_changes_total"] for one in machines}) == 1, "one place in the log")
        for one in machines:
            one.daemon.wait_until_idle("erasure")
            self.assertEqual(one.daemon.metrics()["biomatch_galleries_to_erase"], 0)
            self.assertEqual(one.desk("Enrolment.GetSubject", subject_id="ann"), "GALLERY_UNKNOWN")
            self.assertEqual(one.desk.case(self.case), "CASE_UNKNOWN")
            one.offline("--fsck")


class GalleryDeleteTest(Deleting):
    def test_guards_and_a_kill(self):
        alone = Site(self, "alone")
        alone.serve(BUILD)
        self.fill(alone.desk, PEOPLE)
        self.assert_refused("--subjects=300", alone)
        for wrong in (PEOPLE - 4, PEOPLE + 4):
            self.assert_refused("GALLERY_NOT_EMPTY", alone, "--subjects=%d" % wrong)
        self.assert_refused("PURPOSE_DENIED", alone, "--subjects=300", purpose="office")
        alone.desk.does("Admin.PlaceLegalHold", subject_id="p7", matter="order")
        self.assert_refused("LEGAL_HOLD", alone, "--subjects=300")
        alone.desk.does("Admin.ReleaseLegalHold", subject_id="p7", matter="order")
        first = self.delete(alone, "--subjects=297", "--request-id=once")
        self.assertIn("with 300 subjects and 300 encounters", first[1])
        alone.kill()
        wait_for(alone.start().ready, "readiness")
        self.assert_erased(alone)
        # The name is free. A late repetition does not delete the new gallery.
        alone.desk.does("Admin.CreateGallery", purpose="office", name="people")
        alone.desk.enrol("ann", self.ann)
        self.assertEqual(self.delete(alone, "--subjects=297", "--request-id=once"), first)
        self.assertEqual(alone.desk.does("Admin.GetGallery", purpose="office", name="people").gallery.subjects, 1)
        entries = alone.desk.does("Admin.QueryAudit", purpose="office", gallery="", operations=["DeleteGallery"]).entries
        self.assertEqual([entry.erased for entry in map(audit.AuditEntry.FromString, entries) if entry.erased], [PEOPLE])


class ReplicasTest(Deleting):
    def test_standby(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        leader = Site(self, "leader")
        standby = Site(self, "standby", follow(leader, None))
        leader.serve(BUILD)
        self.fill(leader.desk, 3)
        standby.copy_from(leader).serve(BUILD)
        self.assertEqual(self.delete(leader, "--subjects=3")[0], 0)
        self.assert_erased(leader, standby)

    @needs("postgres")
    def test_shared_log(self):
        self.postgres = Postgres(self)
        one, other = (Site(self, name).share() for name in ("one", "other"))
        one.offline("--log-init")
        one.serve(BUILD)
        other.serve(BUILD)
        self.fill(one.desk, PEOPLE)
        self.assertEqual(self.delete(one, "--subjects=300")[0], 0)
        self.assert_erased(one, other)
        self.assertEqual(*digests(one, other)[1])
        self.assertEqual(self.postgres.ask("SELECT count(*) FROM biomatch.entry WHERE owner IS NOT NULL AND sealed IS NOT NULL"), "0")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
