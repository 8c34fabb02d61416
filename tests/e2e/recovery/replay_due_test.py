#!build/venv/bin/python3 -B
# Build: release
"""After a restore, a load or a copied file, no stored face decides anything until the erasures are replayed, or the operator closes the matter."""
import os
import shutil
import signal
import subprocess
import unittest

import grpc
import yaml

import support  # noqa: F401
from casework import FAY, Officer
from country import Country
from guarded import THROUGH, Scene, send
from harness import BUILD, ROOT, WAIT, Folder, wait_for
from messages import common, enrolment
from refusals import PURPOSE, SEARCH, Refusals
from replicas import Pair
from served import Client, dg2, read, told

DUE = "REPLAY_DUE"
COLUMNS = yaml.safe_load(read(ROOT + "/src/policy/guards.yaml"))["columns"]
WITHOUT_GALLERY = ("Compare", "Chip", "Analyse", "Extract")
OPERATIONS = sorted({column["operation"] for column in COLUMNS.values()} | {"read", "delete", "list", "duplicates", "calibrate", "admin", "audit"})
FILES = SEARCH + "pictures: files, target_fmr: 0.0001, "
PURPOSES = {
    "all": FILES + "operations: [%s], identify_for: admission" % ", ".join(OPERATIONS),
    "stage": "pictures: files, target_fmr: 0.0001, operations: [verify], rehearsal: true",
}
NEAREST = "  - {name: look, legal_basis: test, classes: [examiner], galleries: [people], priority: bulk, operations: [nearest], pictures: files}\n"


def damage_record(folder: Folder) -> None:
    """Changes the checksum of the record that says whether a replay is due, also in its copies in free pages."""
    key = b"replay-due"
    with open(folder.path("store/data.mdb"), "r+b") as file:
        data, at = file.read(), -1
        assert key in data
        while (at := data.find(key, at + 1)) >= 0:
            file.seek(at + len(key))
            file.write(bytes(byte ^ 255 for byte in data[at + len(key):][:4]))


