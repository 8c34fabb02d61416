"""Morphs of two portraits by three methods, and an imitated print and scan.

Pictures are float arrays of one size, with the eyes at about the same place. Points are rows of x and y.
"""

import numpy as np
from numpy.typing import NDArray
from PIL import Image, ImageFilter

Array = NDArray[np.float32]


def grid(picture: Array) -> Array:
    """The x and y of each pixel."""
    return np.stack(np.meshgrid(np.arange(picture.shape[1]), np.arange(picture.shape[0])), -1).astype(np.float32)


def sample(picture: Array, at: Array) -> Array:
    """Bilinear; the picture has a last axis of channels."""
    at = np.clip(at, 0, np.array(picture.shape[1::-1], np.float32) - 1.001)
    x, y = at[..., 0].astype(int), at[..., 1].astype(int)
    right, down = at[..., :1] % 1, at[..., 1:] % 1
    mixed: Array = ((picture[y, x] * (1 - right) + picture[y, x + 1] * right) * (1 - down)
                    + (picture[y + 1, x] * (1 - right) + picture[y + 1, x + 1] * right) * down)
    return mixed


def resized(field: Array, height: int, width: int) -> Array:
    return np.stack([np.asarray(Image.fromarray(np.ascontiguousarray(field[..., i])).resize((width, height), Image.Resampling.BILINEAR))
                     for i in range(field.shape[2])], -1)


def blurred(field: Array, sigma: float) -> Array:
    for axis in (0, 1):
        steps = np.arange(field.shape[axis], dtype=np.float32)
        weights = np.exp(-0.5 * ((steps[:, None] - steps) / sigma) ** 2)
        field = np.moveaxis(np.tensordot(weights / weights.sum(1, keepdims=True), field, (1, axis)), 0, axis)
    return field


