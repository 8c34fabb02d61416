#!build/venv/bin/python3 -B
"""The life of certificates: signed, listed, renewed and revoked; an office's own names for endpoints; TLS 1.2."""
import os
import shutil
import socket
import ssl
import unittest

import support  # noqa: F401
from certified import Office
from harness import BUILD, WAIT, run, wait_for

LANE = "biomatch://example/hall/admin/2"


class Life(Office):
    def test_sign(self):
        self.request("lane", "-subj", "/CN=x", "-outform", "der", "-addext", "basicConstraints=CA:TRUE",
                     "-addext", "subjectAltName=URI:biomatch://example/hall/admin/9")
        self.assertEqual(self.biomatch("cert", "sign", "pki/ca", "lane.csr", "lane", LANE, "--days=30"), "wrote lane.pem\n")
        text = self.openssl("x509", "-in", "lane.pem", "-noout", "-text")
        for wanted in "URI:" + LANE, "CA:FALSE", "Client Authentication":
            self.assertIn(wanted, text)
        self.assertNotRegex(text, "admin/9|Server Authentication")
        self.assertEqual([row["name"] for row in self.listed("--before=+31d")], [LANE])

        self.request("weak", "-subj", "/CN=x", key="rsa:1024")
        with open(self.path("forged.csr"), "wb") as file:
            file.write(self.read("lane.csr").replace(b"admin/9", b"admin/8"))
        self.biomatch("cert", "revoke", "pki/ca", LANE)
        for name, why in ("weak.csr", "too weak"), ("forged.csr", "not valid"), ("lane.pem", "not a certificate request"), ("lane.csr", "revoked"):
            self.assertIn(why, self.biomatch("cert", "sign", "pki/ca", name, "next", LANE, status=6))
        self.assertFalse(os.path.exists(self.path("next.pem")))

    def test_revoke_ends_every_certificate_of_an_endpoint(self):
        """The list needs no option, and the endpoints of a CA without a list stay."""
        self.sign_elsewhere("lane", "/CN=older than the record", "URI:" + LANE)
        shutil.copy(self.path("lane.pem"), self.path("former.pem"))
        self.renew("lane.pem", "--days=100")
        self.biomatch("cert", "endpoint", "pki/ca", "spare", LANE, "--days=50")
        self.biomatch("cert", "ca", "other")
        self.biomatch("cert", "endpoint", "other", "guest", "biomatch://example/hall/admin/3")
        self.write("pki/ca.pem", (self.read("pki/ca.pem") + self.read("other.pem")).decode())
        self.assertEqual(self.states(LANE), ["replaced", "replaced", "valid"])
        daemon = self.start()
        all_three = [("lane",), ("former", "lane"), ("spare",)]
        self.assertEqual([self.gets_in(daemon, *each) for each in all_three], [True] * 3)

        self.assertEqual(self.revoke(daemon, "lane.pem").count("revoked " + LANE), 3)
        self.assertEqual([self.gets_in(daemon, *each) for each in all_three], [False] * 3)
        self.assertTrue(self.gets_in(daemon, "pki/admin") and self.gets_in(daemon, "guest"))
        self.assertEqual(self.states(LANE), ["revoked"] * 3)
        for more in [], ["--signer=other"]:
            self.assertIn("has been revoked", self.renew("lane.pem", *more, status=6))

        self.biomatch("cert", "endpoint", "pki/ca", "next", LANE)
        self.assertTrue(self.gets_in(daemon, "next"))
        serial, = [row["serial"] for row in self.listed() if "admin/1" in row["name"]]
        self.revoke(daemon, serial.lower())
        self.assertEqual([self.gets_in(daemon, name) for name in ("pki/admin", "lane", "next")], [False, False, True])

    def test_file_of_a_server_revokes_its_key_alone(self):
        self.biomatch("cert", "server", "pki/ca", "second", "localhost", "second.example")
        self.renew("second.pem")
        self.biomatch("cert", "revoke", "pki/ca", "second.pem")
        self.assertEqual(sorted(self.states("localhost")), ["revoked", "revoked", "valid"])
        self.renew()
        for name in "lane", "next":
            self.biomatch("cert", "endpoint", "pki/ca", name, LANE)
        self.biomatch("cert", "revoke", "pki/ca", "lane.pem")
        self.assertEqual(self.states(LANE), ["revoked", "revoked"])

    def test_revoke_refuses_what_it_does_not_know(self):
        self.biomatch("cert", "ca", "other")
        self.biomatch("cert", "endpoint", "other", "guest", LANE)
        for name, why in (LANE, "no such certificate"), ("guest.pem", "another CA"), ("pki/ca.pem", "the CA itself"):
            self.assertIn(why, self.biomatch("cert", "revoke", "pki/ca", "pki/admin.pem", name, status=6))
        self.assertNotIn("revoked", [row["state"] for row in self.listed()])
        with open(self.path("pki/ca.issued"), "a", encoding="utf-8") as file:
            file.write('{"serial":')
        self.assertIn("line 3 is damaged", self.biomatch("cert", "endpoint", "pki/ca", "lane", LANE, status=6))
        self.assertFalse(os.path.exists(self.path("lane.key")))

    def test_renew_reads_the_configured_list(self):
        """It refuses a later certificate of the revoked key, too."""
        self.biomatch("cert", "endpoint", "pki/ca", "lane", LANE)
        self.write("index.txt", "")
        self.write("ca.cnf", "[ca]\ndefault_ca=c\n[c]\ndatabase=index.txt\ndefault_md=default\ndefault_crl_days=30\n"
                   "certificate=pki/ca.pem\nprivate_key=pki/ca.key\n")
        self.openssl("ca", "-config", "ca.cnf", "-revoke", "lane.pem")
        self.openssl("ca", "-config", "ca.cnf", "-gencrl", "-out", "own.crl")
        self.renew("lane.pem")
        self.configure("  crl: own.crl\n  unknown: option\n")
        self.assertIn("has been revoked", self.renew("lane.pem", status=6))

    def test_renew_loses_nothing(self):
        self.biomatch("cert", "endpoint", "pki/ca", "lane", LANE, "--days=900")
        os.symlink("lane.pem", self.path("link.pem"))
        self.write("pki/server.key", "-----BEGIN PKCS#11 PROVIDER URI-----\n")
        before = {name: self.read(name) for name in ("pki/ca.pem", "pki/server.key", "lane.pem")}
        ends = self.openssl("x509", "-in", "lane.pem", "-noout", "-enddate")
        said = self.renew("pki/ca.pem", "link.pem", "pki/server.pem", status=6)
        self.assertRegex(said, "(?s)was left as it is.*ca.pem: is a CA")
        self.assertEqual([self.read(name) == content for name, content in before.items()], [True, True, False])
        self.assertTrue(os.path.islink(self.path("link.pem")))
        self.assertEqual(self.openssl("x509", "-in", "lane.pem", "-noout", "-enddate"), ends)


