#!build/venv/bin/python3 -B
# Needs: node
"""Calls in JSON at the real daemon: stock clients, the same rules as for gRPC, and the bounds."""
import base64
import contextlib
import gzip
import json
import os
import re
import shutil
import sys
import unittest
from typing import Any

import grpc
import requests
from google.protobuf import json_format

import support  # noqa: F401
import http2
from harness import ROOT, WAIT, in_memory, needs, run, stopped, wait_for
from json_calls import MESSAGES, TYPE, UNARY, Json, JsonServed, image
from messages import audit, matching
from scans import scan
from served import ADMIN, ENROLMENT, MATCHING, PEOPLE, POLICY, picture, read, told
from sharing import own_daemon, shares_daemon
from shipped import pages

VERIFY, HEALTH = MATCHING + "Verify", "/grpc.health.v1.Health/Check"
ADA = {"purpose": "gate", "gallery": "people", "subjectId": "ada"}
VERSIONS = ("--http1.1", "--http2")
os.environ["no_proxy"] = "*"


def head(*fields: str, path: str = HEALTH) -> bytes:
    return "\r\n".join([f"POST {path} HTTP/1.1", "Host: localhost", "Content-Type: application/json", *fields, "", ""]).encode()


class Calls(JsonServed):
    def url(self, path: str = "") -> str:
        return f"https://127.0.0.1:{self.daemon.port}{path}"

    def post(self, path: str, body: Json | None, who: str = "lane", **more: Any) -> requests.Response:
        return requests.post(self.url(path), json=body, verify=self.path("pki/ca.pem"), timeout=WAIT,
                             cert=(self.path(f"pki/{who}.pem"), self.path(f"pki/{who}.key")), **more)

    def send(self, path: str, body: bytes, encoding: str = "gzip") -> requests.Response:
        return self.post(path, None, data=body, headers={**TYPE, "Content-Encoding": encoding})

    def curl(self, path: str, body: Json, *options: str) -> tuple[int, Json]:
        done = run("curl", "-sS", "--cacert", "ca.pem", "--cert", "lane.pem", "--key", "lane.key", "-w", "%{http_code}", *options,
                   "--json", "@-", self.url(path), input=json.dumps(body), cwd=self.path("pki"))
        self.assertEqual(done.stderr, "")
        return int(done.stdout[-3:]), json.loads(done.stdout[:-3])

    def statuses(self, *parts: bytes) -> list[int]:
        """Sends the bytes, and reads until the daemon closes."""
        sock = self.connect().sock
        for part in parts:
            sock.sendall(part)
        with sock, sock.makefile("rb") as file:
            return [int(status) for status in re.findall(rb"^HTTP/1.1 (\d+)", file.read(), re.M)]

    def held(self) -> float:
        return self.daemon.metrics()["biomatch_message_bytes_held"]

    def tearDown(self) -> None:
        wait_for(lambda: self.daemon.process.poll() is not None or not self.held(), "all bytes to be released")
        self.lane.channel.close()
        self.office.channel.close()
        self.assertEqual(self.daemon.stop(), 0, self.daemon.log())


