"""rtsp_server.py PORT PASSWORD FILM [RATE]: GStreamer's RTSP server as a camera at rtsp://door:PASSWORD@127.0.0.1:PORT/main.

It repeats a film of H.264 with delimiters, by default at ten frames a second, and ends with its standard input. A line there names a
film that is played once in between. A line with the times of its frames is printed after it.
"""
import itertools
import pathlib
import sys
import time
from collections.abc import Iterator
from typing import Any

import gi

gi.require_versions({"Gst": "1.0", "GstRtsp": "1.0", "GstRtspServer": "1.0"})
from gi.repository import GLib, Gst, GstRtsp, GstRtspServer  # noqa: E402

DELIMITER = b"\0\0\0\1\x09"
PIPELINE = ("( appsrc name=sensor is-live=true do-timestamp=true format=time"
            " caps=video/x-h264,stream-format=byte-stream,alignment=au ! rtph264pay name=pay0 )")
ordered: list[str] = []


def read_frames(film: str) -> list[bytes]:
    return pathlib.Path(film).read_bytes().split(DELIMITER)[1:]


def programme(film: str) -> Iterator[bytes]:
    for usual in itertools.cycle(read_frames(film)):
        while ordered:
            times = []
            for frame in read_frames(ordered.pop(0)):
                times.append(time.time())
                yield frame
            print(*times, flush=True)
        yield usual


def take_order(_source: Any, _condition: Any, loop: Any) -> bool:
    if line := sys.stdin.readline():
        ordered.append(line.strip())
    else:
        loop.quit()
    return True


def play(_factory: Any, media: Any, film: str, rate: int) -> None:
    sensor, frames = media.get_element().get_by_name("sensor"), programme(film)

    def capture() -> bool:
        sensor.emit("push-buffer", Gst.Buffer.new_wrapped(DELIMITER + next(frames)))
        return True
    timer = GLib.timeout_add(1000 // rate, capture)
    media.connect("unprepared", lambda _: GLib.source_remove(timer))


def login(password: str) -> Any:
    auth, token = GstRtspServer.RTSPAuth(), GstRtspServer.RTSPToken()
    token.set_string("media.factory.role", "door")
    auth.set_supported_methods(GstRtsp.RTSPAuthMethod.DIGEST)
    auth.add_digest("door", password, token)
    return auth


def main(port: str, password: str, film: str, rate: str = "10") -> None:
    Gst.init(None)
    factory = GstRtspServer.RTSPMediaFactory(launch=PIPELINE, protocols=GstRtsp.RTSPLowerTrans.TCP)
    factory.add_role_from_structure(Gst.Structure.new_from_string("door,media.factory.access=true,media.factory.construct=true"))
    factory.connect("media-configure", play, film, int(rate))
    server, loop = GstRtspServer.RTSPServer(address="127.0.0.1", service=port), GLib.MainLoop()
    server.set_auth(login(password))
    server.get_mount_points().add_factory("/main", factory)
    if not server.attach(None):
        sys.exit("cannot listen on port " + port)
    GLib.io_add_watch(sys.stdin, GLib.PRIORITY_DEFAULT, GLib.IO_IN | GLib.IO_HUP, take_order, loop)
    print("ready", flush=True)
    loop.run()


if __name__ == "__main__":
    main(*sys.argv[1:])
