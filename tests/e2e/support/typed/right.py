"""A user's program that mypy has to accept. It is not run."""
import asyncio
import datetime
from collections.abc import AsyncIterator
from pathlib import Path

import biomatch
from biomatch.v1.case_service_pb2 import CASE_FINDING_SAME
from biomatch.v1.common_pb2 import DECISION_MATCH, Decision, Reason
from biomatch.v1.enrolment_service_pb2 import Encounter, EnrolRequest
from biomatch.v1.matching_service_pb2 import VerifyResponse
from biomatch.v1.types import ErrorReason, WalkRequestDict

FACE = biomatch.picture(Path("live.jpg"))


def opens(answer: VerifyResponse) -> bool:
    decision: Decision = answer.decision
    if decision == Decision.DECISION_REFER and Reason.Name(answer.reason) == "REASON_NO_FACE":
        print(answer.hint.texts[0].text.upper(), answer.receipt.hash.hex())
    return decision == DECISION_MATCH


def counter() -> ErrorReason:
    request = EnrolRequest(purpose="trial", encounter=Encounter(site="hall"))
    request.subject_id = "K1"
    request.encounter.captured_at.FromDatetime(datetime.datetime.now())
    with biomatch.Client(["localhost:8443"], Path("ca.pem"), "lane.pem", "lane.key", one_try=2) as client:
        try:
            client.Enrol(EnrolRequest.FromString(request.SerializeToString()), reference=FACE)
            client.Enrol({"encounter": {"captured_at": {"seconds": 1}}, "reference": {"image": {"data": b""}}})
            opens(client.Verify(probe={"template": client.Extract(image=FACE.image).template}, rehearsal={"decision": "DECISION_MATCH"}))
            print(client.BulkEnrol(subject_id="K1").item, client.BulkEnrol({"subject_id": "K1"}).item)
            for result in client.BulkEnrol(({"subject_id": name, "reference": FACE} for name in "ab"), purpose="trial"):
                print(result.WhichOneof("result") == "error" and result.error.reason == "OVERLOADED")
            print([news.frame.number for news in client.Walk([{"camera": "gate"}])])
        except biomatch.Error as error:
            return error.reason
    return ""


async def frames() -> AsyncIterator[WalkRequestDict]:
    yield {"camera": "gate", "image": FACE.image}


async def gate() -> bool:
    async with biomatch.AsyncClient("localhost:8443", ca="ca.pem", cert="lane.pem", key="lane.key") as client:
        async for news in client.Walk(frames()):
            print(news.HasField("passage") and news.passage.decision == DECISION_MATCH)
        answer = await asyncio.wait_for(asyncio.create_task(client.Verify(subject_id="K1", probe=FACE)), 2)
        return opens(answer) or (await client.await_verdict("trial", answer.case_id, 600)).finding == CASE_FINDING_SAME
