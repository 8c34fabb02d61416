"""The sample photographs as a camera would deliver them anew, and as copies."""
import io
import itertools
import math
import subprocess

import numpy
from PIL import Image, ImageDraw, ImageFilter, ImageFont, ImageOps

SEEDS = itertools.count()


def decoded(data):
    return Image.open(io.BytesIO(data)).convert("RGB")


def encoded(image, quality=95):
    out = io.BytesIO()
    image.save(out, "JPEG", quality=quality)
    return out.getvalue()


def anew(data):
    """With other noise of the sensor each time. It is no longer the same file, but still a copy of the picture."""
    pixels = numpy.asarray(decoded(data))
    noise = numpy.random.default_rng(next(SEEDS)).integers(-1, 2, pixels.shape[:2] + (1,))
    return encoded(Image.fromarray((pixels + noise).clip(0, 255).astype(numpy.uint8)))


def stamped(data):
    """The same pixels but for the lowest bit of a few, all over the picture. Noise would move the liveness of some samples across the threshold."""
    pixels, out = numpy.array(decoded(data)), io.BytesIO()
    few = pixels[::8, ::8, 2]
    few ^= numpy.random.default_rng(next(SEEDS)).integers(0, 2, few.shape, numpy.uint8)
    Image.fromarray(pixels).save(out, "PNG", compress_level=1)
    return out.getvalue()


def clocked(data, seconds):
    """As from a camera that hangs, and prints a running clock into a corner."""
    image = decoded(data)
    ImageDraw.Draw(image).text((4, 4), "13:45:%02d" % seconds, "black", ImageFont.load_default_imagefont())
    return encoded(image)


def blurred(data, share):
    """By a share of the picture's width."""
    image = decoded(data)
    return encoded(image.filter(ImageFilter.GaussianBlur(share * image.width)))


def darkened(data, share):
    return encoded(decoded(data).point(lambda value: share * value))


def lit(image, *gains):
    """In light of another colour: red, green and blue are multiplied, and may be clipped."""
    return image.convert("RGB").point([min(round(gain * value), 255) for gain in gains for value in range(256)])


def padded(image, bars, colour=(0, 0, 0)):
    """With a driver's bars of these widths at the left, top, right and bottom."""
    return ImageOps.expand(image, tuple(bars), colour)


def masked(data, box):
    """With a surgical mask on the face in the box."""
    image = decoded(data)
    corners = ((0, 0.55), (0.5, 0.47), (1, 0.55), (0.9, 0.9), (0.5, 1.05), (0.1, 0.9))
    ImageDraw.Draw(image).polygon([(box.x + x * box.width, box.y + y * box.height) for x, y in corners], fill=(160, 200, 225))
    return encoded(image)


def moved(data, parts=200):
    return encoded(warped(decoded(data), parts))


def warped(image, parts=200):
    """Stands in for a second photograph of one sitting: the parts of the face have moved against each other."""
    pixels = numpy.asarray(image)
    height, width = pixels.shape[:2]
    y, x = numpy.ogrid[:height, :width]
    far, wave = width / parts, 25 / width
    rows = numpy.rint(y + far * numpy.sin(wave * x)).astype(int).clip(0, height - 1)
    columns = numpy.rint(x + far * numpy.sin(wave * y)).astype(int).clip(0, width - 1)
    return Image.fromarray(pixels[rows, columns])


def scaled(data):
    image = decoded(data)
    return encoded(image.resize((image.width * 3 // 4, image.height * 3 // 4), Image.BICUBIC), 85)


def mirrored(data):
    return encoded(decoded(data).transpose(Image.FLIP_LEFT_RIGHT))


def commented(data):
    """The same pixels in another file, as from a camera that writes the time into each."""
    return data[:2] + b"\xff\xfe\x00\x0a12:00:01" + data[2:]


def cut(data, box, times):
    """As from a camera that cuts the face out, at so many times its box."""
    more = (times - 1) / 2
    return encoded(decoded(data).crop((box.x - more * box.width, box.y - more * box.height,
                                       box.x + (1 + more) * box.width, box.y + (1 + more) * box.height)))


def read_pixels(path):
    header, size, _, data = subprocess.run(["djpeg", "-pnm", path], stdout=subprocess.PIPE, check=True).stdout.split(b"\n", 3)
    assert header == b"P6"
    width, height = map(int, size.split())
    return numpy.frombuffer(data, numpy.uint8).reshape(height, width, 3).copy()


def write_pixels(pixels, path):
    ppm = b"P6\n%d %d\n255\n" % (pixels.shape[1], pixels.shape[0]) + pixels.tobytes()
    with open(path, "wb") as file:
        subprocess.run(["cjpeg", "-quality", "92"], input=ppm, stdout=file, check=True)


def before_plain_background(path, eyes, out):
    """The person of a photograph, head and body, before a wall as passport offices have one."""
    pixels = read_pixels(path)
    y, x = numpy.mgrid[:pixels.shape[0], :pixels.shape[1]]
    mm = math.hypot(eyes[1].x - eyes[0].x, eyes[1].y - eyes[0].y) / 63
    left, top = (eyes[0].x + eyes[1].x) / 2, (eyes[0].y + eyes[1].y) / 2 + 15 * mm
    head = ((x - left) / 100) ** 2 + ((y - top) / 140) ** 2 < mm ** 2
    body = (y > top) & (abs(x - left) < 100 * mm)
    pixels[~(head | body)] = 190
    write_pixels(pixels, out)
