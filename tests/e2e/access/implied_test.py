#!build/venv/bin/python3 -B
"""What a call and a policy may leave out, and a policy's faults at every place that loads one."""
import json
import os
import re
import shutil
import unittest

import grpc

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, PACK, Place, run, wait_for
from messages import common, enrolment, matching
from served import ENROLMENT, MATCHING, PEOPLE, Client, Served, picture

POLICY = """version: test
deployment: example
purposes:
  - {name: gate, legal_basis: t, classes: [lane], operations: [verify, identify, enrol, read, walk], galleries: [people],
     pictures: files, identify_for: admission, target_fmr: 0.001, target_fpir: 0.01}
  - {name: other, legal_basis: t, classes: [lane], operations: [verify], pictures: files, galleries: [others], target_fmr: 0.01}
  - {name: drill, legal_basis: t, classes: [lane], operations: [verify, compare, walk], pictures: files, galleries: ["*"], target_fmr: 0.01,
     target_fpir: 0.01, rehearsal: true}
  - {name: office, legal_basis: t, classes: [admin], operations: [admin, read, audit, propose_policy], galleries: ["*"]}
  - {name: import, legal_basis: t, classes: [admin], operations: [enrol, read], pictures: files, galleries: [people]}
  - {name: second, legal_basis: t, classes: [standby], operations: [follow]}
"""
ADA = PEOPLE + "/ada/01.jpg"
# Its faults are longer than gRPC's message. Two of them show only with a model pack.
WRONG = POLICY + """  - name: door
    legal_basis: t
    classes: door
    operations: [verfy, identify]
    pictures: files
    identify_for: admission
    galleries: [People]
    atempts: {limit: 3, window: 1m}
    one_face: yes
  - {name: strict, legal_basis: t, classes: [door], operations: [verify, identify], pictures: files, identify_for: admission, galleries: [people],
     target_fmr: 0.0000001, target_fpir: 0.0001, gallery_size: 2000}
"""


class Calls(Served):
    policy, workers = POLICY, 1

    def test_calls(self) -> None:
        first, second = map(picture, self.ada)
        for _ in range(2):
            self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(subject_id="ada", reference=first), enrolment.EnrolResponse)
        stored = self.lane.call(ENROLMENT + "GetSubject", enrolment.GetSubjectRequest(subject_id="ada"), enrolment.GetSubjectResponse)
        self.assertEqual(len(stored.encounters), 2)
        self.assertEqual(self.lane.verify("ada", second, purpose="").decision, common.DECISION_MATCH)
        implied = self.lane.call(MATCHING + "Identify", matching.IdentifyRequest(probe=second), matching.IdentifyResponse)
        self.assertEqual([found.subject_id for found in implied.candidates], ["ada"])
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, "FIELD_MISSING", "gallery", self.lane.verify, "ada", second, purpose="", gallery="")
        # Only a rehearsal would allow this.
        self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "", self.lane.verify, "ada", second, purpose="", gallery="third")
        log = self.ask_for(self.daemon, "audit", "query").stdout
        self.assertRegex(log, r"Verify +\S+ +gate +MATCH")
        self.assertEqual(re.findall(r'gallery_size_used_ratio\{.*limit="(\w+)"', self.daemon.page("/metrics")[1]), [])

    def test_commands(self) -> None:
        shutil.copytree(PEOPLE + "/ada", self.path("photos/ada"))
        done = self.ask_for(self.daemon, "enrol", "people", self.path("photos"))
        self.assertEqual(done.returncode, 0, done)
        done = self.ask_for(self.daemon, "subject", "show", "people", "ada")
        self.assertEqual(done.returncode, 2)
        self.assertRegex(done.stderr, "name one of office, import .*--purpose")
        walk = "walk", "front=" + PEOPLE + "/ada/01.jpg", "--timeout=3m"
        done = run(BUILD + "/biomatch", *walk, *self.client_options(self.daemon.port, "lane"))
        self.assertIn('"ada"', done.stdout, done)
        done = run(BUILD + "/biomatch", *walk, "--purpose=drill", *self.client_options(self.daemon.port, "lane"))
        self.assertEqual((done.returncode, "--gallery=NAME" in done.stderr), (2, True), done)

    def test_standby(self) -> None:
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/standby"), "biomatch://example/hall/standby/1")
        standby = Site(self, "standby", follow(self.daemon).replace("  purpose: standby\n", "")).copy_from(self).start()
        wait_for(lambda: "people" in self.ask_for(standby, "gallery", "list").stdout, "the standby to follow")


