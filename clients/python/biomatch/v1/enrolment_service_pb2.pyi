from biomatch.v1 import common_pb2 as _common_pb2
from biomatch.v1 import matching_service_pb2 as _matching_service_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
ENCOUNTER_STATUS_ACTIVE: EncounterStatus
ENCOUNTER_STATUS_INACTIVE: EncounterStatus
ENCOUNTER_STATUS_UNSPECIFIED: EncounterStatus
ENROL_OUTCOME_CREATED: EnrolOutcome
ENROL_OUTCOME_DUPLICATE: EnrolOutcome
ENROL_OUTCOME_REFER: EnrolOutcome
ENROL_OUTCOME_UNSPECIFIED: EnrolOutcome

class BulkEnrolError(_message.Message):
    __slots__ = ["code", "field", "message", "reason", "retry_after_ms"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    FIELD_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RETRY_AFTER_MS_FIELD_NUMBER: _ClassVar[int]
    code: int
    field: str
    message: str
    reason: str
    retry_after_ms: int
    def __init__(self, code: _Optional[int] = ..., reason: _Optional[str] = ..., message: _Optional[str] = ..., field: _Optional[str] = ..., retry_after_ms: _Optional[int] = ...) -> None: ...

class BulkEnrolRequest(_message.Message):
    __slots__ = ["capture", "encounter", "gallery", "purpose", "reference", "refuse_duplicates", "rehearsal", "request_id", "subject_id"]
    CAPTURE_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    REFUSE_DUPLICATES_FIELD_NUMBER: _ClassVar[int]
    REHEARSAL_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    capture: _common_pb2.Probe
    encounter: Encounter
    gallery: str
    purpose: str
    reference: _common_pb2.Probe
    refuse_duplicates: bool
    rehearsal: _common_pb2.Rehearsal
    request_id: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter: _Optional[_Union[Encounter, _Mapping]] = ..., reference: _Optional[_Union[_common_pb2.Probe, _Mapping]] = ..., refuse_duplicates: bool = ..., capture: _Optional[_Union[_common_pb2.Probe, _Mapping]] = ..., rehearsal: _Optional[_Union[_common_pb2.Rehearsal, _Mapping]] = ...) -> None: ...

