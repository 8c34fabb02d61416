"""crossing_peer.py PACK: a frame's work with libjpeg-turbo, OpenCV, and the faster of OpenVINO and ONNX Runtime for each network.

It first prints one line with each network's library and precision, which bench/peer_choice.py chooses on the sample people.
Then it reads lines "REFERENCE FRAME HEIGHT", which name two files, and answers each with "MILLISECONDS COSINE LIVENESS" for the frame.
If REFERENCE is "-", it reads every face, and answers "MILLISECONDS FACES".
The peer has it easier than the daemon: it knows the camera's size, judges only the quality that a gate asks for, and has no TLS,
sandbox, store or audit log.
"""
import hashlib
import os
import sys
import time
import zlib
from pathlib import Path
from typing import Any

os.environ["OPENBLAS_NUM_THREADS"] = "1"

import cv2  # noqa: E402
import numpy as np  # noqa: E402
import yaml  # noqa: E402

from peer_choice import LIMITS, choose  # noqa: E402
from peer_networks import Peers, Run, load_tidy, open_onnxruntime  # noqa: E402

# Eyes, nose and mouth corners of an aligned face, as complex numbers.
ARCFACE = np.array([38.2946 + 51.6963j, 73.5318 + 51.5014j, 56.0252 + 71.7366j, 41.5493 + 92.3655j, 70.7299 + 92.2041j])
BOX_CORNER, BOX_SIDE = -0.4 + 6.6j, 113  # a detector's usual box on that face
REDUCED = {1: cv2.IMREAD_COLOR, 2: cv2.IMREAD_REDUCED_COLOR_2, 4: cv2.IMREAD_REDUCED_COLOR_4}
LEAST_HEIGHT = 480  # of a decoded frame
LEAST_EYES = 16  # pixels between them; the daemon reads no smaller face either
SAMPLES = Path(__file__).resolve().parents[1] / "build/samples/people"
TRIAL_FACES, TRIAL_TURNS = 16, 5


class Network:
    """Runs in float32 and keeps its inputs, until `settle` has tried every library and precision on them."""

    def __init__(self, pack: Path, entry: dict[str, Any], our_precision: str) -> None:
        self.entry, self.size = entry, (entry["width"], entry["height"])
        self.path, self.our_precision, self.seen = pack / entry["file"], our_precision, list[np.ndarray]()
        exact = open_onnxruntime(load_tidy(self.path))

        def run_and_keep(tensor: np.ndarray) -> Any:
            self.seen.append(tensor)
            return exact(tensor)
        self.run: Run = run_and_keep

    def settle(self) -> str:
        peers = Peers(self.path, self.seen)
        best = choose(peers.try_all(self.seen[:1], TRIAL_TURNS)[0], self.our_precision)
        self.run = peers.runs[best.name]
        return "%s: %s" % (self.path.stem, best)

    def __call__(self, picture: np.ndarray) -> Any:
        entry = self.entry
        if entry["colour"] == "grey":
            picture = cv2.cvtColor(picture, cv2.COLOR_BGR2GRAY)
        return self.run(cv2.dnn.blobFromImage(picture, 1 / entry["scale"], self.size, [entry["mean"]] * 3, entry["colour"] == "rgb"))


def warp(picture: np.ndarray, factor: complex, shift: complex, size: tuple[int, int]) -> np.ndarray:
    matrix = np.array([[factor.real, -factor.imag, shift.real], [factor.imag, factor.real, shift.imag]])
    return cv2.warpAffine(picture, matrix, size, borderMode=cv2.BORDER_REPLICATE)


def fit(points: np.ndarray) -> tuple[complex, complex]:
    """Returns the similarity transform that aligns five points."""
    centred = points - points.mean()
    factor = np.vdot(centred, ARCFACE) / np.vdot(centred, centred)
    return factor, ARCFACE.mean() - factor * points.mean()


def judge_quality(face: np.ndarray, points: np.ndarray) -> tuple[float, ...]:
    """Returns the distance of the eyes, yaw, sharpness, and the shares of dark and of burnt pixels."""
    grey = cv2.cvtColor(face, cv2.COLOR_BGR2GRAY)
    return (abs(points[1] - points[0]), ((points[2] - points[0]) / (points[1] - points[0])).real,
            cv2.norm(cv2.Laplacian(grey, cv2.CV_16S)), (grey < 26).mean(), (grey > 246).mean())


