"""The table at which a game is played: two daemons, the plain model, a clock, and the comparison after each step."""
import contextlib
import copy
import itertools
import mmap
import os
import re
import signal
import struct
import time
import unittest.mock

import turned
from harness import BUILD, Place, run, wait_for
from seeded.faces import Faces
from seeded.plain import CASE_PERIODS, Refused, Register
from seeded.reads import GALLERIES, WORDS, differences
from served import pack_with

PERIOD = 4 * 3600  # seconds; far longer than a game takes
KEPT = (CASE_PERIODS - 0.5) * PERIOD
PASSING = ("LOG_UNAVAILABLE", "LOG_STALE", "OVERLOADED", "REENCODING", "UNAVAILABLE")
PURPOSES = {
    "plain": "",
    "newest": "supersede: true",
    "strict": "faces_differ: refer",
    "careful": "faces_differ: refer, cases: {open: [duplicate, faces_differ], keep: %ds}" % KEPT,
    "searched": "duplicate_check: always",
    "worn": "renewals: true",
    "owned": "list_owner: endpoint",
    "application": "refer_fmr: 0.01, cases: {open: [uncertain], keep: %ds}, morphs: {gallery: people, bpcer: 0.01, gallery_size: 20}" % KEPT,
}
POLICY = "version: test\ndeployment: example\npurposes:\n" + "".join(
    "  - {name: %s, legal_basis: test, classes: [admin], galleries: ['*'], priority: lane, target_fmr: 0.001, target_fpir: 0.01,\n"
    "     operations: [verify, compare, identify, enrol, update, read, list, delete, extract, admin, hold, cases, expect, image, audit],\n"
    "     gallery_size: 20, max_candidates: 8, max_references: 16, list_retention: 366d, keep_image: %s, %s}\n"
    % (name + kept, str(bool(kept)).lower(), more) for name, more in PURPOSES.items() for kept in ("", "-kept")
) + "  - {name: standby, legal_basis: test, classes: [standby], operations: [follow], priority: bulk}\n"
ID_RULE = {"pattern": "[A-Z][0-9]+", "letter_case": "LETTER_CASE_UPPER", "ignored": "() "}


