"""The reasons and questions of cases, for the daemon and for the officers' page."""
import json
import re

from text import Files, Row, SourceError, c_text, check, load, notice

SOURCE = "src/service/cases/reasons.yaml"
LANGUAGES = 3


def values(files: Files, prefix: str) -> dict[str, int]:
    protos = files["proto/biomatch/v1/common.proto"] + files["proto/biomatch/v1/case_service.proto"]
    return {name: int(number) for name, number in re.findall(rf"^  {prefix}_(\w+) = (\d+);", protos, re.M)}


def full_name(files: Files, prefix: str, name: str) -> str:
    if name not in values(files, prefix):
        raise SourceError(f"{SOURCE}: the protos have no {prefix}_{name}")
    return f"{prefix}_{name}"


def check_rows(rows: Row, keys: str, needed: set[str]) -> None:
    check(SOURCE, rows, keys, "")
    if missing := needed - set(rows):
        raise SourceError(f"{SOURCE}: no row is about {', '.join(sorted(missing))}")
    for name, row in rows.items():
        if not isinstance(row["text"], list) or len(row["text"]) != LANGUAGES or not all(row["text"]):
            raise SourceError(f"{SOURCE}: {name} needs its text in English and in both Chinese scripts")


def c_lookup(what: str, enum: str, prefix: str, rows: dict[str, str], otherwise: str) -> list[str]:
    """A switch, so that the compiler misses a value that the protos have gained."""
    lines = ["", f"struct case_{what} case_{what}_row(Biomatch__V1__{enum} value)", "{", "\tswitch (value) {"]
    for name, row in rows.items():
        lines += [f"\tcase BIOMATCH__V1__{prefix}__{prefix}_{name}:", f"\t\treturn (struct case_{what}){{{row}}};"]
    return lines + [f"\tcase _BIOMATCH__V1__{prefix}_IS_INT_SIZE:", "\t\tbreak;", "\t}", f"\treturn (struct case_{what}){{{otherwise}}};", "}"]


def c_file(reasons: Row, questions: Row) -> list[str]:
    asked = {name: f"{c_text(row['text'][0])}, {{{', '.join(f'FINDING({one})' for one in row['findings'])}}}" for name, row in questions.items()}
    why = {name: f"QUESTION({row['question']}), CASE_{row['gravity'].upper()}" for name, row in reasons.items()}
    return [f"/* {notice(SOURCE)} */", "/* clang-format off */", '#include "reasons.h"', "", '#pragma GCC diagnostic error "-Wswitch"',
            "/* NOLINTBEGIN(bugprone-branch-clone): rows may be equal. */",
            *c_lookup("reason", "Reason", "REASON", why, why["UNCERTAIN"]),
            *c_lookup("question", "CaseQuestion", "CASE_QUESTION", {"UNSPECIFIED": "0", **asked}, "0"),
            "/* NOLINTEND(bugprone-branch-clone) */"]


def retakes_file(reasons: Row) -> list[str]:
    return [f"/* {notice(SOURCE)} */", "/* clang-format off */", '#include "step.h"', "",
            "bool step_may_retake(Biomatch__V1__Reason reason)", "{", "\tswitch (reason) {",
            *(f"\tcase BIOMATCH__V1__REASON__REASON_{name}:" for name, row in reasons.items() if row["retake"] == "true"),
            "\t\treturn true;", "\tdefault:", "\t\treturn false;", "\t}", "}"]


def js_file(files: Files, reasons: Row, questions: Row) -> list[str]:
    def table(name: str, prefix: str, rows: Row) -> list[str]:
        lines = (f"  {full_name(files, prefix, key)}: {json.dumps(row, ensure_ascii=False)}," for key, row in rows.items())
        return ["", f"const {name} = {{", *lines, "};"]

    asked = {name: {"text": row["text"], "pictures": [full_name(files, "CASE_PICTURE", one) for one in row["pictures"]],
                    "findings": [{"finding": full_name(files, "CASE_FINDING", one), **rest} for one, rest in row["findings"].items()]}
             for name, row in questions.items()}
    return [f"// {notice(SOURCE)}", "/* oxlint-disable no-unused-vars -- the page's other scripts use these names */", "'use strict';",
            *table("REASONS", "REASON", {name: {"text": row["text"]} for name, row in reasons.items()}),
            *table("QUESTIONS", "CASE_QUESTION", asked)]


def generate(files: Files) -> None:
    source = load(SOURCE)
    reasons, questions = source["reasons"], source["questions"]
    check_rows(reasons, "text question gravity retake", set(values(files, "REASON")))
    check_rows(questions, "text pictures findings", set(values(files, "CASE_QUESTION")) - {"UNSPECIFIED"})
    for row in questions.values():
        check_rows(row["findings"], "key text", {"UNDECIDED"})
    files["src/service/cases/reasons.gen.c"] = "\n".join([*c_file(reasons, questions), ""])
    files["src/policy/step/retakes.gen.c"] = "\n".join([*retakes_file(reasons), ""])
    files["src/daemon/officers/reasons.gen.js"] = "\n".join([*js_file(files, reasons, questions), ""])
