#!build/venv/bin/python3 -B
# Needs: activemq
# Build: release
"""MOSIP's ABIS interface as its registration processor sees it: the real gateway between a real broker and the real daemon."""
import json
import re
import signal
import unittest

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

import support  # noqa: F401
from casework import DESK, DIFFERENT, FAY, GWEN, SAME, Officer
from drawn import load_people
from harness import WAIT, needs, own_port, wait_for
from messages import admin, enrolment
from mosip import FROM, TO, Artemis, Mosip, Processor, bir, cbeff, face, person, seal
from scans import scan
from served import ADMIN, ENROLMENT, png
from softhsm import Token

GOOD = {"returnValue": "1"}


def failed(reason):
    return {"returnValue": "2", "failureReason": str(reason)}


class MosipTest(Mosip):
    workers = 2

    def test_main_job(self):
        self.assertEqual(self.ask("ping"), GOOD)
        self.assertEqual(self.insert("ada", self.ada[0]), GOOD)
        # The same face under another reference: finding it is left to identify.
        self.assertEqual(self.insert("again", self.ada[1]), GOOD)
        self.assertEqual(self.insert("other", scan(self.strangers[0], "BMP")), GOOD)
        self.assertEqual(self.insert("ada", self.ada[0]), failed(10))
        self.assertEqual(self.ask("referenceCount"), {**GOOD, "count": "3"})
        self.assertEqual(self.ask("pendingJobs"), {**GOOD, "jobscount": "0"})
        self.assertEqual(self.found(referenceId="again", flags={"maxResults": "10", "targetFPIR": "30"}), ["ada"])
        self.assertEqual(self.found(referenceId="other"), [])
        self.assertEqual(self.ask("delete", referenceId="ada"), GOOD)
        self.assertEqual(self.ask("delete", referenceId="ada"), failed(12))
        self.assertEqual(self.found(referenceId="again"), [])

    def test_searches(self):
        for name, picture in (("ada", self.ada[0]), ("again", self.ada[1]), ("other", self.strangers[0])):
            self.assertEqual(self.insert(name, picture), GOOD)
        url = self.share.put(person(self.ada[1]))
        answer = self.ask("identify", referenceURL=url)
        best, second = answer["candidateList"]["candidates"]
        self.assertEqual((best["referenceId"], second["referenceId"]), ("again", "ada"))
        self.assertEqual(best["modalities"], [{"biometricType": "FID", "analytics": best["analytics"]}])
        self.assertGreater(float(best["analytics"]["internalScore"]), 0)
        self.assertEqual(len(self.ask("identify", referenceURL=url, flags={"maxResults": "1"})["candidateList"]["candidates"]), 1)

        def among(*names):
            return {"referenceIds": [{"referenceId": name} for name in names]}
        self.assertEqual(self.found(referenceId="again", gallery=among("other", "ada", "nobody")), ["ada"])
        self.assertEqual(self.found(referenceId="again", gallery=among("other")), [])
        self.assertEqual(self.found(referenceId="again", gallery=among(None, "ada")), ["ada"])
        self.assertEqual(self.found(referenceId="again", gallery=among(None)), [])
        self.assertEqual(self.found(referenceId="again", gallery=among()), ["ada"])

    def test_forms(self):
        """Text and bytes, both versions, and the name that the registration processor has for the URL."""
        for is_bytes in (False, True):
            for version in ("0.9", "1.1"):
                self.processor.send(json.dumps(self.request("ping", version=version)), is_bytes)
                answer, message = self.processor.receive()
                self.assertEqual((answer["returnValue"], message["bytes"], message["persistent"]), ("1", is_bytes, "true"))
        self.assertEqual(self.ask("insert", referenceId="a", referenceUrl=self.share.put(person(self.ada[0]))), GOOD)

    def refused(self, reason, operation, **more):
        """A request without the fields that are None."""
        request = {name: value for name, value in self.request(operation, **more).items() if value is not None}
        self.processor.send(json.dumps(request))
        answer, _ = self.processor.receive()
        self.assertEqual((answer["returnValue"], answer.get("failureReason")), ("2", str(reason)), request)
        self.assertEqual((answer["id"], answer["requestId"]), (request.get("id"), request.get("requestId") or None))

    def test_invalid_requests(self):
        for text in ("", "no JSON", "[]", '{"id": ', '{"a": 1, "a": 2}', "[" * 20000, '{"id": "\\u0000"}'):
            self.processor.send(text)
            self.assertEqual(self.processor.receive()[0]["failureReason"], "4", text[:20])
        person_url = self.share.put(person(self.ada[0]))
        for reason, name, value in (
                (14, "id", None), (14, "id", "mosip.abis.other"), (13, "version", None), (13, "version", "2.0"), (6, "requestId", None),
                (6, "requestId", ""), (4, "requestId", "r" * 65), (9, "requesttime", None), (15, "requesttime", "yesterday"),
                (15, "requesttime", "2026-02-31T07:01:24.692Z"), (5, "referenceId", None), (5, "referenceId", 5),
                (4, "referenceId", "r" * 129), (8, "referenceURL", None)):
            self.refused(reason, "insert", **{"referenceId": "ada", "referenceURL": person_url, name: value})
        self.refused(5, "identify", referenceURL="")
        self.refused(5, "delete", referenceURL=person_url)
        self.refused(12, "identify", referenceId="nobody")
        self.refused(4, "identify", referenceId="nobody", gallery={"referenceIds": ["a name"]})
        self.assertEqual(self.ask("referenceCount"), {**GOOD, "count": "0"})

    def test_bad_documents(self):
        gone = {"response": None, "errors": [{"errorCode": "DAT-SER-006", "message": "Data share usage expired"}]}
        unknown = {"response": None, "errors": [{"errorCode": "KER-ATH-401", "message": "Authentication Failed"}]}
        entity = b'<!DOCTYPE a [<!ENTITY b "c">]>' + person(self.ada[0])[38:]
        for reason, document in (
                (11, b""), (11, cbeff()), (11, cbeff(bir("Finger", b"FIR\x00020\x00" + bytes(64)))), (16, b"no XML"),
                (16, person(self.ada[0])[:-99]), (16, entity), (16, cbeff(bir("Face", face(b"no picture")))),
                (16, cbeff(bir("Face", b"FAC\x00"))), (17, json.dumps(gone).encode()), (7, json.dumps(unknown).encode()), (7, None),
                (7, b"<" * (65 << 20)), (18, person(png(640, 480)))):
            self.refused(reason, "insert", referenceId="ada", referenceURL=self.share.put(document))
        asked = len(self.share.asked)
        for url in ("https://localhost:1/", "http" + self.share.url[5:] + "a", self.share.url + "../../secret", "file:///etc/passwd"):
            self.refused(7, "insert", referenceId="ada", referenceURL=url)
        self.assertEqual(len(self.share.asked), asked)
        self.refused(18, "identify", referenceURL=self.share.put(person(png(640, 480))))
        self.assertNotRegex(self.mosip_log(), r"\bada\b")  # an id may have these letters
        for secret in ("/v1/datashare", *self.share.documents):
            self.assertNotIn(secret, self.mosip_log())

    def test_refusals_of_the_service(self):
        self.assertEqual(self.insert("ada", self.ada[0], requestId="first"), GOOD)
        self.refused(3, "identify", referenceId="ada", flags={"targetFPIR": "40"})
        self.office.call(ADMIN + "PlaceLegalHold", admin.PlaceLegalHoldRequest(
            purpose="court", request_id="hold", gallery="people", subject_id="ada", matter="case"), admin.PlaceLegalHoldResponse)
        self.refused(2, "delete", referenceId="ada")
        self.office.call(ADMIN + "ReleaseLegalHold", admin.ReleaseLegalHoldRequest(
            purpose="court", request_id="free", gallery="people", subject_id="ada", matter="case"), admin.ReleaseLegalHoldResponse)
        self.refused(4, "delete", referenceId="ada", requestId="first")
        self.assertEqual(self.ask("delete", referenceId="ada"), GOOD)
        self.office.call(ADMIN + "DeleteGallery", admin.DeleteGalleryRequest(
            purpose="office", request_id="gone", name="people"), admin.DeleteGalleryResponse)
        self.refused(1, "insert", referenceId="ada", referenceURL=self.share.put(person(self.ada[0])))

    def test_repeated_requests(self):
        """A request that comes again gets its answer again, also when its data is gone."""
        url = self.share.put(person(self.ada[0]))
        for _ in range(2):
            self.assertEqual(self.ask("insert", requestId="1", referenceId="ada", referenceURL=url), GOOD)
            self.share.documents.clear()
        for _ in range(2):
            self.assertEqual(self.ask("delete", requestId="2", referenceId="ada"), GOOD)
        self.assertEqual(len(self.share.asked), 1)

    def test_order(self):
        """Requests that come at once are answered as if one had come after the other."""
        requests = []
        for turn in range(3):
            for name, picture in (("ada", self.ada[0]), ("other", self.strangers[turn]), ("again", self.ada[1])):
                requests.append(self.request("insert", referenceId=name, referenceURL=self.share.put(person(picture))))
            requests.append(self.request("identify", referenceId="ada"))
            requests += [self.request("delete", referenceId=name) for name in ("again", "other")]
            requests.append(self.request("identify", referenceId="ada"))
            requests.append(self.request("delete", referenceId="ada"))
        for request in requests:
            self.processor.send(json.dumps(request))
        answers = {answer["requestId"]: answer for answer, _ in (self.processor.receive() for _ in requests)}
        found = []
        for request in requests:
            answer = answers[request["requestId"]]
            self.assertEqual(answer["returnValue"], "1", (request, answer))
            if "candidateList" in answer:
                found.append([c["referenceId"] for c in answer["candidateList"]["candidates"]])
        self.assertEqual(found, [["again"], []] * 3)

    def test_large_messages(self):
        """One that cannot be a request is left to the broker's dead letters."""
        for is_bytes in (False, True):
            self.processor.send("x" * (3 << 20), is_bytes)
            self.assertEqual(self.ask("ping"), GOOD)
        dead = Processor(self, TO, "/queue/ActiveMQ.DLQ")
        self.assertEqual([len(dead.answers.get(timeout=WAIT)["text"]) for _ in range(2)], [3 << 20] * 2)


