"""A day's calls as the shipped policy wants them: fresh frames of 1080p, of people who are enrolled with real pictures."""
import collections
import concurrent.futures
import itertools
import random
import sys
import threading
import time
from typing import Any, NamedTuple

import grpc

from crossing_frames import Traveller, film, retake, scan
from crossing_site import Endpoint, outcome, probe

CALLERS = 32  # calls that can be under way at once


class Work(NamedTuple):
    name: str
    share: int  # thousands of calls a day
    action: str  # a method of Crowd
    endpoint: str
    purpose: str
    gallery: str
    frames: int = 1


# The day of bench/nation.c: a million calls for 820,000 crossings. It is assumed that gates refer one traveller in fifty.
DAY = (Work("departure", 487, "verify", "echannel-departure", "departure", "arrivals", 3),
       Work("registered departure", 130, "verify", "echannel-departure", "registered-departure", "visitors", 3),
       Work("vehicle", 40, "verify", "vehicle-echannel", "vehicle-clearance", "drivers", 3),
       Work("referred departure, with its case", 13, "refer", "echannel-departure", "departure", "arrivals", 3),
       Work("arrival: Compare", 150, "compare", "arrival-counter", "arrival", "arrivals"),
       ARRIVAL := Work("arrival: Enrol", 75, "enrol", "arrival-counter", "arrival", "arrivals"),
       RETURN := Work("arrival: Enrol of a returning visitor", 75, "come_back", "arrival-counter", "arrival", "arrivals"),
       Work("registration", 2, "enrol", "registration-kiosk", "visitor-registration", "visitors"),
       Work("card application", 12, "verify", "id-registration-counter", "id-application", "residents"),
       Work("first card application", 1, "enrol", "id-registration-counter", "id-first-application", "residents"),
       Work("card collection", 12, "verify", "id-collection-kiosk", "id-collection", "residents"),
       Work("passport kiosk", 3, "compare", "passport-application-kiosk", "passport-photo", "residents"))
DAY_CALLS = 1000 * sum(work.share for work in DAY)
# Who enrols the travellers in each gallery, and for which purpose.
ENROLLERS = {"arrivals": ("arrival-counter", "arrival"), "visitors": ("registration-kiosk", "visitor-registration"),
             "drivers": ("admin", "driver-enrolment"), "residents": ("admin", "register-import")}


class Person:
    def __init__(self, number: int, who: Traveller) -> None:
        self.subject, self.earlier, self.now = "T%09d" % number, film(who.earlier, "1080p"), film(who.now, "1080p", 3)
        self.document, self.later_document = scan(who.earlier), scan(who.now)

    def enrolment(self, gallery: str) -> dict[str, Any]:
        """Returns the pictures of an Enrol. A kiosk needs a document, whose picture must not be the capture."""
        return {"reference": capture(self.earlier), "document": {"picture": probe([self.later_document])} if gallery == "visitors" else None}


def capture(frames: list[bytes]) -> dict[str, Any]:
    return probe([retake(frame) for frame in frames])


