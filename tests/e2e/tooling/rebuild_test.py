#!build/venv/bin/python3 -B
# Needs: analysers
# Build: release
"""After a change of a proto or a header, make compiles and analyses what depends on it, and nothing else."""
import os
import re
import shutil
import tempfile
import unittest

import support  # noqa: F401
from harness import ROOT, run

# The first uses health.proto, the second uses common.proto through an import, and the third uses no message.
HEALTH, COMMON, NEITHER = "base/uses_health.c", "base/uses_common.c", "base/uses_header.c"
INCLUDES = {HEALTH: "grpc/health/v1/health.pb-c.h", COMMON: "biomatch/v1/matching_service.pb-c.h", NEITHER: "base/own.h"}


class RebuildTest(unittest.TestCase):
    def append(self, name, text):
        with open(os.path.join(self.dir, name), "a", encoding="utf-8") as file:
            file.write(text)

    def make(self, **variables):
        """The sources that were compiled, which are also those that were analysed."""
        targets = ["build/release/%s/%s.%s" % (folder, name, suffix) for name in INCLUDES for folder, suffix in (("obj", "o"), ("analyse/src", "ok"))]
        done = run("make", "MODE=release", "CC=gcc", *targets, cwd=self.dir, env={**os.environ, **variables})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        compiled, analysed = (set(re.findall(r"^  %s +src/(.*)" % step, done.stdout, re.M)) for step in ("CC", "ANALYSE"))
        self.assertEqual(compiled, analysed)
        return compiled

    def setUp(self):
        self.dir = tempfile.mkdtemp(prefix="biomatch-rebuild-")
        self.addCleanup(shutil.rmtree, self.dir)
        done = run("bash", "-c", 'cp -r --parents Makefile VERSION deps.mk .clang-tidy .cppcheck proto include scripts/version '
                   'scripts/wire-names.awk tests/lint/patterns tests/lint/older.txt '
                   '$(git ls-files "*/*.mk") "$0" && mkdir -p "$0/src/base"', self.dir, cwd=ROOT)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.append("src/base/own.h", "int own(void);\n")
        for name, header in INCLUDES.items():
            self.append("src/" + name, '#include "%s"\n' % header)

    def test_only_dependents(self):
        self.assertEqual(self.make(), set(INCLUDES))
        self.assertEqual(self.make(), set())
        self.append("proto/biomatch/v1/common.proto", "\n")
        self.assertEqual(self.make(), set(), "the generated text is the same")
        self.append("proto/biomatch/v1/common.proto", "message Later {}\n")
        self.assertEqual(self.make(), {COMMON})
        self.append("proto/grpc/health/v1/health.proto", "message Later {}\n")
        self.assertEqual(self.make(), {HEALTH})
        self.append("src/base/own.h", "int later(void);\n")
        self.assertEqual(self.make(), {NEITHER})

    def test_a_precompiled_header_changes(self):
        """Builds with ccache, if that is installed, precompile nothing. They take turns with builds without it."""
        for name in INCLUDES:
            self.append("src/" + name, '#include "biomatch/error.h"\n')
        self.make(CCACHE_DISABLE="1")
        self.assertTrue(os.path.exists(self.dir + "/build/release/precompiled/libc.h.gch"))
        self.assertEqual(self.make(), set())
        self.append("include/biomatch/error.h", "#define LATER 1\n")
        self.append("src/" + NEITHER, "int later = LATER;\n")
        self.assertEqual(self.make(), set(INCLUDES))
        self.assertEqual(self.make(CCACHE_DISABLE="1"), set())

    def test_the_cache_hides_no_finding(self):
        def passes(header):
            with open(self.dir + "/src/base/own.h", "w", encoding="utf-8") as file:
                file.write(header + "\n")
            return not run("make", "MODE=release", "CC=gcc", "build/release/analyse/src/%s.ok" % NEITHER, cwd=self.dir,
                           env={**os.environ, "CCACHE_SLOPPINESS": "include_file_mtime,include_file_ctime"}).returncode  # also stores new files

        macro = "#define TWICE(x) x + x"
        self.assertEqual([passes(macro + comment) for comment in (" // NOLINT", "", "", " // NOLINT")], [True, False, False, True])
        self.assertFalse(passes("int own(void) { int a[1]; a[2] = 0; return 0; } // NOLINT"), "cppcheck")

    def test_a_folder_hides_no_finding(self):
        def findings(one, other):
            for name, text in ("one", one), ("other", other):
                with open("%s/src/base/%s.c" % (self.dir, name), "w", encoding="utf-8") as file:
                    file.write('#include "own.h"\n%s\n' % text)
            done = run("make", "MODE=release", "CC=gcc", "analyse-patterns", "ANALYSED=src/base/one.c src/base/other.c", cwd=self.dir)
            found = set(re.findall(r"src/base/(\w+\.[ch]:\d+):\d+: error", done.stdout + done.stderr))
            self.assertEqual(bool(done.returncode), bool(found), done.stdout + done.stderr)
            return found

        macro, clash = "#define TWICE(x) x + x", "struct same { int a; };"
        self.assertEqual(findings(clash, clash), set())
        self.assertEqual(findings("", macro), {"other.c:2"})
        self.assertEqual(findings("int own(void) { int a[1]; a[2] = 0; return 0; }", ""), {"one.c:2"})
        self.assertEqual(findings("", macro + " // NOLINT"), set())
        self.append("src/base/own.h", macro + "\n")
        self.assertEqual(findings("", macro + " // NOLINT"), {"own.h:2"})


if __name__ == "__main__":
    unittest.main(verbosity=2)
