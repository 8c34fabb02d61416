#!build/venv/bin/python3 -B
# Build: release
"""Everybody comes along: the shipped policies import all galleries, with the original expiry, poor pictures and earlier portraits."""
import csv
import glob
import io
import os
import time
import unittest
from typing import Any

import yaml

import support  # noqa: F401
from border import GALLERIES, PROFILE, THROUGH, Border, Endpoint, encoded, opened, word
from examples import ADA
from harness import BUILD, ROOT, run
from messages import enrolment
from PIL import ImageFilter
from served import ENROLMENT, PEOPLE, picture, read
from shots import anew, moved

BEA = PEOPLE + "/bea/01.jpg"
DAY = 86400
NOW = int(time.time())
HEADQUARTERS = "immigration-headquarters"
FAY, JUNE, LENA = (PEOPLE + "/%s/01.jpg" % name for name in ("fay", "june", "lena"))


def day(offset: int) -> str:
    return time.strftime("%FT%TZ", time.gmtime(NOW + offset * DAY))


class PolicyTest(unittest.TestCase):
    def test_the_office_stores_what_any_counter_stores(self) -> None:
        checked = set()
        for path in glob.glob(ROOT + "/config/*.yaml"):
            policy = yaml.load(read(path), yaml.CBaseLoader) or {}
            writers = [one for one in policy.get("purposes", []) if {"enrol", "update"} & set(one["operations"]) and "rehearsal" not in one]
            for gallery in set(policy.get("galleries", []) if writers else []) - {"trial"}:  # integrators fill that one
                own = [one for one in writers if {gallery, "*"} & set(one["galleries"])]
                office = [one for one in own if {"admin", "registrar"} & set(one["classes"])]
                with self.subTest(path=path, gallery=gallery):
                    self.assertTrue(any({"enrol", "read"} <= set(one["operations"]) for one in office), "no purpose imports")
                    for one in office:
                        checked.add(one["name"])
                        self.assertEqual(one["pictures"], "files", one["name"])
                        self.assertFalse({"pad", "one_face", "portrait"} & set(one), one["name"])
                        if any(other.get("poor_pictures") == "compare" for other in own):
                            self.assertEqual(one.get("poor_pictures"), "compare", one["name"])
        self.assertLessEqual({"register-import", "migration", "registrar"}, checked)


class Office(Border):
    # The samples are cut out of photographs, so liveness is only recorded.
    policy = PROFILE.replace("    pictures: unattended\n", "    pictures: unattended\n    pad: record\n")

    def imports(self, gallery: str, rows: list[tuple[str, ...]], *options: str, status: int = 0,
                head: str = "captured,Keep until") -> list[str]:
        """A row has picture, subject and the cells under `head`. Returns each row's outcome with its reason."""
        os.makedirs(self.path("photos"), exist_ok=True)
        for old in glob.glob(self.path("photos/*")):
            os.remove(old)
        for number, row in enumerate(rows):
            os.symlink(row[0], self.path("photos/%d.jpg" % number))
        self.write("list.csv", "file,subject,%s\n" % head + "".join("%d.jpg,%s\n" % (at, ",".join(row[1:])) for at, row in enumerate(rows)))
        return self.send(gallery, *options, status=status)

    def send(self, gallery: str, *options: str, status: int) -> list[str]:
        name = "pki/%s-admin-1" % HEADQUARTERS
        done = run(BUILD + "/biomatch", "enrol", gallery, "photos", "--list=list.csv", "--report=report.csv", "--purpose=register-import", *options,
                   "--target=127.0.0.1:%d" % self.daemon.port, "--ca=pki/ca.pem", "--cert=%s.pem" % name, "--key=%s.key" % name, cwd=self.dir)
        self.said = done.stdout + done.stderr
        self.assertEqual(done.returncode, status, self.said)
        return [(row["outcome"] + " " + row["reason"]).strip() for row in csv.DictReader(io.StringIO(read(self.path("report.csv")).decode("utf-8-sig")))]

    def stored(self, gallery: str, subject: str) -> Any:
        return self.office.call(ENROLMENT + "GetSubject", enrolment.GetSubjectRequest(purpose="administration", gallery=gallery, subject_id=subject),
                                enrolment.GetSubjectResponse).encounters

    def days_left(self, gallery: str, subject: str) -> list[float | None]:
        return [(one.expires_at.seconds - NOW) / DAY if one.HasField("expires_at") else None for one in self.stored(gallery, subject)]


