from biomatch.v1 import common_pb2 as _common_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
POLICY_STATE_IN_FORCE: PolicyState
POLICY_STATE_OVERTAKEN: PolicyState
POLICY_STATE_PROPOSED: PolicyState
POLICY_STATE_REPLACED: PolicyState
POLICY_STATE_SCHEDULED: PolicyState
POLICY_STATE_UNSPECIFIED: PolicyState

class ApprovePolicyRequest(_message.Message):
    __slots__ = ["number", "officer", "purpose", "request_id", "session"]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    number: int
    officer: str
    purpose: str
    request_id: str
    session: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., officer: _Optional[str] = ..., number: _Optional[int] = ..., session: _Optional[str] = ...) -> None: ...

class ApprovePolicyResponse(_message.Message):
    __slots__ = ["receipt", "version"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    version: PolicyVersion
    def __init__(self, version: _Optional[_Union[PolicyVersion, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class GetPolicyRequest(_message.Message):
    __slots__ = ["number", "purpose"]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    number: int
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., number: _Optional[int] = ...) -> None: ...

class GetPolicyResponse(_message.Message):
    __slots__ = ["difference", "policy", "purposes", "receipt", "version"]
    DIFFERENCE_FIELD_NUMBER: _ClassVar[int]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    PURPOSES_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    difference: str
    policy: str
    purposes: _containers.RepeatedCompositeFieldContainer[PolicyPurpose]
    receipt: _common_pb2.Receipt
    version: PolicyVersion
    def __init__(self, version: _Optional[_Union[PolicyVersion, _Mapping]] = ..., policy: _Optional[str] = ..., difference: _Optional[str] = ..., purposes: _Optional[_Iterable[_Union[PolicyPurpose, _Mapping]]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ListPoliciesRequest(_message.Message):
    __slots__ = ["purpose"]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    purpose: str
    def __init__(self, purpose: _Optional[str] = ...) -> None: ...

class ListPoliciesResponse(_message.Message):
    __slots__ = ["receipt", "versions"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    VERSIONS_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    versions: _containers.RepeatedCompositeFieldContainer[PolicyVersion]
    def __init__(self, versions: _Optional[_Iterable[_Union[PolicyVersion, _Mapping]]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class PolicyPurpose(_message.Message):
    __slots__ = ["legal_basis", "name", "settings"]
    LEGAL_BASIS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    legal_basis: str
    name: str
    settings: str
    def __init__(self, name: _Optional[str] = ..., legal_basis: _Optional[str] = ..., settings: _Optional[str] = ...) -> None: ...

class PolicyVersion(_message.Message):
    __slots__ = ["active_from", "approved_at", "approved_by", "approver", "compared_with", "number", "proposed_at", "proposed_by", "proposer", "proposer_id", "proposer_key", "state", "version"]
    ACTIVE_FROM_FIELD_NUMBER: _ClassVar[int]
    APPROVED_AT_FIELD_NUMBER: _ClassVar[int]
    APPROVED_BY_FIELD_NUMBER: _ClassVar[int]
    APPROVER_FIELD_NUMBER: _ClassVar[int]
    COMPARED_WITH_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PROPOSED_AT_FIELD_NUMBER: _ClassVar[int]
    PROPOSED_BY_FIELD_NUMBER: _ClassVar[int]
    PROPOSER_FIELD_NUMBER: _ClassVar[int]
    PROPOSER_ID_FIELD_NUMBER: _ClassVar[int]
    PROPOSER_KEY_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    active_from: _timestamp_pb2.Timestamp
    approved_at: _timestamp_pb2.Timestamp
    approved_by: str
    approver: str
    compared_with: int
    number: int
    proposed_at: _timestamp_pb2.Timestamp
    proposed_by: str
    proposer: str
    proposer_id: str
    proposer_key: str
    state: PolicyState
    version: str
    def __init__(self, number: _Optional[int] = ..., version: _Optional[str] = ..., state: _Optional[_Union[PolicyState, str]] = ..., proposed_by: _Optional[str] = ..., proposer: _Optional[str] = ..., proposed_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., approved_by: _Optional[str] = ..., approver: _Optional[str] = ..., approved_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., active_from: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., compared_with: _Optional[int] = ..., proposer_id: _Optional[str] = ..., proposer_key: _Optional[str] = ...) -> None: ...

class ProposePolicyRequest(_message.Message):
    __slots__ = ["active_from", "earlier", "officer", "policy", "purpose", "request_id", "session"]
    ACTIVE_FROM_FIELD_NUMBER: _ClassVar[int]
    EARLIER_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    active_from: _timestamp_pb2.Timestamp
    earlier: int
    officer: str
    policy: str
    purpose: str
    request_id: str
    session: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., officer: _Optional[str] = ..., policy: _Optional[str] = ..., earlier: _Optional[int] = ..., active_from: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., session: _Optional[str] = ...) -> None: ...

class ProposePolicyResponse(_message.Message):
    __slots__ = ["difference", "receipt", "version"]
    DIFFERENCE_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    difference: str
    receipt: _common_pb2.Receipt
    version: PolicyVersion
    def __init__(self, version: _Optional[_Union[PolicyVersion, _Mapping]] = ..., difference: _Optional[str] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class PolicyState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
