#!build/venv/bin/python3 -B
# Build: release
"""Damage as disks do it: the daemon serves everybody else, every message names the table, and its advice works."""
import hashlib
import os
import random
import shutil
import struct
import time
import unittest
from unittest import mock

import support  # noqa: F401
from dumps import framed, records, seal, unseal
from harness import BUILD, WAIT, preloaded, run, wait_for
from lmdb_file import BRANCH, LEAF, RUN, LmdbFile, check_salvage, contents
from messages import common, dump
from persons import RECORDS_POLICY, Desk, make_keys
from served import Served, read

PEOPLE, HELD, IO_ERROR = 200, 20, 74
ADVICE = "table %s has a damaged page; promote the peer or restore a backup"


class LostPages(Served):
    workers = 1
    policy = RECORDS_POLICY

    def setUp(self):
        super().setUp()
        make_keys(self)
        self.face = common.Probe(template=self.lane.extract(self.ada[0]))
        self.daemon.stop()

    def offline(self, status, *words):
        done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), *words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def save(self, *more, status=0, how="dump"):
        if os.path.exists(self.path("saved")):
            os.unlink(self.path("saved"))
        return self.offline(status, "--%s=%s" % (how, self.path("saved")), "--key=" + self.path("seal.pub"), *more)

    def empty(self):
        shutil.rmtree(self.path("store"))
        os.mkdir(self.path("store"), 0o700)

    def load(self, how="load"):
        self.empty()
        self.offline(0, "--%s=%s" % (how, self.path("saved")), "--key=" + self.path("seal.key"))

    def fill(self, people=PEOPLE, pictures=PEOPLE, seconds=86400, held=HELD):
        """Loads people who expire after so many seconds. The first of them are under a legal hold."""
        self.save()
        stream, chance = [one for _, one in records(unseal(read(self.path("saved")), read(self.path("seal.key"))))][:2], random.Random(1)
        dimension = stream[1].gallery.dimension
        signs = [struct.pack("<f", sign / dimension ** 0.5) for sign in (1, -1)]
        facts = {"encounter_id": "e", "recognisability": 1, "expires_at": {"seconds": int(time.time()) + seconds}}
        for n in range(people):
            stream.append(dump.DumpRecord(subject={"subject_id": "S%d" % n, "holds": [{"matter": "order", "placed_at": {"seconds": 9}}] * (n < held),
                                                   "encounters": [{"facts": facts, "template": b"".join(chance.choices(signs, k=dimension))}]}))
            if n < pictures:
                stream.append(dump.DumpRecord(image={"encounter_id": "e", "data": chance.randbytes(5000)}))
        body = b"".join(map(framed, stream))
        end = {"galleries": 1, "subjects": people, "encounters": people, "images": pictures, "sha256": hashlib.sha256(body).digest()}
        seal(self.path("saved"), body + framed(dump.DumpRecord(end=end)), read(self.path("seal.pub")))
        self.load()

    def serve(self):
        self.daemon = self.start()
        self.desk = Desk(self, self.daemon.port)

    def fill_and_use(self, **how):
        self.fill(**how)
        self.serve()
        self.close_replay(self.daemon)
        self.desk.enrol("ada", self.face)
        for n in range(30):
            self.assertTrue(self.desk.enrol("again-%d" % n, self.face, refuse_duplicates=True).case_id)
        self.daemon.wait_until_idle()
        self.daemon.stop()
        self.save()
        self.whole = contents(self.path("saved"), self.path("seal.key"))
        self.file = LmdbFile(self.path("store/data.mdb"))

    def intact(self):
        """Puts the undamaged file back."""
        self.empty()
        with open(self.file.path, "wb") as file:
            file.write(self.file.data)
        return self.file

    def salvage(self, table):
        """Follows the advice of --fsck, and returns what is missing."""
        self.assertRegex(self.offline(IO_ERROR, "--fsck"), ADVICE % table + ".* --dump --salvage")
        self.said = self.save("--salvage")
        self.saved = contents(self.path("saved"), self.path("seal.key"))
        self.load()
        return check_salvage(self.whole, self.saved, self.said)

    def test_a_page_without_people_loses_nobody(self):
        self.fill_and_use()
        for kind, tables in (LEAF, "audit changes expiry item_owners meta galleries free main"), (BRANCH, "subjects images pieces tail items"):
            for table in tables.split():
                with self.subTest(table=table):
                    self.intact().zero(self.file.middle(table, kind))
                    self.assertEqual(self.salvage(table), {})
                    self.assertEqual("findings" in self.said, table == "main")
        for pages in [0], [1], [0, 1]:
            with self.subTest(meta=pages):
                self.intact().write(pages[0] * self.file.size, bytes(len(pages) * self.file.size))
                self.assertIn(ADVICE % "main (meta page)", self.offline(IO_ERROR))
                self.assertEqual(self.salvage("main .meta page."), {})

    def test_a_lost_leaf_loses_only_its_records(self):
        self.fill_and_use()
        for table, kind in ("subjects", "subjects"), ("tail", "subjects"), ("images", "pictures"), ("items", "items"), ("holds", "holds"):
            with self.subTest(table=table):
                leaf = self.file.middle(table, LEAF)
                self.intact().zero(leaf)
                self.assertIn(ADVICE % table, self.offline(IO_ERROR, "--mend"))
                self.assertEqual(self.salvage(table)[kind], len(list(self.file.nodes(leaf))))
        self.assertEqual({one[1] for one in self.saved["holds"]}, {one[1] for one in self.whole["holds"]}, "those who would expire stay held")
        self.intact().zero(self.file.pages("pieces", LEAF)[0])
        self.assertIn(ADVICE % "pieces", self.save("--salvage", how="backup", status=IO_ERROR))
        self.assertEqual(list(self.salvage("pieces")), ["pictures"])

    def test_wrong_keys_hide_nobody_else(self):
        self.fill_and_use()
        first, *_ = list(self.file.nodes(self.file.pages("subjects", LEAF)[0]))[-1]
        key, end, _, _ = list(self.file.nodes(self.file.roots["subjects"]))[1]
        self.file.write(key, self.file.data[first:first + end - key])
        self.assertEqual(self.salvage("subjects"), {})
        self.intact().write(list(self.file.nodes(self.file.pages("tail", LEAF)[1]))[-1][0], b"\1")
        said = self.save("--salvage")
        self.assertLessEqual(check_salvage(self.whole, contents(self.path("saved"), self.path("seal.key")), said).get("subjects", 0), 1)

    def test_a_segment_without_its_head(self):
        self.fill_and_use(people=4100, pictures=0)
        self.file.zero(self.file.pages("segments", LEAF)[0])
        self.assertLess(self.salvage("segments").get("subjects", 0), 1000)

    def test_a_file_that_is_cut_off(self):
        self.fill_and_use()
        last = max(page for root in self.file.roots.values() if root > 0 for page, _ in self.file.below(root))
        for end in last, last * 99 // 100, last * 9 // 10:
            os.truncate(self.intact().path, end * self.file.size + 100)
            places = [(leaf, self.file.number(value) * flags) for table in ("subjects", "tail", "front_tail")
                      for leaf in self.file.pages(table, LEAF) for _, value, _, flags in self.file.nodes(leaf)]
            self.assertLessEqual(self.salvage(".*").get("subjects", 0), sum(max(pages) >= end for pages in places))
        self.intact()
        self.serve()
        os.truncate(self.file.path, 2 * self.file.size)
        self.assertEqual(self.daemon.process.wait(WAIT), IO_ERROR)
        self.assertRegex(self.daemon.log(), ADVICE % r"\w+")

    def test_a_damaged_free_list_stops_the_start_and_no_backup(self):
        self.fill_and_use()
        self.file.zero(self.file.middle("free", LEAF))
        self.assertIn(ADVICE % "free", self.offline(IO_ERROR))
        self.save("--salvage", how="backup")
        self.load("restore")
        self.save()
        self.assertEqual(contents(self.path("saved"), self.path("seal.key")), self.whole)

    def test_the_daemon_serves_the_others(self):
        self.fill_and_use()
        leaf = self.file.middle("subjects", LEAF)
        for page in leaf, self.file.pages("audit", LEAF)[0], self.file.pages("changes", LEAF)[0]:
            self.file.zero(page)
        self.serve()
        wait_for(lambda: self.daemon.events("page_damaged") == 3, "the patrol")
        self.assertRegex(self.daemon.log(), 'page_damaged.*"subjects".*promote the peer')
        answers = [self.desk("Enrolment.GetSubject", subject_id=subject) for _, subject in self.whole["subjects"]]
        self.assertEqual([one for one in answers if isinstance(one, str)], ["STORE_CORRUPT"] * len(list(self.file.nodes(leaf))))
        self.assertIn("table subjects: page %d is damaged" % leaf, self.offline(IO_ERROR, "--fsck"))
        self.assertIn("missing: 0 galleries, %d subjects" % answers.count("STORE_CORRUPT"), self.save("--salvage"))

    def test_the_others_expire(self):
        """A few people stay in the leaves beside the lost one, which LMDB would have to refill from it."""
        self.fill(seconds=-10)
        file = LmdbFile(self.path("store/data.mdb"))
        leaf = file.middle("images", LEAF)
        file.zero(leaf)
        self.serve()
        self.close_replay(self.daemon)
        wait_for(lambda: not getattr(self.desk("Admin.RunRetention", purpose="office"), "more", True), "the expiry")
        left = self.desk.does("Admin.GetGallery", purpose="office", name="people").gallery.subjects
        self.assertIn(left - HELD, range(1, len(list(file.nodes(leaf))) + 40))

    def test_wrong_headers_stop_no_erasure_and_are_mended(self):
        self.fill_and_use()
        for n, page in enumerate(sorted(self.file.pages("pieces", RUN))[::3]):
            self.file.flip(page, (0, 3, 80, 82, 96, 97, 99, 102)[n % 8])
        self.assertRegex(self.offline(IO_ERROR, "--fsck"), "(?s)table pieces: page .* has a wrong header.*--mend")
        self.serve()
        for n in range(HELD, HELD + 10):
            self.desk.does("Enrolment.DeleteSubject", subject_id="S%d" % n)
        self.daemon.stop()
        self.assertIn("are rewritten", self.offline(0, "--mend"))
        self.save()
        self.assertEqual(len(contents(self.path("saved"), self.path("seal.key"))["pictures"] & self.whole["pictures"]), PEOPLE - 10)

    def test_the_patrol_reads_pictures(self):
        self.fill(held=0)
        file = LmdbFile(self.path("store/data.mdb"))
        pieces = {int.from_bytes(file.data[key:value], "big"): file.number(value)
                  for leaf in file.pages("pieces", LEAF) for key, value, _, _ in file.nodes(leaf)}
        one, other, *_ = (pieces[file.number(stub + 16)] for _, stub, _, _ in file.nodes(file.middle("images", LEAF)))
        file.write(one * file.size + 1000, bytes(512))
        file.zero(other)
        self.serve()
        wait_for(lambda: self.daemon.log().count('"kind":"picture"') == 2 and self.daemon.events("page_damaged") == 1, "the patrol")
        self.daemon.stop()
        self.offline(0, "--mend", "--erase-damaged")

    def use_failing_disk(self):
        self.enterContext(mock.patch.dict(os.environ, preloaded(BUILD + "/tests/e2e/unreadable.so")))

    def test_an_unreadable_picture_stops_nobody_and_may_return(self):
        self.fill_and_use(people=20, pictures=20, held=0)
        self.use_failing_disk()
        page = self.file.pages("pieces", RUN)[0]
        self.file.make_unreadable(page)
        self.serve()
        wait_for(lambda: self.daemon.events("page_damaged") and self.daemon.events("pages_unreadable"), "the patrol")
        answers = [self.desk("Enrolment.DeleteSubject", subject_id="S%d" % n) for n in range(20)]
        self.assertEqual([one for one in answers if isinstance(one, str)], ["STORE_CORRUPT"])
        self.daemon.stop()
        advice = "the disk cannot read page %d; promote the peer" % page
        self.assertRegex(self.offline(IO_ERROR, "--fsck"), "(?s)picture.*" + advice)
        self.assertIn(advice, self.offline(IO_ERROR, "--mend", "--erase-damaged"))
        self.assertIn(advice, self.save(how="backup", status=IO_ERROR))
        self.save("--salvage", how="backup")
        os.unlink(self.file.path + ".unreadable")
        self.offline(0, "--fsck")
        self.empty()
        self.offline(0, "--restore=" + self.path("saved"), "--key=" + self.path("seal.key"), "--salvage")
        self.assertIn("1 erased", self.offline(0, "--mend", "--erase-damaged"))

    def test_unreadable_pages_of_trees_are_lost_pages(self):
        self.fill_and_use()
        self.use_failing_disk()
        self.serve()
        leaf = self.file.middle("subjects", LEAF)
        self.file.make_unreadable(leaf)
        lost = len(list(self.file.nodes(leaf)))
        wait_for(lambda: [self.desk("Enrolment.GetSubject", subject_id=one) for _, one in self.whole["subjects"]].count("STORE_CORRUPT") == lost,
                 "the error of the disk")
        self.daemon.stop()
        self.assertEqual(self.salvage("subjects")["subjects"], lost)
        for table, page, pages in ("free", self.file.roots["free"], 1), ("main", self.file.roots["main"], 1), ("main .meta page.", 0, 2):
            with self.subTest(table=table):
                self.intact().make_unreadable(page, pages)
                self.assertEqual(self.salvage(table), {})


if __name__ == "__main__":
    unittest.main(verbosity=2)
