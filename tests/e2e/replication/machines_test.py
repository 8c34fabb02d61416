#!build/venv/bin/python3 -B
# Needs: patroni, postgres, root
# Build: release
"""Clients on three machines that share a log, while machines, networks and processes fail: the history must hold.

CYCLES=300 says how many faults there are, SEED=N which ones. The history of a failure stays in build/history.
"""
import contextlib
import glob
import os
import random
import shutil
import signal
import subprocess
import sys
import threading
import time
import unittest

os.environ.setdefault("GRPC_VERBOSITY", "NONE")  # connections fail all the time

import grpc  # noqa: E402

import support  # noqa: F401
import machines
from harness import BUILD, ROOT, WAIT, digests, moved_clock, preloaded, run, wait_for
from history import History, check
from messages import admin, common, enrolment, matching
from served import ADMIN, ENROLMENT, MATCHING, PEOPLE, POLICY, Client, read, told

LONG = "CYCLES" in os.environ
CYCLES = int(os.environ.get("CYCLES", "6"))
SEED = int(os.environ.get("SEED", "0")) or (int(time.time()) if LONG else 1)
KEPT = os.path.join(ROOT, "build/history")
# Refusals after which nothing was done. All other errors leave it open.
REFUSED = (grpc.StatusCode.RESOURCE_EXHAUSTED, grpc.StatusCode.NOT_FOUND, grpc.StatusCode.FAILED_PRECONDITION)
# Patroni as operators have it, but quicker to notice a lost machine; and a log that leaves room on a small disk.
QUICK = (("ttl: 20", "ttl: 10"), ("loop_wait: 2", "loop_wait: 1"), ("retry_timeout: 5", "retry_timeout: 3"),
         ("wal_keep_size: 1GB", "wal_keep_size: 64MB\n        max_wal_size: 128MB\n        min_wal_size: 64MB"))

# What ends the waits for a silent standby, so that PostgreSQL calls the commits a success.
CANCEL = ("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'",)
CLEAR_NAMES = ("ALTER SYSTEM SET synchronous_standby_names = ''", "SELECT pg_reload_conf()")
RESET_NAMES = ("ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()")
# A warning with each write, as PostgreSQL gives long before a database must be vacuumed.
WARN = ("CREATE OR REPLACE FUNCTION warn() RETURNS trigger LANGUAGE plpgsql AS "
        "'BEGIN RAISE WARNING ''this database must be vacuumed''; RETURN NULL; END'",
        "CREATE OR REPLACE TRIGGER warn AFTER UPDATE ON biomatch.node EXECUTE FUNCTION warn()")
# A standby that is silent for a while stays the synchronous one, which Patroni may promote.
PATIENT = ("wal_sender_timeout: 5s", "wal_sender_timeout: 2min")


class Endpoint:
    """Calls to every machine; what they know goes along as biomatch-at-least."""

    def __init__(self, cluster, name):
        self.clients = [Client(cluster, 8443, name, host=machine.name) for machine in cluster.machines]
        self.seen, self.position, self.timeout = 0, 0, 10

    def call(self, node, path, request, reply):
        answer, call = self.clients[node].method(path, reply).with_call(
            request, timeout=self.timeout, metadata=[("biomatch-at-least", str(self.seen))])
        self.position = int(dict(call.trailing_metadata())["biomatch-position"])
        self.seen = max(self.seen, self.position)
        return answer


def describe_write(answer):
    return {"answer": answer.SerializeToString().hex(), "receipt": "%d:%s" % (answer.receipt.sequence, answer.receipt.hash.hex())}


