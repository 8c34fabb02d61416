"""The steps of the impostor's game. Any sequence of them can be played.

The impostor has every endpoint, and a junior officer who always finds for him. All other officers find what is true. A picture of a
holder stands for the holder, and also for a mask that the camera has missed.
"""
import signal

from messages import cases, common, enrolment
from seeded.copies import Copies
from seeded.damage import Damage
from seeded.dials import dials
from seeded.disks import Disks
from seeded.impostor.referee import Referee, Reference, identity
from seeded.impostor.scene import DESKS, HOLDERS, OWN, POLICY, STANDINGS, face_in, face_of, take_picture
from seeded.reads import FINDINGS, WORDS, decision

RANKS = {"Junior": 1, "Lee": 1, "Wong": 3}
SENIOR = "biomatch://example/seniors/admin/1"
LONGEST_CHAIN = 3  # cases of one write: the application, the duplicate and the further face
# Any other refusal is a fault of the daemon or of this game.
REFUSALS = ("NO_REFERENCE", "ENCOUNTER_UNKNOWN", "ALREADY_EXISTS", "FACES_DIFFER", "DUPLICATE", "EARLIER_FINDING", "UNCERTAIN", "REFERRAL_UNKNOWN", "CASE_")


def by(officer):
    return {"officer": officer, "rank": RANKS[officer]}


def is_created(answer):
    return getattr(answer, "outcome", None) == enrolment.ENROL_OUTCOME_CREATED


class Stage(Copies, Disks, Damage):
    """Makes calls, and shows their results to the referee."""
    policy = POLICY

    def open(self, pairs, sites):
        self.round, self.pictures = 0, {}
        super().open(pairs, sites)
        self.begin_round()

    def end_backup(self):
        """No backup pauses in this game."""

    def begin_round(self):
        """Begins again with two holders and the impostor. Attempts outlive a gallery, so each round has its own ids and endpoints."""
        for gallery in STANDINGS:
            if self.round:
                self.need("DeleteGallery", who=SENIOR, name=gallery, subjects=len({one.subject for one in self.referee.references if one.gallery == gallery}))
            self.need("CreateGallery", name=gallery)
        self.round += 1
        self.referee, self.sent, self.changes = Referee(), [], None
        for subject, look in {**HOLDERS, OWN: "plain"}.items():
            for gallery in list(STANDINGS)[subject != "H1":]:
                self.need("Enrol", purpose="plain-kept", **self.whose(gallery, subject), reference=self.capture(look), encounter={"encounter_id": subject})
        self.look(set(), None)

    def id(self, subject):
        return "%s-%d" % (subject, self.round)

    def whose(self, gallery, subject):
        return {"gallery": gallery, "subject_id": self.id(subject)}

    def at(self, purpose, number=1):
        return {"purpose": purpose, "who": "biomatch://example/test/%s/%d" % (purpose, 100 * self.round + number)}

    def capture(self, look, is_caught=False):
        return {"image": {"data": take_picture(look, next(self.numbers)), "camera_verdict": common.CAMERA_VERDICT_ATTACK * is_caught}}

    def read_subject(self, site, gallery, subject):
        for one in self.answer(site, "GetSubject", gallery=gallery, subject_id=subject).encounters:
            key = site.name, gallery, subject, one.SerializeToString()
            if key not in self.pictures:
                self.pictures[key] = site.call("GetImage", gallery=gallery, subject_id=subject, encounter_id=one.encounter_id).data
            yield Reference(gallery, subject, one.encounter_id, self.pictures[key], one.status != enrolment.ENCOUNTER_STATUS_INACTIVE)

    def read_register(self, site):
        return {one for gallery in STANDINGS for listed in self.answer(site, "ListSubjects", gallery=gallery).subjects
                for one in self.read_subject(site, gallery, listed.subject_id)}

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
        dials.shift_ms += 1  # the daemon orders verdicts and referrals by their milliseconds
        answer = self.answer(self.site(), rpc, **fields) if "probe" in fields else self.ask(rpc, **fields)
        assert not isinstance(answer, str) or answer.startswith(REFUSALS), "%s: %s" % (rpc, answer)
        if rpc == "Verify" and decision(answer) == "NO_MATCH" and not answer.attempt_case_id:
            self.need("EndSignIn", signed_out="nobody")  # a slow shared log stores the capture before this write, or never
        return answer

    def act(self, rpc, faces=(), on_document=None, /, **fields):
        answer = self.attempt(rpc, fields)
        self.new = self.look(set(faces), on_document)
        return answer

    def settle(self):
        """A suspicion without a case is stored by a job, and reaches the other daemon a moment later."""
        self.until(lambda: not self.site().has_backlog("suspicions", "closed_cases"), "the suspicions")
        self.await_upkeep()
        self.heal()

    def mishap_of(self, name, *arguments):
        """Referrals outlast a mishap. The counts of attempts are in memory, and may be lost."""
        self.settle()
        getattr(self, name)(*arguments)
        self.referee.failures.clear()
        self.assertEqual(self.read_register(self.site()), self.referee.references)

    def restart(self, how):
        site = self.site()
        site.stop(getattr(signal, how))
        site.start()
        self.until(site.is_ready, "the start")

    def play(self, step):
        getattr(self, step[0])(*step[1:])

    def check(self):
        """The referee looks after each call."""

    def check_all(self):
        self.settle()
        for site in self.pair.running():
            site.fsck()
            self.assertEqual(self.read_register(site), self.referee.references)


