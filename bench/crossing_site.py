"""What the benchmarks with real frames share: a new pack, an endpoint's calls, and the processor time of a daemon with its workers."""
import contextlib
import os
import sys
import uuid
from pathlib import Path
from typing import Any

import grpc

from crossing_frames import DATA, ROOT
from nation_site import output, processor_seconds

sys.path.insert(0, str(ROOT / "clients/python"))
from biomatch.v1 import admin_service_pb2, common_pb2, enrolment_service_pb2, matching_service_pb2  # noqa: E402

METHODS = {method.name: (module, "/%s/%s" % (service.full_name, method.name))
           for module in (admin_service_pb2, enrolment_service_pb2, matching_service_pb2)
           for service in module.DESCRIPTOR.services_by_name.values() for method in service.methods}
TIMEOUT = 120  # seconds


def install_pack(build: Path, pack: Path, folder: Path) -> Path:
    """Returns the pack as `biomatch packs` installs it. That has three liveness networks if BIOMATCH_DATA has Minivision's weights."""
    if (pack / "liveness.yaml").exists():
        return pack
    (folder / "source").mkdir()
    for source in filter(Path.exists, (pack, DATA / "models/minivision")):
        (folder / "source" / source.name).symlink_to(source)
    return Path(output(str(build / "biomatch"), "packs", "sface", "--source=%s/source" % folder, "--into=%s" % folder).strip())


def family_seconds(pid: int) -> float:
    """Returns the processor time of a daemon and of its children, whether these run or have ended."""
    seconds = processor_seconds(pid)
    for path in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):
            fields = (path / "stat").read_bytes().rsplit(b")", 1)[1].split()
            if int(fields[1]) == pid:
                seconds += processor_seconds(int(path.name))
            elif int(path.name) == pid:
                seconds += (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
    return seconds


def probe(pictures: list[bytes]) -> dict[str, Any]:
    images: list[dict[str, Any]] = [{"image": {"data": data}} for data in pictures]
    return images[0] if len(images) == 1 else {"frames": {"frames": images}}


def outcome(answer: Any) -> str:
    """Returns the reason of an answer, or else its decision."""
    if answer.reason:
        return common_pb2.Reason.Name(answer.reason).removeprefix("REASON_")
    if hasattr(answer, "decision"):
        return common_pb2.Decision.Name(answer.decision).removeprefix("DECISION_")
    return enrolment_service_pb2.EnrolOutcome.Name(answer.outcome).removeprefix("ENROL_OUTCOME_")


class Endpoint:
    """A connection with the certificate pki/NAME. It repeats no call, so that every refusal is counted."""

    def __init__(self, port: int, name: str) -> None:
        files = [Path("pki", file).read_bytes() for file in ("ca.pem", name + ".key", name + ".pem")]
        self.sent = 0  # bytes of requests
        self.channel = grpc.secure_channel("127.0.0.1:%d" % port, grpc.ssl_channel_credentials(*files),
                                           [("grpc.ssl_target_name_override", "localhost"), ("grpc.enable_http_proxy", 0),
                                            ("grpc.max_reconnect_backoff_ms", 1000)])

    def connect(self) -> None:
        self.channel.unary_unary("/grpc.health.v1.Health/Check")(b"", timeout=TIMEOUT, wait_for_ready=True)

    def call(self, method: str, **fields: object) -> Any:
        module, path = METHODS[method]
        request, response = getattr(module, method + "Request"), getattr(module, method + "Response")
        if "request_id" in request.DESCRIPTOR.fields_by_name:
            fields["request_id"] = str(uuid.uuid4())
        body = request(**fields).SerializeToString()
        self.sent += len(body)
        return response.FromString(self.channel.unary_unary(path)(body, timeout=TIMEOUT))
