#!build/venv/bin/python3 -B
# Build: release
"""Every cell of src/policy/guards.yaml: a guard stops the calls in which it holds, and no others."""
import contextlib
import glob
import itertools
import re
import time
import unittest

import grpc
import yaml
from google.protobuf import descriptor_pb2

import support  # noqa: F401
from country import Country
from drawn import Crowd, Seal
from facefirst import tableau
from guarded import THROUGH, Scene, send, years_from_now
from harness import ROOT, Place
from messages import audit, cases, common
from served import PEOPLE, Client, dg2, read, refused

SOURCE = yaml.safe_load(read(ROOT + "/src/policy/guards.yaml"))
COLUMNS, GUARDS = SOURCE["columns"], SOURCE["guards"]
OPERATIONS = sorted({column["operation"] for column in COLUMNS.values()})
ACTED = "ACTED"  # stands for the answer of a guard that changes what is stored
OFFICE = {"legal_basis": "test", "classes": ["*"], "galleries": ["*"], "priority": "lane", "target_fmr": 0.0001, "raw_scores": True,
          "pictures": "files", "neighbours": "off"}
LANE = {**OFFICE, "operations": OPERATIONS, "target_fpir": 0.1, "gallery_size": 100, "max_candidates": 5, "identify_for": "admission",
        "decide_within": "10m"}
# Each guard has a purpose of its name, with these options.
OPTIONS = {
    "liveness": {"pad": "refer", "pad_threshold": 0.999, "pad_room": 1},
    "freshness": {"pictures": "attended"},
    "quality": {"min_quality": {"inter_eye_distance": 100}},
    "portrait": {"portrait": True},
    "one_face": {"one_face": True},
    "age": {"min_age": 7},
    "reference_age": {"max_reference_age": {0: "2y", 18: "10y"}},
    "reference_types": {"reference_types": ["arrival"]},
    "attempts": {"attempts": {"limit": 1, "window": "1h", "operations": ["verify", "compare", "verify_document", "identify"]}},
    "searches": {"searches": {"limit": 1, "window": "1h"}},
    "expected": {"expected_only": True},
    "matched": {"pictures": "unattended", "pad": "off", "attempts": {"limit": 1000, "window": "1s"}, "searches": {"limit": 1000, "window": "1s"}},
    "hold": {"supersede": True},
    "officer": {"officers": "authenticated", "operations": sorted({*OPERATIONS, "read"} - {"update"})},
    "officer_at_desk": {"officers": "authenticated"},
    "permission": {"galleries": ["outside"]},
    # These two open the cases that other guards go by.
    "unsure": {"min_age": 7, "cases": {"open": ["refer"], "keep": "1h", "refer_for": "1h"}},
    "watched": {"attempts": {"limit": 1, "window": "1h"}, "cases": {"open": ["refer", "faces_differ"], "keep": "1h", "refer_for": "1h"}},
}
GALLERIES = {"people": {"standing": "ids"}, "kin": {"standing": "ids"}, "unique": {"standing": "others", "duplicate_check": "always"},
             "brief": {"standing": "others", "retention": "1d"}}


class Plain(yaml.SafeDumper):
    """A policy may have no aliases."""

    def ignore_aliases(self, data):
        return True


