#!build/venv/bin/python3 -B
# Build: release
"""What `biomatch node prepare` gives a new node, and what it refuses. fire_test.py starts such nodes."""
from __future__ import annotations

import json
import re
import shlex
import sys
import tempfile
import unittest
from pathlib import Path

import yaml

import support  # noqa: F401
from harness import PACK, ROOT, run
from outages_hosts import Server

sys.path.insert(0, ROOT + "/tests")
import pages  # noqa: E402

PAGE = pages.read("docs/machines.md#set-up-a-cluster") + pages.read("docs/machines.md#add-or-rebuild-a-node")
POLICY = """version: one
deployment: example
keep_audit: for ever
purposes:
  - {name: chief, legal_basis: law, classes: [admin], operations: [admin, backup], galleries: ["*"], officers: authenticated}
  - {name: backup, legal_basis: law, classes: [backup], operations: [backup]}
"""


class NodePrepareTest(unittest.TestCase):
    def setUp(self) -> None:
        """The first node has the configuration of the page, and every key that must stay there."""
        self.first = first = Server(self, Path(self.enterContext(tempfile.TemporaryDirectory())).resolve() / "hall-1")
        (first.root / "policy.yaml").write_text(POLICY)
        first.sh(f"""biomatch init hall-1.example localhost --policy=policy.yaml --officer='Chan Tai Man' --pack={PACK}
                     biomatch cert key /var/lib/biomatchd/dated.key
                     cd /etc/biomatchd; mkdir copy; cp audit.pem archive.pub
                     for file in pgpass postgresql-ca.pem copy/key pki/archive.key pki/siem.key backup.key; do echo $file >$file; done""")
        self.config = Path(first.path("biomatchd.yaml"))
        self.alone = self.config.read_text()
        first.configure(store=yaml.safe_load(first.here(re.search(r"(?s)```yaml\n(.*?)```", PAGE)[1]))["store"])

    def prepare(self, *words: str, status: int = 0) -> str:
        return self.first.sh("biomatch node prepare %s 2>&1" % shlex.join(words), (status,))

    def test_the_node_gets_its_own_keys_and_only_the_shared_ones(self) -> None:
        printed = self.prepare("hall-2", "hall-2", "hall-2.example")
        new, etc = self.first.root / "hall-2", Path(self.first.dir)
        self.assertEqual(sorted(str(path.relative_to(new)) for path in new.rglob("*") if path.is_file()), [
            "dated.key", "etc/audit.key", "etc/audit.pem", "etc/biomatchd.yaml", "etc/pgpass", "etc/pki/ca.pem", "etc/pki/server.key",
            "etc/pki/server.pem", "etc/policy.yaml", "etc/postgresql-ca.pem", "etc/store.key", "join.key", "join.pem"])
        self.assertEqual([path for path in (new, *new.rglob("*.key")) if path.stat().st_mode & 0o077], [])
        self.assertEqual([(new / "etc" / name).read_bytes() == (etc / name).read_bytes() for name in ("store.key", "audit.key", "pki/server.key")],
                         [True, False, False])
        self.assertEqual((new / "dated.key").read_bytes(), (self.first.store / "dated.key").read_bytes())
        self.assertEqual((etc / "archive.pub").read_text(), (new / "etc/audit.pem").read_text() + (etc / "audit.pem").read_text())
        self.assertIn("biomatch://example/head-office/backup/1", run("openssl", "x509", "-text", "-in", str(new / "join.pem")).stdout)
        steps = printed[printed.index("Next, "):].replace(str(self.first.root), "").replace(":%d" % self.first.port, ":8443")
        for line in re.sub(r"  biomatch packs .*\n| [0-9A-F]{20,}", "", steps).splitlines():
            self.assertIn("\n   " + line, PAGE)

    def test_only_the_name_changes_in_the_configuration(self) -> None:
        before = "# hall-1 is the first\n" + self.config.read_text()
        for n, written in enumerate(("hall-1", "'hall-1'", '"hall-1"')):
            self.config.write_text(before.replace("node: hall-1", "node: %s # was hall-1" % written))
            self.assertEqual(json.loads(self.first.sh(f"biomatch node prepare {n} 'Hall: 2' two.example --json")), {"folder": str(n)})
            self.assertEqual((self.first.root / f"{n}/etc/biomatchd.yaml").read_text(), before.replace("node: hall-1", 'node: "Hall: 2" # was hall-1'))

    def test_nodes_that_search_together_and_a_ca_from_the_offline_copy(self) -> None:
        self.config.write_text(self.config.read_text().replace("node: hall-1", "node: hall-1\n    peers: hall-1.example:8443"))
        self.first.sh("""cd /etc/biomatchd/pki; rm server.*; biomatch cert server ca server hall-1.example biomatch://example/hall/node/1
                         mkdir ~/safe; cp ca.* ~/safe; rm ca.key""")
        self.assertIn("pki/ca.key: is missing", self.prepare("two", "two", "two.example", status=6))
        self.assertIn("no HOST is an endpoint", self.prepare("two", "two", "two.example", "--signer=safe/ca"))
        printed = self.prepare("three", "three", "three.example", "biomatch://example/hall/node/3", "--signer=safe/ca")
        self.assertEqual(("no HOST" in printed, "--join=hall-1.example:" in printed), (False, True))
        self.assertIn("DNS:three.example, URI:biomatch://example/hall/node/3, DNS:localhost",
                      self.first.sh("openssl x509 -text -in three/etc/pki/server.pem"))

    def test_refusals(self) -> None:
        trusted = Path(self.first.path("archive.pub")).read_text()
        for name in "", "n" * 65, 'a"b', "a\\b", "a\tb":
            self.assertIn("1 to 64 bytes", self.prepare("new", name, "two.example", status=2))
        self.assertIn("name is in use", self.prepare("new", "hall-1", "two.example", status=6))
        self.assertIn("name a new folder", self.prepare("etc", "two", "two.example", status=6))
        self.assertRegex(self.prepare("half", "two", "two example", status=2), "(?s)neither a DNS name.*half is incomplete")
        self.assertIn("node prepare", self.first.sh("biomatch standby prepare new two.example 2>&1", (6,)))
        self.first.write("policy.yaml", POLICY.replace("classes: [backup]", "classes: [admin]"))
        self.assertIn("backup and no other", self.prepare("new", "two", "two.example", status=6))
        kept = Path(yaml.safe_load(self.config.read_text())["store"]["path"], "policy.in-force")
        kept.write_text("# sha256\n" + POLICY)
        self.assertIn("not the policy in force", self.prepare("new", "two", "two.example", status=6))
        kept.unlink()
        self.config.write_text(self.alone)
        self.assertIn("not of a cluster", self.prepare("new", "two", "two.example", status=6))
        self.config.unlink()
        self.assertIn("cannot read", self.prepare("new", "two", "two.example", status=6))
        self.assertEqual(((self.first.root / "new").exists(), Path(self.first.path("archive.pub")).read_text()), (False, trusted))


if __name__ == "__main__":
    unittest.main(verbosity=2)
