"""The code blocks of docs/guide, and the markers that say how each shell block is tested.

The line above a shell block is one of:

    <!-- run: worker1 worker2 -->    run on these lab nodes; every command must succeed
    <!-- run: worker1, exit 1 -->    the same, for a command that ends with this status
    <!-- run: file -->               run on worker1, against a copy of the CIB (`pcs -f`)
    <!-- run: host -->               run on this machine, for `paceline lab` and `paceline learn`
    <!-- not run: REASON -->

A test that needs a special situation takes its blocks with `section("PAGE", "HEADING")`.
`tests/lab/test_guide_pages.py` runs all other blocks on the tutorial's cluster.
"""

import re
from dataclasses import dataclass
from pathlib import Path

TESTS = Path(__file__).resolve().parent
GUIDE = TESTS.parent / "docs/guide"

FENCED = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
_PART = re.compile(
    r"^#+ (?P<heading>[^\n]+)$"
    r"|^(?:<!-- (?P<marker>[^\n]*) -->\n)?```(?P<language>[^\n]*)\n(?P<text>.*?)^```$",
    re.MULTILINE | re.DOTALL,
)
_RUN = re.compile(r"run: (file|host|worker\d(?: worker\d)*)(?:, exit (\d+))?")
_NOT_RUN = re.compile(r"not run: \w.+")
_SECTION_CALL = re.compile(r'\bsection\(\s*"([a-z-]+)",\s*"([^"]+)"')
_NOT_SHELL = frozenset({"text", "yaml", "json", "xml", "ini", "toml", "python", "dockerfile"})
_COMMAND = re.compile(r"^\s*(?:pcs|paceline|cibadmin|crm_\w+) [a-z-]", re.MULTILINE)


@dataclass(frozen=True, slots=True, kw_only=True)
class Block:
    """One fenced block. `places` is empty unless its marker says where to run it."""

    heading: str
    line: int
    language: str
    marker: str
    text: str
    places: tuple[str, ...]
    exit_status: int


def pages() -> list[str]:
    return sorted(path.stem for path in GUIDE.glob("*.md"))


def read(page: str) -> str:
    return (GUIDE / f"{page}.md").read_text(encoding="utf-8")


def anchors(markdown: str) -> set[str]:
    """Return what a link can name on a page: its headings, and the ids of paragraphs."""
    text = FENCED.sub("", markdown)
    headings = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    kept = re.findall(r'<a id="([^"]+)">', text)
    return {re.sub(r"[^\w\- ]", "", one.lower()).replace(" ", "-") for one in headings} | {*kept}


def parse(markdown: str) -> list[Block]:
    found, heading = [], ""
    for part in _PART.finditer(markdown):
        if part["heading"]:
            heading = part["heading"]
            continue
        run = _RUN.fullmatch(part["marker"] or "")
        block = Block(
            heading=heading,
            line=markdown.count("\n", 0, part.start()) + 1,
            language=part["language"],
            marker=part["marker"] or "",
            text=part["text"],
            places=tuple(run[1].split()) if run else (),
            exit_status=int(run[2] or 0) if run else 0,
        )
        found.append(block)
    return found


def problems(markdown: str) -> list[str]:
    """Return why commands on a page would be neither run nor excused."""
    found = []
    for block in parse(markdown):
        if block.language == "sh":
            if not block.places and not _NOT_RUN.fullmatch(block.marker):
                found.append(
                    f"line {block.line}: add '<!-- run: ... -->' or '<!-- not run: ... -->'"
                )
        elif block.language not in _NOT_SHELL or _COMMAND.match(block.text):
            found.append(f"line {block.line}: use ```sh for commands and ```text for output")
    for line in re.findall(r"\n\n {4,}(\S.*)", _PART.sub("\n", markdown)):
        found.append(f"use a fenced block without indentation for: {line}")
    return found


def section(page: str, heading: str) -> list[Block]:
    """Return the shell blocks under a heading. The caller must run all that have places."""
    found = [one for one in parse(read(page)) if one.heading == heading and one.language == "sh"]
    assert any(one.places for one in found), f"{page}.md has nothing to run under '{heading}'"
    return found


def without_own_test() -> dict[str, list[Block]]:
    """Return, by page, the blocks to be run that no test takes with `section`."""
    taken = {
        call
        for file in TESTS.rglob("test_*.py")
        for call in _SECTION_CALL.findall(file.read_text(encoding="utf-8"))
    }
    rest = {
        page: [one for one in parse(read(page)) if one.places and (page, one.heading) not in taken]
        for page in pages()
    }
    return {page: blocks for page, blocks in rest.items() if blocks}
