#!build/venv/bin/python3 -B
"""Who gets through each whole transaction of config/hongkong.yaml: the figures and the chart of docs/accuracy.md#who-gets-through.

Usage: journeys.py BUILD_DIR FACES SETS OUT [PART...]

FACES   has lfw_dev and london, each with a folder for each person
SETS    has these research sets in folders of their names, at any depth. A set that is missing is named and left out.
          nuaa     the NUAA Photograph Imposter Database: ClientRaw/0001/0001_00_00_01_0.jpg, ImposterRaw/...
          caltech  the category Faces of Caltech 101: Faces/image_0001.jpg, ...
          muct     the MUCT Face Database: i000qa-fn.jpg, ...
          cuhk     the student photographs of the CUHK Face Sketch database, who are the others in the register
          fgnet    the FG-NET Aging Database: 001A02.JPG, ...
OUT     gets journeys.svg, drawn from the latest results of the parts cameras and press

The parts are cameras, press, strangers, small, duplicates, returning, commuters, attacks, faults and unknown.
`journeys` stands for cameras, press and attacks.
Of numbered people, only the odd ones are used.
Every decision is a daemon's, with the pack sface unless TEST_PACK names the other. Draws are always the same.
"""

import collections
import glob
import itertools
import json
import math
import os
import random
import re
import subprocess
import sys
import tempfile

import face_sets

PARTS = {**{part: "Journeys.test_" + part for part in ("cameras", "press", "strangers", "duplicates", "returning", "commuters", "small")},
         "attacks": "Attacks", "faults": "Faults", "unknown": "UnknownCameras"}
if "journeys" in sys.argv[5:]:
    sys.argv[5:] = [part for part in sys.argv[5:] if part != "journeys"] + ["cameras", "press", "attacks"]
if len(sys.argv) < 5 or set(sys.argv[5:]) - set(PARTS):
    sys.exit(__doc__)
FACES, SETS, OUT = map(os.path.abspath, sys.argv[2:5])
sys.argv[2:] = [PARTS[part] for part in sys.argv[5:] or PARTS]
sys.path.insert(0, os.path.join(face_sets.HERE, "../e2e/support"))
os.environ.setdefault("TEST_PACK", "sface")

import unittest  # noqa: E402

import admission  # noqa: E402
import journeys_chart  # noqa: E402
from harness import ROOT  # noqa: E402
from messages import admin, common, matching  # noqa: E402
from served import ADMIN, MATCHING, picture, read  # noqa: E402
from border import BUDGETS, THROUGH, Border, Traveller, encoded, opened, taken, word  # noqa: E402

# The first picture of each person of Caltech's set, model-labelled. 388 to 392 are single pictures and drawings.
CALTECH = (1, 22, 42, 47, 69, 90, 113, 133, 138, 159, 164, 169, 174, 194, 215, 240, 262, 267, 286, 306, 326, 346, 366, 393, 398, 418)
OTHERS = 400  # of LFW, in the register
FEW = 30  # in each gallery, at the start of the part small
PRESS = 80  # people of LFW who travel
DUPLICATES = 60  # people of LFW who apply under a second number
TEMPLATES = {}  # by path; each is extracted once, for all parts
HEAD = ("people", "journeys", "first try, %", "within three, %", "at least, %", "what stopped the rest")
ENDS = {"told to wait": common.STEP_WAIT_FOR_CASE, "sent to an officer": common.STEP_CALL_OFFICER, "out of pictures": common.STEP_CAPTURE_AGAIN}
FAULTY = slice(40, 64)  # of the people of scripts/faults; the margin of unreadable faces was chosen on the first 36


def find(name, pattern):
    paths = sorted(glob.glob("%s/%s/**/*.[jJ][pP][gG]" % (glob.escape(SETS), name), recursive=True))
    found = [match for path in paths if (match := re.search(pattern + r"\.(?:jpg|JPG)$", path))]
    if not found:
        print("%s/%s has no pictures, and is left out" % (SETS, name))
    return found


def by_person(found, number=lambda match: int(match[1])):
    """The paths of the odd-numbered people who have two pictures or more."""
    people = collections.defaultdict(list)
    for match in found:
        people[number(match)].append(match.string)
    return {person: paths for person, paths in people.items() if person % 2 and len(paths) > 1}


def nuaa(folder):
    """Frames of video in their order. A name is person_glasses_light_sitting_frame."""
    return by_person(sorted(find("nuaa", folder + r"/(\d{4})/\d{4}_\d\d_\d\d_(\d\d)_(\d+)"), key=lambda match: (match[2], int(match[3]))))


