#!build/venv/bin/python3 -B
# Tier: quick
"""A store that is dumped and loaded under another key answers as before; the format is read here as docs/formats.md#dumps says it."""
import hashlib
import os
import re
import struct
import subprocess
import unittest

import support  # noqa: F401
from dumps import framed, records, seal, unseal
from harness import PACK, WAIT, dimension
from messages import admin, common, dump, enrolment, matching
from served import ADMIN, ENROLMENT, MATCHING, POLICY, Client, Served, pack_with, read

FLOATS = "<%df" % dimension()
HOLDS = """  - name: court
    legal_basis: test
    classes: [admin]
    operations: [hold, read]
    galleries: [people]
    priority: bulk
"""


class DumpTest(Served):
    workers = 1
    policy = POLICY + HOLDS

    def configuration(self, more=""):
        return super().configuration(more).replace(PACK, pack_with(self))  # scores are cosines

    def setUp(self):
        super().setUp()
        for name in ("archive", "other"):
            self.key_pair(name)
        self.probes = [common.Probe(template=self.lane.extract(data)) for data in self.ada + self.strangers]
        one, two, *others = self.probes
        self.lane.enrol("ada", one, encounter_id="first", encounter_type="visit", site="hall")
        self.lane.enrol("ada", two, "again", encounter_id="second")
        for n, probe in enumerate(others):
            self.lane.enrol("stranger-%d" % n, probe)
        self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(
            purpose="office", request_id="others", name="others"), admin.CreateGalleryResponse)
        self.office.call(ADMIN + "PlaceLegalHold", admin.PlaceLegalHoldRequest(
            purpose="court", request_id="hold", gallery="people", subject_id="ada", matter="case 1"), admin.PlaceLegalHoldResponse)

    def bad(self, status, text, *arguments):
        done = self.biomatchd(*arguments)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertIn(text, done.stderr)
        self.assertEqual(os.listdir(self.path("store")), ["unfinished"])

    def dump(self, name="dump"):
        return self.offline("--dump=" + self.path(name), "--key=" + self.path("archive.pub"))

    def load(self, name="dump"):
        return "--load=" + self.path(name), "--key=" + self.path("archive.key")

    def answers(self):
        """What a client sees of the store."""
        found = [self.lane.identify(probe) for probe in self.probes]
        held = [self.lane.call(ENROLMENT + "GetSubject", enrolment.GetSubjectRequest(
            purpose="gate", gallery="people", subject_id=subject), enrolment.GetSubjectResponse) for subject in ("ada", "stranger-0")]
        verified = [self.lane.call(MATCHING + "Verify", matching.VerifyRequest(
            purpose="gate", gallery="people", subject_id="ada", probe=probe), matching.VerifyResponse) for probe in self.probes]
        return ([[(c.subject_id, c.encounter_id, round(c.raw.score, 4)) for c in f.candidates] for f in found],
                [(h.subject_id, [e.SerializeToString() for e in h.encounters], h.legal_hold) for h in held],
                [(v.decision, v.encounter_id, round(v.raw.score, 4)) for v in verified])

    def test_load_under_another_key(self):
        before = self.answers()
        told = self.dump()
        self.assertIn("dump of 2 galleries, %d subjects, %d encounters" % (len(self.probes) - 1, len(self.probes)), told)
        self.assertEqual(os.stat(self.path("dump")).st_mode & 0o777, 0o600)
        self.assertEqual(self.daemon.stop(), 0)
        self.empty_store()
        os.unlink(self.path("store.key"))
        self.cert("key", self.path("store.key"))
        self.assertIn("loaded and checked, 2 galleries", self.offline(*self.load()))
        self.assertEqual(sorted(os.listdir(self.path("store"))), ["backup.copy-suspended", "data.mdb"])
        # Templates that were handed out are sealed under the key that is gone.
        self.daemon = self.start()
        self.close_replay(self.daemon)
        self.lane, self.office = (Client(self, self.daemon.port, name) for name in ("lane", "admin"))
        self.probes = [common.Probe(template=self.lane.extract(data)) for data in self.ada + self.strangers]
        self.assertEqual(self.answers(), before)
        holds = self.office.call(ADMIN + "ListLegalHolds", admin.ListLegalHoldsRequest(
            purpose="court", gallery="people", subject_id="ada"), admin.ListLegalHoldsResponse).holds
        self.assertEqual([hold.matter for hold in holds], ["case 1"])
        self.assertEqual(self.daemon.stop(), 0)
        self.assertIn("good", self.offline("--fsck"))

    def test_documented_format(self):
        self.dump()
        with open(self.path("dump"), "rb") as file:
            sealed = file.read()
        for secret in (b"stranger-0", b"case 1", b"people"):
            self.assertNotIn(secret, sealed)
        with open(self.path("archive.key"), "rb") as key:
            stream = unseal(sealed, key.read())
        found = list(records(stream))
        kinds = [record.WhichOneof("kind") for _, record in found]
        self.assertEqual((kinds[0], kinds[-1]), ("header", "end"))
        self.assertEqual(found[0][1].header.format, "biomatch-dump-1")
        self.assertEqual([record.gallery.name for _, record in found if record.HasField("gallery")], ["others", "people"])
        subjects = {record.subject.subject_id: record.subject for _, record in found if record.HasField("subject")}
        ada = subjects["ada"]
        self.assertEqual([(e.facts.encounter_id, e.facts.encounter_type, e.facts.site) for e in ada.encounters],
                         [("first", "visit", "hall"), ("second", "", "")])
        self.assertEqual([hold.matter for hold in ada.holds], ["case 1"])
        # Templates of unit length, whose products are the scores.
        one, two = (struct.unpack(FLOATS, encounter.template) for encounter in ada.encounters)
        self.assertAlmostEqual(sum(x * x for x in one), 1, places=5)
        alike = self.lane.call(MATCHING + "Compare", matching.CompareRequest(
            purpose="gate", probe=self.probes[0], reference=self.probes[1]), matching.CompareResponse).raw.score
        self.assertAlmostEqual(sum(x * y for x, y in zip(one, two)), alike, places=5)
        at, end = found[-1]
        self.assertEqual((end.end.galleries, end.end.subjects, end.end.encounters), (2, len(subjects), len(self.probes)))
        self.assertEqual(end.end.sha256, hashlib.sha256(stream[:at]).digest())

    def test_subject_in_an_odd_spelling(self):
        """Earlier versions stored such ids, and they stay reachable."""
        self.dump()
        self.assertEqual(self.daemon.stop(), 0)
        found = [record for _, record in records(unseal(read(self.path("dump")), read(self.path("archive.key"))))]
        next(record for record in found if record.subject.subject_id == "stranger-0").subject.subject_id = "odd\r"
        seal(self.path("odd"), self.reckoned([framed(record) for record in found[:-1]], found[-1]), read(self.path("archive.pub")))
        self.empty_store()
        self.offline(*self.load("odd"))
        self.daemon = self.start()
        self.close_replay(self.daemon)
        lane, face = Client(self, self.daemon.port, "lane"), self.probes[2]
        self.assertEqual(lane.verify("odd\r", face).decision, common.DECISION_MATCH)
        self.assertEqual(len(lane.identify(face, filter=matching.IdentifyFilter(subject_ids=["odd\r"])).candidates), 1)
        self.assertEqual(lane.enrol("odd\r", face).outcome, enrolment.ENROL_OUTCOME_CREATED)

    def on_a_terminal(self, *words):
        """Returns the lines that stay on standard error, without their times, and standard output."""
        screen, terminal = os.openpty()
        with open(screen, "rb", 0) as reading, open(terminal, "wb", 0) as writing:
            done = subprocess.run([self.installed + "/biomatchd", "--config", self.path("biomatchd.yaml"), *words],
                                  stdout=subprocess.PIPE, stderr=writing, text=True, check=True, timeout=WAIT)
            writing.write(b"end\n")
            shown = b"".join(iter(reading.readline, b"end\r\n")).decode()
        return re.sub(r".*\x1b\[K(.*?),? \d+:\d\d:\d\d\r", r"\1", shown), done.stdout

    def test_only_a_terminal_gets_the_progress(self):
        public, private = ("--key=" + self.path("archive." + suffix) for suffix in ("pub", "key"))
        records, whole = r": [1-9]\d+ records read\n", r": 100 % of \d+\.\d MB\n"
        check = "checking the store" + records
        self.assertEqual(self.daemon.stop(), 0)
        for option, name, key, steps in (("--backup=", "backup", public, check + "writing the backup" + records + "reading the backup back:\n"),
                                         ("--dump=", "dump", public, check + "writing the dump" + records),
                                         ("--restore=", "backup", private, "restoring the backup" + whole + check),
                                         ("--load=", "dump", private, "loading the dump" + whole + check)):
            with self.subTest(option):
                if key == private:
                    self.empty_store()
                piped = self.biomatchd(option + self.path(name), key)
                self.assertEqual((piped.returncode, piped.stderr), (0, ""))
                os.remove(self.path("store/data.mdb" if key == private else name))
                shown, printed = self.on_a_terminal(option + self.path(name), key)
                self.assertRegex(shown, r"\A%s\Z" % steps)
                self.assertEqual(printed, piped.stdout)

    def test_a_store_in_the_way_is_kept_and_the_advice_works(self):
        self.dump()
        self.offline("--backup=" + self.path("backup"), "--key=" + self.path("archive.pub"))
        self.assertEqual(self.daemon.stop(), 0)
        data = self.path("store/data.mdb")
        for words in self.load(), ("--restore=" + self.path("backup"), self.load()[1]):
            before, done = read(data), self.biomatchd(*words)
            self.assertEqual((done.returncode, read(data) == before), (74, True), done.stderr)
            self.assertRegex(done.stderr, "store/data.mdb: a store is in the way.*stop its daemon, move this file.*keep the file.*another store.path")
            os.rename(data, self.path("aside.mdb"))
            self.offline(*words)

    def test_refused(self):
        self.dump()
        done = self.biomatchd(*self.load())
        self.assertEqual((done.returncode, "a store is in the way" in done.stderr), (74, True), done.stderr)
        self.assertEqual(self.daemon.stop(), 0)
        with open(self.path("dump"), "rb") as file:
            sealed = file.read()
        with open(self.path("archive.key"), "rb") as key:
            stream = unseal(sealed, key.read())
        self.empty_store()
        self.bad(74, "sealed to another key", "--load=" + self.path("dump"), "--key=" + self.path("other.key"))
        self.bad(78, "no X25519 private key", "--load=" + self.path("dump"), "--key=" + self.path("archive.pub"))
        self.bad(64, "--key", "--load=" + self.path("dump"))
        for n, damaged in enumerate((sealed[:-1], sealed[:3000], sealed[:4000] + bytes([sealed[4000] ^ 1]) + sealed[4001:], b"")):
            self.keep("damaged-%d" % n, damaged)
            self.bad(74, "damaged, not whole, or sealed to another key", *self.load("damaged-%d" % n))
        parts = [stream[at:following] for (at, _), (following, _) in zip(records(stream), list(records(stream))[1:] + [(len(stream), 0)])]
        last = list(records(stream))[-1][1]
        for n, wrong in enumerate((
                b"".join(parts[1:]), b"".join(parts[:-1]), b"".join(parts[:3] + parts[4:]), b"".join(parts) + parts[1],
                parts[0] + parts[3] + b"".join(parts[1:]), b"".join(parts[:4]) + parts[3] + b"".join(parts[4:]),
                b"\x00\x30\x00\x01" + bytes(3 << 20), b"", stream.replace(b"biomatch-dump-1", b"biomatch-dump-2"),
                self.reckoned(parts[:3] + [self.without_template(parts[3])] + parts[4:-1], last),
                self.reckoned(parts[:3] + [self.of_length_two(parts[3])] + parts[4:-1], last))):
            self.seal("wrong-%d" % n, wrong)
            self.bad(74, "the dump is damaged", *self.load("wrong-%d" % n))
        other = dump.DumpRecord.FromString(parts[1][4:])
        other.gallery.model_digest = bytes(32)
        self.seal("model", self.reckoned([parts[0], framed(other)] + parts[2:-1], last))
        done = self.biomatchd(*self.load("model"))
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("another model", done.stderr)
        self.assertEqual(os.listdir(self.path("store")), ["unfinished"])
        self.offline(*self.load())

    def keep(self, name, data):
        with open(self.path(name), "wb") as file:
            file.write(data)

    def seal(self, name, stream):
        seal(self.path(name), stream, read(self.path("archive.pub")))

    def reckoned(self, parts, last):
        """With an end that agrees with what comes before it."""
        before = b"".join(parts)
        end = dump.DumpRecord.FromString(last.SerializeToString())
        end.end.sha256 = hashlib.sha256(before).digest()
        return before + framed(end)

    def changed(self, part, template):
        record = dump.DumpRecord.FromString(part[4:])
        record.subject.encounters[0].template = template(record.subject.encounters[0].template)
        return framed(record)

    def without_template(self, part):
        return self.changed(part, lambda template: template[4:])

    def of_length_two(self, part):
        return self.changed(part, lambda template: struct.pack(FLOATS, *(2 * x for x in struct.unpack(FLOATS, template))))


if __name__ == "__main__":
    unittest.main(verbosity=2)
