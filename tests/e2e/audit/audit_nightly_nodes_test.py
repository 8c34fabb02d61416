#!build/venv/bin/python3 -B
# Needs: postgres
"""One node's timer archives the audit logs of a cluster."""
import unittest

import support  # noqa: F401
from harness import wait_for
from nights import Nights
from postgres import Postgres


class NodesTest(Nights):
    def test_the_backups_of_every_node_count_until_it_is_retired(self):
        self.postgres = Postgres(self, "/dev/shm")
        a, b, c = nodes = [self.site(name).share() for name in "abc"]
        a.offline("--log-init")
        self.on_day(0, *nodes)
        before = {node.name: self.sign(node) for node in nodes}
        self.back_up(c)
        after = {node.name: self.sign(node) for node in nodes}
        wait_for(lambda: not self.call(a.office, "QueryAudit").coverage.incomplete, "the copies")
        self.ends(0, c.ask("audit", "suspend"))
        c.stop()
        self.on_day(20, a, b)
        self.await_suspension(a, 1)
        self.assertEqual([(one["node"], one["files"]) for one in self.night(a)], [("a", 0), ("b", 0), ("c", 0)])
        self.ends(0, b.ask("audit", "resume"))

        def archives(heads, why):
            wait_for(lambda: all(why in one["kept"] for one in self.night(a)), "a night with that limit")
            for name, head in heads.items():
                wait_for(lambda: all(self.oldest(node, node=name) >= head["sequence"] for node in (a, b)), "the log and its copies to be pruned")
                self.prove(a, head)

        archives(before, "backup")
        self.assertEqual([self.oldest(a, node=name) for name in before], [head["sequence"] for head in before.values()])
        self.ends(0, a.ask("node", "retire", "c"))
        archives(after, "younger")

    def test_a_stopped_node_that_never_reported_its_backups_holds_the_timer_up(self):
        self.postgres = Postgres(self, "/dev/shm")
        new, old = (self.site(name).share() for name in ("new", "old"))
        new.offline("--log-init")
        self.on_day(0, old)
        old.stop()
        self.postgres.ask("DELETE FROM biomatch.request WHERE length(request) > 32; UPDATE biomatch.node SET version = '1.3.0'")
        self.on_day(0, new)
        wait_for(lambda: ["never reported its backups" in one["kept"] for one in self.night(new)] == [True, True], "both logs to be kept")


if __name__ == "__main__":
    unittest.main(verbosity=2)
