#!/usr/bin/env python3
"""A walk-through lane: sends the frames of its cameras, and prints what the gate does for each person.

    lane.py TARGETS CA ENDPOINT PURPOSE GALLERY LIST CAMERA=FRAME...

TARGETS   addresses separated by commas, the nearest first
CA        the CAs that sign the service's certificates, PEM
ENDPOINT  ENDPOINT.pem and ENDPOINT.key are this endpoint's certificate and its key
LIST      the list of expected travellers; - for the whole gallery
FRAME     a picture of that camera

Exits with 0 once every passage is answered, and with 4 where the stream broke.
"""
import sys
import threading
from collections.abc import Iterator

import biomatch
from biomatch.v1.common_pb2 import DECISION_MATCH, DECISION_NO_MATCH
from biomatch.v1.lane_service_pb2 import Passage


def gate(passage: Passage) -> str:
    """It opens for a match, and for nothing else."""
    if passage.decision == DECISION_MATCH:
        return "open for " + passage.known.subject_id
    if passage.decision == DECISION_NO_MATCH:
        return "shut: not registered"
    return "shut: " + (passage.hint.texts[0].text if passage.hint.texts else passage.error.reason)


def main(targets: str, ca: str, endpoint: str, purpose: str, gallery: str, expected: str, *files: str) -> int:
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
                    print("passage %d: %s" % (news.passage.passage, gate(news.passage)))
                    continue
                if news.frame.HasField("error"):
                    print("frame %d: %s" % (news.frame.number, news.frame.error.message), file=sys.stderr)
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
