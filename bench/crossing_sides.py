"""The sides that bench/crossing compares: daemons with their shipped policies, and the peer."""
import contextlib
import dataclasses
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

from PIL import Image

from crossing_frames import ROOT, Traveller
from crossing_site import Endpoint, family_seconds, outcome, probe
from nation_site import output

ENDPOINTS = {"office": "immigration-headquarters/admin/1 --officer=Administrator", "counter": "lo-wu/arrival-counter/1",
             "gate": "lo-wu/echannel-departure/1", "far-gate": "lo-wu/echannel-departure/2"}
CONFIGURATION = """server: {listen: "127.0.0.1:0", wait: 1m}
ops: {listen: "127.0.0.1:0"}
store: {path: store, map_size: 4GiB}
face: {pack: "%s", program: "%s/biomatch-face", workers: %d, run: 1m%s}
log: {level: error}
"""
AT_REST = 0.0005  # the most seconds of processor time between two readings of an idle daemon


def make_keys(build: Path) -> None:
    os.mkdir("pki")
    for words in ("ca pki/ca", "server pki/ca pki/server localhost", "key store.key", "audit audit",
                  *("endpoint pki/ca pki/%s biomatch://hongkong/%s" % each for each in ENDPOINTS.items())):
        output(str(build / "biomatch"), "cert", *words.split())


class Daemon:
    """The policy is the checkout's config/hongkong.yaml, with the lines of `purposes` added. `face` continues that section of the configuration."""

    def __init__(self, stack: contextlib.ExitStack, name: str, checkout: Path, build: Path, pack: Path, purposes: str, face: str = "") -> None:
        self.name = name
        self.costs: dict[str, float] = {}  # milliseconds for each scene so far
        self.faces: dict[str, float] = {}  # templates that one call of each scene makes
        self.enrols_documents = " Document document = " in (checkout / "proto/biomatch/v1/enrolment_service.proto").read_text("utf-8")
        home = Path(tempfile.mkdtemp(dir="."))
        (home / "store").mkdir(0o700)
        shutil.copytree("pki", home / "pki")
        for file in ("store.key", "audit.key", "audit.pem"):
            shutil.copy(file, home)
        policy = (checkout / "config/hongkong.yaml").read_text("utf-8")
        (home / "policy.yaml").write_text(policy.replace("\npurposes:\n", "\npurposes:\n" + purposes), "utf-8")
        (home / "biomatchd.yaml").write_text(CONFIGURATION % (pack, build, min(os.cpu_count() or 1, 3), face), "utf-8")
        self.process = stack.enter_context(subprocess.Popen([build / "biomatchd", "--config=biomatchd.yaml", "--port-file=port"], cwd=home))
        stack.callback(self.process.terminate)
        while not (home / "port").exists():
            if self.process.poll() is not None:
                sys.exit("the daemon of %s did not start" % name)
            time.sleep(0.05)
        self.office, self.counter, self.gate, self.far_gate = (Endpoint(int((home / "port").read_bytes()), each) for each in ENDPOINTS)
        for endpoint in (self.office, self.counter, self.gate, self.far_gate):
            stack.enter_context(endpoint.channel)
            endpoint.connect()
        self.office.call("CreateGallery", purpose="administration", name="arrivals")

    def milliseconds(self) -> float:
        """Returns the processor time so far. A worker that ends during a reading would be missed, so two readings must agree."""
        before = family_seconds(self.process.pid)
        while abs((now := family_seconds(self.process.pid)) - before) > AT_REST:
            before = now
        return 1000 * now

    def enrol(self, subject: str, frames: list[bytes], **more: object) -> Any:
        answer = self.counter.call("Enrol", purpose="arrival", gallery="arrivals", subject_id=subject, reference=probe(frames), **more)
        if not answer.image_kept:
            sys.exit("%s has stored no portrait of an arrival: %s" % (self.name, outcome(answer)))
        return answer

    def arrive(self, subject: str, pictures: list[bytes]) -> list[Any]:
        """The pictures are the document's and the capture. Returns the answer of each call."""
        document, frames = probe(pictures[:1]), pictures[1:]
        if self.enrols_documents:
            return [self.enrol(subject, frames, document={"picture": document})]
        return [self.counter.call("Compare", purpose="arrival", probe=probe(frames), reference=document), self.enrol(subject, frames)]

    def depart(self, subject: str, frames: list[bytes], is_far: bool = False) -> list[Any]:
        """A gate counts the failed attempts of each face, so far faces have a gate of their own."""
        gate = self.far_gate if is_far else self.gate
        return [gate.call("Verify", purpose="departure", gallery="arrivals", subject_id=subject, probe=probe(frames))]


class Peer:
    def __init__(self, stack: contextlib.ExitStack, python: str, pack: Path) -> None:
        self.process = stack.enter_context(subprocess.Popen([python, "-B", ROOT / "bench/crossing_peer.py", pack],
                                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        assert self.process.stdout
        settings = self.process.stdout.readline().strip() or sys.exit("the peer has failed")
        print("The peer's networks, each in the fastest precision that is exact enough:", *settings.split("; "), sep="\n  ")

    def enrol(self, subject: str, frame: bytes) -> None:
        Path(subject).write_bytes(frame)
        self.depart(subject, frame)

    def depart(self, subject: str, frame: bytes) -> list[float]:
        """Returns the milliseconds, the cosine and the liveness."""
        return self.ask(subject, frame)

    def read_each(self, frame: bytes) -> list[float]:
        """Returns the milliseconds, and the number of faces that were read."""
        return self.ask("-", frame)

    def ask(self, subject: str, frame: bytes) -> list[float]:
        assert self.process.stdin and self.process.stdout
        Path("frame").write_bytes(frame)
        with Image.open("frame") as image:
            print(subject, "frame", image.height, file=self.process.stdin, flush=True)
        return [float(word) for word in self.process.stdout.readline().split()] or sys.exit("the peer has failed")


@dataclasses.dataclass
class Hall:
    build: Path
    pack: Path
    daemons: list[Daemon]  # this build, and perhaps an earlier one
    peer: Peer | None
    travellers: dict[str, Traveller]  # by their ids in the gallery "arrivals"
    clones: str | None  # the folder for real video
