"""A daemon with a gateway for MOSIP before it, a message broker, a data share, and the registration processor."""
import base64
import contextlib
import http.server
import json
import os
import queue
import re
import socket
import socketserver
import ssl
import struct
import subprocess
import threading
import uuid

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from harness import BUILD, ROOT, WAIT, fetch, needs, own_port, samples, wait_for
from osia import b64, url64
from served import POLICY, Served

JARS = os.path.join(ROOT, "build/activemq/usr/share/java")
CLASSES = ":".join("%s/%s.jar" % (JARS, name) for name in (
    "activemq-broker", "activemq-client", "activemq-console", "activemq-kahadb-store", "activemq-openwire-legacy",
    "activemq-protobuf", "activemq-stomp", "geronimo-j2ee-management-1.1-spec", "geronimo-jms_1.1_spec", "hawtbuf",
    "jasypt", "slf4j-api", "slf4j-simple"))
PURPOSE = """  - name: mosip
    legal_basis: test
    classes: [abis]
    operations: [enrol, read, delete, list, identify, identify_stored]
    pictures: files
    identify_for: duplicates
    galleries: [people]
    target_fpir: 0.001
    gallery_size: 100
    max_candidates: 5
    priority: bulk
  - name: court
    legal_basis: test
    classes: [admin]
    operations: [hold]
    galleries: [people]
    priority: bulk
"""
TO, FROM = "/queue/mosip-to-abis", "/queue/abis-to-mosip"


def bir(kind, data):
    return ("<BIR><BDBInfo><Format><Organization>Mosip</Organization><Type>8</Type></Format><Type>%s</Type></BDBInfo>"
            "<BDB>%s</BDB></BIR>" % (kind, base64.b64encode(data).decode()))


def face(picture):
    """A face record of ISO/IEC 19794-5:2011, as MOSIP's devices make it."""
    face = struct.pack(">14xB17x11xI", 0, len(picture)) + picture
    face = struct.pack(">I", len(face) + 4) + face
    return b"FAC\x00030\x00" + struct.pack(">IHBH", len(face) + 17, 1, 0, 0) + face


def cbeff(*birs):
    return ('<?xml version="1.0" encoding="UTF-8"?><BIR xmlns="http://standards.iso.org/iso-iec/19785/-3/ed-2/">'
            "<BIRInfo><Integrity>false</Integrity></BIRInfo>%s</BIR>" % "".join(birs)).encode()


def person(picture):
    """What MOSIP shares about a person: a finger, an iris and the face."""
    return cbeff(bir("Finger", b"FIR\x00020\x00" + bytes(64)), bir("Iris", b"IIR\x00020\x00" + bytes(64)),
                 bir("Face", face(picture)))


def seal(key, document, is_new):
    """As MOSIP's key manager does: since 1.2.0, and before."""
    secret, aad = os.urandom(32), os.urandom(32)
    wrapped = key.public_key().encrypt(secret, padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None))
    if is_new:
        return url64(b"VER_R2" + bytes(32) + wrapped + b"#KEY_SPLITTER#" + aad
                     + AESGCM(secret).encrypt(aad[:12], document, aad)).encode()
    return b64(bytes(32) + wrapped + b"#KEY_SPLITTER#" + AESGCM(secret).encrypt(aad[:16], document, None) + aad[:16]).encode()


class Share:
    """MOSIP's data share: documents by their names, or functions that make them."""

    def __init__(self, case):
        self.documents, self.asked = {}, []
        self.login, self.token = None, None  # who may log in, and the token that the share then wants
        share = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                name = self.path.rsplit("/", 1)[-1]
                share.asked.append(name)
                document = share.documents.get(name)
                if share.token and "Authorization=" + share.token not in self.headers.get("Cookie", ""):
                    document = b'{"errors": [{"errorCode": "KER-ATH-401", "message": "Authentication Failed"}]}'
                self.send_response(200 if document is not None else 500)
                self.send_header("Content-Length", str(len(document or b"")))
                self.end_headers()
                self.wfile.write(document or b"")

            def do_POST(self):
                request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
                self.send_response(200)
                if request == share.login:
                    self.send_header("Set-Cookie", "Authorization=%s; Path=/; Secure; HttpOnly" % share.token)
                self.send_header("Content-Length", "2")
                self.end_headers()
                self.wfile.write(b"{}")

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(case.path("pki/server.pem"), case.path("pki/server.key"))
        self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.url = "https://localhost:%d/v1/datashare/get/" % self.server.server_port
        threading.Thread(target=self.server.serve_forever).start()
        case.addCleanup(self.server.server_close)
        case.addCleanup(self.server.shutdown)

    def put(self, document):
        name = uuid.uuid4().hex
        self.documents[name] = document
        return self.url + name


