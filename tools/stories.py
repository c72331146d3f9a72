"""Play every sequence of a few steps on the real replicas, in the simulator.

`paceline.sim.stories` has the steps. A replica cannot be copied, so the process forks before each
step, and stories share the work on their common beginning.
"""

import argparse
import gc
import os
import sys
import time
import traceback
from collections.abc import Sequence
from itertools import product
from pathlib import Path

from run_tests_progress import Progress, source_digest

from paceline.sim.stories import CLUSTERS, PACES, Story
from paceline.sim.trace import format_story
from paceline.sim.wiring import KEEPS_ALL, PLANTS

RECORDS = Path("build/tests/progress/stories")
PASSED = "passed"


def main(words: Sequence[str]) -> int:
    """Return 0 if no story violates an invariant."""
    parser = argparse.ArgumentParser(prog="./dev stories", description=__doc__)
    add = parser.add_argument
    add("steps", nargs="*", metavar="STEP", help="only the stories that begin with these steps")
    add("--length", type=int, default=3, help="the number of steps in a story (default: 3)")
    add("--cluster", choices=CLUSTERS, help="only this one")
    add("--pace", choices=PACES, help="only this one")
    add("--seed", type=int, default=1, help="decides the delays (default: 1)")
    add("--plant", choices=PLANTS, metavar="NAME", help="inject a bug, as 'paceline sim' does")
    add("--trace", action="store_true", help="play only the given steps, and print the timeline")
    add("--resume", action="store_true", help="skip what has passed with --resume on this source")
    given = parser.parse_args(words)
    if not given.trace and given.length <= len(given.steps):
        parser.error("--length must exceed the number of given steps; to play one story, --trace")
    progress = Progress(RECORDS / f"{source_digest('src')}.tsv") if given.resume else None
    wiring = PLANTS[given.plant].wiring if given.plant else KEEPS_ALL
    gc.disable()  # A collection would copy all pages of a forked process.
    failed = 0
    for cluster, pace in product(CLUSTERS, PACES):
        if given.cluster not in (None, cluster) or given.pace not in (None, pace):
            continue
        story = Story(cluster, pace, given.seed, wiring)
        options = f"--cluster {cluster} --pace {pace} --seed {given.seed}"
        options += f" --plant {given.plant}" if given.plant else ""
        for step in given.steps:
            if step not in story.find_steps():
                parser.error(f"'{step}' is not possible here: {', '.join(story.find_steps())} are")
            story.take(step)
        if given.trace:
            story.end()
            print(format_story(story.trace.lines, story.names))
            failed += len(story.judge.violations)
        else:
            failed += _play_all(story, given.length, options, progress)
    return 1 if failed else 0


def _play_all(story: Story, length: int, options: str, progress: Progress | None) -> int:
    """Print a line for each next step, and one for each story that fails. Return their number."""
    failed = 0
    for step in story.find_steps():
        name = f"{options} --length {length} {' '.join([*story.steps, step])}"
        if progress is not None and progress.outcome(name) == PASSED:
            continue
        began = time.monotonic()
        results = _play_forked(story, step, length)
        failures = [each for each in results if each != PASSED]
        for failure in failures:
            print(f"./dev stories --trace {options} {failure}")
        seconds = time.monotonic() - began
        print(f"{name}: {len(failures)} of {len(results)} failed, {seconds:.0f} s", flush=True)
        if progress is not None:
            progress.add({name: "failed" if failures else PASSED})
        failed += len(failures)
    return failed


def _play_forked(story: Story, step: str, length: int) -> list[str]:
    """Return a line for each story that goes on with this step. `story` stays as it is."""
    steps = " ".join([*story.steps, step])
    reading, writing = os.pipe()
    if not (child := os.fork()):
        status = 1
        try:
            with open(writing, "w") as pipe:
                pipe.writelines(f"{line}\n" for line in _go_on(story, step, length))
            status = 0
        except Exception:
            traceback.print_exc()
        finally:
            os._exit(status)
    os.close(writing)
    with open(reading) as pipe:
        lines = pipe.read().splitlines()
    return [f"{steps}  # its process failed"] if os.waitpid(child, 0)[1] else lines


def _go_on(story: Story, step: str, length: int) -> list[str]:
    story.take(step)
    if len(story.steps) < length and not story.judge.violations:
        return [line for each in story.find_steps() for line in _play_forked(story, each, length)]
    story.end()
    violations = "; ".join(map(str, story.judge.violations))
    return [f"{' '.join(story.steps)}  # {violations}" if violations else PASSED]


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
