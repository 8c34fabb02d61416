#!build/venv/bin/python3 -B
# Needs: postgres, former, browser, node
# Build: release
# Pack: faceplugin
"""Three nodes give one report and one live page, notice their differences, and refuse what one of them cannot follow.

The steps share one cluster and build on each other, because a cluster takes long to start."""
from __future__ import annotations

import json
import shutil
import tempfile
import unittest
from typing import Any

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, MODEL, own_port, run, this_month, wait_for
from messages import admin, common, matching
from postgres import Postgres
from releases import PREVIOUS
from replicas import FOLLOW_POLICY
from screens import LOOKS, Terminal, look_at
from served import ADMIN, MATCHING, Served, read
from turned import make_pack

MONTH = this_month()
INCOMPLETE = "This report may be incomplete."


def address(site: Site) -> str:
    return "127.0.0.1:%d" % site.port


def status(site: Site) -> Any:
    return json.loads(site.daemon.page("/status")[1])


def doctor(site: Site) -> str:
    return " ".join(run(BUILD + "/biomatch", "doctor", "--config", site.path("biomatchd.yaml")).stdout.split())


def rates(site: Site, **more: bool) -> Any:
    return site.office.call(ADMIN + "GetErrorRates", admin.GetErrorRatesRequest(purpose="office", month=MONTH, **more), admin.GetErrorRatesResponse)