class NoPurpose(Served):
    """The administrator may read the policy, a kiosk may not, and a clerk only with a personal certificate."""
    policy, workers = POLICY + """  - {name: rules, legal_basis: t, classes: [admin], operations: [read_policy]}
  - {name: review, legal_basis: t, classes: [clerk], operations: [read_policy, list], galleries: [people], officers: authenticated}
  - {name: desk, legal_basis: t, classes: [lane, lane-2], operations: [identify], pictures: files, identify_for: admission, galleries: [people],
     target_fpir: 0.01}
  - {name: watch, legal_basis: t, classes: [guard], operations: [identify], pictures: files, identify_for: admission, galleries: [others], target_fpir: 0.01}
  - {name: intake, legal_basis: t, classes: [kiosk], operations: [enrol], pictures: files, galleries: [people]}
""", 1
    LACKS = "no purpose gives this endpoint the operation %s here"
    DENIED = "the purpose does not allow this operation for this endpoint and gallery: "
    CLASSES = "; the classes that may make this call: "

    def say(self, who: str, *words: str, person: tuple[str, ...] = ()) -> tuple[int, str]:
        name = who + "-person" * bool(person)
        if not os.path.exists(self.path(f"pki/{name}.pem")):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), f"biomatch://example/hall/{who}/{1 + bool(person)}", *person)
        done = run(BUILD + "/biomatch", *words, *self.client_options(self.daemon.port, name), cwd=self.dir)
        return done.returncode, done.stderr + done.stdout

    def test_classes_are_named_only_to_readers_of_the_policy(self) -> None:
        identify, start = ("identify", "people", ADA), "biomatch: " + self.DENIED + self.LACKS % "identify"
        end = " (PERMISSION_DENIED, PURPOSE_DENIED); call with another certificate (--profile, or --cert and --key), or have the policy changed\n"
        named = 4, start + self.CLASSES + "lane, lane-2" + end
        self.assertEqual(self.say("admin", *identify), named)
        self.assertEqual(self.say("clerk", *identify, person=("--officer=Chan",)), named)
        for who in "kiosk", "clerk":
            self.assertEqual(self.say(who, *identify), (4, start + end))
        self.assertEqual(self.say("admin", "identify", "third", ADA), (4, start + "; no class may make this call" + end))
        error = json.loads(self.say("admin", *identify, "--json")[1])["error"]
        self.assertEqual((error["reason"], "--purpose" in error["hint"]), ("PURPOSE_DENIED", False))

    def test_a_request_without_a_gallery(self) -> None:
        """A gallery would not help, so the call is denied."""
        probe = picture(self.ada[0])
        for method, request, response, classes in (
                ("Identify", matching.IdentifyRequest(probe=probe), matching.IdentifyResponse, "lane, lane-2, guard"),
                ("Verify", matching.VerifyRequest(subject_id="ada", probe=probe), matching.VerifyResponse, "lane")):
            with self.assertRaises(grpc.RpcError) as refusal:
                Client(self, self.daemon.port, "admin").call(MATCHING + method, request, response)
            self.assertEqual(refusal.exception.details(), f"{self.DENIED}{self.LACKS % method.lower()}{self.CLASSES}{classes}")

    def test_a_denial_without_a_purpose_is_audited(self) -> None:
        self.say("visitor", "verify", "people", "ada", ADA)
        self.say("visitor", "subject", "delete", "people", "ada")
        with self.assertRaises(grpc.RpcError) as refusal:
            Client(self, self.daemon.port, "visitor").call(MATCHING + "Identify", matching.IdentifyRequest(probe=picture(self.ada[0])),
                                                           matching.IdentifyResponse)
        self.assertEqual(refusal.exception.code(), grpc.StatusCode.PERMISSION_DENIED)
        log = self.ask_for(self.daemon, "audit", "query").stdout
        self.assertEqual(re.findall(r"(\w+) +\S*visitor/1 .*DENIED.*PURPOSE_DENIED", log), ["Verify", "DeleteSubject", "Identify"], log)
        self.assertEqual(len(re.findall(r'"call_denied".*/visitor/1', self.daemon.log())), 3)

    def test_a_named_purpose(self) -> None:
        identify = "identify", "people", ADA
        for purpose, cause in ("gate", "other classes or suppliers"), ("office", "lacks the operation identify"):
            status, said = self.say("admin", *identify, "--purpose=" + purpose)
            self.assertEqual(status, 4)
            self.assertIn(cause + self.CLASSES + "lane, lane-2 (PERMISSION_DENIED, PURPOSE_DENIED)", said)
            self.assertIn(cause + " (PERMISSION_DENIED", self.say("kiosk", *identify, "--purpose=" + purpose)[1])
        # Another purpose of the caller would do, so another class is no advice.
        self.assertIn("lacks the operation enrol (", self.say("admin", "enrol", "people", "x", ADA, "--purpose=office")[1])

    def test_other_commands(self) -> None:
        for words, classes in ((("verify", "people", "ada", ADA), "lane"), (("walk", "--gallery=people", "a=" + ADA), "lane"),
                               (("identify", "others", ADA), "guard")):
            status, said = self.say("admin", *words)
            self.assertEqual((status, self.CLASSES + classes + " (" in said, "--purpose" in said), (4, True, False), said)
        for words in ("compare", ADA, ADA), ("gallery", "list"), ("audit", "query"), ("reload",), ("duplicates", "people"), ("cases", "list"):
            status, said = self.say("kiosk", *words)
            self.assertEqual((status, "no purpose gives" in said, "--purpose" in said, "class" in said), (4, True, False, False), said)

    def test_folders(self) -> None:
        """The cause is said once, and not as a fault of every file."""
        shutil.copytree(PEOPLE + "/ada", self.path("photos/ada"))
        for who, words, cause in (("admin", ("identify",), self.LACKS % "identify" + self.CLASSES), ("lane", ("identify",), "--purpose=NAME"),
                                  ("guard", ("enrol",), self.LACKS % "enrol"), ("guard", ("enrol", "--dry-run"), self.LACKS % "enrol")):
            status, said = self.say(who, *words, "people", "photos")
            reason = "FIELD_MISSING" if who == "lane" else "PURPOSE_DENIED"
            self.assertEqual((status, said.count(cause), said.count(reason), "--purpose" in said), (4, 1, 1, who == "lane"), said)
        # An import needs no right to read, whether it names its purpose or not.
        status, said = self.say("kiosk", "enrol", "people", "photos")
        self.assertEqual((status, "created      2" in said), (0, True), said)


