#!build/venv/bin/python3 -B
# Build: release
"""The examples in C against the real daemon, built as their page says with the client library as it is installed."""
import os
import re
import shutil
import subprocess
import unittest

import support  # noqa: F401
from examples import Built, made
from harness import ROOT, Place, run
from scenes import Scenes
from served import read


class C(Built, Scenes, Place):
    page = "docs/examples/c/README.md"

    @classmethod
    def build(cls, source, *options):
        """Compiles a program with every warning."""
        flags = subprocess.run(["pkg-config", "--cflags", "--libs", "biomatch"], stdout=subprocess.PIPE, text=True, check=True,
                               env={**os.environ, "PKG_CONFIG_PATH": cls.folder + "/client/lib/pkgconfig"}).stdout.split()
        made("cc", "-std=gnu11", "-Wall", "-Wextra", "-Werror", source, *options, *flags)

    def test_warnings(self):
        for name in ("gate", "lane"):
            self.build(ROOT + "/docs/examples/c/%s.c" % name, "-fsyntax-only")

    def test_objects_of_another_version(self):
        """What was compiled with other headers would misread answers: it does not link."""
        headers = self.path("headers")
        shutil.copytree(self.folder + "/client/include/biomatch-1", headers)
        with open(headers + "/biomatch/abi.h", "w", encoding="utf-8") as file:
            file.write("#define BIOMATCH_ABI biomatch_abi_other\n")
        with self.assertRaisesRegex(AssertionError, "undefined reference to `biomatch_abi_other'"):
            self.build(ROOT + "/docs/examples/c/gate.c", "-I" + headers, "-o", self.path("gate"))

    def test_page(self):
        """After the page's commands comes the call at the top of client.h, in a program that has nothing else."""
        super().test_page()
        comment = read(ROOT + "/include/biomatch/client.h").decode().split("*/")[0]
        code = "".join(re.findall(r"^ \*\t(.*\n)", comment, re.M))
        self.write("first.c", self.service.here(code))
        self.build(self.path("first.c"), "-o", self.path("first"))
        done = run(self.path("first"), cwd=self.folder)
        self.assertEqual((done.returncode, done.stdout), (0, "the service answers\n"), done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
