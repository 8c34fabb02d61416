#!build/venv/bin/python3 -B
"""biomatch init makes a service that starts; biomatch doctor says what is wrong with one."""
import grp
import http.server
import json
import os
import re
import shlex
import shutil
import stat
import tempfile
import threading
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import BUILD, PACK, ROOT, Daemon, Folder, needs, run


class Init(Folder, unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(tempfile.TemporaryDirectory())
        self.offline_dir = self.clean_offline()
        os.mkdir(self.path("store"))
        shutil.copy(ROOT + "/config/policy.yaml", self.dir)
        with open(self.path("biomatchd.yaml"), "w", encoding="utf-8") as file:
            file.write("server: {listen: '127.0.0.1:0'}\nops: {listen: '127.0.0.1:0'}\nstore: {path: store, map_size: 1GiB}\n"
                       "face: {pack: %s, program: %s/biomatch-face, workers: 1}\n" % (PACK, BUILD))

    def biomatch(self, *command):
        pack = ["--pack=" + PACK] if command[0] == "init" and "--update" not in command else []
        return run(BUILD + "/biomatch", *command, *pack, "--config", self.path("biomatchd.yaml"), cwd=self.path("store"))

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

    def test_needs_a_policy(self):
        os.unlink(self.path("policy.yaml"))
        for words, status, said in (((), 2, "needs a policy.*--policy=doors"), (("--policy=policy",), 6, "No such file or shipped policy")):
            done = self.biomatch("init", *words)
            self.assertEqual((done.returncode, sorted(os.listdir(self.dir))), (status, ["biomatchd.yaml", "store"]))
            self.assertRegex(done.stderr, said)

    def test_the_example_never_goes_live(self):
        self.assertEqual(0, self.biomatch("init", "--policy=example").returncode)
        self.assertRegex(self.found()[1]["go live"][0]["found"], "not yet; mend: .*example")

    def test_the_first_backup_opens_with_a_key_that_has_to_leave(self):
        self.assertEqual(0, self.biomatch("init", "--policy=example").returncode)
        key = Path(self.offline_dir, "backup.key")
        self.assertEqual([stat.S_IMODE(os.stat(path).st_mode) for path in (key.parent, key, self.path("backup.pub"))], [0o700, 0o600, 0o644])
        self.assertEqual((key.stat().st_uid, [*Path(self.dir).rglob("backup.key")]), (os.geteuid(), []))
        self.offline("--backup=" + self.path("night"), "--key=" + self.path("backup.pub"))
        findings = self.found()[1]
        self.assertIn("backup key", findings["go live"][0]["found"])
        safe = self.enterContext(tempfile.TemporaryDirectory())
        done = run("sh", "-ec", findings["backup key"][0]["fix"].replace("/media/safe", safe))
        self.assertEqual((done.returncode, sorted(os.listdir(safe))), (0, ["backup.key", "offline.tar"]), done.stderr)
        self.assertNotIn("backup key", self.found()[1])
        os.rename(self.path("store"), self.path("lost"))
        os.mkdir(self.path("store"))
        self.offline("--restore=" + self.path("night"), "--key=" + safe + "/backup.key")

    def test_no_key_of_the_backups_is_replaced(self):
        public, private = Path(self.path("backup.pub")), Path(self.offline_dir, "backup.key")
        public.write_text("mine")
        for words in (), ("--update",):
            self.assertEqual(0, self.biomatch("init", *words).returncode)
            self.assertEqual((public.read_text(), private.parent.exists()), ("mine", False))
        public.unlink()
        self.assertTrue(json.loads(self.biomatch("init", "--update", "--json").stdout)["backup_key"])
        pair = public.read_text(), private.read_text()
        public.unlink()
        private.chmod(0o644)
        self.assertIn("not a private key that is yours alone", self.biomatch("init", "--update").stderr)
        private.chmod(0o600)
        self.assertEqual(0, self.biomatch("init", "--update").returncode)
        self.assertEqual((public.read_text(), private.read_text()), pair)

    def test_a_standby_gets_no_key_of_its_own(self):
        self.assertEqual(0, self.biomatch("init").returncode)
        shutil.rmtree(self.offline_dir)
        for name in "backup.pub", "pki/admin.pem":
            os.unlink(self.path(name))
        self.write("biomatchd.yaml", Path(self.path("biomatchd.yaml")).read_text() + "follow: {leader: 'localhost:1'}\n")
        self.assertIn("copy backup.pub from the first one", self.biomatch("init", "--update").stdout)
        self.assertEqual([os.path.exists(path) for path in (self.path("backup.pub"), self.offline_dir)], [False, False])

    def test_a_failure_leaves_no_key_of_the_backups(self):
        self.write("biomatchd.yaml", Path(self.path("biomatchd.yaml")).read_text() + "policy: {confirm_doubts: true}\nmatch: {kernal: auto}\n")
        done = self.biomatch("init")
        self.assertRegex(done.stderr, r'no option "confirm_doubts"\n.*no option "kernal"')
        self.assertEqual([os.path.exists(path) for path in (self.path("backup.pub"), self.offline_dir)], [False, False])

    def test_the_administrator_of_the_doors_learns_how_to_become_an_officer(self):
        command, = re.findall("To decide cases.*: biomatch (init .*)", self.biomatch("init", "--policy=doors").stdout)
        self.assertIn("officers", self.found()[1]["go live"][0]["found"])
        self.assertEqual(0, run(BUILD + "/biomatch", *shlex.split(command)).returncode)
        self.assertEqual("good", self.found()[1]["officers"][0]["verdict"])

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
