#!/usr/bin/python3 -B
# Needs: grpc++
# Build: release
"""The example in C++ against the real daemon, built as its page says with the gRPC of Debian."""
import unittest

from examples import Built
from served import Served


class Cpp(Built, Served):
    page = "docs/examples/cpp/README.md"

    @classmethod
    def program(cls, folder):
        return [folder + "/traveller"]


if __name__ == "__main__":
    unittest.main(verbosity=2)
