#!/usr/bin/env python3
"""A walk-through lane: sends the frames of its cameras, and prints what the gate does for each person.

    lane.py TARGETS CA ENDPOINT PURPOSE GALLERY LIST CAMERA=FRAME...

TARGETS   addresses separated by commas, the nearest first
CA        the CAs that sign the service's certificates, PEM
ENDPOINT  ENDPOINT.pem and ENDPOINT.key are this endpoint's certificate and its key
LIST      the list of expected travellers; - for the whole gallery
FRAME     a picture of that camera. The camera that is named last is the one at the gate

Exits with 0 once every passage is answered, and with 4 where the stream broke.
"""
import sys
import threading
from collections import deque
from collections.abc import Iterator

import biomatch
from biomatch.v1.common_pb2 import STEP_CAPTURE_AGAIN, STEP_GO_ON
from biomatch.v1.lane_service_pb2 import Passage, WalkFrame


class Gate:
    """It opens once for a person who has a name, and only while that person stands before it."""

    NEAREST = 0.8  # every other face has at most this share of the nearest one's width

    def __init__(self) -> None:
        self.names: dict[int, str] = {}  # of the passages that have not gone through yet
        self.opened: deque[int] = deque(maxlen=1000)  # the latest passages that have gone through
        self.waiting = 0  # the passage at the gate; 0 for nobody, or for a doubt

    def see(self, frame: WalkFrame) -> None:
        """A frame of the gate's camera. One with an error has no faces."""
        widest = max((face.box.width for face in frame.faces), default=0)
        near = [face for face in frame.faces if face.box.width > self.NEAREST * widest]
        self.waiting = near[0].passage if len(near) == 1 and not near[0].by_place else 0
        self.open()

    def hear(self, passage: Passage) -> None:
        self.names.pop(passage.replaces, None)
        if passage.replaces in self.opened:
            self.opened.append(passage.passage)
        elif passage.next.step == STEP_GO_ON:
            self.names[passage.passage] = passage.known.subject_id
            self.open()
        else:
            print("passage %d: shut: %s" % (passage.passage, passage.next.text if passage.next.step == STEP_CAPTURE_AGAIN else "call an officer"))

    def open(self) -> None:
        if self.waiting in self.names:
            self.opened.append(self.waiting)
            print("passage %d: open for %s" % (self.waiting, self.names.pop(self.waiting)))


def main(targets: str, ca: str, endpoint: str, purpose: str, gallery: str, expected: str, *files: str) -> int:
    cameras = [file.split("=", 1)[0] for file in files]
    gate = Gate()
    # A frame waits until the one before is answered. A live camera would leave frames out meanwhile.
    room = threading.Semaphore()

    def frames() -> Iterator[dict[str, object]]:
        for camera, path in (file.split("=", 1) for file in files):
            room.acquire()
            yield {"purpose": purpose, "gallery": gallery, "expected_list": "" if expected == "-" else expected, "camera": camera,
                   "image": biomatch.picture(path).image}

    with biomatch.Client(targets, ca=ca, cert=endpoint + ".pem", key=endpoint + ".key") as client:
        try:
            for news in client.Walk(frames()):
                if news.HasField("passage"):
                    gate.hear(news.passage)
                    continue
                if news.frame.HasField("error"):
                    print("frame %d: %s" % (news.frame.number, news.frame.error.message), file=sys.stderr)
                if cameras[news.frame.number - 1] == cameras[-1]:
                    gate.see(news.frame)
                room.release()
        except biomatch.Error as error:  # the gate stays shut for all who have no answer
            print("fault", error.code.name, error.reason or "-", error, file=sys.stderr)
            return 4
    return 0


if __name__ == "__main__":
    if len(sys.argv) < 8 or not all("=" in file for file in sys.argv[7:]):
        print(__doc__, file=sys.stderr)
        sys.exit(64)
    sys.exit(main(*sys.argv[1:]))
