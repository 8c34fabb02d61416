"""What another recogniser costs: the cores for the peak, and the days that it takes to convert a register.

A daemon converts stored portraits for a staged pack, once for SFace and once for the other network under each face.precision. The difference
is that network's extra time for a face. An untrained network decides nothing sensibly, so the calls are those measured with SFace,
and each of their faces adds that time.
"""
import contextlib
import hashlib
import os
import sys
import time
from pathlib import Path
from typing import Any

import yaml

from crossing_frames import ROOT, film
from crossing_sides import Daemon, Hall
from crossing_site import TIMEOUT
from crossing_sizing import DAY, PEAK, count_cores, mean_of_day
from nation_report import Row

PORTRAITS = 22_000_000  # residents and visitors, as in docs/accuracy.md#recovery-time
DIMENSION = 512
POLL = 0.5  # seconds
SHARED = ("licence", "detector", "landmarks", "calibration")


def write_pack(hall: Hall, name: str, manifest: dict[str, Any]) -> Path:
    pack = Path(name).absolute()
    pack.mkdir()
    for part in ("model", "liveness.yaml"):
        (pack / part).symlink_to(hall.pack / part)
    (pack / "manifest.yaml").write_text(yaml.safe_dump({**manifest, "name": name, "version": "1"}), "utf-8")
    return pack


def make_packs(hall: Hall, network: Path) -> tuple[Path, Path]:
    """Returns SFace and the network as packs to stage. SFace gets another mean for its detector, which makes it another model."""
    sface = yaml.safe_load((hall.pack / "manifest.yaml").read_bytes())
    with network.open("rb") as file:
        embedding = {**sface["embedding"], "file": "other.onnx", "sha256": hashlib.file_digest(file, "sha256").hexdigest(),
                     "mean": 127.5, "scale": 127.5}
    other = write_pack(hall, "other", {**{key: sface[key] for key in SHARED}, "dimension": DIMENSION, "embedding": embedding})
    os.symlink(network, other / "other.onnx")
    return write_pack(hall, "same", {**sface, "detector": {**sface["detector"], "mean": 127.5}}), other


def convert(hall: Hall, pack: Path, precision: str) -> float:
    """Returns the processor's milliseconds for the conversion of one stored portrait."""
    with contextlib.ExitStack() as stack:
        daemon = Daemon(stack, pack.name, ROOT, hall.build, hall.pack, "", ', staged: "%s", precision: %s, start: 2m' % (pack, precision))
        for subject, who in hall.travellers.items():
            daemon.enrol(subject, film(who.earlier, "720p"))
        n, before = len(hall.travellers), daemon.milliseconds()
        daemon.office.call("StageModel", purpose="administration")
        end = time.monotonic() + TIMEOUT + n
        while (done := daemon.office.call("GetModels", purpose="administration").staged.references) < n:
            if time.monotonic() > end:
                sys.exit("only %d of %d portraits were converted; a staged model needs idle processor time" % (done, n))
            time.sleep(POLL)
        spent = daemon.milliseconds() - before
    return spent / n


def count_days(name: str, ms: float) -> Row:
    return Row("%s: converting %d million portraits" % (name, PORTRAITS / 1e6), PORTRAITS * ms / 86400e3, "days of a core", note="%.1f ms each" % ms)


def measure(hall: Hall, network: Path) -> list[Row]:
    """The scenes of DAY must have been measured."""
    ours, (same, other) = hall.daemons[0], make_packs(hall, network)
    faces = sum(calls * ours.faces[scene] for scene, calls in DAY.items()) / sum(DAY.values())
    call_ms, sface_ms = mean_of_day(ours), convert(hall, same, "auto")
    rows = [Row("faces in the day's mean call", faces, ""), count_days("SFace", sface_ms)]
    for precision in ("int8", "int16", "f32"):
        name, ms = "%s, face.precision %s" % (network.stem, precision), convert(hall, other, precision)
        alone = call_ms + faces * (ms - sface_ms)
        rows += [count_cores(name + ": the peak", PEAK, alone), count_cores(name + ": the peak with both models, at most", PEAK, alone + call_ms),
                 count_days(name, ms)]
    return rows
