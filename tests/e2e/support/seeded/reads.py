"""Every read of a register, as a daemon answers it and as the plain model does."""
import functools

from messages import cases, common, enrolment
from seeded.faces import PERSONS

GALLERIES = ("people", "others")
SUBJECTS = {"people": ("A1", "A2", "A3", "B1", "B2"), "others": ("A1", "B1")}
LISTS = ("first", "second")
WORDS = {value: name.split("_", 1)[1] for name, value in vars(common).items() if name.startswith("REASON_")}
FINDINGS = {"": 0, **{name.removeprefix("CASE_FINDING_"): value for name, value in vars(cases).items() if name.startswith("CASE_FINDING_")}}


def goes_on(response):
    return response.next.step == common.STEP_GO_ON


def decision(response):
    """A gate opens by the next step, so that step has to agree with the decision."""
    assert goes_on(response) == (response.decision == common.DECISION_MATCH), "the next step contradicts the decision"
    return WORDS[response.reason] if response.reason else "MATCH" if goes_on(response) else "NO_MATCH"


def candidates(is_among_all, response):
    """The search is for duplicates, because one for admission would close the cases of whom it finds."""
    assert goes_on(response) == (is_among_all and response.decision == common.DECISION_NO_MATCH), "the next step contradicts the decision"
    return sorted(one.subject_id for one in response.candidates) or (WORDS[response.reason] if response.reason else "NO_MATCH")


def subject_reads(game, name, gallery, subject):
    def shown(response):
        return response.legal_hold, response.faces_differ, sorted(
            (one.encounter_id, one.encounter_type, one.captured_at.seconds, game.as_end(one.expires_at.seconds), one.has_image,
             one.status != enrolment.ENCOUNTER_STATUS_INACTIVE) for one in response.encounters)
    whose, held = {"gallery": name, "subject_id": subject}, gallery.encounters(subject)
    encounters = sorted((one.id, one.type, game.captured(one.captured), game.end(one.expires), one.face.has_picture, one.active) for one in held)
    differ = len({one.face.person for one in gallery.in_use(held)}) > 1
    yield "GetSubject", whose, shown, (subject in gallery.holds, differ, encounters) if held else "NO_REFERENCE"
    if subject in gallery.holds:
        yield "ListLegalHolds", whose, lambda response: {one.matter for one in response.holds}, gallery.holds[subject]
    for one in held:
        if one.face.has_picture:
            yield "GetImage", {**whose, "encounter_id": one.id}, lambda response: game.faces.name_kept(response.data), one.face.name
    for person in range(PERSONS if held else 1):
        yield "Verify", {**whose, "probe": person}, decision, gallery.verify(person, subject)


def gallery_reads(game, name, gallery):
    def counts(response):
        return response.gallery.subjects, response.gallery.encounters, response.gallery.held_subjects
    here = {"gallery": name}
    yield "GetGallery", {"name": name}, counts, (len(gallery.subjects), sum(map(len, gallery.subjects.values())), len(gallery.holds))
    yield ("ListSubjects", here, lambda response: {one.subject_id: set(one.encounter_ids) for one in response.subjects},
           {subject: set(encounters) for subject, encounters in gallery.subjects.items()})
    yield ("ListExpected", here, lambda response: {one.name: (one.until.seconds, one.subjects) for one in response.lists},
           {title: (game.end(ends), len(ids)) for title, (ends, ids) in gallery.lists.items() if ends > gallery.now})
    yield ("ListRenewals", here, lambda response: {one.subject_id: one.encounter_id for one in response.renewals},
           {subject: one.id for subject, one in gallery.renewals.items()})
    yield "Verify", {**here, "subject_id": "a-1", "probe": 0}, decision, gallery.verify(0, "A1") if gallery.ignores_hyphens else "ID_PATTERN"
    for subject in sorted({*SUBJECTS[name], *gallery.subjects, *gallery.marks}):
        yield from subject_reads(game, name, gallery, subject)
    for person in range(PERSONS):
        for title in ("", *LISTS) if name == GALLERIES[0] else ("",):
            if not person or not title or title in gallery.lists:
                yield ("Identify", {"galleries": [name], "probe": person, "filter": {"expected_list": title}}, functools.partial(candidates, not title),
                       gallery.identify(person, title))


