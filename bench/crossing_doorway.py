"""The scene `doorway` of bench/crossing: real video of 23 people who crowd through a door, at ten frames a second.

The lane judges liveness as docs/integrate.md#walk-through sets it up. The peer reads every face that is large enough, and follows nobody.
"""
import io
import statistics
import sys

from PIL import Image, ImageOps

from crossing_frames import ROOT, encode
from crossing_sides import Hall
from crossing_site import probe
from crossing_walk import FRAME_MS, PURPOSE, Lane
from nation_report import Row

sys.path.append(str(ROOT / "tests/accuracy"))
import footage  # noqa: E402

SCENE, GOAL = "doorway", 0.5
PURPOSES = PURPOSE % (SCENE, "pad: refer") + """\
  - {name: walkers, legal_basis: a trial, classes: [arrival-counter], operations: [enrol], pictures: files, galleries: [arrivals], retention: 1d,
     poor_pictures: compare}
"""


def cut_reference(clones: str, face: footage.Label) -> bytes:
    """The mirrored head from a frame that is not played stands in for the photograph on file."""
    with Image.open(io.BytesIO(footage.doorway(clones, face.frame + 1))) as frame:
        return encode(ImageOps.mirror(frame.crop((max(face.x - face.width // 2, 0), max(face.y - face.height // 2, 0),
                                                  min(face.x + 3 * face.width // 2, frame.width), min(face.y + 3 * face.height // 2, frame.height)))))


def measure(hall: Hall) -> list[Row]:
    if not hall.clones:
        return [Row("%s beside the peer" % SCENE, float("nan"), "times", GOAL, "name a folder for the video with --clones")]
    references = {"walker-%d" % face.person: cut_reference(hall.clones, face) for face in footage.labels() if face.reference}
    for daemon in hall.daemons:
        for subject, head in references.items():
            daemon.counter.call("Enrol", purpose="walkers", gallery="arrivals", subject_id=subject, reference=probe([head]))
    pictures = [footage.doorway(hall.clones, number) for number in footage.DOORWAY_FRAMES[::footage.RATE * FRAME_MS // 1000]]
    lanes, of_peer = [Lane(daemon, SCENE) for daemon in hall.daemons], []
    for picture in pictures:
        for lane in lanes:
            lane.show(picture)
        if hall.peer:
            of_peer.append(hall.peer.read_each(picture))
    print("%s, %d frames" % (SCENE, len(pictures)))
    ours, others = lanes[0].end(), {lane.daemon.name: lane.end() for lane in lanes[1:]}
    if of_peer:
        others["the peer"], read = map(statistics.fmean, zip(*of_peer))
        print("  %-10s processor %5.1f ms, %.2f faces read" % ("the peer", others["the peer"], read))
    return [Row("%s beside %s" % (SCENE, other), ours / cost, "times", GOAL if other == "the peer" else None, "%.1f and %.1f ms" % (ours, cost))
            for other, cost in others.items()]
