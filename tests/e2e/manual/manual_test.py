#!build/venv/bin/python3 -B
# Needs: mkdocs
# Build: release
"""The manual as a site: it is complete, it can be searched without a network, and a broken link fails its build."""
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml

import support  # noqa: F401
from harness import ROOT, WAIT, needs, run


def build(checkout: str | Path, site: Path) -> subprocess.CompletedProcess[str]:
    return run("/usr/bin/python3", "-B", "scripts/generate/manual.py", str(site), cwd=checkout)


def table(name: str) -> dict[str, dict]:
    return yaml.load(Path(ROOT, "src", name).read_bytes(), yaml.CBaseLoader)


class SiteTest(unittest.TestCase):
    site: Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.site = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        done = build(ROOT, cls.site)
        assert done.returncode == 0, done.stderr

    def find(self, pattern: str, page: str) -> set[str]:
        return set(re.findall(pattern, (self.site / page).read_text(encoding="utf-8")))

    def test_every_page_is_on_a_path(self) -> None:
        self.assertLessEqual({"Guide", "Reference", "Contributors"}, self.find(r'md-tabs__link">\s*(\w+)', "index.html"))
        pages = {page.stem for page in Path(ROOT).glob("docs/*.md")} | {"man/" + name for name in os.listdir(ROOT + "/docs/man")}
        self.assertEqual(pages - self.find(r'href="(\S+)\.html" class="md-nav__link', "index.html"), {"README"})

    def test_every_row_of_the_tables_has_a_heading(self) -> None:
        options = {f"{name}.{key}" for name, section in table("base/conf/options.yaml").items() for key in section["options"]}
        for page, names in (("commands", table("cli/commands.yaml")["commands"]), ("configuration", options),
                            ("policy", table("policy/purpose.yaml")), ("alerts", table("watch/alerts/rules.yaml")),
                            ("metrics", table("watch/metrics/metrics.yaml") | table("watch/metrics/scrape.yaml"))):
            self.assertEqual(set(names) - self.find(r"<h\d id=[^>]*>([^<]*)", f"reference/{page}.html"), set())

    def test_code_stays_in_its_step(self) -> None:
        self.assertTrue(self.find(r"<li>\s*<p>Count what would be undone.*</p>\s*<div class=.highlight", "operate.html"))

    @needs("node")
    def test_questions_in_the_readers_words(self) -> None:
        done = run("node", "scripts/manual/ask.mjs", str(self.site), "tests/e2e/manual/manual_questions.txt", "tests/e2e/manual/manual_terms.txt", cwd=ROOT)
        self.assertEqual(done.returncode, 0, done.stderr)
        questions, terms = (int(found) / int(asked) for found, asked in re.findall(r"^(\d+) of (\d+) answered", done.stdout, re.M))
        self.assertGreaterEqual(questions, 10 / 12, done.stdout)
        self.assertEqual(terms, 1, done.stdout)
        self.assertNotRegex(done.stdout, "delete a person.*gallery")

    @needs("browser", "node")
    def test_search_from_a_disk(self) -> None:
        done = run("node", ROOT + "/tests/e2e/support/manual.mjs", str(self.site / "reference/alerts.html"),
                   "map_size", "configuration.html#storemap_size", "pad_bpcer: 0.01", "policy.html#pad_bpcer",
                   "--dry-run", "commands.html#enrol", env={**os.environ, "WAIT": str(WAIT)})
        self.assertEqual((done.returncode, done.stdout), (0, ""), done.stderr)


class RefusalTest(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def refusal(self, text: str) -> str:
        """Returns the errors of a build with this text at the end of a page."""
        (self.dir / "docs").mkdir()
        for path in {*Path(ROOT).glob("*"), *Path(ROOT).glob("docs/*")} - {Path(ROOT, "docs"), Path(ROOT, "docs/try.md")}:
            (self.dir / path.relative_to(ROOT)).symlink_to(path)
        (self.dir / "docs/try.md").write_bytes(Path(ROOT, "docs/try.md").read_bytes() + text.encode())
        done = build(self.dir, self.dir / "out")
        self.assertEqual((done.returncode, (self.dir / "out").exists()), (1, False))
        return done.stderr

    def test_missing_page(self) -> None:
        self.assertIn("docs/try.md links to nowhere.md", self.refusal("\n[a](nowhere.md)\n"))

    def test_missing_anchors_and_outside_files(self) -> None:
        errors = self.refusal("\n[a](data.md#nowhere) [b](#neither) ![c](https://example.invalid/c.png)\n")
        for fault in ("links to data.html#nowhere", "links to #neither", "loads https://example.invalid/c.png"):
            self.assertIn("try.html " + fault, errors)

    def test_other_files_are_not_replaced(self) -> None:
        (self.dir / "mine").touch()
        self.assertIn("has other files than a manual", build(ROOT, self.dir).stderr)
        self.assertEqual(os.listdir(self.dir), ["mine"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
