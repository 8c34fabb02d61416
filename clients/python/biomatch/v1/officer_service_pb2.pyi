from biomatch.v1 import common_pb2 as _common_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Mapping as _Mapping, Optional as _Optional, Union as _Union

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

class Officer(_message.Message):
    __slots__ = ["authenticated_by", "id", "name", "rank", "title"]
    AUTHENTICATED_BY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    TITLE_FIELD_NUMBER: _ClassVar[int]
    authenticated_by: str
    id: str
    name: str
    rank: int
    title: str
    def __init__(self, name: _Optional[str] = ..., rank: _Optional[int] = ..., authenticated_by: _Optional[str] = ..., id: _Optional[str] = ..., title: _Optional[str] = ...) -> None: ...

class OfficerSession(_message.Message):
    __slots__ = ["ends_ms", "officer"]
    ENDS_MS_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    ends_ms: int
    officer: Officer
    def __init__(self, officer: _Optional[_Union[Officer, _Mapping]] = ..., ends_ms: _Optional[int] = ...) -> None: ...

class SignInTicket(_message.Message):
    __slots__ = ["began_s", "nonce", "redirect_uri", "secret", "state"]
    BEGAN_S_FIELD_NUMBER: _ClassVar[int]
    NONCE_FIELD_NUMBER: _ClassVar[int]
    REDIRECT_URI_FIELD_NUMBER: _ClassVar[int]
    SECRET_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    began_s: int
    nonce: str
    redirect_uri: str
    secret: str
    state: str
    def __init__(self, began_s: _Optional[int] = ..., redirect_uri: _Optional[str] = ..., state: _Optional[str] = ..., nonce: _Optional[str] = ..., secret: _Optional[str] = ...) -> None: ...
