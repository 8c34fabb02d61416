"""Travellers at the endpoints of config/hongkong.yaml, through every transaction, as docs/integrate.md tells endpoints to behave."""
import collections
import csv
import io
import itertools
import uuid

import grpc
import numpy
import yaml
from PIL import Image

from harness import ROOT, Place, new_pack, wait_for
from messages import admin, analysis, common, enrolment, matching
from served import ADMIN, ANALYSIS, ENROLMENT, MATCHING, Client, picture, read

PROFILE = read(ROOT + "/config/hongkong.yaml").decode()
GALLERIES = ("arrivals", "visitors", "drivers", "residents")
THROUGH = "through"
# After these answers an endpoint captures again, three times at most.
AGAIN = ("NO_FACE", "SEVERAL_FACES", "FACE_TOO_SMALL", "FACE_INCOMPLETE", "FRAMES_DIFFER", "LIVENESS_NOT_JUDGED", "FACE_NOT_RECOGNISABLE",
         "LOW_QUALITY", "NO_MATCH")
# The least share of honest adults who get through within three tries.
BUDGETS = {"arrival": 0.99, "departure": 0.99, "registration": 0.95, "registered departure": 0.99, "vehicle": 0.99,
           "first card application": 0.98, "card application": 0.98, "card collection": 0.99, "passport kiosk": 0.98}
# Only this purpose is added, to fill the galleries with other people and to cut documents.
PREPARATION = "  - {name: preparation, legal_basis: test, classes: [admin], operations: [enrol, analyse, extract], galleries: ['*'], priority: kiosk}\n"
REASONS = {number: name[len("REASON_"):] for name, number in vars(common).items() if name.startswith("REASON_")}
SEEDS = itertools.count()

# The document is a file. A visit has up to three tries, and a try has the frames of one capture. `portrait` says whether the
# document meets the rules for passports.
Traveller = collections.namedtuple("Traveller", "person groups document counter gate portrait")


def opened(path):
    with Image.open(path) as image:
        return image.convert("RGB")


def encoded(image, quality=92):
    out = io.BytesIO()
    image.save(out, "JPEG", quality=quality)
    return out.getvalue()


def taken(image):
    """With other noise of the sensor each time, so that one picture of a set can serve as a capture in several transactions."""
    pixels = numpy.asarray(image)
    noise = numpy.random.default_rng(next(SEEDS)).integers(-1, 2, pixels.shape[:2] + (1,), numpy.int16)
    return encoded(Image.fromarray((pixels + noise).clip(0, 255).astype(numpy.uint8)), 95)


def scene(*people, size=(1280, 720)):
    """A frame with studio portraits, each as (picture, share of the frame's height, x of its middle). The nearest comes last."""
    frame = Image.new("RGB", size, people[-1][0].getpixel((5, 5)))
    for image, share, x in people:
        side = round(size[1] * share)
        frame.paste(image.resize((side, side), Image.BILINEAR).crop((side // 6, 0, side - side // 6, side)), (x - side // 3, (size[1] - side) // 2))
    return frame


def probe(capture):
    """Of a picture, or of a list of frames."""
    if isinstance(capture, bytes):
        return picture(capture)
    return common.Probe(frames={"frames": [{"image": {"data": frame}} for frame in capture]})


def word(answer):
    """THROUGH, or what stops the traveller."""
    if answer.reason:
        return REASONS[answer.reason]
    if isinstance(answer, enrolment.EnrolResponse):
        return THROUGH if answer.outcome == enrolment.ENROL_OUTCOME_CREATED else "DUPLICATE"
    return THROUGH if answer.decision == common.DECISION_MATCH else "NO_MATCH"


class Endpoint(Client):
    def __init__(self, place, site, kind, number):
        name = "%s-%s-%d" % (site, kind, number)
        person = ["--officer=" + name] if kind in ("admin", "officer") else []
        place.cert("endpoint", place.path("pki/ca"), place.path("pki/" + name), "biomatch://hongkong/%s/%s/%d" % (site, kind, number), *person)
        super().__init__(place, place.daemon.port, name)

    def verifies(self, purpose, gallery, subject, capture):
        return self.verify(subject, probe(capture), gallery=gallery, purpose=purpose)

    def compares(self, purpose, capture, document):
        return self.call(MATCHING + "Compare", matching.CompareRequest(purpose=purpose, probe=probe(capture), reference=picture(document)),
                         matching.CompareResponse)

    def enrols(self, purpose, gallery, subject, reference):
        return self.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose=purpose, request_id=str(uuid.uuid4()), gallery=gallery, subject_id=subject,
            reference=reference if isinstance(reference, common.Probe) else probe(reference)), enrolment.EnrolResponse)

    def analyses(self, purpose, data, **image):
        return self.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose=purpose, image={"data": data, **image}), analysis.AnalyseResponse)


