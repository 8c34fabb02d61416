#!build/venv/bin/python3 -B
# Build: release
"""The live page, top, the doctor, the alert and the report have the same travellers, and call no stopped site well."""
import contextlib
import json
import os
import re
import time
import unittest
from typing import Any

import grpc

import support  # noqa: F401
from daemons import Site
from harness import BUILD, ROOT, own_port, played_clock, require, run, this_month, wait_for
from messages import common, matching
from screens import LOOKS, Terminal, look_at
from served import MATCHING, Client, Served, picture, png

POLICY = """version: %s
deployment: example
purposes:
  - {name: office, legal_basis: test, classes: [admin], operations: [admin, report], galleries: ["*"]}
  - {name: gate, legal_basis: test, classes: [lane], operations: [enrol, extract], pictures: files, galleries: [people], priority: bulk}
  - {name: exit, legal_basis: test, classes: [gate], operations: [verify], pictures: files, galleries: [people], target_fmr: 0.001}
  - {name: door, legal_basis: test, classes: [door], operations: [identify], pictures: attended, pad: off, identify_for: admission,
     galleries: [empty], target_fpir: 0.1, gallery_size: 100}
estate:
  - {site: hall, class: gate, count: 4}
  - {site: hall, class: lane, count: 1}
  - {site: office, class: door, count: 1}
  - {site: %s, class: gate, count: 1}
  - {site: test, class: admin, count: 1}
opening: {hours: {hall: irregular, office: irregular, %s: irregular}}
"""
FIRST, WITHOUT_PIER = POLICY % ("one", "pier", "pier"), POLICY % ("two", "quay", "quay")
ENDPOINTS = ["hall/gate/%d" % number for number in range(1, 5)] + ["pier/gate/1", "office/door/1"]