class AdmissionTest(Mosip):
    policy = Mosip.policy.replace(
        "  - name: mosip\n", "  - name: mosip\n    cases: {open: [duplicate, faces_differ], second_officer: [], keep: 1h}\n") + DESK + """galleries:
  people: {standing: cards, duplicate_check: new_subjects}
  others: {standing: cards}
"""

    def refer(self, reference, data, reason, finding):
        self.assertEqual(self.insert(reference, data, requestId=reason), failed(2))
        case = re.search(r'"reason":"%s".*"case":"(.+?)"' % reason, self.mosip_log()).group(1)
        Officer(self.office, "Chan", 1).settle(case, finding)

    def test_a_referred_insertion_is_neither_poor_nor_there(self):
        self.assertEqual(self.insert("fay", FAY), GOOD)
        self.refer("twin", FAY, "DUPLICATE", DIFFERENT)
        self.assertEqual([self.insert("twin", FAY, requestId=name) for name in ("DUPLICATE", "new")], [GOOD, failed(10)])
        self.office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="office", request_id="o", name="others"), admin.CreateGalleryResponse)
        self.lane.call(ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="gate", request_id="a", gallery="others", subject_id="ada", reference={"image": {"data": self.ada[0]}}), enrolment.EnrolResponse)
        self.refer("ada", GWEN, "FACES_DIFFER", DIFFERENT)
        self.assertEqual([self.insert("ada", GWEN, requestId=name) for name in ("FACES_DIFFER", "newer")], [failed(2)] * 2)
        self.refer("ada", self.ada[1], "EARLIER_FINDING", SAME)
        self.assertEqual(self.ask("referenceCount"), {**GOOD, "count": "3"})


