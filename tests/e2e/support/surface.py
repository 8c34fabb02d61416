"""Every name that users can build on, a line each: commands, options, metrics, functions, files.

    surface.py ROOT BUILD    prints those of a checkout and its build

Texts are read and programs asked for their help; no daemon is started.
"""
from __future__ import annotations

import ast
import copy
import glob
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))), "support"))
from previous import UNNAMED, Changelog  # noqa: E402

# Whom a missing name breaks.
USERS = {
    "command": "scripts that run it", "option": "scripts and units that pass it", "configuration": "configuration files that have it",
    "policy": "policies that have it", "operation": "policies that allow it", "reason": "endpoints that branch on it",
    "event": "searches and alerts in the log", "environment": "scripts that set it", "metric": "dashboards and alert rules",
    "unready": "monitoring that reads /readyz", "page": "monitoring and browsers", "alert": "on-call schedules and silences",
    "osia": "OSIA clients", "symbol": "programs that link the C library", "macro": "programs that include its headers",
    "member": "programs that include its headers", "code": "programs that include its headers",
    "python": "programs that use the Python package", "node": "programs that use the Node package",
    "package": "machines that have it installed", "credential": "units that pass it", "target": "people and CI jobs that build it",
    "variable": "playbooks that set it", "file": "what reads it on installed machines",
}
PROGRAMS = ("biomatchd", "biomatch-osia", "biomatch-mosip", "biomatch-calibrate")
# An option that a shipped file does not show is in the manual page.
CONFIGURATIONS = {"biomatchd.yaml": "biomatchd.yaml.5", "osia.yaml": "biomatch-osia.8", "mosip.yaml": "biomatch-mosip.8"}
HEADERS = ("client.h", "arena.h", "error.h")


