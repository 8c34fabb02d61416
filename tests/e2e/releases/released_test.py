#!build/venv/bin/python3 -B
# Build: release
"""What users built on the previous release is still there, unless the changelog gives the upgrade step: names, metrics and configuration.

The policies and manifests of all releases are accepted, and the store of the first one opens.
"""
from __future__ import annotations

import os
import shutil
import tarfile
import unittest

import support  # noqa: F401
from harness import BUILD, FACEPLUGIN, ROOT, Place, run
from messages import common
from released_answers import Answers
from releases import RELEASES, Changelog, having, promised, released, upgraded
from served import PEOPLE, POLICY, Client, picture, read
from surface import Surface, unexplained


class Names(unittest.TestCase):
    def test_names(self) -> None:
        self.assertLess(800, len(promised("names.txt")))
        found = unexplained(promised("names.txt"), Surface(ROOT, BUILD).names, Changelog())
        self.assertEqual(len(found), 0, "\n" + "\n".join(found))


class Metrics(Answers):
    def test_metrics(self) -> None:
        self.assertTrue(promised("interface.txt"))
        found = unexplained(promised("interface.txt"), self.interface(), Changelog())
        self.assertEqual(len(found), 0, "\n" + "\n".join(found))


class Configuration(Place):
    """Each release's files as they were shipped, after the upgrade steps, and with the locations of this build."""

    policy = POLICY
    pack = FACEPLUGIN

    def check(self, program: str, path: str) -> None:
        done = run(BUILD + "/" + program, "--config", path, "--check-config")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_configuration_and_policies(self) -> None:
        text = upgraded(RELEASES[-1], read(released(RELEASES[-1], "config/biomatchd.yaml")).decode(), Changelog())
        for theirs, ours in (("/var/lib/biomatchd", "store"), ("/usr/local/share/biomatch/packs/faceplugin-0.0.1", self.pack),
                             ("/usr/local/libexec/biomatch-face", BUILD + "/biomatch-face")):
            self.assertIn(theirs, text)
            text = text.replace(theirs, ours)
        self.write("biomatchd.yaml", text)
        for release in having("config"):
            for name in ("policy.yaml", "hongkong.yaml"):
                with self.subTest("operators who have %s of %s" % (name, release)):
                    self.write("policy.yaml", upgraded(release, read(released(release, "config", name)).decode(), Changelog()))
                    self.check("biomatchd", self.path("biomatchd.yaml"))

    def test_model_packs(self) -> None:
        """Packs that users made have a manifest like that of the release."""
        os.mkdir(self.path("pack"))
        os.symlink(self.pack + "/model", self.path("pack/model"))
        self.write("biomatchd.yaml", self.configuration().replace(self.pack, self.path("pack")))
        for release in having("config/manifest.yaml"):
            with self.subTest("operators who have a model pack of " + release):
                shutil.copy(released(release, "config/manifest.yaml"), self.path("pack"))
                self.check("biomatchd", self.path("biomatchd.yaml"))


class FirstStore(Place):
    """A store of the first release, with its keys: one subject is enrolled, another one was erased."""

    policy = POLICY
    pack = FACEPLUGIN
    kept = ("store/data.mdb", "store.key", "audit.key", "audit.pem")

    def check(self) -> None:
        done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--fsck", "--public-key", self.path("audit.pem"))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_opened(self) -> None:
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/lane"), "biomatch://example/hall/lane/1")
        os.chmod(self.path("store"), 0o700)  # whatever the umask
        with tarfile.open(released("0.1.0", "store.tar.xz")) as tar:
            for name in self.kept:
                tar.extract(name, self.dir)
        self.check()
        daemon = self.start()
        lane = Client(self, daemon.port, "lane")
        ada, bea = (picture(read(os.path.join(PEOPLE, name))) for name in ("ada/02.jpg", "bea/01.jpg"))
        self.assertEqual(lane.verify("ada", ada).decision, common.DECISION_MATCH)
        self.assertEqual(lane.verify("bea", bea).reason, common.REASON_NO_REFERENCE)
        lane.enrol("bea", bea, request_id="again")
        self.assertEqual(daemon.stop(), 0)
        self.check()


if __name__ == "__main__":
    unittest.main(verbosity=2)