class Asker(threading.Thread):
    """A client with subjects of its own, about which it does one thing after another."""

    def __init__(self, work, number):
        super().__init__(daemon=True)
        self.work, self.number, self.history = work, number, work.history
        self.random = random.Random("%d/%d" % (SEED, number))
        self.endpoint = Endpoint(work.cluster, "lane")
        self.count, self.there, self.requests, self.failure = 0, [], [], None
        self.node = None  # the machine that it asks; any, if there is none

    def run(self):
        try:
            while not self.work.stop.wait(self.random.uniform(0, 0.1)):
                self.random.choices((self.enrol, self.delete, self.read, self.repeat, self.list), (4, 3, 6, 2, 1))[0]()
        except Exception as error:  # pylint: disable=broad-except
            self.failure = error

    def ask(self, facts, path, request, reply, describe):
        """One call at any machine: "ok", "fail" or "unknown"."""
        node = self.random.randrange(len(self.work.cluster.machines)) if self.node is None else self.node
        operation = self.history.invoke(client=self.number, node=machines.NAMES[node], seen=self.endpoint.seen, **facts)
        try:
            answer = self.endpoint.call(node, path, request, reply)
        except grpc.RpcError as error:
            result = "fail" if error.code() in REFUSED else "unknown"
            self.history.end(operation, result, error="%s %s" % (error.code().name, told(error)[0]))
            return result
        self.history.end(operation, "ok", position=self.endpoint.position, **describe(answer))
        return "ok"

    def write(self, facts, *call):
        """Repeats a write until there is an answer; now and then it gives up, and the outcome stays open."""
        while True:
            result = self.ask(facts, *call)
            if result != "unknown" or self.work.stop.is_set() or self.random.random() < 0.05:
                return result

    def enrol(self):
        self.count += 1
        face, unique = self.random.randrange(len(self.work.faces)), self.random.random() < 0.5
        subject = "%d-%d-%d" % (face, self.number, self.count)
        gallery = "people" if unique else "others"
        call = (ENROLMENT + "Enrol", enrolment.EnrolRequest(
            purpose="gate", request_id="enrol-" + subject, gallery=gallery, subject_id=subject,
            reference=self.work.faces[face], refuse_duplicates=unique), enrolment.EnrolResponse, self.describe_enrolment)
        facts = {"what": "enrol", "subject": subject, "request": "enrol-" + subject, "face": face, "unique": unique}
        if self.write(facts, *call) == "ok":
            self.requests.append((facts, call))
            if self.outcome == "created":
                self.there.append((subject, gallery, face))

    def describe_enrolment(self, answer):
        self.outcome = {enrolment.ENROL_OUTCOME_CREATED: "created", enrolment.ENROL_OUTCOME_DUPLICATE: "duplicate"}[answer.outcome]
        more = {"of": answer.candidates[0].subject_id} if answer.candidates else {}
        return {**describe_write(answer), "outcome": self.outcome, **more}

    def delete(self):
        if not self.there:
            return
        subject, gallery, face = self.there.pop(self.random.randrange(len(self.there)))
        facts = {"what": "delete", "subject": subject, "request": "delete-" + subject, "face": face}
        call = (ENROLMENT + "DeleteSubject", enrolment.DeleteSubjectRequest(
            purpose="gate", request_id="delete-" + subject, gallery=gallery, subject_id=subject),
                enrolment.DeleteSubjectResponse, describe_write)
        if self.write(facts, *call) == "ok":
            self.requests.append((facts, call))

    def repeat(self):
        """A request that was answered: the same answer, or none once it was erased."""
        if self.requests:
            facts, call = self.random.choice(self.requests[-20:])
            outcome = getattr(self, "outcome", None)
            self.ask({**facts, "repeated": True}, *call)
            self.outcome = outcome

    def read(self):
        if self.there:
            self.verify(*self.random.choice(self.there))

    def verify(self, subject, gallery, face):
        self.ask({"what": "read", "subject": subject}, MATCHING + "Verify", matching.VerifyRequest(
            purpose="gate", gallery=gallery, subject_id=subject, probe=self.work.faces[face]), matching.VerifyResponse,
                 lambda answer: {"is_there": answer.decision == common.DECISION_MATCH})

    def list(self):
        self.ask({"what": "list"}, ENROLMENT + "ListSubjects", enrolment.ListSubjectsRequest(
            purpose="gate", gallery="people", page_size=1000), enrolment.ListSubjectsResponse,
                 lambda answer: {"subjects": [subject.subject_id for subject in answer.subjects]})


