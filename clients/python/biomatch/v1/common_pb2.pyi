from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

CAMERA_VERDICT_ATTACK: CameraVerdict
CAMERA_VERDICT_FAILED: CameraVerdict
CAMERA_VERDICT_LIVE: CameraVerdict
CAMERA_VERDICT_UNSPECIFIED: CameraVerdict
DECISION_MATCH: Decision
DECISION_NO_MATCH: Decision
DECISION_REFER: Decision
DECISION_UNSPECIFIED: Decision
DESCRIPTOR: _descriptor.FileDescriptor
HINT_KIND_CLOSE_MOUTH: HintKind
HINT_KIND_COME_CLOSER: HintKind
HINT_KIND_HEAD_STRAIGHT: HintKind
HINT_KIND_HOLD_STILL: HintKind
HINT_KIND_LESS_LIGHT: HintKind
HINT_KIND_LOOK_AT_CAMERA: HintKind
HINT_KIND_LOOK_DOWN: HintKind
HINT_KIND_LOOK_UP: HintKind
HINT_KIND_MORE_LIGHT: HintKind
HINT_KIND_MOVE_DOWN: HintKind
HINT_KIND_MOVE_LEFT: HintKind
HINT_KIND_MOVE_RIGHT: HintKind
HINT_KIND_MOVE_UP: HintKind
HINT_KIND_ONE_PERSON: HintKind
HINT_KIND_OTHER_PHOTOGRAPH: HintKind
HINT_KIND_READY: HintKind
HINT_KIND_SEE_OFFICER: HintKind
HINT_KIND_STEP_BACK: HintKind
HINT_KIND_TURN_LEFT: HintKind
HINT_KIND_TURN_RIGHT: HintKind
HINT_KIND_UNCOVER_EYES: HintKind
HINT_KIND_UNCOVER_FACE: HintKind
HINT_KIND_UNSPECIFIED: HintKind
QUALITY_COMPONENT_BACKGROUND_UNIFORMITY: QualityComponent
QUALITY_COMPONENT_COMPRESSION: QualityComponent
QUALITY_COMPONENT_DYNAMIC_RANGE: QualityComponent
QUALITY_COMPONENT_EYES_VISIBLE: QualityComponent
QUALITY_COMPONENT_HEAD_POSITION: QualityComponent
QUALITY_COMPONENT_HEAD_SIZE: QualityComponent
QUALITY_COMPONENT_ILLUMINATION_UNIFORMITY: QualityComponent
QUALITY_COMPONENT_INTER_EYE_DISTANCE: QualityComponent
QUALITY_COMPONENT_MARGIN_ABOVE: QualityComponent
QUALITY_COMPONENT_MARGIN_BELOW: QualityComponent
QUALITY_COMPONENT_MARGIN_LEFT: QualityComponent
QUALITY_COMPONENT_MARGIN_RIGHT: QualityComponent
QUALITY_COMPONENT_MOUTH_CLOSED: QualityComponent
QUALITY_COMPONENT_MOUTH_VISIBLE: QualityComponent
QUALITY_COMPONENT_NATURAL_COLOUR: QualityComponent
QUALITY_COMPONENT_OVERALL: QualityComponent
QUALITY_COMPONENT_OVER_EXPOSURE: QualityComponent
QUALITY_COMPONENT_POSE_ROLL: QualityComponent
QUALITY_COMPONENT_POSE_YAW: QualityComponent
QUALITY_COMPONENT_RECOGNISABILITY: QualityComponent
QUALITY_COMPONENT_SHARPNESS: QualityComponent
QUALITY_COMPONENT_UNDER_EXPOSURE: QualityComponent
QUALITY_COMPONENT_UNSPECIFIED: QualityComponent
REASON_ATTEMPTS_EXCEEDED: Reason
REASON_CAPTURE_NOT_FRESH: Reason
REASON_EARLIER_FINDING: Reason
REASON_FACES_DIFFER: Reason
REASON_FACE_INCOMPLETE: Reason
REASON_FACE_NOT_RECOGNISABLE: Reason
REASON_FACE_TOO_SMALL: Reason
REASON_FRAMES_DIFFER: Reason
REASON_LIVENESS_NOT_JUDGED: Reason
REASON_LOW_QUALITY: Reason
REASON_MORPH_SUSPECTED: Reason
REASON_NEWER_CAPTURE: Reason
REASON_NOT_A_PORTRAIT: Reason
REASON_NO_FACE: Reason
REASON_NO_REFERENCE: Reason
REASON_OTHER_FITS_BETTER: Reason
REASON_PHOTOGRAPH_DIFFERS: Reason
REASON_PRESENTATION_ATTACK: Reason
REASON_REFERENCE_EXPIRED: Reason
REASON_REFERENCE_TOO_OLD: Reason
REASON_SEVERAL_FACES: Reason
REASON_UNCERTAIN: Reason
REASON_UNDER_AGE: Reason
REASON_UNSPECIFIED: Reason
SCORE_BAND_ABOVE: ScoreBand
SCORE_BAND_BELOW: ScoreBand
SCORE_BAND_MATE: ScoreBand
SCORE_BAND_STRANGER: ScoreBand
SCORE_BAND_UNSPECIFIED: ScoreBand

