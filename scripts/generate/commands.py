"""The commands of biomatch: their table and their manual."""
import re
from collections.abc import Iterator

from text import Files, Row, SourceError, c_block, c_text, check, listed, load, roff

SOURCE = "src/cli/commands.yaml"
NEEDS = {"purpose": "NEEDS_BOTH", "connection": "NEEDS_CONNECTION", "nothing": "0"}
SHARED = {"common": "Every command accepts:", "purpose": "Every command that calls the service, except `health`, accepts:",
          "connect": "Every command that calls the service accepts:"}


def resolve(uses: list[str | Row], options: Row) -> Row:
    """The options that a command names, with its own words for them."""
    found = {}
    for use in uses:
        (spelling, words), = use.items() if isinstance(use, dict) else [(use, "")]
        name, _, value = spelling.partition("=")
        if name not in options:
            raise SourceError(f"{SOURCE}: there is no option {name}")
        found[name] = options[name] | {"help": words or options[name]["help"], "value": value or options[name].get("value")}
    return found


def symbol(name: str) -> str:
    return re.sub(r"\W", "_", name)


def forms(command: Row) -> list[str]:
    return listed(command.get("usage", ""))


def field_row(name: str, option: Row) -> str:
    field = option.get("field", symbol(name))
    kind = "OPTION_KIND_" + option["kind"].upper() if "kind" in option else f"OPTION_KIND_OF({field})"
    return f"{{{c_text(name)}, {kind}, offsetof(struct options, {field}), {option.get('max', '~0u')}, {c_text(option.get('bare'))}}}"


def argp_rows(options: Row) -> list[str]:
    return [f"{{{c_text(name)}, KEY_{symbol(name).upper()}, {c_text(option['value'])}, {'OPTION_ARG_OPTIONAL' if 'bare' in option else 0}, "
            f"{c_text(option['help'])}, 0}}"
            for name, option in options.items()] + ["{0}"]


def command_row(name: str, command: Row) -> str:
    usage, examples = "\n".join(forms(command)), "\n".join(listed(command["examples"]))
    least = min(len(re.sub(r"\[.*?\]", "", form).split()) for form in forms(command))
    most = "SIZE_MAX" if "..." in usage else max(len(form.split()) for form in forms(command))
    counts = ", ".join(command.get("arguments", (str(least), str(most))))
    options = ",\n\t\t".join(argp_rows(command["options"]))
    run = f"run_call, &{command['call']}" if "call" in command else command["run"] + ", NULL"
    return (f"{{{c_text(name)}, {c_text(usage)}, {c_text(command['summary'])},\n"
            f"\t {counts}, {NEEDS[command.get('needs', 'purpose')]}, (const struct argp_option[]){{\n\t\t{options}}},\n"
            f"\t {run}, {c_text(examples)}, {c_text(command['purpose'])}, {c_text(command['topic'])}}}")


def fields(options: Row) -> Iterator[str]:
    yield '#include "command.h"'
    yield from c_block("const struct option_field option_fields[] =", map(field_row, options, options.values()))


def declarations(commands: Row) -> Iterator[str]:
    """Each definition is compiled with its declaration, and a function that no command names fails for the lack of one."""
    yield from ("", "struct call;", "struct cli;", "", "/* Each returns an exit code. */")
    yield from dict.fromkeys(f"int {command['run']}(struct cli *cli);" for command in commands.values() if "run" in command)
    yield ""
    yield from (f"extern const struct call {command['call']};" for command in commands.values() if "call" in command)


def tables(source: Row) -> Iterator[str]:
    options, commands = source["options"], source["commands"]
    yield '#include "command.h"'
    first, *further = ("KEY_" + symbol(name).upper() for name in options)
    yield from c_block("enum", [first + " = OPTION_FIRST_KEY", *further, "END_KEY"])
    yield "const int option_end_key = END_KEY;"
    for name, uses in source["shared"].items():
        heading = ['{NULL, 0, NULL, 0, "Connection (environment variable):", 0}'] if name == "connect" else []
        yield from c_block(f"const struct argp_option {name}_options[] =", heading + argp_rows(resolve(uses, options)))
    yield from c_block("const struct command commands[] =", [*map(command_row, commands, commands.values()), "{0}"])


def hints(source: Row, files: Files) -> Iterator[tuple[str, str, str]]:
    """Yields each word that may be tried as a command, with a command line and its summary."""
    known = {name: ("biomatch " + name, command["summary"]) for name, command in source["commands"].items()}
    known |= {"--" + name: ("biomatchd --" + name, option["help"]) for name, option in program_options(files["src/daemon/main.c"]).items()}
    for words, targets in source["hints"].items():
        for target in targets:
            if isinstance(target, str) and target not in known:
                raise SourceError(f"{SOURCE}: the hint {target} is neither a command nor an option of biomatchd")
            line, summary = known[target] if isinstance(target, str) else next(iter(target.items()))
            yield from ((word, line, summary) for word in words.split())
    yield from ((name.split()[-1].lstrip("-"), line, summary) for name, (line, summary) in known.items())


