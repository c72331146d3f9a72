"""What tests of real nodes need: a machine that can make them, and waiting for what takes time."""

import time
from collections.abc import Callable

import pytest

from paceline.lab import launching
from paceline.lab.launching import LaunchError

POLL_S = 0.02


def need_lab() -> None:
    """Skip the test where no lab can be made."""
    try:
        launching.check_machine()
    except LaunchError as error:
        pytest.skip(str(error))


def wait_until(is_so: Callable[[], bool], what: str, *, seconds: float = 60.0) -> None:
    """Look again and again until it is so; fail with what was waited for."""
    deadline = time.monotonic() + seconds
    while not is_so():
        assert time.monotonic() < deadline, f"waited {seconds:g} s for: {what}"
        time.sleep(POLL_S)
