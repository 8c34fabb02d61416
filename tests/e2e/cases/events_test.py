#!build/venv/bin/python3 -B
"""A person's history: decisions, failed calls and verdicts from the audit log, and the gaps that it reports."""
import hashlib
import json
import os
import subprocess
import unittest
import uuid

import grpc

import support  # noqa: F401
from casework import DENIED, DIFFERENT, FAY, NOBODY, SAME, UNKNOWN, Officer, opening
from guarded import send
from harness import BUILD, WAIT, own_port, run, wait_for
from messages import admin, audit, common, enrolment, matching, officers
from replicas import FOLLOW_POLICY, Pair
from served import ADMIN, ENROLMENT, Client, Served, picture

INVALID = grpc.StatusCode.INVALID_ARGUMENT
POLICY = FOLLOW_POLICY.replace("read, delete", "read, update, delete") + opening("watched", "open: [refer], keep: 1h, refer_for: 1h") + opening(
    "twice", "open: [refer], keep: 1h, second_officer: [refer]") + """\
  - {name: desk, legal_basis: test, classes: [admin], operations: [cases, history], officers: stated, galleries: [people], senior_rank: 3, priority: bulk}
  - {name: all, legal_basis: test, classes: [admin], operations: [history], galleries: ["*"], raw_scores: true, priority: bulk}
galleries:
  people: {standing: one}
  others: {standing: one}
"""


def page(client, subject="ada", **more):
    request = officers.ListHistoryRequest(**{"purpose": "desk", "gallery": "people", "subject_id": subject, **more})
    return client.call("/biomatch.v1.OfficerService/ListHistory", request, officers.ListHistoryResponse)


def word(message, field, number):
    return message.DESCRIPTOR.fields_by_name[field].enum_type.values_by_number[number].name.removeprefix("HISTORY_").removeprefix("KIND_")


def story(client, subject="ada", **more):
    """Returns each event in a few words, and then the gaps. It reads pages of two events."""
    pages = [page(client, subject, page_size=2, **more)]
    while pages[-1].next_page_token:
        pages.append(page(client, subject, page_size=2, page_token=pages[-1].next_page_token, **more))
    events = [(word(event, "kind", event.kind), event.outcome, event.reason, event.officer,
               "former" * event.under_former_id) for one in pages for event in one.events]
    return [" ".join(filter(None, words)) for words in events] + [word(pages[-1], "gaps", gap) for gap in pages[-1].gaps]


