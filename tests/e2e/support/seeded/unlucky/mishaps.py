"""The steps of the unlucky traveller's game. Any sequence of them can be played.

Ada is a registered visitor, and travels with Hana. In each step she has one mishap, and then she shows her passport at every place.
She may need officers at one place, and at none if the mishap has not called for any. Her next journey is unaided. Her record stays
through a round, so each mishap meets what the earlier ones have left.
"""
import collections

from messages import common
from seeded.dials import dials
from seeded.reads import goes_on
from seeded.unlucky.border import PLACES, Border

REPEATS = 5  # more than the attempts
YEAR = 365 * 86400
UNREGISTERED = ("arrival", "departure")
# An id whose holder has to be free after so many visits to a desk. Without places, the step's own route counts.
Promise = collections.namedtuple("Promise", "subject visits places", defaults=[()])


class Journeys(Border):
    def begin_round(self):
        super().begin_round()
        self.ada, self.hana, self.twin = self.issue("ada"), self.issue("hana"), None
        for gallery in ("arrivals", "visitors"):
            self.put_on_file(gallery, self.ada, "ada")
            self.put_on_file(gallery, self.hana, "hana")

    def travel(self, subject, visits, places):
        person, stops = self.holders[self.id(subject)], []
        for place in places:
            call = self.present(place, subject, person, 2)
            if not goes_on(call.answer):
                stops.append(self.describe(call))
                assert len(stops) <= visits, "%s needs officers too often: %s" % (person, ", then ".join(stops))
                assert self.passes(call), "truthful officers cannot help %s after %s" % (person, stops[-1])

    def suffer(self, mishap, route, outage=None):
        """An endpoint counts a face's failures, so each mishap is in another hall. A daemon's outage comes before the visit."""
        self.hall += 1
        promises = getattr(self, mishap[0])(*mishap[1:])
        if outage:
            self.await_log()
            self.settle()
            self.play(outage)
            self.await_log()
        for subject, visits, places in promises:
            self.travel(subject, visits, (places or route) * (1 + visits))
        self.check_register(self.site())

    def pass_hours(self):
        self.settle()
        dials.shift_ms += 2 * 3600 * 1000

    def is_stopped(self, call, sees_officer=True):
        assert not (self.passes(call) if sees_officer else goes_on(call.answer)), "the wrong person goes on"

    def case_of(self, call):
        assert call.answer.next.step == common.STEP_WAIT_FOR_CASE, "no case follows " + self.describe(call)
        return call.answer.next.case_id


class Documents(Journeys):
    def renew(self, keeps_both):
        """With two nationalities, she goes on using both passports."""
        old, self.ada = self.ada, self.issue("ada")
        self.travel(self.ada, 1, PLACES)
        if not keeps_both:
            self.need("DeleteSubject", **self.at("registrar"), **self.whose("visitors", old))
        return [Promise(self.ada, 0)] + [Promise(old, 0)] * keeps_both

    def announce_renewal(self):
        old, self.ada = self.ada, self.issue("ada")
        self.need("MergeSubjects", **self.at("registrar"), **self.whose("visitors", old), target_subject_id=self.id(self.ada))
        return [Promise(self.ada, 0, tuple(PLACES))]

    def swap(self, place, sees_officer):
        for subject, look in ((self.ada, "hana"), (self.hana, "ada")):
            self.is_stopped(self.present(place, subject, look), sees_officer)
        return [Promise(self.ada, 1), Promise(self.hana, 1)]

    def mistype(self, sees_officer):
        """Hana shows her own passport, and the counter types Ada's number."""
        self.is_stopped(self.present("arrival", self.ada, "hana", document={"picture": self.capture("hana")}), sees_officer)
        return [Promise(self.hana, 0), Promise(self.ada, 1)]

    def find_number_taken(self, meets_gate):
        """The same happens before her first arrival with that passport, so Hana is on file.

        A gate's officer sees no document, and withdraws the finding when she shows it at the desk."""
        subject = self.issue("ada")
        self.assertTrue(self.passes(self.present("arrival", subject, "hana", document={"picture": self.capture("hana")})))
        if meets_gate:
            call = self.present("departure", subject, "ada")
            self.is_stopped(call)
            self.correct(self.case_of(call), "Lee", "UNDECIDED")
        return [Promise(subject, 1, UNREGISTERED)]

    def take_wrong_lane(self):
        subject = self.issue("ada")
        self.travel(subject, 0, ["arrival"])
        call = self.present("lane", subject, "ada")
        self.is_stopped(call)
        self.decide(call.answer.case_id)
        return [Promise(subject, 0, UNREGISTERED[::-1])]

    def show_old_passport(self):
        """She is nine, and her passport is three years old."""
        subject = self.issue("ada")
        call = self.present("arrival", subject, "ada", age={"years": 9},
                            document={"picture": self.capture("ada"), "captured_at": {"seconds": self.began - 3 * YEAR}})
        assert self.case_of(call) and self.passes(call), "a child cannot arrive"
        return [Promise(subject, 0, ("departure",))]

    def lose_passport(self, place, is_forged, sees_officer):
        """The impostor tries it, perhaps with his own picture in it. He tries again once she is free."""
        def steal():
            self.is_stopped(self.present(place, self.ada, "near", 3, document=is_forged and {"picture": self.capture("plain")}), sees_officer)
        steal()
        self.travel(self.ada, 1, PLACES)
        steal()
        return [Promise(self.ada, 1)]


