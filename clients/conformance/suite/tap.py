"""A gRPC proxy in front of a daemon. It records what a client sends, and disturbs calls as a case plans."""
from __future__ import annotations

import dataclasses
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable, Iterator

import grpc
from biomatch.details_pb2 import HealthRequest, HealthResponse

from .messages import DETAILS, Fault
from .office import UNLIMITED, Office

HEALTH = "/grpc.health.v1.Health/Check"
TRIAL = "/biomatch.v1.OfficerService/ListRights"
NOT_SERVING = 2


@dataclasses.dataclass
class Plan:
    """What happens to one call. By default it passes unchanged."""

    fault: Fault | None = None  # it fails so, and does not reach the daemon
    mute: bool = False  # the daemon's responses are lost
    hang: bool = False  # it does not end until the client ends it
    position: int = 0  # its trailer, as a node of a cluster would send it
    rewrite: Callable[[bytes], bytes] = bytes  # sees each response, and may hold it back


class Record:
    """What a client has sent in one call."""

    def __init__(self, context: grpc.ServicerContext) -> None:
        self.began, self.deadline = time.monotonic(), context.time_remaining() or 0
        self.position = int(dict(context.invocation_metadata()).get("biomatch-at-least", 0))
        self.certificate: bytes = context.auth_context()["x509_pem_cert"][0]
        self.port = int(context.peer().rpartition(":")[2])
        self.requests: list[bytes] = []
        self.responses: list[bytes] = []
        self.ended = threading.Event()
        if not context.add_callback(self.ended.set):
            self.ended.set()


class Tap(grpc.GenericRpcHandler):
    def __init__(self, office: Office, plans: list[Plan]) -> None:
        self._office, self.plans = office, plans
        self.calls: list[Record] = []
        self.asked: list[str] = []  # the services whose health was asked
        self.not_serving: set[str] = set()
        self.frozen = False
        self.strangers: dict[bytes, Fault] = {}  # the calls with these certificates fail so, and are not recorded
        self.last_resort = ""  # the reason in the trailer of every answer
        # This socket keeps the port from other programs while the tap is stopped.
        self._holder = socket.socket()
        self._holder.bind(("127.0.0.1", 0))
        self._holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        self.port = self._holder.getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"
        self.start()

    def start(self, client_ca: str = "ca.pem") -> None:
        read = self._office.read
        self._server = grpc.server(ThreadPoolExecutor(16), [self], options=[*UNLIMITED, ("grpc.http2.max_ping_strikes", 0)])
        self._server.add_secure_port(self.address, grpc.ssl_server_credentials(
            [(read("server.key"), read("server.pem"))], read(client_ca), require_client_auth=True))
        self._server.start()

    def stop(self) -> None:
        self._server.stop(None).wait()

    def close(self) -> None:
        self.stop()
        self._holder.close()

    def is_connected(self, call: Record) -> bool:
        """Whether the connection of this call is still established."""
        rows = (line.split() for table in Path("/proc/net").glob("tcp*") for line in table.read_text().splitlines())
        return any((row[1][-4:], row[2][-4:], row[3]) == (f"{self.port:04X}", f"{call.port:04X}", "01") for row in rows)

    def service(self, details: grpc.HandlerCallDetails) -> grpc.RpcMethodHandler:
        # On the wire, every kind of call is a pair of streams.
        return grpc.stream_stream_rpc_method_handler(lambda requests, context: self._serve(details.method, requests, context))

    def _serve(self, path: str, requests: Iterator[bytes], context: grpc.ServicerContext) -> Iterator[bytes]:
        record = Record(context)
        first = next(requests, None)
        if first is None:
            return
        record.requests.append(first)
        plan = self._plan(path, record)
        fault = plan.fault
        if not fault:
            try:
                yield from self._forward(path, requests, context, record, plan)
            except grpc.RpcError as failure:
                fault = Fault.of(failure)
        if plan.hang:
            record.ended.wait()
        trailers = {DETAILS: fault and fault.details, "biomatch-position": plan.position and str(plan.position),
                    "biomatch-last-resort": self.last_resort}
        context.set_trailing_metadata([(name, value) for name, value in trailers.items() if value])
        if fault:
            context.abort(fault.code, fault.text)

    def _plan(self, path: str, record: Record) -> Plan:
        if path != HEALTH and record.certificate in self.strangers:
            return Plan(self.strangers[record.certificate])
        if path not in (HEALTH, TRIAL):
            self.calls.append(record)
            if self.plans:
                return self.plans.pop(0)
        elif path == HEALTH:
            service = HealthRequest.FromString(record.requests[0]).service
            self.asked.append(service)
            if service in self.not_serving:
                return Plan(rewrite=lambda _: HealthResponse(status=NOT_SERVING).SerializeToString())
        return Plan(mute=self.frozen, hang=self.frozen)

    def _forward(self, path: str, rest: Iterator[bytes], context: grpc.ServicerContext, record: Record, plan: Plan) -> Iterator[bytes]:
        def requests() -> Iterator[bytes]:
            yield record.requests[0]
            try:
                for request in rest:
                    record.requests.append(request)
                    yield request
            except grpc.RpcError:
                return  # the client has cancelled

        call = self._office.daemon.channel.stream_stream(path)(requests())
        if not context.add_callback(call.cancel):
            call.cancel()
        for response in map(plan.rewrite, call):
            record.responses.append(response)
            if not plan.mute:
                yield response
