#!build/venv/bin/python3 -B
# Needs: data
# Build: release
# Workers: real
"""The three liveness networks: how a pack gets them, and that the colour of the light does not move their score."""
import functools
import glob
import http.server
import math
import os
import shutil
import tarfile
import tempfile
import threading
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import BUILD, DATA, FACEPLUGIN, new_pack, run
from messages import analysis
from served import ANALYSIS, POLICY, Served, read
from shots import decoded, encoded, lit

WEIGHTS = DATA + "/models/minivision"


class Makers(http.server.SimpleHTTPRequestHandler):
    def log_request(self, *_):
        self.server.tokens.append(self.headers["Authorization"])

    def log_message(self, *_):
        pass


class InstallTest(unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-ensemble-"))).resolve()
        self.pack = self.dir / "faceplugin-0.0.1"
        self.makers = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), functools.partial(Makers, directory=self.dir / "web")))
        self.makers.tokens = []
        threading.Thread(target=self.makers.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(self.makers.shutdown)
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.dir), "HF_TOKEN": "for-the-hub",
                            "BIOMATCH_LIVENESS_MIRROR": "http://127.0.0.1:%d" % self.makers.server_port}

    def packs(self, *words, status=0):
        done = run(BUILD + "/biomatch", "packs", "--into=.", *words, cwd=self.dir, env=self.environment)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stderr

    def networks(self):
        return (self.pack / "liveness.yaml").read_text().count("file:")

    def test_from_the_makers_and_again_from_the_cache(self):
        (self.dir / "web").symlink_to(WEIGHTS)
        self.assertEqual((self.packs("faceplugin"), self.networks()), ("", 3))
        network = self.pack / "model/minifasnet-v2.onnx"
        whole = network.read_bytes()
        network.write_bytes(b"damaged")
        self.environment["HF_HUB_OFFLINE"] = "1"
        self.packs("faceplugin")
        self.assertEqual((network.read_bytes() == whole, self.makers.tokens), (True, [None, None]))

    def test_one_network_until_the_others_come(self):
        self.assertRegex(self.packs("faceplugin"), r"\AMinivision's liveness networks could not be fetched, so one network is used.*\n\Z")
        self.assertIn("404", self.packs("--liveness", self.pack, status=6))
        (self.dir / "web").mkdir()
        for name in os.listdir(WEIGHTS):
            (self.dir / "web" / name).write_bytes(b"other weights")
        self.assertIn("SHA-256", self.packs("--liveness", self.pack, status=6))
        self.assertIn("or the file is damaged", self.packs("--liveness", self.pack, "--source=web", status=6))
        self.assertIn("is not a pack", self.packs("--liveness=web", status=6))
        self.assertEqual(self.networks(), 1)
        with tarfile.open(self.dir / "bundle.tar", "w") as archive:
            for path in glob.glob(new_pack() + "/model/minifasnet-*"):
                archive.add(path, "biomatchd-1/models/" + os.path.basename(path))
        self.packs("--liveness", self.pack, "--source=bundle.tar")
        self.assertEqual(self.networks(), 3)

    def test_an_installed_pack_keeps_its_liveness(self):
        shutil.copytree(FACEPLUGIN, self.pack)
        (self.pack / "model/fr_detect.onnx").unlink()
        self.packs("faceplugin", "--source=" + WEIGHTS)
        self.assertEqual([(self.pack / name).exists() for name in ("model/fr_detect.onnx", "liveness.yaml")], [True, False])

    def test_a_repair_keeps_the_former_threshold_and_an_update_raises_it(self):
        self.packs("faceplugin", "--source=" + WEIGHTS)
        section, network = self.pack / "liveness.yaml", self.pack / "model/minifasnet-v2.onnx"
        section.write_text(section.read_text().replace("lenient: 0.27", "lenient: 0.05"))
        network.unlink()
        self.packs("faceplugin", "--source=" + WEIGHTS)
        self.assertEqual((network.exists(), "lenient: 0.05" in section.read_text()), (True, True))
        self.packs("--liveness", self.pack)
        self.assertEqual((self.makers.tokens, "lenient: 0.27" in section.read_text()), ([], True))


class LightTest(Served):
    policy = POLICY.replace("raw_scores: true", "raw_scores: true\n    pad: record\n    pad_bpcer: 0.01")

    def setUp(self):
        self.pack = new_pack()
        super().setUp()

    def log_odds(self, image):
        raw = self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="gate", image={"data": encoded(image)}),
                             analysis.AnalyseResponse).report.liveness.raw
        self.assertAlmostEqual(raw.threshold, 0.27)
        return math.log(raw.score / (1 - raw.score))

    def test_the_light_does_not_move_the_score(self):
        people = [decoded(read(path)) for path in sorted(glob.glob(DATA + "/faces/london/*/*_neutral.jpg"))[:6]]
        white = sum(map(self.log_odds, people)) / len(people)
        self.assertGreater(white, 1)
        for gains in ((1, 0.9, 0.7), (0.8, 0.9, 1), (1, 0.8, 1), (0.6, 0.6, 0.6)):
            self.assertAlmostEqual(sum(self.log_odds(lit(image, *gains)) for image in people) / len(people), white, delta=0.5, msg=gains)
        self.assertEqual(self.daemon.events("model_runs_in_opencv"), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
