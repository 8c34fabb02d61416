#!build/venv/bin/python3 -B
"""No RPC shows or changes anything of a gallery that its purpose lacks.

The RPCs come from src/policy/operations.yaml, and the fields that name a gallery or a case from the protos. Each request is sent under a purpose
without the gallery "secret", and then under one with it, where it has to succeed. The gallery "open" has the same standing.
"""
import time
import unittest
import uuid

import grpc
import yaml

import support  # noqa: F401
from drawn import Crowd, Seal
from guarded import send
from harness import BUILD, ROOT, WAIT, Place, run
from messages import cases, methods
from served import PEOPLE, Client, read, told

OPERATIONS = yaml.safe_load(read(ROOT + "/src/policy/operations.yaml"))
METHODS = methods("v1/liveness_service", "v1/recovery_service", "node/v1/node_service", "node/v1/revocation_service", "node/v1/certificate_service")
RPCS = {rpc: name for name, operation in OPERATIONS.items() for entries in operation["replay"].values() for entry in entries for rpc in entry.split()
        if rpc[0].isupper()}
# These operations have no galleries by design, because they cover the whole store or log.
WHOLE = "audit archive backup follow promote report read_policy propose_policy approve_policy".split()
UNBOUND = {
    "They judge the pictures of their request.": "Compare VerifyDocument Analyse Extract",
    "All galleries have one model.": "GetModels StageModel CutOverModel RollBackModel DropModel",
    "They are about a daemon or its log.": "PruneAudit RetireNode Reload PreviewReload ListRestores ExtendOutage Greet ExchangeAsNode",
    "They are about an officer.": "BeginSignIn FinishSignIn GetOfficer SignOut EndSignIn",
    "They are about cameras.": "MeasureLiveness AcceptLiveness WithdrawLiveness",
    "It only erases what the daemon is about to erase unasked.": "RunRetention",
    "It needs an outage, so cut_off_test.py tries it.": "ListDoubtfulPasses",
}
TOGETHER = [name for name in OPERATIONS if name != "nearest"]  # That one needs a purpose of its own, so nearest_test.py tries it.
NAMING = {"gallery", "galleries", "case_id"}
ME = "biomatch://example/test/admin/1"
PURPOSE = """  - {name: %s, galleries: [%s], legal_basis: test, classes: [admin], priority: lane, operations: [%s], target_fmr: 0.001, target_fpir: 0.1,
     gallery_size: 100, max_candidates: 5, neighbours: off, min_age: 7, senior_rank: 1, attempts: {limit: 1, window: 1h},
     pictures: files, identify_for: admission, officers: stated,
     cases: {open: [refer, duplicate], second_officer: [], keep: 1h, keep_image: true, refer_for: 1h}%s}
"""
POLICY = ("version: test\ndeployment: example\ngalleries: {secret: {standing: ids}, open: {standing: ids}}\n"
          "purposes:\n" + "".join(PURPOSE % (name, galleries, ", ".join(TOGETHER), more) for name, galleries, more in (
              ("with", "open, secret, secret-new", ""), ("without", "open", ""), ("pictures", "secret", ", keep_image: true"))))


def fields_of(rpc):
    return set(METHODS[rpc][1].DESCRIPTOR.fields_by_name)


