#!build/venv/bin/python3 -B
# Needs: ffmpeg
# Build: release
# Workers: real
"""`biomatch walk` between cameras, the real ffmpeg and a daemon."""
import base64
import contextlib
import http.server
import json
import os
import pathlib
import signal
import ssl
import struct
import subprocess
import threading
import unittest

import support  # noqa: F401
from facefirst import scene
from harness import BUILD, WAIT, own_port, wait_for
from served import POLICY, Served, picture, read

PURPOSE = ("  - {name: walk, legal_basis: test, classes: [lane], operations: [walk], pictures: files, galleries: [people],"
           " priority: lane, target_fpir: 0.001, gallery_size: 20, max_candidates: 2, max_frames: 3,"
           " decide_within: 10m}\n")
PASSWORD = "open-sesame"
EMPTY = scene(size=(160, 120))


def with_segment(frame, marker, data, times=1):
    return frame[:2] + (struct.pack(">HH", marker, len(data) + 2) + data) * times + frame[2:]


def without_huffman_tables(frame):
    return frame[:frame.index(b"\xff\xc4")] + frame[frame.index(b"\xff\xda"):]


class Camera(http.server.BaseHTTPRequestHandler):
    """Asks for a password. Each connection gets the next of the server's parts, and the last ones stay open."""

    def do_GET(self):
        password = "changed" if self.server.changes_password and not self.server.parts else PASSWORD
        if self.headers["Authorization"] != "Basic " + base64.b64encode(b"lane:" + password.encode()).decode():
            self.server.failed_logins += "Authorization" in self.headers
            self.wfile.write(b'HTTP/1.0 401 No\r\nWWW-Authenticate: Basic realm="camera"\r\n\r\n')
        elif self.path == "/snapshot":
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(EMPTY), EMPTY))
        else:
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: multipart/x-mixed-replace; boundary=b\r\n\r\n")
            if self.server.parts:
                self.wfile.write(b"--b\r\nContent-Type: image/jpeg\r\n\r\n" + self.server.parts.pop(0))
            if not self.server.parts and not self.server.changes_password:
                with contextlib.suppress(OSError):
                    self.rfile.read()


