"""Read a table of the internals, so that a test can check it against the code."""

from pathlib import Path

ADRS = Path(__file__).resolve().parent.parent / "docs/internals/adr"


def read_table(adr: int, first_heading: str) -> list[dict[str, str]]:
    """Return the rows of an ADR's table, each by the headings of its columns."""
    (page,) = ADRS.glob(f"{adr:04}-*.md")
    text = page.read_text()
    lines = text[text.index(f"| {first_heading} |") :].partition("\n\n")[0].splitlines()
    headings, _, *rows = ([cell.strip(" `") for cell in x.strip("|").split("|")] for x in lines)
    return [dict(zip(headings, row, strict=True)) for row in rows]
