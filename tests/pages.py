"""The commands of a page: what is run as it is printed, and what the page says that it prints."""
import os
import re
import shutil
import subprocess
from collections.abc import Mapping, Sequence

END = "~~~ end of a block ~~~"
TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))


def anchor(heading: str) -> str:
    """The name that GitHub and other renderers give a heading."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def read(link: str) -> str:
    """A page, as in docs/data.md, or one of its main sections, as in docs/formats.md#dumps."""
    path, _, wanted = link.partition("#")
    with open(os.path.join(TOP, path), encoding="utf-8") as file:
        text = file.read()
    if not wanted:
        return text
    section, = (part for part in re.split(r"(?m)^(?=## )", text) if anchor(part[3:].partition("\n")[0]) == wanted)
    return section


def write(link: str, text: str) -> None:
    """Replaces what read() returns."""
    path = link.partition("#")[0]
    page = read(path).replace(read(link), text)
    with open(os.path.join(TOP, path), "w", encoding="utf-8") as file:
        file.write(page)


def blocks(text: str) -> list[re.Match[str]]:
    """Each block of commands with what stands under it, and where both are."""
    return list(re.finditer(r"```sh\n(.*?)```\n(?:\n```text\n(.*?)```\n)?", text, re.S))


def blocks_of(*links: str) -> list[re.Match[str]]:
    """The blocks of a task that leads through several pages or sections."""
    return [block for link in links for block in blocks(read(link))]


def files(text: str) -> dict[str, str]:
    """The files that a page has the reader save, by name: each is printed under a line that ends in its name and a colon."""
    return dict(re.findall(r"`([\w./-]+)`:\n\n```(?!sh|text)\w+\n(.*?)```\n", text, re.S))


def steady(text: str) -> list[str]:
    """Without what is another at every time."""
    text = re.sub(r"\b[0-9a-f]{8}-[0-9a-f-]{27}\b|\b([0-9a-f]{12}-)?[0-9a-f]{16,}\b", "H", text)
    text = re.sub(r"\+git\d+\.\d+\.[0-9a-f]{7}\b", "", text)
    # Whether the clock is set, which kernel this is and which loggers Java finds is the machine's.
    text = re.sub(r"^SLF4J: .*\n", "", text, flags=re.M)
    text = re.sub(r"^(good|warn) +(kernel|clock) .*\n( +do: .*\n)?", "", text, flags=re.M)
    text = re.sub(r"\d+(\.\d+)?", "0", text)
    return [re.sub(r"\s+", " ", line).strip() for line in text.splitlines()]


def shortened(text: str, shown: str) -> str:
    """Keeps the lines that a page shows."""
    return "".join(line for line in text.splitlines(True) if set(steady(line)) & set(steady(shown)))


def bring_people(samples: str, directory: str) -> None:
    """Puts the photographs and the list that the operators' pages expect into a directory."""
    os.mkdir(directory + "/photos")
    for name, person in (("arrival", "ada/01"), ("gate", "ada/02"), ("stranger", "bea/01"), ("photos/resident", "ada/02")):
        shutil.copy("%s/%s.jpg" % (samples, person), "%s/%s.jpg" % (directory, name))
    for n in 1, 2, 3:
        with open(shutil.copy(directory + "/stranger.jpg", "%s/stranger%d.jpg" % (directory, n)), "ab") as retake:
            retake.write(bytes(n))
    with open(directory + "/people.csv", "w", encoding="utf-8") as file:
        file.write("subject,file\na123456 (3),resident.jpg\n")


def run(commands: Sequence[str], place: str, directory: str, environment: Mapping[str, str], limit: float, *,
        before: str = "", after: str = "") -> list[str]:
    """What each block prints, run one after the other by one shell that keeps its files in a place.

    Other commands may run before the first, and after each. Stops at what fails, and says why."""
    shell = os.path.join(place, "shell")
    with open(shell, "w", encoding="utf-8") as file:
        file.write("set -eu -o pipefail\ncd %s\n%s" % (directory, before))
        for block in commands:
            file.write(block + "\necho '%s'\n%s" % (END, after))
    # A file, since what goes on in the background would keep a pipe open.
    with open(place + "/printed", "w+", encoding="utf-8") as out:
        process = subprocess.Popen(["bash", shell], stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.STDOUT, env=environment)
        try:
            status = str(process.wait(timeout=limit))
        except subprocess.TimeoutExpired:
            status = "none in time"
            process.kill()
        out.seek(0)
        printed = out.read().split(END + "\n")
    if status != "0" or len(printed) != len(commands) + 1:
        raise RuntimeError("block %d ended with status %s:\n%s%s" % (
            len(printed), status, commands[min(len(printed), len(commands)) - 1], printed[-1]))
    return printed[:-1]


def differences(found: Sequence[re.Match[str]], printed: Sequence[str]) -> list[str]:
    """Where a page says that something else is printed."""
    return ["under\n%sthe page says\n%sand now it is\n%s" % (block.group(1), block.group(2) or "nothing\n", text or "nothing\n")
            for block, text in zip(found, printed) if steady(block.group(2) or "") != steady(text)]


def written(text: str, found: Sequence[re.Match[str]], printed: Sequence[str]) -> str:
    """The page as it would be if it said what its commands print."""
    for block, new in sorted(zip(found, printed), key=lambda pair: -pair[0].start()):
        under = "\n```text\n%s```\n" % new if new else ""
        text = text[:block.start()] + "```sh\n" + block.group(1) + "```\n" + under + text[block.end():]
    return text


def rewrite(links: Sequence[str], found: Sequence[re.Match[str]], printed: Sequence[str]) -> None:
    """Writes what some of blocks_of() have printed into their pages."""
    for link in links:
        text = read(link)
        own = [n for n, block in enumerate(found) if block.string == text]
        write(link, written(text, [found[n] for n in own], [printed[n] for n in own]))