class Box(_message.Message):
    __slots__ = ["height", "width", "x", "y"]
    HEIGHT_FIELD_NUMBER: _ClassVar[int]
    WIDTH_FIELD_NUMBER: _ClassVar[int]
    X_FIELD_NUMBER: _ClassVar[int]
    Y_FIELD_NUMBER: _ClassVar[int]
    height: float
    width: float
    x: float
    y: float
    def __init__(self, x: _Optional[float] = ..., y: _Optional[float] = ..., width: _Optional[float] = ..., height: _Optional[float] = ...) -> None: ...

class Face(_message.Message):
    __slots__ = ["box", "confidence", "inter_eye_distance", "landmarks"]
    BOX_FIELD_NUMBER: _ClassVar[int]
    CONFIDENCE_FIELD_NUMBER: _ClassVar[int]
    INTER_EYE_DISTANCE_FIELD_NUMBER: _ClassVar[int]
    LANDMARKS_FIELD_NUMBER: _ClassVar[int]
    box: Box
    confidence: float
    inter_eye_distance: float
    landmarks: _containers.RepeatedCompositeFieldContainer[Point]
    def __init__(self, box: _Optional[_Union[Box, _Mapping]] = ..., confidence: _Optional[float] = ..., landmarks: _Optional[_Iterable[_Union[Point, _Mapping]]] = ..., inter_eye_distance: _Optional[float] = ...) -> None: ...

class Frame(_message.Message):
    __slots__ = ["image", "template"]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    TEMPLATE_FIELD_NUMBER: _ClassVar[int]
    image: Image
    template: Template
    def __init__(self, image: _Optional[_Union[Image, _Mapping]] = ..., template: _Optional[_Union[Template, _Mapping]] = ...) -> None: ...

class FrameReport(_message.Message):
    __slots__ = ["reason", "unread", "weight"]
    REASON_FIELD_NUMBER: _ClassVar[int]
    UNREAD_FIELD_NUMBER: _ClassVar[int]
    WEIGHT_FIELD_NUMBER: _ClassVar[int]
    reason: Reason
    unread: bool
    weight: int
    def __init__(self, reason: _Optional[_Union[Reason, str]] = ..., weight: _Optional[int] = ..., unread: bool = ...) -> None: ...

class Frames(_message.Message):
    __slots__ = ["frames"]
    FRAMES_FIELD_NUMBER: _ClassVar[int]
    frames: _containers.RepeatedCompositeFieldContainer[Frame]
    def __init__(self, frames: _Optional[_Iterable[_Union[Frame, _Mapping]]] = ...) -> None: ...

class Hint(_message.Message):
    __slots__ = ["kind", "texts"]
    KIND_FIELD_NUMBER: _ClassVar[int]
    TEXTS_FIELD_NUMBER: _ClassVar[int]
    kind: HintKind
    texts: _containers.RepeatedCompositeFieldContainer[HintText]
    def __init__(self, kind: _Optional[_Union[HintKind, str]] = ..., texts: _Optional[_Iterable[_Union[HintText, _Mapping]]] = ...) -> None: ...

class HintText(_message.Message):
    __slots__ = ["language", "text"]
    LANGUAGE_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    language: str
    text: str
    def __init__(self, language: _Optional[str] = ..., text: _Optional[str] = ...) -> None: ...

class Image(_message.Message):
    __slots__ = ["camera_verdict", "data", "region"]
    CAMERA_VERDICT_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    camera_verdict: CameraVerdict
    data: bytes
    region: Region
    def __init__(self, data: _Optional[bytes] = ..., region: _Optional[_Union[Region, _Mapping]] = ..., camera_verdict: _Optional[_Union[CameraVerdict, str]] = ...) -> None: ...

class Liveness(_message.Message):
    __slots__ = ["judged_by", "live", "not_judged", "raw", "room", "too_close"]
    JUDGED_BY_FIELD_NUMBER: _ClassVar[int]
    LIVE_FIELD_NUMBER: _ClassVar[int]
    NOT_JUDGED_FIELD_NUMBER: _ClassVar[int]
    RAW_FIELD_NUMBER: _ClassVar[int]
    ROOM_FIELD_NUMBER: _ClassVar[int]
    TOO_CLOSE_FIELD_NUMBER: _ClassVar[int]
    judged_by: str
    live: bool
    not_judged: str
    raw: RawLiveness
    room: float
    too_close: bool
    def __init__(self, live: bool = ..., raw: _Optional[_Union[RawLiveness, _Mapping]] = ..., too_close: bool = ..., room: _Optional[float] = ..., judged_by: _Optional[str] = ..., not_judged: _Optional[str] = ...) -> None: ...

