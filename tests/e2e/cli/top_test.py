#!build/venv/bin/python3 -B
"""`biomatch top` in a terminal beside a daemon at work."""
import http.server
import json
import os
import threading
import unittest

import grpc

import support  # noqa: F401
from harness import BUILD, ROOT, run
from screens import Terminal
from served import Client, Served, picture


class TopTest(Served):
    workers = 2

    def top(self, port):
        return Terminal(self, BUILD + "/biomatch", "top", "127.0.0.1:%d" % port)

    def test_shows_the_estate(self):
        self.lane.enrol("ada", picture(self.ada[0]))
        self.lane.verify("ada", picture(self.ada[1]))
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/kiosk"), "biomatch://example/airport/kiosk/7")
        kiosk = Client(self, self.daemon.port, "kiosk")
        terminal = self.top(self.daemon.ops_port())
        terminal.wait_for(r"hall lane connected 1 .*test admin connected 1 ")
        self.assertRegex(terminal.text(), r"deployment example policy test \d\d:\d\d UTC All is well hour ")
        terminal.show(r"Verify p50 [\d.]+ m?s p99 [\d.]+ m?s")
        self.assertRegex(terminal.text(), r"busy prepare 0 of 2 face 0 of 2 .* MATCH 1 NO_MATCH 0 REFER 0 references 1 audit log 3")
        with self.assertRaises(grpc.RpcError):
            kiosk.verify("ada", picture(self.ada[1]))
        terminal.show(r"airport kiosk refusing 1 ")
        for _ in range(21):
            with self.assertRaises(grpc.RpcError):
                kiosk.verify("ada", picture(self.ada[1]))
        terminal.show(r"1 problem warning BiomatchDenied: Endpoints of a class ask ")
        terminal.press("q")
        self.assertEqual(terminal.end(), 0)
        self.assertIn("\x1b[?1049l", terminal.raw)  # the terminal is as it was

    def test_the_daemon_ends(self):
        terminal = self.top(self.daemon.ops_port())
        terminal.wait_for("No travellers since the start at .*test admin connected")
        self.assertEqual(self.daemon.stop(), 0)
        terminal.press(" ")
        terminal.wait_for("no answer: ")
        terminal.press("q")
        self.assertEqual(terminal.end(), 0)

    def test_json(self):
        """For programs, and without a terminal."""
        done = run(BUILD + "/biomatch", "top", "--json", "127.0.0.1:%d" % self.daemon.ops_port())
        self.assertEqual((done.returncode, json.loads(done.stdout)["ready"]), (0, True), done.stderr)
        self.assertEqual(run(BUILD + "/biomatch", "top", "--json", "127.0.0.1:%d" % self.daemon.port).returncode, 5)

    def test_swapped_ports(self):
        """Each port says at once that it is the wrong one."""
        terminal = self.top(self.daemon.port)
        self.assertEqual(terminal.end(), 5)
        self.assertIn("not a biomatchd operators' port", terminal.text())
        done = run(BUILD + "/biomatch", "health", *self.client_options(self.daemon.ops_port(), "lane"))
        self.assertEqual(done.returncode, 5)
        self.assertIn("this port does not speak TLS", done.stderr)

    def test_long_names(self):
        """They are whole where the line has room."""
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/long"), "biomatch://example/station-hall/echannel-departure/7")
        long = Client(self, self.daemon.port, "long")
        with self.assertRaises(grpc.RpcError):
            long.verify("ada", picture(self.ada[1]))
        Terminal(self, BUILD + "/biomatch", "top", "127.0.0.1:%d" % self.daemon.ops_port(), columns=120).wait_for(
            "station-hall echannel-departure connected ")

    def test_refuses(self):
        self.assertEqual(self.daemon.stop(), 0)
        gone = self.top(self.daemon.ops_port())
        self.assertEqual(gone.end(), 5, gone.text())
        bad = Terminal(self, BUILD + "/biomatch", "top", "nonsense")
        self.assertEqual(bad.end(), 2)
        self.assertIn("host:port", bad.text())
        self.assertEqual(run(BUILD + "/biomatch", "top").returncode, 2)  # no terminal

    def test_another_server(self):
        """Nothing but a page of metrics is taken for one."""
        for body, status in ((b"biomatch_connections 1\n", 404), (b"<p>hello</p>\n", 200), (b"", 200), (b"a{ b} } 1 x\n\0{", 200)):
            class Answer(http.server.BaseHTTPRequestHandler):
                def do_GET(self):
                    self.send_response(status)
                    self.end_headers()
                    self.wfile.write(body)

                def log_message(self, *_):
                    pass
            with http.server.HTTPServer(("127.0.0.1", 0), Answer) as server:
                threading.Thread(target=server.serve_forever, daemon=True).start()
                terminal = self.top(server.server_port)
                self.assertEqual(terminal.end(), 5, terminal.text())
                self.assertIn("not a biomatchd operators' port", terminal.text())
                server.shutdown()


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
