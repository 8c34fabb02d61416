#!build/venv/bin/python3 -B
"""Under config/doors.yaml: bounded searches for one face, refusals in the history, and tries with a colleague's number."""
import os
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import grpc

import support  # noqa: F401
from doorway import Doorway, doors_policy, identify, walk
from drawn import Crowd, Seal
from facefirst import Walk, scene
from guarded import send
from harness import PACK, wait_for
from messages import common
from refusals import word
from served import PEOPLE, Client, picture, read, refused
from shots import anew, decoded, encoded
from staging import Staged
from turned import copy_pack

ADA, PORTRAIT, FAY = (read("%s/%s.jpg" % (PEOPLE, name)) for name in ("ada/01", "ada/02", "fay/01"))
# The only search of a passage waits for a better picture than this.
ORDINARY = encoded(decoded(ADA).reduce(4))
STOPPED, ATTACK = "ATTEMPTS_EXCEEDED", "PRESENTATION_ATTACK"


def live(data: bytes) -> Any:
    return picture(anew(data))


def printed(data: bytes) -> Any:
    return common.Probe(image={"data": anew(data), "camera_verdict": common.CAMERA_VERDICT_ATTACK})


def verify(door: Client, probe: Any, subject: str = "ada") -> Any:
    return send(door, "Verify", purpose="door", gallery="people", subject_id=subject, probe=probe)


def passage(door: Client) -> Any:
    only, = walk(door, map(anew, [ADA] * 3))
    return only


