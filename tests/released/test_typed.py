"""What people and scripts typed for the old release does the same with this one."""

import json
import re
import shlex
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from old_release import EMPTY, TODAY, Line, Release, Said, names_then

HERE = Path(__file__).parent
CASES = HERE.parent / "scheduler" / "cases"
FOR_PROGRAMS = ("--output-format=", " xml", "status query", "cluster export", "cluster cib")
"""Lines whose output is read by programs: it is compared as a whole."""
ANY_TIME = re.compile(r'(?<=<last_update time=")[^"]*|(?<=Last updated: ).*')


def typed_lines() -> list[str]:
    """Return the lines of typed.txt without its headings."""
    lines = (HERE / "typed.txt").read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def play(release: Release, folder: Path) -> tuple[list[Said], str]:
    """Type all lines on an empty configuration; return the answers and what is written then."""
    folder.mkdir()
    (folder / "cib.xml").write_text(EMPTY)
    lines = []
    for text in typed_lines():
        program, *words = shlex.split(text)
        lines.append(Line(program=program, words=("-f", "cib.xml", *words)))
    said = release.type_lines(lines, folder)
    return said, (folder / "cib.xml").read_text()


def test_lines_written_for_the_old_release_do_the_same(old: Release, tmp_path: Path) -> None:
    with ThreadPoolExecutor() as both:
        (before, cib_before), (now, cib_now) = both.map(
            play, (old, TODAY), (tmp_path / "old", tmp_path / "now")
        )
    for line, was, is_now in zip(typed_lines(), before, now, strict=True):
        assert is_now.status == was.status, f"{line}\n{was}\n{is_now}"
        if any(words in line for words in FOR_PROGRAMS):
            assert comparable(is_now.out) == comparable(was.out), line
    assert cib_now == cib_before


def comparable(text: str) -> object:
    """Return an output without the time at which it was made; JSON as what it says."""
    text = ANY_TIME.sub("", text)
    return json.loads(text) if text.startswith("{") else text


READERS = (
    "crm_mon -1 --output-as=xml",
    "crm_mon -1 -n -r -f -A",
    "crm_simulate -S --output-as=xml -x {}",
    "crm_resource --list --output-as=xml",
    "crm_verify -x {}",
    "cibadmin -Q -o resources",
    "pcs -f {} resource config --output-format=json",
    "pcs -f {} constraint config --output-format=cmd",
)
"""What programs read of a cluster's state; `{}` is the file."""


@pytest.mark.parametrize(
    "step", [pytest.param(40, id="some"), pytest.param(1, id="all", marks=pytest.mark.long)]
)
def test_programs_read_the_same_of_a_cluster(old: Release, tmp_path: Path, step: int) -> None:
    # A case that came later may show what the old release decided wrongly.
    cases = [CASES / name / "cib.xml" for name in names_then("tests/scheduler/cases")]
    lines = [
        Line(program=program, words=tuple(words), environment=(("CIB_file", str(case)),))
        for case in filter(Path.exists, cases[::step])
        for program, *words in (shlex.split(text.format(case)) for text in READERS)
    ]
    assert lines
    with ThreadPoolExecutor() as both:
        before, now = both.map(lambda one: one.type_lines(lines, tmp_path), (old, TODAY))
    for line, was, is_now in zip(lines, before, now, strict=True):
        assert is_now.status == was.status, f"{line}\n{was}\n{is_now}"
        assert comparable(is_now.out) == comparable(was.out), line