class OneDaemonTest(Refusals):
    policy = Refusals.policy + "".join(PURPOSE % one for one in PURPOSES.items()) + NEAREST

    def configuration(self, more=""):
        return super().configuration(more) + "documents:\n  csca: country/csca.pem\n"

    def open_service(self):
        self.sod = Country(self.path("country")).sign(dg2(b""))
        self.key_pair("backup")
        super().open_service()

    def save(self, how="backup"):
        self.offline("--%s=%s" % (how, self.path(how)), "--key=" + self.path("backup.pub"))

    def bring_back(self, how="restore", file="backup"):
        self.daemon.stop()
        self.empty_store()
        self.assertRegex(self.offline("--%s=%s" % (how, self.path(file)), "--key=" + self.path("backup.key")), "(?s)(?=.*REPLAY_DUE).*replay --close")
        self.offline("--check-config")
        self.open_again()

    def open_again(self):
        self.daemon = self.start()
        self.lane, self.office = (Client(self, self.daemon.port, name) for name in ("lane", "admin"))

    def test_an_erased_person_never_passes(self):
        self.put(self.holder)
        self.put(self.third, subject_id="stays")
        self.save()
        self.expect("DONE", "DeleteSubject", "all")
        self.assertEqual(self.ask(self.daemon, "audit", "export", self.path("lost"), "--purpose=office"), 0)
        self.bring_back()
        with self.assertRaises(grpc.RpcError) as caught:
            send(self.lane, "Verify", purpose="lane", gallery="people", subject_id="id", probe=self.shot(self.holder))
        self.assertEqual(caught.exception.code(), grpc.StatusCode.FAILED_PRECONDITION)
        self.assertRegex(caught.exception.details(), "`biomatch audit replay`.*`biomatch audit replay --close`")
        self.assertEqual(self.daemon.page("/readyz")[0], 200)
        # The refused calls use none of the purpose's three attempts.
        for _ in range(4):
            self.verify(DUE, self.stranger, subject_id="stays")
        replay = "audit", "replay", self.path("lost"), "--public-key=" + self.path("audit.pem"), "--purpose=all"
        self.assertEqual(self.ask(self.daemon, *replay, "--dry-run"), 0)
        self.restart()
        self.verify(DUE, self.holder)
        self.assertEqual(self.ask(self.daemon, *replay), 0)
        self.verify("NO_REFERENCE", self.holder)
        self.verify("MATCH", self.third, subject_id="stays")

    def test_a_copied_file_counts_as_restored(self):
        """A crash does not, and neither does a power cut that takes the last writes of the file `clock`."""
        self.put(self.holder)
        self.daemon.stop()
        for name in "data.mdb", "clock":
            shutil.copy(self.path("store/" + name), self.dir)
        self.open_again()
        for is_power_cut in False, True:
            self.put(self.unused.pop(), subject_id="new%d" % is_power_cut)
            self.daemon.stop(signal.SIGKILL)
            if is_power_cut:
                shutil.copy(self.path("clock"), self.path("store"))
            self.open_again()
            self.verify("MATCH", self.holder)
        self.expect("DONE", "DeleteSubject", "all")
        self.assertEqual(self.ask(self.daemon, "audit", "export", self.path("lost"), "--purpose=office"), 0)
        self.daemon.stop()
        shutil.copy(self.path("data.mdb"), self.path("store"))
        for noticed in 1, 0:
            self.open_again()
            self.assertEqual(self.daemon.events("store_went_back"), noticed)
            self.verify(DUE, self.holder)
            self.daemon.stop()
        self.open_again()
        done = self.ask_for(self.daemon, "audit", "replay", self.path("lost"), "--public-key=" + self.path("audit.pem"), "--purpose=all")
        self.assertRegex(done.stdout, "(?s)not repeated.*of subjects: 1")
        self.verify("NO_REFERENCE", self.holder)

    def test_no_empty_store_replaces_an_unfinished_one(self):
        self.put(self.holder)
        self.save()
        self.save("dump")
        os.mkfifo(self.path("endless"))
        key = "--key=" + self.path("backup.key")
        for option, file, how in ("--load", "dump", signal.SIGKILL), ("--load", "dump", signal.SIGTERM), ("--restore", "backup", None):
            self.daemon.stop()
            os.unlink(self.path("store/data.mdb"))
            if how:
                with subprocess.Popen([BUILD + "/biomatchd", "--config", self.path("biomatchd.yaml"), option, self.path("endless"), key]) as command:
                    wait_for(lambda: os.path.exists(self.path("store/restore.new/data.mdb")), "the command to begin")
                    command.send_signal(how)
                    command.wait(WAIT)
            else:
                self.assertEqual(self.biomatchd(option, self.path("policy.yaml"), key).returncode, 74)
            for words in (), ("--check-config",), ("--create-store",):
                done = self.biomatchd(*words)
                self.assertEqual((done.returncode, "biomatchd %s has not finished" % option in done.stderr), (78, True), done.stderr)
            self.offline(option, self.path(file), key)
            self.assertEqual({"unfinished", "restore.new"} & set(os.listdir(self.path("store"))), set())
            self.open_again()
            self.assertEqual(self.daemon.events("store_went_back"), 0)

    def test_every_call_with_a_face(self):
        self.photograph = self.capture = FAY
        self.portrait = self.face = self.seal.face(self.call("Extract", "all", image={"data": FAY}).template)
        self.call("CreateGallery", "office", at=self.office, name="outside")
        scenes = [Scene(self, column, rpc, "all") for column in COLUMNS for rpc in COLUMNS[column]["rpcs"]]
        for scene in scenes:
            scene.gallery = "g" + scene.subject
            scene.office = lambda rpc, **fields: send(self.office, rpc, purpose="all", **fields)
            scene.office("CreateGallery", name=scene.gallery)
            scene.enrol()
        self.save("dump")
        self.bring_back("load", "dump")
        for is_due in True, False:
            for scene in scenes:
                scene.client = self.lane
                with self.subTest(column=scene.column, rpc=scene.rpc, is_due=is_due):
                    self.assertEqual(scene.call(), DUE if is_due and scene.column not in WITHOUT_GALLERY else THROUGH)
            self.close_replay(self.daemon)

    def test_whatever_the_result_would_be(self):
        first = {"reference": self.shot(self.holder), "request_id": "first", "encounter": {"encounter_id": "e"}}
        self.expect("CREATED", "Enrol", "import", **first)
        self.save()
        self.bring_back()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/examiner"), "biomatch://example/test/examiner/1")
        probe = self.shot(self.stranger)
        for method, purpose, fields in (
                ("Verify", "lane", {"probe": probe, "subject_id": "unknown"}),
                ("Verify", "lane", {"probe": probe, "gallery": "apart"}),
                ("Identify", "all", {"probe": probe, "galleries": ["apart"]}),
                ("Identify", "look", {"probe": probe, "galleries": ["people"], "nearest": 1, "at": Client(self, self.daemon.port, "examiner")}),
                ("Enrol", "import", {"reference": probe, "gallery": "apart"}),
                ("Enrol", "import", first),
                ("ExamineFile", "import", {"reference": probe}),
                ("Compare", "kiosk", {"probe": probe, "reference": probe}),
                ("FindDuplicates", "all", {}),
                ("MeasureGallery", "all", {}),
                ("CheckSubjects", "all", {})):
            with self.subTest(method=method, purpose=purpose, fields=list(fields)):
                self.expect(DUE, method, purpose, **fields)
        self.expect("PURPOSE_DENIED", "Verify", "import", probe=probe)
        self.expect("MATCH", "Verify", "stage", probe=probe, rehearsal={"decision": common.DECISION_MATCH})
        for method, fields in (
                ("GetSubject", {}), ("ListSubjects", {}), ("FindErasures", {}),
                ("UpdateEncounter", {"encounter": {"encounter_id": "e", "site": "port"}}),
                ("UpdateEncounterStatus", {"encounter_id": "e", "status": enrolment.ENCOUNTER_STATUS_INACTIVE}),
                ("DeleteSubject", {})):
            with self.subTest(method=method):
                self.expect("DONE", method, "all", **fields)

    def test_verdicts(self):
        self.put(self.holder)
        self.put(self.third, subject_id="third")
        write = self.enrol("FACES_DIFFER", self.stranger, subject_id="third").case_id
        refused = self.enrol("FACES_DIFFER", self.unused.pop()).case_id
        self.put(self.holder, gallery="apart")
        gate = [self.call("Verify", "lane", gallery="apart", probe=self.shot(self.stranger)).case_id for _ in range(3)][-1]
        self.save()
        self.bring_back()
        for case in write, gate:
            with self.assertRaises(grpc.RpcError) as caught:
                self.decide(case, "SAME")
            self.assertEqual(told(caught.exception)[0], DUE)
        self.expect(DUE, "AwaitCase", "lane", case_id=gate, wait_ms=1)
        self.decide(refused, "DIFFERENT")
        self.assertEqual(len(self.encounters(subject_id="third")), 1)
        self.close_replay(self.daemon)
        Officer(self.office, "Chan", 1).ask("DecideCase", write, finding="CASE_FINDING_SAME")
        self.assertEqual(len(self.encounters(subject_id="third")), 2)

    def test_an_import_stops_at_once(self):
        self.save()
        self.bring_back()
        os.mkdir(self.path("photos"))
        for name in "ab":
            with open(self.path("photos/" + name), "wb") as file:
                file.write(b"biomatch template 1\n" + self.shot(self.holder).template.SerializeToString())
        done = self.ask_for(self.daemon, "enrol", "people", self.path("photos"), "--flat", "--purpose=import", "--report=" + self.path("report"))
        self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
        self.assertRegex(done.stderr, "audit replay --close.*REPLAY_DUE")
        self.assertNotIn(b"REFUSED", read(self.path("report")))


