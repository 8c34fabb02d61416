#!build/venv/bin/python3 -B
# Needs: go
# Build: release
"""The Go library as a supplier uses it: installed outside the checkout, with its README's sample, the lane and its own tests."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import support  # noqa: F401
from facefirst import opened, scene
from golang import go
from harness import ROOT, WAIT, Place, run
from scenes import Scenes
from served import PEOPLE, read
from shipped import Shipped, pages

README, LANE = "clients/go/README.md", "docs/examples/go/lane.go"


def write_patient_policy(service):
    """The shipped policy, in which no passage runs out of time."""
    before, trial, after = pages.read("config/policy.yaml").partition("  - name: trial\n")
    service.write("patient.yaml", before + trial + "    decide_within: 10m\n" + after)


class GoLibrary(Scenes, Place):
    @classmethod
    def setUpClass(cls):
        cls.service = Shipped(cls.addClassCleanup, more="  file: patient.yaml\n", prepare=write_patient_policy)
        cls.service.clone("clients/go", "docs/examples", "scripts", "LICENSE", "VERSION")  # Go packs and unpacks all that is there.
        cls.service.admit()
        cls.service.enrol("K1234567")
        cls.home, cls.address = pathlib.Path(cls.service.home), "localhost:%d" % cls.service.daemon.port
        (cls.home / "biomatchd" / LANE).write_text(cls.here(pages.read(LANE)))

    @classmethod
    def here(cls, program):
        """The program for this daemon's port and a loaded machine."""
        return program.replace("localhost:8443", cls.address).replace("Keys: keys", f"Keys: keys, OneTry: {WAIT}e9, AllTries: {WAIT}e9")

    def shell(self, *commands):
        """Runs commands in the supplier's module. Go and git can reach nothing but files."""
        root, cache, modules = go("env", "GOROOT", "GOCACHE", "GOMODCACHE").splitlines()
        return pages.run(commands, self.service.dir, str(self.module), {
            "PATH": root + "/bin:" + os.environ["PATH"], "HOME": str(self.module.parent), "GOCACHE": cache, "GOMODCACHE": self.service.path("modules"),
            "GOFLAGS": "-modcacherw -ldflags=-w -gcflags=git.example.org/...=-l", "GOGC": "800",  # Building then takes less time.
            "GOPROXY": "file://%s/cache/download" % modules, "GOSUMDB": "off"}, 10 * WAIT,
            before="git config --global protocol.allow never\ngit config --global protocol.file.allow always\n")

    def install(self, way):
        """Installs the library into a new module in one of the README's ways, and returns its version."""
        self.module = pathlib.Path(tempfile.mkdtemp(dir=self.service.dir), "gate")
        self.module.mkdir()
        for name in ("biomatchd", "ca.pem", "lane.pem", "lane.key", "live.jpg", "document.jpg"):
            (self.module / name).symlink_to(self.home / name)
        self.shell("go mod init gate", pages.blocks(pages.read(README + "#install"))[way].group(1))
        # The build cache knows a package by its folder. With the same dependencies from build/go, gRPC is not compiled again.
        shared = go("list", "-deps", "-f", '{{with .Module}}{{if not .Main}}replace {{.Path}} {{.Version}} => "{{.Dir}}"{{end}}{{end}}', "./biomatch")
        installed = (self.module / "go.mod").read_text()
        (self.module / "go.mod").write_text(installed + "".join(set(shared.splitlines(keepends=True))))
        return re.search(r"clients/go (\S+)", installed).group(1)

    def follow(self, page):
        text = pages.read(page)
        for name, program in pages.files(text).items():
            (self.module / name).write_text(self.here(program))
        blocks = pages.blocks(text)
        self.assertEqual(pages.differences(blocks, self.shell(*(self.here(block[1]) for block in blocks))), [])

    def commit(self):
        return run("git", "-C", self.home / "biomatchd", "rev-parse", "HEAD").stdout

    def test_from_git(self):
        self.assertRegex(self.install(0), r"^v0\.0\.0-\d{14}-" + self.commit()[:12])
        self.follow(README + "#a-first-call")
        tag = run(ROOT + "/scripts/client-go", "tag").stdout.strip()
        git = ["git", "-C", self.home / "biomatchd", "-c", "user.name=test", "-c", "user.email=test@example.org"]
        subprocess.run([*git, "commit", "-q", "--allow-empty", "-m", "release"], check=True)  # Go misses a new tag on a commit in its cache.
        subprocess.run([*git, "tag", tag], check=True)
        self.assertEqual("clients/go/" + self.install(0), tag)

    def programs(self):
        return {"Go": [str(self.module / "gate")]}

    def test_scenes(self):
        """The examples are built on the library from a package."""
        self.assertRegex(self.install(1), r"^v1\.\d{3,}\.\d+-git\d{8}-\d{6}-" + self.commit()[:7])
        self.follow(README + "#a-first-call")
        self.follow("docs/examples/go/README.md")
        self.check_lane()
        self.check_typed_program()
        super().test_scenes()

    def check_typed_program(self):
        shutil.copytree(ROOT + "/tests/e2e/support/typed", self.module / "typed", copy_function=shutil.copyfile)
        self.assertEqual(self.shell("go build ./typed && echo compiled"), ["compiled\n"])

    def check_lane(self):
        self.assertLessEqual(pages.read(LANE).count("\n"), 40)
        known, stranger = read(PEOPLE + "/ada/02.jpg"), read(sorted(pathlib.Path(PEOPLE).glob("*/01.jpg"))[5])
        for name, near, far in (("behind.jpg", stranger, known), ("before.jpg", known, stranger)):
            both = opened(scene((far, 60, 100), height=220))
            both.paste(opened(scene((near, 0, 0), size=(400, 400), height=400)), (500, 70))
            both.save(self.module / name, quality=90)
        for frames, opens in (("gate=behind.jpg", 0), ("hall=before.jpg gate=behind.jpg", 0), ("gate=behind.jpg gate=before.jpg gate=before.jpg", 1)):
            with self.subTest(frames):
                done = run("./lane", *frames.split(), cwd=self.module)
                self.assertEqual((done.returncode, done.stdout.count("open for"), "shut" in done.stdout), (0, opens, True), done.stdout + done.stderr)

    def test_go_tests(self):
        export = "pkcs12 -export -in lane.pem -inkey lane.key "
        for command in (export + "-certfile ca.pem -passout pass:sésame -out lane.p12",
                        export + "-keypbe PBE-SHA1-3DES -certpbe PBE-SHA1-3DES -macalg sha1 -passout pass: -out 3des.pfx",
                        "pkey -in lane.key -aes256 -passout pass:secret -out locked.key"):
            subprocess.run(["openssl", *command.split()], cwd=self.home, check=True)
        both = (self.home / "lane.key").read_text() + (self.home / "lane.pem").read_text()
        (self.home / "notepad.pem").write_text(both, "utf-8-sig", newline="\r\n")
        printed = go("test", "-v", "-count=1", "-vet=off", "-ldflags=-w", "./biomatch", TEST_FOLDER=str(self.home), TEST_ADDRESS=self.address)
        self.assertNotIn("SKIP", printed)


if __name__ == "__main__":
    unittest.main(verbosity=2)
