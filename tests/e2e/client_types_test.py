#!/usr/bin/python3 -B
# Needs: node
# Build: release
"""The installed packages of Python and Node: mypy and tsc on users' programs, and Python with its newest dependencies.

Each folder in typed has programs that compiled with the packages of that release. If one fails, change the package.
"""
import json
import re
import shutil
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

from examples import ADA, made
from harness import ROOT, run
from served import Served
from shipped import pages

HOME = Path(tempfile.mkdtemp(prefix="biomatch-types-"))
MODULES = ROOT + "/build/node/node_modules"
PAGES = "clients/README.md", "docs/integrate.md", "clients/python/README.md", "clients/node/README.md"


def setUpModule() -> None:
    """Builds the packages, and collects the programs: those of the test, the pages and `biomatch try`."""
    unittest.addModuleCleanup(shutil.rmtree, HOME)
    made(ROOT + "/scripts/clients", str(HOME))
    shutil.copytree(ROOT + "/tests/e2e/typed", HOME, dirs_exist_ok=True, copy_function=shutil.copyfile)
    for name in "lane.py", "gate.py":
        shutil.copy(f"{ROOT}/docs/examples/python/{name}", HOME)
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


def marked(wrong: str, exact: bool) -> set[tuple[str, str]]:
    marks = (" wrong", " wrong if exact") if exact else " wrong"
    lines = {(wrong, str(number)) for number, line in enumerate((HOME / wrong).read_text().splitlines(), 1) if line.endswith(marks)}
    assert len(lines) > (20 if exact else 10)
    return lines


def finds_the_mistakes(test: unittest.TestCase, mistakes: set[tuple[str, str]], *command: str) -> None:
    done = run(*command, cwd=HOME)
    test.assertEqual(set(re.findall(r"^(\S+?)[:(](\d+)\S* error", done.stdout, re.M)), mistakes, done.stdout + done.stderr)


def check_with_mypy(test: unittest.TestCase, python: str, *arguments: str) -> None:
    """The option for exact types is set for one module only, so that the second run finds the standard library in the cache."""
    command = python, "-m", "mypy", "--strict", "--cache-dir", tempfile.mkdtemp(dir=HOME), *arguments
    finds_the_mistakes(test, marked("wrong.py", False), *command, *programs("*.py", "*/*.py"))
    (HOME / "exact.ini").write_text("[mypy]\n[mypy-biomatch._checks]\nalways_true = BIOMATCH_EXACT_TYPES\n")
    finds_the_mistakes(test, marked("wrong.py", True), *command, *programs("*.py", "90de61d/*.py"), "--config-file=exact.ini")


def node_project(level: str, sources: list[str]) -> list[str]:
    """Installs the package for one level of checks, and returns the project's programs. One run of tsc checks all projects."""
    package = HOME / level / "node_modules/biomatch"
    package.mkdir(parents=True)
    made("tar", "-xf", *programs("*.tgz"), "-C", str(package), "--strip-components=1", cwd=HOME)
    if level != "default":
        manifest = package / "package.json"  # tsc would load packages of the same version only once
        manifest.write_text(re.sub(r'"version": "[^"]*', r"\g<0>-" + level, manifest.read_text()))
        (HOME / level / "level.mts").write_text("import 'biomatch';\ndeclare module 'biomatch' { interface TypeChecks { level: '%s' } }\n" % level)
    for source in sources:
        shutil.copy(HOME / source, HOME / level / source.replace("/", "_"))
    return programs(level + "/*.m[jt]s")


class Offline(unittest.TestCase):
    def test_mypy_needs_no_other_stubs(self) -> None:
        python, install = environment("bare")
        made(*install, "--no-index", "--no-deps")
        check_with_mypy(self, sys.executable, "--python-executable", python)

    def test_tsc(self) -> None:
        sources = [*node_project("default", programs("*.mts", "*.mjs", "*/gate.mts")),
                   *node_project("exact", programs("*.mts", "*.mjs", "90de61d/*.mts")),
                   *node_project("none", programs("f59ed65/*.mts"))]
        finds_the_mistakes(self, marked("default/wrong.mts", False) | marked("exact/wrong.mts", True),
                           MODULES + "/.bin/tsc", "--strict", "--noEmit", "--module", "node16", "--lib", "es2022", "--checkJs",
                           "--useUnknownInCatchVariables", "false", "--skipDefaultLibCheck", "--typeRoots", MODULES + "/@types", "--types", "node", *sources)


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
        done = run(self.python, "-B", ROOT + "/tests/e2e/client_packages.py", f"localhost:{self.daemon.port}", self.path("pki"), ADA[0])
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class Archive(unittest.TestCase):
    def test_nodes_package_has_no_script(self) -> None:
        """npm 9 would run "prepare" when it packs, and fail without a network."""
        with tarfile.open(next(HOME.glob("*.tgz"))) as archive:
            self.assertNotIn("scripts", json.load(archive.extractfile("package/package.json")))


if __name__ == "__main__":
    unittest.main(verbosity=2)
