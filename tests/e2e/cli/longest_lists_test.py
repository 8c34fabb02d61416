#!build/venv/bin/python3 -B
# Build: release
"""Whatever the service lists, the command line and the gateways read, also on the largest page."""
import base64
import contextlib
import http.client
import json
import re
import ssl
import time
import unittest
import uuid
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, load_pem_private_key

import support  # noqa: F401
from casework import DESK, opening
from drawn import Crowd, Seal, load_people
from harness import BUILD, WAIT, run
from messages import methods
from osia import PURPOSE, Osia
from restored import Restored
from served import POLICY, Client, Served, read

METHODS = methods()
LISTING = """  - {name: listing, legal_basis: test, classes: [admin], galleries: ["*"], priority: bulk,
     operations: [admin, audit, list, read, expect, report, history]}
"""


def together(work: Callable[[Any], Any], items: Iterable[Any]) -> list[Any]:
    """Calls that are under way together share their commits."""
    with ThreadPoolExecutor(6) as pool:
        return list(pool.map(work, items))


class Listing(Served):
    def call(self, client: Client, method: str, purpose: str, **fields: Any) -> Any:
        path, request, reply = METHODS[method]
        if "request_id" in request.DESCRIPTOR.fields_by_name:
            fields["request_id"] = uuid.uuid4().hex
        return client.call(path, request(purpose=purpose, **fields), reply)

    def printed(self, *words: str, purpose: str = "listing") -> str:
        done = self.ask_for(self.daemon, *words, "--purpose=" + purpose)
        self.assertEqual(done.returncode, 0, done.stdout[-1000:] + done.stderr)
        return str(done.stdout)


class SubjectsTest(Listing, Osia):
    policy = POLICY + PURPOSE + LISTING
    subjects = ["%0128d" % n for n in range(1001)]
    encounters = ["%040d" % n for n in range(20)]

    def open_service(self) -> None:
        load_people(self, self.subjects, self.encounters)

    def test_subjects_with_many_encounters(self) -> None:
        rows = [line.split() for line in self.printed("subject", "list", "people").splitlines()]
        self.assertEqual(sorted((row[0], sorted(row[1:])) for row in rows), [(subject, self.encounters) for subject in self.subjects])
        self.assertEqual(len(self.printed("subject", "list", "people", "--json").splitlines()), 1001)
        self.assertEqual(len(self.ask("GET", "galleries/people", limit=1000, offset=19500).json), 520)
        self.printed("gallery", "check", "people")


class ListsTest(Listing):
    policy = POLICY + LISTING

    def test_expected_travellers_and_their_audit_entries(self) -> None:
        until = {"seconds": int(time.time()) + 9000, "nanos": 5000000}
        self.lane.enrol("0", Seal(self.path("store.key")).probe(Crowd(0).people(1)[0]))
        together(lambda n: self.call(self.office, "Expect", "listing", gallery="people", name="%064d" % n, subject_ids=["crew"], until=until), range(1999))
        self.assertIn("5000, until", self.printed("expect", "last", *map(str, range(5000)), "--gallery=people", "--until=+1h"))
        self.assertEqual(len(self.printed("expected", "--gallery=people").splitlines()), 2001)
        self.assertEqual(len(json.loads(self.printed("expected", "--gallery=people", "--json"))["lists"]), 2000)
        self.assertGreaterEqual(len(self.printed("audit", "query", "--json").splitlines()), 2000)
        self.printed("audit", "export", self.path("export"))

    def test_galleries(self) -> None:
        together(lambda n: self.call(self.office, "CreateGallery", "listing", name="g%d" % n), range(500))
        self.assertEqual(len(self.printed("gallery", "list").splitlines()), 502)


class CasesTest(Listing):
    policy = POLICY + DESK + opening("watched", "open: [duplicate], keep: 1h").replace("max_candidates: 5", "max_candidates: 40")

    def test_cases_with_many_candidates(self) -> None:
        """A thousand of them would exceed the 4 MiB that a stock client accepts."""
        seal, crowd = Seal(self.path("store.key")), Crowd(0)
        face, opened = crowd.people(1)[0], set()
        for n in range(1041):
            answer = self.call(self.lane, "Enrol", "watched", gallery="people", subject_id="%0128d" % n,
                               reference=seal.probe(crowd.like(face, 0.9)), refuse_duplicates=n >= 40)
            opened.add(answer.case_id)
        opened.discard("")
        self.assertEqual(len(opened), 1001)
        page = self.call(self.office, "ListCases", "desk", page_size=1000)
        self.assertTrue(page.next_page_token and page.ByteSize() > 2 << 20)
        for options in ((), ("--queue",)):
            self.assertCountEqual([line.split()[0] for line in self.printed("cases", "list", *options, purpose="desk").splitlines()], opened)
        self.assertEqual({json.loads(line)["case_id"] for line in self.printed("cases", "list", "--json", purpose="desk").splitlines()}, opened)


