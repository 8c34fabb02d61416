#!/usr/bin/python3 -B
# Build: release
# Tier: quick
"""The jobs of .ci/run, and how a run ends its processes."""
import pathlib
import re
import subprocess
import unittest

import yaml

from harness import ROOT, WAIT, run


def plan(*jobs):
    done = run(ROOT + "/.ci/run", "plan", *jobs)
    assert done.returncode == 0, done.stderr
    return done.stdout.rpartition(":")[2].split()


class CiTest(unittest.TestCase):
    def test_the_workflow_runs_each_stage_once(self):
        script = pathlib.Path(ROOT, ".ci/run").read_text("utf-8")
        stages = sorted(name.replace("_", "-") for name in re.findall(r"^stage_(\w+)\(\)", script, re.M))
        jobs = yaml.safe_load(pathlib.Path(ROOT, ".github/workflows/ci.yml").read_text("utf-8"))["jobs"]["ci"]["strategy"]["matrix"]["job"]
        self.assertEqual(sorted(plan(*jobs)), stages)
        self.assertEqual(sorted(" ".join(re.findall(r"^\w+_group run_stages (.*)", script, re.M)).split()), stages)
        self.assertEqual(plan(), plan(jobs[0]))
        self.assertEqual(plan("all"), plan(*jobs))

    def test_an_ended_run_ends_its_own_processes_and_no_others(self):
        script = """. .ci/groups; trap end_groups EXIT; trap 'exit 130' TERM
            begin_group sh -c 'sleep 999 &'; run_group sh -c 'sleep 999 & echo begun; wait'"""
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as bystander:
            process = subprocess.Popen(["bash", "-c", script], cwd=ROOT, stdout=subprocess.PIPE, text=True)
            self.assertEqual(process.stdout.readline(), "begun\n")
            process.terminate()
            process.communicate(timeout=WAIT)  # The pipe stays open while any process of the run lives.
            self.assertEqual((process.returncode, bystander.poll()), (130, None))


if __name__ == "__main__":
    unittest.main(verbosity=2)
