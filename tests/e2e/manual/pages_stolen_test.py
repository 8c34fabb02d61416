#!build/venv/bin/python3 -B
# Build: release
"""The steps after a theft, followed as they are printed. After each section, the test checks what a copy of the old key can still do."""
import os
import re
import shutil
import unittest

import support  # noqa: F401
from harness import own_port, wait_for
from shipped import Shipped, pages

FIRST_DAY = """
openssl genpkey -algorithm X25519 -out backup.key
openssl pkey -in backup.key -pubout -out /etc/biomatchd/backup.pub
biomatch cert endpoint /etc/biomatchd/pki/ca counter biomatch://example/airport/arrival-counter/1
biomatch gallery create arrivals --purpose=administration
biomatch enrol arrivals K1234567 document.jpg --purpose=border-arrival --cert=counter.pem --key=counter.key
cp -p ~/.config/biomatch/{chan,wong}.* .
mkdir -m 700 backups
systemctl start biomatchd-backup
"""
NIGHTLY = "biomatchd --nightly=$HOME/backups --key=/etc/biomatchd/backup.pub --nights=14 --whole-every=7 >nightly.log 2>&1"
DRILL = """
rm -rf drill
mkdir -m 700 drill
sed "s|^  path: .*|  path: $PWD/drill\\n  key: %s|" /etc/biomatchd/biomatchd.yaml >/etc/biomatchd/drill.yaml
biomatchd --config=/etc/biomatchd/drill.yaml --restore="$(ls backups/*.backup | tail -n 1)" --key=%s
"""


class Robbed(Shipped):
    def differing(self) -> tuple[tuple[str, str], ...]:
        return (("systemctl start biomatchd-backup", NIGHTLY), ("chgrp biomatch", "chgrp $(id -g)"),
                ("/var/lib/biomatchd", self.path("store")), *super().differing())

    def there(self, text: str) -> str:
        """The path of the store's key begins like that of the store."""
        return super().there(text.replace(self.path("store.key"), "/etc/biomatchd/store.key"))

    def shell(self, commands: str) -> str:
        return self.run(pages.blocks("```sh\n%s\n```\n" % commands))[0]

    def succeeds(self, commands: str) -> bool:
        return not self.shell("(%s) >said 2>&1 || echo no" % commands)

    def admits(self, name: str) -> bool:
        return self.succeeds("biomatch health --cert=%s.pem --key=%s.key" % (name, name))

    def restores(self, store_key: str, backup_key: str) -> bool:
        return self.succeeds(DRILL % (store_key, backup_key))


class Stolen(unittest.TestCase):
    def follow(self, section: str) -> None:
        self.assertEqual(self.service.follow(section), "")

    def test_page(self) -> None:
        service = self.service = Robbed(self.addCleanup, port=own_port(self))
        os.environ["HOME"] = service.home
        service.run(pages.blocks(pages.read("docs/operate.md#add-administrators"))[:2])
        service.shell(FIRST_DAY)
        self.revoke("docs/recovery.md#a-stolen-endpoint", "counter")
        wait_for(lambda: "certificates_taken" in service.daemon.log(), "the event that the page names")
        self.follow("docs/recovery.md#a-stolen-card-or-password")
        self.revoke("docs/runbook.md#a-stolen-administrators-key", "chan")
        self.follow("docs/runbook.md#a-stolen-server-key")
        self.assertNotEqual(service.shell("cat stolen-server/server.key"), service.shell("cat /etc/biomatchd/pki/server.key"))
        self.replace_audit_key()
        self.follow("docs/runbook.md#a-stolen-backup-key")
        self.assertEqual([service.restores("store.key", key) for key in ("backup.key", "stolen-backup.key")], [True, False])
        self.replace_store_key()
        self.revoke("docs/runbook.md#a-stolen-ca-key", "wong")

    def revoke(self, section: str, name: str) -> None:
        self.assertTrue(self.service.admits(name))
        self.follow(section)
        wait_for(lambda: not self.service.admits(name), name + " to be refused")
        self.assertTrue(self.service.succeeds("biomatch health"))

    def replace_audit_key(self) -> None:
        """An export from the new head on needs only the new public key."""
        self.follow("docs/runbook.md#a-stolen-audit-key")
        both = self.service.shell("biomatch audit verify after.audit --public-key=stolen-audit/audit.pem --public-key=/etc/biomatchd/audit.pem")
        head, = re.findall(r"(?m)^head +(\d+):", both)
        self.service.shell("biomatch audit export later.audit --first=%s --purpose=audit --profile=lee" % head)
        verified = [self.service.succeeds("biomatch audit verify later.audit --first=%s --public-key=%s/audit.pem" % (head, folder))
                    for folder in ("/etc/biomatchd", "stolen-audit")]
        self.assertEqual(verified, [True, False])

    def replace_store_key(self) -> None:
        """The new store keeps the revocations, even without their file."""
        shutil.move(self.service.path("pki/ca.crl"), self.service.home)
        self.follow("docs/runbook.md#a-stolen-store-key")
        keys = ("store.key", "/var/lib/biomatchd-stolen/store.key")
        self.assertEqual([self.service.restores(key, "backup.key") for key in keys], [True, False])
        self.assertFalse(self.service.admits("counter"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
