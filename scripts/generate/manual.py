"""Builds the manual as a site with MkDocs, and fails if a link is broken. Run it at the top of a checkout: `make docs`.

The site has docs/README.md, the generated reference, and every file that their links lead to.
"""
import argparse
import html.parser
import logging
import os
import re
import shutil
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator
from pathlib import Path

import mkdocs.commands.build
import mkdocs.config
import mkdocs.exceptions
import yaml

import reference
import search_index
from text import Row, SourceError

INDEX = Path("docs/README.md")
COPIED = (".png", ".svg", ".json")
# Code comes first, so that nothing in it is taken for a link.
CODE_OR_LINK = re.compile(r'(`+).*?\1|(?P<before>\]\(|<img src=")(?!\w+:)(?P<path>[^)"#\s]+)', re.S)
LIST_MARKER = re.compile(r" *(-|\d+\.) +")


def is_man_page(path: Path) -> bool:
    return path.parent == Path("docs/man")


def place(path: Path) -> Path:
    """Returns the place in the site of a file or folder of the checkout."""
    if path.suffix in (".md", *COPIED) or is_man_page(path):
        inside = path.relative_to("docs") if path.parts[0] == "docs" else "project" / path
    else:
        inside = "files" / path
    return inside if path.suffix in (".md", *COPIED) else Path(f"{inside}.md")


def resolve(page: Path, link: str) -> Path:
    target = Path(os.path.normpath(page.parent / link))
    return target / "README.md" if (target / "README.md").exists() else target


def from_github(text: str) -> Iterator[str]:
    """Yields the lines for MkDocs, which needs four spaces for each level of a list, and a blank line between blocks."""
    margins = [0]
    in_code = after_block = False
    for line in text.splitlines():
        marker = None if in_code else LIST_MARKER.match(line)
        while line and not in_code and len(line) - len(line.lstrip()) < margins[-1]:
            margins.pop()
        if marker and after_block:
            yield ""
        if line.lstrip().startswith("```"):
            in_code = not in_code
        elif line.lstrip().startswith("|") and not in_code:
            line = re.sub(r"`[^`]*`", lambda code: code[0].replace(r"\|", "|"), line)
        elif line.startswith("#") and not in_code:
            line = re.sub(r"\b#$", r"\\#", line)  # as in C#
        yield "    " * (len(margins) - 1) + line[margins[-1]:]
        after_block = not marker and (after_block or not line)
        if marker:
            margins.append(marker.end())


def markdown_of(path: Path) -> str:
    """Other files than pages are shown as listings, because a browser would download most of them."""
    if path.is_dir():
        names = sorted(name for name in os.listdir(path) if name[0] not in "._")
        return f"# {path}\n\n" + "".join(f"- [{name}]({path.name}/{name})\n" for name in names)
    if is_man_page(path):
        return "\n\n".join(reference.man_page(path))
    text = path.read_text(encoding="utf-8")
    return "\n".join(from_github(text)) if path.suffix == ".md" else f"# {path}\n\n{reference.code(text, path.suffix[1:])}"


def generated_pages() -> dict[Path, str]:
    """Returns the reference pages, and the index with links to them."""
    pages = {Path(path): text for path, text in reference.pages().items()}
    links = "".join(f"- [{text.splitlines()[0][2:]}]({path.relative_to(INDEX.parent)})\n" for path, text in pages.items())
    index, found = re.subn(r"^## Reference\n.*?^(?=- )", r"\g<0>" + links, markdown_of(INDEX), flags=re.M | re.S)
    if not found:
        raise SourceError(f"{INDEX} needs a section Reference with a list")
    return pages | {INDEX: index}


