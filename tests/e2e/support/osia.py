"""A daemon with an OSIA gateway before it, and a client with tokens."""
import base64
import contextlib
import functools
import http.client
import http.server
import json
import os
import re
import ssl
import subprocess
import threading
import time
import urllib.parse
import uuid

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from cryptography.hazmat.primitives.asymmetric.utils import decode_dss_signature

from harness import BUILD, WAIT, wait_for
from messages import admin
from served import ADMIN, POLICY, Served

SCOPES = ("abis.encounter.write abis.encounter.read abis.gallery.read abis.identify abis.verify "
          "abis.task.read abis.task.update")
PURPOSE = """  - name: osia
    legal_basis: test
    classes: [register]
    operations: [verify, compare, identify, identify_stored, enrol, update, read, list, template, delete, image]
    pictures: files
    identify_for: admission
    galleries: [people, others]
    target_fmr: 0.001
    target_fpir: 0.1
    gallery_size: 100
    max_candidates: 5
    max_frames: 2
    keep_image: true
    priority: kiosk
"""


def b64(data):
    return base64.b64encode(data).decode()


def url64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def number(value, size):
    return url64(value.to_bytes(size, "big"))


class Issuer:
    """Who issues tokens, with a key for RS256 and one for ES256."""

    def __init__(self):
        self.rsa = rsa.generate_private_key(65537, 2048)
        self.ec = ec.generate_private_key(ec.SECP256R1())

    def jwks(self):
        public, point = self.rsa.public_key().public_numbers(), self.ec.public_key().public_numbers()
        return {"keys": [
            {"kty": "RSA", "kid": "r", "n": number(public.n, 256), "e": number(public.e, 3)},
            {"kty": "EC", "kid": "e", "crv": "P-256", "x": number(point.x, 32), "y": number(point.y, 32)}]}

    def sign(self, algorithm, data):
        if algorithm == "RS256":
            return self.rsa.sign(data, padding.PKCS1v15(), hashes.SHA256())
        r, s = decode_dss_signature(self.ec.sign(data, ec.ECDSA(hashes.SHA256())))
        return r.to_bytes(32, "big") + s.to_bytes(32, "big")

    def token(self, algorithm="ES256", header=None, **claims):
        claims = {"iss": "https://issuer.example", "aud": "abis", "sub": "register", "scope": SCOPES,
                  "exp": int(time.time()) + 600, **claims}
        head = header or {"alg": algorithm, "kid": "r" if algorithm == "RS256" else "e"}
        data = ".".join(url64(json.dumps(part).encode()) for part in (head, {k: v for k, v in claims.items()
                                                                              if v is not None}))
        return data + "." + url64(self.sign(algorithm, data.encode()))


@functools.cache
def usual_issuer():
    """The cases of a test share it, since an RSA key is slow to make."""
    return Issuer()


class Answer:
    def __init__(self, reply):
        self.status, self.headers, self.data = reply.status, reply.headers, reply.read()
        self.reason = reply.headers.get("Biomatch-Reason")

    @property
    def json(self):
        return json.loads(self.data)


class Receiver:
    """Who is called back; answers with the statuses that it was told, then 204."""

    def __init__(self, case, *statuses, tls=None):
        self.calls, self.statuses = [], list(statuses)
        receiver = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                address = urllib.parse.urlsplit(self.path)
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                self.send_response(receiver.statuses.pop(0) if receiver.statuses else 204)
                self.end_headers()
                receiver.headers = self.headers
                receiver.calls.append((address.path, dict(urllib.parse.parse_qsl(address.query)),
                                       self.headers["Content-Type"], self.headers["Biomatch-Reason"], body))

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.url = "%s://127.0.0.1:%d/osia/" % ("https" if tls else "http", self.server.server_port)
        threading.Thread(target=self.server.serve_forever).start()
        case.addCleanup(self.server.server_close)
        case.addCleanup(self.server.shutdown)

    def wait(self, n):
        return wait_for(lambda: len(self.calls) >= n and self.calls[n - 1], "callback %d" % n)