class BulkEnrolResponse(_message.Message):
    __slots__ = ["error", "item", "request_id", "response", "window"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    ITEM_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    RESPONSE_FIELD_NUMBER: _ClassVar[int]
    WINDOW_FIELD_NUMBER: _ClassVar[int]
    error: BulkEnrolError
    item: int
    request_id: str
    response: EnrolResponse
    window: int
    def __init__(self, item: _Optional[int] = ..., request_id: _Optional[str] = ..., response: _Optional[_Union[EnrolResponse, _Mapping]] = ..., error: _Optional[_Union[BulkEnrolError, _Mapping]] = ..., window: _Optional[int] = ...) -> None: ...

class CheckSubjectsRequest(_message.Message):
    __slots__ = ["gallery", "page_size", "page_token", "purpose"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    page_size: int
    page_token: str
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class CheckSubjectsResponse(_message.Message):
    __slots__ = ["checked", "next_page_token", "receipt", "subjects"]
    CHECKED_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    checked: int
    next_page_token: str
    receipt: _common_pb2.Receipt
    subjects: _containers.RepeatedCompositeFieldContainer[CheckedSubject]
    def __init__(self, subjects: _Optional[_Iterable[_Union[CheckedSubject, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., checked: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class CheckedSubject(_message.Message):
    __slots__ = ["breaks_id_rule", "differing_encounter_ids", "normal_id", "subject_id"]
    BREAKS_ID_RULE_FIELD_NUMBER: _ClassVar[int]
    DIFFERING_ENCOUNTER_IDS_FIELD_NUMBER: _ClassVar[int]
    NORMAL_ID_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    breaks_id_rule: bool
    differing_encounter_ids: _containers.RepeatedScalarFieldContainer[str]
    normal_id: str
    subject_id: str
    def __init__(self, subject_id: _Optional[str] = ..., differing_encounter_ids: _Optional[_Iterable[str]] = ..., breaks_id_rule: bool = ..., normal_id: _Optional[str] = ...) -> None: ...

class DeleteEncounterRequest(_message.Message):
    __slots__ = ["encounter_id", "gallery", "purpose", "request_id", "session", "subject_id"]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounter_id: str
    gallery: str
    purpose: str
    request_id: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter_id: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class DeleteEncounterResponse(_message.Message):
    __slots__ = ["encounters_left", "receipt"]
    ENCOUNTERS_LEFT_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    encounters_left: int
    receipt: _common_pb2.Receipt
    def __init__(self, encounters_left: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class DeleteSubjectRequest(_message.Message):
    __slots__ = ["gallery", "purpose", "request_id", "session", "subject_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    purpose: str
    request_id: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class DeleteSubjectResponse(_message.Message):
    __slots__ = ["encounters_deleted", "receipt"]
    ENCOUNTERS_DELETED_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    encounters_deleted: int
    receipt: _common_pb2.Receipt
    def __init__(self, encounters_deleted: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class Encounter(_message.Message):
    __slots__ = ["captured_at", "encounter_id", "encounter_type", "enrolled_at", "expires_at", "has_image", "model", "recognisability", "site", "status"]
    CAPTURED_AT_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_TYPE_FIELD_NUMBER: _ClassVar[int]
    ENROLLED_AT_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    HAS_IMAGE_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    RECOGNISABILITY_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    captured_at: _timestamp_pb2.Timestamp
    encounter_id: str
    encounter_type: str
    enrolled_at: _timestamp_pb2.Timestamp
    expires_at: _timestamp_pb2.Timestamp
    has_image: bool
    model: str
    recognisability: float
    site: str
    status: EncounterStatus
    def __init__(self, encounter_id: _Optional[str] = ..., encounter_type: _Optional[str] = ..., site: _Optional[str] = ..., captured_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., expires_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., enrolled_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., model: _Optional[str] = ..., has_image: bool = ..., recognisability: _Optional[float] = ..., status: _Optional[_Union[EncounterStatus, str]] = ...) -> None: ...

class EnrolRequest(_message.Message):
    __slots__ = ["capture", "encounter", "gallery", "purpose", "reference", "refuse_duplicates", "rehearsal", "request_id", "subject_id"]
    CAPTURE_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    REFUSE_DUPLICATES_FIELD_NUMBER: _ClassVar[int]
    REHEARSAL_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    capture: _common_pb2.Probe
    encounter: Encounter
    gallery: str
    purpose: str
    reference: _common_pb2.Probe
    refuse_duplicates: bool
    rehearsal: _common_pb2.Rehearsal
    request_id: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter: _Optional[_Union[Encounter, _Mapping]] = ..., reference: _Optional[_Union[_common_pb2.Probe, _Mapping]] = ..., refuse_duplicates: bool = ..., capture: _Optional[_Union[_common_pb2.Probe, _Mapping]] = ..., rehearsal: _Optional[_Union[_common_pb2.Rehearsal, _Mapping]] = ...) -> None: ...

class EnrolResponse(_message.Message):
    __slots__ = ["basis", "candidates", "capture", "case_id", "encounter_id", "faces_differ", "hint", "image_kept", "outcome", "probe", "reason", "reason_is_capture", "receipt", "rehearsed", "renew", "superseded", "times"]
    BASIS_FIELD_NUMBER: _ClassVar[int]
    CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    CAPTURE_FIELD_NUMBER: _ClassVar[int]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    FACES_DIFFER_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    IMAGE_KEPT_FIELD_NUMBER: _ClassVar[int]
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    PROBE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    REASON_IS_CAPTURE_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REHEARSED_FIELD_NUMBER: _ClassVar[int]
    RENEW_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    basis: _common_pb2.MatchBasis
    candidates: _containers.RepeatedCompositeFieldContainer[_matching_service_pb2.Candidate]
    capture: _common_pb2.ProbeReport
    case_id: str
    encounter_id: str
    faces_differ: bool
    hint: _common_pb2.Hint
    image_kept: bool
    outcome: EnrolOutcome
    probe: _common_pb2.ProbeReport
    reason: _common_pb2.Reason
    reason_is_capture: bool
    receipt: _common_pb2.Receipt
    rehearsed: bool
    renew: bool
    superseded: int
    times: _common_pb2.StageTimes
    def __init__(self, outcome: _Optional[_Union[EnrolOutcome, str]] = ..., reason: _Optional[_Union[_common_pb2.Reason, str]] = ..., encounter_id: _Optional[str] = ..., candidates: _Optional[_Iterable[_Union[_matching_service_pb2.Candidate, _Mapping]]] = ..., basis: _Optional[_Union[_common_pb2.MatchBasis, _Mapping]] = ..., probe: _Optional[_Union[_common_pb2.ProbeReport, _Mapping]] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., superseded: _Optional[int] = ..., image_kept: bool = ..., case_id: _Optional[str] = ..., hint: _Optional[_Union[_common_pb2.Hint, _Mapping]] = ..., faces_differ: bool = ..., capture: _Optional[_Union[_common_pb2.ProbeReport, _Mapping]] = ..., reason_is_capture: bool = ..., renew: bool = ..., rehearsed: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class GetImageRequest(_message.Message):
    __slots__ = ["encounter_id", "for_display", "gallery", "purpose", "session", "subject_id"]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    FOR_DISPLAY_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounter_id: str
    for_display: bool
    gallery: str
    purpose: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter_id: _Optional[str] = ..., for_display: bool = ..., session: _Optional[str] = ...) -> None: ...

class GetImageResponse(_message.Message):
    __slots__ = ["data", "receipt"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    receipt: _common_pb2.Receipt
    def __init__(self, data: _Optional[bytes] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class GetSubjectRequest(_message.Message):
    __slots__ = ["gallery", "purpose", "session", "subject_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    purpose: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class GetSubjectResponse(_message.Message):
    __slots__ = ["encounters", "faces_differ", "legal_hold", "receipt", "subject_id"]
    ENCOUNTERS_FIELD_NUMBER: _ClassVar[int]
    FACES_DIFFER_FIELD_NUMBER: _ClassVar[int]
    LEGAL_HOLD_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounters: _containers.RepeatedCompositeFieldContainer[Encounter]
    faces_differ: bool
    legal_hold: bool
    receipt: _common_pb2.Receipt
    subject_id: str
    def __init__(self, subject_id: _Optional[str] = ..., encounters: _Optional[_Iterable[_Union[Encounter, _Mapping]]] = ..., legal_hold: bool = ..., faces_differ: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ListRenewalsRequest(_message.Message):
    __slots__ = ["gallery", "page_token", "purpose"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    page_token: str
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListRenewalsResponse(_message.Message):
    __slots__ = ["next_page_token", "receipt", "renewals"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    RENEWALS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    receipt: _common_pb2.Receipt
    renewals: _containers.RepeatedCompositeFieldContainer[Renewal]
    def __init__(self, renewals: _Optional[_Iterable[_Union[Renewal, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ListSubjectsRequest(_message.Message):
    __slots__ = ["gallery", "page_size", "page_token", "purpose"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    page_size: int
    page_token: str
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListSubjectsResponse(_message.Message):
    __slots__ = ["next_page_token", "receipt", "subjects"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    receipt: _common_pb2.Receipt
    subjects: _containers.RepeatedCompositeFieldContainer[ListedSubject]
    def __init__(self, subjects: _Optional[_Iterable[_Union[ListedSubject, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ListedSubject(_message.Message):
    __slots__ = ["encounter_ids", "subject_id"]
    ENCOUNTER_IDS_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounter_ids: _containers.RepeatedScalarFieldContainer[str]
    subject_id: str
    def __init__(self, subject_id: _Optional[str] = ..., encounter_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class MergeSubjectsRequest(_message.Message):
    __slots__ = ["gallery", "purpose", "request_id", "session", "subject_id", "target_subject_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    TARGET_SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    purpose: str
    request_id: str
    session: str
    subject_id: str
    target_subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., target_subject_id: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class MergeSubjectsResponse(_message.Message):
    __slots__ = ["encounters_moved", "faces_differ", "receipt", "superseded"]
    ENCOUNTERS_MOVED_FIELD_NUMBER: _ClassVar[int]
    FACES_DIFFER_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    encounters_moved: int
    faces_differ: bool
    receipt: _common_pb2.Receipt
    superseded: int
    def __init__(self, encounters_moved: _Optional[int] = ..., faces_differ: bool = ..., superseded: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class MoveEncounterRequest(_message.Message):
    __slots__ = ["encounter_id", "gallery", "purpose", "request_id", "session", "subject_id", "target_subject_id"]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    TARGET_SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounter_id: str
    gallery: str
    purpose: str
    request_id: str
    session: str
    subject_id: str
    target_subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter_id: _Optional[str] = ..., target_subject_id: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class MoveEncounterResponse(_message.Message):
    __slots__ = ["encounters_left", "faces_differ", "receipt", "superseded"]
    ENCOUNTERS_LEFT_FIELD_NUMBER: _ClassVar[int]
    FACES_DIFFER_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    encounters_left: int
    faces_differ: bool
    receipt: _common_pb2.Receipt
    superseded: int
    def __init__(self, encounters_left: _Optional[int] = ..., faces_differ: bool = ..., superseded: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ReadTemplateRequest(_message.Message):
    __slots__ = ["encounter_id", "gallery", "purpose", "subject_id"]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounter_id: str
    gallery: str
    purpose: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter_id: _Optional[str] = ...) -> None: ...

class ReadTemplateResponse(_message.Message):
    __slots__ = ["receipt", "template"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    TEMPLATE_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    template: _common_pb2.Template
    def __init__(self, template: _Optional[_Union[_common_pb2.Template, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class Renewal(_message.Message):
    __slots__ = ["captured_at", "encounter_id", "noted_at", "subject_id"]
    CAPTURED_AT_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    NOTED_AT_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    captured_at: _timestamp_pb2.Timestamp
    encounter_id: str
    noted_at: _timestamp_pb2.Timestamp
    subject_id: str
    def __init__(self, subject_id: _Optional[str] = ..., encounter_id: _Optional[str] = ..., captured_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., noted_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class UpdateEncounterGalleriesRequest(_message.Message):
    __slots__ = ["encounter_id", "galleries", "gallery", "purpose", "request_id", "session", "subject_id"]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    GALLERIES_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounter_id: str
    galleries: _containers.RepeatedScalarFieldContainer[str]
    gallery: str
    purpose: str
    request_id: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter_id: _Optional[str] = ..., galleries: _Optional[_Iterable[str]] = ..., session: _Optional[str] = ...) -> None: ...

class UpdateEncounterGalleriesResponse(_message.Message):
    __slots__ = ["added", "faces_differ", "receipt", "removed"]
    ADDED_FIELD_NUMBER: _ClassVar[int]
    FACES_DIFFER_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REMOVED_FIELD_NUMBER: _ClassVar[int]
    added: _containers.RepeatedScalarFieldContainer[str]
    faces_differ: bool
    receipt: _common_pb2.Receipt
    removed: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, added: _Optional[_Iterable[str]] = ..., removed: _Optional[_Iterable[str]] = ..., faces_differ: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class UpdateEncounterRequest(_message.Message):
    __slots__ = ["encounter", "gallery", "purpose", "reference", "request_id", "session", "subject_id"]
    ENCOUNTER_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounter: Encounter
    gallery: str
    purpose: str
    reference: _common_pb2.Probe
    request_id: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter: _Optional[_Union[Encounter, _Mapping]] = ..., reference: _Optional[_Union[_common_pb2.Probe, _Mapping]] = ..., session: _Optional[str] = ...) -> None: ...

class UpdateEncounterResponse(_message.Message):
    __slots__ = ["case_id", "faces_differ", "hint", "image_kept", "probe", "reason", "receipt", "renew", "superseded", "times"]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    FACES_DIFFER_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    IMAGE_KEPT_FIELD_NUMBER: _ClassVar[int]
    PROBE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    RENEW_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    case_id: str
    faces_differ: bool
    hint: _common_pb2.Hint
    image_kept: bool
    probe: _common_pb2.ProbeReport
    reason: _common_pb2.Reason
    receipt: _common_pb2.Receipt
    renew: bool
    superseded: int
    times: _common_pb2.StageTimes
    def __init__(self, reason: _Optional[_Union[_common_pb2.Reason, str]] = ..., probe: _Optional[_Union[_common_pb2.ProbeReport, _Mapping]] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., image_kept: bool = ..., hint: _Optional[_Union[_common_pb2.Hint, _Mapping]] = ..., faces_differ: bool = ..., superseded: _Optional[int] = ..., case_id: _Optional[str] = ..., renew: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class UpdateEncounterStatusRequest(_message.Message):
    __slots__ = ["encounter_id", "gallery", "purpose", "request_id", "session", "status", "subject_id"]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounter_id: str
    gallery: str
    purpose: str
    request_id: str
    session: str
    status: EncounterStatus
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter_id: _Optional[str] = ..., status: _Optional[_Union[EncounterStatus, str]] = ..., session: _Optional[str] = ...) -> None: ...

class UpdateEncounterStatusResponse(_message.Message):
    __slots__ = ["faces_differ", "receipt"]
    FACES_DIFFER_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    faces_differ: bool
    receipt: _common_pb2.Receipt
    def __init__(self, faces_differ: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class EncounterStatus(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class EnrolOutcome(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
