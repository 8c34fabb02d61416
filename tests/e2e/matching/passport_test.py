#!build/venv/bin/python3 -B
"""VerifyDocument and Enrol: passports of a made-up state, signed with OpenSSL, and what a forger would try."""
import json
import os
import time
import unittest

import grpc

import support  # noqa: F401
from casework import SAME, Officer
from country import Country
from harness import BUILD, run, wait_for
from messages import common, enrolment, matching
from served import ENROLMENT, MATCHING, PEOPLE, POLICY, Served, dg2, picture, png, retaken, tlv
from shots import decoded, encoded

CREATED = enrolment.ENROL_OUTCOME_CREATED


def zone(age):
    """Returns the DG1 of a passport whose holder is so many years old."""
    def checked(text):
        return text + str(sum(int(c.replace("<", "0"), 36) * (7, 3, 1)[i % 3] for i, c in enumerate(text)) % 10)
    number, born, expiry, optional = map(checked, ("E12345678", "%02d0101" % ((time.gmtime().tm_year - age) % 100), "330101", "<" * 14))
    second = number + "CHN" + born + "F" + expiry + optional + checked(number + born + expiry + optional)[-1]
    return tlv("61", tlv("5f1f", ("P<CHNSPECIMEN<<TEST".ljust(44, "<") + second).encode()))


