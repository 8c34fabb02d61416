#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""Several real daemons on one log in a real PostgreSQL: what one has acknowledged all have, once, whatever is killed."""
import concurrent.futures
import contextlib
import json
import os
import random
import re
import shutil
import signal
import subprocess
import threading
import time
import unittest

import grpc

import support  # noqa: F401
from casework import DECIDED, SAME, UNDECIDED, Officer, awaited, verdict
from daemons import Site
from examples import ADA, start_gate
from halls import Halls
from harness import BUILD, ROOT, WAIT, digests, needs, own_port, require, run, wait_for
from messages import admin, audit, cases, common, enrolment, lanes, liveness, matching, policy
from messages import node as node_messages
from postgres import Postgres
from replicas import NODES, OFFICERS, Replicated, peers, repeat
from screens import Terminal, look_at
from served import ADMIN, ENROLMENT, MATCHING, POLICY, Client, picture, png, read, refused, told

STRICT = """  - name: strict
    legal_basis: test
    classes: [lane]
    operations: [verify]
    pictures: files
    galleries: [people]
    target_fmr: 0.001
    attempts: {limit: 3, window: 1h}
    priority: lane
"""
KEEPER = """  - name: keeper
    legal_basis: test
    classes: [admin]
    operations: [backup]
    priority: bulk
"""
RIGHTS = """  - name: policy
    legal_basis: test
    classes: [admin]
    operations: [read_policy, propose_policy, approve_policy]
    priority: bulk
"""
SERVICE, CASES, LANES = "/biomatch.v1.PolicyService/", "/biomatch.v1.CaseService/", "/biomatch.v1.LaneService/"
CREATED, DUPLICATE = enrolment.ENROL_OUTCOME_CREATED, enrolment.ENROL_OUTCOME_DUPLICATE


