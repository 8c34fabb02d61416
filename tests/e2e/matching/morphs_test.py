#!build/venv/bin/python3 -B
# Build: release
"""The morph check. Faces are drawn, and a morph is the sum of two; tests/accuracy/morphs.py measures with real ones."""
import json
import os
import re
import shutil
import signal
import statistics
import unittest

import grpc
import numpy as np
import yaml

import support  # noqa: F401
from applications import KIOSK, MORPHS, blend
from casework import Officer
from country import Country
from daemons import Site, follow
from drawn import DIM, Crowd, Seal, unit
from facefirst import MATCH, NO_MATCH, REFER, Lanes
from harness import BUILD, MODEL, PACK, ROOT, run, wait_for
from messages import admin, cases, common, enrolment, matching
from served import ADMIN, ENROLMENT, MATCHING, PEOPLE, POLICY, Client, dg2, pack_with, picture, read
from turned import make_pack

CASES = "/biomatch.v1.CaseService/"
MORE = """  - {name: desk, legal_basis: test, classes: [admin], operations: [cases, image], officers: stated, galleries: [people], priority: bulk}
  - {name: standby, legal_basis: test, classes: [standby], operations: [follow], priority: bulk}
  - {name: stage, legal_basis: test, classes: [lane], operations: [compare], pictures: files, target_fmr: 0.0001, priority: bulk, rehearsal: true}
  - {name: kept, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, galleries: [people], priority: bulk, keep_image: true}
"""
CHECKS = 'biomatch_morph_checks_total{purpose="%s",result="%s"}'
CREATED, REFUSED = enrolment.ENROL_OUTCOME_CREATED, enrolment.ENROL_OUTCOME_REFER


class Kiosk(Lanes):
    workers = 1
    policy = (POLICY + MORE + KIOSK % ("kiosk", MORPHS) + KIOSK % ("limited", MORPHS + ", attempts: {limit: 2, window: 1h}")
              + KIOSK % ("elsewhere", MORPHS.replace("people", "others")) + KIOSK % ("strict", "morphs: {gallery: people, bpcer: 5e-6, gallery_size: 2}"))

    def configuration(self, more=""):
        if not hasattr(self, "country"):
            self.country = Country(self.path("country"))
        return super().configuration(more) + "documents:\n  csca: %s\n" % self.path("country/csca.pem")

    def setUp(self):
        super().setUp()
        self.seal, self.chance = Seal(self.path("store.key")), np.random.default_rng(1)
        self.ann, self.bea, self.cat = unit(self.chance.normal(size=(3, DIM)))

    def shot(self, face, cosine=0.85):
        """A picture of the face; two of them score about 0.72."""
        return self.seal.probe(cosine * unit(face) + (1 - cosine ** 2) ** 0.5 * unit(self.chance.normal(size=DIM)))

    def register(self, **faces):
        for name, face in faces.items():
            self.assertEqual(self.lane.enrol(name, self.shot(face), request_id=os.urandom(8).hex()).outcome, CREATED)

    def compare(self, capture, photograph, purpose="kiosk"):
        return self.lane.call(MATCHING + "Compare", matching.CompareRequest(purpose=purpose, probe=capture, reference=photograph),
                              matching.CompareResponse)

    def morph(self, purpose="kiosk"):
        """Ann brings a morph with Bea."""
        return self.compare(self.shot(self.ann, 0.97), self.shot(self.ann + self.bea, 0.97), purpose)

    def case(self, case_id):
        return self.office.call(CASES + "GetCase", cases.GetCaseRequest(purpose="desk", case_id=case_id), cases.GetCaseResponse)

    def named(self, answer):
        found = self.case(answer.case_id).found
        return found.reason == common.REASON_MORPH_SUSPECTED, found.subject_id, list(found.candidates)

    def waiting(self):
        return self.office.call(CASES + "ListCases", cases.ListCasesRequest(purpose="desk"), cases.ListCasesResponse).cases

    def erase(self, subject):
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="erase " + subject, gallery="people", subject_id=subject), enrolment.DeleteSubjectResponse)

    def enrol_hidden(self):
        """Enrols, as Bea, all that Ada's second picture has beyond her first."""
        live, brought = (self.seal.face(self.lane.extract(data)) for data in self.ada)
        self.lane.enrol("bea", self.seal.probe(brought - brought @ live * live))

    def assert_alike(self, one, other):
        """But for what differs from call to call."""
        for answer in (one, other):
            self.assertTrue(answer.case_id)
            for field in ("case_id", "times", "receipt"):
                answer.ClearField(field)
            answer.next.ClearField("case_id")
        self.assertEqual(one, other)


