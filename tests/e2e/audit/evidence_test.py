#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""A cluster keeps the evidence of every node: while one is lost, rebuilt, retired, pruned or upgraded."""
import json
import os
import shutil
import signal
import unittest

import grpc

import support  # noqa: F401
from daemons import Site
from halls import Halls, method_of
from harness import BUILD, FACEPLUGIN, moved_clock, needs, run, this_month, wait_for
from messages import audit, common, officers
from releases import PREVIOUS
from served import read

MONTH = this_month()
READERS = """SELECT count(*) FROM pg_stat_activity
WHERE wait_event_type = 'Lock' AND query LIKE '%FROM biomatch.attempt WHERE%' AND query_start < now() - interval '1.2 s'"""
ROWS = "SELECT min(sequence) FROM biomatch.audit JOIN biomatch.node USING (node) WHERE name = '%s'"


class Evidence(Halls):
    def begin(self, n, **options):
        nodes = self.bring_up(n, **options)
        self.face = common.Probe(template=self.call(nodes[0], "Extract", image={"data": self.ada[0]}).template)
        self.call(nodes[0], "Enrol", subject_id="ada", reference=self.face)
        return nodes

    def cross(self, site):
        answer = self.call(site, "Verify", subject_id="ada", probe=self.face)
        self.assertEqual(answer.decision, common.DECISION_MATCH)
        return "%d:%s" % (answer.receipt.sequence, answer.receipt.hash.hex())

    def crossings(self, site, ask=None):
        return (ask or self.whole)(site, "QueryAudit", subject_id="ada", operations=["Verify"])

    def keys(self):
        return ["--public-key=" + node.path("audit.pem") for node in self.nodes]

    def ends(self, status, done):
        self.assertEqual(done.returncode, status, done)
        return done.stdout + done.stderr

    def audit(self, *words, status=0):
        return self.ends(status, run(BUILD + "/biomatch", "audit", *words, *self.keys()))

    def signed(self, site, command, folder, *more):
        """On a busy machine a node may sign too late. The command must then say so by its status."""
        def done():
            if command == "export":
                shutil.rmtree(self.path(folder), ignore_errors=True)
            found = site.ask("audit", command, self.path(folder), "--all-nodes", *more)
            return found.returncode != 3 and found
        self.ends(0, wait_for(done, "all nodes to sign"))
        return self.path(folder)


