"""The steps from a referral at a gate to the officers' verdict, and its review."""
from messages import cases, common, matching
from seeded.pairs import Cluster
from seeded.plain import GATES
from seeded.reads import FINDINGS, decision
from seeded.table import Table

# Those who give the first, second and third opinion.
OFFICERS = ({"officer": "Chan", "rank": 1}, {"officer": "Lee", "rank": 1}, {"officer": "Wong", "rank": 2})
SENIOR = {"officer": "Ho", "rank": 3}
STATES = {getattr(cases, "WRITE_STATE_" + name): name for name in ("WAITING", "APPLIED", "DROPPED", "REFERRED")}
PAIR_STATES = {value: name.removeprefix("PAIR_STATE_") for name, value in vars(matching).items() if name.startswith("PAIR_STATE_")}


def state(case):
    """What became of the case's write, in the model's words."""
    name = STATES.get(case.write.state, "done")
    return "REFUSED" if name == "DROPPED" and not case.write.cause else name


def opinion(case, finding, offered):
    """Returns the finding that suits the case, the candidates whom it clears, and the fields of the request."""
    if case.about in GATES and (finding == "SAME" or FINDINGS[finding] not in offered):
        finding = "UNDECIDED"  # nobody may be on file
    if not case.is_duplicate:
        return finding, set(), {"finding": FINDINGS[finding]}
    cleared = set(sorted(case.candidates)[finding == "SAME":])
    fields = {"candidates": [{"subject_id": one, "finding": FINDINGS["DIFFERENT" if one in cleared else "SAME"]} for one in case.candidates]}
    return finding, cleared, fields | {"barred_id": case.subject if finding == "SAME" else ""}


