"""The table and the chart of README.md#a-bad-day. The chart is drawn from the table, so a run can replace single rows."""
import fcntl
import re

import svg
from bad_day_faults import FAULTS
from bad_day_hall import LATE, Result
from crossing_frames import ROOT

HEAD = ("| set-up | fault | departures failed or late | longest wait, s | arrivals not stored | lost | referred who passed | alert | after, s |\n"
        "|---|---|--:|--:|--:|--:|--:|---|--:|")
FAILED_GOAL, ALERT_GOAL = 0.001, 60
# The title, the column of the table, the value of a full bar, and the goal.
PANELS = (("departures failed or late, %", 2, 100, 0), ("longest wait at a gate, s", 3, 15, LATE), ("arrivals not stored, %", 4, 100, 0),
          ("time until the alert, s", 8, 75, ALERT_GOAL))
LEFT, PANEL, BAR, LINE = 160, 200, 145, 20


def row(setup: str, name: str, result: Result) -> str:
    def judge(text: str, misses: bool) -> str:
        return "**%s**" % text if misses else text

    def share(kind: str, goal: float) -> str:
        return judge("%d of %d" % (result.bad(kind), result.total[kind]), result.bad(kind) > goal * result.total[kind])
    alert, after = FAULTS[name].alerts[setup], result.alert_after
    return "| %s |" % " | ".join((
        setup, name, share("departure", FAILED_GOAL), judge("%.1f" % result.longest, result.longest > LATE),
        share("arrival", setup in FAULTS[name].stops_writes), judge(str(result.lost), result.lost > 0), share("referred", 0),
        alert and "[%s](runbook.md#biomatch%s)" % (alert, alert.lower()),
        alert and (judge("none", True) if after is None else judge("%.0f" % after, after > ALERT_GOAL))))


def cells(line: str) -> list[str]:
    return [cell.strip() for cell in line.split("|")[1:-1]]


def draw_cell(x: int, y: int, cell: str, full: float) -> list[str]:
    numbers = [float(number) for number in re.findall(r"[\d.]+", cell)]
    value = 100 * numbers[0] / max(numbers[1], 1) if " of " in cell else numbers[0] if numbers else full
    width = max(BAR * min(value / full, 1), 1)
    return [svg.bar(x, y - 12, width, "#c0392b" if "*" in cell else "#2c6fad", 14),
            svg.text(x + width + 5, y, "%g" % round(value, 1) if numbers else "none", more=svg.BOLD * ("*" in cell))]


def draw(rows: list[list[str]]) -> str:
    parts = [svg.text(10, 45 + i * LINE, "%s: %s" % (line[0], line[1])) for i, line in enumerate(rows)]
    for n, (title, column, full, goal) in enumerate(PANELS):
        x = LEFT + n * PANEL
        parts += [svg.text(x, 20, title), svg.bar(x + BAR * goal / full, 28, 1, "#bbb", len(rows) * LINE + 4)]
        parts += [part for i, line in enumerate(rows) if line[column] for part in draw_cell(x, 45 + i * LINE, line[column], full)]
    parts.append(svg.text(LEFT, 55 + len(rows) * LINE, "Grey lines are the goals. Red bars with bold figures miss them."))
    return svg.document(LEFT + len(PANELS) * PANEL, 70 + len(rows) * LINE, parts)


def replace(new: str) -> None:
    with open(ROOT / "bench/README.md", "r+", encoding="utf-8") as page:
        fcntl.flock(page, fcntl.LOCK_EX)  # Both set-ups write here.
        before, rest = page.read().split(HEAD)
        table, after = rest.split("\n\n", 1)
        found = {(cells(line)[0], list(FAULTS).index(cells(line)[1])): line for line in [*table.splitlines()[1:], new]}
        lines = [found[key] for key in sorted(found)]
        (ROOT / "docs/images/faults.svg").write_text(draw([cells(line) for line in lines]), "utf-8")
        page.seek(0)
        page.write("\n".join((before + HEAD, *lines, "", after)))
        page.truncate()
