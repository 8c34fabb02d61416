#!build/venv/bin/python3 -B
# Build: release
"""Both shipped policies: each purpose from referral to verdict, the tasks of the office, and what the manual promises of them."""
import glob
import os
import re
import subprocess
import time
import unittest
import uuid
from typing import Any

import numpy
import yaml

import support  # noqa: F401
from drawn import Seal, unit
from examples import ADA
from harness import BUILD, ROOT, Place, run, wait_for
from messages import admin, analysis, cases, common, enrolment, matching
from persons import make_keys
from served import PEOPLE, Client, picture, read
from shots import anew, before_plain_background, moved

FAY = PEOPLE + "/fay/01.jpg"
Purpose = dict[str, Any]
SERVICES = {"Admin": admin, "Analysis": analysis, "Case": cases, "Enrolment": enrolment, "Matching": matching}
SAME, DIFFERENT = cases.CASE_FINDING_SAME, cases.CASE_FINDING_DIFFERENT
BEA = PEOPLE + "/bea/01.jpg"
# This purpose enrols computed templates, which put a score where a test needs it. Their subjects have no picture.
DRAWING = {"name": "drawing", "legal_basis": "test", "classes": ["admin"], "operations": ["enrol", "extract", "analyse"],
           "galleries": ["*"], "pictures": "files", "priority": "kiosk"}
DRAWN = "drawn"
CASE_ID = r"[0-9a-f]+-[0-9a-f]{16}"
# The class, the purpose and the command of each task. The number tells two people apart.
TASKS = """registrar/1 registrar subject show residents a
registrar/1 registrar subject history residents a
registrar/1 registrar subject image residents a a a.jpg
registrar/1 registrar encounter move residents b b a
registrar/1 registrar subject merge residents c a
registrar/1 registrar subject approve-export residents a seal.pub
registrar/2 registrar subject export residents a seal.pub first.export
admin/1 administration subject approve-export residents a seal.pub
admin/2 administration subject export residents a seal.pub second.export
registrar/1 registrar subject hold residents a matter
admin/1 legal-hold subject release residents a matter
registrar/1 register-check gallery check residents
registrar/1 register-check renewals residents
admin/1 duplicates duplicates residents
admin/1 calibration liveness show
admin/1 policy policy show
backup/1 backup backup seal.pub store.backup
registrar/1 registrar subject delete residents a
auditor/1 audit audit export audit.bin
admin/1 administration audit replay audit.bin --from={began} --public-key=audit.pem"""


def load(path: str) -> Any:
    """Every value stays a text, as the daemon reads it."""
    return yaml.load(read(os.path.join(ROOT, path)), yaml.BaseLoader)


def attempts(purpose: Purpose) -> int:
    return int(purpose["attempts"]["limit"]) if "attempts" in purpose else {"unattended": 5}[purpose["pictures"]]


def refers(purpose: Purpose) -> bool:
    """Whether an adverse finding in the purpose's cases refers the subject."""
    return "cases" in purpose and (purpose["pictures"] == "unattended" or "refer_for" in purpose["cases"])


