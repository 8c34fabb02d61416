#!build/venv/bin/python3 -B
# Build: release
# Tier: quick
# Workers: real
"""Who is this? The README's three commands and the door of docs/integrate.md, followed as they are printed."""
import os
import re
import shutil
import tempfile
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import BUILD, PACK, ROOT, own_port, run
from served import GROUP, PEOPLE, read
from shipped import DAEMON, SYSTEMCTL, Shipped, pages

# The commands that work on the service's files get the configuration of this test.
BIOMATCH = f"""#!/bin/sh
case $* in init*--policy*) set -- "$@" --pack={PACK} ;; esac
case $1 in init|cert) set -- "$@" --config=%s ;; *) set -- "$@" --timeout=3m ;; esac
exec %s/biomatch "$@"
"""
STAFF, PROBE = "build/samples/staff", "build/samples/people/ada/02.jpg"


class Readme(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT + "/build/samples", self.dir / "build/samples")
        (self.dir / "build/release").symlink_to(BUILD)
        start, enrol, ask = pages.blocks(pages.read("README.md#who-is-this"))
        self.start, self.enrol, self.ask, self.answer = start[1], enrol[1], ask[1], ask[2]

    def answers(self, typed: str) -> list[str]:
        """Types into the shell that the first command opens. The pack is named, so that nothing is fetched."""
        done = run("sh", "-c", self.start.replace(" -- ", f" --pack={PACK} -- "), input="set -e\n" + typed + "exit\n", cwd=self.dir)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return re.findall(r"(?m)^\{.*\n", done.stdout)

    def test_the_samples(self) -> None:
        self.assertNotIn(read(f"{ROOT}/{PROBE}"), [path.read_bytes() for path in (self.dir / STAFF).iterdir()])
        self.assertEqual(self.answers(self.enrol + self.ask * 2), [self.answer] * 2)
        # The next trial is empty, although the first import has left its report. This time, the folder has subfolders.
        shutil.move(self.dir / STAFF / "ada.jpg", self.dir / "ada.jpg")
        (self.dir / STAFF / "ada").mkdir()
        shutil.move(self.dir / "ada.jpg", self.dir / STAFF / "ada/front.jpg")
        for path in (self.dir / STAFF).glob("*.jpg"):
            path.unlink()
        self.assertEqual(self.answers(self.enrol.replace(" --flat", "") + self.ask), [self.answer])

    def test_an_own_folder(self) -> None:
        (self.dir / "My photos").mkdir()
        for name, person in ("Ada O'Neil.JPG", "ada"), ("陳大文.jpeg", "bea"), ("E1003.jpg", "fay"):
            shutil.copy(f"{PEOPLE}/{person}/01.jpg", self.dir / "My photos" / name)
        probes = PROBE, PEOPLE + "/bea/01.jpg", PEOPLE + "/june/01.jpg", GROUP
        self.assertEqual(self.answers(self.enrol.replace(STAFF, "'My photos/'") + "".join(self.ask.replace(PROBE, probe) for probe in probes)), [
            self.answer.replace("ada", "Ada O'Neil"), self.answer.replace("ada", "陳大文"),
            '{"decision":"DECISION_NO_MATCH","who":null,"why":null}\n',
            '{"decision":"DECISION_REFER","who":null,"why":"REASON_SEVERAL_FACES"}\n'])


class Unopened(Shipped):
    """The configuration of the packages before `init`, with this test's ports and paths."""

    def provide(self, more: str, prepare: object, port: int) -> None:
        self.port, config = port, self.path("biomatchd.yaml")
        text = read(ROOT + "/config/biomatchd.yaml").decode()
        for theirs, ours in (("0.0.0.0:8443", "127.0.0.1:%d\n  wait: 1m" % port), ("127.0.0.1:8444", "127.0.0.1:0"),
                             ("#listen: 0.0.0.0:8445", "listen: 127.0.0.1:0"), ("/var/lib/biomatchd", "store\n  map_size: 1GiB"),
                             ("/usr/local/share/biomatch/packs/faceplugin-0.0.1", PACK + "\n  workers: 1\n  start: 5m\n  run: 1m"),
                             ("/usr/local/libexec", BUILD)):
            assert theirs in text, theirs
            text = text.replace(theirs, ours)
        self.write(config, text)
        shutil.copy(ROOT + "/config/policy.yaml", self.dir)
        self.write("pid", "none")
        self.clean_offline()
        for name, script in ("biomatch", BIOMATCH % (config, BUILD)), ("biomatchd", DAEMON % (BUILD, config)), ("systemctl", SYSTEMCTL):
            self.write("bin/" + name, script)
            os.chmod(self.path("bin/" + name), 0o755)
        self.addCleanup(run, self.path("bin/systemctl"), "stop", "biomatchd")
        self.variables["BIOMATCH_PROFILES"] = self.path("profiles.yaml")
        os.mkdir(self.home + "/photos")
        for source, name in ("ada/02", "photos/E1001"), ("bea/01", "photos/E1002"), ("ada/01", "live"):
            shutil.copy(f"{PEOPLE}/{source}.jpg", f"{self.home}/{name}.jpg")

    def differing(self) -> tuple[tuple[str, str], ...]:
        """What `init` prints depends on the place of the configuration, so the page leaves it out."""
        return (*super().differing(), ("--rank=1\n", "--rank=1 >init.log 2>&1 || cat init.log\n"))


class Door(unittest.TestCase):
    def test_page(self) -> None:
        service = Unopened(self.addCleanup, port=own_port(self))
        self.assertEqual(service.follow("docs/integrate.md#who-is-at-the-door"), "")
        self.assertRegex(pages.read("docs/integrate.md#who-is-at-the-door"),
                         r'(?s)"DECISION_MATCH",\s*"who": "E1001",\s*"step": "STEP_GO_ON".*may make this call: door\n')


if __name__ == "__main__":
    unittest.main(verbosity=2)
