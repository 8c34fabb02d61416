"""The devices around a door, on loopback: cameras and a relay. Each ends with its test."""
import contextlib
import http.client
import http.server
import os
import select
import socketserver
import subprocess
import threading
import unittest
import urllib.parse
from collections.abc import Callable, Iterable
from typing import Any

PASSWORD = "open@sesame"
LOGIN = "door:" + urllib.parse.quote(PASSWORD)


def spawn(case: unittest.TestCase, *command: str, **options: Any) -> "subprocess.Popen[bytes]":
    process = case.enterContext(subprocess.Popen(command, **options))
    case.addCleanup(process.kill)
    return process


def film(path: str, frames: Iterable[bytes], quality: str = "-crf 12", rate: int = 10) -> str:
    """Encodes JPEG frames as a camera does."""
    options = f"-loglevel error -r {rate} -f mjpeg -i - -pix_fmt yuv420p -c:v libx264 -threads 1 -preset ultrafast -aud 1 -f h264 -y "
    subprocess.run(["ffmpeg", *(options + quality).split(), path], input=b"".join(frames), check=True)
    return path


def rtsp_camera(case: unittest.TestCase, port: int, path: str, password: str = PASSWORD, rate: int = 10) -> "subprocess.Popen[bytes]":
    server = spawn(case, "/usr/bin/python3", "-B", os.path.join(os.path.dirname(__file__), "rtsp_server.py"), str(port), password, path, str(rate),
                   stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert server.stdout and server.stdout.readline() == b"ready\n"
    return server


def order_film(camera: "subprocess.Popen[bytes]", path: str) -> None:
    """Interrupts the film of an RTSP camera with another."""
    assert camera.stdin
    camera.stdin.write(path.encode() + b"\n")
    camera.stdin.flush()


def play_once(camera: "subprocess.Popen[bytes]", path: str) -> list[float]:
    """Waits for such a film's end, and returns when each of its frames was sent."""
    order_film(camera, path)
    assert camera.stdout and select.select([camera.stdout], [], [], 120)[0], "the film was cut off; the machine may be too busy"
    return [float(at) for at in camera.stdout.readline().split()]


def http_device(case: unittest.TestCase, answer: Callable[[str], Iterable[bytes]]) -> str:
    """Answers each request with the parts that `answer` returns for its path. Returns HOST:PORT."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            with contextlib.suppress(OSError):
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n")
                for part in answer(self.path):
                    self.wfile.write(part)
    server = case.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    case.addCleanup(server.shutdown)
    return "127.0.0.1:%d" % server.server_port


def refusing_camera(case: unittest.TestCase, method: str, status: str) -> str:
    """Returns the address of an RTSP camera that answers one method with an error."""
    description = "v=0\r\nt=0 0\r\nm=video 0 RTP/AVP 96\r\na=rtpmap:96 H264/90000\r\na=control:video\r\n"

    class Camera(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            while asked := self.rfile.readline().decode().split(" ")[0]:
                number = http.client.parse_headers(self.rfile)["CSeq"]
                body = description if asked == "DESCRIBE" != method else ""
                answer = status if asked == method else "200 OK"
                self.wfile.write(f"RTSP/1.0 {answer}\r\nCSeq: {number}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Camera)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    case.addCleanup(server.server_close)
    case.addCleanup(server.shutdown)
    return "127.0.0.1:%d" % server.server_address[1]
