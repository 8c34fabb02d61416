"""Real video of people before fixed cameras. Never copy its pictures.

The doorway is sequence P2E_S5_C1.1 of ChokePoint (NICTA; Wong, Chen, Mau, Sanderson and Lovell, 2011), for non-commercial research only.
doorway.csv has the boxes of its 23 people in every third frame; they are model-labelled. The wall is in Intel's sample videos (CC BY 4.0).
"""
import csv
import functools
import io
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from PIL import Image

import webcams

RATE = 30  # frames a second, of both
DOORWAY_FRAMES = range(180, 790)
WALL_FRAMES = range(45)
WALL_CLIPS = "again bird book brother eat help hungry learn milk night no please school sister sorry student thanks walk want yes".split()


class Label(NamedTuple):
    person: int
    frame: int
    x: int
    y: int
    width: int
    height: int
    reference: int  # 1 for the face that is enrolled


@functools.cache
def labels() -> list[Label]:
    with open(Path(__file__).with_name("doorway.csv"), encoding="utf-8") as file:
        return [Label(**{name: int(value) for name, value in row.items()}) for row in csv.DictReader(file)]


def person_at(frame: int, x: float, y: float) -> int:
    """Returns whose face is at this point of the doorway, or 0."""
    near = [one for one in labels() if abs(one.frame - frame) <= 1 and 0 < x - one.x < one.width and 0 < y - one.y < one.height]
    return min(near, key=lambda one: abs(one.x + one.width / 2 - x)).person if near else 0


def doorway(clones: str, frame: int) -> bytes:
    return webcams.blob(clones, "Ayzhamal/Face-Detection-with-Haar-Cascade", "c927f7c:P2E_S5_C1.1/%08d.jpg" % frame)


def head(clones: str, one: Label) -> Image.Image:
    """Returns the head in the frame after the label's."""
    whole = Image.open(io.BytesIO(doorway(clones, one.frame + 1)))
    return whole.crop((max(one.x - one.width // 2, 0), max(one.y - one.height // 2, 0),
                       min(one.x + 3 * one.width // 2, whole.width), min(one.y + 3 * one.height // 2, whole.height)))


def wall(clones: str) -> Iterator[dict[int, bytes]]:
    """Yields the frames of each clip by their numbers, uncompressed. The JPEG of ffmpeg would make these faces look more live."""
    for clip in WALL_CLIPS:
        yield webcams.video_frames(webcams.blob(clones, "intel-iot-devkit/sample-videos", "5797889:asl_gestures/%s.mkv" % clip), list(WALL_FRAMES), ".bmp")
