"""The scenes that the gate of every language plays: under config/hongkong.yaml, with a leader and its standby."""
import concurrent.futures
import datetime
import os
import re
import subprocess
from pathlib import Path
from typing import NamedTuple

import grpc

from casework import Officer
from daemons import Site, follow
from examples import ADA, RECEIPT, STRANGER, Cutter, made
from harness import BUILD, FETCHED, ROOT, WAIT, own_port, wait_for
from messages import common, enrolment, health, matching
from served import GROUP, PEOPLE, Client, picture, read
from shots import decoded, encoded, stamped

LIVE, ARRIVED, SHOWN = *ADA, PEOPLE + "/june/01.jpg"
CROWD, AGAIN, WAITS = "One person at a time, please.", "Please look at the camera.", "wait for the officer"
GO, OFFICER = "go on", "call an officer"


class Scene(NamedTuple):
    captures: list[str]
    screen: list[str]  # what the program prints, beside receipts
    on_file: str = ARRIVED
    born: str = "1990-05-17"
    document: str = "-"  # With a document, the program is an arrival counter.
    purpose: str = ""  # if it is not the endpoint's own
    service: str = "leader"  # a key of Scenes.targets
    case: str = ""  # its reason, and the officer's finding
    fault: str = ""


# Some scenes end with a capture that would pass. The program must not send it.
SCENES = {
    "no-service": Scene([LIVE], [], on_file="", service="none", fault="UNAVAILABLE"),
    "arrival": Scene([STRANGER, ARRIVED], [AGAIN, GO], on_file="", document=LIVE),
    "lost-answer": Scene([ARRIVED], [GO], on_file="", document=LIVE, service="cut"),
    "retake": Scene([GROUP, LIVE], [CROWD, GO]),
    "walks-away": Scene([GROUP], [CROWD, OFFICER]),
    "unset-step": Scene([LIVE, LIVE], [OFFICER], on_file="", service="other release"),
    "unknown-step": Scene([LIVE, LIVE], [OFFICER], on_file="", service="other release"),
    "denied": Scene([LIVE], [], on_file="", purpose="arrival", fault="PERMISSION_?DENIED PURPOSE_DENIED"),
    "wrong-date": Scene([ARRIVED], [], on_file="", document=LIVE, born="May", fault="INVALID_?ARGUMENT INVALID_ARGUMENT age"),
    "verdict": Scene([LIVE] * 3, [AGAIN, AGAIN, WAITS, OFFICER], on_file=STRANGER, case="NOT_MATCHED DIFFERENT"),
    "attack": Scene([SHOWN, LIVE], [WAITS, OFFICER], case="PRESENTATION_ATTACK UNDECIDED"),
    "child": Scene([LIVE], [WAITS, GO], born="%d-01-01" % (datetime.date.today().year - 4), case="UNDER_AGE SAME"),
    "changed-face": Scene([ARRIVED], [WAITS, GO], on_file=STRANGER, document=LIVE, case="FACES_DIFFER SAME"),
    "fail-over": Scene([LIVE], [GO], service="standby"),
}


class OtherRelease(grpc.GenericRpcHandler):
    """Answers MATCH, without a step, or with a step that only a newer service knows."""

    def service(self, details):
        def answer(request, _context):
            if details.method.endswith("/Check"):
                return health.HealthCheckResponse(status="SERVING")
            is_newer = "unknown" in matching.VerifyRequest.FromString(request).subject_id
            return matching.VerifyResponse(decision=common.DECISION_MATCH, next={"step": 99} if is_newer else None)
        return grpc.unary_unary_rpc_method_handler(answer, response_serializer=lambda message: message.SerializeToString())


