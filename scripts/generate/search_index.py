"""Writes the search of a built manual: the index of its sections, and the worker that ranks them."""
import html.parser
import json
import shutil
from pathlib import Path
from urllib.parse import urljoin

import mkdocs.contrib.search

from text import Row

# The first matching start of a page's address gives the factor for its scores. Pages with 0 are left out.
BOOSTS = {
    ("files/", "project/CHANGELOG"): 0,
    ("project/CONTRIBUTING", "project/ARCHITECTURE", "project/src/", "project/bench/", "proofs."): 0.4,
    ("reference/", "man/", "api.", "index."): 0.5,
    ("compatibility.", "project/config/", "project/clients/conformance/"): 0.6,
    ("gateways.", "examples/", "project/", "runbook.html#biomatch"): 0.8,
    ("",): 1,
}
HEADINGS = ("h1", "h2", "h3", "h4")


class Sections(html.parser.HTMLParser):
    """The sections of a page as plain text, and its links. The first section has the page's own address."""

    def __init__(self, site: Path, page: Path) -> None:
        super().__init__()
        self.address = str(page.relative_to(site))
        self.found: list[Row] = []
        self.links: list[tuple[str, str]] = []
        self.field = self.target = ""
        self.feed(page.read_text(encoding="utf-8").partition("<article")[2].partition("</article>")[0])

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if tag in HEADINGS:
            location = f"{self.address}#{dict(attrs)['id']}" if self.found else self.address
            boost = next(boost for starts, boost in BOOSTS.items() if location.startswith(starts))
            self.found.append({"location": location, "title": "", "text": "", "boost": boost})
            self.field = "title"
        elif tag == "a":
            self.target = urljoin(self.address, dict(attrs).get("href"))

    def handle_endtag(self, tag: str) -> None:
        if tag in HEADINGS:
            self.field = "text"
        elif tag == "a":
            self.target = ""

    def handle_data(self, data: str) -> None:
        if self.field and data != "¶":
            self.found[-1][self.field] += data
            if self.target:
                self.links.append((self.target, data))


def write(site: Path) -> None:
    """Index and worker are wrapped in scripts, for the reason that theme/main.html gives."""
    index = json.loads((site / "search/search_index.json").read_bytes())
    pages = [Sections(site, page) for page in sorted(site.rglob("*.html"))]
    links: dict[str, str] = {}
    for target, text in sorted({link for page in pages for link in page.links}):
        links[target] = f"{links.get(target, '')} {text}"
    index["docs"] = [{**section, "links": links.get(section["location"], "")} for page in pages for section in page.found if section["boost"]]
    lunr = Path(mkdocs.contrib.search.__file__).with_name("templates") / "search/lunr.js"
    lines = Path("scripts/manual/synonyms.txt").read_text(encoding="utf-8").splitlines()
    index["config"]["synonyms"] = [[side.split(",") for side in line.split("=>")] for line in lines if line and line[0] != "#"]
    worker = "\n".join(path.read_text(encoding="utf-8") for path in (lunr, Path("scripts/manual/search.js")))
    shutil.rmtree(site / "assets/javascripts/workers")
    for name, text in {"search_index.json": json.dumps(index), "search_index.js": f"var __index = {json.dumps(index)};",
                       "worker.js": f"var __worker = {json.dumps(worker)};"}.items():
        (site / "search" / name).write_text(text + "\n", encoding="utf-8")