class Surface:
    def __init__(self, root: str, build: str):
        self.root, self.build = os.path.abspath(root), os.path.abspath(build)
        self.names: set[str] = set()
        self.sources = "".join(self.text(path) for path in glob.glob(self.root + "/src/**/*.c*", recursive=True))
        self.errors = self.text("include/biomatch/error.h")
        for part in (self.programs, self.configurations, self.policy, self.service, self.c_library, self.packages, self.installed):
            part()

    def text(self, path: str) -> str:
        """A file's; "" in a checkout that has none."""
        try:
            with open(os.path.join(self.root, path), encoding="utf-8") as file:
                return file.read()
        except FileNotFoundError:
            return ""

    def add(self, kind: str, names: Iterable[str]) -> None:
        self.names.update("%s %s" % (kind, name) for name in names)

    @staticmethod
    def run(*command: str) -> str:
        return subprocess.run(command, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, text=True, check=True, timeout=600).stdout

    def help(self, *command: str) -> str:
        return self.run(os.path.join(self.build, command[0]), *command[1:], "--help")

    def add_options(self, *command: str) -> str:
        """Each with = where it takes a value, and its short form."""
        said = self.help(*command)
        self.add("option", ("%s %s%s%s" % (" ".join(command), name, value, " -" + short if short else "")
                            for short, name, value in re.findall(r"^ +(?:-(\w), +)?(--[a-z0-9-]+)(=?)", said, re.M)))
        return said

    def programs(self) -> None:
        for program in PROGRAMS:
            if os.path.exists(os.path.join(self.build, program)):
                self.add_options(program)
        for command in re.findall(r"^  ([a-z][a-z-]*(?: [a-z][a-z-]*)?)  ", self.help("biomatch"), re.M):
            usage = re.search(r"Usage: (.*)", self.add_options("biomatch", *command.split()))
            self.add("command", [usage.group(1) if usage else command])

    def configurations(self) -> None:
        for path in glob.glob(self.root + "/config/*.yaml"):
            name = os.path.basename(path)
            at: list[str] = []
            if name in ("policy.yaml", "hongkong.yaml", "doors.yaml", "cards.yaml"):
                continue
            for indent, key in re.findall(r"^( *)#?([a-z_0-9]+):", self.text(path), re.M):
                at = at[:len(indent) // 2] + [key]
                self.add("configuration", [name + " " + ".".join(at)])
        for name, page in CONFIGURATIONS.items():
            for option in re.findall(r"^\.B ([a-z_]+(?:\.[a-z_0-9]+)+)", self.text("docs/man/" + page), re.M):
                keys = option.split(".")
                self.add("configuration", (name + " " + ".".join(keys[:n + 1]) for n in range(len(keys))))

    def policy(self) -> None:
        """The shipped policy lists them all."""
        shipped = self.text("config/policy.yaml")
        self.add("policy", re.findall(r"^#   ([a-z_]+)  ", shipped, re.M))
        self.add("operation", re.findall(r"^#(?:   operations   | {18}) *([a-z_]+)  ", shipped, re.M))

    def service(self) -> None:
        self.add("reason", (" ".join(row) for row in re.findall(r'X\(\w+, *"(\w+)",\s*(\w+),', self.errors)))
        self.add("event", (event for call in re.findall(r"\blog_\w+\(([^;]*?)\);", self.sources, re.S)
                           for event in re.findall(r'"([a-z]+(?:_[a-z0-9]+)+)"', call)))
        self.add("environment", re.findall(r'getenv\("(\w+)"\)', self.sources))
        self.add("metric", re.findall(r'"(biomatch_[a-z_]+)[" {]', self.sources))
        self.add("unready", re.findall(r'"([A-Z]+(?:_[A-Z]+)*_(?:STALLED|WORKER|ONLY|DOWN|STALE))"', self.sources + self.errors))
        self.add("page", re.findall(r'"(/(?:metrics|healthz|readyz|status|runbook)?)"', self.sources))
        self.add("alert", re.findall(r"alert: (\w+)", self.text("config/prometheus/biomatchd.rules.yml")))
        self.add("osia", re.findall(r'\{"(\w+)", "\w+"', self.text("src/gateway/osia/operations.c")))

    def c_library(self) -> None:
        symbols = self.run("nm", "-g", "--defined-only", self.build + "/lib/libbiomatch.a")
        self.add("symbol", re.findall(r" T ((?!biomatch__|google_|grpc__)\w+)$", symbols, re.M))
        for name in HEADERS:
            header = self.text("include/biomatch/" + name)
            self.add("macro", re.findall(r"^#define (\w+)", header, re.M))
            for struct, body in re.findall(r"^struct (\w+) \{\n(.*?)^\}", header, re.M | re.S):
                body = re.sub(r"/\*.*?\*/", "", body, flags=re.S)
                self.add("member", ("%s.%s" % (struct, member) for member in re.findall(r"[ *](\w+)(?:\[\w*\])?[;,]", body)))
        self.add("code", ("BM_" + name for name in re.findall(r"^\tX\((\w+),", self.errors, re.M)))

    def packages(self) -> None:
        nodes = [(os.path.basename(path)[:-3], node) for path in glob.glob(self.root + "/clients/python/biomatch/[!_]*.py")
                 for node in ast.parse(self.text(path)).body]
        classes = {node.name: node for _, node in nodes if isinstance(node, ast.ClassDef)}
        for module, node in nodes:
            self.add("python", signatures(module, [node]))
            if isinstance(node, ast.ClassDef) and node.name[0] != "_":
                self.add("python", [f"{module}.{node.name}", *signatures(f"{module}.{node.name}", members(node, classes))])
        self.add("node", (line.strip() for line in self.text("clients/node/index.d.ts").splitlines() if re.match(r"export|  \w", line)))
        for path in glob.glob(self.root + "/clients/node/messages.d.ts"):  # the protos' own check covers the fields
            self.add("node", re.findall(r"^  (\w+\(.*)", self.text(path), re.M))
        self.add("package", re.findall(r"^Package: (\S+)", self.text("debian/control"), re.M))
        self.add("target", re.findall(r"^([a-z][a-z-]*):.*##", self.text("Makefile"), re.M))
        self.add("variable", re.findall(r"^(\w+):", self.text("config/ansible/roles/biomatchd/defaults/main.yml"), re.M))

    def installed(self) -> None:
        units = "".join(self.text(path) for path in glob.glob(self.root + "/systemd/*.service"))
        self.add("credential", re.findall(r"^LoadCredential\w*=(\S+)", units, re.M))
        with tempfile.TemporaryDirectory() as root:
            self.run("make", "-s", "-C", self.root, "B=" + self.build, "install", "DESTDIR=" + root, "PREFIX=/usr")
            for folder, _, files in os.walk(root):
                if not folder.endswith("/node/v1"):  # what only daemons speak
                    self.add("file", (os.path.join(folder, name)[len(root):] for name in files))


def members(node: ast.ClassDef, classes: dict[str, ast.ClassDef]) -> list[ast.stmt]:
    """Returns the statements of a class, and those of its bases in the package."""
    return node.body + [one for base in map(ast.unparse, node.bases) if base in classes for one in members(classes[base], classes)]


def signatures(prefix: str, nodes: list[ast.stmt]) -> Iterator[str]:
    """Yields each public function with its annotations and without, so that a change of a type is told from one of the arguments."""
    for node in nodes:
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)) and (node.name[0] != "_" or node.name == "__init__"):
            bare = copy.deepcopy(node.args)
            for part in ast.walk(bare):
                if isinstance(part, ast.arg):
                    part.annotation = None
            yield from (f"{prefix}.{node.name}({ast.unparse(arguments)})" for arguments in (node.args, bare))


