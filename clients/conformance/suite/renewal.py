"""Cases in which a client's files are replaced."""
import time

from .messages import frame, path_of, verify
from .scene import LONG, UNREACHABLE, Scene, case, packed, same
from .tap import Tap

FILES = "trusted.pem own.pem own.key"
PATIENCE = 20  # times `short`; a client that has lost its pair fails after this time


def install(scene: Scene, name: str, content: bytes) -> None:
    fresh = scene.office.folder / "fresh"
    fresh.touch(0o600)
    fresh.write_bytes(content)
    fresh.replace(scene.office.folder / name)


def become(scene: Scene, endpoint: str) -> None:
    for suffix in ".key", ".pem":
        install(scene, "own" + suffix, scene.office.read(endpoint + suffix))


def begin(scene: Scene, ca: str = "ca.pem", all_tries: float = LONG, return_after: float = LONG) -> Tap:
    become(scene, "lane")
    install(scene, "trusted.pem", scene.office.read(ca))
    scene.open(tap := scene.tap(), files=FILES, all_tries=all_tries, return_after=return_after)
    return tap


def shown(scene: Scene, tap: Tap) -> list[str]:
    """The certificate of each call."""
    return ["new" if call.certificate in scene.office.read("renewed.pem") else "former" for call in tap.calls]


@case()
def files_are_used_once_they_fit(scene: Scene) -> None:
    tap = begin(scene)
    scene.answer(verify())
    (scene.office.folder / "own.key").unlink()
    scene.answer(verify())
    key, certificate = map(scene.office.read, ("renewed.key", "renewed.pem"))
    for name, content in ("own.key", key), ("own.pem", certificate[:200]), ("own.pem", certificate):
        install(scene, name, content)
        scene.answer(verify())
    same("the certificates", shown(scene, tap), ["former"] * 4 + ["new"])
    scene.wait_for(lambda: not tap.is_connected(tap.calls[0]), "the former connection stays open")


@case()
def new_ca_is_trusted(scene: Scene) -> None:
    begin(scene, ca="foreign.pem")
    install(scene, "trusted.pem", scene.office.read("foreign.pem") + scene.office.read("ca.pem"))
    scene.answer(verify())


@case(timed=True)
def half_written_ca_is_ignored(scene: Scene) -> None:
    begin(scene, all_tries=PATIENCE * scene.short)
    scene.answer(verify())
    foreign, own = map(scene.office.read, ("foreign.pem", "ca.pem"))
    for content in b"", own[:200], foreign + own[:200], foreign + own[:-10]:
        install(scene, "trusted.pem", content)
        scene.answer(verify())


@case(timed=True)
def removed_ca_is_not_trusted(scene: Scene) -> None:
    begin(scene, all_tries=2 * scene.short)
    scene.answer(verify())
    become(scene, "renewed")
    install(scene, "trusted.pem", scene.office.read("foreign.pem"))
    same("the call", scene.call(verify()), UNREACHABLE)


@case(timed=True)
def refused_pair_costs_no_call_or_stream(scene: Scene) -> None:
    (away := begin(scene)).stop()
    for earlier in [], [away]:
        become(scene, "lane")
        scene.open(*earlier, scene.daemon, files=FILES, all_tries=PATIENCE * scene.short)
        scene.answer(verify())
        for endpoint in "misnamed", "untrusted":
            become(scene, endpoint)
            scene.answer(verify())
        for endpoint in "misnamed", "untrusted":
            become(scene, endpoint)
            scene.stream(frame())
            scene.finish()


@case(timed=True)
def last_pair_that_worked_is_kept(scene: Scene) -> None:
    """The second address has never seen that pair."""
    first, second = begin(scene), scene.tap()
    scene.open(first, second, files=FILES, all_tries=PATIENCE * scene.short)
    for endpoint in "lane", "renewed", "untrusted":
        become(scene, endpoint)
        scene.answer(verify())
    first.stop()
    scene.answer(verify())
    same("the certificates", shown(scene, first) + shown(scene, second), ["former", "new", "new", "new"])


@case(timed=True)
def refused_pair_is_tried_again(scene: Scene) -> None:
    tap = begin(scene, all_tries=PATIENCE * scene.short, return_after=scene.short)
    tap.strangers[scene.office.read("renewed.pem")] = scene.fault("PEER_IDENTITY")
    for endpoint in "lane", "renewed":
        become(scene, endpoint)
        scene.answer(verify())
    tap.strangers.clear()
    time.sleep(1.5 * scene.short)
    scene.answer(verify())
    same("the certificates", shown(scene, tap), ["former", "former", "new"])


@case(timed=True)
def refused_pair_takes_over_when_the_former_ends(scene: Scene) -> None:
    tap = begin(scene, all_tries=PATIENCE * scene.short)
    for endpoint in "lane", "untrusted":
        become(scene, endpoint)
        scene.answer(verify())
    tap.stop()
    tap.start(client_ca="foreign.pem")
    scene.answer(verify())


@case()
def next_stream_uses_new_files(scene: Scene) -> None:
    tap = begin(scene)
    scene.answer(verify())
    become(scene, "renewed")
    scene.stream(frame())
    scene.finish()
    same("the certificates", shown(scene, tap), ["former", "new"])


@case(timed=True)
def walk_outlasts_a_renewal(scene: Scene) -> None:
    tap = begin(scene, all_tries=scene.short)
    scene.stream(frame(), "await:replaced", f"call:{path_of(verify())}:{packed(verify())}", frame(), "await:later", frame())
    scene.receive(2)
    become(scene, "renewed")
    scene.release("replaced")
    scene.receive(2)
    time.sleep(2 * scene.short)
    scene.release("later")
    same("responses to the last frame", len(scene.finish()), 2)
    scene.answer(verify())
    same("the certificates of the calls", set(shown(scene, tap)[1:]), {"new"})
    same("frames of the first stream", len(tap.calls[0].requests), 3)
    scene.wait_for(lambda: not tap.is_connected(tap.calls[0]), "the former connection stays open after its stream")
