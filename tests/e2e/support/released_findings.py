"""How a release leaves a store with the records that stop people, for released_findings_test.py.

They are officers' findings, standing referrals, a liveness threshold, a revocation list and ended sign-ins. The store
also has portraits.
"""
from __future__ import annotations

import base64
import hashlib
import json
import os
import signal
import tarfile
import time

import provider
from casework import NOBODY
from desks import PAGE
from harness import BUILD, own_port, run, wait_for
from released_store import LANES_POLICY, LATER_POLICY, POLICY, Answer, ReleasedPlace, Upgraded, Writer, probe
from releases import soon_after
from served import read

FINDINGS_POLICY = POLICY + LATER_POLICY + LANES_POLICY + """  - name: watched
    pictures: files
    legal_basis: test
    classes: [lane]
    operations: [verify, enrol, image]
    galleries: [people]
    target_fmr: 0.001
    target_fpir: 0.1
    gallery_size: 500
    max_candidates: 5
    keep_image: portrait
    cases: {open: [refer, duplicate], keep: 365d, refer_for: 30d, second_officer: [duplicate]}
    priority: lane
  - name: live
    pictures: files
    legal_basis: test
    classes: [lane]
    operations: [verify]
    galleries: [people]
    target_fmr: 0.001
    raw_scores: true
    pad: refer
    pad_bpcer: 0.2
    pad_room: 1
    priority: lane
  - name: cameras
    legal_basis: test
    classes: [admin]
    operations: [calibrate]
    galleries: ["*"]
    priority: bulk
""" + provider.RANKS
# An officer's finding about each traveller. A senior officer then reverses the one about hana.
FINDINGS = {"fay": "ATTACK", "gwen": "DIFFERENT", "hana": "ATTACK"}
# The revocation list's file is left out, so only the store has the list.
FILES = ("store/data.mdb", "policy.yaml", "pki/stolen.pem", "pki/stolen.key", "backup.pub", "backup", "dump", "findings.json")


class Findings(ReleasedPlace):
    known: Answer
    provider_port = 0

    def configuration(self, more: str = "") -> str:
        """Only a new sign-in needs the provider to run."""
        self.provider_port = self.provider_port or own_port(self)
        return super().configuration(more + "officers:\n" + provider.configure(self, self.provider_port))

    def verify(self, subject: str, purpose: str = "gate") -> Answer:
        return self.call("Matching", "Verify", purpose=purpose, gallery="people", subject_id=subject, probe=probe(subject + "/01.jpg"))

    def gate(self) -> list[str]:
        """Returns the reason for each traveller who is referred, and the decision for the others."""
        return [answer.get("reason", answer["decision"]) for answer in map(self.verify, FINDINGS)]

    def threshold(self, subject: str = "hana") -> float:
        return float(self.verify(subject, "live")["probe"]["liveness"]["raw"]["threshold"])

    def admitted(self) -> list[str]:
        return [who for who in ("lane", "stolen") if not run(BUILD + "/biomatch", "health", *self.client_options(self.daemon.port, who)).returncode]

    def refusals(self) -> list[str]:
        answers = (self.call("Officer", "GetOfficer", "admin", purpose="work", session=session) for session in self.known["sessions"])
        return [answer.get("refusal", "").split(";")[0] for answer in answers]

    def files(self) -> Answer:
        """Returns the referrals, the portraits' hashes, and each case with the verdict that its gate gets."""
        seen: Answer = {"referrals": sorted(self.call("Case", "ListReferrals", "admin", purpose="work")["referrals"],
                                            key=lambda referral: referral["subject_id"])}
        for subject in FINDINGS:
            kept = self.call("Enrolment", "GetImage", purpose="watched", gallery="people", subject_id=subject, encounter_id="card")["data"]
            self.assertNotEqual(kept, probe(subject + "/01.jpg")["image"]["data"])
            seen["portrait of " + subject] = hashlib.sha256(base64.b64decode(kept)).hexdigest()
        for subject, case in self.known["cases"].items():
            verdict = self.call("Case", "AwaitCase", purpose="watched", case_id=case, wait_ms=1)
            seen["verdict on " + subject] = [verdict["state"], verdict.get("finding")]
            seen["case of " + subject] = self.call("Case", "GetCase", "admin", purpose="work", case_id=case)["found"]
        return seen

    def act(self, method: str, subject: str, officer: str, rank: int = 1, **fields: str) -> Answer:
        return self.call("Case", method, "admin", purpose="work", request_id="-".join((method, subject, officer)),
                         case_id=self.known["cases"][subject], officer=officer, rank=rank, **fields)

    def decide(self, subject: str, officer: str, finding: str) -> str:
        """Returns the case's new state."""
        self.act("ClaimCase", subject, officer)
        return str(self.act("DecideCase", subject, officer, finding="CASE_FINDING_" + finding, note="seen")["decided"]["state"])

    def check_people(self, has_trials: bool = True) -> None:
        """The files come first, because each traveller overtakes the others' verdicts at the gate."""
        for subject in () if has_trials else FINDINGS:  # a dump has no error rates for them to correct
            del self.known["files"]["case of " + subject]["trial"]
        self.assertEqual(self.files(), self.known["files"])
        self.assertEqual(self.gate(), ["REASON_EARLIER_FINDING", "REASON_EARLIER_FINDING", "DECISION_MATCH"])

    def check_guards(self) -> None:
        """A dump has none of these records."""
        self.assertEqual(self.admitted(), ["lane"])
        self.assertEqual(self.threshold(), self.known["threshold"])
        self.assertEqual(self.refusals(), ["an administrator has ended the session", "the officer has signed out", ""])


