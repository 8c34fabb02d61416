#!build/venv/bin/python3 -B
# Build: release
# Tier: quick
"""Every command line that a page prints is one that the programs take: its command, options, arguments and purpose exist."""
import functools
import glob
import os
import re
import shlex
import unittest
from collections.abc import Iterator, Sequence

import support  # noqa: F401
from harness import ROOT, help_of
from served import read

PAGES = sorted(path for pattern in ("*.md", "src/*/*.md", "bench/*.md", "docs/*.md", "docs/examples/*/*.md", "clients/*.md", "clients/*/*.md",
                                    "config/packs/*.md")
               for path in glob.glob(pattern, root_dir=ROOT))
PROGRAMS = ("biomatch", "biomatchd", "biomatch-osia", "biomatch-mosip")
# What may stand before a program: a user, a variable, a container, a word of the shell.
BEFORE = re.compile(r"sudo|-u|exec|podman|then|do|if|until|while|!|biomatchd?|\w+=.*")
ENDS = set("();|&<>")
# Of a measurement of the service instead of a model pack, there is a help of its own.
GALLERY = "calibrate --gallery=NAME"


def simple(script: str) -> Iterator[list[str]]:
    """The commands of a script, each as its words up to where its output goes."""
    script = re.sub(r"(?<= )\d>", ">", script)  # the number of a descriptor is no argument
    lexer = shlex.shlex(script.replace("\\\n", " ").replace("\n", " ; "), posix=True, punctuation_chars="();|&<>")
    lexer.commenters, lexer.whitespace_split = "", True
    words: list[str] = []
    for word in [*lexer, ";"]:
        if not set(word) <= ENDS:
            words.append(word)
        else:
            yield words
            words = []


def calls(script: str) -> Iterator[list[str]]:
    """The programs that a script runs, with their arguments."""
    for words in simple(re.sub(r"(^|\s)# .*", "", script, flags=re.M)):
        for at, word in enumerate(words):
            if os.path.basename(word) in PROGRAMS and (at + 1 == len(words) or words[at + 1] not in PROGRAMS):
                yield [os.path.basename(word), *words[at + 1:]]
                break
            if not BEFORE.fullmatch(word):
                break


def printed(page: str) -> Iterator[tuple[str, bool]]:
    """The scripts of a page, and what its text quotes, which may name a command without its arguments."""
    fenced = r"^( *)```(\w*)\n(.*?)^ *```$"
    for _, language, script in re.findall(fenced, page, re.M | re.S):
        if language == "sh" or not language and re.match(r"\S*biomatch", script):
            yield script, False
    for quoted in re.findall(r"`([^`]+)`", re.sub(fenced, "", page, flags=re.M | re.S)):
        if re.match(r"(sudo )?biomatch\S* ", quoted):
            yield " ".join(quoted.split()), True


@functools.cache
def offered(program: str, command: str) -> tuple[dict[str, bool], list[tuple[int, float]]]:
    """The options, with whether they take a value, and the least and the greatest number of arguments."""
    text = help_of(program, *command.split())
    options = {name: bool(value) for name, value in re.findall(r"^ +(?:-., )?--([a-z0-9-]+)(=?)", text, re.M)}
    forms = [re.sub(r" --\S+", "", form) for form in re.findall(r"^(?:Usage:|  or:).*? \[OPTION\.\.\.\](.*)", text, re.M)]
    return options, [(len(re.sub(r"\[.*?\]", "", form).split()), float("inf") if "..." in form else len(form.split())) for form in forms]


@functools.cache
def commands() -> list[str]:
    return re.findall(r"^  ([a-z-]+(?: [a-z-]+)?)  +\S", help_of("biomatch"), re.M)


def fault(words: Sequence[str], purposes: Sequence[str], mention: bool) -> str:
    """Why a program would refuse a command line; empty if it would not. Without purposes, any will do."""
    program, command = words[0], ""
    rest = [word for word in words[1:] if not re.fullmatch(r"\$\w+", word)]
    variable = len(rest) + 1 < len(words)  # may hold an argument, or options
    if program == "biomatch":
        command = next((name for name in (" ".join(rest[:2]), " ".join(rest[:1])) if name in commands()), "")
        if not command:
            group = mention and len(rest) == 1 and any(name.startswith(rest[0] + " ") for name in commands())
            return "" if group or rest in (["--version"], ["--help"]) else "there is no such command"
        del rest[:len(command.split())]
    measured = command == "calibrate" and any(word.startswith("--gallery") for word in rest)
    options, forms = offered(program, GALLERY if measured else command)
    arguments = 0
    while rest:
        name, equals, value = rest.pop(0).partition("=")
        if name == "--":
            arguments += len(rest)
            break
        if not name.startswith("--"):
            arguments += 1
            continue
        if name[2:] not in options:
            return "there is no option " + name
        if options[name[2:]] and not equals:
            if not rest and not mention:
                return name + " needs a value"
            value = rest.pop(0) if rest else ""
        if name == "--purpose" and purposes and value not in purposes:
            return "neither config/policy.yaml nor the page has a purpose " + value
    if mention and not arguments or any((variable or least <= arguments) and arguments <= most for least, most in forms):
        return ""
    return "%d arguments" % arguments


class Commands(unittest.TestCase):
    def test_lines(self) -> None:
        shipped, checked = read(ROOT + "/config/policy.yaml").decode(), 0
        for path in PAGES:
            page = read(os.path.join(ROOT, path)).decode()
            purposes = re.findall(r"(?:^ *- name: |`)([\w-]+)", shipped + page, re.M)
            for script, mention in printed(page):
                for words in calls(script):
                    checked += 1
                    with self.subTest(page=path, line=" ".join(words)):
                        self.assertEqual(fault(words, purposes, mention), "")
        self.assertGreater(checked, 150)

    def test_examples(self) -> None:
        """Those of the programs' own help, and of their manual pages."""
        helps = "".join(help_of("biomatch", *command.split()).partition("\nExamples:\n")[2] for command in commands())
        manuals = "".join(read(path).decode() for path in glob.glob(ROOT + "/docs/man/*.[158]"))
        lines = re.findall(r"^ *((?:sudo )?biomatchd? (?!- ).*(?:\\\n.*)*)", helps + manuals.replace("\\-", "-"), re.M)
        self.assertGreater(len(lines), len(commands()))
        for line in lines:
            for words in calls(line):
                with self.subTest(line=line):
                    self.assertEqual(fault(words, (), False), "")

    def test_make(self) -> None:
        rules = "".join(read(os.path.join(ROOT, path)).decode() for path in ("Makefile", *glob.glob(ROOT + "/bench/*.mk"), "tests/fuzz/fuzz.mk"))
        targets = set(" ".join(re.findall(r"^([a-z][\w -]*):(?!=)", rules, re.M)).split())
        for path in PAGES:
            for quoted in re.findall(r"(?:^|[`&] ?)make ((?:[a-z][a-z-]+ ?)+)(?=[A-Z`&\n])", read(os.path.join(ROOT, path)).decode(), re.M):
                with self.subTest(page=path, line="make " + quoted):
                    self.assertEqual(set(quoted.split()) - targets, set())


if __name__ == "__main__":
    unittest.main(verbosity=2)
