"""What the tests of docs/examples share: how the programs are built and called. scenes.py has what they play."""
import atexit
import contextlib
import functools
import glob
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading

from harness import BUILD, ROOT, WAIT, run
from served import PEOPLE
from shipped import Shipped, pages

EXAMPLES = os.path.join(ROOT, "docs/examples")
PROTO = os.path.join(ROOT, "proto")
MODULES = os.path.join(ROOT, "build/node/node_modules")
ADA = [os.path.join(PEOPLE, "ada", name) for name in ("01.jpg", "02.jpg")]
STRANGER = os.path.join(PEOPLE, "bea/01.jpg")
RECEIPT = r" \d+:[0-9a-f]{64}"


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


def scratch() -> str:
    """Returns a new folder, which lasts until the test ends."""
    folder = tempfile.mkdtemp(prefix="biomatch-example-")
    atexit.register(shutil.rmtree, folder)
    return folder


@functools.cache
def installed_library() -> list[str]:
    """Installs the C library and its headers, and returns the compiler's options."""
    folder = scratch()
    made("make", "-s", "-C", ROOT, "B=" + BUILD, "install-dev", "PREFIX=" + folder)
    return run("pkg-config", "--cflags", "--libs", "biomatch", env={**os.environ, "PKG_CONFIG_PATH": folder + "/lib/pkgconfig"}).stdout.split()


def compiled(source: str) -> str:
    """Builds a C program with the installed library, and returns its path."""
    program = scratch() + "/program"
    made("cc", "-std=gnu11", source, "-o", program, *installed_library())
    return program


class Built:
    """A language whose page builds the program, and runs it in the last of its blocks."""

    page = ""

    @classmethod
    def setUpClass(cls):
        cls.folder = scratch()
        os.symlink(ROOT, cls.folder + "/biomatchd")
        cls.blocks = pages.blocks(pages.read(cls.page))
        # The library is there already, in the build that is tested.
        pages.run([block.group(1) for block in cls.blocks[:-1]], cls.folder, cls.folder, {**os.environ, "MAKEFLAGS": "B=" + BUILD}, 4 * WAIT)

    def programs(self):
        return {type(self).__name__: [self.folder + "/gate"]}

    def test_page(self):
        """The page's own command, by the shipped policy."""
        self.service = Shipped(self.addCleanup, home=self.folder)
        self.service.admit()
        self.assertEqual(pages.differences(self.blocks[-1:], self.service.run(self.blocks[-1:])), [])


def made(*command, **options):
    done = run(*command, **options)
    if done.returncode:
        raise AssertionError("%s: %s" % (" ".join(command), done.stdout + done.stderr))


def protos(*folders):
    """The .proto files below these folders of proto/, as protoc is given them."""
    return sorted(os.path.relpath(os.path.join(PROTO, folder, name), PROTO) for folder in folders
                  for name in os.listdir(os.path.join(PROTO, folder)) if name.endswith(".proto"))


@functools.cache
def packages():
    """Builds and installs the client packages. Returns their folder, which is a PYTHONPATH and has node_modules."""
    folder = scratch()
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


def start_gate(place, ports, purpose, subject, document, *captures):
    """Starts the example in Python, as the endpoint `lane` of a Served. With the document "-" it verifies, and otherwise it enrols."""
    process = place.enterContext(subprocess.Popen(
        [sys.executable, "-B", EXAMPLES + "/python/gate.py", ",".join("localhost:%d" % port for port in ports), place.path("pki/ca.pem"),
         place.path("pki/lane"), purpose, "people", subject, "1990-05-17", document, *captures],
        stdout=subprocess.PIPE, text=True, env={**os.environ, "PYTHONPATH": ROOT + "/clients/python"}))
    place.addCleanup(process.kill)
    return process
