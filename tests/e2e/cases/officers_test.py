#!build/venv/bin/python3 -B
# Build: release
"""The officers' page: officers and registrars in Chromium with client certificates, and what its port refuses.

With LOOKS=FOLDER, it saves a screenshot of each scene.
"""
import base64
import glob
import io
import itertools
import json
import os
import re
import signal
import unittest

import grpc
from PIL import Image, ImageStat
from google.protobuf.json_format import MessageToDict

import support  # noqa: F401
import provider
from applications import KIOSK, MORPHS, blend
from browsers import Browsers
from casework import FAY, GWEN, NOBODY, SAME, SERVICE, Cases, Officer, awaited, opening
from harness import BUILD, needs, own_port, run, wait_for
from messages import admin, audit, cases, common, enrolment, matching, officers
from served import ADMIN, ENROLMENT, MATCHING, PEOPLE, POLICY, Client, picture, read, retaken

OFFICERS = "/biomatch.v1.OfficerService/"
FACES = {"fay": FAY, "gwen": GWEN, "lena": read(sorted(glob.glob(PEOPLE + "/lena/*"))[0]), "nobody": NOBODY}
LONG = "CHAN Tai Man, 陳大文, passport K12345678901234567890123456789"
HEADERS = ("sec-fetch-site: same-origin", "x-grpc-web: 1", "content-type: application/grpc-web+proto")
JSON_HEADERS = ("sec-fetch-site: same-origin", "connect-protocol-version: 1", "content-type: application/json")
NO_BODY = ("-X", "POST")  # curl 7 loses a refusal that comes while it still sends the body


class OfficersTest(Browsers, Cases):
    """Cases, with a page for them."""
    policy = Cases.policy.replace("operations: [cases, hold]", "operations: [cases, hold, image]").replace(
        "target_fpir: 0.1\n    gallery_size: 100", "target_fpir: 0.002\n    gallery_size: 10").replace(
        "  - name: watched\n", "  - name: watched\n    keep_image: true\n") + KIOSK % ("kiosk", MORPHS) + provider.RANKS

    def configuration(self, more=""):
        self.port = own_port(self)
        self.grpc_port = own_port(self)
        self.provider_port = own_port(self)
        more += "officers:\n  listen: 127.0.0.1:%d\n  purpose: desk\n" % self.port + provider.configure(self, self.provider_port)
        return super().configuration(more).replace(
            "server:\n  listen: 127.0.0.1:0", "server:\n  listen: 127.0.0.1:%d" % self.grpc_port)

    def setUp(self):
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")

    def kill(self):
        self.daemon.stop(signal.SIGKILL)

    def restart(self):
        self.daemon = self.start()
        self.lane, self.office = (Client(self, self.daemon.port, name) for name in ("lane", "admin"))

    def stored(self, case):
        return MessageToDict(self.get(case).found)


