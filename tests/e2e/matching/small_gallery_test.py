#!build/venv/bin/python3 -B
"""The stricter rule for small galleries, under config/doors.yaml with computed faces."""
import json
import os
import re
import shutil
import unittest

import support  # noqa: F401
from applications import blend
from doorway import Doorway, doors_policy
from drawn import Crowd, Seal
from guarded import send
from harness import BUILD, PACK, run, wait_for
from messages import common
from refusals import word
from served import PEOPLE, picture, read

CALIBRATION = read(PACK + "/manifest.yaml").decode().split("\ncalibration:")[1].split("band_")[0]
POINTS = {float(fmr): float(score) for fmr, score in re.findall(r"{fmr: (\S+), score: (\S+?)}", CALIBRATION)}
LAST = POINTS[2e-6]
BETWEEN = LAST - 0.015
MISSED = 'biomatch_gallery_missed_doubles{gallery="people"}'


def policy():
    """The registrar keeps no pictures, since most of these faces are templates. The purpose `gate` does."""
    whole = json.loads(doors_policy())
    registrar, = (one for one in whole["purposes"] if one["name"] == "registrar")
    whole["purposes"].append(json.loads(json.dumps(registrar)) | {"name": "gate", "operations": ["enrol", "analyse"]})
    del registrar["keep_image"], registrar["cases"]["keep_image"]
    plain = {"legal_basis": "test", "classes": ["admin"], "galleries": ["people"], "pictures": "files", "raw_scores": True}
    comparing = plain | {"operations": ["verify", "compare"], "target_fmr": 1e-4}
    searching = plain | {"operations": ["identify", "identify_stored"], "target_fpir": 0.01}
    whole["purposes"] += [
        comparing | {"name": "usual"}, comparing | {"name": "lax", "target_fmr": 1e-2}, comparing | {"name": "off", "neighbours": "off"},
        comparing | {"name": "referring", "refer_fmr": 1e-3},
        {key: value for key, value in comparing.items() if key != "galleries"} | {"name": "alone", "operations": ["compare"]},
        searching | {"name": "admitting", "identify_for": "admission", "search_fmr": 0.1},
        searching | {"name": "watching", "identify_for": "duplicates"}]
    return json.dumps(whole, indent=1)


