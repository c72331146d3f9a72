"""Choose when a node runs `--on-active` and `--on-standby`. `daemon.hooks` drives this.

The kernel's addresses are the state, and not the cluster's records. So it makes no difference
whether a plan, a takeover or the end of its lifetime has moved an address.

    unknown or STANDBY --the node has all of the addresses--> ACTIVE
    unknown or ACTIVE  --it has none of them--> STANDBY
"""

from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace

from paceline.model.configuration import Configuration
from paceline.model.service.user_commands import ON_ACTIVE, ON_STANDBY, UserCommand
from paceline.services.records import read_services
from paceline.services.user_commands import find_command, has_command, read_addresses


@dataclass(frozen=True, slots=True, kw_only=True)
class Hook:
    """What a node runs when it enters a state, which `option` names."""

    option: str
    command: UserCommand | None


@dataclass(frozen=True, slots=True, kw_only=True)
class Hooked:
    """The hooks of one service."""

    addresses: tuple[str, ...]
    on_active: Hook
    on_standby: Hook
    is_own: bool
    """This is one of the service's nodes."""


def read_hooked(configuration: Configuration, node: str) -> dict[str, Hooked | None]:
    """Return the hooks of each service by its name; None if it has no valid ones."""
    found: dict[str, Hooked | None] = {}
    for name, service in read_services(configuration).items():
        found[name], addresses = None, read_addresses(configuration, service)
        if addresses and has_command(service, ON_ACTIVE, ON_STANDBY):
            with suppress(ValueError):  # The examination reports a record that was forced in.
                active, standby = (
                    _make_hook(option, find_command(option, name, service.answers, addresses), node)
                    for option in (ON_ACTIVE, ON_STANDBY)
                )
                is_own = node in service.nodes or not service.nodes
                found[name] = Hooked(
                    addresses=addresses, on_active=active, on_standby=standby, is_own=is_own
                )
    return found


def _make_hook(option: str, command: UserCommand | None, node: str) -> Hook:
    if command is not None:
        more = ("PACELINE_STATE", option.removeprefix("on-")), ("PACELINE_NODE", node)
        command = replace(command, variables=(*command.variables, *more))
    return Hook(option=option, command=command)


class HookQueues:
    """The hooks that are due on one node, in order for each service."""

    def __init__(self, finished: Mapping[str, Hook]) -> None:
        """`finished` has each service's last hook since the boot, if that has succeeded."""
        self._last = dict(finished)
        self._hooked: dict[str, Hooked] = {}
        self._waiting: dict[str, list[Hook]] = {}

    @property
    def due(self) -> list[str]:
        """The services with a hook that waits."""
        return [name for name, waiting in self._waiting.items() if waiting]

    def is_followed(self, service: str) -> bool:
        """Say whether this node still runs hooks for a service."""
        return service in self._hooked

    def follow(self, configured: Mapping[str, Hooked | None], present: Collection[str]) -> None:
        """Take the services and this node's addresses, after each change of either."""
        active = {name for name, last in self._last.items() if last.option == ON_ACTIVE}
        # The address of a service that is deleted, changed or taken off this node goes a little
        # later. Its standby hook must wait for that, and name that address.
        followed = {name: x for name, x in self._hooked.items() if name in active}
        for name, new in configured.items():
            if new is None:
                followed.pop(name, None)
            elif any(each in present for each in new.addresses):
                followed[name] = new
            elif new.is_own or name in active:
                followed.setdefault(name, new)
        self._hooked = followed
        self._last = {name: last for name, last in self._last.items() if name in self._hooked}
        for name, hooked in self._hooked.items():
            held = [each in present for each in hooked.addresses]
            if all(held) or not any(held):
                self._enter(name, hooked.on_active if all(held) else hooked.on_standby)

    def _enter(self, service: str, hook: Hook) -> None:
        """An address that flaps faster than its hooks run leaves only its last two changes."""
        if self._last.get(service) != hook:
            self._last[service] = hook
            self._waiting[service] = [*self._waiting.get(service, ())[-1:], hook]

    def take(self, service: str) -> Hook | None:
        """Return a service's next hook. Call this only when the one before it has ended."""
        waiting = self._waiting.get(service)
        return waiting.pop(0) if waiting else None
