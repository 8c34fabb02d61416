#!/usr/bin/python3 -B
# Build: release
"""A pair loses nothing in silence: a leader that stops hands over, and any other promotion needs force and a replay."""
import os
import signal
import socket
import unittest

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, ROOT, WAIT, moved_clock, needs, wait_for
from messages import enrolment
from releases import PREVIOUS
from replicas import FOLLOW_POLICY, Pair
from seeded.line import Line
from served import ENROLMENT

KEEPER = "  - {name: keeper, legal_basis: test, classes: [admin], operations: [admin, delete], galleries: ['*'], priority: bulk}\n"


class SwitchoverTest(Pair):
    policy = FOLLOW_POLICY + KEEPER

    def use_line(self) -> Line:
        line = Line(self, socket.AF_INET, ("127.0.0.1", self.a.port))
        self.b.stop()
        self.b.configure(follow(line))
        self.b.start()
        self.in_step()
        return line

    def refusal(self) -> str:
        done = self.b.ask("standby", "promote")
        self.assertEqual((done.returncode, "STANDBY_BEHIND" in done.stderr), (4, True), done)
        return done.stderr

    def stop_leader(self) -> list[int]:
        """Returns whether it has logged a handover, and whether its failure."""
        self.assertEqual(self.a.daemon.stop(), 0)
        return [self.a.daemon.events(event) for event in ("handed_over", "not_handed_over")]

    @staticmethod
    def is_due(site: Site) -> bool:
        return bool(site.daemon.metrics()["biomatch_replay_awaited"])

    def promote_without_loss(self, *options: str) -> None:
        self.assertNotRegex(self.promote(self.b, *options), "forced|replay")
        self.assertFalse(self.is_due(self.b))

    def import_one(self, site: Site) -> str:
        os.makedirs(self.path("photos"), exist_ok=True)
        with open(self.path("photos/imported"), "wb") as file:
            file.write(b"biomatch template 1\n" + self.others[2].template.SerializeToString())
        done = site.ask_as("lane", "gate", "enrol", "people", self.path("photos"), "--flat")
        return done.stdout + done.stderr if done.returncode else "DONE"

    def test_a_handover_lasts_until_the_leader_is_back(self) -> None:
        self.in_step()
        self.assertEqual(self.stop_leader(), [1, 0])
        self.a.start()
        wait_for(lambda: self.b.daemon.events("standby_connected") == 2, "the standby to follow again")
        self.a.kill()
        self.b.kill()
        self.b.start()
        self.assertIn("has not handed over", self.refusal())
        self.a.start()
        self.in_step()
        self.assertEqual(self.stop_leader(), [1, 0])
        self.b.kill()
        self.b.start()
        self.promote_without_loss("--force")

    def test_a_handover_lasts_five_minutes(self) -> None:
        self.in_step()
        self.a.stop()
        self.b.stop()
        self.b.environment = moved_clock("+6m")
        self.b.start()
        self.assertIn("handover is too old", self.refusal())

    def test_a_leader_waits_for_a_link_that_returns(self) -> None:
        line = self.use_line()
        line.cut()
        self.delete(self.a, "first", "erasure")
        self.a.daemon.process.send_signal(signal.SIGTERM)
        wait_for(lambda: self.a.daemon.events("standby_awaited"), "the leader to miss its standby")
        self.enrol(self.a, "late")
        line.cut(float("inf"))
        self.assertEqual((self.a.daemon.process.wait(WAIT), self.a.daemon.events("handed_over")), (0, 1))
        self.promote_without_loss()
        self.assertEqual([self.holds(self.b, name) for name in ("first", "late")], [False, True])

    def test_changes_that_were_sent_have_not_arrived(self) -> None:
        """The kernel accepts them, and the end of the stream, for a standby that stands still."""
        self.in_step()
        self.b.daemon.process.send_signal(signal.SIGSTOP)
        self.delete(self.a, "first", "erasure")
        self.assertEqual(self.stop_leader(), [0, 1])
        self.b.kill()
        self.b.start()
        self.assertIn("has not handed over", self.refusal())

    def test_force_keeps_the_gates_open_until_the_replay(self) -> None:
        line = self.use_line()
        self.enrol(self.a, "last")
        self.in_step()
        line.cut()
        self.delete(self.a, "first", "erasure")
        self.enrol(self.a, "lost")
        self.assertEqual(self.a.ask("audit", "export", self.path("feed")).returncode, 0)
        self.assertEqual(self.stop_leader(), [0, 1])
        self.assertRegex(self.refusal(), r"erasures and enrolments since 2\S+Z may be missing; gates verify here for 5\d more minutes; --force accepts")
        self.assertRegex(self.promote(self.b, "--force"), r"replay due +erasures and enrolments since 2\S+Z")
        self.b.serve(BUILD)
        # A standby of the new leader has the same people, and passes the state on in a handover.
        self.a.empty_store()
        self.a.configure(follow(self.b))
        self.a.copy_from(self.b).start()
        self.enrol(self.b, "new")
        self.in_step(self.b, self.a)
        self.assertEqual([(self.is_due(site), self.holds(site, "new")) for site in (self.a, self.b)], [(True, True)] * 2)
        self.assertIn("REPLAY_DUE", self.import_one(self.b))
        self.b.stop()
        self.assertRegex(self.promote(self.a), "replay due")
        self.assertIn("REPLAY_DUE", self.import_one(self.a))
        bulk = self.a.lane.channel.stream_stream(ENROLMENT + "BulkEnrol", lambda m: m.SerializeToString(), enrolment.BulkEnrolResponse.FromString)
        request = enrolment.BulkEnrolRequest(purpose="gate", gallery="people", subject_id="bulk", reference=self.others[3])
        self.assertEqual([answer.error.reason for answer in bulk(iter([request]), timeout=WAIT)], ["REPLAY_DUE"])
        done = self.a.ask_as("admin", "keeper", "audit", "replay", self.path("feed"), "--public-key=" + self.a.path("audit.pem"))
        self.assertRegex(done.stdout, "(?s)not repeated.*Enrol.*of subjects: 1")
        self.assertEqual((self.is_due(self.a), self.holds(self.a, "first"), self.import_one(self.a)), (False, False, "DONE"), done)

    @needs("former")
    def test_the_previous_release_hands_over_and_takes_over(self) -> None:
        self.reopen_pair(PREVIOUS)
        self.enrol(self.a, "second")
        self.in_step()
        received = self.b.daemon.events("handover_received")
        self.a.stop()
        # That release does not wait until its standby has read the end of the stream.
        wait_for(lambda: self.b.daemon.events("handover_received") > received, "the end of the stream")
        self.promote_without_loss()
        self.a.configure(follow(self.b))
        self.a.start()
        self.in_step(self.b, self.a)
        self.enrol(self.b, "third")
        self.assertEqual((self.b.daemon.stop(), self.b.daemon.events("handed_over")), (0, 1))
        self.promote(self.a)
        self.assertEqual([self.holds(self.a, name) for name in ("second", "third")], [True, True])


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
