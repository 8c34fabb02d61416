#!build/venv/bin/python3 -B
# Build: release
# Tier: quick
"""tests/run and tests/skips, in a checkout of small tests of each language."""
import glob
import os
import pathlib
import re
import runpy
import shutil
import sys
import tempfile
import unittest

import support  # noqa: F401
from harness import BUILD, PACK, ROOT, SFACE, needs, require, run

PYTHON = '''import os, sys, unittest
SKIP = os.environ.get("SKIP")

class Some(unittest.TestCase):
    def test_runs(self):
        print("noise", flush=True)

    @unittest.skipIf(SKIP, "no moon")
    def test_whole(self):
        """A case with a description."""

    def test_parts(self):
        for kind in "ab":
            with self.subTest(kind=kind):
                if SKIP and kind == "b":
                    self.skipTest("it's (very) late")

class Other(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if SKIP:
            raise unittest.SkipTest("no class")

    def test_one(self):
        pass

unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=%d)
'''
C = '''#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>
static void runs(void **state) {}
static void waits(void **state) { if (getenv("SKIP")) { print_message("%s\\n", getenv("SKIP")); skip(); } }
int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(runs), cmocka_unit_test(waits)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
'''
NODE = '''import test from 'node:test';
test('runs', () => {});
test('waits', { skip: 'no moon' }, () => {});
'''


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.dir = tempfile.mkdtemp(prefix="biomatch-runner-")
        self.addCleanup(shutil.rmtree, self.dir)
        self.write("tests/skips.txt", "")
        os.mkdir(self.dir + "/tests/support")
        os.makedirs(self.dir + "/tests/released/1.0.0+0000000")
        for name in ("run", "skips", "support/cases.py", "support/needs.py", "support/previous.py", "support/timed.py"):
            shutil.copy(os.path.join(ROOT, "tests", name), os.path.join(self.dir, "tests", name))

    def write(self, name, text):
        path = os.path.join(self.dir, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)

    def run_tests(self, words="all", build="build/release", status=0, **variables):
        done = run(self.dir + "/tests/run", build, *words.split(), env={**os.environ, "TEST_TIMES": "", "TEST_RECORD": self.dir + "/record", **variables})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def never_ran(self):
        done = run(self.dir + "/tests/skips", self.dir + "/record")
        found = [line.removeprefix("NEVER RAN ") for line in done.stdout.splitlines() if line.startswith("NEVER RAN")]
        self.assertEqual(done.returncode, int(bool(found)), done.stdout + done.stderr)
        return sorted(found)

    def test_python(self):
        self.write("tests/e2e/area/some_test.py", PYTHON % 2)
        self.assertTrue(self.run_tests(SKIP="1").endswith("\n2 passed, 0 failed, 3 skipped\n"))
        self.assertEqual(self.never_ran(), ["e2e/some_test.py Other: no class", "e2e/some_test.py Some.test_parts (kind='b'): it's (very) late",
                                            "e2e/some_test.py Some.test_whole: no moon"])
        self.assertTrue(self.run_tests().endswith("\n4 passed, 0 failed, 0 skipped\n"))
        self.assertEqual(self.never_ran(), [])

    def test_only_skipped_cases_are_repeated(self):
        self.write("tests/e2e/area/some_test.py", PYTHON % 2)
        self.run_tests(SKIP="1")
        words = run(self.dir + "/tests/skips", self.dir + "/record", "--tests").stdout
        self.assertTrue(self.run_tests(words).endswith("\n3 passed, 0 failed, 0 skipped\n"))
        self.assertEqual(self.never_ran(), [])

    def test_a_run_continues(self):
        self.write("tests/e2e/area/good_test.sh", "")
        self.write("tests/e2e/area/bad_test.sh", "exit 1")
        self.assertIn("\n1 passed, 1 failed", self.run_tests(status=1, TEST_CONTINUE="yes"))
        self.assertIn("\n0 passed, 1 failed", self.run_tests(status=1, TEST_CONTINUE="yes"))
        self.write("tests/e2e/area/bad_test.sh", "")
        self.assertIn("\n1 passed, 0 failed", self.run_tests(TEST_CONTINUE="yes"))
        self.write("tests/e2e/area/good_test.sh", "exit 1")
        self.assertIn("\n0 passed, 1 failed", self.run_tests(status=1, TEST_CONTINUE="yes"))

    def test_the_tests_of_changed_files(self):
        def chosen(*paths):
            done = run(ROOT + "/tests/changed", "--", *paths)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout.split()

        decide = chosen("src/service/matching/decide/verify.c")
        self.assertLessEqual({"loopback/service_test", "e2e/naming_test.py", "unit/service/step_test"}, set(decide))
        self.assertNotIn("e2e/cases_test.py", decide)
        self.assertIn("e2e/counters_test.py", chosen("src/service/cases/sequel.c"))
        self.assertEqual({os.path.dirname(name) for name in chosen("src/store/gallery/search/heads.c")}, {"unit/gallery"})
        self.assertEqual(chosen("tests/unit/db/db_test.c", "tests/e2e/area/gone_test.py"), ["unit/db/db_test"])
        self.assertIn("e2e/outages_decade_test.py", chosen("tests/e2e/support/outages_hosts.py"))
        self.assertLessEqual({"e2e/docs_test.py", "e2e/doors_test.py"}, set(chosen("docs/doors.md")))
        self.assertEqual(chosen("src/store/README.md"), ["e2e/commands_test.py", "e2e/docs_test.py"])
        self.assertIn("unit/db/db_test", chosen("Makefile"))
        # It fails if a feature names a test that does not exist.
        features = glob.glob(ROOT + "/src/service/**/*_feature.c", recursive=True)
        self.assertGreater(len(chosen(*(os.path.relpath(path, ROOT) for path in features))), 64)

    def test_the_quick_tier_has_every_module(self):
        for folder in glob.glob(ROOT + "/tests/unit/*"):
            texts = [pathlib.Path(path).read_text("utf-8") for path in glob.glob(folder + "/*_test.c")]
            self.assertLess(sum("Tier: full" in text for text in texts), len(texts), folder)

    def test_python_that_names_no_case(self):
        self.write("tests/e2e/area/some_test.py", PYTHON % 1)
        self.assertIn(" 3 skipped\n", self.run_tests(SKIP="1"))
        self.assertEqual(len(self.never_ran()), 3)

    def test_c(self):
        self.write("tests/unit/some/some_test.c", C)
        os.makedirs(self.dir + "/build/release/tests/unit/some")
        done = run("cc", "tests/unit/some/some_test.c", "-o", "build/release/tests/unit/some/some_test", "-lcmocka", cwd=self.dir)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(self.run_tests(SKIP="1").endswith("\n1 passed, 0 failed, 1 skipped\n"))
        self.assertEqual(self.never_ran(), ["unit/some/some_test waits: it called skip()"])
        self.run_tests(SKIP="needs a moon")
        self.assertEqual(self.never_ran(), ["unit/some/some_test waits: needs a moon"])
        self.write("tests/skips.txt", "unit/some/some_test waits No machine has a moon.\n")
        self.assertEqual(self.never_ran(), [])
        self.write("tests/skips.txt", "unit/some/some_test waits\n")
        self.assertIn("the reason", run(self.dir + "/tests/skips", self.dir + "/record").stderr)

    @needs("node")
    def test_node(self):
        self.write("tests/e2e/area/some_test.mjs", NODE)
        self.assertTrue(self.run_tests().endswith("\n1 passed, 0 failed, 1 skipped\n"))
        self.assertEqual(self.never_ran(), ["e2e/some_test.mjs waits: no moon"])

    def test_missing_data_is_named_and_fails_only_where_data_exists(self):
        self.write("tests/e2e/area/some_test.py", "# Needs: data\n")
        self.write("tests/e2e/area/other_test.py", PYTHON % 2)
        self.run_tests(BIOMATCH_DATA=self.dir + "/none")
        for data, status, verdict in (self.dir + "/none", 0, "no data  "), (self.dir, 1, "NEVER RAN"):
            done = run(self.dir + "/tests/skips", self.dir + "/record", env={**os.environ, "BIOMATCH_DATA": data})
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn(verdict + " e2e/some_test.py", done.stdout)

    def test_whole_files(self):
        self.write("tests/e2e/area/ends_test.sh", "echo no moon; exit 77")
        self.write("tests/e2e/area/needy_test.sh", "# Needs: former\nexit 1")
        self.write("tests/e2e/area/page_test.sh", "# Build: release\n")
        self.assertTrue(self.run_tests("all -build:release", build="build/asan").endswith("\n0 passed, 0 failed, 2 skipped\n"))
        self.assertEqual(self.never_ran(), ["e2e/ends_test.sh *: no moon", "e2e/needy_test.sh *: needs former; run: make former",
                                            "e2e/page_test.sh *: it was not started"])
        self.assertTrue(self.run_tests("build:release", build="build/asan", TEST_TIMES="3").endswith("\n3 passed, 0 failed, 0 skipped\n"))

    def test_quick_tier_names_what_it_leaves_out(self):
        self.write("tests/e2e/area/fast_test.sh", "# Tier: quick\n")
        self.write("tests/e2e/area/slow_test.sh", "exit 1")
        self.write("tests/e2e/area/page_test.sh", "# Needs: browser\nexit 1")
        self.assertRegex(self.run_tests("quick"), r"Left out: 2 tests.*\n  take longer: slow\n  need browser: page\n1 passed, 0 failed, 0 skipped\n$")

    def test_processor_time_includes_orphans(self):
        self.write("tests/e2e/area/some_test.sh", """orphan=$(python3 -c 'import time\nwhile time.process_time() < 0.4: pass' & echo $!)
            tail --pid=$orphan -s 0.1 -f /dev/null""")
        self.assertGreaterEqual(float(re.search(r"(\S+) s CPU", self.run_tests())[1]), 0.3)

    def test_failures(self):
        self.write("tests/e2e/area/fails_test.sh", "exit 3")
        self.write("tests/e2e/area/killed_test.sh", "kill -PIPE $$")
        self.write("tests/unit/some/unbuilt_test.c", "")
        self.assertRegex(self.run_tests(status=1, TEST_JOBS="1"), r"(?s)status 3\n.*status 141\n.*it does not start.*\n0 passed, 3 failed")

    def test_an_empty_selection_fails(self):
        self.assertIn("there are no tests", self.run_tests(status=1))
        self.write("tests/e2e/area/some_test.sh", "")
        self.assertIn("no test is called moon", self.run_tests("all moon", status=1))
        self.assertIn("no test is called moon", self.run_tests("all -moon", status=1))
        self.assertIn("leave no test", self.run_tests("all -some", status=1))
        self.write("tests/unit/some/deeper/some_test.c", "")
        self.assertIn("no test matches tests/unit/", self.run_tests(status=1))

    def test_a_test_is_chosen_by_its_name_its_file_or_its_folder(self):
        for name in "cli/cli_test.sh", "cli/top_test.sh", "clients/client_test.sh":
            self.write("tests/e2e/" + name, "")
        for words, expected in (("e2e/top_test", ["top"]), ("e2e/cli/top_test.sh", ["top"]), ("e2e/cli", ["cli", "top"]),
                                ("all -e2e/cli/", ["client"]), ("cli", ["cli", "client"])):
            self.assertEqual(sorted(re.findall(r"(?m)^ok +e2e/(\w+)_test", self.run_tests(words))), expected, words)

    def test_a_misplaced_test_fails_every_run(self):
        self.write("tests/e2e/area/some_test.sh", "")
        for name in "loose_test.sh", "some_test.sh", "other/some_test.sh", "area/deeper/deep_test.sh":
            self.write("tests/e2e/" + name, "")
            self.assertIn("exactly one folder", self.run_tests("some", status=1), name)
            os.remove(self.dir + "/tests/e2e/" + name)

    def test_each_pattern_of_this_checkout_has_tests(self):
        for patterns in runpy.run_path(ROOT + "/tests/run")["SUITES"].values():
            for pattern in patterns:
                self.assertTrue(glob.glob(pattern, root_dir=ROOT, recursive=True), pattern)

    def test_unknown_need(self):
        self.write("tests/e2e/area/some_test.sh", "# Needs: moon\n")
        self.assertIn('tests/e2e/area/some_test.sh declares "moon"', self.run_tests(status=1))

    def test_choice_of_the_pack(self):
        def chosen(name, declared="", **variables):
            self.write("tests/e2e/area/" + name, declared + "import support, harness\nprint(harness.MODEL)\n")
            done = run(sys.executable, "-B", "tests/e2e/area/" + name, cwd=self.dir, env={**os.environ, "TEST_PACK": "", **variables})
            return done.returncode, (done.stdout + done.stderr).strip()

        sface, faceplugin = (0, "sface/1.0.0"), (0, "faceplugin/0.0.1")
        for name in "harness.py", "support.py":
            self.write("tests/e2e/support/" + name, pathlib.Path(ROOT, "tests/e2e/support", name).read_text("utf-8"))
        os.mkdir(self.dir + "/tests/e2e/area")
        os.symlink("../support/support.py", self.dir + "/tests/e2e/area/support.py")
        self.assertEqual(chosen("some_test.py"), faceplugin)
        self.assertEqual(chosen("some_test.py", TEST_PACK="sface"), (1, "this run needs sface; run: scripts/setup sface"))
        self.assertEqual(chosen("some_test.py", TEST_PACK="moon"), (1, "no pack is called moon; name sface or faceplugin"))
        require("sface")
        os.mkdir(self.dir + "/build")
        os.symlink(os.path.dirname(SFACE), self.dir + "/build/test-packs")
        os.symlink(BUILD, self.dir + "/build/release")
        self.assertEqual(chosen("some_test.py"), sface)
        self.assertEqual(chosen("some_test.py", TEST_PACK="faceplugin"), faceplugin)
        self.assertEqual(chosen("some_test.py", "# Pack: faceplugin\n", TEST_PACK="sface"), faceplugin)
        self.assertEqual(chosen("measure.py"), faceplugin)
        self.assertEqual(chosen("measure.py", TEST_PACK="sface"), sface)

    @needs("data", "sface")
    def test_the_pack_has_three_liveness_networks(self):
        if not PACK.endswith(os.path.basename(SFACE)):
            self.skipTest("TEST_PACK names another pack")
        self.assertEqual(pathlib.Path(PACK, "liveness.yaml").read_bytes(), pathlib.Path(ROOT, "config/packs/liveness/three.yaml").read_bytes())

    def test_few_tests_name_faceplugin(self):
        """Users run SFace, so a test that fails with it is mended, and not moved to the other pack."""
        tests = glob.glob(ROOT + "/tests/e2e/*/*_test.py")
        named = [path for path in tests if re.search(r"(?m)^# Pack: faceplugin|\bFACEPLUGIN\b", pathlib.Path(path).read_text("utf-8"))]
        self.assertLess(len(named), len(tests) / 7, named)


if __name__ == "__main__":
    unittest.main(verbosity=2)
