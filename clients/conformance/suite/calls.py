"""Cases of calls at one address: requests, errors, repeats and positions."""
from biomatch.v1.common_pb2 import DECISION_MATCH
from biomatch.v1.enrolment_service_pb2 import DeleteSubjectRequest, EnrolRequest, GetSubjectRequest
from biomatch.v1.lane_service_pb2 import ExpectRequest, ExpectResponse
from biomatch.v1.matching_service_pb2 import VerifyRequest, VerifyResponse
from grpc import StatusCode

from .messages import LOST, UNKNOWN_FIELD, Fault, enrol, expect, frame, item, verify
from .scene import LONG, SILENT, UNREACHABLE, Scene, case, parsed, require, same
from .tap import Plan, Tap


def pauses(tap: Tap) -> list[float]:
    return [later.began - earlier.began for earlier, later in zip(tap.calls, tap.calls[1:])]


@case()
def decision_arrives(scene: Scene) -> None:
    scene.open(scene.daemon)
    same("the decision", parsed(VerifyResponse, scene.answer(verify())).decision, DECISION_MATCH)


@case()
def one_address_needs_one_connection_and_no_health(scene: Scene) -> None:
    scene.open(tap := scene.tap())
    for request in verify(), enrol(), verify():
        scene.answer(request)
    same("health checks", tap.asked, [])
    same("connections", len({call.port for call in tap.calls}), 1)


@case()
def unknown_field_is_sent(scene: Scene) -> None:
    request = enrol()
    request.MergeFromString(UNKNOWN_FIELD)
    request.reference.image.MergeFromString(UNKNOWN_FIELD)
    scene.open(tap := scene.tap())
    if scene.call(request).startswith("refused "):
        same("calls after the refusal", len(tap.calls), 0)
    else:
        same("unknown fields that arrived", [call.requests[0].count(UNKNOWN_FIELD) for call in tap.calls], [2])


@case()
def newer_response_is_read(scene: Scene) -> None:
    newer = VerifyResponse.FromString(UNKNOWN_FIELD)
    newer.reason = 999  # type: ignore[assignment]
    scene.open(scene.tap(Plan(rewrite=lambda response: response + newer.SerializeToString())))
    same("the reason", parsed(VerifyResponse, scene.answer(verify())).reason, 999)


@case()
def large_messages_pass(scene: Scene) -> None:
    large = bytes(4 << 20)  # with the other fields, more than gRPC's default limit
    request, more = verify(), VerifyResponse(receipt={"hash": large}).SerializeToString()
    request.probe.image.data = large
    scene.open(tap := scene.tap(Plan(rewrite=lambda response: response + more)))
    require(parsed(VerifyResponse, scene.answer(request)).receipt.hash == large, "the response was changed")
    require([parsed(VerifyRequest, call.requests[0]) for call in tap.calls] == [request], "the request was changed")


@case()
def each_write_gets_its_own_id(scene: Scene) -> None:
    tap = scene.tap()
    for _ in range(2):
        scene.open(tap)
        for _ in range(2):
            scene.call(DeleteSubjectRequest(purpose="office", gallery="people", subject_id="K1"))
    same("different ids", len({parsed(DeleteSubjectRequest, call.requests[0]).request_id for call in tap.calls} - {""}), 4)


@case()
def callers_id_is_kept(scene: Scene) -> None:
    request = enrol(request_id="mine", refuse_duplicates=True, encounter={"site": "羅湖"})
    scene.open(tap := scene.tap())
    scene.answer(request)
    same("the requests", [parsed(EnrolRequest, call.requests[0]) for call in tap.calls], [request])


@case()
def dry_run_gets_no_id(scene: Scene) -> None:
    scene.open(tap := scene.tap())
    scene.answer(expect(dry_run=True))
    same("request ids", [parsed(ExpectRequest, call.requests[0]).request_id for call in tap.calls], [""])


@case(timed=True)
def lost_answer_writes_once(scene: Scene) -> None:
    scene.open(tap := scene.tap(Plan(mute=True, hang=True)), one_try=scene.short, all_tries=10 * scene.short)
    answer = parsed(ExpectResponse, scene.answer(expect()))
    same("different requests among the tries", len({call.requests[0] for call in tap.calls}), 1)
    same("the receipt", [answer.receipt], [ExpectResponse.FromString(lost).receipt for lost in tap.calls[0].responses])


@case()
def error_has_reason_and_field(scene: Scene) -> None:
    scene.open(scene.daemon)
    same("without a subject", scene.call(GetSubjectRequest(purpose="office", gallery="people")), "error 3 FIELD_MISSING subject_id 0 0")


@case()
def final_errors_are_not_repeated(scene: Scene) -> None:
    faults = {reason: scene.fault(reason) for reason in ("PURPOSE_DENIED", "GALLERY_UNKNOWN", "STORE_FULL", "MESSAGE_TOO_LARGE", "INTERNAL")}
    faults["OF_A_NEWER_SERVICE"] = Fault.invented(StatusCode.RESOURCE_EXHAUSTED, "OF_A_NEWER_SERVICE")
    faults["-"] = Fault(StatusCode.INTERNAL, b"\xff unreadable")
    scene.open(tap := scene.tap())
    for reason, fault in faults.items():
        tap.plans.append(Plan(fault))
        same("the call", scene.call(verify()), f"error {fault.code.value[0]} {reason} - 0 0")


