#!/usr/bin/python3 -B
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


def reloaded(text):
    """The options of a configuration whose comments say that SIGHUP reads them again."""
    found, section, comment, closed = set(), "", "", False
    for line in text.splitlines():
        key = re.match(r"( *)#?([a-z_]+):(?: |$)", line)
        if not key:
            comment, closed = ("" if closed else comment) + line, False
        elif key[1]:
            closed = True
            if "Read again on SIGHUP" in section + comment:
                found.add("%s.%s" % (name, key[2]))
        else:
            name, section, comment, closed = key[2], comment, "", False
    return found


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
        with open(os.path.join(ROOT, "src/gateway/endpoint.h"), encoding="utf-8") as source:
            shared = re.findall(r"ENDPOINT_SERVICE_OPTION\(values, (\w+, \w+, [^,]+),", source.read())
        with open(os.path.join(ROOT, "src/gateway/%s/options.c" % name), encoding="utf-8") as source:
            table = re.sub(r'\tENDPOINT_SERVICE_OPTIONS\(\w+, (".*?")\)', lambda use: "".join(
                "\tOPTION(service, %s," % each.replace("standard_purpose", use.group(1)) for each in shared), source.read())
        known = re.findall(r"\tOPTION\((\w+), (\w+), \w+, (?:\"(.*?)\"|NULL)", table)
        with open(os.path.join(ROOT, "config/%s.yaml" % name), encoding="utf-8") as file:
            shipped = re.findall(r"^  #?([a-z_]+): (\S+)", file.read(), re.M)
        self.assertEqual([key for _, key, _ in known], [key for key, _ in shipped])
        for (_, key, standard), (_, value) in zip(known, shipped):
            self.assertIn(standard, ("", value), key)

    def test_reloaded(self):
        with open(os.path.join(ROOT, "config/biomatchd.yaml"), encoding="utf-8") as file:
            marked = reloaded(file.read())
        options = re.findall(r"^\.B ([a-z]+\.[a-z_]+) (.*?)(?=^\.TP|^\.S)", manual("biomatchd.yaml.5"), re.M | re.S)
        self.assertEqual(marked, {name for name, text in options if "Read again on SIGHUP" in text})
        self.assertIn("log.level", marked)


if __name__ == "__main__":
    unittest.main(verbosity=2)
