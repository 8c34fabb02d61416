#!build/venv/bin/python3 -B
# Build: release
"""OSIA's ABIS interface as a client of HTTPS and JSON sees it: the real gateway before the real daemon."""
import base64
import concurrent.futures
import contextlib
import gzip
import json
import os
import signal
import socket
import ssl
import threading
import time
import unittest

import support  # noqa: F401
from harness import BUILD, WAIT, in_memory, needs, preloaded, run, wait_for
from messages import common, enrolment
from osia import Issuer, Osia, Receiver
from scans import scan
from served import GROUP, read


class OsiaTest(Osia):
    workers = 2

    def test_main_job(self):
        made = self.ask("POST", "persons/ada/encounters/first", self.encounter(self.ada[0]))
        self.assertEqual((made.status, made.json), (200, {"personId": "ada", "encounterId": "first"}))
        read = self.ask("GET", "persons/ada/encounters/first")
        self.assertEqual(read.status, 200)
        self.assertEqual((read.json["encounterId"], read.json["status"], read.json["galleries"]),
                         ("first", "ACTIVE", ["people"]))
        self.assertNotIn("image", read.json["biometricData"][0])
        found = self.ask("POST", "identify/ALL", {"filter": {}, "biometricData": self.face(self.ada[1])})
        self.assertEqual([(c["personId"], c["rank"]) for c in found.json], [("ada", 1)])
        nobody = self.ask("POST", "identify/people", {"filter": {}, "biometricData": self.face(self.strangers[0])})
        self.assertEqual((nobody.status, nobody.json), (200, []))
        for picture, decision in ((self.ada[1], True), (self.strangers[0], False)):
            verified = self.ask("POST", "verify/people/ada", {"biometricData": self.face(picture)})
            self.assertEqual((verified.status, verified.json["decision"]), (200, decision))
        self.assertEqual(self.ask("DELETE", "persons/ada/encounters/first").status, 204)
        self.assertEqual(self.ask("GET", "persons/ada/encounters/first").status, 404)

    def test_a_restored_service_blames_no_request(self):
        self.key_pair("backup")
        self.offline("--backup=" + self.path("night"), "--key=" + self.path("backup.pub"))
        self.end_gateway(self.gateway)
        self.assertEqual(self.daemon.stop(), 0)
        self.empty_store()
        self.offline("--restore=" + self.path("night"), "--key=" + self.path("backup.key"))
        self.daemon = self.start()
        self.write("osia.yaml", self.osia_configuration())
        self.gateway = self.start_gateway()
        for path, body in (("persons/ada/encounters", self.encounter(self.ada[0])), ("verify/people/ada", {"biometricData": self.face(self.ada[1])}),
                           ("identify/ALL", {"filter": {}, "biometricData": self.face(self.ada[1])})):
            answer = self.ask("POST", path, body)
            self.assertEqual((answer.status, answer.reason), (500, "REPLAY_DUE"), path)

    def test_an_uncompressed_scan(self):
        self.assertEqual(self.ask("POST", "persons/ada/encounters", self.encounter(self.ada[0])).status, 200)
        verified = self.ask("POST", "verify/people/ada", {"biometricData": self.face(scan(self.ada[1], "TIFF"))})
        self.assertEqual((verified.status, verified.json.get("decision")), (200, True))

    def test_encodings_of_a_body(self):
        face = [{"biometricType": "FACE", "image": base64.encodebytes(self.ada[0]).decode().replace("\n", "\r\n")}]
        text = json.dumps(self.encounter(biometricData=face))
        for encoding in ("utf-8-sig", "utf-16"):
            self.assertEqual(self.ask("POST", "persons/ada/encounters", text.encode(encoding)).status, 200, encoding)
        escaped = text.replace("/", "\\/").replace("+", "\\u002B").replace("=", "\\u003d")
        self.assertEqual(self.ask("POST", "persons/ada/encounters", escaped.encode()).status, 200)
        self.assertIn("line 1, column %d" % (len(text) + 1), self.ask("POST", "persons", text.encode() + b"]").json["message"])
        unmarked, named = text.encode("utf-16-be"), {"Content-Type": "application/json; charset=UTF-16BE"}
        self.assertEqual(self.ask("POST", "persons/ada/encounters", unmarked, headers=named).status, 200)
        self.assertIn("charset in Content-Type", self.ask("POST", "persons/ada/encounters", unmarked).json["message"])
        packed = self.ask("POST", "persons", gzip.compress(text.encode()), headers={"Content-Encoding": "gzip"})
        self.assertIn("send it uncompressed", packed.json["message"])

    @needs("root", "release")
    def test_bodies_are_wiped(self):
        text = json.dumps(self.encounter(self.ada[0])).encode()
        secrets = [text[at:at + 64] for at in range(1000, len(text) - 100, 2000)]
        with self.connect() as unfinished:
            unfinished.request("POST", "/v1/persons", text, {"Content-Length": "999999"})
            wait_for(lambda: in_memory(self.gateway, *secrets), "the search to find an unfinished request")
        for body, status in ((text, 200), (text.replace(b"/", b"\\/"), 200), (text + b"]", 400)):
            self.assertEqual(self.ask("POST", "persons/ada/encounters", body).status, status)
        wait_for(lambda: not in_memory(self.gateway, *secrets), "the bodies to be wiped")

    def test_searches_and_templates(self):
        for person, picture in (("ada", self.ada[0]), ("again", self.ada[1]), ("other", self.strangers[0])):
            made = self.ask("POST", "persons/%s/encounters/e" % person, self.encounter(
                picture, galleries=["people", "others"]))
            self.assertEqual(made.status, 200, made.data)
        for path in ("identify/people/ada", "identify/ALL/ada/encounters/e"):
            found = self.ask("POST", path, {})
            self.assertEqual([c["personId"] for c in found.json], ["again"], path)
        both = self.ask("POST", "identify/ALL", {"filter": {"encounterType": ["arrival"]}, "biometricData": self.face(
            self.ada[0])}).json
        self.assertEqual([(c["personId"], c["rank"], len(c["scores"])) for c in both], [("ada", 1, 2), ("again", 2, 2)])
        best = self.ask("POST", "identify/ALL", {"filter": {}, "biometricData": self.face(self.ada[0])}, maxNbCand=1)
        self.assertEqual([c["personId"] for c in best.json], ["ada"])
        self.assertEqual(self.ask("POST", "identify/none", {"filter": {}, "biometricData": self.face(
            self.ada[0])}).status, 404)
        template = self.ask("GET", "persons/ada/encounters/e/templates").json
        self.assertTrue(self.ask("POST", "verify/people/again", {"biometricData": template}).json["decision"])
        for other, decision in ((self.ada[1], True), (self.strangers[0], False)):
            self.assertEqual(self.ask("POST", "verify", {"biometricData1": self.face(self.ada[0]), "biometricData2": self.face(
                other)}).json["decision"], decision)
        group = self.ask("POST", "verify/people/ada", {"biometricData": self.face(read(GROUP))})
        self.assertEqual((group.status, group.json, group.reason), (200, {"decision": False}, "SEVERAL_FACES"))
        burst = self.ask("POST", "verify/people/ada", {"biometricData": self.face(*self.ada)})
        self.assertTrue(burst.json["decision"])

        self.assertEqual(self.ask("GET", "galleries").json, ["people", "others"])
        listed = [{"personId": p, "encounterId": "e"} for p in ("ada", "again", "other")]
        whole = self.ask("GET", "galleries/people").json
        self.assertCountEqual(whole, listed)
        self.assertEqual(self.ask("GET", "galleries/people", offset=1, limit=1).json, whole[1:2])
        self.assertEqual(len(self.ask("GET", "galleries/ALL").json), 6)
        csv = self.ask("GET", "galleries/people", headers={"Accept": "text/csv"})
        self.assertEqual(csv.headers["Content-Type"].split(";")[0], "text/csv")
        self.assertEqual(csv.data.decode().splitlines(), ["personId,encounterId"] + [e["personId"] + ",e" for e in whole])

    def test_mistakes_are_named(self):
        self.assertEqual(self.ask("POST", "persons/=1/encounters/e", self.encounter(self.ada[0])).status, 200)
        self.assertIn(b"\n'=1,e", self.ask("GET", "galleries/people", headers={"Accept": "text/csv"}).data)
        early = self.encounter(self.ada[0])
        early["biometricData"][0]["captureDate"] = "26-01-31T00:00:00Z"
        for path, body, said in (
                ("identify/people", {"filter": {"encounterType": "Arrival"}, "biometricData": self.face(self.ada[0])}, b"did you mean"),
                ("persons/a%0D/encounters/e", self.encounter(self.ada[0]), b"carriage return"),
                ("persons/a/encounters/e", early, b"captureDate"), ("identify/people", b'{"a": 1,\n}', b"line 2")):
            answer = self.ask("POST", path, body)
            self.assertEqual((answer.status, said in answer.data), (400, True), answer.data)
        with open(self.path("osia.yaml"), encoding="utf-8") as file:
            self.write("osia.yaml", file.read().replace("people", "People"))
        self.assertIn("lower case", run(*self.gateway.args, "--check-config").stderr)

    def test_long_gallery(self):
        """More subjects than the service lists at once, read in parts."""
        template = common.Probe(template=self.lane.extract(self.ada[0]))
        names = {"subject %d" % i for i in range(1100)}
        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            for made in pool.map(lambda name: self.lane.enrol(name, template), names):
                self.assertEqual(made.outcome, enrolment.ENROL_OUTCOME_CREATED)
        whole = [e["personId"] for e in self.ask("GET", "galleries/people", limit=2000).json]
        self.assertEqual((len(whole), set(whole)), (1100, names))
        for start in [*range(0, 1200, 300), 1050, 50]:
            part = self.ask("GET", "galleries/people", offset=start, limit=300).json
            self.assertEqual([e["personId"] for e in part], whole[start:start + 300], start)

    def test_many_at_once(self):
        """One client with all connections, each of which takes several requests."""
        statuses = []

        def ask():
            with self.connect() as connection:
                for _ in range(3):
                    connection.request("GET", "/v1/persons/nobody/encounters?transactionId=1", headers={
                        "Authorization": "Bearer " + self.issuer.token()})
                    reply = connection.getresponse()
                    statuses.append((reply.status, reply.read()))

        clients = [threading.Thread(target=ask) for _ in range(40)]
        for client in clients:
            client.start()
        for client in clients:
            client.join()
        self.assertEqual(statuses, [(404, b"")] * 120)

    def test_stop_on_a_busy_machine(self):
        self.end_gateway(self.gateway)
        gateway = self.start_gateway(**preloaded(BUILD + "/tests/e2e/slow_close.so"), MALLOC_PERTURB_="165")
        gateway.terminate()
        self.assertEqual(gateway.wait(WAIT), 0, self.osia_log())
        self.assertIn("slow_close", self.osia_log(), "the gateway has stopped without the pause")

    def test_tokens(self):
        for algorithm in ("RS256", "ES256"):
            self.assertEqual(self.ask("GET", "galleries", token=self.issuer.token(algorithm)).status, 200)
        for status, token in ((401, self.issuer.token(exp=1)), (401, self.issuer.token(exp=None)),
                              (401, self.issuer.token(nbf=1 << 40)), (401, self.issuer.token(iss="other")),
                              (401, self.issuer.token(aud="other")), (401, self.issuer.token()[:-8] + "AAAAAAAA"),
                              (401, self.issuer.token(header={"alg": "none"})), (401, "x"),
                              (401, self.issuer.token(header={"alg": "HS256", "kid": "e"})),
                              (401, self.issuer.token(header={"alg": "ES256", "crit": ["x"], "x": 1})),
                              (403, self.issuer.token(scope="abis.verify")), (200, self.issuer.token(
                                  aud=["other", "abis"], scope=None, scp=["abis.gallery.read"]))):
            self.assertEqual(self.ask("GET", "galleries", token=token).status, status, token)


