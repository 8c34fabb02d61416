"""The game of accidents_test.py: what the service is told, what befalls it, and what has to hold afterwards.

An accident is a generator. It prepares, yields while the service is told things that it may then lose, strikes, and recovers as the
manual says. People are drawn faces, each with a file in the folder that is imported after every accident."""
import itertools
import json
import os
import random
import shutil
import signal
import time

from daemons import Site, follow
from drawn import Crowd, Seal
from harness import BUILD, run, wait_for
from messages import common
from persons import STANDBY
from postgres import Postgres
from releases import PREVIOUS
from served import POLICY as SERVED

POLICY = SERVED + STANDBY + """\
  - {name: desk, legal_basis: test, classes: [admin], galleries: ["*"], priority: bulk, pictures: files, officers: stated, supersede: true,
     operations: [admin, audit, enrol, update, read, list, delete, hold, cases]}
  - {name: guard, legal_basis: test, classes: [admin], galleries: ["*"], priority: lane, pictures: files, operations: [verify],
     target_fmr: 0.001, attempts: {limit: 2, window: 1h}, cases: {open: [refer], keep: 1d, refer_for: 7d}}
galleries:
  people: {standing: cards, retention: 180d}
"""
SLIPS = (POLICY.replace("180d", "18d"), POLICY.replace("[admin, audit", "[audit"), POLICY + "nonsense: 1\n")
EX_LEFT_OUT, EX_REFUSED = 3, 4


