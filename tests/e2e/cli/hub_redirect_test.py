#!build/venv/bin/python3 -B
# Build: release
"""A hub's redirection gets no token for another port and no other protocol, with every version of libcurl."""
import tempfile
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import BUILD, run
from mockhub import COMMIT, MockHub
from served import PEOPLE

FILE = "/maker/faces/resolve/%s/model.onnx" % COMMIT


class RedirectTest(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-redirect-")))
        self.hub, self.other = MockHub(self, "model.onnx", b"no network"), MockHub(self, "model.onnx", b"another file")
        for person in Path(PEOPLE).iterdir():
            (self.home / "people" / person.name).mkdir(parents=True)
            for i in range(5):
                (self.home / "people" / person.name / ("%d.jpg" % i)).write_bytes((person / "01.jpg").read_bytes() + bytes(i))

    def redirect(self, location, **headers):
        self.hub.states_digest, self.hub.faults, self.hub.fault_headers = False, {"head": [302]}, {"Location": location, **headers}
        return run(BUILD + "/biomatch", "calibrate", "--new=pack", "--recogniser=maker/faces", "--faults=0", "--jobs=1", "people",
                   cwd=self.home, env={"HOME": str(self.home), "HF_ENDPOINT": self.hub.endpoint, "HF_TOKEN": "own"}).stderr

    def test_another_port_gets_no_token_and_states_no_digest(self):
        self.assertIn("states no SHA-256", self.redirect(self.other.endpoint + FILE))
        self.assertEqual(self.other.seen, [("head", FILE, None)])
        self.assertEqual(self.hub.seen[-1], ("bytes", FILE, "Bearer own"))

    def test_the_hub_itself_gets_the_token(self):
        self.redirect(FILE)
        self.assertEqual(self.hub.seen[1:3], 2 * [("head", FILE, "Bearer own")])

    def test_the_digest_of_the_first_answer_counts(self):
        self.assertIn(64 * "a", self.redirect(FILE, **{"ETag": '"%s"' % (64 * "b"), "X-Linked-ETag": '"%s"' % (64 * "a")}))

    def test_another_protocol_is_refused(self):
        self.assertRegex(self.redirect(self.other.endpoint.replace("http", "ftp") + FILE), 'Protocol "ftp".* disabled')


if __name__ == "__main__":
    unittest.main(verbosity=2)