class OldRegisterTest(Osia):
    """A register that is imported may have several people under one id."""

    policy = Osia.policy + "    faces_differ: store\n"

    def test_another_face_is_stored_with_a_warning(self):
        answers = [self.ask("POST", "persons/ada/encounters", self.encounter(data)) for data in (self.ada[0], self.strangers[0])]
        self.assertEqual([(answer.status, answer.reason or "") for answer in answers], [(200, ""), (200, "FACES_DIFFER")])

    def ids(self, person):
        answer = self.ask("GET", "persons/%s/encounters" % person)
        return {e["encounterId"]: e["galleries"] for e in answer.json} if answer.status == 200 else answer.status

    def test_encounters(self):
        made = self.ask("POST", "persons", self.encounter(self.ada[0], galleries=["people", "others"]), transactionId="t1")
        person, first = made.json["personId"], made.json["encounterId"]
        self.assertEqual(self.ids(person), {first: ["people", "others"]})
        again = self.ask("POST", "persons", self.encounter(self.ada[0], galleries=["people", "others"]), transactionId="t1")
        self.assertEqual(again.json, made.json)
        other = self.ask("POST", "persons", self.encounter(self.ada[1], galleries=["people", "others"]), transactionId="t1")
        self.assertEqual((other.status, other.reason), (400, "REQUEST_ID_REUSED"))
        second = self.ask("POST", "persons/%s/encounters" % person, self.encounter(
            self.ada[1], galleries=["others"])).json["encounterId"]
        self.assertEqual(self.ids(person), {first: ["people", "others"], second: ["others"]})
        for galleries in (["people"], ["others"], ["others", "people"]):
            made = self.ask("POST", "persons/%s/encounters/%s" % (person, first), self.encounter(
                self.ada[0], galleries=galleries))
            self.assertEqual((made.status, made.reason, made.data), (409, "ALREADY_EXISTS", b""))
        made = self.ask("POST", "persons/%s/encounters/%s" % (person, second), self.encounter(self.ada[0]))
        self.assertEqual(made.status, 409)

        self.assertEqual(self.ask("PUT", "persons/%s/encounters/%s/galleries" % (person, first), ["people"]).status, 204)
        self.assertEqual(self.ids(person), {first: ["people"], second: ["others"]})
        updated = self.ask("PUT", "persons/%s/encounters/%s" % (person, first), self.encounter(
            self.strangers[0], galleries=["others"]))
        self.assertEqual((updated.status, updated.json), (200, {"personId": person, "encounterId": first}))
        self.assertEqual(self.ids(person), {first: ["others"], second: ["others"]})
        self.assertTrue(self.ask("POST", "verify/ALL/" + person, {
            "biometricData": self.face(self.strangers[0])}).json["decision"])
        self.assertEqual(self.ask("PUT", "persons/%s/encounters/%s/status" % (person, first), status="INACTIVE").status, 204)
        self.assertEqual(self.ask("GET", "persons/%s/encounters/%s" % (person, first)).json["status"], "INACTIVE")
        self.assertFalse(self.ask("POST", "verify/ALL/" + person, {
            "biometricData": self.face(self.strangers[0])}).json["decision"])

        self.ask("POST", "persons/bea/encounters/" + second, self.encounter(self.strangers[1], galleries=["others"]))
        self.assertEqual(self.ask("POST", "persons/bea/merge/" + person).status, 409)
        self.assertEqual(self.ask("POST", "persons/bea/move/%s/encounters/%s" % (person, second)).status, 409)
        self.assertEqual(self.ask("POST", "persons/bea/move/%s/encounters/%s" % (person, first)).status, 204)
        self.assertEqual(self.ids(person), {second: ["others"]})
        self.assertEqual(self.ask("POST", "persons/carl/merge/bea", transactionId="m").status, 204)
        self.assertEqual(self.ask("POST", "persons/carl/merge/bea", transactionId="m").status, 204)
        self.assertEqual(self.ids("carl"), {first: ["others"], second: ["others"]})
        self.assertEqual(self.ids("bea"), 404)
        self.assertEqual(self.ask("DELETE", "persons/carl", transactionId="d").status, 204)
        self.assertEqual(self.ask("DELETE", "persons/carl", transactionId="d").status, 204)
        self.assertEqual(self.ask("DELETE", "persons/carl").status, 404)


