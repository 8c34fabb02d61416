from biomatch.v1 import common_pb2 as _common_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

CASE_FINDING_DIFFERENT: CaseFinding
CASE_FINDING_ENROL: CaseFinding
CASE_FINDING_SAME: CaseFinding
CASE_FINDING_TURNED_AWAY: CaseFinding
CASE_FINDING_UNDECIDED: CaseFinding
CASE_FINDING_UNSPECIFIED: CaseFinding
CASE_PICTURE_CAPTURE: CasePicture
CASE_PICTURE_ON_FILE: CasePicture
CASE_PICTURE_PHOTOGRAPH: CasePicture
CASE_PICTURE_UNSPECIFIED: CasePicture
CASE_STATE_CLAIMED: CaseState
CASE_STATE_CLOSED: CaseState
CASE_STATE_DECIDED: CaseState
CASE_STATE_EXPIRED: CaseState
CASE_STATE_OPEN: CaseState
CASE_STATE_UNSPECIFIED: CaseState
DESCRIPTOR: _descriptor.FileDescriptor

class Case(_message.Message):
    __slots__ = ["candidates", "case_id", "claimed_at", "claimed_until", "closed_at", "decide_by", "decided_at", "endpoint", "face", "finding", "gallery", "has_image", "has_photograph", "is_application", "min_rank", "nobody_on_file", "note", "officer", "opened_at", "opened_for", "rank", "reason", "state", "subject_id", "trial"]
    CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    CLAIMED_AT_FIELD_NUMBER: _ClassVar[int]
    CLAIMED_UNTIL_FIELD_NUMBER: _ClassVar[int]
    CLOSED_AT_FIELD_NUMBER: _ClassVar[int]
    DECIDED_AT_FIELD_NUMBER: _ClassVar[int]
    DECIDE_BY_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    FACE_FIELD_NUMBER: _ClassVar[int]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    HAS_IMAGE_FIELD_NUMBER: _ClassVar[int]
    HAS_PHOTOGRAPH_FIELD_NUMBER: _ClassVar[int]
    IS_APPLICATION_FIELD_NUMBER: _ClassVar[int]
    MIN_RANK_FIELD_NUMBER: _ClassVar[int]
    NOBODY_ON_FILE_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    OPENED_AT_FIELD_NUMBER: _ClassVar[int]
    OPENED_FOR_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    TRIAL_FIELD_NUMBER: _ClassVar[int]
    candidates: _containers.RepeatedScalarFieldContainer[str]
    case_id: str
    claimed_at: str
    claimed_until: _timestamp_pb2.Timestamp
    closed_at: _timestamp_pb2.Timestamp
    decide_by: _timestamp_pb2.Timestamp
    decided_at: _timestamp_pb2.Timestamp
    endpoint: str
    face: bytes
    finding: CaseFinding
    gallery: str
    has_image: bool
    has_photograph: bool
    is_application: bool
    min_rank: int
    nobody_on_file: bool
    note: str
    officer: str
    opened_at: _timestamp_pb2.Timestamp
    opened_for: str
    rank: int
    reason: _common_pb2.Reason
    state: CaseState
    subject_id: str
    trial: bytes
    def __init__(self, case_id: _Optional[str] = ..., state: _Optional[_Union[CaseState, str]] = ..., opened_for: _Optional[str] = ..., endpoint: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., reason: _Optional[_Union[_common_pb2.Reason, str]] = ..., candidates: _Optional[_Iterable[str]] = ..., opened_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., decide_by: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., min_rank: _Optional[int] = ..., has_image: bool = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., claimed_at: _Optional[str] = ..., claimed_until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., finding: _Optional[_Union[CaseFinding, str]] = ..., note: _Optional[str] = ..., decided_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., trial: _Optional[bytes] = ..., closed_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., nobody_on_file: bool = ..., is_application: bool = ..., has_photograph: bool = ..., face: _Optional[bytes] = ...) -> None: ...

class ClaimCaseRequest(_message.Message):
    __slots__ = ["case_id", "officer", "purpose", "rank", "request_id", "session"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    officer: str
    purpose: str
    rank: int
    request_id: str
    session: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., case_id: _Optional[str] = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., session: _Optional[str] = ...) -> None: ...

