"""Cases in which the service is away, and returns."""
import socket
import time

from .calls import pauses
from .driver import Wrong
from .messages import LOST, path_of, verify
from .scene import Scene, case, packed, payload, require
from .tap import Plan, Tap

BACK_WITHIN = 3  # seconds; further attempts get no more


def begin_call(scene: Scene) -> None:
    scene.driver.send("call", path_of(verify()), packed(verify()))


def bring_back(scene: Scene, tap: Tap) -> None:
    """The waiting call has to reach the address soon after its start."""
    tap.calls.clear()
    tap.start()
    back = time.monotonic()
    payload(scene.driver.read(), "ok")
    require(tap.calls and tap.calls[0].began - back < BACK_WITHIN, f"the client was not back within {BACK_WITHIN} s")


@case(timed=True)
def client_comes_back(scene: Scene) -> None:
    for count in 1, 2:
        taps = [scene.tap() for _ in range(count)]
        scene.open(*taps, all_tries=10 + scene.short)
        scene.answer(verify())
        for tap in taps:
            tap.stop()
        begin_call(scene)
        time.sleep(scene.short)
        bring_back(scene, taps[-1])


@case(timed=True)
def pauses_stay_short(scene: Scene) -> None:
    scene.open(tap := scene.tap(*[Plan(LOST)] * 5))
    scene.answer(verify())
    require(max(pauses(tap), default=0) < BACK_WITHIN, f"a pause was longer than {BACK_WITHIN} s")
    require(len({call.port for call in tap.calls}) > 3, "the client keeps a failed connection, and with it gRPC's growing back-off")


@case(timed=True)
def silent_connection_is_replaced(scene: Scene) -> None:
    """A machine that loses power closes no connection."""
    (tap := scene.tap()).stop()
    scene.open(tap, one_try=0.5, all_tries=10)
    with socket.create_server(("127.0.0.1", tap.port), reuse_port=True) as listener:
        listener.settimeout(10)
        begin_call(scene)
        try:
            scene.enter_context(listener.accept()[0])
        except socket.timeout:
            raise Wrong("the client does not connect") from None
        time.sleep(BACK_WITHIN)
    bring_back(scene, tap)
