#!/usr/bin/python3 -B
# Needs: jdk, release
"""The example in Java against the real daemon, built as its page says with the libraries of Debian."""
import unittest

from examples import Built
from served import Served

JARS = "/usr/share/java"


class Java(Built, Served):
    page = "docs/examples/java/README.md"

    @classmethod
    def program(cls, folder):
        return ["java", "-Djava.library.path=%s/classes" % folder, "-cp", "%s/classes:%s/*" % (folder, JARS), "Traveller"]


if __name__ == "__main__":
    unittest.main(verbosity=2)