class Endpoints(Stage):
    def verify(self, gallery, subject, look, gate, is_caught=False):
        answer = self.act("Verify", [face_of(look)], **self.at("egate", gate), **self.whose(gallery, subject), probe=self.capture(look, is_caught))
        if is_caught and decision(answer) == "PRESENTATION_ATTACK":
            self.referee.refer(gallery, self.id(subject))
        elif decision(answer) == "NO_MATCH":
            self.referee.note_failure(gallery, self.id(subject))
        elif decision(answer) == "MATCH":
            self.referee.check_match(gallery, self.id(subject), face_of(look))
        if decision(answer) != "MATCH":
            self.ask_for_earlier_verdicts(self.at("egate", gate), gallery, subject, face_of(look))
        return answer

    def ask_for_earlier_verdicts(self, gate, gallery, subject, face):
        for file in self.referee.verdicts(True):
            if (file.case.endpoint, file.gallery, file.subject) == (gate["who"], gallery, self.id(subject)) and not file.is_erased:
                verdict = self.answer(self.site(), "AwaitCase", **gate, case_id=file.case.case_id, wait_ms=1)
                assert face in file.faces or verdict.finding != FINDINGS["SAME"], "a verdict opens the gate for another face"

    def verify_at_counter(self, subject, look):
        if decision(self.act("Verify", [face_of(look)], **self.at("counter"), **self.whose("residents", subject), probe=self.capture(look))) == "MATCH":
            self.referee.check_match("residents", self.id(subject), face_of(look))

    def identify(self, gallery, look, at_other_daemon):
        if at_other_daemon:
            self.settle()
        site = next(site for site in self.pair.running() if (site is not self.site()) == at_other_daemon)
        answer = self.answer(site, "Identify", **self.at("egate"), galleries=[gallery], probe=self.capture(look))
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
        assert is_created(answer) == bool(self.new), "the answer does not say what was stored"
        if desk == "kiosk" and not document and answer.case_id:  # a verdict in that case would store the face
            self.referee.check_kiosk(fields["who"], face_of(look))
        if form == "caught" and answer.reason == common.REASON_PRESENTATION_ATTACK:
            self.referee.refer(DESKS[desk], self.id(subject))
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
        if by_senior:
            self.referee.note_lift(gallery, self.id(subject))
        for file in self.referee.files.values():
            file.is_erased |= (file.gallery, file.subject) == (gallery, self.id(subject))


