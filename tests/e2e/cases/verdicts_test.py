#!build/venv/bin/python3 -B
# Build: release
"""From a referral to its verdict: one case for an attempt, the waiting gate, the queue, second officers and seniors."""
import concurrent.futures
import json
import signal
import unittest
import uuid

import grpc

import support  # noqa: F401
from casework import CLAIMED, DECIDED, DIFFERENT, FAY, GATE, GWEN, NOBODY, OPEN, REFUSED, SAME, UNDECIDED, UNKNOWN, Officer, awaited, each, verdict
from harness import BUILD, run, wait_for
from messages import admin, audit, cases, common, enrolment
from replicas import Pair
from served import ADMIN, ENROLMENT, POLICY, Client, Served, picture, retaken

DESK = """  - name: desk
    legal_basis: test
    classes: [admin]
    operations: [cases, hold, update]
    pictures: files
    officers: stated
    pictures_on_file: true
    galleries: [people]
    priority: kiosk
"""
MOVES = """  - {name: mixed, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, galleries: [people], keep_image: true, priority: kiosk}
  - {name: moving, legal_basis: test, classes: [lane], operations: [update], pictures: files, galleries: [people], priority: kiosk,
     cases: {open: [faces_differ], keep: 1h}}
"""
INVALID = grpc.StatusCode.INVALID_ARGUMENT


def opening(name, rule="", more=""):
    return GATE.replace("name: gate", "name: " + name) + "    cases: {open: [refer, duplicate], keep: 1h, keep_image: true, %s}\n%s" % (rule, more)


