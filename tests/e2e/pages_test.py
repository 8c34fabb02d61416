#!/usr/bin/python3 -B
# Needs: node
# Build: release
"""Integrators' pages, followed as they are printed, with the shipped policy and the keys of `biomatch init`."""
import re
import sys
import unittest

from harness import ROOT, WAIT, run
from served import read
from shipped import Shipped, pages

# In an order in which somebody could read them: each goes on in the directory that the ones before have left.
PAGES = ("docs/integrate.md", "docs/answers.md", "clients/python/README.md", "clients/node/README.md",
         "docs/examples/python/README.md", "docs/examples/javascript/README.md")


def unreachable() -> str:
    """Why no packages can be fetched; empty if they can. Their clients would try for minutes."""
    done = run("bash", "-c", "PATH+=:%s/build/npm/usr/bin npm view --fetch-retries=0 --fetch-timeout=%d000 @grpc/grpc-js version" % (
        ROOT, WAIT - 30))
    return "" if done.returncode == 0 else re.sub(r"npm error (code )?", "", done.stderr.partition("\n")[0])


class Pages(unittest.TestCase):
    def setUp(self) -> None:
        self.service = Shipped(self.addCleanup)
        self.service.clone()

    def test_pages(self) -> None:
        for page in PAGES:
            with self.subTest(page=page):
                self.assertEqual(self.service.follow(page), "")
        self.readme()
        self.install()

    def readme(self) -> None:
        """The programs of the clients' README, by what integrate.md has installed."""
        for name, body in pages.files(read(ROOT + "/clients/README.md").decode()).items():
            with self.subTest(program=name):
                with open(self.service.home + "/" + name, "w", encoding="utf-8") as file:
                    file.write(self.service.here(body))
                program = "venv/bin/python" if name.endswith(".py") else "node"
                done = run(program, name, cwd=self.service.home)
                self.assertEqual((done.returncode, done.stdout), (0, "DECISION_MATCH\n"), done.stderr)

    def install(self) -> None:
        """However a client is installed, it runs."""
        blocks = pages.blocks(read(ROOT + "/clients/README.md").decode())
        self.assertEqual(len(blocks), 3)
        # The first way is that of integrate.md, which has brought what the clients need. By the others, nothing is printed.
        for command in blocks[0].group(1).splitlines():
            self.assertIn(command, read(ROOT + "/docs/integrate.md").decode())
        printed = self.service.run(blocks[1:], before="rm -rf node_modules/biomatch venv/lib/python*/site-packages/biomatch*\n",
                                   after="{ venv/bin/python compare.py && node compare.js; } >>ran\n")
        self.assertEqual("".join(printed), "")
        self.assertEqual(read(self.service.home + "/ran").decode(), "DECISION_MATCH\n" * 4)


if __name__ == "__main__":
    REASON = unreachable()
    if REASON:
        print("npm cannot fetch what the clients need: " + REASON)
        sys.exit(77)
    unittest.main(verbosity=2)
