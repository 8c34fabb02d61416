"""What the end-to-end tests share: a place with certificates and keys, and a real daemon in it."""
import atexit
import contextlib
import fcntl
import functools
import glob
import http.client
import os
import re
import resource
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import zlib

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))), "support"))
from needs import DATA, missing  # noqa: E402

BUILD = os.path.abspath(sys.argv.pop(1) if len(sys.argv) > 1 else "build/release")
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
FACEPLUGIN, SFACE = (os.path.join(os.path.dirname(BUILD), path) for path in ("packs/faceplugin-0.0.1", "test-packs/sface-1.0.0"))
WORKER, QUICK_WORKER, REPLAY_WORKER = (BUILD + "/biomatch-face" + kind for kind in ("", "-quick", "-replay"))  # `make all` builds only the first
MINIVISION = DATA + "/models/minivision"
IS_TEST = sys.argv[0].endswith(("_test.py", "daemon_for.py"))


def declared(name):
    """What the running test says in a line such as "# Pack: faceplugin", or None."""
    if not os.path.isfile(sys.argv[0]):
        return None
    with open(sys.argv[0], encoding="utf-8") as file:
        found = re.search(r"^# %s: (.*)$" % name, file.read(), re.M)
    return found and found[1]


def choose_pack():
    """A test that is about one pack says so, as in "# Pack: faceplugin". Otherwise TEST_PACK names the pack.

    Without both, tests use SFace if it was fetched. Benchmarks and measurements use faceplugin, so that their figures are repeatable."""
    usual = "sface" if IS_TEST and not missing(["sface"], BUILD) else "faceplugin"
    name = declared("Pack") or os.environ.get("TEST_PACK") or usual
    if name not in ("faceplugin", "sface"):
        sys.exit("no pack is called %s; name sface or faceplugin" % name)
    if name == "sface" and (reason := missing(["sface"], BUILD)):
        sys.exit("this run " + reason)
    os.environ["TEST_PACK"] = name  # for the scripts that a test starts
    return SFACE if name == "sface" else FACEPLUGIN


FETCHED = choose_pack()
MODEL = "/".join(os.path.basename(FETCHED).split("-"))
WAIT = 180  # seconds; longer than anything takes on a loaded machine
os.environ["PATH"] += ":" + os.path.join(ROOT, "build/prometheus/usr/bin")  # where scripts/setup unpacks it
os.environ["PATH"] += ":/usr/sbin"  # haproxy, which ordinary users may run, too
# No addresses, so a test without a server of its own asks none.
os.environ["HF_ENDPOINT"] = os.environ["BIOMATCH_LIVENESS_MIRROR"] = "none"
os.environ.pop("HF_HUB_OFFLINE", None)


def needs(*wanted):
    """Skips a case or a class if one of these needs is not met; tests/support/needs.py lists them."""
    reason = missing(wanted, BUILD)
    return unittest.skipIf(reason, reason)


def dimension():
    """The number of values in a template of the pack."""
    with open(PACK + "/manifest.yaml", encoding="utf-8") as file:
        return int(re.search(r"^dimension: (\d+)", file.read(), re.M).group(1))


def require(*wanted):
    """The same for the rest of a subtest."""
    if reason := missing(wanted, BUILD):
        raise unittest.SkipTest(reason)


def run(*command, timeout=WAIT, **options):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, check=False,
                          timeout=timeout, **options)


def install_pack(folder, weights):
    with tempfile.TemporaryDirectory(prefix="biomatch-source-") as source:
        os.symlink(FETCHED, source + "/pack")
        if weights:
            os.symlink(os.path.abspath(weights), source + "/weights")
        done = run(BUILD + "/biomatch", "packs", MODEL.split("/")[0], "--source=" + source, "--into=" + folder)
    assert done.returncode == 0 and bool(done.stderr) != bool(weights), done.stderr
    return done.stdout.strip()