class OnePersonTest(Osia):
    policy = Osia.policy + "    supersede: true\n"

    def test_another_face_and_a_late_capture_are_refused(self):
        def send(method, path, *pictures, **more):
            answer = self.ask(method, "persons/" + path, self.encounter(*pictures, **more) if pictures else None)
            return answer.status, answer.reason
        self.assertEqual(self.ask_for(self.daemon, "gallery", "ids", "others", "--pattern=[0-9]+", "--purpose=office").returncode, 0)
        self.assertEqual((send("POST", "ada/encounters/1", self.ada[0])[0], send("POST", "bea/encounters/2", self.strangers[0])[0]), (200, 200))
        self.assertEqual(send("POST", "ada/encounters/3", self.strangers[0]), (400, "FACES_DIFFER"))
        self.assertEqual(send("PUT", "ada/encounters/1", self.strangers[0]), (400, "FACES_DIFFER"))
        self.assertEqual(send("POST", "ada/merge/bea"), (403, "FACES_DIFFER"))
        self.assertEqual(send("POST", "ada/move/bea/encounters/2"), (403, "FACES_DIFFER"))
        late = [{**self.face(self.ada[1])[0], "captureDate": "2020-01-01T00:00:00Z"}]
        self.assertEqual(send("POST", "ada/encounters/4", self.ada[1], biometricData=late), (400, "NEWER_CAPTURE"))
        self.assertEqual(send("POST", "ada/encounters/5", self.ada[1], galleries=["others"]), (400, "ID_PATTERN"))
        self.assertEqual([one["encounterId"] for one in self.ask("GET", "persons/ada/encounters").json], ["1"])


