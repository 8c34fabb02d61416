#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
# Workers: real
"""A node without its shared log, and a standby without its leader (docs/machines.md#an-outage)."""
from __future__ import annotations

import base64
import math
import os
import shutil
import socket
import sys
import time
import unittest
from pathlib import Path
from typing import Any

import grpc

import support  # noqa: F401
from daemons import Site, follow
from harness import BUILD, ROOT, WAIT, digests, moved_clock, run, stopped, wait_for
from lasting import LASTING, PURPOSE, SEARCH, Lasting, attack, encounters, face, gate, level, said
from messages import admin, audit, common, enrolment
from postgres import PORTS, Postgres
from seeded.line import Line
from served import ADMIN, PEOPLE, picture, read, retaken, told

ENROL = "/biomatch.v1.EnrolmentService/Enrol"
COUNTER = PURPOSE % ("counter", SEARCH + "operations: [compare, enrol], pictures: attended, capture_lifetime: 1s, retry_within: 1s")
BORDER = PURPOSE % ("arrival", SEARCH + "operations: [compare, enrol], pictures: files, supersede: true, attempts: {limit: 3, window: 1h}")
ELSEWHERE = "  - {name: elsewhere, legal_basis: test, classes: [admin], galleries: [others], priority: bulk, operations: [admin]}\n"


def once(call: Any, *arguments: Any) -> str:
    """Returns what one try says, or the reason of its error."""
    try:
        return said(call(*arguments))
    except grpc.RpcError as error:
        return told(error)[0]


def entries(site: Site, **query: Any) -> list[Any]:
    page = site.office.call(ADMIN + "QueryAudit", admin.QueryAuditRequest(purpose="office", **query), admin.QueryAuditResponse)
    return [audit.AuditEntry.FromString(packed) for packed in page.entries]


def arrival(subject: str, person: str = "ada", **more: Any) -> Any:
    return enrolment.EnrolRequest(purpose="counter", request_id=subject, gallery="people", subject_id=subject, reference=face(person),
                                  document={"picture": picture(read(PEOPLE + "/ada/02.jpg"))},
                                  **{"can_resend": True, "encounter": {"captured_at": {"seconds": int(time.time())}}, **more})


def visit(name: str, subject: str = "ada", person: str = "ada") -> Any:
    """Returns an arrival with a capture of its own, which replaces the subject's older ones."""
    request = arrival(subject, person)
    request.purpose, request.request_id = "arrival", name
    request.reference.image.data = retaken(request.reference.image.data)
    request.encounter.captured_at.GetCurrentTime()
    return request


def total(site: Site, name: str, label: str = "") -> float:
    return sum(value for series, value in site.daemon.metrics().items() if series.startswith("biomatch_" + name) and label in series)


