#!build/venv/bin/python3 -B
# Build: release
"""OSIA and MOSIP clients of the previous release get the same answers from the gateways, and the tasks of every release are kept."""
from __future__ import annotations

import os
import tarfile
import unittest
from collections.abc import Iterator

import support  # noqa: F401
from released_gateways import MosipAnswers, OsiaAnswers
from releases import UNNAMED, Changelog, having, promised, released, soon_after
from served import read


def compare(case: unittest.TestCase, kind: str, answers: Iterator[str]) -> None:
    """Each answer of the release is there, with its status and everything that it had, unless the changelog names its operation."""
    now = {answer.split(" .", 1)[0]: set(answer.split()) for answer in answers}
    for answer in promised("gateways.txt"):
        if answer.startswith(kind) and not Changelog().has(answer.split()[1], word=kind.upper()):
            with case.subTest(answer):
                case.assertLessEqual(set(answer.split()), now.get(answer.split(" .", 1)[0], set()),
                                     '%s%s, and the word "%s"' % (UNNAMED, answer.split()[1], kind.upper()))


class OsiaTest(OsiaAnswers):
    def test_answers(self) -> None:
        compare(self, "osia", self.answers())

    def test_tasks(self) -> None:
        for release in having("tasks.tar.xz"):
            self.end_gateway(self.gateway)
            with tarfile.open(released(release, "tasks.tar.xz")) as tar:
                tar.extractall(self.dir)
            self.gateway = self.start_gateway(**soon_after(os.path.getmtime(self.path("task"))))
            self.assertEqual(self.task_state(read(self.path("task")).decode()), "RESPONSE_ERROR", release)


class MosipTest(MosipAnswers):
    def test_answers(self) -> None:
        compare(self, "mosip", self.answers())


if __name__ == "__main__":
    unittest.main(verbosity=2)
