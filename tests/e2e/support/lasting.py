"""What the tests share that take a waiting write, a bar, a suspicion and a comparison's note through other features."""
from __future__ import annotations

import shutil
from typing import Any

from casework import DIFFERENT, SAME
from daemons import Site
from harness import BUILD, Place, digests, run, wait_for
from messages import cases, common
from persons import STANDBY
from served import PEOPLE, POLICY, picture, read, retaken
from shots import stamped

PURPOSE = """  - {name: %s, legal_basis: test, classes: [admin], galleries: [people], priority: lane, target_fmr: 0.001, %s}
"""
SEARCH = "target_fpir: 0.1, gallery_size: 100, max_candidates: 2, keep_image: true, "
GALLERIES = ("galleries:\n  people: {standing: all, reserve_ids: 1d, target_fmr: 0.001, duplicate_check: new_subjects,"
             " new_documents: true}\n")
LASTING = (POLICY.replace("purposes:\n", GALLERIES + "purposes:\n") + STANDBY
           + PURPOSE % ("desk", SEARCH + "operations: [verify, enrol, update, read, delete, hold, cases, admin], pictures: files, officers: stated,"
                        " cases: {open: [refer, duplicate, faces_differ], second_officer: [refer], keep: 1d, keep_image: true}")
           + PURPOSE % ("kiosk", SEARCH + "operations: [compare, enrol], pictures: unattended, pad: off")
           + PURPOSE % ("fresh", "operations: [verify], pictures: attended")
           + PURPOSE % ("border", "operations: [verify], pictures: files, attempts: {limit: 3, window: 1h},"
                        " cases: {open: [refer], keep: 1d, refer_for: 1d}"))


def face(person: str, **more: Any) -> common.Probe:
    return common.Probe(image=common.Image(data=read("%s/%s/01.jpg" % (PEOPLE, person)), **more))


def capture(person: str) -> common.Probe:
    """A picture that no call has had before."""
    return picture(stamped(read("%s/%s/01.jpg" % (PEOPLE, person))))


def verify(site: Site, subject: str, person: str = "", **more: Any) -> Any:
    probe = face(person or subject, **more)
    probe.image.data = retaken(probe.image.data)
    return site.desk.does("Matching.Verify", purpose="border", subject_id=subject, probe=probe)


def attack(site: Site, subject: str) -> Any:
    return verify(site, subject, camera_verdict=common.CAMERA_VERDICT_ATTACK)


def said(answer: Any) -> str:
    """Returns an answer's reason, or else its decision or outcome."""
    if isinstance(answer, str):
        return answer
    field = next(field for field in ("reason", "outcome", "decision") if getattr(answer, field, 0))
    name = answer.DESCRIPTOR.fields_by_name[field].enum_type.values_by_number[getattr(answer, field)].name
    return name.partition(field.upper() + "_")[2]


def gate(site: Site, subject: str, person: str = "") -> str:
    return said(verify(site, subject, person))


def compare(site: Site) -> str:
    return said(site.desk("Matching.Compare", purpose="kiosk", probe=capture("ada"), reference=picture(read(PEOPLE + "/ada/02.jpg"))))


def sign_up(site: Site) -> str:
    return said(site.desk("Enrolment.Enrol", purpose="kiosk", subject_id="ada", reference=capture("ada")))


def claim(site: Site, case: str) -> None:
    site.desk.does("Case.ClaimCase", case_id=case, officer="o", rank=1)


def decide(site: Site, case: str, finding: int = SAME) -> Any:
    return site.desk("Case.DecideCase", case_id=case, officer="o", rank=1, finding=finding, note="seen")


def settle(site: Site, case: str, finding: int = SAME) -> cases.Case:
    claim(site, case)
    answer = decide(site, case, finding)
    assert not isinstance(answer, str), answer
    return answer.decided


def encounters(site: Site, subject: str) -> int:
    answer = site.desk("Enrolment.GetSubject", subject_id=subject)
    return 0 if answer == "NO_REFERENCE" else len(answer.encounters)


def level(*sites: Site) -> None:
    wait_for(lambda: len({site.daemon.metrics()["biomatch_changes_total"] for site in sites}) == 1, "one place in the log")


