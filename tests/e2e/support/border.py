"""Travellers at the endpoints of config/hongkong.yaml, through every transaction, following the next step of each answer."""
import collections
import csv
import io
import itertools
import uuid
import zlib

import grpc
import numpy
import yaml
from PIL import Image

from harness import BUILD, ROOT, Place, new_pack, wait_for
from messages import admin, analysis, common, enrolment, matching
from served import ADMIN, ANALYSIS, ENROLMENT, MATCHING, Client, picture, read
from shots import warped

PROFILE = read(ROOT + "/config/hongkong.yaml").decode()
GALLERIES = ("arrivals", "visitors", "drivers", "residents")
THROUGH = "through"
# The least share of honest adults who get through within three tries.
BUDGETS = {"arrival": 0.99, "departure": 0.99, "next arrival": 0.985, "registration": 0.95, "registered departure": 0.99, "vehicle": 0.99,
           "first card application": 0.98, "card application": 0.98, "card collection": 0.99, "passport kiosk": 0.98}
# Only this purpose is added, to fill the galleries with other people and to cut documents.
PREPARATION = "  - {name: preparation, legal_basis: test, classes: [admin], operations: [enrol, analyse, extract], pictures: files, galleries: ['*']}\n"
REASONS = {number: name[len("REASON_"):] for name, number in vars(common).items() if name.startswith("REASON_")}
SEEDS = itertools.count()

# The document is a file. A visit has up to three tries, and a try has the frames of one capture. `portrait` says whether the
# document meets the rules for passports.
Traveller = collections.namedtuple("Traveller", "person groups document counter gate portrait")


class Tries(list):
    """The word of each try of a transaction, the cases that these tries have opened, the last step, and whether a further try is allowed."""

    def __init__(self):
        super().__init__()
        self.cases, self.step, self.may_go_on = set(), None, False


def prepared(profile):
    return profile.replace("\npurposes:\n", "\npurposes:\n" + PREPARATION)


def opened(path):
    with Image.open(path) as image:
        return image.convert("RGB")


def encoded(image, quality=92):
    out = io.BytesIO()
    image.save(out, "JPEG", quality=quality)
    return out.getvalue()


def taken(image, seed=None):
    """With other noise of the sensor each time, so that one picture of a set can serve as a capture in several transactions."""
    pixels = numpy.asarray(image)
    noise = numpy.random.default_rng(zlib.crc32(repr(seed).encode()) if seed else next(SEEDS)).integers(-1, 2, pixels.shape[:2] + (1,), numpy.int16)
    return encoded(Image.fromarray((pixels + noise).clip(0, 255).astype(numpy.uint8)), 95)


def reissued(document):
    """Returns the same JPEG with a comment of its own, since attempts on a document are counted by its bytes."""
    return document[:2] + b"\xff\xfe\x00\x22" + uuid.uuid4().hex.encode() + document[2:]


def scene(*people, size=(1280, 720)):
    """A frame with studio portraits, each as (picture, share of the frame's height, x of its middle). The nearest comes last."""
    frame = Image.new("RGB", size, people[-1][0].getpixel((5, 5)))
    for image, share, x in people:
        side = round(size[1] * share)
        frame.paste(image.resize((side, side), Image.BILINEAR).crop((side // 6, 0, side - side // 6, side)), (x - side // 3, (size[1] - side) // 2))
    return frame


def probe(capture):
    """Of a picture, or of a list of frames. A probe is returned as it is."""
    if isinstance(capture, common.Probe):
        return capture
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


def may_try_again(answer):
    return answer.next.step == common.STEP_CAPTURE_AGAIN


class Endpoint(Client):
    def __init__(self, place, site, kind, number):
        name = "%s-%s-%d" % (site, kind, number)
        person = ["--officer=" + name] if kind in ("admin", "officer", "registrar") else []
        place.cert("endpoint", place.path("pki/ca"), place.path("pki/" + name), "biomatch://hongkong/%s/%s/%d" % (site, kind, number), *person)
        super().__init__(place, place.daemon.port, name)

    def verifies(self, purpose, gallery, subject, capture):
        return self.verify(subject, probe(capture), gallery=gallery, purpose=purpose)

    def compares(self, purpose, capture, document):
        return self.call(MATCHING + "Compare", matching.CompareRequest(purpose=purpose, probe=probe(capture), reference=picture(document)),
                         matching.CompareResponse)

    def enrols(self, purpose, gallery, subject, reference, **more):
        return self.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose=purpose, request_id=str(uuid.uuid4()), gallery=gallery, subject_id=subject,
            reference=probe(reference), **more), enrolment.EnrolResponse)

    def erases(self, gallery, subject):
        self.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="administration", request_id=str(uuid.uuid4()), gallery=gallery, subject_id=subject), enrolment.DeleteSubjectResponse)

    def extracts(self, data):
        """Returns a probe with the template, or None if the picture is unusable."""
        try:
            return common.Probe(template=self.call(ANALYSIS + "Extract", analysis.ExtractRequest(purpose="preparation", image={"data": data}),
                                                   analysis.ExtractResponse).template)
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode.FAILED_PRECONDITION:
                raise
            return None

    def analyses(self, purpose, data, **image):
        return self.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(purpose=purpose, image={"data": data, **image}), analysis.AnalyseResponse)


