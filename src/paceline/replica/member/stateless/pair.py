"""Let either node of a pair run stateless services without quorum (ADR 26).

With `two_node`, both sides of a partition have quorum anyway, so only the probe keeps a stateless
address from running twice. A node that boots alone can rely on the same probe, and so may start
these services. Its view still has no quorum: it fences no node, starts nothing else, and promises
no epoch.
"""

from collections.abc import Sequence, Sized

from paceline.model.activation import Activation
from paceline.model.identifiers import base_name
from paceline.model.stateless import STATELESS, find_stateless_parts
from paceline.replica.log.log import Log
from paceline.replica.log.views import View, votes_of
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.planning.copy_limits import without_lifetimes
from paceline.replica.member.settings import Settings, SettingsReader
from paceline.replica.member.views.local_word import NO_RING, LocalReport

PARTNER_WAIT_MS = 3000
"""How long a node that has just connected to Corosync starts nothing without quorum.

Corosync always begins alone, and needs a few pings to bring up the link to a live partner. That
partner's configuration may be newer, so it is worth waiting for.
"""


def is_pair(view: View | None, settings: Settings) -> bool:
    """Return whether stateless services may run without quorum. Without Corosync they may not."""
    if view is None or view.proposal.ring_id == NO_RING:
        return False
    hellos = view.proposal.hellos
    return _may_do_without_quorum(votes_of(hellos), settings, is_two_node=hellos[0].is_two_node)


def _may_do_without_quorum(voters: Sized, settings: Settings, *, is_two_node: bool) -> bool:
    """Return whether there are two voting nodes, and losing quorum does not reset this one.

    With `two_node`, quorum is never lost, so `no-quorum-policy=fence` has no effect.
    """
    resets_itself = settings.no_quorum_policy == "fence" and not is_two_node
    return len(voters) == 2 and not resets_itself


class LoneNode:
    """Decides which resources this member may start without quorum, independently of the plan."""

    def __init__(self, log: Log, outlet: Outlet, settings: SettingsReader) -> None:
        """Start without having read the configuration."""
        self._log, self._outlet, self._settings = log, outlet, settings
        self._document = b""
        self._parts: frozenset[str] = frozenset()
        """The resources of stateless services, cached for the configuration `_document`."""
        # Waiting starts are checked after every event, so the timer needs no action.
        self._partner_wait = Timer(name="partner", owner=lambda: None)

    def engine_connected(self) -> None:
        """Start the wait for the partner, if there are stateless services."""
        if self._read_parts():
            self._outlet.set_timer(self._partner_wait, PARTNER_WAIT_MS)

    @property
    def is_partner_absent(self) -> bool:
        """Whether this node is alone in a pair.

        The partner may then hold an address even if it was fenced, because it can boot alone.
        """
        view = self._log.view
        return view is not None and len(view.nodes) == 1 and self._is_pair()

    def may_start(self, resource: str) -> bool:
        """Return whether a resource may start now although there is no quorum."""
        return self.needs_no_quorum(resource) and not self._outlet.has_timer(self._partner_wait)

    def needs_no_quorum(self, resource: str) -> bool:
        """Return whether a resource belongs to a stateless service, and the cluster is a pair."""
        return self._is_pair() and base_name(resource) in self._read_parts()

    def may_waive_quorum(self, word: LocalReport, running: Sequence[Activation]) -> bool:
        """Return whether this node offers in its `Hello` to give up the quorum that it has.

        A lone node with quorum gets no view while it awaits its partner's newer configuration, and
        so starts nothing. Without quorum it gets a view, and can start its stateless services. That
        must affect nothing else. So no other resource may be running, because `no-quorum-policy`
        would stop it, and the policy must not be `ignore`, which would start everything.

        With watchdog fencing, it also gives up quorum in order to stop what is running. That may be
        stale after a pause, and without a view it would go on until the watchdog resets the node.
        """
        settings = self._settings.read()
        if len(word.ring_nodes) > 1 or not word.is_quorate or settings.no_quorum_policy == "ignore":
            return False
        if running and settings.watchdog_timeout_ms and word.device_votes:
            return True
        return (
            _may_do_without_quorum(word.votes, settings, is_two_node=word.is_two_node)
            and bool(parts := self._read_parts())
            and all(base_name(each.resource) in parts for each in running)
        )

    def _is_pair(self) -> bool:
        return is_pair(self._log.view, self._settings.read())

    def _read_parts(self) -> frozenset[str]:
        document = self._log.state.configuration.value
        if document is not self._document:
            whole = self._settings.whole() if STATELESS.encode() in document else None
            self._document = document
            self._parts = find_stateless_parts(without_lifetimes(whole)) if whole else frozenset()
        return self._parts
