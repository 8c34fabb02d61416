"""Machines as the packages leave them, each in a folder, with the shipped units and one clock that leaps."""
from __future__ import annotations

import ctypes
import json
import mmap
import os
import re
import shutil
import signal
import time
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import yaml

from harness import BUILD, PACK, ROOT, WAIT, Daemon, Folder, fetch, own_port, preloaded, run, wait_for, worker_for
from lmdb_file import LmdbFile

DAY = 86400
WITHOUT = os.environ.get("WITHOUT", "").split()
# These commands read /etc/biomatchd/biomatchd.yaml unless they get another file.
CONFIGURED = (r"\b(biomatchd(?= --)|biomatchd-copy(?= --fetch)|biomatchd-backup --chain.*"
              r"|biomatch (init|doctor|renew|policy close|(standby|node) prepare|cert (estate|officers|renew|fetch))\b)")


class Clock:
    """The clock of all programs that have its `variables`. This process keeps the real time."""

    def __init__(self, folder: Path) -> None:
        with open(folder / "leaps", "w+b") as file:
            file.truncate(8)
            self.seconds = ctypes.c_int64.from_buffer(mmap.mmap(file.fileno(), 8))
        library = shutil.copy(BUILD + "/tests/e2e/leaps.so", folder)
        for path in folder, file.name, library:
            os.chmod(path, 0o755)  # PostgreSQL has another user
        self.variables = {**preloaded(library), "LEAPS": file.name}

    def leap(self, seconds: int) -> None:
        self.seconds.value += seconds

    def now(self) -> float:
        return time.time() + self.seconds.value

    def day(self) -> int:
        return self.seconds.value // DAY


class Host:
    """The folder `root` stands for a machine's file system."""

    def __init__(self, root: Path) -> None:
        self.root, self.name = root, root.name
        self.variables = {"HOME": str(root), "PATH": "%s/usr/local/bin:%s/usr/local/sbin:%s:%s" % (root, root, BUILD, os.environ["PATH"]),
                          "BIOMATCH_PROFILES": self.here("/etc/biomatch/profiles.yaml")}
        self.install()

    def install(self) -> None:
        for folder, program in ("bin", BUILD + "/biomatch"), ("sbin", BUILD + "/biomatchd"), ("libexec", ROOT + "/systemd/biomatchd-backup"):
            os.makedirs(self.root / "usr/local" / folder)
            os.symlink(program, self.root / "usr/local" / folder / os.path.basename(program))
        os.symlink(ROOT + "/systemd/biomatchd-copy", self.root / "usr/local/sbin/biomatchd-copy")
        os.symlink("/bin/false", self.root / "usr/local/bin/systemctl")
        os.makedirs(self.root / "etc/biomatchd")
        (self.root / "etc/biomatchd/biomatchd.yaml").write_text("{}")  # on a gate, it only says where /etc is

    def here(self, text: str) -> str:
        return re.sub(r"(?<![\w.])(?=/(etc/biomatch|var/lib/biomatch|usr/local/))", str(self.root), text)

    def sh(self, script: str, statuses: tuple[int, ...] = (0,), **variables: str) -> str:
        """Runs commands with the manual's paths, and returns their output."""
        script = re.sub(CONFIGURED + "(?!.*--config)", r"\1 --config=/etc/biomatchd/biomatchd.yaml", script)
        done = run("sh", "-ec", self.here(script), cwd=self.root, env={**os.environ, **self.variables, **variables})
        assert done.returncode in statuses, "%s: %s\nstatus %d: %s%s" % (self.name, script, done.returncode, done.stdout, done.stderr)
        return str(done.stdout)

    def run_unit(self, name: str) -> None:
        """Runs a shipped service if its conditions are met, with its credentials and the services that it wants, but without its user and its sandbox."""
        template, _, instance = name.partition("@")
        unit = Path(ROOT, "systemd", template + "@" * bool(instance) + ".service").read_text(encoding="utf-8").replace("\\\n", "").replace("%i", instance)
        held = self.root / "run" / name

        def values(key: str) -> list[str]:
            return re.findall("(?m)^%s=(.*)" % key, unit.replace("%d", str(held)))
        held.mkdir(parents=True, exist_ok=True)
        met = {path: os.path.exists(self.here(path.lstrip("|"))) for path in values("ConditionPathExists")}
        if name in WITHOUT or (met and not (any if min(met).startswith("|") else all)(met.values())):
            return
        for folder in " ".join(values("StateDirectory")).split():
            os.makedirs(self.root / "var/lib" / folder, exist_ok=True)
        for credential, source in (line.split(":") for line in values("SetCredential") + values("LoadCredential")):
            if (held / credential).exists() and source != r"\n" and not os.path.exists(self.here(source)):
                continue
            (held / credential).write_bytes(b"\n" if source == r"\n" else Path(self.here(source)).read_bytes())
            (held / credential).chmod(0o600)
        wanted = [one.removesuffix(".service") for one in " ".join(values("Wants")).split() if one.endswith(".service")]
        later = [one for one in wanted if one + ".service" in " ".join(values("Before")).split()]
        beside = [one for one in wanted if one.endswith("@dump")]
        for one in wanted:
            if one not in later + beside:
                self.run_unit(one)
        with ThreadPoolExecutor() as pool:
            running = [pool.submit(self.run_unit, one) for one in beside]
            try:
                commands = values("ExecStart") + [line.lstrip("+") for line in values("ExecStartPost")]
                self.sh("\n".join(commands), (0, *map(int, values("SuccessExitStatus"))), CREDENTIALS_DIRECTORY=str(held))
            finally:
                for one in later:
                    self.run_unit(one)
                for step in running:
                    step.result()

    def sizes(self) -> Counter[str]:
        """Returns the rows of each table, and the files and bytes of each folder but the archive. The file `log` stands for the journal."""
        found: Counter[str] = Counter()
        for path in *self.root.glob("etc/**/*"), *self.root.glob("var/**/*"):
            folder = str(path.parent.relative_to(self.root.parent))
            if "biomatchd-archive" in folder or path.name == "log" or not path.is_file():
                continue
            found["files in " + folder] += 1
            found["bytes in " + folder] += path.stat().st_size
            if path.name == "data.mdb":
                for table, rows in LmdbFile(str(path)).rows().items():
                    found["rows of %s in %s" % (table.removeprefix("front_"), folder)] += rows
        return found


