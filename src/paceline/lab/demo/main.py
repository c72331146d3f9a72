"""`paceline demo`: make a lab for each part of the story, play it, and say what to type next."""

import os
import shutil
import sys
import time
from collections.abc import Callable, Sequence

from paceline.lab.demo import readme, story
from paceline.lab.demo.scene import VIRTUAL_ADDRESS, Scene
from paceline.lab.demo.stage import Answer, Stage, StepFailedError
from paceline.lab.lab import Lab, LabError
from paceline.lab.layout import BmcSpec
from paceline.lab.parser import WordsParser

LAB_NAME = "demo"
PCS, README = "pcs", "readme"
WATCH = (
    "To watch in the web UI, run this in another terminal:  .venv/bin/paceline lab page --name"
    " {name}"
)
NEXT_STEPS = """
The lab is still running. Explore it, and try to break it:

    .venv/bin/paceline lab page --name {name}             the web UI: what happened, and why
    .venv/bin/paceline lab shell worker1 --name {name}    (then type: pcs status, paceline top)
    .venv/bin/paceline lab probe http://{address}/ --name {name}
    .venv/bin/paceline lab crash worker1 --name {name}    power loss; undo with `lab boot`
    .venv/bin/paceline lab cut worker1 worker2 --name {name}
    .venv/bin/paceline lab down --name {name}             remove the lab
"""


def main(words: Sequence[str]) -> int:
    """Play the demo; return 0 only if every step held."""
    parser = WordsParser(
        prog="paceline demo",
        description="Keep Apache and a virtual IP running on two real nodes: first step by step "
        "with pcs, then on fresh nodes with 'paceline init' and 'paceline service add'.",
    )
    parser.add_argument("--down", action="store_true", help="remove the lab when the demo ends")
    parser.add_argument("--name", default=LAB_NAME, help="name of the lab (default: %(default)s)")
    parser.add_argument(
        "--part",
        choices=(PCS, README),
        help="play only the steps with pcs, or only the README's commands and a pulled plug",
    )
    given = parser.parse_args(words)
    status = 1
    try:
        _play(given.name, choose_parts(given.part))
        status = 0
    except StepFailedError as failure:
        print(failure.report, file=sys.stderr)
    except LabError as error:
        print(f"Error: {error}", file=sys.stderr)
    lab = Lab(given.name)
    if given.down:
        lab.down()
        print("The lab was removed.")
    elif lab.is_up:
        print(NEXT_STEPS.format(name=given.name, address=VIRTUAL_ADDRESS))
    return status


def _play(name: str, parts: Sequence[str]) -> None:
    """Raises StepFailedError, LabError."""
    began = time.monotonic()
    stage = Stage(run_in_node=NodeShell(Lab(name)).run)
    for part in parts:
        if (earlier := Lab(name)).is_up:
            print("\nRemoving the previous lab ...", flush=True)
            earlier.down()
        if part == PCS:
            lab, members = Lab(name, nodes=3), "worker3 (used later)"
        else:
            lab, members = (
                Lab(name, controllers=True, bmcs=BmcSpec(shares_power=True)),
                "their BMCs",
            )
        print(f"Creating a lab with worker1, worker2, {members} and a client ...", flush=True)
        lab.up()
        print(WATCH.format(name=name), flush=True)
        stage.run_in_node = NodeShell(lab, is_classic=part == PCS).run
        scene = make_scene(lab, stage)
        for chapter in story.CHAPTERS if part == PCS else story.README_CHAPTERS:
            chapter(scene)
    stage.chapter("Summary")
    stage.table()
    stage.say(f"{stage.steps_done} steps passed in {time.monotonic() - began:.0f} s.")


def choose_parts(asked: str | None) -> tuple[str, ...]:
    """Return the part that was asked for, or else all that can be played here. Raises LabError."""
    path = f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin"
    missing = [each for each in readme.PROGRAMS if not shutil.which(each, path=path)]
    if asked == PCS or not missing:
        return (asked,) if asked else (PCS, README)
    problem = (
        f"the README's part needs these programs for the nodes' BMCs: {', '.join(missing)}\n"
        "On Debian, install them with: sudo apt-get install --no-install-recommends openipmi "
        "ipmitool fence-agents-ipmilan\n(on Debian 12 and Ubuntu, the last one is fence-agents)"
    )
    if asked:
        raise LabError(problem)
    print(f"Warning: {problem}\nPlaying only the steps with pcs.", file=sys.stderr, flush=True)
    return (PCS,)


def make_scene(lab: Lab, stage: Stage | None = None) -> Scene:
    """Return the hands with which the story acts on this lab; by default, for the pcs steps."""
    shared = lab.state.shared_disk
    shown = stage or Stage(run_in_node=NodeShell(lab).run)

    def switch(verb: str, act: Callable[[str], object]) -> Callable[[str], None]:
        def do(node: str) -> None:
            shown.outside(f"paceline lab {verb} {node} --name {lab.spec.name}")
            act(node)

        return do

    return Scene(
        stage=shown,
        crash=switch("crash", lab.crash),
        boot=switch("boot", lab.boot),
        watch_page=lambda: lab.client.probe(f"http://{VIRTUAL_ADDRESS}/"),
        watch_address=lambda: lab.client.probe(VIRTUAL_ADDRESS),
        shared_image=shared,
        shared_image_reason="loop devices require root; run the demo as root to see this chapter.",
    )


class NodeShell:
    """Runs the story's commands in the lab's members."""

    def __init__(self, lab: Lab, *, is_classic: bool = True) -> None:
        """With `is_classic`, the output has the layout of CentOS 7."""
        self._lab = lab
        self._environment = {"PACELINE_STYLE": "classic"} if is_classic else {}

    def run(self, node: str, command: str, typed: str, seconds: float) -> Answer:
        """Run a line in a member's shell and return its answer."""
        return self._lab.node(node).run(
            ["bash", "-c", command], text=typed, environment=self._environment, timeout_s=seconds
        )
