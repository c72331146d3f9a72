"""Decide whether two resource definitions may be the same service, whatever their ids are.

A service is its agent and its identifying parameters. Agents do not declare those reliably, so this
module knows the usual names, and answers "the same" where it cannot tell.
"""

from collections.abc import Iterable
from typing import NamedTuple
from zlib import crc32

from paceline.model.identifiers import base_name
from paceline.model.plan import Agent
from paceline.model.secrecy.secret_names import holds_secret, secret_spans

Fingerprint = tuple[tuple[str, int], ...]
"""The name and a checksum of each parameter that holds no secret, sorted by name."""

_IDENTIFYING = frozenset({
    "addr", "address", "cidr", "config", "configfile", "datadir", "destination", "device",
    "directory", "drbd_resource", "instance", "ip", "ipv6addr", "iqn", "key", "lvname", "name",
    "pgdata", "pid", "pidfile", "pool", "service", "sid", "state", "statefile", "volgrpname",
})  # fmt: skip
"""One of these with the same value may name the same thing, whatever the agents are."""
_NAMED_BY_RESOURCE = frozenset({"dummy", "stateful", "delay"})
"""Without an identifying parameter, these agents keep their state under the resource's id."""
_LAB_PROVIDER = "lab"
"""All of its agents do that too."""
_KEPT_BY_CIBSECRET = "lrm://"


class Service(NamedTuple):
    """An agent and its parameters. `fingerprint` is None where those are not known."""

    agent: Agent
    fingerprint: Fingerprint | None

    @property
    def kind(self) -> str:
        """The agent's name without its class, so that `lsb:nginx` and `systemd:nginx` are alike."""
        return self.agent.agent_type.rpartition("/")[2].removesuffix(".service").lower()

    @property
    def identifying(self) -> dict[str, int]:
        """The parameters that are known to identify a service."""
        return {name: value for name, value in self.fingerprint or () if name in _IDENTIFYING}

    @property
    def traits(self) -> tuple[str | tuple[str, int], ...]:
        """Two services that may be the same have one of these in common."""
        return (self.kind, *self.identifying.items())


def fingerprint_of(parameters: Iterable[tuple[str, str]]) -> Fingerprint:
    """Return what may be stored and shown of parameters: nothing is derived from a secret."""
    return tuple(
        sorted(
            (name.lower(), crc32((value.rstrip("/") or value).encode()))
            for name, value in parameters
            if value and not _is_secret(name, value)
        )
    )


def _is_secret(name: str, value: str) -> bool:
    if value == _KEPT_BY_CIBSECRET or (name not in _IDENTIFYING and holds_secret(name)):
        return True
    return any(mark in value for mark in "=@: ") and any(True for _ in secret_spans(value))


def may_be_same(one: Service, other: Service) -> bool:
    """Say whether running both could be running one service twice."""
    first, second = one.identifying, other.identifying
    equal = {name for name, value in first.items() if second.get(name) == value}
    if one.kind != other.kind:
        return bool(equal)
    if one.fingerprint is None or other.fingerprint is None or one.agent.agent_class != "ocf":
        return True
    if equal or first.keys() & second.keys():
        return bool(equal)
    if _is_named_by_resource(one):
        return False
    # Any parameter may be the identifying one, and one that is not set has a default.
    values = dict(one.fingerprint)
    shared = [values[name] == value for name, value in other.fingerprint if name in values]
    return not shared or any(shared)


def signature_of(resource: str, service: Service, *, is_promoted: bool) -> int:
    """Return a checksum of a resource's id, definition and role. It is stored: do not change it."""
    agent = service.agent
    words = [base_name(resource), agent.agent_class, agent.provider, agent.agent_type]
    words += [f"{name}={value}" for name, value in service.fingerprint or ()]
    return crc32(" ".join(("promoted" if is_promoted else "started", *words)).encode())


def is_redefined(recorded: Service, configured: Service) -> bool:
    """Say whether a resource may now stand for another service than the one that was started."""
    if recorded.agent != configured.agent:
        return True
    if recorded.fingerprint is None or recorded.fingerprint == configured.fingerprint:
        return False
    is_known = bool(recorded.identifying) or _is_named_by_resource(recorded)
    return not is_known or recorded.identifying != configured.identifying


def _is_named_by_resource(service: Service) -> bool:
    return service.kind in _NAMED_BY_RESOURCE or service.agent.provider == _LAB_PROVIDER
