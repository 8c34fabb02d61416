#!build/venv/bin/python3 -B
# Build: release
# Workers: real
"""A camera's habits are not the traveller's fault: padding is no part of the scene, and torn or empty frames are skipped."""
import itertools
import math
import os
import unittest
from typing import Any

import grpc
import numpy
from PIL import Image, ImageDraw

import support  # noqa: F401
from facefirst import MATCH, Walk, outcome
from harness import BUILD, ROOT, Place, needs, new_pack, run
from messages import analysis, common, enrolment, matching
from served import ANALYSIS, ENROLMENT, MATCHING, POLICY, Client, Served, dg2, picture, read, tlv
from sharing import own_daemon, shares_daemon
from shots import anew, cut, decoded, encoded, padded

PURPOSE = """  - {name: %s, legal_basis: test, classes: [lane], operations: [verify, compare, identify, enrol, analyse, walk], galleries: [people],
     identify_for: admission, priority: lane, target_fmr: 0.001, target_fpir: 0.01, gallery_size: 20, max_candidates: 2, raw_scores: true,
     max_frames: 3, decide_within: 10m, %s}
"""
PURPOSES = {"all": "pictures: attended", "early": "pictures: attended, frames: until_clear", "plain": "pictures: files, attempts: {limit: 99, window: 1h}",
            "live": "pictures: files, pad: record, pad_threshold: 0.5"}


def frames(*images: bytes | dict[str, Any]) -> Any:
    return common.Probe(frames={"frames": [{"image": {"data": one}} if isinstance(one, bytes) else one for one in images]})


def log_odds(liveness: Any) -> float:
    return math.log(liveness.raw.score / (1 - liveness.raw.score))


def doctor(place: Place, configuration: str) -> str:
    place.write("doctor.yaml", configuration)
    return run(BUILD + "/biomatch", "doctor", "--config", place.path("doctor.yaml")).stdout


