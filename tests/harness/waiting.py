"""The one way in which tests on real nodes wait."""

import time
from collections.abc import Callable
from typing import TypeVar

from paceline.lab.members import LabError, NodeDownError

WAIT_SECONDS_MAX = 300.0
"""It only ends a test that has failed. On a busy host, PostgreSQL's election takes minutes."""
PAUSE_SECONDS_MIN, PAUSE_SECONDS_MAX = 0.02, 1.0
PAUSE_SHARE = 0.1
Found = TypeVar("Found")


def wait_until(
    find: Callable[[], Found],
    what: str | Callable[[], str],
    *,
    seconds: float = WAIT_SECONDS_MAX,
    pause_s: float = PAUSE_SECONDS_MIN,
) -> Found:
    """Return the first true value of `find`. A node that is off or booting means "not yet".

    `what` names the condition for the failure, or returns what is there instead. The pauses grow
    with the time waited, because each look takes processor time from the nodes.
    """
    __tracebackhide__ = True
    began = time.monotonic()
    while True:
        try:
            if found := find():
                return found
            last_error = ""
        except NodeDownError as error:
            last_error = f"\nThe last look failed: {error}"
        waited = time.monotonic() - began
        if waited >= seconds:
            raise AssertionError(f"waited {seconds:g} s in vain: {_describe(what)}{last_error}")
        time.sleep(max(pause_s, min(waited * PAUSE_SHARE, PAUSE_SECONDS_MAX)))


def _describe(what: str | Callable[[], str]) -> str:
    try:
        return what if isinstance(what, str) else what()
    except LabError as error:
        return str(error)