class Game:
    """One daemon. `sites` begins with one that accepts writes."""

    accidents: tuple[str, ...] = ("crash", "signal", "archive", "restore", "copied_file", "dump", "merge", "rotation", "upgrade")

    def __init__(self, place, seed):
        self.place, self.chance, self.seal = place, random.Random(seed), Seal(place.path("store.key"))
        self.crowd, self.numbers, self.faces = Crowd(0.0, seed=seed), itertools.count(1), {}
        self.stored, self.erased, self.held, self.refused = set(), set(), set(), set()
        self.expires, self.build, self.was_told = 0, BUILD, False
        place.key_pair("backup")
        os.mkdir(place.path("photos"))
        self.sites = self.open()
        self.lead.desk.does("Admin.CreateGallery", name="people")

    def open(self):
        return [self.site().start()]

    def site(self, more=""):
        return Site(self.place, "site-%d" % next(self.numbers), more, self.build)

    @property
    def lead(self):
        return self.sites[0]

    def cli(self, site, *words, statuses=(0,)):
        done = site.ask_as("admin", "desk", *words)
        assert done.returncode in statuses, done
        return done

    def ready(self):
        for site in self.sites:
            wait_for(site.ready, site.name + " to be ready")
        wait_for(lambda: len({site.daemon.metrics()["biomatch_changes_total"] for site in self.sites}) == 1, "all to have the same changes")

    def restart(self):
        """A standby is upgraded before its leader."""
        for site in self.sites[::-1]:
            site.serve(self.build)
        self.ready()

    # The writes and reloads before an accident.

    def enrol(self, **facts):
        subject = "P%d" % next(self.numbers)
        self.faces[subject] = self.seal.probe(self.crowd.people(1)[0])
        self.lead.desk.enrol(subject, self.faces[subject], encounter=facts)
        self.stored.add(subject)
        with open(self.place.path("photos/" + subject), "wb") as file:
            file.write(b"biomatch template 1\n" + self.faces[subject].template.SerializeToString())
        return subject

    def erase(self, site, subject):
        if self.chance.random() < 0.5:
            site.desk.does("Enrolment.DeleteSubject", subject_id=subject)
        else:
            encounter = site.desk.does("Enrolment.GetSubject", subject_id=subject).encounters[0].encounter_id
            site.desk.does("Enrolment.DeleteEncounter", subject_id=subject, encounter_id=encounter)
        self.stored.remove(subject)
        self.erased.add(subject)

    def hold(self, site, subject):
        """On a slow machine, the subject has expired already, and nothing is promised."""
        self.stored.remove(subject)
        os.unlink(self.place.path("photos/" + subject))
        if not isinstance(site.desk("Enrolment.PlaceLegalHold", subject_id=subject, matter="order"), str):
            self.held.add(subject)

    def refuse(self, site, subject):
        """A stranger uses up the attempts, and an officer finds that it was not the holder."""
        strangers = [self.seal.probe(face) for face in self.crowd.people(3)]
        case = [site.desk.does("Matching.Verify", purpose="guard", subject_id=subject, probe=one) for one in strangers][-1].case_id
        site.desk.does("Case.ClaimCase", case_id=case, officer="Chan", rank=1)
        site.desk.does("Case.DecideCase", case_id=case, officer="Chan", rank=1, finding="CASE_FINDING_DIFFERENT")
        self.refused.add(subject)

    def slip(self):
        """Until the operator mends it, the policy's file is one that a reload has refused."""
        text = self.chance.choice(SLIPS).replace("version: test", "version: slip")
        for site in self.sites:
            if site.daemon and site.installed == BUILD:
                site.write("policy.yaml", text)
                assert site.ask("reload").returncode, "the reload has accepted a slip"

    def mend_policy(self):
        for site in self.sites:
            site.write("policy.yaml", POLICY)

    def writers(self):
        return [self.lead]

    def enrol_expiring(self):
        def enrolled():
            self.expires = int(time.time()) + 3
            try:
                return self.enrol(expires_at={"seconds": self.expires})
            except AssertionError:
                return time.time() < self.expires and self.enrol(expires_at={"seconds": self.expires})
        return wait_for(enrolled, "an enrolment before its expiry")

    def play(self, accident):
        doomed, suspect, witness = self.enrol(), self.enrol(), self.enrol_expiring()
        self.ready()
        course = getattr(self, accident)()
        next(course)
        self.hold(self.chance.choice(self.writers()), witness)
        acts = [lambda site: self.erase(site, doomed), lambda site: self.refuse(site, suspect), lambda _: self.enrol(),
                lambda _: self.erase(self.lead, self.enrol()), lambda _: self.slip()]
        for act in self.chance.sample(acts, len(acts)):
            act(self.chance.choice(self.writers()))
        self.was_told = False
        next(course, None)
        self.ready()
        self.check()

    # What has to hold.

    def capture(self, subject):
        return self.seal.probe(self.crowd.like(self.seal.face(self.faces[subject].template), 0.9))

    def passes(self, site, subject):
        answer = site.desk("Matching.Verify", purpose="guard", subject_id=subject, probe=self.capture(subject))
        return not isinstance(answer, str) and answer.decision == common.DECISION_MATCH

    def has(self, site, subject):
        return not isinstance(site.desk("Enrolment.GetSubject", subject_id=subject), str)

    def run_import(self, *options):
        return self.cli(self.lead, "enrol", "people", self.place.path("photos"), "--flat", *options, statuses=(EX_LEFT_OUT, EX_REFUSED))

    def check_closed(self, site):
        """Before a replay: nobody is let in, nobody is imported, and no held person is erased by time."""
        wait_for(lambda: time.time() > self.expires, "the expiry of the held person")
        assert site.desk("Admin.RunRetention") == "REPLAY_DUE" and "REPLAY_DUE" in self.run_import().stderr
        assert site.daemon.metrics()["biomatch_replay_awaited"]

    def check_gates(self, site):
        assert not [one for one in self.erased if self.passes(site, one)], "an erased face decides"
        assert not [one for one in self.refused if self.passes(site, one)], "a refusal has ended"

    def check(self):
        assert self.was_told or all(self.has(self.lead, one) for one in self.stored), "an answered write is gone, and nobody was told"
        assert self.run_import().returncode == EX_LEFT_OUT
        self.ready()
        for site in self.sites:
            self.check_gates(site)
            assert all(self.passes(site, one) for one in self.stored - self.refused), "an enrolled person is locked out"
            assert all(self.has(site, one) and site.desk.does("Enrolment.ListLegalHolds", subject_id=one).holds for one in self.held), "a hold is lost"
            assert json.loads(site.daemon.page("/status")[1])["policy"] == "test", "a refused file is in force"
        self.mend_policy()

    # The accidents.

    def feed(self, site):
        file = self.place.path("feed-%d" % next(self.numbers))
        self.cli(site, "audit", "follow", "--once", "--out=" + file)
        return file

    def replay(self, *words):
        """A feed has whole seconds. If somebody was enrolled in the second of their erasure, the replay asks the operator."""
        def replayed():
            return json.loads(self.cli(self.lead, "audit", "replay", "--json", *words, statuses=(0, EX_LEFT_OUT)).stdout)
        result = replayed()
        unclear = {task["subject_id"] for task in result["tasks"] if task["kind"].endswith("UNCLEAR")}
        for subject in unclear & self.erased:
            assert result["awaits_replay"], "the gates have opened before an erasure was repeated"
            self.lead.desk.does("Enrolment.DeleteSubject", subject_id=subject)
        assert not (replayed() if unclear else result)["awaits_replay"], result
        self.was_told = any(one["operation"].endswith("/Enrol") for one in result["not_repeated"])

    def save(self, how="backup"):
        file = self.place.path("saved-%d" % next(self.numbers))
        self.lead.offline("--%s=%s" % (how, file), "--key=" + self.place.path("backup.pub"))
        return file

    def fill(self, site, file, how="restore"):
        """The lost disk had the policy in force, so the operator brings the file from the offline copy."""
        site.empty_store()
        site.write("policy.yaml", POLICY)
        site.offline("--%s=%s" % (how, file), "--key=" + self.place.path("backup.key"))
        return site

    def lose_all(self):
        """Returns the audit feeds, which are elsewhere."""
        feeds = [self.feed(site) for site in self.writers()]
        for site in self.sites:
            site.kill()
            site.daemon = None
        del self.sites[1:]
        return feeds

    def rebuild(self):
        """Brings the other machines back, once the first one serves."""

    def fill_first(self, file, how="restore"):
        self.fill(self.lead.install(self.build), file, how)

    def start_anew(self):
        wait_for(self.lead.start().ready, "the restored daemon")

    def recover(self, *words):
        self.start_anew()
        self.check_closed(self.lead)
        self.check_gates(self.lead)
        self.replay(*words)
        self.rebuild()

    def crash(self):
        yield
        for site in self.sites:
            site.kill()
        for site in self.chance.sample(self.sites, len(self.sites)):
            site.start()

    def signal(self):
        yield
        for site in self.sites:
            before = site.daemon.events("certificates_taken")
            site.daemon.process.send_signal(signal.SIGHUP)
            wait_for(lambda: site.daemon.events("certificates_taken") > before, "the reload")

    def archive(self):
        yield
        for site in self.writers():
            self.cli(site, "audit", "archive", self.place.path("archive-%d" % next(self.numbers)),
                     *("--public-key=" + one.path("audit.pem") for one in self.known()), *self.own_log(site))

    def known(self):
        return [self.lead]

    def own_log(self, _site):
        return []

    def restore(self):
        file = self.save()
        yield
        feeds = self.lose_all()
        self.fill_first(file)
        self.recover(*feeds)

    def copy_file(self, site):
        site.stop()
        shutil.copy(site.path("store/data.mdb"), site.path("copy"))
        site.start()
        self.ready()

    def copied_file(self):
        self.copy_file(self.lead)
        yield
        feeds = self.lose_all()
        shutil.copy(self.lead.path("copy"), self.lead.path("store/data.mdb"))
        self.recover(*feeds)

    def move_by_dump(self):
        file = self.save("dump")
        self.lose_all()
        self.fill_first(file, "load")
        self.start_anew()

    def remove_erased_files(self):
        """A dump has no marks, so the operator has to do this."""
        for subject in self.erased:
            os.unlink(self.place.path("photos/" + subject))
        self.erased.clear()

    def dump(self):
        yield
        self.move_by_dump()
        self.check_closed(self.lead)
        self.cli(self.lead, "audit", "replay", "--close")
        assert "--confirm" in self.run_import().stderr
        self.check_gates(self.lead)
        self.remove_erased_files()
        self.cli(self.lead, "enrol", "people", self.place.path("photos"), "--flat", "--confirm", statuses=(0, EX_LEFT_OUT))
        self.erase(self.lead, self.enrol())
        self.rebuild()

    def merge(self):
        """The former id is gone. A refused person gets no other id."""
        yield
        for source in self.chance.choice(sorted(self.refused)), self.chance.choice(sorted(self.stored - self.refused)):
            target = "P%d" % next(self.numbers)
            self.faces[target] = self.faces[source]
            if source in self.refused:
                assert self.lead.desk("Enrolment.MergeSubjects", subject_id=source, target_subject_id=target) == "EARLIER_FINDING"
                continue
            self.lead.desk.does("Enrolment.MergeSubjects", subject_id=source, target_subject_id=target)
            self.stored ^= {source, target}
            self.erased.add(source)

    def rotation(self):
        yield
        assert not run(BUILD + "/biomatch", "key", "add", self.place.path("store.key")).returncode
        for site in self.sites:
            shutil.copy(self.place.path("store.key"), site.dir)
        self.restart()
        self.cli(self.lead, "key", "rotate", "people")
        wait_for(lambda: any(site.daemon.events("gallery_reencoded") for site in self.sites), "the end of the rotation")

    def upgrade(self):
        """After going back, the previous release is told all, and makes no marks."""
        self.build = PREVIOUS
        self.move_by_dump()
        self.cli(self.lead, "audit", "replay", "--close")
        self.remove_erased_files()
        self.rebuild()
        self.ready()
        yield
        self.build = BUILD
        self.restart()


