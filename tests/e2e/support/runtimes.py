#!build/venv/bin/python3 -B
"""tests/e2e/support/runtimes.py BUILD [WORD...]: installs and runs each client as its users do.

The client is installed by the commands of its page. The page's program then gets an answer from the service
by its name, its IPv4 address and its IPv6 address, and the client passes the conformance suite.

Python, Node, Java and Go are those in PATH. The C client is built with the oldest gcc that clients/README.md promises, and
with the newest; micromamba fetches them from conda-forge. A runtime that is too old, or cannot be installed, is a failure.

A WORD chooses the runs that have it in their names, as `node` or `c-newest`. This needs `make all`, `scripts/setup tests` and
a network."""
import contextlib
import json
import os
import re
import shlex
import shutil
import socket
import subprocess
import sys
import textwrap
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from conforming import run_suite
from harness import BUILD, PACK, ROOT, WAIT, run
from shipped import Shipped, pages

README = pages.read("clients/README.md")
CONDA = ("--override-channels", "--channel", "conda-forge")
FETCHING = threading.Lock()  # micromamba has one cache


class Failure(Exception):
    pass


class Service(Shipped):
    """It listens at 127.0.0.1. Connections to `ipv6_port` at ::1 are passed on to it."""

    names = ("127.0.0.1", "::1")

    def addresses(self):
        return f"localhost:{self.port}", f"127.0.0.1:{self.port}", f"[::1]:{self.ipv6_port}"

    def listen_at_ipv6(self):
        listener = socket.create_server(("::1", 0), family=socket.AF_INET6)
        self.ipv6_port = listener.getsockname()[1]

        def copy(source, sink):
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 16):
                    sink.sendall(data)
                sink.shutdown(socket.SHUT_WR)

        def accept():
            while True:
                ends = listener.accept()[0], socket.create_connection(("127.0.0.1", self.port))
                for pair in ends, ends[::-1]:
                    threading.Thread(target=copy, args=pair, daemon=True).start()

        threading.Thread(target=accept, daemon=True).start()


def promised(name):
    """The version in the README's "gcc N and later"."""
    return re.search(rf"\b{name} ([\d.]+) and later", README)[1]


def micromamba(*words):
    with FETCHING:
        done = run("micromamba", *words, *CONDA, timeout=10 * WAIT)
    if done.returncode:
        raise Failure(f"micromamba {' '.join(words)} has failed:\n{done.stdout[-2000:]}{done.stderr}")
    return done.stdout


def releases(package, series=""):
    """What conda-forge has of a package, or of one of its series; the oldest first."""
    listed = {found["version"] for found in json.loads(micromamba("search", "--json", package))["result"]["pkgs"]}
    versions = [version for version in listed if re.fullmatch(r"[\d.]+", version) and (not series or f"{version}.".startswith(series + "."))]
    if not versions:
        raise Failure(f"conda-forge has no {package} {series}")
    return sorted(versions, key=lambda version: [int(number) for number in version.split(".")])


def patient(name, text):
    """Lets a program of a page wait longer, since other runs work beside it."""
    java = f"java.time.Duration.ofSeconds({WAIT})"
    before, after = {".py": ('.key")', f'.key", one_try={WAIT}, all_tries={WAIT})'),
                     ".js": (".key' }", f".key', oneTry: {WAIT}e3, allTries: {WAIT}e3 }}"),
                     ".java": (".build()", f".oneTry({java}).allTries({java}).build()"),
                     ".go": ("Keys: keys", f"Keys: keys, OneTry: {WAIT}e9, AllTries: {WAIT}e9")}.get(Path(name).suffix, ("", ""))
    return text.replace(before, after)


def blocks(page):
    return [block[1] for block in pages.blocks(pages.read(page))]


def ways_without(other):
    """The README's ways to install, without the lines for the other of the two clients."""
    return [re.sub(rf"(?m)^{other} install .*\n", "", block) for block in blocks("clients/README.md#install")]


