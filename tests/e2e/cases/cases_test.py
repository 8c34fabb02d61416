#!build/venv/bin/python3 -B
# Tier: quick
"""Cases: opened by decisions, claimed by one officer, decided in time, and gone with their subjects."""
import concurrent.futures
import itertools
import json
import shlex
import signal
import unittest

import grpc

import support  # noqa: F401
from casework import DENIED, FAY, GWEN, NOBODY, REFUSED, SERVICE, UNKNOWN, Cases
from harness import BUILD, run, wait_for
from messages import admin, audit, cases, common, enrolment
from served import ADMIN, ENROLMENT, Client, picture, read


class CasesTest(Cases):
    def setUp(self):
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        self.second = Client(self, self.daemon.port, "second")
        self.requests = itertools.count()
        self.lane.enrol("fay", picture(FAY))

    def restart(self):
        self.daemon.stop(signal.SIGKILL)
        self.daemon = self.start()
        self.lane, self.office, self.second = (Client(self, self.daemon.port, name) for name in ("lane", "admin", "second"))

    def work(self, method, client, officer, rank, **more):
        return (client or self.office).call(SERVICE + method, getattr(cases, method + "Request")(
            purpose="desk", request_id="r%d" % next(self.requests), officer=officer, rank=rank, **more), getattr(cases, method + "Response"))

    def claim(self, case, client=None, officer="Chan", rank=3):
        return self.work("ClaimCase", client, officer, rank, case_id=case).claimed

    def decide(self, case, client=None, officer="Chan", rank=3, finding=cases.CASE_FINDING_DIFFERENT, note="scar"):
        return self.work("DecideCase", client, officer, rank, case_id=case, finding=finding, note=note).decided

    def list(self, purpose="desk", **more):
        return self.office.call(SERVICE + "ListCases", cases.ListCasesRequest(purpose=purpose, **more), cases.ListCasesResponse)

    def fsck(self):
        self.daemon.stop()
        done = self.biomatchd("--fsck")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_what_opens_one(self):
        self.assertEqual(self.refer("gate"), "")
        self.assertEqual(self.refer("unsure"), "")
        case = self.get(self.refer("unsure", GWEN))
        self.assertEqual((case.found.reason, case.found.has_image, case.image.data), (common.REASON_UNCERTAIN, False, b""))
        case = self.get(self.refer())
        self.assertEqual((case.found.state, case.found.reason, case.found.subject_id, case.found.endpoint, case.found.has_image),
                         (cases.CASE_STATE_OPEN, common.REASON_NO_FACE, "fay", "biomatch://example/hall/lane/1", True))
        self.assertEqual(self.lane.verify("fay", picture(FAY), purpose="watched").case_id, "")
        twin = self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="watched", request_id="twin", gallery="people", subject_id="twin", reference=picture(FAY),
            refuse_duplicates=True), enrolment.EnrolResponse)
        self.assertEqual(twin.outcome, enrolment.ENROL_OUTCOME_DUPLICATE)
        case = self.get(twin.case_id)
        self.assertEqual((case.found.subject_id, list(case.found.candidates)), ("twin", ["fay"]))
        first = self.list(page_size=2)
        rest = self.list(page_size=2, page_token=first.next_page_token)
        self.assertEqual(len({c.case_id for c in [*first.cases, *rest.cases]}), 3)
        self.assertEqual(len(self.list(state=cases.CASE_STATE_DECIDED).cases), 0)
        self.fsck()

    def test_who_sees_the_picture(self):
        """Whoever has claimed the case."""
        case = self.refer()
        self.assertEqual(self.get(case).image.data, b"")
        self.claim(case, self.second, "Wong")
        self.assertEqual(self.get(case).image.data, b"")
        other = self.refer(subject="bob")
        self.claim(other)
        self.assertEqual(self.get(other).image.data, NOBODY)
        self.decide(other, finding=cases.CASE_FINDING_TURNED_AWAY)
        self.assertEqual(self.get(other).image.data, NOBODY)

    def test_an_officer_decides(self):
        case = self.refer()
        self.refused(REFUSED, "CASE_NOT_CLAIMED", "", self.decide, case)
        self.refused(REFUSED, "CASE_RANK", "", self.claim, case, rank=1)
        claimed = self.claim(case)
        self.assertEqual((claimed.state, claimed.officer, claimed.rank), (cases.CASE_STATE_CLAIMED, "Chan", 3))
        self.refused(REFUSED, "CASE_CLAIMED", "", self.claim, case, self.second, "Wong")
        self.refused(REFUSED, "CASE_CLAIMED", "", self.decide, case, self.second)
        self.refused(REFUSED, "CASE_RANK", "", self.decide, case, rank=1)
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", "note", self.decide, case, note="n" * 501)
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", "finding", self.decide, case, finding=0)
        # It is there after a kill, claimed as it was.
        self.restart()
        self.assertEqual(self.get(case).found, claimed)
        decided = self.decide(case)
        self.assertEqual((decided.state, decided.finding, decided.note), (cases.CASE_STATE_DECIDED, cases.CASE_FINDING_DIFFERENT, "scar"))
        self.refused(REFUSED, "CASE_DECIDED", "", self.claim, case)
        self.restart()
        self.assertEqual(self.get(case).found, decided)
        self.check_entries(case)

    def check_entries(self, case):
        page = self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office"), admin.ExportAuditResponse).entries
        entries = [entry for entry in map(audit.AuditEntry.FromString, page) if entry.case_id == case]
        self.assertEqual([(e.operation.rsplit("/", 1)[1], e.outcome, e.officer) for e in entries if e.outcome != "REFUSED"], [
            ("Verify", "REFER", ""), ("ClaimCase", "DONE", "Chan"), ("GetCase", "DONE", ""), ("DecideCase", "DIFFERENT", "Chan"),
            ("GetCase", "DONE", "")])
        self.assertEqual(len({entry.subject for entry in entries}), 1)

    def test_nobody_on_file(self):
        """Somebody who was never enrolled cannot be the same person; whoever is on file is not to be enrolled."""
        invalid = grpc.StatusCode.INVALID_ARGUMENT
        case = self.refer(subject="nobody", data=FAY)
        self.assertTrue(self.claim(case).nobody_on_file)
        self.refused(invalid, "INVALID_ARGUMENT", "finding", self.decide, case, finding=cases.CASE_FINDING_SAME)
        self.assertEqual(self.decide(case, finding=cases.CASE_FINDING_ENROL).finding, cases.CASE_FINDING_ENROL)
        # Nor where the picture was refused before anybody looked for a reference.
        case = self.refer(subject="nobody")
        self.claim(case)
        self.refused(invalid, "INVALID_ARGUMENT", "finding", self.decide, case, finding=cases.CASE_FINDING_SAME)
        known = self.refer()
        self.assertFalse(self.claim(known).nobody_on_file)
        self.refused(invalid, "INVALID_ARGUMENT", "finding", self.decide, known, finding=cases.CASE_FINDING_TURNED_AWAY)
        self.decide(known, finding=cases.CASE_FINDING_SAME)

    def test_a_match_closes(self):
        """Whoever has passed needs no officer, at any endpoint and under any purpose."""
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/elsewhere"), "biomatch://example/hall/lane/2")
        self.lane.enrol("bob", picture(GWEN))
        blinks, other, claimed = [self.refer(), self.refer()], self.refer(subject="bob"), self.refer("also")
        self.claim(claimed)
        lane, self.lane = self.lane, Client(self, self.daemon.port, "elsewhere")
        elsewhere = self.refer()
        self.assertEqual(lane.verify("fay", picture(FAY), purpose="gate").decision, common.DECISION_MATCH)
        self.daemon.wait_until_idle("closed_cases")
        self.assertEqual(self.get(other).found.state, cases.CASE_STATE_OPEN)
        self.refused(REFUSED, "CASE_DECIDED", "", self.claim, blinks[0])
        self.assertEqual(self.waiting("watched"), [1, 0, 0])
        self.assertEqual({case.case_id for case in self.list(state=cases.CASE_STATE_CLOSED).cases}, {*blinks, claimed, elsewhere})
        self.fsck()

    def test_one_officer_wins(self):
        for number in range(10):
            case = self.refer(subject="visitor-%d" % number)
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                claims = [pool.submit(self.claim, case, (self.office, self.second)[i % 2], "officer %d" % i) for i in range(8)]
            won = [claim.result().officer for claim in claims if not claim.exception()]
            self.assertEqual(won, [self.get(case).found.officer])

    def test_rights(self):
        case = self.refer()
        for purpose in ("office", "elsewhere"):
            self.refused(DENIED, "PURPOSE_DENIED", "", self.get, case, purpose)
        self.refused(DENIED, "PURPOSE_DENIED", "", self.claim, case, self.lane)
        self.assertEqual(len(self.list("elsewhere").cases), 0)
        self.refused(UNKNOWN, "CASE_UNKNOWN", "case_id", self.get, case[:-1] + "x")

    def test_time(self):
        """What is not decided in time is nobody's; what is not kept any more is erased, unless a legal hold keeps it."""
        late = self.refer("short")
        self.office.call(ADMIN + "PlaceLegalHold", admin.PlaceLegalHoldRequest(
            purpose="desk", request_id="hold", gallery="people", subject_id="fay", matter="HCAL 1"), admin.PlaceLegalHoldResponse)
        self.lane.enrol("bob", picture(GWEN))
        held, gone = self.refer("brief"), self.refer("brief", subject="bob")
        wait_for(lambda: self.get(late).found.state == cases.CASE_STATE_EXPIRED, "the time to decide")
        self.refused(REFUSED, "CASE_EXPIRED", "", self.claim, late)
        wait_for(lambda: gone not in [case.case_id for case in self.list().cases], "the erasure")
        self.assertIn(held, [case.case_id for case in self.list().cases])
        self.office.call(ADMIN + "ReleaseLegalHold", admin.ReleaseLegalHoldRequest(
            purpose="desk", request_id="release", gallery="people", subject_id="fay", matter="HCAL 1"), admin.ReleaseLegalHoldResponse)
        wait_for(lambda: [case.case_id for case in self.list().cases] == [late], "the erasure behind the hold")
        self.fsck()

    def waiting(self, purpose):
        found = self.daemon.metrics()
        return [found['biomatch_cases{purpose="%s",state="%s"}' % (purpose, state)] for state in ("open", "claimed", "expired")]

    def time_used(self, purpose):
        return self.daemon.metrics()['biomatch_cases_time_used_ratio{purpose="%s"}' % purpose]

    def test_metrics(self):
        self.assertEqual(self.waiting("watched"), [0, 0, 0])
        self.assertEqual(self.time_used("watched"), 0)
        case, _ = self.refer(), self.refer(subject="bob")
        self.claim(case)
        self.assertEqual(self.waiting("watched"), [1, 1, 0])
        self.assertTrue(0 < self.time_used("watched") < 1)
        self.decide(case)
        self.assertEqual(self.waiting("watched"), [1, 0, 0])
        self.refer("short")
        wait_for(lambda: self.waiting("short") == [0, 0, 1], "the time to decide")
        self.assertEqual(self.time_used("short"), 0)
        self.assertEqual([found.case_id for found in self.list(state=cases.CASE_STATE_DECIDED).cases], [case])
        self.assertEqual(len(self.list(state=cases.CASE_STATE_EXPIRED).cases), 1)
        self.assertEqual(len(self.list().cases), 3)

    def test_gone_with_a_subject(self):
        self.lane.enrol("bob", picture(GWEN))
        other = self.refer(subject="bob")
        self.claim(self.refer())
        twin = self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="watched", request_id="twin", gallery="people", subject_id="twin", reference=picture(FAY),
            refuse_duplicates=True), enrolment.EnrolResponse)
        self.assertTrue(twin.case_id)
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="d", gallery="people", subject_id="fay"), enrolment.DeleteSubjectResponse)
        self.assertEqual([case.case_id for case in self.list().cases], [other])
        self.fsck()

    def subject(self, who, *command):
        done = run(BUILD + "/biomatch", "subject", *command, "--purpose=office", *self.client_options(self.daemon.port, who))
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_in_the_export_of_a_subject(self):
        """Who asks what is stored about them gets their cases, and nobody else's id."""
        self.lane.enrol("bob", picture(GWEN))
        own, _ = self.refer(), self.refer(subject="bob")
        twin = self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="watched", request_id="twin", gallery="people", subject_id="twin", reference=picture(FAY),
            refuse_duplicates=True), enrolment.EnrolResponse)
        self.claim(own)
        self.decide(own)
        key, public, export = (self.path(name) for name in ("fay.key", "fay.pub", "fay.export"))
        self.key_pair("fay")
        self.subject("admin", "approve-export", "people", "fay", public)
        self.subject("second", "export", "people", "fay", public, export)
        held = run(BUILD + "/biomatch", "subject", "read-export", export, key).stdout
        self.assertEqual({case["case_id"] for case in json.loads(held)["cases"]}, {own, twin.case_id})
        self.assertEqual([referral["case_id"] for referral in json.loads(held)["referrals"]], [own] * 2)  # of the id, and of the face
        self.assertNotIn('"twin"', held)
        self.assertNotIn('"bob"', held)

    def command(self, *command):
        return [BUILD + "/biomatch", "cases", *command, "--purpose=desk", *self.client_options(self.daemon.port)]

    def cli(self, *command):
        return run(*self.command(*command))

    def test_command_line(self):
        case = self.refer()
        self.assertRegex(self.cli("list").stdout, r"^%s\tOPEN\t\S+\tNO_FACE\tpeople\tfay\n$" % case)
        done = self.cli("claim", case, "--officer=Chan", "--rank=3")
        self.assertEqual(done.returncode, 0, done.stderr)
        done = self.cli("show", case, self.path("live.png"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(read(self.path("live.png")), NOBODY)
        done = self.cli("decide", case, "same", "--officer=Chan", "--rank=3", "--note=mole", "--json")
        self.assertEqual(json.loads(done.stdout)["decided"]["finding"], "CASE_FINDING_SAME")
        # A person reads columns, and what waits first.
        later = self.refer()
        listed = run("script", "-qec", shlex.join(self.command("list")), "/dev/null").stdout.splitlines()
        self.assertEqual([line.split()[:2] for line in listed[:3]], [["case", "state"], [later, "OPEN"], [case, "DECIDED"]])
        self.assertEqual(self.cli("decide", case, "perhaps", "--officer=Chan").returncode, 2)


if __name__ == "__main__":
    unittest.main(verbosity=2)
