"""The requests and faults of the cases. Rehearsals let the daemon answer without anybody's picture."""
from __future__ import annotations

import dataclasses
import time
from typing import Any

import grpc
from biomatch.details_pb2 import ErrorInfo, RetryInfo, Status
from biomatch.v1 import enrolment_service_pb2, lane_service_pb2, matching_service_pb2
from google.protobuf.message import Message

DETAILS = "grpc-status-details-bin"
IMAGE = {"data": b"not looked at"}
UNKNOWN_FIELD = b"\xc0\x3e\x07"  # field 1000, with the value 7
REHEARSAL: dict[str, Any] = {"purpose": "rehearsal", "gallery": "people"}


@dataclasses.dataclass
class Fault:
    code: grpc.StatusCode
    details: bytes = b""
    text: str = "planned by the conformance suite"

    @staticmethod
    def of(failure: grpc.RpcError) -> Fault:
        return Fault(failure.code(), dict(failure.trailing_metadata() or ()).get(DETAILS, b""), failure.details())

    @staticmethod
    def invented(code: grpc.StatusCode, reason: str, wait_ms: int = 0) -> Fault:
        """A fault that today's daemon does not send."""
        status, retry = Status(code=code.value[0], message=Fault.text), RetryInfo()
        retry.retry_delay.FromMilliseconds(wait_ms)
        for detail in [ErrorInfo(reason=reason), retry] if wait_ms else [ErrorInfo(reason=reason)]:
            status.details.add(type_url="type.googleapis.com/google.rpc." + detail.DESCRIPTOR.name, value=detail.SerializeToString())
        return Fault(code, status.SerializeToString())


LOST = Fault(grpc.StatusCode.UNAVAILABLE)


def path_of(request: Message) -> str:
    [service] = request.DESCRIPTOR.file.services_by_name.values()
    return f"/{service.full_name}/{request.DESCRIPTOR.name.removesuffix('Request')}"


def verify(**rehearsal: Any) -> Message:
    return matching_service_pb2.VerifyRequest(**REHEARSAL, subject_id="K1", probe={"image": IMAGE},
                                              rehearsal=rehearsal or {"decision": "DECISION_MATCH"})


def enrol(**fields: Any) -> Message:
    fields.setdefault("rehearsal", {"decision": "DECISION_NO_MATCH"})
    return enrolment_service_pb2.EnrolRequest(**REHEARSAL, subject_id="K1", reference={"image": IMAGE}, **fields)


def item(**fields: Any) -> Message:
    return enrolment_service_pb2.BulkEnrolRequest.FromString(enrol(**fields).SerializeToString())


def frame(**fields: Any) -> Message:
    """It gets two responses: one for the frame, and one for its passage."""
    fields.setdefault("rehearsal", {"decision": "DECISION_MATCH"})
    return lane_service_pb2.WalkRequest(**REHEARSAL, camera="front", image=IMAGE, **fields)


def expect(**fields: Any) -> Message:
    """A write that is really stored."""
    return lane_service_pb2.ExpectRequest(purpose="office", gallery="people", name="flight", subject_ids=["K1"],
                                          until={"seconds": int(time.time()) + 3600}, **fields)
