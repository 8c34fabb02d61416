"""Cases with two addresses. Most are timed, because a health check has only a second."""
import socket
import time

from .messages import LOST, enrol, frame, verify
from .office import Daemon
from .scene import UNREACHABLE, Scene, case, require, same
from .tap import Plan

MATCHING, ENROLMENT, LANE = (f"biomatch.v1.{name}Service" for name in ("Matching", "Enrolment", "Lane"))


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
def only_a_retryable_error_ends_the_choice(scene: Scene) -> None:
    near, far = scene.tap(Plan(), Plan(scene.fault("GALLERY_UNKNOWN")), Plan(LOST)), scene.tap()
    scene.open(near, far)
    scene.answer(verify())
    near.not_serving = {MATCHING}
    scene.call(verify())
    scene.answer(verify())
    same("calls at the two addresses", (len(near.calls), len(far.calls)), (3, 1))


@case(timed=True)
def frozen_address_is_left(scene: Scene) -> None:
    near, far = scene.tap(), scene.tap()
    scene.open(near, far, one_try=scene.short, all_tries=10 * scene.short)
    scene.answer(verify())
    near.frozen = True
    scene.answer(verify())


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
