#!build/venv/bin/python3 -B
"""What the marks of erasure keep out of an import, when they end, and how earlier erasures get theirs."""
import json
import os
import time
import unittest

import support  # noqa: F401
from daemons import Site
from drawn import Crowd, Seal
from harness import BUILD, Place, moved_clock, needs, wait_for
from messages import enrolment
from persons import RECORDS_POLICY
from postgres import Postgres
from releases import PREVIOUS

DAY = 24 * 3600
CAUSES = {enrolment.ERASURE_CAUSE_DELETED: "D", enrolment.ERASURE_CAUSE_MOVED: "M", enrolment.ERASURE_CAUSE_EXPIRED: "E"}
POLICY = RECORDS_POLICY + "  - {name: keeper, legal_basis: test, classes: [admin], galleries: ['*'], operations: [admin, audit, delete, read]}\n"


class Marks(Place):
    policy = POLICY

    def setUp(self):
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/lane"), "biomatch://example/hall/lane/1")
        self.key_pair("backup")
        self.seal, self.crowd, self.faces = Seal(self.path("store.key")), Crowd(0.0), {}

    def begin(self, site, build=BUILD):
        self.site = site
        site.serve(build)
        site.desk.does("Admin.CreateGallery", purpose="office", name="people")

    def face(self, subject):
        return self.seal.probe(self.crowd.like(self.faces.setdefault(subject, self.crowd.people(1)[0]), 0.9))

    def enrol(self, names, **facts):
        """Enrols each SUBJECT/ENCOUNTER."""
        for subject, encounter in (name.split("/") for name in names.split()):
            self.site.desk.enrol(subject, self.face(subject), encounter={"encounter_id": encounter, **facts})

    def do(self, method, subject, **fields):
        return self.site.desk.does("Enrolment." + method, subject_id=subject, **fields)

    def cli(self, *words, status=0, purpose="keeper"):
        done = self.site.ask_as("admin", purpose, *words)
        self.assertEqual(done.returncode, status, done)
        return done.stdout + done.stderr

    def find(self, subjects, encounter="new", captured=None, site=None):
        rows = [{"subject_id": one, "encounter_id": encounter, "captured_at": captured and {"seconds": int(time.time()) + captured}} for one in subjects]
        return wait_for(lambda: not (found := (site or self.site).desk.does("Enrolment.FindErasures", rows=rows)).resume_at and found, "the marks")

    def out(self, names, **how):
        """Returns the subjects whose new picture is to be left out, with the first letter of the cause."""
        subjects = names.split()
        return " ".join("%s:%s" % (subjects[one.row], CAUSES[one.cause]) for one in self.find(subjects, **how).erased)

    def expire(self, subject, encounter):
        def soon():
            facts = {"encounter_id": encounter, "expires_at": {"seconds": int(time.time()) + 2}}
            return not isinstance(self.site.desk("Enrolment.UpdateEncounter", subject_id=subject, encounter=facts), str)

        def is_gone():
            found = self.site.desk("Enrolment.GetSubject", subject_id=subject)
            return self.site.daemon.events("retention") > before and (isinstance(found, str) or len(found.encounters) == 1)
        before = self.site.daemon.events("retention")
        wait_for(soon, "a time of expiry")
        wait_for(is_gone, "the expiry")

    def lose_in_all_ways(self):
        self.enrol("gone/1 stays/1 stays/2 merged/1 kept/1")
        self.faces["heir"] = self.faces["merged"]
        self.enrol("heir/2")
        self.do("DeleteSubject", "gone")
        self.do("DeleteEncounter", "stays", encounter_id="1")
        self.do("MergeSubjects", "merged", target_subject_id="heir")

    def check_all_ways(self, **how):
        names = "gone stays merged heir kept never"
        self.assertEqual(self.out(names, **how), "gone:D stays:D merged:M")
        self.assertEqual(self.out(names, captured=-DAY, **how), "gone:D stays:D merged:M")
        self.assertEqual(self.out(names, captured=60, **how), "gone:D merged:M")
        self.assertEqual(self.out("stays", encounter="1", captured=60, **how), "stays:D")