class PeersTest(Osia):
    def test_key_set_of_a_provider(self):
        """Keycloak and others also publish keys for encryption, and of types that are not used here."""
        stranger = Issuer()
        others = [{**stranger.jwks()["keys"][0], "use": "enc", "alg": "RSA-OAEP"},
                  {"kty": "OKP", "kid": "edwards", "crv": "Ed25519", "x": "A" * 43}, {"kty": "AKP", "alg": "ML-DSA-44", "pub": "AA"},
                  {"kty": "EC", "crv": "P-384", "x": "A" * 64, "y": "A" * 64}, {"kty": "oct", "k": "AAAA"}] * 8
        self.write("jwks.json", json.dumps({"keys": others}))
        done = run(*self.gateway.args, "--check-config")
        self.assertEqual(done.returncode, 78)
        self.assertIn("has no signing key", done.stderr)
        self.issuer = Issuer()
        self.write("jwks.json", "\ufeff" + json.dumps({"keys": others + self.issuer.jwks()["keys"]}))
        self.assertEqual(run(*self.gateway.args, "--check-config").returncode, 0)
        self.gateway.send_signal(signal.SIGHUP)
        wait_for(lambda: "osia_reloaded" in self.osia_log(), "the new keys")
        self.assertRegex(self.osia_log(), "osia_key_skipped.*edwards")
        self.assertEqual([self.ask("GET", "galleries", token=by.token("RS256")).status for by in (self.issuer, stranger)], [200, 401])

    def test_what_the_contract_allows(self):
        unset, hashed = {"encryption": None, "integrity": []}, {"integrity": [{"scope": "$", "alg": "SHA256", "hash": "AAAA"}]}
        profile, portrait = self.face(self.strangers[0], self.ada[0])
        faces = [{**profile, "biometricSubType": "LEFT_PROFILE"}, {**portrait, **unset, "captureDate": "2020-05-21t12:00:00z"}]
        made = self.ask("POST", "persons/ada/encounters/e", self.encounter(biometricData=faces, **unset))
        self.assertEqual(made.status, 200, made.data)
        self.assertTrue(self.ask("POST", "verify/people/ada", {"biometricData": self.face(self.ada[1])}).json["decision"])
        for path, status in (("people/ada", 200), ("people/ada/encounters/e", 200), ("people", 400)):
            self.assertEqual(self.ask("POST", "identify/" + path).status, status)
        for path, body in (("persons", self.encounter(self.ada[0], **hashed)),
                           ("verify/people/ada", {"biometricData": [portrait], **hashed}),
                           ("verify/people/ada", {"biometricData": [{**portrait, **hashed}]})):
            self.assertIn("integrity is not checked", self.ask("POST", path, body).json["message"])
        listed = self.ask("GET", "galleries/people", headers={"Accept": "application/json;q=0.5, text/csv"})
        self.assertEqual(listed.headers.get_content_type(), "text/csv")


