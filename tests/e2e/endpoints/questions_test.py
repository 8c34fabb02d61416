#!build/venv/bin/python3 -B
# Build: release
# Workers: real
"""In a lane, work follows the open questions: distant people who have an answer are not read, and no gate opens for an unread face."""
import os
import time
import unittest

import support  # noqa: F401
from facefirst import LANES, MATCH, NO_MATCH, REFER, Lanes, Walk, outcome, tableau
from harness import FETCHED, ROOT, SFACE, wait_for
from messages import common, enrolment, lanes
from served import ENROLMENT, POLICY, Client, picture

PURPOSE = ("  - {name: %s, legal_basis: test, classes: [lane], operations: [walk, expect], galleries: [people], priority: lane,\n"
           "     target_fpir: 0.001, gallery_size: 20, max_candidates: 2, max_frames: 3, decide_within: 10m, %s}\n")
ADA, BEA = (MATCH, 0, "ada"), (MATCH, 0, "bea")
READ, UNREAD = (False, 0), (True, 0)
ATTACK, DOUBLE = (True, common.REASON_PRESENTATION_ATTACK), (True, common.REASON_OTHER_FITS_BETTER)
LEFT = {"box": {"width": 500, "height": 720}}


def marks(faces):
    return [(face.by_place, face.reason) for face in faces]


