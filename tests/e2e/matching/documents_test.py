#!build/venv/bin/python3 -B
# Tier: quick
# Workers: real
"""The face data group of a passport chip, and other records of a face, wherever a picture is accepted."""
import base64
import json
import os
import struct
import unittest

import grpc

import support  # noqa: F401
from harness import BUILD, run
from messages import analysis, common, enrolment, matching
from served import ANALYSIS, MATCHING, PEOPLE, Served, dg2, picture

INVALID = grpc.StatusCode.INVALID_ARGUMENT


def bare(data):
    """The same picture in each format of a record, and in CBEFF."""
    older, block = dg2(data), dg2(data, True)
    older = older[older.index(b"FAC"):]
    shape = struct.pack(">14xB17x11xI", 0, len(data)) + data
    newer = b"FAC\x00030\x00" + struct.pack(">IH3xI", len(shape) + 21, 1, len(shape) + 4) + shape
    cbeff = "<BIR><BIR><BDB>RklSADAyMAA=</BDB></BIR><BIR><BDB>%s</BDB></BIR></BIR>" % base64.encodebytes(newer).decode()
    return older, newer, block[block.index(b"\x65\x84"):], cbeff.encode()


class DocumentsTest(Served):
    """Each record format through each RPC that takes a picture."""

    workers = 1

    def compare(self, probe, reference):
        return self.lane.call(MATCHING + "Compare", matching.CompareRequest(
            purpose="gate", probe=picture(probe), reference=picture(reference)), matching.CompareResponse)

    def test_every_call(self):
        for block in (False, True):
            chip, other = dg2(self.ada[1], block), dg2(self.strangers[0], block)
            name = "block" if block else "record"
            self.assertEqual(self.lane.enrol(name, picture(chip)).outcome, enrolment.ENROL_OUTCOME_CREATED)
            self.assertEqual(self.lane.verify(name, picture(self.ada[0])).decision, common.DECISION_MATCH)
            self.assertEqual(self.lane.verify(name, picture(chip)).decision, common.DECISION_MATCH)
            self.assertEqual(self.lane.verify(name, picture(other)).decision, common.DECISION_NO_MATCH)
            self.assertEqual(self.compare(self.ada[0], chip).decision, common.DECISION_MATCH)
            self.assertEqual(self.compare(self.ada[0], other).decision, common.DECISION_NO_MATCH)
            self.assertIn(name, [c.subject_id for c in self.lane.identify(picture(chip)).candidates])
            self.assertEqual(self.lane.verify(name, common.Probe(template=self.lane.extract(chip))).decision,
                             common.DECISION_MATCH)
            seen = self.lane.call(ANALYSIS + "Analyse", analysis.AnalyseRequest(
                purpose="gate", image=common.Image(data=chip)), analysis.AnalyseResponse)
            self.assertTrue(seen.usable)

    def test_same_as_the_picture(self):
        raw = [self.compare(self.ada[0], reference).raw.score
               for reference in (self.ada[1], dg2(self.ada[1]), dg2(self.ada[1], True), *bare(self.ada[1]),
                                 *(file + b"\x5c" * 999 for file in (dg2(self.ada[1]), *bare(self.ada[1]))))]
        self.assertEqual(len(set(raw)), 1, raw)

    def test_refused(self):
        for block in (False, True):
            chip = dg2(self.ada[1], block)
            for reason, data in (("DOCUMENT_FACE", chip[:-1]),
                                 ("DOCUMENT_FACE", b"\x75\x80" + chip[6:] + b"\0\0"),
                                 ("IMAGE_FORMAT", dg2(chip, block)), ("IMAGE_FORMAT", dg2(b"no picture", block)),
                                 ("IMAGE_TRUNCATED", dg2(self.ada[1][:5000], block))):
                self.refused(INVALID, reason, "reference", self.compare, self.ada[0], data)
        self.assertEqual(self.compare(self.ada[0], dg2(self.ada[1])).decision, common.DECISION_MATCH)

    def test_command_line(self):
        chip = dg2(self.ada[1])
        for status, name, data in ((0, "chip.dg2", chip), (4, "cut.dg2", chip[:-1])):
            with open(self.path(name), "wb") as file:
                file.write(data)
            done = run(BUILD + "/biomatch", "compare", os.path.join(PEOPLE, "ada/01.jpg"), self.path(name), "--json",
                       "--purpose=gate", *self.client_options(self.daemon.port, "lane", host="localhost"))
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
            if status:
                self.assertIn("DOCUMENT_FACE", done.stdout + done.stderr)
            else:
                self.assertEqual(json.loads(done.stdout)["decision"], "DECISION_MATCH")


if __name__ == "__main__":
    unittest.main(verbosity=2)
