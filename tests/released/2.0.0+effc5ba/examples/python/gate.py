#!/usr/bin/env python3
"""A gate, or with a DOCUMENT an arrival counter. docs/integrate.md#programs-to-start-from explains the arguments.

Exits with 0 if the traveller may go on. After any other status, an officer has to come.
"""
import sys
from collections.abc import Callable, Iterable
from functools import partial

import biomatch
from biomatch.v1.case_service_pb2 import AwaitCaseResponse
from biomatch.v1.common_pb2 import STEP_CAPTURE_AGAIN, STEP_GO_ON, STEP_WAIT_FOR_CASE, NextStep, Probe
from biomatch.v1.enrolment_service_pb2 import EnrolResponse
from biomatch.v1.matching_service_pb2 import VerifyResponse

show = partial(print, flush=True)  # the traveller's screen


def may_go_on(client: biomatch.Client, purpose: str, camera: Iterable[Probe], ask: Callable[[Probe], NextStep]) -> bool:
    for capture in camera:
        todo = ask(capture)
        if todo.step == STEP_WAIT_FOR_CASE:
            show("wait for the officer")
            todo = record(client.await_verdict(purpose, todo.case_id, timeout=900))
        if todo.step != STEP_CAPTURE_AGAIN:
            return todo.step == STEP_GO_ON  # An unset or unknown step means an officer.
        show(todo.text)
    return False


def record(answer: "VerifyResponse | EnrolResponse | AwaitCaseResponse") -> NextStep:
    """Keeps the receipt, as `biomatch audit prove` reads it, and returns the next step."""
    if answer.HasField("receipt"):
        print(f"receipt {answer.receipt.sequence}:{answer.receipt.hash.hex()}")
    return answer.next


def serve(client: biomatch.Client, purpose: str, gallery: str, subject: str, born: str, document: str, *captures: str) -> bool:
    def verify(capture: Probe) -> NextStep:
        return record(client.Verify(purpose=purpose, gallery=gallery, subject_id=subject, age={"date_of_birth": born}, probe=capture))

    def arrive(capture: Probe) -> NextStep:
        """Stores the capture if it matches the document. With a chip, send dg2, sod and dg1 in place of the picture."""
        return record(client.Enrol(purpose=purpose, gallery=gallery, subject_id=subject, age={"date_of_birth": born},
                                   reference=capture, document={"picture": biomatch.picture(document)}))

    return may_go_on(client, purpose, map(biomatch.picture, captures), verify if document == "-" else arrive)


def main(targets: str, ca: str, endpoint: str, *rest: str) -> int:
    with biomatch.Client(targets, ca=ca, cert=endpoint + ".pem", key=endpoint + ".key") as client:
        try:
            passed = serve(client, *rest)
        except biomatch.Error as error:  # Nothing was decided.
            print("fault", error.code.name, error.reason or "-", error.field or "-", error, file=sys.stderr)
            return 4
    show("go on" if passed else "call an officer")
    return 0 if passed else 3


if __name__ == "__main__":
    if len(sys.argv) < 10:
        print("gate.py TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT BORN DOCUMENT|- CAPTURE...", file=sys.stderr)
        sys.exit(64)
    sys.exit(main(*sys.argv[1:]))
