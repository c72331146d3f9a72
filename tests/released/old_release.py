"""A release that users may have: unpacked from this repository's own history, to be run.

It runs with the libraries of the present environment; `typed_lines.py` is how.
"""

import json
import os
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import pytest

from paceline.lab.upgrade import history
from paceline.lab.upgrade.history import CHECKOUT, RELEASES, HistoryError, unpack

PLACES = {
    "OCF_ROOT": "none",
    "PACELINE_METADATA_DIR": "agents",
    "PACELINE_CACHE_DIR": "cache",
    "PACELINE_STATE_DIR": "state",
    "PACELINE_RUNTIME_DIR": "run",
    "PACELINE_LOG_DIR": "log",
    "PACELINE_BOOTH_DIR": "booth",
    "PACELINE_COROSYNC_DIR": "corosync",
    "PACELINE_COROSYNC_CONF": "corosync/corosync.conf",
}
"""Settings and the places in a test's folder that they name."""
EMPTY = """<cib epoch="1" validate-with="pacemaker-3.9"><configuration><crm_config/><nodes>
<node id="1" uname="worker1"/><node id="2" uname="worker2"/></nodes>
<resources/><constraints/></configuration><status/></cib>"""
"""A configuration of two nodes and nothing else."""
ACTIONS = """<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/>
<action name="promote" timeout="10s"/><action name="demote" timeout="10s"/>
<action name="monitor" timeout="20s" interval="10s"/><action name="meta-data" timeout="5s"/>
</actions>"""
AGENTS = {
    "ocf__heartbeat__IPaddr2": '<parameter name="ip" required="1" unique="1"/>'
    '<parameter name="cidr_netmask"/>',
    "ocf__heartbeat__apache": '<parameter name="configfile"/><parameter name="statusurl"/>',
    "ocf__heartbeat__Dummy": '<parameter name="fake"/>',
    "ocf__pacemaker__Dummy": "",
    "stonith__fence_lab": '<parameter name="ip" required="1"/>',
}
"""The agents that lines may name, with their parameters."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Said:
    """How a line ended, and what it printed."""

    status: int
    out: str
    err: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Line:
    """What somebody types: the program, its words, and what is in the environment besides."""

    program: str
    words: tuple[str, ...]
    environment: tuple[tuple[str, str], ...] = ()

    def __str__(self) -> str:
        return " ".join((*(f"{n}={v}" for n, v in self.environment), self.program, *self.words))


class Release(history.Release):
    """A release that tests type lines for, and whose modules they run."""

    def environment(self) -> dict[str, str]:
        """Return an environment in which Python finds this release and no other."""
        path = os.environ.get("PATH", "/usr/bin:/bin")
        return {"PATH": path, "LANG": "C.UTF-8", "PYTHONPATH": str(self.source)}

    def settings(self, folder: Path) -> dict[str, str]:
        """Return an environment in which also all that is read and written is in a folder."""
        _write_agents(folder / "agents")
        return self.environment() | {name: str(folder / place) for name, place in PLACES.items()}

    def run(self, script: Path, *words: str, given: str = "", folder: Path | None = None) -> str:
        """Run a script of ours with this release's modules; return what it prints."""
        done = subprocess.run(
            [sys.executable, str(script), *words],
            input=given, capture_output=True, text=True, check=False,
            cwd=folder, env=self.environment(),
        )  # fmt: skip
        assert done.returncode == 0, f"{script.name} with {self.folder}:\n{done.stderr}"
        return done.stdout

    def type_lines(self, lines: Sequence[Line], folder: Path) -> list[Said]:
        """Run the lines one after the other in a folder, as if they were typed there.

        Nothing of this machine's own cluster is seen.
        """
        told = {
            "programs": self.programs(),
            "environment": self.settings(folder),
            "lines": [[line.program, line.words, dict(line.environment)] for line in lines],
        }
        script = Path(__file__).with_name("typed_lines.py")
        answers = self.run(script, given=json.dumps(told), folder=folder).splitlines()
        return [Said(**json.loads(answer)) for answer in answers]


TODAY = Release(folder=CHECKOUT)


def _write_agents(folder: Path) -> None:
    folder.mkdir(exist_ok=True)
    for name, parameters in AGENTS.items():
        text = f"<resource-agent><parameters>{parameters}</parameters>{ACTIONS}</resource-agent>"
        (folder / f"{name}.xml").write_text(text)


def old_release(commit: str = RELEASES[-1]) -> Release:
    """Return a release of the past. The test is skipped where the history does not reach it."""
    try:
        return Release(folder=unpack(commit).folder)
    except HistoryError as error:
        pytest.skip(str(error))


def names_then(folder: str) -> list[str]:
    """Return what a folder of the checkout had in it at the last release."""
    command = ["git", "-C", str(CHECKOUT), "ls-tree", "--name-only", f"{RELEASES[-1]}:{folder}"]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.split()