class CountTest(Mosip):
    def open_service(self):
        load_people(self, ["s%d" % n for n in range(1001)], ["e%d" % n for n in range(16)])

    def test_full_pages(self):
        self.assertEqual(self.ask("referenceCount"), {**GOOD, "count": "1001"})


class FaultTest(Mosip):
    """What waits while something is away is answered later, once."""

    def configuration(self, more=""):
        self.port = getattr(self, "port", None) or own_port(self)
        return super().configuration(more).replace("127.0.0.1:0", "127.0.0.1:%d" % self.port, 1)

    def send_inserts(self, names):
        """Leaves requests at the broker."""
        sender = Processor(self, TO)
        requests = [self.request("insert", referenceId="r%d" % i, referenceURL=self.share.put(person(self.strangers[i % 8])))
                    for i in names]
        for request in requests:
            sender.send(json.dumps(request))
        sender.end()
        return [request["requestId"] for request in requests]

    def answered(self, log="mosip.log"):
        return self.mosip_metrics(log).get('biomatch_mosip_answers_total{operation="insert",failure="0"}', 0)

    def check_answers(self, names):
        """Each request has one answer, and there is no other."""
        self.processor = Processor(self, TO, FROM)
        answers = [self.processor.receive()[0] for _ in names]
        self.assertCountEqual([answer["requestId"] for answer in answers], names)
        self.assertEqual({answer["returnValue"] for answer in answers}, {"1"}, answers)
        self.assertEqual(self.ask("referenceCount"), {**GOOD, "count": str(len(names))})

    def test_broker_killed(self):
        self.processor.close()
        names = self.send_inserts(range(12))
        for answered in (2, 6):
            wait_for(lambda: self.answered() >= answered, "answers")  # pylint: disable=cell-var-from-loop
            self.broker.kill()
            self.broker.start()
        self.check_answers(names)

    def test_gateway_ended(self):
        self.processor.close()
        names = []
        for how in (signal.SIGTERM, signal.SIGKILL):
            names += self.send_inserts(range(len(names), len(names) + 12))
            wait_for(lambda: self.answered() >= 2, "answers")
            self.gateway.send_signal(how)
            self.assertEqual(self.gateway.wait(180), 0 if how == signal.SIGTERM else -how, self.mosip_log())
            self.gateway = self.start_gateway()
        self.check_answers(names)

    def test_two_gateways(self):
        """The second one waits for the first to end, so that requests stay in order."""
        self.assertEqual(self.ask("ping"), GOOD)  # the first has the queue
        self.start_gateway("second.log")
        for i in range(3):
            self.assertEqual(self.insert("r%d" % i, self.strangers[i]), GOOD)
        self.assertEqual((self.answered(), self.answered("second.log")), (3, 0))
        self.end_gateway(self.gateway)
        self.assertEqual(self.insert("r3", self.strangers[3]), GOOD)
        self.assertEqual(self.answered("second.log"), 1)

    def test_service_away(self):
        self.assertEqual(self.daemon.stop(), 0)
        self.processor.send(json.dumps(self.request("insert", referenceId="ada", referenceURL=self.share.put(person(self.ada[0])))))
        wait_for(lambda: "mosip_waits" in self.mosip_log(), "a request that waits")
        self.assertEqual(self.ask("ping"), failed(1))
        self.assertEqual(self.ask("pendingJobs"), {**GOOD, "jobscount": "1"})
        self.daemon = self.start()
        self.assertEqual(self.processor.receive()[0]["returnValue"], "1")

    def test_service_restored(self):
        self.key_pair("backup")
        self.offline("--backup=" + self.path("night"), "--key=" + self.path("backup.pub"))
        self.assertEqual(self.daemon.stop(), 0)
        self.empty_store()
        self.offline("--restore=" + self.path("night"), "--key=" + self.path("backup.key"))
        self.daemon = self.start()
        self.processor.send(json.dumps(self.request("insert", referenceId="ada", referenceURL=self.share.put(person(self.ada[0])))))
        wait_for(lambda: self.daemon.log().count("REPLAY_DUE") > 1, "a request that is repeated")
        self.close_replay(self.daemon)
        self.assertEqual(self.processor.receive()[0]["returnValue"], "1")

    def test_stop_while_service_away(self):
        self.assertEqual(self.daemon.stop(), 0)
        self.processor.close()
        names = self.send_inserts(range(3))
        wait_for(lambda: "mosip_waits" in self.mosip_log(), "a request that waits")
        self.end_gateway(self.gateway)
        self.daemon = self.start()
        self.gateway = self.start_gateway()
        self.check_answers(names)


