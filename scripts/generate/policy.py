"""Operations, and the options of a purpose and of a gallery: their tables, and their list in the shipped policy."""
import pathlib
import re
from collections.abc import Iterator

from text import Files, Row, SourceError, c_block, c_struct, c_text, c_texts, check, listed, load, seconds, series, wrap

OPERATIONS = "src/policy/operations.yaml"
PURPOSE = "src/policy/purpose.yaml"
GALLERY = "src/policy/gallery.yaml"
RULES = "src/cli/evaluate/rules.c"
KINDS_WITH_TIMES = ("time", "attempts", "searches", "cases", "reference_ages")
REPLAYS = ("nothing", "repeated", "protections", "case", "listed")
# Finds the operation of an entry that the daemon writes by itself.
OWN_ENTRY = re.compile(r'(?:entry\.operation = |_entry_leave\(|_leave_entry\()[^;"{]*"([a-z_]+)"')


def select(words: str | list[str], operations: Row) -> list[str]:
    """The operations with one of these names or traits."""
    meanings = {name: {"all", name, *operation.get("traits", ())} for name, operation in operations.items()}
    if unknown := set(listed(words)).difference(*meanings.values()):
        raise SourceError(f"{PURPOSE}: {OPERATIONS} has no operation or trait {', '.join(sorted(unknown))}")
    return [name for name in operations if meanings[name].intersection(listed(words))]


def mask(words: str | list[str], operations: Row) -> str:
    return "UINT64_MAX" if words == "all" else " | ".join(f"BIT({name.upper()})" for name in select(words, operations)) or "0"


def value(option: Row, text: str) -> str:
    """As C has it: a time in milliseconds."""
    return str(seconds(text) * 1000) if option["kind"] == "time" else text


def doubt_rule(part: str | None, rule: str) -> str:
    match rule.split():
        case ["above", rate]:
            test, limit = "RATE", rate
        case ["below", time]:
            test, limit = "TIME", str(seconds(time) * 1000)
        case ["months"]:
            test, limit = "TIME", "0"
        case ["replaced" | "gallery"]:
            test, limit = rule.upper(), "0"
        case _:
            raise SourceError(f"{rule} is no doubt; the head of {PURPOSE} lists them")
    return c_struct({"test": "POLICY_DOUBT_" + test, "part": c_text(part), "limit": limit})


def review_cells(key: str, option: Row) -> Row:
    """The cells of a row that only a review reads."""
    if key != "name" and "words" not in option:
        raise SourceError(f"the option {key} needs words, or an approver would not see that it changes")
    if option["kind"] in ("rate", "number", *KINDS_WITH_TIMES) and "doubt" not in option:
        raise SourceError(f"the option {key} needs doubt, because its unit can be mistaken; see the head of {PURPOSE}")
    row: Row = {}
    if (doubt := option.get("doubt", "never")) != "never":
        rules = [doubt_rule(None, doubt)] if isinstance(doubt, str) else [doubt_rule(part, rule) for part, rule in doubt.items()]
        row["doubts"] = "{" + ", ".join(rules) + "}"
    if row or option.get("grave"):
        row["is_grave"] = "true"
    if option["kind"] in KINDS_WITH_TIMES:
        row["has_times"] = "true"
    return row


def table_row(key: str, option: Row, operations: Row) -> str:
    field, kind = option.get("field", key), option["kind"]
    row: Row = {"key": c_text(key), "words": c_text(option.get("words")), "kind": "&policy_kind_" + kind, "at": f"AT({field})",
                "size": f"SIZE({field})", "unset": c_text(option.get("unset", "none")),
                "used_by": mask(option.get("for", "all"), operations), "required_by": mask(option.get("required", []), operations)}
    if kind in ("names", "types", "languages"):
        row["count_at"] = f"AT(n_{field})"
    if option.get("quiet"):
        row["is_quiet"] = "true"
    if kind == "operations":
        row["allowed"] = c_text(series(operations, "and"))
    if "choices" in option:
        row |= {"choices": c_texts([*option["choices"], None]), "allowed": c_text(series(option["choices"], "or"))}
    if "range" in option:
        row["least"], row["most"] = (value(option, bound) for bound in option["range"])
        row["allowed"] = c_text(" to ".join(option["range"]))
    if "share_of" in option:
        row["share_of"] = c_text(option["share_of"])
    return c_struct(row | review_cells(key, option))


