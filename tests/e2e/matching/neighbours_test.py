#!build/venv/bin/python3 -B
# Build: release
"""A purpose that sets only its targets holds them on the register's own people.

These are drawn so close together that the pack's thresholds fail. `gate` corrects their scores; `plain` does not.
The second model needs pictures of many people: they are looked for in BIOMATCH_DATA, by default shared/data beside the repository.
"""
import concurrent.futures
import glob
import itertools
import json
import os
import re
import signal
import time
import unittest

import numpy as np
import yaml

import support  # noqa: F401
from country import Country
from daemons import Site, follow
from drawn import DIM, Crowd, Seal, unit
from facefirst import LANES, MATCH, NO_MATCH, REFER, Lanes, Walk, outcome
from harness import BUILD, DATA, MODEL, PACK, ROOT, needs, run, wait_for
from messages import admin, audit, common, enrolment, lanes, matching
from replicas import Pair
from served import ADMIN, ENROLMENT, MATCHING, Client, dg2, pack_with, picture, read
from turned import make_pack

LFW = os.path.join(DATA, "faces/lfw_dev")
CALIBRATION = yaml.load(read(PACK + "/manifest.yaml"), yaml.CSafeLoader)["calibration"]
PACKS, THRESHOLD = CALIBRATION["id"], next(point["score"] for point in CALIBRATION["points"] if float(point["fmr"]) == 1e-3)
PURPOSE = "  - {name: %s, legal_basis: test, classes: [lane], priority: lane, %s}\n"
ALL = ("operations: [verify, compare, identify, identify_stored, duplicates, enrol, update, delete, extract, walk, expect], "
       "pictures: files, identify_for: admission, search_fmr: 0.05, faces_differ: store, "
       "galleries: [people, others], target_fmr: 0.001, target_fpir: 0.05, gallery_size: 1000, max_candidates: 5, raw_scores: true, "
       "decide_within: 10m")
FIT = ("operations: [verify], pictures: files, galleries: [people], target_fmr: 0.001, target_fpir: 0.05, gallery_size: 1000, max_candidates: 1, "
       "better_fit: true, cases: {open: [refer], keep: 1h}")
BROUGHT = "operations: [compare, verify_document], pictures: files, raw_scores: true, target_fmr: "
OFF = ", neighbours: off"
POLICY = ("version: test\ndeployment: example\npurposes:\n"
          "  - {name: office, legal_basis: test, classes: [admin], operations: [admin, audit, cases], officers: stated, galleries: ['*'], priority: bulk}\n"
          "  - {name: standby, legal_basis: test, classes: [standby], operations: [follow], priority: bulk}\n"
          + PURPOSE % ("gate", ALL) + PURPOSE % ("plain", ALL + OFF) + PURPOSE % ("fit", FIT) + PURPOSE % ("plain-fit", FIT + OFF)
          + PURPOSE % ("fused", ALL + ", references: fused") + PURPOSE % ("unsure", ALL + ", refer_fmr: 0.05")
          + PURPOSE % ("frames", ALL + ", max_frames: 2") + PURPOSE % ("plain-frames", ALL + ", max_frames: 2" + OFF)
          + PURPOSE % ("desk", BROUGHT + "0.001") + PURPOSE % ("border", BROUGHT + "0.1")
          + PURPOSE % ("registration", "operations: [enrol], pictures: files, galleries: [people], keep_image: true"))


def each(function, items):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return list(pool.map(function, items))