class Broker:
    """ActiveMQ, on the same port and store each time that it is started."""

    def __init__(self, case):
        self.case, self.port = case, own_port(case)
        self.start()

    def start(self):
        log = self.case.path("broker.log")
        url = "broker:(stomp://127.0.0.1:%d)/test?persistent=true&useJmx=false&dataDirectory=%s" % (
            self.port, self.case.path("broker"))
        with open(log, "w", encoding="utf-8") as file:
            self.process = subprocess.Popen(["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
                                             "-cp", CLASSES, "org.apache.activemq.console.Main", "start",
                                             url], stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        self.case.addCleanup(self.kill)

        def started():
            with open(log, encoding="utf-8") as file:
                text = file.read()
            self.case.assertIsNone(self.process.poll(), text)
            return re.search(r"ActiveMQ .* started", text)
        wait_for(started, "the broker's start")

    def kill(self):
        self.process.kill()
        self.process.wait()


class Artemis:
    """ActiveMQ under the name of Artemis, behind a relay that can delay and refuse. artemis_test.py has the real one."""

    def __init__(self, case):
        artemis = self
        self.receipts, self.subscription = 0, b""
        self.confirms = threading.Event()  # while it is not set, receipts are kept back
        self.confirms.set()
        self.refused, self.full = 0, False  # a full broker refuses answers, and keeps the connection

        class Handler(socketserver.BaseRequestHandler):
            def handle(self):
                with socket.create_connection(("127.0.0.1", case.broker.port)) as broker:
                    back = threading.Thread(target=artemis.copy, args=(broker, self.request))
                    back.start()
                    artemis.copy(self.request, broker)
                    back.join()

        self.server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
        self.port = self.server.server_address[1]
        threading.Thread(target=self.server.serve_forever).start()
        case.addCleanup(self.server.server_close)
        case.addCleanup(self.server.shutdown)

    def copy(self, source, to):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                if data.startswith(b"SUBSCRIBE\n"):
                    self.subscription = data
                if self.full and data.startswith(b"SEND\n"):
                    self.refused += 1
                    source.sendall(b"ERROR\nmessage:Persistent store is Full\n\n\0")
                    continue
                if b"RECEIPT\n" in data:
                    self.confirms.wait(WAIT)
                    self.receipts += data.count(b"RECEIPT\n")
                to.sendall(data.replace(b"server:ActiveMQ/", b"server:ActiveMQ-Artemis/"))
            to.shutdown(socket.SHUT_WR)


class Processor:
    """The registration processor, by a stock client; it may leave the answers at the broker."""

    def __init__(self, case, *queues):
        self.answers = queue.Queue()
        self.process = subprocess.Popen(["node", os.path.join(ROOT, "tests/e2e/support/mosip.mjs"), str(case.broker.port),
                                         *(queues or (TO, FROM))],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        case.addCleanup(self.close)
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            self.answers.put(json.loads(line))

    def send(self, text, is_bytes=False):
        self.process.stdin.write(json.dumps({"text": text, "bytes": is_bytes}) + "\n")
        self.process.stdin.flush()

    def end(self):
        """Returns once the broker has all that was sent."""
        self.process.stdin.close()
        self.process.wait(WAIT)

    def receive(self):
        message = self.answers.get(timeout=WAIT)
        return json.loads(message["text"]), message

    def close(self):
        self.process.kill()
        self.process.wait()
        self.reader.join()
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()
        self.process.stdout.close()


class Gateway(Served):
    """A case that brings its own share, broker and processor."""

    workers = 1
    policy = POLICY + PURPOSE
    options = ""

    def setUp(self):
        super().setUp()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/mosip"), "biomatch://example/hall/abis/1")

    def mosip_configuration(self):
        return ("broker:\n  address: 127.0.0.1:%d\n"
                "datashare:\n  allow: %s\n  ca: pki/ca.pem\n"
                "service:\n  target: localhost:%d\n  certificate: pki/mosip.pem\n  private_key: pki/mosip.key\n"
                "  ca: pki/ca.pem\n  timeout: 2m\nops:\n  listen: 127.0.0.1:0\n%s"
                % (self.broker.port, self.share.url, self.daemon.port, self.options))

    def mosip_log(self, name="mosip.log"):
        with open(self.path(name), encoding="utf-8") as file:
            return file.read()

    def mosip_metrics(self, log="mosip.log"):
        port = re.search(r'"ops_port":"?(\d+)', self.mosip_log(log)).group(1)
        return samples(fetch("127.0.0.1", int(port), "/metrics")[1])

    def start_gateway(self, name="mosip.log"):
        with open(self.path(name), "w", encoding="utf-8") as log:
            process = subprocess.Popen([BUILD + "/biomatch-mosip", "--config", self.path("mosip.yaml")],
                                       stdin=subprocess.DEVNULL, stderr=log)
        self.addCleanup(self.end_gateway, process)
        wait_for(lambda: process.poll() is not None or all(event in self.mosip_log(name) for event in ("mosip_started", "mosip_connected")),
                 "the gateway's start")
        self.assertIsNone(process.poll(), self.mosip_log(name))
        return process

    def end_gateway(self, process):
        if process.poll() is None:
            process.terminate()
            self.assertEqual(process.wait(WAIT), 0, self.mosip_log())

    @staticmethod
    def request(operation, **more):
        return {"id": "mosip.abis." + operation, "version": "1.1", "requestId": str(uuid.uuid4()),
                "requesttime": "2026-12-23T07:01:24.692Z", **more}

    def ask(self, operation, **more):
        """The answer to a request, whose head must be right."""
        request = self.request(operation, **more)
        self.processor.send(json.dumps(request))
        answer, _ = self.processor.receive()
        self.assertEqual((answer.pop("id"), answer.pop("requestId")), (request["id"], request["requestId"]))
        self.assertRegex(answer.pop("responsetime"), r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$")
        return answer

    def insert(self, reference, picture, **more):
        return self.ask("insert", referenceId=reference, referenceURL=self.share.put(person(picture)), **more)

    def found(self, **more):
        answer = self.ask("identify", referenceURL="", **more)
        self.assertEqual(answer["returnValue"], "1", answer)
        names = [c["referenceId"] for c in answer["candidateList"]["candidates"]]
        self.assertEqual(answer["candidateList"]["count"], str(len(names)))
        return names


@needs("activemq")
class Mosip(Gateway):
    """A case with all of it."""

    def setUp(self):
        super().setUp()
        self.share, self.broker = Share(self), Broker(self)
        self.write("mosip.yaml", self.mosip_configuration())
        self.gateway = self.start_gateway()
        self.processor = Processor(self)
