"""Draws the steps of a game. Most of them name what the model has, so that they change something."""
import random

from seeded.faces import PERSONS, PICTURES
from seeded.plain import GATES
from seeded.reads import GALLERIES, LISTS, SUBJECTS

PEOPLE = GALLERIES[0]
WEIGHTS = {
    "enrol": 30, "replace": 3, "set_expiry": 2, "set_status": 3, "delete": 4, "erase": 4, "move": 4, "merge": 4, "refer_merge": 2, "spread": 3,
    "hold": 2, "release": 3, "expect": 5, "look_alikes": 6, "decide": 4, "wear": 2, "export": 2, "renew_gallery": 1, "drop_gallery": 0.5,
    "come_to_gate": 3, "review": 2, "lift": 2, "open_pair": 2, "end_sign_in": 0.3,
    "intrude": 1, "bring_morph": 4, "pass_time": 2, "mistime": 2, "rotate": 1.5, "end_moves": 1, "search_audit": 0.5, "prune_audit": 1,
    "stage": 1, "cut_over": 1, "roll_back": 0.5, "drop_second": 1, "drop_first": 0.5, "hold_second": 1, "await_second": 1,
    "cut": 1, "heal": 2, "change_node": 1, "end_backup": 2, "fill_disk": 1, "starve": 0.5,
    "set_id_rule": 1, "walk": 1, "show_passport": 0.5, "revoke": 0.5, "change_policy": 0.4, "withdraw_threshold": 0.2,
}
# These start daemons or programs, or write much. In one process, each costs as much as ten other steps or more.
COSTLY = {
    "pause": 3, "kill": 3, "promote": 2.5, "upgrade": 1, "expect_many": 1, "dump_and_load": 0.5,
    "back_up": 1.5, "copy_file": 0.5, "spoil_backup": 0.7, "restore": 0.4, "restore_follower": 0.8, "restore_leader": 0.7, "rebuild": 0.5,
    "change_pages": 0.3, "crowd_out_backup": 0.3, "scatter_pictures": 0.1, "flip": 1.5, "ruin": 0.3,
    "bend_header": 0.6, "lose_page": 0.4, "salvage_all": 0.3,
    "accept_threshold": 1.5, "calibrate": 0.5, "lose_and_replay": 1.2,
}
TABLES = ("galleries", "subjects", "tail", "segments", "images", "holds", "items", "changes", "requests")
SERIES = {"twins": 10, "overtaking": 5, "morph": 5, "verdict": 4, "waiting": 10, "disguise": 2, "two_ids": 5,
          "lost_link": 0.4, "snapshot": 0.4, "ruins": 0.1, "crowd": 0.2}