class Verdicts(Served):
    workers = 1
    policy = (POLICY + MOVES + DESK + DESK.replace("desk", "ranked") + "    senior_rank: 8\n" + opening("watched", "refer_for: 1d, second_officer: []")
              + opening("unsure").replace("target_fmr: 0.001", "target_fmr: 0.0001\n    refer_fmr: 0.05")
              + opening("counted", more="    attempts: {limit: 1, window: 1h}\n") + opening("urgent", "within: 10m, min_rank: 4")
              + opening("short", "within: 1s") + opening("mild", "refer_for: 1s") + opening("double", "second_officer: [refer]"))

    def setUp(self):
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/pier"), "biomatch://example/pier/lane/1")
        self.connect()
        self.fay = common.Probe(template=self.lane.extract(FAY))
        self.lane.enrol("fay", self.fay)

    def connect(self):
        self.lane, self.pier, self.office, second = (Client(self, self.daemon.port, name) for name in ("lane", "pier", "admin", "second"))
        self.chan, self.wong, self.senior = Officer(self.office, "Chan", 3), Officer(second, "Wong", 3), Officer(second, "Lee", 5)

    def restart(self, how=signal.SIGKILL):
        self.daemon.stop(how)
        self.daemon = self.start()
        self.connect()

    def dump_and_load(self):
        self.key_pair("dump")
        self.assertEqual(self.daemon.stop(), 0)
        self.offline("--dump=" + self.path("dump"), "--key=" + self.path("dump.pub"))
        self.empty_store()
        self.offline("--load=" + self.path("dump"), "--key=" + self.path("dump.key"))
        self.daemon = self.start()
        self.close_replay(self.daemon)
        self.connect()

    def refer(self, purpose="watched", data=NOBODY, subject="fay", lane=None):
        case = (lane or self.lane).verify(subject, picture(data), purpose=purpose).case_id
        awaited(lane or self.lane, case, purpose, wait_ms=1).result()
        return case

    def strangers_come(self, n, purpose="watched", lane=None):
        return [(lane or self.lane).verify(uuid.uuid4().hex, self.fay, purpose=purpose).case_id for _ in range(n)]

    def is_referred(self, subject="fay"):
        reply = self.pier.verify(subject, self.fay)
        self.assertIn((reply.decision, reply.reason), [(common.DECISION_MATCH, 0), (common.DECISION_REFER, common.REASON_EARLIER_FINDING)])
        return bool(reply.reason)

    def entries(self, method):
        page = self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office"), admin.ExportAuditResponse).entries
        return [entry for entry in map(audit.AuditEntry.FromString, page) if entry.operation.endswith(method) and entry.outcome != "REFUSED"]

    def apply(self, subject="twin"):
        return self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="watched", request_id=uuid.uuid4().hex, gallery="people", subject_id=subject, reference=self.fay,
            refuse_duplicates=True), enrolment.EnrolResponse)

    def erase(self, subject):
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id=uuid.uuid4().hex, gallery="people", subject_id=subject), enrolment.DeleteSubjectResponse)

    def cli(self, *command, who="admin", purpose="desk", status=0):
        done = run(BUILD + "/biomatch", *command, "--purpose=" + purpose, *self.client_options(self.daemon.port, who))
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def test_a_refused_move_shows_the_face_that_moves(self):
        def change(method, **fields):
            request = getattr(enrolment, method + "Request")(purpose="mixed", request_id=uuid.uuid4().hex, gallery="people", subject_id="both")
            request.MergeFrom(type(request)(**fields))
            return self.lane.call(ENROLMENT + method, request, getattr(enrolment, method + "Response"))
        for name, data in ("earlier", GWEN), ("later", FAY):
            change("Enrol", reference=picture(data), encounter={"encounter_id": name})
        with self.assertRaises(grpc.RpcError):
            change("MoveEncounter", purpose="moving", encounter_id="earlier", target_subject_id="fay")
        shown = self.chan.ask("GetCasePicture", self.chan.next(), picture=cases.CASE_PICTURE_ON_FILE, subject_id="both")
        self.assertTrue(shown.data == GWEN and shown.taken_at.seconds)

    def test_captures_join_and_the_latest_face_is_shown(self):
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            case, = set(pool.map(self.refer, ["unsure"] * 3, map(retaken, [NOBODY] * 3)))
        self.assertEqual({entry.case_id for entry in self.entries("Verify")}, {case})
        self.assertNotEqual(self.refer("unsure", lane=self.pier), case)
        self.chan.ask("ClaimCase", case)
        self.assertEqual([self.refer("unsure", data) for data in (GWEN, NOBODY)], [case, case])
        self.assertTrue(self.chan.ask("RenewClaim", case).changed)
        self.refused(REFUSED, "CASE_CHANGED", "", self.chan.ask, "DecideCase", case, finding=SAME)
        shown = self.chan.ask("GetCase", case)
        self.assertEqual((shown.found.reason, shown.found.joined, shown.image.data == GWEN), (common.REASON_UNCERTAIN, 4, True))
        self.chan.settle(case, DIFFERENT)
        self.assertFalse(self.is_referred(), "the purpose has no refer_for")

    def test_a_match_does_not_close_used_up_attempts(self):
        self.assertEqual(self.lane.verify("fay", picture(self.ada[0]), purpose="counted").decision, common.DECISION_NO_MATCH)
        used_up, unsure, poor = self.refer("counted", GWEN), self.refer("unsure", GWEN), self.refer()
        found = self.chan.get(used_up)
        self.assertEqual((found.reason, found.has_image), (common.REASON_ATTEMPTS_EXCEEDED, True))
        self.lane.verify("fay", self.fay)
        self.assertEqual(verdict(awaited(self.lane, poor)), (cases.CASE_STATE_CLOSED, 0))
        self.assertEqual([self.chan.get(case).state for case in (used_up, unsure)], [OPEN, cases.CASE_STATE_CLOSED])

    def test_the_gate_waits(self):
        case, late = self.refer(), self.refer("short")
        self.refused(UNKNOWN, "CASE_UNKNOWN", "case_id", awaited(self.pier, case).result)
        self.refused(UNKNOWN, "CASE_UNKNOWN", "case_id", awaited(self.lane, case, "gate").result)
        self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "", awaited(self.lane, case, "desk").result)
        # More calls wait than the daemon has threads.
        waits = [awaited(self.lane, case, known_state=OPEN) for _ in range(30)]
        interrupted = awaited(self.lane, case)
        self.assertEqual(verdict(awaited(self.lane, late, "short")), (cases.CASE_STATE_EXPIRED, 0))
        self.assertEqual(verdict(awaited(self.lane, case, wait_ms=200)), (OPEN, 0))
        waits.pop().cancel()
        self.assertEqual(self.chan.next(), case)
        self.assertEqual(set(map(verdict, waits)), {(CLAIMED, 0)})
        self.restart(signal.SIGTERM)
        self.assertEqual(verdict(interrupted), (CLAIMED, 0))
        wait = awaited(self.lane, case)
        self.chan.settle(case, SAME)
        self.assertEqual(verdict(wait), (DECIDED, SAME))
        self.assertEqual([(entry.outcome, entry.case_id) for entry in self.entries("AwaitCase") if entry.outcome != "DENIED"], [("SAME", case)])
        wait = awaited(self.lane, self.refer())
        self.erase("fay")
        self.refused(UNKNOWN, "CASE_UNKNOWN", "case_id", wait.result)

    def test_an_adverse_finding_refers(self):
        self.assertTrue(self.chan.settle(self.refer("mild"), DIFFERENT).HasField("referral"))
        wait_for(lambda: not self.is_referred(), "the referral to end")
        case = self.refer()
        self.chan.settle(case, cases.CASE_FINDING_ATTACK)
        self.dump_and_load()
        self.assertTrue(self.is_referred())
        found = self.pier.identify(self.fay)
        self.assertEqual((found.reason, len(found.candidates)), (common.REASON_EARLIER_FINDING, 0))
        self.assertEqual(self.chan.settle(self.refer(data=FAY), SAME).referral.case_id, case)
        self.lane.enrol("faye", self.fay)
        self.cli("subject", "merge", "people", "fay", "faye", who="lane", purpose="moving", status=3)
        merging, = (one for one in self.chan.ask("ListCases").cases if one.HasField("write"))
        self.assertEqual(self.chan.settle(merging.case_id, SAME).write.state, cases.WRITE_STATE_APPLIED)
        self.assertTrue(self.is_referred("faye"))
        self.assertEqual([one.subject_id for one in self.chan.ask("ListReferrals").referrals], ["faye"])
        faye = {"gallery": "people", "subject_id": "faye"}
        for junior in (self.wong, Officer(self.office, "Lee", 7, "ranked")):
            self.refused(REFUSED, "CASE_RANK", "", junior.ask, "LiftReferral", **faye)
        self.senior.ask("LiftReferral", **faye)
        self.assertFalse(self.is_referred("faye"))
        self.refused(UNKNOWN, "REFERRAL_UNKNOWN", "subject_id", self.senior.ask, "LiftReferral", **faye)
        self.chan.settle(self.refer(subject="faye"), DIFFERENT)
        self.erase("faye")
        self.assertFalse(self.chan.ask("ListReferrals").referrals)

    def test_each_candidate_has_a_finding(self):
        for subject in ("b", "c"):
            self.lane.enrol(subject, self.fay)
        case = self.apply().case_id
        self.assertEqual(self.apply().case_id, case)
        # One finding, as released clients send it, clears only the candidate whom they show.
        first, second, third = self.chan.settle(case, DIFFERENT).candidates
        again = self.apply()
        self.assertEqual({one.subject_id for one in again.candidates}, {second, third})
        for wrong in ({second: DIFFERENT}, {first: DIFFERENT, second: DIFFERENT}, {second: DIFFERENT, third: cases.CASE_FINDING_ATTACK}):
            self.refused(INVALID, "INVALID_ARGUMENT", "candidates", self.chan.settle, again.case_id, candidates=each(**wrong))
        self.chan.settle(again.case_id, candidates=each(**{second: DIFFERENT, third: DIFFERENT}))
        self.assertEqual(self.apply().outcome, enrolment.ENROL_OUTCOME_CREATED)
        review = self.senior.ask("ReviewCase", again.case_id, note="the ears", candidates=each(**{second: DIFFERENT, third: SAME}))
        self.assertEqual((review.reviewed.finding, [one.encounter_id for one in review.reviewed.set_aside]), (SAME, review.encounters_since))
        self.assertEqual(self.lane.verify("twin", picture(FAY)).reason, common.REASON_NO_REFERENCE)
        self.assertEqual([(sorted(e.reasons), len(e.named_subjects)) for e in self.entries("ReviewCase")], [(["DIFFERENT", "SAME"], 2)])
        self.assertEqual([one.subject_id for one in self.apply().candidates], [third])
        self.cli("subject", "merge", "people", third, second)
        merged = self.chan.get(again.case_id)
        self.assertEqual([list(one.candidate_findings) for one in merged.opinions], [[DIFFERENT], [SAME]])

    def test_a_second_officer(self):
        case = self.refer("double")
        self.assertEqual(self.chan.settle(case, DIFFERENT).state, OPEN)
        self.assertEqual(verdict(awaited(self.lane, case, "double", wait_ms=1)), (OPEN, 0))
        self.assertEqual(self.chan.next(), "")
        self.refused(REFUSED, "CASE_SAME_OFFICER", "", Officer(self.wong.client, "CHAN", 9).ask, "ClaimCase", case)
        for seen in (self.wong.ask("NextCase").claimed, self.wong.get(case), self.wong.ask("ListCases").cases[0]):
            self.assertEqual([(one.finding, one.note) for one in (seen, *seen.opinions)], [(0, "")] * 2)
        disputed = self.wong.settle(case, SAME)
        self.assertEqual((disputed.state, [one.finding for one in disputed.opinions]), (OPEN, [DIFFERENT, SAME]))
        self.assertEqual((Officer(self.office, "Ho", 3).next(), self.senior.next()), ("", case))
        self.assertEqual(self.senior.settle(case, SAME).finding, SAME)
        case = self.refer("double")
        self.assertEqual([officer.settle(case, SAME).state for officer in (self.chan, self.wong)], [OPEN, DECIDED])

    def test_a_senior_reverses(self):
        case, because = self.refer(), {"note": "looked again"}
        self.refused(REFUSED, "CASE_NOT_DECIDED", "", self.senior.ask, "ReviewCase", case, finding=SAME, **because)
        self.chan.settle(case, DIFFERENT)
        for reason, officer in (("CASE_RANK", self.wong), ("CASE_SAME_OFFICER", Officer(self.office, "Chan", 9))):
            self.refused(REFUSED, reason, "", officer.ask, "ReviewCase", case, finding=SAME, **because)
            self.refused(REFUSED, reason, "", officer.ask, "ClaimCase", case, review=True)
        self.assertEqual(self.senior.ask("GetCase", case).image.data, b"")
        self.senior.ask("ClaimCase", case, review=True)
        self.assertEqual(self.senior.ask("GetCase", case).image.data, NOBODY)
        self.senior.ask("ReviewCase", case, finding=SAME, **because)
        self.assertEqual((self.is_referred(), verdict(awaited(self.lane, case))), (False, (DECIDED, SAME)))
        last = Officer(self.office, "Director", 9).ask("ReviewCase", case, finding=DIFFERENT, **because).reviewed
        self.assertEqual((self.is_referred(), [one.officer for one in last.opinions]), (True, ["Chan", "Lee", "Director"]))

    def test_a_review_of_a_case_that_has_changed(self):
        case, director = self.refer(), Officer(self.office, "Director", 5)
        undecided = self.chan.get(case).revision
        self.chan.settle(case, DIFFERENT)
        seen, also_seen = (senior.ask("ClaimCase", case, review=True).claimed.revision for senior in (self.senior, director))
        self.refused(REFUSED, "CASE_CHANGED", "", self.senior.ask, "ReviewCase", case, finding=SAME, note="n", revision=undecided)
        self.senior.ask("ReviewCase", case, finding=cases.CASE_FINDING_ATTACK, note="mask", revision=seen)
        self.restart()
        late = ("cases", "review", case, "same", "--note=live", "--officer=Director")
        self.assertIn("CASE_CHANGED", self.cli(*late, "--rank=5", "--json", "--revision=%d" % also_seen, status=4))
        self.assertTrue(self.is_referred())
        self.assertRegex(self.cli(*late, "--rank=9", "--revision=%d" % (seen + 1)), r"revision +%d\n" % (seen + 2))

    def test_a_note_is_limited_in_characters(self):
        case, note = self.refer(), "\U00020bb7" * 500
        self.chan.ask("ClaimCase", case)
        self.refused(INVALID, "INVALID_ARGUMENT", "note", self.chan.ask, "DecideCase", case, finding=SAME, note=note + "n")
        self.assertEqual(self.chan.ask("DecideCase", case, finding=SAME, note=note).decided.note, note)
        self.refused(INVALID, "FIELD_MISSING", "note", self.senior.ask, "ReviewCase", case, finding=SAME)
        for rank in range(4, 19):
            Officer(self.office, "senior %d" % rank, rank).ask("ReviewCase", case, finding=SAME, note=note)
        self.dump_and_load()
        self.assertIn(note, self.cli("cases", "show", case))

    def test_a_peek_shows_changes_and_leaves_no_entry(self):
        def changed(**filters):
            peek = self.chan.ask("ListCases", queue=True, peek=True, page_size=2, **filters)
            self.assertEqual((list(peek.cases), peek.HasField("receipt")), ([], False))
            before, marks[:] = marks[:], (peek.page_mark, peek.arrival_mark)
            return [one != other for one, other in zip(before, marks)]
        marks = [0, 0]
        self.assertEqual(changed(), [False, False])
        case = self.refer()
        self.assertEqual([changed(), changed()], [[True, True], [False, False]])
        self.chan.ask("ClaimCase", case)
        self.assertEqual(changed(), [True, False])
        self.chan.ask("RenewClaim", case)
        self.assertEqual(changed(), [False, False])
        self.erase("fay")
        self.assertEqual((changed()[0], marks[0]), (True, 0))
        self.strangers_come(2, "urgent")
        changed()
        self.strangers_come(1, lane=self.pier)
        self.assertEqual([changed(sites=["hall"]), changed()], [[False, False], [False, True]])
        self.assertEqual(self.entries("ListCases"), [])
        self.refused(INVALID, "INVALID_ARGUMENT", "peek", self.chan.ask, "ListCases", peek=True)

    def test_the_latest_findings(self):
        def latest(**filters):
            found, token = [], ""
            while True:
                page = self.chan.ask("ListCases", latest_findings=True, page_size=2, page_token=token, **filters)
                found, token = found + [one.case_id for one in page.cases], page.next_page_token
                if not token:
                    return found
        erased, first, second, _ = self.refer(), *self.strangers_come(3)
        pier, = self.strangers_come(1, lane=self.pier)
        for case in (pier, second, erased, first):
            self.chan.settle(case, UNDECIDED)
        self.assertEqual(latest(), [first, erased, second, pier])
        self.senior.ask("ReviewCase", second, finding=UNDECIDED, note="again")
        self.erase("fay")
        self.assertEqual(latest(), [second, first, pier])
        self.write("policy.yaml", self.policy.replace("keep: 1h", "keep: 9d"))
        self.restart()
        self.assertEqual([latest(), latest(sites=["pier"])], [[second, first, pier], [pier]])
        self.refused(INVALID, "INVALID_ARGUMENT", "latest_findings", self.chan.ask, "ListCases", latest_findings=True, queue=True)

    def queue(self, **filters):
        found, token = [], ""
        while True:
            page = self.chan.ask("ListCases", queue=True, page_size=7, page_token=token, **filters)
            found, token = found + [one.case_id for one in page.cases], page.next_page_token
            if not token:
                self.assertEqual(page.waiting, len(found))
                return found

    def test_the_queue(self):
        self.assertEqual((self.chan.next(), self.entries("NextCase")), ("", []))
        erased, hall = self.refer(), self.strangers_come(40)
        pier, urgent = self.strangers_come(1, lane=self.pier), self.strangers_come(1, "urgent")
        self.assertEqual(self.queue(), urgent + sorted([erased, *hall, *pier]))
        self.assertEqual([one.case_id for one in self.chan.ask("ListCases", gallery="people", subject_id="fay").cases], [erased])
        self.erase("fay")
        self.assertEqual(self.queue(sites=["hall"], opened_for=["watched"]), sorted(hall))
        self.assertEqual([self.chan.next(sites=["pier"]), self.senior.next()], pier + urgent)
        self.restart()
        self.assertEqual([self.chan.next()], pier)

        def work(number):
            officer = Officer(self.office, "officer %d" % number, 1)
            return [officer.ask("DecideCase", case, finding=UNDECIDED).decided.case_id for case in iter(officer.next, "")]
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            self.assertCountEqual(sum(pool.map(work, range(8)), []), hall)
        self.assertEqual(self.queue(), urgent + pier)

    def test_claims(self):
        case = self.refer()
        self.refused(INVALID, "INVALID_ARGUMENT", "claim_seconds", self.chan.next, claim_seconds=901)
        self.assertEqual(self.chan.next(claim_seconds=1), case)
        self.chan.ask("RenewClaim", case)
        self.assertEqual((self.wong.next(), self.entries("RenewClaim")), ("", []))
        self.chan.ask("RenewClaim", case, claim_seconds=1)
        wait_for(self.wong.next, "the claim to run out")
        self.refused(REFUSED, "CASE_CLAIMED", "", self.chan.ask, "RenewClaim", case)
        self.refused(REFUSED, "CASE_RANK", "", self.chan.ask, "ReleaseCase", case)
        self.refused(REFUSED, "CASE_RANK", "", self.chan.ask, "ClaimCase", case, take_over=True)
        self.assertEqual(self.senior.ask("ClaimCase", case, take_over=True).claimed.officer, "Lee")
        self.refused(REFUSED, "CASE_CLAIMED", "", self.wong.ask, "DecideCase", case, finding=SAME)
        self.assertEqual(self.senior.ask("ReleaseCase", case).released.state, OPEN)
        self.refused(REFUSED, "CASE_NOT_CLAIMED", "", self.senior.ask, "RenewClaim", case)
        self.assertEqual((self.senior.next(skip=[case]), self.chan.next()), ("", case))

    def test_command_line(self):
        chan, lee, gate = ("--officer=Chan", "--rank=3"), ("--officer=Lee", "--rank=5"), {"who": "lane", "purpose": "watched"}
        case = self.refer()
        self.cli("cases", "next", "--site=pier", *chan, status=1)
        self.assertIn("Is this the person on file?", self.cli("cases", "next", *chan))
        self.cli("cases", "claim", case, "--take-over", *lee)
        self.cli("cases", "release", case, *lee)
        self.assertEqual(json.loads(self.cli("cases", "next", "--opened-for=watched", "--json", *chan))["claimed"]["case_id"], case)
        self.cli("cases", "decide", case, "attack", *chan)
        self.assertIn("ATTACK", self.cli("cases", "wait", case, status=1, **gate))
        self.assertIn(case, self.cli("cases", "referrals"))
        self.cli("cases", "lift", "people", "fay", *lee)
        self.cli("cases", "review", case, "same", "--note=live", *lee)
        self.cli("cases", "wait", case, **gate)
        self.assertIn("EXPIRED", self.cli("cases", "wait", self.refer("short"), who="lane", purpose="short", status=3))
        self.lane.enrol("a=b", self.fay)
        twin = self.apply().case_id
        for which in (["--queue"], ["people", "a=b"]):
            self.assertEqual([line.split()[0] for line in self.cli("cases", "list", *which).splitlines()], [twin])
        self.cli("cases", "claim", twin, *chan)
        self.assertIn("a=b: SAME", self.cli("cases", "decide", twin, "fay=different", "a=b=same", *chan))