class Faces(Journeys):
    def meet_twin(self):
        visits, self.twin = int(not self.twin), self.twin or self.issue("twin")
        return [Promise(self.twin, visits, tuple(PLACES)), Promise(self.ada, 0)]

    def change_face(self):
        """An officer lets her pass, and the office learns that she needs a new picture."""
        subject = self.issue("ada")
        self.travel(subject, 0, ["arrival"])
        self.assertTrue(self.passes(self.present("departure", subject, "changed")))
        self.until(lambda: not self.site().has_backlog("renewals"), "the renewal")
        listed = self.answer(self.site(), "ListRenewals", gallery="arrivals").renewals
        assert self.id(subject) in [one.subject_id for one in listed], "a changed face is not listed for renewal"
        self.assertTrue(self.passes(self.present("arrival", subject, "changed", document={"picture": self.capture("changed")})))
        self.assertTrue(goes_on(self.present("departure", subject, "changed").answer))
        return []


class Machines(Journeys):
    def meet_faulty_camera(self, place, remedy):
        """It reports attacks. They wait for an officer, or leave; or a senior undoes the camera's work."""
        calls = []
        for subject, look in (self.ada, "ada"), (self.hana, "hana"):
            calls.append(call := self.present(place, subject, look, 4, is_caught=True))
            assert remedy != "wait" or (self.case_of(call) and self.passes(call)), "truthful officers cannot help after " + self.describe(call)
        if remedy == "undo":
            self.settle()
            preview, done, left = (self.undo(calls[0].fields["who"], "Wong", dry_run=dry_run) for dry_run in (True, False, True))
            self.assertEqual((done[0], done, left), (len(calls), preview, (0, 0)))
            for call in calls:
                self.assertEqual(self.await_case(call, self.case_of(call)).step, common.STEP_CALL_OFFICER)
        return [Promise(subject, int(remedy == "leave")) for subject in (self.ada, self.hana)]

    def repeat_failure(self, place):
        """The endpoint loses the answers to one poor capture."""
        rpc, fields = self.request(place, self.ada, "changed")
        for _ in range(REPEATS):
            self.assertFalse(goes_on(self.call(rpc, **fields)))
        return [Promise(self.ada, 0)]

    def repeat_referral(self, place):
        """The gate repeats its call while the officer looks, and again after the verdict."""
        call = self.present(place, self.ada, "ada", is_caught=True)
        case = self.as_officer("Lee", "ClaimCase", case_id=self.case_of(call)).claimed
        self.assertEqual(self.call(call.rpc, **call.fields).next.case_id, case.case_id)
        self.as_officer("Lee", "DecideCase", case_id=case.case_id, **self.opinion(case))
        self.call(call.rpc, **call.fields)
        self.assertEqual(self.await_case(call, case.case_id).step, common.STEP_GO_ON)
        return [Promise(self.ada, 0)]

    def tear_files(self, place):
        for _ in range(REPEATS):
            rpc, fields = self.request(place, self.ada, "torn")
            assert isinstance(self.call(rpc, **fields), str), "torn files use up the attempts"
        return [Promise(self.ada, 0)]


class Keys(Journeys):
    """An officer presses the wrong key. Her visit to the desk brings the correction."""

    def get_wrong_finding(self, place, key):
        call = self.present(place, self.ada, "ada", is_caught=True)
        self.assertFalse(self.passes(call, key))
        self.correct(self.case_of(call), "Wong" if key == "ATTACK" else "Lee")
        return [Promise(self.ada, 0)]

    def lose_record(self):
        """Hana is stored under Ada's number, and comes again."""
        call = self.present("arrival", self.ada, "hana", document={"picture": self.capture("hana")})
        self.assertTrue(self.passes(call, "SAME"))
        self.assertTrue(goes_on(self.present("arrival", self.ada, "hana", document={"picture": self.capture("hana")}).answer))
        self.correct(self.case_of(call), "Wong", "DIFFERENT")
        return [Promise(self.ada, 1), Promise(self.hana, 0)]

    def get_second_identity(self, remedy):
        """Her new passport is barred. A senior reviews that, or lifts the bar so that she can apply again or have her record moved."""
        old, self.ada = self.ada, self.issue("ada")
        call = self.present("kiosk", self.ada, "ada")
        self.assertFalse(self.passes(call, "SAME"))
        if remedy == "review":
            self.correct(self.case_of(call), "Wong")
        else:
            self.as_officer("Wong", "LiftReferral", **self.whose("visitors", self.ada))
        if remedy == "merge":
            self.need("MergeSubjects", **self.at("registrar"), **self.whose("visitors", old), target_subject_id=self.id(self.ada))
        return [Promise(self.ada, int(remedy == "apply"), tuple(PLACES))]


class Unlucky(Documents, Faces, Machines, Keys):
    pass
