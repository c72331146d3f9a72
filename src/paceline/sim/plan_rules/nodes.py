"""The state of the cluster members: which are down, and which must be fenced."""

from collections.abc import Collection

from paceline.model.snapshot import Snapshot
from paceline.model.status import NodeKind, NodeStatus
from paceline.model.values.booleans import parse_flag
from paceline.sim.plan_rules.settings import Options, read_values


class Members:
    """The names of the members in each state that matters to the rules."""

    def __init__(self, snapshot: Snapshot, options: Options, guests: Collection[str]) -> None:
        """Judge every member that is configured or has a status."""
        configured = {each.name: each for each in snapshot.configuration.nodes}
        states = {
            name: NodeStatus(name=name)
            for name, each in configured.items()
            if each.kind == "member"
        }
        states |= {each.name: each for each in snapshot.status.nodes}
        self.names = {str(name) for name, each in states.items() if each.kind is NodeKind.MEMBER}
        rows = (row for each in snapshot.status.nodes for row in each.history)
        connected = (row.resource for row in rows if row.agent_type == "remote")
        self.names.difference_update(guests, connected)
        self.down: set[str] = set()
        self.unclean: set[str] = set()
        self.silent = {str(name) for name, each in states.items() if each.is_silent}
        self.being_fenced = {str(x.name) for x in states.values() if x.is_online and x.is_unclean}
        """An earlier plan or an administrator has begun that, so fencing may be off by now."""
        self.in_maintenance: set[str] = set()
        for name, state in states.items():
            sets = configured[name].attributes if name in configured else ()
            attributes = read_values(sets, snapshot.status.now_ms) | dict(state.attributes)
            if state.is_silent or parse_flag(attributes.get("maintenance"), False):
                self.in_maintenance.add(name)
            if name not in self.names:
                continue
            is_leaving = attributes.get("shutdown", "0") not in ("", "0")
            if not (state.is_online and (state.is_member or is_leaving)):
                self.down.add(name)
            if not options.has_fencing:
                if state.is_pending:
                    self.down.add(name)
            elif _is_unclean(state, options, is_leaving=is_leaving):
                self.unclean.add(name)


def _is_unclean(state: NodeStatus, options: Options, *, is_leaving: bool) -> bool:
    """Say whether a member may run resources that nobody can ask it about."""
    if not state.is_seen:
        # Exemption: with startup-fencing=false the user vouches for nodes that never joined.
        return options.has_startup_fencing
    # Exemption: a node that was asked to shut down is expected to go. Its copies still count.
    is_missing = state.is_expected and not (state.is_member and state.is_online) and not is_leaving
    return state.is_unclean or is_missing
