#!build/venv/bin/python3 -B
# Build: release
"""Travellers at each kind of endpoint are counted once, with all their tries: in the metrics and in the month's report."""
import csv
import json
import os
import re
import shutil
import signal
import unittest
import unittest.mock

import grpc

import support  # noqa: F401
from casework import DESK, DIFFERENT, Officer
from country import Country
from facefirst import MATCH, MONTHLY, Lanes, Walk, opened, saved, scene
from harness import BUILD, ROOT, WAIT, moved_clock, run, this_month, wait_for
from messages import common, enrolment, matching
from PIL import Image
from served import ENROLMENT, MATCHING, POLICY, Client, dg2, picture, png, read, retaken
from shots import anew, moved

MONTH = this_month()
PURPOSE = "  - {name: %s, legal_basis: test, classes: [%s], priority: %s, operations: [%s], %s}\n"
COMPARES, SEARCHES = "target_fmr: 0.001", "target_fpir: 0.01, gallery_size: 20, max_candidates: 2"
PEOPLE = "galleries: [people], "
FILES, ATTENDED = "pictures: files, ", "pictures: attended, "
NO_FACE = png(300, 300)


def live(data):
    """Returns a new capture of the person in a photograph."""
    return anew(moved(data))


class Endpoint(Client):
    """An endpoint whose class is also the name of its purpose."""

    def __init__(self, place, site, kind, number=1):
        name = "%s-%s-%d" % (site, kind, number)
        if not os.path.exists(place.path("pki/%s.pem" % name)):
            place.cert("endpoint", place.path("pki/ca"), place.path("pki/" + name), "biomatch://example/%s/%s/%d" % (site, kind, number))
        super().__init__(place, place.daemon.port, name)
        self.purpose = kind

    def verifies(self, subject, *captures):
        for data in captures:
            self.verify(subject, picture(retaken(data)), purpose=self.purpose)

    def compares(self, document, *captures):
        return [self.call(MATCHING + "Compare", matching.CompareRequest(purpose=self.purpose, probe=picture(data), reference=picture(document)),
                          matching.CompareResponse) for data in captures]

    def reads(self, chip, sod, *captures):
        for data in captures:
            self.call(MATCHING + "VerifyDocument", matching.VerifyDocumentRequest(
                purpose=self.purpose, probe=picture(data), dg2=chip, sod=sod), matching.VerifyDocumentResponse)

    def searches(self, data):
        return self.call(MATCHING + "Identify", matching.IdentifyRequest(purpose=self.purpose, galleries=["people"], probe=picture(data)),
                         matching.IdentifyResponse)

    def enrolment(self, subject, data, **more):
        return enrolment.EnrolRequest(**{"purpose": self.purpose, "request_id": os.urandom(8).hex(), **more}, gallery="people",
                                      subject_id=subject, reference=picture(data))

    def enrols(self, subject, data, **more):
        return self.call(ENROLMENT + "Enrol", self.enrolment(subject, data, **more), enrolment.EnrolResponse)