class Table(Place):
    policy = POLICY

    def configuration(self, more=""):
        packs = self.path("turned") if self.model.second_model == "alone" else "%s\n  staged: %s" % (self.path("pack"), self.path("turned"))
        return re.sub("pack: .*", "pack: " + packs, super().configuration(more + "changes:\n  age: 40d\n")).replace("64MiB", "1GiB")

    def open(self, kind):
        self.model, self.period, self.began = Register(GALLERIES), 0, int(time.time())
        self.behind = None  # what a follower holds that is cut off
        self.numbers, self.interrupts, self.writes_at_follower = itertools.count(), False, False
        self.setUp()
        for name, uri in (("second", "admin/2"), ("standby", "standby/1")):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/test/" + uri)
        for words in (["genpkey", "-algorithm", "X25519", "-out", "seal.key"], ["pkey", "-in", "seal.key", "-pubout", "-out", "seal.pub"]):
            self.assertEqual(run("openssl", *words, cwd=self.dir).returncode, 0)
        with unittest.mock.patch("turned.PACK", pack_with(self)):
            turned.make_pack(self.path("turned"))
        self.write("clock", "\0" * 8)
        with open(self.path("clock"), "r+b") as file:
            self.clock = self.enterContext(mmap.mmap(file.fileno(), 8))
        os.environ["SEEDED_CLOCK"] = self.path("clock")
        os.environ["SEEDED_FORMER"] = self.path("former")
        self.pair = kind(self)
        self.faces = Faces(self.pair.leader, self.path("pack"))
        for name in (*GALLERIES, "clock"):
            self.need("CreateGallery", name=name, id_rule=ID_RULE)
        self.check()

    def shift(self):
        return struct.unpack("q", self.clock)[0] // 1000

    def set_shift(self, seconds):
        memoryview(self.clock).cast("q")[0] = seconds * 1000

    def captured(self, number):
        return self.began - 10000 + number

    def end(self, period):
        """A time before this period, and after the one before it."""
        return period and self.began + period * PERIOD - PERIOD // 2

    def site(self):
        """Where writes go."""
        pair = self.pair
        return pair.follower if self.writes_at_follower and pair.follower.daemon and pair.is_whole() else pair.leader

    def ask(self, rpc, **fields):
        """A write, repeated under its id until it is answered. It gives the response, or the reason of the refusal."""
        site, fields["request_id"] = self.site(), str(next(self.numbers))
        if self.interrupts:
            self.interrupts = False
            site.send(rpc, **fields)
            site.daemon.page("/healthz")  # takes about as long as the write
            site.stop(signal.SIGKILL)
            site.start()

        def answered():
            answer = site.call(rpc, **fields)
            return answer not in PASSING and [answer]
        return wait_for(answered, "an answer to " + rpc)[0]

    def need(self, rpc, **fields):
        answer = self.ask(rpc, **fields)
        self.assertNotIsInstance(answer, str, rpc)
        return answer

    def agree(self, answer, change):
        """Makes a change of the model, whole or not at all, and compares its outcome with the daemon's answer."""
        if not isinstance(answer, str):
            reason = getattr(answer, "reason", 0)
            answer = (WORDS[reason] if reason else "DUPLICATE" if getattr(answer, "candidates", ())
                      else "differs" if getattr(answer, "faces_differ", False) else "done")
        changed = copy.deepcopy(self.model)
        try:
            outcome = change(changed) or "done"
            self.model = changed
        except Refused as refusal:
            outcome = str(refusal)
        assert answer == outcome, "the daemon says %s, the model %s" % (answer, outcome)

    def before_several_writes(self):
        """The model has no states between them, so a line that is about to be cut is cut now."""
        if not self.pair.is_whole():
            self.pair.cut()
            self.follow(self.model)

    def await_upkeep(self):
        """Lets an encounter of another gallery expire. Once it is gone, the daemons have done what else was due."""
        self.before_several_writes()
        self.need("Enrol", gallery="clock", subject_id="T1", reference=self.faces.probes[0],
                  encounter={"expires_at": {"seconds": int(time.time()) + self.shift() + 200}})
        self.set_shift(self.shift() + 200)
        wait_for(lambda: self.site().call("GetSubject", gallery="clock", subject_id="T1") == "NO_REFERENCE", "the upkeep")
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
        fits = [model for model in (before, self.model) if not differences(self, pair.follower, model.at(self.period))]
        if len(fits) == 2 and not pair.is_level():
            self.heal()  # no read tells which of the two it holds
        else:
            self.behind = copy.deepcopy(fits[-1] if fits else self.model)

    def heal(self):
        self.pair.heal()
        self.behind = None

    def is_moving(self):
        return any(one.references_to_reencode for site in self.pair.running() for one in site.call("ListGalleries").galleries)

    def check(self, before=None):
        pair = self.pair
        self.follow(before)
        for site in pair.running():
            lines = differences(self, site, self.behind.at(self.period) if self.behind and site is pair.follower else self.model)
            assert not lines, "\n" + "\n".join(lines)
            self.assertFalse(site.metric("records_differ"), site.name + " believes that its records differ")
        wait_for(lambda: not self.is_moving(), "the move to another key")
        (change, digest), *others = [site.fsck() for site in pair.running()]
        self.assertEqual([one for one in others if one[0] == change and one[1] != digest], [], "digests at the same change")

    def play(self, step):
        before = copy.deepcopy(self.model)
        getattr(self, step[0])(*step[1:])
        if self.model.has_due():
            self.follow(before)
            self.await_upkeep()
        self.check(before)

    def close(self):
        """Under a sanitizer, a daemon that ends well has no leaks."""
        with contextlib.ExitStack() as stack:
            stack.callback(self.doCleanups)
            for site in reversed(self.pair.running()) if hasattr(self, "pair") else ():
                site.stop()

    def add_key(self):
        self.assertEqual(run(BUILD + "/biomatch", "key", "add", self.path("store.key")).returncode, 0)
        for site in self.pair.running():
            self.assertTrue(all(part.taken for part in site.call("Reload").parts))
