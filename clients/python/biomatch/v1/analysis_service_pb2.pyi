from biomatch.v1 import common_pb2 as _common_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AnalyseRequest(_message.Message):
    __slots__ = ["image", "purpose", "rehearsal"]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    REHEARSAL_FIELD_NUMBER: _ClassVar[int]
    image: _common_pb2.Image
    purpose: str
    rehearsal: _common_pb2.Rehearsal
    def __init__(self, purpose: _Optional[str] = ..., image: _Optional[_Union[_common_pb2.Image, _Mapping]] = ..., rehearsal: _Optional[_Union[_common_pb2.Rehearsal, _Mapping]] = ...) -> None: ...

class AnalyseResponse(_message.Message):
    __slots__ = ["hint", "ofiq", "pose", "quality", "reason", "rehearsed", "report", "times", "usable"]
    HINT_FIELD_NUMBER: _ClassVar[int]
    OFIQ_FIELD_NUMBER: _ClassVar[int]
    POSE_FIELD_NUMBER: _ClassVar[int]
    QUALITY_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    REHEARSED_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    USABLE_FIELD_NUMBER: _ClassVar[int]
    hint: _common_pb2.Hint
    ofiq: _containers.RepeatedCompositeFieldContainer[OfiqComponent]
    pose: HeadPose
    quality: _containers.RepeatedCompositeFieldContainer[_common_pb2.Quality]
    reason: _common_pb2.Reason
    rehearsed: bool
    report: _common_pb2.ProbeReport
    times: _common_pb2.StageTimes
    usable: bool
    def __init__(self, usable: bool = ..., reason: _Optional[_Union[_common_pb2.Reason, str]] = ..., report: _Optional[_Union[_common_pb2.ProbeReport, _Mapping]] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., quality: _Optional[_Iterable[_Union[_common_pb2.Quality, _Mapping]]] = ..., pose: _Optional[_Union[HeadPose, _Mapping]] = ..., ofiq: _Optional[_Iterable[_Union[OfiqComponent, _Mapping]]] = ..., hint: _Optional[_Union[_common_pb2.Hint, _Mapping]] = ..., rehearsed: bool = ...) -> None: ...

class ExtractRequest(_message.Message):
    __slots__ = ["image", "purpose"]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    image: _common_pb2.Image
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., image: _Optional[_Union[_common_pb2.Image, _Mapping]] = ...) -> None: ...

class ExtractResponse(_message.Message):
    __slots__ = ["receipt", "report", "template", "times"]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    TEMPLATE_FIELD_NUMBER: _ClassVar[int]
    TIMES_FIELD_NUMBER: _ClassVar[int]
    receipt: _common_pb2.Receipt
    report: _common_pb2.ProbeReport
    template: _common_pb2.Template
    times: _common_pb2.StageTimes
    def __init__(self, template: _Optional[_Union[_common_pb2.Template, _Mapping]] = ..., report: _Optional[_Union[_common_pb2.ProbeReport, _Mapping]] = ..., times: _Optional[_Union[_common_pb2.StageTimes, _Mapping]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class HeadPose(_message.Message):
    __slots__ = ["roll", "yaw"]
    ROLL_FIELD_NUMBER: _ClassVar[int]
    YAW_FIELD_NUMBER: _ClassVar[int]
    roll: float
    yaw: float
    def __init__(self, yaw: _Optional[float] = ..., roll: _Optional[float] = ...) -> None: ...

class OfiqComponent(_message.Message):
    __slots__ = ["name", "native", "value"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NATIVE_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    name: str
    native: float
    value: int
    def __init__(self, name: _Optional[str] = ..., value: _Optional[int] = ..., native: _Optional[float] = ...) -> None: ...