@needs("browser", "node", "user-namespaces")
class PageTest(OfficersTest):
    def setUp(self):
        super().setUp()
        self.home("desk", "admin")
        self.home("second", "second")
        self.home("lane", "lane")
        self.home("nobody")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/card"), "biomatch://example/test/admin/3", "--officer=Ho Mei Ling", "--rank=4")
        self.home("card", "card")
        provider.start(self, self.provider_port, "https://localhost:%d/" % self.port)

    def erase(self):
        self.decided, *self.gwens = [self.get(case).found for case in (self.twin, *self.gwens)]
        for subject in ("gil", "gwen", "twin"):
            self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
                purpose="gate", request_id="d" + subject, gallery="people", subject_id=subject), enrolment.DeleteSubjectResponse)

    def meet(self):
        self.unknown = self.refer(data=FAY, subject=LONG)

    def bring_morph(self):
        ada = picture(self.ada[0])
        self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="watched", request_id="ada", gallery="people", subject_id="ada", reference=ada), enrolment.EnrolResponse)
        self.lane.call(MATCHING + "Compare", matching.CompareRequest(
            purpose="kiosk", probe=ada, reference=picture(blend(self.lane, self.ada[0], FAY))), matching.CompareResponse)

    def insist(self):
        """From now on names cannot be typed. The new case has a small picture, taken askew."""
        self.turned_away = self.get(self.unknown).found
        self.write("policy.yaml", self.policy.replace("hold, image]\n    officers: stated\n", "hold, image]\n"))
        self.assertEqual(self.ask(self.daemon, "reload", "--purpose=office"), 0)
        face, askew = Image.open(io.BytesIO(FAY)), io.BytesIO()
        wall = Image.new("RGB", (2 * face.width, 2 * face.height), "silver")
        wall.paste(face, (face.width // 2, face.height // 2))
        wall.rotate(-17, Image.Resampling.BICUBIC, fillcolor="silver").resize(face.size).save(askew, "JPEG", quality=92)
        self.askew = self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="watched", request_id="askew", gallery="people", subject_id="askew", reference=picture(askew.getvalue()),
            refuse_duplicates=True), enrolment.EnrolResponse).case_id

    def check_claimed(self):
        self.assertEqual(self.get(self.twin).found.state, cases.CASE_STATE_CLAIMED)

    def end_sign_in(self, name):
        self.office.call(OFFICERS + "EndSignIn", officers.EndSignInRequest(purpose="office", request_id="e", signed_out=name), officers.EndSignInResponse)

    def test_page(self):
        self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="watched", request_id="fay", gallery="people", subject_id="fay", reference=picture(FAY)), enrolment.EnrolResponse)
        self.twin = self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="watched", request_id="twin", gallery="people", subject_id="twin", reference=picture(FAY),
            refuse_duplicates=True), enrolment.EnrolResponse).case_id
        for subject in ("gil", "gwen"):
            self.lane.enrol(subject, picture(GWEN))
        self.gwens = self.refer(data=NOBODY, subject="gil"), self.refer(data=NOBODY, subject="gwen")
        found = self.browse("officers.mjs")
        self.assertEqual(len(found["list"]["rows"]), 3)
        self.assertEqual(found["list"]["rows"][0][1:3], ["twin\nEnrolled under another name?", "hall, lane 1\nwatched"])
        self.assertEqual(found["taken"]["notice"], "Another officer has this case.")
        self.assertEqual(found["taken"]["offers"], 2)
        self.assertEqual(found["typed"]["asked"], "Same person, second identity?")
        self.assertEqual(found["list"]["faces"], 0, "no row shows the face of somebody whom it does not name")
        self.assertTrue(all(scale > 1.2 for scale in found["zoomed"]["scales"]) and len(found["zoomed"]["scales"]) == 2)
        self.assertEqual((found["decided"]["done"], found["decided"]["pictures"]),
                         ("Recorded for twin by Chan: different people. The picture is enrolled.", 0))
        self.assertRegex(found["came back"]["done"], r"^Recorded for (gil|gwen) by Chan: same person\.$")
        self.assertEqual(found["erased"]["notice"], "This case has been erased. Your decision was not stored.")
        self.assertIn("Some cases need at least 2.", found["ranks"]["told"])
        self.assertEqual((found["phone"]["beyond"], found["phone"]["faces"], len(found["phone"]["rows"])), (0, 0, 1))
        self.assertEqual(found["phone"]["rows"][0][1], LONG + "\nNothing on file to compare with")
        self.assertEqual((found["nobody"]["beyond"], re.sub(r"\s+", " ", found["nobody"]["choices"])),
                         (0, "Enrol at the counter Turned away Print, screen or mask Undecided"))
        self.assertEqual((found["turned away"]["done"], found["turned away"]["complaints"]), ("Recorded for %s by Lam: turned away." % LONG, []))
        self.assertEqual(self.turned_away.finding, cases.CASE_FINDING_TURNED_AWAY)
        self.assertEqual(found["morph"]["row"], "ada and fay\nPhotograph may be a morph of two people")
        self.assertRegex(found["morph"]["facts"], r"Person\s+ada\s+Second person\s+fay")
        self.assertEqual(re.sub(r"\s+", " ", found["morph"]["choices"]), "S Shows the applicant alone D Shows somebody else U Undecided")
        self.assertEqual(found["morph"]["faces"], 1)
        self.assertEqual(found["provider"]["offered"], ["Sign in with your office account"])
        self.assertIn("gives this person no rank", found["provider"]["cook"])
        self.assertEqual((found["signed in"]["who"], found["signed in"]["address"]), ("陳大文，職級 3", "https://localhost:%d/" % self.port))
        self.assertEqual(found["signed in"]["untranslated"], [])
        live, kept = found["aligned"]["pictures"]
        for one, other in zip(live["eyes"], kept["eyes"]):
            self.assertAlmostEqual(one, other, delta=1)
        self.assertAlmostEqual(live["turn"] - kept["turn"], -17, delta=4)
        self.assertAlmostEqual(live["scale"] / kept["scale"], 2, delta=0.25)
        self.assertRegex(live["caption"] + kept["caption"], r"現場拍攝\s+20\d\d-\d\d-\d\d .*檔案相片：fay\s+20\d\d-")
        self.assertEqual((found["aligned"]["beyond"], found["aligned"]["complaints"]), (0, []))
        self.assertEqual(found["aligned"]["done"], "已記錄 陳大文 對 askew 的裁定：同一人，另有身分。 請求已取消，未有儲存任何資料。 askew 已被禁用。")
        self.assertEqual(found["card"]["who"], "Ho Mei Ling，职级 4")
        self.assertEqual(found["without rights"]["notice"], "This workplace has no right to work on cases. Ask your administrator.")
        self.assertIn("net::ERR_", found["without certificate"]["error"])
        self.assertEqual(found["complaints"]["complaints"], [])
        decided = self.decided
        self.assertEqual((decided.finding, decided.note, decided.officer, decided.rank), (cases.CASE_FINDING_DIFFERENT, "scar", "Chan", 3))
        self.assertEqual([case.note for case in self.gwens if case.state == cases.CASE_STATE_DECIDED], ["mole"])
        self.check_entries()

    def check_entries(self):
        page = self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office"), admin.ExportAuditResponse).entries
        entries = [entry for entry in map(audit.AuditEntry.FromString, page) if entry.case_id == self.askew]
        self.assertEqual((entries[-1].outcome, entries[-1].officer, entries[-1].officer_authenticated_by), ("SAME", "陳大文", "oidc"))
        entries = [entry for entry in map(audit.AuditEntry.FromString, page) if entry.case_id == self.twin]
        self.assertEqual([(entry.operation.rsplit("/", 1)[1], entry.outcome, entry.officer, entry.endpoint) for entry in entries
                          if entry.officer and entry.outcome != "REFUSED"],
                         [("NextCase", "DONE", "Chan", "biomatch://example/test/admin/1"),
                          ("Enrol", "CREATED", "Chan", "biomatch://example/hall/lane/1"),
                          ("DecideCase", "DIFFERENT", "Chan", "biomatch://example/test/admin/1")])


