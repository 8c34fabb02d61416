#!build/venv/bin/python3 -B
# Needs: node
# Build: release
"""The examples in Python and JavaScript against the real daemon, and what the guide names against the protos."""
import glob
import os
import re
import shutil
import sys
import unittest

import support  # noqa: F401
from examples import ADA, EXAMPLES, PROTO, packages
from harness import ROOT, Place, run
from scenes import Scenes
from served import POLICY, Served, picture, read

WALK = """import biomatch from 'biomatch';
const port = %d, pki = '%s', { image } = biomatch.picture('%s');
const client = new biomatch.Client(`localhost:${port}`, { ca: `${pki}/ca.pem`, cert: `${pki}/lane.pem`, key: `${pki}/lane.key` });
for await (const news of client.Walk([{ purpose: 'gate', gallery: 'people', camera: 'front', image }])) {
  console.log(news.passage ? `${news.passage.decision} ${news.passage.known.subject_id}` : 'frame');
}
try {
  for await (const news of client.Walk([{ purpose: 'none', gallery: 'people', camera: 'front', image }])) void news;
} catch (error) {
  console.log(error.reason);
}
client.close();
"""


def python(program):
    return ["env", "PYTHONPATH=" + packages(), sys.executable, os.path.join(EXAMPLES, "python", program)]


class Gates(Scenes, Place):
    def programs(self):
        return {"Python": python("gate.py"), "JavaScript": ["node", shutil.copy(EXAMPLES + "/javascript/gate.mjs", packages())]}

    def prove(self, receipts):
        super().prove(receipts)
        for receipt, status in ((receipts[0], 0), (receipts[0][:-8] + "deadbeef", 1), ("9999" + receipts[0], 1)):
            done = run(*python("receipt.py"), self.path("audit.log"), receipt)
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)


class JavaScript(Served):
    policy = POLICY.replace("analyse, extract]", "analyse, extract, walk]")
    workers = 1

    def test_walk(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        done = run("node", "--input-type=module", "-e", WALK % (self.daemon.port, self.path("pki"), ADA[1]), cwd=packages())
        self.assertEqual(done.stdout.split(), ["frame", "DECISION_MATCH", "ada", "PURPOSE_UNKNOWN"], done.stderr)


class Guide(unittest.TestCase):
    def test_it_shows_the_loop_of_the_example(self):
        loop = re.search(r"```python\n(.*?)```", read(ROOT + "/docs/integrate.md").decode(), re.S)[1]
        self.assertIn(loop, read(EXAMPLES + "/python/gate.py").decode())

    def test_the_readme_has_that_loop(self):
        loop, = re.findall(r"```python\n(.*?)```", read(ROOT + "/README.md").decode(), re.S)
        self.assertIn(loop, read(EXAMPLES + "/python/gate.py").decode())

    def test_no_example_has_rules_of_its_own(self):
        found = run("git", "grep", "-E", r"REASON_|DECISION_|FINDING_|(Reason|Decision|Finding)\.[A-Z]", "docs/examples", cwd=ROOT)
        self.assertEqual((found.returncode, found.stdout), (1, ""), found.stderr)

    def test_the_node_client_declares_every_call(self):
        protos = "".join(read(path).decode() for path in glob.glob(PROTO + "/biomatch/v1/*_service.proto"))
        calls = set(re.findall(r"rpc (\w+)\([^)]*\)\s+returns\s+\((?!stream)", protos))
        self.assertEqual(set(re.findall(r"^  (\w+)\(.*: Promise<", read(ROOT + "/clients/node/messages.d.ts").decode(), re.M)), calls)

    def test_methods_that_the_documents_name_exist(self):
        protos = "".join(read(path).decode() for path in glob.glob(PROTO + "/biomatch/**/*.proto", recursive=True))
        methods = {(name, method) for name, body in re.findall(r"service (\w+) \{(.*?)\n\}", protos, re.S)
                   for method in re.findall(r"rpc (\w+)\(", body)}
        named = {pair for path in glob.glob(ROOT + "/docs/*.md")
                 for pair in re.findall(r"\b([A-Z]\w+Service)[./]([A-Z]\w+)", read(path).decode())}
        self.assertLess(10, len(named))
        self.assertEqual(named - methods, set())


if __name__ == "__main__":
    unittest.main(verbosity=2)
