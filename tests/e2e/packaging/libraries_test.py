#!build/venv/bin/python3 -B
# Build: release
# Tier: quick
"""The build finds its libraries by pkg-config, and refuses a missing or old one in one line."""
import os
import re
import shutil
import tempfile
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import ROOT, run

LEAST = dict(re.findall(r"^LIBRARY_\S+ *:= (\S+) ([\d.]+)", Path(ROOT, "deps.mk").read_text(encoding="utf-8"), re.M))


class LibrariesTest(unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-libraries-")))

    def offer(self, name, version, more=""):
        (self.dir / (name + ".pc")).write_text("Name: x\nDescription: x\nVersion: %s\n%s\n" % (version, more))

    def plan(self, *words, **variables):
        """Lets make print the commands of a first build."""
        return run("make", "-n", "B=%s" % self.dir, "GEN=%s/gen" % self.dir, "-o", "%s/gen/stamp" % self.dir, *words, cwd=ROOT,
                   env={"PATH": os.environ["PATH"], "PKG_CONFIG_PATH": str(self.dir), **variables})

    def commands(self, target):
        done = self.plan(str(self.dir / target))
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def refused(self, done, text):
        self.assertEqual((done.returncode, len(done.stderr.splitlines())), (2, 1), done.stderr)
        self.assertIn(text, done.stderr)
        self.assertNotIn(" -c ", done.stdout, "nothing is compiled first")

    def test_old(self):
        self.offer("libcurl", "7.9.8")
        self.refused(self.plan("all"), "libcurl 7.9.8 was found, but %s or later is needed; install" % LEAST["libcurl"])

    def test_old_without_a_pc_file(self):
        self.offer("libunistring", "unknown")
        (self.dir / "unistring").mkdir()
        (self.dir / "unistring/version.h").write_text("#define _LIBUNISTRING_VERSION 0x000909\n")
        self.refused(self.plan("all", CPATH=str(self.dir)), "libunistring 0.9.9 was found")

    def test_lmdb_1_is_refused(self):
        self.offer("lmdb", "1.0.1")
        self.refused(self.plan("all"), "lmdb 1.0.1 is not supported")

    def test_the_archive_of_lmdb_is_linked_if_it_is_usable(self):
        self.offer("lmdb", LEAST["lmdb"], "libdir=%s\nLibs: -llmdb" % self.dir)
        archive = self.dir.resolve() / "liblmdb.a"
        for content, is_linked in (None, False), ("no archive", False), ("!<arch>\n", True):
            if content:
                archive.write_text(content)
            words = self.commands("tests/unit/db/db_test").split()
            self.assertEqual((str(archive) in words, "-llmdb" in words), (is_linked, not is_linked))
        self.assertIn(" -llmdb ", self.commands("layers/db.so"))

    def test_missing(self):
        self.refused(self.plan(str(self.dir / "lib/liboutbound.a"), PKG_CONFIG_LIBDIR=str(self.dir)),
                     "libcurl was not found, and %s or later is needed; install" % LEAST["libcurl"])

    def test_a_cross_build_asks_its_own_pkg_config(self):
        self.refused(self.plan("all", "CC=other-linux-gnu-gcc"), "other-linux-gnu-pkg-config is missing")

    def test_least_version_in_another_place(self):
        self.offer("libcurl", LEAST["libcurl"], "Cflags: -I/opt/curl/include\nLibs: -L/opt/curl/lib -lcurl")
        self.assertRegex(self.commands("biomatch-packs"), "(?s)-isystem /opt/curl/include .* -L/opt/curl/lib ")

    def test_the_demo_needs_fewer_libraries(self):
        for name in ("cairo", "cjose", "fontconfig", "cmocka"):
            self.offer(name, "0.0.1")
        done = self.plan(*(str(self.dir / ("biomatch" + end)) for end in ("d", "", "-face", "-packs", "-try", "-preview")))
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_the_private_header_of_libjpeg_is_optional(self):
        self.offer("libjpeg", LEAST["libjpeg"], "includedir=%s" % self.dir)
        self.assertIn("-DWITHOUT_JPEGINT", self.commands("obj/face/codec/jpeg.c.o"))
        (self.dir / "jpegint.h").touch()
        self.assertNotIn("-DWITHOUT_JPEGINT", self.commands("obj/face/codec/jpeg.c.o"))

    def test_help_and_setup_need_only_make(self):
        for tool in ("make", "sed", "find", "sort", "cat", "dirname", "date", "cut", "nproc"):
            (self.dir / tool).symlink_to(shutil.which(tool))
        done = self.plan("help", "setup", PATH=str(self.dir))
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_the_manual_states_the_least_versions(self):
        table = Path(ROOT, "docs/compatibility.md").read_text(encoding="utf-8").split("## Least versions")[1].split("| older library")[0]
        libraries = " ".join(re.findall(r"^\| (.*?) \|", table, re.M))
        self.assertEqual(dict(re.findall(r"(\S+) (\d[\d.]*)", libraries)), LEAST)


if __name__ == "__main__":
    unittest.main(verbosity=2)
