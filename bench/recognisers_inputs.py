"""The pictures that bench/recognisers gives to a network: real aligned faces, in the range that its pack names."""
import functools
import hashlib
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
import yaml
from PIL import Image

PACK = Path("build/packs/faceplugin-0.0.1")
LIVENESS = Path("config/packs/liveness/three.yaml")
SAMPLES = Path("build/samples/people")
ALIGNED_SIDE = 112


class Feed(NamedTuple):
    """A sample enters the network as (sample - mean) / scale."""
    colour: str = "rgb"
    mean: float = 127.5
    scale: float = 127.5


def parse_feed(text: str) -> Feed:
    colour, mean, scale = text.split(",")
    if colour not in ("rgb", "bgr", "grey") or float(scale) <= 0:
        raise ValueError(text)
    return Feed(colour, float(mean), float(scale))


@functools.cache
def read_manifests() -> list[dict[str, Any]]:
    return [yaml.safe_load(path.read_text(encoding="utf-8")) for path in sorted(Path("config/packs").glob("*/manifest.yaml"))]


class Shipped(NamedTuple):
    """How the daemon runs a network: its feed, its precisions, and the output that means live if it judges liveness."""
    feed: Feed = Feed()
    allowed: tuple[str, ...] = ()
    live: int | None = None


def find_shipped(network: Path) -> Shipped:
    """Returns the defaults if no shipped manifest names the file."""
    digest = hashlib.sha256(network.read_bytes()).hexdigest()
    models = [(model, ["f32", "int16"]) for model in yaml.safe_load(LIVENESS.read_text(encoding="utf-8"))["networks"]]
    for manifest in read_manifests():
        models += [(manifest.get(name, {}), ["f32"]) for name in ("detector", "landmarks")]
        models.append((manifest["embedding"], manifest.get("precisions", {}).get("allowed", [])))
    for model, allowed in models:
        if model.get("sha256") == digest:
            return Shipped(Feed(model["colour"], model["mean"], model["scale"]), tuple(allowed), model.get("live"))
    return Shipped()


def align_faces(program: Path, folder: Path, count: int) -> list[Image.Image]:
    """Aligns up to count pictures, which are spread over the folder, with the program built from bench/align.c."""
    paths = sorted(folder.rglob("*.jpg"))
    if not paths:
        return []
    found = subprocess.run([program, PACK, *paths[::max(len(paths) // count, 1)][:count]], check=True, stdout=subprocess.PIPE, text=True)
    faces = []
    for line in found.stdout.splitlines():
        *numbers, path = line.split(" ", 6)
        # Pillow counts from the corner of a pixel, and the transform from its centre.
        centre = np.array([[1, 0, 0.5], [0, 1, 0.5], [0, 0, 1]])
        back = centre @ np.linalg.inv(centre @ np.array([*numbers, 0, 0, 1], float).reshape(3, 3))
        faces.append(Image.open(path).convert("RGB").transform((ALIGNED_SIDE, ALIGNED_SIDE), Image.Transform.AFFINE,
                                                               tuple(back[:2].ravel()), Image.Resampling.BILINEAR))
    return faces


def to_samples(face: Image.Image, feed: Feed, channels: int, width: int, height: int) -> np.ndarray:
    samples = np.atleast_3d(face.convert("RGB" if channels == 3 else "L").resize((width, height)))
    return np.ascontiguousarray(samples[..., ::-1] if feed.colour == "bgr" else samples)


def to_tensor(samples: np.ndarray, feed: Feed) -> np.ndarray:
    return np.ascontiguousarray((samples.transpose(2, 0, 1)[None].astype(np.float32) - feed.mean) / feed.scale, np.float32)
