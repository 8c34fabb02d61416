"""The faults of bench/bad-day. Each is a function that breaks something, calls Day.endure, and removes the cause."""
import argparse
import contextlib
import functools
import os
import re
import select
import signal
import socket
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from bad_day_backlog import Backlog
from bad_day_hall import ARRIVALS, Hall, Result
from bad_day_site import Prometheus, Site
from harness import BUILD, moved_clock, preloaded, stopped, wait_for
from lmdb_file import RUN, LmdbFile
from machines import Machine, signal_to


class Fault(NamedTuple):
    happen: Callable[["Day", Machine], None]
    alerts: dict[str, str]  # for each set-up that can have the fault, the alert that names its cause
    stops_writes: tuple[str, ...] = ()  # the set-ups in which it takes the log or the leader away


class Day:
    def __init__(self, site: Site, options: argparse.Namespace) -> None:
        site.recover()
        self.site, self.options, self.hall = site, options, Hall(site, options.faces)

    def play(self, fault: Fault) -> Result:
        self.alert = fault.alerts[self.options.setup]
        with contextlib.closing(Prometheus(self.site)) as self.prometheus:
            self.hall.prepare()
            wait_for(self.prometheus.sees_all, "Prometheus")
            machine = self.site.primary()
            with self.hall.at_work(self.options.rate):
                self.began = time.monotonic()
                fault.happen(self, machine)
                # On a computer that is too busy, the daemons recover only after the travellers have gone.
                end = time.monotonic() + 60
                wait_for(lambda: self.site.repair() or time.monotonic() > end, "the recovery")
        self.site.recover()
        self.hall.result.lost = self.hall.count_lost()
        return self.hall.result

    def endure(self, machine: Machine, meanwhile: Callable[[], object] = lambda: time.sleep(0.5)) -> None:
        """Lets the fault last, and notes when its alert fires for this machine."""
        result, end = self.hall.result, time.monotonic() + self.options.seconds
        while self.alert and result.alert_after is None and time.monotonic() < self.began + self.options.alert_wait:
            meanwhile()
            if self.prometheus.fires("Biomatch" + self.alert, machine):
                result.alert_after = time.monotonic() - self.began
        while time.monotonic() < end:
            meanwhile()


def restart(machine: Machine, variables: dict[str, str] | None = None) -> None:
    """As an operator does it, who does not wait for ever."""
    machine.daemon.stop()
    machine.start_daemon(variables)
    end = time.monotonic() + 30
    wait_for(lambda: machine.ready() or time.monotonic() > end, "the daemon")


def kill(pids: list[int]) -> None:
    for pid in pids:
        signal_to(pid, signal.SIGKILL)


def crash(day: Day, machine: Machine) -> None:
    machine.daemon.stop(signal.SIGKILL)
    day.endure(machine)


def freeze(day: Day, machine: Machine) -> None:
    machine.daemon.process.send_signal(signal.SIGSTOP)
    day.endure(machine)
    machine.daemon.process.send_signal(signal.SIGCONT)


def lose_machine(day: Day, machine: Machine) -> None:
    machine.do("ip", "link", "set", "hall", "down")
    machine.lose()
    day.endure(machine)
    machine.do("ip", "link", "set", "hall", "up")
    machine.join()


def kill_postgresql(day: Day) -> None:
    kill([pid for each in day.site.machines for name in ("bin/patroni", "postgres") for pid in each.pause(name)])


def lose_postgresql(day: Day, machine: Machine) -> None:
    kill_postgresql(day)
    day.endure(machine)
    for each in day.site.machines:
        restart(each)


def pile_up_arrivals(day: Day, machine: Machine) -> None:
    kill_postgresql(day)
    day.endure(machine)
    with contextlib.closing(Backlog(day.hall)) as backlog:
        backlog.fill(60 * day.options.backlog, day.options.rate * ARRIVALS)
        with backlog.repeating(2 * day.options.seconds):
            for _ in range(2):
                day.endure(machine)
            wait_for(day.site.repair, "PostgreSQL")
            backlog.wait_until_sent()


def lose_etcd(day: Day, machine: Machine) -> None:
    kill([each.etcd.pid for each in day.site.machines])
    day.endure(machine)


