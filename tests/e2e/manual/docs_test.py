#!build/venv/bin/python3 -B
# Build: release
# Tier: quick
"""The documents: links lead somewhere, and quoted messages are what the programs print."""
import functools
import glob
import os
import re
import tempfile
import unittest

import yaml

import support  # noqa: F401
from harness import ROOT, run
from served import read

PAGES = sorted(path for pattern in ("*.md", "src/*/*.md", "bench/*.md", "docs/*.md", "docs/examples/*/*.md", "clients/*.md", "clients/*/*.md",
                                    "config/packs/*.md", "config/packs/*/*.md")
               for path in glob.glob(os.path.join(ROOT, pattern)))
STAGES = ("prepare", "read", "face", "scan", "decide", "apply", "audit", "settle")  # in their order


def text_of(path):
    return read(path).decode()


@functools.cache
def anchors(path):
    """The names that GitHub and other renderers give a page's headings."""
    headings = re.findall(r"^#+ (.*)$", re.sub(r"^```.*?^```", "", text_of(path), flags=re.M | re.S), re.M)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


class LinksTest(unittest.TestCase):
    def test_links(self):
        self.assertGreater(len(PAGES), 20)
        for page in PAGES:
            for link in re.findall(r"\]\(([^)\s]+)\)", text_of(page)):
                if link.startswith("http"):
                    continue
                path, _, anchor = link.partition("#")
                target = os.path.normpath(os.path.join(os.path.dirname(page), path)) if path else page
                with self.subTest(page=os.path.relpath(page, ROOT), link=link):
                    self.assertTrue(os.path.exists(target))
                    if anchor:
                        self.assertIn(anchor, anchors(target))

    def test_pages_that_sources_name(self):
        found = run("git", "grep", "-oIE", r"docs/[a-z-]+\.md(#[a-z-]+)?", "--", ".", ":!*.md", ":!tests/released", cwd=ROOT)
        self.assertEqual(found.returncode, 0, found.stderr)
        for line in sorted(set(found.stdout.splitlines())):
            path, _, anchor = line.partition(":")[2].partition("#")
            with self.subTest(line=line):
                self.assertIn(anchor, anchors(os.path.join(ROOT, path)) | {""})

    def test_number_of_rules(self):
        """The comparison of printed output ignores numbers."""
        rules = len(re.findall(r"- (?:alert|record):", text_of(ROOT + "/config/prometheus/biomatchd.rules.yml")))
        self.assertEqual(re.findall(r"(\d+) rules found", text_of(ROOT + "/docs/install.md")), [str(rules)])

    def test_patroni_gets_the_installed_postgresql(self):
        """Debian 12 installs version 15, and Debian 13 version 17. Version 18 is only a client here."""
        step = re.search(r"(?s)sudo tee /etc/default/etcd\n(.*?)\|\s+sudo install", text_of(ROOT + "/docs/machines.md"))[1]
        with tempfile.TemporaryDirectory() as folder:
            for program in "9.6/bin/initdb", "17/bin/initdb", "18/bin/psql":
                os.makedirs(os.path.dirname(folder + "/" + program))
                os.symlink("/bin/true", folder + "/" + program)
            done = run("sh", "-ec", step.replace("/usr/lib/postgresql", folder), cwd=ROOT + "/config/patroni")
            self.assertIn("\nPATRONI_POSTGRESQL_BIN_DIR=%s/17/bin\n" % folder, done.stdout)

    def test_containers_replace_each_timer(self):
        section = text_of(ROOT + "/docs/install.md").partition("\n## Containers\n")[2]
        for timer in glob.glob("*.timer", root_dir=ROOT + "/systemd"):
            self.assertIn("| `%s` |" % timer, section)

    def test_lines(self):
        """Prose has lines of 120 columns at most; tables, code and what is generated may have longer ones."""
        for page in PAGES:
            lines = re.sub(r"^```.*?^```|^(\||    |#).*?$", "", text_of(page), flags=re.M | re.S).split("\n")
            with self.subTest(page=os.path.relpath(page, ROOT)):
                self.assertEqual([line for line in lines if len(line) > 120 and not page.endswith("docs/api.md")], [])

    def test_thresholds_are_those_of_the_manifests(self):
        for pack in ("sface", "faceplugin"):
            rows = re.findall(r"^\| (\de-0\d) \| (\S+) \| (\S+) ", text_of(ROOT + "/config/packs/%s/README.md" % pack), re.M)
            self.assertGreater(len(rows), 2)
            for fmr, score, percent in rows:
                point = re.search(r"\{fmr: %s, score: (\S+)\}.* FNMR (\S+)" % fmr, text_of(ROOT + "/config/packs/%s/manifest.yaml" % pack))
                self.assertEqual((score, "%.4f" % (float(percent) / 100)), point.groups(), (pack, fmr))

    def test_every_document_is_on_a_path(self):
        index = text_of(os.path.join(ROOT, "docs/README.md"))
        missing = [os.path.basename(page) for page in glob.glob(ROOT + "/docs/*.md") if "](%s" % os.path.basename(page) not in index]
        self.assertEqual(missing, ["README.md"])

    def test_every_address_is_in_the_table_of_ports(self):
        rows = text_of(ROOT + "/SECURITY.md").splitlines()
        addresses = [("`%s.%s`" % (section, name), option.get("default", "closed"))
                     for path in glob.glob(ROOT + "/src/**/options.yaml", recursive=True)
                     for section, content in yaml.safe_load(text_of(path)).items()
                     for name, option in content["options"].items() if option.get("kind", "").startswith("listen")]
        self.assertGreater(len(addresses), 7)
        self.assertEqual([(name, default) for name, default in addresses if not any(name in row and default in row for row in rows)], [])

    def test_quoted_messages(self):
        """Each entry of runbook.md#error-messages begins with a message that stands in the sources."""
        sources = "".join(text_of(path) for path in glob.glob(ROOT + "/src/**/*.[ch]", recursive=True) + glob.glob(ROOT + "/include/biomatch/*.h"))
        sources = re.sub(r'"\s*\\?\s*"', "", sources)  # texts are written in parts
        messages = re.findall(r"^- `([^`]+)`:", text_of(ROOT + "/docs/runbook.md").split("\n## Error messages\n")[1], re.M)
        self.assertGreater(len(messages), 25)
        self.assertEqual([message for message in messages if message not in sources and message != "Address already in use"], [])

    def test_the_architecture_is_short_and_leads_to_the_modules(self):
        plan, packaged = text_of(ROOT + "/ARCHITECTURE.md"), text_of(ROOT + "/debian/biomatch-doc.install")
        self.assertLessEqual(len(plan.encode()), 20000, "describe a mechanism in its header, or in its module's README.md")
        pages = glob.glob("src/*/README.md", root_dir=ROOT)
        self.assertGreater(len(pages), 5)
        for page in pages:
            self.assertIn("](%s)" % page, plan)
            self.assertIn("%s usr/share/doc/biomatchd/%s\n" % (page, os.path.dirname(page)), packaged)

    def test_routes(self):
        """ARCHITECTURE.md writes the route of some calls as the functions that struct rpc names."""
        lines = re.findall(r"^- \*\*(\w+)\*\*: (.*→.*(?:\n  .*)?)$", text_of(ROOT + "/ARCHITECTURE.md"), re.M)
        sources = "".join(text_of(path) for path in glob.glob(ROOT + "/src/service/**/*.c", recursive=True))
        self.assertGreater(len(lines), 4)
        for method, line in lines:
            rpc = re.search(r"^const struct rpc \w+ = \{\s*RPC_OF\(\w+, %s\),[^}]*\}" % method, sources, re.M).group(0)
            stages = [re.search(r"\.%s = (\w+)" % stage, rpc) for stage in STAGES]
            route = ["audit" if stage.group(1) == "true" else stage.group(1) for stage in stages if stage]
            with self.subTest(method=method):
                self.assertEqual(re.findall(r"\w+_\w+|\baudit\b", line), route)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
