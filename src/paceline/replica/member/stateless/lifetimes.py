"""Choose the addresses that the kernel is to remove if this node's programs freeze (ADR 26).

The kernel of a frozen node keeps answering ARP, so no other node's probe can succeed. Without
fencing, nothing else would end that. So the address gets a short lifetime in the kernel, which a
separate process keeps renewing (`adapters.host.address_renewer`).

An address gets a lifetime when a plan names a successor for it. It keeps the lifetime if a later
plan names none, because the successor may only be cut off and waiting for the address. It loses it
when it stops, when fencing is enabled, or when the configuration has changed and the plan names no
successor, because that change may begin a maintenance.
"""

from paceline.model.identifiers import NodeName
from paceline.replica.effects import LimitLifetimes
from paceline.replica.log.log import Log
from paceline.replica.member.operations.own_activations import OwnActivations
from paceline.replica.member.outlet import Outlet
from paceline.replica.member.settings import SettingsReader


class Lifetimes:
    """The addresses on this node that have a limited lifetime."""

    def __init__(
        self,
        node: NodeName,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        own: OwnActivations,
    ) -> None:
        """Start undecided, so that the previous daemon's choice stands until there is a plan."""
        self._node, self._log, self._outlet = node, log, outlet
        self._settings, self._own = settings, own
        self._limited: dict[str, str] | None = None
        """The chosen addresses by resource, as last emitted. None until the first current plan."""
        self._configuration = b""
        """The configuration at the last current plan, to notice a change."""

    def update(self) -> None:
        """Recompute the choice, and emit `LimitLifetimes` if it has changed. The inbox is empty."""
        plans, limited = self._log.plans, self._limited
        if plans.run is not None and not (plans.run.is_halted.value or plans.is_wanted):
            configuration = self._log.state.configuration.value
            kept = limited if limited and configuration == self._configuration else {}
            own = (x for x in plans.run.head.successions if x.holder == self._node)
            named = {str(x.resource): x.probed_address for each in own for x in each.starts}
            self._configuration, limited = configuration, kept | named
        if limited:
            held = () if self._settings.read().is_fencing_on else self._own.addresses()
            limited = {x.resource: limited[x.resource] for x in held if x.resource in limited}
        if limited is not None and limited != self._limited:
            self._limited = limited
            self._outlet.emit(LimitLifetimes(addresses=tuple(sorted(limited.values()))))