class WalkCommand(Served):
    workers = 2
    policy = POLICY + PURPOSE

    def configuration(self, more=""):
        return super().configuration(more).replace("127.0.0.1:0", "127.0.0.1:%d" % own_port(self), 1)

    def setUp(self):
        super().setUp()
        self.lane.enrol("ada", picture(self.ada[0]))
        self.frame = scene((self.ada[1], 20, 20), size=(400, 300))
        self.nowhere = "127.0.0.1:%d" % own_port(self)

    def file(self, name, data):
        pathlib.Path(self.path(name)).write_bytes(data)

    def spawn(self, *command, **options):
        process = self.enterContext(subprocess.Popen(command, cwd=self.dir, **options))
        self.addCleanup(process.kill)
        return process

    def walk(self, *words, stdin=subprocess.DEVNULL):
        with open(self.path("out"), "wb") as out, open(self.path("err"), "wb") as err:
            return self.spawn(
                BUILD + "/biomatch", "walk", "--target=localhost:%d" % self.daemon.port, "--ca=pki/ca.pem",
                "--cert=pki/lane.pem", "--key=pki/lane.key", "--purpose=walk", "--gallery=people", "--timeout=1h",
                *words, stdin=stdin, stdout=out, stderr=err, env={**os.environ, "HOME": self.dir})

    def ffmpeg(self, line):
        return self.spawn("ffmpeg", "-nostdin", "-loglevel", "error", *line.split(), stdout=subprocess.PIPE)

    def log(self):
        return read(self.path("err")).decode()

    def lines(self, key):
        return [line for line in map(json.loads, read(self.path("out")).split(b"\n")[:-1]) if key in line]

    def names(self):
        return sorted(line.get("known", {}).get("subject_id", "") for line in self.lines("decision"))

    def ends(self, process, status=0, text=""):
        self.assertEqual(process.wait(WAIT), status, self.log())
        self.assertIn(text, self.log())
        self.assertNotIn(PASSWORD, self.log())

    def camera(self, *parts, secure=False, changes_password=False):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Camera))
        server.parts, server.changes_password, server.failed_logins = list(parts), changes_password, 0
        self.server = server
        if secure:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(self.path("pki/server.pem"), self.path("pki/server.key"))
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return "127.0.0.1:%d" % server.server_port

    def test_video(self):
        for i in range(4):
            self.file("%d.jpg" % i, scene((self.ada[1], 9 * i, 20), (self.strangers[4], 440, 9 * i), size=(800, 320)))
        made = self.ffmpeg("-i %d.jpg -c:v libx264 -preset ultrafast -crf 18 lane.mp4 -q:v 3 -f mpjpeg lane.mjpeg")
        self.assertEqual(made.wait(WAIT), 0)
        # The video itself is refused with the line that converts it.
        self.ends(self.walk("front=lane.mp4"), 6, " | biomatch walk front=- --gallery=people")
        advice = self.log().split("ffmpeg ")[1].split("|")[0].replace("FILE", "lane.mp4")
        self.ends(self.walk("front=-", stdin=self.ffmpeg(advice).stdout))
        self.assertEqual(self.names(), ["", "ada"])
        # A pipe that has a path, as a shell's <(command), ends the command too.
        self.ends(self.walk("front=/dev/stdin", stdin=self.ffmpeg("-i 0.jpg -f mpjpeg -").stdout), 0, "1 used")
        # A file loses no frame, however fast it plays. Zones leave out the stranger, and faces that are small.
        self.ends(self.walk("a=lane.mjpeg", "b=lane.mjpeg", "--fps=1000", "--sightings",
                            "--zone=a=0,0,400,320", "--zone=b=0,0,800,320,500"), 0, "b: frames: 4 used, 0 dropped")
        self.assertEqual(self.names(), ["ada"])
        seen = [(line["camera"], sum(face["passage"] for face in line["faces"])) for line in self.lines("faces")]
        self.assertEqual(sorted(seen), [("a", 1)] * 4 + [("b", 0)] * 4)

    def test_odd_frames_and_mistakes(self):
        thumbnailed = with_segment(self.frame, 0xffe1, b"Exif\0\0" + EMPTY)
        large, tiny = with_segment(thumbnailed, 0xfffe, bytes(60000), 40), scene(size=(8, 8))
        self.file("odd", tiny + self.frame[:-500] + thumbnailed + large + without_huffman_tables(self.frame) + tiny[:30])
        self.ends(self.walk("a=odd", "--sightings"), 0, "2 used, 0 dropped, 2 refused, 1 damaged, 1 too large")
        self.assertEqual([len(line["faces"]) for line in self.lines("faces")], [0, 0, 1, 1])
        # The decoder accepts a frame without an end marker, or with a stray byte between its segments.
        self.file("unended", self.frame[:-2] + b"\r\n--b\r\n\r\n" + self.frame.replace(b"\xff\xc0", b"\n\xff\xc0", 1)[:-2])
        self.ends(self.walk("a=unended", "--sightings"), 0, "2 used, 0 dropped")
        self.assertEqual([len(line["faces"]) for line in self.lines("faces")], [1, 1])
        # Together, these frames are more than the service accepts at a time.
        self.file("big", with_segment(EMPTY, 0xfffe, bytes(60000), 34) * 2)
        self.ends(self.walk("a=big", "b=big", "c=big"))
        self.assertEqual(self.log().count("2 used"), 3, self.log())
        for name, data in (("large", large), ("tiny", tiny), ("ada", self.frame)):
            self.file(name, data)
        for words, status, text in (
                ("a=rtsp://lane:%s@%s/1" % (PASSWORD, self.nowhere), 2, "-rtsp_transport tcp -i URL"),
                ("http://lane:%s@%s/?a=b" % (PASSWORD, self.nowhere), 2, "CAMERA=SOURCE"),
                ("a=ada a=ada", 2, "used twice"), ("a=- b=-", 2, "standard input"),
                (" ".join("%d=ada" % i for i in range(17)), 2, "at most 16"),
                ("a=ada --zone=a=1,2,3", 2, "X,Y,WIDTH,HEIGHT"), ("a=ada --zone=b=1,2,3,4", 2, "has no source"),
                ("a=missing", 6, "No such file"), ("a=pki", 6, "Is a directory"), ("a=-", 6, "is empty"),
                ("a=policy.yaml", 6, "not MJPEG"), ("a=/dev/zero", 6, "not MJPEG"), ("a=large", 6, "above 2 MiB"),
                ("a=tiny", 4, "IMAGE_TOO_SMALL"), ("a=ada --purpose=gate", 4, "PURPOSE_DENIED"),
                ("a=ada --expected=none", 4, "LIST_UNKNOWN"), ("a=ada --target=" + self.nowhere, 5, "cannot connect")):
            with self.subTest(words):
                self.ends(self.walk(*words.split()), status, text)
        os.unlink(self.path("out"))
        os.symlink("/dev/full", self.path("out"))
        self.ends(self.walk("a=ada"), 6, "the output could not be written")

    def test_http(self):
        # The first connection breaks inside a segment.
        address = self.camera(EMPTY + self.frame[:30], self.frame, secure=True)
        source, trust = "a=https://lane:%s@%s/" % (PASSWORD, address), "--camera-ca=pki/ca.pem"
        self.ends(self.walk(source), 5, "--camera-ca=FILE")
        self.ends(self.walk(source.replace("lane:", "other:"), trust), 5, "401; check the user")
        self.ends(self.walk(source + "snapshot", trust), 5, "not a stream")
        process = self.walk(source, trust)
        wait_for(self.names, "the passage")
        process.terminate()
        self.ends(process, 0, "; connecting again\nbiomatch: camera a: connected")
        self.assertEqual(self.names(), ["ada"])

        self.write(".netrc", "machine 127.0.0.1 login lane password %s\n" % PASSWORD)
        process = self.walk("frozen=http://" + self.camera(), "off=http://" + self.nowhere, "--timeout=500ms")
        wait_for(lambda: "frozen: no frame came" in self.log() and "camera off:" in self.log(), "two warnings")
        process.send_signal(signal.SIGINT)
        self.ends(process, 130)

    def test_a_changed_password_locks_no_account(self):
        process = self.walk("a=http://lane:%s@%s/" % (PASSWORD, self.camera(self.frame[:-2] * 2, changes_password=True)))
        wait_for(lambda: "The next login is in 3 minutes" in self.log(), "the long pause")
        wait_for(self.names, "the passage")
        process.terminate()
        self.ends(process, 0, "401; check the user")
        self.assertEqual((self.server.failed_logins, self.names()), (2, ["ada"]))

    def test_service_is_behind_and_restarts(self):
        os.mkfifo(self.path("fifo"))
        process = self.walk("a=fifo", "--sightings", "--target=%s,localhost:%d" % (self.nowhere, self.daemon.port))

        def show(frames):
            self.assertIsNone(process.poll(), self.log())
            before = self.log().count("the writer has ended")
            self.file("fifo", frames)
            wait_for(lambda: self.log().count("the writer has ended") > before, "the frames to be read")

        wait_for(lambda: self.lines("faces") or show(EMPTY), "the stream")
        self.daemon.process.send_signal(signal.SIGSTOP)
        before = len(self.lines("faces"))
        show(EMPTY * 200 + self.frame)
        self.daemon.process.send_signal(signal.SIGCONT)
        wait_for(self.names, "the passage of the newest frame")
        self.assertLess(len(self.lines("faces")) - before, 10)

        self.assertEqual(self.daemon.stop(), 0)
        self.daemon = self.start()
        wait_for(lambda: self.lines("faces")[-1]["stream"] == 2 or show(EMPTY), "the second stream")
        # A passage that is open at the end gets its answer.
        show(scene((self.strangers[4], 20, 20), size=(400, 300)))
        process.terminate()
        self.ends(process, 0, "connected to the service")
        self.assertEqual([(line["stream"], line["passage"]) for line in self.lines("decision")], [(1, 1), (2, 1)])
        self.assertEqual(self.names(), ["", "ada"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
