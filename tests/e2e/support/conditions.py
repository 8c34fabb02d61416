#!build/venv/bin/python3 -B
"""conditions.py BUILD_DIR [NUMBER...]: removes 40 random conditions of the service, one at a time, and names those that no related test notices.

A condition is that of an `if`, or an operand of && or || in an `if` or a `return`. Most checks of errors and allocations are left out.
One daemon has all 40 behind a switch. Each test first runs with none removed, which shows the conditions that it depends on.
SEED draws other conditions, and so does a change of the sources. TESTS names other tests, as in TESTS="hold cases:CasesTest.test_x".
"""
import collections
import glob
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile

from harness import BUILD, ROOT
from needs import source as source_of

AREAS = {
    "rights": "core/allow.c core/officer.c access/officers/rights.c cases/case_checks.c",
    "erasure": "matching/standing/erasure.c enrolment/register/retention.c enrolment/register/subject.c cases/old_cases.c",
    "standing": "matching/standing/*.c", "admission": "enrolment/admission/*.c", "cases": "cases/*.c",
}
EACH = 8
# The cheapest come first.
TESTS = "next_step searches findings referrals retries standing vacated gallery_rights admission retakes verdicts sign_in staff".split()
FOLDER, PROGRAMS = os.path.relpath(BUILD, ROOT) + "/unmended", BUILD + "-conditions"
SWITCH = """#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
static int condition_note(int n, int value, int neutral)
{
    char path[4096];
    if (value != neutral && snprintf(path, sizeof(path), "%s/%d", getenv("CONDITIONS_MET"), n))
        mkdir(path, 0700);
    return value;
}
#define CONDITION(n, neutral, ...) (atoi(getenv("CONDITION") ?: "0") == n ? neutral : condition_note(n, !!(__VA_ARGS__), neutral))
"""
Condition = collections.namedtuple("Condition", "source start end neutral words")


def operands(code, start):
    """Returns the spans of an expression's outermost operands, and its operators. It ends before a semicolon or a closing bracket."""
    spans, operators, depth = [], set(), 0
    for mark in re.compile(r"[()?;]|&&|\|\|").finditer(code, start):
        depth += {"(": 1, ")": -1}.get(mark[0], 0)
        if depth < 0 or mark[0] == ";":
            return spans + [(start, mark.start())], operators
        if depth == 0 and mark[0] != ")":
            spans.append((start, mark.start()))
            operators.add(mark[0])
            start = mark.end()
    raise ValueError("an expression does not end")


def conditions_of(source):
    text = pathlib.Path(source).read_text(encoding="utf-8")
    code = re.sub(r"""/\*.*?\*/|"(\\.|[^"\\])*"|'(\\.|[^'\\])'""", lambda found: " " * len(found[0]), text, flags=re.S)
    for word in re.finditer(r"\bif \(|\breturn ", code):
        spans, operators = operands(code, word.end())
        if "?" in operators or (word[0] == "return " and not operators) or re.match(r"\)\s*return BM_ENOMEM", code[spans[-1][1]:]):
            continue
        for start, end in spans:
            if "error" not in code[start:end]:
                words = "%s:%d: %s" % (source, text.count("\n", 0, end) + 1, " ".join(text[start:end].split()))
                yield Condition(source, start, end, int("&&" in operators), words)


def sources_of(pattern):
    return glob.glob("src/service/" + pattern) or sys.exit("no source matches src/service/" + pattern)


def draw(chance):
    drawn, seen = [], set()
    for patterns in AREAS.values():
        sources = {source for pattern in patterns.split() for source in sources_of(pattern)} - seen
        seen |= sources
        drawn += chance.sample([one for source in sorted(sources) for one in conditions_of(source)], EACH)
    return dict(enumerate(drawn, 1))


def build(conditions):
    """Makes PROGRAMS, which is the build with another daemon."""
    for folder in FOLDER, PROGRAMS:
        shutil.rmtree(folder, ignore_errors=True)
    texts = {one.source: pathlib.Path(one.source).read_text(encoding="utf-8") for one in conditions.values()}
    for n, (source, start, end, neutral, _) in sorted(conditions.items(), key=lambda item: -item[1].start):
        text = texts[source]
        texts[source] = "%s CONDITION(%d, %d, %s)%s" % (text[:start], n, neutral, text[start:end], text[end:])
    for source, text in texts.items():
        os.makedirs(os.path.dirname(FOLDER + "/" + source), exist_ok=True)
        pathlib.Path(FOLDER, source).write_text(SWITCH + text, encoding="utf-8")
    subprocess.run(["make", "-s", "UNMENDED=" + " ".join(texts), FOLDER + "/ordinary"], check=True)
    os.mkdir(PROGRAMS)
    shutil.copy(FOLDER + "/ordinary", PROGRAMS + "/biomatchd")
    for name in set(os.listdir(BUILD)) - {"biomatchd"}:
        os.symlink(BUILD + "/" + name, PROGRAMS + "/" + name)


def play(test, removed=0):
    """Returns the first failure or "", and the conditions that had an effect."""
    name, *cases = test.split(":")
    with tempfile.TemporaryDirectory(prefix="biomatch-conditions-") as met:
        done = subprocess.run([source_of("e2e/%s_test.py" % name), PROGRAMS, "--failfast", *cases], capture_output=True, text=True, check=False,
                              env={**os.environ, "CONDITION": str(removed), "CONDITIONS_MET": met, "TEST_SHARED": PROGRAMS})
        failure = re.search(r"^(?:FAIL|ERROR): (\w+)", done.stderr, re.M)
        return failure[1] if failure else done.stderr if done.returncode else "", set(map(int, os.listdir(met)))


def main():
    os.chdir(ROOT)
    left = {n: one for n, one in draw(random.Random(int(os.environ.get("SEED", 1)))).items() if str(n) in sys.argv[1:] or not sys.argv[1:]}
    count = len(left) or sys.exit("the conditions have the numbers 1 to %d" % (EACH * len(AREAS)))
    build(left)
    for test in os.environ.get("TESTS", "").split() or TESTS:
        failure, met = play(test) if left else ("", set())
        if failure:
            sys.exit("%s fails with all conditions: %s" % (test, failure))
        print("%s meets %s" % (test, sorted(met & left.keys())), flush=True)
        for n in sorted(met & left.keys()):
            if failure := play(test, n)[0]:
                print("%2d %s\n   noticed by %s" % (n, left.pop(n).words, failure), flush=True)
    for n, one in left.items():
        print("%2d %s\n   NOT NOTICED" % (n, one.words))
    print("%d of %d were noticed" % (count - len(left), count))
    return bool(left)


if __name__ == "__main__":
    sys.exit(main())
