"""The examples in the help of `paceline lab`, one after the other on a real lab."""

import os
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from tests.harness.labs import need_lab

from paceline.commands.dispatch.examples import read_examples
from paceline.lab.main import _VERBS, _parser

PACELINE = Path(sys.executable).with_name("paceline")
NAME = f"help-{os.getpid()}"
EXAMPLES = {each.line.split()[1]: shlex.split(each.line)[2:] for each in read_examples(("lab",))}
REFUSED = {
    "panic": "Error: panic requires a separate kernel, which worker2 does not have",
    "break": f"Error: there is no imported lab '{NAME}'",
}
"""These need a lab of machines, or an imported one; each with its refusal on this lab."""
ONLY_PARSED = ("page", "import", "campaign", "postgresql", "upgrade", "rehearse")
"""These run until Ctrl-C, or build labs of their own for minutes. Each has its own tests."""


def lab(verb: str) -> subprocess.CompletedProcess[str]:
    command = [PACELINE, "lab", verb, "--name", NAME, *EXAMPLES[verb]]
    return subprocess.run(command, input="", capture_output=True, text=True)


def test_every_verb_has_an_example_that_it_understands() -> None:
    assert set(EXAMPLES) == set(_VERBS)
    for verb in ONLY_PARSED:
        assert _parser().parse_args([verb, *EXAMPLES[verb]]).action is _VERBS[verb][0]


@pytest.mark.lab
@pytest.mark.long
def test_examples_work_in_their_order() -> None:
    need_lab()
    try:
        for verb in EXAMPLES:
            if verb not in ONLY_PARSED:
                done = lab(verb)
                if verb in REFUSED:
                    assert (done.returncode, done.stderr.partition(";")[0]) == (1, REFUSED[verb])
                else:
                    assert done.returncode == 0, f"{verb}: {done.stdout}{done.stderr}"
    finally:
        lab("down")
