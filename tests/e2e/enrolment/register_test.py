#!build/venv/bin/python3 -B
"""A register at work on the command line: encounters change, move and merge, and the audit log names all whom it concerns."""
import json
import os
import threading
import unittest

import support  # noqa: F401
from harness import BUILD, WAIT, run
from messages import admin, audit, common, enrolment
from served import ADMIN, ENROLMENT, PEOPLE, POLICY, Served

REGISTER = """  - name: register
    legal_basis: test
    classes: [admin]
    operations: [admin, audit, read, update, list, template, identify_stored]
    pictures: files
    galleries: ["*"]
    target_fpir: 0.1
    gallery_size: 100
    max_candidates: 5
    priority: bulk
  - name: review
    legal_basis: test
    classes: [admin]
    operations: [enrol, image, duplicates]
    pictures: files
    galleries: ["*"]
    target_fpir: 0.1
    gallery_size: 100
    max_candidates: 5
    keep_image: true
    priority: bulk
"""


class RegisterTest(Served):
    workers = 2
    policy = POLICY + REGISTER

    def cli(self, *command, status=0, form="--json", purpose="register"):
        done = run(BUILD + "/biomatch", *command, form, "--purpose=" + purpose, *self.client_options(self.daemon.port))
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def reply(self, *command, **options):
        return json.loads(self.cli(*command, **options))

    def listed(self, gallery):
        lines = [json.loads(line) for line in self.cli("subject", "list", gallery).splitlines()]
        return {line["subject_id"]: line["encounter_ids"] for line in lines}

    def test_register(self):
        probe = common.Probe(template=self.lane.extract(self.ada[0]))
        for subject, encounter in (("ada", "first"), ("ada", "second"), ("eve", "third")):
            self.lane.enrol(subject, probe, request_id=encounter, encounter_id=encounter)
        self.assertEqual(self.listed("people"), {"ada": ["first", "second"], "eve": ["third"]})

        self.cli("encounter", "update", "people", "ada", "first", "--site=harbour", "--type=arrival")
        self.cli("encounter", "status", "people", "ada", "second", "inactive")
        first, second = self.reply("subject", "show", "people", "ada")["encounters"]
        self.assertEqual((first["site"], first["encounter_type"]), ("harbour", "arrival"))
        self.assertEqual(second["status"], "ENCOUNTER_STATUS_INACTIVE")
        self.cli("encounter", "status", "people", "ada", "second", "asleep", status=2)
        self.cli("encounter", "update", "people", "ada", "none", "--site=harbour", status=1)

        # The same face under another name; only what is active is compared with.
        found = self.reply("subject", "identify", "people", "eve")
        self.assertEqual([(c["subject_id"], c["encounter_id"]) for c in found["candidates"]], [("ada", "first")])
        self.assertIn("ENCOUNTER_INACTIVE", self.cli("subject", "identify", "people", "ada", "--encounter=second", status=4))
        template = self.path("stored.template")
        self.cli("encounter", "template", "people", "ada", "first", template)
        self.assertEqual(os.stat(template).st_mode & 0o777, 0o600)
        self.cli("encounter", "update", "people", "ada", "first", template)

        self.cli("encounter", "move", "people", "ada", "second", "bob")
        self.cli("subject", "merge", "people", "eve", "bob")
        self.assertEqual(self.listed("people"), {"ada": ["first"], "bob": ["second", "third"]})
        self.cli("gallery", "create", "archive")
        self.assertIn("archive", self.cli("encounter", "place", "people", "ada", "first", "archive", form="--timeout=60s"))
        self.assertEqual((self.listed("people"), self.listed("archive")), ({"bob": ["second", "third"]}, {"ada": ["first"]}))
        self.check_log()
        self.check_query()
        self.assertEqual(self.reply("retention", "run")["erased"], 0)
        self.daemon.stop()
        done = run(BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), "--fsck")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_duplicates(self):
        for subject, picture in (("ada", "ada/01.jpg"), ("bea", "bea/01.jpg"), ("eve, again", "ada/02.jpg"),
                                 ("fay", "ada/01.jpg")):
            self.cli("enrol", "people", subject, os.path.join(PEOPLE, picture), "--encounter=1", purpose="review")
        pictures = self.path("pictures")
        os.mkdir(pictures)
        lines = self.cli("duplicates", "people", "--out=" + pictures, form="--timeout=60s", purpose="review").splitlines()
        self.assertEqual(lines[0], "group,subject,encounter,other_subject,other_encounter,band")
        self.assertEqual([line.rsplit(",", 1)[0] for line in lines[1:]],
                         ['1,ada,1,"eve, again",1', "1,ada,1,fay,1", '1,"eve, again",1,fay,1'])
        self.assertEqual(sorted(os.listdir(pictures)), ["1-1", "1-2", "2-1", "2-2", "3-1", "3-2"])
        with open(pictures + "/2-2", "rb") as written:
            self.assertEqual(written.read(), self.ada[0])
        self.assertIn("PURPOSE_DENIED", self.cli("duplicates", "people", status=4))

    def test_many_on_one_stream(self):
        probe = common.Probe(template=self.lane.extract(self.ada[0]))
        requests = [enrolment.BulkEnrolRequest(purpose="gate", request_id="r%d" % i, gallery="people", subject_id="s%d" % i,
                                               reference=probe) for i in range(60)]
        requests[7].gallery = "none"
        answers = self.bulk(requests)
        self.assertEqual(sorted(answers), sorted(request.request_id for request in requests))
        self.assertEqual(answers.pop("r7").error.reason, "PURPOSE_DENIED")
        self.assertEqual({answer.response.outcome for answer in answers.values()}, {enrolment.ENROL_OUTCOME_CREATED})
        self.assertEqual(len(self.listed("people")), 59)
        # A stream that is resumed stores nothing twice.
        again = self.bulk(requests[:5])
        self.assertEqual([again["r%d" % i].response for i in range(5)], [answers["r%d" % i].response for i in range(5)])

    def bulk(self, requests):
        """The answers by request id; as many requests are unanswered as may be."""
        places, answers = threading.Semaphore(8), {}

        def send():
            for request in requests:
                places.acquire()
                yield request
        call = self.lane.channel.stream_stream(ENROLMENT + "BulkEnrol", request_serializer=lambda m: m.SerializeToString(),
                                               response_deserializer=enrolment.BulkEnrolResponse.FromString)
        for answer in call(send(), timeout=WAIT):
            self.assertGreaterEqual(answer.window, 8)
            answers[answer.request_id] = answer
            places.release()
        return answers

    def check_log(self):
        page = self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office"), admin.ExportAuditResponse)
        entries = [audit.AuditEntry.FromString(entry) for entry in page.entries]
        told = {entry.operation.rsplit("/", 1)[1]: entry for entry in entries if entry.outcome != "REFUSED"}
        self.assertEqual(told["UpdateEncounterStatus"].outcome, "INACTIVE")
        # bob got something of both: the log knows him by one name.
        self.assertEqual(told["MoveEncounter"].named_subjects, told["MergeSubjects"].named_subjects)
        self.assertEqual(list(told["UpdateEncounterGalleries"].galleries), ["people", "archive"])
        self.assertEqual(len(told["UpdateEncounterGalleries"].named_subjects), 2)

    def check_query(self):
        def query(*options, **status):
            return self.cli("audit", "query", *options, form="--timeout=60s", **status)
        moved = query("people", "eve", "--operation=MoveEncounter", "--operation=MergeSubjects").splitlines()
        self.assertEqual(len(moved), 1, moved)
        self.assertIn("MergeSubjects", moved[0])
        self.assertEqual(len(query("people", "bob", "--operation=MoveEncounter", "--operation=MergeSubjects").splitlines()), 2)
        refused = query("--outcome=REFUSED", "--endpoint=biomatch://example/test/admin/1").splitlines()
        self.assertTrue(refused and all(" REFUSED " in line for line in refused), refused)
        query("--before=2020-01-01", status=1)
        query("--from=2100-01-01", status=1)
        self.assertEqual(query("--from=2020-01-01", "--before=2100-01-01", "--outcome=INACTIVE").count("\n"), 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
