"""Runs the conformance suite of clients/conformance with a driver."""
import os
import subprocess

from harness import BUILD, PACK, ROOT, WAIT

SUITE = ROOT + "/clients/conformance"


def run_suite(*words, env=None):
    """The suite limits each of its waits itself. env is added to the environment."""
    return subprocess.run([SUITE + "/run", "--patience=%d" % WAIT, *words], env={**os.environ, **(env or {})},
                          capture_output=True, text=True, check=False)


def conforms(test, driver, env=None, only=()):
    """Fails the test if a case fails or is skipped. Returns the report."""
    done = run_suite("--build", BUILD, "--pack", PACK, *("--only=" + word for word in only), "--", *driver, env=env)
    test.assertEqual(done.returncode, 0, done.stdout + done.stderr)
    return done.stdout
