from biomatch.v1 import case_service_pb2 as _case_service_pb2
from biomatch.v1 import common_pb2 as _common_pb2
from biomatch.v1 import enrolment_service_pb2 as _enrolment_service_pb2
from biomatch.v1 import lane_service_pb2 as _lane_service_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
HISTORY_ORDER_AHEAD: HistoryOrder
HISTORY_ORDER_BEHIND: HistoryOrder
HISTORY_ORDER_DIVERGED: HistoryOrder
HISTORY_ORDER_FAR_AHEAD: HistoryOrder
HISTORY_ORDER_FAR_BEHIND: HistoryOrder
HISTORY_ORDER_SAME: HistoryOrder
HISTORY_ORDER_UNSPECIFIED: HistoryOrder
LETTER_CASE_LOWER: LetterCase
LETTER_CASE_UNSPECIFIED: LetterCase
LETTER_CASE_UPPER: LetterCase

class ApproveSubjectExportRequest(_message.Message):
    __slots__ = ["gallery", "purpose", "recipient_key", "request_id", "session", "subject_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RECIPIENT_KEY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    purpose: str
    recipient_key: bytes
    request_id: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., recipient_key: _Optional[bytes] = ..., session: _Optional[str] = ...) -> None: ...

class ApproveSubjectExportResponse(_message.Message):
    __slots__ = ["expires_at", "receipt"]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    expires_at: _timestamp_pb2.Timestamp
    receipt: _common_pb2.Receipt
    def __init__(self, expires_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class BackupRequest(_message.Message):
    __slots__ = ["purpose", "recipient_key", "salvage"]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RECIPIENT_KEY_FIELD_NUMBER: _ClassVar[int]
    SALVAGE_FIELD_NUMBER: _ClassVar[int]
    purpose: str
    recipient_key: bytes
    salvage: bool
    def __init__(self, purpose: _Optional[str] = ..., recipient_key: _Optional[bytes] = ..., salvage: bool = ...) -> None: ...

class BackupResponse(_message.Message):
    __slots__ = ["data", "fault_count", "faults", "receipt"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    FAULTS_FIELD_NUMBER: _ClassVar[int]
    FAULT_COUNT_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    fault_count: int
    faults: _containers.RepeatedScalarFieldContainer[str]
    receipt: _common_pb2.Receipt
    def __init__(self, data: _Optional[bytes] = ..., faults: _Optional[_Iterable[str]] = ..., fault_count: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class CameraFinding(_message.Message):
    __slots__ = ["camera", "found_at", "measure", "siblings", "value"]
    CAMERA_FIELD_NUMBER: _ClassVar[int]
    FOUND_AT_FIELD_NUMBER: _ClassVar[int]
    MEASURE_FIELD_NUMBER: _ClassVar[int]
    SIBLINGS_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    camera: str
    found_at: _timestamp_pb2.Timestamp
    measure: str
    siblings: float
    value: float
    def __init__(self, camera: _Optional[str] = ..., measure: _Optional[str] = ..., found_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., value: _Optional[float] = ..., siblings: _Optional[float] = ...) -> None: ...

class Change(_message.Message):
    __slots__ = ["continues_write", "place", "proof", "sealed", "time"]
    CONTINUES_WRITE_FIELD_NUMBER: _ClassVar[int]
    PLACE_FIELD_NUMBER: _ClassVar[int]
    PROOF_FIELD_NUMBER: _ClassVar[int]
    SEALED_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    continues_write: bool
    place: ChangePlace
    proof: bytes
    sealed: bytes
    time: _timestamp_pb2.Timestamp
    def __init__(self, place: _Optional[_Union[ChangePlace, _Mapping]] = ..., time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., sealed: _Optional[bytes] = ..., proof: _Optional[bytes] = ..., continues_write: bool = ...) -> None: ...

class ChangePlace(_message.Message):
    __slots__ = ["epoch", "hash", "sequence"]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    HASH_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    epoch: int
    hash: bytes
    sequence: int
    def __init__(self, sequence: _Optional[int] = ..., epoch: _Optional[int] = ..., hash: _Optional[bytes] = ...) -> None: ...

class CreateAuditCheckpointRequest(_message.Message):
    __slots__ = ["purpose", "request_id"]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class CreateAuditCheckpointResponse(_message.Message):
    __slots__ = ["checkpoint", "receipt"]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    checkpoint: bytes
    receipt: _common_pb2.Receipt
    def __init__(self, checkpoint: _Optional[bytes] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class CreateGalleryRequest(_message.Message):
    __slots__ = ["id_rule", "name", "purpose", "request_id"]
    ID_RULE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    id_rule: IdRule
    name: str
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., name: _Optional[str] = ..., id_rule: _Optional[_Union[IdRule, _Mapping]] = ...) -> None: ...

class CreateGalleryResponse(_message.Message):
    __slots__ = ["gallery", "receipt"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    gallery: Gallery
    receipt: _common_pb2.Receipt
    def __init__(self, gallery: _Optional[_Union[Gallery, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class CutOverModelRequest(_message.Message):
    __slots__ = ["coverage", "model", "officer", "purpose", "request_id", "session"]
    COVERAGE_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    coverage: int
    model: str
    officer: str
    purpose: str
    request_id: str
    session: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., officer: _Optional[str] = ..., model: _Optional[str] = ..., coverage: _Optional[int] = ..., session: _Optional[str] = ...) -> None: ...

class CutOverModelResponse(_message.Message):
    __slots__ = ["decides", "receipt"]
    DECIDES_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    decides: bool
    receipt: _common_pb2.Receipt
    def __init__(self, decides: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class DeleteGalleryRequest(_message.Message):
    __slots__ = ["name", "purpose", "request_id", "session", "subjects"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    name: str
    purpose: str
    request_id: str
    session: str
    subjects: int
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., name: _Optional[str] = ..., subjects: _Optional[int] = ..., session: _Optional[str] = ...) -> None: ...

class DeleteGalleryResponse(_message.Message):
    __slots__ = ["encounters", "receipt", "subjects"]
    ENCOUNTERS_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    encounters: int
    receipt: _common_pb2.Receipt
    subjects: int
    def __init__(self, subjects: _Optional[int] = ..., encounters: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class DropModelRequest(_message.Message):
    __slots__ = ["model", "purpose", "request_id"]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    model: str
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., model: _Optional[str] = ...) -> None: ...

class DropModelResponse(_message.Message):
    __slots__ = ["receipt"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    def __init__(self, receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ErrorCounts(_message.Message):
    __slots__ = ["allowed", "attribute", "calibration_id", "counts", "endpoint_class", "group", "model", "month", "node", "site", "staged_model", "supplier", "targets"]
    ALLOWED_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTE_FIELD_NUMBER: _ClassVar[int]
    CALIBRATION_ID_FIELD_NUMBER: _ClassVar[int]
    COUNTS_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_CLASS_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    MONTH_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    STAGED_MODEL_FIELD_NUMBER: _ClassVar[int]
    SUPPLIER_FIELD_NUMBER: _ClassVar[int]
    TARGETS_FIELD_NUMBER: _ClassVar[int]
    allowed: float
    attribute: str
    calibration_id: str
    counts: bytes
    endpoint_class: str
    group: str
    model: str
    month: str
    node: str
    site: str
    staged_model: str
    supplier: str
    targets: int
    def __init__(self, month: _Optional[str] = ..., model: _Optional[str] = ..., calibration_id: _Optional[str] = ..., endpoint_class: _Optional[str] = ..., site: _Optional[str] = ..., supplier: _Optional[str] = ..., targets: _Optional[int] = ..., counts: _Optional[bytes] = ..., allowed: _Optional[float] = ..., attribute: _Optional[str] = ..., group: _Optional[str] = ..., node: _Optional[str] = ..., staged_model: _Optional[str] = ...) -> None: ...

class ExportAuditRequest(_message.Message):
    __slots__ = ["first", "page_size", "purpose", "with_id_rules"]
    FIRST_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    WITH_ID_RULES_FIELD_NUMBER: _ClassVar[int]
    first: int
    page_size: int
    purpose: str
    with_id_rules: bool
    def __init__(self, purpose: _Optional[str] = ..., first: _Optional[int] = ..., page_size: _Optional[int] = ..., with_id_rules: bool = ...) -> None: ...

class ExportAuditResponse(_message.Message):
    __slots__ = ["entries", "id_rules", "oldest_entry", "receipt"]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    ID_RULES_FIELD_NUMBER: _ClassVar[int]
    OLDEST_ENTRY_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedScalarFieldContainer[bytes]
    id_rules: _containers.RepeatedCompositeFieldContainer[GalleryIdRule]
    oldest_entry: int
    receipt: _common_pb2.Receipt
    def __init__(self, entries: _Optional[_Iterable[bytes]] = ..., oldest_entry: _Optional[int] = ..., id_rules: _Optional[_Iterable[_Union[GalleryIdRule, _Mapping]]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ExportSubjectRequest(_message.Message):
    __slots__ = ["first_entry", "first_image", "gallery", "paged", "purpose", "recipient_key", "session", "subject_id"]
    FIRST_ENTRY_FIELD_NUMBER: _ClassVar[int]
    FIRST_IMAGE_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PAGED_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RECIPIENT_KEY_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    first_entry: int
    first_image: str
    gallery: str
    paged: bool
    purpose: str
    recipient_key: bytes
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., recipient_key: _Optional[bytes] = ..., first_entry: _Optional[int] = ..., first_image: _Optional[str] = ..., paged: bool = ..., session: _Optional[str] = ...) -> None: ...

class ExportSubjectResponse(_message.Message):
    __slots__ = ["entries_moved", "next_entry", "next_image", "receipt", "sealed"]
    ENTRIES_MOVED_FIELD_NUMBER: _ClassVar[int]
    NEXT_ENTRY_FIELD_NUMBER: _ClassVar[int]
    NEXT_IMAGE_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SEALED_FIELD_NUMBER: _ClassVar[int]
    entries_moved: int
    next_entry: int
    next_image: str
    receipt: _common_pb2.Receipt
    sealed: bytes
    def __init__(self, sealed: _Optional[bytes] = ..., next_entry: _Optional[int] = ..., next_image: _Optional[str] = ..., entries_moved: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class FollowAuditRequest(_message.Message):
    __slots__ = ["after", "first", "interval_ms", "occasional", "purpose", "unsent_ms"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    FIRST_FIELD_NUMBER: _ClassVar[int]
    INTERVAL_MS_FIELD_NUMBER: _ClassVar[int]
    OCCASIONAL_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    UNSENT_MS_FIELD_NUMBER: _ClassVar[int]
    after: _common_pb2.Receipt
    first: int
    interval_ms: int
    occasional: bool
    purpose: str
    unsent_ms: int
    def __init__(self, purpose: _Optional[str] = ..., after: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ..., first: _Optional[int] = ..., occasional: bool = ..., interval_ms: _Optional[int] = ..., unsent_ms: _Optional[int] = ...) -> None: ...

class FollowAuditResponse(_message.Message):
    __slots__ = ["entries", "newest_entry", "receipt"]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    NEWEST_ENTRY_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedScalarFieldContainer[bytes]
    newest_entry: int
    receipt: _common_pb2.Receipt
    def __init__(self, entries: _Optional[_Iterable[bytes]] = ..., newest_entry: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class Gallery(_message.Message):
    __slots__ = ["created_at", "dimension", "encounters", "held_subjects", "id_rule", "key_generation", "model", "name", "references_to_reencode", "segments", "subjects", "tail_rows", "templates_to_convert"]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    DIMENSION_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTERS_FIELD_NUMBER: _ClassVar[int]
    HELD_SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    ID_RULE_FIELD_NUMBER: _ClassVar[int]
    KEY_GENERATION_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    REFERENCES_TO_REENCODE_FIELD_NUMBER: _ClassVar[int]
    SEGMENTS_FIELD_NUMBER: _ClassVar[int]
    SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    TAIL_ROWS_FIELD_NUMBER: _ClassVar[int]
    TEMPLATES_TO_CONVERT_FIELD_NUMBER: _ClassVar[int]
    created_at: _timestamp_pb2.Timestamp
    dimension: int
    encounters: int
    held_subjects: int
    id_rule: IdRule
    key_generation: int
    model: str
    name: str
    references_to_reencode: int
    segments: int
    subjects: int
    tail_rows: int
    templates_to_convert: int
    def __init__(self, name: _Optional[str] = ..., model: _Optional[str] = ..., dimension: _Optional[int] = ..., created_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., subjects: _Optional[int] = ..., encounters: _Optional[int] = ..., segments: _Optional[int] = ..., tail_rows: _Optional[int] = ..., key_generation: _Optional[int] = ..., references_to_reencode: _Optional[int] = ..., held_subjects: _Optional[int] = ..., id_rule: _Optional[_Union[IdRule, _Mapping]] = ..., templates_to_convert: _Optional[int] = ...) -> None: ...

class GalleryCalibration(_message.Message):
    __slots__ = ["calibration_id", "least_fpir", "max_references", "valid_until"]
    CALIBRATION_ID_FIELD_NUMBER: _ClassVar[int]
    LEAST_FPIR_FIELD_NUMBER: _ClassVar[int]
    MAX_REFERENCES_FIELD_NUMBER: _ClassVar[int]
    VALID_UNTIL_FIELD_NUMBER: _ClassVar[int]
    calibration_id: str
    least_fpir: float
    max_references: int
    valid_until: _timestamp_pb2.Timestamp
    def __init__(self, calibration_id: _Optional[str] = ..., max_references: _Optional[int] = ..., valid_until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., least_fpir: _Optional[float] = ...) -> None: ...

class GalleryIdRule(_message.Message):
    __slots__ = ["gallery", "ignored", "letter_case", "spellings"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    IGNORED_FIELD_NUMBER: _ClassVar[int]
    LETTER_CASE_FIELD_NUMBER: _ClassVar[int]
    SPELLINGS_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    ignored: str
    letter_case: LetterCase
    spellings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, gallery: _Optional[str] = ..., letter_case: _Optional[_Union[LetterCase, str]] = ..., ignored: _Optional[str] = ..., spellings: _Optional[_Iterable[str]] = ...) -> None: ...

class GetErrorRatesRequest(_message.Message):
    __slots__ = ["month", "purpose"]
    MONTH_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    month: str
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., month: _Optional[str] = ...) -> None: ...

class GetErrorRatesResponse(_message.Message):
    __slots__ = ["by_reference_age", "cameras", "counts", "node", "receipt", "travellers"]
    BY_REFERENCE_AGE_FIELD_NUMBER: _ClassVar[int]
    CAMERAS_FIELD_NUMBER: _ClassVar[int]
    COUNTS_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    TRAVELLERS_FIELD_NUMBER: _ClassVar[int]
    by_reference_age: _containers.RepeatedCompositeFieldContainer[ErrorCounts]
    cameras: _containers.RepeatedCompositeFieldContainer[CameraFinding]
    counts: _containers.RepeatedCompositeFieldContainer[ErrorCounts]
    node: str
    receipt: _common_pb2.Receipt
    travellers: _containers.RepeatedCompositeFieldContainer[TravellerCount]
    def __init__(self, node: _Optional[str] = ..., counts: _Optional[_Iterable[_Union[ErrorCounts, _Mapping]]] = ..., by_reference_age: _Optional[_Iterable[_Union[ErrorCounts, _Mapping]]] = ..., cameras: _Optional[_Iterable[_Union[CameraFinding, _Mapping]]] = ..., travellers: _Optional[_Iterable[_Union[TravellerCount, _Mapping]]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class GetGalleryRequest(_message.Message):
    __slots__ = ["name", "purpose"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    name: str
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., name: _Optional[str] = ...) -> None: ...

class GetGalleryResponse(_message.Message):
    __slots__ = ["calibration", "gallery", "receipt", "surveys"]
    CALIBRATION_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SURVEYS_FIELD_NUMBER: _ClassVar[int]
    calibration: GalleryCalibration
    gallery: Gallery
    receipt: _common_pb2.Receipt
    surveys: _containers.RepeatedCompositeFieldContainer[StrangerSurvey]
    def __init__(self, gallery: _Optional[_Union[Gallery, _Mapping]] = ..., calibration: _Optional[_Union[GalleryCalibration, _Mapping]] = ..., surveys: _Optional[_Iterable[_Union[StrangerSurvey, _Mapping]]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class GetModelsRequest(_message.Message):
    __slots__ = ["purpose"]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    purpose: str
    def __init__(self, purpose: _Optional[str] = ...) -> None: ...

class GetModelsResponse(_message.Message):
    __slots__ = ["model", "receipt", "staged"]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    STAGED_FIELD_NUMBER: _ClassVar[int]
    model: str
    receipt: _common_pb2.Receipt
    staged: StagedModel
    def __init__(self, model: _Optional[str] = ..., staged: _Optional[_Union[StagedModel, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class IdRule(_message.Message):
    __slots__ = ["ignored", "letter_case", "pattern"]
    IGNORED_FIELD_NUMBER: _ClassVar[int]
    LETTER_CASE_FIELD_NUMBER: _ClassVar[int]
    PATTERN_FIELD_NUMBER: _ClassVar[int]
    ignored: str
    letter_case: LetterCase
    pattern: str
    def __init__(self, pattern: _Optional[str] = ..., letter_case: _Optional[_Union[LetterCase, str]] = ..., ignored: _Optional[str] = ...) -> None: ...

class KeepCalibrationRequest(_message.Message):
    __slots__ = ["gallery", "measurement", "purpose", "request_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    MEASUREMENT_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    measurement: bytes
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., measurement: _Optional[bytes] = ...) -> None: ...

class KeepCalibrationResponse(_message.Message):
    __slots__ = ["calibration", "receipt"]
    CALIBRATION_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    calibration: GalleryCalibration
    receipt: _common_pb2.Receipt
    def __init__(self, calibration: _Optional[_Union[GalleryCalibration, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class KeptImage(_message.Message):
    __slots__ = ["data", "encounter_id"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    encounter_id: str
    def __init__(self, encounter_id: _Optional[str] = ..., data: _Optional[bytes] = ...) -> None: ...

class LegalHold(_message.Message):
    __slots__ = ["matter", "placed_at"]
    MATTER_FIELD_NUMBER: _ClassVar[int]
    PLACED_AT_FIELD_NUMBER: _ClassVar[int]
    matter: str
    placed_at: _timestamp_pb2.Timestamp
    def __init__(self, matter: _Optional[str] = ..., placed_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class ListGalleriesRequest(_message.Message):
    __slots__ = ["page_size", "page_token", "purpose"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListGalleriesResponse(_message.Message):
    __slots__ = ["galleries", "next_page_token", "receipt"]
    GALLERIES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    galleries: _containers.RepeatedCompositeFieldContainer[Gallery]
    next_page_token: str
    receipt: _common_pb2.Receipt
    def __init__(self, galleries: _Optional[_Iterable[_Union[Gallery, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ListLegalHoldsRequest(_message.Message):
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

class ListLegalHoldsResponse(_message.Message):
    __slots__ = ["holds", "receipt"]
    HOLDS_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    holds: _containers.RepeatedCompositeFieldContainer[LegalHold]
    receipt: _common_pb2.Receipt
    def __init__(self, holds: _Optional[_Iterable[_Union[LegalHold, _Mapping]]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ModelForecast(_message.Message):
    __slots__ = ["missed_by_serving", "missed_by_staged", "purpose", "target_fmr", "verifications"]
    MISSED_BY_SERVING_FIELD_NUMBER: _ClassVar[int]
    MISSED_BY_STAGED_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    TARGET_FMR_FIELD_NUMBER: _ClassVar[int]
    VERIFICATIONS_FIELD_NUMBER: _ClassVar[int]
    missed_by_serving: _common_pb2.MeasuredShare
    missed_by_staged: _common_pb2.MeasuredShare
    purpose: str
    target_fmr: float
    verifications: int
    def __init__(self, purpose: _Optional[str] = ..., target_fmr: _Optional[float] = ..., verifications: _Optional[int] = ..., missed_by_serving: _Optional[_Union[_common_pb2.MeasuredShare, _Mapping]] = ..., missed_by_staged: _Optional[_Union[_common_pb2.MeasuredShare, _Mapping]] = ...) -> None: ...

class ModelProposal(_message.Message):
    __slots__ = ["coverage", "endpoint", "model", "officer", "officer_id", "officer_key", "time"]
    COVERAGE_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    OFFICER_ID_FIELD_NUMBER: _ClassVar[int]
    OFFICER_KEY_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    coverage: int
    endpoint: str
    model: str
    officer: str
    officer_id: str
    officer_key: str
    time: _timestamp_pb2.Timestamp
    def __init__(self, endpoint: _Optional[str] = ..., officer: _Optional[str] = ..., model: _Optional[str] = ..., coverage: _Optional[int] = ..., time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., officer_id: _Optional[str] = ..., officer_key: _Optional[str] = ...) -> None: ...

class ModelTrial(_message.Message):
    __slots__ = ["endpoint_class", "false_matches_serving", "false_matches_staged", "matched_by_both", "matched_by_neither", "matched_by_serving", "matched_by_staged", "strangers_serving", "strangers_staged"]
    ENDPOINT_CLASS_FIELD_NUMBER: _ClassVar[int]
    FALSE_MATCHES_SERVING_FIELD_NUMBER: _ClassVar[int]
    FALSE_MATCHES_STAGED_FIELD_NUMBER: _ClassVar[int]
    MATCHED_BY_BOTH_FIELD_NUMBER: _ClassVar[int]
    MATCHED_BY_NEITHER_FIELD_NUMBER: _ClassVar[int]
    MATCHED_BY_SERVING_FIELD_NUMBER: _ClassVar[int]
    MATCHED_BY_STAGED_FIELD_NUMBER: _ClassVar[int]
    STRANGERS_SERVING_FIELD_NUMBER: _ClassVar[int]
    STRANGERS_STAGED_FIELD_NUMBER: _ClassVar[int]
    endpoint_class: str
    false_matches_serving: int
    false_matches_staged: int
    matched_by_both: int
    matched_by_neither: int
    matched_by_serving: int
    matched_by_staged: int
    strangers_serving: int
    strangers_staged: int
    def __init__(self, endpoint_class: _Optional[str] = ..., matched_by_both: _Optional[int] = ..., matched_by_serving: _Optional[int] = ..., matched_by_staged: _Optional[int] = ..., matched_by_neither: _Optional[int] = ..., strangers_serving: _Optional[int] = ..., false_matches_serving: _Optional[int] = ..., strangers_staged: _Optional[int] = ..., false_matches_staged: _Optional[int] = ...) -> None: ...

class PeerHistory(_message.Message):
    __slots__ = ["compared_at", "followed", "order"]
    COMPARED_AT_FIELD_NUMBER: _ClassVar[int]
    FOLLOWED_FIELD_NUMBER: _ClassVar[int]
    ORDER_FIELD_NUMBER: _ClassVar[int]
    compared_at: int
    followed: bool
    order: HistoryOrder
    def __init__(self, order: _Optional[_Union[HistoryOrder, str]] = ..., compared_at: _Optional[int] = ..., followed: bool = ...) -> None: ...

class PlaceLegalHoldRequest(_message.Message):
    __slots__ = ["gallery", "matter", "purpose", "request_id", "session", "subject_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    MATTER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    matter: str
    purpose: str
    request_id: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., matter: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class PlaceLegalHoldResponse(_message.Message):
    __slots__ = ["holds", "receipt"]
    HOLDS_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    holds: int
    receipt: _common_pb2.Receipt
    def __init__(self, holds: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class PromoteStandbyRequest(_message.Message):
    __slots__ = ["force", "purpose", "request_id"]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    force: bool
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., force: bool = ...) -> None: ...

class PromoteStandbyResponse(_message.Message):
    __slots__ = ["forced_despite", "head", "history", "in_step_at", "missing_changes", "receipt"]
    FORCED_DESPITE_FIELD_NUMBER: _ClassVar[int]
    HEAD_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    IN_STEP_AT_FIELD_NUMBER: _ClassVar[int]
    MISSING_CHANGES_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    forced_despite: str
    head: ChangePlace
    history: str
    in_step_at: _timestamp_pb2.Timestamp
    missing_changes: int
    receipt: _common_pb2.Receipt
    def __init__(self, head: _Optional[_Union[ChangePlace, _Mapping]] = ..., in_step_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., missing_changes: _Optional[int] = ..., forced_despite: _Optional[str] = ..., history: _Optional[str] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class PruneAuditRequest(_message.Message):
    __slots__ = ["checkpoint", "page_size", "purpose", "request_id"]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    checkpoint: _common_pb2.Receipt
    page_size: int
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., checkpoint: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ..., page_size: _Optional[int] = ...) -> None: ...

class PruneAuditResponse(_message.Message):
    __slots__ = ["left", "pruned", "receipt"]
    LEFT_FIELD_NUMBER: _ClassVar[int]
    PRUNED_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    left: int
    pruned: int
    receipt: _common_pb2.Receipt
    def __init__(self, pruned: _Optional[int] = ..., left: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class QueryAuditRequest(_message.Message):
    __slots__ = ["before", "endpoint", "first", "gallery", "operations", "outcomes", "page_size", "purpose", "subject_id"]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    FIRST_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    OUTCOMES_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    before: _timestamp_pb2.Timestamp
    endpoint: str
    first: int
    gallery: str
    operations: _containers.RepeatedScalarFieldContainer[str]
    outcomes: _containers.RepeatedScalarFieldContainer[str]
    page_size: int
    purpose: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., before: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., operations: _Optional[_Iterable[str]] = ..., outcomes: _Optional[_Iterable[str]] = ..., endpoint: _Optional[str] = ..., subject_id: _Optional[str] = ..., gallery: _Optional[str] = ..., first: _Optional[int] = ..., page_size: _Optional[int] = ..., **kwargs) -> None: ...

class QueryAuditResponse(_message.Message):
    __slots__ = ["entries", "entries_moved", "next", "pseudonyms", "receipt"]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    ENTRIES_MOVED_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    PSEUDONYMS_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedScalarFieldContainer[bytes]
    entries_moved: int
    next: int
    pseudonyms: _containers.RepeatedScalarFieldContainer[bytes]
    receipt: _common_pb2.Receipt
    def __init__(self, entries: _Optional[_Iterable[bytes]] = ..., next: _Optional[int] = ..., entries_moved: _Optional[int] = ..., pseudonyms: _Optional[_Iterable[bytes]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ReleaseLegalHoldRequest(_message.Message):
    __slots__ = ["gallery", "matter", "purpose", "request_id", "session", "subject_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    MATTER_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    matter: str
    purpose: str
    request_id: str
    session: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., matter: _Optional[str] = ..., session: _Optional[str] = ...) -> None: ...

class ReleaseLegalHoldResponse(_message.Message):
    __slots__ = ["holds", "receipt"]
    HOLDS_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    holds: int
    receipt: _common_pb2.Receipt
    def __init__(self, holds: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ReloadRequest(_message.Message):
    __slots__ = ["force", "purpose"]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    force: bool
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., force: bool = ...) -> None: ...

class ReloadResponse(_message.Message):
    __slots__ = ["parts", "receipt"]
    PARTS_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    parts: _containers.RepeatedCompositeFieldContainer[ReloadedPart]
    receipt: _common_pb2.Receipt
    def __init__(self, parts: _Optional[_Iterable[_Union[ReloadedPart, _Mapping]]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class ReloadedPart(_message.Message):
    __slots__ = ["message", "part", "taken"]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PART_FIELD_NUMBER: _ClassVar[int]
    TAKEN_FIELD_NUMBER: _ClassVar[int]
    message: str
    part: str
    taken: bool
    def __init__(self, part: _Optional[str] = ..., taken: bool = ..., message: _Optional[str] = ...) -> None: ...

class RollBackModelRequest(_message.Message):
    __slots__ = ["purpose", "request_id"]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class RollBackModelResponse(_message.Message):
    __slots__ = ["receipt"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    def __init__(self, receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class RotateGalleryRequest(_message.Message):
    __slots__ = ["name", "purpose", "request_id"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    name: str
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., name: _Optional[str] = ...) -> None: ...

class RotateGalleryResponse(_message.Message):
    __slots__ = ["gallery", "receipt"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    gallery: Gallery
    receipt: _common_pb2.Receipt
    def __init__(self, gallery: _Optional[_Union[Gallery, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class RunRetentionRequest(_message.Message):
    __slots__ = ["purpose", "request_id"]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class RunRetentionResponse(_message.Message):
    __slots__ = ["erased", "more", "receipt"]
    ERASED_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    erased: int
    more: bool
    receipt: _common_pb2.Receipt
    def __init__(self, erased: _Optional[int] = ..., more: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class SetIdRuleRequest(_message.Message):
    __slots__ = ["id_rule", "name", "purpose", "request_id"]
    ID_RULE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    id_rule: IdRule
    name: str
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ..., name: _Optional[str] = ..., id_rule: _Optional[_Union[IdRule, _Mapping]] = ...) -> None: ...

class SetIdRuleResponse(_message.Message):
    __slots__ = ["gallery", "receipt"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    gallery: Gallery
    receipt: _common_pb2.Receipt
    def __init__(self, gallery: _Optional[_Union[Gallery, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class StageModelRequest(_message.Message):
    __slots__ = ["purpose", "request_id"]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    purpose: str
    request_id: str
    def __init__(self, purpose: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class StageModelResponse(_message.Message):
    __slots__ = ["model", "receipt"]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    model: str
    receipt: _common_pb2.Receipt
    def __init__(self, model: _Optional[str] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class StagedModel(_message.Message):
    __slots__ = ["all_references", "complete_at", "configured", "decides", "forecasts", "model", "policy_fault", "proposal", "references", "staged_at", "trials"]
    ALL_REFERENCES_FIELD_NUMBER: _ClassVar[int]
    COMPLETE_AT_FIELD_NUMBER: _ClassVar[int]
    CONFIGURED_FIELD_NUMBER: _ClassVar[int]
    DECIDES_FIELD_NUMBER: _ClassVar[int]
    FORECASTS_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    POLICY_FAULT_FIELD_NUMBER: _ClassVar[int]
    PROPOSAL_FIELD_NUMBER: _ClassVar[int]
    REFERENCES_FIELD_NUMBER: _ClassVar[int]
    STAGED_AT_FIELD_NUMBER: _ClassVar[int]
    TRIALS_FIELD_NUMBER: _ClassVar[int]
    all_references: int
    complete_at: _timestamp_pb2.Timestamp
    configured: bool
    decides: bool
    forecasts: _containers.RepeatedCompositeFieldContainer[ModelForecast]
    model: str
    policy_fault: str
    proposal: ModelProposal
    references: int
    staged_at: _timestamp_pb2.Timestamp
    trials: _containers.RepeatedCompositeFieldContainer[ModelTrial]
    def __init__(self, model: _Optional[str] = ..., staged_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., references: _Optional[int] = ..., all_references: _Optional[int] = ..., complete_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., configured: bool = ..., policy_fault: _Optional[str] = ..., trials: _Optional[_Iterable[_Union[ModelTrial, _Mapping]]] = ..., decides: bool = ..., proposal: _Optional[_Union[ModelProposal, _Mapping]] = ..., forecasts: _Optional[_Iterable[_Union[ModelForecast, _Mapping]]] = ...) -> None: ...

class StrangerRate(_message.Message):
    __slots__ = ["by_pack", "corrected", "raised_by", "target_fmr"]
    BY_PACK_FIELD_NUMBER: _ClassVar[int]
    CORRECTED_FIELD_NUMBER: _ClassVar[int]
    RAISED_BY_FIELD_NUMBER: _ClassVar[int]
    TARGET_FMR_FIELD_NUMBER: _ClassVar[int]
    by_pack: _common_pb2.MeasuredShare
    corrected: _common_pb2.MeasuredShare
    raised_by: float
    target_fmr: float
    def __init__(self, target_fmr: _Optional[float] = ..., by_pack: _Optional[_Union[_common_pb2.MeasuredShare, _Mapping]] = ..., raised_by: _Optional[float] = ..., corrected: _Optional[_Union[_common_pb2.MeasuredShare, _Mapping]] = ...) -> None: ...

class StrangerSurvey(_message.Message):
    __slots__ = ["endpoint_class", "measured_at", "people", "rates", "sample_id"]
    ENDPOINT_CLASS_FIELD_NUMBER: _ClassVar[int]
    MEASURED_AT_FIELD_NUMBER: _ClassVar[int]
    PEOPLE_FIELD_NUMBER: _ClassVar[int]
    RATES_FIELD_NUMBER: _ClassVar[int]
    SAMPLE_ID_FIELD_NUMBER: _ClassVar[int]
    endpoint_class: str
    measured_at: _timestamp_pb2.Timestamp
    people: int
    rates: _containers.RepeatedCompositeFieldContainer[StrangerRate]
    sample_id: str
    def __init__(self, endpoint_class: _Optional[str] = ..., people: _Optional[int] = ..., measured_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., rates: _Optional[_Iterable[_Union[StrangerRate, _Mapping]]] = ..., sample_id: _Optional[str] = ...) -> None: ...

class StreamChangesRequest(_message.Message):
    __slots__ = ["after", "compare", "first", "history", "leads_since", "purpose"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    COMPARE_FIELD_NUMBER: _ClassVar[int]
    FIRST_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    LEADS_SINCE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    after: ChangePlace
    compare: ChangePlace
    first: int
    history: PeerHistory
    leads_since: _timestamp_pb2.Timestamp
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., first: _Optional[int] = ..., after: _Optional[_Union[ChangePlace, _Mapping]] = ..., leads_since: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., history: _Optional[_Union[PeerHistory, _Mapping]] = ..., compare: _Optional[_Union[ChangePlace, _Mapping]] = ...) -> None: ...

class StreamChangesResponse(_message.Message):
    __slots__ = ["changes", "head", "history", "leads_since", "tally"]
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    HEAD_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    LEADS_SINCE_FIELD_NUMBER: _ClassVar[int]
    TALLY_FIELD_NUMBER: _ClassVar[int]
    changes: _containers.RepeatedCompositeFieldContainer[Change]
    head: ChangePlace
    history: PeerHistory
    leads_since: _timestamp_pb2.Timestamp
    tally: int
    def __init__(self, changes: _Optional[_Iterable[_Union[Change, _Mapping]]] = ..., head: _Optional[_Union[ChangePlace, _Mapping]] = ..., tally: _Optional[int] = ..., leads_since: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., history: _Optional[_Union[PeerHistory, _Mapping]] = ...) -> None: ...

class SubjectExport(_message.Message):
    __slots__ = ["approved_by", "audit_entries", "cases", "dimension", "encounters", "entries_moved", "entries_moved_before", "expected", "exported_by", "format", "former_pseudonym", "gallery", "images", "look_alikes", "made_at", "model", "pseudonym", "referrals", "renewal", "subject_id"]
    APPROVED_BY_FIELD_NUMBER: _ClassVar[int]
    AUDIT_ENTRIES_FIELD_NUMBER: _ClassVar[int]
    CASES_FIELD_NUMBER: _ClassVar[int]
    DIMENSION_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTERS_FIELD_NUMBER: _ClassVar[int]
    ENTRIES_MOVED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    ENTRIES_MOVED_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_FIELD_NUMBER: _ClassVar[int]
    EXPORTED_BY_FIELD_NUMBER: _ClassVar[int]
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    FORMER_PSEUDONYM_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    IMAGES_FIELD_NUMBER: _ClassVar[int]
    LOOK_ALIKES_FIELD_NUMBER: _ClassVar[int]
    MADE_AT_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    PSEUDONYM_FIELD_NUMBER: _ClassVar[int]
    REFERRALS_FIELD_NUMBER: _ClassVar[int]
    RENEWAL_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    approved_by: str
    audit_entries: _containers.RepeatedScalarFieldContainer[bytes]
    cases: _containers.RepeatedCompositeFieldContainer[_case_service_pb2.Case]
    dimension: int
    encounters: _containers.RepeatedCompositeFieldContainer[_enrolment_service_pb2.Encounter]
    entries_moved: int
    entries_moved_before: _timestamp_pb2.Timestamp
    expected: _containers.RepeatedCompositeFieldContainer[_lane_service_pb2.ExpectedList]
    exported_by: str
    format: str
    former_pseudonym: bytes
    gallery: str
    images: _containers.RepeatedCompositeFieldContainer[KeptImage]
    look_alikes: _containers.RepeatedCompositeFieldContainer[_case_service_pb2.LookAlikes]
    made_at: _timestamp_pb2.Timestamp
    model: str
    pseudonym: bytes
    referrals: _containers.RepeatedCompositeFieldContainer[_case_service_pb2.StandingReferral]
    renewal: _enrolment_service_pb2.Renewal
    subject_id: str
    def __init__(self, format: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., made_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., approved_by: _Optional[str] = ..., exported_by: _Optional[str] = ..., model: _Optional[str] = ..., dimension: _Optional[int] = ..., encounters: _Optional[_Iterable[_Union[_enrolment_service_pb2.Encounter, _Mapping]]] = ..., pseudonym: _Optional[bytes] = ..., audit_entries: _Optional[_Iterable[bytes]] = ..., images: _Optional[_Iterable[_Union[KeptImage, _Mapping]]] = ..., cases: _Optional[_Iterable[_Union[_case_service_pb2.Case, _Mapping]]] = ..., expected: _Optional[_Iterable[_Union[_lane_service_pb2.ExpectedList, _Mapping]]] = ..., look_alikes: _Optional[_Iterable[_Union[_case_service_pb2.LookAlikes, _Mapping]]] = ..., renewal: _Optional[_Union[_enrolment_service_pb2.Renewal, _Mapping]] = ..., entries_moved: _Optional[int] = ..., entries_moved_before: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., former_pseudonym: _Optional[bytes] = ..., referrals: _Optional[_Iterable[_Union[_case_service_pb2.StandingReferral, _Mapping]]] = ...) -> None: ...

class TravellerCount(_message.Message):
    __slots__ = ["endpoint_class", "result", "site", "travellers"]
    ENDPOINT_CLASS_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    TRAVELLERS_FIELD_NUMBER: _ClassVar[int]
    endpoint_class: str
    result: str
    site: str
    travellers: int
    def __init__(self, site: _Optional[str] = ..., endpoint_class: _Optional[str] = ..., result: _Optional[str] = ..., travellers: _Optional[int] = ...) -> None: ...

class LetterCase(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class HistoryOrder(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
