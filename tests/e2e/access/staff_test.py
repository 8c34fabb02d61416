#!build/venv/bin/python3 -B
# Build: release
"""One person is one officer, by card or by sign-in. Nobody nameless changes records, and a sign-in can be ended."""
# Needs: node
import http.cookiejar
import json
import os
import signal
import time
import unittest

import grpc

import support  # noqa: F401
import provider
from casework import REFUSED
from daemons import Site, follow
from desks import NOBODY_KNOWN, OFFICERS, Desks
from harness import needs, run, wait_for
from messages import officers
from persons import STANDBY, Desk, make_keys
from postgres import Postgres
from replicas import repeat
from served import Client, read

REGISTRY = """  - {name: desk, legal_basis: test, classes: [admin], galleries: ["*"], priority: bulk, officers: authenticated,
     operations: [admin, read, update, delete, hold], pictures: files}
"""
RULES = """server:
  endpoint_names:
    "OU=Officers, CN={n}": "biomatch://example/test/officer/{n}"
    "OU=Gates, CN={site}": "biomatch://example/{site}/officer/1"
    "O=Office, UPN:{n}@example.org": "biomatch://example/test/officer/{n}"
"""
UPN, URI = "otherName:msUPN;UTF8:%s@example.org", ",URI:biomatch://example/test/officer/9"
SENIOR = provider.account("Given Family", "Senior Immigration Officer")


class Staff(Desks):
    policy = Desks.policy.replace("ranks: {", REGISTRY + STANDBY + "ranks: {staff/U1@example.org: 4, ")
    claim = "    id_claim: staff\n"

    def configuration(self, more=""):
        return super().configuration(more).replace("server:\n", RULES, 1).replace("  oidc:\n", "  oidc:\n" + self.claim)

    def setUp(self):
        super().setUp()
        make_keys(self)
        self.export = {"subject_id": "fay", "recipient_key": read(self.path("seal.pub"))}
        self.accounts()

    def accounts(self, **more):
        self.write("accounts.json", json.dumps({"one": {**SENIOR, "staff": "a17"}, "namesake": {**SENIOR, "staff": 18}, **more}))

    def registrar(self, number, *person):
        desk = Desk(self, self.daemon.port)
        desk.client = self.endpoint("a%d" % number, "admin/%d" % number, *person)
        return desk

    @staticmethod
    def who(client, session="", purpose="casework"):
        return client.call(OFFICERS + "GetOfficer", officers.GetOfficerRequest(purpose=purpose, session=session), officers.GetOfficerResponse)

    @staticmethod
    def sign_out(client, session):
        return client.call(OFFICERS + "SignOut", officers.SignOutRequest(session=session), officers.SignOutResponse)


