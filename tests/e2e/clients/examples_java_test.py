#!build/venv/bin/python3 -B
# Needs: debian-python, maven
# Build: release
"""The Java library and its examples against real daemons. All cases are in one file, so that the messages are compiled once."""
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import support  # noqa: F401
from conforming import conforms
from examples import made
from facefirst import opened, scene
from harness import FETCHED, ROOT, SFACE, WAIT, Place, run
from messages import enrolment
from scenes import Scenes
from served import ENROLMENT, POLICY, Served, picture
from shipped import Shipped, pages

PARTS = ("clients/java", "docs/examples/java", "proto", "scripts/client-java", "scripts/toolchains", "scripts/version", "LICENSE", "VERSION")
# These runs are short. They cost less without the optimising compiler, and with a heap that need not grow.
QUICK = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xms900m", "-Xmn500m", "-XX:+UseTransparentHugePages",
         "-Xlog:disable", "-XX:-PrintWarnings"]
README = pages.read("clients/java/README.md")
INSTALL, SAMPLE, PACKAGE, INSTALL_PACKAGE = pages.blocks(README)
BUILD_EXAMPLES, GATE = pages.blocks(pages.read("docs/examples/java/README.md"))
HOME = Path(tempfile.mkdtemp(prefix="biomatch-java-"))
BUILT = HOME / "biomatchd/docs/examples/java/target"
SHARING = HOME / "sharing"  # has the option for an archive of loaded classes, with which a JVM starts sooner
JAVA = ["java", *QUICK, f"@{SHARING}", "-cp", f"{HOME}/classes.zip:{HOME}/test-classes.zip:{BUILT}/dependency/*"]


def follow(*blocks, port=8443):
    """Runs blocks of a page for a user whose Maven is offline, and compares what they print."""
    commands = [block[1].replace("https://git.example.org", f"file://{HOME}/origin").replace(":8443", f":{port}") for block in blocks]
    options = " ".join(QUICK)
    maven = f"{options} -Duser.home={HOME}"
    printed = pages.run(commands, str(HOME), str(HOME), {**os.environ, "MAVEN_OPTS": maven}, 8 * WAIT,
                        before=f'java() {{ command java {options} "$@"; }}\n')
    differences = pages.differences(blocks, printed)
    assert not differences, "".join(differences)


def patient(program):
    """Lets a program wait longer, since other tests run beside it; but not for the address at which nothing ever listens."""
    time = f'java.time.Duration.ofSeconds(java.util.List.of(args).contains("Java/no-service") ? 15 : {WAIT})'
    return program.replace(")).build()", f")).oneTry({time}).allTries({time}).build()")


def setUpModule():
    """Installs the library from a git URL, and builds the examples on it."""
    unittest.addModuleCleanup(shutil.rmtree, HOME)
    shutil.copytree(ROOT + "/build/maven", HOME / ".m2/repository")
    (HOME / ".m2/settings.xml").write_text("<settings><offline>true</offline></settings>")
    git = ["git", f"--git-dir={HOME}/origin/biomatchd.git", "--work-tree=" + ROOT, "-c", "user.name=test", "-c", "user.email=test@example.org"]
    made("git", "init", "--bare", f"{HOME}/origin/biomatchd.git")
    made(*git, "add", *PARTS, cwd=ROOT)
    made(*git, "commit", "-m", "all", cwd=ROOT)
    follow(INSTALL)
    for example in BUILT.parent.glob("*.java"):
        example.write_text(patient(example.read_text()))
    follow(BUILD_EXAMPLES)
    for classes in BUILT / "classes", HOME / "biomatchd/clients/java/target/test-classes":
        shutil.make_archive(str(HOME / classes.name), "zip", classes)  # A JVM shares no classes from folders.
    SHARING.touch()


