"""The file in which a node remembers which end-to-end checks have ever passed.

A check moves nothing before it has passed. Without the file, a service that comes up broken after
a restart of all nodes would stay where it is.
"""

from contextlib import suppress
from pathlib import Path

import msgspec

from paceline.adapters.storage.durable_files import replace_file
from paceline.model.service.observation import Passes
from paceline.model.values.stored_json import parse_stored

NAME = "passed-checks.json"


def read_passes(state: Path) -> Passes:
    """Return what the state folder has; nothing if the file is missing or damaged."""
    try:
        return parse_stored((state / NAME).read_text(encoding="utf-8"), Passes)
    except (OSError, ValueError):
        return Passes()


def write_passes(state: Path, passes: Passes) -> None:
    """Replace the file, unless the disk is full. The other nodes keep a copy too."""
    with suppress(OSError):
        replace_file(state / NAME, msgspec.json.encode(passes), mode=0o600)
