"""A PKCS#11 token of SoftHSM in a test's own directory."""
import os
from unittest import mock

from harness import run

PIN = "s3cret"


class Token:
    """All programs that the case starts from now on find it."""

    def __init__(self, case):
        self.case = case
        os.mkdir(case.path("tokens"))
        case.write("softhsm.conf", "directories.tokendir = %s\n" % case.path("tokens"))
        case.write("pin", PIN + "\n")
        patch = mock.patch.dict(os.environ, SOFTHSM2_CONF=case.path("softhsm.conf"))
        patch.start()
        case.addCleanup(patch.stop)
        self.util("--init-token", "--free", "--label=the gate", "--so-pin=other")

    def util(self, *words):
        done = run("softhsm2-util", *words, "--pin=" + PIN, cwd=self.case.dir)
        self.case.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def move_in(self, file, label, *more):
        """Moves a key into the token, and returns its URI."""
        self.util("--import", file, "--token=the gate", "--label=" + label, "--id=" + label.encode().hex(), *more)
        os.remove(self.case.path(file))
        return "pkcs11:token=the%%20gate;object=%s?pin-source=%s" % (label, self.case.path("pin"))