class Register(Lanes):
    policy = POLICY
    workers = 1

    def configuration(self, more=""):
        pack = self.path("pack") if os.path.exists(self.path("pack")) else pack_with(self)  # scores are cosines
        return super().configuration(more).replace(PACK, pack)

    def setUp(self):
        super().setUp()
        self.seal, self.crowd = Seal(self.path("store.key")), Crowd(0.2)

    def survey(self, office=None):
        surveys = (office or self.office).call(ADMIN + "GetGallery", admin.GetGalleryRequest(purpose="office", name="people"),
                                               admin.GetGalleryResponse).surveys
        return surveys[0] if surveys else admin.StrangerSurvey()

    def sample(self, people, office=None):
        """The name of the sample, once it has so many people."""
        wait_for(lambda: self.survey(office).people == people, "a sample of %d people" % people)
        return self.survey(office).sample_id

    def fill(self, faces, first=0):
        """Enrols p0, p1, ..., and returns the name of the sample that has them."""
        each(lambda i: self.lane.enrol("p%d" % (first + i), self.seal.probe(faces[i])), range(len(faces)))
        return self.sample(first + len(faces))

    def fill_around(self, one, other):
        """A hundred people, of whom fourteen resemble both of these faces."""
        self.fill(np.vstack([Crowd(0, seed=2).people(86), [self.crowd.like(unit(one + other), 0.58) for _ in range(14)]]))

    def verify(self, subject, face, purpose="gate", lane=None):
        return (lane or self.lane).verify(subject, self.seal.probe(face), purpose=purpose)

    def compare(self, one, other, purpose="gate"):
        return self.lane.call(MATCHING + "Compare", matching.CompareRequest(
            purpose=purpose, probe=self.seal.probe(one), reference=self.seal.probe(other)), matching.CompareResponse)

    def identify(self, face, purpose="gate", galleries=("people",), **more):
        return self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(
            purpose=purpose, galleries=galleries, probe=self.seal.probe(face), **more), matching.IdentifyResponse)

    def change(self, method, **fields):
        return self.lane.call(ENROLMENT + method, getattr(enrolment, method + "Request")(
            gallery="people", request_id=os.urandom(8).hex(), **{"purpose": "gate", **fields}), getattr(enrolment, method + "Response"))

    def impostor(self, face):
        """Of the crowd alone, and well above the pack's thresholds for everybody in it."""
        stranger = unit(1.5 * self.crowd.middle + self.crowd.people(1)[0] - 0.2 * face)
        return self.crowd.like(unit(stranger + 0.35 * face), 0.85)

    def assert_refuses(self, answer):
        """The pack would have matched."""
        self.assertEqual(answer.decision, NO_MATCH)
        self.assertGreater(answer.raw.score, THRESHOLD)
        self.assertAlmostEqual(answer.raw.threshold, THRESHOLD + answer.raw.deduction, 5)

    def restart(self):
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon = self.start()
        self.lane, self.office = Client(self, self.daemon.port, "lane"), Client(self, self.daemon.port, "admin")

    def reload(self, policy):
        self.write("policy.yaml", policy)
        self.biomatch("reload", "--purpose=office")

    def doctor(self):
        self.write("seen.yaml", self.configuration().replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % self.daemon.ops_port()))
        found = json.loads(run(BUILD + "/biomatch", "doctor", "--config=" + self.path("seen.yaml"), "--json").stdout)
        return sorted(part["found"].split(" to correct")[0] for part in found if part["part"] == "sample")


