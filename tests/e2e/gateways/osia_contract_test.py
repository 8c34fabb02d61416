#!build/venv/bin/python3 -B
# Needs: data, node
# Build: release
"""The gateway against OSIA's own description of its interface, abis.yaml 1.6.0.

Prism, a validating proxy, stands between the client and the gateway. It answers 422 for a request and 500 for an answer that
breaks the description, and names in a header what it would let pass. A second one is called back: it answers 204, or 422. The file is looked for in BIOMATCH_DATA, by default shared/data beside the repository.
"""
import contextlib
import copy
import http.client
import http.server
import os
import signal
import subprocess
import threading
import unittest

import yaml

import support  # noqa: F401
from harness import DATA, ROOT, WAIT, own_port, wait_for
from osia import Osia
from served import read

CONTRACT = os.path.join(DATA, "osia/abis.yaml")
PRISM = os.path.join(ROOT, "build/node/node_modules/.bin/prism")


def callbacks(contract):
    """The description with its callbacks as paths: /createEncounterCB for a result, /error/createEncounterCB for an error.

    Prism judges a body by the first of several types. And it takes what the server alone may write for a fault in any request,
    also in one from the server.
    """
    paths = {}
    for path in contract["paths"].values():
        for operation in path.values():
            for callback in operation.get("callbacks", {}).values():
                for post in (methods["post"] for methods in callback.values()):
                    for prefix, kind in (("/", "application/json"), ("/error/", "application/error+json")):
                        body = {**post["requestBody"], "content": {kind: post["requestBody"]["content"][kind]}}
                        paths[prefix + post["operationId"]] = {"post": {
                            **post, "operationId": prefix + post["operationId"], "requestBody": body}}
    made = copy.deepcopy({**contract, "paths": paths, "servers": []})
    del made["components"]["schemas"]["Encounter"]["properties"]["encounterId"]["readOnly"]
    return made


class ContractTest(Osia):
    options = Osia.options + "  images: true\n"

    @classmethod
    def setUpClass(cls):
        with open(CONTRACT, encoding="utf-8") as file:
            cls.contract = yaml.safe_load(file)
        cls.operations = {o["operationId"] for path in cls.contract["paths"].values() for o in path.values()}

    def prism(self, *what):
        port = own_port(self)
        log = open(self.path("prism-%d" % port), "w", encoding="utf-8")
        self.addCleanup(log.close)
        process = subprocess.Popen(
            [PRISM, *what, "--errors", "-p", str(port)], stdin=subprocess.DEVNULL, stdout=log,
            stderr=log, env={**os.environ, "NODE_EXTRA_CA_CERTS": self.path("pki/ca.pem")}, start_new_session=True)
        self.addCleanup(process.wait, WAIT)
        self.addCleanup(process.terminate)

        def is_ready():
            self.assertIsNone(process.poll(), read(log.name))
            return b"Prism is listening" in read(log.name)
        wait_for(is_ready, "prism")
        return port

    def osia_configuration(self):
        self.write("callbacks.yaml", yaml.safe_dump(callbacks(self.contract)))
        self.back = "http://127.0.0.1:%d/" % self.prism("mock", self.path("callbacks.yaml"))
        os.mkdir(self.path("tasks"))
        self.cert("key", self.path("tasks.key"))
        return super().osia_configuration() + (
            "callbacks:\n  allow: %s\n  path: tasks\n  key: tasks.key\n  attempts: 1\n" % self.back)

    def connect(self):
        return contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.proxy, timeout=WAIT))

    def check(self, status, method, path, body=None, **query):
        answer = self.ask(method, path, body, **query)
        self.assertEqual((answer.status, answer.headers.get("sl-violations")), (status, None), (path, answer.data))
        return answer

    def promise(self, state, callback, *call):
        """Asks for a callback, and waits until the task is in this state."""
        task = self.check(202, *call, callback=self.back + callback).json["taskId"]
        last = wait_for(lambda: (found := self.check(200, "GET", "tasks/%s/status" % task).json) in (
            "COMPLETED", "RESPONSE_ERROR") and found, "the task's end")
        self.assertEqual(last, state, callback)
        return task

    def test_every_operation(self):
        asked = set()
        for name, status, *call in self.calls("ada", "bea"):
            self.check(status, *call)
            asked.add(name)
        for name, _, *call in self.calls("carl", "dora"):
            self.promise("COMPLETED", name + "CB", *call)
        self.promise("COMPLETED", "error/deleteAllCB", "DELETE", "persons/carl")
        task = self.promise("RESPONSE_ERROR", "error/readGalleriesCB", "GET", "galleries")
        self.check(204, "POST", "tasks/%s/redeliver" % task)
        self.assertEqual(asked | {"readTaskStatus", "redeliverTaskResult"}, self.operations)

    def test_errors(self):
        self.check(200, "POST", "persons/ada/encounters/e", self.encounter(self.ada[0]))
        self.check(200, "POST", "persons/bea/encounters/e", self.encounter(self.ada[0]))
        calls = [call for _, _, *call in self.calls("ada", "bea")]
        tasks = [("GET", "tasks/t/status"), ("POST", "tasks/t/redeliver")]
        for call in calls + tasks:
            self.check(400, *call, priority=10)
            self.check(403, *call, token=self.issuer.token(scope="abis.other"))
        for call in calls:
            self.check(403, *call, callback="http://example.org/")
        for call in (calls[2], ("POST", "persons/ada/merge/bea"), ("POST", "persons/ada/move/bea/encounters/e")):
            self.check(409, *call)
        for name, status, *call in self.calls("nobody", "none"):
            if name not in ("readGalleries", "readGalleryContent", "identify", "verifyFromBio") and "create" not in name:
                self.check(400 if name in ("updateEncounterStatus", "updateEncounterGalleries") else 404, *call)
        for call in tasks + [("GET", "galleries/none"), ("POST", "identify/none", {"filter": {}, "biometricData": []})]:
            self.check(404, *call)
        self.assertEqual(self.daemon.stop(signal.SIGKILL), -signal.SIGKILL)
        for call in calls:
            if call[1] != "galleries":
                self.check(500, *call)

    def test_control(self):
        """A wrong answer and a wrong callback are caught."""
        class Wrong(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.send_response(200)
                self.send_header("Content-Type", "application/json")
                self.end_headers()
                self.wfile.write(b'{"decision": "yes"}')

            def log_message(self, *_):
                pass

        with http.server.HTTPServer(("127.0.0.1", 0), Wrong) as server:
            threading.Thread(target=server.serve_forever).start()
            self.addCleanup(server.shutdown)
            self.proxy = self.prism("proxy", CONTRACT, "http://127.0.0.1:%d/" % server.server_port)
            caught = self.ask("POST", "verify/people/ada", {"biometricData": self.face(b"x")})
            server.shutdown()
        self.assertEqual(caught.status, 500)
        self.assertIn(b"VIOLATIONS", caught.data)
        address = self.back.split("/")[2]
        with contextlib.closing(http.client.HTTPConnection(address, timeout=WAIT)) as connection:
            connection.request("POST", "/deleteAllCB?transactionId=t&taskId=t", '"FAILED"', {"Content-Type": "application/json"})
            self.assertEqual(connection.getresponse().status, 422)

    def setUp(self):
        super().setUp()
        self.proxy = self.prism("proxy", CONTRACT, "https://localhost:%d/" % self.port)


if __name__ == "__main__":
    unittest.main(verbosity=2)