def camera_sets():
    """Returns the paths by set and person."""
    caltech = [match for match in find("caltech", r"/Faces/image_(\d{4})") if not 388 <= int(match[1]) <= 392]
    return {"NUAA": nuaa("ClientRaw"), "Caltech": by_person(caltech, lambda match: sum(first <= int(match[1]) for first in CALTECH)),
            "MUCT": by_person(find("muct", r"/i(\d{3})[q-z][a-e]-[fm][gn]"))}


def video_visits(paths, document, draw):
    """Two sittings, or the halves of the only one, away from the document's frame. A try comes ten frames after the last."""
    at = paths.index(document)
    others = paths[:max(at - 30, 0)] + paths[at + 30:]
    sittings = collections.defaultdict(list)
    for path in others:
        sittings[os.path.basename(path).split("_")[3]].append(path)
    parts = draw.sample(list(sittings.values()) if len(sittings) > 1 else [others[:len(others) // 2], others[len(others) // 2:]], 2)
    starts = [part[draw.randrange(max(len(part) - 25, 1)):][:25] for part in parts]
    return [[frames[first:first + 5:2] for first in range(0, len(frames), 10)] for frames in starts]


def photograph_visits(paths, document, draw):
    """Separate photographs stand in for frames. With too few of them, the gate gets the one that the document was cut from."""
    others = draw.sample([path for path in paths if path != document], len(paths) - 1)
    half = min((len(others) + 1) // 2, 9)
    return [[part[first::3] for first in range(min(len(part), 3))] for part in (others[:half], others[half:half + 9] or [document])]


def interval(good, n):
    """Wilson's, at 95 %."""
    middle, half = (good + 1.92) / (n + 3.84), 1.96 * math.sqrt(good * (n - good) / n + 0.96) / (n + 3.84)
    return 100 * (middle - half), 100 * (middle + half)


def print_table(head, rows):
    print("\n| %s |\n|%s" % (" | ".join(head), "---|" * len(head)))
    for row in rows:
        print("| %s |" % " | ".join(map(str, row)), flush=True)


def tally(words):
    return ", ".join("%s %d" % pair for pair in collections.Counter(word for word in words if word != THROUGH).most_common())


def summary(played):
    """Of (traveller, tries). The interval counts people, each with the share of their journeys that got through."""
    people = collections.defaultdict(list)
    for who, tries in played:
        people[who.person].append(tries[-1] == THROUGH)
    first, ever = (100 * sum(tries[at] == THROUGH for _, tries in played) / len(played) for at in (0, -1))
    least = interval(sum(sum(own) / len(own) for own in people.values()), len(people))[0]
    return len(people), len(played), "%.1f" % first, "%.1f" % ever, "%.0f" % least, tally(tries[-1] for _, tries in played)


def passed(all_tries):
    return "%d of %d" % (sum(tries[-1] == THROUGH for tries in all_tries), len(all_tries)) if all_tries else ""


def work_per_1000(played):
    """Returns the cases that were opened, the people who were stopped, and these people by their last step."""
    ends = [sum(tries.step == step for _, tries in played) for step in ENDS.values()]
    return ["%.0f" % (1000 * count / len(played)) for count in (sum(len(tries.cases) for _, tries in played), sum(ends), *ends)]


def share(events):
    """Formats a list of (person, whether it happened). The interval takes each person as one trial."""
    count, people = sum(happened for _, happened in events), len({person for person, _ in events})
    low, high = interval(people * count / len(events), people)
    return "%d of %d, %.1f %% (%.1f to %.1f)" % (count, len(events), 100 * count / len(events), max(low, 0), high)


def chart(part, rows):
    os.makedirs(OUT, exist_ok=True)
    with open("%s/%s.json" % (OUT, part), "w", encoding="utf-8") as file:
        json.dump(rows, file)
    panels = ("Cameras and studios", OUT + "/cameras.json", BUDGETS), ("Press photographs", OUT + "/press.json", {})
    journeys_chart.draw(OUT + "/journeys.svg", [(title, json.loads(read(path)), budgets) for title, path, budgets in panels if os.path.exists(path)])


def others():
    return face_sets.first(face_sets.lfw(FACES + "/lfw_dev"), 1)[:OTHERS]


def students():
    return face_sets.cuhk(SETS + "/cuhk", {1}) if find("cuhk", "") else []


def often_photographed():
    """Returns seven paths each of people of LFW who are not in the register. The pictures are small, and of different days."""
    people = collections.defaultdict(list)
    for one in face_sets.by_folder(FACES + "/lfw_dev"):
        people[one.person].append(one.path)
    right = {one.person for one in face_sets.lfw(FACES + "/lfw_dev")} - {one.person for one in others()}
    return [(person, paths[:7]) for person, paths in people.items() if len(paths) >= 7 and person in right]


class Measure(Border):
    def best(self, paths):
        """A person's most recognisable picture of some is the document."""
        def worth(path):
            seen = self.office.analyses("preparation", read(path))
            return seen.usable, sum(one.value for one in seen.quality if one.component in (1, 22))
        return max(paths[::max(len(paths) // 4, 1)], key=worth)

    def people(self, rounds):
        """Yields a list of travellers for each set and round."""
        draw = random.Random(1)
        for name, people in camera_sets().items():
            sources = {person: self.best(paths) for person, paths in people.items()}
            documents = {person: self.document(opened(path)) for person, path in sources.items()}
            for _ in range(rounds):
                visits = {person: (video_visits if name == "NUAA" else photograph_visits)(paths, sources[person], draw) for person, paths in people.items()}
                yield [Traveller(name + str(person), (name,), documents[person],
                                 *([[opened(path) for path in frames] for frames in visit] for visit in visits[person]), False) for person in people]
        yield list(self.sitters(FACES + "/london"))

    def presented(self):
        """Enrols drivers, and yields the kind of an attack, the id of the person whom it shows, and its tries."""
        live, shown = nuaa("ClientRaw"), []
        for person, paths in nuaa("ImposterRaw").items():
            for first in range(0, len(paths) - 25, len(paths) // 4) if person in live else ():
                shown.append(("NUAA: print", self.best(live[person]), [paths[at:at + 5:2] for at in range(first, first + 30, 10)]))
        for number, (kind, reference, tries) in enumerate(shown):
            if word(self.office.enrols("preparation", "drivers", "shown-%d" % number, read(reference))) == THROUGH:
                yield kind, "shown-%d" % number, [[opened(path) for path in frames] for frames in tries]


class Attacks(Measure):
    def test_attacks(self):
        """Prints that show an enrolled driver, and pictures that no camera has just taken. An attacker uses every try."""
        results = collections.defaultdict(list)
        for kind, subject, tries in self.presented():
            results[kind].append(self.transact(
                "vehicle-echannel", tries, lambda lane, capture, name=subject: lane.verifies("vehicle-clearance", "drivers", name, capture),
                frames=3, again=lambda answer: word(answer) != THROUGH))
        for who in self.sitters(FACES + "/london"):
            capture = taken(who.counter[0][0])
            self.office.enrols("preparation", "arrivals", who.person, who.document)
            self.next("echannel-departure").verifies("departure", "arrivals", who.person, capture)
            again = self.next("echannel-departure").verifies("departure", "arrivals", who.person, capture)
            results["a capture, sent again by another gate"].append([word(again)])
            copy = encoded(who.gate[0][0].reduce(2), 80)
            results["the document's picture as the capture"].append([word(self.next("arrival-counter").compares("arrival", copy, who.document))])
        print_table(("attack", "gets through", "what stops the rest"),
                    [(kind, passed(results[kind]), tally(tries[-1] for tries in results[kind])) for kind in sorted(results)])


class Journeys(Measure):
    policy = admission.with_templates(Measure.policy)

    def templates(self, paths):
        """Unusable pictures are left out."""
        TEMPLATES.update({path: self.office.extracts(read(path)) for path in paths if path not in TEMPLATES})
        return [TEMPLATES[path] for path in paths if TEMPLATES[path]]

    def fill_register(self, *galleries):
        self.fill(self.templates([one.path for one in students() + others()]), galleries)

    def press(self):
        for person, paths in often_photographed()[:PRESS]:
            source = self.best(paths)
            pictures = [[opened(path)] for path in paths if path != source]
            yield Traveller(person, ("LFW",), self.document(opened(source)), pictures[:3], pictures[3:], False)

    def travel(self, rounds):
        """Returns, by transaction, the journeys, and the tries of one stranger for each person."""
        played, strangers, met = collections.defaultdict(list), collections.defaultdict(list), set()
        for travellers in rounds:
            for at, who in enumerate(travellers):
                honest, other = self.journey(who, None if who.person in met else travellers[at - 1])
                met.add(who.person)
                for name, tries in honest.items():
                    played[name].append((who._replace(document=None, counter=None, gate=None), tries))
                    strangers[name] += [other[name]] if name in other else []
        return played, strangers

    def play(self, title, rounds):
        """Prints the tables, draws the chart, and returns all journeys."""
        self.fill_register("arrivals", "visitors", "drivers", "residents")
        played, strangers = self.travel(rounds)
        names = [name for name in BUDGETS if name in played]
        played["all"] = [row for name in names for row in played[name]]
        print_table((title, *HEAD, "strangers through"), [(name, *summary(played[name]), passed(strangers[name])) for name in (*names, "all")])
        print_table(("for 1,000", "cases opened", "stopped", *ENDS), [(name, *work_per_1000(played[name])) for name in (*names, "all")])
        print_table((title, "referred by admission"),
                    [(name, share([(who.person, tries[-1] in admission.REFERRED) for who, tries in played[name]]))
                     for name in ("next arrival", "registration", "card application")])
        chart(title, [(name, *(sum(tries[at] == THROUGH for _, tries in played[name]) / len(played[name]) for at in (0, -1)), passed(strangers[name]))
                      for name in names])
        return played["all"]

    def test_cameras(self):
        everybody = self.play("cameras", self.people(rounds=2))
        groups = sorted({group for who, _ in everybody for group in who.groups})
        print_table(("group, all transactions", *HEAD), [(group, *summary([row for row in everybody if group in row[0].groups])) for group in groups])

    def test_small(self):
        """The travellers stay in the galleries, which never reach the size at which the stricter rule ends."""
        faces = self.templates([one.path for one in students()[:FEW // 2] + others()[:FEW // 2]])
        for (number, face), gallery in itertools.product(enumerate(faces), ("arrivals", "visitors", "drivers", "residents")):
            self.office.enrols("preparation", gallery, "other-%d" % number, face)
        played, strangers = self.travel(self.people(rounds=1))
        self.assertTrue(self.office.verify("other-0", faces[0], gallery="residents", purpose="investigation").basis.small_gallery)
        print_table(("small galleries", *HEAD, "strangers through"),
                    [(name, *summary(played[name]), passed(strangers[name])) for name in BUDGETS if name in played])

    def test_press(self):
        self.play("press", [list(self.press())])

    def test_strangers(self):
        """A face counts as stored unless it is refused for itself. So an id that an earlier stranger's case holds hides nothing."""
        faces = self.templates([one.path for one in students()])
        if not faces:
            self.skipTest("it needs CUHK")
        self.fill_register("residents")
        seen = admission.strangers(self, faces)
        stored = [matched for matched, said in seen.elements() if said not in admission.OTHER_FACE]
        print_table(("students who claim each other's ids", "pairs", "matched by Verify", "stored", "of these, not matched", "refusals"),
                    [(len(faces), seen.total(), sum(matched for matched, _ in seen.elements()), len(stored), stored.count(False),
                      tally(said for _, said in seen.elements()))])

    def test_duplicates(self):
        self.fill_register("residents")
        people = [list(map(read, paths[:6])) for _, paths in often_photographed()[:DUPLICATES]]
        print_table(("confirmed duplicates who get in under that id",), [(share(list(enumerate(admission.duplicates(self, people)))),)])

    def returning(self):
        for who in itertools.chain.from_iterable(self.people(rounds=2)):
            if face := self.office.extracts(encoded(who.gate[0][0])):
                yield admission.Return("cameras", who.person, face, who.counter[0][0])
        for group, earlier, later in admission.years_apart(face_sets.fgnet(SETS + "/fgnet", {1}) if find("fgnet", "") else []):
            for face in self.templates([earlier.path]):
                yield admission.Return(group, later.person, face, opened(later.path))

    def test_returning(self):
        """A capture that is refused for its quality does not reach admission, and is left out."""
        def referred(played):
            return share([(person, said != THROUGH) for person, said, _ in played if said in (THROUGH, *admission.REFERRED)])

        self.fill_register("arrivals", "residents")
        rows = []
        for group, some in itertools.groupby(self.returning(), lambda who: who.group):
            people = list(some)
            for counter in ("arrival-counter", "arrival", "arrivals"), (admission.COUNTER, "id-application", "residents"):
                played = [(who.person, *admission.come_back(self, at, who, *counter)) for at, who in enumerate(people)]
                rows.append((group, counter[1], len({who.person for who in people}), referred(played),
                             sum(applied for _, _, applied in played), tally(said for _, said, _ in played)))
        print_table(("Enrol alone, one try", "purpose", "people", "referred", "stored by one verdict", "answers"), rows)

    def test_commuters(self):
        """The rules decide here, so one adult sitter plays everybody, and the counter states the ages."""
        who, other = itertools.islice(self.sitters(FACES + "/london"), 2)
        people = {"an adult": (who.document, 40, 3), "a pupil of 9": (who.document, 9, 3), "a face unlike its passport": (other.document, 40, 3)}
        print_table(("with a passport of three years", "first arrival", "second", "third"),
                    [(name, *admission.arrive_often(self, who, *papers)) for name, papers in people.items()])


class UnknownCameras(Border):
    """Strangers who share a camera that the register lacks. They are compared at the rate of `departure`, with the register's correction."""

    policy = Border.policy.replace("\npurposes:\n", """
purposes:
  - {name: compare, legal_basis: test, classes: [admin], operations: [compare, verify], pictures: files, galleries: [arrivals], priority: kiosk,
     target_fmr: 0.0005, poor_pictures: compare}
""")

    def matches(self, probe, reference):
        answer = self.office.call(MATCHING + "Compare", matching.CompareRequest(purpose="compare", probe=probe, reference=reference), matching.CompareResponse)
        self.assertTrue(answer.reason or answer.basis.sample_id)
        return word(answer) == THROUGH

    def pairs(self, name, people):
        """Returns the two people of each pair of pictures, and whether they match. A person has up to four pictures."""
        faces = [(person, face) for person, paths in people.items() for path in paths[::max(len(paths) // 4, 1)][:4]
                 if (face := self.office.extracts(read(path)))]
        return [((name, one, other), self.matches(a, b)) for (one, a), (other, b) in itertools.combinations(faces, 2) if one != other]

    def test_unknown(self):
        self.fill([self.office.extracts(read(one.path)) for one in students() + others()], ["arrivals"])
        found = {name: self.pairs(name, people) for name, people in camera_sets().items()}
        found["all"] = sum(found.values(), [])
        matched = {name: [people for people, match in pairs if match] for name, pairs in found.items() if pairs}
        print_table(("strangers at one camera", "pairs of pictures", "matched", "pairs of people who cause that", "times the target"),
                    [(name, len(found[name]), len(some), len(set(some)), "%.1f" % (len(some) / len(found[name]) / 0.0005)) for name, some in matched.items()])


class Faults(Border):
    """Strangers whose pictures share a fault. A search of a small gallery compares each with all others, as strictly as `departure`."""

    policy = Border.policy.replace("\npurposes:\n", """
purposes:
  - {name: compare, legal_basis: test, classes: [admin], operations: [enrol, identify], pictures: files, identify_for: duplicates, galleries: ['*'],
     priority: kiosk,
     target_fmr: 0.0005, target_fpir: 0.5, gallery_size: 30, max_candidates: 30, poor_pictures: compare}
""")

    def test_faults(self):
        counts = collections.defaultdict(collections.Counter)
        with tempfile.TemporaryDirectory() as folder:
            people = sorted(entry.name for entry in os.scandir(FACES + "/lfw_dev"))
            random.Random(5).shuffle(people)
            os.mkdir(folder + "/people")
            for person in people[FAULTY]:
                os.symlink("%s/lfw_dev/%s" % (FACES, person), "%s/people/%s" % (folder, person))
            subprocess.run([ROOT + "/scripts/faults", folder + "/people", folder + "/faulty"], check=True)
            for number, fault in enumerate(sorted(glob.glob(folder + "/faulty/*/*"))):
                self.compare_all("fault-%d" % number, {path.split("/")[-2]: read(path) for path in sorted(glob.glob(fault + "/*/*"))}, counts)
        print_table(("strangers with one fault", "pairs", "matched", "allowed by the target"),
                    [(kind, count["pairs"], count["matched"], "%.0f" % (count["pairs"] * 0.0005)) for kind, count in sorted(counts.items())])

    def compare_all(self, gallery, pictures, counts):
        self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="administration", request_id=gallery, name=gallery),
                         admin.CreateGalleryResponse)
        stored = {person: answer.renew for person, data in pictures.items() if word(answer := self.office.enrols("compare", gallery, person, data)) == THROUGH}
        for person, data in pictures.items() if stored else ():
            answer = self.office.call(MATCHING + "Identify", matching.IdentifyRequest(purpose="compare", galleries=[gallery], probe=picture(data)),
                                      matching.IdentifyResponse)
            found = {candidate.subject_id for candidate in answer.candidates}
            if stored.get(person) is False:
                self.assertIn(person, found, "a readable picture finds itself")
            for other in set(stored) - {person} if answer.basis.compared else ():
                count = counts[("both readable", "one poor", "both poor")[stored.get(person, True) + stored[other]]]
                count.update(pairs=1, matched=other in found)


if __name__ == "__main__":
    unittest.main(verbosity=0)
