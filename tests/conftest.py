"""For all tests: a disk that forgets what was not synced, and how often properties are tried."""

import os
from collections.abc import Callable, Iterator
from pathlib import Path
from tempfile import gettempdir
from typing import Any

import pytest
from hypothesis import settings
from tests.budget import budget
from tests.forgetful_disk import ForgetfulDisk

pytest_plugins = ["tests.suite_plugin", "tests.harness.plugin"]

ROOT = Path(__file__).parents[1]

settings.register_profile("paceline", budget())
settings.load_profile("paceline")


@pytest.fixture(autouse=True)
def disk(monkeypatch: pytest.MonkeyPatch) -> Iterator[ForgetfulDisk]:
    """Return the disk; fail where a file took another's place before it was on it.

    That is `os.replace`; what may be lost with the power (all below /run) is renamed instead.
    """
    disk = ForgetfulDisk()

    def syncing(sync: Callable[[Any], None]) -> Callable[[Any], None]:
        def synced(file: Any) -> None:
            sync(file)
            disk.synced(file if isinstance(file, int) else file.fileno())

        return synced

    def replacing(replace: Callable[..., None]) -> Callable[..., None]:
        def replaced(source: Any, target: Any, **more: Any) -> None:
            # Not what a test's libraries keep in the checkout, wherever that is.
            if Path(target).is_relative_to(gettempdir()) and not Path(target).is_relative_to(ROOT):
                disk.replaces(Path(source), Path(target))
            replace(source, target, **more)

        return replaced

    monkeypatch.setattr(os, "fsync", syncing(os.fsync))
    monkeypatch.setattr(os, "fdatasync", syncing(os.fdatasync))
    monkeypatch.setattr(os, "replace", replacing(os.replace))
    yield disk
    disk.close()
    assert not disk.unsafe
