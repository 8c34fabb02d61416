"""One service at several addresses."""
import random
import threading
import time
import uuid

import grpc
from google.protobuf import message_factory

from .channels import Channels
from .details_pb2 import HealthRequest, HealthResponse
from .errors import error_of
from .v1 import (
    admin_service_pb2, analysis_service_pb2, case_service_pb2, enrolment_service_pb2, lane_service_pb2, matching_service_pb2,
    officer_service_pb2,
    policy_service_pb2)
from .v1.common_pb2 import Image, Probe

SERVICES = [module.DESCRIPTOR.services_by_name[name] for module, name in (
    (matching_service_pb2, "MatchingService"), (enrolment_service_pb2, "EnrolmentService"),
    (analysis_service_pb2, "AnalysisService"), (admin_service_pb2, "AdminService"),
    (policy_service_pb2, "PolicyService"), (case_service_pb2, "CaseService"), (lane_service_pb2, "LaneService"),
    (officer_service_pb2, "OfficerService"))]
HEALTH = "/grpc.health.v1.Health/Check"
SERVING = 1


class Client:
    """Every call of the service is a method: `client.Verify(purpose=..., gallery=..., subject_id=..., probe=...)`.

    targets   addresses "host:port", the nearest first: a list, or text with commas
    ca        path of the CAs that sign the service's certificates, PEM
    cert, key paths of this endpoint's certificate and private key, PEM
    one_try   seconds until one try is given up
    all_tries seconds until the call is given up

    A method takes the fields of its request, or the request itself, and returns the response. It raises
    biomatch.Error when nothing was decided. Threads may share a client; make one for the whole process.
    The three files are read again when they change.
    """

    def __init__(self, targets, ca, cert, key, one_try=5.0, all_tries=15.0):
        self._targets = targets.split(",") if isinstance(targets, str) else list(targets)
        self._channels = Channels(self._targets, (ca, key, cert))
        self._chosen = {}  # the address that serves, by gRPC service
        self._one_try, self._all_tries = one_try, all_tries
        self._lock, self._position = threading.Lock(), 0  # the last change that an answer may have shown
        for service in SERVICES:
            for method in service.methods:
                if method.name != "Walk":
                    setattr(self, method.name, _Method(self, method))

    def close(self):
        self._channels.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def call(self, path, request, response):
        """Repeats the request until it is answered, cannot be answered, or the time is over."""
        end, pause = time.monotonic() + self._all_tries, 0.2
        elsewhere = len(self._targets) > 1  # another address may answer at once
        while True:
            try:
                return self._once(path, request, response, min(self._one_try, end - time.monotonic()))
            except grpc.RpcError as failure:
                error = error_of(failure)
                pause = max(min(pause * 2, 5), error.retry_after or 0)
                wait = pause * random.uniform(1, 1.5)  # so that a hall full of kiosks does not come back as one
                if elsewhere and not error.retry_after:
                    wait, elsewhere = 0, False
                if not error.retryable or time.monotonic() + wait > end:
                    if error.reason == "POSITION_NOT_REACHED":
                        self._position = 0  # the service may have been restored from before it
                    raise error from None  # whose text says all that gRPC's does
                time.sleep(wait)

    def Walk(self, frames):
        """Sends frames, each a WalkRequest or a dict of its fields, and yields every WalkResponse as it comes.

        The stream ends once frames does and all passages are answered. It is not repeated: after a biomatch.Error,
        passages without an answer get none, and the lane calls Walk again.
        """
        service, request = "biomatch.v1.LaneService", lane_service_pb2.WalkRequest
        self._channels.renew(self._all_tries)
        walk = self._channels[self._choose(service)].stream_stream(
            "/%s/Walk" % service, request_serializer=request.SerializeToString,
            response_deserializer=lane_service_pb2.WalkResponse.FromString)
        news = walk((request(**frame) if isinstance(frame, dict) else frame for frame in frames))
        try:
            yield from news
        except grpc.RpcError as failure:
            raise error_of(failure) from None
        finally:
            news.cancel()

    def _once(self, path, request, response, timeout):
        service = path.split("/")[1]
        self._channels.renew(self._all_tries)
        target = self._chosen.get(service) or self._choose(service)
        try:
            # Another node answers once it has what this client has seen.
            seen = [("biomatch-at-least", str(self._position))]
            answer, call = _unary(self._channels[target], path, request, response, timeout, seen)
            self._note_position(dict(call.trailing_metadata() or ()).get("biomatch-position", 0))
            self._chosen[service] = target
            return answer
        except grpc.RpcError:
            self._chosen.pop(service, None)  # ask for health again before the next call
            raise

    def _note_position(self, position):
        with self._lock:
            self._position = max(self._position, int(position))

    def _choose(self, service):
        """The first address whose health says that it serves."""
        for target in self._targets if len(self._targets) > 1 else ():
            try:
                if _unary(self._channels[target], HEALTH, HealthRequest(service=service), HealthResponse, 1)[0].status == SERVING:
                    return target
            except grpc.RpcError:
                continue
        return self._targets[0]  # whose own error then says what is wrong


class _Method:
    """One call of the service, with the types of its messages."""

    def __init__(self, client, method):
        self._client, self._path = client, "/%s/%s" % (method.containing_service.full_name, method.name)
        self._request, self._response = _class_of(method.input_type), _class_of(method.output_type)
        self.__doc__ = "%s: takes the fields of %s, returns %s." % (
            method.name, method.input_type.name, method.output_type.name)

    def __call__(self, request=None, **fields):
        request = request or self._request(**fields)
        # A write without a name gets one here, so that its repeats cannot write twice.
        if "request_id" in request.DESCRIPTOR.fields_by_name and not request.request_id:
            request.request_id = str(uuid.uuid4())
        return self._client.call(self._path, request, self._response)


def picture(source):
    """The probe or reference of one picture: a path, or the bytes of a file."""
    return Probe(image=Image(data=source if isinstance(source, bytes) else _read(source)))


def _class_of(descriptor):
    # Where protobuf is older than 4.22, the class is the descriptor's own.
    factory = getattr(message_factory, "GetMessageClass", None)
    return factory(descriptor) if factory else descriptor._concrete_class  # pylint: disable=protected-access


def _unary(channel, path, request, response, timeout, metadata=None):
    return channel.unary_unary(path, request_serializer=type(request).SerializeToString,
                               response_deserializer=response.FromString).with_call(request, timeout, metadata)


def _read(path):
    with open(path, "rb") as file:
        return file.read()