class PairTest(Pair):
    def is_due(self, site):
        try:
            return not self.holds(site, "first")
        except grpc.RpcError as error:
            self.assertEqual(told(error)[0], DUE)
            return True

    def restore_leader(self):
        self.a.offline("--backup=" + self.path("night"), "--key=" + self.path("backup.pub"))
        self.b.stop()
        self.b.empty_store()
        self.a.stop()
        self.a.empty_store()
        self.a.offline("--restore=" + self.path("night"), "--key=" + self.path("backup.key"))
        self.a.start().ask("standby", "promote", "--force")
        os.unlink(self.path("copy-b"))
        self.b.copy_from(self.a)

    def test_a_standby_waits_only_with_its_leader(self):
        wait_for(self.b.ready, "the standby to reach its leader")
        self.in_step()
        self.assertFalse(self.is_due(self.b))
        self.restore_leader()
        self.a.stop()
        self.assertEqual(self.b.start().daemon.metrics()["biomatch_replay_awaited"], 1, "its backup was made while the replay was due")
        self.a.start()
        wait_for(self.b.ready, "the standby to reach its leader")
        self.in_step()
        self.assertEqual([self.is_due(site) for site in (self.a, self.b)], [True, True])
        self.close_replay(self.a.daemon, self.b.daemon)
        self.assertEqual([self.is_due(site) for site in (self.a, self.b)], [False, False])

    def test_a_damaged_record_only_raises_the_alert(self):
        self.restore_leader()
        self.close_replay(self.a.daemon, self.b.start().daemon)
        self.a.stop()
        damage_record(self.a)
        wait_for(self.a.start().ready, "the leader")
        self.enrol(self.a, "second")
        self.in_step()
        self.assertEqual(self.a.daemon.metrics()["biomatch_replay_awaited"], 1)
        self.assertEqual([self.is_due(site) for site in (self.a, self.b)], [False, False])
        self.close_replay(self.a.daemon)
        self.assertEqual(self.a.daemon.metrics()["biomatch_replay_awaited"], 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
