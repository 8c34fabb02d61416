"""The table and the chart of bench/nation."""
import dataclasses
import html
import math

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
    parts = ['<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="13">' % (
        WIDTH, bottom + 2 * LINE), '<rect width="100%" height="100%" fill="white"/>',
        '<text x="10" y="%d" font-weight="bold">%s</text>' % (LINE, html.escape(title))]
    for tick, name in ((0.001, "1/1000"), (0.01, "1/100"), (0.1, "1/10"), (1, "goal"), (10, "10 times"), (100, "100 times")):
        parts.append('<path d="M%.0f %dV%d" stroke="%s"/><text x="%.0f" y="%d" text-anchor="middle">%s</text>' % (
            place(tick), 1.5 * LINE, bottom, "black" if tick == 1 else "#ddd", place(tick), bottom + LINE, name))
    for i, (row, ratio) in enumerate(ratios):
        y = LINE * (i + 2)
        parts.append('<text x="%d" y="%d" text-anchor="end">%s: %s</text><rect x="%d" y="%d" width="%.0f" height="14" fill="%s"/>' % (
            LEFT - 8, y + 12, html.escape(row.what.replace("`", "")), amount(row.value, row.unit), LEFT, y, place(ratio) - LEFT + 1,
            "#2b7a4b" if ratio <= 1 else "#c0392b"))
    return "\n".join(parts + ["</svg>\n"])
