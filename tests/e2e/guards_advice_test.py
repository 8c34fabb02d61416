#!/usr/bin/python3 -B
"""What a policy or a new RPC lacks is named: by the doctor, by --check-config, and by tests/lint/guards."""
import json
import pathlib
import re
import shutil
import tempfile
import unittest

import yaml

from harness import BUILD, ROOT, Place, own_port, run
from served import POLICY, read

IMPORT = "purpose register-import is still open, and enrols without the checks of a counter"


def follow(policy, found, fix):
    """Adds the lines of a fix to a policy, as its reader would."""
    kind, name = found.split()[:2]
    for step in fix.split("; "):
        if kind == "gallery":
            at = policy.setdefault("galleries", {})
        else:
            at = next(purpose for purpose in policy["purposes"] if purpose["name"] == name)
        for line in re.findall("`(.*?)`", step):
            add(at["cases"] if "its cases" in step else at, yaml.load(line, yaml.CBaseLoader))


def add(to, more):
    for key, value in more.items():
        if isinstance(value, dict):
            add(to.setdefault(key, {}), value)
        else:
            to[key] = to.get(key, []) + value if isinstance(value, list) else value


class AdviceTest(Place):
    def advice(self, policy):
        """Returns the fix of each finding."""
        self.write("policy.yaml", policy)
        findings = json.loads(run(BUILD + "/biomatch", "doctor", "--json", "--config", self.path("biomatchd.yaml")).stdout)
        self.assertEqual([one["verdict"] for one in findings if one["part"] == "configuration"], ["good"], findings)
        findings = [one for one in findings if one["part"] == "guards" or one["found"] == IMPORT]
        self.assertLessEqual({one["verdict"] for one in findings}, {"warn"})
        return {one["found"]: one["fix"] for one in findings}

    def test_shipped_policies_lack_nothing(self):
        for path, expected in (("config/policy.yaml", []), ("src/tools/try/policy.yaml", []), ("config/hongkong.yaml", [IMPORT])):
            self.assertEqual(list(self.advice(read(ROOT + "/" + path).decode())), expected)

    def test_its_lines_mend_a_released_policy(self):
        said = ""
        for path in ("1.0.0+90de61d/config/hongkong.yaml", "0.1.0/config/policy.yaml"):
            policy = yaml.load(read(ROOT + "/tests/released/" + path), yaml.CBaseLoader)
            # A rule of a gallery calls for a search, and that calls for cases.
            for _ in range(4):
                advice = self.advice(yaml.dump(policy, sort_keys=False))
                said += "\n".join(advice)
                advice.pop(IMPORT, None)
                if not advice:
                    break
                for found, fix in advice.items():
                    if "does not apply" not in found:
                        follow(policy, found, fix)
            self.assertEqual(advice, {})
        for part in ("arrivals has no standing", "arrivals has no retention", "drivers has no faces_differ", "visitors has no duplicate_check",
                     "visitor-registration can enrol a face", "border-departure has no refer_for", "border-arrival opens no case", IMPORT):
            self.assertIn(part, said)

    def to_adopt(self, policy):
        self.write("policy.yaml", policy)
        findings = json.loads(run(BUILD + "/biomatch", "doctor", "--json", "--config", self.path("biomatchd.yaml")).stdout)
        self.assertNotIn("adopt", findings[-1]["found"])
        return [one["found"].split()[1].rstrip(",") for one in findings if one["part"] == "adopt"]

    def test_it_names_the_options_that_an_upgrade_brings(self):
        former = next(pathlib.Path(ROOT).glob("tests/released/1.3.0*/config/hongkong.yaml")).read_text(encoding="utf-8")
        options = "erase_rank reserve_ids findings_about new_documents wrong_pictures own_reviews compare_cameras dead_end identify_for".split()
        self.assertEqual(self.to_adopt(former), options)
        options.remove("findings_about")
        self.assertEqual(self.to_adopt(former.replace("{standing:", "{findings_about: id, standing:")), options)
        self.assertEqual(self.to_adopt(read(ROOT + "/config/hongkong.yaml").decode()), [])

    def test_it_names_the_settings_that_close_gates_in_an_outage(self):
        leader = "leader: 'localhost:%d'" % own_port(self)
        standby = "follow: {" + leader + ", certificate: pki/admin.pem, private_key: pki/admin.key, ca: pki/ca.pem, purpose: standby%s}\n"
        node = "  log: postgresql\n  postgresql: {conninfo: host=" + self.dir + ", node: one%s}\n"
        for store, more, expected in (("", standby % "", ["follow.max_age"]), ("", standby % ", max_age: 1h", []),
                                      (node % "", "", ["store.postgresql.max_age", "store.postgresql.keep"]),
                                      (node % ", max_age: 1h, keep: 30d", "audit: {unshipped: 100000}\n", ["audit.unshipped"])):
            self.write("biomatchd.yaml", self.configuration(more).replace("store:\n", "store:\n" + store))
            self.assertEqual(self.to_adopt(POLICY), expected)

    def test_an_ignored_guard_is_only_a_warning(self):
        found = "purpose gate: `min_age` does not apply to identify, enrol"
        self.assertIn(found, self.advice(POLICY.replace("raw_scores: true", "min_age: 7")))
        done = self.biomatchd("--check-config")
        self.assertEqual(done.returncode, 0)
        self.assertIn(found, done.stderr)

    def test_searches_ignore_reference_types(self):
        self.write("policy.yaml", POLICY.replace("raw_scores: true", "reference_types: [arrival]").replace("identify,", "identify, walk,"))
        self.assertIn("purpose gate: `reference_types` does not apply to identify, walk", self.biomatchd("--check-config").stderr)


class LintTest(unittest.TestCase):
    def test_a_forgetful_rpc_is_found(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT + "/src/service", root / "src/service")
        files = {"stores": "change.kind = GALLERY_PUT;", "matches": "out->decision = DECISION(MATCH);",
                 "refers": "out->decision = DECISION(REFER); /* GALLERY_PUT */", "asks": "naming_decide(call); out->decision = judged;"}
        for name, code in files.items():
            (root / f"src/service/register/{name}.c").write_text(code, encoding="utf-8")
        done = run(ROOT + "/tests/lint/guards", cwd=root)
        self.assertEqual((done.returncode, re.findall(r"(\w+)\.c:", done.stderr)), (1, ["matches", "stores"]))


if __name__ == "__main__":
    unittest.main(verbosity=2)
