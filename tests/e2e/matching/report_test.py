#!build/venv/bin/python3 -B
# Build: release
"""The report of a month: planted verifications are counted, survive a restart, and add up over nodes."""
import json
import os
import unittest

import grpc

import support  # noqa: F401
from harness import BUILD, ROOT, needs, run, this_month
from messages import admin, cases
from served import ADMIN, PEOPLE, POLICY, Served, picture, png, read, retaken

GATE = POLICY[POLICY.index("  - name: gate"):POLICY.index("  - name: office")]
FAY, GWEN = (read(os.path.join(PEOPLE, name, "01.jpg")) for name in ("fay", "gwen"))
REPORTING = GATE.replace("name: gate", "name: unsure").replace("target_fmr: 0.001", "target_fmr: 0.0001\n    refer_fmr: 0.05") + """\
    cases: {open: [uncertain, refer], keep: 1h}
  - name: desk
    legal_basis: test
    classes: [admin]
    operations: [cases]
    officers: stated
    galleries: [people]
    priority: bulk
  - name: monthly
    legal_basis: test
    classes: [admin]
    operations: [report]
    priority: bulk
"""
MONTH = this_month()


class ReportTest(Served):
    workers = 1
    policy = POLICY + REPORTING

    def setUp(self):
        super().setUp()
        self.lane.enrol("ada", picture(self.ada[0]))
        for i, stranger in enumerate(self.strangers):
            self.lane.enrol("stranger-%d" % i, picture(stranger))

    def report(self, *more, code=0):
        done = run(BUILD + "/biomatch", "report", "--month=" + MONTH, "--purpose=monthly", *self.client_options(self.daemon.port), *more)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def view(self, *more, by="all"):
        views = json.loads(self.report("--json", *more))["views"]
        return [view for view in views if view["by"] == by and view["month"] == MONTH]

    def plant(self):
        """Three who are who they say, two who are not, and two without a face."""
        for _ in range(3):
            self.lane.verify("ada", picture(self.ada[1]))
        for stranger in self.strangers[:2]:
            self.lane.verify("ada", picture(stranger))
        for _ in range(2):
            self.lane.verify("ada", picture(png(300, 300)))

    def check(self, times=1):
        (view,) = self.view(*["127.0.0.1:%d" % self.daemon.port] * (times - 1))
        self.assertEqual(view["verifications"], {
            "match": 3 * times, "no_match": 2 * times, "uncertain": 0, "not_acquired": 2 * times, "no_reference": 0})
        for point in [view["as_decided"], *view["at_targets"]]:
            self.assertEqual((point["fnmr"]["errors"], point["fnmr"]["trials"]), (2 * times, 5 * times))
        # Eight strangers for each, as far as the draws find as many in so small a gallery.
        self.assertTrue(5 * times < view["as_decided"]["fmr"]["trials"] <= 5 * times * 8)

    def test_counted(self):
        self.report("--out=" + self.path("."), code=1)
        self.plant()
        self.check()
        self.assertEqual(self.daemon.metrics()['biomatch_stage_seconds_count{stage="strangers"}'], 5)
        self.check(times=2)
        self.assertEqual([view["name"] for view in self.view(by="class and site")], ["lane, hall"])
        # What was not written yet is written when the daemon ends.
        self.daemon.stop()
        self.daemon = self.start()
        self.check()

    def decide(self, case, finding):
        for method, more in (("ClaimCase", {}), ("DecideCase", {"finding": finding})):
            request = getattr(cases, method + "Request")(purpose="desk", request_id=method + case, officer="Chan", case_id=case, **more)
            # The answer to a repetition counts for nothing.
            for _ in range(2):
                self.office.call("/biomatch.v1.CaseService/" + method, request, getattr(cases, method + "Response"))

    def check_corrected(self, same, different, missed):
        (view,) = self.view()
        self.assertEqual(view["officers"], {"same": same, "different": different, "undecided": 1})
        self.assertEqual(view["verifications"]["uncertain"], 4)
        self.assertEqual((view["as_decided"]["fnmr"]["errors"], view["as_decided"]["fnmr"]["trials"]), (missed, missed))

    def test_corrected_by_officers(self):
        """A finding counts for each capture of its case, and a review takes it back. A repeated request is no further capture."""
        self.lane.enrol("fay", picture(FAY))
        for finding, captures in ((cases.CASE_FINDING_SAME, [GWEN]), (cases.CASE_FINDING_UNDECIDED, [GWEN]),
                                  (cases.CASE_FINDING_DIFFERENT, [GWEN, png(300, 300), retaken(GWEN), GWEN])):
            (case,) = {self.lane.verify("fay", picture(data), purpose="unsure").case_id for data in captures}
            self.decide(case, finding)
        self.check_corrected(same=1, different=3, missed=2)
        self.office.call("/biomatch.v1.CaseService/ReviewCase", cases.ReviewCaseRequest(
            purpose="desk", request_id="review", officer="Lee", rank=5, case_id=case, finding=cases.CASE_FINDING_SAME, note="a mole"),
            cases.ReviewCaseResponse)
        self.check_corrected(same=4, different=0, missed=4)

    def test_written(self):
        self.plant()
        printed = self.report("--out=" + self.path("."))
        self.assertIn("40 %", printed)
        for ending, part in (("csv", b"fnmr_errors"), ("html", b"<h1>Error rates of ")):
            self.assertIn(part, read(self.path("report-%s.%s" % (MONTH, ending))))
        report = json.loads(read(self.path("report-%s.json" % MONTH)))
        self.assertEqual((report["month"], len(report["nodes"])), (MONTH, 1))
        self.assertRegex(report["nodes"][0]["receipt"], "^[0-9]+:[0-9a-f]{64}$")
        self.assertNotRegex(json.dumps(report), r"\bada\b")  # a hash may have these letters

    @needs("browser", "node", "release")
    def test_page_fits_a_phone(self):
        self.plant()
        self.report("--out=" + self.path("."))
        done = run("node", ROOT + "/tests/e2e/support/fits.mjs", self.path("report-%s.html" % MONTH), BUILD + "/report-390.png")
        self.assertEqual(done.stdout, "[0,[]]\n", done.stderr)

    def test_rights(self):
        request = admin.GetErrorRatesRequest(purpose="office", month=MONTH)
        call = [ADMIN + "GetErrorRates", request, admin.GetErrorRatesResponse]
        self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "", self.office.call, *call)
        request.purpose = "monthly"
        for wrong in ("", "2026", "2026-1", "2026-111", "november"):
            request.month = wrong
            self.refused(grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", "month", self.office.call, *call)


if __name__ == "__main__":
    unittest.main(verbosity=2)