class DecisionsTest(Register):
    def check_rate(self, decide, cosines, name):
        """Asks about every pair that the pack would match. No other pair can, as the thresholds show."""
        pairs = np.argwhere(cosines >= THRESHOLD)
        answers = each(lambda pair: decide(*pair), pairs)
        self.assertGreater(len(pairs), 20e-3 * cosines.size)
        self.assertIn(sum(answer.decision == MATCH for answer in answers), range(cosines.size // 5000, cosines.size // 400))
        for answer in answers:
            self.assertEqual((answer.basis.calibration_id, answer.basis.sample_id), (name, name))
            self.assertGreaterEqual(answer.raw.threshold, np.float32(THRESHOLD))
            self.assertEqual(answer.decision == MATCH, answer.raw.score >= answer.raw.threshold)
            self.assertEqual(answer.decision == MATCH, answer.raw.fmr <= 1e-3)

    def test_comparisons(self):
        people, strangers, others = self.crowd.people(300), self.crowd.people(60), self.crowd.people(300)
        name = self.fill(people)
        self.assertRegex(name, r"^people~[0-9a-f]{8}$")
        self.check_rate(lambda a, b: self.verify("p%d" % b, strangers[a]), strangers @ people.T, name)
        self.check_rate(lambda a, b: self.compare(strangers[a], others[b]), strangers @ others.T, name)
        for i in range(30):
            mate = self.crowd.like(people[i], 0.6)
            self.assertEqual((self.verify("p%d" % i, mate).decision, self.compare(mate, people[i]).decision), (MATCH, MATCH))

        impostor = self.impostor(people[0])
        refused, plain = self.verify("p0", impostor), self.verify("p0", impostor, "plain")
        self.assert_refuses(refused)
        self.assertEqual((plain.decision, plain.raw.score, plain.raw.deduction, plain.basis.calibration_id, plain.basis.sample_id),
                         (MATCH, refused.raw.score, 0, PACKS, ""))
        entry = self.entry(refused.receipt.sequence)
        self.assertEqual((entry.calibration_id, entry.sample_id, entry.threshold, entry.scores[0].score, entry.scores[0].deduction),
                         (name, name, refused.raw.threshold, refused.raw.score, refused.raw.deduction))
        # The zone of doubt is on the corrected scale, too.
        answers = [self.verify("p%d" % b, strangers[a], "unsure") for a, b in np.argwhere(strangers @ people.T >= 0.25)[:200]]
        self.assertEqual({(answer.decision, answer.raw.fmr > 0.05) for answer in answers if answer.decision != MATCH},
                         {(REFER, False), (NO_MATCH, True)})

        # A second reference is fused with the first, and neither is a neighbour.
        second = self.crowd.like(people[0], 0.5)
        self.lane.enrol("p0", self.seal.probe(second), "second")
        probe = self.impostor(unit(people[0] + second))
        self.assertEqual(self.verify("p0", probe, "fused").decision, NO_MATCH)
        self.assertEqual(self.verify("p0", self.crowd.like(unit(people[0] + second), 0.6), "fused").decision, MATCH)

    def test_mates_in_the_closer_of_two_crowds_pass(self):
        """A mate resembles the reference's neighbours because it resembles the reference. That is not held against it."""
        self.crowd.share = 0.1
        apart = self.crowd.people(50)
        self.crowd.share = 0.35
        people, strangers = self.crowd.people(50), self.crowd.people(50)
        self.fill(np.vstack([people, apart]))
        mates = each(lambda i: self.verify("p%d" % i, self.crowd.like(people[i], 0.6, towards=strangers[i])), range(len(people)))
        self.assertGreaterEqual(sum(answer.decision == MATCH for answer in mates), 45)
        cosines = strangers[:20] @ people.T
        answers = each(lambda pair: self.verify("p%d" % pair[1], strangers[pair[0]]), np.argwhere(cosines >= THRESHOLD))
        self.assertGreater(len(answers), cosines.size / 2)
        self.assertLess(sum(answer.decision == MATCH for answer in answers), cosines.size / 100)

    def entry(self, sequence):
        page = self.office.call(ADMIN + "QueryAudit", admin.QueryAuditRequest(purpose="office", first=sequence, page_size=1),
                                admin.QueryAuditResponse)
        return audit.AuditEntry.FromString(page.entries[0])

    def test_the_live_rate_is_corrected(self):
        people = self.crowd.people(300)
        self.fill(people)
        each(lambda i: self.verify("p%d" % i, people[i]), range(len(people)))
        metrics = self.daemon.metrics()
        hits, trials = (metrics['biomatch_live_fmr_%s_total{class="lane",site="hall"}' % name] for name in ("hits", "trials"))
        self.assertGreater(trials, 2000)
        self.assertLess(hits, 15)  # 2.4 are expected, and 65 by the pack

    def test_searches(self):
        people, strangers = self.crowd.people(300), self.crowd.people(100)
        name = self.fill(people)
        named = {purpose: sum(bool(answer.candidates) for answer in each(lambda face, p=purpose: self.identify(face, p), strangers))
                 for purpose in ("gate", "plain")}
        self.assertLessEqual(named["gate"], 10)
        self.assertGreater(named["plain"], 30)
        for i in range(20):
            answer = self.identify(self.crowd.like(people[i], 0.65))
            self.assertEqual((answer.candidates[0].subject_id, answer.basis.sample_id), ("p%d" % i, name))

        impostor, mate = self.impostor(people[0]), self.crowd.like(people[0], 0.6)
        request = lanes.ExpectRequest(purpose="gate", request_id="list", gallery="people", name="flight", subject_ids=["p0", "p1", "p2"])
        request.until.FromSeconds(int(time.time()) + 3600)
        self.lane.call(LANES + "Expect", request, lanes.ExpectResponse)
        for among in (matching.IdentifyFilter(expected_list="flight"), matching.IdentifyFilter(subject_ids=["p%d" % i for i in range(9)])):
            self.assertEqual([self.identify(face, purpose, filter=among).decision
                              for face, purpose in ((impostor, "plain"), (impostor, "gate"), (mate, "gate"))], [MATCH, NO_MATCH, MATCH])

        outcomes = [self.change("Enrol", purpose=purpose, subject_id="new", reference=self.seal.probe(face), refuse_duplicates=True).outcome
                    for face, purpose in ((impostor, "plain"), (mate, "gate"), (impostor, "gate"))]
        self.assertEqual(outcomes, [enrolment.ENROL_OUTCOME_DUPLICATE, enrolment.ENROL_OUTCOME_DUPLICATE, enrolment.ENROL_OUTCOME_CREATED])
        self.assertEqual([self.lane.call(MATCHING + "IdentifySubject", matching.IdentifySubjectRequest(
            purpose=purpose, gallery="people", subject_id="new"), matching.IdentifySubjectResponse).decision
            for purpose in ("plain", "gate")], [MATCH, NO_MATCH])
        self.lane.enrol("twice", self.seal.probe(mate))
        pairs = {purpose: self.duplicates(purpose) for purpose in ("gate", "plain")}
        self.assertIn({"p0", "twice"}, pairs["gate"])
        self.assertLess(len(pairs["gate"]), 20)  # 7.5 are expected
        self.assertGreater(len(pairs["plain"]), 60)

    def duplicates(self, purpose):
        pairs, token = [], ""
        while True:
            page = self.lane.call(MATCHING + "FindDuplicates", matching.FindDuplicatesRequest(
                purpose=purpose, gallery="people", page_token=token), matching.FindDuplicatesResponse)
            pairs += [{pair.subject_id, pair.duplicate.subject_id} for pair in page.pairs]
            if not (token := page.next_page_token):
                return pairs

    def test_a_search_finds_a_mate_behind_hundreds_of_strangers(self):
        crowd = Crowd(0.45, DIM - 12)
        people, probe = crowd.people(900), crowd.people(1)[0]
        # The mate is outside the crowd, and scores a little less than 270 strangers.
        own, rest = (unit(face - face @ crowd.middle * crowd.middle) for face in (probe, crowd.people(1)[0]))
        mate = crowd.like(own, np.sort(people @ probe)[-271] / (own @ probe), towards=rest)
        self.assertGreater((people @ probe > mate @ probe).sum(), 256)  # the longest list of candidates
        self.fill(np.vstack([people, mate]))
        self.assertNotIn("p900", [one.subject_id for one in self.identify(probe, "plain").candidates])
        self.assertEqual([one.subject_id for one in self.identify(probe).candidates], ["p900"])

    def test_each_gallery_has_its_own_sample(self):
        people = self.crowd.people(100)
        name = self.fill(people)
        self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="office", request_id="others", name="others"),
                         admin.CreateGalleryResponse)
        for i, face in enumerate(Crowd(0, seed=2).people(80)):
            self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
                purpose="gate", request_id="o%d" % i, gallery="others", subject_id="o%d" % i, reference=self.seal.probe(face)), enrolment.EnrolResponse)
        impostor = self.impostor(people[0])
        wait_for(lambda: "others~" in self.compare(impostor, people[0]).basis.sample_id, "the other sample")
        self.assert_refuses(self.compare(impostor, people[0]))
        self.assertEqual(self.verify("p0", impostor).basis.sample_id, name)
        answer = self.identify(impostor, galleries=["others", "people"])
        self.assertEqual(answer.decision, NO_MATCH)
        self.assertRegex(answer.basis.sample_id, "^others~[0-9a-f]{8} %s$" % name)

    def test_better_fit(self):
        """A match that the pack finds clear is narrow on the corrected scale, so the gallery is searched."""
        people = self.crowd.people(300)
        probe = self.crowd.like(people[0], 0.5, towards=self.crowd.people(1)[0] - 0.2 * self.crowd.middle)
        self.fill(np.vstack([people, self.crowd.like(probe, 0.95)]))
        self.assertEqual(self.verify("p0", probe, "plain-fit").decision, MATCH)
        answer = self.verify("p0", probe, "fit")
        self.assertEqual((answer.decision, answer.reason), (REFER, common.REASON_OTHER_FITS_BETTER))

    def test_walk(self):
        """Ada is one of the crowd, and not enrolled at first."""
        ada = self.seal.face(self.lane.extract(self.ada[0]))
        alike = self.crowd.like(ada, 0.56)
        self.fill_around(ada, alike)

        def walk(purpose):
            lane = Walk(self.lane, purpose=purpose, gallery="people")
            lane.show(self.ada[0])
            return outcome(lane.end()[0])
        self.lane.enrol("alike", self.seal.probe(alike))
        self.assertNotEqual(walk("plain")[0], NO_MATCH)
        self.assertEqual(walk("gate"), (NO_MATCH, 0, ""))
        # Whoever the correction has dropped still leaves a doubt, as by the pack.
        self.lane.enrol("ada", self.seal.probe(self.crowd.like(ada, 0.62, towards=-alike)))
        self.assertEqual([one.subject_id for one in self.identify(ada).candidates], ["ada"])
        self.assertEqual((walk("gate"), walk("plain")), ((REFER, common.REASON_UNCERTAIN, ""),) * 2)
        self.lane.enrol("ada", picture(self.ada[0]), "again")
        self.assertEqual(walk("gate"), (MATCH, 0, "ada"))

    def test_faces_of_one_call_are_told_apart_by_corrected_scores(self):
        """In a crowd that is this close to both, ada's two pictures could be of two people."""
        one, other = (self.seal.face(self.lane.extract(data)) for data in self.ada)
        self.fill_around(one, other)

        def passages(purpose):
            lane = Walk(self.lane, purpose=purpose, gallery="people")
            for data in self.ada:
                lane.show(data)
            return len(lane.end())
        self.assertEqual((passages("plain"), passages("gate")), (1, 2))
        frames = common.Probe(frames=common.Frames(frames=[common.Frame(image=common.Image(data=data)) for data in self.ada]))
        self.assertEqual([self.lane.verify("p0", frames, purpose=purpose).reason == common.REASON_FRAMES_DIFFER
                          for purpose in ("plain-frames", "frames")], [False, True])


