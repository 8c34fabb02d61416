"""The Face Research Lab London Set as passport photographs, in other light and before other walls.

The folder has labels.csv (person, origin, eyes_x, eyes_y, chin_y) and PERSON/PERSON_neutral.jpg.
"""
import collections
import csv

import numpy as np
from PIL import Image, ImageEnhance

WIDTH, HEIGHT = 480, 617
Y, X = np.mgrid[:HEIGHT, :WIDTH]
Sitter = collections.namedtuple("Sitter", "person origin photo")
# Brightness. Some patterns are as dark as hair.
PATTERNS = {
    "stripes": 120 + 100 * (X // 12 % 2),
    "faint stripes": 180 + 40 * (X // 20 % 2),
    "checks": 30 + 200 * ((X // 24 + Y // 24) % 2),
    "bricks": np.where((Y % 40 < 5) | ((X + Y // 40 * 40) % 80 < 5), 210, 80),
}


def sitters(folder):
    """Cut to 35 by 45 mm. The head, twice the way from the eyes to the chin, has three quarters of the height."""
    with open(folder + "/labels.csv", encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    for row in rows:
        x, y, chin = (int(row[name]) for name in ("eyes_x", "eyes_y", "chin_y"))
        high = 2 * (chin - y) / 0.75
        box = (x - high * 35 / 90, y - 0.46 * high, x + high * 35 / 90, y + 0.54 * high)
        with Image.open("{0}/{1}/{1}_neutral.jpg".format(folder, row["person"])) as whole:
            yield Sitter(row["person"], row["origin"], whole.convert("RGB").resize((WIDTH, HEIGHT), Image.BICUBIC, box=box))


def dimmed(photo, share):
    return ImageEnhance.Brightness(photo).enhance(share)


def moved(photo, zoom, x, y, tilt):
    """The person nearer, further right, lower, and tilted by so many degrees. The wall goes on as in the upper corner."""
    wall = photo.getpixel((5, 5))
    photo = photo.rotate(tilt, Image.BICUBIC, fillcolor=wall)
    return photo.transform(photo.size, Image.AFFINE, (1 / zoom, 0, WIDTH / 2 - (WIDTH / 2 + x) / zoom, 0, 1 / zoom, HEIGHT / 2 - (HEIGHT / 2 + y) / zoom),
                           Image.BICUBIC, fillcolor=wall)


def before(photo, wall, light=1):
    """Another wall in place of all that is light grey outside the face. The person keeps this share of the light."""
    pixels = np.asarray(photo).astype(int)
    is_wall = (pixels.min(2) > 170) & (np.ptp(pixels, 2) < 14) & (np.hypot((X - WIDTH / 2) / 130, (Y - 320) / 200) > 1)
    return Image.fromarray(np.where(is_wall[..., None], np.asarray(wall)[..., None], pixels * light).astype(np.uint8))
