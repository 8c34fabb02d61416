#!build/venv/bin/python3 -B
"""Real documents in VerifyDocument: mainland China's permits, and the date of birth in a chip."""
import datetime
import os
import re
import unittest

import support  # noqa: F401
from country import Country
from harness import ROOT
from messages import common, matching
from served import MATCHING, POLICY, Served, dg2, picture, tlv
from sharing import own_daemon, shares_daemon

PURPOSE = """  - {name: kiosk, legal_basis: test, classes: [lane], operations: [verify_document], pictures: files, priority: lane, target_fmr: 0.001,
     min_age: 7, max_reference_age: {0: 2y, 18: 10y}}
"""
NAMES = "AAAAAAAAAAAASPECIMEN<<TEST<<<<" + "F".ljust(30, "<")
UNDER_AGE, TOO_OLD = common.REASON_UNDER_AGE, common.REASON_REFERENCE_TOO_OLD
YEAR = datetime.datetime.now(datetime.timezone.utc).year


def checked(text):
    return text + str(sum(int(c.replace("<", "0"), 36) * (7, 3, 1)[i % 3] for i, c in enumerate(text)) % 10)


def passport(birth):
    number, born, expiry, optional = map(checked, ("E12345678", birth, "330101", "<" * 14))
    last = checked(number + born + expiry + optional)[-1]
    return "POCHNSPECIMEN<<TEST".ljust(44, "<") + number + "CHN" + born + "F" + expiry + optional + last


def permit(birth):
    parts = [checked(part) for part in ("CA0000001", "330101", birth)]
    return "CS%s<%s" % ("<".join(parts), checked("".join(parts))[-1]) + NAMES


def aged(years, rest="0101"):
    return "%02d%s" % ((YEAR - years) % 100, rest)


@shares_daemon
class PapersTest(Served):
    workers = 1
    policy = POLICY + PURPOSE

    def configuration(self, more=""):
        return super().configuration(more) + "documents:\n  csca: china/csca.pem\n"

    def setUp(self):
        self.china = None
        super().setUp()

    def start(self, **options):
        self.china = self.china or Country(self.path("china"), "CN")
        return super().start(**options)

    def ask(self, zone, signed=None, state=None, signer="signer", **fields):
        """Sends a chip with this zone. Its EF.SOD is for the zone `signed`, if there is one."""
        chip, dg1, signed_dg1 = dg2(self.ada[1]), *(tlv("61", tlv("5f1f", text.encode())) for text in (zone, signed or zone))
        sod = (state or self.china).sign(chip, signer, signed_dg1)
        request = matching.VerifyDocumentRequest(purpose="kiosk", probe=picture(self.ada[0]), dg2=chip, sod=sod, dg1=dg1, **fields)
        return self.lane.call(MATCHING + "VerifyDocument", request, matching.VerifyDocumentResponse)

    def test_permits(self):
        """The first lines are those of the published specimens."""
        self.china.make("permits", "permits", "-CA", self.china.path("csca.pem"), "-CAkey", self.china.path("csca.key"), "-CAcreateserial")
        for line in "CSC000000004<2404200<8108038<6", "CSCA32732010<2901178<8108038<2", "CDL000000007<2508197<8208031<6":
            for signer in "signer", "permits":
                answer = self.ask(line + NAMES, signer=signer)
                self.assertEqual((answer.document.authentic, answer.document.country, answer.face.decision), (True, "CN", common.DECISION_MATCH))
        self.assertEqual(self.ask("CSC000000004<2404200<8108038<7" + NAMES).document.finding, matching.DOCUMENT_FINDING_CHECK_DIGITS)
        document = self.ask(permit("810803"), state=Country(self.path("france"), "FR")).document
        self.assertEqual((document.result, document.finding), (matching.DOCUMENT_RESULT_NOT_AUTHENTIC, matching.DOCUMENT_FINDING_ISSUING_STATE))

    def test_signed_birth_before_the_stated_one(self):
        for birth, age, reason in ((aged(4), None, UNDER_AGE), (aged(4), {"years": 30}, UNDER_AGE), (aged(30), {"years": 4}, 0), (aged(90), None, 0),
                                   (aged(4), {"years": 104}, 0), (aged(4), {"date_of_birth": str(YEAR - 104)}, 0),
                                   (aged(6, "<<<<"), None, UNDER_AGE), (aged(8, "<<<<"), {"years": 4}, 0), (aged(0, "<<<<"), None, UNDER_AGE),
                                   (aged(4, "0000"), None, UNDER_AGE), (aged(4, "06<<"), None, UNDER_AGE),
                                   ("<<<<<<", None, 0), ("<<<<<<", {"years": 4}, UNDER_AGE), (aged(4, "1301"), {"years": 30}, 0)):
            for zone in passport(birth), permit(birth):
                with self.subTest(zone=zone, age=age):
                    answer = self.ask(zone, age=age)
                    self.assertEqual((answer.document.authentic, answer.face.reason), (True, reason))

    def test_age_of_the_reference(self):
        captured = {"seconds": int(datetime.datetime(YEAR - 4, 1, 1).timestamp())}
        self.assertEqual(self.ask(passport(aged(12)), reference_captured_at=captured).face.reason, TOO_OLD)
        self.assertEqual(self.ask(passport(aged(40)), reference_captured_at=captured, age={"years": 12}).face.reason, 0)

    def test_unproven_birth_lifts_no_limit(self):
        self.assertEqual(self.ask(passport(aged(30)), signed=passport(aged(4)), age={"years": 4}).face.reason, UNDER_AGE)
        self.assertEqual(self.ask(passport(aged(4)), state=Country(self.path("unknown"), "CN")).face.reason, UNDER_AGE)

    @own_daemon
    def test_birth_is_not_kept(self):
        self.assertEqual(self.ask(passport(aged(4, "0317"))).face.reason, UNDER_AGE)
        kept = (self.daemon.log() + self.daemon.page("/metrics")[1]).encode()
        self.assertEqual(self.daemon.stop(), 0)
        with open(self.path("store/data.mdb"), "rb") as file:
            kept += file.read()
        self.assertIsNone(re.search(rb"%d-03-17|%s" % (YEAR - 4, checked(aged(4, "0317")).encode()), kept))


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
