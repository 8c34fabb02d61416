#!build/venv/bin/python3 -B
"""A list means what was typed: damaged ids are refused, and a day is a local day."""
import calendar
import csv
import os
import unittest

import support  # noqa: F401
from harness import BUILD, run
from messages import enrolment
from served import ENROLMENT, Served

DAY, LAST_DAY = (calendar.timegm((year, 1, 31, 0, 0, 0)) - 8 * 3600 for year in (2024, 2060))


class TypedListsTest(Served):
    def enrol(self, rows: str, *options: str, status: int) -> list[dict[str, str]]:
        """Each file shows another person."""
        os.makedirs(self.path("photos"), exist_ok=True)
        for row in rows.splitlines():
            with open(self.path("photos/" + row.split(",")[0]), "wb") as file:
                file.write(self.faces.setdefault(file.name, self.strangers[len(self.faces)]))
        self.write("people.csv", "file,subject,captured,keep-until\n" + rows)
        done = run(BUILD + "/biomatch", "enrol", "people", "photos", "--list=people.csv", "--purpose=gate", "--timeout=3m", *options,
                   *self.client_options(self.daemon.port, "lane", "localhost"), cwd=self.dir, env={**os.environ, "TZ": "HKT-8"})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        for name in os.listdir(self.path("photos")):
            os.unlink(self.path("photos/" + name))
        with open(self.path("people.report.csv"), encoding="utf-8-sig", newline="") as report:
            return list(csv.DictReader(report))

    def dates(self, subject: str) -> tuple[int, int]:
        request = enrolment.GetSubjectRequest(purpose="gate", gallery="people", subject_id=subject)
        stored = self.lane.call(ENROLMENT + "GetSubject", request, enrolment.GetSubjectResponse).encounters[0]
        return stored.captured_at.seconds, stored.expires_at.seconds

    def test_lists(self) -> None:
        self.faces: dict[str, bytes] = {}
        report = self.enrol("000123.jpg,123,,\n1.jpg,M?ller,,\n1-2.jpg,02-Jan,,\n0001.jpg,P1234567,2024-01-31,2060-01-31 00:00\n", status=4)
        for row, cause in zip(report, ("as 000123, and a spreadsheet has dropped its zeros", "lost characters", "to the date 02-Jan")):
            self.assertEqual(row["reason"], "SUBJECT_INVALID")
            self.assertIn(cause, row["message"])
        self.assertEqual(self.dates("P1234567"), (DAY, LAST_DAY + 86399))
        self.assertEqual((report[3]["captured"], report[3]["keep-until"]), ("2024-01-31T00:00:00+08:00", "2060-01-31T23:59:59+08:00"))
        self.enrol("000123.jpg,123,2024-01-31 00:00,2060-01-31 00:00\n1.jpg,Müller,2024-01-31 00:01,2060-01-31 00:01\n", "--ids-as-listed", status=0)
        self.assertEqual((self.dates("123"), self.dates("Müller")), ((DAY, LAST_DAY), (DAY + 60, LAST_DAY + 60)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
