#!build/venv/bin/python3 -B
# Needs: postgres
"""Nodes are added and rebuilt, by --join or from any node's backup, and each keeps an audit log of its own."""
import os
import re
import shutil
import unittest

import support  # noqa: F401
from daemons import Site
from harness import wait_for
from joining import Joining, lengthen_audit
from released_sites import Left, LeftSite
from served import read

ENROLMENT = "biomatch.v1.EnrolmentService"


class Join(Joining):
    def rows(self, site, what="count(*)"):
        return int(self.postgres.ask("SELECT %s FROM biomatch.audit JOIN biomatch.node USING (node) WHERE name = '%s'" % (what, site.name)))

    def stored(self, site):
        return int(re.search(r"good, (\d+) audit entries", site.offline("--fsck"))[1])

    def arrivals(self, site):
        """Returns the numbers of the nodes at which people have arrived."""
        return "".join(node[len("hall-")] for node in self.whole(site, "QueryAudit", operations=["Enrol"]).nodes)

    def back_up(self, site):
        self.key_pair("backup")
        site.offline("--backup=" + self.path("saved"), "--key=" + self.path("backup.pub"))

    def restore(self, site, **options):
        site.stop()
        site.empty_store()
        site.share(**options).offline("--restore=" + self.path("saved"), "--key=" + self.path("backup.key"))
        return site.share()

    def archive(self, a, b):
        ends = {site: self.rows(site, "max(sequence)") for site in (a, b)}
        keys = ["--public-key=" + site.path("audit.pem") for site in ends]
        for site in ends:
            self.arrive(site)
            done = site.ask("audit", "archive", site.path("archive"), "--node=" + site.name, *keys)
            self.assertEqual(done.returncode, 0, done)
        wait_for(lambda: all(self.rows(site, "min(sequence)") > end + 1 for site, end in ends.items()), "PostgreSQL to be pruned")


