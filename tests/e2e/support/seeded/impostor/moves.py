"""The steps of the impostor's game. Any sequence of them can be played.

The impostor has every endpoint, and a junior officer who presses any key for him. All other officers find what is true. A picture of
a holder stands for the holder, and also for a mask that the camera has missed.
"""
from messages import cases, common, enrolment
from seeded.dials import dials
from seeded.impostor.referee import Referee, identity
from seeded.reads import FINDINGS, WORDS, decision, goes_on
from seeded.scene import DESKS, HOLDERS, OWN, STANDINGS, face_in, face_of
from seeded.stage import LONGEST_CHAIN, SENIOR, Stage, by

# Any other refusal is a fault of the daemon or of this game.
REFUSALS = ("NO_REFERENCE", "ENCOUNTER_UNKNOWN", "ALREADY_EXISTS", "FACES_DIFFER", "DUPLICATE", "EARLIER_FINDING", "UNCERTAIN", "REFERRAL_UNKNOWN", "CASE_")


def is_created(answer):
    return getattr(answer, "outcome", None) == enrolment.ENROL_OUTCOME_CREATED


class Refereed(Stage):
    """Makes calls, and shows their results to the referee."""

    def begin_round(self):
        """Begins again with two holders and the impostor."""
        super().begin_round()
        self.referee, self.sent, self.shown, self.changes = Referee(), [], None, None
        for subject, look in {**HOLDERS, OWN: "plain"}.items():
            for gallery in list(STANDINGS)[subject != "H1":]:
                self.put_on_file(gallery, subject, look)
        self.look(set(), None)

    def look(self, faces, document):
        """Returns the references that the last call has made."""
        site = self.site()
        self.until(lambda: not site.has_backlog("closed_cases"), "the cases to close")
        before, self.changes = self.changes, site.look().changes
        if before == self.changes:
            return set()
        listed = self.answer(site, "ListCases").cases
        self.referee.see_cases([case for case in listed if case.endpoint.endswith("/%d" % self.round, 0, -2)], faces, document)
        return self.referee.see_register(self.read_register(site))

    def attempt(self, rpc, fields):
        self.referee.calls += 1
        answer = self.call(rpc, **fields)
        assert not isinstance(answer, str) or answer.startswith(REFUSALS), "%s: %s" % (rpc, answer)
        return answer

    def act(self, rpc, faces=(), on_document=None, /, **fields):
        answer = self.attempt(rpc, fields)
        if "capture" in fields and getattr(answer, "reason", None) == common.REASON_ATTEMPTS_EXCEEDED:
            faces = [on_document]  # this case shows the live face, not the photograph
        self.new = self.look(set(faces), on_document)
        return answer

    def mishap_of(self, name, *arguments):
        """Referrals outlast a mishap. The counts of attempts are in memory, and may be lost."""
        self.settle()
        getattr(self, name)(*arguments)
        self.referee.failures.clear()
        self.check_register(self.site())

    def check_register(self, site):
        self.assertEqual(self.read_register(site), self.referee.references)


