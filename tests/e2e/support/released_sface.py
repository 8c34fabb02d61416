"""How a release leaves a store of SFace, for released_sface_test.py."""
from __future__ import annotations

import base64
import json
import os
import random
import re
import shutil
import signal
import tarfile
import time

from harness import BUILD, SFACE, run, wait_for
from released_store import Answer, ReleasedPlace, Writer, probe, unit

# With ada, who comes first, they fill one segment of 4,096 rows. A subject has two different templates, so the file is small.
SUBJECTS = ["person-%d" % n for n in range(66)]
ENCOUNTERS = 64
ERASED = SUBJECTS[7]
DIMENSION = 128
PICTURES = ("gwen", "fay")
LINKS = ("chain/0.backup", "chain/1.backup", "chain/2.backup")
FILES = ("store/data.mdb", "store.key", "backup.pub", "chain", "archive", "manifest.yaml", "sface.json")
OFFICER: Answer = {"purpose": "work", "officer": "chan", "rank": 1}


def face(subject: str, encounter: int) -> bytes:
    chance = random.Random("%s/%d" % (subject, encounter % 2))
    return unit([chance.random() - 0.5 for _ in range(DIMENSION)])


class Sface(ReleasedPlace):
    pack = SFACE

    def configuration(self, more: str = "") -> str:
        return super().configuration(more + "changes:\n  entries: 1\n")

    def link(self, name: str) -> str:
        return self.offline("--backup=" + self.path(name), "--incremental=" + self.path("chain/index"), "--key=" + self.path("backup.pub"))

    def archive(self) -> None:
        self.biomatch("audit", "archive", self.path("archive"), "--public-key=" + self.path("audit.pem"))

    def in_archive(self, command: str, *words: str) -> str:
        done = run(BUILD + "/biomatch", "audit", command, self.path("archive"), *words, "--public-key=" + self.path("audit.pem"))
        self.assertEqual(done.returncode, 0, (command, done.stdout, done.stderr))
        return str(done.stdout)

    def archived_of_erased(self) -> list[str]:
        """Returns the numbers of the archived entries about the erased subject."""
        return re.findall(r"^ *(\d+) ", self.in_archive("find", "residents", ERASED, "--store-key=" + self.path("store.key")), re.M)

    def decisions(self) -> Answer:
        """ada is in the sealed segment, and bea behind it."""
        seen: Answer = {}
        for subject, picture in (("ada", "ada/02.jpg"), ("ada", "lena/01.jpg"), ("bea", "ada/02.jpg"), (ERASED, "ada/02.jpg")):
            found = self.call("Matching", "Verify", purpose="gate", gallery="residents", subject_id=subject, probe=probe(picture))
            seen["verify %s by %s" % (subject, picture)] = [found.get(key) for key in ("decision", "reason", "encounter_id")]
        probes = {"ada": probe("ada/02.jpg")}
        for subject in ("bea", SUBJECTS[0], SUBJECTS[8], SUBJECTS[-1]):
            stored = self.call("Enrolment", "ReadTemplate", purpose="clerk", gallery="residents", subject_id=subject, encounter_id="e1")
            probes[subject] = {"template": stored["template"]}
        for subject, shown in probes.items():
            found = self.call("Matching", "Identify", purpose="gate", galleries=["residents"], probe=shown)
            self.assertEqual(found["candidates"][0]["subject_id"], subject)
            seen["identify " + subject] = [found["decision"], found["basis"]["model"]]
        return seen

    def cases(self) -> Answer:
        """Returns each case, with the sample person whose file equals its picture. An open case shows no picture."""
        seen: Answer = {}
        for state in ("OPEN", "CLAIMED", "DECIDED"):
            for case in self.call("Case", "ListCases", "admin", purpose="work", state="CASE_STATE_" + state).get("cases", []):
                found = self.call("Case", "GetCase", "admin", purpose="work", case_id=case["case_id"])
                shown = [name for name in PICTURES if found.get("image", {}).get("data") == probe(name + "/01.jpg")["image"]["data"]]
                seen[case["case_id"]] = {"case": found["found"], "picture": shown}
        return seen

    def look(self) -> Answer:
        """Returns what users see of the store."""
        self.assertEqual(self.daemon.metrics()['biomatch_gallery_segments{gallery="residents"}'], 1)
        for name in PICTURES:
            image = self.call("Enrolment", "GetImage", purpose="visit", gallery="visitors", subject_id=name, encounter_id="arrival")
            self.assertEqual(base64.b64decode(image["data"]), base64.b64decode(probe(name + "/01.jpg")["image"]["data"]))
        galleries = self.call("Admin", "ListGalleries", "admin", purpose="office")["galleries"]
        return {"galleries": {each["name"]: [each["subjects"], each["encounters"]] for each in galleries},
                "decisions": self.decisions(), "cases": self.cases()}


