#!build/venv/bin/python3 -B
# Build: release
"""Keys as credentials and in a token, and the service under OpenSSL's FIPS provider and with a post-quantum key exchange."""
import os
import shutil
import socket
import ssl
import subprocess
import unittest
from unittest import mock

import support  # noqa: F401
from certified import Office
from harness import BUILD, ROOT, WAIT, needs, run
from softhsm import LIBRARY, Token

PEOPLE = ROOT + "/build/samples/people/"


class Keys(Office):
    def set_variables(self, **variables):
        patch = mock.patch.dict(os.environ, variables)
        patch.start()
        self.addCleanup(patch.stop)

    def offline(self, *words, status=0):
        done = run(BUILD + "/biomatchd", "--config=biomatchd.yaml", *words, cwd=self.dir)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout + done.stderr

    def admin(self, daemon, *words, purpose="administration", key="pki/admin.key", status=0):
        return self.biomatch(*words, "--purpose=" + purpose, "--target=127.0.0.1:%d" % daemon.port, "--ca=pki/ca.pem",
                             "--cert=pki/admin.pem", "--key=" + key, status=status)

    def make_backup_key(self):
        self.openssl("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", "backup.key")
        self.openssl("pkey", "-in", "backup.key", "-pubout", "-out", "backup.pub")

    def restore(self, key):
        self.offline("--backup=one.backup", "--key=backup.pub")
        shutil.rmtree(self.path("store"))
        os.mkdir(self.path("store"), 0o700)
        self.offline("--restore=one.backup", "--key=" + key)


class Credentials(Keys):
    def test_as_the_unit_loads_them(self):
        os.mkdir(self.path("run"))
        self.set_variables(CREDENTIALS_DIRECTORY=self.path("run"))
        self.write("run/store.key", "\n")
        shutil.copy(self.path("store.key"), self.path("run/store.key.plain"))
        for name in "audit.key", "pki/server.key", "pki/admin.key":
            shutil.move(self.path(name), self.path("run"))
            self.write(name + ".cred", "encrypted")
        daemon = self.start()
        self.assertRegex(self.admin(daemon, "reload", key="credential:admin.key"), "keys +taken")
        self.assertIn("add LoadCredentialEncrypted=lane.key:", self.admin(daemon, "reload", key="credential:lane.key", status=6))
        self.biomatch("key", "add", "store.key")
        self.assertIn("restart the service", self.admin(daemon, "reload", status=4))
        self.assertIn("it is a credential", self.biomatch("key", "add", "audit.key", status=6))

    def test_key_for_postgresql(self):
        """The server here only shakes hands."""
        self.set_variables(CREDENTIALS_DIRECTORY=self.dir)
        shutil.move(self.path("pki/admin.key"), self.path("log.key"))
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.path("pki/ca.pem"))
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_cert_chain(self.path("pki/server.pem"), self.path("pki/server.key"))
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(WAIT)
            conninfo = "host=127.0.0.1 port=%d sslmode=require gssencmode=disable sslcert=pki/admin.pem sslkey=credential:log.key"
            self.write("biomatchd.yaml", self.configuration().replace(
                "store:\n", "store:\n  log: postgresql\n  postgresql: {node: a, dated_key: dated.key, conninfo: '%s'}\n" % conninfo % server.getsockname()[1]))
            command = [BUILD + "/biomatchd", "--config=biomatchd.yaml", "--log-init"]
            with subprocess.Popen(command, cwd=self.dir, stderr=subprocess.DEVNULL), server.accept()[0] as plain:
                plain.recv(8)
                plain.send(b"S")
                with context.wrap_socket(plain, server_side=True) as tls:
                    self.assertIn(("URI", "biomatch://example/test/admin/1"), tls.getpeercert()["subjectAltName"])