class SeenTest(Register):
    """Purposes without a gallery."""

    def configuration(self, more=""):
        if not os.path.exists(self.path("country")):
            self.country = Country(self.path("country"))
            self.country.list_revoked()
        return super().configuration(more) + "documents:\n  csca: country/csca.pem\n  crl: country/crl.pem\n"

    def show(self, purpose, faces, people):
        each(lambda face: self.compare(face, face, purpose), faces)
        wait_for(lambda: self.daemon.metrics().get('biomatch_sample_people{purpose="%s",gallery=""}' % purpose) == people, "the sample")

    def test_compare_learns_from_its_references(self):
        people = self.crowd.people(200)
        self.fill(people)
        impostor = self.impostor(people[0])
        # The register is none of this purpose's business.
        answer = self.compare(impostor, people[0], "desk")
        self.assertEqual((answer.decision, answer.basis.calibration_id), (MATCH, PACKS))
        # Neither the same picture nor the same person counts twice.
        self.show("desk", [people[0]] * 70 + [self.crowd.like(people[i % 10], 0.9) for i in range(100)], 101)
        self.assertEqual(self.compare(impostor, people[0], "desk").basis.calibration_id, PACKS)
        self.assertEqual(self.doctor(), ["purpose desk has seen too few people"])
        self.show("desk", people, 300)
        answer = self.compare(impostor, people[0], "desk")
        self.assert_refuses(answer)
        self.assertRegex(answer.basis.calibration_id, "^seen:desk~[0-9a-f]{8}$")
        for face in people[:20]:
            self.assertEqual(self.compare(self.crowd.like(face, 0.6), face, "desk").decision, MATCH)
        self.assertEqual(self.compare(impostor, people[0], "border").basis.calibration_id, PACKS)
        self.reload(POLICY.replace(BROUGHT + "0.001", BROUGHT + "0.001" + OFF))
        self.assertEqual(self.compare(impostor, people[0], "desk").decision, MATCH)
        wait_for(lambda: 'purpose="desk"' not in "".join(name for name in self.daemon.metrics() if "_sample_" in name), "the faces to be forgotten")

    def test_documents(self):
        faces = {data: self.seal.face(self.lane.extract(data)) for data in self.strangers}
        holder, other = max(itertools.combinations(faces, 2), key=lambda pair: faces[pair[0]] @ faces[pair[1]])
        chip = dg2(holder)
        sod = self.country.sign(chip)

        def present(data):
            return self.lane.call(MATCHING + "VerifyDocument", matching.VerifyDocumentRequest(
                purpose="border", probe=picture(data), dg2=chip, sod=sod), matching.VerifyDocumentResponse).face
        answer = present(other)
        self.assertEqual((answer.decision, answer.basis.small_gallery), (NO_MATCH, True))
        self.show("border", Crowd(0.3, middle=faces[holder] + faces[other]).people(299), 300)
        answer = present(other)
        self.assertEqual((answer.decision, answer.basis.sample_id[:12], answer.basis.small_gallery), (NO_MATCH, "seen:border~", False))
        self.assertEqual(present(holder).decision, MATCH)


