#!build/venv/bin/python3 -B
# Build: release
# Tier: quick
"""The benchmarks give a peer's network the fastest precision that is exact enough, also on processors that are not at hand."""
import sys
import unittest

import support  # noqa: F401
from harness import ROOT

sys.path.append(ROOT + "/bench")

from peer_choice import Trial, choose, list_hints  # noqa: E402

# SFace's errors, with times in the order of a processor that has bfloat16.
SFACE = [Trial("f32", 9, 1e-12), Trial("bf16", 5, 9e-5), Trial("int8", 3, 1e-2)]


class PeerChoiceTest(unittest.TestCase):
    def test_openvino_tries_each_precision_of_the_processor(self):
        self.assertEqual(list_hints(["FP32", "INT8", "BIN", "EXPORT_IMPORT"]), ["f32"])
        self.assertEqual(list_hints(["BF16", "WINOGRAD", "FP32", "FP16", "INT8", "BIN", "EXPORT_IMPORT"]), ["bf16", "f32", "f16"])

    def test_bfloat16_is_chosen_beside_our_int8(self):
        self.assertEqual(choose(SFACE, "int8", 7e-4).name, "bf16")
        self.assertEqual(choose(SFACE, "int8").name, "bf16")

    def test_a_slower_precision_is_not_chosen(self):
        self.assertEqual(choose([Trial("bf16", 20, 9e-5), SFACE[0]], "int8").name, "f32")

    def test_the_larger_of_our_error_and_the_limit_counts(self):
        self.assertEqual(choose(SFACE, "f32").name, "f32")
        self.assertEqual(choose(SFACE, "f32", 9e-5).name, "bf16")
        self.assertEqual(choose(SFACE, "int8", 1e-2).name, "int8")

    def test_an_inexact_or_broken_precision_is_not_chosen(self):
        self.assertEqual(choose([Trial("f16", 1, float("nan")), Trial("bf16", 5, 2e-3), SFACE[0]], "int16", 3e-6).name, "f32")


if __name__ == "__main__":
    unittest.main(verbosity=2)