class Scene:
    """One new person, who has the same id in both galleries. Each method prepares something, and returns fields of a request."""

    def __init__(self, site):
        self.site, self.subject, self.face, self.cases = site, uuid.uuid4().hex, site.crowd.people(1)[0], []
        self.image = {"data": site.photograph}
        for gallery in "secret", "open":
            self.does("Enrol", gallery=gallery, encounter={"encounter_id": "first"})

    def send(self, rpc, purpose, client=None, **fields):
        """Returns the response, or the reason of the error."""
        path, kind, response = METHODS[rpc]
        probe = self.site.seal.probe(self.face)
        usual = {"purpose": purpose, "request_id": uuid.uuid4().hex, "gallery": "secret", "galleries": ["secret"], "subject_id": self.subject,
                 "encounter_id": "first", "target_subject_id": "to-" + self.subject, "probe": probe, "reference": probe, "officer": "Lee", "rank": 1,
                 "matter": "trial", "recipient_key": self.site.key}
        request = kind(**{name: value for name, value in usual.items() if name in fields_of(rpc)} | fields)
        try:
            answer = list((client or self.site.office).channel.stream_stream(path, kind.SerializeToString, response.FromString)(
                iter([request]), timeout=WAIT))[0 if rpc == "Walk" else -1]
        except grpc.RpcError as error:
            self.site.assertFalse(self.shows(error.details()) and purpose == "without", error)
            return told(error)[0]
        item = answer.frame if rpc == "Walk" else answer
        return item.error.reason if hasattr(item, "error") and item.error.reason else answer

    def does(self, rpc, purpose="with", **fields):
        answer = self.send(rpc, purpose, **fields)
        self.site.assertNotIsInstance(answer, str, rpc)
        return answer

    def shows(self, answer):
        return any(word in str(answer) for word in ("secret", *self.cases))

    def view(self):
        """Returns what the gallery has about the person."""
        subject = self.send("GetSubject", "with")
        return str([getattr(subject, "encounters", subject), getattr(subject, "legal_hold", None), self.does("ListExpected").lists,
                    [one for one in self.does("ListReferrals").referrals if one.gallery == "secret"],
                    [getattr(self.send("GetCase", "with", case_id=case), "found", None) for case in self.cases]])

    def after(self, rpc, **fields):
        self.does(rpc, **fields)
        return {}

    def case(self, gallery="secret", **fields):
        """A stranger uses up the attempts, which also raises a suspicion."""
        case = self.does("Verify", **{"gallery": gallery, "probe": self.site.seal.probe(self.site.crowd.people(1)[0]), **fields}).case_id
        self.cases += [case] * (gallery == "secret")
        return {"case_id": case}

    def suspected(self, **fields):
        self.case()
        return fields

    def claimed(self, **fields):
        case = self.case(**fields)
        return case | self.after("ClaimCase", **case)

    def decided(self, **fields):
        case = self.claimed(**fields)
        return case | self.after("DecideCase", finding=cases.CASE_FINDING_DIFFERENT, **case)

    def reviewed(self):
        case = self.decided() | {"officer": "Wong"}
        return case | self.after("ClaimCase", review=True, **case) | {"finding": cases.CASE_FINDING_SAME, "note": "wrong"}

    def pictured(self):
        self.does("DeleteSubject")
        self.does("DeleteSubject", gallery="open")
        return self.after("Enrol", purpose="pictures", reference={"image": self.image}, encounter={"encounter_id": "first"})

    def on_file_elsewhere(self):
        self.pictured()
        self.does("Enrol", gallery="open", encounter={"status": "ENCOUNTER_STATUS_INACTIVE"}, reference={"image": self.image})
        return self.case("open") | {"picture": cases.CASE_PICTURE_ON_FILE}

    def refused_elsewhere(self):
        self.decided(probe={"image": self.image})
        return self.claimed(gallery="open") | {"picture": cases.CASE_PICTURE_EARLIER}

    def listed(self):
        return {"name": self.subject, "subject_ids": [self.subject], "until": {"seconds": int(time.time()) + 3600}}

    def measured(self):
        return {"measurement": self.does("MeasureGallery", probes=60).measurement}

    def with_new_key(self):
        self.site.assertEqual(run(BUILD + "/biomatch", "key", "add", self.site.path("store.key")).returncode, 0)
        return self.after("Reload") | {"name": "secret-new"}

    def lost(self, gallery, handles):
        found = self.does("FindPseudonyms", prefixes=self.does("QueryAudit").pseudonyms[0][:8]).found[0]
        now = {"seconds": int(time.time()) + 1}
        return {"handles": [found.handle] * handles, "entries": [{"receipt": {"sequence": 1 << 40, "hash": bytes(32)}, "action": "LOST_ACTION_ERASE",
                                                                  "earliest": now, "latest": now, "galleries": [gallery], "subject": found.pseudonym}]}


