#!build/venv/bin/python3 -B
# Build: release
"""Under two persons, the file stands in for a stored version whose options this release refuses, and brings no old rights back."""
from __future__ import annotations

import hashlib
import re
import shutil
import tarfile
import time
import unittest

import grpc

import support  # noqa: F401
from daemons import Site
from dialect import dialect_build, from_dialect, in_dialect
from harness import BUILD, FACEPLUGIN, needs, run, wait_for
from messages import audit, common
from postgres import Postgres
from replicas import FOLLOW_POLICY
from served import Served, pack_with, picture, read
from two_persons import RIGHTS, TWO_PERSONS, approve, ask, awaits_approval, certify_second, does, in_force, printed, propose

FIRST = FOLLOW_POLICY + RIGHTS
# Two persons take the right to erase away from the gates.
SECOND = FIRST.replace("version: test", "version: second").replace(" delete,", "")
THIRD = SECOND.replace("version: second", "version: third").replace(" extract]", " template]")
REFUSED = 'biomatch_reload_refused{what="policy"}'
UNKNOWN = 'has no option "wanted_fmr"'
EX_CONFIG = 78


def prepared(site: Site) -> str:
    """Returns the file that an operator makes for the upgrade."""
    return from_dialect(printed(site))


class Stored(Served):
    policy, pack = FIRST, FACEPLUGIN

    def configuration(self, more: str = "") -> str:
        return super().configuration(more + TWO_PERSONS)

    def open_service(self) -> None:
        certify_second(self)

    def begin(self, site: Site, *others: Site) -> Site:
        """A release with other options has one approved change. The files are still those of the first day."""
        older = dialect_build(self)
        for one in site, *others:
            one.write("policy.yaml", in_dialect(FIRST))
            one.serve(older)
        site.desk.does("Admin.CreateGallery", purpose="office", name="people")
        approve(site, propose(site, in_dialect(SECOND)), *others)
        return site

    def upgrade(self, site: Site) -> str:
        text = prepared(site)
        site.stop()
        site.install(BUILD).write("policy.yaml", text)
        site.serve(BUILD)
        return text

    def may_not_erase(self, site: Site) -> None:
        self.assertIn("PURPOSE_DENIED", site.ask_as("lane", "gate", "subject", "delete", "people", "ada").stderr)

    def fails(self, site: Site, words: str, *command: str, who: str = "admin") -> None:
        done = ask(site, *command, who=who)
        self.assertNotEqual(done.returncode, 0, done)
        self.assertIn(words, done.stderr)

    def does_not_start(self, site: Site, words: str) -> None:
        for command in ["--check-config"], []:
            done = site.biomatchd(*command)
            self.assertEqual(done.returncode, EX_CONFIG, done)
            self.assertIn(words, done.stderr)

    def is_recorded(self, site: Site, version: str, text: str) -> None:
        def found() -> list[tuple[str, list[str], list[bytes]]]:
            entries = map(audit.AuditEntry.FromString, site.desk.does("Admin.ExportAudit", purpose="office").entries)
            return [(entry.policy_version, list(entry.reasons), list(entry.inputs)) for entry in entries if entry.operation == "policy"]
        wait_for(lambda: (version, ["POLICY_FROM_FILE"], [hashlib.sha256(text.encode()).digest()]) in found(), "the entry about the file")