class RecordsTest(Listing):
    policy = POLICY + DESK + LISTING + """  - {name: noting, legal_basis: test, classes: [lane], operations: [verify], pictures: files, galleries: [people],
     priority: lane, target_fmr: 0.001, renewals: true}
  - {name: guarded, legal_basis: test, classes: [lane], operations: [verify], pictures: files, galleries: [people],
     priority: lane, target_fmr: 0.001, attempts: {limit: 1, window: 1h}, cases: {open: [uncertain], keep: 1h, refer_for: 1h}}
"""

    def setUp(self) -> None:
        super().setUp()
        self.seal, self.crowd = Seal(self.path("store.key")), Crowd(0)
        self.face, self.stranger = self.crowd.people(2)

    def enrol_all(self, n: int) -> list[str]:
        """The subjects have the longest ids, and one face."""
        subjects, reference = ["%0128d" % i for i in range(n)], self.seal.probe(self.face)
        together(lambda subject: self.call(self.lane, "Enrol", "gate", gallery="people", subject_id=subject, reference=reference), subjects)
        return subjects

    def test_renewals(self) -> None:
        subjects = self.enrol_all(1001)
        probes = (self.seal.probe(self.crowd.like(self.face, hundredths / 100)) for hundredths in range(10, 100))
        narrow = next(probe for probe in probes if self.lane.verify(subjects[0], probe, purpose="noting").renew)
        for first in range(0, len(subjects), 200):  # The daemon drops notes while many wait to be written.
            self.assertTrue(all(together(lambda subject: self.lane.verify(subject, narrow, purpose="noting").renew, subjects[first:first + 200])))
            self.daemon.wait_until_idle("renewals")
        self.assertEqual(len(self.call(self.office, "ListRenewals", "listing", gallery="people").renewals), 1000)
        self.assertCountEqual(re.findall(r"\d{128}", self.printed("renewals", "people")), subjects)

    def test_referrals(self) -> None:
        subjects, probe = self.enrol_all(101), self.seal.probe(self.stranger)
        for _ in range(2):
            together(lambda subject: self.lane.verify(subject, probe, purpose="guarded"), subjects)
        self.daemon.wait_until_idle()
        self.assertTrue(self.call(self.office, "ListReferrals", "desk").next_page_token)
        self.assertCountEqual(re.findall(r"\d{128}", self.printed("cases", "referrals", purpose="desk")), subjects)

    def test_history_and_holds(self) -> None:
        (subject,), probe = self.enrol_all(1), self.seal.probe(self.crowd.like(self.face, 0.9))
        together(lambda _: self.lane.verify(subject, probe), range(201))
        self.assertEqual(len(self.call(self.office, "ListHistory", "listing", gallery="people", subject_id=subject, page_size=200).events), 200)
        self.assertEqual(self.printed("subject", "history", "people", subject).count("\tVerify\tMATCH\t"), 201)
        matters = [letter * 128 for letter in "abcdefgh"]
        for matter in matters:
            self.call(self.office, "PlaceLegalHold", "desk", gallery="people", subject_id=subject, matter=matter)
        self.assertEqual(re.findall("[a-h]{128}", self.printed("subject", "holds", "people", subject, purpose="desk")), matters)


class PoliciesTest(Listing):
    policy = POLICY + "  - {name: policy, legal_basis: test, classes: [admin], operations: [read_policy, propose_policy], priority: bulk}\n"

    def configuration(self, more: str = "") -> str:
        return str(super().configuration(more + "policy:\n  activation: two_persons\n"))

    def test_versions(self) -> None:
        for n in range(256):
            self.call(self.office, "ProposePolicy", "policy", officer="o" * 64, policy=self.policy.replace("version: test", "version: v%d" % n))
        listed = self.printed("policy", "list", purpose="policy").splitlines()[1:]
        self.assertEqual((len(listed), listed[0].split()[1]), (256, "v255"))