class Work:
    """Clients at work until end() is called. Their numbers, and with them their subjects and requests, are never used again."""

    def __init__(self, cluster, faces, history, askers=6, first=0):
        self.cluster, self.faces, self.history, self.stop = cluster, faces, history, threading.Event()
        self.askers = [Asker(self, first + number) for number in range(askers)]
        for asker in self.askers:
            asker.start()

    def end(self):
        self.stop.set()
        for asker in self.askers:
            asker.join(WAIT)
            if asker.failure:
                raise asker.failure


class Faults:
    """Each is a generator: it breaks something, waits, and mends it."""

    def __init__(self, cluster, chooser, history):
        self.cluster, self.random, self.history = cluster, chooser, history

    def writes_go_on(self, node=None):
        """Until a write was acknowledged that began after this."""
        first, now = len(self.history.done), time.monotonic()
        wait_for(lambda: any(op["what"] in ("enrol", "delete") and op["result"] == "ok" and op["began"] > now
                             and node in (None, op["node"]) for op in self.history.done[first:]), "a write")

    def all(self):
        return [name for name in dir(self) if name.startswith("fault_")]

    def any(self):
        """Half of the time the machine with PostgreSQL's primary."""
        return self.cluster.primary() if self.random.random() < 0.5 else self.random.choice(self.cluster.machines)

    def fault_kill_daemon(self):
        machine = self.any()
        machine.daemon.stop(signal.SIGKILL)
        yield machine

    def fault_kill_postmaster(self):
        machine = self.any()
        machine.kill_postmaster()
        yield machine

    def fault_lose_machine(self):
        machine = self.any()
        machine.lose()
        yield machine
        machine.join()

    def fault_cut(self):
        machine = self.any()
        machine.cut()
        yield machine
        machine.join()

    def fault_cut_one_way(self):
        machine = self.any()
        machine.mute()
        yield machine
        machine.unmute()

    def fault_pause(self):
        machine = self.any()
        stopped = machine.pause(self.random.choice(("biomatchd", "postgres", "patroni", "")))
        yield machine
        for pid in stopped:
            machines.signal_to(pid, machines.signal.SIGCONT)

    def fault_cancel_wait(self):
        """The standbys are silent, and somebody cancels the commits that wait for them."""
        primary = self.cluster.primary()
        stopped = [pid for machine in primary.others() for pid in machine.pause("walreceiver")]
        yield primary
        primary.try_psql(*CANCEL)
        for pid in stopped:
            machines.signal_to(pid, machines.signal.SIGCONT)

    def fault_no_standby_names(self):
        """An administrator lets PostgreSQL acknowledge alone."""
        primary = self.cluster.primary()
        primary.try_psql(*CLEAR_NAMES)
        yield primary
        self.reset_names(primary)

    @staticmethod
    def reset_names(primary):
        wait_for(lambda: primary.try_psql(*RESET_NAMES), "PostgreSQL to take its settings back")

    def fault_names_cleared(self):
        """The standbys are silent, and an administrator lets PostgreSQL acknowledge what waits for them."""
        primary = self.cluster.primary()
        stopped = [pid for machine in primary.others() for pid in machine.pause("walreceiver")]
        yield primary
        primary.try_psql(*CLEAR_NAMES)
        for pid in stopped:
            machines.signal_to(pid, machines.signal.SIGCONT)
        self.reset_names(primary)

    def fault_warnings(self):
        """Writes are made all the same."""
        primary = self.cluster.primary()
        wait_for(lambda: primary.try_psql(*WARN, database="biomatch"), "the warnings")
        yield primary
        self.writes_go_on()
        wait_for(lambda: self.cluster.primary().try_psql("DROP FUNCTION IF EXISTS warn CASCADE", database="biomatch"),
                 "the end of the warnings")

    def fault_slow_disk(self):
        """Writes are made all the same, also by the machine itself."""
        machine = self.any()
        machine.restart_daemon(machines.slow_disk(1500))
        yield machine
        self.writes_go_on(machine.name)
        machine.restart_daemon()

    def fault_full_disk(self):
        machine = self.any()
        machine.fill_disk()
        yield machine
        machine.empty_disk()

    def fault_clock(self):
        machine = self.any()
        machine.restart_daemon(moved_clock(self.random.choice(("+10m", "-10m"))))
        yield machine
        machine.restart_daemon()