def spline(picture: Array, points: Array, shifts: Array) -> Array:
    """For each pixel, the thin-plate spline through these shifts. The picture's corners stay."""
    height, width = picture.shape[:2]
    knots = np.vstack([points, [(x, y) for x in (0, width) for y in (0, height)]]) / height

    def terms(at: Array) -> Array:
        squares = ((at[:, None] - knots) ** 2).sum(-1)
        return np.hstack([squares * np.log(squares + 1e-9), np.ones((len(at), 1)), at])
    system = np.vstack([terms(knots), np.hstack([terms(knots)[:, len(knots):].T, np.zeros((3, 3))])])
    weights = np.linalg.solve(system, np.vstack([shifts, np.zeros((7, 2))]))
    coarse = resized(grid(picture), height // 8, width // 8)
    return resized((terms(coarse.reshape(-1, 2) / height) @ weights).reshape(coarse.shape).astype(np.float32), height, width)


def by_landmarks(own: Array, other: Array, points: tuple[Array, Array], weight: float) -> Array:
    """Both faces are bent to a shape between theirs and mixed. The oval of the face is set into the first picture."""
    shape = (1 - weight) * points[0] + weight * points[1]
    own, other = (sample(picture, grid(picture) + spline(picture, shape, at - shape)) for picture, at in zip((own, other), points))
    eyes = np.linalg.norm(shape[1] - shape[0])
    distance = np.linalg.norm((grid(own) - shape[:5].mean(0) + (0, 0.1 * eyes)) / (1.1 * eyes, 1.5 * eyes), axis=-1, keepdims=True)
    mask = np.clip((1.05 - distance) / 0.15, 0, 1)
    other = other + ((own - other) * mask).sum((0, 1)) / mask.sum()
    mixed: Array = own + weight * mask * (other - own)
    return mixed


def by_flow(own: Array, other: Array, points: tuple[Array, Array], weight: float) -> Array:
    """No landmarks: optical flow from coarse to fine brings the pictures together, and they are mixed as a whole."""
    del points
    height, width = own.shape[:2]
    flow = np.zeros((2, 2, 2), np.float32)  # in heights of the picture
    for part in (16, 8, 4):
        a, b = (resized(picture.mean(-1, keepdims=True), height // part, width // part) for picture in (own, other))
        a, b = a - blurred(a, 4), b - blurred(b, 4)
        step, at = resized(flow, *a.shape[:2]) * len(a), grid(a)
        for _ in range(12):
            one, two = sample(a, at - weight * step)[..., 0], sample(b, at + (1 - weight) * step)[..., 0]
            slope, error = np.stack(np.gradient((one + two) / 2)[::-1], -1), (one - two)[..., None]
            step = blurred(step + blurred(2 * error * slope / ((slope ** 2).sum(-1, keepdims=True) + error ** 2 + 4), 1.5), 1)
        flow = step / len(a)
    flow = resized(flow, height, width) * height
    return (1 - weight) * sample(own, grid(own) - weight * flow) + weight * sample(other, grid(own) + (1 - weight) * flow)


def matched(own: Array, other: Array, at: Array, guess: Array, reach: int) -> Array:
    """Returns the shift near the guess at which a patch of the other picture correlates best with the patch around the point."""
    patch = np.stack(np.meshgrid(*[np.arange(-3 * reach, 3 * reach + 1, 2, dtype=np.float32)] * 2), -1).reshape(-1, 2)
    tries = np.stack(np.meshgrid(*[np.arange(-reach, reach + 1, dtype=np.float32)] * 2), -1).reshape(-1, 2)
    one, others = sample(own, at + patch)[..., 0], sample(other, at + guess + tries[:, None] + patch)[..., 0]
    one, others = one - one.mean(), others - others.mean(-1, keepdims=True)
    fit = others @ one / (np.linalg.norm(others, axis=-1) * np.linalg.norm(one) + 1e3) - 0.1 * (tries ** 2).sum(-1) / reach ** 2
    best: Array = guess + tries[fit.argmax()]
    return best


def by_triangles(own: Array, other: Array, points: tuple[Array, Array], weight: float) -> Array:
    """A mesh of triangles, with corners found by matching patches. The face is spliced in band by band, and keeps its fine detail."""
    eyes = float(np.linalg.norm(points[0][1] - points[0][0]))
    cell, guess = int(eyes / 4), spline(own, points[0], points[1] - points[0])
    distance = np.linalg.norm((grid(own) - points[0][:5].mean(0) + (0, 0.1 * eyes)) / (1.1 * eyes, 1.5 * eyes), axis=-1, keepdims=True)
    greys, mesh = (own.mean(-1, keepdims=True), other.mean(-1, keepdims=True)), guess[::cell, ::cell].copy()
    for row, column in np.argwhere(distance[::cell, ::cell, 0] < 1.1):
        mesh[row, column] = matched(*greys, np.array([column, row], np.float32) * cell, mesh[row, column], cell // 4)
    # Each cell has two triangles. A pixel's shift is linear between the three corners of its triangle.
    at = np.minimum(grid(own) / cell, np.array(mesh.shape[1::-1], np.float32) - 1.001)
    x, y, right, down = at[..., 0].astype(int), at[..., 1].astype(int), at[..., :1] % 1, at[..., 1:] % 1
    third = np.where(right > down, mesh[y, x + 1], mesh[y + 1, x])
    shift = mesh[y, x] * (1 - np.maximum(right, down)) + third * abs(right - down) + mesh[y + 1, x + 1] * np.minimum(right, down)
    own, other = sample(own, grid(own) - weight * shift), sample(other, grid(own) + (1 - weight) * shift)
    mask, change, mixed = (distance < 0.97).astype(np.float32), weight * (other - own), own
    for sigma in (eyes / 60, eyes / 15, eyes / 4):
        coarse = blurred(change, sigma)
        mixed, change = mixed + blurred(mask, sigma) * (change - coarse), coarse
    mixed = mixed + blurred(mask, eyes / 4) * (change - (change * mask).sum((0, 1)) / mask.sum())
    sharpened: Array = mixed + 0.4 * mask * (mixed - blurred(mixed, eyes / 60))
    return sharpened


def image(picture: Array) -> Image.Image:
    return Image.fromarray(np.clip(picture, 0, 255).astype(np.uint8))


def printed(picture: Array, chance: np.random.Generator) -> Array:
    """Another tone curve and tint, a screen of dots, a sheet that is not quite straight, a soft lens and grain."""
    x, y = np.moveaxis(grid(picture), -1, 0)
    dots = 14 * np.cos(1.5 * (x + y)) * np.cos(1.5 * (x - y))
    ink = 12 + 255 * chance.uniform(0.86, 0.95, 3) * np.clip(picture / 255, 0, 1) ** chance.uniform(0.8, 1.25) + dots[..., None]
    sheet = image(ink).rotate(chance.uniform(-1.5, 1.5), Image.Resampling.BICUBIC, fillcolor=(235, 235, 235))
    scan = np.asarray(sheet.filter(ImageFilter.GaussianBlur(chance.uniform(0.5, 1))), np.float32)
    return scan + chance.normal(0, 3, x.shape + (1,)).astype(np.float32)