class MatchBasis(_message.Message):
    __slots__ = ["attempts", "calibration_id", "compared", "model", "refer_rate", "sample_id", "target_rate"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    CALIBRATION_ID_FIELD_NUMBER: _ClassVar[int]
    COMPARED_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    REFER_RATE_FIELD_NUMBER: _ClassVar[int]
    SAMPLE_ID_FIELD_NUMBER: _ClassVar[int]
    TARGET_RATE_FIELD_NUMBER: _ClassVar[int]
    attempts: int
    calibration_id: str
    compared: int
    model: str
    refer_rate: float
    sample_id: str
    target_rate: float
    def __init__(self, model: _Optional[str] = ..., calibration_id: _Optional[str] = ..., target_rate: _Optional[float] = ..., compared: _Optional[int] = ..., attempts: _Optional[int] = ..., refer_rate: _Optional[float] = ..., sample_id: _Optional[str] = ...) -> None: ...

class MeasuredShare(_message.Message):
    __slots__ = ["high", "low", "rate"]
    HIGH_FIELD_NUMBER: _ClassVar[int]
    LOW_FIELD_NUMBER: _ClassVar[int]
    RATE_FIELD_NUMBER: _ClassVar[int]
    high: float
    low: float
    rate: float
    def __init__(self, rate: _Optional[float] = ..., low: _Optional[float] = ..., high: _Optional[float] = ...) -> None: ...

class Point(_message.Message):
    __slots__ = ["x", "y"]
    X_FIELD_NUMBER: _ClassVar[int]
    Y_FIELD_NUMBER: _ClassVar[int]
    x: float
    y: float
    def __init__(self, x: _Optional[float] = ..., y: _Optional[float] = ...) -> None: ...

class Probe(_message.Message):
    __slots__ = ["frames", "image", "template"]
    FRAMES_FIELD_NUMBER: _ClassVar[int]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    TEMPLATE_FIELD_NUMBER: _ClassVar[int]
    frames: Frames
    image: Image
    template: Template
    def __init__(self, image: _Optional[_Union[Image, _Mapping]] = ..., frames: _Optional[_Union[Frames, _Mapping]] = ..., template: _Optional[_Union[Template, _Mapping]] = ...) -> None: ...

class ProbeReport(_message.Message):
    __slots__ = ["checks", "faces", "frames", "height", "liveness", "turned", "width"]
    CHECKS_FIELD_NUMBER: _ClassVar[int]
    FACES_FIELD_NUMBER: _ClassVar[int]
    FRAMES_FIELD_NUMBER: _ClassVar[int]
    HEIGHT_FIELD_NUMBER: _ClassVar[int]
    LIVENESS_FIELD_NUMBER: _ClassVar[int]
    TURNED_FIELD_NUMBER: _ClassVar[int]
    WIDTH_FIELD_NUMBER: _ClassVar[int]
    checks: _containers.RepeatedCompositeFieldContainer[QualityCheck]
    faces: _containers.RepeatedCompositeFieldContainer[Face]
    frames: _containers.RepeatedCompositeFieldContainer[FrameReport]
    height: int
    liveness: Liveness
    turned: int
    width: int
    def __init__(self, width: _Optional[int] = ..., height: _Optional[int] = ..., faces: _Optional[_Iterable[_Union[Face, _Mapping]]] = ..., liveness: _Optional[_Union[Liveness, _Mapping]] = ..., frames: _Optional[_Iterable[_Union[FrameReport, _Mapping]]] = ..., checks: _Optional[_Iterable[_Union[QualityCheck, _Mapping]]] = ..., turned: _Optional[int] = ...) -> None: ...

class Quality(_message.Message):
    __slots__ = ["component", "value"]
    COMPONENT_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    component: QualityComponent
    value: int
    def __init__(self, component: _Optional[_Union[QualityComponent, str]] = ..., value: _Optional[int] = ...) -> None: ...

class QualityCheck(_message.Message):
    __slots__ = ["component", "minimum", "value"]
    COMPONENT_FIELD_NUMBER: _ClassVar[int]
    MINIMUM_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    component: QualityComponent
    minimum: int
    value: int
    def __init__(self, component: _Optional[_Union[QualityComponent, str]] = ..., value: _Optional[int] = ..., minimum: _Optional[int] = ...) -> None: ...

class RawLiveness(_message.Message):
    __slots__ = ["score", "threshold"]
    SCORE_FIELD_NUMBER: _ClassVar[int]
    THRESHOLD_FIELD_NUMBER: _ClassVar[int]
    score: float
    threshold: float
    def __init__(self, score: _Optional[float] = ..., threshold: _Optional[float] = ...) -> None: ...

class RawScore(_message.Message):
    __slots__ = ["deduction", "fmr", "score", "threshold"]
    DEDUCTION_FIELD_NUMBER: _ClassVar[int]
    FMR_FIELD_NUMBER: _ClassVar[int]
    SCORE_FIELD_NUMBER: _ClassVar[int]
    THRESHOLD_FIELD_NUMBER: _ClassVar[int]
    deduction: float
    fmr: float
    score: float
    threshold: float
    def __init__(self, score: _Optional[float] = ..., threshold: _Optional[float] = ..., fmr: _Optional[float] = ..., deduction: _Optional[float] = ...) -> None: ...

class Receipt(_message.Message):
    __slots__ = ["hash", "sequence"]
    HASH_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    hash: bytes
    sequence: int
    def __init__(self, sequence: _Optional[int] = ..., hash: _Optional[bytes] = ...) -> None: ...

class Region(_message.Message):
    __slots__ = ["bottom", "left", "right", "top"]
    BOTTOM_FIELD_NUMBER: _ClassVar[int]
    LEFT_FIELD_NUMBER: _ClassVar[int]
    RIGHT_FIELD_NUMBER: _ClassVar[int]
    TOP_FIELD_NUMBER: _ClassVar[int]
    bottom: float
    left: float
    right: float
    top: float
    def __init__(self, left: _Optional[float] = ..., top: _Optional[float] = ..., right: _Optional[float] = ..., bottom: _Optional[float] = ...) -> None: ...

class Rehearsal(_message.Message):
    __slots__ = ["decision", "delay_ms", "document_finding", "fault", "hint", "reason", "renew", "subject_id", "verdict", "verdict_after_ms"]
    DECISION_FIELD_NUMBER: _ClassVar[int]
    DELAY_MS_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_FINDING_FIELD_NUMBER: _ClassVar[int]
    FAULT_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RENEW_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    VERDICT_AFTER_MS_FIELD_NUMBER: _ClassVar[int]
    VERDICT_FIELD_NUMBER: _ClassVar[int]
    decision: Decision
    delay_ms: int
    document_finding: str
    fault: str
    hint: HintKind
    reason: Reason
    renew: bool
    subject_id: str
    verdict: str
    verdict_after_ms: int
    def __init__(self, decision: _Optional[_Union[Decision, str]] = ..., reason: _Optional[_Union[Reason, str]] = ..., fault: _Optional[str] = ..., delay_ms: _Optional[int] = ..., hint: _Optional[_Union[HintKind, str]] = ..., subject_id: _Optional[str] = ..., renew: bool = ..., document_finding: _Optional[str] = ..., verdict: _Optional[str] = ..., verdict_after_ms: _Optional[int] = ...) -> None: ...

class StageTimes(_message.Message):
    __slots__ = ["align_us", "decode_us", "detect_us", "embed_us", "liveness_us", "match_us", "quality_us", "queue_us"]
    ALIGN_US_FIELD_NUMBER: _ClassVar[int]
    DECODE_US_FIELD_NUMBER: _ClassVar[int]
    DETECT_US_FIELD_NUMBER: _ClassVar[int]
    EMBED_US_FIELD_NUMBER: _ClassVar[int]
    LIVENESS_US_FIELD_NUMBER: _ClassVar[int]
    MATCH_US_FIELD_NUMBER: _ClassVar[int]
    QUALITY_US_FIELD_NUMBER: _ClassVar[int]
    QUEUE_US_FIELD_NUMBER: _ClassVar[int]
    align_us: int
    decode_us: int
    detect_us: int
    embed_us: int
    liveness_us: int
    match_us: int
    quality_us: int
    queue_us: int
    def __init__(self, queue_us: _Optional[int] = ..., decode_us: _Optional[int] = ..., detect_us: _Optional[int] = ..., align_us: _Optional[int] = ..., embed_us: _Optional[int] = ..., match_us: _Optional[int] = ..., quality_us: _Optional[int] = ..., liveness_us: _Optional[int] = ...) -> None: ...

class Template(_message.Message):
    __slots__ = ["data", "model"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    model: str
    def __init__(self, model: _Optional[str] = ..., data: _Optional[bytes] = ...) -> None: ...

class Decision(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Reason(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class ScoreBand(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class CameraVerdict(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class QualityComponent(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class HintKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
