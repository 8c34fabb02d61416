#!build/venv/bin/python3 -B
# Needs: former
# Build: release
"""One seeded game checks five promises after every accident, on one daemon, a pair and a cluster:

an erased face decides nothing; a hold keeps its person; a refusal holds; a refused file is not in force; and an answered write is
there, or the operator was told. What was promised before one accident is also checked after all later ones.

By default, each accident happens once, in a drawn order. With PAIRS=all, each also directly follows each, which `make test-accidents`
does. SEED says which game is played, and ACCIDENTS="crash restore" plays a printed sequence.
"""
import os
import random
import unittest

import support  # noqa: F401
from accidents import POLICY, ClusterGame, Game, PairGame
from harness import Place, needs

SEED = int(os.environ.get("SEED", 1))
# Every check asks about all people so far, and a cluster has room for 64 nodes.
LONGEST_GAME = 12


def draw(accidents):
    """Returns the sequences of accidents, one for each game."""
    chance = random.Random(SEED)
    if "ACCIDENTS" in os.environ:
        return [os.environ["ACCIDENTS"].split()]
    if os.environ.get("PAIRS") != "all":
        return [chance.sample(accidents, len(accidents))]
    untried, games = {one: chance.sample(accidents, len(accidents)) for one in accidents}, []
    while starts := [one for one in accidents if untried[one]]:
        games.append([chance.choice(starts)])
        while untried[games[-1][-1]] and len(games[-1]) < LONGEST_GAME:
            games[-1].append(untried[games[-1][-1]].pop())
    return games


class AccidentsTest(Place):
    policy = POLICY

    def setUp(self):
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/lane"), "biomatch://example/hall/lane/1")

    def play(self, kind):
        for number, accidents in enumerate(draw(kind.accidents)):
            if number:
                self.doCleanups()
                self.setUp()
            with self.subTest(SEED=SEED + number, ACCIDENTS=" ".join(accidents)):
                game = kind(self, SEED + number)
                for accident in accidents:
                    print(accident, end=" ", flush=True)
                    game.play(accident)

    def test_one_daemon(self):
        self.play(Game)

    def test_a_pair(self):
        self.play(PairGame)

    @needs("postgres")
    def test_a_cluster(self):
        self.play(ClusterGame)


if __name__ == "__main__":
    unittest.main(verbosity=2)
