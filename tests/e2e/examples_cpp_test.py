#!/usr/bin/python3 -B
# Needs: grpc++
# Build: release
"""The example in C++ against the real daemon, built as its page says with the gRPC of Debian."""
import unittest

from examples import Built
from harness import Place
from scenes import Scenes


class Cpp(Built, Scenes, Place):
    page = "docs/examples/cpp/README.md"


if __name__ == "__main__":
    unittest.main(verbosity=2)
