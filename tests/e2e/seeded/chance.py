"""Draws the steps of a game. Most of them name what the model has, so that they change something."""
import random

from seeded.faces import PERSONS, PICTURES
from seeded.reads import GALLERIES, LISTS, SUBJECTS

WEIGHTS = {
    "enrol": 30, "replace": 3, "set_expiry": 2, "set_status": 3, "delete": 4, "erase": 4, "move": 4, "merge": 4, "refer_merge": 2, "spread": 3,
    "hold": 2, "release": 3, "expect": 5, "expect_many": 1, "look_alikes": 6, "decide": 3, "wear": 2, "export": 2, "renew_gallery": 1,
    "pass_time": 3, "rotate": 2, "stage": 2, "cut_over": 3, "roll_back": 0.5, "drop_second": 0.5, "drop_first": 1,
    "pause": 2, "cut": 2, "heal": 2, "kill": 1.5, "back_up": 1.5, "restore": 1, "dump_and_load": 1, "promote": 2, "change_node": 2,
    "search_audit": 2, "prune_audit": 0.7,
    "drop_gallery": 1, "upgrade": 1.5, "intrude": 3, "bring_morph": 4,
}


class Chance(random.Random):
    def __init__(self, seed):
        super().__init__(seed)
        # Each game favours other steps, so that rare ones also come in series.
        self.weights = [weight * self.choice((0.3, 1, 1, 3)) for weight in WEIGHTS.values()]
        self.scores = self.sample(range(750, 990), 240)
        self.planned = []

    def gallery(self):
        return GALLERIES[self.random() < 0.15]

    def subject(self, gallery, likely=()):
        return self.choice(sorted(likely) if likely and self.random() < 0.85 else SUBJECTS[gallery])

    def other(self, subject):
        """Most often one with the same letter. Those usually show the same person."""
        others = [one for one in SUBJECTS[GALLERIES[0]] if one != subject]
        return self.choice([one for one in others if one[0] == subject[0]] if self.random() < 0.8 else others)

    def score(self):
        self.scores.insert(0, self.scores.pop())
        return self.scores[0]

    def face(self, subject):
        person = "AB".index(subject[0]) if self.random() < 0.88 else self.randrange(PERSONS)
        if self.random() < 0.25:
            name = self.choice([name for name, (shown, _) in PICTURES.items() if shown == person])
            # A tie of the captures would be broken by the recognisability, which the model does not know.
            return name, 10 * self.randrange(4) + 1 + int(name[1])
        return (person, self.score()), 10 * self.randrange(4)

    def series(self, model):
        """Steps that single draws would hardly ever bring together, about a new pair of look-alikes."""
        def arrive(subject, face, captured):
            return "enrol", GALLERIES[0], subject, "e%d" % self.randrange(40), face, "arrival", captured, 0, "newest", False, "Enrol"
        one, other = self.sample(("A1", "A2", "A3"), 2)
        twins = [("erase", GALLERIES[0], one), arrive(one, "P3", 4), arrive(other, (0, self.score()), 30), ("look_alikes", one, other, False)]
        if model.second_model != "alone" and self.random() < 0.5:
            return [*twins, ("stage",), ("cut_over",)]
        return [*twins, ("heal",), ("pause", "SIGTERM"), *(arrive(one, (0, self.score()), 10 * n) for n in (1, 2)), ("heal",)]

    def step(self, model):
        if not self.planned and self.random() < 0.015:
            self.planned = self.series(model)
        return self.planned.pop(0) if self.planned else self.single(model)

    def single(self, model):
        name, gallery = self.choices(list(WEIGHTS), self.weights)[0], self.gallery()
        held, people = model.galleries[gallery], model.galleries[GALLERIES[0]]
        anybody, subject, person = self.subject(gallery), self.subject(gallery, held.subjects), self.subject(GALLERIES[0], people.subjects)
        whose = gallery, subject
        encounter = self.choice(sorted(held.subjects.get(subject, ["e0"])))
        target, other = self.other(subject), self.other(person)
        purpose, matter = self.choice(("plain", "newest", "strict")), self.choice(("M1", "M2"))
        (face, captured), (further, later) = self.face(anybody), self.face(subject)
        holder = self.subject(gallery, held.holds)
        return name, *{
            "enrol": (gallery, anybody, "e%d" % self.randrange(40), face, self.choice(("card", "arrival")), captured,
                      self.choice((0, 0, 1, 2)), self.choice(("plain", "newest", "newest", "careful")), self.random() < 0.2,
                      self.choice(("Enrol", "Enrol", "BulkEnrol"))),
            "replace": (*whose, encounter, further, later, purpose),
            "set_expiry": (*whose, encounter, self.randint(1, 2)),
            "set_status": (*whose, encounter, self.random() < 0.5, purpose),
            "delete": (*whose, encounter),
            "erase": (gallery, anybody),
            "move": (*whose, encounter, target, purpose),
            "merge": (*whose, target, purpose),
            "refer_merge": (*whose, self.subject(gallery, set(held.subjects) - {subject})),
            "spread": (*whose, encounter, self.sample(GALLERIES, self.randint(1, 2)), purpose),
            "hold": (*whose, matter),
            "release": (gallery, holder, min(held.holds.get(holder, [matter]))),
            "expect": (self.choice(LISTS), self.sample(SUBJECTS[GALLERIES[0]], self.randint(0, 3)), self.randint(1, 4), self.random() < 0.3),
            "expect_many": (self.choice((0, 2000)), self.choice((0, 1100, 2400, 2400)), self.choice((0, 700000, 1300000))),
            "intrude": (self.choice(LISTS),),
            "bring_morph": self.sample(range(2), 2),
            "look_alikes": (person, other, self.random() < 0.1),
            "decide": (gallery, self.choice(("SAME", "DIFFERENT", "DIFFERENT"))),
            "wear": (person,),
            "export": (gallery, anybody),
            "search_audit": (gallery, anybody),
            "renew_gallery": (GALLERIES[1],),
            "drop_gallery": (self.choice(GALLERIES),),
            "upgrade": (self.random() < 0.6,),
            "rotate": (gallery,),
            "pause": (self.choice(("SIGTERM", "SIGKILL")),),
            "cut": (self.choice((0, 0, 1500, 6000, 20000)),),
            "promote": (self.choice(("", "SIGTERM", "SIGKILL")),),
        }.get(name, ())
