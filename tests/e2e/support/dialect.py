"""Plays a release whose policy and configuration this build refuses: a copy of this build in which two options have other names.

No test runs a daemon from before the previous release, and the previous one may well read today's files."""
from __future__ import annotations

import os
import tempfile
import unittest
from pathlib import Path

from harness import BUILD

# A name keeps its length, and its last word, which the linker may share with a shorter string.
RENAMED = {"target_fmr": "wanted_fmr", "max_connections": "top_connections"}


def in_dialect(text: str) -> str:
    for name, other in RENAMED.items():
        text = text.replace(name + ":", other + ":")
    return text


def from_dialect(text: str) -> str:
    """Makes the edit that an operator makes for the upgrade."""
    for name, other in RENAMED.items():
        text = text.replace(other + ":", name + ":")
    return text


def dialect_build(case: unittest.TestCase) -> str:
    """Returns a folder that can be used in place of BUILD until the case ends."""
    build = Path(case.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-dialect-")), "release")
    build.mkdir()
    (build.parent / "packs").symlink_to(os.path.dirname(BUILD) + "/packs")
    (build / "biomatch-face").symlink_to(BUILD + "/biomatch-face")
    for name in "biomatchd", "biomatch":
        program = Path(BUILD, name).read_bytes()
        for option, other in RENAMED.items():
            program = program.replace(option.encode() + b"\0", other.encode() + b"\0")
        (build / name).write_bytes(program)
        (build / name).chmod(0o700)
    return str(build)
