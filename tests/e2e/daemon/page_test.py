#!build/venv/bin/python3 -B
# Needs: browser, node
# Build: release
"""The live page in Chromium: what it shows of a daemon at work, wide and on a phone, light and dark."""
import concurrent.futures
import json
import os
import re
import threading
import time
import unittest

import grpc
import yaml

import support  # noqa: F401
from harness import ROOT, Place, run
from screens import LOOKS, look_at
from served import POLICY, Client, Served, picture, read


class PageTest(Served):
    workers = 2
    policy = POLICY.replace("    priority: lane\n", "    priority: lane\n    cases: {open: [refer], keep: 1h}\n")

    def work(self):
        """Enrolments, decisions of each kind, refusals, from two sites."""
        for number, data in enumerate([self.ada[0], *self.strangers[:-1]]):
            self.lane.enrol("subject-%d" % number, picture(data))
        for data in (self.ada[1], self.ada[0], *self.strangers[:3]):  # after three tries, the stranger's transaction can end
            self.lane.verify("subject-0", picture(data))
        self.lane.verify("nobody", picture(self.ada[1]))
        self.lane.identify(picture(self.ada[1]))
        self.lane.enrol("last", picture(self.strangers[-1]))  # leaves no transaction open
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/kiosk"), "biomatch://example/airport/kiosk/7")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/harbour"), "biomatch://example/harbour/lane/2")
        self.lane.channel.close()

    def keep_working(self, ended):
        """One lane verifies and a kiosk is refused until the event. Pauses leave the processors to the browser."""
        harbour, kiosk = (Client(self, self.daemon.port, name) for name in ("harbour", "kiosk"))
        harbour.verify("subject-0", picture(self.ada[1]))
        for _ in range(20):
            self.assertRaises(grpc.RpcError, kiosk.verify, "subject-0", picture(self.ada[1]))
        while not ended.is_set():
            harbour.verify("subject-0", picture(self.ada[1]))
            with self.assertRaises(grpc.RpcError):
                kiosk.verify("subject-0", picture(self.ada[1]))
            ended.wait(1)

    def looks_at_work(self, verdict, *only):
        ended = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as threads:
            work = threads.submit(self.keep_working, ended)
            try:
                looks = look_at(self.daemon, verdict, *only)
            finally:
                ended.set()
            work.result()
        return looks

    def test_page(self):
        self.work()
        # The kiosk is denied so often that an alert fires.
        looks = self.looks_at_work("ask for more than the policy allows")
        self.assertEqual(len(looks), 4)
        for name, look in looks.items():
            with self.subTest(name):
                # The script that the test itself puts in is the only thing that the policy refuses. On a busy machine the page
                # may wait in vain for an answer, and asks again.
                self.assertEqual(look["injected"], False)
                self.assertEqual(look["violations"], [])
                self.assertEqual([line for line in look["complaints"] if not re.search("Content Security Policy|signal timed out", line)], [])
                self.assertEqual(look["elsewhere"], [])
                self.assertEqual(look["overflow"], 0)
                self.assertEqual(look["cut"], [])
                self.assertEqual(look["broken"], [])
                self.assertEqual(look.get("opensAtSite"), name.startswith("phone") or None)
                self.assertNotIn("What to do next", look["first"]["text"])
                self.assertEqual(look["canvases"], 2)
                self.figures(look)
                self.travellers(look)
                self.assertRegex(look["verdict"], "(?s)warning.*Endpoints of a class ask for more than the policy allows.*class kiosk")
                self.assertEqual(look["entry"], "BiomatchDenied")
        self.assertNotEqual(looks["wide-light"]["ground"], looks["wide-dark"]["ground"])
        for name in looks:
            self.assertGreater(os.path.getsize("%s/%s.png" % (LOOKS, name)), 10000)
        chinese = self.looks_at_work("kiosk", "zh-HK", "zh-CN")
        for name, label, cause in ("zh-HK", "類別", "政策不容許這些請求"), ("zh-CN", "类别", "策略不允许这些请求"):
            self.assertIn(label + " kiosk", chinese[name]["verdict"])
            self.assertIn(cause, chinese[name]["reasonsText"])
            self.assertNotRegex(chinese[name]["verdict"].replace("kiosk", "").replace("airport", "") + chinese[name]["reasonsText"], "[a-z]")
            self.assertEqual([chinese[name][key] for key in ("overflow", "cut", "broken")], [0, [], []])

    def travellers(self, look):
        """At the hall, everybody was enrolled and two were verified. One did not match, and one had no reference. The kiosk has one id."""
        through = len(self.strangers) + 3
        share = "%.1f\u00a0%%" % (1000 * through // (through + 2) / 10)
        hall = [str(through + 2), share, share]
        self.assertEqual(look["sites"], ["All sites", "airport", "hall", "harbour"])
        self.assertEqual([row[0] for row in look["travellers"]], look["sites"])
        self.assertEqual(look["travellers"][2][1:4], hall)
        self.assertEqual(look["travellers"][3][2:], ["100.0\u00a0%"] * 2 + ["", "–"])
        self.assertCountEqual([row[:2] for row in look["stops"]],
                              [["the faces do not match NO_MATCH", "1"], ["the travellers have no usable face on file NO_REFERENCE", "1"],
                               ["the policy does not allow the calls PURPOSE_DENIED", "1"]])
        self.assertEqual([row[:3] for row in look["firstSite"]], [[name, "1", "0.0\u00a0%"] for name in ("All classes", "kiosk")])

    def figures(self, look):
        self.assertEqual([row[:4] for row in look["cases"]], [["gate", "1", "0", "0"]])
        self.assertRegex(look["about"], r"(?s)deployment example\s+policy \S+\s.*\d\d:\d\d UTC")
        self.assertRegex(look["store"], r"Backup in the vault\s+none")
        for figure in ("Verify p50", "Verify p99"):
            self.assertRegex(look["figures"][figure], r"^[\d.]+\sm?s$")
        estate = {(site, kind): rest for site, kind, *rest in look["estate"]}
        # State, connections, last call, calls a minute, answered, refused, failed.
        self.assertEqual(estate["airport", "kiosk"][:2], ["refusing", "1"])
        self.assertEqual([estate["airport", "kiosk"][i] for i in (4, 6)], ["0", "0"])
        self.assertGreater(int(estate["airport", "kiosk"][5].replace(",", "")), 0)
        self.assertEqual(estate["harbour", "lane"][:2], ["connected", "1"])
        self.assertEqual(estate["hall", "lane"][:2], ["away", "0"])
        self.assertEqual(estate["hall", "lane"][4:], [str(len(self.strangers) + 8), "0", "0"])
        decisions = {(method, decision): n for method, decision, _, n, _ in look["decisions"]}
        self.assertGreater(int(decisions["Verify", "MATCH"].replace(",", "")), 2)
        self.assertEqual(decisions["Verify", "NO_MATCH"], "3")
        self.assertEqual(decisions["Verify", "REFER"], "1")
        reasons = {reason.split()[-1]: [kind, n] for reason, kind, _, n in look["reasons"]}
        self.assertEqual(reasons["NO_REFERENCE"], ["referral", "1"])
        self.assertEqual(reasons["PURPOSE_DENIED"][0], "error")
        self.assertEqual([row[:2] for row in look["fmr"]], [["hall", "lane"], ["harbour", "lane"]])
        people = str(len(self.strangers) + 1)
        self.assertEqual(look["galleries"], [["people", people, people, "0", people]])
        self.assertEqual([row[0] for row in look["workers"]], ["prepare", "face", "read", "scan"])
        self.assertRegex(look["stored"], "№ [1-9]")

    def test_no_travellers(self):
        """On a daemon that has done nothing yet."""
        began = int(time.time())
        for look in look_at(self.daemon, "No travellers since the start at ", "wide-light").values():
            self.assertEqual((look["entries"], look["nodes"]), ([], []))
            self.assertEqual(look["figures"]["Verify p99"], "–")
            self.assertRegex(look["first"]["text"], "What to do next .* biomatch doctor .* biomatch cert endpoint .* biomatch import .* Connect a gate")
            # The policy states no zone, so the browser's applies.
            minutes = [time.strftime("%H:%M", time.gmtime(at + 5.5 * 3600)) for at in range(began, int(time.time()) + 60, 60)]
            self.assertIn(look["first"]["text"].split()[1], minutes)

    def test_files(self):
        for path, kind in (("/", "<!doctype html>"), ("/page.css", ":root"), ("/page.js", "'use strict'"), ("/uplot.js", "uPlot"),
                           ("/uplot.txt", "Leon Sorokin"), ("/runbook", "runbook.js"), ("/runbook.md", "## BiomatchDown")):
            status, body = self.daemon.page(path)
            self.assertEqual(status, 200, path)
            self.assertIn(kind, body)


class NewServiceTest(Place):
    """The shipped estate, in which nothing is set up yet."""
    policy = read(ROOT + "/config/hongkong.yaml").decode().replace("deployment: hongkong", "deployment: example")

    def test_it_says_what_to_do_next(self):
        names = ("wall-en-GB", "tablet-zh-HK", "zh-CN") + ("wall-zh-HK", "tablet-en-GB", "phone-light") * ("LOOKS" in os.environ)
        looks = look_at(self.start(), "airport", *names, looks=LOOKS + "/new")
        for name, words in zip(names, ("What to do next .* biomatch cert estate .* airport not set up", "下一步 .* 尚未設定", "下一步 .* 尚未设置")):
            first = looks[name]["first"]
            self.assertRegex(first["text"], words)
            self.assertEqual((first["links"][0], first["overflow"]), ("runbook#a-new-service", 0))
        self.assertEqual(looks["wall-en-GB"]["first"]["inView"], 18)

    def test_the_links_of_the_runbook_lead_somewhere(self):
        daemon = self.start()
        url = "http://127.0.0.1:%d/" % daemon.ops_port()
        os.makedirs(LOOKS, exist_ok=True)
        done = run("node", ROOT + "/tests/e2e/support/runbook.mjs", url, LOOKS)
        self.assertEqual(done.returncode, 0, done.stderr)
        found = json.loads(done.stdout)
        self.assertEqual(len(found["links"]), len(re.findall(r"\]\(|<http", read(ROOT + "/docs/runbook.md").decode())))
        self.assertIn(url, found["links"])
        self.assertEqual(found["foreign"], "No such page")
        for link in (link for link in found["links"] + found["steps"] if link.startswith(url)):
            address, _, anchor = link.partition("#")
            if address not in found["pages"]:
                self.assertEqual(daemon.page(address[len(url) - 1:])[0], 200, link)
            elif anchor:
                self.assertIn(anchor, found["pages"][address]["anchors"], link)
        for address, page in found["pages"].items():
            self.assertNotEqual(page["title"], "No such page", address)
            self.assertEqual((page["markup"], page["overflow"]), ([], 0), address)


class TextsTest(unittest.TestCase):
    def test_every_alert_and_label_has_its_chinese(self):
        texts = read(ROOT + "/src/daemon/page/texts.js").decode()
        rules = {name: rule for name, rule in yaml.safe_load(read(ROOT + "/src/watch/alerts/rules.yaml")).items() if "expr" not in rule}
        labels, alerts = (set(re.findall(r"(?m)^  (\w+): \[", texts.split("const " + table)[1].split("};")[0])) for table in ("LABELS", "ALERTS"))
        self.assertEqual(alerts, {name.removeprefix("Biomatch") for name in rules})
        self.assertEqual(labels, {label for rule in rules.values() for label in rule.get("by", [])})


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
