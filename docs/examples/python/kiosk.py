#!/usr/bin/env python3
"""A registration kiosk: one call compares a capture with the document, and stores it.

    kiosk.py TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT DOCUMENT CAPTURE...

DOCUMENT is the document's picture. The next CAPTURE is used if another picture can help. The other arguments are those
of traveller.py. If the call opens a case, the officer's verdict stores or drops the capture, and the kiosk only waits.

Exits with 0 if the person is enrolled, 2 if the verdict has dropped the enrolment, and 3 if an officer has to come.
Every other status means that the kiosk does not know.
"""
import sys
import uuid

import biomatch
from biomatch.v1 import common_pb2 as common
from biomatch.v1.case_service_pb2 import WRITE_STATE_APPLIED, WRITE_STATE_DROPPED
from biomatch.v1.enrolment_service_pb2 import ENROL_OUTCOME_CREATED, Document

# Another capture can correct these, and a narrow miss of liveness. Every other reason is for an officer.
RETAKE = {common.REASON_NO_FACE, common.REASON_SEVERAL_FACES, common.REASON_FACE_TOO_SMALL, common.REASON_FACE_INCOMPLETE,
          common.REASON_LOW_QUALITY, common.REASON_FACE_NOT_RECOGNISABLE, common.REASON_LIVENESS_NOT_JUDGED,
          common.REASON_PHOTOGRAPH_DIFFERS}


def report(text: str, receipt: common.Receipt) -> None:
    print(f"{text} {receipt.sequence}:{receipt.hash.hex()}", flush=True)


def await_officer(client: biomatch.Client, purpose: str, case_id: str) -> int:
    """The finding does not say whether the face is stored: SAME clears an applicant, but confirms a duplicate."""
    verdict = client.await_verdict(purpose, case_id, timeout=900)
    if verdict.write.state == WRITE_STATE_APPLIED:
        report("enrolled", verdict.receipt)
        return 0
    if verdict.write.state == WRITE_STATE_DROPPED:
        report("not enrolled", verdict.receipt)
        return 2
    return 3


def register(client: biomatch.Client, purpose: str, gallery: str, subject: str, document: str, *captures: str) -> int:
    for capture in captures:
        # With a chip, send Document(dg2=..., sod=..., dg1=...).
        answer = client.Enrol(purpose=purpose, request_id=str(uuid.uuid4()), gallery=gallery, subject_id=subject,
                              reference=biomatch.picture(capture), document=Document(picture=biomatch.picture(document)))
        if not answer.HasField("comparison"):
            sys.exit("the service is too old, and has not compared the document")
        if answer.outcome == ENROL_OUTCOME_CREATED:
            report("enrolled", answer.receipt)
            return 0
        narrow_miss = answer.reason == common.REASON_PRESENTATION_ATTACK and answer.hint.kind != common.HINT_KIND_SEE_OFFICER
        if answer.case_id or not (narrow_miss or answer.reason in RETAKE) or answer.comparison.reason_is_reference:
            break
        print(answer.hint.texts[0].text)
    report("an officer decides", answer.receipt)
    return await_officer(client, purpose, answer.case_id) if answer.case_id else 3


def main(targets: str, ca: str, endpoint: str, *rest: str) -> int:
    with biomatch.Client(targets, ca=ca, cert=endpoint + ".pem", key=endpoint + ".key") as client:
        try:
            return register(client, *rest)
        except biomatch.Error as error:
            print("fault", error, file=sys.stderr)
            return 4


if __name__ == "__main__":
    if len(sys.argv) < 9:
        print(__doc__, file=sys.stderr)
        sys.exit(64)
    sys.exit(main(*sys.argv[1:]))