@needs("browser", "node", "user-namespaces")
class TeamTest(OfficersTest):
    """Two officers and a senior at once. The script has the assertions about the page, and asks here what the service has stored."""
    policy = POLICY + """  - {name: desk, legal_basis: test, classes: [admin, officer], operations: [cases], officers: stated,
     galleries: ["*"], pictures_on_file: true,
     senior_rank: 5, priority: bulk}
  - {name: registrar, legal_basis: test, classes: [admin, registrar], operations: [read, image, cases, hold, update, delete, export, history], pictures: files,
     galleries: [people, others], officers: authenticated, cases: {open: [faces_differ], keep: 1d}, priority: bulk}
""" + opening("watched", "open: [refer], within: 1h, keep: 1d, keep_image: true, refer_for: 7d") + "    attempts: {limit: 2, window: 1h}\n" + opening(
        "counter", "open: [duplicate], keep: 1d, keep_image: true, second_officer: [duplicate]").replace(
        "target_fpir: 0.1\n    gallery_size: 100", "target_fpir: 0.002\n    gallery_size: 10\n    keep_image: true\n    faces_differ: store")

    def setUp(self):
        super().setUp()
        for i, (name, kind, rank) in enumerate([("Chan", "officer", 2), ("Wong", "officer", 2), ("Ho", "admin", 5), ("Yip", "registrar", 1)]):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), f"biomatch://example/hall/{kind}/{i + 5}",
                      "--officer=" + name, f"--rank={rank}")
            self.home(name, name)
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/pier"), "biomatch://example/pier/lane/1")
        self.gates = {"hall": self.lane, "pier": Client(self, self.daemon.port, "pier")}
        for gallery in ("others", "secret"):
            self.assertEqual(self.ask(self.daemon, "gallery", "create", gallery, "--purpose=office"), 0)
        for command in ("genpkey -algorithm X25519 -out fay.key", "pkey -in fay.key -pubout -out fay.pem"):
            self.assertEqual(run("openssl", *command.split(), cwd=self.dir).returncode, 0)

    def enrol(self, subject, face, form="JPEG", gallery="people", checked=False):
        file = io.BytesIO()
        Image.open(io.BytesIO(FACES[face])).save(file, form)
        return self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="counter", request_id=os.urandom(8).hex(), gallery=gallery, subject_id=subject, reference=picture(file.getvalue()),
            encounter={"encounter_type": "registration", "captured_at": {"seconds": -86400 * 200} if form == "TIFF" else None},
            refuse_duplicates=checked), enrolment.EnrolResponse).case_id

    def verify(self, subject, face, site="hall"):
        case = self.gates[site].verify(subject, picture(retaken(FACES[face])), purpose="watched").case_id
        if case:
            awaited(self.gates[site], case, wait_ms=1).result()
        return case

    def read_export(self, name):
        return json.loads(run(BUILD + "/biomatch", "subject", "read-export", self.path(name), self.path("fay.key")).stdout)

    def test_team(self):
        self.browse("officers_team.mjs")
        page = self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office", page_size=1000), admin.ExportAuditResponse)
        entries = list(map(audit.AuditEntry.FromString, page.entries))
        self.assertEqual([entry.operation for entry in entries if entry.outcome == "DENIED"], [])
        acts = {(entry.operation.rsplit("/", 1)[1], entry.officer) for entry in entries if entry.purpose == "registrar"}
        self.assertEqual([act for act, officer in acts if not officer], [])
        self.assertLess({("MergeSubjects", "Yip"), ("MoveEncounter", "Yip"), ("DeleteEncounter", "Yip"), ("DeleteSubject", "Yip"),
                         ("ApproveSubjectExport", "Yip"), ("ExportSubject", "Ho"), ("GetImage", "Yip"), ("ListHistory", "Yip")}, acts)


