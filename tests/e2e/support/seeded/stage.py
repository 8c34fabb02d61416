"""What the impostor and the unlucky traveller share: the galleries and endpoints of scene.py, and the mishaps of the daemons."""
import collections
import signal

from messages import cases, common, enrolment
from seeded.copies import Copies
from seeded.damage import Damage
from seeded.dials import dials
from seeded.disks import Disks
from seeded.scene import POLICY, STANDINGS, take_picture

RANKS = {"Junior": 1, "Chan": 1, "Lee": 1, "Wong": 3}
SENIOR = "biomatch://example/seniors/admin/1"
LONGEST_CHAIN = 3  # cases of one write: the application, the duplicate and the further face
OUTAGES = (("restart", "SIGTERM"), ("restart", "SIGKILL"), ("promote", ""), ("promote", "SIGKILL"), ("change_node",))
Reference = collections.namedtuple("Reference", "gallery subject encounter picture active")


def by(officer):
    return {"officer": officer, "rank": RANKS[officer]}


def lacks_case(answer):
    """A NO_MATCH does not wait for a slow shared log. Its capture is then stored before the next write, or never."""
    return getattr(answer, "decision", None) == common.DECISION_NO_MATCH and not answer.attempt_case_id


class Stage(Copies, Disks, Damage):
    policy = POLICY

    def open(self, pairs, sites):
        self.round, self.pictures = 0, {}
        super().open(pairs, sites)
        self.begin_round()

    def end_backup(self):
        """No backup pauses in these games."""

    def begin_round(self):
        """Begins again with empty galleries. Attempts outlive a gallery, so each round has its own ids and endpoints."""
        for gallery in STANDINGS:
            if self.round:
                self.need("DeleteGallery", who=SENIOR, name=gallery, subjects=self.answer(self.site(), "GetGallery", name=gallery).gallery.subjects)
            self.need("CreateGallery", name=gallery)
        self.round += 1

    def id(self, subject):
        return "%s-%d" % (subject, self.round)

    def whose(self, gallery, subject):
        return {"gallery": gallery, "subject_id": self.id(subject)}

    def at(self, purpose, number=1):
        return {"purpose": purpose, "who": "biomatch://example/test/%s/%d" % (purpose, 100 * self.round + number)}

    def capture(self, look, is_caught=False):
        return {"image": {"data": take_picture(look, next(self.numbers)), "camera_verdict": common.CAMERA_VERDICT_ATTACK * is_caught}}

    def put_on_file(self, gallery, subject, look):
        self.need("Enrol", purpose="plain-kept", **self.whose(gallery, subject), reference=self.capture(look), encounter={"encounter_id": subject})

    def await_log(self):
        """A write to a shared log comes after the captures and counts for which no answer has waited."""
        self.need("EndSignIn", signed_out="nobody")

    def call(self, rpc, **fields):
        dials.shift_ms += 1  # the daemon orders verdicts and referrals by their milliseconds
        answer = self.answer(self.site(), rpc, **fields) if "probe" in fields or rpc == "AwaitCase" else self.ask(rpc, **fields)
        if rpc == "Verify" and lacks_case(answer):
            self.await_log()
        if hasattr(answer, "next") and answer.next.step == common.STEP_WAIT_FOR_CASE:
            self.check_wait(answer.next.case_id, fields)
        return answer

    def check_wait(self, case_id, fields):
        """An endpoint is told to wait only if it can await the case, and a verdict can help."""
        verdict = self.answer(self.site(), "AwaitCase", purpose=fields["purpose"], who=fields["who"], case_id=case_id, wait_ms=1)
        assert not isinstance(verdict, str), "an endpoint is told to wait, and gets " + verdict
        assert verdict.next.step != common.STEP_CALL_OFFICER, "an endpoint is told to wait for a case that is over"
        if not verdict.finding:
            case = self.answer(self.site(), "GetCase", case_id=case_id).found
            assert not case.captures or (cases.CASE_FINDING_SAME in case.findings and not case.overtaken), "a gate waits, and no finding can open it"
            assert case_id in [one.case_id for one in self.queue()], "an endpoint waits for a case that no officer gets"

    def queue(self):
        return self.answer(self.site(), "ListCases", queue=True, page_size=1000).cases

    def undo(self, camera, officer, **more):
        """UndoCamera for the whole game. Returns the reason of a refusal, or the numbers of suspicions and cases."""
        pages = []
        while not pages or pages[-1].next_page_token:
            pages.append(self.call("UndoCamera", **self.at("registrar"), **by(officer), endpoint=camera, since={"seconds": self.began - 1},
                                   page_token=pages[-1].next_page_token if pages else "", **more))
            if isinstance(pages[-1], str):
                return pages[-1]
        return sum(page.suspicions for page in pages), sum(page.cases for page in pages)

    def read_subject(self, site, gallery, subject):
        for one in self.answer(site, "GetSubject", gallery=gallery, subject_id=subject).encounters:
            key = site.name, gallery, subject, one.SerializeToString()
            if key not in self.pictures:
                self.pictures[key] = site.call("GetImage", gallery=gallery, subject_id=subject, encounter_id=one.encounter_id).data
            yield Reference(gallery, subject, one.encounter_id, self.pictures[key], one.status != enrolment.ENCOUNTER_STATUS_INACTIVE)

    def read_register(self, site):
        return {one for gallery in STANDINGS for listed in self.answer(site, "ListSubjects", gallery=gallery).subjects
                for one in self.read_subject(site, gallery, listed.subject_id)}

    def settle(self):
        """A suspicion without a case is stored by a job, and reaches the other daemon a moment later."""
        self.until(lambda: not self.site().has_backlog("suspicions", "closed_cases"), "the suspicions")
        self.await_upkeep()
        self.heal()

    def restart(self, how):
        site = self.site()
        site.stop(getattr(signal, how))
        site.start()
        self.until(site.is_ready, "the start")

    def play(self, step):
        getattr(self, step[0])(*step[1:])

    def check(self):
        """These games have no plain model."""

    def check_all(self):
        self.settle()
        for site in self.pair.running():
            site.fsck()
            self.check_register(site)
