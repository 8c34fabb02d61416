"""A daemon that is backed up, loses its disk and is restored, for the tests of `audit replay`."""
import json
import os

from audit_place import AuditPlace
from messages import common, methods
from served import PEOPLE, read

METHODS = methods("v1/liveness_service", "v1/recovery_service")
KEEPER = """  - name: keeper
    legal_basis: test
    classes: [admin]
    operations: [admin, audit, read, delete, hold, enrol, update, list, cases]
    pictures: files
    officers: stated
    galleries: ["*"]
    target_fpir: 0.1
    gallery_size: 100
    max_candidates: 5
    priority: bulk
  - name: narrow
    legal_basis: test
    classes: [admin]
    operations: [admin, delete]
    galleries: [people]
    priority: bulk
"""


class Restored(AuditPlace):
    policy = AuditPlace.policy + KEEPER

    def setUp(self):
        super().setUp()
        self.key_pair("backup")
        self.do("CreateGallery", name="people")
        self.face = common.Probe(template=self.lane.extract(read(PEOPLE + "/ada/01.jpg")))

    def do(self, method, subject=None, **fields):
        path, request, response = METHODS[method]
        usual = {"purpose": "keeper", "request_id": os.urandom(8).hex(), "gallery": "people", "subject_id": subject}
        usual = {name: value for name, value in usual.items() if name in request.DESCRIPTOR.fields_by_name}
        return self.office.call(path, request(**{**usual, **fields}), response)

    def enrol(self, names, gallery="people"):
        """Enrols each SUBJECT/ENCOUNTER."""
        for name in names.split():
            subject, encounter = name.split("/")
            self.do("Enrol", subject, gallery=gallery, reference=self.face, encounter={"encounter_id": encounter})

    def stored(self, gallery="people"):
        return " ".join(sorted(one.subject_id + "/" + encounter
                               for one in self.do("ListSubjects", gallery=gallery).subjects for encounter in one.encounter_ids))

    def backup(self, name="night", *more):
        self.good(self.biomatchd("--backup=" + self.path(name), "--key=" + self.path("backup.pub"), *more))

    def unpack(self, name, *more):
        return self.biomatchd("--restore=" + self.path(name), "--key=" + self.path("backup.key"), *more)

    def lose_disk(self):
        self.end()
        self.empty_store()

    def restore(self, name="night"):
        self.lose_disk()
        self.assertRegex(self.good(self.unpack(name)), r"the store returns to 20\d\d-\d\d-\d\dT")
        self.begin()

    def export(self, name):
        self.good(self.online("audit", "export", self.path(name)))
        return self.path(name)

    def feed(self):
        done = self.online("audit", "follow", "--once", "--cursor=" + self.path("cursor"), "--out=" + self.path("lines"))
        self.good(done)
        return done.stderr

    def lines(self):
        return read(self.path("lines")).decode().splitlines()

    def replay(self, *words, purpose="keeper"):
        done = self.online("audit", "replay", "--json", "--public-key=" + self.path("audit.pem"), *words, purpose=purpose, cwd=self.dir)
        result = json.loads(done.stdout)
        if "error" in result:
            return result["error"]
        self.assertEqual(done.returncode, 3 if result["tasks"] or result["warnings"] or result["not_repeated"] else 0)
        result["tasks"] = sorted(task["kind"].replace("RECOVERY_TASK_KIND_", "") + " " + task["subject_id"] for task in result["tasks"])
        return result
