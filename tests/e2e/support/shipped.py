"""A service as the packages leave it, and an integrator beside it who follows the pages."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence

from harness import BUILD, MODEL, PACK, ROOT, WAIT, Daemon, Folder, run
from served import PEOPLE

sys.path.insert(0, os.path.join(ROOT, "tests"))
import pages  # noqa: E402  pylint: disable=wrong-import-position

CONFIGURATION = """server: {listen: "127.0.0.1:%d", drain: 5s, wait: 1m}
ops: {listen: "127.0.0.1:0"}
officers: {listen: "127.0.0.1:0"}
store:
  path: store
  map_size: 1GiB
face:
  pack: %s
  #staged: next
  program: %s/biomatch-face
  workers: 2
  start: 5m
  run: 1m
policy:
  activation: file
"""
# What a successful `npm install` or `pip install` prints differs with its version, so no page shows it.
INSTALLERS_REMARKS = re.compile(r"(?m)^\n?((added|changed|removed) \d+ package|up to date\b.* in \d|npm (warn|WARN|notice)|found 0 vulnerabilities"
                                r"|\d+ packages? (is|are) looking for funding|  run `npm fund`|\[notice\] (A new release of pip|To update, run)).*\n")
SUDO = """#!/bin/sh
exec env -i PATH="$PATH" SUDO_UID=$(id -u) SUDO_GID=$(id -g) "$@"
"""
# The configuration of the packages, where no other is named.
DAEMON = """#!/bin/sh
daemon=%s/biomatchd
case "$*" in *--config*) ;; *) set -- --config=%s "$@" ;; esac
exec $daemon "$@"
"""
# Returns when the service is ready again, or fails as it does.
SYSTEMCTL = """#!/bin/sh
set -eu
cd "$(dirname "$0")/.."
[ "$1" = start ] || kill "$(cat pid)"
while grep -q '^State:.[^Z]' "/proc/$(cat pid)/status" 2>/dev/null; do sleep 0.1; done
[ "$*" != "stop biomatchd" ] || exit 0
[ "$*" = "restart biomatchd" ] || [ "$*" = "start biomatchd" ]
rm -f port
bin/biomatchd --port-file port 2>>log &
echo $! >pid
until [ -e port ]; do kill -0 $!; sleep 0.1; done
"""


class Shipped(Folder):
    """The shipped policy, the keys of `biomatch init`, and a directory with a clone of this tree and two photographs of one person.

    A page is followed as it is printed, but for what differs here: the service's port and the place of /etc/biomatchd."""

    names: tuple[str, ...] = ()  # in the service's certificate, beside localhost

    def __init__(self, cleanup: Callable[..., object], home: str | None = None, more: str = "",
                 prepare: "Callable[[Shipped], None] | None" = None, port: int = 0) -> None:
        self.dir, self.addCleanup = tempfile.mkdtemp(prefix="biomatch-shipped-"), cleanup
        cleanup(shutil.rmtree, self.dir)
        for name in ("store", "bin", "home"):
            os.mkdir(self.path(name))
        self.home = home or self.path("home")
        self.variables: dict[str, str] = {}
        self.provide(more, prepare, port)

    def provide(self, more: str, prepare: "Callable[[Shipped], None] | None", port: int) -> None:
        for name, person in (("document", "01"), ("live", "02")):
            shutil.copy("%s/ada/%s.jpg" % (PEOPLE, person), "%s/%s.jpg" % (self.home, name))
        if prepare:
            prepare(self)
        shutil.copy(ROOT + "/config/policy.yaml", self.dir)
        self.write("biomatchd.yaml", CONFIGURATION % (port, PACK, BUILD) + more)
        done = run(BUILD + "/biomatch", "init", "--config", self.path("biomatchd.yaml"), "--pack=" + PACK, *self.names)
        self.clean_offline()
        assert done.returncode == 0, done.stderr
        self.daemon = Daemon(self)
        self.port = self.daemon.port
        self.addCleanup(self.daemon.process.wait)
        self.write("pid", str(self.daemon.process.pid))
        for name, text in (("sudo", SUDO), ("systemctl", SYSTEMCTL), ("biomatchd", DAEMON % (BUILD, self.path("biomatchd.yaml")))):
            self.write("bin/" + name, text)
            os.chmod(self.path("bin/" + name), 0o755)
        self.addCleanup(run, self.path("bin/systemctl"), "stop", "biomatchd")

    def clone(self, *parts: str) -> None:
        """What a clone would have if everything here were committed. Parts limit it to these paths."""
        to = self.home + "/biomatchd"
        os.mkdir(to)
        subprocess.run("git ls-files -z --cached --others --exclude-standard %s | xargs -0 ls -d 2>/dev/null | tar -c -T - | tar -x -C %s"
                       % (" ".join(parts), to), shell=True, cwd=ROOT, check=True)
        for name in ("python/gate.py", "javascript/gate.mjs"):
            with open(os.path.join(to, "docs/examples", name), "r+", encoding="utf-8") as file:
                text = self.here(file.read())
                file.seek(0)
                file.write(text)
        git = ["git", "-C", to, "-c", "core.compression=0", "-c", "user.name=test", "-c", "user.email=test@example.org"]
        for command in (["init", "-q"], ["add", "-A"], ["commit", "-q", "-m", "all"]):
            subprocess.run([*git, *command], check=True)

    def differing(self) -> tuple[tuple[str, str], ...]:
        """What a page says, and what it is here. A client waits longer where other tests run beside it."""
        return (("localhost:8443", "localhost:%d" % self.port), ("/usr/local/share/biomatch/packs/NEXT", self.path("next")),
                ("https://git.example.org/biomatchd.git", "file://%s/biomatchd" % self.home),
                ("sface/1.0.0", MODEL), ("/home/chan/", self.home + "/"), ("/etc/biomatchd/", self.dir + "/"),
                ('.key")', '.key", one_try=%d, all_tries=%d)' % (WAIT, WAIT)),
                *((".key%s }" % quote, ".key%s, oneTry: %d000, allTries: %d000 }" % (quote, WAIT, WAIT)) for quote in "'`"))

    def here(self, text: str) -> str:
        for theirs, ours in self.differing():
            text = text.replace(theirs, ours)
        return text

    def there(self, text: str) -> str:
        for theirs, ours in self.differing():
            text = text.replace(ours, theirs)
        return text

    def run(self, found: Sequence[re.Match[str]], *, before: str = "", after: str = "") -> list[str]:
        """What blocks of a page print, each run with these commands around it."""
        path = ":".join((self.path("bin"), BUILD, ROOT + "/build/node/node_modules/.bin", os.environ["PATH"],
                         ROOT + "/build/npm/usr/bin"))
        printed = pages.run([before + self.here(block.group(1)) + after for block in found], self.dir, self.home,
                            {**os.environ, **self.variables, "PATH": path}, 10 * WAIT)
        return [self.there(INSTALLERS_REMARKS.sub("", text)) for text in printed]

    def follow(self, page: str) -> str:
        """Saves the files of a page, runs its commands and says where they print something else. WRITE_PAGES=1 corrects the page."""
        text = pages.read(page)
        for name, body in pages.files(text).items():
            with open(os.path.join(self.home, name), "w", encoding="utf-8") as file:
                file.write(self.here(body))
        found = pages.blocks(text)
        printed = self.run(found)
        if os.environ.get("WRITE_PAGES"):
            pages.write(page, pages.written(text, found, printed))
            return ""
        return "".join(pages.differences(found, printed))

    def admit(self) -> None:
        """The certificate and the gallery for a page that goes on from the first answer of docs/integrate.md."""
        block, = pages.blocks(pages.read("docs/install.md#a-certificate-for-the-examples"))
        pages.run([self.here(block.group(1))], self.dir, self.home,
                  {**os.environ, "PATH": "%s:%s:%s" % (self.path("bin"), BUILD, os.environ["PATH"])}, WAIT)

    def enrol(self, subject: str) -> None:
        """Somebody whom a page expects in the gallery."""
        done = run(BUILD + "/biomatch", "enrol", "trial", subject, "document.jpg", "--purpose=trial", "--ca=ca.pem", "--cert=lane.pem",
                   "--key=lane.key", "--target=localhost:%d" % self.daemon.port, cwd=self.home)
        assert done.returncode == 0, done.stderr
