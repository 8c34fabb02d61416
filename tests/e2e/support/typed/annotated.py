"""A user's program with annotations of its own, which mypy has to accept. It is not run."""
from collections.abc import Generator, Sequence
from typing import NoReturn

import biomatch
from biomatch.v1.common_pb2 import DECISION_MATCH, Decision
from biomatch.v1.lane_service_pb2 import WalkResponse
from biomatch.v1.matching_service_pb2 import Candidate, IdentifyResponse, VerifyResponse
from biomatch.v1.types import DecisionName, ErrorReason, VerifyRequestDict, WalkRequestDict


def unreachable(value: NoReturn) -> NoReturn:
    raise AssertionError(value)


def opens(request: VerifyRequestDict) -> bool:
    with biomatch.Client("localhost:8443", "ca.pem", "lane.pem", "lane.key") as client:
        return client.Verify(request, rehearsal=None).decision == client.Verify(**request).decision == DECISION_MATCH


def exhaustive(answer: VerifyResponse) -> DecisionName:
    match name := Decision.Name(answer.decision):
        case "DECISION_MATCH" | "DECISION_NO_MATCH" | "DECISION_REFER" | "DECISION_UNSPECIFIED":
            return name
        case _:
            unreachable(name)


def candidates(answer: VerifyResponse | IdentifyResponse) -> Sequence[Candidate]:
    if isinstance(answer, VerifyResponse):
        return []
    return answer.candidates


def walk(client: biomatch.Client, frames: list[WalkRequestDict]) -> Generator[WalkResponse, None, None]:
    return client.Walk(frames)


def enrol(client: biomatch.Client) -> int:
    for one in client.BulkEnrol([{"subject_id": "K1"}]):
        match member := one.WhichOneof("result"):
            case "response" | "error" | None:
                return one.item
            case _:
                unreachable(member)
    return client.BulkEnrol({"subject_id": "K1"}).item


def reason(error: biomatch.Error) -> ErrorReason:
    return error.reason


def is_overloaded(error: biomatch.Error) -> bool:
    return error.reason == "OVERLOADED" and error.retry_after > 0


async def awaited(client: biomatch.AsyncClient) -> Decision:
    async for news in client.Walk([{"camera": "gate"}]):
        return news.passage.decision
    return (await client.Verify(probe=biomatch.picture(b""))).decision
