"""Save a part of the state in /run, for the next daemon of the same boot.

The journal has no node states, watchdog promises or transient attributes. Without them, a daemon
that restarts with no peer to ask would fence a partner that has left cleanly, and demote a primary
whose score it has forgotten. Of the history, only failures are saved (`kept_failures`), because
probes rebuild the rest.

The other members may have continued while no daemon was running here. So each node that had a
daemon is restored as unheard: missing, with the incarnation 0. Nothing starts until it reports or
is fenced.

The field names of `VolatileState` are the stored format, and must not change.
"""

from collections.abc import Container

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from paceline.model.activation import Activation
from paceline.model.identifiers import NodeId, NodeName, ResourceId
from paceline.model.status import FencingRecord, Reach
from paceline.replica.log.kept_failures import Kept
from paceline.replica.log.tables import (
    LEVEL_BEFORE_VIEW,
    NodeRow,
    Presence,
    RemoteRow,
    ShutdownLock,
    State,
    Watchdog,
)

_WITH_DAEMON = (Presence.PRESENT, Presence.MISSING, Presence.FAILED)
_DOWN = (Presence.LEFT, Presence.OFF, Presence.UNSEEN)

Attributes = tuple[tuple[NodeName, tuple[tuple[str, str], ...]], ...]


class VolatileState(Struct, frozen=True, gc=False, kw_only=True):
    """What a daemon knew at one position of the log. The fields are those of `Core` and `State`."""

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
    """The history of failed resources. None if release 0.4.0 wrote the file."""
    is_bound: bool = False
    """The watchdog was fed on proof of quorum only (`member.fencing.watchdog`)."""

    known_leave: str = ""
    """The boot id, if this node has the note that lets it disarm (`member.shutdown.disarming`)."""


class _KnownLeave(Struct, frozen=True, gc=False, kw_only=True):
    known_leave: str


class _Binding(Struct, frozen=True, gc=False, kw_only=True):
    """The part of `VolatileState` that is kept even if the rest is not."""

    boot_id: str
    is_bound: bool


_DECODER = msgspec.msgpack.Decoder(VolatileState)


def encode_volatile(
    state: State,
    boot_id: str,
    joining: Container[NodeId],
    failures: Kept,
    *,
    is_bound: bool,
    has_note: bool,
) -> bytes:
    """Return the volatile state as bytes. Before the first view, only `is_bound` is kept.

    `joining` are the nodes with which a view is being formed. They may establish it and start
    resources before this daemon learns of that, so they are no longer saved as down.
    """
    core = state.core.value
    if core.level == LEVEL_BEFORE_VIEW:
        return encode_binding(boot_id, is_bound=is_bound)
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
            is_bound=is_bound,
            known_leave=boot_id if has_note else "",
        )
    )


def encode_binding(boot_id: str, *, is_bound: bool) -> bytes:
    """Return bytes that say only if the watchdog is bound. `restore_volatile` finds no state."""
    return msgspec.msgpack.encode(_Binding(boot_id=boot_id, is_bound=is_bound))


def was_watchdog_free(kept: bytes, boot_id: str) -> bool:
    """Return whether the previous daemon of this boot has recorded that it was not bound."""
    try:
        known = msgspec.msgpack.decode(kept, type=_Binding)
    except msgspec.MsgspecError:
        return False
    return known == _Binding(boot_id=boot_id, is_bound=False)


def encode_known_leave(boot_id: str) -> bytes:
    """Return bytes that keep only the note of a disarmed node, and no state."""
    return msgspec.msgpack.encode(_KnownLeave(known_leave=boot_id))


def has_known_leave(kept: bytes, boot_id: str) -> bool:
    """Return whether an earlier daemon of this boot has kept the note of a disarmed node."""
    try:
        return msgspec.msgpack.decode(kept, type=_KnownLeave).known_leave == boot_id
    except msgspec.MsgspecError:
        return False


def restore_volatile(state: State, kept: bytes, me: NodeName, boot_id: str) -> Kept | None:
    """Load what an earlier daemon has saved into `state`, and return the failures that it kept.

    If the bytes are from another boot or cannot be decoded, change nothing and return None.
    """
    try:
        known = _DECODER.decode(kept)
    except msgspec.MsgspecError:
        return None
    if known.boot_id != boot_id:
        return None
    # Go back one position. A member that stayed up at the same position knows more, and must win
    # when the base is chosen.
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
    """Return whether a node has not reported since this state was restored from /run.

    It had a daemon before, so it may have started anything in the meantime.
    """
    return row.presence in (Presence.MISSING, Presence.FAILED) and not row.incarnation


def _after_restart(row: NodeRow, me: NodeName) -> NodeRow:
    """Return a saved node as it counts now: this node is missing, and other daemons are unheard."""
    if row.name == me:
        return replace(row, presence=Presence.MISSING)
    if row.presence not in _WITH_DAEMON:
        return row
    presence = Presence.MISSING if row.presence is Presence.PRESENT else row.presence
    return replace(row, presence=presence, incarnation=0)


def _disconnected(row: RemoteRow) -> RemoteRow:
    """Return a saved remote node as it counts now.

    Its history was not saved. So if it was in use, it counts as lost until a member reconnects.
    """
    return replace(row, reach=Reach.LOST) if row.reach in (Reach.HELD, Reach.IDLE) else row
