#!build/venv/bin/python3 -B
"""What the service offers a registrar's page: ids found by a part, the registrar's name in the log, and the register's address."""
import unittest

import grpc
import numpy

import support  # noqa: F401
from drawn import DIM, Seal
from guarded import send
from harness import BUILD, WAIT, Place, run
from messages import admin, audit, enrolment
from served import ADMIN, ENROLMENT, POLICY, Client, Served

REGISTRAR = """  - {name: registrar, legal_basis: test, classes: [admin], operations: [enrol, read, list, delete], pictures: files, galleries: ["*"]}
  - {name: counter, legal_basis: test, classes: [admin], operations: [enrol, read], pictures: attended, galleries: [people], target_fpir: 0.1}
"""


class ListingTest(Served):
    policy = POLICY + REGISTRAR

    def fill(self, client, gallery, ids):
        seal, enrol = Seal(self.path("store.key")), client.method(ENROLMENT + "Enrol", enrolment.EnrolResponse)
        requests = [enrolment.EnrolRequest(purpose="registrar", gallery=gallery, subject_id=subject, reference=seal.probe(face))
                    for subject, face in zip(ids, numpy.random.default_rng(1).normal(size=(len(ids), DIM)))]
        for first in range(0, len(requests), 25):
            for call in [enrol.future(request, timeout=WAIT) for request in requests[first:first + 25]]:
                self.assertEqual(call.result().outcome, enrolment.ENROL_OUTCOME_CREATED)

    def pages(self, part, size=0, gallery="people"):
        token = None
        while token != "":
            page = send(self.office, "ListSubjects", purpose="registrar", gallery=gallery, id_contains=part, page_size=size, page_token=token)
            token = page.next_page_token
            yield page

    def find(self, *request, **more):
        return sorted(one.subject_id for page in self.pages(*request, **more) for one in page.subjects)

    def test_a_part_of_the_id(self):
        ids = ["E%d" % number for number in range(1000, 1250)] + ["Émile Straße", "陳大文", "50%", "\u0390" * 64]
        self.fill(self.office, "people", ids)
        for part, expected in (("e1001", ["E1001"]), ("Ｅ１００１", ["E1001"]), ("24", [one for one in ids if "24" in one]), ("大", ["陳大文"]),
                               ("E\u0301MILE STRASSE", ["Émile Straße"]), ("%", ["50%"]), ("\u0390" * 64, ids[-1:]), (".*", []), ("", ids)):
            self.assertEqual(self.find(part), sorted(expected), part)
        for part in ("E1007", "E100", "nobody"):
            pages = list(self.pages(part, 1))
            self.assertEqual(sorted(one.subject_id for page in pages for one in page.subjects), [one for one in ids if part in one])
            read = [page.skipped + len(page.subjects) for page in pages]
            self.assertEqual(sum(read), len(ids), "each id is read once")
            self.assertLessEqual(max(read), 100)

        token = next(self.pages("nobody", 1)).next_page_token
        send(self.office, "DeleteSubject", purpose="registrar", gallery="people", subject_id=token)
        self.assertGreater(send(self.office, "ListSubjects", purpose="registrar", gallery="people", id_contains="nobody", page_token=token).skipped, 0)
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", "id_contains", self.find, 129 * "a")
        with self.assertRaises(grpc.RpcError) as caught:
            send(self.office, "ListSubjects", purpose="counter", gallery="people", id_contains="E1")
        self.assertEqual(caught.exception.code(), grpc.StatusCode.PERMISSION_DENIED)

        self.assertEqual(self.ask(self.daemon, "gallery", "create", "cards", "--case=upper", "--ignore=() ", "--purpose=office"), 0)
        self.fill(self.office, "cards", ["a123456(3)", "B765432(1)"])
        self.assertEqual([self.find(part, gallery="cards") for part in ("456 (3)", "(")], [["A1234563"], []])

    def test_the_log_names_the_registrar(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/yip"), "biomatch://example/test/admin/2", "--officer=Yip", "--rank=1")
        yip = Client(self, self.daemon.port, "yip")
        self.fill(yip, "people", ["E1"])
        send(yip, "ListSubjects", purpose="registrar", gallery="people")
        page = self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office"), admin.ExportAuditResponse).entries
        self.assertEqual([entry.operation.split("/")[1] for entry in map(audit.AuditEntry.FromString, page) if entry.officer == "Yip"],
                         ["Enrol", "ListSubjects"])
        with self.assertRaisesRegex(grpc.RpcError, "sign in again"):
            send(yip, "Enrol", purpose="registrar", gallery="people", subject_id="E2", session="00",
                 reference=Seal(self.path("store.key")).probe(numpy.ones(DIM)))
        rights = send(yip, "ListRights", purposes=["registrar", "counter"]).rights
        self.assertEqual([(one.camera_only, one.finds_duplicates) for one in rights], [(False, False), (True, True)])


class AddressTest(Place):
    policy = POLICY

    def check(self, url):
        self.write("biomatchd.yaml", self.configuration("officers:\n  register_url: '%s'\n" % url))
        return run(BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml")).stderr

    def test_only_a_web_address_with_a_fixed_host(self):
        for url in ("https://register.example/people/{subject}", "http://[::1]/?id={subject}&x=%20", "HTTPS://register.example:8443#/{subject}"):
            self.assertNotIn("register_url", self.check(url))
        for url, fault in (("javascript:alert({subject})", "does not begin"), ("//register.example/{subject}", "does not begin"),
                           ("https://{subject}.example/", "in its host"), ("https://register.example{subject}", "in its host"),
                           ("https:///{subject}", "no host"), ("https://me:secret@register.example/{subject}", "a login"),
                           ("https://register.example:99999/{subject}", "a port"), ("https://register.example/people/", "no place for the id"),
                           ("https://register.example/{gallery}/{subject}", "unknown placeholder"), ("https://\\/{subject}", "a backslash"),
                           ("https://register.example/%2{subject}", "a %")):
            self.assertRegex(self.check(url), "officers.register_url .*" + fault)


if __name__ == "__main__":
    unittest.main(verbosity=2)