class OneMachine(Stored):
    def test_the_file_of_the_first_day_is_refused(self) -> None:
        site = self.begin(Site(self, "site"))
        self.assertEqual(printed(site), in_dialect(SECOND))
        site.stop()
        self.assertEqual(printed(site), in_dialect(SECOND))
        site.install(BUILD).write("policy.yaml", FIRST)
        self.does_not_start(site, 'number 2, version "second", and policy.file has version "test"; print its text with biomatchd --print-policy')
        site.write("policy.yaml", prepared(site))
        self.assertIn("the start uses policy.file in place of number 2, version second", site.offline("--check-config"))
        site.serve(BUILD)
        self.may_not_erase(site)
        self.is_recorded(site, "second", prepared(site))
        # The file is read once, so nobody changes the policy alone by a reload.
        site.write("policy.yaml", FIRST.replace("version: test", "version: second"))
        self.assertIn("two persons decide", site.ask("reload", "--confirm").stdout)
        self.may_not_erase(site)
        # Nor by a restart.
        self.assertIn("the start uses the former text of policy.file", site.offline("--check-config"))
        site.serve(BUILD)
        self.may_not_erase(site)

    def test_every_version_stays_readable(self) -> None:
        site = self.begin(Site(self, "site"))
        propose(site, in_dialect(THIRD))
        self.upgrade(site)
        self.assertEqual([(one["version"], one["state"]) for one in does(site, "list")["versions"]],
                         [("third", "POLICY_STATE_PROPOSED"), ("second", "POLICY_STATE_IN_FORCE"), ("test", "POLICY_STATE_REPLACED")])
        for number, text in enumerate((FIRST, SECOND, THIRD), 1):
            shown = does(site, "show", str(number))
            self.assertEqual((shown["policy"], bool(shown.get("purposes"))), (in_dialect(text), number == 2))
            self.assertIn(UNKNOWN, shown["faults"])
        self.assertRegex(ask(site, "show").stdout, r"(?s)by second at .*Its text:\n  version: second\n.*%s.*file stands in.*\ngate\n" % UNKNOWN)
        self.assertNotIn("file stands in", ask(site, "show", "1").stdout)
        self.fails(site, UNKNOWN, "rollback", "1")
        self.fails(site, UNKNOWN, "approve", "3", who="second")

    def test_two_persons_approve_the_file(self) -> None:
        site = self.begin(Site(self, "site"))
        text = self.upgrade(site)
        self.assertTrue(awaits_approval(site))
        compared = "compared with the file in use, version second, because number 2 cannot be loaded\n"
        changed = text.replace("max_candidates: 5", "max_candidates: 4")
        site.write("changed.yaml", changed)
        self.fails(site, "has another text already", "propose", site.path("changed.yaml"))
        difference = propose(site, changed.replace("second", "other"))["difference"].splitlines(keepends=True)
        self.assertCountEqual([line for line in difference if not line.startswith(("doubtful: ", "warning: "))],
                              ["gate: most candidates 4, was 5 (option max_candidates)\n", "version other, was second\n", compared])
        proposal = propose(site, text)
        self.assertTrue(proposal["difference"].endswith(compared), proposal)
        approve(site, proposal)
        self.assertFalse(awaits_approval(site))
        # From now on the file has no effect again, and that version can come back.
        site.write("policy.yaml", FIRST)
        self.assertIn("the start uses number 4, version second, from the store", site.offline("--check-config"))
        site.serve(BUILD)
        self.may_not_erase(site)
        self.assertEqual((printed(site), awaits_approval(site)), (text, False))
        approve(site, propose(site, THIRD))
        approve(site, does(site, "rollback", "4"))

    def test_a_scheduled_version(self) -> None:
        site = self.begin(Site(self, "site"))
        later = propose(site, in_dialect(THIRD), "--from=" + time.strftime("%FT%TZ", time.gmtime(time.time() + 86400)))
        does(site, "approve", str(later["version"]["number"]), who="second")
        done = run(BUILD + "/biomatchd", "--config", site.path("biomatchd.yaml"), "--print-policy")
        self.assertEqual((done.stdout, done.stderr), (in_dialect(SECOND), "warning: an approved version is scheduled to replace number 2\n"))
        text = self.upgrade(site)
        wait_for(lambda: site.daemon.metrics()[REFUSED], "the alert")
        approve(site, propose(site, text))
        wait_for(lambda: not site.daemon.metrics()[REFUSED], "the end of the alert")

    def test_a_fault_of_the_pack_stops_the_start(self) -> None:
        """The file has the same version, and would load."""
        site = Site(self, "site")
        site.write("policy.yaml", FIRST.replace("target_fmr: 0.001", "target_fmr: 0.001\n    pad: refer"))
        site.serve(BUILD)
        wait_for(lambda: in_force(site), "the first version")
        site.stop()
        self.pack = pack_with(self, source=FACEPLUGIN)
        self.write("pack/manifest.yaml", re.sub(r"(?m)^liveness:.*\n(?:[ #].*\n)*", "", read(self.path("pack/manifest.yaml")).decode()))
        site.install(BUILD).write("policy.yaml", FIRST)
        self.does_not_start(site, "the version of the policy in force cannot be used: policy:")

    def test_a_store_without_versions(self) -> None:
        done = Site(self, "site").biomatchd("--print-policy")
        self.assertEqual((done.returncode, done.stdout), (EX_CONFIG, ""))
        self.assertIn("holds no version of the policy", done.stderr)

    def test_a_fire(self) -> None:
        """Only a backup and an offline copy of the older release are left. The copy has the file of the first day."""
        site, key = self.begin(Site(self, "site")), "--key=" + self.path("backup")
        site.lane.enrol("ada", picture(self.ada[0]))
        self.key_pair("backup")
        site.offline("--backup=" + self.path("night"), key + ".pub")
        with tarfile.open(self.path("offline.tar"), "w") as tar:
            for name in "biomatchd.yaml", "policy.yaml", "store.key", "audit.key", "audit.pem":
                tar.add(site.path(name), name)
        site.kill()
        shutil.rmtree(site.dir)

        new = Site(self, "new")
        with tarfile.open(self.path("offline.tar")) as tar:
            tar.extractall(new.dir)
        new.configure("")  # this machine has its programs and its port elsewhere
        new.offline("--restore=" + self.path("night"), key + ".key")
        new.write("policy.yaml", from_dialect(read(new.path("policy.yaml")).decode()))
        self.does_not_start(new, "biomatchd --print-policy")
        new.write("policy.yaml", prepared(new))
        new.offline("--check-config")
        new.start()
        self.close_replay(new.daemon)
        self.assertEqual(new.lane.verify("ada", picture(self.ada[1])).decision, common.DECISION_MATCH)
        self.assertEqual(in_force(new), 2)
        self.may_not_erase(new)