class OlderClientsTest(Osia):
    def test_tls_1_2(self):
        self.tls.maximum_version = ssl.TLSVersion.TLSv1_2
        with self.assertRaises(OSError):
            self.ask("GET", "galleries")
        wait_for(lambda: "set server.min_tls to 1.2" in self.osia_log(), "the option's name in the log")
        self.end_gateway(self.gateway)
        self.write("osia.yaml", self.osia_configuration().replace("server:\n", "server:\n  min_tls: 1.2\n", 1))
        self.start_gateway()
        self.assertEqual(self.ask("GET", "galleries").status, 200)
        self.tls.set_ciphers("ALL:!AESGCM:!CHACHA20")
        with self.assertRaises(OSError):
            self.ask("GET", "galleries")


class CallbackTest(Osia):
    def osia_configuration(self):
        self.receiver = Receiver(self)
        os.mkdir(self.path("tasks"))
        self.cert("key", self.path("tasks.key"))
        return super().osia_configuration() + (
            "callbacks:\n  allow: %s\n  path: tasks\n  key: tasks.key\n  attempts: 2\n  interval: 100ms\n" % self.receiver.url)

    def state(self, task):
        answer = self.ask("GET", "tasks/%s/status" % task)
        return answer.json if answer.status == 200 else answer.status

    def promise(self, method, path, *body, url="result?a=b%20c", **query):
        answer = self.ask(method, path, *body, callback=self.receiver.url + url, **query)
        self.assertEqual(answer.status, 202, answer.data)
        return answer.json["taskId"]

    def test_results(self):
        task = self.promise("POST", "persons/ada/encounters/e", self.encounter(self.ada[0]), transactionId="a&b")
        self.assertEqual(self.receiver.wait(1), (
            "/osia/result", {"a": "b c", "transactionId": "a&b", "taskId": task}, "application/json", None,
            {"personId": "ada", "encounterId": "e"}))
        wait_for(lambda: self.state(task) == "COMPLETED", "the task's end")
        self.assertEqual(self.ask("POST", "tasks/%s/redeliver" % task).status, 404)
        self.promise("DELETE", "persons/ada")
        self.assertEqual(self.receiver.wait(2)[2:], ("application/json", None, "OK"))
        self.promise("DELETE", "persons/ada")
        kind, reason, body = self.receiver.wait(3)[2:]
        self.assertEqual((kind, reason, body["code"]), ("application/error+json", "NO_REFERENCE", 404))
        wait_for(lambda: 'biomatch_osia_tasks{state="COMPLETED"} 3' in self.osia_metrics(), "the last callback's end")

    def test_other_addresses(self):
        port = self.receiver.server.server_port
        for callback in ("http://127.0.0.1:%d/osiax" % port, "http://127.0.0.1:%d/osia/../x" % port,
                         "http://127.0.0.1:%d/osia/%%2e%%2e/x" % port, "http://127.0.0.1:%d/osia/" % (port ^ 1),
                         "https://127.0.0.1:%d/osia/" % port, "http://localhost:%d/osia/" % port,
                         "http://a@127.0.0.1:%d/osia/" % port, "http://127.0.0.1:%d@example.org/osia/" % port, "file:///osia/", "x"):
            self.assertEqual(self.ask("GET", "galleries", callback=callback).reason, "CALLBACK_DENIED", callback)
        self.assertEqual(self.receiver.calls, [])

    def test_failures_and_restarts(self):
        self.receiver.statuses = [500, 500]
        task = self.promise("GET", "galleries")
        self.receiver.wait(2)
        wait_for(lambda: self.state(task) == "RESPONSE_ERROR", "the last attempt")
        self.end_gateway(self.gateway)
        self.gateway = self.start_gateway()
        self.assertEqual(self.state(task), "RESPONSE_ERROR")
        self.assertEqual(self.ask("POST", "tasks/%s/redeliver" % task).status, 204)
        self.assertEqual(self.receiver.wait(3)[4], ["people", "others"])
        wait_for(lambda: self.state(task) == "COMPLETED", "the task's end")

    def test_killed(self):
        """What was promised is answered, even if the gateway dies while the service works."""
        self.daemon.process.send_signal(signal.SIGSTOP)
        try:
            task = self.promise("GET", "persons/ada/encounters")
            self.assertEqual(self.state(task), "PENDING")
        finally:
            self.gateway.kill()
            self.gateway.wait(WAIT)
            self.daemon.process.send_signal(signal.SIGCONT)
        self.gateway = self.start_gateway()
        kind, reason, body = self.receiver.wait(1)[2:]
        self.assertEqual((kind, reason, body["code"]), ("application/error+json", "INTERRUPTED", 500))
        self.assertEqual(self.receiver.calls[0][1]["taskId"], task)


