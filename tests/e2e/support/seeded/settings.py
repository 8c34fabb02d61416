"""The steps that change what holds for a whole service: thresholds, revocations, the policy and calibrations.

A daemon learns some of these only at its next tick, so the comparison with the model waits for them.
"""
import hashlib

from seeded.dials import dials
from seeded.faces import PICTURES
from seeded.reads import decision
from seeded.table import REVOCATIONS, Table
from served import read

MEASURED = 60  # the fewest people with whom a gallery can be calibrated
SUPERVISED = 5  # people from whom a threshold is learnt


class Settings(Table):
    def configuration(self, more=""):
        return super().configuration(more + "policy:\n  activation: two_persons\ndocuments:\n  csca: pki/country/csca.pem\n")

    def open(self, pairs, sites):
        super().open(pairs, sites)
        self.await_settings()

    def dump_and_load(self, *options):
        """A dump has thresholds and revocations, but neither policy versions nor calibrations."""
        super().dump_and_load(*options)
        self.model.policy, self.model.is_calibrated = "test", False
        self.await_settings()

    def revocation_list(self, number):
        return read(self.path("pki/revoked-%d.der" % number))

    def settings_of(self, site):
        """What the daemon's calls show, and what the model says."""
        model, policy = self.model, site.call("GetPolicy")
        yield policy if isinstance(policy, str) else policy.version.version, model.policy
        yield isinstance(site.call("ListGalleries", purpose="spare-" + model.policy), str), False
        yield site.call("GetRevocations").ids, hashlib.sha256(self.revocation_list(model.revoked)).digest()[:20] if model.revoked else b""
        groups = site.call("MeasureLiveness").groups
        yield [group.accepted.threshold for group in groups if group.HasField("accepted")], [model.threshold] * bool(model.threshold)
        if model.has_measured:  # a calibration holds until the gallery has doubled
            yield site.metrics('gallery_calibration_used_ratio{gallery="measured",limit="references"'), [0.5] * model.is_calibrated

    def check_settings(self):
        for site in self.pair.running():
            try:
                self.until(lambda: all(said == expected for said, expected in self.settings_of(site)), "the settings")
            except AssertionError:
                self.fail("%s and the model: %s" % (site.name, list(self.settings_of(site))))

    def await_settings(self):
        self.heal()
        self.check_settings()
        self.heal()

    def check_all(self):
        super().check_all()
        self.check_settings()

    def begin_setting(self):
        self.heal()
        self.free_disk()

    def accept_threshold(self, picture):
        """Some people pass a camera under supervision. Both daemons then judge its pictures by what was learnt."""
        self.begin_setting()
        dials.shift_ms += 2000
        leader = self.pair.leader
        people = [{"gallery": "clock", "subject_id": "L%d" % n} for n in range(SUPERVISED)]
        capture = {"who": "camera", "purpose": "learning", "probe": self.faces.reference(picture)}
        for whose in people:
            self.need("Enrol", reference=self.faces.probes[PICTURES[picture][0]], **whose)
        self.heal()
        for whose in people:
            self.assertEqual(decision(leader.call("Verify", **capture, **whose)), "MATCH")
        (group,) = self.answer(leader, "AcceptLiveness", request_id=str(next(self.numbers)), force=True).groups
        self.assertTrue(group.changed)
        self.model.threshold = group.accepted.threshold
        self.heal()
        for site in self.pair.running():
            self.assertEqual(site.call("Verify", **capture, **people[0]).probe.liveness.raw.threshold, self.model.threshold)
        for whose in people:
            self.need("DeleteSubject", **whose)
        self.await_settings()

    def withdraw_threshold(self):
        if self.model.threshold:
            self.begin_setting()
            self.need("WithdrawLiveness", cameras="test")
            self.model.threshold = 0
            self.await_settings()

    def revoke(self, is_outdated):
        """A list arrives without a file, so only the store keeps it. Each list has the entries of those before it."""
        number = 1 if is_outdated else min(self.model.revoked + 1, REVOCATIONS)
        self.begin_setting()
        self.check_settings()
        self.assertNotIsInstance(self.pair.leader.call("OfferRevocations", who="standby", purpose="standby", list=self.revocation_list(number)), str)
        self.model.revoked = max(self.model.revoked, number)
        self.await_settings()

    def change_policy(self, approver):
        """The new version renames a purpose. It comes into force only if another endpoint approves it."""
        self.begin_setting()
        version = "v%d" % next(self.numbers)
        text = self.policy.replace("version: test", "version: " + version).replace("spare-test", "spare-" + version)
        number = self.need("ProposePolicy", officer="admin", policy=text, confirm=True).version.number
        answer = self.ask("ApprovePolicy", who=approver, officer=approver, number=number)
        self.assertEqual(isinstance(answer, str), approver == "admin", answer)
        if approver != "admin":
            self.model.policy = version
        dials.shift_ms += 2000  # after this time, all daemons change together
        self.await_settings()

    def calibrate(self):
        """The follower measures a gallery, and the calibration is kept for both."""
        self.begin_setting()
        if not self.model.has_measured:
            self.need("CreateGallery", name="measured")
            self.model.has_measured = True
            for n in range(MEASURED):
                self.need("Enrol", gallery="measured", subject_id="C%d" % n, reference=self.faces.stranger(n, 1))
            self.heal()
        part = None
        while not (part and part.complete):
            part = self.answer(self.pair.follower, "MeasureGallery", gallery="measured", probes=MEASURED, measurement=part and part.measurement)
        self.need("KeepCalibration", gallery="measured", measurement=part.measurement)
        self.model.is_calibrated = True
        self.await_settings()

    def disperse_crowd(self):
        super().disperse_crowd()
        if self.model.has_measured:
            self.heal()
            self.need("DeleteGallery", name="measured", subjects=MEASURED)
            self.model.has_measured = self.model.is_calibrated = False
            self.heal()
