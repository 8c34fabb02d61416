#!build/venv/bin/python3 -B
# Build: release
"""Identifiers, filters, dates and settings that cannot mean what they say."""
import concurrent.futures
import os
import unittest
from typing import Any, Callable

import grpc

import support  # noqa: F401
from harness import BUILD, ROOT, run, wait_for
from messages import admin, common, enrolment, matching
from served import ADMIN, ENROLMENT, POLICY, Client, Served, read

ARRIVALS = int(os.environ.get("ARRIVALS", "200"))
CLERK = ("  - {name: clerk, legal_basis: test, classes: [admin], operations: [update, list, read, duplicates], pictures: files, galleries: [people],\n"
         "     target_fpir: 0.1, gallery_size: 100, max_candidates: 5, priority: bulk}\n")


class SpellingTest(Served):
    policy = POLICY + CLERK

    def setUp(self) -> None:
        super().setUp()
        self.face = common.Probe(template=self.lane.extract(self.ada[0]))

    def says(self, text: str, call: Callable[..., Any], *arguments: Any, **named: Any) -> None:
        with self.assertRaises(grpc.RpcError) as caught:
            call(*arguments, **named)
        self.assertIn(text, caught.exception.details())

    def cli(self, status: int, *command: str, purpose: str = "office") -> str:
        done = self.ask_for(self.daemon, *command, "--purpose=" + purpose)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def test_identifiers(self) -> None:
        for subject in ("00123", "=陳"):
            self.lane.enrol(subject, self.face, encounter_id="e")
        for odd, cause in (("00123\r", "a carriage return (U+000D) at its end"), ("００123", "full-width"), ("Peru\u0301", "NFC")):
            self.says(cause, self.lane.enrol, odd, self.face)
            self.says(cause, self.lane.verify, odd, self.face)
            self.says(cause, self.lane.identify, self.face, filter=matching.IdentifyFilter(subject_ids=[odd]))
            self.assertIn(cause, self.cli(1, "subject", "show", "people", odd, purpose="clerk"))
            self.assertIn(cause, self.cli(4, "encounter", "move", "people", "00123", "e", odd, purpose="clerk"))
        self.says("encounter.site has a carriage return", self.lane.enrol, "a", self.face, site="airport\r")
        self.says("before 1900", self.lane.enrol, "a", self.face, captured_at={"seconds": -61157000000})
        self.assertIn("lower case", self.cli(4, "gallery", "create", "People"))
        self.assertRegex(self.cli(0, "duplicates", "people", purpose="clerk"), "^\ufeffgroup,.*\n1,'00123,e,'=陳,e,")

    def test_filters(self) -> None:
        def found(**lists: list[str]) -> int:
            return len(self.lane.identify(self.face, filter=matching.IdentifyFilter(**lists)).candidates)
        self.assertEqual(found(sites=["airport"]), 0)
        self.lane.enrol("a", self.face, site="airport", encounter_type="arrival")
        self.says('no encounter has the site "Airport"; did you mean "airport"?', found, sites=["Airport"])
        self.says('did you mean "arrival"?', found, encounter_types=["arival"])
        self.says('no encounter has the site "lo-wu"', found, sites=["lo-wu"])
        self.assertEqual(found(sites=["airport", "lo-wu"]), 1)
        self.lane.enrol("b", self.face, site="lo-wu")
        self.assertEqual(found(sites=["lo-wu"]), 1)
        self.says('did you mean "lo-wu"?', found, sites=["airport", "Lo Wu"])
        self.lane.enrol("c", self.face, site="LO-WU")
        self.assertEqual(found(sites=["lo-wu"]), 2)

        self.assertEqual(self.cli(0, "audit", "query", "--operation=enrol", "--outcome=created").count("CREATED"), 3)
        for status, words, said in ((4, "--outcome=refusd", 'did you mean "REFUSED"?'), (4, "--operation=Enroll", 'did you mean "Enrol"?'),
                                    (4, "--endpoint=lane/1", "an endpoint is a URI"), (4, "People a", "lower case"),
                                    (4, "peple a", "GALLERY_UNKNOWN"), (4, "--from=2025-01-01 --before=2024-01-01", "ends before"),
                                    (2, "--from=31-12-26", "is not a time"), (1, "people nobody", "no entry matches")):
            self.assertIn(said, self.cli(status, "audit", "query", *words.split()))

    def test_frequent_traveller(self) -> None:
        """Under the shipped policy, also for a subject that was full before. ARRIVALS=10000 for a working life."""
        def arrive(n: int) -> int:
            """How many captures are gone. Of two calls at once, the earlier one may come late."""
            request = enrolment.EnrolRequest(purpose="border-arrival", request_id=str(n), gallery="arrivals", subject_id="A",
                                             reference=self.face)
            answer = counter.call(ENROLMENT + "Enrol", request, enrolment.EnrolResponse)
            return int(answer.superseded + (answer.reason == common.REASON_NEWER_CAPTURE))
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/counter"), "biomatch://example/hall/arrival-counter/1")
        counter = Client(self, self.daemon.port, "counter")
        self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="office", request_id="a", name="arrivals"),
                         admin.CreateGalleryResponse)
        # A purpose that keeps portraits refuses the template that makes this test fast.
        shipped = read(os.path.join(ROOT, "config/policy.yaml")).decode().replace("    keep_image: portrait\n", "")
        self.write("policy.yaml", shipped.replace("supersede: true", "supersede: False"))
        self.cli(0, "reload")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            self.assertEqual(sum(pool.map(arrive, range(64))), 0)
            self.says("a subject has at most 64 encounters", arrive, 64)
            self.write("policy.yaml", shipped)
            self.cli(0, "reload", purpose="administration")
            self.assertEqual(sum(pool.map(arrive, range(64, ARRIVALS))), ARRIVALS - 1)

    def check(self, name: str, text: str, good: bool = False) -> str:
        before = read(self.path(name)).decode()
        self.write(name, text)
        done = run(BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml"))
        self.write(name, before)
        self.assertEqual(done.returncode == 0, good, done.stderr)
        return str(done.stderr)

    def test_settings(self) -> None:
        estate = "estate:\n  - {site: test, class: admin, count: 1}\n  - {site: hall, class: lane, count: 40, %s}\n"
        self.assertIn('"Others" is no gallery', self.check("policy.yaml", POLICY.replace("others", "Others")))
        self.assertIn("170 is not among the numbers 1 to 40", self.check("policy.yaml", POLICY + estate % "retired: [3, 170]"))
        self.assertIn('until: "31.12.2030" is not a day', self.check("policy.yaml", POLICY + estate % "until: 31.12.2030"))
        self.assertIn("minutes", self.check("policy.yaml", POLICY.replace("raw_scores: true", "retention: 6m")))
        self.assertIn("not a URL", self.check("biomatchd.yaml", self.configuration().replace("listen: ", "listen: https://")))
        # A service that ran with such a policy goes on running.
        self.write("policy.yaml", POLICY.replace("others", "Others"))
        self.cli(0, "reload")
        wait_for(lambda: self.daemon.events("policy_doubtful"), "the warning")

    def test_forms_of_certificates(self) -> None:
        for option, making, said in (("certificate", "x509 -in pki/server.pem -outform der", "openssl x509 -inform der"),
                                     ("certificate", "pkcs12 -export -in pki/server.pem -inkey pki/server.key -passout pass:x",
                                      "openssl pkcs12"),
                                     ("private_key", "pkey -in pki/server.key -outform der", "openssl pkey -inform der"),
                                     ("client_ca", "crl2pkcs7 -nocrl -certfile pki/ca.pem -outform der", "openssl pkcs7")):
            run("openssl", *making.split(), "-out", "other", cwd=self.dir)
            self.assertIn(said, self.check("biomatchd.yaml", self.configuration().replace("server:", "server:\n  %s: other" % option)))
        self.assertIn("openssl pkcs7", run(BUILD + "/biomatch", "csca", "import", "other", "--out=csca", cwd=self.dir).stderr)
        self.assertIn("openssl pkcs7", run(BUILD + "/biomatch", "health", "--target=localhost:%d" % self.daemon.port, "--ca=other",
                                           "--cert=pki/lane.pem", "--key=pki/lane.key", cwd=self.dir).stderr)

        self.write("index", "")
        self.write("ca.cnf", "[ca]\ndefault_ca=d\n[d]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=30\n")
        run("openssl", *"ca -config ca.cnf -gencrl -cert pki/ca.pem -keyfile pki/ca.key -out crl.pem".split(), cwd=self.dir)
        run("openssl", *"crl -in crl.pem -outform der -out ca.crl".split(), cwd=self.dir)
        with_list = self.configuration().replace("server:", "server:\n  crl: ca.crl")
        self.check("biomatchd.yaml", with_list, good=True)
        with open(self.path("ca.crl"), "ab") as file:
            file.write(read(self.path("ca.crl"))[:50])
        self.assertIn("no whole revocation list", self.check("biomatchd.yaml", with_list))

        os.mkdir(self.path("states"))
        made = run("openssl", *"req -x509 -key pki/ca.key -subj /C=GB/CN=CSCA -addext keyUsage=keyCertSign".split(), cwd=self.dir)
        self.write("states/a.ldif", "\ufeffdn: c=GB\ncACertificate;binary:: %s\n" % "".join(made.stdout.splitlines()[1:-1]))
        done = run(BUILD + "/biomatch", "csca", "import", "states", "--out=csca", cwd=self.dir)
        self.assertRegex(done.stdout + done.stderr, "GB +1 ")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