class Border(Place):
    """A daemon with the shipped policy and a new pack. Travellers go to the sites of a class in turn, so all suppliers' endpoints are used."""

    policy = prepared(PROFILE)

    @property
    def pack(self):
        return new_pack()

    def configuration(self, more=""):
        return super().configuration(more).replace("64MiB", "4GiB").replace(BUILD + "/", self.installed + "/")

    def setUp(self):
        super().setUp()
        self.daemon = self.start(build=self.installed)
        self.journeys = itertools.count()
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

    def fill(self, faces, galleries=GALLERIES):
        """Enrols other people by their templates, and waits until they correct the scores."""
        for number, face in enumerate(filter(None, faces)):
            subject = "other-%d" % number
            for gallery in galleries:
                self.office.enrols("preparation", gallery, subject, face)
        for gallery in galleries:
            wait_for(lambda name=gallery: self.office.verify(subject, face, gallery=name, purpose="investigation").basis.sample_id,
                     "the sample of " + gallery)

    def document(self, image):
        """Cut to 35 by 45 mm, as far as the picture allows, with the head at three quarters of the height."""
        points = self.office.analyses("preparation", encoded(image)).report.faces[0].landmarks
        x, y = (points[0].x + points[1].x) / 2, (points[0].y + points[1].y) / 2
        high = 4.5 * ((points[3].y + points[4].y) / 2 - y)
        box = max(x - high * 7 / 18, 0), max(y - 0.46 * high, 0), min(x + high * 7 / 18, image.width), min(y + 0.54 * high, image.height)
        return encoded(image.resize((round((box[2] - box[0]) * 617 / high), round((box[3] - box[1]) * 617 / high)), Image.LANCZOS, box=box))

    def transact(self, kind, tries, *steps, frames=1, again=may_try_again, seed=None):
        """Returns the Tries. All steps of a try get the same capture, and the same seed makes the same captures."""
        endpoint, words = self.next(kind), Tries()
        for images in tries:
            capture = [taken(image, seed and (seed, len(words), at)) for at, image in enumerate(images[:frames])]
            for step in steps:
                answer = step(endpoint, capture if len(capture) > 1 else capture[0])
                words.cases |= {answer.case_id} - {""}
                if word(answer) != THROUGH:
                    break
            words.append(word(answer))
            words.step, words.may_go_on = answer.next.step, again(answer)
            if not words.may_go_on:
                break
        return words

    def with_document(self, purpose, gallery, subject, document):
        """Returns the steps that store a capture if it matches the document."""
        return [lambda endpoint, capture: endpoint.enrols(purpose, gallery, subject, capture, document={"picture": picture(document)})]

    def journey(self, who, stranger=None):
        """Returns the Tries of each transaction, and those of a stranger with the same papers. Erases the traveller."""
        journey = Journey(self, who, stranger)
        for part in journey.visit, journey.come_back, journey.register, journey.drive, journey.apply_first, journey.apply_again:
            part(str(uuid.uuid4()))
            while journey.stored:
                self.office.erases(*journey.stored.pop())
        return journey.own, journey.other

    def sitters(self, folder):
        """London's people. The neutral portrait is the document and the capture at a gate, the smiling one that at a counter.

        The other portrait is the second try. It is on file by then, so it is warped a little. There is no third."""
        with open(folder + "/labels.csv", encoding="utf-8") as file:
            rows = list(csv.DictReader(file))
        for row in rows:
            neutral, smiling = (opened("{0}/{1}/{1}_{2}.jpg".format(folder, row["person"], look)) for look in ("neutral", "smiling"))
            groups = ("London", "London, " + {"female": "women", "male": "men"}[row["sex"]], "London, " + row["origin"].replace("_", " "))
            yield Traveller("london" + row["person"], groups, self.document(neutral), [[smiling], [warped(neutral)]], [[neutral], [warped(smiling)]], True)


