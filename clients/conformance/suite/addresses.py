"""Cases with several addresses. Most are timed, because a health check has only a second."""
import socket
import time

from grpc import StatusCode

from .messages import LOST, Fault, enrol, frame, verify
from .office import Daemon
from .scene import LONG, UNREACHABLE, Scene, case, require, same
from .tap import Plan, Tap

MATCHING, ENROLMENT, LANE = (f"biomatch.v1.{name}Service" for name in ("Matching", "Enrolment", "Lane"))


def counts(*taps: Tap) -> list[int]:
    return [len(tap.calls) for tap in taps]


def overloaded(seconds: float) -> Plan:
    return Plan(Fault.invented(StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED", round(1000 * seconds)))


@case(timed=True)
def each_service_uses_the_first_that_serves(scene: Scene) -> None:
    near, far = scene.tap(), scene.tap(Plan(position=7))
    near.not_serving = {ENROLMENT, LANE}
    scene.open(near, far, all_tries=10 * scene.short)
    for _ in range(2):
        scene.answer(enrol())
        scene.answer(verify())
        scene.stream(frame())
        scene.finish()
    same("health checks at the two addresses", (near.asked, far.asked), ([ENROLMENT, MATCHING, LANE], [ENROLMENT, LANE]))
    same("calls at the two addresses", (len(near.calls), len(far.calls)), (2, 4))
    same("the position that is brought from the other address", near.calls[0].position, 7)


@case()
def first_is_used_if_none_serves(scene: Scene) -> None:
    near, far = scene.tap(), scene.tap()
    near.not_serving = far.not_serving = {MATCHING}
    scene.open(near, far)
    scene.answer(verify())
    same("calls at the two addresses", (len(near.calls), len(far.calls)), (1, 0))


@case(timed=True)
def error_of_the_request_keeps_the_choice(scene: Scene) -> None:
    near, far = scene.tap(Plan(), Plan(scene.fault("GALLERY_UNKNOWN")), Plan(LOST)), scene.tap()
    scene.open(near, far)
    scene.answer(verify())
    near.not_serving = {MATCHING}
    scene.call(verify())
    scene.answer(verify())
    same("calls at the two addresses", (len(near.calls), len(far.calls)), (3, 1))


@case(timed=True)
def overloaded_address_is_left_at_once(scene: Scene) -> None:
    taps = scene.tap(overloaded(2 * LONG)), scene.tap(overloaded(2 * LONG)), scene.tap(Plan(), Plan(), overloaded(2 * LONG))
    scene.open(*taps)
    for wanted in [1, 1, 1], [1, 1, 2], [2, 1, 3]:
        scene.answer(verify())
        same("calls at the three addresses", counts(*taps), wanted)


@case(timed=True)
def client_pauses_if_all_are_overloaded(scene: Scene) -> None:
    near, far = scene.tap(overloaded(scene.short)), scene.tap(overloaded(scene.short))
    scene.open(near, far)
    scene.answer(verify())
    same("calls at the two addresses", counts(near, far), [2, 1])
    require(near.calls[1].began - far.calls[0].began > 0.95 * scene.short, "the client did not wait as the service asked")


@case(timed=True)
def fault_of_a_node_is_tried_once_at_each(scene: Scene) -> None:
    taps = scene.tap(), scene.tap()
    scene.open(*taps)
    for turn, reason in enumerate(("STORE_FULL", "STORE_MAP_FULL", "STORE_CORRUPT", "STORE_KEY", "TEMPLATE_MODEL", "PACK_INVALID")):
        taps[turn % 2].plans.append(Plan(scene.fault(reason)))
        require(scene.call(enrol()).startswith("ok "), f"{reason} at one address ended the call")
    for tap in taps:
        tap.plans.append(Plan(scene.fault("STORE_FULL")))
    same("the call that fails at both", scene.call(enrol()), "error 8 STORE_FULL - 0 0")
    same("calls at the two addresses", counts(*taps), [7, 7])
    taps[0].plans, taps[1].plans = [Plan(LOST)], [Plan(scene.fault("STORE_FULL"))]
    require(scene.call(enrol()).startswith("ok "), "STORE_FULL ended a call that the other address could still answer")


@case(timed=True)
def next_stream_leaves_an_overloaded_address(scene: Scene) -> None:
    near, far = scene.tap(overloaded(1)), scene.tap()
    scene.open(near, far)
    for end in "error 8 OVERLOADED - 1000 1", "ok":
        scene.stream(frame())
        scene.finish(end)
    same("streams at the two addresses", counts(near, far), [1, 1])


@case(timed=True)
def frozen_address_is_left_within_one_try(scene: Scene) -> None:
    near, far = scene.tap(), scene.tap()
    scene.open(near, far, one_try=3 * scene.short, all_tries=3 * scene.short)
    scene.answer(verify())
    near.frozen = True
    scene.answer(verify())
    same("calls at the two addresses", counts(near, far), [2, 1])


@case(timed=True)
def slow_answer_is_awaited(scene: Scene) -> None:
    near, far = scene.tap(), scene.tap()
    scene.open(near, far, one_try=3 * scene.short)
    scene.answer(verify())
    near.not_serving = {MATCHING}  # a node that shuts down still finishes its calls
    scene.answer(verify(decision="DECISION_MATCH", delay_ms=min(round(1500 * scene.short), 5000)))
    same("calls at the two addresses", counts(near, far), [2, 0])


@case(timed=True)
def last_resort_is_chosen_last(scene: Scene) -> None:
    taps = scene.tap(), scene.tap(), scene.tap()
    taps[0].not_serving, taps[0].last_resort, taps[1].last_resort = {MATCHING}, "CUT_OFF", "OF_A_NEWER_SERVICE"
    for reason, wanted in ("", [0, 0, 3]), ("CUT_OFF", [0, 3, 3]):
        taps[2].last_resort, taps[2].asked = reason, []
        scene.open(*taps)
        for _ in range(3):
            scene.answer(verify())
        same("calls at the three addresses", counts(*taps), wanted)
        same("health checks for three calls", len(taps[2].asked), 1)


@case(timed=True)
def last_resort_is_used_if_none_serves(scene: Scene) -> None:
    near, far = scene.tap(), scene.tap()
    near.stop()
    far.not_serving, far.last_resort = {ENROLMENT}, "CUT_OFF"
    scene.open(near, far, all_tries=5 * scene.short)
    scene.answer(enrol())


@case(timed=True)
def last_resort_is_left(scene: Scene) -> None:
    near, far = scene.tap(Plan(), Plan(scene.fault("GALLERY_UNKNOWN"))), scene.tap()
    near.last_resort = far.last_resort = "CUT_OFF"
    scene.open(near, far, return_after=scene.short)
    for wanted in [3, 0], [3, 3]:
        # Each of the three services sees the trailer in another way: with an answer, an error, and a stream's end.
        scene.answer(verify())
        scene.call(enrol())
        scene.stream(frame())
        scene.finish()
        same("calls at the two addresses", counts(near, far), wanted)
        if far.last_resort:
            far.last_resort = ""
            time.sleep(1.2 * scene.short)


@case(timed=True)
def address_that_becomes_a_last_resort_is_left(scene: Scene) -> None:
    near, far = scene.tap(), scene.tap()
    scene.open(near, far, return_after=scene.short)
    scene.answer(verify())
    same("calls at the two addresses", counts(near, far), [1, 0])
    near.last_resort = "CUT_OFF"
    scene.wait_for(lambda: scene.answer(verify()) and far.calls, "the calls stay at the last resort")


@case()
def client_returns_to_the_first(scene: Scene) -> None:
    near, far = scene.tap(), scene.tap()
    near.stop()
    scene.open(near, far, return_after=scene.short)
    scene.answer(verify())
    near.start()
    scene.wait_for(lambda: scene.answer(verify()) and near.calls, "the calls stay at the second address")


@case(timed=True)
def open_stream_stays_and_the_next_returns(scene: Scene) -> None:
    near, far = scene.tap(), scene.tap()
    near.not_serving = {LANE}
    scene.open(near, far, return_after=scene.short)
    scene.stream(frame(), "await:expired", frame())
    scene.receive(2)
    near.not_serving = set()
    time.sleep(1.2 * scene.short)
    scene.release("expired")
    scene.finish()
    scene.stream(frame())
    scene.finish()
    same("frames of each stream at the two addresses", [[len(call.requests) for call in tap.calls] for tap in (near, far)], [[1], [2]])


@case(timed=True)
def killed_daemon_is_left(scene: Scene) -> None:
    near, far = Daemon(scene.office), scene.tap()
    scene.callback(near.kill)
    scene.open(near, far)
    scene.answer(verify())
    scene.stream(frame(), "await:never")
    scene.receive(2)
    require(not far.calls, "the second address was used although the first one serves")
    near.kill()
    holder = scene.enter_context(socket.socket())  # keeps the port from other programs
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", near.port))
    scene.finish(UNREACHABLE)
    scene.stream(frame())
    scene.finish()
    scene.answer(verify())
