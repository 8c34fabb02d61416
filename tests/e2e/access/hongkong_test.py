#!build/venv/bin/python3 -B
# Build: release
"""Every transaction of config/hongkong.yaml: real faces, each endpoint's own certificate, three suppliers' clients."""
import collections
import csv
import glob
import json
import os
import re
import unittest
import uuid

import grpc
import numpy

import support  # noqa: F401
from country import Country
from harness import BUILD, DATA, FETCHED, PACK, ROOT, WAIT, Place, needs, run, wait_for
from messages import admin, analysis, common, enrolment, matching
from revocable import Revocable
from served import ADMIN, ANALYSIS, ENROLMENT, GROUP, MATCHING, PEOPLE, Client, dg2, picture, read, refused, retaken
from shots import anew, before_plain_background, cut, moved, read_pixels, scaled, stamped, write_pixels

PROFILE = os.path.join(ROOT, "config/hongkong.yaml")
ENDPOINTS = os.path.join(DATA, "hk_endpoints.csv")
HEADQUARTERS = ("immigration-headquarters", "admin", 1)
ADA = [os.path.join(PEOPLE, "ada", name) for name in ("01.jpg", "02.jpg")]
FAY = os.path.join(PEOPLE, "fay", "01.jpg")
STRANGERS = [path for path in sorted(glob.glob(PEOPLE + "/*/01.jpg")) if "/ada/" not in path]
DENIED, NO_PEER = grpc.StatusCode.PERMISSION_DENIED, grpc.StatusCode.UNAUTHENTICATED
OFFICES = {"admin": 4, "standby": 2, "promoter": 2, "auditor": 2, "archiver": 2, "officer": 500, "registrar": 20, "backup": 1, "node": 3}
EVERY_CLASS = {
    "echannel-departure": ("west-kowloon-high-speed-rail", "departure", "arrivals"),
    "arrival-counter": ("lo-wu", "arrival", "arrivals"),
    "registration-kiosk": ("airport", "visitor-registration", "visitors"),
    "vehicle-echannel": ("shenzhen-bay", "vehicle-clearance", "drivers"),
    "id-registration-counter": ("registration-of-persons-offices", "id-application", "residents"),
    "id-collection-kiosk": ("smart-id-card-replacement-centres", "id-collection", "residents"),
    "passport-application-kiosk": ("branch-offices", "passport-photo", "residents"),
}


QUALITY = {number: name[18:] for name, number in vars(common).items() if name.startswith("QUALITY_COMPONENT_")}


def darker(path, out):
    write_pixels(read_pixels(path) // 3, out)


def from_afar(path, out):
    """The same photograph with as much wall again on every side."""
    wall = read_pixels(path).shape[0] // 2
    write_pixels(numpy.pad(read_pixels(path), ((wall, wall), (wall, wall), (0, 0)), constant_values=190), out)


def capture(source):
    """Bytes as they are, or a new picture from a camera before the photograph in a file."""
    return source if isinstance(source, bytes) else stamped(read(source))


class Endpoint(Client):
    """One endpoint with its purpose."""

    def __init__(self, place, site, kind, number, purpose):
        name = "%s-%s-%s" % (site, kind, number)
        if not os.path.exists(place.path("pki/%s.pem" % name)):
            place.cert("endpoint", place.path("pki/ca"), place.path("pki/" + name),
                       "biomatch://hongkong/%s/%s/%s" % (site, kind, number))
        super().__init__(place, place.daemon.port, name)
        self.name, self.purpose, self.who = name, purpose, (site, kind, number)

    def verifies(self, subject, path, gallery):
        return self.verify(subject, picture(capture(path)), gallery=gallery, purpose=self.purpose)

    def verifies_frames(self, subject, paths, gallery):
        return self.verify(subject, common.Probe(frames=common.Frames(frames=[
            common.Frame(image=common.Image(data=capture(path))) for path in paths])), gallery=gallery, purpose=self.purpose)

    def compares(self, live, other, chip=False):
        """Against another picture, or the passport chip that holds it."""
        reference = dg2(read(other)) if chip else read(other)
        return self.call(MATCHING + "Compare", matching.CompareRequest(
            purpose=self.purpose, probe=picture(capture(live)), reference=picture(reference)), matching.CompareResponse)

    def reads_passport(self, live, chip, sod):
        return self.call(MATCHING + "VerifyDocument", matching.VerifyDocumentRequest(
            purpose=self.purpose, probe=picture(capture(live)), dg2=chip, sod=sod), matching.VerifyDocumentResponse)

    def identifies(self, path, gallery):
        return self.call(MATCHING + "Identify", matching.IdentifyRequest(
            purpose=self.purpose, galleries=[gallery], probe=picture(capture(path))), matching.IdentifyResponse)

    def enrols(self, subject, path, gallery, kind="", unique=False, document=None):
        return self.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose=self.purpose, request_id=str(uuid.uuid4()), gallery=gallery,
            subject_id=subject, reference=picture(capture(path)), refuse_duplicates=unique, document=document and {"picture": picture(read(document))},
            encounter=enrolment.Encounter(encounter_type=kind)), enrolment.EnrolResponse)

    def judges(self, path):
        return self.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(
            purpose=self.purpose, image=common.Image(data=capture(path))), analysis.AnalyseResponse)


