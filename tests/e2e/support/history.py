"""What clients asked and were told, and whether a single register could have answered so.

Every subject belongs to one client, which asks about it step by step. So what may be stored of it is known at any time,
except after a write whose answer was lost: until it is repeated or its effect is seen, both are possible. The name of a
face may occur under several subjects; in the gallery without duplicates one of them may have it at a time.
"""
import json
import threading
import time
from collections import defaultdict


class History:
    """The operations in the order of their ends, in memory and in a file. Thread: any."""

    def __init__(self, path):
        self.file, self.lock, self.done, self.asked = open(path, "w", encoding="utf-8"), threading.Lock(), [], 0

    def write(self, kind, facts):
        self.file.write(json.dumps({"kind": kind, "time": round(time.monotonic(), 6), **facts}) + "\n")

    def note(self, **facts):
        """What happened to the machines."""
        with self.lock:
            self.write("fault", facts)
            self.file.flush()

    def invoke(self, **facts):
        with self.lock:
            self.asked += 1
            facts["operation"] = self.asked
            self.write("invoke", facts)
        return {**facts, "began": time.monotonic()}

    def end(self, operation, result, **answer):
        """The result is ok, fail (refused, nothing was done) or unknown."""
        with self.lock:
            self.write(result, {"operation": operation["operation"], **answer})
            self.done.append({**operation, **answer, "result": result, "ended": time.monotonic()})


class Subject:
    """What may be stored of a subject, by all that its client was told."""

    def __init__(self, name):
        self.name, self.possible, self.open, self.answers, self.is_erased = name, {False}, None, {}, False

    def write(self, operation):
        """Returns what is wrong with the answer, or None."""
        kind, request, effect = operation["what"], operation["request"], operation["what"] == "enrol"
        if operation["result"] == "unknown":
            if request not in self.answers:
                self.possible |= {effect}
                self.open = kind
            return None
        if operation["result"] == "fail":
            return None
        first = self.answers.setdefault(request, operation["answer"])
        if first != operation["answer"]:
            return "%s was answered otherwise when it was repeated" % request
        if operation.get("repeated"):
            return "the answer to %s is there after its erasure" % request if effect and self.is_erased else None
        self.is_erased = not effect
        self.open, self.possible = None, {effect and operation["outcome"] == "created"}
        return None

    def read(self, is_there):
        if is_there not in self.possible:
            return "%s is %s" % (self.name, "there again, or never was asked for" if is_there else "missing")
        if self.open is None or is_there == (self.open == "enrol"):
            self.possible, self.open = {is_there}, None
        return None


def overlaps(holds):
    """Pairs of subjects that surely had a face at the same time: from the end of its enrolment to the start of its deletion."""
    found, last = [], None
    for hold in sorted(holds, key=lambda hold: hold["from"]):
        if last and hold["from"] < last["until"]:
            found.append((last["subject"], hold["subject"]))
        if not last or hold["until"] > last["until"]:
            last = hold
    return found


def check_faces(operations):
    """No face under two subjects, and none refused for a subject of whose deletion the client knew."""
    holds, wrong = {}, []
    for op in operations:
        if op.get("unique") and op["what"] == "enrol" and not op.get("repeated"):
            hold = holds.setdefault(op["subject"], {"subject": op["subject"], "face": op["face"], "asked": op["began"],
                                                    "from": float("inf"), "until": float("inf"), "gone_at": float("inf")})
            if op["result"] == "ok" and op["outcome"] == "created":
                hold["from"] = min(hold["from"], op["ended"])
        elif op["what"] == "delete" and op["subject"] in holds:
            hold = holds[op["subject"]]
            hold["until"] = min(hold["until"], op["began"])
            if op["result"] == "ok":
                hold["gone_at"] = min(hold["gone_at"], op["position"])
    faces = defaultdict(list)
    for hold in holds.values():
        if hold["from"] < hold["until"]:
            faces[hold["face"]].append(hold)
    for face, of_face in faces.items():
        wrong += ["face %s was under %s and %s" % (face, *pair) for pair in overlaps(of_face)]
    for op in operations:
        if op["result"] == "ok" and op.get("outcome") == "duplicate" and not op.get("repeated"):
            other = holds.get(op["of"])
            if not other or other["face"] != op["face"] or other["asked"] > op["ended"] or \
                    other["gone_at"] <= op["seen"]:
                wrong.append("%s was refused as %s, who was not there" % (op["subject"], op["of"]))
    return wrong


def check(operations, stored):
    """What no single register could have answered. `stored` has the encounters of each subject at the end."""
    subjects, wrong = {}, []
    for op in operations:
        if op["what"] == "list":
            seen = [subject.split("-")[0] for subject in op.get("subjects", ())]
            wrong += ["face %s is under two subjects in one answer: %s" % (face, op["subjects"])
                      for face in set(seen) if seen.count(face) > 1]
            continue
        subject = subjects.setdefault(op["subject"], Subject(op["subject"]))
        found = None
        if op["what"] != "read":
            found = subject.write(op)
        elif op["result"] == "ok":
            found = subject.read(op["is_there"])
        if found:
            wrong.append("%s (operation %d at %s)" % (found, op["operation"], op["node"]))
    for name, subject in subjects.items():
        found = subject.read(name in stored)
        if found:
            wrong.append(found + " at the end")
        if stored.get(name, 1) != 1:
            wrong.append("%s has %d encounters" % (name, stored[name]))
    wrong += ["%s is stored, and nobody asked for it" % name for name in stored if name not in subjects]
    return wrong + check_faces(operations)