class EvidenceTest(Evidence):
    def test_a_lost_node_is_named_and_retired(self):
        a, b, c = self.begin(3)
        receipts = {node.name: self.cross(node) for node in (c, a, b)}
        self.assertEqual(self.crossings(a).nodes, [*receipts])
        for name, why in ("hall-3", "is running"), ("hall-1", "is running"), ("hall-4", "no node is called"):
            self.assertIn(why, self.ends(4, a.ask("node", "retire", name)))
        c.kill()
        self.assertIn("hall-3", self.export(b, "ada", self.call).coverage.missing_nodes)
        self.assertRegex(self.ends(0, b.ask("audit", "query", "people", "ada")), "(?s)MATCH +@hall-3.*may be missing from .*hall-3")
        self.assertRegex(self.ends(0, b.ask("subject", "history", "people", "ada")), "may be missing from .*hall-3")
        self.assertIn("retire it", self.ends(3, a.ask("audit", "export", self.path("early"), "--node=hall-3")))

        retired = [json.loads(self.ends(0, node.ask("node", "retire", "hall-3", "--json"))) for node in (a, b)]
        self.assertEqual(retired[0]["head"], retired[1]["head"])
        self.assertTrue(all(one["entries_lost"] for one in retired))
        found = self.crossings(b)
        self.assertEqual((found.nodes, found.coverage.records_lost), ([*receipts], True))
        self.assertEqual([(entry.about_node, entry.outcome, entry.endpoint) for entry in self.query(b, operations=["retirement"])],
                         [("hall-3", "LOST", "biomatch://example/test/admin/1")])
        folder = self.signed(b, "export", "all")
        self.assertEqual(self.audit("verify", folder).count("in one chain"), 3)
        for name, receipt in receipts.items():
            self.assertRegex(self.audit("prove", folder, receipt), "node +%s\nproven" % name)
        self.assertIn("no log", self.audit("prove", folder, "1:" + "0" * 64, status=1))
        self.assertIn("one node of 3", self.ends(0, a.ask("audit", "export", self.path("own"))))
        self.assertRaisesRegex(AssertionError, "was retired", c.start)
        self.assertNotIn("hall-3", a.daemon.page("/status")[1])
        a.offline("--log-upgrade")

    def test_a_wrong_clock_of_postgres_neither_retires_a_node_nor_hides_its_loss(self):
        a, b = self.begin(2)

        def lacking():
            return self.call(a, "GetErrorRates", month=MONTH, all_nodes=True).coverage

        def other():
            return json.loads(a.daemon.page("/status")[1])["nodes"][1]

        # Every commit now looks as old as the last one before an outage or a leap.
        self.postgres.ask("CREATE FUNCTION age() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.seen = now() - interval '1h'; RETURN NEW; END$$;"
                          "CREATE TRIGGER age BEFORE UPDATE ON biomatch.node FOR EACH ROW EXECUTE FUNCTION age(); UPDATE biomatch.node SET seen = seen")
        self.assertIn("is running", self.ends(4, a.ask("node", "retire", "hall-2")))
        self.postgres.ask("DROP TRIGGER age ON biomatch.node")

        self.postgres.kill("primary")
        self.postgres.start("primary", **moved_clock("+1h"))
        wait_for(lambda: not lacking().incomplete, "both nodes to post by that clock")
        b.kill()
        self.postgres.ask("CHECKPOINT")
        self.postgres.kill("primary")
        self.postgres.start("primary")
        wait_for(lambda: not lacking().unknown_daemons, "the node to connect again")
        self.assertEqual(lacking().missing_nodes, ["hall-2"])
        wait_for(lambda: other()["state"] == "silent" and not other()["reports"], "the lost node to count as silent")

    def test_an_archive_covers_every_copy(self):
        a, b, c = self.begin(3)
        receipts = [self.cross(node) for node in self.nodes]
        name = self.crossings(b).pseudonyms[0]
        self.ends(0, a.ask("subject", "delete", "people", "ada"))
        self.assertEqual(len(self.crossings(c).entries), 3)
        c.stop()
        self.assertNotIn("gap", self.ends(0, a.ask("node", "retire", "hall-3")))
        self.assertFalse(self.crossings(a).HasField("coverage"))
        folder = self.signed(a, "archive", "archive", "--no-prune", *self.keys())
        b.stop()
        self.ends(3, a.ask("audit", "archive", folder, "--all-nodes", *self.keys()))
        self.serve(b)
        files = [node.path("store/%s.node/data.mdb" % other.name) for node in (a, b) for other in self.nodes if other is not node]
        wait_for(lambda: not any(name in read(file) for file in files), "the copies to be overwritten")
        for node, receipt in zip(self.nodes, receipts):
            wait_for(lambda: int(self.postgres.ask(ROWS % node.name)) > int(receipt.split(":")[0]), "PostgreSQL to be pruned")
            self.assertIn("proven", self.audit("prove", folder, receipt))
        for node in a, b:
            self.assertEqual((self.crossings(node).entries, self.history(node, subject_id="ada")[1]), ([], [officers.HISTORY_GAP_ARCHIVED]))
        self.assertEqual(self.audit("find", folder, name.hex()).count("/Verify"), 3)
        self.audit("verify", self.signed(b, "archive", "archive", *self.keys()))
        self.assertIn("give --all-nodes", self.ends(2, a.ask("audit", "archive", folder, *self.keys())))
        self.assertIn("no checkpoint", self.ends(4, a.ask("audit", "prune", receipts[1], "--node=hall-2")))

    def freeze_before_commit(self, site, nodes):
        """Holds up two readings of the log. The first makes a heartbeat due, which follows the second."""
        with self.postgres.session() as send:
            for begin in "BEGIN", "COMMIT AND CHAIN":
                send(begin + "; LOCK TABLE biomatch.attempt")
                wait_for(lambda: int(self.postgres.ask(READERS)) >= nodes, "the nodes to read")
            site.daemon.process.send_signal(signal.SIGSTOP)

    def test_a_name_in_use_a_rebuilt_node_and_a_new_one(self):
        a, b = self.begin(2)
        for node in a, b:
            self.cross(node)
        twin = Site(self, "twin").share()
        twin.store = b.store
        twin.configure("")
        self.assertRaisesRegex(AssertionError, "a running daemon has this node's name", twin.start)
        self.call(b, "Enrol", subject_id="bea", reference=self.face)

        (c,) = self.serve(Site(self, "hall%3").share().copy_from(a))
        self.cross(c)
        for node in a, b, c:
            self.assertEqual(self.crossings(node).nodes, ["hall-1", "hall-2", "hall%3"])
            events, gaps = self.history(node, subject_id="ada", page_size=1)
            self.assertEqual(([event.node for event in events], gaps), (["hall%3", "hall-2", "hall-1", "hall-1"], []))

        self.freeze_before_commit(b, nodes=3)
        self.serve(twin)
        b.daemon.process.send_signal(signal.SIGCONT)
        wait_for(lambda: "a running daemon has this node's name" in b.daemon.log() and not b.ready(), "the replaced node to be refused")
        self.call(twin, "Enrol", subject_id="cora", reference=self.face)
        for node in a, twin:
            self.assertEqual([entry.reasons for entry in self.query(node, operations=["restore"])], [["NODE_REBUILT"]])
            self.assertEqual((len(self.crossings(node).entries), self.history(node, subject_id="ada")[1]), (3, [officers.HISTORY_GAP_RESTORED]))

    def test_copies_are_made_anew_and_answer_without_postgresql(self):
        a, b = self.begin(2)
        self.cross(b)
        self.cross(b)
        entries = list(self.crossings(a).entries)
        for spoilt in *entries, None:
            a.stop()
            with open(a.path("store/hall-2.node/data.mdb"), "r+b") as file:
                os.pwrite(file.fileno(), file.read().replace(spoilt, spoilt.replace(b"MATCH", b"PATCH")) if spoilt else bytes(8192), 0)
            self.serve(a)
            wait_for(lambda: self.crossings(a).entries == entries, "an intact copy")
            self.assertEqual(a.daemon.events("audit_copy_remade"), 1)
        own = self.call(a, "QueryAudit", first=1, operations=["Enrol", "Verify"])
        self.assertEqual((own.nodes, own.coverage.incomplete), (["hall-1"], True))
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "INVALID_ARGUMENT", "first", self.call, a, "QueryAudit", first=2 ** 52 + 1)
        self.postgres.kill("primary")
        a.stop()
        found = self.crossings(self.serve(a)[0], self.call)
        self.assertEqual((found.entries, found.coverage.missing_nodes), (entries, ["hall-2"]))

    def test_a_copy_outlives_the_rows_of_its_node(self):
        a, b = self.begin(2)
        self.cross(b)
        self.assertEqual(self.crossings(a).nodes, ["hall-2"])
        b.stop()
        self.postgres.ask("DELETE FROM biomatch.audit a USING biomatch.node n WHERE a.node = n.node AND name = 'hall-2'; "
                          "DELETE FROM biomatch.node WHERE name = 'hall-2'")
        self.assertEqual(self.crossings(a).nodes, ["hall-2"])
        b.empty_store()
        self.cross(*self.serve(b))
        self.assertRegex(" ".join(self.crossings(a).nodes), r"^hall-2~\d+ hall-2$")