class Server(Host, Folder):
    """A machine with a daemon. Only its addresses, its number of workers and its patience differ from the defaults."""

    daemon: Any

    def __init__(self, case: unittest.TestCase, root: Path) -> None:
        self.dir, self.store, self.addCleanup = str(root / "etc/biomatchd"), root / "var/lib/biomatchd", case.addCleanup
        self.port, self.ops, self.officers = (own_port(case) for _ in range(3))
        self.target = "localhost:%d" % self.port
        super().__init__(root)
        self.variables.update(BIOMATCH_TARGET=self.target, BIOMATCH_PROFILES=self.path("profiles.yaml"))

    def install(self) -> None:
        super().install()
        os.makedirs(self.store, 0o700)
        os.symlink(PACK, self.root / "pack")  # init replaces only a pack that it knows by name
        self.configure()

    def configure(self, **more: dict[str, Any]) -> None:
        own = {"server": {"listen": "127.0.0.1:%d" % self.port, "wait": "1m"}, "ops": {"listen": "127.0.0.1:%d" % self.ops},
               "officers": {"listen": "127.0.0.1:%d" % self.officers}, "store": {"path": str(self.store)},
               "face": {"pack": str(self.root / "pack"), "program": worker_for(PACK), "workers": 1, "start": "5m", "run": "1m"}}
        config = yaml.safe_load(Path(self.path("biomatchd.yaml")).read_text(encoding="utf-8"))
        for section, options in (*own.items(), *more.items()):
            config.setdefault(section, {}).update(options)
        self.write("biomatchd.yaml", yaml.safe_dump(config))

    def start(self, is_ready: bool = True) -> None:
        self.daemon = Daemon(self)
        if is_ready:
            self.await_ready()

    def await_ready(self) -> None:
        wait_for(lambda: fetch("127.0.0.1", self.ops, "/readyz")[0] == 200, self.name + " to be ready")

    def restart(self) -> None:
        assert self.daemon.stop() == 0, self.daemon.log()
        self.start()

    def lose(self) -> None:
        """Leaves a new machine with the packages."""
        self.daemon.process.kill()
        self.daemon.process.wait(WAIT)
        shutil.rmtree(self.root)
        self.install()

    def sizes(self) -> Counter[str]:
        """The daemon stands still while its files are read."""
        self.daemon.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.daemon.process.pid, os.WSTOPPED)
        try:
            return super().sizes()
        finally:
            self.daemon.process.send_signal(signal.SIGCONT)

    def status(self) -> Any:
        return json.loads(fetch("127.0.0.1", self.ops, "/status")[1])

    def doctor(self) -> list[dict[str, str]]:
        """Returns the findings that are not good."""
        return [one for one in json.loads(self.sh("biomatch doctor --json", (0, 1))) if one["verdict"] != "good"]
