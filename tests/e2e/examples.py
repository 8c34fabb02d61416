"""What the tests of docs/examples share: the same program in each language, and the same lines expected of it."""
import contextlib
import glob
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading

from harness import BUILD, ROOT, WAIT, own_port, run, wait_for
from messages import admin, cases, enrolment
from served import ADMIN, ENROLMENT, GROUP, PEOPLE, POLICY, Client, read
from shipped import Shipped, pages

EXAMPLES = os.path.join(ROOT, "docs/examples")
PROTO = os.path.join(ROOT, "proto")
MODULES = os.path.join(ROOT, "build/node/node_modules")
ADA = [os.path.join(PEOPLE, "ada", name) for name in ("01.jpg", "02.jpg")]
STRANGER = os.path.join(PEOPLE, "bea/01.jpg")
RECEIPT = r" \d+:[0-9a-f]{64}"
STAFFED = POLICY.replace("raw_scores: true", "cases: {open: [refer], keep: 1d}").replace("[admin, audit]", "[admin, audit, cases]")


class Cutter:
    """A relay that holds back what the service answers once a client has sent more than so much, and cuts when told to."""

    def __init__(self, port, most):
        self.port, self.most, self.cut = port, most, threading.Event()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = "localhost:%d" % self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                server, sent = socket.create_connection(("127.0.0.1", self.port)), []
                threading.Thread(target=self.relay, args=(client, server, sent.append), daemon=True).start()
                threading.Thread(target=self.relay, args=(server, client, lambda _: self.hold(sum(sent))),  # pylint: disable=W0640
                                 daemon=True).start()

    def hold(self, sent):
        if sent > self.most and not self.cut.is_set():
            self.cut.wait(WAIT)
            raise OSError("cut")

    @staticmethod
    def relay(source, sink, seen):
        with source, contextlib.suppress(OSError):
            while data := source.recv(65536):
                seen(len(data))
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class Language:
    """The tests of one language, to be mixed into Served; make() makes the program in a folder and gives its command."""

    environment = {}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.folder = tempfile.mkdtemp(prefix="biomatch-example-")
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.command = cls.make(cls.folder)

    def start_example(self, subject, captures, *, targets=None, purpose="gate", reference=ADA[0]):
        return subprocess.Popen(
            [*self.command, targets or "localhost:%d" % self.daemon.port, self.path("pki/ca.pem"), self.path("pki/lane"),
             purpose, "people", subject, reference, *captures], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, text=True, env={**os.environ, **self.environment})

    def expect(self, status, lines, process):
        out, err = process.communicate(timeout=WAIT)
        self.assertEqual(process.returncode, status, out + err)
        self.assertRegex(out, "\\A%s\\Z" % "".join(line + "\n" for line in lines), err)
        return out, err

    def encounters(self, subject):
        return self.lane.call(ENROLMENT + "GetSubject", enrolment.GetSubjectRequest(
            purpose="gate", gallery="people", subject_id=subject), enrolment.GetSubjectResponse).encounters

    def test_decisions(self):
        """MATCH after another picture was asked for, NO_MATCH, and a case for the officer; all of them proven."""
        created = "enrolled CREATED" + RECEIPT
        crowd = "verified REFER SEVERAL_FACES" + RECEIPT + "\none person at a time"
        out = self.expect(0, [created, crowd, "verified MATCH" + RECEIPT], self.start_example("ada", [GROUP, ADA[1]]))[0]
        out += self.expect(2, [created, "verified NO_MATCH" + RECEIPT], self.start_example("b", [STRANGER]))[0]
        out += self.expect(3, [created, crowd, "an officer decides"], self.start_example("c", [GROUP]))[0]
        refused = "enrolled REFER SEVERAL_FACES" + RECEIPT
        out += self.expect(3, [refused, "verified REFER NO_REFERENCE" + RECEIPT, "an officer decides"],
                           self.start_example("d", [ADA[1], ADA[1]], reference=GROUP))[0]
        self.assertEqual(len(self.encounters("ada")), 1)
        self.receipts(re.findall(RECEIPT, out))

    def restart(self):
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon = self.start()
        self.office = Client(self, self.daemon.port, "admin", patient=True)

    def as_officer(self, name, **fields):
        request = getattr(cases, name + "Request")(purpose="office", request_id=os.urandom(8).hex(), officer="Ho", rank=1, **fields)
        return self.office.call("/biomatch.v1.CaseService/" + name, request, getattr(cases, name + "Response"))

    def test_verdicts_arrive_after_a_restart(self):
        self.write("policy.yaml", STAFFED)
        self.write("biomatchd.yaml", self.configuration().replace("127.0.0.1:0", "127.0.0.1:%d" % own_port(self), 1))
        self.restart()
        statuses, gates = {"SAME": 0, "DIFFERENT": 2, "UNDECIDED": 3}, {}
        for finding in statuses:
            gates[finding] = self.start_example(finding, [GROUP])
            self.addCleanup(gates[finding].kill)
            self.assertIn("an officer decides\n", gates[finding].stdout)
        self.restart()
        for _ in statuses:
            case = wait_for(lambda: (found := self.as_officer("NextCase").claimed).case_id and found, "a gate to ask for its verdict")
            finding = case.subject_id
            self.as_officer("DecideCase", case_id=case.case_id, finding="CASE_FINDING_" + finding)
            self.expect(statuses[finding], [] if finding == "UNDECIDED" else ["verdict " + finding + RECEIPT], gates[finding])

    def receipts(self, found):
        done = run(BUILD + "/biomatch", "audit", "export", self.path("audit.log"), "--purpose=office",
                   *self.client_options(self.daemon.port))
        self.assertEqual(done.returncode, 0, done.stderr)
        for receipt in found:
            done = run(BUILD + "/biomatch", "audit", "prove", self.path("audit.log"), receipt.strip(),
                       "--public-key=" + self.path("audit.pem"))
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_faults_are_no_decisions(self):
        lost = self.start_example("ada", [ADA[1]], targets="localhost:1")
        err = self.expect(4, [], self.start_example("ada", [ADA[1]], purpose="spying"))[1]
        self.assertIn("fault PERMISSION_DENIED PURPOSE_UNKNOWN purpose ", err)
        err = self.expect(4, [], self.start_example("s" * 129, [ADA[1]]))[1]
        self.assertIn("fault INVALID_ARGUMENT INVALID_ARGUMENT subject_id ", err)
        self.assertIn("fault UNAVAILABLE - - ", self.expect(4, [], lost)[1])

    def test_second_address(self):
        """An address that cannot be reached is passed over."""
        targets = "localhost:1,localhost:%d" % self.daemon.port
        self.expect(0, ["enrolled CREATED" + RECEIPT, "verified MATCH" + RECEIPT],
                    self.start_example("ada", [ADA[1]], targets=targets))

    def test_answer_is_lost(self):
        """The service enrols, and the connection breaks before it can say so: one encounter, and its first receipt."""
        cutter = Cutter(self.daemon.port, os.path.getsize(ADA[0]))
        self.addCleanup(cutter.listener.close)
        process = self.start_example("ada", [ADA[1]], targets=cutter.address)
        wait_for(lambda: self.held() == 1 or process.poll() is not None, "the enrolment")
        cutter.cut.set()
        out = self.expect(0, ["enrolled CREATED" + RECEIPT, "verified MATCH" + RECEIPT], process)[0]
        self.assertEqual(len(self.encounters("ada")), 1)
        self.receipts(re.findall(RECEIPT, out))

    def held(self):
        return self.office.call(ADMIN + "GetGallery", admin.GetGalleryRequest(purpose="office", name="people"),
                                admin.GetGalleryResponse).gallery.encounters


