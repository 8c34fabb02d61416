#!build/venv/bin/python3 -B
# Workers: real
"""`biomatch door` while its camera, its service and its command fail. doors_test.py follows the manual."""
import contextlib
import glob
import json
import os
import queue
import signal
import socket
import subprocess
import time
import unittest
from collections.abc import Iterator

import support  # noqa: F401
from doorstep import LOGIN, film, http_device, order_film, refusing_camera, rtsp_camera, spawn
from facefirst import opened, saved, scene, tableau
from harness import BUILD, WAIT, needs, own_port, wait_for
from served import POLICY, Served, picture, read

PURPOSE = ("  - {name: walk, legal_basis: test, classes: [lane], operations: [walk], pictures: files, galleries: [people],"
           " priority: lane, target_fpir: 0.001, gallery_size: 20, max_candidates: 2, max_frames: 3, decide_within: 10m}\n")
ADA = "a'; $(touch injected) \"da"
NOTE = 'echo "$BIOMATCH_SUBJECT$BIOMATCH_CAMERA" >>opened; echo sesame; echo sesame >&2'
SIZE = (400, 300)
# Its frames keep coming, but their timestamps stand still: a backlog that grows.
LAGGING_FFMPEG = """#!/bin/sh
echo 'YUV4MPEG2 W64 H64'
n=0
while printf 'frame:%d pts:0\\ndoor=1\\n' $n >&3 && printf 'FRAME\\n%6144s' ''; do n=$((n + 1)); sleep 0.2; done
"""


def command_lines(pid: int) -> dict[int, bytes]:
    """Those of a process and its children."""
    found = {pid: read("/proc/%d/cmdline" % pid)}
    for folder in glob.glob("/proc/[0-9]*"):
        with contextlib.suppress(OSError):
            if b"\nPPid:\t%d\n" % pid in read(folder + "/status"):
                found[int(os.path.basename(folder))] = read(folder + "/cmdline")
    return found