class Searches(Doorway):
    policy = doors_policy(pad_threshold=0.001, pad_room=1, decide_within="10m", searches={"limit": 2, "window": "1d"},
                          attempts={"limit": 2, "window": "1d", "at": "each_endpoint"})

    def expect(self, expected: str, *answers: Any) -> None:
        self.assertEqual(list(map(word, answers)), [expected] * len(answers))

    def latest_events(self, n: int) -> list[tuple[str, str]]:
        events = send(self.office, "ListHistory", purpose="registrar", gallery="people", subject_id="ada").events
        return [(one.method, one.reason) for one in events[:n]][::-1]

    def decide(self, case: str, finding: str) -> None:
        for rpc in "ClaimCase", "DecideCase":
            send(self.office, rpc, purpose="casework", case_id=case, finding="CASE_FINDING_" + finding)

    def check_what_counts(self) -> None:
        door, seal, crowd = self.new_door(), Seal(self.path("store.key")), Crowd(0)
        colleague, stranger = crowd.people(2)
        self.prepare("Enrol", subject_id="drawn", reference=seal.probe(colleague))
        first = seal.probe(stranger)
        for _ in range(3):
            refused(self, grpc.StatusCode.NOT_FOUND, "LIST_UNKNOWN", "", send, door, "Identify", purpose="templates",
                    probe=seal.probe(stranger), filter={"expected_list": "none"})
        self.assertEqual([identify(door, first).basis.attempts for _ in range(3)], [1] * 3)
        with ThreadPoolExecutor(4) as pool:
            *others, last = sorted(pool.map(lambda _: identify(door, seal.probe(stranger)), range(4)), key=word)
        self.expect(STOPPED, *others)
        self.assertTrue(others[0].retry_after_ms)
        self.assertEqual((word(last), last.basis.attempts, last.next.step), ("NO_MATCH", 2, common.STEP_CALL_OFFICER))
        # The colleague's misses do not add up, and their matches do not free the stranger.
        missed = crowd.like(colleague, 0.1)
        for _ in range(3):
            self.expect("NO_MATCH", identify(door, seal.probe(missed)))
            self.expect("MATCH", identify(door, seal.probe(missed + colleague)))
        self.expect(STOPPED, identify(door, seal.probe(stranger)))

    def check_the_bound_outlasts_streams(self) -> None:
        door = self.new_door()
        # A passage's two searches count as one. The stream stays open, so that both are made.
        for attempts in 2, 4:
            with_two = Walk(door, purpose="door", gallery="people")
            wait_for(lambda: with_two.show(anew(ADA)) and with_two.passages, "the last search")
            self.assertEqual([(word(one), one.basis.attempts) for one in with_two.end()], [("NO_MATCH", attempts)])
        self.prepare("Enrol", subject_id="ada", reference=picture(PORTRAIT))
        stopped = passage(door)
        self.expect(STOPPED, stopped, identify(door, live(ADA)))
        self.assertFalse(stopped.HasField("known") or stopped.HasField("basis"))
        self.assertEqual(self.latest_events(2), [("Walk", STOPPED), ("Identify", STOPPED)])
        self.expect("MATCH", identify(self.new_door(), live(ADA)), verify(door, live(ADA)), passage(door))

    def check_refusals_are_in_the_history(self) -> None:
        door = self.new_door()
        known, unknown = identify(door, printed(ADA)), identify(door, printed(FAY))
        for answer in known, unknown:
            self.assertEqual((word(answer), len(answer.candidates), answer.basis.compared, answer.times.match_us), (ATTACK, 0, 0, 0))
        self.expect(ATTACK, send(door, "Identify", purpose="door", probe=printed(FAY), filter={"expected_list": "none"}))
        walk(door, [anew(ADA)], verdict=common.CAMERA_VERDICT_ATTACK)
        walk(door, [anew(ADA)])
        identify(door, live(PORTRAIT))
        self.assertEqual(self.latest_events(4),
                         [("Identify", ATTACK), ("Walk", ATTACK), ("Walk", "LIVENESS_NOT_JUDGED"), ("Identify", "CAPTURE_NOT_FRESH")])
        # A match forgives the miss of liveness, but not a try with another number.
        self.expect("MATCH", identify(door, live(ADA)))
        self.expect("NO_MATCH", verify(door, live(ADA), "drawn"))
        self.expect("MATCH", identify(door, live(ADA)))
        self.expect(ATTACK, identify(door, printed(ADA)))
        self.expect(STOPPED, identify(door, live(ADA)))
        self.assertEqual(self.latest_events(1), [("Identify", STOPPED)])

    def check_a_wrong_number_stops_one_door(self) -> None:
        tried, attacked, other = (self.new_door() for _ in range(3))
        self.expect("NO_MATCH", verify(tried, live(FAY)), verify(tried, live(FAY)))
        self.decide(verify(tried, live(FAY)).case_id, "DIFFERENT")
        self.decide(verify(attacked, printed(FAY)).case_id, "ATTACK")
        self.expect("MATCH", verify(other, live(ADA)))
        for door in tried, attacked:
            self.expect("MATCH", identify(door, live(ADA)))
            stopped = verify(door, live(ADA))
            self.expect(STOPPED, stopped)
            self.decide(stopped.case_id, "SAME")
            self.expect("MATCH", verify(door, live(ADA)))

    def check_a_large_gallery_keeps_one_search(self) -> None:
        """This target supports two searches among two pictures, but only one among seven."""
        self.assertEqual(self.daemon.stop(), 0, self.daemon.log())
        self.write("policy.yaml", doors_policy(pad_threshold=0.001, pad_room=1, decide_within="10m", target_fpir=0.00002)
                   .replace('"extract"', '"extract", "expect"'))
        self.open_service()
        door, seal = self.new_door(), Seal(self.path("store.key"))
        stream = Walk(door, purpose="door", gallery="people")
        for _ in range(3):
            stream.show(anew(ORDINARY))
        wait_for(lambda: stream.show(scene(size=(160, 120))) and stream.passages, "the early search")
        answers = list(stream.end())
        for number, face in enumerate(Crowd(1).people(5)):
            self.prepare("Enrol", subject_id="drawn%d" % number, reference=seal.probe(face))
        answers += [passage(door), *walk(door, map(anew, [ORDINARY] * 5))]
        self.assertEqual([(word(one), one.basis.attempts) for one in answers], [("MATCH", 2), ("MATCH", 1), ("MATCH", 1)])
        walk(door, [anew(ADA)], verdict=common.CAMERA_VERDICT_ATTACK)
        self.assertEqual(self.latest_events(1), [("Walk", ATTACK)])
        # Two searches of this list would have to leave out its older references.
        for _ in range(3):
            self.prepare("Enrol", subject_id="ada", reference=live(PORTRAIT))
        self.prepare("Expect", name="staff", subject_ids=["ada", "drawn0", "drawn1"], until={"seconds": int(time.time()) + 3600})
        stream = Walk(self.new_door(), purpose="door", gallery="people", expected_list="staff")
        for _ in range(3):
            stream.show(anew(ADA))
        self.assertEqual([(word(one), one.basis.attempts, one.basis.compared) for one in stream.end()], [("MATCH", 1, 6)])

    def test_doors(self) -> None:
        """The steps share one daemon, and the second enrols Ada."""
        self.check_what_counts()
        self.check_the_bound_outlasts_streams()
        self.check_refusals_are_in_the_history()
        self.check_a_wrong_number_stops_one_door()
        self.check_a_large_gallery_keeps_one_search()
        self.assertEqual(self.daemon.stop(), 0, self.daemon.log())


class TwoModels(Staged):
    """The first model supports two searches at this target, and the second model only one."""
    workers = 1
    policy = Staged.policy + ("  - {name: door, legal_basis: test, classes: [lane], operations: [walk], pictures: files, galleries: [people], priority: lane,"
                              " target_fpir: 0.00000015, gallery_size: 1, max_candidates: 2, decide_within: 10m}\n")

    def configuration(self, more: str = "") -> str:
        if not os.path.exists(self.path("first")):
            copy_pack(self.path("first"), [("non_mates: ", "non_mates: 99"), ("  band_stranger:", "    - {fmr: 5e-8, score: 0.6}\n  band_stranger:")])
        return str(super().configuration(more).replace("pack: " + PACK, "pack: first"))

    def test_the_early_search_does_not_displace_the_second_model(self) -> None:
        def searched() -> tuple[str, int]:
            basis = walk(self.lane, [ADA])[0].basis
            return basis.model, basis.attempts
        self.register("ada", PORTRAIT)
        self.assertEqual(searched()[1], 2)
        self.assertEqual(self.model("stage").returncode, 0)
        self.staged(1)
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        for officer in "admin", "second":
            send(Client(self, self.daemon.port, officer), "CutOverModel", purpose="office", officer=officer, model="turned/2.0", coverage=100)
        wait_for(lambda: searched() == ("turned/2.0", 1), "the second model's only search")


if __name__ == "__main__":
    unittest.main(verbosity=2)