class QuestionsTest(Lanes):
    policy = POLICY + "".join(PURPOSE % pair for pair in (
        ("walk", "pictures: files"), ("fresh", "pictures: attended"), ("live", "pictures: files, pad: refer, pad_threshold: 0.001"),
        ("strict", "pictures: files, pad: refer, pad_threshold: 0.999"), ("watched", "pictures: files, compare_cameras: true")))

    def setUp(self):
        super().setUp()
        self.step, self.bea, self.stranger = 0, self.strangers[0], self.strangers[5 if FETCHED == SFACE else 4]
        self.lane.enrol("ada", picture(self.ada[0]))
        self.lane.enrol("bea", picture(self.bea))

    def frame(self, far=None, near=None):
        """Ada is far away on the left, and Bea near on the right, unless others are named. Both move."""
        self.step += 1
        return tableau((far or self.ada[1], 280, 220 + self.step % 13, 300 + self.step % 11), (near or self.bea, 560, 900 - self.step % 17, 360))

    def show(self, walk, data=None, **more):
        return sorted(walk.show(data or self.frame(), **more).faces, key=lambda face: face.box.x)

    def settled(self, purpose="walk", far=None, **more):
        """Returns a stream in which both have an answer and Ada is no longer read, and the two passages."""
        walk = Walk(self.lane, purpose=purpose, gallery="people", **more)
        self.addCleanup(walk.requests.put, None)
        wait_for(lambda: all(face.passage in walk.passages for face in self.show(walk, self.frame(far))), "both answers")
        faces = self.show(walk, self.frame(far), after_ms=600)
        self.assertEqual(marks(faces)[0], READ)
        self.assertEqual(marks(self.show(walk, self.frame(far)))[0], UNREAD)
        return walk, *(face.passage for face in faces)

    def templates(self):
        return sum(value for name, value in self.daemon.metrics().items() if "recognisability_count" in name)

    def test_a_distant_person_is_read_once_a_second_and_at_the_gate(self):
        walk, ada, bea = self.settled()
        before = self.templates()
        frames = [self.show(walk, after_ms=300) for _ in range(8)]
        self.assertEqual(self.templates() - before, 8 + 2)
        self.assertEqual([marks(faces) for faces in frames], [[READ if i in (2, 6) else UNREAD, READ] for i in range(8)])
        self.assertEqual({(far.passage, near.passage) for far, near in frames}, {(ada, bea)})
        # She is the nearest once the other face has left the zone, and that face is not read.
        faces = self.show(walk, zone=LEFT)
        self.assertEqual(([face.passage for face in faces], marks(faces)[0], self.templates() - before), ([ada, 0], READ, 11))
        self.assertEqual(sorted(map(outcome, walk.end())), [ADA, BEA])

    def test_cameras_are_compared_by_the_quality_of_first_faces(self):
        walk = Walk(self.lane, purpose="watched", gallery="people")
        judged = [bool(walk.show(tableau((self.ada[0], 560, x, 360))).times.quality_us) for x in (900, 905, 910, 300)]
        walk.end()
        self.assertEqual(judged, [True, False, False, True])

    def test_a_stranger_at_her_place_opens_no_gate(self):
        walk, ada, _ = self.settled()
        face = self.show(walk, self.frame(far=self.stranger))[0]
        self.assertTrue(face.by_place or face.passage != ada)
        face = self.show(walk, self.frame(far=self.stranger), zone=LEFT)[0]
        walk.end()
        self.assertEqual(outcome(walk.answer(face.passage)), (NO_MATCH, 0, ""))

    def test_a_look_alike_at_the_gate_is_a_double(self):
        walk, _, _ = self.settled()
        for far, near in ((1, 0), (0, 1), (0, 1)):
            self.assertEqual(marks(self.show(walk, self.frame(self.ada[far], self.ada[near]))), [DOUBLE] * 2)
        self.assertEqual(sorted(map(outcome, walk.end())), [ADA, BEA, (REFER, DOUBLE[1], "")])

    def test_people_who_change_places_keep_their_passages(self):
        walk, ada, bea = self.settled()
        faces = self.show(walk, self.frame(self.bea, self.ada[1]))
        self.assertEqual(([face.passage for face in faces], marks(faces)), ([bea, ada], [READ] * 2))
        self.assertEqual(len(walk.end()), 2)

    def test_a_print_that_is_raised_after_the_answer(self):
        # No face looks live under the purpose "strict".
        walk, ada, _ = self.settled()
        self.assertEqual(outcome(walk.answer(ada)), ADA)
        self.assertEqual([marks(self.show(walk, purpose="strict", **more))[0] for more in ({}, {"zone": LEFT})], [UNREAD, ATTACK])
        walk.end()

    def test_a_cameras_attack_bars_distant_people_too(self):
        walk, _, _ = self.settled()
        self.show(walk, verdict=common.CAMERA_VERDICT_ATTACK)
        self.assertEqual(marks(self.show(walk, zone=LEFT))[0], ATTACK)
        walk.end()

    def test_a_changed_list_reopens_the_question(self):
        def expect(subject):
            self.lane.call(LANES + "Expect", lanes.ExpectRequest(
                purpose="walk", request_id=subject * 2, name="coach", subject_ids=[subject], until={"seconds": int(time.time()) + 3600}), lanes.ExpectResponse)
        expect("bea")
        walk, refused, _ = self.settled(far=self.ada[0], expected_list="coach")
        expect("ada")
        answer = walk.answer(self.show(walk, self.frame(self.ada[0]))[0].passage)
        self.assertEqual((outcome(answer), answer.replaces), (ADA, refused))
        walk.end()

    def test_an_erasure_applies_from_the_next_passage(self):
        walk, ada, _ = self.settled()
        self.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="erase", gallery="people", subject_id="ada"), enrolment.DeleteSubjectResponse)
        self.assertEqual(self.show(walk, zone=LEFT)[0].passage, ada)
        (back,) = self.show(walk, tableau((self.ada[0], 560, 640, 360)), after_ms=2000)
        walk.end()
        self.assertEqual(outcome(walk.answer(back.passage)), (NO_MATCH, 0, ""))

    def test_an_unread_face_cannot_be_replayed(self):
        walk, _, _ = self.settled("fresh")
        data = self.frame()
        self.assertEqual(marks(self.show(walk, data))[0], UNREAD)
        walk.end()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/next"), "biomatch://example/hall/lane/2")
        other = Client(self, self.daemon.port, "next")
        walk = Walk(other, purpose="fresh", gallery="people")
        self.assertEqual(marks(self.show(walk, data + b"another file"))[0], (True, common.REASON_CAPTURE_NOT_FRESH))
        walk.end()

    def test_quality_is_measured_only_to_explain(self):
        walk = Walk(self.lane, gallery="people")
        data = tableau((self.ada[0], 300, 640, 360))
        self.assertEqual([walk.show(data, purpose=purpose).times.quality_us > 0 for purpose in ("live", "strict")], [False, True])
        walk.end()

    def test_a_face_that_is_too_small_is_not_measured(self):
        walk = Walk(self.lane, purpose="live", gallery="people")
        frame = walk.show(tableau((self.ada[1], 70, 160, 120), size=(320, 240)))
        self.assertEqual([face.reason for face in frame.faces], [common.REASON_FACE_TOO_SMALL])
        self.assertEqual((frame.times.embed_us, frame.times.quality_us, frame.times.liveness_us), (0, 0, 0))
        walk.end()


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
