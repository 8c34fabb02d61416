"""The steps in which somebody walks through a lane, or shows a passport. Both daemons answer them."""
import functools

from harness import WAIT
from messages import common, lanes
from seeded.faces import PICTURES
from seeded.reads import decision, goes_on
from seeded.table import Table, furnish
from served import dg2


@functools.cache
def signature(faces, group):
    return furnish(faces).country.sign(group)


class Lanes(Table):
    def walk(self, gallery, person, title):
        """A passage of one frame. A stream needs a socket, also if the daemon is in this process."""
        self.heal()
        frame = lanes.WalkRequest(purpose="plain", gallery=gallery, expected_list=title, camera="front", image={"data": self.faces.pictures["P%d" % person]})
        expected = self.model.galleries[gallery].walk(person, title)
        for site in self.pair.running() if not title or title in self.model.galleries[gallery].lists else ():
            with site.connect("admin") as channel:
                stream = channel.stream_stream("/biomatch.v1.LaneService/Walk", lanes.WalkRequest.SerializeToString, lanes.WalkResponse.FromString)
                (passage,) = [news.passage for news in stream(iter([frame]), timeout=WAIT) if news.HasField("passage")]
            self.assertIn(passage.known.subject_id or passage.error.reason or decision(passage), expected)
            self.assertEqual(goes_on(passage), bool(passage.known.subject_id))
            if goes_on(passage):
                self.let_pass(site, gallery, passage.known.subject_id)
                self.heal()

    def show_passport(self, person, photograph, is_forged):
        """A forged chip has the signature of another picture. Its face is compared all the same."""
        self.heal()
        group = dg2(self.faces.pictures[photograph])
        sod = signature(self.sites.faces, dg2(b"") if is_forged else group)
        for site in self.pair.running():
            answer = self.answer(site, "VerifyDocument", probe=self.faces.probes[person], dg2=group, sod=sod)
            self.assertEqual(answer.document.authentic, not is_forged)
            self.assertEqual(answer.face.decision == common.DECISION_MATCH, PICTURES[photograph][0] == person)
            self.assertEqual(goes_on(answer), PICTURES[photograph][0] == person and not is_forged)
