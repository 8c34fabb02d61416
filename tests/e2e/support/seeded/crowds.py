"""The steps about a gallery that is large enough for a saved survey, and for long work in the background."""
import signal

from seeded.dials import dials
from seeded.reads import decision
from seeded.table import Table

CROWD = 1010  # a survey of 1,000 people is saved
BATCH = 10


class Crowds(Table):
    def gather_crowd(self):
        if self.model.has_crowd:
            return
        self.heal()
        self.free_disk()
        self.need("CreateGallery", name="crowd")
        for first in range(0, CROWD, BATCH):
            for answer in [self.pair.leader.send("Enrol", request_id=str(next(self.numbers)), gallery="crowd", subject_id="C%d" % n,
                                                 reference=self.faces.stranger(n, 1)) for n in range(first, first + BATCH)]:
                self.assertNotIsInstance(answer(), str)
        self.model.has_crowd = True

    def disperse_crowd(self):
        if self.model.has_crowd:
            self.heal()
            self.need("DeleteGallery", name="crowd", subjects=CROWD)
            self.model.has_crowd = False
            self.heal()

    def list_during_rotation(self):
        """A follower that gets a large batch leaves the rotation to the background, which is held up here."""
        self.rotate("crowd", 0)
        self.heal()
        was_rotating = self.pair.follower.has_backlog("rotation")
        self.expect_many(10000 + 300 * self.turn, 300, 0)
        self.heal()
        assert dials.moves > 0 or self.pair.follower.has_backlog("rotation") == was_rotating, "the follower has rotated within a write"

    def corrected(self, site):
        """The sample that corrects a score, and what it makes of the score."""
        answer = site.call("Verify", purpose="scored", gallery="crowd", subject_id="C1", probe=self.faces.stranger(1, 0.9))
        return answer.basis.sample_id, decision(answer), round(answer.raw.deduction, 3)

    def has_surveyed(self, site):
        return CROWD in site.metrics('sample_people.*gallery="crowd"')

    def resume_survey(self, of_leader):
        """Both daemons correct a score alike, and so does the first answer after a start, from the saved survey."""
        if not self.model.has_crowd:
            return
        self.heal()
        self.free_disk()
        site = self.pair.leader if of_leader else self.pair.follower
        dials.shift_ms += 10000  # a survey rests for some seconds
        self.until(lambda: all(map(self.has_surveyed, self.pair.running())), "the surveys")
        before, resumed = self.corrected(self.pair.leader), dials.resumed
        self.assertEqual((before[0][:6], before[1]), ("crowd~", "MATCH"))
        self.assertEqual(self.corrected(self.pair.follower), before)
        self.until(lambda: not site.has_backlog("saved_surveys"), "the saved survey")
        site.stop(signal.SIGTERM)
        site.start()
        self.until(site.is_ready, "the start")
        self.assertEqual(self.corrected(site), before)
        self.assertGreater(dials.resumed, resumed, "the saved survey was not used")
