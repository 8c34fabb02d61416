"""A daemon and its folder. `Program` runs it as a process with real faces; inside.py runs it in the test's process."""
import collections
import contextlib
import itertools
import json
import os
import re
import signal
import subprocess

import grpc

from daemons import Site
from harness import BUILD, WAIT, Daemon, samples
from messages import methods
from seeded.dials import dials
from seeded.faces import Photographs
from served import read, told

METHODS = methods("v1/liveness_service", "v1/recovery_service", "node/v1/revocation_service")
LINKS = itertools.count(1)
PROGRAMS = os.environ.get("SEEDED_PROGRAMS", BUILD + "/tests/e2e/seeded")
CALLERS = {who: "biomatch://example/test/" + name for who, name in dict(admin="admin/1", second="admin/2", standby="standby/1", camera="camera/1").items()}
State = collections.namedtuple("State", "changes lag is_connected records_differ largest_commit")


class Player(Site):
    """A site of the game. A subclass says how its daemon is opened, called and closed."""

    def __init__(self, place, name):
        super().__init__(place, name)
        self.lines = []
        self.answers = {}  # to the reads since its start
        place.addCleanup(self.stop, signal.SIGKILL)

    def furnish(self):
        for shared in ("store.key", "policy.yaml"):
            os.symlink(self.place.path(shared), self.path(shared))
        os.symlink(self.place.path("pki/audit-%s.key" % self.name), self.path("audit.key"))

    def start(self):
        self.configure(self.more)
        self.answers = {}
        self.daemon = self.open()

    def stop(self, how=signal.SIGTERM):
        dials.holds_second = False  # a daemon waits for its workers
        daemon, self.daemon = self.daemon, None
        if daemon:
            self.close(daemon, how)

    def begin(self, *arguments):
        """Begins an offline command. LMDB lets no process open a store twice, so it always has its own."""
        return subprocess.Popen([PROGRAMS + "/biomatchd", "--config", self.path("biomatchd.yaml"), *arguments],
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def end(self, command, status=0):
        said = command.communicate(timeout=WAIT)[0]
        assert command.returncode == status, "%s at %s ended with %d: %s" % (command.args[3], self.name, command.returncode, said)
        return said

    def offline(self, *arguments, status=0):
        return self.end(self.begin(*arguments), status)

    def empty(self):
        self.place.end_backup()
        self.place.free_disk()
        self.stop()
        self.configure(self.more)
        self.empty_store()

    def fill(self, how, file, *more):
        """A new store in place of its own, by --restore or --load."""
        self.empty()
        self.offline("--%s=%s" % (how, file), "--key=" + self.path("pki/seal.key"), *more)

    def save(self, how, *more, status=0):
        """Returns a dump or a whole backup, on the daemon's own disk."""
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path(how))
        self.offline("--%s=%s" % (how, self.path(how)), "--key=" + self.path("pki/seal.pub"), *more, status=status)
        return self.path(how)

    def begin_backup(self):
        """Returns the next link of the game's one chain, whichever store the former link was of, and the command that makes it."""
        file = self.place.path("%08d.backup" % next(LINKS))
        return file, self.begin("--backup=" + file, "--incremental=" + self.place.path("backups.index"), "--key=" + self.path("pki/seal.pub"))

    def back_up(self):
        self.place.end_backup()
        file, command = self.begin_backup()
        self.end(command)
        return file

    def has_backlog(self, *jobs):
        backlogs = self.metrics('job_backlog{name="(?:%s)"' % "|".join(jobs))
        assert len(backlogs) == len(jobs)
        return any(backlogs)

    def digest(self):
        """Checks the store. Returns the number of its last change, and its digest. A rotation rounds templates, so there is none meanwhile."""
        is_moving = self.has_backlog("rotation")
        found = re.search(r"^change (\d+): ([0-9a-f]{64})$", self.fsck(), re.M)
        return int(found[1]), None if is_moving else found[2]

    def connect(self, who):
        keys = grpc.ssl_channel_credentials(*(read(self.path("pki/" + name)) for name in ("ca.pem", who + ".key", who + ".pem")))
        return grpc.secure_channel("127.0.0.1:%d" % self.port, keys, [("grpc.use_local_subchannel_pool", 1)])

    def send(self, name, /, who="admin", **fields):
        """Begins a call. The function that is returned gives its response, or the reason of its failure."""
        path, request, response = METHODS[name]
        if "purpose" in request.DESCRIPTOR.fields_by_name:
            fields.setdefault("purpose", "plain")
        sent = self.transmit(who, path, request(**fields).SerializeToString())

        def answer():
            found = sent()
            if isinstance(found, str):
                return found
            found = response.FromString(found)
            return found.error.reason or found.response if name == "BulkEnrol" else found
        return answer

    def call(self, name, /, **fields):
        return self.send(name, **fields)()

    def metrics(self, pattern):
        """The values of the metrics whose names and labels begin like this."""
        return [float(value) for value in re.findall(r"\nbiomatch_%s.* (\S+)" % pattern, self.metrics_page())]

    def log(self):
        return read(self.path("log")).decode()

    def has_logged(self, word):
        return any(word in json.loads(line).values() for line in self.log().splitlines(keepends=True) if word in line and line.endswith("\n"))


class Program(Player):
    faces = Photographs
    first_pause = 0.01  # seconds between the first two looks at a condition

    def open(self):
        daemon, self.channels = Daemon(self, build=PROGRAMS), {who: self.connect(who) for who in CALLERS}
        return daemon

    def close(self, daemon, how):
        for channel in self.channels.values():
            channel.close()
        status = daemon.stop(how)
        assert status == (-how if how == signal.SIGKILL else 0), "%s ended with %d: %s" % (self.name, status, daemon.log()[-3000:])

    def die_over(self, moment, rpc, fields):
        pending = self.send(rpc, **fields)
        for _ in range(moment // 2):
            self.daemon.page("/healthz")  # takes about as long as the write
        self.stop(signal.SIGKILL)
        del pending

    def transmit(self, who, path, request):
        call = self.channels[who].unary_unary(path).future(request, timeout=WAIT)
        return lambda: (told(call)[0] or call.code().name) if call.exception() else call.result()

    def tick(self):
        """The process has its own ticks and pauses."""

    hurry = tick

    def reload(self):
        assert all(part.taken for part in self.call("Reload").parts)

    def fsck(self):
        return self.offline("--fsck", "--digest")

    def metrics_page(self):
        return self.daemon.page("/metrics")[1]

    def look(self):
        metrics, kind = samples(self.metrics_page()), self.place.pair.kind
        names = "changes_total", kind + "_lag_changes", kind + "_connected", "records_differ", "writer_largest_commit_pages"
        return State(*(metrics.get("biomatch_" + name) for name in names))

    def is_ready(self):
        return self.daemon.page("/readyz")[0] == 200
