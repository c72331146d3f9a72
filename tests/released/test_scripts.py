"""A script for a release asks nothing and does the same now, with and without a terminal."""

import json
from pathlib import Path

import pytest
from play_scripts import FOLDER, Script, play, read_scripts
from record_scripts import COMMITS, record
from tests.commands.init.test_init import pytestmark as needs_agents


def recorded(version: str) -> dict[str, list[dict]]:
    return json.loads((FOLDER / f"{version}.json").read_text())


def cases():
    for version in COMMITS:
        for script in read_scripts(version):
            marks = needs_agents if script.hosts == "bare" else ()
            yield pytest.param(version, script, id=f"{version}-{script.name}", marks=marks)


@pytest.mark.parametrize(
    "is_terminal", [True, pytest.param(False, marks=pytest.mark.long)], ids=["terminal", "pipe"]
)
@pytest.mark.parametrize(("version", "script"), list(cases()))
def test_script_does_the_same(version: str, script: Script, tmp_path: Path, is_terminal) -> None:
    # The fence delay of `init` was too short for a slow BMC; the changelog has that change.
    expected = json.dumps(recorded(version)[script.name]).replace("=node1:5s", "=node1:12s")
    assert play(script, tmp_path, is_terminal=is_terminal) == json.loads(expected)


@pytest.mark.long
@pytest.mark.parametrize("version", COMMITS)
def test_record_is_what_the_release_does(version: str) -> None:
    assert json.loads(record(version)) == recorded(version)
