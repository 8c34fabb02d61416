"""A daemon under config/doors.yaml, with as many doors as a test needs."""
import itertools
import json
from collections.abc import Iterable
from typing import Any

import grpc
import yaml

from facefirst import Walk
from guarded import send
from harness import ROOT, Place
from messages import common
from served import Client, read

PREPARATION = {"name": "preparation", "legal_basis": "test", "classes": ["admin"], "galleries": ["*"], "priority": "kiosk",
               "operations": ["admin", "enrol", "delete", "extract", "verify"], "pictures": "files", "target_fmr": 0.001, "poor_pictures": "compare"}
OF_PICTURES = ("pad", "pad_threshold", "pad_room", "cases")
SEARCHES = {"limit": 10, "window": "10m"}  # as `pictures: unattended` implies


def doors_policy(**options: Any) -> str:
    """The shipped policy, with these changes to the purpose `door`. The further purpose `templates` is the same, but judges no pictures."""
    policy = yaml.safe_load(read(ROOT + "/config/doors.yaml"))
    door = policy["purposes"][0] | options
    templates = {"searches": SEARCHES} | {key: value for key, value in door.items() if key not in OF_PICTURES} | {"name": "templates", "pictures": "files"}
    policy["purposes"][:1] = door, templates, PREPARATION
    policy["estate"][0]["count"] = 1000
    return json.dumps(policy, indent=1)


class Doorway(Place):
    policy = doors_policy()

    def configuration(self, more: str = "") -> str:
        return str(super().configuration(more).replace("64MiB", "1GiB"))

    def setUp(self) -> None:
        super().setUp()
        self.numbers = itertools.count(1)
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/chan"), "biomatch://doors/office/admin/1", "--officer=Chan", "--rank=1")
        self.open_service()
        self.prepare("CreateGallery", name="people")

    def open_service(self) -> None:
        self.daemon = self.start()
        self.office = Client(self, self.daemon.port, "chan")

    def new_door(self) -> Client:
        number = next(self.numbers)
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/door%d" % number), "biomatch://doors/office/door/%d" % number)
        return Client(self, self.daemon.port, "door%d" % number)

    def template(self, data: bytes) -> Any:
        """Returns None if the picture is unusable."""
        try:
            return common.Probe(template=self.prepare("Extract", image={"data": data}).template)
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode.FAILED_PRECONDITION:
                raise
            return None

    def prepare(self, rpc: str, **fields: Any) -> Any:
        return send(self.office, rpc, purpose="preparation", gallery="people", **fields)


def identify(door: Client, probe: Any) -> Any:
    return send(door, "Identify", purpose="door" if probe.HasField("image") else "templates", galleries=["people"], probe=probe)


def walk(door: Client, frames: Iterable[bytes], **more: Any) -> list[Any]:
    """Shows the frames in a stream of their own, and returns its passages."""
    stream = Walk(door, purpose="door", gallery="people")
    for frame in frames:
        error = stream.show(frame, **more).error
        assert not error.reason, error
    return list(stream.end())
