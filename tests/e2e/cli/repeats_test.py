#!build/venv/bin/python3 -B
"""Command lines: an option that is given twice is never lost in silence, and outputs are checked before the work."""
import json
import os
import unittest

import support  # noqa: F401
from country import Country
from facefirst import Lanes
from harness import BUILD, PACK, ROOT, run
from served import PEOPLE, POLICY, picture

PURPOSE = "  - {name: lists, legal_basis: test, classes: [admin], operations: [expect, read], galleries: [people], priority: bulk}\n"
LAST, ONCE = "is given twice; the last value is used", "is given twice"


class RepeatsTest(Lanes):
    workers = 1
    policy = POLICY + PURPOSE

    def test_settings_are_replaced_with_a_warning(self):
        self.assertNotIn("twice", self.biomatch("gallery", "list", "--purpose=office", "--purpose", "office", "--json", "--json"))
        said = self.biomatch("gallery", "list", "--purpose=gate", "--purpose=office", "--key=pkcs11:?pin-value=secret")
        self.assertIn("--purpose " + LAST, said)
        self.assertIn("--key " + LAST, said)
        self.assertNotIn("secret", said)
        done = run(BUILD + "/biomatchd", "-c", "absent", "--config", self.path("biomatchd.yaml"), "--check-config")
        self.assertEqual((done.returncode, "--config " + LAST in done.stderr), (0, True), done.stderr)
        for gateway in "osia", "mosip":
            self.assertIn("--config " + LAST, run(BUILD + "/biomatch-" + gateway, "--config=a", "--config=b", "--check-config", cwd=self.dir).stderr)

    def test_two_inputs_are_refused(self):
        for words in ("expected --gallery=a --gallery=b", "enrol people . --list=a --list=b", "audit query --from=-1d --fro=-2d"):
            self.assertIn(ONCE, self.biomatch(*words.split(), "--purpose=office", status=2))
        self.assertIn("two headings", self.biomatch("expect", "f", "--list=a", "--column=subject=A", "--column=Subject=B", "--purpose=lists", status=2))
        for status, program, words in ((2, "biomatch", "renew --signer=a --signer=b"), (2, "biomatch", "calibrate --groups=a --groups=b p q"),
                                       (64, "biomatchd", "--restore=a --restore=b --key=k")):
            done = run(BUILD + "/" + program, *words.split(), cwd=self.dir)
            self.assertEqual((done.returncode, ONCE in done.stderr), (status, True), done.stderr)

    def test_several_tables(self):
        def expect(*more, status):
            return self.biomatch("expect", "f", "--list=one.csv", "--list=two.csv", "--list=one.csv", "--until=1h", "--purpose=lists", *more, status=status)
        for subject in "ada", "bea":
            self.lane.enrol(subject, picture(self.ada[0]))
        self.write("one.csv", "subject\nada\n")
        self.write("two.csv", "seat,subject\n1A,bea\n1B,cyd\n")
        self.assertRegex(expect(status=0), r"(?s)^table +one.csv\n.*\ntable +two.csv\n.*subjects +3,")
        self.write("two.csv", "subject\nbea\nnan\n")
        self.assertEqual([(row["table"], row["row"]) for row in json.loads(expect("--json", status=4))["skipped_rows"]], [("two.csv", 3)])
        self.write("two.csv", "subject\ncyd\n")
        self.assertRegex(expect("--replace", status=3), r"(?s)not replaced.*nobody of one table")

    def test_several_signers(self):
        words = []
        for code in "DE", "NL":
            state = Country(self.path(code), code)
            with open(self.path(code + ".ml"), "wb") as file:
                file.write(state.list_masters(state))
            words += [code + ".ml", "--signer", state.path("csca.pem")]
        done = run(BUILD + "/biomatch", "csca", "import", *words, "--out=trust", "--json", cwd=self.dir)
        self.assertEqual([country["country"] for country in json.loads(done.stdout)["countries"]], ["DE", "NL"], done.stderr)
        self.write("none.pem", "no certificate\n")
        done = run(BUILD + "/biomatch", "csca", "import", *words, "--signer=none.pem", "--out=trust", cwd=self.dir)
        self.assertIn("none.pem: holds no certificate", done.stderr)

    def test_outputs_are_checked_before_the_first_call(self):
        face = PEOPLE + "/ada/01.jpg"
        for words in (("duplicates", "people", "--out=missing"), ("report", "--out=missing"), ("extract", face, "policy.yaml"),
                      ("verify", "people", "ada", face, "--annotate=missing/a.png"), ("subject", "image", "people", "ada", "1", "missing/a"),
                      ("subject", "export", "people", "ada", "key.pem", "policy.yaml"), ("cases", "show", "1", "a", "missing/b")):
            # A call under this purpose would be denied, with the status 4.
            self.assertRegex(self.biomatch(*words, "--purpose=none", status=6), "cannot write .*(No such file|File exists)")
        for option in "--output=missing/folder", "--templates=missing/file":
            done = run(BUILD + "/biomatch", "calibrate", option, os.path.abspath(PACK), "no-pictures", cwd=self.dir)
            self.assertRegex(done.stderr, "missing/.* cannot be made: No such file")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