class EventsTest(Served):
    policy = POLICY
    workers = 1

    def configuration(self, more=""):
        return super().configuration(more).replace("127.0.0.1:0", "127.0.0.1:%d" % own_port(self), 1)

    def setUp(self):
        super().setUp()
        self.own, self.other = (common.Probe(template=self.lane.extract(data)) for data in (self.ada[0], FAY))
        self.lane.enrol("ada", self.own)

    def administer(self, method, **fields):
        return self.office.call(ADMIN + method, getattr(admin, method + "Request")(purpose="office", **fields), getattr(admin, method + "Response"))

    def change(self, method, subject, **more):
        request = getattr(enrolment, method + "Request")(purpose="gate", request_id=uuid.uuid4().hex, gallery="people", subject_id=subject, **more)
        self.lane.call(ENROLMENT + method, request, getattr(enrolment, method + "Response"))

    def entries(self, **question):
        return [audit.AuditEntry.FromString(entry) for entry in self.administer("QueryAudit", **question).entries]

    def restart(self):
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon = self.start()
        self.office = Client(self, self.daemon.port, "admin", patient=True)

    def test_why_she_was_refused(self):
        self.lane.verify("ada", self.other)
        self.lane.verify("ada", picture(NOBODY))
        self.assertEqual(page(self.office).events[0].hint, common.HINT_KIND_LOOK_AT_CAMERA)
        Officer(self.office, "Chan", 1).settle(self.lane.verify("ada", picture(NOBODY), purpose="watched").case_id, DIFFERENT)
        self.lane.verify("ada", self.own)
        Officer(self.office, "Wong", 3).ask("LiftReferral", gallery="people", subject_id="ada")
        self.lane.identify(self.own)
        self.lane.enrol("double", self.own, unique=True)
        self.assertEqual(story(self.office), ["DECISION MATCH", "REFERRAL_LIFTED DONE Wong", "DECISION REFER EARLIER_FINDING", "VERDICT DIFFERENT Chan",
                                              *["DECISION REFER NO_FACE"] * 2, "DECISION NO_MATCH", "ENROLMENT CREATED"])
        self.assertFalse(any(event.score or event.threshold for event in page(self.office).events))
        refusal = page(self.office, purpose="all").events[-2]
        self.assertLess(refusal.score, refusal.threshold)
        self.assertEqual(self.entries(gallery="people", subject_id="ada", operations=["ListHistory"])[-1].listed, 8)

    def test_a_first_opinion_is_hidden(self):
        case = self.lane.verify("ada", picture(NOBODY), purpose="twice").case_id
        Officer(self.office, "Chan", 1).settle(case, SAME)
        self.assertEqual(story(self.office)[0], "VERDICT Chan")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        Officer(Client(self, self.daemon.port, "second"), "Lee", 1).settle(case, SAME)
        self.assertEqual(story(self.office)[:2], ["VERDICT SAME Lee", "VERDICT SAME Chan"])

    def test_failed_calls(self):
        cut = picture(self.ada[0][:len(self.ada[0]) // 2])
        probes = {"IMAGE_TRUNCATED": cut, "IMAGE_FORMAT": picture(b"no picture at all"), "FIELD_MISSING": None,
                  "TOO_MANY_FRAMES": common.Probe(frames={"frames": [{"image": cut.image}] * 3})}
        for reason, probe in probes.items():
            self.assertRaises(grpc.RpcError, self.lane.verify, "ada", probe)
            self.assertEqual(story(self.office)[0], "FAILURE FAILED " + reason)
        self.assertRaises(grpc.RpcError, self.lane.enrol, "ada", cut, "again")
        self.assertRaises(grpc.RpcError, self.lane.identify, cut, filter=matching.IdentifyFilter(subject_ids=["ada"]))
        self.assertRaises(grpc.RpcError, self.lane.identify, cut)
        self.assertEqual([event.method for event in page(self.office).events[:3]], ["Identify", "Enrol", "Verify"])
        self.assertEqual(len(self.entries(outcomes=["FAILED"])), 6)
        self.assertEqual(self.lane.enrol("ada", self.own, "again").outcome, enrolment.ENROL_OUTCOME_CREATED)

    def test_a_broken_endpoint_does_not_flood_the_log(self):
        for _ in range(150):
            self.refused(INVALID, "FIELD_MISSING", "probe", self.lane.verify, "ada", None)
        self.restart()
        entries = self.entries(outcomes=["FAILED"], page_size=200)
        minutes = 1 + (entries[-1].time.seconds - entries[0].time.seconds) // 50
        self.assertLessEqual(len(entries), 31 * minutes)
        self.assertEqual(sum(entry.failures or 1 for entry in entries), 150)

    def test_rights_and_galleries(self):
        self.refused(UNKNOWN, "GALLERY_UNKNOWN", "gallery", page, self.office, purpose="all", gallery="others")
        self.administer("CreateGallery", request_id="others", name="others")
        self.lane.verify("ada", self.own, gallery="others")
        self.assertEqual(story(self.office), ["ENROLMENT CREATED"])
        self.assertEqual(story(self.office, purpose="all"), ["DECISION REFER NO_REFERENCE", "ENROLMENT CREATED"])
        self.refused(DENIED, "PURPOSE_DENIED", "", page, self.office, gallery="others")
        self.refused(DENIED, "PURPOSE_DENIED", "", page, self.lane, purpose="gate")
        token = page(self.office, purpose="all", page_size=1).next_page_token
        for wrong in {"purpose": "desk"}, {"subject_id": "fay"}, {"page_token": token[2:]}, {"page_token": "x"}, {"page_token": token * 50}:
            self.refused(INVALID, "INVALID_ARGUMENT", "page_token", page, self.office, **{"purpose": "all", "page_token": token, **wrong})
        rights = self.office.call("/biomatch.v1.OfficerService/ListRights", officers.ListRightsRequest(purposes=["all"]), officers.ListRightsResponse)
        self.assertEqual(rights.rights[0].operations, ["history"])

    def test_merges_erasure_and_archive(self):
        self.lane.verify("ada", self.other)
        for source, target in ("ada", "bea"), ("bea", "cat"):
            self.lane.enrol(target, self.own)
            self.change("MergeSubjects", source, target_subject_id=target)
        self.lane.enrol("ada", self.other, "another person")
        self.assertEqual(story(self.office, "cat"), ["MERGE DONE", "ENROLMENT CREATED", "MERGE DONE former", "ENROLMENT CREATED former",
                                                     "DECISION NO_MATCH former", "ENROLMENT CREATED former"])
        self.assertEqual(story(self.office), ["ENROLMENT CREATED", "GAP_ERASED"])
        self.change("DeleteSubject", "cat")
        self.assertEqual(story(self.office, "cat"), ["GAP_ERASED"])
        self.lane.enrol("cat", self.own, "again")
        self.assertEqual(story(self.office, "cat"), ["ENROLMENT CREATED", "GAP_ERASED"])
        head = self.administer("CreateAuditCheckpoint", request_id="c").checkpoint
        self.administer("PruneAudit", request_id="p",
                        checkpoint={"sequence": audit.AuditEntry.FromString(head).sequence, "hash": hashlib.sha256(head).digest()})
        self.assertEqual(story(self.office, "cat"), ["GAP_ARCHIVED"])
        self.assertEqual(page(self.office).log_begins_at, audit.AuditEntry.FromString(head).time)

    def test_command(self):
        for _ in range(55):
            self.lane.verify("ada", self.own)
        words = [BUILD + "/biomatch", "subject", "history", "people", "ada", "--purpose=desk", *self.client_options(self.daemon.port)]
        self.assertRegex(run(*words, env={**os.environ, "TZ": "HKT-8"}).stdout,
                         r"^(\S+ \S+ \+0800\tVerify\tMATCH\t-\tpeople\tbiomatch://example/hall/lane/1\t-\t-\n){55}.*CREATED.*\n$")
        self.assertEqual(json.loads(run(*words, "--json").stdout.splitlines()[55])["method"], "Enrol")
        self.change("DeleteSubject", "ada")
        self.assertIn("erasure", run(*words).stderr)

    def test_cases_wait_lasts_through_a_restart(self):
        case = self.lane.verify("ada", picture(NOBODY), purpose="watched").case_id
        words = [BUILD + "/biomatch", "cases", "wait", case, "--purpose=watched", *self.client_options(self.daemon.port, "lane")]
        gate = self.enterContext(subprocess.Popen(words, stdout=subprocess.PIPE, text=True))
        self.addCleanup(gate.kill)
        wait_for(lambda: any(n for name, n in self.daemon.metrics().items() if "AwaitCase" in name and '"OK"' in name), "the first answer")
        self.restart()
        Officer(self.office, "Chan", 1).settle(case, SAME)
        self.assertIn("SAME", gate.communicate(timeout=WAIT)[0])
        self.assertEqual((gate.returncode, self.daemon.stop()), (0, 0))
        self.assertEqual(run(*words, "--timeout=200ms").returncode, 5)


class PairTest(Pair):
    policy = POLICY
    workers = 1

    def test_each_node_says_what_it_cannot_see(self):
        self.in_step()
        self.assertTrue(self.holds(self.b, "first") and self.holds(self.b, "first"))
        self.assertEqual(story(self.a.office, "first"), ["ENROLMENT CREATED", "GAP_OTHER_NODES"])
        self.assertEqual(story(self.b.office, "first"), [*["DECISION MATCH"] * 2, "ENROLMENT CREATED", "GAP_OTHER_NODES", "GAP_RESTORED"])
        token = page(self.b.office, "first", page_size=1).next_page_token
        self.refused(INVALID, "INVALID_ARGUMENT", "page_token", page, self.a.office, "first", page_token=token)
        self.delete(self.a, "first", "gone")
        self.in_step()
        self.assertEqual(story(self.b.office, "first"), ["GAP_OTHER_NODES", "GAP_ERASED", "GAP_RESTORED"])
        for site in self.a, self.b:
            found = send(site.lane, "FindErasures", purpose="gate", gallery="people", rows=[{"subject_id": "first"}])
            self.assertEqual((len(found.erased), found.other_nodes, found.entries_lost), (1, False, False))
        self.a.stop()
        self.assertEqual(self.b.ask("standby", "promote", "--force").returncode, 0)
        self.assertTrue(send(self.b.office, "QueryAudit", purpose="office").coverage.unknown_daemons)
        self.assertIn("the other daemon of the pair", self.b.ask("audit", "query").stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
