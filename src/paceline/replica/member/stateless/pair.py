"""In a pair, stateless services need no quorum: a node that boots alone starts them (ADR 26).

Its view has no quorum, so it fences nobody, starts nothing else, and promises no epoch.
"""

import re
from collections.abc import Iterable, Sized

from paceline.model.activation import Activation
from paceline.model.identifiers import base_name
from paceline.model.stateless import STATELESS, find_stateless_parts
from paceline.replica.log.log import Log
from paceline.replica.log.tables import State
from paceline.replica.log.views import View, votes_of
from paceline.replica.member.copy_limits import without_lifetimes
from paceline.replica.member.local_word import NO_RING, LocalReport
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.settings import Settings, SettingsReader

PARTNER_WAIT_MS = 3000
"""How long a node that has just joined Corosync starts nothing without quorum. Corosync always
begins alone, and a link to a living partner, whose configuration may be newer, needs a few pings
to come up."""
STOPS_WITH_WATCHDOG = (0, 6, 0)
"""Up to this release, a node with watchdog fencing stops everything without quorum. It expects that
of its partner too, and would count a start as failed while the partner keeps the address."""


def is_pair(state: State, view: View | None, settings: Settings) -> bool:
    """Say whether stateless services run without quorum. Without Corosync they never do."""
    if view is None or view.proposal.ring_id == NO_RING:
        return False
    if settings.watchdog_timeout_ms and _has_old_partner(state):
        return False
    hellos = view.proposal.hellos
    return _may_do_without_quorum(votes_of(hellos), settings, is_two_node=hellos[0].is_two_node)


def _has_old_partner(state: State) -> bool:
    versions = {row.version for row in state.nodes.values() if row.version}
    releases = (tuple(map(int, re.findall(r"\d+", each)[:3])) for each in versions)
    return len(versions) > 1 and min(releases) <= STOPS_WITH_WATCHDOG


def _may_do_without_quorum(voters: Sized, settings: Settings, *, is_two_node: bool) -> bool:
    """Not where a lack of quorum resets the node. With `two_node`, quorum is never lost."""
    resets_itself = settings.no_quorum_policy == "fence" and not is_two_node
    return len(voters) == 2 and not resets_itself


class LoneNode:
    """The starts that this member may run without quorum, whatever a plan says."""

    def __init__(self, log: Log, outlet: Outlet, settings: SettingsReader) -> None:
        """Begin with no configuration read."""
        self._log, self._outlet, self._settings = log, outlet, settings
        self._document = b""
        self._parts: frozenset[str] = frozenset()
        # Starts are released after every event, so the timer has nothing to do.
        self._partner_wait = Timer(name="partner", owner=lambda: None)

    def engine_connected(self) -> None:
        """Give the partner time to appear."""
        if self._read_parts():
            self._outlet.set_timer(self._partner_wait, PARTNER_WAIT_MS)

    @property
    def is_partner_absent(self) -> bool:
        """Whether the other node of a pair may have booted alone, even if it was fenced."""
        view = self._log.view
        return view is not None and len(view.nodes) == 1 and self._is_pair()

    def may_start(self, resource: str) -> bool:
        """Say whether a resource may start now although there is no quorum."""
        return self.needs_no_quorum(resource) and not self._outlet.has_timer(self._partner_wait)

    def needs_no_quorum(self, resource: str) -> bool:
        """Say whether a resource belongs to a stateless service of a pair."""
        return self._is_pair() and base_name(resource) in self._read_parts()

    def may_waive_quorum(self, word: LocalReport, running: Iterable[Activation]) -> bool:
        """Say whether a view without quorum is better than none while the partner is awaited.

        It is if it changes nothing but stateless services: `no-quorum-policy` would stop anything
        else that runs, and `ignore` would start everything.
        """
        if len(word.ring_nodes) > 1 or not word.is_quorate:
            return False
        settings = self._settings.read()
        return (
            _may_do_without_quorum(word.votes, settings, is_two_node=word.is_two_node)
            and settings.no_quorum_policy != "ignore"
            and bool(parts := self._read_parts())
            and all(base_name(each.resource) in parts for each in running)
        )

    def _is_pair(self) -> bool:
        return is_pair(self._log.state, self._log.view, self._settings.read())

    def _read_parts(self) -> frozenset[str]:
        document = self._log.state.configuration.value
        if document is not self._document:
            whole = self._settings.whole() if STATELESS.encode() in document else None
            self._document = document
            self._parts = find_stateless_parts(without_lifetimes(whole)) if whole else frozenset()
        return self._parts
