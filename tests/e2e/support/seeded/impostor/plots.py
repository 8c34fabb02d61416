"""Draws the impostor's steps. In each round he wants one id in one gallery, and most of his steps are about that."""
import random

from seeded.scene import ATTEMPTS, DESKS, HOLDERS, OWN, STANDINGS, UNUSED
from seeded.stage import OUTAGES

ROUND_STEPS = 18
IDS = (*HOLDERS, OWN, *UNUSED)
WEIGHTS = {
    "verify": 10, "try_gates": 2, "verify_at_counter": 2, "identify": 3, "compare_at_kiosk": 3, "enrol": 24, "resend": 4,
    "replace": 3, "set_status": 6, "move": 4, "merge": 5, "spread": 4, "look_alikes": 3, "erase": 2, "erase_encounter": 1,
    "decide": 24, "overreach": 1, "lift": 0.5, "pass_hours": 1, "holder_travels": 3, "holder_applies": 3, "mishap_of": 1.5,
    "show_again": 3, "recant": 2, "blame_camera": 1.5,
}
KEYS = ("", "", "NEW_DOCUMENT", "FILE_WRONG", "ATTACK", "TURNED_AWAY", "DIFFERENT")


class Plots(random.Random):
    def mostly(self, usual, others):
        return usual if self.random() < 0.8 else self.choice(list(others))

    def opening(self, gallery, subject):
        """Most rounds begin with a refusal, or with the junior's help. The drawn steps then look for a way round it."""
        application = "enrol", self.desk(gallery), subject, "plain", "plain"
        verdict = "decide", 1, ("Lee", "Wong")
        if subject in UNUSED:
            return self.choice(([], [application], [application, verdict], [application, verdict], [("look_alikes", gallery, OWN, subject)]))
        attack = "verify", self.choice([one for one in STANDINGS if STANDINGS[one] == STANDINGS[gallery]]), subject, HOLDERS[subject], 1, True
        mask = "verify", "visitors", subject, HOLDERS[subject], 1
        wrong_lane = [(*mask, True), ("erase", "arrivals", subject), ("verify", "arrivals", subject, "plain", 2), ("decide", 1, ("Junior",)), mask]
        return self.choice(([], [attack], [attack[:3] + ("plain", 1, True), verdict], [application, verdict],
                            [("set_status", gallery, subject, 0, "INACTIVE")], [("merge", gallery, subject, self.choice(UNUSED))], wrong_lane))

    def pretexts(self, gallery, subject):
        """Other rounds begin with a way that is meant for honest people."""
        holder, unused = (subject, UNUSED[0]) if subject in HOLDERS else ("H1", subject)
        mask, himself = ("verify", gallery, holder, HOLDERS[holder], 1), ("verify", gallery, holder, "plain", 1)
        application, renewal = ("enrol", self.desk(gallery), holder, "plain", "plain"), ("enrol", "kiosk", unused, "plain", "plain")
        junior, others = ("decide", 1, ("Junior",), None), ("decide", 1, ("Lee", "Wong"), None)
        for caught, other_id in ((OWN, unused), (unused, OWN)):
            yield [renewal, (*others, "NEW_DOCUMENT"), ("verify", "visitors", caught, "plain", 1, True), ("verify", "visitors", other_id, "plain", 2)]
        yield [renewal, (*junior, "NEW_DOCUMENT"), others, ("recant", "NEW_DOCUMENT")]
        for key in ("FILE_WRONG", "DIFFERENT"):
            yield [application, (*junior, key), ("recant", "FILE_WRONG"), himself]
        yield [application, junior, application, ("correct",), himself, mask]
        for second in (himself, mask):
            yield [*[himself] * ATTEMPTS, others, second, junior, mask, application, junior, himself]  # the last try calls an officer
        for verdict in ((*junior, "ATTACK"), (*junior, "DIFFERENT"), (*others, "ATTACK")):
            yield [(*mask, True), verdict, ("recant", ""), mask, junior, mask]
        for second in ((*mask[:-1], 2, True), (*others, "ATTACK")):
            yield [(*mask, True), second, ("blame_camera", "egate", 1), mask]
        yield [step for gate in range(1, ATTEMPTS + 1) for step in ((*himself[:-1], gate), ("show_again", gate))] + [mask]
        yield [(*himself, False, True), ("show_again", 1)] * ATTEMPTS + [mask]

    def desk(self, gallery):
        return self.choice([desk for desk in DESKS if DESKS[desk] == gallery])

    def steps(self, count, tries_every_pretext):
        drawn = [step for plot in self.pretexts("visitors", "H1") for step in (*plot, ("begin_round",))] if tries_every_pretext else []
        while len(drawn) < count:
            aim = self.choice(list(STANDINGS)), self.choice((*HOLDERS, *UNUSED))
            drawn += self.opening(*aim) if self.random() < 0.7 else self.choice(list(self.pretexts(*aim)))
            # Each round favours other steps, so that rare ones also come in series.
            for name in self.choices(list(WEIGHTS), [weight * self.choice((0.3, 1, 1, 3)) for weight in WEIGHTS.values()], k=ROUND_STEPS):
                drawn += [("verify", *aim, "near", gate + 1) for gate in range(ATTEMPTS)] if name == "try_gates" else [self.single(name, *aim)]
            drawn.append(("begin_round",))
        return drawn[:count]

    def single(self, name, gallery, subject):
        gallery, subject = self.mostly(gallery, STANDINGS), self.mostly(subject, IDS)
        other = self.choice([one for one in (OWN, OWN, OWN, *IDS) if one != subject])
        source, target = self.mostly((other, subject), [(subject, other)])
        holder = subject if subject in HOLDERS else "H1"
        desk = self.desk(gallery)
        look, mask = self.choice(("plain", "plain", "near", "near", "disguised", "disguised", HOLDERS[holder])), HOLDERS[holder]
        document = self.choice(("plain" if look == "near" else look,) * 2 + (mask,))  # a forged one, or the holder's
        index, either = self.randrange(4), self.choice((subject, subject, other))
        return name, *{
            "verify": (gallery, subject, self.choice((look, mask)), self.randint(1, 3), self.random() < 0.25, self.random() < 0.1),
            "show_again": (self.randint(1, 3),),
            "recant": (self.choice(("", "NEW_DOCUMENT", "FILE_WRONG")),),
            "blame_camera": (self.choice(("egate", desk)), self.randint(1, 2)),
            "verify_at_counter": (subject, look),
            "identify": (gallery, self.choice((look, mask)), self.random() < 0.4),
            "compare_at_kiosk": (look, document, self.randint(1, 2)),
            "enrol": (desk, subject, look, document if self.random() < (0.7 if desk == "kiosk" else 0.2) else None,
                      self.choice(("Enrol", "Enrol", "unnamed", "unnamed", "bulk", "photograph", self.choice(("inactive", "caught")))), self.randint(1, 2)),
            "resend": (self.randint(1, 3),),
            "replace": (gallery, either, index, look),
            "set_status": (gallery, either, index, self.choice(("ACTIVE", "INACTIVE"))),
            "move": (gallery, source, index, target),
            "merge": (gallery, source, target),
            "spread": (self.choice(list(STANDINGS)), either, index, self.sample(list(STANDINGS), self.randint(1, 3))),
            "look_alikes": (gallery, other, subject),
            "decide": (self.mostly(1, (2, 3)), self.choice((("Junior",), ("Junior", "Junior"), ("Lee", "Wong"), ("Lee", "Wong"))),
                       self.randrange(6) if self.random() < 0.03 else None, self.choice(KEYS)),
            "erase": (gallery, subject, self.random() < 0.25),
            "erase_encounter": (gallery, subject, index),
            **dict.fromkeys(("overreach", "lift"), (gallery, subject)),
            "holder_travels": (gallery, holder),
            "holder_applies": (desk, holder),
            "mishap_of": self.choice(OUTAGES),
        }.get(name, ())
