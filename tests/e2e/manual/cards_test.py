#!build/venv/bin/python3 -B
# Build: release
"""docs/cards.md as it is printed, the example of a station under config/cards.yaml, and a gate that is added."""
import io
import os
import re
import shutil
import subprocess
import sys
import unittest

from PIL import Image

import support  # noqa: F401
from followed import Followed
from harness import DATA, ROOT, WAIT, needs, wait_for
from served import read

AS = 'as() { biomatch "${@:2}" --cert="$1.pem" --key="$1.key"; }\n'
OFFICER = AS + "as officers/office/officer/%d cases "


def portrait(person: int, look: str = "neutral") -> str:
    return "%s/faces/london/%03d/%03d_%s.jpg" % (DATA, person, person, look)


class CardsTest(Followed):
    def station(self, subject: str, *frames: str) -> "subprocess.Popen[str]":
        return self.enterContext(subprocess.Popen(
            [sys.executable, "-B", ROOT + "/docs/examples/python/station.py", "localhost:%d" % self.port, "certificates/ca.pem",
             "certificates/office/counter/2", subject, subject + ".jpg", *frames],
            cwd=self.dir, env={**os.environ, "PYTHONPATH": ROOT + "/clients/python"}, stdout=subprocess.PIPE, text=True))

    def ended(self, station: "subprocess.Popen[str]", status: int) -> str:
        said = station.communicate(timeout=WAIT)[0]
        self.assertEqual(station.returncode, status, said)
        return said

    def decide(self, finding: str, *officers: int) -> None:
        def waiting() -> list[str]:
            listed, = self.shell(OFFICER % 1 + "list --queue")
            return re.findall(r"(?m)^[0-9a-f]+-[0-9a-f]{16}", listed)
        wait_for(waiting, "a case")
        case, = waiting()
        for officer in officers:
            self.shell(OFFICER % officer + "claim " + case, OFFICER % officer + f"decide {case} {finding}")

    @needs("data")
    def test_page_and_station(self) -> None:
        collector, renewed, new, other, applicant = 3, 5, 7, 9, 11  # Their smiles meet the rules for portraits, too.
        shutil.copy(portrait(applicant), self.path("applicant.jpg"))
        shutil.copy(portrait(applicant, "smiling"), self.path("again.jpg"))
        shutil.copy(portrait(renewed, "smiling"), self.path("photos/R1.jpg"))
        self.assertLessEqual(len(read(ROOT + "/config/cards.yaml").splitlines()), 100)
        self.follow("docs/cards.md")

        Image.open(portrait(new)).resize((300, 300)).save(self.path("far.jpg"))
        self.assertRegex(self.ended(self.station("N1", "far.jpg", portrait(new)), 0), r"(?s)closer.*receipt.*make the card")
        card = Image.open(io.BytesIO(read(self.path("N1.jpg"))))
        self.assertEqual(card.width * 45, card.height * 35)
        self.assertNotIn("officer", self.ended(self.station("R1", portrait(renewed)), 0))

        station = self.station("N2", portrait(new, "smiling"))
        self.decide("same", 1, 2)
        self.assertRegex(self.ended(station, 3), r"(?s)wait for the officer.*call an officer")
        self.assertFalse(os.path.exists(self.path("N2.jpg")))
        station = self.station("N1", portrait(other))
        self.decide("different", 2)
        self.ended(station, 3)

        self.ended(self.station("N3", portrait(collector)), 0)
        kiosk, listed, audited, doctor = self.shell(
            AS + "as certificates/office/kiosk/1 verify residents N3 " + portrait(collector, "smiling"),
            "as officers/office/registrar/1 subject list residents",
            "as auditor audit query --operation=Enrol", "biomatch doctor || true")
        self.assertRegex(kiosk, "decision +MATCH")
        self.assertCountEqual([line.split()[0] for line in listed.splitlines()], ["A100", "N1", "N3", "R1"])
        self.assertIn("DUPLICATE", audited)
        self.assertRegex(doctor, r"go live +not yet; mend: backup key, backup, copy, archive\n")

    def test_a_gate_is_added(self) -> None:
        self.shell("biomatch init --policy=hongkong --officer=Chan", "biomatch cert estate certificates --site=lo-wu", "systemctl start biomatchd")
        self.follow("docs/operate.md#add-a-gate")

    def test_a_name_that_the_policy_lacks_gets_a_remark(self) -> None:
        def remark(name: str, ca: str = "pki/ca") -> str:
            said, = self.shell(f"biomatch cert endpoint {ca} {name.replace('/', '-')} biomatch://{name}")
            return said.partition("wrote")[0]

        self.shell("biomatch init", "biomatch cert ca beside")
        self.assertEqual(remark("example/hall/trial/1"), "")
        self.assertIn('no purpose of the policy has the class "trail"', remark("example/hall/trail/1"))
        self.assertIn('another deployment: "example", not "exmaple"', remark("exmaple/hall/trial/1"))
        self.assertIn('the class "gate"', remark("example/hall/gate/1", "beside"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
