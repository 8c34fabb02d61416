"""Cases in which a client's files are replaced."""
import time

from .messages import frame, path_of, verify
from .scene import LONG, Scene, case, packed, same
from .tap import Tap


def install(scene: Scene, name: str, content: bytes) -> None:
    fresh = scene.office.folder / "fresh"
    fresh.touch(0o600)
    fresh.write_bytes(content)
    fresh.replace(scene.office.folder / name)


def become(scene: Scene, endpoint: str) -> None:
    for suffix in ".key", ".pem":
        install(scene, "own" + suffix, scene.office.read(endpoint + suffix))


def begin(scene: Scene, ca: str = "ca.pem", all_tries: float = LONG) -> Tap:
    become(scene, "lane")
    install(scene, "trusted.pem", scene.office.read(ca))
    scene.open(tap := scene.tap(), files="trusted.pem own.pem own.key", all_tries=all_tries)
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