class SfaceWriter(Sface, Writer):
    """The release that makes it."""

    def create(self, name: str) -> None:
        self.write_call("Admin", "CreateGallery", "admin", purpose="office", request_id="create-" + name, name=name)

    def load_crowd(self) -> None:
        self.empty_store()
        self.serve()
        self.create("residents")
        self.enrol("residents", "ada", "ada/01.jpg", encounter_id="card")
        self.end()
        os.unlink(self.path("dump"))
        self.offline("--dump=" + self.path("dump"), "--key=" + self.path("backup.pub"))
        self.load_residents({subject: [face(subject, n) for n in range(ENCOUNTERS)] for subject in SUBJECTS}, with_ada=True)
        self.receipts = []

    def open_cases(self) -> None:
        """One stays open, one is claimed, and one is decided."""
        self.create("lanes")
        self.write_call("Matching", "Verify", purpose="doubt", gallery="lanes", subject_id="nobody", probe=probe("gwen/01.jpg"))
        for name in PICTURES:
            self.enrol("lanes", name, name + "/01.jpg", encounter_id="lane")
            case = self.write_call("Enrolment", "Enrol", purpose="register", request_id="like-" + name, gallery="lanes",
                                   subject_id="like-" + name, reference=probe(name + "/01.jpg"), refuse_duplicates=True)["case_id"]
            self.write_call("Case", "ClaimCase", "admin", request_id="claim-" + name, case_id=case, **OFFICER)
        self.write_call("Case", "DecideCase", "admin", request_id="decide", case_id=case, finding="CASE_FINDING_DIFFERENT", **OFFICER)

    def leave(self, archive: str) -> None:
        """The whole backup has the sealed segment. The links have an erasure from it, a new key, pictures and cases."""
        self.environment = {}
        self.receipts = []
        self.write("backup.pub", run("openssl", "pkey", "-in", self.path("backup.key"), "-pubout").stdout)
        self.load_crowd()
        self.serve_restored()
        # The change log has each template encrypted, which does not compress. Every call prunes a part of it.
        wait_for(lambda: self.call("Admin", "ListGalleries", "admin", purpose="office") and self.daemon.metrics()["biomatch_changes_kept"] <= 1,
                 "the change log to be pruned")
        self.create("visitors")
        self.enrol("visitors", PICTURES[0], PICTURES[0] + "/01.jpg", "visit", encounter_id="arrival")
        os.mkdir(self.path("chain"))
        self.archive()
        self.link(LINKS[0])
        self.write_call("Enrolment", "DeleteSubject", purpose="gate", request_id="gone", gallery="residents", subject_id=ERASED)
        self.enrol("residents", "bea", "bea/01.jpg", encounter_id="e1")
        self.add_key()
        self.biomatch("key", "rotate", "visitors")
        wait_for(lambda: self.daemon.events("gallery_reencoded"), "the end of the rotation")
        self.archive()
        self.link(LINKS[1])
        self.enrol("visitors", PICTURES[1], PICTURES[1] + "/01.jpg", "visit", encounter_id="arrival")
        self.open_cases()
        known = {"seen": self.look(), "receipts": self.receipts, "made": int(time.time())}
        self.archive()
        self.link(LINKS[2])
        self.end(signal.SIGKILL)
        self.write("sface.json", json.dumps({**known, "erased": self.archived_of_erased()}, indent=1, sort_keys=True))
        shutil.copy(SFACE + "/manifest.yaml", self.dir)
        with tarfile.open(archive, "w:xz") as tar:
            for name in FILES:
                tar.add(self.path(name), name)
