from biomatch.v1 import common_pb2 as _common_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
LOST_ACTION_ERASE: LostAction
LOST_ACTION_HOLD: LostAction
LOST_ACTION_MOVE: LostAction
LOST_ACTION_PLACE: LostAction
LOST_ACTION_RELEASE: LostAction
LOST_ACTION_UNSPECIFIED: LostAction
RECOVERY_TASK_KIND_DAMAGED: RecoveryTaskKind
RECOVERY_TASK_KIND_HELD: RecoveryTaskKind
RECOVERY_TASK_KIND_HOLD_LOST: RecoveryTaskKind
RECOVERY_TASK_KIND_RELEASE_LOST: RecoveryTaskKind
RECOVERY_TASK_KIND_UNCLEAR: RecoveryTaskKind
RECOVERY_TASK_KIND_UNSPECIFIED: RecoveryTaskKind

class FindPseudonymsRequest(_message.Message):
    __slots__ = ["gallery", "page_token", "prefixes", "purpose"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PREFIXES_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    page_token: bytes
    prefixes: bytes
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., gallery: _Optional[str] = ..., prefixes: _Optional[bytes] = ..., page_token: _Optional[bytes] = ...) -> None: ...

class FindPseudonymsResponse(_message.Message):
    __slots__ = ["found", "next_page_token", "receipt"]
    FOUND_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    found: _containers.RepeatedCompositeFieldContainer[FoundPseudonym]
    next_page_token: bytes
    receipt: _common_pb2.Receipt
    def __init__(self, found: _Optional[_Iterable[_Union[FoundPseudonym, _Mapping]]] = ..., next_page_token: _Optional[bytes] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class FoundPseudonym(_message.Message):
    __slots__ = ["handle", "pseudonym"]
    HANDLE_FIELD_NUMBER: _ClassVar[int]
    PSEUDONYM_FIELD_NUMBER: _ClassVar[int]
    handle: bytes
    pseudonym: bytes
    def __init__(self, pseudonym: _Optional[bytes] = ..., handle: _Optional[bytes] = ...) -> None: ...

class ListRestoresRequest(_message.Message):
    __slots__ = ["first", "purpose"]
    FIRST_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    first: int
    purpose: str
    def __init__(self, purpose: _Optional[str] = ..., first: _Optional[int] = ...) -> None: ...

class ListRestoresResponse(_message.Message):
    __slots__ = ["entries", "next", "receipt"]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedScalarFieldContainer[bytes]
    next: int
    receipt: _common_pb2.Receipt
    def __init__(self, entries: _Optional[_Iterable[bytes]] = ..., next: _Optional[int] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class LostEntry(_message.Message):
    __slots__ = ["action", "earliest", "encounter", "erased", "galleries", "is_kept", "latest", "left_galleries", "named_subjects", "receipt", "subject"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    EARLIEST_FIELD_NUMBER: _ClassVar[int]
    ENCOUNTER_FIELD_NUMBER: _ClassVar[int]
    ERASED_FIELD_NUMBER: _ClassVar[int]
    GALLERIES_FIELD_NUMBER: _ClassVar[int]
    IS_KEPT_FIELD_NUMBER: _ClassVar[int]
    LATEST_FIELD_NUMBER: _ClassVar[int]
    LEFT_GALLERIES_FIELD_NUMBER: _ClassVar[int]
    NAMED_SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    action: LostAction
    earliest: _timestamp_pb2.Timestamp
    encounter: bytes
    erased: int
    galleries: _containers.RepeatedScalarFieldContainer[str]
    is_kept: bool
    latest: _timestamp_pb2.Timestamp
    left_galleries: _containers.RepeatedScalarFieldContainer[str]
    named_subjects: _containers.RepeatedScalarFieldContainer[bytes]
    receipt: _common_pb2.Receipt
    subject: bytes
    def __init__(self, receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ..., action: _Optional[_Union[LostAction, str]] = ..., earliest: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., latest: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., galleries: _Optional[_Iterable[str]] = ..., subject: _Optional[bytes] = ..., encounter: _Optional[bytes] = ..., named_subjects: _Optional[_Iterable[bytes]] = ..., left_galleries: _Optional[_Iterable[str]] = ..., erased: _Optional[int] = ..., is_kept: bool = ...) -> None: ...

class RecoveryHandle(_message.Message):
    __slots__ = ["gallery", "item", "subject_id"]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    ITEM_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    gallery: str
    item: str
    subject_id: str
    def __init__(self, gallery: _Optional[str] = ..., subject_id: _Optional[str] = ..., item: _Optional[str] = ...) -> None: ...

class RecoveryTask(_message.Message):
    __slots__ = ["entry", "gallery", "kind", "pseudonym", "subject_id"]
    ENTRY_FIELD_NUMBER: _ClassVar[int]
    GALLERY_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    PSEUDONYM_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_ID_FIELD_NUMBER: _ClassVar[int]
    entry: int
    gallery: str
    kind: RecoveryTaskKind
    pseudonym: bytes
    subject_id: str
    def __init__(self, kind: _Optional[_Union[RecoveryTaskKind, str]] = ..., entry: _Optional[int] = ..., gallery: _Optional[str] = ..., pseudonym: _Optional[bytes] = ..., subject_id: _Optional[str] = ...) -> None: ...

class RepeatErasuresRequest(_message.Message):
    __slots__ = ["dry_run", "entries", "handles", "purpose", "restore_entry"]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    HANDLES_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    RESTORE_ENTRY_FIELD_NUMBER: _ClassVar[int]
    dry_run: bool
    entries: _containers.RepeatedCompositeFieldContainer[LostEntry]
    handles: _containers.RepeatedScalarFieldContainer[bytes]
    purpose: str
    restore_entry: int
    def __init__(self, purpose: _Optional[str] = ..., entries: _Optional[_Iterable[_Union[LostEntry, _Mapping]]] = ..., handles: _Optional[_Iterable[bytes]] = ..., restore_entry: _Optional[int] = ..., dry_run: bool = ...) -> None: ...

class RepeatErasuresResponse(_message.Message):
    __slots__ = ["encounters", "galleries", "receipt", "subjects", "tasks"]
    ENCOUNTERS_FIELD_NUMBER: _ClassVar[int]
    GALLERIES_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    encounters: int
    galleries: int
    receipt: _common_pb2.Receipt
    subjects: int
    tasks: _containers.RepeatedCompositeFieldContainer[RecoveryTask]
    def __init__(self, encounters: _Optional[int] = ..., subjects: _Optional[int] = ..., galleries: _Optional[int] = ..., tasks: _Optional[_Iterable[_Union[RecoveryTask, _Mapping]]] = ..., receipt: _Optional[_Union[_common_pb2.Receipt, _Mapping]] = ...) -> None: ...

class LostAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class RecoveryTaskKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