@needs("browser", "node", "user-namespaces")
class WritesTest(OfficersTest):
    """The script has the assertions. Every case expires after a second."""
    writes = """galleries: [people, others], target_fpir: 0.002, gallery_size: 10, max_candidates: 5, keep_image: true, priority: bulk,
     cases: {open: [duplicate, faces_differ], second_officer: [], within: 1s, keep: 1d, keep_image: true}"""
    policy = POLICY + opening("watched", "open: [refer], within: 1s, keep: 1d, keep_image: true, refer_for: 7d") + """    attempts: {limit: 1, window: 1h}
  - {name: desk, legal_basis: test, classes: [admin], operations: [cases], officers: stated, galleries: ["*"],
     pictures_on_file: true, senior_rank: 5, priority: bulk,
     own_reviews: true}
  - {name: arrival, legal_basis: test, classes: [lane], operations: [enrol, compare], pictures: files, galleries: [people], target_fmr: 0.001, keep_image: true,
     priority: lane, cases: {open: [faces_differ], keep: 1d, keep_image: portrait}}
  - {name: registrar, legal_basis: test, classes: [admin], operations: [read, image, cases, update], pictures: files, officers: stated, %s}
  - {name: counter, legal_basis: test, classes: [lane], operations: [enrol, update, delete], pictures: files, %s}
  - {name: import, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, galleries: [people], keep_image: true, priority: bulk}
galleries:
  people: {standing: cards, duplicate_check: new_subjects, new_documents: true}
  others: {standing: cards}
""" % (writes, writes)

    def change(self, method, subject, **more):
        request = getattr(enrolment, method + "Request")(
            **{"purpose": "counter", "gallery": "people", **more}, request_id=os.urandom(8).hex(), subject_id=subject)
        return self.lane.call(ENROLMENT + method, request, getattr(enrolment, method + "Response"))

    def case_of(self, *call, **more):
        with self.assertRaises(grpc.RpcError) as caught:
            self.change(*call, **more)
        return caught.exception.details().split()[-1]

    def enrol(self, subject, face, gallery="people", purpose="counter"):
        file, whole, width = io.BytesIO(), Image.open(io.BytesIO(FACES[face])), 300 + 10 * list(FACES).index(face)
        whole.resize((width, whole.height * width // whole.width)).save(file, "JPEG", quality=92)
        return self.change("Enrol", subject, gallery=gallery, purpose=purpose, reference=picture(file.getvalue()),
                           encounter={"encounter_id": subject + face}).case_id

    def copy(self, subject):
        return self.case_of("UpdateEncounterGalleries", subject, gallery="others", encounter_id=subject + "fay", galleries=["others", "people"])

    def use_again(self, subject, face):
        self.change("UpdateEncounterStatus", subject, encounter_id=subject + face, status="ENCOUNTER_STATUS_INACTIVE")
        return self.case_of("UpdateEncounterStatus", subject, encounter_id=subject + face, status="ENCOUNTER_STATUS_ACTIVE")

    def erase(self, subject, face):
        self.change("DeleteEncounter", subject, encounter_id=subject + face)

    def allow(self, case, finding=SAME):
        Officer(self.office, "Chan", 1).settle(case, finding)

    def arrive(self, subject):
        return self.change("Enrol", subject, purpose="arrival", reference=picture(retaken(self.ada[0])),
                           document={"picture": picture(self.ada[1])}).case_id

    def cross(self, subject, face):
        return self.lane.verify(subject, picture(FACES[face]), purpose="watched").case_id

    def use_up_attempts(self, subject):
        case = self.lane.verify(subject, picture(retaken(self.ada[0])), purpose="watched").case_id
        self.assertEqual(awaited(self.lane, case).result().state, cases.CASE_STATE_EXPIRED)

    def test_writes(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/Ho"), "biomatch://example/hall/admin/5", "--officer=Ho", "--rank=5")
        self.home("Ho", "Ho")
        self.assertEqual(self.ask(self.daemon, "gallery", "create", "others", "--purpose=office"), 0)
        self.browse("officers_writes.mjs")


@needs("browser", "node", "user-namespaces")
class PairsTest(OfficersTest):
    """From an import to both verdicts about two ids on file. The script has the assertions about the page."""
    search = "galleries: [people], target_fpir: 0.002, gallery_size: 10, max_candidates: 5"
    policy = POLICY + f"""  - {{name: desk, legal_basis: test, classes: [officer], operations: [cases], galleries: [people], pictures_on_file: true}}
  - {{name: import, legal_basis: test, classes: [admin], operations: [enrol, duplicates], pictures: files, keep_image: true, {search}}}
  - {{name: counter, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, keep_image: true, {search},
     cases: {{open: [duplicate], keep: 30d, keep_image: true, second_officer: [duplicate]}}}}
"""

    def test_pairs(self):
        for number, name in enumerate(("Chan", "Wong"), 1):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), f"biomatch://example/hall/officer/{number}", "--officer=" + name, "--rank=1")
            self.home(name, name)
        for subject, data in ("fay", FAY), ("fay2", retaken(FAY)), ("ada", self.ada[0]), ("ada2", self.ada[1]):
            self.office.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                purpose="import", gallery="people", subject_id=subject, reference=picture(data)), enrolment.EnrolResponse)
        self.assertEqual(self.ask(self.daemon, "duplicates", "people", "--open-cases"), 0)
        self.browse("officers_pairs.mjs")
        self.assertEqual([self.lane.verify(one, picture(FAY)).reason for one in ("fay", "fay2")], [common.REASON_NO_REFERENCE, 0])
        self.assertEqual(self.lane.verify("ada", picture(self.ada[1])).reason, common.REASON_OTHER_FITS_BETTER)