class Obstacles:
    """For each guard: what it should stop. Each function sets a scene up, and returns the result of its call."""

    def __init__(self, site):
        self.site = site

    def liveness(self, scene):
        scene.show(self.site.capture)
        return scene.enrol().call()

    quality = liveness

    def portrait(self, scene):
        scene.show(self.site.capture)
        scene.document = common.Probe(image={"data": self.site.photograph})
        return scene.enrol().call()

    def camera_verdict(self, scene):
        scene.show(self.site.capture, camera_verdict=common.CAMERA_VERDICT_ATTACK)
        return scene.enrol().call()

    def freshness(self, scene):
        scene.show(self.site.seen_elsewhere)
        return scene.enrol().call()

    def one_face(self, scene):
        scene.show(self.site.with_bystander)
        return scene.enrol().call()

    def region(self, scene):
        scene.client = self.site.road
        scene.show(self.site.capture)
        return scene.enrol().call()

    def age(self, scene):
        scene.more = {"age": {"years": 6}}
        return scene.enrol().call()

    def reference_age(self, scene):
        scene.captured_at = years_from_now(-30)
        return scene.enrol().call()

    def stranger_tries(self, scene, rpc, purpose, **fields):
        """A stranger uses the id at another endpoint, in another gallery of the same standing."""
        scene.put("kin", scene.subject, "old", scene.on_file)
        probe = self.site.seal.probe(self.site.stranger)
        return send(self.site.other, rpc, **{"purpose": purpose, "gallery": "kin", "subject_id": scene.subject, "probe": probe, "reference": probe, **fields})

    def attempts(self, scene):
        scene.enrol()
        if scene.column in ("Compare", "Chip"):
            self.stranger_tries(scene, scene.rpc, "attempts", **scene.fields())
        else:
            self.stranger_tries(scene, "Verify", "attempts")
        if scene.column == "Identify":
            scene.more = {"filter": {"subject_ids": [scene.subject]}}
        return scene.call()

    def searches(self, scene):
        scene.client = self.site.other if scene.column == "Walk" else self.site.lane
        if scene.column in ("Identify", "Walk"):
            # If Walk finds nobody for an uncertain face, it asks for a better one.
            self.site.assertIn(scene.call(), ("NO_MATCH", "FACE_NOT_RECOGNISABLE"))
            scene.probe = self.site.seal.probe(self.site.face)
        return scene.enrol().call()

    def suspicion(self, scene):
        self.stranger_tries(scene.enrol(), "Verify", "watched")
        return scene.call()

    def finding(self, scene):
        case = self.stranger_tries(scene.enrol(), "Verify", "unsure", age={"years": 6}).case_id
        scene.office("ClaimCase", case_id=case)
        scene.office("DecideCase", case_id=case, finding=cases.CASE_FINDING_DIFFERENT)
        return scene.call()

    def open_write(self, scene):
        self.site.assertTrue(self.stranger_tries(scene.enrol(), "Enrol", "watched").case_id)
        return scene.call()

    def target_rate(self, scene):
        scene.on_file, scene.chip = self.site.near_miss, self.site.bystander
        if scene.column == "Compare":
            scene.document = self.site.seal.probe(self.site.near_miss)
        return scene.enrol().call()

    def look_alikes(self, scene):
        scene.enrol().put("people", scene.twin, "old", self.site.face)
        scene.office("SetLookAlikes", other_id=scene.twin)
        scene.expect()
        return scene.call()

    def expected(self, scene):
        return scene.enrol().call()

    permission = reference_types = expected

    def duplicates(self, scene):
        scene.gallery = "unique"
        scene.enrol().put("unique", scene.source if scene.column == "Move" else scene.twin, "old", scene.on_file)
        scene.expect()
        if scene.column == "Move":
            scene.office("DeleteSubject")
        return scene.call()

    def matched(self, scene):
        scene.show(self.site.new_capture())
        if scene.column in ("Compare", "Chip"):
            scene.client = self.site.other
        else:
            scene.document = self.site.seal.probe(self.site.stranger)
        return scene.enrol().call()

    def retention(self, scene):
        scene.gallery = "brief"
        before, result = scene.enrol().encounters(), scene.call()
        written = [one for name, one in scene.encounters().items() if one != before.get(name)]
        return ACTED if written and all(one.expires_at.seconds == one.captured_at.seconds + 86400 for one in written) else result

    def hold(self, scene):
        """The guard has acted if the old picture stays, although the same call erases it without a hold."""
        with contextlib.closing(Scene(self.site, scene.column, scene.rpc, scene.purpose)) as free:
            if scene.rpc == "BulkEnrol":  # there, only a picture with a date replaces another
                free.more = scene.more = {**scene.more, "encounter": {"encounter_id": "new", "captured_at": {"seconds": int(time.time()) + 240}}}
            old = free.enrol().encounters()["old"]
            self.site.assertEqual(free.call(), THROUGH)
            erases = free.encounters().get("old") != old
        old = scene.enrol().encounters()["old"]
        scene.office("PlaceLegalHold", matter="trial")
        result = scene.call()
        scene.office("ReleaseLegalHold", matter="trial")
        self.site.assertEqual(scene.encounters().get("old"), old)
        return ACTED if erases else result

    def officer(self, scene):
        if COLUMNS[scene.column]["operation"] == "update":
            scene.purpose = "officer_at_desk"
        result = scene.enrol().call()
        scene.client = self.site.person
        self.site.assertEqual(scene.call(), THROUGH)
        return result

    officer_at_desk = expected