def collect(generated: dict[Path, str], folder: Path) -> None:
    """Writes the index into the folder, and all that its links lead to."""
    found = [INDEX]

    def relink(link: re.Match[str]) -> str:
        if not link["path"]:
            return link[0]
        target = resolve(path, link["path"])
        if target not in generated and (not target.exists() or target.parts[0] in ("..", "/")):
            raise SourceError(f"{path} links to {link['path']}, which is not in the checkout")
        if target not in found:
            found.append(target)
        return link["before"] + os.path.relpath(place(target), place(path).parent)

    for path in found:
        copy = folder / place(path)
        copy.parent.mkdir(parents=True, exist_ok=True)
        if path.suffix in COPIED:
            shutil.copyfile(path, copy)
        else:
            copy.write_text(CODE_OR_LINK.sub(relink, generated.get(path) or markdown_of(path)), encoding="utf-8")
    shutil.copyfile("src/daemon/page/icon.svg", folder / "icon.svg")


def navigation(text: str, level: str = "##") -> list[Row]:
    """Each heading of the index is a section, and each item that begins with a link is a page in it."""
    own, *sections = re.split(f"^{level} ", text, flags=re.M)
    pages: list[Row] = [{title: str(place(resolve(INDEX, link)))} for title, link in re.findall(r"^(?:-|\d+\.) \[(.*?)\]\((.*?)\)", own, re.M)]
    return pages + [{section.splitlines()[0]: inner} for section in sections if (inner := navigation(section, level + "#"))]


def run_mkdocs(pages: Path, index: str, site: Path) -> None:
    logging.basicConfig(format="%(message)s")
    mkdocs.commands.build.build(mkdocs.config.load_config(
        os.path.abspath("scripts/manual/mkdocs.yml"), docs_dir=str(pages), site_dir=str(site), nav=[{"Start": "README.md"}, *navigation(index)],
        copyright="biomatchd " + Path("VERSION").read_text(encoding="utf-8").strip()))
    # These serve other languages, debuggers and public servers. The sitemap would also make each day's package differ.
    shutil.rmtree(site / "assets/javascripts/lunr")
    for path in [*site.rglob("*.map"), *site.glob("sitemap.*"), site / "404.html"]:
        path.unlink()


class Page(html.parser.HTMLParser):
    """The anchors of a built page, and its addresses with their tags."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        self.anchors = {""}
        self.addresses: set[tuple[str, str]] = set()
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value and name == "id":
                self.anchors.add(value)
            elif value and name in ("href", "src"):
                self.addresses.add((tag, value))


def broken_links(site: Path) -> Iterator[str]:
    """MkDocs checks no anchors before version 1.6, and never the links in HTML."""
    pages = {path: Page(path) for path in sorted(site.rglob("*.html"))}
    for path, page in pages.items():
        for tag, address in sorted(page.addresses):
            url = urllib.parse.urlsplit(urllib.parse.unquote(address))
            target = Path(os.path.normpath(path.parent / url.path)) if url.path else path
            if url.scheme or url.netloc:
                if tag != "a":
                    yield f"{path.relative_to(site)} loads {address}, but the manual must work without a network"
            elif not target.is_file() or (target in pages and url.fragment not in pages[target].anchors):
                yield f"{path.relative_to(site)} links to {address}, which does not exist"


def build(output: Path) -> None:
    """Replaces the output only if the new site is sound."""
    if any(output.glob("*")) and not (output / "search/worker.js").exists():
        raise SourceError(f"{output} has other files than a manual; name a new folder")
    with tempfile.TemporaryDirectory() as scratch:
        generated, pages, site = generated_pages(), Path(scratch, "pages"), Path(scratch, "site")
        collect(generated, pages)
        run_mkdocs(pages, generated[INDEX], site)
        search_index.write(site)
        if faults := list(broken_links(site)):
            raise SourceError("\n".join(faults))
        shutil.rmtree(output, ignore_errors=True)
        shutil.copytree(site, output)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="the folder for the site")
    output = parser.parse_args().folder
    try:
        build(output)
    except (SourceError, OSError, yaml.YAMLError, mkdocs.exceptions.MkDocsException) as error:
        sys.exit(str(error))
    print("  WROTE  ", output / "index.html")


if __name__ == "__main__":
    main()
