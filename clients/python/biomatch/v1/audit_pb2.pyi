from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AuditArchive(_message.Message):
    __slots__ = ["entries", "format", "index", "summary"]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    SUMMARY_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedScalarFieldContainer[bytes]
    format: str
    index: _containers.RepeatedScalarFieldContainer[bytes]
    summary: bytes
    def __init__(self, format: _Optional[str] = ..., entries: _Optional[_Iterable[bytes]] = ..., index: _Optional[_Iterable[bytes]] = ..., summary: _Optional[bytes] = ...) -> None: ...

class AuditEntry(_message.Message):
    __slots__ = ["calibration_id", "case_id", "checksum", "compared", "denials", "document", "encounter", "endpoint", "erased", "expected_list", "final_at", "galleries", "inputs", "last_change", "left_galleries", "listed", "listed_after", "listed_from", "liveness", "model", "named_subjects", "officer", "officer_authenticated_by", "officer_id", "officer_rank", "officer_staff_id", "operation", "outcome", "pictures", "policy_version", "previous", "purpose", "reasons", "remains", "returned_to", "salt", "sample_id", "scores", "sequence", "signature", "signed_out", "software", "stands_for", "subject", "target_rate", "threshold", "time"]
    CALIBRATION_ID_FIELD_NUMBER: _ClassVar[int]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    CHECKSUM_FIELD_NUMBER: _ClassVar[int]
    COMPARED_FIELD_NUMBER: _ClassVar[int]
    DENIALS_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    ERASED_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_LIST_FIELD_NUMBER: _ClassVar[int]
    FINAL_AT_FIELD_NUMBER: _ClassVar[int]
    GALLERIES_FIELD_NUMBER: _ClassVar[int]
    INPUTS_FIELD_NUMBER: _ClassVar[int]
    LAST_CHANGE_FIELD_NUMBER: _ClassVar[int]
    LEFT_GALLERIES_FIELD_NUMBER: _ClassVar[int]
    LISTED_AFTER_FIELD_NUMBER: _ClassVar[int]
    LISTED_FIELD_NUMBER: _ClassVar[int]
    LISTED_FROM_FIELD_NUMBER: _ClassVar[int]
    LIVENESS_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    NAMED_SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    OFFICER_AUTHENTICATED_BY_FIELD_NUMBER: _ClassVar[int]
    OFFICER_FIELD_NUMBER: _ClassVar[int]
    OFFICER_ID_FIELD_NUMBER: _ClassVar[int]
    OFFICER_RANK_FIELD_NUMBER: _ClassVar[int]
    OFFICER_STAFF_ID_FIELD_NUMBER: _ClassVar[int]
    OPERATION_FIELD_NUMBER: _ClassVar[int]
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    PICTURES_FIELD_NUMBER: _ClassVar[int]
    POLICY_VERSION_FIELD_NUMBER: _ClassVar[int]
    PREVIOUS_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REASONS_FIELD_NUMBER: _ClassVar[int]
    REMAINS_FIELD_NUMBER: _ClassVar[int]
    RETURNED_TO_FIELD_NUMBER: _ClassVar[int]
    SALT_FIELD_NUMBER: _ClassVar[int]
    SAMPLE_ID_FIELD_NUMBER: _ClassVar[int]
    SCORES_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    SIGNATURE_FIELD_NUMBER: _ClassVar[int]
    SIGNED_OUT_FIELD_NUMBER: _ClassVar[int]
    SOFTWARE_FIELD_NUMBER: _ClassVar[int]
    STANDS_FOR_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    TARGET_RATE_FIELD_NUMBER: _ClassVar[int]
    THRESHOLD_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    calibration_id: str
    case_id: str
    checksum: bytes
    compared: int
    denials: int
    document: str
    encounter: bytes
    endpoint: str
    erased: int
    expected_list: str
    final_at: _timestamp_pb2.Timestamp
    galleries: _containers.RepeatedScalarFieldContainer[str]
    inputs: _containers.RepeatedScalarFieldContainer[bytes]
    last_change: _timestamp_pb2.Timestamp
    left_galleries: _containers.RepeatedScalarFieldContainer[str]
    listed: int
    listed_after: bytes
    listed_from: int
    liveness: AuditLiveness
    model: str
    named_subjects: _containers.RepeatedScalarFieldContainer[bytes]
    officer: str
    officer_authenticated_by: str
    officer_id: str
    officer_rank: int
    officer_staff_id: str
    operation: str
    outcome: str
    pictures: _containers.RepeatedCompositeFieldContainer[AuditPicture]
    policy_version: str
    previous: bytes
    purpose: str
    reasons: _containers.RepeatedScalarFieldContainer[str]
    remains: bytes
    returned_to: _timestamp_pb2.Timestamp
    salt: bytes
    sample_id: str
    scores: _containers.RepeatedCompositeFieldContainer[AuditScore]
    sequence: int
    signature: bytes
    signed_out: str
    software: str
    stands_for: bytes
    subject: bytes
    target_rate: float
    threshold: float
    time: _timestamp_pb2.Timestamp
    def __init__(self, sequence: _Optional[int] = ..., previous: _Optional[bytes] = ..., time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., endpoint: _Optional[str] = ..., purpose: _Optional[str] = ..., operation: _Optional[str] = ..., policy_version: _Optional[str] = ..., galleries: _Optional[_Iterable[str]] = ..., subject: _Optional[bytes] = ..., encounter: _Optional[bytes] = ..., inputs: _Optional[_Iterable[bytes]] = ..., outcome: _Optional[str] = ..., reasons: _Optional[_Iterable[str]] = ..., model: _Optional[str] = ..., calibration_id: _Optional[str] = ..., target_rate: _Optional[float] = ..., threshold: _Optional[float] = ..., compared: _Optional[int] = ..., scores: _Optional[_Iterable[_Union[AuditScore, _Mapping]]] = ..., erased: _Optional[int] = ..., signature: _Optional[bytes] = ..., liveness: _Optional[_Union[AuditLiveness, _Mapping]] = ..., document: _Optional[str] = ..., salt: _Optional[bytes] = ..., named_subjects: _Optional[_Iterable[bytes]] = ..., denials: _Optional[int] = ..., pictures: _Optional[_Iterable[_Union[AuditPicture, _Mapping]]] = ..., officer: _Optional[str] = ..., officer_authenticated_by: _Optional[str] = ..., officer_id: _Optional[str] = ..., officer_rank: _Optional[int] = ..., officer_staff_id: _Optional[str] = ..., signed_out: _Optional[str] = ..., listed: _Optional[int] = ..., listed_after: _Optional[bytes] = ..., listed_from: _Optional[int] = ..., case_id: _Optional[str] = ..., final_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., software: _Optional[str] = ..., expected_list: _Optional[str] = ..., sample_id: _Optional[str] = ..., returned_to: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., last_change: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., stands_for: _Optional[bytes] = ..., remains: _Optional[bytes] = ..., left_galleries: _Optional[_Iterable[str]] = ..., checksum: _Optional[bytes] = ...) -> None: ...