@functools.cache
def shared_folder():
    """A folder for what is made once in a run of tests."""
    shared = os.environ.get("TEST_SHARED")
    if not shared:
        shared = tempfile.mkdtemp(prefix="biomatch-run-")
        atexit.register(shutil.rmtree, shared)
        os.chmod(shared, 0o755)  # some tests run the daemon as another user
    return shared


@functools.cache
def new_pack(weights=MINIVISION):
    """The chosen pack as `biomatch packs` installs it, from a folder with Minivision's weights. FETCHED has the liveness of earlier versions.

    The tests of a run share it, so none may change it."""
    folder = "%s/pack-%x" % (shared_folder(), zlib.crc32(repr((BUILD, FETCHED, weights)).encode()))
    with open(folder + ".path", "a+", encoding="utf-8") as note:
        fcntl.flock(note, fcntl.LOCK_EX)
        if not note.seek(0, os.SEEK_END):
            os.makedirs(folder, exist_ok=True)
            os.chmod(folder, 0o755)
            pack = install_pack(folder, weights)
            open(pack + ".checked", "wb").close()  # for quick_worker.c
            note.write(pack)
        note.seek(0)
        return note.read()


# Tests get each pack as users do: SFace from `biomatch packs`, and faceplugin as it is packaged.
PACK = new_pack(MINIVISION if os.path.isdir(DATA) else None) if IS_TEST and FETCHED == SFACE else FETCHED


@functools.cache
def replay_worker():
    """A link to the worker that replays answers. It stores them in the link's folder."""
    link = "%s/answers-%x/biomatch-face-replay" % (shared_folder(), zlib.crc32(BUILD.encode()))
    os.makedirs(os.path.dirname(link), exist_ok=True)
    os.chmod(os.path.dirname(link), 0o777)  # some tests run the daemon as another user
    with contextlib.suppress(FileExistsError):
        os.symlink(REPLAY_WORKER, link)
    return link


@functools.cache
def has_real_workers():
    """A test of the workers themselves says "# Workers: real". TEST_WORKERS=real says that for all tests."""
    wanted = {declared("Workers"), os.environ.get("TEST_WORKERS") or None} - {None}
    if wanted - {"real"}:
        sys.exit("the only choice of workers is real, and not %s" % min(wanted - {"real"}))
    return bool(wanted)


def worker_for(pack):
    """The cheapest face worker that a test may have. Benchmarks get the shipped one."""
    if not IS_TEST or not os.path.exists(REPLAY_WORKER):
        return WORKER
    if not has_real_workers():
        return replay_worker()
    return QUICK_WORKER if os.path.exists("%s.checked" % pack) else WORKER


def link_networks(to, pack=PACK):
    """Makes a folder with all that the pack has, except a manifest."""
    shutil.copytree(pack, to, copy_function=os.symlink, dirs_exist_ok=True, ignore=shutil.ignore_patterns("manifest.yaml"))


@functools.cache
def help_of(program, *command):
    # The C library's argp leaks a byte for every program that has no options of its own.
    done = run(os.path.join(BUILD, program), *command, "--help", env={**os.environ, "ASAN_OPTIONS": "detect_leaks=0"})
    assert done.returncode == 0, done.stderr
    return done.stdout


def wait_for(condition, what):
    """Waits until condition() is true, and gives what it gave. Asking takes at most a fifth of a processor from the awaited work."""
    def spent():
        return time.thread_time() + sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    end = time.monotonic() + WAIT
    while time.monotonic() < end:
        before = spent()
        found = condition()
        if found:
            return found
        time.sleep(min(max(4 * (spent() - before), 0.02), 1))
    raise AssertionError("waited in vain for " + what)


def this_month():
    """Returns the month, as YYYY-MM, in which daemons will count all calls of a test. Call it before the first of them.

    If the month could end during the test, this waits for the next one."""
    def month(ahead):
        return time.strftime("%Y-%m", time.gmtime(time.time() + ahead))
    coming = month(4 * WAIT)
    while month(0) < coming:
        time.sleep(1)
    return coming