class SampleTest(Register):
    def test_too_few_people(self):
        people = self.crowd.people(60)
        impostor = self.impostor(people[0])
        self.assertEqual(self.fill(people[:59]), "")
        answer = self.verify("p0", impostor)
        self.assertEqual((answer.decision, answer.basis.calibration_id, answer.basis.sample_id), (MATCH, PACKS, ""))
        self.assertEqual(self.doctor(), ["purpose %s has too few people in gallery people" % name for name in ("fit", "frames", "fused", "gate", "unsure")])
        self.assertIn("59 people of the gallery: too few to measure", self.biomatch("gallery", "show", "people", "--purpose=office"))
        self.fill(people[59:], 59)
        self.assert_refuses(self.verify("p0", impostor))
        self.assertEqual(self.doctor(), [])

    def test_a_pack_with_few_points(self):
        manifest = read(self.path("pack/manifest.yaml")).decode()
        self.write("pack/manifest.yaml", re.sub(r"    - {fmr: (?!1e-01|2e-06).*\n", "", manifest))
        self.restart()
        people = self.crowd.people(100)
        self.fill(people)
        impostor = self.impostor(people[0])
        self.assertEqual([self.verify("p0", impostor, purpose).decision for purpose in ("plain", "gate")], [MATCH, NO_MATCH])

    def test_the_operator_sees_the_rate_beside_the_target(self):
        name = self.fill(self.crowd.people(300))
        rate = next(rate for rate in self.survey().rates if abs(rate.target_fmr - 1e-3) < 1e-9)
        self.assertTrue(rate.corrected.low < 1e-3 < 0.02 < rate.by_pack.rate, rate)
        shown = self.biomatch("gallery", "show", "people", "--purpose=office")
        self.assertIn("300 people of the gallery, sample " + name, shown)
        self.assertRegex(shown, r"FMR 1e-03: %.1e \(.*\) with neighbours, %.1e \(.*\) by the pack" % (rate.corrected.rate, rate.by_pack.rate))
        metrics = self.daemon.metrics()
        for purpose, share in (("gate", rate.corrected), ("plain", rate.by_pack)):
            labels = 'purpose="%s",gallery="people"' % purpose
            self.assertAlmostEqual(metrics['biomatch_sample_fmr{%s,bound="estimate"}' % labels], share.rate)
            self.assertEqual((metrics["biomatch_sample_target_fmr{%s}" % labels], metrics["biomatch_sample_people{%s}" % labels]), (1e-3, 300))

        def alerts():
            return sorted(alert["about"] for alert in json.loads(self.daemon.page("/status")[1])["alerts"] if alert["alert"] == "BiomatchStrangersMatch")
        self.restart()  # alerts are evaluated at the start, and then every 15 seconds
        self.assertEqual(wait_for(alerts, "the alert"), ["purpose %s, gallery people" % name for name in ("plain", "plain-fit", "plain-frames")])

    def test_switched_off_and_on(self):
        people = self.crowd.people(100)
        self.fill(people)
        impostor = self.impostor(people[0])
        for options, decision in ((OFF, MATCH), ("", NO_MATCH), (", calibration: pack" + OFF, MATCH), (", calibration: pack", NO_MATCH)):
            self.reload(POLICY.replace(PURPOSE % ("gate", ALL), PURPOSE % ("gate", ALL + options)))
            self.assertEqual((self.verify("p0", impostor).decision, self.identify(impostor).decision), (decision, decision), options)
        # A threshold that is raised for everybody is not raised again by the deduction.
        answers = []
        for options in ("", ", calibration: gallery" + OFF, ", calibration: gallery"):
            self.reload(POLICY.replace(PURPOSE % ("gate", ALL), PURPOSE % ("gate", ALL + options)))
            answers.append(self.verify("p0", impostor))
        self.assertAlmostEqual(answers[2].raw.threshold, max(answer.raw.threshold for answer in answers[:2]), 5)
        self.assertEqual([(answer.basis.calibration_id[:7], answer.basis.sample_id[:7]) for answer in answers],
                         [("people~", "people~"), ("people@", ""), ("people@", "people~")])

    def test_whoever_is_erased_leaves(self):
        """A dozen people around one pair, in a sample so large that its next survey is not due for some seconds."""
        people, few = Crowd(0, seed=2).people(1200), Crowd(0.4, min(400, DIM - 1)).people(14)
        each(lambda i: self.lane.enrol("q%d" % i, self.seal.probe(people[i])), range(len(people)))
        each(lambda i: self.lane.enrol("p%d" % i, self.seal.probe(few[i])), range(len(few)))
        self.restart()
        before = self.sample(1214)
        self.assert_refuses(self.compare(few[0], unit(few[1] + 0.1 * few[0])))
        for i in range(2, len(few)):
            self.change("DeleteSubject", subject_id="p%d" % i)
        self.assertNotEqual(self.sample(1202), before)
        self.assertEqual(self.compare(few[0], unit(few[1] + 0.1 * few[0])).decision, MATCH)

    def test_own_references_are_no_neighbours(self):
        people = self.crowd.people(100)
        name = self.fill(people)
        probe = unit(0.5 * people[0] + self.crowd.like(self.crowd.middle, 0.7))

        def unlike():
            """A picture of the same person that its cosines do not give away."""
            return self.crowd.like(unit(probe + people[0]), 0.58)

        def deduction():
            return self.verify("p0", probe).raw.deduction
        alone = deduction()
        self.assertGreater(alone, 0)
        # The newest reference is the one in the sample. Only Verify knows whose it is.
        self.lane.enrol("p0", self.seal.probe(unlike()), "newest")
        wait_for(lambda: self.survey().sample_id != name, "the new reference in the sample")
        self.assertAlmostEqual(deduction(), alone, delta=0.03)
        self.assertGreater(self.compare(probe, people[0]).raw.deduction, deduction() + 0.02)
        # Enrolled many times over: only the scale moves a little.
        self.fill([self.crowd.like(people[0], 0.9) for _ in range(20)], 100)
        self.assertAlmostEqual(deduction(), alone, delta=0.03)
        # Unlike pictures under other names count against the person, until the subjects are merged.
        self.fill([unlike() for _ in range(8)], 120)
        self.assertGreater(deduction(), alone + 0.1)
        for i in range(120, 128):
            self.change("MergeSubjects", subject_id="p%d" % i, target_subject_id="p0")
        self.lane.enrol("p0", self.seal.probe(people[0]), "again")  # among the four that are compared
        self.sample(120)
        wait_for(lambda: abs(deduction() - alone) < 0.03, "the merged person to count once")

    def rotate(self):
        self.assertEqual(run(BUILD + "/biomatch", "key", "add", self.path("store.key")).returncode, 0)
        self.daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: self.daemon.events("keys_taken"), "the new key")
        self.biomatch("key", "rotate", "people", "--purpose=office")
        self.daemon.wait_until_idle("rotation")

    def test_restart_and_another_key(self):
        people = self.crowd.people(200)
        name = self.fill(people)
        impostor = self.impostor(people[0])
        before = self.verify("p0", impostor)
        self.assert_refuses(before)
        self.restart()
        first = self.verify("p0", impostor)
        self.assertEqual((first.raw, first.basis), (before.raw, before.basis))

        self.rotate()
        self.assertAlmostEqual(self.verify("p0", impostor).raw.deduction, before.raw.deduction, 3)
        self.assertEqual((self.identify(impostor).decision, self.identify(self.crowd.like(people[0], 0.65)).decision), (NO_MATCH, MATCH))
        self.change("DeleteSubject", subject_id="p1")
        self.assertNotIn(self.sample(199), ("", name))
        self.assert_refuses(self.verify("p0", impostor))

    def test_a_start_takes_the_saved_survey(self):
        people = self.crowd.people(1000)
        people[2] = people[3]  # one of the two is left out of the sample
        self.fill(people)
        impostors = [self.impostor(face) for face in people[:20]]

        def answers():
            return [(one.raw, one.basis) for one in (self.verify("p%d" % i, face) for i, face in enumerate(impostors))]

        survey, before = self.survey(), answers()
        self.restart()
        self.assertEqual((self.survey(), answers()), (survey, before))

        self.rotate()
        self.restart()
        for (raw, _), (former, _) in zip(answers(), before):
            self.assertAlmostEqual(raw.deduction, former.deduction, 3)

        survey = self.survey()
        self.change("DeleteSubject", subject_id="p999")
        self.restart()
        self.assertEqual(self.survey().people, 999)
        self.assertNotEqual(self.survey().sample_id, survey.sample_id)
        self.assert_refuses(self.verify("p0", impostors[0]))
        wait_for(lambda: self.survey().measured_at != survey.measured_at, "a survey of the changed sample")

        survey = self.survey()
        self.change("MergeSubjects", subject_id="p2", target_subject_id="p3")
        self.restart()
        self.assertEqual(self.survey().people, 998)
        self.assert_refuses(self.verify("p0", impostors[0]))
        wait_for(lambda: self.survey().measured_at != survey.measured_at, "a survey without the merged subject")

        before = self.survey().measured_at
        self.write("pack/manifest.yaml", read(self.path("pack/manifest.yaml")).decode().replace("score: %s" % THRESHOLD, "score: %.4f" % (THRESHOLD + 1e-4)))
        self.restart()
        self.assertGreater(self.survey().measured_at.ToMilliseconds(), before.ToMilliseconds())

    def test_a_standby_decides_alike(self):
        self.daemon.stop()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        leader = Site(self, "a").start()
        Pair.create(leader, "people")
        standby = Site(self, "b", follow(leader)).copy_from(leader).start()
        self.lane, self.office, people = leader.lane, leader.office, self.crowd.people(200)
        self.fill(people)
        self.change("DeleteSubject", subject_id="p1")
        impostor = self.impostor(people[0])

        def agree():
            one, other = (self.verify("p0", impostor, lane=site.lane) for site in (leader, standby))
            return (one.raw, one.basis) == (other.raw, other.basis) and other
        self.sample(199)
        self.sample(199, standby.office)
        self.assert_refuses(wait_for(agree, "the same sample on both"))


