"""A service that `paceline service` manages: ordinary resources, and a record that names them."""

from collections.abc import Mapping
from dataclasses import dataclass

LOCAL_DATA = "local-data"
"""The option of a unit with which each node may have its own data."""
WARM = "warm"
"""The answer that records a warm move policy, for every kind."""
WITHOUT_FENCING = "without-fencing"
NEEDS = "needs"
"""The answer that names the services that it needs, for every kind."""
FIRST_KINDS = ("web", "unit", "nfs", "postgresql")
"""They are older than the interface for recipes. Another package may have any other kind's name."""
ADDRESS_KIND = "address"
"""The kind that has no server: its software runs outside the cluster."""
OTHER_RESOURCES = "paceline-service-resources"
"""The meta attribute of the main resource that names the other top-level ones, with commas."""
TIMER_PREFIX = "paceline-timer-"
"""Begins the name of the systemd target that runs one of a service's timers."""


def ban_id(resource: str, node: str) -> str:
    """Return the id of the constraint that keeps a service's resource off a node."""
    return f"location-{resource}-{node}"


def part_noun(service: str, resource: str) -> str:
    """Return what a resource is to its service, such as "server"; "" if there is no such word."""
    nouns = {"ip": "address", "server": "server", "unit": "unit", "fs": "file system"}
    return next((noun for end, noun in nouns.items() if resource == f"{service}-{end}"), "")


def part_label(service: str, resource: str) -> str:
    """Return a resource's name for people, such as "web (server)"; "" if there is no such word."""
    noun = part_noun(service, resource)
    return f"{service} ({noun})" if noun else ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Service:
    """The record of a service. `resources` are top-level ids, main one first."""

    name: str
    kind: str
    resources: tuple[str, ...]
    answers: Mapping[str, str]
    is_of_plugin: bool = False
    """A recipe of another package made it, and gives its options their meaning."""

    @property
    def built_in_kind(self) -> str:
        """Its kind if that is Paceline's own, or ""."""
        return "" if self.is_of_plugin else self.kind

    @property
    def is_warm(self) -> bool:
        """Its last resource is a server that runs on all nodes, so only the addresses move."""
        return bool(self.answers.get(WARM))

    @property
    def moves_only_addresses(self) -> bool:
        """Its software runs on all nodes, in the cluster or outside it."""
        return self.is_warm or self.built_in_kind == ADDRESS_KIND

    @property
    def needs(self) -> tuple[str, ...]:
        """The names of the services that it needs."""
        return tuple(filter(None, self.answers.get(NEEDS, "").split(",")))

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes that it is limited to; none if it may run on all."""
        return tuple(filter(None, self.answers.get("nodes", "").split(",")))
