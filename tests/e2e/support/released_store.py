"""A daemon's whole place, as a release leaves it behind: made by that release, looked at by every later one.

It has the sample people alone, and keys that were made for it.
"""
from __future__ import annotations

import base64
import hashlib
import json
import os
import shutil
import signal
import struct
import tarfile
import tempfile
import time
from typing import Any

import grpc

import dumps
from harness import BUILD, FACEPLUGIN, Daemon, Place, run, wait_for
from messages import dump
from releases import Interface, released, soon_after, upgraded
from served import PEOPLE, read

POLICY = """version: released
deployment: example
purposes:
  - name: gate
    identify_for: admission
    pictures: files
    legal_basis: test
    classes: [lane]
    operations: [verify, compare, identify, enrol, read, delete, analyse, extract]
    galleries: ["*"]
    target_fmr: 0.001
    target_fpir: 0.1
    gallery_size: 500
    max_candidates: 5
    priority: lane
  - name: visit
    pictures: files
    legal_basis: test
    classes: [lane]
    operations: [enrol, image]
    galleries: [visitors]
    retention: 180d
    supersede: true
    keep_image: true
    priority: lane
  - name: office
    legal_basis: test
    classes: [admin]
    operations: [admin, audit, hold, read]
    galleries: ["*"]
    priority: bulk
"""
# For releases with cases, updates and a policy that two persons decide about.
LATER_POLICY = """  - name: clerk
    pictures: files
    legal_basis: test
    classes: [lane]
    operations: [update, list, template]
    faces_differ: store
    galleries: ["*"]
    priority: bulk
  - name: doubt
    pictures: files
    legal_basis: test
    classes: [lane]
    operations: [verify]
    galleries: ["*"]
    target_fmr: 0.001
    cases: {open: [refer, uncertain], keep: 365d, within: 7d, keep_image: true}
    priority: lane
  - name: work
    officers: stated
    legal_basis: test
    classes: [admin]
    operations: [cases, image, report, read_policy, propose_policy, approve_policy]
    galleries: ["*"]
    priority: bulk
"""
# For releases with lists of expected travellers, look-alikes and renewals.
LANES_POLICY = """  - name: carrier
    legal_basis: test
    classes: [lane]
    operations: [expect]
    galleries: [lanes]
    priority: bulk
  - name: register
    pictures: files
    legal_basis: test
    classes: [lane]
    operations: [verify, enrol]
    galleries: [lanes]
    target_fmr: 0.1
    neighbours: off
    target_fpir: 0.1
    gallery_size: 500
    max_candidates: 5
    renewals: true
    cases: {open: [duplicate], second_officer: [], keep: 365d, within: 7d, keep_image: true}
    priority: lane
  - name: standby
    legal_basis: test
    classes: [standby]
    operations: [follow]
    priority: bulk
"""
# Subject, its picture, and the encounter that it has besides.
RESIDENTS = ("bea", "elsa", "fay", "gwen", "hana", "iris")
KEPT = ("store/data.mdb", "store.key", "audit.key", "audit.pem", "policy.yaml", "pki", "backup", "backup.key", "dump", "audit.export",
        "person.pub", "person.key", "person.export", "ada.template", "report", "known.json")
Answer = dict[str, Any]


def probe(name: str) -> Answer:
    return {"image": {"data": base64.b64encode(read(os.path.join(PEOPLE, name))).decode()}}


def unit(numbers: list[float]) -> bytes:
    length = sum(number * number for number in numbers) ** 0.5
    return struct.pack("<%df" % len(numbers), *(number / length for number in numbers))


