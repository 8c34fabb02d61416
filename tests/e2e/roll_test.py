#!/usr/bin/python3 -B
"""The table of expected, certified and connected endpoints: in the command, doctor, the metrics and the page, and across daemons."""
import json
import os
import shutil
import socket
import ssl
import unittest

from casework import UNDECIDED, Officer
from daemons import Site, follow
from harness import BUILD, WAIT, Place, needs, own_port, run, wait_for
from postgres import Postgres
from replicas import FOLLOW_POLICY, NODES, OFFICERS, peers
from screens import look_at
from served import Served, picture

POLICY = FOLLOW_POLICY + NODES + OFFICERS + """estate:
  - {site: hall, class: lane, first: 4, count: 3, retired: [5]}
  - {site: hall, class: lane, count: 3}
  - {site: hall, class: lane, first: 7, count: 9, until: 2020-01-01}
  - {site: hall, class: standby, count: 1}
  - {site: hall, class: node, count: 1}
  - {site: pier, class: lane, count: 1}
  - {site: shut, class: lane, count: 1500}
  - {site: test, class: admin, count: 1}
opening: {max_wait: 1s, hours: {shut: closed}}
"""


def lanes(daemon, site="hall"):
    sites = {one["site"]: one for one in json.loads(daemon.page("/estate")[1])["sites"]}
    return next(group for group in sites[site]["classes"] if group["class"] == "lane")


def alerts(daemon):
    return {(alert["alert"][len("Biomatch"):], alert["about"]) for alert in json.loads(daemon.page("/status")[1])["alerts"]}


class Estate(Place):
    policy = POLICY

    def certify(self, endpoint):
        base = self.path("pki/" + endpoint.replace("/", "-"))
        if not os.path.exists(base + ".pem"):
            self.cert("endpoint", self.path("pki/ca"), base, "biomatch://example/" + endpoint)
        return base

    def connect(self, daemon, endpoint):
        """Returns a connection that makes no call."""
        base, tls = self.certify(endpoint), ssl.create_default_context(cafile=self.path("pki/ca.pem"))
        tls.load_cert_chain(base + ".pem", base + ".key")
        tls.set_alpn_protocols(["h2"])
        connection = self.enterContext(tls.wrap_socket(socket.create_connection(("127.0.0.1", daemon.port), WAIT), server_hostname="localhost"))
        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes.fromhex("000000040000000000"))
        self.assertTrue(connection.recv(4096))
        return connection


class RollTest(Estate, Served):
    def configuration(self, more=""):
        return super().configuration(more).replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % own_port(self))

    def estate(self, *options):
        return run(BUILD + "/biomatch", "estate", "127.0.0.1:%d" % self.daemon.ops_port(), *options)

    def expect(self, *wanted):
        wait_for(lambda: alerts(self.daemon) == set(wanted), "the alerts %s" % (wanted,))

    def test_all_show_one_table(self):
        self.expect(("SiteAway", "site hall"), ("SiteAway", "site pier"))
        pier = self.connect(self.daemon, "pier/lane/1")
        for endpoint in ("hall/lane/1", "hall/lane/1", "hall/lane/5"):
            self.connect(self.daemon, endpoint)
        self.certify("hall/lane/2")
        self.expect(("EndpointsMissing", "site hall, class lane"))
        self.assertEqual([self.daemon.metrics()['biomatch_estate_%s{site="hall",class="lane"}' % name]
                          for name in ("expected", "certified", "connected", "missing")], [5, 2, 1, 4])
        self.assertRegex(self.estate().stdout, r"(?s)hall +lane +open +1 of 5 +2 +- +2-4, 6\n.*shut +lane +closed +0 of 1500 +0 +- +-\n"
                                               r".*1506 endpoints for travellers: 3 certified, 2 connected, 4 missing")
        said = run(BUILD + "/biomatch", "doctor", "--config", self.path("biomatchd.yaml"), "--cert=%s.pem" % self.certify("test/admin/2")).stdout
        self.assertRegex(said, r"WRONG +purposes +none in .*\n.*biomatch cert estate")
        for text in ("open sites miss 4: hall/lane 2-4, 6\n", "valid certificate: hall/lane 3-4, 6;", "do not exist: others\n"):
            self.assertIn(text, said)
        for number in (2, 3, 4):
            self.connect(self.daemon, "hall/lane/%d" % number)
        self.expect()
        pier.close()
        self.expect(("SiteAway", "site pier"))
        self.cert("revoke", self.path("pki/ca"), self.certify("pier/lane/1") + ".pem")
        self.assertRegex(self.estate("--site=pier").stdout, r"\npier +lane +1 +missing +20.* revoked +-\n$")
        self.assertEqual(json.loads(self.estate("--json").stdout)["connected"], 4)
        self.assertEqual(self.estate("--site=peer").returncode, 1)

    def wait_too_long(self):
        case = self.lane.verify("nobody", picture(self.ada[0]), purpose="referred").case_id
        wait_for(lambda: ("TravellersWait", "site hall, class lane") in alerts(self.daemon), "the alert")
        return case

    def test_a_traveller_waits_until_the_verdict(self):
        case = self.wait_too_long()
        self.assertRegex(self.estate().stdout, r"hall +lane .* 1, up to [1-9]\d* s")
        Officer(self.office, "Chan", 1, purpose="officers").settle(case, UNDECIDED)
        self.assertEqual(lanes(self.daemon)["waiting"], 0)

    @needs("browser", "node", "release")
    def test_page(self):
        self.wait_too_long()
        look = look_at(self.daemon, "Travellers wait too long", "phone-light", looks=self.path("looks"))["phone-light"]
        self.assertIn("1 of 1,506 endpoints connected · 5 missing · 1 traveller waiting", look["verdict"])
        self.assertRegex(" ".join(" ".join(look["roll"]).split()),
                         "^pier away 0 of 1 lane .* hall long wait 1 of 5 lane missing: № 2-4, 6 .* 1 traveller waiting, .* shut closed")
        self.assertEqual((look["overflow"], look["cut"]), (0, []))