class AuditExport(_message.Message):
    __slots__ = ["entries", "format", "head"]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    HEAD_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedScalarFieldContainer[bytes]
    format: str
    head: bytes
    def __init__(self, format: _Optional[str] = ..., head: _Optional[bytes] = ..., entries: _Optional[_Iterable[bytes]] = ...) -> None: ...

class AuditLiveness(_message.Message):
    __slots__ = ["cameras", "judged_by", "networks", "result", "score", "threshold", "too_close"]
    CAMERAS_FIELD_NUMBER: _ClassVar[int]
    JUDGED_BY_FIELD_NUMBER: _ClassVar[int]
    NETWORKS_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    SCORE_FIELD_NUMBER: _ClassVar[int]
    THRESHOLD_FIELD_NUMBER: _ClassVar[int]
    TOO_CLOSE_FIELD_NUMBER: _ClassVar[int]
    cameras: str
    judged_by: str
    networks: str
    result: str
    score: float
    threshold: float
    too_close: bool
    def __init__(self, score: _Optional[float] = ..., threshold: _Optional[float] = ..., too_close: bool = ..., judged_by: _Optional[str] = ..., result: _Optional[str] = ..., networks: _Optional[str] = ..., cameras: _Optional[str] = ...) -> None: ...

class AuditPicture(_message.Message):
    __slots__ = ["faces", "turned"]
    FACES_FIELD_NUMBER: _ClassVar[int]
    TURNED_FIELD_NUMBER: _ClassVar[int]
    faces: int
    turned: int
    def __init__(self, faces: _Optional[int] = ..., turned: _Optional[int] = ...) -> None: ...

class AuditScore(_message.Message):
    __slots__ = ["deduction", "gallery", "score", "subject"]
    DEDUCTION_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    SCORE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    deduction: float
    gallery: str
    score: float
    subject: bytes
    def __init__(self, gallery: _Optional[str] = ..., subject: _Optional[bytes] = ..., score: _Optional[float] = ..., deduction: _Optional[float] = ...) -> None: ...
