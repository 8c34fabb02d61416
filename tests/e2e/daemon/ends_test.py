#!build/venv/bin/python3 -B
"""The list of all that ends, in /status, the metrics, the alerts and the doctor."""
import datetime
import itertools
import json
import os
import unittest

import support  # noqa: F401
from harness import BUILD, ROOT, WAIT, run, wait_for
from outages import STEP, Outages
from served import POLICY, Client

DAY = 86400
HALL = "biomatch://example/hall/"
UNTIL = datetime.datetime.now(datetime.timezone.utc).date() + datetime.timedelta(days=200)
ESTATE = f"""estate:
  - {{site: hall, class: lane, count: 5, retired: [5]}}
  - {{site: hall, class: admin, count: 2}}
  - {{site: pier, class: lane, count: 2, until: {UNTIL}}}
  - {{site: bridge, class: lane, count: 2, until: {UNTIL}}}
  - {{site: bridge, class: lane, count: 3, from: {UNTIL}}}
"""


class EndsTest(Outages):
    policy = POLICY + ESTATE

    def setUp(self):
        super().setUp()
        self.publish("-crldays", "365")
        self.daemon = self.start()

    def issue(self, name, *options):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name.replace("/", "")), HALL + name, *options)

    def ends(self):
        return json.loads(self.daemon.page("/status")[1])["ends"]

    def due(self):
        return {end["what"]: (end["name"].removeprefix(self.dir), end["more"]) for end in self.ends() if end["due"] and end["what"] != "room"}

    def alerts(self):
        return [alert for alert in self.operators_see() if alert.startswith(("BiomatchEnds", "BiomatchEndIs"))]

    def command(self, *words):
        return run(BUILD + "/biomatch", *words, "--config=" + self.path("biomatchd.yaml"), cwd=self.dir)

    def connect(self, name):
        client = Client(self, self.ports[0], name)
        client.channel.unary_unary("/grpc.health.v1.Health/Check")(b"", timeout=WAIT)
        return client

    def test_what_never_connects_is_announced_too(self):
        self.issue("lane/1", "--days=360")
        for name in "lane/2", "lane/5":
            self.issue(name)
        self.issue("lane/3", "--days=10")
        self.issue("admin/2", "--officer=Ada")
        self.assertLessEqual({"server", "ca", "endpoint", "person", "revocations", "estate"}, {end["what"] for end in self.ends()})
        self.assertEqual(self.due(), {})
        self.go(9 * DAY)
        self.assertEqual(self.due(), {"endpoint": (HALL + "lane/3", 0)})
        self.go(150 * DAY)
        self.assertEqual(self.due(), {"estate": ("pier/lane 1-2", 0)})
        self.expect(self.alerts, ["BiomatchEndsSoon (what estate)"], itertools.repeat(STEP))
        self.go(150 * DAY)
        self.assertEqual(self.due(), {})
        self.go(21 * DAY)
        self.assertEqual(self.due(), {"server": ("/pki/server.pem", 0), "endpoint": (HALL + "lane/1", 1), "person": (HALL + "admin/2", 0),
                                      "revocations": ("/pki/crl.pem", 0)})
        found = [one for one in json.loads(self.command("doctor", "--json").stdout) if one["part"] == "ends" and "lane/1" in one["found"]]
        self.assertRegex(found[0]["found"], r"the first of 2, ends on \d{4}-\d\d-\d\d, in 29 days; then that machine cannot connect")
        self.assertIn("biomatch cert renew", found[0]["fix"])
        self.cert("revoke", self.path("pki/ca"), HALL + "lane/1")
        self.assertEqual(self.command("renew", "pki/admin2.pem").returncode, 0)
        self.assertEqual((self.due()["endpoint"], self.due().get("person")), ((HALL + "lane/2", 0), None))

    def test_a_renewal_counts_once_the_gate_has_it(self):
        self.issue("lane/1", "--days=200")
        gate = self.connect("lane1")
        self.go(195 * DAY)
        self.assertEqual(self.command("renew", "pki/lane1.pem").returncode, 0)
        self.expect(self.alerts, ["BiomatchEndIsNear (what endpoint)", "BiomatchEndsSoon (what estate)"], itertools.repeat(STEP))
        gate.channel.close()
        wait_for(lambda: not self.daemon.metrics()['biomatch_ends_urgent{what="endpoint"}'], "the gate to be away")
        self.assertIn("endpoint", self.due())
        self.assertEqual(self.cli("lane1", "health").returncode, 0)
        self.assertNotIn("endpoint", self.due())


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