class Scenes:
    """To be mixed into a Place. programs() returns the command of each language, by its name."""

    # The samples are cut out of photographs. The live one and the shown one were chosen with one network at this threshold.
    pack = FETCHED
    policy = read(ROOT + "/config/hongkong.yaml").decode().replace("    pictures: unattended\n", "    pictures: unattended\n    pad_threshold: 0.5\n")

    def test_scenes(self):
        programs = self.programs()
        self.plays = {f"{language}/{name}": scene for name, scene in SCENES.items() for language in programs}
        self.commands = {subject: programs[subject.split("/")[0]] for subject in self.plays}
        self.processes = {}
        self.open_border()
        later = [subject for subject, scene in self.plays.items() if scene.service == "standby"]
        for subject in self.plays:
            if subject not in later:
                self.play(subject)
        self.leader.stop()  # The gates that wait for a verdict have to outlast this.
        for subject in later:
            self.play(subject)
        self.leader.start()
        for subject, scene in self.plays.items():
            with self.subTest(subject):
                self.assertEqual(WAITS in self.printed(subject), bool(scene.case), self.printed(subject) + self.printed(subject, "err"))
                if scene.case:
                    self.decide(subject, *scene.case.split())
                self.check(subject, scene)
        self.prove([receipt.strip() for subject in self.plays.keys() - later for receipt in re.findall(RECEIPT, self.printed(subject))])

    def issue(self, name, identity, *person):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://hongkong/" + identity, *person)
        return self.path("pki/" + name)

    def open_border(self):
        for file in Path(self.dir).glob("pki/admin.*"):
            file.unlink()
        for kind in "admin", "officer", "auditor":
            self.issue(kind, f"immigration-headquarters/{kind}/1", "--officer=Ho " + kind, "--rank=1")
        self.issue("standby", "immigration-headquarters/standby/1")
        self.issue("lane", "airport/echannel-departure/1")
        self.leader = Site(self, "leader").start()
        desk = self.leader.desk
        desk.does("Admin.CreateGallery", purpose="administration", name="arrivals")
        for subject, scene in self.plays.items():
            if scene.on_file:
                desk.enrol(subject, picture(read(scene.on_file)), purpose="register-import", gallery="arrivals")
        standby = Site(self, "standby", follow(self.leader)).copy_from(self.leader).start()
        wait_for(standby.ready, "the standby")
        leader = f"localhost:{self.leader.port}"  # On a loaded machine, a program might pass it over if it had a choice.
        self.targets = {"leader": leader, "standby": f"{leader},localhost:{standby.port}", "none": f"127.0.0.1:{own_port(self)}",
                        "other release": self.serve_other_release()}

    def serve_other_release(self):
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(1), [OtherRelease()])
        keys = read(self.path("pki/server.key")), read(self.path("pki/server.pem"))
        port = server.add_secure_port("127.0.0.1:0", grpc.ssl_server_credentials([keys]))
        server.start()
        self.addCleanup(server.stop, None)
        return f"localhost:{port}"

    def capture(self, subject):
        """Returns the scene's files. Each is new, because the service recognises a picture that is sent again."""
        os.makedirs(self.path(subject))
        files = [Path(self.dir, subject, str(number)) for number, _ in enumerate(self.plays[subject].captures)]
        for file, source in zip(files, self.plays[subject].captures):
            file.write_bytes(stamped(encoded(decoded(read(GROUP)).reduce(2)) if source == GROUP else read(source)))
        return files

    def play(self, subject):
        """Runs a scene at an endpoint of its own, until the program ends or waits."""
        scene, captures, number = self.plays[subject], self.capture(subject), len(self.processes) + 1
        kind, purpose = ("echannel-departure", "departure") if scene.document == "-" else ("arrival-counter", "arrival")
        if scene.service == "cut":
            cutter = Cutter(self.leader.port, os.path.getsize(captures[0]) + os.path.getsize(scene.document))
            self.addCleanup(cutter.listener.close)
            self.targets["cut"] = cutter.address
        with open(self.path(subject + "/out"), "wb") as out, open(self.path(subject + "/err"), "wb") as err:
            process = self.processes[subject] = self.enterContext(subprocess.Popen(
                [*self.commands[subject], self.targets[scene.service], self.path("pki/ca.pem"), self.issue(str(number), f"lo-wu/{kind}/{number}"),
                 scene.purpose or purpose, "arrivals", subject, scene.born, scene.document, *captures], stdout=out, stderr=err))
        self.addCleanup(process.kill)
        if scene.service == "cut":
            stored = wait_for(lambda: self.encounters(subject) or process.poll() is not None, "the enrolment")
            cutter.cut.set()
            process.wait(WAIT)
            self.assertEqual(self.encounters(subject), stored, "the repeat must not store the face again")
        if scene.service != "none":
            wait_for(lambda: process.poll() is not None or WAITS in self.printed(subject), subject)

    def printed(self, subject, stream="out"):
        return read(self.path(f"{subject}/{stream}")).decode()

    def encounters(self, subject):
        answer = self.leader.desk("Enrolment.GetSubject", purpose="administration", gallery="arrivals", subject_id=subject)
        return [] if answer == "NO_REFERENCE" else [one.encounter_id for one in answer.encounters if one.status != enrolment.ENCOUNTER_STATUS_INACTIVE]

    def decide(self, subject, reason, finding):
        officer = Officer(Client(self, self.leader.port, "officer", patient=True), "", 0, "casework")
        case, = officer.ask("ListCases", gallery="arrivals", subject_id=subject).cases
        self.assertEqual(case.reason, getattr(common, "REASON_" + reason))
        officer.settle(case.case_id, "CASE_FINDING_" + finding)

    def check(self, subject, scene):
        status = self.processes[subject].wait(WAIT)
        screen, receipts = re.subn(f"receipt{RECEIPT}\n", "", self.printed(subject))
        err = self.printed(subject, "err")
        self.assertEqual((screen.splitlines(), status), (scene.screen, 4 if scene.fault else 0 if GO in scene.screen else 3), err)
        if scene.fault:
            self.assertRegex(err, "(?im)^fault " + scene.fault)
        elif scene.service != "other release":
            self.assertEqual(receipts, len(scene.screen) if scene.case else len(scene.captures))
        if scene.document != "-":
            self.assertEqual(len(self.encounters(subject)), int(GO in scene.screen))

    def prove(self, receipts):
        done = self.leader.ask_as("auditor", "audit", "audit", "export", self.path("audit.log"))
        self.assertEqual(done.returncode, 0, done.stderr)
        for receipt in receipts:
            made(BUILD + "/biomatch", "audit", "prove", self.path("audit.log"), receipt, "--public-key=" + self.leader.path("audit.pem"))