@needs("postgres")
class Nodes(Stored):
    def nodes(self, *names: str) -> list[Site]:
        self.postgres = Postgres(self)
        nodes = [Site(self, name).share() for name in names]
        nodes[0].offline("--log-init")
        return nodes

    def test_a_refused_version_comes_into_force(self) -> None:
        new, old = self.nodes("new", "old")
        self.begin(new, old)
        self.upgrade(new)
        new.lane.enrol("ada", picture(self.ada[0]))
        approve(old, propose(old, in_dialect(THIRD)))
        wait_for(lambda: new.daemon.metrics()[REFUSED] and printed(new) == in_dialect(THIRD), "the alert")
        self.assertTrue(new.ready())
        self.assertEqual(new.lane.verify("ada", picture(self.ada[1])).decision, common.DECISION_MATCH)
        for text in SECOND, FIRST:
            new.write("policy.yaml", text)
            self.assertIn('number 3, version "third"', new.ask("reload", "--confirm").stdout)
        new.write("policy.yaml", prepared(new))
        for words, number in (["--dry-run"], 2), ([], 3), ([], 3):
            done = new.ask("reload", "--confirm", *words)
            self.assertEqual((done.returncode, in_force(new)), (0, number), done)
        self.assertFalse(new.daemon.metrics()[REFUSED])
        self.refused(grpc.StatusCode.PERMISSION_DENIED, "PURPOSE_DENIED", "", new.lane.extract, self.ada[0])
        self.is_recorded(new, "third", prepared(new))

    def test_a_new_node_has_the_file_of_the_first_day(self) -> None:
        old, new = self.nodes("old", "new")
        self.begin(old)
        done = new.biomatchd()
        self.assertEqual(done.returncode, EX_CONFIG, done)
        self.assertIn('policy.file has version "test"', done.stderr)
        text = prepared(new)
        new.empty_store()
        new.write("policy.yaml", text)
        new.serve(BUILD)
        self.is_recorded(new, "second", text)


if __name__ == "__main__":
    unittest.main(verbosity=2)
