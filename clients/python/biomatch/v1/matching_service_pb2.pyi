from biomatch.v1 import common_pb2 as _common_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

AGE_GROUP_12_TO_17: AgeGroup
AGE_GROUP_18_TO_29: AgeGroup
AGE_GROUP_30_TO_44: AgeGroup
AGE_GROUP_45_TO_59: AgeGroup
AGE_GROUP_60_AND_OVER: AgeGroup
AGE_GROUP_UNDER_12: AgeGroup
AGE_GROUP_UNSPECIFIED: AgeGroup
DESCRIPTOR: _descriptor.FileDescriptor
DOCUMENT_CHECK_CERTIFICATE_VALIDITY: DocumentCheck
DOCUMENT_CHECK_DATA_GROUP_INTEGRITY: DocumentCheck
DOCUMENT_CHECK_DS_CERTIFICATE_SIGNATURE: DocumentCheck
DOCUMENT_CHECK_ISSUING_STATE: DocumentCheck
DOCUMENT_CHECK_MRZ_CHECK_DIGITS: DocumentCheck
DOCUMENT_CHECK_REVOCATION_STATE: DocumentCheck
DOCUMENT_CHECK_SECURITY_OBJECT: DocumentCheck
DOCUMENT_CHECK_UNSPECIFIED: DocumentCheck
DOCUMENT_FINDING_ALGORITHM: DocumentFinding
DOCUMENT_FINDING_CHECK_DIGITS: DocumentFinding
DOCUMENT_FINDING_DIGEST: DocumentFinding
DOCUMENT_FINDING_ISSUING_STATE: DocumentFinding
DOCUMENT_FINDING_MALFORMED: DocumentFinding
DOCUMENT_FINDING_REVOCATION_UNCHECKED: DocumentFinding
DOCUMENT_FINDING_REVOCATION_UNKNOWN: DocumentFinding
DOCUMENT_FINDING_SIGNATURE: DocumentFinding
DOCUMENT_FINDING_SIGNER_EXPIRED: DocumentFinding
DOCUMENT_FINDING_SIGNER_IDENTIFIER: DocumentFinding
DOCUMENT_FINDING_SIGNER_REVOKED: DocumentFinding
DOCUMENT_FINDING_SIGNER_UNKNOWN: DocumentFinding
DOCUMENT_FINDING_UNSPECIFIED: DocumentFinding
DOCUMENT_RESULT_AUTHENTIC: DocumentResult
DOCUMENT_RESULT_NOT_AUTHENTIC: DocumentResult
DOCUMENT_RESULT_UNDETERMINED: DocumentResult
DOCUMENT_RESULT_UNSPECIFIED: DocumentResult
SEX_FEMALE: Sex
SEX_MALE: Sex
SEX_OTHER: Sex
SEX_UNSPECIFIED: Sex

class Age(_message.Message):
    __slots__ = ["date_of_birth", "years"]
    DATE_OF_BIRTH_FIELD_NUMBER: _ClassVar[int]
    YEARS_FIELD_NUMBER: _ClassVar[int]
    date_of_birth: str
    years: int
    def __init__(self, years: _Optional[int] = ..., date_of_birth: _Optional[str] = ...) -> None: ...

class Candidate(_message.Message):
    __slots__ = ["band", "encounter_id", "gallery", "raw", "subject_id"]
    BAND_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    RAW_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    band: _common_pb2.ScoreBand
    encounter_id: str
    gallery: str
    raw: _common_pb2.RawScore
    subject_id: str
    def __init__(self, gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter_id: _Optional[str] = ..., band: _Optional[_Union[_common_pb2.ScoreBand, str]] = ..., raw: _Optional[_Union[_common_pb2.RawScore, _Mapping]] = ...) -> None: ...