class LimitsTest(Osia):
    """What a client sends, or does not send, takes a bounded time and room, and no other client suffers."""

    def osia_configuration(self):
        return super().osia_configuration().replace("server:\n", "server:\n  request: 2s\n  max_connections: 2\n")

    def raw(self, data=b"", tls=True):
        connection = socket.create_connection(("localhost", self.port), WAIT)
        if tls:
            connection = self.tls.wrap_socket(connection, server_hostname="localhost")
        self.addCleanup(connection.close)
        connection.sendall(data)
        return connection

    def answer(self, data):
        with self.raw(data) as connection:
            return connection.recv(12)

    def head(self, *lines):
        return "\r\n".join(["POST /v1/verify?transactionId=1 HTTP/1.1", "Host: localhost", "Authorization: Bearer "
                            + self.issuer.token(), *lines, "", ""]).encode()

    def test_slow_clients(self):
        silent, slow = self.raw(tls=False), self.raw(self.head("Content-Length: 1000"))
        # Both places are taken. This one waits for a place, which it gets although the slow client never pauses.
        answers = []
        waiting = threading.Thread(target=lambda: answers.append(self.ask("GET", "galleries").status))
        waiting.start()
        with self.assertRaises(OSError):
            while True:
                slow.sendall(b" ")
                time.sleep(0.1)
        with contextlib.suppress(ConnectionResetError):
            self.assertEqual(silent.recv(1), b"")
        waiting.join()
        self.assertEqual(answers, [200])

    def test_bad_requests(self):
        for data, status in ((self.head("Content-Length: %d" % (1 << 30)), b"413"),
                             (self.head("Content-Length: 2", "Transfer-Encoding: chunked") + b"0\r\n\r\n", b"400"),
                             (self.head("Transfer-Encoding: gzip"), b"400"), (b"x\r\n\r\n", b"400"),
                             (self.head("X: " + 20000 * "x"), b"400")):
            self.assertEqual(self.answer(data)[9:], status, data[-60:])
        with self.raw(self.head("Content-Length: 2", "Expect: 100-continue")) as patient:
            self.assertEqual(patient.recv(99), b"HTTP/1.1 100 Continue\r\n\r\n")
            patient.sendall(b"{}")
            self.assertEqual(patient.recv(12)[9:], b"400")
        with contextlib.suppress(ConnectionResetError):
            self.assertNotIn(b"200", self.raw(b"GET /v1/galleries?transactionId=1 HTTP/1.1\r\n\r\n", tls=False).recv(99))
        for body in (b"", b"{", b"1", b'{"a": 1, "a": 1}', b"[" * 5000, b"[" + b"[]," * 20000 + b"[]]", b'{"a": "\xff"}',
                     b'{"a": "\\u0000"}', b"{}"):
            answer = self.ask("POST", "verify", body)
            self.assertEqual((answer.status, answer.json["code"]), (400, 400), body[:20])
        self.assertEqual(self.ask("GET", "persons/a%00b/encounters").status, 400)
        self.assertEqual(self.ask("GET", "galleries", transactionId=None).reason, "FIELD_MISSING")
        self.assertEqual(self.ask("GET", "nothing").status, 404)

    def test_other_data(self):
        for more in ({"biographicData": {"name": "Ada"}}, {"clientData": "eA=="}, {"contextualData": {"place": "x"}}):
            refused = self.ask("POST", "persons", self.encounter(self.ada[0], **more))
            self.assertEqual((refused.status, refused.reason), (400, "INVALID_ARGUMENT"), more)
        self.end_gateway(self.gateway)
        self.write("osia.yaml", self.osia_configuration().replace("data:\n", "data:\n  other: ignore\n"))
        self.gateway = self.start_gateway()
        made = self.ask("POST", "persons/ada/encounters/e", self.encounter(self.ada[0], biographicData={"name": "Ada"}))
        self.assertEqual(made.status, 200)
        self.assertNotIn("biographicData", self.ask("GET", "persons/ada/encounters/e").json)

    def test_client_certificates(self):
        self.end_gateway(self.gateway)
        self.write("osia.yaml", self.osia_configuration().replace("server:\n", "server:\n  client_ca: pki/ca.pem\n"))
        self.gateway = self.start_gateway()
        with self.assertRaises(OSError):
            self.ask("GET", "galleries")
        self.tls.load_cert_chain(self.path("pki/lane.pem"), self.path("pki/lane.key"))
        self.assertEqual(self.ask("GET", "galleries").status, 200)

    def test_reload(self):
        old = self.issuer.token()
        self.issuer = Issuer()
        self.write("jwks.json", json.dumps(self.issuer.jwks()))
        self.assertEqual(self.ask("GET", "galleries").status, 401)
        self.gateway.send_signal(signal.SIGHUP)
        wait_for(lambda: "osia_reloaded" in self.osia_log(), "the new keys")
        self.assertEqual(self.ask("GET", "galleries").status, 200)
        self.assertEqual(self.ask("GET", "galleries", token=old).status, 401)
        self.write("jwks.json", "{")
        self.gateway.send_signal(signal.SIGHUP)
        wait_for(lambda: "osia_reload_failed" in self.osia_log(), "the refusal of the keys")
        self.assertEqual(self.ask("GET", "galleries").status, 200)


if __name__ == "__main__":
    unittest.main(verbosity=2)
