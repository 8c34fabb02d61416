from biomatch.v1 import common_pb2 as _common_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class BeginSignInRequest(_message.Message):
    __slots__ = ["redirect_uri"]
    REDIRECT_URI_FIELD_NUMBER: _ClassVar[int]
    redirect_uri: str
    def __init__(self, redirect_uri: _Optional[str] = ...) -> None: ...

class BeginSignInResponse(_message.Message):
    __slots__ = ["interval_s", "ticket", "url", "user_code"]
    INTERVAL_S_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    USER_CODE_FIELD_NUMBER: _ClassVar[int]
    interval_s: int
    ticket: str
    url: str
    user_code: str
    def __init__(self, url: _Optional[str] = ..., ticket: _Optional[str] = ..., user_code: _Optional[str] = ..., interval_s: _Optional[int] = ...) -> None: ...

class EndSignInRequest(_message.Message):
    __slots__ = ["purpose", "request_id", "session", "signed_out"]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SIGNED_OUT_FIELD_NUMBER: _ClassVar[int]
    purpose: str
    request_id: str
    session: str
    signed_out: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., signed_out: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class EndSignInResponse(_message.Message):
    __slots__ = ["receipt"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    def __init__(self, receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class FinishSignInRequest(_message.Message):
    __slots__ = ["code", "state", "ticket"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    code: str
    state: str
    ticket: str
    def __init__(self, ticket: _Optional[str] = ..., code: _Optional[str] = ..., state: _Optional[str] = ...) -> None: ...

class FinishSignInResponse(_message.Message):
    __slots__ = ["ends_at", "officer", "receipt", "session"]
    ENDS_AT_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    ends_at: _timestamp_pb2.Timestamp
    officer: Officer
    receipt: _common_pb2.Receipt
    session: str
    def __init__(self, session: _Optional[str] = ..., officer: _Optional[_Union[Officer, _Mapping]] = ..., ends_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class GetOfficerRequest(_message.Message):
    __slots__ = ["purpose", "session"]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    purpose: str
    session: str
    def __init__(self, purpose: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class GetOfficerResponse(_message.Message):
    __slots__ = ["accepts_stated", "has_provider", "officer", "refusal"]
    ACCEPTS_STATED_FIELD_NUMBER: _ClassVar[int]
    HAS_PROVIDER_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    REFUSAL_FIELD_NUMBER: _ClassVar[int]
    accepts_stated: bool
    has_provider: bool
    officer: Officer
    refusal: str
    def __init__(self, officer: _Optional[_Union[Officer, _Mapping]] = ..., refusal: _Optional[str] = ..., accepts_stated: bool = ..., has_provider: bool = ...) -> None: ...

class ListRightsRequest(_message.Message):
    __slots__ = ["purposes"]
    PURPOSES_FIELD_NUMBER: _ClassVar[int]
    purposes: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, purposes: _Optional[_Iterable[str]] = ...) -> None: ...

class ListRightsResponse(_message.Message):
    __slots__ = ["rights", "site"]
    RIGHTS_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    rights: _containers.RepeatedCompositeFieldContainer[PurposeRights]
    site: str
    def __init__(self, rights: _Optional[_Iterable[_Union[PurposeRights, _Mapping]]] = ..., site: _Optional[str] = ...) -> None: ...

class Officer(_message.Message):
    __slots__ = ["authenticated_by", "id", "name", "rank", "staff_id", "title"]
    AUTHENTICATED_BY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    STAFF_ID_FIELD_NUMBER: _ClassVar[int]
    TITLE_FIELD_NUMBER: _ClassVar[int]
    authenticated_by: str
    id: str
    name: str
    rank: int
    staff_id: str
    title: str
    def __init__(self, name: _Optional[str] = ..., rank: _Optional[int] = ..., authenticated_by: _Optional[str] = ..., id: _Optional[str] = ..., title: _Optional[str] = ..., staff_id: _Optional[str] = ...) -> None: ...

class OfficerSession(_message.Message):
    __slots__ = ["endings", "ends_ms", "officer", "sign_out_url"]
    ENDINGS_FIELD_NUMBER: _ClassVar[int]
    ENDS_MS_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    SIGN_OUT_URL_FIELD_NUMBER: _ClassVar[int]
    endings: int
    ends_ms: int
    officer: Officer
    sign_out_url: str
    def __init__(self, officer: _Optional[_Union[Officer, _Mapping]] = ..., ends_ms: _Optional[int] = ..., endings: _Optional[int] = ..., sign_out_url: _Optional[str] = ...) -> None: ...

class PurposeRights(_message.Message):
    __slots__ = ["galleries", "operations", "purpose", "senior_rank"]
    GALLERIES_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SENIOR_RANK_FIELD_NUMBER: _ClassVar[int]
    galleries: _containers.RepeatedScalarFieldContainer[str]
    operations: _containers.RepeatedScalarFieldContainer[str]
    purpose: str
    senior_rank: int
    def __init__(self, purpose: _Optional[str] = ..., operations: _Optional[_Iterable[str]] = ..., galleries: _Optional[_Iterable[str]] = ..., senior_rank: _Optional[int] = ...) -> None: ...

class SignInTicket(_message.Message):
    __slots__ = ["began_s", "device_verifier", "nonce", "redirect_uri", "secret", "state"]
    BEGAN_S_FIELD_NUMBER: _ClassVar[int]
    DEVICE_VERIFIER_FIELD_NUMBER: _ClassVar[int]
    NONCE_FIELD_NUMBER: _ClassVar[int]
    REDIRECT_URI_FIELD_NUMBER: _ClassVar[int]
    SECRET_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    began_s: int
    device_verifier: str
    nonce: str
    redirect_uri: str
    secret: str
    state: str
    def __init__(self, began_s: _Optional[int] = ..., redirect_uri: _Optional[str] = ..., state: _Optional[str] = ..., nonce: _Optional[str] = ..., secret: _Optional[str] = ..., device_verifier: _Optional[str] = ...) -> None: ...

class SignOutRequest(_message.Message):
    __slots__ = ["session"]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    session: str
    def __init__(self, session: _Optional[str] = ...) -> None: ...

class SignOutResponse(_message.Message):
    __slots__ = ["receipt", "url", "warning"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    url: str
    warning: str
    def __init__(self, url: _Optional[str] = ..., warning: _Optional[str] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...