def table(options: Row, operations: Row) -> Iterator[str]:
    yield from ('#include "option.h"', "", "#define AT(field) offsetof(struct policy_purpose, field)",
                "#define SIZE(field) sizeof(policy_purpose_default.field)")
    yield from c_block("const struct policy_purpose policy_purpose_default =",
                       (f".{option.get('field', key)} = {value(option, option['default'])}" for key, option in options.items() if "default" in option))
    yield from c_block("const struct policy_option policy_options[] =",
                       [*(table_row(key, option, operations) for key, option in options.items()), "{0}"])


def gallery_options() -> Row:
    """The rows of gallery.yaml, completed by those of purpose.yaml."""
    options, of_purposes = load(GALLERY), load(PURPOSE)
    for key, option in options.items():
        if option.pop("of_purpose", False):
            shared = {column: cell for column, cell in of_purposes[key].items() if column not in ("for", "required", "quiet", "implied", "evaluate")}
            options[key] = shared | option | {"field": "rules." + shared.get("field", key)}
    check(GALLERY, options, "words kind text", "field range choices unset share_of doubt grave")
    return options


def gallery_table(options: Row, operations: Row) -> Iterator[str]:
    yield from ('#include "option.h"', "", "#define AT(field) offsetof(struct gallery_rules, field)",
                "#define SIZE(field) sizeof(((struct gallery_rules *)0)->field)", "",
                f"const char policy_gallery_keys[] = {c_text(series(options, 'and'))};")
    yield from c_block("const struct policy_option policy_gallery_options[] =",
                       [*(table_row(key, option, operations) for key, option in options.items()), "{0}"])


def facts(option: Row, operations: Row) -> Iterator[str]:
    """What the table knows of an option, as sentences."""
    required = option.get("required")
    if "range" in option:
        yield f"From {' to '.join(option['range'])}."
    if "choices" in option:
        yield f"One of {', '.join(option['choices'])}."
    if not required:
        unset = "false" if option["kind"] in ("flag", "keep") else option.get("unset", "none")
        yield f"Default: {option.get('implied') or option.get('default', option.get('choices', [unset])[0])}."
    if option.get("for", required) != required:
        yield f"For {series(select(option['for'], operations), 'and')}."
    if required:
        yield "Required." if required == "all" else f"Required by {series(select(required, operations), 'and')}."


def comments(options: Row, operations: Row) -> Iterator[str]:
    indent = "#" + " " * 20
    yield "#"
    for key, option in options.items():
        yield from wrap(" ".join([option["text"], *facts(option, operations)]), f"#   {key:15}  ", indent)
        for name in operations if key == "operations" else ():
            yield from wrap(operations[name]["text"], f"{indent}{name:15}  ", indent + " " * 17)
    yield "#"


def audited() -> dict[str, str]:
    """The operations of audit entries that the protos and the sources show, by their short names."""
    found = {name: name for path in pathlib.Path("src").rglob("*.c") for name in OWN_ENTRY.findall(path.read_text(encoding="utf-8"))}
    for path in pathlib.Path("proto/biomatch").rglob("*.proto"):
        for service, body in re.findall(r"^service (\w+) \{(.*?)^\}", path.read_text(encoding="utf-8"), re.M | re.S):
            found |= {name: f"{'.'.join(path.parts[1:-1])}.{service}/{name}" for name in re.findall(r"^ +rpc (\w+)", body, re.M)}
    return found