class Faults(Place):
    policy = POLICY

    def faults(self, said: str) -> tuple[tuple[str, str], ...]:
        found = tuple(re.findall(r"policy(?:\.yaml)?:(\d+): (.*)", said))
        self.assertEqual(sorted(int(line) for line, _ in found), [14, 15, 18, 19, 20, 22, 22], said)
        return found

    def test_everywhere(self) -> None:
        daemon = self.start()
        self.write("policy.yaml", WRONG)
        reloaded = self.ask_for(daemon, "reload").stdout
        self.assertEqual((daemon.events("policy_refused"), daemon.events("policy_fault")), (1, 6))
        daemon.stop()
        os.mkdir(self.path("new"))
        self.write("new/biomatchd.yaml", self.configuration())
        begun = run(BUILD + "/biomatch", "init", "--config=" + self.path("new/biomatchd.yaml"), "--policy=" + self.path("policy.yaml"))
        self.empty_store()  # With a former policy, the start would go on.
        listed, = set(map(self.faults, (reloaded, begun.stderr, self.biomatchd("--check-config").stderr, self.biomatchd().stderr)))
        self.write("policy.yaml", POLICY)
        self.write("wrong.yaml", WRONG)
        self.write("biomatchd.yaml", self.configuration("policy:\n  activation: two_persons\n"))
        daemon = self.start()
        proposed = self.ask_for(daemon, "policy", "propose", self.path("wrong.yaml"), "--officer=Chan")
        self.assertEqual(self.faults(proposed.stderr.replace(" (INVALID_ARGUMENT, CONFIG_INVALID)", "")), listed)

    def test_init_with_targets_alone(self) -> None:
        """The daemon finds these faults, and init passes them on."""
        os.makedirs(self.path("new/store"))
        self.write("new/biomatchd.yaml", self.configuration())
        self.write("policy.yaml", POLICY.replace("target_fmr: 0.01", "target_fmr: 1e-9"))
        done = run(BUILD + "/biomatch", "init", "--config=" + self.path("new/biomatchd.yaml"), "--policy=" + self.path("policy.yaml"), "--pack=" + PACK)
        self.assertEqual(re.findall(r"yaml:(\d+): target_fmr 1e-09", done.stderr), ["6", "7"], done)


if __name__ == "__main__":
    unittest.main(verbosity=2)
