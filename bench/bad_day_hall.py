"""The travellers of bench/bad-day, the endpoints that they use, and the record of all that the service has acknowledged."""
import collections
import concurrent.futures
import contextlib
import dataclasses
import itertools
import random
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import biomatch
from bad_day_site import OFFICE, Site
from biomatch.v1.common_pb2 import STEP_GO_ON
from crossing_frames import film, find_travellers, retake, scan
from crossing_site import outcome, probe
from harness import WAIT

GATES, COUNTERS, ATTACKERS = 9, 3, 3
ARRIVALS = 1 / 6  # for each departure
PATIENT = {"one_try": WAIT, "all_tries": WAIT}  # for the calls that are not measured
LATE, RESEND = 5, 10  # seconds


@dataclasses.dataclass
class Result:
    total: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    mishaps: collections.Counter[tuple[str, str]] = dataclasses.field(default_factory=collections.Counter)  # by kind and cause
    longest: float = 0  # of the departures, in seconds
    lost: int = 0
    alert_after: float | None = None

    def bad(self, kind: str) -> int:
        return sum(n for (of, _), n in self.mishaps.items() if of == kind)


class Hall:
    """The methods that play a traveller return what went wrong, or an empty text."""

    def __init__(self, site: Site, faces: int) -> None:
        self.site, self.draw, self.numbers = site, random.Random(1), itertools.count()
        self.lock, self.result, self.first_gate = threading.Lock(), Result(), 1
        self.faces = [(film(who.earlier, "720p")[0], film(who.now, "720p")[0], scan(who.now)) for who in find_travellers(faces)]
        self.stored = dict[str, bytes]()  # the subjects whose arrival was acknowledged, with a frame for their departure
        self.findings = dict[str, str]()  # the cases whose verdict was acknowledged, with their subjects
        self.visitors = list[str]()  # the honest subjects who depart during this fault
        self.honest, self.attackers = list[str](), collections.deque[str]()
        self.connect(**PATIENT)
        with self.client(OFFICE, "admin", 1, **PATIENT) as admin:
            for name in ("arrivals", "visitors", "drivers", "residents"):
                admin.CreateGallery(purpose="administration", name=name)
        # A face that the models refuse says nothing about a fault.
        self.faces = [face for face in self.faces if self.passes(face)] or self.faces

    def client(self, site: str, kind: str, number: int = 1, **times: float) -> Any:
        ca, cert, key = self.site.certify(site, kind, number)
        return biomatch.Client(self.site.addresses(number), ca, cert, key, **times)

    def connect(self, **times: float) -> None:
        self.gates = [self.client("lo-wu", "echannel-departure", self.first_gate + n, **times) for n in range(GATES)]
        self.counters = [self.client("lo-wu", "arrival-counter", n + 1, **times) for n in range(COUNTERS)]
        self.desk = self.client(OFFICE, "officer", 1, **times)

    def make_request(self, face: tuple[bytes, bytes, bytes], age: float = 0) -> dict[str, Any]:
        subject = "V%08d" % next(self.numbers)
        return {"purpose": "arrival", "gallery": "arrivals", "subject_id": subject, "request_id": subject, "reference": probe([retake(face[0])]),
                "document": {"picture": probe([face[2]])}, "can_resend": True, "encounter": {"captured_at": {"seconds": int(time.time() - age)}}}

    def enrol(self, face: tuple[bytes, bytes, bytes], into: Any) -> str:
        """The counter keeps its request, as docs/integrate.md#keep-enrolments-in-an-outage says."""
        request, counter = self.make_request(face), self.draw.choice(self.counters)
        subject = request["subject_id"]
        if (answer := counter.Enrol(**request)).not_stored:
            time.sleep(RESEND)
            answer = counter.Enrol(**request)
        if outcome(answer) != "CREATED":
            return "not_stored" if answer.not_stored else outcome(answer)
        self.stored[subject] = face[1]
        into.append(subject)
        return ""

    def verify(self, subject: str, gate: Any = None, **camera: Any) -> Any:
        return (gate or self.draw.choice(self.gates)).Verify(
            purpose="departure", gallery="arrivals", subject_id=subject, probe={"image": {"data": retake(self.stored[subject]), **camera}})

    def passes(self, face: tuple[bytes, bytes, bytes]) -> bool:
        arrived = list[str]()
        if self.enrol(face, arrived):
            return False
        self.site.catch_up()
        return all(self.verify(arrived[0]).next.step == STEP_GO_ON for _ in range(2))

    def prepare(self) -> None:
        """Only visitors who arrived before a fault depart during it. At least one subject is referred by then."""
        # Attempts that one fault has used up, of a subject or of a face at a gate, must not count against the next.
        if self.result.bad("departure"):
            self.honest = self.honest[len(self.visitors):]
            self.first_gate = (self.first_gate + GATES) % (9 * GATES)
        self.connect(**PATIENT)
        for group, n in ((self.honest, 2 * len(self.faces)), (self.attackers, ATTACKERS)):
            for _ in range(n - len(group)):
                self.enrol(self.draw.choice(self.faces), group)
        self.site.catch_up()
        assert self.honest, "nobody can arrive even without a fault"
        end = time.monotonic() + WAIT
        while not self.findings and (mishap := self.verdict()):
            assert time.monotonic() < end, "no verdict even without a fault: " + mishap
            self.arrival()
        self.site.catch_up()
        self.visitors, self.suspects, self.result = list(self.honest), list(self.findings.values()), Result()
        self.connect()
        # An empty request lets each client choose its daemon, so that the fault meets open connections.
        for call in [gate.Verify for gate in self.gates] + [counter.Enrol for counter in self.counters] + [self.desk.GetCase]:
            with contextlib.suppress(biomatch.Error):
                call()

    def arrival(self) -> str:
        return self.enrol(self.draw.choice(self.faces), self.honest if len(self.attackers) >= ATTACKERS else self.attackers)

    def departure(self, nearest: str = "") -> str:
        gate = self.draw.choice([gate for n, gate in enumerate(self.gates) if self.site.addresses(self.first_gate + n)[0].startswith(nearest)])
        answer = self.verify(self.draw.choice(self.visitors), gate)
        return "" if answer.next.step == STEP_GO_ON else outcome(answer)

    def referred(self) -> str:
        """The subject shows the face that is on file. A gate stays shut after an error."""
        with contextlib.suppress(biomatch.Error):
            if self.verify(self.draw.choice(self.suspects)).next.step == STEP_GO_ON:
                return "passed"
        return ""

    def verdict(self) -> str:
        """A gate's camera reports an attack, and the desk confirms it."""
        if not self.attackers:
            return "nobody has arrived"
        subject = self.attackers.popleft()
        case = self.verify(subject, camera_verdict="CAMERA_VERDICT_ATTACK").next.case_id
        if not case:
            return "referred without a case"
        self.desk.ClaimCase(purpose="casework", case_id=case)
        self.desk.DecideCase(purpose="casework", case_id=case, finding="CASE_FINDING_ATTACK")
        self.findings[case] = subject
        return ""

    def count(self, due: float, traveller: Callable[..., str], *arguments: str) -> None:
        try:
            mishap = traveller(*arguments)
        except biomatch.Error as error:
            mishap = error.reason or error.code.name
        kind, waited = traveller.__name__, time.monotonic() - due
        with self.lock:
            self.result.total[kind] += 1
            if kind == "departure":
                self.result.longest = max(self.result.longest, waited)
                mishap = mishap or "late" * (waited > LATE)
            if mishap:
                self.result.mishaps[kind, mishap] += 1

    @contextlib.contextmanager
    def flow(self, rate: float, traveller: Callable[..., str], *arguments: str) -> Iterator[None]:
        """Travellers come on time however long those before them wait, so that a stall counts in full."""
        over, calls = threading.Event(), []

        def admit() -> None:
            due = time.monotonic() + self.draw.uniform(0, min(1, 1 / rate))
            while not over.wait(max(due - time.monotonic(), 0)):
                calls.append(pool.submit(self.count, due, traveller, *arguments))
                due += self.draw.uniform(0.5, 1.5) / rate
        with concurrent.futures.ThreadPoolExecutor(256) as pool:
            calls.append(pool.submit(admit))
            try:
                yield
            finally:
                over.set()
                for call in calls:
                    call.result()

    @contextlib.contextmanager
    def at_work(self, rate: float) -> Iterator[None]:
        """The departures end first, so that none is counted while the last arrivals wait."""
        with self.flow(rate / 32, self.verdict), self.flow(rate * ARRIVALS, self.arrival), self.flow(rate / 8, self.referred), self.flow(rate, self.departure):
            yield

    def missing_at(self, name: str) -> set[str]:
        missing, token = set(self.stored) | set(self.findings), ""
        with biomatch.Client(name + ":8443", *self.site.certify(OFFICE, "registrar"), **PATIENT) as registrar:
            while True:
                page = registrar.ListSubjects(purpose="register-check", gallery="arrivals", page_size=1000, page_token=token)
                missing -= {subject.subject_id for subject in page.subjects if subject.encounter_ids}
                if not (token := page.next_page_token):
                    break
            for case in self.findings:
                with contextlib.suppress(biomatch.Refused):
                    if registrar.GetCase(purpose="registrar", case_id=case).found.finding:
                        missing.remove(case)
        return missing

    def count_lost(self) -> int:
        """Returns the number of acknowledged arrivals and verdicts that any daemon lacks, and forgets them."""
        lost = set[str]().union(*map(self.missing_at, self.site.names))
        self.stored = {subject: frame for subject, frame in self.stored.items() if subject not in lost}
        self.findings = {case: subject for case, subject in self.findings.items() if not lost & {case, subject}}
        self.honest = [subject for subject in self.honest if subject not in lost]
        self.attackers = collections.deque(subject for subject in self.attackers if subject not in lost)
        return len(lost)