class Proxy:
    """Passes a node's connections to PostgreSQL. Once armed, it stops inside the next commit with a picture, and closes nothing."""

    BURST = 17000  # bytes without an answer: more than a record of TLS, and less than a portrait

    def __init__(self, address: str, server: str) -> None:
        self.listener, self.server = socket.create_server((address, 0)), server
        self.is_armed, self.works = False, threading.Event()
        self.works.set()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            threading.Thread(target=self.carry, args=self.listener.accept()[:1], daemon=True).start()

    def carry(self, node: socket.socket) -> None:
        self.works.wait()
        with contextlib.suppress(OSError), node, socket.create_connection((self.server, 5432)) as server:
            burst = 0
            for end in (node, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (source := select.select([node, server], [], [])[0][0]) and self.works.wait() and (data := source.recv(2048)):
                (server if source is node else node).sendall(data)
                burst = burst + len(data) if source is node else 0
                if self.is_armed and burst > self.BURST:
                    self.is_armed = False
                    self.works.clear()


def break_link(day: Day, primary: Machine) -> None:
    machine = primary.others()[0]
    if day.options.setup == "pair":
        machine.cut()
        day.endure(machine)
        machine.join()
        return
    proxy = Proxy(machine.gateway, primary.address)
    with day.site.editing(machine) as settings:
        direct = settings["store"]["postgresql"]["conninfo"]
        settings["store"]["postgresql"]["conninfo"] = re.sub(r"^host=\S+", "host=servers hostaddr=%s port=%d" % proxy.listener.getsockname(), direct)
    restart(machine)
    proxy.is_armed = True
    wait_for(lambda: not proxy.is_armed, "a commit with a picture")
    day.began = time.monotonic()
    day.endure(machine)
    proxy.works.set()
    with day.site.editing(machine) as settings:
        settings["store"]["postgresql"]["conninfo"] = direct
    restart(machine)


def move_clock(by: str, day: Day, machine: Machine) -> None:
    restart(machine, moved_clock(by))
    day.endure(machine)
    restart(machine)


def overload(day: Day, machine: Machine) -> None:
    """The face worker gets a tenth of the time, so that a small crowd is too much for it, and the other daemons have a processor."""
    workers = machine.daemon.workers()

    def throttle() -> None:
        for _ in range(5):
            time.sleep(0.01)
            with stopped(workers):
                time.sleep(0.09)
    with day.hall.flow(2 * day.options.rate, day.hall.departure, machine.name):
        day.endure(machine, throttle)


def fill_disk(day: Day, machine: Machine) -> None:
    machine.fill_disk()
    day.endure(machine)
    machine.empty_disk()


def end_certificate(day: Day, machine: Machine) -> None:
    site, name, left = day.site, machine.path("ending-%d" % day.began), 4
    site.cert("server", site.path("pki/ca"), name, machine.name, made="-%d" % (86400 - left), days=1)
    site.install_certificate(machine, name)
    machine.daemon.process.send_signal(signal.SIGHUP)
    wait_for(lambda: "CERTIFICATE_EXPIRED" in machine.page("/readyz")[1], "the certificate's end")
    day.hall.connect()  # Only a new connection checks the certificate.
    day.endure(machine)
    site.install_certificate(machine, site.path("pki/server"))
    machine.daemon.process.send_signal(signal.SIGHUP)


def break_pack(day: Day, machine: Machine) -> None:
    network = max(Path(machine.path("pack")).iterdir(), key=lambda path: path.stat().st_size)
    whole = network.read_bytes()
    os.truncate(network, len(whole) // 2)
    kill([-worker for worker in machine.daemon.workers()])
    day.endure(machine)
    network.write_bytes(whole)


def break_sector(day: Day, machine: Machine) -> None:
    machine.daemon.stop()
    store = LmdbFile(machine.path("store/data.mdb"))
    store.make_unreadable(store.middle("pieces" if store.roots.get("pieces", -1) >= 0 else "images", RUN))
    machine.start_daemon(preloaded(BUILD + "/tests/e2e/unreadable.so"))
    day.endure(machine)
    restart(machine)


def both(alert: str) -> dict[str, str]:
    return {"cluster": alert, "pair": alert}


FAULTS = {
    "none": Fault(Day.endure, both("")),
    "crash": Fault(crash, both("Down"), ("pair",)),
    "frozen": Fault(freeze, both("Down"), ("pair",)),
    "machine": Fault(lose_machine, both("Down"), ("cluster", "pair")),
    "postgresql": Fault(lose_postgresql, {"cluster": "LogBehind"}, ("cluster",)),
    "backlog": Fault(pile_up_arrivals, {"cluster": "LogBehind"}, ("cluster",)),
    "etcd": Fault(lose_etcd, {"cluster": "EtcdAway"}),
    "link": Fault(break_link, {"cluster": "LogBehind", "pair": "StandbyBehind"}),
    "overload": Fault(overload, both("CallsTurnedAway")),
    "disk": Fault(fill_disk, both("StoreFull")),
    "certificate": Fault(end_certificate, both("CertificateExpired")),
    "pack": Fault(break_pack, both("NoFaceWorker")),
    "clock-ahead": Fault(functools.partial(move_clock, "+200d"), both("ClockDoubted")),
    "clock-behind": Fault(functools.partial(move_clock, "-200d"), both("ClockDoubted")),
    "sector": Fault(break_sector, both("RecordsDamaged")),
}
