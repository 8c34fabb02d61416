#!build/venv/bin/python3 -B
# Needs: data, sface
# Build: release
# Pack: sface
# Workers: real
"""How many of London's 50 people each transaction of config/hongkong.yaml stops. Some miss their budget: see docs/accuracy.md."""
import collections
import glob
import itertools
import unittest

import support  # noqa: F401
from border import BUDGETS, THROUGH, Border, scene, taken, word
from casework import DECIDED, DIFFERENT, SAME, Officer, awaited, verdict
from harness import DATA
from served import read

FACES = DATA + "/faces"
# The measured numbers of people whom liveness refuses in both tries. They have no third portrait.
NOT_LIVE = collections.Counter({"departure": 2, "registration": 1, "registered departure": 1, "vehicle": 2, "card collection": 1, "passport kiosk": 2})
# Each search of a transaction may refer one person: it aims at 1 %, and its 8-bit templates differ between processors.
# Without VNNI, both searches for morphs refer one, and those for duplicates nobody.
SEARCHES = collections.Counter({"registration": 2, "first card application": 1, "passport kiosk": 1})


class JourneysTest(Border):
    def test_measured_counts(self):
        self.fill(self.office.extracts(read(path)) for path in sorted(glob.glob(FACES + "/lfw_dev/*/*_0001.jpg"))[:150])
        people = list(self.sitters(FACES + "/london"))
        self.assertEqual(len(people), 50)
        played, stopped, strangers = set(), [], []
        for at, who in enumerate(people):
            # Every other traveller has a queue behind them.
            if at % 2:
                queue = [(people[at - back].gate[0][0], 1 / (back + 1), x) for back, x in ((1, 220), (2, 1050))]
                who = who._replace(counter=[[scene(*queue, (who.counter[0][0], 1, 640))], *who.counter[1:]])
            own, other = self.journey(who, people[at - 1] if at % 5 == 0 else None)
            played.update(own)
            stopped += [(name, who.person, tries) for name, tries in own.items() if tries[-1] != THROUGH]
            strangers += [(who.person, name) for name, tries in other.items() if THROUGH in tries]
        self.assertEqual((played, strangers), (set(BUDGETS), []))
        not_live, referred = collections.Counter(), collections.Counter()
        for name, person, tries in stopped:
            # Liveness must invite a further try, and a search must not.
            self.assertEqual(tries.may_go_on, tries[-1] == "PRESENTATION_ATTACK", (name, person, tries))
            (not_live if tries.may_go_on else referred)[name] += 1
        self.assertLessEqual(not_live, NOT_LIVE, stopped)
        self.assertLessEqual(referred, SEARCHES, stopped)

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
        # The second verdict has freed the visitor, but not the stranger.
        self.assertEqual(word(gate.verifies("departure", "arrivals", "visitor", frame(visitor.gate))), THROUGH)
        self.assertEqual(word(gate.verifies("departure", "arrivals", "visitor", frame(stranger.gate))), "EARLIER_FINDING")


if __name__ == "__main__":
    unittest.main(verbosity=2)