class MorphsTest(Kiosk):
    def test_a_morph_is_a_case_and_the_kiosk_learns_nothing(self):
        self.register(ann=self.ann, bea=self.bea, cat=self.cat)
        self.assertEqual(self.compare(self.shot(self.ann), self.shot(self.ann)).decision, MATCH)
        stranger = self.compare(self.shot(self.cat), self.shot(self.ann + self.bea))
        self.assertEqual((stranger.decision, stranger.case_id), (NO_MATCH, ""))
        morph, uncertain = self.morph(), self.compare(self.shot(self.ann), self.shot(self.ann, 0.38))
        self.assertEqual((self.named(morph), self.named(uncertain)), ((True, "ann", ["bea"]), (False, "ann", [])))
        self.assertEqual((morph.decision, morph.reason, morph.hint.kind, morph.HasField("raw")),
                         (REFER, common.REASON_UNCERTAIN, common.HINT_KIND_SEE_OFFICER, False))
        entry = self.entries("/Compare")[2]
        self.assertEqual((entry.reasons, entry.case_id, [score.gallery for score in entry.scores]), (["MORPH_SUSPECTED"], morph.case_id, ["", "people"]))
        self.assertRegex(self.biomatch("cases", "show", morph.case_id, "--purpose=desk"), r"MORPH_SUSPECTED\n.*\nsubject +ann\npartner +bea\n")
        self.assert_alike(morph, uncertain)
        self.assertEqual([self.daemon.metrics()[CHECKS % ("kiosk", result)] for result in ("CLEAR", "SUSPECTED")], [2, 1])
        self.assertEqual(self.morph("gate").decision, MATCH)
        rehearsed = self.lane.call(MATCHING + "Compare", matching.CompareRequest(
            purpose="stage", probe=picture(b"any"), reference=picture(b"any"), rehearsal=common.Rehearsal(reason=common.REASON_MORPH_SUSPECTED)),
            matching.CompareResponse)
        self.assertEqual((rehearsed.decision, rehearsed.reason, rehearsed.band, rehearsed.hint), (REFER, morph.reason, morph.band, morph.hint))

    def test_who_is_left_out(self):
        own = self.shot(self.ann)
        for name in ("ann", "alias"):
            self.lane.enrol(name, own)
        self.assertEqual(self.compare(self.shot(self.ann), own).decision, MATCH)
        self.erase("alias")
        self.register(bea=self.bea)
        self.biomatch("cases", "look-alikes", "people", "ann", "bea", "--officer=Chan", "--purpose=desk")
        self.assertEqual(self.morph().decision, MATCH)
        # Cat is so like Ann that she matches narrowly, but Ann is in the gallery herself.
        self.cat = 0.6 * self.ann + 0.8 * self.cat
        self.lane.enrol("cat", self.seal.probe(self.cat))
        self.assertEqual(self.named(self.compare(self.shot(self.ann, 0.78), self.seal.probe(self.ann + self.cat))), (True, "ann", ["cat"]))

    def test_erasure_rotation_and_an_applicant_who_is_not_enrolled(self):
        self.register(bea=self.bea)
        self.assertEqual(self.named(self.morph()), (True, "", ["bea"]))
        uncertain = self.compare(self.shot(self.cat), self.shot(self.cat, 0.38))
        self.assertFalse(self.case(uncertain.case_id).found.nobody_on_file)
        self.register(ann=self.ann)
        self.assertEqual(run(BUILD + "/biomatch", "key", "add", self.path("store.key")).returncode, 0)
        self.daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: self.daemon.events("keys_taken"), "the new key")
        self.biomatch("key", "rotate", "people", "--purpose=office")
        self.assertEqual(self.named(self.morph()), (True, "ann", ["bea"]))
        self.erase("bea")
        self.assertEqual([one.case_id for one in self.waiting()], [uncertain.case_id])
        self.assertEqual(self.morph().decision, MATCH)

    def test_galleries_that_are_empty_missing_or_too_large(self):
        self.assertEqual((self.morph().decision, self.morph("elsewhere").decision), (MATCH, MATCH))
        uncertain = self.compare(self.shot(self.cat), self.shot(self.cat, 0.38), "elsewhere")
        self.assertEqual((uncertain.decision, uncertain.case_id), (REFER, ""))
        self.assertEqual([self.daemon.metrics()[CHECKS % labels] for labels in (("kiosk", "CLEAR"), ("elsewhere", "NO_GALLERY"))], [1, 2])
        self.register(ann=self.ann, bea=self.bea)
        self.assertEqual(self.morph("strict").decision, REFER)
        self.register(cat=self.cat)
        # Three references are more than the calibration supports at this rate.
        self.assertEqual(self.morph("strict").decision, REFER)
        self.assertEqual(self.compare(self.shot(self.cat), self.shot(self.cat), "strict").decision, MATCH)

    def test_the_rate_holds_among_people_who_are_alike(self):
        """Their strangers score 0.25, not 0. By the pack alone, most honest applicants would be referred."""
        crowd = Crowd(0.25)
        people = crowd.people(160)
        self.register(**{"p%d" % i: face for i, face in enumerate(people[:100])})
        wait_for(lambda: self.compare(self.shot(self.ann), self.shot(self.ann)).basis.sample_id, "the gallery's sample")

        def referred(pairs):
            return sum(self.compare(self.seal.probe(crowd.like(one, 0.9, crowd.people(1)[0] - one)), self.seal.probe(other)).decision != MATCH
                       for one, other in pairs)
        self.assertLessEqual(referred((face, crowd.like(face, 0.85, crowd.people(1)[0])) for face in people[100:]), 3)
        self.assertGreaterEqual(referred((people[100 + i], people[100 + i] + people[i]) for i in range(20)), 18)

    def test_a_morph_uses_up_attempts(self):
        self.register(bea=self.bea)
        morph = self.shot(self.ann + self.bea, 0.95)
        self.assertEqual([self.compare(self.shot(self.ann), morph, "limited").reason for _ in range(3)],
                         [common.REASON_UNCERTAIN, common.REASON_UNCERTAIN, common.REASON_ATTEMPTS_EXCEEDED])

    def apply(self, subject, capture, photograph, purpose="kiosk"):
        return self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose=purpose, request_id=os.urandom(8).hex(), gallery="people", subject_id=subject, reference=photograph, capture=capture,
            refuse_duplicates=subject != "ann"), enrolment.EnrolResponse)

    def test_enrolment_from_an_application(self):
        self.register(bea=self.bea)
        # The check for duplicates would name Bea to the kiosk.
        for subject in ("new", "ann"):
            morph = self.apply(subject, self.shot(self.ann), self.shot(self.ann + self.bea, 0.95))
            self.assertEqual((morph.outcome, morph.reason, self.named(morph)), (REFUSED, common.REASON_UNCERTAIN, (True, subject, ["bea"])))
            self.assert_alike(morph, self.apply(subject, self.shot(self.ann), self.shot(self.ann, 0.38)))
        self.assertEqual(self.named(self.apply("bea", self.shot(self.ann), self.shot(self.ann + self.bea, 0.95))), (True, "", ["bea"]))
        other = self.apply("ann", self.shot(self.ann), self.shot(self.cat))
        self.assertEqual((other.outcome, other.reason, other.hint.kind), (REFUSED, common.REASON_PHOTOGRAPH_DIFFERS, common.HINT_KIND_OTHER_PHOTOGRAPH))
        self.assertEqual(self.lane.verify("ann", self.shot(self.ann)).reason, common.REASON_NO_REFERENCE)
        photograph = self.shot(self.ann)
        # The applications that wait stop their id, until a senior has looked at them.
        self.assertEqual(self.apply("ann", self.shot(self.ann), photograph).reason, common.REASON_EARLIER_FINDING)
        Officer(self.office, "Ho", 3).ask("LiftReferral", gallery="people", subject_id="ann")
        self.assertEqual(self.apply("ann", self.shot(self.ann), photograph).outcome, CREATED)
        self.assertGreater(self.lane.verify("ann", photograph).raw.score, 0.9)
        self.assertEqual([one.subject_id for one in self.apply("alias", self.shot(self.ann), self.shot(self.ann)).candidates], ["ann"])
        self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "capture", self.apply, "ann", photograph, photograph, "gate")
        told = self.biomatch("enrol", "people", "ada", PEOPLE + "/ada/01.jpg", "--capture=" + PEOPLE + "/../group.jpg", "--purpose=kiosk",
                             name="lane", status=3)
        self.assertRegex(told, "capture +SEVERAL_FACES")

    def test_pictures_of_a_passport_and_of_a_case(self):
        self.enrol_hidden()
        chip = dg2(self.ada[1])
        answer = self.lane.call(MATCHING + "VerifyDocument", matching.VerifyDocumentRequest(
            purpose="kiosk", probe=picture(self.ada[0]), dg2=chip, sod=self.country.sign(chip)), matching.VerifyDocumentResponse)
        self.assertEqual((answer.document.authentic, answer.face.decision, self.named(answer.face)), (True, REFER, (True, "", ["bea"])))
        case_id = self.compare(*map(picture, self.ada)).case_id
        self.assertFalse(self.case(case_id).HasField("photograph"))
        self.biomatch("cases", "claim", case_id, "--officer=Chan", "--purpose=desk")
        self.biomatch("cases", "show", case_id, "live.jpg", "brought.jpg", "--purpose=desk")
        self.assertEqual([os.path.getsize(self.path(name)) for name in ("live.jpg", "brought.jpg")], list(map(len, self.ada)))
        # Such a finding makes no look-alikes, who would be left out from then on.
        decided = self.biomatch("cases", "decide", case_id, "different", "--officer=Chan", "--purpose=desk", "--json")
        self.assertEqual(json.loads(decided)["decided"]["finding"], "CASE_FINDING_DIFFERENT")
        self.assertEqual(self.compare(*map(picture, self.ada)).decision, REFER)
        # The case and both pictures come through a dump, though it names no applicant.
        before = self.case(case_id)
        self.key_pair("backup")
        self.assertEqual(self.daemon.stop(), 0)
        self.offline("--dump=" + self.path("dump"), "--key=" + self.path("backup.pub"))
        shutil.rmtree(self.path("store"))
        os.mkdir(self.path("store"))
        self.offline("--load=" + self.path("dump"), "--key=" + self.path("backup.key"))
        self.daemon = self.start()
        self.office = Client(self, self.daemon.port, "admin")
        after = self.case(case_id)
        self.assertEqual((after.found, after.image.data, after.photograph.data), (before.found, *self.ada))

    def test_a_standby_refers_without_a_case(self):
        self.register(ann=self.ann, bea=self.bea)
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        standby = Site(self, "b", follow(self.daemon)).copy_from(self).start()
        opened = self.morph()
        self.lane, self.office = standby.lane, standby.office
        wait_for(lambda: standby.daemon.page("/readyz")[0] == 200 and self.waiting(), "the case at the standby")
        self.assertEqual(self.named(opened), (True, "ann", ["bea"]))
        answer = self.morph()
        self.assertEqual((answer.decision, answer.reason, answer.case_id), (REFER, common.REASON_UNCERTAIN, ""))

    def test_policies_that_are_refused(self):
        good = KIOSK % ("kiosk", MORPHS)
        for old, new, message in (
                ("3000", "8000000", "bpcer 0.01 among 8000000 references needs a rate of 1.26e-09 for each, the sample of model pack"),
                ("bpcer: 0.01", "bpcer: 0", "bpcer needs the share of honest applicants"), ("bpcer: 0.01, ", "", "morphs needs all of"),
                ("bpcer", "rate", 'not "rate"'), ("refer_fmr: 0.01,", "", "morphs needs refer_fmr, and cases"),
                ("[uncertain]", "[refer]", "morphs needs refer_fmr, and cases"),
                ("cases: {open: [uncertain], keep: 1h, keep_image: true}", "rehearsal: true", "a rehearsal searches for no morphs")):
            self.write("policy.yaml", POLICY + good.replace(old, new))
            done = self.biomatchd("--check-config")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(message, done.stdout + done.stderr)
        self.write("policy.yaml", self.policy)


