#!/usr/bin/env python3
"""An arrival counter that keeps its requests while the service cannot store them. README.md explains the arguments.

With a traveller, it exits as gate.py does. Without one, it sends the kept requests, and exits with 0 if none is left.
"""
import os
import sys
import time
import uuid
from pathlib import Path

import biomatch
from biomatch.v1.common_pb2 import STEP_GO_ON, NextStep, Probe
from biomatch.v1.enrolment_service_pb2 import EnrolRequest
from cryptography.fernet import Fernet, InvalidToken

from gate import may_go_on, record, show


class Backlog:
    """One encrypted file for each request. Its name has the time of capture, and nothing about the person."""

    def __init__(self, folder: str, key: str) -> None:
        # openssl writes + and /, and Fernet reads only their URL-safe forms.
        self.folder, self.cipher = Path(folder), Fernet(Path(key).read_bytes().strip().translate(bytes.maketrans(b"+/", b"-_")))
        self.folder.mkdir(mode=0o700, exist_ok=True)

    def keep(self, request: EnrolRequest) -> None:
        """The request survives a power cut once this has returned."""
        captured = request.encounter.captured_at
        draft = self.folder / "draft"  # A counter serves one traveller at a time.
        with open(draft, "wb") as file:
            file.write(self.cipher.encrypt(request.SerializeToString()))
            file.flush()
            os.fsync(file.fileno())
        draft.rename(self.folder / f"{captured.seconds:012}.{captured.nanos:09}-{request.request_id}.arrival")
        folder = os.open(self.folder, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)

    def oldest_first(self) -> list[Path]:
        return sorted(self.folder.glob("*.arrival"))

    def read(self, path: Path) -> EnrolRequest:
        return EnrolRequest.FromString(self.cipher.decrypt(path.read_bytes()))


def send(client: biomatch.Client, backlog: Backlog, path: Path) -> bool:
    """Returns False if the service still cannot store. A faulty request stays for the operator, and holds up no other."""
    try:
        answer = client.Enrol(backlog.read(path))
    except InvalidToken:
        print(path, "is damaged, or has another key", file=sys.stderr)
        return True
    except biomatch.Error as error:
        if error.reason == "ANSWER_ERASED":  # An earlier try was stored, and the person has been erased since.
            path.unlink()
            return True
        print(path, error.reason or error.code.name, error, file=sys.stderr)
        return not isinstance(error, biomatch.Unavailable) and error.reason not in ("FOLLOWS_ANOTHER", "REPLAY_DUE")
    if answer.not_stored:
        return False
    print("sent" if record(answer).step == STEP_GO_ON else "referred; tell an officer", flush=True)
    path.unlink()
    return True


def send_all(client: biomatch.Client, backlog: Backlog) -> int:
    for path in backlog.oldest_first():
        if not send(client, backlog, path):
            break
    left = len(backlog.oldest_first())
    print(left, "waiting")
    return 4 if left else 0


def officer_admits() -> bool:
    show("officer: did you admit this traveller? [y/N]")
    return sys.stdin.readline().strip().lower() in ("y", "yes")


def serve(client: biomatch.Client, backlog: Backlog, purpose: str, gallery: str, subject: str, born: str, document: str, *captures: str) -> int:
    unstored: EnrolRequest | None = None

    def arrive(capture: Probe) -> NextStep:
        nonlocal unstored
        seconds, nanos = divmod(time.time_ns(), 10**9)
        unstored = EnrolRequest(purpose=purpose, gallery=gallery, subject_id=subject, age={"date_of_birth": born}, reference=capture,
                                document={"picture": biomatch.picture(document)}, can_resend=True, request_id=str(uuid.uuid4()),
                                encounter={"captured_at": {"seconds": seconds, "nanos": nanos}})
        answer = client.Enrol(unstored)
        if not answer.not_stored:
            unstored = None
        return record(answer)

    try:
        status = 0 if may_go_on(client, purpose, map(biomatch.picture, captures), arrive) else 3
    except biomatch.Error as error:  # Nothing was decided.
        print("fault", error.code.name, error.reason or "-", error.field or "-", error, file=sys.stderr)
        status = 4
        if isinstance(error, (biomatch.InvalidRequest, biomatch.Denied)):
            unstored = None
    if status:
        show("call an officer")
    if unstored is not None and (not status or officer_admits()):
        backlog.keep(unstored)
    if not status:
        show("go on")  # The traveller leaves only when the arrival is on a disk.
    return status


def main(targets: str, ca: str, endpoint: str, folder: str, key: str, *traveller: str) -> int:
    backlog = Backlog(folder, key)
    with biomatch.Client(targets, ca=ca, cert=endpoint + ".pem", key=endpoint + ".key") as client:
        return serve(client, backlog, *traveller) if traveller else send_all(client, backlog)


if __name__ == "__main__":
    if len(sys.argv) != 6 and len(sys.argv) < 12:
        print("counter.py TARGETS CA ENDPOINT FOLDER KEY [PURPOSE GALLERY SUBJECT BORN DOCUMENT CAPTURE...]", file=sys.stderr)
        sys.exit(64)
    sys.exit(main(*sys.argv[1:]))
