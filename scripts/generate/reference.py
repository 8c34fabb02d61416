"""The reference pages of the manual's site, in Markdown. They come from the same tables as the code and the man pages."""
import pathlib
import re
import subprocess
import textwrap
from collections.abc import Iterator

import alerts
import commands
import configuration
import metrics
import policy
from text import Files, Row, SourceError, listed, load

GATEWAYS = ("osia", "mosip")
# For the generated sections of the man pages: the page that has their table.
PAGE_OF_TABLE = {"commands.yaml": "commands", "options.yaml": "configuration", "metrics.yaml": "metrics", "scrape.yaml": "metrics"}


def prose(text: str) -> str:
    """Returns a table's text as Markdown, with links for the pages that it names. Only `code` is markup there."""
    parts = re.split(r"(`[^`]*`)", text)
    for at in range(0, len(parts), 2):
        part = re.sub(r"[\\*\[\]]|\b_", r"\\\g<0>", parts[at]).replace("<", "&lt;")
        part = re.sub(r"\bdocs/(\w+\.md(#[\w-]+)?)", r"[\1](../\1)", part)
        part = re.sub(r"\b(biomatch[\w.-]*)\((\d)\)", r"[\g<0>](../man/\1.\2)", part)
        parts[at] = part.replace("ee KEYS", "ee [KEYS](../man/biomatchd.yaml.5#keys)")
    return "".join(parts)


def code(text: str, language: str = "text") -> str:
    fence = "`" * max([3, *(len(run) + 1 for run in re.findall("`+", text))])
    return f"{fence}{language}\n{text.rstrip()}\n{fence}"


def command_options(options: Row) -> Iterator[str]:
    for name, option in options.items():
        value = ("[=%s]" if "bare" in option else "=%s") % option["value"] if option["value"] else ""
        yield f"`--{name}{value}`\n:   {prose(' '.join(commands.option_texts(option)))}"


def commands_page() -> Iterator[str]:
    source = commands.read()
    yield "# Commands"
    yield prose("For everybody who runs `biomatch`: each command, with its options and examples. A value in brackets after an "
                "option's text is its default. biomatch(1) explains profiles, the environment and the exit status.")
    for topic in source["topics"]:
        yield "## " + topic
        for name, command in source["commands"].items():
            if command["topic"] != topic:
                continue
            yield "### " + name
            for form, text in commands.descriptions(command).items():
                yield from (code(f"biomatch {name} {form}"), *map(prose, text.split("\n")))
            yield from command_options(commands.all_options(command, Files()))
            yield from ("For example:", code("\n".join("biomatch " + example for example in listed(command["examples"]))))
    yield "## Shared options"
    for name, uses in source["shared"].items():
        yield from (commands.SHARED[name], *command_options(commands.resolve(uses, source["options"])))


def configuration_sections(sections: Row, program: str = "") -> Iterator[str]:
    for name, section in sections.items():
        yield f"## {program}{name}: {section['title']}"
        for key, option in section["options"].items():
            tuning = " Few installations need to set this." if "tuning" in option else ""
            yield from (f"### {program}{name}.{key}", f"*{prose(configuration.facts(option))}*", prose(option["text"]) + tuning)


def configuration_page() -> Iterator[str]:
    yield "# Configuration"
    yield prose("For operators: every option of `biomatchd.yaml`, and then those of the gateways' `osia.yaml` and `mosip.yaml`. "
                "biomatchd.yaml(5) explains how to write sizes, times and keys, and which options need a restart.")
    yield from configuration_sections(load(configuration.DAEMON + "/options.yaml"))
    for name in GATEWAYS:
        yield from configuration_sections(configuration.of_gateway(name), name.upper() + " ")


def policy_outside_purposes() -> Iterator[str]:
    """The estate and the ranks have no table. A comment in the shipped policy describes them."""
    comment = re.search(r"^# An estate .*\n(#.*\n)*", Files()["config/policy.yaml"], re.M)
    if not comment:
        raise SourceError('config/policy.yaml needs a comment that begins with "An estate"')
    for block in re.sub(r"^# ?", "", comment[0], flags=re.M).split("\n\n"):
        if options := re.findall(r"^ {4}(\w+)  +(.*(?:\n {5}.*)*)", block, re.M):
            yield from (f"`{name}`\n:   {prose(' '.join(text.split()))}" for name, text in options)
        else:
            yield code(textwrap.dedent(block)) if block.startswith(" ") else prose(block)


