"""The deployment of bench/nation with its policy unchanged: portraits in the store, frames in the calls, and a standby."""
import collections
import contextlib
import http.client
import os
import shutil
import socket
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import nation_traffic
from crossing_frames import ROOT, find_travellers
from crossing_site import TIMEOUT, Endpoint, install_pack
from nation_site import CONFIGURATION, OFFICE, SMALLER, Site, output
from real_traffic import DAY_CALLS, RETURN, Crowd

DISK_BYTES = 100_000  # for each person of the register: two stores and a backup, with the smaller galleries
UNCALIBRATED = 4000  # people whom a pack's own calibration can search
FOLLOW = """audit: {key: standby-audit.key}
follow: {leader: "localhost:%d", certificate: pki/standby.pem, private_key: pki/standby.key, ca: pki/ca.pem, purpose: standby}
"""


def most_people() -> int:
    return min(shutil.disk_usage(tempfile.gettempdir()).free * 4 // 5 // DISK_BYTES, 8_000_000)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as free:
        return free.getsockname()[1]


def configure(ops_port: int) -> str:
    """Calls may wait long, so that a slow machine shows in their times, and the work is done all the same."""
    return CONFIGURATION.replace("127.0.0.1:0", "127.0.0.1:%d" % ops_port).replace("  workers: 1\n", "").replace("server:\n", "server:\n  wait: 1m\n")


def read_metric(port: int, name: str) -> float:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)) as connection:
        connection.request("GET", "/metrics")
        return next(float(line.split()[1]) for line in connection.getresponse().read().decode().splitlines() if line.startswith(name + " "))


class RealSite(Site):
    peak = DAY_CALLS / 86400
    stall_seconds = 1.0

    def __init__(self, stack: contextlib.ExitStack, build: str, pack: str, people: int, every: int) -> None:
        self.people, self.ops_port, self.standby_ops_port = people, free_port(), free_port()
        self.configuration = configure(self.ops_port)
        super().__init__(stack, build, str(install_pack(Path(build), Path(pack), Path.cwd())), people, every)

    def _policy(self) -> str:
        return (ROOT / "config/hongkong.yaml").read_text("utf-8")

    def _certify(self, kind: str, *options: str) -> None:
        output(self.build + "/biomatch", "cert", "endpoint", "pki/ca", "pki/" + kind, "biomatch://hongkong/%s/%s/1" % (OFFICE, kind), *options)

    def _open_player(self, people: int) -> None:
        self._certify("registrar", "--officer=Registrar", "--rank=3")
        endpoints = collections.defaultdict[str, list[Endpoint]](list)
        for name, kind in map(str.split, ["registrar registrar", *Path("endpoints").read_text("ascii").splitlines()]):
            endpoints[kind].append(Endpoint(self.port, name))
        self.all = [endpoint for some in endpoints.values() for endpoint in some]
        self.crowd = Crowd(endpoints, find_travellers(min(people // 1000, 30)))
        self.stack.callback(self.crowd.set_rate, 0)

    def enrol(self, gallery: str, people: int, expires_ms: int = 0, program: str = "nation_fill") -> None:
        output(self.build + "/bench/" + program, gallery, str(people), str(expires_ms), "portraits")

    def start_standby(self) -> None:
        """Sets it up as docs/machines.md says."""
        self._certify("standby")
        output(self.build + "/biomatch", "cert", "audit", "standby-audit")
        os.mkdir("standby", 0o700)
        Path("standby.yaml").write_text(configure(self.standby_ops_port) % (0, "standby", self.build) + FOLLOW % self.port, "utf-8")
        output(*self.offline("--backup=standby.backup", "--key=backup.pub"))
        output(*self.offline("--restore=standby.backup", "--key=backup.key", config="standby.yaml"))
        os.unlink("standby.backup")
        self.standby = self.spawn(self.offline("--port-file=standby.port", config="standby.yaml"))

    def await_standby(self) -> float:
        """Returns the seconds until the standby has all changes that the leader has now."""
        began, changes = time.monotonic(), read_metric(self.ops_port, "biomatch_changes_total")
        while not os.path.exists("standby.port") or read_metric(self.standby_ops_port, "biomatch_changes_total") < changes:
            if self.standby.poll() is not None or time.monotonic() - began > 10 * TIMEOUT:
                sys.exit("the standby does not follow")
            time.sleep(0.05)
        return time.monotonic() - began

    def open_border(self) -> None:
        """Starts both daemons on the filled store, connects every endpoint, and enrols the travellers."""
        self.start()
        for gallery in ("residents", "visitors", "drivers"):
            if self.people // SMALLER[gallery] > UNCALIBRATED:
                output(*self.command("calibration", "calibrate", "--gallery=" + gallery, "--probes=3000"))
        self.start_standby()
        for endpoint in self.all:
            endpoint.connect()
        self.crowd.register()
        self.await_standby()

    def change(self, call: int, gallery: str, person: int) -> None:
        registrar, whom = self.crowd.endpoints["registrar"][0], {"purpose": "registrar", "gallery": gallery, "subject_id": "P%09d" % person}
        if call == nation_traffic.ERASE:
            registrar.call("DeleteSubject", **whom)
        elif call == nation_traffic.EXTEND:
            registrar.call("UpdateEncounter", **whom, encounter={"encounter_id": "e", "expires_at": {"seconds": int(time.time()) + 90 * 86400}})
        else:
            self.crowd.call(RETURN)

    def play(self, *words: Any) -> list[float]:
        """Obeys those commands of bench/nation.c that the measurements with pictures use."""
        if words[0] == "take":
            return self.crowd.take()
        if words[0] == "rate":
            self.crowd.set_rate(words[1])
            return []
        _, call, _, gallery, first, n = words
        for person in range(first, first + n):
            self.change(call, gallery, person)
        return []
