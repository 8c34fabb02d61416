"""A plain model of the register: what the manual says that each write does and each read answers.

It has no store, no log and no copies. Time passes in whole periods. A face is known by its person and by its score against
that person's probe. Faces of one person match each other, and those of two persons never do.
"""
import collections
import dataclasses
import itertools

CASE_PERIODS = 3  # for which a case is kept
CAPTURES = 8  # that a case holds
REFERRAL_PERIODS = 2  # for which an adverse finding refers its subject
GATES = ("gate", "guarded")  # purposes; the second needs two officers
TIE = 1e-4  # scores that are closer than this may come in either order
CLEARANCE = 0.03, 0.2  # the pack says where in this range one score becomes clearly better than another

REFERRING = ("strict", "careful")  # purposes that refer a further face; the second opens cases
CLOCK = itertools.count(1)  # orders enrolments and verdicts

Face = collections.namedtuple("Face", "name person score has_picture vector")
# An enrolment has no source, and one encounter. `subject` and `source` are the ids of the request, whatever is merged later.
Write = collections.namedtuple("Write", "subject source encounters unique", defaults=[False])


def faces_of(write):
    """What a verdict about this write covers."""
    return write.subject, write.source, {(one.id, one.enrolled) if write.source else one.face.name for one in write.encounters}


def best_score(face, encounters):
    return max((sum(a * b for a, b in zip(face.vector, one.face.vector)) for one in encounters if one.face.person == face.person), default=0)


class Refused(Exception):
    """A write fails for this reason, and changes nothing."""


class Anything:
    """The answer where two scores tie."""

    def __eq__(self, other):
        return True


@dataclasses.dataclass(frozen=True)
class Encounter:
    id: str
    face: Face
    type: str
    captured: int
    expires: int  # the first period in which it is not used; 0 for never
    active: bool = True
    enrolled: int = dataclasses.field(default_factory=CLOCK.__next__)


@dataclasses.dataclass
class Case:
    id: str
    subject: str
    candidates: set
    ends: int
    about: str  # "morph", "pair", the purpose of a gate, or the reason for which a write was referred
    write: Write = None
    state: str = "WAITING"  # of the write; also REFUSED by the verdict, APPLIED, REFERRED or DROPPED
    is_readable: bool = True  # the model of its template is still in use
    referrals: frozenset = frozenset()  # at its latest capture
    time: int = dataclasses.field(default_factory=CLOCK.__next__)  # of the opening, and then of the verdict
    finding: str = ""
    opinions: tuple = ()
    joined: int = 0
    is_reviewed: bool = False
    is_closed: bool = False
    latest: int = dataclasses.field(default_factory=CLOCK.__next__)  # of its latest capture
    blocked_at: int = 0  # since when it stops writes to its id, if it does
    refuses_face: bool = False
    is_earlier: bool = False  # it was opened for an earlier finding
    person: int = None  # whose template it has
    set_aside: frozenset = frozenset()  # the encounters of a pair's barred id
    former: tuple = ()  # the encounters that were in use when its verdict let a face in

    def people(self):
        return self.candidates | {self.subject}

    @property
    def is_duplicate(self):
        return self.about in ("DUPLICATE", "pair")

    @property
    def is_merged_pair(self):
        return self.about == "pair" and self.subject in self.candidates

    def allows(self):
        return self.finding in (("DIFFERENT",) if self.is_duplicate else ("SAME", "ENROL"))

    def refuses(self):
        return self.finding == ("SAME" if self.is_duplicate else "DIFFERENT")


