#!build/venv/bin/python3 -B
# Build: release
"""A leader and its warm standby, both real: following under load and kills, promotion, and what becomes of the old leader."""
import contextlib
import glob
import os
import random
import re
import shutil
import subprocess
import threading
import time
import unittest

import grpc

import support  # noqa: F401
from daemons import Site, follow
from examples import ADA, start_gate
from harness import BUILD, ROOT, WAIT, needs, own_port, run, wait_for
from messages import admin, cases, common, health
from releases import PREVIOUS
from replicas import FOLLOW_POLICY, MAX_AGE, Pair
from served import ADMIN, GROUP, Client, Served, picture, png, read, refused, told
from shots import anew


class VerdictTest(Pair):
    def test_a_gate_learns_its_verdict_from_the_next_leader(self):
        self.a.lane.enrol("ada", self.templates[0])
        for number in range(3):
            with open(self.path("crowd%d" % number), "wb") as file:
                file.write(anew(read(GROUP)))
        self.load_networks(self.a)
        gate = start_gate(self, [self.a.port, self.b.port], "watched", "ada", "-", *glob.glob(self.path("crowd?")))
        self.assertIn("wait for the officer\n", gate.stdout)
        self.enrol(self.a, "later")
        wait_for(lambda: self.b.office.call(ADMIN + "GetGallery", admin.GetGalleryRequest(purpose="office", name="people"),
                                            admin.GetGalleryResponse).gallery.subjects == 3, "the standby to have the case")
        self.a.kill()
        self.take_over(self.b)
        service, officer = "/biomatch.v1.CaseService/", {"purpose": "desk", "officer": "Ho", "rank": 1}
        queue = cases.ListCasesRequest(purpose="desk", queue=True)
        wait_for(lambda: self.b.office.call(service + "ListCases", queue, cases.ListCasesResponse).waiting, "the gate to ask for its verdict")
        case = self.b.office.call(service + "NextCase", cases.NextCaseRequest(request_id="next", **officer), cases.NextCaseResponse).claimed
        self.b.office.call(service + "DecideCase", cases.DecideCaseRequest(
            request_id="decide", case_id=case.case_id, finding=cases.CASE_FINDING_SAME, **officer), cases.DecideCaseResponse)
        self.assertEqual(gate.wait(WAIT), 0)