class HongKongTest(Revocable, Place):
    refused = refused

    @property
    def pack(self):
        """The live sample and the shown one were chosen with one liveness network."""
        return FETCHED if "unattended" in self.id() else PACK

    def configuration(self, more=""):
        return super().configuration(more).replace("64MiB", "1GiB") + "documents:\n  csca: country/csca.pem\n"

    def setUp(self):
        super().setUp()
        self.country = Country(self.path("country"))
        policy = read(PROFILE).decode()
        # The samples are cut out of photographs, so liveness decides in one case alone. journeys_test.py has the policy unchanged.
        unattended = "\n    pictures: unattended\n    "
        self.assertIn(unattended, policy)
        self.write("policy.yaml", policy.replace(unattended, unattended + ("pad_threshold: 0.5" if "unattended" in self.id() else "pad: record") + "\n    "))
        self.daemon = self.start()
        office = self.endpoint(*HEADQUARTERS, "administration")
        for gallery in ("arrivals", "visitors", "drivers", "residents"):
            office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(
                purpose="administration", request_id=gallery, name=gallery), admin.CreateGalleryResponse)

    def endpoint(self, site, kind, number, purpose):
        return Endpoint(self, site, kind, number, purpose)

    def passes(self, answer):
        self.assertEqual((answer.decision, answer.reason), (common.DECISION_MATCH, common.REASON_UNSPECIFIED))
        # The decision and a coarse band: no endpoint sees a score.
        self.assertFalse(answer.HasField("raw"))
        self.assertIn(answer.band, (common.SCORE_BAND_ABOVE, common.SCORE_BAND_MATE))

    def stops(self, answer):
        self.assertEqual((answer.decision, answer.reason), (common.DECISION_NO_MATCH, common.REASON_UNSPECIFIED))
        self.assertFalse(answer.HasField("raw"))

    def refers(self, answer, reason):
        self.assertEqual((answer.decision, answer.reason), (common.DECISION_REFER, reason))

    def broken(self, report):
        """The rules that a picture breaks, by name."""
        return [QUALITY[check.component] for check in report.checks if check.value < check.minimum]

    def arrive(self, site, number, subject):
        """A visitor arrives: the camera against the document, then enrolled."""
        counter = self.endpoint(site, "arrival-counter", number, "arrival")
        self.passes(counter.compares(ADA[0], ADA[1], chip=True))
        self.stops(counter.compares(ADA[0], STRANGERS[0], chip=True))
        self.assertEqual(counter.enrols(subject, ADA[0], "arrivals", "arrival").outcome,
                         enrolment.ENROL_OUTCOME_CREATED)

    def test_1a_departure(self):
        self.arrive("airport", 96, "visitor")
        gate = self.endpoint("lo-wu", "echannel-departure", 82, "departure")
        self.passes(gate.verifies("visitor", ADA[1], "arrivals"))
        self.stops(gate.verifies("visitor", STRANGERS[0], "arrivals"))
        self.refers(gate.verifies("never-arrived", ADA[1], "arrivals"), common.REASON_NO_REFERENCE)
        self.refers(gate.verifies("visitor", GROUP, "arrivals"), common.REASON_SEVERAL_FACES)
        passage = [ADA[1]] * 3
        self.passes(gate.verifies_frames("visitor", passage, "arrivals"))
        self.stops(gate.verifies_frames("visitor", [STRANGERS[0]] * 3, "arrivals"))
        self.refers(gate.verifies_frames("visitor", [STRANGERS[0], ADA[1]], "arrivals"), common.REASON_FRAMES_DIFFER)
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "TOO_MANY_FRAMES", "probe", gate.verifies_frames, "visitor",
                     passage + [ADA[1]], "arrivals")
        # After five passages without a match, at whichever gates, an officer decides, even about the visitor.
        self.passes(gate.verifies("visitor", ADA[1], "arrivals"))
        other = self.endpoint("lo-wu", "echannel-departure", 81, "departure")
        for tried in gate, other, gate, other, other:
            self.stops(tried.verifies("visitor", STRANGERS[0], "arrivals"))
        refused = gate.verifies("visitor", ADA[1], "arrivals")
        self.refers(refused, common.REASON_ATTEMPTS_EXCEEDED)
        self.assertTrue(0 < refused.retry_after_ms <= 600000)

    def test_unattended(self):
        """Every unattended endpoint wants a live face, with room around it, that its camera has just taken."""
        live, shown = ADA[0], os.path.join(PEOPLE, "june", "01.jpg")
        enrolling = {"arrivals": ("lo-wu", "arrival-counter", 1, "arrival"), "drivers": (*HEADQUARTERS, "driver-enrolment"),
                     "residents": ("registration-of-persons-offices", "id-registration-counter", 1, "id-application")}
        for gallery, who in enrolling.items():
            self.endpoint(*who).enrols("ada", ADA[1], gallery)
        box = self.endpoint(*enrolling["arrivals"]).judges(live).report.faces[0].box
        for kind in ("echannel-departure", "vehicle-echannel", "id-collection-kiosk"):
            site, purpose, gallery = EVERY_CLASS[kind]
            gate, other = (self.endpoint(site, kind, number, purpose) for number in (1, 2))
            taken = capture(live)
            self.passes(gate.verifies("ada", taken, gallery))
            self.refers(other.verifies("ada", taken, gallery), common.REASON_CAPTURE_NOT_FRESH)
            self.refers(gate.verifies("ada", ADA[1], gallery), common.REASON_CAPTURE_NOT_FRESH)
            attack = gate.verifies("ada", shown, gallery)
            self.refers(attack, common.REASON_PRESENTATION_ATTACK)
            self.assertTrue(attack.case_id)
            self.refers(gate.verifies("ada", stamped(cut(read(live), box, 1.2)), gallery), common.REASON_LIVENESS_NOT_JUDGED)
        # An attack uses up attempts, even if it is referred as stale.
        gate.verifies("nobody", read(shown), gallery)
        other = self.endpoint(site, kind, 3, purpose)
        for reason in [common.REASON_CAPTURE_NOT_FRESH] * 5 + [common.REASON_ATTEMPTS_EXCEEDED]:
            self.refers(other.verifies("june", retaken(read(shown)), gallery), reason)
        for kind in ("registration-kiosk", "passport-application-kiosk"):
            site, purpose, _ = EVERY_CLASS[kind]
            kiosk = self.endpoint(site, kind, 1, purpose)
            self.refers(kiosk.compares(scaled(capture(FAY)), FAY), common.REASON_CAPTURE_NOT_FRESH)
            self.refers(kiosk.compares(shown, FAY), common.REASON_PRESENTATION_ATTACK)
            # The head of a portrait fills the picture.
            close = kiosk.judges(stamped(cut(read(live), box, 1.2))).report.liveness
            self.assertEqual(close.too_close, kind == "registration-kiosk")

    def test_1b_arrival(self):
        self.arrive("west-kowloon-high-speed-rail", 1, "visitor")
        counter = self.endpoint("west-kowloon-high-speed-rail", "arrival-counter", 2, "arrival")
        # The passport: its owner, another's hands, and another's picture under its signature.
        chip, forged = dg2(read(ADA[1])), dg2(read(STRANGERS[0]))
        sod = self.country.sign(chip)
        for live, group, authentic, decision in (
                (ADA[0], chip, True, common.DECISION_MATCH), (STRANGERS[0], chip, True, common.DECISION_NO_MATCH),
                (moved(read(STRANGERS[0])), forged, False, common.DECISION_MATCH)):
            answer = counter.reads_passport(live, group, sod)
            self.assertEqual((answer.document.authentic, answer.face.decision), (authentic, decision))
        # The document's own picture is no capture.
        self.refers(counter.reads_passport(scaled(read(ADA[1])), chip, sod).face, common.REASON_CAPTURE_NOT_FRESH)
        self.assertEqual(counter.enrols("family", GROUP, "arrivals", "arrival").reason, common.REASON_SEVERAL_FACES)
        # The photograph serves one stay.
        office = self.endpoint(*HEADQUARTERS, "administration")
        held = office.call(ENROLMENT + "GetSubject", enrolment.GetSubjectRequest(
            purpose="administration", gallery="arrivals", subject_id="visitor"), enrolment.GetSubjectResponse).encounters[0]
        self.assertEqual(held.expires_at.seconds - held.captured_at.seconds, 180 * 86400)
        # The next arrival replaces it, once it is good enough to.
        again = self.endpoint("lo-wu", "arrival-counter", 1, "arrival")
        self.assertEqual(again.enrols("visitor", GROUP, "arrivals", "arrival").superseded, 0)
        self.assertEqual(again.enrols("visitor", ADA[1], "arrivals", "arrival").superseded, 1)
        left = office.call(ENROLMENT + "GetSubject", enrolment.GetSubjectRequest(
            purpose="administration", gallery="arrivals", subject_id="visitor"), enrolment.GetSubjectResponse).encounters
        self.assertEqual(len(left), 1)
        self.assertNotEqual(left[0].encounter_id, held.encounter_id)
        # What a counter enrols it cannot read back, search or remove.
        self.refused(DENIED, "PURPOSE_DENIED", "", counter.identifies, ADA[1], "arrivals")
        self.refused(DENIED, "PURPOSE_DENIED", "", counter.verifies, "visitor", ADA[1], "arrivals")

    def test_1c_registration(self):
        kiosk = self.endpoint("macau-ferry-terminal", "registration-kiosk", 7, "visitor-registration")
        self.passes(kiosk.compares(ADA[1], ADA[0]))
        self.assertEqual(kiosk.identifies(ADA[1], "visitors").decision, common.DECISION_NO_MATCH)
        self.assertEqual(kiosk.enrols("first", ADA[1], "visitors", "registration", unique=True).outcome,
                         enrolment.ENROL_OUTCOME_CREATED)
        found = kiosk.identifies(ADA[0], "visitors")
        self.assertEqual([c.subject_id for c in found.candidates], ["first"])
        self.assertEqual(kiosk.enrols("unmatched", STRANGERS[0], "visitors").reason, common.REASON_DOCUMENT_NEEDED)
        again = kiosk.enrols("second", ADA[0], "visitors", "registration", unique=True, document=ADA[1])
        self.assertEqual((again.outcome, [c.subject_id for c in again.candidates]),
                         (enrolment.ENROL_OUTCOME_DUPLICATE, ["first"]))
        other = kiosk.enrols("other", moved(read(STRANGERS[0])), "visitors", "registration", unique=True, document=STRANGERS[0])
        self.assertEqual(other.outcome, enrolment.ENROL_OUTCOME_CREATED)
        # Whoever has registered uses the gates of every site.
        gate = self.endpoint("hong-kong-zhuhai-macao-bridge", "echannel-departure", 40, "registered-departure")
        self.passes(gate.verifies("first", ADA[0], "visitors"))
        self.stops(gate.verifies("first", STRANGERS[0], "visitors"))
        counted = 'biomatch_supplier_decisions_total{supplier="supplier-c",class="echannel-departure",method="Verify",decision="%s"}'
        found = self.daemon.metrics()
        self.assertEqual((found[counted % "MATCH"], found[counted % "NO_MATCH"]), (1, 1))

    def enrol_driver(self):
        office = self.endpoint(*HEADQUARTERS, "driver-enrolment")
        self.assertEqual(office.enrols("driver", ADA[0], "drivers", "application", unique=True).outcome,
                         enrolment.ENROL_OUTCOME_CREATED)

    def test_1d_vehicle(self):
        self.enrol_driver()
        kiosk = self.endpoint("man-kam-to", "vehicle-echannel", 12, "vehicle-clearance")
        self.passes(kiosk.verifies("driver", ADA[1], "drivers"))
        self.stops(kiosk.verifies("driver", STRANGERS[1], "drivers"))
        self.refers(kiosk.verifies("passenger", ADA[1], "drivers"), common.REASON_NO_REFERENCE)

    @needs("node")
    def test_2_second_supplier(self):
        """Shenzhen Bay's kiosks from another supplier: the same work over npm's client."""
        self.enrol_driver()
        kiosk = self.endpoint("shenzhen-bay", "vehicle-echannel", 50, "vehicle-clearance")
        for probe, expected in ((ADA[1], "DECISION_MATCH"), (STRANGERS[0], "DECISION_NO_MATCH")):
            done = run("node", os.path.join(ROOT, "tests/e2e/support/verify.mjs"), "localhost:%d" % self.daemon.port,
                       self.path("pki/ca.pem"), self.path("pki/" + kiosk.name), kiosk.purpose, "drivers", "driver", probe)
            self.assertEqual(done.returncode, 0, done.stderr)
            answer = json.loads(done.stdout)
            self.assertEqual((answer["decision"], answer["raw"]), (expected, None))

    def third_supplier(self, kind, number, purpose, *command):
        """The status and answer of the C client at the bridge."""
        endpoint = self.endpoint("hong-kong-zhuhai-macao-bridge", kind, number, purpose)
        done = run(BUILD + "/biomatch", *command, "--json", "--purpose=" + purpose,
                   *self.client_options(self.daemon.port, endpoint.name, "localhost"))
        self.assertEqual(done.stderr, "")
        return done.returncode, json.loads(done.stdout)

    def shot(self, path):
        """A file with a new capture."""
        name = self.path("shot-%d.jpg" % len(glob.glob(self.path("shot-*"))))
        with open(name, "wb") as file:
            file.write(capture(path))
        return name

    def test_3_bridge(self):
        """1a to 1d from a third integrator's clients at the Hong Kong-Zhuhai-Macao Bridge."""
        for expected, *call in (
                (0, "arrival-counter", 55, "arrival", "compare", self.shot(ADA[0]), ADA[1]),
                (0, "arrival-counter", 55, "arrival", "enrol", "arrivals", "visitor", self.shot(ADA[0])),
                (0, "echannel-departure", 40, "departure", "verify", "arrivals", "visitor", ADA[1]),
                (1, "echannel-departure", 40, "departure", "verify", "arrivals", "visitor", STRANGERS[0]),
                (0, "echannel-departure", 40, "departure", "verify", "arrivals", "visitor", self.shot(ADA[1]),
                 "--image=" + self.shot(ADA[1])),
                (3, "echannel-departure", 40, "departure", "verify", "arrivals", "nobody", ADA[1]),
                (1, "registration-kiosk", 2, "visitor-registration", "identify", "visitors", ADA[0]),
                (0, "registration-kiosk", 2, "visitor-registration", "compare", ADA[0], ADA[1]),
                (0, "registration-kiosk", 2, "visitor-registration", "enrol", "visitors", "visitor", ADA[0]),
                (0, "registration-kiosk", 2, "visitor-registration", "identify", "visitors", self.shot(ADA[1]))):
            status, answer = self.third_supplier(*call)
            self.assertEqual(status, expected, (call, answer))
            if "verify" in call:
                self.assertEqual(answer["basis"]["attempts"], 2 if "--image" in call[-1] else 1)
        status, answer = self.third_supplier("echannel-departure", 40, "departure", "verify", "arrivals", "visitor", ADA[1],
                                             "--image=" + ADA[0], "--image=" + self.path("none.jpg"))
        self.assertEqual((status, "No such file" in answer["error"]["message"]), (6, True), answer)
        self.enrol_driver()
        status, answer = self.third_supplier("vehicle-echannel", 30, "vehicle-clearance",
                                             "verify", "drivers", "driver", self.shot(ADA[1]))
        self.assertEqual((status, answer["decision"]), (0, "DECISION_MATCH"))

    def test_4a_identity_card(self):
        site = "registration-of-persons-offices"
        first = self.endpoint(site, "id-registration-counter", 91, "id-first-application")
        self.assertEqual(first.identifies(ADA[0], "residents").decision, common.DECISION_NO_MATCH)
        self.assertEqual(first.enrols("resident", ADA[0], "residents", "application", unique=True).outcome,
                         enrolment.ENROL_OUTCOME_CREATED)
        # The same face applies under another name.
        self.assertEqual([c.subject_id for c in first.identifies(ADA[1], "residents").candidates], ["resident"])
        self.assertEqual(first.enrols("alias", ADA[1], "residents", "application", unique=True).outcome,
                         enrolment.ENROL_OUTCOME_DUPLICATE)
        # The policy has it searched for, whatever the client asks, and under either purpose of the counter.
        for purpose in ("id-first-application", "id-application"):
            counter = self.endpoint(site, "id-registration-counter", 90, purpose)
            answer = counter.enrols("under-" + purpose, ADA[1], "residents")
            self.assertEqual((answer.outcome, bool(answer.case_id)), (enrolment.ENROL_OUTCOME_DUPLICATE, True))
        known = counter.enrols("resident", ADA[1], "residents")
        self.assertEqual((known.outcome, known.image_kept), (enrolment.ENROL_OUTCOME_CREATED, True))
        # Years later, for a new card: against the record held.
        again = self.endpoint("smart-id-card-replacement-centres", "id-registration-counter", 229, "id-application")
        self.refers(again.verifies("resident", ADA[1], "residents"), common.REASON_CAPTURE_NOT_FRESH)
        self.passes(again.verifies("resident", moved(read(ADA[1])), "residents"))
        self.stops(again.verifies("resident", STRANGERS[0], "residents"))
        self.refused(DENIED, "PURPOSE_DENIED", "", again.identifies, ADA[1], "residents")

    def test_4b_collection(self):
        counter = self.endpoint("registration-of-persons-offices", "id-registration-counter", 1, "id-first-application")
        counter.enrols("resident", ADA[0], "residents", "application", unique=True)
        kiosk = self.endpoint("smart-id-card-replacement-centres", "id-collection-kiosk", 18, "id-collection")
        self.passes(kiosk.verifies("resident", ADA[1], "residents"))
        self.stops(kiosk.verifies("resident", STRANGERS[0], "residents"))
        self.refers(kiosk.verifies("stranger", ADA[1], "residents"), common.REASON_NO_REFERENCE)

    def test_5_passport_photo(self):
        kiosk = self.endpoint("branch-offices", "passport-application-kiosk", 25, "passport-photo")
        eyes = kiosk.judges(FAY).report.faces[0].landmarks[:2]
        photo = self.path("photo.jpg")
        before_plain_background(FAY, eyes, photo)
        live = moved(read(FAY))
        answer = kiosk.compares(anew(live), photo)
        self.passes(answer)
        self.assertEqual(self.broken(answer.reference), [])
        self.assertIn(common.QUALITY_COMPONENT_BACKGROUND_UNIFORMITY, [c.component for c in answer.reference.checks])
        self.stops(kiosk.compares(ADA[0], photo))
        # The same picture before the wall where it was taken; another one, tilted and small.
        for path, rules in ((FAY, {"BACKGROUND_UNIFORMITY"}), (ADA[0], {"POSE_ROLL", "INTER_EYE_DISTANCE"})):
            answer = kiosk.compares(anew(live), path)
            self.refers(answer, common.REASON_NOT_A_PORTRAIT)
            self.assertTrue(answer.reason_is_reference)
            self.assertEqual(set(self.broken(answer.reference)), rules)
            self.assertEqual(self.broken(answer.probe), [])
        far = self.path("far.jpg")
        from_afar(photo, far)
        self.assertIn("HEAD_SIZE", self.broken(kiosk.compares(anew(live), far).reference))
        # What is wrong with the live picture is told of it.
        dark = self.path("dark.jpg")
        darker(ADA[0], dark)
        answer = kiosk.compares(dark, photo)
        self.refers(answer, common.REASON_LOW_QUALITY)
        self.assertFalse(answer.reason_is_reference)
        self.assertIn("UNDER_EXPOSURE", self.broken(answer.probe))
        answer = kiosk.compares(ADA[0], GROUP)
        self.refers(answer, common.REASON_SEVERAL_FACES)
        self.assertTrue(answer.reason_is_reference)
        # The kiosk can take the photograph itself.
        hints = [(answer.usable, answer.reason, answer.hint.kind) for answer in map(kiosk.judges, (photo, FAY, far, dark))]
        self.assertEqual(hints, [(True, 0, common.HINT_KIND_READY), (False, common.REASON_NOT_A_PORTRAIT, common.HINT_KIND_SEE_OFFICER),
                                 (False, common.REASON_NOT_A_PORTRAIT, common.HINT_KIND_COME_CLOSER),
                                 (False, common.REASON_LOW_QUALITY, common.HINT_KIND_MORE_LIGHT)])
        self.assertFalse(kiosk.judges(GROUP).usable)
        office = self.endpoint(*HEADQUARTERS, "administration")
        galleries = office.call(ADMIN + "ListGalleries", admin.ListGalleriesRequest(purpose="administration"),
                                admin.ListGalleriesResponse).galleries
        self.assertEqual([g.encounters for g in galleries], [0] * 4)
        self.assertEqual(self.daemon.metrics()['biomatch_morph_checks_total{purpose="passport-photo",result="CLEAR"}'], 1)

    def test_audit(self):
        """Auditors get the log, and nothing else."""
        auditor = self.endpoint("immigration-headquarters", "auditor", 2, "audit")
        made = auditor.call(ADMIN + "CreateAuditCheckpoint", admin.CreateAuditCheckpointRequest(
            purpose="audit", request_id="checkpoint"), admin.CreateAuditCheckpointResponse)
        self.assertTrue(made.checkpoint)
        self.refused(DENIED, "PURPOSE_DENIED", "", auditor.verifies, "visitor", ADA[0], "arrivals")
        self.refused(DENIED, "PURPOSE_DENIED", "", self.endpoint(*HEADQUARTERS, "audit").call, ADMIN + "CreateAuditCheckpoint",
                     admin.CreateAuditCheckpointRequest(purpose="audit", request_id="other"), admin.CreateAuditCheckpointResponse)

    def test_standby(self):
        """Its class alone reads the changes, and does nothing else."""
        def first(endpoint):
            changes = endpoint.channel.unary_stream(
                ADMIN + "StreamChanges", request_serializer=lambda m: m.SerializeToString(),
                response_deserializer=admin.StreamChangesResponse.FromString)
            return next(changes(admin.StreamChangesRequest(purpose="standby", first=1), timeout=WAIT))
        standby = self.endpoint("immigration-headquarters", "standby", 1, "standby")
        self.assertEqual(first(standby).changes[0].place.sequence, 1)
        self.refused(DENIED, "PURPOSE_DENIED", "", first, self.endpoint(*HEADQUARTERS, "standby"))
        self.refused(DENIED, "PURPOSE_DENIED", "", standby.verifies, "visitor", ADA[0], "arrivals")

    def test_denials(self):
        """No class does the work of another, and no purpose reaches another's gallery."""
        for kind, (site, own, gallery) in EVERY_CLASS.items():
            for other, (_, purpose, theirs) in EVERY_CLASS.items():
                endpoint = self.endpoint(site, kind, 1, purpose)
                if other != kind:
                    self.refused(DENIED, "PURPOSE_DENIED", "", endpoint.verifies, "x", ADA[0], theirs)
                    self.refused(DENIED, "PURPOSE_DENIED", "", endpoint.compares, ADA[0], ADA[1])
            endpoint = self.endpoint(site, kind, 1, own)
            for wrong in {"arrivals", "visitors", "drivers", "residents"} - {gallery}:
                self.refused(DENIED, "PURPOSE_DENIED", "", endpoint.verifies, "x", ADA[0], wrong)
                self.refused(DENIED, "PURPOSE_DENIED", "", endpoint.enrols, "x", ADA[0], wrong)
            for purpose in ("administration", "investigation", "driver-enrolment"):
                self.refused(DENIED, "PURPOSE_DENIED", "", self.endpoint(site, kind, 1, purpose).compares, *ADA)
            self.refused(DENIED, "PURPOSE_UNKNOWN", "purpose", self.endpoint(site, kind, 1, "curiosity").compares, *ADA)

    def test_revoked(self):
        """An endpoint of any class whose certificate is taken back is out, connected or not; its neighbours stay."""
        out, stay = ([self.endpoint(site, kind, number, purpose) for kind, (site, purpose, _) in EVERY_CLASS.items()]
                     for number in (1, 2))
        for endpoint in out + stay:
            self.assertFalse(self.is_out(endpoint))
        for endpoint in out:
            self.revoke(endpoint.name)
        self.publish()
        for endpoint in out:
            wait_for(lambda gone=endpoint: self.is_out(gone), endpoint.name)
            again = self.endpoint(*endpoint.who, endpoint.purpose)
            self.assertTrue(self.is_out(again))
        for endpoint in stay:
            self.assertFalse(self.is_out(endpoint))

    def is_out(self, endpoint):
        """Whether a call gets nowhere; one that gets to its fields is let in, whatever its purpose says."""
        try:
            endpoint.call(MATCHING + "Verify", matching.VerifyRequest(purpose=endpoint.purpose), matching.VerifyResponse)
        except grpc.RpcError as error:
            return error.code() == grpc.StatusCode.UNAVAILABLE
        return False

    def test_outside_the_estate(self):
        """A certificate of our authority for an endpoint that the operator does not have opens nothing."""
        for site, kind, number in (("lo-wu", "echannel-departure", 83), ("lo-wu", "echannel-departure", 0),
                                   ("lo-wu", "vehicle-echannel", 1), ("kowloon", "echannel-departure", 1),
                                   ("lo-wu", "echannel", 1), ("immigration-headquarters", "admin", 5)):
            endpoint = self.endpoint(site, kind, number, "departure")
            self.refused(NO_PEER, "PEER_IDENTITY", "", endpoint.verifies, "x", ADA[0], "arrivals")


class EstateTest(unittest.TestCase):
    def setUp(self):
        with open(PROFILE, encoding="utf-8") as file:
            self.groups = re.findall(r"{site: (\S+), class: (\S+), count: (\d+)[,}]", file.read())

    def test_counts(self):
        classes = collections.Counter()
        for _, kind, count in self.groups:
            classes[kind] += int(count)
        self.assertEqual([classes.pop(kind) for kind in OFFICES], list(OFFICES.values()))
        self.assertEqual(classes, {
            "echannel-departure": 376, "arrival-counter": 495, "registration-kiosk": 22, "vehicle-echannel": 124,
            "id-registration-counter": 320, "id-collection-kiosk": 25, "passport-application-kiosk": 33})
        self.assertEqual(sum(classes.values()), 1395)

    @needs("data")
    def test_sites(self):
        with open(ENDPOINTS, encoding="utf-8") as file:
            table = {(re.sub("[^a-z0-9]+", "-", row["site"].lower()), row["endpoint_class"], row["count"])
                     for row in csv.DictReader(file) if row["count"] != "0"}
        self.assertEqual({group for group in self.groups if group[1] not in OFFICES}, table)


if __name__ == "__main__":
    unittest.main(verbosity=2)
