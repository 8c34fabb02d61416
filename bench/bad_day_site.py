"""The machines of bench/bad-day: three nodes or a pair under config/hongkong.yaml, and the Prometheus that watches them."""
import contextlib
import json
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

import machines
from harness import BUILD, ROOT, fetch, moved_clock, wait_for

OFFICE = "immigration-headquarters"
MAX_AGE = "1h"  # as the manual sets both up


class Site(machines.Cluster):
    def __init__(self, pack: Path) -> None:
        super().__init__(Path(ROOT, "config/hongkong.yaml").read_text("utf-8"))
        self.pack = pack

    @staticmethod
    def cert(kind: str, *words: str, made: str = "-400d", days: int = 2000) -> None:
        """Certificates are valid by the wrong clocks, too. Otherwise TLS alone would keep the clients from such a node."""
        lasts = ["--days=%d" % days] if kind in ("ca", "server", "endpoint") else []
        machines.do(BUILD + "/biomatch", "cert", kind, *words, *lasts, env=os.environ | moved_clock(made))

    def certify(self, site: str, kind: str, number: int = 1) -> tuple[str, str, str]:
        """Returns the CA, the certificate and the key of an endpoint."""
        name = self.path("pki/%s-%d" % (kind, number))
        person = ["--officer=" + kind, "--staff-id=%s@example.org" % kind, "--rank=3"] if kind in ("admin", "officer", "registrar") else []
        if not os.path.exists(name + ".pem"):
            self.cert("endpoint", self.path("pki/ca"), name, "biomatch://hongkong/%s/%s/%d" % (site, kind, number), *person)
        return self.path("pki/ca.pem"), name + ".pem", name + ".key"

    @staticmethod
    @contextlib.contextmanager
    def editing(machine: machines.Machine) -> Iterator[dict[str, Any]]:
        settings = yaml.safe_load(Path(machine.path("biomatchd.yaml")).read_text("utf-8"))
        yield settings
        machine.write("biomatchd.yaml", yaml.safe_dump(settings))

    @staticmethod
    def install_certificate(machine: machines.Machine, name: str) -> None:
        for ending in (".key", ".pem"):
            shutil.copy(name + ending, machine.path("server" + ending))

    def configure(self, machine: machines.Machine) -> None:
        """Each machine has its own pack and certificate, so that they can fail alone."""
        super().configure(machine)
        shutil.copytree(self.pack, machine.path("pack"))
        self.install_certificate(machine, self.path("pki/server"))
        with self.editing(machine) as settings:
            settings["face"]["pack"] = machine.path("pack")
            settings["server"].update(certificate="server.pem", private_key="server.key")
            self.connect(machine, settings)

    def repair(self) -> bool:
        """Starts what has ended. Returns whether every daemon serves again."""
        for machine in self.machines:
            machine.repair()
        return all(machine.ready() for machine in self.machines) and self.is_connected()

    def recover(self) -> None:
        wait_for(self.repair, "every daemon to serve again")
        self.catch_up()

    def catch_up(self) -> None:
        def positions() -> list[float]:
            return [wait_for(machine.metrics, "a daemon's metrics")["biomatch_changes_total"] for machine in self.machines]
        first = positions()
        wait_for(lambda: min(first) == max(first) or min(positions()) >= max(first), "every daemon to catch up")

    def keep_logs(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        for path in Path(self.dir).glob("*/*log"):
            shutil.copy(path, folder / (path.parent.name + "-" + path.name))


class Nodes(Site):
    ports = {"biomatchd": 8444, "patroni": 8008}

    def connect(self, machine: machines.Machine, settings: dict[str, Any]) -> None:
        settings["store"]["postgresql"]["max_age"] = MAX_AGE

    def bring_up(self) -> None:
        self.boot()
        self.start_database()
        self.start_daemons()

    def is_connected(self) -> bool:
        return all(machine.metrics().get("biomatch_log_age_seconds", 3) < 3 for machine in self.machines)

    def recover(self) -> None:
        super().recover()
        self.wait_for_standbys()

    def addresses(self, endpoint: int) -> list[str]:
        """Each node is the nearest for a third of the endpoints."""
        return [self.names[(endpoint + i) % 3] + ":8443" for i in range(3)]


class Pair(Site):
    names = machines.NAMES[:2]
    ports = {"biomatchd": 8444}

    def connect(self, machine: machines.Machine, settings: dict[str, Any]) -> None:
        del settings["store"]["log"], settings["store"]["postgresql"]
        if machine is not self.primary():
            files = dict(zip(("ca", "certificate", "private_key"), self.certify(OFFICE, "standby")))
            settings["follow"] = {"leader": self.addresses(0)[0], "purpose": "standby", "max_age": MAX_AGE, **files}

    def bring_up(self) -> None:
        self.boot()
        leader, standby = self.machines
        leader.start_daemon()
        wait_for(leader.ready, "the leader")
        standby.key_pair("backup")
        leader.offline("--backup=" + standby.path("copy"), "--key=" + standby.path("backup.pub"))
        standby.offline("--restore=" + standby.path("copy"), "--key=" + standby.path("backup.key"))
        standby.start_daemon()

    def primary(self) -> machines.Machine:
        return self.machines[0]

    def is_connected(self) -> bool:
        return self.machines[1].metrics().get("biomatch_standby_lag_seconds", 3) < 3

    def addresses(self, _: int) -> list[str]:
        return [name + ":8443" for name in self.names]


SETUPS = {"cluster": Nodes, "pair": Pair}


class Prometheus:
    """Has the shipped rules, and begins without a history, so that no earlier fault raises an alert."""

    def __init__(self, site: Site) -> None:
        self.dir, self.targets = tempfile.mkdtemp(dir=site.dir), len(site.ports) * len(site.names)
        Path(self.dir, "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "5s", "evaluation_interval": "5s"}, "rule_files": [ROOT + "/config/prometheus/biomatchd.rules.yml"],
            "scrape_configs": [{"job_name": job, "static_configs": [{"targets": ["%s:%d" % (name, port) for name in site.names]}]}
                               for job, port in site.ports.items()]}), "utf-8")
        self.process = subprocess.Popen(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--log.level=error",
                                         "--web.listen-address=127.0.0.1:9090", "--scrape.discovery-reload-interval=100ms"], cwd=self.dir)

    @staticmethod
    def ask(what: str) -> Any:
        return json.loads(fetch("127.0.0.1", 9090, "/api/v1/" + what)[1])["data"]

    def sees_all(self) -> bool:
        with contextlib.suppress(OSError, ValueError):
            return sum(target["health"] == "up" for target in self.ask("targets")["activeTargets"]) == self.targets
        return False

    def fires(self, name: str, machine: machines.Machine) -> bool:
        return any(alert["state"] == "firing" and alert["labels"]["alertname"] == name and alert["labels"].get("instance", "").startswith(machine.name)
                   for alert in self.ask("alerts")["alerts"])

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.dir)