class Run:
    """One client on one runtime, in a directory that has a clone, the certificates and the photographs."""

    def __init__(self, service, name):
        self.service, self.is_oldest, self.versions = service, name.endswith("oldest"), []
        self.home = Path(service.path(name), "gate")
        self.prefix = self.home.with_name("runtime")
        shutil.copytree(service.home, self.home, ignore=shutil.ignore_patterns("biomatchd"))
        (self.home.parent / "bin").mkdir()
        path = f"{self.home.parent}/bin:{self.prefix}/bin:{os.environ['PATH']}"
        kept = {name: value for name, value in os.environ.items() if name not in ("MAKEFLAGS", "GOROOT", "NODE_PATH", "PYTHONPATH")}
        self.environment = {**kept, "PATH": path}

    def shell(self, commands):
        """Returns what the commands print. It fails if one of them fails."""
        commands = commands.replace("https://git.example.org/biomatchd.git", f"file://{self.service.home}/biomatchd")
        try:
            return pages.run([commands], str(self.home.parent), str(self.home), self.environment, 10 * WAIT)[0]
        except RuntimeError as error:
            raise Failure(error) from None

    def clone(self):
        """The clone itself is outside the project, where npm treats a folder differently."""
        self.shell("git clone -q https://git.example.org/biomatchd.git ../biomatchd && ln -s ../biomatchd .")

    def use(self, toolchain, command):
        """Checks a toolchain of this machine, and notes the version that the command prints."""
        self.shell(f"{ROOT}/scripts/toolchains {toolchain}")
        self.versions.append(toolchain + " " + re.search(r"\d+(\.\d+)+", self.shell(command))[0])

    def fetch(self, name, package, command):
        """Installs a compiler. The command has to print its version, so that no run uses this machine's own by mistake."""
        version = releases(package, promised(name))[0] if self.is_oldest else releases(package)[-1]
        self.versions.append(f"{name} {version}")
        micromamba("create", "--yes", "--prefix", str(self.prefix), f"{package}=={version}")
        self.require(command, version)

    def require(self, commands, text):
        printed = self.shell(commands)
        if text not in printed:
            raise Failure(f"{commands}\nshould print {text}, and has printed:\n{printed}")

    def first_answers(self, page, commands, answer):
        """Saves the page's programs for each address of the service, and runs them."""
        for address in self.service.addresses():
            for name, text in pages.files(pages.read(page)).items():
                (self.home / name).parent.mkdir(parents=True, exist_ok=True)
                (self.home / name).write_text(patient(name, text).replace("localhost:8443", address))
            self.require(f"# at {address}\n" + commands.replace("localhost:8443", shlex.quote(address)), answer + "\n")

    def conforms(self, program, *words):
        program = shutil.which(program, path=self.environment["PATH"]) or str(self.home / program)
        done = run_suite("--build", BUILD, "--pack", PACK, "--", program, *words)
        if done.returncode:
            failed = [line for line in done.stdout.splitlines() if not line.startswith(("ok ", "n/a "))]
            said = [line for line in done.stderr.splitlines() if "ssl_transport_security" not in line]  # of the suite's own proxy
            raise Failure("\n".join(["the conformance suite says:", *failed[-10:], *said[-12:]]))

    def python(self):
        self.use("python", "python3 --version")
        self.clone()
        self.shell("python3 -m venv venv")
        for way in ways_without("npm"):
            self.shell("venv/bin/pip uninstall -q -y biomatch\n" + way)
            self.first_answers("clients/README.md", "venv/bin/python compare.py", "DECISION_MATCH")
        self.versions += self.shell("venv/bin/pip freeze 2>/dev/null | sed -nE 's/^(grpcio|protobuf)==/\\1 /p'").splitlines()
        for driver in "python_driver.py", "asyncio_driver.py":
            self.conforms("venv/bin/python", "-B", f"{self.home}/biomatchd/clients/conformance/drivers/{driver}")

    def node(self):
        self.use("node", "node --version")
        self.clone()
        self.shell("npm install --prefix ../npm npm@latest && ln -s ../npm/node_modules/.bin/npm ../bin/")
        self.versions.append("npm " + self.shell("npm --version 2>/dev/null").strip())
        # No way may profit from what an earlier one has left.
        remove = "rm -rf node_modules biomatchd/clients/node/node_modules"
        settings, = re.findall(r"(?s)```ini\n(.*?)```", README)
        for way in ways_without("venv/bin/pip"):
            self.shell(f"{remove} package.json package-lock.json .npmrc\n{way}")
            self.first_answers("clients/README.md", "node compare.js", "DECISION_MATCH")
            (self.home / ".npmrc").write_text(settings)
            self.shell(f"{remove}\nnpm ci\nnode -e 'require(\"biomatch\")'")
        self.versions.append("grpc-js " + self.shell("node -p 'require(\"@grpc/grpc-js/package.json\").version'").strip())
        self.require(f"node biomatchd/tests/e2e/support/client_addresses.js {BUILD}/biomatch node_modules/biomatch", "IPv4 and IPv6")
        # The driver loads the client from ../../node, which is the installed package here.
        self.shell("install -D -t conformance/drivers biomatchd/clients/conformance/drivers/node_driver.js && ln -s node_modules/biomatch node")
        self.conforms("node", f"{self.home}/conformance/drivers/node_driver.js")

    def java(self):
        shutil.copytree(ROOT + "/build/maven", self.home.with_name(".m2") / "repository")
        self.environment["MAVEN_OPTS"] = f"-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Duser.home={self.home.parent}"
        self.use("java", "javac --version")
        self.use("maven", "mvn -B -q --version")
        install, sample = blocks("clients/java/README.md")[:2]
        self.shell(install)
        self.first_answers("clients/java/README.md", sample, "open")
        self.conforms("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp",
                      f"{self.home}/biomatchd/clients/java/target/test-classes:{self.home}/target/dependency/*", "Driver")

    def go(self):
        own = self.home.parent
        self.environment.update(GOPATH=f"{own}/go", GOMODCACHE=f"{own}/go/modules", GOCACHE=f"{own}/go/cache", GOTOOLCHAIN="local", GOGC="800",
                                GOFLAGS="-modcacherw -buildvcs=false -ldflags=-w", GIT_CONFIG_GLOBAL=f"{own}/gitconfig")
        self.use("go", "go version")
        self.clone()
        for way in blocks("clients/go/README.md#install"):
            self.shell(f"rm -f go.mod go.sum verify.go {own}/gitconfig\ngo mod init gate\n{way}")
            self.first_answers("clients/go/README.md#a-first-call", *blocks("clients/go/README.md#a-first-call"), "STEP_GO_ON")
        self.shell(f"cd biomatchd/clients/go && go build -o {self.home} ./internal/driver")
        self.conforms("./driver")

    def c(self):
        """The compiler builds the library and the programs, with this machine's libraries and linker."""
        system, tools = run("gcc", "-print-multiarch").stdout.strip(), self.home.with_name("bin")
        machine = os.uname().machine
        (tools / "ld").symlink_to(shutil.which("ld"))
        (tools / "cc").write_text(f'#!/bin/sh\nexec {self.prefix}/bin/{machine}-conda-linux-gnu-gcc --sysroot=/ -B{tools} '
                                  f'-isystem /usr/include/{system} -B/usr/lib/{system} "$@"\n')
        (tools / "cc").chmod(0o755)
        self.environment["CC"] = "cc"
        self.fetch("gcc", "gcc_impl_linux-" + machine.replace("x86_", ""), "cc --version")
        self.clone()
        install, build, gate = blocks("docs/examples/c/README.md")
        self.shell(install + build + "cc -std=gnu11 -O2 -Wall -Wextra -Werror biomatchd/tests/e2e/support/conformance_driver.c -o driver "
                   "$(pkg-config --cflags --libs biomatch)")
        self.first_answers("docs/examples/c/README.md", gate.splitlines()[1].replace(" C1 ", " K1234567 "), "go on")
        self.conforms("./driver")


