#!build/venv/bin/python3 -B
"""tests/lint/guards names a new RPC that forgets a guard."""
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

import support  # noqa: F401
from harness import ROOT, run


class LintTest(unittest.TestCase):
    def test_a_forgetful_rpc_is_found(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT + "/src/service", root / "src/service")
        files = {"stores": "change.kind = GALLERY_PUT;", "matches": "out->decision = DECISION(MATCH);",
                 "refers": "out->decision = DECISION(REFER); /* GALLERY_PUT */", "asks": "naming_decide(call); out->decision = judged;"}
        for name, code in files.items():
            (root / f"src/service/enrolment/register/{name}.c").write_text(code, encoding="utf-8")
        done = run(sys.executable, "-B", ROOT + "/tests/lint/guards", cwd=root)
        self.assertEqual((done.returncode, re.findall(r"(\w+)\.c:", done.stderr)), (1, ["matches", "stores"]))


if __name__ == "__main__":
    unittest.main(verbosity=2)
