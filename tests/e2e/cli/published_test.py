#!build/venv/bin/python3 -B
# Build: release
# Pack: faceplugin
# Workers: real
"""biomatch calibrate --new: recognisers as they are published, the verdict on them, and what checks their packs."""
import base64
import http.server
import json
import os
import re
import subprocess
import threading
import unittest

import numpy as np
import yaml
from PIL import Image

import support  # noqa: F401
import published
from harness import BUILD, PACK, ROOT, Place, run
from served import PEOPLE, read
from turned import NETWORK, copy_pack

LAX = """version: "1"
deployment: example
purposes:
  - {name: lax, legal_basis: a, priority: lane, classes: [lane], galleries: [people], operations: [verify], pictures: files,
     target_fmr: 0.05, max_references: 1}
  - {name: strict, legal_basis: a, priority: lane, classes: [lane], galleries: [people], operations: [verify], pictures: files,
     target_fmr: 0.0001, max_references: 1}
  - {name: wide, legal_basis: a, priority: lane, classes: [lane], galleries: [people], operations: [identify], pictures: files, identify_for: admission,
     target_fpir: 0.05, gallery_size: 20000,
     max_candidates: 1}
"""


def manifest_of(pack: str) -> dict:
    return yaml.load(read(pack + "/manifest.yaml"), yaml.CSafeLoader)


def drawn_template(pack: str) -> np.ndarray:
    template = np.frombuffer(base64.b64decode(manifest_of(pack)["precisions"]["template"]), "int8").astype(float)
    return template / np.linalg.norm(template)


class Hub(http.server.BaseHTTPRequestHandler):
    """Has one model, whose network and weights are in a folder."""

    def log_message(self, *_: object) -> None:
        pass

    def do_GET(self) -> None:
        info = {"sha": 40 * "a", "siblings": [{"rfilename": "onnx/" + name} for name in ("a.onnx", "a.onnx.data")]}
        body = json.dumps(info).encode() if "/api/" in self.path else read(self.server.case.path(self.path.split("/onnx/")[1]))
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body if self.command == "GET" else b"")

    do_HEAD = do_GET


