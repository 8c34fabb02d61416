#!/usr/bin/python3 -B
# Needs: postgres
"""One node's timer archives the audit logs of a cluster."""
import re
import unittest

from harness import FACEPLUGIN, ROOT, needs, wait_for
from nights import POLICY, Nights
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


@needs("former")
class FormerTest(Nights):
    pack = FACEPLUGIN

    def test_an_older_node_holds_the_timer_up_and_stores_a_suspension(self):
        self.postgres = Postgres(self, "/dev/shm")
        new, old = self.site("new").share(), self.site("old").share().install(ROOT + "/build/former/3132311/build/release")
        old.write("policy.yaml", re.sub(".*(keep_audit|archive).*", "", POLICY))
        old.offline("--log-init")
        self.on_day(0, old, new)
        wait_for(lambda: ["upgrade" in one["kept"] for one in self.night(new)] == [True, True], "both logs to be kept")
        self.ends(0, new.ask("audit", "suspend"))
        self.call(old.office, "CreateGallery", name="people")
        old.serve(new.installed)
        self.await_suspension(old, 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
