#!build/venv/bin/python3 -B
# Build: release
"""The translation of src/net/protojson beside protobuf's own, and the OpenAPI file, on seeded messages of every unary method."""
import ctypes
import json
import math
import os
import random
import re
import struct
import subprocess
import tempfile
import unittest
from collections.abc import Iterator
from typing import Any

from google.protobuf import json_format

import support  # noqa: F401
from harness import BUILD, ROOT, load_sanitizer
from json_calls import MESSAGES, UNARY, Json
from served import read

ROUNDS = 10
OPENAPI = json.loads(read(ROOT + "/docs/openapi.json"))
VERIFY, ENCOUNTER, EXPORT, IMAGE = (MESSAGES["biomatch.v1." + name] for name in ("VerifyRequest", "Encounter", "ExportAuditRequest", "Image"))


class Bytes(ctypes.Structure):
    _fields_ = [("data", ctypes.c_char_p), ("len", ctypes.c_size_t)]


class Result(ctypes.Structure):
    _fields_ = [("len", ctypes.c_size_t), ("data", ctypes.c_void_p)]


class Fault(ctypes.Structure):
    _fields_ = [("path", ctypes.c_char * 160), ("cause", ctypes.c_char * 288)]


class Translation:
    def __init__(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run(["cc", "-shared", "-o", folder + "/json.so", "-Wl,--whole-archive", BUILD + "/lib/libprotojson.a", "-Wl,--no-whole-archive",
                            BUILD + "/lib/libwire.a", BUILD + "/lib/libbase.a", "-lprotobuf-c", "-lcrypto", "-lxxhash",
                            *["-fsanitize=address,undefined"] * ("asan" in os.path.basename(BUILD))], check=True)
            self.library = ctypes.CDLL(folder + "/json.so")

    def descriptor(self, kind: Any) -> Any:
        name = re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", kind.DESCRIPTOR.full_name).lower().replace(".", "__")
        return ctypes.byref(ctypes.c_char.in_dll(self.library, name + "__descriptor"))

    def read(self, kind: Any, text: str) -> Any:
        data, out, fault = ctypes.create_string_buffer(text.encode(errors="surrogateescape")), Result(), Fault()
        arena, message = (ctypes.c_size_t * 3)(), ctypes.c_void_p()
        error = (self.library.protojson_read(self.descriptor(kind), arena, Result(len(data) - 1, ctypes.addressof(data)),
                                             ctypes.byref(message), ctypes.byref(fault))
                 or self.library.wire_pack(message, ctypes.byref(out, Result.data.offset), ctypes.byref(out)))
        self.library.arena_deinit(arena)
        if error:
            raise ValueError(fault.path.decode(), fault.cause.decode())
        return kind.FromString(ctypes.string_at(out.data, out.len))

    def write(self, message: Any) -> str:
        data, out = message.SerializeToString(), Result()
        if self.library.protojson_write(self.descriptor(message), Bytes(data, len(data)), ctypes.byref(out)):
            raise ValueError(message)
        return ctypes.string_at(out.data, out.len).decode()


def scalar(rng: random.Random, field: Any) -> Any:
    if field.enum_type:
        return rng.choice([*field.enum_type.values_by_number, 999])
    if field.type == field.TYPE_BYTES:
        return rng.randbytes(rng.randrange(40))
    if field.type == field.TYPE_STRING:
        return "".join(rng.choices('aZ0 "\\/\b\f\n\r\t\x01\x7fé陳\u2028𠮷', k=rng.randrange(8)))
    if field.type == field.TYPE_BOOL:
        return rng.random() < 0.5
    if form := {field.TYPE_FLOAT: "f", field.TYPE_DOUBLE: "d"}.get(field.type):
        value, = struct.unpack_from(form, rng.randbytes(8))
        return rng.choice([0, 0.1, rng.random(), math.inf, -math.inf, math.nan, 1 if math.isnan(value) else value])
    low, high = {field.CPPTYPE_INT32: (-2**31, 2**31), field.CPPTYPE_UINT32: (0, 2**32),
                 field.CPPTYPE_INT64: (-2**63, 2**63), field.CPPTYPE_UINT64: (0, 2**64)}[field.cpp_type]
    return rng.choice([0, 1, low, high - 1, rng.randrange(low, high)])


def fill(rng: random.Random, message: Any) -> Any:
    message.SetInParent()
    if message.DESCRIPTOR.name == "Timestamp":
        message.seconds, message.nanos = rng.randint(-62135596800, 253402300799), rng.randrange(1000) * rng.choice([0, 1, 10**3, 10**6])
        return message
    for field in message.DESCRIPTOR.fields:
        value, repeats = getattr(message, field.name), field.is_repeated
        for _ in range(rng.randrange(4) if repeats else rng.random() < 0.7):
            if field.message_type:
                fill(rng, value.add() if repeats else value)
            elif repeats:
                value.append(scalar(rng, field))
            else:
                setattr(message, field.name, scalar(rng, field))
    return message


def seeded() -> Iterator[Any]:
    rng = random.Random(1)
    return (fill(rng, kind()) for kinds in UNARY.values() for kind in kinds for _ in range(ROUNDS))


def shape(text: str) -> Any:
    """The JSON without the digits of its numbers, which the mapping leaves open."""
    return json.loads(text, parse_float=lambda _: "number", parse_int=lambda _: "number")


class MappingTest(unittest.TestCase):
    ours: Translation

    @classmethod
    def setUpClass(cls) -> None:
        cls.ours = Translation()

    def same(self, one: Any, other: Any) -> None:
        self.assertEqual(one.SerializeToString(), other.SerializeToString(), one.DESCRIPTOR.name)

    def test_reads_what_protobuf_writes(self) -> None:
        for message in seeded():
            other = json_format.MessageToDict(message, always_print_fields_with_no_presence=True, preserving_proto_field_name=True, use_integers_for_enums=True)
            for text in (json_format.MessageToJson(message), json.dumps(other, ensure_ascii=False, sort_keys=True).replace("/", "\\/")):
                self.same(self.ours.read(type(message), text), message)

    def test_writes_what_protobuf_writes(self) -> None:
        for message in seeded():
            text = self.ours.write(message)
            self.assertEqual(shape(text), shape(json_format.MessageToJson(message, indent=None)))
            self.same(json_format.Parse(text, type(message)()), message)
            if not message.DESCRIPTOR.full_name.startswith("biomatch.node."):
                self.fits(json.loads(text), {"$ref": message.DESCRIPTOR.full_name})

    def fits(self, value: Any, schema: Json) -> None:
        if "$ref" in schema:
            schema = OPENAPI["components"]["schemas"][schema["$ref"].split("/")[-1]]
        if "enum" in schema:
            self.assertIn(value, [*schema["enum"], 999])
        elif schema["type"] == "object":
            for name, part in value.items():
                self.fits(part, schema["properties"][name])
        elif schema["type"] == "array":
            for part in value:
                self.fits(part, schema["items"])
        elif value not in ("NaN", "Infinity", "-Infinity"):
            self.assertIsInstance(value, {"string": str, "boolean": bool, "integer": int, "number": (int, float)}[schema["type"]])

    def test_openapi_has_every_public_method_under_a_name_of_its_own(self) -> None:
        self.assertEqual(set(OPENAPI["paths"]), {path for path in UNARY if not path.startswith("/biomatch.node.")})
        self.assertEqual(len({path["post"]["operationId"] for path in OPENAPI["paths"].values()}), len(OPENAPI["paths"]))

    def test_other_spellings(self) -> None:
        for kind, text in (
                (EXPORT, '{"first": 18446744073709551615, "pageSize": "7"}'), (EXPORT, '{"first": 1.5e3, "pageSize": 700e-2}'),
                (EXPORT, '\t{"first": 0e999999999999999999999, "pageSize": -0.0, "purpose": null}\r\n'),
                (VERIFY, '{"probe": {"image": null, "frames": {"frames": null}}, "\\u0070urpose": "x"}'),
                (IMAGE, '{"data": "-_-_AQ"}'), (IMAGE, '{"data": "\\u002B\\/8="}'),
                (ENCOUNTER, '{"capturedAt": "2028-02-29T01:02:03.5+08:00", "expiresAt": "1969-12-31T23:59:59-03:30", "recognisability": "1e-1"}')):
            self.same(self.ours.read(kind, text), json_format.Parse(text, kind()))

    def refuses(self, kind: Any, text: str, path: str, cause: str) -> None:
        with self.subTest(text=text[:80]):
            with self.assertRaises(ValueError) as caught:
                self.ours.read(kind, text)
            self.assertEqual(caught.exception.args[0], path)
            self.assertIn(cause, caught.exception.args[1])

    def test_bad_structure(self) -> None:
        for text, path, cause in (
                ("", "", "expected an object, at the end"), ("null", "", "expected an object"), ("{}{}", "", "byte 3"),
                ('{"purpose": "a",}', "", "byte 17"), ("{'purpose': 1}", "", "double quotes"), ('{"purpose" "a"}', "purpose", "':'"),
                ('{"purpose": "a\\"}', "purpose", "closing quote"), ('{"probe": {"image": {}', "probe", "at the end"),
                ('{"subjectID": null}', "subjectID", "unknown field; VerifyRequest has purpose, gallery, subjectId"),
                ('{"\\u001b%s": 1}' % ("x" * 999), "?" + "x" * 158, "unknown field"),
                ('{"subjectId": "a", "subject_id": "b"}', "subject_id", "twice"),
                ('{"probe": {"image": {}, "template": {}}}', "probe.template", "or image"),
                ('{"probe": {"frames": {"frames": {}}}}', "probe.frames.frames", "an array"),
                ('{"probe": {"frames": {"frames": [{}, null]}}}', "probe.frames.frames[1]", "an object"),
                ('{"probe": {"frames": {"frames": [' + "{}," * 20000, "probe.frames.frames[16382]", "at most 16384"),
                ('{"probe": ' + "[" * 100000, "probe", "an object"), ('{"probe": ' * 100000, "probe.probe", "unknown field")):
            self.refuses(VERIFY, text, path, cause)

    def test_bad_values(self) -> None:
        for kind, field, cause, values in (
                (EXPORT, "pageSize", "0 to 4294967295", '-1 4294967296 1.5 1e-1 01 +1 1. 1e "" "0x1" true 1e999999999999999999999'),
                (EXPORT, "first", "integer", "18446744073709551616 2e19"), (EXPORT, "withIdRules", "true or false", '1 "true" True'),
                (EXPORT, "purpose", "UTF-8", '"a\\u0000" "\udcff" "\udcc0\udc80"'), (EXPORT, "purpose", "string", '1 ["a"] "\x01"'),
                (EXPORT, "purpose", "escape", r'"\x" "\u12" "\ud800" "\udc00" "\ud800\u0041"'),
                (IMAGE, "data", "base64", '"A" "AA=" "A===" "AA==AAAA" "data:image/jpeg;base64,AAAA" "AAAA\\u0020AAA"'),
                (IMAGE, "cameraVerdict", "CAMERA_VERDICT_LIVE", '"LIVE" 1.5 true'), (ENCOUNTER, "recognisability", "float", '1e39 NaN "inf" .5'),
                (ENCOUNTER, "capturedAt", "a time", '1 {} "2030-01-01" "2030-01-01T00:00:00" "2030-02-29T00:00:00Z" "2030-01-01T24:00:00Z" '
                 '"2030-13-01T00:00:00Z" "0001-01-01T00:00:00+01:00" "2030-01-01T00:00:00.1234567890Z" "2030-01-01T00:00:00Zx"')):
            for value in values.split():
                self.refuses(kind, '{"%s": %s}' % (field, value), field, cause)


if __name__ == "__main__":
    load_sanitizer()
    unittest.main(verbosity=2)
