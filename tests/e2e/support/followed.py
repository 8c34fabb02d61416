"""A machine with the packages and no service yet, on which a page's commands run as they are printed."""
import os
import shutil
import tempfile
import unittest

from harness import BUILD, PACK, ROOT, WAIT, Folder, own_port, run
from shipped import CONFIGURATION, DAEMON, SYSTEMCTL, pages

# The commands that work on the service's files get the configuration of this test.
BIOMATCH = f"""#!/bin/sh
case $* in init*--policy*) set -- "$@" --pack={PACK} ;; esac
case "$1 $2" in
"cert endpoint"|"cert ca") ;;
init*|cert*|doctor*|"policy close") set -- "$@" --config=%s ;;
*) set -- "$@" --timeout=3m ;;
esac
exec %s/biomatch "$@"
"""


class Followed(Folder, unittest.TestCase):
    def setUp(self) -> None:
        self.dir, self.port, self.ops = tempfile.mkdtemp(prefix="biomatch-followed-"), own_port(self), own_port(self)
        self.addCleanup(shutil.rmtree, self.dir)
        self.clean_offline()
        for name in ("store", "bin", "photos"):
            os.makedirs(self.path(name))
        shutil.copy(ROOT + "/config/policy.yaml", self.dir)
        config = self.path("biomatchd.yaml")
        self.write(config, (CONFIGURATION % (self.port, PACK, BUILD)).replace(":0", ":%d" % self.ops, 1))
        self.write("pid", "none")
        for name, text in (("biomatch", BIOMATCH % (config, BUILD)), ("biomatchd", DAEMON % (BUILD, config)), ("systemctl", SYSTEMCTL)):
            self.write("bin/" + name, text)
            os.chmod(self.path("bin/" + name), 0o755)
        self.addCleanup(run, self.path("bin/systemctl"), "stop", "biomatchd")

    def shell(self, *commands: str) -> list[str]:
        environment = {**os.environ, "PATH": self.path("bin") + ":" + os.environ["PATH"], "BIOMATCH_PROFILES": self.path("profiles.yaml")}
        return pages.run(commands, self.dir, self.dir, environment, 5 * WAIT)

    def follow(self, link: str) -> list[str]:
        """Runs the commands of a page or a section, which must print the lines that it shows."""
        found = pages.blocks(pages.read(link))
        printed = self.shell(*(block[1].replace("/etc/biomatchd", self.dir) for block in found))
        shown = [pages.shortened(text, block[2] or "") for text, block in zip(printed, found)]
        self.assertEqual(pages.differences(found, shown), [], "".join(printed))
        return printed