class OneDaemonTest(Marks):
    def setUp(self):
        super().setUp()
        self.begin(Site(self, "one"))

    def put(self, name, probe):
        os.makedirs(os.path.dirname(self.path("photos/" + name)), exist_ok=True)
        with open(self.path("photos/" + name), "wb") as file:
            file.write(b"biomatch template 1\n" + probe.template.SerializeToString())

    def imported(self, *options, status=0):
        summary = json.loads(self.cli("enrol", "people", self.path("photos"), "--json", *options, status=status, purpose="desk"))
        return summary["created"], summary["erased"]

    def test_an_erased_picture_stays_out_under_another_name(self):
        self.put("A/1", self.face("A"))
        self.assertEqual(self.imported(), (1, 0))
        erased = self.do("GetSubject", "A").encounters[0].encounter_id
        self.put("A/2", self.seal.probe(self.crowd.like(self.faces["A"], 0.7)))
        self.assertEqual(self.imported(), (1, 0))
        self.do("DeleteEncounter", "A", encounter_id=erased)
        for old, new in ("1", "3"), ("2", "4"):
            os.rename(self.path("photos/A/" + old), self.path("photos/A/" + new))
        for options in (), ("--captured=2020-01-01",):
            self.assertEqual(self.imported(*options, status=3), (0, 1))
        self.assertRegex(self.cli("enrol", "people", self.path("photos"), status=3, purpose="desk"),
                         r"A/3: a picture of A was deleted at \S+; this one has no later date, and is left out")
        os.rename(self.path("photos/A/3"), self.path("aside"))
        self.assertEqual(self.imported(), (0, 0))
        self.put("A/5", self.seal.probe(self.crowd.like(self.faces["A"], 0.7)))
        wait_for(lambda begun=int(time.time()): int(time.time()) > begun, "a second after the erasure")
        self.assertEqual(self.imported("--captured=" + time.strftime("%FT%TZ", time.gmtime(time.time()))), (1, 0))
        os.rename(self.path("aside"), self.path("photos/A/3"))
        self.assertEqual(self.imported("--enrol-erased"), (1, 0))

    def test_marks_end_with_their_gallery(self):
        self.lose_in_all_ways()
        self.check_all_ways()
        self.cli("gallery", "delete", "people", "--subjects=3")
        self.cli("gallery", "create", "people")
        self.assertEqual(self.out("gone stays merged"), "")
        self.site.serve(BUILD)
        self.assertEqual(self.out("gone stays merged"), "")
        self.assertIn("good", self.site.offline("--fsck"))

    def test_an_expiry_is_remembered_for_90_days(self):
        self.enrol("visitor/1 returns/1 often/1 often/2 once/1 gone/1")
        for subject in "once", "gone":
            self.do("DeleteSubject", subject)
        self.enrol("once/2")
        for subject, encounter in ("visitor", "1"), ("returns", "1"), ("often", "1"), ("once", "2"):
            self.expire(subject, encounter)
        self.enrol("returns/2")
        names = "visitor returns often once gone"
        self.assertEqual(self.out(names), "visitor:E returns:E often:E once:E gone:D")
        self.assertEqual(self.out(names, captured=60), "gone:D")
        self.site.stop()
        self.site.environment = moved_clock("+91d")
        self.site.confirm_clock()
        self.site.start()
        wait_for(lambda: self.out(names) == "once:D gone:D", "the end of the marks of expiry")
        self.assertEqual(self.out(names, captured=60), "gone:D")

    def test_a_replay_marks_people_whom_the_backup_never_had(self):
        self.site.offline("--backup=" + self.path("night"), "--key=" + self.path("backup.pub"))
        self.lose_in_all_ways()
        self.enrol("visitor/1")
        self.expire("visitor", "1")
        self.cli("audit", "follow", "--once", "--out=" + self.path("feed"))
        self.site.stop()
        self.site.empty_store()
        self.site.offline("--restore=" + self.path("night"), "--key=" + self.path("backup.key"))
        self.site.start()
        self.cli("audit", "replay", self.path("feed"), "--dry-run", status=3)
        self.assertEqual(self.out("gone stays merged visitor"), "")
        self.cli("audit", "replay", self.path("feed"), status=3)
        self.check_all_ways()
        self.assertEqual((self.out("visitor"), self.out("visitor", captured=60)), ("visitor:E", ""))

    def test_the_first_import_after_a_load_needs_confirm(self):
        self.lose_in_all_ways()
        self.put("gone/1", self.face("gone"))
        self.site.stop()
        self.site.offline("--dump=" + self.path("dump"), "--key=" + self.path("backup.pub"))
        self.site.empty_store()
        self.site.offline("--load=" + self.path("dump"), "--key=" + self.path("backup.key"))
        self.close_replay(self.site.start().daemon)
        words = "enrol", "people", self.path("photos")
        self.assertRegex(self.cli(*words, "--dry-run", "--confirm", purpose="desk"), "not checked +erasures before the gallery was loaded")
        self.assertRegex(self.cli(*words, status=4, purpose="desk"), "(?s)loaded from a dump.*--confirm")
        self.assertEqual(self.site.desk("Enrolment.GetSubject", subject_id="gone"), "NO_REFERENCE")
        self.assertEqual(self.imported("--confirm"), (1, 0))
        self.put("later/1", self.face("later"))
        self.assertNotIn("dump", self.cli(*words, purpose="desk"))


class UpgradeTest(Marks):
    @needs("former")
    def test_earlier_erasures_get_their_marks(self):
        self.begin(Site(self, "one"), PREVIOUS)
        self.enrol("pruned/1")
        self.do("DeleteSubject", "pruned")
        archive = "audit", "archive", self.path("archive"), "--public-key=" + self.site.path("audit.pem")
        self.cli(*archive)
        self.lose_in_all_ways()
        crowd = " ".join("c%d" % n for n in range(150))
        for subject in crowd.split():
            self.enrol(subject + "/1")
            self.do("DeleteSubject", subject)
        self.site.serve(BUILD)
        self.assertEqual((len(self.find(crowd.split()).erased), self.out("pruned"), self.find(["pruned"]).pruned), (150, "", True))
        changes = self.site.daemon.metrics()["biomatch_changes_total"]
        self.cli(*archive)
        self.site.serve(BUILD)
        self.check_all_ways()
        self.assertLessEqual(self.site.daemon.metrics()["biomatch_changes_total"], changes + 1, "at most the tally of items")

    @needs("former", "postgres")
    def test_a_node_marks_what_an_older_one_erases(self):
        self.postgres = Postgres(self)
        old, new = (Site(self, name).share() for name in ("old", "new"))
        old.offline("--log-init")
        self.begin(old, PREVIOUS)
        new.serve(BUILD)
        self.lose_in_all_ways()
        wait_for(lambda: new.daemon.metrics()["biomatch_changes_total"] >= old.daemon.metrics()["biomatch_changes_total"], "the new node")
        self.check_all_ways(site=new)
        old.serve(BUILD)
        self.check_all_ways()


if __name__ == "__main__":
    unittest.main(verbosity=2)
