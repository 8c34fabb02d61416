#!build/venv/bin/python3 -B
"""Generated files follow their sources: a difference is found, a change reaches all of them, and a mistake is named."""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import support  # noqa: F401
from harness import ROOT, run


class GeneratedTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("src", "config", "proto", "docs/man"):
            shutil.copytree(f"{ROOT}/{folder}", self.root / folder)
        for page in ("formats", "decisions"):
            shutil.copy(f"{ROOT}/docs/{page}.md", self.root / "docs")
        shutil.copy(f"{ROOT}/VERSION", self.root)

    def generate(self, *options: str) -> subprocess.CompletedProcess[str]:
        return run(sys.executable, "-B", ROOT + "/scripts/generate", *options, cwd=self.root)

    def edit(self, path: str, old: str, new: str) -> None:
        text = (self.root / path).read_text(encoding="utf-8")
        self.assertIn(old, text)
        (self.root / path).write_text(text.replace(old, new, 1), encoding="utf-8")

    def test_change(self) -> None:
        changes = (
            ("src/cli/commands", "Create an empty gallery", "Found a gallery", ["docs/man/biomatch.1"]),
            ("src/base/conf/options", "0.0.0.0:8443", "0.0.0.0:9443", ["docs/man/biomatchd.yaml.5", "config/biomatchd.yaml"]),
            ("src/gateway/osia/options", "0.0.0.0:8446", "0.0.0.0:9446", ["docs/man/biomatch-osia.8", "config/osia.yaml"]),
            ("src/policy/purpose", "36525d", "36524d", ["config/policy.yaml"]),
            ("src/policy/operations", "read_policy", "view_policy", ["config/policy.yaml"]),
            ("src/policy/guards", "expected_only", "max_frames", ["docs/decisions.md"]),
            ("src/watch/metrics/scrape", "Calls in progress", "Calls under way", ["docs/man/biomatchd.8"]),
            ("src/watch/alerts/rules", "0.85", "0.8125", ["config/prometheus/biomatchd.rules.yml"]),
        )
        for source, old, new, _ in changes:
            self.edit(source + ".yaml", old, new)
        checked = self.generate("--check")
        self.assertEqual((checked.returncode, self.generate().returncode, self.generate("--check").returncode), (1, 0, 0))
        for source, _, new, paths in changes:
            for path in (source + ".gen.c", *paths):
                self.assertIn(path + " differs", checked.stderr)
                self.assertIn(new, (self.root / path).read_text(encoding="utf-8"))

    def test_mistakes(self) -> None:
        for path, old, new, said in (
            ("src/cli/commands.yaml", "\n  gallery list:", "\n  health:", "health is defined twice"),
            ("src/base/conf/options.yaml", " tuning: true", " tunning: true", "cannot have tunning"),
            ("src/policy/purpose.yaml", "for: compares", "for: comprares", "no operation or trait comprares"),
            ("src/policy/guards.yaml", "lapses: [Walk]", "lapses: [Run]", "Run, which is no column"),
            ("src/policy/guards.yaml", "operation: extract", "operation: analyse", "no column has the operation extract"),
            ("src/watch/metrics/scrape.yaml", "biomatch_store_grows", "biomatch_grows", "no metric biomatch_store_grows"),
            ("src/store/gallery/records/kinds.c", "BEGINS,", ",", "mark of expiry needs one of the values LOSS_*"),
            ("src/store/db/db.h", "\tDB_TABLES\n", "\tDB_VISITS,\n\tDB_TABLES\n", "no row is about DB_VISITS"),
        ):
            self.edit(path, old, new)
            done = self.generate()
            self.assertEqual(done.returncode, 1)
            self.assertIn(said, done.stderr)
            shutil.copy(f"{ROOT}/{path}", self.root / path)


if __name__ == "__main__":
    unittest.main(verbosity=2)
