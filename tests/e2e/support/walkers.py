"""Seeded scenes in which people approach, cross, hide each other, wear masks and follow closely, and who each face really is."""
import random
from collections.abc import Iterator
from typing import Any, NamedTuple

from PIL import Image, ImageDraw, ImageFilter

from facefirst import MATCH, saved

SIZE, SIDE = (800, 450), 250
HEAD = Image.new("L", (SIDE, SIDE))
ImageDraw.Draw(HEAD).ellipse((58, 30, 192, 220), fill=255)
KINDS = ("approach", "queue", "cross", "follow", "tailgate")


class Person(NamedTuple):
    """The picture has its face where those of Labeled Faces in the Wild have it. A stranger's subject is empty."""
    subject: str
    picture: Image.Image


class Pose(NamedTuple):
    who: Person
    x: float  # of the face's middle
    side: float
    blur: float = 0
    is_masked: bool = False


def poses(kind: str, draw: random.Random, one: Person, other: Person) -> Iterator[list[Pose]]:
    """The people of each frame, the nearest last. `one` ends at the gate, unless somebody tailgates."""
    x, is_masked = draw.uniform(350, 450), draw.random() < 0.7
    if kind == "stand":
        yield [Pose(one, x, 320)]
    elif kind == "approach":
        for step in range(12):
            yield [Pose(one, x + draw.uniform(-25, 25), 720 / (5 - 3 * step / 11), 1.5 * (1 - step / 11))] * (step != 6)
    elif kind == "queue":
        for side in (150,) * 10 + (190, 240, 320, 320):
            yield [Pose(one, x + draw.uniform(-3, 3), side, 0.6 * (side == 150))]
    elif kind == "cross":
        pace = draw.choice((-1, 1)) * draw.uniform(22, 32)
        for step in range(-5, 6):
            yield [Pose(one, x + pace * step, 280), Pose(other, x - pace * step, 300, 0, is_masked)]
    else:
        pair = [(other, is_masked), (one, False)]
        for who, has_mask in pair if kind == "follow" else reversed(pair):
            for step in range(3):
                yield [Pose(who, x + draw.uniform(-8, 8), 280 + 10 * step, 0, has_mask)]


def render(frame: list[Pose]) -> tuple[bytes, Image.Image]:
    """The picture, and for each pixel the number of the pose that it shows, from 1."""
    picture, owners = Image.new("RGB", SIZE, (120, 125, 130)), Image.new("L", SIZE)
    for number, pose in enumerate(frame, 1):
        head, side = pose.who.picture.copy(), int(pose.side)
        if pose.is_masked:
            pen = ImageDraw.Draw(head)
            pen.ellipse((83, 126, 167, 190), fill=(170, 200, 230))
            pen.rectangle((85, 100, 165, 122), fill=(15, 15, 15))
        corner, shape = (int(pose.x) - side // 2, (SIZE[1] - side) // 2), HEAD.resize((side, side))
        picture.paste(head.resize((side, side)).filter(ImageFilter.GaussianBlur(pose.blur)), corner, shape)
        owners.paste(number, corner, shape.point(lambda value: 255 * (value > 127)))
    return saved(picture), owners


def play(walk: Any, kind: str, seed: int, one: Person, other: Person) -> list[tuple[Person, str]]:
    """Every sighting that a gate may open for: who it is, and the name that it has."""
    seen = []
    for frame in poses(kind, random.Random(seed), one, other):
        data, owners = render(frame)
        for face in walk.show(data).faces:
            owner = owners.getpixel((min(face.box.x + face.box.width / 2, SIZE[0] - 1), min(face.box.y + face.box.height / 2, SIZE[1] - 1)))
            if owner and face.passage and not face.by_place:
                seen.append((frame[owner - 1].who, face.passage))
    walk.end()
    return [(who, walk.answer(passage).known.subject_id) for who, passage in seen if walk.answer(passage).decision == MATCH]