def has_lock(primary, mode):
    """Whether a session holds this lock on the log's entries, or waits for it."""
    return primary.psql("SELECT count(*) FROM pg_locks WHERE relation = 'biomatch.entry'::regclass AND mode = '%s'" % mode,
                        "biomatch") != "0"


@contextlib.contextmanager
def entries_held(primary):
    """Meanwhile the log can be read, but whoever adds a change waits."""
    with subprocess.Popen([*primary.inside("postgres"), "psql", "-qX", "biomatch"], stdin=subprocess.PIPE, text=True) as session:
        # The shipped settings end a session that stays idle in a transaction for two seconds.
        print("SET idle_in_transaction_session_timeout = 0; BEGIN; LOCK biomatch.entry IN SHARE MODE;", file=session.stdin, flush=True)
        wait_for(lambda: has_lock(primary, "ShareLock"), "the lock")
        yield


only_long = unittest.skipUnless(LONG, "a part of make test-cluster")


class MachinesTest(unittest.TestCase):
    def bring_up(self, patroni=(), synchronous=1, variables=None, **options):
        # So strict that no face of the samples is taken for another.
        policy = POLICY.replace("operations: [verify", "operations: [list, verify").replace("fpir: 0.1", "fpir: 0.001")
        cluster = self.cluster = machines.Cluster(policy, **options)
        cluster.patroni, cluster.synchronous = (*QUICK, *patroni), synchronous
        cluster.addCleanup = self.addCleanup
        self.addCleanup(cluster.end)
        self.addCleanup(lambda: os.path.exists(self.kept) and self.keep())
        cluster.boot()
        for name in ("lane", "admin"):
            cluster.cert("endpoint", cluster.path("pki/ca"), cluster.path("pki/" + name), "biomatch://example/hall/%s/1" % name)
        cluster.start_database()
        cluster.start_daemons(variables=variables)
        office, lane = (Client(cluster, 8443, name, host="hall-1") for name in ("admin", "lane"))
        for name in ("people", "others"):
            wait_for(lambda name=name: self.create_gallery(office, name), "a gallery")
        self.faces = [common.Probe(template=lane.extract(read(path))) for path in sorted(glob.glob(PEOPLE + "/*/01.jpg"))]
        self.history = History(os.path.join(self.kept, "history.jsonl"))

    def setUp(self):
        self.kept = os.path.join(KEPT, "%s-%d" % (self.id().rsplit(".", 1)[1], SEED))
        shutil.rmtree(self.kept, ignore_errors=True)  # of an earlier run with this seed
        os.makedirs(self.kept)

    @staticmethod
    def create_gallery(office, name):
        """Whether there is one; PostgreSQL may still be choosing its standby."""
        with contextlib.suppress(grpc.RpcError):
            return office.call(ADMIN + "CreateGallery", admin.CreateGalleryRequest(purpose="office", request_id=name, name=name),
                               admin.CreateGalleryResponse)

    def keep(self):
        """Saves the logs of a test that has failed."""
        for machine in self.cluster.machines:
            for path in glob.glob(machine.path("*log")):
                shutil.copy(path, os.path.join(self.kept, machine.name + "-" + os.path.basename(path)))

    def holds(self, found, expected):
        """Passes the test, and forgets its history."""
        self.assertIn(expected, str(found))
        shutil.rmtree(self.kept)

    def whole(self):
        """Until all machines take part again, or have found that the log lost something."""
        def repaired():
            for machine in self.cluster.machines:
                machine.repair()
            return all(machine.diverged() or machine.serves() and machine.metrics()["biomatch_log_connected"]
                       or "the log ends at change" in machine.page("/status")[1] for machine in self.cluster.machines)
        wait_for(repaired, "all daemons to serve")
        self.cluster.wait_for_standbys()

    def stored(self, node):
        """The encounters of every subject, as a machine lists them."""
        endpoint, found = Endpoint(self.cluster, "lane"), {}
        for gallery in ("people", "others"):
            token = ""
            while True:
                page = endpoint.call(node, ENROLMENT + "ListSubjects", enrolment.ListSubjectsRequest(
                    purpose="gate", gallery=gallery, page_size=1000, page_token=token), enrolment.ListSubjectsResponse)
                found.update({subject.subject_id: len(subject.encounter_ids) for subject in page.subjects})
                token = page.next_page_token
                if not token:
                    break
        return found

    def anomalies(self):
        """What is wrong once all is whole again."""
        diverged = [machine for machine in self.cluster.machines if machine.diverged()]
        wrong = ["%s holds what the log has lost" % machine.name for machine in diverged]
        for machine in diverged:
            machine.begin_anew()
        self.whole()
        wait_for(lambda: len({machine.metrics()["biomatch_changes_total"] for machine in self.cluster.machines}) == 1,
                 "the machines to be at one place")
        wrong += check(self.history.done, self.stored(0))
        _, hashes = digests(*self.cluster.machines)
        return wrong + (["the stores differ: %s" % hashes] if len(set(hashes)) > 1 else []) + self.unproven()

    def unproven(self):
        """Receipts that no machine's audit log holds, of some that were handed out. Every log has to be whole."""
        path, exports = self.cluster.path, []
        for machine in self.cluster.machines:
            exports.append(machine.path("export-%d" % time.monotonic_ns()))
            machines.do(BUILD + "/biomatch", "audit", "export", exports[-1], "--purpose=office", "--target=%s:8443" % machine.name,
                        "--ca=" + path("pki/ca.pem"), "--cert=" + path("pki/admin.pem"), "--key=" + path("pki/admin.key"))
            machines.do(BUILD + "/biomatch", "audit", "verify", exports[-1], "--public-key=" + machine.path("audit.pem"))
        keys = ["--public-key=" + machine.path("audit.pem") for machine in self.cluster.machines]
        receipts = [op["receipt"] for op in self.history.done if op["result"] == "ok" and "receipt" in op]
        wrong = ["no audit log has the entry " + receipt for receipt in random.sample(receipts, min(20, len(receipts)))
                 if not any(run(BUILD + "/biomatch", "audit", "prove", export, receipt, *keys).returncode == 0 for export in exports)]
        for export in exports:
            os.unlink(export)
        return wrong

    def lose_what_waits(self):
        """A client enrols while the standbys are silent, every wait for them is cancelled, and the primary's machine is lost."""
        cluster, primary = self.cluster, self.cluster.primary()
        writer, reader = primary.others()
        work = Work(cluster, self.faces, self.history, askers=0)
        work.stop.set()  # a single attempt
        asker = Asker(work, 0)
        asker.node, asker.endpoint.timeout = cluster.machines.index(writer), WAIT
        thread = threading.Thread(target=asker.enrol)
        # A node whose heartbeat meets the silence first refuses the enrolment, and then nothing could be lost.
        with entries_held(primary):
            thread.start()
            wait_for(lambda: has_lock(primary, "RowExclusiveLock"), "the enrolment to reach the log")
            receivers = [pid for machine in (writer, reader) for pid in machine.pause("walreceiver")]
        self.assertEqual(len(receivers), 2)
        refusals = reader.daemon.log().count("log_lost")
        # Another node has tried to follow by then, whether it applied the enrolment or not.
        wait_for(lambda: primary.try_psql(*CANCEL) and not thread.is_alive() and (
            reader.metrics()["biomatch_changes_total"] == 3 or reader.daemon.log().count("log_lost") > refusals + 1), "the other node")
        self.assertEqual(primary.psql("SELECT count(*) FROM biomatch.entry", "biomatch"), "3")
        first = self.history.done[0]
        asker.node, asker.endpoint.seen = cluster.machines.index(reader), 0
        asker.verify(first["subject"], "people" if first["unique"] else "others", first["face"])
        primary.lose()
        for pid in receivers:
            machines.signal_to(pid, machines.signal.SIGKILL)
        wait_for(lambda: any(machine.is_primary() for machine in (writer, reader)), "another primary")
        primary.start()
        self.whole()
        found = self.anomalies()
        print("  " + "\n  ".join(found or ["nothing is wrong"]), flush=True)
        return found

    @only_long
    def test_nothing_is_lost(self):
        self.bring_up(patience="15s", patroni=(PATIENT,))
        self.holds(self.lose_what_waits(), "[]")

    @only_long
    def test_broken_replica(self):
        """PostgreSQL cannot start on one machine whose Patroni lives: what is kept for it does not fill the primary's disk."""
        self.bring_up(patroni=(("max_slot_wal_keep_size: 10GB", "max_slot_wal_keep_size: 256MB"),))
        primary = self.cluster.primary()
        replica = primary.others()[0]
        files = replica.path("postgresql/biomatch/pg_wal")
        os.chmod(files, 0)
        replica.kill_postmaster()
        for _ in range(24):
            wait_for(lambda: primary.try_psql("SELECT pg_logical_emit_message(false, '', repeat(md5(random()::text), 1000000))",
                                              "SELECT pg_switch_wal()"), "more WAL")
        wait_for(lambda: primary.try_psql("CHECKPOINT") and int(primary.psql(
            "SELECT sum(size) / 1048576 FROM pg_ls_waldir()").split(".")[0]) < 550, "the end of what is kept")
        os.chmod(files, 0o700)
        wait_for(lambda: run(*replica.inside("postgres"), "patronictl", "-c", "/etc/patroni/config.yml", "reinit", "--force",
                              "biomatch", replica.name).returncode == 0, "the replica's new beginning")
        self.whole()
        shutil.rmtree(self.kept)

    # Controls: what the promise rests on is taken away, and the checker has to find it.

    @only_long
    def test_control_asynchronous(self):
        self.bring_up(patroni=(("synchronous_mode: true", "synchronous_mode: false"),
                               ("synchronous_mode_strict: true", "synchronous_mode_strict: false")),
                      synchronous=0, allow_single="true")
        self.holds(self.lose_what_waits(), "missing at the end")

    @only_long
    def test_control_warning_ignored(self):
        self.bring_up(patience="15s", patroni=(PATIENT,),
                      variables=preloaded(BUILD + "/tests/e2e/deaf.so"))
        self.holds(self.lose_what_waits(), "missing at the end")

    @only_long
    def test_control_no_barrier(self):
        """A node that reads the log commits nothing that would have to wait for the standby."""
        self.bring_up(patience="15s", patroni=(PATIENT,))
        self.cluster.primary().psql("CREATE OR REPLACE FUNCTION biomatch.beat(of_node int, at_sequence bigint, age_ms bigint, "
                                    "is_ready boolean, audit_end bigint) RETURNS void LANGUAGE sql AS 'SELECT'", "biomatch")
        self.holds(self.lose_what_waits(), "missing at the end")

    def test_under_faults(self):
        print("SEED=%d, %d faults" % (SEED, CYCLES), flush=True)
        self.bring_up(patience="3s")
        chooser = random.Random(SEED)
        faults = Faults(self.cluster, chooser, self.history)
        left = []
        for cycle in range(CYCLES):
            if cycle % 20 == 0:
                work = Work(self.cluster, self.faces, self.history, first=cycle)
            left = left or chooser.sample(faults.all(), len(faults.all()))
            name, began = left.pop(), time.monotonic()
            fault = getattr(faults, name)()
            machine = next(fault)
            self.history.note(cycle=cycle, fault=name, machine=machine.name)
            time.sleep(chooser.choice((0.3, 1, 4, 12)))  # how long it lasts, not a condition
            next(fault, None)
            self.whole()
            self.history.note(cycle=cycle, fault="none")
            print("%3d  %-24s %s  %5.1f s, %d operations" % (cycle + 1, name[6:], machine.name, time.monotonic() - began,
                                                             len(self.history.done)), flush=True)
            if cycle % 20 == 19 or cycle == CYCLES - 1:
                work.end()
                self.assertEqual(self.anomalies(), [], self.kept)
        shutil.rmtree(self.kept)


if __name__ == "__main__":
    unavailable = machines.enter()
    if unavailable:
        print(unavailable)
        sys.exit(77)
    unittest.main(verbosity=2)