class Pages(unittest.TestCase):
    def test_from_git_and_from_the_package(self):
        service = Shipped(self.addCleanup, home=str(HOME))
        service.admit()
        service.enrol("K1234567")
        for name, text in pages.files(README).items():
            (HOME / name).parent.mkdir(parents=True, exist_ok=True)
            (HOME / name).write_text(patient(text).replace(":8443", f":{service.daemon.port}"))
        follow(SAMPLE, GATE, port=service.daemon.port)

        (HOME / "biomatchd/build").mkdir()
        (HOME / "biomatchd/build/maven").symlink_to(HOME / ".m2/repository")
        shutil.rmtree(HOME / ".m2/repository/biomatch")
        shutil.rmtree(HOME / "target")
        follow(PACKAGE, INSTALL_PACKAGE)
        version, pom = run(f"{HOME}/biomatchd/scripts/version").stdout.strip(), HOME / "pom.xml"
        pom.write_text(re.sub(r"<version>\d+\.[\d.]+<", f"<version>{version}<", pom.read_text()))
        follow(SAMPLE)
        self.assertTrue((HOME / f"target/dependency/biomatch-client-{version}.jar").exists())


class Typed(unittest.TestCase):
    def test_programs_compile(self):
        made("javac", *("-J" + option for option in QUICK), "-proc:none", "-cp", f"{BUILT}/dependency/*", "-d", f"{HOME}/typed",
             *map(str, Path(ROOT).glob("tests/e2e/support/typed/*.java")))


class Conformance(unittest.TestCase):
    def test_suite(self):
        self.assertNotRegex(conforms(self, [*JAVA, "Driver"]), "n/a +tasks")

    def test_futures(self):
        """A blocking call waits for its future, so the other cases would run the same code again."""
        self.assertNotIn("n/a", conforms(self, [*JAVA, "Driver", "futures"], only=["tasks.", "error_has_reason", "every_end_arrives"]))


class Gate(Scenes, Place):
    def programs(self):
        return {"Java": [*JAVA, "Gate"]}

    def play(self, subject):
        is_first = subject == "Java/arrival"
        if is_first:
            self.commands[subject] = [*JAVA, f"-XX:ArchiveClassesAtExit={HOME}/classes.jsa", "Gate"]
        super().play(subject)
        if is_first:
            SHARING.write_text(f"-XX:SharedArchiveFile={HOME}/classes.jsa")


class Lane(Served):
    workers = 1
    policy = POLICY + ("  - {name: walk, legal_basis: test, classes: [lane], operations: [walk], pictures: files, galleries: [people], priority: lane,\n"
                       "     target_fpir: 0.001, gallery_size: 20, max_candidates: 2, max_frames: 3, decide_within: 10m}\n")

    def frame(self, name, near, far):
        both = opened(scene((far, 60, 100), height=220))
        both.paste(opened(scene((near, 0, 0), size=(400, 400), height=400)), (500, 70))
        both.save(self.path(name), quality=90)

    def test_opens_once_and_only_for_the_person_at_the_gate(self):
        self.assertLessEqual(len(pages.read("docs/examples/java/Lane.java").splitlines()), 40)
        self.lane.enrol("ada", picture(self.ada[0]))
        # The stranger has to be recognisable in a scene, and the packs differ in that.
        stranger = self.strangers[0 if FETCHED == SFACE else 4]
        self.frame("behind.jpg", stranger, self.ada[1])
        self.frame("before.jpg", self.ada[1], stranger)
        for frames, opens in (("hall=before.jpg gate=behind.jpg", 0), ("gate=behind.jpg gate=before.jpg gate=before.jpg", 1)):
            done = run(*JAVA, "Lane", f"localhost:{self.daemon.port}", "pki/ca.pem", "pki/lane", "walk", "people", "-", *frames.split(), cwd=self.dir)
            self.assertEqual((done.returncode, re.findall("open for (.*)", done.stdout)), (0, ["ada"] * opens), done.stdout + done.stderr)
            self.assertLess({"STEP_GO_ON"}, set(re.findall(r"STEP_\w+", done.stdout)))


