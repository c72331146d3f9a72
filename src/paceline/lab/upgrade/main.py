"""`paceline lab upgrade`: upgrade a cluster from an older release's package."""

import argparse
import os
import tempfile
from pathlib import Path

from paceline.lab.lab import Lab, LabError
from paceline.lab.upgrade import story
from paceline.lab.upgrade.configuration import MEMBERS, REMOTE, Configuration
from paceline.lab.upgrade.history import CHECKOUT, FIRST, RELEASES, HistoryError, Release, unpack
from paceline.lab.upgrade.packages import get_old_package, make_package
from paceline.lab.upgrade.rolling import RollingUpgrade

TOKEN_MS = 3000
"""Longer than a lab's default: a busy machine must not look like a lost node."""
DISK_MIB = 1024
"""Room for two unpacked packages."""


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the command's options."""
    parser.add_argument(
        "--from", dest="commit", metavar="COMMIT",
        help="the older release, as a commit of this checkout (default: each earlier release)",
    )  # fmt: skip
    parser.add_argument(
        "--short",
        action="store_true",
        help="from the last release, inject only one fault and downgrade only one node",
    )


def run(words: argparse.Namespace) -> int:
    """Upgrade; return 0 only if all held. Raises LabError."""
    if os.geteuid() != 0:
        raise LabError("installing packages on lab nodes requires root: run this with sudo")
    try:
        releases = {each: unpack(each) for each in ([words.commit] if words.commit else RELEASES)}
        with tempfile.TemporaryDirectory(prefix="paceline-upgrade-") as folder:
            _say("building the packages ...")
            package = make_package(Release(folder=CHECKOUT), Path(folder))
            held = [_run_from(commit, old, package, words) for commit, old in releases.items()]
    except HistoryError as error:
        raise LabError(str(error)) from error
    return 0 if all(held) else 1


def _run_from(commit: str, old: Release, package: Path, words: argparse.Namespace) -> bool:
    configuration = Configuration(
        is_first_release=old.folder.name.startswith(FIRST),
        has_remote_node=(old.source / "paceline/daemon/remote").exists(),
    )
    remote = REMOTE if configuration.has_remote_node else ""
    steps = story.tell_story(MEMBERS, remote=remote, is_short=words.short)
    if old.folder.name.startswith(RELEASES[:-1]):
        steps = story.STORY_WITH_STOP
    old_package, nodes = get_old_package(old), len(configuration.nodes)
    lab = Lab(words.name, nodes=nodes, token_ms=TOKEN_MS, disk_mib=DISK_MIB, is_installed=False)
    with lab:
        upgrade = RollingUpgrade(lab, configuration, old=old_package, new=package, tell=_say)
        _say(f"creating a cluster of {nodes} nodes with release {commit} ...")
        upgrade.prepare()
        upgrade.run(steps)
        problems = [
            *([f"aborted: {upgrade.broken_off}"] if upgrade.broken_off else []),
            *story.unplanned(upgrade.outages, upgrade.results),
            *upgrade.disturbances(),
        ]
    _say(f"\n{story.table(upgrade.results, upgrade.outages)}\n")
    for problem in problems:
        _say(f"Failed: {problem}")
    if not problems:
        _say("Passed: services were down only while their node was stopped or lost.")
    return not problems


def _say(line: str) -> None:
    print(line, flush=True)
