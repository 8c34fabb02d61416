# mypy: allow-untyped-calls, no-warn-return-any
"""A program for the client of f59ed65. It had no annotations, so --strict needed the line above. It is not run."""
import os
from collections.abc import Iterator
from typing import Any

import biomatch
from biomatch.client import HEALTH, METHODS, SERVICES
from biomatch.v1.common_pb2 import DECISION_MATCH, Decision
from biomatch.v1.matching_service_pb2 import Candidate, VerifyRequest, VerifyResponse


def calls(state: str, number: int, body: dict[str, object]) -> list[Candidate]:
    who = {"purpose": "trial", "gallery": "trial"}
    with biomatch.Client(os.environ.get("TARGETS"), os.environ.get("CA"), "lane.pem", "lane.key", one_try=body["seconds"]) as client:
        client.Verify(who, probe=biomatch.picture(body["file"]))
        client.Verify(**who)
        client.Verify(**body)
        client.ListCases(state=state)
        client.ListCases({"state": number})
        client.Enrol(encounter=body, subject_id=body["id"])
        print(client.call(HEALTH, VerifyRequest(), VerifyResponse).decision, METHODS["Verify"], SERVICES)
        answer = client.Verify(body)
        print(answer.decision in (DECISION_MATCH, number), answer.decision == 1, Decision.Name(answer.decision), answer.receipt.hash.hex())
        answer = client.Identify(purpose="trial")
        return answer.candidates


def streams(client: biomatch.Client, rows: list[dict[str, str]], name: str) -> None:
    for news in client.Walk(rows):
        print(getattr(news, news.WhichOneof(name)), news.HasField(name))
    for news in client.BulkEnrol(rows, **rows[0]):
        print(news.item)
    print(client.BulkEnrol(rows[0]).item, list(client.Backup(rows[0])), next(client.StreamChanges(**rows[0])))


def failure(reason: str) -> biomatch.Error:
    error = biomatch.Unavailable("for a test", None, reason, {"tries": 3}, retry_after=None)
    error.reason = reason
    shown = error.reason
    shown = shown.lower()
    print(shown, error.reason == "OF_OUR_OWN")
    return error


class Logged(biomatch.Client):
    Verify: Any

    def call(self, path: str, request: Any, response: Any) -> Any:
        return super().call(path, request, response)

    def Walk(self, frames: Any) -> Iterator[Any]:
        yield from super().Walk(frames)
