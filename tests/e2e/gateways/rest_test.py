#!build/venv/bin/python3 -B
# Build: release
"""The REST clients of docs/examples/rest against the real gateway."""
import http.server
import json
import os
import sys
import threading
import unittest

import support  # noqa: F401
from harness import ROOT, WAIT, needs, run
from osia import Osia, Receiver
from served import GROUP, PEOPLE, read

ADA = [PEOPLE + "/ada/01.jpg", PEOPLE + "/ada/02.jpg"]
BEA = PEOPLE + "/bea/01.jpg"
PAGE = "counter.html"


def example(name):
    return read(os.path.join(ROOT, "docs/examples/rest", name)).decode()


class Desk:
    """The integrator's own server: the page, and a token for whoever is logged in."""

    def __init__(self, case, page):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                kind, body = ("text/plain", case.issuer.token()) if self.path == "/token" else ("text/html", page())
                self.send_response(200)
                self.send_header("Content-Type", kind)
                self.end_headers()
                self.wfile.write(body.encode())

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.origin = "http://127.0.0.1:%d" % self.server.server_port
        threading.Thread(target=self.server.serve_forever).start()
        case.addCleanup(self.server.server_close)
        case.addCleanup(self.server.shutdown)


class PythonTest(Osia):
    def osia_configuration(self):
        self.receiver = Receiver(self)
        os.mkdir(self.path("tasks"))
        self.cert("key", self.path("tasks.key"))
        return super().osia_configuration() + "callbacks:\n  allow: %s\n  path: tasks\n  key: tasks.key\n" % self.receiver.url

    def client(self, person, document, live, token=None):
        self.write("rest.py", example("rest.py"))
        return run(sys.executable, self.path("rest.py"), "https://localhost:%d" % self.port, token or self.issuer.token(),
                   self.path("pki/ca.pem"), self.receiver.url, person, document, live)

    def test_main_job(self):
        for person, live, said in (("ada/1", ADA[1], ["match", "looks like ada/1"]), ("bob", BEA, ["no match", "looks like"])):
            done = self.client(person, ADA[0], live)
            self.assertEqual((done.returncode, done.stdout.split("\n")), (0, [*said, "the callback has the result", ""]), done.stderr)
        self.assertEqual([candidate["personId"] for candidate in self.receiver.wait(1)[4]], ["ada/1"])

    def test_no_decision(self):
        done = self.client("ada", GROUP, ADA[1])
        self.assertEqual((done.returncode, done.stderr), (1, "nothing was decided: 400 SEVERAL_FACES\n"))
        done = self.client("ada", ADA[0], GROUP)
        self.assertIn("an officer looks: SEVERAL_FACES", done.stdout)
        done = self.client("ada", ADA[0], ADA[1], token="x")
        self.assertEqual((done.returncode, done.stderr), (1, "nothing was decided: 401 TOKEN_INVALID\n"))


@needs("browser", "node")
class BrowserTest(Osia):
    def osia_configuration(self):
        self.desk = Desk(self, lambda: example(PAGE).replace("https://biomatch.example:8446", "https://localhost:%d" % self.port))
        self.others = Desk(self, lambda: example(PAGE).replace("https://biomatch.example:8446", "https://localhost:%d" % self.port))
        return super().osia_configuration().replace(
            "server:\n", "server:\n  origins: https://desk.example.org, %s\n" % self.desk.origin)

    def use(self, desk, *steps):
        """What the page says after each step: a button, the person, and a picture."""
        done = run("node", os.path.join(ROOT, "tests/e2e/support/rest.mjs"), desk.origin, str(WAIT), json.dumps(steps))
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def test_page(self):
        said = self.use(self.desk, ("enrol", "ada/1", ADA[0]), ("verify", "ada/1", ADA[1]), ("verify", "ada/1", BEA),
                        ("verify", "ada/1", GROUP), ("identify", "", ADA[1]), ("identify", "", BEA), ("identify", "", GROUP))
        self.assertEqual(said, ["enrolled", "match", "no match", "an officer looks: SEVERAL_FACES", "looks like ada/1",
                                "looks like nobody", "nothing was decided: 400 SEVERAL_FACES"])

    def test_other_origin(self):
        """A page that the configuration does not name gets nothing done."""
        said, = self.use(self.others, ("enrol", "ada", ADA[0]))
        self.assertEqual(said, "nothing was decided: Failed to fetch")
        self.assertEqual(self.ask("GET", "persons/ada/encounters").status, 404)


class OriginsTest(Osia):
    def test_off_by_default(self):
        headers = {"Origin": "https://desk.example.org", "Access-Control-Request-Method": "POST"}
        self.assertEqual(self.ask("OPTIONS", "verify", headers=headers).status, 501)
        answer = self.ask("GET", "galleries", headers=headers)
        self.assertEqual((answer.status, answer.headers["Access-Control-Allow-Origin"]), (200, None))

    def test_paths_are_refused(self):
        for origins in ("https://desk.example.org/", "*", "https://a.example desk.example.org", "https://"):
            self.write("bad.yaml", self.osia_configuration().replace("server:\n", "server:\n  origins: \"%s\"\n" % origins))
            done = run(self.gateway.args[0], "--check-config", "--config", self.path("bad.yaml"))
            self.assertEqual(done.returncode, 78, origins)
            self.assertIn("server.origins are like https://a.example, without a path", done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
