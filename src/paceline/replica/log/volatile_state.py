"""The part of the state that a daemon leaves in /run for the next daemon of the same boot.

The journal has no node states, watchdog promises or transient attributes. Without them a daemon
that restarts with no peer to ask would fence a partner that left cleanly, and demote a primary
whose score it has forgotten. Of the history it keeps only the failures (`kept_failures`):
probes bring back the rest.

The other members may have gone on while no daemon listened here. So each that had a daemon comes
back as *unheard*: missing, with incarnation 0. Nothing starts until it reports, or is fenced.
The names of the class and its fields are the format.
"""

from collections.abc import Container

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from paceline.model.activation import Activation
from paceline.model.identifiers import NodeId, NodeName, ResourceId
from paceline.model.status import FencingRecord, Reach
from paceline.replica.log.kept_failures import Kept
from paceline.replica.log.tables import NodeRow, Presence, RemoteRow, ShutdownLock, State, Watchdog

WITH_VOLATILE_STATE = 5
"""From this feature level on, the state is kept for the next daemon."""
_WITH_DAEMON = (Presence.PRESENT, Presence.MISSING, Presence.FAILED)
_DOWN = (Presence.LEFT, Presence.OFF, Presence.UNSEEN)

Attributes = tuple[tuple[NodeName, tuple[tuple[str, str], ...]], ...]


class VolatileState(Struct, frozen=True, gc=False, kw_only=True):
    """What one boot of a member knew at a position of the log."""

    boot_id: str
    position: int
    level: int
    is_seen_deadline_over: bool
    nodes: tuple[NodeRow, ...]
    remotes: tuple[tuple[NodeName, RemoteRow], ...]
    attributes: Attributes
    private_attributes: Attributes
    fencing: tuple[FencingRecord, ...]
    watchdogs: tuple[tuple[NodeName, Watchdog], ...]
    witnesses: tuple[tuple[NodeName, tuple[NodeName, ...]], ...]
    locks: tuple[tuple[ResourceId, ShutdownLock], ...]
    activations: tuple[tuple[str, tuple[Activation, ...]], ...]
    failures: Kept | None = None
    """None if release 0.4.0 wrote this."""


_DECODER = msgspec.msgpack.Decoder(VolatileState)


def encode_volatile(
    state: State, boot_id: str, joining: Container[NodeId], failures: Kept
) -> bytes:
    """Return the state as bytes; none while a member runs an older release.

    `joining` are the nodes with which a view is being agreed. They may establish it and start
    resources before this daemon hears of that, so they no longer count as down.
    """
    core = state.core.value
    if core.level < WITH_VOLATILE_STATE:
        return b""
    return msgspec.msgpack.encode(
        VolatileState(
            boot_id=boot_id,
            position=core.position,
            level=core.level,
            is_seen_deadline_over=core.is_seen_deadline_over,
            nodes=tuple(
                NodeRow(name=row.name, node_id=row.node_id, presence=Presence.PRESENT)
                if row.node_id in joining and row.presence in _DOWN
                else row
                for row in state.nodes.values()
            ),
            remotes=state.remotes.items(),
            attributes=state.attributes.items(),
            private_attributes=state.private_attributes.items(),
            fencing=tuple(each for each in state.fencing.value if each.state != "pending"),
            watchdogs=state.watchdogs.items(),
            witnesses=state.witnesses.items(),
            locks=state.locks.items(),
            activations=state.activations.items(),
            failures=failures,
        )
    )


def restore_volatile(state: State, kept: bytes, me: NodeName, boot_id: str) -> Kept | None:
    """Add what an earlier daemon knew, and return the failures that it kept.

    Bytes of another boot or format change nothing.
    """
    try:
        known = _DECODER.decode(kept)
    except msgspec.MsgspecError:
        return None
    if known.boot_id != boot_id:
        return None
    # A member that stayed up and has reached the same position knows more, and must be the base.
    state.update_core(
        position=known.position - 1,
        level=known.level,
        is_seen_deadline_over=known.is_seen_deadline_over,
    )
    state.nodes.load({row.name: _after_restart(row, me) for row in known.nodes})
    state.remotes.load({name: _disconnected(row) for name, row in known.remotes})
    state.attributes.load(dict(known.attributes))
    state.private_attributes.load(dict(known.private_attributes))
    state.fencing.value = known.fencing
    state.witnesses.load(dict(known.witnesses))
    state.locks.load(dict(known.locks))
    state.activations.load(dict(known.activations))
    before = {row.name: row for row in known.nodes}
    for name, promise in known.watchdogs:
        row, now = before.get(name), state.nodes.get(name)
        if row and now and (row.boot_id, row.incarnation) == (promise.boot_id, promise.incarnation):
            state.watchdogs.put(name, replace(promise, incarnation=now.incarnation))
    rows = dict(known.failures or ()).get(me, ())
    state.history_of(me).load({(each.resource, each.entry_id): each for each in rows})
    return known.failures


def is_unheard(row: NodeRow) -> bool:
    """Say whether a member's daemon is gone, and it is not known what it had started."""
    return row.presence in (Presence.MISSING, Presence.FAILED) and not row.incarnation


def _after_restart(row: NodeRow, me: NodeName) -> NodeRow:
    if row.name == me:
        return replace(row, presence=Presence.MISSING)
    if row.presence not in _WITH_DAEMON:
        return row
    presence = Presence.MISSING if row.presence is Presence.PRESENT else row.presence
    return replace(row, presence=presence, incarnation=0)


def _disconnected(row: RemoteRow) -> RemoteRow:
    """Without its history, a remote node that was in use may run anything until it is asked."""
    return replace(row, reach=Reach.LOST) if row.reach in (Reach.HELD, Reach.IDLE) else row
