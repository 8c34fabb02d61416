#!build/venv/bin/python3 -B
# Build: release
"""What users stored and exported with earlier releases opens whole: each has left a place, and what was seen there."""
from __future__ import annotations

import base64
import unittest

import grpc

import support  # noqa: F401
from casework import NOBODY
from harness import BUILD, run
from released_store import Upgraded, probe
from releases import RELEASES, Interface, having, released


class Store(Upgraded):
    def __str__(self) -> str:
        return "those who upgrade from %s keep what they stored" % self.release

    def test_store(self) -> None:
        self.check_exports()
        self.check_printed_policy()
        self.serve()
        self.check_seen()
        self.check_lanes()
        self.check_answers()
        self.check_attempt()
        self.end()
        self.offline("--fsck", "--public-key", self.path("audit.pem"))
        for name, option in (("backup", "restore"), ("dump", "load")):
            with self.subTest(name):
                self.empty_store()
                self.offline("--%s=%s" % (option, self.path(name)), "--key=" + self.path("backup.key"))
                self.serve_restored()
                # A dump has the people, and not what belongs to the store itself.
                self.check_seen(() if name == "backup" else ("cases", "policy"))
                if name == "backup":
                    self.check_lanes()
                self.end()

    def check_seen(self, without: tuple[str, ...] = ()) -> None:
        seen = self.observe()
        # The stored text stays, but the upgraded file stands in for it, and is described with today's defaults.
        for policy in seen.get("policy", {}), self.known["seen"].get("policy", {}):
            for purpose in policy.get("purposes", []):
                purpose.pop("settings", None)
        for what, before in self.known["seen"].items():
            if what not in without and what != "gallery staff":  # it got one more after this was noted
                with self.subTest(what):
                    self.assertEqual(seen[what], before)

    def check_printed_policy(self) -> None:
        """The store still has the release's format."""
        done, stored = self.biomatchd("--print-policy"), self.known["seen"].get("policy")
        self.assertEqual((done.returncode, done.stdout), (0, stored["policy"]) if stored else (78, ""), done.stderr)

    def check_lanes(self) -> None:
        """Lists, look-alikes, renewals and cases, if the release had them."""
        if "lanes" in self.known:
            self.maxDiff = None
            self.assertEqual(self.observe_lanes(), self.known["lanes"])

    def prove(self, log: str, receipts: list[str]) -> None:
        for receipt in receipts:
            done = run(BUILD + "/biomatch", "audit", "prove", self.path(log), receipt, "--public-key=" + self.path("audit.pem"))
            self.assertEqual(done.returncode, 0, receipt + done.stderr)

    def check_exports(self) -> None:
        """Evidence and files that others hold."""
        self.prove("audit.export", self.known["receipts"][:-1])
        done = run(BUILD + "/biomatch", "subject", "read-export", self.path("person.export"), self.path("person.key"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('"ada"', done.stdout)

    def check_answers(self) -> None:
        """What clients kept: request ids, templates, approvals, receipts."""
        again = self.call("Enrolment", "Enrol", purpose="gate", request_id="last-last", gallery="staff", subject_id="last",
                          reference=probe("hana/01.jpg"), encounter={"encounter_id": "last"})
        self.assertEqual(again, self.known["last"])
        found = self.call("Matching", "Verify", purpose="gate", gallery="residents", subject_id="ada",
                          probe={"template": self.known["template"]})
        self.assertEqual(found["decision"], "DECISION_MATCH")
        self.biomatch("verify", "residents", "ada", self.path("ada.template"), who="lane", purpose="gate")
        summary = self.enrol_folder()
        self.assertEqual((summary["created"], summary["exists"], summary["skipped"] > 0), (0, 0, True), "the report of an earlier run")
        self.biomatch("subject", "export", "residents", "ada", self.path("person.pub"), self.path("again.export"), who="second")
        with self.assertRaises(grpc.RpcError) as caught:
            self.call("Enrolment", "DeleteSubject", purpose="gate", request_id="held", gallery="staff", subject_id="lena")
        self.assertEqual(caught.exception.code(), grpc.StatusCode.FAILED_PRECONDITION)
        self.biomatch("audit", "export", self.path("now.export"))
        self.prove("now.export", self.known["receipts"])

    def check_attempt(self) -> None:
        """A further capture joins the open case, even if its release stored no list of captures, and leaves it its face."""
        for case, subject, _ in self.known["seen"].get("cases", []):
            if subject != "nobody":
                continue
            found = self.call("Matching", "Verify", purpose="doubt", gallery="residents", subject_id=subject,
                              probe={"image": {"data": base64.b64encode(NOBODY).decode()}})
            self.assertEqual(found["case_id"], case)
            self.call("Case", "ClaimCase", "admin", purpose="work", request_id="claim", case_id=case, officer="wong", rank=1)
            found = Interface(released(RELEASES[-1], "interface.binpb")).call(self.channels["admin"], "Case", "GetCase",
                                                                              {"purpose": "work", "case_id": case})
            self.assertEqual([one["reason"] for one in found["found"]["captures"]], ["REASON_NO_FACE", "REASON_NO_REFERENCE"])
            self.assertTrue(found["image"]["data"] == probe("lena/01.jpg")["image"]["data"])


def load_tests(_loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    return unittest.TestSuite(Store(release) for release in having("place.tar.xz"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
