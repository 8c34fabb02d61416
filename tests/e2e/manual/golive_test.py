#!build/venv/bin/python3 -B
# Build: release
"""Going live: docs/border.md as it is printed, the doctor's commands as they are pasted, and lists of officers."""
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

import yaml

import support  # noqa: F401
from country import Country
from harness import BUILD, PACK, ROOT, WAIT, Daemon, Folder, moved_clock, needs, own_port, run, wait_for
from served import PEOPLE
from shipped import DAEMON, SYSTEMCTL, pages

CONFIGURATION = """server: {listen: '127.0.0.1:%d', wait: 1m}
ops: {listen: '127.0.0.1:%d'}
store: {path: store, map_size: 256MiB}
face: {pack: %s, program: %s/biomatch-face, workers: 1, start: 5m, run: 1m}
"""
DOORS = """version: one
deployment: d
ranks: {Inspector: 4}
keep_audit: for ever
estate:
  - {site: north-hall, class: gate, count: 1}
  - {site: office, class: chief, count: 1}
  - {site: office, class: guard, count: 6, retired: [2], any_site: true}
purposes:
  - {name: chief, legal_basis: law, classes: [chief], operations: [admin], galleries: ["*"], officers: authenticated, priority: bulk}
  - name: load
    legal_basis: >-
      law

    # The list of people.
    classes: [chief]
    operations: [enrol]
    pictures: files
    galleries: [people]
    keep_image: portrait
    priority: bulk
  - {name: door, legal_basis: law, classes: [gate], operations: [verify], galleries: [people], target_fmr: 0.001, priority: lane,
     pictures: unattended}
"""
BORDER = DOORS + """\
  - {name: counter, legal_basis: law, classes: [gate], operations: [verify, verify_document, enrol], pictures: files, galleries: [people],
     target_fmr: 0.001, cases: {open: [refer], keep: 1d, second_officer: [refer], keep_image: true}, keep_image: portrait, priority: lane}
  - {name: desk, legal_basis: law, classes: [guard], operations: [cases], galleries: ["*"], officers: authenticated, senior_rank: 3,
     pictures_on_file: true, priority: bulk}
"""
# The packages' configuration is in another place here, and a loaded machine answers late.
CLIENT = """#!/bin/sh
case "$1 ${2:-}" in
csca* | "cert endpoint") ;;
init* | doctor* | renew* | "cert "* | "policy close" | "standby prepare") set -- "$@" --config=%s ;;
estate*) set -- "$@" 127.0.0.1:%d ;;
*) set -- "$@" --timeout=%ds ;;
esac
exec %s/biomatch "$@"
"""
BACKUP = '[ "$2" != biomatchd-backup ] || exec bin/biomatchd --backup=night.backup --key=backup.pub\n'
# It stands for an operator's own job, whose vault is the backups' folder itself.
COPY = """mkdir -p nights; biomatchd --nightly=nights --nights=1 --key=%s --config=%s
sha256sum nights/* | biomatchd --confirm-copy=nights --config=%s
"""
ARCHIVE = """[ "$2" != biomatchd-archive ] || { mkdir home/archive; exec bin/biomatch audit archive home/archive --nightly \\
    --public-key=archive.pub --cert=pki/archive.pem --key=pki/archive.key; }
"""
# A second portrait of the imported resident waits for its verdict, first in the queue and then at a desk.
WAITING = """
biomatch enrol residents A1234563 stranger.jpg --purpose=register-import >referred || true
case=$(awk '$1 == "case" {print $2}' referred)
for step in "claim $case" "decide $case same"; do
    biomatch policy close register-import 2>>refused && false
    as $officer cases $step --purpose=casework >decided
done
"""


