#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""After everybody's erasure, the keys open only what docs/data.md lists, in each store and in PostgreSQL."""
import re
import tempfile
import unittest

import support  # noqa: F401
import harness
from remains import Remains
from seeded.chance import Chance
from seeded.dials import dials
from seeded.game import Game
from seeded.impostor.moves import Impostor
from seeded.impostor.plots import IDS, Plots
from seeded.inside import Inside
from seeded.pairs import Cluster, Standby
from seeded.scene import STANDINGS
from seeded.stage import SENIOR

tempfile.tempdir = "/dev/shm"


class NamedImpostor(Impostor):
    def id(self, subject):
        return "passport-of-" + super().id(subject)


class RemainsTest(unittest.TestCase):
    def play(self, game, pairs, steps_of):
        self.addCleanup(game.close)
        game.open(pairs, Inside)
        for step in steps_of(game):
            game.play(step)
        game.check_all()
        game.free_disk()
        game.heal()
        return game

    def assert_nothing_remains(self, game):
        """Returns the changes that are left at the leader."""
        pair, key = game.pair, game.path("store.key")
        game.await_upkeep()
        game.heal()
        game.until(lambda: not any(site.has_backlog("erasure", "shared_erasure") for site in pair.running()), "the deleted galleries")
        for site in pair.follower, pair.leader:
            site.fsck()
            site.stop()
            store = Remains(key).of_store(site.path("store"))
            self.assertEqual([name for name in ("subjects", "tail", "images", "holds") if store.tables[name]], [])
            self.assert_impersonal(store, store.items)
        if pair.kind == "log":
            self.assert_impersonal(Remains(key).of_log(lambda sql: pair.postgres.ask(sql, pair.server, "log%d" % pair.databases)), store.items)
        return store.changes

    def assert_impersonal(self, remains, items):
        self.assertTrue(remains.changes)
        self.assertEqual(remains.forbidden(items), [])
        self.assertEqual([text for text in remains.texts if re.search(b"passport-of-", text)], [])

    def border(self, pairs):
        """The follower is away while everybody is erased."""
        kiosks = [("compare_at_kiosk", "ada", "ada", number) for number in (7, 7, 8)]
        game = self.play(NamedImpostor(), pairs, lambda _: Plots("remains").steps(150, False) + kiosks)
        game.pair.follower.stop()
        for gallery in STANDINGS:
            for subject in IDS:
                game.ask("DeleteSubject", who=SENIOR, **game.whose(gallery, subject))
        dials.shift_ms += 16 * 60 * 1000
        self.assertIn(b"matched/", [change.text[:8] for change in self.assert_nothing_remains(game)])

    def test_a_border_with_a_standby(self):
        self.border(Standby)

    def test_a_border_with_a_shared_log(self):
        self.border(Cluster)

    def test_all_features_and_deleted_galleries(self):
        game = self.play(Game(), Cluster, lambda game: Chance(1).steps(game, 200))
        game.end_backup()
        game.end_moves()
        for name, gallery in game.model.galleries.items():
            for subject, matter in [(subject, matter) for subject, matters in gallery.holds.items() for matter in sorted(matters)]:
                game.release(name, subject, matter)
        game.await_upkeep()
        for gallery in game.site().call("ListGalleries").galleries:
            game.need("DeleteGallery", who=SENIOR, name=gallery.name, subjects=gallery.subjects)
        self.assert_nothing_remains(game)


if __name__ == "__main__":
    harness.load_sanitizer()
    unittest.main(verbosity=2)
