"""Draws the unlucky traveller's steps. She has every mishap once before any comes again."""
import itertools
import random

from seeded.stage import OUTAGES
from seeded.unlucky.border import PLACES

ROUND_STEPS = 4
EITHER, GATES = (False, True), ("departure", "lane")
# The values of each argument.
MISHAPS = [mishap for name, *arguments in (
    ("renew", EITHER), ("announce_renewal",), ("swap", PLACES, EITHER), ("mistype", EITHER), ("find_number_taken", EITHER),
    ("take_wrong_lane",), ("show_old_passport",), ("lose_passport", GATES, [False], EITHER), ("lose_passport", ("arrival", "kiosk"), [True], EITHER),
    ("meet_twin",), ("change_face",), ("meet_faulty_camera", ("arrival", "kiosk", "lane"), ("wait", "leave", "undo")),
    ("repeat_failure", ("kiosk", "lane")), ("repeat_referral", GATES), ("tear_files", ("kiosk", "lane")),
    ("get_wrong_finding", PLACES, ["DIFFERENT"]), ("get_wrong_finding", ["lane"], ("ATTACK", "UNDECIDED")),
    ("lose_record",), ("get_second_identity", ("review", "apply", "merge")),
) for mishap in itertools.product([name], *arguments)]


class Fate(random.Random):
    def steps(self):
        for number, mishap in enumerate(self.sample(MISHAPS, len(MISHAPS)), 1):
            yield "suffer", mishap, tuple(self.sample(list(PLACES), len(PLACES))), self.choice(OUTAGES) if self.random() < 0.1 else None
            if number % ROUND_STEPS == 0:
                yield ("begin_round",)
            elif self.random() < 0.2:
                yield ("pass_hours",)
