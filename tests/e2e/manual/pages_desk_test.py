#!/usr/bin/python3 -B
# Needs: node
# Build: release
"""Pages for which a reader has more than two photographs, followed as they are printed, with the shipped policy."""
import os
import pathlib
import unittest
from typing import Any

import support  # noqa: F401
from country import Country
from harness import BUILD, run
from served import GROUP, PEOPLE, dg2, read, retaken
from shipped import Shipped

ZONE = (b"\x61\x5b\x5f\x1f\x58P<D<<ERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<"
        b"L898902C36D<<7408122F1204159ZE184226B<<<<<10")


class Desk(unittest.TestCase):
    def service(self, **options: Any) -> Shipped:
        service = Shipped(self.addCleanup, **options)
        service.admit()
        return service

    def test_cases(self) -> None:
        service = self.service()
        for n in 1, 2, 3:
            pathlib.Path(service.home, "crowd%d.jpg" % n).write_bytes(retaken(read(GROUP)))
        service.enrol("K1234567")
        self.assertEqual(service.follow("docs/cases.md"), "")

    def test_guards(self) -> None:
        """The page's last section makes the traveller whom its first one frees."""
        service = Shipped(self.addCleanup)
        pathlib.Path(service.home, "stranger.jpg").write_bytes(read(PEOPLE + "/bea/01.jpg"))
        for section in "practise-on-a-test-installation", "why-was-this-person-refused":
            self.assertEqual(service.follow("docs/guards.md#" + section), "")

    def test_lanes(self) -> None:
        service = self.service()
        service.enrol("K1234567")
        self.assertEqual(service.follow("docs/lanes.md"), "")

    def test_documents(self) -> None:
        service = self.service(more="documents: {csca: csca}\n", prepare=self.issue)
        self.assertEqual(service.follow("docs/pictures.md#passports"), "")

    def issue(self, service: Shipped) -> None:
        """A passport of a country that the service trusts, and what the countries publish."""
        germany, utopia = Country(service.path("germany"), "DE"), Country(service.path("utopia"))
        germany.list_revoked()
        photograph = dg2(read(service.home + "/document.jpg"))
        files = {"chip.dg1": ZONE, "chip.dg2": photograph, "chip.sod": germany.sign(photograph, dg1=ZONE),
                 "germany.ml": germany.list_masters(germany), "csca-germany.pem": read(germany.path("csca.pem")),
                 "pkd.ldif": b"dn: c=DE\ncertificateRevocationList;binary:: %s\n" % b"".join(read(germany.path("crl.pem")).splitlines()[1:-1]),
                 "bilateral/utopia.cer": read(utopia.path("csca.pem"))}
        os.mkdir(service.home + "/bilateral")
        for name, data in files.items():
            with open(os.path.join(service.home, name), "wb") as file:
                file.write(data)
        done = run(BUILD + "/biomatch", "csca", "import", germany.path("csca.pem"), "--out=" + service.path("csca"))
        self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
