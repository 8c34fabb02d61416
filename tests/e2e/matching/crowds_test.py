#!build/venv/bin/python3 -B
"""What a pack takes off scores reaches every comparison, whichever call makes it."""
import base64
import pathlib
import re
import struct
import unittest

import support  # noqa: F401
from harness import PACK, dimension
from messages import common, enrolment, matching
from served import MATCHING, POLICY, Served, pack_with

# Everybody is in the middle of this crowd, so its margin comes off every score.
AXIS = bytes([1]) + bytes(dimension() - 1)
CROWD = "crowds:\n  - {source: a test, margin: %%g, weights: \"%s\", axes: \"%s\"}\n" % (
    base64.b64encode(struct.pack("<3f", 1, 0, 0)).decode(), base64.b64encode(AXIS).decode())


class CrowdsTest(Served):
    workers = 1
    policy = POLICY.replace("identify, enrol", "identify, identify_stored, duplicates, enrol") + """  - name: fused
    legal_basis: test
    classes: [lane]
    operations: [verify]
    pictures: files
    galleries: [people]
    target_fmr: 0.001
    references: fused
    raw_scores: true
    priority: lane
"""
    margin, score, places = 0.25, 0.75, 4
    gate = {"margin": 0}  # so it does not matter how certain the pack is of the photograph

    def configuration(self, more=""):
        manifest = pathlib.Path(pack_with(self, CROWD % self.margin), "manifest.yaml")
        head, gate = manifest.read_text("utf-8").split("\nrecognisability:")
        for name, value in self.gate.items():
            gate = re.sub(r"(?m)^  %s: .*" % name, "  %s: %g" % (name, value), gate, count=1)
        manifest.write_text(head + "\nrecognisability:" + gate, "utf-8")
        return super().configuration(more).replace(PACK, str(manifest.parent))

    def setUp(self):
        super().setUp()
        self.probe = common.Probe(template=self.lane.extract(self.ada[0]))
        self.assertEqual(self.lane.enrol("ada", self.probe).outcome, enrolment.ENROL_OUTCOME_CREATED)

    def compare(self):
        return self.lane.call(MATCHING + "Compare", matching.CompareRequest(
            purpose="gate", probe=self.probe, reference=self.probe), matching.CompareResponse)

    def duplicates(self):
        return self.lane.call(MATCHING + "FindDuplicates", matching.FindDuplicatesRequest(
            purpose="gate", gallery="people"), matching.FindDuplicatesResponse).pairs

    def resembling(self):
        return self.lane.call(MATCHING + "IdentifySubject", matching.IdentifySubjectRequest(
            purpose="gate", gallery="people", subject_id="ada"), matching.IdentifySubjectResponse).candidates

    def test_scores(self):
        """One template with itself would score 1."""
        self.assertEqual(self.lane.enrol("bea", self.probe, unique=True).outcome, enrolment.ENROL_OUTCOME_DUPLICATE)
        self.lane.enrol("bea", self.probe, "again")
        scores = {
            "Compare": self.compare().raw.score,
            "Verify": self.lane.verify("ada", self.probe).raw.score,
            "Verify, fused": self.lane.verify("ada", self.probe, purpose="fused").raw.score,
            "Identify": self.lane.identify(self.probe).candidates[0].raw.score,
            "IdentifySubject": self.resembling()[0].raw.score,
            "FindDuplicates": self.duplicates()[0].duplicate.raw.score,
        }
        for call, score in scores.items():
            self.assertAlmostEqual(score, self.score, places=self.places, msg=call)


class CrowdedTest(CrowdsTest):
    margin = 0.95

    def test_scores(self):
        """With nearly all taken off, nobody is like anybody."""
        self.assertEqual(self.lane.enrol("bea", self.probe, unique=True).outcome, enrolment.ENROL_OUTCOME_CREATED)
        self.assertEqual(self.compare().decision, common.DECISION_NO_MATCH)
        self.assertEqual(self.lane.verify("ada", self.probe).decision, common.DECISION_NO_MATCH)
        self.assertFalse(self.lane.identify(self.probe).candidates)
        self.assertFalse(self.resembling())
        self.assertFalse(self.duplicates())


class UncertainTest(CrowdsTest):
    """Every picture reaches so far in this gate's directions that thresholds rise by 0.248. So much less comes off scores."""
    margin, score, places = 0.3, 0.948, 2
    gate = {"near": 0.01, "far": 0.02, "probe": 0.616, "reference": 0.639, "certain": 0.868, "margin": 0.3}


del Served  # whose tests are those of others

if __name__ == "__main__":
    unittest.main(verbosity=2)
