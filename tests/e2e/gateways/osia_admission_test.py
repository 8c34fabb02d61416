#!build/venv/bin/python3 -B
"""Writes through OSIA that the service refers: what the client is told, and what the galleries have before and after the verdict."""
import os
import time
import unittest

import support  # noqa: F401
from casework import DIFFERENT, FAY, GWEN, SAME, Officer
from osia import Osia, Receiver
from served import retaken

BOTH = ["people", "others"]
POLICY = Osia.policy.replace("target_fpir: 0.1\n    gallery_size: 100", "target_fpir: 0.002\n    gallery_size: 10")
CASES = "    cases: {open: [refer, duplicate, faces_differ], second_officer: [], keep: 1h, refer_for: 1h}\n"
RULES = """    attempts: {limit: 2, window: 1h}
    max_reference_age: {0: 2y, 18: 10y}
  - {name: desk, legal_basis: test, classes: [admin], operations: [cases], officers: stated, galleries: ["*"], priority: bulk}
galleries:
  people: {standing: cards, erase_rank: 3, duplicate_check: new_subjects}
  others: {standing: permits, duplicate_check: new_subjects}
"""


def told(answer):
    return answer.status, answer.reason, answer.headers["Biomatch-Write"]


class Admission(Osia):
    policy = POLICY + CASES + RULES

    def create(self, person, face, *galleries, at="1", **query):
        query.setdefault("transactionId", "t")
        return self.ask("POST", f"persons/{person}/encounters/{at}", self.encounter(face, galleries=galleries or ["people"]), **query)

    def has(self, person):
        answer = self.ask("GET", f"persons/{person}/encounters")
        return {} if answer.status == 404 else {one["encounterId"]: one["galleries"] for one in answer.json}

    def settle(self, answer, finding):
        Officer(self.office, "Chan", 1).settle(answer.headers["Biomatch-Case"], finding)

    def verify(self, person, face):
        return self.ask("POST", "verify/people/" + person, {"biometricData": self.face(face)})


