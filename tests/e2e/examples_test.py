#!/usr/bin/python3 -B
# Needs: node
# Build: release
"""The examples in Python and JavaScript against the real daemon, and what the guide names against the protos."""
import glob
import os
import re
import shutil
import sys
import unittest

from examples import ADA, EXAMPLES, PROTO, Language, packages, python_program
from harness import ROOT, run
from messages import common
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


class Python(Language, Served):
    @classmethod
    def make(cls, folder):
        cls.environment = {"PYTHONPATH": folder}
        return python_program(folder)

    def receipts(self, found):
        super().receipts(found)
        program = os.path.join(EXAMPLES, "python/receipt.py")
        for receipt, status in ((found[0], 0), (found[0][:-4] + "beef", 1), ("9" + found[0].strip(), 1)):
            done = run(sys.executable, program, self.path("audit.log"), receipt.strip(), env={**os.environ, **self.environment})
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)


class JavaScript(Language, Served):
    policy = POLICY.replace("analyse, extract]", "analyse, extract, walk]")

    @classmethod
    def make(cls, folder):
        packages(folder)
        return ["node", shutil.copy(os.path.join(EXAMPLES, "javascript/traveller.mjs"), folder)]

    def test_walk(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        done = run("node", "--input-type=module", "-e", WALK % (self.daemon.port, self.path("pki"), ADA[1]), cwd=self.folder)
        self.assertEqual(done.stdout.split(), ["frame", "DECISION_MATCH", "ada", "PURPOSE_UNKNOWN"], done.stderr)


class Guide(unittest.TestCase):
    def test_every_reason_has_its_row(self):
        text = read(os.path.join(ROOT, "docs/integrate.md")).decode()
        reasons = {name[7:] for name in vars(common) if name.startswith("REASON_")} - {"UNSPECIFIED"}
        self.assertLess(10, len(reasons))
        self.assertEqual([name for name in sorted(reasons) if name not in text], [])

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
