from biomatch.v1 import admin_service_pb2 as _admin_service_pb2
from biomatch.v1 import enrolment_service_pb2 as _enrolment_service_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class DumpEncounter(_message.Message):
    __slots__ = ["facts", "template"]
    FACTS_FIELD_NUMBER: _ClassVar[int]
    TEMPLATE_FIELD_NUMBER: _ClassVar[int]
    facts: _enrolment_service_pb2.Encounter
    template: bytes
    def __init__(self, facts: _Optional[_Union[_enrolment_service_pb2.Encounter, _Mapping]] = ..., template: _Optional[bytes] = ...) -> None: ...

class DumpEnd(_message.Message):
    __slots__ = ["encounters", "galleries", "images", "items", "sha256", "subjects"]
    ENCOUNTERS_FIELD_NUMBER: _ClassVar[int]
    GALLERIES_FIELD_NUMBER: _ClassVar[int]
    IMAGES_FIELD_NUMBER: _ClassVar[int]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    SHA256_FIELD_NUMBER: _ClassVar[int]
    SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    encounters: int
    galleries: int
    images: int
    items: int
    sha256: bytes
    subjects: int
    def __init__(self, galleries: _Optional[int] = ..., subjects: _Optional[int] = ..., encounters: _Optional[int] = ..., sha256: _Optional[bytes] = ..., images: _Optional[int] = ..., items: _Optional[int] = ...) -> None: ...

class DumpGallery(_message.Message):
    __slots__ = ["created_at", "dimension", "id_rule", "model", "model_digest", "name"]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    DIMENSION_FIELD_NUMBER: _ClassVar[int]
    ID_RULE_FIELD_NUMBER: _ClassVar[int]
    MODEL_DIGEST_FIELD_NUMBER: _ClassVar[int]
    MODEL_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    created_at: _timestamp_pb2.Timestamp
    dimension: int
    id_rule: _admin_service_pb2.IdRule
    model: str
    model_digest: bytes
    name: str
    def __init__(self, name: _Optional[str] = ..., model: _Optional[str] = ..., model_digest: _Optional[bytes] = ..., dimension: _Optional[int] = ..., created_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., id_rule: _Optional[_Union[_admin_service_pb2.IdRule, _Mapping]] = ...) -> None: ...

class DumpHeader(_message.Message):
    __slots__ = ["format", "made_at", "software"]
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    MADE_AT_FIELD_NUMBER: _ClassVar[int]
    SOFTWARE_FIELD_NUMBER: _ClassVar[int]
    format: str
    made_at: _timestamp_pb2.Timestamp
    software: str
    def __init__(self, format: _Optional[str] = ..., made_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., software: _Optional[str] = ...) -> None: ...

class DumpImage(_message.Message):
    __slots__ = ["data", "encounter_id"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_ID_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    encounter_id: str
    def __init__(self, encounter_id: _Optional[str] = ..., data: _Optional[bytes] = ...) -> None: ...

class DumpItem(_message.Message):
    __slots__ = ["content", "list", "name", "subject_ids"]
    CONTENT_FIELD_NUMBER: _ClassVar[int]
    LIST_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_IDS_FIELD_NUMBER: _ClassVar[int]
    content: bytes
    list: str
    name: str
    subject_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, name: _Optional[str] = ..., list: _Optional[str] = ..., subject_ids: _Optional[_Iterable[str]] = ..., content: _Optional[bytes] = ...) -> None: ...

class DumpRecord(_message.Message):
    __slots__ = ["end", "gallery", "header", "image", "items", "subject"]
    END_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    HEADER_FIELD_NUMBER: _ClassVar[int]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    end: DumpEnd
    gallery: DumpGallery
    header: DumpHeader
    image: DumpImage
    items: _containers.RepeatedCompositeFieldContainer[DumpItem]
    subject: DumpSubject
    def __init__(self, header: _Optional[_Union[DumpHeader, _Mapping]] = ..., gallery: _Optional[_Union[DumpGallery, _Mapping]] = ..., subject: _Optional[_Union[DumpSubject, _Mapping]] = ..., end: _Optional[_Union[DumpEnd, _Mapping]] = ..., image: _Optional[_Union[DumpImage, _Mapping]] = ..., items: _Optional[_Iterable[_Union[DumpItem, _Mapping]]] = ...) -> None: ...

class DumpSubject(_message.Message):
    __slots__ = ["encounters", "holds", "subject_id"]
    ENCOUNTERS_FIELD_NUMBER: _ClassVar[int]
    HOLDS_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    encounters: _containers.RepeatedCompositeFieldContainer[DumpEncounter]
    holds: _containers.RepeatedCompositeFieldContainer[_admin_service_pb2.LegalHold]
    subject_id: str
    def __init__(self, subject_id: _Optional[str] = ..., encounters: _Optional[_Iterable[_Union[DumpEncounter, _Mapping]]] = ..., holds: _Optional[_Iterable[_Union[_admin_service_pb2.LegalHold, _Mapping]]] = ...) -> None: ...