class JoinTest(Join):
    def test_the_start_has_no_history_to_ship_or_fetch(self):
        (a,) = self.bring_up(1)
        self.lengthen(a, 3000)
        old = self.call(a, "QueryAudit", operations=["Verify"]).entries[0]
        b = Site(self, "hall-2").share()
        self.assertRegex(self.join(b, a), r"(?s)copied .* MB.*hall-2 begins its own")
        self.assertEqual(self.stored(b), 0)
        self.assertEqual([old in read(b.path("store/%sdata.mdb" % folder)) for folder in ("", "hall-1.node/")], [False, True])
        self.arrive(*self.serve(b))
        self.assertLess(self.rows(b), 100)
        self.assertEqual((self.arrivals(a), self.arrivals(b)), ("112", "112"))
        self.assertFalse(self.whole(b, "QueryAudit", operations=["Enrol"]).coverage.records_lost)

        a.stop()
        a.empty_store()
        self.assertIn("hall-1 continues its own", self.join(a, b))
        self.assertEqual(self.stored(a), self.rows(a))
        self.arrive(*self.serve(a))
        self.assertEqual((self.arrivals(a), self.arrivals(b)), ("1121", "1121"))
        self.assertEqual([entry.reasons for entry in self.query(b, operations=["restore"])], [["NODE_REBUILT"]])
        self.assertEqual([site.daemon.events("audit_copy_remade") for site in (a, b)], [0, 0])

        # The node is lost while PostgreSQL is pruned, so its first row is no checkpoint.
        a.stop()
        a.empty_store()
        self.postgres.ask("SELECT biomatch.prune_audit(node, 2000) FROM biomatch.node WHERE name = 'hall-1'")
        self.join(a, b)
        self.assertEqual(self.stored(a), self.rows(a))

    def test_what_is_missing_is_named_before_the_copy(self):
        with open(self.path("store.key"), "ab") as file:
            file.write(os.urandom(32))
        (a,) = self.bring_up(1)
        b = Site(self, "hall-2")

        def refused(status, why, site=b, source=a, **options):
            done = self.try_join(site, source, **options)
            # A join that has begun leaves this mark, so that no start makes an empty store.
            left = set(os.listdir(b.path("store"))) - {"unfinished"}
            self.assertEqual((done.returncode, why in done.stderr, left), (status, True, set()), done)

        self.arrive(a)
        wait_for(lambda: self.postgres.ask("SELECT count(*) FROM biomatch.request WHERE position('state' IN request) > 0") != "0", "its notice")
        refused(78, "needs the value postgresql")
        refused(74, "a store is in the way", a)
        refused(69, "/nowhere", b.share(conninfo="host=/nowhere"))
        refused(78, "holds no dated key", b.share(dated_key="policy.yaml"))
        b.share()
        for name, content, why in (("dated.key", os.urandom(32), "dated key does not open"), ("store.key", os.urandom(32), "store key does not open"),
                                   ("store.key", read(a.path("store.key"))[:32], "newer store key")):
            with open(b.path(name), "wb") as file:
                file.write(content)
            refused(78, why)
            shutil.copy(a.path(name), b.dir)
        refused(69, "name another node", source=b)
        self.assertEqual(self.query(a, operations=["Backup"]), [])
        refused(78, "allow the operation backup", who="lane")
        b.store = a.store
        b.configure("")
        refused(78, "a running daemon has this node's name")
        self.assertEqual(self.postgres.ask("SELECT name FROM biomatch.node"), "hall-1")
        self.assertEqual([b.biomatchd(option).returncode for option in ("--join=localhost:1", "--cert=a.pem")], [64, 64])

    def test_a_node_with_a_copied_file_catches_up(self):
        a, b = self.bring_up(2)
        self.arrive(b)
        b.stop()
        shutil.copy(b.path("store/data.mdb"), self.path("copy"))
        self.serve(b)
        self.arrive(b)
        self.stored(b)
        b.stop()
        shutil.copy(self.path("copy"), b.path("store/data.mdb"))
        self.serve(b)
        self.assertEqual(b.daemon.events("store_went_back"), 1)
        self.arrive(b)
        wait_for(lambda: self.arrivals(a) == self.arrivals(b) == "222", "all entries of the node")
        self.assertEqual([node.daemon.metrics()["biomatch_replay_awaited"] for node in (a, b)], [0, 0])

    def test_all_nodes_start_from_one_backup_after_an_archive(self):
        a, b = self.bring_up(2)
        self.arrive(b)
        self.back_up(a)
        self.archive(a, b)
        arrived = ""
        for name, options in ("hall-3", {}), ("hall-4", {"conninfo": "host=/nowhere"}):
            new = Site(self, name)
            for site in self.serve(*(self.restore(site, **options) for site in (a, b, new))):
                self.arrive(site)
                self.stored(site)
                arrived += site.name[-1]
            wait_for(lambda: self.arrivals(new) == self.arrivals(b) == arrived, "the archived entries to be gone")

    def test_a_seeded_node_keeps_its_log_and_gets_no_writes_while_it_ships_it(self):
        a, b = self.bring_up(2)
        self.arrive(a)
        self.arrive(b)
        self.assertEqual(self.arrivals(a), "12")
        a.stop()
        b.stop()
        lengthen_audit(a, 11000)
        self.postgres.ask("DROP SCHEMA biomatch CASCADE")
        a.offline("--log-init")
        a.offline("--log-seed")
        self.postgres.ask("ALTER FUNCTION biomatch.append_audit RENAME TO real_append; CREATE TABLE held AS SELECT node FROM biomatch.node; "
                          "GRANT SELECT ON held TO public; "
                          "CREATE FUNCTION biomatch.append_audit(int, bigint, bytea, bigint, bytea, bytea[]) RETURNS void LANGUAGE plpgsql AS $$BEGIN "
                          "IF $1 IN (TABLE public.held) THEN PERFORM pg_sleep(0.1); ELSE PERFORM biomatch.real_append($1, $2, $3, $4, $5, $6); "
                          "END IF; END$$")
        self.serve(a)
        self.assertEqual((a.serving("biomatch.v1.MatchingService"), a.serving(ENROLMENT)), (True, False))
        b.empty_store()
        self.join(b, a)
        self.arrive(*self.serve(b))
        wait_for(lambda: not a.ready(), "the seeded node to leave the calls to the other")
        self.assertEqual(self.call(b, "QueryAudit", operations=["Enrol"]).nodes, ["hall-1", "hall-2"])
        self.postgres.ask("DELETE FROM held")
        wait_for(lambda: a.ready() and a.serving(ENROLMENT), "the log to be shipped")
        self.arrive(a)
        self.assertEqual((self.rows(a, "min(sequence)"), self.rows(a) > 11000, self.rows(b) < 100), (1, True, True))
        self.assertEqual(self.arrivals(a), "1221")


class ReleasedTest(Left, Join):
    def arrive(self, site):
        self.call(site, "Enrol", subject_id=os.urandom(8).hex(), reference=self.face())

    def test_nodes_and_backups_of_a_release(self):
        """Under 1.4.0, hall-1 had two arrivals and 200 further audit entries. hall-2 began from its backup, had one arrival, and was backed up."""
        self.unpack("1.4.0+3132311", "nodes")
        self.load_log()
        a, b, c = (LeftSite(self, "hall-%d" % n).share() for n in (1, 2, 3))
        self.assertGreater(self.rows(b), 200)  # 1.4.0 has shipped the audit log of hall-1 again, as that of hall-2.
        self.serve(a)
        self.join(c, a)
        for site in self.serve(self.restore(b), c):
            self.arrive(site)
        self.assertEqual((self.stored(b) > 200, self.stored(c) < 100), (True, True))
        self.assertEqual([self.arrivals(site) for site in (a, b, c)], ["11223"] * 3)
        self.archive(a, b)
        for site in self.serve(self.restore(a), self.restore(b)):
            self.arrive(site)
        wait_for(lambda: self.arrivals(a) == "312", "the archived entries to be gone")


if __name__ == "__main__":
    unittest.main(verbosity=2)
