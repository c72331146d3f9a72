"""Recover the durable state with which a daemon starts, from its journal or else from cib.xml.

The driver has read the files and verified their checksums (`identity.Stored`). This module replays
the records. A damaged journal still yields the state before the damage. But it may lack changes
that this node had confirmed, so the member reports the damage in its `Hello`, and does not count
towards a majority of up-to-date journals (`log.views`).
"""

import msgspec
from msgspec import Struct

from paceline.model.status import TicketStatus
from paceline.replica.identity import CibCopy, Stored
from paceline.replica.log.ancestry import read_version
from paceline.replica.log.journal_records import (
    DurableState,
    EpochRecord,
    SupersededState,
    decode_record,
)

BOOTH_ATTRIBUTES = frozenset({"owner", "expires"})
"""The attributes by which a ticket of booth, the ticket manager, is recognized."""


class Recovered(Struct, frozen=True, gc=False, kw_only=True):
    """The result of reading the journal."""

    state: DurableState | None
    """None if nothing usable was found."""
    is_from_cib: bool = False
    """The journal held no state, so `state` was made from cib.xml."""
    is_journal_stale: bool = False
    """The next write must be a checkpoint. The journal holds ticket grants that `state` has
    dropped, or a record that cannot be decoded and would hide everything appended after it."""
    is_damaged: bool
    """The journal may lack writes that it had confirmed. `detail` says why."""
    detail: str = ""
    superseded: tuple[bytes, ...] = ()
    """The encoded states that lost in earlier merges, which the journal goes on keeping."""


def recover(stored: Stored) -> Recovered:
    """Return the state with which the daemon starts.

    Unless the journal is current (`disk`), all tickets lose their grants, because another site may
    have received them while this node was down. Members that stayed up restore the grants with
    their snapshot. If there are none, booth or an administrator must grant the tickets again.
    """
    found = _read_journal(stored)
    if found.state is None or stored.was_current:
        return found
    tickets = tuple(map(_without_grant, found.state.tickets))
    state = msgspec.structs.replace(found.state, tickets=tickets)
    is_stale = found.is_journal_stale or state != found.state
    return msgspec.structs.replace(found, state=state, is_journal_stale=is_stale)


def _without_grant(ticket: TicketStatus) -> TicketStatus:
    """Return the ticket revoked. One of booth's also loses the attributes of its lease."""
    if dict(ticket.attributes).keys() >= BOOTH_ATTRIBUTES:
        return TicketStatus(ticket=ticket.ticket, is_standby=ticket.is_standby)
    return msgspec.structs.replace(ticket, is_granted=False)


def _read_journal(stored: Stored) -> Recovered:
    """Replay the checkpoint and the records, up to the first one that cannot be decoded.

    The journal also counts as damaged if its promised epoch is lower than the one noted in /run.
    Then it was replaced by an older file during this boot.
    """
    state: DurableState | None = None
    superseded: list[bytes] = []
    pieces = ([stored.checkpoint] if stored.checkpoint is not None else []) + list(stored.records)
    for number, piece in enumerate(pieces):
        try:
            record = decode_record(piece)
        except ValueError as problem:
            return Recovered(
                state=state,
                is_journal_stale=True,
                is_damaged=True,
                detail=f"record {number}: {problem}",
                superseded=tuple(superseded),
            )
        match record:
            case DurableState():
                state = record
            case EpochRecord() if state is not None:
                state = msgspec.structs.replace(
                    state,
                    lineage=record.lineage,
                    promised=record.promised,
                    electorate=record.electorate,
                    voters=record.voters,
                    unedited=record.unedited,
                    bare_metal=record.bare_metal,
                )
            case EpochRecord():
                return Recovered(state=None, is_damaged=True, detail="an epoch record has no state")
            case SupersededState():
                superseded.append(piece)
    if state is not None and state.promised < stored.promised:
        detail = (
            f"its latest epoch is {state.promised}, but epoch {stored.promised} was written since "
            "boot"
        )
        return Recovered(state=state, is_damaged=True, detail=detail, superseded=tuple(superseded))
    taken = _state_of(stored.cib) if state is None and stored.cib is not None else None
    return Recovered(
        state=state or taken,
        is_from_cib=taken is not None,
        is_damaged=stored.was_damaged,
        detail=stored.detail,
        superseded=tuple(superseded),
    )


def _state_of(cib: CibCopy) -> DurableState | None:
    """Return the durable state that cib.xml stands for, or None if its version is not valid.

    Its lineage comes from its version, so any newer journal outranks it. It has no tickets.
    """
    lineage = read_version(cib.version)
    if lineage is None:
        return None
    return DurableState(
        lineage=lineage,
        promised=lineage.epoch,
        version=cib.version,
        configuration=cib.configuration,
    )