def compiled(source: str, folder: str) -> str:
    """Builds a C program with the headers and the library as they are installed, and returns its path."""
    made("make", "-s", "-C", ROOT, "B=" + BUILD, "install-dev", "PREFIX=" + folder)
    flags = run("pkg-config", "--cflags", "--libs", "biomatch", env={**os.environ, "PKG_CONFIG_PATH": folder + "/lib/pkgconfig"})
    made("cc", "-std=gnu11", source, "-o", folder + "/program", *flags.stdout.split())
    return folder + "/program"


class Built(Language):
    """A language whose page builds the program, and runs it in the last of its blocks."""

    page = ""

    @classmethod
    def make(cls, folder):
        os.symlink(ROOT, folder + "/biomatchd")
        cls.blocks = pages.blocks(read(os.path.join(ROOT, cls.page)).decode())
        # The library is there already, in the build that is tested.
        pages.run([block.group(1) for block in cls.blocks[:-1]], folder, folder, {**os.environ, "MAKEFLAGS": "B=" + BUILD}, 4 * WAIT)
        return cls.program(folder)

    def test_page(self):
        """The page's own command, by the shipped policy."""
        service = Shipped(self.addCleanup, home=self.folder)
        service.admit()
        self.assertEqual(pages.differences(self.blocks[-1:], service.run(self.blocks[-1:])), [])


def made(*command, **options):
    done = run(*command, **options)
    if done.returncode:
        raise AssertionError("%s: %s" % (" ".join(command), done.stdout + done.stderr))


def protos(*folders):
    """The .proto files below these folders of proto/, as protoc is given them."""
    return sorted(os.path.relpath(os.path.join(PROTO, folder, name), PROTO) for folder in folders
                  for name in os.listdir(os.path.join(PROTO, folder)) if name.endswith(".proto"))


def packages(folder):
    """Builds the client packages and installs them in a folder: its PYTHONPATH, and with node_modules."""
    made(os.path.join(ROOT, "scripts/clients"), os.path.join(folder, "packages"))
    wheel, archive = (glob.glob(os.path.join(folder, "packages", pattern))[0] for pattern in ("*.whl", "*.tgz"))
    shutil.unpack_archive(wheel, folder, "zip")
    modules = os.path.join(folder, "node_modules")
    os.mkdir(modules)
    shutil.unpack_archive(archive, modules)
    os.rename(os.path.join(modules, "package"), os.path.join(modules, "biomatch"))
    for name in os.listdir(MODULES) if os.path.isdir(MODULES) else ():
        os.symlink(os.path.join(MODULES, name), os.path.join(modules, name))
    return folder


def python_program(folder):
    """The command of the example in Python, with what it imports made in a folder, to be its PYTHONPATH."""
    packages(folder)
    return [sys.executable, os.path.join(EXAMPLES, "python/traveller.py")]
