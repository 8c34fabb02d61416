#!build/venv/bin/python3 -B
# Build: release
"""Officers are who the office says they are: by a personal certificate, or by its OpenID provider."""
import json
import os
import re
import subprocess
import unittest
import urllib.parse

import grpc

import support  # noqa: F401
import provider
from casework import DENIED, FAY, NOBODY, REFUSED, UNKNOWN
from desks import NOBODY_KNOWN, OFFICERS, UNAVAILABLE, Desks, Office
from harness import ROOT, WAIT, needs, run, wait_for
from messages import admin, cases, officers
from served import ADMIN, read


class CertificateTest(Office):
    def test_cases(self):
        chan = self.card("chan", 17, "/O=Immigration/title=Senior Immigration Officer/CN=陳大文")
        wong = self.endpoint("wong", "officer/2", "--officer=Wong Siu Ming", "--rank=1")
        director = {"officer": "Director", "rank": 99}
        self.refused(NOBODY_KNOWN, "OFFICER_UNKNOWN", "", self.work, self.desk, "ClaimCase", **director)
        self.refused(NOBODY_KNOWN, "OFFICER_UNKNOWN", "", self.work, self.desk, "ListCases")
        self.refused(DENIED, "OFFICER_STATED", "", self.work, wong, "ClaimCase", **director)
        self.refused(DENIED, "OFFICER_STATED", "", self.work, wong, "ClaimCase", rank=99)
        self.refused(REFUSED, "CASE_RANK", "", self.work, wong, "ClaimCase")
        with self.assertRaisesRegex(grpc.RpcError, "policy's ranks"):
            self.work(self.card("cook", 18, "/title=Cook/CN=Lee"), "ClaimCase")
        self.refused(NOBODY_KNOWN, "OFFICER_UNKNOWN", "", self.work, self.card("two", 19, "/title=3/CN=Lee/CN=Chan"), "ListCases")
        self.assertEqual(run(*self.command("chan", "cases", "claim", self.case, "--purpose=casework")).returncode, 0)
        decided = self.work(chan, "DecideCase", finding=cases.CASE_FINDING_SAME).decided
        self.assertEqual((decided.officer, decided.rank), ("陳大文", 3))
        self.assertEqual(self.acts("ClaimCase"), [
            ("DENIED", "Director", 99, "stated"), *[(outcome, "Wong Siu Ming", 1, "certificate") for outcome in ("DENIED", "DENIED", "REFUSED")],
            ("DENIED", "", 0, ""), ("DONE", "陳大文", 3, "certificate")])
        self.assertEqual(self.entries("DecideCase")[0].officer_id, "11")

    def test_an_officer_sees_the_people_of_a_case_and_does_nothing_else(self):
        chan = self.endpoint("chan", "officer/2", "--officer=Chan", "--rank=3")
        found = self.work(chan, "GetCasePicture", picture=cases.CASE_PICTURE_ON_FILE, subject_id="fay", find_face=True)
        self.assertEqual((found.data, len(found.report.faces[0].landmarks)), (FAY, 5))
        self.assertAlmostEqual(found.taken_at.seconds, self.entries("/Enrol")[0].time.seconds, delta=WAIT)
        self.refused(DENIED, "PURPOSE_DENIED", "subject_id", self.work, chan, "GetCasePicture", picture=cases.CASE_PICTURE_ON_FILE, subject_id="gwen")
        self.refused(DENIED, "PURPOSE_DENIED", "", self.work, chan, "GetCasePicture", "older", picture=cases.CASE_PICTURE_ON_FILE, subject_id="fay")
        self.refused(REFUSED, "CASE_NOT_CLAIMED", "", self.work, chan, "GetCasePicture", picture=cases.CASE_PICTURE_CAPTURE)
        self.work(chan, "ClaimCase")
        found = self.work(chan, "GetCasePicture", picture=cases.CASE_PICTURE_CAPTURE, find_face=True)
        self.assertEqual((found.data, len(found.report.faces)), (NOBODY, 0))
        self.refused(UNKNOWN, "IMAGE_NOT_KEPT", "", self.work, chan, "GetCasePicture", picture=cases.CASE_PICTURE_PHOTOGRAPH)
        for name in ("policy.yaml", "hongkong.yaml"):
            purposes = re.findall(r"classes: \[(.*)\]\n(?:    .*\n)*?    operations: \[(.*)\]", read(os.path.join(ROOT, "config", name)).decode())
            self.assertEqual([operations for classes, operations in purposes if re.search(r"officer|\*", classes)], ["cases"])

    def test_older_policies_take_stated_names(self):
        chan = self.endpoint("chan", "officer/2", "--officer=Chan", "--rank=1")
        self.assertEqual(run(*self.command("desk", "cases", "claim", self.case, "--purpose=older")).returncode, 2)
        self.assertEqual(self.work(chan, "ClaimCase", "older", officer="Director", rank=99).claimed.officer, "Director")
        self.assertEqual(self.acts("ClaimCase"), [("DONE", "Director", 99, "stated")])

    def test_one_person_with_two_certificates_is_not_two(self):
        chan, again, wong = (self.endpoint("a%d" % i, "admin/%d" % i, "--officer=" + name, "--rank=3")
                             for i, name in enumerate(("Chan Tai Man", "CHAN, Tai-man", "Wong"), 2))
        self.refused(NOBODY_KNOWN, "OFFICER_UNKNOWN", "", self.propose, self.office, officer="Chan")
        proposed = self.propose(chan)
        self.assertIn("ranks: Immigration Officer 2, was 1", proposed.difference)
        self.refused(REFUSED, "POLICY_OWN", "", self.approve, again, proposed.version.number)
        self.refused(DENIED, "OFFICER_STATED", "", self.approve, again, proposed.version.number, officer="Wong")
        approved = self.approve(wong, proposed.version.number)
        self.assertEqual((approved.proposer, approved.approver), ("Chan Tai Man", "Wong"))

        wanted = {"purpose": "office", "gallery": "people", "subject_id": "fay", "recipient_key": self.key_pair("to")}
        chan.call(ADMIN + "ApproveSubjectExport", admin.ApproveSubjectExportRequest(request_id="x", **wanted), admin.ApproveSubjectExportResponse)
        export = (ADMIN + "ExportSubject", admin.ExportSubjectRequest(**wanted), admin.ExportSubjectResponse)
        with self.assertRaisesRegex(grpc.RpcError, "approv"):
            again.call(*export)
        self.assertTrue(wong.call(*export).sealed)
        self.assertEqual(self.acts("/ExportSubject")[-1], ("DONE", "Wong", 3, "certificate"))

    def test_mistakes(self):
        self.assertIn("needs a number from 0 to 99", self.complaint("Officer: 1", "Officer: high", "policy.yaml"))
        self.assertRegex(self.complaint("policy:\n", "officers: {rank_field: grade}\npolicy:\n"), "officers.rank_field.*grade.*OID")
        with self.assertRaisesRegex(grpc.RpcError, "none is configured"):
            self.desk.call(OFFICERS + "BeginSignIn", officers.BeginSignInRequest(), officers.BeginSignInResponse)


