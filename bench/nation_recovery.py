"""What it costs to copy, restore and rotate a store with portraits, extrapolated to the nation's store."""
import os
import shutil
import time

from nation_report import Row
from nation_site import Cost, Site, forget_store, limited, measure, output, processor_seconds, store_bytes

NATION_BYTES = 600e9
LINK_BYTES = 1e9 / 8  # a second
OWN_MEMORY = 64 << 20


class Recovery:
    """Each command starts with a cold store. As root, it gets a tenth of the store as memory, so that its files do not fit."""

    def __init__(self, site: Site, people: int) -> None:
        output(site.build + "/bench/nation_fill", "residents", str(people), "0", "portraits")
        self.site, self.size, self.rows = site, store_bytes(), list[Row]()
        self.scale = NATION_BYTES / self.size
        # The nation's load is too large for the change log.
        with open("loaded.yaml", "a", encoding="utf-8") as file:
            file.write("changes: {entries: 1000}\n")

    def add_time(self, what: str, seconds: float, note: str) -> None:
        self.rows.append(Row(what + " of 600 GB", seconds * self.scale / 60, "min", note=note))

    def add_disk(self, what: str, size: int) -> None:
        self.rows.append(Row("disk for " + what, size * self.scale / 1e9, "GB", note="%.1f MB for %.1f MB" % (size / 1e6, self.size / 1e6)))

    def command(self, what: str, *options: str, config: str = "biomatchd.yaml") -> Cost:
        forget_store()
        with limited("memory", self.size // 10 + OWN_MEMORY) as limit:
            cost = measure(*limit, *self.site.offline(*options, config=config))
        self.add_time(what, cost.seconds, "%.2f s of a core, %.1f s in all, %.1f times the store read" % (cost.seconds, cost.wall, cost.read / self.size))
        return cost

    def bring_back(self, option: str, file: str) -> Cost:
        cost = self.command("`%s`" % option, "%s=%s" % (option, file), "--key=backup.key", config="loaded.yaml")
        shutil.rmtree("loaded")
        os.mkdir("loaded", 0o700)
        os.unlink(file)
        return cost

    def copies(self) -> None:
        self.command("`--fsck`", "--fsck")
        backup = self.command("a whole backup", "--backup=0.backup", "--key=backup.pub", "--incremental=index")
        self.command("a night's link without changes", "--backup=1.backup", "--key=backup.pub", "--incremental=index")
        whole, index = os.path.getsize("0.backup"), os.path.getsize("index")
        restore = self.bring_back("--restore", "0.backup")
        self.command("`--dump`", "--dump=dump", "--key=backup.pub")
        self.rows.append(Row("`--load` against `--restore`", self.bring_back("--load", "dump").seconds / restore.seconds, "times", 2))
        for gigabits in 1, 10:
            self.add_time("at %d Gbit/s, a standby's first copy" % gigabits, backup.seconds + whole / LINK_BYTES / gigabits + restore.seconds,
                          "backup, calculated transfer, restore")
        self.add_disk("a whole backup", whole)
        self.add_disk("a chain's index", index)

    def rotation(self) -> None:
        site = self.site
        output(site.build + "/biomatch", "key", "add", "store.key")
        site.start()
        site.settle()
        before, began = processor_seconds(site.daemon.pid), time.monotonic()
        output(*site.command("administration", "key", "rotate", "residents"))
        rotates = site.until_none("residents", "references_to_reencode")
        while rotates():
            pass
        seconds = processor_seconds(site.daemon.pid) - before
        self.add_time("`key rotate`", seconds, "%.2f s of a core, %.1f s in all; the store grew by %.0f MB" % (
            seconds, time.monotonic() - began, (store_bytes() - self.size) / 1e6))
        site.stop()

    def run(self) -> list[Row]:
        self.copies()
        self.rotation()
        return self.rows
