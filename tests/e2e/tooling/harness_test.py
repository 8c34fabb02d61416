#!build/venv/bin/python3 -B
# Build: release
"""What the harness does against failures by chance, and the face worker that replays answers."""
import calendar
import os
import unittest
from unittest import mock

import grpc

import support  # noqa: F401
from harness import PACK, WAIT, WORKER, link_networks, replay_worker, run, this_month
from messages import common, enrolment
from served import ENROLMENT, POLICY, Served, picture, read, retaken, told


class MonthTest(unittest.TestCase):
    def test_only_the_end_of_a_month_is_awaited(self):
        def sleep(seconds):
            clock.return_value += seconds

        midnight = calendar.timegm((2031, 1, 1, 0, 0, 0))
        for before, month, waited in (30, "2031-01", 30), (0, "2031-01", 0), (86400 + 30, "2030-12", 0):
            with mock.patch("time.time", return_value=midnight - before) as clock, mock.patch("time.sleep", sleep):
                self.assertEqual((this_month(), clock()), (month, midnight - before + waited))


class DaemonTest(Served):
    def test_a_daemon_that_has_ended_still_fails_calls(self):
        self.daemon.stop()
        check = self.lane.channel.unary_unary("/grpc.health.v1.Health/Check")
        with self.assertRaises(grpc.RpcError) as caught:
            check(b"", timeout=WAIT)
        self.assertEqual({caught.exception.code(), check.future(b"", timeout=WAIT).code()}, {grpc.StatusCode.UNAVAILABLE})


class ReplayTest(Served):
    """The pack's manifest is this test's own, so that no other test has stored an answer for it."""

    policy = POLICY.replace("raw_scores: true", "raw_scores: true\n    keep_image: portrait").replace("extract]", "extract, image]")
    program = replay_worker()

    def face_program(self):
        return self.program

    def configuration(self, more=""):
        self.pack = self.path("pack")
        if not os.path.exists(self.pack):
            link_networks(self.pack)
            self.write("pack/manifest.yaml", read(PACK + "/manifest.yaml").decode() + "# %s\n" % self.dir)
        return super().configuration(more)

    def start_anew(self, program):
        self.assertEqual((self.daemon.stop(), self.daemon.events("face_worker_lost")), (0, 0))
        self.program = program
        self.empty_store()
        self.write("biomatchd.yaml", self.configuration())
        self.open_service()

    def has_real_worker(self):
        return bool(run("pgrep", "--full", "--pgroup=%d" % self.daemon.workers()[0], "biomatch-face-quick").stdout)

    def observe(self):
        """A score, a drawn portrait and a refusal."""
        self.lane.enrol("ada", picture(retaken(self.ada[0])), encounter_id="one")
        portrait = self.lane.call(ENROLMENT + "GetImage", enrolment.GetImageRequest(
            purpose="gate", gallery="people", subject_id="ada", encounter_id="one"), enrolment.GetImageResponse)
        answer = self.lane.verify("ada", picture(retaken(self.ada[1])))
        self.assertEqual(answer.decision, common.DECISION_MATCH)
        with self.assertRaises(grpc.RpcError) as caught:
            self.lane.verify("ada", picture(b"no picture"))
        return answer.raw, portrait.data, told(caught.exception)

    def test_answers_are_those_of_the_real_worker(self):
        self.assertFalse(self.has_real_worker())
        first = self.observe()
        self.assertTrue(self.has_real_worker())

        self.start_anew(replay_worker())
        self.assertEqual(self.observe(), first)
        self.assertFalse(self.has_real_worker())
        self.assertEqual(self.lane.verify("ada", picture(self.strangers[0])).decision, common.DECISION_NO_MATCH)
        self.assertTrue(self.has_real_worker())

        self.start_anew(WORKER)
        self.assertEqual(self.observe(), first)


if __name__ == "__main__":
    unittest.main(verbosity=2)