class ScopeTest(Evidence):
    def numbers(self, site, **fields):
        page = self.call(site, "QueryAudit", operations=["Verify"], **fields)
        return [audit.AuditEntry.FromString(entry).sequence for entry in page.entries]

    def test_programs_that_expect_one_node(self):
        a, b = self.begin(2)

        def cross(node, times):
            return [int(self.cross(node).split(":")[0]) for _ in range(times)]

        def skips(first):
            with self.assertRaisesRegex(grpc.RpcError, "INVALID_ARGUMENT(?s:.*)continue with `next`"):
                self.numbers(a, first=first)

        own = cross(a, 2)
        cross(b, 25)
        cursor = self.query(a, operations=["Verify"])[-1].sequence + 1
        skips(cursor)
        later = cross(a, 25)
        self.assertLess(cursor, later[-1])
        skips(cursor)
        self.assertEqual(self.numbers(a, first=own[-1] + 1), later)
        self.assertEqual(self.numbers(a, first=cursor), [number for number in later if number >= cursor])
        for command in ("audit", "query"), ("subject", "history"):
            self.assertEqual(self.ends(0, a.ask(*command, "people", "ada")).count("MATCH"), 52)
        held = self.export(a, "ada", self.whole)
        self.assertEqual(set(held.audit_nodes), {"hall-1", "hall-2"})


@needs("former")
class UpgradeTest(Evidence):
    pack = FACEPLUGIN

    def test_a_rolling_upgrade_fails_no_call(self):
        nodes, crossed = self.begin(3, build=PREVIOUS), []

        def traffic():
            for node in (node for node in nodes if node.daemon):
                self.call(node, "Enrol", subject_id="s%d" % len(crossed), reference=self.face)
                self.cross(node)
                self.call(node, "ListHistory", subject_id="ada")
                crossed.append(node.name)
        for node in nodes:
            traffic()
            node.stop()
            traffic()
            self.serve(node.install(BUILD))
            self.assertEqual(sorted(self.crossings(node).nodes), sorted(crossed))
            if node is nodes[0]:
                self.ends(0, node.ask("audit", "archive", self.path("own"), "--node=hall-1", *self.keys()))
                node.daemon.wait_until_idle("audit_pruning")
                wait_for(lambda: self.postgres.ask(ROWS % node.name) != "1", "PostgreSQL to be pruned")
                crossed.remove(node.name)
        traffic()
        self.assertEqual([method_of(entry) for entry in self.query(nodes[0], outcomes=["FAILED", "REFUSED", "DENIED"])], [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