class OneCountTest(Served):
    policy = FIRST

    def configuration(self, more: str = "") -> str:
        """The doctor needs a fixed port."""
        return super().configuration(more).replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % own_port(self))

    def open_service(self) -> None:
        for name in ENDPOINTS:
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name.replace("/", "-")), "biomatch://example/" + name)
        self.site = Site(self, "one")
        self.begin()
        for gallery in ("people", "empty"):
            self.assertEqual(self.site.ask("gallery", "create", gallery).returncode, 0)
        self.faces = [common.Probe(template=self.site.lane.extract(data)) for data in (self.ada[0], *self.strangers[:7])]
        for number, face in enumerate(self.faces):
            self.site.lane.enrol("s%d" % number, face)

    def begin(self) -> None:
        self.site.stop()
        self.site.start()
        *self.gates, self.pier, self.door = (Client(self, self.site.port, name.replace("/", "-")) for name in ENDPOINTS)

    def status(self) -> Any:
        return json.loads(self.site.daemon.page("/status")[1])

    def sites(self) -> dict[str, Any]:
        return {site["site"]: site for site in self.status()["traffic"]["sites"]}

    def counts(self) -> dict[str, tuple[int, int]]:
        return {name: (site["travellers"], site["passed"]) for name, site in self.sites().items()}

    def reported(self) -> dict[str, tuple[int, int]]:
        report = json.loads(self.site.ask("report", "--month=" + this_month(), "--json").stdout)
        return {one["name"]: (one["travellers"], one["through"]) for one in report["travellers"] if one["by"] == "site"}

    def doctor(self) -> str:
        return " ".join(run(BUILD + "/biomatch", "doctor", "--config", self.site.path("biomatchd.yaml")).stdout.split())

    def reload(self, policy: str, is_taken: bool = True) -> None:
        self.site.write("policy.yaml", policy)
        done = self.site.ask("reload", "--confirm")
        self.assertEqual(done.returncode == 0, is_taken, done.stdout + done.stderr)

    def verify(self, gate: Client, subject: str, probe: Any) -> None:
        with contextlib.suppress(grpc.RpcError):
            gate.verify(subject, probe, purpose="")

    def let_pass(self, gate: Client, *numbers: int) -> None:
        for number in numbers:
            self.assertEqual(gate.verify("s%d" % number, self.faces[number], purpose="").decision, common.DECISION_MATCH)

    def test_every_view_has_the_same_travellers(self) -> None:
        # Two people are asked for another picture. The second gives it at the next gate.
        for number in 0, 1:
            self.verify(self.gates[number], "s%d" % number, picture(png(300, 300)))
        self.let_pass(self.gates[3], 2, 3, 4)
        self.assertEqual(self.counts(), {"hall": (5, 3)})
        self.let_pass(self.gates[0], 0)
        self.let_pass(self.gates[2], 1)
        self.assertRegex(self.doctor(), r"good travellers 5 travellers since the start at \S+, 100 % passed")
        # A door that knows nobody asks each person for another picture, and the next person comes instead.
        for data in self.strangers[:4]:
            self.door.call(MATCHING + "Identify", matching.IdentifyRequest(probe=picture(data)), matching.IdentifyResponse)
        self.reload(WITHOUT_PIER)
        for _ in range(3):
            self.verify(self.pier, "s1", self.faces[1])
        counts = {"hall": (5, 5), "office": (4, 0), "pier": (1, 0)}
        self.assertEqual(self.counts(), counts)
        self.assertEqual(self.sites()["hall"]["classes"], [{"class": "gate", "travellers": 5, "passed": 5, "first_try": 3, "reasons": []}])
        self.assertEqual([site["mostly_stopped"] for site in self.sites().values()], [False, True, True])
        doctor = self.doctor()
        self.assertNotIn("good travellers", doctor)
        self.assertIn("warn travellers office has stopped 4 of 4 travellers; at class door mostly by NO_MATCH", doctor)
        self.assertRegex(doctor, r"pier has stopped 1 of 1 traveller; at class gate mostly by PEER_IDENTITY, since \S+ a reload came .* policy two")
        top = Terminal(self, BUILD + "/biomatch", "top", "127.0.0.1:%d" % self.site.daemon.ops_port(), columns=160)
        top.wait_for(r"Most travellers are stopped at 2 sites .* 10 travellers since the start at \S+, 50 % passed")
        with self.subTest("the live page"):
            require("browser", "node")
            self.look_at_the_table()

        # The stop ends the open transactions. After it, no policy in memory has ever listed the pier.
        self.begin()
        self.assertEqual((self.counts(), self.reported()), ({}, counts))
        self.assertIn("warn travellers no travellers since the start at ", self.doctor())
        with self.subTest("the live page after the restart"):
            require("browser", "node")
            self.assertRegex(self.first_sight("No travellers since the start at"), r"hall on demand no travellers since \d\d:\d\d ")
        self.let_pass(self.gates[0], 0, 1, 2)
        for number in range(25):
            self.verify(self.pier, "u%d" % number, self.faces[0])
        self.assertEqual(self.counts(), {"hall": (3, 3), "pier": (25, 0)})
        self.assertNotIn("good travellers", self.doctor())
        with self.subTest("the live page with a site that the policy has dropped"):
            require("browser", "node")
            self.assertRegex(self.first_sight("pier"), r"28 travellers since \S+ · 10 % passed .* pier (most )?stopped 25 travellers ")

    def first_sight(self, verdict: str) -> str:
        return str(look_at(self.site.daemon, verdict, "tablet-en-GB", looks=LOOKS + "/restarted")["tablet-en-GB"]["first"]["text"])

    def look_at_the_table(self) -> None:
        names = ("wide-light", "zh-HK") + ("phone-light", "zh-CN", "wall-en-GB", "tablet-en-GB", "tablet-zh-HK", "tablet-zh-CN") * ("LOOKS" in os.environ)
        looks = look_at(self.site.daemon, "office, pier", *names, looks=LOOKS + "/count")
        look = looks["wide-light"]
        self.assertRegex(look["first"]["text"],
                         r"Most travellers are stopped at 2 sites most stopped office, pier .* 10 travellers since \d\d:\d\d · 50 % passed .* "
                         r"door has stopped most travellers since \S+ the faces do not match.* A reload came just before, at \S+ with policy two")
        self.assertEqual([[row[0], row[1], row[3]] for row in look["travellers"]],
                         [[name, n, share + "\u00a0%"] for name, n, share in (
                             ("All sites", "10", "50.0"), ("hall", "5", "100.0"), ("office", "4", "0.0"), ("pier", "1", "0.0"))])
        self.assertEqual([(row[0].split()[-1], row[1]) for row in look["stops"]], [("NO_MATCH", "4"), ("PEER_IDENTITY", "1")])
        self.assertIn("2 個地點的大部分旅客受阻", looks["zh-HK"]["verdict"])
        self.assertNotRegex(looks["zh-HK"]["first"]["text"], r"(?i)\b(the|has|since|travellers?|passed|stopped)\b")
        for one in look, looks["zh-HK"]:
            self.assertEqual((one["overflow"], one["cut"], one["violations"]), (0, [], []))

    def test_doors_that_name_no_purpose(self) -> None:
        """A reload takes away their search. The details are opened only after the doors have called."""
        self.reload(FIRST.replace("one", "two", 1).replace("classes: [door]", "classes: [lane]"))
        for face in self.faces[:3]:
            self.assertRaises(grpc.RpcError, self.door.call, MATCHING + "Identify", matching.IdentifyRequest(probe=face), matching.IdentifyResponse)
        self.assertEqual([(cause["reason"], cause["reload"]["policy"]) for cause in self.sites()["office"]["causes"]], [("PURPOSE_DENIED", "two")])
        require("browser", "node")
        # The test moves the daemon's clock, so the calls are within its last minute on any machine.
        now = int(time.time()) + 1
        self.write("now", str(now))
        self.site.environment = {**played_clock(self.path("now")), "FAKETIME_FMT": "%s"}
        self.begin()
        self.let_pass(self.gates[0], 0)
        self.assertRaises(grpc.RpcError, self.door.call, MATCHING + "Identify", matching.IdentifyRequest(probe=self.faces[0]), matching.IdentifyResponse)
        self.write("later", str(now + 11))
        os.replace(self.path("later"), self.path("now"))
        look = look_at(self.site.daemon, "office", "wide-light", looks=LOOKS + "/minute")["wide-light"]
        self.assertIn("the policy does not allow the calls", look["first"]["text"])
        self.assertEqual([row[2] for row in look["reasons"]], ["1"])
        self.assertNotEqual(look["stages"], [])

    def test_alerts_and_their_reloads(self) -> None:
        def stops() -> dict[str, Any]:
            return {name: site["stops"][0] for name, site in self.sites().items() if site["stops"]}
        # None of these changes the policy or the certificates.
        self.reload(FIRST)
        self.reload("# A comment.\n" + FIRST)
        self.reload("version: [", is_taken=False)
        for number in range(60):
            self.verify(self.gates[number % 4], "undefined", self.faces[number % 7])
        # One person mistypes an id. The pier has one gate, so nothing else exempts it.
        for number in range(30):
            self.verify(self.pier, "s-0", self.faces[0])
        self.assertEqual(self.counts(), {"hall": (60, 0), "pier": (1, 0)})
        self.reload(WITHOUT_PIER)
        for number in range(10):
            self.verify(self.pier, "u%d" % number, self.faces[0])
            self.reload(WITHOUT_PIER.replace("two", "three") if number > 4 else WITHOUT_PIER)
        wait_for(lambda: len(stops()) == 2, "both stoppages")
        self.assertEqual({name: (stop["reason"], stop.get("reload", {}).get("policy")) for name, stop in stops().items()},
                         {"hall": ("NO_REFERENCE", None), "pier": ("PEER_IDENTITY", "two")})
        self.assertGreaterEqual(stops()["pier"]["since"], stops()["pier"]["reload"]["at"])
        self.assertEqual(len(re.findall("WRONG travellers", self.doctor())), 2)

        renewed = int(time.time())
        self.cert("server", self.path("pki/ca"), self.path("renewed"), "localhost", "127.0.0.1")
        self.let_pass(self.gates[0], *range(8))
        self.assertEqual(list(stops()), ["pier"])
        for ending in ".pem", ".key":
            os.replace(self.path("renewed" + ending), self.path("pki/server" + ending))
        self.reload(WITHOUT_PIER.replace("two", "three"))
        for number in range(10):
            self.verify(self.gates[number % 4], "u%d" % number, self.faces[0])
        hall = self.sites()["hall"]
        (cause,) = hall["causes"] or hall["stops"]
        self.assertGreaterEqual(cause["reload"]["at"], renewed)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
