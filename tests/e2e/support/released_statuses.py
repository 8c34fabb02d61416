"""Command lines and configurations as people have them in scripts, and the exit status of each.

Lines are added, never changed: a release has noted what each of them ended with.
"""
from __future__ import annotations

import contextlib
import functools
import http.client
import os
import re
import shutil
import time
from collections.abc import Iterator

from harness import BUILD, WAIT, run
from released_store import Answer, ReleasedPlace
from releases import released
from served import PEOPLE, read

# Below each [endpoint purpose], in their order. MATE is another picture of ada, HEAD the audit log's head that was printed last.
# SOON is six hours after the place was made.
COMMANDS = """
[lane gate]
health
verify residents ada MATE
verify residents ada OTHER
verify residents nobody MATE
verify nowhere ada MATE
verify residents ada MATE --json
enrol staff one MATE --type=t --site=s --captured=2024-05-31 --expires=2060-05-31T13:45:00Z --encounter=e1 --request-id=q1
enrol staff two MATE --refuse-duplicates
compare MATE OTHER
compare MATE MATE
identify staff MATE --max=3 --type=t --site=s --subject=one --from=2024-01-01 --before=2060-01-01
identify residents staff OTHER
analyse MATE
extract MATE t1
verify staff one t1
subject show staff one
subject delete-encounter staff one e1 --request-id=q2
subject show staff nobody
enrol staff folder --report=report --jobs=2
enrol staff folder --report=report
enrol staff empty
enrol staff absent
[admin office]
gallery list
gallery create tmp
gallery create tmp
gallery show residents
gallery show nowhere
gallery delete tmp
gallery delete staff
subject hold residents bea case-9
subject holds residents bea
[lane gate]
subject delete residents bea
[admin office]
subject release residents bea case-9
key add store.key
reload
key rotate staff
audit export ex1 --first=3
audit verify ex1 --public-key=audit.pem --first=3
audit verify ex1 --public-key=person.pub --first=3
audit show ex1 5
audit export ex2
audit verify ex2 --public-key=audit.pem
audit prove ex2 HEAD --public-key=audit.pem
audit prove ex2 12:abc --public-key=audit.pem
audit prune HEAD
subject approve-export residents elsa person.pub
subject export residents elsa person.pub export
[second office]
subject export residents elsa person.pub export
subject read-export export person.key
[lane gate]
subject delete residents elsa
gallery list
health --target=127.0.0.1:1 --timeout=2s
verify a b
nonsense
version
cert ca x/y
cert ca own
cert server own srv localhost
cert endpoint own end biomatch://a/b/c/1 --ed25519 --days=3
cert endpoint own end2 nonsense
cert key k
cert audit a
calibrate --help
--help
[lane clerk]
subject list residents
encounter status residents hana one-hana inactive
encounter template residents hana one-hana t2
encounter move residents hana one-hana ada
subject merge residents ada hana
[admin work]
cases list
policy show
policy list
report
cases look-alikes lanes bea elsa --officer=chan
cases look-alikes lanes bea elsa --officer=chan --withdraw
[lane carrier]
expect CX252 bea nobody --gallery=lanes --until=SOON
expect CX252 elsa --gallery=lanes --replace
expect CX253 bea --gallery=lanes
expected --gallery=lanes
[lane clerk]
renewals lanes
[lane gate]
expected --gallery=lanes
identify lanes MATE --expected=CX251
identify lanes MATE --expected=nowhere
[lane clerk]
gallery check residents
[admin office]
audit archive archive --public-key=audit.pem --no-prune
audit find archive residents elsa --store-key=store.key --public-key=audit.pem
audit find archive residents never --store-key=store.key --public-key=audit.pem
cert list own
cert revoke own end.pem
[hall profile]
health
verify residents nobody MATE
"""
# The profile that the last of them go by.
PROFILE = "default:\n  target: 127.0.0.1:%d\n  ca: ../pki/ca.pem\n  cert: ../pki/lane.pem\n  key: ../pki/lane.key\n  purpose: gate\n"
# No command of any release.
UNKNOWN = ("nonsense", "--help")