def policy_page() -> Iterator[str]:
    operations = load(policy.OPERATIONS)
    yield from ("# Policy options", prose("For policy authors: all that a policy can say. To write your first one, see docs/policy.md."))
    yield "## Options of a purpose"
    for key, option in load(policy.PURPOSE).items():
        yield from ("### " + key, prose(option["text"]), prose(" ".join(policy.facts(option, operations))))
        if key == "operations":
            yield from (f"`{name}`\n:   {prose(operation['text'])}" for name, operation in operations.items())
    yield "## Options of a gallery"
    for key, option in policy.gallery_options().items():
        yield from (f"### {key} of a gallery", prose(option["text"]), prose(" ".join(policy.facts(option, operations))))
    yield from ("## Estate, galleries and ranks", *policy_outside_purposes())


def metrics_page() -> Iterator[str]:
    yield from ("# Metrics", "For operators: all that Prometheus can scrape. The [alerts](alerts.md) are computed from these metrics.")
    programs = {"biomatchd": metrics.of_daemon()} | {"biomatch-" + name: load(f"src/gateway/{name}/metrics.yaml") for name in GATEWAYS}
    for program, table in programs.items():
        yield "## " + program
        for name, metric in sorted(table.items()):
            yield from ("### " + name, f"*{metrics.facts(metric)}*", prose(" ".join(metrics.texts(name, metric))))


def alerts_page() -> Iterator[str]:
    known = metrics.with_suffixes(metrics.of_daemon())
    yield "# Alerts"
    yield ("For operators: the condition of each alert, as Prometheus evaluates it. A critical alert should page someone, and a "
           "warning can wait for the working day.")
    for name, rule in load(alerts.SOURCE).items():
        yield from ("## " + name, f"**{rule['severity']}.** {prose(rule['summary'])} The runbook says [what to do](../runbook.md#{name.lower()}).")
        yield code(textwrap.fill(rule.get("expr") or alerts.expression(rule, known), 100, break_long_words=False, break_on_hyphens=False))
        if "for" in rule:
            yield f"The condition must hold for {rule['for']}."
        if "expr" in rule:
            yield "Only Prometheus raises this alert; the daemon cannot."


def man_page(path: pathlib.Path) -> Iterator[str]:
    """Yields the sections of a man page. A link replaces each generated section, so that a search finds its entries once."""
    tables = dict(re.findall(r'^\.S[Hh] (.*)\n\.\\" Generated from \S*/(\S+)', path.read_text(encoding="utf-8"), re.M))
    html = subprocess.run(["mandoc", "-Thtml", "-Ofragment", path], stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout
    html = re.sub(r'<a class="permalink"[^>]*>(.*?)</a>', r"\1", html, flags=re.S)
    html = re.sub(r'href="(#[A-Z_]+)"', lambda link: link[0].lower().replace("_", "-"), re.sub(r' id="[^"]*"', "", html))
    yield f"# {path.stem}({path.suffix[1:]})"
    for heading, body in re.findall(r'<h\d class="Sh">(.*?)</h\d>(.*?)</section>\s*(?=<section class="Sh"|</div>|</main>)', html, re.S):
        page = PAGE_OF_TABLE[tables[heading]] if heading in tables else None
        yield "## " + " ".join(heading.split()).capitalize()
        yield f"See the reference of the [{page}](../reference/{page}.md)." if page else f"<div>{body}</div>"


def pages() -> dict[str, str]:
    """Returns the pages by the paths that they would have in the checkout."""
    blocks = {"commands": commands_page(), "configuration": configuration_page(), "policy": policy_page(), "metrics": metrics_page(),
              "alerts": alerts_page()}
    return {f"docs/reference/{name}.md": "\n\n".join(page) for name, page in blocks.items()}
