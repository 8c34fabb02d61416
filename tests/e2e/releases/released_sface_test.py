#!build/venv/bin/python3 -B
# Needs: sface
# Build: release
"""A store of SFace that a release left opens whole: sealed segments, pictures, cases, a chain of backups and an audit archive."""
from __future__ import annotations

import json
import os
import struct
import tarfile
import unittest

import support  # noqa: F401
import dumps
from casework import DIFFERENT, Officer, each
from harness import SFACE
from released_sface import DIMENSION, ENCOUNTERS, ERASED, LINKS, OFFICER, SUBJECTS, Sface, face
from released_store import Upgraded
from releases import having, released, soon_after
from served import Client, read


class UpgradedSface(Upgraded, Sface):
    maxDiff = None

    def __str__(self) -> str:
        return "those who upgrade from %s keep their store of SFace, its backups and its archive" % self.release

    def test_upgradedsface(self) -> None:
        with tarfile.open(released(self.release, "sface.tar.xz")) as tar:
            tar.extractall(self.dir)
        self.known = json.loads(read(self.path("sface.json")))
        self.environment = soon_after(self.known["made"])
        self.check_archive()
        self.check_store()
        self.decide_cases()
        self.archive()
        self.check_archive()
        self.end()
        self.check_new_link()
        # A pack that an operator has fetched keeps the manifest of its time.
        os.symlink(SFACE + "/model", self.path("model"))
        self.pack = self.dir
        self.write("biomatchd.yaml", self.configuration())
        self.restore(LINKS[-1])
        self.check_store()
        self.end()

    def digest(self) -> str:
        return self.offline("--fsck", "--digest", "--public-key", self.path("audit.pem")).splitlines()[-1]

    def restore(self, link: str) -> None:
        self.empty_store()
        self.offline("--restore=" + self.path(link), "--key=" + self.path("backup.key"))

    def check_archive(self) -> None:
        self.in_archive("verify", "--first=1")
        for receipt in self.known["receipts"]:
            self.in_archive("prove", receipt)
        self.assertTrue(self.known["erased"])
        self.assertEqual(self.archived_of_erased()[:len(self.known["erased"])], self.known["erased"])

    def check_store(self) -> None:
        """Leaves the daemon running."""
        self.digest()
        self.serve_restored()  # the frozen store was loaded from a dump
        self.assertEqual(self.look(), self.known["seen"])
        self.check_templates()

    def check_templates(self) -> None:
        """Every drawn template is there, but for those of the erased subject. The store rounds them to 20 bits."""
        self.offline("--dump=" + self.path("now"), "--key=" + self.path("backup.pub"))
        records = dumps.records(dumps.unseal(read(self.path("now")), read(self.path("backup.key"))))
        os.unlink(self.path("now"))
        found = {(record.subject.subject_id, encounter.facts.encounter_id): encounter.template for _, record in records
                 if record.subject.subject_id in SUBJECTS for encounter in record.subject.encounters}
        self.assertEqual(set(found), {(subject, "e%d" % n) for subject in SUBJECTS if subject != ERASED for n in range(ENCOUNTERS)})
        for subject, parity, template in {(subject, int(name[1:]) % 2, template) for (subject, name), template in found.items()}:
            pairs = zip(*(struct.unpack("<%df" % DIMENSION, each) for each in (template, face(subject, parity))))
            self.assertLess(max(abs(a - b) for a, b in pairs), 1e-5, subject)

    def decide_cases(self) -> None:
        """An officer decides the open case, and the one that was claimed before the upgrade."""
        before = {kept["case"]["state"]: case for case, kept in self.known["seen"]["cases"].items()}
        senior = Officer(Client(self, self.daemon.port, "admin", host="127.0.0.1"), "senior", 99, "work")
        queue = senior.ask("ListCases", queue=True).cases
        self.assertCountEqual([case.case_id for case in queue], [before["CASE_STATE_OPEN"], before["CASE_STATE_CLAIMED"]])
        self.call("Case", "ClaimCase", "admin", request_id="claim-now", case_id=before["CASE_STATE_OPEN"], **OFFICER)
        pictures = {case: now["picture"] for case, now in self.cases().items()}
        self.assertEqual([pictures[before["CASE_STATE_" + state]] for state in ("OPEN", "CLAIMED", "DECIDED")], [["gwen"], ["gwen"], ["fay"]])
        for state, finding in (("OPEN", "TURNED_AWAY"), ("CLAIMED", "SAME")):
            self.call("Case", "DecideCase", "admin", request_id="decide-" + state, case_id=before["CASE_STATE_" + state],
                      finding="CASE_FINDING_" + finding, **OFFICER)
        decided = self.call("Case", "ListCases", "admin", purpose="work", state="CASE_STATE_DECIDED")["cases"]
        self.assertEqual({case["case_id"] for case in decided}, set(before.values()))
        findings = each(**dict.fromkeys(senior.get(before["CASE_STATE_DECIDED"]).candidates, DIFFERENT))
        review = senior.ask("ReviewCase", before["CASE_STATE_DECIDED"], candidates=findings, note="confirmed").reviewed
        self.assertEqual([opinion.officer for opinion in review.opinions], [OFFICER["officer"], "senior"])

    def check_new_link(self) -> None:
        """The release's chain is continued, and restores the store of today."""
        digest = self.digest()
        self.assertIn("only the changes since", self.link("chain/3.backup"))
        self.restore("chain/3.backup")
        self.assertEqual(self.digest(), digest)


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite(UpgradedSface(release) for release in having("sface.tar.xz"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
