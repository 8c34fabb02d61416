#!/usr/bin/python3 -B
# Needs: node, release
"""The installed packages of Python and Node: mypy and tsc on users' programs, and Python with its newest dependencies."""
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

from examples import ADA, made
from harness import ROOT, run
from served import Served
from shipped import pages

HOME = Path(tempfile.mkdtemp(prefix="biomatch-types-"))
MODULES = ROOT + "/build/node/node_modules"
PAGES = "README.md", "docs/integrate.md", "clients/python/README.md", "clients/node/README.md"


def setUpModule() -> None:
    """Builds the packages, and collects the programs: those of the test, the pages and `biomatch try`."""
    unittest.addModuleCleanup(shutil.rmtree, HOME)
    made(ROOT + "/scripts/clients", str(HOME))
    shutil.copytree(ROOT + "/tests/e2e/typed", HOME, dirs_exist_ok=True, copy_function=shutil.copyfile)
    shutil.copy(ROOT + "/docs/examples/python/lane.py", HOME)
    for number, page in enumerate(PAGES):
        for name, text in pages.files(pages.read(page)).items():
            (HOME / f"page{number}_{name}").write_text(text)
    for language, name in ("python", "trial.py"), ("node", "trial.mts"):
        (HOME / name).write_text(re.sub(r"@([\w.]+)@", r'"\1"', pages.read(f"src/tools/try/samples/{language}.in")))


def programs(*patterns: str) -> list[str]:
    return [path.name for pattern in patterns for path in HOME.glob(pattern)]


def environment(name: str) -> tuple[str, list[str]]:
    """Returns the Python of a new, empty environment, and the command that installs the wheel there."""
    made(sys.executable, "-m", "venv", "--without-pip", str(HOME / name))
    python = f"{HOME}/{name}/bin/python"
    return python, [sys.executable, "-m", "pip", "--python", python, "install", "--quiet", "--no-compile", *map(str, HOME.glob("*.whl"))]


def finds_the_mistakes(test: unittest.TestCase, wrong: str, *command: str) -> None:
    marked = {(wrong, str(number)) for number, line in enumerate((HOME / wrong).read_text().splitlines(), 1) if line.endswith(" wrong")}
    done = run(*command, cwd=HOME)
    test.assertGreater(len(marked), 20)
    test.assertEqual(set(re.findall(r"^(\S+?)[:(](\d+)\S* error", done.stdout, re.M)), marked, done.stdout + done.stderr)


class Offline(unittest.TestCase):
    def test_mypy_needs_no_other_stubs(self) -> None:
        python, install = environment("bare")
        made(*install, "--no-index", "--no-deps")
        finds_the_mistakes(self, "wrong.py", sys.executable, "-m", "mypy", "--strict", "--cache-dir=/dev/null", "--python-executable", python,
                           *programs("*.py"))

    def test_tsc(self) -> None:
        (HOME / "node_modules/biomatch").mkdir(parents=True)
        made("tar", "-xf", *programs("*.tgz"), "-C", "node_modules/biomatch", "--strip-components=1", cwd=HOME)
        finds_the_mistakes(self, "wrong.mts", MODULES + "/.bin/tsc", "--strict", "--noEmit", "--module", "node16", "--lib", "es2022", "--checkJs",
                           "--useUnknownInCatchVariables", "false", "--skipDefaultLibCheck", "--typeRoots", MODULES + "/@types", "--types", "node",
                           *programs("*.mts", "*.mjs"))


class Newest(Served):
    @classmethod
    def setUpClass(cls) -> None:
        cls.python, install = environment("newest")
        done = run(*install, "--retries=1", "--only-binary=:all:", "mypy", "types-protobuf")
        if done.returncode:
            raise unittest.SkipTest("pip cannot fetch the newest packages: " + done.stderr.strip().rpartition("\n")[2])
        super().setUpClass()

    def test_mypy_with_the_stubs_of_protobuf(self) -> None:
        (HOME / "as_json").write_text("import biomatch, google.protobuf.json_format as json\njson.MessageToJson(biomatch.picture(b''))\n")
        finds_the_mistakes(self, "wrong.py", self.python, "-m", "mypy", "--strict", "as_json", *programs("*.py"))

    def test_calls(self) -> None:
        done = run(self.python, "-B", ROOT + "/tests/e2e/client_packages.py", f"localhost:{self.daemon.port}", self.path("pki"), ADA[0])
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