@needs("data")
class SecondModelTest(Register):
    def configuration(self, more=""):
        if not os.path.exists(self.path("next")):
            make_pack(self.path("next"))
        return super().configuration(more).replace("  program:", "  staged: next\n  program:", 1)

    def test_has_its_own_sample(self):
        pictures = [read(sorted(glob.glob(folder + "/*"))[0]) for folder in sorted(glob.glob(LFW + "/*"))[:75]]
        enrolled = [i for i, data in enumerate(pictures) if self.change(
            "Enrol", purpose="registration", subject_id="p%d" % i, reference=picture(data)).outcome == enrolment.ENROL_OUTCOME_CREATED]
        self.sample(len(enrolled))
        probe = picture(self.ada[0])
        template = common.Probe(template=self.lane.extract(self.ada[0]))
        subject = "p%d" % max(enrolled, key=lambda i: self.lane.verify("p%d" % i, template).raw.deduction)
        first = self.lane.verify(subject, probe)
        self.assertGreater(first.raw.deduction, 0.01)

        def alike():
            """The second model has the same cosines."""
            answer = self.lane.verify(subject, probe)
            return answer.basis.model == "turned/2.0" and abs(answer.raw.deduction - first.raw.deduction) < 0.005
        self.biomatch("model", "stage", "--purpose=office")
        wait_for(lambda: json.loads(self.biomatch("model", "status", "--json", "--purpose=office"))["staged"].get("references") == len(enrolled),
                 "the second model's templates")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        for name in ("admin", "second"):
            self.biomatch("model", "cut-over", "turned/2.0", "100", "--officer=" + name, "--purpose=office", name=name)
        wait_for(alike, "the second model to decide with its sample")
        self.assertEqual(self.lane.verify(subject, template).raw, first.raw)
        self.assertTrue(self.lane.identify(probe).basis.sample_id)
        self.biomatch("model", "drop", MODEL, "--purpose=office")
        wait_for(lambda: self.daemon.events("model_taken"), "the first model to end")
        self.assertTrue(alike())


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