class Machine(Folder):
    """A folder in place of /etc/biomatchd, with three adjacent ports as the packages have them."""

    def __init__(self, case: unittest.TestCase, prefix: str = "biomatch-golive-") -> None:
        self.dir, self.addCleanup = os.path.realpath(case.enterContext(tempfile.TemporaryDirectory(prefix=prefix))), case.addCleanup
        ports = [own_port(case) for _ in range(3)]
        while ports[-1] != ports[-3] + 2:
            ports.append(own_port(case))
        self.port, self.home, self.config = ports[-3], Path(self.dir, "home"), Path(self.dir, "biomatchd.yaml")
        for name in ("store", "bin", "home"):
            os.mkdir(self.path(name))
        self.bring_pack()
        self.clean_offline()
        self.config.write_text(CONFIGURATION % (self.port, self.port + 1, "mine", BUILD))
        self.environment = {**os.environ, "PATH": "%s:%s:%s" % (self.path("bin"), BUILD, os.environ["PATH"])}

    def bring_pack(self) -> None:
        """One liveness network holds up "go live". Without Minivision's weights, a second entry for it stands in for theirs."""
        shutil.copytree(PACK, self.path("mine"), copy_function=os.symlink)
        file = Path(self.dir, "mine/liveness.yaml")
        if file.exists():
            liveness = yaml.safe_load(file.read_text())
        else:
            network = yaml.load(Path(PACK, "manifest.yaml").read_text(), yaml.CSafeLoader)["liveness"]
            liveness = {"cut": "box", "light": "unchanged", "lenient": 0.01, "networks": [network]}
        if len(liveness["networks"]) == 1:
            file.unlink(missing_ok=True)
            file.write_text(json.dumps(liveness | {"networks": liveness["networks"] * 2}))

    def pretend_packages(self) -> None:
        """An ordinary user's service has no group, and refuses a key that a group may read."""
        scripts = {"biomatch": CLIENT % (self.config, self.port + 1, WAIT, BUILD), "biomatchd": DAEMON % (BUILD, self.config),
                   "systemctl": SYSTEMCTL.replace('[ "$1" = start ]', BACKUP + ARCHIVE + '[ "$1" = start ]'),
                   **dict.fromkeys(("apt-get", "chgrp", "chmod", "scp"), "#!/bin/sh\n")}
        for name, text in scripts.items():
            self.write("bin/" + name, text)
            os.chmod(self.path("bin/" + name), 0o755)
        self.write("pid", "none")
        self.environment["BIOMATCH_PROFILES"] = self.path("profiles.yaml")
        self.environment["TAR_OPTIONS"] = " ".join("--exclude=./" + name for name in "store bin home mine shell printed log pid port".split())
        self.addCleanup(run, self.path("bin/systemctl"), "stop", "biomatchd")

    def copy_a_backup(self) -> None:
        self.paste(COPY % tuple(shlex.quote(str(path)) for path in (self.path("backup.pub"), self.config, self.config)))

    def lose(self) -> None:
        """Only the stand-ins for the packages stay."""
        os.kill(int(Path(self.dir, "pid").read_text()), signal.SIGKILL)
        self.write("pid", "none")
        for path in Path(self.dir).iterdir():
            if path.name not in ("bin", "mine", "pid"):
                (shutil.rmtree if path.is_dir() else os.unlink)(path)
        for name in ("store", "home"):
            os.mkdir(self.path(name))

    def bring_issuers(self) -> None:
        state = Country(self.path("state"))
        (self.home / "masterlist.ml").write_bytes(state.list_masters(state))
        shutil.copy(state.path("csca.pem"), self.home / "signer.pem")

    def paste(self, *blocks: str) -> list[str]:
        return pages.run(blocks, self.dir, '"%s"' % self.home, self.environment, 10 * WAIT)

    def biomatch(self, *words: str, status: int | None = 0, clock: str = "") -> subprocess.CompletedProcess[str]:
        done = run(BUILD + "/biomatch", *words, "--config=%s" % self.config, cwd=self.home, env={**os.environ, **(moved_clock(clock) if clock else {})})
        assert status in (None, done.returncode), (done.returncode, done.stdout + done.stderr)
        return done

    def doctor(self) -> dict[str, dict[str, str]]:
        """Returns the first finding of each part."""
        return {one["part"]: one for one in reversed(json.loads(self.biomatch("doctor", "--json", status=None).stdout))}

    def certify(self, rows: str, *more: str, encoding: str = "utf-8", **how: Any) -> dict[str, list[dict[str, Any]]]:
        (self.home / "officers.csv").write_text(rows, encoding=encoding)
        return json.loads(self.biomatch("cert", "officers", "officers.csv", "officers", "--json", *more, **how).stdout)