@needs("browser", "node", "user-namespaces")
class GatesTest(OfficersTest):
    """Attempts at two gates. The script has the assertions, and draws the faces."""
    policy = POLICY + """  - {name: desk, legal_basis: test, classes: [officer], operations: [cases, history], officers: stated,
     galleries: ["*"], pictures_on_file: true,
     priority: bulk}
  - {name: arrival, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, galleries: [people], keep_image: true, priority: lane}
  - {name: departure, legal_basis: test, classes: [lane], operations: [verify], pictures: files, galleries: [people], target_fmr: 0.0001, priority: lane,
     min_quality: {under_exposure: 20}, cases: {open: [refer], within: 1h, keep: 1d, keep_image: true}}
galleries:
  people: {standing: cards}
  others: {standing: cards}
"""

    def keep_faces(self, faces):
        self.faces = {name: bytes(map(int, data.split(","))) for name, data in faces}

    def capture(self, subject, face, light=1, gate="lane", camera_verdict=None):
        """Enrols the subject if that is needed. Each capture is a pixel narrower than the one before."""
        self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="arrival", request_id=subject, gallery="people", subject_id=subject, reference=picture(self.faces["PASSPORT"])), enrolment.EnrolResponse)
        whole, file = Image.open(io.BytesIO(self.faces[face])), io.BytesIO()
        width = whole.width - next(self.captures)
        whole.crop((0, 0, width, whole.height)).point(lambda value: round(value * light)).save(file, "JPEG", quality=98)
        probe = {"image": {"data": file.getvalue(), "camera_verdict": camera_verdict}}
        return {"id": getattr(self, gate).verify(subject, probe, purpose="departure").attempt_case_id, "width": width}

    def send_half(self, subject, times):
        for _ in range(times):
            self.assertRaises(grpc.RpcError, self.lane.verify, subject, picture(self.faces["PASSPORT"][:9000]), purpose="departure")

    def wait_at_gate(self, case):
        answer = MessageToDict(awaited(self.lane, case, "departure", wait_ms=1).result())
        return answer.get("finding", answer["state"])

    def claim_again(self, case):
        Officer(Client(self, self.daemon.port, "Ho"), "", 0).ask("ClaimCase", case)

    def measure(self, screenshot):
        light = ImageStat.Stat(Image.open(io.BytesIO(base64.b64decode(screenshot))).convert("L"))
        return {"mean": light.mean[0], "spread": light.stddev[0]}

    def test_gates(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/Ho"), "biomatch://example/hall/officer/1", "--officer=Ho Mei Ling", "--rank=2")
        self.home("Ho", "Ho")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/other"), "biomatch://example/hall/lane/2")
        self.other, self.captures = Client(self, self.daemon.port, "other"), itertools.count(1)
        self.assertEqual(self.ask(self.daemon, "gallery", "create", "others", "--purpose=office"), 0)
        self.browse("officers_gates.mjs")


@needs("browser", "node", "user-namespaces")
class AnswersTest(OfficersTest):
    """Lost answers, faster colleagues, notes and waiting. The script has the assertions."""
    policy = POLICY + """  - {name: desk, legal_basis: test, classes: [admin], operations: [cases], officers: stated, galleries: ["*"],
     pictures_on_file: true, senior_rank: 5, priority: bulk}
  - {name: registrar, legal_basis: test, classes: [admin], operations: [read, image, hold, update, delete], pictures: files,
     galleries: [people, residents], officers: authenticated, priority: bulk}
  - {name: import, legal_basis: test, classes: [lane], operations: [enrol], pictures: files, galleries: [people], keep_image: true, priority: bulk}
""" + opening("watched", "open: [refer], within: 1h, keep: 1d, keep_image: true, refer_for: 7d") + opening(
        "counter", "open: [duplicate], keep: 30d, keep_image: true, second_officer: [duplicate]")

    def enrol(self, subject, face, purpose="import", **more):
        return self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose=purpose, gallery="people", subject_id=subject, reference=picture(face), **more), enrolment.EnrolResponse).case_id

    def stop(self, subject):
        """Returns the case of a traveller who waits at a gate."""
        self.enrol(subject, FAY)
        case = self.lane.verify(subject, picture(retaken(GWEN)), purpose="watched").attempt_case_id
        awaited(self.lane, case, wait_ms=1).result()
        return case

    def duplicate(self, subject):
        self.enrol("first", self.ada[0])
        return self.enrol(subject, self.ada[1], "counter", refuse_duplicates=True)

    def await_opinion(self, case):
        wait_for(lambda: self.get(case).found.opinions, "the finding to be stored")

    def settle(self, case, finding, name="Lee", rank=5):
        officer = Officer(self.office, name, rank)
        officer.ask("ClaimCase", case, take_over=True)
        officer.ask("DecideCase", case, finding=finding)

    def review(self, case, finding):
        Officer(self.office, "Lee", 5).ask("ReviewCase", case, finding=finding, note="mask")

    def count_entries(self, method=""):
        """Counts only what Ho's browser has caused."""
        page = self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office", page_size=1000), admin.ExportAuditResponse)
        self.assertLess(len(page.entries), 1000)
        return sum(entry.endpoint.endswith("/admin/5") and entry.operation.endswith(method) and entry.outcome == "DONE"
                   for entry in map(audit.AuditEntry.FromString, page.entries))

    def allow_holds(self, is_allowed):
        self.write("policy.yaml", self.policy if is_allowed else self.policy.replace("image, hold,", "image,"))
        self.assertEqual(self.ask(self.daemon, "reload", "--purpose=office"), 0)

    def test_answers(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/Ho"), "biomatch://example/hall/admin/5", "--officer=Ho", "--rank=5")
        self.home("Ho", "Ho")
        for command in (["create", "residents", "--pattern=R[0-9]+"], ["ids", "people", "--pattern=[A-Za-z0-9]+"]):
            self.assertEqual(self.ask(self.daemon, "gallery", *command, "--purpose=office"), 0)
        self.browse("officers_answers.mjs")


class ButtonsTest(OfficersTest):
    """What each finding says that it will do, in each kind of case. A kind is a method that opens a case for a new subject."""
    common_terms = "legal_basis: test, classes: [lane], galleries: [people, others, plain], target_fmr: 0.0001, priority: lane"
    policy = POLICY + """  - {name: desk, legal_basis: test, classes: [admin], operations: [cases, read, hold, delete], officers: stated, galleries: ["*"],
     pictures_on_file: true, senior_rank: 5, priority: bulk}
  - {name: departure, %s, operations: [verify], pictures: files, cases: {open: [refer], within: 1h, keep: 1d, keep_image: true, refer_for: 7d}}
  - {name: arrival, %s, operations: [enrol, compare], pictures: files, keep_image: true, max_reference_age: {0: 2y},
     target_fpir: 0.002, gallery_size: 10, max_candidates: 5,
     cases: {open: [duplicate, faces_differ, dead_end], keep: 1d, keep_image: true, second_officer: [duplicate], refer_for: 7d}}
galleries:
  people: {standing: cards, supersede: true}
  others: {standing: cards, new_documents: true}
""" % (common_terms, common_terms)

    def setUp(self):
        super().setUp()
        self.with_documents = False
        self.chan, self.wong, self.senior = Officer(self.office, "Chan", 1), Officer(self.office, "Wong", 1), Officer(self.office, "Lee", 5)
        for gallery in ("others", "plain"):
            self.assertEqual(self.ask(self.daemon, "gallery", "create", gallery, "--purpose=office"), 0)
            self.enrol("first", self.ada[1], gallery)

    def enrol(self, subject, face, gallery="people", camera=None, **more):
        return self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="arrival", request_id=os.urandom(8).hex(), gallery=gallery, subject_id=subject,
            reference={"image": {"data": face, "camera_verdict": camera}}, **more), enrolment.EnrolResponse).case_id

    def arrive(self, subject, gallery="people", **more):
        return self.enrol(subject, self.ada[0], gallery, document={"picture": picture(self.ada[1])} if self.with_documents else None, **more)

    def unknown(self, subject, camera=None):
        return self.lane.verify(subject, {"image": {"data": GWEN, "camera_verdict": camera}}, purpose="departure").attempt_case_id

    def gate(self, subject, camera=None):
        self.enrol(subject, FAY)
        return self.unknown(subject, camera)

    def attack(self, subject):
        return self.gate(subject, "CAMERA_VERDICT_ATTACK")

    def suspect(self, subject):
        return self.enrol(subject, FAY, camera="CAMERA_VERDICT_ATTACK")

    def mistyped(self, subject, gallery="people", **more):
        self.enrol(subject, FAY, gallery)
        return self.arrive(subject, gallery, **more)

    def duplicate(self, subject, gallery="others"):
        return self.arrive(subject, gallery, refuse_duplicates=True)

    def child(self, subject, gallery="people"):
        return self.enrol(subject, self.ada[0], gallery, age={"years": 9}, document={"picture": picture(self.ada[1]), "captured_at": {"seconds": 10 ** 9}})

    def barred(self, subject):
        case = self.duplicate(subject)
        for officer in self.chan, self.wong:
            officer.settle(case, SAME)
        return case

    def crossing(self, subject):
        self.barred(subject)
        return self.arrive(subject)

    def barred_child(self, subject):
        self.barred(subject)
        return self.child(subject, "others")

    def encounters(self, case):
        """Returns the ids of all, and each of those in use with a plus before it."""
        try:
            return {sign + one.encounter_id for one in self.office.call(ENROLMENT + "GetSubject", enrolment.GetSubjectRequest(
                purpose="desk", gallery=case.gallery, subject_id=case.subject_id), enrolment.GetSubjectResponse).encounters
                for sign in {"", "+" * (one.status != enrolment.ENCOUNTER_STATUS_INACTIVE)}}
        except grpc.RpcError as error:
            self.assertEqual(error.code(), grpc.StatusCode.NOT_FOUND)
            return set()

    def referrals(self, case):
        return list(self.senior.ask("ListReferrals", gallery=case.gallery, subject_id=case.subject_id).referrals)

    def observe(self, case, finding):
        """Makes the finding the verdict of a claimed case. Returns what has happened, in the form of an outlook."""
        seen, pictures, referrals = cases.FindingOutlook(finding=finding), self.encounters(case), self.referrals(case)
        if case.finding:
            self.senior.ask("ReviewCase", case.case_id, finding=finding, note="seen")
        else:
            if not (self.senior if case.min_rank > 2 else self.chan).settle(case.case_id, finding).finding:
                seen.needs_agreement = bool(self.wong.settle(case.case_id, finding).finding)
            step = awaited(self.lane, case.case_id, case.opened_for).result().next.step
            seen.passes, seen.retries = step == common.STEP_GO_ON and not case.HasField("write"), step == common.STEP_CAPTURE_AGAIN
        come, gone = self.encounters(case) - pictures, pictures - self.encounters(case)
        seen.applies_write = any(not one.startswith("+") for one in come)
        seen.erases = bool(gone) and seen.applies_write and finding != cases.CASE_FINDING_FILE_WRONG
        seen.sets_aside, seen.puts_back = (bool(some) and not seen.applies_write for some in (gone, come))
        after = self.referrals(case)
        begun = {one.stops: one.until.seconds - one.since.seconds for one in after if one not in referrals and one.finding}
        seen.bars = begun.get(cases.REFERRAL_STOPS_ENROLMENT) == 3653 * 86400
        seen.refuses_picture = cases.REFERRAL_STOPS_FACE in begun and case.HasField("write") and not seen.bars
        seen.refer_seconds = begun.get(cases.REFERRAL_STOPS_MATCHES, 0)
        seen.ends_referral = case.referral.stops in {cases.REFERRAL_STOPS_MATCHES, cases.REFERRAL_STOPS_ENROLMENT} - {one.stops for one in after}
        return seen

    def check(self, case, findings):
        """The first finding decides, and a second one is a review."""
        first = self.senior if self.chan.get(case).min_rank > 2 else self.chan
        for is_review, name in zip((False, True), findings):
            finding = getattr(cases, "CASE_FINDING_" + name)
            claim = (self.senior if is_review else first).ask("ClaimCase", case, review=is_review)
            self.assertEqual({one.finding: one for one in claim.outlooks}[finding], self.observe(claim.claimed, finding))
        if claim.claimed.candidates and self.encounters(claim.claimed):  # or the next duplicate would have two candidates
            self.office.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
                purpose="desk", request_id=case, gallery=claim.claimed.gallery, subject_id=claim.claimed.subject_id), enrolment.DeleteSubjectResponse)

    def test_outlooks_come_true(self):
        subjects = ("K%d" % number for number in itertools.count())
        for kind, more, verdicts in (
                (self.gate, {}, "SAME,DIFFERENT DIFFERENT,UNDECIDED DIFFERENT,ATTACK"),
                (self.attack, {}, "SAME ATTACK,SAME UNDECIDED DIFFERENT,UNDECIDED"),
                (self.unknown, {}, "ENROL TURNED_AWAY ATTACK,TURNED_AWAY"),
                (self.suspect, {}, "ENROL ATTACK"),
                (self.mistyped, {}, "SAME,DIFFERENT DIFFERENT,SAME FILE_WRONG,UNDECIDED UNDECIDED"),
                (self.mistyped, {"encounter": {"encounter_type": "visa"}}, "SAME"),
                (self.duplicate, {}, "SAME,NEW_DOCUMENT NEW_DOCUMENT UNDECIDED DIFFERENT,SAME"),
                (self.duplicate, {"gallery": "plain"}, "SAME"),
                (self.mistyped, {"gallery": "plain"}, "DIFFERENT,SAME"),
                (self.barred_child, {}, "SAME"),
                (self.child, {}, "SAME DIFFERENT")):
            for findings in verdicts.split():
                with self.subTest(kind=kind.__name__, findings=findings, **more):
                    self.check(kind(next(subjects), **more), findings.split(","))

    def verdict_of(self, case):
        return MessageToDict(self.get(case).found).get("finding")

    @needs("browser", "node", "user-namespaces")
    def test_buttons(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/Ho"), "biomatch://example/hall/admin/5", "--officer=Ho", "--rank=5")
        self.home("Ho", "Ho")
        self.with_documents = True
        self.browse("officers_buttons.mjs")


class PortTest(OfficersTest):
    """What comes from elsewhere than the page."""

    def curl(self, path, *more, who="admin"):
        return run("curl", "-si", "--cacert", self.path("pki/ca.pem"), *(["--cert", self.path("pki/%s.pem" % who), "--key",
                   self.path("pki/%s.key" % who)] if who else []), "https://localhost:%d%s" % (self.port, path), *more, errors="replace", cwd=self.dir)

    def call(self, method, *headers, body=("--data-binary", "@request")):
        return self.curl(method, *body, *(part for header in headers for part in ("-H", header))).stdout

    def refuses(self, status, *headers):
        answer = self.call(SERVICE + "ListCases", *headers, body=NO_BODY)
        self.assertTrue(answer.startswith("HTTP/2 %d" % status), answer)

    def test_rights(self):
        asked = officers.ListRightsRequest(purposes=["gate", "desk", "nothing", "office", "elsewhere"])
        answer = self.office.call(OFFICERS + "ListRights", asked, officers.ListRightsResponse)
        self.assertEqual([(one.purpose, sorted(one.operations), one.galleries) for one in answer.rights],
                         [("desk", ["cases", "hold", "image"], ["people"]), ("elsewhere", ["cases"], [])])

    def test_json(self):
        """The page's port accepts JSON without server.json, and only from the page."""
        def answer(method, request):
            head, body = self.call(method, *JSON_HEADERS, body=("--data-binary", request)).split("\n\n")
            self.assertIn("cache-control: no-store", head)
            return json.loads(body)

        case = self.refer(data=FAY)
        self.assertEqual(answer(SERVICE + "ListCases", '{"purpose": "desk"}')["cases"][0]["caseId"], case)
        self.assertEqual(answer(SERVICE + "ListCases", '{"purpose": "gate"}')["details"][0]["debug"]["reason"], "PURPOSE_DENIED")
        self.assertEqual(answer(SERVICE + "ListCases", '{"purpose"')["code"], "invalid_argument")
        self.assertEqual(answer(SERVICE + "ListCases", 100000 * " " + "{}")["code"], "resource_exhausted")
        self.assertEqual(answer(ADMIN + "ListGalleries", '{"purpose": "office"}')["code"], "unimplemented")
        for elsewhere in ("cross-site", "same-site", "none", ""):
            self.refuses(403, "sec-fetch-site: " + elsewhere, *JSON_HEADERS[1:])
        self.refuses(403, JSON_HEADERS[0], JSON_HEADERS[2])
        for kind in ("application/proto", "text/plain", "multipart/form-data"):
            self.refuses(415, *JSON_HEADERS[:2], "content-type: " + kind)
        for method, status in (("OPTIONS", 405), ("GET", 404)):
            self.assertEqual(self.call(SERVICE + "ListCases", *JSON_HEADERS, body=("-X", method)).strip(), "HTTP/2 %d" % status)

    def test_port(self):
        page = self.curl("/").stdout
        self.assertTrue(page.startswith("HTTP/2 200"), page)
        self.assertIn("cache-control: no-store", page)
        self.assertIn("default-src 'none'; script-src 'self';", page)
        self.assertTrue(self.curl("/?code=" + 2000 * "a").stdout.startswith("HTTP/2 200"))
        self.assertTrue(self.curl("/metrics").stdout.startswith("HTTP/2 404"))
        self.assertNotEqual(self.curl("/", who=None).returncode, 0)
        self.assertNotEqual(self.curl("/", "--tls-max", "1.2").returncode, 0)
        request = cases.ListCasesRequest(purpose="desk").SerializeToString()
        with open(self.path("request"), "wb") as file:
            file.write(bytes([0]) + len(request).to_bytes(4, "big") + request)
        answer = self.call(SERVICE + "ListCases", *HEADERS)
        self.assertIn("grpc-status:0", answer)
        self.assertIn("cache-control: no-store", answer)
        # Another page's script has the certificate with it, and still is not this page's.
        for elsewhere in ("cross-site", "same-site", "none"):
            self.refuses(403, "sec-fetch-site: " + elsewhere, *HEADERS[1:])
        self.refuses(403, HEADERS[0], HEADERS[2])
        for kind in ("application/grpc", "text/plain", "application/x-www-form-urlencoded"):
            self.refuses(415, *HEADERS[:2], "content-type: " + kind)
        for other in (ADMIN + "ListGalleries", ADMIN + "DeleteGallery", ENROLMENT + "ReadTemplate"):
            self.assertIn("grpc-status:12", self.call(other, *HEADERS, body=NO_BODY))
        self.assertRegex(self.call(SERVICE + "GetCase", *HEADERS), r"grpc-status:3\s+grpc-message:")
        # A request beyond what a person sends.
        with open(self.path("request"), "wb") as file:
            file.write(bytes([0]) + (1 << 20).to_bytes(4, "big"))
        self.assertIn("grpc-status:8", self.call(SERVICE + "ListCases", *HEADERS))
        self.assertGreaterEqual(self.daemon.metrics()["biomatch_tls_handshake_failures_total"], 2)
        self.assertEqual(self.daemon.stop(), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
