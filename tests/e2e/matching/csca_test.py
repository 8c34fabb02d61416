#!build/venv/bin/python3 -B
"""Trust in passports as an agency keeps it: imported lists, a directory that is replaced, rules by country."""
import glob
import json
import os
import re
import shutil
import unittest

import support  # noqa: F401
from country import Country
from harness import BUILD, run, wait_for
from messages import matching
from served import MATCHING, PEOPLE, POLICY, Served, dg2, picture

ZONE = (b"P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<"
        b"L898902C36UTO7408122F1204159ZE184226B<<<<<10")


class CscaTest(Served):
    workers = 1
    policy = POLICY.replace("operations: [verify, compare,", "operations: [verify, compare, verify_document,")

    def configuration(self, more=""):
        return super().configuration(more) + "documents:\n  csca: trust\n  revocation: {default: soft, FR: hard}\n"

    def setUp(self):
        self.country = None
        super().setUp()

    def start(self, **options):
        if not self.country:
            self.country = Country(self.path("country"))
            self.take("country/csca.pem")
        return super().start(**options)

    def take(self, *files, status=0):
        """Imports these files; what it printed."""
        done = run(BUILD + "/biomatch", "csca", "import", *map(self.path, files), "--json", "--out=" + self.path("trust"),
                   "--signer=" + self.path("country/csca.pem"))
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return json.loads(done.stdout) if not status else done.stdout + done.stderr

    def ask(self, chip, sod, dg1=b""):
        return self.lane.call(MATCHING + "VerifyDocument", matching.VerifyDocumentRequest(
            purpose="gate", probe=picture(self.ada[0]), dg2=chip, sod=sod, dg1=dg1),
            matching.VerifyDocumentResponse).document

    def found(self, document, result, *findings):
        self.assertEqual(document.result, getattr(matching, "DOCUMENT_RESULT_" + result))
        self.assertEqual(document.authentic, result == "AUTHENTIC")
        self.assertEqual([remark.finding for remark in document.remarks],
                         [getattr(matching, "DOCUMENT_FINDING_" + name) for name in findings])

    def test_a_new_state(self):
        """A passport is undetermined until its state's certificate is imported; nobody tells the daemon."""
        chip = dg2(self.ada[1])
        other = Country(self.path("other"))
        sods = [state.sign(chip) for state in (self.country, other)]
        self.found(self.ask(chip, sods[0]), "AUTHENTIC", "REVOCATION_UNCHECKED")
        self.found(self.ask(chip, sods[1]), "UNDETERMINED", "SIGNER_UNKNOWN")
        self.country.list_revoked()
        report = self.take("country/csca.pem", "country/crl.pem", "other/csca.pem", "other/signer.pem")
        self.assertEqual(report["documentSigners"], 1)
        self.assertEqual(report["countries"], [{"country": "UT", "certificates": 2, "lists": 1, "new": 2, "gone": 0, "expired": 0}])
        wait_for(lambda: self.ask(chip, sods[1]).authentic, "the new state")
        self.found(self.ask(chip, sods[0]), "AUTHENTIC")
        page = self.daemon.page("/metrics")[1]
        self.assertIn('biomatch_documents_total{country="UT",result="AUTHENTIC"}', page)
        self.assertIn('biomatch_document_findings_total{country="unknown",finding="SIGNER_UNKNOWN"}', page)
        self.assertRegex(page, r'biomatch_csca_end_seconds\{country="UT"\} \d')
        self.assertRegex(page, r'biomatch_csca_list_end_seconds\{country="UT"\} \d')
        self.assertRegex(page, r'biomatch_csca_first_end_seconds \d')
        ends = {(end["what"], end["name"]) for end in json.loads(self.daemon.page("/status")[1])["ends"]}
        self.assertLessEqual({("passport_ca", "UT"), ("passport_list", "UT")}, ends)
        # A list that is overwritten in place leaves its directory unchanged.
        self.country.list_revoked("signer")
        shutil.copyfile(self.country.path("crl.pem"), glob.glob(self.path("trust/*-crl.pem"))[0])
        wait_for(lambda: not self.ask(chip, sods[0]).authentic, "the revocation")
        # One bad file is named, and costs nobody the rest.
        with open(self.path("trust/notes.txt"), "w", encoding="ascii") as file:
            file.write("damaged\n")
        wait_for(lambda: self.daemon.events("documents_incomplete"), "the name of the bad file")
        self.assertIn("notes.txt", self.daemon.log())
        self.assertTrue(self.ask(chip, sods[1]).authentic)
        # The directory now has a file that no import wrote.
        self.assertIn("notes.txt", self.take("country/csca.pem", status=6))

    def test_a_thousand_files(self):
        os.mkdir(self.path("many"))
        for n in range(1000):
            os.link(self.path("country/csca.pem"), self.path("many/%d.pem" % n))
        one = self.take("country/csca.pem")
        self.assertEqual(self.take(*("many/%d.pem" % n for n in range(1000))), one)
        self.assertEqual(self.take("many"), one)
        self.assertIn("FOLDER", run(BUILD + "/biomatch", "csca", "import", "--help").stdout)

    def test_zone(self):
        """The first data group is checked where it is sent, and leaves no trace."""
        chip, zone = dg2(self.ada[1]), b"\x61\x5b\x5f\x1f\x58" + ZONE
        sod = self.country.sign(chip, dg1=zone)
        self.found(self.ask(chip, sod, zone), "UNDETERMINED", "REVOCATION_UNCHECKED", "ISSUING_STATE")
        self.found(self.ask(chip, sod, zone.replace(b"L8989", b"L8988")), "NOT_AUTHENTIC",
                   "DIGEST", "REVOCATION_UNCHECKED", "CHECK_DIGITS", "ISSUING_STATE")
        for name, data in (("dg1", zone), ("dg2", chip), ("sod", sod)):
            with open(self.path(name), "wb") as file:
                file.write(data)
        done = run(BUILD + "/biomatch", "verify-document", self.path("dg2"), self.path("sod"), os.path.join(PEOPLE, "ada/01.jpg"),
                   "--dg1=" + self.path("dg1"), "--purpose=gate", *self.client_options(self.daemon.port, "lane", host="localhost"))
        self.assertEqual(done.returncode, 3, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"document +ISSUING_STATE \(undetermined\), UT\nremark +REVOCATION_UNCHECKED\n")
        os.remove(self.path("dg1"))
        self.daemon.stop()
        for directory, _, files in os.walk(self.dir):
            for name in files:
                with open(os.path.join(directory, name), "rb") as file:
                    self.assertIsNone(re.search(b"L898[89]02C3|7408122|1204159", file.read()), name)


if __name__ == "__main__":
    unittest.main(verbosity=2)
