"""A program for the stubs that protoc wrote for f59ed65. It passed --strict. It is not run."""
from collections.abc import Mapping

from biomatch.v1.case_service_pb2 import CASE_STATE_OPEN, ListCasesRequest
from biomatch.v1.common_pb2 import DECISION_MATCH, Decision, Hint
from biomatch.v1.enrolment_service_pb2 import BulkEnrolResponse
from biomatch.v1.matching_service_pb2 import VerifyRequest, VerifyResponse


def messages(text: str, probe: Mapping[str, object], texts: list[dict[str, str]]) -> Decision:
    request = ListCasesRequest(state=text)
    request.state = CASE_STATE_OPEN
    request.ClearField(text)
    print(VerifyRequest(probe=probe).HasField(text), Hint(texts=texts).texts.add(text=text), VerifyRequest.PURPOSE_FIELD_NUMBER)
    BulkEnrolResponse().error.reason = text
    return VerifyResponse(decision=DECISION_MATCH).decision
