#!build/venv/bin/python3 -B
# Build: release
"""A reload closes the gates of a leader and its standby, and every view says so. The steps share the two daemons."""
import json
import os
import re
import unittest

import grpc

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, ROOT, own_port, require, run, wait_for
from messages import common, matching
from screens import LOOKS, Terminal, look_at
from served import MATCHING, Client, Served

POLICY = """version: one
deployment: example
purposes:
  - {name: office, legal_basis: test, classes: [admin], operations: [admin, verify], pictures: files, galleries: ["*"], target_fmr: 0.001}
  - {name: gate, legal_basis: test, classes: [lane], operations: [enrol, extract], pictures: files, galleries: [people], priority: bulk}
  - {name: exit, legal_basis: test, classes: [gate], operations: [verify], pictures: files, galleries: [people], target_fmr: 0.001}
  - {name: door, legal_basis: test, classes: [door], operations: [identify], pictures: files, identify_for: admission, galleries: [others],
     target_fpir: 0.1, gallery_size: 100}
  - {name: standby, legal_basis: test, classes: [standby], operations: [follow]}
%sestate:
  - {site: hall, class: gate, count: 4}
  - {site: hall, class: lane, count: 1}
  - {site: hall, class: standby, count: 1}
  - {site: pier, class: door, count: 1}
  - {site: %s, class: gate, count: 1}
  - {site: test, class: admin, count: 1}
opening: {hours: {hall: irregular, pier: irregular}}
"""
TRANSIT = "  - {name: transit, legal_basis: test, classes: [gate], operations: [verify], pictures: files, galleries: [people], target_fmr: 0.001}\n"
ENDPOINTS = ["hall/gate/%d" % number for number in range(1, 5)] + ["bridge/gate/1", "pier/door/1", "hall/standby/1"]


def status(site):
    return json.loads(site.daemon.page("/status")[1])


def alarms(site):
    return sorted(alert["about"] for alert in status(site)["alerts"] if alert["alert"] == "BiomatchGatesRefuse")


class GatesRefuseTest(Served):
    policy = POLICY % ("", "bridge")

    def configuration(self, more=""):
        """The doctor needs a fixed port."""
        return super().configuration(more).replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % own_port(self))

    def open_service(self):
        for name in ENDPOINTS:
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + ("standby" if "standby" in name else name.replace("/", "-"))),
                      "biomatch://example/" + name)
        self.leader = Site(self, "leader").start()
        for gallery in ("people", "others"):
            self.assertEqual(self.leader.ask("gallery", "create", gallery).returncode, 0)
        self.faces = [common.Probe(template=self.leader.lane.extract(data)) for data in (self.ada[0], *self.strangers[:7])]
        self.face = self.faces[1]
        for number, face in enumerate(self.faces):
            self.leader.lane.enrol("s%d" % number, face)
        self.standby = Site(self, "standby", follow(self.leader)).copy_from(self.leader).start()
        wait_for(self.standby.ready, "the standby")
        self.gates = [Client(self, site.port, "hall-gate-%d" % (i + 1)) for i, site in enumerate([self.leader, self.standby] * 2)]
        self.bridge, self.door = (Client(self, self.leader.port, name) for name in ("bridge-gate-1", "pier-door-1"))

    def doctor(self, **environment):
        done = run(BUILD + "/biomatch", "doctor", "--config", self.leader.path("biomatchd.yaml"), env={**os.environ, **environment})
        return " ".join(done.stdout.split())

    def reload(self, policy, *options):
        for site in self.leader, self.standby:
            site.write("policy.yaml", policy)
            done = site.ask("reload", *options)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def let_pass(self):
        for number, face in enumerate(self.faces):
            self.assertEqual(self.gates[number % 4].verify("s%d" % number, face, purpose="").decision, common.DECISION_MATCH)

    def test_the_service_says_so(self):
        self.assertIn("warn travellers no travellers since the start at ", self.doctor())
        self.let_pass()
        wait_for(lambda: re.search(r"good travellers 8 travellers since the start at \S+, 100 % passed", self.doctor()), "both daemons' travellers")

        # None of these stops a site: an administrator, an import, and strangers at a door.
        for number in range(12):
            self.assertRaises(grpc.RpcError, self.leader.office.verify, "s1", self.face, purpose="exit")
            self.assertRaises(grpc.RpcError, self.leader.lane.enrol, "t%d" % number, common.Probe())
        for face in self.faces * 6:
            self.door.call(MATCHING + "Identify", matching.IdentifyRequest(probe=face), matching.IdentifyResponse)

        self.assertIn("calls without a purpose become ambiguous", self.reload((POLICY % (TRANSIT, "hall, first: 9")).replace("one", "two", 1)))
        for number in range(10):
            self.assertRaises(grpc.RpcError, self.gates[number % 4].verify, "u%d" % number, self.face, purpose="")
            self.assertRaises(grpc.RpcError, self.bridge.verify, "u%d" % number, self.face, purpose="exit")
        both = ["site bridge, class gate, reason PEER_IDENTITY", "site hall, class gate, reason FIELD_MISSING"]
        for site in self.leader, self.standby:
            wait_for(lambda: alarms(site) == both, "the alerts")
            self.assertEqual(site.daemon.metrics()['biomatch_gates_refuse{site="hall",class="gate",reason="FIELD_MISSING"}'], 1)
            self.assertTrue(site.ready())
        stopped = r"hall/gate is stopped since \S+, mostly by FIELD_MISSING; a reload came just before, at \S+, with policy two"
        self.assertRegex(self.doctor(), "WRONG alert The gates refuse everybody.* WRONG travellers " + stopped)
        Terminal(self, BUILD + "/biomatch", "top", "127.0.0.1:%d" % self.leader.daemon.ops_port(), columns=160).wait_for(stopped)
        with self.subTest("the live page"):
            require("browser", "node")
            self.look()

        self.reload(self.policy, "--confirm")
        self.let_pass()
        wait_for(lambda: alarms(self.leader) == both[:1], "the end of the hall's alert")
        with self.subTest("a processor without AVX2"):
            if os.uname().machine == "x86_64":
                self.assertIn("warn processor it lacks AVX2", self.doctor(GLIBC_TUNABLES="glibc.cpu.hwcaps=-AVX2"))

    def look(self):
        looks = look_at(self.leader.daemon, "hall gate", "wide-light", "zh-HK", "zh-CN", looks=LOOKS + "/stopped")
        self.assertRegex(looks["wide-light"]["first"]["text"],
                         r"hall stopped 18 travellers since \S+ · 44 % passed gate is stopped since \d\d:\d\d: the calls lack a field, such as the "
                         r"purpose\. FIELD_MISSING A reload came just before, at \d\d:\d\d, with policy two\. .* pier most stopped [1-9]\d travellers")
        self.assertEqual(looks["wide-light"]["entry"], "BiomatchGatesRefuse")
        for name, words in (("zh-HK", "請求缺少欄位"), ("zh-CN", "请求缺少字段")):
            self.assertIn(words, looks[name]["first"]["text"])
            self.assertNotRegex(looks[name]["first"]["text"], r"(?i)\b(the|is|since|travellers?|passed|stopped|reason)\b")
        for look in looks.values():
            self.assertEqual((look["overflow"], look["cut"], look["violations"]), (0, [], []))


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
