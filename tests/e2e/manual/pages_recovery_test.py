#!build/venv/bin/python3 -B
# Build: release
"""docs/recovery.md, followed as it is printed, on two machines. The disasters happen between its blocks."""
import json
import os
import shutil
import signal
import unittest

import support  # noqa: F401
from harness import own_port, run, wait_for
from served import PEOPLE, read
from shipped import Shipped, pages

SECTIONS = "docs/recovery.md#restore-from-a-backup", "docs/recovery.md#a-lost-machine", "docs/runbook.md#a-damaged-record"
FIRST_DAY = """
openssl genpkey -algorithm X25519 -out backup.key
openssl pkey -in backup.key -pubout -out /etc/biomatchd/backup.pub
biomatch cert endpoint /etc/biomatchd/pki/ca /etc/biomatchd/pki/standby biomatch://example/airport/standby/1
biomatch reload --purpose=administration
biomatch gallery create residents --purpose=administration
biomatch enrol residents K1 document.jpg --purpose=migration
biomatch enrol residents K2 {people}/bea/01.jpg --purpose=migration
biomatch enrol residents K3 {people}/fay/01.jpg --purpose=migration
mkdir backups siem
biomatchd --backup=backups/night.backup --key=/etc/biomatchd/backup.pub
ln -s night.backup backups/newest
biomatch subject delete residents K1 --purpose=administration
biomatch subject hold residents K2 "HCAL 2/2026" --purpose=legal-hold
biomatch audit follow --once --purpose=audit --profile=lee | sed 's/^/Dec 28 12:00:00 one biomatch-audit /' | gzip >siem/syslog.gz
""".format(people=PEOPLE)
LOSS = "systemctl stop biomatchd; rm -r /var/lib/biomatchd/*"


class Machine(Shipped):
    """Both machines share the operator's home."""

    second_port = 0

    def differing(self):
        return (("/var/lib/biomatchd", self.path("store")), ("two.example:8443", "localhost:%d" % self.second_port), *super().differing())

    def shell(self, commands):
        return self.run(pages.blocks("```sh\n%s\n```\n" % commands))[0]

    def damage(self, mark):
        self.shell("systemctl stop biomatchd")
        data = read(self.path("store/data.mdb"))
        with open(self.path("store/data.mdb"), "r+b") as file:
            file.write(data.replace(mark, bytes([mark[0] ^ 1]) + mark[1:]))
        self.shell("systemctl start biomatchd")

    def knows(self, subject):
        return not self.shell("biomatch subject show residents %s --purpose=administration --target=localhost:8443 >found 2>&1 || echo no" % subject)


class Recovery(unittest.TestCase):
    def test_page(self):
        # golive_test.py follows the blocks that need the offline copy or an estate.
        found = [block for block in pages.blocks_of(*SECTIONS) if "tar -C" not in block[1] and "cert estate" not in block[1]]
        Machine.second_port = own_port(self)
        one = Machine(self.addCleanup, port=own_port(self))
        os.environ["HOME"] = one.home
        one.run(pages.blocks(pages.read("docs/operate.md#add-administrators"))[:2])
        one.shell(FIRST_DAY + LOSS)

        printed = one.run(found[:1])
        two = self.add_standby(one)
        wait_for(lambda: two.knows("K1"), "the standby")
        printed += one.run(found[1:4])
        wait_for(lambda: not two.knows("K1"), "the erasure on the standby")

        os.kill(int(read(one.path("pid"))), signal.SIGKILL)  # A lost machine hands nothing over.
        one.shell("rm -r /var/lib/biomatchd/*")
        two.shell("sed -i 's/localhost:[0-9]*/two.example:8443/' ~/.config/biomatch/profiles.yaml")
        printed += two.run(found[4:6])
        two.shell("biomatch enrol residents K4 document.jpg --site=marked-encounter --purpose=migration")
        printed += one.run(found[6:7])
        wait_for(lambda: one.knows("K4"), "the new machine")
        self.assertFalse(one.knows("K1"))

        two.damage(b"marked-encounter")
        printed += two.run(found[7:10])
        wait_for(lambda: two.knows("K4"), "the mended record")
        entries = two.shell("biomatch audit follow --once --purpose=audit --profile=lee 2>notes").splitlines()
        two.damage(bytes.fromhex(json.loads(entries[3])["salt"]))
        printed += two.run(found[10:])
        if os.environ.get("WRITE_PAGES"):
            pages.rewrite(SECTIONS, found, printed)
        else:
            self.assertEqual("".join(pages.differences(found, printed)), "")

    def add_standby(self, one):
        two = Machine(self.addCleanup, home=one.home, port=Machine.second_port)
        two.shell(LOSS)
        shutil.rmtree(two.path("pki"))
        copied = run("cp", "-rp", *map(one.path, ("pki", "store.key", "audit.key", "audit.pem", "policy.yaml", "backup.pub")), two.dir)
        self.assertEqual(copied.returncode, 0, copied.stderr)
        one.shell("biomatchd --backup=first.backup --key=/etc/biomatchd/backup.pub")
        two.write("biomatchd.yaml", read(two.path("biomatchd.yaml")).decode() + one.here(
            'follow: {leader: "localhost:8443", purpose: standby, certificate: pki/standby.pem, private_key: pki/standby.key, ca: pki/ca.pem}\n'))
        two.shell("biomatchd --restore=first.backup --key=backup.key; systemctl start biomatchd")
        return two


if __name__ == "__main__":
    unittest.main(verbosity=2)
