#!build/venv/bin/python3 -B
"""From init to a whole deployment: the policy, its administrator and galleries, and the certificates of its estate."""
import json
import os
import shutil
import tempfile
import unittest
from pathlib import Path

import support  # noqa: F401
from harness import BUILD, PACK, ROOT, Daemon, Folder, moved_clock, run

HONGKONG = ROOT + "/config/hongkong.yaml"
CONFIGURATION = """server: {listen: '127.0.0.1:0', wait: 1m}
ops: {listen: '127.0.0.1:0'}
store: {path: store, map_size: 256MiB}
face: {pack: mine, program: %s/biomatch-face, workers: 1, start: 5m, run: 1m}
""" % BUILD
SMALL = """version: one
deployment: d
galleries:
  staff: {pattern: '[a-z]+', case: lower}
purposes:
  - {name: administration, legal_basis: law, classes: [chief], operations: [admin], galleries: ["*"], priority: bulk}
  - {name: gate, legal_basis: law, classes: [gate, kiosk], operations: [verify], pictures: files, galleries: [visitors], target_fmr: 0.001, priority: lane}
estate:
  - {site: north, class: gate, count: 9, retired: [9]}
  - {site: south, class: gate, count: 1, until: 2200-01-01}
  - {site: south, class: gate, count: 2, from: 2200-01-01}
  - {site: south, class: kiosk, count: 1}
  - {site: gone, class: gate, count: 1, until: 2001-01-01}
  - {site: office, class: chief, count: 3, retired: [1]}
"""


