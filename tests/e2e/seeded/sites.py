"""Two real daemons with one register: a leader and its standby, or two nodes of a shared log."""
import contextlib
import itertools
import json
import os
import re
import select
import shutil
import signal
import socket
import threading

import grpc

from harness import BUILD, WAIT, Daemon, own_port, run, wait_for
from messages import methods
from postgres import PORTS, Postgres
from served import read, told

METHODS = methods()
LINKS = itertools.count(1)
PROGRAMS = BUILD + "/tests/e2e/seeded"


class Line:
    """Forwards connections on loopback. Once it has brought `left` more bytes to those who called, it is cut."""

    def __init__(self, place, family, address):
        self.family, self.address, self.left = family, address, float("inf")
        self.listener, self.ends, self.is_closing = socket.create_server(("127.0.0.1", 0)), {}, False
        self.port, self.lock = self.listener.getsockname()[1], threading.Lock()
        self.thread = threading.Thread(target=self.forward)
        self.thread.start()
        place.addCleanup(self.close)

    def close(self):
        self.is_closing = True
        self.thread.join()
        self.cut()
        self.listener.close()

    def cut(self, after=0):
        with self.lock:
            self.left = after
            while self.ends and not after:
                self.hang_up(next(iter(self.ends)))

    def hang_up(self, one):
        other, _ = self.ends.pop(one)
        del self.ends[other]
        one.close()
        other.close()

    def connect(self):
        caller, called = self.listener.accept()[0], socket.socket(self.family)
        self.ends.update({caller: (called, False), called: (caller, True)})
        for one in (caller, called)[:1 + (self.family == socket.AF_INET)]:
            one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if not self.left or called.connect_ex(self.address):
            self.hang_up(caller)

    def carry(self, one):
        other, is_answer = self.ends[one]
        try:
            data = one.recv(min(self.left, 1 << 16) if is_answer else 1 << 16)
            other.sendall(data)
        except OSError:
            data = b""
        self.left -= len(data) * is_answer
        if not data:
            self.hang_up(one)
        while self.ends and not self.left:
            self.hang_up(next(iter(self.ends)))

    def forward(self):
        while not self.is_closing:
            with contextlib.suppress(OSError, ValueError):  # an end was closed meanwhile
                for one in select.select([self.listener, *self.ends], [], [], 0.1)[0]:
                    with self.lock:
                        if one is self.listener:
                            self.connect()
                        elif one in self.ends:
                            self.carry(one)


class Site:
    """One daemon and its folder."""

    def __init__(self, place, name):
        self.place, self.name, self.port, self.daemon, self.lines, self.channels = place, name, own_port(place), None, [], {}
        self.store, self.more = "", ""  # lines of its configuration
        self.checked = self.digest = None
        os.makedirs(self.path("store"), 0o700)
        for shared in ("pki", "store.key", "policy.yaml"):
            os.symlink(place.path(shared), self.path(shared))
        place.cert("audit", self.path("audit"))
        place.addCleanup(self.stop, signal.SIGKILL)

    def path(self, name):
        return self.place.path(os.path.join(self.name, name))

    def configure(self):
        text = self.place.configuration(self.more).replace("store:\n", "store:\n" + self.store, 1)
        self.place.write(self.path("biomatchd.yaml"), text.replace("127.0.0.1:0", "127.0.0.1:%d" % self.port, 1))

    def start(self):
        self.configure()
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path("port"))
        self.daemon = Daemon(self, build=PROGRAMS)
        for who in ("admin", "second"):
            keys = grpc.ssl_channel_credentials(*(read(self.path("pki/" + name)) for name in ("ca.pem", who + ".key", who + ".pem")))
            self.channels[who] = grpc.secure_channel("127.0.0.1:%d" % self.port, keys, [("grpc.use_local_subchannel_pool", 1)])

    def stop(self, how=signal.SIGTERM):
        while self.channels:
            self.channels.popitem()[1].close()
        daemon, self.daemon = self.daemon, None
        if daemon:
            status = daemon.stop(how)
            assert status == (-how if how == signal.SIGKILL else 0), "%s ended with %d: %s" % (self.name, status, daemon.log()[-3000:])

    def offline(self, *arguments):
        done = run(PROGRAMS + "/biomatchd", "--config", self.path("biomatchd.yaml"), *arguments)
        assert done.returncode == 0, "%s at %s: %s" % (arguments[0], self.name, done.stdout + done.stderr)
        return done.stdout

    def fill(self, how, file):
        """A new store in place of its own, by --restore or --load."""
        self.stop()
        self.configure()
        shutil.rmtree(self.path("store"))
        os.mkdir(self.path("store"), 0o700)
        self.offline("--%s=%s" % (how, file), "--key=" + self.place.path("seal.key"))
        if how == "load":
            os.unlink(file)

    def save(self, how):
        self.offline("--%s=%s" % (how, self.path(how)), "--key=" + self.place.path("seal.pub"))
        return self.path(how)

    def back_up(self):
        """Returns the next link of the game's one chain, whichever store the former link was of."""
        index, number = self.place.path("backups.index"), next(LINKS)
        if number % 50 == 0 and os.path.exists(index):
            os.unlink(index)
        file = self.place.path("%d.backup" % number)
        self.offline("--backup=" + file, "--incremental=" + index, "--key=" + self.place.path("seal.pub"))
        return file

    def fsck(self):
        """The number of the store's last change, and the digest of what it holds. The same daemon is checked once at each change."""
        state = self.daemon, self.metric("changes_total")
        if state != self.checked:
            self.checked, self.digest = state, re.search(r"^change (\d+): ([0-9a-f]{64})$", self.offline("--fsck", "--digest"), re.M).groups()
        return self.digest

    def send(self, name, /, who="admin", **fields):
        """Begins a call. The function that is returned gives its response, or the reason of its failure."""
        path, request, response = METHODS[name]
        message, streams = request(**{"purpose": "plain", **fields}), name == "BulkEnrol"
        channel = self.channels[who]
        method = (channel.stream_stream if streams else channel.unary_unary)(path, request.SerializeToString, response.FromString)
        call = method(iter([message]), timeout=WAIT) if streams else method.future(message, timeout=WAIT)

        def answer():
            try:
                if not streams:
                    return call.result()
                (item,) = call
                return item.error.reason or item.response
            except grpc.RpcError as error:
                return told(error)[0] or error.code().name
        return answer

    def call(self, name, /, **fields):
        return self.send(name, **fields)()

    def metric(self, name):
        return self.daemon.metrics()["biomatch_" + name]

    def has_logged(self, word):
        return any(word in json.loads(line).values() for line in self.daemon.log().splitlines(keepends=True) if line.endswith("\n"))