class SilentTest(Mosip):
    """A gateway that soon misses its broker."""

    def mosip_configuration(self):
        return super().mosip_configuration().replace("broker:\n", "broker:\n  heartbeat: 5s\n")

    def test_silent_broker(self):
        self.broker.process.send_signal(signal.SIGSTOP)
        wait_for(lambda: "mosip_disconnected" in self.mosip_log(), "the end of the connection")
        self.broker.process.send_signal(signal.SIGCONT)
        self.assertEqual(self.ask("ping"), GOOD)
        self.assertGreater(self.mosip_log().count("mosip_connected"), 1)


class ArtemisTest(Mosip):
    """A broker that acknowledges at once, whatever the transaction."""

    def mosip_configuration(self):
        self.artemis = Artemis(self)
        return super().mosip_configuration().replace(":%d\n" % self.broker.port, ":%d\n" % self.artemis.port, 1)

    def is_ending(self):
        try:
            self.mosip_metrics()
        except OSError:
            return True
        return False

    def test_acknowledgements(self):
        for is_bytes in (True, False):
            self.processor.send(json.dumps(self.request("ping")), is_bytes)
            self.assertEqual(self.processor.receive()[0]["returnValue"], "1")
        self.assertIn("ActiveMQ-Artemis", self.mosip_log())
        self.assertIn(b"\nconsumer-window-size:102400\n", self.artemis.subscription)  # bytes for 100 requests
        # What was not acknowledged would be answered again, also where the end comes before the receipt.
        wait_for(lambda: self.artemis.receipts == 2, "the receipts")
        self.artemis.confirms.clear()
        self.assertEqual(self.ask("ping"), GOOD)
        self.gateway.terminate()
        wait_for(self.is_ending, "the end of the gateway's console")
        self.artemis.confirms.set()
        self.assertEqual(self.gateway.wait(WAIT), 0, self.mosip_log())
        self.gateway = self.start_gateway()
        self.assertEqual(self.ask("referenceCount"), {**GOOD, "count": "0"})


    def test_full_broker(self):
        """What a full broker has refused is answered once there is room, and does not keep the gateway from its end."""
        self.artemis.full = True
        request = self.request("ping")
        self.processor.send(json.dumps(request))
        wait_for(lambda: self.artemis.refused, "an answer that is refused")
        self.artemis.full = False
        self.assertEqual(self.processor.receive()[0]["requestId"], request["requestId"])
        wait_for(lambda: self.artemis.receipts, "the receipt")
        self.artemis.confirms.clear()
        self.assertEqual(self.ask("ping"), GOOD)
        self.gateway.terminate()
        self.assertEqual(self.gateway.wait(WAIT), 0, self.mosip_log())
        self.artemis.confirms.set()


