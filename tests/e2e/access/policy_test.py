#!build/venv/bin/python3 -B
# Build: release
# Tier: quick
"""The policy changes by two persons at two endpoints, at its time, on paper, and whatever is killed."""
import json
import signal
import unittest

import grpc

import support  # noqa: F401
from harness import BUILD, run, wait_for
from messages import admin, audit, common, policy
from served import ADMIN, POLICY, Client, Served

SERVICE = "/biomatch.v1.PolicyService/"
RIGHTS = """  - name: policy
    legal_basis: test
    classes: [admin]
    operations: [read_policy, propose_policy, approve_policy, history, report]
    galleries: ["*"]
    priority: bulk
"""
LOOSER = "newly doubtful: gate: FMR 0.01 (one stranger in 100), was 0.001 (one stranger in 1000); target_fmr is a share, so this is 1 %\n"
STRICTER = "gate: FMR 0.001 (one stranger in 1000), was 0.01 (one stranger in 100) (option target_fmr)\n"
DENIED, REFUSED = grpc.StatusCode.PERMISSION_DENIED, grpc.StatusCode.FAILED_PRECONDITION


class PolicyTest(Served):
    workers = 1
    policy = POLICY + RIGHTS

    def configuration(self, more=""):
        return super().configuration(more + "policy:\n  activation: two_persons\n")

    def setUp(self):
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        self.connect()
        self.requests = 0

    def connect(self):
        self.lane, self.office, self.second = (Client(self, self.daemon.port, name) for name in ("lane", "admin", "second"))

    def restart(self):
        self.daemon.stop(signal.SIGKILL)
        self.daemon = self.start()
        self.connect()

    def text(self, version, **changes):
        text = self.policy.replace("version: test", "version: " + version)
        for key, value in changes.items():
            start = text.index("    %s: " % key)
            text = text[:start] + "    %s: %s" % (key, value) + text[text.index("\n", start):]
        return text

    def propose(self, text="", client=None, officer="Chan Tai Man", **more):
        self.requests += 1
        return (client or self.office).call(SERVICE + "ProposePolicy", policy.ProposePolicyRequest(
            purpose="policy", request_id="p%d" % self.requests, officer=officer, policy=text, **more), policy.ProposePolicyResponse)

    def approve(self, number, client=None, officer="Wong Siu Ming"):
        self.requests += 1
        return (client or self.second).call(SERVICE + "ApprovePolicy", policy.ApprovePolicyRequest(
            purpose="policy", request_id="a%d" % self.requests, officer=officer, number=number), policy.ApprovePolicyResponse)

    def get(self, number=0):
        return self.office.call(SERVICE + "GetPolicy", policy.GetPolicyRequest(purpose="policy", number=number),
                                policy.GetPolicyResponse)

    def versions(self):
        return self.office.call(SERVICE + "ListPolicies", policy.ListPoliciesRequest(purpose="policy"),
                                policy.ListPoliciesResponse).versions

    def in_force(self, version):
        wait_for(lambda: self.get().version.version == version, version)

    def entries(self):
        page = self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office"), admin.ExportAuditResponse).entries
        return [audit.AuditEntry.FromString(entry) for entry in page]

    def test_two_persons(self):
        self.assertEqual([(v.number, v.version, v.state) for v in self.versions()], [(1, "test", policy.POLICY_STATE_IN_FORCE)])
        proposed = self.propose(self.text("looser", target_fmr="0.01"), confirm=True)
        self.assertEqual(proposed.difference, LOOSER + "version looser, was test\n")
        number = proposed.version.number
        self.refused(REFUSED, "POLICY_OWN", "", self.approve, number, self.office)
        self.refused(REFUSED, "POLICY_OWN", "", self.approve, number, officer="chan tai-man")
        self.refused(DENIED, "PURPOSE_DENIED", "", self.approve, number, self.lane)
        self.refused(grpc.StatusCode.NOT_FOUND, "POLICY_UNKNOWN", "number", self.approve, number + 1)
        self.assertEqual(self.get().version.version, "test")
        approved = self.approve(number).version
        self.assertEqual((approved.proposer, approved.approver), ("Chan Tai Man", "Wong Siu Ming"))
        self.in_force("looser")
        self.assertEqual(json.loads(self.daemon.page("/status")[1])["policy"], "looser")
        gate = self.get().purposes[0]
        self.assertEqual((gate.name, gate.legal_basis), ("gate", "test"))
        self.assertIn("FMR 0.01\n", gate.settings)
        template = common.Probe(template=self.lane.extract(self.ada[0]))
        self.lane.enrol("ada", template)
        self.assertAlmostEqual(self.lane.verify("ada", template).basis.target_rate, 0.01)
        self.check_entries()
        # The file counts no more, and what two persons decided survives a kill.
        self.write("policy.yaml", self.text("alone", target_fmr="0.1"))
        reloaded = self.office.call(ADMIN + "Reload", admin.ReloadRequest(purpose="office"), admin.ReloadResponse)
        self.assertEqual([p.taken for p in reloaded.parts if p.part == "policy"], [False])
        self.restart()
        self.assertEqual(self.get().version.version, "looser")
        # Back to the first version, by two persons again.
        back = self.propose(earlier=1)
        self.assertEqual(back.difference, STRICTER + "version test, was looser\n")
        self.approve(back.version.number)
        self.in_force("test")
        self.assertEqual([v.state for v in self.versions()], [
            policy.POLICY_STATE_IN_FORCE, policy.POLICY_STATE_REPLACED, policy.POLICY_STATE_REPLACED])

    def check_entries(self):
        def told():
            return [(e.operation.rsplit("/", 1)[-1], e.outcome, e.officer, e.policy_version) for e in self.entries()
                    if "olicy" in e.operation and "ListPol" not in e.operation and "GetPol" not in e.operation]
        wait_for(lambda: told()[-1] == ("policy", "DONE", "", "looser"), "the entry of the version in force")
        self.assertEqual(told(), [
            ("policy", "DONE", "", "test"), ("ProposePolicy", "DONE", "Chan Tai Man", "test"),
            ("ApprovePolicy", "REFUSED", "Wong Siu Ming", "test"), ("ApprovePolicy", "REFUSED", "chan tai-man", "test"),
            ("ApprovePolicy", "DENIED", "Wong Siu Ming", "test"), ("ApprovePolicy", "REFUSED", "Wong Siu Ming", "test"),
            ("ApprovePolicy", "DONE", "Wong Siu Ming", "test"), ("policy", "DONE", "", "looser")])

    def test_what_is_refused(self):
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "CONFIG_INVALID", "policy", self.propose, self.text("bad", target_fmr="7"))
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", "policy", self.propose)
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", "policy", self.propose, self.text("test", target_fmr="0.01"))
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "FIELD_MISSING", "officer", self.propose, self.text("v2"), officer="")
        # Nobody can lock everybody out, neither the proposer nor the approver.
        self.refused(REFUSED, "POLICY_LOCKOUT", "", self.propose, self.text("v2").replace("propose_policy, ", ""))
        self.refused(REFUSED, "POLICY_LOCKOUT", "", self.propose, self.text("v2").replace("deployment: example", "deployment: other"))
        estate = "estate:\n  - {site: test, class: admin, count: 1}\n  - {site: hall, class: lane, count: 1}\n"
        alone = self.propose(self.text("v2") + estate)
        self.refused(REFUSED, "POLICY_LOCKOUT", "", self.approve, alone.version.number)
        # What was compared with another version has to be proposed again.
        first, second = self.propose(self.text("v3")), self.propose(self.text("v4"), self.second, "Wong Siu Ming")
        self.approve(second.version.number, self.office, "Chan Tai Man")
        self.refused(REFUSED, "POLICY_OVERTAKEN", "", self.approve, first.version.number)
        self.in_force("v4")

    def test_at_its_time(self):
        later = self.propose(self.text("later"), active_from={"seconds": self.get().version.active_from.seconds + 86400})
        self.assertEqual(self.approve(later.version.number).version.state, policy.POLICY_STATE_SCHEDULED)
        sooner = self.propose(self.text("sooner"))
        self.assertEqual(sooner.difference, "version sooner, was later\n")
        self.approve(sooner.version.number)
        self.in_force("sooner")
        self.assertEqual([v.state for v in self.versions()], [
            policy.POLICY_STATE_IN_FORCE, policy.POLICY_STATE_REPLACED, policy.POLICY_STATE_REPLACED])

    def test_killed_at_any_point(self):
        last = "test"
        for i in range(6):
            name = "kill-%d" % i
            number = self.propose(self.text(name)).version.number
            call = self.second.method(SERVICE + "ApprovePolicy", policy.ApprovePolicyResponse).future(policy.ApprovePolicyRequest(
                purpose="policy", request_id="kill%d" % i, officer="Wong Siu Ming", number=number), timeout=30, wait_for_ready=False)
            if i % 2:
                call.exception()
            self.restart()
            acknowledged = call.exception() is None
            known = {v.number: v for v in self.versions()}[number]
            self.assertTrue(known.HasField("approved_at") or not acknowledged)
            last = name if known.HasField("approved_at") else last
            self.in_force(last)
        self.daemon.stop()
        done = self.biomatchd("--fsck")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def cli(self, who, *command):
        return run(BUILD + "/biomatch", "policy", *command, "--purpose=policy", *self.client_options(self.daemon.port, who))

    def test_the_largest_policy_from_a_pipe(self):
        text = self.text("large")
        text += "#" * ((1 << 20) - len(text) - 1) + "\n"
        command = (BUILD + "/biomatch", "policy", "propose", "/dev/stdin", "--officer=Chan Tai Man", *self.client_options(self.daemon.port))
        self.assertIn("more than 1 MiB", run(*command, input=text + "\n").stderr)
        done = run(*command, input=text)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.approve(2)
        self.restart()
        self.in_force("large")
        self.assertEqual(self.get().policy, text)

    def test_command_line(self):
        self.write("new.yaml", self.text("by-hand", target_fmr="0.01"))
        done = self.cli("admin", "propose", self.path("new.yaml"), "--confirm", "--officer=Chan Tai Man")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(LOOSER, done.stdout)
        self.assertEqual(self.cli("second", "approve", "2").returncode, 2)
        done = self.cli("second", "approve", "2", "--officer=Wong Siu Ming")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.in_force("by-hand")
        self.assertIn("Wong Siu Ming", self.cli("admin", "list").stdout)
        self.assertIn("  FMR 0.01\n", self.cli("admin", "show").stdout)
        self.assertIn("  FMR 0.001\n", self.cli("admin", "show", "1").stdout)
        done = self.cli("admin", "rollback", "1", "--officer=Chan Tai Man")
        self.assertIn(STRICTER, done.stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
