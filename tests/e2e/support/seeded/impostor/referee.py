"""The invariants of the impostor's game.

The referee predicts no answer. He sees the register after each call, counts the officers' opinions himself, and objects to a
reference or a MATCH that they do not justify. An id without a face in any gallery of its standing belongs to nobody, unless
its holder was merged or moved away.
"""
import collections
import dataclasses

from seeded.scene import ATTEMPTS, SEARCHED, STANDINGS, face_in, person_of

# A suspicion has an endpoint, and a finding has a case. If the finding is about a face, its holder can become free.
Referral = collections.namedtuple("Referral", "gallery subject since endpoint case face is_holder_free", defaults=[None, None, None, False])
Reservation = collections.namedtuple("Reservation", "gallery subject since holder")  # the holder is None in another gallery


def identity(one):
    return STANDINGS[one.gallery], one.subject


@dataclasses.dataclass
class File:
    """What the referee knows about a case."""
    faces: set  # that the latest call has brought
    document: str  # the face on its document, or None
    case: object = None  # as the daemon has last listed it
    latest: int = 0  # the call of its latest capture
    opinions: dict = dataclasses.field(default_factory=dict)  # officer: finding
    former: set = None  # the faces that were in use before the last opinion
    is_erased: bool = False
    is_lifted: bool = False

    gallery = property(lambda self: self.case.gallery)
    subject = property(lambda self: self.case.subject_id)
    is_duplicate = property(lambda self: not self.case.reason)
    is_about_id = property(lambda self: not self.is_duplicate and not self.case.is_application)

    @property
    def verdict(self):
        findings = list(self.opinions.values())
        needed = 2 if self.is_duplicate or self.case.opened_for == "registrar" or "FILE_WRONG" in findings else 1
        return next((one for one in findings if findings.count(one) >= needed), None)

    def has_verdict(self, is_for):
        return self.verdict and is_for == (self.verdict in (("DIFFERENT", "NEW_DOCUMENT") if self.is_duplicate else ("SAME", "ENROL", "FILE_WRONG")))