class StaffIdTest(Staff):
    def test_cards(self):
        for subject, names, rank, endpoint in (
                ("/DC=example/CN=Users/title=2/CN=Given Family", UPN % "u2" + URI, 2, "9"),
                ("/CN=Given Family/CN=Users/DC=example", UPN % "u2" + URI, 0, "9"),
                ("/O=Office/title=Cook/CN=Given Family", UPN % "u1", 4, "u1"),
                ("/DC=example/OU=Officers/CN=Users/CN=Given Family", UPN % "u2", 0, "Given_Family"),
                ("/OU=Officers/CN=陳大文", UPN % "u2", 0, "[0-9a-f]{16}")):
            self.work(self.card("card", 1, subject, names), "GetCase")
            entry = self.entries("GetCase")[-1]
            self.assertIn(entry.officer, ("Given Family", "陳大文"))
            self.assertIn(":" + entry.officer_staff_id + ",", names + ",")
            self.assertEqual(entry.officer_rank, rank)
            self.assertRegex(entry.endpoint, "/officer/%s$" % endpoint)
        for subject, names, cause in (
                ("/O=Office", UPN % "u2", "one name.*name_field"), ("/title=1/title=3/CN=Lee", UPN % "u2", "one title.*rank_field"),
                ("/CN=Lee", UPN % "u1" + "," + UPN % "u2", "one staff id.*id_field"), ("/title=Cook/CN=Lee", UPN % "u2", 'title "Cook"'),
                ("/CN=desk7", UPN % r"DESK7\$", "neither a staff id")):
            with self.assertRaisesRegex(grpc.RpcError, cause):
                self.work(self.card("card", 1, subject, names + URI), "GetCase")
        self.assertRaises(grpc.RpcError, self.who, self.card("card", 1, "/OU=Gates/CN=Given Family", UPN % "u2"))
        self.assertRegex(self.complaint("officers:\n", "officers:\n  id_field: UPN, badge\n"), "id_field.*badge")
        self.restart("officers:\n", "officers:\n  id_field: serialNumber, UPN\n")
        self.assertEqual(self.who(self.card("card", 1, "/serialNumber=S7/CN=Lee", UPN % "u2" + URI)).officer.staff_id, "s7")

    def test_two_persons(self):
        card, renamed = (self.registrar(n, "--officer=" + name, "--staff-id=A17") for n, name in ((2, "Given Family"), (3, "Married")))
        desk = self.registrar(4)
        one, namesake = self.sign_in(desk.client, "one"), self.sign_in(desk.client, "namesake")
        number = self.propose(card.client).version.number
        card.does("Admin.ApproveSubjectExport", **self.export)
        for same, session in ((renamed, ""), (desk, one)):
            self.refused(REFUSED, "POLICY_OWN", "", self.approve, same.client, number, session=session)
            self.assertEqual(same("Admin.ExportSubject", session=session, **self.export), "APPROVAL_OWN")
        desk.does("Admin.ExportSubject", session=namesake, **self.export)
        self.approve(desk.client, number, session=namesake)
        desk.does("Admin.ApproveSubjectExport", purpose="office", **self.export)
        self.assertEqual(card("Admin.ExportSubject", **self.export), "APPROVAL_OWN")

    def test_two_cas_may_use_one_serial_number(self):
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=Second CA",
            "-keyout", self.path("pki/second.key"), "-out", self.path("pki/second.pem"))
        self.write("pki/both.pem", (read(self.path("pki/ca.pem")) + read(self.path("pki/second.pem"))).decode())
        self.restart("server:\n", "server:\n  client_ca: pki/both.pem\n")
        one, other = Desk(self, self.daemon.port), Desk(self, self.daemon.port)
        one.client = self.card("one", 4097, "/title=2/CN=Chan", "URI:biomatch://example/test/admin/2")
        other.client = self.card("other", 4097, "/title=2/CN=Wong", "URI:biomatch://example/test/admin/3", "pki/second")
        one.does("Admin.ApproveSubjectExport", **self.export)
        other.does("Admin.ExportSubject", **self.export)

    def test_nobody_nameless_changes_records(self):
        desk = self.registrar(2)
        session = self.sign_in(desk.client, "one")
        self.assertEqual(self.who(desk.client, session, "desk").officer.staff_id, "a17")
        fay, gwen = ({"subject_id": name, "encounter_id": desk.does("Enrolment.GetSubject", subject_id=name).encounters[0].encounter_id}
                     for name in ("fay", "gwen"))
        self.registrar(3, "--officer=Lee", "--staff-id=3").does("Admin.ApproveSubjectExport", **self.export)
        desk.does("Admin.PlaceLegalHold", subject_id="fay", matter="m")
        for path, fields in (("Admin.ExportSubject", self.export), ("Admin.ApproveSubjectExport", self.export),
                             ("Admin.ReleaseLegalHold", {"subject_id": "fay", "matter": "m"}),
                             ("Enrolment.UpdateEncounter", {"subject_id": "fay", "encounter": {"encounter_id": fay["encounter_id"]}}),
                             ("Enrolment.UpdateEncounterGalleries", fay), ("Enrolment.DeleteEncounter", gwen),
                             ("Enrolment.MoveEncounter", {**fay, "target_subject_id": "moved"}),
                             ("Enrolment.MergeSubjects", {"subject_id": "moved", "target_subject_id": "merged"}),
                             ("Enrolment.DeleteSubject", {"subject_id": "merged"}), ("Admin.DeleteGallery", {"name": "people"})):
            self.assertEqual(desk(path, **fields), "OFFICER_UNKNOWN", path)
            desk.does(path, session=session, **fields)
            self.assertEqual([(entry.outcome, entry.officer_staff_id) for entry in self.entries("/" + path.split(".")[1])[-2:]],
                             [("DENIED", ""), ("DONE", "a17")])

    def test_habits_of_providers(self):
        self.accounts(bare=SENIOR, roles={"access_token": {**SENIOR, "staff": "r"}},
                      former={**SENIOR, "staff": "f", "id_token": {"auth_time": int(time.time()) - 30}})
        self.assertEqual(self.who(self.desk, self.sign_in(self.desk, "roles")).officer.rank, 3)
        with self.assertRaisesRegex(grpc.RpcError, '"staff" gives this person no staff id.*sent: .*realm_access'):
            self.sign_in(self.desk, "bare")
        begun = self.desk.call(OFFICERS + "BeginSignIn", officers.BeginSignInRequest(), officers.BeginSignInResponse)
        provider.visit(self, begun.url, "former", user_code=begun.user_code)

        def refusal():
            with self.assertRaises(grpc.RpcError) as caught:
                self.finish(self.desk, begun.ticket, {"code": "", "state": ""})
            return caught.exception.code() != grpc.StatusCode.UNAVAILABLE and caught.exception.details()
        self.assertIn("has not asked who the officer is", wait_for(refusal, "the device flow's interval"))

        begun, cookies = self.begin(self.desk), http.cookiejar.CookieJar()
        back = provider.visit(self, begun.url, "one", cookies)
        with self.assertRaisesRegex(grpc.RpcError, "invalid_grant: grant request is invalid"):
            self.finish(self.desk, begun.ticket, {**back, "code": "/" * 16000})
        session = self.finish(self.desk, begun.ticket, back).session
        self.refused(NOBODY_KNOWN, "OFFICER_UNKNOWN", "session", self.sign_out, self.office, session)
        self.assertIn("_session", [cookie.name for cookie in cookies])
        provider.visit(self, self.sign_out(self.desk, session).url, "", cookies, logout="yes")
        self.assertNotIn("_session", [cookie.name for cookie in cookies])


