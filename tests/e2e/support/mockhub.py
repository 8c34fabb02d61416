"""A model hub on loopback that has one file, and that fails as a test tells it to."""
import hashlib
import http.server
import json
import threading
import unittest
import urllib.parse

COMMIT = 40 * "c"


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self, status, body=b"", headers=None):
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body if self.command == "GET" else b"")

    def do_GET(self):
        hub = self.server
        kind = "info" if self.path.startswith("/api/") else "head" if self.command == "HEAD" else "bytes"
        digest = hashlib.sha256(hub.data).hexdigest()
        hub.seen.append((kind, self.path, self.headers["Authorization"]))
        if self.headers["Authorization"] == "Bearer outdated":
            self.answer(401)
        elif hub.faults.get(kind):
            fault = hub.faults[kind].pop(0)
            if fault:  # 0 closes the connection without an answer
                self.answer(fault, b"busy", hub.fault_headers)
        elif kind == "info":
            entry = {"rfilename": hub.name, **({"lfs": {"sha256": digest}} if hub.states_digest else {})}
            self.answer(200, json.dumps({"sha": COMMIT, "siblings": [entry]}).encode())
        elif urllib.parse.unquote(urllib.parse.urlsplit(self.path).path).endswith("/resolve/%s/%s" % (COMMIT, hub.name)):
            self.answer(200, hub.data, {"ETag": '"%s"' % digest})
        else:
            self.answer(404)

    do_HEAD = do_GET


class MockHub(http.server.ThreadingHTTPServer):
    """faults has the statuses of the next requests of each kind: info, head and bytes."""

    def __init__(self, case: unittest.TestCase, name: str, data: bytes) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.name, self.data, self.states_digest = name, data, True
        self.seen, self.faults, self.fault_headers = [], {}, {}
        self.endpoint = "http://127.0.0.1:%d" % self.server_port
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        case.addCleanup(self.server_close)
        case.addCleanup(self.shutdown)

    def handle_error(self, *_):
        pass

    def kinds(self):
        return [kind for kind, _, _ in self.seen]
