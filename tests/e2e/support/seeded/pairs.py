"""Two daemons with one register: a leader and its standby, or two nodes of a shared log."""
import itertools
import shutil
import socket

from postgres import PORTS, Postgres
from seeded.line import Line


class Pair:
    """The leader always runs. The follower may be stopped, or cut off."""

    def __init__(self, place):
        self.place, self.leader, self.follower = place, place.sites(place, "a"), place.sites(place, "b")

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
        return self.follower.look().changes == self.leader.look().changes

    def is_in_step(self):
        return self.follower.look().lag == 0 and self.is_level()

    def await_follower(self):
        """Until it has all that it can get."""
        self.place.until(lambda: not self.follower.look().is_connected if self.is_cut() else self.is_in_step(), "the follower")

    def heal(self):
        self.cut(float("inf"))
        if not self.follower.daemon:
            self.follower.start()
        self.await_follower()
        self.place.until(self.follower.is_ready, "the follower to be ready")

    def name(self, site):
        """Only the nodes of a shared log have names."""

    def copy(self):
        """The follower begins anew, from a backup of the leader."""
        self.name(self.follower)
        self.follower.fill("restore", self.leader.back_up())
        self.heal()

    def close_replay(self):
        """As an operator does after a restore or a load that has brought nobody back."""
        self.place.assertNotIsInstance(self.leader.call("RepeatErasures", end="REPLAY_END_DECLARED"), str)

    def exchange(self):
        self.leader, self.follower = self.follower, self.leader


class Standby(Pair):
    kind = "standby"

    def __init__(self, place):
        super().__init__(place)
        for site, other in ((self.leader, self.follower), (self.follower, self.leader)):
            site.lines = [Line(place, socket.AF_INET, ("127.0.0.1", other.port))]

    def lines(self):
        return self.follower.lines + self.leader.lines

    def let_follow(self):
        self.follower.more = ("follow:\n  leader: 127.0.0.1:%d\n  certificate: pki/standby.pem\n  private_key: pki/standby.key\n"
                              "  ca: pki/ca.pem\n  purpose: standby\n  max_age: 1d\n" % self.follower.lines[0].port)

    def begin(self, file=None, how="load", closes=True):
        self.follower.stop()
        self.leader.more = ""
        if file:
            self.leader.fill(how, file)
        self.leader.start()
        if how == "restore":
            self.leader.call("PromoteStandby", request_id=str(next(self.place.numbers)), force=True)
        if file and closes:
            self.close_replay()
        self.let_follow()
        self.copy()


class Cluster(Pair):
    kind = "log"

    def __init__(self, place):
        super().__init__(place)
        self.postgres, self.databases, self.server, self.nodes = Postgres(place), 0, "primary", itertools.count()
        place.cert("key", place.path("dated.key"))
        for site in (self.leader, self.follower):
            shutil.copy(place.path("dated.key"), site.path("dated.key"))
            site.lines = [Line(place, socket.AF_UNIX, "%s/.s.PGSQL.%d" % (self.postgres.dir, port)) for port in PORTS.values()]

    def name(self, site):
        """A store with another audit log is another node."""
        site.store = ("  log: postgresql\n  postgresql:\n    node: n%d\n    patience: 1m\n    max_age: 1d\n    allow_single: true\n    dated_key: dated.key\n"
                      "    conninfo: host=127.0.0.1,127.0.0.1 port=%d,%d user=postgres dbname=log%d target_session_attrs=read-write "
                      "sslmode=disable gssencmode=disable\n" % (next(self.nodes), *(line.port for line in site.lines), self.databases))

    def begin(self, file=None, how="load", closes=True):
        self.follower.stop()
        self.databases += 1
        self.postgres.ask("CREATE DATABASE log%d" % self.databases, self.server)
        self.name(self.leader)
        self.leader.configure(self.leader.more)
        self.leader.offline("--log-init")
        if file:
            self.leader.fill(how, file)
            self.leader.offline("--log-seed")
        self.leader.start()
        self.place.until(self.leader.is_ready, "the first node")
        if file and closes:
            self.close_replay()
        self.copy()

    def retire_former(self):
        names = tuple(site.store.split("node: ")[1].split()[0] for site in (self.leader, self.follower))
        self.postgres.ask("UPDATE biomatch.node SET version = 'retired' WHERE name NOT IN %r" % (names,), self.server, "log%d" % self.databases)

    def fail_over(self):
        """PostgreSQL loses its primary, once."""
        if self.server == "primary":
            self.postgres.kill("primary")
            self.postgres.promote()
            self.server = "standby"
