#!build/venv/bin/python3 -B
"""Programs use renewed files without a restart: the runbook's table under "When a renewed file is used".

Each case moves to a new CA, so a single file that is not read again fails it.
"""
from __future__ import annotations

import contextlib
import json
import os
import queue
import shutil
import signal
import socket
import socketserver
import ssl
import subprocess
import sys
import threading
import unittest
from typing import Any

from cryptography.hazmat.primitives.asymmetric import rsa

import support  # noqa: F401
from authority import Holder, key_text
from harness import BUILD, ROOT, WAIT, Place, needs, own_port, run, wait_for
from mosip import Gateway, Share, person, seal
from osia import Issuer, Osia, Receiver
from postgres import Postgres
from served import POLICY, read

KINDS = {"server": "server", "admin": "admin", "osia": "register", "mosip": "abis"}


def reload(daemon: Any) -> None:
    before = daemon.events("certificates_taken")
    daemon.process.send_signal(signal.SIGHUP)
    wait_for(lambda: daemon.events("certificates_taken") > before, "the daemon's reload")


def move_to(case: Any, ca: Holder) -> None:
    """The move locks all known endpoints out, so an administrator of the former CA has to confirm it."""
    case.cert("endpoint", case.path("pki/ca"), case.path("former"), "biomatch://example/test/admin/1")
    former = ["--ca=" + shutil.copy(case.path("pki/ca.pem"), case.path("former-ca.pem")), "--cert=" + case.path("former.pem"),
              "--key=" + case.path("former.key"), "--target=127.0.0.1:%d" % case.daemon.port]
    case.write("pki/ca.pem", ca.pem)
    for name, kind in KINDS.items():
        Holder(ca, kind).save(case.path("pki/" + name))
    done = run(BUILD + "/biomatch", "reload", "--confirm", "--force", *former)  # It ends its own connection, too.
    wait_for(lambda: case.daemon.events("certificates_taken"), "the daemon's reload: " + done.stderr)


def serve_tls(case: Place, tls: ssl.SSLContext | None = None) -> ssl.SSLContext:
    """With the server's certificate as it is now."""
    tls = tls or ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(case.path("pki/server.pem"), case.path("pki/server.key"))
    return tls


