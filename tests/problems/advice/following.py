"""Cause a problem, run the command that it gives first, and see what comes of it."""

import json
import re
from collections.abc import Callable, Sequence
from dataclasses import KW_ONLY, dataclass
from typing import Any, Protocol

from paceline.commands.dispatch.rendering import with_program

Step = str | Callable[[Any], object]
"""A command line that must succeed, or a function of the cluster."""

OTHER_PROGRAMS = re.compile(r"(?<![\w/])(?:pcs (?!on )|stonith_admin |crm_\w+ )")
INTERNAL_TERMS = re.compile(r"(?i:clone|\bscore|\bmark(?:s|ed)?\b|unclean|wait_for_all)|STONITH")
PAUSES_S = (0, 2, 3, 5, 10, 10, 15, 15, 30, 30, 60)


class Cluster(Protocol):
    def type(self, line: str, on: str) -> tuple[int, str]:
        """Run a command as root, and agree to its question. Return its status and its output."""

    def wait(self, seconds: float) -> None: ...


@dataclass(frozen=True)
class Case:
    """By default, the command ends the problem, and leaves no other.

    `fix` is what the step tells the user to do before they run its command. `on` is the node on
    which they read the step, and `run_on` the one that it sends them to. A command that only looks
    `shows` the next thing to do or to know. `then` has the codes of all root causes that are left.
    """

    code: str
    cause: Sequence[Step]
    _: KW_ONLY
    fix: Sequence[Step] = ()
    on: str = "node1"
    run_on: str = ""
    shows: str = ""
    then: str = ""
    steps: Sequence[int] = (0,)
    """The steps whose commands are run. Those before them have none."""
    fill: dict[str, str] | None = None
    """What the user puts in place of words in capitals."""
    undo: Sequence[Step] = ()
    """Makes a cluster that several cases share healthy again."""
    within_s: int | None = None
    """How soon the command must end a problem that would later end by itself."""
    options: dict | None = None
    """For the making of the cluster."""


def do(cluster: Cluster, steps: Sequence[Step], on: str) -> None:
    for step in steps:
        if isinstance(step, str):
            status, said = cluster.type(step, on)
            assert status == 0, f"{step}: {said}"
        else:
            step(cluster)


def concerns(cluster: Cluster, on: str) -> list[dict]:
    said = cluster.type("paceline overview --json", on)[1]
    return json.loads(said.splitlines()[0])["concerns"]


def wait_for(
    cluster: Cluster,
    on: str,
    is_reached: Callable[[list[dict]], bool],
    pauses_s: Sequence[float] = PAUSES_S,
) -> list[dict]:
    for pause_s in pauses_s:
        cluster.wait(pause_s)
        if is_reached(found := concerns(cluster, on)):
            return found
    raise AssertionError(cluster.type("paceline overview", on)[1])


def follow(cluster: Cluster, case: Case, *, is_of_service: bool = False) -> None:
    """With `is_of_service`, the cluster has only what `init` and `service add` have made."""

    def is_meant(each: dict) -> bool:
        return each["code"] == case.code and bool(each["remedies"])

    do(cluster, case.cause, case.on)
    found = wait_for(cluster, case.on, lambda every: any(map(is_meant, every)))
    problem = next(filter(is_meant, found))
    present = cluster.type("paceline overview", case.on)[1].partition("Recent history")[0]
    screen = " ".join(present.replace("\\\n", "").split())
    commands = [with_program(each["command"], "paceline") for each in problem["remedies"]]
    command = commands[case.steps[0]]
    assert not any(commands[: case.steps[0]])
    print(screen, command, sep="\n")
    assert command and (problem["root"] or f"# {command}" in screen), screen
    assert not (other := OTHER_PROGRAMS.search(f"{screen} {command}")), other
    if is_of_service:
        texts = (x[key] for x in found for key in ("what", "why"))
        steps = (step["text"] for x in found for step in x["remedies"])
        words = " ".join((*texts, *steps, screen))
        assert not (term := INTERNAL_TERMS.search(words)), (term, words)

    do(cluster, case.fix, case.on)
    if case.shows:
        said = cluster.type(command, case.run_on or case.on)[1]
        assert re.search(case.shows, said, re.DOTALL), said
        return
    for placeholder, value in (case.fill or {}).items():
        command = command.replace(placeholder, value)
    if case.within_s is not None:
        assert any(map(is_meant, concerns(cluster, case.on)))
    further = (commands[each] for each in case.steps[1:])
    do(cluster, (*command.split(" && "), *further), case.run_on or case.on)

    def is_over(left: list[dict]) -> bool:
        roots = {each["code"] for each in left if not each["root"]}
        return roots == set(case.then.split()) and problem["id"] not in {x["id"] for x in left}

    wait_for(cluster, case.on, is_over, PAUSES_S if case.within_s is None else (case.within_s,))