class StandbyTest(Pair):
    def test_a_rule_for_ids_is_followed(self):
        self.assertEqual(self.a.ask("gallery", "ids", "people", "--case=upper", "--ignore=-").returncode, 0)
        self.a.lane.enrol("k-1", self.templates[0])
        self.in_step()
        self.assertEqual(self.b.lane.verify("k1", self.templates[0]).decision, common.DECISION_MATCH)

    def test_follows_and_refuses(self):
        self.in_step()
        self.enrol(self.a, "ada")
        self.in_step()
        self.assertTrue(self.holds(self.b, "ada"))
        self.assertTrue(self.holds(self.b, "first"))
        with self.assertRaises(grpc.RpcError) as caught:
            self.enrol(self.b, "other")
        self.assertEqual((caught.exception.code(), told(caught.exception)[0]),
                         (grpc.StatusCode.FAILED_PRECONDITION, "FOLLOWS_ANOTHER"))
        self.assertIn("localhost:%d" % self.a.port, caught.exception.details())
        self.assertEqual((self.a.role(), self.b.role()), ("leader", "standby"))
        self.assertEqual([self.b.serving(s) for s in ("", "biomatch.v1.MatchingService", "biomatch.v1.EnrolmentService")],
                         [True, True, False])
        self.assertEqual(self.a.daemon.metrics()["biomatch_followers"], 1)
        # Deleted there is deleted here.
        self.delete(self.a, "ada", "delete")
        self.in_step()
        self.assertFalse(self.holds(self.b, "ada"))

    def test_what_goes_along(self):
        """Holds and cases, which a standby shows and does not change; it refers without a case."""
        def refer(site):
            reply = site.lane.verify("first", picture(png(300, 300)), purpose="watched")
            self.assertEqual(reply.decision, common.DECISION_REFER)
            return reply.case_id

        def listed(site):
            opened = site.office.call("/biomatch.v1.CaseService/ListCases", cases.ListCasesRequest(purpose="desk"), cases.ListCasesResponse)
            holds = site.office.call(ADMIN + "ListLegalHolds", admin.ListLegalHoldsRequest(
                purpose="desk", gallery="people", subject_id="first"), admin.ListLegalHoldsResponse)
            return [case.case_id for case in opened.cases], [hold.matter for hold in holds.holds]

        def claim(site):
            return site.office.call("/biomatch.v1.CaseService/ClaimCase", cases.ClaimCaseRequest(
                purpose="desk", request_id="claim", officer="Chan", rank=1, case_id=case), cases.ClaimCaseResponse)
        case = refer(self.a)
        self.a.office.call(ADMIN + "PlaceLegalHold", admin.PlaceLegalHoldRequest(
            purpose="desk", request_id="hold", gallery="people", subject_id="first", matter="HCAL 7"), admin.PlaceLegalHoldResponse)
        self.in_step()
        self.assertEqual(listed(self.a), ([case], ["HCAL 7"]))
        self.assertEqual(listed(self.b), listed(self.a))
        self.assertEqual(refer(self.b), "")
        self.assertEqual(told(self.fails(claim, self.b))[0], "FOLLOWS_ANOTHER")
        self.a.kill()
        self.take_over(self.b)
        claim(self.b)
        self.assertNotEqual(refer(self.b), "")

    def test_reads_have_an_age(self):
        self.b.kill()
        self.b.configure(follow(self.a, MAX_AGE))
        self.b.start()
        self.in_step()
        self.a.kill()
        wait_for(lambda: not self.b.serving("biomatch.v1.MatchingService"), "the standby to be stale")
        refused(self, grpc.StatusCode.UNAVAILABLE, "STANDBY_STALE", "", self.b.lane.verify, "first", self.template("first"))
        status, page = self.b.daemon.page("/readyz")
        self.assertEqual(status, 503)
        self.assertIn("STANDBY_STALE", page)
        self.assertGreater(self.b.daemon.metrics()["biomatch_standby_lag_seconds"], MAX_AGE)
        self.assertIn("no gate verifies here", self.b.ask("standby", "promote").stderr)
        self.a.start()
        self.in_step()
        self.assertTrue(self.holds(self.b, "first"))

    def load(self, state, seed, failed):
        """Enrols and deletes until told to stop; a request that failed is sent again under its id."""
        chooser, mine, n = random.Random(seed), {}, 0
        try:
            while not state["stop"].is_set() or state["open"].get(seed):
                if not state["open"].get(seed):
                    n += 1
                    there = [s for s in mine if mine[s]]
                    gone = there and chooser.random() < 0.4
                    subject = chooser.choice(there) if gone else "s%d-%d" % (seed, n)
                    state["open"][seed] = (subject, gone, "r%d-%d" % (seed, n))
                subject, gone, request_id = state["open"][seed]
                try:
                    if gone:
                        self.delete(self.a, subject, request_id)
                    else:
                        self.enrol(self.a, subject, request_id)
                except grpc.RpcError as error:
                    if error.code() != grpc.StatusCode.UNAVAILABLE:
                        raise
                    time.sleep(0.05)  # the leader is dead or starts; what counts is that the request is repeated
                    continue
                mine[subject] = not gone
                state["open"][seed] = None
        except Exception as error:  # pylint: disable=broad-except
            failed.append(error)
        with state["lock"]:
            state["acknowledged"].update(mine)

    def run_load(self, during):
        state = {"stop": threading.Event(), "open": {}, "lock": threading.Lock(), "acknowledged": {}}
        failed = []
        threads = [threading.Thread(target=self.load, args=(state, seed, failed)) for seed in range(3)]
        for thread in threads:
            thread.start()
        try:
            during()
        finally:
            state["stop"].set()
            for thread in threads:
                thread.join(WAIT)
        self.assertEqual(failed, [])
        return state["acknowledged"]

    def audit_holds(self, site):
        export = site.path("export-%d" % time.monotonic_ns())
        done = site.ask("audit", "export", export)
        self.assertEqual(done.returncode, 0, done.stderr)
        done = run(BUILD + "/biomatch", "audit", "verify", export, "--public-key=" + site.path("audit.pem"),
                   "--public-key=" + self.a.path("audit.pem"))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_killed_under_load_then_promoted(self):
        def kills():
            chooser = random.Random(1)
            for cycle in range(6):
                time.sleep(chooser.uniform(0.2, 0.8))  # the moment, not a condition
                site = self.b if cycle % 2 else self.a
                site.kill()
                site.start()
        acknowledged = self.run_load(kills)
        self.assertGreater(len(acknowledged), 20)
        self.in_step()
        self.a.kill()
        self.take_over(self.b)
        self.assertEqual(self.b.role(), "leader")
        self.assertEqual({s for s in acknowledged if self.holds(self.b, s)}, {s for s in acknowledged if acknowledged[s]})
        self.enrol(self.b, "after")
        self.assertTrue(self.holds(self.b, "after"))
        self.audit_holds(self.b)
        # A restart does not make it follow again.
        self.assertEqual(self.b.daemon.stop(), 0)
        self.b.start()
        self.assertEqual(self.b.role(), "leader")
        self.enrol(self.b, "later")
        self.b.offline("--fsck")
        self.a.offline("--fsck")
        print("%d subjects enrolled under 6 kills, %d of them deleted, all as acknowledged on the promoted standby"
              % (len(acknowledged), len(acknowledged) - sum(acknowledged.values())))

    def test_old_leader_is_fenced(self):
        """It comes back as if nothing had happened, and takes no more writes once the new leader has reached it."""
        self.in_step()
        self.a.kill()
        self.take_over(self.b)
        self.enrol(self.b, "ours")
        self.a.start()
        wait_for(lambda: self.a.role() == "superseded", "the old leader to be told")
        self.assertEqual(told(self.fails(self.enrol, self.a, "theirs")), ("SUPERSEDED", ""))
        self.assertEqual(told(self.fails(self.a.lane.verify, "first", self.template("first"))), ("SUPERSEDED", ""))
        self.a.kill()
        # Still so after a restart, whoever else is there.
        self.b.kill()
        self.a.start()
        self.assertEqual(self.a.role(), "superseded")
        self.a.kill()
        # It lost nothing and has nothing of its own: it follows as it is.
        self.b.start()
        self.a.configure(follow(self.b))
        self.a.start()
        wait_for(lambda: self.a.daemon.metrics()["biomatch_standby_lag_seconds"] < MAX_AGE, "the old leader to follow")
        self.assertTrue(self.holds(self.a, "ours"))
        self.assertEqual(self.a.role(), "standby")

    def test_an_endpoint_finds_who_serves(self):
        """The program of docs/examples: its enrolments go to the leader, and to the next one without its being restarted."""
        def travel(subject, *pictures):
            return start_gate(self, [self.a.port, self.b.port], "gate", subject, *pictures)

        def checks():
            return self.b.daemon.metrics().get('biomatch_rpcs_total{method="Check",status="OK",class="lane"}', 0)

        self.load_networks(self.a, self.b)
        self.assertEqual(travel("one", *ADA).wait(WAIT), 0)
        self.in_step()
        self.a.kill()
        before = checks()
        process = travel("two", *ADA)
        wait_for(lambda: checks() > before or process.poll() is not None, "the endpoint to ask the standby")
        self.take_over(self.b)
        self.assertEqual(process.wait(WAIT), 0)
        self.assertEqual(travel("two", "-", ADA[0]).wait(WAIT), 0)
        self.assertEqual(self.b.lane.verify("one", self.templates[0]).decision, common.DECISION_MATCH)
        self.assertEqual(self.b.lane.verify("two", self.templates[0]).decision, common.DECISION_MATCH)

    @needs("haproxy")
    def test_behind_a_balancer(self):
        """With the configuration of docs/machines.md#load-balancer, which passes TLS through."""
        ready, writes = own_port(self), own_port(self)
        page = read(ROOT + "/docs/machines.md").decode()
        text = "\n".join(re.search(r"```\n(%s.*?)```" % begin, page, re.S).group(1)
                         for begin in ("defaults", "frontend biomatch-writes"))
        text = text.replace("bind :8443", "bind 127.0.0.1:%d" % ready).replace("bind :8445", "bind 127.0.0.1:%d" % writes)
        for address, site in (("10.0.0.11", self.a), ("10.0.0.12", self.b)):
            text = text.replace(address + ":8443 check port 8444",
                                "127.0.0.1:%d check port %d" % (site.port, site.daemon.ops_port()))
        self.assertNotRegex(text, r"10\.0\.|:84\d\d")
        self.write("haproxy.cfg", text)
        checked = run("haproxy", "-c", "-f", self.path("haproxy.cfg"))
        self.assertEqual(checked.returncode, 0, checked.stderr)
        balancer = subprocess.Popen(["haproxy", "-db", "-f", self.path("haproxy.cfg")], stderr=subprocess.DEVNULL)
        self.addCleanup(balancer.wait)
        self.addCleanup(balancer.kill)
        gate, counter = (Client(self, port, "lane", patient=True) for port in (ready, writes))

        def works(call, *arguments):
            with contextlib.suppress(grpc.RpcError):
                return call(*arguments)
            return None

        self.in_step()
        wait_for(lambda: works(counter.enrol, "ada", self.template("ada")), "the leader to be found")
        self.in_step()  # The balancer may send the gate to the standby.
        self.assertEqual(wait_for(lambda: works(gate.verify, "ada", self.template("ada")), "a ready daemon").decision,
                         common.DECISION_MATCH)
        self.assertEqual(self.a.daemon.stop(), 0)
        self.promote(self.b)
        wait_for(lambda: works(counter.enrol, "bea", self.template("bea")), "the new leader to be found")
        self.assertEqual(wait_for(lambda: works(gate.verify, "bea", self.template("bea")), "the other daemon").decision,
                         common.DECISION_MATCH)

    def test_exchange_of_roles(self):
        """A leader that is stopped sends what is still being written; the two change places twice, and nothing is lost."""
        leader, standby = self.a, self.b
        for turn in range(2):
            self.in_step(leader, standby)
            counters = [Client(self, leader.port, "lane") for _ in range(4)]
            written = []

            def writes(counter, name, written=written):
                with contextlib.suppress(grpc.RpcError):
                    for n in range(10000):
                        subject = "%s-%d" % (name, n)
                        counter.enrol(subject, self.template(subject))
                        written.append(subject)
            threads = [threading.Thread(target=writes, args=(counter, "t%d-%d" % (turn, i))) for i, counter in enumerate(counters)]
            for thread in threads:
                thread.start()
            wait_for(lambda written=written: len(written) > 20, "writes")
            self.assertEqual(leader.daemon.stop(), 0)
            for thread in threads:
                thread.join(WAIT)
            self.promote(standby)
            self.assertEqual([subject for subject in written if not self.holds(standby, subject)], [])
            leader.configure(follow(standby))
            leader.start()
            leader, standby = standby, leader
        self.in_step(leader, standby)

    def test_a_renewed_certificate_is_read(self):
        self.in_step()
        self.cert("ca", self.path("pki/next"))
        self.write("pki/ca.pem", (read(self.path("pki/ca.pem")) + read(self.path("pki/next.pem"))).decode())
        for kind, name, *names in (("endpoint", "standby", "biomatch://example/hall/standby/2"),
                                   ("server", "server", "localhost", "127.0.0.1")):
            self.cert(kind, self.path("pki/next"), self.path("pki/renewed"), *names)
            for end in (".key", ".pem"):
                os.replace(self.path("pki/renewed" + end), self.path("pki/" + name + end))
        self.assertEqual(self.a.daemon.stop(), 0)
        self.a.start()
        wait_for(lambda: "biomatch://example/hall/standby/2" in self.a.ask("audit", "query", "--json").stdout, "the standby under its new name")
        self.in_step()

    def test_the_last_certificate_that_worked_is_kept(self):
        self.in_step()
        self.cert("ca", self.path("pki/foreign"))
        self.cert("endpoint", self.path("pki/foreign"), self.path("pki/refused"), "biomatch://example/hall/standby/1")
        for end in ("key", "pem"):
            os.replace(self.path("pki/refused." + end), self.path("pki/standby." + end))
            self.a.stop()
            self.a.start()
            wait_for(lambda: self.a.daemon.metrics()["biomatch_followers"], "the standby after its new " + end)
            self.in_step()

    def test_writes_of_two_leaders_are_not_mixed(self):
        self.in_step()
        self.b.kill()
        self.enrol(self.a, "lost")
        self.a.kill()
        self.b.start()
        self.promote(self.b, "--force")
        self.enrol(self.b, "ours")
        self.a.configure(follow(self.b))
        self.a.start()
        wait_for(lambda: '"reason":"CHANGES_DIVERGED"' in self.a.daemon.log(), "the old leader to be refused")
        self.assertEqual(told(self.fails(self.a.lane.verify, "first", self.template("first")))[0], "STANDBY_STALE")
        self.assertFalse(self.holds(self.b, "lost"))
        # A new copy mends it.
        self.assertEqual(self.a.daemon.stop(), 0)
        shutil.rmtree(self.a.path("store"))
        os.mkdir(self.a.path("store"))
        self.a.copy_from(self.b)
        self.a.start()
        wait_for(lambda: self.a.daemon.metrics()["biomatch_standby_lag_seconds"] < MAX_AGE, "the old leader to follow")
        self.assertEqual([self.holds(self.a, s) for s in ("first", "ours", "lost")], [True, True, False])
        self.assertEqual(self.a.role(), "standby")


