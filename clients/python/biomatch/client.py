"""One service at several addresses."""
import functools
import math
import numbers
import random
import threading
import time

import grpc
from google.protobuf.message import Message

from .channels import Channels
from .details_pb2 import HealthRequest, HealthResponse
from .errors import Error, Unavailable, error_of
from .requests import build, class_of, pack
from .streams import Stream
from .v1 import (
    admin_service_pb2, analysis_service_pb2, case_service_pb2, enrolment_service_pb2, lane_service_pb2, matching_service_pb2,
    liveness_service_pb2, officer_service_pb2,
    policy_service_pb2, recovery_service_pb2)
from .v1.common_pb2 import Image, Probe

SERVICES = [module.DESCRIPTOR.services_by_name[name] for module, name in (
    (matching_service_pb2, "MatchingService"), (enrolment_service_pb2, "EnrolmentService"),
    (analysis_service_pb2, "AnalysisService"), (admin_service_pb2, "AdminService"),
    (policy_service_pb2, "PolicyService"), (case_service_pb2, "CaseService"), (lane_service_pb2, "LaneService"),
    (officer_service_pb2, "OfficerService"), (liveness_service_pb2, "LivenessService"), (recovery_service_pb2, "RecoveryService"))]
METHODS = {method.name: method for service in SERVICES for method in service.methods}
HEALTH = "/grpc.health.v1.Health/Check"
SERVING = 1
AWAIT_CASE = "/biomatch.v1.CaseService/AwaitCase"
UNDECIDED = "the case has no verdict yet"


