"""Machines with etcd, Patroni, PostgreSQL and biomatchd, set up as docs/machines.md says, each in namespaces of its own.

A program calls enter() before anything else: it runs in namespaces of its own from then on, in which /dev/shm is its
directory. The kernel ends every process, mount and link when the program ends, however it ends.

Each machine has two networks. On "core" the machines reach each other; on "hall" the program reaches each machine, also
one that is cut off from the others.
"""
import contextlib
import glob
import http.client
import json
import os
import re
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile

from harness import BUILD, PACK, ROOT, WAIT, Daemon, Folder, fetch, moved_clock, preloaded, run, samples, wait_for

DIR = "/dev/shm"
ETCD = os.path.join(ROOT, "build/etcd/usr/bin/etcd")
CONFIG = os.path.join(ROOT, "config/patroni")
NAMES = ("hall-1", "hall-2", "hall-3")
SPACES = ("unshare", "--net", "--mount", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc")
PROBE = "mount -t tmpfs probe /dev/shm && ip link add core type bridge && ip link add near type veth peer name far"


def missing():
    """Why there can be no machines here, or None."""
    if os.geteuid():
        return "network namespaces need root"
    for program, package in (("ip", "iproute2"), ("patroni", "patroni"), ("psql", "postgresql"), (ETCD, "etcd-server")):
        if not shutil.which(program):
            return "%s is missing; run: scripts/setup cluster" % package
    # Whoever enters a machine's namespaces comes out of a chroot.
    if run("nsenter", "--mount=/proc/self/ns/mnt", "stat", "-c", "%d %i", "/").stdout.split() != \
            [str(number) for number in (os.stat("/").st_dev, os.stat("/").st_ino)]:
        return "machines cannot be made in a chroot; use a machine or a container"
    done = run(*SPACES, "sh", "-c", PROBE)
    return "no namespaces here: " + done.stderr.strip() if done.returncode else None


def enter():
    """Starts the program again in namespaces of its own, and returns there; or says why that can't be."""
    if os.environ.pop("IN_MACHINES", None) is None:
        reason = missing()
        if reason:
            return reason
        sys.stdout.flush()
        # The shell reaps processes that lose their parent.
        os.execvpe(SPACES[0], [*SPACES, "sh", "-c", '"$@"; exit $?', "sh", sys.executable, "-B", sys.argv[0], BUILD,
                               *sys.argv[1:]], {**os.environ, "IN_MACHINES": "1"})
    signal.signal(signal.SIGTERM, lambda *_: os._exit(143))
    do("mount", "-t", "tmpfs", "machines", DIR)
    do("ip", "link", "set", "lo", "up")
    do("ip", "link", "add", "core", "type", "bridge")
    do("ip", "link", "set", "core", "up")
    return None


def do(*command, **options):
    """Runs a command that has to succeed, and returns what it printed."""
    done = run(*command, **options)
    if done.returncode:
        raise AssertionError("%s: status %d: %s" % (" ".join(command), done.returncode, done.stdout + done.stderr))
    return done.stdout


def write(path, text, mode=0o644):
    with open(path, "w", encoding="utf-8", opener=lambda name, flags: os.open(name, flags, mode)) as file:
        file.write(text)


def fill_in(name, **words):
    """A file of config/patroni with its words in capitals replaced, as an operator does with sed."""
    with open(os.path.join(CONFIG, name), encoding="utf-8") as file:
        text = file.read()
    for word, value in words.items():
        text = re.sub(r"(?<=[=/ ])%s\b" % word, value, text)
    return text


def environment(text):
    """The variables of a file that systemd reads with EnvironmentFile."""
    return dict(line.split("=", 1) for line in text.splitlines() if line and line[0] != "#")


def signal_to(pid, number):
    """For a process that may have ended."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


def command_line(pid):
    with contextlib.suppress(OSError):
        with open("/proc/%d/cmdline" % pid, encoding="utf-8") as file:
            return file.read().replace("\0", " ")
    return ""


def slow_disk(ms):
    """The variables of a program whose disk takes so much longer for each sync."""
    return {**preloaded(BUILD + "/tests/e2e/slow.so"), "SLOW_MS": str(ms)}


class Machine(Folder):
    """One of the cluster's machines. Its directory has what an installed one keeps in /etc and /var."""

    def __init__(self, cluster, number):
        self.cluster, self.number, self.name = cluster, number, NAMES[number - 1]
        self.address, self.core = "10.8.%d.2" % number, "10.9.0.%d" % number
        self.gateway = "10.8.%d.1" % number  # at which the machine reaches the program
        self.dir = cluster.path(self.name)
        self.holder = self.daemon = self.etcd = self.patroni = None
        os.mkdir(self.dir)
        do("mount", "-t", "tmpfs", "-o", "mode=755,size=2g", self.name, self.dir)

    def boot(self):
        """Makes the machine: its own /etc/patroni, /etc/hosts, /run and /var/lib/postgresql, and both links."""
        for name in ("patroni", "run", "postgresql", "etcd", "store"):
            os.makedirs(self.path(name))
        # Another name has all servers, the first of which is lost for good.
        write(self.path("hosts"), "127.0.0.1 localhost\n10.9.0.99 servers\n" + "".join(
            "10.9.0.%d %s servers\n" % (i + 1, name) for i, name in enumerate(NAMES)))
        binds = (("patroni", "/etc/patroni"), ("hosts", "/etc/hosts"), ("run", "/run"), ("postgresql", "/var/lib/postgresql"))
        script = "set -e\n" + "".join("mount --bind %s %s\n" % (self.path(name), place) for name, place in binds)
        # It keeps the namespaces; the file says that they are ready.
        self.holder = subprocess.Popen(["unshare", "--net", "--mount", "sh", "-c",
                                        script + "touch /run/ready\nexec sleep infinity"], stdin=subprocess.DEVNULL)
        wait_for(lambda: os.path.exists(self.path("run/ready")) or self.holder.poll() is not None, "a machine")
        assert self.holder.poll() is None, "the machine %s cannot be made" % self.name
        self.space = os.stat("/proc/%d/ns/net" % self.holder.pid).st_ino
        for link, peer in (("core-%d" % self.number, "core"), ("hall-%d" % self.number, "hall")):
            do("ip", "link", "add", link, "type", "veth", "peer", "name", peer, "netns", str(self.holder.pid))
            do("ip", "link", "set", link, "up")
        do("ip", "address", "add", self.gateway + "/24", "dev", "hall-%d" % self.number)
        for link, address in (("core", self.core), ("hall", self.address)):
            self.do("ip", "address", "add", address + "/24", "dev", link)
            self.do("ip", "link", "set", link, "up")
        self.do("ip", "link", "set", "lo", "up")
        self.join()
        os.mkdir(self.path("run/postgresql"))
        for name in ("run/postgresql", "postgresql"):
            shutil.chown(self.path(name), "postgres", "postgres")

    def inside(self, user=None):
        """What a command begins with that runs on the machine."""
        to = ["setpriv", "--reuid=" + user, "--regid=" + user, "--init-groups"] if user else []
        return ["nsenter", "--net", "--mount", "--wd=/", "--target=%d" % self.holder.pid, *to]

    def do(self, *command, user=None, **options):
        return do(*self.inside(user), *command, **options)

    def launch(self, log, variables, *command, user=None):
        with open(self.path(log), "a", encoding="utf-8") as out:
            return subprocess.Popen([*self.inside(user), *command], stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                    env={"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", **variables})

    # What systemd does on an installed machine.

    def start_etcd(self):
        self.etcd = self.launch("etcd.log", environment(fill_in("etcd", NODE=self.name)), ETCD, "--data-dir", self.path("etcd/data"),
                                "--initial-cluster-state", "existing" if os.path.exists(self.path("etcd/data")) else "new")

    def start_patroni(self):
        self.patroni = self.launch("patroni.log", environment(fill_in("patroni_env.conf", **self.cluster.words(self))),
                                   "patroni", "/etc/patroni/config.yml", user="postgres")

    def start_daemon(self, variables=None):
        self.daemon = Daemon(self, environment=variables, prefix=self.inside(), supervised=True)

    def page(self, path):
        """The status and the body of a page of the operators' port; 0 if it doesn't answer."""
        try:
            return fetch(self.address, 8444, path)
        except (OSError, http.client.HTTPException):
            return 0, ""

    def ready(self):
        return self.page("/readyz")[0] == 200

    def serves(self):
        """Whether it takes calls that bring templates. Those with pictures wait until a face worker has started."""
        status, text = self.page("/readyz")
        return status == 200 or status == 503 and json.loads(text)["reasons"] == ["NO_FACE_WORKER"]

    def diverged(self):
        """Whether the node has what the log lost. Beside another history, it does not start again."""
        if self.daemon.process.poll() is None:
            return "\nbiomatch_log_diverged 1" in self.page("/metrics")[1]
        return "which the shared log does not have" in self.daemon.log()[-200:]

    def metrics(self):
        return samples(self.page("/metrics")[1])

    def psql(self, sql, database="postgres", **options):
        """Asks the machine's own PostgreSQL as its administrator."""
        return self.do("psql", "-qXAt", "-v", "ON_ERROR_STOP=1", "-d", database, "-c", sql, user="postgres", **options).strip()

    def try_psql(self, *statements, database="postgres"):
        """Whether the machine's PostgreSQL did this; it may be down."""
        done = run(*self.inside("postgres"), "timeout", "5", "psql", "-qXAt", "-v", "ON_ERROR_STOP=1", "-d", database,
                   *(word for sql in statements for word in ("-c", sql)))
        return done.returncode == 0

    def is_primary(self):
        try:
            return fetch(self.address, 8008, "/primary")[0] == 200
        except OSError:
            return False

    # Faults. Each has its opposite; repair() also starts what has ended by itself.

    def cut(self):
        """Cuts the machine off from the others, without a word to either side."""
        do("ip", "link", "set", "core-%d" % self.number, "nomaster")

    def join(self):
        do("ip", "link", "set", "core-%d" % self.number, "master", "core", "up")

    def mute(self):
        """One way only: the machine hears the others, who do not hear it."""
        for other in self.others():
            self.do("ip", "neigh", "replace", other.core, "lladdr", "02:00:00:00:00:ff", "nud", "permanent", "dev", "core")

    def unmute(self):
        for other in self.others():
            self.do("ip", "neigh", "del", other.core, "dev", "core")

    def others(self):
        return [machine for machine in self.cluster.machines if machine is not self]

    def fill_disk(self):
        with open(self.path("filler"), "wb") as file:
            for step in (64 << 20, 1 << 20, 4096):
                with contextlib.suppress(OSError):
                    while True:
                        os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, step)

    def empty_disk(self):
        os.unlink(self.path("filler"))

    def pause(self, name=""):
        """SIGSTOP for processes whose command line has this in it; returns them."""
        found = [pid for pid in self.processes() if name in command_line(pid)]
        for pid in found:
            signal_to(pid, signal.SIGSTOP)
        return found

    def kill_postmaster(self):
        with open(self.path("postgresql/biomatch/postmaster.pid"), encoding="utf-8") as file:
            signal_to(int(file.readline()), signal.SIGKILL)

    def repair(self):
        """Starts what has ended, as systemd would, and a daemon that has to be started again after a full disk."""
        if self.etcd and self.etcd.poll() is not None:
            self.start_etcd()
        if self.patroni and self.patroni.poll() is not None:
            self.start_patroni()
        if self.daemon.process.poll() is None and "STORE_READ_ONLY" in self.page("/readyz")[1]:
            self.daemon.stop(signal.SIGKILL)
        if self.daemon.process.poll() is not None and not self.diverged():
            self.start_daemon()

    def restart_daemon(self, variables=None):
        self.daemon.stop(signal.SIGKILL)
        self.start_daemon(variables)

    def processes(self):
        """All of the machine's processes but the one that keeps its namespaces."""
        found = []
        for path in glob.glob("/proc/[0-9]*/ns/net"):
            pid = int(path.split("/")[2])
            with contextlib.suppress(OSError):  # it has ended
                if pid != self.holder.pid and os.stat(path).st_ino == self.space:
                    found.append(pid)
        return found

    def lose(self):
        """The machine is gone: its links first, so that nobody hears of it, then all processes."""
        self.cut()
        while self.processes():
            for pid in self.processes():
                signal_to(pid, signal.SIGKILL)
        for process in (self.etcd, self.patroni, self.daemon and self.daemon.process):
            if process:
                process.wait(WAIT)

    def begin_anew(self):
        """Lets the node begin with an empty store and what the log has."""
        self.daemon.stop(signal.SIGKILL)
        self.empty_store()
        self.start_daemon()

    def start(self):
        """Starts everything on a machine that was lost."""
        self.join()
        self.start_etcd()
        self.start_patroni()
        self.start_daemon()