def is_kept(line: str, names: set[str]) -> bool:
    """Whether a name is still there. An option may get a short form, a last argument become optional, and a command or function take more than before."""
    if line in names:
        return True
    kind = line.split(" ", 1)[0]
    if kind == "option":
        return any(now.startswith(line + " -") for now in names)
    if kind == "command":
        return re.sub(r"\w+$", r"[\g<0>]", line) in names or any(now.startswith(line.rstrip() + " [") for now in names)
    begin, _, end = line.rpartition(")")
    return kind in ("python", "node") and any(now.startswith(begin + ",") and now.endswith(end) for now in names)


def names_of(line: str, now: set[str]) -> list[str]:
    """Returns the names by which users know a line of the list."""
    kind, name = line.split(" ", 1)
    if kind in ("command", "option"):
        command = re.split(r" (?![a-z])", name.removeprefix("biomatch "))[0]
        if kind == "command" or name.startswith("biomatch ") and not any(one.startswith("command biomatch %s [" % command) for one in now):
            return [command]
        option = re.findall(r"--[a-z0-9-]+", name)[0]
        # An option that no command has any more is named once for all.
        return [option, command] if any(re.match(r"option .* %s(?![\w-])" % option, one) for one in now) else [option]
    if kind in ("python", "member"):
        return [name.partition("(")[0].removesuffix(".__init__").rpartition(".")[2]]
    if kind == "node":
        return re.findall(r"\b(?!(?:export|interface|class|function|type|readonly|get|set|from)\b)\w+", name)[:1]
    if kind == "configuration":
        return [name.split()[1]]
    return [os.path.basename(name) if kind == "file" else re.split("[ :]", name)[0]]


def unexplained(promised: Iterable[str], now: set[str], changelog: Changelog) -> list[str]:
    """Returns a complaint for each name that is gone or has changed, unless the changelog names it."""
    gone = {line: names_of(line, now) for line in promised if not is_kept(line, now)}
    return ["%s is gone, which breaks %s. %s%s" % (line, USERS[line.split()[0]], UNNAMED, ", ".join(names))
            for line, names in gone.items() if not changelog.has(*names)]


if __name__ == "__main__":
    print("\n".join(sorted(Surface(*sys.argv[1:3]).names)))