def verifying(purpose, gallery, subject):
    return lambda endpoint, capture: endpoint.verifies(purpose, gallery, subject, capture)


def enrolling(purpose, gallery, subject):
    return lambda endpoint, capture: endpoint.enrols(purpose, gallery, subject, capture)


def comparing(purpose, document):
    return lambda endpoint, capture: endpoint.compares(purpose, capture, document)


class Journey:
    """One traveller's transactions. A stranger's failures count against the id and the document, so the stranger comes second,
    and each part has its own id and its own copy of the document."""

    def __init__(self, border, who, stranger):
        self.border, self.who, self.stranger, self.number = border, who, stranger, next(border.journeys)
        self.own, self.other, self.stored = {}, {}, set()

    def play(self, name, kind, tries, steps, stores=None, frames=1, honest=True):
        words = self.border.transact(kind, tries, *steps, frames=frames, seed=(self.number, name, honest))
        (self.own if honest else self.other)[name] = words
        if stores and words[-1] == THROUGH:
            self.stored.add(stores)
        return words[-1] == THROUGH

    def play_both(self, name, kind, tries, step, frames=1):
        self.play(name, kind, tries, [step], frames=frames)
        if self.stranger:
            self.play(name, kind, self.stranger.counter, [step], frames=frames, honest=False)

    def show_document(self, name, kind, purpose, place, person, owner):
        return person and self.play(name, kind, person.counter, self.border.with_document(purpose, *place, reissued(owner.document)),
                                    place, honest=person is self.who)

    def put_on_file(self, gallery, subject, pictures):
        """Stores the first usable picture."""
        self.border.assertIn(THROUGH, (word(self.border.office.enrols("preparation", gallery, subject, data)) for data in pictures), self.who.person)
        self.stored.add((gallery, subject))

    def arrive_earlier(self, subject):
        self.put_on_file("arrivals", subject, itertools.chain((encoded(frames[0]) for frames in self.who.gate), [self.who.document]))

    def visit(self, subject):
        counter = "arrival", "arrival-counter", "arrival"
        if self.show_document(*counter, ("arrivals", subject), self.who, self.who):
            self.play_both("departure", "echannel-departure", self.who.gate, verifying("departure", "arrivals", subject), 3)
        self.show_document(*counter, ("arrivals", subject + "-2"), self.stranger, self.who)

    def come_back(self, subject):
        """The stranger shows their own document, and the counter sends the traveller's id."""
        self.arrive_earlier(subject)
        for person in self.who, self.stranger:
            self.show_document("next arrival", "arrival-counter", "arrival", ("arrivals", subject), person, person)

    def register(self, subject):
        kiosk = "registration", "registration-kiosk", "visitor-registration"
        self.arrive_earlier(subject)
        if self.show_document(*kiosk, ("visitors", subject), self.who, self.who):
            self.play_both("registered departure", "echannel-departure", self.who.gate, verifying("registered-departure", "visitors", subject), 3)
        self.show_document(*kiosk, ("visitors", subject + "-2"), self.stranger, self.who)

    def drive(self, subject):
        self.put_on_file("drivers", subject, [self.who.document])
        self.play_both("vehicle", "vehicle-echannel", self.who.counter, verifying("vehicle-clearance", "drivers", subject), 3)

    def apply_first(self, subject):
        """In the application, the stranger is the traveller, who applies again under another number."""
        def apply(name, tries):
            return self.play("first card application", "id-registration-counter", tries, [enrolling("id-first-application", "residents", name)],
                             ("residents", name), honest=name == subject)
        if apply(subject, self.who.counter):
            self.play_both("card collection", "id-collection-kiosk", self.who.gate, verifying("id-collection", "residents", subject))
            if self.stranger:
                apply(subject + "-2", self.who.gate)

    def apply_again(self, subject):
        """The stranger's counter leaves out Verify."""
        self.put_on_file("residents", subject, [self.who.document])
        if self.who.portrait:
            self.play_both("passport kiosk", "passport-application-kiosk", self.who.counter, comparing("passport-photo", self.who.document))
        steps = [step("id-application", "residents", subject) for step in (verifying, enrolling)]
        self.play("card application", "id-registration-counter", self.who.counter, steps)
        if self.stranger:
            self.play("card application", "id-registration-counter", self.stranger.counter, steps[1:], honest=False)