class ReleasedPlace(Place):
    """In use. A later release stands at the time at which the place was made, so that nothing has expired since."""

    pack = FACEPLUGIN
    interface: Interface
    daemon: Daemon

    def configuration(self, more: str = "") -> str:
        if self.interface.has("Policy", "ListPolicies"):
            more += "policy:\n  activation: two_persons\n"
        return super().configuration(more)

    def serve(self) -> None:
        self.daemon = self.start(build=self.installed, environment=self.environment)
        self.channels: dict[str, grpc.Channel] = {}

    def serve_restored(self) -> None:
        """Nobody was erased after these backups and dumps, so there is nothing to replay."""
        self.serve()
        self.close_replay(self.daemon)

    def end(self, how: int = signal.SIGTERM) -> None:
        for channel in self.channels.values():
            channel.close()
        status = self.daemon.stop(how)
        self.assertEqual(status, 0 if how == signal.SIGTERM else -how, self.daemon.log())

    def call(self, service: str, method: str, who: str = "lane", **fields: Any) -> Answer:
        if who not in self.channels:
            self.channels[who] = grpc.secure_channel("127.0.0.1:%d" % self.daemon.port, grpc.ssl_channel_credentials(
                read(self.path("pki/ca.pem")), read(self.path("pki/%s.key" % who)), read(self.path("pki/%s.pem" % who))))
        return self.interface.call(self.channels[who], service, method, fields)

    def biomatch(self, *command: str, who: str = "admin", purpose: str = "office") -> str:
        done = run(BUILD + "/biomatch", *command, "--purpose=" + purpose, *self.client_options(self.daemon.port, who))
        self.assertEqual(done.returncode, 0, (command, done.stdout, done.stderr))
        return str(done.stdout)

    def enrol_folder(self) -> Answer:
        """What `biomatch enrol` says of a folder with a face and a file that is no picture, by its report."""
        os.makedirs(self.path("folder/face"))
        os.makedirs(self.path("folder/text"))
        shutil.copy(os.path.join(PEOPLE, "fay/01.jpg"), self.path("folder/face/1.jpg"))
        self.write("folder/text/1.jpg", "no picture")
        done = run(BUILD + "/biomatch", "enrol", "staff", "folder", "--report=report", "--json", "--timeout=3m", "--purpose=gate",
                   "--target=127.0.0.1:%d" % self.daemon.port, "--ca=pki/ca.pem", "--cert=pki/lane.pem", "--key=pki/lane.key", cwd=self.dir)
        self.assertEqual(done.returncode, 4, done.stderr)
        return dict(json.loads(done.stdout))

    def observe(self) -> Answer:
        """What users see of the store, which has to stay the same."""
        seen: Answer = {}
        for gallery in self.call("Admin", "ListGalleries", "admin", purpose="office")["galleries"]:
            seen["gallery " + gallery["name"]] = [gallery.get("subjects"), gallery.get("encounters")]
        for gallery, subject in [("residents", name) for name in ("ada", *RESIDENTS)] + [("visitors", "june"), ("staff", "lena")]:
            try:
                found = self.call("Enrolment", "GetSubject", purpose="gate", gallery=gallery, subject_id=subject)
                seen["subject " + subject] = sorted(found["encounters"], key=lambda encounter: str(encounter["encounter_id"]))
            except grpc.RpcError as error:
                seen["subject " + subject] = error.code().name
        holds = self.call("Admin", "ListLegalHolds", "admin", purpose="office", gallery="staff", subject_id="lena")["holds"]
        seen["holds of lena"] = [hold["matter"] for hold in holds]
        for gallery, subject, picture in (("residents", "ada", "ada/02.jpg"), ("residents", "bea", "ada/02.jpg"),
                                          ("visitors", "june", "june/01.jpg")):
            found = self.call("Matching", "Verify", purpose="gate", gallery=gallery, subject_id=subject, probe=probe(picture))
            seen["verify %s by %s" % (subject, picture)] = [found.get("decision"), found.get("reason"), found.get("encounter_id")]
        found = self.call("Matching", "Identify", purpose="gate", galleries=["residents"], probe=probe("ada/02.jpg"))
        seen["identify ada"] = [found["decision"]] + [candidate["subject_id"] for candidate in found["candidates"]]
        visit = seen["subject june"][0]["encounter_id"]
        image = self.call("Enrolment", "GetImage", purpose="visit", gallery="visitors", subject_id="june", encounter_id=visit)["data"]
        seen["picture of june"] = image == probe("june/01.jpg")["image"]["data"]
        if self.interface.has("Case", "ListCases"):
            cases = self.call("Case", "ListCases", "admin", purpose="work").get("cases", [])
            seen["cases"] = [[case["case_id"], case.get("subject_id"), case.get("reason")] for case in cases]
            policy = self.call("Policy", "GetPolicy", "admin", purpose="work")
            seen["policy"] = {key: value for key, value in policy.items() if key != "receipt"}
        return seen

    def observe_lanes(self) -> Answer:
        """The same of the gallery "lanes", where ada's two pictures play the twins ann and amy."""
        seen: Answer = {"lists": self.call("Lane", "ListExpected", purpose="carrier", gallery="lanes")["lists"], "expected": []}
        for name in ("bea", "fay"):  # only bea is on the list
            found = self.call("Matching", "Identify", purpose="gate", galleries=["lanes"], probe=probe(name + "/01.jpg"),
                              filter={"expected_list": "CX251"})
            seen["expected"].append([found["decision"], *(candidate["subject_id"] for candidate in found.get("candidates", []))])
        found = self.call("Matching", "Verify", purpose="gate", gallery="lanes", subject_id="ann", probe=probe("ada/02.jpg"))
        seen["look-alikes"] = [found["decision"], found.get("reason")]
        seen["renewals"] = self.call("Enrolment", "ListRenewals", purpose="clerk", gallery="lanes")["renewals"]
        seen["case files"] = {}
        for state in ("OPEN", "CLAIMED", "DECIDED"):
            for case in self.call("Case", "ListCases", "admin", purpose="work", state="CASE_STATE_" + state)["cases"]:
                found = self.call("Case", "GetCase", "admin", purpose="work", case_id=case["case_id"])
                picture = hashlib.sha256(found.get("image", {}).get("data", "").encode()).hexdigest()
                seen["case files"][case["case_id"]] = [found["found"], picture]
        return seen

    def load_residents(self, people: dict[str, list[bytes]], with_ada: bool) -> None:
        """Makes the store anew. It has the gallery "residents", and these people with an encounter for each template."""
        stream = dumps.unseal(read(self.path("dump")), read(self.path("backup.key")))
        found = [record for _, record in dumps.records(stream)]
        ada = next(record for record in found if record.subject.subject_id == "ada")
        del ada.subject.encounters[1:]
        subjects = [ada] if with_ada else []
        for name, templates in people.items():
            subjects.append(dump.DumpRecord(subject={"subject_id": name}))
            for n, template in enumerate(templates):
                encounter = subjects[-1].subject.encounters.add()
                encounter.CopyFrom(ada.subject.encounters[0])
                encounter.facts.encounter_id, encounter.template = "e%d" % n, template
        gallery = next(record for record in found if record.gallery.name == "residents")
        del gallery.items[:]
        before = b"".join(map(dumps.framed, [found[0], gallery, *subjects]))
        end = dump.DumpRecord(end={"galleries": 1, "subjects": len(subjects), "sha256": hashlib.sha256(before).digest(),
                                   "encounters": sum(len(record.subject.encounters) for record in subjects)})
        public = run("openssl", "pkey", "-in", self.path("backup.key"), "-pubout").stdout.encode()
        dumps.seal(self.path("crowd"), before + dumps.framed(end), public)
        self.empty_store()
        self.offline("--load=" + self.path("crowd"), "--key=" + self.path("backup.key"))

    def add_key(self) -> None:
        self.assertEqual(run(BUILD + "/biomatch", "key", "add", self.path("store.key")).returncode, 0)
        self.biomatch("reload")


