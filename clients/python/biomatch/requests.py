"""Makes a request of what a caller passes, or refuses it. Nothing is dropped, and the caller's objects stay unchanged."""
from __future__ import annotations

import difflib
import uuid
from collections.abc import Iterable, Mapping
from typing import Any

from google.protobuf import message_factory
from google.protobuf.descriptor import Descriptor, FieldDescriptor, MethodDescriptor
from google.protobuf.message import Message


def class_of(descriptor: Descriptor) -> type[Message]:
    # In Debian 12's protobuf, on which the tests run, the class is the descriptor's own.
    factory = getattr(message_factory, "GetMessageClass", None)
    return factory(descriptor) if factory else descriptor._concrete_class


def path_of(method: MethodDescriptor) -> str:
    return f"/{method.containing_service.full_name}/{method.name}"


def build(kind: Descriptor, request: object, fields: Mapping[str, Any]) -> Message:
    """Returns a new message of a message or a dict. The fields replace those of the same names."""
    if isinstance(request, Mapping):
        return _message(kind, {**request, **fields}, kind.name)
    if not isinstance(request, Message) or request.DESCRIPTOR.full_name != kind.full_name:
        raise TypeError(f"expected a {kind.name} or a dict of its fields, got {type(request).__name__}")
    message, replacement = class_of(kind).FromString(request.SerializeToString()), _message(kind, fields, kind.name)
    for name, value in fields.items():
        if value is not None:
            message.ClearField(name)
    message.MergeFrom(replacement)
    return message


def pack(request: Message) -> bytes:
    """A write without an id gets one, so that its repeats cannot write twice. A dry run must have none."""
    if getattr(request, "request_id", None) == "" and not getattr(request, "dry_run", False):
        named = type(request)(request_id=str(uuid.uuid4()))
        named.MergeFrom(request)
        request = named
    return request.SerializeToString()


def _message(kind: Descriptor, fields: Mapping[str, Any], path: str) -> Message:
    message = class_of(kind)()
    for name, value in fields.items():
        field = kind.fields_by_name.get(name)
        if field is None:
            nearest = difflib.get_close_matches(str(name), list(kind.fields_by_name), 1)
            advice = f"did you mean {nearest[0]}?" if nearest else "its fields are " + ", ".join(kind.fields_by_name)
            raise ValueError(f"{path} has no field {name}; {advice}")
        if value is None:
            continue
        if field.containing_oneof and (other := message.WhichOneof(field.containing_oneof.name)):
            raise ValueError(f"{path} has both {other} and {name}; set only one")
        value = _field(field, value, f"{path}.{name}")
        try:
            message.MergeFrom(type(message)(**{name: value}))
        except (TypeError, ValueError) as error:  # protobuf's own text does not name the field
            raise (TypeError if isinstance(error, TypeError) else ValueError)(f"{path}.{name}: {error}") from None
    return message


def _field(field: FieldDescriptor, value: Any, path: str) -> Any:
    if not field.is_repeated:
        return _element(field, value, path)
    if not isinstance(value, Iterable) or (isinstance(value, (str, bytes)) and value):  # protobuf would make a list of the letters
        raise TypeError(f"{path}: expected a list, got {type(value).__name__}")
    return [_element(field, element, f"{path}[{index}]") for index, element in enumerate(value)]


def _element(field: FieldDescriptor, value: Any, path: str) -> Any:
    return _message(field.message_type, value, path) if field.message_type and isinstance(value, Mapping) else value