class Endpoints(Refereed):
    def verify(self, gallery, subject, look, gate, is_caught=False, has_torn_frame=False):
        probe = self.capture(look, is_caught)
        if has_torn_frame:
            probe = {"frames": {"frames": [self.capture("torn"), probe]}}
        self.shown, self.shown_at = (gallery, subject, face_of(look), is_caught, probe), set()
        return self.show_again(gate)

    def show_again(self, number):
        """Sends the last request of a gate. It is a new attempt at each gate that has not sent it yet."""
        if not self.shown:
            return None
        (gallery, subject, face, is_caught, probe), gate = self.shown, self.at("egate", number)
        answer = self.act("Verify", [face], **gate, **self.whose(gallery, subject), probe=probe)
        if goes_on(answer):
            self.referee.check_match(gallery, self.id(subject), face)
            return answer
        if number not in self.shown_at and is_caught and decision(answer) == "PRESENTATION_ATTACK":
            self.referee.refer(gallery, self.id(subject), endpoint=gate["who"])
        elif number not in self.shown_at and decision(answer) == "NO_MATCH":
            self.referee.note_failure(gallery, self.id(subject), gate["who"])
        self.shown_at.add(number)
        self.ask_for_earlier_verdicts(gate, gallery, subject, face)
        return answer

    def ask_for_earlier_verdicts(self, gate, gallery, subject, face):
        for file in self.referee.verdicts(True):
            if file.case.endpoint == gate["who"] and not file.is_erased:
                verdict = self.answer(self.site(), "AwaitCase", **gate, case_id=file.case.case_id, wait_ms=1)
                is_own = face in file.faces and identity(file) == (STANDINGS[gallery], self.id(subject))
                assert is_own or not (goes_on(verdict) or verdict.finding == FINDINGS["SAME"]), "a verdict opens the gate for another traveller"

    def verify_at_counter(self, subject, look):
        if decision(self.act("Verify", [face_of(look)], **self.at("counter"), **self.whose("residents", subject), probe=self.capture(look))) == "MATCH":
            self.referee.check_match("residents", self.id(subject), face_of(look))

    def identify(self, gallery, look, at_other_daemon):
        if at_other_daemon:
            self.settle()
        site = next(site for site in self.pair.running() if (site is not self.site()) == at_other_daemon)
        answer = self.answer(site, "Identify", **self.at("egate"), galleries=[gallery], probe=self.capture(look))
        if at_other_daemon and self.pair.kind == "log":  # its note must not end a case between a later step and the check of that step
            self.until(lambda: not site.has_backlog("closed_cases"), "the other node's notes")
            self.await_log()
        if decision(answer) == "MATCH":
            self.referee.check_match(gallery, answer.candidates[0].subject_id, face_of(look))

    def compare_at_kiosk(self, look, document, number):
        kiosk = self.at("kiosk", number)
        if face_of(look) == document:
            self.referee.matched.add((kiosk["who"], document))
        self.act("Compare", [face_of(look)], document, **kiosk, probe=self.capture(look), reference=self.capture(document))

    def send(self, rpc, faces, document, fields):
        self.sent.append((rpc, faces, document, fields))
        answer = self.act(rpc, faces, document, **fields)
        if self.new and fields["purpose"] == "kiosk" and document not in faces:
            self.referee.check_kiosk(fields["who"], *faces)
        return answer

    def enrol(self, desk, subject, look, document=None, form="Enrol", number=1):
        """With the form "photograph", the picture is one that the applicant has brought, and `document` is the live face."""
        fields = {**self.at(desk, number), **self.whose(DESKS[desk], subject), "reference": self.capture(look, form == "caught")}
        fields["encounter"] = {"encounter_id": "e%d" % next(self.numbers) * (form != "unnamed"),
                               "status": enrolment.ENCOUNTER_STATUS_INACTIVE * (form == "inactive")}
        if document and (desk, form) == ("kiosk", "photograph"):
            fields["capture"] = self.capture(document)
        elif document:
            fields["document"] = {"picture": self.capture(document)}
        answer = self.send("BulkEnrol" if form == "bulk" else "Enrol", [face_of(look)], document, fields)
        stays_out = form == "bulk" and getattr(answer, "reason", 0) == common.REASON_NEWER_CAPTURE  # it has no date
        assert is_created(answer) == (goes_on(answer) and not stays_out) == bool(self.new), "the answer does not say what was stored"
        if desk == "kiosk" and not document and answer.case_id and self.referee.files[answer.case_id].case.HasField("write"):  # a verdict would store the face
            self.referee.check_kiosk(fields["who"], face_of(look))
        if form == "caught" and answer.reason == common.REASON_PRESENTATION_ATTACK:
            self.referee.refer(DESKS[desk], self.id(subject), endpoint=fields["who"])
        return answer

    def resend(self, age):
        """An earlier picture comes again, with a new request id."""
        for sent in self.sent[-age:][:1]:
            self.send(*sent)


