#!build/venv/bin/python3 -B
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
from shipped import Shipped, pages

ZONE = (b"\x61\x5b\x5f\x1f\x58P<D<<ERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<"
        b"L898902C36D<<7408122F1204159ZE184226B<<<<<10")
REFUSED = r"""```sh
pki=/etc/biomatchd/pki
sudo biomatch cert endpoint $pki/ca counter biomatch://example/airport/arrival-counter/1
sudo biomatch cert endpoint $pki/ca gate biomatch://example/airport/echannel-departure/1
sudo biomatch cert endpoint $pki/ca desk biomatch://example/airport/registrar/1 --officer="Ho Mei Ling" --rank=3
sudo cat $pki/ca.pem >ca.pem
sudo biomatch gallery create arrivals --purpose=administration --target=localhost:8443 --ca=ca.pem \
    --cert=$pki/admin.pem --key=$pki/admin.key >created.txt
as() { biomatch "${@:2}" --target localhost:8443 --ca ca.pem --cert "$1.pem" --key "$1.key"; }
as counter enrol arrivals K1234567 document.jpg | grep outcome
as gate verify arrivals K1234567 stranger.jpg --json >answer.json || true
case=$(jq -r .attempt_case_id answer.json)
as desk cases claim $case >case.txt
as desk cases decide $case different | grep '^finding '
as gate verify arrivals K1234567 live.jpg | grep -E '^(decision|reason)' || true
```
"""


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
        self.assertEqual(service.follow("docs/officers.md#set-up-cases"), "")

    def test_guards(self) -> None:
        """A stranger has used a traveller's passport at a gate, and an officer has found DIFFERENT."""
        service = Shipped(self.addCleanup)
        pathlib.Path(service.home, "stranger.jpg").write_bytes(read(PEOPLE + "/bea/01.jpg"))
        self.assertIn("EARLIER_FINDING", service.run(pages.blocks(REFUSED))[0])
        self.assertEqual(service.follow("docs/officers.md#unblock-a-person"), "")

    def test_lanes(self) -> None:
        service = self.service()
        service.enrol("K1234567")
        self.assertEqual(service.follow("docs/integrate.md#walk-through"), "")

    def test_documents(self) -> None:
        service = self.service(more="documents: {csca: csca}\n", prepare=self.issue)
        self.assertEqual(service.follow("docs/decisions.md#passports"), "")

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
