"""What the documents name is there: pages, headings, files and modules of this checkout."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from tests.guide_pages import FENCED, anchors

CHECKOUT = Path(__file__).resolve().parents[2]
PAGES = (
    CHECKOUT / "README.md",
    CHECKOUT / "ARCHITECTURE.md",
    *sorted((CHECKOUT / "docs").rglob("*.md")),
)
PACKAGE = CHECKOUT / "src/paceline"
LAYERS = "|".join(sorted(path.name for path in PACKAGE.iterdir() if path.is_dir()))

LINK = re.compile(r"\]\(([^)\s]+)\)")
FILE = re.compile(r"(?<![\w./-])((?:src|tests|docs|bench|tools)/[\w./-]*\w)")
SOURCE = re.compile(rf"`((?:{LAYERS})/[\w/]+\.py)")
"""A file by its place in the package: `commands/constraint/order.py`."""
MODULE = re.compile(rf"`(?:paceline\.)?((?:{LAYERS})(?:\.\w+)+)")
TEST = re.compile(r"`(test_\w+)`")
NO_MODULE = re.compile(r"cib\.(xml|older|superseded)|\w+\.(sock|jsonl)$|agents\.log")
"""Files of a running node whose names begin as modules do."""


def named(pattern: re.Pattern[str]) -> Iterator[tuple[Path, str]]:
    """Yield each page with what it names, outside of its examples."""
    for page in PAGES:
        for name in pattern.findall(FENCED.sub("", page.read_text(encoding="utf-8"))):
            yield page, name


def is_there(module: str) -> bool:
    """Say whether a dotted name leads to a module, or to something that one defines."""
    place = PACKAGE
    parts = module.split(".")
    while parts and (place / parts[0]).is_dir():
        place /= parts.pop(0)
    if parts and (place / f"{parts[0]}.py").is_file():
        place /= f"{parts.pop(0)}.py"
    if not parts:
        return True
    file = place if place.is_file() else place / "__init__.py"
    return re.search(rf"\b{parts[0]}\b", file.read_text(encoding="utf-8")) is not None


def test_every_link_leads_to_a_page_and_a_heading() -> None:
    links = [(page, link) for page, link in named(LINK) if "://" not in link]
    assert len(links) > 20
    for page, link in links:
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        assert target.exists(), f"{page.relative_to(CHECKOUT)}: {link}"
        if anchor:
            known = anchors(target.read_text(encoding="utf-8"))
            assert anchor in known, f"{page.relative_to(CHECKOUT)}: {link}"


@pytest.mark.parametrize(
    ("index", "folders"),
    [("index.md", ("guide", "reference")), ("internals/index.md", ("internals",))],
)
def test_every_page_is_one_click_from_its_index(index: str, folders: tuple[str, ...]) -> None:
    docs = CHECKOUT / "docs"
    linked = {
        (page.parent / link.partition("#")[0]).resolve()
        for page, link in named(LINK)
        if page == docs / index
    }
    pages = {page for folder in folders for page in (docs / folder).rglob("*.md")}
    assert pages - linked <= {docs / index, docs / "reference/formats.md"}


def test_every_page_that_the_source_names_is_there() -> None:
    source = "".join(file.read_text(encoding="utf-8") for file in PACKAGE.rglob("*.py"))
    assert [x for x in re.findall(r"docs/[\w/-]+\.md", source) if not (CHECKOUT / x).exists()] == []
    titles = {page.read_text(encoding="utf-8").split("\n")[0].split(" (")[0] for page in PAGES}
    assert {f"# {x}" for x in re.findall(r"the manual's page '([^'\n]+)'", source)} <= titles


def test_every_file_that_a_page_names_is_there() -> None:
    files = list(named(FILE))
    assert len(files) > 20
    for page, file in files:
        # A decision is called by its number too: `docs/internals/adr/0012`.
        is_found = (CHECKOUT / file).exists() or any(CHECKOUT.glob(f"{file}-*.md"))
        assert is_found, f"{page.relative_to(CHECKOUT)}: {file}"


def test_every_source_file_that_a_page_names_is_there() -> None:
    for page, file in named(SOURCE):
        assert (PACKAGE / file).exists(), f"{page.relative_to(CHECKOUT)}: {file}"


def test_every_module_that_a_page_names_is_there() -> None:
    modules = [(page, name) for page, name in named(MODULE) if not NO_MODULE.match(name)]
    assert len(modules) > 20
    for page, name in modules:
        assert is_there(name), f"{page.relative_to(CHECKOUT)}: {name}"


def test_every_test_that_a_page_names_is_there() -> None:
    files = (CHECKOUT / "tests").rglob("test_*.py")
    tests = {
        name
        for file in files
        for name in re.findall(r"^ *def (test_\w+)", file.read_text(encoding="utf-8"), re.MULTILINE)
    }
    found = {name for _, name in named(TEST)}
    assert len(found) > 40
    assert found <= tests