class SecondModelTest(Kiosk):
    def configuration(self, more=""):
        if not os.path.exists(self.path("next")):
            make_pack(self.path("next"))
        return super().configuration(more).replace("  program:", "  staged: next\n  program:", 1)

    def test_while_it_is_staged_and_when_it_has_taken_over(self):
        ada, fay = self.ada[0], read(PEOPLE + "/fay/01.jpg")
        morph = blend(self.lane, ada, fay)
        for subject, data in (("ada", ada), ("fay", fay)):
            self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                purpose="kept", request_id=subject, gallery="people", subject_id=subject, reference=picture(data)), enrolment.EnrolResponse)

        def check(model):
            answer = self.compare(picture(ada), picture(morph))
            self.assertEqual((answer.basis.model, self.named(answer)), (model, (True, "ada", ["fay"])))
            self.assertEqual(self.compare(*map(picture, self.ada)).decision, MATCH)
        self.biomatch("model", "stage", "--purpose=office")
        wait_for(lambda: self.office.call(ADMIN + "GetModels", admin.GetModelsRequest(purpose="office"), admin.GetModelsResponse).staged.references == 2,
                 "both staged templates")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        for client, officer in ((self.office, "Chan"), (Client(self, self.daemon.port, "second"), "Wong")):
            check(MODEL)
            client.call(ADMIN + "CutOverModel", admin.CutOverModelRequest(
                purpose="office", request_id=officer, officer=officer, model="turned/2.0", coverage=80), admin.CutOverModelResponse)
        check(MODEL)
        self.biomatch("model", "drop", MODEL, "--purpose=office")
        check("turned/2.0")


