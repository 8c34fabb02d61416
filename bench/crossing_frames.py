"""Travellers before a camera: portraits that are laid into whole frames, with a sensor's noise."""
import functools
import io
import os
import random
from pathlib import Path
from typing import NamedTuple

import numpy as np
from PIL import Image, ImageDraw, ImageFilter

ROOT = Path(__file__).resolve().parent.parent
DATA = Path(os.environ.get("BIOMATCH_DATA") or ROOT.parent / "shared/data").resolve()
SIZES = {"480p": (640, 480), "720p": (1280, 720), "1080p": (1920, 1080), "4K": (3840, 2160)}
# The width and height of a frame, and the height of the portrait in it.
VIEWS = {**{name: (width, height, height * 9 // 10) for name, (width, height) in SIZES.items()},
         "far": (1920, 1080, 300), "upright": (1080, 1920, 400), "empty": (1920, 1080, 0), "pale": (1920, 1080, 300)}
IN_HALL = ("far", "upright", "empty")
NOISE, QUALITY = 3, 88  # grey levels; of JPEG
SWAY = 20  # pixels by which a person moves between frames
DRAW = random.Random(1)


class Traveller(NamedTuple):
    earlier: Path  # for the reference
    now: Path


def find_travellers(n: int) -> list[Traveller]:
    """Returns people of the Face Research Lab London Set, neutral and smiling. Without the set, one sample person stands for all."""
    found = [Traveller(path, path.with_name(path.name.replace("neutral", "smiling"))) for path in sorted(DATA.glob("faces/london/*/*_neutral.jpg"))]
    if not found:
        print("BIOMATCH_DATA has no faces/london, so all travellers are one sample person, who may not look live.")
        found = [Traveller(*(ROOT / "build/samples/people/ada" / name for name in ("01.jpg", "02.jpg")))]
    return [found[i % len(found)] for i in range(n)]


def encode(image: Image.Image) -> bytes:
    out = io.BytesIO()
    image.save(out, "JPEG", quality=QUALITY)
    return out.getvalue()


@functools.cache
def make_noise(width: int, height: int) -> np.ndarray:
    """Has spare rows, so that each frame can take another part."""
    return np.random.default_rng(1).normal(0, NOISE, (height + 256, width, 1)).round().astype(np.int16).repeat(3, axis=2)


def scan(path: Path) -> bytes:
    """Returns the picture of a document."""
    with Image.open(path) as image:
        return encode(image.resize((image.width * 600 // image.height, 600)))


def draw_hall(width: int, height: int, seed: str) -> Image.Image:
    """Returns panels of muted colours. Liveness depends on the background, so each traveller gets another one."""
    hall, draw = Image.new("RGB", (width, height), (170, 165, 160)), random.Random(seed)
    for _ in range(150):
        x, y, grey = draw.randrange(-200, width), draw.randrange(-200, height), draw.randrange(60, 190)
        hall.paste(tuple(grey + draw.randrange(-10, 11) for _ in "RGB"), (x, y, x + draw.randrange(20, 300), y + draw.randrange(20, 400)))
    return hall.filter(ImageFilter.GaussianBlur(1))


def place_in_hall(portrait: Path, width: int, height: int, high: int) -> np.ndarray:
    """The head gets a soft edge and a coat. With a hard edge or without a body, it looks like a print."""
    hall, shape = draw_hall(width, height, portrait.name), Image.new("L", (100, 100))
    if high:
        with Image.open(portrait) as image:
            person = image.resize((image.width * high // image.height, high), Image.BILINEAR)
        top, shoulder = (height - high) // 2, high * 4 // 7
        ImageDraw.Draw(hall).rounded_rectangle((width // 2 - shoulder, top + high * 4 // 5, width // 2 + shoulder, height + high), high // 3, (45, 55, 80))
        ImageDraw.Draw(shape).ellipse((25, 12, 75, 92), fill=255)
        hall.paste(person, ((width - person.width) // 2, top), shape.filter(ImageFilter.GaussianBlur(3)).resize(person.size))
    return np.asarray(hall)


def place_in_studio(portrait: Path, width: int, height: int, high: int, below: int) -> np.ndarray:
    """The portrait's edges fill the rest of the frame. Before so much pale wall, a small face looks less live."""
    with Image.open(portrait) as image:
        person = np.asarray(image.convert("RGB").resize((image.width * high // image.height, high), Image.BILINEAR))
    beside = (width - person.shape[1]) // 2 + 1
    return np.pad(person, ((height - high - below, below), (beside, beside), (0, 0)), "edge")


def film(portrait: Path, view: str, frames: int = 1) -> list[bytes]:
    width, height, high = VIEWS[view]
    if view in IN_HALL:
        scene = place_in_hall(portrait, width + 2 * SWAY, height, high)
    else:
        scene = place_in_studio(portrait, width + 2 * SWAY, height, high, 0 if view in SIZES else (height - high) // 2)
    moments = [(DRAW.randrange(2 * SWAY), DRAW.randrange(256)) for _ in range(frames)]
    return [encode(Image.fromarray((scene[:, x:x + width] + make_noise(width, height)[y:y + height]).clip(0, 255).astype(np.uint8))) for x, y in moments]


def retake(frame: bytes) -> bytes:
    """Returns a frame that looks the same and has other pixels, without encoding one: some steps of its quantisation grow by one."""
    first = frame.index(b"\xff\xdb") + 5 + 10  # the ten lowest frequencies stay
    steps = bytes(step + DRAW.getrandbits(1) for step in frame[first:first + 54])
    return b"".join((frame[:first], steps, memoryview(frame)[first + 54:]))
