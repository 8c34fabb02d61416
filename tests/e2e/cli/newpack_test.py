#!build/venv/bin/python3 -B
# Needs: debian-python
# Build: release
# Pack: faceplugin
# Workers: real
"""biomatch calibrate --new: from a file, a folder and a hub on loopback to a pack that a daemon decides with."""
import hashlib
import http.server
import json
import os
import random
import re
import shutil
import signal
import ssl
import struct
import subprocess
import sys
import threading
import unittest
from pathlib import Path

import yaml
from PIL import Image

import support  # noqa: F401
from harness import BUILD, PACK, ROOT, WAIT, Place, run, wait_for
from messages import admin
from served import ADMIN, PEOPLE, POLICY, Client, picture, read
from turned import NETWORK, _fields, copy_pack

RECOGNISER = os.path.join(PACK, NETWORK)
COMMIT = "c0ffee" + 34 * "0"
JUNK = random.Random(1).randbytes(50000)


def field(number: int, *parts: bytes | int) -> bytes:
    """A protobuf field: a number, or bytes."""
    def varint(n: int) -> bytes:
        return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)
    if isinstance(parts[0], int):
        return varint(number << 3) + varint(parts[0])
    return varint(number << 3 | 2) + varint(sum(map(len, parts))) + b"".join(parts)


def enlarged(height: int, width: int, corner: bool = False) -> bytes:
    """The default recogniser behind a node that halves its input, or cuts out its top left corner."""
    def parts(data: bytes) -> list[tuple[int, bytes]]:
        return [(number, data[begin:end]) for number, begin, end in _fields(data, 0, len(data))]
    model = dict(parts(read(RECOGNISER)))
    graph = parts(model[7])
    name = dict(parts(next(body for number, body in graph if number == 11)))[1]
    halve = field(1, field(1, b"large"), field(2, name), field(4, b"MaxPool"),
                  *(field(5, field(1, key), 2 * field(8, 2), field(20, 7)) for key in (b"kernel_shape", b"strides")))
    if corner:
        lists = {b"starts": (0, 0), b"ends": (112, 112), b"axes": (2, 3)}
        halve = field(1, field(1, b"large"), *(field(1, key) for key in lists), field(2, name), field(4, b"Slice")) + b"".join(
            field(5, field(1, 2), field(2, 7), field(8, key), field(9, struct.pack("<2q", *pair))) for key, pair in lists.items())
    shape = field(2, *(field(1, field(1, n)) for n in (1, 3, height, width)))
    large = field(11, field(1, b"large"), field(2, field(1, field(1, 1), shape)))
    return field(8, model[8]) + field(7, halve, large, *(field(*part) for part in graph if part[0] != 11))


class Hub(http.server.BaseHTTPRequestHandler):
    """Describes models, and redirects to another port for their bytes, as Hugging Face does."""

    def log_message(self, *_: object) -> None:
        pass

    def answer(self, status: int, body: bytes = b"", cut: int | None = None, **headers: str) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body[:cut] if self.command == "GET" else b"")

    def do_GET(self) -> None:
        case = self.server.case
        case.seen.append((self.command, self.path, self.headers["Authorization"], self.headers["Range"]))
        if self.path == "/bytes":
            start, data = int(re.sub(r"\D", "", case.resumes and self.headers["Range"] or "0")), case.damaged or case.data
            part = {"Content_Range": "bytes %d-%d/%d" % (start, len(data) - 1, len(data))} if start else {}
            self.answer(206 if start else 200, data[start:], case.cut, ETag='"%s"' % (64 * "f"), **part)
        elif self.headers["Authorization"] != "Bearer test-token":
            self.answer(401)
        elif "/revision/main" in self.path and "/absent/" not in self.path:
            self.answer(200, json.dumps(case.info).encode())
        elif "/resolve/%s/" % COMMIT in self.path:
            self.answer(302, Location=case.storage + "/bytes", X_Linked_ETag='"%s"' % hashlib.sha256(case.data).hexdigest())
        else:
            self.answer(404)

    do_HEAD = do_CONNECT = do_GET


