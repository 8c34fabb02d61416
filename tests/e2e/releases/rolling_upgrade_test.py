#!build/venv/bin/python3 -B
# Build: release
# Needs: former
"""A pair and a cluster are upgraded from the previous release, as docs/machines.md says, while endpoints keep working."""
import contextlib
import json
import os
import re
import sys
import threading
import time
import unittest

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, ROOT, WAIT, digests, needs, run, wait_for
from messages import common, enrolment
from postgres import Postgres
from releases import PREVIOUS
from replicas import FOLLOW_POLICY, Replicated
from two_persons import RIGHTS, TWO_PERSONS, approve, awaits_approval, certify_second, in_force, propose

sys.path.insert(0, ROOT + "/clients/python")
import biomatch  # noqa: E402

PACE = 0.1  # seconds between two calls of an endpoint, to spare the processor


class Hall:
    """A counter that enrols and a gate that verifies the latest arrival. They share a client with all addresses, the nearest first."""

    def __init__(self, case, sites):
        self.name, self.reference, self.probe = sites[0].name, *({"template": {"data": one.template.data, "model": one.template.model}}
                                                                 for one in case.ada_templates)
        # A restart can take any time on a loaded machine, so the client repeats for longer than by default. It also returns sooner to
        # its nearest daemon. The test asserts that the gates do not wait for a stopped machine.
        self.client = biomatch.Client(["localhost:%d" % site.port for site in sites], case.path("pki/ca.pem"), case.path("pki/lane.pem"),
                                      case.path("pki/lane.key"), all_tries=WAIT, return_after=1)
        case.addCleanup(self.client.close)
        self.enrolled, self.failures, self.longest, self.ending = [], [], 0.0, threading.Event()
        # A node waits for the changes that its caller has seen. A standby does not, so it may not know the latest arrival yet.
        self.has_standby = any("follow:" in site.more for site in sites)
        self.answers = {"Enrol": 0, "Verify": 0}
        self.enrol()
        self.threads = [threading.Thread(target=self.repeat, args=one) for one in (("Enrol", self.enrol), ("Verify", self.verify))]
        for thread in self.threads:
            thread.start()
        case.addCleanup(self.stop)

    def enrol(self):
        subject = "%s-%d" % (self.name, len(self.enrolled))
        answer = self.client.Enrol(purpose="gate", gallery="people", subject_id=subject, reference=self.reference)
        assert answer.outcome == enrolment.ENROL_OUTCOME_CREATED, answer
        self.enrolled.append(subject)

    def verify(self):
        def decided(subject):
            answer = self.client.Verify(purpose="gate", gallery="people", subject_id=subject, probe=self.probe)
            return not (self.has_standby and answer.reason == common.REASON_NO_REFERENCE) and answer
        # If the leader has stopped right after the latest arrival, the standby learns of it only when the leader is back.
        answer = decided(self.enrolled[-1]) or wait_for(lambda: decided(self.enrolled[0]), "the standby to have the first arrival")
        assert answer.decision == common.DECISION_MATCH, answer

    def repeat(self, method, call):
        try:
            while not self.ending.wait(PACE):
                began = time.monotonic()
                call()
                self.longest = max(self.longest, time.monotonic() - began)
                self.answers[method] += 1
        except Exception as error:  # the test's thread reports it
            self.failures.append("%s in hall %s: %r" % (method, self.name, error))

    def stop(self):
        self.ending.set()
        for thread in self.threads:
            thread.join()


def answered(site, method):
    """Returns how many calls of the halls this daemon has answered with success since its start."""
    return sum(count for name, count in site.daemon.metrics().items()
               if re.match(r'biomatch_rpcs_total{method="[^"]*\b%s",status="OK",class="lane"' % method, name))