# The further fields that a request needs to succeed. All other requests that name a gallery need none.
NEEDS = {
    "Walk": lambda s: {"camera": "front", "image": s.image},
    "GetImage": Scene.pictured,
    "UpdateEncounter": lambda s: {"encounter": {"encounter_id": "first"}},
    "UpdateEncounterStatus": lambda s: {"status": "ENCOUNTER_STATUS_INACTIVE"},
    "FindErasures": lambda s: {"rows": [{"subject_id": s.subject}]},
    "ReleaseLegalHold": lambda s: s.after("PlaceLegalHold"),
    "ExportSubject": lambda s: s.after("ApproveSubjectExport", client=s.site.second),
    "Expect": Scene.listed,
    "KeepCalibration": Scene.measured,
    "LiftReferral": Scene.suspected,
    "SetLookAlikes": lambda s: {"other_id": "secret-0"},
    "OpenDuplicateCase": lambda s: {"other_id": "secret-0"},
    "AwaitCase": lambda s: s.decided() | {"wait_ms": 1},
    "GetCase": Scene.case,
    "GetCasePicture": lambda s: s.claimed(probe={"image": s.image}) | {"picture": cases.CASE_PICTURE_CAPTURE},
    "ClaimCase": Scene.case,
    "RenewClaim": Scene.claimed,
    "ReleaseCase": Scene.claimed,
    "DecideCase": lambda s: s.claimed() | {"finding": cases.CASE_FINDING_SAME},
    "ReviewCase": Scene.reviewed,
}
# These requests name the gallery in another way, and are refused, too.
ALSO_REFUSED = [
    *((rpc, lambda s: {"name": "secret-new"}) for rpc in ("CreateGallery", "GetGallery")),
    ("RotateGallery", Scene.with_new_key),
    ("SetIdRule", lambda s: {"name": "secret-new", "id_rule": {"ignored": " "}}),
    ("DeleteGallery", lambda s: {"name": "secret-new"}),
    ("RepeatErasures", lambda s: s.lost("secret", handles=0)),
    ("RepeatErasures", lambda s: s.lost("open", handles=1)),
    ("GetCasePicture", Scene.on_file_elsewhere),
]
# These name no gallery, or only "open". With "secret", each shows or changes something of it.
FILTERED = [
    ("NextCase", Scene.suspected),
    ("ListGalleries", lambda s: {}),
    ("ListRights", lambda s: {}),
    *((rpc, lambda s, more=more: s.suspected(gallery="", subject_id="", **more))
      for rpc, more in (("ListCases", {}), ("ListCases", {"queue": True}), ("ListReferrals", {}))),
    *((rpc, lambda s: s.suspected(gallery="open")) for rpc in ("ListReferrals", "LiftReferral", "ListHistory")),
    ("UndoCamera", lambda s: s.suspected(endpoint=ME, since={"seconds": 1})),
    ("UpdateEncounterGalleries", lambda s: {"gallery": "open", "galleries": ["open"]}),
]