class Pipeline:
    def __init__(self, pack: Path) -> None:
        manifest, liveness = (yaml.safe_load((pack / name).read_bytes()) for name in ("manifest.yaml", "liveness.yaml"))
        # The peer is held to the coarsest precision that the daemon may use for a network on any processor.
        self.detector, self.landmarks = (Network(pack, manifest[name], "f32") for name in ("detector", "landmarks"))
        self.embedding = Network(pack, manifest["embedding"], max(manifest["precisions"]["allowed"], key=LIMITS.__getitem__))
        self.liveness = [Network(pack, entry, "int16") for entry in liveness["networks"]]
        samples = sorted(SAMPLES.rglob("*.jpg"))
        for path in samples[::max(len(samples) // TRIAL_FACES, 1)][:TRIAL_FACES]:
            self.look(path.read_bytes(), 1)
        self.settings = [network.settle() for network in (self.detector, self.landmarks, self.embedding, *self.liveness)]

    def detect(self, picture: np.ndarray) -> tuple[complex, float]:
        """Returns the middle and the height of the surest face."""
        scores, boxes = sorted(self.detector(picture), key=np.size)
        left, top, right, bottom = boxes[0, scores[0, :, 1].argmax()] * (picture.shape[1::-1] * 2)
        return complex(left + right, top + bottom) / 2, bottom - top

    def detect_each(self, picture: np.ndarray) -> list[tuple[complex, float]]:
        scores, boxes = sorted(self.detector(picture), key=np.size)
        sure = scores[0, :, 1] >= self.detector.entry["confidence"]
        found = boxes[0, sure] * (picture.shape[1::-1] * 2)
        found[:, 2:] -= found[:, :2]
        kept = [found[i] for i in cv2.dnn.NMSBoxes(found, scores[0, sure, 1], 0, self.detector.entry["overlap"])]
        return [(complex(x + wide / 2, y + high / 2), high) for x, y, wide, high in kept if max(wide, high) >= 2 * LEAST_EYES]

    def find_points(self, picture: np.ndarray, factor: complex, shift: complex) -> np.ndarray:
        """The transform lays the face into the unit square."""
        side = self.landmarks.size[0]
        points = self.landmarks(warp(picture, factor * side, shift * side, self.landmarks.size))[0].ravel().view(np.complex64)
        return (np.array([points[36:42].mean(), points[42:48].mean(), points[30], points[48], points[54]]) - shift) / factor

    def find_points_twice(self, picture: np.ndarray, middle: complex, high: float) -> np.ndarray:
        factor, shift = fit(self.find_points(picture, 1 / high, 0.5 + 0.5j - middle / high))
        return self.find_points(picture, factor / BOX_SIDE, (shift - BOX_CORNER) / BOX_SIDE)

    def judge_liveness(self, picture: np.ndarray, middle: complex, high: float) -> float:
        parts, log_odds = [], 0.0
        for network in self.liveness:
            side = int(min(high * network.entry["margin"], *picture.shape[:2]))
            y, x = (int(min(max(at - side / 2, 0), end - side)) for at, end in zip((middle.imag, middle.real), picture.shape))
            parts.append(cv2.resize(picture[y:y + side, x:x + side], network.size))
        gains = tuple(150 / max(power ** (1 / 3), 1) for power in cv2.mean(cv2.pow(parts[-1].astype(np.float32), 3)))
        for network, part in zip(self.liveness, parts):
            odds = np.exp(network(cv2.multiply(part, gains))[0].ravel().astype(float))
            log_odds += np.log(odds[network.entry["live"]] / (odds.sum() - odds[network.entry["live"]]))
        return 1 / (1 + np.exp(-log_odds / len(parts)))

    def look(self, file: bytes, reduced: int) -> tuple[np.ndarray, float, object]:
        """Returns the template, the liveness, and what a gate would check and record."""
        picture = cv2.imdecode(np.frombuffer(file, np.uint8), REDUCED[reduced])
        small = cv2.resize(picture, None, fx=0.5, fy=0.5, interpolation=cv2.INTER_AREA)
        middle, high = self.detect(small)
        points = 2 * self.find_points_twice(small, middle, high)
        face = warp(picture, *fit(points), self.embedding.size)
        template = self.embedding(face)[0].ravel()
        return (template / np.linalg.norm(template), self.judge_liveness(small, middle, high),
                (judge_quality(face, points), hashlib.sha256(file).digest(), zlib.crc32(face)))

    def look_at_each(self, file: bytes) -> list[tuple[np.ndarray, float]]:
        """Returns the template and the liveness of each face."""
        picture, faces = cv2.imdecode(np.frombuffer(file, np.uint8), cv2.IMREAD_COLOR), []
        for middle, high in self.detect_each(picture):
            points = self.find_points_twice(picture, middle, high)
            if abs(points[1] - points[0]) >= LEAST_EYES:
                template = self.embedding(warp(picture, *fit(points), self.embedding.size))[0].ravel()
                faces.append((template / np.linalg.norm(template), self.judge_liveness(picture, middle, high)))
        return faces


def main() -> None:
    cv2.setNumThreads(1)
    pipeline, references = Pipeline(Path(sys.argv[1])), {}
    print(*pipeline.settings, sep="; ", flush=True)
    for line in sys.stdin:
        reference, frame, height = line.split()
        if reference != "-" and reference not in references:
            references[reference] = pipeline.look(Path(reference).read_bytes(), 1)[0]
        file, reduced = Path(frame).read_bytes(), max(each for each in REDUCED if int(height) >= each * LEAST_HEIGHT)
        began = time.process_time()
        if reference == "-":
            results: list[float] = [len(pipeline.look_at_each(file))]
        else:
            template, liveness, _ = pipeline.look(file, reduced)
            results = [template @ references[reference], liveness]
        print(1000 * (time.process_time() - began), *results, flush=True)


if __name__ == "__main__":
    main()
