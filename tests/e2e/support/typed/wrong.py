"""A user's mistakes. mypy has to refuse each marked line, and no other."""
import biomatch
from biomatch.v1 import common_pb2 as common
from biomatch.v1.enrolment_service_pb2 import EnrolRequest


def blocking(error: biomatch.Error) -> None:
    with biomatch.Client("localhost:8443", "ca.pem", "lane.pem", "lane.key") as client:
        answer = client.Verify()
        client.Compaer()  # wrong
        client.Verify(subjectId="K1")  # wrong
        client.Verify({"subjet_id": "K1"})  # wrong
        client.Verify(subject_id=1)  # wrong
        client.Verify(probe="live.jpg")  # wrong
        client.Verify(probe=biomatch.picture("live.jpg").image)  # wrong
        client.Verify(probe={"image": {"date": b""}})  # wrong
        client.Verify(rehearsal={"decision": "MATCH"})  # wrong
        client.Verify(EnrolRequest())  # wrong
        client.Walk([{"camra": "gate"}])  # wrong
        client.BulkEnrol([], galery="trial")  # wrong
        print(next(client.Walk([])).HasField("pasage"))  # wrong
        print(next(client.BulkEnrol([])).error.reason == "OVERLOAD")  # wrong
        print(client.await_verdict("trial", "1", 1).findings)  # wrong
    print(answer.caseId)  # wrong
    print(answer.hint.texts[0].txt)  # wrong
    print(answer.decision != "DECISION_NO_MATCH")  # wrong
    print(answer.decision != common.REASON_NO_FACE)  # wrong
    print(answer.decision != common.DECISION_NOMATCH)  # wrong
    print(answer.decision != common.Decision.NO_MATCH)  # wrong
    print(common.Decision.Name(answer.decision) != "NO_MATCH")  # wrong
    print(error.reason == "GALERY_UNKNOWN")  # wrong
    print(EnrolRequest().encounter.captured_at.secs)  # wrong
    print(client.Verify().next.step == "STEP_GO_ON")  # wrong
    EnrolRequest().reference = biomatch.picture("live.jpg")  # wrong


async def awaited() -> None:
    async with biomatch.AsyncClient("localhost:8443", "ca.pem", "lane.pem", "lane.key") as client:
        await client.Compaer()  # wrong
        await client.Verify(galery="trial")  # wrong
        client.DeleteSubject()  # wrong
        print(client.Verify().decision)  # wrong
        print((await client.Verify()).decison)  # wrong
        print([news.pasage async for news in client.Walk([])])  # wrong