class CalibrateTest(Kiosk):
    def calibrate(self, *words, status=0):
        done = run(BUILD + "/biomatch", "calibrate", "--morphs", "--jobs=1", *words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_thresholds_hold_for_other_people(self):
        pack = pack_with(self)
        for name, people in (("learnt", 200), ("fresh", 500)):
            faces = unit(unit(self.chance.normal(size=(people, 1, DIM))) + 0.6 * unit(self.chance.normal(size=(people, 2, DIM))))
            self.write(name, "\n".join(map(json.dumps, [{"model": MODEL, "dimension": DIM}] + [
                {"label": str(i), "reason": "OK", "recognisability": 1, "template": face.round(6).tolist()} for i in range(people) for face in faces[i]])))
        self.assertIn("400 honest applications, 159200 comparisons", self.calibrate(
            pack, "-", "--templates", self.path("learnt"), "--write", "--source=drawn"))
        points = yaml.load(read(pack + "/manifest.yaml"), yaml.CSafeLoader)["remainders"]["points"]
        # Drawn strangers score with a normal distribution.
        self.assertEqual([float(point["share"]) for point in points], [1e-2, 5e-3, 2e-3, 1e-3, 5e-4, 2e-4])
        for point in points:
            self.assertAlmostEqual(point["score"], statistics.NormalDist(0, DIM ** -0.5).inv_cdf(1 - float(point["share"])), delta=0.008)
        told = self.calibrate(pack, "-", "--templates", self.path("fresh"))
        low, high = map(float, re.search(r"\| 10 % \| \S+ % \((\S+) to (\S+)\)", told).groups())
        self.assertTrue(low < 10 < high, told)

    def test_morphs_of_photographs(self):
        ada, fay = self.ada[0], read(PEOPLE + "/fay/01.jpg")
        for name, data in {"people/ada/1.jpg": ada, "people/ada/2.jpg": ada, "people/fay/1.jpg": fay, "people/fay/2.jpg": fay,
                           "morphs/ada+fay/even.jpg": blend(self.lane, ada, fay), "morphs/ada+fay/none.jpg": self.ada[1],
                           "wrong/ada/1.jpg": ada}.items():
            os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
            with open(self.path(name), "wb") as file:
                file.write(data)
        told = self.calibrate(PACK, self.path("people"), self.path("morphs"))
        self.assertRegex(told, r"\| 0.1 % \| 0.00 % [^|]*\| 50.00 % ")
        self.assertRegex(told, r"MMPMR[^$]*\| 1e-04 \| 50.00 % ")
        self.assertIn("APPLICANT+PARTNER", self.calibrate(PACK, self.path("people"), self.path("wrong"), status=6))
        self.assertIn("too few for any rate", self.calibrate(pack_with(self), self.path("people"), "--write", "--source=few", status=6))


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
