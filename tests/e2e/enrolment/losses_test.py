#!build/venv/bin/python3 -B
# Build: release
# Pack: faceplugin
# Workers: real
"""Every step of a move to another pack names the protections that the move loses."""
import json
import os
import re
import unittest

import yaml

import support  # noqa: F401
from harness import BUILD, MODEL, PACK, run
from served import read
from staging import Staged
from turned import copy_pack

LOST = ["liveness networks", "the default liveness threshold", "the cameras' liveness thresholds", "the recognisability check", "overprints"]


def named(text: str) -> list[str]:
    return re.findall(r"loses +([a-z][^:\n]*):", text)


class LossesTest(Staged):
    workers = 1

    def configuration(self, more: str = "") -> str:
        if not os.path.exists(self.path("used")):
            copy_pack(self.path("used"), [])
            network = yaml.safe_load(read(PACK + "/manifest.yaml"))["liveness"]
            self.write("used/liveness.yaml", yaml.safe_dump({"cut": "box", "light": "unchanged", "lenient": 0.27,
                                                             "networks": [network, {**network, "margin": 4}]}))
        return super().configuration(more).replace(PACK, self.path("used"))

    def step(self, *words: str, who: str = "admin") -> list[str]:
        done = run(BUILD + "/biomatch", "model", *words, "--purpose=office", *self.client_options(self.daemon.port, who))
        self.assertEqual(done.returncode, 0, done.stderr)
        return named(done.stdout)

    def test_every_step(self) -> None:
        self.assertEqual(self.daemon.events("staged_pack_loses"), len(LOST))
        done = self.check()
        self.assertEqual((done.returncode, named(done.stderr)), (0, LOST))
        self.assertIn("it lacks 1 of the 2 in use", done.stderr)
        self.assertIn("usable, but the staged pack turned/2.0 loses 5 of the protections of " + MODEL, done.stdout)
        found = json.loads(run(BUILD + "/biomatch", "doctor", "--config=" + self.path("biomatchd.yaml"), "--json").stdout)
        self.assertEqual(named("\n".join(one["found"] for one in found if one["verdict"] == "warn")), LOST)

        self.assertEqual((self.step("stage"), self.step("drop", "turned/2.0")), (LOST, []))
        self.daemon.wait_until_idle()
        self.assertEqual((self.step("stage"), self.step("status")), (LOST, LOST))
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        for who in ("admin", "second"):
            self.assertEqual(self.step("cut-over", "turned/2.0", "100", "--officer=" + who, who=who), LOST)
        for _ in ("first", "repeated"):
            self.assertEqual(self.step("drop", MODEL, "--request-id=end"), LOST)

        # The configuration still names both packs, but the move is over.
        self.restart()
        done = self.check()
        self.assertEqual((done.returncode, named(done.stderr), self.daemon.events("staged_pack_loses")), (0, [], 0))

        # Another version of the model in use is compared, too.
        copy_pack(self.path("later"), [])
        self.assertEqual(self.daemon.stop(), 0)
        self.empty_store()
        self.write("biomatchd.yaml", self.configuration().replace("staged: next", "staged: later"))
        self.assertEqual(named(self.check().stderr), LOST[:3])


if __name__ == "__main__":
    unittest.main(verbosity=2)
