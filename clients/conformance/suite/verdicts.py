"""Cases in which a gate waits for an officer's verdict."""
import time
from typing import Any

from biomatch.v1 import case_service_pb2 as cases
from biomatch.v1.common_pb2 import DECISION_MATCH, STEP_CALL_OFFICER, STEP_GO_ON
from biomatch.v1.enrolment_service_pb2 import EnrolResponse
from biomatch.v1.matching_service_pb2 import VerifyResponse

from .messages import IMAGE, LOST, enrol, verify
from .scene import LONG, SILENT, Scene, case, parsed, payload, require, same
from .tap import Plan

SAME = cases.CASE_STATE_DECIDED, cases.CASE_FINDING_SAME


def referred(scene: Scene, verdict: str = "SAME", after: float = 0) -> str:
    """Returns the id of a rehearsed case that ends after so many seconds."""
    scene.open(scene.daemon)
    request = verify(reason="REASON_UNCERTAIN", verdict=verdict, verdict_after_ms=round(1000 * after))
    return parsed(VerifyResponse, scene.answer(request)).case_id


def wait(scene: Scene, case_id: str, timeout: float = LONG) -> None:
    scene.driver.send("verdict", "rehearsal", case_id, round(1000 * timeout))


def ending(scene: Scene) -> tuple[int, int]:
    answer = parsed(cases.AwaitCaseResponse, payload(scene.driver.read(), "ok"))
    return answer.state, answer.finding


def in_state(state: Any) -> Plan:
    return Plan(rewrite=lambda _: cases.AwaitCaseResponse(state=state).SerializeToString())


@case()
def every_end_arrives(scene: Scene) -> None:
    for verdict, wanted in (("SAME", SAME), ("ATTACK", (cases.CASE_STATE_DECIDED, cases.CASE_FINDING_ATTACK)),
                            ("EXPIRED", (cases.CASE_STATE_EXPIRED, 0)), ("CLOSED", (cases.CASE_STATE_CLOSED, 0))):
        wait(scene, referred(scene, verdict, after=0.05))
        same("state and finding", ending(scene), wanted)


@case()
def write_is_followed_to_its_end(scene: Scene) -> None:
    scene.open(scene.daemon)
    for verdict, wanted in (("SAME", cases.WRITE_STATE_APPLIED), ("SAME,DIFFERENT", cases.WRITE_STATE_APPLIED),
                            ("SAME,SAME", cases.WRITE_STATE_DROPPED), ("SAME,EXPIRED", cases.WRITE_STATE_REFERRED)):
        request = enrol(document={"picture": {"image": IMAGE}}, rehearsal={"reason": "REASON_FACES_DIFFER", "verdict": verdict})
        enrolled = parsed(EnrolResponse, scene.answer(request))
        same("the comparison with the document", enrolled.comparison.decision, DECISION_MATCH)
        wait(scene, enrolled.case_id)
        answer = parsed(cases.AwaitCaseResponse, payload(scene.driver.read(), "ok"))
        same(f"state, finding and write after {verdict}", (answer.state, answer.finding, answer.write.state), (*SAME, wanted))
        same(f"the step and the rehearsed step after {verdict}", (answer.next.step, answer.next.rehearsed_step),
             (STEP_CALL_OFFICER, STEP_GO_ON if wanted == cases.WRITE_STATE_APPLIED else STEP_CALL_OFFICER))


def passed_to(case_id: str) -> Plan:
    write = cases.CaseWrite(state=cases.WRITE_STATE_REFERRED, next_case_id=case_id)
    return Plan(rewrite=lambda _: cases.AwaitCaseResponse(state=SAME[0], finding=SAME[1], write=write).SerializeToString())


@case()
def write_is_followed_to_an_error(scene: Scene) -> None:
    first, second = referred(scene), referred(scene, "DIFFERENT")
    tap = scene.tap(passed_to(second), in_state(cases.CASE_STATE_OPEN), passed_to("erased"))
    scene.open(tap)
    wait(scene, first)
    same("the error", scene.driver.read(), "error 5 CASE_UNKNOWN case_id 0 0")
    same("the cases", [parsed(cases.AwaitCaseRequest, call.requests[0]).case_id for call in tap.calls], [first, second, second, "erased"])


@case()
def only_open_and_claimed_continue(scene: Scene) -> None:
    case_id, tap = referred(scene), scene.tap(*map(in_state, (cases.CASE_STATE_OPEN, cases.CASE_STATE_CLAIMED, 99)))
    scene.open(tap)
    wait(scene, case_id)
    same("state and finding", ending(scene), (99, 0))
    require(tap.calls[2].began - tap.calls[0].began > 0.35, "the client asks again without a pause")


@case()
def unknown_case_ends_the_wait(scene: Scene) -> None:
    scene.open(scene.daemon)
    wait(scene, "erased")
    same("the error", scene.driver.read(), "error 5 CASE_UNKNOWN case_id 0 0")


@case()
def timeout_ends_the_wait(scene: Scene) -> None:
    case_id, frozen, stopped = referred(scene, after=LONG), scene.tap(), scene.tap()
    frozen.frozen = True
    stopped.stop()
    for tap in scene.tap(), frozen, stopped:
        scene.open(tap)
        began = time.monotonic()
        wait(scene, case_id, timeout=scene.short)
        same("the error", scene.driver.read(), SILENT)
        require(time.monotonic() - began > 0.95 * scene.short, "the wait ended before its timeout")


@case(timed=True)
def wait_outlasts_a_restart(scene: Scene) -> None:
    case_id, tap = referred(scene), scene.tap()
    tap.frozen = True
    scene.open(tap, one_try=scene.short, all_tries=scene.short)
    wait(scene, case_id, timeout=40 * scene.short)
    scene.wait_for(lambda: tap.calls or scene.driver.has_printed(), "the client does not ask")
    tap.stop()
    time.sleep(2 * scene.short)  # the outage is longer than all_tries
    tap.frozen = False
    tap.start()
    same("state and finding", ending(scene), SAME)


@case(timed=True)
def wait_moves_to_the_next_address(scene: Scene) -> None:
    case_id, near, far = referred(scene), scene.tap(Plan(mute=True, hang=True)), scene.tap(Plan(scene.fault("FOLLOWS_ANOTHER")))
    scene.open(near, far)
    wait(scene, case_id, timeout=40 * scene.short)
    scene.wait_for(lambda: near.calls or scene.driver.has_printed(), "the client does not ask")
    near.stop()
    same("state and finding", ending(scene), SAME)
    same("calls at the two addresses", (len(near.calls), len(far.calls)), (1, 2))


@case()
def officers_writes_keep_their_ids(scene: Scene) -> None:
    """A repeat under another id could claim a second case, or review a decision twice."""
    tap = scene.tap()
    scene.open(tap)
    for kind in cases.NextCaseRequest, cases.ReleaseCaseRequest, cases.ReviewCaseRequest, cases.LiftReferralRequest:
        tap.calls, tap.plans = [], [Plan(LOST)]
        scene.call(kind(purpose="office"))
        ids = [parsed(kind, call.requests[0]).request_id for call in tap.calls]
        require(len(ids) == 2 and ids[0] == ids[1] != "", f"the tries of a {kind.__name__} have the ids {ids}")
