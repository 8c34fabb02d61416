#!build/venv/bin/python3 -B
# Build: release
"""Suppliers' certificate requests: a key is certified exactly if it can connect, and no file or request is lost."""
import json
import os
import shutil
import unittest
from pathlib import Path
from typing import Any

import support  # noqa: F401
from certified import Office
from harness import Daemon

GATE = "biomatch://d/north/gate/%d"
POLICY = """version: one
deployment: d
purposes:
  - {name: administration, legal_basis: law, classes: [gate], operations: [admin], galleries: ["*"], priority: bulk}
estate:
  - {site: north, class: gate, count: 40}
"""
# Whether each kind connects. None means that it depends on the system's settings of OpenSSL.
KINDS = {
    "EC group:P-256": True, "EC group:P-384": True, "EC group:P-521": True, "EC group:P-256 point-format:compressed": True,
    "ED25519": True, "ED448": None, "RSA": True, "RSA-PSS": True,
    "RSA-PSS rsa_pss_keygen_md:sha384 rsa_pss_keygen_mgf1_md:sha384 rsa_pss_keygen_saltlen:48": True,
    "RSA-PSS rsa_pss_keygen_md:sha256 rsa_pss_keygen_mgf1_md:sha256 rsa_pss_keygen_saltlen:64": False,
    "EC group:P-224": False, "EC group:secp256k1": False, "EC group:brainpoolP320r1": False, "SM2": False, "DSA": False,
    "EC group:P-256 ec_param_enc:explicit": False, "RSA rsa_keygen_bits:1024": False,
}


