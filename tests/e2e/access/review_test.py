#!build/venv/bin/python3 -B
"""There is one review of a policy, and every command presents the same findings. findings_test.c has each finding."""
import json
import os
import re
import subprocess
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import BUILD, PACK, ROOT, Place, own_port, run

BIOMATCH = BUILD + "/biomatch"
NO, LOCAL = 1, 6
STAFF = """version: one
deployment: example
keep_audit: for ever
purposes:
  - {name: office, legal_basis: law, classes: [admin], galleries: ["*"],
     operations: [admin, read, delete, read_policy, propose_policy, approve_policy]}
"""
# The officers of this card office would see no face, and its operator could not explain a refusal.
BLIND = STAFF + """\
  - {name: registration, legal_basis: law, classes: [station], operations: [enrol], galleries: [residents], pictures: attended,
     cases: {open: [faces_differ], keep: 30d}}
  - {name: collection, legal_basis: law, classes: [front-desk], operations: [verify], galleries: [residents], target_fmr: 0.001,
     pictures: unattended, pad: record, cases: {open: [refer], keep: 30d, keep_image: portrait}}
  - {name: casework, legal_basis: law, classes: [officer], operations: [cases], galleries: [residents]}
"""
FOUND = ["not ready: officers decide the cases of purpose registration without seeing the capture",
         "not ready: purpose registration stores no pictures, so officers have none on file to compare with",
         "not ready: officers of purpose casework may not see the pictures on file",
         "warning: purpose collection only records liveness: a print or a screen passes",
         "warning: no purpose allows history (to explain a refusal), audit (to read the audit log), report (to see the error rates), "
         "calibrate (to commission cameras)"]
SEEING = (BLIND.replace("keep: 30d}}", "keep: 30d, keep_image: portrait}, keep_image: portrait}")
          .replace("operations: [cases],", "operations: [cases], pictures_on_file: true,"))
MENDED = SEEING.replace(" pad: record,", "").replace("[admin, read,", "[admin, history, audit, report, calibrate, read,")


def findings(text: str) -> list[str]:
    return re.findall(r"(?m)^ *((?:not ready|warning): .*; do: .*)", text)


class ReviewTest(Place):
    policy = BLIND

    def check(self, policy: str, status: int, *more: str) -> "subprocess.CompletedProcess[str]":
        """Runs the command as on a laptop, which has no configuration and no pack."""
        self.write("draft.yaml", policy)
        done = run(BIOMATCH, "policy", "check", self.path("draft.yaml"), *more, env={"HOME": "/nonexistent"})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def serve(self, more: str = "") -> None:
        self.write("biomatchd.yaml", self.configuration(more).replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % own_port(self)))
        self.daemon = self.start()

    def doctor(self) -> list[dict[str, str]]:
        return list(json.loads(run(BIOMATCH, "doctor", "--json", "--config", self.path("biomatchd.yaml")).stdout))

    def test_every_command_prints_the_same_findings(self) -> None:
        lines = findings(self.check(BLIND, NO).stdout)
        self.assertEqual([line.split("; do: ")[0] for line in lines], FOUND)
        parts = [tuple(line.split(": ", 1)[1].split("; do: ")) for line in lines]
        self.assertEqual([(one["found"], one["fix"]) for one in json.loads(self.check(BLIND, NO, "--json").stdout)["findings"]], parts)
        self.assertEqual(findings(self.offline("--check-config")), lines)

        self.serve()
        self.assertEqual((self.daemon.events("policy_warning"), [line for line in lines if line not in self.daemon.log()]), (len(lines), []))
        self.assertEqual([(one["found"], one["fix"]) for one in self.doctor() if one["part"] == "policy"], parts)
        for words in (["reload", "--dry-run"], ["reload"]):
            done = self.ask_for(self.daemon, *words)
            self.assertEqual((done.returncode, findings(done.stdout)), (0, lines), done.stdout + done.stderr)
        self.assertEqual(self.daemon.metrics()["biomatch_policy_doubts"], 0)

        done = run(BIOMATCH, "try", "--no-browser", "--pack=" + PACK, "--policy=" + self.path("draft.yaml"), "--", "true")
        self.assertEqual((done.returncode, done.stdout, findings(done.stderr)), (0, "", lines), done.stderr)

        os.makedirs(self.path("new/store"))
        self.write("new/biomatchd.yaml", self.configuration())
        self.write("new/policy.yaml", BLIND)
        done = run(BIOMATCH, "init", "--officer=Lee", "--config=" + self.path("new/biomatchd.yaml"))
        self.assertEqual((done.returncode, findings(done.stdout)), (0, lines), done.stdout + done.stderr)

    def test_a_proposal_has_the_same_findings(self) -> None:
        self.write("policy.yaml", MENDED)
        self.serve("policy: {activation: two_persons}\n")
        lines = findings(self.check(BLIND.replace("version: one", "version: two"), NO).stdout)
        done = self.ask_for(self.daemon, "policy", "propose", self.path("draft.yaml"), "--officer=Lee")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual([line for line in lines if line not in done.stdout], [], done.stdout)

    def test_only_blind_officers_hold_up_going_live(self) -> None:
        self.serve()
        said = self.doctor()
        self.assertRegex(said[-1]["found"], r"not yet; mend: .*\bpolicy\b")
        self.assertRegex(next(one["fix"] for one in said if one["part"] == "commissioning"),
                         "^no purpose allows the operation calibrate yet; add it to one, and then: .*liveness accept")

        self.assertEqual([line.split("; do: ")[0] for line in findings(self.check(SEEING, 0).stdout)], FOUND[3:])
        self.write("policy.yaml", SEEING)
        self.assertNotIn("policy", self.doctor()[-1]["found"].partition("mend: ")[2])

        self.assertEqual(self.check(MENDED, 0).stdout, self.path("draft.yaml") + " is good\n")
        self.write("policy.yaml", MENDED)
        said = self.doctor()
        self.assertEqual([one for one in said if one["part"] in ("policy", "guards", "adopt") or "no purpose allows" in one.get("fix", "")], [])

    def test_the_check_lists_all_faults_or_doubts(self) -> None:
        said = self.check(MENDED.replace(" pictures: attended,", "").replace("pictures: unattended", "fresh_captures: true"), LOCAL).stderr
        self.assertEqual(re.findall(r"draft.yaml:(\d+)", said), ["7", "10", "9"], said)
        self.assertIn('"Residents" is no gallery', self.check(MENDED.replace("[residents]", "[Residents]"), LOCAL).stderr)
        self.assertIn("doubtful: collection: FMR 0.05", self.check(MENDED.replace("0.001", "0.05"), NO).stdout)

    def test_shipped_policies_get_no_advice(self) -> None:
        for name in ("cards", "doors", "hongkong"):
            done = run(BIOMATCH, "policy", "check", name, cwd=self.dir)
            self.assertEqual((done.returncode, done.stdout), (0, name + " is good\n"), done.stderr)
            self.write("policy.yaml", Path(ROOT, "config", name + ".yaml").read_text(encoding="utf-8"))
            self.assertEqual([one["found"] for one in self.doctor() if one["part"] == "policy"], [])

    def test_a_new_cluster_gets_no_advice_to_adopt_options(self) -> None:
        node = "store:\n  log: postgresql\n  postgresql: {conninfo: host=%s, node: one}\n" % self.dir
        self.write("biomatchd.yaml", self.configuration().replace("store:\n", node))
        said = self.doctor()
        self.assertIn("policy", [one["part"] for one in said])
        self.assertNotRegex(json.dumps(said), "adopt|once all daemons")


if __name__ == "__main__":
    unittest.main(verbosity=2)