class Border(Place):
    """A daemon with the shipped policy and a new pack. Travellers go to the sites of a class in turn, so all suppliers' endpoints are used."""

    policy = PROFILE.replace("\npurposes:\n", "\npurposes:\n" + PREPARATION)

    @property
    def pack(self):
        return new_pack()

    def configuration(self, more=""):
        return super().configuration(more).replace("64MiB", "4GiB")

    def setUp(self):
        super().setUp()
        self.daemon = self.start()
        groups = [group for entry in yaml.safe_load(PROFILE)["estate"] for group in entry.get("groups", [entry])]
        places = collections.defaultdict(list)
        for number, group in itertools.product(range(1, 5), groups):
            places[group["class"]] += [(group["site"], group["class"], number)] * (number <= group["count"])
        self.turns, self.endpoints = {kind: itertools.cycle(some[:16]) for kind, some in places.items()}, {}
        self.office = self.next("admin")
        for gallery in GALLERIES:
            self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="administration", request_id=gallery, name=gallery),
                             admin.CreateGalleryResponse)

    def next(self, kind):
        where = next(self.turns[kind])
        if where not in self.endpoints:
            self.endpoints[where] = Endpoint(self, *where)
        return self.endpoints[where]

    def fill(self, paths):
        """Enrols other people in every gallery, and waits until they correct the scores."""
        for number, path in enumerate(paths):
            try:
                template = self.office.call(ANALYSIS + "Extract", analysis.ExtractRequest(purpose="preparation", image={"data": read(path)}),
                                            analysis.ExtractResponse).template
            except grpc.RpcError as error:
                self.assertEqual(error.code(), grpc.StatusCode.FAILED_PRECONDITION, error.details())
                continue
            subject, face = "other-%d" % number, common.Probe(template=template)
            for gallery in GALLERIES:
                self.office.enrols("preparation", gallery, subject, face)
        for gallery in GALLERIES:
            wait_for(lambda name=gallery: self.office.verify(subject, face, gallery=name, purpose="investigation").basis.sample_id,
                     "the sample of " + gallery)

    def document(self, image):
        """Cut to 35 by 45 mm, as far as the picture allows, with the head at three quarters of the height."""
        points = self.office.analyses("preparation", encoded(image)).report.faces[0].landmarks
        x, y = (points[0].x + points[1].x) / 2, (points[0].y + points[1].y) / 2
        high = 4.5 * ((points[3].y + points[4].y) / 2 - y)
        box = max(x - high * 7 / 18, 0), max(y - 0.46 * high, 0), min(x + high * 7 / 18, image.width), min(y + 0.54 * high, image.height)
        return encoded(image.resize((round((box[2] - box[0]) * 617 / high), round((box[3] - box[1]) * 617 / high)), Image.LANCZOS, box=box))

    def transact(self, kind, tries, *steps, frames=1, again=AGAIN):
        """Returns the word of each try. All steps of a try get the same capture."""
        endpoint, words = self.next(kind), []
        for images in tries:
            capture = [taken(image) for image in images[:frames]]
            words.append(THROUGH)
            for step in steps:
                words[-1] = word(step(endpoint, capture if len(capture) > 1 else capture[0]))
                if words[-1] != THROUGH:
                    break
            if words[-1] not in again:
                break
        return words

    def journey(self, who, stranger=None):
        """Returns the tries of each transaction, and those of a stranger who comes first with the same papers. Erases the traveller.

        In a first application, the stranger is the traveller, who applies again under another number."""
        subject, own, other = str(uuid.uuid4()), {}, {}

        def verify(purpose, gallery):
            return lambda endpoint, capture: endpoint.verifies(purpose, gallery, subject, capture)

        def enrol(purpose, gallery, name=subject):
            return lambda endpoint, capture: endpoint.enrols(purpose, gallery, name, capture)

        def compare(purpose):
            return lambda endpoint, capture: endpoint.compares(purpose, capture, who.document)

        def play(name, kind, tries, *steps, frames=1):
            if stranger:
                other[name] = self.transact(kind, stranger.counter, steps[0], frames=frames)
            own[name] = self.transact(kind, tries, *steps, frames=frames)
            return own[name][-1] == THROUGH

        def erase(gallery, name=subject):
            self.office.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
                purpose="administration", request_id=str(uuid.uuid4()), gallery=gallery, subject_id=name), enrolment.DeleteSubjectResponse)

        def put_on_file(gallery):
            self.assertEqual(word(self.office.enrols("preparation", gallery, subject, who.document)), THROUGH, who.person)

        if play("arrival", "arrival-counter", who.counter, compare("arrival"), enrol("arrival", "arrivals")):
            play("departure", "echannel-departure", who.gate, verify("departure", "arrivals"), frames=3)
            erase("arrivals")
        if play("registration", "registration-kiosk", who.counter, compare("visitor-registration"), enrol("visitor-registration", "visitors")):
            play("registered departure", "echannel-departure", who.gate, verify("registered-departure", "visitors"), frames=3)
            erase("visitors")
        own["first card application"] = self.transact("id-registration-counter", who.counter, enrol("id-first-application", "residents"))
        if own["first card application"][-1] == THROUGH:
            if stranger:
                other["first card application"] = self.transact("id-registration-counter", who.gate, enrol("id-first-application", "residents", "again"))
                if other["first card application"][-1] == THROUGH:
                    erase("residents", "again")
            play("card collection", "id-collection-kiosk", who.gate, verify("id-collection", "residents"))
            erase("residents")
        put_on_file("drivers")
        play("vehicle", "vehicle-echannel", who.counter, verify("vehicle-clearance", "drivers"), frames=3)
        erase("drivers")
        put_on_file("residents")
        if who.portrait:
            play("passport kiosk", "passport-application-kiosk", who.counter, compare("passport-photo"))
        play("card application", "id-registration-counter", who.counter, verify("id-application", "residents"), enrol("id-application", "residents"))
        erase("residents")
        return own, other

    def sitters(self, folder):
        """London's people. The neutral portrait is the document and the capture at a gate, the smiling one that at a counter."""
        with open(folder + "/labels.csv", encoding="utf-8") as file:
            rows = list(csv.DictReader(file))
        for row in rows:
            neutral, smiling = (opened("{0}/{1}/{1}_{2}.jpg".format(folder, row["person"], look)) for look in ("neutral", "smiling"))
            groups = ("London", "London, " + {"female": "women", "male": "men"}[row["sex"]], "London, " + row["origin"].replace("_", " "))
            yield Traveller("london" + row["person"], groups, self.document(neutral), [[smiling]], [[neutral]], True)
