"""A daemon that keeps pictures, and one that has a second model pack to stage."""
import os
import signal

from harness import wait_for
from messages import admin, enrolment
from served import ADMIN, ENROLMENT, POLICY, Client, Served, picture
from turned import make_pack

REGISTRATION = """  - name: registration
    legal_basis: test
    classes: [lane]
    operations: [enrol, delete]
    pictures: files
    galleries: [people]
    keep_image: true
    priority: kiosk
  - name: corrections
    legal_basis: test
    classes: [lane]
    operations: [enrol, update, delete]
    pictures: files
    galleries: [people, others]
    priority: kiosk
  - name: capture
    legal_basis: test
    classes: [lane]
    operations: [verify]
    pictures: files
    galleries: [people]
    target_fmr: 0.001
    max_frames: 2
    priority: lane
  - {name: early, legal_basis: test, classes: [lane], operations: [verify], pictures: files, galleries: [people], target_fmr: 0.001, max_frames: 2,
     frames: until_clear, priority: lane}
  - {name: walk, legal_basis: test, classes: [lane], operations: [walk], pictures: files, galleries: [people], target_fpir: 0.001, gallery_size: 20,
     max_candidates: 2, max_frames: 3, decide_within: 10m, priority: lane}
  - name: monthly
    legal_basis: test
    classes: [admin]
    operations: [report]
    priority: bulk
"""


class Models(Served):
    workers = 2
    policy = POLICY + REGISTRATION

    def restart(self, how=signal.SIGTERM):
        self.daemon.stop(how)
        self.daemon = self.start()
        self.lane = Client(self, self.daemon.port, "lane")
        self.office = Client(self, self.daemon.port, "admin")

    def matches(self, subject, probe):
        found = self.lane.verify(subject, probe)
        self.assertEqual(found.decision, 1, found)  # DECISION_MATCH
        return found

    def fsck(self):
        self.offline("--fsck")


class Staged(Models):
    def configuration(self, more=""):
        if not os.path.exists(self.path("next")):
            make_pack(self.path("next"))
            self.support(self.path("next/manifest.yaml"))
        return super().configuration(more).replace("  program:", "  staged: next\n  program:", 1)

    @staticmethod
    def support(manifest):
        """The second model's calibration goes further."""
        with open(manifest, "r+", encoding="utf-8") as file:
            text = file.read().replace("non_mates: ", "non_mates: 9").replace(
                "  band_stranger:", "    - {fmr: 1e-7, score: 0.6}\n  band_stranger:")
            file.seek(0)
            file.write(text)

    def check(self):
        return self.biomatchd("--check-config")

    def biomatch(self, *command):
        return self.ask_for(self.daemon, *command)

    def model(self, *command):
        return self.biomatch("model", *command, "--purpose=office")

    def status(self):
        return self.office.call(ADMIN + "GetModels", admin.GetModelsRequest(purpose="office"), admin.GetModelsResponse)

    def staged(self, references):
        return wait_for(lambda: self.status().staged.references == references and self.status(),
                        "%d staged references" % references).staged

    def register(self, subject, data):
        self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="registration", request_id=subject, gallery="people", subject_id=subject, reference=picture(data)),
            enrolment.EnrolResponse)
