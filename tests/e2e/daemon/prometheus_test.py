#!build/venv/bin/python3 -B
# Needs: prometheus
# Build: release
"""The alerts that ship: tested by promtool, explained in the runbook, and taken by a real Prometheus that scrapes a real daemon."""
import json
import math
import os
import re
import signal
import subprocess
import tempfile
import time
import unittest
import urllib.parse
import urllib.request

import grpc
import yaml

import support  # noqa: F401
from harness import BUILD, ROOT, WAIT, run, wait_for
from served import POLICY, Served, picture

RULES = os.path.join(ROOT, "config/prometheus/biomatchd.rules.yml")
SOURCE = os.path.join(ROOT, "src/watch/alerts/rules.yaml")
TESTS = os.path.join(ROOT, "tests/prometheus/alerts.yml")
DISKS = os.path.join(ROOT, "tests/prometheus/disks.yml")
DASHBOARD = os.path.join(ROOT, "config/grafana/biomatchd.json")
RUNBOOK = os.path.join(ROOT, "docs/runbook.md")

CONFIGURATION = """global: {{scrape_interval: 250ms, evaluation_interval: 250ms, scrape_timeout: 250ms}}
rule_files: [{rules}]
scrape_configs:
  - job_name: biomatchd
    static_configs: [{{targets: ["127.0.0.1:{port}"]}}]
"""