class NewPackTest(Place):
    policy = POLICY.replace("target_fmr: 0.001", "target_fmr: 0.05\n    max_references: 1").replace("gallery_size: 100", "gallery_size: 1")

    def serve(self, secure: bool = True) -> str:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Hub)
        server.case, server.handle_error = self, lambda *_: None
        if secure:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.path("pki/server.pem"), self.path("pki/server.key"))
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return "http%s://127.0.0.1:%d" % ("s" * secure, server.server_port)

    def setUp(self) -> None:
        super().setUp()
        self.seen, self.data, self.damaged, self.cut, self.resumes, self.storage = [], JUNK, None, None, True, self.serve()
        self.program = [BUILD + "/biomatch", "calibrate", "--feed=bgr,127,128"]
        self.offer("README.md", "onnx/model.onnx")
        self.write("leaks", "leak:libfontconfig\n")
        self.env = {"HF_ENDPOINT": self.serve() + "/", "HF_TOKEN": "test-token", "SSL_CERT_FILE": self.path("pki/ca.pem"),
                    "XDG_CACHE_HOME": self.path("cache"), "OPENBLAS_NUM_THREADS": "1",
                    "LSAN_OPTIONS": "print_suppressions=0:suppressions=" + self.path("leaks")}
        os.mkdir(self.path("out"))
        # The samples have nine people. Their further pictures are the same ones, tilted.
        for name in os.listdir(PEOPLE):
            os.makedirs(self.path("people/" + name))
            with Image.open("%s/%s/01.jpg" % (PEOPLE, name)) as image:
                image.thumbnail((200, 200))
                for i in range(5):
                    image.rotate(4 * i).save(self.path("people/%s/%d.jpg" % (name, i)))

    def offer(self, *files: str) -> None:
        self.info = {"sha": COMMIT, "cardData": {"license": "apache-2.0"}, "siblings": [{"rfilename": name} for name in files]}

    def command(self, model: str, *more: str, to: str = "pack", people: str = "people") -> list[str]:
        return [*self.program, "--new=" + self.path("out/" + to), "--recogniser=" + model, "--faults=0",
                "--jobs=1", *more, self.path(people)]

    def make(self, model: str, *more: str, to: str = "pack") -> tuple[str, dict[str, bytes]]:
        done, pack = run(*self.command(model, *more, to=to), env=self.env), Path(self.path("out/" + to))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout + done.stderr, {path.name: path.read_bytes() for path in pack.rglob("*.*")}

    def refused(self, pattern: str, model: str, *more: str, status: int = 6, **named: str) -> None:
        before = os.listdir(self.path("out"))
        done = run(*self.command(model, *more, **named), env=self.env)
        self.assertRegex(done.stderr, pattern)
        self.assertNotRegex(done.stderr, "Sanitizer|runtime error|no pack was made")
        self.assertEqual((done.returncode, os.listdir(self.path("out"))), (status, before))

    def ranges(self) -> list[str | None]:
        return [wanted for method, path, _, wanted in self.seen if (method, path) == ("GET", "/bytes")]

    def install(self) -> None:
        """The program as it is installed, with one family of faults to save time."""
        os.makedirs(self.path("share/biomatch"))
        os.mkdir(self.path("libexec"))
        os.symlink(os.path.dirname(PACK), self.path("share/biomatch/packs"))
        self.write("share/biomatch/faults", read(ROOT + "/scripts/faults").decode().replace(
            "\nif __name__", "\nFAULTS = {'soft': FAULTS['soft']}\nif __name__"))
        os.chmod(self.path("share/biomatch/faults"), 0o700)
        self.program = [shutil.copy(BUILD + "/biomatch-calibrate", self.path("libexec")), "--worker=%s/biomatch-face" % BUILD]

    def test_daemon_decides_with_it(self) -> None:
        self.install()
        os.mkdir(self.path("a [folder]"))
        Path(self.path("a [folder]/Large_1.onnx")).write_bytes(enlarged(224, 224))
        said, files = self.make(self.path("a [folder]"), "--faults=2", "--source=hall 2: it's #1")
        self.assertIn("224 by 224 pixels to 512 values", said)
        # So few faces tell a wrong range from a right one, and no more.
        winner = re.search(r"(\w+) with mean (\S+) and scale (127.5|255) wins by .*\nThat may be chance", said).groups()
        self.assertIn("height: 224\n  colour: %s\n  mean: %s\n  scale: %s\n" % winner, files["manifest.yaml"].decode())
        self.assertRegex(files["manifest.yaml"], rb'(?s)layer: "PRelu_92".*weights:')
        self.assertIn(b"Measured on: hall 2: it's #1", files["README.md"])
        self.assertIn(b"| blur-1 | 0 |", files["gate.md"])
        for text in (said, files["gate.md"].decode(), files["README.md"].decode()):
            self.assertRegex(text, "Too few pairs show whether the recognisability check met its target.*\n.* match in 0 of 0 pairs")
        self.assertIn("step 5 of 8, drawing faults: 0 of 2 people", said)
        self.assertEqual(os.listdir(self.path("out")), ["pack"])
        self.write("biomatchd.yaml", self.configuration().replace(PACK, self.path("out/pack")))
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/lane"), "biomatch://example/hall/lane/1")
        port = self.start().port
        Client(self, port, "admin").call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(
            purpose="office", request_id="1", name="people"), admin.CreateGalleryResponse)
        lane = Client(self, port, "lane")
        lane.enrol("ada", picture(read(PEOPLE + "/ada/01.jpg")))
        mate, stranger = (lane.verify("ada", picture(read(PEOPLE + name))) for name in ("/ada/02.jpg", "/bea/01.jpg"))
        self.assertEqual((mate.decision, stranger.decision), (1, 2))  # MATCH, NO_MATCH
        self.assertGreater(mate.raw.score - stranger.raw.score, 0.3)
        self.assertRegex(mate.basis.model, "^large-1/[0-9a-f]{8}$")

    def test_own_points_and_the_liveness_in_use(self) -> None:
        """This network finds its face in a corner of the input. With its points, it must make the default recogniser's templates."""
        def template(pack: str, change: tuple[str, str]) -> list[float]:
            self.write(pack + "/manifest.yaml", re.sub(*change, read(self.path(pack + "/manifest.yaml")).decode()))
            file = Path(self.path("templates"))
            file.unlink(missing_ok=True)
            done = run(*self.program[:2], "--jobs=1", "--templates=%s" % file, self.path(pack), self.path("one"), env=self.env)
            self.assertEqual(done.returncode, 0, done.stderr)
            return json.loads(file.read_text().splitlines()[1])["template"]

        copy_pack(self.path("used"), [])
        network = yaml.safe_load(read(PACK + "/manifest.yaml"))["liveness"]
        self.write("used/liveness.yaml", yaml.safe_dump({"cut": "square", "light": "balanced", "lenient": 0.27,
                                                         "networks": [{**network, "margin": margin} for margin in (2, 2.7, 4)]}))
        Path(self.path("corner.onnx")).write_bytes(enlarged(150, 150, corner=True))
        said, files = self.make(self.path("corner.onnx"), "--in-use=" + self.path("used"),
                                "--points=38.2946,51.6963,73.5318,51.5014,56.0252,71.7366,41.5493,92.3655,70.7299,92.2041")
        liveness = yaml.safe_load(files["manifest.yaml"])["liveness"]
        self.assertEqual((len(liveness["networks"]), liveness["lenient"]), (3, 0.27))
        self.assertNotRegex(said, "liveness|assumed")
        self.assertIn(b"| points of alignment | [[38.2946, 51.6963], ", files["README.md"])

        os.makedirs(self.path("one/ada"))
        shutil.copy(PEOPLE + "/ada/01.jpg", self.path("one/ada"))
        both_views, one_view = template("used", ("", "")), template("used", (r"(?m)^mirror:\n(  .*\n)+", ""))
        for expected, more, least in ((one_view, "", 0.999), (both_views, "mirror: {zoom: 1.05, up: 3}\n", 0.99)):
            self.assertGreater(sum(a * b for a, b in zip(expected, template("out/pack", (r"\Z", more)))), least)

    def test_from_the_hub_twice(self) -> None:
        self.data, self.cut = read(RECOGNISER), 1000000
        self.refused("broke after 4000000 bytes.*again to resume", "maker/Faces")
        said, files = self.make("maker/Faces")
        self.assertIn("100 % of 4.9 MB", said)
        self.assertEqual(files["embedding.onnx"], self.data)
        for part in (COMMIT, hashlib.sha256(self.data).hexdigest(), "apache-2.0", "45 pictures of 9 people", "has no gate",
                     "dimensions the templates use was not measured", "faceplugin/0.0.1 is only assumed to be in use"):
            self.assertIn(part, files["README.md"].decode())
        self.assertTrue(self.make("maker/Faces@main:onnx/model.onnx", "--jobs=2", to="second/")[1] == files)
        self.assertEqual(self.ranges(), [None] + ["bytes=%d000000-" % i for i in range(1, 5)])
        self.assertEqual({token for _, path, token, _ in self.seen if path == "/bytes"}, {None})
        self.refused("exists; name a new", "maker/Faces")

    def test_downloads_that_fail(self) -> None:
        self.damaged = JUNK[::-1]
        self.refused("is damaged", "maker/faces")
        self.damaged, self.cut = None, 1000
        self.refused("broke after 4000 bytes", "maker/faces")
        self.cut, self.resumes = None, False
        self.refused("not a usable recogniser", "maker/faces")
        self.assertEqual(self.ranges()[-2:], ["bytes=4000-", None])
        self.info["siblings"][1]["lfs"] = {"sha256": 64 * "1"}
        self.refused("the hub's is 1111", "maker/other")
        self.storage = self.serve(secure=False)
        self.refused("does not deliver.*http", "maker/plain")

    def test_names_that_fail(self) -> None:
        self.refused("has no maker/absent@main", "maker/absent")
        self.refused("has no maker/faces@v2", "maker/faces@v2")
        self.offer("a.onnx", "b.onnx", "../c.onnx")
        self.refused("several networks.*\n  maker/faces:a.onnx\n  maker/faces:b.onnx\n$", "maker/faces")
        self.refused("has no c.onnx", "maker/faces:c.onnx")
        self.offer("model.safetensors")
        self.refused("export the recogniser to ONNX", "maker/faces")
        del self.env["HF_TOKEN"]
        self.refused("HTTP 401.*HF_TOKEN", "maker/faces")
        self.seen.clear()
        self.refused("is not found", "models/mistyped.onnx")
        del self.env["SSL_CERT_FILE"]
        self.refused("certificate", "maker/faces")
        self.env["https_proxy"] = self.serve(secure=False)
        self.refused("does not deliver", "maker/faces")
        self.assertEqual([call[0] for call in self.seen], ["CONNECT"])

    def test_any_description_is_survived(self) -> None:
        chance, odd = random.Random(2), [None, 3, "", "../x", 600 * "a" + ".onnx", [], [None], {}, "%s\n"]
        for _ in range(8):
            self.offer("a.onnx")
            holder, key = chance.choice([(self.info, name) for name in self.info] + [
                (self.info["siblings"][0], "rfilename"), (self.info["siblings"][0], "lfs"), (self.info["cardData"], "license")])
            holder[key] = chance.choice(odd)
            self.refused("not that of a model hub|no .onnx file|not a usable recogniser", "maker/faces")

    def test_recipes_choose_and_pin_the_file(self) -> None:
        paths = list(Path(ROOT).glob("config/packs/*/recipe.yaml"))
        self.assertGreaterEqual(len(paths), 3)
        for path in paths:
            recipe = dict(re.findall(r"(?m)^(\w+): (.*)", path.read_text()))
            self.offer("other.onnx", recipe["file"])
            self.refused("the recipe's is %(sha256)s.*%(repository)s:%(file)s" % recipe, recipe["repository"])
        self.refused("not a usable recogniser", "%(repository)s:%(file)s" % recipe)

    def test_inputs_that_fail(self) -> None:
        for text, data in (("not a usable", b""), ("not a usable", read(RECOGNISER)[:100000]), ("192 by 224", enlarged(224, 192)),
                           ("git lfs pull", b"version https://git-lfs.example/spec/v1\n")):
            Path(self.path("bad.onnx")).write_bytes(data)
            self.refused(text, self.path("bad.onnx"))
        self.refused("its output has 136 values", PACK + "/model/fr_landmark.onnx")
        self.refused("several networks", PACK)
        self.refused("too few people to calibrate: 1 with", RECOGNISER, people=PEOPLE)
        self.refused("--detector=PACK", RECOGNISER, "--detector=" + self.dir)
        for option in ("--name=Big", "--source=a\nb", "--faults=1", "--feed=rgb,1", "--feed=red,0,1", "--feed=rgb,0,0", "--write",
                       "--points=1,2", "--points=1,2,3,4,5,6,7,8,9,x", "--points=1,2,3,4,5,6,7,8,9,10,"):
            self.refused(option.split("=")[0], RECOGNISER, option, status=2)
        os.mkdir(self.path("mixed"))
        for i, path in enumerate(sorted(Path(self.path("people")).glob("*/*"))):
            path.rename(self.path("mixed/p%d_%d.jpg" % (i % 36, i)))
        self.refused("does not tell these people apart", RECOGNISER, people="mixed")

    def test_interrupted(self) -> None:
        self.write("worker", "#!%s\nimport os\nopen(__file__ + '.runs', 'w')\nos.read(3, 1)\n" % sys.executable)
        os.chmod(self.path("worker"), 0o700)
        with subprocess.Popen(self.command(RECOGNISER, "--worker=" + self.path("worker")), env=self.env,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                wait_for(lambda: os.path.exists(self.path("worker.runs")), "the first worker")
                self.refused("another run is using", RECOGNISER)
            finally:
                process.terminate()
            self.assertEqual(process.wait(WAIT), -signal.SIGTERM)
        self.assertEqual(os.listdir(self.path("out")), [])

    def test_first_calibration_of_a_manifest(self) -> None:
        os.symlink(PACK + "/model", self.path("out/model"))
        self.write("out/manifest.yaml", read(PACK + "/manifest.yaml").decode().split("\nrecognisability:")[0])
        self.write("biomatchd.yaml", self.configuration().replace(PACK, self.path("out")))
        check = (BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml"))
        self.assertIn("calibration is missing", run(*check).stderr)
        for done in (run(BUILD + "/biomatch", "calibrate", self.path("out"), self.path("people"), "--write", "--id=a",
                         "--source=hall: 2", env=self.env), run(*check)):
            self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
