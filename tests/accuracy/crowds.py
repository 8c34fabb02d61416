"""Cosines, less what both templates share of the pack's crowds: pack_score with a margin of 0.

Where both pictures are poor and the gate's margin is the larger correction, the service rejects more pairs than these scores do.
"""

import base64
from typing import Any, Callable

import numpy as np
import yaml

Scorer = Callable[[Any, Any], Any]


def unpack(text: str, kind: str) -> Any:
    return np.frombuffer(base64.b64decode(text.replace(" ", "")), kind).astype(np.float64)


def shares(crowd: dict[str, Any], rows: Any) -> Any:
    weights, axes = unpack(crowd["weights"], "<f4"), unpack(crowd["axes"], "i1").reshape(-1, rows.shape[-1])
    along = rows @ (axes / np.linalg.norm(axes, axis=1, keepdims=True)).T
    return np.clip(weights[0] + along @ weights[1::2] + along**2 @ weights[2::2], 0, 1)


def scorer(pack: str) -> Scorer:
    """score(a, b): every row of one against every row of the other. Is quick where a stays the same array."""
    with open(pack + "/manifest.yaml", encoding="utf-8") as manifest:
        crowds = yaml.safe_load(manifest).get("crowds") or []
    last: list[Any] = [None, None]

    def place(rows: Any) -> Any:
        return np.stack([crowd["margin"] ** 0.5 * shares(crowd, rows) for crowd in crowds], axis=1)

    def score(a: Any, b: Any) -> Any:
        if not crowds:
            return a @ b.T
        if last[0] is not a:
            last[:] = a, place(a)
        return a @ b.T - last[1] @ place(b).T

    return score