class RestoresTest(Restored):
    def test_a_replay_after_many_restores(self) -> None:
        """The command reads a full page of restores, and still repeats the erasure."""
        self.enrol("ada/1 bea/1")
        self.end()
        for n in range(100):
            self.backup(str(n))
            self.empty_store()
            self.good(self.unpack(str(n)))
        self.begin()
        self.good(self.online("audit", "replay", "--close"))
        self.backup()
        self.do("DeleteSubject", "ada")
        export = self.export("export")
        self.restore()
        page = self.do("ListRestores")
        self.assertEqual((len(page.entries), bool(page.next)), (100, True))
        self.assertEqual(self.replay(export)["tasks"], [])
        self.assertEqual(self.stored(), "bea/1")


class SitesTest(Listing):
    policy = POLICY + LISTING

    def certify(self, site: str) -> str:
        """Returns a file with a key and its certificate. `cert estate` would wait for the disk several times for each."""
        ca, key = x509.load_pem_x509_certificate(read(self.path("pki/ca.pem"))), ec.generate_private_key(ec.SECP256R1())
        made = x509.CertificateBuilder(ca.subject, x509.Name([]), key.public_key(), x509.random_serial_number(), ca.not_valid_before, ca.not_valid_after)
        made = made.add_extension(x509.SubjectAlternativeName([x509.UniformResourceIdentifier("biomatch://example/%s/lane/1" % site)]), True)
        made = made.add_extension(x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.CLIENT_AUTH]), False)
        pem = made.sign(self.ca_key, hashes.SHA256()).public_bytes(Encoding.PEM) + key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
        self.write(site + ".pem", pem.decode())
        return str(self.path(site + ".pem"))

    def let_travel(self, site: str, probe: Any) -> list[str]:
        """One traveller passes, and the next is not enrolled. Returns the decisions."""
        tls, decisions = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), []
        tls.load_verify_locations(self.path("pki/ca.pem"))
        tls.load_cert_chain(self.certify(site))
        template = {"model": probe.template.model, "data": base64.b64encode(probe.template.data).decode()}
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.daemon.port, context=tls, timeout=WAIT)) as link:
            for subject in ("ada", "nobody"):
                link.request("POST", METHODS["Verify"][0], json.dumps({"gallery": "people", "subjectId": subject, "probe": {"template": template}}),
                             {"Content-Type": "application/json"})
                decisions.append(json.load(link.getresponse())["decision"])
        return decisions

    def test_report(self) -> None:
        seal, crowd, sites = Seal(self.path("store.key")), Crowd(0), ["shop-%d" % n for n in range(900)]
        face = crowd.people(1)[0]
        probe = seal.probe(crowd.like(face, 0.9))
        self.ca_key = load_pem_private_key(read(self.path("pki/ca.key")), None)
        self.lane.enrol("ada", seal.probe(face))
        self.assertEqual(together(lambda site: self.let_travel(site, probe), sites), [["DECISION_MATCH", "DECISION_REFER"]] * len(sites))
        self.daemon.stop()  # That ends the travellers' transactions, so they are counted.
        self.daemon = self.start()
        printed = self.printed("report", "--month=" + time.strftime("%Y-%m", time.gmtime()), "--out=" + self.dir)
        self.assertCountEqual(re.findall(r"^site +(shop-\d+) +2 +50.0 %", printed, re.M), sites)

    def test_many_endpoints_are_revoked_at_once(self) -> None:
        sites = ["shop-%d" % n for n in range(100)]
        self.write("estate.yaml", POLICY + "estate:\n  - {site: test, class: admin, count: 1}\n  - {site: hall, class: lane, count: 1}\n"
                   + "".join("  - {site: %s, class: lane, count: 2}\n" % site for site in sites))
        self.cert("estate", self.path("estate"), "--policy=" + self.path("estate.yaml"), "--signer=" + self.path("pki/ca"),
                  *("--site=" + site for site in sites))
        names = ["biomatch://example/%s/lane/%d" % (site, n) for site in sites for n in (1, 2)]
        done = run(BUILD + "/biomatch", "cert", "revoke", self.path("pki/ca"), "--json", *names)
        self.assertCountEqual([one["name"] for one in json.loads(done.stdout)["revoked"]], names)


if __name__ == "__main__":
    unittest.main(verbosity=2)
