#!build/venv/bin/python3 -B
# Needs: node
# Build: release
"""A name of the previous release may go only if the newest section of the changelog names it, and never from stored messages."""
from __future__ import annotations

import re
import shutil
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import support  # noqa: F401
from harness import ROOT, run
from releases import RELEASES, STEPS, Changelog, upgraded
from surface import unexplained

EARLIER = "\n## [8.0.0] - 2030-01-01\n\n- `--jobs` of `biomatch enrol`, `old_event`, `face.max_resident`, `officer` of `ClaimCaseRequest`.\n"


class Changes(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-changes-")))

    def changelog(self, *items: str) -> str:
        path = self.dir / "CHANGELOG.md"
        path.write_text("# Changelog\n\n## [9.0.0] - Unreleased\n\n" + "".join("- %s\n" % item for item in items) + EARLIER, encoding="utf-8")
        return str(path)

    def test_names(self) -> None:
        now = {"option biomatch import --jobs=", "command biomatch enrol [OPTION...] FILE"}
        for gone, enough, too_little in (
                ("event old_event", "Look for\n  `old_event` no more.", ["old_event", "`old_events`", "`very_old_event`", "`a` old_event `b`"]),
                ("option biomatch enrol --jobs=", "`--jobs` of `biomatch enrol`", ["`--jobs`", "`biomatch enrol`", "`--jobs`\n- `enrol`"]),
                ("option biomatch enrol --everywhere", "`--everywhere`", ["`biomatch enrol`", "`--everywhere-else`"]),
                ("option biomatch key add --jobs=", "`biomatch key add`", ["`biomatch key`", "`--jobs`"]),
                ("command biomatch key add [OPTION...] FILE", "`biomatch key add`", ["`key` `add`"]),
                ("configuration biomatchd.yaml face.max_resident", "`face.max_resident`", ["`biomatchd.yaml`", "`face`"]),
                ("policy audit_scope", "`audit_scope: node`", ["`policy`"]),
                ("metric biomatch_old_total counter cause", "`biomatch_old_total`", ["`cause`"]),
                ("python client.Client.__init__(self, targets)", "`Client`", ["`targets`"]),
                ("node export interface TypeChecks {}", "`TypeChecks`", ["`export`"]),
                ("file /usr/bin/biomatch-old", "`biomatch-old`", ["`biomatch`"])):
            with self.subTest(gone):
                self.assertEqual(unexplained([gone], now, Changelog(self.changelog(enough))), [])
                for item in "Nothing.", *too_little:
                    self.assertRegex("\n".join(unexplained([gone], now, Changelog(self.changelog(item)))), re.escape(gone) + " is gone")

    def test_an_upgrade_step_is_in_the_changelog(self) -> None:
        text, silent = "face:\n  max_resident: 1GiB\n  workers: 1\n", Changelog(self.changelog())
        self.assertEqual(upgraded("2.0.0+effc5ba", text, silent), text)
        self.enterContext(mock.patch.dict(STEPS, {"9.0.0": STEPS["2.0.0"]}, clear=True))
        self.assertEqual(upgraded(RELEASES[-1], text, Changelog(self.changelog("`face.max_resident`"))), "face:\n  workers: 1\n")
        self.assertEqual(upgraded(RELEASES[0], text, silent), "face:\n  workers: 1\n")
        with self.assertRaisesRegex(AssertionError, "face.max_resident"):
            upgraded(RELEASES[-1], text, silent)

    def breaking(self, file: str, pattern: str, replacement: str, item: str) -> str:
        """Returns what tests/lint/breaking says of one more change to the protos, with one more item in the changelog."""
        shutil.copytree(ROOT + "/proto", self.dir / "proto", dirs_exist_ok=True)
        path = self.dir / "proto/biomatch/v1" / file
        text, count = re.subn(pattern, replacement, path.read_text(encoding="utf-8"), count=1, flags=re.S)
        self.assertEqual(count, 1, pattern)
        path.write_text(text, encoding="utf-8")
        done = run(ROOT + "/tests/lint/breaking", str(self.dir / "proto"), self.changelog(*Changelog().items, item))
        self.assertEqual((done.returncode, done.stderr), (1 if done.stdout else 0, ""))
        return str(done.stdout)

    def test_a_field_of_a_request(self) -> None:
        field, named = r"(message ClaimCaseRequest \{.*?)string officer = (\d+);", "`officer` of `ClaimCaseRequest`"
        reserved = r'\1reserved \2; reserved "officer";'
        self.assertEqual(self.breaking("case_service.proto", field, reserved, named), "")
        for replacement, item, why in ((reserved, "`ClaimCaseRequest`", "CHANGELOG.md"), (reserved, "`officer`", "CHANGELOG.md"),
                                       (r"\1reserved \2;", named, "Reserve"), (r'\1reserved "officer";', named, "Reserve"),
                                       (r"\1bytes officer = \2;", named, "never")):
            with self.subTest(replacement, item=item):
                self.assertIn(why, self.breaking("case_service.proto", field, replacement, item))

    def test_a_method(self) -> None:
        for item, said in ("`Extract` and `ExtractRequest`", "^$"), ("`Extract`", "ExtractRequest\n$"), ("`ExtractRequest`", "Extract\n$"):
            self.assertRegex(self.breaking("analysis_service.proto", r"rpc Extract\(.*?;(.*)message ExtractRequest \{.*?\n\}", r"\1", item), said)

    def test_what_is_stored_stays(self) -> None:
        for file, kind, name, member in (("audit.proto", "message", "AuditEntry", "uint64 sequence"),
                                         ("enrolment_service.proto", "message", "EnrolResponse", "string encounter_id"),
                                         ("common.proto", "enum", "Reason", "REASON_UNCERTAIN")):
            with self.subTest(name):
                last = member.split()[-1]
                said = self.breaking(file, r"(%s %s \{.*?)%s = (\d+);" % (kind, name, member), r'\1reserved \2; reserved "%s";' % last,
                                     "`%s` of `%s`" % (last, name))
                self.assertRegex(said, name + ".*(stays whole|never change)")


if __name__ == "__main__":
    unittest.main(verbosity=2)
