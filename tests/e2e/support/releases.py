"""What each release has left in tests/released, and its interface as endpoints that were built then speak it."""
from __future__ import annotations

import os
import re
import time
from collections.abc import Callable
from functools import partial
from typing import Any

import grpc
import yaml
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

from harness import WAIT, moved_clock
from previous import PREVIOUS, RELEASED, RELEASES, UNNAMED, Changelog, number_of  # noqa: F401 tests get PREVIOUS from here

# The operations with which a purpose has to state `pictures`.
CAPTURES = {"verify", "compare", "identify", "enrol", "analyse", "extract", "verify_document", "update", "walk", "nearest"}
GONE = ("fresh_captures", "enrols", "import_erased", "list_owner", "not_enrolled", "look_alikes", "early_search", "audit_scope")
GONE_FROM_GALLERIES = ("faces_differ", "findings_about", "wrong_pictures")
Step = Callable[[str], str]


def without(key: str, text: str) -> str:
    """Removes an option that has one word for its value, from a line of its own or from between braces."""
    text = re.sub(r"(?m)^ +%s: \w+ *(#.*)?\n" % key, "", text)
    return re.sub(r",\s+%s: \w+|(?<={)%s: \w+(,\s+)?" % (key, key), "", text)


class Purpose:
    """One purpose's text, in either style of YAML. Changes keep all other lines as they are."""

    def __init__(self, text: str):
        self.text, self.options = text, yaml.load(text, yaml.BaseLoader)[0]
        self.operations = set(self.options.get("operations", ()))

    def adding(self, key: str, value: str) -> str:
        """Returns the text with this option after the name, unless it states the option."""
        if key in self.options:
            return self.text
        if re.match(r" *- {", self.text):
            return re.sub(r"name: [^,]+", r"\g<0>, %s: %s" % (key, value), self.text, count=1)
        return re.sub(r"( *)- name: .*\n", r"\g<0>\1  %s: %s\n" % (key, value), self.text, count=1)


def in_purposes(change: Callable[[Purpose], str]) -> Step:
    def one(found: re.Match[str]) -> str:
        return change(Purpose(found[0])) if "legal_basis" in found[0] else found[0]
    return lambda text: re.sub(r"(?m)^  - {?name: .*\n(?:(?:   .*)?\n)*", one, text)


def in_galleries(change: Step) -> Step:
    return lambda text: re.sub(r"(?m)^galleries:.*\n(?:(?:[ #].*)?\n)*", lambda found: change(found[0]), text)


def state_pictures(purpose: Purpose) -> str:
    """An operator knows where the pictures come from. Here the former guards have to say it."""
    word = "attended" if purpose.options.get("fresh_captures") == "true" else "files"
    if purpose.options.get("enrols") == "matched" or word == "attended" and purpose.options.get("pad") == "refer":
        word = "unattended"
    return purpose.adding("pictures", word) if purpose.operations & CAPTURES else purpose.text


def state_identify_for(purpose: Purpose) -> str:
    if "identify" not in purpose.operations:
        return without("identify_for", purpose.text)
    return purpose.adding("identify_for", "duplicates" if purpose.options["priority"] == "bulk" else "admission").replace(
        "identify_for: unstated", "identify_for: admission")


# The upgrade steps for configurations and policies, by the release that has brought them. They are in order, and each has
# the name under which the changelog gives it.
STEPS: dict[str, tuple[tuple[str, Step], ...]] = {"2.0.0": (
    *((name, partial(without, name.partition(".")[2])) for name in ("face.max_resident", "policy.confirm_doubts", "server.confirm_lockouts")),
    ("pictures", in_purposes(state_pictures)),
    ("identify_for", in_purposes(state_identify_for)),
    ("officers: stated", in_purposes(lambda purpose: purpose.adding("officers", "stated") if "cases" in purpose.operations else purpose.text)),
    *((key, partial(without, key)) for key in GONE),
    *((key, in_galleries(partial(without, key))) for key in GONE_FROM_GALLERIES),
    ("minutes", partial(re.sub, r"\b((?:retention|reserve_ids|list_retention|keep_audit|keep|refer_for): \d+)m\b", r"\1 minutes")),
)}


def released(release: str, *names: str) -> str:
    return os.path.join(RELEASED, release, *names)


def having(name: str) -> list[str]:
    """The releases that have left such a file."""
    return [release for release in RELEASES if os.path.exists(released(release, name))]


def promised(name: str) -> list[str]:
    """Returns the lines of a list that the previous release has left."""
    with open(released(RELEASES[-1], name), encoding="utf-8") as file:
        return file.read().splitlines()


def upgraded(release: str, text: str, changelog: Changelog | None = None) -> str:
    """Returns a release's configuration or policy after the upgrade steps.

    With a changelog, that has to give each step that the previous release's text needs. Earlier ones gave those for older releases."""
    due = [one for since, steps in STEPS.items() if number_of(release) < number_of(since) for one in steps]
    for name, step in due:
        before, text = text, step(text)
        if changelog and text != before and release == RELEASES[-1]:
            assert changelog.has(name), "A file of %s needs a change. %s%s" % (release, UNNAMED, name)
    return text


class Interface:
    """The messages and methods of a release, whatever the protos say today."""

    def __init__(self, path: str):
        self.pool = descriptor_pool.DescriptorPool()
        self.methods: dict[str, tuple[str, str]] = {}
        with open(path, "rb") as file:
            protos = descriptor_pb2.FileDescriptorSet.FromString(file.read()).file
        for proto in protos:
            self.pool.Add(proto)
            for service in proto.service:
                for method in service.method:
                    self.methods["/%s.%s/%s" % (proto.package, service.name, method.name)] = (method.input_type[1:], method.output_type[1:])

    def has(self, service: str, method: str) -> bool:
        return "/biomatch.v1.%sService/%s" % (service, method) in self.methods

    def message(self, name: str) -> Any:
        return message_factory.GetMessageClass(self.pool.FindMessageTypeByName(name))

    def call(self, channel: grpc.Channel, service: str, method: str, fields: dict[str, Any]) -> dict[str, Any]:
        """The answer as JSON, without what a later release has added."""
        path = "/biomatch.v1.%sService/%s" % (service, method)
        asks, answers = (self.message(name) for name in self.methods[path])
        answer = channel.unary_unary(path, request_serializer=asks.SerializeToString, response_deserializer=answers.FromString)(
            json_format.ParseDict(fields, asks()), timeout=WAIT)
        found: dict[str, Any] = json_format.MessageToDict(answer, preserving_proto_field_name=True)
        return found


def soon_after(made: float) -> dict[str, str]:
    """The environment of a program whose clock is a minute after something was left, so that none of it has expired."""
    return moved_clock("-%ds" % (time.time() - made - 60))