def known_words(source: Row, files: Files) -> Iterator[str]:
    rows = dict.fromkeys(hints(source, files))
    words = dict.fromkeys([name.split()[0] for name in source["commands"]] + [row[0] for row in rows])
    yield '#include "command.h"'
    yield from c_block("const struct command_group command_groups[] =",
                       [*(f"{{{c_text(name)}, {c_text(summary)}}}" for name, summary in source["groups"].items()), "{0}"])
    yield from c_block("const struct command_hint command_hints[] =", [*("{" + ", ".join(map(c_text, row)) + "}" for row in rows), "{0}"])
    yield from c_block("const char *const command_words[] =", map(c_text, [*words, None]))


def sentence(text: str) -> str:
    return text if text[-1] in ".?" else text + "."


def descriptions(command: Row) -> Row:
    """The manual's text for each form; where there is only one, it follows the last."""
    manual = command.get("manual", sentence(command["summary"]))
    return manual if isinstance(manual, dict) else dict.fromkeys(forms(command), "") | {forms(command)[-1]: manual}


def mdoc_form(name: str, form: str) -> str:
    words = form.replace("--", "Fl -").replace("=", " Ns = Ns ").replace("...", " ...").replace("[", "Oo ").replace("]", " Oc")
    words = re.sub(r"[A-Z][A-Z0-9_:]*(?![a-z])", r"Ar \g<0>", words)
    return f"Cm {name} {words}".rstrip()


def option_texts(option: Row) -> Iterator[str]:
    yield sentence(option["help"])
    if option.get("max", "") not in option["help"]:
        yield f"From 1 to {option['max']}."
    yield option.get("manual", "")


def mdoc_options(options: Row) -> Iterator[str]:
    yield ".Bl -tag -width Ds"
    for name, option in options.items():
        yield f".It Fl -{name}" + (f" Ns {'Op ' * ('bare' in option)}= Ns Ar {option['value']}" if option["value"] else "")
        yield from (line for text in option_texts(option) for line in roff(text))
    yield ".El"


def program_options(program: str) -> Row:
    """The rows of argp in the source of a program."""
    rows = re.findall(r'\{"([a-z0-9-]+)",\s+KEY_\w+,\s+(?:"([^"]+)"|NULL),\s+0,\s+"(.*)",', re.sub(r'"\s+"', "", program))
    return {name: {"value": value, "help": words} for name, value, words in rows}


def all_options(command: Row, files: Files) -> Row:
    return (program_options(files[command["program"]]) if "program" in command else {}) | command["options"]


def mdoc_commands(commands: Row, files: Files) -> Iterator[str]:
    yield ".Bl -tag -width Ds"
    for name, command in commands.items():
        for form, text in descriptions(command).items():
            yield ".It " + mdoc_form(name, form)
            yield from [line for paragraph in text.split("\n") for line in (".Pp", *roff(paragraph))][1:]
        if options := all_options(command, files):
            yield from mdoc_options(options)
    yield ".El"


def by_topic(source: Row) -> Row:
    """Returns the commands in the order of the help, each with its heading."""
    headings = {word: heading for heading, words in source["topics"].items() for word in words}
    for name, command in source["commands"].items():
        command["topic"] = headings.setdefault(name.split()[0], list(source["topics"])[-1])
    return dict(sorted(source["commands"].items(), key=lambda item: list(headings).index(item[0].split()[0])))


def mdoc_topics(source: Row, files: Files) -> Iterator[str]:
    for heading in source["topics"]:
        yield ".Ss " + heading
        yield from mdoc_commands({name: command for name, command in source["commands"].items() if command["topic"] == heading}, files)


def read() -> Row:
    """Returns the checked table, in which each command has its options and its topic."""
    source = load(SOURCE)
    options, commands = source["options"], source["commands"]
    check(SOURCE, options, "help", "value field max kind manual bare")
    check(SOURCE, commands, "summary examples", "usage arguments run call needs options manual program")
    for name, command in commands.items():
        if " " in name and name.split()[0] not in source["groups"]:
            raise SourceError(f"{SOURCE}: {name} needs its first word in groups")
        if ("run" in command) == ("call" in command):
            raise SourceError(f"{SOURCE}: {name} needs either run or call")
        command["options"] = resolve(command.get("options", []), options)
        command["purpose"] = "with:" + source["leading_operations"][name] if name in source["leading_operations"] else ""
    return source | {"commands": by_topic(source)}


def generate(files: Files) -> None:
    source = read()
    options, commands = source["options"], source["commands"]
    files.put_c("src/cli/commands.gen.h", SOURCE, declarations(commands))
    files.put_c("src/cli/commands.gen.c", SOURCE, tables(source))
    files.put_c("src/cli/command_groups.gen.c", SOURCE, known_words(source, files))
    files.put_c("src/cli/option_fields.gen.c", SOURCE, fields(options))
    files.put_section("biomatch.1", "SYNOPSIS", SOURCE,
                      (f".Nm\n.{mdoc_form(name, form)}" for name, command in commands.items() for form in descriptions(command)))
    files.put_section("biomatch.1", "COMMANDS", SOURCE, mdoc_topics(source, files))
    shared = [line for name, uses in source["shared"].items()
              for line in (".Pp", *roff(SHARED[name]), *mdoc_options(resolve(uses, options)))]
    files.put_section("biomatch.1", "OPTIONS", SOURCE, shared[1:])
