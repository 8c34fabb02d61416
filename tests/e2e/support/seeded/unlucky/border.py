"""A border as it should be: its endpoints do only what the next step says, and its officers find what is true."""
import collections

from messages import cases, common
from seeded.reads import FINDINGS, WORDS
from seeded.scene import DESKS, face_in, person_of
from seeded.stage import LONGEST_CHAIN, Stage, by, lacks_case

TRIES = 3  # captures that the service may ask for
# The purpose and the gallery of each place where a traveller shows a document.
PLACES = {"arrival": ("arrival", "arrivals"), "departure": ("egate", "arrivals"), "kiosk": ("kiosk", "visitors"), "lane": ("egate", "visitors")}
Call = collections.namedtuple("Call", "rpc fields answer arguments")


class Border(Stage):
    """`self.holders` has the truth: the person to whom each id was issued. Officers learn it from the documents."""

    def begin_round(self):
        super().begin_round()
        self.holders, self.hall = {}, 0

    def issue(self, person):
        subject = "P%d" % len(self.holders)
        self.holders[self.id(subject)] = person
        return subject

    def request(self, place, subject, look, number=1, is_caught=False, document=None, **more):
        """`document` replaces the holder's own."""
        purpose, gallery = PLACES[place]
        fields = {**self.at(purpose, 10 * self.hall + number), **self.whose(gallery, subject), **more}
        if purpose not in DESKS:
            return "Verify", {**fields, "probe": self.capture(look, is_caught)}
        document = document or {"picture": self.capture(self.holders[self.id(subject)])}
        return "Enrol", {**fields, "reference": self.capture(look, is_caught), "document": document}

    def present(self, *arguments, **options):
        """Takes captures while the service asks for them. Returns the last call."""
        for _ in range(TRIES):
            rpc, fields = self.request(*arguments, **options)
            answer = self.call(rpc, **fields)
            self.assertNotIsInstance(answer, str, rpc)
            if answer.next.step == common.STEP_CALL_OFFICER and lacks_case(answer) and self.pair.kind == "log":
                self.settle()
                return self.present(*arguments, **options)  # the officer needs a case; the attempts are used up, so this call waits for it
            if answer.next.step != common.STEP_CAPTURE_AGAIN:
                return Call(rpc, fields, answer, arguments)
        raise AssertionError("the service asks for a fourth capture")

    def await_case(self, call, case_id):
        return self.call("AwaitCase", purpose=call.fields["purpose"], who=call.fields["who"], case_id=case_id, wait_ms=1).next

    def passes(self, call, key=None):
        """Waits for each case that the service names. With `key`, the officers press that one in place of the right one."""
        ahead = call.answer.next
        for _ in range(LONGEST_CHAIN):
            if ahead.step == common.STEP_WAIT_FOR_CASE:
                self.decide(ahead.case_id, key)
                ahead = self.await_case(call, ahead.case_id)
        if ahead.step == common.STEP_CAPTURE_AGAIN:  # the verdict has only ended a suspicion; the camera works this time
            ahead = self.present(*call.arguments).answer.next
            assert ahead.step == common.STEP_GO_ON, "an applicant whom a verdict has cleared is stopped again"
        self.assertIn(ahead.step, (common.STEP_GO_ON, common.STEP_CALL_OFFICER))
        return ahead.step == common.STEP_GO_ON

    def describe(self, call):
        return "%s at %s in %s" % (WORDS[call.answer.reason] if call.answer.reason else "a refusal", call.fields["purpose"], call.fields["gallery"])

    def as_officer(self, officer, rpc, **fields):
        answer = self.call(rpc, **self.at("registrar"), **by(officer), **fields)
        assert not isinstance(answer, str), "%s gets %s for %s" % (officer, answer, rpc)
        return answer

    def see(self, case, picture, **more):
        """Returns the person in one of the case's pictures."""
        answer = self.answer(self.site(), "GetCasePicture", **self.at("registrar"), case_id=case.case_id, picture="CASE_PICTURE_" + picture, **more)
        assert not isinstance(answer, str), "the officer gets %s for the picture %s" % (answer, picture)
        return person_of(face_in(answer.data))

    def truth(self, case, candidate=None):
        """Returns the true findings, the most exact one first."""
        person = self.see(case, "CAPTURE")
        is_holder = self.holders[case.subject_id] == person
        for earlier in case.earlier_case_ids:
            self.see(case, "EARLIER", earlier_case_id=earlier)
        if candidate:
            return ["DIFFERENT"] if self.see(case, "ON_FILE", subject_id=candidate) != person else ["NEW_DOCUMENT"] * is_holder + ["SAME"]
        if case.is_application:
            return ["SAME" if self.see(case, "PHOTOGRAPH") == person else "DIFFERENT"]
        if case.nobody_on_file:
            return ["ENROL" if is_holder and case.HasField("write") else "TURNED_AWAY"]
        if self.see(case, "ON_FILE", subject_id=case.subject_id) == person:
            return ["SAME"]
        return ["FILE_WRONG"] * (is_holder and case.has_photograph and self.see(case, "PHOTOGRAPH") == person) + ["DIFFERENT"]

    def opinion(self, case, key=None):
        def finding(*candidate):
            return FINDINGS[key or next(one for one in self.truth(case, *candidate) if FINDINGS[one] in case.findings)]
        if case.question == cases.CASE_QUESTION_DUPLICATE:
            return {"candidates": [{"subject_id": one, "finding": finding(one)} for one in case.candidates]}
        return {"finding": finding()}

    def decide(self, case_id, key=None):
        """Neither officer is a senior."""
        for officer in ("Lee", "Chan"):
            case = self.as_officer(officer, "ClaimCase", case_id=case_id).claimed
            if self.as_officer(officer, "DecideCase", case_id=case_id, **self.opinion(case, key)).decided.finding:
                return
        raise AssertionError("two officers agree, and the case stays open")

    def correct(self, case_id, officer, key=None):
        case = self.as_officer(officer, "ClaimCase", case_id=case_id, review=True).claimed
        self.as_officer(officer, "ReviewCase", case_id=case_id, note="seen again", **self.opinion(case, key))

    def check_register(self, site):
        for one in self.read_register(site):
            assert not one.active or person_of(face_in(one.picture)) == self.holders[one.subject], "%s has another person's face" % one.subject
