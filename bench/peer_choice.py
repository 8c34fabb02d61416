"""The rule that gives each network of a peer its best settings: the fastest precision that is exact enough.

It needs none of the peers' libraries, so tests/e2e/tooling/peer_choice_test.py can show it processors that are not at hand.
"""
from typing import Iterable, NamedTuple

# The most 1 - cosine between an output and float32's, in the order of enum nn_precision. bench/recognisers holds our kernels to these.
LIMITS = {"f32": 1e-5, "int16": 1e-4, "bf16": 5e-4, "int8": 1e-3}
# OpenVINO's names for a precision: among a processor's OPTIMIZATION_CAPABILITIES, and as an INFERENCE_PRECISION_HINT.
HINTS = {"FP32": "f32", "BF16": "bf16", "FP16": "f16"}


class Trial(NamedTuple):
    """A network as one library ran it in one precision."""
    name: str
    milliseconds: float
    error: float

    def __str__(self) -> str:
        return "%s %.2f ms (error %.0e)" % self


def list_hints(capabilities: Iterable[str]) -> list[str]:
    return [HINTS[each] for each in capabilities if each in HINTS]


def choose(trials: Iterable[Trial], our_precision: str, our_error: float = 0) -> Trial:
    """Returns the fastest trial whose error is no larger than ours, or than the limit of our precision."""
    return min((each for each in trials if each.error <= max(our_error, LIMITS[our_precision])), key=lambda each: each.milliseconds)