class VerdictTest(Admission):
    def test_a_duplicate_is_judged_in_each_gallery(self):
        def send():
            return self.ask("POST", "persons", self.encounter(FAY, galleries=BOTH), transactionId="t")
        self.assertEqual(self.create("fay", FAY, *BOTH).status, 200)
        first = send()
        self.assertEqual(told(first), (400, "DUPLICATE", "WAITING"))
        self.assertIn("enrolled under another id", first.json["message"])
        self.settle(first, DIFFERENT)
        second, again = send(), send()
        self.assertEqual([told(second), told(again)], [(403, "DUPLICATE", "WAITING")] * 2)
        self.assertEqual(again.headers["Biomatch-Case"], second.headers["Biomatch-Case"])
        self.settle(second, DIFFERENT)
        self.assertEqual(len(self.ask("GET", "galleries/others").json), 2)
        made = send()
        self.assertEqual((told(made), send().json), ((200, None, None), made.json))
        person = made.json["personId"]
        self.assertEqual(self.has(person), {made.json["encounterId"]: BOTH})
        self.ask("DELETE", "persons/" + person)
        self.assertEqual((told(send()), self.has(person)), ((400, "DUPLICATE", None), {}))

    def test_a_confirmed_duplicate_leaves_the_first_gallery(self):
        self.create("fay", FAY, "others")
        self.settle(self.create("alias", FAY, *BOTH), SAME)
        for transaction in ("t", "another"):
            self.assertEqual(told(self.create("alias", FAY, *BOTH, transactionId=transaction)), (403, "DUPLICATE", None))
            self.assertEqual(self.has("alias"), {})
        self.assertEqual(told(self.create("alias", FAY, *BOTH)), (403, "ANSWER_ERASED", None))

    def test_another_face(self):
        def update():
            return self.ask("PUT", "persons/fay/encounters/1", self.encounter(GWEN), transactionId="t")
        self.create("fay", FAY)
        self.assertEqual(told(update()), (400, "FACES_DIFFER", "WAITING"))
        self.settle(update(), SAME)
        self.assertTrue(self.verify("fay", GWEN).json["decision"])
        self.assertEqual(told(update()), (200, None, None))
        self.settle(self.create("fay", self.ada[0], at="2"), DIFFERENT)
        self.assertEqual(told(self.create("fay", self.ada[0], at="2")), (400, "FACES_DIFFER", None))
        self.assertRegex(" ".join(sorted(self.has("fay"))), r"^1 former-\w+$")
        for path in "persons/fay", "persons/fay/encounters/1":
            self.assertEqual(told(self.ask("DELETE", path)), (403, "CASE_RANK", None))

    def test_a_merge_begins_in_the_gallery_that_can_refuse_it(self):
        def merge():
            return self.ask("POST", "persons/gwen/merge/fay", transactionId="t")
        self.create("fay", FAY, *BOTH)
        self.create("gwen", GWEN, "others", at="2")
        self.assertEqual((told(merge()), self.has("fay")), ((403, "FACES_DIFFER", "WAITING"), {"1": BOTH}))
        self.settle(merge(), SAME)
        self.assertEqual([merge().status, merge().status], [204, 204])
        self.assertEqual((self.has("fay"), self.has("gwen")), ({}, {"1": BOTH, "2": ["others"]}))

    def test_a_referred_person(self):
        self.create("fay", FAY)
        self.assertEqual([bool(self.verify("fay", face).headers["Biomatch-Case"]) for face in (GWEN, GWEN, retaken(GWEN))], [False, False, True])
        write = self.create("fay", FAY, at="2")
        self.assertEqual(told(write), (400, "EARLIER_FINDING", "WAITING"))
        search = self.ask("POST", "identify/people", {"filter": {}, "biometricData": self.face(FAY)})
        for answer in (write, search):
            self.assertIn("refers this subject", answer.json["message"])
        self.settle(write, SAME)
        self.assertEqual((len(self.has("fay")), self.verify("fay", FAY).json["decision"]), (2, True))

    def test_a_reference_has_the_longest_limit(self):
        for person, face, years, reason in (("fay", FAY, 5, None), ("gwen", GWEN, 11, "REFERENCE_TOO_OLD")):
            data = [{**self.face(face)[0], "captureDate": f"{time.gmtime().tm_year - years}-01-01T00:00:00Z"}]
            self.ask("POST", f"persons/{person}/encounters", self.encounter(biometricData=data))
            answer = self.verify(person, face)
            self.assertEqual((answer.json["decision"], answer.reason), (not reason, reason))


class NoCasesTest(Admission):
    policy = POLICY + "    supersede: true\n" + RULES

    def test_a_refused_encounter_is_erased_unless_it_has_replaced_another(self):
        self.create("fay", FAY, "others")
        self.assertEqual((told(self.create("alias", FAY, *BOTH)), self.has("alias")), ((403, "DUPLICATE", None), {}))
        self.create("alias", FAY, at="2")
        self.assertEqual((self.create("alias", FAY, *BOTH, at="3").status, self.has("alias")), (403, {"3": ["people"]}))


class CallbackTest(Admission):
    def osia_configuration(self):
        self.receiver = Receiver(self)
        os.mkdir(self.path("tasks"))
        self.cert("key", self.path("tasks.key"))
        return super().osia_configuration() + f"callbacks:\n  allow: {self.receiver.url}\n  path: tasks\n  key: tasks.key\n"

    def test_a_callback_gets_the_case(self):
        self.create("fay", FAY)
        self.create("twin", FAY, callback=self.receiver.url)
        self.assertEqual((self.receiver.wait(1)[3], self.receiver.headers["Biomatch-Write"]), ("DUPLICATE", "WAITING"))
        self.settle(self.receiver, DIFFERENT)
        self.create("twin", FAY, callback=self.receiver.url)
        self.assertEqual(self.receiver.wait(2)[3:], (None, {"personId": "twin", "encounterId": "1"}))


if __name__ == "__main__":
    unittest.main(verbosity=2)
