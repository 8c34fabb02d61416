#!build/venv/bin/python3 -B
# Needs: root
# Build: release
# Pack: faceplugin
"""The containers' biomatch-ca makes a service that the daemon's user can run, without the CA's key.

A copy of the script has its paths in the test's folder, and a script says what is mounted. tests/image uses real containers."""
import os
import re
import shutil
import ssl
import tempfile
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import BUILD, PACK, ROOT, Daemon, Folder, moved_clock, own_port, run

USER = 10001
AS_USER = {"user": USER, "group": USER, "extra_groups": [], "cwd": "/"}


class Container(Folder, unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-container-"))
        for folder in "image", "out", "store", "etc", "etc-ca", "etc-offline":
            os.mkdir(self.path(folder), 0o700)
        # The checkout may be closed to the daemon's user.
        shutil.copytree(PACK, self.path("image/pack"))
        for program in "biomatch", "biomatchd", "biomatch-face", "biomatch-packs":
            shutil.copy(os.path.join(BUILD, program), self.path("image"))
        script = Path(ROOT, "config/container/biomatch-ca").read_text().replace("/etc/biomatchd", self.path("etc"))
        self.write("image/biomatch-ca", script.replace("/usr/share/biomatch", self.path("none")).replace("dereference biomatch", "dereference %d" % USER))
        self.write("image/mountpoint", '#!/bin/sh\n[ "$2" != "$UNMOUNTED" ]\n')
        self.write("etc/biomatchd.yaml", "server: {listen: '127.0.0.1:%d'}\nops: {listen: '127.0.0.1:%d'}\nofficers: {listen: '127.0.0.1:0'}\n"
                   "store: {path: %s, map_size: 64MiB}\nface: {pack: %s, program: %s, workers: 1, start: 5m}\n"
                   % (own_port(self), own_port(self), self.path("store"), self.path("image/pack"), self.path("image/biomatch-face")))
        self.assertEqual(0, run("chmod", "-R", "a+rx", self.path("image"), self.path("etc")).returncode)
        os.chmod(self.dir, 0o755)
        for folder in "out", "store":
            os.chown(self.path(folder), USER, USER)

    def ca(self, *words, status=0, unmounted="none", clock=None):
        done = run(self.path("image/biomatch-ca"), *words, env={
            **os.environ, **(clock or {}), "PATH": self.path("image") + ":" + os.environ["PATH"], "UNMOUNTED": self.path(unmounted)})
        self.assertEqual(status, done.returncode, done)
        return done.stderr

    def test_the_daemon_runs_without_the_key(self):
        init = ["init", "--config=" + self.path("etc/biomatchd.yaml"), "--pack=" + self.path("image/pack"), "--policy=" + ROOT + "/config/doors.yaml"]
        for volume in "etc-ca", "etc-offline":
            self.assertIn(self.path(volume), self.ca(*init, status=64, unmounted=volume))
        self.assertEqual(["biomatchd.yaml"], os.listdir(self.path("etc")))
        self.ca(*init, clock=moved_clock("-270d"))  # So the certificates are due for renewal.
        self.assertEqual(self.path("etc-ca/ca.key"), os.readlink(self.path("etc/pki/ca.key")))
        self.ca("cert", "endpoint", "pki/ca", self.path("out/door"), "biomatch://doors/office/door/1")

        # In the image, init finds the group biomatch, and gives it these.
        for name, mode in ("etc", 0o750), ("etc/pki", 0o750), ("etc/pki/server.key", 0o640):
            os.chown(self.path(name), 0, USER)
            os.chmod(self.path(name), mode)
        for name in "etc/pki/ca.key", "etc-offline/backup.key":
            self.assertIn("Permission denied", run("cat", self.path(name), env={"LC_ALL": "C"}, **AS_USER).stderr)

        class Mounts:
            path = staticmethod(lambda name: self.path({"biomatchd.yaml": "etc/", "port": "out/"}.get(name, "") + name))
            addCleanup = self.addCleanup
        daemon = Daemon(Mounts, build=self.path("image"), **AS_USER)
        done = run(self.path("image/biomatch"), "gallery", "list", "--target=localhost:%d" % daemon.port,
                   env={"BIOMATCH_PROFILES": self.path("etc/profiles.yaml")}, **AS_USER)
        self.assertIn("people", done.stdout, done)

        # The manual's daily commands replace the timers.
        first = ssl.get_server_certificate(("127.0.0.1", daemon.port))
        for words in re.findall(r"--network container:biomatchd .* localhost/biomatchd (.*)", Path(ROOT, "docs/install.md").read_text()):
            self.ca(*words.split(), init[1])
        self.assertNotEqual(first, ssl.get_server_certificate(("127.0.0.1", daemon.port)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
