#!/usr/bin/python3 -B
# Needs: data, modules, sface
# Build: release
# Pack: sface
"""The budget of honest travellers: London's people get through every transaction of config/hongkong.yaml, as it is shipped."""
import collections
import glob
import itertools
import unittest

from border import BUDGETS, THROUGH, Border, scene, taken, word
from casework import DECIDED, DIFFERENT, SAME, Officer, awaited, verdict
from harness import DATA
from served import read

FACES = DATA + "/faces"
# Both studio portraits of these people look about as live as the default threshold, and they have no third. They must be invited to try again.
BORDERLINE = ("london009", "london081", "london105", "london121")


class JourneysTest(Border):
    def test_budgets(self):
        self.fill(self.office.extracts(read(path)) for path in sorted(glob.glob(FACES + "/lfw_dev/*/*_0001.jpg"))[:150])
        people = list(self.sitters(FACES + "/london"))
        self.assertEqual(len(people), 50)
        stopped, strangers = collections.defaultdict(dict), []
        for at, who in enumerate(people):
            # Every other traveller has a queue behind them.
            if at % 2:
                queue = [(people[at - back].gate[0][0], 1 / (back + 1), x) for back, x in ((1, 220), (2, 1050))]
                who = who._replace(counter=[[scene(*queue, (who.counter[0][0], 1, 640))], *who.counter[1:]])
            own, other = self.journey(who, people[at - 1] if at % 5 == 0 else None)
            for name, tries in own.items():
                waits = who.person in BORDERLINE and tries[-1] == "PRESENTATION_ATTACK" and tries.may_go_on
                stopped[name].update({} if tries[-1] == THROUGH or waits else {who.person: tries[-1]})
            strangers += [(who.person, name) for name, tries in other.items() if THROUGH in tries]
        self.assertEqual((set(stopped), strangers), (set(BUDGETS), []))
        for name, budget in BUDGETS.items():
            with self.subTest(name):
                self.assertGreaterEqual(len(people) - len(stopped[name]), round(budget * len(people), 6), stopped[name])

    def test_from_whole_frames_to_a_verdict(self):
        """A stranger tries a visitor's papers until an officer decides. Then an officer must see the visitor, too."""
        visitor, stranger = itertools.islice(self.sitters(FACES + "/london"), 2)
        officer = Officer(self.next("officer"), "", 0, "casework")

        def frame(visit):
            return taken(scene((visit[0][0], 1, 960), size=(1920, 1080)))

        self.assertEqual(word(self.next("arrival-counter").enrols("arrival", "arrivals", "visitor", frame(visitor.counter))), THROUGH)
        for who, words, finding in (stranger, ["NO_MATCH"] * 5 + ["ATTEMPTS_EXCEEDED"], DIFFERENT), (visitor, ["ATTEMPTS_EXCEEDED"], SAME):
            gate = self.next("echannel-departure")
            answers = [gate.verifies("departure", "arrivals", "visitor", [frame(who.gate) for _ in range(3)]) for _ in words]
            self.assertEqual([word(answer) for answer in answers], words)
            case = answers[-1].case_id
            waiting = awaited(gate, case, "departure")
            self.assertEqual(officer.next(), case)
            for which, subject in ("CASE_PICTURE_CAPTURE", ""), ("CASE_PICTURE_ON_FILE", "visitor"):
                self.assertEqual(officer.ask("GetCasePicture", case, picture=which, subject_id=subject, for_display=True).data[:2], b"\xff\xd8")
            officer.ask("DecideCase", case, finding=finding)
            self.assertEqual(verdict(waiting), (DECIDED, finding))
        # The second verdict has given the attempts back, but only a senior ends the first finding.
        self.assertEqual(word(gate.verifies("departure", "arrivals", "visitor", frame(visitor.gate))), "EARLIER_FINDING")


if __name__ == "__main__":
    unittest.main(verbosity=2)