class PartnerTest(Mosip):
    """A data share that wants a token, and encrypts for a partner."""

    def mosip_configuration(self):
        self.write("secret", "abc123\n")
        self.key = rsa.generate_private_key(65537, 2048)
        with open(self.path("partner.key"), "wb") as file:
            file.write(self.key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8,
                                              serialization.NoEncryption()))
        return super().mosip_configuration().replace(
            "datashare:\n", "datashare:\n  key: partner.key\n  secret: secret\n  login: %sauthenticate/clientidsecretkey\n"
            % self.share.url[:-len("datashare/get/")])

    def test_sealed_documents(self):
        for is_new, name in ((True, "new"), (False, "old")):
            document = seal(self.key, person(self.ada[0]), is_new)
            self.assertEqual(self.ask("insert", referenceId=name, referenceURL=self.share.put(document)), GOOD)
            stranger = rsa.generate_private_key(65537, 2048)
            for bad in (document[:-40], document[:500], b"AAAA", b"?", seal(stranger, person(self.ada[0]), is_new)):
                answer = self.ask("insert", referenceId="bad", referenceURL=self.share.put(bad))
                self.assertEqual(answer, failed(7), bad[:20])
        self.assertEqual(self.found(referenceId="new"), ["old"])

    def test_login(self):
        url = self.share.put(person(self.ada[0]))
        self.share.token = "first"
        self.assertEqual(self.ask("insert", referenceId="ada", referenceURL=url), failed(7))
        self.share.login = {"appId": "regproc", "clientId": "mosip-abis-client", "secretKey": "abc123"}
        for token in ("first", "second"):
            self.share.token = token
            self.assertEqual(self.ask("insert", referenceId=token, referenceURL=url), GOOD)
        self.assertNotIn("abc123", self.mosip_log())


@needs("softhsm", "release")
class TokenTest(Mosip):
    def mosip_configuration(self):
        self.key = rsa.generate_private_key(65537, 2048)
        self.write("partner.key", self.key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8,
                                                         serialization.NoEncryption()).decode())
        return super().mosip_configuration().replace("datashare:\n", 'datashare:\n  key: "%s"\n' % Token(self).move_in("partner.key", "partner"))

    def test_the_partners_key_stays_in_a_token(self):
        document = seal(self.key, person(self.ada[0]), True)
        self.assertEqual(self.ask("insert", referenceId="ada", referenceURL=self.share.put(document)), GOOD)


if __name__ == "__main__":
    unittest.main(verbosity=2)