class DaemonTest(Place):
    policy = POLICY

    def configuration(self, more: str = "") -> str:
        self.officers = own_port(self)
        return super().configuration(more) + "officers:\n  listen: 127.0.0.1:%d\n" % self.officers

    def setUp(self) -> None:
        super().setUp()
        self.daemon = self.start()

    def admits(self, endpoint: Holder) -> bool:
        endpoint.save(self.path("pki/admin"))
        return self.ask(self.daemon, "gallery", "list", "--purpose=office") == 0

    def trust(self, *texts: str) -> None:
        self.write("pki/ca.pem", "".join(texts))
        reload(self.daemon)

    def test_issuing_ca_alone(self) -> None:
        root, other_root = Holder(), Holder()
        gates, printers, ended, partner = Holder(root), Holder(root), Holder(root, days=-1), Holder(other_root)
        move_to(self, gates)
        good, stolen = Holder(gates, "admin"), Holder(gates, "admin")
        self.trust(gates.pem, ended.pem)
        self.assertTrue(self.admits(stolen))
        impostor = Holder(root)
        impostor.name = gates.name
        for issuer in (printers, root, ended, good, impostor):
            self.assertFalse(self.admits(Holder(issuer, "admin")))
        self.trust(gates.pem, gates.revoke(stolen))
        self.assertEqual((self.admits(good), self.admits(stolen)), (True, False))
        # A root in the same file can still revoke its own issuing CA.
        for revoked in ((), (partner,)):
            self.trust(gates.pem, gates.revoke(), partner.chain, partner.revoke(), other_root.revoke(*revoked))
            self.assertEqual(self.admits(Holder(partner, "admin")), not revoked)

    def test_officers_page(self) -> None:
        move_to(self, Holder())
        tls = ssl.create_default_context(cafile=self.path("pki/ca.pem"))
        tls.load_cert_chain(self.path("pki/admin.pem"), self.path("pki/admin.key"))
        tls.set_alpn_protocols(["h2"])
        with tls.wrap_socket(socket.create_connection(("127.0.0.1", self.officers), WAIT), server_hostname="localhost") as browser:
            self.assertTrue(browser.recv(1))

    def test_audit_key(self) -> None:
        """The one file here that needs a restart. The log stays one chain, under both keys."""
        self.assertEqual(self.ask(self.daemon, "audit", "export", self.path("earlier"), "--purpose=office"), 0)
        self.assertEqual(self.daemon.stop(), 0)
        self.cert("audit", self.path("next"))
        os.replace(self.path("next.key"), self.path("audit.key"))
        self.daemon = self.start()
        self.assertEqual(self.ask(self.daemon, "audit", "export", self.path("export"), "--purpose=office"), 0)
        for keys in (["audit"], ["audit", "next"]):
            done = run(BUILD + "/biomatch", "audit", "verify", self.path("export"), *("--public-key=%s.pem" % self.path(key) for key in keys))
            self.assertEqual(done.returncode == 0, "next" in keys, done.stdout + done.stderr)

    def check_client(self, *command: str) -> None:
        """The program calls for each line of its input. Nothing listens at the office's proxy."""
        proxy = "http://127.0.0.1:%d" % own_port(self)
        environment = {"PATH": os.environ["PATH"], "http_proxy": proxy, "https_proxy": proxy, "PYTHONPATH": ROOT + "/clients/python",
                       "NODE_PATH": ROOT + "/build/node/node_modules"}
        files = [self.path("pki/" + name) for name in ("ca.pem", "admin.pem", "admin.key")]
        with subprocess.Popen([*command, "localhost:%d" % self.daemon.port, *files], env=environment, cwd=ROOT, text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
            for change in (lambda: None, lambda: self.write("pki/admin.key", key_text(Holder().key)), lambda: move_to(self, Holder())):
                change()
                wait_for(self.has_dropped_strangers, "the end of the former CA's connections")
                print(file=client.stdin, flush=True)
                self.assertEqual(client.stdout.readline(), "answered\n")
        self.assertEqual(client.returncode, 0)

    def has_dropped_strangers(self) -> bool:
        return not self.daemon.events("certificates_taken") or not self.daemon.metrics()["biomatch_connections"]

    def test_python_client(self) -> None:
        self.check_client(sys.executable, "-Bc", """import sys, biomatch
with biomatch.Client(*sys.argv[1:], one_try=60, all_tries=60) as client:
    for _ in sys.stdin:
        client.ListGalleries(purpose="office")
        print("answered", flush=True)""")

    @needs("node")
    def test_node_client(self) -> None:
        self.check_client("node", "-e", """const [target, ca, cert, key] = process.argv.slice(1);
const client = new (require('./clients/node').Client)(target, { ca, cert, key, oneTry: 60000, allTries: 60000 });
process.stdin.on('data', () => client.ListGalleries({ purpose: 'office' }).then(() => console.log('answered')))
  .on('end', () => client.close());""")


@needs("postgres")
class SharedLogTest(Place):
    """The daemon and PostgreSQL each check the other's certificate."""

    policy = POLICY

    def configuration(self, more: str = "") -> str:
        self.port = own_port(self)
        conninfo = "host=127.0.0.1 port=%d user=postgres sslmode=verify-ca sslrootcert=%s sslcert=%s sslkey=%s" % (
            self.port, self.path("log-ca.pem"), self.path("log.pem"), self.path("log.key"))
        return super().configuration(more).replace(
            "store:\n", "store:\n  log: postgresql\n  postgresql:\n    conninfo: %s\n    node: hall-1\n    dated_key: dated.key\n" % conninfo)

    def move_log(self, postgres: Postgres) -> None:
        ca, data = Holder(), postgres.dir + "/primary/"
        self.write("log-ca.pem", ca.pem)
        Holder(ca, "node").save(self.path("log"))
        Holder(ca, "server").save(data + "server")
        shutil.copy(self.path("log-ca.pem"), data)
        for name in ("server.pem", "server.key", "log-ca.pem"):
            os.chown(data + name, os.stat(data).st_uid, -1)
        postgres.kill("primary")
        postgres.start("primary")

    def test_conninfo(self) -> None:
        postgres = Postgres(self)
        for setting in ("ssl = on", "ssl_cert_file = 'server.pem'", "ssl_ca_file = 'log-ca.pem'", "listen_addresses = '127.0.0.1'",
                        "port = %d" % self.port):
            postgres.ask("ALTER SYSTEM SET " + setting)
        self.write(postgres.dir + "/primary/pg_hba.conf", "local replication all trust\nhostssl all all 127.0.0.1/32 trust clientcert=verify-ca\n")
        postgres.set("wal_retrieve_retry_interval", "100ms", "standby")
        postgres.set("primary_conninfo", "host=%s port=%d user=postgres application_name=standby" % (postgres.dir, self.port), "standby")
        self.move_log(postgres)
        wait_for(lambda: not run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--log-init").returncode, "the log")
        daemon = self.start()
        wait_for(lambda: not self.ask(daemon, "gallery", "create", "before", "--purpose=office", "--request-id=1"), "a write")
        self.move_log(postgres)
        wait_for(lambda: not self.ask(daemon, "gallery", "create", "after", "--purpose=office", "--request-id=2"), "a write with the new files")

    def test_the_end_of_a_standbys_certificate_is_listed(self) -> None:
        postgres, ca, ports = Postgres(self), Holder(days=300), {"primary": self.port, "standby": own_port(self)}
        self.write("log-ca.pem", ca.pem)
        Holder(ca, "node", 101).save(self.path("log"))
        postgres.set("wal_retrieve_retry_interval", "100ms", "standby")
        postgres.set("primary_conninfo", "host=%s port=%d user=postgres application_name=standby" % (postgres.dir, self.port), "standby")
        for server, days in ("primary", 400), ("standby", 21):
            data = os.path.join(postgres.dir, server)
            Holder(ca, "server", days).save(data + "/server")
            for name in "/server.pem", "/server.key":
                os.chown(data + name, os.stat(data).st_uid, -1)
            for setting in "ssl = on", "ssl_cert_file = 'server.pem'", "listen_addresses = '127.0.0.1'", "port = %d" % ports[server]:
                postgres.ask("ALTER SYSTEM SET " + setting, server)
            postgres.kill(server)
            postgres.start(server)
        one, both = "host=127.0.0.1 port=%d" % self.port, "host=127.0.0.1,127.0.0.1 port=%(primary)d,%(standby)d" % ports
        self.write("biomatchd.yaml", read(self.path("biomatchd.yaml")).decode().replace(one, both))
        wait_for(lambda: not run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--log-init").returncode, "the log")
        daemon = self.start()

        def listed() -> dict[str, int]:
            return {end["name"]: round(end["days"], -1) for end in json.loads(daemon.page("/status")[1])["ends"] if end["what"] == "postgresql"}
        wait_for(lambda: len(listed()) == 3, "all certificates")
        self.assertEqual(listed(), {"at 127.0.0.1:%(primary)d" % ports: 300, "at 127.0.0.1:%(standby)d" % ports: 20, "for this node (sslcert)": 100})


class OsiaTest(Osia):
    """Its connections to the service are those of the C library."""

    def osia_configuration(self) -> str:
        self.receiver = Receiver(self, tls=serve_tls(self))
        os.mkdir(self.path("tasks"))
        self.cert("key", self.path("tasks.key"))
        text = super().osia_configuration().replace("server:\n", "server:\n  client_ca: pki/ca.pem\n")
        return text + "callbacks:\n  allow: %s\n  path: tasks\n  key: tasks.key\n  ca: pki/ca.pem\n" % self.receiver.url

    def show(self, ca: str, name: str = "admin") -> None:
        self.tls = ssl.create_default_context(cadata=ca)
        self.tls.load_cert_chain(self.path("pki/%s.pem" % name), self.path("pki/%s.key" % name))

    def check_served(self) -> None:
        calls = len(self.receiver.calls)
        self.assertEqual(self.ask("GET", "galleries/people", callback=self.receiver.url).status, 202)
        self.assertEqual(self.receiver.wait(calls + 1)[4], [])

    def reload_with_new_issuer(self, event: str) -> None:
        self.issuer = Issuer()
        self.write("jwks.json", json.dumps(self.issuer.jwks()))
        self.gateway.send_signal(signal.SIGHUP)
        wait_for(lambda: event in self.osia_log(), event)

    def test_every_file(self) -> None:
        self.tls.load_cert_chain(self.path("pki/admin.pem"), self.path("pki/admin.key"))
        self.check_served()
        # Half of a renewal: the former files stay in use, and the key set is not held back.
        for name in ("osia", "server"):
            self.write("pki/%s.key" % name, key_text(Holder().key))
            done = run(*self.gateway.args, "--check-config")
            self.assertEqual(done.returncode, 78)
            self.assertIn(name + ".key", done.stderr)
        self.reload_with_new_issuer("osia_reload_failed")
        self.check_served()
        root = Holder()
        move_to(self, Holder(root))
        serve_tls(self, self.receiver.server.socket.context)
        self.reload_with_new_issuer("osia_reloaded")
        self.show(root.pem)
        self.check_served()
        Holder(Holder(root), "admin").save(self.path("pki/printer"))
        self.show(root.pem, "printer")
        with self.assertRaises(OSError):
            self.ask("GET", "galleries")


class TlsBroker(socketserver.ThreadingTCPServer):
    """Enough of STOMP for one gateway, over TLS. It stands for the registration processor, too."""

    daemon_threads = True

    def __init__(self, case: Place) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.case, self.port, self.accepted = case, self.server_address[1], queue.Queue()
        self.connection: Any = None
        threading.Thread(target=self.serve_forever).start()
        case.addCleanup(self.server_close)
        case.addCleanup(self.shutdown)

    def finish_request(self, request: socket.socket, _: Any) -> None:
        with contextlib.suppress(OSError):
            request.settimeout(WAIT)
            self.connection = serve_tls(self.case).wrap_socket(request, server_side=True)
            greeting = self.read("CONNECT")
            self.connection.sendall(b"CONNECTED\nversion:1.2\n\n\0")
            self.accepted.put(greeting)

    def read(self, command: str) -> str:
        frame = b""
        while byte := self.connection.recv(1):
            if byte == b"\0" and frame.decode().lstrip().startswith(command):
                return frame.decode()
            frame = b"" if byte == b"\0" else frame + byte
        raise ConnectionError("the gateway has left")

    def send(self, text: str) -> None:
        self.connection.sendall(b"MESSAGE\nack:1\n\n%s\0" % text.encode())

    def receive(self) -> tuple[Any, None]:
        return json.loads(self.read("SEND").split("\n\n")[-1]), None


class MosipTest(Gateway):
    def renew_secrets(self, word: str, *keys: Any) -> None:
        self.write("password", "broker-%s\n" % word)
        self.write("secret", word + "\n")
        self.write("partner.key", "".join(map(key_text, keys)))
        self.share.login, self.share.token = {"appId": "regproc", "clientId": "mosip-abis-client", "secretKey": word}, word

    def inserts(self, key: Any) -> bool:
        url = self.share.put(seal(key, person(self.ada[0]), True))
        return self.ask("insert", referenceId=url[-32:], referenceURL=url)["returnValue"] == "1"

    def test_every_file(self) -> None:
        old, new = (rsa.generate_private_key(65537, 2048) for _ in range(2))
        self.share = Share(self)
        self.broker = self.processor = TlsBroker(self)
        self.renew_secrets("first", old)
        self.write("mosip.yaml", self.mosip_configuration()
                   .replace("broker:\n", "broker:\n  tls: true\n  ca: pki/ca.pem\n  user: abis\n  password: password\n")
                   .replace("datashare:\n", "datashare:\n  key: partner.key\n  secret: secret\n  login: %s\n" % self.share.url)
                   .replace("service:\n", "service:\n  connections: 1\n"))
        self.start_gateway()
        self.addCleanup(lambda: self.broker.connection.close())
        self.assertIn("passcode:broker-first\n", self.broker.accepted.get(timeout=WAIT))
        self.assertTrue(self.inserts(old))
        gates = Holder(Holder())
        move_to(self, gates)
        serve_tls(self, self.share.server.socket.context)
        self.renew_secrets("second", new, old)
        self.broker.connection.close()
        self.assertIn("passcode:broker-second\n", self.broker.accepted.get(timeout=WAIT))
        self.assertEqual((self.inserts(new), self.inserts(old)), (True, True))
        # Neither a damaged key nor an expired certificate replaces a good one.
        self.write("partner.key", "damaged")
        Holder(gates, "abis", days=-1).save(self.path("pki/mosip"))
        self.assertTrue(self.inserts(new))
        self.assertIn("mosip_reload_failed", self.mosip_log())
        self.assertIn("datashare.key", run(BUILD + "/biomatch-mosip", "--check-config", "--config", self.path("mosip.yaml")).stderr)
        self.renew_secrets("second", new)
        self.assertFalse(self.inserts(old))


if __name__ == "__main__":
    unittest.main(verbosity=2)