class Chance(random.Random):
    def __init__(self, seed, costly=0.2):
        super().__init__(seed)
        weights = {**WEIGHTS, **{name: costly * weight for name, weight in COSTLY.items()}}
        # Each game favours other steps, so that rare ones also come in series.
        self.names, self.weights = list(weights), [weight * self.choice((0.3, 1, 1, 3)) for weight in weights.values()]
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

    def arrive(self, subject, face, captured):
        return "enrol", PEOPLE, subject, "e%d" % self.randrange(40), face, "arrival", captured, 0, "newest", False, "Enrol"

    def twins(self, model):
        """A new pair of look-alikes meets a cut-over, or a follower that is away."""
        one, other = self.sample(("A1", "A2", "A3"), 2)
        twins = [("erase", PEOPLE, one), self.arrive(one, "P3", 4), self.arrive(other, (0, self.score()), 30), ("look_alikes", one, other, False)]
        if model.second_model != "alone" and self.random() < 0.5:
            return [*twins, ("stage",), ("cut_over",)]
        return [*twins, ("heal",), ("pause", "SIGTERM"), *(self.arrive(one, (0, self.score()), 10 * n) for n in (1, 2)), ("heal",)]

    def overtaking(self, _):
        """An encounter or the leader changes before the second model has seen its picture."""
        arrival = self.arrive("B1", "P1", 32)
        whose = arrival[1:4]
        change = self.choice((("set_expiry", *whose, 2), ("move", *whose, "B2", "plain"), ("merge", PEOPLE, "B1", "B2", "plain"),
                              ("spread", *whose, [GALLERIES[1]], "plain"), ("promote", "SIGTERM")))
        return [("stage",), ("roll_back",), ("await_second",), ("hold_second",), arrival, change, ("await_second",)]

    def morph(self, _):
        """Something happens to the two people of a morph's case."""
        return [self.arrive("A1", (0, self.score()), 30), self.arrive("B1", (1, self.score()), 30), "bring_morph",
                *self.sample(("merge", "move", "hold", "erase", "decide", "export", "pass_time"), 4)]

    def verdict(self, _):
        """Two captures lead to an adverse finding, and then something happens to its subject."""
        capture, finding = ("come_to_gate", PEOPLE, self.subject(PEOPLE), self.choice(GATES)), ("decide", PEOPLE, "DIFFERENT")
        return [capture, capture, finding, finding, *self.sample(("merge", "move", "erase", "export", "review", "pass_time", "lift"), 3)]

    def waiting(self, _):
        """The register changes while a write waits for its verdict."""
        face, captured = self.face("A1")
        is_searched = self.random() < 0.5
        write = "enrol", PEOPLE, "B1", "e%d" % self.randrange(40), face, "card", captured, self.randrange(3), "careful", is_searched, "Enrol"
        return [self.arrive("A1", (0, self.score()), 30), self.arrive("B1", (1, self.score()), 30), write,
                *self.sample(("merge", "move", "erase", "hold", "pass_time", "rotate", "kill", "set_status"), 2),
                *[("decide", PEOPLE, "DIFFERENT")] * is_searched, ("decide", PEOPLE, "SAME"), write]

    def disguise(self, _):
        """A duplicate applies again, with a face that the search does not find."""
        def apply(subject, person, purpose):
            return "enrol", GALLERIES[1], subject, "e%d" % self.randrange(40), (person, self.score()), "card", 30, 0, purpose, purpose == "careful", "Enrol"
        return [("erase", GALLERIES[1], "B1"), apply("A1", 0, "plain"), apply("B1", 0, "careful"), apply("B1", 2, "careful")]

    def two_ids(self, _):
        """Something happens to the two ids of a pair, before the verdict and after it."""
        one, other = self.sample(("A1", "A2", "A3"), 2)
        opening = "open_pair", PEOPLE, one, other
        changes = [("merge", PEOPLE, *self.sample((one, other), 2), self.choice(("plain", "newest"))), opening, ("lift", PEOPLE, one),
                   self.arrive(other, "P3", 34), ("review", PEOPLE, self.choice(("SAME", "DIFFERENT"))), "erase", "pass_time", "kill", "export"]
        return [("erase", PEOPLE, one), ("erase", PEOPLE, other), self.arrive(one, "P0", 11), self.arrive(other, "P3", 24), opening,
                self.choice(changes), ("decide", PEOPLE, self.choice(("SAME", "SAME", "DIFFERENT"))), *self.sample(changes, 3), opening]

    def lost_link(self, _):
        return ["back_up", "spoil_backup", "enrol", "restore"]

    def snapshot(self, _):
        return ["copy_file", "erase", ("restore_leader", 1)]

    def ruins(self, _):
        return [("ruin", True, "subjects", False), ("ruin", True, "tail", True)]

    def crowd(self, _):
        """A large batch comes during a long rotation, and the saved survey has to outlast what follows."""
        return [("roll_back",), ("drop_second",), ("gather_crowd",), ("list_during_rotation",), "resume_survey",
                self.choice(("restore", "upgrade", "promote", "dump_and_load", "stage")), ("end_moves",), "resume_survey", ("disperse_crowd",)]

    def step(self, model):
        """A series has steps that single draws would hardly ever bring together. A bare name there gets drawn arguments."""
        if not self.planned and self.random() < 0.015:
            self.planned = getattr(self, self.choices(list(SERIES), SERIES.values())[0])(model)
        step = self.planned.pop(0) if self.planned else self.choices(self.names, self.weights)[0]
        return self.single(step, model) if isinstance(step, str) else step

    def steps(self, game, count):
        return (self.step(game.model) for _ in range(count))

    def tour(self, game):
        """Every kind of step and every series once, with enrolments between them."""
        names = [*self.names, *SERIES, *["enrol"] * 20]
        self.shuffle(names)
        for name in ["enrol"] * 10 + names:
            self.planned = getattr(self, name)(game.model) if name in SERIES else [name]
            while self.planned:
                yield self.step(game.model)

    def lost_write(self, model):
        """A write that erases, protects or holds."""
        name = self.choice(("erase", "delete", "set_status", "look_alikes", "come_to_gate", "hold", "release") * 2
                           + ("lift", "end_sign_in", "revoke", "accept_threshold", "withdraw_threshold"))
        step = self.single(name, model)
        return {"set_status": (*step[:4], False, "plain"), "come_to_gate": ("find_impostor", *step[1:3])}.get(name, step)

    def single(self, name, model):
        if name == "lose_and_replay":
            return name, [self.lost_write(model) for _ in range(self.randint(3, 9))]
        if name == "mistime":
            return name, self.choice((150, 150, -3650)), self.single(self.choice(("enrol", "enrol", "set_expiry", "expect")), model)
        gallery, of_leader, age = self.gallery(), self.random() < 0.6, self.randint(1, 3)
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
            "expect_many": (self.choice((0, 2000)), self.choice((0, 300, 300, 300, 1100, 2400)), self.choice((0, 50000, 700000, 1300000))),
            "intrude": (self.choice(LISTS),),
            "bring_morph": self.sample(range(2), 2),
            "look_alikes": (person, other, self.random() < 0.1),
            "open_pair": (*whose, target),
            "decide": (gallery, self.choice(("SAME", "DIFFERENT", "DIFFERENT"))),
            "review": (gallery, self.choice(("SAME", "DIFFERENT"))),
            "come_to_gate": (*whose, self.choice(GATES)),
            "lift": (gallery, self.subject(gallery, {referred for referred, _ in held.referrals.values()})),
            "wear": (person, self.choice((0, 0, self.score()))),
            "export": (gallery, anybody),
            "search_audit": (gallery, anybody),
            "set_id_rule": (gallery, not held.ignores_hyphens),
            "walk": (gallery, self.randrange(PERSONS), self.choice(("", *sorted(set(held.lists) & set(LISTS))))),
            "show_passport": (self.randrange(2), self.choice(("P1", "P3")), self.random() < 0.3),
            "accept_threshold": (self.choice(sorted(PICTURES)),),
            "revoke": (self.random() < 0.2,),
            "change_policy": (self.choice(("admin", "second", "second")),),
            "renew_gallery": (GALLERIES[1],),
            "drop_gallery": (self.choice(GALLERIES),),
            **dict.fromkeys(("upgrade", "fill_disk", "starve", "resume_survey"), (of_leader,)),
            **dict.fromkeys(("restore_follower", "restore_leader", "rebuild"), (age,)),
            "flip": (of_leader, self.choice(TABLES), self.randrange(1, 1 << 30)),
            "bend_header": (of_leader, self.randrange(1 << 30)),
            "lose_page": (self.randrange(1 << 30), self.random() < 0.5),
            "salvage_all": (self.randrange(1 << 30),),
            "ruin": (of_leader, self.choice(("subjects", "tail")), self.random() < 0.3),
            "back_up": (self.random() < 0.6,),
            "spoil_backup": (age, self.choice((0, self.randrange(1000) / 1000))),
            "change_pages": (self.choice((16384, 32768)),),
            "kill": (self.randrange(6),),
            "rotate": (gallery, self.choice((None, 0, 1, 3))),
            "pause": (self.choice(("SIGTERM", "SIGKILL")),),
            "cut": (self.choice((0, 0, 1500, 6000, 20000)),),
            "promote": (self.choice(("", "SIGTERM", "SIGKILL")),),
        }.get(name, ())
