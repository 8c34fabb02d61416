#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""Refusals hold at every node of a shared log, and gates get their answers while PostgreSQL is away."""
from __future__ import annotations

import contextlib
import os
import signal
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import support  # noqa: F401
from casework import SAME, SERVICE
from daemons import Site
from harness import WAIT, digests, wait_for
from lasting import Lasting, attack, claim, compare, decide, encounters, face, gate, level, said, settle, sign_up, verify
from messages import admin, cases
from postgres import Postgres
from served import ADMIN, PEOPLE, picture, png, read


@contextlib.contextmanager
def hanging(*processes: int) -> Iterator[None]:
    try:
        for process in processes:
            os.kill(process, signal.SIGSTOP)
        yield
    finally:
        for process in processes:
            os.kill(process, signal.SIGCONT)


class Nodes(Lasting):
    def setUp(self) -> None:
        super().setUp()
        self.postgres = Postgres(self)
        self.one, self.two = (Site(self, name).share(patience="40s", conninfo=self.postgres.conninfo() + " application_name=" + name)
                              for name in ("one", "two"))
        self.one.offline("--log-init")
        level(self.begin(self.one), self.serve(self.two))

    def backends(self, site: Site) -> list[int]:
        found = wait_for(lambda: self.postgres.ask("SELECT pid FROM pg_stat_activity WHERE application_name = '%s'" % site.name), "a connection")
        return [int(pid) for pid in found.split()]

    def test_another_node_continues(self) -> None:
        self.leave_all(self.one)
        level(self.one, self.two)
        self.find_all(self.two)
        case = self.one.desk.enrol("bea", face("lena")).case_id
        settle(self.one, case, cases.CASE_FINDING_FILE_WRONG)
        level(self.one, self.two)
        self.two.desk.does("Case.ClaimCase", case_id=case, officer="second")
        self.two.desk.does("Case.DecideCase", case_id=case, officer="second", finding=cases.CASE_FINDING_FILE_WRONG)
        level(self.one, self.two)
        self.assertEqual([gate(self.one, "bea", person) for person in ("lena", "bea")], ["MATCH", "NO_MATCH"])
        self.assertEqual(*digests(self.one, self.two)[1])

    def test_another_node_follows_a_rotation(self) -> None:
        self.follow_a_rotation(self.one, self.two)
        self.find_all(self.two)

    def test_simultaneous_verdicts_apply_once(self) -> None:
        case = self.one.desk.enrol("fay", face("iris")).case_id
        claim(self.two, case)
        with ThreadPoolExecutor() as pool:
            answers = list(pool.map(decide, [self.one, self.two] * 2, [case] * 4))
        self.assertEqual(answers.count("CASE_DECIDED"), 3, answers)
        level(self.one, self.two)
        self.assertEqual([encounters(site, "fay") for site in (self.one, self.two)], [2, 2])

    def test_a_verdict_at_another_node_resets_the_attempts(self) -> None:
        for _ in range(3):
            self.assertNotEqual(gate(self.one, "fay", "iris"), "MATCH")
        holder = verify(self.one, "fay")
        self.assertEqual(said(holder), "ATTEMPTS_EXCEEDED")
        self.one.daemon.wait_until_idle("suspicions")
        settle(self.two, holder.case_id)
        level(self.one, self.two)
        wait_for(lambda: gate(self.one, "fay") == "MATCH", "the holder to pass")

    def test_an_attempt_continues_at_another_node(self) -> None:
        case, = {site.desk.does("Matching.Verify", purpose="border", subject_id="fay", probe=picture(png(width, 64))).case_id
                 for site, width in ((self.one, 64), (self.two, 64), (self.two, 65))}
        self.two.desk.does("Case.AwaitCase", purpose="border", case_id=case, wait_ms=1)
        level(self.one, self.two)
        self.assertEqual(len(self.one.desk.does("Case.NextCase", officer="o", rank=1).claimed.captures), 2)
        self.assertEqual(gate(self.two, "fay"), "MATCH")
        self.two.daemon.wait_until_idle("closed_cases")
        self.assertEqual(decide(self.one, case), "CASE_DECIDED")

        # The gate's next traveller reaches the other node, and the first node withholds its verdict.
        case = attack(self.one, "bea").case_id
        level(self.one, self.two)
        self.assertEqual(gate(self.two, "fay"), "MATCH")
        self.two.daemon.wait_until_idle("closed_cases")
        settle(self.one, case)
        self.assertEqual(self.one.desk.does("Case.AwaitCase", purpose="border", case_id=case).state, cases.CASE_STATE_EXPIRED)

    def test_a_capture_passes_at_one_node_only(self) -> None:
        self.one.desk.enrol("ada", face("ada"))
        level(self.one, self.two)
        capture = picture(read(PEOPLE + "/ada/02.jpg"))

        def sent_to(site: Site, subject: str) -> str:
            return said(site.desk.does("Matching.Verify", purpose="fresh", subject_id=subject, probe=capture))
        self.assertEqual(sent_to(self.one, "ada"), "MATCH")
        # Counts travel in order, so the capture is known once these attempts are.
        for _ in range(3):
            gate(self.one, "fay", "iris")
        level(self.one, self.two)
        wait_for(lambda: gate(self.two, "fay") == "ATTEMPTS_EXCEEDED", "the counts")
        self.assertEqual(sent_to(self.two, "bea"), "CAPTURE_NOT_FRESH")

    def answers_without_the_log(self) -> None:
        """The gates have their answers while a write, which came first, is still waiting."""
        request = admin.CreateGalleryRequest(purpose="office", request_id="waits", name="others")
        write = self.one.office.method(ADMIN + "CreateGallery", admin.CreateGalleryResponse).future(request, timeout=WAIT)
        caught = attack(self.one, "bea")
        self.assertEqual((said(caught), caught.case_id), ("PRESENTATION_ATTACK", ""))
        self.assertEqual((gate(self.one, "bea"), gate(self.one, "fay"), compare(self.one)), ("EARLIER_FINDING", "MATCH", "MATCH"))
        missed = verify(self.one, "fay", "iris")
        self.assertEqual((said(missed), missed.attempt_case_id), ("NO_MATCH", ""))
        self.assertFalse(write.done())

    def shares_the_suspicion(self) -> None:
        wait_for(lambda: gate(self.two, "bea") == "EARLIER_FINDING", "the other node to refer")
        self.assertEqual(sign_up(self.one), "DOCUMENT_NEEDED")
        self.one.daemon.wait_until_idle("suspicions")
        settle(self.two, wait_for(lambda: verify(self.one, "bea").case_id, "a case"))
        level(self.one, self.two)
        wait_for(lambda: gate(self.one, "bea") == "MATCH", "the holder to pass")
        self.assertEqual(*digests(self.one, self.two)[1])

    def test_postgresql_is_stopped(self) -> None:
        self.postgres.kill("primary")
        self.answers_without_the_log()
        self.postgres.start("primary")
        self.shares_the_suspicion()

    def test_postgresql_hangs(self) -> None:
        with hanging(*self.backends(self.one)):
            self.answers_without_the_log()
        self.shares_the_suspicion()

    def test_the_commit_of_a_referral_hangs(self) -> None:
        """Only commits that add a change are slow. This one succeeds after the gate has had its answer."""
        self.postgres.ask("CREATE TABLE public.slow AS SELECT 1; CREATE FUNCTION public.linger() RETURNS trigger LANGUAGE plpgsql AS"
                          " 'BEGIN WHILE EXISTS (SELECT FROM public.slow) LOOP PERFORM pg_sleep(0.05); END LOOP; RETURN NEW; END';"
                          " CREATE TRIGGER linger BEFORE INSERT ON biomatch.entry FOR EACH ROW EXECUTE FUNCTION public.linger()")
        caught = attack(self.one, "bea")
        self.assertEqual((said(caught), caught.case_id), ("PRESENTATION_ATTACK", ""))
        self.postgres.ask("DELETE FROM public.slow")
        self.shares_the_suspicion()

    def test_a_referral_after_a_stall_has_its_case(self) -> None:
        """A session of the nodes' role locks the log and falls silent. The gate comes once half of the patience has passed."""
        with self.postgres.session() as send:
            send("SET application_name = 'stalled'; BEGIN; DO 'BEGIN PERFORM biomatch.lock_head(); END'")
            wait_for(lambda: self.postgres.ask("SELECT pid FROM pg_stat_activity WHERE application_name = 'stalled' AND now() - state_change > '20s'"),
                     "the stall to last")
            self.assertEqual(self.two.desk.case(attack(self.one, "bea").case_id), ["bea"])
        self.assertEqual(self.one.daemon.events("log_session_ended"), 1)

    def test_a_node_that_is_behind_calls_no_case_unknown(self) -> None:
        officer = {"purpose": "desk", "request_id": "early", "officer": "o", "rank": 1}
        calls = {"GetCase": {"purpose": "desk"}, "AwaitCase": {"purpose": "border"}, "ClaimCase": officer,
                 "DecideCase": {**officer, "finding": SAME, "note": "seen"}}

        def ask(method: str) -> object:
            request = getattr(cases, method + "Request")(case_id=case, **calls[method])
            return self.two.desk.answer(SERVICE + method, request, getattr(cases, method + "Response"))
        with hanging(self.two.daemon.process.pid):
            case = wait_for(lambda: attack(self.one, "bea").case_id, "a case")
            self.postgres.kill("primary")
        with ThreadPoolExecutor() as pool:
            self.assertEqual(list(pool.map(ask, calls)), [None] * len(calls), "each is UNAVAILABLE")
        self.postgres.start("primary")
        self.assertEqual(self.two.desk.case(case), ["bea"])
        self.assertEqual(self.two.desk.case(case[:-8] + "0" * 8), "CASE_UNKNOWN")


if __name__ == "__main__":
    unittest.main(verbosity=2)