class WithoutStaffIdTest(Staff):
    claim = ""

    def test_both_use_one_method(self):
        card, turned = self.registrar(2, "--officer=FAMILY Other"), self.registrar(3, "--officer=Other Family")
        desk = self.registrar(4)
        session = self.sign_in(desk.client, "one")
        number = self.propose(card.client).version.number
        card.does("Admin.ApproveSubjectExport", **self.export)
        for unsure, its in ((desk, session), (turned, "")):
            with self.assertRaisesRegex(grpc.RpcError, "no staff ids to compare"):
                self.approve(unsure.client, number, session=its)
            self.assertEqual(unsure("Admin.ExportSubject", session=its, **self.export), "APPROVAL_OWN")
        desk.does("Admin.ExportSubject", purpose="office", session=session, **self.export)
        desk.does("Admin.ApproveSubjectExport", session=session, **self.export)
        card.does("Admin.ExportSubject", session=self.sign_in(card.client, "namesake"), **self.export)


class EndingTest(Staff):
    def end_and_restart(self, first, second):
        """Ends sessions at the first daemon. The second is away for a part of that, and both are restarted."""
        def refusals(node):
            desk = Client(self, node.daemon.port, "desk")
            return [repeat(self.who, desk, session).refusal.split(";")[0] for session in (ended, left.upper(), stays, later)]

        self.daemon, desk = first.daemon, Client(self, first.daemon.port, "desk")
        ended, left, stays = (self.sign_in(desk, login) for login in ("one", "namesake", "namesake"))
        self.assertNotEqual(run(*self.command("desk", "end-sign-in", "18", "--purpose=casework")).returncode, 0)
        for _ in range(2):
            done = run(*self.command("desk", "sign-out"), env={**os.environ, "BIOMATCH_SESSION": left})
            self.assertIn("/session/end?", done.stdout, done.stderr)
        self.assertEqual(second.daemon.stop(), 0)
        self.assertEqual(run(*self.command("admin", "end-sign-in", "A17", "--purpose=office")).returncode, 0)
        self.refused(NOBODY_KNOWN, "OFFICER_UNKNOWN", "", self.work, desk, "ListCases", session=ended)
        later = self.sign_in(desk, "one")
        first.daemon.stop(signal.SIGKILL)
        expected = ["an administrator has ended the session", "the officer has signed out", "", ""]
        self.assertEqual(refusals(first.start()), expected)
        second.start()
        wait_for(lambda: refusals(second) == expected, "the second daemon to refuse them")
        self.daemon, self.office = first.daemon, first.office
        self.assertEqual(self.entries("EndSignIn")[-1].signed_out, "A17")
        self.assertEqual(run(*self.command("admin", "end-sign-in", "given family", "--purpose=office")).returncode, 0)
        wait_for(lambda: all(refusals(second)), "the namesakes' sessions to end")

    def test_standby(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        leader = Site(self, "a").start()
        standby = Site(self, "b", follow(leader)).copy_from(leader)
        self.end_and_restart(leader, standby.start())

    @needs("postgres")
    def test_shared_log(self):
        self.postgres = Postgres(self)
        nodes = [Site(self, name).share() for name in "ab"]
        nodes[0].offline("--log-init")
        for node in nodes:
            wait_for(node.start().ready, "the node to be ready")
        self.end_and_restart(*nodes)


if __name__ == "__main__":
    unittest.main(verbosity=2)