class Lasting(Place):
    policy = LASTING

    def setUp(self) -> None:
        super().setUp()
        for name in "lane", "standby":
            self.cert("endpoint", self.path("pki/ca"), self.path("pki/" + name), "biomatch://example/hall/%s/1" % name)
        self.key_pair("backup")

    def serve(self, site: Site) -> Site:
        site.serve(site.installed)
        return site

    def begin(self, site: Site) -> Site:
        self.serve(site).desk.does("Admin.CreateGallery", purpose="office", name="people")
        for person in "fay", "bea", "hana":
            self.assertEqual(said(site.desk.enrol(person, face(person))), "CREATED")
        return site

    def leave_all(self, site: Site) -> None:
        """Two writes wait, the id `alias` is barred and `former` reserved, bea has two ids and is suspected, and ada has matched her document."""
        for source, target in ("fay", "former"), ("former", "fay"):
            site.desk.does("Enrolment.MergeSubjects", subject_id=source, target_subject_id=target)
        self.further = site.desk.enrol("fay", face("iris")).case_id
        self.twin = site.desk.enrol("twin", face("hana")).case_id
        settle(site, site.desk.enrol("alias", face("hana")).case_id)
        settle(site, site.desk.enrol("renewed", face("bea")).case_id, cases.CASE_FINDING_NEW_DOCUMENT)
        self.attack = attack(site, "bea").case_id
        self.assertEqual((sign_up(site), compare(site)), ("DOCUMENT_NEEDED", "MATCH"))

    def find_all(self, site: Site, has_note: bool = True) -> None:
        self.assertEqual(sign_up(site), "CREATED" if has_note else "DOCUMENT_NEEDED")
        self.assertEqual(said(site.desk.enrol("alias", face("june"))), "DUPLICATE")
        self.assertEqual(said(site.desk.enrol("former", face("june"))), "EARLIER_FINDING")
        self.assertEqual([(one.stops, one.case_id) for one in site.desk.does("Case.ListReferrals", subject_id="fay").referrals],
                         [(cases.REFERRAL_STOPS_WRITES, self.further)])
        self.assertEqual([gate(site, subject, "bea") for subject in ("bea", "renewed")], ["EARLIER_FINDING"] * 2)
        settle(site, self.attack)
        self.assertEqual(gate(site, "bea"), "MATCH")
        self.assertEqual([encounters(site, subject) for subject in ("fay", "twin", "alias")], [1, 0, 0])
        for case, finding in (self.further, SAME), (self.twin, DIFFERENT):
            write = settle(site, case, finding).write
            self.assertEqual(write.state, cases.WRITE_STATE_APPLIED, write)
        self.assertEqual([encounters(site, subject) for subject in ("fay", "twin")], [2, 1])
        self.assertEqual(gate(site, "fay", "iris"), "MATCH")
        site.offline("--fsck")

    def rotate(self, leader: Site, *others: Site) -> None:
        """Gives all sites a new key, and waits until the leader has moved everything to it."""
        self.assertEqual(run(BUILD + "/biomatch", "key", "add", leader.path("store.key")).returncode, 0)
        for site in others:
            site.stop()
            shutil.copy(leader.path("store.key"), site.dir)
        done = self.serve(leader).ask("key", "rotate", "people")
        self.assertEqual(done.returncode, 0, done.stderr)
        wait_for(lambda: leader.daemon.events("gallery_reencoded"), "the end of the rotation")

    def follow_a_rotation(self, leader: Site, follower: Site) -> None:
        """The follower is away, so it gets changes that the leader holds under the new key."""
        follower.stop()
        self.leave_all(leader)
        self.rotate(leader, follower)
        self.assertEqual(said(leader.desk.enrol("hana", face("hana"))), "CREATED")
        level(leader, self.serve(follower))
        wait_for(lambda: follower.daemon.events("gallery_reencoded"), "the end of the follower's rotation")
        self.assertEqual(*digests(leader, follower)[1])

    def save(self, site: Site, option: str) -> None:
        site.offline(option + "=" + self.path("saved"), "--key=" + self.path("backup.pub"))

    def bring_back(self, site: Site, option: str, close: bool = True) -> None:
        """With close=False, the replay is left to the test."""
        site.stop()
        site.empty_store()
        site.offline(option + "=" + self.path("saved"), "--key=" + self.path("backup.key"))
        self.serve(site)
        if close:
            self.close_replay(site.daemon, purpose="desk")