class Keys(Served):
    workers = 1
    MAKE = r"""
        for kind in rsa ed25519; do
            openssl genpkey -algorithm $kind -out $kind.key
            openssl req -new -key $kind.key -subj /CN=lane -CA ca.pem -CAkey ca.key -out $kind.pem -addext basicConstraints=CA:false \
                -addext extendedKeyUsage=clientAuth -addext subjectAltName=URI:biomatch://example/hall/lane/2
        done
        openssl rsa -in rsa.key -traditional -out pkcs1.key
        (openssl ecparam -name prime256v1; openssl ec -in lane.key) >sec1.key
        openssl ec -in lane.key -aes256 -passout pass:secret -out sec1-encrypted.key
        openssl pkcs8 -topk8 -in lane.key -passout pass:sécret -out encrypted.key
        pack() { openssl pkcs12 -export -in lane.pem -inkey lane.key -certfile ca.pem "$@"; }
        pack -passout pass:secret -out lane.p12
        pack -passout pass: -out open.p12
        pack -passout pass:secret -keypbe PBE-SHA1-3DES -certpbe PBE-SHA1-3DES -macalg sha1 -out windows.pfx
        pack -passout pass:secret -nokeys -out keyless.p12
        pack -passout pass:sécret -out accent.p12
        openssl pkcs12 -in open.p12 -passin pass: -nodes -out bags.pem
        (printf '\357\273\277'; cat lane.key lane.pem | sed 's/$/\r/') >notepad.pem
        openssl x509 -in lane.pem -outform der -out lane.cer
        head -n 2 lane.key >cut.key
    """
    ACCEPTED = ("rsa.pem rsa.key", "rsa.pem pkcs1.key", "ed25519.pem ed25519.key", "lane.pem sec1.key", "lane.pem sec1-encrypted.key secret",
                "lane.pem encrypted.key sécret", "lane.p12 - secret", "open.p12 -", "windows.pfx - secret", "bags.pem bags.pem",
                "notepad.pem notepad.pem", "lane.cer lane.key", "accent.p12 - sécret")
    REFUSED = {
        "lane.pem admin.key": "admin.key: the key does not fit",
        "lane.pem rsa.key": "rsa.key: the key does not fit",
        "lane.pem absent.key": "absent.key: cannot be read",
        "lane.pem cut.key": "cut.key: the private key is damaged",
        "lane.key lane.pem": "lane.key: no certificate",
        "lane.pem lane.pem": "lane.pem: no private key",
        "lane.pem encrypted.key": "password is missing or wrong",
        "lane.pem sec1-encrypted.key wrong": "password is missing or wrong",
        "lane.p12 - wrong": "lane.p12: the password is wrong",
        "keyless.p12 - secret": "keyless.p12: it has 0 keys",
        "lane.pem - secret": "not a PKCS#12 file",
    }

    def opening(self, case):
        certificate, key, *password = case.split()
        return " ".join(["open", f"localhost:{self.daemon.port}", "ca.pem", certificate, key, *[f"{WAIT}000"] * 3, *password])

    def test_files_as_people_save_them(self):
        made("sh", "-ec", self.MAKE, cwd=self.path("pki"))
        request = enrolment.GetSubjectRequest(purpose="gate", gallery="people", subject_id="ada")
        self.lane.enrol("ada", picture(self.ada[0]))
        commands = [f"{self.opening(case)}\ncall {ENROLMENT}GetSubject {request.SerializeToString().hex()}" for case in self.ACCEPTED]
        done = subprocess.run([*JAVA, "Driver"], input="\n".join([*commands, *map(self.opening, self.REFUSED)]), cwd=self.path("pki"),
                              capture_output=True, encoding="utf-8", timeout=2 * WAIT, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        lines = iter(done.stdout.splitlines())
        for case in self.ACCEPTED:
            self.assertRegex(f"{next(lines)} {next(lines)}", "^ok ok 0a03" + b"ada".hex(), case)
        for case, text in self.REFUSED.items():
            self.assertRegex(next(lines), "^refused .*" + text, case)


if __name__ == "__main__":
    unittest.main(verbosity=2)
