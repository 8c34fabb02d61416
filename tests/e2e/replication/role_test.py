#!build/venv/bin/python3 -B
# Build: release
"""The roles of a pair: who accepts writes, when a standby may be promoted, and what a cut line leaves."""
import contextlib
import json
import math
import os
import queue
import shutil
import socket
import threading
import time
import unittest

import support  # noqa: F401
from daemons import follow
from facefirst import LANES
from harness import ROOT, WAIT, wait_for
from messages import enrolment, lanes
from replicas import FOLLOW_POLICY, Pair
from served import ENROLMENT, PEOPLE, told

MORE = """  - name: manifests
    legal_basis: test
    classes: [admin]
    operations: [expect]
    galleries: [people]
    priority: bulk
  - name: walk
    legal_basis: test
    classes: [lane]
    operations: [walk]
    pictures: files
    galleries: [people]
    target_fpir: 0.1
    gallery_size: 100
    max_candidates: 2
    priority: lane
"""


class Line:
    """Carries connections to a port. It is cut once so many bytes have come back."""

    def __init__(self, case, to):
        self.to, self.left = to, math.inf
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        case.addCleanup(self.listener.close)
        case.addCleanup(self.listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.connect, args=(self.listener.accept()[0],), daemon=True).start()

    def connect(self, near):
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", self.to)) as far:
            forth = threading.Thread(target=self.carry, args=(near, far, 0), daemon=True)
            forth.start()
            self.carry(far, near, 1)
            forth.join()

    def carry(self, source, sink, counted):
        with contextlib.suppress(OSError):
            while (data := source.recv(16384)) and self.left > 0:
                self.left -= len(data) * counted
                sink.sendall(data)
        for end in (source, sink):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)