class Crowd:
    def __init__(self, endpoints: dict[str, list[Endpoint]], travellers: list[Traveller]) -> None:
        self.endpoints, self.people = endpoints, [Person(*each) for each in enumerate(travellers)]
        self.draw, self.numbers = random.Random(1), itertools.count()
        self.enrolled = dict[str, list[Person]]()
        self.visitors = collections.deque[tuple[str, Person]]()  # who have arrived once
        self.lock, self.outcomes = threading.Lock(), collections.Counter[str]()
        self.taken = list[tuple[Work, grpc.StatusCode, float]]()
        self.over, self.callers = threading.Event(), list["concurrent.futures.Future[None]"]()
        self.pool = concurrent.futures.ThreadPoolExecutor(CALLERS)

    def register(self) -> None:
        for gallery, (kind, purpose) in ENROLLERS.items():
            answers = [outcome(self.endpoints[kind][0].call("Enrol", purpose=purpose, gallery=gallery, subject_id=who.subject,
                                                            **who.enrolment(gallery))) for who in self.people]
            self.enrolled[gallery] = [who for who, answer in zip(self.people, answers) if answer == "CREATED"]
            if not self.enrolled[gallery]:
                sys.exit("no traveller was enrolled in %s: %s" % (gallery, answers[0]))

    def verify(self, endpoint: Endpoint, work: Work, who: Person) -> Any:
        return endpoint.call("Verify", purpose=work.purpose, gallery=work.gallery, subject_id=who.subject, probe=capture(who.now[:work.frames]))

    def refer(self, endpoint: Endpoint, work: Work, who: Person) -> Any:
        """Nobody has this number. As in every referral, all frames are read, and the case keeps one."""
        return endpoint.call("Verify", purpose=work.purpose, gallery=work.gallery, subject_id="U%09d" % next(self.numbers), probe=capture(who.now))

    def compare(self, endpoint: Endpoint, work: Work, who: Person) -> Any:
        return endpoint.call("Compare", purpose=work.purpose, probe=capture(who.now[:1]), reference=probe([who.document]))

    def enrol(self, endpoint: Endpoint, work: Work, who: Person) -> Any:
        """The few real faces are on file already, so a search for duplicates opens a case."""
        subject = "N%09d" % next(self.numbers)
        answer = endpoint.call("Enrol", purpose=work.purpose, gallery=work.gallery, subject_id=subject, **who.enrolment(work.gallery))
        if work.gallery == "arrivals":
            self.visitors.append((subject, who))
        return answer

    def come_back(self, endpoint: Endpoint, work: Work, who: Person) -> Any:
        try:
            subject, who = self.visitors.popleft()
        except IndexError:
            return self.enrol(endpoint, work, who)
        return endpoint.call("Enrol", purpose=work.purpose, gallery=work.gallery, subject_id=subject, reference=capture(who.now[:1]))

    def call(self, work: Work) -> None:
        answer = getattr(self, work.action)(self.draw.choice(self.endpoints[work.endpoint]), work, self.draw.choice(self.enrolled[work.gallery]))
        with self.lock:
            self.outcomes[outcome(answer) + " with a case" * bool(answer.case_id)] += 1

    def admit(self, n: int) -> None:
        """Makes sure that n visitors can return."""
        while len(self.visitors) < n:
            self.call(ARRIVAL)

    def describe(self) -> str:
        """Returns the answers since the last time."""
        outcomes, self.outcomes = self.outcomes, collections.Counter()
        return ", ".join("%s %d" % each for each in outcomes.most_common())

    def call_at_random(self, rate: float) -> None:
        """Calls arrive as a Poisson process."""
        due = time.monotonic()
        while not self.over.wait(max((due := due + self.draw.expovariate(rate)) - time.monotonic(), 0)):
            work, status, began = self.draw.choices(DAY, [each.share for each in DAY])[0], grpc.StatusCode.OK, time.monotonic()
            try:
                self.call(work)
            except grpc.RpcError as error:
                status = error.code()
                if status != grpc.StatusCode.RESOURCE_EXHAUSTED:
                    print("%s: %s" % (work.name, error.details()), file=sys.stderr)
            with self.lock:
                self.taken.append((work, status, 1000 * (time.monotonic() - began)))

    def set_rate(self, rate: float, callers: int = CALLERS) -> None:
        """Waits for the calls under way. From then on, `rate` calls are made a second."""
        self.over.set()
        for caller in self.callers:
            caller.result()
        self.over.clear()
        self.callers = [self.pool.submit(self.call_at_random, rate / callers) for _ in range(callers if rate else 0)]

    def take(self) -> list[float]:
        """Returns the calls since the last time, the failed ones, those refused for overload, and each answered Verify's milliseconds."""
        with self.lock:
            taken, self.taken = self.taken, []
        statuses = collections.Counter(status for _, status, _ in taken)
        shed = statuses[grpc.StatusCode.RESOURCE_EXHAUSTED]
        return [len(taken), len(taken) - statuses[grpc.StatusCode.OK] - shed, shed,
                *(ms for work, status, ms in taken if work.action in ("verify", "refer") and status == grpc.StatusCode.OK)]
