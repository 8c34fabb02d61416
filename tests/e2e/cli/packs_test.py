#!build/venv/bin/python3 -B
# Needs: sface
# Build: release
# Workers: real
"""biomatch packs, and the pack that init and the demo choose: with a hub on loopback that serves SFace, and with one that refuses it."""
import http.server
import json
import os
import re
import shlex
import shutil
import subprocess
import tarfile
import tempfile
import threading
import unittest
from pathlib import Path

import yaml

import support  # noqa: F401
from harness import BUILD, FACEPLUGIN, MINIVISION, ROOT, SFACE, Daemon, Folder, needs, run, wait_for
from mockhub import MockHub
from served import PEOPLE

RECOGNISER = Path(SFACE, "model/face_recognition_sface_2021dec.onnx")
FALLBACK = "SFace could not be fetched, so the pack faceplugin is used; 'biomatch packs sface' says why"
CONFIGURATION = """# Mine.
server: {listen: '127.0.0.1:0', wait: 1m}
ops: {listen: '127.0.0.1:0'}
officers: {listen: '127.0.0.1:0'}
store: {path: store, map_size: 256MiB}
face: {pack: "%s", program: %s/biomatch-face, workers: 1, start: 5m, run: 1m} # the pack
"""


class PacksTest(Folder, unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-packs-"))).resolve()
        self.hub = MockHub(self, RECOGNISER.name, RECOGNISER.read_bytes())
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.dir), "HF_ENDPOINT": self.hub.endpoint, "BIOMATCH_LIVENESS_MIRROR": "none"}
        self.program, self.config = BUILD + "/biomatch", self.dir / "biomatchd.yaml"
        self.pack = self.dir / "packs/sface-1.0.0"
        self.config.write_text(CONFIGURATION % (FACEPLUGIN, BUILD))
        (self.dir / "store").mkdir()
        self.clean_offline()
        shutil.copy(ROOT + "/config/policy.yaml", self.dir)

    def biomatch(self, *words, status=0):
        done = run(self.program, *words, cwd=self.dir, env=self.environment)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + (done.stderr if status else "")

    def init(self, *more, status=0):
        return self.biomatch("init", "--config", str(self.config), *more, status=status)

    def serve_weights(self):
        class Makers(http.server.SimpleHTTPRequestHandler):
            def translate_path(self, path):
                return MINIVISION + path

            def log_message(self, *_):
                pass

        makers = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Makers))
        threading.Thread(target=makers.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(makers.shutdown)
        self.environment["BIOMATCH_LIVENESS_MIRROR"] = "http://127.0.0.1:%d" % makers.server_port

    def refuse(self):
        self.hub.faults = {"info": 9 * [403]}

    def listed(self):
        return {pack["name"]: pack for pack in json.loads(self.biomatch("packs", "--json", "--into=packs"))["packs"]}

    def install(self):
        """Lays the programs out as `make install` does. Returns share/biomatch."""
        share = self.dir / "usr/share/biomatch"
        shutil.copytree(ROOT + "/config/packs", share / "recipes")
        shutil.copytree(FACEPLUGIN, share / "packs/faceplugin-0.0.1")
        for folder, name in (("libexec", "biomatch-packs"), ("sbin", "biomatchd"), ("bin", "biomatch")):
            (self.dir / "usr" / folder).mkdir()
            self.program = shutil.copy(BUILD + "/" + name, self.dir / "usr" / folder)
        return share

    def test_list_agrees_with_the_packs_and_the_manual(self):
        packs, table, manual = self.listed(), self.biomatch("packs"), Path(ROOT, "docs/accuracy.md").read_text()
        self.assertEqual([(name, pack["default"], pack["state"]) for name, pack in packs.items()], [
            ("sface", True, "not installed"), ("faceplugin", False, "not installed"),
            ("auraface", False, "needs calibration"), ("arcface", False, "needs calibration")])
        for name, folder in (("sface", SFACE), ("faceplugin", FACEPLUGIN)):
            pack, manifest = packs[name], yaml.load(Path(ROOT, "config/packs", name, "manifest.yaml").read_text(), yaml.CSafeLoader)
            self.assertEqual((pack["directory"], pack["licence"]), ("%(name)s-%(version)s" % manifest, manifest["licence"]))
            self.assertEqual(pack["megabytes"], round(sum(path.stat().st_size for path in Path(folder).glob("model/*")) / 1e6))
            rates = ["%.1f %%" % (100 * pack["fnmr_" + key]) for key in ("1e-3", "1e-4", "1e-4_women")]
            self.assertRegex(table, r"(?m)^%s +%s +%d +%s" % (name, pack["licence"], pack["megabytes"], " +".join(rates)))
            self.assertRegex(manual, r"(?m)^\| `%s` \| %s" % (name, ".*".join(rates)))
        self.assertEqual(self.hub.seen, [])

    def test_from_the_hub(self):
        self.assertEqual(self.biomatch("packs", "sface", "--into=packs"), "%s\n" % self.pack)
        self.assertEqual(self.listed()["sface"]["state"], "installed")
        manifest = self.pack / "manifest.yaml"
        own = manifest.read_text() + "# The operator's own.\n"
        manifest.write_text(own)
        (self.pack / "model" / RECOGNISER.name).write_bytes(b"damaged")
        self.assertEqual(self.listed()["sface"]["state"], "not installed")
        self.environment["HF_HUB_OFFLINE"] = "1"
        self.biomatch("packs", "sface", "--into=packs")
        self.assertEqual((self.listed()["sface"]["state"], manifest.read_text(), self.hub.kinds()), ("installed", own, ["info", "bytes"]))

    def test_a_pinned_revision_an_outdated_login_and_the_cache(self):
        revision = yaml.safe_load(Path(ROOT, "config/packs/sface/recipe.yaml").read_text())["revision"]
        self.environment["HF_TOKEN"] = "outdated"
        self.hub.faults = {"info": [404]}  # a mirror that has the branch main alone
        self.biomatch("packs", "--default", "--into=packs")
        self.biomatch("packs", "--default", "--into=again")
        self.assertEqual([(os.path.basename(path).split("?")[0], token) for _, path, token in self.hub.seen],
                         [(revision, "Bearer outdated"), (revision, None), ("main", None), (RECOGNISER.name, None)])

    def test_from_a_file_a_folder_and_a_bundle(self):
        (self.install() / "packs/faceplugin-0.0.1/model/fr_detect.onnx").unlink()
        models = self.dir / "bundle/biomatchd-1/models"
        models.mkdir(parents=True)
        shutil.copy(RECOGNISER, models)
        self.assertIn("does not have fr_detect.onnx", self.biomatch("packs", "sface", "--source=bundle", status=6))
        with tarfile.open(models / "faceplugin.tgz", "w:gz", compresslevel=1) as archive:
            archive.add(FACEPLUGIN + "/model", "package/model")
        with tarfile.open(self.dir / "bundle.tar", "w") as archive:
            archive.add(models.parent, "biomatchd-1")
        for source in ("bundle", "bundle.tar"):
            self.biomatch("packs", "sface", "--source=" + source, "--into=from " + source)
        self.biomatch("packs", "faceplugin", "--source=bundle.tar")
        self.biomatch("packs", "sface", "--source=" + shutil.copy(RECOGNISER, self.path("any name")))
        self.assertRegex(self.biomatch("packs"), r"sface .*  installed\nfaceplugin .*  installed\n")
        self.assertEqual(self.hub.seen, [])

    def test_refusals_write_nothing(self):
        self.hub.data = b"another network"
        (self.dir / RECOGNISER.name).write_bytes(RECOGNISER.read_bytes()[:-1])
        for status, text, *words in ((6, "the recipe's is 0ba9", "sface"), (6, "or the file is damaged", "sface", "--source=."),
                                     (6, "correct --source", "sface", "--source=absent"), (2, "no pack is called ../x", "../x"),
                                     (2, "--recogniser=fal/AuraFace-v1", "auraface"), (2, "name one pack", "sface", "--default"),
                                     (2, "name one pack", "--source=.")):
            self.assertIn(text, self.biomatch("packs", "--into=packs", *words, status=status))
        self.refuse()
        done = run(self.program, "packs", "sface", "--into=packs", "--json", cwd=self.dir, env=self.environment)
        self.assertIn("HTTP 403", json.loads(done.stdout)["error"]["message"])
        self.assertFalse(self.pack.parent.exists())

    @needs("data")
    def test_init_chooses_sface(self):
        self.serve_weights()
        before = self.config.read_text()
        self.config.chmod(0o640)
        self.assertIn("set face.pack to %s\n" % self.pack, self.init())
        self.assertEqual(self.config.read_text(), before.replace('"%s"' % FACEPLUGIN, str(self.pack)))
        self.assertEqual(self.config.stat().st_mode & 0o777, 0o640)
        shutil.copy(ROOT + "/config/hongkong.yaml", self.dir / "policy.yaml")
        checked = run(BUILD + "/biomatchd", "--check-config", "--config", self.config)
        self.assertEqual((checked.returncode, checked.stdout[:12]), (0, "sface/1.0.0:"), checked.stderr)

    @needs("data")
    def test_init_uses_the_model_of_the_package(self):
        share = self.install()
        (share / "models").mkdir()
        shutil.copy(RECOGNISER, share / "models")
        shutil.copytree(MINIVISION, share / "models", dirs_exist_ok=True)
        self.assertIn("set face.pack to %s/packs/sface-1.0.0\n" % share, self.init("--request"))
        self.assertEqual(self.hub.seen, [])

    def refused_init(self, *more):
        """Checks that init writes nothing. Returns what it says, and the words of the command that it offers."""
        def files():
            return {path: path.is_file() and path.read_bytes() for path in self.dir.rglob("*") if ".cache" not in path.parts}

        before, said = files(), self.init(*more, status=6)
        self.assertEqual((files(), os.path.exists(self.clean_offline())), (before, False))
        program, *words = shlex.split(said.split(", run: ")[1])
        self.assertEqual(program, self.program)
        return said, words

    def test_init_chooses_no_weaker_recogniser(self):
        self.refuse()
        said, words = self.refused_init("gates.example", "--policy=hongkong", "--officer=Chan Tai Man")
        self.assertIn("the default pack could not be fetched", said)
        self.assertEqual(words, ["init", "--pack=faceplugin", "--config", str(self.config), "gates.example", "--policy=hongkong", "--officer=Chan Tai Man"])
        self.hub.seen.clear()
        self.assertIn("is unattended, and the pack has only one liveness network", self.biomatch(*words))
        before = self.config.read_text()
        self.init("--update")
        self.assertEqual((self.config.read_text(), self.hub.seen), (before, []))

    def test_the_readme_has_the_command_for_no_hub(self):
        self.refuse()
        first, second = (shlex.split(words) for words in re.findall("sudo biomatch init (.*)", Path(ROOT, "README.md").read_text()))
        _, words = self.refused_init(*first)
        self.assertEqual(words, ["init", second[0], "--config", str(self.config), *second[1:]])

    def test_init_chooses_no_weaker_liveness(self):
        for _ in range(2):
            said, words = self.refused_init()
            self.assertIn("liveness networks could not be fetched", said)
        self.refuse()
        self.assertIn("set face.pack to %s\n" % self.pack, self.biomatch(*words))

    def test_init_refuses_an_unattended_purpose_on_one_network(self):
        self.biomatch("packs", "sface", "--into=packs")
        self.config.write_text(CONFIGURATION % ("packs/sface-1.0.0", BUILD))
        said, words = self.refused_init("--policy=doors")
        self.assertIn("purpose door is unattended", said)
        self.assertEqual(words[1], "--pack=%s" % self.pack)
        self.assertNotIn("set face.pack", self.biomatch(*words))

    def test_init_that_fails_changes_nothing(self):
        policy = self.dir / "policy.yaml"
        policy.write_text(policy.read_text().replace("target_fmr: 0.0001", "target_fmr: 1e-9"))  # found only with the pack
        before = self.config.read_text()
        self.assertIn("target_fmr 1e-09", self.init("--pack=sface", status=6))
        self.assertIn("no pack is called", self.init("--pack=absent", status=6))
        self.assertEqual((self.config.read_text(), (self.dir / "store.key").exists()), (before, False))

    def test_init_keeps_a_chosen_pack_and_that_of_a_store(self):
        (self.dir / "mine").symlink_to(FACEPLUGIN)
        for pack, more, has_store in ((self.path("mine"), [], False), (FACEPLUGIN, ["--pack=faceplugin"], False), (FACEPLUGIN, [], True)):
            self.config.write_text(CONFIGURATION % (pack, BUILD))
            if has_store:
                (self.dir / "store/data.mdb").touch()
            self.init("--request", *more)
            self.assertEqual(yaml.safe_load(self.config.read_text())["face"]["pack"], pack if not more else self.path("packs/faceplugin-0.0.1"))
            shutil.rmtree(self.dir / "pki")
            for name in ("store.key", "audit.key", "audit.pem"):
                (self.dir / name).unlink()
        self.assertEqual(self.hub.seen, [])

    def demo(self):
        done = run(ROOT + "/scripts/demo", BUILD, env=self.environment)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stderr, r"\A\Z" if FALLBACK in done.stdout else r"\AMinivision's .* one network is used.*\n\Z")
        self.assertTrue(done.stdout.endswith(": %s/biomatch try\n" % BUILD), done.stdout)
        for line in Path(ROOT, "README.md").read_text().split("```text\n")[1].split("```")[0].splitlines():
            self.assertIn("\n%s  " % line, done.stdout)
        return done.stdout

    def test_demo_with_and_without_the_hub(self):
        self.assertRegex(self.demo(), r"\nbiomatchd .* the pack sface-1.0.0\n")
        self.refuse()
        shutil.rmtree(self.dir / ".cache")
        self.assertRegex(self.demo(), r"\n%s\nbiomatchd .* the pack faceplugin-0.0.1\n" % FALLBACK)

    def test_try_with_the_hub(self):
        with subprocess.Popen([self.program, "try", "--json"], env=self.environment, stdout=subprocess.PIPE) as trial:
            printed = trial.stdout.readline()
            trial.terminate()
        self.assertEqual((json.loads(printed).get("pack"), trial.returncode), ("sface-1.0.0", 0), printed)

    def ask(self, endpoint, *words, status=0):
        return json.loads(self.biomatch(*words, "--json", "--target=localhost:%d" % self.daemon.port, "--timeout=180s", "--ca=pki/ca.pem",
                                        "--cert=pki/%s.pem" % endpoint, "--key=pki/%s.key" % endpoint, status=status))

    def model(self, *words, endpoint="admin"):
        return self.ask(endpoint, "model", *words, "--purpose=administration")

    def verify(self, picture="ada/02.jpg", status=0):
        """Returns the model that decided."""
        return self.ask("gate", "verify", "arrivals", "ada", PEOPLE + "/" + picture, "--purpose=border-departure",
                        status=status)["basis"]["model"]

    def test_a_service_moves_to_sface(self):
        """The steps of docs/operate.md#change-the-face-model."""
        self.init("--pack=faceplugin")
        for name, place in (("counter", "airport/arrival-counter/1"), ("gate", "airport/echannel-departure/1")):
            self.biomatch("cert", "endpoint", "pki/ca", "pki/" + name, "biomatch://example/" + place)
        for number, name in enumerate(("chan", "wong"), 2):
            self.biomatch("cert", "endpoint", "pki/ca", "pki/" + name, "biomatch://example/head-office/admin/%d" % number, "--officer=" + name)
        self.daemon = Daemon(self)
        self.ask("admin", "gallery", "create", "arrivals", "--purpose=administration")
        self.ask("counter", "enrol", "arrivals", "ada", PEOPLE + "/ada/01.jpg", "--purpose=border-arrival")
        self.assertEqual(self.daemon.stop(), 0)

        first = self.config.read_text()
        self.config.write_text(first.replace("workers: 1", "workers: 1, staged: " + self.biomatch("packs", "sface", "--into=packs").strip()))
        self.daemon = Daemon(self)
        self.model("stage")
        wait_for(lambda: self.verify() == "faceplugin/0.0.1" and self.model("status")["staged"].get("references"), "a template of SFace")
        self.model("cut-over", "sface/1.0.0", "100", endpoint="chan")
        self.model("cut-over", "sface/1.0.0", "100", endpoint="wong")
        wait_for(lambda: self.verify() == "sface/1.0.0", "SFace to decide")
        self.model("drop", "faceplugin/0.0.1")
        self.assertEqual(self.daemon.stop(), 0)

        self.config.write_text(first.replace("faceplugin-0.0.1", "sface-1.0.0"))
        self.daemon = Daemon(self)
        self.assertEqual((self.verify(), self.verify("bea/01.jpg", status=1)), ("sface/1.0.0", "sface/1.0.0"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
