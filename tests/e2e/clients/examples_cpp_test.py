#!build/venv/bin/python3 -B
# Needs: grpc++
# Build: release
"""The example in C++ against the real daemon, built as its page says with the gRPC of Debian."""
import unittest

import support  # noqa: F401
from examples import PROTO, Built, made
from harness import Place
from scenes import Scenes


class Cpp(Built, Scenes, Place):
    page = "docs/examples/cpp/README.md"

    def test_generated_stubs_compile(self):
        """The example needs none, but suppliers' programs use them."""
        made("bash", "-ec", """cd "$0"
            protoc -I "$1" --cpp_out=. --grpc_out=. --plugin=protoc-gen-grpc="$(command -v grpc_cpp_plugin)" $(find "$1" -name '*.proto')
            cat biomatch/v1/{case,enrolment,matching}_service.grpc.pb.cc grpc/health/v1/health.grpc.pb.cc >stubs.cc
            c++ -std=c++17 -I . $(pkg-config --cflags grpc++ protobuf) -c stubs.cc""", self.dir, PROTO)


if __name__ == "__main__":
    unittest.main(verbosity=2)
