#!/usr/bin/python3 -B
# Needs: modules, postgres, release
"""Plays all features against a plain model, with two real daemons: a leader with its standby, and two nodes of a shared log.

After each step, every daemon answers every read like the model, and --fsck is good. A failure prints its seed and the shortest
sequence of steps that was found to fail. STEPS says how many steps are drawn, SEED which seed the first game has, and REPLAY
plays a printed sequence.
"""
import ast
import itertools
import os
import tempfile
import time
import traceback
import unittest

import harness
from seeded.chance import Chance
from seeded.game import Game
from seeded.sites import Cluster, Standby

STEPS, SEED = int(os.environ.get("STEPS", 160)), int(os.environ.get("SEED", 1))
GAME_STEPS = 80
SHORTEN_SECONDS = int(os.environ.get("SHORTEN_SECONDS", 600))
KINDS = {"standby": Standby, "cluster": Cluster}
tempfile.tempdir = "/dev/shm"  # power cuts have a test of their own, and syncs would take most of the time


def play(kind, steps_of):
    """Returns the steps that were played and the fault of the last one, or None."""
    game, played = Game(), []
    try:
        try:
            game.open(KINDS[kind])
            for step in steps_of(game):
                played.append(step)
                game.play(step)
        finally:
            game.close()
    except Exception:  # whatever it is, it is shortened and shown
        return played, traceback.format_exc(-3)
    return played, None


def drawn(seed, steps):
    """The arguments of play for a seed. Odd seeds play with a standby, and even ones with a shared log."""
    chance = Chance(seed)
    return "standby" if seed % 2 else "cluster", lambda game: (chance.step(game.model) for _ in range(steps))


def shorten(kind, steps, fault):
    """Leaves out ever shorter runs of steps, as long as the rest fails."""
    end, length = time.monotonic() + SHORTEN_SECONDS, len(steps) // 2
    harness.WAIT = 15  # a wait in vain is the fault, and was seen with all patience once
    while length and time.monotonic() < end:
        before, at = len(steps), 0
        while at + length < len(steps) and time.monotonic() < end:
            played, found = play(kind, lambda _: steps[:at] + steps[at + length:])
            steps, fault, at = (played, found, at) if found else (steps, fault, at + length)
        length = length // 2 if length > 1 or len(steps) == before else 1
    return steps, fault


class SeededTest(unittest.TestCase):
    def test_drawn_games(self):
        for seed, done in zip(itertools.count(SEED), range(0, STEPS, GAME_STEPS)):
            kind, steps_of = drawn(seed, min(GAME_STEPS, STEPS - done))
            steps, fault = play(kind, steps_of)
            if fault:
                print("SEED=%d fails at step %d:\n%s" % (seed, len(steps), fault), flush=True)
                steps, fault = shorten(kind, steps, fault)
                lines = "".join("    %r,\n" % (step,) for step in steps)
                self.fail('SEED=%d fails. The shortest sequence:\nREPLAY="%r, [\n%s]"\n%s' % (seed, kind, lines, fault))
            print("SEED=%d has passed; %d steps" % (seed, done + len(steps)), flush=True)


if __name__ == "__main__":
    if "REPLAY" in os.environ:
        kind, replayed = ast.literal_eval(os.environ["REPLAY"])
        raise SystemExit(play(kind, lambda _: replayed)[1])
    unittest.main(verbosity=2)