def register_reads(model):
    yield ("ListCases", {},
           lambda response: {one.case_id: (one.gallery, one.subject_id, set(one.candidates), one.finding, one.joined) for one in response.cases},
           {case.id: (name, case.subject, case.candidates, FINDINGS[case.finding], case.joined)
            for name, gallery in model.galleries.items() for case in gallery.cases})
    yield ("ListReferrals", {}, lambda response: {one.case_id: (one.gallery, one.subject_id) for one in response.referrals},
           {case: (name, subject) for name, gallery in model.galleries.items() for case, (subject, ends) in gallery.referrals.items() if ends > gallery.now})
    yield ("GetModels", {}, lambda response: (response.model == "turned/2.0", bool(response.staged.model), response.staged.decides),
           (model.second_model == "alone", model.second_model in ("staged", "decides"), model.second_model == "decides"))
    # Only a picture is decided by the second model, and a picture costs as much as all other reads.
    for name, gallery in model.galleries.items() if model.second_model == "decides" else ():
        for subject in gallery.subjects:
            for person in range(PERSONS):
                if gallery.verify(person, subject) in ["OTHER_FITS_BETTER"]:
                    yield "Verify", {"gallery": name, "subject_id": subject, "probe": "P%d" % person}, decision, gallery.verify(person, subject)


def keyed(some):
    return [((rpc, str(fields)), rpc, fields, take, expected) for rpc, fields, take, expected in some]


def reads(game, model):
    """Each is a key, an RPC, its fields, what is taken from the response, and what the model says. A probe is given as its person."""
    found = keyed(register_reads(model))
    for name, gallery in model.galleries.items():
        if name not in game.known_reads or game.known_reads[name][0] != vars(gallery):
            game.known_reads[name] = vars(gallery.copy()), keyed(gallery_reads(game, name, gallery.copy()))
        found += game.known_reads[name][1]
    return found


def news(site, wanted, step, turn):
    """The reads whose answer has changed since this daemon gave it, the records that the step has named, and one more in turn."""
    return [wanted[n] for n, (key, rpc, fields, _, expected) in enumerate(wanted) if site.answers.get(key) != expected or n == turn % len(wanted)
            or (rpc == "GetSubject" and fields["subject_id"] in step and fields["gallery"] in step)]


def is_excused(said, expected):
    """Beside a damaged record, a read may be refused, and a listing may lack one entry."""
    if isinstance(said, dict):
        return len(said) == len(expected) - 1 and all(expected.get(key) == value for key, value in said.items())
    return said == "STORE_CORRUPT"


def unshared(one, other):
    """Of two listings, a message shows only the entries that differ."""
    return {key: value for key, value in one.items() if other.get(key) != value} if isinstance(one, dict) and isinstance(other, dict) else one


def differences(game, site, wanted):
    """Where the daemon does not answer these reads like the model, in lines."""
    def send(rpc, fields):
        probe = fields.get("probe")
        if probe is not None:
            fields = {**fields, "probe": game.faces.reference(probe) if isinstance(probe, str) else game.faces.probes[probe]}
        return site.send(rpc, **fields)
    lines = []
    for (key, rpc, fields, take, expected), answer in zip(wanted, [send(rpc, fields) for _, rpc, fields, _, _ in wanted]):
        response = answer()
        said = site.answers[key] = response if isinstance(response, str) else take(response)
        if expected != said and not (site is game.damaged and is_excused(said, expected)):
            lines.append("%s %s: %s says %s, the model %s" % (rpc, fields, site.name, unshared(said, expected), unshared(expected, said)))
    return lines