class Officers(Table):
    def come_to_gate(self, gallery, subject, purpose):
        """Ever better probes, until the gate refers the traveller or opens. The gate asks for an officer after each one."""
        held, leader = self.model.galleries[gallery], self.pair.leader
        face = next((one.face for one in held.in_use(held.encounters(subject))), self.faces.face("P0"))
        self.before_several_writes()
        self.free_disk()
        for score in range(27, 60, 3):
            answer = self.answer(leader, "Verify", purpose=purpose, gallery=gallery, subject_id=subject, probe=self.faces.faint(face.name, score / 100))
            if decision(answer) == "MATCH":
                self.let_pass(leader, gallery, subject)
            else:
                self.ask_for_officer(gallery, subject, purpose, answer, face.person)
            if decision(answer) != "NO_MATCH":
                break

    def await_notes(self, site):
        """A daemon closes the traveller's cases after it has answered, and marks those that others have left at the gate."""
        if site.has_backlog("closed_cases"):
            self.free_disk()
            self.until(lambda: not site.has_backlog("closed_cases"), "the cases to close")

    def let_pass(self, site, gallery, subject):
        self.await_notes(site)
        self.model.galleries[gallery].let_pass(subject)

    def ask_for_officer(self, gallery, subject, purpose, answer, person):
        """A NO_MATCH does not wait for a slow shared log. Its capture is then stored before the next write, or never."""
        held = self.model.galleries[gallery]
        if not answer.attempt_case_id:
            self.assertEqual((type(self.pair), decision(answer)), (Cluster, "NO_MATCH"))
            self.end_sign_in()
        self.await_notes(self.pair.leader)
        known = {(case.id, case.joined) for case in held.cases}
        for case in self.pair.leader.call("ListCases", gallery=gallery, subject_id=subject).cases:
            if case.case_id == answer.attempt_case_id or (case.case_id, case.joined) not in known:
                self.answer(self.pair.leader, "AwaitCase", purpose=purpose, case_id=case.case_id, wait_ms=1)
                held.join_case(case.case_id, subject, set(case.candidates), purpose, person=person, is_earlier=case.reason == common.REASON_EARLIER_FINDING)

    def open_pair(self, gallery, subject, other):
        """The case of a pair stops nothing, so all other steps go on as if it were not there."""
        self.before_several_writes()
        self.free_disk()
        answer = self.to_subject("OpenDuplicateCase", gallery, subject, other_id=self.spell(other), purpose="sweep")
        state = answer if isinstance(answer, str) else PAIR_STATES[answer.state]
        self.agree(state, lambda model: model.galleries[gallery].open_pair(getattr(answer, "case_id", ""), subject, other))

    def is_barred(self, gallery, case, answered):
        """Whether SAME bars the later id of a pair. The model has no links from a bar to its first id, so the answer may have to say."""
        bars = case.about == "pair" and self.model.galleries[gallery].bars_pair(case)
        if bars is not None:
            return bars
        return case.id in {one.case_id for one in self.answer(self.site(), "ListReferrals", gallery=gallery, subject_id=answered.subject_id).referrals}

    def needs_senior(self, gallery, case):
        """Another case has barred its id, or the id from which its face comes."""
        ids = {case.subject, *(case.candidates if case.write and case.write.source else ())} - {case.subject if case.about == "pair" else None}
        return any(whose in ids and name != case.id for name, whose in self.model.galleries[gallery].bars.items())

    def decide(self, gallery, finding):
        """The newest case that can still be decided gets its next opinion."""
        for case in [case for case in self.model.galleries[gallery].cases
                     if not (case.finding or case.is_closed or case.is_merged_pair) and case.ends > self.period][-1:]:
            officer = OFFICERS[len(case.opinions)]
            self.before_several_writes()
            if self.needs_senior(gallery, case):
                self.assertEqual(self.call("ClaimCase", case_id=case.id, officer="Chan", rank=1), "CASE_RANK")
                continue
            claimed = self.need("ClaimCase", case_id=case.id, **officer).claimed
            finding, cleared, fields = opinion(case, "ENROL" if case.write and FINDINGS[finding] not in claimed.findings else finding, claimed.findings)
            self.free_disk()  # for the case's write
            decided = self.need("DecideCase", case_id=case.id, **officer, **fields).decided
            freed = claimed.earlier_case_ids if finding == "SAME" and claimed.same_frees_holder else ()
            is_barred = self.is_barred(gallery, case, decided)
            self.agree(state(decided), lambda model: model.galleries[gallery].decide(case.id, finding, cleared, decided.write.next_case_id, freed, is_barred))
            if case.about in GATES:
                verdict = self.site().call("AwaitCase", purpose=case.about, case_id=case.id, wait_ms=1)
                self.assertEqual(verdict.finding, FINDINGS[self.model.galleries[gallery].case(case.id).finding])
                is_over = verdict.finding or decided.overtaken or decided.nobody_on_file
                self.assertEqual(verdict.next.step, common.STEP_CALL_OFFICER if is_over else common.STEP_WAIT_FOR_CASE)

    def review(self, gallery, finding):
        """The model has no times of enrolment, so the answer says whether a reversed finding has let somebody in."""
        for case in [case for case in self.model.galleries[gallery].cases
                     if case.finding and not case.is_reviewed and case.ends > self.period and (case.is_duplicate or case.about in GATES)
                     and not self.needs_senior(gallery, case)][-1:]:
            finding, cleared, fields = opinion(case, finding, self.answer(self.site(), "GetCase", case_id=case.id).found.findings)
            self.free_disk()
            answer = self.need("ReviewCase", case_id=case.id, note="seen again", **SENIOR, **fields)
            is_barred = self.is_barred(gallery, case, answer.reviewed)
            referrals = self.answer(self.site(), "ListReferrals", gallery=gallery, subject_id=answer.reviewed.subject_id).referrals
            is_referred = bool(answer.encounters_since) and (case.id, cases.REFERRAL_STOPS_MATCHES) in {(one.case_id, one.stops) for one in referrals}
            self.agree(state(answer.reviewed), lambda model: model.galleries[gallery].review(
                case.id, finding, cleared, answer.reviewed.write.next_case_id, answer.encounters_since, is_referred, is_barred))

    def lift(self, gallery, subject):
        self.agree(self.to_subject("LiftReferral", gallery, subject, officer="Ng", rank=4), lambda model: model.galleries[gallery].lift(subject))

    def end_sign_in(self):
        """This record has no owner and no read. The digests show that followers and backups have it."""
        self.before_several_writes()
        self.need("EndSignIn", signed_out="Chan")
