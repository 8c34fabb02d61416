#!/usr/bin/env python3
"""A registration station of an identity-card office: takes the card's photograph, and registers or renews an applicant.

Exits with 0 and writes PHOTOGRAPH if the card may be made. After any other status, an officer has to come.
"""
import sys
from collections.abc import Iterable
from pathlib import Path

import biomatch
from biomatch.v1.common_pb2 import STEP_CAPTURE_AGAIN, STEP_GO_ON, STEP_WAIT_FOR_CASE
from gate import record, show

PURPOSE, GALLERY = "registration", "residents"


def register(client: biomatch.Client, subject: str, camera: Iterable[bytes]) -> bytes | None:
    """Returns the card's photograph once the service has stored it. The service knows whether the id is new."""
    for frame in camera:
        seen = client.Analyse(purpose=PURPOSE, image={"data": frame}, cut_portrait=True)
        if not seen.usable:
            show(seen.hint.texts[0].text)
            continue
        todo = record(client.Enrol(purpose=PURPOSE, gallery=GALLERY, subject_id=subject, reference={"image": {"data": seen.portrait.data}}))
        if todo.step == STEP_WAIT_FOR_CASE:  # The face is on file under another id, or another face is under this one.
            show("wait for the officer")
            todo = record(client.await_verdict(PURPOSE, todo.case_id, timeout=900))
        if todo.step != STEP_CAPTURE_AGAIN:
            return seen.portrait.data if todo.step == STEP_GO_ON else None  # An unset or unknown step means an officer.
        show(todo.text)
    return None


def main(targets: str, ca: str, endpoint: str, subject: str, out: str, *frames: str) -> int:
    with biomatch.Client(targets, ca=ca, cert=endpoint + ".pem", key=endpoint + ".key") as client:
        try:
            photograph = register(client, subject, (Path(frame).read_bytes() for frame in frames))
        except biomatch.Error as error:  # Nothing was decided.
            print("fault", error.code.name, error.reason or "-", error.field or "-", error, file=sys.stderr)
            return 4
    if photograph:
        Path(out).write_bytes(photograph)
    show("make the card" if photograph else "call an officer")
    return 0 if photograph else 3


if __name__ == "__main__":
    if len(sys.argv) < 7:
        print("station.py TARGETS CA ENDPOINT SUBJECT PHOTOGRAPH FRAME...", file=sys.stderr)
        sys.exit(64)
    sys.exit(main(*sys.argv[1:]))
