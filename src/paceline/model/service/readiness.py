"""The result of examining whether a node could run a service.

Each node examines itself, and keeps the result in a private attribute. Later releases may add
fields; unknown ones are ignored.
"""

from collections.abc import Iterable
from contextlib import suppress
from enum import StrEnum

from msgspec import Struct

from paceline.model.values.stored_json import parse_stored

READINESS_PREFIX = "paceline-ready-"
"""Followed by the id of the service's main resource, this is the attribute's name."""
INTERVAL_MS = 30_000
"""How often a node examines itself. It takes a few tenths of a second of processor time."""
FILE_MISSING, SERVER_SILENT, NOT_STREAMING = "file-missing", "no-answer", "not-streaming"


class Obstacle(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """Why a node could not run a service: a clause that names the node, and the cure."""

    code: str
    text: str
    evidence: tuple[str, ...] = ()
    advice: str = ""
    command: str = ""


class Firewall(StrEnum):
    """What a node's packet filter does with connections to a port."""

    OPEN = "open"
    FILTERED = "filtered"
    """No rule names the port, and the default is to refuse. A wider rule may still allow it."""
    BLOCKED = "blocked"


class Setup(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What should be the same on all nodes of a service.

    By path: the checksum of each configuration file, whether each content folder has anything in
    it and a start page that the server may read, and when each certificate expires. `ports` says
    whether the configuration names the service's port, and `backends` whether something listens at
    each local port or socket file that requests are passed to.
    """

    version: str = ""
    files: tuple[tuple[str, str], ...] = ()
    folders: tuple[tuple[str, bool], ...] = ()
    pages: tuple[tuple[str, bool], ...] = ()
    certificates: tuple[tuple[str, int], ...] = ()
    ports: tuple[tuple[int, bool], ...] = ()
    backends: tuple[tuple[str, bool], ...] = ()


class Readiness(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What was found on one node. `unchecked` says why it could not be examined."""

    resource: str
    node: str
    obstacles: tuple[Obstacle, ...] = ()
    unchecked: str = ""
    setup: Setup | None = None
    firewall: tuple[tuple[int, Firewall], ...] = ()
    """By port."""
    has_default_route: bool | None = None
    """For the IP version of the service's address; None without one, or with a Route resource."""
    failed: str = ""
    """A primitive whose failure drove the service off this node, and has not run here since."""


def readiness_in(attributes: Iterable[tuple[str, str]]) -> list[Readiness]:
    """Return the results among a node's attributes. Unreadable ones are left out."""
    found = []
    for name, value in attributes:
        if name.startswith(READINESS_PREFIX):
            with suppress(ValueError):
                found.append(parse_stored(value, Readiness))
    return found