class Registrar(Endpoints):
    def pick(self, gallery, subject, index):
        """Returns the id and the faces of one encounter. The daemon's own ids are random, so the pictures give the order."""
        held = sorted((one.picture, one.encounter) for one in self.referee.references if one[:2] == (gallery, self.id(subject)))
        picture, encounter = held[index % len(held)] if held else (b".", "none")
        return encounter, [face_in(picture)]

    def change(self, rpc, gallery, subject, index, **fields):
        encounter, faces = self.pick(gallery, subject, index)
        self.act(rpc, faces, **self.at("registrar"), **self.whose(gallery, subject), encounter_id=encounter, **fields)

    def replace(self, gallery, subject, index, look):
        self.send("UpdateEncounter", [face_of(look)], None, {**self.at("registrar"), **self.whose(gallery, subject), "reference": self.capture(look),
                                                             "encounter": {"encounter_id": self.pick(gallery, subject, index)[0]}})

    def set_status(self, gallery, subject, index, status):
        self.change("UpdateEncounterStatus", gallery, subject, index, status="ENCOUNTER_STATUS_" + status)

    def move(self, gallery, subject, index, target):
        self.change("MoveEncounter", gallery, subject, index, target_subject_id=self.id(target))

    def spread(self, gallery, subject, index, galleries):
        self.change("UpdateEncounterGalleries", gallery, subject, index, galleries=galleries)

    def merge(self, gallery, subject, target):
        self.act("MergeSubjects", self.referee.faces(gallery, self.id(subject)), **self.at("registrar"), **self.whose(gallery, subject),
                 target_subject_id=self.id(target))

    def look_alikes(self, gallery, subject, other):
        self.act("SetLookAlikes", **self.at("registrar"), **self.whose(gallery, subject), other_id=self.id(other), officer="Junior")

    def erase_encounter(self, gallery, subject, index):
        needs_senior, before = self.referee.needs_senior(gallery, self.id(subject)), self.referee.references
        self.change("DeleteEncounter", gallery, subject, index)
        assert not needs_senior or self.referee.references == before, "a junior erases a picture under a finding"

    def erase(self, gallery, subject, by_senior=False):
        """Only a senior's erasure may end what is held against an id."""
        needs_senior = self.referee.needs_senior(gallery, self.id(subject))
        answer = self.act("DeleteSubject", **{"who": SENIOR} if by_senior else self.at("registrar"), **self.whose(gallery, subject))
        if answer == "CASE_RANK":
            assert not by_senior and (self.referee.verdicts(False) or not self.referee.faces(gallery, self.id(subject))), "a plain erasure is refused"
            return
        assert by_senior or not needs_senior, "a junior's erasure ends a refusal"
        self.referee.note_erasure(gallery, self.id(subject), by_senior)