class Upgraded(ReleasedPlace):
    """A copy of what a release left, used by this build."""

    def __init__(self, release: str):
        super().__init__("test_" + type(self).__name__.lower())
        self.release = release

    def setUp(self) -> None:
        self.dir = tempfile.mkdtemp(prefix="biomatch-released-")
        self.addCleanup(shutil.rmtree, self.dir)
        self.unpack("place")
        self.interface = Interface(released(self.release, "interface.binpb"))
        self.write("biomatchd.yaml", self.configuration())
        self.known: Answer = json.loads(read(self.path("known.json")))
        self.environment = soon_after(self.known["made"])

    def unpack(self, name: str) -> None:
        """Adds an archive's files, and applies the upgrade steps to the policy."""
        with tarfile.open(released(self.release, name + ".tar.xz")) as tar:
            tar.extractall(self.dir)
        os.chmod(self.path("store"), 0o700)  # whatever the umask
        self.write("policy.yaml", upgraded(self.release, read(self.path("policy.yaml")).decode()))


class Writer(ReleasedPlace):
    """The release that makes it."""

    receipts: list[str]

    def write_call(self, service: str, method: str, who: str = "lane", **fields: Any) -> Answer:
        answer = self.call(service, method, who, **fields)
        self.receipts.append("%s:%s" % (answer["receipt"]["sequence"], base64.b64decode(answer["receipt"]["hash"]).hex()))
        return answer

    def enrol(self, gallery: str, subject: str, picture: str, purpose: str = "gate", **encounter: str) -> Answer:
        request_id = "-".join((subject, *encounter.values()))[:64]
        return self.write_call("Enrolment", "Enrol", purpose=purpose, request_id=request_id, gallery=gallery, subject_id=subject,
                               reference=probe(picture), encounter=encounter)

    def make_keys(self) -> None:
        hundred_years = "--days=36500"
        for name in ("pki", "store"):
            os.mkdir(self.path(name))
        self.cert("ca", self.path("pki/ca"), hundred_years)
        self.cert("server", self.path("pki/ca"), self.path("pki/server"), "localhost", "127.0.0.1", hundred_years)
        for name, uri in (("lane", "hall/lane/1"), ("admin", "office/admin/1"), ("second", "office/admin/2"),
                          ("standby", "hall/standby/1")):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/" + uri, hundred_years)
        self.cert("key", self.path("store.key"))
        self.cert("audit", self.path("audit"))
        for name in ("backup", "person"):
            self.key_pair(name)

    def enrol_people(self) -> None:
        for name in ("residents", "visitors", "staff"):
            self.write_call("Admin", "CreateGallery", "admin", purpose="office", request_id="create-" + name, name=name)
        self.enrol("residents", "ada", "ada/01.jpg", encounter_id="card", encounter_type="id-card", site="office",
                   captured_at="2026-01-02T10:00:00.5Z", expires_at="2090-01-01T00:00:00Z")
        for name in RESIDENTS:
            self.enrol("residents", name, name + "/01.jpg", encounter_id="one-" + name)
            self.enrol("residents", name, name + "/01.jpg", encounter_id="two-" + name)
        for arrival in ("first", "second"):  # the second replaces the first
            self.enrol("visitors", "june", "june/01.jpg", "visit", encounter_id=arrival, encounter_type="arrival")
        self.enrol("staff", "lena", "lena/01.jpg", encounter_id="badge")
        for matter in ("case 1", "case 2"):
            self.write_call("Admin", "PlaceLegalHold", "admin", purpose="office", request_id="hold " + matter, gallery="staff",
                            subject_id="lena", matter=matter)
        self.write_call("Enrolment", "DeleteSubject", purpose="gate", request_id="gone", gallery="residents", subject_id="iris")
        self.write_call("Enrolment", "DeleteEncounter", purpose="gate", request_id="less", gallery="residents", subject_id="hana",
                        encounter_id="two-hana")

    def change_people(self) -> None:
        """By the calls of later releases: inactive, in two galleries, moved, merged; and a case."""
        def update(method: str, subject: str, **fields: Any) -> None:
            self.write_call("Enrolment", method, purpose="clerk", request_id=method, gallery="residents", subject_id=subject, **fields)
        update("UpdateEncounterStatus", "bea", encounter_id="two-bea", status="ENCOUNTER_STATUS_INACTIVE")
        update("UpdateEncounterGalleries", "elsa", encounter_id="two-elsa", galleries=["residents", "staff"])
        update("MoveEncounter", "fay", encounter_id="two-fay", target_subject_id="ada")
        update("MergeSubjects", "gwen", target_subject_id="hana")
        self.write_call("Matching", "Verify", purpose="doubt", gallery="residents", subject_id="nobody", probe=probe("lena/01.jpg"))

    def fill_lanes(self) -> None:
        """A list, twins, a worn reference, and a case in each of three states."""
        self.write_call("Admin", "CreateGallery", "admin", purpose="office", request_id="create-lanes", name="lanes")
        for subject, picture in (("ann", "ada/01.jpg"), ("amy", "ada/02.jpg"), *((name, name + "/01.jpg") for name in RESIDENTS)):
            self.enrol("lanes", subject, picture, encounter_id="lane-" + subject)
        self.write_call("Lane", "Expect", purpose="carrier", request_id="flight", gallery="lanes", name="CX251",
                        subject_ids=["bea", "elsa", "not enrolled"], until=time.strftime("%FT%TZ", time.gmtime(time.time() + 6 * 3600)))
        self.write_call("Case", "SetLookAlikes", "admin", purpose="work", request_id="twins", gallery="lanes", subject_id="ann",
                        other_id="amy", officer="chan")
        # At this purpose's rate, some strangers match narrowly.
        self.assertTrue(any(self.call("Matching", "Verify", purpose="register", gallery="lanes", subject_id=claimed,
                                      probe=probe(shown + "/01.jpg")).get("renew") for claimed in RESIDENTS for shown in RESIDENTS))
        wait_for(lambda: self.call("Enrolment", "ListRenewals", purpose="clerk", gallery="lanes").get("renewals"), "the renewal")
        for name in ("gwen", "hana"):
            case = self.write_call("Enrolment", "Enrol", purpose="register", request_id="like-" + name, gallery="lanes",
                                   subject_id="like-" + name, reference=probe(name + "/01.jpg"), refuse_duplicates=True)["case_id"]
            officer: Answer = {"purpose": "work", "case_id": case, "officer": "chan", "rank": 1}
            self.write_call("Case", "ClaimCase", "admin", request_id="claim-" + name, **officer)
        self.write_call("Case", "DecideCase", "admin", request_id="decide", finding="CASE_FINDING_DIFFERENT", note="a scar", **officer)

    def write_all(self, archive: str) -> None:
        self.receipts = []
        self.make_keys()
        self.write("policy.yaml", POLICY + LATER_POLICY + LANES_POLICY)
        self.write("biomatchd.yaml", self.configuration())
        self.serve()
        self.enrol_people()
        # A gallery under a second generation of the key.
        self.add_key()
        self.biomatch("key", "rotate", "visitors")
        self.change_people()
        self.fill_lanes()
        known: Answer = {"template": self.write_call("Analysis", "Extract", purpose="gate", image=probe("ada/02.jpg")["image"])["template"]}
        self.biomatch("extract", os.path.join(PEOPLE, "ada/02.jpg"), self.path("ada.template"), who="lane", purpose="gate")
        self.biomatch("subject", "approve-export", "residents", "ada", self.path("person.pub"), "--request-id=approve")
        self.biomatch("subject", "export", "residents", "ada", self.path("person.pub"), self.path("person.export"), who="second")
        self.assertEqual(self.enrol_folder()["created"], 1)
        known["seen"] = self.observe()
        known["lanes"] = self.observe_lanes()
        self.biomatch("audit", "export", self.path("audit.export"))
        for name in ("backup", "dump"):
            self.offline("--%s=%s" % (name, self.path(name)), "--key=" + self.path("backup.pub"))
        # One more answer, and the power goes.
        known["last"] = self.enrol("staff", "last", "hana/01.jpg", encounter_id="last")
        known["receipts"], known["made"] = self.receipts, int(time.time())
        self.end(signal.SIGKILL)
        self.write("known.json", json.dumps(known, indent=1, sort_keys=True))
        with tarfile.open(archive, "w:xz") as tar:
            for name in KEPT:
                tar.add(self.path(name), name)