@case()
def retryable_errors_are_repeated(scene: Scene) -> None:
    faults = {reason: scene.fault(reason) for reason in ("SHUTTING_DOWN", "DEADLINE", "OVERLOADED", "OUT_OF_MEMORY", "FOLLOWS_ANOTHER")}
    faults["RESOURCE_EXHAUSTED without a reason"] = Fault(StatusCode.RESOURCE_EXHAUSTED)
    scene.open(tap := scene.tap())
    for name, fault in faults.items():
        tap.plans.append(Plan(fault))
        require(scene.call(verify()).startswith("ok "), f"{name} ended the call")


@case()
def pauses_grow_and_obey_the_service(scene: Scene) -> None:
    scene.open(tap := scene.tap(Plan(LOST), Plan(LOST), Plan(), Plan(Fault.invented(StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED", 700))))
    for _ in range(2):
        scene.answer(verify())
    same("tries", len(tap.calls), 5)
    for pause, least in zip(pauses(tap), (0.2, 0.4, 0, 0.7)):
        require(pause > 0.95 * least, f"a pause of {pause:.2f} s should have been at least {least} s")


@case(timed=True)
def pauses_have_jitter(scene: Scene) -> None:
    scene.open(tap := scene.tap(*[Plan(LOST), Plan()] * 6))
    for _ in range(6):
        scene.answer(verify())
    same("tries", len(tap.calls), 12)
    require(max(pauses(tap)[::2]) - min(pauses(tap)[::2]) > 0.02, "six pauses were all the same")


@case()
def wait_beyond_the_time_ends_the_call(scene: Scene) -> None:
    wait_ms = 2000 * LONG + 250
    scene.open(scene.tap(Plan(Fault.invented(StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED", wait_ms))))
    same("the call", scene.call(verify()), f"error 8 OVERLOADED - {wait_ms} 1")


@case()
def each_try_has_a_deadline(scene: Scene) -> None:
    for one_try, all_tries in (600, LONG), (LONG, 600):
        scene.open(tap := scene.tap(), one_try=one_try, all_tries=all_tries)
        scene.answer(verify())
        require(tap.calls and 300 < tap.calls[0].deadline < 620, f"with one_try {one_try} s and all_tries {all_tries} s, the deadline is not 600 s")


@case(timed=True)
def late_answer_is_given_up(scene: Scene) -> None:
    scene.open(tap := scene.tap(), one_try=scene.short, all_tries=scene.short)
    tap.frozen = True
    same("the call", scene.call(verify()), SILENT)


@case(timed=True)
def last_try_does_not_hide_the_error(scene: Scene) -> None:
    for code, reason in (StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED"), (StatusCode.UNAVAILABLE, "SHUTTING_DOWN"):
        scene.open(tap := scene.tap(Plan(Fault.invented(code, reason))), all_tries=2 * scene.short)
        tap.frozen = True
        same("the call", scene.call(verify()), f"error {code.value[0]} {reason} - 0 1")
        same("tries", len(tap.calls), 2)


@case(timed=True)
def whole_try_without_answer_is_reported(scene: Scene) -> None:
    scene.open(tap := scene.tap(Plan(scene.fault("FOLLOWS_ANOTHER"))), one_try=scene.short, all_tries=3 * scene.short)
    tap.frozen = True
    same("the call", scene.call(verify()), SILENT)


@case(timed=True)
def stopped_service_is_unavailable(scene: Scene) -> None:
    (tap := scene.tap()).stop()
    scene.open(tap, all_tries=scene.short)
    same("the call", scene.call(verify()), UNREACHABLE)


@case(timed=True)
def service_of_another_ca_is_not_trusted(scene: Scene) -> None:
    scene.open(scene.daemon, files="foreign.pem lane.pem lane.key", all_tries=scene.short)
    same("the call", scene.call(verify()), UNREACHABLE)


@case()
def highest_position_is_sent(scene: Scene) -> None:
    high = 2 ** 63 + 1
    scene.open(tap := scene.tap(Plan(position=7), Plan(position=5), Plan(position=high)))
    for request in enrol(), verify():
        scene.answer(request)
    for request in item(), frame():
        scene.stream(request)
        scene.finish()
    scene.answer(verify())
    same("the positions of Enrol, Verify, BulkEnrol, Walk and Verify", [call.position for call in tap.calls], [0, 7, 7, high, high])


@case()
def unreachable_position_is_forgotten(scene: Scene) -> None:
    behind = Plan(scene.fault("POSITION_NOT_REACHED"))
    final = Plan(Fault.invented(StatusCode.UNAVAILABLE, "POSITION_NOT_REACHED", 2000 * LONG))
    scene.open(tap := scene.tap(Plan(position=7), behind, final, Plan(position=3), final))
    for _ in range(3):
        scene.call(verify())
    scene.stream(frame())
    scene.finish(f"error 14 POSITION_NOT_REACHED - {2000 * LONG} 1")
    scene.answer(verify())
    same("the positions", [call.position for call in tap.calls], [0, 7, 7, 0, 3, 0])
