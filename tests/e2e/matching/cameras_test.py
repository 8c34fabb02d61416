#!build/venv/bin/python3 -B
# Build: release
"""The one bad camera among its siblings, and what the person in front of a camera is told."""
import concurrent.futures
import json
import os
import unittest

from PIL import ImageEnhance, ImageFilter

import support  # noqa: F401
from harness import ROOT, this_month, wait_for
from facefirst import LOOSE, MONTHLY, REFER, Lanes, opened, saved, scene
from messages import analysis, common
from served import ANALYSIS, POLICY, Client, picture, png

MONTH = this_month()


def dark(one):
    return ImageEnhance.Brightness(one).enhance(0.2)


class CamerasTest(Lanes):
    policy = POLICY + MONTHLY + LOOSE % ("watched", "compare_cameras: true")

    def differing(self):
        return {tuple(name.split('"')[1::2]) for name in self.daemon.metrics() if name.startswith("biomatch_camera_differs")}

    def test_a_dead_camera_is_named(self):
        """Its frames are black, which costs little time. Four siblings have a block each."""
        self.lane.enrol("ada", picture(self.ada[0]))
        small = [saved(opened(data).reduce(2)) for data in self.strangers]
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            for gate in range(5):
                self.cert("endpoint", self.path("pki/ca"), self.path("pki/g%d" % gate), "biomatch://example/hall/lane/%d" % gate)
                client = Client(self, self.daemon.port, "g%d" % gate)
                pictures = (small * 40)[:40] if gate < 4 else [png(64, 64)] * 119
                list(pool.map(lambda data: client.verify("ada", picture(data), purpose="watched"), pictures))  # pylint: disable=W0640
        self.assertEqual(self.differing(), set())
        client.verify("ada", common.Probe(image={"data": small[0], "camera_verdict": "CAMERA_VERDICT_ATTACK"}), purpose="watched")  # counts, too
        self.assertEqual(wait_for(self.differing, "the finding"), {("hall/lane/4", "referrals")})
        report = ("report", "--month=" + MONTH, "--purpose=monthly")
        (found,) = wait_for(lambda: json.loads(self.biomatch(*report, "--json"))["cameras"], "the report")
        self.assertEqual((found["camera"], found["measure"], found["value"]), ("hall/lane/4", "referrals", 100))
        self.assertEqual([entry.reasons for entry in self.entries("camera")], [["hall/lane/4", "referrals"]])
        self.biomatch(*report, "--out=.")
        with open(self.path("report-%s.html" % MONTH), encoding="utf-8") as page:
            self.assertIn("<td>hall/lane/4<td>referrals", page.read())
        wait_for(lambda: "hall/lane/4" in self.daemon.page("/status")[1], "the next reading of the metrics")

    def test_hints_have_a_direction(self):
        one = opened(self.strangers[5])
        width, height = one.size
        for kind, data in (
                ("READY", saved(one)), ("MORE_LIGHT", saved(dark(one))), ("HOLD_STILL", saved(one.filter(ImageFilter.GaussianBlur(6)))),
                ("HEAD_STRAIGHT", saved(one.rotate(30))), ("COME_CLOSER", scene((self.strangers[5], 90, 60), size=(240, 180), height=50)),
                ("MOVE_LEFT", saved(one.crop((width * 2 // 5, 0, 2 * width, height)))), ("MOVE_UP", saved(one.crop((0, 0, width, height * 2 // 3)))),
                ("LOOK_AT_CAMERA", png(300, 300)), ("ONE_PERSON", scene((self.ada[0], 200, 100), (self.strangers[5], 500, 100)))):
            with self.subTest(kind):
                answer = self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="gate", image=common.Image(data=data)),
                                        analysis.AnalyseResponse)
                self.assertEqual(answer.hint.kind, getattr(common, "HINT_KIND_" + kind))
                self.assertEqual([text.language for text in answer.hint.texts], ["en", "zh-Hant", "zh-Hans"])
        self.lane.enrol("ada", picture(self.ada[0]))
        for answer in (self.lane.verify("ada", picture(png(300, 300))), self.lane.identify(picture(png(300, 300)))):
            self.assertEqual((answer.decision, answer.hint.kind), (REFER, common.HINT_KIND_LOOK_AT_CAMERA))
        self.assertEqual(self.lane.enrol("bea", picture(png(300, 300))).hint.kind, common.HINT_KIND_LOOK_AT_CAMERA)
        self.assertEqual(self.lane.verify("nobody", picture(self.ada[1])).hint.kind, common.HINT_KIND_SEE_OFFICER)
        self.assertFalse(self.lane.verify("ada", picture(self.ada[1])).HasField("hint"))


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
