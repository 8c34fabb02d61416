"""The table at which a game is played: two daemons, the plain model, a clock, and the comparison after each step."""
import atexit
import contextlib
import functools
import itertools
import os
import re
import shutil
import tempfile
import time

import harness
from country import Country
from harness import Place
from messages import enrolment
from seeded.dials import ENDLESS, dials
from seeded.plain import CASE_PERIODS, REFERRAL_PERIODS, TIE, Gallery, Refused, Register
from seeded.reads import GALLERIES, WORDS, differences, news, reads

NOW_AND_THEN = 6  # steps between two ticks, and between two comparisons of a follower that is in step
THOROUGH = 60  # steps from one comparison of everything to the next
PERIOD = 4 * 3600  # seconds; far longer than a game takes
KEPT = (CASE_PERIODS - 0.5) * PERIOD
GATE = "refer_fmr: 0.01, cases: {open: [refer], keep: %ds, refer_for: %ds%%s}" % (KEPT, (REFERRAL_PERIODS - 0.5) * PERIOD)
PASSING = ("LOG_UNAVAILABLE", "LOG_STALE", "OVERLOADED", "REENCODING", "UNAVAILABLE")
NEED_NO_ROOM = ("DeleteSubject", "DeleteEncounter", "DeleteGallery", "ReleaseLegalHold", "PruneAudit")
# Before any other step, a wrong bit is mended.
BESIDE_DAMAGE = ("enrol", "replace", "set_expiry", "set_status", "delete", "erase", "move", "merge", "spread", "hold", "release", "expect",
                 "look_alikes", "rotate", "end_moves", "heal", "change_node", "end_backup", "drop_gallery", "renew_gallery", "prune_audit")
PURPOSES = {
    "plain": "faces_differ: store",
    "newest": "faces_differ: store, supersede: true",
    "strict": "",
    "careful": "cases: {open: [duplicate, faces_differ], second_officer: [], keep: %ds}" % KEPT,
    "searched": "faces_differ: store, duplicate_check: always",
    "gate": GATE % "",
    "guarded": GATE % ", second_officer: [refer]",
    "scored": "raw_scores: true",
    "worn": "renewals: true",
    "application": "refer_fmr: 0.01, cases: {open: [uncertain], keep: %ds}, morphs: {gallery: people, bpcer: 0.01, gallery_size: 20}" % KEPT,
}
ENROLLING = ("plain", "newest", "strict", "careful", "searched")
KEEPS = {"": "false", "-kept": "true", "-cut": "portrait"}
RARE = ", calibrate, read_policy, propose_policy, approve_policy, verify_document, walk"
POLICY = "version: test\ndeployment: example\npurposes:\n" + "".join(
    "  - {name: %s, legal_basis: test, classes: [admin], galleries: ['*'], priority: lane, target_fmr: 0.001, target_fpir: 0.01,\n"
    "     operations: [verify, compare, identify, enrol, update, read, list, delete, extract, admin, hold, cases, expect, image, audit, backup, history%s],\n"
    "     pictures: files, identify_for: duplicates, search_fmr: 0.001, officers: stated,\n"
    "     gallery_size: 20, max_candidates: 8, max_references: 16, list_retention: 366d, keep_image: %s, %s}\n"
    % (name + kept, RARE * (name + kept == "plain"), KEEPS[kept], more) for name, more in PURPOSES.items() for kept in KEEPS if name in ENROLLING or not kept
) + "".join("  - {name: %s, legal_basis: test, priority: bulk, %s}\n" % purpose for purpose in {
    "standby": "classes: [standby], operations: [follow]",
    "sweep": "classes: [admin], galleries: ['*'], operations: [duplicates], target_fpir: 0.01, gallery_size: 20, max_candidates: 8",
    "spare-test": "classes: [admin], galleries: ['*'], operations: [admin]",
    "learning": "classes: [camera], galleries: ['*'], operations: [verify], pictures: files, target_fmr: 0.001, pad: record, "
                "pad_bpcer: 0.2, pad_room: 1, raw_scores: true",
}.items())
REVOCATIONS = 4
ID_RULE = {"pattern": "[A-Z][0-9]+", "letter_case": "LETTER_CASE_UPPER", "ignored": "() "}


@functools.cache
def furnish(faces):
    """A folder with the certificates and packs that all games share."""
    place = Place()
    place.setUp()
    atexit.register(place.doCleanups)
    for name, uri in (("second", "admin/2"), ("standby", "standby/1"), ("camera", "camera/1")):
        place.cert("endpoint", place.path("pki/ca"), place.path("pki/" + name), "biomatch://example/test/" + uri)
    for name in "ab":
        place.cert("audit", place.path("pki/audit-" + name))
    place.key_pair("pki/seal")
    place.country = Country(place.path("pki/country"))
    for number in range(1, REVOCATIONS + 1):
        name = place.path("pki/revoked-%d" % number)
        place.cert("endpoint", place.path("pki/ca"), name, "biomatch://example/test/stolen/%d" % number)
        place.cert("revoke", place.path("pki/ca"), name + ".pem")
        place.country.openssl("crl", "-in", place.path("pki/ca.crl"), "-outform", "DER", "-out", name + ".der")
    os.unlink(place.path("pki/ca.crl"))
    faces.make_packs(place)
    return place