class DaemonsTest(Estate):
    def test_a_quiet_gate_stays_connected(self):
        self.write("biomatchd.yaml", self.configuration().replace("server:\n", "server:\n  idle: 1s\n"))
        daemon = self.start()
        self.connect(daemon, "pier/lane/1")
        for _ in range(2):
            office = self.connect(daemon, "test/admin/1")
            while office.recv(4096):
                pass
        self.assertEqual(lanes(daemon, "pier")["connected"], 1)

    def meet(self, one, other):
        """Each daemon has one gate, and shows both. Returns the second gate."""
        gates = [self.connect(daemon, "hall/lane/%d" % number) for number, daemon in enumerate((one, other), 1)]
        wait_for(lambda: lanes(one)["absent"] == lanes(other)["absent"] == "3-4, 6", "both gates at both daemons")
        return gates[1]

    def record_many(self):
        """More certificates than fit into one message."""
        self.certify("shut/lane/1")
        with open(self.path("pki/ca.issued"), "r+", encoding="utf-8") as file:
            line = json.loads(file.readlines()[-1])
            file.writelines(json.dumps({**line, "serial": "%04X" % n, "name": line["name"][:-1] + str(n)}) + "\n" for n in range(2, 1501))

    def test_a_standby_without_the_record(self):
        for name in ("lane", "standby"):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/hall/%s/1" % name)
        self.record_many()
        a = Site(self, "a").start()
        b = Site(self, "b", follow(a))
        os.remove(b.path("pki"))
        shutil.copytree(self.path("pki"), b.path("pki"), ignore=shutil.ignore_patterns("ca.issued"))
        self.meet(a.daemon, b.start().daemon).close()
        wait_for(lambda: lanes(b.daemon, "shut")["certified"] == 1500, "the leader's record")
        wait_for(lambda: lanes(a.daemon)["absent"] == lanes(b.daemon)["absent"] == "2-4, 6", "the gate to be missed")
        self.assertEqual(b.daemon.metrics()["biomatch_estate_partial"], 0)
        self.assertEqual(a.daemon.stop(), 0)
        wait_for(lambda: b.daemon.metrics()["biomatch_estate_partial"], "the leader to be missed")
        self.assertEqual(b.daemon.stop(), 0)

    @needs("postgres")
    def test_nodes(self):
        self.postgres = Postgres(self)
        for name in ("pki/server.pem", "pki/server.key"):
            os.remove(self.path(name))
        self.cert("server", self.path("pki/ca"), self.path("pki/server"), "localhost", "127.0.0.1", "biomatch://example/hall/node/1")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/lane"), "biomatch://example/hall/lane/1")
        nodes = [Site(self, name) for name in "ab"]
        a, b = (node.share(peers=peers(nodes)) for node in nodes)
        a.offline("--log-init")
        self.meet(a.start().daemon, b.start().daemon)
        self.assertEqual((a.daemon.stop(), b.daemon.stop()), (0, 0))


if __name__ == "__main__":
    unittest.main(verbosity=2)
