#!build/venv/bin/python3 -B
# Build: release
"""What the harness does against failures by chance, and its idle face worker."""
import calendar
import os
import unittest
from unittest import mock

import grpc

import support  # noqa: F401
from harness import IDLE_WORKER, WAIT, run, this_month
from messages import common
from served import Served, picture


class MonthTest(unittest.TestCase):
    def test_only_the_end_of_a_month_is_awaited(self):
        def sleep(seconds):
            clock.return_value += seconds

        midnight = calendar.timegm((2031, 1, 1, 0, 0, 0))
        for before, month, waited in (30, "2031-01", 30), (0, "2031-01", 0), (86400 + 30, "2030-12", 0):
            with mock.patch("time.time", return_value=midnight - before) as clock, mock.patch("time.sleep", sleep):
                self.assertEqual((this_month(), clock()), (month, midnight - before + waited))


class DaemonTest(Served):
    idle_workers = True

    def test_a_daemon_that_has_ended_still_fails_calls(self):
        self.daemon.stop()
        check = self.lane.channel.unary_unary("/grpc.health.v1.Health/Check")
        with self.assertRaises(grpc.RpcError) as caught:
            check(b"", timeout=WAIT)
        self.assertEqual({caught.exception.code(), check.future(b"", timeout=WAIT).code()}, {grpc.StatusCode.UNAVAILABLE})

    @unittest.skipUnless(os.path.exists(IDLE_WORKER), "needs the idle worker; run: make tests")
    def test_the_first_picture_starts_the_real_worker(self):
        def has_real_worker():
            return bool(run("pgrep", "--full", "--pgroup=%d" % idle, "biomatch-face-quick").stdout)

        (idle,) = self.daemon.workers()
        self.assertFalse(has_real_worker())
        self.lane.enrol("ada", picture(self.ada[0]))
        self.assertTrue(has_real_worker())
        self.assertEqual(self.lane.verify("ada", picture(self.ada[1])).decision, common.DECISION_MATCH)
        self.assertEqual((self.daemon.stop(), self.daemon.events("face_worker_lost")), (0, 0))


if __name__ == "__main__":
    unittest.main(verbosity=2)