class Page(unittest.TestCase):
    @needs("browser")
    def test_from_the_packages_to_going_live_and_the_loss_of_the_leader(self) -> None:
        one = Machine(self)
        one.pretend_packages()
        one.bring_issuers()
        pages.bring_people(PEOPLE, str(one.home))
        found = pages.blocks_of("docs/border.md#from-the-packages-to-production", "docs/machines.md#set-up-a-standby", "docs/recovery.md#keep-an-offline-copy")
        self.assertNotIn("--force", "".join(block[1] for block in found))
        printed = one.paste(*(WAITING * ("policy close" in block[1]) + block[1].replace("/etc/biomatchd", one.dir).replace("gates.example.org", "127.0.0.1")
                              .replace("/media/safe/", ".") for block in found))
        self.assertEqual((one.home / "refused").read_text().count("their faces would be dropped: 1"), 2)
        self.assertIn("ENROL APPLIED", (one.home / "decided").read_text())
        shown = [pages.shortened(text.replace(" --config=%s" % one.config, "").replace(one.dir, "/etc/biomatchd"), block.group(2) or "")
                 for text, block in zip(printed, found)]
        self.assertEqual(pages.differences(found, shown), [], "".join(printed))
        self.assertNotIn("calibrate --gallery", printed[2])
        self.assertIn("0 of 580; the others need more people", one.paste("! " + re.findall("do: (.*liveness accept.*)", printed[2])[0])[0])
        self.open_the_officers_page(one)
        two = self.start_the_standby(one, re.findall("^  (.*)", printed[-2], re.M))
        self.lose_the_leader(one, two)

    def open_the_officers_page(self, one: Machine) -> None:
        page, = one.paste("cd officers/lo-wu/officer; curl -fsS --noproxy '*' --cacert ../../ca.pem --cert-type P12 --cert 2.p12:$(cat 2.password) "
                          "https://127.0.0.1:%d/" % (one.port + 2))
        self.assertIn("<html", page)
        table = json.loads(one.paste("biomatch estate --json")[0])
        self.assertEqual([group["certified"] for site in table["sites"] for group in site["classes"] if group["class"] == "officer"], [3])

    def start_the_standby(self, one: Machine, steps: list[str]) -> Machine:
        two = Machine(self)
        two.pretend_packages()
        one.paste(*steps[:2])
        self.assertEqual(((one.home / "standby").stat().st_mode & 0o077, list(one.home.glob("standby/**/ca.key"))), (0, []))
        etc = Path(shutil.move(one.home / "standby", two.home), "etc")
        for file in (etc / "biomatchd.yaml", etc / "profiles.yaml"):
            file.write_text(re.sub(r"((?:listen|target): \S+:)(\d+)", lambda at: at[1] + str(int(at[2]) - one.port + two.port), file.read_text()))
        two.paste(*(step.replace("/etc/biomatchd", two.dir) for step in steps[2:]))
        one.copy_a_backup()
        wait_for(lambda: one.doctor()["go live"]["verdict"] == "good", "the standby")
        self.assertEqual(two.doctor()["go live"]["found"], "not yet; mend: backup, copy")
        self.assertEqual(json.loads(one.biomatch("standby", "prepare", "third", "three.example", "--json").stdout), {"folder": "third"})
        self.check_that_it_can_only_promote(two)
        self.assertEqual(Path(two.dir, "archive.pub").read_text(), "".join(Path(each.dir, "audit.pem").read_text() for each in (two, one)))
        return two

    def check_that_it_can_only_promote(self, standby: Machine) -> None:
        self.assertEqual(sorted(key.stem for key in Path(standby.dir).glob("pki/*.key")), ["archive", "promote", "server", "standby"])
        self.assertEqual(standby.doctor()["promotion"]["verdict"], "good")
        for refusal in standby.paste("! biomatch reload --purpose=promotion", "! biomatch gallery list --purpose=administration",
                                     "! biomatch standby promote --purpose=standby --cert=../pki/standby.pem --key=../pki/standby.key"):
            self.assertIn("PURPOSE_DENIED", refusal)

    def lose_the_leader(self, one: Machine, two: Machine) -> None:
        def follow(machine: Machine, *blocks: re.Match[str]) -> None:
            printed = machine.paste(*(block[1].replace("/etc/biomatchd", machine.dir).replace("two.example:8443", "localhost:%d" % two.port)
                                      for block in blocks))
            self.assertEqual(pages.differences(blocks, [text.replace(machine.path("store"), "/var/lib/biomatchd") for text in printed]), [])

        def call(endpoint: str, command: str) -> str:
            return two.paste("biomatch %s --cert=%s.pem --key=%s.key" % (command, endpoint, endpoint))[0]

        # The offline copy and the backups' key are in a safe, and the devices have their own keys.
        for name in ("offline.tar", "backup.key", "certificates/lo-wu"):
            shutil.move(one.home / name, two.home)
        pages.bring_people(PEOPLE, str(two.home))
        one.lose()
        promote, restore_ca, certify, pack, back_up, unpack, start = pages.blocks(pages.read("docs/recovery.md#a-lost-machine"))
        follow(two, promote)
        self.assertIn("CREATED", call("lo-wu/arrival-counter/1", "enrol arrivals K1 gate.jpg --purpose=arrival"))
        two.write("policy.yaml", Path(two.dir, "policy.yaml").read_text().replace("echannel-departure, count: 82", "echannel-departure, count: 83"))
        follow(two, restore_ca, certify, pack, back_up)
        self.assertEqual([key.name for key in two.home.glob("certificates/**/*.key")], ["83.key"])
        self.assertRegex(call("certificates/lo-wu/echannel-departure/83", "verify arrivals K1 arrival.jpg --purpose=departure"), "decision +MATCH")
        two.paste("biomatch subject show residents A1234563 --purpose=administration")

        for name in ("new.tar", "two.backup", "backup.key"):
            shutil.move(two.home / name, one.home)
        follow(one, unpack, start)
        self.assertEqual(two.doctor()["restore"]["verdict"], "warn")
        two.paste("biomatch audit replay --close --purpose=administration")
        two.paste(two.doctor()["copy"]["fix"])
        two.copy_a_backup()
        wait_for(lambda: two.doctor()["go live"]["verdict"] == "good", "the new standby")
        self.check_that_it_can_only_promote(one)
        os.rename(one.path("pki/promote.key"), one.path("pki/ca.key"))
        self.assertRegex(one.biomatch("doctor").stdout, "(?s)this standby has the CA's key.*not yet; mend: .*promotion")


