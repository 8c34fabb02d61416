"""The options of the daemon and the gateways: fields, tables, manuals and shipped files."""
from collections.abc import Iterable, Iterator

from text import Files, Row, SourceError, c_block, c_text, c_texts, check, load, roff, series, wrap

DAEMON = "src/base/conf"
GATEWAYS = "src/gateway"
TYPES = {"count": "unsigned {};", "size": "uint64_t {}; /* bytes */", "duration": "uint32_t {}; /* ms */", "bool": "bool {};",
         "level": "enum log_level {};"}
INCLUDES = ("", "#include <stdbool.h>", "#include <stdint.h>", "", '#include "base/conf/table.h"', '#include "base/log.h"', "")


def is_optional(option: Row) -> bool:
    return option["kind"].endswith(("_maybe", "rules"))


def check_sections(source: str, sections: Row) -> None:
    check(source, sections, "title options", "")
    for section in sections.values():
        check(source, section["options"], "kind text", "default range choices tuning shipped example")
        for key, option in section["options"].items():
            if ("range" in option) != (option["kind"] in ("count", "size", "duration")):
                raise SourceError(f"{source}: {key}: counts, sizes and durations need a range, and only they")


def fields(sections: Row, outer: str = "") -> Iterator[str]:
    """Those of a section, and the sections inside it."""
    for key, option in sections[outer]["options"].items() if outer else ():
        yield TYPES.get(option["kind"], "char *{};").format(key) + (" /* NULL if not set */" if is_optional(option) else "")
    for name in sections:
        parent, _, own = name.rpartition(".")
        if parent == outer and name == "service":
            yield "struct endpoint_service service;"
        elif parent == outer:
            yield from ("struct {", *("\t" + line for line in fields(sections, name)), f"}} {own};")


def macro(struct: str, lines: Iterable[str]) -> str:
    """Its user writes the last semicolon."""
    return "".join(" \\\n\t".join([f"#define {struct.upper()}_FIELDS", *lines]).rsplit(";", 1))


def table_row(struct: str, section: str, key: str, option: Row) -> str:
    values = ", ".join(map(c_text, (option.get("default"), *option.get("range", (None, None)))))
    choices = "(const char *const[])" + c_texts([*option["choices"], None]) if "choices" in option else "NULL"
    return f'{{"{section}", "{key}", CONF_{option["kind"].upper()}, offsetof(struct {struct}, {section}.{key}), {values}, {choices}}}'


def put_code(files: Files, folder: str, struct: str, header: str, sections: Row) -> None:
    source, table = folder + "/options.yaml", f"const struct conf_option {struct}_rows[]"
    check_sections(source, sections)
    rows = [table_row(struct, name, key, option) for name, section in sections.items() for key, option in section["options"].items()]
    files.put_c(folder + "/options.gen.h", source, [*INCLUDES, macro(struct, fields(sections)), "", f"extern {table};"])
    files.put_c(folder + "/options.gen.c", source, [f'#include "{header}"', *c_block(table + " =", [*rows, "{0}"])])


def allowed(option: Row) -> list[str]:
    if "range" in option:
        return [" to ".join(option["range"])]
    choices = ("true", "false") if option["kind"] == "bool" else option.get("choices")
    return [series(choices, "or")] if choices else []


def facts(option: Row) -> str:
    default = "default " + option["default"] if "default" in option else "optional" if is_optional(option) else "required"
    return "; ".join([*allowed(option), default])


def manual(sections: Row, tuning: bool = False) -> Iterator[str]:
    for name, section in sections.items():
        options = {key: option for key, option in section["options"].items() if ("tuning" in option) == tuning}
        if options:
            yield f".SS {name}: {section['title']}"
        for key, option in options.items():
            brief = facts(option).replace("-", r"\-")
            yield from (".TP", rf".B {name}.{key} \fR({brief})", *roff(option["text"]))


def put_shipped(files: Files, path: str, sections: Row) -> None:
    """The comment at the top of the file stays."""
    lines = [files[path].partition("\n\n")[0]]
    for name, section in sections.items():
        options = {key: option for key, option in section["options"].items() if "shipped" in option}
        indent = "  " * name.count(".")
        if options:
            lines += ["", f"{indent}{name.rpartition('.')[2]}:"]
        for key, option in options.items():
            value = option.get("default", option.get("example"))
            if value is None:
                raise SourceError(f"{name}.{key} needs a default or an example for {path}")
            lines += wrap(option["shipped"], indent + "  # ") if option["shipped"] != "true" else []
            lines.append(f"{indent}  {'#' if is_optional(option) else ''}{key}: {value}")
    files.put(path, lines)


def of_gateway(name: str) -> Row:
    """Returns a gateway's sections, with the options that all gateways share."""
    sections, service = load(f"{GATEWAYS}/{name}/options.yaml"), load(GATEWAYS + "/options.yaml")["service"]
    own = sections["service"]["options"]
    sections["service"] = service | {"options": own | {key: option | own.pop(key, {}) for key, option in service["options"].items()}}
    return sections


def put_gateway(files: Files, name: str) -> None:
    folder, sections = f"{GATEWAYS}/{name}", of_gateway(name)
    put_code(files, folder, name + "_options", "options.h", sections)
    files.put_section(f"biomatch-{name}.8", "CONFIGURATION", folder + "/options.yaml", manual(sections))
    for section in sections.values():
        for option in section["options"].values():
            bounds = f" From {allowed(option)[0]}." if "range" in option else ""
            option["shipped"] = option["text"] + bounds + ("" if "default" in option else " No default.")
    put_shipped(files, f"config/{name}.yaml", sections)


def generate(files: Files) -> None:
    source = DAEMON + "/options.yaml"
    sections = load(source)
    put_code(files, DAEMON, "conf", "conf.h", sections)
    files.put_section("biomatchd.yaml.5", "OPTIONS", source, manual(sections))
    files.put_section("biomatchd.yaml.5", "TUNING", source, ["Few installations need to set these.", *manual(sections, tuning=True)])
    put_shipped(files, "config/biomatchd.yaml", sections)

    source = GATEWAYS + "/options.yaml"
    shared = load(source)
    files.put_c(GATEWAYS + "/options.gen.h", source, [*INCLUDES, macro("endpoint_service", fields(shared, "service"))])
    for name in ("osia", "mosip"):
        put_gateway(files, name)
