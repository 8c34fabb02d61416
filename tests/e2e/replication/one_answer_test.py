#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""The same seeded traffic goes to a single daemon, and is spread over three nodes. Every reading RPC must then answer alike.

SEED=N plays other traffic."""
import collections
import os
import random
import re
import time
import unittest

import grpc
import yaml
from google.protobuf.json_format import MessageToDict

import support  # noqa: F401
from casework import NOBODY
from daemons import Site
from halls import ENDPOINTS, METHODS, Halls, method_of
from harness import ROOT, this_month
from messages import audit
from served import picture, read, told

MONTH = this_month()
SEED = int(os.environ.get("SEED", 1))
SUBJECTS = ["s%d" % n for n in range(8)]
OPERATIONS = yaml.safe_load(read(ROOT + "/src/policy/operations.yaml"))
ONE_NODE = {name for operation in OPERATIONS.values() for names in operation.get("one_node", ()) for name in names.split()}
WRITES = {name for name, (_, request, _) in METHODS.items() if "request_id" in request.DESCRIPTOR.fields_by_name} | {
    "RenewClaim", "SignOut", "RetireNode", "RepeatErasures", "OfferRevocations", "OfferSuspicions", "OfferCertificates"}
# These answer from the request and the daemon's files alone.
STATELESS = {"Analyse", "Extract", "VerifyDocument", "BeginSignIn", "FinishSignIn"}
PLAYED = ["Enrol", "Verify", "Identify", "DeleteSubject", "MergeSubjects", "DecideCase", "PlaceLegalHold"]
# These fields differ between any two runs: times, random bytes, and places in a log.
UNEQUAL = {"receipt", "sequence", "previous", "salt", "checksum", "time", "since", "until", "node", "audit_nodes", "times", "claimed_until", "decide_by",
           "handle", "trial", "measurement"}
CLAIMS = 64 * 20  # counts of each kind in a cell of match/accuracy/rates.h


def unpack_counts(packed):
    """The bytes are varints, and a zero is followed by the number of further zeros."""
    numbers = (sum((byte & 127) << 7 * i for i, byte in enumerate(varint)) for varint in re.findall(rb"[\x80-\xff]*[\0-\x7f]", packed))
    return [count for number in numbers for count in ([number] if number else [0] * (1 + next(numbers)))]


class OneAnswerTest(Halls):
    def plain(self, value):
        if hasattr(value, "DESCRIPTOR"):
            value = MessageToDict(value, preserving_proto_field_name=True)
        if isinstance(value, dict):
            return {key: self.plain(one) for key, one in value.items() if key not in UNEQUAL and not key.endswith("_at")}
        return [*map(self.plain, value)] if isinstance(value, (list, tuple)) else self.case_names.get(value, value)

    def outcome(self, function, *arguments, **fields):
        try:
            return function(*arguments, **fields)
        except grpc.RpcError as error:
            return told(error)[0]

    def play(self, sites):
        """Returns the cases."""
        chance, cases = random.Random(SEED), []

        def site(number=None):
            """Entries of different nodes are ordered by the millisecond."""
            now = time.time_ns() // 10 ** 6
            while time.time_ns() // 10 ** 6 == now:
                pass
            return sites[(chance.randrange(3) if number is None else number) % len(sites)]

        def ask(rpc, **fields):
            """An endpoint stays at its node, which joins its tries into travellers."""
            number = chance.randrange(3)
            answer = self.outcome(self.call, site(number), rpc, ENDPOINTS[number], **fields)
            if getattr(answer, "case_id", "") and answer.case_id not in cases:
                self.case_names[answer.case_id] = "case %d" % len(cases)
                cases.append(answer.case_id)
        ask("Enrol", purpose="gate", subject_id="ada", reference=picture(self.ada[0]), encounter={"encounter_id": "e"})
        for subject in "void", "old":
            ask("Enrol", subject_id=subject, reference=self.faces[-1], encounter={"encounter_id": subject})
            ask("Verify", subject_id=subject, probe=self.faces[-1])
        ask("MergeSubjects", subject_id="void", target_subject_id="old")
        ask("Verify", subject_id="void", probe=self.faces[-1])
        ask("Enrol", purpose="careful", subject_id="new", reference=self.faces[-1], refuse_duplicates=True, encounter={"encounter_id": "e"})
        self.decide(site(), cases[0], "NEW_DOCUMENT")
        for step in range(120):
            n, other = chance.sample(range(len(SUBJECTS)), 2)
            rpc, fields = chance.choices([
                ("Enrol", {"reference": self.faces[n], "encounter": {"encounter_id": "e%d" % step}}), ("Verify", {"probe": self.faces[n]}),
                ("Verify", {"probe": self.faces[other]}), ("Verify", {}), ("DeleteSubject", {}),
                ("MergeSubjects", {"target_subject_id": SUBJECTS[other]})], [8, 12, 3, 1, 1, 2])[0]
            ask(rpc, subject_id=SUBJECTS[n], **fields)
            if step % 10 == 0:
                ask("Identify", galleries=["people"], probe=self.faces[n])
        ask("Verify", purpose="gate", subject_id="ada", probe=picture(NOBODY))
        self.decide(site(), cases[1], "ATTACK")
        ask("PlaceLegalHold", subject_id="ada", matter="court")
        ask("Expect", name="ship", subject_ids=SUBJECTS, until={"seconds": int(time.time()) + 3600})
        ask("Enrol", subject_id="gone", reference=self.faces[-2], encounter={"encounter_id": "e"})
        ask("DeleteSubject", subject_id="gone")
        ask("CreateGallery", name="crowd")
        for n, face in enumerate(self.faces[:60]):
            ask("Enrol", gallery="crowd", subject_id="c%d" % n, reference=face, encounter={"encounter_id": "e"})
        return cases

    def exported(self, site, subject):
        held = self.export(site, subject)
        entries = [entry for entry in map(audit.AuditEntry.FromString, held.audit_entries) if method_of(entry) in PLAYED]
        held.ClearField("audit_entries")
        return held, entries

    def counted(self, site):
        """A daemon draws its strangers at random, so only the claims and their outcomes are compared."""
        report = self.whole(site, "GetErrorRates", month=MONTH, all_nodes=True)
        cells = sorted((cell.group, unpack_counts(cell.counts)) for cell in (*report.counts, *report.by_reference_age))
        travellers = sum((collections.Counter({one.result: one.travellers}) for one in report.travellers), collections.Counter())
        return [(group, counts[:CLAIMS], counts[3 * CLAIMS:]) for group, counts in cells], dict(travellers)

    def walk(self, site):
        path, kind, response = METHODS["Walk"]
        frame = kind(purpose="office", gallery="people", camera="front", image={"data": self.ada[1]})
        news = site.office.channel.stream_stream(path, kind.SerializeToString, response.FromString)(iter([frame]))
        return [(one.passage.decision, one.passage.reason, one.passage.known) for one in news if one.HasField("passage")]

    def examine(self, site, people):
        return [self.call(site, "ExamineFile", subject_id=subject, reference=self.faces[-1]) for subject in people]

    def reads(self, sites, cases):
        """Each read is a request or a function. Decisions come last, because they add to the evidence."""
        site, people = sites[0], [*SUBJECTS, "ada", "old", "new", "void", "gone"]
        ada, old = {"subject_id": "ada"}, {"subject_id": "old", "galleries": ["people"]}
        return {
            "ListHistory": lambda: [self.history(*sites, subject_id=subject, page_size=3) for subject in people],
            "QueryAudit": lambda: [self.query(*sites, subject_id=subject, operations=PLAYED, page_size=17) for subject in ("", *people)],
            "ExportSubject": lambda: [self.outcome(self.exported, site, subject) for subject in people],
            "GetSubject": lambda: [self.outcome(self.call, site, "GetSubject", subject_id=subject) for subject in people],
            "ReadTemplate": lambda: [round(value, 4) for value in self.seal.face(self.call(site, "ReadTemplate", encounter_id="e", **ada).template)],
            "FindErasures": {"rows": [{"subject_id": subject} for subject in people]},
            "PlanImport": {},
            "ExamineFile": lambda: [(one.likeness, one.other_subject_id, one.known.encounter_id) for one in self.examine(site, people)],
            "CompareFiles": lambda: list(self.call(site, "CompareFiles", files=[one.examined for one in self.examine(site, people)]).likenesses),
            "GetErrorRates": lambda: self.counted(site),
            "GetGallery": {"name": "people"}, "GetImage": {**ada, "encounter_id": "e"}, "ListLegalHolds": ada,
            "GetCase": {"case_id": cases[0]}, "GetCasePicture": {"case_id": cases[1], "picture": 1},
            "AwaitCase": lambda: [self.outcome(self.call, site, "AwaitCase", who, case_id=cases[1], purpose="gate") for who in ENDPOINTS],
            "ListCases": {"state": "CASE_STATE_DECIDED"},
            "FindPseudonyms": {"prefixes": self.call(site, "QueryAudit", **ada).pseudonyms[0][:8]},
            "RankDuplicates": {"pairs": [{"subject_id": "new", "duplicate": {"subject_id": other}} for other in ("old", "ada", "gone")]},
            "MeasureGallery": {"gallery": "crowd"}, "ListRights": {"purposes": ["office"]},
            **dict.fromkeys(("ListGalleries", "GetModels", "ListExpected", "ListDoubtfulPasses", "GetOfficer", "GetPolicy", "ListPolicies", "ListReferrals",
                             "MeasureLiveness", "FindDuplicates", "ListSubjects", "CheckSubjects", "ListRenewals", "GetRevocations",
                             "FetchCertificate"), {}),
            "IdentifySubject": old, "IdentifyEncounter": {**old, "encounter_id": "old"}, "Walk": lambda: self.walk(site),
            "Verify": {"subject_id": "new", "probe": self.faces[-1]}, "Identify": {"galleries": ["people"], "probe": self.faces[-1]},
            "Compare": {"probe": self.faces[0], "reference": self.faces[1]},
        }

    def test_every_node_answers_like_a_single_daemon(self):
        self.faces, self.case_names, self.maxDiff = [*map(self.seal.probe, self.crowd.people(62))], {}, 3000
        nodes, (single,) = self.bring_up(3), self.serve(Site(self, "single"))
        self.call(single, "CreateGallery", name="people")
        sides = {single: self.reads([single], self.play([single]))}
        cases = self.play(nodes)
        sides |= {node: self.reads(nodes[n:] + nodes[:n], cases) for n, node in enumerate(nodes)}
        self.assertEqual(set(METHODS) - WRITES - STATELESS - ONE_NODE, set(sides[single]), "add the RPC here, or to one_node in operations.yaml")
        self.assertLessEqual(ONE_NODE, set(METHODS))

        # The crossings under the linked id and the merged one count, but not a call under that id after its merge.
        for found in self.history(single, subject_id="new")[0], self.query(single, subject_id="new"), self.exported(single, "new")[1]:
            self.assertEqual([one.outcome for one in found if "Verify" in str(one)], ["MATCH", "MATCH"])
        for rpc in sides[single]:
            with self.subTest(rpc):
                wanted, *answers = (self.plain(reads[rpc]() if callable(reads[rpc]) else self.whole(site, rpc, **reads[rpc])) for site, reads in sides.items())
                for answer in answers:
                    self.assertEqual(answer, wanted)


if __name__ == "__main__":
    unittest.main(verbosity=2)
