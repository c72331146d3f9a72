"""The release before this one, and a folder in which both do the same."""

import pytest
from old_release import Release, old_release


@pytest.fixture(scope="session")
def old() -> Release:
    """Return the last release; skipped where this checkout has no such history."""
    return old_release()
