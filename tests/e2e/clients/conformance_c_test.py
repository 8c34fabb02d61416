#!build/venv/bin/python3 -B
# Needs: debian-python
# Build: release
"""The C client, as it is installed, passes the conformance suite."""
import os
import tempfile
import unittest

import support  # noqa: F401
from conforming import conforms
from examples import made
from harness import BUILD, ROOT, run


class C(unittest.TestCase):
    def test_conforms(self):
        with tempfile.TemporaryDirectory(prefix="biomatch-driver-") as folder:
            made("make", "-s", "-C", ROOT, "B=" + BUILD, "install-dev", "PREFIX=" + folder)
            flags = run("pkg-config", "--cflags", "--libs", "biomatch",
                        env={**os.environ, "PKG_CONFIG_PATH": folder + "/lib/pkgconfig"}).stdout.split()
            made("cc", "-std=gnu11", "-O2", "-Wall", "-Wextra", "-Werror", ROOT + "/tests/e2e/support/conformance_driver.c",
                 "-o", folder + "/driver", *flags)
            conforms(self, [folder + "/driver"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
