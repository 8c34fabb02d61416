"""The steps that damage a page of one daemon's file, and then do what the messages advise."""
from lmdb_file import BRANCH, LEAF, RUN, LmdbFile, check_salvage, contents
from seeded.damage import Damage
from seeded.disks import IO_ERROR

HEADER_BITS = [*range(64), *range(80, 128)]  # without the padding
# A dump needs no leaf of these tables.
SPARE = ("free", "main", "audit", "audit_index", "changes", "change_owners", "requests", "request_age", "request_owners", "expiry", "rates")


def choose(file, choice, wanted):
    """Returns a table and one of its pages. Small tables are as likely as large ones."""
    pages = {(table, kind): file.pages(table, kind) for table in file.roots for kind in (BRANCH, LEAF, RUN) if wanted(table, kind)}
    places = [place for place in pages if pages[place]]
    if not places:
        return None, None
    place = places[choice % len(places)]
    return place[0], pages[place][choice // len(places) % len(pages[place])]


class Pages(Damage):
    def stop_for_damage(self, of_leader):
        self.heal()
        self.end_backup()
        self.free_disk()
        self.await_upkeep()
        site = self.pair.leader if of_leader else self.pair.follower
        site.stop()
        return site, LmdbFile(site.path("store/data.mdb"))

    def bend_header(self, of_leader, choice):
        """A long value has a wrong bit in its header during the next writes. That harms nobody, and --mend corrects it."""
        site, file = self.stop_for_damage(of_leader)
        table, page = choose(file, choice, lambda _, kind: kind == RUN)
        if page:
            file.flip(page, HEADER_BITS[choice % len(HEADER_BITS)])
            self.assertRegex(site.offline("--fsck", status=IO_ERROR), "(?s)table %s: page %d .*--mend" % (table, page))
        self.restart(site, lambda: None)
        self.damaged = site

    def lose_page(self, choice, is_zeroed):
        """A branch or leaf of the follower is damaged. Its salvage is honest, and a copy of the peer replaces it."""
        site, file = self.stop_for_damage(False)
        key, dump = site.path("pki/seal.key"), self.path("%d.salvage" % next(self.numbers))
        whole = contents(site.save("dump"), key)
        table, page = choose(file, choice, lambda table, kind: kind != RUN and table != "galleries")
        if is_zeroed:
            file.zero(page)
        else:
            file.flip(page, HEADER_BITS[choice % len(HEADER_BITS)])
        self.assertIn("table %s has a damaged page" % table, site.offline("--fsck", status=IO_ERROR))
        said = site.offline("--dump=" + dump, "--key=" + site.path("pki/seal.pub"), "--salvage")
        check_salvage(whole, contents(dump, key), said)
        site.fill("load", dump)
        self.restore()

    def salvage_all(self, choice):
        """The leader loses a page that has no record of a person. Both daemons begin again from its salvage, and lack nothing."""
        _, file = self.stop_for_damage(True)
        file.zero(choose(file, choice, lambda table, kind: table in SPARE if kind == LEAF else kind == BRANCH)[1])
        self.dump_and_load("--salvage")