class ClusterTest(Replicated):
    policy = POLICY.replace("analyse, extract]", "analyse, extract, expect]") + STRICT + KEEPER + NODES
    more = ""  # of the configuration

    def configuration(self, more=""):
        return super().configuration(more + self.more)

    def setUp(self):
        self.postgres = Postgres(self)
        super().setUp()
        self.nodes = []
        for name in ("pki/server.pem", "pki/server.key"):
            os.unlink(self.path(name))
        self.cert("server", self.path("pki/ca"), self.path("pki/server"), "localhost", "127.0.0.1", "biomatch://example/hall/node/1")

    def bring_up(self, n, with_peers=False, **options):
        self.nodes = [Site(self, "hall-%d" % (i + 1)) for i in range(n)]
        if with_peers:
            options["peers"] = peers(self.nodes)
        first, *_ = [node.share(**options) for node in self.nodes]
        first.offline("--log-init")
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            wait_for(node.ready, "a node to have all that the log has")
        repeat(first.office.call, ADMIN + "CreateGallery", admin.CreateGalleryRequest(
            purpose="office", request_id="people", name="people"), admin.CreateGalleryResponse)
        self.in_step()
        return self.nodes

    def in_step(self, nodes=None):
        def same():
            found = [node.daemon.metrics() for node in nodes or self.nodes]
            return len({m["biomatch_changes_total"] for m in found}) == 1 and not any(m["biomatch_log_lag_changes"] for m in found)
        wait_for(same, "the nodes to be at one place")

    def assert_same_stores(self):
        """On all nodes the same, and every record whole."""
        for node in self.nodes:
            node.daemon.wait_until_idle()
        self.in_step()
        _, hashes = digests(*self.nodes)
        self.assertEqual(len(set(hashes)), 1, hashes)

    def receipts(self, node, *options):
        """An export of the audit log, and the end that it was checked to have."""
        export = node.path("export-%d" % time.monotonic_ns())
        done = node.ask("audit", "export", export)
        self.assertEqual(done.returncode, 0, done.stderr)
        done = run(BUILD + "/biomatch", "audit", "verify", export, "--public-key=" + node.path("audit.pem"), "--json", *options)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return export, json.loads(done.stdout)["head"]

    def template(self, subject):
        return self.others[sum(subject.encode()) % len(self.others)]

    def enrol(self, node, subject, request_id=None):
        return node.lane.enrol(subject, self.template(subject), request_id=request_id)

    @staticmethod
    def delete(node, subject, request_id):
        return node.lane.call(ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id=request_id, gallery="people", subject_id=subject), enrolment.DeleteSubjectResponse)

    def holds(self, node, subject):
        reply = node.lane.verify(subject, self.template(subject))
        return reply.reason != common.REASON_NO_REFERENCE

    def test_a_list_of_expected_travellers_is_on_every_node(self):
        one, other = self.bring_up(2)
        repeat(one.lane.enrol, "ada", self.ada_templates[0])
        repeat(one.lane.call, LANES + "Expect", lanes.ExpectRequest(
            purpose="gate", request_id="e", gallery="people", name="ship", subject_ids=["ada"] + ["s%d" % i for i in range(4999)],
            until={"seconds": int(time.time()) + 3600}), lanes.ExpectResponse)
        self.in_step()
        found = other.lane.identify(self.ada_templates[1], filter=matching.IdentifyFilter(expected_list="ship"))
        self.assertEqual([candidate.subject_id for candidate in found.candidates], ["ada"])
        repeat(self.delete, other, "ada", "d")
        repeat(one.lane.call, LANES + "Expect", lanes.ExpectRequest(
            purpose="gate", request_id="none", gallery="people", name="ship", replace=True), lanes.ExpectResponse)
        self.assert_same_stores()

    def test_a_threshold_of_liveness_is_on_every_node(self):
        self.write("policy.yaml", self.policy + STRICT.replace("strict", "learns").replace("[verify]", "[verify, calibrate]")
                   + "    pad: refer\n    pad_bpcer: 0.2\n    pad_room: 1\n    raw_scores: true\n")
        one, other = self.bring_up(2)
        for person, node in enumerate((one, other) * 15):
            repeat(node.lane.enrol, "p%d" % person, self.ada_templates[1])
            default = node.lane.verify("p%d" % person, picture(self.ada[0]), purpose="learns").probe.liveness.raw.threshold
        other.daemon.wait_until_idle("liveness_scores")
        self.in_step()
        (group,) = repeat(one.lane.call, "/biomatch.v1.LivenessService/AcceptLiveness", liveness.AcceptLivenessRequest(
            purpose="learns", request_id="accept"), liveness.AcceptLivenessResponse).groups
        self.assertEqual((group.people, group.changed), (30, True))
        self.assertNotEqual(group.accepted.threshold, default)
        self.in_step()
        self.assertEqual(other.lane.verify("p0", picture(self.ada[0]), purpose="learns").probe.liveness.raw.threshold, group.accepted.threshold)
        self.assert_same_stores()

    def test_every_node_takes_every_call(self):
        a, b, c = self.bring_up(3)
        replies = [self.enrol(node, "s%d" % i) for i, node in enumerate(self.nodes)]
        self.in_step()
        for node in self.nodes:
            self.assertTrue(all(self.holds(node, "s%d" % i) for i in range(3)))
        # The first answer, to the byte, from a node that was not asked before.
        again = self.enrol(b, "s0")
        self.assertEqual(again.SerializeToString(), replies[0].SerializeToString())
        self.assertEqual(again.receipt.hash, replies[0].receipt.hash)
        with self.assertRaises(grpc.RpcError) as caught:
            self.enrol(c, "another", request_id="s0")
        self.assertEqual(told(caught.exception)[0], "REQUEST_ID_REUSED")
        # Who has approved an export at one node is known at all.
        wanted = {"purpose": "office", "gallery": "people", "subject_id": "s1", "recipient_key": self.key_pair("x")}
        refused(self, grpc.StatusCode.FAILED_PRECONDITION, "APPROVAL_MISSING", "", c.office.call,
                ADMIN + "ExportSubject", admin.ExportSubjectRequest(**wanted), admin.ExportSubjectResponse)
        a.office.call(ADMIN + "ApproveSubjectExport", admin.ApproveSubjectExportRequest(request_id="approve", **wanted),
                      admin.ApproveSubjectExportResponse)
        self.in_step()
        refused(self, grpc.StatusCode.FAILED_PRECONDITION, "APPROVAL_OWN", "", c.office.call,
                ADMIN + "ExportSubject", admin.ExportSubjectRequest(**wanted), admin.ExportSubjectResponse)
        self.delete(c, "s0", "delete-s0")
        self.in_step()
        self.assertFalse(any(self.holds(node, "s0") for node in self.nodes))
        with self.assertRaises(grpc.RpcError) as caught:
            self.enrol(a, "s0")
        self.assertEqual(told(caught.exception)[0], "ANSWER_ERASED")
        self.assertEqual(self.postgres.ask("SELECT count(*) FROM biomatch.entry WHERE sealed IS NULL"), "1")
        self.assert_same_stores()
        # A node that comes later has it all from the log.
        late = Site(self, "hall-4").share().start()
        self.nodes.append(late)
        wait_for(late.ready, "the new node to have followed")
        self.assert_same_stores()

    def test_a_client_reads_its_own_writes_anywhere(self):
        nodes = self.bring_up(2)
        for i in range(20):
            self.hand_over(nodes[i % 2], nodes[1 - i % 2], "own%d" % i)
        # What no node can have: an answer all the same, before the client gives up.
        refused(self, grpc.StatusCode.UNAVAILABLE, "POSITION_NOT_REACHED", "", self.verify_at_least, nodes[0], "own1", 1 << 40)

    def verify_at_least(self, node, subject, seen):
        return node.lane.method(MATCHING + "Verify", matching.VerifyResponse)(matching.VerifyRequest(
            purpose="gate", gallery="people", subject_id=subject, probe=self.template(subject)),
            timeout=WAIT, metadata=[("biomatch-at-least", str(seen))])

    def hand_over(self, writer, reader, subject):
        """The reader has all that the writer had before."""
        _, call = writer.lane.method(ENROLMENT + "Enrol", enrolment.EnrolResponse).with_call(enrolment.EnrolRequest(
            purpose="gate", request_id=subject, gallery="people", subject_id=subject, reference=self.template(subject)),
            timeout=WAIT)
        seen = dict(call.trailing_metadata())["biomatch-position"]

        def reads():
            asked = time.monotonic()
            try:
                return self.verify_at_least(reader, subject, seen)
            except grpc.RpcError as error:
                # A node that gets no processor; but it has waited.
                self.assertEqual(told(error)[0], "POSITION_NOT_REACHED")
                self.assertGreater(time.monotonic() - asked, 4)
                return None
        self.assertEqual(wait_for(reads, "the reader to have followed").decision, common.DECISION_MATCH, subject)

    def shares(self, node, result):
        return sum(n for name, n in node.daemon.metrics().items()
                   if name.startswith("biomatch_search_shares_total") and 'result="%s"' % result in name)

    @staticmethod
    def found(node, probe, **more):
        """Whom a search finds, as exactly as it is answered."""
        reply = node.lane.identify(probe, **more)
        return reply.basis.compared, [candidate.SerializeToString() for candidate in reply.candidates]

    def test_a_search_is_shared(self):
        """By all nodes that are there; what one of them does not do, another does, and nobody sees a difference."""
        a, b, c = self.bring_up(3, with_peers=True, share_from="1")
        alone = Site(self, "hall-4").share().start()
        self.nodes.append(alone)
        for i in range(40):
            self.enrol(self.nodes[i % 4], "s%d" % i)
        for i in range(0, 40, 7):
            self.delete(a, "s%d" % i, "delete-%d" % i)
        wait_for(lambda: alone.ready() and all(node.daemon.events("node_found") >= 2 for node in (a, b, c)), "the nodes to meet")
        self.in_step()
        filters = [{}, {"max_candidates": 1}, {"filter": matching.IdentifyFilter(subject_ids=["s1", "s2", "s3", "s17"])}]
        wanted = [(probe, more, self.found(alone, probe, **more)) for probe in self.others for more in filters]
        self.assertEqual({found[0] for _, _, found in wanted}, {34, 4})
        self.assertTrue(any(len(found[1]) == 5 for _, _, found in wanted))

        def assert_found(node):
            for probe, more, found in wanted:
                self.assertEqual(self.found(node, probe, **more), found)
        for node in (a, b, c):
            wait_for(lambda node=node: assert_found(node) or self.shares(node, "answered") > 1, "others to help")
        self.assertEqual(self.shares(alone, "answered"), 0)

        # Who asked whom for what is in the log of the node that was asked.
        def asked():
            with open(self.receipts(b)[0], "rb") as file:
                return [entry for entry in map(audit.AuditEntry.FromString, audit.AuditExport.FromString(file.read()).entries)
                        if entry.operation == "biomatch.node.v1.NodeService/SearchRows"]
        self.assertEqual({(entry.endpoint, entry.purpose, *entry.galleries) for entry in wait_for(asked, "the entries")},
                         {("biomatch://example/hall/node/1", "nodes", "people")})
        # No endpoint may ask like a node.
        refused(self, grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "", a.lane.call, "/biomatch.node.v1.NodeService/SearchRows",
                node_messages.SearchRowsRequest(purpose="nodes", gallery="people"), node_messages.SearchRowsResponse)
        # A node that hangs, and one that is killed while others search.
        b.daemon.process.send_signal(signal.SIGSTOP)
        wait_for(lambda: assert_found(a) or self.shares(a, "failed"), "a part to be taken over")
        b.daemon.process.send_signal(signal.SIGCONT)
        helped = self.shares(a, "answered")
        wait_for(lambda: assert_found(a) or self.shares(a, "answered") > helped + len(wanted), "the others to help again")
        killer = threading.Timer(0.2, c.daemon.process.kill)
        killer.start()
        while c.daemon.process.poll() is None:
            assert_found(a)
        killer.join(WAIT)
        assert_found(b)
        wait_for(lambda: "node_lost" in a.daemon.log(), "the node to be missed")

    def test_attempts_are_counted_by_all_nodes(self):
        """Whoever has used up the attempts at one node has none at another, and a match there gives all of them back."""
        a, b = self.bring_up(2)
        exceeded = (common.DECISION_REFER, common.REASON_ATTEMPTS_EXCEEDED)
        n, failed, counted = iter(range(100)), [], "SELECT coalesce(sum(n), 0) FROM biomatch.attempt"

        def attempt(node, probe):
            reply = node.lane.verify("ada", probe, purpose="strict")
            return reply.decision, reply.reason

        def fail(node, times):
            for _ in range(times):
                failed.append(common.Probe(template=node.lane.extract(self.strangers[0])))
                self.assertEqual(attempt(node, failed[-1]), (common.DECISION_NO_MATCH, 0))

        def settle(node, other, number):
            """The log also has a row for each request that has failed."""
            wait_for(lambda: self.postgres.ask(counted) == str(number + len(failed)), "the attempts to be in the log")
            self.hand_over(node, other, "settled%d" % next(n))

        a.lane.enrol("ada", self.ada_templates[0])
        fail(a, 2)
        settle(a, b, 2)
        self.assertEqual(attempt(b, self.ada_templates[1]), (common.DECISION_MATCH, 0))
        settle(b, a, 0)
        fail(a, 2)
        settle(a, b, 2)
        self.assertEqual(attempt(b, failed[-1]), (common.DECISION_NO_MATCH, 0), "a repeat uses no attempt")
        fail(b, 1)
        self.assertEqual(attempt(b, self.others[0]), exceeded)
        settle(b, a, 3)
        self.assertEqual(attempt(a, self.others[0]), exceeded)
        # Nor does it help to have a daemon start again.
        b.kill()
        b.start()
        wait_for(b.ready, "the node to have followed")
        self.hand_over(a, b, "settled%d" % next(n))
        self.assertEqual(attempt(b, self.others[0]), exceeded)

    def test_the_policy_changes_everywhere(self):
        """What two persons decide at two nodes comes into force at all of them, and at one that begins later."""
        self.more = "policy:\n  activation: two_persons\n"
        self.write("policy.yaml", self.policy + RIGHTS)
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        a, b = self.bring_up(2)
        second = Client(self, b.daemon.port, "second")

        def version(node):
            return node.office.call(SERVICE + "GetPolicy", policy.GetPolicyRequest(purpose="policy"), policy.GetPolicyResponse).version
        wait_for(lambda: version(a).number == version(b).number == 1, "the first version")
        text = (self.policy + RIGHTS).replace("version: test", "version: both").replace("target_fmr: 0.001", "target_fmr: 0.0005")
        proposed = a.office.call(SERVICE + "ProposePolicy", policy.ProposePolicyRequest(
            purpose="policy", request_id="p", officer="Chan Tai Man", policy=text), policy.ProposePolicyResponse).version
        self.in_step()
        second.call(SERVICE + "ApprovePolicy", policy.ApprovePolicyRequest(
            purpose="policy", request_id="a", officer="Wong Siu Ming", number=proposed.number), policy.ApprovePolicyResponse)
        wait_for(lambda: version(a).version == version(b).version == "both", "the new version at both")
        self.enrol(a, "ada")
        self.in_step()
        for node in (a, b):
            self.assertAlmostEqual(node.lane.verify("ada", self.template("ada")).basis.target_rate, 0.0005)
        late = Site(self, "hall-3").share().start()
        self.nodes.append(late)
        wait_for(lambda: version(late).version == "both", "the new version at a node that begins")
        self.assert_same_stores()

    def test_an_officer_anywhere_gets_a_case(self):
        """A case that a decision opens at one node is at all, and of officers at two nodes one gets it."""
        self.write("policy.yaml", self.policy + OFFICERS)
        a, b = self.bring_up(2)
        self.enrol(a, "ada")
        self.in_step()

        def claim(node):
            return node.office.call(CASES + "ClaimCase", cases.ClaimCaseRequest(
                purpose="officers", request_id=node.name + case, case_id=case, officer=node.name), cases.ClaimCaseResponse).claimed
        for _ in range(5):
            case = a.lane.verify("ada", picture(png(300, 300)), purpose="referred").case_id
            self.in_step()
            with concurrent.futures.ThreadPoolExecutor(2) as pool:
                claims = [pool.submit(claim, node) for node in (a, b)]
            won = [found.result().officer for found in claims if not found.exception()]
            self.in_step()
            for node in (a, b):
                self.assertEqual([node.office.call(CASES + "GetCase", cases.GetCaseRequest(
                    purpose="officers", case_id=case), cases.GetCaseResponse).found.officer], won)
            wait, officer = awaited(a.lane, case, "referred"), Officer(b.office, won[0], 0, "officers")
            officer.ask("RenewClaim", case)
            officer.ask("DecideCase", case, finding=SAME)
            self.assertEqual(verdict(wait), (DECIDED, SAME))
        self.delete(b, "ada", "gone")
        self.in_step()
        for node in (a, b):
            self.assertFalse(node.office.call(CASES + "ListCases", cases.ListCasesRequest(purpose="officers"), cases.ListCasesResponse).cases)
        self.assert_same_stores()

    def test_nodes_have_one_queue(self):
        self.write("policy.yaml", self.policy + OFFICERS)
        nodes = self.bring_up(2)
        opened = [nodes[i % 2].lane.verify("visitor-%d" % i, self.template("ada"), purpose="referred").case_id for i in range(20)]
        self.in_step()
        desks = [Officer(node.office, "", 0, "officers") for node in nodes]
        peeks = [desk.ask("ListCases", queue=True, peek=True) for desk in desks]
        self.assertEqual([(peek.waiting, peek.page_mark, bool(peek.arrival_mark)) for peek in peeks], 2 * [(20, peeks[0].page_mark, True)])

        def work(number):
            officer = Officer(nodes[number % 2].office, "officer %d" % number, 0, "officers")
            return [officer.ask("DecideCase", case, finding=UNDECIDED).decided.case_id for case in iter(officer.next, "")]
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            self.assertCountEqual(sum(pool.map(work, range(6)), []), opened)
        self.assert_same_stores()

    def test_pruned_audit_entries_leave_the_log(self):
        """And a node that has lost its disk gets back what is left, which begins with the proof of the rest."""
        a, _ = self.bring_up(2)
        self.enrol(a, "ada")
        _, head = self.receipts(a)
        first = head.split(":")[0]
        wait_for(lambda: a.ask("audit", "prune", head).returncode == 0, "the entries to be in the log, so that they can go")
        wait_for(lambda: self.postgres.ask("SELECT min(sequence) FROM biomatch.audit JOIN biomatch.node USING (node) "
                                           "WHERE name = 'hall-1'") == first, "the entries to leave it")
        self.assertEqual(a.daemon.stop(), 0)
        shutil.rmtree(a.path("store"))
        os.makedirs(a.path("store"))
        a.start()
        wait_for(a.ready, "the node to have followed")
        export, _ = self.receipts(a, "--first=" + first)
        self.assertEqual(run(BUILD + "/biomatch", "audit", "prove", export, head, "--first=" + first, *self.keys()).returncode, 0)
        self.assert_same_stores()

    def seen_at(self, node):
        """The nodes by name, as the page /status of one lists them: its own first."""
        nodes = json.loads(node.daemon.page("/status")[1])["nodes"]
        self.assertEqual([one["here"] for one in nodes], [True] + [False] * (len(nodes) - 1))
        self.assertEqual(nodes[0]["name"], node.name)
        return {one["name"]: one for one in nodes}

    def wait_for_states(self, at, *states):
        names = [node.name for node in self.nodes]
        wait_for(lambda: [self.seen_at(at)[name]["state"] for name in names] == list(states), "the states %s" % (states,))

    def test_an_operator_sees_every_node(self):
        """At any of them: where each is, and which one does not serve."""
        a, b, c = self.bring_up(3)
        for node in self.nodes:
            self.wait_for_states(node, "serving", "serving", "serving")
        wait_for(lambda: all(one["reports"] for one in self.seen_at(b).values()), "the notices of all nodes")
        terminal = Terminal(self, BUILD + "/biomatch", "top", "127.0.0.1:%d" % b.daemon.ops_port())
        terminal.wait_for(r"AUDIT WAITS hall-2 serving 1 0 \d s 0 hall-1 serving 1 0 \d s 0 hall-3 serving 1 0 \d s 0 SITE")
        # One that stands still has missed what the others have written since.
        os.kill(c.daemon.process.pid, signal.SIGSTOP)
        for i in range(3):
            self.enrol(a, "s%d" % i)
        self.wait_for_states(a, "serving", "serving", "silent")
        wait_for(lambda: self.seen_at(a)["hall-2"]["lag"] == 0, "the other node's next sign of life")
        seen = self.seen_at(a)
        self.assertEqual([(seen[node.name]["position"], seen[node.name]["lag"]) for node in self.nodes], [(4, 0), (4, 0), (1, 3)])
        self.assertGreaterEqual(seen["hall-3"]["age"], 10)
        with self.subTest("the live page"):
            require("browser", "node")
            found = look_at(a.daemon, "All is well", "wide-light", looks=self.path("looks"))["wide-light"]
            self.assertEqual([row[:4] for row in found["nodes"]], [["hall-1", "serving", "4", "0"], ["hall-2", "serving", "4", "0"],
                                                                   ["hall-3", "silent", "1", "3"]])
            self.assertEqual((found["overflow"], found["cut"]), (0, []))
        os.kill(c.daemon.process.pid, signal.SIGCONT)
        self.wait_for_states(a, "serving", "serving", "serving")
        # One that was stopped has said so.
        b.daemon.stop()
        self.wait_for_states(a, "serving", "not ready", "serving")
        # Without the log a node knows of itself alone; its decisions wait.
        self.postgres.kill("primary")
        self.assertTrue(self.holds(a, "s0"))
        self.wait_for_states(a, "behind", "silent", "silent")
        self.assertGreater(self.seen_at(a)["hall-1"]["audit_waiting"], 0)

    def test_expiry_happens_once(self):
        nodes = self.bring_up(2)
        subjects = []

        def enrol_both(seconds):
            """Before they expire."""
            soon = int(time.time()) + seconds
            for node in nodes:
                subject = "%s-%d" % (node.name, seconds)
                try:
                    node.lane.enrol(subject, self.template(subject), expires_at={"seconds": soon})
                except grpc.RpcError as error:
                    self.assertEqual(told(error), ("INVALID_ARGUMENT", "encounter.expires_at"))
                    return False
                subjects.append(subject)
            return True
        self.assertTrue(any(enrol_both(seconds) for seconds in (2, 8, 32, 128)))
        wait_for(lambda: sum(node.daemon.log().count('"event":"retention"') for node in nodes) > 0, "the retention")
        wait_for(lambda: nodes[0].daemon.metrics()["biomatch_changes_total"] == 1 + 2 * len(subjects), "all to be erased, once")
        self.in_step()
        for node in nodes:
            reply = node.lane.verify(subjects[0], self.template(subjects[0]))
            self.assertEqual(reply.reason, common.REASON_REFERENCE_EXPIRED)
        self.assert_same_stores()

    def test_one_face_is_enrolled_once(self):
        """Duplicates are refused across nodes, also when both come in the same moment."""
        a, b = self.bring_up(2)
        for cycle in range(20):
            found, barrier = {}, threading.Barrier(2)

            def enrol(node, i):
                barrier.wait()
                found[i] = node.lane.enrol("c%d-%d" % (cycle, i), self.ada_templates[i], unique=True).outcome

            threads = [threading.Thread(target=enrol, args=pair) for pair in ((a, 0), (b, 1))]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join(WAIT)
            self.assertEqual(sorted(found.values()), sorted([CREATED, DUPLICATE]), cycle)
            self.delete(a, "c%d-%d" % (cycle, 0 if found[0] == CREATED else 1), "delete%d" % cycle)
        self.assert_same_stores()

    def test_a_deleted_face_is_no_duplicate(self):
        """Also at a node that had not followed the deletion when it searched."""
        a, b = self.bring_up(2)
        for cycle in range(5):
            self.assertEqual(a.lane.enrol("c%d" % cycle, self.ada_templates[0], unique=True).outcome, CREATED)
            self.in_step()
            self.delete(a, "c%d" % cycle, "delete%d" % cycle)
            self.assertEqual(b.lane.enrol("d%d" % cycle, self.ada_templates[0], unique=True).outcome, CREATED, cycle)
            self.delete(b, "d%d" % cycle, "undo%d" % cycle)
            self.in_step()
        self.assert_same_stores()

    def anywhere(self, chooser, call, subject, request_id):
        """At a node that may be dead or start."""
        return call(chooser.choice(self.nodes), subject, request_id)

    def load(self, seed, stop, acknowledged, failed):
        """Enrols and deletes at any node until told to stop; what failed is sent again, anywhere, under its id."""
        chooser, n, there = random.Random(seed), 0, []
        try:
            while not stop.is_set():
                n += 1
                gone = there and chooser.random() < 0.4
                subject = there.pop(chooser.randrange(len(there))) if gone else "s%d-%d" % (seed, n)
                reply = repeat(self.anywhere, chooser, self.delete if gone else self.enrol, subject, "r%d-%d" % (seed, n))
                acknowledged[subject] = (not gone, reply.receipt)
                if not gone:
                    there.append(subject)
        except Exception as error:  # pylint: disable=broad-except
            failed.append((seed, error))

    def run_load(self, faults):
        stop, acknowledged, failed = threading.Event(), {}, []
        threads = [threading.Thread(target=self.load, args=(seed, stop, acknowledged, failed), daemon=True) for seed in range(4)]
        for thread in threads:
            thread.start()
        try:
            faults(acknowledged)
        finally:
            stop.set()
            for thread in threads:
                thread.join(2 * WAIT)
        self.assertEqual((failed, [thread for thread in threads if thread.is_alive()]), ([], []))
        return acknowledged

    def assert_acknowledged(self, acknowledged):
        """Each subject is where its last answer says, once, and each receipt names an entry of some node."""
        wait_for(lambda: all(node.ready() for node in self.nodes), "all nodes to serve")
        self.in_step()
        node = random.choice(self.nodes)
        for subject, (is_there, _) in acknowledged.items():
            self.assertEqual(self.holds(node, subject), is_there, subject)
            if is_there:
                reply = node.lane.call(ENROLMENT + "GetSubject", enrolment.GetSubjectRequest(
                    purpose="gate", gallery="people", subject_id=subject), enrolment.GetSubjectResponse)
                self.assertEqual(len(reply.encounters), 1, subject)
        exports = [self.receipts(node)[0] for node in self.nodes]
        for subject, (_, receipt) in acknowledged.items():
            text = "%d:%s" % (receipt.sequence, receipt.hash.hex())
            self.assertTrue(any(run(BUILD + "/biomatch", "audit", "prove", export, text, *self.keys()).returncode == 0
                                for export in exports), subject)
        self.assert_same_stores()

    def keys(self):
        return ["--public-key=" + node.path("audit.pem") for node in self.nodes]

    def test_killed_under_load(self):
        self.bring_up(2, patience="3s")

        def faults(acknowledged):
            chooser = random.Random(1)
            cancel = "SELECT count(%s(pid)) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
            for cycle in range(10):
                wait_for(lambda: len(acknowledged) > 2 * (cycle + 1), "writes")  # pylint: disable=W0640
                time.sleep(chooser.uniform(0.2, 0.8))  # the moment, not a condition
                if cycle % 5 == 4:
                    self.postgres.kill("primary")
                    self.postgres.start("primary")
                elif cycle % 5 == 3:
                    self.postgres.silence_standby(signal.SIGSTOP)
                    time.sleep(chooser.uniform(0.1, 0.5))
                    self.postgres.ask(cancel % "pg_cancel_backend")
                    self.postgres.silence_standby(signal.SIGCONT)
                elif cycle % 5 == 2:
                    self.postgres.ask(cancel % "pg_terminate_backend")
                else:
                    self.nodes[cycle % 2].kill()
                    self.nodes[cycle % 2].start()
        acknowledged = self.run_load(faults)
        self.assertGreater(len(acknowledged), 20)
        self.assert_acknowledged(acknowledged)
        print("%d subjects under 10 faults, all as acknowledged on both nodes" % len(acknowledged))

    def held_back(self):
        """How many commits wait for the standby, and how many of them bring an entry. Those that bring none say that a node lives."""
        return self.postgres.ask(
            "SELECT count(*) || ' ' || count(l.pid) FROM pg_stat_activity a LEFT JOIN pg_locks l ON l.pid = a.pid "
            "AND l.relation = 'biomatch.entry'::regclass AND l.mode = 'RowExclusiveLock' WHERE a.wait_event = 'SyncRep'")

    def waiting_commit(self, node):
        """An enrolment that PostgreSQL has written and holds back, as its standby is silent: its subject, the thread that waits for
        it and what that found. A node whose sign of life is held back first writes nothing, so then there is another try."""
        end = time.monotonic() + WAIT
        while time.monotonic() < end:
            found, subject = {}, "subject-%d" % self.entries()

            def enrol(found=found, subject=subject):
                try:
                    found["reply"] = self.enrol(node, subject)
                except grpc.RpcError as error:
                    found["error"] = error
            self.postgres.silence_standby(signal.SIGSTOP)
            thread = threading.Thread(target=enrol)
            thread.start()
            wait_for(lambda: self.held_back()[-1] != "0" or self.held_back()[0] == "2" or not thread.is_alive(), "a commit to wait")
            if self.held_back()[-1] != "0":
                return subject, thread, found
            self.postgres.silence_standby(signal.SIGCONT)
            thread.join(WAIT)
            wait_for(lambda: self.held_back() == "0 0", "the commits")
        raise AssertionError("no enrolment was held back")

    def entries(self):
        return int(self.postgres.ask("SELECT count(*) FROM biomatch.entry"))

    def test_killed_between_append_and_commit(self):
        a, b = self.bring_up(2, patience="3s")
        # The daemon: its client never had an answer, and gets the first one at another node, with a receipt that is good.
        subject, thread, found = self.waiting_commit(a)
        a.daemon.stop(signal.SIGKILL)
        thread.join(WAIT)
        self.assertIn("error", found)
        before = self.entries()
        self.postgres.silence_standby(signal.SIGCONT)
        wait_for(lambda: self.entries() == before + 1, "the commit")
        acknowledged = {subject: (True, repeat(self.enrol, b, subject).receipt)}
        self.assertEqual(self.entries(), before + 1)
        a.start()
        self.assert_acknowledged(acknowledged)
        # The server: whatever the node was told, the enrolment is there once.
        subject, thread, found = self.waiting_commit(a)
        before = self.entries()
        self.postgres.kill("primary")
        self.postgres.start("primary")
        self.postgres.silence_standby(signal.SIGCONT)
        thread.join(WAIT)
        reply = found.get("reply") or repeat(self.enrol, b, subject)
        acknowledged[subject] = (True, reply.receipt)
        self.assert_acknowledged(acknowledged)
        self.assertEqual(self.entries(), before + 1)

    def test_new_node_from_a_backup(self):
        """Taken from a node by call while all write; the new one follows the log from there, and holds the same."""
        a, _ = self.bring_up(2)
        self.key_pair("backup")
        failed, done = [], threading.Event()

        def write(node):
            try:
                n = 0
                while not done.is_set() or n < 10:
                    self.enrol(node, "%s-%d" % (node.name, n))
                    n += 1
            except grpc.RpcError as error:
                failed.append(error)
        writers = [threading.Thread(target=write, args=(node,)) for node in self.nodes]
        for writer in writers:
            writer.start()
        wait_for(lambda: a.daemon.metrics()["biomatch_changes_total"] > 10, "writes")
        taken = run(BUILD + "/biomatch", "backup", self.path("backup.pub"), self.path("a.backup"), "--purpose=keeper",
                    *self.client_options(a.daemon.port))
        done.set()
        for writer in writers:
            writer.join(WAIT)
        self.assertEqual((taken.returncode, failed), (0, []), taken.stderr)
        late = Site(self, "hall-3").share()
        late.offline("--restore=" + self.path("a.backup"), "--key=" + self.path("backup.key"))
        self.assertGreater(digests(late)[0], 10)
        self.nodes.append(late.start())
        wait_for(late.ready, "the new node to have followed")
        self.assertTrue(self.holds(late, "hall-2-9"))
        # A node that goes back to its own backup catches up before it answers.
        self.enrol(a, "later")
        a.daemon.stop()
        a.empty_store()
        a.offline("--restore=" + self.path("a.backup"), "--key=" + self.path("backup.key"))
        wait_for(a.start().ready, "the restored node to have followed")
        self.assertTrue(self.holds(a, "later"))
        self.enrol(a, "last")
        self.assert_same_stores()

    def test_an_endpoint_finds_who_serves(self):
        """The program of docs/examples continues at another node without its being restarted."""
        a, b = self.bring_up(2)

        def travel(subject):
            for pictures in ADA, ("-", ADA[0]):
                self.assertEqual(start_gate(self, [a.daemon.port, b.daemon.port], "gate", subject, *pictures).wait(WAIT), 0)
        self.load_networks(a, b)
        travel("one")
        self.in_step()
        a.daemon.stop(signal.SIGKILL)
        travel("two")
        for subject in ("one", "two"):
            self.assertEqual(b.lane.verify(subject, self.ada_templates[0]).decision, common.DECISION_MATCH)

    @needs("haproxy")
    def test_behind_a_balancer(self):
        """With the configuration of docs/machines.md#load-balancer, which passes TLS through."""
        a, b = self.bring_up(2)
        port = own_port(self)
        text = re.search(r"```\n(defaults.*?)```", read(ROOT + "/docs/machines.md").decode(), re.S).group(1)
        text = text.replace("bind :8443", "bind 127.0.0.1:%d" % port)
        for address, node in (("10.0.0.11", a), ("10.0.0.12", b)):
            text = text.replace(address + ":8443 check port 8444",
                                "127.0.0.1:%d check port %d" % (node.daemon.port, node.daemon.ops_port()))
        self.assertNotRegex(text, r"10\.0\.|:84\d\d")
        self.write("haproxy.cfg", text)
        checked = run("haproxy", "-c", "-f", self.path("haproxy.cfg"))
        self.assertEqual(checked.returncode, 0, checked.stderr)
        balancer = subprocess.Popen(["haproxy", "-db", "-f", self.path("haproxy.cfg")], stderr=subprocess.DEVNULL)
        self.addCleanup(balancer.wait)
        self.addCleanup(balancer.kill)
        counter = Client(self, port, "lane", patient=True)

        def enrols(subject):
            with contextlib.suppress(grpc.RpcError):
                return counter.enrol(subject, self.template(subject), request_id=subject)
            return None
        wait_for(lambda: enrols("ada"), "a ready node to be found")
        self.in_step()
        self.assertEqual(a.daemon.stop(), 0)
        wait_for(lambda: enrols("bea"), "the other node to be found")
        self.assertTrue(self.holds(b, "ada") and self.holds(b, "bea"))

    def test_failover(self):
        """The standby takes over: nothing acknowledged is lost, and alone it acknowledges nothing unless it is told to."""
        a, b = self.bring_up(2, patience="3s")

        def faults(acknowledged):
            wait_for(lambda: len(acknowledged) > 5, "writes")
            self.postgres.kill("primary")
            self.postgres.promote()
            for node in self.nodes:
                node.daemon.stop()
                node.share(allow_single="true", patience="3s")
                node.start()
        acknowledged = self.run_load(faults)
        self.assertGreater(len(acknowledged), 5)
        self.assert_acknowledged(acknowledged)
        b.daemon.stop()
        b.share(patience="3s")
        b.start()
        refused(self, grpc.StatusCode.UNAVAILABLE, "LOG_UNAVAILABLE", "", self.enrol, b, "alone")
        self.assertIn("without a standby", b.daemon.log())
        repeat(self.enrol, a, "alone")

    def test_control_without_a_standby(self):
        """What the promise rests on: where the server acknowledges alone, a failover loses writes, and the nodes say so."""
        self.postgres.set("synchronous_standby_names", "")
        a, b = self.bring_up(2, allow_single="true")
        self.enrol(a, "kept")
        self.in_step()
        entries = "SELECT count(*) FROM biomatch.entry"
        wait_for(lambda: self.postgres.ask(entries, "standby") == "2", "the standby")
        receiver = self.postgres.receiver()
        os.kill(receiver, signal.SIGSTOP)
        self.enrol(a, "lost")
        self.in_step()
        self.postgres.kill("primary")
        # With what had come to its socket, as where a machine is lost.
        os.kill(receiver, signal.SIGKILL)
        wait_for(lambda: self.postgres.answers("standby"), "the standby to go on")
        self.postgres.promote()
        self.assertEqual(self.postgres.ask(entries, "standby"), "2")
        for node in (a, b):
            wait_for(lambda node=node: node.daemon.events("log_went_back"), "a node to notice")
            self.assertEqual(node.daemon.metrics()["biomatch_log_diverged"], 1)
            self.assertTrue(self.holds(node, "lost"))
            self.assertFalse(node.serving("biomatch.v1.EnrolmentService"))

    def test_without_the_log(self):
        """Verify goes on until what a node holds is too old; writes end with an answer that says to repeat them."""
        a, b = self.bring_up(2)
        self.enrol(a, "ada")
        self.in_step()
        # One that soon gives up a write, and one whose gallery is soon too old.
        for node, options in ((a, {"patience": "500ms"}), (b, {"max_age": "6s"})):
            node.daemon.stop()
            node.share(**options)
            node.start()
            wait_for(node.ready, "the node to have followed")
        self.postgres.kill("primary")
        self.assertTrue(self.holds(a, "ada"))
        refused(self, grpc.StatusCode.UNAVAILABLE, "LOG_UNAVAILABLE", "", self.enrol, a, "late")
        self.assertTrue(self.holds(a, "ada"))
        self.assertFalse(a.serving("biomatch.v1.EnrolmentService"))
        wait_for(lambda: not b.serving("biomatch.v1.MatchingService"), "the node to be stale")
        refused(self, grpc.StatusCode.UNAVAILABLE, "LOG_STALE", "", b.lane.verify, "ada", self.template("ada"))
        unknown = admin.ApproveSubjectExportRequest(purpose="office", request_id="x", gallery="people", subject_id="new", recipient_key=self.key_pair("x"))
        refused(self, grpc.StatusCode.UNAVAILABLE, "LOG_STALE", "", b.office.call, ADMIN + "ApproveSubjectExport", unknown, admin.ApproveSubjectExportResponse)
        self.assertIn("LOG_STALE", b.daemon.page("/readyz")[1])
        self.postgres.start("primary")
        for node in self.nodes:
            wait_for(node.ready, "the node to follow again")
        repeat(self.enrol, a, "late")
        self.assert_same_stores()

    def test_seeded_from_a_store(self):
        """A daemon that was alone brings what it has to the log; others begin with a copy or with the log."""
        alone = Site(self, "hall-1").share(log="local")
        alone.start()
        alone.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(
            purpose="office", request_id="people", name="people"), admin.CreateGalleryResponse)
        first = self.enrol(alone, "ada")
        self.enrol(alone, "gone")
        self.delete(alone, "gone", "delete")
        self.assertEqual(alone.daemon.stop(), 0)
        alone.share()
        self.assertEqual(alone.biomatchd("--log-init").returncode, 0)
        done = alone.biomatchd("--check-config")
        self.assertEqual(done.returncode, 0, done.stderr)
        with self.assertRaisesRegex(AssertionError, "--log-seed"):
            alone.start()
        done = alone.biomatchd("--log-seed")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("5 changes and 4 answers", done.stdout)
        alone.start()
        other = Site(self, "hall-2").share().start()
        self.nodes = [alone, other]
        wait_for(lambda: alone.ready() and other.ready(), "both to follow")
        self.assertTrue(self.holds(other, "ada"))
        self.assertEqual(self.enrol(other, "ada").receipt.hash, first.receipt.hash)
        self.assert_same_stores()
        # A store with another history, and one that the log has left behind, have no place in it.
        stranger = Site(self, "hall-3").share(log="local")
        stranger.start()
        for node in (stranger, other):
            self.assertEqual(node.daemon.stop(), 0)
        self.enrol(alone, "later")
        before = self.entries()
        for node in (stranger, other):
            node.share()
            done = node.biomatchd("--log-seed")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("LOG_DIVERGED", done.stderr)
        self.assertEqual(self.entries(), before)


class FreshTest(Halls):
    policy = POLICY + """  - {name: fresh, legal_basis: test, classes: [admin], galleries: [people], operations: [enrol, verify], target_fmr: 0.001,
     pictures: attended}
"""

    def test_a_used_capture_is_known_at_all_nodes(self):
        a, b = self.bring_up(2)
        self.call(a, "Enrol", purpose="fresh", subject_id="ada", reference=picture(self.ada[0]))
        crossing = {"purpose": "fresh", "subject_id": "ada", "probe": picture(self.ada[1])}
        self.assertEqual(self.call(a, "Verify", **crossing).decision, common.DECISION_MATCH)
        wait_for(lambda: self.postgres.ask("SELECT count(*) FROM biomatch.attempt") == "2", "both checksums to be in the log")
        # A node that has a later change has the checksums, too.
        self.call(a, "CreateGallery", name="later")
        self.assertEqual(self.call(b, "Verify", who="second", **crossing).reason, common.REASON_CAPTURE_NOT_FRESH)


if __name__ == "__main__":
    unittest.main(verbosity=2)