class CutOff(Lasting):
    """`far` reaches its log or its leader through a line that a test can cut. `near` always accepts writes."""

    policy = LASTING + COUNTER + BORDER + ELSEWHERE
    near: Site
    far: Site
    line: Line
    stale: str
    refusal: str

    def limit(self, seconds: int) -> None:
        raise NotImplementedError

    def cut(self) -> None:
        level(self.near, self.far)
        wait_for(lambda: self.far.last_resort() != "CUT_OFF", "a contact")
        self.line.cut()
        wait_for(lambda: self.far.last_resort() == "CUT_OFF", "the trailer")

    def mend(self) -> None:
        self.line.cut(math.inf)
        wait_for(lambda: self.far.last_resort() != "CUT_OFF", "the end of the outage")

    def crash(self, clock: str = "") -> None:
        self.far.kill()
        self.far.environment = moved_clock(clock) if clock else {}
        daemon = self.far.start().daemon
        wait_for(lambda: daemon.events("log_lost") or daemon.events("standby_disconnected"), "an attempt to connect")

    def lane(self) -> str:
        return once(self.far.lane.verify, "fay", face("fay"))

    def send(self, request: Any) -> Any:
        return self.far.office.call(ENROL, request, enrolment.EnrolResponse)

    def extend(self, hours: int) -> str:
        return self.far.ask("outage", "extend", str(hours)).stderr

    def passes(self) -> Any:
        """Returns an answer of `outage passes` that names no node as late."""
        return wait_for(lambda: "Ask again later" not in (done := self.far.ask("outage", "passes")).stderr and done, "a whole answer")

    def test_the_hour_and_its_extension(self) -> None:
        wait_for(lambda: "not cut off" in self.near.ask("outage", "extend", "2").stderr, "a refusal")
        self.cut()
        self.assertEqual(self.lane(), "MATCH")
        self.crash("+40m")
        self.assertEqual((self.lane(), self.far.last_resort()), ("MATCH", "CUT_OFF"))
        self.crash("+80m")
        self.assertEqual(self.lane(), self.stale)
        self.assertIn("hours ago", self.extend(1))
        self.assertIn("from 1 to 12", self.extend(13))
        self.assertIn("PURPOSE_DENIED", self.far.ask_as("lane", "gate", "outage", "extend", "2").stderr)
        self.assertEqual((self.extend(12), self.lane()), ("", "MATCH"))
        entry, = entries(self.far, operations=["ExtendOutage"], outcomes=["DONE"])
        self.assertEqual(entry.answers_until.seconds - entry.cut_off_since.seconds, 12 * 3600)
        self.crash("+11h")
        self.assertEqual(self.lane(), "MATCH")
        self.crash()
        self.assertEqual(self.lane(), self.stale, "a clock that goes back renews nothing")
        self.assertEqual((self.extend(12), self.lane()), ("", "MATCH"))
        self.mend()
        self.cut()
        self.limit(3)
        self.assertEqual(self.far.ask("reload").returncode, 0)
        wait_for(lambda: not self.far.ready(), "the new limit, without the former extension")
        self.limit(3600)
        self.assertEqual((self.far.ask("reload").returncode, self.lane()), (0, "MATCH"))
        self.save(self.far, "--backup")
        self.far.stop()
        self.far.empty_store()
        self.far.offline("--restore=" + self.path("saved"), "--key=" + self.path("backup.key"))
        self.far.start()
        self.assertNotEqual(self.extend(12), "")
        self.assertEqual(self.lane(), self.stale, "a restored store waits")

    def test_what_each_side_has_missed(self) -> None:
        near, far = self.near, self.far
        for person in "ada", "june":
            self.assertEqual(said(near.desk.enrol(person, face(person))), "CREATED")
        os.unlink(far.path("pki"))
        shutil.copytree(self.path("pki"), far.path("pki"))
        self.cut()
        self.assertEqual(gate(far, "ada"), "MATCH")
        attack(near, "ada")
        near.daemon.wait_until_idle("suspicions")
        near.desk.does("Enrolment.DeleteSubject", subject_id="hana")
        near.desk.does("Enrolment.DeleteSubject", subject_id="june")
        near.desk.enrol("june", face("june"))
        near.desk.does("Enrolment.MergeSubjects", subject_id="bea", target_subject_id="heir")
        self.cert("revoke", self.path("pki/ca"), self.path("pki/lane.pem"))
        self.assertEqual([gate(far, person) for person in ("ada", "hana", "fay")] + [self.lane()], ["MATCH"] * 4)
        for person in "fay", "bea", "june":
            attack(far, person)
        self.crash()
        self.assertEqual(gate(far, "fay"), "EARLIER_FINDING")
        self.assertIn(self.stale, far.ask("outage", "passes").stderr)
        self.line.cut(math.inf)
        for site in far, near:
            site.daemon.wait_until_idle("suspicions")
        level(near, far)
        referred = near.desk.does("Case.ListReferrals").referrals
        self.assertEqual({one.subject_id for one in referred}, {"fay", "heir", "ada"})
        done = wait_for(lambda: (done := far.ask("outage", "passes")) and "REVOKED" in done.stdout and done, "the revocation list")
        self.assertEqual([line.split("\t")[2::3] for line in done.stdout.splitlines()], [["REFERRED", "ada"], ["ERASED", "-"], ["REVOKED", "fay"]])
        self.assertIn("3 of 5 passes", done.stderr)
        self.assertEqual([one.subject_id for one in far.desk.does("Admin.ListDoubtfulPasses", purpose="elsewhere").passes], [""] * 3)
        undone = near.desk.does("Case.UndoCamera", endpoint="biomatch://example/test/admin/1", since={"seconds": 1}, officer="o", rank=1)
        level(near, far)
        self.assertEqual((undone.suspicions, len(far.desk.does("Case.ListReferrals").referrals)), (3, 0))
        self.assertEqual(gate(far, "fay"), "MATCH")
        self.assertEqual(*digests(near, far)[1])

    def test_more_doubtful_passes_than_fit_a_page(self) -> None:
        probe = common.Probe(template=self.near.lane.extract(read(PEOPLE + "/fay/01.jpg")))
        self.cut()
        self.assertEqual({once(self.far.lane.verify, "fay", probe) for _ in range(501)}, {"MATCH"})
        self.near.desk.does("Enrolment.DeleteSubject", subject_id="fay")
        self.mend()
        level(self.near, self.far)
        self.assertEqual([line.split("\t")[2] for line in self.passes().stdout.splitlines()], ["ERASED"] * 501)

    def test_a_counter_sends_its_arrival_later(self) -> None:
        self.assertEqual(once(self.near.office.call, "/biomatch.v1.EnrolmentService/Enrol", arrival("ada", encounter=None), enrolment.EnrolResponse),
                         "INVALID_ARGUMENT")
        attack(self.near, "bea")
        self.near.daemon.wait_until_idle("suspicions")
        self.cut()
        request = arrival("ada")
        self.assertEqual(once(self.send, request), self.refusal, "the client first looks for another daemon")
        answer = self.send(request)
        self.assertEqual((said(answer), answer.not_stored, answer.comparison.decision), ("REFER", True, common.DECISION_MATCH))
        self.assertEqual(answer.next.step, common.STEP_GO_ON)
        seen = time.monotonic()
        self.assertEqual(once(self.send, arrival("other", "iris")), "PHOTOGRAPH_DIFFERS")
        self.assertEqual(once(self.send, arrival("bea", encounter=request.encounter)), "EARLIER_FINDING")
        self.assertEqual(encounters(self.far, "ada"), 0)
        self.assertIn(answer.receipt.sequence, [entry.sequence for entry in entries(self.far, outcomes=["NOT_STORED"])])
        self.accept_writes()
        wait_for(lambda: time.monotonic() > seen + 1, "the end of the capture's lifetime")
        wait_for(lambda: once(self.send, request) not in ("REFER", self.refusal), "the write")
        self.assertEqual((once(self.send, request), encounters(self.far, "ada")), ("CREATED", 1))

    def accept_writes(self) -> None:
        self.mend()

    def missing(self) -> list[int]:
        """Returns the receipts of the arrivals that have not come."""
        done = self.passes()
        self.assertIn("0 of 0 passes during outages are doubtful\n", done.stderr)
        return [int(line.split("\t")[1]) for line in done.stdout.splitlines() if "\tNOT_STORED\t" in line]

    def test_a_backlog_is_compared_and_counted_once(self) -> None:
        def gist(answer: Any) -> tuple[Any, ...]:
            return answer.outcome, answer.not_stored, answer.reason, answer.hint, answer.next, answer.receipt, answer.comparison.decision

        def through() -> float:
            return sum(total(site, "travellers_total", "_TRY") for site in (near, far))
        near, far = self.near, self.far
        self.cut()
        before = through()
        older, newer, lost, stranger = requests = [visit("older"), visit("newer"), visit("lost", "lost"), visit("stranger", "other", "iris")]
        newer.encounter.captured_at.FromMilliseconds(older.encounter.captured_at.ToMilliseconds() + 1)
        self.assertEqual(once(self.send, older), self.refusal)
        answers = [self.send(request) for request in requests]
        self.assertEqual([answer.next.step for answer in answers], [common.STEP_GO_ON] * 3 + [common.STEP_CAPTURE_AGAIN])
        with stopped(far.daemon.workers()):
            for _ in range(5):
                self.assertEqual([gist(self.send(request)) for request in requests], list(map(gist, answers)))
        self.assertEqual((through() - before, total(far, "decisions_total"), len(entries(far, outcomes=["NOT_STORED", "REFER"]))), (3, 4, 4))
        stranger.request_id = "again"
        self.assertEqual(self.send(stranger).next.attempts_left, answers[3].next.attempts_left - 1, "another id is another try")
        for change in {"reference": face("iris")}, {"document": {"picture": face("iris")}}:
            changed = enrolment.EnrolRequest.FromString(lost.SerializeToString())
            changed.MergeFrom(enrolment.EnrolRequest(**change))
            self.assertEqual(once(self.send, changed), "PHOTOGRAPH_DIFFERS")
        wait_for(lambda: time.time() > lost.encounter.captured_at.seconds + 3, "captures that are clearly older than the next start")
        self.serve(near)
        self.crash()
        self.assertEqual([once(self.send, lost) for _ in range(2)], [self.refusal, "REFER"])
        self.mend()
        receipts = [answer.receipt.sequence for answer in answers]
        self.assertEqual(self.missing(), receipts[:3])
        for request, expected in (newer, "CREATED"), (older, "NEWER_CAPTURE"):
            self.assertEqual(once(near.office.call, ENROL, request, enrolment.EnrolResponse), expected)
        level(near, far)
        self.assertEqual((self.missing(), encounters(far, "ada"), through()), (receipts[2:3], 1, 0))
        self.assertEqual(once(near.office.call, ENROL, lost, enrolment.EnrolResponse), "DUPLICATE")
        self.assertEqual(self.missing(), [] if isinstance(self, Node) else receipts[2:3], "a standby lacks its leader's audit log")