class PairGame(Game):
    accidents = (*Game.accidents, "switchover", "lost_leader")

    def open(self):
        self.place.cert("endpoint", self.place.path("pki/ca"), self.place.path("pki/standby"), "biomatch://example/hall/standby/1")
        self.sites = super().open()
        self.rebuild()
        return self.sites

    def rebuild(self):
        self.sites.append(self.fill(self.site(follow(self.lead)), self.save()).start())

    def start_anew(self):
        """A store that had a peer does not lead by itself."""
        self.lead.configure("")
        if self.lead.start().role() != "leader":
            self.cli(self.lead, "standby", "promote", "--force")
        wait_for(self.lead.ready, "the restored leader")

    def switchover(self):
        yield
        former = self.lead
        former.stop()
        self.sites.reverse()
        self.cli(self.lead, "standby", "promote")
        former.configure(follow(self.lead))
        former.start()

    def lost_leader(self):
        """The standby has been away, so it lacks all that the leader was told."""
        # The replay wants a feed that begins before the lost time, and a feed has whole seconds.
        wait_for(lambda begun=int(time.time()): int(time.time()) > begun, "the next second")
        self.enrol()
        self.ready()
        standby = self.sites.pop()
        standby.stop()
        yield
        feeds = self.lose_all()
        self.sites = [standby.start()]
        assert "STANDBY_BEHIND" in self.cli(standby, "standby", "promote", statuses=(EX_REFUSED,)).stderr
        self.cli(standby, "standby", "promote", "--force")
        self.check_closed(standby)
        self.replay(*feeds)
        self.rebuild()


