"""Runs go in clients/go, offline, with the build cache that all tests share."""
import os
import subprocess

from harness import ROOT, WAIT


def go(*arguments, **environment):
    done = subprocess.run([ROOT + "/scripts/client-go", "go", *arguments], env={**os.environ, "GOGC": "800", **environment},
                          capture_output=True, text=True, timeout=10 * WAIT, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout
