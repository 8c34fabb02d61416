"""The scenes `walk` and `walk-live` of bench/crossing: a queue walks towards a camera of 1080p, with seven people in every frame.

A person crosses the view in 5.6 seconds, sways, and grows to 3.5 times the size. Every tenth is not enrolled. The lane is full from
its first frame, and the time includes every first reading and search. Each build gets each frame in turn.
"""
import collections
import functools
import math
import queue
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
from PIL import Image, ImageDraw, ImageFilter

from crossing_frames import SIZES, encode, find_travellers, make_noise
from crossing_sides import Daemon, Hall
from crossing_site import outcome
from nation_report import Row

from biomatch.v1.lane_service_pb2 import WalkRequest, WalkResponse  # crossing_site has set the path

# Each scene has a purpose of its name. `walk` has the guards of the shipped purpose walk-through. `walk-live` adds liveness, with a
# low threshold because the heads are pasted into the frame. The wait for an answer is long, so that a slow machine changes no decision.
SCENES = {"walk": "pad: off", "walk-live": "pad_threshold: 0.01"}
PURPOSE = """\
  - {name: %s, legal_basis: a trial, classes: [echannel-departure], operations: [walk], galleries: [arrivals], priority: lane,
     target_fpir: 0.01, gallery_size: 1000, max_candidates: 2, max_frames: 3, decide_within: 1m, pictures: unattended,
     compare_cameras: true, %s}
"""
PURPOSES = "".join(PURPOSE % scene for scene in SCENES.items())
IN_VIEW, APART, FRAME_MS = 7, 8, 100  # people; frames between two of them; ten frames a second
FARTHEST, NEAREST = 260, 900  # a portrait's side, pixels
RIVAL = 0.8  # as in the gates of docs/examples


@functools.lru_cache(IN_VIEW + 1)
def cut_head(portrait: Path) -> Image.Image:
    """The edge is soft, since a hard one looks like that of a print."""
    shape = Image.new("L", (100, 100))
    ImageDraw.Draw(shape).ellipse((20, 8, 80, 92), fill=255)
    with Image.open(portrait) as image:
        head = image.convert("RGB")
    head.putalpha(shape.filter(ImageFilter.GaussianBlur(3)).resize(head.size, Image.BILINEAR))
    return head


def film_queue(portraits: list[Path]) -> Iterator[bytes]:
    width, height = SIZES["1080p"]
    for step in range(APART * max(len(portraits) - IN_VIEW + 1, 1)):
        frame = Image.new("RGB", (width, height), (215, 215, 215))
        for i in reversed(range(len(portraits))[step // APART:][:IN_VIEW]):
            way = (step / APART + IN_VIEW - 1 - i) / IN_VIEW
            side = round(1 / ((1 - way) / FARTHEST + way / NEAREST))
            x = width / 2 + (i % 3 - 1) * (250 + 0.45 * side) + 0.05 * side * math.sin(0.6 * step + i)
            y = 130 + 660 * way + 0.02 * side * math.sin(1.2 * step + i)
            head = cut_head(portraits[i]).resize((side, side), Image.BILINEAR)
            frame.paste(head, (round(x - side / 2), round(y - side / 2)), head)
        noise = make_noise(width, height)[37 * step % 256:][:height]
        yield encode(Image.fromarray((np.asarray(frame) + noise).clip(0, 255).astype(np.uint8)))


class Lane:
    """One stream, and the passages for which its gate may open."""

    def __init__(self, daemon: Daemon, purpose: str) -> None:
        self.daemon, self.purpose, self.began = daemon, purpose, daemon.milliseconds()
        self.requests = queue.Queue[WalkRequest | None]()
        self.frames, self.passages, self.at_gate = list[Any](), list[Any](), set[int]()
        walk = daemon.gate.channel.stream_stream("/biomatch.v1.LaneService/Walk", WalkRequest.SerializeToString, WalkResponse.FromString)
        self.news = walk(iter(self.requests.get, None))

    def show(self, picture: bytes) -> None:
        request = WalkRequest(purpose=self.purpose, gallery="arrivals", camera="gate", image={"data": picture})
        request.captured_at.FromMilliseconds(1_700_000_000_000 + FRAME_MS * len(self.frames))
        self.requests.put(request)
        while (news := next(self.news)).HasField("passage"):
            self.passages.append(news.passage)
        if news.frame.error.reason:
            raise SystemExit("%s refuses a frame: %s" % (self.daemon.name, news.frame.error.message))
        self.frames.append(news.frame)
        near = [face for face in news.frame.faces if all(face.box.width > RIVAL * other.box.width for other in news.frame.faces)]
        if len(near) == 1 and not near[0].by_place:
            self.at_gate.add(near[0].passage)

    def end(self) -> float:
        """Prints what the lane has done, and returns the processor's milliseconds for a frame."""
        self.requests.put(None)
        self.passages += [news.passage for news in self.news]
        n, faces = len(self.frames), [face for frame in self.frames for face in frame.faces]
        cost = (self.daemon.milliseconds() - self.began) / n
        read = sum(bool(face.passage and (face.reason or not face.by_place)) for face in faces)
        opened = sum(passage.HasField("known") and passage.passage in self.at_gate for passage in self.passages)
        answers = ", ".join("%s %d" % each for each in collections.Counter(map(outcome, self.passages)).most_common())
        print("  %-10s processor %5.1f ms, %.2f of %.2f faces read; %s; the gate opens %d times" % (
            self.daemon.name, cost, read / n, len(faces) / n, answers, opened))
        stages = collections.Counter[str]()
        for frame in self.frames:
            stages.update({field.name.removesuffix("_us"): us for field, us in frame.times.ListFields() if field.name != "queue_us"})
        print("%13sstages: %s" % ("", ", ".join("%s %.0f %%" % (name, 100 * us / stages.total()) for name, us in stages.items())))
        return cost


def measure(scene: str, hall: Hall) -> list[Row]:
    n = len(hall.travellers)
    strangers = find_travellers(n + n // 10 + 1)[n:]
    portraits = [(strangers[i // 10] if i % 10 == 7 else who).now for i, who in enumerate(hall.travellers.values())]
    pictures = list(film_queue(portraits))
    lanes = [Lane(daemon, scene) for daemon in hall.daemons]
    for picture in pictures:
        for lane in lanes:
            lane.show(picture)
    print("%s, %d people in %d frames" % (scene, n, len(lanes[0].frames)))
    ours, *others = [lane.end() for lane in lanes]
    hall.daemons[0].costs[scene] = ours
    return [Row("%s beside %s" % (scene, daemon.name), ours / cost, "times", note="%.1f and %.1f ms" % (ours, cost))
            for daemon, cost in zip(hall.daemons[1:], others)]