class PublishedTest(Place):
    policy = LAX

    def setUp(self) -> None:
        super().setUp()
        self.write("leaks", "leak:libfontconfig\n")
        self.env = {"OPENBLAS_NUM_THREADS": "1", "LSAN_OPTIONS": "print_suppressions=0:suppressions=" + self.path("leaks")}
        self.draw_people(5)

    def draw_people(self, each: int) -> None:
        """The samples have nine people. Their further pictures are the same ones, tilted."""
        for name in os.listdir(PEOPLE):
            os.makedirs(self.path("people/" + name), exist_ok=True)
            with Image.open("%s/%s/01.jpg" % (PEOPLE, name)) as image:
                image.thumbnail((200, 200))
                for i in range(each):
                    image.rotate(20 * i / each).save(self.path("people/%s/%d.jpg" % (name, i)))

    def calibrate(self, *arguments: str) -> subprocess.CompletedProcess:
        return run(BUILD + "/biomatch", "calibrate", "--jobs=1", *arguments, self.path("people"), env=self.env)

    def new(self, network: str, *more: str) -> subprocess.CompletedProcess:
        return self.calibrate("--new=" + self.path("pack"), "--recogniser=" + network, "--feed=bgr,127,128", "--faults=0", *more)

    def make(self, network: str, *more: str) -> subprocess.CompletedProcess:
        done = self.new(network, *more)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done

    def imported(self, network: published.Network, least: float, *more: str, on_hub: bool = False) -> str:
        """The built-in kernels must run it, and make the default recogniser's template of the drawn face."""
        path = network.save(self.path("a.onnx"), "a.onnx.data")
        done = self.make("maker/faces" if on_hub else path, *more)
        self.assertNotIn("OpenCV", done.stdout + done.stderr)
        self.assertGreater(drawn_template(self.path("pack")) @ drawn_template(PACK), least)
        self.assertIn("layer", manifest_of(self.path("pack"))["recognisability"])
        return done.stdout

    def refused(self, pattern: str, network: str, *more: str) -> str:
        done = self.new(network, *more)
        self.assertEqual(done.returncode, 6, done.stderr)
        self.assertRegex(done.stderr, pattern)
        self.assertNotRegex(done.stderr, '"event"|no pack was made')
        return done.stderr

    def check(self, face: str) -> subprocess.CompletedProcess:
        self.write("biomatchd.yaml", self.configuration().replace(PACK, face))
        return run(BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml"))

    def test_from_tensorflow(self) -> None:
        hub = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Hub)
        hub.case = self
        threading.Thread(target=hub.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(hub.server_close)
        self.addCleanup(hub.shutdown)
        self.env.update(HF_ENDPOINT="http://127.0.0.1:%d" % hub.server_port, XDG_CACHE_HOME=self.path("cache"), HOME=self.dir)
        said = self.imported(published.from_tensorflow(), 0.9995, on_hub=True)
        for change in ("were joined", "converted to float32", "channels first", "cut off", '"unit" is the template'):
            self.assertIn(change, said)
        self.assertIn(b"SHA-256 after the import", read(self.path("pack/README.md")))

    def test_in_blocks(self) -> None:
        self.assertIn('"unit" is the template', self.imported(published.in_blocks(), 0.995))

    def test_of_integers(self) -> None:
        self.assertIn("quantised weights", self.imported(published.of_integers(), 0.99))

    def test_narrow(self) -> None:
        points = "--points=30.25,52,65.5,52,48,72,33.5,92,62.75,92"
        self.assertIn("96 by 112 pixels", self.imported(published.narrow(), 0.9, points))
        self.assertEqual(manifest_of(self.path("pack"))["embedding"]["points"], [[38.25, 52], [73.5, 52], [56, 72], [41.5, 92], [70.75, 92]])

    def test_true_reasons(self) -> None:
        path = self.path("a.onnx")
        self.refused("not below its folder", published.Network().save(path, "../weights"))
        published.Network().save(path, "weights")
        os.truncate(self.path("weights"), 1000)
        self.refused("weights ends before its weights do", path)
        os.unlink(self.path("weights"))
        self.refused("the weights of a.onnx are in .*/weights, which cannot be read", path)
        self.refused("--embedding may name one of: classes, unit", published.in_blocks().save(path), "--embedding=other")
        self.refused("the operator Classify is of the domain com.example", path, "--embedding=classes")
        for reason, change in (
                (r"has the shape \[1, 112, 112\]", lambda n: n.inputs.update(input=("float32", [1, 112, 112]))),
                ("128 by 112 pixels.*no wider than high", lambda n: n.inputs.update(input=("float32", [1, 3, 112, 128]))),
                ('a second input, "519"', lambda n: n.inputs.update({"519": ("float32", list(n.tensors.pop("519").shape))})),
                (r'"519" has .* \(float8\)', lambda n: n.tensors.update({"519": n.tensors["519"].astype("S1")})),
                ("its nodes form a loop", lambda n: n.nodes[0].inputs.__setitem__(0, "output")),
                ("Mishap .*is not built in, and OpenCV cannot run it either", lambda n: setattr(n.nodes[-1], "op", "Mishap"))):
            network = published.Network()
            change(network)
            self.refused(reason, network.save(path))

    def test_refusals_come_before_the_long_run(self) -> None:
        self.write("groups.csv", "ada,first\n")
        for reason, option in (("groups are compared at an FMR of 1e-3, which takes at least 250", "--groups=" + self.path("groups.csv")),
                               ("--policy=FILE", "--policy=" + self.path("groups.csv")), ("--in-use=PACK", "--in-use=" + self.dir),
                               ("--points do not fit 112 by 112 pixels: each point", "--points=42,41,105,41,74,80,48,104,99,120"),
                               ("neither a network's file", "--detector=" + os.path.join(PACK, NETWORK))):
            self.assertNotIn("step 1", self.refused(reason, os.path.join(PACK, NETWORK), option))

    def test_verdict_by_group(self) -> None:
        self.draw_people(30)
        self.write("groups.csv", "ada,some\nbea,some\nelsa,some\nfay,alone\n")
        done = self.make(os.path.join(PACK, NETWORK), "--groups=" + self.path("groups.csv"))
        self.assertRegex(done.stdout, r"^270 pictures of 9 people make 32400 pairs of strangers. At best they support an FMR of 1e-03.\n"
                         r"The policy %s/config/policy.yaml takes at least 5500 pictures" % re.escape(os.path.realpath(ROOT)))
        self.assertRegex(done.stderr, r"step 4 of 6, measuring the pack in use: 0 of 270 pictures, about \d+ \w+ left\n")
        for text in (done.stdout, read(self.path("pack/README.md")).decode()):
            self.assertIn("beside %(name)s/%(version)s, the pack in use" % manifest_of(PACK), text)
            self.assertRegex(text, r"\| all \| 9 \|.*\n\| some \| 3 \|.* \(-[\d.]+ to \+[\d.]+\) \|\n\| alone \| 1 \|.*no two people")
            for protection in ("the recognisability check", "overprints", "mirror", "remainders"):
                self.assertRegex(text, "- %s: .* The pack in use has this" % protection)
            self.assertRegex(text, "It can hold these purposes: manifests, administration")
            self.assertIn("- walk-through needs an FMR of 2.0e-06, and so at least 5500 pictures", text)
            self.assertIn("Do not put it in the place", text)

    def test_fragile_network_stays_in_float32(self) -> None:
        pack = self.path("pack")
        said = self.make(published.fragile().save(self.path("a.onnx")), "--policy=" + self.path("policy.yaml")).stdout
        self.assertIn("It can hold these purposes: lax.\n", said)
        first = manifest_of(pack)
        self.assertEqual(first["precisions"]["allowed"], ["f32"])
        self.assertGreater(drawn_template(pack) @ drawn_template(PACK), 0.999)

        # A staged pack is judged by each purpose.
        done = self.check("%s\n  staged: %s" % (PACK, pack))
        self.assertEqual((done.returncode, re.findall(r"warning: face.staged: \S+ cannot hold the purpose (\w+)", done.stderr)),
                         (0, ["strict", "wide"]))
        self.assertRegex(done.stdout, "usable, but the staged pack .* cannot hold 2 of the policy's purposes.*\n$")
        self.assertNotIn("model_check_failed", done.stderr)
        self.assertNotEqual(self.check("%s\n  staged: %s" % (pack, PACK)).returncode, 0)

        # A worker does not trust a manifest that allows too much.
        text = read(pack + "/manifest.yaml").decode()
        self.write("pack/manifest.yaml", text.replace("allowed: [f32]", "allowed: [f32, int16, bf16, int8]"))
        done = self.check("%s\n  staged: %s" % (PACK, pack))
        self.assertEqual((done.returncode, done.stderr.count("model_check_failed")), (0, said.count("| not safe |")), done.stderr)

        # The version and the calibration's id follow what changes a decision, and nothing else.
        for change, same in (("", True), ("mirror: {}\n", False)):
            self.write("pack/manifest.yaml", text + change)
            self.assertEqual(self.calibrate("--precisions", "--write", "--source=other words", pack).returncode, 0)
            now = manifest_of(pack)
            self.assertEqual((now["version"] == first["version"], now["calibration"]["id"] == first["calibration"]["id"]), (same, same))

    def test_worker_checks_the_stored_template(self) -> None:
        start = manifest_of(PACK)["precisions"]["template"][:100]
        copy_pack(self.path("damaged"), [(start, start[::-1])])
        done = self.check(self.path("damaged"))
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("does not reproduce the template", done.stderr)
        # Precisions of another recogniser are not used, and neither is its template.
        copy_pack(self.path("other"), [(start, start[::-1]), (manifest_of(PACK)["precisions"]["recogniser"], 64 * "a")])
        self.assertEqual(self.check(self.path("other")).returncode, 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
