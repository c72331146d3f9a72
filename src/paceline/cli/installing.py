"""`paceline install` and `uninstall`: this machine becomes a place for a node, or no more."""

import argparse
import os
import shutil
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

from paceline.adapters.host.installation import BESIDE, MANIFEST, Installation
from paceline.adapters.host.path_access import closed_folders
from paceline.adapters.host.purge import PURGE_FILE, leave_purge_program
from paceline.adapters.process.requirements import find_unmet_requirement
from paceline.adapters.process.run_command import run_bounded
from paceline.model.errors import InvalidRequestError

TOOL_TIMEOUT_MS = 60_000
_ROUTINE = ("made /", "wrote /", "linked /")
NEXT_STEPS = (
    "",
    "No cluster runs on this node yet. If root cannot log in to it with ssh from the other nodes,",
    "first run here:  systemctl enable --now paceline-api && passwd hacluster",
    "When all nodes have Paceline, create the cluster on one of them:",
    "  paceline init NODE1 NODE2",
)


def install(words: Sequence[str]) -> int:
    """Write units, accounts, folders, PAM service and links; say what was done."""
    parser = argparse.ArgumentParser(
        prog="paceline install",
        description="Prepare this machine to be a cluster node: create the systemd units, the "
        "user hacluster, the directories, the PAM service and the links to the programs. It is "
        "safe to run again.",
    )
    parser.add_argument(
        "--pacemaker-unit",
        action="store_true",
        help="install pacemaker.service as a unit instead of an alias, so that Ansible sees it "
        "running",
    )
    given = parser.parse_args(words)
    if unmet := find_unmet_requirement():
        print(f"Error: {unmet}", file=sys.stderr)
        return 1
    for folder in closed_folders()[:1]:
        print(
            f"Warning: {folder} is not accessible to other users, so booth and agents that drop "
            "root privileges cannot run tools such as crm_ticket. Install Paceline under /opt "
            "instead.",
            file=sys.stderr,
        )
    return _act("install", lambda here: summary(here.install(has_stand_in=given.pacemaker_unit)))


def summary(done: Sequence[str]) -> tuple[str, ...]:
    """Return an installation's output: one line stands for all routine steps.

    The first one on a machine ends with the next command. Beside Pacemaker, `BESIDE` names that.
    """
    routine = [each for each in done if each.startswith(_ROUTINE)]
    files = f"Installed Paceline's units, links and other files. They are listed in /{MANIFEST}."
    lines = (*([files] if routine else []), *(each for each in done if each not in routine))
    is_first = f"made /{Path(MANIFEST).parent}" in done
    return (*lines, *NEXT_STEPS) if is_first and BESIDE not in done else lines


def uninstall(words: Sequence[str]) -> int:
    """Remove what `install` made; configuration, state and logs stay."""
    argparse.ArgumentParser(
        prog="paceline uninstall",
        description="Remove the files that `paceline install` created. Configuration, state and "
        f"logs are kept, until you run the script {PURGE_FILE}, which it leaves.",
    ).parse_args(words)
    return _act("uninstall", lambda here: (*here.uninstall(), *leave_purge_program()))


def _act(verb: str, action: Callable[[Installation], tuple[str, ...]]) -> int:
    if os.geteuid() != 0:
        print(f"Error: {verb} changes system files: run it as root", file=sys.stderr)
        return 1
    installation = Installation(
        root=Path("/"), programs=Path(sys.executable).parent, run_tool=_run_tool
    )
    try:
        lines = action(installation)
    except InvalidRequestError as error:
        for report in error.reports:
            advice = f"; {report.advice}" if report.advice else ""
            print(f"Error: {report.message}{advice}", file=sys.stderr)
        return 1
    print("\n".join(lines))
    return 0


def _run_tool(words: tuple[str, ...]) -> tuple[int, str]:
    program = shutil.which(words[0]) or f"/usr/sbin/{words[0]}"
    done = run_bounded((program, *words[1:]), os.environ, TOOL_TIMEOUT_MS)
    return done.rc, (done.out + done.err).decode(errors="replace")
