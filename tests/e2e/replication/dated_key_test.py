#!build/venv/bin/python3 -B
# Needs: postgres
"""No shared log begins without a dated key, and one that has none continues."""
import os
import unittest
from pathlib import Path

import support  # noqa: F401
from daemons import Site
from upkept import SCHEMA, Upkept


class DatedKey(Upkept):
    def undated(self, name: str) -> Site:
        site = Site(self, name).share()
        site.store = site.store.replace("    dated_key: dated.key\n", "")
        site.configure(site.more)
        return site

    def test_log_init_makes_the_key(self) -> None:
        one, two = self.undated("hall-1"), Site(self, "hall-2").share()
        done = one.biomatchd("--log-init")
        self.assertEqual((done.returncode, self.psql("SELECT to_regnamespace('biomatch')").strip()), (78, ""))
        self.assertIn("needs a dated key", done.stderr)
        for site in one.share(), two:
            os.unlink(site.path("dated.key"))
        self.assertIn("wrote " + one.path("dated.key"), one.offline("--log-init"))
        self.assertEqual(os.stat(one.path("dated.key")).st_mode & 0o777, 0o600)
        self.serve(one)
        self.assertEqual(self.psql("SELECT dated FROM biomatch.meta").strip(), "1")
        self.assertEqual((two.biomatchd("--log-init").returncode != 0, Path(two.path("dated.key")).exists()), (True, False))

    def test_neither_a_start_nor_a_seeding_begins_a_log_without_it(self) -> None:
        self.psql(SCHEMA)
        one = self.undated("hall-1")
        with self.assertRaisesRegex(AssertionError, "needs a dated key.*store.postgresql.dated_key"):
            one.start()
        self.assertIn("needs a dated key", one.biomatchd("--log-seed").stderr)
        self.assertEqual(self.psql("SELECT count(*) FROM biomatch.head").strip(), "0")

    def test_a_log_without_it_continues_and_is_seeded_again(self) -> None:
        self.psql(SCHEMA + ";SELECT biomatch.begin_log(0, 0, '\\x%s', 0)" % ("00" * 32))
        one = self.undated("hall-1")
        self.call(self.serve(one)[0], "CreateGallery", name="people")
        one.stop()
        self.psql("TRUNCATE biomatch.head, biomatch.entry")
        one.offline("--log-seed")
        self.enrol(self.serve(one)[0], "ada")


if __name__ == "__main__":
    unittest.main(verbosity=2)
