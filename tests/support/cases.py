"""Reads from the output of a test that has passed which cases ran, and which were skipped and why.

It knows cmocka, Python's unittest with verbosity=2, and TAP, which Node's test runner and scripts print. A test that names no
case is one case. A skipped subtest of unittest is named like its case, with its parameters after a space.
"""
import re

WHOLE = "*"

# A case in C may print its reason just before it calls skip().
CMOCKA = re.compile(r"^(?:(needs .*)\n)?\[ +(OK|SKIPPED) \] (\w+)$", re.M)
TAP = re.compile(r"^ *ok \d+ - (.*?)(?: # (SKIP|TODO)\b ?(.*))?$", re.M | re.I)
# Either the beginning of a case, or the skip of the case that began last. What a case prints can come between the two.
UNITTEST = re.compile(r"^ *\w+ \(\w+\.(\w+(?:\.\w+)?)\)( [\[(].*?[\])](?= \.\.\. |$))?|(?:^|\.\.\. )skipped (['\"])(.*)\3$", re.M)
UNITTEST_END = re.compile(r"^Ran (\d+) tests? in .*\n\n(?:OK|NO TESTS RAN)(?: \(.*?skipped=(\d+).*\))?", re.M)


def read_unittest(text, total, skips):
    begun, skipped, case = [], {}, None
    for name, parameters, quote, reason in UNITTEST.findall(text):
        if not quote:
            case = name + parameters
            begun += [name]
        elif case:
            skipped[case] = reason
    for number in range(len(skipped), skips):
        skipped["unnamed-%d" % (number + 1)] = "unittest.main(verbosity=2) would name it"
    if not begun:
        return ["case-%d" % (number + 1) for number in range(total - skips)], skipped
    return [name for name in dict.fromkeys(begun) if name not in skipped], skipped


def read(text):
    """Returns the names of the cases that ran, and the reason of each case that was skipped."""
    if end := UNITTEST_END.search(text):
        ran, skipped = read_unittest(text, int(end[1]), int(end[2] or 0))
        return ran, skipped if ran or skipped else {WHOLE: "it has no case"}
    found = [(name, result == "SKIPPED", reason or "it called skip()") for reason, result, name in CMOCKA.findall(text)] or TAP.findall(text)
    if not found:
        return [WHOLE], {}
    # The summary of cmocka repeats each skip without its reason, so the first mention counts.
    return [name for name, skip, _ in found if not skip], {name: reason for name, skip, reason in reversed(found) if skip}