class Doctor(unittest.TestCase):
    def test_its_commands_mend_a_service_that_outgrows_its_doors(self) -> None:
        one = Machine(self, "biomatch-golive's place ")
        one.write("policy.yaml", DOORS)
        one.biomatch("init")
        self.assertNotIn("officers", one.config.read_text())
        # An earlier version's init made none of these.
        for path in one.path("profiles.yaml"), one.path("backup.pub"), one.dir + "-offline/backup.key":
            os.unlink(path)
        daemon = Daemon(one)
        found = one.doctor()
        self.assertEqual(found["go live"]["found"], "not yet; mend: estate, backup, copy, galleries")
        one.paste(*(found[part]["fix"] for part in ("administrator", "galleries", "estate", "backup")))
        self.assertIn("docs/recovery.md#copy-the-backups-to-a-vault", one.doctor()["copy"]["fix"])
        one.copy_a_backup()
        found = one.doctor()
        self.assertEqual(found["go live"]["found"], "not yet; mend: backup key")
        one.paste(found["backup key"]["fix"].replace("/media/safe/", "."))
        found = one.doctor()
        self.assertEqual((found["go live"]["verdict"], "administrator" in found), ("good", False))

        one.write("policy.yaml", BORDER)
        one.bring_issuers()
        (one.home / "officers.csv").write_text("name,rank\nAda,Inspector\nBea,\n")
        found = one.doctor()
        self.assertEqual(found["go live"]["found"], "not yet; mend: officers, officers' page, passports, import")
        one.paste(*(found[part]["fix"] for part in ("officers", "officers' page", "passports", "import")))
        self.assertEqual(one.doctor()["go live"]["found"], "not yet; mend: officers' page, passports")
        daemon.stop()
        one.offline("--accept-policy")
        Daemon(one)
        self.assertEqual(one.doctor()["go live"]["verdict"], "good")
        self.assertEqual(Path(one.dir, "policy.yaml").read_text().replace("\n#", "\n").splitlines()[1:], BORDER.splitlines()[1:])

    def test_it_asks_for_an_age_and_a_narrow_certificate(self) -> None:
        def lacks(policy: str) -> list[dict[str, str]]:
            one.write("policy.yaml", policy)
            found = json.loads(one.biomatch("doctor", "--json", status=None).stdout)
            return [each for each in found if each["part"] == "archive" and each["verdict"] != "good" and "archive" in found[-1]["found"]]

        one = Machine(self)
        one.write("policy.yaml", DOORS)
        one.biomatch("init")
        self.assertIn("keep_audit: for ever", lacks(DOORS.replace("keep_audit: for ever\n", ""))[0]["fix"])
        aged = DOORS.replace("for ever", "1 year")
        self.assertIn("no purpose", lacks(aged)[0]["found"])
        aged += "  - {name: archive, legal_basis: law, classes: [guard], operations: [archive]}\n"
        one.paste(lacks(aged)[0]["fix"])
        self.assertEqual(lacks(aged), [])
        one.write("archive.pub", "")
        self.assertRegex(str(lacks(aged.replace("[archive]", "[archive, audit]"))), "and no other.*lacks this daemon's audit key")

    def test_a_purpose_is_closed_by_force_and_proposed(self) -> None:
        one = Machine(self)
        one.pretend_packages()
        pages.bring_people(PEOPLE, str(one.home))
        one.config.write_text(one.config.read_text() + "policy: {activation: two_persons}\n")
        one.write("policy.yaml", BORDER.replace("version: one", "# version: one\nversion: 'one'").replace("[admin]", "[admin, propose_policy, approve_policy]")
                  .replace("[enrol]\n", "[enrol]\n    cases: {open: [faces_differ], keep: 1d, keep_image: true}\n"))
        one.paste("biomatch init --officer=Ada; systemctl start biomatchd; biomatch gallery create people",
                  "biomatch enrol people a arrival.jpg; ! biomatch enrol people a stranger.jpg")
        proposed, = one.paste(one.doctor()["import"]["fix"].replace("close load", "close load --force"))
        self.assertRegex(proposed, "version +one-closed-[0-9a-f]{8}, PROPOSED")
        self.assertRegex(one.doctor()["cases"]["found"], "lacks purpose load.*: 1$")