class Referee:
    def __init__(self):
        self.calls = 0
        self.references, self.files, self.referrals = set(), {}, set()
        self.reservations = set()
        self.barred = set()  # galleries and ids
        self.links = set()  # pairs of galleries and ids that officers have found to be one person's
        self.failures = collections.Counter()  # since the last MATCH, by standing and id
        self.matched = set()  # kiosks and the faces that have matched a document there

    def faces(self, gallery, subject, only_active=False):
        return {face_in(one.picture) for one in self.references if one[:2] == (gallery, subject) and (one.active or not only_active)}

    def on_file(self, gallery, subject):
        return self.faces(gallery, subject) or {face_in(one.picture) for one in self.references if identity(one) == (STANDINGS[gallery], subject)}

    def linked(self, gallery, subject):
        ids, pairs = {(STANDINGS[gallery], subject)}, [{(STANDINGS[name], one) for name, one in link} for link in self.links]
        for _ in pairs:
            ids.update(*[pair for pair in pairs if pair & ids])
        return ids

    def referred(self, gallery, subject):
        return [one for one in self.referrals if identity(one) in self.linked(gallery, subject)]

    def stopping(self, gallery, subject, face):
        return [one for one in self.referred(gallery, subject) if not one.is_holder_free or one.face == face]

    def reserved(self, gallery, subject):
        return {one for one in self.reservations if identity(one) == (STANDINGS[gallery], subject)}

    def is_barred_elsewhere(self, gallery, subject):
        return any((other, subject) in self.barred for other in STANDINGS if other != gallery and STANDINGS[other] == STANDINGS[gallery])

    def needs_senior(self, gallery, subject):
        return any(one.case for one in self.referred(gallery, subject)) or (gallery, subject) in self.barred | {one[:2] for one in self.reservations}

    def verdicts(self, is_for):
        return [file for file in self.files.values() if file.has_verdict(is_for)]

    def is_same_person(self, file, others):
        """What an attentive officer sees."""
        return set(map(person_of, file.faces)) <= set(map(person_of, others))

    def refer(self, gallery, subject, **cause):
        if self.on_file(gallery, subject):
            self.referrals.add(Referral(gallery, subject, self.calls, **cause))

    def note_failure(self, gallery, subject, endpoint):
        self.failures[STANDINGS[gallery], subject] += 1
        if self.failures[STANDINGS[gallery], subject] == ATTEMPTS:
            self.refer(gallery, subject, endpoint=endpoint)

    def clear(self, file):
        """SAME ends suspicions. It frees a face on file from a finding about another face."""
        is_holder = file.verdict == "SAME" and file.faces <= self.on_file(file.gallery, file.subject)
        for one in self.referred(file.gallery, file.subject):
            if one.since <= file.latest and not one.case:
                self.referrals.remove(one)
            elif one.since <= file.latest and one.face and is_holder and one.face not in file.faces:
                self.referrals = self.referrals - {one} | {one._replace(is_holder_free=True)}

    def note_refusal_at_gate(self, file):
        if file.verdict != "TURNED_AWAY":
            self.refer(file.gallery, file.subject, case=file.case.case_id, face=min(file.faces) if file.verdict == "DIFFERENT" else None)

    def note_verdict(self, file, other_ids):
        """`other_ids` are the candidates with the finding NEW_DOCUMENT."""
        self.referrals = {one for one in self.referrals if one.case != file.case.case_id}
        if file.verdict == "NEW_DOCUMENT":
            self.links |= {frozenset({(file.gallery, file.subject), (file.gallery, one)}) for one in other_ids}
        if file.has_verdict(True):
            del self.failures[identity(file)]
            if file.is_about_id and (file.verdict != "ENROL" or not self.on_file(file.gallery, file.subject)):
                self.clear(file)
        elif file.has_verdict(False) and file.case.opened_for == "egate":
            self.note_refusal_at_gate(file)
        elif file.has_verdict(False) and file.is_duplicate and not self.faces(file.gallery, file.subject):
            self.barred.add((file.gallery, file.subject))

    def note_lift(self, gallery, subject):
        self.referrals -= set(self.referred(gallery, subject))
        self.reservations -= self.reserved(gallery, subject)
        self.barred -= {(other, subject) for other in STANDINGS if STANDINGS[other] == STANDINGS[gallery]}
        del self.failures[STANDINGS[gallery], subject]
        for file in self.verdicts(False):
            file.is_lifted |= identity(file) == (STANDINGS[gallery], subject)

    def note_erasure(self, gallery, subject, by_senior):
        """A senior's erasure also ends the bars on the subject's second ids."""
        if by_senior:
            self.note_lift(gallery, subject)
            self.barred -= {(gallery, file.subject) for file in self.verdicts(False) if file.gallery == gallery and subject in file.case.candidates}
        self.links = {link for link in self.links if (gallery, subject) not in link}
        for file in self.files.values():
            file.is_erased |= (file.gallery, file.subject) == (gallery, subject)

    def note_undo(self, endpoint):
        self.referrals = {one for one in self.referrals if one.endpoint != endpoint}
        self.failures.clear()

    def see_cases(self, cases, faces, document):
        listed = {case.case_id: case for case in cases}
        for name, case in listed.items():
            file = self.files.setdefault(name, File(faces, document))
            if not file.case or case.joined != file.case.joined:
                assert file.faces == faces or case.latest_face == case.joined + 1, "another face has joined a case, and is not shown"
                file.faces, file.latest = faces, self.calls
            file.case = case
        for name, file in self.files.items():
            file.is_erased |= name not in listed

    def see_register(self, references):
        """Returns the references that are new. What is held against an id stays while any gallery of its standing has its face."""
        new = {one for one in references - self.references if one.active or one._replace(active=True) not in self.references}
        for one in new:
            self.check_owner(one)
            self.check_confirmed(one)
            self.check_second_id(one, references)
        for place in {one[:2] for one in self.references} - {one[:2] for one in references}:
            self.see_emptied(*place, references - self.references)
        self.references = references
        self.referrals = {one for one in self.referrals if self.on_file(one.gallery, one.subject)}
        self.reservations = {one for one in self.reservations if not self.faces(*one[:2]) and (not one.holder or self.faces(one.gallery, one.holder))}
        return new

    def see_emptied(self, gallery, subject, arrived):
        """A picture that several galleries had may have been erased here, and copied from another."""
        for one in arrived:
            places = {old[:2] for old in self.references if old.picture == one.picture}
            if one.gallery == gallery and (gallery, subject) in places:
                self.reservations = {old._replace(holder=one.subject) if (old.gallery, old.holder) == (gallery, subject) else old for old in self.reservations}
                self.reservations.add(Reservation(gallery, subject, self.calls, one.subject))
                self.links = {frozenset(one[:2] if end == (gallery, subject) else end for end in link) for link in self.links}
            elif places == {(gallery, subject)}:
                self.reservations.add(Reservation(gallery, subject, self.calls, None))
        if not arrived:
            self.links = {link for link in self.links if (gallery, subject) not in link}

    def check_owner(self, new):
        face, on_file = face_in(new.picture), self.on_file(new.gallery, new.subject)
        allowing = [file for file in self.verdicts(True) if file.is_about_id and identity(file) == identity(new) and face in file.faces]
        assert allowing or not on_file or face in on_file, "a stranger is stored under %s without a verdict" % new.subject
        for reservation in self.reserved(new.gallery, new.subject):
            if any(file.latest >= reservation.since for file in allowing):
                self.reservations.remove(reservation)
            else:
                assert face in on_file | self.faces(reservation.gallery, reservation.holder), "a stranger gets the merged id " + new.subject
        for referral in self.stopping(new.gallery, new.subject, face):
            assert any(file.latest >= referral.since for file in allowing), "%s is referred, and gets a reference without a verdict" % new.subject

    def check_confirmed(self, new):
        """Under an id that has its own holder, the service knows a confirmed duplicate only by the face in the case."""
        face = face_in(new.picture)
        confirmed = any(file.is_duplicate and not file.is_erased and not file.case.write.is_stored_face and (file.gallery, file.subject) == new[:2]
                        and not file.is_lifted and face in file.faces - self.on_file(*new[:2]) for file in self.verdicts(False))
        by_two = any(file.case.opened_for == "registrar" and face in file.faces for file in self.verdicts(True))
        assert new[:2] not in self.barred, "the id %s of a confirmed duplicate is enrolled" % new.subject
        assert by_two or not (confirmed and self.faces(*new[:2], True)), "a confirmed duplicate gets in under %s" % new.subject

    def check_second_id(self, new, references):
        """Two officers may allow it. Look-alikes are pairs of ids, so any cleared duplicate may be the reason."""
        face = face_in(new.picture)
        before, after = ({one.subject for one in some if one.gallery == new.gallery and one.active and face_in(one.picture) == face}
                         for some in (self.references, references))
        if new.gallery in SEARCHED and len(after) > len(before) > 0:
            assert any(file.is_duplicate or (file.case.opened_for == "registrar" and face in file.faces) for file in self.verdicts(True)), \
                "a face has the ids %s without two officers" % sorted(after)

    def check_kiosk(self, kiosk, face):
        assert (kiosk, face) in self.matched or any(file.case.is_application and face in file.faces for file in self.verdicts(True)), \
            "a kiosk accepts a face that has matched no document"

    def check_match(self, gallery, subject, face):
        assert face in self.faces(gallery, subject, True), "a stranger gets MATCH as " + subject
        assert not self.stopping(gallery, subject, face), "%s is referred, and gets MATCH" % subject
        assert not self.is_barred_elsewhere(gallery, subject), "the second identity %s gets MATCH" % subject
        del self.failures[STANDINGS[gallery], subject]