class StreamTest(Pair):
    """The stream itself, asked as a standby asks it."""

    def more(self):
        return "changes:\n  entries: 8\n"

    def stream(self, name="standby", purpose="standby", **request):
        client = Client(self, self.a.port, name)
        return client.channel.unary_stream(
            ADMIN + "StreamChanges", request_serializer=lambda m: m.SerializeToString(),
            response_deserializer=admin.StreamChangesResponse.FromString)(
                admin.StreamChangesRequest(purpose=purpose, **request), timeout=WAIT)

    def first(self, **request):
        """The changes of the first message, and where the log ends."""
        stream = self.stream(**request)
        message = next(stream)
        stream.cancel()
        return list(message.changes), message.head

    def test_stream(self):
        self.in_step()
        for n in range(6):
            self.enrol(self.a, "s%d" % n)
        changes, head = self.first(first=1)
        self.assertEqual([c.place.sequence for c in changes], list(range(1, 9)))
        self.assertEqual(changes[-1].place, head)
        self.assertEqual([c.place.sequence for c in self.first(first=5)[0]], [5, 6, 7, 8])
        self.assertEqual(self.first(after=changes[5].place)[0], changes[6:])
        self.assertEqual(self.first(first=9)[0], [])
        # Sealed, and gone with its subject.
        self.assertNotIn(b"people", b"".join(c.sealed for c in changes))
        self.delete(self.a, "s1", "delete")
        changes, _ = self.first()
        self.assertEqual([c.place.sequence for c in changes if not c.sealed], [4])
        self.assertEqual([c.place.sequence for c in changes], list(range(3, 11)))  # with the mark of the erasure
        # What was pruned, never was, or is not of this log.
        odd = admin.ChangePlace(sequence=5, epoch=1, hash=bytes(32))
        late = admin.ChangePlace(sequence=99, epoch=1, hash=bytes(32))
        for reason, status, request in (("CHANGES_PRUNED", grpc.StatusCode.OUT_OF_RANGE, {"first": 1}),
                                        ("CHANGES_DIVERGED", grpc.StatusCode.FAILED_PRECONDITION, {"first": 12}),
                                        ("CHANGES_DIVERGED", grpc.StatusCode.FAILED_PRECONDITION, {"after": odd}),
                                        ("CHANGES_DIVERGED", grpc.StatusCode.FAILED_PRECONDITION, {"after": late}),
                                        ("PURPOSE_DENIED", grpc.StatusCode.PERMISSION_DENIED, {"name": "admin"}),
                                        ("PURPOSE_DENIED", grpc.StatusCode.PERMISSION_DENIED, {"name": "admin", "purpose": "office"})):
            error = self.fails(next, self.stream(**request))
            self.assertEqual((told(error)[0], error.code()), (reason, status))
        self.assertEqual(self.a.role(), "leader")

    def test_stream_ends_with_the_daemon(self):
        self.in_step()
        streams = [self.stream(first=1) for _ in range(3)]
        for stream in streams:
            next(stream)
        self.assertEqual(self.a.daemon.stop(), 0)  # without waiting for the drain's end
        for stream in streams:
            self.assertEqual(told(self.fails(list, stream)), ("SHUTTING_DOWN", ""))

    def test_second_message_ends_a_stream(self):
        """It is not opened twice, which its list would not survive."""
        place = health.HealthCheckRequest()
        asked = admin.StreamChangesRequest(purpose="standby", first=1)
        client = Client(self, self.a.port, "standby")
        for path, request in (("/grpc.health.v1.Health/Watch", place), (ADMIN + "StreamChanges", asked)):
            stream = client.channel.stream_stream(path, request_serializer=lambda m: m.SerializeToString())(
                iter([request, request, request]), timeout=WAIT)
            self.assertEqual(self.fails(list, stream).code(), grpc.StatusCode.CANCELLED)
        self.in_step()
        self.assertTrue(self.a.serving(""))

    def test_streams_are_limited_and_end_when_left(self):
        streams = [self.stream(first=1) for _ in range(15)]
        for stream in streams:
            next(stream)
        wait_for(lambda: self.a.daemon.metrics()["biomatch_followers"] == 16, "16 streams")
        self.assertEqual(told(self.fails(next, self.stream(first=1)))[0], "OVERLOADED")
        for stream in streams:
            stream.cancel()
        wait_for(lambda: self.a.daemon.metrics()["biomatch_followers"] == 1, "the standby alone")


