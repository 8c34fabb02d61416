#!build/venv/bin/python3 -B
# Build: release
"""The hub's client: repeats, names, tokens and caches. The hub's file is no network, so a run ends after its download."""
import hashlib
import random
import tempfile
import time
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import BUILD, run
from mockhub import COMMIT, MockHub
from served import PEOPLE

JUNK = random.Random(1).randbytes(20000)


class HubTest(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-hub-")))
        self.hub = MockHub(self, "model.onnx", JUNK)
        for person in Path(PEOPLE).iterdir():
            for i in range(5):
                self.put("people/%s/%d.jpg" % (person.name, i), (person / "01.jpg").read_bytes() + bytes(i))

    def put(self, name, data):
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / name).write_bytes(data)
        return self.home / name

    def said(self, model="maker/faces", **variables):
        self.hub.seen.clear()
        return run(BUILD + "/biomatch", "calibrate", "--new=pack", "--recogniser=" + model, "--faults=0", "--jobs=1", "people",
                   cwd=self.home, env={"HOME": str(self.home), "HF_ENDPOINT": self.hub.endpoint, **variables}).stderr

    def gets(self, model="maker/faces", **variables):
        said = self.said(model, **variables)
        self.assertIn("not a usable recogniser", said)
        return said

    def test_every_kind_of_request_is_repeated(self):
        self.hub.states_digest, self.hub.faults = False, {"info": [500], "head": [429], "bytes": [503, 0]}
        self.gets()
        self.assertEqual(self.hub.kinds(), 2 * ["info"] + 2 * ["head"] + 3 * ["bytes"])

    def test_waits_as_long_as_the_hub_asks(self):
        for header in ({"Retry-After": "2"}, {"RateLimit": '"api";r=0;t=2'}):
            self.hub.faults, self.hub.fault_headers, began = {"info": [429]}, header, time.monotonic()
            self.assertIn("trying again in 2 s", self.gets())
            self.assertGreater(time.monotonic() - began, 2)

    def test_gives_up(self):
        self.hub.faults, self.hub.fault_headers = {"info": 9 * [503]}, {"Retry-After": "1"}
        self.assertIn("busy or out of order (HTTP 503)", self.said())
        self.assertEqual(len(self.hub.seen), 6)
        self.hub.faults, self.hub.fault_headers = {"info": [429]}, {"Retry-After": "3600"}
        self.assertIn("try again in 3600 seconds", self.said())
        for status in (401, 403, 404):
            self.hub.faults = {"info": [status]}
            self.assertIn("HTTP %d" % status, self.said())
            self.assertEqual(len(self.hub.seen), 1)

    def test_names_and_revisions_are_escaped(self):
        self.hub.name = "onnx/face model #1 (50%?) é..onnx"
        self.gets("maker/faces@refs/pr/1")
        self.assertEqual([path for _, path, _ in self.hub.seen], [
            "/api/models/maker/faces/revision/refs%2Fpr%2F1?blobs=true",
            "/maker/faces/resolve/%s/onnx/face%%20model%%20%%231%%20%%2850%%25%%3F%%29%%20%%C3%%A9..onnx" % COMMIT])
        self.gets("maker/faces@v1+b #2:" + self.hub.name)
        self.assertIn("/revision/v1%2Bb%20%232?", self.hub.seen[0][1])
        for model in ("maker/faces@..", "maker/faces@a/../b", "maker/faces:../a.onnx", "maker/faces:a\x1b.onnx"):
            self.assertIn("correct it", self.said(model))
            self.assertEqual(self.hub.seen, [])

    def test_tokens_in_the_order_of_the_hubs_tools(self):
        def sent(**variables):
            self.gets(**variables)
            return self.hub.seen[0][2]
        self.assertIsNone(sent())
        self.put(".cache/huggingface/token", b"login\n")
        self.assertEqual(sent(), "Bearer login")
        self.assertIsNone(sent(HF_HUB_DISABLE_IMPLICIT_TOKEN="1"))
        variables = {}
        for variable, value, name in (("XDG_CACHE_HOME", "xdg", "xdg/huggingface/token"), ("HF_HOME", "hf", "hf/token"),
                                      ("HF_TOKEN_PATH", "file", "file")):
            self.put(name, b" %s\r\n" % value.encode())
            variables[variable] = str(self.home / value)
            self.assertEqual(sent(**variables), "Bearer " + value)
        self.assertEqual(sent(HF_TOKEN="given", **variables), "Bearer given")

    def test_own_cache_offline(self):
        self.assertIn("no cache has maker/faces@main", self.said(HF_HUB_OFFLINE="1"))
        self.gets()
        for model in ("maker/faces", "maker/faces:model.onnx", "maker/faces@" + COMMIT, "maker/faces@%s:model.onnx" % COMMIT):
            self.gets(model, HF_HUB_OFFLINE="true")
            self.assertEqual(self.hub.seen, [])
        self.assertIn("no cache has", self.said("maker/faces@v2", HF_HUB_OFFLINE="1"))
        self.assertIn("no cache has", self.said(HF_HUB_OFFLINE="1", HF_ENDPOINT=self.hub.endpoint + "/another"))
        self.hub.faults, self.hub.fault_headers = {"info": [503, 403]}, {"Retry-After": "3600"}
        self.assertIn("the cached file is used", self.gets())
        self.assertIn("HTTP 403", self.said())
        next(path for path in (self.home / ".cache/biomatch").iterdir() if path.read_bytes() == JUNK).write_bytes(JUNK[:100])
        self.assertIn("no cache has", self.said(HF_HUB_OFFLINE="1"))

    def test_cache_of_the_hubs_tools_offline(self):
        repository = ".cache/huggingface/hub/models--maker--faces/"
        blob = self.put(repository + "blobs/" + hashlib.sha256(JUNK).hexdigest(), JUNK)
        self.put(repository + "refs/main", COMMIT.encode())
        self.put(repository + "snapshots/%s/onnx/README.md" % COMMIT, b"").with_name("a.onnx").symlink_to(blob)
        for model in ("maker/faces", "maker/faces@%s:onnx/a.onnx" % COMMIT):
            self.gets(model, HF_HUB_OFFLINE="1")
        self.assertIn("no cache has", self.said(HF_HUB_OFFLINE="1", HF_HUB_CACHE=str(self.home)))
        blob.write_bytes(JUNK[::-1])
        self.assertIn("no cache has", self.said(HF_HUB_OFFLINE="1"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