class ClaimCaseResponse(_message.Message):
    __slots__ = ["claimed", "receipt"]
    CLAIMED_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    claimed: Case
    receipt: _common_pb2.Receipt
    def __init__(self, claimed: _Optional[_Union[Case, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class DecideCaseRequest(_message.Message):
    __slots__ = ["case_id", "finding", "note", "officer", "purpose", "rank", "request_id", "session"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    finding: CaseFinding
    note: str
    officer: str
    purpose: str
    rank: int
    request_id: str
    session: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., case_id: _Optional[str] = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., finding: _Optional[_Union[CaseFinding, str]] = ..., note: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class DecideCaseResponse(_message.Message):
    __slots__ = ["decided", "receipt"]
    DECIDED_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    decided: Case
    receipt: _common_pb2.Receipt
    def __init__(self, decided: _Optional[_Union[Case, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class GetCasePictureRequest(_message.Message):
    __slots__ = ["case_id", "find_face", "picture", "purpose", "session", "subject_id"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    FIND_FACE_FIELD_NUMBER: _ClassVar[int]
    PICTURE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    find_face: bool
    picture: CasePicture
    purpose: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., case_id: _Optional[str] = ..., picture: _Optional[_Union[CasePicture, str]] = ..., subject_id: _Optional[str] = ..., find_face: bool = ..., session: _Optional[str] = ...) -> None: ...

class GetCasePictureResponse(_message.Message):
    __slots__ = ["data", "receipt", "report", "taken_at"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    TAKEN_AT_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    receipt: _common_pb2.Receipt
    report: _common_pb2.ProbeReport
    taken_at: _timestamp_pb2.Timestamp
    def __init__(self, data: _Optional[bytes] = ..., taken_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., report: _Optional[_Union[_common_pb2.ProbeReport, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class GetCaseRequest(_message.Message):
    __slots__ = ["case_id", "purpose", "session"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    purpose: str
    session: str
    def __init__(self, purpose: _Optional[str] = ..., case_id: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class GetCaseResponse(_message.Message):
    __slots__ = ["found", "image", "photograph", "receipt"]
    FOUND_FIELD_NUMBER: _ClassVar[int]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    PHOTOGRAPH_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    found: Case
    image: _common_pb2.Image
    photograph: _common_pb2.Image
    receipt: _common_pb2.Receipt
    def __init__(self, found: _Optional[_Union[Case, _Mapping]] = ..., image: _Optional[_Union[_common_pb2.Image, _Mapping]] = ..., photograph: _Optional[_Union[_common_pb2.Image, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ListCasesRequest(_message.Message):
    __slots__ = ["page_size", "page_token", "purpose", "session", "state"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    purpose: str
    session: str
    state: CaseState
    def __init__(self, purpose: _Optional[str] = ..., state: _Optional[_Union[CaseState, str]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class ListCasesResponse(_message.Message):
    __slots__ = ["cases", "next_page_token", "ranks", "receipt"]
    CASES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RANKS_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    cases: _containers.RepeatedCompositeFieldContainer[Case]
    next_page_token: str
    ranks: _containers.RepeatedScalarFieldContainer[int]
    receipt: _common_pb2.Receipt
    def __init__(self, cases: _Optional[_Iterable[_Union[Case, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., ranks: _Optional[_Iterable[int]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class LookAlikes(_message.Message):
    __slots__ = ["case_id", "decided_at", "officer"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    DECIDED_AT_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    decided_at: _timestamp_pb2.Timestamp
    officer: str
    def __init__(self, officer: _Optional[str] = ..., decided_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., case_id: _Optional[str] = ...) -> None: ...

class SetLookAlikesRequest(_message.Message):
    __slots__ = ["gallery", "officer", "other_id", "purpose", "request_id", "session", "subject_id", "withdraw"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    OTHER_ID_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    WITHDRAW_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    officer: str
    other_id: str
    purpose: str
    request_id: str
    session: str
    subject_id: str
    withdraw: bool
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., other_id: _Optional[str] = ..., officer: _Optional[str] = ..., withdraw: bool = ..., session: _Optional[str] = ...) -> None: ...

class SetLookAlikesResponse(_message.Message):
    __slots__ = ["receipt"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    def __init__(self, receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class CaseState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class CaseFinding(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class CasePicture(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