class CellsTest(Place):
    policy = yaml.dump({
        "version": "test", "deployment": "example", "galleries": GALLERIES,
        "purposes": [{**OFFICE, "name": "office", "operations": "admin audit enrol read delete hold cases expect extract compare".split(),
                      "faces_differ": "store", "officers": "stated"},
                     *({**LANE, "name": name, **OPTIONS.get(name, {})} for name in GUARDS | OPTIONS)],
        "estate": [{"site": "test", "class": "admin", "count": 1}, {"site": "hall", "class": "lane", "count": 3},
                   {"site": "road", "class": "lane", "count": 1, "region": {"right": 0.1}}]}, Dumper=Plain)

    def configuration(self, more=""):
        return super().configuration(more).replace("64MiB", "1GiB") + "documents:\n  csca: country/csca.pem\n"

    def endpoint(self, name, place, *options):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/" + place, *options)
        return Client(self, self.daemon.port, name)

    def setUp(self):
        super().setUp()
        # VerifyDocument judges the face whether or not the signature fits.
        self.sod = Country(self.path("country")).sign(dg2(b""))
        self.daemon = self.start()
        self.office, self.seal = Client(self, self.daemon.port, "admin"), Seal(self.path("store.key"))
        self.lane, self.other = self.endpoint("lane", "hall/lane/1"), self.endpoint("other", "hall/lane/2")
        self.road, self.person = self.endpoint("road", "road/lane/1"), self.endpoint("person", "hall/lane/3", "--officer=Lee")
        for name in (*GALLERIES, "outside"):
            send(self.office, "CreateGallery", purpose="office", name=name)
        self.captures = itertools.count()
        self.make_faces()

    def make_faces(self):
        self.photograph, live, self.bystander = (read("%s/%s.jpg" % (PEOPLE, name)) for name in ("ada/01", "ada/02", "fay/01"))
        self.capture, self.seen_elsewhere = (tableau((live, 300, x, 180), size=(480, 360)) for x in (240, 260))
        self.with_bystander = tableau((live, 480, 320, 240), (self.bystander, 220, 560, 120), size=(640, 480))
        send(self.other, "Analyse", purpose="freshness", image={"data": self.seen_elsewhere})
        self.portrait, self.face, self.stranger = (self.seal.face(send(self.office, "Extract", purpose="office", image={"data": data}).template)
                                                   for data in (self.photograph, self.capture, self.bystander))
        self.near_miss = next(face for face in (Crowd(0).like(self.face, n / 100) for n in range(70, 0, -1)) if self.misses(face))

    def new_capture(self):
        """An unattended purpose accepts no template, and no picture twice."""
        n = next(self.captures)
        return tableau((read(PEOPLE + "/ada/02.jpg"), 280 + 7 * n, 200 + 17 * (n % 5), 170 + 9 * (n % 3)), size=(480, 360))

    def misses(self, face):
        raw = send(self.office, "Compare", purpose="office", probe=self.seal.probe(self.face), reference=self.seal.probe(face)).raw
        return raw.score < raw.threshold - 0.02

    def check_persons(self):
        """An investigation reads only for a person, too, and the audit log names who has compared."""
        scene = Scene(self, "Verify", "Verify", "officer").enrol()
        asked = {"purpose": "officer", "gallery": "people", "subject_id": scene.subject}
        refused(self, grpc.StatusCode.UNAUTHENTICATED, "OFFICER_UNKNOWN", "", send, self.lane, "GetSubject", **asked)
        send(self.person, "Verify", probe=scene.probe, **asked)
        self.assertEqual(audit.AuditEntry.FromString(scene.office("QueryAudit").entries[-1]).officer, "Lee")

    def test_every_cell(self):
        obstacles = Obstacles(self)
        for (name, guard), column in itertools.product(GUARDS.items(), COLUMNS):
            for rpc in COLUMNS[column]["rpcs"]:
                with self.subTest(guard=name, column=column, rpc=rpc), contextlib.closing(Scene(self, column, rpc, name)) as scene:
                    self.assertIn(getattr(obstacles, name)(scene), guard.get("answers", [ACTED]) if column in guard["holds"] else [THROUGH])
        self.check_persons()
        self.assertEqual(self.daemon.stop(), 0, self.daemon.log())


class ColumnsTest(unittest.TestCase):
    def test_every_rpc_with_a_face_has_a_column(self):
        """Such an RPC takes a face, answers with a decision, or may give a stored face to a subject."""
        files = [file for file in descriptor_pb2.FileDescriptorSet.FromString(read(ROOT + "/build/gen/descriptor_set.pb")).file
                 if file.package == "biomatch.v1"]
        fields = {".biomatch.v1." + message.name: message.field for file in files for message in file.message_type}

        def has(kind, *wanted):
            if kind.endswith(".CaseCapture"):  # a case only recalls what Verify has answered
                return False
            return kind.rpartition(".")[2] in wanted or any(has(field.type_name, *wanted) for field in fields.get(kind, ()))
        found = {rpc.name for file in files for service in file.service for rpc in service.method
                 if has(rpc.input_type, "Image", "Template") or has(rpc.output_type, "Decision")}
        sources = glob.glob(ROOT + "/src/service/**/*.c", recursive=True)
        self.assertTrue(sources)
        for path in sources:
            found |= set(re.findall(r'RPC_OF\(\w+, (\w+)\),[^}]*\.operation = POLICY_(?:ENROL|UPDATE),', read(path).decode()))
        # An import asks these before it enrols. They store no face.
        for rpc in "FindErasures", "PlanImport", "ExamineFile", "CompareFiles":
            found.remove(rpc)
        self.assertEqual(found, {rpc for column in COLUMNS.values() for rpc in column["rpcs"]})


if __name__ == "__main__":
    unittest.main(verbosity=2)
