#!build/venv/bin/python3 -B
# Build: release
"""1.3.0 derives blocks from its cases. They become referrals with the same scope and end, and a lifted one stays away."""
import unittest

import support  # noqa: F401
from casework import DIFFERENT
from daemons import Site
from harness import BUILD, digests, needs
from lasting import Lasting, face, gate, level, said, settle
from messages import cases
from postgres import Postgres
from released_sites import Left, LeftSite
from remains import Remains
from served import POLICY

ENROLMENT = cases.REFERRAL_STOPS_ENROLMENT
WRITES, FACE = cases.REFERRAL_STOPS_WRITES, cases.REFERRAL_STOPS_FACE


def referrals(site: Site, subject: str) -> list[cases.StandingReferral]:
    return list(site.desk.does("Case.ListReferrals", subject_id=subject).referrals)


def stops(site: Site, subject: str) -> list[int]:
    return [one.stops for one in referrals(site, subject)]


def lift(site: Site, subject: str) -> None:
    site.desk.does("Case.LiftReferral", subject_id=subject, officer="senior", rank=3)


class Conversion(Left, Lasting):
    policy = POLICY + """
  - {name: desk, legal_basis: test, classes: [admin], galleries: ['*'], priority: lane, target_fmr: 0.001, target_fpir: 0.1, gallery_size: 100,
     max_candidates: 2, operations: [verify, enrol, update, cases], faces_differ: refer, cases: {open: [duplicate, faces_differ], keep: 1d}}
  - {name: border, legal_basis: test, classes: [admin], galleries: ['*'], priority: lane, target_fmr: 0.001, operations: [verify],
     cases: {open: [refer], keep: 1h}}
galleries:
  people: {standing: all, faces_differ: refer, target_fmr: 0.001, duplicate_check: new_subjects}
  others: {standing: all}
"""

    def left_site(self, name: str) -> Site:
        site = LeftSite(self, name)
        kinds = {item.partition(b"/")[0] for item in Remains(self.path("store.key")).of_store(site.path("store")).items}
        self.assertEqual((b"case" in kinds, b"referral" in kinds), (True, False), kinds)
        return site

    def test_a_store_and_a_dump(self) -> None:
        """Under 1.3.0, officers have decided four cases, and then a dump was made.

        Iris's face was refused as an enrolment of fay, and as bea at the border. `alias` was found to be hana. A further
        case of hana is open, and a later one has confirmed her own face."""
        known = self.unpack("1.3.0+7c83d6b", "blocks")
        site, refused, swapped = self.left_site("site"), known["refused"], known["swapped"]

        def check() -> None:
            site.daemon.wait_until_idle("case_conversion")
            self.assertEqual([stops(site, one) for one in ("fay", "bea", "alias", "hana")], [[WRITES, FACE], [FACE], [ENROLMENT], []])
            self.assertEqual({(one.case_id, one.endpoint, one.until.seconds) for one in referrals(site, "fay")},
                             {(refused["case_id"], refused["endpoint"], refused["opened"] + 86400)})
            self.assertEqual(referrals(site, "bea")[0].until.seconds, swapped["opened"] + 3600)
            self.assertEqual((site.desk.enrol("fay", face("iris")).case_id, gate(site, "fay")), (refused["case_id"], "MATCH"))
        site.serve(BUILD)
        check()
        self.bring_back(site, "--load", close=False)
        self.close_replay(site.daemon)
        check()

        # The bar may be an honest renewal's. It shows in the other gallery's case, but needs no senior and stops no gate.
        site.desk.does("Admin.CreateGallery", purpose="office", name="others")
        alias = {"gallery": "others", "subject_id": "alias"}
        arrival = settle(site, site.desk.does("Enrolment.Enrol", reference=face("hana"), **alias).case_id, cases.CASE_FINDING_ENROL)
        self.assertEqual((arrival.referral.stops, arrival.min_rank), (ENROLMENT, 0))
        self.assertEqual(said(site.desk.does("Matching.Verify", purpose="border", probe=face("hana"), **alias)), "MATCH")

    @needs("postgres")
    def test_a_shared_log(self) -> None:
        """Under 1.3.0, strangers' faces were offered for hana, bea, ada and fay. Officers have refused all but the first.

        Fay's own face was then confirmed, and she was merged into faye."""
        case = self.unpack("1.3.0+7c83d6b", "blocks_log")["cases"]
        self.postgres = Postgres(self)
        self.load_log()
        new, old = LeftSite(self, "new").share(), self.left_site("old").share()
        self.serve(new).daemon.wait_until_idle("case_conversion")
        self.assertEqual(said(new.desk.enrol("hana", face("hana"))), "EARLIER_FINDING")
        self.assertEqual(stops(new, "bea"), [WRITES, FACE])
        lift(new, "bea")
        self.assertEqual((new.desk.enrol("ada", face("elsa")).case_id, stops(new, "ada")), (case["ada"], [WRITES, FACE]))
        self.assertEqual((new.desk.enrol("faye", face("iris")).case_id, stops(new, "faye"), stops(new, "fay")), (case["fay"], [FACE], []))
        self.assertEqual(referrals(new, "faye")[0].subject_id, "faye")

        # Neither the other node's conversion nor a review of the case brings the lifted referral back.
        self.serve(old).daemon.wait_until_idle("case_conversion")
        old.desk.does("Case.ReviewCase", case_id=case["bea"], finding=DIFFERENT, note="seen", officer="senior", rank=3)
        self.assertEqual((said(new.desk.enrol("bea", face("bea"))), stops(new, "bea")), ("CREATED", []))
        level(new, old)
        self.assertEqual((stops(old, "bea"), stops(old, "faye")), ([], [FACE]))
        self.assertEqual(*digests(new, old)[1])


if __name__ == "__main__":
    unittest.main(verbosity=2)