class RollingUpgradeTest(Replicated):
    policy = FOLLOW_POLICY

    def start_build(self, site, build):
        site.serve(build)
        self.assertIn(json.loads(site.daemon.page("/healthz")[1])["version"], run(build + "/biomatchd", "--version").stdout)

    def command(self, build, site, *words):
        done = run(build + "/biomatch", *words, *self.client_options(site.port))
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def open_halls(self, *sites):
        self.command(PREVIOUS, sites[0], "gallery", "create", "people")
        self.sites = sites
        self.halls = [Hall(self, sites[n:] + sites[:n]) for n in range(len(sites))]

    def until(self, condition, what):
        def failures():
            return [failure for hall in self.halls for failure in hall.failures]
        wait_for(lambda: failures() or condition(), what)
        self.assertEqual(failures(), [])

    def serve(self, writers):
        """Waits until every running daemon has answered further calls, and every hall has got further answers."""
        for method, sites in ("Verify", [site for site in self.sites if site.daemon]), ("Enrol", writers):
            for site in sites:
                before = answered(site, method)
                self.until(lambda: answered(site, method) >= before + 2, "%s at %s" % (method, site.name))
            for hall in self.halls if sites else ():
                before = hall.answers[method]
                self.until(lambda: hall.answers[method] >= before + 2, "%s in hall %s" % (method, hall.name))

    def upgrade(self, site, writers):
        """The package's installation stops the daemon, and starts the new one with the same files."""
        site.stop()
        self.serve([writer for writer in writers if writer is not site])
        self.start_build(site, BUILD)
        self.serve(writers)

    def cross_commands(self, old, new):
        """The command line of each release asks a daemon of the other."""
        for build, site in (PREVIOUS, new), (BUILD, old):
            self.command(build, site, "health")
            self.assertIn("people", self.command(build, site, "gallery", "list"))
            export = self.path("export-" + site.name)
            self.command(build, site, "audit", "export", export)
            done = run(build + "/biomatch", "audit", "verify", export, "--public-key=" + site.path("audit.pem"))
            self.assertEqual(done.returncode, 0, done)

    def close_halls(self):
        """Every machine must have each acknowledged enrolment, and have it once."""
        for hall in self.halls:
            hall.stop()
        self.assertEqual([hall.failures for hall in self.halls], [[]] * len(self.halls))
        enrolled = {subject: 1 for hall in self.halls for subject in hall.enrolled}
        self.assertEqual(len(set(digests(*self.sites)[1])), 1)
        for site in self.sites:
            with contextlib.closing(biomatch.Client("localhost:%d" % site.port, self.path("pki/ca.pem"), self.path("pki/lane.pem"),
                                                    self.path("pki/lane.key"), all_tries=WAIT)) as client:
                self.assertEqual({subject: len(client.GetSubject(purpose="gate", gallery="people", subject_id=subject).encounters)
                                  for subject in enrolled}, enrolled)
        print("%d enrolments and %d verifications, none failed; the longest call took %.1f s"
              % (len(enrolled), sum(hall.answers["Verify"] for hall in self.halls), max(hall.longest for hall in self.halls)))

    def test_pair(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        leader = Site(self, "leader")
        standby = Site(self, "standby", follow(leader))
        self.start_build(leader, PREVIOUS)
        standby.install(PREVIOUS).copy_from(leader)
        self.start_build(standby, PREVIOUS)
        self.open_halls(leader, standby)
        self.serve([leader])
        self.upgrade(standby, [leader])
        self.cross_commands(leader, standby)
        self.upgrade(leader, [leader])
        self.close_halls()
        self.assertEqual((leader.role(), standby.role()), ("leader", "standby"))

    @needs("postgres")
    def test_cluster(self):
        self.postgres = Postgres(self)
        nodes = [Site(self, name).share() for name in ("one", "two", "three")]
        nodes[0].install(PREVIOUS).offline("--log-init")
        for node in nodes:
            self.start_build(node, PREVIOUS)
        self.open_halls(*nodes)
        self.serve(nodes)
        self.upgrade(nodes[0], nodes)
        self.cross_commands(nodes[1], nodes[0])
        for node in nodes[1:]:
            self.upgrade(node, nodes)
        self.assertIn("all nodes can use", nodes[0].offline("--log-upgrade"))
        self.serve(nodes)
        self.close_halls()


class TwoPersonsTest(RollingUpgradeTest):
    """Two persons have approved one change, so the running files are out of date. They approve another while both releases run."""

    policy = FOLLOW_POLICY + RIGHTS

    def configuration(self, more=""):
        return super().configuration(more + TWO_PERSONS)

    def open_halls(self, *sites):
        certify_second(self)
        approve(sites[0], propose(sites[0], self.policy.replace("version: test", "version: second")), *sites[1:])
        super().open_halls(*sites)

    def cross_commands(self, old, new):
        first, *others = self.sites
        self.assertEqual((in_force(new), awaits_approval(new)), (2, False))
        approve(first, propose(first, self.policy.replace("version: test", "version: third")), *others)
        self.serve([first])
        super().cross_commands(old, new)

    def close_halls(self):
        self.assertEqual({(in_force(site), awaits_approval(site)) for site in self.sites}, {(3, False)})
        super().close_halls()


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