@shares_daemon
class ClientsTest(Calls):
    policy = POLICY + "  - {name: trial, legal_basis: test, classes: [lane], operations: [compare], pictures: files, target_fmr: 0.001, priority: lane}\n"

    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace("drain: 5s", "drain: 3m")

    def test_stock_clients(self) -> None:
        first = self.post(ENROLMENT + "Enrol", {"reference": image(self.ada[0]), **ADA, "requestId": "ada", "encounter": {}}).json()
        self.assertEqual(first["outcome"], "ENROL_OUTCOME_CREATED")
        self.assertEqual(self.lane.enrol("ada", picture(self.ada[0])).receipt.sequence, int(first["receipt"]["sequence"]), "a repetition by gRPC")
        self.assertEqual(self.post(ENROLMENT + "Enrol", {"encounter": {}, "request_id": "ada", **ADA, "reference": image(self.ada[0])}).json(), first)
        for options in (["--http1.1"], ["--http2"], ["--http1.1", "-H", "Transfer-Encoding: chunked", "-H", "Expect: 100-continue"]):
            self.assertEqual(self.curl(VERIFY, {**ADA, "probe": image(self.ada[1])}, *options)[1]["decision"], "DECISION_MATCH")
        done = run("node", ROOT + "/tests/e2e/support/json_connect.mjs", self.url(), self.path("pki"), PEOPLE + "/ada/02.jpg")
        self.assertEqual((done.returncode, done.stdout), (0, "DECISION_MATCH\n" * 4), done.stderr)

    def test_encodings_of_a_body(self) -> None:
        request = {**ADA, "subjectId": "陳é𠮷", "requestId": "one", "reference": image(self.ada[0])}
        first = self.post(ENROLMENT + "Enrol", request).json()
        self.assertEqual(first["outcome"], "ENROL_OUTCOME_CREATED")
        for mark, end in (("", "\n"), ("\ufeff", "\r\n")):
            request["reference"] = {"image": {"data": base64.encodebytes(self.ada[0]).decode().replace("\n", end)}}
            for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
                body = (mark + json.dumps(request, ensure_ascii=False)).encode(encoding)
                named = {"Content-Type": "application/json; charset=" + encoding}
                self.assertEqual(self.post(ENROLMENT + "Enrol", None, data=body, headers=named).json(), first, "the same write")
                unnamed = self.send(ENROLMENT + "Enrol", body, "identity").json()
                if mark or encoding == "utf-8":
                    self.assertEqual(unnamed, first)
                else:
                    self.assertIn("charset in Content-Type", unnamed["message"])
        for packed in (gzip.compress(body), gzip.compress(body[:-9]) + gzip.compress(body[-9:])):
            self.assertEqual(self.send(ENROLMENT + "Enrol", packed, "GZip").json(), first)
        for bad in (b"\xff\xfe{\0}", b"\xff\xfe{\0\0\xd8}\0"):
            self.assertIn("UTF-16", self.send(HEALTH, bad, "identity").json()["message"])

    def test_expect_continue(self) -> None:
        for version in VERSIONS:
            for path, expected in ((HEALTH, [b"100", b"200"]), ("/x", [b"501"])):
                self.curl(path, {}, version, "-HExpect: 100-Continue", "-D", "heads")
                self.assertEqual(re.findall(rb"^HTTP/\S+ (\d+)", read(self.path("pki/heads")), re.M), expected)

    def test_the_page(self) -> None:
        for name, source in (("document", "01"), ("live", "02")):
            shutil.copy(f"{PEOPLE}/ada/{source}.jpg", self.path(f"pki/{name}.jpg"))
        page = pages.read("docs/integrate.md#call-in-json").replace("https://localhost:8443", self.url())
        script, printed = ("".join(re.findall(f"```{kind}\n(.*?)```", page, re.S)) for kind in ("sh", "text"))
        self.assertIn("DECISION_MATCH", printed)
        self.assertEqual(run("sh", "-ec", script, cwd=self.path("pki")).stdout, printed)

    def test_every_method_answers_as_by_grpc(self) -> None:
        connection = self.connect()
        for path, (request, response) in UNARY.items():
            with self.subTest(path=path):
                connection.request("POST", path, "{}", TYPE)
                answer = json.load(connection.getresponse())
                try:
                    self.assertEqual(answer, json_format.MessageToDict(self.lane.call(path, request(), response)))
                except grpc.RpcError as error:
                    self.assertEqual((answer["code"], answer["message"], answer["details"][0]["debug"]["reason"]),
                                     (error.code().name.lower(), error.details(), told(error)[0]))

    def test_two_uncompressed_scans(self) -> None:
        scans = {"probe": image(scan(self.ada[0], "TIFF")), "reference": image(scan(self.ada[1], "BMP"))}
        self.assertEqual(self.post(MATCHING + "Compare", {"purpose": "gate", **scans}).json().get("decision"), "DECISION_MATCH")

    @own_daemon
    def test_policy_audit_and_a_large_answer(self) -> None:
        self.assertEqual(self.post(ENROLMENT + "GetSubject", ADA, "admin").status_code, 403)
        with self.assertRaises(requests.ConnectionError):
            requests.post(self.url(HEALTH), json={}, verify=self.path("pki/ca.pem"), timeout=WAIT)
        body = json.dumps(ADA).encode()
        request = head(f"Content-Length: {len(body)}", path=ENROLMENT + "GetSubject") + body
        self.assertEqual(self.statuses(request * 300 + head("Connection: close")), [404] * 300 + [400])
        answer = self.post(ADMIN + "ExportAudit", {"purpose": "office", "pageSize": 1000}, "admin")
        self.assertGreater(len(answer.content), 65536)
        entries = [audit.AuditEntry.FromString(base64.b64decode(entry)) for entry in answer.json()["entries"]]
        self.assertEqual([(entry.outcome, entry.endpoint) for entry in entries if entry.purpose == "gate"],
                         [("DENIED", "biomatch://example/test/admin/1")] + [("REFUSED", "biomatch://example/hall/lane/1")] * 300)

    def test_refusals(self) -> None:
        for version in VERSIONS:
            for path, option, status, said in (
                    (HEALTH, "-HOrigin: https://other.example", 403, "web pages"), (HEALTH, "-HSec-Fetch-Site: cross-site", 403, "web pages"),
                    (HEALTH, "-HContent-Type: text/plain;application/json", 415, "Content-Type"), (HEALTH, "-XOPTIONS", 405, "POST"),
                    (HEALTH, "-HContent-Encoding: br", 501, "compressed"), (HEALTH, "-HConnect-Protocol-Version: 2", 400, "Version"),
                    (HEALTH, "-HConnect-Timeout-Ms: 1s", 400, "Timeout"), (HEALTH, "-HConnect-Timeout-Ms: 0", 504, "deadline"),
                    (HEALTH, "-HX: " + "x" * 17000, 431, "headers"), (ADMIN + "Backup", "-s", 501, "streams"), ("/x", "-s", 501, "no such")):
                with self.subTest(version=version, option=option[:50]):
                    got, answer = self.curl(path, {}, version, option)
                    self.assertEqual(got, status)
                    self.assertIn(said, answer["message"])
        answer = self.post(VERIFY, {"probe": {"frames": {"frames": [{}, {"image": {"date": ""}}]}}}).json()
        self.assertEqual(answer["details"][1]["debug"]["fieldViolations"][0]["field"], "probe.frames.frames[1].image.date")

    def test_framing(self) -> None:
        last = head("Empty:", "Content-Length: 2 ", "Connection: close") + b"{}"
        chunked = head("Transfer-Encoding: chunked", "Expect: 100-continue") + b"1;a=b\r\n{\r\n1\r\n}\r\n0\r\nOrigin: x\r\n\r\n"
        self.assertEqual(self.statuses(*(bytes([byte]) for byte in chunked + last)), [100, 200, 200])
        self.assertEqual(self.statuses(head("Connection: upgrade", "Upgrade: h2c", "Content-Length: 2") + b"{}" + last), [200, 200])
        self.assertEqual(self.statuses(head("Content-Length: 2").replace(b"1.1", b"1.0") + b"{}" + last), [200])
        for bad in ("Content-Length: 3", "Transfer-Encoding: chunked", "Host: other", "X : y", "X:\rY: z", "X: y\nZ: z", "X: \0"):
            self.assertEqual(self.statuses(head("Content-Length: 2", bad) + b"{}" + last), [400], bad)
        sock = self.connect().sock
        sock.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.assertEqual(sock.recv(9)[3], 4, "HTTP/2 without ALPN gets SETTINGS")
        sock.close()

    @own_daemon
    def test_a_call_counts_until_its_answer_and_survives_a_shutdown(self) -> None:
        self.lane.enrol("ada", picture(self.ada[0]))
        worker, = self.daemon.workers()
        idle, busy, body = self.connect(), self.connect(), json.dumps({**ADA, "probe": image(self.ada[1])})
        with stopped([worker]):
            busy.request("POST", VERIFY, body, TYPE)
            wait_for(lambda: self.held() == len(body), "the request to be counted")
            self.daemon.process.terminate()
            self.assertEqual(idle.sock.recv(1), b"")
        self.assertEqual(json.load(busy.getresponse())["decision"], "DECISION_MATCH")
        self.assertEqual(self.daemon.process.wait(WAIT), 0)

    @needs("root", "release")
    def test_requests_are_wiped(self) -> None:
        request = {**ADA, "subjectId": os.urandom(30).hex(), "probe": image(self.ada[1])}
        secrets = request["subjectId"].encode()[20:], self.ada[1][2000:2100], request["probe"]["image"]["data"].encode()[-200:-100]
        with self.connect().sock as unfinished:
            unfinished.sendall(head("Content-Length: 9999999", path=VERIFY) + json.dumps(request).encode())
            wait_for(lambda: in_memory(self.daemon.process, secrets[2]), "the search to find an unfinished request")
        for version in VERSIONS:
            self.assertEqual([self.curl(VERIFY, body, version)[0] for body in (request, {**request, "x": 1})], [200, 400])
        for encoding in ("utf-8", "utf-16"):
            packed = gzip.compress(json.dumps(request).encode(encoding))
            self.assertEqual([self.send(VERIFY, body).status_code for body in (packed, packed[:-1])], [200, 400])
        in_iconv = json.dumps(request)[-200:-150].encode("utf-32-le")
        wait_for(lambda: not in_memory(self.daemon.process, *secrets, in_iconv), "the requests to be wiped")


