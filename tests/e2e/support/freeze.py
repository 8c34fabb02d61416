#!build/venv/bin/python3 -B
# Pack: faceplugin
"""freeze.py BUILD RELEASE: keeps in tests/released what a build offers, for later versions to be held against.

An earlier release is never replaced, but it loses the files that are only compared with the previous release. All that it has
stored stays.
"""
from __future__ import annotations

import contextlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from harness import BUILD, ROOT
from released_answers import Answers
from released_findings import FindingsWriter
from released_gateways import MosipAnswers, OsiaAnswers
from released_log import Log
from released_models import Models
from released_records import records_of
from released_rotation import Rotation
from released_sface import SfaceWriter
from released_standby import Pair
from released_statuses import Statuses
from released_store import Upgraded, Writer
from releases import RELEASES, Interface, released
from served import read
from surface import Surface

RELEASE = sys.argv.pop(1)
FILES = ("biomatchd.yaml", "policy.yaml", "hongkong.yaml", "osia.yaml", "mosip.yaml")
PROGRAMS = ("c/gate.c", "python/gate.py", "python/receipt.py", "javascript/gate.mjs", "c/lane.c", "python/lane.py")
OF_PROGRAMS = ("names.txt", "interface.txt", "calls.txt", "statuses.txt", "gateways.txt", "config/biomatchd.yaml", "config/osia.yaml",
               "config/mosip.yaml")


def keep(name: str, found: list[str]) -> None:
    with open(released(RELEASE, name), "w", encoding="utf-8") as file:
        file.writelines(line + "\n" for line in found)


def copy_files() -> None:
    """The interface, the shipped configuration, and the examples, which are programs as users write them."""
    subprocess.run([os.path.join(ROOT, "build/node/node_modules/.bin/buf"), "build", ROOT + "/proto", "--exclude-source-info", "--output",
                    released(RELEASE, "interface.binpb")], check=True)
    os.mkdir(released(RELEASE, "config"))
    shutil.copy(ROOT + "/config/packs/faceplugin/manifest.yaml", released(RELEASE, "config"))
    for folder, names in (("config", FILES), ("docs/examples", PROGRAMS)):
        for name in names:
            to = released(RELEASE, os.path.basename(folder), name)
            os.makedirs(os.path.dirname(to), exist_ok=True)
            shutil.copy(os.path.join(ROOT, folder, name), to)


class Place(Writer):
    def setUp(self) -> None:
        self.dir = tempfile.mkdtemp(prefix="biomatch-released-")
        self.addCleanup(shutil.rmtree, self.dir)
        self.interface = Interface(released(RELEASE, "interface.binpb"))

    def runTest(self) -> None:
        self.write_all(released(RELEASE, "place.tar.xz"))


class ExitStatuses(Upgraded, Statuses):
    def test_exitstatuses(self) -> None:
        self.serve()
        keep("statuses.txt", self.statuses())


class Interfaces(Answers):
    def runTest(self) -> None:
        keep("interface.txt", sorted(self.interface()))


class Calls(Answers):
    def runTest(self) -> None:
        names = read(released(RELEASE, "names.txt")).decode()
        unary = re.findall(r"^node (\w+)\(request: .*: Promise<\w+Response>;$", names, re.M)
        self.assertIn("Verify", unary)
        keep("calls.txt", self.answers(unary))


class SecondModel(Upgraded, Models):
    def test_secondmodel(self) -> None:
        self.leave(released(RELEASE, "models.tar.xz"))


class SharedLog(Upgraded, Log):
    def test_sharedlog(self) -> None:
        self.leave(released(RELEASE, "log.tar.xz"))


class RotatedGallery(Upgraded, Rotation):
    def test_rotatedgallery(self) -> None:
        self.leave(released(RELEASE, "rotation.tar.xz"))


class Standby(Upgraded, Pair):
    def test_standby(self) -> None:
        self.leave(released(RELEASE, "standby.tar.xz"))


class StoreOfSface(Upgraded, SfaceWriter):
    def test_storeofsface(self) -> None:
        self.leave(released(RELEASE, "sface.tar.xz"))


class StoreWithFindings(Upgraded, FindingsWriter):
    def test_storewithfindings(self) -> None:
        self.leave(released(RELEASE, "findings.tar.xz"))


class Osia(OsiaAnswers):
    def runTest(self) -> None:
        keep("gateways.txt", list(self.answers()))
        self.leave_task(released(RELEASE, "tasks.tar.xz"))


class Mosip(MosipAnswers):
    def runTest(self) -> None:
        keep("gateways.txt", [*read(released(RELEASE, "gateways.txt")).decode().splitlines(), *self.answers()])


def fill_folder() -> bool:
    """Returns whether the release's folder is whole."""
    copy_files()
    keep("names.txt", sorted(Surface(ROOT, BUILD).names))
    keep("records.txt", records_of(ROOT))
    done = unittest.TextTestRunner(verbosity=2, failfast=True).run(unittest.TestSuite([
        Interfaces(), Calls(), Place(), ExitStatuses(RELEASE), SecondModel(RELEASE), SharedLog(RELEASE),
        RotatedGallery(RELEASE), Standby(RELEASE), StoreOfSface(RELEASE), StoreWithFindings(RELEASE), Osia(), Mosip()]))
    for _, reason in done.skipped:
        print("the release would lack a part that " + reason, file=sys.stderr)
    return done.wasSuccessful() and not done.skipped


def main() -> int:
    if os.path.exists(released(RELEASE)):
        print("tests/released has %s already, and no release is replaced; raise VERSION first" % RELEASE, file=sys.stderr)
        return 1
    os.mkdir(released(RELEASE))
    with contextlib.ExitStack() as undo:  # a part of a folder would count as the previous release
        undo.callback(shutil.rmtree, released(RELEASE))
        if not fill_folder():
            return 1
        undo.pop_all()
    shutil.rmtree(released(RELEASES[-1], "examples"))
    for name in OF_PROGRAMS:
        os.remove(released(RELEASES[-1], name))
    return 0


if __name__ == "__main__":
    sys.exit(main())
