#!build/venv/bin/python3 -B
# Workers: real
"""Liveness where a purpose asks for it: what passes, what is referred, what is rejected, and that nothing slips by."""
import os
import unittest

import grpc

import support  # noqa: F401
from harness import FETCHED, PACK, run, BUILD
from messages import analysis, audit, common, enrolment, matching
from served import ANALYSIS, ENROLMENT, MATCHING, PEOPLE, POLICY, Client, Served, picture, read
from sharing import own_daemon, shares_daemon
from shots import cut

FAILED, DENIED = grpc.StatusCode.FAILED_PRECONDITION, grpc.StatusCode.PERMISSION_DENIED
PURPOSE = POLICY[POLICY.index("  - name: gate"):POLICY.index("  - name: office")]


def purpose(name, pad, threshold, raw="true"):
    """The gate's rights under another name, with liveness."""
    return PURPOSE.replace("name: gate", "name: " + name).replace("raw_scores: true", "raw_scores: %s\n    pad: %s\n"
                                                                  "    pad_threshold: %s" % (raw, pad, threshold))


@shares_daemon
class PadTest(Served):
    """The model takes ada's first picture for live (0.97), and june's for presented (0.05)."""

    workers = 1
    pack = FETCHED  # three networks take no sample for presented; ensemble_test.py has their cases
    policy = (POLICY + purpose("refers", "refer", 0.5) + purpose("rejects", "reject", 0.5, "false")
              + purpose("lenient", "refer", 0.01) + purpose("records", "record", 0.5) + "    max_frames: 2\n"
              + purpose("any-room", "refer", 0.001) + "    pad_room: 1\n")

    def setUp(self):
        super().setUp()
        self.live, self.shown = self.ada[0], read(os.path.join(PEOPLE, "june/01.jpg"))
        for subject, data in (("ada", self.ada[1]), ("june", self.shown)):
            self.assertEqual(self.lane.enrol(subject, picture(data)).outcome, enrolment.ENROL_OUTCOME_CREATED)

    def verify(self, name, subject, data):
        return self.lane.verify(subject, picture(data), purpose=name)

    def compare(self, name, probe, reference):
        return self.lane.call(MATCHING + "Compare", matching.CompareRequest(
            purpose=name, probe=picture(probe), reference=picture(reference)), matching.CompareResponse)

    def identify(self, name, data):
        return self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(
            purpose=name, galleries=["people"], probe=picture(data)), matching.IdentifyResponse)

    def enrol(self, name, data):
        return self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose=name, request_id=name, gallery="people", subject_id="new-" + name, reference=picture(data)),
            enrolment.EnrolResponse)

    def analyse(self, name, data):
        return self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(
            purpose=name, image=common.Image(data=data)), analysis.AnalyseResponse)

    def extract(self, name, data):
        return self.lane.call(ANALYSIS + "Extract", analysis.ExtractRequest(
            purpose=name, image=common.Image(data=data)), analysis.ExtractResponse)

    def suspects(self, answer):
        self.assertEqual((answer.decision, answer.reason),
                         (common.DECISION_REFER, common.REASON_PRESENTATION_ATTACK))
        self.assertFalse(answer.probe.liveness.live)
        self.assertFalse(answer.HasField("raw") if hasattr(answer, "raw") else answer.candidates)

    def test_live(self):
        for name in ("refers", "rejects", "lenient"):
            answer = self.verify(name, "ada", self.live)
            self.assertEqual(answer.decision, common.DECISION_MATCH)
            self.assertTrue(answer.probe.liveness.live)
            self.assertGreater(answer.times.liveness_us, 0)
        raw = self.verify("refers", "ada", self.live).probe.liveness.raw
        self.assertGreater(raw.score, 0.9)
        self.assertEqual(raw.threshold, 0.5)
        # A caller without the right to scores learns no more than yes or no.
        self.assertFalse(self.verify("rejects", "ada", self.live).probe.liveness.HasField("raw"))
        off = self.verify("gate", "june", self.shown)
        self.assertEqual((off.decision, off.probe.HasField("liveness"), off.times.liveness_us),
                         (common.DECISION_MATCH, False, 0))

    def test_threshold(self):
        answer = self.verify("lenient", "june", self.shown)
        self.assertEqual(answer.decision, common.DECISION_MATCH)
        self.assertTrue(0.01 < answer.probe.liveness.raw.score < 0.5)

    @own_daemon
    def test_refer(self):
        self.suspects(self.verify("refers", "june", self.shown))
        self.suspects(self.compare("refers", self.shown, self.live))
        self.suspects(self.identify("refers", self.shown))
        # What a capture is compared with may well be a photograph.
        other = self.compare("refers", self.live, self.shown)
        self.assertEqual(other.decision, common.DECISION_NO_MATCH)
        self.assertFalse(other.reference.HasField("liveness"))
        answer = self.enrol("refers", self.shown)
        self.assertEqual((answer.outcome, answer.reason),
                         (enrolment.ENROL_OUTCOME_REFER, common.REASON_PRESENTATION_ATTACK))
        self.assertEqual(self.lane.verify("new-refers", picture(self.live)).reason, common.REASON_NO_REFERENCE)
        seen = self.analyse("refers", self.shown)
        self.assertEqual((seen.usable, seen.reason), (False, common.REASON_PRESENTATION_ATTACK))
        self.assertTrue(self.analyse("refers", self.live).report.liveness.live)
        self.refused(FAILED, "PRESENTATION_ATTACK", "image", self.extract, "refers", self.shown)
        samples = self.daemon.metrics()
        self.assertEqual(samples['biomatch_decisions_total{method="Verify",decision="REFER",'
                                 'reason="PRESENTATION_ATTACK",class="lane"}'], 1)

    def test_reject(self):
        for call, *arguments in ((self.verify, "june", self.shown), (self.compare, self.shown, self.live),
                                 (self.identify, self.shown)):
            self.refused(FAILED, "PRESENTATION_ATTACK", "probe", call, "rejects", *arguments)
        self.refused(FAILED, "PRESENTATION_ATTACK", "reference", self.enrol, "rejects", self.shown)
        self.assertEqual(self.lane.verify("new-rejects", picture(self.live)).reason, common.REASON_NO_REFERENCE)
        # Analyse decides nothing: it says what it saw.
        self.assertEqual(self.analyse("rejects", self.shown).reason, common.REASON_PRESENTATION_ATTACK)

    def test_template_shows_no_life(self):
        template = common.Probe(template=self.extract("gate", self.shown).template)
        self.assertEqual(self.lane.verify("june", template).decision, common.DECISION_MATCH)
        for name in ("refers", "rejects", "lenient"):
            self.refused(DENIED, "PURPOSE_DENIED", "probe", self.lane.verify, "june", template, purpose=name)

    @own_daemon
    def test_record(self):
        answers = [self.verify("records", "ada", self.live), self.verify("records", "june", self.shown)]
        self.assertEqual([(a.decision, a.probe.liveness.live) for a in answers],
                         [(common.DECISION_MATCH, True), (common.DECISION_MATCH, False)])
        # Of frames it records what refer would go by: the least live one.
        both = common.Probe(frames=common.Frames(frames=[common.Frame(image=common.Image(data=data)) for data in self.ada]))
        answer = self.lane.verify("ada", both, purpose="records")
        self.assertEqual((answer.decision, answer.probe.liveness.live), (common.DECISION_MATCH, False))
        template = common.Probe(template=self.extract("records", self.shown).template)
        self.assertEqual(self.lane.verify("june", template, purpose="records").decision, common.DECISION_MATCH)
        samples, name = self.daemon.metrics(), 'biomatch_liveness_total{result="%s",mode="record",class="lane",supplier="none"}'
        self.assertEqual((samples[name % "live"], samples[name % "attack"]), (1, 3))
        self.assertEqual(samples['biomatch_liveness_score_count{class="lane",supplier="none"}'], 4)
        self.assertEqual([(e.outcome, e.liveness.score > 0.5) for e in self.entries()][:3],
                         [("MATCH", True), ("MATCH", False), ("MATCH", False)])

    @own_daemon
    def test_no_room(self):
        close = cut(self.live, self.analyse("gate", self.live).report.faces[0].box, 1.1)
        for name in ("refers", "rejects"):
            answer = self.verify(name, "ada", close)
            self.assertEqual((answer.decision, answer.reason, answer.hint.kind),
                             (common.DECISION_REFER, common.REASON_LIVENESS_NOT_JUDGED, common.HINT_KIND_STEP_BACK))
            told = answer.probe.liveness
            self.assertEqual((told.live, told.too_close, told.HasField("raw")), (False, True, False))
            self.assertAlmostEqual(told.room, 1.1, delta=0.15)
        for name, too_close in (("records", True), ("any-room", False)):
            answer = self.verify(name, "ada", close)
            self.assertEqual((answer.decision, answer.probe.liveness.too_close), (common.DECISION_MATCH, too_close))
        self.assertEqual([e.liveness.too_close for e in self.entries()], [True, True, True, False])

    def entries(self):
        """Those of the audit log that have a liveness."""
        done = run(BUILD + "/biomatch", "audit", "export", self.path("export"), "--purpose=office", *self.client_options(self.daemon.port))
        self.assertEqual(done.returncode, 0, done.stderr)
        entries = map(audit.AuditEntry.FromString, audit.AuditExport.FromString(read(self.path("export"))).entries)
        return [entry for entry in entries if entry.HasField("liveness")]

    @own_daemon
    def test_audit(self):
        self.verify("refers", "ada", self.live)
        self.verify("refers", "june", self.shown)
        self.refused(FAILED, "PRESENTATION_ATTACK", "probe", self.verify, "rejects", "june", self.shown)
        told = [(e.outcome, list(e.reasons), e.liveness.score > 0.5, e.liveness.threshold) for e in self.entries()]
        self.assertEqual(told, [("MATCH", [], True, 0.5), ("REFER", ["PRESENTATION_ATTACK"], False, 0.5),
                                ("REFUSED", ["PRESENTATION_ATTACK"], False, 0.5)])


