"""One honest call for each column of src/policy/guards.yaml. A test puts an obstacle in its way."""
import time
import uuid

import grpc

from harness import WAIT
from messages import common, enrolment, methods
from served import dg2, told

METHODS = methods()
THROUGH = "THROUGH"
STREAMS = ("Walk", "BulkEnrol")


def send(client, rpc, **fields):
    """Leaves out the fields that the request does not have. Returns the response, or all responses of a stream."""
    path, kind, response = METHODS[rpc]
    fields = {"request_id": uuid.uuid4().hex, **fields}
    request = kind(**{name: value for name, value in fields.items() if name in kind.DESCRIPTOR.fields_by_name})
    if rpc not in STREAMS:
        return client.call(path, request, response)
    return list(client.channel.stream_stream(path, kind.SerializeToString, response.FromString)(iter([request]), timeout=WAIT))


def years_from_now(years):
    return {"seconds": int(time.time()) + years * 365 * 86400}


class Scene:
    """A new subject has the encounter "old" on file. The call brings another picture of them, which a write stores as "new"."""

    def __init__(self, site, column, rpc, purpose):
        self.site, self.column, self.rpc, self.purpose = site, column, rpc, purpose
        self.subject, self.source, self.twin = (uuid.uuid4().hex for _ in range(3))
        self.client, self.gallery, self.stored = site.lane, "people", set()
        self.on_file, self.captured_at = site.portrait, None
        # Most guards accept templates, which cost far less than pictures.
        self.image, self.probe = common.Image(data=site.capture), site.seal.probe(site.face)
        # Attempts also count by a document's bytes, so each scene has its own.
        self.document, self.chip = site.seal.probe(site.portrait), site.photograph + self.subject.encode()
        self.more = {}

    def show(self, data, **more):
        self.image = common.Image(data=data, **more)
        self.probe = common.Probe(image=self.image)

    def office(self, rpc, **fields):
        return send(self.site.office, rpc, **{"purpose": "office", "gallery": self.gallery, "subject_id": self.subject, "officer": "Lee", **fields})

    def put(self, gallery, subject, name, face, **facts):
        self.stored.add((gallery, subject))
        done = self.office("Enrol", gallery=gallery, subject_id=subject, reference=self.site.seal.probe(face), encounter={"encounter_id": name, **facts})
        assert done.outcome == enrolment.ENROL_OUTCOME_CREATED, done

    def enrol(self):
        """Stores what the call needs."""
        self.put(self.gallery, self.subject, "old", self.on_file, captured_at=self.captured_at or {"seconds": int(time.time()) - 60})
        if self.column in ("Move", "Merge"):
            self.put(self.gallery, self.source, "new", self.site.face)
        elif self.column in ("Copy", "Stored"):
            self.put("outside", self.subject if self.column == "Copy" else self.source, "new", self.site.face)
        elif self.column == "Reuse":
            self.put(self.gallery, self.subject, "new", self.site.face, status=enrolment.ENCOUNTER_STATUS_INACTIVE)
        return self

    def expect(self):
        """Narrows searches to the subject."""
        self.office("Expect", name="list", subject_ids=[self.subject], replace=True, until={"seconds": int(time.time()) + 3600})
        self.more |= {"expected_list": "list", "filter": {"expected_list": "list"} if self.column == "Identify" else None}

    def encounters(self):
        return {one.encounter_id: one for one in self.office("GetSubject").encounters}

    def fields(self):
        active, lasting = enrolment.ENCOUNTER_STATUS_ACTIVE, {"encounter_id": "new", "expires_at": years_from_now(50)}
        if self.column == "Chip":
            return {"dg2": dg2(self.chip), "sod": self.site.sod}
        return {
            "Verify": {}, "Identify": {}, "Analyse": {}, "Extract": {},
            "Compare": {"reference": self.document},
            "Walk": {"camera": "front"},
            "Stored": {"gallery": "outside", "subject_id": self.source},
            "Enrol": {"reference": self.probe, "encounter": lasting},
            "Document": {"reference": self.probe, "encounter": lasting, "document": {"picture": self.document, "captured_at": self.captured_at}},
            "Replace": {"reference": self.probe, "encounter": {**lasting, "encounter_id": "old"}},
            "Reuse": {"status": active, "encounter": {"encounter_id": "new", "status": active}},
            "Move": {"subject_id": self.source},
            "Merge": {"subject_id": self.source},
            "Copy": {"gallery": "outside", "galleries": ["outside", self.gallery]},
        }[self.column]

    def call(self):
        """Returns THROUGH, or why the call has not matched or stored the face."""
        usual = {"purpose": self.purpose, "gallery": self.gallery, "galleries": [self.gallery], "subject_id": self.subject, "encounter_id": "new",
                 "target_subject_id": self.subject, "probe": self.probe, "image": self.image, "reference_captured_at": self.captured_at}
        try:
            answer = send(self.client, self.rpc, **usual | self.fields() | self.more)
        except grpc.RpcError as error:
            return told(error)[0]
        if self.rpc == "BulkEnrol":
            return answer[-1].error.reason or self.word(answer[-1].response)
        if self.rpc == "Walk":
            words = [news.passage.error.reason or self.word(news.passage) for news in answer if news.HasField("passage")]
            return THROUGH if THROUGH in words else words[0] if words else answer[0].frame.error.reason
        return self.word(answer.face if self.column == "Chip" else answer)

    def word(self, answer):
        if getattr(answer, "reason", 0):
            return answer.DESCRIPTOR.fields_by_name["reason"].enum_type.values_by_number[answer.reason].name.removeprefix("REASON_")
        if getattr(answer, "outcome", 0) == enrolment.ENROL_OUTCOME_DUPLICATE:
            return "DUPLICATE"
        if self.column in ("Identify", "Stored", "Walk"):
            named = [answer.known] if self.column == "Walk" else answer.candidates
            return THROUGH if self.subject in (one.subject_id for one in named) else "NO_MATCH"
        return THROUGH if getattr(answer, "decision", common.DECISION_MATCH) == common.DECISION_MATCH else "NO_MATCH"

    def close(self):
        for gallery, subject in self.stored:
            try:
                self.office("DeleteSubject", gallery=gallery, subject_id=subject)
            except grpc.RpcError as error:
                assert told(error)[0] == "NO_REFERENCE", error
