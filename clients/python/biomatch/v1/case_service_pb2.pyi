from biomatch.v1 import common_pb2 as _common_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

CASE_FINDING_ATTACK: CaseFinding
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
CASE_QUESTION_APPLICATION: CaseQuestion
CASE_QUESTION_DUPLICATE: CaseQuestion
CASE_QUESTION_FURTHER_FACE: CaseQuestion
CASE_QUESTION_LIVE: CaseQuestion
CASE_QUESTION_NOBODY_ON_FILE: CaseQuestion
CASE_QUESTION_SAME_PERSON: CaseQuestion
CASE_QUESTION_UNSPECIFIED: CaseQuestion
CASE_STATE_CLAIMED: CaseState
CASE_STATE_CLOSED: CaseState
CASE_STATE_DECIDED: CaseState
CASE_STATE_EXPIRED: CaseState
CASE_STATE_OPEN: CaseState
CASE_STATE_UNSPECIFIED: CaseState
DESCRIPTOR: _descriptor.FileDescriptor

class AwaitCaseRequest(_message.Message):
    __slots__ = ["case_id", "known_state", "purpose", "wait_ms"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    KNOWN_STATE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    known_state: CaseState
    purpose: str
    wait_ms: int
    def __init__(self, purpose: _Optional[str] = ..., case_id: _Optional[str] = ..., known_state: _Optional[_Union[CaseState, str]] = ..., wait_ms: _Optional[int] = ...) -> None: ...

class AwaitCaseResponse(_message.Message):
    __slots__ = ["finding", "receipt", "rehearsed", "state"]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REHEARSED_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    finding: CaseFinding
    receipt: _common_pb2.Receipt
    rehearsed: bool
    state: CaseState
    def __init__(self, state: _Optional[_Union[CaseState, str]] = ..., finding: _Optional[_Union[CaseFinding, str]] = ..., rehearsed: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class CandidateFinding(_message.Message):
    __slots__ = ["finding", "subject_id"]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    finding: CaseFinding
    subject_id: str
    def __init__(self, subject_id: _Optional[str] = ..., finding: _Optional[_Union[CaseFinding, str]] = ...) -> None: ...

class Case(_message.Message):
    __slots__ = ["candidates", "case_id", "changed", "claimed_at", "claimed_until", "closed_at", "decide_by", "decided_at", "endpoint", "face", "finding", "findings", "gallery", "has_image", "has_photograph", "is_application", "joined", "min_rank", "moved_encounter_id", "needs_second_officer", "nobody_on_file", "note", "officer", "officer_key", "opened_at", "opened_for", "opinions", "photograph_digest", "question", "question_text", "rank", "reason", "refer_seconds", "referral", "reviewer", "state", "subject_id", "trial"]
    CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    CLAIMED_AT_FIELD_NUMBER: _ClassVar[int]
    CLAIMED_UNTIL_FIELD_NUMBER: _ClassVar[int]
    CLOSED_AT_FIELD_NUMBER: _ClassVar[int]
    DECIDED_AT_FIELD_NUMBER: _ClassVar[int]
    DECIDE_BY_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    FACE_FIELD_NUMBER: _ClassVar[int]
    FINDINGS_FIELD_NUMBER: _ClassVar[int]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    HAS_IMAGE_FIELD_NUMBER: _ClassVar[int]
    HAS_PHOTOGRAPH_FIELD_NUMBER: _ClassVar[int]
    IS_APPLICATION_FIELD_NUMBER: _ClassVar[int]
    JOINED_FIELD_NUMBER: _ClassVar[int]
    MIN_RANK_FIELD_NUMBER: _ClassVar[int]
    MOVED_ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    NEEDS_SECOND_OFFICER_FIELD_NUMBER: _ClassVar[int]
    NOBODY_ON_FILE_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    OFFICER_KEY_FIELD_NUMBER: _ClassVar[int]
    OPENED_AT_FIELD_NUMBER: _ClassVar[int]
    OPENED_FOR_FIELD_NUMBER: _ClassVar[int]
    OPINIONS_FIELD_NUMBER: _ClassVar[int]
    PHOTOGRAPH_DIGEST_FIELD_NUMBER: _ClassVar[int]
    QUESTION_FIELD_NUMBER: _ClassVar[int]
    QUESTION_TEXT_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    REFERRAL_FIELD_NUMBER: _ClassVar[int]
    REFER_SECONDS_FIELD_NUMBER: _ClassVar[int]
    REVIEWER_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    TRIAL_FIELD_NUMBER: _ClassVar[int]
    candidates: _containers.RepeatedScalarFieldContainer[str]
    case_id: str
    changed: bool
    claimed_at: str
    claimed_until: _timestamp_pb2.Timestamp
    closed_at: _timestamp_pb2.Timestamp
    decide_by: _timestamp_pb2.Timestamp
    decided_at: _timestamp_pb2.Timestamp
    endpoint: str
    face: bytes
    finding: CaseFinding
    findings: _containers.RepeatedScalarFieldContainer[CaseFinding]
    gallery: str
    has_image: bool
    has_photograph: bool
    is_application: bool
    joined: int
    min_rank: int
    moved_encounter_id: str
    needs_second_officer: bool
    nobody_on_file: bool
    note: str
    officer: str
    officer_key: str
    opened_at: _timestamp_pb2.Timestamp
    opened_for: str
    opinions: _containers.RepeatedCompositeFieldContainer[CaseOpinion]
    photograph_digest: bytes
    question: CaseQuestion
    question_text: str
    rank: int
    reason: _common_pb2.Reason
    refer_seconds: int
    referral: StandingReferral
    reviewer: CaseOpinion
    state: CaseState
    subject_id: str
    trial: bytes
    def __init__(self, case_id: _Optional[str] = ..., state: _Optional[_Union[CaseState, str]] = ..., opened_for: _Optional[str] = ..., endpoint: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., reason: _Optional[_Union[_common_pb2.Reason, str]] = ..., candidates: _Optional[_Iterable[str]] = ..., opened_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., decide_by: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., min_rank: _Optional[int] = ..., has_image: bool = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., claimed_at: _Optional[str] = ..., claimed_until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., finding: _Optional[_Union[CaseFinding, str]] = ..., note: _Optional[str] = ..., decided_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., trial: _Optional[bytes] = ..., closed_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., nobody_on_file: bool = ..., is_application: bool = ..., has_photograph: bool = ..., face: _Optional[bytes] = ..., question: _Optional[_Union[CaseQuestion, str]] = ..., question_text: _Optional[str] = ..., findings: _Optional[_Iterable[_Union[CaseFinding, str]]] = ..., joined: _Optional[int] = ..., changed: bool = ..., needs_second_officer: bool = ..., opinions: _Optional[_Iterable[_Union[CaseOpinion, _Mapping]]] = ..., reviewer: _Optional[_Union[CaseOpinion, _Mapping]] = ..., referral: _Optional[_Union[StandingReferral, _Mapping]] = ..., refer_seconds: _Optional[int] = ..., officer_key: _Optional[str] = ..., photograph_digest: _Optional[bytes] = ..., moved_encounter_id: _Optional[str] = ...) -> None: ...

class CaseOpinion(_message.Message):
    __slots__ = ["candidate_findings", "endpoint", "finding", "given_at", "is_review", "note", "officer", "officer_key", "rank"]
    CANDIDATE_FINDINGS_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    GIVEN_AT_FIELD_NUMBER: _ClassVar[int]
    IS_REVIEW_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    OFFICER_KEY_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    candidate_findings: _containers.RepeatedScalarFieldContainer[CaseFinding]
    endpoint: str
    finding: CaseFinding
    given_at: _timestamp_pb2.Timestamp
    is_review: bool
    note: str
    officer: str
    officer_key: str
    rank: int
    def __init__(self, officer: _Optional[str] = ..., officer_key: _Optional[str] = ..., rank: _Optional[int] = ..., endpoint: _Optional[str] = ..., given_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., finding: _Optional[_Union[CaseFinding, str]] = ..., candidate_findings: _Optional[_Iterable[_Union[CaseFinding, str]]] = ..., note: _Optional[str] = ..., is_review: bool = ...) -> None: ...

class ClaimCaseRequest(_message.Message):
    __slots__ = ["case_id", "claim_seconds", "officer", "purpose", "rank", "request_id", "review", "session", "take_over"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    CLAIM_SECONDS_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    REVIEW_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    TAKE_OVER_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    claim_seconds: int
    officer: str
    purpose: str
    rank: int
    request_id: str
    review: bool
    session: str
    take_over: bool
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., case_id: _Optional[str] = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., claim_seconds: _Optional[int] = ..., take_over: bool = ..., review: bool = ..., session: _Optional[str] = ...) -> None: ...

class ClaimCaseResponse(_message.Message):
    __slots__ = ["claimed", "receipt"]
    CLAIMED_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    claimed: Case
    receipt: _common_pb2.Receipt
    def __init__(self, claimed: _Optional[_Union[Case, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class DecideCaseRequest(_message.Message):
    __slots__ = ["candidates", "case_id", "finding", "note", "officer", "purpose", "rank", "request_id", "session"]
    CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    candidates: _containers.RepeatedCompositeFieldContainer[CandidateFinding]
    case_id: str
    finding: CaseFinding
    note: str
    officer: str
    purpose: str
    rank: int
    request_id: str
    session: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., case_id: _Optional[str] = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., finding: _Optional[_Union[CaseFinding, str]] = ..., note: _Optional[str] = ..., candidates: _Optional[_Iterable[_Union[CandidateFinding, _Mapping]]] = ..., session: _Optional[str] = ...) -> None: ...

class DecideCaseResponse(_message.Message):
    __slots__ = ["decided", "receipt"]
    DECIDED_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    decided: Case
    receipt: _common_pb2.Receipt
    def __init__(self, decided: _Optional[_Union[Case, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class GetCasePictureRequest(_message.Message):
    __slots__ = ["case_id", "find_face", "for_display", "picture", "purpose", "session", "subject_id"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    FIND_FACE_FIELD_NUMBER: _ClassVar[int]
    FOR_DISPLAY_FIELD_NUMBER: _ClassVar[int]
    PICTURE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    find_face: bool
    for_display: bool
    picture: CasePicture
    purpose: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., case_id: _Optional[str] = ..., picture: _Optional[_Union[CasePicture, str]] = ..., subject_id: _Optional[str] = ..., find_face: bool = ..., for_display: bool = ..., session: _Optional[str] = ...) -> None: ...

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

class LiftReferralRequest(_message.Message):
    __slots__ = ["gallery", "officer", "purpose", "rank", "request_id", "session", "subject_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    officer: str
    purpose: str
    rank: int
    request_id: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., subject_id: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class LiftReferralResponse(_message.Message):
    __slots__ = ["receipt"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    def __init__(self, receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ListCasesRequest(_message.Message):
    __slots__ = ["gallery", "opened_for", "page_size", "page_token", "purpose", "queue", "session", "sites", "state", "subject_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    OPENED_FOR_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SITES_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    opened_for: _containers.RepeatedScalarFieldContainer[str]
    page_size: int
    page_token: str
    purpose: str
    queue: bool
    session: str
    sites: _containers.RepeatedScalarFieldContainer[str]
    state: CaseState
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., state: _Optional[_Union[CaseState, str]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., queue: bool = ..., gallery: _Optional[str] = ..., sites: _Optional[_Iterable[str]] = ..., opened_for: _Optional[_Iterable[str]] = ..., subject_id: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class ListCasesResponse(_message.Message):
    __slots__ = ["cases", "next_page_token", "opened_for", "ranks", "receipt", "senior_rank", "sites", "waiting"]
    CASES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    OPENED_FOR_FIELD_NUMBER: _ClassVar[int]
    RANKS_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SENIOR_RANK_FIELD_NUMBER: _ClassVar[int]
    SITES_FIELD_NUMBER: _ClassVar[int]
    WAITING_FIELD_NUMBER: _ClassVar[int]
    cases: _containers.RepeatedCompositeFieldContainer[Case]
    next_page_token: str
    opened_for: _containers.RepeatedScalarFieldContainer[str]
    ranks: _containers.RepeatedScalarFieldContainer[int]
    receipt: _common_pb2.Receipt
    senior_rank: int
    sites: _containers.RepeatedScalarFieldContainer[str]
    waiting: int
    def __init__(self, cases: _Optional[_Iterable[_Union[Case, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., ranks: _Optional[_Iterable[int]] = ..., waiting: _Optional[int] = ..., sites: _Optional[_Iterable[str]] = ..., opened_for: _Optional[_Iterable[str]] = ..., senior_rank: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ListReferralsRequest(_message.Message):
    __slots__ = ["gallery", "page_token", "purpose", "session", "subject_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    page_token: str
    purpose: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., page_token: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class ListReferralsResponse(_message.Message):
    __slots__ = ["next_page_token", "receipt", "referrals"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REFERRALS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    receipt: _common_pb2.Receipt
    referrals: _containers.RepeatedCompositeFieldContainer[StandingReferral]
    def __init__(self, referrals: _Optional[_Iterable[_Union[StandingReferral, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class LookAlikes(_message.Message):
    __slots__ = ["case_id", "decided_at", "officer"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    DECIDED_AT_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    decided_at: _timestamp_pb2.Timestamp
    officer: str
    def __init__(self, officer: _Optional[str] = ..., decided_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., case_id: _Optional[str] = ...) -> None: ...

class NextCaseRequest(_message.Message):
    __slots__ = ["claim_seconds", "officer", "opened_for", "purpose", "rank", "request_id", "session", "sites", "skip"]
    CLAIM_SECONDS_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    OPENED_FOR_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SITES_FIELD_NUMBER: _ClassVar[int]
    SKIP_FIELD_NUMBER: _ClassVar[int]
    claim_seconds: int
    officer: str
    opened_for: _containers.RepeatedScalarFieldContainer[str]
    purpose: str
    rank: int
    request_id: str
    session: str
    sites: _containers.RepeatedScalarFieldContainer[str]
    skip: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., skip: _Optional[_Iterable[str]] = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., claim_seconds: _Optional[int] = ..., sites: _Optional[_Iterable[str]] = ..., opened_for: _Optional[_Iterable[str]] = ..., session: _Optional[str] = ...) -> None: ...

class NextCaseResponse(_message.Message):
    __slots__ = ["claimed", "receipt"]
    CLAIMED_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    claimed: Case
    receipt: _common_pb2.Receipt
    def __init__(self, claimed: _Optional[_Union[Case, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ReleaseCaseRequest(_message.Message):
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

class ReleaseCaseResponse(_message.Message):
    __slots__ = ["receipt", "released"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    RELEASED_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    released: Case
    def __init__(self, released: _Optional[_Union[Case, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class RenewClaimRequest(_message.Message):
    __slots__ = ["case_id", "claim_seconds", "officer", "purpose", "rank", "session"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    CLAIM_SECONDS_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    claim_seconds: int
    officer: str
    purpose: str
    rank: int
    session: str
    def __init__(self, purpose: _Optional[str] = ..., case_id: _Optional[str] = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., claim_seconds: _Optional[int] = ..., session: _Optional[str] = ...) -> None: ...

class RenewClaimResponse(_message.Message):
    __slots__ = ["changed", "claimed_until"]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    CLAIMED_UNTIL_FIELD_NUMBER: _ClassVar[int]
    changed: bool
    claimed_until: _timestamp_pb2.Timestamp
    def __init__(self, claimed_until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., changed: bool = ...) -> None: ...

class ReviewCaseRequest(_message.Message):
    __slots__ = ["candidates", "case_id", "finding", "note", "officer", "purpose", "rank", "request_id", "session"]
    CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    candidates: _containers.RepeatedCompositeFieldContainer[CandidateFinding]
    case_id: str
    finding: CaseFinding
    note: str
    officer: str
    purpose: str
    rank: int
    request_id: str
    session: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., case_id: _Optional[str] = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., finding: _Optional[_Union[CaseFinding, str]] = ..., note: _Optional[str] = ..., candidates: _Optional[_Iterable[_Union[CandidateFinding, _Mapping]]] = ..., session: _Optional[str] = ...) -> None: ...

class ReviewCaseResponse(_message.Message):
    __slots__ = ["encounters_since", "receipt", "reviewed"]
    ENCOUNTERS_SINCE_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REVIEWED_FIELD_NUMBER: _ClassVar[int]
    encounters_since: _containers.RepeatedScalarFieldContainer[str]
    receipt: _common_pb2.Receipt
    reviewed: Case
    def __init__(self, reviewed: _Optional[_Union[Case, _Mapping]] = ..., encounters_since: _Optional[_Iterable[str]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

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

class StandingReferral(_message.Message):
    __slots__ = ["case_id", "finding", "gallery", "officer", "rank", "since", "subject_id", "until"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    RANK_FIELD_NUMBER: _ClassVar[int]
    SINCE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    UNTIL_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    finding: CaseFinding
    gallery: str
    officer: str
    rank: int
    since: _timestamp_pb2.Timestamp
    subject_id: str
    until: _timestamp_pb2.Timestamp
    def __init__(self, gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., case_id: _Optional[str] = ..., finding: _Optional[_Union[CaseFinding, str]] = ..., officer: _Optional[str] = ..., rank: _Optional[int] = ..., since: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class CaseState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class CaseFinding(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class CaseQuestion(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class CasePicture(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
