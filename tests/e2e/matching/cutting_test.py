#!build/venv/bin/python3 -B
# Needs: data
# Build: release
# Workers: real
"""Analyse cuts the photograph for a card out of a frame, and whatever stores a face obeys `portrait: true`.

The faces are looked for in BIOMATCH_DATA, by default shared/data beside the repository.
"""
import io
import math
import os
import unittest

import numpy as np
from PIL import Image, ImageOps

import support  # noqa: F401
from facefirst import Lanes, opened, saved
from guarded import send
from harness import DATA
from messages import common, enrolment
from served import POLICY, Client, picture, read
from sharing import shares_daemon

PURPOSE = "  - {name: %s, legal_basis: test, classes: [lane], operations: [analyse, enrol], galleries: [people], priority: lane, %s}\n"
SITTER = os.path.join(DATA, "faces/london/%s/%s_neutral.jpg")
TILT = 3  # The usual sitter holds his head so many degrees clockwise.
CREATED = enrolment.ENROL_OUTCOME_CREATED


def sitter(number="005"):
    return opened(read(SITTER % (number, number)))


def encoded(image, **options):
    out = io.BytesIO()
    image.save(out, "JPEG", **{"quality": 92, **options})
    return out.getvalue()


def widened(photo, size, at):
    """The studio's wall goes on around the photograph."""
    frame = Image.new("RGB", size, photo.getpixel((5, 5)))
    frame.paste(photo, at)
    return frame