class Deployment(Folder, unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-deploy-"))).resolve()
        (self.dir / "store").mkdir()
        (self.dir / "mine").symlink_to(PACK)
        self.write("biomatchd.yaml", CONFIGURATION)
        self.write("small.yaml", SMALL)
        shutil.copy(ROOT + "/config/policy.yaml", self.dir)

    def write(self, name, text):
        (self.dir / name).parent.mkdir(parents=True, exist_ok=True)
        (self.dir / name).write_text(text)

    def files(self):
        return {str(path.relative_to(self.dir)): path.read_bytes() for path in self.dir.rglob("*") if path.is_file()}

    def biomatch(self, *words, status=0, clock=None):
        done = run(BUILD + "/biomatch", *words, cwd=self.dir, env={**os.environ, **(moved_clock(clock) if clock else {})})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def estate(self, *more, **how):
        return json.loads(self.biomatch("cert", "estate", "out", "--config=biomatchd.yaml", "--json", *more, **how))


class Init(Deployment):
    def init(self, *more, status=0):
        self.clean_offline()
        return self.biomatch("init", "--config=biomatchd.yaml", "--pack=" + PACK, *more, status=status)

    def ask(self, *words, who="pki/admin", purpose="administration", status=0):
        return self.biomatch(*words, "--target=localhost:%d" % self.daemon.port, "--timeout=180s", "--ca=pki/ca.pem",
                             "--cert=%s.pem" % who, "--key=%s.key" % who, "--purpose=" + purpose, status=status)

    def rules(self):
        return {gallery["name"]: (gallery.get("id_rule") or {}).get("pattern")
                for gallery in json.loads(self.ask("gallery", "list", "--json"))["galleries"]}

    def test_hong_kong(self):
        self.assertIn("is biomatch://hongkong/immigration-headquarters/admin/1", self.init("--policy=" + HONGKONG, "--officer=Chan Tai Man"))
        self.assertEqual(self.files()["policy.yaml.before"], Path(ROOT, "config/policy.yaml").read_bytes())
        for name in ("admin", "server", "ca"):
            self.assertEqual("Chan" in run("openssl", "x509", "-noout", "-subject", "-in", self.path("pki/%s.pem" % name)).stdout, name == "admin")
        self.assertEqual(len(set(self.estate("--dry-run")["issued"])), 1395)
        self.assertEqual(self.estate("--site=tuen-mun-ferry-terminal")["certified"], 8)
        self.estate("--class=auditor")
        os.unlink(self.path("pki/ca.key"))
        self.daemon = Daemon(self)
        self.assertEqual(self.rules(), {"arrivals": None, "drivers": None, "residents": "[A-Z]{1,2}[0-9]{6}[0-9A]", "visitors": None})
        self.assertIn("CREATED", self.ask("enrol", "arrivals", "K1", ROOT + "/build/samples/people/ada/01.jpg", purpose="arrival",
                                          who="out/tuen-mun-ferry-terminal/arrival-counter/4"))
        self.ask("audit", "export", "audit.log", who="out/immigration-headquarters/auditor/1", purpose="audit")
        self.biomatch("audit", "verify", "audit.log", "--public-key=audit.pem")
        self.assertEqual(self.biomatch("audit", "show", "audit.log").count("CreateGallery"), 4)
        self.assertIn(": good", run(BUILD + "/biomatchd", "--fsck", "--config", self.path("biomatchd.yaml")).stdout)

    def test_a_refused_policy_changes_nothing(self):
        for old, new, said in (("[admin]", "[read]", "would lock you out"), ("retired: [1]", "retired: [1, 2, 3]", "would lock you out"),
                               ("0.001", "0.000000001", "raise the target"), ("case: lower", "case: small", "small.yaml:4"),
                               ("[a-z]+", "[a-z", "small.yaml:4"), ("staff:", "a/b:", "small.yaml:4")):
            self.write("small.yaml", SMALL.replace(old, new))
            before = self.files()
            self.assertIn(said, self.init("--policy=small.yaml", status=6))
            self.assertEqual(self.files(), before)

    def test_another_ca_and_no_administrator(self):
        self.write("small.yaml", SMALL.replace("[admin]", "[read]"))
        self.assertIn("gallery create --policy=", self.init("--policy=small.yaml", "--force", "--request"))

    def test_a_reload_does_not_lock_its_sender_out(self):
        self.assertIn("is biomatch://d/office/chief/2", self.init("--policy=small.yaml"))
        self.daemon = Daemon(self)
        for old, new, said in (("deployment: d", "deployment: e", "also yours"), ("[admin]", "[read]", "no purpose gives it"),
                               ("[chief]", "[kiosk]", "no purpose gives it"), ("retired: [1]", "retired: [2]", "as retired"),
                               ("site: office", "site: north", "does not list this site")):
            self.write("policy.yaml", SMALL.replace(old, new))
            self.assertIn(said, self.ask("reload", status=4))
            self.ask("gallery", "list")
        check = BUILD + "/biomatchd", "--check-config", "--config", self.path("biomatchd.yaml")
        self.assertRegex(run(*check).stdout, "usable, but version one of the policy stays in force: it would lock out the administrator")
        self.ask("reload", "--force")
        self.assertRegex(run(*check).stdout, "usable, but the policy locks out .* one for biomatch://d/north/chief/2")
        self.assertEqual(self.daemon.events("policy_locks_out"), 1)
        self.assertIn("the estate does not list this site", self.ask("gallery", "list", status=4))

    def test_a_running_service_moves_to_another_policy(self):
        self.init()
        self.daemon = Daemon(self)
        self.ask("gallery", "create", "visitors", "--pattern=[0-9]+")
        self.estate("--policy=small.yaml", "--class=chief", status=3)
        self.write("policy.yaml", SMALL)
        self.assertIn("deployment d, was example", self.ask("reload", "--force", status=4))
        self.assertIn("also yours", self.ask("reload", "--confirm", status=4))
        self.ask("reload", "--force", "--confirm")
        for suffix in (".pem", ".key"):
            shutil.copy(self.path("out/office/chief/2" + suffix), self.path("pki/admin" + suffix))
        self.assertEqual(json.loads(self.ask("gallery", "create", "--policy=small.yaml", "--json")), {"created": {"staff": True, "visitors": False}})
        self.assertEqual(self.rules(), {"staff": "[a-z]+", "visitors": "[0-9]+"})


def short(uris):
    return sorted(uri.removeprefix("biomatch://d/") for uri in uris)


class Certificates(Deployment):
    def setUp(self):
        super().setUp()
        self.write("policy.yaml", SMALL)
        (self.dir / "pki").mkdir()
        (self.dir / "in").mkdir()
        self.biomatch("cert", "ca", "pki/ca", "--days=1000")

    def request(self, file, name, *more):
        (self.dir / "in" / file).parent.mkdir(parents=True, exist_ok=True)
        self.biomatch("cert", "request", "in/" + file, "biomatch://" + name if "/" in name else name, *more)

    def shown(self, name, option):
        return run("openssl", "x509", "-noout", option, "-in", self.path(name + ".pem")).stdout

    def test_issues_once_for_a_site_or_class(self):
        before = self.files()
        self.assertEqual((len(self.estate("--dry-run")["issued"]), self.files()), (11, before))
        self.assertEqual(short(self.estate("--site=south", "--class=gate")["issued"]), ["south/gate/1", "south/gate/2"])
        self.assertEqual(len(self.estate()["issued"]), 9)
        self.assertEqual((self.dir / "out/north/gate/8.key").stat().st_mode & 0o077, 0)
        self.assertEqual(run("openssl", "verify", "-purpose", "sslclient", "-CAfile", "ca.pem", "north/gate/8.pem", cwd=self.path("out")).returncode, 0)
        shutil.rmtree(self.dir / "out/north")
        before = self.files()
        self.assertEqual((self.estate(), self.files()), ({"endpoints": 11, "certified": 11, "issued": [], "renewed": [], "remarks": []}, before))
        for wrong in (["--site=north", "--site=nort"], ["--site=gone"], ["--site=office"], ["--site=north", "--class=kiosk"]):
            self.estate(*wrong, status=2)

    def test_signs_requests_and_names_the_rest(self):
        wrong = {"number": ("d/north/gate/900", "this number"), "site": ("d/nort/gate/1", "this site"),
                 "class": ("d/north/kiosk/1", "this class"), "other": ("e/north/gate/1", "another deployment"),
                 "retired": ("d/north/gate/9", "retired"), "zero": ("d/north/gate/01", "this number"),
                 "chief": ("d/office/chief/2", "only if --class"), "host": ("gate.example", "names no endpoint"),
                 "a": ("d/north/gate/2", "name is there twice"), "b/a": ("d/north/gate/2", "name is there twice"),
                 "image": ("d/north/gate/3", "key is there twice"), "clone": ("d/north/gate/4", "key is there twice", "--use-key=in/image.key"),
                 "north/gate/5": ("d/north/gate/6", "another endpoint")}
        for file, (name, _, *more) in wrong.items():
            self.request(file, name, *more)
        self.request("good", "d/north/gate/1")
        self.request("north/gate/7", "gate.example")
        self.write("in/cut.csr", (self.dir / "in/good.csr").read_text()[:200])
        done = self.estate("--requests=in", status=3)
        said = {remark["file"]: remark["why"] for remark in done["remarks"]}
        self.assertEqual((short(done["issued"]), done["certified"], len(said)), (["north/gate/1", "north/gate/7"], 2, len(wrong) + 1))
        for file, (_, why, *_) in wrong.items():
            self.assertIn(why, said["in/%s.csr" % file])
        self.assertEqual(self.shown("out/north/gate/1", "-pubkey"), run("openssl", "pkey", "-pubout", "-in", self.path("in/good.key")).stdout)
        self.assertNotIn("gate.example", self.shown("out/north/gate/7", "-text"))
        self.assertEqual(list(self.dir.glob("out/**/*.key")), [])
        self.assertEqual(short(self.estate("--requests=in", "--class=chief", "--class=gate", status=3)["issued"]), ["office/chief/2"])
        self.estate("--requests=absent", status=6)

    def test_a_replaced_device_needs_a_revocation(self):
        self.request("old", "d/north/gate/1")
        self.estate("--requests=in")
        self.request("new", "d/north/gate/1")
        self.request("clone", "d/north/gate/2", "--use-key=in/old.key")
        self.assertEqual(self.estate("--requests=in", status=3)["issued"], [])
        self.biomatch("cert", "revoke", "pki/ca", "biomatch://d/north/gate/1")
        self.assertEqual(self.estate("--renew", status=3)["renewed"], [])
        done = self.estate("--requests=in", status=3)
        self.assertEqual((short(done["issued"]), [each["file"] for each in done["remarks"]]), (["north/gate/1"], ["in/clone.csr", "in/old.csr"]))

    def test_renews_without_private_keys(self):
        self.estate("--site=south")
        key = self.shown("out/south/gate/1", "-pubkey")
        for path in self.dir.glob("out/**/*.key"):
            path.unlink()
        self.assertEqual(short(self.estate("--renew", "--class=kiosk", "--days=900")["renewed"]), ["south/kiosk/1"])
        self.assertEqual(short(self.estate("--site=south", clock="+350d")["renewed"]), ["south/gate/1", "south/gate/2"])
        self.assertEqual(self.shown("out/south/gate/1", "-pubkey"), key)
        shutil.move(self.path("out/south/gate/1.pem"), self.path("out/south/gate/2.pem"))
        self.assertEqual(short(each["name"] for each in self.estate("--renew", status=3)["remarks"]), ["south/gate/1", "south/gate/2"])
        self.estate("--site=north", "--days=2000")
        self.assertEqual(self.shown("out/north/gate/1", "-enddate"), self.shown("pki/ca", "-enddate"))

    def test_records_what_an_interrupted_run_left(self):
        self.estate("--class=kiosk")
        record = self.files()["pki/ca.issued"]
        self.write("pki/ca.issued", "")
        self.assertEqual((self.estate("--class=kiosk")["certified"], self.files()["pki/ca.issued"]), (1, record))

    def test_single_certificates_go_by_the_estate(self):
        self.assertNotIn("warning", self.biomatch("cert", "endpoint", "pki/ca", "a", "biomatch://d/north/gate/1"))
        self.assertIn("is there twice", self.biomatch("cert", "endpoint", "pki/ca", "b", "biomatch://d/north/gate/1"))
        self.request("c", "gate.example")
        self.assertIn("does not list this number", self.biomatch("cert", "sign", "pki/ca", "in/c.csr", "c", "biomatch://d/north/gate/900"))
        self.assertEqual(short(each["name"] for each in self.estate("--dry-run", status=3)["remarks"]), ["north/gate/1", "north/gate/900"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
