"""What people and scripts typed for the old release does the same with this one."""

import json
import re
import shlex
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from lxml import etree
from old_release import EMPTY, TODAY, Line, Release, Said, names_then

from paceline.display.xml_answers import for_older_api

HERE = Path(__file__).parent
CASES = HERE.parent / "scheduler" / "cases"
FOR_PROGRAMS = ("--output-format=", " xml", "status query", "cluster export", "cluster cib")
"""Lines whose output is read by programs: it is compared as a whole."""
ANY_TIME = re.compile(r'(?<=<last_update time=")[^"]*|(?<=Last updated: ).*')
VERSION = re.compile(r' (?:epoch|num_updates)="\d+"')
"""What counts a configuration's changes: the old release left it in a file as it was."""
EMPTY_SECTION = re.compile(r"\n *<(?:tags|fencing-topology)/>")
"""It stays when its last element goes; the old release removed it."""

CORRECTED = {
    "pcs cluster export --output-format=cmd": "a resource without a monitor got one",
    "pcs cluster node rename-cib worker9 worker8": "1: nothing names the node, so nothing is wrong",
}
"""Lines that are answered otherwise on purpose, each with the wrong result that was corrected."""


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
        if line in CORRECTED:
            continue
        assert is_now.status == was.status, f"{line}\n{was}\n{is_now}"
        if any(words in line for words in FOR_PROGRAMS):
            assert comparable(is_now.out) == comparable(was.out), line
    cib_now, cib_before = (EMPTY_SECTION.sub("", cib) for cib in (cib_now, cib_before))
    assert VERSION.sub("", cib_now) == VERSION.sub("", cib_before)


def comparable(text: str) -> object:
    """Return an output without the time at which it was made; JSON as what it says."""
    text = ANY_TIME.sub("", text)
    if text.startswith("<pacemaker-result"):
        return in_old_api(text)
    return json.loads(text) if text.startswith("{") else text


def in_old_api(text: str) -> str:
    """Return an XML answer without what newer versions of the API added, or corrected."""
    root = etree.fromstring(text)
    for_older_api(root, 25)
    for failure in root.iterfind(".//failure[@exitreason='none']"):
        failure.set("exitreason", "")
    for action in root.iterfind("actions/rsc_action[@reason='what fills it failed']"):
        action.set("reason", "failure of a resource inside it")  # Free text, which was reworded.
    for action in root.iterfind("actions/rsc_action[@node]"):
        if action.get("action") in ("restart", "reload", "re-promote"):  # The schema says `source`.
            action.set("source", action.attrib.pop("node"))
            for name in ("reason", "blocked"):
                if name in action.attrib:
                    action.set(name, action.attrib.pop(name))
    # An empty list and a missing one say the same; Pacemaker's choice is followed now.
    for parent in (root, *root):
        for child in list(parent):
            if child.tag in ("resources", "node_history") and not len(child):
                parent.remove(child)
    etree.indent(root)
    return etree.tostring(root, encoding="unicode")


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
CORRECTED_PLANS = {
    "bundle-with-notifications-before-other": "a resource started before the bundle that it needs",
}
"""Cases whose plan is different on purpose, each with what was wrong. All else is compared."""
CORRECTED_READERS = {
    ("on-fail-standby-of-a-stop", "crm_verify"): "a setting that is ignored was called valid",
    ("on-fail-standby", "crm_simulate"): "the node left standby when the failed resource stopped",
    ("remote-failure-cleared-after-fencing", "crm_simulate"): "a failure was lost at the stop",
    ("remote-node-is-not-fenced-twice", "crm_simulate"): "the same",
    ("shutdown-lock-begins", "crm_simulate"): "the lock that the stop begins was not shown",
    ("remote-connection-closes", "crm_mon"): "a remote node that is leaving had shutdown=false",
    ("remote-connection-closes", "crm_simulate"): "the same",
    ("with-a-clone-of-one", "crm_mon"): "a stopped surplus instance was listed for each node",
    ("with-a-clone-of-one", "crm_simulate"): "the same",
    ("with-a-clone-of-one", "crm_resource"): "the same",
}
"""Cases that one program answers differently on purpose, each with what was wrong."""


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
        case = Path(dict(line.environment)["CIB_file"]).parent.name
        if (case, line.program) in CORRECTED_READERS:
            continue
        assert is_now.status == was.status, f"{line}\n{was}\n{is_now}"
        if was.status and not was.out:
            continue  # The old release gave its errors as text, also where XML was requested.
        if line.program != "crm_simulate" or case not in CORRECTED_PLANS:
            assert comparable(is_now.out) == comparable(was.out), line
