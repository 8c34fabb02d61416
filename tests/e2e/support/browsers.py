"""Chromium with client certificates, at the officers' page on a test's `port`."""
import json
import os
import shutil
import subprocess

from harness import BUILD, ROOT, WAIT, run

LOOKS = os.environ.get("LOOKS") or BUILD + "/officers"
# Chromium reads its policies from one place: this one sees its own there.
CHROMIUM = """#!/bin/sh
exec unshare --mount --map-root-user sh -c 'mount -t tmpfs none /etc/chromium && mkdir -p /etc/chromium/policies/managed &&
  cp "$0" /etc/chromium/policies/managed/ && exec chromium "$@"' %s "$@"
"""


class Browsers:
    def home(self, name, certificate=None):
        """A browser's home that trusts the CA, with this certificate."""
        store = "sql:" + self.path(name + "/.pki/nssdb")
        os.makedirs(store[4:])
        commands = [["certutil", "-d", store, "-N", "--empty-password"],
                    ["certutil", "-d", store, "-A", "-n", "ca", "-t", "C,,", "-i", self.path("pki/ca.pem")]]
        if certificate:
            bundle = self.path(name + "/bundle.p12")
            commands += [["openssl", "pkcs12", "-export", "-in", self.path("pki/%s.pem" % certificate), "-inkey",
                          self.path("pki/%s.key" % certificate), "-out", bundle, "-passout", "pass:"],
                         ["pk12util", "-d", store, "-i", bundle, "-W", ""]]
        for command in commands:
            done = run(*command)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def browse(self, script):
        """Runs a script, and the methods that it wants. Returns what the browsers found, by scene."""
        self.write("policy.json", json.dumps({"AutoSelectCertificateForUrls": ['{"pattern": "https://localhost", "filter": {}}']}))
        self.write("chromium", CHROMIUM % self.path("policy.json"))
        os.chmod(self.path("chromium"), 0o755)
        found = {}
        with subprocess.Popen(["node", os.path.join(ROOT, "tests/e2e/support", script), "https://localhost:%d/" % self.port, self.dir, str(WAIT)],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as node:
            for line in node.stdout:
                scene = json.loads(line)
                if "wants" in scene:
                    print(json.dumps(getattr(self, scene["wants"])(*scene["values"])), file=node.stdin, flush=True)
                else:
                    found[scene["scene"]] = scene
        os.makedirs(LOOKS, exist_ok=True)
        for name in os.listdir(self.dir):
            if name.endswith(".png"):
                shutil.copy(self.path(name), LOOKS)
        self.assertEqual(node.returncode, 0, found)
        return found