class ImportTest(Office):
    def test_imported_people_pass_their_gates(self) -> None:
        for gallery, kind, purpose in (("arrivals", "echannel-departure", "departure"), ("visitors", "echannel-departure", "registered-departure"),
                                       ("drivers", "vehicle-echannel", "vehicle-clearance"), ("residents", "id-collection-kiosk", "id-collection")):
            self.assertEqual(self.imports(gallery, [(ADA[1], "A1", day(-100), day(30))]), ["CREATED"])
            self.assertEqual(self.days_left(gallery, "A1"), [30])
            self.assertEqual(word(self.next(kind).verifies(purpose, gallery, "A1", anew(read(ADA[0])))), THROUGH)

    def test_an_import_extends_no_retention(self) -> None:
        rows = [(ADA[0], "plain", day(-100), ""), (BEA, "longer", day(-100), day(400)), (FAY, "never", day(-100), "9999-12-31"),
                (JUNE, "shorter", day(-100), day(7)), (LENA, "old", day(-181), day(7)), (ADA[0], "over", day(-9), day(-2)),
                (ADA[0], "unclear", day(-9), "soon")]
        refused = ["REFUSED EXPIRED", "REFUSED EXPIRED", "REFUSED DATE_INVALID"]
        self.assertEqual(self.imports("arrivals", rows, "--dry-run", status=4), ["READY"] * 5 + refused[1:])
        os.replace(self.path("report.csv"), self.path("list.csv"))
        self.assertEqual(self.send("arrivals", status=4), ["CREATED"] * 4 + refused)
        self.assertIn("2 of the refused may no longer be kept", self.said)
        self.assertEqual(self.imports("arrivals", rows, status=4), ["EXISTS"] * 4 + refused)
        self.assertEqual([self.days_left("arrivals", row[1]) for row in rows[:4]], [[80], [80], [80], [7]])
        self.assertEqual(self.imports("arrivals", [(ADA[0], "plain", day(-100), day(-1))], status=3), ["EXISTS FACTS_DIFFER"])

    def test_a_passports_expiry_erases_nobody(self) -> None:
        self.imports("visitors", [(ADA[0], "A1", day(5))], head="Expires")
        self.assertIn("--column='keep-until=Expires'", self.said)
        self.imports("visitors", [(BEA, "A2", day(5))], "--column=keep-until=Expiry date", head="Expiry date")
        self.imports("visitors", [(FAY, "A3", "", "31/12/9999"), (JUNE, "A4", "", "")], "--expires=" + day(9))
        self.assertEqual([self.days_left("visitors", "A%d" % n) for n in (1, 2, 3, 4)], [[None], [5], [None], [9]])

    def test_a_visitor_keeps_one_arrival(self) -> None:
        rows = [(ADA[0], "A1", day(-100), ""), (ADA[1], "A1", day(-10), "")]
        self.assertEqual(self.imports("arrivals", rows), ["OUTDATED", "CREATED"])
        self.assertEqual(self.next("arrival-counter").enrols("arrival", "arrivals", "A1", anew(read(ADA[0]))).superseded, 1)
        # The counter has sent the first row's picture.
        self.assertEqual(self.imports("arrivals", rows, status=3), ["EXISTS FACTS_DIFFER", "OUTDATED"])

    def test_the_newest_portrait_is_stored_first(self) -> None:
        """Bea stands for a portrait that no longer matches."""
        rows = [(BEA, "A1", day(-9000), ""), (ADA[1], "A1", day(-100), ""), (ADA[0], "A2", day(-5000), ""), (ADA[1], "A2", day(-100), "")]
        self.assertEqual([said.split()[0] for said in self.imports("residents", rows, status=3)], ["REFER"] + ["CREATED"] * 3)
        self.assertIn("1 FACES_DIFFER", self.said)
        self.assertEqual([len(self.stored("residents", subject)) for subject in ("A1", "A2")], [1, 2])
        self.assertEqual(word(self.next("id-collection-kiosk").verifies("id-collection", "residents", "A1", anew(read(ADA[0])))), THROUGH)
        self.assertEqual(word(self.next("id-registration-counter").enrols("id-application", "residents", "A1", anew(read(ADA[0])))), "EARLIER_FINDING")

    def test_a_poor_picture_is_stored_as_at_a_counter(self) -> None:
        """The picture is blurred until a purpose that searches for duplicates cannot read it."""
        counter, original = self.next("id-registration-counter"), opened(ADA[0])
        blurred = (encoded(original.filter(ImageFilter.GaussianBlur(2 * 1.08 ** step))) for step in range(30))
        poor = next(data for data in blurred if word(counter.enrols("id-first-application", "residents", "trial", data)) == "FACE_NOT_RECOGNISABLE")
        self.assertEqual(word(self.next("arrival-counter").enrols("arrival", "arrivals", "counter", anew(poor))), THROUGH)
        registrar = Endpoint(self, HEADQUARTERS, "registrar", 1)
        for gallery in GALLERIES:
            self.assertEqual(word(self.office.enrols("register-import", gallery, "poor-" + gallery, poor)), THROUGH)
            good = self.office.enrols("register-import", gallery, gallery, read(ADA[0]))
            answer = registrar.call(ENROLMENT + "UpdateEncounter", enrolment.UpdateEncounterRequest(
                purpose="registrar", request_id=gallery, gallery=gallery, subject_id=gallery, encounter={"encounter_id": good.encounter_id},
                reference=picture(poor)), enrolment.UpdateEncounterResponse)
            self.assertEqual(answer.reason, 0)


class WithoutCasesTest(Office):
    policy = Office.policy.replace("    cases: {open: [faces_differ], keep: 30d, keep_image: portrait}\n", "")

    def test_a_portrait_that_differs_holds_nobody(self) -> None:
        rows = [(BEA, "A1", day(-9000), ""), (ADA[0], "A1", day(-5000), ""), (ADA[1], "A1", day(-100), "")]
        self.assertEqual(self.imports("residents", rows, status=3), ["REFER FACES_DIFFER", "CREATED", "CREATED"])
        self.assertEqual(word(self.next("id-registration-counter").enrols("id-application", "residents", "A1", moved(read(ADA[0])))), THROUGH)


if __name__ == "__main__":
    unittest.main(verbosity=2)
