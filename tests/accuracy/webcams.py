"""Captures of 14 tutorial projects, whose authors filmed themselves and their own prints and screens, and of NUAA.

webcams.csv lists each capture's repository on GitHub and its frames, which meet a gate's min_quality. A frame is the id of a blob, or ID@N in a video.
The projects' own labels were corrected by sight, so the kinds are model-labelled. Most projects state no licence: never copy their pictures.
"""
import collections
import csv
import functools
import os
import re
import subprocess
import tempfile
from pathlib import Path
from typing import NamedTuple

NUAA = "imironica/liveness"
NUAA_FILES = "415a750:db/"


class Capture(NamedTuple):
    camera: str
    kind: str  # honest or attack
    person: str  # known only in NUAA
    frames: list[bytes]


def git(clones: str, repository: str, *words: str) -> bytes:
    clone = os.path.join(clones, repository.replace("/", "+"))
    if not os.path.exists(clone):
        subprocess.run(["git", "clone", "--bare", "https://github.com/" + repository, clone], check=True)
    return subprocess.check_output(["git", "-C", clone, *words])


def blob(clones: str, repository: str, name: str) -> bytes:
    return git(clones, repository, "cat-file", "blob", name)


def paths(clones: str, repository: str, folder: str) -> list[str]:
    """Returns the sorted paths below a folder, which is written as COMMIT:PATH."""
    return sorted(git(clones, repository, "ls-tree", "-rz", "--name-only", folder).decode().split("\0")[:-1])


def nuaa_sittings(clones: str, kind: str = "client") -> dict[str, list[list[str]]]:
    """Returns the frames of each odd-numbered person's sittings, in the order of time. The kind `imposter` has their prints."""
    sittings: dict[str, dict[str, list[str]]] = collections.defaultdict(lambda: collections.defaultdict(list))
    lists = (blob(clones, NUAA, NUAA_FILES + "%s_%s_raw.txt" % (kind, part)).decode() for part in ("train", "test"))
    for path in sorted(re.findall(r"\d{4}/\d{4}(?:_\d+){4}\.jpg", " ".join(lists)), key=lambda path: int(path[:-4].split("_")[4])):
        if int(path[:4]) % 2:
            sittings[path[:4]][path.split("_")[3]].append(NUAA_FILES + kind.title() + "Raw/" + path)
    return {person: [own[number] for number in sorted(own)] for person, own in sorted(sittings.items())}


def video_frames(video: bytes, numbers: list[int], suffix: str = ".jpg") -> dict[int, bytes]:
    """Returns a picture for each of the ascending numbers."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "video").write_bytes(video)
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-i", "video", "-vf", "select=" + "+".join(r"eq(n\,%d)" % n for n in numbers),
                        "-fps_mode", "passthrough", "-q:v", "2", "%04d" + suffix], cwd=folder, check=True)
        return dict(zip(numbers, (path.read_bytes() for path in sorted(Path(folder).glob("*" + suffix))), strict=True))


@functools.cache
def captures(clones: str) -> list[Capture]:
    """Returns each camera's captures in the order of time. A repository that the folder lacks is cloned into it, as OWNER+NAME."""
    with open(Path(__file__).with_suffix(".csv"), encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    names = {name for row in rows for name in row["frames"].split()}

    @functools.cache
    def video(repository: str, name: str) -> dict[int, bytes]:
        return video_frames(blob(clones, repository, name), sorted(int(one.split("@")[1]) for one in names if one.startswith(name + "@")))

    def frame(repository: str, name: str) -> bytes:
        name, _, number = name.partition("@")
        return video(repository, name)[int(number)] if number else blob(clones, repository, name)

    return [Capture(row["repository"], row["kind"], row["person"], [frame(row["repository"], name) for name in row["frames"].split()]) for row in rows]