class Names(Office):
    def test_rules(self):
        self.configure('  endpoint_names:\n    "spiffe://gov.example/{site}/{class}/{n}": "biomatch://example/{site}/{class}/{n}"\n'
                       '    "issuer.CN=biomatch CA, O=Border Force, OU=class-{class}, CN=desk {n}": "biomatch://example/hall/{class}/{n}"\n'
                       '    "DNS:{n}.desks.example": "biomatch://example/hall/admin/{n}"\n')
        spiffe = "URI:spiffe://gov.example/hall/admin/5"
        daemon = self.start()
        for subject, names, is_admin in (
                ("/", spiffe, True), ("/O=Border Force/OU=east/OU=class-admin/CN=desk 6", "", True), ("/", "DNS:7.desks.example", True),
                ("/", spiffe + "/more", False), ("/", spiffe + "," + spiffe + "5", False), ("/", "DNS:a.7.desks.example", False),
                ("/", spiffe + ",URI:biomatch://example/hall/trial/1", False), ("/O=Border Farce/OU=class-admin/CN=desk 6", "", False),
                ("/O=Border Force/OU=class-trial/OU=class-admin/CN=desk 6", "", False), ("/O=Border Force/OU=class-trial/CN=desk 6", "", False)):
            with self.subTest(subject=subject, names=names):
                self.sign_elsewhere("desk", subject, "critical," + names if names else "")
                self.assertEqual(self.gets_in(daemon, "desk"), is_admin)
        self.assertIn("biomatch://example/hall/trial/6", self.biomatch("doctor", "--config=biomatchd.yaml", "--cert=desk.pem", status=1))

    def test_mistakes(self):
        for rule, why in (('"CN={n}": "biomatch://example/{site}/gate/{n}"', "pattern's placeholders"), ('"CN={n}": "gate/{n}"', "must be biomatch://"),
                          ('"UO={n}": "biomatch://a/b/c/{n}"', "a field as in"), ('"CN={a}{n}": "biomatch://a/b/c/{n}"', "text between"),
                          ('- CN=a', "needs lines like")):
            self.configure("  endpoint_names:\n    %s\n" % rule)
            done = run(BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml"))
            self.assertEqual(done.returncode, 78)
            self.assertRegex(done.stderr, r"biomatchd.yaml:\d+: server.endpoint_names: .*" + why)


class OlderKiosks(Office):
    def cipher(self, port, ciphers="DEFAULT", certificate=True):
        """The cipher of a handshake with TLS 1.2, or None."""
        context = ssl.create_default_context(cafile=self.path("pki/ca.pem"))
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers(ciphers)
        context.set_alpn_protocols(["h2"])
        if certificate:
            context.load_cert_chain(self.path("pki/admin.pem"), self.path("pki/admin.key"))
        try:
            with socket.create_connection(("127.0.0.1", port), WAIT) as plain, context.wrap_socket(plain, server_hostname="localhost") as tls:
                self.assertEqual(tls.recv(9)[3], 4, "the first frame is SETTINGS")
                return tls.cipher()[0]
        except (ssl.SSLError, ConnectionError):
            return None

    def test_off_by_default(self):
        daemon = self.start()
        self.assertIsNone(self.cipher(daemon.port))
        wait_for(lambda: "set server.min_tls to 1.2" in daemon.log(), "the option's name in the log")

    def test_allowed(self):
        self.configure("  min_tls: 1.2\n")
        daemon = self.start()
        self.assertIsNone(self.cipher(daemon.port, "ALL:!AESGCM:!CHACHA20"))
        wait_for(lambda: "needs ECDHE with AES-GCM" in daemon.log(), "the cause in the log")
        self.assertEqual(self.cipher(daemon.port, "AES128+AESGCM"), "ECDHE-ECDSA-AES128-GCM-SHA256")
        self.assertIsNone(self.cipher(daemon.port, certificate=False))


if __name__ == "__main__":
    unittest.main(verbosity=2)
