#!build/venv/bin/python3 -B
# Needs: root
# Build: release
"""The pod of the Kubernetes manifest starts on volumes that are laid out as the kubelet does it."""
import os
import shutil
import unittest

import yaml

import support  # noqa: F401
from certified import Office
from harness import BUILD, PACK, ROOT, Daemon, run, wait_for

with open(ROOT + "/config/kubernetes/biomatchd.yaml", encoding="utf-8") as manifest:
    *_, SET, NETWORK = yaml.safe_load_all(manifest)
POD = SET["spec"]["template"]["spec"]
USER, GROUP = POD["securityContext"]["runAsUser"], POD["securityContext"]["fsGroup"]


class Pod(Office):
    def set_group(self, top, bits):
        """fsGroup changes the group and the mode, and leaves the owner."""
        for folder, _, files in os.walk(top):
            for path in [folder] + [os.path.join(folder, name) for name in files]:
                if not os.path.islink(path):
                    os.chown(path, -1, GROUP)
                    os.chmod(path, os.stat(path).st_mode | bits | (0o2110 if path == folder else 0))

    def project(self, version):
        """Each version of the files is in a directory of its own, behind the link ..data."""
        projected = POD["volumes"][0]["projected"]
        paths = [item["path"] for source in projected["sources"] for kind in source.values() for item in kind.get("items", ())]
        os.makedirs(self.path("etc/..%d/pki" % version))
        for path in ["biomatchd.yaml", "policy.yaml"] + paths:
            if path not in ("pki/ca.crl", "pki/ca.renewed") or os.path.exists(self.path(path)):
                os.chmod(shutil.copy(self.path(path), self.path("etc/..%d/%s" % (version, path))), projected["defaultMode"])
                link = self.path("etc/" + path.split("/")[0])
                if not os.path.islink(link):
                    os.symlink("..data/" + path.split("/")[0], link)
        self.set_group(self.path("etc"), 0o440)
        os.symlink("..%d" % version, self.path("etc/..next"))
        os.rename(self.path("etc/..next"), self.path("etc/..data"))

    def start_pod(self):
        class Container:
            path = staticmethod(lambda name: self.path({"biomatchd.yaml": "etc/", "port": "out/"}.get(name, "") + name))
            addCleanup = self.addCleanup
        return Daemon(Container, build=self.path("image"), user=USER, group=GROUP, extra_groups=[], cwd="/", environment={"TMPDIR": "/none"})

    def test_it_starts_and_starts_again(self):
        # The checkout may be closed to the pod's user.
        shutil.copytree(PACK, self.path("image/pack"))
        for program in "biomatchd", "biomatch-face":
            shutil.copy(os.path.join(BUILD, program), self.path("image"))
        os.mkdir(self.path("out"))
        os.chown(self.path("out"), USER, GROUP)
        self.assertEqual(run("chmod", "-R", "a+rX", self.path("image")).returncode, 0)
        os.chmod(self.dir, 0o755)
        with open(ROOT + "/config/kubernetes/configuration.yaml", encoding="utf-8") as file:
            configuration = yaml.safe_load(file)
        configuration["face"].update(pack=self.path("image/pack"), program=self.path("image/biomatch-face"), workers=1, start="5m")
        configuration.update(server={"listen": "127.0.0.1:0"}, ops={"listen": "127.0.0.1:0"}, store={"path": self.path("volume"), "map_size": "64MiB"})
        self.write("biomatchd.yaml", yaml.safe_dump(configuration))
        self.project(1)
        os.makedirs(self.path("volume/lost+found"))
        self.set_group(self.path("volume"), 0o660)

        daemon = self.start_pod()
        for probe in "startupProbe", "readinessProbe", "livenessProbe":
            wait_for(lambda: daemon.page(POD["containers"][0][probe]["httpGet"]["path"])[0] == 200, probe)
        self.assertEqual(self.ask(daemon, "gallery", "create", "people", "--purpose=administration"), 0)
        self.assertNotIn("private_key_readable", daemon.log())
        self.assertEqual(daemon.stop(), 0)

        # A storage driver may apply fsGroup at every mount.
        self.set_group(self.path("volume"), 0o660)
        daemon = self.start_pod()
        self.assertEqual(self.ask(daemon, "gallery", "show", "people", "--purpose=administration"), 0)
        self.biomatch("cert", "revoke", "pki/ca", "pki/admin.pem")
        self.project(2)
        wait_for(lambda: daemon.events("certificates_taken"), "the list")
        self.assertFalse(self.gets_in(daemon, "pki/admin"))

    def test_it_may_reach_names_its_leader_postgresql_and_the_provider(self):
        rules = NETWORK["spec"]["egress"]
        self.assertEqual({port["port"] for rule in rules for port in rule["ports"]}, {53, 443, 8443, 5432})
        self.assertTrue(all(rule["to"] for rule in rules), "a rule is open to every address")


if __name__ == "__main__":
    unittest.main(verbosity=2)