def load_sanitizer():
    """AddressSanitizer has to be the first library of a process, so this one starts again with it. Python itself leaks."""
    library = re.search(r"/\S*libasan\S*", run("ldd", BUILD + "/biomatchd").stdout)
    if library and os.environ.pop("LD_PRELOAD", None) != library[0]:
        sys.exit(subprocess.call(sys.orig_argv, env={**os.environ, "LD_PRELOAD": library[0], "LSAN_OPTIONS": "detect_leaks=0"}))
    os.environ.pop("LSAN_OPTIONS", None)


def preloaded(*libraries):
    """The variables of a program that loads these libraries first, even before AddressSanitizer's."""
    return {"LD_PRELOAD": ":".join(libraries), "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}


def moved_clock(by):
    """The variables of a program whose clock is wrong.

    Tests do not use the command `faketime`. It fails if a killed program with the same process id has left its semaphore.
    With libfaketime's monotonic fix, every timed wait on the monotonic clock would end at once."""
    return {**preloaded(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]), "FAKETIME": by,
            "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0"}


def played_clock(path):
    """The variables of a program whose clock is set by a file. Alerts take the clock's moves for time that has passed."""
    wrong = moved_clock("")
    del wrong["FAKETIME"]
    return {**wrong, **preloaded(BUILD + "/tests/e2e/uptime.so", wrong["LD_PRELOAD"]), "FAKETIME_TIMESTAMP_FILE": path,
            "FAKETIME_NO_CACHE": "1", "NO_FAKE_STAT": "1"}


def fetch(host, port, path):
    """The status and the body of a page of the operators' port."""
    connection = http.client.HTTPConnection(host, port, timeout=WAIT)
    with contextlib.closing(connection):
        connection.request("GET", path)
        reply = connection.getresponse()
        return reply.status, reply.read().decode()


def samples(text):
    """What /metrics says, by name with labels."""
    return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in text.splitlines() if line[0] != "#")}


def in_memory(process, *secrets):
    """Returns whether the heaps or stacks of a process hold one of the secrets. Only root may look."""
    with open("/proc/%d/maps" % process.pid, "rb") as maps, open("/proc/%d/mem" % process.pid, "rb", buffering=0) as memory:
        for low, high in re.findall(rb"^(\w+)-(\w+) rw-p \w+ 00:00", maps.read(), re.M):
            with contextlib.suppress(OSError):
                data = os.pread(memory.fileno(), int(high, 16) - int(low, 16), int(low, 16))
                if any(secret in data for secret in secrets):
                    return True
    return False


def own_port(case):
    """One that a daemon can be started on again and again: no other test has it, and the kernel gives it to nobody."""
    for port in range(20000, 32768):
        claim = socket.socket(socket.AF_UNIX)
        with contextlib.suppress(OSError), socket.socket() as s:
            claim.bind("\0biomatch-test-port-%d" % port)
            s.bind(("127.0.0.1", port))
            case.addCleanup(claim.close)
            return port
        claim.close()
    raise AssertionError("no port is free")


