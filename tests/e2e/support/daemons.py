"""Several daemons in one test: a leader and its standby, nodes that share a log, or the builds of two versions."""
import os
import shutil
import signal

from harness import BUILD, FACEPLUGIN, WAIT, WORKER, Daemon, Folder, own_port, run, wait_for
from messages import health
from persons import Desk
from served import Client


def follow(leader, max_age=3600):
    """Returns the configuration of a standby. With max_age=None, the daemon's default applies."""
    return ("follow:\n  leader: localhost:%d\n  certificate: pki/standby.pem\n  private_key: pki/standby.key\n  ca: pki/ca.pem\n"
            "  purpose: standby\n" % leader.port) + ("  max_age: %ds\n" % max_age if max_age else "")


def shared_log(postgres, node, log="postgresql", **options):
    """Returns the lines that a node has under `store:`."""
    options = {"conninfo": postgres.conninfo(), "node": node, "patience": "1m", "max_age": "1h", "dated_key": "dated.key", **options}
    return "  log: %s\n  postgresql:\n" % log + "".join("    %s: %s\n" % option for option in options.items())


class Site(Folder):
    """A daemon in a folder of the test's Place, with the place's keys, policy and configuration. It keeps its port across restarts."""

    server = store = ""  # more lines for these sections of the configuration

    def __init__(self, place, name, more="", build=BUILD):
        self.place, self.name, self.installed, self.daemon = place, name, build, None
        self.dir, self.port, self.addCleanup = place.path(name), own_port(place), place.addCleanup
        os.makedirs(self.path("store"), exist_ok=True)
        os.chmod(self.path("store"), 0o700)
        os.symlink(place.path("pki"), self.path("pki"))
        self.furnish()
        self.configure(more)

    def furnish(self):
        for file in ("store.key", "policy.yaml"):
            shutil.copy(self.place.path(file), self.dir)
        self.place.cert("audit", self.path("audit"))

    def configure(self, more):
        self.more = more
        text = self.place.configuration(more).replace("127.0.0.1:0", "127.0.0.1:%d" % self.port, 1)
        text = text.replace("server:\n", "server:\n" + self.server, 1).replace("store:\n", "store:\n" + self.store, 1)
        if self.installed != BUILD:
            text = text.replace(self.place.face_program(), WORKER)
        pack = FACEPLUGIN.replace(os.path.dirname(BUILD), os.path.dirname(self.installed))
        self.write("biomatchd.yaml", text.replace(BUILD, self.installed).replace(FACEPLUGIN, pack))

    def install(self, build):
        """The next start and the next offline commands use this build."""
        self.installed = build
        self.configure(self.more)
        return self

    def share(self, **options):
        """Configures the daemon as a node on the log in the place's `postgres`."""
        if not os.path.exists(self.place.path("dated.key")):
            self.place.cert("key", self.place.path("dated.key"))
        if not os.path.exists(self.path("dated.key")):
            shutil.copy(self.place.path("dated.key"), self.dir)
        self.store = shared_log(self.place.postgres, self.name, **options)
        self.configure(self.more)
        return self

    def copy_from(self, source):
        """Restores a backup of the source, as docs/machines.md says. The backup stays in the place as copy-NAME."""
        if not os.path.exists(self.place.path("backup.pub")):
            self.place.key_pair("backup")
        file = self.place.path("copy-" + self.name)
        source.offline("--backup=" + file, "--key=" + self.place.path("backup.pub"))
        self.offline("--restore=" + file, "--key=" + self.place.path("backup.key"))
        return self

    def start(self):
        self.daemon = Daemon(self, build=self.installed, environment=self.environment)
        self.lane, self.desk = Client(self.place, self.port, "lane"), Desk(self.place, self.port)
        self.office = self.desk.client
        return self

    def serve(self, build):
        """Stops the daemon if it runs, starts this build, and waits until it is ready."""
        self.stop()
        wait_for(self.install(build).start().ready, self.name + " to be ready")

    def stop(self):
        if self.daemon:
            self.lane.channel.close()
            self.office.channel.close()
            self.place.assertEqual(self.daemon.stop(), 0, self.daemon.log())
        self.daemon = None

    def kill(self):
        self.daemon.stop(signal.SIGKILL)

    def ask(self, *command):
        return self.ask_as("admin", "office", *command)

    def ask_as(self, endpoint, purpose, *command):
        return run(BUILD + "/biomatch", *command, "--purpose=" + purpose, *self.place.client_options(self.port, endpoint))

    def role(self):
        metrics = self.daemon.metrics()
        return [r for r in ("leader", "standby", "superseded") if metrics['biomatch_role{role="%s"}' % r]][0]

    def serving(self, service):
        return self.lane.call("/grpc.health.v1.Health/Check", health.HealthCheckRequest(service=service),
                              health.HealthCheckResponse).status == 1

    def last_resort(self):
        check = self.lane.method("/grpc.health.v1.Health/Check", health.HealthCheckResponse)
        return dict(check.with_call(health.HealthCheckRequest(), timeout=WAIT)[1].trailing_metadata()).get("biomatch-last-resort")

    def ready(self):
        return self.daemon.page("/readyz")[0] == 200