@needs("softhsm", "release")
class Tokens(Keys):
    def setUp(self):
        super().setUp()
        self.token = Token(self)
        self.move_in = self.token.move_in

    def new_key(self, algorithm):
        self.openssl("genpkey", "-algorithm", algorithm, "-out", "new.key")
        return self.move_in("new.key", algorithm)

    def wrap_store_key(self):
        self.write("aes.key", os.urandom(16).hex())  # softhsm2-util reads it as a line of text
        self.biomatch("key", "wrap", "store.key", self.move_in("aes.key", "wrap", "--aes"), "wrapped.key")
        plain = self.read("store.key")
        os.rename(self.path("wrapped.key"), self.path("store.key"))
        return plain

    def test_no_key_is_in_a_file(self):
        self.write("pki/ca.key", self.move_in("pki/ca.key", "ca") + "\n")
        client = self.move_in("pki/admin.key", "admin")
        self.configure('  private_key: "%s"\n' % self.move_in("pki/server.key", "server"))
        for name in "audit.key", "audit.pem":
            os.remove(self.path(name))
        self.biomatch("cert", "audit", "audit", "--use-key=" + self.new_key("ED25519"))
        plain = self.wrap_store_key()
        self.renew()
        daemon = self.start()
        self.admin(daemon, "gallery", "create", "people", key=client)
        self.biomatch("key", "add", "store.key")
        self.assertNotIn(plain.hex().encode(), self.read("store.key") + self.read("store.key").hex().encode())
        self.admin(daemon, "reload", key=client)
        self.assertIn("generation 2", self.admin(daemon, "key", "rotate", "people", key=client))
        self.revoke(daemon, "pki/admin.pem")
        self.admin(daemon, "gallery", "list", key=client, status=5)
        self.assertEqual(daemon.stop(), 0)
        self.assertIn("good", self.offline("--fsck", "--public-key=audit.pem"))
        self.make_backup_key()
        uri = self.move_in("backup.key", "backup")
        self.token.allow_key_agreement("backup")
        self.restore(uri)

    def test_rsa(self):
        uri = self.new_key("RSA").replace("pin-source=" + self.path("pin"), "pin-value=s3cret&module-path=" + LIBRARY)
        self.biomatch("cert", "request", "rsa", "localhost", "--use-key=" + uri)
        self.biomatch("cert", "sign", "pki/ca", "rsa.csr", "rsa", "127.0.0.1")
        self.configure("  certificate: rsa.pem\n  private_key: rsa.key\n")
        self.admin(self.start(), "gallery", "list")

    def test_mistakes(self):
        server, other = self.move_in("pki/server.key", "server"), self.move_in("pki/admin.key", "admin")
        name = server.partition("?")[0]
        for uri, why in ((name, "needs a PIN"), (name + "?pin-value=s3cret2", "the PIN is wrong"), (name + "?pin-source=none", "pin-source none"),
                         (server.replace("gate", "door"), "no such token"), (server.replace("=server", "=x"), "no such private key"),
                         (server + "&module-path=/none.so", "correct module-path"), (name + ";pin=s3cret", "unknown attribute"),
                         (other, "does not fit the certificate"), (self.new_key("ED25519"), "must be an EC or RSA key")):
            with self.subTest(why):
                self.configure('  private_key: "%s"\n' % uri)
                said = self.offline("--check-config", status=78)
                self.assertIn(why, said)
                self.assertNotIn("s3cret", said)
        self.configure('  private_key: "%s"\n' % other)
        self.assertIn("--use-key", self.renew(status=6))
        self.write("audit.key", server)
        self.assertIn("must be an Ed25519 key", self.offline("--check-config", status=78))
        self.wrap_store_key()
        wrapped = self.read("store.key").decode()
        for content, why in (wrapped[:-3] + "\n", "cannot unwrap it"), (server, "biomatch key wrap"):
            self.write("store.key", content)
            self.assertIn(why, self.offline("--check-config", status=78))


@needs("fips")
class Providers(Keys):
    def group(self, daemon):
        done = run("openssl", "s_client", "-connect", "127.0.0.1:%d" % daemon.port, "-alpn", "h2", "-brief", "-CAfile", "pki/ca.pem",
                   "-cert", "pki/admin.pem", "-key", "pki/admin.key", cwd=self.dir, input="")
        return done.stderr

    def test_a_store_moves_to_the_fips_provider(self):
        daemon = self.start()
        self.assertIn("X25519MLKEM768", self.group(daemon))
        self.admin(daemon, "gallery", "create", "residents")
        self.admin(daemon, "enrol", "residents", "ada", PEOPLE + "ada/01.jpg", purpose="migration")
        self.assertEqual(daemon.stop(), 0)

        modules = self.openssl("version", "-m").split('"')[1]
        self.openssl("fipsinstall", "-quiet", "-module", modules + "/fips.so", "-out", "fipsmodule.cnf")
        self.write("fips.cnf", "openssl_conf = init\n.include %s\n[init]\nproviders = providers\nalg_section = algorithms\n[providers]\n"
                   "fips = fips_sect\nbase = base\n[base]\nactivate = 1\n[algorithms]\ndefault_properties = fips=yes\n" % self.path("fipsmodule.cnf"))
        self.set_variables(OPENSSL_CONF=self.path("fips.cnf"))
        self.assertNotEqual(run("openssl", "md5", input="").returncode, 0, "the default provider is still in use")
        self.renew()
        self.biomatch("cert", "endpoint", "pki/ca", "lane", "biomatch://example/hall/admin/2")
        self.make_backup_key()
        self.restore("backup.key")
        daemon = self.start()
        self.close_replay(daemon, purpose="administration")
        self.assertRegex(self.admin(daemon, "verify", "residents", "ada", PEOPLE + "ada/02.jpg", purpose="investigation"), "decision +MATCH")
        self.assertIn("MLKEM768", self.group(daemon))
        self.revoke(daemon, "lane.pem")
        self.assertFalse(self.gets_in(daemon, "lane"))
        self.assertEqual(daemon.stop(), 0)
        self.assertIn("good", self.offline("--fsck", "--public-key=audit.pem"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