class Client:
    """Every call of the service is a method: `client.Verify(purpose=..., gallery=..., subject_id=..., probe=...)`.

    targets   addresses "host:port", the nearest first: a list, or text with commas
    ca        path of the CAs that sign the service's certificates, PEM
    cert, key paths of this endpoint's certificate and private key, PEM
    one_try   seconds until one try is given up
    all_tries seconds until the call is given up, or a stream whose service owes a response
    return_after seconds at a later address, until the earlier ones are asked again

    A method takes the fields of its request, or the request itself, and returns the response. It raises
    biomatch.Error when nothing was decided, and TypeError or ValueError for a request that it cannot send as it is.
    Threads may share a client; make one for the whole process.
    The three files are read again when they change.
    """

    def __init__(self, targets, ca, cert, key, one_try=5.0, all_tries=15.0, return_after=10.0):
        self._targets = [target.strip() for target in (targets.split(",") if isinstance(targets, str) else targets) if target.strip()]
        if not self._targets:
            raise ValueError('targets has no address; name one as "host:port"')
        for name, seconds in ("one_try", one_try), ("all_tries", all_tries), ("return_after", return_after):
            _check_seconds(name, seconds)
        self._channels = Channels(self._targets, (ca, key, cert))
        self._chosen = {}  # the address that serves, and until when it is used, by gRPC service
        self._one_try, self._all_tries, self._return_after = one_try, all_tries, return_after
        self._lock, self._position = threading.Lock(), 0  # the last change that an answer may have shown
        for service in SERVICES:
            for method in service.methods:
                if method.name not in vars(Client):
                    setattr(self, method.name, _Method(self, method))

    def close(self):
        self._channels.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def call(self, path, request, response):
        """Repeats the request until it is answered, cannot be answered, or the time is over."""
        return self._repeat(path, request, response, self._all_tries)

    def await_verdict(self, purpose, case_id, timeout):
        """Waits until a case of this endpoint has ended, also through restarts and fail-overs.

        purpose is that of the call that returned case_id. Returns the AwaitCaseResponse; a gate opens only for the
        finding SAME. After timeout seconds, raises biomatch.Unavailable with the code DEADLINE_EXCEEDED.
        """
        _check_seconds("timeout", timeout)
        request = build(METHODS["AwaitCase"].input_type, {"purpose": purpose, "case_id": case_id}, {})
        end, last = time.monotonic() + timeout, UNDECIDED
        while (left := end - time.monotonic()) > 0:
            try:  # the call is short, so that its pauses stay short during an outage
                answer = self._repeat(AWAIT_CASE, request, case_service_pb2.AwaitCaseResponse, min(left, self._one_try))
                if answer.state not in (case_service_pb2.CASE_STATE_OPEN, case_service_pb2.CASE_STATE_CLAIMED):
                    return answer
                last, asked = UNDECIDED, 0
            except Error as error:
                if not error.retryable:
                    raise
                last, asked = str(error), error.retry_after
            time.sleep(max(0, min(max(0.2, asked), end - time.monotonic())))
        raise Unavailable(last, grpc.StatusCode.DEADLINE_EXCEEDED)

    def _repeat(self, path, request, response, limit):
        end, pause, packed = time.monotonic() + limit, 0.1, pack(request)
        elsewhere = len(self._targets) > 1  # another address may answer at once
        while True:
            try:
                return self._once(path, packed, response, end)
            except grpc.RpcError as failure:
                error = error_of(failure)
                self._note_position(failure)
                self._note_error(path, error)
                pause = max(min(pause * 2, 5), error.retry_after or 0)
                wait = pause * random.uniform(1, 1.5)  # so that a hall full of kiosks does not come back as one
                if elsewhere and not error.retry_after:
                    wait, elsewhere = 0, False
                if not error.retryable or time.monotonic() + wait > end:
                    raise self._give_up(error) from None  # whose text says all that gRPC's does
                time.sleep(wait)

    def Walk(self, frames):
        """Sends frames, each a WalkRequest or a dict of its fields, and yields every WalkResponse as it comes.

        The stream ends once frames does and all passages are answered. It is not repeated: after a biomatch.Error,
        passages without an answer get none, and the lane calls Walk again.
        """
        return _Method(self, METHODS["Walk"]).stream(frames, {})

    def BulkEnrol(self, request=None, **fields):
        """Sends an iterable of BulkEnrolRequest or dicts, as fast as the service allows, and yields every response.

        fields apply to each request. After a biomatch.Error, send again what was not answered, under ids of your own.
        One request in place of the iterable is an ordinary call, which returns one response.
        """
        method = _Method(self, METHODS["BulkEnrol"])
        return method(request, **fields) if request is None or isinstance(request, (Message, dict)) else method.stream(request, fields)

    def Backup(self, request=None, **fields):
        """Yields every BackupResponse. The backup is whole only if the loop ends without an error."""
        return _Method(self, METHODS["Backup"]).stream([request or {}], fields)

    def StreamChanges(self, request=None, **fields):
        """Yields every StreamChangesResponse, until the caller stops."""
        return _Method(self, METHODS["StreamChanges"]).stream([request or {}], fields)

    def _stream(self, path, source, response):
        with self._channels.use() as channels:
            call = channels[self._choose(channels, path, self._all_tries)].stream_stream(path, response_deserializer=response.FromString)
            with Stream(path.split("/")[2], functools.partial(call, metadata=self._seen()), source, self._all_tries) as stream:
                try:
                    while (news := stream.read()) is not None:
                        yield news
                except (grpc.RpcError, Error) as failure:
                    error = failure if isinstance(failure, Error) else error_of(failure)
                    if stream.call.done():
                        self._note_position(stream.call)
                    self._note_error(path, error)
                    raise self._give_up(error) from None
                if stream.source_error is not None:
                    raise stream.source_error
                self._note_position(stream.call)

    def _once(self, path, packed, response, end):
        with self._channels.use() as channels:
            channel = channels[self._choose(channels, path, end - time.monotonic())]
            answer, call = _unary(channel, path, packed, response, min(self._one_try, end - time.monotonic()), self._seen())
        self._note_position(call)
        return answer

    def _seen(self):
        """Another node answers once it has what this client has seen."""
        return [("biomatch-at-least", str(self._position))]

    def _note_position(self, call):
        position = dict(call.trailing_metadata() or ()).get("biomatch-position", 0)
        with self._lock:
            self._position = max(self._position, int(position))

    def _note_error(self, path, error):
        if error.retryable:
            self._chosen.pop(path.split("/")[1], None)  # ask for health again before the next call

    def _give_up(self, error):
        if error.reason == "POSITION_NOT_REACHED":
            self._position = 0  # the service may have been restored from before it
        return error

    def _choose(self, channels, path, left):
        """The address for a call that has so many seconds left."""
        service = path.split("/")[1]
        target, until = self._chosen.get(service, (None, -math.inf))
        if time.monotonic() >= until:
            if target:  # other calls stay there, and need not wait for an address that is still silent
                self._chosen[service] = target, time.monotonic() + self._return_after
            target = self._first_serving(channels, service, min(1, left / len(self._targets)))
            self._chosen[service] = target, math.inf if target == self._targets[0] else time.monotonic() + self._return_after
        return target

    def _first_serving(self, channels, service, timeout):
        """The first address whose health says that it serves."""
        for target in self._targets if len(self._targets) > 1 else ():
            try:
                if _unary(channels[target], HEALTH, pack(HealthRequest(service=service)), HealthResponse, timeout)[0].status == SERVING:
                    return target
            except grpc.RpcError:
                continue
        return self._targets[0]  # whose own error then says what is wrong


class _Method:
    """One call of the service, with the types of its messages."""

    def __init__(self, client, method):
        self._client, self._path = client, "/%s/%s" % (method.containing_service.full_name, method.name)
        self._request, self._response = method.input_type, class_of(method.output_type)
        self.__doc__ = "%s: takes the fields of %s, returns %s." % (
            method.name, method.input_type.name, method.output_type.name)

    def __call__(self, request=None, **fields):
        return self._client.call(self._path, build(self._request, request or {}, fields), self._response)

    def stream(self, requests, fields):
        source = (pack(build(self._request, request, fields)) for request in requests)
        return self._client._stream(self._path, source, self._response)  # pylint: disable=protected-access


def picture(source):
    """The probe or reference of one picture: a path, or the bytes of a file."""
    return Probe(image=Image(data=bytes(source) if isinstance(source, (bytes, bytearray, memoryview)) else _read(source)))


def _check_seconds(name, seconds):
    if not (isinstance(seconds, numbers.Real) and seconds > 0):
        raise ValueError("%s must be a number of seconds above 0, not %r" % (name, seconds))


def _unary(channel, path, packed, response, timeout, metadata=None):
    return channel.unary_unary(path, response_deserializer=response.FromString).with_call(packed, timeout, metadata)


def _read(path):
    with open(path, "rb") as file:
        return file.read()