class FailOver(Pair):
    policy = Pair.policy.replace("keep: 1h", "keep: 1h, refer_for: 1h")

    def test_the_standby_goes_on(self):
        before, after = (self.a.lane.verify(subject, picture(NOBODY), purpose="watched").case_id for subject in ("first", "second"))
        awaited(self.a.lane, before, wait_ms=1).result()
        there = Officer(self.b.office, "Wong", 1)
        wait_for(lambda: self.b.daemon.page("/readyz")[0] == 200 and there.ask("ListCases", queue=True).waiting == 1, "the standby to have the cases")
        self.refused(REFUSED, "FOLLOWS_ANOTHER", "", awaited(self.b.lane, after, wait_ms=200).result)
        self.refused(REFUSED, "FOLLOWS_ANOTHER", "", awaited(self.b.lane, "not here yet").result)
        waits = [awaited(self.b.lane, case) for case in (before, after)]
        Officer(self.a.office, "Chan", 1).settle(before, DIFFERENT)
        self.assertEqual(verdict(waits[0]), (DECIDED, DIFFERENT))
        self.a.kill()
        self.take_over(self.b)
        self.assertEqual(self.b.lane.verify("first", self.template("first")).reason, common.REASON_EARLIER_FINDING)
        there.settle(wait_for(there.next, "the new leader to offer the case"), cases.CASE_FINDING_ENROL)
        self.assertEqual(verdict(waits[1]), (DECIDED, cases.CASE_FINDING_ENROL))


if __name__ == "__main__":
    unittest.main(verbosity=2)
