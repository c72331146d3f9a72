"""Tell the scheduler about addresses that clients may be unable to reach on this node.

Such an address is in doubt here until a host on its network answers this node. A node attribute
marks it, and the scheduler then prefers another node for it. That is needed in two cases:

- A node that is cut off from the clients' network normally notices, because its gateway is silent.
  Without a gateway, it cannot tell that from a failure of the holder. So it takes the address, but
  must be the one that gives it up when the nodes meet again.
- A node that gives the address up to another holder may have lost the network. The address must not
  return to it yet.

`guard` sets the marks. The probe is then repeated until one can be removed:

    started, and no host answered --> in doubt --a host answers, and no rival does--> clear
    stopped for another holder --> in doubt --a host or that holder answers--> clear
"""

from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from paceline.model.address_probe import UNHEARD_PREFIX, AddressProbe, Obstacle
from paceline.model.identifiers import NodeName, RequestId
from paceline.replica.effects import ProbeAddress
from paceline.replica.events import AddressProbed
from paceline.replica.log.entries import AttributesSet
from paceline.replica.log.log import Log
from paceline.replica.member.operations.own_activations import OwnActivations
from paceline.replica.member.outlet import Outlet, Timer

PAUSE_MS_MIN, PAUSE_MS_MAX = 100, 5_000
"""The pause between probes doubles between these limits. It starts short, because clients that can
reach this node appear right after a takeover.
"""


@dataclass(slots=True, kw_only=True)
class _Unheard:
    """One address in doubt. `has_given_way` is set if it was stopped here for another holder."""

    probe: AddressProbe
    has_given_way: bool
    pause_ms: int = PAUSE_MS_MIN


class UnheardAddresses:
    """This member's addresses in doubt, and the node attributes that name them."""

    def __init__(self, node: NodeName, log: Log, outlet: Outlet) -> None:
        """Start with none, so that the previous daemon's attributes will be removed."""
        self._node, self._log, self._outlet = node, log, outlet
        self._unheard: dict[str, _Unheard] = {}
        self._view = ""
        self._published: set[str] = set()
        """The attributes that will be set once everything sent in the view `_view` is delivered.

        In each new view, this is read again from the replicated state.
        """

    def add(self, resource: str, probe: AddressProbe, *, has_given_way: bool = False) -> None:
        """Mark a resource's address as in doubt, and repeat the probe until a host answers.

        `is_held` makes it a probe that only asks who answers, and does not claim the address.
        """
        probe = replace(probe, is_held=True)
        self._unheard[resource] = _Unheard(probe=probe, has_given_way=has_given_way)
        self._ask_later(resource)

    def discard(self, resource: str) -> None:
        """Remove the mark, because the probe before a new start has shown that it is not needed."""
        self._unheard.pop(resource, None)

    def probed(self, event: AddressProbed) -> None:
        """Take a probe's result: remove the mark, or schedule the next probe.

        `is_heard` means that a host has answered for its own address, and none for this one.
        `Obstacle.ANSWERED` means that another host has answered for this address.
        """
        for resource in [name for name, x in self._unheard.items() if x.probe == event.probe]:
            has_given_way = self._unheard[resource].has_given_way
            if event.is_heard or (has_given_way and event.obstacle is Obstacle.ANSWERED):
                del self._unheard[resource]
            else:
                self._ask_later(resource)

    def update_attributes(self, own: OwnActivations) -> None:
        """Drop the marks that no longer matter, and send any change of the node attributes.

        A mark matters while this node holds the address, or has given it up and it is active
        somewhere. After a merge, the state may be the other partition's, and lack our attributes.
        """
        if self._unheard:
            held = {each.resource for each in own.addresses()}
            self._unheard = {
                name: x
                for name, x in self._unheard.items()
                if name in held or (x.has_given_way and self._log.state.activations.get(name))
            }
        if (view := self._log.own_view(self._node)) is None:
            return
        if view.id != self._view:
            names = dict(self._log.state.attributes.get(self._node) or ())
            self._view, self._published = (
                view.id,
                {x for x in names if x.startswith(UNHEARD_PREFIX)},
            )
        wanted = {UNHEARD_PREFIX + name for name in self._unheard}
        if changed := sorted(wanted ^ self._published):
            self._published = wanted
            values = tuple((name, "true" if name in wanted else None) for name in changed)
            self._outlet.send(
                AttributesSet(
                    view=view.id, request_id=RequestId(""), node=self._node, values=values
                )
            )

    def _ask_later(self, resource: str) -> None:
        unheard = self._unheard[resource]
        timer = Timer(name=f"unheard {resource}", owner=partial(self._ask, resource))
        self._outlet.set_timer(timer, unheard.pause_ms)
        unheard.pause_ms = min(2 * unheard.pause_ms, PAUSE_MS_MAX)

    def _ask(self, resource: str) -> None:
        if resource in self._unheard:
            self._outlet.emit(ProbeAddress(probe=self._unheard[resource].probe))
