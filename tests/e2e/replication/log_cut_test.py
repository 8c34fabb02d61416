#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""The shared log is cut behind confirmed backups, and the register outlasts the loss of all nodes, or of PostgreSQL."""
import glob
import os
import re
import shutil
import time
import unittest
from pathlib import Path

import support  # noqa: F401
from daemons import Site
from harness import BUILD, needs, wait_for
from releases import PREVIOUS
from upkept import SCHEMA, Upkept, doctor

DAY_MS = 86400000


def holds(site):
    return set(re.findall(r'^biomatch_log_cut_held{peer="(.*)",cause="(.*)"}', site.daemon.page("/metrics")[1], re.M))


class CutTest(Upkept):
    def held_by(self, site, *wanted):
        wait_for(lambda: holds(site) == {(node.name, cause) for node, cause in wanted}, "the causes %s" % [cause for _, cause in wanted])

    def people(self, site):
        return sorted(one.subject_id for one in self.call(site, "ListSubjects").subjects)

    def lose(self, site):
        site.empty_store()
        shutil.rmtree(site.path("backups"), ignore_errors=True)
        os.remove(site.path("dated.key"))

    def restore(self, site, file):
        return site.biomatchd("--restore=" + file, "--key=" + self.path("recipient.key"))

    def test_the_register_outlasts_all_nodes_and_then_postgresql(self):
        a, b, c = self.bring_up_cut(3)
        for subject in "ada", "bea", "cleo":
            self.enrol(a, subject)
        self.held_by(a, (a, "no_backup"))
        self.back_up(a, b)
        self.held_by(a, (a, "no_copy"))
        outdated = shutil.copy(*glob.glob(a.path("backups/*.backup")), self.path("outdated"))
        self.call(b, "DeleteSubject", subject_id="bea")
        oldest = self.back_up(a, b, c)
        self.enrol(c, "dora")
        self.back_up(a, b, c)
        self.held_by(a, (a, "no_copy"))
        self.assertIn("the log is not cut, because node hall-1 has no current backup that is confirmed", doctor(a))
        c.stop()
        self.held_by(a, (c, "away"))
        self.confirm(a)
        self.assertEqual(self.base(), 0)
        self.serve(c)
        self.await_cut(oldest)

        # Only PostgreSQL has these, under a later key than the copy has.
        self.enrol(b, "elsa")
        self.call(c, "DeleteSubject", subject_id="cleo")
        self.age_key()
        self.await_key(2, a, b, c)
        for site in a, b, c:
            site.kill()
        for site in a, b, c:
            self.lose(site)
        self.assertIn("dated-key.sealed cannot be opened", self.restore(a, outdated).stderr)
        kept = sorted(glob.glob(self.path("vault/*.backup")))
        for site, file in zip((a, b, c), kept * 2):
            self.assertIn("dated.key: restored", self.restore(site, file).stdout)
        for site in self.serve(a, b, c):
            self.assertEqual(self.people(site), ["ada", "dora", "elsa"])
        self.await_key(2, a, b, c)
        self.enrol(c, "fay")

        late = Site(self, "late").share()
        self.assertRaisesRegex(AssertionError, "does not reach back to an empty store", late.start)
        late.empty_store()
        self.assertEqual(self.restore(late, outdated).returncode, 0)
        self.assertRaisesRegex(AssertionError, "begins after this store ends", late.start)

        self.call(b, "DeleteSubject", subject_id="ada")
        for server in "standby", "primary":
            self.postgres.kill(server)
        self.postgres = type(self.postgres)(self)
        for site in a, b, c:
            site.stop()
            site.share(keep="1s")
        b.offline("--log-init")
        b.offline("--log-seed")
        self.enrol(self.serve(b, a, c)[1], "gwen")
        for site in a, b, c:
            self.assertEqual(self.people(site), ["dora", "elsa", "fay", "gwen"])

    def test_a_copy_is_whole_and_has_no_former_key(self):
        a, = self.bring_up_cut(1)
        self.back_up(a)
        sums = self.copy(a)
        backup, key = sums.splitlines(keepends=True)
        for given, fault in ("", "has no sums"), (backup, "dated-key.sealed is missing"), (key + "0" * 64 + backup[64:], "has other bytes"):
            self.assertIn(fault, self.confirm(a, given, status=74))
        self.confirm(a, sums.upper().replace("\n", "\r\n"))
        Path(*glob.glob(a.path("backups/*.backup"))).write_bytes(b"rotten")
        self.assertIn("is damaged", self.confirm(a, status=74))

        def overdue():
            return a.daemon.metrics()["biomatch_dated_key_overdue_seconds"]
        self.postgres.ask("UPDATE biomatch.meta SET dated = 2, dated_since = now() - interval '8 days'")
        self.await_key(2, a)
        # First the node's own backups have the former key, and then only their copy.
        for replace in self.back_up, self.confirm:
            a.stop()
            self.serve(a)
            wait_for(overdue, "the former key to be late")
            replace(a)
        wait_for(lambda: not overdue(), "the former key to be gone")

    @needs("former")
    def test_nothing_is_cut_until_all_nodes_have_adopted_it(self):
        a, = self.bring_up_cut(1)
        old, = self.serve(Site(self, "old", build=PREVIOUS).share())
        position = self.back_up(a, old)
        self.confirm(a)
        self.held_by(a, (old, "keeps_all"))
        old.serve(BUILD)
        self.back_up(old)
        self.assertFalse(os.path.exists(old.path("backups/dated-key.sealed")))
        self.held_by(a, (old, "keeps_all"))
        self.assertEqual(self.base(), 0)
        old.share(keep="1s").serve(BUILD)
        self.back_up(old)
        self.await_cut(position)

    def test_no_single_clock_cuts_early_or_stops_the_cut(self):
        self.psql(SCHEMA + "SELECT biomatch.begin_log(0, 1, sha256(''), 0), biomatch.join_node('a', '', 2)")
        now = int(time.time() * 1000)
        for ages, node_ahead, applied, wanted in (
                ([40, 31, 29, 0], 0, 9, 2), ([40, 31, 29, 0], 400, 9, 2), ([40, 31, 29, 0], -5, 9, 1), ([40, 31, 29, 0], 0, 1, 1),
                ([1, 400, 0], 0, 9, 0), ([-400, 1], 0, 9, 0), ([-400, 31, 1], 0, 9, 2), ([-400] * 1500 + [31] * 900, 0, 2400, 1000)):
            with self.subTest(ages=ages[:4], node_ahead=node_ahead, applied=applied):
                self.psql("""TRUNCATE biomatch.entry; UPDATE biomatch.head SET base_sequence = 0; UPDATE biomatch.node SET applied = %d;
                    INSERT INTO biomatch.entry (sequence, epoch, at_ms, node, hash, proof)
                        SELECT n, 1, at, 1, sha256(''), '' FROM unnest(ARRAY%s) WITH ORDINALITY AS e(at, n);
                    SELECT biomatch.move_base(%d, %d, %d)""" % (applied, [now - age * DAY_MS for age in ages], len(ages), 30 * DAY_MS,
                                                                now + node_ahead * DAY_MS))
                self.assertEqual(self.base(), wanted)


if __name__ == "__main__":
    unittest.main(verbosity=2)