class SmallGallery(Doorway):
    policy = policy()

    def setUp(self):
        super().setUp()
        self.seal, self.crowd, self.others = Seal(self.path("store.key")), Crowd(0), 0
        self.ann, = self.crowd.people(1)
        self.assertEqual(word(self.enrol("ann", self.ann)), "CREATED")

    def enrol(self, subject, face):
        return send(self.office, "Enrol", purpose="registrar", gallery="people", subject_id=subject, reference=self.seal.probe(face))

    def ask(self, rpc, purpose, cosine):
        return send(self.office, rpc, purpose=purpose, gallery="people", galleries=["people"], subject_id="ann",
                    probe=self.seal.probe(self.crowd.like(self.ann, cosine)), reference=self.seal.probe(self.ann))

    def cli(self, *words, purpose="registrar"):
        done = run(BUILD + "/biomatch", *words, "--purpose=" + purpose, *self.client_options(self.daemon.port, "chan"))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def grow_to(self, people):
        for face in self.crowd.people(people - self.prepare("GetGallery", name="people").gallery.subjects):
            self.others += 1
            self.prepare("Enrol", subject_id="other-%d" % self.others, reference=self.seal.probe(face))
        wait_for(lambda: [one.people for one in self.prepare("GetGallery", name="people").surveys] == [people], "the sample")

    def cases(self):
        return send(self.office, "ListCases", purpose="casework").cases

    def test_whatever_admits_is_stricter_until_the_sample_is_large(self):
        admitting = ("Verify", "usual"), ("Compare", "usual"), ("Compare", "alone"), ("Identify", "admitting")
        for rpc, purpose in admitting:
            with self.subTest(rpc=rpc, purpose=purpose):
                answer = self.ask(rpc, purpose, BETWEEN)
                self.assertEqual((word(answer), answer.basis.small_gallery), ("NO_MATCH", True))
                self.assertEqual(word(self.ask(rpc, purpose, LAST + 0.1)), "MATCH")
        self.assertAlmostEqual(self.ask("Verify", "lax", 0.9).raw.threshold, POINTS[1e-4], 4)
        for rpc, purpose in ("Verify", "off"), ("Identify", "watching"):
            answer = self.ask(rpc, purpose, BETWEEN)
            self.assertEqual((word(answer), answer.basis.small_gallery), ("MATCH", False))
        self.assertEqual([self.ask("Verify", "referring", cosine).decision for cosine in (POINTS[1e-3] - 0.01, POINTS[1e-3] + 0.04, BETWEEN)],
                         [common.DECISION_NO_MATCH, common.DECISION_REFER, common.DECISION_REFER])
        self.assertEqual(word(self.enrol("ann", self.crowd.like(self.ann, BETWEEN))), "FACES_DIFFER")
        self.grow_to(299)
        self.assertIn("rule for small galleries", self.cli("gallery", "show", "people"))
        self.assertEqual(word(self.ask("Verify", "usual", BETWEEN)), "NO_MATCH")
        self.grow_to(300)
        self.assertNotIn("rule for small galleries", self.cli("gallery", "show", "people"))
        for rpc, purpose in admitting:
            answer = self.ask(rpc, purpose, BETWEEN)
            self.assertEqual((word(answer), answer.basis.small_gallery), ("NO_MATCH", True) if purpose == "alone" else ("MATCH", False))

    def test_twins_reach_the_only_officer(self):
        answer = self.enrol("bea", self.crowd.like(self.ann, 0.8))
        self.assertEqual((word(answer), answer.basis.small_gallery), ("DUPLICATE", True))
        self.cli("cases", "claim", answer.case_id, purpose="casework")
        self.cli("cases", "decide", answer.case_id, "different", purpose="casework")
        self.assertEqual(self.prepare("GetGallery", name="people").gallery.subjects, 2)

    def test_a_missed_second_id_is_found_with_the_sample(self):
        """Templates bring no picture for a case, so the pair is counted. The others are a stranger, and somebody who is erased."""
        for subject, cosine in ("again", BETWEEN), ("stranger", POINTS[1e-3]), ("erased", BETWEEN):
            self.assertEqual(word(self.enrol(subject, self.crowd.like(self.ann, cosine))), "CREATED")
        self.prepare("DeleteSubject", subject_id="erased")
        self.cli("subject", "merge", "people", "again", "renamed")
        self.daemon.stop()
        self.open_service()
        self.assertNotIn(MISSED, self.daemon.metrics())
        self.grow_to(70)
        wait_for(lambda: self.daemon.metrics().get(MISSED) == 1, "the count")
        self.write("doctor.yaml", read(self.path("biomatchd.yaml")).decode().replace(
            "ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % self.daemon.ops_port()))
        self.assertRegex(run(BUILD + "/biomatch", "doctor", "--config=" + self.path("doctor.yaml")).stdout,
                         "people has 1 pair of ids that may be one person.*\n.* duplicates people --open-cases --purpose=registrar")
        self.cli("cases", "look-alikes", "people", "ann", "renamed", purpose="casework")
        wait_for(lambda: MISSED not in self.daemon.metrics(), "the end of the count")
        self.assertFalse(self.cases())

    def test_a_missed_second_id_with_pictures_reaches_the_officers_after_a_load(self):
        ada, fay = (read(PEOPLE + "/%s/01.jpg" % name) for name in ("ada", "fay"))
        mixes = (blend(self.office, ada, fay, share=share / 20) for share in range(16, 4, -1))
        again = next(mix for mix in mixes if send(self.office, "Compare", purpose="usual", probe=picture(mix), reference=picture(ada)).raw.score > 0.4)
        for subject, data in ("ada", ada), ("again", again):
            self.assertEqual(word(send(self.office, "Enrol", purpose="gate", gallery="people", subject_id=subject, reference=picture(data))), "CREATED")
        run("openssl", "genpkey", "-algorithm", "X25519", "-out", self.path("dump.key"))
        run("openssl", "pkey", "-in", self.path("dump.key"), "-pubout", "-out", self.path("dump.pub"))
        self.daemon.stop()
        self.assertEqual(self.biomatchd("--dump=" + self.path("dump"), "--key=" + self.path("dump.pub")).returncode, 0)
        shutil.rmtree(self.path("store"))
        os.mkdir(self.path("store"), 0o700)
        self.assertEqual(self.biomatchd("--load=" + self.path("dump"), "--key=" + self.path("dump.key")).returncode, 0)
        self.open_service()
        self.cli("audit", "replay", "--close")
        self.assertFalse(self.cases())
        self.grow_to(70)
        case, = wait_for(self.cases, "the case")
        self.assertEqual((case.subject_id, list(case.candidates)), ("again", ["ada"]))


if __name__ == "__main__":
    unittest.main(verbosity=2)