def play(service, name):
    began, one, cause = time.monotonic(), Run(service, name), ""
    try:
        getattr(one, name.partition("-")[0])()
    except (Failure, subprocess.TimeoutExpired) as failure:
        cause = "\n" + textwrap.indent(f"FAIL: {failure}", "    ")
    shutil.rmtree(one.home.parent)
    print(f"{'FAILED' if cause else 'ok':8} {name:14} {time.monotonic() - began:4.0f} s  {', '.join(one.versions)}{cause}", flush=True)
    return not cause


def main():
    names = [name for name in ("java", "go", "python", "node", "c-oldest", "c-newest") if any(word in name for word in sys.argv[1:] or [""])]
    if not names or not os.path.exists(BUILD + "/biomatchd"):
        sys.exit(__doc__)
    if any(name.startswith("c-") for name in names) and not shutil.which("micromamba"):
        sys.exit("runtimes: micromamba is not installed, and is needed to fetch the compilers; install it, and run this again")
    with contextlib.ExitStack() as stack:
        service = Service(stack.callback)
        service.listen_at_ipv6()
        service.admit()
        service.enrol("K1234567")
        service.clone()
        # The conformance suite waits for most of its time.
        with ThreadPoolExecutor(int(os.environ.get("TEST_JOBS") or 2 * len(os.sched_getaffinity(0)))) as pool:
            passed = sum(pool.map(lambda name: play(service, name), names))
    print(f"{passed} passed, {len(names) - passed} failed")
    return passed != len(names)


if __name__ == "__main__":
    sys.exit(main())
