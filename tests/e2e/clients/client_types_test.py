#!build/venv/bin/python3 -B
# Needs: node
# Build: release
"""The installed packages of Python and Node: mypy and tsc on users' programs, and Python with its newest dependencies."""
import json
import re
import shutil
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

import support  # noqa: F401
from examples import ADA, made
from harness import ROOT, run
from served import Served
from shipped import pages

HOME = Path(tempfile.mkdtemp(prefix="biomatch-types-"))
MODULES = ROOT + "/build/node/node_modules"
PAGES = "clients/README.md", "docs/integrate.md", "clients/python/README.md", "clients/node/README.md"


def setUpModule() -> None:
    """Builds the packages, and collects the programs: those of the test, the examples, the pages and `biomatch try`."""
    unittest.addModuleCleanup(shutil.rmtree, HOME)
    made(ROOT + "/scripts/clients", str(HOME))
    shutil.copytree(ROOT + "/tests/e2e/support/typed", HOME, dirs_exist_ok=True, copy_function=shutil.copyfile)
    for name in "python/lane.py", "python/gate.py", "python/receipt.py", "javascript/gate.mjs":
        shutil.copy(f"{ROOT}/docs/examples/{name}", HOME)
    for number, page in enumerate(PAGES):
        for name, text in pages.files(pages.read(page)).items():
            (HOME / f"page{number}_{name}").write_text(text)
    for language, name in ("python", "trial.py"), ("node", "trial.mts"):
        (HOME / name).write_text(re.sub(r"@([\w.]+)@", r'"\1"', pages.read(f"src/tools/try/samples/{language}.in")))


def programs(*patterns: str) -> list[str]:
    return [str(path.relative_to(HOME)) for pattern in patterns for path in HOME.glob(pattern)]


def environment(name: str) -> tuple[str, list[str]]:
    """Returns the Python of a new, empty environment, and the command that installs the wheel there."""
    made(sys.executable, "-m", "venv", "--without-pip", str(HOME / name))
    python = f"{HOME}/{name}/bin/python"
    return python, [sys.executable, "-m", "pip", "--python", python, "install", "--quiet", "--no-compile", *map(str, HOME.glob("*.whl"))]


def finds_the_mistakes(test: unittest.TestCase, wrong: str, *command: str) -> None:
    """The command has to refuse the marked lines of the file, and no other line of any program."""
    marked = {(wrong, str(number)) for number, line in enumerate((HOME / wrong).read_text().splitlines(), 1) if line.endswith(" wrong")}
    test.assertGreater(len(marked), 20)
    done = run(*command, cwd=HOME)
    test.assertEqual(set(re.findall(r"^(\S+?)[:(](\d+)\S* error", done.stdout, re.M)), marked, done.stdout + done.stderr)


def check_with_mypy(test: unittest.TestCase, python: str, *arguments: str) -> None:
    finds_the_mistakes(test, "wrong.py", python, "-m", "mypy", "--strict", "--cache-dir", tempfile.mkdtemp(dir=HOME), *arguments, *programs("*.py"))


class Offline(unittest.TestCase):
    def test_mypy_needs_no_other_stubs(self) -> None:
        python, install = environment("bare")
        made(*install, "--no-index", "--no-deps")
        check_with_mypy(self, sys.executable, "--python-executable", python)

    def test_tsc(self) -> None:
        package = HOME / "node_modules/biomatch"
        package.mkdir(parents=True)
        made("tar", "-xf", *programs("*.tgz"), "-C", str(package), "--strip-components=1", cwd=HOME)
        finds_the_mistakes(self, "wrong.mts", MODULES + "/.bin/tsc", "--strict", "--noEmit", "--module", "nodenext", "--lib", "es2025", "--checkJs",
                           "--useUnknownInCatchVariables", "false", "--skipDefaultLibCheck", "--typeRoots", MODULES + "/@types", "--types", "node",
                           *programs("*.mts", "*.mjs", "*.js"))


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
        check_with_mypy(self, self.python, "as_json")

    def test_calls(self) -> None:
        done = run(self.python, "-B", ROOT + "/tests/e2e/support/client_packages.py", f"localhost:{self.daemon.port}", self.path("pki"), ADA[0])
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class Archive(unittest.TestCase):
    def test_nodes_package_has_no_script(self) -> None:
        """Debian's npm would run "prepare" when it packs, and fail without a network."""
        with tarfile.open(next(HOME.glob("*.tgz"))) as archive:
            self.assertNotIn("scripts", json.load(archive.extractfile("package/package.json")))


if __name__ == "__main__":
    unittest.main(verbosity=2)