class GalleryRights(Place):
    policy = POLICY

    @staticmethod
    def named():
        """Returns each RPC with each of its fields that names a gallery or a case."""
        return [(rpc, field) for rpc, operation in RPCS.items() if operation not in WHOLE for field in sorted(NAMING & fields_of(rpc))]

    def test_no_rpc_is_forgotten(self):
        self.assertEqual(RPCS.keys(), METHODS.keys())
        self.assertEqual([name for name in WHOLE if "gallery" in OPERATIONS[name].get("traits", ())], [])
        tried = {rpc for rpc, _ in (*self.named(), *ALSO_REFUSED, *FILTERED)}
        self.assertEqual({rpc for rpc, operation in RPCS.items() if operation not in WHOLE} - tried, set(" ".join(UNBOUND.values()).split()))
        self.assertEqual({field for rpc in RPCS for field in fields_of(rpc) if "galler" in field or "case_id" in field}, NAMING | {"earlier_case_id"})

    def open_service(self):
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/second"), "biomatch://example/test/admin/2")
        self.key, self.photograph, self.crowd = self.key_pair("export"), read(PEOPLE + "/fay/01.jpg"), Crowd(0)
        self.daemon, self.seal = self.start(), Seal(self.path("store.key"))
        self.office, self.second = (Client(self, self.daemon.port, name) for name in ("admin", "second"))
        for client, name in (self.office, "open"), (self.second, "secret"):
            send(client, "CreateGallery", purpose="with", name=name)
        scene = Scene(self)
        for n, face in enumerate(self.crowd.people(60)):
            scene.does("Enrol", subject_id="secret-%d" % n, reference=self.seal.probe(face))

    def check_refused(self, rpc, prepare, reason="PURPOSE_DENIED", **named):
        scene = Scene(self)
        fields = prepare(scene) | named
        before = scene.view()
        self.assertEqual(scene.send(rpc, "without", **fields), reason)
        self.assertEqual(scene.view(), before)
        if rpc == "SearchRows":  # A single daemon refuses it, but only after the policy has allowed it.
            self.assertEqual(scene.send(rpc, "with", **fields), "METHOD_UNKNOWN")
        else:
            scene.does(rpc, **fields)

    def check_filtered(self, rpc, prepare):
        scene = Scene(self)
        fields = prepare(scene)
        before = scene.view()
        for purpose in "without", "with":
            answer = scene.send(rpc, purpose, **fields, **{"purposes": [purpose]} if rpc == "ListRights" else {})
            self.assertEqual(scene.shows(answer) or scene.view() != before, purpose == "with", (purpose, answer))

    def check_tokens(self):
        """A token that was given for "secret" does not lead there from "open"."""
        scene = Scene(self)
        self.assertEqual(scene.send("KeepCalibration", "without", gallery="open", **scene.measured()), "INVALID_ARGUMENT")
        for rpc in RPCS:
            if {"page_token", "page_size", "gallery"} <= fields_of(rpc):
                with self.subTest(rpc=rpc, field="page_token"):
                    scene = Scene(self)
                    scene.case()
                    whole = {"subject_id": ""} if rpc == "ListCases" else {}
                    token = scene.does(rpc, page_size=1, **whole).next_page_token
                    self.assertTrue(token)
                    scene.does(rpc, page_token=token, **whole)
                    self.assertFalse(scene.shows(scene.send(rpc, "without", gallery="open", page_token=token, **whole)))

    def test_every_rpc(self):
        self.open_service()
        for rpc, prepare in FILTERED:
            with self.subTest(rpc=rpc, field=None):
                self.check_filtered(rpc, prepare)
        for rpc, field in self.named():
            named = {"gallery": "secret" if field == "gallery" else "open", "galleries": ["open"] + ["secret"] * (field == "galleries")}
            with self.subTest(rpc=rpc, field=field):
                self.check_refused(rpc, NEEDS.get(rpc, lambda s: {}), "CASE_UNKNOWN" if rpc == "AwaitCase" else "PURPOSE_DENIED",
                                   **{name: named[name] for name in named.keys() & fields_of(rpc)})
        for rpc, prepare in ALSO_REFUSED:
            with self.subTest(rpc=rpc):
                self.check_refused(rpc, prepare)
        self.check_tokens()
        self.check_refused("GetCasePicture", Scene.refused_elsewhere, "IMAGE_NOT_KEPT")
        self.assertEqual(self.daemon.stop(), 0, self.daemon.log())


if __name__ == "__main__":
    unittest.main(verbosity=2)