def replay_cells(operations: Row) -> Iterator[tuple[str, Row]]:
    for key, operation in operations.items():
        if not isinstance(operation["replay"], dict) or set(operation["replay"]) - set(REPLAYS):
            raise SourceError(f"{OPERATIONS}: replay of {key} must name its RPCs under {series(REPLAYS, 'or')}")
        for how, cell in operation["replay"].items():
            if isinstance(cell, dict) != (how == "listed"):
                raise SourceError(f"{OPERATIONS}: in replay of {key}, what is listed needs advice, and nothing else has any")
            for names, advice in (cell if how == "listed" else dict.fromkeys(listed(cell))).items():
                for name in names.split():
                    yield name, {"how": "POLICY_REPLAY_" + how.upper(), "under": "POLICY_" + key.upper(), "advice": c_text(advice)}


def replay_rows(operations: Row) -> list[str]:
    """Sorted for a binary search."""
    known = audited()
    rows: Row = {}
    for name, row in replay_cells(operations):
        if known.get(name, name) in rows or (name[0].isupper() and name not in known):
            raise SourceError(f"{OPERATIONS}: replay names {name} twice, or no proto has that RPC")
        rows[known.get(name, name)] = row
    if missing := sorted(name for name in known if known[name] not in rows):
        raise SourceError(f"{OPERATIONS}: no operation says under replay what becomes of a lost {series(missing, 'or')}")
    return [c_struct({"operation": c_text(name), **rows[name]}) for name in sorted(rows)]


def evaluated(options: Row, rules: str) -> Iterator[str]:
    """The options that an evaluation copies. What rules.c writes by itself is compared with its strings."""
    strings = " ".join(re.findall(r'"(?:\\.|[^"\\\n])*"', rules)).replace("\\n", " ")
    for key, option in options.items():
        if option["evaluate"] not in ("copied", "written", "left_out"):
            raise SourceError(f"{PURPOSE}: evaluate of {key} must be copied, written or left_out")
        is_named = bool(re.search(f'"{key}"|[ "]{key}: ', strings))
        if option["evaluate"] != "copied" and is_named != (option["evaluate"] == "written"):
            raise SourceError(f"{PURPOSE}: {key} has evaluate: {option['evaluate']}, but {RULES} {'writes' if is_named else 'does not write'} it")
    yield from c_block("static const char *const rules_copied[] =", (c_text(key) for key, option in options.items() if option["evaluate"] == "copied"))


def generate(files: Files) -> None:
    operations, options = load(OPERATIONS), load(PURPOSE)
    check(OPERATIONS, operations, "text replay", "traits one_node")
    check(PURPOSE, options, "kind text evaluate", "words quiet field range choices default implied unset constants for required share_of doubt grave")
    files.put_c("src/policy/operations.gen.h", OPERATIONS,
                c_block("enum policy_operation", ("POLICY_" + name.upper() for name in [*operations, "operations"])))
    files.put_c("src/policy/operations.gen.c", OPERATIONS,
                ['#include "loaded.h"', "", '_Static_assert(POLICY_OPERATIONS <= 64, "a set of operations is a uint64_t");',
                 *c_block("const char *const policy_operation_names[POLICY_OPERATIONS] =", map(c_text, operations))])
    files.put_c("src/policy/replay.gen.c", OPERATIONS,
                ['#include "replay.h"', *c_block("const struct policy_replay policy_replays[] =", replay_rows(operations)),
                 "const size_t policy_n_replays = sizeof(policy_replays) / sizeof(*policy_replays);"])
    files.put_c("src/policy/purpose.gen.h", PURPOSE,
                ["", *(f"#define {name} {option['range'][1] if which == 'most' else option[which]}"
                       for option in options.values() for which, name in option.get("constants", {}).items())])
    files.put_c("src/policy/purpose.gen.c", PURPOSE, table(options, operations))
    files.put_c("src/cli/evaluate/rules.gen.h", PURPOSE, evaluated(options, files[RULES]))
    files.put_between("config/policy.yaml", "# The options of a purpose:", "# The options of a gallery:", comments(options, operations))
    of_galleries = gallery_options()
    files.put_c("src/policy/gallery.gen.c", GALLERY, gallery_table(of_galleries, operations))
    files.put_between("config/policy.yaml", "# The options of a gallery:", "# An estate ", comments(of_galleries, operations))
