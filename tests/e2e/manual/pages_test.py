#!build/venv/bin/python3 -B
# Needs: node
# Build: release
"""Integrators' pages, followed as they are printed, with the service of `biomatch try`."""
import re
import subprocess
import sys
import unittest

import support  # noqa: F401
from harness import BUILD, PACK, ROOT, WAIT, own_port, run
from served import read
from shipped import Shipped, pages

# pages_desk_test.py and pages_first_test.py follow these sections, with services of their own.
ELSEWHERE = "Walk-through", "Who is at the door?"
SECTIONS = ["docs/integrate.md#" + pages.anchor(heading) for heading in re.findall(r"(?m)^## (.*)", pages.read("docs/integrate.md"))
            if heading not in ELSEWHERE]
# In an order in which somebody could read them: each goes on in the directory that the ones before have left.
PAGES = (*SECTIONS, "clients/python/README.md", "clients/node/README.md",
         "docs/examples/python/README.md", "docs/examples/javascript/README.md")


def unreachable() -> str:
    """Why no packages can be fetched; empty if they can. Their clients would try for minutes."""
    done = run("bash", "-c", "PATH+=:%s/build/npm/usr/bin npm view --fetch-retries=0 --fetch-timeout=%d000 @grpc/grpc-js version" % (
        ROOT, WAIT - 30))
    return "" if done.returncode == 0 else re.sub(r"npm error (code )?", "", done.stderr.partition("\n")[0])


class Trial(Shipped):
    """The service of the shell that the first answer opens. There is no installed one, and no stand-in for sudo."""

    def provide(self, more: str, prepare: object, port: int) -> None:
        self.port = port
        line, = re.findall(r"(?m)^biomatch try (.* -- bash)$", pages.read("docs/integrate.md#the-first-answer"))
        shell = subprocess.Popen([BUILD + "/biomatch", "try", "--pack=" + PACK, *line.replace("8443", str(port)).split()],
                                 stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(shell.communicate, timeout=WAIT)
        assert shell.stdin and shell.stdout
        print("env | grep ^BIOMATCH_ | paste -s", file=shell.stdin, flush=True)
        self.variables = dict(re.findall(r"(\w+)=([^\t\n]*)", shell.stdout.readline()))

    def differing(self) -> tuple[tuple[str, str], ...]:
        """The page shows what its tests print, without the progress of `try`."""
        return (*super().differing(), ('-- sh -e "$test"', f'--pack={PACK} -- sh -e "$test" 2>try.log || {{ cat try.log; false; }}'))


class Pages(unittest.TestCase):
    def setUp(self) -> None:
        self.service = Trial(self.addCleanup, port=own_port(self))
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