class PassportTest(Served):
    workers = 1
    policy = POLICY.replace("operations: [verify, compare,", "operations: [verify, compare, verify_document,") + """
  - name: counted
    legal_basis: test
    classes: [lane]
    operations: [verify_document]
    pictures: files
    target_fmr: 0.001
    attempts: {limit: 2, window: 1h}
    priority: lane
  - {name: arrival, legal_basis: test, classes: [lane], operations: [verify_document, enrol, cases], pictures: files, officers: stated,
     galleries: [people], target_fmr: 0.001,
     keep_image: true, cases: {open: [dead_end], keep: 1h}}
"""

    def configuration(self, more=""):
        return super().configuration(more) + "documents:\n  csca: country/csca.pem\n  crl: country/crl.pem\n"

    def setUp(self):
        self.country = None
        super().setUp()

    def start(self, **options):
        if not self.country:
            self.country = Country(self.path("country"))
            self.country.list_revoked()
        return super().start(**options)

    def ask(self, chip, sod, probe=None, purpose="gate"):
        return self.lane.call(MATCHING + "VerifyDocument", matching.VerifyDocumentRequest(
            purpose=purpose, probe=picture(probe or self.ada[0]), dg2=chip, sod=sod), matching.VerifyDocumentResponse)

    def found(self, finding, chip, sod):
        answer = self.ask(chip, sod)
        self.assertFalse(answer.document.authentic)
        self.assertEqual(answer.document.finding, getattr(matching, "DOCUMENT_FINDING_" + finding))
        self.assertGreater(answer.receipt.sequence, 0)
        return answer

    def test_an_officer_admits_the_holder_of_a_faceless_chip(self):
        chip = dg2(encoded(decoded(png(200, 200))))
        forged, genuine = (self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="arrival", subject_id="ada", reference=picture(self.ada[0]), document={"dg2": chip, "sod": self.country.sign(signed)}),
            enrolment.EnrolResponse) for signed in (dg2(self.ada[1]), chip))
        self.assertEqual((forged.case_id, genuine.reason), ("", common.REASON_NO_FACE))
        Officer(self.lane, "Chan", 1, "arrival").settle(genuine.case_id, SAME)
        self.assertEqual(self.lane.verify("ada", picture(self.ada[1])).decision, common.DECISION_MATCH)

    def test_two_verdicts(self):
        for block in (False, True):
            chip = dg2(self.ada[1], block)
            sod = self.country.sign(chip)
            answer = self.ask(chip, sod)
            self.assertEqual((answer.document.authentic, answer.document.finding, answer.document.country), (True, 0, "UT"))
            self.assertEqual(answer.face.decision, common.DECISION_MATCH)
            self.assertEqual(answer.face.basis.compared, 1)
            self.assertEqual(self.ask(chip, sod, self.strangers[0]).face.decision, common.DECISION_NO_MATCH)
            self.assertTrue(self.ask(chip, sod, self.strangers[0]).document.authentic)
            # Another's picture under this signature: the face matches, and the document is none.
            forged = dg2(self.strangers[0], block)
            answer = self.found("DIGEST", forged, sod)
            self.assertEqual(answer.face.decision, common.DECISION_NO_MATCH)
            self.assertEqual(self.ask(forged, sod, self.strangers[0]).face.decision, common.DECISION_MATCH)
            changed = bytearray(chip)
            changed[-2000] ^= 1
            self.found("DIGEST", bytes(changed), sod)

    def test_attempts(self):
        """A passport that others present is referred after a few of them, however it is padded, and the next passport is not."""
        chips = [dg2(self.ada[1]), dg2(self.ada[0])]
        sods = [self.country.sign(chip) for chip in chips]
        answers = [self.ask(chips[0] + bytes(n), sods[0], retaken(self.strangers[0]), "counted") for n in range(3)]
        self.assertEqual([answer.face.decision for answer in answers],
                         [common.DECISION_NO_MATCH, common.DECISION_NO_MATCH, common.DECISION_REFER])
        self.assertEqual(answers[2].face.reason, common.REASON_ATTEMPTS_EXCEEDED)
        self.assertGreater(answers[2].face.retry_after_ms, 0)
        self.assertTrue(answers[2].document.authentic)
        self.assertEqual(self.ask(chips[1], sods[1], self.ada[1], "counted").face.decision, common.DECISION_MATCH)

    def test_signers(self):
        chip = dg2(self.ada[1])
        other = Country(self.path("other"))
        self.assertEqual(self.found("SIGNER_UNKNOWN", chip, other.sign(chip)).document.country, "")
        self.country.make("second", "signer", "-CA", self.country.path("csca.pem"), "-CAkey", self.country.path("csca.key"))
        sod = self.country.sign(chip, "second")
        self.assertTrue(self.ask(chip, sod).document.authentic)
        # Its CSCA revokes it, and the daemon is not asked to look; the other signer's passports stay good.
        self.country.list_revoked("second")
        wait_for(lambda: self.ask(chip, sod).document.finding == matching.DOCUMENT_FINDING_SIGNER_REVOKED, "the revocation")
        self.assertTrue(self.ask(chip, self.country.sign(chip)).document.authentic)
        # A file that is none is refused, and what was read before stays.
        with open(self.country.path("csca.pem"), "w", encoding="ascii") as file:
            file.write("no certificate\n")
        wait_for(lambda: self.daemon.events("documents_refused"), "the refusal")
        self.assertTrue(self.ask(chip, self.country.sign(chip)).document.authentic)
        self.assertIn('biomatch_reload_refused{what="documents"} 1', self.daemon.page("/metrics")[1])

    def test_malformed(self):
        chip = dg2(self.ada[1])
        sod = self.country.sign(chip)
        for cut in (sod[:-1], sod[4:], b"\x77\x00", b"\x77\x80" + sod[4:], os.urandom(2000)):
            self.assertEqual(self.found("MALFORMED", chip, cut).document.remarks[0].field, "sod")
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "FIELD_MISSING", "sod", self.ask, chip, b"")
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "FIELD_MISSING", "dg2", self.ask, b"", sod)
        self.refused(grpc.StatusCode.RESOURCE_EXHAUSTED, "MESSAGE_TOO_LARGE", "sod", self.ask, chip, bytes(65537))
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "DOCUMENT_FACE", "dg2", self.ask, chip[:-1], sod)

    def test_audit_and_command_line(self):
        chip = dg2(self.ada[1])
        for name, data in (("dg2", chip), ("sod", self.country.sign(chip)), ("forged", self.country.sign(chip[:-1] + b"\0"))):
            with open(self.path(name), "wb") as file:
                file.write(data)
        common_options = ("--purpose=gate", *self.client_options(self.daemon.port, "lane", host="localhost"))
        for status, sod, probe, document in ((0, "sod", "ada/01.jpg", "AUTHENTIC"), (1, "sod", "bea/01.jpg", "AUTHENTIC"),
                                             (1, "forged", "ada/01.jpg", "DIGEST")):
            done = run(BUILD + "/biomatch", "verify-document", self.path("dg2"), self.path(sod), os.path.join(PEOPLE, probe),
                       *common_options)
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
            self.assertRegex(done.stdout, "document +" + document)
        done = run(BUILD + "/biomatch", "verify-document", self.path("dg2"), self.path("sod"), os.path.join(PEOPLE, "ada/01.jpg"),
                   "--json", *common_options)
        self.assertTrue(json.loads(done.stdout)["document"]["authentic"])
        export = self.path("export")
        done = run(BUILD + "/biomatch", "audit", "export", export, "--purpose=office", *common_options[1:3],
                   "--cert=" + self.path("pki/admin.pem"), "--key=" + self.path("pki/admin.key"))
        self.assertEqual(done.returncode, 0, done.stderr)
        shown = run(BUILD + "/biomatch", "audit", "show", export, "--json").stdout
        entries = json.loads("[" + shown.replace("}\n{", "},{") + "]")
        entries = [entry for entry in entries if entry.get("operation", "").endswith("/VerifyDocument")]
        self.assertEqual([(entry["document"], entry["outcome"]) for entry in entries],
                         [("AUTHENTIC", "MATCH"), ("AUTHENTIC", "NO_MATCH"), ("DIGEST", "MATCH"), ("AUTHENTIC", "MATCH")])
        self.assertTrue(all(len(entry["inputs"]) == 3 for entry in entries))


