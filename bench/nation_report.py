"""The table and the chart of bench/nation."""
import dataclasses
import math

from svg import BOLD, bar, document, text

WIDTH, LEFT, LINE, DECADE = 1100, 620, 22, 80


@dataclasses.dataclass
class Row:
    what: str
    value: float  # not a number if it could not be measured
    unit: str
    goal: float | None = None  # the most that it may be
    note: str = ""

    def verdict(self) -> str:
        if self.goal is None:
            return ""
        return "not measured" if math.isnan(self.value) else "met" if self.value <= self.goal else "NOT MET"


def amount(value: float, unit: str) -> str:
    return ("%s %s" % ("{:,.0f}".format(value) if value >= 100 else "%.3g" % value, unit)).strip()


def table(rows: list[Row]) -> str:
    lines = ["| | measured | goal | | |", "|---|--:|--:|---|---|"]
    for row in rows:
        lines.append("| %s | %s | %s | %s | %s |" % (row.what, "" if math.isnan(row.value) else amount(row.value, row.unit),
                                                     "" if row.goal is None else amount(row.goal, row.unit), row.verdict(), row.note))
    return "\n".join(lines)


def place(ratio: float) -> float:
    """Returns the x of a share of the goal, on an axis from a thousandth to a hundred times."""
    return LEFT + DECADE * (min(max(math.log10(max(ratio, 1e-9)), -3), 2) + 3)


def chart(title: str, rows: list[Row]) -> str:
    """Returns an SVG with a bar for each row that has a goal."""
    ratios = [(row, row.value / row.goal) for row in rows if row.goal and not math.isnan(row.value)]
    bottom = LINE * (len(ratios) + 2)
    parts = [text(10, LINE, title, more=BOLD)]
    for tick, name in ((0.001, "1/1000"), (0.01, "1/100"), (0.1, "1/10"), (1, "goal"), (10, "10 times"), (100, "100 times")):
        parts += [bar(place(tick), 1.5 * LINE, 1, "black" if tick == 1 else "#ddd", bottom - 1.5 * LINE), text(place(tick), bottom + LINE, name, "middle")]
    for i, (row, ratio) in enumerate(ratios):
        y = LINE * (i + 2)
        parts += [text(LEFT - 8, y + 12, "%s: %s" % (row.what.replace("`", ""), amount(row.value, row.unit)), "end"),
                  bar(LEFT, y, place(ratio) - LEFT + 1, "#2b7a4b" if ratio <= 1 else "#c0392b", 14)]
    return document(WIDTH, bottom + 2 * LINE, parts)