class NoticesTest(Served):
    workers = 1
    policy = FOLLOW_POLICY.replace("[admin, audit]", "[admin, audit, report]") + (
        "  - {name: exit, legal_basis: test, classes: [lane], operations: [verify], pictures: files, galleries: [people], target_fmr: 0.001,\n"
        "     count_groups: true, priority: lane}\n")

    def configuration(self, more: str = "") -> str:
        """The doctor needs a fixed port."""
        return super().configuration(more).replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % own_port(self))

    def open_service(self) -> None:
        self.a, self.passed = Site(self, "a").start(), 0
        self.assertEqual(self.a.ask("gallery", "create", "people").returncode, 0)
        self.face = common.Probe(template=self.a.lane.extract(self.ada[0]))
        # With the same template, a subject's next crossing would be a repeated request.
        self.captures = [common.Probe(template=self.a.lane.extract(self.ada[0])) for _ in range(13)]
        for i in range(24):
            self.a.lane.enrol("p%d" % i, self.face)

    def cross(self, site: Site, times: int = 1) -> None:
        for _ in range(times):
            groups = {"sex": 1, "issuing_state": "%c%c" % (65 + self.passed // 26 % 26, 65 + self.passed % 26)}
            request = matching.VerifyRequest(purpose="exit", gallery="people", subject_id="p%d" % (self.passed % 24), groups=groups,
                                             probe=self.captures[self.passed // 24])
            self.assertEqual(site.lane.call(MATCHING + "Verify", request, matching.VerifyResponse).decision, common.DECISION_MATCH)
            self.passed += 1

    def report(self, site: Site, *named: Site) -> tuple[int, int, dict[str, Any]]:
        """Returns the matches, the travellers, and what the report may lack."""
        done = site.ask("report", "--month=" + MONTH, "--json", *map(address, named))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        found = json.loads(done.stdout)
        return (sum(view["verifications"]["match"] for view in found["views"] if view["by"] == "all"),
                sum(one["travellers"] for one in found["travellers"] if one["by"] == "all") - 24,
                {name: value for name, value in found.get("coverage", {}).items() if value and name not in ("text", "incomplete")})

    def expect(self, site: Site, *named: Site, **lacks: Any) -> None:
        """A busy node may post too late, but then the report has to name it."""
        def settled() -> Any:
            found = self.report(site, *named)
            return found[2].get("missing_nodes") == lacks.get("missing_nodes") and found
        self.assertEqual(wait_for(settled, "a report"), (self.passed, self.passed, lacks))

    def refuses(self, command: str, words: str) -> None:
        def has_words() -> bool:
            done = self.a.ask(*command.split())
            self.assertIn("NODE_UNPREPARED", done.stderr)
            return words in done.stderr
        wait_for(has_words, words)

    def add_key(self, site: Site, *copies: Site) -> None:
        self.assertEqual(run(BUILD + "/biomatch", "key", "add", site.path("store.key")).returncode, 0)
        for other in copies:
            shutil.copy(site.path("store.key"), other.dir)
        for one in (site, *copies):
            self.assertEqual(one.ask("reload").returncode, 0)

    def retire(self, site: Site) -> None:
        self.assertEqual(self.a.ask("node", "retire", site.name).returncode, 0)

    def test_pair(self) -> None:
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        self.cross(self.a)
        self.expect(self.a)
        self.a.daemon.wait_until_idle("error_rates", "travellers")  # The copy has these counts, too.
        b = Site(self, "b", follow(self.a)).copy_from(self.a)
        b.serve(BUILD)
        self.cross(b)
        self.assertEqual(self.report(self.a), (1, 1, {"unknown_daemons": True}))
        self.assertEqual(self.report(b), (2, 2, {"unknown_daemons": True}))
        self.expect(self.a, b)
        # After a restore of the leader, both have only copies of its former counts, and the later copy is used.
        self.cross(self.a, 2)
        self.a.stop()
        self.a.offline("--backup=" + self.a.path("backup"), "--key=" + self.path("backup.pub"))
        self.a.empty_store()
        self.a.offline("--restore=" + self.a.path("backup"), "--key=" + self.path("backup.key"))
        self.a.serve(BUILD)
        self.close_replay(self.a.daemon)
        self.cross(self.a)
        self.a.daemon.wait_until_idle("error_rates", "travellers")
        self.expect(self.a, b)
        self.expect(b, self.a)
        # A program that knows no series gets one message for each kind.
        self.assertEqual([[bool(one.series) for one in rates(self.a, by_series=apart).counts if not one.group] for apart in (False, True)],
                         [[False], [True, True]])

    def test_cluster(self) -> None:
        self.cross(self.a, 2)  # before there is a cluster
        self.a.stop()
        self.postgres = Postgres(self)
        self.b, self.c = Site(self, "b").share(), Site(self, "c").share()
        self.a.share().offline("--log-init")
        self.a.offline("--log-seed")
        for step in (self.upgrade, self.differ, self.restore, self.lose, self.lose_postgres):
            step(self.a, self.b, self.c)

    def upgrade(self, a: Site, b: Site, c: Site) -> None:
        make_pack(a.path("next"))
        a.write("biomatchd.yaml", read(a.path("biomatchd.yaml")).decode().replace("  program:", "  staged: next\n  program:"))
        wait_for(a.start().ready, "the first node")
        b.serve(BUILD)
        c.serve(PREVIOUS)
        for site, times in ((a, 6), (b, 7), (c, 9)):
            self.cross(site, times)
        self.expect(b)
        self.expect(c)
        self.expect(a, b, c)
        self.add_key(a, b)
        self.refuses("key rotate people", "node c lacks the newest store key")
        c.serve(BUILD)
        self.expect(c)
        self.expect(a, *[b, c] * 9)
        # Without all_nodes, a node gives its own counts. A group that is too small at each of them shows in their sum.
        for site, own in ((a, 6), (b, 7), (c, 9)):
            found = rates(site)
            self.assertEqual((sum(one.travellers for one in found.travellers), [one.group for one in found.counts]), (own, [""]))
            self.assertTrue(found.coverage.incomplete)
        self.assertEqual(sorted(one.group for one in rates(b, all_nodes=True).counts), ["", "female"])

    def differ(self, a: Site, b: Site, c: Site) -> None:
        self.refuses("key rotate people", "node c lacks the newest store key; copy this node's key file there")
        c.write("policy.yaml", self.policy.replace("max_candidates: 5", "max_candidates: 4"))
        self.add_key(c)
        self.refuses("key rotate people", "node c lacks the newest store key")
        wanted = {'biomatch_node_differs{peer="a",part="pack"}', 'biomatch_node_differs{peer="c",part="policy"}'}
        wait_for(lambda: {name for name, value in b.daemon.metrics().items() if value and "node_differs" in name} == wanted, "the differences")
        self.assertRegex(doctor(b), "node a has a different model pack .* node c has a different policy")
        for file in ("store.key", "policy.yaml"):
            shutil.copy(a.path(file), c.dir)
        self.assertEqual(a.ask("model", "stage").returncode, 0)
        self.refuses("model drop " + MODEL, "node b lacks the second model pack; set face.staged")
        self.assertEqual(a.ask("model", "drop", "turned/2.0").returncode, 0)

    def restore(self, a: Site, b: Site, c: Site) -> None:
        self.key_pair("backup")
        c.offline("--backup=" + c.path("backup"), "--key=" + self.path("backup.pub"))
        self.cross(c, 260)  # Their states fill several pages of notices.
        c.stop()
        self.expect(a, missing_nodes=["c"])
        # The node counts again before it can compare its old store with its notices.
        c.empty_store()
        c.offline("--restore=" + c.path("backup"), "--key=" + self.path("backup.key"))
        self.postgres.ask("ALTER FUNCTION biomatch.remember RENAME TO away")
        c.serve(BUILD)
        self.cross(c, 4)
        c.daemon.wait_until_idle("error_rates", "travellers")
        self.postgres.ask("ALTER FUNCTION biomatch.away RENAME TO remember")
        self.expect(a)
        # A failover can lose notices.
        self.postgres.ask("LOCK biomatch.request; DELETE FROM biomatch.request WHERE length(request) > 32; SELECT pg_terminate_backend(pid) "
                          "FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()")
        self.expect(c)
        self.expect(a)
        # A new node begins with another's backup, and takes the place of one that retires.
        self.cross(b)
        b.stop()
        self.retire(b)
        self.b = Site(self, "d").share()
        shutil.copy(a.path("store.key"), self.b.dir)
        self.b.copy_from(c).serve(BUILD)
        self.cross(self.b)
        self.expect(self.b)
        self.assertEqual(a.ask("key", "rotate", "people").returncode, 0)

    def lose(self, a: Site, b: Site, c: Site) -> None:
        self.cross(c, 2)
        self.expect(a)
        c.kill()
        b.kill()
        b.empty_store()
        wait_for(b.start().ready, "the rebuilt node")
        self.cross(b)
        wait_for(lambda: [node["state"] for node in status(b)["nodes"] if not node["reports"]] == ["silent"], "the silence")
        self.expect(b, missing_nodes=["c"], records_lost=True)
        self.assertEqual(sum(one.travellers for one in rates(b).travellers), 2)
        out = tempfile.mkdtemp(dir=self.dir)
        self.assertIn(INCOMPLETE, a.ask("report", "--month=" + MONTH, "--out=" + out).stdout)
        self.assertIn(INCOMPLETE, read("%s/report-%s.html" % (out, MONTH)).decode())
        self.assertRegex(doctor(b), "node c is silent.* rebuild it .* biomatch node retire c")
        self.look(b)
        a.daemon.wait_until_idle()
        self.add_key(a, b)
        self.refuses("key rotate people", "node c is silent, and may lack the newest store key")
        self.retire(c)
        wait_for(lambda: len(status(a)["nodes"]) == 2, "the retirement")
        self.expect(a, records_lost=True)
        self.assertEqual(a.ask("key", "rotate", "people").returncode, 0)

    def look(self, site: Site) -> None:
        """Since their starts, the nodes have served 6, 1 and 6 travellers."""
        page = look_at(site.daemon, "", "wide-light", looks=LOOKS + "-cluster")["wide-light"]
        self.assertEqual((page["travellers"][0][:2], page["scope"]), (["All sites", "13"], "Incomplete: the latest figures of c are missing."))
        self.assertEqual(site.daemon.metrics()['biomatch_travellers_total{site="hall",class="lane",result="FIRST_TRY"}'], 1)
        top = Terminal(self, BUILD + "/biomatch", "top", "127.0.0.1:%d" % site.daemon.ops_port())
        top.wait_for("The sites lack the latest calls of c .* hall lane connected 2 .* 13 0 0")
        top.press("q")

    def lose_postgres(self, a: Site, b: Site, _: Site) -> None:
        self.postgres.kill("primary")
        self.assertEqual(self.report(a)[::2], (6, {"missing_nodes": [b.name], "unknown_daemons": True}))
        for site in (a, b):
            site.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