class Gallery:
    tie = TIE  # by which a look-alike has to fit a further face better; the table tries both signs

    def __init__(self):
        self.now = 0
        self.subjects = {}  # id: {encounter id: Encounter}
        self.holds = {}  # id: matters
        self.marks = set()  # those whose last encounter has expired
        self.lists = {}  # name: (the first period without it, ids)
        self.pairs = set()  # of look-alikes
        self.renewals = {}  # id: Encounter
        self.cases = []
        self.referrals = {}  # case: (id, the first period without it)
        self.at_gates = {}  # the same for those that stop only the refused face, since the holder was freed
        self.bars = {}  # case: the id of its confirmed duplicate
        self.ignores_hyphens = False  # in ids

    def copy(self):
        other = Gallery()
        other.now, other.marks, other.pairs, other.lists, other.renewals = self.now, set(self.marks), set(self.pairs), dict(self.lists), dict(self.renewals)
        other.subjects = {subject: dict(encounters) for subject, encounters in self.subjects.items()}
        other.holds = {subject: set(matters) for subject, matters in self.holds.items()}
        other.cases = [Case(**vars(case)) for case in self.cases]
        other.referrals, other.ignores_hyphens = dict(self.referrals), self.ignores_hyphens
        other.at_gates, other.bars = dict(self.at_gates), dict(self.bars)
        return other

    def is_due(self, encounter):
        return 0 < encounter.expires <= self.now

    def in_use(self, encounters):
        return [one for one in encounters if one.active and not self.is_due(one)]

    def encounters(self, subject):
        return list(self.subjects.get(subject, {}).values())

    def find(self, subject, encounter):
        if subject not in self.subjects:
            raise Refused("NO_REFERENCE")
        if encounter not in self.subjects[subject]:
            raise Refused("ENCOUNTER_UNKNOWN")
        return self.subjects[subject][encounter]

    def lists_of(self, subject):
        return sorted(name for name, (ends, ids) in self.lists.items() if subject in ids and ends > self.now)

    def cases_of(self, subject):
        return [case for case in self.cases if subject in case.people()]

    def look_alikes(self, subject):
        return sorted(other for pair in self.pairs if subject in pair for other in pair - {subject})

    def referrals_of(self, subject):
        return sorted(name for name, (whose, ends) in self.referrals.items() if whose == subject and ends > self.now)

    def own_cases(self, subject):
        return [case for case in self.cases if case.subject == subject and case.ends > self.now]

    def held_against(self, subject):
        """The case of each referral, bar and block."""
        return sorted([*self.referrals_of(subject), *(name for name, (whose, ends) in self.at_gates.items() if whose == subject and ends > self.now),
                       *(name for name, whose in self.bars.items() if whose == subject),
                       *(case.id for case in self.own_cases(subject) for stops in (case.blocked_at, case.refuses_face) if stops)])

    def need_known(self, subject):
        if not (subject in self.subjects or self.lists_of(subject) or self.cases_of(subject) or self.look_alikes(subject) or self.held_against(subject)):
            raise Refused("NO_REFERENCE")

    def need_free(self, *subjects):
        if any(subject in self.holds for subject in subjects):
            raise Refused("LEGAL_HOLD")

    def on_file(self, encounters):
        """Pictures that are set aside count if there is no other."""
        return self.in_use(encounters) or [one for one in encounters if not self.is_due(one)]

    def differ(self, new, others):
        persons = {one.face.person for one in self.on_file(others)}
        return bool(persons) and any(one.face.person not in persons for one in new if not self.is_due(one))

    def fails(self, subject, new, others):
        """Whether Verify would refuse one of the new faces."""
        own, rivals = self.on_file(others), [one for other in self.look_alikes(subject) for one in self.in_use(self.encounters(other))]
        return self.differ(new, others) or any(best_score(one.face, rivals) > best_score(one.face, own) + self.tie
                                               for one in new if own and not self.is_due(one))

    def rank(self, encounter):
        return not self.is_due(encounter), encounter.captured, encounter.id

    def put(self, subject, encounter):
        self.subjects.setdefault(subject, {})[encounter.id] = encounter
        self.marks.discard(subject)

    def remove(self, subject, encounter):
        """The person stays. A finding goes once neither of its two has an encounter."""
        del self.subjects[subject][encounter]
        if subject in self.renewals and self.renewals[subject].id == encounter:
            del self.renewals[subject]
        if not self.subjects[subject]:
            del self.subjects[subject]
            self.holds.pop(subject, None)
            self.renewals.pop(subject, None)
            self.pairs = {pair for pair in self.pairs if subject not in pair or pair & set(self.subjects)}

    def rivals_of(self, subject, new):
        return [one for one in self.encounters(subject) if one.type == new.type and one.id != new.id]

    def is_late(self, subject, new):
        return any(self.rank(one) > self.rank(new) for one in self.rivals_of(subject, new))

    def supersede(self, subject, winner):
        for one in self.rivals_of(subject, winner):
            self.displace(subject, one)

    def kept_until(self, subject, encounter):
        """The end of the last case whose review could bring this picture back; 0 for none."""
        return max((case.ends for case in self.own_cases(subject) if case.allows() and not self.is_due(encounter)
                    and (encounter.id, encounter.enrolled) in {(one.id, one.enrolled) for one in case.former}), default=0)

    def displace(self, subject, encounter):
        if ends := self.kept_until(subject, encounter):
            self.put(subject, dataclasses.replace(encounter, active=False, expires=min(encounter.expires or ends, ends)))
        else:
            self.remove(subject, encounter.id)

    def renew(self, subject, new):
        if subject in self.renewals and new.captured >= self.renewals[subject].captured:
            del self.renewals[subject]

    def open_case(self, name, subject, candidates=(), **more):
        self.cases.append(Case(name, subject, set(candidates), self.now + CASE_PERIODS, **more))
        if self.cases[-1].write:
            self.cases[-1].blocked_at = self.cases[-1].time
            self.end_blocks(subject)

    def end_blocks(self, subject):
        """A verdict for the person ends the id's earlier blocks about the same matter."""
        for case in self.own_cases(subject):
            if any(verdict.allows() and verdict.time >= case.blocked_at for verdict in self.history(subject, case.is_duplicate)):
                case.blocked_at = 0

    def waiting(self, subject):
        """The cases that a capture may join."""
        return [case for case in self.cases if (case.subject, case.finding, case.ends) == (subject, "", self.now + CASE_PERIODS)]

    def join_case(self, name, subject, candidates, about, **capture):
        """A gate's capture joins the latest case of the same attempt, or opens one. Under a hold, a full case cannot make room."""
        earlier = [case for case in self.waiting(subject) if case.about == about and not case.is_closed]
        if earlier and not (earlier[-1].joined + 1 >= CAPTURES and earlier[-1].people() & set(self.holds)):
            case = earlier[-1]
            case.joined, case.candidates = case.joined + 1, case.candidates | candidates
            vars(case).update(capture)
            if case.opinions == ("UNDECIDED",):
                case.opinions = ()
        else:
            self.open_case(name, subject, candidates, about=about, **capture)

    def let_pass(self, subject):
        for case in self.cases:
            if case.about in GATES and (case.subject, case.finding) == (subject, "") and case.ends > self.now and "DIFFERENT" not in case.opinions:
                case.is_closed = True

    def history(self, subject, of_duplicates, write=None):
        return [case for case in self.cases if case.write and (case.subject, case.is_duplicate) == (subject, of_duplicates) and case.ends > self.now
                and (not write or faces_of(case.write) == faces_of(write))]

    def applied(self, subject):
        return [case.write for case in self.history(subject, False) + self.history(subject, True) if case.state == "APPLIED" and case.allows()]

    def refer(self, name, subject, candidates, write, reason, purpose):
        """The write waits in a case, unless its face has one already. A retake joins. Returns the reason of the answer."""
        def retaken(write):
            return faces_of(write) if write.source else [(one.id, one.face.person, one.face.has_picture) for one in write.encounters]
        for case in self.history(subject, reason == "DUPLICATE", write):
            if case.refuses() and (case.blocked_at or case.refuses_face) or not (case.finding or case.is_duplicate):
                return case.about
        if purpose != "careful":
            return reason
        for case in reversed(self.history(subject, reason == "DUPLICATE")):
            if case in self.waiting(subject) and retaken(case.write) == retaken(write) and case.candidates >= candidates:
                case.joined, case.referrals, case.latest = case.joined + 1, frozenset(self.referrals), next(CLOCK)
                return reason
        self.open_case(name, subject, candidates, about=reason, write=write, referrals=frozenset(self.referrals),
                       is_earlier=reason == "EARLIER_FINDING", person=None if write.source else write.encounters[0].face.person)
        return reason

    def doubles(self, subject, write):
        """A new id keeps the candidates of its earlier cases, until a verdict clears it."""
        found = set(self.search(write.encounters[0].face.person, self.subjects) if write.unique else ())
        if not self.in_use(self.encounters(subject)):
            found.update(*(case.candidates & set(self.subjects) for case in self.history(subject, True) if case.blocked_at))
        return found.difference({subject}, self.look_alikes(subject), *(case.candidates for case in self.history(subject, True, write) if case.allows()))

    def is_blocked(self, subject, is_moved, allowing):
        """Whether something stops writes that the allowing case has not seen. The search for duplicates meets most of their blocks itself."""
        is_unsearched = is_moved or self.in_use(self.encounters(subject))
        return (set(self.referrals_of(subject)).difference(*(case.referrals for case in allowing))
                or any(case.blocked_at > max((one.latest for one in allowing), default=0) and (not case.is_duplicate or is_unsearched and not case.finding)
                       for case in self.own_cases(subject)))

    def refusal(self, write, is_match):
        """The case in which officers have refused this face. A gate's capture is faint, so the table tries whether it matches."""
        person = None if write.source else write.encounters[0].face.person
        for case in self.cases:
            is_at_gates = self.at_gates.get(case.id, (0, 0))[1] > self.now
            if case.subject != write.subject or not (is_at_gates or case.refuses_face and case.ends > self.now):
                continue
            if case.write and faces_of(case.write) == faces_of(write):
                return case
            if person is not None and person == case.person and (is_at_gates or not is_match) and (case.is_readable if case.write else self.tie > 0):
                return case
        return None

    def admit(self, name, write, others, purpose, source=None):
        """The reason for which this write is referred, or None. `source` is the gallery from which its encounters come."""
        subject, is_moved = write.subject, source is self
        doubles = not is_moved and self.doubles(subject, write)
        if subject in self.bars.values() and write.encounters and not self.in_use(self.encounters(subject)):
            return "DUPLICATE"
        if doubles:
            return self.refer(name, subject, doubles, write, "DUPLICATE", purpose)
        fails = self.fails(subject, write.encounters, others)
        if refused := self.refusal(write, self.on_file(others) and not fails):
            return "EARLIER_FINDING" if refused.is_earlier else "FACES_DIFFER"
        allowing = sorted((case for case in self.history(subject, False, write) if case.allows()), key=lambda case: case.latest)[-1:]
        if fails and purpose in REFERRING and [case.finding for case in allowing] != ["SAME"]:
            reason = "FACES_DIFFER"
        elif self.is_blocked(subject, is_moved, allowing) or source and source.is_blocked(write.source, True, allowing):
            reason = "EARLIER_FINDING"
        else:
            return None
        return self.refer(name, subject, {write.source} if is_moved else set(), write, reason, purpose)

    def repeats(self, subject, write, made):
        """Whether a verdict has stored this picture, or this encounter with a face that matches."""
        has = self.encounters(subject)
        if made.source or made.encounters[0].enrolled not in [one.enrolled for one in has]:
            return False
        return faces_of(made) == faces_of(write) or (
            made.encounters[0].id == write.encounters[0].id and self.on_file(has) and not self.fails(subject, write.encounters, has))

    def enrol(self, name, subject, write, purpose, is_undated=False):
        (new,), has = write.encounters, self.encounters(subject)
        if any(self.repeats(subject, write, made) for made in self.applied(subject)):
            return "done"
        if new.id in self.subjects.get(subject, {}):
            raise Refused("ALREADY_EXISTS")
        if reason := self.admit(name, write, has, purpose):
            return reason
        if is_undated and purpose == "newest" and any(not self.is_due(one) for one in self.rivals_of(subject, new)):
            return "NEWER_CAPTURE"
        differs = self.differ([new], has)
        supersedes = purpose == "newest" and subject not in self.holds
        if supersedes and self.is_late(subject, new):
            return "NEWER_CAPTURE"
        self.put(subject, new)
        self.renew(subject, new)
        if supersedes:
            self.supersede(subject, new)
        return "differs" if differs and purpose != "careful" else "done"

    def judge(self, write, others, purpose, source=None):
        if reason := self.admit("", write, others, purpose, source):
            raise Refused(reason)
        return "differs" if purpose not in REFERRING and self.differ(write.encounters, others) else "done"

    def others(self, subject, encounter):
        return [one for one in self.encounters(subject) if one.id != encounter]

    def replace(self, subject, encounter, face, captured, purpose):
        old = self.find(subject, encounter)
        if self.is_due(old):
            raise Refused("INVALID_ARGUMENT")  # the new reference would have expired already
        self.need_free(subject)
        new = dataclasses.replace(old, face=face, captured=captured, enrolled=next(CLOCK))
        outcome = self.judge(Write(subject, None, [new]), self.in_use(self.others(subject, encounter)) or self.encounters(subject), purpose)
        if purpose == "newest" and (self.is_late(subject, new) or old.captured > captured):
            return "NEWER_CAPTURE"
        self.put(subject, new)
        self.renew(subject, new)
        if purpose == "newest":
            self.supersede(subject, new)
        return outcome

    def set_expiry(self, subject, encounter, expires):
        old = self.find(subject, encounter)
        if self.is_due(old):
            raise Refused("REFERENCE_EXPIRED")
        if expires != old.expires:
            self.need_free(subject)
        self.put(subject, dataclasses.replace(old, expires=expires))

    def set_status(self, subject, encounter, active, purpose):
        old = self.find(subject, encounter)
        new = dataclasses.replace(old, active=active)
        outcome = active and not old.active and self.judge(Write(subject, subject, [new]), self.on_file(self.others(subject, encounter)) or [new], purpose)
        self.put(subject, new)
        return outcome

    def erase(self, subject):
        self.need_known(subject)
        self.need_free(subject, *(other for case in self.cases_of(subject) for other in case.people()))
        for one in self.encounters(subject):
            self.remove(subject, one.id)
        self.marks.discard(subject)
        self.pairs = {pair for pair in self.pairs if subject not in pair}
        self.lists = {name: (ends, ids - {subject}) for name, (ends, ids) in self.lists.items()}
        self.cases = [case for case in self.cases if subject not in case.people()]
        self.referrals = {name: one for name, one in self.referrals.items() if one[0] != subject}
        self.at_gates = {name: one for name, one in self.at_gates.items() if one[0] != subject}
        self.bars = {name: whose for name, whose in self.bars.items() if whose != subject}

    def delete(self, subject, encounter):
        self.need_free(subject)
        self.find(subject, encounter)
        if self.others(subject, encounter):
            self.remove(subject, encounter)
        else:
            self.erase(subject)

    def need_unused(self, target, moved):
        if any(one.id in self.subjects.get(target, {}) for one in moved):
            raise Refused("ALREADY_EXISTS")

    def take(self, write, holds, purpose, source):
        """Encounters come from another subject or gallery, with the holds that were on them."""
        target, moved = write.subject, write.encounters
        self.need_unused(target, moved)
        outcome = self.judge(write, self.encounters(target), purpose, source)
        for one in moved:
            self.put(target, one)
        if holds:
            self.holds[target] = self.holds.get(target, set()) | holds
        return outcome

    def continue_as(self, subject, target):
        def renamed(ids):
            return frozenset(target if one == subject else one for one in ids)
        self.pairs = {renamed(pair) for pair in self.pairs if pair != {subject, target}}
        self.lists = {name: (ends, renamed(ids)) for name, (ends, ids) in self.lists.items()}
        self.referrals = {name: (*renamed([whose]), ends) for name, (whose, ends) in self.referrals.items()}
        self.at_gates = {name: (*renamed([whose]), ends) for name, (whose, ends) in self.at_gates.items()}
        for case in self.cases:
            (case.subject,), case.candidates = renamed([case.subject]), set(renamed(case.candidates))
        if subject in self.renewals:
            self.renewals.setdefault(target, self.renewals.pop(subject))

    def move(self, subject, encounter, target, purpose):
        moved = self.find(subject, encounter)
        outcome = self.take(Write(target, subject, [moved]), self.holds.get(subject), purpose, self)
        supersedes = purpose == "newest" and target not in self.holds
        if supersedes and self.is_late(target, moved):
            raise Refused("NEWER_CAPTURE")
        if not self.others(subject, encounter):
            self.continue_as(subject, target)
        self.remove(subject, encounter)
        if supersedes:
            self.supersede(target, moved)
        return outcome

    def merge(self, subject, target, purpose):
        moved = self.encounters(subject)
        if not moved and target in self.subjects and any(write.source == subject for write in self.applied(target)):
            return "done"
        outcome = self.take(Write(target, subject, moved), self.holds.get(subject), purpose, self)
        self.need_known(subject)
        self.continue_as(subject, target)
        for one in moved:
            self.remove(subject, one.id)
        for kind in {one.type for one in moved if purpose == "newest" and target not in self.holds}:
            rivals = [one for one in self.encounters(target) if one.type == kind]
            for one in rivals:
                if any(self.rank(other) > self.rank(one) for other in rivals if other.active or not one.active):
                    self.displace(target, one)
        return outcome

    def refer_merge(self, name, subject, target, write):
        self.need_unused(target, write.encounters)
        return self.admit(name, write, self.encounters(target), "careful", self) or self.merge(subject, target, "careful")

    def hold(self, subject, matter):
        if subject not in self.subjects:
            raise Refused("NO_REFERENCE")
        if matter in self.holds.get(subject, ()):
            raise Refused("ALREADY_EXISTS")
        self.holds.setdefault(subject, set()).add(matter)

    def release(self, subject, matter):
        if subject not in self.subjects:
            raise Refused("NO_REFERENCE")
        if matter not in self.holds.get(subject, ()):
            raise Refused("HOLD_UNKNOWN")
        self.holds[subject].remove(matter)
        if not self.holds[subject]:
            del self.holds[subject]

    def expect(self, name, subjects, ends, replace):
        if replace and not subjects:
            if not self.lists.pop(name, None):
                raise Refused("LIST_UNKNOWN")
            return
        before = self.lists[name][1] if name in self.lists and not replace else frozenset()
        self.lists[name] = ends, before | set(subjects)

    def set_look_alikes(self, subject, other, withdraw):
        if subject not in self.subjects:
            raise Refused("NO_REFERENCE")
        (self.pairs.discard if withdraw else self.pairs.add)(frozenset((subject, other)))

    def pair_state(self, subject, other):
        """What OpenDuplicateCase answers. Faces of one person are alike if both are close to that person's probe."""
        both = [self.in_use(self.encounters(one)) for one in (subject, other)]
        cases = [case for case in self.cases if case.is_duplicate and (case.finding or case.ends > self.now)
                 and case.subject in (subject, other) and {subject, other} <= case.people()]
        if any(not case.finding for case in cases):
            return "WAITING"
        if cases or other in self.look_alikes(subject) or {subject, other} & set(self.bars.values()):
            return "DECIDED"
        if not any(best_score(one.face, both[1]) for one in both[0]):
            return "NOT_ALIKE"
        return "OPENED" if all(any(one.face.has_picture for one in faces) for faces in both) else "NO_PICTURE"

    def open_pair(self, name, subject, other):
        state = self.pair_state(subject, other)
        if state == "OPENED":
            first, later = sorted((subject, other), key=lambda whose: (min(one.captured for one in self.encounters(whose)), whose))
            self.open_case(name, later, [first], about="pair")
        return state

    def turn(self, subject, names, active):
        for one in self.encounters(subject):
            if one.id in names and not self.is_due(one):
                self.put(subject, dataclasses.replace(one, active=active))

    def conclude_pair(self, case, is_barred):
        """The id's pictures are set aside with a bar, and return when its last bar ends. The table knows whether SAME bars."""
        if case.refuses() and is_barred:
            self.bars[case.id] = case.subject
            case.set_aside |= {one.id for one in self.encounters(case.subject) if one.active}
            self.turn(case.subject, case.set_aside, False)
        elif not case.refuses():
            self.put_back(case.subject)

    def put_back(self, subject):
        for case in self.cases:
            if (case.about, case.subject, case.is_merged_pair) == ("pair", subject, False) and subject not in self.bars.values():
                self.turn(subject, case.set_aside, True)
                case.set_aside = frozenset()

    def bars_pair(self, case):
        """SAME bars the later id if the first one is in use. None says that the first is barred itself, so its link decides."""
        (first,) = case.candidates
        if case.is_merged_pair or self.in_use(self.encounters(first)):
            return not case.is_merged_pair
        return None if first in self.bars.values() else False

    def case(self, name):
        return next(case for case in self.cases if case.id == name)

    def conclude(self, case, finding, cleared, is_barred):
        """`cleared` are the candidates of a duplicate who were found to be other people."""
        if case.about in GATES and finding != "DIFFERENT":
            self.referrals.pop(case.id, None)
            self.at_gates.pop(case.id, None)
        elif case.about in GATES and case.finding != "DIFFERENT":
            self.referrals[case.id] = case.subject, self.now + REFERRAL_PERIODS
        is_new, has_refused = finding != case.finding, case.refuses()
        had_allowed = case.allows()
        case.finding, case.time = finding, next(CLOCK)
        if case.allows() and not had_allowed and case.about != "pair" and (case.about not in GATES or finding == "SAME"):
            case.former = tuple(one for one in self.encounters(case.subject) if one.active)
        if is_new:
            case.blocked_at = case.time if case.write and not case.allows() else 0
            case.refuses_face = case.refuses() and not case.is_duplicate
            if case.about != "pair" or self.bars.get(case.id) == case.subject:  # a merge leaves the bar with the former id
                self.bars.pop(case.id, None)
        if case.about == "pair":
            if has_refused != case.refuses():
                self.conclude_pair(case, is_barred)
        elif is_new and case.is_duplicate and case.refuses():
            self.bars[case.id] = case.subject
        self.end_blocks(case.subject)
        self.pairs |= {frozenset((case.subject, other)) for other in cleared - {case.subject}}

    def resume(self, case, next_name):
        """Admits a case's write against the register as it is now."""
        write = case.write
        if not write.source:
            if self.is_due(write.encounters[0]) or not case.is_readable:
                raise Refused()
            return self.enrol(next_name, case.subject, write, "careful")
        (source,) = case.candidates
        now = write._replace(encounters=self.encounters(source))
        if source == case.subject or faces_of(now) != faces_of(write):
            raise Refused()
        return self.refer_merge(next_name, source, case.subject, now)

    def complete(self, case, next_name):
        """A verdict applies or drops the write. Only a write that officers have refused is kept for a review. Returns its state."""
        def captures():
            return sum(1 + one.joined for one in self.cases)
        if case.write and case.state in ("WAITING", "REFUSED"):
            before = captures()
            try:
                case.state = ("REFUSED" if not case.allows() else "APPLIED" if self.resume(case, next_name) == "done"
                              else "REFERRED" if captures() > before else "DROPPED")
            except Refused:
                case.state = "DROPPED"
            if case.write.source and case.state == "APPLIED":
                self.end_blocks(case.subject)
        return case.write and case.state

    def decide(self, name, finding, cleared, next_name, freed, is_barred):
        """`freed` are the gates' cases whose refused faces are not the holder's."""
        case = self.case(name)
        self.at_gates.update((one, self.referrals.pop(one)) for one in freed if one in self.referrals)
        case.opinions += (finding,)
        if case.about != "guarded" or case.opinions.count(finding) == 2:
            self.conclude(case, finding, cleared, is_barred)
        return self.complete(case, next_name)

    def review(self, name, finding, cleared, next_name, since, is_referred, is_barred):
        case = self.case(name)
        had_allowed = case.allows()
        case.is_reviewed = True
        self.conclude(case, finding, cleared, is_barred)
        if case.is_duplicate:
            self.pairs -= {frozenset((case.subject, other)) for other in case.candidates - cleared}
        self.turn(case.subject, since, False)
        for former in case.former if had_allowed and not case.allows() else ():
            for one in self.encounters(case.subject):
                if (one.id, one.enrolled, one.active, self.is_due(one)) == (former.id, former.enrolled, False, False):
                    is_retired = one.expires >= case.ends and (not former.expires or former.expires > one.expires)
                    self.put(case.subject, dataclasses.replace(one, active=True, expires=former.expires if is_retired else one.expires))
        if is_referred and name not in self.referrals:
            self.referrals[name] = case.subject, self.now + CASE_PERIODS
        return self.complete(case, next_name)

    def lift(self, subject):
        names = self.held_against(subject)
        if not names:
            raise Refused("REFERRAL_UNKNOWN")
        for name in names:
            for referrals in self.referrals, self.at_gates, self.bars:
                referrals.pop(name, None)
        for case in self.own_cases(subject):
            case.blocked_at, case.refuses_face = 0, False
        self.put_back(subject)

    def note_renewal(self, subject, encounter):
        self.renewals.setdefault(subject, self.find(subject, encounter))

    def erase_due(self):
        for subject in sorted(set(self.subjects) - set(self.holds)):
            for one in filter(self.is_due, self.encounters(subject)):
                self.remove(subject, one.id)
            if subject not in self.subjects:
                self.marks.add(subject)
        self.lists = {name: one for name, one in self.lists.items() if one[0] > self.now}
        self.referrals = {name: one for name, one in self.referrals.items() if one[1] > self.now}
        self.at_gates = {name: one for name, one in self.at_gates.items() if one[1] > self.now}
        self.cases = [case for case in self.cases if case.ends > self.now or case.id in {*self.referrals, *self.at_gates} or case.people() & set(self.holds)]

    def change_model(self, face_of):
        """Kept pictures get new templates, also those of writes that wait."""
        def remade(one):
            return dataclasses.replace(one, face=face_of(one.face.name))
        self.subjects = {subject: {one.id: remade(one) for one in self.encounters(subject)} for subject in self.subjects}
        for case in self.cases:
            if case.write:
                case.is_readable = case.write.encounters[0].face.has_picture
                case.write = case.write._replace(encounters=[remade(one) if one.face.has_picture else one for one in case.write.encounters])

    def pass_dump(self):
        """What the manual lists as lost: marks, and records of those whom the store knows only by a pseudonym."""
        named = set(self.subjects).union(*(case.people() for case in self.cases), (whose for whose, _ in self.referrals.values()), self.bars.values())
        self.marks = set()
        self.pairs = {pair for pair in self.pairs if pair <= named}
        self.lists = {name: (ends, ids & named) for name, (ends, ids) in self.lists.items()}

    def score(self, person, subject):
        return max((one.face.score for one in self.in_use(self.encounters(subject)) if one.face.person == person), default=0)

    def search(self, person, subjects):
        return sorted(subject for subject in subjects if self.score(person, subject))

    def unless_referred(self, subject, decision):
        return "EARLIER_FINDING" if self.referrals_of(subject) else decision

    def name(self, person, subject, admits=True):
        """What a match becomes if a known look-alike fits better."""
        rival = max((self.score(person, other) for other in self.look_alikes(subject)), default=0) - self.score(person, subject)
        match = self.unless_referred(subject, "MATCH") if admits else "MATCH"
        return Anything() if abs(rival) < TIE else "OTHER_FITS_BETTER" if rival > 0 else match

    def verify(self, person, subject):
        if self.score(person, subject):
            return self.name(person, subject)
        if self.in_use(self.encounters(subject)):
            return self.unless_referred(subject, "NO_MATCH")
        has_expired = subject in self.marks or any(one.active for one in self.encounters(subject))
        return "REFERENCE_EXPIRED" if has_expired else "NO_REFERENCE"

    def identify(self, person, name, admits=False):
        """Among the whole gallery, or among a list. A search for duplicates also finds people whom the gates refer."""
        if name and self.lists.get(name, (0,))[0] <= self.now:
            return "LIST_UNKNOWN"
        found = self.search(person, self.lists[name][1] & set(self.subjects) if name else self.subjects)
        if not found:
            return "NO_MATCH"
        scores = sorted(self.score(person, subject) for subject in found)
        if len(found) > 1 and scores[-1] - scores[-2] < TIE:
            return Anything()
        decision = self.name(person, max(found, key=lambda subject: self.score(person, subject)), admits)
        return decision if isinstance(decision, Anything) or decision != "MATCH" else found

    def walk(self, person, name):
        """The answers that a lane may give. It names the best candidate only if the second is clearly worse."""
        found = self.identify(person, name, True)
        if found in ("LIST_UNKNOWN", "NO_MATCH") and isinstance(found, str):
            return [found]
        *_, (second, _), (best, subject) = sorted([(0, ""), *((self.score(person, one), one) for one in (self.lists[name][1] if name else self.subjects))])
        return ["UNCERTAIN"] * (best - second < CLEARANCE[1]) + [subject if isinstance(found, list) else found] * (best - second > CLEARANCE[0])


