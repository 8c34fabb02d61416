#!build/venv/bin/python3 -B
"""How often strangers match under the same overprint: of kinds that scripts/overprints does not draw, on people who are held out.

Usage: overprints.py BUILD PACK PICTURES [KIND...]
"""

import os
import subprocess
import sys
import tempfile
from typing import Any, Callable

import numpy as np
from PIL import Image, ImageDraw, ImageFont

from held_out import is_learnt

Mark = Callable[[Image.Image], Image.Image]
SIDE = 500
WHITE, BLACK, RED, BLUE = (245, 245, 245), (15, 15, 15), (200, 30, 30), (40, 50, 160)
Y, X = np.mgrid[:SIDE, :SIDE] - SIDE / 2
RADIUS, ANGLE = np.hypot(X, Y), np.arctan2(Y, X)


def text(words: str, width: int, height: int, down: int = 0, turn: int = 0) -> Any:
    small, mask = Image.new("L", (400, 400)), Image.new("L", (SIDE, SIDE))
    ImageDraw.Draw(small).text((2, 2), words, 255, ImageFont.load_default_imagefont())
    mask.paste(small.crop(small.getbbox()).resize((width, height), Image.BICUBIC), ((SIDE - width) // 2, (SIDE - height) // 2 + down))
    return np.asarray(mask.rotate(turn, Image.BICUBIC)) / 255


def ink(where: Any, colour: tuple[int, int, int], strength: float) -> Mark:
    mask = Image.fromarray((np.clip(where * 1.0, 0, 1) * strength * 255).astype(np.uint8))
    return lambda image: Image.composite(Image.new("RGB", image.size, colour), image, mask.resize(image.size, Image.BOX))


# Settings were chosen with these.
TRIED = {
    "void-faint": ink(text("VOID", 260, 110, turn=20), WHITE, 0.25),
    "void": ink(text("VOID", 260, 110, turn=20), WHITE, 0.5),
    "specimen": ink(text("SPECIMEN", 380, 70, turn=-35), RED, 0.6),
    "date": ink(text("12 MAR 2019", 260, 36, 45), BLACK, 0.8),
    "small-print": ink(text("\n".join(["photo agency " * 3] * 12), 480, 480, turn=25), WHITE, 0.45),
    "large-letter": ink(text("S", 170, 220), BLACK, 0.3),
    "seal": ink((abs(RADIUS - 75) < 5) + text("HK", 90, 60), BLUE, 0.55),
    "guilloche": ink(np.sin(RADIUS / 3 + 2 * np.sin(9 * ANGLE)) > 0.7, BLUE, 0.3),
    "band": ink(abs(Y - 25) < 22, WHITE, 0.45),
    "round-frame": ink(RADIUS > 100, BLACK, 1),
    "copyright": ink((abs(RADIUS - 85) < 8) + text("c", 90, 100), WHITE, 0.35),
}
# Nothing was chosen with these.
FRESH = {
    "copy": ink(text("C O P Y", 470, 120, turn=30), WHITE, 0.55),
    "cancelled": ink(text("CANCELLED", 330, 60, -10, 12), BLACK, 0.4),
    "postmark": ink((np.sin(Y / 4 + 2 * np.sin(X / 18)) > 0.75) * (Y > 0), BLACK, 0.55),
    "emblem": ink(RADIUS < 60 + 30 * np.cos(5 * ANGLE), (220, 180, 40), 0.35),
    "rays": ink(np.sin(16 * ANGLE) > 0.3, (60, 200, 160), 0.2),
    "raster": ink(np.cos(X / 1.4) + np.cos(Y / 1.4) > 0.7, BLACK, 0.45),
    "square-frame": ink(np.maximum(abs(X), abs(Y - 10) - 15) > 80, WHITE, 1),
    "large-digit": ink(text("4", 190, 230, turn=10), BLUE, 0.25),
    "large-word": ink(text("NO", 240, 190), BLACK, 0.25),
    "squares": ink(np.sin(X / 14) * np.sin(Y / 14) > 0, BLACK, 0.15),
    "spiral": ink(np.sin(RADIUS / 7 + ANGLE) > 0.5, WHITE, 0.2),
    "crease": ink(np.exp(-((X + 0.3 * Y) / 3) ** 2), WHITE, 0.8),
}


def measure(build: str, pack: str, paths: list[str], mark: Mark) -> list[str]:
    """Failure to acquire, and times the promise at 1e-3 and 1e-4, as `biomatch calibrate --groups` prints them."""
    with tempfile.TemporaryDirectory() as folder:
        for number, path in enumerate(paths):
            mark(Image.open(path).convert("RGB")).save("%s/p%d.jpg" % (folder, number), quality=92)
        done = subprocess.run([build + "/biomatch-calibrate", pack, folder, "--groups=/dev/stdin"], input="p0,any\n",
                              capture_output=True, text=True, check=False)
    if "| all |" not in done.stdout:
        sys.exit(done.stderr)
    rows = [[cell.strip() for cell in line.split("|")] for line in done.stdout[done.stdout.index("| all |"):].splitlines()]
    return [rows[0][4].split(" (")[0], rows[0][7], rows[1][7]]


def main() -> None:
    if len(sys.argv) < 4 or not set(sys.argv[4:]) <= {*TRIED, *FRESH}:
        sys.exit(__doc__)
    build, pack, root = sys.argv[1:4]
    people = [os.path.join(root, name) for name in sorted(os.listdir(root)) if not is_learnt(name)][::4]
    paths = [os.path.join(person, min(os.listdir(person))) for person in people]
    print("%d people\n\n| overprint | refused | times 1e-3 | times 1e-4 |\n|---|--:|--:|--:|" % len(paths))
    for kind in sys.argv[4:] or FRESH:
        print("|", " | ".join([kind, *measure(build, pack, paths, {**TRIED, **FRESH}[kind])]), "|", flush=True)


if __name__ == "__main__":
    main()