@shares_daemon
class CuttingTest(Lanes):
    workers = 1
    policy = (POLICY + PURPOSE % ("card", "pictures: files, portrait: true, max_frames: 2, keep_image: true")
              + PURPOSE % ("counter", "pictures: attended, portrait: true, pad: refer, pad_threshold: 0.001, pad_room: 1.7")
              + PURPOSE % ("wary", "pictures: files, portrait: true, pad: refer, pad_threshold: 0.001, pad_room: 8")
              + PURPOSE % ("lenient", "pictures: files, portrait: true, poor_pictures: compare, min_quality: {recognisability: 100}")
              + "estate:\n  - {site: test, class: admin, count: 1}\n  - {site: hall, class: lane, count: 1}\n"
              "  - {site: booth, class: lane, count: 1, region: {right: 0.4}}\n")

    def analyse(self, data, purpose="card", cut=True, client=None):
        return send(client or self.lane, "Analyse", purpose=purpose, image={"data": data}, cut_portrait=cut)

    def enrol(self, probe, purpose="card", client=None):
        return send(client or self.lane, "Enrol", purpose=purpose, gallery="people", subject_id=os.urandom(8).hex(), reference=probe)

    def assert_cut(self, data, angle):
        """The JPEG is the part of the frame that its corners name, upright, and says nothing but its size on paper."""
        answer = self.analyse(data)
        self.assertEqual((answer.usable, answer.hint.kind), (True, common.HINT_KIND_READY), answer.report.checks[:2])
        frame, portrait = ImageOps.exif_transpose(Image.open(io.BytesIO(data))), answer.portrait
        photo, corners = Image.open(io.BytesIO(portrait.data)), [(point.x, point.y) for point in portrait.corners]
        self.assertEqual((photo.format, photo.size, [name for name, _ in photo.applist]), ("JPEG", (portrait.width, portrait.height), ["APP0"]))
        self.assertEqual((9 * photo.width, (answer.report.width, answer.report.height)), (7 * photo.height, frame.size))
        self.assertAlmostEqual(25.4 * photo.height / photo.info["dpi"][1], 45, delta=0.1)
        self.assertLessEqual(photo.height, math.dist(corners[0], corners[3]) + 0.01)
        self.assertTrue(all(-0.01 <= x <= frame.width + 0.01 and -0.01 <= y <= frame.height + 0.01 for x, y in corners), corners)
        self.assertAlmostEqual((portrait.angle + TILT - angle + 180) % 360, 180, delta=1.5)
        self.assertLess(abs(answer.pose.roll), 3)
        part = frame.transform(photo.size, Image.QUAD, [n for i in (0, 3, 2, 1) for n in corners[i]], Image.BILINEAR)
        self.assertLess(np.abs(np.asarray(part, float) - np.asarray(photo, float)).mean(), 2)
        return answer

    def test_the_portrait_is_a_part_of_the_frame(self):
        photo, exif = sitter(), Image.Exif()
        exif.update({0x112: 6, 0x13b: "the photographer"})
        wide = widened(photo, (1920, 1080), (900, 120))
        for name, data, angle in (("wide", saved(wide), 0), ("tilted", saved(wide.rotate(12, Image.BICUBIC, center=(1350, 540))), 12),
                                  ("on its side", saved(wide.rotate(90, expand=True)), 90), ("upside down", saved(photo.rotate(180)), 180),
                                  ("Exif", encoded(wide.rotate(90, expand=True), exif=exif), 0)):
            with self.subTest(name):
                self.assert_cut(data, angle)
        for size in ((4000, 3000), (8000, 5200)):  # The first is decoded in parts, and the second at half its size.
            with self.subTest(size):
                large = widened(photo.resize((3000, 3000), Image.BICUBIC), size, (900, 0))
                self.assertEqual(self.assert_cut(saved(large), 0).portrait.height, 1080)

    def test_the_portrait_passes_as_it_is(self):
        frame = saved(widened(sitter(), (1280, 960), (200, 30)))
        whole = self.analyse(frame, cut=False)
        self.assertEqual((whole.reason, whole.hint.kind, whole.HasField("portrait")), (common.REASON_NOT_A_PORTRAIT, common.HINT_KIND_COME_CLOSER, False))
        for purpose in ("card", "counter", "gate"):
            with self.subTest(purpose):
                cut = self.analyse(frame, purpose)
                again = self.analyse(cut.portrait.data, purpose, cut=False)
                self.assertEqual((cut.usable, again.usable, again.pose, again.ofiq), (True, True, cut.pose, cut.ofiq))
                self.assertEqual(self.enrol(picture(cut.portrait.data), purpose).outcome, CREATED)
        self.assertTrue(self.analyse(cut.portrait.data).usable, "a portrait has room for itself")

    def test_no_neutral_portrait_breaks_a_rule(self):
        numbers = sorted(name for name in os.listdir(os.path.join(DATA, "faces/london")) if name.isdigit())
        self.assertEqual([number for number in numbers if not self.analyse(read(SITTER % (number, number))).usable], [])

    def test_hints_name_what_the_frame_lacks(self):
        photo = sitter()
        for kind, frame in {
                common.HINT_KIND_COME_CLOSER: photo.resize((500, 500)), common.HINT_KIND_STEP_BACK: photo.crop((0, 180, 900, 720)),
                common.HINT_KIND_MOVE_LEFT: photo.crop((270, 0, 900, 900)), common.HINT_KIND_MOVE_RIGHT: photo.crop((0, 0, 630, 900)),
                common.HINT_KIND_MOVE_DOWN: photo.crop((0, 180, 900, 900)), common.HINT_KIND_MOVE_UP: photo.crop((0, 0, 900, 685)),
                common.HINT_KIND_HEAD_STRAIGHT: widened(photo, (1200, 1200), (150, 150)).rotate(33),
                common.HINT_KIND_SEE_OFFICER: photo.crop((0, 180, 900, 720)).resize((450, 270))}.items():
            answer = self.analyse(saved(frame))
            self.assertEqual((answer.reason, answer.hint.kind, answer.HasField("portrait")), (common.REASON_NOT_A_PORTRAIT, kind, False))
        answer = self.analyse(saved(photo.crop((0, 180, 900, 900)).rotate(90, expand=True)))
        self.assertEqual(answer.hint.kind, common.HINT_KIND_MOVE_DOWN)

    def test_cutting_hides_no_fault(self):
        answer = self.analyse(encoded(sitter(), quality=20))
        self.assertEqual((answer.reason, answer.HasField("portrait")), (common.REASON_NOT_A_PORTRAIT, True))
        self.assertIn(common.QUALITY_COMPONENT_COMPRESSION, [check.component for check in answer.report.checks if check.value < check.minimum])
        answer = self.analyse(saved(sitter().crop((100, 0, 800, 900))), "wary")
        self.assertEqual((answer.reason, answer.HasField("portrait")), (common.REASON_LIVENESS_NOT_JUDGED, False))
        answer = send(self.lane, "Analyse", purpose="card", cut_portrait=True, image={"data": saved(sitter()), "camera_verdict": common.CAMERA_VERDICT_ATTACK})
        self.assertEqual((answer.reason, answer.HasField("portrait")), (common.REASON_PRESENTATION_ATTACK, False))

    def test_a_bystander_counts_only_in_the_portrait(self):
        frame = widened(sitter(), (1600, 900), (350, 0))
        frame.paste(sitter("007").resize((300, 300)), (1290, 200))
        self.assertEqual(self.analyse(saved(frame), cut=False).reason, common.REASON_SEVERAL_FACES)
        answer = self.analyse(saved(frame))
        self.assertEqual((answer.usable, len(answer.report.faces)), (True, 2))

    def test_a_portrait_belongs_to_its_endpoint(self):
        """The booth's region is in its camera's frames, and does not hide the middle of a portrait."""
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/booth"), "biomatch://example/booth/lane/1")
        booth, frame = Client(self, self.daemon.port, "booth"), saved(widened(sitter(), (1600, 900), (0, 0)))
        portrait = picture(self.analyse(frame, "counter", client=booth).portrait.data)
        answer = self.analyse(frame, "counter")
        self.assertEqual((answer.reason, answer.HasField("portrait")), (common.REASON_CAPTURE_NOT_FRESH, False))
        self.assertEqual(self.enrol(portrait, "counter").reason, common.REASON_CAPTURE_NOT_FRESH)
        self.assertEqual(self.enrol(portrait, "counter", booth).outcome, CREATED)

    def test_enrol_refuses_what_analyse_refuses(self):
        frame = saved(widened(sitter(), (1280, 960), (200, 30)))
        portrait, refused = self.analyse(frame).portrait.data, self.enrol(picture(frame))
        self.assertEqual((refused.reason, refused.hint.kind), (common.REASON_NOT_A_PORTRAIT, common.HINT_KIND_COME_CLOSER))
        self.assertEqual(refused.probe.checks[0].component, common.QUALITY_COMPONENT_HEAD_SIZE)
        self.assertEqual((self.analyse(portrait, "lenient", cut=False).reason, self.enrol(picture(portrait), "lenient").reason),
                         (common.REASON_LOW_QUALITY,) * 2)
        answer = self.enrol(common.Probe(frames={"frames": [{"image": {"data": data}} for data in (frame, portrait)]}))
        self.assertEqual((answer.outcome, [one.reason for one in answer.probe.frames]), (CREATED, [common.REASON_NOT_A_PORTRAIT, 0]))

    def test_command(self):
        sitter().save(self.path("frame.png"))
        sitter().resize((500, 500)).save(self.path("far.png"))
        ask = ("analyse", "--purpose=card", "--portrait=card.jpg")
        self.assertIn("come closer", self.biomatch(*ask, "far.png", name="lane", status=3))
        self.assertFalse(os.path.exists(self.path("card.jpg")))
        self.assertRegex(self.biomatch(*ask, "frame.png", name="lane"), r"portrait +\d+ x \d+, from")
        self.assertEqual(read(self.path("card.jpg")), self.analyse(read(self.path("frame.png"))).portrait.data)
        self.assertEqual(os.stat(self.path("card.jpg")).st_mode & 0o777, 0o600)
        self.assertIn("cannot write the portrait", self.biomatch(*ask, "frame.png", name="lane", status=6))


if __name__ == "__main__":
    unittest.main(verbosity=2)
