#!build/venv/bin/python3 -B
# Build: release
"""A damaged record in a daemon's file: everybody else is served and expired, and the commands that mend it."""
import os
import re
import shutil
import time
import unittest

import support  # noqa: F401
from harness import BUILD, run, wait_for
from messages import common
from persons import RECORDS_POLICY, Desk, make_keys
from served import Client, Served, read

MARK = b"the-damaged-visit"


class Damage(Served):
    workers = 1
    policy = RECORDS_POLICY.replace("keep: 1d", "keep: 6s")

    def setUp(self):
        super().setUp()
        self.desk = Desk(self, self.daemon.port)
        self.face = common.Probe(template=self.lane.extract(self.ada[0]))

    def spoil(self, mark, masks, behind=0):
        """Stops the daemon, and changes bytes of a record, and of its copies in free pages."""
        self.daemon.stop()
        with open(self.path("store/data.mdb"), "r+b") as file:
            data, at = file.read(), -1
            self.assertIn(mark, data)
            while (at := data.find(mark, at + 1)) >= 0:
                file.seek(at + behind)
                file.write(bytes(data[at + behind + i] ^ mask for i, mask in enumerate(masks)))

    def serve(self):
        self.daemon = self.start()
        self.desk = Desk(self, self.daemon.port)

    def command(self, *words):
        return run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), *words)

    def offline(self, status, *words):
        done = self.command(*words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def subjects(self, gallery="people"):
        return self.desk.does("Admin.GetGallery", purpose="office", name=gallery).gallery.subjects

    def enrol_visitors(self):
        """Stops the daemon before they expire; a slow machine tries again with more time."""
        for seconds in (2, 8, 32):
            end = int(time.time()) + seconds
            for n, (subject, gallery) in enumerate((("first", "people"), ("next", "people"), ("other", "others"))):
                self.desk("Enrolment.DeleteSubject", subject_id=subject, gallery=gallery)
                facts = {"encounter_id": "e" if n else MARK.decode(), "expires_at": {"seconds": end, "nanos": n * 10**6}}
                self.desk("Enrolment.Enrol", subject_id=subject, gallery=gallery, reference=self.face, encounter=facts)
            self.daemon.stop()
            if time.time() < end:
                return
            self.serve()

    def test_others_expire_and_the_subject_is_erased(self):
        self.desk.does("Admin.CreateGallery", purpose="office", name="others")
        self.enrol_visitors()
        self.spoil(MARK, [1, 1])
        self.serve()
        wait_for(lambda: (self.subjects(), self.subjects("others")) == (1, 0), "the expiry of the others")
        self.assertFalse(self.desk.does("Admin.RunRetention", purpose="office").more)
        self.assertEqual(self.daemon.events("record_damaged"), 1)
        key = self.offline(74, "--fsck").split("gallery people: a subject record is damaged (key ")[1][:16]
        self.assertIn(key, self.daemon.log())
        self.assertEqual(self.desk.does("Enrolment.DeleteSubject", subject_id="first").encounters_deleted, 1)
        self.desk.enrol("first", self.face)
        self.offline(0, "--fsck")

    def test_an_enrolment_corrects_one_bit(self):
        self.desk.enrol("first", self.face, encounter={"encounter_id": MARK.decode()})
        self.spoil(MARK, [1])
        self.serve()
        wait_for(lambda: self.daemon.metrics()["biomatch_store_damaged_records"] == 1, "the patrol")
        self.assertEqual(self.desk("Matching.Verify", subject_id="first", probe=self.face), "STORE_CORRUPT")
        self.desk.enrol("first", self.face)
        self.assertEqual(self.desk.does("Enrolment.GetSubject", subject_id="first").encounters[0].encounter_id, MARK.decode())
        self.assertEqual(self.daemon.metrics()["biomatch_store_damaged_records"], 0)
        self.offline(0, "--fsck")

    def open_case_and_list(self):
        """Returns the case if the daemon has stopped before either ends."""
        Client(self, self.daemon.port, "lane").load_networks()
        end = int(time.time()) + 6
        case = self.desk.duplicate("again", self.ada[0])
        self.desk("Lane.Expect", name="flight", subject_ids=["first"], until={"seconds": end})
        self.daemon.stop()
        return case if time.time() < end else self.serve()

    def test_a_damaged_case_and_list_end_on_time(self):
        self.desk.enrol("first", self.face)
        case = wait_for(self.open_case_and_list, "a case and a list")
        with open(self.path("store/data.mdb"), "rb") as file:
            names = [b"case/" + case.encode(), re.search(b"expected/[0-9a-f]{8}/[0-9a-f]{24}", file.read()).group()]
        for name in names:
            self.spoil(bytes([len(name), 0]) + name, [1, 1], behind=2 + len(name))  # LMDB has the length, the key, the value
        self.assertEqual(self.offline(74, "--fsck").count("an item beside the galleries is damaged"), 2)
        self.serve()
        wait_for(lambda: self.desk.case(case) != "STORE_CORRUPT" and not self.command("--fsck").returncode, "their erasure")

    def test_a_failing_job_is_reported_and_stops_no_other(self):
        self.desk.enrol("first", self.face)
        self.lane.verify("first", self.face)
        self.daemon.stop()
        key = re.search(rb"travellers/(?:[^\0]*\0){6}", read(self.path("store/data.mdb")))[0]
        self.spoil(key, [1, 1], len(key))
        self.serve()
        for subject in "first", "the-next-traveller":
            Client(self, self.daemon.port, "lane").verify(subject, self.face)
        wait_for(lambda: self.daemon.metrics()['biomatch_job_last_success_seconds{name="error_rates"}'], "the other counts")
        failing = 'biomatch_job_failing{name="travellers",gallery="",reason="STORE_CORRUPT"}'
        wait_for(lambda: failing in self.daemon.metrics(), "the failure")
        self.write("doctor.yaml", self.configuration().replace("127.0.0.1:0", "127.0.0.1:%d" % self.daemon.ops_port()))
        said = run(BUILD + "/biomatch", "doctor", "--config", self.path("doctor.yaml")).stdout
        self.assertRegex(said, r"warn +jobs +travellers fails with STORE_CORRUPT; failures: [1-9].*, backlog: 1,")
        self.assertEqual(said.count(" jobs "), 1)

    def test_salvage_and_mend(self):
        make_keys(self)
        dump = ("--dump=" + self.path("dump"), "--key=" + self.path("seal.pub"))
        self.desk.enrol("first", self.face, encounter={"encounter_id": MARK.decode()})
        self.desk.enrol("next", self.face)
        self.desk.expect("first", "next")
        self.desk.twins("first", "next")
        self.assertNotEqual(self.command("--mend").returncode, 0)
        self.spoil(MARK, [1])
        self.assertIn("1 records mended, 0 erased", self.offline(0, "--mend"))
        self.spoil(MARK, [1, 1])
        self.assertIn("--salvage", self.offline(74, *dump))
        self.assertRegex(self.offline(0, *dump, "--salvage"), "(?s)a subject record is damaged.* 1 subjects")
        self.assertIn("--erase-damaged erases it", self.offline(74, "--mend"))
        self.assertIn("0 records mended, 1 erased", self.offline(0, "--mend", "--erase-damaged"))
        with open(self.path("store/data.mdb"), "rb") as file:
            self.assertNotIn(MARK[2:], file.read())
        self.spoil(b"AdminService/CreateGallery", [1])
        self.assertIn("audit log", self.offline(0, "--dump=" + self.path("second"), dump[1]))
        shutil.rmtree(self.path("store"))
        os.mkdir(self.path("store"), 0o700)
        self.assertIn("1 subjects", self.offline(0, "--load=" + self.path("dump"), "--key=" + self.path("seal.key")))


if __name__ == "__main__":
    unittest.main(verbosity=2)