class EnrolTest(Served):
    workers = 1
    policy = POLICY + """  - {name: kiosk, legal_basis: test, classes: [lane], operations: [enrol, verify_document], pictures: files, galleries: [people],
     priority: lane, target_fmr: 0.001, min_age: 7, max_reference_age: {0: 10y}}
"""

    def configuration(self, more=""):
        return super().configuration(more) + "documents:\n  csca: country/csca.pem\n"

    def start(self, **options):
        self.country = Country(self.path("country"), "CN")
        return super().start(**options)

    def chip(self, dg1=b""):
        return {"dg2": dg2(self.ada[1]), "sod": self.country.sign(dg2(self.ada[1]), dg1=dg1), "dg1": dg1}

    def enrol(self, document, face=None, purpose="kiosk", **more):
        return self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose=purpose, request_id=os.urandom(8).hex(), gallery="people", subject_id="ada", reference=picture(face or self.ada[0]),
            document=document, **more), enrolment.EnrolResponse)

    def test_only_the_holder_of_an_authentic_chip_is_stored(self):
        chip, stranger, untrusted = self.chip(), self.strangers[0], common.REASON_DOCUMENT_UNTRUSTED
        foreign = Country(self.path("other")).sign(chip["dg2"])
        for changed, face, wanted in (({}, stranger, (common.REASON_PHOTOGRAPH_DIFFERS, common.DECISION_NO_MATCH, 0)),
                                      ({"dg2": dg2(stranger)}, stranger, (untrusted, common.DECISION_MATCH, matching.DOCUMENT_FINDING_DIGEST)),
                                      ({"sod": foreign}, None, (untrusted, common.DECISION_MATCH, matching.DOCUMENT_FINDING_SIGNER_UNKNOWN))):
            answer = self.enrol({**chip, **changed}, face)
            self.assertEqual((answer.reason, answer.comparison.decision, answer.document.finding), wanted)
            checked = self.lane.call(MATCHING + "VerifyDocument", matching.VerifyDocumentRequest(
                purpose="kiosk", probe=picture(face or self.ada[0]), **{**chip, **changed}), matching.VerifyDocumentResponse)
            step = common.STEP_CALL_OFFICER if changed else common.STEP_CAPTURE_AGAIN
            self.assertEqual((answer.next.step, checked.next.step, checked.face.HasField("next")), (step, step, False))
        child = self.chip(zone(5))
        self.assertEqual(self.enrol(child, age={"years": 30}).reason, common.REASON_UNDER_AGE)
        self.assertEqual(self.enrol({**child, "dg1": zone(30)}).reason, untrusted)
        self.assertEqual(self.lane.verify("ada", picture(self.ada[0])).reason, common.REASON_NO_REFERENCE)
        for name, file in ("dg1", zone(30)[5:]), ("dg2", self.ada[1]):
            verdict = self.enrol({**self.chip(zone(30)), name: file}).document
            self.assertEqual((verdict.result, verdict.finding), (matching.DOCUMENT_RESULT_NOT_AUTHENTIC, matching.DOCUMENT_FINDING_MALFORMED))
            self.assertEqual([one.field for one in verdict.remarks if one.finding != matching.DOCUMENT_FINDING_REVOCATION_UNCHECKED],
                             ["document." + name])
        answer = self.enrol({name: file + b"\0\0\x80" for name, file in self.chip(zone(30)).items()}, age={"years": 5})
        self.assertEqual((answer.outcome, answer.document.authentic, answer.comparison.decision), (CREATED, True, common.DECISION_MATCH))
        capture, photograph = (self.lane.verify("ada", picture(face)).raw.score for face in self.ada)
        self.assertGreater(capture, photograph)

    def test_wrong_requests(self):
        chip, page, invalid = self.chip(), {"picture": picture(self.ada[1])}, grpc.StatusCode.INVALID_ARGUMENT
        for name in "sod", "dg2":
            self.refused(invalid, "FIELD_MISSING", "document." + name, self.enrol, {**chip, name: b""})
        for document in enrolment.Document(), {**chip, **page}:
            self.refused(invalid, "INVALID_ARGUMENT", "document", self.enrol, document)
        self.refused(invalid, "INVALID_ARGUMENT", "capture", self.enrol, chip, capture=page["picture"])
        for document, purpose in (chip, "gate"), (page, "kiosk"):
            self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "", self.enrol, document, purpose=purpose)

    def test_command_line(self):
        for name, data in self.chip(zone(5)).items():
            with open(self.path(name), "wb") as file:
                file.write(data)
        chip = "--dg2=dg2 --sod=sod "
        for words, status, printed in ((chip + "--dg1=dg1", 3, "UNDER_AGE"), (chip + "--age=5", 3, "UNDER_AGE"),
                                       (chip + "--issued=2001-01-01", 3, "REFERENCE_TOO_OLD"), ("--dg2=dg2 --sod=dg1", 3, "document +MALFORMED"),
                                       (chip, 0, "(?s)CREATED.*document +AUTHENTIC.*comparison +MATCH"), ("--dg2=dg2", 2, "needs both"),
                                       (chip + "--document=dg2", 2, "only one"), ("--age=5", 2, "--age needs"),
                                       ("--dg2=dg2 --sod=lost", 6, "read the SOD")):
            done = run(BUILD + "/biomatch", "enrol", "people", "ada", PEOPLE + "/ada/01.jpg", *words.split(), "--purpose=kiosk",
                       *self.client_options(self.daemon.port, "lane"), cwd=self.path("."))
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
            self.assertRegex(done.stdout + done.stderr, printed)


class NoTrustTest(Served):
    workers = 1
    policy = PassportTest.policy

    def test_nothing_configured(self):
        chip = dg2(self.ada[1])
        self.refused(grpc.StatusCode.FAILED_PRECONDITION, "CSCA_MISSING", "", self.lane.call, MATCHING + "VerifyDocument",
                     matching.VerifyDocumentRequest(purpose="gate", probe=picture(self.ada[0]), dg2=chip, sod=b"\x77\x00"),
                     matching.VerifyDocumentResponse)


if __name__ == "__main__":
    unittest.main(verbosity=2)
