"""What decoders accept: every message type, and the meaning of a flag that a sender leaves out."""

from typing import get_args

import msgspec
import pytest

from paceline.replica import effects, events, identity, requests
from paceline.replica.log import entries, happenings, journal_records, tables
from paceline.replica.member.reporting import history_feed
from paceline.replica.remote import messages


def structs(module):
    return {
        each
        for each in vars(module).values()
        if isinstance(each, type)
        and issubclass(each, msgspec.Struct)
        and each.__module__ == module.__name__
    }


@pytest.mark.parametrize(
    ("module", "union"),
    [
        (entries, entries.Entry),
        (requests, requests.Request),
        (journal_records, journal_records.JournalRecord),
        (history_feed, history_feed.Sight),
    ],
    ids=["entries", "requests", "journal", "history"],
)
def test_every_tagged_message_is_in_the_union_that_is_decoded(module, union):
    assert set(get_args(union)) == {each for each in structs(module) if each.__struct_config__.tag}


def test_each_side_of_a_remote_connection_decodes_what_the_other_sends():
    assert {each.__name__ for each in get_args(messages.ToNode)} == {
        "Take",
        "Run",
        "Cancel",
        "Release",
        "Beat",
    }
    assert {each.__name__ for each in get_args(messages.ToMember)} == {
        "Taken",
        "Denied",
        "Ended",
        "Released",
        "Beat",
    }


@pytest.mark.parametrize(
    ("module", "union"),
    [(events, events.Event), (effects, effects.Effect), (happenings, happenings.Happening)],
    ids=["events", "effects", "happenings"],
)
def test_union_is_complete_so_that_a_match_without_a_case_fails_the_type_check(module, union):
    assert set(get_args(union)) == structs(module) - {events.MemberAddress, events.RingId}


def test_flag_that_an_older_release_does_not_send_claims_and_permits_nothing():
    """The exceptions are the cautious reading too, or what every older release meant."""
    true_by_default = {
        f"{each.__name__}.{field.name}"
        for module in (entries, requests, messages, tables, identity)
        for each in structs(module)
        for field in msgspec.structs.fields(each)
        if field.default is True
    }
    assert true_by_default == {
        "NodeForgotten.is_fencing_on",
        "Planned.is_fencing_on",
        "Reported.is_expected",
        "Reported.was_begun",
        "ClearHistory.only_failed",
    }