class Daemon:
    """A daemon that runs in a Folder. Unless the test calls stop(), it is killed when the test ends.

    A supervised one is started as by systemd: its log continues, it may fail to start, and its supervisor ends it."""

    def __init__(self, place, *, build=BUILD, environment=None, prefix=(), supervised=False, **options):
        self.port_file = place.path("port")
        self.log_path = place.path("log")
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.port_file)  # A killed daemon leaves its file, which would end the wait below too early.
        with open(self.log_path, "a" if supervised else "w", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                [*prefix, build + "/biomatchd", "--config", place.path("biomatchd.yaml"), "--port-file", self.port_file],
                stdin=subprocess.DEVNULL, stderr=log, env={**os.environ, **(environment or {})}, **options)
        if supervised:
            return
        place.addCleanup(self.stop, signal.SIGKILL)
        wait_for(lambda: os.path.exists(self.port_file) or self.process.poll() is not None, "the daemon's start")
        if self.process.poll() is not None:
            raise AssertionError("the daemon did not start, status %d: %s" % (self.process.returncode, self.log()))
        with open(self.port_file, encoding="utf-8") as file:
            self.port = int(file.read())

    def log(self):
        with open(self.log_path, encoding="utf-8") as file:
            return file.read()

    def page(self, path):
        return fetch("127.0.0.1", self.ops_port(), path)

    def ops_port(self):
        return int(re.search(r'"ops_port":"?(\d+)', self.log()).group(1))

    def metrics(self):
        return samples(self.page("/metrics")[1])

    def wait_until_idle(self, *jobs):
        """Waits until these background jobs have no work left. By default, these are all but the two that save counts at intervals."""
        def backlogs():
            found = dict(re.findall(r'^biomatch_job_backlog{name="(.*)"} (.*)$', self.page("/metrics")[1], re.M))
            assert found, "the daemon reports no jobs"
            return {job: found[job] for job in jobs or found.keys() - {"error_rates", "travellers"} if float(found[job])}
        try:
            wait_for(lambda: not backlogs(), "idle background jobs")
        except AssertionError as error:
            raise AssertionError("%s: %s" % (error, backlogs())) from None

    def events(self, name):
        return self.log().count('"event":"%s"' % name)

    def descriptors(self):
        """How many it has open. Only root can count those of a process that cannot be dumped; for others it is 0."""
        return 0 if os.geteuid() else len(os.listdir("/proc/%d/fd" % self.process.pid))

    def workers(self):
        """The face workers' templates; each leads a group with the processes that it forks for pictures (os.killpg)."""
        found = []
        for entry in os.listdir("/proc"):
            with contextlib.suppress(OSError):
                with open("/proc/%s/stat" % entry, encoding="utf-8") as file:
                    fields = file.read().rsplit(")", 1)[1].split()
                if entry == fields[2] and int(fields[1]) == self.process.pid and fields[0] != "Z":
                    found.append(int(entry))
        return found

    def stop(self, how=signal.SIGTERM):
        """A leader that waits for a standby which is away gets a second signal, as from an operator who knows that."""
        self.process.send_signal(how)
        with contextlib.suppress(subprocess.TimeoutExpired):
            return self.process.wait(2)
        wait_for(lambda: self.process.poll() is not None or "standby_awaited" in self.log().rpartition("daemon_draining")[2], "the daemon's end")
        self.process.send_signal(how)
        return self.process.wait(WAIT)


@contextlib.contextmanager
def stopped(workers):
    """Face workers that do nothing for a while."""
    for worker in workers:
        os.killpg(worker, signal.SIGSTOP)
    try:
        yield
    finally:
        for worker in workers:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(worker, signal.SIGCONT)


@functools.cache
def usual_keys():
    """A folder with the certificates and keys of a place. The cases of a test share them, since each takes a program to make."""
    place = Place()
    place.dir = tempfile.mkdtemp(prefix="biomatch-keys-")
    atexit.register(shutil.rmtree, place.dir)
    place.make_keys()
    return place.dir


class Folder:
    """The directory `dir`, with a daemon's biomatchd.yaml and its store. A subclass also provides addCleanup()."""

    dir: str
    installed = BUILD  # the build whose programs run here
    environment = {}

    def path(self, name):
        return os.path.join(self.dir, name)

    def write(self, name, text):
        with open(self.path(name), "w", encoding="utf-8") as file:
            file.write(text)

    def clean_offline(self):
        """`biomatch init` puts the backups' private key into a folder beside this one. Returns its name, and removes it in the end."""
        folder = os.path.realpath(self.dir) + "-offline"
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        return folder

    def biomatchd(self, *words):
        return run(self.installed + "/biomatchd", "--config", self.path("biomatchd.yaml"), *words, env={**os.environ, **self.environment})

    def offline(self, *words):
        """Runs a command of biomatchd that has to succeed, and returns its output."""
        done = self.biomatchd(*words)
        assert done.returncode == 0, done
        return done.stdout

    def accept_policy(self, text):
        """Installs a policy that a start would ask about, and confirms it as root does."""
        self.write("policy.yaml", text)
        self.offline("--accept-policy")

    def confirm_clock(self):
        """Time has really passed, up to what this folder's programs believe."""
        self.offline("--confirm-clock=" + run("date", "-u", "+%F", env={**os.environ, **self.environment}).stdout.strip())

    def empty_store(self):
        shutil.rmtree(self.path("store"))
        os.mkdir(self.path("store"), 0o700)

    def key_pair(self, name):
        """Makes NAME.pub, for which backups, dumps and exports are sealed, and NAME.key, which opens them. Returns the former."""
        key = self.path(name + ".key")
        for words in (["genpkey", "-algorithm", "X25519", "-out", key], ["pkey", "-in", key, "-pubout", "-out", self.path(name + ".pub")]):
            done = run("openssl", *words)
            assert done.returncode == 0, done
        with open(self.path(name + ".pub"), "rb") as file:
            return file.read()


