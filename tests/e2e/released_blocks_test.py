#!/usr/bin/python3 -B
# Needs: former
# Build: release
"""1.3.0 derives blocks from its cases. They become referrals with the same scope and end, and a lifted one stays away."""
import unittest

from casework import DIFFERENT
from daemons import Site
from harness import BUILD, FACEPLUGIN, ROOT, digests, needs
from lasting import Lasting, face, gate, level, said, settle, verify
from messages import cases
from postgres import Postgres
from served import POLICY

FORMER = ROOT + "/build/former/7c83d6b/build/release"
ENROLMENT = cases.REFERRAL_STOPS_ENROLMENT
WRITES, FACE = cases.REFERRAL_STOPS_WRITES, cases.REFERRAL_STOPS_FACE


def referrals(site: Site, subject: str) -> list[cases.StandingReferral]:
    return list(site.desk.does("Case.ListReferrals", subject_id=subject).referrals)


def stops(site: Site, subject: str) -> list[int]:
    return [one.stops for one in referrals(site, subject)]


def lift(site: Site, subject: str) -> None:
    site.desk.does("Case.LiftReferral", subject_id=subject, officer="senior", rank=3)


class Conversion(Lasting):
    pack, workers = FACEPLUGIN, 1
    policy = POLICY + """
  - {name: desk, legal_basis: test, classes: [admin], galleries: ['*'], priority: lane, target_fmr: 0.001, target_fpir: 0.1, gallery_size: 100,
     max_candidates: 2, operations: [verify, enrol, update, cases], faces_differ: refer, cases: {open: [duplicate, faces_differ], keep: 1d}}
  - {name: border, legal_basis: test, classes: [admin], galleries: ['*'], priority: lane, target_fmr: 0.001, operations: [verify],
     cases: {open: [refer], keep: 1h}}
galleries:
  people: {standing: all, faces_differ: refer, target_fmr: 0.001, duplicate_check: new_subjects}
  others: {standing: all}
"""

    def test_a_store_and_a_dump(self) -> None:
        site = self.begin(Site(self, "site", build=FORMER))
        refused = settle(site, site.desk.enrol("fay", face("iris")).case_id, DIFFERENT)
        swapped = settle(site, verify(site, "bea", "iris").attempt_case_id, DIFFERENT)
        settle(site, site.desk.enrol("alias", face("hana")).case_id)
        site.desk.enrol("hana", face("june"))
        settle(site, site.desk.enrol("hana", face("hana")).case_id)
        self.save(site, "--dump")

        def check() -> None:
            site.daemon.wait_until_idle("case_conversion")
            self.assertEqual([stops(site, one) for one in ("fay", "bea", "alias", "hana")], [[WRITES, FACE], [FACE], [ENROLMENT], []])
            self.assertEqual({(one.case_id, one.endpoint, one.until.seconds) for one in referrals(site, "fay")},
                             {(refused.case_id, refused.endpoint, refused.opened_at.seconds + 86400)})
            self.assertEqual(referrals(site, "bea")[0].until.seconds, swapped.opened_at.seconds + 3600)
            self.assertEqual((site.desk.enrol("fay", face("iris")).case_id, gate(site, "fay")), (refused.case_id, "MATCH"))
        site.serve(BUILD)
        check()
        self.bring_back(site, "--load")
        check()

        # The bar may be an honest renewal's. It shows in the other gallery's case, but needs no senior and stops no gate.
        site.desk.does("Admin.CreateGallery", purpose="office", name="others")
        alias = {"gallery": "others", "subject_id": "alias"}
        arrival = settle(site, site.desk.does("Enrolment.Enrol", reference=face("hana"), **alias).case_id, cases.CASE_FINDING_ENROL)
        self.assertEqual((arrival.referral.stops, arrival.min_rank), (ENROLMENT, 0))
        self.assertEqual(said(site.desk.does("Matching.Verify", purpose="border", probe=face("hana"), **alias)), "MATCH")

    @needs("postgres")
    def test_a_node_that_is_not_updated_yet(self) -> None:
        self.postgres = Postgres(self)
        new, old = Site(self, "new").share(), Site(self, "old", build=FORMER).share()
        old.offline("--log-init")
        self.begin(old)
        waiting = self.serve(new).desk.enrol("fay", face("iris")).case_id
        new.daemon.wait_until_idle("case_conversion")

        # The job is over, so each write has to convert for itself.
        lifted = old.desk.enrol("bea", face("june")).case_id
        self.assertEqual(said(new.desk.enrol("bea", face("bea"))), "EARLIER_FINDING")
        settle(old, lifted, DIFFERENT)
        lift(new, "bea")
        old.desk.does("Case.ReviewCase", case_id=lifted, finding=DIFFERENT, note="seen", officer="senior", rank=3)
        self.assertEqual((said(new.desk.enrol("bea", face("bea"))), stops(new, "bea")), ("CREATED", []))

        settle(old, waiting, DIFFERENT)
        self.assertEqual((new.desk.enrol("fay", face("iris")).case_id, stops(new, "fay")), (waiting, [WRITES, FACE]))
        settle(old, old.desk.enrol("fay", face("fay")).case_id)
        old.desk.does("Enrolment.MergeSubjects", subject_id="fay", target_subject_id="faye")
        self.assertEqual((new.desk.enrol("faye", face("iris")).case_id, stops(new, "faye"), stops(new, "fay")), (waiting, [FACE], []))
        self.assertEqual(referrals(new, "faye")[0].subject_id, "faye")

        old.serve(BUILD)
        old.daemon.wait_until_idle("case_conversion")
        level(new, old)
        self.assertEqual((stops(old, "bea"), stops(old, "faye")), ([], [FACE]))
        self.assertEqual(*digests(new, old)[1])


if __name__ == "__main__":
    unittest.main(verbosity=2)
