#!build/venv/bin/python3 -B
# Workers: real
"""What the operators' port tells of a daemon at work."""
import json
import os
import shutil
import signal
import subprocess
import time
import unittest

import grpc

import support  # noqa: F401
from harness import BUILD, MODEL, ROOT, needs, run, wait_for
from messages import admin
from served import ADMIN, POLICY, Client, Served, picture

WORK = '{method="%s",status="%s",class="lane"}'


class OpsTest(Served):
    workers = 2

    def setUp(self):
        super().setUp()
        self.began = time.time()

    def test_counts(self):
        self.lane.enrol("ada-subject", picture(self.ada[0]))
        self.lane.enrol("ada-subject", picture(self.ada[0]))  # again, under the same request id
        self.lane.verify("ada-subject", picture(self.ada[1]))
        self.lane.verify("ada-subject", picture(self.strangers[0]))
        self.lane.verify("nobody-subject", picture(self.ada[0]))
        self.lane.identify(picture(self.ada[1]))
        with self.assertRaises(grpc.RpcError):
            self.lane.verify("ada-subject", picture(self.ada[0]), gallery="arrivals")
        text = self.daemon.page("/metrics")[1]
        found = self.daemon.metrics()
        for name, value in {
                "biomatch_rpcs_total" + WORK % ("Enrol", "OK"): 2,
                "biomatch_rpcs_total" + WORK % ("Verify", "OK"): 3,
                "biomatch_rpcs_total" + WORK % ("Verify", "PERMISSION_DENIED"): 1,
                'biomatch_errors_total{reason="PURPOSE_DENIED"}': 1,
                'biomatch_decisions_total{method="Verify",decision="MATCH",reason="NONE",class="lane"}': 1,
                'biomatch_decisions_total{method="Verify",decision="NO_MATCH",reason="NONE",class="lane"}': 1,
                'biomatch_decisions_total{method="Verify",decision="REFER",reason="NO_REFERENCE",class="lane"}': 1,
                'biomatch_decisions_total{method="Identify",decision="MATCH",reason="NONE",class="lane"}': 1,
                'biomatch_decisions_total{method="Enrol",decision="CREATED",reason="NONE",class="lane"}': 1,
                'biomatch_rpc_seconds_count{method="Verify"}': 4,
                'biomatch_estate_calls_total{site="hall",class="lane",status="OK"}': 6,
                'biomatch_estate_calls_total{site="hall",class="lane",status="PERMISSION_DENIED"}': 1,
                'biomatch_estate_connections{site="hall",class="lane"}': 1,
                'biomatch_estate_connections{site="test",class="admin"}': 1,
                'biomatch_stage_seconds_count{stage="embed"}': 6,
                'biomatch_gallery_references{gallery="people"}': 1,
                'biomatch_gallery_tail_rows{gallery="people"}': 1,
                "biomatch_writer_repeats_total": 1,
                "biomatch_store_read_only": 0,
                "biomatch_audit_entries_total": 7,  # the gallery, one enrolment, three verifications, a search, a denial
                'biomatch_pool_threads{pool="face"}': 2,
                "biomatch_face_workers_down": 0}.items():
            self.assertEqual(found.get(name), value, name + "\n" + text)
        bands = {name: value for name, value in found.items() if name.startswith("biomatch_score_bands_total")}
        self.assertEqual(sum(bands.values()), 2, bands)
        for stage in ("queue", "decode", "detect", "embed", "scan", "commit"):
            self.assertGreater(found['biomatch_stage_seconds_sum{stage="%s"}' % stage], 0)
        self.assertGreater(found["biomatch_tls_handshakes_total"], 0)
        last = found['biomatch_estate_last_call_seconds{site="hall",class="lane"}']
        self.assertTrue(self.began - 1 < last < time.time() + 1, last)
        self.lane.channel.close()
        wait_for(lambda: self.daemon.metrics()['biomatch_estate_connections{site="hall",class="lane"}'] == 0, "the lane to leave")
        self.assertGreater(found['biomatch_certificate_expiry_seconds{certificate="server"}'], time.time())
        self.assertGreater(found['biomatch_certificate_expiry_seconds{certificate="client_ca"}'], time.time())
        self.assertIn('model="%s"' % MODEL, next(name for name in found if name.startswith("biomatch_build_info")))
        for secret in ("ada-subject", "nobody-subject", "example/hall"):
            self.assertNotIn(secret, text)

    def test_live_false_match_rate(self):
        people = [self.ada[0], *self.strangers]
        for number, data in enumerate(people):
            self.lane.enrol("subject-%d" % number, picture(data))
        others = 4 * min(len(people) - 1, 8)  # in all four draws
        for _ in range(3):  # one person counts once a day
            self.lane.verify("subject-0", picture(self.ada[1]))
        for number in (1, 2, 3):
            self.lane.verify("subject-%d" % number, picture(people[number]))
        self.lane.verify("nobody", picture(self.ada[1]))  # was compared with nobody
        found = self.daemon.metrics()
        labels = '{class="lane",site="hall"'
        # Drawn at random, twice as often as wanted: some may not be met.
        self.assertGreater(found["biomatch_live_fmr_trials_total" + labels + "}"], others / 2)
        self.assertLessEqual(found["biomatch_live_fmr_trials_total" + labels + "}"], others)
        self.assertEqual(found["biomatch_live_fmr_hits_total" + labels + "}"], 0)
        self.assertAlmostEqual(found["biomatch_live_fmr_expected_total" + labels + "}"],
                               0.001 * found["biomatch_live_fmr_trials_total" + labels + "}"])
        self.assertEqual(found["biomatch_live_fmr" + labels + ',bound="lower"}'], 0)
        # Enrolled again under another name, she is found by chance: what the rate is there to show.
        for number in range(20):
            self.lane.enrol("double-%d" % number, picture(self.ada[0]))
        self.lane.verify("double-0", picture(self.ada[1]))
        found = self.daemon.metrics()
        self.assertGreater(found["biomatch_live_fmr_hits_total" + labels + "}"], 0)
        self.assertGreater(found["biomatch_live_fmr" + labels + ',bound="lower"}'], 0.001)

    @staticmethod
    def readiness(daemon):
        status, body = daemon.page("/readyz")
        told = json.loads(body)
        return status, told["ready"], told["reasons"]

    def test_health_and_readiness(self):
        self.assertEqual(self.daemon.page("/healthz")[0], 200)
        self.assertEqual(self.readiness(self.daemon), (200, True, []))
        self.assertEqual(self.daemon.page("/other")[0], 404)

    def test_not_ready_without_workers(self):
        program = self.path("worker")
        shutil.copy(BUILD + "/biomatch-face", program)
        self.assertEqual(self.daemon.stop(), 0)
        self.write("biomatchd.yaml", self.configuration().replace(self.face_program(), program))
        daemon = self.start()
        os.unlink(program)  # no worker can be started any more
        for worker in daemon.workers():
            os.killpg(worker, signal.SIGKILL)
        wait_for(lambda: daemon.page("/readyz")[0] == 503, "the daemon to be unready")
        self.assertEqual(self.readiness(daemon), (503, False, ["NO_FACE_WORKER"]))
        # The live page and `top` read the verdict here: it is the same, and one cause is one problem.
        status = json.loads(daemon.page("/status")[1])
        self.assertEqual((status["ready"], status["reasons"]), (False, ["NO_FACE_WORKER"]))
        self.assertEqual([alert["alert"] for alert in status["alerts"]], ["BiomatchNoFaceWorker"])
        self.assertEqual(daemon.metrics()['biomatch_not_ready{reason="NO_FACE_WORKER"}'], 1)
        self.write("seen.yaml", self.configuration().replace("ops:\n  listen: 127.0.0.1:0", "ops:\n  listen: 127.0.0.1:%d" % daemon.ops_port()))
        found = run(BUILD + "/biomatch", "doctor", "--config=" + self.path("seen.yaml"), "--json").stdout
        self.assertIn("No picture can be processed.", [part["found"].strip() for part in json.loads(found) if part["part"] == "alert"])
        # Not at its deadline: so the endpoint asks another node at once.
        self.refused(grpc.StatusCode.UNAVAILABLE, "NO_FACE_WORKER", "", Client(self, daemon.port, "lane").verify, "x",
                     picture(self.ada[0]))
        self.assertEqual(daemon.page("/healthz")[0], 200)
        self.assertEqual(daemon.metrics()["biomatch_face_workers_down"], 2)

    @needs("prometheus")
    def test_promtool(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        self.lane.verify("ada", picture(self.ada[1]))
        done = subprocess.run(["promtool", "check", "metrics"], input=self.daemon.page("/metrics")[1], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual((done.returncode, done.stdout), (0, ""))


class ManyTest(Served):
    policy = POLICY + "".join("  - {name: p%d, legal_basis: test, classes: [lane], operations: [verify], pictures: files, galleries: [people], "
                              "target_fmr: 0.001, cases: {open: [dead_end], keep: 30d}}\n" % n for n in range(70))

    def test_many_purposes_and_galleries(self):
        for n in range(260):
            self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="office", request_id="g%d" % n, name="g%d" % n),
                             admin.CreateGalleryResponse)
        self.lane.enrol("ada", picture(self.ada[0]))
        found = self.daemon.metrics()
        self.assertEqual([found['biomatch_cases{purpose="p%d",state="open"}' % n] for n in range(70)], [0] * 70)
        self.assertEqual((found["biomatch_galleries"], found['biomatch_gallery_subjects{gallery="other"}']), (261, 1))
        self.assertEqual(sum(name.startswith("biomatch_gallery_subjects{") for name in found), 257)
        families = []
        for line in self.daemon.page("/metrics")[1].splitlines():
            if line.startswith("# TYPE "):
                families.append(line.split()[2])
            elif not line.startswith("# HELP "):
                self.assertTrue(line.startswith(families[-1]), line)
        self.assertEqual(len(families), len(set(families)))


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
