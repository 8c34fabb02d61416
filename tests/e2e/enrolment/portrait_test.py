#!build/venv/bin/python3 -B
# Build: release
"""A purpose keeps the head in place of the frame, on every path, and every stored format can be shown in a browser."""
import io
import itertools
import pathlib
import unittest

from PIL import Image, ImageDraw, ImageOps, ImageStat

import support  # noqa: F401
from facefirst import LOOSE, MATCH, Lanes, opened, saved, tableau
from harness import WAIT, wait_for
from heic import save_heic
from messages import admin, cases, common, enrolment
from served import ADMIN, ENROLMENT, POLICY, dg2, picture, png, read
from turned import make_pack

PURPOSE = ("  - {name: %s, legal_basis: test, classes: [lane], operations: [verify, enrol, update], pictures: files, galleries: [people], priority: lane,\n"
           "     target_fmr: 0.001, target_fpir: 0.001, gallery_size: 10, max_candidates: 2, max_frames: 2, poor_pictures: compare, %s}\n")
CASES = "cases: {open: [refer, duplicate], second_officer: [], keep: 1h, keep_image: %s}"
DESK = "  - {name: desk, legal_basis: test, classes: [admin], operations: [cases, image], officers: stated, galleries: [people], priority: bulk}\n"
FIT = "better_fit: true, target_fpir: 0.1, gallery_size: 100, max_candidates: 1, cases: {open: [refer], keep: 1h, keep_image: portrait}"
REQUESTS = map(str, itertools.count())


def encoded(image, kind, **options):
    out = io.BytesIO()
    image.save(out, kind, **options)
    return out.getvalue()


class Portraits(Lanes):
    workers = 1
    policy = (POLICY + DESK + PURPOSE % ("head", "keep_image: portrait, " + CASES % "portrait") + LOOSE % ("fit", FIT)
              + PURPOSE % ("whole", "keep_image: true, " + CASES % "true") + LOOSE % ("loose", "max_frames: 1")
              + PURPOSE % ("once", "attempts: {limit: 1, window: 1h}, " + CASES % "portrait"))

    def setUp(self):
        super().setUp()
        self.bea, self.other = self.strangers[0], self.strangers[2]
        self.frame = tableau((self.other, 250, 200, 300), (self.bea, 500, 640, 360))
        self.large = encoded(opened(self.frame), "BMP")
        self.assertGreater(len(self.large), 2 << 20)

    @staticmethod
    def fields(subject, probe, purpose="head"):
        return dict(purpose=purpose, request_id=next(REQUESTS), gallery="people", subject_id=subject, reference=probe, encounter={"encounter_id": "1"})

    def enrol(self, *fields, **more):
        return self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(**self.fields(*fields), **more), enrolment.EnrolResponse)

    def image(self, subject, **more):
        return self.office.call(ENROLMENT + "GetImage", enrolment.GetImageRequest(
            purpose="desk", gallery="people", subject_id=subject, **more), enrolment.GetImageResponse).data

    def kept(self, probe):
        subject = next(REQUESTS)
        answer = self.enrol(subject, probe)
        self.assertTrue(answer.image_kept, answer)
        return self.image(subject)