@needs("node")
class ProviderTest(Desks):
    def test_sessions(self):
        chan, wong = self.sign_in(self.desk, "chan"), self.sign_in(self.desk, "wong")
        self.refused(REFUSED, "CASE_RANK", "", self.work, self.desk, "ClaimCase", session=wong)
        self.refused(DENIED, "OFFICER_STATED", "", self.work, self.desk, "ClaimCase", "older", session=wong, officer="Director", rank=99)
        other, ticket = self.endpoint("other", "officer/2"), self.begin(self.desk).ticket
        for client, session in ((other, chan), (self.desk, chan[:-2]), (self.desk, "é"), (self.desk, ticket)):
            self.refused(NOBODY_KNOWN, "OFFICER_UNKNOWN", "", self.work, client, "ListCases", session=session)
        self.work(self.desk, "ClaimCase", session=chan)
        self.assertFalse(self.work(self.desk, "GetCase", session=wong).HasField("image"))
        self.assertTrue(self.work(self.desk, "GetCase", session=chan).HasField("image"))
        with self.assertRaisesRegex(grpc.RpcError, "gives this person no rank.*the provider sent: sub .*realm_access"):
            self.sign_in(self.desk, "cook")
        self.assertEqual(self.acts("FinishSignIn"), [("DONE", "陳大文", 3, "oidc"), ("DONE", "Wong Siu Ming", 1, "oidc"), ("REFUSED", "Lee the cook", 0, "oidc")])
        self.assertEqual(self.entries("ClaimCase")[-1].officer_id, "https://localhost:%d#chan" % self.provider_port)

        # A session outlives the daemon, but not its time.
        self.restart("    client_id:", "    session: 1s\n    client_id:")
        self.assertEqual(self.work(self.desk, "DecideCase", session=chan, finding=cases.CASE_FINDING_SAME).decided.officer, "陳大文")
        asked = officers.GetOfficerRequest(purpose="casework", session=self.sign_in(self.desk, "chan"))
        wait_for(lambda: "has ended" in self.desk.call(OFFICERS + "GetOfficer", asked, officers.GetOfficerResponse).refusal, "the session's end")

    def test_a_code_serves_its_own_sign_in_once(self):
        one, other = self.begin(self.desk), self.begin(self.desk)
        back = provider.visit(self, one.url, "chan")
        others_state = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(other.url).query))["state"]
        self.refused(NOBODY_KNOWN, "SIGN_IN_FAILED", "state", self.finish, self.desk, other.ticket, back)
        self.refused(NOBODY_KNOWN, "SIGN_IN_FAILED", "", self.finish, self.desk, other.ticket, {**back, "state": others_state})
        self.refused(NOBODY_KNOWN, "SIGN_IN_FAILED", "ticket", self.finish, self.office, one.ticket, back)
        self.assertEqual(self.finish(self.desk, one.ticket, back).officer.rank, 3)
        self.refused(NOBODY_KNOWN, "SIGN_IN_FAILED", "", self.finish, self.desk, one.ticket, back)
        self.refused(DENIED, "PURPOSE_DENIED", "", self.begin, self.lane)

    def test_the_provider_sets_the_pace_of_the_device_flow(self):
        """RFC 8628, 3.5. The caller here never waits for the interval, like a client that repeats each UNAVAILABLE."""
        def begin(interval, *errors):
            self.write("device.json", json.dumps({"interval": interval, "errors": errors}))
            return self.desk.call(OFFICERS + "BeginSignIn", officers.BeginSignInRequest(), officers.BeginSignInResponse)

        def has_ended(ticket):
            with self.assertRaises(grpc.RpcError) as caught:
                self.finish(self.desk, ticket, {"code": "", "state": ""})
            return caught.exception.code() != UNAVAILABLE

        slow = begin(90)
        quick = begin(1, "authorization_pending", "slow_down", "authorization_pending", "access_denied")
        self.refused(UNAVAILABLE, "SIGN_IN_PENDING", "", self.finish, self.desk, slow.ticket, {"code": "", "state": ""})
        wait_for(lambda: has_ended(quick.ticket), "the refusal")
        polls = [float(line) for line in read(self.path("polls")).split()]
        self.assertEqual((slow.interval_s, quick.interval_s, len(polls)), (90, 1, 4))
        for before, after, interval in zip(polls, polls[1:], (1, 6, 6)):
            self.assertGreaterEqual(after - before, interval)

    def test_two_persons_at_the_command_line(self):
        second = self.endpoint("second", "admin/2")
        with subprocess.Popen(self.command("admin", "sign-in"), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as signing_in:
            url, code = re.fullmatch(r"Open (\S+) and enter the code (\S+)\n", signing_in.stderr.readline()).groups()
            provider.visit(self, url, "chan", user_code=code)
            session, told = signing_in.communicate(timeout=WAIT)
        self.assertEqual(told, "Signed in as 陳大文, rank 3\n")
        self.write("next.yaml", self.policy.replace("version: test", "version: next"))
        done = run(*self.command("admin", "policy", "propose", self.path("next.yaml"), "--purpose=policy", "--json"),
                   env={**os.environ, "BIOMATCH_SESSION": session.strip()})
        number = json.loads(done.stdout)["version"]["number"]
        # Another name does not make another person.
        self.write("accounts.json", json.dumps({**provider.ACCOUNTS, "chan": provider.account("Somebody Else", "Immigration Officer")}))
        self.refused(REFUSED, "POLICY_OWN", "", self.approve, second, number, session=self.sign_in(second, "chan"))
        self.assertEqual(self.approve(second, number, session=self.sign_in(second, "wong")).approver, "Wong Siu Ming")

    def test_mistakes(self):
        self.assertIn("must be an https address", self.complaint("https://", "http://"))
        self.assertIn("register a client", self.complaint("    client_id: biomatch\n", ""))
        self.assertIn("has no certificate", self.complaint("ca: pki/ca.pem", "ca: secret"))
        self.write("secret", "another")
        with self.assertRaisesRegex(grpc.RpcError, "invalid_client; check client_id"):
            self.sign_in(self.desk, "chan")
        self.restart("https://localhost", "https://127.0.0.1")
        with self.assertRaisesRegex(grpc.RpcError, "set officers.oidc.issuer to the provider's own"):
            self.begin(self.desk)
        self.restart("    ca: pki/ca.pem\n", "")
        with self.assertRaisesRegex(grpc.RpcError, "certificate"):
            self.begin(self.desk)
        self.provider.kill()
        self.refused(UNAVAILABLE, "SIGN_IN_PROVIDER", "", self.begin, self.desk)
        self.assertEqual(self.daemon.stop(), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