class RoleTest(Pair):
    policy = FOLLOW_POLICY + MORE

    def refusal(self, site, subject="refused"):
        return told(self.fails(self.enrol, site, subject))[0]

    def restart(self, site, more=None):
        self.assertEqual(site.daemon.stop(), 0)
        if more is not None:
            site.configure(more)
        site.start()

    def lag(self, site):
        metrics = site.daemon.metrics()
        return metrics["biomatch_standby_lag_changes"], metrics["biomatch_standby_lag_seconds"]

    def stream(self, site, path, answers):
        requests = queue.Queue()
        self.addCleanup(requests.put, None)
        return requests, site.lane.channel.stream_stream(path, lambda m: m.SerializeToString(), answers.FromString)(
            iter(requests.get, None), timeout=WAIT)

    def enrolment(self, subject):
        return enrolment.BulkEnrolRequest(purpose="gate", request_id=subject, gallery="people", subject_id=subject,
                                          reference=self.template(subject))

    def bulk(self, site, subject):
        requests, answers = self.stream(site, ENROLMENT + "BulkEnrol", enrolment.BulkEnrolResponse)
        requests.put(self.enrolment(subject))
        next(answers)
        return requests, answers

    def walk(self, site):
        requests, answers = self.stream(site, LANES + "Walk", lanes.WalkResponse)
        requests.put(lanes.WalkRequest(purpose="walk", gallery="people", camera="front", image={"data": b"no picture"}))
        next(answers)
        return answers

    def test_a_running_leader_yields_before_promote_returns(self):
        """Its streams end, also idle ones. With a section follow it becomes the standby without a restart."""
        leader, standby = self.a, self.b
        for turn, refusal in enumerate(("SUPERSEDED", "FOLLOWS_ANOTHER", "FOLLOWS_ANOTHER")):
            requests, bulk = self.bulk(leader, "s%d" % turn)
            streams = [bulk, self.walk(leader)] if turn < 2 else [bulk]
            self.in_step(leader, standby)
            self.assertIn("its leader still runs", standby.ask("standby", "promote").stderr)
            self.assertRegex(self.take_over(standby), r"in step +last at \d{4}-")
            self.assertEqual(self.refusal(leader), refusal)
            self.enrol(standby, "t%d" % turn)
            requests.put(self.enrolment("refused"))
            self.assertEqual([told(self.fails(list, stream))[0] for stream in streams], ["SUPERSEDED"] * len(streams))
            if not turn:
                self.assertEqual(told(self.fails(lambda site: list(self.bulk(site, "late")[1]), leader))[0], "SUPERSEDED")
                self.restart(leader, follow(standby))
            leader, standby = standby, leader
        self.in_step(leader, standby)
        self.assertTrue(all(self.holds(standby, name + str(turn)) for name in "st" for turn in range(3)))

    def test_an_old_leader_takes_no_write_after_its_start(self):
        """The first time it has no section follow. Later its store says that it was promoted."""
        leader, standby = self.a, self.b
        for turn in range(3):
            self.in_step(leader, standby)
            self.assertEqual(leader.daemon.stop(), 0)
            self.promote(standby)
            self.enrol(standby, "s%d" % turn)
            leader.start()
            self.assertEqual(self.refusal(leader), "FOLLOWS_ANOTHER" if turn else "SUPERSEDED")
            if not turn:
                self.restart(leader, follow(standby))
            leader, standby = standby, leader
        self.in_step(leader, standby)
        # A leader whose peer is gone serves, and one that has yielded does not claim the lead again.
        standby.kill()
        self.restart(leader)
        self.enrol(leader, "alone")
        leader.kill()
        self.assertEqual(standby.start().role(), "standby")

    def test_two_promotions_to_one_epoch(self):
        """Each was promoted while the other was away. The later one keeps the lead."""
        self.in_step()
        self.a.kill()
        self.take_over(self.b)
        self.enrol(self.b, "lost")
        self.b.kill()
        self.a.configure(follow(self.b))
        self.assertEqual(self.lag(self.a.start())[1], math.inf)
        self.assertRegex(self.promote(self.a, "--force"), "in step +never")
        self.b.start()
        self.assertEqual((self.a.role(), self.refusal(self.b)), ("leader", "FOLLOWS_ANOTHER"))
        wait_for(lambda: "CHANGES_DIVERGED" in self.b.ask("standby", "promote").stderr, "the standby to learn that it has diverged")
        self.assertEqual(self.b.role(), "standby")

    def test_a_standby_that_was_away_needs_force(self):
        self.in_step()
        self.assertEqual(self.b.daemon.stop(), 0)
        stopped = time.time()
        self.restart(self.a, "changes:\n  entries: 2\n")
        for n in range(4):
            self.enrol(self.a, "s%d" % n)
        self.a.kill()
        self.b.start()
        away = time.time() - stopped
        changes, seconds = self.lag(self.b)
        self.assertTrue(math.isnan(changes))
        self.assertTrue(away - 0.01 <= seconds < math.inf, seconds)
        done = self.b.ask("standby", "promote")
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, r"has not handed over.* since \d{4}-.*--force")
        # That it was pruned is remembered when the leader is gone again.
        self.a.start()
        wait_for(lambda: "CHANGES_PRUNED" in self.b.daemon.log(), "the standby to be refused")
        self.assertTrue(math.isnan(self.lag(self.b)[0]))
        self.a.kill()
        self.restart(self.b)
        wait_for(lambda: self.b.daemon.events("standby_disconnected"), "the standby to miss its leader")
        self.assertEqual(told(self.fails(list, self.walk(self.b)))[0], "STANDBY_STALE")
        self.assertIn("CHANGES_PRUNED", self.b.ask("standby", "promote").stderr)
        answer = json.loads(self.b.ask("standby", "promote", "--force", "--json").stdout)
        self.assertEqual(answer["forced_despite"], "CHANGES_PRUNED")
        self.assertIn("in_step_at", answer)
        self.enrol(self.b, "ours")

    def test_a_write_arrives_whole_or_not_at_all(self):
        def expect(prefix):
            self.a.office.call(LANES + "Expect", lanes.ExpectRequest(
                purpose="manifests", request_id=prefix, gallery="people", name="flight", replace=True,
                subject_ids=[prefix + str(n) for n in range(2000)], until={"seconds": int(time.time()) + 3600}), lanes.ExpectResponse)

        def position(site):
            return site.daemon.metrics()["biomatch_changes_total"]
        line = Line(self, self.a.port)
        self.restart(self.b, follow(line))
        expect("old")
        self.in_step()
        before, line.left = position(self.b), 700000
        expect("new")
        wait_for(lambda: line.left <= 0 and not self.b.daemon.metrics()["biomatch_standby_connected"], "the cut")
        self.assertEqual(position(self.b), before)
        self.assertTrue(math.isnan(self.lag(self.b)[0]))
        # Both lead while the line is cut, and no longer.
        self.assertRegex(self.promote(self.b, "--force"), r"missing +at least %d changes" % (position(self.a) - before))
        self.assertEqual(self.a.role(), "leader")
        line.left = math.inf
        wait_for(lambda: self.a.role() == "superseded", "the old leader to be told")

    def test_an_import_stops_at_a_standby(self):
        self.in_step()
        for name in "ada", "bea", "fay":
            os.makedirs(self.path("folder/" + name))
            shutil.copy(PEOPLE + "/%s/01.jpg" % name, self.path("folder/" + name))
        done = self.b.ask_as("lane", "gate", "enrol", "people", self.path("folder"))
        self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
        self.assertIn("FOLLOWS_ANOTHER", done.stderr)
        self.assertNotIn("correct them", done.stdout + done.stderr)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