class Pair:
    """The leader always runs. The follower may be stopped, or cut off."""

    def __init__(self, place):
        self.place, self.leader, self.follower = place, Site(place, "a"), Site(place, "b")

    def running(self):
        return [site for site in (self.leader, self.follower) if site.daemon]

    def lines(self):
        return self.follower.lines

    def cut(self, after=0):
        for line in self.lines():
            line.cut(after)

    def is_cut(self):
        return not all(line.left for line in self.lines())

    def is_whole(self):
        return all(line.left == float("inf") for line in self.lines())

    def is_level(self):
        return self.follower.metric("changes_total") == self.leader.metric("changes_total")

    def is_in_step(self):
        return self.follower.metric(self.kind + "_lag_changes") == 0 and self.is_level()

    def await_follower(self):
        """Until it has all that it can get."""
        wait_for(lambda: not self.follower.metric(self.kind + "_connected") if self.is_cut() else self.is_in_step(), "the follower")

    def heal(self):
        self.cut(float("inf"))
        if not self.follower.daemon:
            self.follower.start()
        self.await_follower()
        wait_for(lambda: self.follower.daemon.page("/readyz")[0] == 200, "the follower to be ready")

    def copy(self):
        """The follower begins anew, from a backup of the leader."""
        self.follower.fill("restore", self.leader.back_up())
        self.heal()

    def exchange(self):
        self.leader, self.follower = self.follower, self.leader


class Standby(Pair):
    kind = "standby"

    def __init__(self, place):
        super().__init__(place)
        for site, other in ((self.leader, self.follower), (self.follower, self.leader)):
            site.lines = [Line(place, socket.AF_INET, ("127.0.0.1", other.port))]
        self.begin()

    def lines(self):
        return self.follower.lines + self.leader.lines

    def let_follow(self):
        self.follower.more = ("follow:\n  leader: 127.0.0.1:%d\n  certificate: pki/standby.pem\n  private_key: pki/standby.key\n"
                              "  ca: pki/ca.pem\n  purpose: standby\n  max_age: 1d\n" % self.follower.lines[0].port)

    def begin(self, dump=None):
        self.follower.stop()
        self.leader.more = ""
        if dump:
            self.leader.fill("load", dump)
        self.leader.start()
        self.let_follow()
        self.copy()


class Cluster(Pair):
    kind = "log"

    def __init__(self, place):
        super().__init__(place)
        self.postgres, self.databases, self.server, self.nodes = Postgres(place), 0, "primary", itertools.count()
        for site in (self.leader, self.follower):
            site.lines = [Line(place, socket.AF_UNIX, "%s/.s.PGSQL.%d" % (self.postgres.dir, port)) for port in PORTS.values()]
        self.begin()

    def name(self, site):
        """A store with another audit log is another node."""
        site.store = ("  log: postgresql\n  postgresql:\n    node: n%d\n    patience: 1m\n    max_age: 1d\n    allow_single: true\n"
                      "    conninfo: host=127.0.0.1,127.0.0.1 port=%d,%d user=postgres dbname=log%d target_session_attrs=read-write "
                      "sslmode=disable gssencmode=disable\n" % (next(self.nodes), *(line.port for line in site.lines), self.databases))

    def copy(self):
        self.name(self.follower)
        super().copy()

    def begin(self, dump=None):
        self.follower.stop()
        self.databases += 1
        self.postgres.ask("CREATE DATABASE log%d" % self.databases, self.server)
        self.name(self.leader)
        self.leader.configure()
        self.leader.offline("--log-init")
        if dump:
            self.leader.fill("load", dump)
            self.leader.offline("--log-seed")
        self.leader.start()
        wait_for(lambda: self.leader.daemon.page("/readyz")[0] == 200, "the first node")
        self.copy()

    def fail_over(self):
        """PostgreSQL loses its primary, once."""
        if self.server == "primary":
            self.postgres.kill("primary")
            self.postgres.promote()
            self.server = "standby"