class PortraitTest(Portraits):
    def setUp(self):
        super().setUp()
        self.lane.enrol("bea", picture(self.bea))

    def of_case(self, answer, **more):
        service = "/biomatch.v1.CaseService/"
        self.assertTrue(answer.case_id, answer)
        self.office.call(service + "ClaimCase", cases.ClaimCaseRequest(
            purpose="desk", request_id=next(REQUESTS), case_id=answer.case_id, officer="Chan", rank=3), cases.ClaimCaseResponse)
        return self.office.call(service + "GetCasePicture", cases.GetCasePictureRequest(
            purpose="desk", case_id=answer.case_id, picture=cases.CASE_PICTURE_CAPTURE, **more), cases.GetCasePictureResponse)

    def assert_portrait(self, data, subject="bea"):
        image = Image.open(io.BytesIO(data))
        self.assertEqual((image.format, image.size, [name for name, _ in image.applist]), ("JPEG", (360, 480), ["APP0"]))
        self.assertLess(len(data), 25000)
        answer = self.lane.verify(subject, picture(data), purpose="head")
        self.assertEqual((answer.decision, len(answer.probe.faces), answer.probe.turned), (MATCH, 1, 0))
        left, right = answer.probe.faces[0].landmarks[:2]
        self.assertLess(abs(left.y - right.y), 8)

    def test_every_kind_of_probe(self):
        frame, exif = opened(self.frame), Image.Exif()
        exif.update({0x112: 6, 0x13b: "the photographer"})
        car = tableau((self.bea, 300, 300, 360), (self.other, 600, 850, 360))
        for name, probe in {
                "above the limit": picture(self.large),
                "decoded at half size": picture(saved(frame.resize((8640, 4860), Image.NEAREST))),
                "face record": picture(dg2(self.frame)),
                "metadata": picture(encoded(frame.rotate(90, expand=True), "JPEG", exif=exif)),
                "on its side": picture(saved(frame.rotate(90, expand=True))),
                "tilted": picture(saved(frame.rotate(20))),
                "beside a larger face": common.Probe(image={"data": car, "region": {"right": 0.5}}),
                "frames": common.Probe(frames={"frames": [{"image": {"data": data}} for data in (png(64, 64), self.large)]})}.items():
            with self.subTest(name):
                self.assert_portrait(self.kept(probe))

    def test_every_write(self):
        bulk = self.lane.channel.stream_stream(ENROLMENT + "BulkEnrol")
        list(bulk(iter([enrolment.BulkEnrolRequest(**self.fields("one", picture(self.large))).SerializeToString()]), timeout=WAIT))
        self.assert_portrait(self.image("one"))
        self.enrol("two", picture(self.frame), "whole")
        self.assertEqual(self.image("two"), self.frame)
        self.lane.call(ENROLMENT + "UpdateEncounter", enrolment.UpdateEncounterRequest(**self.fields("two", picture(self.large))),
                       enrolment.UpdateEncounterResponse)
        self.assert_portrait(self.image("two"))

    def head(self, data, height):
        """Returns a face of this height, cut out as an oval."""
        box = self.lane.verify("bea", picture(data)).probe.faces[0].box
        image = opened(data).crop((box.x - 0.1 * box.width, box.y - 0.15 * box.height, box.x + 1.1 * box.width, box.y + 1.05 * box.height))
        image = image.resize((image.width * height // image.height, height))
        mask = Image.new("L", image.size)
        ImageDraw.Draw(mask).ellipse((0, 0, *image.size), 255)
        image.putalpha(mask)
        return image

    def test_bystanders_are_painted_over(self):
        """Only the bystander has colour, so any colour in the portrait is hers."""
        bea = self.head(self.bea, 340).convert("LA").convert("RGBA")
        for height, x, y in ((210, 190, 0), (190, -170, -60), (130, 0, -230), (80, 165, 40)):
            frame = Image.new("RGB", (1920, 1080), "white")
            for head, middle in ((self.head(self.other, height), (960 + x, 540 + y)), (bea, (960, 540))):
                frame.paste(head, (middle[0] - head.width // 2, middle[1] - head.height // 2), head)
            with self.subTest(x=x, y=y):
                portrait = self.kept(picture(saved(frame)))
                self.assert_portrait(portrait)
                self.assertLess(sum(opened(portrait).convert("YCbCr").getchannel("Cr").histogram()[138:]), 1000)

    def test_no_detail_is_left_around_the_head(self):
        frame = ImageOps.autocontrast(Image.effect_noise((160, 120), 100)).resize((960, 720), Image.NEAREST).convert("RGB")
        bea = self.head(self.bea, 340)
        frame.paste(bea, (340, 190), bea)
        portrait = opened(self.kept(picture(saved(frame)))).convert("L")
        for x, y in itertools.product((0, 310), (0, 430)):
            self.assertLess(ImageStat.Stat(portrait.crop((x, y, x + 50, y + 50))).stddev[0], 25)

    def test_cases(self):
        self.assert_portrait(self.of_case(self.enrol("twin", picture(self.large), refuse_duplicates=True)).data)
        pair = encoded(opened(tableau((self.bea, 460, 560, 360), (self.bea, 460, 960, 360), (self.other, 460, 220, 360))), "BMP")
        for purpose in ("head", "whole"):
            self.lane.enrol(purpose, picture(self.bea))
            answer = self.lane.verify(purpose, picture(pair), purpose=purpose)
            self.assertEqual(answer.reason, common.REASON_SEVERAL_FACES)
            if purpose == "head":
                self.assert_portrait(self.of_case(answer).data)
            else:  # the file is too large to be stored
                self.assertEqual(len(self.of_case(answer, find_face=True).report.faces), 3)
        nobody = self.lane.verify("bea", picture(png(300, 300)), purpose="head")
        self.assertEqual((nobody.reason, bool(nobody.case_id)), (common.REASON_NO_FACE, True))

    def test_case_of_frames_that_were_not_compared(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        self.lane.verify("ada", picture(self.other), purpose="once")
        answer = self.lane.verify("ada", common.Probe(frames={"frames": [{"image": {"data": self.frame}}]}), purpose="once")
        self.assertEqual(answer.reason, common.REASON_ATTEMPTS_EXCEEDED)
        self.assert_portrait(self.of_case(answer).data)

    def test_case_after_a_search(self):
        """The call is decided on a scan thread, and returns to a worker."""
        claimed, _, real = self.narrow("loose")
        answer = self.lane.verify(claimed, picture(self.strangers[int(real[1:])]), purpose="fit")
        self.assertEqual(answer.reason, common.REASON_OTHER_FITS_BETTER)
        self.assert_portrait(self.of_case(answer).data, real)

    def test_every_format_is_shown(self):
        image = ImageOps.pad(opened(self.bea), (320, 400))
        save_heic(image, pathlib.Path(self.path("phone.heic")))
        files = {kind: encoded(image, kind) for kind in ("JPEG2000", "TIFF", "PNG", "WEBP", "BMP", "GIF")}
        files.update(heic=read(self.path("phone.heic")), dg2=dg2(files["JPEG2000"]), block=dg2(saved(image), block=True),
                     lying=saved(image.rotate(90, expand=True)), large=saved(image.resize((1600, 2000))))
        for name, data in files.items():
            with self.subTest(name):
                self.enrol(name, picture(data), "whole")
                self.assertEqual(self.image(name), data)
                shown = self.image(name, for_display=True)
                self.assertEqual((shown[:3], opened(shown).size), (b"\xff\xd8\xff", (1280, 1600) if name == "large" else image.size))
                self.assertEqual(self.lane.verify("bea", picture(shown), purpose="head").decision, MATCH)
        shown = self.of_case(self.enrol("twin", picture(dg2(files["lying"])), "whole", refuse_duplicates=True), for_display=True, find_face=True)
        self.assertEqual((opened(shown.data).size, shown.report.width, shown.report.turned, len(shown.report.faces)), (image.size, 320, 0, 1))
        empty = self.lane.verify("bea", picture(png(300, 200)), purpose="whole")
        self.assertEqual(opened(self.of_case(empty, for_display=True).data).size, (300, 200))


class LaterModelTest(Portraits):
    def configuration(self, more=""):
        make_pack(self.path("next"))
        return super().configuration(more).replace("  program:", "  staged: next\n  program:", 1)

    def test_the_walk_reads_portraits(self):
        for data in (self.large, self.ada[0]):
            self.kept(picture(data))
        self.biomatch("model", "stage", "--purpose=office")
        wait_for(lambda: self.office.call(ADMIN + "GetModels", admin.GetModelsRequest(purpose="office"), admin.GetModelsResponse).staged.references == 2,
                 "the second model's templates")


if __name__ == "__main__":
    unittest.main(verbosity=2)
