"""The chart of journeys.py: who is stopped in each transaction, beside the strangers who get through."""
import math
import os
import sys

sys.path.append(os.path.join(os.path.dirname(__file__), "../../bench"))
from svg import BOLD, bar, document, text  # noqa: E402

WIDTH, ROW, LEFT, BAR = 720, 22, 170, 340
DARK, LIGHT, RED = "#1f5f8b", "#b5d2e6", "#b3261e"


def panel(top, title, rows, budgets, most):
    """Each row has a name, the shares that get through at the first try and within three, and the strangers who do."""
    def across(share):
        return BAR * 100 * (1 - share) / most
    bottom = top + 12 + ROW * len(rows)
    parts = [text(LEFT - 10, top, title, "end", BOLD)]
    for percent in range(0, most + 1, 5):
        x = LEFT + BAR * percent / most
        parts += [bar(x, top + 6, 1, "#ddd", bottom - top - 6), text(x, bottom + 14, "%d %%" % percent, "middle")]
    for at, (name, first, ever, strangers) in enumerate(rows):
        y = top + 12 + ROW * at
        parts += [text(LEFT - 10, y + 13, name, "end"), bar(LEFT, y, across(first), LIGHT), bar(LEFT, y, across(ever), DARK),
                  text(LEFT + BAR + 60, y + 13, "%.1f %%" % (100 * (1 - ever)), "end"), text(WIDTH - 10, y + 13, strangers, "end")]
        parts += [bar(LEFT + across(budgets[name]), y - 2, 2, RED, 20)] if name in budgets else []
    return parts, bottom + 44


def draw(path, panels):
    """A panel has a title, its rows, and their budgets."""
    most = 5 * math.ceil(20 * max(1 - row[1] for _, rows, _ in panels for row in rows) + 1)
    parts, top = [text(LEFT, 20, "Honest adults who are stopped", more=BOLD), text(WIDTH - 10, 20, "Strangers through", "end", BOLD),
                  bar(LEFT, 32, 12, LIGHT, 12), text(LEFT + 17, 43, "at the first try"), bar(LEFT + 120, 32, 12, DARK, 12),
                  text(LEFT + 137, 43, "after three tries"), bar(LEFT + 255, 30, 2, RED), text(LEFT + 263, 43, "budget")], 70
    for title, rows, budgets in panels:
        more, top = panel(top, title, rows, budgets, most)
        parts += more
    parts.append(text(WIDTH - 10, top, "Good prints, good screens and masks can get through, too.", "end", BOLD))
    with open(path, "w", encoding="utf-8") as file:
        file.write(document(WIDTH, top + 12, parts))
