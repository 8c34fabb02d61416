#!build/venv/bin/python3 -B
"""Cases, look-alikes, lists and renewals belong to a person: beside merges, expiry, erasure, holds, exports and dumps."""
import os
import unittest

import support  # noqa: F401
from facefirst import LOOSE, Lanes
from harness import ROOT, wait_for
from messages import common
from persons import RECORDS_POLICY, Desk, make_keys
from served import Client


class RecordsTest(Lanes):
    """Ada's two photographs play the twins Ann and Amy. An applicant was refused with Bea's picture."""

    workers = 1
    policy = RECORDS_POLICY.replace("officers: stated,", "officers: stated, faces_differ: store,") + LOOSE % ("loose", "renewals: true")

    def setUp(self):
        super().setUp()
        self.desk = desk = Desk(self, self.daemon.port)
        self.ann, self.amy, self.bea, self.eve = (common.Probe(template=self.lane.extract(data)) for data in self.ada + self.strangers[:2])
        for subject in ("ann", "amy", "bea"):
            desk.enrol(subject, getattr(self, subject), encounter={"encounter_id": subject + "-1"})
        desk.twins("ann", "amy")
        desk.expect("ann", "bea", "applicant")
        self.case = desk.duplicate("applicant", self.strangers[0])

    def test_they_follow_a_merge(self):
        desk = self.desk
        desk.does("Enrolment.MergeSubjects", subject_id="ann", target_subject_id="ann2")
        desk.does("Enrolment.MoveEncounter", subject_id="amy", encounter_id="amy-1", target_subject_id="amy2")
        desk.does("Enrolment.MergeSubjects", subject_id="bea", target_subject_id="bea2")
        self.assertTrue(desk.refers("ann2", self.amy))
        self.assertEqual((desk.listed(self.bea), desk.case(self.case)), (["bea2"], ["applicant", "bea2"]))
        for gone in ("ann", "amy", "bea"):
            self.assertEqual(desk("Enrolment.DeleteSubject", subject_id=gone), "NO_REFERENCE")
        # Both were on the list and in the case. An officer cannot make one person their own look-alike.
        self.assertEqual(desk("Enrolment.MergeSubjects", subject_id="applicant", target_subject_id="bea2"), "EARLIER_FINDING")
        desk.does("Case.LiftReferral", subject_id="applicant", officer="senior", rank=3)
        self.assertEqual(desk.does("Enrolment.MergeSubjects", subject_id="applicant", target_subject_id="bea2").encounters_moved, 0)
        self.assertEqual((desk.places(), desk.case(self.case)), ([2], ["bea2", "bea2"]))
        desk.does("Case.ClaimCase", case_id=self.case, officer="o", rank=1)
        desk.does("Case.DecideCase", case_id=self.case, officer="o", rank=1, finding="CASE_FINDING_DIFFERENT")
        self.assertFalse(self.held_of("bea2").get("look_alikes"))
        desk.does("Enrolment.MergeSubjects", subject_id="amy2", target_subject_id="ann2")
        self.assertFalse(desk.refers("ann2", self.amy))

    def test_they_outlive_a_reference(self):
        desk = self.desk
        desk.expire("ann", "ann-1")
        desk.enrol("ann", self.ann, encounter={"encounter_id": "ann-1"})
        self.assertTrue(desk.refers("ann", self.amy))
        self.assertEqual(desk.places(), [3])
        desk.does("Enrolment.DeleteEncounter", subject_id="bea", encounter_id="bea-1")
        self.assertEqual((desk.places(), desk.case(self.case)), ([2], "CASE_UNKNOWN"))
        # A finding about two people who are both gone would stay for ever.
        desk.expire("ann", "ann-1")
        desk.expire("amy", "amy-1")
        self.assertEqual(desk("Enrolment.DeleteSubject", subject_id="amy"), "NO_REFERENCE")
        desk.enrol("ann", self.ann)
        self.assertEqual(desk.listed(self.ann), ["ann"])

    def test_a_person_without_encounters_and_a_hold(self):
        desk = self.desk
        desk.twins("bea", "applicant")
        held = self.held_of("applicant")
        self.assertEqual([len(held.get(part, ())) for part in ("encounters", "cases", "expected", "look_alikes")], [0, 1, 1, 1])
        self.assertNotIn('"bea"', str(held).replace("'", '"'))
        desk.does("Admin.PlaceLegalHold", subject_id="bea", matter="order")
        desk.does("Enrolment.MergeSubjects", subject_id="bea", target_subject_id="bea2")
        self.assertEqual(desk("Enrolment.DeleteSubject", subject_id="applicant"), "LEGAL_HOLD")
        desk.does("Admin.CreateGallery", purpose="office", name="others")
        self.assertEqual(desk("Enrolment.UpdateEncounterGalleries", subject_id="bea2", encounter_id="bea-1", galleries=["others"]), "LEGAL_HOLD")
        self.assertEqual((desk.places(), desk.case(self.case)), ([3], ["applicant", "bea2"]))
        desk.does("Admin.ReleaseLegalHold", subject_id="bea2", matter="order")
        self.assertEqual(desk.does("Enrolment.DeleteSubject", subject_id="applicant").encounters_deleted, 0)
        self.assertEqual((desk.places(), desk.case(self.case)), ([2], "CASE_UNKNOWN"))
        self.assertEqual(desk("Enrolment.DeleteSubject", subject_id="applicant"), "NO_REFERENCE")

    def renewals(self):
        return [(one.subject_id, one.encounter_id) for one in self.desk.does("Enrolment.ListRenewals").renewals]

    def test_a_dump_under_another_key_and_a_renewal(self):
        worn = self.narrow("loose")[0]
        (_, encounter), = wait_for(self.renewals, "the renewal")
        self.desk.enrol("spare", self.eve, encounter={"encounter_id": "spare"})
        self.desk.does("Enrolment.MergeSubjects", subject_id=worn, target_subject_id="spare")
        # Of this passenger the store has no id. The other gallery has more items than one record takes.
        self.desk.expect("nobody")
        self.desk.does("Admin.CreateGallery", purpose="office", name="others")
        for n in range(200):
            self.desk.expect("nobody", name=str(n), gallery="others")
        make_keys(self)
        self.offline("--dump=" + self.path("dump"), "--key=" + self.path("seal.pub"))
        self.assertEqual(self.daemon.stop(), 0)
        self.empty_store()
        os.unlink(self.path("store.key"))
        self.cert("key", self.path("store.key"))
        self.offline("--load=" + self.path("dump"), "--key=" + self.path("seal.key"))
        self.daemon = self.start()
        self.close_replay(self.daemon)
        self.desk = desk = Desk(self, self.daemon.port)
        amy, bea = (common.Probe(template=Client(self, self.daemon.port, "lane").extract(data)) for data in (self.ada[1], self.strangers[0]))
        self.assertTrue(desk.refers("ann", amy))
        self.assertEqual((desk.listed(bea), desk.places()), (["bea"], [3]))
        self.assertEqual(desk.places(gallery="others"), [0] * 200)
        desk.does("Case.ClaimCase", case_id=self.case, officer="o", rank=1)
        self.assertEqual(desk.does("Case.GetCase", case_id=self.case).image.data, self.strangers[0])
        self.assertEqual(self.renewals(), [("spare", encounter)])
        desk.does("Enrolment.DeleteEncounter", subject_id="spare", encounter_id=encounter)
        self.assertEqual(self.renewals(), [])
        desk.does("Enrolment.DeleteSubject", subject_id="applicant")
        self.assertEqual(desk.case(self.case), "CASE_UNKNOWN")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