class TravellersTest(Lanes):
    workers = 1
    policy = POLICY + DESK + MONTHLY + "".join(PURPOSE % row for row in (
        ("channel", "channel", "lane", "verify", FILES + PEOPLE + COMPARES),
        ("door", "door", "lane", "identify", ATTENDED + PEOPLE + SEARCHES + ", identify_for: admission"),
        ("lobby", "lobby", "lane", "identify, enrol", FILES + PEOPLE + SEARCHES + ", identify_for: admission"),
        ("watch", "watch", "lane", "identify", FILES + PEOPLE + SEARCHES + ", identify_for: duplicates"),
        ("counter", "counter", "lane", "verify, verify_document, enrol", ATTENDED + PEOPLE + COMPARES),
        ("kiosk", "kiosk", "kiosk", "compare, identify, enrol", FILES + PEOPLE + COMPARES + ", " + SEARCHES + ", identify_for: duplicates"),
        ("single", "single", "kiosk", "compare, verify_document, enrol", PEOPLE + COMPARES + ", " + SEARCHES
         + ", pictures: unattended, pad: off, duplicate_check: new_subjects, cases: {open: [duplicate], second_officer: [], keep: 1h}"),
        ("booth", "booth", "kiosk", "compare", FILES + COMPARES),
        ("portraits", "portraits", "kiosk", "compare", ATTENDED + COMPARES + ", portrait: true"),
        ("corridor", "corridor", "lane", "walk", FILES + PEOPLE + SEARCHES + ", max_frames: 3, decide_within: 10m"),
        ("import", "lane, counter", "bulk", "enrol", FILES + PEOPLE),
        ("stage", "channel", "lane", "verify", FILES + PEOPLE + COMPARES + ", rehearsal: true")))

    def configuration(self, more=""):
        return super().configuration(more) + "documents:\n  csca: country/csca.pem\n"

    def cert(self, kind, *arguments):
        """Certificates last until the latest date to which a case moves the clock."""
        super().cert(kind, *arguments, *(["--days=2500"] if kind in ("ca", "server", "endpoint") else []))

    def start(self, **options):
        if not os.path.exists(self.path("country")):
            self.country = Country(self.path("country"))
        return super().start(**options)

    def setUp(self):
        super().setUp()
        self.bea, self.elsa = self.strangers[:2]
        Endpoint(self, "hall", "counter").enrols("ada", self.ada[0], purpose="import")

    def restart(self, **options):
        """This ends the open transactions, too."""
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon = self.start(**options)

    def offline(self, *arguments):
        done = run(BUILD + "/biomatchd", "--config=biomatchd.yaml", *arguments, cwd=self.dir)
        self.assertEqual(done.returncode, 0, done.stderr)

    def report(self, *more, status=0):
        return self.biomatch("report", "--month=" + MONTH, "--purpose=monthly", *more, status=status)

    def funnels(self, *more, by="class and site"):
        """For each name: travellers, through at the first try, through in the end, and the reasons."""
        return {one["name"]: (one["travellers"], one["first_try"], one["through"], one["stopped"])
                for one in json.loads(self.report("--json", *more))["travellers"] if one["by"] == by}

    def measured(self, family="biomatch_travellers_total"):
        return {tuple(re.findall('"(.*?)"', name)): n for name, n in self.daemon.metrics().items() if name.startswith(family + "{")}

    def test_gates(self):
        one, other, far = Endpoint(self, "hall", "channel"), Endpoint(self, "hall", "channel", 2), Endpoint(self, "pier", "channel")
        one.verifies("ada", NO_FACE, NO_FACE)
        other.verifies("ada", NO_FACE, self.bea, self.bea)
        self.assertEqual(self.measured(), {})
        one.verifies("ada", self.ada[1])
        other.verifies("nobody", self.bea)
        other.verifies("ada", self.ada[1])
        far.verifies("ada", self.ada[1])
        self.assertEqual(self.measured(), {
            ("hall", "channel", "FIRST_TRY"): 1, ("hall", "channel", "LATER_TRY"): 1, ("hall", "channel", "STOPPED"): 2,
            ("pier", "channel", "FIRST_TRY"): 1, ("pier", "channel", "LATER_TRY"): 0, ("pier", "channel", "STOPPED"): 0})
        self.assertEqual(self.measured("biomatch_travellers_stopped_total"), {
            ("hall", "channel", "NO_MATCH"): 1, ("hall", "channel", "NO_REFERENCE"): 1})
        self.assertEqual(self.funnels(by="site"), {"hall": (4, 1, 2, {"NO_MATCH": 1, "NO_REFERENCE": 1}), "pier": (1, 1, 1, {})})

    def test_the_step_and_the_report_agree(self):
        door, again, gateway = Endpoint(self, "unknown", "door"), Endpoint(self, "repeated", "channel"), Endpoint(self, "turns", "booth")
        self.assertEqual([door.searches(retaken(self.bea)).next.attempts_left for _ in range(3)], [2, 1, 0])
        for data in self.bea, self.ada[1], self.ada[1]:
            door.searches(data)
        for _ in range(2):
            again.verify("ada", picture(self.ada[1]), purpose="channel")
        for left in 2, 1, 0:
            for document in self.bea, self.elsa:
                self.assertEqual(gateway.compares(document, retaken(NO_FACE))[0].next.attempts_left, left)
        self.restart()
        self.assertEqual(self.funnels(by="site"), {"unknown": (2, 0, 1, {"NO_MATCH": 1}), "repeated": (1, 1, 1, {}), "turns": (2, 0, 0, {"NO_FACE": 2})})

    def test_counters(self):
        counter = Endpoint(self, "hall", "counter")
        chips = [dg2(data) for data in (self.ada[0], self.bea, self.elsa)]
        ada, bea, elsa = ((chip, self.country.sign(chip)) for chip in chips)
        first, second, third = (live(data) for data in (self.ada[1], self.bea, self.bea))
        counter.reads(*ada, first)
        counter.enrols("visitor-1", first)
        counter.reads(*bea, NO_FACE, second)
        counter.enrols("visitor-2", second)
        # An officer lets the third pass, and the counter stores the picture all the same.
        counter.reads(*elsa, third)
        counter.enrols("visitor-3", third)
        counter.reads(elsa[0], ada[1], live(self.elsa))
        counter.reads(*ada, live(self.ada[1]))
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "IMAGE_FORMAT", "reference", counter.enrols, "visitor-5", b"no picture")
        # Two residents apply for a card. The second leaves without a new picture.
        counter.verifies("ada", live(self.ada[1]))
        counter.enrols("ada", live(self.ada[1]))
        counter.verifies("visitor-2", anew(self.bea))
        self.restart()
        self.assertEqual(self.funnels(), {"counter, hall": (7, 3, 4, {"NO_MATCH": 1, "DOCUMENT_NOT_AUTHENTIC": 1, "IMAGE_FORMAT": 1})})

    def test_registration(self):
        kiosk = Endpoint(self, "hall", "kiosk")
        for subject, document, captures in (("bea", self.bea, [self.bea]), ("ada", self.ada[0], [self.ada[1]]),
                                            ("elsa", self.elsa, [NO_FACE, self.elsa])):
            for capture in captures:
                kiosk.compares(document, document)
                kiosk.searches(captures[-1])
                kiosk.enrols(subject, capture)
        self.assertEqual(self.funnels(), {"kiosk, hall": (3, 2, 3, {})})
        # The search finds one duplicate, and the enrolment another.
        kiosk.compares(self.bea, self.bea)
        kiosk.searches(self.bea)
        kiosk.compares(self.elsa, self.elsa)
        self.assertEqual(kiosk.enrols("alias", self.elsa, refuse_duplicates=True).outcome, enrolment.ENROL_OUTCOME_DUPLICATE)
        # An endpoint that may enrol, but searches for admission, has found no duplicate.
        Endpoint(self, "hall", "lobby").searches(self.bea)
        # One that cannot enrol has, if it searches for duplicates.
        for data in self.bea, self.strangers[2]:
            Endpoint(self, "hall", "watch").searches(data)
        self.restart()
        self.assertEqual(self.funnels(), {"kiosk, hall": (5, 2, 3, {"DUPLICATE": 2}), "lobby, hall": (1, 1, 1, {}),
                                          "watch, hall": (2, 1, 1, {"DUPLICATE": 1})})

    def test_one_call(self):
        kiosk, chip = Endpoint(self, "hall", "single"), dg2(self.elsa)
        ada, bea = ({"picture": picture(data)} for data in (self.ada[0], self.bea))
        kiosk.enrols("bea", live(self.bea), document=bea)
        for capture in (self.bea, self.elsa):
            kiosk.enrols("elsa", live(capture), document={"dg2": chip, "sod": self.country.sign(chip)})
        # The enrolment that is sent again after its verdict is no further traveller.
        case = kiosk.enrols("twin", self.ada[1], document=ada).case_id
        kiosk.enrols("thief", live(self.elsa), document=bea)
        Officer(self.office, "Chan", 1).settle(case, DIFFERENT)
        again = kiosk.enrols("twin", self.ada[1], document=ada)
        self.assertFalse(again.comparison.band, "a capture that was sent before is not compared")
        self.assertEqual((again.outcome, again.case_id), (enrolment.ENROL_OUTCOME_CREATED, case))
        kiosk.enrols("forger", live(self.elsa), document={"dg2": chip, "sod": self.country.sign(dg2(self.bea))})
        kiosk.enrols("nobody", self.strangers[2])
        self.assertEqual(sum(n for (method, _), n in self.measured("biomatch_score_bands_total").items() if method == "Enrol"), 6)
        self.restart()
        self.assertEqual(self.funnels(), {"single, hall": (6, 1, 2, {"DUPLICATE": 1, "NO_MATCH": 1, "DOCUMENT_NOT_AUTHENTIC": 1, "DOCUMENT_NEEDED": 1})})

    def test_passport_kiosks(self):
        booth, strict = Endpoint(self, "hall", "booth"), Endpoint(self, "hall", "portraits")
        booth.compares(self.bea, NO_FACE, NO_FACE, NO_FACE)
        booth.compares(self.ada[0], NO_FACE, self.ada[1])
        # One applicant brings three photographs that break the rules.
        for photograph in (self.ada[0], NO_FACE, self.ada[1]):
            (answer,) = strict.compares(photograph, live(self.ada[1]))
            self.assertTrue(answer.reason_is_reference)
        self.restart()
        self.assertEqual(self.funnels(), {"booth, hall": (2, 0, 1, {"NO_FACE": 1}), "portraits, hall": (1, 0, 0, {"NOT_A_PORTRAIT": 1})})
        # The status still says that there was no verification.
        self.assertRegex(self.report(status=1), r"site +hall +3 +0\.0 % +33\.3 % +NOT_A_PORTRAIT 1, NO_FACE 1\n")
        self.assertIn(b"Not a portrait", read(self.path("report-%s.html" % MONTH)))
        self.assertIn("File exists", self.report(status=1))

    def test_passages(self):
        corridor = Endpoint(self, "hall", "corridor")
        walk = Walk(corridor, purpose="corridor", gallery="people")
        walk.show(scene((self.ada[1], 100, 100), (self.bea, 600, 100)))
        self.assertEqual(sorted(passage.decision == MATCH for passage in walk.end()), [False, True])
        # A reflection refers both faces. When it has gone, a new passage replaces the answer.
        walk = Walk(corridor, purpose="corridor", gallery="people")
        walk.show(scene((self.ada[1], 100, 100), (saved(opened(self.ada[1]).transpose(Image.FLIP_LEFT_RIGHT)), 600, 100)))
        self.assertEqual([walk.answer(n).reason for n in (1, 2)], [common.REASON_OTHER_FITS_BETTER] * 2)
        for step in range(6):
            walk.show(scene((self.ada[1], 100 + step, 100)))
        self.assertEqual([(passage.decision, passage.replaces > 0) for passage in walk.end()][2:], [(MATCH, True)])
        self.restart()
        self.assertEqual(self.funnels()["corridor, hall"][:3], (4, 1, 2))

    def test_what_is_no_traveller(self):
        counter, channel = Endpoint(self, "hall", "counter"), Endpoint(self, "hall", "channel")
        bulk = counter.channel.stream_stream(ENROLMENT + "BulkEnrol", request_serializer=lambda m: m.SerializeToString(),
                                             response_deserializer=enrolment.BulkEnrolResponse.FromString)
        (answer,) = bulk(iter([counter.enrolment("elsa", self.elsa)]), timeout=WAIT)
        self.assertEqual(answer.response.outcome, enrolment.ENROL_OUTCOME_CREATED)
        self.assertTrue(channel.call(MATCHING + "Verify", matching.VerifyRequest(
            purpose="stage", gallery="people", subject_id="ada", probe=picture(NO_FACE), rehearsal=common.Rehearsal(decision=MATCH)),
            matching.VerifyResponse).rehearsed)
        self.lane.extract(self.bea)
        for _ in range(3):
            counter.enrols("bea", self.bea, request_id="once")
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "REQUEST_ID_REUSED", "", counter.enrols, "bea", self.elsa, request_id="once")
        self.restart()
        self.assertEqual(self.funnels(), {"counter, hall": (1, 1, 1, {})})

    def plant(self):
        channel = Endpoint(self, "hall", "channel")
        channel.verifies("a-secret-id", self.bea)
        channel.verifies("ada", NO_FACE, self.ada[1], self.ada[1])
        return {"channel, hall": (3, 1, 2, {"NO_REFERENCE": 1})}

    def test_counts_outlast_a_crash_and_are_in_backups(self):
        planted = self.plant()
        record = b"\0hall\0channel\0FIRST_TRY\0"
        wait_for(lambda: record in read(self.path("store/data.mdb")), "the counts to be written")
        # The report is answered after a later commit.
        self.assertEqual(self.funnels(), planted)
        self.assertNotIn("a-secret-id", self.daemon.log() + self.daemon.page("/metrics")[1] + read(self.path("store/data.mdb")).decode("latin-1"))
        self.daemon.stop(signal.SIGKILL)
        self.key_pair("backup")
        self.offline("--backup=backup", "--key=backup.pub")
        shutil.rmtree(self.path("store"))
        os.mkdir(self.path("store"))
        self.offline("--restore=backup", "--key=backup.key")
        self.daemon = self.start()
        self.close_replay(self.daemon)
        self.assertEqual(self.funnels(), planted)
        # Stored counts and those in memory add up, and so do nodes. What two nodes have from one backup counts once.
        self.plant()
        self.assertEqual(self.funnels("localhost:%d" % self.daemon.port), {"channel, hall": (9, 3, 6, {"NO_REFERENCE": 3})})

    def test_months_are_kept_for_five_years(self):
        planted = self.plant()
        for years, left in ((4, planted), (6, {})):
            with unittest.mock.patch.dict(os.environ, moved_clock("+%dd" % (366 * years))):
                self.restart()
                self.confirm_clock()
            wait_for(lambda: self.daemon.events("clock_confirmed"), "the years to pass")
            self.plant()
            self.restart()
            self.assertEqual(self.funnels(), left)

    def test_files(self):
        self.plant()
        self.assertRegex(self.report(), r"site +hall +3 +33\.3 % +66\.7 % +NO_REFERENCE 1\n")
        with open(self.path("travellers-%s.csv" % MONTH), encoding="utf-8", newline="") as file:
            rows = [(row["name"], row["result"], row["travellers"], row["share"]) for row in csv.DictReader(file) if row["by"] == "site"]
        self.assertEqual(rows, [("hall", result, "1", "0.333333") for result in ("FIRST_TRY", "LATER_TRY", "NO_REFERENCE")])
        self.assertIn("<td>hall<td class=n>3<td class=n>33.3 %<td class=n>66.7 %", read(self.path("report-%s.html" % MONTH)).decode())
        # A script may know only the three other files.
        for ending in ("json", "csv", "html"):
            os.remove(self.path("report-%s.%s" % (MONTH, ending)))
        self.report()


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
