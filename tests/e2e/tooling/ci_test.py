#!build/venv/bin/python3 -B
# Build: release
# Tier: quick
"""The jobs of .ci/run, and how a run ends its processes."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import yaml

import support  # noqa: F401
from harness import ROOT, WAIT, run


def plan(*jobs, root=ROOT, **variables):
    done = run(root + "/.ci/run", "plan", *jobs, env={**os.environ, "BIOMATCH_CI_CACHE": root + "/build/no-cache", **variables})
    assert done.returncode == 0, done.stderr
    return done.stdout.rpartition(":")[2].split()


class CiTest(unittest.TestCase):
    def test_the_workflow_runs_each_stage_once(self):
        script = pathlib.Path(ROOT, ".ci/run").read_text("utf-8")
        stages = sorted(name.replace("_", "-") for name in re.findall(r"^stage_(\w+)\(\)", script, re.M))
        jobs = yaml.safe_load(pathlib.Path(ROOT, ".github/workflows/ci.yml").read_text("utf-8"))["jobs"]["ci"]["strategy"]["matrix"]["job"]
        self.assertEqual(sorted(plan(*jobs)), stages)
        self.assertEqual(sorted(" ".join(re.findall(r"^\w+_group run_stages (.*)", script, re.M)).split()), stages)
        self.assertEqual(plan(), plan(jobs[0]))
        self.assertEqual(plan("all"), plan(*jobs))

    def test_an_ended_run_ends_its_own_processes_and_no_others(self):
        script = """. .ci/groups; trap end_groups EXIT; trap 'exit 130' TERM
            begin_group sh -c 'sleep 999 &'; run_group sh -c 'sleep 999 & echo begun; wait'"""
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as bystander:
            process = subprocess.Popen(["bash", "-c", script], cwd=ROOT, stdout=subprocess.PIPE, text=True)
            self.assertEqual(process.stdout.readline(), "begun\n")
            process.terminate()
            process.communicate(timeout=WAIT)  # The pipe stays open while any process of the run lives.
            self.assertEqual((process.returncode, bystander.poll()), (130, None))


class MarksTest(unittest.TestCase):
    """Each case begins with a small repository in which every stage has passed."""

    FILES = ("src/a.c", "src/a/README.md", "docs/api.md", "docs/runbook.md", "README.md", "tests/e2e/support/harness.py", "tests/e2e/a/a_test.py",
             "tests/e2e/replication/machines_test.py", "tests/e2e/recovery/outages_decade_test.py", "tests/unit/a/a_test.c")

    def setUp(self):
        self.dir = self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-marks-"))
        shutil.copytree(ROOT + "/.ci", self.dir + "/.ci")
        self.variables = {"BIOMATCH_CI_CACHE": self.dir + "/cache", "BIOMATCH_DATA": self.dir + "/data", "PATH": self.dir + "/bin:" + os.environ["PATH"]}
        self.program("gcc", "echo gcc 12")
        self.program("dpkg-query", "echo liblmdb0 1 installed")
        for name in "g++", "clang", "clang-tidy", "node", "go", "python3", "javac", "mvn":
            self.program(name, "echo 1")
        self.sh("git init -q; git add .ci")
        self.commit(*self.FILES)
        self.every = set(self.left())
        self.sh("machine=$(list_machine); for stage in %s; do leave_mark $stage; done" % " ".join(self.every))

    def sh(self, script):
        done = run("bash", "-ec", ". .ci/marks; " + script, cwd=self.dir, env={**os.environ, **self.variables})
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def program(self, name, script):
        path = pathlib.Path(self.dir, "bin", name)
        path.parent.mkdir(exist_ok=True)
        path.write_text("#!/bin/sh\n" + script + "\n")
        path.chmod(0o755)

    def commit(self, *paths):
        self.sh("for path in %s; do mkdir -p $(dirname $path); echo more >>$path; git add $path; done\n"
                "git -c user.name=test -c user.email=test@example.org commit -q -m more" % " ".join(paths))

    def left(self, job="all", **variables):
        return set(plan(job, root=self.dir, **{**self.variables, **variables}))

    def test_a_changed_file_voids_the_stages_that_read_it(self):
        packages, analysers = {"booted", "upgrade", "runtimes", "run-it"}, {"patterns", "paths"}
        self.assertEqual(self.left(), set())
        for path, spared in (("src/a.c", set()), ("docs/runbook.md", set()), ("tests/e2e/support/harness.py", set()), (".ci/groups", set()),
                             ("docs/api.md", analysers | {"oldest", "cluster"}), ("README.md", analysers | {"oldest", "cluster"}),
                             ("src/a/README.md", analysers | {"oldest", "cluster"}),
                             ("tests/unit/a/a_test.c", packages | {"cluster", "decade"}),
                             ("tests/e2e/a/a_test.py", packages | analysers | {"bench", "cluster", "decade"}),
                             ("tests/e2e/replication/machines_test.py", packages | analysers | {"bench", "decade"}),
                             ("tests/e2e/recovery/outages_decade_test.py", packages | analysers | {"bench", "cluster"})):
            self.sh("echo >>%s; git -c user.name=test -c user.email=test@example.org commit -q -a -m more" % path)
            self.assertEqual(self.every - self.left(), spared, path)
            self.sh("git reset -q --hard HEAD~")

    def test_a_pattern_without_a_file_fails(self):
        self.sh("check_patterns; git rm -q tests/e2e/replication/machines_test.py; ! check_patterns")
        done = run("bash", "-ec", ". .ci/marks; check_patterns", cwd=ROOT)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_another_compiler_or_library_voids_all(self):
        self.program("dpkg-query", "echo debootstrap 1 installed; echo liblmdb0 1 installed")
        self.assertEqual(self.left(), set())
        self.assertEqual(self.left(CFLAGS="-O0"), self.every)
        self.program("gcc", "echo gcc 13")
        self.assertEqual(self.left(), self.every)
        self.program("gcc", "echo gcc 12")
        self.program("dpkg-query", "echo liblmdb0 2 installed")
        self.assertEqual(self.left(), self.every)

    def test_only_all_skips(self):
        self.assertEqual(self.left("tests"), set(plan()))
        self.sh("rm $marks/asan $marks/decade")
        self.assertEqual(self.left(), {"asan", "skipped", "decade"})

    def test_a_long_stage_keeps_its_record_while_only_tests_change(self):
        def is_kept(may_continue="yes"):
            return self.sh("keep_record threads '%s'; [ ! -e $TEST_RECORD ] || echo kept; touch $TEST_RECORD" % may_continue) == "kept\n"

        self.assertEqual((is_kept(), is_kept(), is_kept("")), (False, True, False))
        self.commit("tests/e2e/a/a_test.py")
        self.assertTrue(is_kept())
        self.commit("src/a.c")
        self.assertFalse(is_kept())

    def test_the_stages_without_pages_read_none(self):
        oldest = re.search(r"scripted=\(e2e/\{(.*)\}", pathlib.Path(ROOT, "tests/oldest").read_text())[1].split(",")
        modules, seen = {name + "_test" for name in ("machines", *oldest)}, set()
        while modules - seen:
            name = min(modules - seen)
            seen.add(name)
            for path in pathlib.Path(ROOT, "tests/e2e").glob("*/%s.py" % name):
                text = path.read_text("utf-8")
                self.assertNotRegex(text, r'(docs/\w+|ROOT.*/[A-Z]+)\.md["#]', name)
                modules.update(re.findall(r"(?m)^\s*(?:from|import) (\w+)", text))
        self.assertIn("harness", seen)


if __name__ == "__main__":
    unittest.main(verbosity=2)