class Statuses(ReleasedPlace):
    """Runs them in a place with a store, a daemon beside them."""

    release: str
    known: Answer

    @functools.cached_property
    def names(self) -> set[str]:
        """The names of the release, as surface.py lists them."""
        return set(read(released(self.release, "names.txt")).decode().splitlines())

    def knows(self, line: str, option: str = "") -> bool:
        """Whether the release had the command of this line, with this option."""
        words = line.split()
        return any(name.startswith(("option biomatch %s --%s" % (" ".join(words[:n]), option))) for n in (1, 2) for name in self.names)

    def commands(self) -> Iterator[str]:
        """A line for each command, with its status."""
        for name, source in (("MATE", "ada/02.jpg"), ("OTHER", "lena/01.jpg"), ("folder/p1/1.jpg", "ada/02.jpg"),
                             ("folder/p2/1.jpg", "june/01.jpg")):
            os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
            shutil.copy(os.path.join(PEOPLE, source), self.path(name))
        for name in ("folder/p3", "empty"):
            os.mkdir(self.path(name))
        self.write("folder/p3/1.jpg", "no picture")
        head, environment = "", dict(os.environ)
        soon = time.strftime("%FT%TZ", time.gmtime(self.known["made"] + 6 * 3600))
        for line in COMMANDS.strip().splitlines():
            if line == "[hall profile]":
                os.mkdir(self.path("biomatch"))
                self.write("biomatch/profiles.yaml", PROFILE % self.daemon.port)
                environment = {**os.environ, "XDG_CONFIG_HOME": self.dir}
                who, purpose = line[1:-1].split()
                continue
            if line[0] == "[":
                who, purpose = line[1:-1].split()
                environment.update(BIOMATCH_TARGET="127.0.0.1:%d" % self.daemon.port, BIOMATCH_CA="pki/ca.pem", BIOMATCH_PURPOSE=purpose,
                                   BIOMATCH_CERT="pki/%s.pem" % who, BIOMATCH_KEY="pki/%s.key" % who)
                continue
            if not self.knows(line) and line not in UNKNOWN:
                continue
            patience = ["--timeout=3m"] if self.knows(line, "timeout") and "--timeout" not in line else []
            words = line.replace("HEAD", head).replace("SOON", soon).split()
            done = run(BUILD + "/biomatch", *words, *patience, cwd=self.dir,
                       env={**environment, **self.environment})  # the daemon's clock, by which `report` finds the last month
            head = (re.findall(r"\d+:[0-9a-f]{64}", done.stdout) or [head])[-1]
            yield "%d %s %s: %s" % (done.returncode, who, purpose, line)

    @contextlib.contextmanager
    def changed(self, mode: int, *names: str) -> Iterator[None]:
        """Others can read these files meanwhile."""
        for name in names:
            os.chmod(self.path(name), mode)
        yield
        for name in names:
            os.chmod(self.path(name), 0o600)

    def openssl(self, *arguments: str) -> None:
        done = run("openssl", *arguments, cwd=self.dir)
        self.assertEqual(done.returncode, 0, done.stderr)

    def make_two_cas(self) -> None:
        """A root, and an issuing CA, which alone has a revocation list."""
        ca = ("-addext", "basicConstraints=critical,CA:TRUE", "-addext", "keyUsage=critical,keyCertSign,cRLSign")
        curve = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
        self.openssl("req", "-x509", *curve, "-keyout", "r.key", "-out", "r.pem", "-subj", "/CN=root", "-days", "3650", *ca)
        self.openssl("req", "-x509", *curve, "-keyout", "i.key", "-out", "i.pem", "-subj", "/CN=issuing", "-days", "3650", "-CA", "r.pem",
                     "-CAkey", "r.key", *ca)
        self.write("ca.cnf", "[ca]\ndefault_ca=d\n[d]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=3000\n")
        self.write("index", "")
        self.openssl("ca", "-config", "ca.cnf", "-gencrl", "-cert", "i.pem", "-keyfile", "i.key", "-out", "i.crl")
        with open(self.path("both.pem"), "w", encoding="utf-8") as both:
            for name in ("r.pem", "i.pem"):
                with open(self.path(name), encoding="utf-8") as file:
                    both.write(file.read())

    def check(self, name: str, more: str = "", server: str = "") -> str:
        """A line for a configuration."""
        self.write("c.yaml", self.configuration(more).replace("server:\n", "server:\n" + server, 1))
        return "%d %s" % (run(BUILD + "/biomatchd", "--config", self.path("c.yaml"), "--check-config").returncode, name)

    def configurations(self) -> Iterator[str]:
        yield self.check("plain")
        yield self.check("follow.max_age", "follow:\n  max_age: 10s\n")
        yield self.check("follow.leader", "follow:\n  leader: localhost:1\n  certificate: pki/lane.pem\n  private_key: pki/lane.key\n"
                                          "  ca: pki/ca.pem\n  purpose: standby\n")
        for mode in (0o640, 0o644):
            with self.changed(mode, "pki/server.key"):
                yield self.check("server.private_key with mode %o" % mode)
        self.make_two_cas()
        yield self.check("server.client_ca of two, server.crl of one", server="  client_ca: both.pem\n  crl: i.crl\n")
        yield self.check("documents.csca without documents.crl", "documents:\n  csca: r.pem\n")
        yield self.check("documents.csca of two, documents.crl of one", "documents:\n  csca: both.pem\n  crl: i.crl\n")
        yield self.check("unknown option", "log:\n  colour: red\n")
        with open(self.path("policy.yaml"), encoding="utf-8") as file:
            policy = file.read()
        purpose = "  - name: more\n    legal_basis: test\n    classes: [x]\n    operations: [%s]\n    priority: bulk\n"
        limited = "    pictures: files\n    galleries: [a]\n    target_fmr: 0.001\n    attempts: {limit: 2, window: 10m}\n"
        for operations, more in (("follow", ""), ("verify, compare", limited)):
            self.write("policy.yaml", policy + purpose % operations + more)
            yield self.check("purpose with operations [%s]" % operations)
        self.write("policy.yaml", policy)

    def programs(self) -> Iterator[str]:
        """What units and supervisors see of a start that fails."""
        for program in ("biomatchd", "biomatch-osia", "biomatch-mosip"):
            if os.path.exists(os.path.join(BUILD, program)):
                for options in ("--version", "--no-such-option", "argument", "--config=absent --check-config"):
                    yield "%d %s %s" % (run(os.path.join(BUILD, program), *options.split(), cwd=self.dir).returncode, program, options)
        for page in ("/metrics", "/healthz", "/readyz"):
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.daemon.ops_port(), timeout=WAIT)) as connection:
                connection.request("GET", page, headers={"Host": "gates.example.org"})
                yield "%d %s by a name that monitoring has for it" % (connection.getresponse().status, page)
        os.makedirs(self.path("elsewhere"))
        self.write("c.yaml", self.configuration().replace("path: store", "path: absent"))
        yield "%d biomatchd without store.path" % run(BUILD + "/biomatchd", "--config", self.path("c.yaml")).returncode
        self.write("c.yaml", self.configuration())
        yield "%d biomatchd beside another" % run(BUILD + "/biomatchd", "--config", self.path("c.yaml")).returncode
        self.write("c.yaml", self.configuration().replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % self.daemon.port)
                   .replace("path: store", "path: elsewhere"))
        yield "%d biomatchd --backup to a file that exists" % run(
            BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--backup=" + self.path("backup"),
            "--key=" + self.path("person.pub"),
            env={**os.environ, **self.environment}).returncode
        yield "%d biomatchd at a port that is taken" % run(BUILD + "/biomatchd", "--config", self.path("c.yaml")).returncode

    def statuses(self) -> list[str]:
        return [*self.commands(), *self.programs(), *self.configurations()]
