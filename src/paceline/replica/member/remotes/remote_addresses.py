"""Guard the addresses of remote nodes, because a resource there is found only at the same address.

If a remote node's name comes to point to another machine, no probe finds what still runs on the old
one, and the resource could start a second time. Two things prevent that:

- `RemoteAddresses` tells `disk` for which remote nodes the journal must keep activation records.
- The `why_...` functions tell `answering` when to refuse a change of the remote nodes.
"""

from collections.abc import Mapping

from paceline.cib.edit.remote_nodes import guest_nodes
from paceline.cib.tree import Element, parse_cib
from paceline.model.activation import address_of
from paceline.model.errors import InvalidRequestError
from paceline.model.identifiers import NodeName
from paceline.model.status import Reach
from paceline.replica.log.apply_activations import records_of
from paceline.replica.log.tables import RemoteRow, State
from paceline.replica.log.views import View, configured_nodes, votes_of
from paceline.replica.log.volatile_state import is_unheard


class RemoteAddresses:
    """Compares the configured addresses of remote nodes with those where they were last reached."""

    def __init__(self, state: State) -> None:
        """Begin with nothing read."""
        self._state = state
        self._document = b""
        self._addresses: dict[str, str] = {}
        """The configured addresses in `_document`. Parsed again when the configuration has changed,
        but only if a remote node has been reached."""
        self._guests: set[str] = set()
        """The guest nodes in `_document`, and deleted ones as long as the state has them."""

    def find_readdressed(self) -> set[NodeName]:
        """Return the nodes that were last reached at another address than the configured one.

        That includes a node that was deleted, whose resources may not have stopped yet.
        """
        return {name for name, (old, new) in self._reached().items() if old != new}

    def find_reached(self) -> set[NodeName]:
        """Return the remote nodes that were reached, without guest nodes, which end with a host."""
        return set(self._reached())

    def _reached(self) -> dict[NodeName, tuple[str, str]]:
        """Return the last used and the configured address of each remote node that was reached.

        A deleted node's configured address is empty. The state does not say which nodes are guests,
        so one that was deleted before this daemon started counts as a remote node.
        """
        reached = {
            name: row.machine.address for name, row in self._state.remotes.items() if row.machine
        }
        document = self._state.configuration.value
        if not reached:
            self._document, self._guests = b"", set()
        elif self._document is not document:
            root = _parse(document)
            self._document, self._addresses = document, _addresses_in(root)
            guests = {each.name for each in guest_nodes(root)} if root is not None else set()
            self._guests = (guests | (self._guests & reached.keys())) - self._addresses.keys()
        return {
            name: (old, self._addresses.get(name, ""))
            for name, old in reached.items()
            if name not in self._guests
        }


def why_address_must_wait(view: View, running: bytes, submitted: bytes, *, has_device: bool) -> str:
    """Return why a change may not add, remove or readdress a remote node now; empty if it may.

    It may not while the absent nodes could gain quorum with the quorum device, and start with the
    old configuration (ADR 10). Each side would then use a machine that the other neither probes nor
    fences. `has_device` says that one is configured. If its votes are suspended here, they still
    count on the absent nodes.
    """
    proposal = view.proposal
    lowest = proposal.hellos[0]
    present = {hello.node_id for hello in proposal.hellos}
    absent = {node: votes for node, votes in votes_of(proposal.hellos) if node not in present}
    votes = sum(absent.values()) + lowest.device_votes
    may_gain_quorum = votes >= lowest.quorum_votes if lowest.device_votes else has_device
    if not (view.is_quorate and absent and may_gain_quorum):
        return ""
    changed = _read_addresses(running).items() ^ _read_addresses(submitted).items()
    if not changed:
        return ""
    names = dict(configured_nodes(proposal.hellos))
    nodes = ", ".join(names.get(node, f"node {node}") for node in absent)
    remotes = ", ".join(sorted({name for name, _ in changed}))
    return (
        f"remote node {remotes} cannot be added, removed or given a new address while {nodes} is "
        f"absent: with the quorum device, {nodes} could start alone with the old configuration and "
        f"run resources twice; start or remove {nodes} first, or repeat the command with --force"
    )


def configured_addresses(state: State) -> dict[str, str]:
    """Return the addresses of all remote nodes.

    Disabled ones are included, because one that was disabled in maintenance has not stopped.
    """
    return _read_addresses(state.configuration.value)


def why_probe_must_come_first(
    state: State, inherited: Mapping[str, str], adopted: Mapping[str, RemoteRow], submitted: bytes
) -> str:
    """Return why a change may not remove or readdress a remote node yet; empty if it may.

    The journal does not usually say what runs on a remote node. After all members have restarted,
    only a probe at its old address finds out. `inherited` has the addresses from when this member
    first had quorum. `adopted` has the remote nodes of the last state that it did not build itself.
    """
    unseen = {
        (name, address)
        for name, address in inherited.items()
        if _may_run_unrecorded(state, NodeName(name), adopted.get(name))
    }
    if unseen:
        unseen &= _read_addresses(state.configuration.value).items()
        unseen -= _read_addresses(submitted).items()
    if not unseen:
        return ""
    return (
        f"remote node {min(unseen)[0]} has not been reached since a daemon started, and may "
        "still run resources, which would then run twice; wait until it is connected or fenced and "
        "all daemons are back, or make sure that it is off and repeat the command with --force"
    )


def _may_run_unrecorded(state: State, name: NodeName, adopted: RemoteRow | None) -> bool:
    """Return whether a remote node may run a resource that has no activation record.

    A state that was restored from /run may lack the last records of a node that was in use, which
    then counts as lost. It also lacks whatever an unheard member has done since.
    """
    row = state.remotes.get(name) or RemoteRow()
    if row.reach is Reach.UNSEEN:
        return not records_of(state, name)
    if row.reach is Reach.LOST and row == adopted:
        return True
    return row.reach is not Reach.HELD and any(map(is_unheard, state.nodes.values()))


def _read_addresses(document: bytes) -> dict[str, str]:
    return _addresses_in(_parse(document))


def _parse(document: bytes) -> Element | None:
    """Return the configuration's root; None if it is unreadable, or has no remote or guest node."""
    if b"remote" not in document:  # Most clusters have none, and need no parsing.
        return None
    try:
        return parse_cib(document)
    except InvalidRequestError:
        return None


def _addresses_in(root: Element | None) -> dict[str, str]:
    if root is None:
        return {}
    addresses = {}
    for connection in root.iterfind(".//primitive[@provider='pacemaker'][@type='remote']"):
        name = connection.get("id", "")
        pairs = connection.iterfind("instance_attributes/nvpair")
        values = {pair.get("name", ""): pair.get("value", "") for pair in pairs}
        addresses[name] = address_of(name, values)
    return addresses
