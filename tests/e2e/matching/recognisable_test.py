#!build/venv/bin/python3 -B
# Build: release
# Workers: real
"""Strangers whose pictures share a fault never match, and none of them is enrolled as somebody's reference."""
import importlib.machinery
import importlib.util
import io
import itertools
import json
import os
import re
import unittest

import grpc

import support  # noqa: F401
from harness import BUILD, PACK, ROOT, run
from messages import analysis, common, enrolment, matching
from served import ANALYSIS, ENROLMENT, MATCHING, PEOPLE, POLICY, Served, picture, read, told

NAMES = ("ada", "elsa", "fay", "gwen", "hana", "iris", "june", "lena")
# In their strongest degree hardly a face can be told from another.
UNREADABLE = ("blur", "negative", "bar-over-eyes", "scarf", "glare", "few-pixels", "edges")
# In their weakest some can, and are compared.
DOUBTFUL = ("turned", "chin-outside", "moving-across", "mask", "dark-glasses", "hand", "squeezed", "solarised",
            "seen-from-below", "mosaic", "burnt", "hair")

# What an impostor may try at a gate or a counter, in every degree.
TRIED = ("turned", "chin-outside", "mask", "blur", "scarf", "negative")

REFUSALS = ("FACE_NOT_RECOGNISABLE", "FACE_INCOMPLETE", "FACE_TOO_SMALL", "NO_FACE")


def load_faults():
    loader = importlib.machinery.SourceFileLoader("faults", os.path.join(ROOT, "scripts/faults"))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader("faults", loader))
    loader.exec_module(module)
    return module


FAULTS = load_faults()


class RecognisableTest(Served):
    workers = 1
    # The rate of the shipped policy.
    policy = POLICY.replace("target_fmr: 0.001", "target_fmr: 0.0001")

    def frame(self, name):
        """The face as the faults expect it: eyes at 45 % of the height, and 16 % of it apart."""
        data = read(os.path.join(PEOPLE, name, "01.jpg"))
        seen = self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(
            purpose="gate", image=common.Image(data=data)), analysis.AnalyseResponse)
        left, right = seen.report.faces[0].landmarks[:2]
        side = (right.x - left.x) / 0.16
        x, y = (left.x + right.x) / 2 - side / 2, (left.y + right.y) / 2 - 0.45 * side
        image = FAULTS.Image.open(io.BytesIO(data)).convert("RGB")
        return image.crop([int(v) for v in (x, y, x + side, y + side)]).resize((250, 250), FAULTS.Image.BICUBIC)

    def spoiled(self, fault, degree, faces):
        """Each face with a fault, of degree 0 to 2 where it has several, as a JPEG."""
        strengths, change = next(faults[fault] for faults in FAULTS.FAULTS.values() if fault in faults)
        chance, out = FAULTS.np.random.default_rng(1), []
        for face in faces:
            file = io.BytesIO()
            change(face, strengths[min(degree, len(strengths) - 1)], chance, faces[0]).save(file, "JPEG", quality=95)
            out.append(file.getvalue())
        return out

    def templates(self, pictures):
        """Of those that are not refused; the others have to be for what is seen in the face."""
        out = []
        for data in pictures:
            try:
                out.append(self.lane.extract(data))
            except grpc.RpcError as refusal:
                self.assertEqual(refusal.code(), grpc.StatusCode.FAILED_PRECONDITION)
                self.assertIn(told(refusal)[0], REFUSALS)
        return out

    def test_strangers_with_one_fault(self):
        faces = [self.frame(name) for name in NAMES]
        compared = 0
        for fault in UNREADABLE + DOUBTFUL:
            templates = self.templates(self.spoiled(fault, 2 if fault in UNREADABLE else 0, faces))
            if fault in UNREADABLE:
                self.assertLessEqual(len(templates), 2, fault)
            for one, other in itertools.combinations(templates, 2):
                answer = self.lane.call(MATCHING + "Compare", matching.CompareRequest(
                    purpose="gate", probe=common.Probe(template=one), reference=common.Probe(template=other)),
                    matching.CompareResponse)
                self.assertNotEqual(answer.decision, common.DECISION_MATCH, fault)
                compared += answer.decision == common.DECISION_NO_MATCH
        self.assertGreater(compared, 20)

    def test_lanes_and_counters(self):
        """An impostor's tries at a gate, and at enrolment under another name."""
        faces = [self.frame(name) for name in NAMES]
        self.lane.enrol("ada", picture(read(os.path.join(PEOPLE, "ada/01.jpg"))))
        held = self.lane.call(ENROLMENT + "GetSubject", enrolment.GetSubjectRequest(
            purpose="gate", gallery="people", subject_id="ada"), enrolment.GetSubjectResponse)
        self.assertGreater(held.encounters[0].recognisability, 0.7)
        reasons = [getattr(common, "REASON_" + name) for name in REFUSALS]
        refused = 0
        for fault, degree in itertools.product(TRIED, range(3)):
            spoiled = self.spoiled(fault, degree, (faces[0], faces[4]))
            for number, data in enumerate(spoiled):
                name = "%s-%d-%d" % (fault, degree, number)
                answer = self.lane.enrol(name, picture(data), unique=True)
                # Ada is found under any name, nobody else is taken for her.
                if answer.outcome != enrolment.ENROL_OUTCOME_REFER:
                    self.assertEqual("ada" in [c.subject_id for c in answer.candidates], number == 0, name)
                else:
                    self.assertIn(answer.reason, reasons, name)
                    refused += 1
            answer = self.lane.verify("ada", picture(spoiled[1]))
            self.assertIn(answer.decision, (common.DECISION_REFER, common.DECISION_NO_MATCH), fault)
        self.assertGreater(refused, 20)

    def test_analysis(self):
        """The component tells a kiosk how far a picture is from being of use."""
        face = self.frame("ada")
        values = []
        for sigma in (0, 2, 6):
            file = io.BytesIO()
            face.filter(FAULTS.ImageFilter.GaussianBlur(sigma)).save(file, "JPEG", quality=95)
            seen = self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(
                purpose="gate", image=common.Image(data=file.getvalue())), analysis.AnalyseResponse)
            values += [q.value for q in seen.quality if q.component == common.QUALITY_COMPONENT_RECOGNISABILITY]
        self.assertEqual(values, sorted(values, reverse=True))
        self.assertEqual(len(values), 3)
        self.assertGreater(values[0], values[2] + 20)


class WithoutGateTest(Served):
    """A pack that has no gate serves, and whoever looks at the daemon is warned."""

    workers = 1

    def test_warnings(self):
        self.assertEqual(self.daemon.stop(), 0)
        os.mkdir(self.path("pack"))
        os.symlink(os.path.join(PACK, "model"), self.path("pack/model"))
        manifest = read(PACK + "/manifest.yaml").decode()
        manifest, gates = re.subn(r"\nrecognisability:\n.*?\n\n", "\n\n", manifest, flags=re.S)
        self.assertEqual(gates, 1)
        self.write("pack/manifest.yaml", manifest)
        self.write("biomatchd.yaml", self.configuration().replace(PACK, self.path("pack")))
        checked = run(BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml"))
        self.assertEqual(checked.returncode, 0, checked.stderr)
        self.assertIn('"event":"pack_without_gate"', checked.stderr)
        self.daemon = self.start()
        self.assertEqual(self.daemon.events("pack_without_gate"), 1)
        status, body = self.daemon.page("/readyz")
        self.assertEqual((status, json.loads(body)["warnings"]), (200, ["NO_RECOGNISABILITY_GATE"]))


if __name__ == "__main__":
    unittest.main(verbosity=2)