class RequestsTest(Office):
    policy = POLICY

    def setUp(self) -> None:
        super().setUp()
        os.unlink(self.path("pki/ca.issued"))  # It has an administrator whom this estate does not list.
        os.makedirs(self.path("in/north/gate"))

    def estate(self, *more: str, status: int) -> Any:
        return json.loads(self.biomatch("cert", "estate", "out", "--config=biomatchd.yaml", "--class=gate", "--json", *more, status=status))

    def make_key(self, name: str, kind: str) -> None:
        algorithm, *options = kind.split()
        if algorithm == "DSA":
            self.openssl("dsaparam", "-genkey", "-noout", "-out", name, "2048")
        else:
            self.openssl("genpkey", "-algorithm", algorithm, "-out", name, *(word for option in options for word in ("-pkeyopt", option)))

    def sign_unchecked(self, number: int, kind: str) -> None:
        """Writes NUMBER.key, in/NUMBER.csr, and NUMBER.pem as a CA without any check would."""
        self.make_key(f"{number}.key", kind)
        names = ["-key", f"{number}.key", "-subj", "/CN=gate", "-addext", "subjectAltName=URI:" + GATE % number]
        self.openssl("req", "-new", *names, "-out", f"in/{number}.csr")
        self.openssl("req", "-new", *names, "-CA", "pki/ca.pem", "-CAkey", "pki/ca.key", "-addext", "basicConstraints=CA:FALSE", "-out", f"{number}.pem")

    def test_every_command_certifies_exactly_the_keys_that_connect(self) -> None:
        daemon = Daemon(self)
        for number, kind in enumerate(KINDS, 1):
            self.sign_unchecked(number, kind)
        done = self.estate("--requests=in", status=3)
        self.assertEqual(done["certified"], len(done["issued"]))
        for number, (kind, expected) in enumerate(KINDS.items(), 1):
            with self.subTest(kind):
                works = self.gets_in(daemon, str(number))
                self.assertIn(expected, (works, None))
                name, key, status = GATE % number, f"--use-key={number}.key", 0 if works else 6
                self.assertIn(name, done["issued"] if works else [remark["name"] for remark in done["remarks"]])
                for said in (self.biomatch("cert", "sign", "pki/ca", f"in/{number}.csr", f"signed{number}", name, status=status),
                             self.biomatch("cert", "endpoint", "pki/ca", f"made{number}", name, key, status=status),
                             self.biomatch("cert", "server", "pki/ca", f"server{number}", "localhost", key, status=status),
                             self.biomatch("cert", "request", f"asked{number}", name, key, status=status),
                             self.renew(f"{number}.pem", status=status)):
                    self.assertEqual("make a new key" in said, not works, said)
                for made in (f"out/north/gate/{number}", f"signed{number}", f"made{number}"):
                    self.assertTrue(self.gets_in(daemon, made, str(number)) if works else not os.path.exists(self.path(made + ".pem")))

    def test_an_earlier_certificate_that_cannot_connect_is_not_renewed(self) -> None:
        self.sign_unchecked(1, "EC group:secp256k1")
        os.makedirs(self.path("out/north/gate"))
        shutil.copy(self.path("1.pem"), self.path("out/north/gate"))
        done = self.estate("--renew", status=3)
        self.assertEqual((done["certified"], done["renewed"]), (0, []))
        self.assertIn("cannot connect", done["remarks"][0]["why"])

    def test_keys_of_a_ca(self) -> None:
        for name, kind in (("brainpool", "EC group:brainpoolP256r1"), ("edwards", "ED448")):
            self.make_key(name + ".secret", kind)
            self.biomatch("cert", "ca", name, f"--use-key={name}.secret")
            shutil.copy(self.path(name + ".secret"), self.path(name + ".key"))
            self.biomatch("cert", "endpoint", name, name + "-gate", GATE % 1)
            Path(self.path("pki/ca.pem")).write_bytes(self.read("pki/ca.pem") + self.read(name + ".pem"))
        daemon = Daemon(self)
        self.assertTrue(self.gets_in(daemon, "brainpool-gate") and self.gets_in(daemon, "edwards-gate"))
        self.make_key("odd.key", "EC group:P-256 ec_param_enc:explicit")
        self.assertIn("explicit", self.biomatch("cert", "ca", "new", "--use-key=odd.key", status=6))
        self.openssl("req", "-x509", "-key", "odd.key", "-subj", "/CN=odd", "-out", "odd.pem")
        self.assertIn("explicit", self.biomatch("cert", "endpoint", "odd", "gate", GATE % 1, status=6))

    def pem(self, number: int) -> str:
        self.biomatch("cert", "request", str(number), GATE % number)
        return self.read(f"{number}.csr").decode()

    def der(self, number: int) -> bytes:
        self.pem(number)
        self.openssl("req", "-in", f"{number}.csr", "-outform", "der", "-out", "der")
        return self.read("der")

    def test_every_file_and_request_is_signed_or_named(self) -> None:
        files = {
            "three.csr": (self.pem(1) + self.pem(2).strip() + self.pem(3)).encode(),
            "north/gate/4.txt": self.pem(4).replace("\n", "\r\n").replace(" CERT", " NEW CERT").encode("utf-16"),
            "joined": self.pem(5).encode("utf-8-sig") + self.pem(6).encode("utf-8-sig"),
            "mixed": self.pem(7).encode() + self.pem(23).encode("utf-16"),
            "unmarked": self.pem(24).encode("utf-16-le"),
            "two.der": self.der(8) + self.der(9) + b"\n",
            "long mail": ("Dear 陳,\n" * 10000 + self.pem(10)).encode(),
            "cut.txt": (self.pem(20)[:200] + self.pem(11) + self.pem(21)[200:]).encode(),
            "cut.der": self.der(12) + self.der(22)[:100],
            ".empty": b"", "1.key": self.read("1.key"), "more.zip": b"PK\3\4",
        }
        for name, data in files.items():
            Path(self.path("in/" + name)).write_bytes(data)
        os.mkfifo(self.path("in/pipe"))
        done = self.estate("--requests=in", status=3)
        self.assertCountEqual(done["issued"], [GATE % number for number in range(1, 13)])
        self.assertEqual([(remark["file"], remark["why"].split(":")[0]) for remark in done["remarks"]],
                         [("in/cut.der", "request 2 of 2"), ("in/cut.txt", "request 1 of 3"), ("in/cut.txt", "request 3 of 3"),
                          ("in/mixed", "request 2 of 2")])
        self.assertEqual(done["skipped"], ["in/.empty", "in/1.key", "in/more.zip", "in/pipe", "in/unmarked"])
        for name in ("cut.der", "cut.txt", "mixed"):
            os.unlink(self.path("in/" + name))
        self.assertIn("in/more.zip: skipped", self.biomatch("cert", "estate", "out", "--config=biomatchd.yaml", "--class=gate", "--requests=in"))
        self.biomatch("cert", "sign", "pki/ca", "in/north/gate/4.txt", "four", GATE % 4)
        self.assertIn("save it as UTF-8", self.biomatch("cert", "sign", "pki/ca", "in/unmarked", "one", GATE % 1, status=6))
        self.assertIn("has 3 requests", self.biomatch("cert", "sign", "pki/ca", "in/three.csr", "one", GATE % 1, status=6))


if __name__ == "__main__":
    unittest.main(verbosity=2)
