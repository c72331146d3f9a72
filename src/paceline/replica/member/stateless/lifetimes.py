"""Choose the addresses that the kernel is to remove if this node's programs freeze (ADR 26).

Without fencing, nothing else can stop that kernel from answering for them. An address gets its
lifetime when a plan names a successor. It keeps it while that node is away, and may be waiting for
the address, but not past a change of the configuration, which may begin a maintenance.
"""

from paceline.model.identifiers import NodeName
from paceline.replica.effects import LimitLifetimes
from paceline.replica.log.log import Log
from paceline.replica.member.outlet import Outlet
from paceline.replica.member.own_activations import OwnActivations
from paceline.replica.member.settings import SettingsReader


class Lifetimes:
    """This member's addresses that have a lifetime."""

    def __init__(
        self,
        node: NodeName,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        own: OwnActivations,
    ) -> None:
        """The choice of an earlier daemon stands until there is a plan."""
        self._node, self._log, self._outlet = node, log, outlet
        self._settings, self._own = settings, own
        self._limited: dict[str, str] | None = None
        """The address of each resource."""
        self._configuration = b""

    def update(self) -> None:
        """No event waits: follow the plan, and the addresses that have stopped."""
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
