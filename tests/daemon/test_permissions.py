"""The one door: whose permissions count, and what they let through."""

from typing import get_args

import pytest
from tests.cib.test_acl import CIB

from paceline.daemon.permissions import RIGHTS, find_refusal, find_restricted, readable_by
from paceline.ports.daemon_protocol import (
    Ask,
    AskClearHistory,
    AskConfigure,
    AskFence,
    AskInternals,
    AskSetAttributes,
    AskSubscribe,
    AskWait,
)

TEXT = CIB.decode()


@pytest.mark.parametrize(
    ("named", "peer", "is_trusted", "restricted"),
    [
        ("", "root", True, ""),
        ("root", "root", True, ""),
        ("hacluster", "root", True, ""),
        ("ann", "root", True, "ann"),
        ("", "ann", False, "ann"),
        ("root", "ann", False, "ann"),
        ("hacluster", "ann", False, "ann"),
    ],
)
def test_permissions_are_those_of_the_user_whatever_name_he_gives(
    named: str, peer: str, is_trusted: bool, restricted: str
) -> None:
    assert find_restricted(named, peer, is_trusted=is_trusted) == restricted


def _configure(document: str) -> AskConfigure:
    return AskConfigure(configuration=document, based_on="1")


@pytest.mark.parametrize(
    ("user", "ask", "words"),
    [
        ("ann", _configure(TEXT.replace('value="80"', 'value="81"')), "may not read all"),
        ("bob", AskSetAttributes(values={"a": "1"}), "change the status"),
        ("bob", AskClearHistory(), "change the status"),
        ("bob", AskSubscribe(), "read the full status"),
        ("nobody-here", AskInternals(), "has no read permission"),
        ("bob", AskFence(node="n1"), "write access to the whole CIB"),
    ],
)
def test_refusal_says_what_is_missing(user: str, ask: Ask, words: str) -> None:
    assert words in find_refusal(user, CIB, ask)


def test_reader_who_sees_everything_changes_what_he_may() -> None:
    running = CIB.replace(b'kind="deny"', b'kind="write"')
    text = running.decode()
    allowed = _configure(text.replace('value="80"', 'value="81"'))
    assert find_refusal("ann", running, allowed) == ""
    other = _configure(text.replace('uname="n1"', 'uname="n2"'))
    assert "change <node id='1'>" in find_refusal("ann", running, other)
    assert find_refusal("ann", running, _configure("<cib")) != ""


def test_everything_is_open_while_lists_are_off() -> None:
    running = CIB.replace(b'value="true"', b'value="false"')
    assert find_refusal("nobody-here", running, AskClearHistory()) == ""
    assert readable_by("nobody-here", running).configuration == running


def test_reader_gets_what_he_may_read() -> None:
    shown = readable_by("bob", CIB)
    assert shown.configuration is not None
    assert b"secret" not in shown.configuration
    assert not shown.has_status
    assert readable_by("ann", CIB).has_status
    assert readable_by("nobody-here", CIB).configuration is None


def test_user_without_any_write_permission_is_read_only() -> None:
    assert not readable_by("ann", CIB).is_read_only
    running = CIB.replace(b'kind="write"', b'kind="read"')
    assert readable_by("ann", running).is_read_only
    assert not readable_by("ann", running.replace(b'"true"', b'"false"')).is_read_only


def test_every_request_says_what_right_it_needs() -> None:
    assert set(RIGHTS) == set(get_args(Ask))


def test_who_has_no_role_may_wait() -> None:
    assert find_refusal("nobody-here", CIB, AskWait()) == ""


def test_schedule_of_fencing_tests_needs_write_on_everything() -> None:
    running = CIB.replace(b'kind="deny"', b'kind="write"')
    pair = '<nvpair id="t" name="paceline-fence-tests" value="every=1d"/></cluster_property_set>'
    wanted = _configure(running.decode().replace("</cluster_property_set>", pair))
    assert "'paceline-fence-tests'" in find_refusal("ann", running, wanted)