class Standby(CutOff):
    stale, refusal = "STANDBY_STALE", "FOLLOWS_ANOTHER"

    def setUp(self) -> None:
        super().setUp()
        self.near = self.begin(Site(self, "near"))
        self.line = Line(self, socket.AF_INET, ("127.0.0.1", self.near.port))
        self.far = self.serve(Site(self, "far", follow(self.line)).copy_from(self.near))

    def limit(self, seconds: int) -> None:
        self.far.configure(follow(self.line, seconds))

    def accept_writes(self) -> None:
        self.assertEqual(once(self.send, arrival("ada", can_resend=False)), self.refusal)
        self.assertEqual(self.far.ask("standby", "promote", "--force").returncode, 0)

    def test_the_backlog_yields_to_a_gate(self) -> None:
        far = self.far
        self.cut()
        requests = [visit(str(n), "visitor-%d" % n) for n in range(8)]
        self.assertEqual([once(self.send, request) for request in requests[:1] + requests[:4]], [self.refusal] + ["REFER"] * 4)
        for request in requests[4:]:  # Another daemon has compared these.
            request.encounter.captured_at.seconds -= 60
        self.accept_writes()
        with stopped(far.daemon.workers()):
            calls = [far.office.method(ENROL, enrolment.EnrolResponse).future(request, timeout=WAIT) for request in requests]
            wait_for(lambda: total(far, "pool_waiting", "face") == len(calls) - 1, "the backlog")
            self.assertEqual(self.lane(), "MATCH")
            self.assertEqual([call for call in calls if call.done()], [])
        self.assertEqual(sorted(said(call.result()) for call in calls), ["CREATED"] + ["DUPLICATE"] * 7)

    def test_the_example_of_a_counter(self) -> None:
        def counter(*traveller: str, officer: str = "") -> Any:
            return run(sys.executable, "-B", ROOT + "/docs/examples/python/counter.py", "localhost:%d" % self.far.port, self.path("pki/ca.pem"),
                       self.path("pki/admin"), str(folder), str(key), *traveller, input=officer, env=os.environ | {"PYTHONPATH": ROOT + "/clients/python"})
        folder, key = Path(self.path("kept")), Path(self.path("kept.key"))
        key.write_bytes(base64.b64encode(b"\xfb\xff" + os.urandom(30)) + b"\n")
        self.cut()
        for subject, person, officer, status in ("first-visitor", "ada", "", 0), ("refused", "iris", "n", 3), ("admitted", "iris", "y", 3):
            done = counter("arrival", "people", subject, "1990-05-17", PEOPLE + "/ada/02.jpg", "%s/%s/01.jpg" % (PEOPLE, person), officer=officer)
            self.assertEqual(done.returncode, status, done.stderr)
        for path in folder.iterdir():
            self.assertNotIn(b"first-visitor", bytes(path) + base64.urlsafe_b64decode(path.read_bytes()))
        (folder / "0.arrival").write_bytes(b"torn")
        before = total(self.far, "rpcs_total", "Enrol")
        self.assertEqual((counter().stdout, total(self.far, "rpcs_total", "Enrol") - before), ("3 waiting\n", 1))
        self.accept_writes()
        self.assertRegex(counter().stdout, "^receipt .*\nsent\nreceipt .*\nreferred.*\n1 waiting\n$")
        self.assertEqual((os.listdir(folder), encounters(self.far, "first-visitor")), (["0.arrival"], 1))