def digests(*folders):
    """Checks every record of each store. Returns the number of their last change, and the hash of each one's content.

    A daemon also logs changes unasked, such as its tally of items. So the checks repeat until all have seen the same change."""
    def at_one_change():
        found = [re.search(r"^change (\d+): ([0-9a-f]{64})$", folder.offline("--fsck", "--digest"), re.M) for folder in folders]
        return len({line[1] for line in found}) == 1 and (int(found[0][1]), [line[2] for line in found])
    return wait_for(at_one_change, "the stores to be at one change")


class Place(Folder, unittest.TestCase):
    """A directory with all that a daemon needs; a test case of its own place."""

    policy = ""
    pack = PACK
    shipped_worker = False  # If True, each worker hashes even the pack that all tests share (quick_worker.c).

    def cert(self, *arguments):
        done = run(BUILD + "/biomatch", "cert", *arguments)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def make_keys(self):
        os.mkdir(self.path("pki"))
        self.cert("ca", self.path("pki/ca"))
        self.cert("server", self.path("pki/ca"), self.path("pki/server"), "localhost", "127.0.0.1")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/admin"), "biomatch://example/test/admin/1")
        self.cert("key", self.path("store.key"))
        self.cert("audit", self.path("audit"))

    def setUp(self):
        self.dir = tempfile.mkdtemp(prefix="biomatch-daemon-")
        self.addCleanup(shutil.rmtree, self.dir)
        if type(self).cert is Place.cert:
            shutil.copytree(usual_keys(), self.dir, dirs_exist_ok=True)
        else:
            self.make_keys()
        os.mkdir(self.path("store"))
        self.write("policy.yaml", self.policy)
        self.write("biomatchd.yaml", self.configuration())

    def face_program(self):
        return WORKER if self.shipped_worker or self.installed != BUILD else worker_for(self.pack)

    def configuration(self, more=""):
        return ("server:\n  listen: 127.0.0.1:0\n  drain: 5s\n  wait: 1m\nops:\n  listen: 127.0.0.1:0\nstore:\n  path: store\n  map_size: 64MiB\n"
                "face:\n  pack: %s\n  program: %s\n  workers: 1\n  start: 5m\n  run: 1m\n%s" % (self.pack, self.face_program(), more))

    def start(self, **options):
        return Daemon(self, **options)

    def client_options(self, port, who="admin", host="127.0.0.1"):
        """The options with which `biomatch` calls a daemon, with the certificate pki/WHO.pem."""
        return ["--target=%s:%d" % (host, port), "--ca=" + self.path("pki/ca.pem"),
                "--cert=" + self.path("pki/%s.pem" % who), "--key=" + self.path("pki/%s.key" % who)]

    def ask(self, daemon, *command):
        """The exit status of `biomatch`, as the admin."""
        return self.ask_for(daemon, *command).returncode

    def close_replay(self, *daemons, purpose="office"):
        """Does what an operator does after a restore that has brought nobody back. Further daemons learn it from the first."""
        done = self.ask_for(daemons[0], "audit", "replay", "--close", "--purpose=" + purpose)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for daemon in daemons[1:]:
            wait_for(lambda: not daemon.metrics()["biomatch_replay_awaited"], "the end of the wait for a replay")

    def ask_for(self, daemon, *command):
        return run(BUILD + "/biomatch", *command, *self.client_options(daemon.port))
