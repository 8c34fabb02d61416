"""The invariants of the impostor's game.

The referee predicts no answer. He sees the register after each call, counts the officers' opinions himself, and objects to a
reference or a MATCH that they do not justify. An id without a face in any gallery of its standing belongs to nobody, unless
its holder was merged or moved away.
"""
import collections
import dataclasses

from seeded.impostor.scene import ATTEMPTS, SEARCHED, STANDINGS, face_in, person_of

Reference = collections.namedtuple("Reference", "gallery subject encounter picture active")
Referral = collections.namedtuple("Referral", "gallery subject since is_finding")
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
    opinions: dict = dataclasses.field(default_factory=dict)  # officer: whether for the person
    is_erased: bool = False

    gallery = property(lambda self: self.case.gallery)
    subject = property(lambda self: self.case.subject_id)
    is_duplicate = property(lambda self: not self.case.reason)
    is_about_id = property(lambda self: not self.is_duplicate and not self.case.is_application)

    def has_verdict(self, is_for):
        needed = 2 if self.is_duplicate or self.case.opened_for == "registrar" else 1
        return list(self.opinions.values()).count(is_for) >= needed


class Referee:
    def __init__(self):
        self.calls = 0
        self.references, self.files, self.referrals = set(), {}, set()
        self.reservations = set()
        self.barred = set()  # galleries and ids
        self.failures = collections.Counter()  # since the last MATCH, by standing and id
        self.matched = set()  # kiosks and the faces that have matched a document there

    def faces(self, gallery, subject, only_active=False):
        return {face_in(one.picture) for one in self.references if one[:2] == (gallery, subject) and (one.active or not only_active)}

    def on_file(self, gallery, subject):
        return self.faces(gallery, subject) or {face_in(one.picture) for one in self.references if identity(one) == (STANDINGS[gallery], subject)}

    def referred(self, gallery, subject):
        return [one for one in self.referrals if identity(one) == (STANDINGS[gallery], subject)]

    def reserved(self, gallery, subject):
        return {one for one in self.reservations if identity(one) == (STANDINGS[gallery], subject)}

    def needs_senior(self, gallery, subject):
        return any(one.is_finding for one in self.referred(gallery, subject)) or (gallery, subject) in self.barred | {one[:2] for one in self.reservations}

    def verdicts(self, is_for):
        return [file for file in self.files.values() if file.has_verdict(is_for)]

    def is_same_person(self, file, others):
        """What an attentive officer sees."""
        return set(map(person_of, file.faces)) <= set(map(person_of, others))

    def refer(self, gallery, subject, is_finding=False):
        if self.on_file(gallery, subject):
            self.referrals.add(Referral(gallery, subject, self.calls, is_finding))

    def note_failure(self, gallery, subject):
        self.failures[STANDINGS[gallery], subject] += 1
        if self.failures[STANDINGS[gallery], subject] == ATTEMPTS:
            self.refer(gallery, subject)

    def note_verdict(self, file, has_compared):
        if file.has_verdict(True):
            del self.failures[identity(file)]
            clears = file.is_about_id and (has_compared or not self.on_file(file.gallery, file.subject))
            self.referrals -= {one for one in self.referred(file.gallery, file.subject) if clears and not one.is_finding and one.since <= file.latest}
        elif file.has_verdict(False) and file.case.opened_for == "egate":
            self.refer(file.gallery, file.subject, is_finding=True)
        elif file.has_verdict(False) and file.is_duplicate and not self.faces(file.gallery, file.subject):
            self.barred.add((file.gallery, file.subject))

    def note_lift(self, gallery, subject):
        self.referrals -= set(self.referred(gallery, subject))
        self.reservations -= self.reserved(gallery, subject)
        self.barred.discard((gallery, subject))
        del self.failures[STANDINGS[gallery], subject]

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
            elif places == {(gallery, subject)}:
                self.reservations.add(Reservation(gallery, subject, self.calls, None))

    def check_owner(self, new):
        face, on_file = face_in(new.picture), self.on_file(new.gallery, new.subject)
        allowing = [file for file in self.verdicts(True) if file.is_about_id and identity(file) == identity(new) and face in file.faces]
        assert allowing or not on_file or face in on_file, "a stranger is stored under %s without a verdict" % new.subject
        for reservation in self.reserved(new.gallery, new.subject):
            if any(file.latest >= reservation.since for file in allowing):
                self.reservations.remove(reservation)
            else:
                assert face in on_file | self.faces(reservation.gallery, reservation.holder), "a stranger gets the merged id " + new.subject
        for referral in self.referred(new.gallery, new.subject):
            assert any(file.latest >= referral.since for file in allowing), "%s is referred, and gets a reference without a verdict" % new.subject

    def check_confirmed(self, new):
        """Under an id that has its own holder, the service knows a confirmed duplicate only by the face in the case."""
        face = face_in(new.picture)
        confirmed = any(file.is_duplicate and not file.is_erased and not file.case.write.is_stored_face and (file.gallery, file.subject) == new[:2]
                        and face in file.faces - self.on_file(*new[:2]) for file in self.verdicts(False))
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
        assert not self.referred(gallery, subject), "%s is referred, and gets MATCH" % subject
        del self.failures[STANDINGS[gallery], subject]
