"""The service's messages in Python, from the descriptors that the build makes of the .proto files."""
import os

from google.protobuf import descriptor_pb2, descriptor_pool
from google.protobuf.message_factory import GetMessageClass

from harness import ROOT

_FILES = ["biomatch/v1/common.proto", "biomatch/v1/matching_service.proto", "biomatch/v1/enrolment_service.proto",
          "biomatch/v1/analysis_service.proto", "biomatch/v1/admin_service.proto", "grpc/health/v1/health.proto",
          "grpc/reflection/v1/reflection.proto", "google/rpc/status.proto", "google/rpc/error_details.proto",
          "biomatch/v1/audit.proto", "biomatch/v1/dump.proto", "biomatch/v1/policy_service.proto",
          "biomatch/v1/case_service.proto", "biomatch/v1/officer_service.proto"]
_pool = descriptor_pool.DescriptorPool()
with open(os.path.join(ROOT, "build/gen/descriptor_set.pb"), "rb") as _file:
    for _proto in descriptor_pb2.FileDescriptorSet.FromString(_file.read()).file:
        _pool.Add(_proto)


class _Module:
    """The messages and enum values of one .proto file as attributes."""

    def __init__(self, name):
        file = _pool.FindFileByName(name)
        for message in file.message_types_by_name.values():
            setattr(self, message.name, GetMessageClass(message))
        for enum in file.enum_types_by_name.values():
            for value in enum.values:
                setattr(self, value.name, value.number)


common, matching, enrolment, analysis, admin, health = (_Module(name) for name in _FILES[:6])
audit = _Module(_FILES[9])
dump = _Module(_FILES[10])
policy = _Module(_FILES[11])
cases = _Module(_FILES[12])
officers = _Module(_FILES[13])
lanes = _Module("biomatch/v1/lane_service.proto")
liveness = _Module("biomatch/v1/liveness_service.proto")
recovery = _Module("biomatch/v1/recovery_service.proto")
node = _Module("biomatch/node/v1/node_service.proto")


def methods(*more):
    """The path, the request and the response of each RPC of biomatch.v1, by its name. `more` names further files, as "v1/liveness_service"."""
    files = [_pool.FindFileByName(name) for name in (*_FILES, "biomatch/v1/lane_service.proto") if name.startswith("biomatch/")]
    files += [_pool.FindFileByName("biomatch/%s.proto" % name) for name in more]
    return {method.name: ("/%s/%s" % (service.full_name, method.name), *map(GetMessageClass, (method.input_type, method.output_type)))
            for file in files for service in file.services_by_name.values() for method in service.methods}


class _Status:
    """google.rpc.Status with the details that the service sends."""

    reflection = _Module(_FILES[6])
    _status, _details = _Module(_FILES[7]), _Module(_FILES[8])

    def __init__(self, reason, field, retry, metadata):
        self.reason, self.field, self.retry, self.metadata = reason, field, retry, metadata

    @classmethod
    def parse(cls, data):
        reason, field, retry, metadata = "", "", 0, {}
        for detail in cls._status.Status.FromString(data).details:
            kind = detail.type_url.rsplit(".", 1)[1]
            message = getattr(cls._details, kind).FromString(detail.value)
            if kind == "ErrorInfo":
                reason, metadata = message.reason, dict(message.metadata)
            elif kind == "BadRequest":
                field = message.field_violations[0].field
            elif kind == "RetryInfo":
                retry = message.retry_delay.seconds + message.retry_delay.nanos / 1e9
        return cls(reason, field, retry, metadata)


rpc_status = _Status
