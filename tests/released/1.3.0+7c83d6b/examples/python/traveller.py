#!/usr/bin/env python3
"""An endpoint of biomatchd: enrols a traveller, then verifies captures until there is a decision.
If a referral opens a case, it waits for the verdict: SAME is a match, and DIFFERENT is none.

    traveller.py TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT REFERENCE CAPTURE...

TARGETS    addresses separated by commas, the nearest first
CA         the CAs that sign the service's certificates, PEM
ENDPOINT   ENDPOINT.pem and ENDPOINT.key are this endpoint's certificate and its key
REFERENCE  the picture to enrol
CAPTURE    a picture from the camera; the next one is used where the service asks for another picture

Exits with 0 for a match, 2 for no match, 3 where an officer decides. Every other status means that nothing was decided:
1 is the status of a crash, and must not be taken for an answer.
"""
import sys
import uuid

import biomatch
from biomatch.v1.case_service_pb2 import CASE_FINDING_DIFFERENT, CASE_FINDING_SAME
from biomatch.v1.common_pb2 import DECISION_MATCH, DECISION_NO_MATCH, DECISION_REFER, Decision, Reason
from biomatch.v1.enrolment_service_pb2 import Encounter, EnrolOutcome

# What the person in front of the camera can correct. Every other reason is for an officer.
RETAKE = {
    "NO_FACE": "look into the camera",
    "SEVERAL_FACES": "one person at a time",
    "FACE_TOO_SMALL": "come closer",
    "FACE_INCOMPLETE": "stand in the middle",
    "LOW_QUALITY": "hold still, face the camera, mind the light",
    "FRAMES_DIFFER": "one person at a time",
}


def receipt(answer):
    """The proof that the answer is in the audit log, as `biomatch audit prove` reads it. Keep it with the case."""
    if answer.receipt.sequence == 0 or len(answer.receipt.hash) != 32:
        raise ValueError("an answer without a receipt")
    return "%d:%s" % (answer.receipt.sequence, answer.receipt.hash.hex())


def name_of(reason):
    """The name of a reason; the number of one that is newer than this program, which is for an officer, too."""
    return Reason.Name(reason).removeprefix("REASON_") if reason in Reason.values() else str(reason)


def enrol(client, purpose, gallery, subject, path):
    # The client repeats the request under this id, so the first answer counts.
    # After 24 hours the id is forgotten, but the service finds the encounter of this name.
    request_id = str(uuid.uuid4())
    try:
        answer = client.Enrol(purpose=purpose, request_id=request_id, gallery=gallery, subject_id=subject,
                              encounter=Encounter(encounter_id=request_id), reference=biomatch.picture(path))
    except biomatch.Error as error:
        if error.reason != "ALREADY_EXISTS":
            raise
        print("enrolled before")
        return
    outcome = EnrolOutcome.Name(answer.outcome).removeprefix("ENROL_OUTCOME_")
    reason = name_of(answer.reason) + " " if answer.reason else ""
    print("enrolled", outcome, reason + receipt(answer))


def verify(client, purpose, gallery, subject, captures):
    """The exit status of the first decision that is not a request for another picture."""
    for path in captures:
        answer = client.Verify(purpose=purpose, gallery=gallery, subject_id=subject, probe=biomatch.picture(path))
        decision = Decision.Name(answer.decision).removeprefix("DECISION_")
        if answer.decision != DECISION_REFER:
            print("verified", decision, receipt(answer))
            if answer.case_id:  # a NO_MATCH on the third try
                break
            return {DECISION_MATCH: 0, DECISION_NO_MATCH: 2}[answer.decision]
        reason = name_of(answer.reason)
        print("verified", decision, reason, receipt(answer))
        if reason not in RETAKE:
            break
        print(RETAKE[reason])
    print("an officer decides", flush=True)
    return await_officer(client, purpose, answer.case_id) if answer.case_id else 3


def await_officer(client, purpose, case_id):
    """Only SAME opens the gate. After any other end of the case, an officer comes."""
    verdict = client.await_verdict(purpose, case_id, timeout=900)
    if verdict.finding not in (CASE_FINDING_SAME, CASE_FINDING_DIFFERENT):
        return 3
    is_same = verdict.finding == CASE_FINDING_SAME
    print("verdict", "SAME" if is_same else "DIFFERENT", receipt(verdict))
    return 0 if is_same else 2


def main(targets, ca, endpoint, purpose, gallery, subject, reference, *captures):
    with biomatch.Client(targets, ca=ca, cert=endpoint + ".pem", key=endpoint + ".key") as client:
        try:
            enrol(client, purpose, gallery, subject, reference)
            return verify(client, purpose, gallery, subject, captures)
        except biomatch.Error as error:  # never to be taken for NO_MATCH: the gate stays shut and an officer comes
            print("fault", error.code.name, error.reason or "-", error.field or "-", error, file=sys.stderr)
            return 4


if __name__ == "__main__":
    if len(sys.argv) < 9:
        print(__doc__, file=sys.stderr)
        sys.exit(64)
    sys.exit(main(*sys.argv[1:]))
