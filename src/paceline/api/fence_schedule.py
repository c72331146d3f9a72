"""The clock of fencing tests: while their window is open, each node looks whether another is due.

All else is the command's: `stonith test --due`. Of nodes that look at once, one gets to begin.
"""

import logging
import sys
import threading
import time
from collections.abc import Mapping
from pathlib import Path

from paceline.adapters.node_paths import CIB_NAME, node_paths
from paceline.adapters.process.run_command import run_bounded
from paceline.cib.features.fence_tests import find_schedule, schedule_text
from paceline.cib.parse.option_names import FENCE_TESTS
from paceline.cib.tree import parse_cib
from paceline.model.errors import InvalidRequestError

LOG = logging.getLogger("paceline.api")

LOOK_SECONDS = 30
"""Half of the shortest window."""
TEST_MS_MAX = 3_600_000
"""More than all waits of a test together."""


def start_fence_schedule(environment: Mapping[str, str]) -> None:
    """Keep looking, in a thread that ends with the process."""
    threading.Thread(target=_keep_looking, args=(environment,), name="tests", daemon=True).start()


def _keep_looking(environment: Mapping[str, str]) -> None:
    words = (str(Path(sys.executable).with_name("pcs")), "stonith", "test", "--due")
    told = ""
    while True:
        time.sleep(LOOK_SECONDS)
        said = ""
        if _is_window_open(node_paths(environment).state / CIB_NAME):
            done = run_bounded(words, environment, TEST_MS_MAX)
            said = " | ".join((done.out + done.err).decode(errors="replace").splitlines())
            if said and said != told:
                LOG.log(logging.WARNING if done.rc else logging.INFO, "fencing test: %s", said)
        told = said


def _is_window_open(cib: Path) -> bool:
    try:
        document = cib.read_bytes()
        text = schedule_text(parse_cib(document)) if FENCE_TESTS.encode() in document else ""
    except (OSError, InvalidRequestError):
        return False
    schedule = find_schedule(text)
    return schedule is not None and schedule.is_open(time.time_ns() // 1_000_000)