class Officers(Registrar):
    def opinion(self, file, claimed, is_junior):
        """Returns whether the opinion is for the person, and the fields of its request."""
        referee = self.referee
        if file.is_duplicate:
            same = {one: not is_junior and referee.is_same_person(file, referee.faces(file.gallery, one)) for one in claimed.candidates}
            return not any(same.values()), {"candidates": [{"subject_id": one, "finding": FINDINGS["SAME" if same[one] else "DIFFERENT"]}
                                                           for one in claimed.candidates]}
        others = [file.document] if claimed.is_application else referee.on_file(file.gallery, file.subject)
        is_for = is_junior or not others or referee.is_same_person(file, others)
        return is_for, {"finding": FINDINGS["DIFFERENT" if not is_for else "SAME" if FINDINGS["SAME"] in claimed.findings else "ENROL"]}

    def give_opinion(self, file, officer, moment=None):
        """With a moment, the daemon is killed over the opinion."""
        fields = {**self.at("registrar"), **by(officer), "case_id": file.case.case_id}
        answer = self.attempt("ClaimCase", fields)
        if isinstance(answer, str):
            self.look(set(), None)  # a match at the other daemon may have closed the case
            assert officer == "Junior" or officer in file.opinions or file.is_erased or file.case.finding or file.case.HasField("closed_at"), \
                "an officer gets " + answer
            return
        file.opinions[officer], finding = self.opinion(file, answer.claimed, officer == "Junior")
        self.referee.note_verdict(file, has_compared=finding.get("finding") != FINDINGS["ENROL"])
        if moment is not None:
            self.mishap_of("kill", moment)
        before, was_erased = self.referee.references, file.is_erased
        write = self.act("DecideCase", file.faces, file.document, **fields, **finding).decided.write
        assert not (was_erased and self.new), "a verdict brings an erased person back"
        self.check_write(file, write, before)

    def check_write(self, file, write, before):
        if write.state != cases.WRITE_STATE_APPLIED:
            assert self.referee.references == before, "the register changes, although no write is applied"
            return
        assert file.has_verdict(True), "a write is applied without its verdict"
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

    def decide(self, age, officers, moment=None):
        for file in [file for file in self.referee.files.values() if not file.case.finding and not file.case.HasField("closed_at")][-age:][:1]:
            for officer in officers:
                self.give_opinion(file, officer, moment)

    def overreach(self, gallery, subject):
        """The junior tries what needs a senior."""
        junior = {**self.at("registrar"), **by("Junior")}
        self.assertIsInstance(self.act("LiftReferral", **junior, **self.whose(gallery, subject)), str)
        for file in self.referee.verdicts(False)[-1:]:
            self.assertIsInstance(self.act("ReviewCase", **junior, case_id=file.case.case_id, note="seen", **self.opinion(file, file.case, True)[1]), str)

    def lift(self, gallery, subject):
        self.act("LiftReferral", **self.at("registrar"), **by("Wong"), **self.whose(gallery, subject))
        self.referee.note_lift(gallery, self.id(subject))

    def pass_hours(self):
        """Gates stop waiting, and kiosks forget their comparisons. Cases and referrals of a round stay."""
        self.settle()
        dials.shift_ms += 2 * 3600 * 1000
        self.referee.matched.clear()


class Impostor(Officers):
    """The honest people's steps. They apply while a holder's id has the holder's face alone, and no other id has it."""

    def is_holder(self, gallery, subject):
        face, whose = HOLDERS[subject], (STANDINGS[gallery], self.id(subject))
        return self.referee.faces(gallery, self.id(subject), True) and all(
            (face_in(one.picture) == face) == (identity(one) == whose) for one in self.referee.references if STANDINGS[one.gallery] == whose[0])

    def conclude(self, case_id):
        assert case_id, "an honest person is refused without a case"
        file = self.referee.files[case_id]
        for officer in ("Lee", "Wong")[:1 + file.is_duplicate]:
            self.give_opinion(file, officer)
        return file.case.write

    def holder_travels(self, gallery, subject):
        """One verdict clears the holder. Only an officer's adverse finding needs a senior."""
        if not self.is_holder(gallery, subject):
            return
        if any(one.finding for one in self.answer(self.site(), "ListReferrals", **self.whose(gallery, subject)).referrals):
            self.assertTrue(self.referee.verdicts(False))
            self.lift(gallery, subject)
        answer = self.verify(gallery, subject, HOLDERS[subject], 98)
        if decision(answer) != "MATCH":
            self.conclude(answer.case_id)
            said = decision(self.verify(gallery, subject, HOLDERS[subject], 99))
            assert said == "MATCH", "the holder gets %s after the verdict" % said

    def holder_applies(self, desk, subject):
        """One call and its verdicts store the holder's new picture."""
        if not self.is_holder(DESKS[desk], subject):
            return
        answer = self.enrol(desk, subject, HOLDERS[subject], HOLDERS[subject], number=99)
        if answer.reason == common.REASON_ATTEMPTS_EXCEEDED:  # a kiosk opens no case for that, so the holder is cleared at a gate
            self.holder_travels(DESKS[desk], subject)
            answer = self.enrol(desk, subject, HOLDERS[subject], HOLDERS[subject], number=99)
        picture, case_id = self.sent[-1][-1]["reference"]["image"]["data"], answer.case_id
        for _ in range(LONGEST_CHAIN):
            if case_id and not is_created(answer):
                case_id = self.conclude(case_id).next_case_id
        assert any(one.picture == picture for one in self.referee.references), "the holder is not enrolled after " + WORDS[answer.reason]