class Node(CutOff):
    stale, refusal = "LOG_STALE", "LOG_UNAVAILABLE"

    def setUp(self) -> None:
        super().setUp()
        self.postgres = Postgres(self)
        self.line = Line(self, socket.AF_UNIX, "%s/.s.PGSQL.%d" % (self.postgres.dir, PORTS["primary"]))
        self.near, self.far = Site(self, "near").share(), Site(self, "far")
        self.limit(3600)
        self.near.offline("--log-init")
        level(self.begin(self.near), self.serve(self.far))

    def limit(self, seconds: int) -> None:
        self.far.share(max_age="%ds" % seconds, conninfo=self.postgres.conninfo() + " host=127.0.0.1 port=%d" % self.line.port)

    def test_a_crash_between_the_two_commits_of_a_write(self) -> None:
        """PostgreSQL has an erasure's entry that the store lacks, and a gate then gets a receipt with the same number."""
        far = self.far
        self.assertEqual(self.lane(), "MATCH")
        far.stop()
        before = {name: read(far.path("store/" + name)) for name in ("data.mdb", "clock")}
        erased = self.serve(far).desk.does("Enrolment.DeleteSubject", subject_id="bea").receipt
        far.kill()
        for name, content in before.items():
            with open(far.path("store/" + name), "wb") as file:
                file.write(content)
        self.line.cut()
        passed = far.start().lane.verify("fay", face("fay")).receipt
        self.assertLessEqual(passed.sequence, erased.sequence)
        read_subject = far.lane.method("/biomatch.v1.EnrolmentService/GetSubject", enrolment.GetSubjectResponse)
        request = enrolment.GetSubjectRequest(purpose="gate", gallery="people", subject_id="fay")
        for _ in range(140):  # more entries than one commit takes to PostgreSQL
            for answer in [read_subject.future(request, timeout=WAIT) for _ in range(8)]:
                answer.result()
        self.mend()
        far.desk.does("Enrolment.DeleteSubject", subject_id="hana")
        kept = entries(far, operations=["Verify", "DeleteSubject"])
        self.assertEqual(kept[1].sequence, passed.sequence)
        self.assertEqual(far.ask("audit", "export", self.path("export")).returncode, 0)
        for number, digest, status in (passed.sequence, passed.hash, 0), (erased.sequence, erased.hash, 0), (erased.sequence + 1, erased.hash, 1):
            done = run(BUILD + "/biomatch", "audit", "prove", self.path("export"), "%d:%s" % (number, digest.hex()), "--public-key=" + far.path("audit.pem"))
            self.assertEqual(done.returncode, status, done.stderr)
        far.stop()
        far.empty_store()
        self.assertEqual(entries(self.serve(far), operations=["Verify", "DeleteSubject"]), kept)
        far.offline("--fsck")


del CutOff

if __name__ == "__main__":
    unittest.main(verbosity=2)
