#!build/venv/bin/python3 -B
"""A purpose with rehearsal: any answer on demand, marked, and neither stored nor counted."""
import os
import time
import unittest

import grpc

import support  # noqa: F401
from country import Country
from harness import BUILD, ROOT, WAIT, run, wait_for
from facefirst import MATCH, NO_MATCH, REFER, Lanes, Walk, opened, outcome
from messages import admin, analysis, cases, common, enrolment, matching
from served import ADMIN, ANALYSIS, ENROLMENT, MATCHING, POLICY, dg2, picture

INVALID = grpc.StatusCode.INVALID_ARGUMENT
STAGE = """  - name: stage
    legal_basis: test
    classes: [lane]
    operations: [verify, compare, verify_document, identify, enrol, analyse, walk]
    pictures: files
    identify_for: admission
    galleries: [people]
    target_fmr: 0.001
    target_fpir: 0.1
    gallery_size: 100
    max_candidates: 5
    rehearsal: true
    priority: lane
"""
ANYTHING = picture(b"no picture is looked at")


class RehearsalTest(Lanes):
    workers = 1
    policy = POLICY + STAGE

    def request(self, purpose="stage", **script):
        return matching.VerifyRequest(purpose=purpose, gallery="people", subject_id="ada", probe=ANYTHING,
                                      rehearsal=common.Rehearsal(**script) if script else None)

    def verify(self, **more):
        return self.lane.call(MATCHING + "Verify", self.request(**more), matching.VerifyResponse)

    def test_every_decision_reason_and_fault(self):
        before = self.daemon.metrics()
        for decision in (MATCH, NO_MATCH):
            answer = self.verify(decision=decision, renew=True)
            self.assertEqual((answer.decision, answer.rehearsed, answer.renew, answer.HasField("hint")), (decision, True, decision == MATCH, False))
        reasons = [number for name, number in vars(common).items() if name.startswith("REASON_") and number]
        for reason in reasons:
            answer = self.verify(reason=reason)
            told = common.REASON_UNCERTAIN if reason == common.REASON_MORPH_SUSPECTED else reason
            self.assertEqual((answer.decision, answer.reason, answer.rehearsed, len(answer.hint.texts)), (REFER, told, True, 3))
        for fault, status in (("OVERLOADED", "RESOURCE_EXHAUSTED"), ("TEMPLATE_MODEL", "FAILED_PRECONDITION"), ("PURPOSE_DENIED", "PERMISSION_DENIED")):
            self.refused(grpc.StatusCode[status], fault, "", self.verify, fault=fault)
        grown = {name for name, value in self.daemon.metrics().items() if value != before.get(name, 0) and "_estate_" not in name}
        self.assertEqual({name for name in grown if "Verify" in name or "lane" in name or "errors_total" in name}, set())
        self.assertEqual(self.daemon.metrics()['biomatch_rehearsals_total{purpose="stage"}'], 5 + len(reasons))
        self.assertEqual([(entry.outcome, entry.subject) for entry in self.entries("/Verify")], [("REHEARSED", b"")] * (5 + len(reasons)))

    def test_every_hint_in_every_language(self):
        self.write("policy.yaml", POLICY + STAGE + "    languages: [de, fr, es, pt, ko, ja, zh-Hans, zh-Hant, en]\n")
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon = self.start()
        self.lane = type(self.lane)(self, self.daemon.port, "lane")
        kinds = [number for name, number in vars(common).items() if name.startswith("HINT_KIND_") and number]
        hints = [self.verify(reason=common.REASON_NO_FACE, hint=kind).hint for kind in kinds]
        self.assertEqual([hint.kind for hint in hints], kinds)
        for at, language in enumerate("de fr es pt ko ja zh-Hans zh-Hant en".split()):
            self.assertEqual({hint.texts[at].language for hint in hints}, {language})
            self.assertEqual(len({hint.texts[at].text for hint in hints} - {""}), len(kinds))

    def test_other_calls_store_nothing(self):
        def ask(path, module, name, script, **fields):
            answer = self.lane.call(path + name, getattr(module, name + "Request")(purpose="stage", rehearsal=common.Rehearsal(**script), **fields),
                                    getattr(module, name + "Response"))
            self.assertTrue(answer.rehearsed)
            return answer
        self.assertEqual(ask(MATCHING, matching, "Compare", {"decision": MATCH}, probe=ANYTHING, reference=ANYTHING).decision, MATCH)
        self.assertEqual(ask(MATCHING, matching, "Identify", {"decision": MATCH, "subject_id": "bea"}, galleries=["people"],
                             probe=ANYTHING).candidates[0].subject_id, "bea")
        self.assertEqual(ask(ANALYSIS, analysis, "Analyse", {"decision": MATCH}, image=ANYTHING.image).hint.kind, common.HINT_KIND_READY)
        portrait = ask(ANALYSIS, analysis, "Analyse", {"decision": MATCH}, image=ANYTHING.image, cut_portrait=True).portrait
        self.assertEqual(opened(portrait.data).getcolors(), [(portrait.width * portrait.height, (128, 128, 128))])
        self.assertEqual(self.lane.verify("ada", picture(portrait.data)).reason, common.REASON_NO_FACE)
        chip = dg2(self.ada[0])
        answer = ask(MATCHING, matching, "VerifyDocument", {"decision": MATCH, "document_finding": "SIGNATURE"}, probe=ANYTHING, dg2=chip,
                     sod=Country(self.path("country")).sign(chip))
        self.assertEqual((answer.face.decision, answer.document.result), (MATCH, matching.DOCUMENT_RESULT_NOT_AUTHENTIC))
        for decision, wanted in ((NO_MATCH, enrolment.ENROL_OUTCOME_CREATED), (MATCH, enrolment.ENROL_OUTCOME_DUPLICATE)):
            self.assertEqual(ask(ENROLMENT, enrolment, "Enrol", {"decision": decision}, request_id="same", gallery="people", subject_id="ada",
                                 reference=picture(self.ada[0])).outcome, wanted)
        self.assertEqual(self.office.call(ADMIN + "GetGallery", admin.GetGalleryRequest(purpose="office", name="people"),
                                          admin.GetGalleryResponse).gallery.subjects, 0)

    def test_walk(self):
        walk = Walk(self.lane, purpose="stage", gallery="people")
        for script in ({"decision": MATCH}, {"reason": common.REASON_FACE_NOT_RECOGNISABLE}, {"fault": "PURPOSE_DENIED"}):
            self.assertFalse(walk.show(b"x", rehearsal=common.Rehearsal(**script)).HasField("error"))
        self.assertEqual([(*outcome(passage), passage.error.reason, passage.rehearsed) for passage in walk.end()], [
            (MATCH, 0, "rehearsal", "", True), (REFER, common.REASON_FACE_NOT_RECOGNISABLE, "", "", True), (0, 0, "", "PURPOSE_DENIED", True)])

    def test_a_delay_holds_up_nobody(self):
        began = time.monotonic()
        self.verify(decision=MATCH, delay_ms=300)
        self.assertGreaterEqual(time.monotonic() - began, 0.3)
        verify = self.lane.method(MATCHING + "Verify", matching.VerifyResponse)
        slow = [verify.future(self.request(decision=MATCH, delay_ms=60000), timeout=WAIT) for _ in range(12)]
        wait_for(lambda: self.daemon.metrics()['biomatch_rehearsals_total{purpose="stage"}'] == 13, "the calls to wait")
        self.assertTrue(self.lane.extract(self.ada[0]).data)
        self.assertFalse(any(call.done() for call in slow))
        self.assertEqual(self.daemon.stop(), 0)
        self.assertEqual({call.result().decision for call in slow}, {MATCH})

    def await_case(self, case_id, purpose="stage", **more):
        request = cases.AwaitCaseRequest(purpose=purpose, case_id=case_id, **more)
        answer = self.lane.call("/biomatch.v1.CaseService/AwaitCase", request, cases.AwaitCaseResponse)
        self.assertTrue(answer.rehearsed)
        return answer.state, answer.finding

    def test_verdicts(self):
        self.assertEqual(self.verify(reason=1).case_id, "")
        for name, number in vars(cases).items():
            if name.startswith("CASE_FINDING_") and number:
                soon = self.verify(reason=1, verdict=name.removeprefix("CASE_FINDING_"), verdict_after_ms=50).case_id
                self.assertEqual(self.await_case(soon), (cases.CASE_STATE_DECIDED, number))
        late = self.verify(decision=NO_MATCH, verdict="SAME", verdict_after_ms=3600000).attempt_case_id
        for more in {"wait_ms": 1}, {"known_state": cases.CASE_STATE_CLAIMED}:
            self.assertEqual(self.await_case(late, **more), (cases.CASE_STATE_OPEN, 0))
        self.refused(grpc.StatusCode.NOT_FOUND, "CASE_UNKNOWN", "case_id", self.await_case, soon, purpose="gate")
        for script in {"reason": 1, "verdict": "OPEN"}, {"reason": 1, "verdict_after_ms": 1}, {"decision": MATCH, "verdict": "SAME"}:
            self.refused(INVALID, "INVALID_ARGUMENT", "rehearsal.verdict", lambda: self.verify(**script))

    def enrol(self, document=None, **script):
        request = enrolment.EnrolRequest(purpose="stage", request_id="same", gallery="people", subject_id="ada", reference=ANYTHING,
                                         document=document, rehearsal=script)
        return self.lane.call(ENROLMENT + "Enrol", request, enrolment.EnrolResponse)

    def test_enrolment_with_a_document(self):
        page, chip, untrusted = {"picture": ANYTHING}, {"dg2": b"unread", "sod": b"unread"}, common.REASON_DOCUMENT_UNTRUSTED
        for document, script, wanted in (
                (None, {"reason": "REASON_DOCUMENT_NEEDED"}, ("REFER", common.REASON_DOCUMENT_NEEDED, 0, False, 0)),
                (page, {"reason": "REASON_DUPLICATE"}, ("DUPLICATE", 0, MATCH, False, 0)),
                (page, {"reason": "REASON_PHOTOGRAPH_DIFFERS"}, ("REFER", common.REASON_PHOTOGRAPH_DIFFERS, NO_MATCH, False, 0)),
                (page, {"reason": "REASON_NO_FACE"}, ("REFER", common.REASON_NO_FACE, REFER, False, 0)),
                (chip, {"decision": NO_MATCH}, ("CREATED", 0, MATCH, True, 0)),
                (chip, {"reason": untrusted}, ("REFER", untrusted, MATCH, False, matching.DOCUMENT_FINDING_SIGNATURE)),
                (chip, {"document_finding": "DIGEST"}, ("REFER", untrusted, MATCH, False, matching.DOCUMENT_FINDING_DIGEST))):
            answer = self.enrol(document, **script)
            self.assertEqual((answer.outcome, answer.reason, answer.comparison.decision, answer.document.authentic, answer.document.finding),
                             (getattr(enrolment, "ENROL_OUTCOME_" + wanted[0]), *wanted[1:]), script)

    def test_verdicts_with_their_writes(self):
        """The statuses are those of `cases wait` without and with --stored."""
        for reason, verdict, printed, statuses in (
                ("UNCERTAIN", "SAME", "ENROL APPLIED\nencounter +rehearsal", [0, 0]), ("UNCERTAIN", "DIFFERENT", "DROPPED\nreceipt", [1, 1]),
                ("DUPLICATE", "SAME", "DROPPED", [0, 1]), ("DUPLICATE", "DIFFERENT", "APPLIED", [1, 0]),
                ("UNCERTAIN", "SAME,DROPPED", "DROPPED\ncause +NEWER_CAPTURE", [0, 1]), ("UNCERTAIN", "SAME,DIFFERENT", "APPLIED", [0, 0]),
                ("DUPLICATE", "DIFFERENT,DIFFERENT", "DROPPED", [1, 1]), ("UNCERTAIN", "SAME,EXPIRED", "REFERRED\nnext case", [0, 3]),
                ("UNCERTAIN", "EXPIRED", "EXPIRED\n$", [3, 3])):
            case = self.enrol(reason="REASON_" + reason, verdict=verdict).case_id
            done = [run(BUILD + "/biomatch", "cases", "wait", case, "--purpose=stage", *more, *self.client_options(self.daemon.port, "lane"))
                    for more in ([], ["--stored"])]
            self.assertEqual([one.returncode for one in done], statuses, (reason, verdict, done[0].stderr))
            self.assertRegex(done[0].stdout, printed)
        for call, verdict in (self.enrol, "DIFFERENT,SAME"), (self.enrol, "SAME,"), (self.enrol, "DROPPED"), (self.verify, "SAME,SAME"):
            self.refused(INVALID, "INVALID_ARGUMENT", "rehearsal.verdict", lambda: call(reason=1, verdict=verdict))

    def test_real_purposes_and_rehearsals_do_not_mix(self):
        self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "rehearsal", self.verify, purpose="gate", decision=MATCH)
        self.refused(INVALID, "FIELD_MISSING", "rehearsal", self.verify)
        for field, script in (("fault", {"fault": "OVERLODED"}), ("reason", {"decision": REFER}), ("decision", {"delay_ms": 1}),
                              ("reason", {"decision": MATCH, "reason": 1}), ("hint", {"reason": 1, "hint": 99}), ("delay_ms", {"delay_ms": 60001})):
            self.refused(INVALID, "INVALID_ARGUMENT", "rehearsal." + field, lambda: self.verify(**script))
        for old, new, message in (("[lane]", '["*"]', "name the classes"), ("walk]", "delete]", "delete cannot be rehearsed"),
                                  ("rehearsal: true", "languages: [zh]", 'no hints in "zh", but in en, zh-Hant')):
            self.write("policy.yaml", POLICY + STAGE.replace(old, new))
            done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--check-config")
            self.assertIn(message, done.stdout + done.stderr)
        self.write("policy.yaml", self.policy)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
