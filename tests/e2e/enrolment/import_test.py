#!build/venv/bin/python3 -B
# Build: release
"""Lists and folders as offices have them, imported by the command line."""
import calendar
import csv
import hashlib
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import time
import unittest
from typing import Any

import grpc
from PIL import Image

import support  # noqa: F401
from drawn import Crowd, Seal
from guarded import send
from harness import BUILD, ROOT, WAIT, needs, run, wait_for
from messages import common, enrolment
from releases import PREVIOUS
from scans import scan
from served import ENROLMENT, PEOPLE, POLICY, Served, read

ADA = PEOPLE + "/ada/01.jpg"
BLIND = "  - {name: blind, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, galleries: [people], priority: bulk%s}\n"
OTHERS = """  - {name: careful, legal_basis: test, classes: [lane], operations: [enrol, read, update, delete], pictures: files, galleries: [people, others]}
  - {name: stage, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, galleries: [people], rehearsal: true}
  - {name: reader, legal_basis: test, classes: [lane], operations: [read], galleries: [people]}
"""


def day(text: str) -> int:
    return calendar.timegm(time.strptime(text, "%Y-%m-%d"))


class ImportTest(Served):
    policy = POLICY + BLIND % "" + OTHERS
    workers = 1

    def setUp(self) -> None:
        super().setUp()
        self.seal = Seal(self.path("store.key"))
        # Any two of these match, but not so clearly that an import names them.
        self.crowd = Crowd(0.5)

    def command(self, *words: str, purpose: str = "gate") -> list[str]:
        return [BUILD + "/biomatch", *words, "--purpose=" + purpose, "--timeout=3m", *self.client_options(self.daemon.port, "lane", "localhost")]

    def cli(self, *words: str, status: int = 0, purpose: str = "gate", cwd: str = ".") -> str:
        done = run(*self.command(*words, purpose=purpose), cwd=self.path(cwd), errors="replace")
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def enrol(self, *options: str, **how: Any) -> str:
        return self.cli("enrol", "people", "photos", *options, **how)

    def counts(self, *options: str, **how: Any) -> tuple[int, int, int]:
        summary = json.loads(self.enrol("--json", *options, **how))
        return summary["created"], summary["skipped"], summary["exists"]

    def put(self, *names: str) -> None:
        """Templates, which cost no face worker."""
        for name, face in zip(names, self.crowd.people(len(names))):
            self.template = self.seal.probe(face).template
            os.makedirs(os.path.dirname(self.path("photos/" + name)), exist_ok=True)
            with open(self.path("photos/" + name), "wb") as file:
                file.write(b"biomatch template 1\n" + self.template.SerializeToString())

    def test_uncompressed_scans(self) -> None:
        """Together they have more bytes than a connection may hold."""
        os.mkdir(self.path("photos"))
        for name, photograph, kind in zip("abcd", (*self.ada[:2], *self.strangers[:2]), ("TIFF", "BMP") * 2):
            with open(self.path(f"photos/{name}.{kind.lower()}"), "wb") as file:
                file.write(scan(photograph, kind))
        self.assertRegex(self.cli("compare", "photos/a.tiff", "photos/b.bmp"), r"\bMATCH")
        os.remove(self.path("photos/b.bmp"))
        self.assertEqual(self.counts("--flat"), (3, 0, 0))

    def stored(self, subject: str) -> Any:
        """The only encounter of a subject."""
        request = enrolment.GetSubjectRequest(purpose="gate", gallery="people", subject_id=subject)
        encounter, = self.lane.call(ENROLMENT + "GetSubject", request, enrolment.GetSubjectResponse).encounters
        return encounter

    def report(self) -> list[dict[str, str]]:
        with open(self.path("people.report.csv"), encoding="utf-8-sig", newline="") as file:
            return list(csv.DictReader(file))

    def test_lists(self) -> None:
        self.put("九龍.JPG", "old/Zu\u0308rich, 3.jpg")
        for encoding, text, options in (
                ("utf-8", 'file,subject,captured,site\n九龍.JPG,HK/2,2024-01-31,\n"old/Zürich, 3.jpg",00123,2023-12-05,port\n', []),
                ("utf-8-sig", "Photographs;;\r\n\r\nFile;Reference;Date;Site\r\n九龍.jpg;ＨＫ/2;31.01.2024\r\n"
                              "C:\\photos\\old\\Zürich, 3.jpg;00123\u00a0;05.12.2023;port\r\n;;\r\n", []),
                ("utf-16", "captured\tfile\tid\tsite\n12/5/2023\told/Zürich, 3.jpg\t00123\tport\n1/31/2024\t九龍.jpg\tHK/2", []),
                ("gbk", "file;號碼;captured;site\n九龍.jpg;HK/2;2024年1月31日\nold/Zürich, 3.jpg;00123;05/12/2023;port",
                 ["--encoding=gbk", "--column=subject=號碼", "--dates=dmy"])):
            with open(self.path("people.csv"), "wb") as file:
                file.write(text.encode(encoding))
            self.assertEqual(self.counts("--list=people.csv", "--site=hall", "--enrol-erased", *options), (2, 0, 0), encoding)
            self.assertEqual(self.counts("--list=people.report.csv"), (0, 2, 0))
            for subject, captured, site in (("HK/2", "2024-01-31", "hall"), ("00123", "2023-12-05", "port")):
                found = self.stored(subject)
                self.assertEqual((found.captured_at.seconds, found.site), (day(captured), site), encoding)
                self.cli("subject", "delete", "people", subject)
        self.assertIn("line 1 is not in the encoding UTF-8", self.enrol("--list=people.csv", status=6))

    def test_corrections(self) -> None:
        self.put("a", "b", "c", "d", "e", "stray", "notes.txt")
        self.write("people.csv", "file,subject,captured\na,=1+1,2024-01-31\nb,007,01/02/2024\nlost,C,\nd,1.23E+11,\ne,Doe, J,2024-01-31\n")
        said = self.enrol("--list=people.csv", "--dry-run", status=4)
        for line in ('row 3, b: "01/02/2024" may have the day or the month first', "row 4, lost: the folder has no such file",
                     "row 5, d: a spreadsheet has rounded", "row 6, e: the row has more cells", "stray: no row names", "to be sent   1"):
            self.assertIn(line, said)
        self.assertFalse(os.path.exists(self.path("people.report.csv")))
        self.assertEqual(self.counts("--list=people.csv", status=4), (1, 0, 0))
        self.assertEqual([(row["subject"], row["reason"]) for row in self.report()],
                         [("'=1+1", ""), ("'007", "DATE_AMBIGUOUS"), ("C", "FILE_MISSING"), ("'1.23E+11", "SUBJECT_INVALID"),
                          ("", "ROW_INVALID"), ("", "ROW_MISSING"), ("", "ROW_MISSING")])
        text = read(self.path("people.report.csv")).decode()
        for wrong, right in (("01/02/2024", "2024-02-01"), ("\nc,,", "\nc,C,"), ("'1.23E+11", "D"),
                             ("\ne,,J", "\ne,E,"), ("stray,,", "stray,S,")):
            text = text.replace(wrong, right)
        self.write("fixed.csv", "\n".join(line for line in text.splitlines() if not line.startswith("lost")))
        self.assertIn("would overwrite the list", self.enrol("--list=fixed.csv", "--report=./fixed.csv", status=2))
        self.assertEqual(self.counts("--list=fixed.csv"), (5, 1, 0))
        self.assertEqual(self.stored("007").captured_at.seconds, day("2024-02-01"))
        self.write("people.csv", "file,subject\na,A\na,B\n")
        self.assertIn("row 3, a: row 2 has the same file for another subject", self.enrol("--list=people.csv", "--dry-run", status=3))

    def test_lists_that_would_join_or_lose_people(self) -> None:
        self.put("a", "b", "c")
        for ids in (("001", "002", "003"), ("7", "12", "Total"), ("1", "2", "3")):
            self.write("people.csv", "ID,HKID,Photo\n%s,A1,a\n%s,B2,b\n%s,C3,c\n" % ids)
            self.assertIn('"ID" looks like row numbers, and "HKID" may have', self.enrol("--list=people.csv", status=6))
        for heading in ("ID", "HKID"):
            self.enrol("--list=people.csv", "--dry-run", "--column=subject=" + heading)
        for text, reasons in (("a,0,\nb,nan,\nc,1234567.0,\n", ["SUBJECT_INVALID"] * 3),
                              ("a,A,1900-01-01\nb,B,1970-01-01 08:00\nc,C,1899-12-30\n", ["DATE_INVALID"] * 3),
                              ('a,A,"\nb,B,\nc,C,"\n', ["ROW_INVALID", "ROW_MISSING", "ROW_MISSING"])):
            self.write("people.csv", "file,subject,captured\n" + text)
            self.assertEqual(self.counts("--list=people.csv", status=4), (0, 0, 0))
            self.assertEqual([row["reason"] for row in self.report()], reasons)
        self.put("nan/1")
        self.assertIn("nan/1: the name of its folder stands for a missing", self.enrol("--dry-run", status=4))

    def test_other_times_of_capture(self) -> None:
        data = read(ADA)
        xmp = b'http://ns.adobe.com/xap/1.0/\0<rdf:Description xmp:CreateDate="2024-01-31T08:00:00+08:00"/>'
        for name, who, tags in (("created", "bea", {0x9004: "2024:01:31 08:00:00", 0x9012: "+08:00"}), ("reset", "fay", {0x9003: "2000:01:01 00:03:12"})):
            exif = Image.Exif()
            exif[0x8769] = tags
            os.makedirs(self.path("photos/" + name))
            with Image.open(PEOPLE + "/%s/01.jpg" % who) as image:
                image.save(self.path("photos/%s/1.jpg" % name), exif=exif.tobytes())
        os.mkdir(self.path("photos/xmp"))
        with open(self.path("photos/xmp/1.jpg"), "wb") as file:
            file.write(data[:2] + b"\xff\xe1" + (len(xmp) + 2).to_bytes(2, "big") + xmp + data[2:])
        self.assertIn("undated      1 count as captured today", self.enrol())
        self.assertEqual({self.stored(name).captured_at.seconds for name in ("created", "xmp")}, {day("2024-01-31")})

    def test_exif(self) -> None:
        self.put("undated/1")
        exif = Image.Exif()
        exif[0x8769] = {0x9003: "2024:01:31 08:00:00", 0x9011: "+08:00"}
        for form, who in ("jpg", "ada"), ("png", "bea"), ("webp", "fay"):
            os.mkdir(self.path("photos/" + form))
            with Image.open(PEOPLE + "/%s/01.jpg" % who) as image:
                image.save(self.path("photos/%s/1.%s" % (form, form)), exif=exif.tobytes())
        self.assertIn("undated      1 count as captured today", self.enrol())
        self.assertEqual({self.stored(form).captured_at.seconds for form in ("jpg", "png", "webp")}, {day("2024-01-31")})

    def test_the_service_is_asked(self) -> None:
        self.put("A/1", "B/1")
        self.assertEqual(self.counts(), (2, 0, 0))
        for purpose, counts in (("gate", (1, 1, 0)), ("blind", (1, 0, 1))):
            self.cli("subject", "delete", "people", "A")
            self.assertEqual(self.counts("--enrol-erased", purpose=purpose), counts)
        self.assertIn("A/1: it is stored with another type", self.enrol("--type=registration", status=3))
        self.assertEqual(self.stored("A").encounter_type, "")

        # What version 0.1.0 imported is recognised, also by a purpose that may not read.
        shutil.rmtree(self.path("photos"))
        self.put("old/1")
        probe = common.Probe(template=self.template)
        request = enrolment.EnrolRequest(purpose="blind", gallery="people", subject_id="old", reference=probe, encounter={"site": "s"})
        name = hashlib.sha256(request.SerializeToString() + b"1").hexdigest()[:32]
        self.lane.enrol("old", probe, encounter_id=name)
        self.write("photos.enrol.jsonl", json.dumps({"file": "old/1", "request_id": name, "outcome": "CREATED"}))
        self.assertEqual(self.counts("--site=s", purpose="blind"), (0, 0, 1))

    def left_out(self, *options: str) -> dict[str, str]:
        """Returns why a dry run omits each file. A purpose that may not read omits the same, and learns no more."""
        said = self.enrol("--dry-run", *options, purpose="careful", status=3)
        why = dict(re.findall(r"^(.*): (.*) at 2\S+(?: this one has no later date,)? and is left out$", said, re.M))
        said = self.enrol("--dry-run", *options, purpose="blind", status=3)
        self.assertEqual(set(re.findall(r"^(.*): \S+ or this picture was erased earlier, and is left out$", said, re.M)), set(why))
        return why

    def change(self, rpc: str, subject: str, **fields: Any) -> Any:
        return send(self.lane, rpc, purpose="careful", gallery="people", subject_id=subject, **fields)

    def test_a_deleted_colleague(self) -> None:
        self.put("A/1", "A/2", "B/1")
        self.write("people.csv", "file,subject\nA/1,A\nA/2,A\nB/1,B\n")
        self.assertNotRegex(self.enrol(), "erased|not checked")
        self.change("DeleteSubject", "A")
        # With the option, the outcomes and the exit status are those of a first import.
        self.assertRegex(self.enrol("--dry-run", "--enrol-erased"), r"A/1: A was deleted at \S+, and would be enrolled again")
        self.assertRegex(self.enrol("--list=people.csv", "--enrol-erased"), r"(?s)row 3, A/2: A was deleted at \S+, and is enrolled again.*brought back +2")
        self.assertEqual([(row["outcome"], row["reason"]) for row in self.report()], [("CREATED", "ERASED_BEFORE")] * 2 + [("EXISTS", "")])

        self.change("DeleteSubject", "A")
        for purpose, source in itertools.product(("blind", "gate"), ([], ["--list=people.csv"], ["--list=people.report.csv"])):
            summary = json.loads(self.enrol("--json", *source, purpose=purpose, status=3))
            self.assertEqual((summary["created"], summary["erased"], summary["left"]), (0, 2, 0))
        self.assertEqual([row["outcome"] for row in self.report()], ["ERASED", "ERASED", "EXISTS"])
        self.refused(grpc.StatusCode.NOT_FOUND, "NO_REFERENCE", "", self.stored, "A")
        summary = json.loads(self.enrol("--json", "--enrol-erased", purpose="careful"))
        self.assertEqual((summary["created"], summary["brought_back"], summary["warnings"]), (2, 2, 0))
        self.assertEqual(self.counts(purpose="careful"), (0, 3, 0))
        self.change("DeleteSubject", "A")
        self.cli("enrol", "people", "A", "photos/A/1", purpose="careful")
        self.assertEqual(re.findall(r"^(.*): a picture of A was deleted", self.enrol(purpose="careful", status=3), re.M), ["A/2"])
        shutil.rmtree(self.path("photos/A"))

        self.change("DeleteSubject", "B")
        asked: dict[str, Any] = {"gallery": "people", "rows": [{"subject_id": name} for name in ("A", "B", "never")]}
        self.assertEqual([one.row for one in send(self.lane, "FindErasures", purpose="gate", **asked).erased], [1])
        self.assertEqual(list(send(self.lane, "FindErasures", purpose="blind", **asked).erased), [enrolment.ErasedRow(row=1)])
        for purpose in "stage", "reader":
            self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "", send, self.lane, "FindErasures", purpose=purpose, **asked)
            self.assertRegex(self.enrol("--dry-run", purpose=purpose), "not checked +who was erased before: the purpose may not")
        self.assertFalse(send(self.office, "QueryAudit", purpose="office", gallery="people", subject_id="B", operations=["FindErasures"]).entries)

        self.daemon.stop()
        self.assertEqual(run(BUILD + "/biomatch", "key", "add", self.path("store.key")).returncode, 0)
        self.daemon = self.start()
        self.assertEqual(self.ask(self.daemon, "key", "rotate", "people"), 0)
        wait_for(lambda: self.daemon.events("gallery_reencoded"), "the end of the rotation")
        self.assertEqual(self.left_out(), {"B/1": "B was deleted"})
        self.assertEqual(self.ask(self.daemon, "audit", "export", self.path("export")), 0)
        head = json.loads(run(BUILD + "/biomatch", "audit", "verify", "export", "--public-key=audit.pem", "--json", cwd=self.dir).stdout)["head"]
        self.assertEqual(self.ask(self.daemon, "audit", "prune", head), 0)
        self.assertEqual(self.left_out(), {"B/1": "B was deleted"})
        self.assertNotIn("not checked", self.enrol(purpose="careful", status=3))

    def test_a_flat_folder_under_a_purpose_that_only_enrols(self) -> None:
        self.put("A", "B")
        self.enrol("--flat", purpose="blind")
        self.change("DeleteSubject", "A")
        self.assertEqual(self.counts("--flat", purpose="blind", status=3), (0, 0, 1))
        self.refused(grpc.StatusCode.NOT_FOUND, "NO_REFERENCE", "", self.stored, "A")
        self.assertEqual(json.loads(self.enrol("--flat", "--json", "--enrol-erased", purpose="blind"))["brought_back"], 1)

    @needs("former")
    def test_the_released_command_leaves_erased_people_out(self) -> None:
        self.put("A/1", "B/1")
        self.enrol()
        self.change("DeleteSubject", "A")
        done = run(PREVIOUS + "/biomatch", *self.command("enrol", "people", "photos", "--json")[1:], cwd=self.dir)
        self.assertEqual((done.returncode, json.loads(done.stdout)["erased"]), (3, 1), done.stderr)

    def test_other_ways_to_leave(self) -> None:
        self.assertEqual(self.ask(self.daemon, "gallery", "create", "others"), 0)
        names = "MERGED", "MOVED", "PLACED", "EMPTIED", "STAYS", "VISITOR", "HEIR", "k-1"
        self.put(*(name + "/1" for name in names))
        self.enrol()
        first = {name: self.stored(name).encounter_id for name in names}
        self.assertEqual(self.ask(self.daemon, "gallery", "ids", "people", "--case=upper", "--ignore=-"), 0)
        self.put("STAYS/2", "n-2/1")
        self.enrol()
        self.change("MergeSubjects", "MERGED", target_subject_id="HEIR")
        self.change("MoveEncounter", "MOVED", encounter_id=first["MOVED"], target_subject_id="HEIR")
        self.change("UpdateEncounterGalleries", "PLACED", encounter_id=first["PLACED"], galleries=["others"])
        for name in "EMPTIED", "STAYS":
            self.change("DeleteEncounter", name, encounter_id=first[name])
        for name in "K1", "N2":
            self.change("DeleteSubject", name)
        # The service refuses an expiry that has passed while the command started.
        expire = self.command("encounter", "update", "people", "VISITOR", first["VISITOR"], "--expires=+2s", purpose="careful")
        wait_for(lambda: run(*expire).returncode == 0, "the new expiry")
        wait_for(lambda: self.daemon.events("retention"), "the expiry")
        self.put("K1/2", "STAYS/3", "VISITOR/2", "HEIR/2")
        self.assertEqual(self.left_out(), {
            **{name + "/1": name + " was merged or moved away" for name in ("MERGED", "MOVED", "PLACED")},
            "EMPTIED/1": "EMPTIED was deleted", "STAYS/1": "this picture of STAYS was deleted", "STAYS/3": "a picture of STAYS was deleted",
            **dict.fromkeys(("VISITOR/1", "VISITOR/2"), "a picture of VISITOR expired"),
            "k-1/1": "k-1 was deleted", "K1/2": "K1 was deleted", "n-2/1": "n-2 was deleted"})
        wait_for(lambda begun=int(time.time()): int(time.time()) > begun, "a second after the last loss")
        newer = self.left_out("--captured=" + time.strftime("%FT%TZ", time.gmtime(time.time())))
        self.assertEqual(newer.keys(), {"MERGED/1", "MOVED/1", "PLACED/1", "EMPTIED/1", "STAYS/1", "k-1/1", "K1/2", "n-2/1"})
        self.assertNotIn("erased", self.cli("enrol", "others", "photos", "--dry-run", purpose="careful"))

    def test_obstacles_that_are_gone(self) -> None:
        os.makedirs(self.path("photos/A"))
        shutil.copy(ADA, self.path("photos/A"))
        for minimum, status in ((", min_quality: {inter_eye_distance: 100, pose_yaw: 100, pose_roll: 100}", 3), ("", 0)):
            self.write("policy.yaml", POLICY + BLIND % minimum)
            self.assertEqual(self.ask(self.daemon, "reload", "--purpose=office"), 0)
            self.enrol(purpose="blind", status=status)
            self.cli("enrol", "people", "B", ADA, purpose="blind", status=status)
        self.put("C/1")
        for _ in range(3):
            for _ in range(2):
                self.assertIn("CREATED", self.cli("enrol", "people", "C", "photos/C/1"))
            self.stored("C")
            self.cli("subject", "delete", "people", "C")

    def test_one_file_too_many(self) -> None:
        self.put("K1/1", "K1/Thumbs.db", "Peru\u0301/1", "K5/2026/1", "M\udcfcller/1", "K6/secret")
        self.write("photos/K1/empty", "")
        os.symlink("nowhere", self.path("photos/K1/dead"))
        os.symlink("..", self.path("photos/K1/loop"))
        os.chmod(self.path("photos/K6/secret"), 0)
        for _ in range(2):
            said = self.cli("enrol", "people", ".", cwd="photos", status=4)
            for line in ("K1/empty: the file is empty", "K1/dead: it is a link to nothing", "K1/loop: Too many levels",
                         "K5/2026/1: move it", "ller/1: the name of its folder"):
                self.assertIn(line, said)
            self.assertEqual("K6/secret: this user has no permission" in said, os.geteuid() != 0)
        self.stored("K1")
        self.stored("Per\u00fa")
        self.assertIn(b"K5/2026/1", read(self.path("photos.enrol.jsonl")))
        self.assertRegex(self.cli("identify", "people", "photos", "--jobs=1", status=4), r"MATCH +K1/1 .*\nFAILED +K1/dead +FILE_UNREAD")

    def test_each_folder_is_read_once(self) -> None:
        """A link comes before its folder in the alphabet, and must not give the person its name."""
        self.put("K1/1")
        os.symlink("K1", self.path("photos/A"))
        for level in range(15):
            os.makedirs(self.path("maze/%d" % level))
            for link in "abcd":
                os.symlink("../%d" % (level + 1), self.path("maze/%d/%s" % (level, link)))
        os.mkdir(self.path("maze/15"))
        os.symlink("../maze/1", self.path("photos/maze"))
        self.assertIn("A: it leads to a folder that is read under another name", self.enrol(status=4))
        self.stored("K1")
        self.write("people.csv", "file,subject\nA/1,K1\n")
        self.assertEqual(self.counts("--list=people.csv"), (0, 1, 0))

    def test_a_list_with_an_endless_line(self) -> None:
        self.put("K1/1")
        done = run("bash", "-c", 'ulimit -f 20000; tr "\\0" a < /dev/zero | "$@"', "-", *self.command("enrol", "people", "photos", "--list=/dev/stdin"),
                   cwd=self.dir)
        self.assertIn("line 1 is too long; a row has at most 256 KiB", done.stderr)

    def test_interruptions(self) -> None:
        """The report is a pipe that nobody empties, so the run cannot end before its signal."""
        names = ["%0100d" % n for n in range(1100)]
        self.crowd = Crowd(0)
        self.put(*names)
        self.write("people.csv", "file,subject\n" + "".join("%s,%s\n" % (name, name) for name in names))
        for how, status in ((signal.SIGKILL, -9), (signal.SIGINT, 130)):
            with subprocess.Popen(self.command("enrol", "people", "photos", "--list=people.csv", "--report=/dev/stderr"), cwd=self.dir,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
                pipe = process.stderr
                assert pipe
                lines = [pipe.readline(), pipe.readline()]
                process.send_signal(how)
                lines += pipe.readlines()
                self.assertEqual(process.wait(WAIT), status)
        self.assertEqual(len(lines), 1 + len(names))
        left = sum(b"NOT_DONE" in line for line in lines)
        self.assertGreater(left, 0)
        created, skipped, _ = self.counts("--list=people.csv")
        self.assertTrue(0 < created <= left and created + skipped == len(names), (created, skipped, left))
        shown = self.ask_for(self.daemon, "gallery", "show", "people", "--purpose=office", "--json").stdout
        self.assertEqual(json.loads(shown)["gallery"]["encounters"], len(names))


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
