#!build/venv/bin/python3 -B
# Build: release
"""The table of expected, certified and connected endpoints: in the command, doctor, the metrics and the page, and across daemons."""
import json
import os
import shutil
import socket
import ssl
import time
import unittest

import support  # noqa: F401
from casework import NOBODY, UNDECIDED, Officer, awaited
from daemons import Site, follow
from harness import BUILD, ROOT, WAIT, Place, needs, own_port, run, wait_for
from messages import admin
from postgres import Postgres
from replicas import FOLLOW_POLICY, NODES, OFFICERS
from screens import LOOKS, Terminal, look_at
from served import ADMIN, Client, Served, picture, png, read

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
    workers = 1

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

    def test_a_traveller_who_tries_again_does_not_wait(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        case = self.lane.verify("ada", picture(NOBODY), purpose="referred").case_id

        def counts():
            return lanes(self.daemon)["waiting"], self.daemon.metrics()['biomatch_cases{purpose="referred",state="open"}']
        self.assertEqual(counts(), (0, 0))
        awaited(self.lane, case, "referred", wait_ms=1).result()
        self.assertEqual(counts(), (1, 1))
        self.lane.verify("ada", picture(self.ada[1]), purpose="referred")
        wait_for(lambda: counts() == (0, 0), "the traveller to leave the queue")

    def test_a_dark_site_is_critical_but_no_fault_of_the_machine(self):
        self.expect(("SiteAway", "site hall"), ("SiteAway", "site pier"))
        self.assertRegex(run(BUILD + "/biomatch", "doctor", "--config", self.path("biomatchd.yaml")).stdout, r"(?i)warn\w* +alert +A site should be open")
        terminal = Terminal(self, BUILD + "/biomatch", "top", "127.0.0.1:%d" % self.daemon.ops_port())
        terminal.wait_for(r"1 problem critical BiomatchSiteAway \(2 places\)")


class AnySiteTest(Estate):
    policy = POLICY.replace("opening:", "  - {site: test, class: guard, count: 4, any_site: true}\nopening:")

    def test_an_officer_counts_in_the_group_that_lists_them(self):
        daemon = self.start()
        for endpoint in ("pier/guard/1", "test/guard/2", "hall/guard/2", "unlisted/guard/3", "hall/lane/4"):
            self.connect(daemon, endpoint)
        self.certify("hall/guard/4")

        def counts():
            sites = {one["site"]: one for one in json.loads(daemon.page("/estate")[1])["sites"]}
            return [(site, group["expected"], group["certified"], group["connected"])
                    for site in sites for group in sites[site]["classes"] if group["class"] == "guard"]
        wait_for(lambda: counts() == [("test", 4, 3, 2)], "the guards in their own group")


@needs("browser", "node", "release")
class DutyManagerTest(Estate):
    """The shipped estate in the evening. The offices are closed, the ferry terminal is dark, and travellers wait at two sites."""

    def setUp(self):
        self.east = (19 - time.gmtime().tm_hour + 12) % 24 - 12
        self.policy = (read(ROOT + "/config/hongkong.yaml").decode().replace("deployment: hongkong", "deployment: example")
                       .replace("+08:00", "%+03d:00" % self.east).replace("max_wait: 2m", "max_wait: 1s"))
        super().setUp()
        self.daemon = self.start()
        self.create_arrivals()
        for site in json.loads(self.daemon.page("/estate")[1])["sites"]:
            if site["state"] == "away" and site["site"] != "macau-ferry-terminal":
                self.connect(self.daemon, "%s/%s/1" % (site["site"], site["classes"][0]["class"]))
        self.began = time.time()
        cases = [self.refer("lo-wu", number) for number in range(17, 10, -1)] + [self.refer("airport", 3)]
        Officer(self.person("officer"), "", 0, "casework").ask("ClaimCase", cases[0])
        wait_for(lambda: ("TravellersWait", "site airport, class echannel-departure") in alerts(self.daemon), "the alert")

    def person(self, kind):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/hq-" + kind), "biomatch://example/immigration-headquarters/%s/1" % kind,
                  "--officer=Chan", "--rank=2")
        return Client(self, self.daemon.port, "hq-" + kind)

    def create_arrivals(self):
        request = admin.CreateGalleryRequest(purpose="administration", request_id="a", name="arrivals")
        self.person("admin").call(ADMIN + "CreateGallery", request, admin.CreateGalleryResponse)

    def refer(self, site, number):
        gate = Client(self, self.daemon.port, os.path.basename(self.certify("%s/echannel-departure/%d" % (site, number))))
        case = gate.verify("PASSPORT%d" % number, picture(png(300 + number, 300)), gallery="arrivals", purpose="departure").case_id
        awaited(gate, case, "departure", wait_ms=1).result()
        return case

    def test_page(self):
        looks = look_at(self.daemon, "macau-ferry-terminal", "wide-light", "zh-HK", "zh-CN", looks=LOOKS + "/estate")
        minutes = "|".join(time.strftime("%H:%M", time.gmtime(at + 3600 * self.east)) for at in range(int(self.began), int(time.time()) + 60, 60))
        firing = alerts(self.daemon)
        self.assertGreater(len(firing), 29)
        self.assertEqual({about for name, about in firing if name == "SiteAway"}, {"site macau-ferry-terminal"})
        self.assertRegex(looks["wide-light"]["first"]["text"],
                         r" %d problems critical .* critical .* warnings 8 travellers waiting, up to .* lo-wu long wait "
                         r"7 travellers since \S+ · 0 %% passed echannel-departure has stopped most travellers since .* NO_FACE "
                         r"echannel-departure 17 since (%s) · an officer is looking .* echannel-departure 13 [^-]* no officer yet [^-]* and 2 more "
                         r"airport long wait .* macau-ferry-terminal no connection no travellers since \S+ "
                         r".* branch-offices closed .* Technical details Runbook$"
                         % (len(dict(firing)), minutes))
        self.assertRegex(looks["wide-light"]["roll"][0], r"7 of 82 echannel-departure\s+missing: № 1-10, 18-82")
        for name, words in ("zh-HK", "8 名旅客等候中"), ("zh-CN", "8 名旅客等待中"):
            self.assertIn(words, looks[name]["first"]["text"])
            self.assertNotRegex(looks[name]["first"]["text"], r"(?i)\b(the|is|since|wait\w*|open|closed)\b")
        for look in looks.values():
            self.assertEqual((look["overflow"], look["cut"], look["first"]["readings"]), (0, [], 0))
            self.assertLess(look["first"]["firstSite"], 600)
            self.assertLess(look["first"]["height"], 2200)
        names = ("wall-en-GB", "wall-zh-HK") + ("wall-zh-CN", "tablet-en-GB", "tablet-zh-HK", "tablet-zh-CN", "phone-light") * ("LOOKS" in os.environ)
        screens = look_at(self.daemon, "macau-ferry-terminal", *names, looks=LOOKS + "/estate")
        for name in names[:2]:
            self.assertEqual((screens[name]["first"]["inView"], screens[name]["first"]["overflow"]), (18, 0))
            self.assertGreater(screens[name]["first"]["smallestType"], 23.5)
        self.assertRegex(screens["wall-en-GB"]["first"]["text"], r"lo-wu .* echannel-departure 17 .* lo-wu long wait 7 travellers .* 7 waiting, up to")
        self.assertNotIn("PASSPORT", self.daemon.page("/status")[1])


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

    def record_many(self, zeros=0):
        """More certificates than fit into one message."""
        self.certify("shut/lane/1")
        with open(self.path("pki/ca.issued"), "r+", encoding="utf-8") as file:
            line = json.loads(file.readlines()[-1])
            file.write("\0" * zeros)
            file.writelines(json.dumps({**line, "serial": "%04X" % n, "name": line["name"][:-1] + str(n)}) + "\n" for n in range(2, 1501))

    def test_a_standby_without_the_record(self):
        for name in ("lane", "standby"):
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/hall/%s/1" % name)
        for gate in ("hall/lane/1", "hall/lane/2"):
            self.certify(gate)
        self.record_many(zeros=100)  # A crash has left them, so no further certificate is issued.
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
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/lane"), "biomatch://example/hall/lane/1")
        a, b = (Site(self, name).share() for name in "ab")
        a.offline("--log-init")
        self.meet(a.start().daemon, b.start().daemon)
        wait_for(lambda: not a.daemon.metrics()["biomatch_estate_partial"], "a whole table")
        self.assertEqual(b.daemon.stop(), 0)
        wait_for(lambda: a.daemon.metrics()["biomatch_estate_partial"], "the node to be missed")
        self.assertEqual(a.daemon.stop(), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
