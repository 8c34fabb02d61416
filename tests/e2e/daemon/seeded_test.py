#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""Plays all features against a plain model, with two daemons: a leader with its standby, or two nodes of a shared log.

Most games have both daemons in this process. A few have real programs, sockets and faces. The leader answers the reads that have
changed like the model after each step, and the follower after a few. At intervals both answer all reads, and their stores are checked.

The impostor's games have a referee in place of the model. support/seeded/impostor/referee.py has their invariants. In the unlucky
traveller's games, truthful officers have to free an honest person after each mishap (support/seeded/unlucky/mishaps.py).

A failure prints its seed and the shortest sequence of steps that was found to fail. STEPS says how many steps are drawn, SEED
which seed the first game has, and REPLAY plays a printed sequence.
"""
import ast
import faulthandler
import os
import tempfile
import time
import traceback
import unittest

import support  # noqa: F401
import harness
from seeded.chance import Chance
from seeded.game import Game
from seeded.impostor.moves import Impostor
from seeded.impostor.plots import Plots
from seeded.inside import Inside
from seeded.pairs import Cluster, Standby
from seeded.sites import Program
from seeded.unlucky.fate import Fate
from seeded.unlucky.mishaps import Unlucky

STEPS, SEED = int(os.environ.get("STEPS", 1500)), int(os.environ.get("SEED", 1))
GAME_STEPS, REAL_STEPS, IMPOSTOR_STEPS = 250, 60, 500
SHORTEN_SECONDS = int(os.environ.get("SHORTEN_SECONDS", 600))
KINDS = {"standby": (Standby, Inside), "cluster": (Cluster, Inside), "real-standby": (Standby, Program), "real-cluster": (Cluster, Program)}
PLAYERS = {"impostor": Impostor, "unlucky": Unlucky}
tempfile.tempdir = "/dev/shm"  # power cuts have a test of their own, and syncs would take most of the time


def play(kind, steps_of):
    """Returns the steps that were played and the fault of the last one, or None."""
    player, _, table = kind.partition("-")
    game, played = PLAYERS.get(player, Game)(), []
    try:
        try:
            game.open(*KINDS[table if player in PLAYERS else kind])
            for step in steps_of(game):
                played.append(step)
                game.play(step)
            game.check_all()
        finally:
            game.close()
    except Exception:  # whatever it is, it is shortened and shown
        return played, traceback.format_exc(-3)
    return played, None


def shorten(kind, steps, fault):
    """Leaves out ever shorter runs of steps, as long as the rest fails."""
    end, length = time.monotonic() + SHORTEN_SECONDS, len(steps) // 2
    harness.WAIT = min(harness.WAIT, 15)  # a wait in vain is the fault, and was seen with all patience once
    while length and time.monotonic() < end:
        before, at = len(steps), 0
        while at + length < len(steps) and time.monotonic() < end:
            played, found = play(kind, lambda _: steps[:at] + steps[at + length:])
            steps, fault, at = (played, found, at) if found else (steps, fault, at + length)
        length = length // 2 if length > 1 or len(steps) == before else 1
    return steps, fault


class SeededTest(unittest.TestCase):
    def game(self, seed, kind, steps_of):
        print("SEED=%d, %s" % (seed, kind), flush=True)  # a crash of a daemon may end this process
        steps, fault = play(kind, steps_of)
        if fault:
            print("SEED=%d fails at step %d, %r:\n%s" % (seed, len(steps), steps[-1:], fault), flush=True)
            steps, fault = shorten(kind, steps, fault)
            lines = "".join("    %r,\n" % (step,) for step in steps)
            self.fail('SEED=%d fails. The shortest sequence:\nREPLAY="%r, [\n%s]"\n%s' % (seed, kind, lines, fault))

    def test_drawn_games(self):
        before = os.times()
        for seed, done in enumerate(range(0, STEPS, GAME_STEPS), SEED):
            self.game(seed, "standby" if seed % 20 else "cluster", lambda game: Chance(seed).steps(game, min(GAME_STEPS, STEPS - done)))
        *processor, elapsed = (end - begin for begin, end in zip(before, os.times()))
        print("%d steps: %.0f a second, %.0f for each second of processor time" % (STEPS, STEPS / elapsed, STEPS / sum(processor)))

    def test_every_step_with_a_standby(self):
        self.game(SEED, "standby", Chance(SEED).tour)

    def test_every_step_with_a_shared_log(self):
        self.game(SEED, "cluster", Chance(SEED).tour)

    def test_impostor_with_a_standby(self):
        for seed, done in enumerate(range(0, STEPS, IMPOSTOR_STEPS), SEED):
            self.game(seed, "impostor-standby", lambda _: Plots(seed).steps(min(IMPOSTOR_STEPS, STEPS - done), seed == SEED))

    def test_impostor_with_a_shared_log(self):
        for seed, _ in enumerate(range(0, STEPS, 10 * GAME_STEPS), SEED):
            self.game(seed, "impostor-cluster", lambda _: Plots("log %d" % seed).steps(GAME_STEPS, seed == SEED))

    def test_unlucky_traveller_with_a_standby(self):
        for seed, _ in enumerate(range(0, STEPS, 6 * GAME_STEPS), SEED):
            self.game(seed, "unlucky-standby", lambda _: Fate(seed).steps())

    def test_unlucky_traveller_with_a_shared_log(self):
        for seed, _ in enumerate(range(0, STEPS, 40 * GAME_STEPS), SEED):
            self.game(seed, "unlucky-cluster", lambda _: Fate("log %d" % seed).steps())

    def test_real_games(self):
        for seed, kind in enumerate(("real-standby", "real-cluster"), SEED):
            self.game(seed, kind, lambda game: Chance(seed, costly=1.2).steps(game, REAL_STEPS))


if __name__ == "__main__":
    harness.load_sanitizer()
    faulthandler.enable()
    harness.WAIT = int(os.environ.get("WAIT", harness.WAIT))
    if "REPLAY" in os.environ:
        kind, replayed = ast.literal_eval(os.environ["REPLAY"])
        raise SystemExit(play(kind, lambda _: replayed)[1])
    unittest.main(verbosity=2)
