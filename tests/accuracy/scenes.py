#!build/venv/bin/python3 -B
"""What becomes of faces that are turned, cut off, in company or small in a large frame.

Usage: scenes.py BUILD_DIR PICTURES [COUNT]

Takes COUNT pictures (100) below PICTURES, always the same, changes each in every way listed below,
and asks a daemon of this build to analyse it. Prints for each way the share that can be used, why the
others cannot, and the share that was turned. The faces stand as in Labeled Faces in the Wild.
"""

import collections
import glob
import io
import os
import random
import sys

from PIL import Image, ImageFilter

COUNT = int(sys.argv.pop()) if len(sys.argv) == 4 else 100
PICTURES = os.path.abspath(sys.argv.pop()) if len(sys.argv) == 3 else sys.exit(__doc__)
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e/support"))

import unittest  # noqa: E402

from messages import analysis, common  # noqa: E402
from served import ANALYSIS, Served  # noqa: E402


def part(left, top, right, bottom):
    return lambda one, other: one.crop([int(share * side) for share, side in
                                        zip((left, top, right, bottom), one.size * 2)])


def frame(width, height, size):
    """The picture in the middle of a larger one, its side so many pixels."""
    def change(one, other):
        around = one.resize((6, 6), Image.BOX).resize((width, height), Image.BICUBIC)
        around.paste(one.resize((size, size), Image.BICUBIC), ((width - size) // 2, (height - size) // 2))
        return around
    return change


def company(size):
    """Somebody else at the right, so many times as large."""
    def change(one, other):
        width, height = one.size
        around = Image.new("RGB", (3 * width, 2 * height), (150, 150, 150))
        side = int(size * width)
        around.paste(other.resize((side, side)), (5 * width // 2 - side // 2, height - side // 2))
        around.paste(one, (width * 3 // 4, height // 2))
        return around
    return change


WAYS = {
    "as it is": lambda one, other: one,
    "turned by 90 degrees": lambda one, other: one.transpose(Image.ROTATE_90),
    "turned by 180 degrees": lambda one, other: one.transpose(Image.ROTATE_180),
    "turned by 270 degrees": lambda one, other: one.transpose(Image.ROTATE_270),
    "tilted by 20 degrees": lambda one, other: one.rotate(20, Image.BICUBIC),
    "tilted by 35 degrees": lambda one, other: one.rotate(-35, Image.BICUBIC),
    "strong blur": lambda one, other: one.filter(ImageFilter.GaussianBlur(4)),
    "chin at the edge": part(0, 0, 1, 0.72),
    "chin outside": part(0, 0, 1, 0.62),
    "forehead outside": part(0, 0.4, 1, 1),
    "a side outside": part(0.4, 0, 1, 1),
    "4000 x 800, face of 440": frame(4000, 800, 1100),
    "1000 x 3000, face of 440": frame(1000, 3000, 1100),
    "3840 x 2160, face of 100": frame(3840, 2160, 250),
    "somebody half as large beside": company(0.5),
    "somebody as large beside": company(1),
}


REASONS = {value: name[7:] for name, value in vars(common).items() if name.startswith("REASON_")}


class Measure(Served):
    workers = 2

    def analyse(self, image):
        data = io.BytesIO()
        image.save(data, "JPEG", quality=95)
        return self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(
            purpose="gate", image=common.Image(data=data.getvalue())), analysis.AnalyseResponse)

    def test(self):
        paths = random.Random(1).sample(sorted(glob.glob(PICTURES + "/*/*.jpg")), COUNT + 1)
        pictures = [Image.open(path).convert("RGB") for path in paths]
        print("\n| picture | usable | turned | refused |\n|---|--:|--:|---|")
        for name, change in WAYS.items():
            reasons, turned = collections.Counter(), 0
            for one, other in zip(pictures, pictures[1:]):
                answer = self.analyse(change(one, other))
                reasons["" if answer.usable else REASONS[answer.reason]] += 1
                turned += answer.report.turned != 0
            usable = reasons.pop("", 0)
            print("| %s | %.0f %% | %.0f %% | %s |" % (
                name, 100 * usable / COUNT, 100 * turned / COUNT,
                ", ".join("%s %d" % pair for pair in reasons.most_common())), flush=True)


if __name__ == "__main__":
    unittest.main(verbosity=0)
