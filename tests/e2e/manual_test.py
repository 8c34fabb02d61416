#!/usr/bin/python3 -B
# Build: release
"""The manual pages tell of every command and option that the programs' own help does, and of no other."""
import os
import re
import unittest

from harness import BUILD, ROOT, help_of, run

# Every program has them.
COMMON = {"usage", "version"}


def manual(name):
    with open(os.path.join(ROOT, "docs/man", name), encoding="utf-8") as file:
        return file.read()


def options(text):
    return set(re.findall(r"^ +(?:-., )?--([a-z0-9-]+)", text, re.M))


class ManualTest(unittest.TestCase):
    def test_commands(self):
        commands = set(re.findall(r"^  ([a-z-]+(?: [a-z-]+)?)  +\S", help_of("biomatch"), re.M))
        for macro in (r"Nm\n\.", "It "):  # the synopsis, and the descriptions
            self.assertEqual(set(re.findall(r"^\.%sCm ([a-z-]+(?: [a-z][a-z-]*)?)" % macro, manual("biomatch.1"), re.M)), commands)
        for group in {command.split()[0] for command in commands if " " in command}:
            self.assertIn("Usage: biomatch %s COMMAND" % group, help_of("biomatch", group))

    def test_last_command_is_suggested(self):
        self.assertIn("did you mean 'version'?", run(BUILD + "/biomatch", "verison").stderr)

    def test_options(self):
        page = manual("biomatch.1")
        described = set(re.findall(r"Fl -([a-z0-9-]+)", page))
        offered = set()
        for command in re.findall(r"^  ([a-z-]+(?: [a-z-]+)?)  +\S", help_of("biomatch"), re.M):
            offered |= options(help_of("biomatch", *command.split()))
        self.assertEqual(offered - described - COMMON, set())
        self.assertEqual(described - offered - COMMON, set())

    def test_daemon(self):
        page = manual("biomatchd.8").replace("\\-", "-")
        described = set(re.findall(r"--([a-z0-9-]+)", page[page.index(".SH OPTIONS"):page.index(".SH SIGNALS")]))
        self.assertEqual(described - COMMON - {"help"}, options(help_of("biomatchd")) - COMMON - {"help"})

    def test_gateways(self):
        for name in ("osia", "mosip"):
            with self.subTest(name):
                self.check_gateway(name)

    def check_gateway(self, name):
        page = manual("biomatch-%s.8" % name).replace("\\-", "-")
        described = set(re.findall(r"--([a-z0-9-]+)", page[page.index(".SH OPTIONS"):page.index(".SH SIGNALS")]))
        self.assertEqual(described, options(help_of("biomatch-" + name)) - COMMON - {"help"})


if __name__ == "__main__":
    unittest.main(verbosity=2)
