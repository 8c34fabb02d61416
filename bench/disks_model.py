"""Computes the table of disks in docs/accuracy.md#disks from the bytes that bench/disks has measured."""
from typing import NamedTuple

REGISTER = 8_600_000
NODES = 3
# A day of docs/accuracy.md#disks. A returning visitor's arrival replaces the former one.
CALLS, ARRIVALS, NEW_VISITORS, CASES = 1_000_000, 150_000, 75_000, 20_000
BARS = MERGES = 100
# How long each is kept, by config/hongkong.yaml, the defaults and the manual.
VISITOR_DAYS, MARK_DAYS, CASE_DAYS, AUDIT_DAYS, SHARED_DAYS, CHANGE_DAYS, BAR_DAYS = 180, 90, 1, 365, 30, 7, 3650
CHANGE_ENTRIES = 1_000_000
WHOLES, LINKS, INDEXES = 3, 18, 2  # just before the timer prunes
# Timers write these, so a short run cannot measure them. They are generous allowances, in bytes a day for each node.
COUNTS = 1000 * 8192 / 30  # a thousand records of monthly counts, as if they never ended
SCORES = 1395 * 24 * 1000  # every endpoint's liveness scores, once an hour
DEAD_ROWS = 1.2  # autovacuum's default
WAL = 12e9  # while a replica is away
COLUMNS = {"first month": 30, "first year": 365, "second year": 730, "tenth year": 3650}


class Cost(NamedTuple):
    """What one event adds. All but the last two are bytes."""
    store: float  # of a single daemon, with its logs
    records: float  # without the logs
    copy: float
    backup: float
    backup_index: float
    shared: float  # PostgreSQL, without audit entries
    shared_audit: float
    audit_length: float
    entries: float
    changes: float


class Costs(NamedTuple):
    arrival: Cost
    case: Cost
    expired: Cost  # a visitor, from the arrival until after the expiry
    ended_case: Cost  # likewise
    bar: Cost
    merge: Cost
    entry: Cost
    archived: float

    def daily_entries(self) -> float:
        """Returns a day's audit log, in entries of a departure's length."""
        others = (ARRIVALS * self.arrival.audit_length + CASES * self.case.audit_length
                  + NEW_VISITORS * self.expired.audit_length / self.expired.entries)
        return CALLS - ARRIVALS - CASES + others / self.entry.audit_length

    def kept_entries(self, day: int) -> float:
        return min(day, AUDIT_DAYS + 1) * self.daily_entries()

    def growing(self, day: int) -> float:
        """Returns the bytes that still grow after the second year."""
        return min(day, BAR_DAYS) * (BARS * self.bar.records + MERGES * self.merge.records) + day * COUNTS

    def records(self, day: int) -> float:
        people = REGISTER + min(day, VISITOR_DAYS) * NEW_VISITORS
        marks = min(max(day - VISITOR_DAYS, 0), MARK_DAYS) * NEW_VISITORS
        return people * self.arrival.records + marks * self.expired.records + CASE_DAYS * CASES * self.case.records + self.growing(day)

    def change_log(self) -> float:
        def logged(cost: Cost) -> float:
            return max(cost.store - cost.records - cost.audit_length / self.entry.audit_length * self.entry.store, 0)
        days = min(CHANGE_DAYS, CHANGE_ENTRIES / (ARRIVALS * self.arrival.changes + CASES * self.ended_case.changes))
        return days * (ARRIVALS * logged(self.arrival) + CASES * logged(self.ended_case) + SCORES) + CASE_DAYS * CASES * logged(self.case)

    def single(self, day: int) -> float:
        return self.records(day) + self.change_log() + self.kept_entries(day) * self.entry.store

    def node(self, day: int) -> float:
        """A node keeps only a few hundred changes."""
        return self.records(day) + self.kept_entries(day) * (self.entry.store + (NODES - 1) * self.entry.copy) / NODES

    def backups(self, day: int) -> float:
        def held(cost: Cost) -> float:
            return WHOLES * cost.backup + INDEXES * cost.backup_index
        link = ARRIVALS * self.arrival.backup + CASES * self.case.backup + self.daily_entries() * self.entry.backup
        galleries = (self.records(day) + self.change_log()) * held(self.arrival) / self.arrival.store
        return galleries + self.kept_entries(day) * held(self.entry) + LINKS * link

    def imported(self) -> float:
        """The register passes through the shared log once, and the table's files keep that size."""
        return REGISTER * self.arrival.shared

    def postgresql(self, day: int) -> float:
        daily = ARRIVALS * (self.arrival.shared + self.expired.shared) + CASES * self.ended_case.shared + NODES * SCORES
        log = min(day, SHARED_DAYS) * daily + CASE_DAYS * CASES * self.case.shared
        return DEAD_ROWS * (log + self.kept_entries(day) * self.entry.shared_audit + NODES * day * COUNTS) + self.imported() + WAL

    def archive(self, day: int) -> float:
        return max(day - AUDIT_DAYS, 0) * self.daily_entries() * self.archived


def print_tables(costs: Costs) -> None:
    print("| measured, KB | records | with a single daemon's logs | backup | PostgreSQL |\n|---|--:|--:|--:|--:|")
    for name, cost in zip(costs._fields, costs[:-1]):
        sizes = cost.records, cost.store, cost.backup, cost.shared + cost.shared_audit
        print("| %s | %s |" % (name.replace("_", " "), " | ".join("%.2f" % (size / 1e3) for size in sizes)))
    print("\nAn entry takes %.2f KB in a copy, and %.2f KB in the archive. A day adds as much as %.2f million of them."
          % (costs.entry.copy / 1e3, costs.archived / 1e3, costs.daily_entries() / 1e6))
    print("Barred ids, reserved ids and monthly counts add %.1f GB a year. The register's import takes %.0f GB of PostgreSQL.\n"
          % (costs.growing(365) / 1e9, costs.imported() / 1e9))
    print("| GB at the end of the | %s | tenth ÷ second |\n|---|%s" % (" | ".join(COLUMNS), "--:|" * (len(COLUMNS) + 1)))
    for name, disk in (("store of a single daemon or a standby", costs.single), ("store of one of three nodes, with its audit copies", costs.node),
                       ("nightly backups of a single daemon", costs.backups), ("PostgreSQL, on each of its machines", costs.postgresql),
                       ("audit archive", costs.archive)):
        cells = " | ".join(format(disk(day) / 1e9, ",.0f") for day in COLUMNS.values())
        print("| %s | %s | %.3f |" % (name, cells, disk(COLUMNS["tenth year"]) / disk(COLUMNS["second year"])))