class ClusterGame(Game):
    accidents = (*Game.accidents, "lost_node")

    def open(self):
        self.place.postgres, self.nodes, self.lost = Postgres(self.place), [], []
        self.sites = [self.site(), self.site()]
        self.lead.offline("--log-init")
        return [site.start() for site in self.sites]

    def site(self, more=""):
        self.nodes.append(super().site(more).share())
        return self.nodes[-1]

    def writers(self):
        self.ready()
        return self.sites

    def known(self):
        return self.nodes

    def own_log(self, site):
        return ["--node=" + site.name]

    def rebuild(self):
        self.sites.append(self.fill(self.site(), self.save()).start())

    def fill_first(self, file, how="restore"):
        """PostgreSQL is lost with the nodes."""
        self.place.postgres, self.lost = Postgres(self.place), []
        self.lead.share()
        super().fill_first(file, how)
        self.lead.offline("--log-init")
        self.lead.offline("--log-seed")

    def rotation(self):
        """A lost node lacks the new key, so it has to be retired first."""
        while self.lost:
            self.cli(self.lead, "node", "retire", self.lost.pop().name)
        return super().rotation()

    def lost_node(self):
        file = self.save()
        yield
        self.lost.append(self.sites.pop())
        self.lost[-1].kill()
        self.sites.append(self.fill(self.site(), file).start())

    def copied_file(self):
        """The node catches up."""
        self.copy_file(self.lead)
        yield
        self.lead.kill()
        shutil.copy(self.lead.path("copy"), self.lead.path("store/data.mdb"))
        self.lead.start()
