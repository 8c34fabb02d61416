"""Cases for clients whose requests are dictionaries, which no compiler checks."""
import json

from biomatch.v1.enrolment_service_pb2 import EnrolRequest

from .messages import REHEARSAL, enrol, expect, frame, item, path_of
from .scene import Scene, case, parsed, require, same
from .streams import CHANGES

# A request of the method, the fields that are wrong for it, and the word that the refusal has to name.
CALLS = [
    (enrol(), {"refuse_duplicate": True}, "refuse_duplicate"),
    (enrol(), {"encounter": {"captured_at": {"secs": 1}}}, "secs"),
    (enrol(), {"reference": {"frames": {"frames": [{"date": None}]}}}, "date"),
    (enrol(), {"rehearsal": {"decision": "MATSH"}}, "MATSH"),
    (enrol(), {"refuse_duplicates": "false"}, "refuse_duplicates"),
    (enrol(), {"subject_id": {"id": "K1"}}, "subject_id"),
    (enrol(), {"encounter": "arrival"}, "encounter"),
    (enrol(), {"reference": {"image": {"data": "live.jpg"}}}, "data"),
    (enrol(), {"reference": {"image": {}, "template": {}}}, "template"),
    (enrol(), {"rehearsal": {"delay_ms": -1}}, "delay_ms"),
    (enrol(), {"rehearsal": {"delay_ms": 2 ** 32}}, "delay_ms"),
    (enrol(), {"rehearsal": {"delay_ms": "soon"}}, "delay_ms"),
    (expect(), {"subject_ids": "K1"}, "subject_ids"),
    (expect(), {"subject_ids": ["K1", None]}, "subject_ids"),
]
STREAMS = [
    (frame(), {"zone": {"box": {"widht": 5}}}, "widht"),
    (item(), {"refuse_duplicate": True}, "refuse_duplicate"),
    (CHANGES, {"frist": 5}, "frist"),
]


def encoded(fields: object) -> str:
    return json.dumps(fields).encode().hex()


def require_refusal(scene: Scene, fields: object, word: str) -> None:
    line = scene.driver.read()
    require(line.startswith("refused ") and word in line, f"{json.dumps(fields)} needs a refusal that names {word}, got {line!r:.200}")


@case(optional=True)
def mistakes_are_refused(scene: Scene) -> None:
    scene.open(tap := scene.tap())
    for request, fields, word in CALLS:
        scene.driver.send("call-json", path_of(request), encoded(fields))
        require_refusal(scene, fields, word)
    same("calls that were sent", len(tap.calls), 0)


@case(optional=True)
def mistakes_in_streams_are_refused(scene: Scene) -> None:
    scene.open(tap := scene.tap())
    for request, fields, word in STREAMS:
        scene.driver.send("stream-json", path_of(request), 0, encoded(fields))
        require_refusal(scene, fields, word)
    same("requests that were sent", len(tap.calls), 0)


@case(optional=True)
def json_spelling_is_honoured_or_refused(scene: Scene) -> None:
    for name, refusable in ("refuse_duplicates", False), ("refuseDuplicates", True):
        scene.open(tap := scene.tap())
        scene.driver.send("call-json", path_of(enrol()), encoded({**REHEARSAL, name: True}))
        refused = scene.driver.read().startswith("refused ")
        same(name, [parsed(EnrolRequest, call.requests[0]).refuse_duplicates for call in tap.calls], [] if refused and refusable else [True])
