"""Cases for clients whose calls can be cancelled, or can run side by side on one thread."""
import threading
import time
from typing import Callable

from google.protobuf.message import Message

from .addresses import overloaded
from .messages import frame, item, path_of, verify
from .scene import LONG, Scene, case, packed, require, same
from .streams import CHANGES
from .tap import Plan
from .verdicts import referred


def call(request: Message) -> list[object]:
    return ["call", path_of(request), packed(request)]


def stream(request: Message, *steps: str) -> list[object]:
    return ["stream", path_of(request), 0, packed(request), *steps]


def cancel_when(scene: Scene, condition: Callable[[], object], command: list[object]) -> None:
    name = f"cancel{time.monotonic_ns()}"
    scene.driver.send("cancel", name, *command)
    scene.wait_for(lambda: condition() or scene.driver.has_printed(), "the client does not ask")
    scene.release(name)
    scene.finish("cancelled")


@case(optional=True)
def cancelling_reaches_the_service(scene: Scene) -> None:
    verdict = ["verdict", "rehearsal", referred(scene, after=LONG), 1000 * LONG]
    for command in call(verify()), verdict, stream(frame(), "await:never"), stream(item(), "await:never"), stream(CHANGES):
        scene.open(tap := scene.tap(Plan(mute=True, hang=True)))
        cancel_when(scene, lambda: tap.calls, command)
        scene.wait_for(lambda: all(one.ended.is_set() for one in tap.calls), f"the {command[0]} continues at the service")
        scene.answer(verify())
        same("calls, with the one after the cancelled one", len(tap.calls), 2)


@case(optional=True)
def cancelling_ends_a_pause(scene: Scene) -> None:
    # The second wait is longer than one_try, so it lies between two calls of AwaitCase.
    for command in call(verify()), ["verdict", "rehearsal", "any", 1000 * LONG]:
        scene.open(tap := scene.tap(overloaded(LONG / 2)), one_try=LONG / 4)
        cancel_when(scene, lambda: tap.calls and tap.calls[0].ended.is_set(), command)


@case(optional=True, timed=True)
def cancelled_call_is_not_repeated(scene: Scene) -> None:
    scene.open(tap := scene.tap(overloaded(scene.short)))
    cancel_when(scene, lambda: tap.calls and tap.calls[0].ended.is_set(), call(verify()))
    time.sleep(2 * scene.short)  # the repeat would be due meanwhile
    same("tries", len(tap.calls), 1)


@case(optional=True, timed=True)
def cancelled_health_check_chooses_nothing(scene: Scene) -> None:
    near, far = scene.tap(), scene.tap()
    near.frozen = True
    scene.open(near, far)
    cancel_when(scene, lambda: near.asked, call(verify()))
    near.frozen, near.not_serving = False, set(near.asked)
    scene.answer(verify())
    same("calls at the two addresses", (len(near.calls), len(far.calls)), (0, 1))


@case(optional=True)
def waiting_calls_block_no_others(scene: Scene) -> None:
    count, all_arrived = 10, threading.Event()

    def held(response: bytes) -> bytes:
        all_arrived.wait()
        return response

    scene.open(tap := scene.tap(*[Plan(rewrite=held)] * count))
    scene.callback(all_arrived.set)
    scene.driver.send("together", count, *call(verify())[1:])
    scene.wait_for(lambda: len(tap.calls) == count or scene.driver.has_printed(), "a call waits for the answer to another")
    all_arrived.set()
    same("the calls", scene.driver.read(), "ok")
    require(len(tap.calls) == 2 * count, f"{len(tap.calls)} calls arrived, and not {2 * count}")