class DoorCommand(Served):
    policy = POLICY + PURPOSE
    workers = 1

    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace("127.0.0.1:0", "127.0.0.1:%d" % own_port(self), 1)

    def setUp(self) -> None:
        super().setUp()
        self.lane.enrol(ADA, picture(self.ada[0]), "ada")
        self.frames = [scene((self.ada[1], 20 + 3 * i, 20), size=SIZE) for i in range(3)]

    def door(self, *words: str, **environment: str) -> "subprocess.Popen[bytes]":
        self.write("opened", "")
        with open(self.path("err"), "wb") as err:
            return spawn(self, BUILD + "/biomatch", "door", "--target=localhost:%d" % self.daemon.port, "--ca=pki/ca.pem",
                         "--cert=pki/lane.pem", "--key=pki/lane.key", "--timeout=1h", "--max-age=1h", "--open-timeout=1h",
                         "--sightings", *words, cwd=self.dir, stdout=err, stderr=err, env={**os.environ, **environment})

    def log(self) -> str:
        return read(self.path("err")).decode()

    def says(self, text: str, times: int = 1) -> None:
        try:
            wait_for(lambda: self.log().count(text) >= times, text)
        except AssertionError as error:
            self.fail("%s:\n%s" % (error, self.log()[-3000:]))

    def stop(self, door: "subprocess.Popen[bytes]", openings: int) -> None:
        door.terminate()
        self.assertEqual(door.wait(WAIT), 0, self.log())
        self.assertEqual(read(self.path("opened")).decode().splitlines(), [ADA] * openings)
        self.assertNotRegex(self.log(), "sesame|injected")
        self.assertFalse(os.path.exists(self.path("injected")))

    def camera(self) -> str:
        """Each connection gets one frame, so the next connection shows that the door has read it."""
        connections: queue.Queue[queue.Queue[bytes]] = queue.Queue()

        def answer(_path: str) -> Iterator[bytes]:
            frame: queue.Queue[bytes] = queue.Queue()
            connections.put(frame)
            yield frame.get()
        self.connections = connections
        return "http://%s@%s/" % (LOGIN, http_device(self, answer))

    def show(self, frame: bytes, is_answered: bool = True) -> None:
        before = self.log().count('"faces"')
        self.connections.get(timeout=WAIT).put(frame)
        wait_for(self.connections.qsize, "the next connection")
        self.says('"faces"', before + is_answered)

    def test_mishaps(self) -> None:
        """These share one daemon, because its start is the dearest part."""
        self.opens_once_for_the_nearest_face()
        self.stays_shut_after_a_stall()
        self.kills_a_hanging_command()
        self.drops_backlogs_and_silent_cameras()
        self.refuses_mistakes()
        self.decodes_in_another_process()
        self.hides_its_credentials_from_ffmpeg()
        self.tries_the_camera()
        self.counts_the_cameras_own_pixels()

    def decodes_in_another_process(self) -> None:
        systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        systemd.bind("")
        systemd.settimeout(WAIT)
        door = self.door(self.camera(), NOTE, "--area=0,0,500,300,290", NOTIFY_SOCKET="@" + systemd.getsockname()[1:].decode())
        self.show(self.frames[0])
        self.assertEqual(systemd.recv(1000), b"STATUS=watching the doorway")
        self.assertNotIn(b"jpeg.so", read("/proc/%d/maps" % door.pid))
        decoder, = (pid for pid, line in command_lines(door.pid).items() if line == b"biomatch-video\0")
        self.assertIn(b"NoNewPrivs:\t1", read("/proc/%d/status" % decoder))
        os.kill(decoder, signal.SIGKILL)
        self.show(self.frames[1])
        self.show(scene(size=(320, 240)))
        self.stop(door, 0)
        for text in "400 x 300 pixels; a part of --area is outside", "starting it again", "320 x 240", "shut: the face was too small":
            self.assertIn(text, self.log())

    def hides_its_credentials_from_ffmpeg(self) -> None:
        self.write("ffmpeg", LAGGING_FFMPEG.replace("n=0", "n=0; cat policy.yaml pki/lane.key >seen"))
        for unit in {}, {"CREDENTIALS_DIRECTORY": self.path("pki")}:
            door = self.door("/dev/null", NOTE, "--ignore-timestamps", PATH=self.dir + ":" + os.environ["PATH"], **unit)
            self.says("64 x 64")
            door.kill()
            door.wait()
            self.assertIn(b"purposes", read(self.path("seen")))
            self.assertEqual(b"PRIVATE KEY" in read(self.path("seen")), "enable Landlock" in self.log())
        if "enable Landlock" not in self.log():
            os.remove(self.path("seen"))
            door = self.door("/dev/null", NOTE, PATH=self.dir + ":" + os.environ["PATH"], CREDENTIALS_DIRECTORY=self.path("missing"))
            self.says("key cannot be hidden")
            self.stop(door, 0)
            self.assertFalse(os.path.exists(self.path("seen")))

    def counts_the_cameras_own_pixels(self) -> None:
        """The area would miss the face if it counted the stretched pixels."""
        squeezed = saved(opened(scene((self.ada[1], 480, 20), size=(800, 300))).resize(SIZE))
        door = self.door(self.camera(), "--aspect=8:3", "--area=200,10,190,280", "--annotate=wide.png")
        self.connections.get(timeout=WAIT).put(squeezed)
        self.assertEqual(door.wait(WAIT), 0, self.log())
        self.assertIn("the door would have opened", self.log())
        self.assertEqual(opened(read(self.path("wide.png"))).getpixel((780, 200)), (255, 255, 0))
        box, = (json.loads(line[line.index("{"):])["faces"][0]["box"] for line in self.log().splitlines() if '"faces"' in line)
        self.assertTrue(200 < box["x"] < 400 - box["width"], box)
        door = self.door(self.camera(), NOTE, "--aspect=8:3", "--area=200,10,190,280,%d" % (box["width"] * 1.2))
        self.show(squeezed)
        self.stop(door, 0)
        self.assertIn("too small, at %.0f pixels" % box["width"], self.log())

    def tries_the_camera(self) -> None:
        door = self.door(self.camera(), NOTE, "--annotate=fit.png", "--area=10,10,380,280")
        self.connections.get(timeout=WAIT).put(self.frames[2])
        self.assertEqual(door.wait(WAIT), 0, self.log())
        self.stop(door, 0)
        self.assertIn("the camera is fit", self.log())
        self.assertEqual(opened(read(self.path("fit.png"))).getpixel((390, 200)), (255, 255, 0))
        door = self.door(self.camera(), "--annotate=unfit.png", "--area=400,0,100,100")
        self.show(self.frames[2])
        door.terminate()
        self.assertEqual(door.wait(WAIT), 1, self.log())
        self.assertIn("not fit: --area is outside the picture", self.log())
        self.assertEqual(opened(read(self.path("unfit.png"))).width, SIZE[0])

    def opens_once_for_the_nearest_face(self) -> None:
        door = self.door(BIOMATCH_CAMERA=self.camera(), BIOMATCH_OPEN=NOTE + "; exit 7", BIOMATCH_SUBJECT="inherited")
        for x in 150, 153:
            self.show(tableau((self.ada[1], 240, x, 200), (self.strangers[4], 400, 500, 200), size=(720, 400)))
        self.assertEqual(read(self.path("opened")), b"")
        for x in 156, 159, 162:
            self.show(tableau((self.ada[1], 240, x, 200), size=(720, 400)))
        self.says("the command failed with status 7")
        self.daemon.stop(signal.SIGKILL)
        self.says("open passages get no answer")
        self.daemon = self.start()
        # The door drops the frames that come during its pause.
        wait_for(lambda: self.show(self.frames[0], False) or self.log().count("status 7") == 2, "the second opening")
        self.stop(door, 2)

    def stays_shut_after_a_stall(self) -> None:
        door = self.door(self.camera(), NOTE, "--max-age=1s")
        self.show(scene(size=SIZE))
        self.daemon.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.daemon.process.pid, os.WSTOPPED)
        self.show(self.frames[0], False)
        time.sleep(1)  # The frame has to age.
        self.daemon.process.send_signal(signal.SIGCONT)
        self.says("the frame is older than --max-age")
        self.stop(door, 0)

    def kills_a_hanging_command(self) -> None:
        door = self.door(self.camera(), "sleep 600; " + NOTE, "--open-timeout=200ms")
        self.show(self.frames[0])
        self.says("the command was killed")
        self.show(self.frames[1])
        self.stop(door, 0)

    def drops_backlogs_and_silent_cameras(self) -> None:
        def pausing(_path: str) -> Iterator[bytes]:
            while True:
                yield scene(size=SIZE)
                time.sleep(0.3)
        door = self.door("http://" + http_device(self, pausing), NOTE, "--max-age=100ms")
        self.says("the frames paused for longer than --max-age")
        self.stop(door, 0)
        for script, option, text in ((LAGGING_FFMPEG, "--max-age=100ms", "frames stay older than --max-age"),
                                     ("#!/bin/sh\nexec sleep 600\n", "--timeout=100ms", "no frame came within --timeout")):
            self.write("ffmpeg", script)
            os.chmod(self.path("ffmpeg"), 0o755)
            door = self.door("/dev/null", NOTE, option, PATH=self.dir + ":" + os.environ["PATH"])
            self.says(text)
            self.stop(door, 0)
            self.assertNotIn('"faces"', self.log())

    def refuses_mistakes(self) -> None:
        self.write("dropped.conf", "BIOMATCH_CAMERA=rtsp://door:sesame@camera\nexport OPTIONS=--area=1,2,300,400\n")
        self.write("comment.conf", "OPTIONS=--area=1,2,300,400 # the doorway\n")
        for words, status, text in ((["sesame.mp4", "true"], 2, "rtsp://"), (["/dev/null\nfile sesame", "true"], 2, "one line"),
                                    (["/dev/null"], 2, "BIOMATCH_OPEN"), (["/dev/null", "true", "--area=1,2"], 2, "X,Y,WIDTH"),
                                    (["/dev/null", "true", "--aspect=16"], 2, "16:9"), (["/dev/null", "sh", "open"], 2, "too many arguments"),
                                    (["/dev/null", "true", "--check-settings=dropped.conf"], 2, "line 2 of its settings: systemd drops"),
                                    (["--check-settings=comment.conf", "#", "the", "doorway"], 2, "line 1 of its settings: systemd takes the comment"),
                                    (["/dev/null", "true", "--area=1,2,300,400"], 6, "the area is 1,2,300,400"),
                                    (["/dev/null", "true"], 6, "install the package ffmpeg")):
            self.assertEqual(self.door(*words, PATH=self.path("pki")).wait(WAIT), status, self.log())
            self.assertIn(text, self.log())
            self.assertNotIn("sesame", self.log())

    @needs("rtsp")
    def test_camera_reboots(self) -> None:
        port = own_port(self)
        camera = rtsp_camera(self, port, film(self.path("empty"), [scene(size=SIZE)] * 2))
        door = self.door("rtsp://%s@127.0.0.1:%d/main" % (LOGIN, port), NOTE)
        self.says('"faces"')
        listed = b" ".join(command_lines(door.pid).values())
        self.assertIn(b"ffmpeg", listed)
        self.assertNotIn(b"sesame", listed)
        order_film(camera, film(self.path("upright"), [scene(size=SIZE[::-1])] * 5))
        self.says("the picture's format has changed")
        camera.kill()
        self.says("the connection was refused")
        rtsp_camera(self, port, film(self.path("ada"), self.frames, "-crf 12 -s 400x450 -aspect 4:3"))
        self.says(": opened")
        self.stop(door, 1)
        self.assertIn("the picture has 400 x 450 pixels", self.log())
        for width, options in (600, []), (630, ["--aspect=7:5"]):
            door = self.door("rtsp://%s@127.0.0.1:%d/main" % (LOGIN, port), "--annotate=%d.png" % width, *options)
            self.assertEqual(door.wait(WAIT), 0, self.log())
            self.assertEqual(opened(read(self.path("%d.png" % width))).width, width)
        door = self.door("rtsp://%s-wrong@127.0.0.1:%d/main" % (LOGIN, port), NOTE)
        self.says("SHA-256, set it to MD5, and otherwise check the user and the password. The next login is in 3 minutes")
        self.stop(door, 0)
        for method, status, cause in (("SETUP", "461 Unsupported Transport", "over TCP, which the door needs"),
                                      ("DESCRIBE", "453 Not Enough Bandwidth", "no room for another viewer")):
            door = self.door("rtsp://%s/main" % refusing_camera(self, method, status), NOTE)
            self.says(cause)
            self.stop(door, 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