@shares_daemon
class HabitsTest(Served):
    workers = 1
    policy = POLICY + "".join(PURPOSE % each for each in PURPOSES.items())

    def setUp(self) -> None:
        if "padding" in self.id():
            self.pack = new_pack()  # The score of one network jumps with every small change of the face's box.
        super().setUp()
        self.lane.enrol("ada", picture(self.ada[1]))
        self.good, self.torn = self.ada[0], self.ada[0][:2000]

    def faults(self, cause: str, camera: str = "hall/lane/1") -> float:
        return self.daemon.metrics().get('biomatch_camera_faulty_frames{camera="%s",cause="%s"}' % (camera, cause), 0)

    def look(self, data: bytes) -> Any:
        return self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose="live", image={"data": data}), analysis.AnalyseResponse).report

    @needs("data")
    def test_padding_is_no_part_of_the_scene(self) -> None:
        image = decoded(self.good).resize((400, 400 * decoded(self.good).height // decoded(self.good).width))
        large = image.resize((4 * image.width, 4 * image.height))
        cases = [(image, (60, 60, 60, 60), "black", 95), (image, (107, 0, 107, 0), "#101010", 75), (image, (0, 61, 0, 61), "black", 75),
                 (image, (90, 0, 0, 0), "#008700", 90), (image, (0, 0, 75, 99), "gray", 90), (large, (240, 240, 240, 240), "black", 90)]
        for scene, bars, colour, quality in cases:
            with self.subTest(bars):
                plain, seen = (self.look(encoded(one, quality)) for one in (scene, padded(scene, bars, colour)))
                # The detector's box depends a little on the shape of the file.
                self.assertAlmostEqual(seen.liveness.room / plain.liveness.room, 1, delta=0.12)
                self.assertAlmostEqual(log_odds(seen.liveness), log_odds(plain.liveness), delta=2)
        self.assertEqual(self.faults("padded"), len(cases))
        close = decoded(cut(self.good, self.look(self.good).faces[0].box, 1.2))
        self.assertTrue(self.look(encoded(padded(close, [150] * 4))).liveness.too_close)

    @own_daemon
    def test_a_bezel_and_a_white_wall_are_part_of_the_scene(self) -> None:
        image = decoded(self.good)
        image.thumbnail((500, 500))
        size = (image.width + 160, image.height + 160)
        bezel = Image.fromarray(numpy.random.default_rng(1).normal(14, 2, (size[1], size[0], 3)).astype(numpy.uint8))
        bezel.paste(image, (80, 80))
        room = image.resize(size)
        room.paste(padded(image, [40] * 4), (40, 40))
        wall, outline = Image.new("RGB", size, "white"), Image.new("1", image.size)
        ImageDraw.Draw(outline).ellipse((0, 0, *image.size), 1)
        wall.paste(image, (80, 80), outline)
        for name, scene in {"noisy": bezel, "in a room": room, "tilted": padded(image, [80] * 4).rotate(3), "wall": wall}.items():
            self.assertEqual((self.look(encoded(scene)).liveness.HasField("raw"), self.faults("padded")), (True, 0), name)

    def test_a_damaged_frame_is_skipped_wherever_it_stands(self) -> None:
        """Two gates send the same damaged files, which are no stale captures."""
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/other"), "biomatch://example/hall/lane/2")
        gates = itertools.cycle((self.lane, Client(self, self.daemon.port, "other")))
        damages = ("IMAGE_TRUNCATED", self.torn), ("FIELD_MISSING", b""), ("FIELD_MISSING", {}), ("IMAGE_FORMAT", bytes(999))
        for purpose, (damage, bad), at in itertools.product(("all", "early"), damages, range(3)):
            answer = next(gates).verify("ada", frames(*[bad] * at, anew(self.good), *[bad] * (2 - at)), purpose=purpose)
            self.assertEqual(answer.decision, MATCH, (purpose, damage, at))
            self.assertLessEqual({(one.reason, one.damage) for one in answer.probe.frames if not one.unread}, {(0, ""), (common.REASON_NO_FACE, damage)})

    @own_daemon
    def test_every_call_skips_and_counts_them(self) -> None:
        def capture() -> Any:
            return frames(self.torn, b"", anew(self.good))
        compared = self.lane.call(MATCHING + "Compare", matching.CompareRequest(
            purpose="all", probe=capture(), reference=frames(self.torn, self.ada[1], b"")), matching.CompareResponse)
        found = self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(purpose="all", galleries=["people"], probe=capture()), matching.IdentifyResponse)
        stored = self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="all", request_id="again", gallery="people", subject_id="ada", reference=capture()), enrolment.EnrolResponse)
        self.assertEqual((compared.decision, found.decision, stored.outcome), (MATCH, MATCH, enrolment.ENROL_OUTCOME_CREATED))
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "IMAGE_TRUNCATED", "probe.frames.frames[0]",
                     self.lane.verify, "ada", frames(self.torn, b"", self.torn), purpose="early")
        self.assertEqual((self.faults("damaged"), self.faults("empty")), (5, 4))
        self.assertEqual(self.daemon.metrics()['biomatch_camera_faults_total{cause="damaged",class="lane"}'], 5)
        walk = Walk(self.lane, purpose="live", gallery="people")
        for data in self.torn, b"", encoded(padded(decoded(self.good), [60] * 4)):
            walk.show(data, camera="left")
        self.assertEqual(list(map(outcome, walk.end())), [(MATCH, 0, "ada")])
        self.assertEqual([self.faults(cause, "hall/lane/1/left") for cause in ("damaged", "empty", "padded")], [1, 1, 1])
        self.assertIn("damaged frames: 2; hall/lane/1 sent the most, 5",
                      doctor(self, self.configuration().replace("127.0.0.1:0", "127.0.0.1:%d" % self.daemon.ops_port())))

    def test_damage_is_no_way_around_a_guard(self) -> None:
        attacks = [{"image": {"data": data, "camera_verdict": "CAMERA_VERDICT_ATTACK"}} for data in (self.torn, b"")]
        for bad in *attacks, dg2(self.torn, block=True, more=tlv("a4", tlv("a0", b"\x80\x01\x01"))):
            for purpose, good in ("early", anew(self.good)), ("plain", {"template": self.lane.extract(self.good)}):
                self.assertEqual(self.lane.verify("ada", frames(good, bad), purpose=purpose).reason, common.REASON_PRESENTATION_ATTACK)
        self.assertEqual(self.lane.verify("ada", frames(self.torn, self.ada[1]), purpose="early").reason, common.REASON_CAPTURE_NOT_FRESH)
        self.assertEqual(self.lane.verify("ada", frames(self.good, self.torn, self.strangers[0]), purpose="plain").reason, common.REASON_FRAMES_DIFFER)


class DoctorTest(Place):
    policy = POLICY + PURPOSE % ("unattended", "pictures: files, pad: refer, pad_bpcer: 0.01")

    def test_colour_cameras_need_an_officer(self) -> None:
        estate = "estate:\n  - {site: test, class: admin, count: 1}\n  - {site: hall, class: lane, count: 1, judges_liveness: %s}\n"
        for policy, warns in (POLICY, False), (self.policy, True), (self.policy + estate % "false", True), (self.policy + estate % "true", False):
            self.write("policy.yaml", policy)
            said = doctor(self, self.configuration())
            self.assertRegex(said, "good +configuration")
            self.assertEqual("masks can pass a colour camera, also after commissioning" in said, warns, said)

    def test_a_pack_with_the_former_threshold(self) -> None:
        os.mkdir(self.path("pack"))
        for name in "manifest.yaml", "model":
            os.symlink(os.path.join(self.pack, name), self.path("pack/" + name))
        for lenient in "0.05", "0.27":
            self.write("pack/liveness.yaml", read(ROOT + "/config/packs/liveness/one.yaml").decode().replace("0.01", lenient))
            said = doctor(self, self.configuration().replace(self.pack, self.path("pack")))
            self.assertEqual("packs --liveness=%s," % self.path("pack") in said, lenient == "0.05", said)


if __name__ == "__main__":
    unittest.main(verbosity=2)