def text_of(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


class RulesTest(unittest.TestCase):
    def setUp(self):
        self.alerts = re.findall(r"- alert: (\w+)", text_of(RULES))
        self.assertGreater(len(self.alerts), 20)

    def test_promtool(self):
        for command in (["check", "rules", RULES], ["test", "rules", TESTS, DISKS]):
            done = run("promtool", *command)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_dashboard_counts_daemons_under_any_job(self):
        """Two daemons and another program share a job. One daemon is lost after ten minutes, and the other after twenty."""
        query, = [panel["targets"][0]["expr"] for panel in json.loads(text_of(DASHBOARD))["panels"] if panel["title"] == "Up"]
        series = {'up{job="pods",instance="a"}': "1x9 0x19", 'biomatch_build_info{job="pods",instance="a"}': "1x9 stale",
                  'up{job="pods",instance="b"}': "1x19 0x9", 'biomatch_build_info{job="pods",instance="b"}': "1x19 stale",
                  'up{job="pods",instance="other"}': "1x29"}
        cases = [{"expr": query.replace("$instance", chosen), "eval_time": at, "exp_samples": [{"labels": "{}", "value": up}]}
                 for chosen, at, up in ((".*", "5m", 2), ("a", "5m", 1), (".*", "10m", 1), (".*", "20m", 0))]
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            yaml.safe_dump({"tests": [{"interval": "1m", "promql_expr_test": cases,
                                       "input_series": [{"series": name, "values": values} for name, values in series.items()]}]}, file)
            done = run("promtool", "test", "rules", file.name)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_every_alert_is_tested_quiet_and_firing(self):
        tests = text_of(TESTS) + text_of(DISKS)
        for alert in self.alerts:
            self.assertRegex(tests, r"alertname: %s, exp_alerts: \[\]" % alert)
            self.assertRegex(tests, r"alertname: %s\n +exp_alerts:\n +- exp_labels" % alert)

    def test_every_alert_is_in_the_runbook(self):
        sections = set(re.findall(r"^## (\w+)$", text_of(RUNBOOK), re.M))
        pages = re.findall(r"runbook: /usr/share/doc/biomatchd/runbook.md#(\w+)", text_of(RULES))
        self.assertEqual(len(pages), len(self.alerts))
        self.assertEqual({section.lower() for section in sections}, set(pages))
        for name, rule in yaml.safe_load(text_of(SOURCE)).items():
            self.assertTrue("## %s\n\n**%s.**" % (name, rule["severity"]) in text_of(RUNBOOK), name + " has another severity there")

    def test_events_of_the_runbook_are_logged(self):
        source = "".join(text_of(os.path.join(folder, name)) for folder, _, names in os.walk(os.path.join(ROOT, "src"))
                         for name in names if name.endswith((".c", ".h")))
        events = set(re.findall(r"`([a-z]+(?:_[a-z]+)+)`", text_of(RUNBOOK)))
        for event in {event for event in events if not event.startswith("biomatch_")} - {"target_fmr"}:
            self.assertIn('"%s"' % event, source)


class Prometheus:
    """A running Prometheus that scrapes one daemon and has our rules."""

    def __init__(self, place, port):
        place.write("prometheus.yml", CONFIGURATION.format(rules=RULES, port=port))
        self.log = place.path("prometheus.log")
        with open(self.log, "w", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                ["prometheus", "--config.file=" + place.path("prometheus.yml"), "--web.listen-address=127.0.0.1:0",
                 "--storage.tsdb.path=" + place.path("tsdb")], stdin=subprocess.DEVNULL, stderr=log)
        place.addCleanup(self.stop)
        found = wait_for(self.listening, "Prometheus")
        self.url = "http://127.0.0.1:%s/api/v1/" % found.group(1)
        wait_for(lambda: "Server is ready to receive web requests" in text_of(self.log), "Prometheus to be ready")

    def listening(self):
        if self.process.poll() is not None:
            raise AssertionError(text_of(self.log))
        return re.search(r'msg="Listening on" address=127\.0\.0\.1:(\d+)', text_of(self.log))

    def stop(self):
        self.process.kill()
        self.process.wait(WAIT)

    def get(self, path, **arguments):
        with urllib.request.urlopen(self.url + path + "?" + urllib.parse.urlencode(arguments), timeout=WAIT) as reply:
            return json.load(reply)["data"]

    def value(self, query, **arguments):
        found = self.get("query", query=query, **arguments)["result"]
        return float(found[0]["value"][1]) if found else None

    def good_scrape(self, begun_after=0):
        """Its time, for queries. A later scrape that times out would hide all of the daemon's series from them."""
        return wait_for(lambda: self.value('timestamp(up) > %f and up{job="biomatchd"} == 1' % begun_after), "the scrape")

    def alerts(self):
        return {rule["name"]: rule for group in self.get("rules")["groups"] for rule in group["rules"]}


class SeriesTest(Served):
    workers = 1
    policy = POLICY.replace("classes: [lane]", "classes: [lane, kiosk]")

    def test_every_reason_has_an_alert(self):
        """The live page, top and doctor would say that all is well with a daemon that is not ready."""
        reasons = re.findall(r'biomatch_not_ready{reason="(\w+)"}', self.daemon.page("/metrics")[1])
        named = [reason for rule in yaml.safe_load(text_of(SOURCE)).values() for reason in rule.get("reasons", ())]
        self.assertCountEqual(named, reasons)

    def test_what_alerts_count_begins_at_zero(self):
        """Prometheus sees no growth in a series that begins with its first count, so the daemon has them all from its start."""
        found = self.daemon.metrics()
        series = set(re.findall(r"series: '(biomatch_(?:errors|denied)_total){instance=\"a:8444\",job=\"biomatchd\",(.*)}'", text_of(TESTS)))
        self.assertGreater(len(series), 5)
        for name, labels in series:
            self.assertEqual(found.get("%s{%s}" % (name, labels)), 0, labels)


class PrometheusTest(Served):
    workers = 1

    def test_scrape(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        self.lane.verify("ada", picture(self.ada[1]))
        prometheus = Prometheus(self, self.daemon.ops_port())
        scraped = prometheus.good_scrape()
        self.assertEqual(prometheus.value('biomatch_rpcs_total{method="Verify",status="OK",class="lane"}', time=scraped), 1)
        self.assertEqual(prometheus.value('biomatch_decisions_total{method="Verify",decision="MATCH"}', time=scraped), 1)
        self.assertGreater(prometheus.value(
            'histogram_quantile(0.5, sum by (le) (biomatch_stage_seconds_bucket{stage="embed"}))', time=scraped), 0)
        kinds = {name: entry[0]["type"] for name, entry in prometheus.get("metadata").items()}
        self.assertEqual(kinds["biomatch_rpcs_total"], "counter")
        self.assertEqual(kinds["biomatch_stage_seconds"], "histogram")
        self.assertEqual(kinds["biomatch_gallery_references"], "gauge")

        # Every metric that a rule or the runbook uses exists, but for those of what this daemon does not have:
        # revocation lists, a leader, a shared log, passports, cases, gateways.
        told = set(kinds) | {name + "_bucket" for name, kind in kinds.items() if kind == "histogram"}
        for path in (RULES, RUNBOOK):
            used = set(re.findall(r"\bbiomatch_\w+", text_of(path)))
            self.assertLessEqual(used - told, {
                "biomatch_crl_next_update_seconds", "biomatch_standby_lag_seconds", "biomatch_csca_first_end_seconds",
                "biomatch_csca_end_seconds", "biomatch_document_findings_total", "biomatch_log_diverged", "biomatch_log_audit_waiting",
                "biomatch_dated_key_overdue_seconds", "biomatch_vault_dump_age_seconds", "biomatch_vault_dump_age_limit_seconds",
                "biomatch_log_age_seconds", "biomatch_cases", "biomatch_cases_time_used_ratio", "biomatch_mosip_connected",
                "biomatch_osia_answers_total", "biomatch_standby_leaderless", "biomatch_standby_connected", "biomatch_standby_lag_changes"}, path)

    def test_dashboard(self):
        """Each query of the dashboard gives figures of a daemon at work."""
        with open(DASHBOARD, encoding="utf-8") as file:
            panels = json.load(file)["panels"]
        self.assertEqual(len({panel["id"] for panel in panels}), len(panels))
        queries = {target["expr"] for panel in panels for target in panel.get("targets", [])}
        self.assertGreater(len(queries), 20)
        self.assertEqual([panel["title"] for panel in panels if not panel.get("targets") and panel["type"] != "row"], [])
        prometheus = Prometheus(self, self.daemon.ops_port())
        self.lane.enrol("stranger", picture(self.strangers[0]))
        # A rate needs two scrapes of its series, and a stopped traveller is counted only when the next one comes.
        for number in range(3):
            self.lane.enrol("ada-%d" % number, picture(self.ada[0]))
            self.lane.verify("ada-0", picture(self.ada[1]))
            self.lane.verify("nobody", picture(self.ada[1]))
            self.lane.identify(picture(self.ada[1]))
            with self.assertRaises(grpc.RpcError):
                self.lane.verify("ada-0", picture(self.ada[1]), gallery="arrivals")
            prometheus.good_scrape(begun_after=time.time())
            calls = 'biomatch_estate_calls_total{site="hall",class="lane",status="OK"}'
            wait_for(lambda: prometheus.value(calls) == self.daemon.metrics()[calls], "the daemon's count in Prometheus")
        scraped = prometheus.good_scrape()
        for query in sorted(queries):
            with self.subTest(query):
                found = prometheus.get("query", query=query.replace("$__rate_interval", "1m").replace("$instance", ".*"), time=scraped)["result"]
                self.assertTrue([entry for entry in found if math.isfinite(float(entry["value"][1]))], found)

    def test_alerts(self):
        self.key_pair("backup")
        done = run("sh", "-ec", 'mkdir nights; "$0" -c biomatchd.yaml --nightly=nights --nights=1 --key=backup.pub\n'
                   'sha256sum nights/* | "$0" -c biomatchd.yaml --confirm-copy=nights', BUILD + "/biomatchd", cwd=self.dir)
        self.assertEqual(done.returncode, 0, done.stderr)
        prometheus = Prometheus(self, self.daemon.ops_port())
        prometheus.good_scrape()
        wait_for(lambda: all(rule["health"] == "ok" for rule in prometheus.alerts().values()), "every rule's first round")
        # Before its first scrape, the daemon counts as gone.
        wait_for(lambda: all(rule["state"] == "inactive" for rule in prometheus.alerts().values()), "no alert to hold")

        self.write("policy.yaml", "version: 1\nnonsense\n")
        self.daemon.process.send_signal(signal.SIGHUP)
        wait_for(lambda: prometheus.alerts()["BiomatchReloadRefused"]["state"] == "pending", "the refused policy")
        self.assertEqual(prometheus.alerts()["BiomatchReloadRefused"]["alerts"][0]["labels"]["what"], "policy")
        self.assertEqual(self.daemon.stop(), 0)
        wait_for(lambda: prometheus.alerts()["BiomatchDown"]["state"] == "pending", "the daemon's end")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
