"""A real PostgreSQL for a test: a primary and its synchronous standby, as tests/support/postgres runs them."""
import contextlib
import glob
import os
import shutil
import signal
import subprocess
import tempfile

from harness import ROOT, run, wait_for

SCRIPT = os.path.join(ROOT, "tests/support/postgres")
PORTS = {"primary": 6401, "standby": 6402}
# Debian's psql is a script in Perl, which takes longer than most queries.
PSQL = max(glob.glob("/usr/lib/postgresql/*/bin/psql"), default="psql")


def run_there(*command):
    """As on the server's own machine: without the clock that a test may have moved for the programs here."""
    return run(*command, env={**os.environ, "LD_PRELOAD": ""})


class Postgres:
    def __init__(self, case, folder="/dev/shm"):
        self.dir = tempfile.mkdtemp(prefix="biomatch-pg-", dir=folder)
        case.addCleanup(shutil.rmtree, self.dir)
        os.chmod(self.dir, 0o755)
        self.process = subprocess.Popen([SCRIPT, "run", self.dir], stdin=subprocess.PIPE, start_new_session=True)
        case.addCleanup(self.stop)
        wait_for(lambda: self.has("ready") or self.process.poll() is not None, "PostgreSQL")
        assert self.has("ready"), "PostgreSQL did not start"

    def has(self, name):
        return os.path.exists(os.path.join(self.dir, name))

    def stop(self):
        self.process.stdin.close()
        self.process.wait()

    def conninfo(self, database="postgres"):
        return "host=%s,%s port=6401,6402 user=postgres dbname=%s target_session_attrs=read-write connect_timeout=2" \
            % (self.dir, self.dir, database)

    def psql(self, sql, server, database="postgres"):
        return run_there(PSQL, "-qXAt", "-h", self.dir, "-p", str(PORTS[server]), "-U", "postgres", "-d", database, "-c", sql)

    def answers(self, server):
        return self.psql("SELECT 1", server).returncode == 0

    def ask(self, sql, server="primary", database="postgres"):
        done = self.psql(sql, server, database)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    @contextlib.contextmanager
    def session(self):
        """Yields a function that runs statements without output, all on one connection."""
        with subprocess.Popen([PSQL, "-qXAt", self.conninfo()], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as psql:
            def send(sql):
                print(sql + "; SELECT 'done';", file=psql.stdin, flush=True)
                assert psql.stdout.readline() == "done\n"
            yield send

    def set(self, name, value, server="primary"):
        self.ask("ALTER SYSTEM SET %s = '%s'" % (name, value), server)
        self.ask("SELECT pg_reload_conf()", server)
        wait_for(lambda: self.ask("SHOW " + name, server) == value, name)

    def kill(self, server):
        """The whole server at once, as in a crash."""
        with open(os.path.join(self.dir, server, "postmaster.pid"), encoding="utf-8") as file:
            postmaster = int(file.readline())
        os.kill(postmaster, signal.SIGKILL)
        # Its processes end by themselves once they notice; a start before that is refused.
        wait_for(lambda: not run("pgrep", "-f", "postgres: .*|%s/%s" % (self.dir, server), "-P", str(postmaster)).stdout,
                 "the server's processes to end")

    def start(self, server, **variables):
        def started():
            return run_there(SCRIPT, "start", self.dir, server, *map("=".join, variables.items())).returncode == 0
        wait_for(started, "the %s to start again" % server)

    def promote(self):
        """The standby takes over; the primary is gone."""
        self.ask("SELECT pg_promote()", "standby")
        wait_for(lambda: self.ask("SELECT pg_is_in_recovery()", "standby") == "f", "the promotion")

    def receiver(self):
        """The process that brings the standby what the primary writes; there is none between two connections."""
        return int(wait_for(lambda: self.ask("SELECT pid FROM pg_stat_wal_receiver", "standby"), "a connected standby"))

    def silence_standby(self, how):
        """SIGSTOP or SIGCONT for that process."""
        os.kill(self.receiver(), how)
