#!build/venv/bin/python3 -B
"""biomatch renew gives the service and endpoints certificates for another year, and a reload never makes things worse."""
import json
import os
import re
import signal
import stat
import unittest

import support  # noqa: F401
from harness import BUILD, ROOT, Place, moved_clock, own_port, run, wait_for


with open(ROOT + "/config/policy.yaml", encoding="utf-8") as shipped:
    POLICY = shipped.read()


class Renewal(Place):
    policy = POLICY

    def configuration(self, more=""):
        self.ports = own_port(self), own_port(self)
        text = super().configuration(more).replace("listen: 127.0.0.1:0", "listen: 127.0.0.1:%d" % self.ports[0], 1)
        return text.replace("listen: 127.0.0.1:0", "listen: 127.0.0.1:%d" % self.ports[1], 1)

    def renew(self, *arguments):
        return run(BUILD + "/biomatch", "renew", "--config=" + self.path("biomatchd.yaml"), *arguments, cwd=self.dir)

    def read(self, name):
        with open(self.path(name), encoding="utf-8") as file:
            return file.read()

    def about(self, name):
        """What a certificate says of itself, but for its number, its times and its signature."""
        text = run("openssl", "x509", "-in", self.path(name), "-noout", "-subject", "-issuer", "-pubkey", "-ext",
                   "subjectAltName,extendedKeyUsage,keyUsage,basicConstraints,authorityKeyIdentifier").stdout
        self.assertIn("Subject Alternative Name", text)
        return sorted(re.split(r"\n(?! )", text))

    def days(self, name):
        """The first of these numbers of days that a certificate does not last."""
        for days in (1, 100, 365, 1000):
            if run("openssl", "x509", "-in", self.path(name), "-noout", "-checkend", str(days * 86400)).returncode:
                return days
        return None

    def install(self, *arguments, when="+0d"):
        """Another server's certificate, made at another time, in the place of the present one."""
        for name in ("server.pem", "server.key"):
            os.remove(self.path("pki/" + name))
        done = run(BUILD + "/biomatch", "cert", "server", *arguments, self.path("pki/ca"), self.path("pki/server"), "localhost", "127.0.0.1",
                   env=os.environ | moved_clock(when))
        self.assertEqual(done.returncode, 0, done.stderr)

    def reload(self, daemon, event):
        before = daemon.events(event)
        daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: daemon.events(event) > before, event)

    def test_json_with_any_name_and_days_in_years(self):
        self.install("--days=2y")
        self.assertEqual(self.days("pki/server.pem"), 1000)
        name = self.path('pki/a "b\\.pem')
        self.write(name, self.read("pki/server.pem"))
        done = self.renew(name, "--json", "--days=50d")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual((json.loads(done.stdout)["renewed"], self.days(name)), (name, 100))

    def test_the_service_uses_it(self):
        self.install("--days=1")
        about, key = self.about("pki/server.pem"), self.read("pki/server.key")
        daemon = self.start()
        done = self.renew()
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertRegex(done.stdout, r"^renewed \S+/pki/server\.pem until \d{4}-\d\d-\d\d\nThe service uses it\.")
        self.assertEqual(self.about("pki/server.pem"), about)
        self.assertEqual(self.read("pki/server.key"), key)
        self.assertEqual(self.days("pki/server.pem"), 365)
        self.assertEqual(self.ask(daemon, "health"), 0)
        self.assertEqual(sorted(os.listdir(self.path("pki"))),
                         ["admin.key", "admin.pem", "ca.issued", "ca.key", "ca.pem", "server.key", "server.pem"])

    def test_expired_does_not_replace_valid(self):
        daemon = self.start()
        self.install("--days=2", when="-3d")
        self.reload(daemon, "certificates_refused")
        self.assertRegex(daemon.log(), r"certificates_refused.*server\.pem: has ended or is not valid yet; the former one stays")
        self.assertEqual(self.ask(daemon, "health"), 0)
        self.assertEqual(self.renew().returncode, 0)
        self.assertEqual(self.ask(daemon, "health"), 0)

    def test_expired_may_be_replaced(self):
        """Where nothing is valid, the later one is no worse."""
        self.install("--days=2", when="-3d")
        daemon = self.start()
        self.assertNotEqual(self.ask(daemon, "health"), 0)
        self.reload(daemon, "certificates_taken")
        self.assertEqual(self.renew().returncode, 0)
        self.assertEqual(self.ask(daemon, "health"), 0)

    def test_key_of_another_certificate(self):
        os.remove(self.path("pki/server.key"))
        self.cert("request", self.path("pki/server"), "localhost")
        done = self.renew()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("with a new private key", done.stdout)
        self.assertEqual(stat.S_IMODE(os.stat(self.path("pki/server.key")).st_mode), 0o600)
        self.assertEqual(self.ask(self.start(), "health"), 0)

    def test_endpoints(self):
        """Where the CA is, the endpoint's private key need not be."""
        self.cert("endpoint", "--days=2", self.path("pki/ca"), self.path("lane"), "biomatch://example/test/lane/1")
        os.rename(self.path("lane.key"), self.path("elsewhere.key"))
        about = self.about("lane.pem")
        done = self.renew("lane.pem", "pki/admin.pem", "--days=90")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual((self.about("lane.pem"), self.days("lane.pem")), (about, 100))
        self.cert("ca", self.path("brief"), "--days=365")
        self.assertEqual(self.renew("lane.pem", "--days=5000", "--signer=brief").returncode, 0)
        self.assertEqual(self.days("lane.pem"), 365, "it lasts longer than its CA")
        self.assertFalse(os.path.exists(self.path("lane.key")))
        self.assertEqual(self.ask(self.start(), "health"), 0)

    def test_another_ca(self):
        """Who signs elsewhere gets a request with the same names for the same key."""
        before = self.read("pki/server.pem")
        os.rename(self.path("pki/ca.key"), self.path("safe.key"))
        done = self.renew()
        self.assertEqual((done.returncode, done.stderr), (3, ""))
        self.assertRegex(done.stdout, r"Have it sign \S+/pki/server\.csr, and write that\s+certificate to \S+/pki/server\.pem")
        request = run("openssl", "req", "-in", self.path("pki/server.csr"), "-noout", "-verify", "-text", "-pubkey")
        self.assertRegex(request.stdout, r"DNS:localhost, IP Address:127\.0\.0\.1")
        self.assertIn(re.search(r"-----BEGIN PUBLIC KEY-----\n(.*)\n", request.stdout).group(1), self.about("pki/server.pem"))
        self.assertEqual(self.read("pki/server.pem"), before)
        # A CA that is there, but did not sign it, does not either, unless it is named.
        self.cert("ca", self.path("next"))
        os.rename(self.path("next.key"), self.path("pki/ca.key"))
        os.rename(self.path("next.pem"), self.path("pki/ca.pem"))
        self.assertEqual(self.renew().returncode, 3)
        self.assertEqual(self.renew("--signer=pki/ca", "pki/server.pem", "pki/admin.pem").returncode, 0)
        self.assertEqual(self.ask(self.start(), "health"), 0)

    def test_what_it_cannot_renew(self):
        self.write("both.pem", self.read("pki/admin.pem") + self.read("pki/admin.key"))
        os.remove(self.path("pki/ca.key"))
        os.rename(self.path("pki/admin.key"), self.path("admin.key"))
        for name, why in (("nothing.pem", "No such file"), ("store.key", "is not a certificate"), ("both.pem", "has a private key in it"),
                          ("pki/admin.pem", "the private key of the certificate is not here, and neither is the CA")):
            before = sorted(os.listdir(self.dir))
            done = self.renew(name)
            self.assertEqual(done.returncode, 6, name)
            self.assertIn(why, done.stderr)
            self.assertEqual(sorted(os.listdir(self.dir)), before)


if __name__ == "__main__":
    unittest.main(verbosity=2)