class LeftFindings(Upgraded, Findings):
    """A copy of what a release left."""

    maxDiff = None

    def setUp(self) -> None:
        super().setUp()
        self.unpack("findings")
        self.known = json.loads(read(self.path("findings.json")))
        self.environment = soon_after(self.known["made"])

    def replace_store(self, option: str, name: str) -> None:
        self.empty_store()
        self.offline(option + "=" + self.path(name), "--key=" + self.path("backup.key"))


class FindingsWriter(Findings, Writer):
    """The release that makes it."""

    def accept_threshold(self) -> None:
        """The threshold refers a fifth of the travellers, so it is learnt from more than five."""
        others = ("bea", "elsa", "iris", "june")
        for subject in others:
            self.enrol("people", subject, subject + "/01.jpg", encounter_id="card")
        before = [self.threshold(subject) for subject in (*FINDINGS, *others)]
        accepted = self.call("Liveness", "AcceptLiveness", "admin", purpose="cameras", request_id="accept", force=True)
        self.assertTrue(accepted["groups"][0].get("changed"), accepted)
        wait_for(lambda: self.threshold() not in before, "the accepted threshold")
        self.known["threshold"] = self.threshold()

    def decide_cases(self) -> None:
        """The applicant's case has the first of the two opinions that it needs."""
        cases = self.known["cases"] = {}
        for subject, finding in FINDINGS.items():
            cases[subject] = self.call("Matching", "Verify", purpose="watched", gallery="people", subject_id=subject,
                                       probe={"image": {"data": base64.b64encode(NOBODY).decode()}})["case_id"]
            self.decide(subject, "wong", finding)
        self.act("ReviewCase", "hana", "chan", 3, finding="CASE_FINDING_SAME", note="a reflection")
        cases["applicant"] = self.call("Enrolment", "Enrol", purpose="watched", request_id="applicant", gallery="people",
                                       subject_id="applicant", reference=probe("hana/01.jpg"), refuse_duplicates=True)["case_id"]
        self.assertEqual(self.decide("applicant", "wong", "SAME"), "CASE_STATE_OPEN")

    def sign_in(self, login: str) -> str:
        begun = self.call("Officer", "BeginSignIn", "admin", redirect_uri=PAGE)
        back = provider.visit(self, begun["url"], login)
        return str(self.call("Officer", "FinishSignIn", "admin", ticket=begun["ticket"], code=back["code"], state=back["state"])["session"])

    def end_sign_ins(self) -> None:
        """An administrator ends the first session, its officer ends the second, and the third continues."""
        provider.start(self, self.provider_port, PAGE)
        sessions = self.known["sessions"] = [self.sign_in(login) for login in ("wong", "chan", "chan")]
        self.call("Officer", "EndSignIn", "admin", purpose="office", request_id="end", signed_out=provider.ACCOUNTS["wong"]["name"])
        self.call("Officer", "SignOut", "admin", session=sessions[1])

    def revoke(self) -> None:
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/stolen"), "biomatch://example/hall/lane/2", "--days=36500")
        self.assertIn("stolen", self.admitted())
        self.cert("revoke", self.path("pki/ca"), self.path("pki/stolen.pem"))
        wait_for(lambda: "stolen" not in self.admitted(), "the list to be loaded")
        self.daemon.wait_until_idle("revocations")
        self.end()
        os.unlink(self.path("pki/ca.crl"))
        self.serve()

    def leave(self, archive: str) -> None:
        self.environment, self.receipts, self.known = {}, [], {}
        self.write("policy.yaml", FINDINGS_POLICY)
        self.write("backup.pub", run("openssl", "pkey", "-in", self.path("backup.key"), "-pubout").stdout)
        self.empty_store()
        self.serve()
        self.call("Admin", "CreateGallery", "admin", purpose="office", request_id="people", name="people")
        for subject in FINDINGS:
            self.enrol("people", subject, subject + "/01.jpg", "watched", encounter_id="card")
        self.accept_threshold()
        self.decide_cases()
        self.end_sign_ins()
        self.revoke()
        self.gate()
        self.daemon.wait_until_idle("closed_cases")
        self.known.update(files=self.files(), made=int(time.time()))
        self.check_people()
        self.check_guards()
        for name in ("backup", "dump"):
            os.unlink(self.path(name))
            self.offline("--%s=%s" % (name, self.path(name)), "--key=" + self.path("backup.pub"))
        self.end(signal.SIGKILL)
        self.write("findings.json", json.dumps(self.known, indent=1, sort_keys=True))
        with tarfile.open(archive, "w:xz") as tar:
            for name in FILES:
                tar.add(self.path(name), name)
