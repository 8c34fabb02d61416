#!/usr/bin/python3
"""biomatch init makes a service that starts; biomatch doctor says what is wrong with one."""
import grp
import http.server
import json
import os
import re
import shutil
import stat
import tempfile
import threading
import unittest

from harness import BUILD, PACK, ROOT, Daemon, Folder, needs, run


class Init(Folder, unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(tempfile.TemporaryDirectory())
        os.mkdir(self.path("store"))
        shutil.copy(ROOT + "/config/policy.yaml", self.dir)
        with open(self.path("biomatchd.yaml"), "w", encoding="utf-8") as file:
            file.write("server: {listen: '127.0.0.1:0'}\nops: {listen: '127.0.0.1:0'}\nstore: {path: store, map_size: 1GiB}\n"
                       "face: {pack: %s, program: %s/biomatch-face, workers: 1}\n" % (PACK, BUILD))

    def biomatch(self, *command):
        return run(BUILD + "/biomatch", *command, "--config", self.path("biomatchd.yaml"), cwd=self.path("store"))

    def found(self):
        """What the doctor says, by part."""
        done = self.biomatch("doctor", "--json")
        findings = {}
        for one in json.loads(done.stdout):
            findings.setdefault(one["part"], []).append(one)
        return done.returncode, findings

    def test_makes_a_service_that_starts(self):
        done = self.biomatch("init", "gates.example", "127.0.0.1")
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertIn("Next: biomatchd --config=%s\n" % os.path.realpath(self.path("biomatchd.yaml")), done.stdout)
        self.assertEqual([], os.listdir(self.path("store")), "something was left in the working directory")
        # Where the service has a group of its own, that may read the key, too; a user's own service refuses a key like that.
        group = 0o040 if os.geteuid() == 0 and "biomatch" in [g.gr_name for g in grp.getgrall()] else 0
        for name in ("store.key", "audit.key", "pki/ca.key", "pki/admin.key"):
            self.assertEqual(0o600, stat.S_IMODE(os.stat(self.path(name)).st_mode), name)
        self.assertEqual(0o600 | group, stat.S_IMODE(os.stat(self.path("pki/server.key")).st_mode))
        daemon = Daemon(self)
        done = run(BUILD + "/biomatch", "health", "--target", "127.0.0.1:%d" % daemon.port, "--ca", self.path("pki/ca.pem"),
                   "--cert", self.path("pki/admin.pem"), "--key", self.path("pki/admin.key"))
        self.assertEqual(0, done.returncode, done.stderr)

    def test_refuses_to_overwrite(self):
        os.mkdir(self.path("pki"))
        with open(self.path("pki/server.pem"), "w", encoding="utf-8") as file:
            file.write("mine")
        done = self.biomatch("init")
        self.assertEqual(6, done.returncode)
        self.assertRegex(done.stderr, r"pki/server.pem: exists; nothing was changed")
        self.assertEqual(["server.pem"], os.listdir(self.path("pki")))
        self.assertFalse(os.path.exists(self.path("store.key")))

    def test_makes_a_request_for_another_ca(self):
        done = self.biomatch("init", "--request", "gates.example")
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertEqual({"server.key", "server.csr"}, set(os.listdir(self.path("pki"))))
        request = run("openssl", "req", "-in", self.path("pki/server.csr"), "-noout", "-verify", "-text").stdout
        self.assertRegex(request, r"DNS:gates\.example, DNS:localhost")

    def test_doctor_says_what_to_do(self):
        status, findings = self.found()
        self.assertEqual(1, status)
        self.assertIn("biomatch init", findings["configuration"][0]["fix"])
        self.assertEqual(0, self.biomatch("init").returncode)
        status, findings = self.found()
        self.assertEqual("good", findings["configuration"][0]["verdict"])
        self.assertEqual("WRONG", findings["service"][0]["verdict"])
        self.assertIn("systemctl start biomatchd", findings["service"][0]["fix"])
        self.assertEqual("biomatch://example/head-office/admin/1", findings["you"][1]["found"])
        self.assertEqual("administration, policy, investigation, migration, calibration, duplicates, legal-hold", findings["purposes"][0]["found"])
        ends = int(re.search(r"in (\d+) days", findings["CA"][0]["found"]).group(1))
        self.assertGreater(ends, 3600)

    def move_pages(self, address):
        """Changes the address of the operators' pages."""
        with open(self.path("biomatchd.yaml"), encoding="utf-8") as file:
            text = file.read()
        with open(self.path("biomatchd.yaml"), "w", encoding="utf-8") as file:
            file.write(text.replace("ops: {listen: '127.0.0.1:0'}", "ops: {listen: '%s'}" % address))

    def test_doctor_finds_another_build(self):
        class Former(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(b'{"alive":true,"version":"0.0.1"}\n' if self.path == "/healthz" else b'{"ready":true,"reasons":[]}\n')

            def log_message(self, *_):
                pass

        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Former) as former:
            threading.Thread(target=former.serve_forever, daemon=True).start()
            self.assertEqual(0, self.biomatch("init").returncode)
            self.move_pages("127.0.0.1:%d" % former.server_port)
            found = self.found()[1]["version"][0]
            former.shutdown()
        self.assertRegex(found["found"], r"^the service is 0\.0\.1, and this command \d")
        self.assertIn("systemctl restart biomatchd", found["fix"])

    def test_doctor_misses_an_address(self):
        self.assertEqual(0, self.biomatch("init").returncode)
        self.move_pages("192.0.2.7:8444")
        missing = self.found()[1]["address"]
        self.assertEqual(["ops.listen is 192.0.2.7:8444, which this machine does not have"], [one["found"] for one in missing])

    @needs("root")
    def test_doctor_sees_what_the_service_sees(self):
        self.assertEqual(0, self.biomatch("init").returncode)
        os.chmod(self.dir, 0o755)
        os.chmod(self.path("pki"), 0o755)
        os.chown(self.path("store"), 65534, 65534)
        os.chown(self.path("pki/server.key"), 0, 0)
        os.chmod(self.path("pki/server.key"), 0o600)
        status, findings = self.found()
        self.assertEqual((1, "WRONG"), (status, findings["configuration"][0]["verdict"]))
        self.assertRegex(findings["configuration"][0]["found"], r"server\.private_key: \S+/pki/server\.key: Permission denied")
        self.assertIn("biomatch renew", findings["configuration"][0]["fix"])
        done = self.biomatch("renew")
        self.assertEqual(0, done.returncode, done.stderr)
        key = os.stat(self.path("pki/server.key"))
        self.assertEqual((0, 65534, 0o640), (key.st_uid, key.st_gid, stat.S_IMODE(key.st_mode)))
        self.assertNotIn("service's user", self.found()[1]["configuration"][0]["found"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