class Table(Place):
    policy = POLICY

    def configuration(self, more=""):
        packs = self.path("turned") if self.model.second_model == "alone" else "%s\n  staged: %s" % (self.path("pack"), self.path("turned"))
        text = re.sub("pack: .*", "pack: " + packs, super().configuration(more + "changes:\n  age: 40d\nmatch:\n  readers: 1\n"))
        return text.replace("64MiB", "1GiB").replace("server:\n", "server:\n  queue: 1024\n  threads: 1\n")

    def lay(self):
        self.dir = tempfile.mkdtemp(prefix="biomatch-seeded-")
        self.addCleanup(shutil.rmtree, self.dir)
        for name in ("pki", "pack", "turned"):
            os.symlink(furnish(self.sites.faces).path(name), self.path(name))
        self.write("policy.yaml", self.policy)
        self.write("store.key", "0" * 32)  # the order of pseudonyms is the same when a game is played again
        os.chmod(self.path("store.key"), 0o600)

    def open(self, pairs, sites):
        self.model, self.period, self.began, self.sites = Register(GALLERIES), 0, int(time.time()), sites
        self.behind = None  # what a follower holds that is cut off
        self.mishap = None  # a function that makes the first attempt at the next write
        self.copies, self.backup = [], None  # the second is under way
        self.numbers, self.turn, self.writes_at_follower = itertools.count(), 0, False
        self.largest_write = 0  # in pages; a write is never divided, so it may exceed the budget
        self.damaged = None  # the site with a wrong bit
        self.known_reads = {}
        dials.reset()
        self.lay()
        self.pair = pairs(self)
        self.pair.begin()
        self.faces = sites.faces(self.pair.leader, self.path("pack"))
        for name in (*GALLERIES, "clock"):
            self.need("CreateGallery", name=name, id_rule=ID_RULE)
        self.check()

    def until(self, condition, what):
        """Returns the condition's value once it is true. Meanwhile the daemons get ticks."""
        end, pause = time.monotonic() + harness.WAIT, self.sites.first_pause
        while not (found := condition()):
            assert time.monotonic() < end, "waited in vain for " + what
            for site in self.pair.running() if pause > 0.002 else ():
                if dials.moves <= 0 and site.has_logged("REENCODING"):  # a follower has to end one rotation before the next
                    dials.moves = ENDLESS
                    self.nudge()
                site.tick()
                if not self.pair.is_cut():
                    site.hurry()
            time.sleep(pause)
            pause = min(pause * 2, 0.1)
        return found

    def captured(self, number):
        return self.began - 10000 + number

    def end(self, period):
        """A time before this period, and after the one before it."""
        return period and self.began + period * PERIOD - PERIOD // 2

    def as_end(self, seconds):
        """A picture that ends with its case does so a little after the end of a period."""
        late = (seconds - self.end(1)) % PERIOD
        return seconds - late if seconds and late < PERIOD // 4 else seconds

    def site(self):
        """Where writes go."""
        pair = self.pair
        return pair.follower if self.writes_at_follower and pair.follower.daemon and pair.is_whole() else pair.leader

    def answer(self, site, rpc, **fields):
        """Repeats a call until it is answered. Returns the response, or the reason of the refusal."""
        def answered():
            answer = site.call(rpc, **fields)
            if answer == "REENCODING":
                self.end_moves()
            return answer not in PASSING and [answer]
        return self.until(answered, "an answer to " + rpc)[0]

    def ask(self, rpc, **fields):
        """A write. It keeps its request id through a mishap, and through a refusal for lack of room or for damage."""
        site, fields["request_id"] = self.site(), str(next(self.numbers))
        if "careful" in fields.get("purpose", ""):
            self.free_disk()  # without room, the call would be referred without a case
        mishap, self.mishap = self.mishap, None
        if mishap:
            mishap(site, rpc, fields)
        answer = self.answer(site, rpc, **fields)
        if answer == "STORE_FULL" and dials.disk_left and rpc not in NEED_NO_ROOM:
            self.free_disk()
        elif answer == "STORE_CORRUPT" and site is self.damaged:
            self.mend()
        else:
            return answer
        return self.answer(site, rpc, **fields)

    def need(self, rpc, **fields):
        answer = self.ask(rpc, **fields)
        self.assertNotIsInstance(answer, str, rpc)
        return answer

    def agree(self, answer, change):
        """Makes a change of the model, whole or not at all, and compares its outcome with the daemon's answer."""
        if not isinstance(answer, str):
            reason = getattr(answer, "reason", 0)
            answer = (WORDS[reason] if reason else "DUPLICATE" if getattr(answer, "outcome", 0) == enrolment.ENROL_OUTCOME_DUPLICATE
                      else "differs" if getattr(answer, "faces_differ", False) else "done")
        for Gallery.tie in (-TIE, TIE):
            changed = self.model.copy()
            try:
                outcome = change(changed) or "done"
            except Refused as refusal:
                outcome, changed = str(refusal), self.model
            if answer == outcome:
                break
        self.model = changed
        assert answer == outcome, "the daemon says %s, the model %s" % (answer, outcome)

    def before_several_writes(self):
        """The model has no states between them, so a line that is about to be cut is cut now."""
        if not self.pair.is_whole():
            self.pair.cut()
            self.follow(self.model)

    def await_upkeep(self):
        self.mend()
        self.before_several_writes()
        self.pair.leader.tick()
        self.until(lambda: not self.pair.leader.has_backlog("retention", "old_lists", "old_cases", "old_captures", "old_referrals", "old_faces"),
                   "the upkeep")
        for gallery in self.model.galleries.values():
            gallery.erase_due()

    def follow(self, before):
        """Waits for the follower. If its line was cut in this step, it has the step's write whole or not at all."""
        pair = self.pair
        if not pair.follower.daemon or self.behind:
            return
        pair.await_follower()
        if not pair.is_cut():
            return
        pair.await_follower()
        fits = [model for model in (before, self.model) if not differences(self, pair.follower, reads(self, model.at(self.period)))]
        if len(fits) == 2 and not pair.is_level():
            self.heal()  # no read tells which of the two it holds
        else:
            self.behind = (fits[-1] if fits else self.model).copy()

    def heal(self):
        self.pair.heal()
        self.behind = None

    def end_moves(self):
        """Templates move in any case. Pictures wait while the disk is full or a backup keeps its snapshot."""
        def is_done(*jobs):
            return not any(site.has_backlog(*jobs) for site in self.pair.running())
        dials.moves = ENDLESS
        self.nudge()
        self.until(lambda: is_done("rotation"), "the move to another key")
        if not is_done("resealing"):
            self.free_disk()
            self.end_backup()
        self.until(lambda: is_done("rotation", "resealing"), "the new seals")

    def nudge(self):
        """A daemon does not know that its upkeep was held up. It looks for work after a commit."""
        for site in self.pair.running():
            site.call("GetSubject", gallery="clock", subject_id="T0")

    def compare(self, site, step):
        model = self.behind.at(self.period) if self.behind and site is self.pair.follower else self.model
        lines = differences(self, site, news(site, reads(self, model), step, self.turn))
        assert not lines, "\n" + "\n".join(lines)
        state = site.look()
        assert not state.records_differ, site.name + " believes that its records differ"
        assert state.largest_commit <= dials.budget + self.largest_write, "%s wrote %d pages at once" % (site.name, state.largest_commit)

    def check(self, before=None, step=()):
        """A standby with a whole line may lag for some steps, so that it also gets several writes at once."""
        pair, is_due = self.pair, self.turn % NOW_AND_THEN == 0
        if pair.kind == "standby" and pair.is_whole() and pair.follower.answers and not is_due:
            self.compare(pair.leader, step)
            return
        self.follow(before)
        for site in pair.running():
            if is_due:
                site.tick()
            self.compare(site, step)

    def check_all(self):
        self.mend()
        self.follow(self.model)
        for site in self.pair.running():
            site.answers = {}
            self.compare(site, ())
        (change, digest), *others = [site.digest() for site in self.pair.running()]
        self.assertEqual([one for one in others if one[0] == change and digest and one[1] not in (None, digest)], [], "digests at the same change")

    def play(self, step):
        before = self.model.copy()
        dials.shift_ms += 1  # the daemon orders verdicts and referrals by their milliseconds
        if step[0] not in BESIDE_DAMAGE:
            self.mend()
        getattr(self, step[0])(*step[1:])
        if self.model.has_due():
            self.follow(before)
            self.await_upkeep()
        self.turn += 1
        self.check(before, step)
        if self.turn % THOROUGH == 0:
            self.check_all()

    def close(self):
        with contextlib.ExitStack() as stack:
            stack.callback(self.doCleanups)
            for site in reversed(self.pair.running()) if hasattr(self, "pair") else ():
                site.stop()

    def add_key(self):
        with open(self.path("store.key"), "ab") as file:
            file.write(b"%32d" % file.tell())
        for site in self.pair.running():
            site.reload()
