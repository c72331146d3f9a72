"""Messages, help and the manual use the standard terms that administrators search for."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

CHECKOUT = Path(__file__).resolve().parents[2]
PACKAGE = CHECKOUT / "src/paceline"

PREFERRED = {
    r"fail-overs?": "failover",
    r"node services?": "API service",
    r"time limits?": "timeout",
    r"mend(s|ed|ing)?": "fix",
    r"anew": "again",
    r"signs? of life": "heartbeat",
    r"pass(es|ed)? over": "ignore, skip",
    r"borne|bears": "tolerate",
    r"let (it )?in": "unfence",
    r"(stays?|stayed|is|was|were) away": "down",
    r"stood still": "stalled",
    r"(an?|the|its|each) board|boards": "BMC, dashboard",
    r"he|his|him": "the user, they",
    r"(an?|the|each|of) episodes?": "incident",
}
"""Only words that are wrong wherever they occur; the others are left to review."""
AVOIDED = re.compile(rf"\b(?:{'|'.join(PREFERRED)})\b", re.IGNORECASE)

ALLOWED = {
    # Part of the replicated state, which must be identical to that of earlier releases.
    "the member that fenced began anew or was cut off",
    # The name of a check in the output of `doctor --json`.
    "node service",
}
"""Whole string literals that must not change."""
SEARCH_TERMS = PACKAGE / "commands/dispatch/pointers.py"
"""It lists what users may type, in any spelling."""


def literals(path: Path) -> Iterator[tuple[int, str]]:
    """Yield the strings of a module that contain a space, without its docstrings."""
    nodes = list(ast.walk(ast.parse(path.read_text(encoding="utf-8"))))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        is_text = isinstance(node, ast.Constant) and isinstance(node.value, str)
        if is_text and node not in docstrings and " " in node.value and node.value not in ALLOWED:
            yield node.lineno, node.value


def lines(path: Path) -> Iterator[tuple[int, str]]:
    """Yield the lines of any other file, without JavaScript's comment lines."""
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), start=1):
        if path.suffix != ".js" or not line.lstrip().startswith(("//", "/*", "*")):
            yield number, line


def complaints(path: Path) -> Iterator[str]:
    for number, text in literals(path) if path.suffix == ".py" else lines(path):
        for found in AVOIDED.finditer(text):
            word = " ".join(found[0].lower().split())
            better = next(term for old, term in PREFERRED.items() if re.fullmatch(old, word))
            yield f"{path.relative_to(CHECKOUT)}:{number}: '{word}': write '{better}'"


@pytest.mark.parametrize(
    "patterns",
    [
        (
            "src/paceline/**/*.py",
            "src/paceline/**/*.txt",
            "src/paceline/**/*.html",
            "src/paceline/**/*.js",
        ),
        ("README.md", "docs/index.md", "docs/guide/*.md", "docs/reference/*.md"),
    ],
    ids=["messages", "manual"],
)
def test_texts_use_the_standard_terms(patterns: tuple[str, ...]) -> None:
    paths = sorted(path for pattern in patterns for path in CHECKOUT.glob(pattern))
    assert len(paths) > 20
    assert (
        "\n".join(each for path in paths if path != SEARCH_TERMS for each in complaints(path)) == ""
    )
