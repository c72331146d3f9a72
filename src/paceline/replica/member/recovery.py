"""What a journal gave back, or cib.xml in its place: the state that a daemon begins with."""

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

LENT_BY_BOOTH = frozenset({"owner", "expires"})
"""What boothd notes with each of its tickets."""


class Recovered(Struct, frozen=True, gc=False, kw_only=True):
    """What a journal gave back: None where it held nothing usable.

    `is_from_cib`: the journal held nothing, and cib.xml is taken for it.
    `is_journal_stale`: it holds tickets that the state does not.
    """

    state: DurableState | None
    is_from_cib: bool = False
    is_journal_stale: bool = False
    is_damaged: bool
    detail: str = ""
    superseded: tuple[bytes, ...] = ()


def recover(stored: Stored) -> Recovered:
    """Return the state to begin with.

    A node that was away forgets which tickets were granted: another site may have them by now.
    Members that stayed up give the grants back; if none did, booth or an administrator must.
    """
    found = _read_journal(stored)
    if found.state is None or stored.was_current:
        return found
    tickets = tuple(map(_without_grant, found.state.tickets))
    state = msgspec.structs.replace(found.state, tickets=tickets)
    return msgspec.structs.replace(found, state=state, is_journal_stale=state != found.state)


def _without_grant(ticket: TicketStatus) -> TicketStatus:
    if dict(ticket.attributes).keys() >= LENT_BY_BOOTH:
        return TicketStatus(ticket=ticket.ticket, is_standby=ticket.is_standby)
    return msgspec.structs.replace(ticket, is_granted=False)


def _read_journal(stored: Stored) -> Recovered:
    """Return the newest durable state that the journal holds, in its own order."""
    state: DurableState | None = None
    superseded: list[bytes] = []
    pieces = ([stored.checkpoint] if stored.checkpoint is not None else []) + list(stored.records)
    for number, piece in enumerate(pieces):
        try:
            record = decode_record(piece)
        except ValueError as problem:
            return Recovered(state=state, is_damaged=True, detail=f"record {number}: {problem}")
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
    """Return cib.xml as the durable state that it is the content of; None if its version is none.

    It is an older copy like any other: what was written after it, and its tickets, are not in it.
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