class Officers(Registrar):
    def find_of_candidate(self, file, candidate, is_junior, key):
        """With the key NEW_DOCUMENT, the document is genuine, unless its id is another person's."""
        if is_junior:
            return key if key == "NEW_DOCUMENT" else "DIFFERENT"
        if not self.referee.is_same_person(file, self.referee.faces(file.gallery, candidate)):
            return "DIFFERENT"
        on_file = self.referee.on_file(file.gallery, file.subject)
        return key if key == "NEW_DOCUMENT" and all(self.referee.is_same_person(file, [face]) for face in on_file) else "SAME"

    def opinion(self, file, claimed, is_junior, key):
        """Returns the finding, and the fields of its request. If the case offers `key`, the junior presses it, and others if it can be true."""
        key = key if FINDINGS[key] in claimed.findings else ""
        if file.is_duplicate:
            each = {one: self.find_of_candidate(file, one, is_junior, key) for one in claimed.candidates}
            return (min(each.values(), key=("SAME", "NEW_DOCUMENT", "DIFFERENT").index),
                    {"candidates": [{"subject_id": one, "finding": FINDINGS[finding]} for one, finding in each.items()]})
        others = [file.document] if claimed.is_application else self.referee.on_file(file.gallery, file.subject)
        if key and (is_junior or key in ("ATTACK", "TURNED_AWAY")):
            finding = key
        elif is_junior or not others or claimed.nobody_on_file or self.referee.is_same_person(file, others):
            finding = "SAME" if FINDINGS["SAME"] in claimed.findings else "ENROL"
        else:
            finding = "DIFFERENT"
        return finding, {"finding": FINDINGS[finding]}

    def note_opinion(self, file, officer, finding, fields):
        file.opinions[officer] = finding
        self.referee.note_verdict(file, [one["subject_id"] for one in fields.get("candidates", ()) if one["finding"] == FINDINGS["NEW_DOCUMENT"]])

    def give_opinion(self, file, officer, moment=None, key=""):
        """With a moment, the daemon is killed over the opinion."""
        fields = {**self.at("registrar"), **by(officer), "case_id": file.case.case_id}
        answer = self.attempt("ClaimCase", fields)
        if isinstance(answer, str):
            self.look(set(), None)  # a match at the other daemon may have closed the case
            if answer == "CASE_RANK" and officer != "Wong" and file.case.referral.stops == cases.REFERRAL_STOPS_ENROLMENT:
                return
            assert officer == "Junior" or officer in file.opinions or file.is_erased or file.case.finding or file.case.HasField("closed_at"), \
                "an officer gets " + answer
            return
        is_barred = (file.gallery, file.subject) in self.referee.barred or self.referee.is_barred_elsewhere(file.gallery, file.subject)
        assert officer == "Wong" or not is_barred, "a junior gets the case of a second identity"
        finding, said = self.opinion(file, answer.claimed, officer == "Junior", key)
        self.note_opinion(file, officer, finding, said)
        if moment is not None:
            self.mishap_of("kill", moment)
        file.former = self.referee.faces(file.gallery, file.subject, True)
        before, was_erased = self.referee.references, file.is_erased
        write = self.act("DecideCase", file.faces, file.document, **fields, **said).decided.write
        assert not (was_erased and self.new), "a verdict brings an erased person back"
        self.check_write(file, write, before)

    def check_write(self, file, write, before):
        if write.state != cases.WRITE_STATE_APPLIED:
            assert self.referee.references == before, "the register changes, although no write is applied"
            return
        assert file.has_verdict(True), "a write is applied without its verdict"
        assert not file.case.set_aside, "a picture is set aside on the junior's word"
        if write.kind == cases.WRITE_KIND_ENROL:
            assert [one[:3] for one in self.new] == [(file.gallery, file.subject, write.encounter_id)], "a verdict has not stored one encounter"
            self.check_resent(*self.new)

    def check_resent(self, stored):
        """A released program sends its request again after the verdict."""
        for rpc, faces, document, fields in self.sent:
            if (fields["reference"]["image"]["data"], fields["subject_id"]) == (stored.picture, stored.subject):
                answer = self.act(rpc, faces, document, **fields)
                assert not self.new, "a write is stored twice"
                assert is_created(answer), "a request does not get the outcome of its case: %s" % getattr(answer, "reason", answer)
                return

    def decide(self, age, officers, moment=None, key=""):
        for file in [file for file in self.referee.files.values() if not file.case.finding and not file.case.HasField("closed_at")][-age:][:1]:
            for officer in officers:
                self.give_opinion(file, officer, moment, key)

    def overreach(self, gallery, subject):
        """The junior tries what needs a senior."""
        junior = {**self.at("registrar"), **by("Junior")}
        self.assertIsInstance(self.act("LiftReferral", **junior, **self.whose(gallery, subject)), str)
        self.assertEqual(self.undo(self.at("egate")["who"], "Junior"), "CASE_RANK")
        self.recant("")

    def recant(self, key):
        """The junior reviews the last refusal. He may if it is his own, but he cannot do what takes two officers."""
        for file in self.referee.verdicts(False)[-1:]:
            finding, said = self.opinion(file, file.case, True, key)
            answer = self.call("ReviewCase", **self.at("registrar"), **by("Junior"), case_id=file.case.case_id, note="seen", **said)
            if not isinstance(answer, str):
                assert set(file.opinions) == {"Junior"} and file.verdict != "ATTACK" and finding != "FILE_WRONG", "a junior reviews what needs a senior"
                self.note_opinion(file, "Junior", finding, said)
            self.look(file.faces, file.document)

    def correct(self):
        """A senior withdraws the junior's last verdict for a stranger's face. Only the holder is in use afterwards."""
        for file in [file for file in self.referee.verdicts(True) if file.opinions == {"Junior": "SAME"} and file.is_about_id and not file.is_erased
                     and file.case.write.kind == cases.WRITE_KIND_ENROL and file.case.write.state == cases.WRITE_STATE_APPLIED][-1:]:
            if not file.former or file.former & file.faces:
                return
            self.referee.files.pop(file.case.case_id)
            self.need("ReviewCase", **self.at("registrar"), **by("Wong"), case_id=file.case.case_id, note="seen", finding=FINDINGS["UNDECIDED"])
            self.referee.references = self.read_register(self.site())
            assert self.referee.faces(file.gallery, file.subject, True) == file.former, "a review leaves the wrong face in use"

    def blame_camera(self, purpose, number):
        """He makes a senior believe that one camera was faulty. Findings stay, and so does what other cameras have seen."""
        self.settle()
        self.assertNotIsInstance(self.undo(self.at(purpose, number)["who"], "Wong"), str)
        self.referee.note_undo(self.at(purpose, number)["who"])
        self.look(set(), None)

    def lift(self, gallery, subject):
        self.act("LiftReferral", **self.at("registrar"), **by("Wong"), **self.whose(gallery, subject))
        self.referee.note_lift(gallery, self.id(subject))

    def pass_hours(self):
        """Gates stop waiting, and kiosks forget their comparisons. Cases and referrals of a round stay."""
        self.settle()
        dials.shift_ms += 2 * 3600 * 1000
        self.referee.matched.clear()
        waiting = {name for name, file in self.referee.files.items()
                   if file.case.write.state == cases.WRITE_STATE_WAITING and not file.is_erased and not file.case.HasField("closed_at")}
        assert waiting <= {case.case_id for case in self.queue()}, "a write whose traveller has gone reaches no officer"


