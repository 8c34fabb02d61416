#!build/venv/bin/python3 -B
# Build: release
"""docs/doors.md as it is printed, with config/doors.yaml, and then with 2,000 people."""
import json
import os
import re
import shlex
import shutil
import subprocess
import unittest
import urllib.request

import numpy

import support  # noqa: F401
from doorstep import LOGIN, film, http_device, rtsp_camera, spawn
from drawn import DIM, Seal
from followed import Followed
from harness import BUILD, ROOT, WAIT, needs, own_port, wait_for
from messages import enrolment
from served import ENROLMENT, PEOPLE, Client, read
from shipped import pages
from shots import stamped

# The shipped purposes store portraits, and so refuse computed templates.
DRAWING = "\npurposes:\n  - {name: drawing, legal_basis: test, classes: [admin], operations: [enrol], pictures: files, galleries: [people]}\n"
IDENTIFY = "biomatch identify people again.png --cert=certificates/office/door/5.pem --key=certificates/office/door/5.key"


class Doors(Followed):
    def setUp(self) -> None:
        super().setUp()
        os.mkdir(self.path("photos/E1001"))
        for source, name in (("ada/02", "photos/E1001/portrait"), ("ada/01", "live"), ("bea/01", "portrait")):
            shutil.copy("%s/%s.jpg" % (PEOPLE, source), self.path(name + ".jpg"))

    def add_people(self, n: int) -> None:
        shipped, seal = read(self.path("policy.yaml")).decode(), Seal(self.path("store.key"))
        self.write("policy.yaml", shipped.replace("\npurposes:\n", DRAWING))
        self.shell("biomatch reload")
        requests = (enrolment.EnrolRequest(purpose="drawing", subject_id="D%d" % i, reference=seal.probe(face))
                    for i, face in enumerate(numpy.random.default_rng(1).normal(size=(n, DIM))))
        enrol = Client(self, self.port, "admin").method(ENROLMENT + "Enrol", enrolment.EnrolResponse)
        for _ in range(n // 25):
            for call in [enrol.future(next(requests), timeout=WAIT) for _ in range(25)]:
                call.result()
        self.write("policy.yaml", shipped)
        self.shell("biomatch reload")

    def page(self, path: str) -> str:
        with urllib.request.urlopen("http://127.0.0.1:%d%s" % (self.ops, path), timeout=WAIT) as answer:
            return str(answer.read().decode())

    def test_page(self) -> None:
        text = pages.read("docs/doors.md")
        _, certified, _, _, found = self.follow("docs/doors.md#set-it-up")
        self.assertIn("5 issued", certified)
        self.assertRegex(found, r"(?s)decision +MATCH.*E1001")

        self.add_people(2000)
        with open(self.path("again.png"), "wb") as file:
            file.write(stamped(read(self.path("live.jpg"))))
        found, checked, doctor = self.shell(IDENTIFY, "biomatchd --check-config", "biomatch doctor || true")
        self.assertRegex(found, r"(?s)decision +MATCH.*E1001")
        self.assertNotRegex(checked, "not ready:|warning:")
        self.assertNotRegex(doctor, r"warn +(galler|policy)")
        self.assertNotRegex(self.page("/metrics"), "(?m)^biomatch_gallery_size_used_ratio")
        self.assertEqual(json.loads(self.page("/status"))["alerts"], [])

        self.assertRegex(self.follow("docs/doors.md#if-a-door-refuses-somebody")[-1], "(?i)same")
        self.shell("biomatch cases review $(biomatch cases list | grep DECIDED | head -1 | cut -f1) undecided --note=mistake")
        self.shell(*sorted(re.findall(r"\| `(biomatch [^`]*)` \|", text), key=lambda command: "delete" in command))

        self.write("policy.yaml", read(self.path("policy.yaml")).decode().replace("    target_fpir:", "    search_fmr: 0.00001\n    target_fpir:", 1))
        _, *reviews = self.shell("biomatch reload", "biomatchd --check-config 2>&1", "biomatch doctor || true")
        for said in reviews:
            self.assertRegex(" ".join(said.split()), "purpose door admits people by a search at 1e-05.* remove `search_fmr`")

    def start_unit(self, name: str) -> "subprocess.Popen[bytes]":
        """Does with the shipped unit what systemd does, but for the sandbox."""
        template, instance = name.split("@")
        unit = read("%s/systemd/%s@.service" % (ROOT, template)).decode()
        for old, new in (("%i", instance), ("%d", self.path("credentials")), ("/etc/biomatch", self.dir), ("/usr/local/bin", BUILD)):
            unit = unit.replace(old, new)
        os.mkdir(self.path("credentials"))
        for credential, source in re.findall(r"(?m)^LoadCredential=(.*):(.*)", unit):
            shutil.copy(source, self.path("credentials/" + credential))
        settings = dict(re.findall(r"(?m)^(\w+)=(.*)", unit))
        variables = dict(line.split("=", 1) for line in shlex.split(read(settings["EnvironmentFile"]).decode()))
        with open(self.path("journal"), "wb") as journal:
            return spawn(self, *settings["ExecStart"].replace("$OPTIONS", variables["OPTIONS"]).split(), stdout=journal, stderr=journal,
                         env={"PATH": os.environ["PATH"], "CREDENTIALS_DIRECTORY": self.path("credentials"), **variables})

    @needs("rtsp")
    def test_a_camera_opens_the_door(self) -> None:
        text, port, switched = pages.read("docs/doors.md#open-the-door"), own_port(self), []
        init, *others, _ = (block[1] for block in pages.blocks(pages.read("docs/doors.md#set-it-up")))
        (install, enable), = (block[1].splitlines() for block in pages.blocks(text))
        # The long times here and below are for slow machines.
        self.shell(init, r"sed -i 's/^    pad: refer/&\n    decide_within: 10m/' policy.yaml", *others)
        # The film is long, because the service refuses frames that come again.
        # Mirrored and sharpened, the synthetic face stays above the threshold of liveness, at whichever frame the door begins.
        swaying = "-crf 12 -vf crop=390:410:0:0,format=yuv420p,loop=900:1,setpts=N/10/TB,rotate=(1+sin(t))/80,hflip,unsharp"
        rtsp_camera(self, port, film(self.path("film"), [read(self.path("live.jpg"))], swaying))
        conf = pages.files(text)["1.conf"] + "OPTIONS='--timeout=1h --max-age=1h --open-timeout=1h --server-name=doors.example.org'\n"
        for old, new in (("doors.example.org:8443", "127.0.0.1:%d" % self.port), ("door:PASSWORD", LOGIN),
                         ("camera.example", "127.0.0.1:%d" % port),
                         ("relay.example", http_device(self, lambda path: switched.append(path) or []))):
            self.assertIn(old, conf)
            conf = conf.replace(old, new)
        self.write("1.conf", conf)
        self.shell(re.sub("/etc/biomatchd?", self.dir, install))
        door = self.start_unit(enable.removeprefix("systemctl enable --now "))
        wait_for(lambda: switched or door.poll() is not None, "the relay")
        door.terminate()
        status, journal = door.wait(WAIT), read(self.path("journal")).decode()
        self.assertEqual((status, switched), (0, ["/relay/0?turn=on&timer=3"]), journal)
        self.assertIn(text.split("```text\n")[-1].splitlines()[0], re.sub(r"\d+", "1", journal))
        self.assertNotRegex(journal, "sesame|E1001")


if __name__ == "__main__":
    unittest.main(verbosity=2)
