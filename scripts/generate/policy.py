"""Operations and the options of a purpose: their tables, and their list in the shipped policy."""
from collections.abc import Iterator

from text import Files, Row, SourceError, c_block, c_struct, c_text, c_texts, check, listed, load, seconds, series, wrap

OPERATIONS = "src/policy/operations.yaml"
PURPOSE = "src/policy/purpose.yaml"


def select(words: str | list[str], operations: Row) -> list[str]:
    """The operations with one of these names or traits."""
    meanings = {name: {"all", name, *operation.get("traits", ())} for name, operation in operations.items()}
    if unknown := set(listed(words)).difference(*meanings.values()):
        raise SourceError(f"{PURPOSE}: {OPERATIONS} has no operation or trait {', '.join(sorted(unknown))}")
    return [name for name in operations if meanings[name].intersection(listed(words))]


def mask(words: str | list[str], operations: Row) -> str:
    return "~0u" if words == "all" else " | ".join(f"BIT({name.upper()})" for name in select(words, operations)) or "0"


def value(option: Row, text: str) -> str:
    """As C has it: a time in milliseconds."""
    return str(seconds(text) * 1000) if option["kind"] == "time" else text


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
    return c_struct(row)


def table(options: Row, operations: Row) -> Iterator[str]:
    yield from ('#include "option.h"', "", "#define AT(field) offsetof(struct policy_purpose, field)",
                "#define SIZE(field) sizeof(policy_purpose_default.field)", "#define BIT(operation) (1u << POLICY_##operation)")
    yield from c_block("const struct policy_purpose policy_purpose_default =",
                       (f".{option.get('field', key)} = {value(option, option['default'])}" for key, option in options.items() if "default" in option))
    yield from c_block("const struct policy_option policy_options[] =",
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
        yield f"Default: {option.get('default', option.get('choices', [unset])[0])}."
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


def generate(files: Files) -> None:
    operations, options = load(OPERATIONS), load(PURPOSE)
    check(OPERATIONS, operations, "text", "traits")
    check(PURPOSE, options, "kind text", "words quiet field range choices default unset constants for required")
    for key, option in options.items():
        if key != "name" and "words" not in option:
            raise SourceError(f"{PURPOSE}: {key} needs words, or an approver would not see that it changes")
    files.put_c("src/policy/operations.gen.h", OPERATIONS,
                c_block("enum policy_operation", ("POLICY_" + name.upper() for name in [*operations, "operations"])))
    files.put_c("src/policy/operations.gen.c", OPERATIONS,
                ['#include "loaded.h"', "", '_Static_assert(POLICY_OPERATIONS <= 32, "a set of operations is a uint32_t");',
                 *c_block("const char *const policy_operation_names[POLICY_OPERATIONS] =", map(c_text, operations))])
    files.put_c("src/policy/purpose.gen.h", PURPOSE,
                ["", *(f"#define {name} {option['range'][1] if which == 'most' else option[which]}"
                       for option in options.values() for which, name in option.get("constants", {}).items())])
    files.put_c("src/policy/purpose.gen.c", PURPOSE, table(options, operations))
    files.put_between("config/policy.yaml", "# The options of a purpose:", "# An estate ", comments(options, operations))