class Stopped(unittest.TestCase):
    """These cases need no daemon."""

    def setUp(self) -> None:
        self.one = Machine(self)
        self.one.write("policy.yaml", BORDER)

    def make_ca(self) -> None:
        self.one.paste("mkdir ../pki; biomatch cert ca ../pki/ca --days=1000")

    def test_who_counts_as_an_officer(self) -> None:
        self.one.biomatch("init")
        for step, lack in (("cert endpoint ../pki/ca desk biomatch://d/office/guard/1", "name nobody"),
                           ("cert endpoint ../pki/ca ada biomatch://d/north-hall/guard/3 --officer=Ada --rank=2", "need two"),
                           ("cert endpoint ../pki/ca retired biomatch://d/north-hall/guard/2 --officer=Cy --rank=3", "need two"),
                           ("cert endpoint ../pki/ca bea biomatch://d/office/guard/4 --officer=Bea", "no officer has rank 3"),
                           ("cert revoke ../pki/ca ada.pem bea.pem desk.pem", "no officer has a certificate")):
            self.one.paste("biomatch " + step)
            self.assertIn(lack, self.one.doctor()["officers"]["found"])

    def test_init_extends_any_configuration(self) -> None:
        shipped = Path(ROOT, "config/biomatchd.yaml").read_text().replace("faceplugin-0.0.1", "mine")
        for text, listen in ((shipped, "0.0.0.0:8445"), ("server: {listen: '[::1]:7000'}\nops: {listen: '[::1]:7002'}\nofficers: {}", "[::1]:7004"),
                             ("officers: # mine\n    listen: 127.0.0.1:9\n", "127.0.0.1:9"), ("log: {level: info}\r\nofficers:", "0.0.0.0:8445")):
            one = Machine(self)
            one.write("policy.yaml", BORDER)
            one.config.write_text(text)
            one.biomatch("init", "--request")
            before = yaml.safe_load(text)
            self.assertEqual(yaml.safe_load(one.config.read_text()), {**before, "officers": {"listen": listen, "purpose": "desk"}})

    def test_the_init_of_the_readme_warns_of_nothing(self) -> None:
        other = Machine(self)
        self.assertNotIn("warning", other.biomatch(*shlex.split(re.findall("sudo biomatch (init .*)", pages.read("README.md"))[0])).stdout)

    def test_a_standby_gets_no_key_that_can_do_more_than_promote(self) -> None:
        self.one.write("policy.yaml", BORDER + "  - {name: standby, legal_basis: law, classes: [gate], operations: [follow]}\n"
                       "  - {name: promotion, legal_basis: law, classes: [chief], operations: [promote]}\n")
        self.one.biomatch("init", "one.example")
        self.assertIn("no key for its promotion", self.one.biomatch("standby", "prepare", "two", "two.example").stderr)
        self.assertEqual(list(self.one.home.glob("two/**/promote.*")), [])

    def test_rare_characters_are_certified_and_totals_are_not(self) -> None:
        self.make_ca()
        people = ["陳\U00020779明", "Lee Sum", "Ana Totaro"]
        others = ["Total", "GRAND TOTAL", "Lo Wu Sub-total", "Total (3)", "Sum", "合計", "總數：3", "3", "```", "Prepared by: Ho"]
        done = self.one.certify("name,rank\n" + "".join(name + ",3\n" for name in people + others), status=3)
        self.assertEqual([one["officer"] for one in done["issued"]], people)
        self.assertEqual(["a total or a remark" in one["why"] for one in done["remarks"]], [True] * len(others))
        self.assertIn(people[0], self.one.paste("cd officers/office/guard; openssl pkcs12 -in 1.p12 -passin file:1.password -nokeys | "
                                                "openssl x509 -noout -subject -nameopt utf8")[0])

    def test_a_purpose_that_cannot_be_closed(self) -> None:
        for name, why in (("lod", "no such purpose"), ("chief", "operation admin")):
            self.assertIn(why, self.one.biomatch("policy", "close", "load", name, status=6).stderr)
        self.assertEqual(Path(self.one.dir, "policy.yaml").read_text(), BORDER)

    def test_lists_as_spreadsheets_save_them(self) -> None:
        self.make_ca()
        rows = "人員名單\r\n姓名\t職員編號\t主管\t管制站\r\n陳大文\tA1\t是\tNorth Hall\r\n陳大文\tA2\t\t\r\n"
        planned = self.one.certify(rows.replace("\t", ";"), "--dry-run", "--encoding=big5-hkscs", encoding="big5hkscs")
        self.assertFalse((self.one.home / "officers").exists())
        self.assertEqual(self.one.certify(rows, encoding="utf-16"), planned)
        self.assertEqual([(one["officer"], one["rank"], one["name"]) for one in planned["issued"]],
                         [("陳大文", "3", "biomatch://d/north-hall/guard/1"), ("陳大文", "1", "biomatch://d/office/guard/3")])
        self.assertEqual(self.one.certify("name\n陳大文", "--class=chief")["issued"][0]["name"], "biomatch://d/office/chief/1")
        for suffix in ("key", "password"):
            self.assertEqual((self.one.home / ("officers/office/guard/3." + suffix)).stat().st_mode & 0o077, 0)

    def test_bad_rows_are_named(self) -> None:
        self.make_ca()
        wrong = {",7": "no name", "???": "lost characters", "陳" * 22: "64 bytes", "A,1.2E+11": "staff id is wrong", "B,a b": "without spaces",
                 "C,,Admiral": "policy's ranks", "D,,1,yes": "disagree", "E,,,perhaps": "yes nor no", "F,,,,moon": "no site", "G,,,,,,x": "cells",
                 "H,x1": "row 13", "I,X1": "row 12", "Jo Li": "row 15", "JO LI,9": "row 14"}
        done = self.one.certify("\n".join(["Who,Staff No.,Rank,Senior,Site", *wrong, *"UVWXYZ"]), "--column=name=Who", status=3)
        self.assertEqual([one["officer"] for one in done["issued"]], list("UVWXY"))
        self.assertEqual([one["row"] for one in done["remarks"]], [*range(2, 16), 21])
        for remark, why in zip(done["remarks"], [*wrong.values(), "no free number"]):
            self.assertIn(why, remark["why"])
        self.one.write("policy.yaml", BORDER.replace(", any_site: true", ""))
        self.assertIn("any_site", self.one.certify("name,site\nZ,north-hall", status=3)["remarks"][0]["why"])

    def test_a_list_changes(self) -> None:
        def states(rows: str, *more: str, **how: Any) -> dict[str, str]:
            done = self.one.certify("name,rank\n" + rows.replace(" ", "\n"), *more, **how)
            return {one["officer"]: state + " " + one["name"][-1:] for state in done for one in done[state]}

        self.make_ca()
        self.assertEqual(states("Ada Bea"), {"Ada": "issued 1", "Bea": "issued 3"})
        shutil.rmtree(self.one.home / "officers")
        self.assertEqual(states("Cy Ada"), {"Cy": "issued 4", "Ada": "kept 1", "Bea": "not_listed 3"})
        promoted, = self.one.certify("name,rank\nAda,senior", status=3)["remarks"]
        self.one.paste(promoted["why"].partition("run: ")[2] + " biomatch://d/office/guard/3")
        self.assertEqual(states("Ada,3 Bea Cy", status=3), {"Ada": "issued 5", "Bea": "remarks ", "Cy": "kept 4"})
        self.assertEqual(states("Ada,3 Bea Cy Di", "--replace", clock="+350d"), {"Ada": "renewed 5", "Bea": "issued 6", "Cy": "renewed 4", "Di": "issued 1"})
        self.one.biomatch("cert", "estate", "certificates")


if __name__ == "__main__":
    unittest.main(verbosity=2)