class CompareRequest(_message.Message):
    __slots__ = ["age", "probe", "purpose", "reference", "reference_captured_at", "rehearsal"]
    AGE_FIELD_NUMBER: _ClassVar[int]
    PROBE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_CAPTURED_AT_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    REHEARSAL_FIELD_NUMBER: _ClassVar[int]
    age: Age
    probe: _common_pb2.Probe
    purpose: str
    reference: _common_pb2.Probe
    reference_captured_at: _timestamp_pb2.Timestamp
    rehearsal: _common_pb2.Rehearsal
    def __init__(self, purpose: _Optional[str] = ..., probe: _Optional[_Union[_common_pb2.Probe, _Mapping]] = ..., reference: _Optional[_Union[_common_pb2.Probe, _Mapping]] = ..., age: _Optional[_Union[Age, _Mapping]] = ..., reference_captured_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., rehearsal: _Optional[_Union[_common_pb2.Rehearsal, _Mapping]] = ...) -> None: ...

class CompareResponse(_message.Message):
    __slots__ = ["band", "basis", "case_id", "decision", "hint", "probe", "raw", "reason", "reason_is_reference", "receipt", "reference", "rehearsed", "renew", "retry_after_ms", "times"]
    BAND_FIELD_NUMBER: _ClassVar[int]
    BASIS_FIELD_NUMBER: _ClassVar[int]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    DECISION_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    PROBE_FIELD_NUMBER: _ClassVar[int]
    RAW_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    REASON_IS_REFERENCE_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    REHEARSED_FIELD_NUMBER: _ClassVar[int]
    RENEW_FIELD_NUMBER: _ClassVar[int]
    RETRY_AFTER_MS_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    band: _common_pb2.ScoreBand
    basis: _common_pb2.MatchBasis
    case_id: str
    decision: _common_pb2.Decision
    hint: _common_pb2.Hint
    probe: _common_pb2.ProbeReport
    raw: _common_pb2.RawScore
    reason: _common_pb2.Reason
    reason_is_reference: bool
    receipt: _common_pb2.Receipt
    reference: _common_pb2.ProbeReport
    rehearsed: bool
    renew: bool
    retry_after_ms: int
    times: _common_pb2.StageTimes
    def __init__(self, decision: _Optional[_Union[_common_pb2.Decision, str]] = ..., reason: _Optional[_Union[_common_pb2.Reason, str]] = ..., reason_is_reference: bool = ..., band: _Optional[_Union[_common_pb2.ScoreBand, str]] = ..., raw: _Optional[_Union[_common_pb2.RawScore, _Mapping]] = ..., basis: _Optional[_Union[_common_pb2.MatchBasis, _Mapping]] = ..., probe: _Optional[_Union[_common_pb2.ProbeReport, _Mapping]] = ..., reference: _Optional[_Union[_common_pb2.ProbeReport, _Mapping]] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., retry_after_ms: _Optional[int] = ..., hint: _Optional[_Union[_common_pb2.Hint, _Mapping]] = ..., renew: bool = ..., case_id: _Optional[str] = ..., rehearsed: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class DocumentRemark(_message.Message):
    __slots__ = ["check", "finding"]
    CHECK_FIELD_NUMBER: _ClassVar[int]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    check: DocumentCheck
    finding: DocumentFinding
    def __init__(self, check: _Optional[_Union[DocumentCheck, str]] = ..., finding: _Optional[_Union[DocumentFinding, str]] = ...) -> None: ...

class DocumentVerdict(_message.Message):
    __slots__ = ["authentic", "country", "finding", "remarks", "result"]
    AUTHENTIC_FIELD_NUMBER: _ClassVar[int]
    COUNTRY_FIELD_NUMBER: _ClassVar[int]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    REMARKS_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    authentic: bool
    country: str
    finding: DocumentFinding
    remarks: _containers.RepeatedCompositeFieldContainer[DocumentRemark]
    result: DocumentResult
    def __init__(self, authentic: bool = ..., finding: _Optional[_Union[DocumentFinding, str]] = ..., country: _Optional[str] = ..., result: _Optional[_Union[DocumentResult, str]] = ..., remarks: _Optional[_Iterable[_Union[DocumentRemark, _Mapping]]] = ...) -> None: ...

class DuplicatePair(_message.Message):
    __slots__ = ["duplicate", "encounter_id", "subject_id"]
    DUPLICATE_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    duplicate: Candidate
    encounter_id: str
    subject_id: str
    def __init__(self, subject_id: _Optional[str] = ..., encounter_id: _Optional[str] = ..., duplicate: _Optional[_Union[Candidate, _Mapping]] = ...) -> None: ...

class FindDuplicatesRequest(_message.Message):
    __slots__ = ["gallery", "page_token", "purpose"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    page_token: str
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., page_token: _Optional[str] = ...) -> None: ...

class FindDuplicatesResponse(_message.Message):
    __slots__ = ["basis", "more_than_listed", "next_page_token", "pairs", "receipt", "references", "searched", "times"]
    BASIS_FIELD_NUMBER: _ClassVar[int]
    MORE_THAN_LISTED_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PAIRS_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REFERENCES_FIELD_NUMBER: _ClassVar[int]
    SEARCHED_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    basis: _common_pb2.MatchBasis
    more_than_listed: _containers.RepeatedScalarFieldContainer[str]
    next_page_token: str
    pairs: _containers.RepeatedCompositeFieldContainer[DuplicatePair]
    receipt: _common_pb2.Receipt
    references: int
    searched: int
    times: _common_pb2.StageTimes
    def __init__(self, pairs: _Optional[_Iterable[_Union[DuplicatePair, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., searched: _Optional[int] = ..., references: _Optional[int] = ..., more_than_listed: _Optional[_Iterable[str]] = ..., basis: _Optional[_Union[_common_pb2.MatchBasis, _Mapping]] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class IdentifyEncounterRequest(_message.Message):
    __slots__ = ["encounter_id", "filter", "galleries", "gallery", "max_candidates", "purpose", "subject_id"]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    GALLERIES_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    MAX_CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounter_id: str
    filter: IdentifyFilter
    galleries: _containers.RepeatedScalarFieldContainer[str]
    gallery: str
    max_candidates: int
    purpose: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., encounter_id: _Optional[str] = ..., galleries: _Optional[_Iterable[str]] = ..., max_candidates: _Optional[int] = ..., filter: _Optional[_Union[IdentifyFilter, _Mapping]] = ...) -> None: ...

class IdentifyEncounterResponse(_message.Message):
    __slots__ = ["basis", "candidates", "decision", "receipt", "times"]
    BASIS_FIELD_NUMBER: _ClassVar[int]
    CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    DECISION_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    basis: _common_pb2.MatchBasis
    candidates: _containers.RepeatedCompositeFieldContainer[Candidate]
    decision: _common_pb2.Decision
    receipt: _common_pb2.Receipt
    times: _common_pb2.StageTimes
    def __init__(self, decision: _Optional[_Union[_common_pb2.Decision, str]] = ..., candidates: _Optional[_Iterable[_Union[Candidate, _Mapping]]] = ..., basis: _Optional[_Union[_common_pb2.MatchBasis, _Mapping]] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class IdentifyFilter(_message.Message):
    __slots__ = ["captured_before", "captured_from", "encounter_types", "expected_list", "sites", "subject_ids"]
    CAPTURED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    CAPTURED_FROM_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_TYPES_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_LIST_FIELD_NUMBER: _ClassVar[int]
    SITES_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_IDS_FIELD_NUMBER: _ClassVar[int]
    captured_before: _timestamp_pb2.Timestamp
    captured_from: _timestamp_pb2.Timestamp
    encounter_types: _containers.RepeatedScalarFieldContainer[str]
    expected_list: str
    sites: _containers.RepeatedScalarFieldContainer[str]
    subject_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, encounter_types: _Optional[_Iterable[str]] = ..., sites: _Optional[_Iterable[str]] = ..., captured_from: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., captured_before: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., subject_ids: _Optional[_Iterable[str]] = ..., expected_list: _Optional[str] = ...) -> None: ...

class IdentifyRequest(_message.Message):
    __slots__ = ["filter", "galleries", "max_candidates", "probe", "purpose", "rehearsal"]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    GALLERIES_FIELD_NUMBER: _ClassVar[int]
    MAX_CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    PROBE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REHEARSAL_FIELD_NUMBER: _ClassVar[int]
    filter: IdentifyFilter
    galleries: _containers.RepeatedScalarFieldContainer[str]
    max_candidates: int
    probe: _common_pb2.Probe
    purpose: str
    rehearsal: _common_pb2.Rehearsal
    def __init__(self, purpose: _Optional[str] = ..., galleries: _Optional[_Iterable[str]] = ..., probe: _Optional[_Union[_common_pb2.Probe, _Mapping]] = ..., max_candidates: _Optional[int] = ..., filter: _Optional[_Union[IdentifyFilter, _Mapping]] = ..., rehearsal: _Optional[_Union[_common_pb2.Rehearsal, _Mapping]] = ...) -> None: ...

class IdentifyResponse(_message.Message):
    __slots__ = ["basis", "candidates", "decision", "hint", "probe", "reason", "receipt", "rehearsed", "retry_after_ms", "times"]
    BASIS_FIELD_NUMBER: _ClassVar[int]
    CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    DECISION_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    PROBE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REHEARSED_FIELD_NUMBER: _ClassVar[int]
    RETRY_AFTER_MS_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    basis: _common_pb2.MatchBasis
    candidates: _containers.RepeatedCompositeFieldContainer[Candidate]
    decision: _common_pb2.Decision
    hint: _common_pb2.Hint
    probe: _common_pb2.ProbeReport
    reason: _common_pb2.Reason
    receipt: _common_pb2.Receipt
    rehearsed: bool
    retry_after_ms: int
    times: _common_pb2.StageTimes
    def __init__(self, decision: _Optional[_Union[_common_pb2.Decision, str]] = ..., reason: _Optional[_Union[_common_pb2.Reason, str]] = ..., candidates: _Optional[_Iterable[_Union[Candidate, _Mapping]]] = ..., basis: _Optional[_Union[_common_pb2.MatchBasis, _Mapping]] = ..., probe: _Optional[_Union[_common_pb2.ProbeReport, _Mapping]] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., retry_after_ms: _Optional[int] = ..., hint: _Optional[_Union[_common_pb2.Hint, _Mapping]] = ..., rehearsed: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class IdentifySubjectRequest(_message.Message):
    __slots__ = ["filter", "galleries", "gallery", "max_candidates", "purpose", "subject_id"]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    GALLERIES_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    MAX_CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    filter: IdentifyFilter
    galleries: _containers.RepeatedScalarFieldContainer[str]
    gallery: str
    max_candidates: int
    purpose: str
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., galleries: _Optional[_Iterable[str]] = ..., max_candidates: _Optional[int] = ..., filter: _Optional[_Union[IdentifyFilter, _Mapping]] = ...) -> None: ...

class IdentifySubjectResponse(_message.Message):
    __slots__ = ["basis", "candidates", "decision", "receipt", "times"]
    BASIS_FIELD_NUMBER: _ClassVar[int]
    CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    DECISION_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    basis: _common_pb2.MatchBasis
    candidates: _containers.RepeatedCompositeFieldContainer[Candidate]
    decision: _common_pb2.Decision
    receipt: _common_pb2.Receipt
    times: _common_pb2.StageTimes
    def __init__(self, decision: _Optional[_Union[_common_pb2.Decision, str]] = ..., candidates: _Optional[_Iterable[_Union[Candidate, _Mapping]]] = ..., basis: _Optional[_Union[_common_pb2.MatchBasis, _Mapping]] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class MeasureGalleryRequest(_message.Message):
    __slots__ = ["gallery", "measurement", "probes", "purpose"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    MEASUREMENT_FIELD_NUMBER: _ClassVar[int]
    PROBES_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    measurement: bytes
    probes: int
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., probes: _Optional[int] = ..., measurement: _Optional[bytes] = ...) -> None: ...

class MeasureGalleryResponse(_message.Message):
    __slots__ = ["complete", "least_fpir", "mated", "measurement", "points", "probes", "receipt", "references", "searched", "suspects", "times"]
    COMPLETE_FIELD_NUMBER: _ClassVar[int]
    LEAST_FPIR_FIELD_NUMBER: _ClassVar[int]
    MATED_FIELD_NUMBER: _ClassVar[int]
    MEASUREMENT_FIELD_NUMBER: _ClassVar[int]
    POINTS_FIELD_NUMBER: _ClassVar[int]
    PROBES_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REFERENCES_FIELD_NUMBER: _ClassVar[int]
    SEARCHED_FIELD_NUMBER: _ClassVar[int]
    SUSPECTS_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    complete: bool
    least_fpir: float
    mated: int
    measurement: bytes
    points: _containers.RepeatedCompositeFieldContainer[SearchPoint]
    probes: int
    receipt: _common_pb2.Receipt
    references: int
    searched: int
    suspects: _containers.RepeatedCompositeFieldContainer[DuplicatePair]
    times: _common_pb2.StageTimes
    def __init__(self, measurement: _Optional[bytes] = ..., complete: bool = ..., searched: _Optional[int] = ..., probes: _Optional[int] = ..., mated: _Optional[int] = ..., references: _Optional[int] = ..., suspects: _Optional[_Iterable[_Union[DuplicatePair, _Mapping]]] = ..., points: _Optional[_Iterable[_Union[SearchPoint, _Mapping]]] = ..., least_fpir: _Optional[float] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class PersonGroups(_message.Message):
    __slots__ = ["age_group", "issuing_state", "sex"]
    AGE_GROUP_FIELD_NUMBER: _ClassVar[int]
    ISSUING_STATE_FIELD_NUMBER: _ClassVar[int]
    SEX_FIELD_NUMBER: _ClassVar[int]
    age_group: AgeGroup
    issuing_state: str
    sex: Sex
    def __init__(self, age_group: _Optional[_Union[AgeGroup, str]] = ..., sex: _Optional[_Union[Sex, str]] = ..., issuing_state: _Optional[str] = ...) -> None: ...

class SearchPoint(_message.Message):
    __slots__ = ["fnir", "fpir", "fpir_without_suspects", "target_fpir", "threshold"]
    FNIR_FIELD_NUMBER: _ClassVar[int]
    FPIR_FIELD_NUMBER: _ClassVar[int]
    FPIR_WITHOUT_SUSPECTS_FIELD_NUMBER: _ClassVar[int]
    TARGET_FPIR_FIELD_NUMBER: _ClassVar[int]
    THRESHOLD_FIELD_NUMBER: _ClassVar[int]
    fnir: _common_pb2.MeasuredShare
    fpir: _common_pb2.MeasuredShare
    fpir_without_suspects: _common_pb2.MeasuredShare
    target_fpir: float
    threshold: float
    def __init__(self, target_fpir: _Optional[float] = ..., threshold: _Optional[float] = ..., fpir: _Optional[_Union[_common_pb2.MeasuredShare, _Mapping]] = ..., fpir_without_suspects: _Optional[_Union[_common_pb2.MeasuredShare, _Mapping]] = ..., fnir: _Optional[_Union[_common_pb2.MeasuredShare, _Mapping]] = ...) -> None: ...

class VerifyDocumentRequest(_message.Message):
    __slots__ = ["age", "dg1", "dg2", "probe", "purpose", "reference_captured_at", "rehearsal", "sod"]
    AGE_FIELD_NUMBER: _ClassVar[int]
    DG1_FIELD_NUMBER: _ClassVar[int]
    DG2_FIELD_NUMBER: _ClassVar[int]
    PROBE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_CAPTURED_AT_FIELD_NUMBER: _ClassVar[int]
    REHEARSAL_FIELD_NUMBER: _ClassVar[int]
    SOD_FIELD_NUMBER: _ClassVar[int]
    age: Age
    dg1: bytes
    dg2: bytes
    probe: _common_pb2.Probe
    purpose: str
    reference_captured_at: _timestamp_pb2.Timestamp
    rehearsal: _common_pb2.Rehearsal
    sod: bytes
    def __init__(self, purpose: _Optional[str] = ..., probe: _Optional[_Union[_common_pb2.Probe, _Mapping]] = ..., dg2: _Optional[bytes] = ..., sod: _Optional[bytes] = ..., dg1: _Optional[bytes] = ..., age: _Optional[_Union[Age, _Mapping]] = ..., reference_captured_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., rehearsal: _Optional[_Union[_common_pb2.Rehearsal, _Mapping]] = ...) -> None: ...

class VerifyDocumentResponse(_message.Message):
    __slots__ = ["document", "face", "receipt", "rehearsed"]
    DOCUMENT_FIELD_NUMBER: _ClassVar[int]
    FACE_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REHEARSED_FIELD_NUMBER: _ClassVar[int]
    document: DocumentVerdict
    face: CompareResponse
    receipt: _common_pb2.Receipt
    rehearsed: bool
    def __init__(self, document: _Optional[_Union[DocumentVerdict, _Mapping]] = ..., face: _Optional[_Union[CompareResponse, _Mapping]] = ..., rehearsed: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class VerifyRequest(_message.Message):
    __slots__ = ["age", "gallery", "groups", "probe", "purpose", "rehearsal", "subject_id"]
    AGE_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    PROBE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REHEARSAL_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    age: Age
    gallery: str
    groups: PersonGroups
    probe: _common_pb2.Probe
    purpose: str
    rehearsal: _common_pb2.Rehearsal
    subject_id: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., probe: _Optional[_Union[_common_pb2.Probe, _Mapping]] = ..., groups: _Optional[_Union[PersonGroups, _Mapping]] = ..., age: _Optional[_Union[Age, _Mapping]] = ..., rehearsal: _Optional[_Union[_common_pb2.Rehearsal, _Mapping]] = ...) -> None: ...

class VerifyResponse(_message.Message):
    __slots__ = ["band", "basis", "case_id", "decision", "encounter_id", "hint", "probe", "raw", "reason", "receipt", "rehearsed", "renew", "retry_after_ms", "times"]
    BAND_FIELD_NUMBER: _ClassVar[int]
    BASIS_FIELD_NUMBER: _ClassVar[int]
    CASE_ID_FIELD_NUMBER: _ClassVar[int]
    DECISION_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    PROBE_FIELD_NUMBER: _ClassVar[int]
    RAW_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REHEARSED_FIELD_NUMBER: _ClassVar[int]
    RENEW_FIELD_NUMBER: _ClassVar[int]
    RETRY_AFTER_MS_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    band: _common_pb2.ScoreBand
    basis: _common_pb2.MatchBasis
    case_id: str
    decision: _common_pb2.Decision
    encounter_id: str
    hint: _common_pb2.Hint
    probe: _common_pb2.ProbeReport
    raw: _common_pb2.RawScore
    reason: _common_pb2.Reason
    receipt: _common_pb2.Receipt
    rehearsed: bool
    renew: bool
    retry_after_ms: int
    times: _common_pb2.StageTimes
    def __init__(self, decision: _Optional[_Union[_common_pb2.Decision, str]] = ..., reason: _Optional[_Union[_common_pb2.Reason, str]] = ..., band: _Optional[_Union[_common_pb2.ScoreBand, str]] = ..., encounter_id: _Optional[str] = ..., raw: _Optional[_Union[_common_pb2.RawScore, _Mapping]] = ..., basis: _Optional[_Union[_common_pb2.MatchBasis, _Mapping]] = ..., probe: _Optional[_Union[_common_pb2.ProbeReport, _Mapping]] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., retry_after_ms: _Optional[int] = ..., case_id: _Optional[str] = ..., hint: _Optional[_Union[_common_pb2.Hint, _Mapping]] = ..., renew: bool = ..., rehearsed: bool = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class AgeGroup(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Sex(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class DocumentFinding(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class DocumentCheck(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class DocumentResult(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