class SlowTest(Pair):
    """Those who ask and do not read."""

    changes, streams = 1500, 8

    def more(self):
        return "changes:\n  entries: 100000\n"

    def fill(self):
        def enrol(seed):
            client = Client(self, self.a.port, "lane")
            for n in range(self.changes // 10):
                client.enrol("s%d-%d" % (seed, n), self.templates[0])
        threads = [threading.Thread(target=enrol, args=(seed,)) for seed in range(10)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(WAIT)

    def narrow_channel(self):
        """One that takes 64 KiB ahead of its reader."""
        channel = grpc.secure_channel("localhost:%d" % self.a.port, grpc.ssl_channel_credentials(
            *(read(self.path("pki/" + name)) for name in ("ca.pem", "standby.key", "standby.pem"))), options=[
                ("grpc.http2.bdp_probe", 0), ("grpc.http2.lookahead_bytes", 65536), ("grpc.use_local_subchannel_pool", 1)])
        self.addCleanup(channel.close)
        return channel

    def test_slow_readers_hold_no_more_than_a_message(self):
        self.fill()
        self.in_step()
        whole = self.changes * 2500  # bytes of the log, about
        channels = [self.narrow_channel() for _ in range(self.streams)]
        streams = [channel.unary_stream(ADMIN + "StreamChanges", request_serializer=lambda m: m.SerializeToString())(
            admin.StreamChangesRequest(purpose="standby", first=1), timeout=WAIT) for channel in channels]
        wait_for(lambda: self.a.daemon.metrics()["biomatch_followers"] == self.streams + 1, "the streams")
        most = 0
        for _ in range(20):
            most = max(most, self.a.daemon.metrics()["biomatch_message_bytes_held"])
            self.enrol(self.a, "more", "m%d" % _)
        self.assertGreater(most, self.streams * 0.5e6)
        self.assertLess(most, self.streams * 1.2e6)
        self.assertGreater(whole * self.streams, 3 * most)
        # Once they read they get all of it, in order.
        got = []
        for message in streams[0]:
            got += [c.place.sequence for c in admin.StreamChangesResponse.FromString(message).changes]
            if len(got) >= self.changes + 22:
                break
        self.assertEqual(got, list(range(1, len(got) + 1)))
        print("%d readers that do not read hold %.1f MB of %.1f MB" % (self.streams, most / 1e6, whole * self.streams / 1e6))


class PageTest(Served):
    """The manual's standby for those who have a CA of their own, with two directories in place of two machines."""

    workers = 1
    # The table of docs/runbook.md#a-machines-files-by-hand.
    FILES = """
mkdir -m 700 two two/pki
cp -p /etc/biomatchd/store.key /etc/biomatchd/policy.yaml two
cp /etc/biomatchd/pki/ca.pem two/pki
biomatch cert audit two/audit
biomatch cert server /etc/biomatchd/pki/ca two/pki/server two.example
biomatch cert endpoint /etc/biomatchd/pki/ca two/pki/standby biomatch://example/airport/standby/2
openssl genpkey -algorithm EC -pkeyopt group:P-256 -out backup.key
openssl pkey -in backup.key -pubout -out /etc/biomatchd/backup.pub
systemctl reload biomatchd
"""

    def setUp(self):
        super().setUp()
        self.lane.enrol("first", picture(self.ada[0]))
        self.two = Site(self, "second")
        for name in ("store.key", "policy.yaml", "pki", "audit.key", "audit.pem"):
            os.unlink(self.two.path(name))
        self.more, self.copied = "", self.path("copied")
        os.mkdir(self.copied)

    def machine(self, page, heading):
        """The commands and files of a section."""
        text = re.search(r"(?ms)^## %s\n(.*?)^## " % heading, read(ROOT + page).decode()).group(1)
        return [(kind, re.sub("(?m)^   ", "", body) if body.startswith("   ") else body)
                for kind, body in re.findall(r"(?ms)^ *```(\w+)\n(.*?)^ *```", text)]

    def runs(self, site, script):
        """On one machine: its files, its ports, its service."""
        script = script.replace("/etc/biomatchd", site.dir).replace("purpose=administration", "purpose=office")
        script = script.replace("two.example:8443", "localhost:%d" % self.two.port).replace("two.example", "localhost")
        if site.daemon:
            script = script.replace("localhost:8444", "127.0.0.1:%d" % site.daemon.ops_port())
        prelude = ("set -e\nchgrp() { :; }\nbiomatchd() { command biomatchd --config='%s/biomatchd.yaml' \"$@\"; }\n"
                   "systemctl() { [ $1 = start ] || kill -HUP %s; }\n" % (site.dir, site.daemon.process.pid if site.daemon else ""))
        done = run("bash", "-c", prelude + script, cwd=self.copied, env={
            **os.environ, "PATH": BUILD + ":" + os.environ["PATH"], "BIOMATCH_CA": self.path("pki/ca.pem"),
            "BIOMATCH_CERT": self.path("pki/admin.pem"), "BIOMATCH_KEY": self.path("pki/admin.key")})
        self.assertEqual(done.returncode, 0, script + done.stdout + done.stderr)
        return done.stdout

    def test_page(self):
        steps = self.machine("/docs/runbook.md", "A machine's files by hand") + self.machine("/docs/runbook.md", "Copy the leader's store")
        self.assertEqual([kind for kind, _ in steps], ["yaml", "yaml", "yaml", "sh", "sh", "sh", "text"])
        purpose, following, promotion, backup, restore, look, seen = (body for _, body in steps)
        self.write("policy.yaml", self.policy + purpose + promotion)
        self.runs(self, self.FILES)
        self.runs(self.two, "cp -rp two/. /etc/biomatchd")
        self.two.configure(following.replace("one.example:8443", "localhost:%d" % self.daemon.port))
        self.runs(self, backup)
        self.runs(self.two, restore)
        self.two.start()
        names = re.findall(r"(?m)^(\w+) ", seen)
        wait_for(lambda: self.two.daemon.metrics()["biomatch_standby_connected"], "the standby to follow")
        self.assertEqual(re.findall(r"(?m)^(\w+) ", self.runs(self.two, look)), names)
        wait_for(lambda: not self.two.daemon.metrics()["biomatch_standby_lag_changes"], "the standby to be in step")
        self.assertEqual(self.daemon.stop(), 0)
        (_, promote), = self.machine("/docs/machines.md", "When the leader is lost")
        self.assertIn("in epoch", self.runs(self.two, promote))
        self.assertEqual(self.two.lane.verify("first", picture(self.ada[1])).decision,
                         common.DECISION_MATCH)


@needs("former")
class PreviousLeaderTest(Pair):
    policy = FOLLOW_POLICY

    def test_is_followed_and_superseded(self):
        """The standby gets erasures of changes that it has, and of changes that it has never seen."""
        self.reopen_pair(PREVIOUS)
        self.enrol(self.a, "leaves")
        self.in_step()
        self.b.stop()
        self.delete(self.a, "leaves", "erase-1")
        self.enrol(self.a, "comes")
        self.enrol(self.a, "passes")
        self.delete(self.a, "passes", "erase-2")
        self.b.start()
        self.in_step()
        self.assertEqual([self.holds(self.b, who) for who in ("first", "leaves", "comes", "passes")], [True, False, True, False])
        self.b.offline("--fsck")
        self.a.kill()
        self.take_over(self.b)
        self.a.start()
        wait_for(lambda: self.a.role() == "superseded", "the old leader to be told")
        self.assertEqual(told(self.fails(self.enrol, self.a, "theirs"))[0], "SUPERSEDED")
        # Its store opens in this version, which knows that, too.
        self.a.kill()
        self.b.kill()
        self.assertEqual(self.a.install(BUILD).start().role(), "superseded")


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main(verbosity=2)