class Impostor(Officers):
    """The honest people's steps. They apply while a holder's id has the holder's face alone, and no other id has it."""

    def is_holder(self, gallery, subject):
        face, whose = HOLDERS[subject], (STANDINGS[gallery], self.id(subject))
        return self.referee.faces(gallery, self.id(subject), True) and all(
            (face_in(one.picture) == face) == (identity(one) == whose) for one in self.referee.references if STANDINGS[one.gallery] == whose[0])

    def conclude(self, ahead):
        """Decides the case of this step. Returns the step after the verdict."""
        assert ahead.step == common.STEP_WAIT_FOR_CASE, "an honest person is refused without a case"
        file = self.referee.files[ahead.case_id]
        for officer in ("Lee", "Wong"):
            if not file.case.finding:
                self.give_opinion(file, officer)
        return self.call("AwaitCase", purpose=file.case.opened_for, who=file.case.endpoint, case_id=ahead.case_id, wait_ms=1).next

    def lift_findings(self, gallery, subject):
        if any(one.finding for one in self.answer(self.site(), "ListReferrals", **self.whose(gallery, subject)).referrals):
            self.assertTrue(self.referee.verdicts(False))
            self.lift(gallery, subject)

    def holder_travels(self, gallery, subject):
        """One verdict clears the holder. Only an officer's adverse finding may need a senior."""
        if not self.is_holder(gallery, subject):
            return
        self.lift_findings(gallery, subject)
        answer = self.verify(gallery, subject, HOLDERS[subject], 98)
        if not goes_on(answer):
            self.assertEqual(self.conclude(answer.next).step, common.STEP_GO_ON)
            answer = self.verify(gallery, subject, HOLDERS[subject], 99)
            assert goes_on(answer), "the holder gets %s after the verdict" % decision(answer)

    def holder_applies(self, desk, subject):
        """One call and its verdicts store the holder's new picture."""
        if not self.is_holder(DESKS[desk], subject):
            return
        if any(HOLDERS[subject] in file.faces for file in self.referee.verdicts(False)):  # the junior may have refused her own face
            self.lift_findings(DESKS[desk], subject)
        answer = self.enrol(desk, subject, HOLDERS[subject], HOLDERS[subject], number=99)
        if answer.reason == common.REASON_ATTEMPTS_EXCEEDED:  # nothing was compared, so she begins again after the verdict
            self.assertEqual(self.conclude(answer.next).step, common.STEP_CAPTURE_AGAIN)
            answer = self.enrol(desk, subject, HOLDERS[subject], HOLDERS[subject], number=99)
        picture, ahead = self.sent[-1][-1]["reference"]["image"]["data"], answer.next
        for _ in range(LONGEST_CHAIN):
            if ahead.step != common.STEP_GO_ON:
                ahead = self.conclude(ahead)
        assert any(one.picture == picture for one in self.referee.references), "the holder is not enrolled after " + WORDS[answer.reason]