class Register:
    def __init__(self, names):
        self.galleries = {name: Gallery() for name in names}
        self.second_model = ""  # or staged, decides, alone
        self.has_crowd = self.has_measured = self.is_calibrated = False
        self.policy = "test"  # the version in force
        self.threshold = self.revoked = 0  # of liveness; the number of the revocation list

    def copy(self):
        other = Register(())
        vars(other).update(vars(self), galleries={name: gallery.copy() for name, gallery in self.galleries.items()})
        return other

    def has_due(self):
        """Whether the daemon's upkeep has something to erase."""
        erased = self.copy().galleries
        for gallery in erased.values():
            gallery.erase_due()
        return any(vars(erased[name]) != vars(gallery) for name, gallery in self.galleries.items())

    def at(self, now):
        """The same at a later time, with nothing erased yet."""
        later = self.copy()
        for gallery in later.galleries.values():
            gallery.now = now
        return later

    def spread(self, source, subject, encounter, names, purpose):
        """UpdateEncounterGalleries, between two galleries."""
        here, (there,) = self.galleries[source], (gallery for name, gallery in self.galleries.items() if name != source)
        one, outcome = here.find(subject, encounter), "done"
        is_there, stays, goes = encounter in there.subjects.get(subject, {}), source in names, set(names) != {source}
        if goes and not is_there:
            outcome = there.take(Write(subject, subject, [one]), here.holds.get(subject), purpose, here)
        if not goes and is_there:
            there.delete(subject, encounter)
        if not stays and is_there:
            here.delete(subject, encounter)
        elif not stays:
            if here.cases_of(subject) and not here.others(subject, encounter):
                here.need_free(subject)
            here.remove(subject, encounter)
        return outcome