class Example(Place):
    file = "config/policy.yaml"
    # A gateway that reads templates brings its own purpose.
    unused = {"nearest", "template"}

    def configuration(self, more: str = "") -> str:
        return str(super().configuration(more).replace("64MiB", "1GiB"))

    def setUp(self) -> None:
        super().setUp()
        self.shipped = load(self.file)
        self.purposes: dict[str, Purpose] = {purpose["name"]: purpose for purpose in self.shipped["purposes"]}
        self.clients: dict[str, Client] = {}

    def serve(self) -> None:
        """The samples are cut out of photographs, so liveness is only recorded."""
        text = read(os.path.join(ROOT, self.file)).decode().replace("    pictures: unattended\n", "    pictures: unattended\n    pad: record\n")
        self.write("policy.yaml", text.replace("\npurposes:\n", "\npurposes:\n  - %s\n" % DRAWING))
        self.daemon, self.seal = self.start(), Seal(self.path("store.key"))
        for gallery in "arrivals", "visitors", "drivers", "residents", "trial":
            self.call(self.purposes["administration"], "Admin.CreateGallery", name=gallery)

    def certificate(self, kind: str, number: int) -> str:
        """People have personal certificates, and their number is their rank."""
        name = "%s-%d" % (kind, number)
        if name not in self.clients:
            site = next((group["site"] for group in self.shipped.get("estate", []) if group.get("class") == kind), "hall")
            person = ["--officer=" + name, "--staff-id=" + name, "--rank=%d" % number] if kind in ("admin", "officer", "registrar") else []
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name),
                      "biomatch://%s/%s/%s/%d" % (self.shipped["deployment"], site, kind, number), *person)
            self.clients[name] = Client(self, self.daemon.port, name)
        return name

    def call(self, purpose: Purpose, path: str, number: int = 1, **fields: Any) -> Any:
        service, method = path.split(".")
        request, response = (getattr(SERVICES[service], method + end) for end in ("Request", "Response"))
        if "request_id" in request.DESCRIPTOR.fields_by_name:
            fields["request_id"] = str(uuid.uuid4())
        client = self.clients[self.certificate(purpose["classes"][0], number)]
        return client.call("/biomatch.v1.%sService/%s" % (service, method), request(purpose=purpose["name"], **fields), response)

    def command(self, task: str) -> "subprocess.CompletedProcess[str]":
        who, purpose, *words = task.split()
        kind, number = who.split("/")
        name = "pki/" + self.certificate(kind, int(number))
        return run(BUILD + "/biomatch", *words, "--purpose=" + purpose, "--target=127.0.0.1:%d" % self.daemon.port, "--ca=pki/ca.pem",
                   "--cert=%s.pem" % name, "--key=%s.key" % name, cwd=self.dir)

    def case_of(self, task: str) -> str:
        done = self.command(task)
        self.assertRegex(done.stderr, CASE_ID)
        return str(re.findall(CASE_ID, done.stderr)[0])

    def having(self, operation: str) -> list[Purpose]:
        return [purpose for purpose in self.purposes.values() if operation in purpose["operations"] and "rehearsal" not in purpose]

    def enrol(self, purpose: Purpose, gallery: str, subject: str, path: str, **more: Any) -> Any:
        if purpose["pictures"] == "unattended":
            more["document"] = {"picture": picture(moved(read(path)))}
        return self.call(purpose, "Enrolment.Enrol", gallery=gallery, subject_id=subject, reference=picture(anew(read(path))), **more)

    def put_on_file(self, gallery: str, subject: str, path: str) -> str:
        """Returns the encounter's id."""
        purpose = next(purpose for purpose in self.having("enrol") if gallery in purpose["galleries"])
        answer = self.enrol(purpose, gallery, subject, path)
        self.assertEqual((answer.outcome, answer.reason), (enrolment.ENROL_OUTCOME_CREATED, 0))
        return str(answer.encounter_id)

    def verify(self, purpose: Purpose, gallery: str, subject: str, path: str, number: int = 1) -> Any:
        return self.call(purpose, "Matching.Verify", number, gallery=gallery, subject_id=subject, probe=picture(anew(read(path))))

    def face(self, data: bytes) -> Any:
        return self.seal.face(self.call(DRAWING, "Analysis.Extract", image={"data": data}).template)

    def draw(self, gallery: str, subject: str, face: Any) -> None:
        self.call(DRAWING, "Enrolment.Enrol", gallery=gallery, subject_id=subject, reference=self.seal.probe(face))

    def look(self, number: int, case: Any) -> None:
        """The officer gets every picture of the case, and at least two unless a subject is drawn."""
        named = [subject for subject in (case.subject_id, *case.candidates) if subject]
        views = [("CAPTURE", "")] * (case.has_image or case.write.is_stored_face) + [("PHOTOGRAPH", "")] * case.has_photograph
        views += [("ON_FILE", subject) for subject in named if not subject.startswith((DRAWN, "applicant"))]
        self.assertGreaterEqual(len(views), 2 - case.subject_id.startswith(DRAWN), case)
        for which, subject in views:
            shown = self.call(self.purposes["casework"], "Case.GetCasePicture", number, case_id=case.case_id, picture="CASE_PICTURE_" + which,
                              subject_id=subject, for_display=True)
            self.assertEqual(shown.data[:2], b"\xff\xd8")

    def decide(self, purpose: Purpose, case_id: str, finding: int, officers: int = 1) -> None:
        """The endpoint learns the finding after the last officer, and not before."""
        for number in range(1, officers + 1):
            self.assertFalse(self.call(purpose, "Case.AwaitCase", case_id=case_id, wait_ms=1).finding)
            case = self.call(self.purposes["casework"], "Case.NextCase", number, opened_for=[purpose["name"]]).claimed
            self.assertEqual(case.case_id, case_id)
            self.look(number, case)
            self.call(self.purposes["casework"], "Case.DecideCase", number, case_id=case_id, finding=finding)
        verdict = self.call(purpose, "Case.AwaitCase", case_id=case_id)
        self.assertEqual((verdict.state, verdict.finding), (cases.CASE_STATE_DECIDED, finding))

    def play_refer(self, purpose: Purpose, gallery: str) -> None:
        """A stranger uses up the attempts. Then every gate refers the subject, until one SAME frees the holder."""
        answers = [self.verify(purpose, gallery, "ada", BEA) for _ in range(attempts(purpose) + 1)]
        self.assertEqual(answers[-1].reason, common.REASON_ATTEMPTS_EXCEEDED)
        self.decide(purpose, answers[-1].case_id, DIFFERENT)
        holder = self.verify(purpose, gallery, "ada", ADA[0], 2)
        self.assertEqual(holder.reason, common.REASON_ATTEMPTS_EXCEEDED)
        referrals = self.call(self.purposes["casework"], "Case.ListReferrals", 3).referrals
        self.assertIn(("ada", DIFFERENT), [(one.subject_id, one.finding) for one in referrals])
        self.call(self.purposes["casework"], "Case.ClaimCase", case_id=holder.case_id)
        self.call(self.purposes["casework"], "Case.DecideCase", case_id=holder.case_id, finding=SAME)
        self.assertEqual(self.verify(purpose, gallery, "ada", ADA[0], 2).decision, common.DECISION_MATCH)
        self.call(self.purposes["casework"], "Case.LiftReferral", 3, gallery=gallery, subject_id="ada")

    def play_uncertain(self, purpose: Purpose, gallery: str) -> None:
        if "morphs" in purpose:
            self.play_application(purpose, gallery)
            return
        if "verify" not in purpose["operations"]:
            self.play_last_attempt(purpose, gallery)
            return
        face, low, high = self.face(read(FAY)), 0.0, 0.8
        other = numpy.random.default_rng(1).normal(size=len(face))
        for step in range(8):
            cosine, subject = (low + high) / 2, DRAWN + str(step)
            self.draw(gallery, subject, cosine * face + (1 - cosine ** 2) ** 0.5 * unit(other - other @ face * face))
            answer = self.verify(purpose, gallery, subject, FAY)
            if answer.reason:
                break
            low, high = (low, cosine) if answer.decision == common.DECISION_MATCH else (cosine, high)
        self.assertEqual(answer.reason, common.REASON_UNCERTAIN)
        self.decide(purpose, answer.case_id, SAME)

    def play_last_attempt(self, purpose: Purpose, gallery: str) -> None:
        answers = [self.call(purpose, "Enrolment.Enrol", gallery=gallery, subject_id="applicant-" + purpose["name"], reference=picture(anew(read(BEA))),
                             document={"picture": picture(read(FAY))}) for _ in range(attempts(purpose))]
        self.decide(purpose, answers[-1].case_id, DIFFERENT)

    def play_dead_end(self, purpose: Purpose, gallery: str) -> None:
        """A child has an old passport. If the purpose reads none, its camera reports an attack."""
        attack = {"image": {"data": anew(read(BEA)), "camera_verdict": "CAMERA_VERDICT_ATTACK"}}
        if "verify_document" in purpose["operations"]:
            document = {"picture": picture(moved(read(BEA))), "captured_at": {"seconds": int(time.time()) - 3 * 365 * 86400}}
            answer = self.call(purpose, "Enrolment.Enrol", gallery=gallery, subject_id="applicant-child", reference=picture(anew(read(BEA))),
                               document=document, age={"years": 9})
            self.assertEqual(answer.reason, common.REASON_REFERENCE_TOO_OLD)
        elif "enrol" in purpose["operations"]:
            answer = self.call(purpose, "Enrolment.Enrol", gallery=gallery, subject_id="ada", reference=attack)
        else:
            answer = self.call(purpose, "Matching.Compare", probe=attack, reference=picture(read(ADA[0])))
        self.decide(purpose, answer.case_id, SAME)
        write = self.call(purpose, "Case.AwaitCase", case_id=answer.case_id).write
        self.assertEqual(write.state == cases.WRITE_STATE_APPLIED, "verify_document" in purpose["operations"])

    def play_application(self, purpose: Purpose, gallery: str) -> None:
        """The second person in the photograph is all that it has beyond the capture."""
        eyes = self.call(DRAWING, "Analysis.Analyse", image={"data": read(FAY)}).report.faces[0].landmarks[:2]
        before_plain_background(FAY, eyes, self.path("photo.jpg"))
        capture, photograph = anew(moved(read(FAY), 80)), read(self.path("photo.jpg"))
        live, brought = self.face(capture), self.face(photograph)
        self.draw(gallery, DRAWN, brought - brought @ live * live)
        answer = self.call(purpose, "Matching.Compare", probe=picture(capture), reference=picture(photograph))
        self.assertEqual(answer.reason, common.REASON_UNCERTAIN)
        self.decide(purpose, answer.case_id, DIFFERENT)

    def play_duplicate(self, purpose: Purpose, gallery: str) -> None:
        """The id of a confirmed duplicate stays barred, so each purpose has its own. A registrar's move would give the face a second id."""
        subject = "applicant-2-" + purpose["name"]
        if "enrol" in purpose["operations"]:
            case_id = self.enrol(purpose, gallery, subject, ADA[0], refuse_duplicates=True).case_id
        else:
            encounter = self.put_on_file(gallery, "ada", ADA[0])
            case_id = self.case_of("%s/1 %s encounter move %s ada %s %s" % (purpose["classes"][0], purpose["name"], gallery, encounter, subject))
        self.decide(purpose, case_id, SAME, officers=2)

    def play_faces_differ(self, purpose: Purpose, gallery: str) -> None:
        if "enrol" in purpose["operations"]:
            self.decide(purpose, self.enrol(purpose, gallery, "ada", FAY).case_id, DIFFERENT)
            return
        self.put_on_file(gallery, "fay", FAY)
        merge = "%s/1 %s subject merge %s fay ada" % (purpose["classes"][0], purpose["name"], gallery)
        self.decide(purpose, self.case_of(merge), SAME, officers=2)
        self.assertEqual(self.command(merge).returncode, 0)

    def test_from_referral_to_verdict(self) -> None:
        self.serve()
        for purpose in self.purposes.values():
            for kind in purpose.get("cases", {}).get("open", []):
                gallery = (purpose.get("galleries") or [purpose["morphs"]["gallery"]])[0].replace("*", "residents")
                with self.subTest(purpose=purpose["name"], kind=kind):
                    self.put_on_file(gallery, "ada", ADA[1])
                    getattr(self, "play_" + kind)(purpose, gallery)
                for subject in self.call(self.purposes["register-check"], "Enrolment.ListSubjects", gallery=gallery).subjects:
                    self.call(self.purposes["registrar"], "Enrolment.DeleteSubject", 3, gallery=gallery, subject_id=subject.subject_id)

    def test_no_referral_of_a_claim_or_an_enrolment_lacks_a_case(self) -> None:
        for purpose in self.having("enrol"):
            self.assertEqual((purpose["keep_image"], "faces_differ" in purpose["cases"]["open"]), ("portrait", True), purpose["name"])
        self.assertLessEqual({p["name"] for p in self.having("verify") if not refers(p)}, {"investigation", "trial"})

    def test_every_task_has_a_purpose(self) -> None:
        self.assertEqual({operation for operation in load("src/policy/operations.yaml") if not self.having(operation)}, self.unused)
        self.serve()
        make_keys(self)
        importing = next(purpose for purpose in self.having("enrol") if purpose.get("priority") == "bulk")
        for purpose, subject in (importing, "a"), (DRAWING, "b"), (DRAWING, "c"):
            self.enrol(purpose, "residents", subject, ADA[0], encounter={"encounter_id": subject})
        # The log has to reach back to the second at which the replay begins.
        began = int(time.time()) + 1
        wait_for(lambda: time.time() > began, "the next second")
        for task in TASKS.format(began=time.strftime("%FT%TZ", time.gmtime(began))).splitlines():
            with self.subTest(task):
                done = self.command(task)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_refusal_says_what_is_missing(self) -> None:
        self.serve()
        make_keys(self)
        for task, cause in (("admin/1 administration subject merge residents a b", "it lacks the operation update"),
                            ("registrar/1 registrar gallery delete residents", "it lacks the operation admin"),
                            ("officer/1 casework subject approve-export residents a seal.pub", "it lacks the operation export"),
                            ("admin/1 backup backup seal.pub store.backup", "it gives the operation backup to other classes or suppliers"),
                            ("admin/1 duplicates duplicates trial", "it has the operation duplicates only for other galleries")):
            self.assertIn(cause, self.command(task).stderr)

    def test_promises(self) -> None:
        """A new sentence about what no shipped policy does needs a row here."""
        def classes(operation: str) -> set[str]:
            return {kind for purpose in self.having(operation) for kind in purpose["classes"]}
        promises = {"gives this operation to administrators": classes("backup") == {"backup"},
                    "has `nearest`": not classes("nearest"),
                    "does": not any("count_groups" in purpose for purpose in self.purposes.values()),
                    "has `template`, and only registrars have `list`": (classes("template"), classes("list")) == (set(), {"registrar"})}
        pages = [ROOT + "/README.md", ROOT + "/SECURITY.md", ROOT + "/config/packs/README.md", *glob.glob(ROOT + "/docs/*.md")]
        manual = " ".join(word for page in pages for word in read(page).decode().split())
        self.assertCountEqual(re.findall(r"(?i)\b(?:no|neither) shipped (?:policy|purpose) ([^.:]+)", manual), promises)
        self.assertEqual([promise for promise, holds in promises.items() if not holds], [])
        for operation, kind in ("backup", "backup"), ("follow", "standby"), ("promote", "promoter"), ("share", "node"), ("archive", "archiver"):
            self.assertEqual(classes(operation), {kind})
            self.assertEqual([p["operations"] for p in self.purposes.values() if {kind, "*"} & set(p["classes"])], [[operation]])
        self.assertFalse(classes("audit") & classes("admin"))

    def warnings(self, *changes: tuple[str, str]) -> str:
        text = read(os.path.join(ROOT, self.file)).decode()
        for change in changes:
            text = text.replace(*change)
        self.write("policy.yaml", text)
        done = run(BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml"))
        self.assertEqual(done.returncode, 0, done.stderr)
        return "".join(re.findall(r"not ready: .*\n", done.stdout + done.stderr))

    def test_the_check_has_no_warning(self) -> None:
        self.assertEqual(self.warnings(("\npurposes:", "\nranks: {senior: 3}\npurposes:"), ("[refer], within: 10m", "[refer], min_rank: 3")), "")


class HongKong(Example):
    file = "config/hongkong.yaml"
    # This estate has no walk-through lanes.
    unused = {"nearest", "template", "walk", "expect"}

    def test_the_check_warns_of_cases_that_nobody_could_decide(self) -> None:
        found = self.warnings(("\npurposes:", "\nranks: {officer: 2}\npurposes:"), ("[refer], within: 10m", "[refer], min_rank: 3"),
                              ("    keep_image: portrait\n", ""), (", keep_image: true", ""), ("    pictures_on_file: true\n", ""),
                              ("read, image,", "read,"))
        found += self.warnings(('galleries: ["*"]', "galleries: [arrivals]"), *((kind, kind + " until: 2020-01-01,")
                                                                                for kind in ("class: officer,", "class: registrar,")))
        for expected in ("the cases of purpose departure in gallery arrivals need rank 3",
                         "senior enough to settle a disagreement on the cases of purpose id-application in gallery residents",
                         "purpose arrival stores no pictures, so officers have none on file",
                         "officers of purpose casework may not see the pictures on file",
                         "officers decide the cases of purpose departure without seeing the capture",
                         "nobody may decide the cases of purpose passport-photo in gallery residents",
                         "no endpoint that may decide the cases of purpose departure in gallery arrivals is in service"):
            self.assertIn(expected, found)


if __name__ == "__main__":
    unittest.main(verbosity=2)