class ThresholdsTest(Served):
    """Thresholds for classes and suppliers."""

    workers = 1
    pack = FETCHED
    policy = POLICY + purpose("refers", "refer", 0.5).replace("[lane]", "[lane, kiosk]") + """\
    pad_thresholds:
      - {class: kiosk, threshold: 0.25}
      - {supplier: acme, class: kiosk, threshold: 0.125}
      - {supplier: acme, threshold: 0.015625}
estate:
  - {site: test, class: admin, count: 1}
  - {site: hall, class: lane, count: 1}
  - {site: hall, class: kiosk, count: 1}
  - supplier: acme
    groups:
      - {site: pier, class: lane, count: 1}
      - {site: pier, class: kiosk, count: 1}
"""

    def test_closest_entry(self):
        shown = picture(read(os.path.join(PEOPLE, "june/01.jpg")))
        self.lane.enrol("june", shown)
        for place, threshold in (("hall/lane", 0.5), ("hall/kiosk", 0.25), ("pier/kiosk", 0.125), ("pier/lane", 0.015625)):
            name = place.replace("/", "-")
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/%s/1" % place)
            answer = Client(self, self.daemon.port, name).verify("june", shown, purpose="refers")
            self.assertEqual((answer.probe.liveness.raw.threshold, answer.decision),
                             (threshold, common.DECISION_MATCH if place == "pier/lane" else common.DECISION_REFER))

    def test_mistakes(self):
        self.assertEqual(self.daemon.stop(), 0)
        for old, new, message in (
                ("{class: kiosk, t", "{class: gate, t", "not among the purpose's classes"),
                ("{supplier: acme, t", "{supplier: acne, t", "threshold for supplier acne"),
                ("{supplier: acme, t", "{class: kiosk, t", "twice"), ("{supplier: acme, t", "{t", "a class or a supplier"),
                ("0.125", "1", "from 0.001 to 0.999"), ("pad: refer\n    pad_threshold: 0.5", "pad: off", "no use with pad: off"),
                ("pad: refer", "pad: refer\n    retry_within: 5s", "no use with pictures: files")):
            self.write("policy.yaml", self.policy.replace(old, new))
            done = run(BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml"))
            self.assertIn(message, done.stdout + done.stderr)


class PackWithoutLivenessTest(Served):
    """A purpose that asks what the pack cannot tell is refused when the policy is read."""

    workers = 1

    def configuration(self, more=""):
        pack = self.path("pack")
        if not os.path.exists(pack):
            os.mkdir(pack)
            os.symlink(os.path.join(PACK, "model"), os.path.join(pack, "model"))
            text = read(os.path.join(PACK, "manifest.yaml")).decode()
            at = text.index("liveness:")
            self.write("pack/manifest.yaml", text[:at] + text[text.index("\n\n", at):])
        return super().configuration(more).replace(PACK, pack)

    def test_refused(self):
        self.assertEqual(self.daemon.stop(), 0)
        self.write("policy.yaml", POLICY + purpose("refers", "refer", 0.5))
        done = run(BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml"))
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("cannot tell who is live", done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