class Cluster:
    """Three machines that share a log. `options` are those of store.postgresql."""

    names = NAMES
    # What to change in config/patroni/config.yml: pairs of text.
    patroni = ()
    # The synchronous standbys that this makes.
    synchronous = 1

    def __init__(self, policy, activation="file", **options):
        self.activation = activation
        self.policy, self.options, self.passwords = policy, options, {}
        self.dir = tempfile.mkdtemp(dir=DIR)
        os.chmod(self.dir, 0o755)
        self.machines = [Machine(self, i + 1) for i in range(len(self.names))]
        hosts = self.path("hosts")
        write(hosts, "127.0.0.1 localhost\n" + "".join("%s %s\n" % (m.address, m.name) for m in self.machines))
        do("mount", "--bind", hosts, "/etc/hosts")
        os.mkdir(self.path("pki"))

    def path(self, name):
        return os.path.join(self.dir, name)

    @staticmethod
    def cert(*arguments):
        """As if it was made an hour ago: a machine whose clock is behind accepts it, too."""
        do(BUILD + "/biomatch", "cert", *arguments, env=os.environ | moved_clock("-1h"))

    def password(self, user):
        return self.passwords.setdefault(user, secrets.token_hex(16))

    def words(self, machine):
        bin_dir = max(glob.glob("/usr/lib/postgresql/*/bin"), key=lambda path: int(path.split("/")[4]))
        return {"NODE": machine.name, "PASSWORD": self.password("postgres"), "BINDIR": bin_dir}

    def configure(self, machine):
        """The files of one machine, as docs/machines.md describes them."""
        for name in ("ca.pem", "server.pem", "server.key"):
            shutil.copy(self.path("pki/" + name), machine.path("patroni"))
            shutil.chown(machine.path("patroni/" + name), "postgres", "postgres")
        text = fill_in("config.yml")
        for old, new in self.patroni:
            assert old in text, old
            text = text.replace(old, new)
        write(machine.path("patroni/config.yml"), text)
        for name in ("pki", "store.key", "policy.yaml"):
            os.symlink(self.path(name), machine.path(name))
        self.cert("audit", machine.path("audit"))
        shutil.copy(self.path("dated.key"), machine.path("dated.key"))
        write(machine.path("pgpass"), "*:*:*:biomatch:%s\n" % self.password("biomatch"), 0o600)
        self.write_daemon_configuration(machine)

    def write_daemon_configuration(self, machine, **options):
        """The last machine's has one name for all servers, and leaves it to the daemon to find the primary."""
        options = {"node": machine.name, "dated_key": "dated.key", **self.options, **options}
        conninfo = ("host=%s dbname=biomatch user=biomatch target_session_attrs=read-write sslmode=verify-full sslrootcert=%s "
                    "passfile=%s tcp_user_timeout=3000 keepalives_idle=1 keepalives_interval=1 keepalives_count=3"
                    % (",".join(NAMES), self.path("pki/ca.pem"), machine.path("pgpass")))
        if machine is self.machines[-1]:
            conninfo = conninfo.replace(",".join(NAMES), "servers").replace("target_session_attrs=read-write ", "")
        write(machine.path("biomatchd.yaml"),
              "server:\n  listen: 0.0.0.0:8443\nops:\n  listen: 0.0.0.0:8444\n"
              "store:\n  path: store\n  map_size: 8GiB\n  log: postgresql\n  postgresql:\n    conninfo: %s\n%s"
              "face:\n  pack: %s\n  program: %s/biomatch-face\n  workers: 1\n  start: 5m\n  run: 1m\npolicy:\n  activation: %s\n"
              % (conninfo, "".join("    %s: %s\n" % pair for pair in options.items()), PACK, BUILD, self.activation))

    def make_keys(self):
        self.cert("ca", self.path("pki/ca"))
        self.cert("server", self.path("pki/ca"), self.path("pki/server"), "localhost", "servers", *NAMES)
        for name in "store.key", "dated.key":
            self.cert("key", self.path(name))
        write(self.path("policy.yaml"), self.policy)

    def boot(self):
        self.make_keys()
        for machine in self.machines:
            machine.boot()
            self.configure(machine)

    def end(self):
        """All machines at once, so that others can be made."""
        for machine in self.machines:
            if machine.holder:
                machine.lose()
                machine.holder.kill()
                machine.holder.wait(WAIT)
                for link in ("core", "hall"):
                    run("ip", "link", "del", "%s-%d" % (link, machine.number))
            do("umount", "--lazy", machine.dir)
        do("umount", "/etc/hosts")
        shutil.rmtree(self.dir)

    def start_database(self):
        """etcd, Patroni and PostgreSQL on every machine, and the daemons' database in it."""
        for machine in self.machines:
            machine.start_etcd()
        for machine in self.machines:
            machine.start_patroni()
        self.wait_for_standbys()
        primary = self.primary()
        primary.psql("CREATE DATABASE biomatch")
        with open(os.path.join(ROOT, "config/postgresql/sharedlog.sql"), encoding="utf-8") as file:
            primary.do("psql", "-qX", "-v", "ON_ERROR_STOP=1", "-d", "biomatch", user="postgres", input=file.read())
        primary.psql("CREATE ROLE biomatch LOGIN IN ROLE biomatch_node PASSWORD '%s'" % self.password("biomatch"))

    def start_daemons(self, **options):
        for machine in self.machines:
            machine.start_daemon(**options)
        for machine in self.machines:
            wait_for(lambda machine=machine: machine.ready() or machine.daemon.process.poll() is not None, "a daemon to serve")
            assert machine.daemon.process.poll() is None, machine.daemon.log()

    def primary(self):
        """The machine whose PostgreSQL takes writes."""
        return wait_for(lambda: next((m for m in self.machines if m.is_primary()), None), "a primary")

    def wait_for_standbys(self):
        """Until PostgreSQL follows the primary on every other machine, and one of them is synchronous. After a cut Patroni 3.0.2
        may leave one behind another standby for good."""
        def counts(machine, what):
            return run(*machine.inside("postgres"), "psql", "-qXAt", "-c", "SELECT count(*) FROM " + what).stdout.strip()

        def whole():
            primary = next((m for m in self.machines if m.is_primary()), None)
            return primary and counts(primary, "pg_stat_replication WHERE state = 'streaming' AND sync_state = 'sync'") == \
                str(self.synchronous) and all(counts(m, "pg_stat_wal_receiver WHERE status = 'streaming'") == "1" for m in primary.others())
        wait_for(whole, "PostgreSQL and its standbys")