class Osia(Served):
    """A case with a running gateway."""

    workers = 1
    policy = POLICY + PURPOSE
    options = "data:\n  galleries: people, others\n"

    def setUp(self):
        super().setUp()
        self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(
            purpose="office", request_id="others", name="others"), admin.CreateGalleryResponse)
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/osia"), "biomatch://example/hall/register/1")
        self.issuer = usual_issuer()
        self.write("jwks.json", json.dumps(self.issuer.jwks()))
        self.write("osia.yaml", self.osia_configuration())
        self.gateway = self.start_gateway()
        self.tls = ssl.create_default_context(cafile=self.path("pki/ca.pem"))

    def osia_configuration(self):
        return ("server:\n  listen: 127.0.0.1:0\n  certificate: pki/server.pem\n  private_key: pki/server.key\n"
                "token:\n  issuer: https://issuer.example\n  audience: abis\n"
                "service:\n  target: localhost:%d\n  certificate: pki/osia.pem\n  private_key: pki/osia.key\n"
                "  ca: pki/ca.pem\n  timeout: 2m\nops:\n  listen: 127.0.0.1:0\n%s" % (self.daemon.port, self.options))

    def osia_log(self):
        with open(self.path("osia.log"), encoding="utf-8") as file:
            return file.read()

    def osia_metrics(self):
        port = re.search(r'"ops_port":"?(\d+)', self.osia_log()).group(1)
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", int(port), timeout=WAIT)) as connection:
            connection.request("GET", "/metrics")
            return connection.getresponse().read().decode()

    def start_gateway(self, **environment):
        with open(self.path("osia.log"), "w", encoding="utf-8") as log:
            process = subprocess.Popen([BUILD + "/biomatch-osia", "--config", self.path("osia.yaml")],
                                       stdin=subprocess.DEVNULL, stderr=log, env={**os.environ, **environment})
        self.addCleanup(self.end_gateway, process)
        wait_for(lambda: process.poll() is not None or "osia_started" in self.osia_log(), "the gateway's start")
        self.assertIsNone(process.poll(), self.osia_log())
        self.port = int(re.search(r'"port":"?(\d+)', self.osia_log()).group(1))
        return process

    def end_gateway(self, process):
        if process.poll() is None:
            process.terminate()
            self.assertEqual(process.wait(WAIT), 0, self.osia_log())

    def connect(self):
        return contextlib.closing(http.client.HTTPSConnection("localhost", self.port, timeout=WAIT, context=self.tls))

    def ask(self, method, path, body=None, token=None, headers=None, **query):
        query.setdefault("transactionId", str(uuid.uuid4()))
        query = urllib.parse.urlencode({k: v for k, v in query.items() if v is not None})
        headers = {"Authorization": "Bearer " + (token or self.issuer.token()), **(headers or {})}
        if body is not None:
            body = body if isinstance(body, bytes) else json.dumps(body)
            headers.setdefault("Content-Type", "application/json")
        with self.connect() as connection:
            connection.request(method, "/v1/%s%s%s" % (path, "&" if "?" in path else "?", query), body, headers)
            return Answer(connection.getresponse())

    @staticmethod
    def face(*pictures):
        return [{"biometricType": "FACE", "image": b64(data)} for data in pictures]

    def encounter(self, *pictures, galleries=("people",), **more):
        return {"status": "ACTIVE", "encounterType": "arrival", "galleries": list(galleries),
                "biometricData": self.face(*pictures), **more}

    def calls(self, one, two):
        """Every operation once, each possible after those before it: its operationId, what is asked, and the status."""
        encounter, face = self.encounter(self.ada[0]), self.face(self.ada[1])
        at = "persons/%s/encounters/e" % one
        return [
            ("createEncounterNoIds", 200, "POST", "persons", encounter),
            ("createEncounterNoId", 200, "POST", "persons/%s/encounters" % one, encounter),
            ("createEncounter", 200, "POST", at, encounter),
            ("readAllEncounters", 200, "GET", "persons/%s/encounters" % one),
            ("readEncounter", 200, "GET", at),
            ("updateEncounter", 200, "PUT", at, encounter),
            ("readTemplate", 200, "GET", at + "/templates"),
            ("updateEncounterStatus", 204, "PUT", at + "/status?status=ACTIVE"),
            ("updateEncounterGalleries", 204, "PUT", at + "/galleries", ["people", "others"]),
            ("identify", 200, "POST", "identify/ALL", {"filter": {}, "biometricData": face}),
            ("identifyFromId", 200, "POST", "identify/people/" + one, {}),
            ("identifyFromEncounterId", 200, "POST", "identify/people/%s/encounters/e" % one, {}),
            ("verifyFromId", 200, "POST", "verify/people/" + one, {"biometricData": face}),
            ("verifyFromBio", 200, "POST", "verify", {"biometricData1": face, "biometricData2": face}),
            ("readGalleries", 200, "GET", "galleries"),
            ("readGalleryContent", 200, "GET", "galleries/people"),
            ("moveEncounter", 204, "POST", "persons/%s/move/%s/encounters/e" % (two, one)),
            ("mergeEncounter", 204, "POST", "persons/%s/merge/%s" % (one, two)),
            ("deleteEncounter", 204, "DELETE", at),
            ("deleteAll", 204, "DELETE", "persons/" + one),
        ]