class SizeTest(Calls):
    server = "  max_message: 300KiB\n  max_connection_bytes: 512KiB\n  max_total_bytes: 512KiB\n  request: 5m\n"

    def test_limits(self) -> None:
        fits = {**ADA, "purpose": "none", "probe": image(bytes(299 << 10))}
        self.assertEqual(self.post(VERIFY, fits).status_code, 403)
        for body in ({"probe": image(bytes(301 << 10))}, {"purpose": "x" * (301 << 10)}, {"purpose": "x" * (8 << 20)}):
            self.assertIn("larger", self.post(VERIFY, body).json()["message"])
            for options in (["--http2"], ["--http1.1", "-HTransfer-Encoding: chunked"]):
                self.assertEqual(self.curl(VERIFY, body, *options)[0], 429)
        self.assertEqual(self.statuses(head("Content-Length: 500000", "Expect: 100-continue")), [429])
        with self.connect().sock as other:
            other.sendall(head("Content-Length: 400000") + b" " * 399999)
            wait_for(lambda: self.held() >= 399999, "the upload to be counted")
            self.assertIn("capacity", self.post(VERIFY, fits).json()["message"])
            self.assertEqual(self.post(HEALTH, {}).status_code, 200)


class GzipTest(Calls):
    server = SizeTest.server

    def test_the_stock_client_for_python(self) -> None:
        self.lane.enrol("ada", picture(self.ada[0]))
        done = run(sys.executable, "-B", ROOT + "/tests/e2e/support/json_connect.py", self.url(), self.path("pki"), ROOT + "/build/gen/descriptor_set.pb",
                   input=json.dumps({**ADA, "probe": image(self.ada[1])}))
        self.assertEqual(re.findall("DECISION_MATCH|larger", done.stdout), ["DECISION_MATCH", "larger"] * 3, done.stdout + done.stderr)

    def test_limits_and_damage(self) -> None:
        fits, large = (gzip.compress(b"{}".ljust(size)) for size in (400 << 10, (400 << 10) + 1))
        self.assertEqual(self.send(HEALTH, fits).status_code, 200)
        for body in (large, large[:-4] + b"\2\0\0\0", fits * 500):
            self.assertIn("larger", self.send(HEALTH, body).json()["message"])
        for body in (b"{}", fits[:-1], fits[:100], fits + b"more", fits[:-8] + bytes(4) + fits[-4:]):
            refusal = self.send(HEALTH, body).json()
            self.assertEqual((refusal["code"], "damaged" in refusal["message"]), ("invalid_argument", True))
        for encoding in ("zstd", "gzip, gzip"):
            answer = self.send(HEALTH, fits, encoding)
            self.assertEqual((answer.status_code, answer.headers["Accept-Encoding"]), (501, "gzip,identity"))

    def test_memory_is_counted_after_decompression(self) -> None:
        self.lane.enrol("ada", picture(self.ada[0]))
        busy, body = self.connect(), gzip.compress(json.dumps({**ADA, "probe": image(self.ada[1])}).encode().ljust(400000))
        with stopped(self.daemon.workers()):
            busy.request("POST", VERIFY, body, {**TYPE, "Content-Encoding": "gzip"})
            wait_for(lambda: self.held() == 400000, "the request to be counted")
            self.assertIn("capacity", self.send(VERIFY, body).json()["message"])
            self.assertEqual(self.send(HEALTH, gzip.compress(b"{}")).status_code, 200)
        self.assertEqual(json.load(busy.getresponse())["decision"], "DECISION_MATCH")

    def test_calls_of_a_connection_wait_for_memory(self) -> None:
        verify = self.lane.method(VERIFY, matching.VerifyResponse)
        request = matching.VerifyRequest(purpose="none", probe=picture(bytes(290 << 10)))
        calls = [verify.future(request, timeout=WAIT, compression=grpc.Compression.Gzip) for _ in range(30)]
        self.assertEqual({call.details() for call in calls}, {"a required field is missing: gallery"})

    def test_a_stream_keeps_its_order(self) -> None:
        """gRPC sends a message as it is if compression would not make it smaller."""
        names = ["a" * 5000, "b", "c" * 5000, "d", "e"]
        ask = self.lane.channel.stream_stream("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo")
        request, response = (MESSAGES["grpc.reflection.v1.ServerReflection" + name] for name in ("Request", "Response"))
        answers = ask((request(list_services=name).SerializeToString() for name in names), timeout=WAIT, compression=grpc.Compression.Gzip)
        self.assertEqual([response.FromString(answer).original_request.list_services for answer in answers], names)


class TimeTest(Calls):
    server = "  request: 2s\n"

    def test_slow_senders(self) -> None:
        in_head = self.connect().sock
        in_head.sendall(head()[:-4])
        peer = http2.Peer(self.daemon.port, http2.context(*(self.path("pki/" + name) for name in ("ca.pem", "lane.pem", "lane.key"))))
        with contextlib.closing(peer):
            peer.send(http2.frame(http2.HEADERS, http2.END_HEADERS, 1, http2.request().replace(b"application/grpc", b"application/json")))
            self.assertEqual(self.statuses(head("Content-Length: 2") + b"{"), [504])
            self.assertEqual([peer.status(1), peer.status(1)], ["http 504", "reset"])
        self.assertEqual(in_head.recv(1), b"")


class OffTest(Calls):
    server = "  json: false\n"

    def test_json_can_be_switched_off(self) -> None:
        status, answer = self.curl(HEALTH, {})
        self.assertEqual(status, 415)
        self.assertIn("server.json", answer["message"])
        with self.assertRaises(requests.ConnectionError):
            self.post(HEALTH, {})


if __name__ == "__main__":
    unittest.main(verbosity=2)
